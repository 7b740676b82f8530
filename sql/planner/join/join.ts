/**
 * FROM: its inner joins are one pool of relations and conditions (join-order.ts finds their order, join-pair.ts joins two
 * sides). An outer join is one member of its pool, planned inside first: as a whole, or for the values of one row of the others.
 * EXISTS and IN of WHERE are joined after the pool, or to one member before it (semijoin.ts).
 */

import { invariant } from '../../../storage/keys/invariant.ts'
import type { Expression } from '../../plan/expression.ts'
import type { FromItem } from '../../plan/query.ts'
import { some, withoutTextLabel } from '../../plan/walk.ts'
import {
  conjunction,
  conjuncts,
  inOrderOfWork,
  isHashedTest,
  isVolatile,
  rejectsNulls,
  relationsIn,
  runsForEachRow,
} from '../conditions.ts'
import { COST, DISABLED } from '../estimate.ts'
import { layoutOf } from '../layout.ts'
import { costOf, type Path, pathOf, projected, rowsOf } from '../path.ts'
import { plainConjuncts } from '../plain-conditions.ts'
import { isRepeatable } from '../repeatable.ts'
import { isAnswerForRow } from '../subqueries/answers.ts'
import { fromAlternatives, withDerived } from './derived.ts'
import { acrossEqualities, ofMergedColumns } from './equalities.ts'
import { connectedFirst, orderedPaths, POOL_MEMBERS_MAX, pairedWriter, poolOf } from './join-order.ts'
import {
  cheapest,
  filtered,
  isKept,
  type JoinContext,
  joinPair,
  type Member,
  NONE,
  noSlots,
  union,
  within,
} from './join-pair.ts'
import { hasLateralEffects, lateralNeeds } from './laterals.ts'
import { linkedBySemis, type SemiInner, type SemiJoin, semiJoin, semisFirst } from './semijoin.ts'
import { onlyRelation } from './unused-joins.ts'

/** Plans FROM with the conditions of WHERE; returns paths of which the caller may prefer one for its order. */
export function planFrom(
  given: JoinContext,
  items: readonly FromItem[],
  conditions: readonly Expression[],
  semis: readonly SemiJoin[],
): Path[] {
  const last = semis.filter(({ place }) => place === undefined)
  const c: JoinContext =
    last.length === semis.length
      ? given
      : { ...given, placed: (item) => (item.place === INNER_JOINS ? afterInnerJoins : inPlace)(c, item, semis) }
  const members: Member[] = []
  const partnered = last.flatMap(({ join, on }) => (join === 'semi' ? on : []))
  const pooled = flattenAll(c, items, members, conditions, partnered)
  const inners = last.map((semi) => semiInner(c, semi, pooled))
  return joinWithSemis(c, members, pooled, inners)
}

/** For the few rows that an outer row looks up or that LIMIT takes, its subqueries stay conditions: those are hashed only once. */
function inPlace(c: JoinContext, { place, ...item }: FromItem & { kind: 'join' }, semis: readonly SemiJoin[]): Member {
  const members: Member[] = []
  const asking = flattenAll(c, [item], members, [])
  const member = members[0]!
  const paths: Member['paths'] = (conditions, available, slotOf) => {
    const own = conditions.filter((e) => within(e, member.relations))
    const joining = conditions.filter((e) => !own.includes(e))
    const asked = () => member.paths([...own, ...asking, ...joining], available, slotOf)
    if (joining.length > 0 || own.some((e) => some(e, isOfOuterQuery))) return asked()
    const whole = { ...c, prefers: () => false }
    const inners = semis.filter((semi) => semi.place === place).map((semi) => semiInner(whole, semi, conditions))
    const ordered = c.prefers === undefined ? [] : asked().filter((path) => isKept(c, path))
    const joined = joinWithSemis(whole, members, conditions, inners)
    // A condition pays no penalty for its subquery's plan: any lookup, however bad, would win against these.
    return costOf(cheapest(joined)) >= DISABLED ? asked() : [...joined, ...ordered]
  }
  return { ...member, paths: remembering(paths) }
}

