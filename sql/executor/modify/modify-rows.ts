/**
 * Changing single rows of one table within one statement. Everything here is synchronous: a method that has to wait for a
 * lock returns its promise and is called again, with nothing else, when it has resolved; it goes on where it stopped.
 *
 *     insert   is the key free? → lock it → put row → for each index: is the entry free? → lock it → put entry
 *     update   lock row → is it what we saw? → put row (elsewhere, when its key changes) → replace the entries that change
 *     delete   lock row → is it what we saw? → remove row and entries
 *
 * Where it is not what we saw (READ COMMITTED) they answer CHANGED, and have done nothing yet: the caller looks at its newest
 * version and comes again with that.
 *
 * A key or unique entry that is there is a duplicate at once, whoever has locked its row. Only where another transaction is
 * changing or deleting that row is its end waited for.
 *
 * A unique entry is locked by whoever adds or removes it, so that two transactions cannot both think it is free; any other
 * entry carries its row's key, and that row's lock protects it. What foreign keys have to do goes to the statement's queue.
 */

import type { Key } from '../../../storage/keys/brand.ts'
import { createKeyEncoder } from '../../../storage/keys/encode.ts'
import type { LockStrength, Txn } from '../../../storage/kv/kv.ts'
import { columnByte, type KeyWriter, keyWriter, numberedKey } from '../../access/keys.ts'
import type { Term } from '../../access/methods/terms.ts'
import { nextRowNumber, type RowCount } from '../../access/row-numbers.ts'
import { VERSION_COLUMNS } from '../../catalog/builtin/system-columns.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import type { CatalogCallContext } from '../../catalog/functions/call-context.ts'
import { SqlError, sqlError } from '../../types/error.ts'
import type { Row, Value } from '../../types/value.ts'
import type { VectorEntry } from '../../vector/entry.ts'
import type { TableChange } from '../counters.ts'
import { type Execution, type MutableRow, Pause, SLICE_OVER } from '../operator.ts'
import { DriftedEntries } from './drifted-entries.ts'
import { ExclusionRun } from './exclusion.ts'
import type { ForeignQueue } from './modify-foreign.ts'
import type { AskPolicies } from './modify-policies.ts'
import { type IndexWriter, sameImage, type TableWriter } from './modify-table.ts'
import type { CheckViews } from './modify-view.ts'
import { isChanged } from './recheck.ts'
import { asReturned, type Destination, destination, Router } from './route.ts'
import { type TriggerRun, triggersOf } from './triggers.ts'
import { boundViolation, checkViolation, notNullViolation, uniqueViolation } from './violations.ts'

/** Another transaction has changed the row since the snapshot. */
export const CHANGED = Symbol('changed')

/** What a change is not done yet for: a lock, or a look at the row's newest version. */
export type NotYet = Promise<unknown> | typeof CHANGED

/** Is answered like a lock's promise, where a change only lets others have their turn. */
const GIVING_WAY = Promise.resolve()
export const pauseFor = (wait: Promise<unknown>): Pause => (wait === GIVING_WAY ? SLICE_OVER : new Pause(wait))

const encoder = createKeyEncoder()
let keyBytes = Buffer.allocUnsafeSlow(4096)

/** The key as bytes, in a buffer that the next call reuses; how many: the key's length. */
function bytesOf(key: Key): Buffer {
  if (key.length > keyBytes.length) keyBytes = Buffer.allocUnsafeSlow(key.length * 2)
  keyBytes.latin1Write(key, 0)
  return keyBytes
}

/** Waits for one who is changing one of these keys; undefined when nobody is. */
export function outlastAny(txn: Txn, keys: readonly Key[]): Promise<unknown> | undefined {
  for (const key of keys) {
    const waiting = txn.outlast(key)
    if (waiting !== undefined) return waiting
  }
  return undefined
}

interface Updating {
  readonly old: Row
  /** The columns that SET names. */
  readonly assigned: ReadonlySet<number>
}

const CHANGES = { update: 'updated', delete: 'deleted', 'update or delete': 'updated or deleted' } as const
/** A trigger's own statements have changed the row that the statement is about to change. */
export const changedByTrigger = (operation: 'update' | 'delete' | 'update or delete') =>
  sqlError(
    '27000',
    `tuple to be ${CHANGES[operation]} was already modified by an operation triggered by the current command`,
    {
      hint: 'Consider using an AFTER trigger instead of a BEFORE trigger to propagate changes to other rows.',
    },
  )

/**
 * Whether the statement has changed the row already, which it does once. 27000 where a function that it calls has; a row that a
 * trigger is to be shown is always one "to be updated".
 */
export function isDone(txn: Txn, key: Key, operation: 'update' | 'delete', isNewest: boolean): boolean {
  const changer = txn.changer(key, isNewest)
  if (changer === 'inner') throw changedByTrigger(operation)
  return changer === 'itself'
}

