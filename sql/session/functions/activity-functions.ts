/** The sessions of this server and of the other nodes: what they do (pg_stat_activity), and ending it (manual 9.27.2, 28.2). */

import { type Oid, oid } from '../../../storage/keys/brand.ts'
import { memberships } from '../../catalog/privileges/privileges.ts'
import { Suspend } from '../../executor/suspend.ts'
import { sqlError } from '../../types/error.ts'
import type { FunctionBody, FunctionTable } from '../../types/function.ts'
import { parseNumeric } from '../../types/number/numeric-type.ts'
import { ArrayValue, type Int64, type Value } from '../../types/value.ts'
import type { Backend, Server } from '../backend.ts'
import { clockMicros } from '../call-context.ts'
import { type Activity, type Notified, PREPARATION, type Signal } from '../nodes/cluster.ts'
import { sendersOf } from './cluster-functions.ts'
import { awaitedLockType, blockersOf } from './lock-functions.ts'
import { ofSession, rowsOfSession, valuesOfSession } from './session-function.ts'

const SIGNAL_BACKEND = oid(4200)
const READ_ALL_STATS = oid(3375)

/** Whose a session is, whatever role it has taken since. */
const loginOf = (backend: Backend): Oid => backend.identity.authenticatedUser.oid

/** Superusers, the role's members and those of pg_read_all_stats see what others run. */
function maySee(session: Backend, login: Oid): boolean {
  if (session.isSuperuser) return true
  const mine = memberships(session.catalog, session.userOid, true)
  return mine.has(login) || mine.has(READ_ALL_STATS)
}

const orNull = (micros: number): number | null => (micros === 0 ? null : micros)
const addressOf = (backend: Backend): string | null => {
  const { clientAddress } = backend.identity.options
  return clientAddress === undefined || clientAddress.startsWith('/') ? null : clientAddress
}
const WAIT_EVENTS = {
  Client: ['Client', 'ClientWrite'],
  ClientRead: ['Client', 'ClientRead'],
  Timeout: ['Timeout', 'PgSleep'],
  IPC: ['IPC', 'SafeSnapshot'],
  Gather: ['IPC', 'ExecuteGather'],
} as const

function waitOf(backend: Backend): readonly [string, string] | undefined {
  if (backend.lentTo !== undefined && !backend.running && backend.settings.get('force_parallel_mode') !== 'regress')
    return ['Client', `Thread${backend.lentTo}`]
  if (!backend.running) return WAIT_EVENTS.ClientRead
  if (backend.waits.waiting === 'Lock') return ['Lock', awaitedLockType(backend)]
  return backend.waits.waiting === undefined ? undefined : WAIT_EVENTS[backend.waits.waiting]
}

const COLUMNS = 30
const APPLICATION = 3
const STATE = 4
const QUERY = 5
const STATE_CHANGE = 11
/** The application's name, state, query, wait, the times of the transaction and the query, and the transaction's id. */
const OF_STATEMENT: ReadonlySet<number> = new Set([APPLICATION, STATE, QUERY, 6, 7, 8, 9, STATE_CHANGE, 15])
const SSL = 18
const SERIAL = 23
/** Its address and port, and what its TLS is like. */
const OF_CLIENT: ReadonlySet<number> = new Set([12, 14, 19, 20, 21, 22, 24])

export const activityOf = (backend: Backend): Activity => ({
  row: rowOf(backend),
  serial: backend.identity.options.certificate?.serial ?? null,
  pid: backend.pid,
  login: loginOf(backend),
  isPassedOn: backend.identity.options.isPassedOn === true,
  blockers: backend.waits.waiting === 'Lock' ? blockersOf(backend, backend.pid) : [],
})

function rowOf(backend: Backend): Activity['row'] {
  const { transaction, settings, state } = backend
  const wait = waitOf(backend)
  const address = addressOf(backend)
  const { encryption, certificate } = backend.identity.options
  const local = backend.identity.options.clientAddress?.startsWith('/') === true
  return [
    backend.databaseOid,
    backend.pid,
    backend.identity.worker === undefined ? loginOf(backend) : null,
    settings.get('application_name'),
    state,
    backend.queryText,
    wait?.[0] ?? null,
    wait?.[1] ?? null,
    transaction.block === 'idle' ? null : orNull(backend.transactionStart),
    // What another thread runs has begun a moment ago.
    backend.attempt?.isUnderWay === true && !backend.running ? clockMicros() : orNull(backend.queryStart),
    backend.startedAt,
    orNull(backend.stateChange),
    address,
    null,
    address === null ? (local ? -1 : null) : (backend.identity.options.clientPort ?? null),
    transaction.txn?.number === undefined ? null : transaction.txn.number % 2 ** 32,
    null,
    backend.identity.worker ?? 'client backend',
    encryption !== undefined,
    encryption?.version ?? null,
    encryption?.cipher ?? null,
    encryption?.bits ?? null,
    certificate?.subject ?? null,
    null,
    certificate?.issuer ?? null,
    false,
    null,
    false,
    null,
    null,
  ] // prettier-ignore
}

