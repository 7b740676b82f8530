/**
 * What another thread reports, in its order. A statement that cannot pause keeps the event loop from it, and with that the clients
 * whose connections the thread has. So what those wait for is also heard in interludes (sql/types/deadline.ts).
 */
import { MessageChannel, type MessagePort, receiveMessageOnPort } from 'node:worker_threads'
import type { Report } from '../../sql/executor/exchange/messages.ts'
import type { LinkEvents } from '../../sql/executor/exchange/threads.ts'
import { clearDeadline } from '../../sql/types/deadline.ts'

/** Of one thread in one interlude: each answer may bring the next. */
const REPORTS_MAX = 16

const open = new Set<Reports>()

/** From the middle of a statement, when the sockets of this thread have been served. */
export function hearThreadsNow(): void {
  for (const reports of open) reports.hearNow()
}

/** Something has come that no socket or port shows any more. */
export function threadsHaveRest(): boolean {
  for (const reports of open) if (reports.hasRest) return true
  return false
}

function interruptWith(work: () => void): void {
  clearDeadline()
  try {
    work()
  } catch (error) {
    // It is not the interrupted statement's.
    setImmediate(() => {
      throw error
    })
  }
}

export class Reports {
  /** For the other thread. */
  readonly port: MessagePort
  readonly #own: MessagePort
  readonly #events: LinkEvents
  /** Taken from the port, and not heard yet. Hearing one may begin a statement, in whose interludes the next are heard. */
  readonly #waiting: Report[] = []
  #isDue = false

  constructor(events: LinkEvents) {
    ;({ port1: this.#own, port2: this.port } = new MessageChannel())
    this.#events = events
  }

  /** Once the thread exists. */
  listen(): void {
    open.add(this)
    this.#own.on('message', (report: Report) => {
      this.#waiting.push(report)
      this.#hearAll()
    })
  }

  get hasRest(): boolean {
    return this.#waiting.length > 0 || this.#events.hasRest()
  }

  hearNow(): void {
    interruptWith(this.#events.serveRest)
    for (let count = 0; count < REPORTS_MAX && (this.#waiting.length > 0 || this.#take()); count++) {
      if (!this.#events.mayInterrupt(this.#waiting[0]!)) {
        this.#hearSoon()
        return
      }
      interruptWith(() => this.#events.report(this.#waiting.shift()!))
    }
  }

  /** The thread has ended: its last words come first. */
  close(): void {
    do this.#hearAll()
    while (this.#take())
    open.delete(this)
    this.#own.close()
  }

  /** False: the port has none. */
  #take(): boolean {
    const received = receiveMessageOnPort(this.#own)
    if (received !== undefined) this.#waiting.push(received.message as Report)
    return received !== undefined
  }

  #hearSoon(): void {
    if (this.#isDue) return
    this.#isDue = true
    setImmediate(() => {
      this.#isDue = false
      this.#hearAll()
    })
  }

  #hearAll(): void {
    while (this.#waiting.length > 0) this.#events.report(this.#waiting.shift()!)
  }
}
