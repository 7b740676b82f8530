/** A row is fed to each grouping set in turn, and its aggregates' inputs are evaluated each time. Two kinds of input need care. */
import type { Catalog } from '../../catalog/catalog.ts'
import { collationPart } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import { mapChildren, sameExpression } from '../../plan/walk.ts'
import { isVolatileExpression } from '../effects.ts'
import type { AggregateOfPlan, AggregatePlan, AggregateSite } from './accumulate.ts'

/** Volatile inputs become columns of projections below, so that totals are of the same values as their parts. */
export function withVolatileInputsBelow(plan: AggregatePlan, catalog: Catalog): AggregatePlan {
  if (plan.sets === undefined) return plan
  const filtered = projected(plan, catalog, (call, below) => ({ ...call, filter: call.filter && below(call.filter) }))
  return projected(filtered, catalog, (call, below) => {
    const args = call.args.map((arg) => below(arg, call.filter))
    const orderBy = call.orderBy.map((key) => {
      const same = args[call.args.findIndex((arg) => sameExpression(arg, key.expression))]
      return { ...key, expression: same ?? below(key.expression, call.filter) }
    })
    return { ...call, args, orderBy }
  })
}

/** The column that holds a volatile expression's value, in rows for which `when` holds. Other expressions stay. */
type Below = (e: Expression, when?: Expression) => Expression

function projected(
  plan: AggregatePlan,
  catalog: Catalog,
  change: (call: AggregateOfPlan, below: Below) => AggregateOfPlan,
): AggregatePlan {
  const { input } = plan
  const columns = [...input.columns]
  const targets = columns.map(({ type, typmod }, index): Expression => ({ kind: 'column', index, type, typmod }))
  const below: Below = (e, when) => {
    if (!isVolatileExpression(e, catalog)) return e
    const typed = { type: e.type, typmod: e.typmod, ...collationPart(e) }
    targets.push(
      when === undefined
        ? e
        : { kind: 'case', arg: undefined, whens: [{ when, then: e }], otherwise: nullOf(e), ...typed },
    )
    return { kind: 'column', index: columns.push({ name: '', ...typed }) - 1, ...typed }
  }
  const aggregates = plan.aggregates.map((call) => change(call, below))
  if (columns.length === input.columns.length) return plan
  return { ...plan, aggregates, input: { kind: 'project', input, targets, columns, estimate: input.estimate } }
}

/** In the direct arguments of WITHIN GROUP, a site's last inputs, the keys that are not in this set are NULL. */
export function sitesOfSet(
  plan: AggregatePlan,
  sites: readonly AggregateSite[],
  set: number,
): readonly AggregateSite[] {
  const positions = plan.sets?.[set]
  if (positions === undefined) return sites
  // From the top: an absent key may be a part of one that is there.
  const masked = (e: Expression): Expression => {
    if (positions.some((at) => sameExpression(plan.keys[at]!, e))) return e
    return plan.keys.some((key) => sameExpression(key, e)) ? nullOf(e) : mapChildren(e, masked)
  }
  return sites.map((site, k) => {
    const direct = plan.aggregates[k]!.directArgs.map(masked)
    return direct.length === 0 ? site : { ...site, inputs: [...site.inputs.slice(0, -direct.length), ...direct] }
  })
}

const nullOf = ({ type, typmod }: Expression): Expression => ({ kind: 'const', value: null, type, typmod })
