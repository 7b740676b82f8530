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

export class Reports {
  /** For the other thread. */
  readonly port: MessagePort
  readonly #own: MessagePort
  readonly #events: LinkEvents
  /** Taken from the port, and left to the event loop. */
  #held: Report | undefined
  /** The statement that is interrupted may be one that a report has begun. */
  #isHearing = false

  constructor(events: LinkEvents) {
    ;({ port1: this.#own, port2: this.port } = new MessageChannel())
    this.#events = events
  }

  /** Once the thread exists. */
  listen(): void {
    open.add(this)
    this.#own.on('message', (report: Report) => {
      this.#hearHeld()
      this.#hear(report)
    })
  }

  hearNow(): void {
    for (let count = 0; count < REPORTS_MAX && !this.#isHearing && this.#held === undefined; count++) {
      const report = this.#next()
      if (report === undefined) return
      if (this.#events.mayInterrupt(report)) this.#interruptWith(report)
      else {
        this.#held = report
        setImmediate(this.#hearHeld)
      }
    }
  }

  /** The thread has ended: its last words come first. */
  close(): void {
    open.delete(this)
    this.#hearHeld()
    for (let report = this.#next(); report !== undefined; report = this.#next()) this.#hear(report)
    this.#own.close()
  }

  #next(): Report | undefined {
    return receiveMessageOnPort(this.#own)?.message as Report | undefined
  }

  #interruptWith(report: Report): void {
    clearDeadline()
    try {
      this.#hear(report)
    } catch (error) {
      // It is not the interrupted statement's.
      setImmediate(() => {
        throw error
      })
    }
  }

  readonly #hearHeld = (): void => {
    const held = this.#held
    this.#held = undefined
    if (held !== undefined) this.#hear(held)
  }

  #hear(report: Report): void {
    this.#isHearing = true
    try {
      this.#events.report(report)
    } finally {
      this.#isHearing = false
    }
  }
}
