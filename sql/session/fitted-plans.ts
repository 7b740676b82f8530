/**
 * When the values of a statement's parameters decide about its plan. Each way costs more than the one before:
 *
 *     a variant         kept for each order of magnitude of the rows that comparisons select; the values serve the estimates alone
 *     a fitted plan     for one run, with the values as constants, as PostgreSQL's custom plan
 *     the literals      of a simple query are not lifted out at all
 *
 * So `ts > $1` goes through the index for a handful of rows and not for half the table. Without statistics there is one variant.
 */
import type { Catalog } from '../catalog/catalog.ts'
import { expressionsOf } from '../executor/plan-walk.ts'
import type { Expression } from '../plan/expression.ts'
import { inputsOf } from '../plan/inputs.ts'
import type { Plan, PlannedStatement } from '../plan/plan.ts'
import type { Query, Relation } from '../plan/query.ts'
import { forEachChild, nodesOf, sameExpression, some, stripRelabel } from '../plan/walk.ts'
import { conjuncts } from '../planner/conditions.ts'
import { createEstimator } from '../planner/estimate.ts'
import { costOf } from '../planner/exchange/wide-values.ts'
import type { TableSizes } from '../planner/level.ts'
import { OID } from '../types/oids.ts'
import type { Value } from '../types/value.ts'

/** A comparison of an analyzed column with a parameter. */
export interface Peek {
  readonly comparison: Expression
  /** Of a range. */
  readonly isEnd: boolean
  readonly relations: readonly Relation[]
}

const COMPARISONS = /^(eqsel|scalar(lt|le|gt|ge)sel)$/

/** The comparisons in WHERE and ON whose selectivity depends on a parameter's value. */
export function peeksOf(query: Query, catalog: Catalog): Peek[] {
  const peeks: Peek[] = []
  const visit = (e: Expression): void => {
    if (e.kind === 'call' && e.operator !== undefined && e.args.length === 2) {
      const column = e.args.map(stripRelabel).find((arg) => arg.kind === 'var' && arg.level === 0)
      const relation = column?.kind === 'var' ? query.relations[column.relation] : undefined
      const analyzed = relation?.kind === 'table' && catalog.statistics(relation.oid) !== undefined
      const parameter = e.args.some((arg) => arg.kind === 'param')
      const restriction = catalog.operator(e.operator)?.restriction ?? ''
      if (analyzed && parameter && COMPARISONS.test(restriction)) {
        peeks.push({ comparison: e, isEnd: restriction !== 'eqsel', relations: query.relations })
        return
      }
    }
    forEachChild(e, visit)
  }
  if (query.where !== undefined) visit(query.where)
  return peeks
}

/** Names the plan that fits these values: the orders of magnitude of what each comparison keeps. */
export function variantOf(
  peeks: readonly Peek[],
  catalog: Catalog,
  sizes: TableSizes,
  values: readonly Value[],
): string {
  if (peeks.length === 0) return ''
  const estimator = createEstimator(catalog, sizes, (e) => (e.kind === 'param' ? values[e.index - 1] : undefined))
  const { relations } = peeks[0]!
  const shares = peeks.map(({ comparison }) => estimator.selectivity(comparison, relations))
  // The ends of a range may each keep half of the rows, whether it is a minute or a year.
  const ends = peeks.filter(({ isEnd }) => isEnd).map(({ comparison }) => comparison)
  if (ends.length > 1) shares.push(estimator.share(ends, relations))
  let name = ''
  for (const share of shares) name += `${Math.round(Math.log10(Math.max(1e-9, share)))},`
  return name
}

/** A scan of some 15,000 rows, which takes about as long as planning. */
const SCAN_COST_MIN = 300
const TRIES = 5
const PAUSE_MAX = 256
const PATTERNS_MAX = 64

export function planNodesOf(plan: Plan, into: Plan[] = []): Plan[] {
  into.push(plan)
  for (const e of expressionsOf(plan))
    some(e, (node) => {
      if (node.kind === 'subplan') planNodesOf(node.plan, into)
      return false
    })
  for (const input of inputsOf(plan)) planNodesOf(input, into)
  return into
}

const isLongScan = (node: Plan): boolean => node.kind.endsWith('-scan') && costOf(node) >= SCAN_COST_MIN

/** What is read, through which index and by how much of it, in which order. */
export const wayOf = (nodes: readonly Plan[]): string =>
  nodes
    .map((node) => {
      if (node.kind !== 'index-scan') return 'table' in node ? `${node.kind} ${node.table}` : node.kind
      const { equal, lower, upper } = node.bounds
      return `${node.index} ${equal.length} ${lower !== undefined} ${upper !== undefined}`
    })
    .join()