/** The place of semijoins that come after all inner joins, and before all left joins (outer-order.ts). */
export const INNER_JOINS = -2

function afterInnerJoins(c: JoinContext, { left }: FromItem & { kind: 'join' }, semis: readonly SemiJoin[]): Member {
  const relations = relationsOf(left)
  const paths: Member['paths'] = (conditions, _, slotOf) => {
    const members: Member[] = []
    const own = conditions.filter((e) => within(e, relations))
    const joining = conditions.filter((e) => !own.includes(e))
    const pooled = flattenAll(c, [left], members, own)
    const inners = semis.filter(({ place }) => place === INNER_JOINS).map((semi) => semiInner(c, semi, pooled))
    return joinWithSemis(c, members, pooled, inners).map((path) => filtered(c, path, joining, slotOf))
  }
  return { relations, needs: NONE, lookups: 'none', paths: remembering(paths) }
}

const isOfOuterQuery = (e: Expression): boolean => e.kind === 'outer' || (e.kind === 'var' && e.level > 0)

function joinWithSemis(
  c: JoinContext,
  members: readonly Member[],
  pooled: readonly Expression[],
  inners: readonly SemiInner[],
): Path[] {
  const guarded =
    inners.length > 0 &&
    members.some(({ relations }) => hasEffects(c, relations)) &&
    semisFirst(c, members, inners, true)
  if (guarded) return joinPool(c, guarded.members, pooled, guarded.rest)
  const last = joinPool(c, members, pooled, inners)
  const after = [
    ...last,
    ...linkedBySemis(c, members, pooled, inners, cheapest(last), (...pool) => joinPool(c, ...pool)),
  ]
  const early = semisFirst(c, members, inners)
  return early === undefined ? after : [...after, ...joinPool(c, early.members, pooled, early.rest)]
}

/** The conditions of the items' joins, together with those from above. `later`: a row counts only if it meets these in a later join. */
function flattenAll(
  c: JoinContext,
  items: readonly FromItem[],
  members: Member[],
  above: readonly Expression[],
  later: readonly Expression[] = [],
) {
  const inside: Expression[] = []
  for (const item of items) flatten(c, item, members, inside, [...above, ...later, ...inside])
  return inOrderOfWork(above, inside)
}

const SIDES = ['left', 'right'] as const

/** Adds an item's members and conditions to a pool. `above`: what all of its rows will be asked. */
function flatten(
  c: JoinContext,
  item: FromItem,
  members: Member[],
  conditions: Expression[],
  above: readonly Expression[] = conditions,
): void {
  if (item.kind === 'relation') {
    if (item.relation >= 0) members.push(baseMember(c, item.relation))
    return
  }
  if (item.place !== undefined) {
    members.push(c.placed!(item))
    return
  }
  if (item.type === 'inner' && item.security === true) {
    // One table, with the conditions of its policies and barriers, the innermost first.
    const guards: Expression[] = []
    let inner: FromItem = item
    for (; inner.kind === 'join'; inner = inner.left) guards.unshift(...plainConjuncts(c.level.shared, inner.on))
    members.push(baseMember(c, inner.relation, guards))
    return
  }
  const padded = { inner: [], left: [item.right], right: [item.left], full: [item.left, item.right] }[item.type]
  if (padded.every((side) => rejectsPadded(c, above, relationsOf(side)))) {
    const on = plainConjuncts(c.level.shared, item.on)
    for (const side of [item.left, item.right]) flatten(c, side, members, conditions, [...above, ...on])
    conditions.push(...on)
    return
  }
  const kept = item.type === 'full' ? SIDES.find((side) => rejectsPadded(c, above, relationsOf(item[side]))) : undefined
  members.push(outerJoinMember(c, kept === undefined ? item : { ...item, type: kept }))
}

