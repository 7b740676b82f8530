/** Frames (frames.ts) into and out of a socket. */
import type { Socket } from 'node:net'
import { encodeFrame, type FrameReader } from './frames.ts'

/** What waits for a slow node beyond this is dropped: it gets it again when it answers. */
const BUFFERED_BYTES_MAX = 256 << 20
const COPIED_BYTES_MAX = 256 << 10

/** The messages of one turn of the event loop go out in one write. */
export class Outbox {
  readonly #socket: Socket
  readonly #parts: Buffer[] = []

  constructor(socket: Socket) {
    this.#socket = socket
  }

  /** False: it was dropped. */
  add(message: object): boolean {
    if (this.#socket.writableLength > BUFFERED_BYTES_MAX) return false
    if (this.#parts.length === 0) process.nextTick(() => writeParts(this.#socket, this.#parts.splice(0)))
    this.#parts.push(...encodeFrame(message))
    return true
  }
}

/** `take` gets whole frames; what is none ends the connection. */
export function onFrames(socket: Socket, reader: FrameReader, take: (value: unknown) => void): void {
  const next = (): unknown => {
    try {
      const value = socket.destroyed ? undefined : reader.next()
      if (value !== undefined && Object(value) !== value) throw new Error('a frame without an object')
      return value
    } catch {
      socket.destroy()
      return undefined
    }
  }
  socket.on('data', (chunk: Buffer) => {
    reader.push(chunk)
    for (let value = next(); value !== undefined; value = next()) take(value)
  })
}

export const write = (socket: Socket, value: object): void => writeParts(socket, encodeFrame(value))

/** Many small parts are copied into one: each would cost more than its bytes. */
function writeParts(socket: Socket, parts: readonly Buffer[]): void {
  if (socket.destroyed) return
  if (parts.reduce((sum, { length }) => sum + length, 0) <= COPIED_BYTES_MAX) {
    socket.write(Buffer.concat(parts))
    return
  }
  socket.cork()
  for (const part of parts) socket.write(part)
  socket.uncork()
}
