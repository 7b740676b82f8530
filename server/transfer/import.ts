/** Reads tables from what an export wrote, or from anybody's Parquet or JSON files, and all that belongs to them; or nothing when one thing fails. */

import { existsSync } from 'node:fs'
import { readFile, stat } from 'node:fs/promises'
import { basename, join, resolve } from 'node:path'
import type pg from 'pg'
import { allowedNames } from '../../sql/transfer/column-names.ts'
import { type Described, describeParquet } from '../../sql/transfer/parquet/describe.ts'
import { ConfigError } from '../config/config.ts'
import { bareTarget, pathWarnings, targetCalled } from './bare-names.ts'
import { copyIn } from './copy-streams.ts'
import { withEarlyRelations } from './early.ts'
import { addedFiles, comparedWithExport, doubtsAboutDates } from './edited-files.ts'
import { type FolderSchema, keysOf, SCHEMA_FILE } from './export.ts'
import { prepareExtensions } from './extensions.ts'
import { bytesOf, isPacked, unpackedName } from './file-bytes.ts'
import { FORMATS, type FormatName, formatOf, listed, nameOf, quoted } from './formats.ts'
import { requireExported } from './from-files.ts'
import { typedColumns } from './json-columns.ts'
import { type JsonKey, jsonKeysOf } from './json-keys.ts'
import { doubtsAbout, loadJson } from './json-load.ts'
import { withLackingNeeds } from './needs.ts'
import type { Progress } from './progress.ts'
import { isMissing, runAll } from './run-all.ts'
import type { Schema, Table } from './schema.ts'
import { withoutKnownSupports } from './supports.ts'
import { isBare, tablesCalled } from './table-names.ts'
import { underUsersPath } from './users-path.ts'

export interface ImportOptions {
  readonly from: string
  /** The tables are there: rows come to theirs. */
  readonly append?: boolean
  /** Of a file: the table that it goes into. Of a folder: the one that is wanted. */
  readonly table?: string
  /** How 01/02/26 is read; without it, by the database's DateStyle. */
  readonly dates?: 'dmy' | 'mdy' | 'ymd'
}
export interface Imported {
  readonly tables: number
  readonly rows: number
  /** Extensions of another version, files with more or fewer rows than the export wrote, renamed columns, doubtful values, and names that can mean two tables. */
  readonly warnings?: readonly string[]
}

export async function importTables(
  client: pg.ClientBase,
  options: ImportOptions,
  progress: Progress,
): Promise<Imported> {
  const from = resolve(options.from)
  if (!existsSync(from)) throw new ConfigError(`there is no ${options.from}`)
  const {
    schema,
    files,
    keys = [],
    remarks = [],
  } = (await stat(from)).isDirectory()
    ? await asEdited(client, await chosenOf(client, await ofFolder(from), options), options)
    : await ofFile(client, from, options)
  if (options.dates !== undefined) await client.query("SELECT set_config('DateStyle', $1, true)", [options.dates])
  const loadAll = async (): Promise<number[]> => {
    const counts: number[] = []
    for (const i of options.append === true ? await parentsFirst(client, schema.tables) : schema.tables.keys())
      counts[i] = await load(client, schema.tables[i]!, files[i]!, keys, progress)
    return counts
  }
  if (options.append !== true) await requireExported(options.from, schema)
  const { counts, notes } =
    options.append === true
      ? { counts: await loadAll(), notes: [] }
      : await restore(client, await withLackingNeeds(client, schema), loadAll, progress)
  progress.end()
  const changed = files.flatMap((file, i) => {
    const written = schema.rowCounts?.[basename(file)] ?? counts[i]
    return written === counts[i] ? [] : `${file} has changed: rows exported ${written}, imported ${counts[i]}`
  })
  const doubts = keys.length === 0 ? [] : await doubtsAbout(client, schema.tables[0]!, keys)
  for (const [i, file] of files.entries())
    if (options.dates === undefined && formatRead(file) === 'csv')
      doubts.push(...(await doubtsAboutDates(client, schema.tables[i]!, file)))
  const warnings = [...notes, ...changed, ...remarks, ...doubts]
  const rows = counts.reduce((sum, count) => sum + count, 0)
  return { tables: schema.tables.length, rows, ...(warnings.length > 0 && { warnings }) }
}

