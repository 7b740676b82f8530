/**
 * Loads a table from a text file as people save it: first everything is read and understood, then it goes in by COPY.
 *
 *     understand(path) → what the file is taken for        loadText(client, that, table) → rows
 */

import { stat } from 'node:fs/promises'
import { basename } from 'node:path'
import pg from 'pg'
import { freeName, isSystemName } from '../../../sql/transfer/column-names.ts'
import { ConfigError } from '../../config/config.ts'
import { copyIn } from '../copy-streams.ts'
import { literal, nameOf, quoted } from '../formats.ts'
import type { Progress } from '../progress.ts'
import { tableCalled } from '../table-names.ts'
import { underUsersPath } from '../users-path.ts'
import { type Conventions, type DayOrder, isNothing, momentOf, NULL_MARK, numberOf, truthOf } from './cells.ts'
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
  /** Their order of days was told or shown, and is no mere default. */
  readonly knowsDays: boolean
  /** By column: the order in dates like 01.02.2024. */
  readonly daysWithPoints: readonly DayOrder[]
  readonly columns: readonly (FoundColumn & { readonly name: string; readonly typeThere: string | undefined })[]
  readonly rows: number
  readonly first: readonly (readonly string[])[]
  /** Whether a row with nothing in it is one of NULLs. */
  readonly keepsBlanks: boolean
  /** Rows with nothing in them that are left out. */
  readonly blanks: Tally
  /** Cells that are taken for NULL by their mark. */
  readonly marks: Tally
  /** Cells like N/A, outside columns of text: NULL too. */
  readonly nothings: Tally
  /** Rows with a cell whose lines would be rows without its quotes. */
  readonly joined: Tally
  /** Rows with fewer cells than the table has, as the last of a file that was cut off. */
  readonly shorts: Tally
}
export interface Tally {
  count: number
  firstLine: number
}
export interface TargetColumn {
  readonly name: string
  readonly type: string
  readonly isNotNull?: boolean
  readonly isGenerated?: boolean
  /** Of a domain. */
  readonly baseType?: string | null
}

