/**
 * TRUNCATE, and an ALTER TABLE that rewrites, do not heed snapshots: an older one finds the table empty. So a copy locks all its tables
 * before it reads the first, and makes sure that they are still stored where they were at its snapshot.
 */
import pg from 'pg'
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

const ATTEMPTS_MAX = 10
/** The table or its schema is gone. */
const GONE: readonly (string | undefined)[] = ['42P01', '3F000']

class TooLateError extends ConfigError {}

/**
 * Takes a new snapshot whenever `copy` comes too late for a table. Just leaving out a dropped table would lose the rows that were
 * moved from it into another. `copy` is all that the open transaction does.
 */
export async function untilHeld<T>(client: pg.ClientBase, copy: () => Promise<T>): Promise<T> {
  for (let attempt = 1; ; attempt++) {
    try {
      return await copy()
    } catch (error) {
      if (!(error instanceof TooLateError) || attempt === ATTEMPTS_MAX) throw error
      await client.query('ROLLBACK AND CHAIN')
    }
  }
}

/** Has to be the query that takes the snapshot: Alopex's catalogs show the present. */
export async function readStorage(client: pg.ClientBase): Promise<Storage> {
  const text = "SELECT oid, relfilenode FROM pg_class WHERE relkind = 'r'"
  return new Map((await client.query<[number, number]>({ text, rowMode: 'array' })).rows)
}

/** Until the transaction ends. Throws where it is too late for one of them. */
export async function holdTables(client: pg.ClientBase, tables: readonly Found[], storage: Storage): Promise<void> {
  try {
    // LOCK would not be content with rights on columns.
    await client.query(tables.map((table) => `SELECT FROM ${ownRows(table)} LIMIT 0`).join(';'))
  } catch (error) {
    if (!(error instanceof pg.DatabaseError && GONE.includes(error.code))) throw error
    throw new TooLateError(`${error.message} any more: the copy has to begin again`)
  }
  const { rows } = await client.query<Present>(PRESENT, [tables.map(nameOf), tables.map(({ oid }) => oid)])
  const lost = rows.find(({ isSame, oid, file }) => !isSame || file !== storage.get(oid))
  if (lost !== undefined)
    throw new TooLateError(`${lost.name} was emptied, rewritten or replaced just now: the copy has to begin again`)
}
