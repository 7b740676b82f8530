/**
 * Two sides and one join: the cheapest of hash join, merge join, nested loop over an index, and plain nested loop. The plan is
 * made for the one that is taken; what it would cost is known before.
 */
import { invariant } from '../../../storage/keys/invariant.ts'
import { hasKeyOrder } from '../../catalog/types/collations.ts'
import { collationOf, typedLike } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import { inputsOf } from '../../plan/inputs.ts'
import type { IndexBounds, Plan, PlanJoin } from '../../plan/plan.ts'
import type { FromItem, Relation } from '../../plan/query.ts'
import { boundsIn, some } from '../../plan/walk.ts'
import { sqlError } from '../../types/error.ts'
import { conjunction, isByValue, relationsIn } from '../conditions.ts'
import { COST, DISABLED, type Estimator } from '../estimate.ts'
import { layoutOf } from '../layout.ts'
import type { Level } from '../level.ts'
import { costOf, type Order, type Path, pathOf, rowsOf, satisfies } from '../path.ts'
import { isRepeatable } from '../repeatable.ts'
import { alikeKeys } from './alike-keys.ts'
import { narrowing } from './narrow.ts'

const FIRST_PASS = 0.01 // what of a pass over a nested loop's inner side the first one saves

const KEPT_ROWS = 20_000 // an inner side with more goes to a file under the default work_mem, and is read from there in each pass

const FIRST_FETCH = 32 // rows that an index scan fetches at first

const FEW_ROWS = 8 // so many rows a side may have that is expected to have one

const SWAPPED_ROWS_MIN = 5000 // an inner side with fewer rows is kept in no time, and rows come as FROM suggests

const LOOKUP_GAIN_MIN = 10 // a run for one outer row has to be so many times cheaper than the whole: there may be more than expected

const SHORT_COST = 10 // of reading some hundred rows

const UNHASHED_PAIRS_MAX = 50_000_000 // about a second of a nested loop

const HASHED_BYTES = 8 << 20 // a hash table with more goes to files under the default work_mem

export interface JoinContext {
  readonly level: Level
  readonly estimator: Estimator
  readonly relations: readonly Relation[]
  /**
   * Paths for one relation with these conditions; `available` may be read through slots. `guards`: what row-level security
   * asks of each row, before the conditions.
   */
  scan(
    relation: number,
    conditions: readonly Expression[],
    available: ReadonlySet<number>,
    slotOf: (e: Expression) => Expression,
    guards: readonly Expression[],
  ): Path[]
  /** Whether rows that come in this order may spare most of them: LIMIT takes the first, or the groups of the first. */
  prefers?(order: readonly Order[]): boolean
  /** How many rows LIMIT takes then, about. */
  readonly firstRows?: number | undefined
  /** An item that has semijoins in its place, together with them. */
  placed?(item: FromItem & { kind: 'join' }): Member
  /** FROM planned anew, for the first row in an order that meets a condition: where its tables give an order only when asked. */
  firstBy?(order: Order, condition: Expression): Path[]
}

/** A member of a pool: a base relation, or an outer (or semi) join that is planned as a whole. */
export interface Member {
  readonly relations: ReadonlySet<number>
  /** Relations it reads laterally. */
  readonly needs: ReadonlySet<number>
  /** Its paths when the relations in `available` stand outside. */
  paths(
    conditions: readonly Expression[],
    available: ReadonlySet<number>,
    slotOf: (e: Expression) => Expression,
  ): Path[]
  /** What other relations' values are to it: a table or subquery tries them at little cost, joins have to be planned anew. */
  readonly lookups: 'cheap' | 'costly' | 'none'
  /** Inner sides that read the outer row through slots, by the conditions they answer: made once for all join orders. */
  readonly inner?: Map<string, SlotInner | undefined>
}

export function within(e: Expression, set: ReadonlySet<number>): boolean {
  for (const each of relationsIn(e)) if (!set.has(each)) return false
  return true
}
export const union = (x: ReadonlySet<number>, y: ReadonlySet<number>): Set<number> => new Set([...x, ...y])

/** Fewer rows are joined in no time, in whatever order. */
const LARGE_ROWS = 5000

export const hasLargeTable = (c: JoinContext, relations = c.relations): boolean =>
  relations.some((relation) =>
    relation.kind === 'subquery'
      ? hasLargeTable(c, relation.query.relations)
      : relation.kind === 'table' && c.estimator.rowsOf(relation.oid) >= LARGE_ROWS,
  )

