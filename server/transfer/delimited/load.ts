/**
 * Loads a table from a text file as people save it: first everything is read and understood, then it goes in by COPY.
 *
 *     understand(path) → what the file is taken for        loadText(client, that, table) → rows
 */
import { stat } from 'node:fs/promises'
import { basename } from 'node:path'
import pg from 'pg'
import { ConfigError } from '../../config/config.ts'
import { copyIn } from '../copy-streams.ts'
import { literal, nameOf, quoted } from '../formats.ts'
import type { Progress } from '../progress.ts'
import { type Conventions, isNothing, isNullText, momentOf, numberOf, truthOf } from './cells.ts'
import { type FoundColumn, TableStudy } from './columns.ts'
import { encodingOf, textOf } from './decode.ts'
import { isBlank, isFence, type Layout, layoutOf } from './layout.ts'
import { RecordReader, type TextRecord } from './records.ts'

/** What the user says of the file; the rest is found. */
export interface Told extends Partial<Conventions> {
  readonly encoding?: string
  readonly separator?: string
  readonly hasHeader?: boolean
}
export interface Understood {
  readonly path: string
  readonly encoding: string
  readonly layout: Layout
  readonly conventions: Conventions
  readonly columns: readonly (FoundColumn & { readonly name: string })[]
  readonly rows: number
  readonly first: readonly (readonly string[])[]
}

const SAMPLE_CHARACTERS = 1 << 18
const SHOWN_ROWS = 5

export async function understand(path: string, told: Told, progress: Progress): Promise<Understood> {
  const encoding = told.encoding ?? (await encodingOf(path))
  const { size } = await stat(path)
  let head = ''
  for await (const text of textOf(path, encoding)) {
    head += text
    if (head.length >= SAMPLE_CHARACTERS) break
  }
  const layout = layoutOf(head, head.length < SAMPLE_CHARACTERS, told)
  const study = new TableStudy(layout.width)
  const first: string[][] = []
  let rows = 0
  progress.begin(`reading ${basename(path)}`, size)
  for await (const { fields, line } of rowsOf(path, encoding, layout, progress)) {
    study.add(fields, line)
    if (++rows <= SHOWN_ROWS) first.push(fields)
  }
  progress.end()
  const names = columnNames(layout)
  return {
    path,
    encoding,
    layout,
    conventions: study.conventions(layout.separator, told),
    columns: study.found.map((column, i) => ({ ...column, name: names[i]! })),
    rows,
    first,
  }
}

/** Rows below the header that have something in them. */
async function* rowsOf(
  path: string,
  encoding: string,
  { separator, isSpaced, header, firstLine, width }: Layout,
  progress: Progress,
): AsyncGenerator<TextRecord> {
  const reader = new RecordReader(separator)
  async function* pieces(): AsyncGenerator<string | undefined> {
    yield* textOf(path, encoding, (bytes) => progress.add(bytes))
    yield undefined
  }
  const isTableRow = fenceFilter(firstLine, width)
  for await (const piece of pieces())
    for (const record of reader.push(piece)) {
      if (record.line === header?.line || isBlank(record) || !isTableRow(record)) continue
      const extra = record.fields.slice(width).find((field) => field.trim() !== '')
      if (extra !== undefined)
        throw new ConfigError(
          `line ${record.line} has ${record.fields.length} cells where the table has ${width}: "${extra}" has no column`,
        )
      yield isSpaced ? { ...record, fields: record.fields.map((field) => field.replace(/^ /, '')) } : record
    }
}

/** Drops what is above the table and the Markdown fence that closes it. In an unfenced single column, backticks are data. */
function fenceFilter(firstLine: number, width: number): (record: TextRecord) => boolean {
  let isOpened = false
  let closingLine: number | undefined
  return (record) => {
    if (record.line < firstLine) {
      isOpened ||= isFence(record)
      return false
    }
    if (closingLine !== undefined)
      throw new ConfigError(
        `line ${closingLine} is a Markdown fence, but line ${record.line} follows it: remove the fence or what follows`,
      )
    if (isFence(record) && (isOpened || width > 1)) closingLine = record.line
    return closingLine === undefined
  }
}

