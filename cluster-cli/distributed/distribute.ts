/**
 * `alopex-cluster init --from`: a running server, or a primary with its replicas, becomes a distributed cluster, and each large table
 * is cut into ranges of about as many rows. Where that is broken off, the same command does the rest.
 */
import type pg from 'pg'
import { quoted } from '../../server/transfer/formats.ts'
import { connected } from '../replication/replication.ts'
import { splitTable } from './ranges.ts'

/** A smaller table is not worth several Raft groups. */
export const LARGE_ROWS = 1000

const TABLES = `select c.oid, format('%I.%I', nspname, relname) as name, array(
    select attname::text from pg_index, generate_series(0, indnkeyatts - 1) place, pg_attribute
     where indrelid = c.oid and indisprimary and indimmediate and attrelid = c.oid and attnum = indkey[place] order by place) as key
  from pg_class c join pg_namespace n on n.oid = relnamespace
 where relkind = 'r' and relpersistence <> 't' and c.oid >= 16384 order by pg_relation_size(c.oid) desc, c.oid`

export async function distribute(at: pg.ClientConfig, shards: number, say: (line: string) => void): Promise<void> {
  const databases = await connected(at, async (client) => {
    const { rows } = await client.query<{ isAlopex: boolean }>(
      `select to_regproc('pg_catalog.alopex_node_ask') is not null as "isAlopex"`,
    )
    if (!rows[0]!.isAlopex)
      throw new Error('that is no Alopex server: alopex-cluster migrate fills a new cluster from it')
    // A replica ends what it is answering itself by then.
    await client.query("set alopex.read_from = 'primary'")
    await client.query('select pg_catalog.alopex_node_ask($1)', [JSON.stringify({ kind: 'distribute' })])
    const text = `select datname from pg_database where datallowconn and not datistemplate and oid not in (
      select setdatabase from pg_db_role_setting, pg_catalog.unnest(setconfig) setting where setting like 'alopex.moved_to=_%') order by oid`
    return (await client.query<{ datname: string }>(text)).rows.map(({ datname }) => datname)
  })
  say(`the cluster is distributed: alopex-cluster status -h ${at.host} -p ${at.port}`)
  for (const database of at.database === undefined ? databases : [at.database])
    await connected({ ...at, database }, async (client) => {
      // A user's function in public could be taken for a built-in one, and run as the superuser.
      await client.query("set statement_timeout = 0; set search_path = ''")
      for (const { oid, name, key } of (await client.query<{ oid: number; name: string; key: string[] }>(TABLES))
        .rows) {
        const done = await cut(client, name, key, shards).catch(async (error: unknown) => {
          if (!(await isGone(client, oid, name).catch(() => false))) throw error
          return 'was dropped or renamed meanwhile'
        })
        if (done !== undefined) say(`${database}: ${name} ${done}`)
      }
    })
}

async function isGone(client: pg.Client, oid: number, name: string): Promise<boolean> {
  const { rowCount } = await client.query('select where pg_catalog.to_regclass($1)::oid = $2', [name, oid])
  return rowCount === 0
}

/** Says what came of it; undefined: the table is small. */
async function cut(
  client: pg.Client,
  table: string,
  key: readonly string[],
  shards: number,
): Promise<string | undefined> {
  const { rows } = await client.query<{ ranges: number; count: number }>(
    'select count(*)::int as ranges, sum(rows)::float8 as count from pg_catalog.alopex_ranges($1::regclass)',
    [table],
  )
  const { ranges, count } = rows[0]!
  if (count < LARGE_ROWS) return undefined
  if (key.length === 0) return 'has no primary key, or a deferrable one, and stays whole'
  const columns = key.map((name) => `t.${quoted(name)}`)
  const text = `select ${columns.map((name) => `${name}::text`).join(', ')} from only ${table} t order by ${columns.join(', ')} offset $1 limit 1`
  let made = 0
  try {
    for (let cuts = ranges; cuts < shards; cuts++) {
      const values = [Math.floor((count * cuts) / shards)]
      const [first] = (await client.query<string[]>({ text, values, rowMode: 'array' })).rows
      if (first !== undefined && (await splitTable(client, table, first))) made++
    }
  } catch (error) {
    if ((error as pg.DatabaseError).code !== '54000') throw error
    return `has ${ranges + made} of ${shards} ranges: ${(error as Error).message}`
  }
  return `has ${ranges + made} range${ranges + made === 1 ? '' : 's'}`
}
