/** DELETE. Rows come from the input with their columns first and their keys last; one that comes twice is deleted once. */

import type { Key } from '../../../storage/keys/brand.ts'
import { invariant } from '../../../storage/keys/invariant.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Plan } from '../../plan/plan.ts'
import type { Row } from '../../types/value.ts'
import type { Compiled, CompileEnv } from '../env.ts'
import {
  type Execution,
  type MutableRow,
  type Operator,
  Pause,
  type RowBatch,
  SLICE_OVER,
  type Steps,
} from '../operator.ts'
import { Pace, stopOf } from '../pace.ts'
import { bindPlaces, type Places, placesOf } from './family.ts'
import { ForeignQueue } from './modify-foreign.ts'
import { CHANGED, isDone, pauseFor } from './modify-rows.ts'
import { type TableWriter, tableWriter } from './modify-table.ts'
import { beginModification, maySeeAgain, type Target, targetRows } from './modify-target.ts'
import { type Again, compileRecheck } from './recheck.ts'
import { compileReturning, type Returning } from './returning.ts'

type DeletePlan = Extract<Plan, { kind: 'delete' }>

interface Delete {
  readonly env: CompileEnv
  readonly table: RelationRow
  readonly target: Target
  readonly returning: Returning | undefined
  readonly recheck: Compiled<ReturnType<Again>>
  readonly places: Places | undefined
}

export function compileDelete(plan: DeletePlan, env: CompileEnv): Operator {
  const table = env.catalog.relation(plan.table)
  invariant(table !== undefined, `relation ${plan.table}`)
  const compiled: Delete = {
    env,
    table,
    target: targetRows(plan.input, table, 'update', { ...env, ...readOf(plan, table, env) }),
    returning: plan.returning && compileReturning(plan.returning, env),
    recheck: compileRecheck(plan.recheck, [{ table, key: plan.input.columns.length - 1, strength: 'update' }], env),
    places: plan.inherited === true ? placesOf(table, env) : undefined,
  }
  return {
    run(x) {
      return deleted(compiled, x)
    },
  }
}

/** Where nobody is shown the rows, only the columns that their index entries are made of are decoded. */
function readOf({ input, returning, inherited }: DeletePlan, table: RelationRow, env: CompileEnv) {
  const isShown = returning !== undefined || (table.triggers?.length ?? 0) > 0
  const hasFamily = inherited === true || table.parents !== undefined
  if (isShown || hasFamily || (input.kind !== 'seq-scan' && input.kind !== 'index-scan')) return {}
  const { indexes, referencing } = tableWriter(table, env)
  if (hasComputedIndex({ indexes }) || referencing.length > 0) return {}
  const places = [...indexes.flatMap(({ positions }) => positions), input.columns.length - 1]
  const by = places.map(
    (index): Expression => ({ kind: 'column', index, type: input.columns[index]!.type, typmod: -1 }),
  )
  return { projected: { plan: input, by } }
}

const hasComputedIndex = ({ indexes }: Pick<TableWriter, 'indexes'>): boolean =>
  indexes.some(({ source, predicate }) => source !== undefined || predicate !== undefined)

function* deleted({ env, table, target, returning, recheck, places }: Delete, x: Execution): Steps {
  beginModification(x)
  const queue = new ForeignQueue(x, env)
  const run = queue.table(table)
  const output = returning?.bind(x)
  const anew = recheck.bind(x)
  const { triggers } = run
  const placeOf = places && bindPlaces(places, run, x)
  if (triggers !== undefined) yield* triggers.begin('delete')
  // How far the statement itself has written: functions that it calls may have changed its rows meanwhile.
  let { written } = x.txn
  let hasOthers = triggers !== undefined
  const computes = (output ?? triggers ?? places) !== undefined || hasComputedIndex(run.writer)
  const pace = computes ? new Pace(x) : undefined
  for (const step of target.run(x)) {
    if (step instanceof Pause) {
      yield step
      continue
    }
    const out: RowBatch = []
    const again = maySeeAgain(target, x)
    let isShown = triggers?.changesRows('delete') === true
    const isDirect = target.isNewest(x)
    for (const row of step) {
      let from: MutableRow | undefined = row
      let isNewest = isDirect
      while (from !== undefined) {
        const key = from[from.length - 1] as Key
        const place = placeOf?.(key)
        const at = place?.run ?? run
        if (place !== undefined) isShown = at.triggers?.changesRows('delete') === true
        hasOthers ||= x.txn.written !== written
        if ((again || isShown || hasOthers) && isDone(x.txn, key, isShown ? 'update' : 'delete', isNewest)) {
          from = undefined
          break
        }
        const old: Row = place?.stored(key, from, isNewest) ?? from
        const shown: MutableRow | typeof CHANGED | undefined = isShown
          ? yield* at.show('delete', key, old, undefined, isNewest)
          : from
        if (shown === undefined) {
          from = undefined
          break
        }
        if (shown !== CHANGED) {
          isNewest ||= isShown
          let wait = at.delete(key, old, isNewest)
          for (; wait !== undefined && wait !== CHANGED; wait = at.delete(key, old, isNewest)) yield pauseFor(wait)
          if (wait === undefined) break
        }
        from = yield* anew(from)
        isNewest = true
      }
      if (from === undefined) continue
      if (!hasOthers) written = x.txn.written
      x.affected++
      if (step.length > 1 && pace?.over()) yield SLICE_OVER
      if (output === undefined) continue
      let returned: MutableRow | undefined
      while ((returned = output(from)) === undefined) yield stopOf(x)
      out.push(returned)
    }
    if (out.length > 0) yield out
    if (x.sliceOver()) yield SLICE_OVER
  }
  yield* queue.finish(run, 'delete')
}
