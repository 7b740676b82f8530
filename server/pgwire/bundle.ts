/**
 * Many sessions over one connection between two nodes. What a turn has for all of them leaves in one write, so the other node is woken
 * once. Each session has a strand of it, which is to its connection what a socket is.
 *
 *     frame     u32 strand | u32 number | kind | bytes, if the number counts them
 *
 *     open ─▶   who calls          ◀─ opened    its session, or why there is none
 *     data      as far as its credit goes       credit    so many bytes were read
 *     end       nothing more is sent            reset     nor read
 *
 * A strand that is not read stops alone: the others have credits of their own. So the connection is always read, and both
 * sides can say every second that they are there: one that a firewall or proxy has dropped in silence ends, and its sessions with it.
 */
import type { Socket } from 'node:net'
import { Strand, type StrandFrame } from './strand.ts'
import type { TlsChannel } from './tls-channel.ts'
import { Trunk } from './trunk.ts'

/** In a start-up packet: a node wants a bundle instead of a session. */
export const BUNDLE = 'alopex.client_bundle'

export interface Opening {
  readonly database: string
  readonly parameters: readonly (readonly [name: string, value: string])[]
  /** What the other node has to be; undefined: the primary. */
  readonly role?: 'primary' | 'replica'
  /** Where the client has connected from. Nodes of earlier releases do not tell. */
  readonly client?: { readonly clientAddress: string | undefined; readonly clientPort: number | undefined }
}
/** `refusal`: undefined when this node has another role. `code`: its SQLSTATE, which earlier releases do not tell. */
export type Opened =
  { readonly pid: number; readonly secret: number } | { readonly refusal?: string; readonly code?: string | undefined }

const KINDS = ['data', 'open', 'opened', 'credit', 'end', 'reset'] as const
type Kind = StrandFrame | 'open' | 'opened'
const WITH_BYTES = 3
const HEADER = 9
/** A credit for this strand, which earlier releases ignore, is a sign of life. Its number: how many in a row may be missed. */
const NO_STRAND = 0
const BEAT_MS = 1000
const BEATS = { least: 10, most: 0xffff_ffff }
const NOTHING: Buffer = Buffer.alloc(0)

export class Bundle {
  /** The one whose frames are being handed on. */
  static #reading: Bundle | undefined

  /** Whether frames came together with the one whose statement runs now. No socket tells of them any more. */
  static hasRest(): boolean {
    const bundle = Bundle.#reading
    return bundle !== undefined && bundle.#frameEnd() <= bundle.#end
  }

