/**
 * Connections between the nodes of a cluster. Each node dials every other and sends there; what it hears comes over the
 * connections that the others have made. Both sides prove that they know the cluster's secret before anything else is said:
 *
 *     listener ──▶ { nonce }
 *     dialler  ──▶ { protocol, cluster, from, to, instance, nonce, proof, version, introduction }
 *     listener ──▶ { proof, version, instance }                then messages, one way, and signs of life the other way
 *
 * Short messages that must not wait behind megabytes, such as heartbeats, overtake them: they go the way of the signs of life.
 * They count only while the usual way carries something too: a leader whose entries are stuck has to seem silent.
 * A message is lost when there is no connection: Raft sends again. Nodes that are reached from other machines speak TLS, each side
 * with a certificate of the cluster (certificate.ts): whoever has none is not even greeted. On one machine they do without.
 * A member is whoever answers at its address: while that process lives, another with its number (a copy of its folder) is not heard.
 * Anybody is told the node's port for clients, where newcomers ask to be let in.
 */

import { createHmac, randomBytes, timingSafeEqual } from 'node:crypto'
import { type AddressInfo, connect, createServer, type Server, type Socket } from 'node:net'
import * as tls from 'node:tls'
import type { NodeId } from '../../storage/keys/brand.ts'
import { type Credentials, memberCredentials } from './certificate.ts'
import { Outbox, onFrames, write } from './frame-socket.ts'
import { encodeFrame, FRAME_BYTES_MAX, FrameReader } from './frames.ts'
import { OVERTAKING_VERSION, VERSION, versionOf } from './version.ts'

/** Of the greeting itself. What can be said afterwards has a version (version.ts). */
const PROTOCOL = 2
/** A greeting is short: nobody makes this node keep more before he is known. */
const HELLO_BYTES_MAX = 1 << 16
const RETRY_MS = 200
/** The first byte of a client's first record. */
const TLS_HANDSHAKE = 0x16
const HELLO_MS = 5000
/** A machine that was switched off does not close its connections: who is dialled says every second that it is there. */
const ALIVE_MS = 1000
const SILENT_TIMES_MAX = 5
/** Without a byte on the usual way, what overtakes is ignored. When that has lasted, the connection is made anew. */
const STUCK_MS = { ignored: 2500, ended: 15_000 }
/** Two may be of a process that has died: one was read before, and one still on its way. */
const OUTLIVED_SIGNS = 3

/** Where a node listens for the others. */
export interface MeshAddress {
  /** undefined: on this machine alone, in the clear. */
  readonly host: string | undefined
  readonly port: number
}

export interface MeshOptions {
  readonly cluster: string
  readonly secret: Buffer
  readonly self: NodeId
  /** Where this node's clients connect. */
  readonly sqlPort?: number
  /** What this node says of itself to those whom it dials. */
  introduction?(): object | undefined
  /** That node has dialled this one, and proved itself. Earlier releases say nothing of themselves. */
  introduced?(node: NodeId, introduction: object): void
  received(message: unknown, from: NodeId): void
  /** Whether it may arrive before, or after, the other kinds. Not together with `answers`. */
  overtakes?(message: object): boolean
  /** That node's connection to this one has ended. */
  lost(node: NodeId): void
  /** That node is in touch with another process that has this one's number. */
  doubled?(by: NodeId): void
  /** The number of the history in which that node was removed, if it was. Nobody dials it then: only the greeting and the signs of life can tell it. */
  removedIn?(node: NodeId): number | undefined
  /** Another node says so of this one, again and again. */
  removed?(history: number): void
  /** For those who wait for answers, which come back the way that the question went. */
  readonly answers?: {
    received(message: unknown, from: NodeId): void
    /** Whether what is sent there arrives. False also after each attempt that failed. */
    connected(node: NodeId, isConnected: boolean): void
  }
}

interface Hello {
  readonly protocol: number
  readonly cluster: string
  readonly from: NodeId
  /** Whom it means: an address may have passed to another member. Earlier releases send neither this nor `instance`. */
  readonly to?: NodeId
  /** New at each start. */
  readonly instance?: string
  readonly nonce: string
  readonly proof: string
  readonly version?: number
  readonly introduction?: object
}

/** What a listener says before its signs of life. */
interface Greeting extends Partial<Pick<Hello, 'nonce' | 'proof' | 'version' | 'instance'>> {
  readonly isDouble?: true
  readonly removedIn?: number
}

/** A connection that another node has made. */
interface Heard {
  readonly socket: Socket
  readonly reader: FrameReader
  /** For what overtakes; undefined: that node would not take it. */
  readonly back: Outbox | undefined
  readonly instance: string | undefined
  /** When its last message came, and its last bytes. */
  at: number
  bytesAt: number
  ignoredSince: number | undefined
}

