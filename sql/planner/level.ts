/**
 * Planning one query level: what it shares with the whole statement (slots, numbers), what it takes from the enclosing
 * level, and how its expressions are lowered to positions.
 *
 *   select (select max(b.y) from b where b.x = a.x) from a
 *                                             │
 *   inner level: a.x (level 1) → outer slot 0; outer level: SubPlan with params [slot 0 := a.x]
 */

import type { Oid } from '../../storage/keys/brand.ts'
import { InvariantError, invariant } from '../../storage/keys/invariant.ts'
import type { Catalog, ColumnStatistics, RelationRow } from '../catalog/catalog.ts'
import { typedLike } from '../plan/collation.ts'
import type { Expression, SubqueryLink } from '../plan/expression.ts'
import type { Plan } from '../plan/plan.ts'
import type { Query } from '../plan/query.ts'
import { ExpressionList, mapChildren, mapTree, raiseExpression, sameExpression } from '../plan/walk.ts'
import type { CallContext } from '../types/function.ts'
import { OID } from '../types/oids.ts'
import type { Peek, Tester } from './estimate.ts'
import { type Layout, layoutOf } from './layout.ts'
import { groupAlternatives } from './long-or.ts'
import { passSlots } from './outer.ts'
import { isRepeatable } from './repeatable.ts'
import type { Rule } from './rules.ts'

/** What the planner asks of the store: sizes of tables that were never analyzed. */
export interface TableSizes {
  /** Approximate live rows. */
  rows(table: Oid): number
  /** Statistics from a few rows, for a column that has none; undefined where that is not worth it. */
  firstLook?(table: RelationRow, column: number): ColumnStatistics | undefined
}

export interface Shared {
  readonly catalog: Catalog
  readonly sizes: TableSizes
  outerSlots: number
  cteSlots: number
  isDistinctByKey?: boolean
  subplans: number
  /** Queries and joins that were planned a second time, in another way. */
  secondPlans: number
  /** The subplans that marks stand for, by the marks' slots (answers.ts). */
  readonly answers: Map<number, () => Expression>
  readonly reads: Set<Oid>
  readonly writes: Set<Oid>
  /** Those of them whose rows are only locked. */
  readonly rowLocks: Set<Oid>
  /** How the partitions and children of `writes` are locked, if the plan reads them. */
  readonly memberLocks: Map<Oid, 'row-share' | 'row-exclusive'>
  /** Values of parameters that are known already. */
  readonly peek: Peek
  /** Constant folding with the session's context. */
  fold(e: Expression): Expression
  readonly tester: Tester
  /** The session's, for what constants mean to partitions. */
  readonly context: CallContext
  /** The session's own: other sessions' temporary tables are not read through their parents. */
  readonly tempNamespace: Oid | undefined
  /** False switches a join method off (enable_hashjoin …). */
  enabled(name: string): boolean
  applies(rule: Rule): boolean
}

/** Plans a query below another one; handed down, so that the stages of a SELECT need not import their beginning. */
export type QueryPlanner = (level: Level, query: Query) => Plan

export interface CteSource {
  readonly slot: number
  readonly rows: number
}

export interface OuterParam {
  readonly slot: number
  /** Over the enclosing level's relations. */
  readonly expression: Expression
}

interface PlannedSubquery {
  readonly child: Level
  readonly plan: Plan
  forRun?: Plan
  /** Its number in EXPLAIN, given when first asked for. */
  number(): number
}

type Subquery = Expression & { kind: 'subquery' }
interface AssignedRow {
  readonly first: Subquery
  readonly slot: number
}

/** A key of an order, as the place of an output column. */
export interface OutputKey {
  readonly column: number
  readonly descending: boolean
  readonly nullsFirst: boolean
}

/** Reading some 5,000 rows. */
const LONG_COST = 100
/** In one statement. Without a bound, queries inside each other would double its planning with each level. */
const SECOND_PLANS_MAX = 64

/** In a var's `relation`: it stands for one of its level's aggregates, which `column` counts. */
const AGGREGATES = -2