export function patternOf(values: readonly Value[]): number {
  let pattern = 0
  for (const value of values)
    pattern = (3 * pattern + (value === null ? 1 : value === '' || value === false ? 2 : 0)) % 0x3fff_fffb
  return pattern
}

interface Tries {
  vain: number
  pause: number
}

/**
 * A fitted plan is worth the planning only where the general one has a long scan, and the values lead to another way of reading:
 *
 *     ($1 IS NULL OR id = $1)        name LIKE $1        state = $1, with an index WHERE state = 'new'        a rare value
 *
 * While they do not, it is tried ever less often. That is counted for each pattern of parameters that are left blank.
 */
export class Fitting {
  readonly #way: string
  readonly #tries = new Map<number, Tries>()

  private constructor(way: string) {
    this.#way = way
  }

  /** undefined: it is quick as it is. */
  static of({ plan }: PlannedStatement): Fitting | undefined {
    const nodes = planNodesOf(plan)
    return nodes.some(isLongScan) ? new Fitting(wayOf(nodes)) : undefined
  }

  /** undefined: the general plan is to run. `mode` gives plan_cache_mode. */
  planFor(values: readonly Value[], mode: () => string, plan: () => PlannedStatement): PlannedStatement | undefined {
    const pattern = patternOf(values)
    let tries = this.#tries.get(pattern)
    if (tries === undefined) {
      if (this.#tries.size === PATTERNS_MAX) this.#tries.clear()
      this.#tries.set(pattern, (tries = { vain: 0, pause: 0 }))
    }
    const wanted = mode()
    if (wanted === 'force_generic_plan' || (wanted === 'auto' && tries.pause-- > 0)) return undefined
    const planned = plan()
    const isOther = wayOf(planNodesOf(planned.plan)) !== this.#way
    tries.vain = isOther ? 0 : tries.vain + 1
    tries.pause = tries.vain < TRIES ? 0 : Math.min(PAUSE_MAX, 2 ** tries.vain)
    return isOther ? planned : undefined
  }
}

/** Whether no values could make the plan a long one. A long scan under a LIMIT ends soon, unless they reject most rows. */
export function isShortForAll({ plan }: PlannedStatement, peeks: readonly Peek[]): boolean {
  const nodes = planNodesOf(plan)
  if (!nodes.some(isLongScan)) return plan.estimate.totalCost < LONG_COST && !restsOnGuess(nodes, peeks)
  const tests = nodes.flatMap((node) => (node.kind === 'index-scan' ? beyondBounds(node) : expressionsOf(node)))
  return plan.estimate.totalCost < SCAN_COST_MIN && !tests.some((e) => parametersIn(e).length > 0)
}

export const parametersIn = (tree: unknown): number[] =>
  nodesOf(tree).flatMap((node) => (node.kind === 'param' ? node.index : []))

/** A range or a search that no variant tells apart may find any number of rows, which joins and the first of an order depend on. */
function restsOnGuess(nodes: readonly Plan[], peeks: readonly Peek[]): boolean {
  // A search by terms is quicker with its own plan, by about as much as planning takes.
  const searches = nodes.map((node) => node.kind === 'bitmap-scan' && node.source.kind === 'index' && node.source)
  if (parametersIn(searches).length > 0) return true
  if (nodes.filter(({ kind }) => kind.endsWith('-scan') || kind === 'limit').length < 2) return false
  const peeked = parametersIn(peeks.map(({ comparison }) => comparison))
  const asked = nodes.map((node) =>
    node.kind === 'index-scan' ? [node.bounds.lower, node.bounds.upper] : node.kind === 'bitmap-scan' && node.source,
  )
  return parametersIn(asked).some((index) => !peeked.includes(index))
}

/** The filter, but for `(a, b) > ($1, $2)` where the scan begins at $1. */
function beyondBounds({ filter, bounds }: Extract<Plan, { kind: 'index-scan' }>): Expression[] {
  const isBound = (e: Expression | undefined) => nodesOf(bounds).some((node) => sameExpression(node, e))
  return conjuncts(filter).filter((e) => e.kind !== 'row-compare' || !isBound(e.right[0]))
}

/** In the planner's units: some ten milliseconds. */
const LONG_COST = 5000

/** Beside such a query planning costs little, and its literals may allow a much better plan. A search by a vector has just been planned with it. */
export const isLong = ({ planned, query }: { readonly planned: PlannedStatement; readonly query: Query }): boolean =>
  planned.command === 'select' &&
  planned.plan.estimate.totalCost >= LONG_COST &&
  !query.targets.some(({ expression }) => some(expression, isVector))
const isVector = ({ kind, type }: Expression): boolean =>
  kind === 'const' && (type === OID.vector || type === OID.halfvec)
