/** Which column is which of a peer's (replication/sync/names.ts), kept in `alopex_sync.peers`. */
import type { TableColumns } from '../../replication/sync/message.ts'
import { type Pair, pairColumns } from '../../replication/sync/names.ts'
import type { Step } from './ledger.ts'
import type { Remote } from './links.ts'
import { SyncError } from './result.ts'

/** Without `rows`: of all tables. */
export async function columnsOf(step: Step, rows?: readonly { readonly table: string }[]): Promise<TableColumns> {
  const tables = [...(await step.tables()).values()]
  return tables
    .filter(({ name }) => rows?.some(({ table }) => table === name) ?? true)
    .map(({ name, columnIds }) => [name, columnIds])
}

/** Until a tick has recorded a rename, histories have the old names. It never records one for a key that no row can have here. */
export async function isRenaming(step: Step): Promise<boolean> {
  const text = `SELECT id, table_name, key FROM alopex_sync.outbox o
    WHERE stage = 'new' AND id > $1 AND operation = 'check' AND columns[1] = 'renamed'
    AND EXISTS (SELECT FROM alopex_sync.rows r WHERE r.table_name = o.table_name AND r.key = o.key
      AND coalesce(r.shown::json -> 1, 'null')::text <> '[]') ORDER BY id LIMIT 1`
  for (let after = '0'; ;) {
    const [entry] = await step.sql.query<{ id: string; table_name: string; key: string }>(text, [after])
    if (entry === undefined) return false
    const table = (await step.tables()).get(entry.table_name)
    const row = await step.attempt(async () => await table?.read(entry.key))
    if (!(row instanceof SyncError && row.code.startsWith('22'))) return true
    after = entry.id
  }
}

/** Throws `refused` while a name means another column to the peer. */
export async function requireSameNames(step: Step, { node, writer }: Remote, told: TableColumns): Promise<void> {
  const { sql } = step
  const tables = await step.tables()
  const [peer] = await sql.query<{ pairs: string }>('SELECT pairs FROM alopex_sync.peers WHERE id = $1', [node])
  if (peer === undefined) return
  const known = new Map(JSON.parse(peer.pairs) as [string, readonly Pair[]][])
  for (const [name, columns] of told) {
    const table = tables.get(name)
    if (table === undefined) continue
    // A peer that was restored is another writer, and has numbered its columns anew.
    const other = columns.map(([id, column]) => [`${writer} ${id}`, column] as const)
    const { pairs, crossed } = pairColumns(known.get(name) ?? [], table.columnIds, other)
    if (crossed !== undefined)
      throw new SyncError(
        'refused',
        `"${crossed}" of table ${name} names different columns on the two peers: they sync again when both have run the same renames`,
      )
    known.set(name, pairs)
  }
  const text = JSON.stringify([...known])
  if (text !== peer.pairs) await sql.execute('UPDATE alopex_sync.peers SET pairs = $2 WHERE id = $1', [node, text])
}
