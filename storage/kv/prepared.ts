/**
 * Prepared transactions (two-phase commit): what one has written and locked is put into the store, so that it can commit whatever
 * happens to the process, and keeps its locks until it does.
 *
 *     prepare      record: locks and moves, then writes     a commit of its own
 *                  the transaction takes the removal of the record among its writes, and lets go of its snapshot
 *     commit       its writes and the removal in one batch
 *     give up      the removal alone
 *     start        each record becomes a transaction again, with its locks, before anybody else can take them
 */
import { rowsOf } from '../engine/page.ts'
import type { Key } from '../keys/brand.ts'
import { invariant } from '../keys/invariant.ts'
import { FIRST_KEY, LAST_KEY, PREPARED, preparedKey } from '../keys/map.ts'
import type { LockStrength, TableLockMode } from '../mvcc/lock-modes.ts'
import { type ListedMoves, listMoves, type Moved, movedOf } from '../mvcc/own-moves.ts'
import type { BeginOptions, Kv, LockTarget, Txn } from './kv.ts'

/** A part ends with the write that goes beyond. */
const PART_BYTES = 1 << 20
const REMOVAL = 0xffff_ffff
const PAGE_ROWS = 16
/** They lie in the head, where earlier releases pass over them, and that is read whole. */
const RECORDED_MOVES_MAX = 16_384

/** Of no session. */
const OPTIONS: BeginOptions = { isolation: 'read-committed', readOnly: false, pid: 0, lockTimeoutMs: () => 0 }

export interface HeldLocks {
  readonly rows: readonly (readonly [Key, LockStrength])[]
  /** Tables in which writes stand for locks that let foreign keys' checks pass (bulk-locks.ts). */
  readonly keysKeptIn?: readonly Key[] | undefined
  readonly objects: readonly (readonly [LockTarget, TableLockMode])[]
}
/** The moves are for those who wait for its rows (../mvcc/moves.ts). */
interface Head extends HeldLocks, Partial<ListedMoves> {
  /** What the caller wants to know of it after a start. */
  readonly about: string
}

export interface PreparedTxn extends Pick<HeldLocks, 'objects'> {
  readonly name: string
  readonly about: string
  readonly txn: Txn
  readonly moved: Moved | undefined
}

/** Where it fails, the transaction has to be rolled back. */
export async function writeRecord(
  kv: Kv,
  txn: Txn,
  name: string,
  about: string,
  locks: HeldLocks,
  moved: Moved | undefined,
): Promise<void> {
  const moves = moved && listMoves(moved, RECORDED_MOVES_MAX)
  const record = kv.begin(OPTIONS)
  record.beginStatement()
  try {
    // Either may run out of memory: nothing must fail once the record is stored.
    for (const key of putRecord(record, txn, name, { about, ...locks, ...moves })) txn.remove(key)
    await record.commit()
  } finally {
    record.rollback()
  }
}

/** Gives the keys of its parts. */
function putRecord(record: Txn, txn: Txn, name: string, head: Head): readonly Key[] {
  const keys: Key[] = []
  const put = (part: Uint8Array): void => {
    const key = preparedKey(name, keys.length)
    take(record.lock(key, 'update', 'nowait'))
    record.put(key, part)
    keys.push(key)
  }
  put(Buffer.from(JSON.stringify(head)))
  let part: Buffer[] = []
  let bytes = 0
  const finishPart = (): void => {
    if (part.length > 0) put(Buffer.concat(part))
    part = []
    bytes = 0
  }
  txn.eachWritten({ from: FIRST_KEY, to: LAST_KEY }, (key, value) => {
    const lengths = Buffer.alloc(8)
    lengths.writeUInt32LE(key.length, 0)
    lengths.writeUInt32LE(value?.length ?? REMOVAL, 4)
    // The value is valid during the call alone.
    part.push(lengths, Buffer.from(key, 'latin1'), Buffer.from(value ?? []))
    bytes += 8 + key.length + (value?.length ?? 0)
    if (bytes >= PART_BYTES) finishPart()
  })
  finishPart()
  return keys
}