/** A condition that is never true for NULLs makes the padded rows of an outer join vanish: the join is an inner one. */
const rejectsPadded = (c: JoinContext, above: readonly Expression[], padded: ReadonlySet<number>): boolean =>
  c.level.shared.applies('reduce-outer-joins') &&
  above.some((e) => rejectsNulls(c.level, e, (column) => padded.has(column.relation)))

function baseMember(c: JoinContext, relation: number, guards: readonly Expression[] = []): Member {
  const source = c.relations[relation]!
  // Without outer values the paths are the same for every join order that asks.
  let known: { readonly conditions: readonly Expression[]; readonly paths: Path[] } | undefined
  const inside = new Set([relation])
  return {
    relations: inside,
    needs: lateralNeeds(source, relation),
    lookups: 'cheap',
    paths: (conditions, available, slotOf) => {
      if (!conditions.every((e) => within(e, inside)) || lateralNeeds(source, relation).size > 0) {
        return c.scan(relation, conditions, available, slotOf, guards)
      }
      if (known === undefined || !sameList(known.conditions, conditions)) {
        known = { conditions, paths: c.scan(relation, conditions, available, slotOf, guards) }
      }
      return known.paths
    },
  }
}

const sameList = (x: readonly unknown[], y: readonly unknown[]): boolean =>
  x === y || (x.length === y.length && x.every((each, i) => each === y[i]))

/** What an item reads of relations that are not inside it: laterally, or in the conditions of its joins. */
export function needsOf(
  c: JoinContext,
  item: FromItem,
  inside: ReadonlySet<number>,
  needs: Set<number> = new Set(),
): Set<number> {
  if (item.kind === 'relation') {
    if (item.relation < 0) return needs
    for (const need of lateralNeeds(c.relations[item.relation]!, item.relation)) if (!inside.has(need)) needs.add(need)
    return needs
  }
  needsOf(c, item.left, inside, needs)
  needsOf(c, item.right, inside, needs)
  if (item.on !== undefined) for (const need of relationsIn(item.on)) if (!inside.has(need)) needs.add(need)
  return needs
}

function relationsOf(item: FromItem, into: Set<number> = new Set()): Set<number> {
  if (item.kind === 'relation') {
    if (item.relation >= 0) into.add(item.relation)
  } else {
    relationsOf(item.left, into)
    relationsOf(item.right, into)
  }
  return into
}

function outerJoinMember(c: JoinContext, item: FromItem & { kind: 'join' }): Member {
  const left = relationsOf(item.left)
  const right = relationsOf(item.right)
  const all = new Set([...left, ...right])
  return {
    relations: all,
    needs: needsOf(c, item, all),
    lookups: 'costly',
    paths: remembering((conditions, available, slotOf) =>
      outerJoin(c, item, left, right, conditions, available, slotOf),
    ),
  }
}

/** Every join order asks the same again, at each level of joins inside each other. */
function remembering(paths: Member['paths']): Member['paths'] {
  const known: { readonly asked: readonly unknown[]; readonly paths: Path[] }[] = []
  return (conditions, available, slotOf) => {
    const asked = [available, slotOf, ...conditions]
    let found = known.find((each) => sameList(each.asked, asked))
    if (found === undefined) known.push((found = { asked, paths: paths(conditions, available, slotOf) }))
    return found.paths
  }
}

/**
 * LEFT, RIGHT and FULL joins. Conditions from above go down to the row-preserving side; those of ON that concern only the
 * other side go down there; the rest of ON decides matches, the rest from above filters the result.
 */
