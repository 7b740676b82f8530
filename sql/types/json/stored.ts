/**
 * jsonb in a row: a tag byte a value, then what it needs. Lengths and counts are variable-length integers; a number is
 * its scale and its digits as a signed big-endian integer, with a short form for small ones.
 *
 *     0 null   1 false   2 true   3 string len utf8   4 int32   5 decimal scale len bytes   6 array n …   7 object n (key …)*
 */

import type { ResettableByteWriter } from '../bytes.ts'
import { printShortNumeric } from '../printers.ts'
import { readShortText } from '../short-text.ts'
import type { ByteWriter } from '../type.ts'
import { type JsonNode, Numeric } from '../value.ts'
import { integerNode, isArray, printNode, quoteJson } from './node.ts'

const NULL = 0
const FALSE = 1
const TRUE = 2
const STRING = 3
const INT32 = 4
const DECIMAL = 5
export const ARRAY = 6
export const OBJECT = 7

const [QUOTE, OPEN_BRACKET, BACKSLASH, CLOSE_BRACKET, OPEN_BRACE, CLOSE_BRACE] = [0x22, 0x5b, 0x5c, 0x5d, 0x7b, 0x7d]
const [COLON_SPACE, COMMA_SPACE] = [0x3a20, 0x2c20]

function writeCount(n: number, to: ByteWriter): void {
  let rest = n
  while (rest >= 128) {
    to.uint8((rest & 127) | 128)
    rest >>>= 7
  }
  to.uint8(rest)
}

function writeText(text: string, to: ByteWriter): void {
  if (text.length * 3 < 128) {
    const at = to.reserve(1)
    to.text(text)
    to.buffer[at] = to.length - at - 1
    return
  }
  writeCount(Buffer.byteLength(text), to)
  to.text(text)
}

/** The shortest big-endian two's complement of `n`. */
function signedBytes(n: bigint): Buffer {
  const bits = (n < 0n ? -n - 1n : n).toString(2).length + 1
  const length = Math.ceil(bits / 8)
  const hex = BigInt.asUintN(length * 8, n)
    .toString(16)
    .padStart(length * 2, '0')
  return Buffer.from(hex, 'hex')
}

/** What Buffer reads and writes as a number. */
const NUMBER_BYTES_MAX = 6

function writeNumber({ units, scale }: Numeric, to: ByteWriter): void {
  if (scale === 0 && typeof units === 'number' && (units | 0) === units) {
    to.uint8(INT32)
    to.int32(units)
    return
  }
  to.uint8(DECIMAL)
  writeCount(scale, to)
  for (let length = 1, limit = 128; typeof units === 'number' && length <= NUMBER_BYTES_MAX; length++, limit *= 256) {
    if (units < -limit || units >= limit) continue
    to.uint8(length)
    const at = to.reserve(length)
    to.buffer.writeIntBE(units, at, length)
    return
  }
  const bytes = signedBytes(BigInt(units))
  writeCount(bytes.length, to)
  to.bytes(bytes)
}

export function writeNode(node: JsonNode, to: ByteWriter): void {
  if (node === null) {
    to.uint8(NULL)
  } else if (typeof node === 'boolean') {
    to.uint8(node ? TRUE : FALSE)
  } else if (typeof node === 'string') {
    to.uint8(STRING)
    writeText(node, to)
  } else if (node instanceof Numeric) {
    writeNumber(node, to)
  } else if (isArray(node)) {
    to.uint8(ARRAY)
    writeCount(node.length, to)
    for (const item of node) writeNode(item, to)
  } else {
    to.uint8(OBJECT)
    writeCount(node.size, to)
    for (const [key, value] of node) {
      writeText(key, to)
      writeNode(value, to)
    }
  }
}

const countAt = (from: Buffer, at: number): number =>
  from[at]! < 128 ? from[at]! : (from[at]! & 127) + 128 * countAt(from, at + 1)
const countBytes = (count: number): number => (count < 128 ? 1 : 1 + countBytes(count >>> 7))

/** Behind a length and so many bytes. */
function behindCounted(from: Buffer, at: number): number {
  if (from[at]! < 128) return at + 1 + from[at]!
  const length = countAt(from, at)
  return at + countBytes(length) + length
}

/** Where the node ends that begins at `at`. */
export function behindNode(from: Buffer, at: number): number {
  const tag = from[at]!
  if (tag === STRING) return behindCounted(from, at + 1)
  if (tag === INT32) return at + 5
  if (tag >= ARRAY) return behindContainer(from, at)
  return tag === DECIMAL ? behindCounted(from, at + 1 + countBytes(countAt(from, at + 1))) : at + 1
}

