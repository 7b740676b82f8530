/**
 * Large objects as SQL and libpq's lo_* functions use them: opened ones have a number and a place in them until the transaction
 * ends. https://www.postgresql.org/docs/15/largeobjects.html
 */
import { readFileSync, writeFileSync } from 'node:fs'
import { isAbsolute } from 'node:path'
import { oid } from '../../../storage/keys/brand.ts'
import type { ReadView } from '../../../storage/kv/kv.ts'
import {
  type LargeObject,
  objectKey,
  putObject,
  readBytes,
  readObject,
  removeObject,
  truncate,
  writeBytes,
} from '../../access/large-objects.ts'
import { FIRST_USER_OID } from '../../catalog/builtin/bootstrap.ts'
import { CLASS } from '../../catalog/classes.ts'
import { roleLock } from '../../catalog/lock-names.ts'
import { aclAllows, defaultAcl } from '../../catalog/privileges/acl.ts'
import { memberships } from '../../catalog/privileges/privileges.ts'
import { Pause } from '../../executor/operator.ts'
import { sqlError } from '../../types/error.ts'
import { fileErrorWords } from '../../types/file-error.ts'
import { type FunctionTable, scalar } from '../../types/function.ts'
import type { Int64 } from '../../types/value.ts'
import type { Backend } from '../backend.ts'
import { requireNotDropped } from '../dropped-roles.ts'
import type { Marked } from '../transaction.ts'
import { ofSession } from './session-function.ts'

const WRITE = 0x20000
const READ = 0x40000
/** 2,048 bytes for each of 2^31 pages. */
const BYTES_MAX = 2048 * (2 ** 31 - 1)
const RESULT_BYTES_MAX = 2 ** 30 - 1
const INT4_MAX = 2 ** 31 - 1

interface Opened {
  readonly object: number
  readonly mode: number
  readonly sequence: number
  readonly frozen: Frozen | undefined
}

/** Of one that only reads: later changes stay out, its own transaction's too, or its pieces would be of several versions. */
interface Frozen {
  readonly row: LargeObject
  readonly written: number
  view: ReadView
}

const placeOf = ({ runner }: Backend, number: number): number => runner.objectPlaces[number] ?? 0

function move({ runner }: Backend, number: number, to: number): void {
  const places = [...runner.objectPlaces]
  places[number] = to
  runner.objectPlaces = places
}

class OpenObjects implements Marked {
  readonly #opened: (Opened | undefined)[] = []
  #sequence = 0
  readonly #session: Backend
  constructor(session: Backend) {
    this.#session = session
    session.transaction.marked.push(this)
  }
  mark(): number {
    return this.#sequence
  }
  undoTo(mark: number): void {
    if (mark === 0) this.#session.runner.objectPlaces = []
    this.#opened.forEach((each, number) => {
      if (each !== undefined && each.sequence > mark) this.#opened[number] = undefined
    })
  }
  open(object: number, mode: number, frozen: Frozen | undefined): number {
    const free = this.#opened.indexOf(undefined)
    const number = free < 0 ? this.#opened.length : free
    move(this.#session, number, 0)
    this.#opened[number] = { object, mode, sequence: ++this.#sequence, frozen }
    return number
  }
  get(number: number): Opened {
    const opened = this.#opened[number]
    if (opened === undefined) throw sqlError('42704', `invalid large-object descriptor: ${number}`)
    return opened
  }
  close(number: number): void {
    this.get(number)
    this.#opened[number] = undefined
  }
  closeAll(object: number): void {
    this.#opened.forEach((each, number) => {
      if (each?.object === object) this.#opened[number] = undefined
    })
  }
}
const openObjects = new WeakMap<Backend, OpenObjects>()
function openedBy(session: Backend): OpenObjects {
  let found = openObjects.get(session)
  if (found === undefined) openObjects.set(session, (found = new OpenObjects(session)))
  return found
}

const notThere = (object: number) => sqlError('42704', `large object ${object} does not exist`)
const requireObject = (session: Backend, object: number, isLocked = false): LargeObject => {
  const row = readObject(session.transaction.ensure(), session.databaseOid, object, isLocked)
  if (row === undefined) throw notThere(object)
  return row
}

function requireRight(session: Backend, object: number, { owner, acl }: LargeObject, letter: 'r' | 'w'): void {
  if (session.isSuperuser || session.settings.get('lo_compat_privileges') === 'on') return
  if (!aclAllows(acl ?? defaultAcl('largeobject', owner), memberships(session.catalog, session.userOid, true), letter))
    throw sqlError('42501', `permission denied for large object ${object}`)
}

/** Nobody else changes it from now on. What it is then is read anew. */
function lockObject(session: Backend, object: number): LargeObject {
  const txn = session.transaction.ensure()
  const key = objectKey(session.databaseOid, object)
  session.suspend(() => txn.lock(key, 'update', 'wait'), 'Lock', key)
  const conflict =
    session.transaction.isolation !== 'read-committed' && txn.isChanged(key) ? txn.conflict(key) : undefined
  if (conflict !== undefined) throw conflict
  return requireObject(session, object, true)
}

