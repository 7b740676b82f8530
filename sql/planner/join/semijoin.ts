/**
 * EXISTS and IN as joins: outer rows with a partner, or without one. They are joined after all else in FROM; or, where they ask
 * about one member alone, to that member before the others are. There the subquery may also lead:
 *
 *     WHERE customer IN (SELECT id FROM few)      the different ids of few, each looked up in the index on customer
 */

import { hasByteEquality } from '../../catalog/types/collations.ts'
import { commonCollation } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import type { FromItem } from '../../plan/query.ts'
import { withoutTextLabel } from '../../plan/walk.ts'
import { relationsIn } from '../conditions.ts'
import { COST } from '../estimate.ts'
import { costOf, type Path, pathOf, projected, rowsOf } from '../path.ts'
import { isRepeatable } from '../repeatable.ts'
import { groupCount } from '../select/grouping.ts'
import { alikeKeys } from './alike-keys.ts'
import {
  cheapest,
  filtered,
  hashKeys,
  hasLargeTable,
  isKept,
  type JoinContext,
  joinPair,
  type Member,
  NONE,
  noSlots,
  union,
  within,
} from './join-pair.ts'

/** A semi- or antijoin that came from EXISTS or IN in WHERE. */
export interface SemiJoin {
  readonly join: 'semi' | 'anti'
  readonly inner: FromItem[]
  /** All conditions between and inside. */
  readonly on: readonly Expression[]
  /** `on` once more, with those of its EXISTS and IN as joins that ask about its own rows alone. */
  readonly nested?: { readonly semis: readonly SemiJoin[]; readonly on: readonly Expression[] }
  readonly nullAware: boolean
  /** It is joined not after all of FROM, but to this relation alone, or at INNER_JOINS (join.ts). */
  readonly place?: number
}

/** All of them that may read columns, `without` the conditions that an index has answered. */
export function partsOf(semis: readonly SemiJoin[], without: readonly Expression[]): unknown[] {
  const asked = (on: readonly Expression[]) => on.filter((e) => !without.includes(e))
  return semis.map(({ on, inner, nested }) => [
    asked(on),
    inner,
    nested && [asked(nested.on), partsOf(nested.semis, without)],
  ])
}

/** The same with its inside as a member. */
export interface SemiInner extends Pick<SemiJoin, 'join' | 'nullAware'> {
  readonly member: Member
  readonly between: readonly Expression[]
}

export function semiJoin(
  c: JoinContext,
  outer: Path,
  { member, between, join, nullAware }: SemiInner,
  available: ReadonlySet<number>,
  slotOf: (e: Expression) => Expression,
  ordered = false,
): Path {
  const path = joinPair(c, outer, member, between, join, available, slotOf, nullAware, ordered)
  return { ...path, relations: outer.relations }
}

/** The members, each joined with the subqueries that ask about it alone, and the other subqueries. Undefined: there are no such. */
export function semisFirst(c: JoinContext, members: readonly Member[], semis: readonly SemiInner[], isNeeded = false) {
  const { catalog, applies } = c.level.shared
  if (!isNeeded && (semis.length === 0 || !applies('semijoin-first') || !hasLargeTable(c))) return undefined
  const rest = new Set(semis)
  const joined = members.map((member) => {
    const own = [...rest].filter(
      (semi) =>
        member.needs.size === 0 &&
        semi.between.some((e) => reads(e, member.relations)) &&
        semi.between.every((e) => within(e, union(member.relations, semi.member.relations))) &&
        (isNeeded || isRepeatable(catalog, semi.between)),
    )
    for (const semi of own) rest.delete(semi)
    return own.length === 0 ? member : withSemis(c, member, own)
  })
  return rest.size === semis.length ? undefined : { members: joined, rest: [...rest] }
}

function withSemis(c: JoinContext, member: Member, semis: readonly SemiInner[]): Member {
  let known: { readonly conditions: readonly Expression[]; readonly paths: Path[] } | undefined
  const pathsFor = (conditions: readonly Expression[]): Path[] => {
    const paths = member.paths(conditions, NONE, noSlots)
    const joinAll = (from: Path, ordered: boolean, but?: SemiInner): Path =>
      semis.reduce((path, semi) => (semi === but ? path : semiJoin(c, path, semi, NONE, noSlots, ordered)), from)
    const own: Member = { ...member, paths: (more, ...outside) => member.paths([...conditions, ...more], ...outside) }
    return [
      joinAll(cheapest(paths), false),
      ...paths.filter((path) => isKept(c, path)).map((path) => joinAll(path, true)),
      ...semis.flatMap((semi) => ledBy(c, semi, own).map((path) => joinAll(path, false, semi))),
    ]
  }
  return {
    relations: member.relations,
    needs: NONE,
    lookups: 'costly',
    paths(conditions, available, slotOf) {
      if (!conditions.every((e) => within(e, member.relations))) {
        const found = cheapest(member.paths(conditions, available, slotOf))
        return [semis.reduce((path, semi) => semiJoin(c, path, semi, NONE, noSlots), found)]
      }
      if (known?.conditions !== conditions) known = { conditions, paths: pathsFor(conditions) }
      return known.paths
    },
  }
}