  /** From the middle of that statement. */
  static serveRest(): void {
    if (Bundle.#reading !== undefined) Bundle.#reading.#handOn()
  }

  readonly socket: Socket
  readonly #trunk: Trunk
  readonly #accept: ((strand: Strand, opening: Opening) => Promise<Opened>) | undefined
  readonly #strands = new Map<number, Strand>()
  readonly #opening = new Map<number, (opened: Opened) => void>()
  #lastId = 0
  /** What has come and is not handed on yet. A long statement lets others in from the middle of that. */
  #chunk = NOTHING
  #at = 0
  #end = 0
  #isDue = false
  #beating: NodeJS.Timeout | undefined
  /** Counted, not timed: when this node itself was held up, the other's are still unread. */
  #missedBeats = 0
  #missedBeatsMax = Number.POSITIVE_INFINITY

  /** `accept`, `tls`: on the side that is called. */
  constructor(
    socket: Socket,
    isPumped: boolean,
    accept?: (strand: Strand, opening: Opening) => Promise<Opened>,
    tls?: TlsChannel,
  ) {
    this.socket = socket
    this.#accept = accept
    this.#trunk = new Trunk(socket, isPumped, (chunk, start, end) => this.#received(chunk, start, end), tls)
    socket.on('end', () => socket.destroy())
    socket.on('close', () => {
      clearInterval(this.#beating)
      for (const strand of [...this.#strands.values()]) strand.heard('reset', 0)
      for (const answer of [...this.#opening.values()]) answer({ refusal: 'the connection was closed' })
    })
  }

  /** The side that calls begins, and the other one follows. `isStill`: the whole node is, which is for others to judge. */
  endAfterSilence(limitMs: () => number, isStill = () => false): void {
    if (this.#beating !== undefined || this.socket.destroyed) return
    const beat = (): void => {
      if (isStill()) this.#missedBeats = 0
      if (++this.#missedBeats > this.#missedBeatsMax) this.#trunk.destroy()
      else this.#send(NO_STRAND, 'credit', Math.min(Math.max(Math.ceil(limitMs() / BEAT_MS), BEATS.least), BEATS.most))
    }
    this.#beating = setInterval(beat, BEAT_MS).unref()
    beat()
  }

  /** What the session there says before its answer, that it is ready, is left out. */
  open(opening: Opening, timeoutMs: number): Promise<{ readonly strand: Strand; readonly opened: Opened }> {
    const id = (this.#lastId = (this.#lastId % 0xffff_ffff) + 1)
    return new Promise((resolve) => {
      const answer = (opened: Opened): void => {
        clearTimeout(timer)
        this.#opening.delete(id)
        // Dropped before the first sign of life, it would be asked for ever.
        if (this.#chunk === NOTHING) this.#trunk.destroy()
        resolve({ strand: this.#strand(id), opened })
      }
      const timer = setTimeout(answer, this.socket.destroyed ? 0 : timeoutMs, { refusal: 'it does not answer' })
      this.#opening.set(id, answer)
      this.#sendJson(id, 'open', opening)
    })
  }

  #strand(id: number): Strand {
    const strand = new Strand((kind, number, bytes) => this.#send(id, kind, number, bytes))
    this.#strands.set(id, strand)
    strand.on('close', () => this.#strands.delete(id))
    return strand
  }

  #sendJson(id: number, kind: Kind, value: object): void {
    const bytes = Buffer.from(JSON.stringify(value))
    this.#send(id, kind, bytes.length, bytes)
  }

  #send(id: number, kind: Kind, number: number, bytes?: Buffer): void {
    const { to } = this.#trunk
    const at = to.reserve(HEADER + (bytes === undefined ? 0 : number))
    const { buffer } = to
    buffer.writeUInt32BE(id, at)
    buffer.writeUInt32BE(number, at + 4)
    buffer[at + 8] = KINDS.indexOf(kind)
    bytes?.copy(buffer, at + HEADER, 0, number)
    if (this.#isDue) return
    this.#isDue = true
    process.nextTick(this.#flush)
  }

  readonly #flush = (): void => {
    this.#isDue = false
    this.#trunk.flush()
  }

  #received(chunk: Buffer, start: number, end: number): void {
    this.#missedBeats = 0
    const rest = this.#end - this.#at
    this.#chunk =
      rest === 0 ? chunk : Buffer.concat([this.#chunk.subarray(this.#at, this.#end), chunk.subarray(start, end)])
    this.#at = rest === 0 ? start : 0
    this.#end = rest === 0 ? end : this.#chunk.length
    const outer = Bundle.#reading
    Bundle.#reading = this
    try {
      this.#handOn()
    } finally {
      Bundle.#reading = outer
    }
  }

  #handOn(): void {
    for (let next = this.#frameEnd(); next <= this.#end; next = this.#frameEnd()) {
      const bytes = this.#chunk
      const at = this.#at
      this.#at = next
      this.#take(bytes.readUInt32BE(at), KINDS[bytes[at + 8]!], bytes.readUInt32BE(at + 4), bytes, at + HEADER)
    }
    this.#trunk.flush()
  }

  /** Of the next one; behind `#end` while that is not whole. */
  #frameEnd(): number {
    const at = this.#at
    const hasBytes = at + HEADER <= this.#end && this.#chunk[at + 8]! < WITH_BYTES
    return at + HEADER + (hasBytes ? this.#chunk.readUInt32BE(at + 4) : 0)
  }

  #take(id: number, kind: Kind | undefined, number: number, bytes: Buffer, at: number): void {
    if (kind === 'data') this.#strands.get(id)?.received(bytes, at, at + number)
    else if (kind === undefined) this.socket.destroy()
    else if (id === NO_STRAND) {
      this.#missedBeatsMax = number
      this.endAfterSilence(() => this.#missedBeatsMax * BEAT_MS)
    } else if (kind !== 'open' && kind !== 'opened') this.#strands.get(id)?.heard(kind, number)
    else void this.#greet(id, kind, bytes.toString('utf8', at, at + number)).catch(() => this.socket.destroy())
  }

  /** Rejects for what no node says. */
  async #greet(id: number, kind: 'open' | 'opened', json: string): Promise<void> {
    if (kind === 'opened') this.#opening.get(id)?.(JSON.parse(json) as Opened)
    else this.#sendJson(id, 'opened', await this.#accept!(this.#strand(id), JSON.parse(json) as Opening))
  }
}
