/**
 * Ways to read one relation: all of it, or a part through an index whose leading columns the conditions pin down (key-range.ts).
 * Values for the bounds may come from other relations (`available`): then the path is the inner side of a nested loop.
 */

import { invariant } from '../../../storage/keys/invariant.ts'
import { covers } from '../../access/entry-rows.ts'
import { systemColumn } from '../../catalog/builtin/system-columns.ts'
import type { IndexRow, RelationRow } from '../../catalog/catalog.ts'
import { hasKeyOrder, withResultCollation } from '../../catalog/types/collations.ts'
import { collationOf } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Relation } from '../../plan/query.ts'
import { forEachChild, sameExpression } from '../../plan/walk.ts'
import { OID } from '../../types/oids.ts'
import { filterOf, rebase, relationsIn, runsForEachRow } from '../conditions.ts'
import { COST, DISABLED, type Estimator } from '../estimate.ts'
import { layoutOf, ROW_KEY } from '../layout.ts'
import type { Level } from '../level.ts'
import { testsIn } from '../long-or.ts'
import { type Order, type Path, pathOf, type WantedOrder } from '../path.ts'
import { bitmapPaths } from './bitmap.ts'
import { indexesByKey, keyRange } from './key-range.ts'
import { virtualLookup } from './virtual-lookup.ts'

export interface ScanRequest {
  readonly level: Level
  readonly estimator: Estimator
  readonly relations: readonly Relation[]
  readonly relation: number
  /** Attribute numbers wanted (ROW_KEY for the key). */
  readonly wanted: ReadonlySet<number>
  /** Of these, what is read elsewhere than in the expression and the conditions. */
  beside(e: Expression | undefined, conditions: readonly Expression[]): ReadonlySet<number>
  /** Conditions over this relation, and for parameterized paths also over `available`. */
  readonly conditions: readonly Expression[]
  /** Of these, what row-level security asks. */
  readonly guards: ReadonlySet<Expression>
  readonly available: ReadonlySet<number>
  /** How the rows are to come, when a path could give them so. */
  readonly order?: WantedOrder | undefined
  /** What an expression over available relations becomes inside the scan: a slot. */
  slotOf(e: Expression): Expression
}

/** All paths for a table: the sequential scan first. */
export function tablePaths(r: ScanRequest): Path[] {
  const relation = r.relations[r.relation]!
  invariant(relation.kind === 'table', 'a table')
  const row = r.level.shared.catalog.relation(relation.oid)
  invariant(row !== undefined, `relation ${relation.oid}`)
  r.level.shared.reads.add(relation.oid)
  const wanted = [...r.wanted].filter((column) => column !== ROW_KEY).sort((x, y) => x - y)
  const withKey = r.wanted.has(ROW_KEY)
  const entries = entriesOf(relation, r.relation, wanted, withKey)
  const layout = layoutOf(entries)
  // Each index asks for the same conditions, forwards and backwards.
  const lowered = new Map<Expression, Expression>()
  const lower = (e: Expression): Expression =>
    lowered.get(e) ?? lowered.set(e, r.level.lower(e, layout, r.slotOf)).get(e)!
  const local = r.conditions.filter((e) => [...relationsIn(e)].every((each) => each === r.relation))
  const total = r.estimator.rowsOf(relation.oid)
  const kept = total * r.estimator.share(local, r.relations)
  const source = { table: relation.oid, alias: relation.alias, wanted, withKey }
  const inside = new Set([r.relation])
  const pages = Math.max(1, total / 80)

  if (row.virtual || row.kind === 'S' || row.foreign !== undefined) {
    const lookup = row.foreign === undefined ? virtualLookup(r, row) : undefined
    const filter = filterOf(r.conditions, r.guards, lower)
    const rows =
      lookup === undefined ? kept : Math.min(total * r.estimator.share(r.conditions, r.relations), lookup.rows)
    const whole = pages + total * COST.row + (row.foreign === undefined ? total * MAKING_A_ROW : ROUND_TRIP)
    return [
      pathOf(
        {
          kind: 'virtual-scan',
          ...source,
          filter,
          lookup: lookup && { column: lookup.column, value: r.level.lower(lookup.value, layoutOf([]), r.slotOf) },
        },
        entries,
        rows,
        0,
        lookup === undefined ? whole : COST.seek + lookup.rows * COST.row,
        inside,
      ),
    ]
  }
  const current = r.conditions.find((e) => e.kind === 'current-of')
  if (current !== undefined) {
    const filter = filterOf(
      r.conditions.filter((e) => e !== current),
      r.guards,
      lower,
    )
    const node = { kind: 'seq-scan', ...source, filter, currentOf: current.cursor } as const
    return [pathOf(node, entries, 1, 0, COST.page + COST.row, inside)]
  }
  const paths: Path[] = []
  const disabled = r.level.shared.enabled('enable_seqscan') ? 0 : DISABLED
  const cost = disabled + pages * COST.page + total * (COST.row + testsIn(r.conditions) * COST.operator)
  const clustered = row.indexes
    .map((index) => r.level.shared.catalog.relation(index)!)
    .find((index) => index.index?.clustered)
  const { catalog } = r.level.shared
  const order = clustered?.index === undefined ? [] : indexOrder(r, clustered.index, relation, false)
  const matching = local.length === r.conditions.length ? kept : total * r.estimator.share(r.conditions, r.relations)
  const node = { kind: 'seq-scan', ...source, filter: filterOf(r.conditions, r.guards, lower) } as const
  const counted = order.map((key) => ({
    ...key,
    tied: total / r.estimator.distinct(key.expression, r.relations, total),
  }))
  paths.push(pathOf(node, entries, matching, disabled, cost, inside, counted))
  for (const index of indexesByKey(catalog, row)) paths.push(...indexPaths(r, relation, index, entries, lower, total))
  paths.push(...bitmapPaths(r, relation, row, entries, lower, total))
  const asking = local.filter(runsForEachRow)
  if (asking.length === 0) return paths
  // They come last, so each way asks them of the same rows.
  const asked =
    total *
    r.estimator.share(
      r.conditions.filter((e) => !asking.includes(e)),
      r.relations,
    )
  const more = asked * asking.reduce((sum, e) => sum + costOfSubplans(lower(e)), 0)
  return paths.map((path) => {
    const { estimate } = path.plan
    return { ...path, plan: { ...path.plan, estimate: { ...estimate, totalCost: estimate.totalCost + more } } }
  })
}

