/** How far each peer is (replication/sync/delivery.ts), kept in `alopex_sync.peers`; and with that, the stages of the outbox's entries. */

import {
  acknowledge,
  HISTORY_BYTES_MAX,
  hasFailed,
  isInFlight,
  type Link,
  maySend,
  NEW_LINK,
  nextBatch,
} from '../../replication/sync/delivery.ts'
import { DROPPED } from '../../replication/sync/history.ts'
import { BATCH_ROWS_MAX, type Level, type Message } from '../../replication/sync/message.ts'
import { OF_ROWS, overRows, type RowName } from './books.ts'
import { withOtherKeys } from './key-changes.ts'
import type { Step } from './ledger.ts'
import { columnsOf, isRenaming } from './names.ts'
import type { Peer } from './options.ts'
import { BUSY } from './row.ts'

/** A peer as it has said hello. */
export interface Remote {
  readonly node: string
  readonly writer: string
  readonly heedsDrops: boolean
  readonly beats: boolean
  /** Both sides do. */
  readonly pairsColumns: boolean
}

export interface Sending {
  /** undefined: nothing is due. */
  readonly batch: Extract<Message, { type: 'batch' }> | undefined
  readonly isRetry: boolean
}
const NOTHING: Sending = { batch: undefined, isRetry: false }

export async function remember({ sql }: Step, { id, host, port }: Peer): Promise<void> {
  await sql.execute(
    `INSERT INTO alopex_sync.peers AS p (id, host, port) VALUES ($1, $2, $3)
     ON CONFLICT (id) DO UPDATE SET host = $2, port = $3 WHERE (p.host, p.port) IS DISTINCT FROM ($2, $3)`,
    [id, host, port],
  )
}

/** A line is open. What was in flight is due at once; a peer with a new writer may have lost what it had, and gets everything. */
export async function greet({ sql }: Step, { node, writer }: Remote): Promise<void> {
  await sql.execute('INSERT INTO alopex_sync.peers (id) VALUES ($1) ON CONFLICT DO NOTHING', [node])
  await sql.execute('UPDATE alopex_sync.peers SET due_at = 0 WHERE id = $1 AND sent > acknowledged', [node])
  await sql.execute(
    `UPDATE alopex_sync.peers SET writer = $2, acknowledged = 0, sent = 0, attempts = 0, has_failed = false
     WHERE id = $1 AND writer IS DISTINCT FROM $2`,
    [node, writer],
  )
}

/** Says whether it was known. */
export function forget(step: Step, id: string): Promise<boolean> {
  return advancing(step, async () => (await step.sql.execute('DELETE FROM alopex_sync.peers WHERE id = $1', [id])) > 0)
}

export async function prepareBatch(step: Step, remote: Remote): Promise<Sending> {
  const { now, policy } = step
  let { batchSize } = policy
  for (let link = await linkTo(step, remote); link !== undefined && maySend(link, now, policy);) {
    const candidates = await candidatesAfter(step, link.acknowledged)
    if (candidates.length === 0 || (remote.pairsColumns && (await isRenaming(step)))) break
    const isRetry = isInFlight(link)
    const next = nextBatch(link, candidates, remote.writer, now, { ...policy, batchSize })
    const outgoing = await withOtherKeys(step, next.rows, link.acknowledged)
    if (outgoing === undefined) break
    if (!outgoing.isWhole && next.rows.length > 1) {
      batchSize = next.rows.length >> 1
      continue
    }
    link = next.link
    await saveLink(step, remote, link)
    if (next.rows.length === 0) continue
    if (isRetry) step.retries += next.rows.length
    const rows = outgoing.rows.map(({ table, key, history }) => ({
      table,
      key,
      history: JSON.parse(history) as unknown,
    }))
    const isLast = link.sent === step.sequence || !(await hasRowsFor(step, remote, link.sent))
    const batch = { type: 'batch', upTo: link.sent, isLast, rows } as const
    return { batch: remote.pairsColumns ? { ...batch, columns: await columnsOf(step, rows) } : batch, isRetry }
  }
  return NOTHING
}

/** How many rows the next batch for the peer that is furthest behind would have. */
export async function readyRows(step: Step): Promise<number> {
  const candidates = await candidatesAfter(step, await acknowledgedByAll(step))
  return nextBatch(NEW_LINK, candidates, undefined, step.now, step.policy).rows.length
}

