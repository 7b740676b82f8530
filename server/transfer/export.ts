/**
 * Writes a database's tables as files: one table as one file, several as a folder of files.
 *
 *     export.parquet                          the table's schema is in the file
 *     export.parquet/  schema.json            what belongs to all of them
 *                      docs.parquet …         each with its own table's schema: it can be read alone
 */

import { createWriteStream, existsSync, lstatSync } from 'node:fs'
import {
  chmod,
  mkdir,
  mkdtemp,
  readdir,
  readFile,
  readlink,
  realpath,
  rename,
  rm,
  stat,
  writeFile,
} from 'node:fs/promises'
import { basename, dirname, isAbsolute, join } from 'node:path'
import { pipeline } from 'node:stream/promises'
import type pg from 'pg'
import { syncPath } from '../../storage/engine/sync-path.ts'
import { ConfigError } from '../config/config.ts'
import { refuseStoreFile } from '../store-files.ts'
import { pathWarnings } from './bare-names.ts'
import { copyOut } from './copy-streams.ts'
import { FORMATS, type Format, type FormatName, formatOf, ownRows } from './formats.ts'
import { holdTables, readStorage } from './hold-tables.ts'
import { removeOnSignal } from './interruption.ts'
import { columnsChangedByJson } from './json-columns.ts'
import { needsFinder, withNeeds } from './needs.ts'
import type { Progress } from './progress.ts'
import {
  type Found,
  invalidIndexesOf,
  partitionedTablesOf,
  type Schema,
  schemaOf,
  schemasApart,
  type Table,
  tablesOf,
  unreadSequencesOf,
} from './schema.ts'
import { steadySchema } from './steady-schema.ts'
import { isBare, tablesCalled } from './table-names.ts'

export const SCHEMA_FILE = 'schema.json'
/** Also in the folder: which file has which table. */
export interface FolderSchema {
  readonly files: Readonly<Record<string, string>>
  /** By the file's name. Earlier releases did not write them. */
  readonly rowCounts?: Readonly<Record<string, number>>
}

/** Those of `files`. Names may have dots, so two tables can be spelled alike. */
export function keysOf(tables: readonly Table[]): string[] {
  const keys = new Set<string>()
  for (const { schema, name } of tables) {
    let key = `${schema}.${name}`
    while (keys.has(key)) key += '+'
    keys.add(key)
  }
  return [...keys]
}

export interface ExportOptions {
  readonly to: string
  readonly format?: FormatName
  /** Names, with or without their schema; none: all tables. */
  readonly tables?: readonly string[]
}
export interface Exported {
  readonly tables: number
  readonly rows: number
  /** The role may not read their positions: after an import they begin anew. */
  readonly unreadSequences?: readonly string[]
  /** Failed builds have left them: they stay behind. */
  readonly invalidIndexes?: readonly string[]
  /** What the named tables use, and an import has to find in its target. */
  readonly required?: readonly string[]
  /** Definitions kept changing while they were read, so they may not fit each other. */
  readonly isUnsteady?: boolean
  /** About names by which the user's search_path means other tables. */
  readonly warnings?: readonly string[]
}

/** Whatever the database or the role has set: only these are read back alike under every setting. */
const PLAIN_STYLES = `SET LOCAL DateStyle = ISO; SET LOCAL IntervalStyle = postgres; SET LOCAL extra_float_digits = 3;
  SET LOCAL standard_conforming_strings = on; SET LOCAL quote_all_identifiers = off`

