/** People edit what an export wrote, and its description stays as it was. So a file's own columns are compared with that. */
import { describeParquet } from '../../sql/transfer/parquet/describe.ts'
import { RecordReader } from './delimited/records.ts'
import { headOf } from './file-bytes.ts'
import type { FormatName } from './formats.ts'
import { keyNamesOf } from './json-keys.ts'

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
