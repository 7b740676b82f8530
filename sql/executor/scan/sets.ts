/** From calls of functions in FROM, and of those that return sets, to their values. */

import { typedLike } from '../../plan/collation.ts'
import type { Call, Expression } from '../../plan/expression.ts'
import type { Plan } from '../../plan/plan.ts'
import { rewrite, some } from '../../plan/walk.ts'
import { withInterludes } from '../../types/deadline.ts'
import type { CallContext } from '../../types/function.ts'
import { OID } from '../../types/oids.ts'
import { RecordValue, type Row, type Value } from '../../types/value.ts'
import type { ExpressionEnv } from '../env.ts'
import { compileRow, compileValue } from '../expression/compile.ts'
import { type CallSite, callInfo, isBuiltIn, notImplemented, siteOfCall } from '../expression/functions.ts'
import { fieldAs } from '../expression/runtime.ts'
import type { Execution, MutableRow } from '../operator.ts'
import { repeatable, stopOf } from '../pace.ts'

type Of<K extends Plan['kind']> = Extract<Plan, { kind: K }>
type CallInFrom = Of<'function-scan'>['calls'][number]
export type Columns = CallInFrom['columns']
export type CompiledSet = (x: Execution) => (row: Row) => Iterable<Value>

export const isSet = (e: Expression): e is Call => e.kind === 'call' && e.setReturning

/** The sets a call gives, row by row of its input. A strict one with a NULL argument gives none. `takesPauses`: who reads them does. */
export function compileSet(
  e: Call,
  env: ExpressionEnv,
  columns: Columns | undefined,
  takesPauses: boolean,
): CompiledSet {
  const site = siteOfCall(env.catalog, e)
  const args = compileRow(e.args, env)
  // In FROM, the arguments' functions may wait, and run DDL. So may what a subquery calls.
  const mayWait = (columns !== undefined && e.args.some(callsUsers)) || (takesPauses && e.args.some(asksSubquery))
  return (x) => {
    const values = args.bind(x)
    let body: ((...args: Value[]) => Iterable<Value>) | undefined
    const open = (given: readonly Value[]): Iterable<Value> => {
      if (site.strict && given.includes(null)) return NONE
      const run = (body ??= bindSet(site, x.context, columns))
      // Many sets are made whole at once.
      return withInterludes(() => run(...given), isBuiltIn(e.function))
    }
    if (!mayWait) return (row) => open(withInterludes(() => values(row)))
    return (row) => afterArguments(x, values, row, open)
  }
}
function* afterArguments(
  x: Execution,
  values: (row: Row) => MutableRow,
  row: Row,
  open: (given: Row) => Iterable<Value>,
): Generator<Value, void, undefined> {
  let given: MutableRow | undefined
  while ((given = repeatable(x, values, row)) === undefined) yield stopOf(x) as unknown as Value
  yield* open(given)
}
export const callsUsers = (e: Expression): boolean =>
  some(e, (each) => each.kind === 'call' && !isBuiltIn(each.function))
const asksSubquery = (e: Expression): boolean => some(e, ({ kind }) => kind === 'subplan')
const NONE: readonly Value[] = []

function bindSet(
  site: CallSite,
  context: CallContext,
  columns: Columns | undefined,
): (...args: Value[]) => Iterable<Value> {
  const { body } = site
  if (body?.kind !== 'set') throw notImplemented(site.signature)
  const info = callInfo(site, context)
  return body.bind(columns === undefined ? info : Object.assign(info, { columns })) as unknown as (
    ...args: Value[]
  ) => Iterable<Value>
}

/** A call in FROM that returns no set, ready to be made, and made again. One that gives a record is told its column definition list. */
export function compileSingle(
  e: Expression,
  env: ExpressionEnv,
  columns: Columns,
): (x: Execution) => (row: Row) => () => Value {
  if (e.kind === 'call' && e.type === OID.record) {
    const site = siteOfCall(env.catalog, e)
    const { body } = site
    if (body?.kind === 'bound') {
      const args = compileRow(e.args, env)
      return (x) => {
        const values = args.bind(x)
        const call = body.bind({ columns, ...callInfo(site, x.context) }) as unknown as (...args: Value[]) => Value
        return (row) => {
          const given = values(row)
          return () => (site.strict && given.includes(null) ? null : call(...given))
        }
      }
    }
  }
  const value = compileValue(e, env)
  return (x) => {
    const of = value.bind(x)
    return (row) => () => of(row)
  }
}

/** Appends a call's value to the row; a composite as its fields. */
export function compileSpread(
  { call, columns, composite }: CallInFrom,
  { catalog }: ExpressionEnv,
): (x: Execution, value: Value, row: MutableRow) => void {
  if (!composite) return (_, value, row) => row.push(value)
  // A function declared to return record sees to its columns itself; `unnest` or COALESCE hands on whatever it was given.
  const isChecked =
    call.type !== OID.record || (call.kind === 'call' && catalog.function(call.function)?.returnType === OID.record)
  return (x, value, row) => {
    for (let i = 0; i < columns.length; i++) {
      if (!(value instanceof RecordValue)) row.push(null)
      else row.push(isChecked ? (value.values[i] ?? null) : fieldAs(x, value, i, columns[i]!))
    }
  }
}

/**
 * The sets of a target list. Those inside the arguments of others are a level of their own, done before: each level appends its
 * sets' values to the row, and `targets` are computed over the widened row.
 */
export function setLevels(
  plan: Of<'project-set'>,
  env: ExpressionEnv,
  takesPauses: boolean,
): { levels: CompiledSet[][]; targets: readonly Expression[] } {
  const levels: CompiledSet[][] = []
  let { targets } = plan
  let width = plan.input.columns.length
  while (targets.some((target) => some(target, isSet))) {
    const level: CompiledSet[] = []
    targets = targets.map((target) =>
      rewrite(target, (e) => {
        // Bottom up: a call whose arguments hold no set any more (those of this level are columns beyond the width).
        if (!isSet(e) || e.args.some((arg) => some(arg, (n) => isSet(n) || (n.kind === 'column' && n.index >= width))))
          return e
        level.push(compileSet(e, env, undefined, takesPauses))
        return { kind: 'column', index: width + level.length - 1, ...typedLike(e) }
      }),
    )
    levels.push(level)
    width += level.length
  }
  return { levels, targets }
}