export async function exportTables(
  client: pg.ClientBase,
  options: ExportOptions,
  progress: Progress,
): Promise<Exported> {
  const format = options.format ?? formatOf(options.to) ?? 'parquet'
  // What cannot be replaced is refused before the work.
  await isEarlierExport(await inRealFolder(options.to))
  const to = await behindLinks(await inRealFolder(options.to))
  refuseStoreFile(to)
  await client.query(PLAIN_STYLES)
  const storage = await readStorage(client)
  const all = await tablesOf(client)
  const partitioned = options.tables === undefined ? [] : await partitionedTablesOf(client)
  const chosen = [...new Set(options.tables?.map((name) => named([...all, ...partitioned], name)) ?? all)]
  if (chosen.length === 0) throw new ConfigError('there are no tables in this database')
  await holdTables(client, chosen, storage)
  const warnings: string[] = []
  for (const name of new Set(options.tables?.filter(isBare)))
    warnings.push(...(await pathWarnings(client, named([...all, ...partitioned], name))))
  const tables: Found[] = []
  // A lone file of JSON lines has no schema in which to list its text columns.
  for (const table of chosen) tables.push(await examined(client, table, format === 'jsonl' && chosen.length > 1))
  const isWhole = options.tables === undefined
  const hasSchema = tables.length > 1 || format === 'parquet'
  const needsOf = await needsFinder(client)
  const needs = hasSchema && !isWhole ? await needsOf(tables) : []
  const required = needs.filter(({ before }) => before.length === 0).map(({ name }) => name)
  const unreadSequences = hasSchema ? await unreadSequencesOf(client, [...tables, ...needs], isWhole) : []
  const invalidIndexes = hasSchema ? await invalidIndexesOf(client, tables, isWhole) : []
  let isUnsteady = false
  const schemaOfAll = async (): Promise<Schema> => {
    if (!isWhole || !hasSchema) return withNeeds(await schemaOf(client, tables, false), needs)
    return await steadySchema(
      client,
      () => schemaOf(client, tables, true),
      () => {
        isUnsteady = true
      },
    )
  }
  const workplace = await mkdtemp(`${to}.partial-`)
  const spare = removeOnSignal(workplace)
  const partial = join(workplace, 'export')
  let rows = 0
  const write = async (table: Found, file: string, metadata: object): Promise<number> => {
    progress.begin(`${table.schema}.${table.name}`)
    const { options: copyOptions, source, written }: Format = FORMATS[format]
    const count = await withTextFallback(client, table, (each) => {
      const text = `COPY ${source(each)} TO STDOUT (${copyOptions(JSON.stringify(metadata))})`
      return writeFrom(copyOut(client, text), written, file, progress)
    })
    rows += count
    return count
  }
  try {
    if (tables.length === 1 && tables[0] !== undefined) await write(tables[0], partial, await schemaOfAll())
    else {
      await mkdir(partial)
      const names = fileNames(tables, FORMATS[format].extension)
      const files = Object.fromEntries(keysOf(tables).map((key, i) => [key, names[i]!]))
      const schemaOfOne = schemasApart(client, tables)
      const rowCounts: Record<string, number> = {}
      for (const [i, table] of tables.entries())
        rowCounts[names[i]!] = await write(
          table,
          join(partial, names[i]!),
          withNeeds(await schemaOfOne(table), await needsOf([table])),
        )
      const schema = { ...(await schemaOfAll()), files, rowCounts }
      await writeFile(join(partial, SCHEMA_FILE), `${JSON.stringify(schema, undefined, 2)}\n`)
    }
    if (tables.length > 1) for (const name of await readdir(partial)) await sync(join(partial, name))
    await sync(partial)
    // For a moment, both the earlier export and the new one lie there.
    spare()
    if (await isEarlierExport(to)) {
      const [earlier, next] = [await stat(to), await stat(partial)]
      if (earlier.isFile() === next.isFile()) await chmod(partial, earlier.mode & 0o777)
      await rename(to, join(workplace, 'earlier'))
    }
    await rename(partial, to)
    // A drop box may be written to, and not read.
    await sync(dirname(to)).catch((error: NodeJS.ErrnoException) => error.code === 'EACCES' || Promise.reject(error))
  } finally {
    spare()
    await rm(workplace, { recursive: true, force: true })
  }
  progress.end()
  return {
    tables: tables.length,
    rows,
    ...(unreadSequences.length > 0 && { unreadSequences }),
    ...(invalidIndexes.length > 0 && { invalidIndexes }),
    ...(required.length > 0 && { required }),
    ...(isUnsteady ? { isUnsteady } : {}),
    ...(warnings.length > 0 && { warnings }),
  }
}

/** A link may lead to another disk, and to a file that is not there yet. */
async function behindLinks(path: string, links = 0): Promise<string> {
  if (lstatSync(path, { throwIfNoEntry: false })?.isSymbolicLink() !== true) return path
  if (links === LINKS_MAX) throw new ConfigError(`${path} is a link that leads in a circle`)
  const target = await readlink(path)
  return await behindLinks(await inRealFolder(isAbsolute(target) ? target : `${dirname(path)}/${target}`), links + 1)
}
const LINKS_MAX = 40

