/**
 * CREATE INDEX CONCURRENTLY, and REINDEX CONCURRENTLY: writers go on while the index is made. Several transactions, as the manual has it ("Building
 * Indexes Concurrently"); only the session's own lock is held from the first to the last.
 *
 *     1  the index is in the catalog, not valid: statements from now on maintain it, none reads it
 *        … until transactions that may be writing without knowing of it have ended
 *     2  the entries so far are removed; then the rows that are there, batch by batch (executor/modify/index-catch-up.ts)
 *        … until snapshots older than the last batch are gone: the index does not have what only they see
 *     3  the index is valid
 *
 * The graph of a vector index follows the commits of all this from 1 on, and is linked before 3.
 *
 * An error after 1 leaves an index that is not valid: it costs writers and helps nobody until DROP INDEX or REINDEX.
 */

import type { Key, Oid } from '../../../storage/keys/brand.ts'
import type { LockRow, Txn } from '../../../storage/kv/kv.ts'
import { holdsTerms } from '../../access/methods/methods.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import { relationLock } from '../../catalog/lock-names.ts'
import { Busy } from '../../catalog/store/editor.ts'
import { compileEnv } from '../../executor/executor.ts'
import { addMissing, catchUp, clearEntries } from '../../executor/modify/index-catch-up.ts'
import type { Pause } from '../../executor/operator.ts'
import { asOwner } from '../../routines/rights.ts'
import type { Backend } from '../../session/backend.ts'
import { clockMicros } from '../../session/call-context.ts'
import { sqlError } from '../../types/error.ts'
import { beginDdl, current, type Ddl, isUpgraded, lockRelation, update } from '../context.ts'
import { chooseRelationName } from '../names.ts'
import { drivePauses } from '../query.ts'
import { removeStorage } from '../tables/storage.ts'
import { asReindexed } from './index-make.ts'
import { followingGraph } from './vector-build.ts'

/** Milliseconds between looks at what others are doing: a share of the time so far, for a look goes through all locks. */
const LOOK_MS = { least: 5, share: 0.02, most: 200 }

/** Keeps other statements that change the table away, until `work` is done, whatever transactions it has. */
export async function holdingTable<T>(session: Backend, table: Oid, work: () => Promise<T>): Promise<T> {
  const target = relationLock(session, table)
  const mode = 'share-update-exclusive'
  const granted = session.kv.lockSession(session.pid, target, mode, 'wait', session.settings.number('lock_timeout'))
  if (granted instanceof Promise) await session.waits.interruptible(granted, 'Lock')
  try {
    return await work()
  } finally {
    session.kv.unlockSession(session.pid, target, mode)
  }
}

/** From step 1's end on; `ddl`'s transaction has put the index. */
export async function buildConcurrently(ddl: Ddl, tableOid: Oid, indexOid: Oid): Promise<void> {
  await fillConcurrently(ddl, tableOid, indexOid)
  await laterStep(ddl, tableOid, async (last) => {
    const filled = current(last, indexOid)
    update(last, { ...filled, index: { ...filled.index!, valid: true } })
    await seen(last, tableOid)
  })
}

type Step = (ddl: Ddl) => Promise<void> | void

/** The statement has committed: where another transaction is changing the same entries, as GRANT may, only this step begins anew. */
export async function laterStep<T>(
  { session, call, statement }: Ddl,
  tableOid: Oid,
  step: (ddl: Ddl) => Promise<T> | T,
): Promise<T> {
  for (;;) {
    const ddl = beginDdl(session, call, statement)
    // The last transaction ends after the session has let go of the table.
    await lockRelation(ddl, tableOid, 'share-update-exclusive')
    const before = session.transaction.statementMark()
    try {
      const result = await step(ddl)
      await ddl.editor.settled()
      return result
    } catch (error) {
      if (!(error instanceof Busy)) throw error
      session.transaction.restart(before)
      const waiting = error.wait()
      if (waiting !== undefined) await session.waits.interruptible(waiting, 'Lock')
    }
  }
}

async function fillConcurrently(ddl: Ddl, tableOid: Oid, indexOid: Oid, mayPack = true): Promise<void> {
  const [table, index] = [current(ddl, tableOid), current(ddl, indexOid)]
  await nextTransaction(ddl)
  await followingGraph(ddl, table, index, async (check, linked) => {
    await fillBeside(ddl, tableOid, indexOid, mayPack, check)
    // For the snapshots of idle cursors, which are not waited for.
    const { server, kv } = ddl.session
    server.young.filled(index.storageId, kv.now(), kv.watermark())
    await linked()
    await until(ddl.session, reading, () => usersOf(ddl.session, tableOid))
  })
}