const whole = ({ row, serial }: Activity): readonly Value[] =>
  serial == null ? row : row.map((value, at) => (at === SERIAL ? parseNumeric(serial) : value))

function hidden({ row, pid, login }: Activity): readonly Value[] {
  const shown: Value[] = new Array<Value>(COLUMNS).fill(null)
  ;[shown[0], shown[1], shown[2], shown[5]] = [row[0]!, pid, login, '<insufficient privilege>']
  shown[APPLICATION] = row[APPLICATION]!
  return shown
}

/** Other nodes are asked once a transaction, as PostgreSQL looks at its processes; the statement waits for them. */
function elsewhere({ server: { cluster }, statistics }: Backend): readonly Activity[] {
  if (cluster === undefined) return []
  const seen = statistics.sessions(() => cluster.sessionsElsewhere())
  if (seen instanceof Promise) throw new Suspend(seen, 'IPC')
  return seen
}

/** Writers wait on the primary, which therefore has nobody to ask. */
function blockersAnywhere(session: Backend, pid: number): number[] {
  const others = session.server.cluster?.isReplica === true ? elsewhere(session) : []
  return [...blockersOf(session, pid), ...others.flatMap((each) => (each.pid === pid ? (each.blockers ?? []) : []))]
}

/** One row for a session that works on two nodes: its client's connection, and its latest statement. */
function merged(a: Activity, b: Activity): Activity {
  const [own, passed] = a.isPassedOn ? [b, a] : [a, b]
  const wasLast =
    own.row[STATE] === 'idle' &&
    Number(passed.row[STATE_CHANGE]) >= Number(own.row[STATE_CHANGE]) &&
    !String(passed.row[QUERY]).startsWith(PREPARATION)
  if (passed.row[STATE] === 'idle' && !wasLast) return own
  return { ...own, row: own.row.map((value, column) => (OF_STATEMENT.has(column) ? passed.row[column]! : value)) }
}

/** Thread n has this process id and n more; those of sessions begin at 1000. */
const THREAD_PIDS = 900
const LEADER = 28

/** A row for each statement that another thread works on: its session's, under the thread's process id. */
function* workersOf({ threads, backends }: Server): Iterable<Activity> {
  for (const { thread, leader } of threads?.working() ?? []) {
    const backend = backends.get(leader)
    if (backend === undefined) continue
    const pid = THREAD_PIDS + thread
    const row = rowOf(backend).map((value, at) => (at === SSL ? false : OF_CLIENT.has(at) ? null : value))
    ;[row[1], row[6], row[7], row[17], row[LEADER]] = [pid, null, null, 'parallel worker', leader]
    yield { ...activityOf(backend), row, pid }
  }
}

/** `pid` null: all sessions. */
function* activityRows(session: Backend, pid: number | null): Iterable<readonly Value[]> {
  const all = new Map<number, Activity>()
  const here = [...session.server.backends.values()].filter((backend) => pid === null || backend.pid === pid)
  for (const each of [...here.map(activityOf), ...elsewhere(session)]) {
    const other = all.get(each.pid)
    if (pid === null || each.pid === pid) all.set(each.pid, other === undefined ? each : merged(other, each))
  }
  for (const each of all.values()) yield maySee(session, each.login) ? whole(each) : hidden(each)
  for (const each of workersOf(session.server))
    if (pid === null || each.pid === pid) yield maySee(session, each.login) ? each.row : hidden(each)
  for (const { pid: sender, node } of sendersOf(session)) {
    if (pid !== null && sender !== pid) continue
    const row: Value[] = new Array<Value>(COLUMNS).fill(null)
    ;[row[1], row[3], row[4], row[17]] = [sender, node.name, 'active', 'walsender']
    yield row
  }
}

/** False: it is for no session of this node. */
export function obey(server: Server, signal: Exclude<Signal, Notified>): boolean {
  const backend = server.backends.get(signal.pid)
  if (backend === undefined) return false
  if (signal.kind === 'request' ? signal.secret !== backend.secret : signal.login !== loginOf(backend)) return false
  if (signal.kind === 'terminate') backend.terminate()
  // A statement that was passed on gets a cancel from SQL directly; a second one might hit the next statement.
  else if (signal.kind === 'request' || backend.state === 'active') backend.cancel()
  return true
}

