/** The formats that tables are kept in as files, as COPY writes and reads them. */
import type { Table } from './schema.ts'

export interface Format {
  readonly extension: string
  /** COPY's options; `metadata` is what the file carries about itself. */
  options(metadata: string): string
  /** What COPY TO reads: the table, or a query. */
  source(table: Table): string
  /** What is written of whole rows that COPY gives. */
  readonly written?: (rows: Buffer) => Buffer
}

export const quoted = (name: string): string => `"${name.replaceAll('"', '""')}"`
export const literal = (text: string): string => `'${text.replaceAll("'", "''")}'`
export const nameOf = ({ schema, name }: Pick<Table, 'schema' | 'name'>): string => `${quoted(schema)}.${quoted(name)}`
/** After FROM: its partitions' rows are its own, those of tables that inherit from it are not. */
export const ownRows = (table: Table): string => `${table.isPartitioned === true ? '' : 'ONLY '}${nameOf(table)}`
export const listed = ({ columns }: Table): string => `(${columns.map(quoted).join(', ')})`

/** JSON has none of these characters: a line comes out as it is. */
export const AS_IT_IS = String.raw`FORMAT csv, QUOTE e'\x01', DELIMITER e'\x02'`

/** The row `r` as a line of JSON. */
export const JSON_LINE = String.raw`translate(row_to_json(r.*)::text, e'\r\n', '  ')`

function query(each: Table): string {
  const values = each.columns.map((name) =>
    each.textColumns?.includes(name) === true ? `${quoted(name)}::text AS ${quoted(name)}` : quoted(name),
  )
  return `(SELECT ${values.join(', ')} FROM ${ownRows(each)})`
}

const table = (each: Table): string =>
  each.columns.length > 0 && each.textColumns === undefined && each.isPartitioned !== true
    ? `${nameOf(each)} ${listed(each)}`
    : query(each)

/** The text \N stands in quotes: bare, many programs take it for NULL, as an import does. */
function withQuotedMarks(rows: Buffer): Buffer {
  if (!rows.includes('\\N')) return rows
  const text = rows.toString('latin1')
  return Buffer.from(
    text.replaceAll(/"[^"]*"|(?<=^|[,\n])\\N(?=[,\n])/g, (found) => (found.startsWith('"') ? found : `"${found}"`)),
    'latin1',
  )
}

export const FORMATS = {
  parquet: {
    extension: '.parquet',
    options: (metadata) => `FORMAT parquet, METADATA ${literal(metadata)}`,
    // Parquet readers need at least one column.
    source: (each) => (each.columns.length > 0 ? table(each) : `(SELECT NULL::boolean AS empty FROM ${ownRows(each)})`),
  },
  csv: { extension: '.csv', options: () => 'FORMAT csv, HEADER', source: table, written: withQuotedMarks },
  jsonl: {
    extension: '.jsonl',
    options: () => AS_IT_IS,
    source: (each) => `(SELECT ${JSON_LINE} FROM ${query(each)} r)`,
  },
} as const satisfies Readonly<Record<string, Format>>

export type FormatName = keyof typeof FORMATS

/** By a file's name. */
export function formatOf(path: string): FormatName | undefined {
  const found = /\.(parquet|csv|jsonl|ndjson)\/*$/i.exec(path)?.[1]?.toLowerCase()
  return found === 'ndjson' ? 'jsonl' : (found as FormatName | undefined)
}
