/**
 * The look-ups behind foreign keys: a child looks for its parent and locks it, a parent that goes looks for its children. Both read
 * the newest state, and wait for whoever is changing what they find. When they are made is the queue's business (modify-foreign.ts).
 */

import type { Key, Timestamp } from '../../../storage/keys/brand.ts'
import { prefixSpan } from '../../../storage/keys/map.ts'
import { type Found, PAGE_HEADER_BYTES, rowTimestamp, type Span, type TableLockMode } from '../../../storage/kv/kv.ts'
import { equalPrefixes, pointWriter, rowSpan } from '../../access/keys.ts'
import { type RowReader, rowReader } from '../../access/row.ts'
import type { Catalog, RelationRow } from '../../catalog/catalog.ts'
import type { CatalogCallContext } from '../../catalog/functions/call-context.ts'
import { relationLock } from '../../catalog/lock-names.ts'
import { membersOf, partitionsBelow } from '../../catalog/partitions/partitions.ts'
import { sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import { isSameKey, type Row } from '../../types/value.ts'
import { type Execution, type MutableRow, Pause, SLICE_OVER } from '../operator.ts'
import { type ForeignKey, foreignKeyOf, type IndexPath, type ParentPlace, pick } from './foreign-key.ts'
import { sameValue } from './modify-table.ts'
import { haveSameKeys, keepsKey, placeNow } from './recheck.ts'
import { Router } from './route.ts'
import { mayTell, tableFields } from './violations.ts'

export type Waits<T> = Generator<Pause, T, undefined>

// ---- children look for their parent

const notPresent = (x: Execution, fk: ForeignKey, detail: string) =>
  sqlError(
    '23503',
    `insert or update on table "${fk.childTable.name}" violates foreign key constraint "${fk.constraint.name}"`,
    {
      detail,
      ...tableFields(x.catalog, fk.childTable),
      constraint: fk.constraint.name,
    },
  )

/** 'Key (a, b)=(1, 2)' with plain names, as these messages have it. */
function described(x: Execution, table: RelationRow, columns: readonly number[], values: Row): string {
  if (!columns.every(mayTell(x.catalog, table, x.context))) return 'Key'
  const rows = columns.map((column) => table.columns[column - 1]!)
  const texts = rows.map((row, i) =>
    values[i] === null ? 'null' : x.catalog.type(row.type).output(values[i]!, x.context),
  )
  return `Key (${rows.map((row) => row.name).join(', ')})=(${texts.join(', ')})`
}

/** Parents that are known to be there, and locked. It holds until a trigger or an action may have taken one away. */
export type Verified = Map<ForeignKey, Set<Key>>
const VERIFIED_MAX = 10_000

/** Throws 23503 unless the parent of these child values is there; locks it. */
export function* childCheck(x: Execution, fk: ForeignKey, values: Row, known: Verified): Waits<void> {
  if (values.includes(null)) throw notPresent(x, fk, 'MATCH FULL does not allow mixing of null and nonnull key values.')
  let verified = known.get(fk)
  if (verified === undefined || verified.size >= VERIFIED_MAX) known.set(fk, (verified = new Set()))
  const found = yield* findParent(x, fk, values, verified)
  if (!found)
    throw notPresent(
      x,
      fk,
      `${described(x, fk.childTable, fk.constraint.columns, values)} is not present in table "${fk.parentTable.name}".`,
    )
}

const ROUTERS = Symbol('the ways into partitioned tables that foreign keys refer to')

/** Where the parent of these values lies; undefined: no partition is for such a key, or only a search can tell. */
export function parentPlace(x: Execution, fk: ForeignKey, values: Row): ParentPlace | undefined {
  const converted = fk.toParent(x)?.(values)
  return converted === undefined || converted.includes(null) ? undefined : placeOfKey(x, fk, converted)
}

/** The same of a key as the referenced table has it. */
function placeOfKey(x: Execution, fk: ForeignKey, key: Row): ParentPlace | undefined {
  const { parentTable, env } = fk
  if (parentTable.partitioning === undefined) return fk.parentIn(parentTable)
  let routers = x.kept.get(ROUTERS) as Map<ForeignKey, Router> | undefined
  if (routers === undefined) x.kept.set(ROUTERS, (routers = new Map()))
  let router = routers.get(fk)
  if (router === undefined) routers.set(fk, (router = new Router(parentTable, x, env)))
  // The columns of its partition key are all among those of its unique keys.
  const row: MutableRow = new Array(parentTable.columns.length).fill(null)
  for (let i = 0; i < key.length; i++) row[fk.parentPositions[i]!] = key[i]!
  const found = router.look(row)
  return found === undefined || isLeaving(fk, found.table) ? undefined : fk.parentIn(found.table)
}

/** An older snapshot still reads a partition that is being detached, but nothing may come to refer to its rows. */
function isLeaving({ parentTable, env: { catalog } }: ForeignKey, table: RelationRow): boolean {
  for (let at = table; at.oid !== parentTable.oid && at.bound !== undefined; at = catalog.relation(at.parents![0]!)!)
    if (at.detaching === true) return true
  return false
}

function* findParent(x: Execution, fk: ForeignKey, values: Row, verified: Set<Key> | undefined): Waits<boolean> {
  const converted = fk.toParent(x)?.(values)
  if (converted === undefined) return yield* searchParent(x, fk, values)
  const place = placeOfKey(x, fk, converted)
  if (place === undefined) return false
  const { path } = place
  const key = parentKey(x, path, converted)
  if (key === undefined) return false
  // Another value may have been converted to this key.
  if (fk.sameTypes && verified?.has(key)) return true
  x.txn.noteRead(key)
  const isThere = yield* lockParent(x, fk, place, key, values)
  if (isRebuilt(x, fk, path)) {
    const now = yield* renewed(x, fk)
    return now === undefined || (yield* findParent(x, now, now.relabelled(fk, values), undefined))
  }
  if (!isSeen(x, fk, place, key) || !isThere) return false
  verified?.add(key)
  return true
}

/** USING INDEX can make a referenced index deferrable: its entries then go on with their rows' keys. */
function parentKey({ txn }: Execution, path: IndexPath, values: Row): Key | undefined {
  const key = pointWriter(path.space)(path.order.map((at) => values[at]!))
  if (key === undefined || path.clustered || path.relation.index!.immediate) return key
  const scanner = txn.scanNewest(prefixSpan(key))
  try {
    const buffer = scanner.next(1)?.buffer
    return buffer === undefined
      ? key
      : (buffer.latin1Slice(PAGE_HEADER_BYTES, PAGE_HEADER_BYTES + buffer.readUInt32LE(0)) as Key)
  } finally {
    scanner.close()
  }
}

/**
 * REPEATABLE READ and above: whether the parent was there at the snapshot. One that has gone since, or has given its key to
 * another row, or has another key of any kind, ends the transaction: run again, it will see so.
 */
function isSeen(x: Execution, { env, parentTable }: ForeignKey, { path, writer }: ParentPlace, key: Key): boolean {
  const { txn } = x
  if (txn.isolation === 'read-committed') return true
  const rowOf = (found: Found | undefined): Key | undefined =>
    found === undefined || path.clustered ? found && key : (found.buffer.latin1Slice(found.start, found.end) as Key)
  // An index that was filled since has no entries at the snapshot: the row itself has to tell.
  const isYoung = path.relation.index!.unread === true
  const seen = rowOf(isYoung ? txn.getNewest(key) : txn.getSeen(key))
  if (seen === undefined || (isYoung && txn.getSeen(seen) === undefined)) {
    // As in PostgreSQL, a partitioned table's newer rows count too.
    if (parentTable.partitioning !== undefined) return true
    x.refuseMoved?.(env.catalog, writer.table.oid)
    return false
  }
  // One that others have deleted comes before the transaction's own with that key.
  if (txn.allAt([key]).length > 1) throw changedMeanwhile()
  if (
    seen !== rowOf(txn.getNewest(key)) ||
    (txn.isChanged(seen) && !txn.hasWritten(seen) && !keepsKey(txn, seen, writer.table, env))
  )
    throw changedMeanwhile()
  return true
}

const changedMeanwhile = () => sqlError('40001', 'could not serialize access due to concurrent update')

/** Whether the parent of this key is there among all that is committed; locks it. */
function* lockParent(x: Execution, fk: ForeignKey, place: ParentPlace, key: Key, values: Row): Waits<boolean> {
  const { txn } = x
  const { path, writer, positions } = place
  if (!fk.sameTypes) {
    // The conversion may have lost something: the operator has the last word.
    const rowKey = path.clustered ? key : entryValue(x, key)
    const found = rowKey === undefined ? undefined : txn.getNewest(rowKey)
    if (found === undefined || !fk.equals(x)(pick(writer.read(found.buffer, found.start), positions), values))
      return false
  }
  for (;;) {
    const rowKey = path.clustered ? key : entryValue(x, key)
    if (rowKey === undefined) return false
    const granted = txn.lock(rowKey, 'key-share', 'skip')
    if (granted === false) {
      // Someone is changing it; a row that is not there yet is not waited for.
      if (txn.getNewest(rowKey) === undefined) return false
      const promise = txn.lock(rowKey, 'key-share', 'wait')
      if (promise instanceof Promise) yield new Pause(promise)
    } else if (granted instanceof Promise) yield new Pause(granted)
    if (path.clustered ? txn.getNewest(key) !== undefined : entryValue(x, key) === rowKey) return true
    placeNow(txn, rowKey)
    if (path.clustered) return false
  }
}

function entryValue(x: Execution, entry: Key): Key | undefined {
  const found = x.txn.getNewest(entry)
  return found === undefined ? undefined : (found.buffer.latin1Slice(found.start, found.end) as Key)
}

/** Types that only their operator can compare: every parent is looked at. */
function* searchParent(x: Execution, fk: ForeignKey, values: Row): Waits<boolean> {
  const equals = fk.equals(x)
  for (const { table } of membersOf(fk.env.catalog, fk.parentTable)) {
    if (isLeaving(fk, table)) continue
    const { writer, positions } = fk.parentIn(table)
    x.txn.noteRead(writer.prefix)
    for (const parent of newestRows(x, rowSpan(x.catalog.databaseOid, table), writer.read)) {
      if (parent === undefined || !equals(pick(parent.row, positions), values)) continue
      const { key } = parent
      const promise = x.txn.lock(key, 'key-share', 'wait')
      if (promise instanceof Promise) yield new Pause(promise)
      const found = x.txn.getNewest(key)
      if (found !== undefined && equals(pick(writer.read(found.buffer, found.start), positions), values)) return true
      placeNow(x.txn, key)
    }
  }
  return false
}

// ---- the other table is locked first

const LOCKED = Symbol('tables that foreign keys have locked')

interface Locked {
  readonly names: Set<string>
  /** As it was after the last of these locks. */
  catalog: Catalog
}

const lockedBy = (x: Execution): Locked => {
  if (!x.kept.has(LOCKED)) x.kept.set(LOCKED, { names: new Set(), catalog: x.catalog } satisfies Locked)
  return x.kept.get(LOCKED) as Locked
}

/**
 * Locks tables, as the statement that PostgreSQL runs there would. Until then others may have emptied or changed them: gives the
 * foreign key as it is now, undefined when it is gone.
 */
function* afterLocking(
  x: Execution,
  fk: ForeignKey,
  tables: readonly RelationRow[],
  mode: TableLockMode,
): Waits<ForeignKey | undefined> {
  const locked = lockedBy(x)
  for (const { oid } of tables) {
    const name = `${mode} ${oid}`
    if (locked.names.has(name)) continue
    const granted = x.txn.lockTarget(relationLock(x.catalog, oid), mode, 'wait')
    if (granted instanceof Promise) yield new Pause(granted)
    locked.names.add(name)
    locked.catalog = (x.context as CatalogCallContext).newestCatalog()
  }
  const { catalog } = locked
  if (catalog.version === fk.version) return fk
  const child = catalog.relation(fk.childTable.oid)
  const keys = child?.constraints.filter(({ type }) => type === 'f')
  // A change of a column's type makes it anew, under its name.
  const constraint =
    keys?.find(({ oid }) => oid === fk.constraint.oid) ?? keys?.find(({ name }) => name === fk.constraint.name)
  return child && constraint && foreignKeyOf(child, constraint, { ...fk.env, catalog })
}

/** These locks let REINDEX in, and what was the index gets no more changes: a look-up there has to be made again. */
function isRebuilt({ context }: Execution, fk: ForeignKey, { clustered, relation }: IndexPath): boolean {
  if (clustered) return false
  const catalog = (context as CatalogCallContext).newestCatalog()
  return catalog.version !== fk.version && catalog.relation(relation.oid)?.storageId !== relation.storageId
}

function renewed(x: Execution, fk: ForeignKey): Waits<ForeignKey | undefined> {
  lockedBy(x).catalog = (x.context as CatalogCallContext).newestCatalog()
  return afterLocking(x, fk, [], 'row-share')
}

/** The referenced table, and the partition where the parent of these child values lies. */
export function* lockParentTables(x: Execution, given: ForeignKey, values: Row): Waits<ForeignKey | undefined> {
  const fk = yield* afterLocking(x, given, [given.parentTable], 'row-share')
  if (fk?.parentTable.partitioning === undefined) return fk
  const place = parentPlace(x, fk, fk.relabelled(given, values))
  return place === undefined ? fk : yield* afterLocking(x, fk, [place.writer.table], 'row-share')
}

/** The referencing table, with all its partitions. */
export function* lockChildTables(x: Execution, given: ForeignKey, mode: TableLockMode): Waits<ForeignKey | undefined> {
  let fk = yield* afterLocking(x, given, [given.childTable], mode)
  for (let seen: ForeignKey | undefined; fk !== seen && fk?.childTable.partitioning !== undefined;) {
    seen = fk
    fk = yield* afterLocking(x, fk, partitionsBelow(fk.env.catalog, fk.childTable), mode)
  }
  return fk
}

// ---- checks that were deferred

/** At the end of the transaction: the child row must still be there, with these values, for its parent to matter. */
export function* deferredChild(x: Execution, fk: ForeignKey, key: Key, values: Row, verified: Verified): Waits<void> {
  const found = isDropped(x, fk) ? undefined : x.txn.getNewest(key)
  if (found === undefined) return
  const now = pick(fk.child.read(found.buffer, found.start), fk.childPositions)
  const run = fk.childTypes.map((type) => x.catalog.type(type).hashKey)
  const same = now.every(
    (value, i) =>
      value === values[i] ||
      (value !== null && values[i] !== null && run[i] !== undefined && isSameKey(run[i]!(value), run[i]!(values[i]!))),
  )
  if (!same) return
  const current = yield* lockParentTables(x, fk, values)
  if (current !== undefined) yield* childCheck(x, current, current.relabelled(fk, values), verified)
}

export function* deferredParent(x: Execution, fk: ForeignKey, key: Row): Waits<void> {
  if (isDropped(x, fk)) return
  const current = yield* lockChildTables(x, fk, 'row-share')
  if (current !== undefined) yield* noAction(x, current, current.relabelled(fk, key), true)
}

/** The constraint may have gone with its other table while the check waited. */
const isDropped = ({ catalog }: Execution, { childTable, constraint }: ForeignKey): boolean =>
  catalog.relation(childTable.oid)?.constraints.some(({ oid }) => oid === constraint.oid) !== true

// ---- parents look for their children

/** 23503 when children still point at the old key. `replaceable`: unless another row has that key by now (NO ACTION). */
export function* noAction(
  x: Execution,
  fk: ForeignKey,
  values: Row,
  replaceable: boolean,
  known?: KnownChildren,
): Waits<void> {
  const path = replaceable ? placeOfKey(x, fk, values)?.path : undefined
  if (path !== undefined) {
    const key = parentKey(x, path, values)
    if (key !== undefined && (path.clustered ? x.txn.getNewest(key) !== undefined : entryValue(x, key) !== undefined))
      return
  }
  if (!(yield* hasChild(x, fk, values, known))) return
  throw sqlError(
    '23503',
    `update or delete on table "${fk.parentTable.name}" violates foreign key constraint "${fk.constraint.name}" on table "${fk.childTable.name}"`,
    {
      detail: `${described(x, fk.parentTable, fk.constraint.foreignKey!.columns, values)} is still referenced from table "${fk.childTable.name}".`,
      ...tableFields(x.catalog, fk.childTable),
      constraint: fk.constraint.name,
    },
  )
}

/** Whether a row points at these parent values that nobody is about to take away. */
function* hasChild(x: Execution, fk: ForeignKey, values: Row, known?: KnownChildren): Waits<boolean> {
  for (const part of fk.childParts) if (yield* hasChildIn(x, part, values, known)) return true
  return false
}

function* hasChildIn(x: Execution, fk: ForeignKey, values: Row, known?: KnownChildren): Waits<boolean> {
  for (;;) {
    const [child] = yield* childrenOf(x, fk, values, 1, known)
    if (child === undefined) return false
    // Whoever adds one where there is none reads the parent.
    x.txn.noteRead(child.key)
    const granted = x.txn.lock(child.key, 'key-share', 'wait')
    if (!(granted instanceof Promise)) return true
    yield new Pause(granted)
    const found = x.txn.getNewest(child.key)
    if (found === undefined) x.txn.unlock(child.key)
    if (x.txn.isolation === 'read-committed') continue
    if (found === undefined || !haveSameKeys(fk.child, child.row, fk.child.read(found.buffer, found.start)))
      throw changedMeanwhile()
  }
}

export interface Child {
  readonly key: Key
  readonly row: MutableRow
  /** It may be newer than the snapshot, which knows another row by its key. */
  readonly version: Timestamp
}

/** Spares a parent the scan of a table that has no index for it. */
export interface KnownChildren {
  /** All of them. undefined: they have to be looked for. */
  of(fk: ForeignKey, parent: Row): Waits<Child[] | undefined>
}

/** Child rows of the newest state that point at these parent values; it may stop at so many. */
export function* childrenOf(
  x: Execution,
  fk: ForeignKey,
  values: Row,
  most: number,
  known?: KnownChildren,
): Waits<Child[]> {
  const path = fk.childPath
  const all = path === undefined && known !== undefined ? yield* known.of(fk, values) : undefined
  if (all !== undefined) return all
  const equals = fk.equals(x)
  const { child } = fk
  const keyOf = rowReader(child.layout, fk.constraint.columns)
  const read: ChildReader = (buffer, at) => (equals(values, keyOf(buffer, at)) ? child.read(buffer, at) : undefined)
  const spans = path === undefined ? [rowSpan(x.catalog.databaseOid, fk.childTable)] : childSpans(path, values)
  const children: Child[] = []
  for (const span of spans) {
    const rows = path === undefined || path.clustered ? newestRows(x, span, read) : rowsOfEntries(x, span, read)
    for (const found of rows) {
      if (found !== undefined) children.push(found)
      if (children.length >= most) return children
      if (x.sliceOver()) yield SLICE_OVER
    }
  }
  if (path === undefined || !isRebuilt(x, fk, path)) return children
  const now = yield* renewed(x, fk)
  return now === undefined ? [] : yield* childrenOf(x, now, now.relabelled(fk, values), most)
}

/** Where an index has the children of these parent values. */
export function childSpans({ space, order }: IndexPath, values: Row): Span[] {
  return equalPrefixes(
    space,
    {
      equal: order.map(() => ({ kind: 'value', expression: NO_EXPRESSION })),
      lower: undefined,
      upper: undefined,
      notNull: false,
    },
    { equal: order.map((at) => values[at]!), lower: null, upper: null },
  ).map(prefixSpan)
}
const NO_EXPRESSION = { kind: 'const', value: null, type: OID.unknown, typmod: -1 } as const

/** Undefined: the row is another parent's. */
type ChildReader = (...at: Parameters<RowReader>) => MutableRow | undefined

/** Among a table's rows, or index entries' rows, at the newest committed state and with the transaction's own; undefined in between. */
export function* newestRows(
  x: Execution,
  span: Span,
  read: ChildReader,
): Generator<Child | undefined, void, undefined> {
  const scanner = x.txn.scanNewest(span)
  try {
    for (let page = scanner.next(256); page !== undefined; page = scanner.next(256)) {
      const { buffer, bytes } = page
      const children: Child[] = []
      for (let o = 0; o < bytes;) {
        const at = o + PAGE_HEADER_BYTES + buffer.readUInt32LE(o)
        const row = read(buffer, at)
        if (row !== undefined)
          children.push({
            key: buffer.latin1Slice(o + PAGE_HEADER_BYTES, at) as Key,
            row,
            version: rowTimestamp(buffer, o),
          })
        o = at + buffer.readUInt32LE(o + 4)
      }
      yield* children
      yield undefined
    }
  } finally {
    scanner.close()
  }
}

function* rowsOfEntries(x: Execution, span: Span, read: ChildReader): Generator<Child | undefined, void, undefined> {
  // Rows as old as their entries: during a pause others may give a child another key, where the scan does not see it.
  const { newest } = x.txn
  for (const key of entriesIn(x, span)) {
    const found = x.txn.getNewest(key, newest)
    const row = found && read(found.buffer, found.start)
    yield found && row && { key, row, version: found.timestamp }
  }
}

/** So many children of a parent are expected with those of other parents (coming-keys.ts), the others when its turn has come. */
export const CHILDREN_AT_FIRST = 16

/** The keys of the rows that index entries stand for. */
export function* entriesIn(x: Execution, span: Span): Generator<Key, void, undefined> {
  const scanner = x.txn.scanNewest(span)
  try {
    for (let page = scanner.next(256); page !== undefined; page = scanner.next(256)) {
      const { buffer, bytes } = page
      const keys: Key[] = []
      for (let o = 0; o < bytes;) {
        const at = o + PAGE_HEADER_BYTES + buffer.readUInt32LE(o)
        o = at + buffer.readUInt32LE(o + 4)
        keys.push(buffer.latin1Slice(at, o) as Key)
      }
      if (keys.length > CHILDREN_AT_FIRST && x.txn.hasFarRows()) x.txn.expect(keys.map(prefixSpan))
      yield* keys
    }
  } finally {
    scanner.close()
  }
}

/** An action or a trigger has changed or deleted the child since it had these values: its new version has a check of its own. */
export function isSuperseded({ txn }: Execution, fk: ForeignKey, key: Key, values: Row): boolean {
  const found = txn.getNewest(key)
  if (found === undefined) return txn.hasWritten(key)
  const now = pick(fk.child.read(found.buffer, found.start), fk.childPositions)
  return fk.constraint.columns.some((column, i) => !sameValue(fk.child, column, values[i]!, now[i]!))
}
