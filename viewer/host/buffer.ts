/** Node's Buffer in a browser: the package `buffer`, and what the engine calls beside it. */
// The trailing slash names the package, not Node's module.
import { Buffer } from 'buffer/'

const decoder = new TextDecoder('utf-8', { ignoreBOM: true })
const encoder = new TextEncoder()
/** Characters that String.fromCharCode takes at once. */
const PART = 8192

function latin1Slice(this: Uint8Array, start = 0, end = this.length): string {
  if (end - start <= PART) return String.fromCharCode.apply(undefined, this.subarray(start, end) as unknown as number[])
  let text = ''
  for (let at = start; at < end; at += PART)
    text += String.fromCharCode.apply(undefined, this.subarray(at, Math.min(end, at + PART)) as unknown as number[])
  return text
}

function latin1Write(this: Uint8Array, text: string, offset = 0, length = this.length - offset): number {
  const end = Math.min(text.length, length)
  for (let i = 0; i < end; i++) this[offset + i] = text.charCodeAt(i)
  return end
}

function utf8Slice(this: Uint8Array, start = 0, end = this.length): string {
  return decoder.decode(this.subarray(start, end))
}

function utf8Write(this: Uint8Array, text: string, offset = 0, length = this.length - offset): number {
  return encoder.encodeInto(text, this.subarray(offset, offset + length)).written
}

Object.assign(Buffer.prototype, { latin1Slice, latin1Write, utf8Slice, utf8Write })
Object.assign(Buffer, { allocUnsafeSlow: (bytes: number) => Buffer.alloc(bytes) })

export const isAscii = (bytes: Uint8Array): boolean => bytes.every((byte) => byte < 128)

export function isUtf8(bytes: Uint8Array): boolean {
  try {
    new TextDecoder('utf-8', { fatal: true }).decode(bytes)
    return true
  } catch {
    return false
  }
}

/** A browser's decoder needs no detour. */
export const transcode = undefined

export { Buffer }
export default { Buffer, isAscii, isUtf8 }