/** Rows that come by distance, through joins that keep the order of their outer side. */
export const isNearest = (path: Path): boolean => path.order.length > 0 && isByDistance(path.plan)

function isByDistance(plan: Plan): boolean {
  if (plan.kind === 'nested-loop') return isByDistance(givesAnswers(plan) ? plan.inner : plan.outer)
  if (plan.kind === 'filter' || plan.kind === 'project') return isByDistance(plan.input)
  if (plan.kind === 'append') return plan.keys !== undefined && plan.inputs.some(isByDistance)
  return plan.kind === 'vector-scan' || plan.kind === 'nearest-scan'
}

/** Joined by ways that keep its order beside the cheapest way, since that order may be worth more than it costs. */
export const isKept = (c: JoinContext, path: Path): boolean => isNearest(path) || c.prefers?.(path.order) === true

export const cheapest = (paths: readonly Path[]): Path => {
  invariant(paths.length > 0, 'no path')
  return paths.reduce((best, path) => (costOf(path) < costOf(best) ? path : best))
}

/** A filter above a path. */
export function filtered(
  c: JoinContext,
  path: Path,
  conditions: readonly Expression[],
  slotOf?: (e: Expression) => Expression,
  isOnce = false,
): Path {
  const predicate = conjunction(conditions.map((e) => c.level.lower(e, path.layout, slotOf)))
  if (predicate === undefined) return path
  const rows = rowsOf(path) * c.estimator.share(conditions, c.relations)
  return pathOf(
    { kind: 'filter', input: path.plan, predicate, ...(isOnce && { isOnce }) },
    path.layout.entries,
    rows,
    path.plan.estimate.startupCost,
    costOf(path) + rowsOf(path) * COST.operator * conditions.length,
    path.relations,
    path.order,
  )
}

export const NONE: ReadonlySet<number> = new Set()
export const noSlots = (e: Expression): Expression => {
  invariant(false, `no row gives ${e.kind}`)
}

export interface HashKeys {
  readonly outer: Expression[]
  readonly inner: Expression[]
  readonly rest: Expression[]
}

/** Splits conditions into equalities `outer expression = inner expression` and the rest. */
export function hashKeys(
  c: JoinContext,
  conditions: readonly Expression[],
  outer: ReadonlySet<number>,
  inner: ReadonlySet<number>,
): HashKeys {
  const keys: HashKeys = { outer: [], inner: [], rest: [] }
  for (const e of conditions) {
    const sides = alikeKeys(c.level.shared.catalog, e)
    const [x, y] = sides === undefined ? [] : within(sides[0], outer) ? sides : sides.toReversed()
    if (x && y && relationsIn(x).size > 0 && relationsIn(y).size > 0 && within(x, outer) && within(y, inner)) {
      keys.outer.push(x)
      keys.inner.push(y)
    } else keys.rest.push(e)
  }
  return keys
}

/** A way to join, its plan not yet made. */
export interface JoinOption {
  readonly cost: number
  /** Of this, what a loop spends on its inner side before the first row. */
  readonly startup?: number
  build(): Path
}

/** A member's path with conditions answered through slots, and which outer values the slots hold. */
interface SlotInner {
  readonly path: Path
  readonly params: readonly { readonly slot: number; readonly source: Expression }[]
}

const conditionNumbers = new WeakMap<Expression, number>()
let conditionCount = 0
const numberOf = (e: Expression): number => {
  let number = conditionNumbers.get(e)
  if (number === undefined) conditionNumbers.set(e, (number = ++conditionCount))
  return number
}

const keyOf = ({ inner }: Member, between: readonly Expression[]): string =>
  inner === undefined ? '' : between.map(numberOf).join(',')

