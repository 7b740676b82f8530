/**
 * A proxy or a firewall may drop a connection without closing it, and still answer TCP's keepalives. A time limit would also end honest
 * work that takes long, at every try. So while an answer is overdue, the server is asked over a second connection what the session does.
 */
import type { Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import { connectTo } from '../../connect.ts'

const LOOK_MS = 15_000
/** One look may come just as the answer sets out. */
const LOOKS = 2
/** What was sent may still be on its way, at this many bytes a millisecond or more. */
const SLOWEST_UPLOAD = 1

/** stalled: it has nothing to do, or cannot get its answer out. */
type SessionState = 'working' | 'stalled' | 'gone'

interface Watching {
  readonly lookMs?: number
  /** A server that does not answer the second connection either is given up, since another may have taken its place. */
  readonly mustAnswer?: boolean
  /** Called once, in place of ending the connection. */
  readonly onSilence?: (socket: Socket) => void
  /** Called at each look that finds the session behind the locks of others. */
  readonly onLocked?: (pids: readonly number[]) => void
}

/** For as long as `client` lives; what it waits for then fails with ETIMEDOUT. `connect` gives up by itself in time. */
export async function watchForSilence(
  client: pg.Client,
  connect: () => Promise<pg.Client>,
  { lookMs = LOOK_MS, mustAnswer = false, onSilence = giveUp, onLocked }: Watching = {},
): Promise<void> {
  const { rows } = await client.query<{ pid: number }>('SELECT pg_catalog.pg_backend_pid() AS pid')
  const ofFailure = (error: unknown): SessionState =>
    !mustAnswer || error instanceof pg.DatabaseError ? 'working' : 'gone'
  void watch(client, () => stateOf(connect, Number(rows[0]!.pid), onLocked).catch(ofFailure), lookMs, onSilence)
}

/**
 * For a command that does not try again by itself. It goes on waiting: behind a pooler or a balancer, the second connection may
 * be told of another session than the one that works.
 */
export function warnOfSilence(client: pg.Client, config: pg.ClientConfig, lookMs: number = LOOK_MS): Promise<void> {
  const connect = () => connectTo({ ...config, database: client.database, connectionTimeoutMillis: LOOK_MS })
  const warning =
    'warning: no answer comes, and the server shows no work for this command: the connection may be lost. Still waiting; Ctrl+C ends it\n'
  const onSilence = () => process.stderr.write(warning)
  return watchForSilence(client, connect, { lookMs, mustAnswer: true, onSilence, onLocked: warnerOfLocks(config) })
}

/** An `onLocked` for a command. It names each session once. */
export function warnerOfLocks({ host, port }: pg.ClientConfig): (pids: readonly number[]) => void {
  const named = new Set<number>()
  return (pids) => {
    if (pids.every((pid) => named.has(pid))) return
    for (const pid of pids) named.add(pid)
    // pg_blocking_pids says 0 for those.
    const holders = pids.map((pid) => (pid === 0 ? 'a prepared transaction' : `the session with pid ${pid}`))
    process.stderr.write(`warning: waiting for a lock at ${host}:${port}, behind ${holders.join(' and ')}\n`)
  }
}

async function watch(
  client: pg.Client,
  ask: () => Promise<SessionState>,
  lookMs: number,
  onSilence: (socket: Socket) => void,
): Promise<void> {
  const socket = client.connection.stream as Socket
  const waits = (): boolean => !(client as { readyForQuery?: boolean }).readyForQuery && !socket.isPaused()
  let answeredBytes = socket.bytesWritten
  // Before the driver, which may send its next query at once.
  socket.prependListener('data', () => {
    answeredBytes = socket.bytesWritten
  })
  for (let looks = 0, isSilent = false; !isSilent;) {
    const read = waits() ? socket.bytesRead : undefined
    await sleep(lookMs, undefined, { ref: false })
    if (socket.destroyed) return
    const isOverdue = (): boolean => waits() && socket.bytesRead === read
    const state = isOverdue() ? await ask() : 'working'
    looks = state !== 'working' && isOverdue() ? looks + 1 : 0
    const mayBeUploading = socket.bytesWritten - answeredBytes > looks * lookMs * SLOWEST_UPLOAD
    isSilent = looks >= LOOKS && (state === 'gone' || !mayBeUploading)
  }
  onSilence(socket)
}

function giveUp(socket: Socket): void {
  socket.destroy(Object.assign(new Error('the connection has gone silent'), { code: 'ETIMEDOUT' }))
}

async function stateOf(
  connect: () => Promise<pg.Client>,
  pid: number,
  onLocked: Watching['onLocked'],
): Promise<SessionState> {
  const other = await connect()
  const limit = setTimeout(() => other.connection.stream.destroy(), LOOK_MS)
  try {
    const { rows } = await other.query<{ state: string | null; wait_event: string | null; pids: number[] }>(
      `SELECT state, wait_event, pg_catalog.pg_blocking_pids(pid) AS pids FROM pg_catalog.pg_stat_activity WHERE pid OPERATOR(pg_catalog.=) ${pid}`,
    )
    if (rows.length === 0) return 'gone'
    if (rows[0]!.pids.length > 0) onLocked?.([...new Set(rows[0]!.pids)])
    const works = rows.some(({ state, wait_event }) => !state?.startsWith('idle') && wait_event !== 'ClientWrite')
    return works ? 'working' : 'stalled'
  } finally {
    await other.end().finally(() => clearTimeout(limit))
  }
}