/** Whoever keeps something made for the table looks again. */
async function seen(ddl: Ddl, tableOid: Oid): Promise<void> {
  update(ddl, { ...current(ddl, tableOid) })
  await ddl.editor.settled()
}

/**
 * REINDEX CONCURRENTLY, of one index that is no clustered one: another is made beside it, as above; then both change their storage,
 * and the other goes once nobody reads or writes what was the index's.
 *
 *     i  storage 7                    i  storage 9                    i  storage 9
 *     i_ccnew  storage 9, not valid   i_ccold  storage 7, not valid
 */
export async function reindexConcurrently(begun: Ddl, tableOid: Oid, indexOid: Oid): Promise<void> {
  // An earlier index may have been committed.
  const [ddl, other] = await laterStep(begun, tableOid, (step) => [step, putTwin(step, tableOid, indexOid)] as const)
  // An exclusion constraint reads loose entries only.
  const excludes = current(ddl, tableOid).constraints.some(({ type, index }) => type === 'x' && index === indexOid)
  await fillConcurrently(ddl, tableOid, other, !excludes)
  await laterStep(ddl, tableOid, async (swapping) => {
    const [before, filled] = [current(swapping, indexOid), current(swapping, other)]
    // The keys say how the entries are spelled, so they go with the storage.
    update(swapping, {
      ...before,
      storageId: filled.storageId,
      index: { ...before.index!, keys: filled.index!.keys, valid: true },
    })
    update(swapping, {
      ...filled,
      name: nameFor(swapping, before, 'ccold'),
      storageId: before.storageId,
      index: { ...filled.index!, keys: before.index!.keys },
    })
    await seen(swapping, tableOid)
  })
  await nextTransaction(ddl)
  await untilLetGo(ddl.session, tableOid)
  await laterStep(ddl, tableOid, (dropping) => {
    const table = current(dropping, tableOid)
    update(dropping, { ...table, indexes: table.indexes.filter((each) => each !== other) })
    removeStorage(dropping, current(dropping, other))
    dropping.editor.remove('relation', other)
  })
  await nextTransaction(ddl)
}

/**
 * For DROP INDEX CONCURRENTLY: the index ceases to be valid, and those who may still read it end. Writers maintain it meanwhile.
 * Then `remove` runs, in the statement's last transaction.
 */
export function retireIndex(ddl: Ddl, tableOid: Oid, indexOid: Oid, remove: Step): Promise<void> {
  return holdingTable(ddl.session, tableOid, async () => {
    const row = current(ddl, indexOid)
    update(ddl, { ...row, index: { ...row.index!, valid: false } })
    await seen(ddl, tableOid)
    await nextTransaction(ddl)
    await untilUnused(ddl.session, tableOid)
    await laterStep(ddl, tableOid, remove)
  })
}

const nameFor = (ddl: Ddl, index: RelationRow, label: string): string =>
  chooseRelationName(ddl.editor, index.namespace, index.name, undefined, label)

/** The same index under a new storage id: no constraint's, not valid. */
function putTwin(ddl: Ddl, tableOid: Oid, indexOid: Oid): Oid {
  const { editor } = ddl
  const [table, index] = [current(ddl, tableOid), asReindexed(ddl, current(ddl, indexOid))]
  const { parents: _, ...own } = index
  const twin = update(ddl, {
    ...own,
    oid: editor.nextOid(),
    name: nameFor(ddl, index, 'ccnew'),
    storageId: editor.nextStorageId(),
    index: { ...index.index!, primary: false, valid: false },
  })
  update(ddl, { ...table, indexes: [...table.indexes, twin.oid] })
  return twin.oid
}

/** Step 2. `check` is called after each batch. */
async function fillBeside(ddl: Ddl, tableOid: Oid, indexOid: Oid, mayPack: boolean, check: () => void): Promise<void> {
  await untilWritten(ddl.session, tableOid)
  await clearEarlyEntries(ddl, indexOid)
  const held: Key[] = []
  for (let from: Key | undefined, first = true; first || from !== undefined; first = false) {
    const now = beginDdl(ddl.session, ddl.call, ddl.statement)
    const env = compileEnv(now.editor, 'often')
    const [table, index] = [current(now, tableOid), current(now, indexOid)]
    const { next, held: left } = await batch(now, table, () =>
      catchUp(execution(now), env, table, index, from, mayPack && isUpgraded(now)),
    )
    held.push(...left)
    from = next
    await nextTransaction(now)
    check()
  }
  for (const key of held) {
    const now = beginDdl(ddl.session, ddl.call, ddl.statement)
    const env = compileEnv(now.editor, 'often')
    const [table, index] = [current(now, tableOid), current(now, indexOid)]
    await batch(now, table, () => addMissing(execution(now), env, table, index, [key], true))
    await nextTransaction(now)
  }
}