const REFERENCES = `WITH places AS (SELECT to_regclass(name)::oid AS oid, place::int - 1 AS place FROM unnest($1::text[]) WITH ORDINALITY AS t (name, place))
  SELECT c.place AS child, p.place AS parent FROM pg_constraint JOIN places c ON c.oid = conrelid JOIN places p ON p.oid = confrelid
  WHERE conrelid <> confrelid AND NOT condeferred`

/** The places of tables that are there, each after those that it refers to. In and behind a circle they keep their order. */
async function parentsFirst(client: pg.ClientBase, tables: readonly Table[]): Promise<Iterable<number>> {
  const parents = tables.map((): number[] => [])
  const { rows } = await client.query<{ child: number; parent: number }>(REFERENCES, [tables.map(nameOf)])
  for (const { child, parent } of rows) parents[child]!.push(parent)
  const ordered = new Set<number>()
  for (;;) {
    const next = parents.findIndex((own, i) => !ordered.has(i) && own.every((parent) => ordered.has(parent)))
    if (next < 0) return new Set([...ordered, ...tables.keys()])
    ordered.add(next)
  }
}

async function restore(
  client: pg.ClientBase,
  schema: Schema,
  loadAll: () => Promise<number[]>,
  progress: Progress,
): Promise<{ readonly counts: readonly number[]; readonly notes: readonly string[] }> {
  const before = await withoutKnownSchemas(client, schema.before)
  const { remaining, refreshes, closing, warnings } = await prepareExtensions(client, schema.extensions ?? [], [
    ...before,
    ...schema.after,
  ])
  const rest = { ...schema, before: remaining(before), after: [...refreshes, ...remaining(schema.after)] }
  const { waiting, counts } = await makeAndLoad(client, rest, loadAll)
  progress.begin('keys and indexes')
  await runAll(client, waiting)
  await runAll(client, closing)
  return { counts, notes: warnings }
}

/** Where a table or a row needs what comes after the rows, begins again with that made early. */
async function makeAndLoad(
  client: pg.ClientBase,
  schema: Schema,
  loadAll: () => Promise<number[]>,
): Promise<{ readonly waiting: readonly string[]; readonly counts: readonly number[] }> {
  const attempt = async (ordered: Schema) => {
    const waiting = await makeTables(client, ordered)
    const counts = await loadAll()
    await client.query('RELEASE alopex_tables')
    return { waiting, counts }
  }
  await client.query('SAVEPOINT alopex_tables')
  try {
    return await attempt(schema)
  } catch (error) {
    if (!isMissing(error)) throw error
    await client.query('ROLLBACK TO alopex_tables')
    return await attempt(await withEarlyRelations(schema))
  }
}

const isRoutine = (statement: string): boolean => statement.startsWith('CREATE OR REPLACE ')
const isView = (statement: string): boolean => statement.startsWith('CREATE VIEW ')

/** Gives what is left for after the rows. A function that needs a view waits for it; for a column of a view's type, views come early. */
async function makeTables(client: pg.ClientBase, { before, after }: Schema): Promise<readonly string[]> {
  const lacking = await withoutKnownSupports(client, before, after)
  const waiting = await runAll(client, lacking, () => true)
  if (waiting.every(isRoutine)) return [...after, ...waiting]
  const left = await runAll(client, [...waiting, ...after.filter(isView)], (each) => isRoutine(each) || isView(each))
  return [
    ...after.filter((each) => !isView(each) || left.includes(each)),
    ...left.filter((each) => !after.includes(each)),
  ]
}

interface Source {
  readonly schema: Schema & Pick<FolderSchema, 'rowCounts'>
  /** One a table. */
  readonly files: readonly string[]
  /** Of a single file of JSON. */
  readonly keys?: readonly JsonKey[]
  /** About columns whose names no table can have, files that were edited, and names that can mean two tables. */
  readonly remarks?: readonly string[]
}

