/**
 * Reads and writes of all sockets, natively (native/pump.cc): one call from the event loop a turn instead of one for
 * each socket, one buffer for what they send, one outbox for what they are answered. A connection has its socket pumped from
 * the end of start-up until its input ends or it closes; before and after, and where the addon is missing, it is Node's.
 *
 *     turn ─ what all sockets sent, in the slab ─ each connection's `received` ─ answers in the outbox ─ sent, some at a time
 *
 * What the kernel does not take at once goes to the socket's own `write`. While that holds something all that follows has
 * to go there too (`send` is for a socket that holds nothing), so the order stays.
 */
import type { Socket } from 'node:net'
import { TLSSocket } from 'node:tls'
import { setTextMemory, type TextMemory } from '../sql/types/text/whole.ts'
import { loadAddon } from './addon.ts'

/** What a pumped socket does for its connection. */
export interface Pumped {
  /** `chunk[start, end)` stays as it is for as long as something refers to it. */
  received(chunk: Buffer, start: number, end: number): void
  /** The input has ended, or there was an error. The socket is detached: reading on, Node finds out which. */
  inputOver(): void
}

/** Where the bytes go that the kernel does not take at once: Node's socket. */
export interface Outlet {
  readonly writableLength: number
  write(bytes: Uint8Array): void
}

interface NativePump {
  attach(fd: number): number
  detach(peer: number): void
  read(peer: number, on: boolean): void
  send(): void
  sendBytes(peer: number, buffer: Buffer, bytes: number): number
  slab(buffer: Buffer): void
  /** Not in an addon that was compiled before there was such a question: then nobody is seen to wait. */
  arrived?(): boolean
  readNow?(): boolean
  hasStack?(): boolean
  linger?(): void
  sendSoon?(): void
  useSender?(onCrowded: () => void): void
  senderIdleMs?(): number
  /** Peer, bytes, peer, bytes … */
  unsent?(): readonly (number | Buffer)[]
  avoidHugePages?(): void
  incomingCore?(fd: number): number
}
interface NativeModule extends Partial<TextMemory> {
  open(control: Buffer, outbox: Buffer, onReads: () => void, onLeftOver: () => void): NativePump
}

/** What one turn can read: vectors of 768 dimensions as text from 64 sessions. Who found no room waits for the next turn. */
const SLAB_BYTES = 512 * 1024
/** A slab with less room is replaced: what refers to it keeps it. */
const SLAB_ROOM_MIN = 8 * 1024
const OUTBOX_BYTES = 64 * 1024
/** Longer answers are sent from where they are. */
const ENTRY_BYTES_MAX = 4096
/** Shorter ones are copied by a loop: a call costs more. */
const LOOP_BYTES_MAX = 192
/**
 * Answers that are sent together: half of a turn's, so that clients go on while the other half is answered, and no more than
 * this. Fewer: more changes between server and clients.
 */
const TOGETHER_MAX = 8
/** The sender starts when so much of a core is free, and stops below that: on a core that it shares with clients it costs a tenth instead of gaining it. */
const SENDER_CORES = { start: 0.8, stop: 0.4 }
const CORES_LOOK_MS = 200

/** Words of the control buffer, as in native/pump.cc. */
const SLAB_USED = 0
const READS = 1
const OUTBOX_USED = 2
const ENTRIES = 3
const LEFT_OVER = 4
const HANDED_OVER = 5
const UNSENT = 6
const HAS_CORE = 7
const READS_AT = 8
const OUT_AT = READS_AT + 3 * 256
const CONTROL_WORDS = OUT_AT + 3 * 256

/** The quick way to and from a connection's socket, or what stands in for one. */
export interface Pumping extends Pick<PumpedSocket, 'pause' | 'resume' | 'send' | 'hurry' | 'detach'> {
  /** undefined: no other thread can take it over. */
  readonly descriptor: number | undefined
  /** Another thread has the socket and its TLS: what is sent is only kept. */
  readonly isAway?: true
}

/** A socket that the pump reads and writes. */
export class PumpedSocket {
  readonly socket: Outlet
  readonly descriptor: number
  readonly peer: number
  readonly connection: Pumped
  readonly #pump: SocketPump
  /** The outbox it has an answer in, by number. */
  outbox = 0

  constructor(pump: SocketPump, socket: Outlet, descriptor: number, peer: number, connection: Pumped) {
    this.#pump = pump
    this.socket = socket
    this.descriptor = descriptor
    this.peer = peer
    this.connection = connection
  }

  pause(): void {
    this.#pump.native.read(this.peer, false)
  }

  resume(): void {
    this.#pump.native.read(this.peer, true)
  }

  /**
   * Sends `bytes[0, length)` before the event loop waits. The socket must hold nothing of its own. False: it now holds
   * the rest of them, and the buffer with it.
   */
  send(bytes: Buffer, length: number): boolean {
    if (length > ENTRY_BYTES_MAX) return this.#pump.sendNow(this, bytes, length)
    this.#pump.put(this, bytes, length)
    return true
  }

