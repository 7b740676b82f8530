/**
 * The committed catalogs of a store: one of the cluster (roles, databases) and one a database, read from the store's
 * catalog space when first asked for, then kept in memory and replaced by the next version at each commit of DDL.
 *
 *     edit(database, txn) → put, remove … → txn commits → publish(editor) → everyone's next statement sees it
 */
import { type Key, type Oid, oid, type Timestamp } from '../../../storage/keys/brand.ts'
import { invariant } from '../../../storage/keys/invariant.ts'
import {
  catalogKey,
  catalogSpan,
  readVarint,
  SPACE,
  statisticsKey,
  statisticsSpan,
  systemKey,
} from '../../../storage/keys/map.ts'
import { type Changes, type Kv, PAGE_HEADER_BYTES, type Span, type Txn } from '../../../storage/kv/kv.ts'
import { sqlError } from '../../types/error.ts'
import { bootstrapLocal, bootstrapShared, FIRST_USER_OID, NO_DATABASE } from '../builtin/bootstrap.ts'
import type { Descriptor, DescriptorKind, TypeRow } from '../catalog.ts'
import { CLASS_OF, KIND_OF } from '../classes.ts'
import { leaveOutDangling } from '../descriptors/dangling.ts'
import { decodeDescriptor, encodeDescriptor } from './codec.ts'
import { Editor } from './editor.ts'
import { DESCRIPTOR_KINDS, nextVersion, Objects, type RowOf } from './objects.ts'
import { CatalogView } from './view.ts'

export interface CatalogStore {
  /** Changes whenever the catalog of any database does. */
  readonly version: number
  /** The newest committed catalog of a database. Throws 3D000 when there is no such database. */
  catalog(database: Oid): CatalogView
  /** Of that catalog, without reading it; undefined: it is not in memory. */
  versionOf(database: Oid): number | undefined
  edit(database: Oid, txn: Txn): Editor
  /** After the editor's transaction has committed. */
  publish(editor: Editor): void
  /** CREATE DATABASE: the template's descriptors for the new database (its row is put with an editor; rows of tables are the caller's). */
  copyDatabase(txn: Txn, template: Oid, database: Oid): void
  /** DROP DATABASE: all its descriptors. */
  removeDatabase(txn: Txn, database: Oid): void
  /** Forgets what is in memory: something else (replication, restore) has changed the store. */
  reload(): void
  /** The same where it is known which descriptors a commit has written: only those are read again, when next asked for. */
  written(at: Timestamp, changes: Pick<Changes, 'each'>): void
}

export interface CatalogStoreOptions {
  /** A superuser of this name is made in a new store, beside `postgres` and `alopex`. */
  readonly osUser?: string
  /** A new store is not written to (a replica waiting for its first snapshot). */
  readonly readOnly?: boolean
}

/** How many ids one write reserves: after a crash the rest of the block is never used. */
const BLOCK = 64
/** The first id that is not reserved, as decimal text. */
export const NEXT_OID = systemKey('catalog/next-oid')
export const NEXT_STORAGE = systemKey('catalog/next-storage')

export async function openCatalogStore(kv: Kv, options: CatalogStoreOptions = {}): Promise<CatalogStore> {
  const store = new LiveCatalogs(kv)
  if (options.readOnly !== true && store.isEmpty()) await store.bootstrap(options.osUser)
  return store
}

interface Loaded {
  local: Objects
  view: CatalogView
}

/** Descriptors by key, each with its version. One that is put again unchanged has to be a new object: caches go by that. */
type Decoded = Map<string, { readonly version: bigint; readonly row: Descriptor }>

class LiveCatalogs implements CatalogStore {
  readonly #kv: Kv
  #version = nextVersion()
  #shared: Objects | undefined
  readonly #databases = new Map<Oid, Loaded>()
  /** By database: what was in memory, and the keys that another node has written since. */
  readonly #behind = new Map<Oid, { readonly objects: Objects; readonly keys: Set<Key> }>()
  #writtenAt: Timestamp | undefined
  /** Something was read before that commit could be seen. */
  #hasReadEarly = false
  /** By database, from the first reload on: only what has changed is decoded again. */
  #decoded: Map<Oid, Decoded> | undefined
  readonly nextOid: () => Oid
  readonly nextStorageId: () => number

  constructor(kv: Kv) {
    this.#kv = kv
    const oids = counter(kv, NEXT_OID, FIRST_USER_OID)
    this.nextOid = () => oid(oids())
    this.nextStorageId = counter(kv, NEXT_STORAGE, 1)
  }

  get version(): number {
    return this.#version
  }

  isEmpty(): boolean {
    return this.#read((txn) => !txn.anyIn(catalogSpan(NO_DATABASE)))
  }

