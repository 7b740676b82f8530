/**
 * A connection's output: messages are appended to one growing buffer and leave in one socket write a turn.
 *
 * The buffer is borrowed from a pool for as long as something is in it. When the kernel took a write whole, the buffer
 * goes back and the next connection uses it; when it did not, the buffer belongs to the socket until it is sent. So an
 * idle connection owns no memory here, and a point query allocates only the view that the socket is given.
 */
import type { Socket } from 'node:net'
import { createByteWriter, type ResettableByteWriter } from '../../sql/types/bytes.ts'
import { sqlError } from '../../sql/types/error.ts'
import type { Pumping } from '../socket-pump.ts'
import type { TlsChannel } from './tls-channel.ts'

/** A buffer that has grown to this is written out in the middle of a result. */
const FLUSH_BYTES = 64 * 1024
/** What a socket may hold back before rows wait for the client. */
export const FLOW_BYTES = 256 * 1024
const INITIAL_BYTES = 16 * 1024
const KEEP_BYTES = 256 * 1024
const POOL_MAX = 64
/** Neither Node's TLS nor a full socket takes a write at once: a small one is copied, so that its buffer can be used again. */
const COPY_BYTES = 4096

const pool: ResettableByteWriter[] = []

export class Output {
  #socket: Socket
  #encrypted = false
  #writer: ResettableByteWriter | undefined
  /** Something was written that the client waits for: the end of a turn must flush. */
  #due = false
  /** Bytes that have left the buffer. */
  #goneBytes = 0
  #encode: ResettableByteWriter['encode']
  /** What was flushed since each `holdBack` that is not over, the oldest first. */
  readonly #withheld: Buffer[][] = []
  #withheldBytes = 0
  #lastHold: Promise<void> | undefined
  /** While the pump has the socket. */
  pumped: Pumping | undefined
  /** What leaves goes through it, and so must what comes. */
  tls: TlsChannel | undefined

  constructor(socket: Socket) {
    this.#socket = socket
  }

  /** From here on the bytes go through Node's TLS. */
  encrypt(socket: Socket): void {
    this.#socket = socket
    this.#encrypted = true
  }

