/**
 * When changes were committed, by the clock of the command that follows them. Timestamps never go back, so once the server's
 * clock has jumped they no longer tell the time. The server answers as soon as something is committed, so an answer's arrival does.
 */
import type { Timestamp } from '../../storage/keys/brand.ts'
import { millisecondsOf } from '../../storage/keys/clock.ts'

/** agree: timestamps tell the time; differ: they do not; jumped: the command's own clock was set. Stored by position. */
export const CLOCK_STATES = ['agree', 'differ', 'jumped'] as const

export interface Timing {
  /** The commits came between these two. 0: at some time before the command connected. */
  readonly sinceMs: number
  readonly seenMs: number
  readonly clocks: (typeof CLOCK_STATES)[number]
}

/** Clocks this close to each other agree. */
export const TOLERANCE_MS = 1000
/** How long the server waits for a commit before it answers. */
const WAIT_MS = 1000

/** Times the answers on one connection. */
export class Timekeeper {
  #timing: Timing = { sinceMs: 0, seenMs: 0, clocks: 'agree' }
  #nextSinceMs = 0
  #isMidway = false
  /** Changes only when the wall clock is set. */
  #originMs = Date.now() - performance.now()

  /** `serverMs`: the server's clock as it answered. `upTo` is 0 while more of the same commits is to come. */
  answered(askedMs: number, serverMs: number, upTo: Timestamp): Timing {
    const now = Date.now()
    if (!this.#isMidway) {
      this.#timing = { sinceMs: this.#nextSinceMs, seenMs: now, clocks: 'agree' }
      this.#nextSinceMs = Math.min(now, askedMs + WAIT_MS)
    }
    this.#isMidway = upTo === 0
    const originMs = now - performance.now()
    const differs = serverMs < askedMs - TOLERANCE_MS || Math.max(serverMs, millisecondsOf(upTo)) > now + TOLERANCE_MS
    if (Math.abs(originMs - this.#originMs) > TOLERANCE_MS) {
      this.#timing = { ...this.#timing, seenMs: now, clocks: 'jumped' }
      this.#nextSinceMs = now
    } else if (differs && this.#timing.clocks === 'agree') this.#timing = { ...this.#timing, clocks: 'differ' }
    this.#originMs = originMs
    return this.#timing
  }
}
