/**
 * One session's part of a bundle (bundle.ts), in place of a socket. Like a socket it has a quick way beside the stream's: what comes
 * goes straight to its connection, and what its credit covers straight into the bundle.
 */
import { Duplex } from 'node:stream'
import type { Pumped, Pumping } from '../socket-pump.ts'

export type StrandFrame = 'data' | 'credit' | 'end' | 'reset'

/** What may be on its way, or wait unread, in each direction. */
const WINDOW_BYTES = 1 << 20
const FRAME_BYTES_MAX = 64 << 10

export class Strand extends Duplex {
  /** `bytes`: the first `number` of them are copied. */
  readonly #send: (kind: StrandFrame, number: number, bytes?: Buffer) => void
  #credit = WINDOW_BYTES
  #unsent: { bytes: Buffer; readonly done: () => void } | undefined
  readonly #unread: Buffer[] = []
  /** Bytes that were read, and the other side has not been told of. */
  #read = 0
  #connection: Pumped | undefined
  #isHeld = true
  #input: 'open' | 'ending' | 'over' = 'open'
  #isReset = false

  constructor(send: (kind: StrandFrame, number: number, bytes?: Buffer) => void) {
    super()
    this.#send = send
    this.on('error', () => {}) // 'close' follows
  }

  /** Before anything is read. What has come already is handed on a moment later. */
  pump(connection: Pumped): Pumping {
    this.#connection = connection
    const resume = (): void => {
      this.#isHeld = false
      queueMicrotask(() => this.#handOn())
    }
    resume()
    return {
      descriptor: undefined,
      pause: () => {
        this.#isHeld = true
      },
      resume,
      send: (bytes, length) => {
        if (length <= Math.min(this.#credit, FRAME_BYTES_MAX) && !this.#isReset) this.#sendData(bytes, length)
        else this.write(Buffer.from(bytes.subarray(0, length)))
        return true
      },
      hurry() {},
      detach: () => {
        this.#connection = undefined
        resume()
      },
    }
  }

  received(chunk: Buffer, start: number, end: number): void {
    if (this.#connection !== undefined && !this.#isHeld && this.#unread.length === 0) {
      this.#count(end - start)
      this.#connection.received(chunk, start, end)
    } else {
      this.#unread.push(Buffer.from(chunk.subarray(start, end)))
      this.#handOn()
    }
  }

  heard(kind: Exclude<StrandFrame, 'data'>, number: number): void {
    if (kind === 'credit') this.#credit += number
    else if (this.#input === 'open') this.#input = 'ending'
    if (kind === 'reset') this.#isReset = true
    this.#writeOn()
    this.#handOn()
  }

  #handOn(): void {
    while (!this.#isHeld && this.#unread.length > 0) {
      const chunk = this.#unread.shift()!
      this.#count(chunk.length)
      if (this.#connection === undefined) this.#isHeld = !this.push(chunk)
      else this.#connection.received(chunk, 0, chunk.length)
    }
    if (this.#input !== 'ending' || this.#unread.length > 0) return
    this.#input = 'over'
    this.push(null)
    this.#connection?.inputOver()
  }

  #count(bytes: number): void {
    this.#read += bytes
    if (this.#read < WINDOW_BYTES / 4) return
    this.#send('credit', this.#read)
    this.#read = 0
  }

  #sendData(bytes: Buffer, length: number): void {
    this.#credit -= length
    this.#send('data', length, bytes)
  }

  #writeOn(): void {
    const unsent = this.#unsent
    if (unsent === undefined) return
    if (this.#isReset) {
      // The other side's last words are heard first.
      queueMicrotask(() => {
        this.#isHeld = false
        this.#handOn()
        this.destroy()
      })
      return
    }
    while (unsent.bytes.length > 0 && this.#credit > 0) {
      const length = Math.min(unsent.bytes.length, this.#credit, FRAME_BYTES_MAX)
      this.#sendData(unsent.bytes, length)
      unsent.bytes = unsent.bytes.subarray(length)
    }
    if (unsent.bytes.length > 0) return
    this.#unsent = undefined
    unsent.done()
  }

  override _write(bytes: Buffer, _: string, done: () => void): void {
    this.#unsent = { bytes, done }
    this.#writeOn()
  }
  override _read(): void {
    if (this.#connection !== undefined) return
    this.#isHeld = false
    this.#handOn()
  }
  override _final(done: () => void): void {
    this.#send('end', 0)
    done()
  }
  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    this.#send('reset', 0)
    done(error)
  }
}
