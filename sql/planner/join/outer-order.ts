/**
 * Left joins are planned where they are written. Where that makes a long plan, two other places are tried for all of them:
 *
 *     a JOIN b LEFT JOIN c ON c.b = b.id JOIN d        first   a, (b LEFT JOIN c), d
 *                                                      last    (a, b, d) LEFT JOIN c
 *
 * The conditions of the inner joins join those of WHERE, and find their own way down.
 */

import type { Expression } from '../../plan/expression.ts'
import { joinOf, NOTHING } from '../../plan/joins.ts'
import { type FromItem, NO_RELATION } from '../../plan/query.ts'
import { conjuncts, inOrderOfWork, isVolatile, rejectsNulls, relationsIn, takesAllRows } from '../conditions.ts'
import { costOf, type Path } from '../path.ts'
import { plainConjuncts } from '../plain-conditions.ts'
import { relationsUnder } from '../recheck.ts'
import { isRepeatable } from '../repeatable.ts'
import { INNER_JOINS, needsOf, planFrom } from './join.ts'
import { cheapest, isNearest, type JoinContext, within } from './join-pair.ts'
import type { SemiJoin } from './semijoin.ts'

type Join = FromItem & { kind: 'join' }

/** A shorter plan runs in less time than it takes to make two more. */
const LONG_COST = 5000
/** Estimates are rough, and the written order is often meant. */
const GAIN_MIN = 3

/** FROM taken apart along its inner joins and the kept sides of its left joins. */
interface Parts {
  readonly kept: FromItem[]
  readonly lefts: Join[]
  readonly conditions: Expression[]
}

export function planInBestOrder(
  c: JoinContext,
  from: readonly FromItem[],
  where: readonly Expression[],
  semis: readonly SemiJoin[],
): Path[] {
  const written = planFrom(c, from, where, semis)
  const best = cheapest(written)
  if (costOf(best) < LONG_COST || !c.level.shared.applies('move-left-joins')) return written
  const parts: Parts = { kept: [], lefts: [], conditions: [] }
  for (const item of from) takeApart(c, item, parts)
  if (parts.lefts.length === 0 || !mayMove(c, parts, where, semis)) return written
  const conditions = inOrderOfWork(where, parts.conditions)
  const hasOthers = parts.kept.length + semis.length > 1
  const lefts = askedFirst(
    c,
    parts.lefts.flatMap((join) => unnested(c, join)),
    conditions,
  )
  const isNew = hasOthers || lefts.some((join, at) => join !== parts.lefts[at])
  const orders = [
    ...(hasOthers && mayComeFirst(c, parts, conditions, semis) ? [leftsFirst(parts, semis)] : []),
    ...(isNew && mayComeLast(c, parts, conditions, semis) ? [leftsLast({ ...parts, lefts }, semis)] : []),
  ]
  if (orders.length === 0 || !c.level.mayPlanAgain(best.plan)) return written
  // A LATERAL that comes later runs no more often, whatever the estimates are worth.
  const gain = lefts.some(({ right }) => isLateral(c, right)) ? 1 : GAIN_MIN
  const others = orders.flatMap((order) => planFrom(c, order.from, conditions, order.semis))
  return [...written, ...others.filter((path) => costOf(path) * gain < costOf(best) && !isNearest(path))]
}

const asLeft = (item: FromItem): FromItem =>
  item.kind === 'join' && item.type === 'right' ? { ...item, type: 'left', left: item.right, right: item.left } : item

/** `a LEFT JOIN (b LEFT JOIN c)` is `a LEFT JOIN b LEFT JOIN c`, where a asks nothing of c, and a missing b finds no c. */
function unnested(c: JoinContext, join: Join): Join[] {
  const inner = asLeft(join.right)
  if (inner.kind !== 'join' || inner.type !== 'left' || inner.on === undefined) return [join]
  const [near, far] = [setOf([inner.left]), setOf([inner.right])]
  const isApart =
    ![inner, inner.right].some((item) => isLateral(c, item)) &&
    conjuncts(join.on).every((e) => ![...relationsIn(e)].some((at) => far.has(at))) &&
    rejectsNulls(c.level, inner.on, ({ relation }) => near.has(relation))
  return isApart ? [...unnested(c, { ...join, right: inner.left }), ...unnested(c, inner)] : [join]
}

/** Those whose rows a condition asks about, and those that they read, come before the others: only they can leave rows out. */
function askedFirst(c: JoinContext, lefts: readonly Join[], conditions: readonly Expression[]): Join[] {
  const read = new Set(conditions.flatMap((e) => [...relationsIn(e)]))
  const isRead = ({ right }: Join): boolean => relationsUnder(right).some((at) => read.has(at))
  for (const join of lefts.toReversed())
    if (isRead(join)) needsOf(c, { ...join, left: NOTHING }, setOf([join.right]), read)
  return [...lefts.filter(isRead), ...lefts.filter((join) => !isRead(join))]
}

