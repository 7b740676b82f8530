/**
 * SQL cursors: DECLARE, FETCH, MOVE, CLOSE (PostgreSQL 15 manual, SQL commands). A cursor is a portal, in the same name
 * space as the protocol's. It shows the data as of its DECLARE:
 *
 *   one scan of rows, streamed   the scan is opened by DECLARE and keeps its snapshot; FETCH reads on
 *   FOR UPDATE and its kin       DECLARE keeps the snapshot; FETCH goes back to it, reads, and locks what it gives
 *   what looks late              the same: a STABLE function, a volatile one in the select list, a scan in a later branch of a UNION ALL
 *   a long join or index scan    the same, where it asks nothing of the session
 *   all else                     run whole by DECLARE, its rows kept (in memory up to work_mem, then in a file)
 *   what writes                  only by PL/pgSQL's OPEN: run whole by the first FETCH
 *
 * A cursor that may move backwards keeps the rows it has read. WITH HOLD reads the rest when its transaction commits.
 */

import type { DeclareCursorStmt, FetchDirection, FetchStmt } from '@pgsql/types'
import { refuseRestricted } from '../../catalog/privileges/privileges.ts'
import { carriedRow, originOf } from '../../catalog/types/carried.ts'
import { hasEffects, modifies } from '../../executor/effects.ts'
import { rowsAtOnce } from '../../executor/memory/memory.ts'
import { RowStore } from '../../executor/memory/row-store.ts'
import type { MutableRow } from '../../executor/operator.ts'
import { SqlError, sqlError } from '../../types/error.ts'
import type { Row, Value } from '../../types/value.ts'
import type { Backend } from '../backend.ts'
import { clockMicros } from '../call-context.ts'
import { requireBlock } from '../control.ts'
import { withRowKeys } from '../current-row.ts'
import { type CursorState, commandTag, type KeyColumn, newPortal, type Portal } from '../portal.ts'
import type { Field, Format, MaybePromise, Sink } from '../session.ts'
import { callsInPlace, fittedTo, type PreparedQuery, refuseGiven, replanned, type Statement } from '../statement.ts'
import type { Marked } from '../transaction.ts'
import { define } from '../utility.ts'
import type { UtilityCall } from '../utility-call.ts'
import { forFirstRows, mayBeReadLater, readsTransitions, runsOnDemand, scans, scrollsUnasked } from './cursor-plans.ts'
import { innerQuery, rowSink } from './query.ts'

const OPTION = { binary: 1, scroll: 2, noScroll: 4, hold: 32 } as const
const FIRST_PIECE = 16 // before it is known how wide they are
const PIECE = 1024 // rows read at once: the client's pace is asked for in between

/** Its rows are read when they are fetched, so it is planned for the first ones. */
export const isReadLater = (session: Backend, { options = 0 }: DeclareCursorStmt, prepared: PreparedQuery): boolean =>
  (options & OPTION.hold) === 0 && mayBeReadLater(prepared, session.catalog)

export function registerCursors(): void {
  define('DeclareCursorStmt', declare)
  define('FetchStmt', fetch, (session, node) => (node.ismove ? undefined : cursorOf(session, node.portalname!).fields))
  define('ClosePortalStmt', (session, node) => {
    if (node.portalname === undefined || node.portalname === '') {
      for (const portal of session.portals.values())
        if (portal.name !== '' && portal.isActive !== true) closeCursor(session, portal)
      return 'CLOSE CURSOR ALL'
    }
    closeByName(session, node.portalname)
    return 'CLOSE CURSOR'
  })
}

/** CLOSE. Throws 34000, 24000. */
export function closeByName(session: Backend, name: string): void {
  const portal = cursorOf(session, name)
  if (portal.isActive === true) throw sqlError('24000', `cannot drop active portal "${name}"`)
  closeCursor(session, portal)
}