function outerJoin(
  c: JoinContext,
  item: FromItem & { kind: 'join' },
  left: ReadonlySet<number>,
  right: ReadonlySet<number>,
  above: readonly Expression[],
  available: ReadonlySet<number>,
  slotOf: (e: Expression) => Expression,
): Path[] {
  let type = item.type
  let [outerItem, innerItem] = [item.left, item.right]
  let [outerSet, innerSet] = [left, right]
  if (type === 'right') {
    type = 'left'
    ;[outerItem, innerItem] = [innerItem, outerItem]
    ;[outerSet, innerSet] = [innerSet, outerSet]
  }
  const on = plainConjuncts(c.level.shared, item.on)
  const strict = (set: ReadonlySet<number>): boolean => rejectsPadded(c, above, set)
  if (type === 'full') {
    if (strict(innerSet) && strict(outerSet)) type = 'inner'
    else if (strict(outerSet)) type = 'left'
    else if (strict(innerSet)) {
      type = 'left'
      ;[outerItem, innerItem] = [innerItem, outerItem]
      ;[outerSet, innerSet] = [innerSet, outerSet]
    }
  } else if (type === 'left' && strict(innerSet)) type = 'inner'
  if (type === 'inner') {
    const members: Member[] = []
    const conditions = [...above, ...on]
    flatten(c, outerItem, members, conditions)
    flatten(c, innerItem, members, conditions)
    return joinPool(c, members, conditions, [], available, slotOf)
  }
  const outerReach = union(outerSet, available)
  const innerReach = union(innerSet, available)
  const sparesLateral = (e: Expression): boolean =>
    hasEffects(c, union(left, right)) ||
    (needsOf(c, innerItem, innerSet).size > 0 && !runsForEachRow(e) && isRepeatable(c.level.shared.catalog, e, true))
  const { catalog, applies } = c.level.shared
  const mayMove = (e: Expression): boolean => applies('subqueries-below-left-joins') && isRepeatable(catalog, e, true)
  const isCheap = (e: Expression): boolean => !isVolatile(c.level, e) || (isHashedTest(catalog, e) && mayMove(e))
  const goesDown = (e: Expression): boolean =>
    within(e, outerReach) && (isCheap(e) || isKeyByAnswer(c, e, available) || sparesLateral(e))
  const down = type === 'left' ? above.filter(goesDown) : []
  const unmatched = type === 'left' ? above.find((e) => asksUnmatched(c, e, innerItem, on)) : undefined
  const others = above.filter((e) => !down.includes(e))
  // Where nothing else is left to ask, a subquery meets the same rows before the join as after it.
  const before = type === 'left' && others.every((e) => within(e, outerReach) && mayMove(e)) ? others : []
  const rest = others.filter((e) => !before.includes(e) && e !== unmatched)
  const isOfInner = (e: Expression): boolean =>
    e.kind === 'const' || (within(e, innerReach) && relationsIn(e).size > 0 && isCheap(e))
  const innerDown = type === 'left' ? on.filter(isOfInner) : []
  const match = on.filter((e) => !innerDown.includes(e))
  const isBetween = (e: Expression): boolean => within(e, union(left, right)) && !within(e, left) && !within(e, right)
  const implied =
    type === 'left'
      ? [
          ...acrossEqualities(c, [...down, ...on, ...holdingIn(outerItem)], (e) => within(e, innerSet)),
          ...fromAlternatives(c, rest, outerSet),
          ...fromAlternatives(c, match, innerSet),
        ]
      : ofMergedColumns(c, above, on.filter(isBetween))
  const outers = planKeptSide(
    c,
    outerItem,
    [...down, ...implied.filter((e) => within(e, outerSet))],
    before,
    available,
    slotOf,
  )
  const inner = sideMember(
    c,
    innerItem,
    innerSet,
    [...innerDown, ...implied.filter((e) => within(e, innerSet))],
    type === 'left' ? match : [],
  )
  const join = type === 'full' ? 'full' : unmatched === undefined ? 'left' : 'anti'
  const joined = (outer: Path, ordered: boolean): Path => {
    const path = joinPair(c, outer, inner, match, join, available, slotOf, false, ordered)
    if (join !== 'anti') return filtered(c, path, rest, slotOf)
    const padding = cheapest(inner.paths([], union(available, outerSet), slotOf)).layout.entries
    return filtered(c, projected(path, [...path.layout.entries, ...padding]), rest, slotOf)
  }
  const plain = joined(cheapest(outers), false)
  return join === 'full'
    ? [plain]
    : [plain, ...outers.filter((outer) => isKept(c, outer)).map((outer) => joined(outer, true))]
}

