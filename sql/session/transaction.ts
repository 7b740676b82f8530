/**
 * One session's transaction: the kv transaction and what SQL keeps beside it (its catalog changes, settings, savepoints,
 * deferred checks), so that commit and rollback end all of them together.
 *
 *   idle ──statement──► implicit ──end──► idle
 *     └──BEGIN──► block ──error──► failed ──ROLLBACK──► idle
 */
import type { Oid, Timestamp } from '../../storage/keys/brand.ts'
import type { BeginOptions, Isolation, Kv, LongWait, Savepoint, Txn } from '../../storage/kv/kv.ts'
import { rowSpan } from '../access/keys.ts'
import type { Catalog, RelationRow } from '../catalog/catalog.ts'
import type { Editor } from '../catalog/store/editor.ts'
import type { CatalogStore } from '../catalog/store/store.ts'
import type { CatalogView } from '../catalog/store/view.ts'
import { type SqlError, sqlError } from '../types/error.ts'
import { LastingEffects } from './lasting.ts'
import type { ReplacedTables } from './replaced-tables.ts'
import type { SessionSettings } from './settings/settings.ts'
import { losingRows, toSqlError } from './sqlstate-of.ts'
import { CatalogAtSnapshot, movedSince, type YoungIndexes } from './young-indexes.ts'

export type BlockState = 'idle' | 'implicit' | 'block' | 'failed'

export interface Level {
  readonly name: string
  readonly kv: Savepoint
  readonly catalog: number
  readonly settings: number
  readonly readOnly: boolean
  readonly marks: readonly number[]
  readonly lasting: number
}

/** Something that must be undone with a savepoint: deferred checks, notifications. */
export interface Marked {
  mark(): number
  undoTo(mark: number): void
  /** Something that was open before that outset (runs.ts) has been read on since, which `undoTo` does not undo. */
  hasMovedSince?(outset: number): boolean
  /** What of it no other session could do at the commit, as PREPARE TRANSACTION says it. */
  keepsHere?(): string | undefined
  /** The transaction has committed: called before `undoTo(0)`. */
  committed?(): void
}

export interface TransactionHost {
  readonly pid: number
  readonly kv: Kv
  readonly catalogs: CatalogStore
  readonly young: YoungIndexes
  readonly replaced: ReplacedTables
  readonly databaseOid: Oid
  readonly settings: SessionSettings
  /** Nothing can be written here. */
  readonly isReadOnly: boolean
  /** Before the commit goes out, inside the transaction: deferred constraints, ON COMMIT actions. May wait. */
  beforeCommit(): Promise<void> | undefined
  /** After a commit that wrote: what its client is told in place of success. */
  unconfirmed(): Error | undefined
  /** After the end, whichever way. */
  ended(committed: boolean, hasWritten: boolean): void
  /** A lock is waited for long. */
  readonly onLongWait: (wait: LongWait) => void
  readonly onCommitting?: BeginOptions['onCommitting']
}

export class Transaction {
  readonly #host: TransactionHost
  block: BlockState = 'idle'
  isolation: Isolation = 'read-committed'
  /** As it was written: 'read uncommitted' behaves as read committed but shows itself. */
  isolationName = 'read committed'
  readOnly = false
  /** By BEGIN, SET TRANSACTION or the default, and not merely because this node is a replica. */
  isSetReadOnly = false
  deferrable = false
  /** Microseconds since 2000-01-01 UTC at its start. */
  startedAt = 0
  txn: Txn | undefined
  #editor: Editor | undefined
  #earlier: (() => CatalogView) | undefined
  readonly #atSnapshot = new CatalogAtSnapshot()
  /** On a replica: the catalog that belongs to the snapshot, once a newer one has come. */
  kept: CatalogView | undefined
  /** Above READ COMMITTED: the committed catalog when the snapshot was taken. */
  firstCatalog: CatalogView | undefined
  /** A function runs that is not volatile: it plans now, and reads as of its caller's start. */
  readsAsCaller = false
  /** A graph walk runs, or a function that it has called. */
  isWalking = false
  /** Calls of functions that are running inside one another now, and how often one has begun asynchronous work. */
  stretches = 0
  worksBegun = 0
  /** The oldest snapshot at which one has missed an index in this statement. All keep to it, or they would plan anew by turns. */
  #missedAt: Timestamp | undefined
  #levels: Level[] = []
  readonly marked: Marked[] = []
  readonly lasting = new LastingEffects()