/** Its transaction goes on, without the snapshots that it has kept for the cursor. */
export function closeCursor(session: Backend, portal: Portal): void {
  session.extended.closePortalNow(portal)
  const { cursor } = portal
  const { txn } = session.transaction
  if (cursor === undefined || cursor.held || txn === undefined) return
  for (const view of [cursor.view, cursor.since]) if (view !== undefined) txn.returnTo(txn.switchView(view))
  cursor.view = cursor.since = undefined
}

function cursorOf(session: Backend, name: string): Portal {
  const portal = session.portals.get(name)
  if (portal === undefined) throw sqlError('34000', `cursor "${name}" does not exist`)
  return portal
}

// ── DECLARE ──────────────────────────────────────────────────────────────────────────────────────────────────────

/** Closes the cursors and portals of a savepoint that is rolled back to. */
class Cursors implements Marked {
  last = 0
  readonly #session: Backend
  constructor(session: Backend) {
    this.#session = session
    session.transaction.marked.push(this)
  }
  mark(): number {
    return this.last
  }
  noteMoved(cursor: CursorState): void {
    cursor.movedAt = this.#session.runner.outsets
  }
  hasMovedSince(outset: number): boolean {
    const portals = this.#session.portals.values()
    return portals.some(({ cursor }) => cursor !== undefined && cursor.openedAt < outset && cursor.movedAt >= outset)
  }
  undoTo(mark: number): void {
    for (const portal of this.#session.portals.values()) {
      const { cursor } = portal
      if (cursor?.held !== true && (portal.sequence ?? cursor?.sequence ?? 0) > mark) closeCursor(this.#session, portal)
    }
  }
}
const declared = new WeakMap<Backend, Cursors>()
function cursorsOf(session: Backend): Cursors {
  let cursors = declared.get(session)
  if (cursors === undefined) declared.set(session, (cursors = new Cursors(session)))
  return cursors
}

export const nextSequence = (session: Backend): number => ++cursorsOf(session).last

const newCursor = (session: Backend, { text }: Statement, sequence: number): CursorState => ({
  // A driver's portal is older than the statement that makes it a cursor.
  openedAt: sequence === 0 ? 0 : session.runner.outsets,
  movedAt: 0,
  hold: false,
  held: false,
  scroll: false,
  binary: false,
  rows: undefined,
  dropped: 0,
  failure: undefined,
  failed: false,
  complete: false,
  count: 0,
  position: 0,
  keys: [],
  last: undefined,
  view: undefined,
  since: undefined,
  sequence,
  createdAt: clockMicros(),
  definition: text,
})

function declare(
  session: Backend,
  node: DeclareCursorStmt,
  call: UtilityCall,
  statement: Statement,
): MaybePromise<string> {
  const name = node.portalname!
  const options = node.options ?? 0
  const has = (option: keyof typeof OPTION): boolean => (options & OPTION[option]) !== 0
  if (has('scroll') && has('noScroll')) throw sqlError('42P11', 'cannot specify both SCROLL and NO SCROLL')
  const hold = has('hold')
  if (hold) refuseRestricted(session, 'create a cursor WITH HOLD')
  else requireBlock(session, call, 'DECLARE CURSOR')
  if (session.portals.has(name)) throw sqlError('42P03', `cursor "${name}" already exists`)
  const inner = innerQuery(session, statement, node.query!, call.parameters)
  const { parameters } = inner
  const writes = modifies(inner.prepared.planned.plan)
  if (statement.readsAsCaller === true && inner.prepared.planned.writes.length > 0) {
    const { command, rowLocks } = inner.prepared.query
    const words = rowLocks[0] === undefined ? command.toUpperCase() : `SELECT ${LOCK_CLAUSES[rowLocks[0].strength]}`
    throw sqlError('0A000', `${words} is not allowed in a non-volatile function`)
  }
  if (writes && statement.isOpened !== true)
    throw sqlError('0A000', 'DECLARE CURSOR must not contain data-modifying statements in WITH')
  const { prepared: whole, keys } = writes
    ? { prepared: inner.prepared, keys: [] }
    : keyed(session, inner.prepared, parameters, (moved) => {
        cursor.keys = moved
      })
  const withKeys = keyedPlans.get(whole.query)
  const mayStop = isReadLater(session, node, whole)
  const prepared = mayStop ? forFirstRows(session, whole, parameters, withKeys?.query) : whole
  const { plan } = prepared.planned
  const strength = prepared.query.rowLocks[0]?.strength
  if (strength !== undefined) {
    const clause = LOCK_CLAUSES[strength]
    if (hold)
      throw sqlError('0A000', `DECLARE CURSOR WITH HOLD ... ${clause} is not supported`, {
        detail: 'Holdable cursors must be READ ONLY.',
      })
    if (has('scroll'))
      throw sqlError('0A000', `DECLARE SCROLL CURSOR ... ${clause} is not supported`, {
        detail: 'Scrollable cursors must be READ ONLY.',
      })
  }
  const cursor: CursorState = {
    ...newCursor(session, statement, nextSequence(session)),
    hold,
    scroll:
      has('scroll') ||
      (!has('noScroll') && strength === undefined && scrollsUnasked((withKeys?.prepared ?? whole).planned.plan)),
    binary: has('binary'),
    keys,
  }
  const formats: readonly Format[] = cursor.binary ? [1] : []
  const portal: Portal = { ...newPortal(name, statement, parameters, formats, prepared), cursor }
  session.portals.set(name, portal)
  if (hold) {
    // First: it may read what is dropped, or committed elsewhere, afterwards.
    session.hooks.beforeCommit.unshift(async () => {
      if (session.portals.get(name) !== portal) return
      if (cursor.failed) closeCursor(session, portal)
      else await holdRows(session, portal, call.sink)
    })
  }
  if (writes) return 'DECLARE CURSOR'
  const opened = async (): Promise<string> => {
    try {
      const isFleeting = readsTransitions(plan)
      const opens = isFleeting ? 2 : scans(plan, session.catalog)
      const callsOnFetch =
        prepared.suspends &&
        !hold &&
        !session.mustAnswer &&
        prepared.unpopulated === undefined &&
        callsInPlace(prepared, session.catalog)
      const onDemand =
        prepared.planned.writes.length === 0 &&
        (runsOnDemand(prepared, session.catalog) || (opens > 1 && mayStop)) &&
        (!isFleeting || hasEffects(plan, session.catalog))
      if (strength !== undefined || callsOnFetch || onDemand) cursor.view = await session.runner.openPortal(portal)
      else if (opens === 1) await openScans(session, portal, call.sink)
      else if (opens > 1) await readAll(session, portal, call.sink)
      if (cursor.keys.length > 0) {
        // A plan that scans nothing has not begun it.
        const txn = session.transaction.ensure()
        cursor.since = txn.switchView()
        cursor.since.hiddenFrom = txn.written
      }
    } catch (error) {
      if (isOfData(error)) cursor.failure = error
      else {
        closeCursor(session, portal)
        throw error
      }
    }
    return 'DECLARE CURSOR'
  }
  return opened()
}

/** For PL/pgSQL's OPEN of what is no query, and has run already: EXECUTE, EXPLAIN, SHOW. */
export function declareOverRows(
  session: Backend,
  name: string,
  statement: Statement,
  { fields, rows }: { readonly fields: readonly Field[]; readonly rows: readonly Row[] },
  scroll: boolean,
): void {
  const store = newStore(session)
  for (let from = 0; from < rows.length; from += PIECE) store.add(rows.slice(from, from + PIECE) as MutableRow[])
  const cursor = {
    ...newCursor(session, statement, nextSequence(session)),
    scroll,
    rows: store,
    count: rows.length,
    complete: true,
  }
  const origin = originOf(
    session.catalog,
    fields.map(({ type }) => type.oid),
  )
  session.portals.set(name, { ...newPortal(name, statement, [], [], undefined), fields, origin, done: true, cursor })
}

/** An error of what the rows hold: DECLARE, which gives none of them, does not fail for it. */
const isOfData = (error: unknown): error is SqlError => error instanceof SqlError && /^(2|P0)/.test(error.code)

/**
 * With the rows' keys behind the columns, where WHERE CURRENT OF could ask for them. `moved`: told where they are when the query had
 * to be planned again.
 */
function keyed(
  session: Backend,
  prepared: PreparedQuery,
  parameters: readonly Value[],
  moved: (keys: readonly KeyColumn[]) => void,
): { readonly prepared: PreparedQuery; readonly keys: readonly KeyColumn[] } {
  if (!keyedPlans.has(prepared.query)) keyedPlans.set(prepared.query, planWithKeys(session, prepared))
  const found = keyedPlans.get(prepared.query)
  if (found === undefined) return { prepared, keys: [] }
  const { planned, operator } = fittedTo(session, found.prepared, parameters)
  const again = () => {
    const next = keyed(session, prepared.again!(), parameters, moved)
    moved(next.keys)
    return next.prepared
  }
  return { prepared: { ...prepared, planned, operator, point: undefined, again }, keys: found.keys }
}

/** For a query that a function opens again and again. */
const keyedPlans = new WeakMap<PreparedQuery['query'], ReturnType<typeof planWithKeys>>()

function planWithKeys(session: Backend, prepared: PreparedQuery) {
  const found = withRowKeys(prepared.query, session.catalog)
  return found && { ...found, prepared: replanned(session, prepared, found.query) }
}

const LOCK_CLAUSES = {
  update: 'FOR UPDATE',
  'no-key-update': 'FOR NO KEY UPDATE',
  share: 'FOR SHARE',
  'key-share': 'FOR KEY SHARE',
} as const

/** Reads the first batch, so that the scan is open, and gives nothing of it yet. */
async function openScans(session: Backend, portal: Portal, sink: Sink): Promise<void> {
  let rows = 0
  await session.runner.runPortal(
    portal,
    1,
    rowSink(sink, () => rows++),
  )
  portal.pendingAt -= rows
  portal.sent -= rows
}

// ── Rows ─────────────────────────────────────────────────────────────────────────────────────────────────────────

/** Rows of an execution of its own, so that they outlive the one that made them. */
function newStore(session: Backend): RowStore {
  return new RowStore(session.runner.newExecution(session.transaction.ensure(), 0, []))
}

/** Reads up to `count` further rows from the plan, fewer when they are wide or it has no more; keeps them when the cursor has a store. */
async function pull(
  session: Backend,
  portal: Portal,
  cursor: CursorState,
  count: number,
  sink: Sink,
): Promise<MutableRow[]> {
  const batch: MutableRow[] = []
  if (cursor.complete) return batch
  if (cursor.failure !== undefined) throw cursor.failure
  const { txn } = session.transaction
  const now = cursor.view === undefined ? undefined : txn!.switchView(cursor.view)
  try {
    const tag = await session.runner.runPortal(
      portal,
      Math.min(count, cursor.piece ?? FIRST_PIECE),
      rowSink(sink, (row) => batch.push(row.slice())),
    )
    if (tag !== undefined) cursor.complete = true
  } catch (error) {
    if (batch.length === 0 || !isOfData(error)) throw error
    cursor.failure = error
  } finally {
    if (now !== undefined && session.transaction.txn === txn) cursor.view = txn!.switchView(now)
  }
  noteRead(session, cursor, batch)
  return batch
}

function noteRead(session: Backend, cursor: CursorState, batch: readonly MutableRow[]): void {
  cursor.count += batch.length
  cursor.piece = rowsAtOnce(batch.at(-1), batch.at(-2))
  if (batch.length > 0 && cursor.keys.length > 0) cursor.last = batch[batch.length - 1]
  if (cursor.scroll) cursor.rows ??= newStore(session)
  if (batch.length > 0) cursor.rows?.add(batch.slice())
}

/** Everything that is left, into the store. */
async function readAll(session: Backend, portal: Portal, sink: Sink): Promise<void> {
  const cursor = portal.cursor!
  if (cursor.rows === undefined) {
    cursor.rows = newStore(session)
    cursor.dropped = cursor.count
  }
  while (!cursor.complete) await pull(session, portal, cursor, PIECE, sink)
}

/** At commit: the rest is kept without the transaction. */
export async function holdRows(session: Backend, portal: Portal, sink: Sink): Promise<void> {
  await readAll(session, portal, sink)
  portal.execution = undefined
  portal.steps = undefined
  portal.pending = []
  portal.done = true
  portal.cursor!.held = true
}

/** Rows from..to (from 1, both inclusive) out of the store. */
function* stored({ rows, dropped }: CursorState, from: number, to: number, step = 1): Generator<Row, void, undefined> {
  for (let at = from; at * step <= to * step; at += step) yield rows!.at(at - dropped - 1)
}

// ── FETCH ────────────────────────────────────────────────────────────────────────────────────────────────────────

const ALL = Number.MAX_SAFE_INTEGER
const PARSED_ALL = 2 ** 31 - 1 // the parser's LONG_MAX

async function fetch(session: Backend, node: FetchStmt, call: UtilityCall): Promise<string> {
  const portal = cursorOf(session, node.portalname!)
  if (portal.isActive === true || portal.isBroken) throw cannotRun(portal)
  if (portal.cursor === undefined) {
    if (!portal.statement.isQuery) throw cannotRun(portal)
    portal.cursor = {
      ...newCursor(session, portal.statement, 0),
      complete: portal.done && portal.pendingAt >= portal.pending.length,
      count: portal.sent,
      position: portal.sent,
    }
  }
  if (portal.cursor.failed) throw cannotRun(portal)
  cursorsOf(session).noteMoved(portal.cursor)
  const isMove = node.ismove === true
  const formats: readonly Format[] = portal.cursor.binary ? [1] : []
  const { sink, release } = holdingBack(call.sink, () => {
    if (!isMove && call.simple) call.sink.fields(portal.fields ?? ([] as Field[]), formats)
  })
  const reader = new Reader(session, portal, portal.cursor, sink, isMove)
  const asked = Number(node.howMany ?? 0)
  try {
    const moved = await reader.go(
      node.direction ?? 'FETCH_FORWARD',
      Math.abs(asked) > 9e15 ? Math.sign(asked) * ALL : asked,
    )
    release()
    return `${isMove ? 'MOVE' : 'FETCH'} ${moved}`
  } catch (error) {
    portal.cursor.failed = true
    throw error
  }
}

export const cannotRun = ({ name }: Portal): SqlError => sqlError('55000', `portal "${name}" cannot be run`)

const HELD_PIECES = 4

/** In PostgreSQL a FETCH that fails has sent nothing, and psqlodbc relies on it. Only a long one sends before its end here. */
function holdingBack(to: Sink, describe: () => void): { readonly sink: Sink; readonly release: () => void } {
  let held: Row[] | undefined = []
  let pieces = 0
  const release = (): void => {
    if (held === undefined) return
    describe()
    for (const row of held) to.row(row)
    held = undefined
  }
  const flow = (): Promise<void> | undefined => {
    if (++pieces === HELD_PIECES) release()
    return to.flow()
  }
  return { sink: rowSink(to, (row) => (held === undefined ? to.row(row) : held.push(row)), flow), release }
}

/** FETCH NEXT, where the plan has made that row already, or its last. 'more': it has to run, which may have to wait. */
export function nextAtHand(session: Backend, portal: Portal): Row | undefined | 'more' {
  const { cursor } = portal
  if (cursor === undefined || cursor.failed || portal.isActive === true) return 'more'
  cursorsOf(session).noteMoved(cursor)
  let row: Row
  if (cursor.position < cursor.count) row = cursor.rows!.at(cursor.position - cursor.dropped)
  else if (cursor.complete) {
    cursor.position = cursor.count + 1
    return undefined
  } else if (cursor.failure === undefined && portal.pendingAt < portal.pending.length) {
    const made = portal.pending[portal.pendingAt++]!.slice()
    portal.sent++
    noteRead(session, cursor, [made])
    row = made
  } else return 'more'
  cursor.position++
  return asNow(session, portal, row.slice(0, row.length - cursor.keys.length))
}

/** The types of its labels and rows may have been altered since the cursor was opened. */
function asNow(session: Backend, portal: Portal, row: Row): Row {
  const origin = portal.prepared?.origin ?? portal.origin
  return origin === undefined ? row : carriedRow(origin, session.catalog, row, session.context)
}

/** A driver's portal becomes a cursor where it locks rows and is read in portions: it then locks only what it gives. */
export const isReadAsCursor = (session: Backend, portal: Portal, maxRows: number): boolean =>
  portal.cursor !== undefined || (maxRows > 0 && locksAsItGives(session, portal))

/** Whether it has not begun, and can be such a cursor. */
export function locksAsItGives(session: Backend, { prepared, execution, done, cursor }: Portal): boolean {
  if (prepared === undefined || (execution ?? cursor) !== undefined || done || session.transaction.readOnly)
    return false
  const { query, planned, suspends, unpopulated } = prepared
  return query.rowLocks.length > 0 && !suspends && unpopulated === undefined && !modifies(planned.plan)
}

/** Makes it one, with a snapshot of now. */
export async function openCursor(session: Backend, portal: Portal): Promise<void> {
  const cursor = (portal.cursor = newCursor(session, portal.statement, 0))
  refuseGiven(session, portal.prepared!, portal.parameters)
  portal.prepared = fittedTo(session, portal.prepared!, portal.parameters)
  cursor.view = await session.runner.openPortal(portal)
}

/** The protocol's Execute. Gives its tag; undefined: it is suspended. */
export async function executeCursor(
  session: Backend,
  portal: Portal,
  maxRows: number,
  sink: Sink,
): Promise<string | undefined> {
  if (portal.cursor?.failed === true) throw cannotRun(portal)
  try {
    session.statementStart = session.queryStart
    if (portal.cursor === undefined) await openCursor(session, portal)
    session.lastQuery = portal.prepared
    const asked = maxRows > 0 ? maxRows : ALL
    const given = await new Reader(session, portal, portal.cursor!, sink, false).go('FETCH_FORWARD', asked)
    return given === asked ? undefined : commandTag(portal, given)
  } catch (error) {
    portal.cursor!.failed = true
    throw error
  }
}

/** One FETCH or MOVE; each method gives the number of rows passed. */
class Reader {
  readonly #session: Backend
  readonly #portal: Portal
  readonly #cursor: CursorState
  readonly #sink: Sink
  readonly #silent: boolean
  constructor(session: Backend, portal: Portal, cursor: CursorState, sink: Sink, silent: boolean) {
    this.#session = session
    this.#portal = portal
    this.#cursor = cursor
    this.#sink = sink
    this.#silent = silent
  }