/** `b.id = (SELECT … a.id …)`, where the row of a is at hand. */
function isKeyByAnswer(c: JoinContext, e: Expression, available: ReadonlySet<number>): boolean {
  const sides = e.kind === 'any-array' ? [e.left, e.right] : e.kind === 'call' && e.operator !== undefined ? e.args : []
  return (
    sides.some((side) => withoutTextLabel(side).kind === 'var') &&
    sides.some((side) => within(side, available) && isAnswerForRow(c.level, side)) &&
    !isVolatileCall(c, e)
  )
}

/** The conditions of an item's inner joins that all of its rows meet. */
function holdingIn(item: FromItem): Expression[] {
  if (item.kind === 'relation' || item.type === 'full' || item.security === true) return []
  if (item.type !== 'inner') return holdingIn(item[item.type])
  return [...conjuncts(item.on), ...holdingIn(item.left), ...holdingIn(item.right)]
}

/** `b.x IS NULL` above a left join with the table b, where no row that has a partner can be NULL there. */
function asksUnmatched(c: JoinContext, e: Expression, inner: FromItem, on: readonly Expression[]): boolean {
  const { catalog, applies } = c.level.shared
  if (e.kind !== 'is-null' || e.negated || e.argIsRow || inner.kind !== 'relation') return false
  const { arg } = e
  const relation = c.relations[inner.relation]
  if (arg.kind !== 'var' || arg.level !== 0 || arg.relation !== inner.relation || relation?.kind !== 'table')
    return false
  if (!applies('null-test-to-antijoin') || !isRepeatable(catalog, on)) return false
  const table = catalog.relation(relation.oid)
  const isStored =
    table?.kind === 'r' && !table.virtual && table.foreign === undefined && catalog.children(relation.oid).length === 0
  const tested = isStored ? table.columns[arg.column - 1] : undefined
  return (
    (tested?.notNull === true && tested.hadNulls !== true) ||
    on.some((each) =>
      rejectsNulls(c.level, each, (column) => column.relation === arg.relation && column.column === arg.column),
    )
  )
}

/** `last` is asked after its inner joins, which may leave out rows that it would fail for. */
function planKeptSide(
  c: JoinContext,
  item: FromItem,
  conditions: readonly Expression[],
  last: readonly Expression[],
  available: ReadonlySet<number>,
  slotOf: (e: Expression) => Expression,
): Path[] {
  const members: Member[] = []
  const pooled = flattenAll(c, [item], members, conditions)
  const goesOn = members.length === 1 && item.kind === 'join' && item.type === 'left'
  if (goesOn) return joinPool(c, members, [...pooled, ...last], [], available, slotOf)
  return joinPool(c, members, pooled, [], available, slotOf).map((path) => filtered(c, path, last, slotOf))
}

function planSide(
  c: JoinContext,
  item: FromItem,
  conditions: readonly Expression[],
  available: ReadonlySet<number>,
  slotOf: (e: Expression) => Expression,
  later: readonly Expression[],
): Path[] {
  const members: Member[] = []
  const pooled = flattenAll(c, [item], members, conditions, later)
  return joinPool(c, members, pooled, [], available, slotOf)
}

/** The nullable side of an outer join (or the inner of a semijoin) as one member. */
function sideMember(
  c: JoinContext,
  item: FromItem,
  set: ReadonlySet<number>,
  own: readonly Expression[],
  later: readonly Expression[],
): Member {
  return {
    relations: set,
    needs: needsOf(c, item, set),
    lookups: onlyRelation(item) === undefined ? 'costly' : 'cheap',
    paths: remembering((conditions, available, slotOf) =>
      planSide(c, item, [...own, ...conditions], available, slotOf, later),
    ),
  }
}

