/**
 * Advisory locks (manual 9.27.10, 13.3.5), what is locked (pg_locks) and who stands in whose way.
 *
 *     pg_advisory_lock(bigint)       target 'advisory DATABASE:HIGH:LOW:1'        held by the session until it unlocks
 *     pg_advisory_xact_lock(a, b)    target 'advisory DATABASE:A:B:2'             held by the transaction
 */

import { type LockRow, modeTitle, type TableLockMode } from '../../../storage/kv/kv.ts'
import { lockedRelation } from '../../catalog/lock-names.ts'
import { Suspend } from '../../executor/suspend.ts'
import type { FunctionBody, FunctionTable } from '../../types/function.ts'
import { ArrayValue, type Int64, type Value } from '../../types/value.ts'
import type { Backend } from '../backend.ts'
import { KeptLocks } from '../kept-locks.ts'
import { ofSession, rowsOfSession } from './session-function.ts'

type Keys = readonly [classOid: number, objectOid: number, fields: number]
const bigKey = (key: Int64): Keys => {
  const bits = BigInt.asUintN(64, BigInt(key))
  return [Number(bits >> 32n), Number(bits & 0xffffffffn), 1]
}
const pairKey = (a: number, b: number): Keys => [a >>> 0, b >>> 0, 2]
const targetOf = (session: Backend, [high, low, fields]: Keys): string =>
  `advisory ${session.databaseOid}:${high}:${low}:${fields}`

interface Variant {
  readonly scope: 'session' | 'transaction'
  readonly mode: Extract<TableLockMode, 'exclusive' | 'share'>
  readonly waits: boolean
}

/** '' when it has waited for it, true or false when it only tried. */
function lock(session: Backend, keys: Keys, { scope, mode, waits }: Variant): Value {
  session.passage?.refuseHere('an advisory lock')
  const target = targetOf(session, keys)
  const policy = waits ? 'wait' : 'skip'
  // A call that cannot wait where it stands keeps its lock when its statement begins anew.
  const isKept = waits && (session.context.retry === undefined || session.mustAnswer)
  const noted = (isTaken: boolean): boolean => {
    if (isTaken && !isKept) session.undoAtRestart(() => session.kv.unlockSession(session.pid, target, mode))
    return isTaken
  }
  const start = (): unknown => {
    if (scope === 'transaction') return session.transaction.ensure().lockTarget(target, mode, policy)
    session.mayHoldLocks = true
    const taken = session.kv.lockSession(session.pid, target, mode, policy, session.settings.number('lock_timeout'))
    return taken instanceof Promise ? taken.then(noted) : noted(taken)
  }
  if (!waits) return start() !== false
  if (!isKept) session.suspend(start, 'Lock')
  else if (scope === 'session')
    (session.keptLocks ??= new KeptLocks()).take(session.runner.suspensions, { target, mode }, start)
  else {
    // A transaction may ask for its lock any number of times.
    const granted = start()
    if (granted instanceof Promise) throw new Suspend(granted, 'Lock')
  }
  return ''
}

/** False: the session does not have it. */
function release(session: Backend, target: string, mode: TableLockMode): boolean {
  if (!session.kv.unlockSession(session.pid, target, mode)) return false
  session.undoAtRestart(() => {
    if (session.kv.lockSession(session.pid, target, mode, 'skip', 0) === false)
      session.keptLocks?.lose({ target, mode })
  })
  return true
}

function unlockAll(session: Backend): '' {
  for (const [target, mode, count] of session.kv.sessionLocks(session.pid))
    for (let left = count - (session.keptLocks?.ahead({ target, mode }) ?? 0); left > 0; left--)
      release(session, target, mode)
  return ''
}

function unlock(session: Backend, keys: Keys, mode: Variant['mode']): boolean {
  if (release(session, targetOf(session, keys), mode)) return true
  session.notice({
    severity: 'WARNING',
    code: '01000',
    message: `you don't own a lock of type ${modeTitle(mode)}`,
    fields: {},
  })
  return false
}

function variants(): Record<string, FunctionBody> {
  const table: Record<string, FunctionBody> = {}
  for (const scope of ['session', 'transaction'] as const) {
    for (const mode of ['exclusive', 'share'] as const) {
      for (const waits of [true, false]) {
        const name = `pg_${waits ? '' : 'try_'}advisory_${scope === 'session' ? '' : 'xact_'}lock${mode === 'share' ? '_shared' : ''}`
        const variant: Variant = { scope, mode, waits }
        table[`${name}_int8`] = ofSession((session, key: Int64) => lock(session, bigKey(key), variant))
        table[`${name}_int4`] = ofSession((session, a: number, b: number) => lock(session, pairKey(a, b), variant))
      }
    }
  }
  for (const mode of ['exclusive', 'share'] as const) {
    const name = `pg_advisory_unlock${mode === 'share' ? '_shared' : ''}`
    table[`${name}_int8`] = ofSession((session, key: Int64) => unlock(session, bigKey(key), mode))
    table[`${name}_int4`] = ofSession((session, a: number, b: number) => unlock(session, pairKey(a, b), mode))
  }
  return table
}

