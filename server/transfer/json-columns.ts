/**
 * Keeps values exact on their way through JSON lines. JSON has one null, no array bounds and no line breaks within a line,
 * so a column that would come back changed travels as text and is cast on import.
 */
import pg from 'pg'
import { JSON_LINE, nameOf, ownRows, quoted } from './formats.ts'
import type { Table } from './schema.ts'

export interface TypedColumn {
  readonly name: string
  readonly type: string
  /** Without its length, to which a cast would silently truncate. */
  readonly bareType: string
  /** Booleans, dates, enums, numbers and strings always survive. */
  readonly isScalar: boolean
  readonly isHstore: boolean
  /** A date, time or timestamp. */
  readonly isTime: boolean
  readonly isNotNull: boolean
  /** An expression; of an identity too. */
  readonly default: string | null
}

/** Finds the columns that need text by sending their values through JSON and back. */
export async function columnsChangedByJson(client: pg.ClientBase, table: Table): Promise<string[]> {
  const changed: string[] = []
  for (const column of await typedColumns(client, table))
    if (!column.isScalar && table.columns.includes(column.name) && (await isChanged(client, table, column)))
      changed.push(column.name)
  return changed
}

export async function typedColumns(
  client: pg.ClientBase,
  table: Pick<Table, 'schema' | 'name'>,
): Promise<TypedColumn[]> {
  const { rows } = await client.query<TypedColumn>(
    `SELECT attname AS name, format_type(atttypid, atttypmod) AS type, format_type(atttypid, -1) AS "bareType",
       typcategory IN ('B', 'D', 'E', 'N', 'S') AS "isScalar", typcategory = 'D' AS "isTime",
       typname = 'hstore' AND typtype = 'b' AS "isHstore", attnotnull AS "isNotNull",
       CASE WHEN attidentity = '' THEN pg_get_expr(adbin, adrelid)
         ELSE format('nextval(%L)', pg_get_serial_sequence(attrelid::regclass::text, attname)) END AS default
     FROM pg_attribute JOIN pg_type t ON t.oid = atttypid LEFT JOIN pg_attrdef ON adrelid = attrelid AND adnum = attnum
     WHERE attrelid = $1::regclass AND attnum > 0 ORDER BY attnum`,
    [nameOf(table)],
  )
  return rows
}

async function isChanged(client: pg.ClientBase, table: Table, { name, type }: TypedColumn): Promise<boolean> {
  await client.query('SAVEPOINT alopex_json')
  try {
    const { rows } = await client.query(`SELECT 1 FROM (SELECT ${quoted(name)} AS value FROM ${ownRows(table)}) r,
      json_to_record(${JSON_LINE}::json) back (value ${type}) WHERE r.value::text IS DISTINCT FROM back.value::text LIMIT 1`)
    await client.query('RELEASE alopex_json')
    return rows.length > 0
  } catch (error) {
    // Data and constraint errors, and hstore's XX000, mean that a value cannot come back at all.
    if (!(error instanceof pg.DatabaseError && /^(?:2[23]|XX000)/.test(error.code ?? ''))) throw error
    await client.query('ROLLBACK TO alopex_json; RELEASE alopex_json')
    return true
  }
}
