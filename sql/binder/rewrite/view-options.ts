/**
 * What a view's options promise its readers. security_invoker: what it reads is checked for who reads the view, not for its
 * owner. security_barrier: no condition from outside is asked of a row before the view's own, which OFFSET 0 sees to.
 * https://www.postgresql.org/docs/15/sql-createview.html
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import type { Query, Relation } from '../../plan/query.ts'
import { mapTree, nodesOf } from '../../plan/walk.ts'
import { OID } from '../../types/oids.ts'
import type { BindContext } from '../context.ts'

const TRUE = /^(t|tr|tru|true|y|ye|yes|on|1)$/i

const isSet = (view: RelationRow | undefined, option: string): boolean =>
  view?.options?.some((each) => each.startsWith(`${option}=`) && TRUE.test(each.slice(option.length + 1))) === true

const asksInvoker = (view: RelationRow | undefined): boolean => isSet(view, 'security_invoker')

/** Whose privileges a view's query needs: its owner's, or (undefined) those of whoever runs the statement. */
export const viewRole = (view: RelationRow | undefined): Oid | undefined =>
  view === undefined || asksInvoker(view) ? undefined : view.owner

/** The query of a view that is read: its privileges noted, its conditions kept before those around it. */
export function readThrough(b: BindContext, view: RelationRow, query: Query): Query {
  // PostgreSQL's own views read what they please.
  if (view.oid >= FIRST_USER_OID) wantInside(b, view, query)
  return fenced(view, query)
}

/** A stored view or policy: a view that it reads may have become a barrier since. */
export const withPresentBarriers = <T>(b: BindContext, tree: T): T =>
  mapTree(tree, (node) => {
    if (!('viewOid' in node) || node.viewOid === undefined) return node
    const inner = fenced(b.catalog.relation(node.viewOid), node.query)
    return inner === node.query ? node : { ...node, query: inner }
  })

export const isBarrier = (view: RelationRow | undefined): boolean => isSet(view, 'security_barrier')

const fenced = (view: RelationRow | undefined, query: Query): Query =>
  isBarrier(view) && query.offset === undefined
    ? { ...query, isBarrier: true, offset: { kind: 'const', value: 0, type: OID.int8, typmod: -1 } }
    : query

/** A barrier view's query without the OFFSET 0 that it has where another view reads it. */
export const unfenced = (view: RelationRow, query: Query): Query =>
  view.view !== undefined && 'query' in view.view ? { ...query, offset: view.view.query.offset } : query

/** For a change through the view, which takes its query apart: the tables stay under its owner's policies. Views in it have their own. */
export function withOwnersPolicies(view: RelationRow, query: Query): Query {
  const policiesOf = viewRole(view)
  const visit = (tree: unknown): unknown => {
    if (Array.isArray(tree)) return tree.map(visit)
    if (typeof tree !== 'object' || tree === null || Object.getPrototypeOf(tree) !== Object.prototype) return tree
    if (relationOf(tree) !== undefined) return 'viewOid' in tree ? tree : { ...tree, policiesOf }
    return Object.fromEntries(Object.entries(tree).map(([name, value]) => [name, visit(value)]))
  }
  return policiesOf === undefined ? query : (visit(query) as Query)
}

const FIRST_USER_OID = 16384

/**
 * SELECT on the tables and views that a view names, and UPDATE on those that it locks, for its owner or its invoker; then the same of
 * the views among them. A view for its invoker asks the one who runs the statement wherever it stands, inside another's view too.
 * `besides`: the relation of the query that is asked for elsewhere.
 */
export const wantInside = (b: BindContext, view: RelationRow, query: Query, besides?: Relation): void =>
  wantReads(b, viewRole(view), view.owner, query, besides)

/** The same of any query, for a role (undefined: whoever runs the statement). */
export function wantReads(b: BindContext, role: Oid | undefined, author: Oid, query: Query, besides?: Relation): void {
  const nested: (readonly [RelationRow, Query])[] = []
  const wanted = new Set<Oid>()
  const locked = new Set<Oid>()
  const visit = (tree: unknown): void => {
    if (typeof tree !== 'object' || tree === null || tree === besides) return
    if (Array.isArray(tree)) {
      for (const each of tree) visit(each)
      return
    }
    if (Object.getPrototypeOf(tree) !== Object.prototype) return
    const relation = relationOf(tree)
    if (relation !== undefined) wanted.add(relation)
    if ('viewOid' in tree && relation !== undefined) {
      const below = b.catalog.relation(relation)
      const inner = (tree as unknown as { query: Query }).query
      if (below !== undefined && below.oid >= FIRST_USER_OID) nested.push([below, inner])
      if (locksIn(inner) > 0 && locksIn(inner) > locksIn(below?.view)) locked.add(relation)
      return
    }
    const { rowLocks = [], relations } = tree as Partial<Query>
    for (const lock of rowLocks) locked.add(relationOf(relations![lock.relation]!)!)
    for (const value of Object.values(tree)) visit(value)
  }
  visit(query)
  for (const relation of wanted)
    b.viewAccesses.push({ role, author, relation, letters: locked.has(relation) ? 'rw' : 'r', query })
  for (const [below, inner] of nested) wantInside(b, below, inner)
}

/** A view that is locked from outside has more of them than its definition. */
const locksIn = (tree: unknown): number =>
  nodesOf(tree).reduce((sum, node) => sum + ('command' in node ? node.rowLocks.length : 0), 0)

/** The table or view that an entry of a query's relations stands for. */
export function relationOf(entry: object): Oid | undefined {
  const { kind, oid, viewOid, columns } = entry as Partial<Record<string, unknown>>
  if (columns === undefined) return undefined
  if (kind === 'table') return oid as Oid
  return kind === 'subquery' ? (viewOid as Oid | undefined) : undefined
}
