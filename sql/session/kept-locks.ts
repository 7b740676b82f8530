/**
 * Advisory locks of the session that a call has taken where it could not wait in place. They are held while its statement runs
 * again (suspend.ts), or two statements could take them from each other for ever. Those that the last run has not asked for are
 * given back at the end.
 */
import type { Kv, TableLockMode } from '../../storage/kv/kv.ts'
import type { Suspensions } from './suspend.ts'

interface KeptLock {
  readonly target: string
  readonly mode: TableLockMode
}

const subjectOf = ({ target, mode }: KeptLock): string => `${mode} ${target}`

export class KeptLocks {
  /** By the statement, also one inside of a function, and by subject. */
  readonly #locks = new Map<Suspensions, Map<string, KeptLock>>()

  /** Throws Suspend if `start` has to wait. */
  take(statement: Suspensions, lock: KeptLock, start: () => unknown): void {
    const subject = subjectOf(lock)
    this.#locks.set(statement, (this.#locks.get(statement) ?? new Map<string, KeptLock>()).set(subject, lock))
    statement.call(start, 'Lock', subject)
  }

  /** It was given back, and somebody else has it. Its other holds are gone too: that one could not have it otherwise. */
  lose(lock: KeptLock): void {
    for (const statement of this.#locks.keys()) statement.forget(subjectOf(lock))
  }
  /** Its holds that are for calls which the present run has yet to come to. */
  ahead(lock: KeptLock): number {
    return [...this.#locks.keys()].reduce((sum, statement) => sum + statement.left(subjectOf(lock)), 0)
  }

  /** The client's statement has ended. */
  settle(kv: Kv, pid: number): void {
    for (const [statement, locks] of this.#locks)
      for (const [subject, { target, mode }] of locks)
        for (let left = statement.left(subject); left > 0; left--) kv.unlockSession(pid, target, mode)
  }
}
