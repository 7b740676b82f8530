/**
 * The catalog of one transaction with DDL: the committed one with the transaction's changes on top, each also written
 * into the transaction, so that rollback, savepoints, locks and commit of DDL are those of any other write.
 *
 *     lockName (may wait) → rebase → put …          commit → CatalogStore.publish
 *
 * A change takes the lock of its descriptor's key and of its name. Both are asked for without waiting: where another has them
 * it throws Busy, and the statement may wait and begin anew. `lockName` waits for a concurrent CREATE of the same name before.
 *
 * A new index is the one change that several transactions may make to a table at once: it is kept as an addition to whatever the table
 * is by then, and the table's descriptor is written only at the commit. Likewise a role is amended: its attributes, each membership
 * and its settings are rows of their own in PostgreSQL, and who changes one does not wait for those who change another.
 */
import type { Key, Oid } from '../../../storage/keys/brand.ts'
import { catalogKey, statisticsKey } from '../../../storage/keys/map.ts'
import type { Txn, WaitPolicy } from '../../../storage/kv/kv.ts'
import { SqlError, sqlError } from '../../types/error.ts'
import type {
  CatalogEditor,
  CommentRow,
  Descriptor,
  DescriptorKind,
  RelationRow,
  RoleRow,
  TypeRow,
} from '../catalog.ts'
import { CLASS_OF, isShared, isSharedClass } from '../classes.ts'
import { refuseOfForeign } from '../descriptors/foreign.ts'
import { decodeDescriptor, encodeDescriptor } from './codec.ts'
import { commentName, NAME, nextVersion, type Objects, qualified, type RowOf } from './objects.ts'
import { type CatalogOrigin, CatalogView } from './view.ts'

export interface Change {
  readonly kind: DescriptorKind
  readonly oid: Oid
  row: Descriptor | undefined
  readonly shared: boolean
  /** Only this index is added to the table: `row` follows from `old`. */
  readonly addedIndex?: Oid | undefined
  /** Only this is done to the role: `row` follows from `old`. */
  readonly amend?: Amendment | undefined
  old: Descriptor | undefined
}

export type Amendment = (role: RoleRow) => RoleRow

/** What the editor needs of the store it came from. */
export interface EditorBase extends CatalogOrigin {
  /** The newest committed objects. */
  newest(database: Oid): { readonly version: number; readonly local: Objects; readonly shared: Objects }
  nextOid(): Oid
  nextStorageId(): number
}

/** Which names are unique, and PostgreSQL's index that says so. */
const UNIQUE: Partial<Record<DescriptorKind, { readonly index: string; readonly key: string }>> = {
  namespace: { index: 'pg_namespace_nspname_index', key: '(nspname)' },
  relation: { index: 'pg_class_relname_nsp_index', key: '(relname, relnamespace)' },
  type: { index: 'pg_type_typname_nsp_index', key: '(typname, typnamespace)' },
  role: { index: 'pg_authid_rolname_index', key: '(rolname)' },
  database: { index: 'pg_database_datname_index', key: '(datname)' },
  'event-trigger': { index: 'pg_event_trigger_evtname_index', key: '(evtname)' },
  publication: { index: 'pg_publication_pubname_index', key: '(pubname)' },
  'foreign-data-wrapper': { index: 'pg_foreign_data_wrapper_name_index', key: '(fdwname)' },
  'foreign-server': { index: 'pg_foreign_server_name_index', key: '(srvname)' },
  'search-configuration': { index: 'pg_ts_config_cfgname_index', key: '(cfgname, cfgnamespace)' },
  'search-dictionary': { index: 'pg_ts_dict_dictname_index', key: '(dictname, dictnamespace)' },
  extension: { index: 'pg_extension_name_index', key: '(extname)' },
  collation: { index: 'pg_collation_name_enc_nsp_index', key: '(collname, collencoding, collnamespace)' },
}

