/**
 * Left joins are planned where they are written. Where that makes a long plan, two other places are tried for all of them:
 *
 *     a JOIN b LEFT JOIN c ON c.b = b.id JOIN d        first   a, (b LEFT JOIN c), d
 *                                                      last    (a, b, d) LEFT JOIN c
 *
 * The conditions of the inner joins join those of WHERE, and find their own way down.
 */

import type { Expression } from '../../plan/expression.ts'
import { joinOf } from '../../plan/joins.ts'
import { type FromItem, NO_RELATION } from '../../plan/query.ts'
import { conjuncts, inOrderOfWork, isVolatile, neverFails, relationsIn } from '../conditions.ts'
import { costOf, type Path } from '../path.ts'
import { plainConjuncts } from '../plain-conditions.ts'
import { relationsUnder } from '../recheck.ts'
import { isRepeatable } from '../repeatable.ts'
import { INNER_JOINS, needsOf, planFrom } from './join.ts'
import { cheapest, type JoinContext, within } from './join-pair.ts'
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
  if (parts.lefts.length === 0 || parts.kept.length + semis.length < 2 || !mayMove(c, parts, where, semis))
    return written
  if (!c.level.mayPlanAgain(best.plan)) return written
  const conditions = inOrderOfWork(where, parts.conditions)
  const others = [leftsFirst(parts, semis), leftsLast(parts, semis)].map((order) =>
    cheapest(planFrom(c, order.from, conditions, order.semis)),
  )
  return [...written, ...others.filter((path) => costOf(path) * GAIN_MIN < costOf(best))]
}

function takeApart(c: JoinContext, item: FromItem, parts: Parts): void {
  if (item.kind === 'relation') {
    if (item.relation !== NO_RELATION) parts.kept.push(item)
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

/** Nothing is lateral, and nothing that would see other rows than before can fail or tell. */
function mayMove(c: JoinContext, parts: Parts, where: readonly Expression[], semis: readonly SemiJoin[]): boolean {
  const { catalog } = c.level.shared
  const { kept, lefts, conditions } = parts
  const tables = setOf(kept)
  const isAtScan = (e: Expression): boolean => relationsIn(e).size <= 1 && within(e, tables) && !isVolatile(c.level, e)
  const between = semis.flatMap(({ on, inner }) => on.filter((e) => !within(e, setOf(inner))))
  const matches = lefts.flatMap(({ on, right }) => conjuncts(on).filter((e) => !within(e, setOf([right]))))
  return (
    kept.length > 0 &&
    [...kept, ...lefts, ...lefts.map(({ right }) => right)].every(
      (item) => needsOf(c, item, setOf([item])).size === 0,
    ) &&
    [...where, ...conditions].every((e) => isAtScan(e) || neverFails(catalog, e)) &&
    [...between, ...matches].every((e) => neverFails(catalog, e)) &&
    isRepeatable(
      catalog,
      [c.relations, kept, lefts.map(({ on, right }) => [on, right]), conditions, where, semis],
      true,
    )
  )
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
  const inner = { ...joinOf('inner', crossed(kept), { kind: 'relation', relation: NO_RELATION }, undefined), place }
  return {
    from: [lefts.reduce<FromItem>((left, join) => ({ ...join, left }), semis.some(isEarly) ? inner : crossed(kept))],
    semis: semis.map((semi) => (isEarly(semi) ? { ...semi, place } : semi)),
  }
}