function slotInner(
  c: JoinContext,
  member: Member,
  between: readonly Expression[],
  outer: Path,
  serves: (path: Path) => boolean,
  available: ReadonlySet<number>,
  slotOf: (e: Expression) => Expression,
): SlotInner | undefined {
  const key = keyOf(member, between)
  if (member.inner?.has(key)) return member.inner.get(key)
  const params: { slot: number; source: Expression }[] = []
  const slots = (e: Expression): Expression => {
    if (e.kind === 'var' && available.has(e.relation)) return slotOf(e)
    let known = params.find((param) => sameVar(param.source, e))
    if (known === undefined) params.push((known = { slot: c.level.newSlot(), source: e }))
    return { kind: 'outer', slot: known.slot, ...typedLike(e) }
  }
  const reachable = new Set([...available, ...outer.relations])
  for (const e of between) for (const each of relationsIn(e)) if (!member.relations.has(each)) reachable.add(each)
  const paths = member.paths(between, reachable, slots).filter(serves)
  const found = paths.length === 0 ? undefined : { path: cheapest(paths), params }
  member.inner?.set(key, found)
  return found
}

/** The cheapest join of a planned outer side with a member. */
export const joinPair = (...args: Parameters<typeof joinOption>): Path => joinOption(...args).build()

export function joinOption(
  c: JoinContext,
  outer: Path,
  member: Member,
  between: readonly Expression[],
  join: PlanJoin,
  available: ReadonlySet<number>,
  slotOf: (e: Expression) => Expression,
  nullAware: boolean,
  /** Only joins that keep the outer side's order. */
  ordered = false,
): JoinOption {
  const options: JoinOption[] = []
  const lateral = [...member.needs].some((need) => !available.has(need))
  const selectivity = c.estimator.share(between, c.relations)
  const paths = lateral ? [] : member.paths([], available, slotOf)
  if (!lateral) {
    const inner = cheapest(paths)
    const pair: JoinedPair = {
      c,
      outer,
      inner,
      between,
      join,
      slotOf,
      nullAware,
      relations: union(outer.relations, member.relations),
      keys: hashKeys(c, between, outer.relations, member.relations),
      rows: joinedRows(join, rowsOf(outer), rowsOf(outer) * rowsOf(inner) * selectivity),
    }
    if (
      join === 'full' &&
      pair.keys.outer.length === 0 &&
      !between.every((e) => e.kind === 'const') &&
      !between.some((e) => isMergeable(c, e))
    ) {
      throw sqlError('0A000', 'FULL JOIN is only supported with merge-joinable or hash-joinable join conditions')
    }
    if (pair.keys.outer.length > 0 && !ordered) options.push(...hashOptions(pair), ...mergeOptions(pair, paths))
    if (!nullAware || options.length === 0) options.push(loopOption(pair, ordered))
    if (!ordered) options.push(...swappedOptions(pair))
  }
  const isCheap = member.lookups === 'cheap' || join === 'semi' || join === 'anti'
  const serves = (path: Path): boolean =>
    lateral ||
    (isCheap && isByValues(path.plan)) ||
    (costOf(path) * LOOKUP_GAIN_MIN <= costOf(cheapest(paths)) && readsLittle(path.plan) && mayRunAgain(c, member))
  const mayPay = (whole: Path): boolean =>
    member.lookups === 'costly' &&
    (ordered || rowsOf(outer) * COST.seek < costOf(whole)) &&
    c.level.shared.applies('keys-into-joins') &&
    (member.inner?.has(keyOf(member, between)) === true || c.level.mayPlanAgain(whole.plan))
  if (join !== 'full' && !nullAware && (lateral || (between.length > 0 && (isCheap || mayPay(cheapest(paths)))))) {
    const inner = slotInner(c, member, between, outer, serves, available, slotOf)
    if (inner !== undefined) options.push(slotOption(c, outer, member, inner, join, slotOf, lateral, ordered))
  }
  invariant(options.length > 0, 'no way to join')
  // Of rows in order only the first are read: more than LIMIT says, as later joins may leave some out.
  const share = ordered ? Math.min(1, ((c.firstRows ?? Infinity) * FEW_ROWS) / rowsOf(outer)) : 1
  const weightOf = ({ cost, startup = 0 }: JoinOption): number => cost * share + startup * (1 - share)
  return options.reduce((best, option) => (weightOf(option) < weightOf(best) ? option : best))
}

/** The rows of a WITH entry are kept. */
const mayRunAgain = ({ relations, level }: JoinContext, member: Member): boolean =>
  [...member.relations].every(
    (at) => relations[at]!.kind === 'cte' || isRepeatable(level.shared.catalog, relations[at]),
  )

