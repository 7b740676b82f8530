/**
 * How far a migration has come. It lies in the target database, and its position is written in the transaction that applies the
 * changes up to there: whoever is killed, none is lost or applied twice.
 *
 *     new ─▶ copying ─▶ following ─▶ switched ─▶ (dropped)
 *      the target has: definitions, some rows   all up to the position   everything
 */
import type pg from 'pg'
import type { Position } from '../../server/transfer/changes/change.ts'
import { OWN_SCHEMA } from '../../server/transfer/changes/tables.ts'
import { column } from './connections.ts'
import type { Definitions } from './definitions.ts'
import { requireOwnSchemas } from './own-schemas.ts'

const TABLE = `${OWN_SCHEMA}.progress`

export interface Progress {
  /** What the source keeps its changes under. */
  readonly name: string
  readonly phase: 'new' | 'copying' | 'following' | 'switched'
  readonly definitions: Definitions
  readonly position: Position
}

export async function readProgress(target: pg.ClientBase): Promise<Progress | undefined> {
  await requireOwnSchemas(target, 'target')
  if ((await column(target, 'SELECT to_regclass($1)', [TABLE]))[0] === null) return undefined
  const [row] = (
    await target.query<Omit<Progress, 'position'> & { position: string }>(
      `SELECT * FROM ${TABLE}, ${OWN_SCHEMA}.definitions`,
    )
  ).rows
  return row && { ...row, position: BigInt(row.position) }
}

/** Two addresses may be nodes of one cluster. The catalog is asked first: the source's role may not read what an earlier migration has left. */
export async function isSameProgress(source: pg.ClientBase, target: pg.ClientBase): Promise<boolean> {
  const text = `SELECT c.oid FROM pg_class c JOIN pg_namespace n ON n.oid = relnamespace WHERE nspname = $1 AND relname = 'progress'`
  const [[there], [here]] = [await column(source, text, [OWN_SCHEMA]), await column(target, text, [OWN_SCHEMA])]
  return there === here && (await readProgress(source))?.name === (await readProgress(target))?.name
}

/** In the caller's transaction. */
export async function writeProgress(
  target: pg.ClientBase,
  { name, phase, definitions, position }: Progress,
): Promise<void> {
  await target.query(`CREATE SCHEMA IF NOT EXISTS ${OWN_SCHEMA}`)
  await requireOwnSchemas(target, 'target')
  await target.query(`CREATE TABLE IF NOT EXISTS ${OWN_SCHEMA}.definitions (definitions json);
    CREATE TABLE IF NOT EXISTS ${TABLE} (name text PRIMARY KEY, phase text, position numeric);
    DELETE FROM ${OWN_SCHEMA}.definitions; DELETE FROM ${TABLE}`)
  await target.query(`INSERT INTO ${OWN_SCHEMA}.definitions VALUES ($1)`, [JSON.stringify(definitions)])
  await target.query(`INSERT INTO ${TABLE} VALUES ($1, $2, $3)`, [name, phase, position])
}

export async function advance(target: pg.ClientBase, from: Position, to: Position): Promise<void> {
  const { rowCount } = await target.query(`UPDATE ${TABLE} SET position = $2 WHERE position = $1`, [from, to])
  if (rowCount !== 1) throw new Error('another migration has written to the target meanwhile')
}

export async function noteSwitched(target: pg.ClientBase): Promise<void> {
  await target.query(`UPDATE ${TABLE} SET phase = 'switched'`)
}

export async function dropProgress(target: pg.ClientBase): Promise<void> {
  await target.query(`DROP SCHEMA ${OWN_SCHEMA} CASCADE`)
}
