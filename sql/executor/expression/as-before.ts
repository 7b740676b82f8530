/**
 * A row is evaluated again after a user's function has paused (types/calls.ts), and by then the function may have changed the
 * time zone, the role, or whatever else the row had read. So what stands before a volatile one keeps its first value:
 *
 *     CASE WHEN current_user = 'app' THEN become(name) END   →   CASE WHEN as_before(current_user = 'app') THEN …
 */
import { oid } from '../../../storage/keys/brand.ts'
import type { Catalog } from '../../catalog/catalog.ts'
import type { Expression } from '../../plan/expression.ts'
import { rewrite, some } from '../../plan/walk.ts'
import { Calls } from '../../types/calls.ts'
import { bound, install } from '../../types/function.ts'
import type { Value } from '../../types/value.ts'
import { callsVolatileRoutine } from '../effects.ts'

export const withValuesKept = (e: Expression, catalog: Catalog): Expression =>
  callsVolatileRoutine(e, catalog) ? keptInside(e, catalog) : e

/** The same for expressions that are evaluated one after the other. */
export function withEarlierKept(list: readonly Expression[], catalog: Catalog): readonly Expression[] {
  const last = list.findLastIndex((e) => callsVolatileRoutine(e, catalog))
  if (last < 0) return list
  return keptBefore(
    last,
    list.map((e) => keptInside(e, catalog)),
    catalog,
  )
}

const keptInside = (whole: Expression, catalog: Catalog): Expression =>
  rewrite(whole, (e) => {
    if (e.kind === 'case') return { ...e, whens: e.whens.map((arm) => ({ ...arm, when: asBefore(arm.when, catalog) })) }
    const isBranching = e.kind === 'and' || e.kind === 'or' || e.kind === 'coalesce'
    if (isBranching || (e.kind === 'call' && e.operator !== undefined && callsVolatileRoutine(e.args.at(-1)!, catalog)))
      return { ...e, args: keptBefore(e.args.length - 1, e.args, catalog) }
    return e
  })

const keptBefore = (end: number, list: readonly Expression[], catalog: Catalog): Expression[] =>
  list.map((e, i) => (i < end ? asBefore(e, catalog) : e))

/** It lends its signature: any type, and not strict. */
const NUM_NULLS = oid(438)

const PLAIN: ReadonlySet<Expression['kind']> = new Set(['column', 'const', 'param', 'not', 'is-null', 'relabel'])
const mayChange = (e: Expression, catalog: Catalog): boolean =>
  some(e, (node) =>
    node.kind === 'call' ? catalog.function(node.function)?.volatility !== 'i' : !PLAIN.has(node.kind),
  )

function asBefore(e: Expression, catalog: Catalog): Expression {
  if (e.kind === 'case-test' || !mayChange(e, catalog)) return e
  // A filter has to see its conditions, to stop at a NULL.
  if (e.kind === 'and') return { ...e, args: e.args.map((arg) => asBefore(arg, catalog)) }
  const { type, typmod } = e
  return {
    kind: 'call',
    function: NUM_NULLS,
    body: 'as_before',
    args: [e],
    display: 'implicit',
    variadic: false,
    setReturning: false,
    type,
    typmod,
  }
}

install({
  as_before: bound(({ context, argTypes }) => (value: Value) => {
    const { retry } = context
    return retry === undefined
      ? value
      : (retry.calls ??= new Calls()).read<number, Value>(asBefore, argTypes, () => value)
  }),
})
