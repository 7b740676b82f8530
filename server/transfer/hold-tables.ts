/**
 * TRUNCATE, and an ALTER TABLE that rewrites, do not heed snapshots: an older one finds the table empty. So a copy locks all its tables
 * before it reads the first, and makes sure that they are still stored where they were at its snapshot.
 */
import type pg from 'pg'
import { ConfigError } from '../config/config.ts'
import { nameOf, ownRows } from './formats.ts'
import type { Found } from './schema.ts'

/** The relfilenode of each table, by its oid. */
export type Storage = ReadonlyMap<number, number>

/** These functions know the present, whatever the snapshot is. */
const PRESENT = `SELECT name, name::regclass::oid = known AS "isSame", member::oid AS oid, pg_relation_filenode(member) AS file
  FROM unnest($1::text[], $2::oid[]) AS t (name, known),
    LATERAL (SELECT name::regclass UNION SELECT relid FROM pg_partition_tree(name::regclass)) AS m (member)
  WHERE name::regclass::oid <> known OR member::oid NOT IN (SELECT oid FROM pg_class WHERE relkind <> 'r')`

interface Present {
  readonly name: string
  readonly isSame: boolean
  readonly oid: number
  readonly file: number | null
}

/** Has to be the query that takes the snapshot: Alopex's catalogs show the present. */
export async function readStorage(client: pg.ClientBase): Promise<Storage> {
  const text = "SELECT oid, relfilenode FROM pg_class WHERE relkind = 'r'"
  return new Map((await client.query<[number, number]>({ text, rowMode: 'array' })).rows)
}

/** Until the transaction ends. Throws where it is too late for one of them. */
export async function holdTables(client: pg.ClientBase, tables: readonly Found[], storage: Storage): Promise<void> {
  // LOCK would not be content with rights on columns.
  await client.query(tables.map((table) => `SELECT FROM ${ownRows(table)} LIMIT 0`).join(';'))
  const { rows } = await client.query<Present>(PRESENT, [tables.map(nameOf), tables.map(({ oid }) => oid)])
  const lost = rows.find(({ isSame, oid, file }) => !isSame || file !== storage.get(oid))
  if (lost !== undefined)
    throw new ConfigError(`${lost.name} was emptied, rewritten or replaced just now: the copy has to begin again`)
}