  go(direction: FetchDirection, asked: number): Promise<number> {
    switch (direction) {
      case 'FETCH_FORWARD':
        return asked === 0 ? this.#again() : asked > 0 ? this.#forward(asked, this.#silent) : this.#backward(-asked)
      case 'FETCH_BACKWARD':
        if (asked === 0 && !this.#silent) this.#needScroll()
        return asked === 0 ? this.#again() : asked > 0 ? this.#backward(asked) : this.#forward(-asked, this.#silent)
      case 'FETCH_ABSOLUTE':
        return this.#absolute(asked)
      case 'FETCH_RELATIVE':
        return asked === 0 ? this.#again() : this.#relative(asked)
    }
  }

  #needScroll(): void {
    if (!this.#cursor.scroll)
      throw sqlError('55000', 'cursor can only scan forward', {
        hint: 'Declare it with SCROLL option to enable backward scan.',
      })
  }
  /** How many rows there are, as far as it is known. */
  get #onRow(): boolean {
    const { position, complete, count } = this.#cursor
    return position > 0 && !(complete && position > count)
  }

  async #emit(rows: Iterable<Row>, silent: boolean): Promise<number> {
    let sent = 0
    const hidden = this.#cursor.keys.length
    for (const row of rows) {
      sent++
      if (silent) continue
      this.#sink.row(asNow(this.#session, this.#portal, hidden > 0 ? row.slice(0, row.length - hidden) : row))
      if (sent % PIECE === 0) {
        const slow = this.#sink.flow()
        if (slow !== undefined) await this.#session.waits.interruptible(slow, 'Client')
      }
    }
    return sent
  }

