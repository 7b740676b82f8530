/**
 * Large objects in the store: whose one is and how long, and its bytes in pages of 2,048. They lie where the rows of a table with
 * the storage id 0 would, so that they go with their database.
 *
 *     /table/5/0/pk/42       owner, privileges, length
 *     /table/5/0/1/42/7      bytes from 14,336 on; a page that is not there is zeros
 *
 * Whoever changes one locks its first key, and with it all of its pages. An object may be long and nearly empty: what goes through
 * its pages goes through those that are there.
 */
import type { Key, Oid } from '../../storage/keys/brand.ts'
import { createKeyEncoder } from '../../storage/keys/encode.ts'
import { indexPrefix, type KeySpan, PRIMARY_INDEX, prefixSpan, tableSpan } from '../../storage/keys/map.ts'
import { PAGE_HEADER_BYTES, type Scanner, type Span, type Txn } from '../../storage/kv/kv.ts'

export interface LargeObject {
  readonly owner: Oid
  readonly acl?: readonly string[]
  readonly length: number
}

const PAGE_BYTES = 2048
const STORAGE = 0
const PAGES = 1
/** Above every page's number. */
const NO_PAGE = 2 ** 32 - 1
const encoder = createKeyEncoder()

export const objectsSpan = (database: Oid): KeySpan => tableSpan(database, STORAGE)

export function objectKey(database: Oid, object: number): Key {
  encoder.start(indexPrefix(database, STORAGE, PRIMARY_INDEX))
  encoder.column(false, false)
  encoder.uint32(object)
  return encoder.finish() as Key
}
/** Whose key or page that is; undefined: it is a table's. */
export function objectOf(database: Oid, key: Key): number | undefined {
  if (!key.startsWith(objectsSpan(database).from)) return undefined
  return Buffer.from(key, 'latin1').readUInt32BE(objectKey(database, 0).length - 4)
}
function pageKey(database: Oid, object: number, page: number): Key {
  encoder.start(indexPrefix(database, STORAGE, PAGES))
  encoder.column(false, false)
  encoder.uint32(object)
  encoder.column(false, false)
  encoder.uint32(page)
  return encoder.finish() as Key
}
const pagesBetween = (database: Oid, object: number, from: number, to: number): Span => ({
  from: pageKey(database, object, from),
  to: pageKey(database, object, to),
})

/** `isLocked`: as it is now, not as the snapshot has it. */
export function readObject(txn: Txn, database: Oid, object: number, isLocked = false): LargeObject | undefined {
  const key = objectKey(database, object)
  const found = isLocked ? txn.getNewest(key) : txn.getSeen(key)
  return found === undefined
    ? undefined
    : (JSON.parse(found.buffer.toString('utf8', found.start, found.end)) as LargeObject)
}
export function putObject(txn: Txn, database: Oid, object: number, row: LargeObject): void {
  txn.put(objectKey(database, object), Buffer.from(JSON.stringify(row)))
}

/** Of an object that is locked. */
function pageOf(txn: Txn, database: Oid, object: number, page: number): Buffer | undefined {
  const found = txn.getNewest(pageKey(database, object, page))
  return found === undefined ? undefined : found.buffer.subarray(found.start, found.end)
}

/** At most `length` bytes from `offset` on, as they were when the transaction had `written` so far. */
export function readBytes(
  txn: Txn,
  database: Oid,
  object: number,
  row: LargeObject,
  offset: number,
  length: number,
  written?: number,
): Uint8Array {
  const end = Math.min(row.length, offset + length)
  const out = new Uint8Array(Math.max(0, end - offset))
  if (out.length === 0) return out
  const span = pagesBetween(database, object, Math.floor(offset / PAGE_BYTES), Math.ceil(end / PAGE_BYTES))
  const numberPlace = indexPrefix(database, STORAGE, PAGES).length + NUMBER_BYTES
  for (const [key, page] of rows(txn.scanSeen(span, written))) {
    const start = numberAt(key, numberPlace) * PAGE_BYTES
    const wanted = page.subarray(Math.max(0, offset - start), Math.max(0, end - start))
    out.set(wanted, Math.max(0, start - offset))
  }
  return out
}

