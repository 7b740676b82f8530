/** Loads a file of JSON objects: they go into a temporary table as text, and the server takes each column's values from there. */

import type pg from 'pg'
import { copyIn } from './copy-streams.ts'
import { AS_IT_IS, listed, literal, nameOf, quoted } from './formats.ts'
import { type TypedColumn, typedColumns } from './json-columns.ts'
import type { JsonKey } from './json-keys.ts'
import { objectsOf } from './json-objects.ts'
import type { Progress } from './progress.ts'
import type { Table } from './schema.ts'
import { underUsersPath } from './users-path.ts'

/** `keys`: one for each of the table's columns, or none where an export has described the file. Gives the count of rows. */
export async function loadJson(
  client: pg.ClientBase,
  table: Table,
  file: string,
  keys: readonly JsonKey[],
  progress: Progress,
): Promise<number> {
  async function* lines(): AsyncGenerator<Buffer> {
    for await (const objects of objectsOf(file, (bytes) => progress.add(bytes)))
      if (objects.length > 0) yield Buffer.from(objects.map(({ text }) => `${text}\n`).join(''))
  }
  await client.query('CREATE TEMPORARY TABLE alopex_lines (line text) ON COMMIT DROP')
  await copyIn(client, `COPY pg_temp.alopex_lines FROM STDIN (${AS_IT_IS})`, lines())
  const typed = await typedColumns(client, table)
  const takesDefaults = keys.some(({ isSparse }) => isSparse) && !(await mayFillNulls(client, table))
  const fields: string[] = []
  const values = table.columns.map((name, i) => {
    const [column, key] = [typed.find((each) => each.name === name), keys[i]]
    // The INSERT reports a column that the table lacks.
    if (column === undefined) return 'NULL'
    const { type, convert } = readingOf(column, key, table.textColumns?.includes(name) === true)
    const field = key?.name ?? name
    if (field !== '') fields.push(`${quoted(field)} ${type}`)
    const value = convert(field === '' ? unnamedField(type) : `given.${quoted(field)}`)
    if (!takesDefaults || key?.isSparse !== true || !column.isNotNull || column.default === null) return value
    return `CASE WHEN lines.line::json -> ${literal(field)}::text IS NULL THEN (${column.default})::${column.bareType} ELSE ${value} END`
  })
  const given = fields.length === 0 ? '' : `, json_to_record(lines.line::json) given (${fields.join(', ')})`
  const insert = `INSERT INTO ${nameOf(table)} ${listed(table)} OVERRIDING SYSTEM VALUE
    SELECT ${values.join(', ')} FROM pg_temp.alopex_lines lines${given}`
  const { rowCount } = await underUsersPath(client, () => client.query(insert))
  await client.query('DROP TABLE pg_temp.alopex_lines')
  return rowCount ?? 0
}

/** Whether it has a trigger BEFORE INSERT FOR EACH ROW, which may have a value of its own for a NULL. */
async function mayFillNulls(client: pg.ClientBase, table: Table): Promise<boolean> {
  const text = `SELECT FROM pg_trigger WHERE tgtype & 7 = 7 AND tgenabled <> 'D'
    AND (tgrelid = $1::regclass OR tgrelid IN (SELECT relid FROM pg_partition_tree($1::regclass)))`
  return (await client.query(text, [nameOf(table)])).rows.length > 0
}

/** What the file may have meant in another way than it was loaded. */
export async function doubtsAbout(client: pg.ClientBase, table: Table, keys: readonly JsonKey[]): Promise<string[]> {
  const doubts: string[] = []
  for (const column of await typedColumns(client, table)) {
    const key = keys[table.columns.indexOf(column.name)]
    // Spark and others leave out the keys of NULLs.
    if (key?.isSparse === true && !column.isNotNull && column.default !== null)
      doubts.push(`${column.name} is NULL, not its default, in rows that lack the key`)
    if (key?.nesting === 'even' && JSON_ARRAY.test(column.type))
      doubts.push(`lists of lists in ${column.name} were read as arrays of several dimensions, not as JSON elements`)
  }
  return doubts
}

const JSON_ARRAY = /^jsonb?\[\]$/
const INTEGER = /^(?:smallint|integer|bigint)$/

/** The type that a field is read as, and the expression that makes the column's value of it. */
interface Reading {
  readonly type: string
  readonly convert: (field: string) => string
}

function readingOf({ type, bareType, isHstore }: TypedColumn, key: JsonKey | undefined, isText: boolean): Reading {
  if (isHstore) return { type: 'json', convert: (field) => hstoreOf(field, bareType) }
  if (isText) return { type: 'text', convert: (field) => `${field}::${bareType}` }
  if (key?.nesting === 'ragged' && JSON_ARRAY.test(type))
    return { type: 'json', convert: (field) => elementsOf(field, type) }
  // pandas writes 1.0 once a column has a gap.
  if (key?.type === 'numeric' && INTEGER.test(type))
    return { type: 'text', convert: (field) => `regexp_replace(${field}, '[.]0+$', '')::${type}` }
  return { type, convert: (field) => field }
}

/** Of an object, as JSON shows an hstore, or of its text. The function that makes one has the type's name. */
const hstoreOf = (json: string, type: string): string => `CASE json_typeof(${json})
  WHEN 'object' THEN (SELECT coalesce(${type}(pg_catalog.array_agg(pair.key), pg_catalog.array_agg(pair.value)), '') FROM json_each_text(${json}) pair)
  ELSE (${json} #>> '{}'::text[])::${type} END`

/** An array of one dimension, whose elements may be lists themselves. */
const elementsOf = (json: string, type: string): string => `CASE json_typeof(${json})
  WHEN 'array' THEN ARRAY(SELECT nullif(item.value::text, 'null') FROM json_array_elements(${json}) item)::${type}
  ELSE (${json} #>> '{}'::text[])::${type} END`

/** No field of a record can have the key "". */
const unnamedField = (type: string): string =>
  `(SELECT one.value FROM json_to_record(pg_catalog.json_build_object('value', lines.line::json -> ''::text)) one (value ${type}))`