/** A statement that begins anew takes back what it has written from here on. */
function beginWriting(session: Backend, name: string): void {
  session.requireWritable(name)
  session.runner.beforeWrite(session.transaction.statementMark())
}

/** DROP ROLE cannot see an object that is not committed yet. One lock serves all that the transaction makes. */
function lockOwner(session: Backend): void {
  const role = session.userOid
  if (role < FIRST_USER_OID) return
  const target = roleLock(role)
  session.suspend(() => session.transaction.ensure().lockTarget(target, 'access-share', 'wait'), 'Lock', target)
  requireNotDropped(session, role)
}

function create(session: Backend, wanted: number): number {
  beginWriting(session, 'lo_create()')
  lockOwner(session)
  const txn = session.transaction.ensure()
  const isTaken = (object: number): boolean => {
    const key = objectKey(session.databaseOid, object)
    session.suspend(() => txn.lock(key, 'update', 'wait'), 'Lock', key)
    return readObject(txn, session.databaseOid, object, true) !== undefined
  }
  let object = wanted
  if (wanted === 0) {
    const editor = session.transaction.edit()
    do object = editor.nextOid()
    while (isTaken(object))
  } else if (isTaken(wanted))
    throw sqlError('23505', 'duplicate key value violates unique constraint "pg_largeobject_metadata_oid_index"', {
      detail: `Key (oid)=(${wanted}) already exists.`,
    })
  putObject(txn, session.databaseOid, object, { owner: session.userOid, length: 0 })
  return object
}

function open(session: Backend, object: number, mode: number): number {
  if ((mode & (READ | WRITE)) === 0) throw sqlError('22023', `invalid flags for opening a large object: ${mode}`)
  const row = requireObject(session, object)
  if ((mode & WRITE) !== 0) {
    requireRight(session, object, row, 'w')
    // Who may write waits here: the functions that go on from a place cannot be run twice.
    if (!session.transaction.readOnly) lockObject(session, object)
  }
  requireRight(session, object, row, 'r')
  const txn = session.transaction.ensure()
  const frozen = (mode & WRITE) === 0 ? { row, written: txn.written, view: txn.switchView() } : undefined
  return openedBy(session).open(object, mode, frozen)
}

function close(session: Backend, number: number): number {
  const { frozen } = openedBy(session).get(number)
  const txn = session.transaction.ensure()
  // Entering a view and leaving it releases its snapshot.
  if (frozen !== undefined) txn.returnTo(txn.switchView(frozen.view))
  openedBy(session).close(number)
  return 0
}

function asOpened<T>(session: Backend, { object, frozen }: Opened, work: (row: LargeObject) => T): T {
  if (frozen === undefined) return work(requireObject(session, object))
  const txn = session.transaction.ensure()
  const now = txn.switchView(frozen.view)
  try {
    return work(frozen.row)
  } finally {
    frozen.view = txn.switchView(now)
  }
}

function read(session: Backend, number: number, length: number): Uint8Array {
  const opened = openedBy(session).get(number)
  const txn = session.transaction.ensure()
  const bytes = asOpened(session, opened, (row) =>
    readBytes(
      txn,
      session.databaseOid,
      opened.object,
      row,
      placeOf(session, number),
      Math.max(0, length),
      opened.frozen?.written,
    ),
  )
  move(session, number, placeOf(session, number) + bytes.length)
  return bytes
}

function openedToWrite(session: Backend, number: number): Opened {
  const opened = openedBy(session).get(number)
  if ((opened.mode & WRITE) === 0)
    throw sqlError('55000', `large object descriptor ${number} was not opened for writing`)
  beginWriting(session, 'lowrite()')
  return opened
}

function write(session: Backend, number: number, bytes: Uint8Array): number {
  const opened = openedToWrite(session, number)
  put(session, opened.object, placeOf(session, number), bytes)
  move(session, number, placeOf(session, number) + bytes.length)
  return bytes.length
}

/** Of an object that is locked. */
function put(session: Backend, object: number, offset: number, bytes: Uint8Array): void {
  if (offset < 0) throw sqlError('22023', `invalid large object seek target: ${offset}`)
  if (offset + bytes.length > BYTES_MAX)
    throw sqlError('22023', `invalid large object write request size: ${bytes.length}`)
  writeBytes(session.transaction.ensure(), session.databaseOid, object, offset, bytes)
}

/** Throws 42704. */
function tell(session: Backend, number: number): number {
  openedBy(session).get(number)
  return placeOf(session, number)
}

const SEEK_FROM = { start: 0, here: 1, end: 2 }
function seek(session: Backend, number: number, offset: Int64, whence: number): number {
  const opened = openedBy(session).get(number)
  const length = asOpened(session, opened, (row) => row.length)
  const from = { [SEEK_FROM.start]: 0, [SEEK_FROM.here]: placeOf(session, number), [SEEK_FROM.end]: length }[whence]
  if (from === undefined) throw sqlError('22023', `invalid whence setting: ${whence}`)
  const at = from + Number(offset)
  if (at < 0 || at > BYTES_MAX) throw sqlError('22023', `invalid large object seek target: ${at}`)
  move(session, number, at)
  return at
}