/** A list and the writer that it is paired with become one member, in which they can be joined by a hash table. */
function withPairs(c: JoinContext, members: readonly Member[], conditions: readonly Expression[]): readonly Member[] {
  for (const list of members.length > 2 ? members : []) {
    const writer = pairedWriter(c, list, members, conditions)
    if (writer === undefined || writer.needs.size < list.needs.size) continue
    const pair: Member = {
      relations: union(writer.relations, list.relations),
      needs: list.needs,
      lookups: 'costly',
      paths: remembering((asked, available, slotOf) => joinPool(c, [writer, list], asked, [], available, slotOf)),
    }
    return members.flatMap((member) => (member === writer ? pair : member === list ? [] : member))
  }
  return members
}

function joinPool(
  c: JoinContext,
  apart: readonly Member[],
  given: readonly Expression[],
  semis: readonly SemiInner[],
  available: ReadonlySet<number> = NONE,
  slotOf: (e: Expression) => Expression = noSlots,
): Path[] {
  const pooled = withPairs(c, apart, given)
  const reach = new Set([...available, ...pooled.flatMap(({ relations }) => [...relations])])
  // It would be left out without a word.
  invariant(
    given.every((e) => within(e, reach)),
    'a condition reads a relation that is not joined',
  )
  const conditions = pooled.length < 2 || pooled.length > POOL_MEMBERS_MAX ? given : withDerived(c, given, pooled)
  if (pooled.length === 0) {
    const result = pathOf(
      {
        kind: 'result',
        targets: [],
        filter: conjunction(conditions.map((e) => c.level.lower(e, layoutOf([]), slotOf))),
      },
      [],
      1,
      0,
      COST.row,
      NONE,
    )
    return [semis.reduce((path, semi) => semiJoin(c, path, semi, available, slotOf), result)]
  }
  // Constant conditions are checked at the top; those of one member inside it.
  const floating = conditions.filter((e) => within(e, available))
  let volatile = conditions.filter((e) => !floating.includes(e) && relationsIn(e).size > 0 && isVolatileCall(c, e))
  const isGuarding = volatile.length > 0 && pooled.some(({ relations }) => hasEffects(c, relations))
  const members = isGuarding ? pooled.map((member) => askingVolatile(c, member)) : pooled
  if (isGuarding) volatile = []
  // A subquery locks rows only for those that have passed the other conditions.
  if (volatile.length > 0)
    volatile.push(...conditions.filter((e) => !floating.includes(e) && !volatile.includes(e) && locksRows(e)))
  const usable = conditions.filter((e) => !floating.includes(e) && !volatile.includes(e))
  const own = (member: Member): Expression[] =>
    usable.filter(
      (e) =>
        within(e, union(member.relations, available)) && [...relationsIn(e)].some((each) => member.relations.has(each)),
    )
  if (members.length > POOL_MEMBERS_MAX) {
    // The first ones as one member of their own.
    const size = (member: Member): number =>
      member.needs.size > 0 ? Infinity : rowsOf(cheapest(member.paths(own(member), available, slotOf)))
    const ordered = connectedFirst(members, usable, size)
    const head = ordered.slice(0, POOL_MEMBERS_MAX - 4)
    const inside = new Set(head.flatMap((member) => [...member.relations]))
    const within1 = usable.filter((e) => within(e, union(inside, available)))
    const path = cheapest(joinPool(c, head, within1, [], available, slotOf))
    const whole: Member = {
      relations: inside,
      needs: NONE,
      lookups: 'none',
      paths: (asked, _, slots) => [filtered(c, path, asked, slots)],
    }
    const left = conditions.filter((e) => !within1.includes(e))
    return joinPool(c, [whole, ...ordered.slice(head.length)], left, semis, available, slotOf)
  }
  let paths =
    members.length === 1
      ? members[0]!.paths(own(members[0]!), available, slotOf)
      : orderedPaths(poolOf(c, members, usable, own, available, slotOf))
  if (semis.length > 0) {
    const joined = (from: Path, ordered: boolean): Path =>
      semis.reduce((path, semi) => semiJoin(c, path, semi, available, slotOf, ordered), from)
    paths = [
      joined(cheapest(paths), false),
      ...paths.filter((path) => isKept(c, path)).map((path) => joined(path, true)),
    ]
  }
  const { catalog, applies } = c.level.shared
  // Of VALUES there is nothing to save, and an earlier condition may keep a later one from failing.
  const asksOnce = applies('ask-once') && [...reach].some((relation) => c.relations[relation]!.kind !== 'values')
  const once = floating.filter((e) => asksOnce && isRepeatable(catalog, e))
  const each = [...floating.filter((e) => !once.includes(e)), ...volatile]
  return paths.map((path) => filtered(c, filtered(c, path, each, slotOf), once, slotOf, true))
}