  async #forward(asked: number, silent: boolean): Promise<number> {
    const cursor = this.#cursor
    let left = asked
    let passed = 0
    // What was read before, if it is kept.
    if (cursor.position < cursor.count && left > 0) {
      const to = Math.min(cursor.count, cursor.position + left)
      const sent = silent ? to - cursor.position : await this.#emit(stored(cursor, cursor.position + 1, to), false)
      cursor.position += sent
      passed += sent
      left -= sent
    }
    while (left > 0 && !cursor.complete) {
      const batch = await pull(this.#session, this.#portal, cursor, Math.min(left, PIECE), this.#sink)
      await this.#emit(batch, silent)
      cursor.position += batch.length
      passed += batch.length
      left -= batch.length
      if (batch.length > 0 && !silent) {
        const slow = this.#sink.flow()
        if (slow !== undefined) await this.#session.waits.interruptible(slow, 'Client')
      }
    }
    if (left > 0) cursor.position = cursor.count + 1
    return passed
  }

  async #backward(asked: number): Promise<number> {
    const cursor = this.#cursor
    // MOVE BACKWARD ALL rewinds, which is nothing to do at the start.
    if (cursor.position > 0 || !this.#silent || asked < PARSED_ALL) this.#needScroll()
    if (cursor.position === 0) return 0
    const to = cursor.position - 1
    const from = Math.max(1, cursor.position - asked)
    cursor.position = Math.max(0, cursor.position - asked)
    if (this.#silent) return Math.max(0, to - from + 1)
    return this.#emit(stored(cursor, to, from, -1), false)
  }

  /** The row it stands on once more. */
  async #again(): Promise<number> {
    if (!this.#onRow) return 0
    if (this.#silent) return 1
    this.#needScroll()
    return this.#emit(stored(this.#cursor, this.#cursor.position, this.#cursor.position), false)
  }

  async #absolute(asked: number): Promise<number> {
    const cursor = this.#cursor
    if (asked < 0) {
      await this.#forward(ALL, true)
      this.#needScroll()
      return this.#stand(cursor.count + 1 + asked)
    }
    if (asked === 0) {
      if (cursor.position > 0) this.#needScroll()
      cursor.position = 0
      return 0
    }
    return this.#stand(asked)
  }

  async #relative(asked: number): Promise<number> {
    return this.#stand(this.#cursor.position + asked)
  }

  /** Moves onto one row and gives it. */
  async #stand(target: number): Promise<number> {
    const cursor = this.#cursor
    if (target > cursor.position) {
      const skip = target - cursor.position - 1
      if (skip > 0 && (await this.#forward(skip, true)) < skip) {
        cursor.position = cursor.count + 1
        return 0
      }
      return this.#forward(1, this.#silent)
    }
    this.#needScroll()
    cursor.position = Math.max(0, target)
    return this.#again()
  }
}

/** Rows of pg_cursors. */
export function cursorRows(session: Backend): Row[] {
  return session.portals
    .values()
    .filter((portal) => portal.name !== '')
    .map((portal) => [
      portal.name,
      portal.cursor?.definition ?? portal.statement.text,
      portal.cursor?.hold ?? false,
      portal.cursor?.binary ?? false,
      portal.cursor?.scroll ?? false,
      portal.cursor?.createdAt ?? portal.execution?.context.statementTimestamp ?? 0,
    ])
}
