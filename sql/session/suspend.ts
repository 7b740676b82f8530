/**
 * Functions that must wait (pg_sleep, pg_advisory_lock) suspend their statement, which then runs again (sql/executor/suspend.ts):
 * the calls that have waited already answer at once. Statements that may suspend hold back their rows until the end.
 */
import { Suspend, type Wait } from '../executor/suspend.ts'

/** The waits of one statement: their results, in order of the calls. */
export class Suspensions {
  readonly #results: unknown[] = []
  #next = 0

  /** How many calls have answered in this run. */
  get position(): number {
    return this.#next
  }
  /** A new run of the statement, or of the part that began at `position`: calls are counted from there again. */
  rewind(position = 0): void {
    this.#next = position
  }
  get any(): boolean {
    return this.#results.length > 0
  }
  call(start: () => unknown, wait: Wait): unknown {
    if (this.#next < this.#results.length) return this.#results[this.#next++]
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