/** Of an object that is locked. */
export function writeBytes(txn: Txn, database: Oid, object: number, offset: number, bytes: Uint8Array): void {
  if (bytes.length === 0) return
  const row = readObject(txn, database, object, true)!
  for (let done = 0; done < bytes.length;) {
    const at = offset + done
    const within = at % PAGE_BYTES
    const part = bytes.subarray(done, done + PAGE_BYTES - within)
    const number = Math.floor(at / PAGE_BYTES)
    const before = pageOf(txn, database, object, number) ?? new Uint8Array()
    const page = new Uint8Array(Math.max(before.length, within + part.length))
    page.set(before)
    page.set(part, within)
    txn.put(pageKey(database, object, number), page)
    done += part.length
  }
  // Also where it is as long as before: whoever has an older snapshot sees by this key that it has changed.
  putObject(txn, database, object, { ...row, length: Math.max(row.length, offset + bytes.length) })
}

/** Of an object that is locked: shorter, or longer by zeros. */
export function truncate(txn: Txn, database: Oid, object: number, length: number): void {
  const row = readObject(txn, database, object, true)!
  const last = Math.floor(length / PAGE_BYTES)
  const kept = length % PAGE_BYTES
  const page = pageOf(txn, database, object, last)
  if (kept > 0) {
    const cut = new Uint8Array(kept)
    if (page !== undefined) cut.set(page.subarray(0, kept))
    txn.put(pageKey(database, object, last), cut)
  }
  removePages(txn, database, object, kept > 0 ? last + 1 : last)
  putObject(txn, database, object, { ...row, length })
}

function removePages(txn: Txn, database: Oid, object: number, from: number): void {
  for (const [key] of rows(txn.scanNewest(pagesBetween(database, object, from, NO_PAGE)))) txn.remove(key)
}

/** Of an object that is locked. */
export function removeObject(txn: Txn, database: Oid, object: number): void {
  removePages(txn, database, object, 0)
  txn.remove(objectKey(database, object))
}

/** `isNewest`: as they are now, not as the snapshot has them. */
export function* objects(
  txn: Txn,
  database: Oid,
  isNewest = false,
): Iterable<readonly [object: number, row: LargeObject]> {
  const prefix = indexPrefix(database, STORAGE, PRIMARY_INDEX)
  const span = prefixSpan(prefix)
  for (const [key, value] of rows(isNewest ? txn.scanNewest(span) : txn.scan(span)))
    yield [numberAt(key, prefix.length), JSON.parse(value.toString()) as LargeObject]
}
export function* pages(txn: Txn, database: Oid): Iterable<readonly [object: number, page: number, bytes: Uint8Array]> {
  const prefix = indexPrefix(database, STORAGE, PAGES)
  for (const [key, value] of rows(txn.scan(prefixSpan(prefix))))
    yield [numberAt(key, prefix.length), numberAt(key, prefix.length + NUMBER_BYTES), new Uint8Array(value)]
}

/** A tag, and the number's four bytes. */
const NUMBER_BYTES = 5
const numberAt = (key: string, at: number): number =>
  Buffer.from(key.slice(at + 1, at + NUMBER_BYTES), 'latin1').readUInt32BE(0)

/** Values are valid until the next one is asked for. */
export function* rows(scanner: Scanner): Iterable<readonly [key: Key, value: Buffer]> {
  try {
    for (let page = scanner.next(256); page !== undefined; page = scanner.next(256)) {
      let at = 0
      for (let i = 0; i < page.count; i++) {
        const keyEnd = at + PAGE_HEADER_BYTES + page.buffer.readUInt32LE(at)
        const valueEnd = keyEnd + page.buffer.readUInt32LE(at + 4)
        yield [
          page.buffer.toString('latin1', at + PAGE_HEADER_BYTES, keyEnd) as Key,
          page.buffer.subarray(keyEnd, valueEnd),
        ]
        at = valueEnd
      }
    }
  } finally {
    scanner.close()
  }
}
