/**
 * Finds peers: a node announces its id and port by UDP to the discovery port of each target, and whoever hears that answers with its
 * own. On one machine the first node has that port and the others meet it there; when it ends, the next takes its place. With a secret,
 * announcements are signed and others are ignored. They only say whom to call: the line proves who answers.
 */
import { createHmac, timingSafeEqual } from 'node:crypto'
import { createSocket, type RemoteInfo, type Socket } from 'node:dgram'
import { once } from 'node:events'
import { isNodeId } from '../../replication/sync/message.ts'
import { type ClientOptions, Peer } from './options.ts'
import { requireLoopback } from './transport.ts'

const ANNOUNCEMENT = /^(alopex-sync 1 (hello|answer) (\S+) ([1-9]\d{0,4})) ([0-9a-f]{64})$/
const ANNOUNCEMENT_BYTES_MAX = 256

export class Discovery {
  readonly #options: ClientOptions
  readonly #key: Buffer | undefined
  readonly #failed: (error: Error) => void
  #node: { readonly id: string; readonly port: number; readonly found: (peer: Peer) => void } | undefined
  /** On any port, for announcing; and on the discovery port, when that is free. */
  #own: Socket | undefined
  #meeting: Socket | undefined
  #timer: NodeJS.Timeout | undefined
  #round: Promise<void> = Promise.resolve()
  #isClosed = false

  constructor(options: ClientOptions, key: Buffer | undefined, failed: (error: Error) => void) {
    for (const host of [options.discoveryHost, ...options.discoveryTargets]) requireLoopback(host, key)
    this.#options = options
    this.#key = key
    this.#failed = failed
  }

  async bind(): Promise<void> {
    this.#own = await this.#bind(0)
    this.#own.setBroadcast(this.#key !== undefined)
  }

  /** From now on, again and again. */
  announce(id: string, port: number, found: (peer: Peer) => void): void {
    this.#node = { id, port, found }
    this.#again()
  }

  #again(): void {
    this.#round = this.#announceOnce()
      .catch(this.#failed)
      .then(() => {
        if (!this.#isClosed) this.#timer = setTimeout(() => this.#again(), this.#options.discoveryIntervalMs)
      })
  }

  async #announceOnce(): Promise<void> {
    const { discoveryPort, discoveryTargets } = this.#options
    this.#meeting ??= await this.#bind(discoveryPort).catch((error: NodeJS.ErrnoException) =>
      error.code === 'EADDRINUSE' ? undefined : Promise.reject(error),
    )
    for (const host of discoveryTargets) this.#send(this.#own!, 'hello', discoveryPort, host)
  }

  async #bind(port: number): Promise<Socket> {
    const { discoveryHost } = this.#options
    const socket = createSocket(discoveryHost.includes(':') ? 'udp6' : 'udp4')
    try {
      await once(socket.bind(port, discoveryHost), 'listening')
    } catch (error) {
      socket.close()
      throw error
    }
    return socket.on('message', (bytes, from) => this.#hear(socket, bytes, from)).on('error', this.#failed)
  }

  #send(socket: Socket, kind: 'hello' | 'answer', port: number, host: string): void {
    const text = `alopex-sync 1 ${kind} ${this.#node!.id} ${this.#node!.port}`
    // A network that is down is the usual case here, and the next round announces again.
    socket.send(`${text} ${this.#signature(text).toString('hex')}`, port, host, () => {})
  }

  #hear(socket: Socket, bytes: Buffer, from: RemoteInfo): void {
    if (this.#node === undefined || bytes.length > ANNOUNCEMENT_BYTES_MAX || from.port === 0) return
    const [, text, kind, id, port, signature] = ANNOUNCEMENT.exec(bytes.toString('latin1')) ?? []
    if (!isNodeId(id) || id === this.#node.id || Number(port) > 65_535) return
    if (!timingSafeEqual(this.#signature(text!), Buffer.from(signature!, 'hex'))) return
    if (kind === 'hello') this.#send(socket, 'answer', from.port, from.address)
    this.#node.found(new Peer(id, from.address, Number(port)))
  }

  #signature(text: string): Buffer {
    return createHmac('sha256', this.#key ?? 'no secret')
      .update(text)
      .digest()
  }

  async close(): Promise<void> {
    this.#isClosed = true
    clearTimeout(this.#timer)
    await this.#round
    for (const socket of [this.#own, this.#meeting]) socket?.close()
  }
}