const hasEffects = (c: JoinContext, among: ReadonlySet<number>): boolean =>
  hasLateralEffects(c.level.shared.catalog, c.relations, among)

/** The member takes volatile conditions too, and asks them last. An outer join hands them on to what comes before its effects. */
function askingVolatile(c: JoinContext, member: Member): Member {
  if (member.relations.size > 1 && hasEffects(c, member.relations)) return member
  const paths: Member['paths'] = (conditions, available, slotOf) => {
    const last = conditions.filter((e) => isVolatileCall(c, e) || locksRows(e))
    const first = conditions.filter((e) => !last.includes(e))
    return member.paths(first, available, slotOf).map((path) => filtered(c, path, last, slotOf))
  }
  return { ...member, paths }
}

const locksRows = (e: Expression): boolean =>
  some(e, (node) => node.kind === 'subquery' && node.query.rowLocks.length > 0)

/** Volatile functions (not mere subqueries) must see each joined row once. */
const isVolatileCall = (c: JoinContext, e: Expression): boolean =>
  some(e, (node) => node.kind === 'call' && c.level.shared.catalog.function(node.function)?.volatility === 'v')

/** What stands inside EXISTS or IN, as one member. `outside`: what the rows meet that it is asked for. */
function semiInner(c: JoinContext, semi: SemiJoin, outside: readonly Expression[]): SemiInner {
  const inside = new Set<number>()
  for (const item of semi.inner) relationsOf(item, inside)
  const isOwn = (e: Expression): boolean => within(e, inside) && relationsIn(e).size > 0
  const own = semi.on.filter(isOwn)
  const members: Member[] = []
  const between = semi.on.filter((e) => !own.includes(e))
  const ofJoins = semi.nullAware ? [] : acrossEqualities(c, [...outside, ...semi.on], isOwn)
  if (!semi.nullAware) ofJoins.push(...fromAlternatives(c, between, inside))
  for (const item of semi.inner) flatten(c, item, members, ofJoins, own)
  const pooled = inOrderOfWork(own, ofJoins)
  /** Where all its rows are read. For the few that an outer row looks up, its subqueries stay conditions. */
  const whole = ({ nested }: SemiJoin): Path[] => {
    if (nested === undefined) return joinPool(c, members, pooled, [])
    const rest = nested.on.filter(isOwn)
    // What runs a subquery for each row comes after the joins that leave rows out.
    const last = rest.filter(runsForEachRow)
    const first = [...rest.filter((e) => !last.includes(e)), ...ofJoins]
    const inners = nested.semis.map((each) => semiInner(c, each, first))
    return joinWithSemis(c, members, first, inners).map((path) => filtered(c, path, last))
  }
  let alone: Path[] | undefined
  const member: Member = {
    relations: inside,
    needs: NONE,
    lookups: 'costly',
    paths: (conditions, reachable, slots) =>
      conditions.length === 0 && reachable.size === 0
        ? (alone ??= whole(semi))
        : joinPool(c, members, [...pooled, ...conditions], [], reachable, slots),
  }
  return { join: semi.join, member, between, nullAware: semi.nullAware }
}
