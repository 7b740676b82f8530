/**
 * An aggregation in two steps, both of ordinary aggregates: one over each piece of the rows, and one over the pieces' groups.
 *
 *     count(*)   →   count(*)            →   sum(count)::bigint
 *     avg(a)     →   sum(a), count(a)    →   sum(sum) / sum(count)
 *     max(a)     →   max(a)              →   max(max)
 *
 * Only what comes out exactly as in one step: no sums of floating point numbers, whose last digits depend on the order.
 */

import { type Oid, oid } from '../../../storage/keys/brand.ts'
import type { Catalog } from '../../catalog/catalog.ts'
import { functionCall } from '../../plan/calls.ts'
import { collationOfColumn, collationPart } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Plan, Split } from '../../plan/plan.ts'
import type { ColumnInfo } from '../../plan/query.ts'
import { OID } from '../../types/oids.ts'

type Aggregation = Extract<Plan, { kind: 'aggregate' }>
type Call = Aggregation['aggregates'][number]

const COUNT = oid(2147)
const NUMERIC_TO_INT8 = oid(1779)
const NUMERIC_DIVIDE = oid(1727)
/** By the type that is summed up: the aggregate, and the type of its result. */
const SUMS = new Map<Oid, readonly [Oid, Oid]>([
  [OID.int2, [oid(2109), OID.int8]],
  [OID.int4, [oid(2108), OID.int8]],
  [OID.int8, [oid(2107), OID.numeric]],
  [OID.numeric, [oid(2114), OID.numeric]],
])
/** Aggregates whose results are aggregated by themselves again. */
const REPEATED = /^(min|max|bool_and|bool_or|every|bit_and|bit_or|bit_xor)\(/

/** undefined: some aggregate has to see all rows of its group. */
export function inTwoSteps(
  plan: Aggregation,
  catalog: Catalog,
): Pick<Split, 'piece' | 'gathered' | 'merge'> | undefined {
  if (plan.sets !== undefined || plan.groupings.length > 0) return undefined
  const grouped = [...plan.keys, ...(plan.carried ?? [])]
  const steps = new TwoSteps(grouped)
  const targets = steps.columns.map(columnAt)
  for (const call of plan.aggregates) {
    const target = steps.add(call, catalog)
    if (target === undefined) return undefined
    targets.push(target)
  }
  const { columns, first, second } = steps
  const { estimate } = plan
  const gathered: Plan = { kind: 'gathered', columns, estimate }
  const combined: Plan = {
    ...plan,
    input: gathered,
    keys: targets.slice(0, plan.keys.length),
    carried: targets.slice(plan.keys.length, grouped.length),
    aggregates: second,
    columns: [...columns.slice(0, grouped.length), ...second.map(({ type }) => ({ name: '', type, typmod: -1 }))],
  }
  return {
    piece: { ...plan, aggregates: first, columns },
    gathered,
    merge: { kind: 'project', input: combined, targets, columns: plan.columns, estimate },
  }
}

/** Each aggregate of the first step has one of the second at the same place of the row. */
class TwoSteps {
  /** Of the first step's rows. */
  readonly columns: ColumnInfo[]
  readonly first: Call[] = []
  readonly second: Call[] = []

  constructor(grouped: readonly Expression[]) {
    this.columns = grouped.map((e) => ({ name: '', type: e.type, typmod: e.typmod, ...collationPart(e) }))
  }

  /** The call's value, over the second step's row. */
  add(call: Call, catalog: Catalog): Expression | undefined {
    const row = catalog.aggregate(call.function)
    if (row === undefined || row.definition !== undefined || call.distinct || call.orderBy.length > 0) return undefined
    if (REPEATED.test(row.signature)) return this.#both(call, call.function, call.type, collationPart(call.args[0]!))
    if (row.signature.startsWith('count(')) return functionCall(NUMERIC_TO_INT8, OID.int8, this.#summed(call))
    const sum = SUMS.get(catalog.function(call.function)!.argTypes[0]!)
    if (sum === undefined || !/^(sum|avg)\(/.test(row.signature)) return undefined
    const total = this.#summed({ ...call, function: sum[0], type: sum[1] })
    if (row.signature.startsWith('sum('))
      return call.type === OID.int8 ? functionCall(NUMERIC_TO_INT8, OID.int8, total) : total
    return functionCall(NUMERIC_DIVIDE, OID.numeric, total, this.#summed({ ...call, function: COUNT, type: OID.int8 }))
  }

  #summed(call: Call): Expression {
    return this.#both(call, ...SUMS.get(call.type)!, {})
  }

  #both(call: Call, combine: Oid, type: Oid, collated: { readonly collation?: Oid }): Expression {
    const at = this.columns.length
    const column = { name: '', type: call.type, typmod: -1, ...collated }
    this.columns.push(column)
    this.first.push(call)
    this.second.push({ ...call, function: combine, args: [columnAt(column, at)], star: false, filter: undefined, type })
    return columnAt({ ...column, type }, at)
  }
}

const columnAt = (column: ColumnInfo, index: number): Expression => ({
  kind: 'column',
  index,
  type: column.type,
  typmod: column.typmod,
  ...collationOfColumn(column),
})
