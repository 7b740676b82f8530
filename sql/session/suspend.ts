/**
 * Functions that must wait (pg_sleep, pg_advisory_lock) suspend their statement, which then runs again (sql/executor/suspend.ts):
 * the calls that have waited already answer at once. Statements that may suspend hold back their rows until the end.
 *
 * The next run may take another way, as others have committed meanwhile. So answers are kept by what was asked for: a lock is never
 * taken for granted because another one was.
 */
import { Suspend, type Wait } from '../executor/suspend.ts'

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

  /** How many calls have answered in this run. */
  get position(): number {
    return this.#calls.length
  }
  /** A new run of the statement, or of the part that began at `position`. */
  rewind(position = 0): void {
    while (this.#calls.length > position) this.#calls.pop()!.given--
  }

  call(start: () => unknown, wait: Wait, subject: string = wait): unknown {
    const all = (this.#answers ??= new Map<string, Answers>())
    const answers = all.get(subject) ?? all.set(subject, { results: [], given: 0 }).get(subject)!
    const { results } = answers
    if (answers.given === results.length) {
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
}