/** In a commit of its own: if that fails, the transaction is still prepared. */
export async function removeRecord(kv: Kv, txn: Txn): Promise<void> {
  const record: Key[] = []
  txn.eachWritten(PREPARED, (key) => record.push(key))
  invariant(record.length > 0, 'a prepared transaction has a record')
  const removal = kv.begin(OPTIONS)
  removal.beginStatement()
  for (const key of record) removal.remove(key)
  await removal.commit()
}

/** Enters a row's lock with just that strength, however many the transaction has. False: it is taken. */
type HoldRow = (txn: Txn, key: Key, strength: LockStrength) => boolean

/** Before anybody else takes locks. */
export function readRecords(kv: Kv, holdRow: HoldRow): PreparedTxn[] {
  const found = new Map<string, PreparedTxn & Replayed>()
  for (const [name, { about, rows, keysKeptIn = [], objects, moves, unlisted }] of readHeads(kv)) {
    const txn = kv.begin(OPTIONS)
    txn.beginStatement()
    for (const [target, mode] of objects) take(txn.lockTarget(target, mode, 'nowait'))
    for (const [key, strength] of rows) take(holdRow(txn, key, strength))
    const moved = moves && movedOf({ moves, unlisted })
    found.set(name, { name, about, txn, moved, objects, keysKeptIn, locked: new Set(rows.map(([key]) => key)) })
  }
  eachPart(kv, (name, key, part) => {
    const prepared = found.get(name)!
    if (key !== preparedKey(name, 0)) replay(prepared, part)
    prepared.txn.remove(key)
  })
  return [...found.values()]
}

/** Of a record's first part; undefined for other keys. */
export function nameOfHead(key: Key): string | undefined {
  const name = nameIn(key)
  return key === preparedKey(name, 0) ? name : undefined
}

export const headOf = (part: Buffer): Head => JSON.parse(part.toString()) as Head
const nameIn = (key: Key): string => key.slice(1, key.indexOf('\0', 1))

export function readHeads(kv: Kv): ReadonlyMap<string, Head> {
  const heads = new Map<string, Head>()
  eachPart(kv, (name, _, part) => {
    if (!heads.has(name)) heads.set(name, headOf(part))
  })
  return heads
}

function eachPart(kv: Kv, visit: (name: string, key: Key, part: Buffer) => void): void {
  const reader = kv.begin(OPTIONS)
  reader.beginStatement()
  const scanner = reader.scan(PREPARED)
  try {
    for (let page = scanner.next(PAGE_ROWS); page !== undefined; page = scanner.next(PAGE_ROWS))
      for (const { key, value } of rowsOf(page)) visit(nameIn(key), key, value)
  } finally {
    scanner.close()
    reader.rollback()
  }
}

/** Nobody else can hold it. */
function take(answer: Promise<boolean> | boolean | undefined): void {
  invariant(answer === undefined || answer === true, 'a lock of a prepared transaction is taken')
}

interface Replayed {
  readonly txn: Txn
  /** By entries. */
  readonly locked: ReadonlySet<Key>
  readonly keysKeptIn: readonly Key[]
}

function replay({ txn, locked, keysKeptIn }: Replayed, part: Buffer): void {
  for (let at = 0; at < part.length;) {
    const valueAt = at + 8 + part.readUInt32LE(at)
    const valueBytes = part.readUInt32LE(at + 4)
    const key = part.latin1Slice(at + 8, valueAt) as Key
    // The write stood for its lock, or needed none: then another transaction may hold one.
    // A foreign key's check may also have come since, beside an UPDATE that kept the row's keys.
    if (
      !locked.has(key) &&
      (keysKeptIn.some((table) => key.startsWith(table)) || txn.lock(key, 'update', 'skip') === false)
    )
      void txn.lock(key, 'no-key-update', 'skip')
    if (valueBytes === REMOVAL) {
      txn.remove(key)
      at = valueAt
    } else {
      at = valueAt + valueBytes
      txn.put(key, part.subarray(valueAt, at))
    }
  }
}
