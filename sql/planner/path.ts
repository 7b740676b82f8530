/** A partial plan with the layout of its rows and the order they come in. */
import { collationPart } from '../plan/collation.ts'
import type { Expression } from '../plan/expression.ts'
import type { Plan, PlanNode } from '../plan/plan.ts'
import { sameExpression } from '../plan/walk.ts'
import { estimate } from './estimate.ts'
import { infoOf, type Layout, layoutOf } from './layout.ts'

export interface Order {
  readonly expression: Expression
  readonly descending: boolean
  readonly nullsFirst: boolean
  /** A condition allows it one value only: it holds wherever it stands in an order, and may be left out. */
  readonly isFixed?: true
  /** Of an index's key: how many rows of its table share a value, about. */
  readonly tied?: number
}

export interface Path {
  readonly plan: Plan
  readonly layout: Layout
  /** Over the query's relations; empty: none known. */
  readonly order: readonly Order[]
  /** Relations of this query level that are inside. */
  readonly relations: ReadonlySet<number>
  /** Of an index scan with bounds: entries between them, about. */
  readonly found?: number
  /** And the conditions that the bounds do not stand for. */
  readonly rest?: readonly Expression[]
}

/** How the query's rows are to come, when that is all that stands between FROM and LIMIT. */
export interface WantedOrder {
  readonly order: readonly Order[]
  /** Rows wanted, LIMIT and OFFSET together: about; undefined: all. */
  readonly rows: number | undefined
  /** Over parameters. There may be none though few rows are wanted: what reads them stops early. */
  readonly limit: Expression | undefined
  readonly offset: Expression | undefined
  readonly withTies: boolean
}

export const rowsOf = (path: Path): number => path.plan.estimate.rows
export const costOf = (path: Path): number => path.plan.estimate.totalCost

export function pathOf(
  node: PlanNode,
  entries: readonly Expression[],
  rows: number,
  startup: number,
  total: number,
  relations: ReadonlySet<number>,
  order: readonly Order[] = [],
): Path {
  const columns = entries.map((e) => infoOf(e))
  const width = entries.length * 8
  return {
    plan: { ...node, columns, estimate: estimate(rows, startup, total, width) },
    layout: layoutOf(entries),
    order,
    relations,
  }
}

/** Whether rows that come in `have` order also come in `want` order. */
export function satisfies(have: readonly Order[], want: readonly Order[]): boolean {
  const varying = have.filter((key) => !key.isFixed)
  return want
    .filter((key) => !isFixedIn(have, key.expression))
    .every((key, at) => {
      const next = varying[at]
      return (
        next !== undefined &&
        next.descending === key.descending &&
        next.nullsFirst === key.nullsFirst &&
        sameExpression(next.expression, key.expression)
      )
    })
}

export const isFixedIn = (order: readonly Order[], e: Expression): boolean =>
  order.some((key) => key.isFixed && sameExpression(key.expression, e))

/** The same rows with these values alone: entries of the layout, or else NULL. */
export function projected(path: Path, entries: readonly Expression[]): Path {
  const targets = entries.map((e): Expression => {
    const index = path.layout.find(e)
    const typed = { type: e.type, typmod: e.typmod, ...collationPart(e) }
    return index < 0 ? { kind: 'const', value: null, ...typed } : { kind: 'column', index, ...typed }
  })
  const { startupCost, totalCost, rows } = path.plan.estimate
  return pathOf(
    { kind: 'project', input: path.plan, targets },
    entries,
    rows,
    startupCost,
    totalCost,
    path.relations,
    path.order,
  )
}
