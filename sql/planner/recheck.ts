/**
 * READ COMMITTED: a row that somebody has changed since the statement's snapshot is not looked for again, it is asked again
 * (PostgreSQL's EvalPlanQual). Its newest version takes the old one's place among what it was joined with:
 *
 *     update a set … from b where a.x = b.x and a.y > 0
 *
 *     row of the plan      old a | b | key of a          b stays what it was
 *     asked over           newest a | old a | b | key    a.x = b.x and a.y > 0
 *
 * So conditions between tables need their columns at the top of the plan: `partnersOf` names those the rest does not want.
 */
import { invariant } from '../../storage/keys/invariant.ts'
import { CTID } from '../catalog/builtin/system-columns.ts'
import type { RelationRow } from '../catalog/catalog.ts'
import type { Expression } from '../plan/expression.ts'
import type { Recheck } from '../plan/plan.ts'
import type { FromItem, Query } from '../plan/query.ts'
import { replaceVars, some } from '../plan/walk.ts'
import { OID } from '../types/oids.ts'
import { conjunction, conjuncts, rejectsNulls, relationsIn } from './conditions.ts'
import { layoutOf, ROW_KEY } from './layout.ts'
import type { Level } from './level.ts'
import { liveColumns, tableOidOf, varOf, versionOf, wholeRows } from './whole-row.ts'

/** The relations whose rows a query locks or changes. */
const lockedRelations = (query: Query): readonly number[] =>
  query.modify === undefined ? query.rowLocks.map((lock) => lock.relation) : [query.modify.relation]

interface Questions {
  readonly conditions: readonly Expression[]
  /** What stands for the columns of an outer join's other side: NULL once its condition fails. */
  readonly padded: ReadonlyMap<number, Expression>
}

const readsAny = (e: Expression, relations: ReadonlySet<number>): boolean =>
  [...relationsIn(e)].some((relation) => relations.has(relation))

export function relationsUnder(item: FromItem): number[] {
  return item.kind === 'relation' ? [item.relation] : [...relationsUnder(item.left), ...relationsUnder(item.right)]
}

/** The conditions that have to be asked again when one of these relations has another row. */
function questionsOf(query: Query, relations: readonly number[]): Questions {
  const changing = new Set(relations)
  const conditions: Expression[] = []
  const padded = new Map<number, Expression>()
  const visit = (item: FromItem): void => {
    if (item.kind === 'relation') return
    visit(item.left)
    visit(item.right)
    const on = conjuncts(item.on).filter((e) => readsAny(e, changing))
    if (on.length === 0) return
    // The locked side of a full join is never padded, or the query would have been refused.
    const keepsLeft =
      item.type === 'full' ? relationsUnder(item.left).some((at) => changing.has(at)) : item.type === 'left'
    const other = item.type === 'inner' ? undefined : keepsLeft ? item.right : item.left
    const below = other === undefined ? [] : relationsUnder(other)
    // MERGE looks for its target on the other side.
    if (other === undefined || below.some((relation) => relations.includes(relation))) {
      conditions.push(...on)
      return
    }
    const when = conjunction(on)!
    for (const relation of below) {
      padded.set(relation, when)
      changing.add(relation)
    }
  }
  for (const item of query.from) visit(item)
  for (const e of conjuncts(query.where)) if (readsAny(e, changing) && e.kind !== 'current-of') conditions.push(e)
  return { conditions, padded }
}

/** Columns of other relations that the conditions read. */
export function partnersOf(query: Query): Expression[] {
  const relations = lockedRelations(query)
  if (relations.length === 0) return []
  const found: Expression[] = []
  const { conditions, padded } = questionsOf(query, relations)
  replaceVars([conditions, [...padded.values()]], (relation, _, original) => {
    if (relation < query.relations.length && !relations.includes(relation)) found.push(original)
    return undefined
  })
  return found
}

