/** The bytes of a file that is imported. One that gzip has packed is unpacked on the way. */
import { createReadStream } from 'node:fs'
import { open } from 'node:fs/promises'
import { createGunzip } from 'node:zlib'
import { ConfigError } from '../config/config.ts'

const PIECE_BYTES = 1 << 18
const GZIP_MARK = 0x1f8b

/** The name that tells its format and its table. */
export const unpackedName = (path: string): string => path.replace(/\.gz$/i, '')

/** Browsers unpack some downloads and keep the name. */
export async function isPacked(path: string): Promise<boolean> {
  if (unpackedName(path) === path) return false
  const file = await open(path)
  try {
    return (await file.read(Buffer.alloc(2), 0, 2, 0)).buffer.readUInt16BE() === GZIP_MARK
  } finally {
    await file.close()
  }
}

/** `onRead` is called with counts that add up to the file's size on disk. */
export async function* bytesOf(
  path: string,
  onRead?: (bytes: number) => void,
  pieceBytes = PIECE_BYTES,
): AsyncGenerator<Buffer> {
  const unpacker = (await isPacked(path)) ? createGunzip({ chunkSize: pieceBytes }) : undefined
  const file = createReadStream(path, { highWaterMark: pieceBytes })
  if (unpacker !== undefined) file.on('error', (error) => unpacker.destroy(error)).pipe(unpacker)
  let counted = 0
  try {
    for await (const piece of (unpacker ?? file) as AsyncIterable<Buffer>) {
      onRead?.(file.bytesRead - counted)
      counted = file.bytesRead
      yield piece
    }
  } catch (error) {
    throw unpacker === undefined ? error : new ConfigError(`${path} cannot be unpacked: ${(error as Error).message}`)
  } finally {
    file.destroy()
  }
}

export async function headOf(path: string, bytes: number): Promise<Buffer> {
  let head = Buffer.alloc(0)
  for await (const piece of bytesOf(path)) {
    head = Buffer.concat([head, piece])
    if (head.length >= bytes) break
  }
  return head.subarray(0, bytes)
}
