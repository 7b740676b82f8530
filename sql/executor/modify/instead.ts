/**
 * INSERT, UPDATE and DELETE of a view with INSTEAD OF triggers: they are shown each row, and what they do is all that is done.
 *
 *     INSERT   input: the new row         UPDATE   input: the old row, then what else is read; SET makes the new row
 *     DELETE   input: the old row, then what else is read
 */

import { invariant } from '../../../storage/keys/invariant.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import type { Plan } from '../../plan/plan.ts'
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
import { repeatable, stopOf } from '../pace.ts'
import { compileAssignments } from './assignments.ts'
import { beginModification } from './modify-target.ts'
import { compileViewChecks, type ViewChecks } from './modify-view.ts'
import { compileReturning, type Returning } from './returning.ts'
import { triggersOf } from './triggers.ts'

type ModifyPlan = Extract<Plan, { kind: 'insert' | 'update' | 'delete' }>

interface ViewChange {
  readonly operation: ModifyPlan['kind']
  readonly view: RelationRow
  readonly width: number
  readonly env: CompileEnv
  readonly input: Operator
  /** UPDATE: the new row. */
  readonly values: Compiled<MutableRow> | undefined
  readonly returning: Returning | undefined
  readonly checks: ViewChecks | undefined
}

/** Undefined when the plan changes a table. */
export function compileInstead(plan: ModifyPlan, env: CompileEnv): Operator | undefined {
  const view = env.catalog.relation(plan.table)
  invariant(view !== undefined, `relation ${plan.table}`)
  if (view.kind !== 'v') return undefined
  const change: ViewChange = {
    operation: plan.kind,
    view,
    width: view.columns.filter((column) => !column.dropped).length,
    env,
    input: env.compilePlan(plan.input, env),
    values: plan.kind === 'update' ? compileAssignments(view, plan.assignments, env) : undefined,
    returning: plan.returning && compileReturning(plan.returning, env),
    checks: plan.kind === 'delete' ? undefined : compileViewChecks(plan.checks, view, env),
  }
  return {
    run(x) {
      return changed(change, x)
    },
  }
}

function* changed(change: ViewChange, x: Execution): Steps {
  const { operation, width } = change
  beginModification(x)
  const triggers = triggersOf(change.view, x, change.env)
  const values = change.values?.bind(x)
  const returning = change.returning?.bind(x)
  const check = change.checks?.bind(x)
  if (triggers !== undefined) yield* triggers.begin(operation)
  for (const step of change.input.run(x)) {
    if (step instanceof Pause) {
      yield step
      continue
    }
    const out: RowBatch = []
    for (const row of step) {
      let next: MutableRow | undefined = operation === 'insert' ? row : undefined
      if (values !== undefined) while ((next = repeatable(x, values, row)) === undefined) yield stopOf(x)
      const old = operation === 'insert' ? undefined : row.slice(0, width)
      const made = triggers === undefined ? (next ?? old!) : yield* triggers.instead(operation, old, next)
      if (made === undefined) continue
      check?.(made, change.view.oid)
      x.affected++
      if (x.sliceOver()) yield SLICE_OVER
      if (returning === undefined) continue
      const whole = operation === 'insert' ? made : [...made, ...row.slice(width)]
      let returned: MutableRow | undefined
      while ((returned = returning(whole)) === undefined) yield stopOf(x)
      out.push(returned)
    }
    if (out.length > 0) yield out
    if (x.sliceOver()) yield SLICE_OVER
  }
  const end = triggers?.end(operation)
  if (end !== undefined) yield* triggers!.tell(end)
}