/** An index of terms keeps them: its searches check each row, and packs count on the loose entries of rows that are being changed. */
async function clearEarlyEntries(ddl: Ddl, indexOid: Oid): Promise<void> {
  const index = current(ddl, indexOid)
  if (holdsTerms(index.index!.method)) return
  let from: Key | undefined
  do {
    const now = beginDdl(ddl.session, ddl.call, ddl.statement)
    from = await drivePauses(now, clearEntries(execution(now), index, from))
    await nextTransaction(now)
    now.session.checkInterrupts()
  } while (from !== undefined)
}

/** The statement has committed: where a function in the index meets a lock, only the batch begins anew. */
const batch = <T>(ddl: Ddl, table: RelationRow, steps: () => Generator<Pause, T, undefined>): Promise<T> =>
  asOwner(ddl.session, table.owner, async () => ddl.session.runner.restartable(() => drivePauses(ddl, steps()), true))

const execution = (ddl: Ddl) => ddl.session.runner.newExecution(ddl.session.transaction.ensure(), 0, [])

/** Commits what there is; the statement goes on in a new transaction. */
export async function nextTransaction(ddl: Ddl): Promise<void> {
  const { transaction } = ddl.session
  const { startedAt } = transaction
  await ddl.editor.settled()
  await transaction.commit()
  transaction.start('implicit', startedAt)
}

/** What of another session has to end: undefined for nothing, else a test that is false once it has. */
type Concern = (other: Backend, txn: Txn) => (() => boolean) | undefined

/** A transaction that has written, or whose statement was planned before the index was there. */
const writing: Concern = (other, txn) => {
  const { queryStart } = other
  if (!txn.hasWrites && !other.running) return undefined
  return () => txn.hasWrites || (other.running && other.queryStart === queryStart)
}

/** A snapshot from before: of a running statement, or of a transaction that keeps its first one. */
const reading: Concern = (other, txn) => {
  const { queryStart } = other
  if (txn.isolation !== 'read-committed') return txn.hasBegun ? () => true : undefined
  return other.running ? () => other.running && other.queryStart === queryStart : undefined
}

/** A transaction that has used the table: it may do so again by what it knows of it. */
const using =
  (session: Backend, table: Oid): Concern =>
  (other) =>
    other.kv.holdersOf(relationLock(session, table)).includes(other.pid) ? () => true : undefined

export async function untilUnused(session: Backend, table: Oid): Promise<void> {
  await until(session, using(session, table), () => usersOf(session, table))
  await untilPreparedEnd(session, table, usersOf)
}

/** Until those who may be writing have ended. */
async function untilWritten(session: Backend, table: Oid): Promise<void> {
  await until(session, writing, () => writersOf(session, table), table)
  await untilPreparedEnd(session, table, writersOf)
}

/** The process that holds the locks of prepared transactions. */
const PREPARED = 0

/** A transaction that is prepared, also while it was waited for, has left its session but not ended. */
async function untilPreparedEnd(session: Backend, table: Oid, among: typeof usersOf): Promise<void> {
  if (!session.kv.holdersOf(relationLock(session, table)).includes(PREPARED)) return
  const prepared = () => among(session, table).flatMap(({ pid, txn }) => (pid === PREPARED ? [txn] : []))
  const awaited = new Set(prepared())
  const deadline = lockDeadline(session)
  while (prepared().some((txn) => awaited.has(txn))) {
    if (performance.now() > deadline) throw lockTimedOut()
    await nextLook(session)
  }
}

function usersOf(session: Backend, table: Oid): LockRow[] {
  const name = relationLock(session, table)
  return session.kv.locks().filter(({ target, granted }) => granted && target === name)
}

const writersOf = (session: Backend, table: Oid): LockRow[] =>
  usersOf(session, table).filter(({ mode }) => mode === 'row-exclusive')

/** Until the snapshots that are in use now are given up. */
export const untilUnseen = (session: Backend): Promise<void> => until(session, reading)