interface JoinedPair {
  readonly c: JoinContext
  readonly outer: Path
  readonly inner: Path
  readonly between: readonly Expression[]
  readonly join: PlanJoin
  readonly slotOf: (e: Expression) => Expression
  readonly nullAware: boolean
  readonly relations: ReadonlySet<number>
  readonly keys: HashKeys
  readonly rows: number
}

function joinedRows(join: PlanJoin, outerRows: number, found: number): number {
  const matches = Math.max(1, found)
  // Outer rows with a partner, when partners fall on them by chance.
  const matched = outerRows * -Math.expm1(-found / outerRows)
  switch (join) {
    case 'left':
      return Math.max(matches, outerRows)
    case 'full':
      return matches + outerRows
    case 'semi':
      return Math.max(1, matched)
    case 'anti':
      return Math.max(1, outerRows - matched, outerRows * 0.1)
    default:
      return matches
  }
}

/** Begins with a scan that another relation's values can narrow. */
function isByValues(plan: Plan): boolean {
  if (plan.kind === 'nested-loop') return isByValues(givesAnswers(plan) ? plan.inner : plan.outer)
  if (plan.kind === 'project') return isByValues(plan.input)
  if (plan.kind === 'append') return plan.family !== undefined && plan.inputs.every(isByValues)
  return plan.kind === 'index-scan' || plan.kind === 'bitmap-scan' || plan.kind === 'virtual-scan'
}

export const givesAnswers = ({ outer, params }: Plan & { kind: 'nested-loop' }): boolean =>
  outer.kind === 'result' && params.some(({ expression }) => some(expression, ({ kind }) => kind === 'subplan'))

/** Each of its scans is short, or bounded by an outer row's value. */
function readsLittle(plan: Plan): boolean {
  const inputs = inputsOf(plan)
  if (inputs.length > 0) return inputs.every(readsLittle)
  return plan.estimate.totalCost <= SHORT_COST || (plan.kind === 'index-scan' && isBounded(plan.bounds))
}
const isBounded = (bounds: IndexBounds): boolean =>
  boundsIn(bounds).some((e) => some(e, (node) => node.kind === 'outer'))

const penalty = (c: JoinContext, setting: string): number => (c.level.shared.enabled(setting) ? 0 : DISABLED)

/** No side is sorted for a merge. Where PostgreSQL would do that, a hash join that is switched off is still better than an endless loop. */
const hashPenalty = (c: JoinContext): number =>
  Math.min(penalty(c, 'enable_hashjoin'), UNHASHED_PAIRS_MAX * COST.operator + penalty(c, 'enable_mergejoin'))

const joinedEntries = (pair: JoinedPair): readonly Expression[] =>
  pair.join === 'semi' || pair.join === 'anti'
    ? pair.outer.layout.entries
    : pair.join === 'right-semi' || pair.join === 'right-anti'
      ? pair.inner.layout.entries
      : [...pair.outer.layout.entries, ...pair.inner.layout.entries]

const SWAPPED: Partial<Record<PlanJoin, PlanJoin>> = {
  inner: 'inner',
  left: 'right',
  semi: 'right-semi',
  anti: 'right-anti',
}

/** The outer side is the one that is kept, and the inner one is read past it. */
function swappedOptions(pair: JoinedPair): JoinOption[] {
  const { c, outer, inner, keys } = pair
  const join = SWAPPED[pair.join]
  if (join === undefined || pair.nullAware || !c.level.shared.applies('keep-smaller-side')) return []
  if (rowsOf(inner) < Math.max(SWAPPED_ROWS_MIN, 2 * rowsOf(outer))) return []
  // Where neither side fits into memory, little has to be kept of the inner one (executor/join/differing.ts).
  if (outgrowsMemory(outer) && asksForAnother(pair)) return []
  const swapped = { ...pair, join, outer: inner, inner: outer, keys: { ...keys, outer: keys.inner, inner: keys.outer } }
  if (keys.outer.length > 0) return hashOptions(swapped)
  return join === 'inner' || join === 'right' ? [loopOption(swapped, false)] : []
}

const outgrowsMemory = (path: Path): boolean => rowsOf(path) * (80 + 2 * path.plan.estimate.width) > HASHED_BYTES

/** EXISTS with one `<>` beside its keys. */
function asksForAnother({ c, join, keys }: JoinedPair): boolean {
  const [only, more] = keys.rest
  if ((join !== 'semi' && join !== 'anti') || only?.kind !== 'call' || more !== undefined) return false
  return only.operator !== undefined && c.level.shared.catalog.operator(only.operator)?.name === '<>'
}

