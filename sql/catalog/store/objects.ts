/**
 * The descriptors of one database (or of the cluster: roles and databases), by oid and by name. A published Objects never
 * changes; an editor works on a fork, which copies a kind's maps (layered-map.ts) on the first change of that kind.
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import type {
  CastRow,
  CollationRow,
  CommentRow,
  ConstraintRow,
  DatabaseRow,
  DefaultAclRow,
  Descriptor,
  DescriptorKind,
  EventTriggerRow,
  ExtensionRow,
  FunctionRow,
  NamespaceRow,
  OperatorRow,
  PublicationRow,
  RelationRow,
  RoleRow,
  TableStatistics,
  TypeRow,
} from '../catalog.ts'
import type { ServerRow, UserMappingRow, WrapperRow } from '../descriptors/foreign.ts'
import { ageOf } from '../descriptors/key-triggers.ts'
import type { SystemGrants } from '../privileges/system-grants.ts'
import type { ConfigurationRow, DictionaryRow } from '../types/text-search.ts'
import { LayeredMap, type MapState } from './layered-map.ts'

export interface RowOf {
  namespace: NamespaceRow
  relation: RelationRow
  type: TypeRow
  function: FunctionRow
  role: RoleRow
  database: DatabaseRow
  comment: CommentRow
  extension: ExtensionRow
  statistics: TableStatistics
  cast: CastRow
  operator: OperatorRow
  collation: CollationRow
  'default-acl': DefaultAclRow
  'event-trigger': EventTriggerRow
  publication: PublicationRow
  'search-configuration': ConfigurationRow
  'search-dictionary': DictionaryRow
  'foreign-data-wrapper': WrapperRow
  'foreign-server': ServerRow
  'user-mapping': UserMappingRow
  'system-grants': SystemGrants
  'shared-grants': SystemGrants
}

/** How a descriptor is found other than by oid. */
export const NAME: { readonly [K in DescriptorKind]: (row: RowOf[K]) => string } = {
  namespace: (row) => row.name,
  relation: (row) => qualified(row.namespace, row.name),
  type: (row) => qualified(row.namespace, row.name),
  function: (row) => row.name,
  role: (row) => row.name,
  database: (row) => row.name,
  comment: (row) => commentName(row.classOid, row.object, row.subobject),
  extension: (row) => row.name,
  statistics: () => '',
  cast: (row) => `${row.source} ${row.target}`,
  operator: (row) => row.name,
  collation: (row) => qualified(row.namespace, row.name),
  'event-trigger': (row) => row.name,
  publication: (row) => row.name,
  'foreign-data-wrapper': (row) => qualified(row.namespace, row.name),
  'foreign-server': (row) => qualified(row.namespace, row.name),
  'user-mapping': (row) => `${row.server} ${row.role}`,
  'search-configuration': (row) => qualified(row.namespace, row.name),
  'search-dictionary': (row) => qualified(row.namespace, row.name),
  'default-acl': (row) => `${row.role} ${row.namespace} ${row.objects}`,
  'system-grants': (row) => row.name,
  'shared-grants': (row) => row.name,
}
export const DESCRIPTOR_KINDS = Object.keys(NAME) as readonly DescriptorKind[]

export const qualified = (namespace: Oid, name: string): string => `${namespace} ${name}`
export const commentName = (classOid: Oid, object: Oid, subobject: number): string =>
  `${classOid} ${object} ${subobject}`

export interface Reference {
  readonly table: RelationRow
  readonly constraint: ConstraintRow
}

interface KindMaps {
  readonly byOid: LayeredMap<Oid, Descriptor>
  readonly byName: LayeredMap<string, readonly Descriptor[]>
}

const NOTHING: readonly never[] = []

/** One `set`. By its identity it also stands for all that the objects held after it. */
export interface Change {
  readonly kind: DescriptorKind
  readonly oid: Oid
  /** The descriptor was there before, and still is. */
  readonly isReplacement: boolean
  /** The oids and names that may be answered otherwise since: its own, and those of its parents and of the tables that it refers to. */
  readonly keys: readonly (Oid | string)[]
}
const CHANGES_KEPT = 64

