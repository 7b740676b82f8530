/**
 * A query that may have to start over runs to its end before it gives a row, so its functions have written for rows that are not
 * fetched yet. A rollback to a savepoint can take those writes back and leave the portal open. It then fails instead of giving the
 * rows without their writes.
 */
import { actsForEachRow } from '../executor/effects.ts'
import type { Steps } from '../executor/operator.ts'
import { sqlError } from '../types/error.ts'
import type { Backend } from './backend.ts'
import type { Portal } from './portal.ts'
import type { Marked } from './transaction.ts'

export class WrittenAhead implements Marked {
  readonly #session: Backend
  /** In the order in which they ran. */
  readonly #numbers = new WeakMap<Portal, number>()
  #last = 0

  constructor(session: Backend) {
    this.#session = session
    session.transaction.marked.push(this)
  }

  note(portal: Portal): void {
    if (actsForEachRow(portal.prepared!.planned.plan, this.#session.catalog)) this.#numbers.set(portal, ++this.#last)
  }

  mark(): number {
    return this.#last
  }

  undoTo(mark: number): void {
    if (this.#session.transaction.txn === undefined) return
    for (const portal of this.#session.portals.values()) {
      if ((this.#numbers.get(portal) ?? 0) <= mark || portal.pendingAt >= portal.pending.length) continue
      portal.pending = []
      portal.pendingAt = 0
      portal.done = false
      portal.steps = refusal(portal)
    }
  }
}

function* refusal({ name }: Portal): Steps {
  yield []
  throw sqlError('55000', `portal "${name}" cannot be run`, {
    detail: 'A rollback has taken back what its functions wrote for the rows that are still to be fetched.',
    hint: 'Fetch its first row before the savepoint.',
  })
}
