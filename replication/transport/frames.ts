/**
 * What nodes send each other, as bytes: an object as JSON, and behind it the bytes that were in it.
 *
 *     u32 bytes that follow | u32 bytes of JSON | JSON | bytes, one part behind the other
 *
 * A part stands in the JSON as {"$bytes": [where, how many]}, a set as {"$set": […]}. Unknown fields are kept out of nobody's
 * way: a node of a later release may add some.
 */
const LENGTHS = 8
/** A frame of more bytes is no frame. */
export const FRAME_BYTES_MAX = 2 ** 31

export function encodeFrame(value: object): Buffer[] {
  const parts: Uint8Array[] = []
  const sum = { bytes: 0 }
  const json = JSON.stringify(withoutBytes(value, parts, sum))
  const jsonBytes = Buffer.byteLength(json)
  const head = Buffer.allocUnsafe(LENGTHS + jsonBytes)
  head.writeUInt32BE(4 + jsonBytes + sum.bytes, 0)
  head.writeUInt32BE(jsonBytes, 4)
  head.write(json, LENGTHS)
  return [head, ...parts.map((part) => Buffer.from(part.buffer, part.byteOffset, part.length))]
}

/**
 * What stands in the JSON. JSON.stringify must not meet a Buffer: its toJSON makes a number of each byte, which takes minutes for
 * 100 MB.
 */
function withoutBytes(value: unknown, parts: Uint8Array[], sum: { bytes: number }): unknown {
  if (value === null || typeof value !== 'object') return value
  if (value instanceof Uint8Array) {
    parts.push(value)
    sum.bytes += value.length
    return { $bytes: [sum.bytes - value.length, value.length] }
  }
  if (value instanceof Set) return { $set: [...value] }
  if (Array.isArray(value)) return value.map((element: unknown) => withoutBytes(element, parts, sum))
  let plain = value as Record<string, unknown>
  for (const name in value) {
    const own = plain[name]
    if (typeof own !== 'object') continue
    const replaced = withoutBytes(own, parts, sum)
    if (replaced === own) continue
    if (plain === value) plain = { ...plain }
    plain[name] = replaced
  }
  return plain
}

/** Everything behind the first length. */
export function decodeFrame(frame: Buffer): unknown {
  const start = 4 + frame.readUInt32BE(0)
  return withBytes(JSON.parse(frame.toString('utf8', 4, start)), frame, start)
}

/** In place. A reviver would make JSON.parse several times slower. */
function withBytes(value: unknown, frame: Buffer, start: number): unknown {
  if (value === null || typeof value !== 'object') return value
  if (Array.isArray(value)) return value.map((element: unknown) => withBytes(element, frame, start))
  const { $bytes, $set } = value as { $bytes?: [number, number]; $set?: unknown[] }
  if ($bytes !== undefined) return frame.subarray(start + $bytes[0], start + $bytes[0] + $bytes[1])
  if ($set !== undefined) return new Set($set)
  const fields = value as Record<string, unknown>
  for (const name in fields) if (typeof fields[name] === 'object') fields[name] = withBytes(fields[name], frame, start)
  return fields
}

/** Cuts a stream of bytes into frames. Gives undefined until one is whole; throws when it cannot be one. */
export class FrameReader {
  #chunks: Buffer[] = []
  #bytes = 0
  frameBytesMax: number

  constructor(frameBytesMax = FRAME_BYTES_MAX) {
    this.frameBytesMax = frameBytesMax
  }

  /** Something has come that `next` has not given. */
  get hasRest(): boolean {
    return this.#bytes > 0
  }

  push(chunk: Buffer): void {
    this.#chunks.push(chunk)
    this.#bytes += chunk.length
  }

  next(): unknown {
    if (this.#bytes < LENGTHS) return undefined
    if (this.#chunks[0]!.length < LENGTHS) this.#chunks = [Buffer.concat(this.#chunks)]
    const size = this.#chunks[0]!.readUInt32BE(0)
    if (size > this.frameBytesMax) throw new Error(`a frame of ${size} bytes`)
    if (this.#bytes < 4 + size) return undefined
    const all = this.#chunks.length === 1 ? this.#chunks[0]! : Buffer.concat(this.#chunks)
    this.#bytes -= 4 + size
    this.#chunks = this.#bytes === 0 ? [] : [all.subarray(4 + size)]
    return decodeFrame(all.subarray(4, 4 + size))
  }
}