export async function takeAck(step: Step, remote: Remote, upTo: number): Promise<void> {
  const link = await linkTo(step, remote)
  if (link !== undefined) await saveLink(step, remote, acknowledge(link, upTo))
}

export async function levelWith(step: Step, remote: Remote): Promise<Level> {
  const { acknowledged, sent } = (await linkTo(step, remote)) ?? NEW_LINK
  const [counts] = await step.sql.query<{ busy: number; unapplied: number }>(
    `SELECT count(*) FILTER (WHERE code = ANY ($1))::int AS busy, count(*) FILTER (WHERE code <> ALL ($1))::int AS unapplied
     FROM alopex_sync.unapplied`,
    [BUSY],
  )
  return { type: 'level', acknowledged, sent, latest: step.sequence, ...counts! }
}

/** undefined: it was forgotten, or has come back as another writer. */
async function linkTo({ sql }: Step, { node, writer }: Remote): Promise<Link | undefined> {
  const [link] = await sql.query<Link>(
    `SELECT acknowledged::float8, sent::float8, attempts, due_at::float8 AS "dueAt" FROM alopex_sync.peers WHERE id = $1 AND writer = $2`,
    [node, writer],
  )
  return link
}

function saveLink(step: Step, { node }: Remote, link: Link): Promise<number> {
  return advancing(step, () =>
    step.sql.execute(
      'UPDATE alopex_sync.peers SET acknowledged = $2, sent = $3, attempts = $4, due_at = $5, has_failed = $6 WHERE id = $1',
      [node, link.acknowledged, link.sent, link.attempts, link.dueAt, hasFailed(link, step.policy)],
    ),
  )
}

function candidatesAfter({ sql, policy }: Step, after: number) {
  return sql.query<RowName & { sequence: number; bytes: number; source: string | null }>(
    `SELECT table_name AS "table", key, r.sequence::float8, bytes, source FROM alopex_sync.rows r
     WHERE r.sequence > $1 ORDER BY r.sequence LIMIT ${Math.min(BATCH_ROWS_MAX, 4 * policy.batchSize)}`,
    [after],
  )
}

/** Of those that nextBatch does not skip. */
async function hasRowsFor({ sql }: Step, { writer }: Remote, after: number): Promise<boolean> {
  const text = `SELECT FROM alopex_sync.rows
    WHERE sequence > $1 AND source IS DISTINCT FROM $2 AND bytes <= $3 ORDER BY sequence LIMIT 1`
  return (await sql.query(text, [after, writer, HISTORY_BYTES_MAX])).length > 0
}

async function acknowledgedByAll({ sql }: Step): Promise<number> {
  const [least] = await sql.query<{ min: string | null }>('SELECT min(acknowledged) FROM alopex_sync.peers')
  return Number(least!.min ?? 0)
}

/** Makes a change of the peers, and marks the entries of the rows that all of them have from then on. */
async function advancing<T>(step: Step, change: () => Promise<T>): Promise<T> {
  const from = await acknowledgedByAll(step)
  const result = await change()
  const to = await acknowledgedByAll(step)
  if (to <= from) return result
  const rows = await step.sql.query<RowName>(
    'SELECT table_name AS "table", key FROM alopex_sync.rows WHERE sequence > $1 AND sequence <= $2 AND bytes <= $3',
    [from, to, HISTORY_BYTES_MAX],
  )
  await overRows(
    step,
    `UPDATE alopex_sync.outbox SET stage = 'acknowledged' WHERE ${OF_ROWS} AND stage = 'recorded'`,
    rows,
  )
  return result
}

/** Before takeAck. A peer that cannot say whether it still has a dropped column is taken to have it, so that its values stay. */
export async function takeBackDrops({ sql }: Step, { node }: Remote, upTo: number): Promise<void> {
  await sql.execute(
    `INSERT INTO alopex_sync.outbox (table_name, key, operation, columns)
     SELECT table_name, key, 'check', '{kept,""}' FROM alopex_sync.rows
     WHERE sequence > (SELECT acknowledged FROM alopex_sync.peers WHERE id = $1) AND sequence <= $2 AND strpos(history, $3) > 0`,
    [node, upTo, `["${DROPPED}`],
  )
}