/** A dearer one usually stops early, is remembered, or has its table hashed after some runs. */
const SUBPLAN_COST_MAX = 2

function costOfSubplans(e: Expression): number {
  let cost = e.kind === 'subplan' && e.params.length > 0 ? Math.min(e.plan.estimate.totalCost, SUBPLAN_COST_MAX) : 0
  forEachChild(e, (child) => {
    cost += costOfSubplans(child)
  })
  return cost
}

/** What it costs to ask a foreign server. */
const ROUND_TRIP = 100
/** A system table's rows may have to be made first. */
const MAKING_A_ROW = 0.06

export function entriesOf(relation: Relation, at: number, wanted: readonly number[], withKey: boolean): Expression[] {
  const entries = wanted.map((column): Expression => {
    if (column < 0) return { kind: 'var', level: 0, relation: at, column, type: systemColumn(column).type, typmod: -1 }
    const info = relation.columns[column - 1]!
    return {
      kind: 'var',
      level: 0,
      relation: at,
      column,
      type: info.type,
      typmod: info.typmod,
      ...(info.collation === undefined ? {} : { collation: info.collation }),
    }
  })
  if (withKey) entries.push({ kind: 'var', level: 0, relation: at, column: ROW_KEY, type: OID.internal, typmod: -1 })
  return entries
}

