/**
 * The order of inner joins: by dynamic programming over subsets up to DP_RELATIONS members, else greedily.
 */
import { invariant } from '../../../storage/keys/invariant.ts'
import type { Expression } from '../../plan/expression.ts'
import { relationsIn } from '../conditions.ts'
import { costOf, type Path, rowsOf } from '../path.ts'
import { type EqualColumns, equalColumns, equalityBetween } from './equal-columns.ts'
import {
  cheapest,
  hasLargeTable,
  isKept,
  type JoinContext,
  type JoinOption,
  joinOption,
  type Member,
} from './join-pair.ts'
import { hasLateralEffects } from './laterals.ts'

/** Sets of members are bits of one number. */
export const POOL_MEMBERS_MAX = 28
const COST_TIE = 1e-9 // costs nearer to each other than this are the same
const DETOUR = 10 // a join that costs so many times its scans may have begun at the wrong end
const OTHER_STARTS = 4
const DP_RELATIONS = 9 // subsets to look at double with each; above it the order is found greedily

/** From the smallest member on, the smallest of those that a condition joins to what stands before; needs are met by then. */
export function connectedFirst(
  members: readonly Member[],
  conditions: readonly Expression[],
  rows: (member: Member) => number,
): Member[] {
  const bySize = members.map((member) => ({ member, rows: rows(member) })).sort((a, b) => a.rows - b.rows)
  const sets = conditions.map((e) => [...relationsIn(e)])
  const inside = new Set<number>()
  const pooled = new Set(members.flatMap((member) => [...member.relations]))
  const isReady = ({ needs }: Member): boolean => [...needs].every((each) => inside.has(each) || !pooled.has(each))
  // A condition that waits for yet other members joins nothing.
  const isJoined = ({ relations }: Member): boolean =>
    sets.some(
      (set) =>
        set.every((each) => inside.has(each) || relations.has(each) || !pooled.has(each)) &&
        set.some((each) => inside.has(each)) &&
        set.some((each) => relations.has(each)),
    )
  const ordered: Member[] = []
  while (bySize.length > 0) {
    const joined = bySize.findIndex(({ member }) => isReady(member) && isJoined(member))
    const next = joined === -1 ? bySize.findIndex(({ member }) => isReady(member)) : joined
    invariant(next !== -1, 'a LATERAL reference cannot be met')
    const { member } = bySize[next]!
    bySize.splice(next, 1)
    ordered.push(member)
    for (const relation of member.relations) inside.add(relation)
  }
  return ordered
}

/** Paths of a pool of two members or more: the cheapest order found, and those that keep an order of use above. */
export function orderedPaths(pool: Pool): Path[] {
  const written = pool.members.length <= DP_RELATIONS ? bySubsets(pool, isConnected) : greedily(pool)
  // Chains of equalities allow many more orders, which would take longer to try than a short join takes to run.
  const triesChains = pool.chains.length > 0 && pool.c.level.mayPlanAgain(written.plan)
  return [triesChains ? cheapest([written, bySubsets(pool, isChained)]) : written, ...orderKeeping(pool)]
}

/** A pool with its conditions as sets of members: bit i stands for member i. */
export interface Pool {
  readonly c: JoinContext
  readonly members: readonly PoolMember[]
  readonly conditions: readonly { readonly e: Expression; readonly set: number }[]
  readonly chains: readonly EqualColumns[]
  readonly available: ReadonlySet<number>
  readonly slotOf: (e: Expression) => Expression
}
/** A member with its own conditions inside, and what it needs as a set of members. */
interface PoolMember extends Member {
  readonly bit: number
  readonly neededBits: number
}

