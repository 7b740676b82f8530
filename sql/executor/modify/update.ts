/**
 * UPDATE. Rows come from the input with their old columns first and their keys last; each is locked, compared with what the
 * snapshot saw, and written. A row that the input gives twice (UPDATE … FROM) is updated once.
 */

import type { Key } from '../../../storage/keys/brand.ts'
import { invariant } from '../../../storage/keys/invariant.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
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
import { Pace, repeatable, stopOf } from '../pace.ts'
import { mayStop } from '../plan-walk.ts'
import { compileAssignments } from './assignments.ts'
import { assignedIn, bindPlaces, type Place, type Places, placesOf } from './family.ts'
import { ForeignQueue } from './modify-foreign.ts'
import { compilePolicies } from './modify-policies.ts'
import { CHANGED, isDone, pauseFor } from './modify-rows.ts'
import { tableWriter } from './modify-table.ts'
import { beginModification, maySeeAgain, type Target, targetRows } from './modify-target.ts'
import { compileViewChecks, type ViewChecks } from './modify-view.ts'
import { type Again, compileRecheck } from './recheck.ts'
import { compileReturning, type Returning } from './returning.ts'

type UpdatePlan = Extract<Plan, { kind: 'update' }>

interface Update {
  readonly env: CompileEnv
  readonly table: RelationRow
  readonly live: number
  readonly returnsVersions: boolean
  readonly target: Target
  readonly values: Compiled<MutableRow>
  readonly returning: Returning | undefined
  readonly checks: ViewChecks | undefined
  readonly policies: ReturnType<typeof compilePolicies>
  /** Attribute numbers of the columns that SET names. */
  readonly assigned: ReadonlySet<number>
  readonly recheck: Compiled<ReturnType<Again>>
  readonly places: Places | undefined
}

export function compileUpdate(plan: UpdatePlan, env: CompileEnv): Operator {
  const table = env.catalog.relation(plan.table)
  invariant(table !== undefined, `relation ${plan.table}`)
  const { keyAttributes } = tableWriter(table, env)
  // Which lock a row needs is known once its new key is: a weaker one, taken before, would stand in others' way.
  const mayChangeKey = plan.assignments.some(({ column }) => keyAttributes.has(column))
  // A function that reads tables does so before the row is waited for.
  const mayRead = plan.assignments.some(({ value }) => mayStop(value, env.catalog))
  const update: Update = {
    env,
    table,
    live: table.columns.filter((column) => !column.dropped).length,
    returnsVersions: plan.versions === true,
    target: targetRows(plan.input, table, mayChangeKey || mayRead ? undefined : 'no-key-update', env),
    values: compileAssignments(table, plan.assignments, env),
    returning: plan.returning && compileReturning(plan.returning, env),
    checks: compileViewChecks(plan.checks, table, env),
    policies: compilePolicies(plan.policies, table, env),
    assigned: new Set(plan.assignments.map(({ column }) => column)),
    recheck: compileRecheck(
      plan.recheck,
      [{ table, key: plan.input.columns.length - 1, strength: 'no-key-update' }],
      env,
    ),
    places: plan.inherited === true ? placesOf(table, env) : undefined,
  }
  return {
    run(x) {
      return updated(update, x)
    },
  }
}

function* updated(update: Update, x: Execution): Steps {
  beginModification(x)
  const queue = new ForeignQueue(x, update.env)
  if (update.returnsVersions) queue.versions = []
  const run = queue.table(update.table)
  const values = update.values.bind(x)
  const returning = update.returning?.bind(x)
  run.checkViews = update.checks?.bind(x)
  run.askPolicies = update.policies?.bind(x)
  const anew = update.recheck.bind(x)
  const { live, target } = update
  const { triggers } = run
  if (triggers !== undefined) {
    triggers.assigned = update.assigned
    yield* triggers.begin('update')
  }
  const placeOf = update.places && bindPlaces(update.places, run, x)
  // How far the statement itself has written: functions that it calls may have changed its rows meanwhile.
  let { written } = x.txn
  let hasOthers = triggers !== undefined || update.checks !== undefined
  const pace = new Pace(x)
  for (const step of target.run(x)) {
    if (step instanceof Pause) {
      yield step
      continue
    }
    const out: RowBatch = []
    const again = maySeeAgain(target, x)
    let isShown = triggers?.changesRows('update') === true
    const isDirect = target.isNewest(x)
    for (const row of step) {
      let from = row
      let key = from[from.length - 1] as Key
      let isNewest = isDirect
      let next: MutableRow | undefined
      for (;;) {
        const place: Place | undefined = placeOf?.(key)
        const at = place?.run ?? run
        const assigned = place === undefined ? update.assigned : assignedIn(update.assigned, place.columns)
        if (place !== undefined) {
          isShown = at.triggers?.changesRows('update') === true
          if (at.triggers !== undefined) at.triggers.assigned = assigned
        }
        while ((next = repeatable(x, values, from)) === undefined) yield stopOf(x)
        hasOthers ||= x.txn.written !== written
        if ((again || isShown || hasOthers) && isDone(x.txn, key, 'update', isNewest)) {
          next = undefined
          break
        }
        let old: Row = from.length === live + 1 ? from : from.slice(0, live)
        if (place !== undefined) {
          old = place.stored(key, old, isNewest)
          next = place.inside(next, old)
        }
        const shown: MutableRow | typeof CHANGED | undefined = isShown
          ? yield* at.show('update', key, old, next, isNewest)
          : next
        if (shown !== CHANGED) {
          next = shown
          if (next === undefined) break
          isNewest ||= isShown
          const leaves = place !== undefined && !at.fits(next)
          if (leaves) {
            // Its new partition may have triggers.
            hasOthers = true
            const moved: MutableRow | typeof CHANGED | undefined = yield* run.move(at, key, old, next, isNewest)
            if (moved !== CHANGED) {
              next = moved
              break
            }
          } else {
            at.prepare(next, 'updated', false, { old, assigned })
            hasOthers ||= at.checksHaveWritten
            let wait = at.update(key, old, next, isNewest)
            for (; wait !== undefined && wait !== CHANGED; wait = at.update(key, old, next, isNewest))
              yield pauseFor(wait)
            if (wait === undefined) {
              if (place !== undefined) next = [...place.outside(next), place.table.oid]
              break
            }
          }
        }
        next = undefined
        const newest = yield* anew(from)
        if (newest === undefined) break
        from = newest
        key = from[from.length - 1] as Key
        isNewest = true
      }
      if (next === undefined) continue
      if (!hasOthers) written = x.txn.written
      x.affected++
      if (pace.over()) yield SLICE_OVER
      if (returning === undefined) continue
      for (let i = next.length; i < from.length - 1; i++) next.push(from[i]!)
      if (queue.versions !== undefined) next = [...queue.versions.pop()!, ...next]
      let returned: MutableRow | undefined
      while ((returned = returning(next)) === undefined) yield stopOf(x)
      out.push(returned)
    }
    if (out.length > 0) yield out
    if (x.sliceOver()) yield SLICE_OVER
  }
  yield* queue.finish(run, 'update')
}