  constructor(host: TransactionHost) {
    this.#host = host
  }

  get status(): 'I' | 'T' | 'E' {
    return this.block === 'block' ? 'T' : this.block === 'failed' ? 'E' : 'I'
  }
  get inBlock(): boolean {
    return this.block === 'block' || this.block === 'failed'
  }
  get onCommitting(): BeginOptions['onCommitting'] {
    return this.#host.onCommitting
  }

  /** The kv transaction, begun when first needed. */
  ensure(): Txn {
    if (this.txn !== undefined) return this.txn
    const { kv, pid, settings } = this.#host
    if (kv.isLosingRows) throw losingRows()
    this.txn = kv.begin({
      isolation: this.isolation,
      readOnly: this.readOnly,
      pid,
      lockTimeoutMs: () => settings.number('lock_timeout'),
      deadlockTimeoutMs: () => settings.number('deadlock_timeout'),
      onLongWait: this.#host.onLongWait,
      onCommitting: this.#host.onCommitting,
    })
    return this.txn
  }

  /** The same for locking tables ahead of a statement: a snapshot that will be kept is older than what is waited for. */
  beforeWaiting(): Txn {
    const txn = this.ensure()
    if (this.isolation !== 'read-committed' && !this.deferrable && !txn.hasBegun) txn.beginStatement()
    return txn
  }