async function ofFolder(folder: string): Promise<Source> {
  const path = join(folder, SCHEMA_FILE)
  if (!existsSync(path))
    throw new ConfigError(
      `${folder} has no ${SCHEMA_FILE}: it is not what an export wrote. Import its files one by one, with --table and --append`,
    )
  const schema = JSON.parse(await readFile(path, 'utf8')) as Schema & FolderSchema
  const keys = keysOf(schema.tables)
  const files = schema.tables.map(({ schema: of, name }, i) => {
    const file = schema.files[keys[i]!]
    if (file === undefined || /[/\\]|^\.*$/.test(file))
      throw new ConfigError(`${path} names no file of this folder for the table ${of}.${name}`)
    return join(folder, file)
  })
  return { schema, files, remarks: await addedFiles(folder, [path, ...files]) }
}

async function chosenOf(
  client: pg.ClientBase,
  source: Source,
  { from, table: said, append }: ImportOptions,
): Promise<Source> {
  if (said === undefined) return source
  const { schema, files } = source
  const found = tablesCalled(schema.tables, said)
  const one = found.find((table) => table.schema === 'public') ?? found[0]
  if (one === undefined) throw new ConfigError(`${from} has no table ${said}`)
  const fileOf = (table: Table): string => files[schema.tables.indexOf(table)]!
  if (append !== true)
    throw new ConfigError(
      `a folder's tables are made all together: for ${said} alone, import ${fileOf(one)}, or say --append`,
    )
  const { table, warnings } =
    isBare(said) && one.schema === 'public'
      ? await bareTarget(client, one.name, true)
      : { table: one, warnings: isBare(said) ? await pathWarnings(client, one) : [] }
  // Where the search_path has led to another schema, the folder may have that table too.
  const wanted = found.find((each) => each.schema === table.schema) ?? one
  return {
    schema: { ...schema, tables: [{ ...wanted, schema: table.schema }] },
    files: [fileOf(wanted)],
    remarks: warnings,
  }
}

async function asEdited(client: pg.ClientBase, source: Source, { append }: ImportOptions): Promise<Source> {
  const { schema, files } = source
  const tables = [...schema.tables]
  const remarks = [...(source.remarks ?? [])]
  for (const [i, table] of schema.tables.entries()) {
    const format = formatRead(files[i]!)
    if (format === undefined || table.columns.length === 0) continue
    const present = append === true ? (await typedColumns(client, table)).map(({ name }) => name) : []
    const { columns, warnings } = await comparedWithExport(files[i]!, format, table.columns, present)
    tables[i] = { ...table, columns }
    remarks.push(...warnings)
  }
  return { schema: { ...schema, tables }, files, remarks }
}

/** The statements of an export name its table: only the rows can go elsewhere. */
async function redirected(
  client: pg.ClientBase,
  source: Source,
  { from, table: said, append }: ImportOptions,
): Promise<Source> {
  const { schema, files } = source
  if (said === undefined || (append !== true && tablesCalled(schema.tables, said).length > 0)) return source
  if (append !== true)
    throw new ConfigError(
      `${from} makes the table ${schema.tables[0]!.name}: to have its rows in ${said}, make that first and say --append`,
    )
  const { table: target, warnings } = await targetCalled(client, said, true)
  return {
    schema: { ...schema, tables: schema.tables.map((table) => ({ ...table, ...target })) },
    files,
    remarks: warnings,
  }
}

/** An export never writes `.json` or `.gz`. */
const formatRead = (file: string): FormatName | undefined =>
  /\.json$/i.test(unpackedName(file)) ? 'jsonl' : formatOf(unpackedName(file))