/** One index of a table in one execution. */
export class IndexRun {
  readonly writer: IndexWriter
  readonly #prefixLength: number
  readonly #source: ((row: Row) => Row) | undefined
  readonly #holds: ((row: Row) => boolean) | undefined
  /** Where entries drift, from the first `findFormer` on. */
  #drifted: DriftedEntries | undefined
  /** Whether the last entry is one where equal keys meet. */
  meets = false
  /** The last entry without the row's own key. */
  bare = '' as Key
  /** The last entry is of a unique index, and no NULL keeps it apart. */
  distinct = false

  constructor(writer: IndexWriter, rowPrefixLength: number, x: Execution) {
    this.writer = writer
    this.#prefixLength = rowPrefixLength
    this.#source = writer.source?.bind(x)
    this.#holds = writer.predicate?.bind(x)
  }

  /** Whether a row is in the index. */
  holds(row: Row): boolean {
    return this.#holds === undefined || this.#holds(row)
  }

  /** The key's values. */
  values(row: Row): Row {
    const from = this.#source === undefined ? row : this.#source(row)
    return this.writer.positions.map((position) => from[position]!)
  }

  /** What the last entry of a vector index holds, in a buffer that is used again; how many bytes: `length`. */
  value: Buffer = keyBytes
  length = 0

  /** The row's entry; undefined when the index leaves the row out. Sets `meets` and `distinct`; of a vector `value` and `length`. */
  entry(row: Row, rowKey: Key): Key | undefined {
    return this.holds(row) ? this.#entryIfHeld(row, rowKey) : undefined
  }

