/**
 * Stands between a plain socket and Node's HTTP server, which costs a point read several times what the database does. Programs
 * send the same request again and again, but for a key or a body: such a repeat is answered without being parsed (repeats.ts).
 *
 *     bytes ─┬─ one whole request, like one that was answered before ─▶ its route ─▶ socket
 *            └─ anything else ─▶ this stream ─▶ Node's parser, fastify ─▶ this stream ─▶ socket
 *
 * It parses no header. Where a request ends it learns from Node's parser, afterwards; a client of whose bytes that does not account
 * for each one (chunks, requests sent ahead) is Node's alone from then on.
 */
import type { IncomingMessage, ServerResponse } from 'node:http'
import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import { readInto } from '../pgwire/read-buffer.ts'
import { type Pumped, type PumpedSocket, pumpSocket } from '../socket-pump.ts'

/** Of a repeat; and of what may wait unread while one is answered. */
const REPEAT_BYTES_MAX = 64 * 1024

/** Where `text` (latin1) is a repeat: what gives its whole answer, and never rejects. */
export type Repeat = (text: string) => (() => Promise<string>) | undefined

export class Front extends Duplex implements Pumped {
  readonly #socket: Socket
  #pumped: PumpedSocket | undefined
  /** By route. */
  readonly #repeats = new Map<object, Repeat>()
  #state: 'between requests' | 'repeat' | 'passed on' | 'always passed on' = 'between requests'
  /** Of the request that is passed on: how it began, and how much of it has come. */
  #beginning = ''
  #bytes = 0
  /** What has come while a repeat was answered. */
  readonly #held: Buffer[] = []
  #timer: NodeJS.Timeout | undefined
  #hasRepeated = false

