/**
 * A record's payload is one value of MessagePack. It is checked by walking over it, not by decoding it: a few bytes can announce
 * lists that would fill the memory.
 */
import { randomUUID } from 'node:crypto'
import { encode } from '@msgpack/msgpack'
import { sqlError } from '../../sql/types/error.ts'

/** From 0xc4 on: bytes of the length that follows, bytes besides it, and values for each that the length counts (0: it counts bytes). */
const FORMS: readonly (readonly [lengthBytes: number, fixedBytes: number, values: number])[] = [
  ...[1, 2, 4].map((size) => [size, 0, 0] as const), // bin
  ...[1, 2, 4].map((size) => [size, 1, 0] as const), // ext
  ...[4, 8, 1, 2, 4, 8, 1, 2, 4, 8, 2, 3, 5, 9, 17].map((size) => [0, size, 0] as const), // float, uint, int, fixext
  ...[1, 2, 4].map((size) => [size, 0, 0] as const), // str
  ...[2, 4].map((size) => [size, 0, 1] as const), // array
  ...[2, 4].map((size) => [size, 0, 2] as const), // map
]

/** Throws 22023. */
export function payloadOf(base64: string): Buffer {
  const bytes = Buffer.from(base64, 'base64')
  if (bytes.toString('base64') !== base64) throw sqlError('22023', 'payload_b64 is not base64')
  if (!isOneValue(bytes)) throw sqlError('22023', 'payload_b64 is not one value of MessagePack')
  return bytes
}

function isOneValue(bytes: Buffer): boolean {
  let at = 0
  for (let owed = 1; owed > 0; owed--) {
    const first = bytes[at++]
    if (first === undefined || first === 0xc1) return false
    if (first >= 0x80 && first < 0xa0) owed += (first & 0x0f) * (first < 0x90 ? 2 : 1)
    else if (first >= 0xa0 && first < 0xc0) at += first & 0x1f
    else if (first >= 0xc4 && first < 0xe0) {
      const [lengthBytes, fixedBytes, values] = FORMS[first - 0xc4]!
      if (at + lengthBytes > bytes.length) return false
      const length = lengthBytes === 0 ? 0 : bytes.readUIntBE(at, lengthBytes)
      at += lengthBytes + fixedBytes + (values === 0 ? length : 0)
      owed += length * values
    }
  }
  return at === bytes.length
}

const STRING_OR_NUMBER = /"[^"\\]*(?:\\.[^"\\]*)*"|-?\d[\d.eE+-]*/g
const MARK = randomUUID()

/** As JSON.parse, but an integer of 64 bits that a double would round is a bigint. */
export function parseExactly(json: string): unknown {
  const isLong = (token: string): boolean =>
    /^-?\d{16,20}$/.test(token) &&
    !Number.isSafeInteger(Number(token)) &&
    BigInt(token) >= -(2n ** 63n) &&
    BigInt(token) < 2n ** 64n
  const marked = json.replace(STRING_OR_NUMBER, (token) => (isLong(token) ? `"${MARK}${token}"` : token))
  if (marked === json) return JSON.parse(json)
  return JSON.parse(marked, (_, value: unknown) =>
    typeof value === 'string' && value.startsWith(MARK) ? BigInt(value.slice(MARK.length)) : value,
  )
}

/** In base64. It may be as deep as JSON can be. */
export function packed(value: unknown): string {
  const useBigInt64 = hasBigint(value)
  // With bigints, the encoder takes other integers beyond 32 bits for floats.
  const bytes = encode(useBigInt64 ? widened(value) : value, { maxDepth: Number.POSITIVE_INFINITY, useBigInt64 })
  return Buffer.from(bytes).toString('base64')
}

const hasBigint = (value: unknown): boolean =>
  typeof value === 'bigint' || (typeof value === 'object' && value !== null && Object.values(value).some(hasBigint))

function widened(value: unknown): unknown {
  if (typeof value === 'number')
    return Number.isSafeInteger(value) && Math.abs(value) >= 2 ** 31 ? BigInt(value) : value
  if (typeof value !== 'object' || value === null) return value
  if (Array.isArray(value)) return value.map(widened)
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, widened(each)]))
}