function behindContainer(from: Buffer, start: number): number {
  const hasKeys = from[start] === OBJECT
  const count = countAt(from, start + 1)
  let at = start + 1 + countBytes(count)
  for (let left = count; left > 0; left--) at = behindNode(from, hasKeys ? behindCounted(from, at) : at)
  return at
}

export class NodeReader {
  readonly from: Buffer
  #at: number
  constructor(from: Buffer, start: number) {
    this.from = from
    this.#at = start
  }

  #count(): number {
    const count = countAt(this.from, this.#at)
    this.#at += count < 128 ? 1 : countBytes(count)
    return count
  }

  #text(): string {
    const length = this.#count()
    this.#at += length
    return readShortText(this.from, this.#at - length, this.#at)
  }

  get at(): number {
    return this.#at
  }

  /** Of an object. True: that key's value is next. */
  seek(key: Uint8Array, keyBytes: number): boolean {
    const from = this.from
    this.#at++
    for (let left = this.#count(); left > 0; left--) {
      const length = this.#count()
      const at = this.#at
      let last = keyBytes - 1
      if (length === keyBytes) while (last >= 0 && from[at + last] === key[last]) last--
      const isFound = length === keyBytes && last < 0
      this.#at = isFound ? at + length : behindNode(from, at + length)
      if (isFound) return true
    }
    return false
  }

  /** Of an array; its first item is next. */
  itemCount(): number {
    this.#at++
    return this.#count()
  }

  item(index: number): JsonNode | undefined {
    const count = this.itemCount()
    if (index < -count || index >= count) return undefined
    for (let left = index < 0 ? count + index : index; left > 0; left--) this.#at = behindNode(this.from, this.#at)
    return this.read()
  }

  /** What `printNode` gives for the next node. */
  print(to: ResettableByteWriter): void {
    const tag = this.from[this.#at]!
    if (tag !== STRING && tag < ARRAY) {
      const node = this.read()
      if (!(node instanceof Numeric && printShortNumeric(node, to))) to.text(printNode(node))
      return
    }
    this.#at++
    if (tag === STRING) {
      this.#printText(to)
      return
    }
    to.uint8(tag === ARRAY ? OPEN_BRACKET : OPEN_BRACE)
    for (let left = this.#count(); left > 0; left--) {
      if (tag === OBJECT) {
        this.#printText(to)
        to.int16(COLON_SPACE)
      }
      this.print(to)
      if (left > 1) to.int16(COMMA_SPACE)
    }
    to.uint8(tag === ARRAY ? CLOSE_BRACKET : CLOSE_BRACE)
  }

  #printText(to: ResettableByteWriter): void {
    const length = this.#count()
    const from = this.from
    const start = this.#at
    this.#at += length
    const at = to.reserve(length + 2)
    const { buffer } = to
    buffer[at] = buffer[at + length + 1] = QUOTE
    for (let i = 0; i < length; i++) {
      const byte = from[start + i]!
      buffer[at + 1 + i] = byte
      if (byte >= 0x20 && byte !== QUOTE && byte !== BACKSLASH) continue
      to.truncate(at)
      to.text(quoteJson(from.toString('utf8', start, start + length)))
      return
    }
  }

  read(): JsonNode {
    switch (this.from[this.#at++]) {
      case NULL:
        return null
      case FALSE:
        return false
      case TRUE:
        return true
      case STRING:
        return this.#text()
      case INT32:
        this.#at += 4
        return integerNode(this.from.readInt32BE(this.#at - 4))
      case DECIMAL: {
        const scale = this.#count()
        const length = this.#count()
        this.#at += length
        if (length <= NUMBER_BYTES_MAX) return new Numeric(this.from.readIntBE(this.#at - length, length), scale)
        const hex = this.from.toString('hex', this.#at - length, this.#at)
        return new Numeric(BigInt.asIntN(length * 8, BigInt(`0x${hex}`)), scale)
      }
      case ARRAY: {
        const items: JsonNode[] = new Array(this.#count())
        for (let i = 0; i < items.length; i++) items[i] = this.read()
        return items
      }
      default: {
        const object = new Map<string, JsonNode>()
        for (let left = this.#count(); left > 0; left--) {
          const key = this.#text()
          object.set(key, this.read())
        }
        return object
      }
    }
  }
}

export const readNode = (from: Buffer, start: number): JsonNode => new NodeReader(from, start).read()