const SAMPLE_CHARACTERS = 1 << 18
const SHOWN_ROWS = 5
const TEXT_TYPE = /^(?:text|character)\b[^[]*$/

/** `present`: the columns of the table that it goes into, if that is there. */
export async function understand(
  path: string,
  told: Told,
  progress: Progress,
  present: readonly TargetColumn[] = [],
): Promise<Understood> {
  const encoding = told.encoding ?? (await encodingOf(path))
  const { size } = await stat(path)
  let head = ''
  for await (const text of textOf(path, encoding)) {
    head += text
    if (head.length >= SAMPLE_CHARACTERS) break
  }
  const layout = layoutOf(
    head,
    head.length < SAMPLE_CHARACTERS,
    told,
    present.flatMap(({ name, isGenerated }) => (isGenerated === true ? [] : [name])),
  )
  const names = columnNames(layout)
  const own = names.map((name, i) => targetOf(present, layout, name, i))
  const keepsBlanks = layout.isExported && own.every((column) => column?.isNotNull !== true)
  // What a column of text holds says nothing of how the file writes numbers and dates.
  const isText = own.map((column) => column !== undefined && TEXT_TYPE.test(column.baseType ?? column.type))
  const blanks: Tally = { count: 0, firstLine: 0 }
  const marks: Tally = { count: 0, firstLine: 0 }
  const joined: Tally = { count: 0, firstLine: 0 }
  const shorts: Tally = { count: 0, firstLine: 0 }
  const nothings = names.map((): Tally => ({ count: 0, firstLine: 0 }))
  const study = new TableStudy(layout.width)
  const first: string[][] = []
  let rows = 0
  progress.begin(`reading ${basename(path)}`, size)
  const onBlank = (line: number): void => note(blanks, line)
  for await (const { fields, inQuotes, line } of rowsOf({ path, encoding, layout, keepsBlanks }, progress, onBlank)) {
    study.add(present.length > 0 ? fields.map((field, i) => (isText[i] === true ? '' : field)) : fields, line)
    for (let i = 0; i < fields.length; i++)
      if (fields[i] === NULL_MARK && isMissing(NULL_MARK, inQuotes.includes(i), layout)) note(marks, line)
      else if (i < nothings.length && fields[i]!.trim() !== '' && isNothing(fields[i]!)) note(nothings[i]!, line)
    if (inQuotes.some((place) => mayHideRows(fields[place]!, layout))) note(joined, line)
    if (fields.length < layout.width) note(shorts, line)
    if (++rows <= SHOWN_ROWS) first.push(fields)
  }
  progress.end()
  const conventions = study.conventions(layout.separator, told, present.length === 0)
  const columns = study.found(names, told).map((found, i) => ({ ...found, name: names[i]!, typeThere: own[i]?.type }))
  const nulled = nothings.filter(
    ({ count }, i) => count > 0 && conversionOf(own[i] ?? columns[i]!, conventions, 'dmy') !== undefined,
  )
  return {
    path,
    encoding,
    layout,
    conventions,
    knowsDays: told.days !== undefined || study.showsDays,
    daysWithPoints: study.daysWithPoints(told),
    columns,
    rows,
    first,
    keepsBlanks,
    blanks,
    marks,
    joined,
    shorts,
    nothings: {
      count: nulled.reduce((sum, { count }) => sum + count, 0),
      firstLine: Math.min(...nulled.map(({ firstLine }) => firstLine)),
    },
  }
}

function note(tally: Tally, line: number): void {
  if (tally.count++ === 0) tally.firstLine = line
}

/** Whoever wrote the file may know nothing of quotes: one cell begins with one, and on a later line another ends with one. */
function mayHideRows(cell: string, { separator, width, isExported }: Layout): boolean {
  if (isExported || !/[\r\n]/.test(cell)) return false
  return cell.split(separator).length - 1 === (cell.split(/\r\n|\r|\n/).length - 1) * (width - 1)
}

const isMissing = (cell: string, isQuoted: boolean, { hasTellingQuotes }: Layout): boolean =>
  (cell === '' || cell === NULL_MARK) && !(isQuoted && hasTellingQuotes)

/** The rows below the header. `onBlank` is called for those that are left out because nothing is in them. */
async function* rowsOf(
  { path, encoding, layout, keepsBlanks }: Pick<Understood, 'path' | 'encoding' | 'layout' | 'keepsBlanks'>,
  progress: Progress,
  onBlank?: (line: number) => void,
): AsyncGenerator<TextRecord> {
  const { separator, isSpaced, header, firstLine, width, hasTellingQuotes, isExported } = layout
  const isMeant = ({ fields, inQuotes }: TextRecord): boolean =>
    fields.length === width &&
    (keepsBlanks || (hasTellingQuotes && inQuotes.length > 0) || (isExported && fields.some((field) => field !== '')))
  const reader = new RecordReader(separator)
  async function* pieces(): AsyncGenerator<string | undefined> {
    yield* textOf(path, encoding, (bytes) => progress.add(bytes))
    yield undefined
  }
  const isTableRow = fenceFilter(firstLine, width)
  for await (const piece of pieces())
    for (const record of reader.push(piece)) {
      if (record.hasStrayQuote === true)
        throw new ConfigError(
          `line ${record.line}: a quote is opened, and closed in the middle of a cell on a later line. If it is part of the text, double it ("") and put the cell in quotes`,
        )
      if (record.line === header?.line) continue
      if (isBlank(record) && !isMeant(record)) {
        // An empty line can only be a row of a single column.
        if (record.line > firstLine && (width === 1 || record.fields.length > 1)) onBlank?.(record.line)
        continue
      }
      if (!isTableRow(record)) continue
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

/** As SQL likes them: small letters, no blanks; each once, and none a system column's. */
function columnNames({ header, width }: Layout): string[] {
  const taken = new Set<string>()
  return Array.from({ length: width }, (_, i) => {
    const text = header?.fields[i]?.trim() ?? ''
    const free = freeName(sqlName(text) || `column_${i + 1}`, taken)
    taken.add(free)
    return free
  })
}
/** The table's column that takes the file's column at `place`, whose plain name is `name`. */
function targetOf(
  present: readonly TargetColumn[],
  { header }: Layout,
  name: string,
  place: number,
): TargetColumn | undefined {
  const written = header?.fields[place]
  return (
    present.find((each) => each.name === written) ??
    namedAlike(present, name, written?.trim() || name) ??
    (header === undefined ? present[place] : namedLikeSystemColumn(present, written ?? ''))
  )
}
/** `id` and `_id`, or `Price $` and `Price €`, have one plain name: then the spelling has to tell. */
function namedAlike(present: readonly TargetColumn[], plain: string, written: string): TargetColumn | undefined {
  const alike = present.filter(({ name }) => sqlName(name) === plain)
  if (alike.length <= 1) return alike[0]
  const found =
    alike.find(({ name }) => name === written) ?? alike.find(({ name }) => name.toLowerCase() === written.toLowerCase())
  if (found !== undefined) return found
  throw new ConfigError(
    `the column "${written}" may be ${alike.map(({ name }) => quoted(name)).join(' or ')}: spell it as the table does`,
  )
}
/** A table's own `"XMin"` or `xmin_` takes a file's `xmin`. */
const namedLikeSystemColumn = (present: readonly TargetColumn[], field: string): TargetColumn | undefined =>
  isSystemName(sqlName(field)) ? present.find(({ name }) => sqlName(name) === sqlName(field)) : undefined
export const sqlName = (text: string): string =>
  text
    .toLowerCase()
    .replaceAll(/[^\p{L}\p{N}]+/gu, '_')
    .replaceAll(/^_+|_+$/g, '')
    .slice(0, 60)

/** As a server prints them, also those that nobody types. */
const PRINTED_MOMENT = /^(?:-?infinity|\d{4,}-\d\d-\d\d(?: [\d:.]+(?:[-+][\d:]+)?)?(?: BC)?)$/

/** 20240105 is a date only where the column says so. */
const COMPACT_DATE = /^\s*(\d{4})(\d\d)(\d\d)(?![\d./-])/

/** pandas writes 1.0 once a column has a gap. 1.000 is left to be refused: it may be a thousand. */
const ZERO_FRACTION = /(?<=\d)\.(?!000$)0+$/

/** Arrays and ranges. The server reads their dates in the file's order, which need not be that of dates with points. */
const HOLDS_DATES = /^(?:(?:date|timestamp)\b.*\]$|(?:date|ts|tstz)(?:multi)?range\b)/
const DATE_WITH_POINTS = /(?<![\d.:])\d\d?\.\d\d?\.(?:\d{4}|\d\d)(?![\d.])/g

type Convert = (cell: string) => string | undefined
/** What a type of SQL wants of a cell. */
function conversion(
  type: string,
  { decimal, days }: Conventions,
  daysWithPoints: DayOrder,
): { readonly take: Convert; readonly what: string } | undefined {
  if (HOLDS_DATES.test(type))
    return {
      take: (cell) =>
        escaped(cell.replaceAll(DATE_WITH_POINTS, (date) => momentOf(date, days, daysWithPoints)?.text ?? date)),
      what: 'date',
    }
  if (type.endsWith(']')) return undefined
  if (/^(smallint|integer|bigint)\b/.test(type))
    return { take: (cell) => numberOf(cell, decimal)?.replace(ZERO_FRACTION, ''), what: 'number' }
  if (/^(numeric|real|double)\b/.test(type)) return { take: (cell) => numberOf(cell, decimal), what: 'number' }
  if (/^(date|timestamp|timestamptz)\b/.test(type))
    return {
      take: (cell) =>
        momentOf(cell.replace(COMPACT_DATE, '$1-$2-$3'), days, daysWithPoints)?.text ?? PRINTED_MOMENT.exec(cell)?.[0],
      what: 'date',
    }
  if (type === 'boolean')
    return {
      take: (cell) => truthOf(cell) ?? /^[01tfyn]$/i.exec(cell.trim())?.[0],
      what: 'yes or no',
    }
  return undefined
}

/** Domains and money are read in the file's style too. What that does not explain is left to the server. */
function conversionOf(
  { type, baseType }: TargetColumn,
  conventions: Conventions,
  daysWithPoints: DayOrder,
): ReturnType<typeof conversion> {
  const base = baseType ?? type
  const like = base === 'money' ? 'numeric' : base
  const found = conversion(like, conventions, daysWithPoints)
  return found === undefined || like === type ? found : { ...found, take: (cell) => found.take(cell) ?? escaped(cell) }
}

/** None where there is no such table. */
export async function columnsOf(client: pg.ClientBase, name: string): Promise<readonly TargetColumn[]> {
  const { rows } = await client.query<TargetColumn>(
    `SELECT attname AS name, format_type(atttypid, atttypmod) AS type, attnotnull AS "isNotNull", attgenerated <> '' AS "isGenerated",
       (WITH RECURSIVE bases (type, depth) AS (SELECT atttypid, 0 UNION ALL SELECT typbasetype, depth + 1 FROM bases JOIN pg_type ON oid = type AND typtype = 'd')
          SELECT format_type(type, NULL) FROM bases WHERE depth > 0 ORDER BY depth DESC LIMIT 1) AS "baseType" FROM pg_attribute
       WHERE attrelid = to_regclass(${literal(nameOf(tableCalled(name)))}) AND attnum > 0 AND NOT attisdropped ORDER BY attnum`,
  )
  return rows
}

/** Into the table of that name, which is made when there is none. Gives the count of rows. */
export async function loadText(
  client: pg.ClientBase,
  understood: Understood,
  name: string,
  progress: Progress,
): Promise<number> {
  const { path, layout, conventions, columns } = understood
  const table = nameOf(tableCalled(name))
  const present = await columnsOf(client, name)
  if (present.length === 0)
    await client.query(
      `CREATE TABLE ${table} (${columns.map((column) => `${quoted(column.name)} ${column.type}`).join(', ')})`,
    )
  const target = columns.map((column, i): TargetColumn => {
    if (present.length === 0) return column
    const found = targetOf(present, layout, column.name, i)
    if (found === undefined)
      throw new ConfigError(
        `table ${name} has no column ${column.name}; it has ${present.map((each) => each.name).join(', ')}`,
      )
    return found
  })
  const conversions = target.map((column, i) => conversionOf(column, conventions, understood.daysWithPoints[i]!))
  // Elsewhere `""` may stand for a missing uuid or time too.
  const takesEmpty = target.map(({ type }) => layout.isExported || TEXT_TYPE.test(type))
  const lines: number[] = []
  async function* pieces(): AsyncGenerator<Buffer> {
    let text = ''
    for await (const { fields, inQuotes, line } of rowsOf(understood, progress)) {
      lines.push(line)
      const cells = target.map((column, i) => {
        const cell = fields[i] ?? ''
        const isQuoted = (cell === '' || cell === NULL_MARK) && takesEmpty[i]! && inQuotes.includes(i)
        return isMissing(cell, isQuoted, layout) ? NULL_MARK : cellFor(cell, line, column.name, conversions[i])
      })
      text += `${cells.join('\t')}\n`
      if (text.length < SAMPLE_CHARACTERS) continue
      yield Buffer.from(text)
      text = ''
    }
    yield Buffer.from(text)
  }
  // The server reads the dates within arrays and ranges.
  if (understood.knowsDays) await client.query(`SET LOCAL DateStyle = ${conventions.days}`)
  progress.begin(name, (await stat(path)).size)
  try {
    const copy = `COPY ${table} (${target.map((each) => quoted(each.name)).join(', ')}) FROM STDIN`
    return await underUsersPath(client, () => copyIn(client, copy, pieces()))
  } catch (error) {
    const where = error instanceof pg.DatabaseError ? PLACE_IN_COPY.exec(error.where ?? '') : null
    if (where === null) throw error
    const line = lines[Number(where[1]) - 1]
    throw new ConfigError(
      `line ${line}${where[2] === undefined ? '' : `, column ${where[2]}`}: ${(error as Error).message}`,
    )
  } finally {
    progress.end()
  }
}

/** Not the line of a JSON value, which comes before it. */
const PLACE_IN_COPY = /^COPY .*?, line (\d+)(?:, column ([^:\n]+))?/m

const ESCAPES: Readonly<Record<string, string>> = { '\\': '\\\\', '\t': '\\t', '\n': '\\n', '\r': '\\r' }
const escaped = (cell: string): string => cell.replaceAll(/[\\\t\n\r]/g, (each) => ESCAPES[each]!)

/** As COPY's text format writes it. */
function cellFor(
  cell: string,
  line: number,
  column: string,
  conversion: { take: Convert; what: string } | undefined,
): string {
  if (conversion === undefined) return escaped(cell)
  if (isNothing(cell)) return '\\N'
  const taken = conversion.take(cell)
  if (taken === undefined) throw new ConfigError(`line ${line}, column ${column}: "${cell}" is no ${conversion.what}`)
  return taken
}