/** These are unique too, by more than a name. Who comes second begins anew, and so replaces or amends what the first has made. */
const IDENTITY: { readonly [K in DescriptorKind]?: (row: RowOf[K]) => string } = {
  function: ({ namespace, argTypes }) => `${namespace} ${argTypes}`,
  operator: ({ namespace, left, right }) => `${namespace} ${left} ${right}`,
  cast: () => '',
  comment: () => '',
  'default-acl': () => '',
  'user-mapping': () => '',
}

/** Another transaction is changing the same object, or has changed it since the statement looked at it. */
export class Busy extends SqlError {
  /** Until this transaction may change it. */
  readonly wait: () => Promise<unknown> | undefined
  constructor(code: '55P03' | '40001', message: string, lock: (policy: WaitPolicy) => ReturnType<Txn['lock']>) {
    super(code, message)
    this.wait = () => {
      const granted = lock('wait')
      return granted instanceof Promise ? granted : undefined
    }
  }
}

export class Editor extends CatalogView implements CatalogEditor {
  readonly #base: EditorBase
  readonly #txn: Txn
  readonly #changes: Change[] = []
  #committed: { readonly version: number; readonly local: Objects; readonly shared: Objects }
  #waiting: Promise<unknown>[] = []

  constructor(base: EditorBase, database: Oid, txn: Txn) {
    const committed = base.newest(database)
    super(committed.version, database, committed.local.fork(), committed.shared.fork(), base)
    this.#committed = committed
    this.#base = base
    this.#txn = txn
  }

  #version = nextVersion()
  /** Differs from every published version, every other editor's and this editor's earlier states. */
  override get version(): number {
    return this.#version
  }