  /** What was given to `send` leaves now. */
  hurry(): void {
    this.#pump.send()
  }

  /** Gives the socket back to Node, with everything sent. May be called again. */
  detach(): void {
    this.#pump.detach(this)
  }
}

class SocketPump {
  readonly native: NativePump
  readonly #words: Uint32Array
  readonly #outbox = Buffer.allocUnsafeSlow(OUTBOX_BYTES)
  /** Counts outboxes: a socket has at most one answer in each, so that one that is left over in part is in order. */
  #outboxes = 0
  #together = TOGETHER_MAX
  readonly #sockets: (PumpedSocket | undefined)[] = []
  /** The reads in `control`: how many, and the next that its connection has not been given yet. */
  #reads = 0
  #next = 0
  #readSlab: Buffer
  #slab = Buffer.allocUnsafeSlow(SLAB_BYTES)

  constructor(module: NativeModule) {
    const control = Buffer.alloc(CONTROL_WORDS * 4)
    this.#words = new Uint32Array(control.buffer, control.byteOffset, CONTROL_WORDS)
    this.native = module.open(
      control,
      this.#outbox,
      () => this.#onReads(),
      () => this.#onLeftOver(),
    )
    this.#readSlab = this.#slab
    this.native.slab(this.#slab)
  }

  get arrived(): boolean {
    return this.#next < this.#reads || this.native.arrived?.() === true
  }

  attach(descriptor: number, socket: Outlet, connection: Pumped): PumpedSocket | undefined {
    const peer = this.native.attach(descriptor)
    if (peer < 0) return undefined
    return (this.#sockets[peer] = new PumpedSocket(this, socket, descriptor, peer, connection))
  }

  detach(pumped: PumpedSocket): void {
    if (this.#sockets[pumped.peer] !== pumped) return
    this.send()
    this.#sockets[pumped.peer] = undefined
    this.native.detach(pumped.peer)
  }

  put(pumped: PumpedSocket, bytes: Buffer, length: number): void {
    const words = this.#words
    let entries = words[ENTRIES]!
    let at = words[OUTBOX_USED]!
    if (entries === 0) this.#outboxes++
    else if (pumped.outbox === this.#outboxes || at + length > OUTBOX_BYTES) {
      this.#sendSoon()
      if (pumped.socket.writableLength > 0) {
        pumped.socket.write(Buffer.from(bytes.subarray(0, length)))
        return
      }
      this.#outboxes++
      entries = at = 0
    }
    pumped.outbox = this.#outboxes
    const outbox = this.#outbox
    if (length > LOOP_BYTES_MAX) bytes.copy(outbox, at, 0, length)
    else for (let i = 0; i < length; i++) outbox[at + i] = bytes[i]!
    const entry = OUT_AT + 3 * entries
    words[entry] = pumped.peer
    words[entry + 1] = at
    words[entry + 2] = length
    words[OUTBOX_USED] = at + length
    words[ENTRIES] = entries + 1
    // The sender is awake: there is nothing to save by waiting for more.
    if (entries + 1 >= this.#together || words[HANDED_OVER] !== 0) this.#sendSoon()
  }

  sendNow(pumped: PumpedSocket, bytes: Buffer, length: number): boolean {
    const { socket } = pumped
    this.send()
    const sent = socket.writableLength > 0 ? 0 : this.native.sendBytes(pumped.peer, bytes, length)
    if (sent === length) return true
    socket.write(bytes.subarray(sent, length))
    return socket.writableLength === 0
  }

  /** Afterwards every answer is with the kernel or with its socket. */
  send(): void {
    if (this.#words[ENTRIES] === 0 && this.#words[HANDED_OVER] === 0) return
    this.native.send()
    this.#onLeftOver()
  }

  /** Or with the sender. */
  #sendSoon(): void {
    if (this.#words[ENTRIES] === 0) return
    if (this.native.sendSoon === undefined) this.native.send()
    else this.native.sendSoon()
    this.#onLeftOver()
  }

  useSender(freeCores: () => number): void {
    let lookedAt = 0
    this.native.useSender?.(() => {
      const now = performance.now()
      if (now - lookedAt < CORES_LOOK_MS) return
      const isFree = freeCores() >= SENDER_CORES[this.#words[HAS_CORE] === 0 ? 'start' : 'stop']
      // Otherwise the reading includes a time without the crowd.
      const isOfCrowd = now - lookedAt < 1.5 * CORES_LOOK_MS
      lookedAt = now
      this.#words[HAS_CORE] = Number(isFree && isOfCrowd)
    })
  }

  #onLeftOver(): void {
    const words = this.#words
    if (words[UNSENT]! > 0) {
      const unsent = this.native.unsent!()
      for (let at = 0; at < unsent.length; at += 2)
        this.#sockets[unsent[at] as number]!.socket.write(unsent[at + 1] as Buffer)
    }
    const entries = words[LEFT_OVER]!
    if (entries === 0) return
    words[LEFT_OVER] = 0
    for (let i = 0; i < entries; i++) {
      const entry = OUT_AT + 3 * i
      const start = words[entry + 1]!
      const rest = Buffer.from(this.#outbox.subarray(start, start + words[entry + 2]!))
      this.#sockets[words[entry]!]!.socket.write(rest)
    }
    words[OUTBOX_USED] = 0
  }

  #onReads(): void {
    this.#take()
    this.#deliver()
    this.#together = TOGETHER_MAX
  }

  /** From the middle of one connection's work: the others of this turn have theirs, and those who have asked since. */
  serveNow(): void {
    this.#deliver()
    if (this.native.readNow?.() === true) {
      this.#take()
      this.#deliver()
    }
    this.#sendSoon()
  }

  #take(): void {
    const words = this.#words
    this.#reads = words[READS]!
    this.#next = 0
    this.#readSlab = this.#slab
    if (SLAB_BYTES - words[SLAB_USED]! < SLAB_ROOM_MIN) {
      this.#slab = Buffer.allocUnsafeSlow(SLAB_BYTES)
      this.native.slab(this.#slab)
    }
    words[READS] = 0
    this.#together = Math.min(TOGETHER_MAX, (this.#reads + 1) >> 1)
  }

  #deliver(): void {
    const words = this.#words
    while (this.#next < this.#reads) {
      const entry = READS_AT + 3 * this.#next++
      const pumped = this.#sockets[words[entry]!]
      if (pumped === undefined) continue
      const start = words[entry + 1]!
      const bytes = words[entry + 2]!
      if (bytes > 0) pumped.connection.received(this.#readSlab, start, start + bytes)
      else {
        this.detach(pumped)
        pumped.connection.inputOver()
      }
    }
  }
}

let pump: SocketPump | null | undefined

/** This thread's pump; undefined where the addon is not built. */
function loadPump(): SocketPump | undefined {
  if (pump !== undefined) return pump ?? undefined
  const module = loadAddon() as NativeModule | undefined
  pump = module === undefined ? null : new SocketPump(module)
  // An addon that was compiled before there was such memory has none.
  const { memory, text } = module ?? {}
  if (memory !== undefined && text !== undefined) setTextMemory({ memory, text })
  return pump ?? undefined
}

/** Whether there is a pump here. Throws when there is one that cannot be loaded. */
export const pumpIsBuilt = (): boolean => loadPump() !== undefined

/** Whether clients have sent something that waits for the thread, or anything else has come that the event loop would serve. */
export const hasArrivals = (): boolean => loadPump()?.arrived === true

/** Whether enough of the stack is left to answer anybody from the middle of another's work; undefined: nothing tells. */
export const hasStack = (): boolean | undefined => loadPump()?.native.hasStack?.()

/** Answers what clients have sent from the middle of another's work; who has to wait goes on when that is over. */
export const serveArrivals = (): void => loadPump()?.serveNow()

/**
 * There is more than one core. This thread stays awake a moment for a lone client that keeps asking (native/lingering.h), and while
 * several keep it busy, another one sends their answers (native/sender.h).
 */
export function useSpareCore(freeCores: () => number): void {
  loadPump()?.native.linger?.()
  loadPump()?.useSender(freeCores)
}

/** So much of the processor time that this process has used was only the sender's waiting. */
export const senderIdleMs = (): number => pump?.native.senderIdleMs?.() ?? 0

/** From now on the process gets none: not for its heap, nor for the store (native/heap_pages.cc). */
export const avoidHugePages = (): void => loadPump()?.native.avoidHugePages?.()

/** Takes over the reading and writing of a socket, which must be paused; undefined where that cannot be, as with Node's TLS. */
export function pumpSocket(socket: Socket, connection: Pumped): PumpedSocket | undefined {
  const descriptor = descriptorOf(socket)
  return descriptor === undefined ? undefined : pumpDescriptor(descriptor, socket, connection)
}

/** The core that a client of this machine last sent from. Only Linux tells, and only over TCP. */
export function clientCoreOf(socket: Socket): number | undefined {
  const descriptor = descriptorOf(socket)
  if (descriptor === undefined || socket.remoteAddress !== socket.localAddress) return undefined
  const core = loadPump()?.native.incomingCore?.(descriptor) ?? -1
  return core < 0 ? undefined : core
}

function descriptorOf(socket: Socket): number | undefined {
  const { _handle: handle } = socket as { readonly _handle?: { readonly fd?: number } | null }
  return socket instanceof TLSSocket || handle?.fd === undefined || handle.fd < 0 ? undefined : handle.fd
}

/** The same for a socket that another thread owns, and does not read meanwhile. */
export const pumpDescriptor = (descriptor: number, outlet: Outlet, connection: Pumped): PumpedSocket | undefined =>
  loadPump()?.attach(descriptor, outlet, connection)
