/**
 * One session at a time stops or resumes a source's writes. A switch keeps that gate from its first look at the source to its last
 * word there, so it cannot succeed once somebody else has let clients in. The newest command ends the keeper's session and does not
 * wait for it: that may be what is left of a machine that is gone.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type pg from 'pg'
import { column } from './connections.ts'

/** An advisory lock at the source, beside those of migration.ts at the target. */
const GATE = '1634496368, 3'
const KEEPERS = `SELECT pid FROM pg_locks WHERE locktype = 'advisory' AND granted AND (classid, objid, objsubid) = (${GATE}, 2)
  AND database = (SELECT oid FROM pg_database WHERE datname = current_database())`
const ENDING_MS = 30_000

/** Gives the new keeper's process id. `onlyFrom`: any other keeper is left alone, and this throws. */
export async function takeGate(source: pg.Client, onlyFrom?: number): Promise<number> {
  for (const end = performance.now() + ENDING_MS; performance.now() < end; await sleep(20)) {
    const [own] = await column<number>(source, `SELECT pg_backend_pid() WHERE pg_try_advisory_lock(${GATE})`)
    if (own !== undefined) return own
    for (const keeper of await column<number>(source, KEEPERS)) {
      if (onlyFrom !== undefined && keeper !== onlyFrom) throw new Error('another command has taken over')
      await source.query('SELECT pg_terminate_backend($1)', [keeper])
    }
  }
  throw new Error("another switch's session at the source does not end")
}