  /** `socket` is paused. */
  constructor(socket: Socket) {
    super({ decodeStrings: false })
    this.#socket = socket
    socket.on('end', () => inTurn(() => this.push(null)))
    socket.on('close', () => this.destroy())
    const received = (chunk: Buffer): void => this.received(chunk, 0, chunk.length)
    for (let chunk = socket.read(); chunk !== null; chunk = socket.read()) received(chunk)
    if (readInto(socket, received)) this.#pumped = pumpSocket(socket.pause(), this)
    else socket.on('data', received)
    if (this.#pumped === undefined) socket.resume()
  }

  received(chunk: Buffer, start: number, end: number): void {
    if (this.#state === 'repeat') {
      this.#held.push(chunk.subarray(start, end))
      if ((this.#bytes += end - start) > REPEAT_BYTES_MAX) this.#reading.pause()
      return
    }
    if (this.#state === 'between requests') {
      const text = chunk.toString('latin1', start, Math.min(end, start + REPEAT_BYTES_MAX))
      this.#bytes = 0
      if (text.length === end - start && this.#answersRepeat(text)) return
      this.#state = 'passed on'
      this.#beginning = text
    }
    this.#bytes += end - start
    // This may be the middle of another client's statement.
    inTurn(() => {
      if (!this.push(chunk.subarray(start, end))) this.#reading.pause()
    })
  }

  /** Not for a client that has left answers unread: Node knows how to hold that one back. */
  #answersRepeat(text: string): boolean {
    if (!this.writable || this.#socket.writableLength > 0) return false
    for (const repeat of this.#repeats.values()) {
      const answer = repeat(text)
      if (answer === undefined) continue
      this.#state = 'repeat'
      inTurn(() => void answer().then(this.#repeated))
      return true
    }
    return false
  }

  readonly #repeated = (answer: string): void => {
    if (this.destroyed || !this.#socket.writable) return
    const bytes = Buffer.from(answer)
    if (this.#pumped === undefined || this.#socket.writableLength > 0) this.#socket.write(bytes)
    else this.#pumped.send(bytes, bytes.length)
    this.#hasRepeated = true
    this.#state = 'between requests'
    if (this.#held.length === 0) return
    const held = Buffer.concat(this.#held.splice(0))
    this.#reading.resume()
    this.received(held, 0, held.length)
  }

  /** Node has answered a request. Gives its head, where that and its body were all that the client has sent. */
  answered(request: IncomingMessage, response: ServerResponse): string | undefined {
    const head = response.shouldKeepAlive ? this.headIfAlone(request) : undefined
    this.#state = head === undefined ? 'always passed on' : 'between requests'
    this.#beginning = ''
    return head
  }

  /** undefined: the client may have sent more than this request. */
  headIfAlone(request: IncomingMessage): string | undefined {
    const { method, url, rawHeaders, headers, complete } = request
    const fields = rawHeaders.map((text, i) => (i % 2 === 0 ? `${text}: ` : `${text}\r\n`)).join('')
    const head = `${method} ${url} HTTP/1.1\r\n${fields}\r\n`
    const isAll =
      this.#state === 'passed on' &&
      complete &&
      headers['transfer-encoding'] === undefined &&
      this.#beginning.startsWith(head) &&
      this.#bytes === head.length + Number(headers['content-length'] ?? 0)
    return isAll ? head : undefined
  }

  /** In place of the one that the route had. */
  expect(route: object, repeat: Repeat): void {
    this.#repeats.set(route, repeat)
  }

  get #reading(): Pick<PumpedSocket, 'pause' | 'resume'> {
    return this.#pumped ?? this.#socket
  }

  inputOver(): void {
    this.#unpump()
    this.#socket.resume()
  }

  #unpump(): void {
    this.#pumped?.detach()
    this.#pumped = undefined
  }

  // ── What Node's server and the door ask of a socket ──

  get remoteAddress(): string | undefined {
    return this.#socket.remoteAddress
  }
  get remotePort(): number | undefined {
    return this.#socket.remotePort
  }

  /** Node sets it between requests, and does not see repeats. */
  setTimeout(ms: number, onTimeout?: () => void): this {
    clearTimeout(this.#timer)
    if (onTimeout !== undefined) this.once('timeout', onTimeout)
    if (ms === 0 || this.destroyed) return this
    this.#hasRepeated = false
    this.#timer = setTimeout(() => {
      if (this.#hasRepeated || this.#state === 'repeat') this.setTimeout(ms)
      else this.emit('timeout')
    }, ms).unref()
    return this
  }

  destroySoon(): void {
    this.end(() => this.destroy())
  }

  resetAndDestroy(): void {
    this.#unpump()
    if (!this.#socket.destroyed) this.#socket.resetAndDestroy()
    this.destroy()
  }

  override _read(): void {
    if (this.#state !== 'repeat') this.#reading.resume()
  }

  override _writev(
    parts: { chunk: string | Buffer; encoding: BufferEncoding }[],
    done: (error?: Error | null) => void,
  ): void {
    const socket = this.#socket
    this.#pumped?.hurry()
    socket.cork()
    for (const [i, { chunk, encoding }] of parts.entries())
      socket.write(chunk, encoding, i === parts.length - 1 ? done : undefined)
    socket.uncork()
  }

  override _final(done: () => void): void {
    this.inputOver()
    this.#socket.end(done)
  }

  override _destroy(error: Error | null, done: (error: Error | null) => void): void {
    clearTimeout(this.#timer)
    this.#unpump()
    this.#socket.destroy()
    done(error)
  }
}

const waiting: (() => void)[] = []

/** Each begins when the one before has ended or has to wait. So one session serves all that came together, and stays in the caches. */
function inTurn(work: () => void): void {
  if (waiting.push(work) === 1) process.nextTick(takeTurn)
}

function takeTurn(): void {
  // A tick that is asked for among promises comes after all of them.
  void Promise.resolve().then(afterTurn)
  waiting[0]!()
}

function afterTurn(): void {
  waiting.shift()
  if (waiting.length > 0) process.nextTick(takeTurn)
}