export class Level {
  readonly parent: Level | undefined
  readonly shared: Shared
  /** What this level reads of the enclosing one. */
  readonly params: OuterParam[] = []
  readonly ctes = new Map<string, CteSource>()
  /** From the enclosing level: it wants no row whose rank, which this output column shows, is above the count. */
  rankBound: { readonly column: number; readonly count: number } | undefined
  /** From the enclosing level: it will read about so many rows only. */
  rowsWanted: number | undefined
  /** For the enclosing level: how many rows are within `rankBound`, about. */
  rankedRows: number | undefined
  /** For the enclosing level: the order in which the plan gives its rows. */
  outputOrder: readonly OutputKey[] = []
  /** A value that is a new object in each run of this level: answers that are kept go by it. */
  run: OuterParam | undefined
  readonly #planSubquery: (level: Level, query: Query) => Plan
  readonly #assignedRows: AssignedRow[] = []
  readonly #planned = new Map<Query, PlannedSubquery>()
  readonly #marks = new Map<Query, Expression>()
  readonly #aggregates = new ExpressionList()

  constructor(parent: Level | undefined, shared: Shared, planSubquery: (level: Level, query: Query) => Plan) {
    this.parent = parent
    this.shared = shared
    this.#planSubquery = planSubquery
  }

  child(): Level {
    return new Level(this, this.shared, this.#planSubquery)
  }

  /** Whether what has this plan is worth planning in another way; it is then counted. */
  mayPlanAgain({ estimate }: Plan): boolean {
    return estimate.totalCost >= LONG_COST && this.shared.secondPlans++ < SECOND_PLANS_MAX
  }

  /**
   * The plan of a subquery, made once however many join orders try it: its slots are filled from wherever it is run, and
   * only one of the places is in the final plan.
   */
  planOnce(query: Query, link?: SubqueryLink): PlannedSubquery {
    let known = this.#planned.get(query)
    if (known === undefined) {
      const child = this.child()
      if (link?.kind === 'exists') child.rowsWanted = 1
      const asked = link?.kind === 'exists' ? withoutTargets(query) : query
      const plan = this.#planSubquery(child, this.#withAggregatesAsVars(asked))
      let number = 0
      known = { child, plan, number: () => (number ||= ++this.shared.subplans) }
      this.#planned.set(query, known)
    }
    return known
  }

  /** This level's aggregates are found in its rows by their form, which the planning of a subquery would fold and rewrite. */
  #withAggregatesAsVars(query: Query): Query {
    return mapTree(query, (node, level) => {
      if ((node.kind !== 'aggregate' && node.kind !== 'grouping') || node.level !== level) return node
      const own = raiseExpression(node, -level)
      this.#aggregates.addOnce(own)
      const column = this.#aggregates.find(own) + 1
      return { kind: 'var', level, relation: AGGREGATES, column, ...typedLike(node) }
    })
  }

  cte(name: string, level: number): CteSource {
    let at: Level | undefined = this
    for (let i = 0; i < level; i++) at = at?.parent
    const found = at?.ctes.get(name)
    invariant(found !== undefined, `no plan for the WITH query ${name}`)
    return found
  }

  newSlot(): number {
    return this.shared.outerSlots++
  }

  /** Stands for a subquery that reads none of this level's rows, here and in the levels below, until it is lowered. */
  markOf(e: Subquery): Expression {
    const known = this.#marks.get(e.query)
    if (known !== undefined) return known
    const mark = { kind: 'outer', slot: this.newSlot(), ...typedLike(e) } as const
    this.#marks.set(e.query, mark)
    this.shared.answers.set(mark.slot, () => this.lower(e, layoutOf([])))
    return mark
  }

