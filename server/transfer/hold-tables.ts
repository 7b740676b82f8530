/**
 * TRUNCATE, and an ALTER TABLE that rewrites, do not heed snapshots: an older one finds the table empty. So a copy locks all its tables
 * before it reads the first, and makes sure that they are still stored and defined as they were at its snapshot.
 */
import pg from 'pg'
import { ConfigError } from '../config/config.ts'
import { nameOf, ownRows } from './formats.ts'
import type { Found } from './schema.ts'

/** By the tables' oids. */
export type Storage = ReadonlyMap<number, Stored>

interface Stored {
  readonly oid: number
  /** A partitioned table has none. */
  readonly file: number | null
  /** What the rows of an older snapshot may not fit: a column that was filled since, say. */
  readonly definition: string | null
}

const STORED = `SELECT c.oid, nullif(relfilenode, 0) AS file, (SELECT string_agg(part, ' ' ORDER BY part) FROM (
    SELECT concat_ws(' ', attnum, attname, atttypid, attnotnull) FROM pg_attribute WHERE attrelid = c.oid AND attnum > 0
    UNION ALL SELECT oid::text FROM pg_constraint WHERE conrelid = c.oid AND convalidated
    UNION ALL SELECT indexrelid::text FROM pg_index WHERE indrelid = c.oid AND indisunique
    UNION ALL SELECT inhrelid::text FROM pg_inherits WHERE inhparent = c.oid AND relkind = 'p'
  ) AS parts (part)) AS definition
  FROM pg_class c WHERE relkind IN ('r', 'p')`

/** These functions know the present, whatever the snapshot is. */
const PRESENT = `SELECT name, name::regclass::oid = known AS "isSame", member::oid AS oid, pg_relation_filenode(member) AS file
  FROM unnest($1::text[], $2::oid[]) AS t (name, known),
    LATERAL (SELECT name::regclass UNION SELECT relid FROM pg_partition_tree(name::regclass)) AS m (member)
  WHERE name::regclass::oid <> known OR member::oid NOT IN (SELECT oid FROM pg_class WHERE relkind NOT IN ('r', 'p'))`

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
  return new Map((await client.query<Stored>(STORED)).rows.map((row) => [row.oid, row]))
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
  const now = await readStorage(client)
  const lost = rows.find(({ isSame, oid, file }) => {
    const then = storage.get(oid)
    return !isSame || then === undefined || file !== (then.file ?? file) || now.get(oid)?.definition !== then.definition
  })
  if (lost !== undefined)
    throw new TooLateError(
      `${lost.name} was emptied, rewritten or replaced just now, or got another definition: the copy has to begin again`,
    )
}