/** An inner join with the subquery's different keys. */
function ledBy(c: JoinContext, semi: SemiInner, member: Member): Path[] {
  const different = differentKeys(c, semi, member.relations)
  if (different === undefined) return []
  return [only(joinPair(c, different, member, semi.between, 'inner', NONE, noSlots, false, true), member.relations)]
}

function only(path: Path, relations: ReadonlySet<number>): Path {
  const entries = path.layout.entries.filter((e) => within(e, relations))
  return { ...projected(path, entries), relations }
}

/** Of making a million pairs. */
const MANY_PAIRS_COST = 10_000

/**
 * Where only a subquery connects two members, its different keys become a member between them: else all pairs would be made first.
 * So too where the `plain` way is very long, as when members share only their tenant. `join` plans a pool.
 */
export function linkedBySemis(
  c: JoinContext,
  members: readonly Member[],
  pooled: readonly Expression[],
  semis: readonly SemiInner[],
  plain: Path,
  join: (members: readonly Member[], conditions: readonly Expression[], rest: readonly SemiInner[]) => Path[],
): Path[] {
  const { catalog, applies } = c.level.shared
  if (semis.length === 0 || members.length < 2 || !applies('semijoin-first')) return []
  const all = new Set(members.flatMap(({ relations }) => [...relations]))
  const groups = connectedGroups(c, members, costOf(plain) < MANY_PAIRS_COST ? pooled : [])
  const links = semis.flatMap((semi) => {
    const isLink = groups.filter((group) => semi.between.some((e) => reads(e, group))).length > 1
    const keys = isLink && isRepeatable(catalog, [semi.between, pooled]) ? differentKeys(c, semi, all) : undefined
    if (keys === undefined) return []
    const paths: Member['paths'] = (conditions, _, slotOf) => [filtered(c, keys, conditions, slotOf)]
    return [{ semi, member: { relations: keys.relations, needs: NONE, lookups: 'none', paths } satisfies Member }]
  })
  if (links.length === 0) return []
  return join(
    [...members, ...links.map(({ member }) => member)],
    [...pooled, ...links.flatMap(({ semi }) => semi.between)],
    semis.filter((semi) => !links.some((link) => link.semi === semi)),
  ).map((path) => ({ ...only(path, all), order: [] }))
}

const reads = (e: Expression, relations: ReadonlySet<number>): boolean =>
  [...relationsIn(e)].some((relation) => relations.has(relation))

/** The members' relations, together where equalities join them. */
function connectedGroups(c: JoinContext, members: readonly Member[], conditions: readonly Expression[]) {
  let groups = members.map(({ relations }) => relations)
  for (const e of conditions) {
    const joined = alikeKeys(c.level.shared.catalog, e) === undefined ? [] : groups.filter((group) => reads(e, group))
    if (joined.length > 1)
      groups = [...groups.filter((group) => !joined.includes(group)), joined.reduce((a, b) => union(a, b))]
  }
  return groups
}

/** Undefined: more than keys is asked of the subquery. */
function differentKeys(
  c: JoinContext,
  { join, member: inner, between }: SemiInner,
  outer: ReadonlySet<number>,
): Path | undefined {
  const keys = hashKeys(c, between, outer, inner.relations)
  if (join !== 'semi' || keys.rest.length > 0) return undefined
  const columns = keys.inner.map(withoutTextLabel)
  // Keys must differ for the join just when they do for their own columns.
  const isPlain = (column: Expression, at: number): boolean =>
    column.kind === 'var' &&
    [[column], [keys.inner[at]!, keys.outer[at]!]].every((all) =>
      hasByteEquality(c.level.shared.catalog, commonCollation(all)),
    )
  if (!columns.every(isPlain)) return undefined
  const rows = cheapest(inner.paths([], NONE, noSlots))
  const node = {
    kind: 'aggregate',
    strategy: 'hash',
    input: rows.plan,
    keys: columns.map((column) => c.level.lower(column, rows.layout)),
    sets: undefined,
    aggregates: [],
    groupings: [],
  } as const
  const cost = costOf(rows) + rowsOf(rows) * COST.row
  // Without statistics the number of groups is a guess: the lookups must pay even if no two keys are the same.
  const count = columns.every((column) => c.estimator.isKnown(column, c.relations))
    ? groupCount(c, columns, rowsOf(rows))
    : rowsOf(rows)
  return pathOf(node, columns, count, cost, cost, inner.relations)
}