  /** Transactions and functions that keep an old snapshot do without indexes that were filled since. */
  get catalog(): CatalogView {
    if (this.#editor === undefined && this.kept !== undefined) return this.kept
    const { catalogs, databaseOid, young } = this.#host
    const newest = this.#earlier?.() ?? this.#editor ?? catalogs.catalog(databaseOid)
    const { txn, readsAsCaller } = this
    if (txn === undefined) return newest
    const readsNewest = (this.isolation === 'read-committed' && !readsAsCaller) || !txn.hasBegun
    if (readsNewest && !this.#atSnapshot.isFilling) return newest
    if (this.isolation !== 'read-committed' && txn.hasBegun) this.firstCatalog ??= catalogs.catalog(databaseOid)
    const { snapshot } = txn
    if (!readsAsCaller) return this.#atSnapshot.of(newest, snapshot, young)
    if (snapshot < (this.#missedAt ?? Infinity) && young.since(snapshot) !== undefined) this.#missedAt = snapshot
    return this.#atSnapshot.of(newest, this.#missedAt ?? snapshot, young, txn.hiddenFrom)
  }
  /**
   * What system tables show, if not `catalog`: pg_dump counts on their being as of one moment. Who may write sees the present:
   * rows are written by the newest descriptors, and sync's triggers and exports ask for those.
   */
  get shownCatalog(): CatalogView | undefined {
    return this.isSetReadOnly && !this.hasCatalogChanges ? this.firstCatalog : undefined
  }
  /** An index has entries for the newest rows: it does not serve this transaction's snapshot if that shows others. */
  noteFilled(table: RelationRow, index: RelationRow): void {
    this.#atSnapshot.filledFrom(index.storageId, this.ensure().written)
    if (this.isolation !== 'read-committed' && this.ensure().isSpanChanged(rowSpan(this.#host.databaseOid, table)))
      this.#atSnapshot.leaveUnread(index.storageId)
  }
  /** The functions in an index may read its table: their plans do without the indexes that lack entries yet. */
  withoutIndexes<T>(indexes: readonly RelationRow[], work: () => T | Promise<T>): Promise<T> {
    const storageIds = indexes.flatMap(({ index, storageId }) => (index!.clustered ? [] : storageId))
    return this.#atSnapshot.whileFilling(storageIds, work)
  }
  /** While rows are on their way to new storage, statements of functions do not see the changes that have been made since the mark. */
  async withoutChanges<T>(since: number, work: () => Promise<T>): Promise<T> {
    const [editor, outer] = [this.edit(), this.#earlier]
    const until = editor.mark()
    let made: { readonly version: number; readonly view: CatalogView } | undefined
    this.#earlier = () => {
      if (made?.version !== editor.version) made = { version: editor.version, view: editor.before(since, until) }
      return made.view
    }
    try {
      return await work()
    } finally {
      this.#earlier = outer
    }
  }
  /**
   * Before a table is read: see young-indexes.ts. `catalog`: the one that a statement runs with. The rows stay for it where that has
   * them, whatever is committed meanwhile.
   */
  readonly refuseMoved = (catalog: Catalog, table: Oid): void => {
    const { kv, young } = this.#host
    if (this.moved !== undefined && this.readsAsCaller) this.#refuseOwnMove(catalog.relation(table))
    if (this.#overtaken !== undefined) this.#refuseOvertaken(catalog.relation(table))
    const row = this.txn !== undefined && young.hasMoved(kv) ? catalog.relation(table) : undefined
    if (row !== undefined) young.refuseMoved(row, this.txn!.snapshot, this.isolation === 'read-committed')
  }
  /** Before a query reads the relations that it names, once it has its snapshot: see replaced-tables.ts. */
  refuseReplaced(named: Iterable<Oid>): void {
    const { replaced } = this.#host
    const { snapshot } = this.txn!
    if (replaced.hasAnySince(snapshot)) replaced.refuse(this.catalog, named, snapshot, this.isWalking)
  }
  /** For COPY, by which pg_dump reads: a table that an ALTER has emptied for this snapshot would be an empty one in a backup. */
  refuseRewritten(table: RelationRow): void {
    const { kv, young } = this.#host
    if (this.isolation !== 'read-committed' && this.txn?.hasBegun === true && young.hasMoved(kv))
      young.refuseMoved(table, this.txn.snapshot, true)
  }
  /** By their storage, the tables whose rows it has moved itself, and how far it had written then. */
  moved: Map<number, number> | undefined
  noteMoved(storageId: number): void {
    ;(this.moved ??= new Map()).set(storageId, this.ensure().written)
  }
  /** Storage to which it has moved rows that its snapshot did not show, with that snapshot. They would pass for its own. */
  #overtaken: Map<number, number> | undefined
  noteReordered(before: RelationRow, after: RelationRow): void {
    if (this.isolation === 'read-committed') return
    const txn = this.ensure()
    if (this.#overtaken?.has(before.storageId) === true || txn.isSpanChanged(rowSpan(this.#host.databaseOid, before)))
      (this.#overtaken ??= new Map()).set(after.storageId, txn.snapshot)
  }
  #refuseOvertaken(table: RelationRow | undefined): void {
    if (table !== undefined && this.#overtaken!.get(table.storageId) === this.ensure().snapshot) throw movedSince(table)
  }
  #refuseOwnMove(table: RelationRow | undefined): void {
    if (table === undefined || (this.moved!.get(table.storageId) ?? 0) <= (this.txn?.hiddenFrom ?? Infinity)) return
    throw sqlError('55006', `cannot read "${table.name}" as it was when the query began`, {
      detail: 'This transaction has written its rows anew since.',
    })
  }
  /**
   * A replica is about to show the primary's DDL, which no lock here could hold up. Tables and indexes that it fills are empty to an
   * older snapshot, so whoever has one goes on with the old ones.
   */
  keepCatalog(isRunning: boolean): void {
    if (this.txn?.hasBegun === true && (isRunning || this.isolation !== 'read-committed')) this.kept ??= this.catalog
  }
  /** At READ COMMITTED, the snapshot ends with its statement. */
  statementEnded(): void {
    this.#missedAt = undefined
    if (this.kept !== undefined && this.isolation === 'read-committed') this.kept = undefined
  }
  /** For DDL: the catalog with this transaction's changes. */
  edit(): Editor {
    this.#editor ??= this.#host.catalogs.edit(this.#host.databaseOid, this.ensure())
    return this.#editor
  }
  /** Before a statement: what others have committed meanwhile, with the own changes on top. */
  refreshCatalog(): void {
    this.#editor?.rebase()
  }
  get hasCatalogChanges(): boolean {
    return this.#editor?.changed === true
  }

  start(block: 'implicit' | 'block', now: number): void {
    const { settings } = this.#host
    this.block = block
    this.startedAt = now
    const { quick } = settings
    if (quick.defaultIsolation !== this.isolationName) this.setIsolation(quick.defaultIsolation)
    // The very same string is compared at once the next time.
    this.isolationName = quick.defaultIsolation
    this.readOnly = quick.defaultReadOnly || this.#host.isReadOnly
    this.isSetReadOnly = quick.defaultReadOnly
    this.deferrable = quick.defaultDeferrable
  }

  setIsolation(name: string): void {
    if (this.txn !== undefined && name !== this.isolationName) {
      if (this.txn.hasBegun) throw sqlError('25001', 'SET TRANSACTION ISOLATION LEVEL must be called before any query')
      if (this.#levels.length > 0)
        throw sqlError('25001', 'SET TRANSACTION ISOLATION LEVEL must not be called in a subtransaction')
    }
    this.isolationName = name
    const isolation =
      name === 'serializable' ? 'serializable' : name === 'repeatable read' ? 'repeatable-read' : 'read-committed'
    if (isolation !== this.isolation) this.txn?.changeIsolation(isolation)
    this.isolation = isolation
  }

  // -- savepoints

  savepoint(name: string): void {
    this.#levels.push({
      name,
      kv: this.ensure().savepoint(),
      catalog: this.#editor?.mark() ?? 0,
      settings: this.#host.settings.mark(),
      readOnly: this.readOnly,
      marks: this.marked.map((each) => each.mark()),
      lasting: this.lasting.count,
    })
  }
  get savepoints(): readonly Level[] {
    return this.#levels
  }
  get isInSavepoint(): boolean {
    return this.#levels.length > 0
  }
  #find(name: string): number {
    for (let i = this.#levels.length - 1; i >= 0; i--) if (this.#levels[i]!.name === name) return i
    throw sqlError('3B001', `savepoint "${name}" does not exist`)
  }
  release(name: string): void {
    const at = this.#find(name)
    // READ ONLY holds to the end of the savepoint it was said in, either end.
    this.readOnly = this.#levels[at]!.readOnly
    this.#levels.length = at
  }
  rollbackTo(name: string): void {
    const at = this.#find(name)
    this.#undo(this.#levels[at]!)
    this.#levels.length = at + 1
    this.block = 'block'
  }
  #undo(level: Level): void {
    // The catalog's changes are undone before the writes they made.
    this.#editor?.undo(level.catalog)
    this.ensure().rollbackTo(level.kv)
    this.#host.settings.undoTo(level.settings)
    this.readOnly = level.readOnly
    this.marked.forEach((each, i) => each.undoTo(level.marks[i] ?? 0))
  }
  /** A mark for one statement, so that its effects can be taken back (a restart). */
  statementMark(): Level {
    return {
      name: '',
      kv: this.ensure().savepoint(),
      catalog: this.#editor?.mark() ?? 0,
      settings: this.#host.settings.mark(),
      readOnly: this.readOnly,
      marks: this.marked.map((each) => each.mark()),
      lasting: this.lasting.count,
    }
  }
  /** Undoes everything since the mark; the transaction goes on. */
  takeBack(mark: Level): void {
    this.#undo(mark)
  }
  /** Takes a statement back that will run again at the same snapshot: its locks stay. */
  restart(mark: Level): void {
    this.#editor?.undo(mark.catalog)
    this.ensure().undoWrites(mark.kv)
    this.#host.settings.undoTo(mark.settings)
    this.marked.forEach((each, i) => each.undoTo(mark.marks[i] ?? 0))
    this.lasting.undoTo(mark.lasting)
  }

  // -- ends

  /** Commits; a promise only when something had to be written or checked. */
  commit(): Promise<void> | undefined {
    let waiting: Promise<void> | undefined
    try {
      waiting = this.#host.beforeCommit()
    } catch (error) {
      this.rollback()
      throw toSqlError(error)
    }
    if (waiting !== undefined) {
      return waiting.then(
        () => this.#commitNow(),
        (error: unknown) => {
          this.rollback()
          throw toSqlError(error)
        },
      )
    }
    return this.#commitNow()
  }

  /** Gives what it has done away, to be committed or rolled back by others: to `keep`, unless that fails. */
  async prepare(keep: (txn: Txn) => Promise<void>): Promise<void> {
    this.isPreparing = true
    try {
      await this.#host.beforeCommit()
      await keep(this.ensure())
    } catch (error) {
      this.rollback()
      throw toSqlError(error)
    } finally {
      this.isPreparing = false
    }
    this.#finish(true)
  }
  /** What is done before a commit is being done for `prepare`: the transaction may yet be rolled back. */
  isPreparing = false

  #commitNow(): Promise<void> | undefined {
    const { txn } = this
    if (txn === undefined) {
      this.#finish(true)
      return undefined
    }
    if (!txn.hasWrites && !txn.awaitsState) {
      // One that only reads can fail too, when it is SERIALIZABLE; that is known at once.
      let failure: Error | undefined
      txn.commitThen((error) => {
        failure = error
      })
      this.#finish(failure === undefined)
      if (failure !== undefined) throw toSqlError(failure)
      return undefined
    }
    const committing = new Promise<void>((resolve, reject) => {
      txn.commitThen((error) => {
        if (error === undefined) {
          this.#finish(true, true)
          const unconfirmed = this.#host.unconfirmed()
          if (unconfirmed === undefined) resolve()
          else reject(unconfirmed)
        } else {
          this.#finish(false)
          reject(toSqlError(error) as Error)
        }
      })
    })
    // It may have been refused at once.
    if (this.txn === txn) this.committing = committing
    return committing
  }
  /** Its writes are with the log: it cannot be rolled back any more. */
  committing: Promise<void> | undefined

  rollback(): void {
    this.txn?.rollback()
    this.#finish(false)
  }

  #finish(committed: boolean, hasWritten = false): void {
    const editor = this.#editor
    this.txn = this.committing = undefined
    this.#editor = this.kept = this.firstCatalog = this.moved = this.#overtaken = undefined
    if (editor !== undefined) this.#atSnapshot.forget()
    this.#missedAt = undefined
    if (this.#levels.length > 0) this.#levels = []
    this.block = 'idle'
    if (committed) {
      if (editor !== undefined) this.#publish(editor)
      this.#host.settings.commit()
    } else this.#host.settings.rollback()
    for (const each of this.marked) {
      if (committed) each.committed?.()
      each.undoTo(0)
    }
    this.#host.ended(committed, hasWritten)
  }

  #publish(editor: Editor): void {
    if (!editor.changed) return
    const { catalogs, databaseOid, replaced, kv } = this.#host
    const before = catalogs.catalog(databaseOid)
    catalogs.publish(editor)
    replaced.note(editor.changes, before, editor, kv)
  }

  /**
   * An error inside: a block waits for ROLLBACK, anything else is rolled back now. What the block did since its last
   * savepoint is undone at once, so that nobody waits for the locks of a transaction that cannot commit any more.
   */
  fail(): void {
    if (this.inBlock) {
      if (this.block === 'failed') return
      const level = this.#levels.at(-1)
      if (level !== undefined) this.#undo(level)
      else {
        this.txn?.rollback()
        this.#finish(false)
      }
      this.block = 'failed'
    } else if (this.block === 'implicit' || this.txn !== undefined) this.rollback()
  }
}

export const aborted = (): SqlError =>
  sqlError('25P02', 'current transaction is aborted, commands ignored until end of transaction block')
