/**
 * Cancel requests for a statement that keeps the event loop from turning, such as a function that loops for ever in a CHECK.
 * Such a request comes over a new connection, which nobody would accept. So the statement itself looks for it, now and then:
 *
 *     accept all that wait → peek at their first packets → its own cancel request? → the others go to the listener, unread
 */
import { closeSync, readSync } from 'node:fs'
import { type Server, Socket } from 'node:net'
import { type CancelKey, setCancelRequests } from '../../sql/types/deadline.ts'
import { loadAddon } from '../addon.ts'
import { cancelRequest } from '../pgwire/startup-packet.ts'

/** Missing in an addon that was compiled before them. */
interface Native {
  acceptNow?(listening: number): number
  peek?(descriptor: number, into: Buffer): number
}

const backlogs = new Set<Backlog>()

/** Until the server closes. `accept` gets the connections that the server itself has not accepted. `room`: for how many more. */
export function watchBacklog(server: Server, accept: (socket: Socket) => void, room: () => number): void {
  const { acceptNow, peek } = (loadAddon() ?? {}) as Native
  if (acceptNow === undefined || peek === undefined) return
  const backlog = new Backlog({ acceptNow, peek }, server, accept, room)
  backlogs.add(backlog)
  server.once('close', () => backlogs.delete(backlog))
  setCancelRequests((key) => [...backlogs].some((each) => each.takeCancel(key)))
}

class Backlog {
  readonly #native: Required<Native>
  readonly #server: Server
  readonly #accept: (socket: Socket) => void
  readonly #room: () => number
  /** Undefined: the event loop has turned since the last look. */
  #held: Set<number> | undefined

  constructor(native: Required<Native>, server: Server, accept: (socket: Socket) => void, room: () => number) {
    this.#native = native
    this.#server = server
    this.#accept = accept
    this.#room = room
  }

  takeCancel({ pid, secret }: CancelKey): boolean {
    if (this.#held === undefined) {
      this.#held = new Set()
      setImmediate(() => this.#handOver())
      return false
    }
    this.#acceptWaiting(this.#held)
    const wanted = cancelRequest(pid, secret)
    const first = Buffer.alloc(wanted.length)
    for (const descriptor of this.#held) {
      if (this.#native.peek(descriptor, first) !== first.length || !first.equals(wanted)) continue
      this.#held.delete(descriptor)
      // Closing with unread bytes would reset the connection.
      readSync(descriptor, first)
      closeSync(descriptor)
      return true
    }
    return false
  }

  #acceptWaiting(held: Set<number>): void {
    const listening = (this.#server as { _handle?: { fd: number } | null })._handle?.fd
    while (listening !== undefined && held.size < this.#room()) {
      const descriptor = this.#native.acceptNow(listening)
      if (descriptor < 0) return
      held.add(descriptor)
    }
  }

  #handOver(): void {
    const held = this.#held ?? []
    this.#held = undefined
    for (const fd of held) this.#accept(new Socket({ fd, allowHalfOpen: true, readable: true, writable: true }))
  }
}