function takeApart(c: JoinContext, item: FromItem, parts: Parts): void {
  if (item.kind === 'relation') {
    if (item.relation !== NO_RELATION) parts.kept.push(item)
  } else if (item.type === 'right') {
    takeApart(c, asLeft(item), parts)
  } else if (item.type === 'left') {
    takeApart(c, item.left, parts)
    parts.lefts.push(item)
  } else if (item.type === 'inner' && item.security !== true && item.place === undefined) {
    takeApart(c, item.left, parts)
    takeApart(c, item.right, parts)
    parts.conditions.push(...plainConjuncts(c.level.shared, item.on))
  } else parts.kept.push(item)
}

const setOf = (items: readonly FromItem[]): Set<number> => new Set(items.flatMap(relationsUnder))
const crossed = (items: readonly FromItem[]): FromItem => items.reduce((a, b) => joinOf('inner', a, b, undefined))

/** Nothing would tell how often it runs, and a left join reads only its own two sides. */
function mayMove(c: JoinContext, parts: Parts, where: readonly Expression[], semis: readonly SemiJoin[]): boolean {
  const { kept, lefts, conditions } = parts
  const all = [c.relations, kept, lefts.map(({ on, right }) => [on, right]), conditions, where, semis]
  return (
    kept.length > 0 &&
    ![...kept, ...lefts].some((item) => isLateral(c, item)) &&
    isRepeatable(c.level.shared.catalog, all, true)
  )
}

const isLateral = (c: JoinContext, item: FromItem): boolean => needsOf(c, item, setOf([item])).size > 0

/** In any order it sees the same rows, or none that it could fail for. */
const isSafe = (c: JoinContext, { kept }: Parts, e: Expression): boolean =>
  (relationsIn(e).size <= 1 && within(e, setOf(kept)) && !isVolatile(c.level, e)) ||
  takesAllRows(c.level.shared.catalog, e)

const areSafe = (c: JoinContext, semis: readonly SemiJoin[]): boolean =>
  semis.every(({ on, inner }) => on.every((e) => within(e, setOf(inner)) || takesAllRows(c.level.shared.catalog, e)))

/** The left joins would see rows that the inner ones have left out so far. */
const mayComeFirst = (
  c: JoinContext,
  parts: Parts,
  conditions: readonly Expression[],
  semis: readonly SemiJoin[],
): boolean =>
  conditions.every((e) => isSafe(c, parts, e)) &&
  areSafe(c, semis) &&
  parts.lefts.every(
    ({ on, right }) =>
      !isLateral(c, right) &&
      conjuncts(on).every((e) => within(e, setOf([right])) || takesAllRows(c.level.shared.catalog, e)),
  )

/** The left joins would see fewer rows. The others may see more, unless they are just two, and nothing is asked of a padded side. */
function mayComeLast(
  c: JoinContext,
  parts: Parts,
  conditions: readonly Expression[],
  semis: readonly SemiJoin[],
): boolean {
  const tables = setOf(parts.kept)
  const early = conditions.filter((e) => within(e, tables))
  const others = parts.kept.length + semis.length
  if (others === 1 || (others === 2 && early.length === conditions.length)) return true
  return early.every((e) => isSafe(c, parts, e)) && areSafe(c, semis)
}

/** Each right behind the items that its condition reads. */
function leftsFirst({ kept, lefts }: Parts, semis: readonly SemiJoin[]) {
  let from = kept
  for (const join of lefts) {
    const read = from.filter((item) => relationsUnder(item).some((at) => join.on && relationsIn(join.on).has(at)))
    const side = read.length > 0 ? read : from
    from = [{ ...join, left: crossed(side) }, ...from.filter((item) => !side.includes(item))]
  }
  return { from, semis }
}

/** After the inner joins, and after the semijoins that read no padded side. */
function leftsLast({ kept, lefts }: Parts, semis: readonly SemiJoin[]) {
  const place = INNER_JOINS
  const isEarly = (semi: SemiJoin): boolean =>
    semi.place === undefined && semi.on.every((e) => within(e, setOf([...kept, ...semi.inner])))
  const inner = { ...joinOf('inner', crossed(kept), NOTHING, undefined), place }
  return {
    from: [lefts.reduce<FromItem>((left, join) => ({ ...join, left }), semis.some(isEarly) ? inner : crossed(kept))],
    semis: semis.map((semi) => (isEarly(semi) ? { ...semi, place } : semi)),
  }
}