  /** It shares this editor's objects, until the next change takes a fork of them. */
  #steady: CatalogView | undefined
  override steady(): CatalogView {
    return (this.#steady ??= new CatalogView(this.#version, this.databaseOid, this.local, this.shared, {
      newestType: (_, type) => this.newestType(type),
    }))
  }

  override newestType(wanted: Oid): TypeRow | undefined {
    return this.#isWritten('type', wanted) ? undefined : super.newestType(wanted)
  }

  get changes(): readonly Change[] {
    return this.#changes
  }
  get changed(): boolean {
    return this.#changes.length > 0
  }
  /** True while nobody else has published since this editor's base: its objects can be published as they are. */
  get current(): boolean {
    const newest = this.#base.newest(this.databaseOid)
    return newest.local === this.#committed.local && newest.shared === this.#committed.shared
  }
  nextOid(): Oid {
    return this.#base.nextOid()
  }
  nextStorageId(): number {
    return this.#base.nextStorageId()
  }

  put(kind: DescriptorKind, row: Descriptor): void {
    if (kind === 'comment') {
      this.#putComment(row as CommentRow)
      return
    }
    if (kind === 'relation') refuseOfForeign(this, row as RowOf['relation'])
    this.#change(kind, row.oid, row)
  }

  /** Adds an index to its table's list. `writeAddedIndexes` must come before the commit. */
  addIndex(table: Oid, index: Oid): void {
    this.rebase()
    refuseOfForeign(this, withIndexes(this.relation(table)!, [index]))
    if (this.#isWritten('relation', table)) {
      this.put('relation', withIndexes(this.relation(table)!, [index]))
      return
    }
    this.#granted((policy) => this.#txn.lockTarget(`descriptor ${table} ${this.databaseOid}`, 'row-exclusive', policy))
    const change: Change = {
      kind: 'relation',
      oid: table,
      row: undefined,
      shared: false,
      old: undefined,
      addedIndex: index,
    }
    this.#apply(change)
    this.#changes.push(change)
  }

  /** Changes a part of a role, by any name that tells it from the others. `writeAmendments` must come before the commit. */
  amendRole(oid: Oid, part: string, amend: Amendment): void {
    if (this.#isWritten('role', oid)) {
      this.put('role', amend(this.role(oid)!))
      return
    }
    const lock = (policy: WaitPolicy) => this.#txn.lockTarget(`role ${oid} ${part}`, 'exclusive', policy)
    this.#granted((policy) => this.#txn.lockTarget(`descriptor ${oid} 0`, 'row-exclusive', policy))
    this.#granted(lock)
    this.#requireAsSeen('role', oid, true, lock)
    const change: Change = { kind: 'role', oid, row: undefined, shared: true, old: undefined, amend }
    this.#apply(change)
    this.#changes.push(change)
  }

  /** As `writeAddedIndexes`. */
  async writeAmendments(wait: (lock: Promise<unknown>) => Promise<unknown>): Promise<void> {
    const amended = new Map<Oid, Amendment[]>()
    for (const { kind, oid, amend } of this.#changes) {
      if (amend !== undefined) amended.set(oid, [...(amended.get(oid) ?? []), amend])
      else if (kind === 'role') amended.delete(oid)
    }
    for (const [role, amendments] of [...amended].sort(([a], [b]) => a - b))
      await this.#rewrite<RoleRow>(catalogKey(0, CLASS_OF.role, role), wait, (newest) =>
        amendments.reduce((row, amend) => amend(row), newest),
      )
  }

  /** Whether this transaction has written the whole descriptor, and so has it to itself. */
  #isWritten(kind: DescriptorKind, oid: Oid): boolean {
    return this.#changes.some(
      (each) => each.oid === oid && each.kind === kind && each.addedIndex === undefined && each.amend === undefined,
    )
  }

  /** Waits only for others who are committing indexes of the same tables; in the order of the tables, so that none waits for ever. */
  async writeAddedIndexes(wait: (lock: Promise<unknown>) => Promise<unknown>): Promise<void> {
    const added = new Map<Oid, Oid[]>()
    for (const { kind, oid, addedIndex } of this.#changes) {
      if (addedIndex !== undefined) added.set(oid, [...(added.get(oid) ?? []), addedIndex])
      else if (kind === 'relation') added.delete(oid)
    }
    for (const [table, indexes] of [...added].sort(([a], [b]) => a - b))
      await this.#rewrite<RelationRow>(catalogKey(this.databaseOid, CLASS_OF.relation, table), wait, (newest) =>
        withIndexes(newest, indexes),
      )
  }

  async #rewrite<Row extends Descriptor>(
    key: Key,
    wait: (lock: Promise<unknown>) => Promise<unknown>,
    change: (newest: Row) => Row,
  ): Promise<void> {
    const granted = this.#txn.lock(key, 'no-key-update', 'wait')
    if (granted instanceof Promise) await wait(granted)
    const { buffer, start, end } = this.#txn.getNewest(key)!
    this.#txn.put(key, encodeDescriptor(change(decodeDescriptor(buffer.subarray(start, end)) as Row)))
  }

  /** Takes the object away with its comments and statistics. */
  remove(kind: DescriptorKind, oid: Oid): void {
    this.#change(kind, oid, undefined)
    if (kind === 'comment') return
    const classOid = CLASS_OF[kind]
    for (const comment of this.comments()) {
      if (comment.classOid === classOid && comment.object === oid)
        this.#change('comment', comment.oid, undefined, comment)
    }
    if (kind === 'relation' && this.statistics(oid) !== undefined) this.#change('statistics', oid, undefined)
  }

  /** One comment an object: another one takes its place; an empty text takes it away (and hides a built-in object's). */
  #putComment(row: CommentRow): void {
    const objects = isSharedClass(row.classOid) ? this.shared : this.local
    const before = objects.named('comment', commentName(row.classOid, row.object, row.subobject))[0]
    if (before !== undefined) this.#change('comment', before.oid, undefined, before)
    if (row.text !== '' || this.comment(row.classOid, row.object, row.subobject) !== undefined)
      this.#change('comment', row.oid, row)
  }

  #change(kind: DescriptorKind, oid: Oid, row: Descriptor | undefined, old?: Descriptor): void {
    const comment = (row ?? old) as CommentRow | undefined
    const shared = isShared(kind) || (kind === 'comment' && comment !== undefined && isSharedClass(comment.classOid))
    const database = shared ? 0 : this.databaseOid
    const key = kind === 'statistics' ? statisticsKey(database, oid) : catalogKey(database, CLASS_OF[kind], oid)
    const lock = (policy: WaitPolicy) => this.#txn.lock(key, row === undefined ? 'update' : 'no-key-update', policy)
    // Who is adding an index or amending a role ends first: its commit must not wait for this transaction.
    if ((kind === 'relation' || kind === 'role') && this.#objects(shared, this.#committed).get(kind, oid) !== undefined)
      this.#granted((policy) => this.#txn.lockTarget(`descriptor ${oid} ${database}`, 'share', policy))
    this.#granted(lock)
    if (row !== undefined) this.#granted((policy) => this.lockName(kind, row, policy))
    if (row !== undefined) this.#claimIdentity(kind, row, shared)
    if (row !== undefined && kind === 'relation') this.#claimStatisticsNames(row as RelationRow)
    this.#requireAsSeen(kind, oid, shared, lock)
    if (row !== undefined) this.#checkName(kind, row, shared)
    if (row === undefined) this.#txn.remove(key)
    else this.#txn.put(key, encodeDescriptor(row))
    const change: Change = { kind, oid, row, shared, old: undefined }
    this.#apply(change)
    this.#changes.push(change)
  }

  #claimIdentity<K extends DescriptorKind>(kind: K, row: RowOf[K], shared: boolean): void {
    const rest = IDENTITY[kind]
    if (rest === undefined) return
    const name = NAME[kind](row)
    const holders = (from: { readonly local: Objects; readonly shared: Objects }): Oid[] =>
      this.#objects(shared, from)
        .named(kind, name)
        .flatMap((other) => (rest(other) === rest(row) ? other.oid : []))
    const target = `name ${shared ? 0 : this.databaseOid} ${kind} ${name} ${rest(row)}`
    const lock = (policy: WaitPolicy) => this.#txn.lockTarget(target, 'exclusive', policy)
    this.#granted(lock)
    if (`${holders(this.#committed)}` !== `${holders(this.#base.newest(this.databaseOid))}`)
      throw new Busy('40001', 'could not serialize access due to concurrent update', lock)
  }

  /** Statistics objects lie in their table's descriptor, but their names are the schema's. */
  #claimStatisticsNames(table: RelationRow): void {
    for (const { name, namespace } of table.statisticsObjects ?? []) {
      const hasIt = (row: RelationRow | undefined): boolean =>
        row?.statisticsObjects?.some((each) => each.name === name && each.namespace === namespace) === true
      if (hasIt(this.relation(table.oid))) continue
      const target = `name ${this.databaseOid} statistics ${namespace} ${name}`
      const lock = (policy: WaitPolicy) => this.#txn.lockTarget(target, 'exclusive', policy)
      this.#granted(lock)
      const isTaken = ({ local }: { readonly local: Objects }): boolean => [...local.all('relation')].some(hasIt)
      if (isTaken(this.#base.newest(this.databaseOid)) && !isTaken(this.#committed))
        throw new Busy('40001', 'could not serialize access due to concurrent update', lock)
    }
  }

  #requireAsSeen(
    kind: DescriptorKind,
    oid: Oid,
    shared: boolean,
    lock: (policy: WaitPolicy) => ReturnType<Txn['lock']>,
  ): void {
    if (this.current) return
    const seen = this.#objects(shared, this.#committed).get(kind, oid)
    this.rebase()
    if (this.#objects(shared, this.#committed).get(kind, oid) !== seen)
      throw new Busy('40001', 'could not serialize access due to concurrent update', lock)
  }

  #objects(shared: boolean, from: { readonly local: Objects; readonly shared: Objects }): Objects {
    return shared ? from.shared : from.local
  }

  #apply(change: Change): void {
    if (this.#steady !== undefined) {
      this.#steady = undefined
      this.local = this.local.fork()
      this.shared = this.shared.fork()
    }
    const objects = change.shared ? this.shared : this.local
    if (change.addedIndex !== undefined)
      change.row = withIndexes(objects.get('relation', change.oid)!, [change.addedIndex])
    if (change.amend !== undefined) change.row = change.amend(objects.get('role', change.oid)!)
    change.old = objects.set(change.kind, change.oid, change.row as RowOf[typeof change.kind] | undefined)
    this.#version = nextVersion()
    this.invalidate(change.kind)
  }

  #checkName(kind: DescriptorKind, row: Descriptor, shared: boolean): void {
    const unique = UNIQUE[kind]
    if (unique === undefined) return
    const objects = shared ? this.shared : this.local
    const other = objects.named(kind, nameOf(row)).find((found) => found.oid !== row.oid)
    if (other === undefined) return
    const { name, namespace } = row as { name: string; namespace?: Oid }
    throw sqlError('23505', `duplicate key value violates unique constraint "${unique.index}"`, {
      detail: `Key ${unique.key}=(${namespace === undefined || kind === 'extension' ? name : `${name}, ${namespace}`}) already exists.`,
    })
  }

  /**
   * Holds a name until the transaction ends, so that two transactions cannot both create it. After waiting, the winner's
   * object is seen by `rebase`.
   */
  lockName(kind: DescriptorKind, row: Descriptor, policy: WaitPolicy): Promise<boolean> | boolean | undefined {
    if (UNIQUE[kind] === undefined) return undefined
    const space = isShared(kind) ? 0 : this.databaseOid
    return this.#txn.lockTarget(`name ${space} ${kind} ${nameOf(row)}`, 'exclusive', policy)
  }

  #granted(lock: (policy: WaitPolicy) => ReturnType<Txn['lock']>): void {
    const answer = lock('skip')
    if (answer === false) throw new Busy('55P03', 'could not obtain lock on a system catalog entry', lock)
    if (answer instanceof Promise) this.#waiting.push(answer)
  }

  /** Locks that were still under way (a store on other nodes): awaited before commit. undefined: none. */
  settled(): Promise<unknown> | undefined {
    if (this.#waiting.length === 0) return undefined
    const waiting = this.#waiting
    this.#waiting = []
    return Promise.all(waiting)
  }

  /** Others may have committed DDL since: begin from the newest catalog, with the own changes on top. */
  rebase(): void {
    if (this.current) return
    this.#steady = undefined
    this.#committed = this.#base.newest(this.databaseOid)
    this.local = this.#committed.local.fork()
    this.shared = this.#committed.shared.fork()
    this.#version = nextVersion()
    // Types too.
    this.invalidate('extension')
    for (const change of this.#changes) this.#apply(change)
  }

  mark(): number {
    return this.#changes.length
  }

  /** The catalog as it would be without the changes after the mark, or without those between two marks. */
  before(mark: number, until = this.mark()): CatalogView {
    const { local, shared } = this.#committed
    const objects = { local: local.fork(), shared: shared.fork() }
    for (const change of this.#changes.toSpliced(mark, until - mark))
      this.#objects(change.shared, objects).set(change.kind, change.oid, change.row as RowOf[typeof change.kind])
    return new CatalogView(nextVersion(), this.databaseOid, objects.local, objects.shared)
  }

  /** Forgets changes after the mark; what they wrote into the transaction is undone by its own savepoint. */
  undo(mark: number): void {
    while (this.#changes.length > mark) {
      const change = this.#changes.pop()!
      this.#apply({ ...change, row: change.old, addedIndex: undefined, amend: undefined })
    }
  }
}

const withIndexes = (table: RelationRow, added: readonly Oid[]): RelationRow => ({
  ...table,
  indexes: [...table.indexes, ...added],
})

function nameOf(row: Descriptor): string {
  const { name, namespace } = row as { name: string; namespace?: Oid }
  return namespace === undefined || 'version' in row ? name : qualified(namespace, name)
}