/** As SQL likes them: small letters, no blanks; each once. */
function columnNames({ header, width }: Layout): string[] {
  const taken = new Set<string>()
  return Array.from({ length: width }, (_, i) => {
    const text = header?.fields[i]?.trim() ?? ''
    const name = sqlName(text) || `column_${i + 1}`
    let free = name
    for (let again = 2; taken.has(free); again++) free = `${name}_${again}`
    taken.add(free)
    return free
  })
}
export const sqlName = (text: string): string =>
  text
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}]+/gu, '_')
    .replaceAll(/^_+|_+$/g, '')
    .slice(0, 60)

type Convert = (cell: string) => string | undefined
/** What a type of SQL wants of a cell. */
function conversion(
  type: string,
  { decimal, days }: Conventions,
): { readonly take: Convert; readonly what: string } | undefined {
  if (/^(smallint|integer|bigint|numeric|real|double)/.test(type))
    return { take: (cell) => numberOf(cell, decimal), what: 'number' }
  if (/^(date|timestamp)/.test(type)) return { take: (cell) => momentOf(cell, days)?.text, what: 'date' }
  if (type === 'boolean')
    return {
      take: (cell) => truthOf(cell) ?? /^[01tfyn]$/i.exec(cell.trim())?.[0],
      what: 'yes or no',
    }
  return undefined
}

interface TargetColumn {
  readonly name: string
  readonly type: string
}

/** Into the table of that name, which is made when there is none. Gives the count of rows. */
export async function loadText(
  client: pg.ClientBase,
  understood: Understood,
  name: string,
  progress: Progress,
): Promise<number> {
  const { path, encoding, layout, conventions, columns } = understood
  const [schema, own] = name.includes('.') ? (name.split('.', 2) as [string, string]) : ['public', name]
  const table = nameOf({ schema, name: own })
  const present = await client.query<TargetColumn>(
    `SELECT attname AS name, format_type(atttypid, atttypmod) AS type FROM pg_attribute
       WHERE attrelid = to_regclass(${literal(table)}) AND attnum > 0 AND NOT attisdropped ORDER BY attnum`,
  )
  if (present.rows.length === 0)
    await client.query(
      `CREATE TABLE ${table} (${columns.map((column) => `${quoted(column.name)} ${column.type}`).join(', ')})`,
    )
  const target = columns.map((column, i): TargetColumn => {
    if (present.rows.length === 0) return column
    const found =
      present.rows.find((each) => sqlName(each.name) === column.name) ??
      (layout.header === undefined ? present.rows[i] : undefined)
    if (found === undefined)
      throw new ConfigError(
        `table ${name} has no column ${column.name}; it has ${present.rows.map((each) => each.name).join(', ')}`,
      )
    return found
  })
  const conversions = target.map(({ type }) => conversion(type, conventions))
  const lines: number[] = []
  async function* pieces(): AsyncGenerator<Buffer> {
    let text = ''
    for await (const { fields, line } of rowsOf(path, encoding, layout, progress)) {
      lines.push(line)
      text += `${target.map((column, i) => cellFor(fields[i] ?? '', line, column.name, conversions[i])).join('\t')}\n`
      if (text.length < SAMPLE_CHARACTERS) continue
      yield Buffer.from(text)
      text = ''
    }
    yield Buffer.from(text)
  }
  progress.begin(name, (await stat(path)).size)
  try {
    return await copyIn(
      client,
      `COPY ${table} (${target.map((each) => quoted(each.name)).join(', ')}) FROM STDIN`,
      pieces(),
    )
  } catch (error) {
    const where = error instanceof pg.DatabaseError ? /, line (\d+)(?:, column ([^:]+))?/.exec(error.where ?? '') : null
    if (where === null) throw error
    const line = lines[Number(where[1]) - 1]
    throw new ConfigError(
      `line ${line}${where[2] === undefined ? '' : `, column ${where[2]}`}: ${(error as Error).message}`,
    )
  } finally {
    progress.end()
  }
}

const ESCAPES: Readonly<Record<string, string>> = { '\\': '\\\\', '\t': '\\t', '\n': '\\n', '\r': '\\r' }

/** As COPY's text format writes it. */
function cellFor(
  cell: string,
  line: number,
  column: string,
  conversion: { take: Convert; what: string } | undefined,
): string {
  if (conversion === undefined)
    return isNullText(cell) ? '\\N' : cell.replaceAll(/[\\\t\n\r]/g, (each) => ESCAPES[each]!)
  if (isNothing(cell)) return '\\N'
  const taken = conversion.take(cell)
  if (taken === undefined) throw new ConfigError(`line ${line}, column ${column}: "${cell}" is no ${conversion.what}`)
  return taken
}