  #entryIfHeld(row: Row, rowKey: Key): Key | undefined {
    const from = this.#columns(row)
    if (this.writer.vector !== undefined) return this.#vectorEntry(this.writer.vector, from, rowKey)
    if (this.meets) return encoder.finish()
    // Ends the last column: a descending one is complemented.
    encoder.column(false, false)
    if (this.writer.late || this.writer.exclusion !== undefined) this.bare = encoder.finish()
    encoder.encoded(rowKey.slice(this.#prefixLength))
    return encoder.finish()
  }

  /** Where entries drift, this comes before `formerEntry`, and before anything is changed. False: call again after a pause. */
  findFormer(table: TableWriter, x: Execution, row: Row, rowKey: Key): boolean {
    const drifted = (this.#drifted ??= new DriftedEntries(this.writer, table, x))
    if (drifted.lookUpPlainly(row, rowKey)) return true
    const { keys } = this.writer.drifts!
    let isHeld = true
    try {
      isHeld = this.holds(row)
      // A user's function is not shown a row that is left out.
      if ((keys && !isHeld) || drifted.lookUp(this.#entryIfHeld(row, rowKey), rowKey) || !keys) return true
    } catch (error) {
      // It took the row once, by another definition or on another search path; or it never saw the row, which is left out.
      if (!(error instanceof SqlError) || ERRORS_OF_THE_MOMENT.test(error.code)) throw error
    }
    return !isHeld || drifted.find(row, rowKey)
  }

  /** The entry of a row that is being changed or deleted. */
  formerEntry(row: Row, rowKey: Key): Key | undefined {
    if (this.#drifted === undefined) return this.#hasRefused(row) ? undefined : this.entry(row, rowKey)
    this.meets = this.writer.meets
    return this.#drifted.found
  }
  formerTermEntries(row: Row, rowKey: Key): ReadonlySet<Key> {
    return this.#hasRefused(row) ? NO_ENTRIES : this.termEntries(row, rowKey)
  }

  /** An index that is not valid may have failed at this very row. Then it has no entry for it, and must not keep it from being mended. */
  #hasRefused(row: Row): boolean {
    if (this.writer.info.valid) return false
    try {
      if (this.holds(row)) this.#source?.(row)
      return false
    } catch (error) {
      if (error instanceof SqlError && ERRORS_OF_VALUES.test(error.code)) return true
      throw error
    }
  }

  /** The row's terms for each column of an index of terms; no columns when the index leaves the row out. */
  terms(row: Row): (readonly Term[])[] {
    if (this.#holds !== undefined && !this.#holds(row)) return []
    const { positions, terms } = this.writer
    const from = this.#source === undefined ? row : this.#source(row)
    return terms!.map((each, i) => {
      const value = from[positions[i]!]!
      return value === null ? [] : each.terms(value)
    })
  }

  /** The row's loose entries in such an index, each once. */
  termEntries(row: Row, rowKey: Key): ReadonlySet<Key> {
    const entries = new Set<Key>()
    const own = rowKey.slice(this.#prefixLength)
    for (const [i, terms] of this.terms(row).entries()) {
      const column = this.writer.space.prefix + columnByte(i)
      for (const term of terms) entries.add((column + term + own) as Key)
    }
    return entries
  }

  /** What such an entry holds: how long its term is. */
  termLength(entry: Key, rowKey: Key): Buffer {
    const column = this.writer.space.prefix.length + 1
    return LENGTHS[entry.length - column - (rowKey.length - this.#prefixLength)]!
  }

  /**
   * The same for loads, of an index that is neither late nor of vectors: row key and entry are bytes, the entry those that
   * `entryBytes` has until the next call. Answers how many, 0 when the index leaves the row out.
   */
  writeEntry(row: Row, page: Uint8Array, keyFrom: number, keyEnd: number): number {
    if (!this.holds(row)) return 0
    this.#columns(row)
    if (this.meets) return encoder.finishBytes()
    encoder.column(false, false)
    encoder.encodedBytes(page, keyFrom + this.#prefixLength, keyEnd)
    return encoder.finishBytes()
  }
  get entryBytes(): Buffer {
    return encoder.scratch
  }

  /** Encodes the key's columns, sets `meets` and `distinct`; the row they are in. */
  #columns(row: Row): Row {
    const { space, positions, meets, late, info } = this.writer
    const from = this.#source === undefined ? row : this.#source(row)
    let hasNull = false
    encoder.start(space.prefix)
    for (let i = 0; i < space.columns.length; i++) {
      const column = space.columns[i]!
      const value = from[positions[i]!]!
      encoder.column(column.nullsFirst, column.descending)
      if (value === null) {
        encoder.null()
        hasNull = true
      } else column.type.encodeKey!(value, encoder)
    }
    const isKey = !hasNull || info.nullsNotDistinct
    this.meets = meets && isKey
    this.distinct = (meets || late) && isKey
    return from
  }

  /** The encoder holds the columns before the vector. */
  #vectorEntry(vector: VectorEntry, from: Row, rowKey: Key): Key | undefined {
    const { positions, space } = this.writer
    encoder.column(false, false)
    const value = from[positions[space.columns.length]!]!
    const tenant = encoder.finish()
    const bytes = value === null ? undefined : vector.write(value, tenant.length - space.prefix.length)
    const own = rowKey.slice(this.#prefixLength)
    if (bytes === undefined) {
      // It has no place among the others; searches that come to their end look here.
      this.value = LEFT_OUT_VALUE
      this.length = LEFT_OUT_VALUE.length
      return (this.writer.leftOut + tenant.slice(space.prefix.length) + own) as Key
    }
    this.value = bytes.buffer
    this.length = bytes.length
    return (tenant + own) as Key
  }
}

/** Data exceptions, violated domains and what functions raise: they come again whenever the value does. */
export const ERRORS_OF_VALUES = /^(?:22|23|P0)/
/** Of connections, transactions, resources, locks, cancels, the system and damaged data: they say nothing about a value. */
const ERRORS_OF_THE_MOMENT = /^(?:08|25|40|53|55|57|58|72|XX00[12])/
const NO_ENTRIES: ReadonlySet<Key> = new Set()
const LENGTHS: readonly Buffer[] = Array.from({ length: 256 }, (_, i) => Buffer.from([i]))

const UNKNOWN_LABELS = /\?[1-9]\d{4,}/g

function isLabel({ context }: Execution, label: number): boolean {
  const types = [...(context as CatalogCallContext).newestCatalog().types()]
  return types.some(({ enumLabels }) => enumLabels?.some(({ oid }) => oid === label))
}

/** A value is never empty. */
const LEFT_OUT_VALUE = Buffer.from([0])

export class TableRun {
  readonly writer: TableWriter
  readonly indexes: readonly IndexRun[]
  /** Where the last row went. */
  key = '' as Key
  /** WITH CHECK OPTION of the views that the statement names: throws 44000. */
  checkViews: CheckViews | undefined
  /** Of the row that was prepared last. They are asked once it is written: their functions may look it up. */
  #asksViews = false
  /** How far the transaction had written before that row was checked. */
  #preparedFrom = 0
  /** Row-level security, where policies hold for whoever changes rows. */
  askPolicies: AskPolicies | undefined
  readonly triggers: TriggerRun | undefined
  /** The statement is a MERGE. */
  merges = false
  /** A partitioned table's: its rows go to others. */
  readonly router: Router | undefined
  readonly #x: Execution
  readonly #txn: Txn
  readonly #queue: ForeignQueue
  readonly #generated: readonly ((row: Row) => Value)[]
  readonly #checks: readonly ((row: Row) => Value)[]
  readonly #bound: ((row: Row) => Value) | undefined
  readonly #primaryKey: KeyWriter | undefined
  /** Where an interrupted change goes on: 0 the row, i + 1 index i. */
  #stage = 0
  /** The index at which `#findFormer` goes on. */
  #foundUpTo = 0
  /** The lock of a new row's key was waited for: whoever held it may have put the key. */
  #waited = false
  readonly #watched: boolean
  /** By a function in a view's check or a trigger's WHEN: a key that was free may be taken. */
  #isWrittenBehindRows = false
  readonly #excludes: boolean
  readonly #drifts: boolean
  #exclusions: Map<IndexRun, ExclusionRun> | undefined
  /** The row that is being updated was written by this transaction. */
  #isOwn = false
  readonly #change: TableChange
  readonly #numbered: RowCount | undefined

  constructor(writer: TableWriter, x: Execution, queue: ForeignQueue) {
    this.writer = writer
    this.#x = x
    this.#txn = x.txn
    this.#queue = queue
    const counted = x.counters.relation(writer.table.oid)
    this.#change = x.changes.of(counted)
    this.#numbered = counted.numbered
    this.triggers = triggersOf(writer.table, x, writer.env)
    this.indexes = writer.indexes.map((index) => new IndexRun(index, writer.prefix.length, x))
    this.#excludes = writer.indexes.some(({ exclusion }) => exclusion !== undefined)
    this.#drifts = writer.indexes.some(({ drifts }) => drifts !== undefined)
    this.#generated = writer.generated.map(({ value }) => value.bind(x))
    this.#checks = writer.checks.map(({ holds }) => holds.bind(x))
    this.#bound = writer.bound?.bind(x)
    this.router = writer.table.partitioning === undefined ? undefined : new Router(writer.table, x, writer.env)
    const { primary } = writer
    this.#primaryKey = primary && keyWriter(primary.space.prefix, primary.space.columns, primary.positions)
    this.#watched =
      writer.foreignKeys.length > 0 ||
      writer.referencing.length > 0 ||
      this.triggers !== undefined ||
      writer.table.parents !== undefined
  }

  /** Of an UPDATE, what would come out the same is taken from the old row: parsing a text may be most of its work. */
  generate(row: MutableRow, update?: Updating): void {
    const { generated, position: places } = this.writer
    for (let i = 0; i < generated.length; i++) {
      const { position, attribute, sources } = generated[i]!
      let stays = update !== undefined && sources !== undefined && !update.assigned.has(attribute)
      for (const source of stays ? sources! : [])
        stays &&= !update!.assigned.has(source) && Object.is(update!.old[places[source]!], row[places[source]!])
      row[position] = stays ? update!.old[position]! : this.#generated[i]!(row)
    }
  }

  /**
   * Fills in generated columns and checks what the row alone must satisfy: 42501, 23502, 23514. `by`: what a statement does
   * with it; neither policies nor views' checks hold for foreign keys' actions.
   * `routed`: its key has led it here.
   */
  prepare(row: MutableRow, by?: 'inserted' | 'updated', routed = false, update?: Updating): void {
    const { notNull, checks } = this.writer
    this.#preparedFrom = this.#txn.written
    this.generate(row, update)
    if (by !== undefined) this.askPolicies?.(by, row, this.writer.table.oid)
    for (let i = 0; i < notNull.length; i++) {
      const { position, column } = notNull[i]!
      if (row[position] === null)
        throw notNullViolation(this.#x.catalog, this.writer.table, column, row, this.#x.context)
    }
    for (let i = 0; i < checks.length; i++) {
      if (this.#checks[i]!(row) === false)
        throw checkViolation(this.#x.catalog, this.writer.table, checks[i]!.constraint, row, this.#x.context)
    }
    if (!routed) this.checkBound(row)
    this.#asksViews = by !== undefined
  }

  /** Between `prepare` and the write: whether a function of a check or a policy has written something itself. */
  get checksHaveWritten(): boolean {
    return this.#txn.written !== this.#preparedFrom
  }

  /** By this transaction. Not by DDL that only moved it, where PostgreSQL leaves it alone: no check was waiting then. */
  #hasChanged(key: Key): boolean {
    const moved = this.#x.moved?.get(this.writer.table.storageId)
    return moved === undefined ? this.#txn.hasWritten(key) : this.#txn.hasWrittenSince(key, moved)
  }

  /** Whether the row belongs to this partition. */
  fits(row: Row): boolean {
    return this.#bound?.(row) !== false
  }

  /** 23514 for a row that belongs to another partition. */
  checkBound(row: Row): void {
    if (!this.fits(row)) throw boundViolation(this.#x.catalog, this.writer.table, row, this.#x.context)
  }

  /** Another table that the same statement changes. */
  beside(table: RelationRow): TableRun {
    return this.#queue.table(table)
  }

  /** Where rows of this table go to: what the statement asks of them holds there too. */
  partition({ table, outside }: Destination): TableRun {
    const run = this.beside(table)
    const { askPolicies, checkViews } = this
    if (askPolicies !== undefined)
      run.askPolicies ??= (of, row, holder, version) => askPolicies(of, outside(row as MutableRow), holder, version)
    if (checkViews !== undefined) run.checkViews ??= (row, holder) => checkViews(outside(row as MutableRow), holder)
    return run
  }

  /** A new row's key: its primary key, or the next number. */
  newKey(row: Row): Key {
    return this.#primaryKey === undefined
      ? numberedKey(this.writer.prefix, nextRowNumber(this.writer.table, this.#numbered, this.#txn.snapshot))
      : this.#primaryKey(row)
  }

  /** `isNew`: no row has the key now, though one that this transaction has deleted may have had it. */
  insert(row: Row, key: Key, isNew: boolean): Promise<unknown> | undefined {
    if (this.#stage === 0) {
      if (this.#primaryKey !== undefined) {
        const isLooked = this.#waited || !isNew || this.#isWrittenBehindRows
        const waiting = isLooked ? this.#claimKey(row, key) : this.#lockNew(key)
        this.#waited = waiting !== undefined
        if (waiting !== undefined) return waiting
        this.#txn.noteNewRow(key)
      } else if (this.#excludes) {
        // Nobody else has the number, but others may wait for the row.
        void this.#txn.lockNew(key)
      }
      this.#store(key, row)
      this.#stage = 1
    }
    while (this.#stage <= this.indexes.length) {
      const waiting = this.#addEntry(this.indexes[this.#stage - 1]!, row, key, undefined)
      if (waiting !== undefined) return waiting
      this.#stage++
    }
    this.#stage = 0
    this.key = key
    this.#change.insert()
    this.#queue.versions?.push(this.versionAt(key))
    if (this.triggers?.readsVersions === true) this.triggers.versions = { old: undefined, new: this.versionAt(key) }
    if (!this.#watched && !this.#asksViews) return undefined
    const { written } = this.#txn
    if (this.#watched) this.#queue.inserted(this.writer, key, row)
    if (this.#asksViews) this.checkViews?.(row, this.writer.table.oid)
    this.#isWrittenBehindRows ||= this.#txn.written !== written
    return undefined
  }

  #store(key: Key, row: Row): void {
    const encoded = this.writer.write(row)
    this.writer.stamps.write(encoded, key, this.#txn)
    this.#txn.put(key, encoded.written())
  }

  /** The VERSION_COLUMNS of a row that is locked or just written. */
  versionAt(key: Key): number[] {
    const { buffer, start, end } = this.#txn.getNewest(key)!
    return this.writer.stamps.columns(key, buffer, start, end)
  }

  /** The row just written was locked by ON CONFLICT, which RETURNING shows as its xmax. */
  noteUpserted(): void {
    const version = this.#queue.versions?.at(-1)
    if (version !== undefined)
      version[VERSION_COLUMNS.findIndex(({ name }) => name === 'xmax')] = this.#txn.takeNumber() >>> 0
  }

  /** An insert that has waited is given up; whoever does so undoes what it has written. */
  giveUp(): void {
    this.#stage = 0
    this.#waited = false
  }

  /** Adds the row's entry, taking away `old` when that is another. */
  #addEntry(index: IndexRun, row: Row, key: Key, old: Key | undefined): Promise<unknown> | undefined {
    if (index.writer.terms !== undefined) {
      this.#replaceTerms(index, NO_ENTRIES, index.termEntries(row, key), key)
      return this.#exclude(index, row, key)
    }
    const entry = index.entry(row, key)
    if (entry === undefined) return undefined
    const { meets, distinct, bare } = index
    if (entry === old) {
      if (meets || index.writer.vector !== undefined) this.#putEntry(index, entry, key)
      return undefined
    }
    if (distinct && meets) {
      const waiting = this.#claimEntry(index, row, entry)
      if (waiting !== undefined) return waiting
    } else if (distinct) {
      // Whoever has it already is waited for by the check.
      void this.#txn.lock(bare, 'update', 'skip')
      this.#queue.lateUnique(this.writer, index.writer, bare, index.values(row))
    }
    this.#putEntry(index, entry, key)
    return this.#exclude(index, row, key)
  }

  /** Looks for a row that excludes this one, which is there already. */
  #exclude(index: IndexRun, row: Row, key: Key): Promise<unknown> | undefined {
    if (index.writer.exclusion === undefined) return undefined
    const exclusion = this.exclusion(index)
    const opponent = exclusion.find(row, key)
    if (opponent === undefined) return undefined
    if (index.writer.info.immediate) return exclusion.meet(opponent, row)
    this.#queue.lateExclusion(this.writer, index.writer, key)
    return undefined
  }

  exclusion(index: IndexRun): ExclusionRun {
    this.#exclusions ??= new Map()
    let run = this.#exclusions.get(index)
    if (run === undefined) this.#exclusions.set(index, (run = new ExclusionRun(this.writer, index, this.#x)))
    return run
  }

  /** Entries of terms need no locks: each has its row's key, and whoever changes the row holds it. */
  #replaceTerms(index: IndexRun, before: ReadonlySet<Key>, after: ReadonlySet<Key>, key: Key): void {
    let kept = 0
    for (const entry of before) {
      if (after.has(entry)) kept++
      else this.#txn.remove(entry)
    }
    // Others find a row that is about to exclude theirs by its uncommitted entries, in whichever column they look.
    const putsAll = index.writer.exclusion !== undefined
    if (!putsAll && kept === before.size && kept === after.size) return
    // A packed row has no loose entries, or only some if it changed as a concurrent build began.
    for (const entry of after)
      if (putsAll || !before.has(entry) || this.#txn.getNewest(entry) === undefined)
        this.#txn.put(entry, index.termLength(entry, key))
  }

  /** `entry` is the last one that the index gave: of an ordered index it holds the row's key. */
  #putEntry(index: IndexRun, entry: Key, key: Key): void {
    if (index.writer.vector === undefined) this.#txn.put(entry, bytesOf(key), key.length)
    else this.#txn.put(entry, index.value, index.length)
  }

  /** Locks a key that no row has. */
  #claimKey(row: Row, key: Key): Promise<unknown> | undefined {
    if (this.#txn.getNewest(key) === undefined) return this.#lockNew(key)
    const waiting = this.#txn.outlast(key)
    if (waiting === undefined) throw this.#duplicate(row, key)
    return waiting
  }

  /** Locks a unique entry that no row has. */
  #claimEntry(index: IndexRun, row: Row, entry: Key): Promise<unknown> | undefined {
    const found = this.#txn.getNewest(entry)
    if (found === undefined) return this.#lockNew(entry)
    // It may have been locked while the row was only coming: whoever changes that row now needs the lock.
    this.#txn.unlock(entry)
    // Whoever changes the row may yet take its entry away.
    const waiting = outlastAny(this.#txn, [entry, found.buffer.latin1Slice(found.start, found.end) as Key])
    if (waiting === undefined) throw this.#violation(index.writer.relation, index.values(row), entry)
    return waiting
  }

  #duplicate(row: Row, key: Key) {
    const { relation, positions } = this.writer.primary!
    const values = positions.map((position) => row[position]!)
    return this.#violation(relation, values, key)
  }

  /** A SERIALIZABLE transaction that saw the key missing had better run again: 40001, not 23505. */
  #violation(index: RelationRow, values: Row, key: Key) {
    this.#txn.checkSerializable(key)
    return uniqueViolation(this.#x.catalog, this.writer.table, index, values, this.#x.context)
  }

  /** With a snapshot that is kept, a row changed since ends the transaction: whoever has locked it now is not waited for. */
  #lock(key: Key, strength: LockStrength, isNewest: boolean): Promise<unknown> | undefined {
    if (!isNewest && this.#txn.isolation !== 'read-committed') isChanged(this.#txn, key)
    const answer = this.#txn.lock(key, strength, 'wait', !isNewest)
    return answer instanceof Promise ? answer : undefined
  }

  #lockNew(key: Key): Promise<unknown> | undefined {
    const answer = this.#txn.lockNew(key)
    return answer instanceof Promise ? answer : undefined
  }

  /** Which lock a change of `old` to `row` takes on its row. */
  #strength(old: Row, row: Row): LockStrength {
    const { keyAttributes, position } = this.writer
    for (const attribute of keyAttributes) {
      const at = position[attribute]!
      if (!sameImage(this.writer, attribute, old[at]!, row[at]!)) return 'update'
    }
    return 'no-key-update'
  }

  /**
   * Shows a row that is there to BEFORE triggers: `row` as it goes on (of a DELETE the old one), undefined when it stays as it is.
   * It is locked first, so that they fire once, whoever else is changing it; then it is the newest.
   */
  *show(
    operation: 'update' | 'delete',
    key: Key,
    old: Row,
    row: MutableRow | undefined,
    isNewest: boolean,
  ): Generator<Pause, MutableRow | typeof CHANGED | undefined, undefined> {
    const waiting = this.#lock(key, row === undefined ? 'update' : this.#strength(old, row), isNewest)
    if (waiting !== undefined) yield new Pause(waiting)
    if (!isNewest && isChanged(this.#txn, key)) return CHANGED
    const { written } = this.#txn
    // Generated columns are computed after the triggers.
    if (row !== undefined) for (const { position } of this.writer.generated) row[position] = null
    const versions = this.triggers!.readsVersions ? { old: this.versionAt(key), new: undefined } : undefined
    const shown = yield* this.triggers!.before(operation, old, row, versions)
    if (shown !== undefined && this.#txn.hasWrittenSince(key, written))
      throw changedByTrigger(this.merges ? 'update or delete' : operation)
    return shown
  }

  /** `row` is prepared. `isNewest`: `old` is the newest version there is. Throws write-conflict above READ COMMITTED. */
  update(key: Key, old: Row, row: Row, isNewest = false): NotYet | undefined {
    const { primary } = this.writer
    if (this.#stage === 0) {
      if (this.checksHaveWritten && this.#txn.hasWrittenSince(key, this.#preparedFrom))
        throw changedByTrigger(this.merges ? 'update or delete' : 'update')
      const waiting = this.#lock(key, this.#strength(old, row), isNewest)
      if (waiting !== undefined) return waiting
      if (!isNewest && isChanged(this.#txn, key)) return CHANGED
      if (this.triggers?.readsVersions === true) this.triggers.versions = { old: this.versionAt(key), new: undefined }
      if (isNewest) this.#refuseNewLabels(old, row)
      this.#isOwn = this.writer.foreignKeys.length > 0 && this.#hasChanged(key)
      const newKey = primary !== undefined && this.#changes(primary.attributes, old, row) ? this.#primaryKey!(row) : key
      if (this.#drifts && !this.#findFormer(key, old, newKey === key ? row : undefined)) return GIVING_WAY
      if (newKey !== key) {
        const other = this.#claimKey(row, newKey)
        if (other !== undefined) return other
        this.#txn.remove(key)
        this.#txn.noteNewRow(newKey, key)
      }
      this.#store(newKey, row)
      this.key = newKey
      this.#stage = 1
    }
    const newKey = this.key
    const moved = newKey !== key
    while (this.#stage <= this.indexes.length) {
      const index = this.indexes[this.#stage - 1]!
      if (moved || (this.#changes(index.writer.attributes, old, row) && !this.#isRestated(index, old, row))) {
        const waiting = this.#replaceEntry(index, key, old, newKey, row)
        if (waiting !== undefined) return waiting
      }
      this.#stage++
    }
    this.#stage = 0
    this.#change.update()
    this.#queue.versions?.push(this.versionAt(newKey))
    if (this.triggers?.readsVersions === true)
      this.triggers.versions = { old: this.triggers.versions?.old, new: this.versionAt(newKey) }
    if (this.#watched) this.#queue.updated(this.writer, old, newKey, row, this.#isOwn)
    if (this.#asksViews) this.checkViews?.(row, this.writer.table.oid)
    return undefined
  }

  /**
   * A row's newest version may hold a later label that the statement cannot name. It is written back as it was (types/record/enum.ts),
   * but no key can be made of it: 40001 where the change needs one. `row` undefined: it is deleted.
   */
  #refuseNewLabels(old: Row, row: Row | undefined): void {
    const { ofUsersTypes, primary, indexes, position, layout } = this.writer
    for (const attribute of ofUsersTypes) {
      const value = old[position[attribute]!]!
      if (value === null) continue
      const isWhole = row === undefined || (primary !== undefined && this.#changes(primary.attributes, old, row))
      const needsIt = ({ attributes }: Pick<IndexWriter, 'attributes'>): boolean =>
        attributes.has(attribute) && (isWhole || this.#changes(attributes, old, row!))
      if (!indexes.some(needsIt) && (row === undefined || primary === undefined || !needsIt(primary))) continue
      const text = layout.slots[attribute - 1]!.type!.output(value, this.#x.context)
      if (text.match(UNKNOWN_LABELS)?.some((each) => isLabel(this.#x, Number(each.slice(1)))) === true)
        throw sqlError('40001', 'could not serialize access due to concurrent update', {
          detail: 'The row has an enum label that was added after the statement began.',
        })
    }
  }

  /** In the indexes whose entries drift. `row` undefined: all entries go. False: the time slice is over. */
  #findFormer(key: Key, old: Row, row: Row | undefined): boolean {
    for (; this.#foundUpTo < this.indexes.length; this.#foundUpTo++) {
      const index = this.indexes[this.#foundUpTo]!
      const { drifts, attributes } = index.writer
      if (drifts === undefined || (row !== undefined && !this.#changes(attributes, old, row))) continue
      if (!index.findFormer(this.writer, this.#x, old, key)) return false
    }
    this.#foundUpTo = 0
    return true
  }

  #changes(attributes: ReadonlySet<number>, old: Row, row: Row): boolean {
    const { position } = this.writer
    for (const attribute of attributes) {
      const at = position[attribute]!
      // The same object or primitive: anything else may be equal in order and yet be written differently.
      if (at >= 0 && !Object.is(old[at], row[at])) return true
    }
    return false
  }

  /** ORMs set every column. Comparing bytes is far cheaper than finding a value's terms, or a vector's place in its graph. */
  #isRestated({ writer: { terms, vector, attributes } }: IndexRun, old: Row, row: Row): boolean {
    if (terms === undefined && vector === undefined) return false
    for (const attribute of attributes) {
      const at = this.writer.position[attribute]!
      if (at >= 0 && !sameImage(this.writer, attribute, old[at]!, row[at]!)) return false
    }
    return true
  }

  #replaceEntry(index: IndexRun, oldKey: Key, old: Row, key: Key, row: Row): Promise<unknown> | undefined {
    if (index.writer.terms !== undefined) {
      this.#replaceTerms(index, index.formerTermEntries(old, oldKey), index.termEntries(row, key), key)
      return this.#exclude(index, row, key)
    }
    let before = index.formerEntry(old, oldKey)
    const beforeMeets = index.meets
    // An entry of a vector index holds more than its key says.
    if (index.writer.vector === undefined && before !== undefined && before === index.entry(row, key) && oldKey === key)
      return undefined
    if (before !== undefined && beforeMeets && !this.#owns(index, before, oldKey)) before = undefined
    if (before !== undefined && beforeMeets) {
      const waiting = this.#lock(before, 'update', true)
      if (waiting !== undefined) return waiting
    }
    // The lock of the new entry comes before anything is taken away: this may be called again.
    const after = index.entry(row, key)
    if (after !== before && after !== undefined && index.meets) {
      const waiting = this.#claimEntry(index, row, after)
      if (waiting !== undefined) return waiting
    }
    if (before !== undefined && before !== after) this.#txn.remove(before)
    return this.#addEntry(index, row, key, before)
  }

  /** Until a unique index is valid, rows may have equal values, and the entry may be another one's. */
  #owns(index: IndexRun, entry: Key, key: Key): boolean {
    if (index.writer.info.valid) return true
    const found = this.#txn.getNewest(entry)
    return found !== undefined && found.buffer.latin1Slice(found.start, found.end) === key
  }

  /** `moves`: the row goes to another partition. */
  delete(key: Key, old: Row, isNewest = false, moves = false): NotYet | undefined {
    if (this.#stage === 0) {
      const waiting = this.#lock(key, 'update', isNewest)
      if (waiting !== undefined) return waiting
      if (!isNewest && isChanged(this.#txn, key)) return CHANGED
      if (this.triggers?.readsVersions === true) this.triggers.versions = { old: this.versionAt(key), new: undefined }
      if (isNewest) this.#refuseNewLabels(old, undefined)
      if (this.#drifts && !this.#findFormer(key, old, undefined)) return GIVING_WAY
      this.#txn.remove(key)
      this.#stage = 1
    }
    while (this.#stage <= this.indexes.length) {
      const index = this.indexes[this.#stage - 1]!
      const isOfTerms = index.writer.terms !== undefined
      if (isOfTerms) this.#replaceTerms(index, index.formerTermEntries(old, key), NO_ENTRIES, key)
      const entry = isOfTerms ? undefined : index.formerEntry(old, key)
      if (entry !== undefined && (!index.meets || this.#owns(index, entry, key))) {
        if (index.meets) {
          const waiting = this.#lock(entry, 'update', true)
          if (waiting !== undefined) return waiting
        }
        this.#txn.remove(entry)
      }
      this.#stage++
    }
    this.#stage = 0
    this.#change.delete()
    if (this.#watched) this.#queue.deleted(this.writer, old, moves)
    return undefined
  }

  /** Inserts one row, into its partition if there are any. The row as this table has it; undefined when a trigger leaves it out. */
  *put(given: MutableRow, isAction = false): Generator<Pause, MutableRow | undefined, undefined> {
    if (this.router !== undefined) {
      this.checkBound(given)
      const place = this.router.find(given)
      const written = yield* this.partition(place).put(place.inside(given), isAction)
      return written && asReturned(place, written)
    }
    const row = this.triggers === undefined ? given : yield* this.triggers.before('insert', undefined, given)
    if (row === undefined) return undefined
    this.prepare(row, isAction ? undefined : this.#queue.isMoving ? 'updated' : 'inserted')
    const key = this.newKey(row)
    for (let wait = this.insert(row, key, false); wait !== undefined; wait = this.insert(row, key, false))
      yield new Pause(wait)
    return row
  }

  /**
   * A row of partition `from` that belongs to another now: it is deleted there, and inserted from this table on, which the
   * statement names. Rows are the partition's; what comes back is this table's. undefined: a trigger has left it out.
   * `isAction`: of a foreign key, which the statement's policies and views do not bind.
   */
  *move(
    from: TableRun,
    key: Key,
    old: Row,
    next: MutableRow,
    isNewest: boolean,
    isAction = false,
  ): Generator<Pause, MutableRow | typeof CHANGED | undefined, undefined> {
    const { outside } = destination(this.writer.table, from.writer.table)
    // Its new partition may store what this one computes.
    from.generate(next)
    let isLocked = isNewest
    if (from.triggers?.changesRows('delete') === true) {
      const shown = yield* from.show('delete', key, old, undefined, isNewest)
      if (shown === CHANGED || shown === undefined) return shown
      isLocked = true
    }
    let wait = from.delete(key, old, isLocked, true)
    for (; wait !== undefined && wait !== CHANGED; wait = from.delete(key, old, isLocked, true)) yield pauseFor(wait)
    if (wait === CHANGED) return CHANGED
    this.#txn.noteLeft(key)
    this.#queue.isMoving = true
    const moved = yield* this.put(outside(next), isAction)
    this.#queue.isMoving = false
    if (moved !== undefined) this.#queue.moved(this.writer, from.writer.table, outside(old as MutableRow), moved)
    else this.triggers?.gather('update', outside(old as MutableRow), undefined)
    return moved
  }
}
