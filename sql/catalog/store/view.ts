/**
 * A catalog as a reader sees it: the descriptors of one database and of the cluster before PostgreSQL's own rows.
 * Immutable when published; CatalogEditor (editor.ts) is the same over a fork.
 */
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import { OID } from '../../types/oids.ts'
import { type CollationLocale, isByteOrder } from '../../types/text/collator.ts'
import type { Type } from '../../types/type.ts'
import type { Value } from '../../types/value.ts'
import * as builtin from '../builtin/builtin.ts'
import type {
  AggregateRow,
  CastRow,
  Catalog,
  CollationRow,
  CommentRow,
  DatabaseRow,
  DescriptorKind,
  EventTriggerRow,
  ExtensionRow,
  FunctionRow,
  NamespaceRow,
  OpclassRow,
  OperatorRow,
  OrderOperators,
  PublicationRow,
  RelationRow,
  RoleRow,
  TableStatistics,
  TypeRow,
  VirtualContext,
  VirtualLookup,
} from '../catalog.ts'
import { ExtensionHomes, extensionOf, type HomedKind, type HomedRow } from '../extensions/extension-home.ts'
import { type SystemGrants, withGrants } from '../privileges/system-grants.ts'
import { virtualRows, virtualSize } from '../system-tables/virtual.ts'
import { behaviourOf } from '../types/behaviours.ts'
import type { MapState } from './layered-map.ts'
import { commentName, nextVersion, type Objects, qualified, type Reference, type RowOf } from './objects.ts'
import { Premises } from './premises.ts'

/** What came after a snapshot: the entries of an index, by its storage id, or the beginning of a partition's detach. */
export type Unseen = number | `detach ${number} ${number}`

/** Copies of a template have the same oids. */
export const detachOf = (database: Oid, partition: Oid): Unseen => `detach ${database} ${partition}`

/** Where catalogs are published. */
export interface CatalogOrigin {
  /** The newest committed row, if it is in memory: this is asked in the middle of a read. */
  newestType(database: Oid, type: Oid): TypeRow | undefined
}

export class CatalogView implements Catalog {
  readonly databaseOid: Oid
  protected local: Objects
  protected shared: Objects
  readonly #version: number
  readonly #origin: CatalogOrigin | undefined
  readonly #unread: ReadonlySet<Unseen> | undefined
  #types = new Map<Oid, Type>()
  #btree = new Map<Oid, OrderOperators | undefined>()
  /** undefined: not looked for yet. */
  #homes: ExtensionHomes | undefined

  constructor(
    version: number,
    databaseOid: Oid,
    local: Objects,
    shared: Objects,
    origin?: CatalogOrigin,
    unread?: ReadonlySet<Unseen>,
  ) {
    this.#version = version
    this.#origin = origin
    this.#unread = unread
    this.databaseOid = databaseOid
    this.local = local
    this.shared = shared
  }

  /** What it is made of. */
  get objects(): { readonly local: Objects; readonly shared: Objects } {
    return { local: this.local, shared: this.shared }
  }

  /** The same for an older snapshot: plans do not read these indexes, and still read these partitions. */
  without(unread: ReadonlySet<Unseen>): CatalogView {
    const origin: CatalogOrigin = { newestType: (_, type) => this.newestType(type) }
    return new CatalogView(nextVersion(), this.databaseOid, this.local, this.shared, origin, unread)
  }

  steady(): CatalogView {
    return this
  }