function indexPaths(
  r: ScanRequest,
  relation: Relation & { kind: 'table' },
  index: RelationRow,
  given: readonly Expression[],
  lower: (e: Expression) => Expression,
  total: number,
): Path[] {
  const info = index.index!
  const { catalog, applies } = r.level.shared
  const isHash = info.method === 'hash'
  const parameterized = r.conditions.some((e) => [...relationsIn(e)].some((each) => each !== r.relation))
  const range = keyRange(r, index, r.conditions)
  if (range === undefined || (range.used.size === 0 && parameterized)) return []
  const { bounds, used, settled, multiple, share, held } = range
  const { equal } = bounds
  const usedIn = [...used.keys()]
  const rest = r.conditions.filter((e) => !settled.has(e))
  if (
    parameterized &&
    rest.some((e) => [...relationsIn(e)].some((each) => each !== r.relation && !r.available.has(each)))
  )
    return []
  const unique =
    info.unique && equal.length === info.keys.length && equal.every((each) => each.kind === 'value') && !bounds.notNull
  const found = unique ? 1 : Math.max(1, total * share)
  // Else `found` has already counted some of what the rest leaves out.
  const isPlain = used.size === settled.size && info.predicate === undefined
  const rows = unique
    ? Math.min(1, found)
    : isPlain
      ? found * r.estimator.share(rest, r.relations)
      : Math.min(found, total * r.estimator.share(r.conditions, r.relations))
  // When the bounds say all that is asked of the rows, the index's entries are enough.
  const isCounted =
    applies('count-index-entries') &&
    used.size > 0 &&
    rest.length === 0 &&
    !r.wanted.has(ROW_KEY) &&
    given.length <= usedIn.length &&
    r.beside(undefined, usedIn).size === 0
  const entries = isCounted ? [] : given
  const inOrder = indexOrder(r, info, relation, false)
  const wanted = entries.flatMap((e) => (e.kind === 'var' && e.column !== ROW_KEY ? e.column : []))
  const isCovered =
    !info.clustered && !unique && used.size > 0 && !r.wanted.has(ROW_KEY) && covers(catalog, index, wanted)
  // Rows that lie side by side are fetched in about half the time. Covered ones count alike: a writer still fetches them.
  const closeness = isCovered
    ? 1
    : inOrder.length === 0
      ? 0
      : r.estimator.correlation(inOrder[0]!.expression, r.relations) ** 2
  const perRow =
    info.clustered || isCounted ? COST.row : COST.row + COST.indexRow + COST.seek * (0.8 - 0.35 * closeness)
  const tiedIn = ({ expression, nullsFirst }: Order): number => {
    const beginsWithNulls = nullsFirst && used.size === 0 && info.predicate === undefined
    const nulls = beginsWithNulls ? total * r.estimator.nulls(expression, r.relations) : 0
    return Math.max(nulls, total / r.estimator.distinct(expression, r.relations, total))
  }
  const orderOf = (reverse: boolean): Order[] =>
    indexOrder(r, info, relation, reverse).map((key, at) =>
      at < equal.length && equal[at]!.kind !== 'any' && applies('order-after-equality')
        ? { ...key, isFixed: true }
        : { ...key, tied: tiedIn(key) },
    )
  // Backwards, and without bounds, an index is never preferred for reading everything.
  const pages = used.size === 0 ? Math.max(1, (total * held) / 80) * COST.page * 1.5 : 0
  const disabled = r.level.shared.enabled('enable_indexscan') ? 0 : DISABLED
  const cost = disabled + COST.seek * multiple + pages + found * (perRow + testsIn(rest) * COST.operator)
  const hasOrder = !isHash && (multiple === 1 || applies('order-of-lists'))
  const make = (reverse: boolean): Path => ({
    ...pathOf(
      {
        kind: 'index-scan',
        table: relation.oid,
        alias: relation.alias,
        wanted,
        withKey: r.wanted.has(ROW_KEY),
        filter: filterOf(rest, r.guards, lower),
        index: index.oid,
        bounds,
        reverse,
        unique,
        tableRows: total,
      },
      entries,
      rows,
      disabled,
      cost,
      new Set([r.relation]),
      hasOrder ? orderOf(reverse) : [],
    ),
    ...(used.size === 0 ? {} : { found, rest }),
  })
  // The rows' own order needs no bounds: that is the sequential scan.
  if (used.size === 0 && info.clustered) return [make(true)]
  return unique || !hasOrder ? [make(false)] : [make(false), make(true)]
}

/** What an index has under a collation of its own: (name COLLATE "C"). */
const collated = (arg: Expression, { type, typmod, collation }: IndexRow['keys'][number]): Expression => ({
  kind: 'relabel',
  arg,
  display: 'implicit',
  type,
  typmod,
  collation,
})

/** A view of an earlier release asks for a key as that release stored it. */
function orderedBy(r: ScanRequest, stored: Expression): Expression {
  const isWanted = r.order?.order.some(({ expression }) => sameExpression(expression, stored)) === true
  return isWanted ? stored : withResultCollation(r.level.shared.catalog, stored)
}

function indexOrder(r: ScanRequest, info: IndexRow, relation: Relation, reverse: boolean): Order[] {
  const { catalog } = r.level.shared
  const at = r.relation
  const orders = info.keys.map((key): Order => {
    const column = relation.columns[key.column - 1]
    const expression: Expression =
      key.expression !== undefined
        ? orderedBy(r, rebase(key.expression, at))
        : {
            kind: 'var',
            level: 0,
            relation: at,
            column: key.column,
            type: key.type,
            typmod: column?.typmod ?? key.typmod,
            ...(column?.collation === undefined ? {} : { collation: column.collation }),
          }
    return {
      expression: hasKeyOrder(catalog, key.type, collationOf(expression)) ? expression : collated(expression, key),
      descending: key.descending !== reverse,
      nullsFirst: key.nullsFirst !== reverse,
    }
  })
  const other = orders.findIndex(
    ({ expression: e }, i) => info.keys[i]!.folded === true || !hasKeyOrder(catalog, e.type, collationOf(e)),
  )
  return other < 0 ? orders : orders.slice(0, other)
}