  async bootstrap(osUser: string | undefined): Promise<void> {
    const txn = this.#begin()
    const shared = bootstrapShared(osUser)
    writeAll(txn, NO_DATABASE, shared)
    for (const row of shared.all('database')) writeAll(txn, row.oid, bootstrapLocal())
    await txn.commit()
  }

  #begin(): Txn {
    const txn = this.#kv.begin({ isolation: 'read-committed', readOnly: false, pid: 0, lockTimeoutMs: () => 0 })
    txn.beginStatement()
    return txn
  }

  #read<T>(body: (txn: Txn) => T): T {
    const txn = this.#begin()
    try {
      return body(txn)
    } finally {
      txn.rollback()
    }
  }

  #sharedObjects(): Objects {
    if (this.#shared !== undefined) return this.#shared
    const shared = this.#load(NO_DATABASE)
    for (const kept of [this.#decoded, this.#behind])
      for (const database of kept?.keys() ?? []) if (!exists(database, shared)) kept!.delete(database)
    this.#shared = shared
    return shared
  }

  #load(database: Oid): Objects {
    this.#hasReadEarly ||= this.#writtenAt !== undefined && this.#kv.now() < this.#writtenAt
    const behind = this.#behind.get(database)
    this.#behind.delete(database)
    if (behind !== undefined) return this.#read((txn) => caughtUp(txn, behind.objects, behind.keys))
    if (this.#decoded === undefined)
      return this.#read((txn) => load(txn, database, (_, value) => decodeDescriptor(value)))
    const before = this.#decoded.get(database)
    const now: Decoded = new Map()
    this.#decoded.set(database, now)
    const decode = (key: string, value: Buffer, version: bigint): Descriptor => {
      const known = before?.get(key)
      const entry = known?.version === version ? known : { version, row: decodeDescriptor(value) }
      now.set(key, entry)
      return entry.row
    }
    return this.#read((txn) => load(txn, database, decode))
  }

  #loaded(database: Oid): Loaded {
    let loaded = this.#databases.get(database)
    if (loaded === undefined) {
      const shared = this.#sharedObjects()
      if (!exists(database, shared)) throw sqlError('3D000', `database with OID ${database} does not exist`)
      const local = database === NO_DATABASE ? new Objects() : this.#load(database)
      loaded = { local, view: new CatalogView(this.#version, database, local, shared, this) }
      this.#databases.set(database, loaded)
    }
    return loaded
  }

  catalog(database: Oid): CatalogView {
    return (this.#databases.get(database) ?? this.#loaded(database)).view
  }

  versionOf(database: Oid): number | undefined {
    return this.#databases.get(database)?.view.version
  }

  newest(database: Oid): { readonly version: number; readonly local: Objects; readonly shared: Objects } {
    return { version: this.#version, local: this.#loaded(database).local, shared: this.#sharedObjects() }
  }

  newestType(database: Oid, type: Oid): TypeRow | undefined {
    return this.#databases.get(database)?.local.get('type', type)
  }

  edit(database: Oid, txn: Txn): Editor {
    return new Editor(this, database, txn)
  }

  publish(editor: Editor): void {
    if (!editor.changed) return
    editor.rebase()
    const sharedChanged = editor.changes.some((change) => change.shared)
    const localChanged = editor.changes.some((change) => !change.shared)
    this.#version = nextVersion()
    const loaded = this.#loaded(editor.databaseOid)
    if (localChanged) loaded.local = editor.objects.local
    if (sharedChanged) this.#shared = editor.objects.shared
    const shared = this.#sharedObjects()
    for (const [database, other] of this.#databases) {
      if (!exists(database, shared)) this.#databases.delete(database)
      else if (sharedChanged || other === loaded)
        other.view = new CatalogView(this.#version, database, other.local, shared, this)
    }
  }

  copyDatabase(txn: Txn, template: Oid, database: Oid): void {
    writeAll(txn, database, this.#loaded(template).local)
  }

  removeDatabase(txn: Txn, database: Oid): void {
    for (const span of [catalogSpan(database), statisticsSpan(database)]) {
      const keys: string[] = []
      eachEntry(txn, span, (key) => keys.push(key))
      for (const key of keys) {
        const granted = txn.lock(key as never, 'update', 'nowait')
        if (granted === false) throw sqlError('55006', 'database is being accessed by other users')
        txn.remove(key as never)
      }
    }
  }

  reload(): void {
    this.#version = nextVersion()
    this.#shared = undefined
    this.#databases.clear()
    this.#behind.clear()
    this.#hasReadEarly = false
    this.#decoded ??= new Map()
  }

  written(at: Timestamp, changes: Pick<Changes, 'each'>): void {
    if (this.#hasReadEarly) this.reload()
    this.#writtenAt = at
    this.#version = nextVersion()
    changes.each((key) => {
      const database = numbersOf(key)[0]!
      // Roles and databases are part of every catalog.
      if (database === NO_DATABASE) for (const each of [...this.#databases.keys()]) this.#setAside(each)
      this.#setAside(database)
      const keys = this.#behind.get(database)?.keys.add(key)
      if (keys !== undefined && keys.size > KEYS_BEHIND_MAX) this.#behind.delete(database)
    })
  }

  #setAside(database: Oid): void {
    const objects = database === NO_DATABASE ? this.#shared : this.#databases.get(database)?.local
    if (objects !== undefined) this.#behind.set(database, { objects, keys: new Set() })
    if (database === NO_DATABASE) this.#shared = undefined
    this.#databases.delete(database)
  }
}

/** With more, the whole catalog is read. */
const KEYS_BEHIND_MAX = 2000

const exists = (database: Oid, shared: Objects): boolean =>
  database === NO_DATABASE || shared.get('database', database) !== undefined

/** Ever new numbers: a block is reserved in the store before its first number is given out. */
function counter(kv: Kv, key: Key, first: number): () => number {
  let next: number | undefined
  let end = 0
  return () => {
    if (next === undefined) {
      const stored = kv.getState(key)
      next = stored === undefined ? first : Number(Buffer.from(stored).toString('latin1'))
      end = next
    }
    if (next === end) {
      end += BLOCK
      kv.putState(key, Buffer.from(String(end), 'latin1'))
    }
    return next++
  }
}

const keyOf = (database: Oid, kind: DescriptorKind, object: Oid) =>
  kind === 'statistics' ? statisticsKey(database, object) : catalogKey(database, CLASS_OF[kind], object)

function writeAll(txn: Txn, database: Oid, objects: Objects): void {
  for (const kind of DESCRIPTOR_KINDS) {
    for (const row of objects.all(kind)) {
      const key = keyOf(database, kind, row.oid)
      const granted = txn.lock(key, 'update', 'nowait')
      invariant(granted !== false, `a new database's descriptor is locked: ${kind} ${row.oid}`)
      txn.put(key, encodeDescriptor(row))
    }
  }
}

type Visit<T> = (key: string, value: Buffer, version: bigint) => T

function load(txn: Txn, database: Oid, decode: Visit<Descriptor>): Objects {
  const objects = new Objects()
  const put = <K extends DescriptorKind>(kind: K, row: Descriptor) => objects.set(kind, row.oid, row as RowOf[K])
  eachEntry(txn, catalogSpan(database), (key, value, version) => put(kindOf(key), decode(key, value, version)))
  eachEntry(txn, statisticsSpan(database), (key, value, version) => put('statistics', decode(key, value, version)))
  leaveOutDangling(objects)
  return objects
}

function caughtUp(txn: Txn, before: Objects, keys: ReadonlySet<Key>): Objects {
  const objects = before.fork()
  for (const key of keys) {
    const found = txn.get(key)
    const row = found && decodeDescriptor(found.buffer.subarray(found.start, found.end))
    const [, second, third] = numbersOf(key)
    if (key.charCodeAt(0) === SPACE.statistics) objects.set('statistics', second!, row as never)
    else objects.set(kindOf(key), third!, row as never)
  }
  return objects
}

/** The database, the class unless the key is of statistics, and the object. */
function numbersOf(key: string): Oid[] {
  const numbers: Oid[] = []
  for (let read = readVarint(key, 1); read !== undefined; read = readVarint(key, read[1])) numbers.push(oid(read[0]))
  return numbers
}

function kindOf(key: string): DescriptorKind {
  const [, classOid] = numbersOf(key)
  const kind = KIND_OF.get(classOid!)
  invariant(kind, `no descriptor class ${classOid}`)
  return kind
}

/** `value` is valid during the call. */
function eachEntry(txn: Txn, span: Span, visit: Visit<void>): void {
  const scanner = txn.scan(span)
  try {
    for (let page = scanner.next(1024); page !== undefined; page = scanner.next(1024)) {
      let at = 0
      for (let i = 0; i < page.count; i++) {
        const keyEnd = at + PAGE_HEADER_BYTES + page.buffer.readUInt32LE(at)
        const valueEnd = keyEnd + page.buffer.readUInt32LE(at + 4)
        const key = page.buffer.toString('latin1', at + PAGE_HEADER_BYTES, keyEnd)
        visit(key, page.buffer.subarray(keyEnd, valueEnd), page.buffer.readBigUInt64LE(at + 8))
        at = valueEnd
      }
    }
  } finally {
    scanner.close()
  }
}
