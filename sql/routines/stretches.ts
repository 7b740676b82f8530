/**
 * A function runs inside the statement that calls it, stretch by stretch. In each it is the owner where SECURITY DEFINER says so,
 * has the settings of its SET clauses, and, when it is volatile, a snapshot of its own and sight of all that it has written.
 * Between two stretches the calling statement reads on as before, and nothing of what the function wrote.
 */
import type { FunctionRow } from '../catalog/catalog.ts'
import { type Pause, SLICE_OVER } from '../executor/operator.ts'
import type { Backend } from '../session/backend.ts'
import { LANGUAGE } from './languages.ts'
import { paceOf } from './plpgsql/machine.ts'
import { scopeOf } from './rights.ts'

/** Calls that are running inside one another now. */
let depth = 0

export function* inStretches<Y, T>(
  session: Backend,
  row: FunctionRow,
  steps: Generator<Y, T, undefined>,
): Generator<Y | Pause, T, undefined> {
  // Recursion has no loop that would look at the time slice.
  if (depth > 1 && paceOf(session).over()) yield SLICE_OVER
  const scope = scopeOf(session, row)
  const next = () => steps.next()
  const isVolatile = row.volatility === 'v'
  const txn = session.transaction.ensure()
  const before = txn.written
  type View = ReturnType<typeof txn.switchView>
  let own: View | undefined
  const track = session.settings.quick.trackFunctions
  const isCounted = track === 'all' || (track === 'pl' && row.language === LANGUAGE.plpgsql)
  const count = isCounted ? session.functionCalls.begin(row.oid) : undefined
  const back = (outer: View): void => {
    if (txn.written > before) outer.hiddenFrom ??= before
    txn.returnTo(outer)
  }
  try {
    for (;;) {
      const outer = isVolatile ? txn.switchView(own, true) : undefined
      own = undefined
      let step: IteratorResult<Y, T>
      txn.beginInner()
      depth++
      try {
        step = scope(next)
      } catch (error) {
        if (outer !== undefined) back(outer)
        throw error
      } finally {
        depth--
        txn.endInner()
      }
      if (outer !== undefined) {
        if (step.done !== true) own = txn.switchView()
        back(outer)
      }
      if (step.done === true) {
        count?.()
        return step.value
      }
      yield step.value
    }
  } finally {
    steps.return(undefined as never)
  }
}