function keyedJoin(
  pair: JoinedPair,
  kind: 'hash-join' | 'merge-join',
  inner: Path,
  cost: number,
  order: readonly Order[],
): Path {
  const { c, outer, join, keys, slotOf, nullAware } = pair
  const both = layoutOf([...outer.layout.entries, ...inner.layout.entries])
  const node = {
    kind,
    join,
    outer: outer.plan,
    inner: inner.plan,
    outerKeys: keys.outer.map((e) => c.level.lower(e, outer.layout, slotOf)),
    innerKeys: keys.inner.map((e) => c.level.lower(e, inner.layout, slotOf)),
    on: conjunction(keys.rest.map((e) => c.level.lower(e, both, slotOf))),
    nullAware,
  } as const
  const startup =
    kind === 'hash-join' ? costOf(inner) : outer.plan.estimate.startupCost + inner.plan.estimate.startupCost
  return pathOf(node, joinedEntries({ ...pair, inner }), pair.rows, startup, cost, pair.relations, order)
}

function hashOptions(pair: JoinedPair): JoinOption[] {
  const { c, outer, inner, keys, rows } = pair
  const narrow = narrowing(c, pair.join, outer, keys.outer[0]!, inner, keys.inner[0]!)
  const cost =
    (costOf(outer) + rowsOf(outer) * COST.operator * keys.outer.length) * (narrow?.share ?? 1) +
    costOf(inner) +
    rowsOf(inner) * COST.row * 1.5 +
    (outgrowsMemory(inner) ? (rowsOf(inner) + rowsOf(outer)) * COST.row * 4 : 0) +
    rows * COST.row +
    hashPenalty(c)
  const build = (): Path => {
    const path = keyedJoin(pair, 'hash-join', inner, cost, [])
    return narrow === undefined ? path : { ...path, plan: narrow.apply(path.plan) }
  }
  return [{ cost, build }]
}

/** Both sides come in the order of the one key. */
function mergeOptions(pair: JoinedPair, innerPaths: readonly Path[]): JoinOption[] {
  const { c, outer, keys, rows, join, nullAware } = pair
  const [outerKey, innerKey] = [keys.outer[0]!, keys.inner[0]!]
  if (keys.outer.length !== 1 || nullAware || outerKey.type !== innerKey.type || join === 'full' || join === 'right')
    return []
  const { catalog } = c.level.shared
  const isByBytes = [outerKey, innerKey].every((key) => hasKeyOrder(catalog, key.type, collationOf(key)))
  if (!isByBytes && collationOf(outerKey) !== collationOf(innerKey)) return []
  if (outer.order.length === 0 || !satisfies(outer.order, [ascending(outerKey)])) return []
  return innerPaths.flatMap((inner) => {
    if (inner.order.length === 0 || !satisfies(inner.order, [ascending(innerKey)])) return []
    const cost =
      costOf(outer) +
      costOf(inner) +
      (rowsOf(outer) + rowsOf(inner)) * COST.operator * 2 +
      rows * COST.row +
      penalty(c, 'enable_mergejoin')
    return [{ cost, build: () => keyedJoin(pair, 'merge-join', inner, cost, outer.order) }]
  })
}
const ascending = (expression: Expression): Order => ({ expression, descending: false, nullsFirst: false })

function loopOption(pair: JoinedPair, ordered: boolean): JoinOption {
  const { c, outer, inner, between, join, slotOf, rows, relations } = pair
  // Of two products the one with fewer passes over its inner side is a little cheaper.
  const outerRows =
    pair.keys.outer.length > 0 && isGuessed(outer.plan) ? Math.max(rowsOf(outer), FEW_ROWS) : rowsOf(outer)
  const passes = outerRows * Math.max(1, between.length) - FIRST_PASS
  // Where there are keys to hash, one row expected that turns out to be many must not cost a pass over them for each outer row.
  const innerRows = pair.keys.outer.length > 0 ? Math.max(rowsOf(inner), FEW_ROWS) : rowsOf(inner)
  const each = COST.operator + (innerRows > KEPT_ROWS ? COST.row : 0)
  const keeping = innerRows < SWAPPED_ROWS_MIN ? 0 : innerRows * COST.row
  const cost =
    costOf(outer) +
    costOf(inner) +
    keeping +
    passes * innerRows * each +
    rows * COST.row +
    penalty(c, 'enable_nestloop')
  const build = (): Path => {
    const both = layoutOf([...outer.layout.entries, ...inner.layout.entries])
    const on = conjunction(between.map((e) => c.level.lower(e, both, slotOf)))
    const node = { kind: 'nested-loop', join, outer: outer.plan, inner: inner.plan, params: [], on } as const
    // The inner side is read once before the first row comes.
    const startup = ordered ? outer.plan.estimate.startupCost + costOf(inner) : 0
    return pathOf(
      node,
      joinedEntries(pair),
      rows,
      startup,
      cost,
      relations,
      join === 'full' || join === 'right' ? [] : outer.order,
    )
  }
  return { cost, startup: costOf(inner), build }
}

