/**
 * A function runs inside the statement that calls it, stretch by stretch. In each it is the owner where SECURITY DEFINER says so,
 * has the settings of its SET clauses, and, when it is volatile, a snapshot of its own and sight of all that it has written.
 * Between two stretches the calling statement reads on as before, and nothing of what the function wrote.
 */
import type { ReadView, Txn } from '../../storage/kv/kv.ts'
import type { FunctionRow } from '../catalog/catalog.ts'
import { LANGUAGE } from '../catalog/languages.ts'
import { GRAPH_WALK } from '../catalog/own-routines/graph.ts'
import { type Pause, SLICE_OVER } from '../executor/operator.ts'
import type { Backend } from '../session/backend.ts'
import { paceOf } from './plpgsql/machine.ts'
import { type Inside, isPausing, scopeOf } from './rights.ts'
import { Stepper } from './stepper.ts'

export const inStretches = <Y, T>(
  session: Backend,
  row: FunctionRow,
  steps: Generator<Y, T, undefined>,
): Generator<Y | Pause, T, undefined> => new Stretches(session, row, steps)

class Stretches<Y, T> extends Stepper<Y | Pause, T> {
  readonly #session: Backend
  readonly #row: FunctionRow
  readonly #steps: Generator<Y, T, undefined>
  #hasRested = false
  /** From the first stretch on. */
  #txn: Txn | undefined
  #scope: Inside | undefined
  #count: (() => void) | undefined
  /** How much had been written before it. */
  #before = 0
  /** The function's own view, between two stretches. */
  #own: ReadView | undefined

  constructor(session: Backend, row: FunctionRow, steps: Generator<Y, T, undefined>) {
    super()
    this.#session = session
    this.#row = row
    this.#steps = steps
  }

  next(): IteratorResult<Y | Pause, T> {
    const { transaction } = this.#session
    // Recursion has no loop that would look at the time slice.
    if (transaction.stretches > 1 && this.#txn === undefined && !this.#hasRested && paceOf(this.#session).over()) {
      this.#hasRested = true
      return { done: false, value: SLICE_OVER }
    }
    const txn = this.#txn ?? this.#begin()
    const outer = this.#row.volatility === 'v' ? txn.switchView(this.#own, true) : undefined
    this.#own = undefined
    let step: IteratorResult<Y, T>
    const { readsAsCaller, isWalking, worksBegun } = transaction
    transaction.readsAsCaller = outer === undefined
    transaction.isWalking ||= this.#row.oid === GRAPH_WALK.oid
    txn.beginInner()
    transaction.stretches++
    try {
      step = this.#scope === undefined ? this.#steps.next() : this.#inScope(this.#scope)
      if (outer !== undefined && step.done !== true) this.#own = txn.switchView()
    } catch (error) {
      this.close()
      throw error
    } finally {
      transaction.stretches--
      txn.endInner()
      transaction.readsAsCaller = readsAsCaller
      transaction.isWalking = isWalking
      if (outer !== undefined) {
        if (txn.written > this.#before || transaction.worksBegun > worksBegun) outer.hiddenFrom ??= this.#before
        txn.returnTo(outer)
      }
    }
    if (step.done === true) this.#count?.()
    return step
  }

  protected close(): void {
    const { txn, committing } = this.#session.transaction
    const hasView = this.#own !== undefined && txn === this.#txn && committing === undefined
    // A loop that is left in the middle of a fetch goes back to the function's view, which must not become the caller's.
    const outer = hasView ? txn!.switchView(this.#own) : undefined
    this.#own = undefined
    try {
      this.#steps.return(undefined as never)
    } finally {
      if (outer !== undefined) txn!.returnTo(outer)
    }
  }

  #begin(): Txn {
    const session = this.#session
    const row = this.#row
    if (row.securityDefiner || (row.config?.length ?? 0) > 0) this.#scope = scopeOf(session, row)
    const txn = session.transaction.ensure()
    this.#txn = txn
    this.#before = txn.written
    const track = session.settings.quick.trackFunctions
    if (track === 'all' || (track === 'pl' && row.language === LANGUAGE.plpgsql))
      this.#count = session.functionCalls.begin(row.oid)
    return txn
  }

  #inScope(scope: Inside): IteratorResult<Y, T> {
    return scope(() => this.#steps.next(), isPausing)
  }
}