export function poolOf(
  c: JoinContext,
  members: readonly Member[],
  conditions: readonly Expression[],
  own: (member: Member) => Expression[],
  available: ReadonlySet<number>,
  slotOf: (e: Expression) => Expression,
): Pool {
  const bitOf = new Map<number, number>()
  members.forEach((member, i) => {
    for (const relation of member.relations) bitOf.set(relation, 1 << i)
  })
  const bitsOf = (relations: ReadonlySet<number>): number => {
    let set = 0
    for (const relation of relations) if (!available.has(relation)) set |= bitOf.get(relation) ?? 0
    return set
  }
  const triesChains =
    members.length > 2 &&
    members.length <= DP_RELATIONS &&
    c.level.shared.applies('join-equal-columns') &&
    hasLargeTable(c)
  return {
    c,
    chains: triesChains ? equalColumns(c, conditions, (column) => bitsOf(relationsIn(column))) : [],
    available,
    slotOf,
    members: members.map((member, i): PoolMember => {
      const mine = own(member)
      return {
        ...member,
        bit: 1 << i,
        neededBits: bitsOf(member.needs) | bitsOf(pairedWriter(c, member, members, conditions)?.relations ?? new Set()),
        paths: (more, reachable, slots) =>
          member.paths(more.length === 0 ? mine : [...mine, ...more], reachable, slots),
        inner: new Map(),
      }
    }),
    conditions: conditions
      .map((e) => ({ e, set: bitsOf(relationsIn(e)) }))
      .filter(({ set }) => (set & (set - 1)) !== 0),
  }
}

/**
 * A LATERAL that may write runs once for each row that it reads, not again for each element of a list that its answers are paired with:
 *
 *     FROM batches b, unnest(b.tasks) WITH ORDINALITY t, send(b.messages) WITH ORDINALITY s WHERE t.ordinality = s.ordinality
 *
 * Gives the member that comes before such a list for this reason. An empty list spares no write then, as in PostgreSQL's
 * merge join. So it is only for lists that are paired by their places, and have no conditions of their own.
 */
export function pairedWriter(
  c: JoinContext,
  list: Member,
  members: readonly Member[],
  conditions: readonly Expression[],
): Member | undefined {
  const hasEffects = ({ relations }: Member) => hasLateralEffects(c.level.shared.catalog, c.relations, relations)
  if (list.needs.size === 0 || [...list.relations].some((at) => c.relations[at]!.kind !== 'function')) return undefined
  const reads = (e: Expression, { relations }: Member): boolean => [...relationsIn(e)].some((at) => relations.has(at))
  const asked = conditions.filter((e) => reads(e, list))
  if (asked.length === 0 || hasEffects(list)) return undefined
  return members.find(
    (member) =>
      member !== list &&
      [...member.needs].every((at) => list.needs.has(at)) &&
      asked.every((e) => reads(e, member)) &&
      asked.some((e) => pairsByPlace(c, e)) &&
      hasEffects(member),
  )
}

function pairsByPlace({ level, relations }: JoinContext, e: Expression): boolean {
  const isPlace = (side: Expression): boolean => {
    if (side.kind !== 'var' || side.level !== 0) return false
    const relation = relations[side.relation]!
    return relation.kind === 'function' && relation.ordinality && side.column === relation.columns.length
  }
  return e.kind === 'call' && level.shared.catalog.function(e.function)?.source === 'int8eq' && e.args.every(isPlace)
}

/** The conditions that can be asked first when a member joins these others. */
function conditionsBetween(pool: Pool, path: Path, outer: number, bit: number): Expression[] {
  let found: Expression[] = []
  for (const { e, set } of pool.conditions) if ((set & bit) !== 0 && (set & ~(outer | bit)) === 0) found.push(e)
  for (const chain of pool.chains) {
    const equality = equalityBetween(chain, path, outer, bit)
    if (equality === undefined) continue
    found = found.filter((e) => e === equality || !chain.written.has(e))
    if (!chain.written.has(equality)) found.unshift(equality)
  }
  return found
}

/** What a member joined to others costs; the plan is made for the cheapest only. */
function bestJoin(pool: Pool, outer: Path, outerSet: number, member: PoolMember, ordered = false): JoinOption {
  const between = conditionsBetween(pool, outer, outerSet, member.bit)
  return joinOption(pool.c, outer, member, between, 'inner', pool.available, pool.slotOf, false, ordered)
}

/** All members joined to one whose rows come by distance, or in the order that is asked for, so that they go on doing so. */
function orderKeeping(pool: Pool): Path[] {
  return pool.members
    .filter((member) => member.neededBits === 0)
    .flatMap((member) => {
      const others = new Set(pool.members.filter((other) => other !== member))
      return member
        .paths([], pool.available, pool.slotOf)
        .filter((path) => isKept(pool.c, path))
        .map((path) => joinOthers(pool, path, member.bit, new Set(others), true))
    })
}