  /** Where messages are written. Ask again after a flush. */
  get to(): ResettableByteWriter {
    return (this.#writer ??= this.#borrowed())
  }

  #borrowed(): ResettableByteWriter {
    const writer = pool.pop() ?? createByteWriter(INITIAL_BYTES)
    if (this.#encode !== undefined) writer.encode = this.#encode
    return writer
  }

  /** How the client's texts are written; undefined: as UTF-8. */
  get encode(): ResettableByteWriter['encode'] {
    return this.#encode
  }
  set encode(encode: ResettableByteWriter['encode']) {
    this.#encode = encode
    if (this.#writer !== undefined) this.#writer.encode = encode
  }

  /** How many bytes were ever written. */
  get position(): number {
    return this.#goneBytes + (this.#writer?.length ?? 0)
  }
  /** Nothing has left that was written from there on. */
  holds(position: number): boolean {
    return position >= this.#goneBytes
  }
  /** Forgets what it holds from there on. */
  takeBack(position: number): void {
    this.#writer?.truncate(position - this.#goneBytes)
  }

  /** The client waits for what has been written so far. */
  due(): void {
    this.#due = true
  }

  flushDue(): void {
    if (this.#due) this.flush()
  }

  flush(): void {
    this.#due = false
    const writer = this.#writer
    if (writer === undefined) return
    this.#goneBytes += writer.length
    if (this.isHeldBack) {
      this.#withheld.at(-1)!.push(Buffer.from(writer.buffer.subarray(0, writer.length)))
      this.#withheldBytes += writer.length
      this.#giveBack(writer)
    } else if (this.#sent(writer.buffer, writer.length)) this.#giveBack(writer)
    else this.#writer = undefined
  }

  /** What is flushed from now on leaves only when `until` has resolved, or that of a later call. */
  holdBack(until: Promise<void>): void {
    const parts: Buffer[] = []
    this.#withheld.push(parts)
    this.#lastHold = until.then(() => this.letGo(this.#withheld.indexOf(parts) + 1))
  }
  get isHeldBack(): boolean {
    return this.#withheld.length > 0
  }
  letGo(holds = this.#withheld.length): void {
    for (const part of this.#withheld.splice(0, holds).flat()) {
      this.#withheldBytes -= part.length
      this.#sent(part, part.length)
    }
  }

  /** Messages that are older than those in the buffer. */
  sendAhead(messages: Buffer): void {
    this.#sent(messages, messages.length)
  }

  /** What TLS itself has to say. */
  flushTls(): void {
    const records = this.tls?.encrypt()
    if (records !== undefined) this.#written(records, records.length)
  }

  /** Before the socket is ended. */
  finish(): void {
    this.letGo()
    this.flush()
    this.tls?.close()
    this.flushTls()
  }

  /** What was not flushed, for another thread to send; one character a byte. */
  take(): string {
    this.#due = false
    const writer = this.#writer
    if (writer === undefined) return ''
    this.#goneBytes += writer.length
    const text = writer.buffer.latin1Slice(0, writer.length)
    this.#giveBack(writer)
    return text
  }

  #giveBack(writer: ResettableByteWriter): void {
    this.#writer = undefined
    if (writer.buffer.length <= KEEP_BYTES && pool.length < POOL_MAX) {
      writer.reset()
      writer.encode = undefined
      pool.push(writer)
    }
  }

  /** False: the socket needs the buffer for some time yet. */
  #sent(messages: Buffer, length: number): boolean {
    const { tls, pumped } = this
    if (tls === undefined || length === 0) return this.#written(messages, length)
    if (pumped?.isAway === true) return pumped.send(messages, length)
    const records = tls.encrypt(messages, length)
    this.#written(records, records.length)
    if (tls.state === 'broken' && this.#socket.writable) this.#socket.destroy()
    return true
  }

  #written(buffer: Buffer, length: number): boolean {
    const { pumped } = this
    const socket = this.#socket
    if (length === 0 || socket.destroyed || !socket.writable) return true
    if (pumped !== undefined && socket.writableLength === 0) return pumped.send(buffer, length)
    const bytes = buffer.subarray(0, length)
    const copied = (this.#encrypted || socket.writableLength > 0) && bytes.length <= COPY_BYTES
    socket.write(copied ? Buffer.from(bytes) : bytes)
    return copied || socket.writableLength === 0
  }

  /** After each row: keeps the buffer small while a result is long. */
  spill(): void {
    const writer = this.#writer
    if (writer !== undefined && writer.length >= FLUSH_BYTES) this.flush()
  }

  /** Flushed, and not taken by the client. */
  get heldBytes(): number {
    return this.#socket.writableLength
  }

  /** undefined: go on. A promise: the client has not taken what was sent. Rejects with 08006 when it has gone. */
  flow(): Promise<void> | undefined {
    this.spill()
    const socket = this.#socket
    if (socket.destroyed) return Promise.reject(connectionLost())
    if (this.#withheldBytes > FLOW_BYTES) return this.#lastHold
    if (socket.writableLength <= FLOW_BYTES) return undefined
    return new Promise((resolve, reject) => {
      const settle = () => {
        socket.off('drain', settle)
        socket.off('close', settle)
        if (socket.destroyed) reject(connectionLost())
        else resolve()
      }
      socket.on('drain', settle)
      socket.on('close', settle)
    })
  }

  /** The buffer is full or the client is behind: time to ask `flow`. */
  crowded(): boolean {
    const writer = this.#writer
    return (writer !== undefined && writer.length >= FLUSH_BYTES) || this.#socket.writableLength > FLOW_BYTES
  }

  /** Forgets what was not sent. */
  discard(): void {
    this.#goneBytes = this.position
    this.#writer = undefined
    this.#due = false
  }
}

const connectionLost = () => sqlError('08006', 'connection to client lost', { severity: 'FATAL' })
