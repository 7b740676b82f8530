/**
 * What needs what, seen from what is needed: pg_depend the other way round, for DROP and ALTER. It is kept from one statement
 * to the next; only descriptors that have changed since are looked at again, so that dropping a column costs as much in a
 * database of a thousand tables as in one of ten.
 *
 *     catalog as this transaction sees it   ─ compare ─►   descriptors that are new or gone   ─►   their edges
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import { FIRST_USER_OID } from '../../catalog/builtin/bootstrap.ts'
import type { Descriptor } from '../../catalog/catalog.ts'
import { CLASS } from '../../catalog/classes.ts'
import { membersOf as extensionMembers } from '../../catalog/extensions/extension-home.ts'
import { changedKeys, type MapState } from '../../catalog/store/layered-map.ts'
import type { RowOf } from '../../catalog/store/objects.ts'
import type { CatalogView } from '../../catalog/store/view.ts'
import {
  DEPENDENT_KINDS,
  type Dependency,
  type DependentKind,
  needsOf,
  type ObjectAddress,
} from '../../catalog/system-tables/virtual-depend.ts'
import type { Ddl } from '../context.ts'

export interface Graph {
  /** By class and object: what depends on it or on a part of it. */
  readonly dependents: ReadonlyMap<string, readonly Dependency[]>
  /** What it is a part of. */
  readonly owners: ReadonlyMap<string, readonly ObjectAddress[]>
  /** What of a partitioned table it is the partition's share of. */
  readonly shares: ReadonlyMap<string, readonly ObjectAddress[]>
  /** A default's column. */
  readonly defaults: ReadonlyMap<Oid, ObjectAddress>
  /** The table of a constraint, trigger, policy, rule or statistics object. Unlike `findPart`, it outlasts changes of the catalog. */
  readonly holders: ReadonlyMap<Oid, Oid>
  /** How many descriptors have a column or an expression of a user's type. Not every such use is a dependency. */
  readonly typeUses: ReadonlyMap<Oid, number>
}

export const whole = (a: ObjectAddress): string => `${a.classOid} ${a.object}`
export const exact = (a: ObjectAddress): string => `${a.classOid} ${a.object} ${a.sub}`

/** As the statement's transaction sees the catalog. Valid until the session waits: others follow their own catalogs. */
export function dependencyGraph({ editor, session }: Ddl): Graph {
  const { catalogs } = session.server
  let ofStore = graphs.get(catalogs)
  if (ofStore === undefined) graphs.set(catalogs, (ofStore = new Map()))
  const graph = ofStore.get(editor.databaseOid) ?? new LiveGraph()
  // One that an error interrupts is not kept.
  ofStore.delete(editor.databaseOid)
  graph.follow(editor)
  ofStore.set(editor.databaseOid, graph)
  return graph
}
const graphs = new WeakMap<object, Map<Oid, LiveGraph>>()

/** Up to so many relations a graph is built in a few milliseconds. */
const FEW_RELATIONS = 100
/** Each look compares all of a transaction's changes again. */
const FEW_CHANGES = 200

/** Lets the graph grow with the schema, so that the first DROP after many CREATEs does not hold everyone up to build it. */
export function growGraph(ddl: Ddl): void {
  const { editor, session } = ddl
  const isThere = graphs.get(session.server.catalogs)?.has(editor.databaseOid) === true
  if (editor.changes.length <= FEW_CHANGES && (isThere || editor.ownCount('relation') <= FEW_RELATIONS))
    dependencyGraph(ddl)
}

interface Known {
  readonly row: Descriptor
  /** Another descriptor that its edges follow from. */
  readonly beside: Descriptor | undefined
  readonly edges: readonly Dependency[]
  readonly types: readonly Oid[]
}

class LiveGraph implements Graph {
  readonly dependents = new Map<string, Dependency[]>()
  readonly owners = new Map<string, ObjectAddress[]>()
  readonly shares = new Map<string, ObjectAddress[]>()
  readonly defaults = new Map<Oid, ObjectAddress>()
  readonly holders = new Map<Oid, Oid>()
  readonly typeUses = new Map<Oid, number>()
  readonly #known = new Map(DEPENDENT_KINDS.map((kind) => [kind, new Map<Oid, Known>()]))
  readonly #states = new Map<DependentKind, MapState<Oid>>()

  follow(view: CatalogView): void {
    const changed: {
      readonly kind: DependentKind
      readonly row: Descriptor
      readonly beside: Descriptor | undefined
    }[] = []
    // What is gone goes before what is new comes: both may be the same object.
    for (const [kind, oids] of this.#suspects(view)) {
      const ofKind = this.#known.get(kind)!
      for (const oid of oids) {
        const row = view.isBuiltin(kind, oid) ? undefined : view.own(kind, oid)
        const beside = row && besideOf(view, kind, row)
        const known = ofKind.get(oid)
        if (known?.row === row && known?.beside === beside) continue
        if (known !== undefined) this.#forget(known)
        ofKind.delete(oid)
        if (row !== undefined) changed.push({ kind, row, beside })
      }
    }
    for (const { kind, row, beside } of changed) {
      const known = { row, beside, edges: edgesOf(view, kind, row), types: [...typesUsedBy(row, new Set())] }
      this.#known.get(kind)!.set(row.oid, known)
      this.#learn(known)
    }
  }

