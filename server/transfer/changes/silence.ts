/**
 * A proxy or a firewall may drop a connection without closing it, and still answer TCP's keepalives. A time limit would also end honest
 * work that takes long, at every try. So while an answer is overdue, the server is asked over a second connection what the session does.
 */
import type { Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import type pg from 'pg'

const LOOK_MS = 15_000
/** One look may come just as the answer sets out. */
const LOOKS = 2

/** For as long as `client` lives; what it waits for then fails with ETIMEDOUT. `connect` gives up by itself in time. */
export async function watchForSilence(
  client: pg.Client,
  connect: () => Promise<pg.Client>,
  lookMs = LOOK_MS,
): Promise<void> {
  const { rows } = await client.query<{ pid: number }>('SELECT pg_catalog.pg_backend_pid() AS pid')
  // A server that cannot be asked is TCP's matter, or is asked again later.
  void watch(client, () => isAtWork(connect, Number(rows[0]!.pid)).catch(() => true), lookMs)
}

async function watch(client: pg.Client, isWorking: () => Promise<boolean>, lookMs: number): Promise<void> {
  const socket = client.connection.stream as Socket
  const waits = (): boolean => !(client as { readyForQuery?: boolean }).readyForQuery && !socket.isPaused()
  for (let looks = 0; looks < LOOKS; ) {
    const read = waits() ? socket.bytesRead : undefined
    await sleep(lookMs, undefined, { ref: false })
    if (socket.destroyed) return
    const isOverdue = (): boolean => waits() && socket.bytesRead === read
    looks = isOverdue() && !(await isWorking()) && isOverdue() ? looks + 1 : 0
  }
  socket.destroy(Object.assign(new Error('the connection has gone silent'), { code: 'ETIMEDOUT' }))
}

/** False: the session has ended, has nothing to do, or cannot get its answer out. */
async function isAtWork(connect: () => Promise<pg.Client>, pid: number): Promise<boolean> {
  const other = await connect()
  const limit = setTimeout(() => other.connection.stream.destroy(), LOOK_MS)
  try {
    const { rows } = await other.query<{ state: string | null; wait_event: string | null }>(
      `SELECT state, wait_event FROM pg_catalog.pg_stat_activity WHERE pid OPERATOR(pg_catalog.=) ${pid}`,
    )
    return rows.some(({ state, wait_event }) => !state?.startsWith('idle') && wait_event !== 'ClientWrite')
  } finally {
    await other.end().finally(() => clearTimeout(limit))
  }
}