let versions = 1
/** Each version of a catalog, committed or not, has a number of its own in the process; later ones are greater. */
export const nextVersion = (): number => ++versions

export class Objects {
  #kinds: Record<DescriptorKind, KindMaps>
  #references: LayeredMap<Oid, readonly Reference[]>
  #secured = 0
  /** The latest, with those of the objects that these were forked from. */
  readonly #changes: Change[]
  #children: LayeredMap<Oid, readonly RelationRow[]>
  #ruled: LayeredMap<Oid, RelationRow>
  /** Kinds whose maps belong to this object alone. */
  readonly #own = new Set<DescriptorKind>()
  /** Hears each question but `count`, which only estimates ask (premises.ts). */
  listener: ((question: Asked[0], subject?: Asked[1], key?: Asked[2]) => void) | undefined = undefined

  constructor(from?: Objects) {
    this.#changes = from === undefined ? [] : [...from.#changes]
    if (from === undefined) {
      this.#kinds = Object.fromEntries(DESCRIPTOR_KINDS.map((kind) => [kind, emptyMaps()])) as Record<
        DescriptorKind,
        KindMaps
      >
      this.#references = new LayeredMap()
      this.#children = new LayeredMap()
      this.#ruled = new LayeredMap()
      for (const kind of DESCRIPTOR_KINDS) this.#own.add(kind)
    } else {
      this.#kinds = { ...from.#kinds }
      this.#references = from.#references
      this.#secured = from.#secured
      this.#children = from.#children
      this.#ruled = from.#ruled
    }
  }

  /** A copy that can be changed without changing this one. This one must not be changed afterwards. */
  fork(): Objects {
    return new Objects(this)
  }

  get<K extends DescriptorKind>(kind: K, oid: Oid): RowOf[K] | undefined {
    this.listener?.('get', kind, oid)
    return this.#kinds[kind].byOid.get(oid) as RowOf[K] | undefined
  }

