/**
 * Functions that must wait (pg_sleep, pg_advisory_lock) suspend their statement, which then runs again (sql/executor/suspend.ts):
 * the calls that have waited already answer at once. Statements that may suspend hold back their rows until the end.
 *
 * Up to the last of those calls the clock shows what it showed then. A loop that sleeps until a deadline would otherwise set itself
 * a new one in each run, and never end.
 */
import { Suspend, type Wait } from '../executor/suspend.ts'

/** How many calls have answered in a run, and how often the clock was read. */
export interface Position {
  readonly calls: number
  readonly times: number
}
const START: Position = { calls: 0, times: 0 }
const TIMES_MAX = 100_000

/** The waits of one statement: their results, in order of the calls. */
export class Suspensions {
  readonly #results: unknown[] = []
  #next = 0
  #times: number[] | undefined
  #nextTime = 0

  get position(): Position {
    return this.#next + this.#nextTime === 0 ? START : { calls: this.#next, times: this.#nextTime }
  }
  /** A new run of the statement, or of the part that began at `position`: calls are counted from there again. */
  rewind({ calls, times } = START): void {
    this.#next = calls
    this.#nextTime = times
  }
  /** What the clock shows to this run. */
  time(now: number): number {
    const times = (this.#times ??= [])
    if (this.#next < this.#results.length && this.#nextTime < times.length) return times[this.#nextTime++]!
    if (this.#nextTime < TIMES_MAX) times[this.#nextTime++] = now
    return now
  }
  get any(): boolean {
    return this.#results.length > 0
  }
  call(start: () => unknown, wait: Wait): unknown {
    if (this.#next < this.#results.length) return this.#results[this.#next++]
    if (this.#times !== undefined) this.#times.length = this.#nextTime
    const value = start()
    if (value instanceof Promise) {
      throw new Suspend(
        value.then((result) => {
          this.#results.push(result)
        }),
        wait,
      )
    }
    this.#results.push(value)
    this.#next++
    return value
  }
}