/** Until nobody is left who knows the table's indexes as they were. */
export async function untilLetGo(session: Backend, table: Oid): Promise<void> {
  await untilWritten(session, table)
  await until(session, using(session, table), () => usersOf(session, table))
  // And those who began to while these were waited for.
  await until(session, using(session, table), () => usersOf(session, table))
  await until(session, reading)
}

/**
 * Those who wait, by whatever steps, for what this session has locked, or for its transaction: a statement that waits for a table
 * takes its snapshot, and its plan, when it has got it.
 */
function waitingFor(session: Backend): ReadonlySet<number> {
  const locks = session.kv.locks()
  const { backends } = session.server
  // Whoever waits for one that is between two steps passes it over at the next look.
  const pausing = [...backends.values()].filter(({ awaitedEnd }) => {
    const awaited = awaitedEnd === undefined ? undefined : backends.get(awaitedEnd)
    return awaited !== undefined && !(awaited.awaitedEnd !== undefined && isBlank(awaited))
  })
  const found = new Set([session.pid])
  const blocked = new Set(locks.filter((each) => found.has(each.pid) && each.granted).map((each) => each.target))
  for (let before = 0; before < found.size;) {
    before = found.size
    for (const { pid, target, granted } of locks) if (!granted && blocked.has(target)) found.add(pid)
    for (const { pid, awaitedEnd } of pausing) if (found.has(awaitedEnd!)) found.add(pid)
    for (const { pid, target, granted } of locks) if (granted && found.has(pid)) blocked.add(target)
  }
  found.delete(session.pid)
  return found
}

/** Its transaction has written nothing, and keeps no snapshot for later statements. */
const isBlank = ({ transaction: { txn } }: Backend): boolean =>
  txn === undefined || (!txn.hasWrites && (txn.isolation === 'read-committed' || !txn.hasBegun))

/**
 * Whether the other need not be waited for: it waits for this session, or is between two steps of a statement like this one.
 * Throws 40P01 when it waits for this session, and has what it would have to end first.
 */
function standsAside(session: Backend, other: Backend, table: Oid | undefined): boolean {
  const isHeldUp = waitingFor(session).has(other.pid)
  if (!isHeldUp && other.awaitedEnd === undefined) return false
  const mayWrite = table !== undefined && writersOf(session, table).some(({ pid }) => pid === other.pid)
  if (!mayWrite && isBlank(other)) return true
  if (!isHeldUp) return false
  throw sqlError('40P01', 'deadlock detected', {
    detail: `Process ${session.pid} waits for the transaction of process ${other.pid}; blocked by process ${other.pid}.\nProcess ${other.pid} waits for a lock of process ${session.pid}; blocked by process ${session.pid}.`,
  })
}

/**
 * `timed`: lock_timeout bounds the wait for each holder of these locks. PostgreSQL may not wait for the others at all.
 * `table`: whoever has locked it for writing may have a plan for it already, and is never passed over.
 */
async function until(session: Backend, concern: Concern, timed?: () => LockRow[], table?: Oid): Promise<void> {
  const awaited = [...session.server.backends.values()].flatMap((other) => {
    const { txn } = other.transaction
    if (other === session || txn === undefined || other.databaseOid !== session.databaseOid) return []
    const lasts = concern(other, txn)
    return lasts === undefined ? [] : [{ other, lasts: () => other.transaction.txn === txn && lasts() }]
  })
  for (const { other, lasts } of awaited) {
    const deadline = lockDeadline(session)
    session.awaitedEnd = other.pid
    try {
      while (lasts() && !standsAside(session, other, table)) {
        if (performance.now() > deadline && timed?.().some(({ pid }) => pid === other.pid)) throw lockTimedOut()
        await nextLook(session)
      }
    } finally {
      session.awaitedEnd = undefined
    }
  }
}

const lockDeadline = ({ settings }: Backend): number =>
  performance.now() + (settings.number('lock_timeout') || Infinity)
const lockTimedOut = () => sqlError('55P03', 'canceling statement due to lock timeout')

async function nextLook(session: Backend): Promise<void> {
  const sinceMs = (clockMicros() - session.queryStart) / 1000
  const ms = Math.min(LOOK_MS.most, Math.max(LOOK_MS.least, sinceMs * LOOK_MS.share))
  await session.waits.interruptible(new Promise((resolve) => setTimeout(resolve, ms)), 'Lock')
  session.checkInterrupts()
}