  /** Descriptors that may have changed since the last call, and those whose edges follow from them. */
  #suspects(view: CatalogView): ReadonlyMap<DependentKind, ReadonlySet<Oid>> {
    const suspects = new Map<DependentKind, Set<Oid>>()
    for (const kind of DEPENDENT_KINDS) {
      const state = view.ownState(kind)
      suspects.set(kind, changedKeys(this.#states.get(kind), state))
      this.#states.set(kind, state)
    }
    const relations = suspects.get('relation')!
    for (const oid of relations) {
      const row = view.own('relation', oid)
      if (row === undefined) continue
      for (const index of row.indexes) relations.add(index)
      suspects.get('type')!.add(row.rowType)
    }
    for (const { oid } of view.ownAll('cast')) suspects.get('cast')!.add(oid)
    return suspects
  }

  #learn({ row, edges, types }: Known): void {
    for (const type of types) count(this.typeUses, type, 1)
    for (const edge of edges) {
      const { from, to, type } = edge
      if (from.classOid === CLASS.attrdef && !this.defaults.has(from.object)) this.defaults.set(from.object, to)
      add(this.dependents, whole(to), edge)
      if (type === 'i' || type === 'e') add(this.owners, exact(from), to)
      if (type === 'P') add(this.shares, exact(from), to)
    }
    for (const { oid } of partsOf(row)) this.holders.set(oid, row.oid)
  }

  #forget({ row, edges, types }: Known): void {
    for (const type of types) count(this.typeUses, type, -1)
    for (const edge of edges) {
      const { from, to, type } = edge
      if (from.classOid === CLASS.attrdef) this.defaults.delete(from.object)
      take(this.dependents, whole(to), edge)
      if (type === 'i' || type === 'e') take(this.owners, exact(from), to)
      if (type === 'P') take(this.shares, exact(from), to)
    }
    for (const { oid } of partsOf(row)) this.holders.delete(oid)
  }
}

function partsOf(row: Descriptor): readonly { readonly oid: Oid }[] {
  if (!('constraints' in row)) return []
  const { constraints, triggers = [], policies = [], rules = [], statisticsObjects = [] } = row
  return [...constraints, ...triggers, ...policies, ...rules, ...statisticsObjects]
}

function add<T>(lists: Map<string, T[]>, key: string, item: T): void {
  const list = lists.get(key)
  if (list === undefined) lists.set(key, [item])
  else list.push(item)
}

function take<T>(lists: Map<string, T[]>, key: string, item: T): void {
  const list = lists.get(key)
  if (list === undefined) return
  // The newest go first more often than the oldest.
  list.splice(list.lastIndexOf(item), 1)
  if (list.length === 0) lists.delete(key)
}

function count(counts: Map<Oid, number>, key: Oid, step: 1 | -1): void {
  const next = (counts.get(key) ?? 0) + step
  if (next === 0) counts.delete(key)
  else counts.set(key, next)
}

function typesUsedBy(tree: object, types: Set<Oid>): Set<Oid> {
  const { type } = tree as { type?: unknown }
  if (typeof type === 'number' && type >= FIRST_USER_OID) types.add(type as Oid)
  for (const each of Object.values(tree))
    if (typeof each === 'object' && each !== null && !ArrayBuffer.isView(each)) typesUsedBy(each, types)
  return types
}

/** An index's edges follow from its table's constraints too, those of a row type from what it is the type of. */
function besideOf(view: CatalogView, kind: DependentKind, row: Descriptor): Descriptor | undefined {
  if (kind === 'relation') {
    const { index } = row as RowOf['relation']
    return index === undefined ? undefined : view.own('relation', index.table)
  }
  if (kind === 'type') {
    const { relation } = row as RowOf['type']
    return relation === 0 ? undefined : view.own('relation', relation)
  }
  return kind === 'cast' ? view.own('type', (row as RowOf['cast']).source) : undefined
}

function edgesOf(view: CatalogView, kind: DependentKind, row: Descriptor): readonly Dependency[] {
  const edges = [...needsOf(view, kind, row as never)]
  if (kind === 'extension') edges.push(...membersOf(view, row as RowOf['extension']))
  return edges
}

/** What an extension brings is built in, but what needs it needs the extension. */
function* membersOf(view: CatalogView, extension: RowOf['extension']): Iterable<Dependency> {
  const to: ObjectAddress = { classOid: CLASS.extension, object: extension.oid, sub: 0 }
  for (const [classOid, object] of extensionMembers(extension.name)) {
    const address = { classOid, object, sub: 0 }
    yield { from: address, to, type: 'a' }
    const array = classOid === CLASS.type ? view.typeRow(object)?.array : undefined
    if (array !== undefined && array !== 0) yield { from: { ...address, object: array }, to: address, type: 'i' }
  }
}
