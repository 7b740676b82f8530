/**
 * Rows as the `rows` of a QueryResponse, written straight from the session's bytes: an object for each value, for protobuf's own
 * encoder, would cost more than the query. Messages of protobuf may be joined, so the other fields are put before and behind.
 */
import { OID } from '../../sql/types/oids.ts'
import type { Column } from '../doors/link.ts'

/** Far below the 4 MB that clients take unless they are told otherwise. */
const MESSAGE_BYTES = 64 * 1024

/** Tags of alopex.proto: a field's number times 8, and how it is written. */
const [ROW, VALUE] = [0x12, 0x0a]
const [NULL, BOOL, INT, DOUBLE, TEXT, BYTES] = [0x08, 0x10, 0x18, 0x21, 0x2a, 0x32]
const TAGS = new Map<number, number>([
  [OID.bool, BOOL],
  [OID.int2, INT],
  [OID.int4, INT],
  [OID.int8, INT],
  [OID.float4, DOUBLE],
  [OID.float8, DOUBLE],
  [OID.bytea, BYTES],
])
/** What a value, or a row, takes at most beside its text. */
const OVERHEAD_BYTES = 16
/** Twice a number of so many digits is exact in a double. */
const EXACT_DIGITS = 15
const [MINUS, ZERO, TRUE, BACKSLASH, HEX] = [0x2d, 0x30, 0x74, 0x5c, 0x78]

const varintBytes = (n: number): number => (n < 0x80 ? 1 : Math.ceil((32 - Math.clz32(n)) / 7))

export class RowEncoder {
  readonly #tags: readonly number[]
  #to = Buffer.allocUnsafe(1024)
  #length = 0

  constructor(columns: readonly Column[]) {
    this.#tags = columns.map(({ type }) => TAGS.get(type.oid) ?? TEXT)
  }

  get isFull(): boolean {
    return this.#length >= MESSAGE_BYTES
  }

  /** The rows since the last time. */
  take(): Buffer {
    const rows = Buffer.from(this.#to.subarray(0, this.#length))
    this.#length = 0
    return rows
  }

  add(from: Buffer, start: number): void {
    const tags = this.#tags
    // The row's own length stands before the count of its columns.
    this.#makeRoom(from.readInt32BE(start - 6) + OVERHEAD_BYTES * (tags.length + 1))
    const to = this.#to
    const begin = this.#length + 2
    let end = begin
    for (let i = 0, at = start; i < tags.length; i++) {
      const size = (from[at]! << 24) | (from[at + 1]! << 16) | (from[at + 2]! << 8) | from[at + 3]!
      at += 4
      to[end] = VALUE
      end = writeValue(to, end + 1, size < 0 ? NULL : tags[i]!, from, at, size)
      if (size > 0) at += size
    }
    // One byte was left for its length.
    const more = varintBytes(end - begin) - 1
    if (more > 0) to.copyWithin(begin + more, begin, end)
    to[begin - 2] = ROW
    writeVarint(to, begin - 1, end - begin)
    this.#length = end + more
  }

  #makeRoom(bytes: number): void {
    if (this.#length + bytes <= this.#to.length) return
    const larger = Buffer.allocUnsafe(2 * this.#length + bytes)
    this.#to.copy(larger, 0, 0, this.#length)
    this.#to = larger
  }
}

/** A Value with its length before it; gives its end. */
function writeValue(to: Buffer, start: number, tag: number, from: Buffer, at: number, size: number): number {
  if (tag === TEXT || tag === BYTES) {
    const bytes = tag === BYTES ? bytesOf(from.subarray(at, at + size)) : undefined
    const length = bytes?.length ?? size
    const inner = writeVarint(to, start, 1 + varintBytes(length) + length)
    to[inner] = tag
    const body = writeVarint(to, inner + 1, length)
    if (bytes !== undefined) bytes.copy(to, body)
    else if (size > 48) from.copy(to, body, at, at + size)
    else for (let i = 0; i < size; i++) to[body + i] = from[at + i]!
    return body + length
  }
  let end = start + 2
  if (tag === INT) end = writeInteger(to, end, from, at, size)
  else if (tag === DOUBLE) end = to.writeDoubleLE(Number(from.toString('latin1', at, at + size)), end)
  else to[end++] = tag === NULL || from[at] === TRUE ? 1 : 0
  to[start] = end - start - 1
  to[start + 1] = tag
  return end
}

/** A statement can change bytea_output, even between two rows. The form "escape" never begins as "hex" does. */
function bytesOf(printed: Buffer): Buffer {
  if (printed[0] === BACKSLASH && printed[1] === HEX) return Buffer.from(printed.toString('latin1', 2), 'hex')
  const bytes = Buffer.alloc(printed.length)
  let length = 0
  for (let at = 0; at < printed.length; at++) {
    if (printed[at] !== BACKSLASH || printed[++at] === BACKSLASH) bytes[length++] = printed[at]!
    else {
      bytes[length++] = Number.parseInt(printed.toString('latin1', at, at + 3), 8)
      at += 2
    }
  }
  return bytes.subarray(0, length)
}

/** Digits as sint64: 0, -1, 1, -2 … are 0, 1, 2, 3 … */
function writeInteger(to: Buffer, start: number, from: Buffer, at: number, size: number): number {
  const sign = from[at] === MINUS ? 1 : 0
  if (size <= EXACT_DIGITS) {
    let n = 0
    for (let i = sign; i < size; i++) n = n * 10 + from[at + i]! - ZERO
    return writeVarint(to, start, 2 * n - sign)
  }
  let end = start
  let n = 2n * BigInt(from.toString('latin1', at + sign, at + size)) - BigInt(sign)
  for (; n >= 0x80n; n >>= 7n) to[end++] = Number(n & 0x7fn) | 0x80
  to[end] = Number(n)
  return end + 1
}

function writeVarint(to: Buffer, start: number, value: number): number {
  let end = start
  let n = value
  for (; n >= 0x80; n = Math.floor(n / 0x80)) to[end++] = (n & 0x7f) | 0x80
  to[end] = n
  return end + 1
}