/** Its count of rows comes from conditions on a CTE or subquery, which has no statistics, or from several that may go together. */
function isGuessed(plan: Plan): boolean {
  if (plan.kind === 'seq-scan') return plan.filter?.kind === 'and' && plan.estimate.totalCost > SHORT_COST
  if (plan.kind === 'project') return isGuessed(plan.input)
  if (plan.kind === 'hash-join' && plan.outerKeys.length > 1 && plan.estimate.totalCost > SHORT_COST) return true
  if (plan.kind === 'nested-loop' || plan.kind === 'hash-join') return isGuessed(plan.outer) || isGuessed(plan.inner)
  return plan.kind === 'filter' && plan.input.estimate.rows > FEW_ROWS
}

/** The inner side runs once for each outer row, reading it through slots. */
function slotOption(
  c: JoinContext,
  outer: Path,
  member: Member,
  inner: SlotInner,
  join: PlanJoin,
  slotOf: (e: Expression) => Expression,
  lateral: boolean,
  ordered: boolean,
): JoinOption {
  const { path, params } = inner
  const rows = joinedRows(join, rowsOf(outer), rowsOf(outer) * rowsOf(path))
  // The first partner ends the search, but rows are fetched some at a time. A bitmap gathers all its keys first.
  const stopsEarly = (join === 'semi' || join === 'anti') && path.plan.kind !== 'bitmap-scan'
  const needed = stopsEarly ? Math.min(1, FIRST_FETCH / rowsOf(path)) : 1
  // A range needs a cursor of its own each time.
  const opening = path.plan.kind === 'index-scan' && path.plan.unique ? 0 : COST.seek
  const each = costOf(path) * needed + opening + COST.row
  const cost = costOf(outer) + rowsOf(outer) * each + (lateral ? 0 : penalty(c, 'enable_nestloop'))
  const build = (): Path => {
    const keepsInner = join !== 'semi' && join !== 'anti'
    const entries = keepsInner ? [...outer.layout.entries, ...path.layout.entries] : outer.layout.entries
    const filled = params.map(({ slot, source }) => ({ slot, expression: c.level.lower(source, outer.layout, slotOf) }))
    const node = {
      kind: 'nested-loop',
      join,
      outer: outer.plan,
      inner: path.plan,
      params: filled,
      on: undefined,
      ...(lateral && keepsInner && isWorthRemembering(c, member, path) && { isRemembered: true as const }),
    } as const
    const startup = ordered ? outer.plan.estimate.startupCost : 0
    return pathOf(node, entries, rows, startup, cost, union(outer.relations, member.relations), outer.order)
  }
  return { cost, build }
}

/** About fifty rows by an index: a cheaper run costs little more than keeping its rows. */
const REMEMBERED_COST_MIN = 20

function isWorthRemembering({ level: { shared }, relations }: JoinContext, member: Member, path: Path): boolean {
  if (costOf(path) < REMEMBERED_COST_MIN || !shared.applies('remember-subqueries')) return false
  return isRepeatable(
    shared.catalog,
    Array.from(member.relations, (at) => relations[at]),
    true,
  )
}

const sameVar = (x: Expression, y: Expression): boolean =>
  x.kind === 'var' && y.kind === 'var' && x.relation === y.relation && x.column === y.column && x.level === y.level

function isMergeable(c: JoinContext, e: Expression): boolean {
  const operator = e.kind === 'call' && e.operator !== undefined && c.level.shared.catalog.operator(e.operator)
  return operator !== false && isByValue(operator) && operator.canMerge
}
