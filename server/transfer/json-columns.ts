/**
 * Keeps values exact on their way through JSON lines. JSON has one null, no array bounds and no line breaks within a line,
 * so a column that would come back changed travels as text and is cast on import.
 */
import pg from 'pg'
import { JSON_LINE, nameOf, ownRows, quoted } from './formats.ts'
import type { Table } from './schema.ts'

interface TypedColumn {
  readonly name: string
  readonly type: string
  /** Without its length, to which a cast would silently truncate. */
  readonly bareType: string
  /** Booleans, dates, enums, numbers and strings always survive. */
  readonly isScalar: boolean
  readonly isHstore: boolean
}

/** Finds the columns that need text by sending their values through JSON and back. */
export async function columnsChangedByJson(client: pg.ClientBase, table: Table): Promise<string[]> {
  const changed: string[] = []
  for (const column of await typedColumns(client, table))
    if (!column.isScalar && table.columns.includes(column.name) && (await isChanged(client, table, column)))
      changed.push(column.name)
  return changed
}

/** A query for the table's rows, from a FROM item with a `line` column. */
export async function rowsFromJson(client: pg.ClientBase, table: Table, lines: string): Promise<string> {
  const typed = await typedColumns(client, table)
  const parts = table.columns.map((name) => {
    // The INSERT reports a column that the table lacks.
    const { type = 'text', bareType = 'text', isHstore = false } = typed.find((column) => column.name === name) ?? {}
    if (isHstore) return { field: `${quoted(name)} json`, value: hstoreOf(`given.${quoted(name)}`, bareType) }
    return table.textColumns?.includes(name) === true
      ? { field: `${quoted(name)} text`, value: `given.${quoted(name)}::${bareType}` }
      : { field: `${quoted(name)} ${type}`, value: `given.${quoted(name)}` }
  })
  return `SELECT ${parts.map(({ value }) => value).join(', ')} FROM ${lines} lines,
    json_to_record(nullif(lines.line, '')::json) given (${parts.map(({ field }) => field).join(', ')}) WHERE lines.line <> ''`
}

/** Of an object, as JSON shows an hstore, or of its text. The function that makes one has the type's name. */
const hstoreOf = (json: string, type: string): string => `CASE json_typeof(${json})
  WHEN 'object' THEN (SELECT coalesce(${type}(array_agg(pair.key), array_agg(pair.value)), '') FROM json_each_text(${json}) pair)
  ELSE (${json} #>> '{}')::${type} END`

async function typedColumns(client: pg.ClientBase, table: Table): Promise<TypedColumn[]> {
  const { rows } = await client.query<TypedColumn>(
    `SELECT attname AS name, format_type(atttypid, atttypmod) AS type, format_type(atttypid, -1) AS "bareType",
       typcategory IN ('B', 'D', 'E', 'N', 'S') AS "isScalar", typname = 'hstore' AND typtype = 'b' AS "isHstore"
     FROM pg_attribute JOIN pg_type t ON t.oid = atttypid WHERE attrelid = $1::regclass AND attnum > 0 ORDER BY attnum`,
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