  /** All of that name: one for most kinds, several for functions and operators. */
  named<K extends DescriptorKind>(kind: K, name: string): readonly RowOf[K][] {
    this.listener?.('named', kind, name)
    return (this.#kinds[kind].byName.get(name) ?? NOTHING) as readonly RowOf[K][]
  }

  all<K extends DescriptorKind>(kind: K): Iterable<RowOf[K]> {
    this.listener?.('all', kind)
    return this.#kinds[kind].byOid.values() as Iterable<RowOf[K]>
  }

  /** For finding out later which descriptors of a kind have changed. */
  state(kind: DescriptorKind): MapState<Oid> {
    return this.#kinds[kind].byOid.state()
  }

  get lastChange(): Change | undefined {
    return this.#changes.at(-1)
  }

  /** Undefined: it was too long ago, or of another fork; or a listener has to hear every question again. */
  changesAfter(change: Change | undefined): readonly Change[] | undefined {
    const at = change === undefined || this.listener !== undefined ? -1 : this.#changes.lastIndexOf(change)
    return at < 0 ? undefined : this.#changes.slice(at + 1)
  }

  count(kind: DescriptorKind): number {
    return this.#kinds[kind].byOid.size
  }

  /** How many tables have row-level security. */
  get securedTables(): number {
    this.listener?.('secured')
    return this.#secured
  }

  /** The relations that have rules. */
  ruled(): Iterable<RelationRow> {
    return this.#ruled.values()
  }

  referencing(table: Oid): readonly Reference[] {
    this.listener?.('referencing', table)
    return this.#references.get(table) ?? NOTHING
  }

  children(parent: Oid): readonly RelationRow[] {
    this.listener?.('children', parent)
    return this.#children.get(parent) ?? NOTHING
  }

  /** Puts a row, or takes it away (undefined). Returns what was there. */
  set<K extends DescriptorKind>(kind: K, oid: Oid, row: RowOf[K] | undefined): RowOf[K] | undefined {
    if (!this.#own.has(kind)) {
      const shared = this.#kinds[kind]
      this.#kinds[kind] = { byOid: new LayeredMap(shared.byOid), byName: new LayeredMap(shared.byName) }
      if (kind === 'relation') {
        this.#references = new LayeredMap(this.#references)
        this.#children = new LayeredMap(this.#children)
        this.#ruled = new LayeredMap(this.#ruled)
      }
      this.#own.add(kind)
    }
    const { byOid, byName } = this.#kinds[kind]
    const old = byOid.get(oid) as RowOf[K] | undefined
    const isReplacement = old !== undefined && row !== undefined
    const keys = [oid, ...keysOf(kind, old), ...keysOf(kind, row)]
    if (this.#changes.push({ kind, oid, isReplacement, keys }) > CHANGES_KEPT) this.#changes.shift()
    if (old !== undefined) {
      const name = NAME[kind](old)
      const rest = (byName.get(name) ?? NOTHING).filter((other) => other !== old)
      if (rest.length === 0) byName.delete(name)
      else byName.set(name, rest)
      if (kind === 'relation') this.#forget(old as RelationRow)
    }
    if (row === undefined) {
      byOid.delete(oid)
      return old
    }
    byOid.set(oid, row)
    const name = NAME[kind](row)
    byName.set(name, [...(byName.get(name) ?? NOTHING), row])
    if (kind === 'relation') this.#note(row as RelationRow)
    return old
  }

  #note(table: RelationRow): void {
    if (table.rowSecurity === true) this.#secured++
    if (table.rules !== undefined) this.#ruled.set(table.oid, table)
    for (const parent of table.parents ?? NOTHING) {
      const children = this.children(parent)
      this.#children.set(parent, children.toSpliced(children.findLastIndex(({ oid }) => oid < table.oid) + 1, 0, table))
    }
    for (const constraint of table.constraints) {
      if (constraint.foreignKey === undefined) continue
      const target = constraint.foreignKey.table
      const others = this.referencing(target)
      const at = others.findLastIndex((other) => ageOf(other.constraint) <= ageOf(constraint)) + 1
      this.#references.set(target, others.toSpliced(at, 0, { table, constraint }))
    }
  }

  #forget(table: RelationRow): void {
    if (table.rowSecurity === true) this.#secured--
    if (table.rules !== undefined) this.#ruled.delete(table.oid)
    for (const parent of table.parents ?? NOTHING) {
      const rest = this.children(parent).filter((each) => each !== table)
      if (rest.length === 0) this.#children.delete(parent)
      else this.#children.set(parent, rest)
    }
    for (const constraint of table.constraints) {
      if (constraint.foreignKey === undefined) continue
      const target = constraint.foreignKey.table
      const rest = this.referencing(target).filter((reference) => reference.table !== table)
      if (rest.length === 0) this.#references.delete(target)
      else this.#references.set(target, rest)
    }
  }
}

function keysOf<K extends DescriptorKind>(kind: K, row: RowOf[K] | undefined): readonly (Oid | string)[] {
  if (row === undefined) return NOTHING
  if (kind !== 'relation') return [NAME[kind](row)]
  const { parents = NOTHING, constraints } = row as RelationRow
  return [NAME[kind](row), ...parents, ...constraints.flatMap(({ foreignKey }) => foreignKey?.table ?? NOTHING)]
}

const emptyMaps = (): KindMaps => ({ byOid: new LayeredMap(), byName: new LayeredMap() })

export type Asked =
  | readonly ['get', DescriptorKind, Oid]
  | readonly ['named', DescriptorKind, string]
  | readonly ['all' | 'count', DescriptorKind]
  | readonly ['children' | 'referencing', Oid]
  | readonly ['secured']

export function lookUp(objects: Objects, asked: Asked): unknown {
  switch (asked[0]) {
    case 'get':
      return objects.get(asked[1], asked[2])
    case 'named':
      return objects.named(asked[1], asked[2])
    case 'all':
      return [...objects.all(asked[1])]
    case 'count':
      return objects.count(asked[1])
    case 'children':
      return objects.children(asked[1])
    case 'referencing':
      return objects.referencing(asked[1])
    case 'secured':
      return objects.securedTables
  }
}