function inInt4(number: number, place: number, name: string): number {
  if (place > INT4_MAX) throw sqlError('22003', `${name} result out of range for large-object descriptor ${number}`)
  return place
}

function cut(session: Backend, number: number, length: Int64): number {
  const { object } = openedToWrite(session, number)
  if (length < 0 || length > BYTES_MAX) throw sqlError('22023', `invalid large object truncation target: ${length}`)
  truncate(session.transaction.ensure(), session.databaseOid, object, Number(length))
  return 0
}

function requireOwnObject(session: Backend, object: number): void {
  const { owner } = requireObject(session, object)
  const isOwn = session.isSuperuser || memberships(session.catalog, session.userOid, true).has(owner)
  if (!isOwn && session.settings.get('lo_compat_privileges') !== 'on')
    throw sqlError('42501', `must be owner of large object ${object}`)
}

function unlink(session: Backend, object: number): number {
  beginWriting(session, 'lo_unlink()')
  requireOwnObject(session, object)
  lockObject(session, object)
  removeObject(session.transaction.ensure(), session.databaseOid, object)
  openedBy(session).closeAll(object)
  if (session.catalog.comment(CLASS.largeObject, oid(object), 0) !== undefined) {
    const editor = session.transaction.edit()
    editor.put('comment', {
      oid: editor.nextOid(),
      classOid: CLASS.largeObject,
      object: oid(object),
      subobject: 0,
      text: '',
    })
  }
  return 1
}

/** For a trigger, which waits in place. */
export function* unlinkObject(session: Backend, object: number): Generator<Pause, void, undefined> {
  requireOwnObject(session, object)
  const wait = session.transaction.ensure().lock(objectKey(session.databaseOid, object), 'update', 'wait')
  if (wait instanceof Promise) yield new Pause(wait)
  unlink(session, object)
}

function get(session: Backend, object: number, offset: Int64, length: number | undefined): Uint8Array {
  const row = requireObject(session, object)
  requireRight(session, object, row, 'r')
  if (length !== undefined && length < 0) throw sqlError('22023', 'requested length cannot be negative')
  if (offset < 0) throw sqlError('22023', `invalid large object seek target: ${offset}`)
  const count = length ?? row.length
  if (Math.min(count, row.length) > RESULT_BYTES_MAX) throw sqlError('22023', 'large object read request is too large')
  return readBytes(session.transaction.ensure(), session.databaseOid, object, row, Number(offset), count)
}

function withBytes(session: Backend, wanted: number, bytes: Uint8Array): number {
  const object = create(session, wanted)
  put(session, object, 0, bytes)
  return object
}

function fromFile(session: Backend, path: string, wanted: number): number {
  let bytes: Buffer
  try {
    bytes = readFileSync(path)
  } catch (error) {
    const [state, words] = fileErrorWords(error)
    throw sqlError(state, `could not open server file "${path}": ${words}`)
  }
  return withBytes(session, wanted, bytes)
}

function toFile(session: Backend, object: number, path: string): number {
  const bytes = get(session, object, 0, undefined)
  if (!isAbsolute(path)) throw sqlError('42602', 'relative path not allowed for lo_export')
  try {
    writeFileSync(path, bytes)
  } catch (error) {
    const [state, words] = fileErrorWords(error)
    throw sqlError(state, `could not create server file "${path}": ${words}`)
  }
  return 1
}

export const LARGE_OBJECT_FUNCTIONS: FunctionTable = {
  // Of the extension lo.
  'lo_oid(lo)': scalar((object: number) => object),
  be_lo_creat: ofSession((session, _mode: number) => create(session, 0)),
  be_lo_create: ofSession(create),
  be_lo_open: ofSession(open),
  be_lo_close: ofSession(close),
  be_loread: ofSession(read),
  be_lowrite: ofSession(write),
  be_lo_lseek: ofSession((session, number: number, offset: number, whence: number) =>
    inInt4(number, seek(session, number, offset, whence), 'lo_lseek'),
  ),
  be_lo_lseek64: ofSession(seek),
  be_lo_tell: ofSession((session, number: number) => inInt4(number, tell(session, number), 'lo_tell')),
  be_lo_tell64: ofSession((session, number: number) => tell(session, number)),
  be_lo_truncate: ofSession(cut),
  be_lo_truncate64: ofSession(cut),
  be_lo_unlink: ofSession(unlink),
  be_lo_from_bytea: ofSession(withBytes),
  be_lo_get: ofSession((session, object: number) => get(session, object, 0, undefined)),
  be_lo_get_fragment: ofSession((session, object: number, offset: Int64, length: number) =>
    get(session, object, offset, length),
  ),
  be_lo_put: ofSession((session, object: number, offset: Int64, bytes: Uint8Array) => {
    beginWriting(session, 'lo_put()')
    requireRight(session, object, requireObject(session, object), 'w')
    lockObject(session, object)
    put(session, object, Number(offset), bytes)
    return ''
  }),
  be_lo_import: ofSession((session, path: string) => fromFile(session, path, 0)),
  be_lo_import_with_oid: ofSession(fromFile),
  be_lo_export: ofSession(toFile),
}
