/**
 * What the engine imports of Node, in a browser: one module stands for all of them but buffer and crypto. There are no files but the
 * catalog's data, which comes in packs (data.ts), and temporary ones in memory.
 * What is not here says so when it is called: build.js.
 */
import { readData } from './data.ts'

// fs
export const readFileSync = (file: URL | string): string => readData(String(file))
export const existsSync = (): boolean => false
export const statSync = (): undefined => undefined

/** Of sorts and hashes beyond work_mem. */
const files = new Map<number, Uint8Array>()
let lastFile = 0

export function openSync(): number {
  files.set(++lastFile, new Uint8Array(0))
  return lastFile
}
export const unlinkSync = (): void => {}
export const closeSync = (file: number): void => void files.delete(file)

export function writeSync(file: number, from: Uint8Array, at: number, count: number, position: number): number {
  const before = files.get(file)!
  if (position + count > before.length) {
    const grown = new Uint8Array(Math.ceil((position + count) * 1.5))
    grown.set(before)
    files.set(file, grown)
  }
  files.get(file)!.set(from.subarray(at, at + count), position)
  return count
}

export function readSync(file: number, to: Uint8Array, at: number, count: number, position: number): number {
  to.set(files.get(file)!.subarray(position, position + count), at)
  return count
}

// path
export const join = (...parts: string[]): string => parts.join('/')
export const basename = (path: string): string => path.slice(path.lastIndexOf('/') + 1)
export const dirname = (path: string): string => path.slice(0, Math.max(0, path.lastIndexOf('/')))
export const isAbsolute = (path: string): boolean => path.startsWith('/')

// os, v8, vm
export const tmpdir = (): string => '/'
export const totalmem = (): number => Number.POSITIVE_INFINITY
export const availableParallelism = (): number => 1
/** The browser has its own bound, and does not say how near it is. */
export const getHeapStatistics = () => ({
  used_heap_size: 0,
  total_heap_size: 0,
  heap_size_limit: Number.POSITIVE_INFINITY,
})
export const setFlagsFromString = (): void => {}

// worker_threads
export const MessageChannel = globalThis.MessageChannel
export const resourceLimits = {}

// zlib
const SUMS = Uint32Array.from({ length: 256 }, (_, byte) => {
  let sum = byte
  for (let bit = 0; bit < 8; bit++) sum = sum & 1 ? (sum >>> 1) ^ 0xedb88320 : sum >>> 1
  return sum
})
export function crc32(bytes: Uint8Array, before = 0): number {
  let sum = ~before
  for (const byte of bytes) sum = SUMS[(sum ^ byte) & 255]! ^ (sum >>> 8)
  return ~sum >>> 0
}
