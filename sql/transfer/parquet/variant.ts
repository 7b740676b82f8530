/**
 * The binary encoding of Parquet's VARIANT (parquet-format, VariantEncoding.md). hyparquet's decoder makes doubles of decimals, and
 * plain objects, which take no member named __proto__.
 *
 *     metadata   header | count | offsets | the names of all members
 *     value      header: kind in two bits, details in six | a primitive, a short string, or: count | (ids) | offsets | values
 */
import { sqlError } from '../../types/error.ts'

/** What has no spelling of its own in JSON is left to the caller, as it is in other columns. */
export interface Spelling<T> {
  decimal(unscaled: bigint, scale: number): T
  date(days: number): T
  timestamp(micros: bigint, isInUtc: boolean): T
}

export type Variant<T> =
  T | null | boolean | number | bigint | string | Uint8Array | Variant<T>[] | Map<string, Variant<T>>

const KIND = { primitive: 0, shortString: 1, object: 2 }

export function readVariant<T>(metadata: Uint8Array, value: Uint8Array, spelling: Spelling<T>): Variant<T> {
  try {
    return valueAt(bufferOf(value), namesIn(bufferOf(metadata)), spelling)
  } catch (error) {
    if (!(error instanceof RangeError || (error as NodeJS.ErrnoException).code === 'ERR_BUFFER_OUT_OF_BOUNDS'))
      throw error
    throw sqlError('22P04', 'could not read the Parquet file: a VARIANT is damaged, or of an unknown kind')
  }
}

const bufferOf = ({ buffer, byteOffset, length }: Uint8Array): Buffer => Buffer.from(buffer, byteOffset, length)

function piece(bytes: Buffer, from: number, to: number): Buffer {
  if (from > to || to > bytes.length) throw new RangeError()
  return bytes.subarray(from, to)
}

/** The numbers of `width` bytes each that begin at `from`. */
const numbersAt =
  (bytes: Buffer, from: number, width: number) =>
  (place: number): number =>
    bytes.readUIntLE(from + place * width, width)

function namesIn(metadata: Buffer): (id: number) => string {
  const header = metadata.readUInt8()
  if ((header & 15) !== 1) throw new RangeError()
  const width = (header >> 6) + 1
  const count = metadata.readUIntLE(1, width)
  const offset = numbersAt(metadata, 1 + width, width)
  const names = metadata.subarray(1 + (count + 2) * width)
  return (id) => {
    if (id >= count) throw new RangeError()
    return piece(names, offset(id), offset(id + 1)).toString()
  }
}

function valueAt<T>(bytes: Buffer, nameOf: (id: number) => string, spelling: Spelling<T>): Variant<T> {
  const [kind, details] = [bytes.readUInt8() & 3, bytes.readUInt8() >> 2]
  if (kind === KIND.primitive) return primitive(details, bytes.subarray(1), spelling)
  if (kind === KIND.shortString) return piece(bytes, 1, 1 + details).toString()
  const isObject = kind === KIND.object
  const countWidth = details & (isObject ? 16 : 4) ? 4 : 1
  const [offsetWidth, idWidth] = [(details & 3) + 1, isObject ? ((details >> 2) & 3) + 1 : 0]
  const count = bytes.readUIntLE(1, countWidth)
  const offsetsFrom = 1 + countWidth + count * idWidth
  const offset = numbersAt(bytes, offsetsFrom, offsetWidth)
  const valuesFrom = offsetsFrom + (count + 1) * offsetWidth
  const values = piece(bytes, valuesFrom, valuesFrom + offset(count))
  // An object's values may lie in any order.
  const inner = Array.from({ length: count }, (_, i) =>
    valueAt(piece(values, offset(i), isObject ? values.length : offset(i + 1)), nameOf, spelling),
  )
  const id = numbersAt(bytes, 1 + countWidth, idWidth)
  return isObject ? new Map(inner.map((value, i) => [nameOf(id(i)), value])) : inner
}

function primitive<T>(type: number, bytes: Buffer, spelling: Spelling<T>): Variant<T> {
  const sized = () => piece(bytes, 4, 4 + bytes.readUInt32LE())
  const decimal = (unscaled: bigint) => spelling.decimal(unscaled, bytes.readUInt8())
  switch (type) {
    case 0:
      return null
    case 1:
    case 2:
      return type === 1
    case 3:
    case 4:
    case 5:
      return bytes.readIntLE(0, 2 ** (type - 3))
    // Also times of day, and timestamps in nanoseconds.
    case 6:
    case 17:
    case 18:
    case 19:
      return bytes.readBigInt64LE()
    case 7:
      return bytes.readDoubleLE()
    case 8:
      return decimal(BigInt(bytes.readInt32LE(1)))
    case 9:
      return decimal(bytes.readBigInt64LE(1))
    case 10:
      return decimal((bytes.readBigInt64LE(9) << 64n) | bytes.readBigUInt64LE(1))
    case 11:
      return spelling.date(bytes.readInt32LE())
    case 12:
    case 13:
      return spelling.timestamp(bytes.readBigInt64LE(), type === 12)
    case 14:
      return bytes.readFloatLE()
    case 15:
      return sized()
    case 16:
      return sized().toString()
    case 20:
      return piece(bytes, 0, 16)
        .toString('hex')
        .replace(/^(.{8})(.{4})(.{4})(.{4})/, '$1-$2-$3-$4-')
    default:
      throw new RangeError()
  }
}