/** What a Peer needs of its mesh. */
interface Dialler {
  readonly options: MeshOptions
  readonly instance: string
  credentials(): Credentials
  overtook(message: unknown): void
  mayHaveLost(): void
}

export class Mesh {
  readonly #instance = randomBytes(8).toString('hex')
  readonly #options: MeshOptions
  readonly #credentials: () => Credentials
  #server: Server | undefined
  readonly #heard = new Map<NodeId, Heard>()
  readonly #breaks = new Map<NodeId, number>()
  readonly #peers = new Map<NodeId, Peer>()
  readonly #sockets = new Set<Socket>()

  constructor(options: MeshOptions) {
    this.#options = options
    let credentials: Credentials | undefined
    this.#credentials = () => (credentials ??= memberCredentials(options.secret, `node ${options.self}`, []))
  }

  /** Port 0: any free one; host *: every address. Gives the port. Rejects with Node's error. */
  listen({ host, port }: MeshAddress): Promise<number> {
    const greet = (socket: Socket): void => this.#greet(socket)
    const server = createServer({ noDelay: true }, host === undefined ? greet : this.#behindTls(greet))
    this.#server = server
    server.on('connection', (socket) => this.#keep(socket))
    return new Promise((resolve, reject) => {
      server.once('error', reject)
      server.listen({ port, ...(host === '*' ? {} : { host: host ?? '127.0.0.1' }) }, () => {
        server.off('error', reject)
        resolve((server.address() as AddressInfo).port)
      })
    })
  }

  /** Whoever begins with anything but TLS is told the port for clients, and nothing else. */
  #behindTls(greet: (socket: Socket) => void): (socket: Socket) => void {
    const options = { ...tlsOptions(this.#credentials()), requestCert: true, handshakeTimeout: HELLO_MS }
    const secure = tls.createServer(options, greet).on('tlsClientError', (_, socket) => socket.destroy())
    return (socket) => {
      const late = setTimeout(() => socket.destroy(), HELLO_MS)
      socket.on('error', () => {}) // 'close' follows
      socket.on('close', () => clearTimeout(late))
      socket.once('data', (first) => {
        if (first[0] !== TLS_HANDSHAKE) {
          socket.end(Buffer.concat(encodeFrame({ sqlPort: this.#options.sqlPort })))
          return
        }
        clearTimeout(late)
        socket.pause().unshift(first)
        secure.emit('connection', socket)
      })
    }
  }

  setPeers(addresses: ReadonlyMap<NodeId, MeshAddress>): void {
    for (const [node, peer] of this.#peers) {
      const address = addresses.get(node)
      if (address?.port === peer.address.port && address.host === peer.address.host) continue
      peer.close()
      this.#peers.delete(node)
    }
    for (const [node, address] of addresses)
      if (node !== this.#options.self && !this.#peers.has(node))
        this.#peers.set(node, new Peer(node, address, this.#diallerOf(node)))
  }

  #diallerOf(node: NodeId): Dialler {
    return {
      options: this.#options,
      instance: this.#instance,
      credentials: this.#credentials,
      overtook: (message) => {
        // A dead leader's last heartbeat must not come after `lost`.
        const heard = this.#bothWays(node)
        if (heard === undefined) return
        const now = performance.now()
        if (now - heard.bytesAt < STUCK_MS.ignored) {
          heard.at = now
          this.#options.received(message, node)
        } else if (now - (heard.ignoredSince ??= now) > STUCK_MS.ended) heard.socket.destroy()
      },
      mayHaveLost: () => this.#noteBreak(node),
    }
  }

  /** Only while this node's own connection leads to the same process. */
  #bothWays(node: NodeId): Heard | undefined {
    const [heard, peer] = [this.#heard.get(node), this.#peers.get(node)]
    return peer?.isProved === true && !peer.isOtherThan(heard?.instance) ? heard : undefined
  }

  send(to: NodeId, message: object): void {
    const back = this.#options.overtakes?.(message) === true ? this.#bothWays(to)?.back : undefined
    if (back === undefined) this.#peers.get(to)?.send(message)
    else back.add(message)
  }

  /** While this number stays, what was sent to that node or by it is on its way, however long that takes. */
  breaks(node: NodeId): number {
    return this.#breaks.get(node) ?? 0
  }

  #noteBreak(node: NodeId): void {
    this.#breaks.set(node, this.breaks(node) + 1)
  }

  /** A long message of that node has begun to arrive, and its later ones wait behind it. */
  isArriving(node: NodeId): boolean {
    const heard = this.#heard.get(node)
    return heard?.reader.hasRest === true && performance.now() - heard.bytesAt < SILENT_TIMES_MAX * ALIVE_MS
  }

  /** The others take this node for dead, and need not wait for its silence. It dials them again in a moment. */
  hangUp(): void {
    for (const peer of this.#peers.values()) peer.hangUp()
  }

  /** Over the connection that the other node has made. */
  answer(to: NodeId, message: object): void {
    const heard = this.#heard.get(to)
    if (heard !== undefined) write(heard.socket, message)
  }

  /** What is sent there arrives, as far as is known. */
  reaches(node: NodeId): boolean {
    return this.#peers.get(node)?.isProved === true
  }

  /** Bytes that wait to be sent there. */
  backlog(to: NodeId): number {
    return this.#peers.get(to)?.backlog ?? 0
  }

  /** Milliseconds since that node was last heard of. */
  silence(node: NodeId): number | undefined {
    const heard = this.#heard.get(node)
    return heard === undefined ? undefined : Math.floor(performance.now() - heard.at)
  }

  /** By another way. */
  heardOf(node: NodeId): void {
    const heard = this.#heard.get(node)
    if (heard !== undefined) heard.at = performance.now()
  }

  #keep(socket: Socket): void {
    this.#sockets.add(socket)
    socket.on('close', () => this.#sockets.delete(socket))
  }

  #greet(socket: Socket): void {
    const { cluster, secret, self, received, lost } = this.#options
    const nonce = randomBytes(16).toString('hex')
    const reader = new FrameReader(HELLO_BYTES_MAX)
    let from: NodeId | undefined
    let instance: string | undefined
    socket.setNoDelay(true)
    socket.setTimeout(HELLO_MS, () => socket.destroy())
    socket.on('error', () => {}) // 'close' follows
    socket.on('close', () => {
      if (from === undefined || this.#heard.get(from)?.socket !== socket) return
      this.#heard.delete(from)
      lost(from)
    })
    onFrames(socket, reader, (value) => {
      if (from !== undefined) {
        if (this.#peers.get(from)?.isOtherThan(instance) === true) return void socket.destroy()
        if (this.#options.overtakes !== undefined && 'isAlive' in (value as object)) return
        const heard = this.#heard.get(from)
        if (heard?.socket === socket) heard.at = performance.now()
        received(value, from)
        return
      }
      const hello = value as Hello
      const isKnown = hello.protocol === PROTOCOL && hello.cluster === cluster && hello.from !== self
      if (!isKnown || (hello.to ?? self) !== self || !isProof(hello.proof, secret, `${nonce} ${hello.from}`)) {
        socket.destroy()
        return
      }
      const greeting = { proof: proofOf(secret, hello.nonce), version: VERSION, instance: this.#instance }
      const peer = this.#peers.get(hello.from)
      instance = hello.instance
      if (peer?.isOtherThan(instance) === true) {
        if (peer.hasOutlived(instance!)) write(socket, { ...greeting, isDouble: true })
        socket.destroySoon()
        return
      }
      from = hello.from
      reader.frameBytesMax = FRAME_BYTES_MAX
      socket.setTimeout(0)
      const before = this.#heard.get(from)
      // If that process was only paused, it has to say again where it listens.
      if (before?.instance !== instance) before?.socket.destroy()
      const back = versionOf(hello) >= OVERTAKING_VERSION ? new Outbox(socket) : undefined
      const at = performance.now()
      const heard: Heard = { socket, reader, back, instance, at, bytesAt: at, ignoredSince: undefined }
      this.#heard.set(from, heard)
      this.#noteBreak(from)
      socket.on('data', () => {
        heard.bytesAt = performance.now()
        heard.ignoredSince = undefined
      })
      const tell = (frame: object): void => {
        const removedIn = this.#options.removedIn?.(hello.from)
        write(socket, removedIn === undefined ? frame : { ...frame, removedIn })
      }
      tell(greeting)
      if (hello.introduction !== undefined) this.#options.introduced?.(from, hello.introduction)
      if (versionOf(hello) < 2) return
      // A node that was frozen meanwhile keeps its connection, and is not greeted again.
      const alive = setInterval(() => tell({ isAlive: true }), ALIVE_MS)
      socket.on('close', () => clearInterval(alive))
    })
    write(socket, { nonce, sqlPort: this.#options.sqlPort })
  }

  async close(): Promise<void> {
    for (const peer of this.#peers.values()) peer.close()
    for (const socket of this.#sockets) socket.destroy()
    await new Promise<unknown>((resolve) =>
      this.#server === undefined ? resolve(undefined) : this.#server.close(resolve),
    )
  }
}

/** The connection to one other node, made again whenever it ends. */
class Peer {
  readonly address: MeshAddress
  readonly #node: NodeId
  readonly #dialler: Dialler
  /** Of the process that answers there, and how many of this node's looks have found a new sign of its life. */
  #instance: string | undefined
  #lifeSigns = 0
  /** Other processes that have given its number, each with that count when it first did. */
  readonly #rivals = new Map<string, number>()
  #socket: Socket | undefined
  #isProved = false
  #alive: NodeJS.Timeout | undefined
  #retry: NodeJS.Timeout | undefined
  #isClosed = false
  #outbox!: Outbox

  constructor(node: NodeId, address: MeshAddress, dialler: Dialler) {
    this.#node = node
    this.address = address
    this.#dialler = dialler
    this.#dial()
  }

  #dial(): void {
    const { cluster, secret, self, answers } = this.#dialler.options
    const { host, port } = this.address
    const socket =
      host === undefined
        ? connect({ port, host: '127.0.0.1', noDelay: true })
        : // Whatever the node is called there: it has a certificate of this cluster.
          tls.connect({ ...tlsOptions(this.#dialler.credentials()), port, host, checkServerIdentity: () => undefined })
    socket.setNoDelay(true)
    this.#socket = socket
    this.#outbox = new Outbox(socket)
    const own = randomBytes(16).toString('hex')
    socket.on('error', () => {}) // 'close' follows
    socket.on('close', () => {
      this.#isProved = false
      this.#instance = undefined
      this.#rivals.clear()
      clearInterval(this.#alive)
      if (this.#isClosed) return
      this.#retry = setTimeout(() => this.#dial(), RETRY_MS)
      answers?.connected(this.#node, false)
    })
    let silentTimes = 0
    let isOvertaken = false
    const reader = new FrameReader(HELLO_BYTES_MAX)
    socket.on('data', () => {
      silentTimes = 0
    })
    onFrames(socket, reader, (value) => {
      if (this.#isProved) {
        if ('isAlive' in (value as object)) {
          const { removedIn } = value as Greeting
          if (removedIn !== undefined) this.#dialler.options.removed?.(removedIn)
        } else if (answers === undefined) this.#dialler.overtook(value)
        else answers.received(value, this.#node)
        return
      }
      const { nonce, proof, version, instance, isDouble, removedIn } = value as Greeting
      if (nonce !== undefined) {
        const answer = proofOf(secret, `${nonce} ${self}`)
        const hello = { protocol: PROTOCOL, cluster, from: self, nonce: own, proof: answer, version: VERSION }
        write(socket, {
          ...hello,
          to: this.#node,
          instance: this.#dialler.instance,
          introduction: this.#dialler.options.introduction?.(),
        })
      } else if (proof === undefined || !isProof(proof, secret, own)) socket.destroy()
      else if (isDouble === true) this.#dialler.options.doubled?.(this.#node)
      else {
        this.#isProved = true
        this.#instance = instance
        isOvertaken = this.#dialler.options.overtakes !== undefined && versionOf({ version }) >= OVERTAKING_VERSION
        if (versionOf({ version }) < 2) clearInterval(this.#alive)
        reader.frameBytesMax = FRAME_BYTES_MAX
        this.#dialler.mayHaveLost()
        answers?.connected(this.#node, true)
        if (removedIn !== undefined) this.#dialler.options.removed?.(removedIn)
      }
    })
    // Counted, not timed: when this node itself was held up, the other's signs of life are still unread.
    this.#alive = setInterval(() => {
      if (isOvertaken) write(socket, { isAlive: true })
      if (silentTimes === 0) this.#lifeSigns++
      if (++silentTimes > SILENT_TIMES_MAX) socket.destroy()
    }, ALIVE_MS)
  }

  isOtherThan(instance: string | undefined): boolean {
    return this.#instance !== undefined && instance !== undefined && instance !== this.#instance
  }

  /** Until then the rival may be its successor: a machine that was switched off seems connected for a while. */
  hasOutlived(rival: string): boolean {
    if (!this.#rivals.has(rival)) this.#rivals.set(rival, this.#lifeSigns)
    return this.#lifeSigns - this.#rivals.get(rival)! >= OUTLIVED_SIGNS
  }

  get isProved(): boolean {
    return this.#isProved
  }
  get backlog(): number {
    return this.#socket?.writableLength ?? 0
  }

  send(message: object): void {
    if (this.#isProved && !this.#outbox.add(message)) this.#dialler.mayHaveLost()
  }

  hangUp(): void {
    this.#socket?.destroy()
  }

  close(): void {
    this.#isClosed = true
    clearTimeout(this.#retry)
    this.#socket?.destroy()
  }
}

const tlsOptions = ({ authority, certificate, key }: Credentials) =>
  ({ ca: authority, cert: certificate, key, minVersion: 'TLSv1.3' }) as const

const proofOf = (secret: Buffer, text: string): string => createHmac('sha256', secret).update(text).digest('hex')
function isProof(given: unknown, secret: Buffer, text: string): boolean {
  const [proof, wanted] = [Buffer.from(String(given)), Buffer.from(proofOf(secret, text))]
  return proof.length === wanted.length && timingSafeEqual(proof, wanted)
}