  /** The slot in which the enclosing level hands down this value (an expression whose level is one too high for us). */
  #outer(e: Expression & { level: number }): Expression {
    const expression = raiseExpression(e, -1)
    let param = this.params.find((each) => sameExpression(each.expression, expression))
    if (param === undefined) {
      param = { slot: this.newSlot(), expression }
      this.params.push(param)
    }
    return { kind: 'outer', slot: param.slot, ...typedLike(e) }
  }

  /**
   * The expression over positions of `layout`. `missing` gives what stands for a var of this level that is not in the row
   * (a nested loop's outer value).
   */
  lower(e: Expression, layout: Layout, missing?: (e: Expression) => Expression): Expression {
    const visit = (node: Expression): Expression => {
      const at = layout.find(node)
      if (at >= 0) return { kind: 'column', index: at, ...typedLike(node) }
      switch (node.kind) {
        case 'var':
          if (node.level > 0) return this.#outer(node)
          if (node.relation === AGGREGATES) return visit(this.#aggregates.all[node.column - 1]!)
          if (missing !== undefined) return missing(node)
          throw new InvariantError(`column ${node.relation}.${node.column} is not in the row`)
        case 'outer':
          return this.shared.answers.get(node.slot)?.() ?? node
        case 'aggregate':
          if (node.level > 0) return this.#outer(node)
          break
        case 'grouping':
          if (node.level > 0) return this.#outer(node)
          break
        case 'subquery': {
          const item = node.link.kind === 'scalar' && node.link.item !== undefined ? this.#itemOf(node) : undefined
          const planned = this.planOnce(item?.first.query ?? node.query, node.link)
          const { child, number } = planned
          const forRun = this.#onceInRun(node, planned)
          const plan = forRun ?? planned.plan
          const link =
            node.link.kind === 'any' || node.link.kind === 'all'
              ? { ...node.link, left: node.link.left.map(visit) }
              : node.link
          const params = forRun
            ? []
            : child.params.map((param) => ({ slot: param.slot, expression: visit(param.expression) }))
          return {
            kind: 'subplan',
            link,
            plan,
            params,
            ...typedLike(node),
            number: number(),
            ...(item === undefined ? {} : { answerSlot: item.slot }),
            ...(params.length > 0 && this.shared.applies('cheap-conditions-first') ? { isAskedLast: true } : {}),
            ...(params.length > 0 && this.#remembers(node) ? { isRemembered: true } : {}),
          }
        }
        default:
          break
      }
      return groupAlternatives(this.shared, mapChildren(node, visit))
    }
    return visit(e)
  }

  /**
   * A volatile subquery that reads only queries further out has one answer for all rows of this one, and another in its next run.
   * Undefined for other subqueries.
   */
  #onceInRun({ query }: Subquery, planned: PlannedSubquery): Plan | undefined {
    if (planned.forRun !== undefined) return planned.forRun
    const { params } = planned.child
    const isOfRow = ({ expression: e }: OuterParam): boolean => !('level' in e) || e.level === 0
    if (params.length === 0 || params.some(isOfRow) || isRepeatable(this.shared.catalog, query, true)) return undefined
    const passed = params.map(({ slot, expression }) => ({ slot, expression: this.lower(expression, layoutOf([])) }))
    const record = { type: OID.record, typmod: -1 }
    this.run ??= {
      slot: this.newSlot(),
      expression: { kind: 'row', fields: [passed[0]!.expression], names: ['f1'], ...record },
    }
    const watched = { slot: this.newSlot(), expression: { kind: 'outer', slot: this.run.slot, ...record } } as const
    return (planned.forRun = passSlots(planned.plan, [...passed, watched]))
  }

  /** One plan and one slot for all columns of `SET (a, b) = (SELECT …)`. */
  #itemOf(node: Subquery): AssignedRow {
    let item = this.#assignedRows.find(({ first }) => sameExpression(first, node))
    if (item === undefined) this.#assignedRows.push((item = { first: node, slot: this.newSlot() }))
    return item
  }

  #remembers({ link, query }: Subquery): boolean {
    if (link.kind === 'any' || link.kind === 'all') return false
    return this.shared.applies('remember-subqueries') && isRepeatable(this.shared.catalog, query)
  }
}

/** Of an EXISTS nobody asks what its rows hold: it is not computed, and cannot fail. */
function withoutTargets(query: Query): Query {
  const isPlain =
    query.setOperation === undefined &&
    query.groupBy.length === 0 &&
    query.groupingSets === undefined &&
    !query.hasAggregates &&
    query.having === undefined &&
    query.windows.length === 0 &&
    !query.hasSetReturning &&
    // How many rows there are counts only where some are left out.
    ((query.limit === undefined && query.offset === undefined) ||
      (query.distinct.kind === 'none' && !query.withTies)) &&
    query.rowLocks.length === 0
  return isPlain ? { ...query, targets: [], orderBy: [], distinct: { kind: 'none' } } : query
}