async function ofFile(client: pg.ClientBase, file: string, options: ImportOptions): Promise<Source> {
  const format = formatRead(file)
  if (format === 'jsonl') {
    const keys = await jsonKeysOf(file)
    return { ...(await ofColumns(client, file, keys, options)), keys }
  }
  if (format !== 'parquet' || (await isPacked(file)))
    throw new ConfigError(`${basename(file)} cannot be imported as it is: ${adviceFor(file)}`)
  const { metadata, columns, unwritten } = await describeParquet(file)
  if (metadata === undefined) {
    const source = await ofColumns(client, file, columns, options)
    const lacking = unwritten.map(
      (name) => `pandas has written no column for its index "${name}": to have it, write the file with index=True`,
    )
    return { ...source, remarks: [...(source.remarks ?? []), ...lacking] }
  }
  const exported = { schema: JSON.parse(metadata) as Schema, files: [file] }
  return await asEdited(client, await redirected(client, exported, options), options)
}

async function ofColumns(
  client: pg.ClientBase,
  file: string,
  columns: Described['columns'],
  options: ImportOptions,
): Promise<Source> {
  const isAppending = options.append === true
  const { table: target, warnings } =
    options.table === undefined
      ? await bareTarget(client, basename(unpackedName(file)).replace(/\.\w+$/, ''), isAppending)
      : await targetCalled(client, options.table, isAppending)
  const present = isAppending ? await typedColumns(client, target) : []
  const names = allowedNames(
    columns.map(({ name }) => name),
    present.map(({ name }) => name),
  )
  const table = { ...target, columns: names }
  const described = columns.map(({ type }, i) => `${quoted(names[i]!)} ${type}`)
  return {
    schema: { tables: [table], before: [`CREATE TABLE ${nameOf(table)} (${described.join(', ')})`], after: [] },
    files: [file],
    remarks: [
      ...warnings,
      ...columns.flatMap(({ name }, i) =>
        name === names[i] ? [] : `no column can be called "${name}": it is ${names[i]} here`,
      ),
    ],
  }
}

/** Even with IF NOT EXISTS they would take the right to make schemas. */
async function withoutKnownSchemas(client: pg.ClientBase, statements: readonly string[]): Promise<readonly string[]> {
  const text = "SELECT format('CREATE SCHEMA IF NOT EXISTS %I', nspname) FROM pg_namespace"
  const known = new Set((await client.query<[string]>({ text, rowMode: 'array' })).rows.flat())
  return statements.filter((statement) => !known.has(statement))
}

async function load(
  client: pg.ClientBase,
  table: Table,
  file: string,
  keys: readonly JsonKey[],
  progress: Progress,
): Promise<number> {
  if (table.emptyRows !== undefined) {
    const text = `INSERT INTO ${nameOf(table)} SELECT FROM generate_series(1, $1::bigint)`
    return (await client.query(text, [table.emptyRows])).rowCount ?? 0
  }
  const format = formatRead(file)
  if (format === undefined) throw new ConfigError(`${file} is neither Parquet, CSV nor JSON lines`)
  progress.begin(`${table.schema}.${table.name}`, (await stat(file)).size)
  if (format === 'jsonl') return await loadJson(client, table, file, keys, progress)
  const copyOptions = format === 'csv' ? FORMATS.csv.options() : 'FORMAT parquet'
  const pieces = bytesOf(file, (bytes) => progress.add(bytes))
  const copy = `COPY ${nameOf(table)} ${listed(table)} FROM STDIN (${copyOptions})`
  return await underUsersPath(client, () => copyIn(client, copy, pieces))
}

const ADVICE: readonly (readonly [ending: RegExp, advice: string])[] = [
  [/\.(?:parquet|tar|tgz|zip|bz2|xz|zst)$/i, 'it is compressed, so unpack it first'],
  [/\.(?:xlsx?|ods)$/i, 'save the sheet as CSV first'],
  [/\.sql$/i, 'run it with psql, or give alopex-cli import --dialect mysql for a dump of MySQL'],
  [/\.(?:csv|tsv|tab|txt)$/i, 'it does not say which table it is; alopex-cli import reads such files'],
]

const adviceFor = (file: string): string =>
  ADVICE.find(([ending]) => ending.test(unpackedName(file)))?.[1] ??
  'its format is told by its ending, which has to be .csv, .tsv, .txt, .json, .jsonl or .parquet'
