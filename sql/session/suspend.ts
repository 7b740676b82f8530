/**
 * Functions that must wait (pg_sleep, pg_advisory_lock) suspend their statement, which then runs again (sql/executor/suspend.ts):
 * the calls that have waited already answer at once. Statements that may suspend hold back their rows until the end.
 *
 * The next run may take another way, as others have committed meanwhile. So answers are kept by what was asked for: a lock is never
 * taken for granted because another one was.
 *
 * Up to the last sleep the clock shows what it showed then. A loop that sleeps until a deadline would otherwise set itself a new
 * one in each run, and never end.
 */
import { Suspend, type Wait } from '../executor/suspend.ts'

/** How many calls have answered in a run, and how often the clock was read. */
export interface Position {
  readonly calls: number
  readonly times: number
}
const START: Position = { calls: 0, times: 0 }
const TIMES_MAX = 100_000
const SLEEP: Wait = 'Timeout'

/** To calls that ask for the same, in their order. */
interface Answers {
  readonly results: unknown[]
  /** So many have been given in this run. */
  given: number
}

/** The waits of one statement. */
export class Suspensions {
  #answers: Map<string, Answers> | undefined
  /** Whose answers this run has had. */
  readonly #calls: Answers[] = []
  #times: number[] | undefined
  #nextTime = 0

  get position(): Position {
    return this.#calls.length + this.#nextTime === 0 ? START : { calls: this.#calls.length, times: this.#nextTime }
  }
  /** A new run of the statement, or of the part that began at a position. */
  rewind({ calls, times } = START): void {
    while (this.#calls.length > calls) this.#calls.pop()!.given--
    this.#nextTime = times
  }

  call(start: () => unknown, wait: Wait, subject: string = wait): unknown {
    const all = (this.#answers ??= new Map<string, Answers>())
    const answers = all.get(subject) ?? all.set(subject, { results: [], given: 0 }).get(subject)!
    const { results } = answers
    if (answers.given === results.length) {
      if (subject === SLEEP && this.#times !== undefined) this.#times.length = this.#nextTime
      const value = start()
      if (value instanceof Promise)
        throw new Suspend(
          value.then((result) => void results.push(result)),
          wait,
        )
      results.push(value)
    }
    this.#calls.push(answers)
    return results[answers.given++]
  }

  /** How many answers of earlier runs the present one has not come to. */
  left(subject: string): number {
    const answers = this.#answers?.get(subject)
    return answers === undefined ? 0 : answers.results.length - answers.given
  }
  /** They hold no longer: those calls are made again. */
  forget(subject: string): void {
    this.#answers?.delete(subject)
  }

  /** What the clock shows to this run. */
  time(now: number): number {
    const times = (this.#times ??= [])
    if (this.#nextTime < times.length && this.left(SLEEP) > 0) return times[this.#nextTime++]!
    if (this.#nextTime < TIMES_MAX) times[this.#nextTime++] = now
    return now
  }
}