  watching<T>(work: () => T): { readonly made: T; readonly holdsUnder: (other: Catalog) => boolean } {
    const { version } = this
    const [local, shared] = [new Premises(), new Premises()]
    const made = local.gather(this.local, () => shared.gather(this.shared, work))
    return {
      made,
      holdsUnder: CatalogView.#test(local, shared, version === this.version && this.#unread === undefined),
    }
  }
  /** Apart, so that the test does not keep this catalog alive. */
  static #test(local: Premises, shared: Premises, areComplete: boolean): (other: Catalog) => boolean {
    return (other) =>
      areComplete &&
      other instanceof CatalogView &&
      other.#unread === undefined &&
      local.holdIn(other.local) &&
      shared.holdIn(other.shared)
  }

  isLeftOut(partition: RelationRow): boolean {
    return partition.detaching === true && this.#unread?.has(detachOf(this.databaseOid, partition.oid)) !== true
  }

  get version(): number {
    return this.#version
  }

  get databaseName(): string {
    return this.database(this.databaseOid)?.name ?? ''
  }

  /** The view's objects have changed (editors): what was made from them is made again. */
  protected invalidate(kind: DescriptorKind): void {
    if (kind === 'type' || kind === 'relation') {
      this.#types = new Map()
      this.#btree = new Map()
    }
    if (kind === 'extension') {
      this.#homes = undefined
      this.#types = new Map()
      this.#btree = new Map()
    }
  }

  /** Where the extensions are that this database has. */
  get extensionHomes(): ExtensionHomes {
    this.#homes ??= new ExtensionHomes(this.local.all('extension'))
    return this.#homes
  }
  /** A built-in row as it is seen here; undefined when its extension is not there. */
  #seen<R extends HomedRow>(kind: HomedKind, row: R | undefined): R | undefined {
    if (row === undefined || extensionOf(kind, row.oid) === undefined) return row
    return this.extensionHomes.of(kind, row)
  }
  #allSeen<R extends HomedRow>(kind: HomedKind, rows: readonly R[]): readonly R[] {
    return rows.some((row) => extensionOf(kind, row.oid) !== undefined) ? this.extensionHomes.ofAll(kind, rows) : rows
  }
  *#eachSeen<R extends HomedRow>(kind: HomedKind, rows: Iterable<R>): Iterable<R> {
    for (const row of rows) {
      const seen = this.#seen(kind, row)
      if (seen !== undefined) yield seen
    }
  }

  namespace(wanted: Oid): NamespaceRow | undefined {
    return this.local.get('namespace', wanted) ?? builtinNamespace(builtin.namespaces.byOid(wanted))
  }
  namespaceByName(name: string): NamespaceRow | undefined {
    return this.local.named('namespace', name)[0] ?? builtinNamespace(builtin.namespaces.byName(name)[0])
  }
  namespaces(): Iterable<NamespaceRow> {
    return this.#both('namespace', withoutPublic())
  }

  relation(wanted: Oid): RelationRow | undefined {
    const row =
      this.local.get('relation', wanted) ?? this.#granted(this.#seen('relation', builtin.relations.byOid(wanted)))
    if (this.#unread === undefined || row?.index === undefined || !this.#unread.has(row.storageId)) return row
    return { ...row, index: { ...row.index, unread: true } }
  }
  relationByName(namespace: Oid, name: string): RelationRow | undefined {
    const own = this.local.named('relation', qualified(namespace, name))[0]
    return (
      own ??
      this.#granted(
        this.#allSeen('relation', builtin.relations.byName(name)).find((row) => row.namespace === namespace),
      )
    )
  }
  relations(): Iterable<RelationRow> {
    const grants = new Map(Array.from(this.local.all('system-grants'), (row) => [row.oid, row]))
    const seen = this.#eachSeen('relation', builtin.relations.all())
    return this.#both(
      'relation',
      grants.size === 0 ? seen : Array.from(seen, (row) => withGrants(row, grants.get(row.oid))),
    )
  }
  #granted(row: RelationRow | undefined): RelationRow | undefined {
    return row && withGrants(row, this.local.get('system-grants', row.oid))
  }
  get hasRowSecurity(): boolean {
    return this.local.securedTables > 0
  }
  referencing(table: Oid): readonly Reference[] {
    return this.local.referencing(table)
  }
  children(parent: Oid): readonly RelationRow[] {
    return this.local.children(parent)
  }

  type(wanted: Oid): Type {
    this.local.listener?.('get', 'type', wanted)
    let type = this.#types.get(wanted)
    if (type === undefined) {
      type = behaviourOf(wanted, this)
      this.#types.set(wanted, type)
    }
    return type
  }
  typeRow(wanted: Oid): TypeRow | undefined {
    return this.local.get('type', wanted) ?? this.#seen('type', builtin.types.byOid(wanted))
  }
  newestType(wanted: Oid): TypeRow | undefined {
    return this.#origin?.newestType(this.databaseOid, wanted)
  }
  typeByName(namespace: Oid, name: string): TypeRow | undefined {
    const own = this.local.named('type', qualified(namespace, name))[0]
    return own ?? this.#allSeen('type', builtin.types.byName(name)).find((row) => row.namespace === namespace)
  }
  types(): Iterable<TypeRow> {
    return this.#both('type', this.#eachSeen('type', builtin.types.all()))
  }

  function(wanted: Oid): FunctionRow | undefined {
    return this.local.get('function', wanted) ?? this.#seen('function', builtin.functions.byOid(wanted))
  }
  functionsByName(name: string): readonly FunctionRow[] {
    return this.#named('function', name, this.#allSeen('function', builtin.functions.byName(name)))
  }
  functions(): Iterable<FunctionRow> {
    return this.#both('function', this.#eachSeen('function', builtin.functions.all()))
  }
  aggregate(fn: Oid): AggregateRow | undefined {
    const own = this.local.get('function', fn)
    const definition = own?.aggregate
    if (own === undefined || definition === undefined) return builtin.aggregate(fn)
    const { kind, directArgs, sortOperator = oid(0) } = definition
    return { function: fn, kind, directArgs, sortOperator, signature: own.name, definition }
  }

  operator(wanted: Oid): OperatorRow | undefined {
    return this.local.get('operator', wanted) ?? this.#seen('operator', builtin.operators.byOid(wanted))
  }
  operatorsByName(name: string): readonly OperatorRow[] {
    return this.#named('operator', name, this.#allSeen('operator', builtin.operators.byName(name)))
  }
  cast(source: Oid, target: Oid): CastRow | undefined {
    return this.local.named('cast', `${source} ${target}`)[0] ?? builtin.cast(source, target)
  }
  ownCast(wanted: Oid): CastRow | undefined {
    return this.local.get('cast', wanted)
  }

  btree(type: Oid): OrderOperators | undefined {
    this.local.listener?.('get', 'type', type)
    if (this.#btree.has(type)) return this.#btree.get(type)
    const found = this.#findBtree(type)
    this.#btree.set(type, found)
    return found
  }
  #findBtree(type: Oid): OrderOperators | undefined {
    const opclass = this.defaultOpclass('btree', type)
    if (opclass === undefined) return undefined
    const { family, inputType } = opclass
    const [lt, le, eq, ge, gt] = [1, 2, 3, 4, 5].map((strategy) =>
      builtin.familyOperator(family, inputType, inputType, strategy),
    )
    if (lt === undefined || le === undefined || eq === undefined || ge === undefined || gt === undefined)
      return undefined
    return { family, opclass: opclass.oid, lt, le, eq, ge, gt }
  }
  btreeStrategy(operator: Oid): { readonly strategy: 1 | 2 | 3 | 4 | 5; readonly family: Oid } | undefined {
    const member = builtin.btreeMember(operator)
    return member === undefined ? undefined : { strategy: member.strategy as 1 | 2 | 3 | 4 | 5, family: member.family }
  }

  isOrderingOperator(family: Oid, operator: Oid): boolean {
    return builtin.orderingOperators(family).includes(operator)
  }

  familyStrategy(family: Oid, operator: Oid): number | undefined {
    return builtin.familyStrategy(family, operator)
  }

  hashFunction(opclass: Oid): Oid | undefined {
    const row = this.opclass(opclass)
    return row && builtin.hashFunction(row.family, row.inputType)
  }

  opclass(wanted: Oid): OpclassRow | undefined {
    return this.#seen('opclass', builtin.opclasses.byOid(wanted))
  }
  opclassByName(method: string, namespace: Oid | undefined, name: string): OpclassRow | undefined {
    return this.#allSeen('opclass', builtin.opclasses.byName(name)).find(
      (row) => row.method === method && (namespace === undefined || row.namespace === namespace),
    )
  }
  /** PostgreSQL's GetDefaultOpClass: the type's own, else one it is binary-coercible to. */
  defaultOpclass(method: string, type: Oid): OpclassRow | undefined {
    const base = this.baseType(type)
    let coercible: OpclassRow | undefined
    for (const row of this.#eachSeen('opclass', builtin.opclasses.all())) {
      if (!row.isDefault || row.method !== method) continue
      if (row.inputType === base) return row
      if (this.binaryCoercible(base, row.inputType)) {
        const preferred = this.typeRow(row.inputType)?.preferred === true
        if (coercible === undefined || preferred) coercible = row
      }
    }
    return coercible
  }

  distanceOperator(opclass: Oid): OperatorRow | undefined {
    const row = this.opclass(opclass)
    const operator = row === undefined ? undefined : builtin.orderingOperators(row.family)[0]
    return operator === undefined ? undefined : this.operator(operator)
  }

  /** A domain's base type; any other type is its own. */
  baseType(type: Oid): Oid {
    for (let row = this.typeRow(type); row?.kind === 'd'; row = this.typeRow(type)) type = row.baseType
    return type
  }

  /** A value of the one type is one of the other as it stands (PostgreSQL's IsBinaryCoercible). */
  binaryCoercible(source: Oid, target: Oid): boolean {
    if (source === target || target === OID.any || target === OID.anyelement || target === OID.anycompatible)
      return true
    const base = this.baseType(source)
    if (base === target) return true
    const row = this.typeRow(base)
    if (row === undefined) return false
    if (target === OID.anyarray || target === OID.anycompatiblearray) return row.isArray
    if (target === OID.anyenum) return row.kind === 'e'
    if (target === OID.anyrange || target === OID.anycompatiblerange) return row.kind === 'r'
    if (target === OID.anymultirange || target === OID.anycompatiblemultirange) return row.kind === 'm'
    if (target === OID.record) return row.kind === 'c'
    if (target === OID.recordArray) return row.isArray && this.typeRow(row.element)?.kind === 'c'
    const cast = this.cast(base, target)
    return cast?.method === 'b' && cast.context === 'i'
  }

  collation(wanted: Oid): CollationRow | undefined {
    return this.local.get('collation', wanted) ?? builtin.collations.byOid(wanted)
  }
  get defaultLocale(): CollationLocale | undefined {
    const locale = this.database(this.databaseOid)?.locale
    return locale === undefined || (locale.provider === 'c' && isByteOrder(locale.name)) ? undefined : locale
  }
  collationByName(namespace: Oid, name: string): CollationRow | undefined {
    const own = this.local.named('collation', qualified(namespace, name))[0]
    return own ?? builtin.collations.byName(name).find((row) => row.namespace === namespace)
  }

  role(wanted: Oid): RoleRow | undefined {
    return this.shared.get('role', wanted)
  }
  roleByName(name: string): RoleRow | undefined {
    return this.shared.named('role', name)[0]
  }
  roles(): Iterable<RoleRow> {
    return this.shared.all('role')
  }
  sharedGrants(): Iterable<SystemGrants> {
    return this.shared.all('shared-grants')
  }
  database(wanted: Oid): DatabaseRow | undefined {
    return this.shared.get('database', wanted)
  }
  databaseByName(name: string): DatabaseRow | undefined {
    return this.shared.named('database', name)[0]
  }
  databases(): Iterable<DatabaseRow> {
    return this.shared.all('database')
  }
  eventTriggers(): Iterable<EventTriggerRow> {
    return this.local.all('event-trigger')
  }
  publications(): Iterable<PublicationRow> {
    return this.local.all('publication')
  }
  extensions(): Iterable<ExtensionRow> {
    return [...this.local.all('extension'), ...builtin.extensions()]
  }

  /** With an empty text where a built-in comment was taken away. */
  ownComment(classOid: Oid, object: Oid, subobject: number): CommentRow | undefined {
    const name = commentName(classOid, object, subobject)
    return this.local.named('comment', name)[0] ?? this.shared.named('comment', name)[0]
  }
  comment(classOid: Oid, object: Oid, subobject: number): string | undefined {
    const own = this.ownComment(classOid, object, subobject)
    if (own === undefined && object >= FIRST_USER_OID) return undefined
    const text = own === undefined ? builtin.description(classOid, object, subobject) : own.text
    return text === '' ? undefined : text
  }
  comments(): readonly CommentRow[] {
    return [...this.shared.all('comment')].concat([...this.local.all('comment')])
  }
  statistics(table: Oid): TableStatistics | undefined {
    return this.local.get('statistics', table)
  }

  virtualRows(relation: Oid, context: VirtualContext, lookup?: VirtualLookup): Iterable<readonly Value[]> {
    return virtualRows(this, relation, context, lookup)
  }
  virtualSize(relation: Oid): number {
    return virtualSize(this, relation)
  }

  /** Descriptors of this database alone. */
  own<K extends DescriptorKind>(kind: K, wanted: Oid): RowOf[K] | undefined {
    return this.local.get(kind, wanted)
  }
  ownAll<K extends DescriptorKind>(kind: K): Iterable<RowOf[K]> {
    return this.local.all(kind)
  }
  ownIn<K extends 'relation' | 'type'>(kind: K, namespace: Oid, name: string): readonly RowOf[K][] {
    return this.local.named(kind, qualified(namespace, name))
  }
  ownState(kind: DescriptorKind): MapState<Oid> {
    return this.local.state(kind)
  }
  get ownHistory(): Pick<Objects, 'lastChange' | 'changesAfter'> {
    return this.local
  }
  ownCount(kind: DescriptorKind): number {
    return this.local.count(kind)
  }
  /** A descriptor of this oid stands before a built-in object. */
  isBuiltin(kind: DescriptorKind, wanted: Oid): boolean {
    return wanted < FIRST_USER_OID && BUILTIN[kind]?.(wanted) !== undefined
  }
  /** pg_am.oid by name. */
  accessMethod(name: string): Oid | undefined {
    for (const [method, methodName] of builtin.accessMethods()) if (methodName === name) return method
    return undefined
  }

  /** Descriptors first; a built-in row that a descriptor replaces is left out. */
  #both<K extends 'namespace' | 'relation' | 'type' | 'function' | 'operator'>(
    kind: K,
    own: Iterable<RowOf[K]>,
  ): Iterable<RowOf[K]> {
    return [...own].filter((row) => this.local.get(kind, row.oid) === undefined).concat([...this.local.all(kind)])
  }
  #named<K extends 'function' | 'operator'>(kind: K, name: string, own: readonly RowOf[K][]): readonly RowOf[K][] {
    const added = this.local.named(kind, name)
    if (added.length === 0) return own
    return [...own.filter((row) => this.local.get(kind, row.oid) === undefined), ...added]
  }
}

const FIRST_USER_OID = 16384
const BUILTIN: Partial<Record<DescriptorKind, (wanted: Oid) => unknown>> = {
  relation: (wanted) => builtin.relations.byOid(wanted),
  type: (wanted) => builtin.types.byOid(wanted),
  function: (wanted) => builtin.functions.byOid(wanted),
  operator: (wanted) => builtin.operators.byOid(wanted),
  namespace: (wanted) => builtin.namespaces.byOid(wanted),
  collation: (wanted) => builtin.collations.byOid(wanted),
}

/** `public` is a descriptor of each database: it can be dropped. */
const PUBLIC = oid(2200)
const builtinNamespace = (row: NamespaceRow | undefined): NamespaceRow | undefined =>
  row?.oid === PUBLIC ? undefined : row
function* withoutPublic(): Iterable<NamespaceRow> {
  for (const row of builtin.namespaces.all()) if (row.oid !== PUBLIC) yield row
}