function send(
  session: Backend,
  kind: 'cancel' | 'terminate',
  pid: number,
  verbs: readonly [superuser: string, member: string],
): boolean {
  const remote = elsewhere(session).find((each) => each.pid === pid)
  const backend = session.server.backends.get(pid)
  const owner = backend === undefined ? remote?.login : loginOf(backend)
  if (owner === undefined) {
    session.notice({
      severity: 'WARNING',
      code: '01000',
      message: `PID ${pid} is not a PostgreSQL backend process`,
      fields: {},
    })
    return false
  }
  if (!session.isSuperuser) {
    if (session.catalog.role(owner)?.superuser === true) throw sqlError('42501', `must be a superuser to ${verbs[0]}`)
    const mine = memberships(session.catalog, session.userOid, true)
    if (!mine.has(owner) && !mine.has(SIGNAL_BACKEND))
      throw sqlError('42501', `must be a member of the role whose ${verbs[1]} or member of pg_signal_backend`)
  }
  const signal = { kind, pid, login: owner }
  obey(session.server, signal)
  session.server.cluster?.signalElsewhere(signal)
  // To itself: the statement that asked for it ends here.
  session.checkInterrupts()
  return true
}

function terminate(session: Backend, pid: number, timeoutMs: number): boolean {
  if (timeoutMs < 0) throw sqlError('22003', '"timeout" must not be negative')
  const tell = () => send(session, 'terminate', pid, ['terminate superuser process', 'process is being terminated'])
  // A statement that began anew after the wait would miss the session that is gone, and give its answer for the next one.
  const waitsInPlace = session.context.retry !== undefined && !session.mustAnswer
  if (timeoutMs === 0 || !waitsInPlace) return tell()
  // This may begin the statement anew, which must not happen inside the wait.
  elsewhere(session)
  return session.suspend(() => tell() && untilGone(session, pid, timeoutMs), 'Timeout') as boolean
}

const LOOK_MS = 10

/** By then its locks are free and its temporary objects dropped. */
async function untilGone(session: Backend, pid: number, timeoutMs: number): Promise<boolean> {
  const { server, queryStart } = session
  for (const end = performance.now() + timeoutMs; performance.now() < end;) {
    await new Promise((resolve) => setTimeout(resolve, LOOK_MS))
    const others = (await server.cluster?.sessionsElsewhere()) ?? []
    if (!server.backends.has(pid) && !others.some((each) => each.pid === pid)) return true
    const isCancelled = !session.running || session.queryStart !== queryStart
    if (isCancelled) return false
  }
  const unit = timeoutMs === 1 ? 'millisecond' : 'milliseconds'
  session.context.notice('WARNING', '01000', `backend with PID ${pid} did not terminate within ${timeoutMs} ${unit}`)
  return false
}

const sessionById = (session: Backend, id: number): Backend | undefined => [...session.server.backends.values()][id - 1]
/** pg_stat_get_backend_…(id): sessions counted from 1. */
const byId = (get: (backend: Backend, session: Backend) => Value): FunctionBody =>
  ofSession((session, id: number) => {
    const backend = sessionById(session, id)
    return backend === undefined || !maySee(session, loginOf(backend)) ? null : get(backend, session)
  })

export const ACTIVITY_FUNCTIONS: FunctionTable = {
  ...rowsOfSession('pg_stat_get_activity', activityRows),
  ...rowsOfSession('pg_prepared_xact', ({ server }) => server.prepared.rows()),
  pg_blocking_pids: ofSession((session, pid: number) => ArrayValue.of(blockersAnywhere(session, pid))),
  pg_cancel_backend: ofSession((session, pid: number) =>
    send(session, 'cancel', pid, ['cancel superuser query', 'query is being canceled']),
  ),
  pg_terminate_backend: ofSession((session, pid: number, timeout: Int64) => terminate(session, pid, Number(timeout))),
  pg_stat_get_backend_idset: valuesOfSession((session) => [...session.server.backends.keys()].map((_, i) => i + 1)),
  pg_stat_get_backend_pid: byId((backend) => backend.pid),
  pg_stat_get_backend_dbid: byId((backend) => backend.databaseOid),
  pg_stat_get_backend_userid: byId(loginOf),
  pg_stat_get_backend_activity: byId((backend) => backend.queryText),
  pg_stat_get_backend_activity_start: byId((backend) => orNull(backend.queryStart)),
  pg_stat_get_backend_xact_start: byId((backend) =>
    backend.transaction.block === 'idle' ? null : orNull(backend.transactionStart),
  ),
  pg_stat_get_backend_start: byId((backend) => backend.startedAt),
  pg_stat_get_backend_client_addr: byId(addressOf),
  pg_stat_get_backend_client_port: byId((backend) => backend.identity.options.clientPort ?? null),
  pg_stat_get_backend_wait_event_type: byId((backend) => waitOf(backend)?.[0] ?? null),
  pg_stat_get_backend_wait_event: byId((backend) => waitOf(backend)?.[1] ?? null),
  pg_stat_get_db_numbackends: ofSession(
    (session, database: Oid) =>
      [...session.server.backends.values()].filter((backend) => backend.databaseOid === database).length,
  ),
}