// ── Who holds what ───────────────────────────────────────────────────────────────────────────────────────────────

/** Whose locks it waits for, or whose transaction's end. */
export function blockersOf({ kv, server }: Backend, pid: number): number[] {
  const awaited = server.backends.get(pid)?.awaitedEnd
  return [...kv.blockersOf(pid), ...(awaited === undefined ? [] : [awaited])]
}

/** Whom a SERIALIZABLE READ ONLY DEFERRABLE transaction waits for before it begins. */
const awaitedForSafety = (session: Backend, pid: number): readonly number[] =>
  session.server.backends.get(pid)?.transaction.txn?.safetyAwaits ?? []

/** What is locked, in the columns of pg_locks that tell it. */
interface Tag {
  readonly type: string
  readonly database?: number | null
  readonly relation?: number
  readonly virtual?: string
  readonly txn?: number | undefined
  readonly object?: readonly number[]
}

/**
 * As in PostgreSQL, the locks of rows are not listed: a transaction that has some holds a lock on its own number, and who waits for one
 * asks for that. So the view joined with itself tells who blocks whom.
 */
function* lockRows({ kv, server: { backends } }: Backend): Iterable<readonly Value[]> {
  const virtualOf = (pid: number): string => `${pid}/${backends.get(pid)?.transaction.txn?.id ?? 0}`
  const row = (pid: number, tag: Tag, mode: LockRow['mode'], granted = true): readonly Value[] => {
    const { type, database = null, relation = null, virtual = null, txn, object = [null, null, null] } = tag
    const number = txn === undefined ? null : txn % 2 ** 32
    // A prepared transaction has no process.
    const owner = pid === 0 ? [null, null] : [virtualOf(pid), pid]
    return [
      type,
      database,
      relation,
      null,
      null,
      virtual,
      number,
      ...object,
      ...owner,
      modeTitle(mode),
      granted,
      false,
      null,
    ]
  }
  /** Their processes, by their numbers. */
  const writers = new Map<number, number>()
  for (const { pid, transaction, awaitedEnd } of backends.values()) {
    if (transaction.block !== 'idle') yield row(pid, { type: 'virtualxid', virtual: virtualOf(pid) }, 'exclusive')
    if (awaitedEnd !== undefined) yield row(pid, { type: 'virtualxid', virtual: virtualOf(awaitedEnd) }, 'share', false)
    if (transaction.txn?.number !== undefined) writers.set(transaction.txn.number, pid)
  }
  for (const { pid, target, mode, granted, txn, isOfRow, behind } of kv.locks()) {
    if (isOfRow) {
      writers.set(txn, pid)
      if (!granted) yield row(pid, { type: 'transactionid', txn: behind }, 'share', false)
    }
    // Descriptors are the catalog's own business, unless somebody waits for one.
    else if (!granted || !target.startsWith('descriptor '))
      yield row(pid, tagOf(target, backends.get(pid)?.databaseOid ?? null), mode, granted)
  }
  for (const [txn, pid] of writers) yield row(pid, { type: 'transactionid', txn }, 'exclusive')
}

/** The `locktype` of what a session waits for, which is also its `wait_event`. */
export function awaitedLockType({ kv, pid, awaitedEnd }: Backend): string {
  if (awaitedEnd !== undefined) return 'virtualxid'
  const target = kv.awaitedObject(pid)
  return target === undefined ? 'transactionid' : tagOf(target, null).type
}

function tagOf(target: string, database: number | null): Tag {
  const [kind, rest = ''] = target.split(' ', 2) as [string, string?]
  if (kind === 'relation') return { type: kind, database, ...lockedRelation(target) }
  if (kind !== 'advisory' && kind !== 'object') return { type: OBJECT_KINDS.has(kind) ? 'object' : 'tuple', database }
  const [of, classOid, objectOid, fields] = rest.split(':').map(Number) as [number, number, number, number]
  return { type: kind, database: of, object: [classOid, objectOid, fields] }
}
const OBJECT_KINDS = new Set(['namespace', 'type', 'database', 'role', 'function', 'schema'])

export const LOCK_FUNCTIONS: FunctionTable = {
  ...variants(),
  pg_advisory_unlock_all: ofSession((session) => unlockAll(session)),
  pg_safe_snapshot_blocking_pids: ofSession((session, pid: number) => ArrayValue.of(awaitedForSafety(session, pid))),
  pg_isolation_test_session_is_blocked: ofSession((session, pid: number, by: ArrayValue) => {
    // isolationtester relies on a blocked session having sent its notices.
    const asked = session.server.backends.get(pid)
    if (asked?.lentTo !== undefined && asked.isWantedBack) return false
    return [...blockersOf(session, pid), ...awaitedForSafety(session, pid)].some((each) => by.elements.includes(each))
  }),
  ...rowsOfSession('pg_lock_status', lockRows),
}