/** Behind a link, `..` is not what the path's text suggests. */
async function inRealFolder(path: string): Promise<string> {
  if (!existsSync(dirname(path))) throw new ConfigError(`there is no folder ${dirname(path)}`)
  return join(await realpath(dirname(path)), basename(path))
}

function named(tables: readonly Found[], name: string): Found {
  const found = tablesCalled(tables, name)
  const one = found.find((table) => table.schema === 'public') ?? found[0]
  if (one === undefined) throw new ConfigError(`there is no table ${name}`)
  return one
}

/** Adds what an import must know beyond the rows in the file. */
async function examined(client: pg.ClientBase, table: Found, isJson: boolean): Promise<Found> {
  if (table.columns.length === 0) {
    const { rows } = await client.query<{ count: string }>(`SELECT count(*) FROM ${ownRows(table)}`)
    return { ...table, emptyRows: Number(rows[0]!.count) }
  }
  const textColumns = isJson ? await columnsChangedByJson(client, table) : []
  return textColumns.length === 0 ? table : { ...table, textColumns }
}

/** When Parquet refuses a value, starts the table again with that column as text. Other tables are read only once. */
async function withTextFallback(
  client: pg.ClientBase,
  table: Table,
  write: (table: Table) => Promise<number>,
): Promise<number> {
  await client.query('SAVEPOINT alopex_export')
  try {
    const rows = await write(table)
    await client.query('RELEASE alopex_export')
    return rows
  } catch (error) {
    const { code, column } = error as pg.DatabaseError
    const { textColumns = [] } = table
    if (code !== '22003' || column === undefined || textColumns.includes(column)) throw error
    await client.query('ROLLBACK TO alopex_export; RELEASE alopex_export')
    return await withTextFallback(client, { ...table, textColumns: [...textColumns, column] }, write)
  }
}

async function writeFrom(
  pieces: AsyncGenerator<Buffer, number>,
  written: Format['written'],
  file: string,
  progress: Progress,
): Promise<number> {
  let rows = 0
  async function* counted(): AsyncGenerator<Buffer, void> {
    for (;;) {
      const { value, done } = await pieces.next()
      if (done === true) {
        rows = value
        return
      }
      progress.add(value.length)
      yield written?.(value) ?? value
    }
  }
  const stream = createWriteStream(file)
  const closed = new Promise<void>((resolve) => stream.once('close', resolve))
  // A failed attempt must finish writing before the next one opens the file.
  // Pieces that nobody takes any more, as on a full disk, would hold up the connection for good.
  await pipeline(counted, stream).finally(() => Promise.all([closed, pieces.return(0)]))
  return rows
}

/** The table's name, its schema's too where that is not public; whatever file systems do not take is written as in addresses. */
function fileNames(tables: readonly Table[], extension: string): string[] {
  const taken = new Set<string>([SCHEMA_FILE])
  return tables.map(({ schema, name }) => {
    const full = schema === 'public' ? name : `${schema}.${name}`
    const safe = full.replaceAll(/[^\p{L}\p{N} ._-]|^\./gu, (character) =>
      encodeURIComponent(character).replace('.', '%2E'),
    )
    let file = `${safe.slice(0, 200)}${extension}`
    // Not every file system tells capitals from small letters.
    for (let again = 2; taken.has(file.toLowerCase()); again++) file = `${safe.slice(0, 200)}-${again}${extension}`
    taken.add(file.toLowerCase())
    return file
  })
}

/** Not every file system can do it for a folder. */
const sync = (path: string): Promise<unknown> =>
  syncPath(path).catch((error: NodeJS.ErrnoException) => error.code === 'EINVAL' || Promise.reject(error))

/** False: nothing is there. Throws for a folder with anything else in it. */
async function isEarlierExport(to: string): Promise<boolean> {
  if (!existsSync(to)) return false
  const found = await stat(to)
  if (found.isFile()) return true
  if (!found.isDirectory())
    throw new ConfigError(`${to} is a pipe or a device: an export is written to a file or a folder`)
  const present = await readdir(to)
  const schema = present.includes(SCHEMA_FILE)
    ? (JSON.parse(await readFile(join(to, SCHEMA_FILE), 'utf8')) as Partial<FolderSchema>)
    : {}
  const own = new Set(schema.files === undefined ? [] : [SCHEMA_FILE, ...Object.values(schema.files)])
  const other = present.find((name) => !own.has(name))
  if (other !== undefined) throw new ConfigError(`${to} is a folder with other files in it: ${other}`)
  return true
}
