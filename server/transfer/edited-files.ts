/** People edit what an export wrote, and its description stays as it was. So a file's own columns are compared with that. */
import { readdir } from 'node:fs/promises'
import { join } from 'node:path'
import type pg from 'pg'
import { describeParquet } from '../../sql/transfer/parquet/describe.ts'
import { RecordReader } from './delimited/records.ts'
import { headOf } from './file-bytes.ts'
import type { FormatName } from './formats.ts'
import { typedColumns } from './json-columns.ts'
import { keyNamesOf } from './json-keys.ts'
import type { Table } from './schema.ts'

/** Enough for 1,600 names of nothing but quotes. */
const HEADER_BYTES = 256 << 10

export interface Compared {
  /** Those to be loaded; of CSV, in the file's order. */
  readonly columns: readonly string[]
  readonly warnings: readonly string[]
}

/** `present`: the columns of a table that is there already. */
export async function comparedWithExport(
  file: string,
  format: FormatName,
  exported: readonly string[],
  present: readonly string[],
): Promise<Compared> {
  if (format === 'csv') return await byHeader(file, exported)
  const parquet = format === 'parquet' ? await describeParquet(file) : undefined
  const names = parquet?.columns.map(({ name }) => name) ?? (await keyNamesOf(file))
  const added = names.filter((name) => !exported.includes(name))
  const left = added.filter((name) => !present.includes(name))
  const warnings: string[] = []
  if (left.length > 0)
    warnings.push(
      `${file} has changed: left out ${JSON.stringify(left)}. To load that too, make the table first and say --append`,
    )
  if (parquet?.isOwn === false && present.length === 0)
    warnings.push(
      `${file} was written anew by another program: its values got the exported types, which may round them`,
    )
  return { columns: [...exported, ...added.filter((name) => present.includes(name))], warnings }
}

async function byHeader(file: string, exported: readonly string[]): Promise<Compared> {
  const [header] = new RecordReader(',').push(`${new TextDecoder().decode(await headOf(file, HEADER_BYTES))}\n`)
  const names = header?.fields ?? []
  if (names.length === exported.length && exported.every((name) => names.includes(name)))
    return { columns: names, warnings: [] }
  const warning = `${file} has changed: its first line was skipped as the header, and cells went by their order into ${JSON.stringify(exported)}`
  return { columns: exported, warnings: [warning] }
}

/** An export writes the year first, with all its digits. */
const YEAR_NOT_FIRST = /^\s*\d{1,2}[./-]\d{1,2}[./-]\d{2}/

/** Of a CSV file that has been loaded. A spreadsheet spells all dates anew, so the first rows tell. */
export async function doubtsAboutDates(client: pg.ClientBase, table: Table, file: string): Promise<string[]> {
  // The reader refuses a backslash before a quote, where COPY takes it as it is.
  const head = new TextDecoder().decode(await headOf(file, HEADER_BYTES)).replaceAll('\\"', '_"')
  const [, ...rows] = new RecordReader(',').push(`${head}\n`)
  const examples = table.columns.map(
    (_, i) => rows.find(({ fields }) => YEAR_NOT_FIRST.test(fields[i] ?? ''))?.fields[i],
  )
  if (examples.every((example) => example === undefined)) return []
  const doubts: string[] = []
  for (const { name, isTime } of await typedColumns(client, table)) {
    const example = examples[table.columns.indexOf(name)]
    if (!isTime || example === undefined) continue
    const text = "SELECT split_part(current_setting('DateStyle'), ' ', 2) AS order"
    const { order } = (await client.query<{ order: string }>(text)).rows[0]!
    doubts.push(
      `${file} has changed: dates such as ${JSON.stringify(example)} in ${name} were read as ${order}, by the database's DateStyle. If that is wrong, say --dates to alopex-cli import`,
    )
  }
  return doubts
}

const TABLE_FILE = /\.(?:csv|tsv|tab|json|jsonl|ndjson|parquet)(?:\.gz)?$/i

/** `files`: those that the export wrote. */
export async function addedFiles(folder: string, files: readonly string[]): Promise<string[]> {
  const known = new Set(files)
  return (await readdir(folder))
    .filter((name) => !name.startsWith('.') && TABLE_FILE.test(name) && !known.has(join(folder, name)))
    .map((name) => `${join(folder, name)} is no part of the export, and was left out: import it by itself`)
}