/** `entries`: the input row of the operator that locks; `tables`: of `lockedRelations`. */
export function planRecheck(
  level: Level,
  query: Query,
  entries: readonly Expression[],
  tables: readonly RelationRow[],
): Recheck {
  const relations = lockedRelations(query)
  const { conditions, padded } = questionsOf(query, relations)
  const newest = relations.flatMap((relation, i) => [
    ...liveColumns(tables[i]!).map((column) => varOf(relation, column)),
    ...versionOf(relation),
    formerCtidOf(relation),
  ])
  const isOld = (e: Expression): boolean =>
    !(e.kind === 'var' && (e.column === ROW_KEY || e.column === TABLE_OID)) &&
    [...relationsIn(e)].some((relation) => relations.includes(relation))
  // The old columns keep their places, where nothing finds them.
  const layout = layoutOf([
    ...newest,
    ...entries.map(
      (e, column): Expression =>
        isOld(e) ? { ...varOf(NOWHERE, { number: column, type: e.type, typmod: e.typmod }) } : e,
    ),
  ])
  const spelled = (e: Expression): Expression =>
    relations.reduce(
      (tree, relation, i) => wholeRows(tree, relation, tables[i]!, layout.find(tableOidOf(relation)) >= 0),
      e,
    )
  const present = chained(level, padded)
  const lower = (e: Expression): Expression => level.shared.fold(level.lower(spelled(pad(e, present)), layout))
  // Subqueries that are planned once more are not shown.
  const { subplans } = level.shared
  const recheck = {
    row: entries.map(lower),
    holds: conjunction(conditions.map((e) => lower(byFormerCtid(e, relations)))),
  }
  level.shared.subplans = subplans
  invariant(recheck.row.length === entries.length, 'the row keeps its shape')
  return recheck
}

const pad = (e: Expression, padded: Questions['padded']): Expression =>
  padded.size === 0
    ? e
    : replaceVars(e, (relation, _, original) => {
        const when = padded.get(relation)
        const { type, typmod } = original
        return (
          when && {
            kind: 'case',
            arg: undefined,
            whens: [{ when, then: original }],
            otherwise: { kind: 'const', value: null, type, typmod },
            type,
            typmod,
          }
        )
      })

/**
 * A join's condition reads the padded columns of the joins before it. Where NULLs would fail it, it takes over those joins' conditions
 * instead, each once: padding would multiply its size with every join.
 */
function chained(level: Level, padded: Questions['padded']): Questions['padded'] {
  const present = new Map<number, Expression>()
  for (const [relation, on] of padded) {
    // Those on one side of a join come and go together.
    const beside = [...present].find(([earlier]) => padded.get(earlier) === on)
    if (beside !== undefined) {
      present.set(relation, beside[1])
      continue
    }
    const needed: Expression[] = []
    const optional = new Map<number, Expression>()
    for (const [earlier, when] of present) {
      if (rejectsNulls(level, on, (column) => column.relation === earlier)) needed.push(...conjuncts(when))
      else optional.set(earlier, when)
    }
    present.set(relation, conjunction([...new Set([...needed, ...conjuncts(pad(on, optional))])])!)
  }
  return present
}

/**
 * A ctid names one version of a row. Where the key gives it, the next version has the same; yet a condition that has picked the old
 * version by it must not take the new one. Ranges of ctids still hold the row.
 */
function byFormerCtid(condition: Expression, relations: readonly number[]): Expression {
  if (some(condition, (e) => e.kind === 'call' && TID_ORDERS.has(e.operator))) return condition
  return replaceVars(condition, (relation, column) =>
    column === CTID && relations.includes(relation) ? formerCtidOf(relation) : undefined,
  )
}
/** The row's ctid while it has not changed; after that, one that no row has. */
const formerCtidOf = (relation: number): Expression =>
  varOf(relation, { number: ROW_KEY - 1, type: OID.tid, typmod: -1 })
/** <, >, <= and >=. */
const TID_ORDERS: ReadonlySet<number | undefined> = new Set([2799, 2800, 2801, 2802])

const TABLE_OID = -6
/** The number of no relation. */
const NOWHERE = -2