function bySubsets(pool: Pool, isJoined: typeof isConnected): Path {
  const { members } = pool
  const n = members.length
  const all = (1 << n) - 1
  const best: (Path | undefined)[] = new Array<Path | undefined>(1 << n)
  for (const member of members) {
    if (member.neededBits === 0) best[member.bit] = cheapest(member.paths([], pool.available, pool.slotOf))
  }
  // First only joins that some condition asks for; products where that leads nowhere.
  for (const products of [false, true]) {
    for (let set = 3; set <= all; set++) {
      if (best[set] !== undefined || (set & (set - 1)) === 0) continue
      let found: JoinOption | undefined
      // Of orders that cost the same FROM's own is kept: the last member is tried as the inner side first.
      for (let i = n - 1; i >= 0; i--) {
        const member = members[i]!
        if ((set & member.bit) === 0) continue
        const rest = set & ~member.bit
        const outer = best[rest]
        if (outer === undefined || (member.neededBits & ~rest) !== 0) continue
        if (!products && (member.neededBits & rest) === 0 && !isJoined(pool, rest, member.bit)) continue
        const option = bestJoin(pool, outer, rest, member)
        if (found === undefined || option.cost < found.cost * (1 - COST_TIE)) found = option
      }
      best[set] = found?.build()
    }
    if (best[all] !== undefined) break
  }
  const path = best[all]
  invariant(path !== undefined, 'every order of joins has an unmet LATERAL reference')
  return path
}

function isConnected(pool: Pool, outer: number, bit: number): boolean {
  for (const { set } of pool.conditions)
    if ((set & bit) !== 0 && (set & outer) !== 0 && (set & ~(outer | bit)) === 0) return true
  return false
}

/** The same, or by a chain of equalities. Not for a greedy search, which would join two tables by nothing but their tenant. */
const isChained = (pool: Pool, outer: number, bit: number): boolean =>
  isConnected(pool, outer, bit) ||
  pool.chains.some(({ links }) => links.some(({ fromBit, toBit }) => toBit === bit && (fromBit & outer) !== 0))

/**
 * From the smallest member on, each time the one that joins most cheaply; those without a condition last. That can lead into a product
 * which another beginning avoids: the largest are tried too, while the plan costs much more than reading all members.
 */
function greedily(pool: Pool): Path {
  const starts = pool.members
    .filter((member) => member.neededBits === 0)
    .map((member) => ({ member, path: cheapest(member.paths([], pool.available, pool.slotOf)) }))
    .sort((a, b) => rowsOf(a.path) - rowsOf(b.path))
  invariant(starts.length > 0, 'a LATERAL reference cannot be met')
  const from = ({ member, path }: (typeof starts)[number]): Path =>
    joinOthers(pool, path, member.bit, new Set(pool.members.filter((other) => other !== member)), false)
  const reading = starts.reduce((sum, { path }) => sum + costOf(path), 0)
  let best = from(starts.shift()!)
  for (const start of starts.slice(-OTHER_STARTS).reverse())
    if (costOf(best) > DETOUR * reading && pool.c.level.mayPlanAgain(best.plan)) best = cheapest([best, from(start)])
  return best
}

/** The cheapest of those that are left, one after the other. `ordered`: only by joins that keep the order of `start`. */
function joinOthers(pool: Pool, start: Path, startSet: number, left: Set<PoolMember>, ordered: boolean): Path {
  let path = start
  let inside = startSet
  while (left.size > 0) {
    let choice: { member: PoolMember; option: JoinOption; connected: boolean } | undefined
    for (const member of left) {
      if ((member.neededBits & ~inside) !== 0) continue
      const connected = member.neededBits !== 0 || isConnected(pool, inside, member.bit)
      if (choice?.connected === true && !connected) continue
      const option = bestJoin(pool, path, inside, member, ordered)
      if (choice === undefined || (connected && !choice.connected) || option.cost < choice.option.cost) {
        choice = { member, option, connected }
      }
    }
    invariant(choice !== undefined, 'a LATERAL reference cannot be met')
    path = choice.option.build()
    inside |= choice.member.bit
    left.delete(choice.member)
  }
  return path
}
