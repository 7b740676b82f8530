/** How a table lies in a text file: what separates its cells, where its header is, and how wide it is. */
import { ConfigError } from '../../config/config.ts'
import { RecordReader, type TextRecord } from './records.ts'

export interface Layout {
  readonly separator: string
  /** A blank follows each separator, and is no part of the cell. */
  readonly isSpaced: boolean
  /** The header's line; undefined: there is none, and rows begin at `firstLine`. */
  readonly header: TextRecord | undefined
  readonly firstLine: number
  readonly width: number
  /** Rows above the table: titles, dates of print. */
  readonly above: readonly string[]
  /** Quotes stand only where they are needed, so that `""` is an empty text and no missing one. */
  readonly hasTellingQuotes: boolean
  /** It begins as an export of the table that it goes into does. */
  readonly isExported: boolean
}

const SEPARATORS = [',', ';', '\t', '|'] as const
const SAMPLE_RECORDS = 200
/** A column of such numbers under its name looks like two columns under a title. */
const DECIMAL_COMMA = /^-?[\d.]+(,\d+)?$/

/** Markdown's, around a table that was copied from a page. */
const FENCE = /^```\w*$/

export const isFence = ({ fields }: TextRecord): boolean => fields.length === 1 && FENCE.test(fields[0]!)
export const isBlank = ({ fields }: TextRecord): boolean => fields.every((field) => field.trim() === '')
const isEmpty = (record: TextRecord): boolean => isFence(record) || isBlank(record)
const filled = ({ fields }: TextRecord): number => fields.filter((field) => field.trim() !== '').length

/** `text` is the file's beginning; `names` are the columns, but for generated ones, of the table that it goes into, if that is there. */
export function layoutOf(
  text: string,
  isWhole: boolean,
  told: { readonly separator?: string; readonly hasHeader?: boolean },
  names: readonly string[],
): Layout {
  const exported = (told.separator ?? ',') === ',' && told.hasHeader !== false ? exportedLayout(text, names) : undefined
  if (exported !== undefined && quoteOnlyAsNeeded(sample(text, ',', isWhole), ',')) return exported
  const excel = /^sep=(.)(\r\n|\r|\n)/i.exec(text)
  const separator =
    told.separator ?? excel?.[1] ?? separatorOfSingle(text, isWhole, names) ?? separatorOf(text, isWhole)
  const all = sample(text, separator, isWhole)
  const records = excel === null ? all : all.slice(1)
  const width = widthOf(records)
  const reaching = records.findIndex(
    (record) => !isFence(record) && filled(record) >= Math.max(1, Math.min(width, 2)) && reaches(record, width),
  )
  if (reaching < 0) throw new ConfigError('the file has no rows')
  // Else the second line may be another title, or the header that the user has spoken of.
  const mayBeRow = records[1]?.fields[0] === '0' || (reaching <= 1 && told.hasHeader === undefined)
  const indexed = told.hasHeader !== false && mayBeRow && beginsWithIndex(records, names)
  const full = indexed ? 0 : reaching
  const top = records[full]!
  const hasHeader = told.hasHeader ?? (indexed || looksLikeHeader(top) || areAmong(top.fields, names))
  const sparse = records.slice(0, full).findIndex((record) => isSparseRow(record, top, told.hasHeader === false))
  const first = hasHeader || sparse < 0 ? full : sparse
  const above = records.slice(0, first).flatMap((record) => (isEmpty(record) ? [] : [record.fields.join(' ').trim()]))
  // Without a header, a column that is mostly empty shows only in the rows that fill it.
  const measured = hasHeader ? [top] : records.slice(first).filter(({ fields }) => fields.length === top.fields.length)
  const rows = records.slice(first).filter((record) => !isEmpty(record))
  if (
    told.separator === undefined &&
    excel === null &&
    !hasHeader &&
    width === 2 &&
    above.length > 0 &&
    rows.every(({ fields }) => DECIMAL_COMMA.test(fields.join(separator)))
  )
    throw new ConfigError(
      `line ${top.line}: nothing says whether "${top.fields.join(',')}" is one number or two: --separator ';' reads one, --separator ',' two`,
    )
  return {
    separator,
    isSpaced:
      width > 1 &&
      (hasHeader ? [top] : records).every(({ fields }) =>
        fields.slice(1).every((field) => field === '' || field.startsWith(' ')),
      ),
    header: hasHeader ? top : undefined,
    firstLine: records[first]!.line,
    width: Math.max(width, ...measured.map((record) => record.fields.length - trailing(record))),
    above,
    hasTellingQuotes: quoteOnlyAsNeeded(records.slice(first), separator),
    isExported: false,
  }
}

/** Nothing is guessed where the first line is COPY's header for these columns. Spreadsheets end their lines otherwise. */
function exportedLayout(text: string, names: readonly string[]): Layout | undefined {
  const line = text.slice(0, Math.max(0, text.indexOf('\n')))
  const spelled = new Map(
    names.map((name) => [needsQuotes(name, ',') ? `"${name.replaceAll('"', '""')}"` : name, name]),
  )
  const cells = line.match(/(?:"[^"]*"|[^",])+/g) ?? []
  const fields = cells.flatMap((cell) => spelled.get(cell) ?? [])
  if (cells.join(',') !== line || fields.length < cells.length) return undefined
  if (fields.length < names.length || !areAmong(fields, names)) return undefined
  return {
    separator: ',',
    isSpaced: false,
    header: { fields, inQuotes: [], line: 1 },
    firstLine: 1,
    width: fields.length,
    above: [],
    hasTellingQuotes: true,
    isExported: true,
  }
}

/** Under the name of a table's only column, commas and their kin are a part of the cells. */
function separatorOfSingle(text: string, isWhole: boolean, names: readonly string[]): string | undefined {
  const top = /^"?([^\r\n"]*)"?[\r\n]/.exec(text)?.[1]
  if (names.length !== 1 || top?.trim().toLowerCase() !== names[0]!.toLowerCase()) return undefined
  return SEPARATORS.find((separator) => sample(text, separator, isWhole).every(({ fields }) => fields.length === 1))
}

const needsQuotes = (field: string, separator: string): boolean => field.includes(separator) || /^$|["\r\n]/.test(field)
/** COPY also quotes what would be the mark of NULL, or of the end. */
const quoteOnlyAsNeeded = (records: readonly TextRecord[], separator: string): boolean =>
  records.every(({ fields, inQuotes }) =>
    inQuotes.every((place) => needsQuotes(fields[place]!, separator) || /^\\[N.]$/.test(fields[place]!)),
  )
const areAmong = (fields: readonly string[], names: readonly string[]): boolean =>
  fields.length > 0 && new Set(fields).size === fields.length && fields.every((field) => names.includes(field))

/** pandas and R leave the column of row labels without a name: `,a` is no title, and `,0,1` no row. */
function beginsWithIndex([top, ...rows]: readonly TextRecord[], names: readonly string[]): boolean {
  const [next] = rows
  if (top === undefined || top.fields.length !== next?.fields.length) return false
  const [corner, ...rest] = top.fields
  if (corner !== '' || rest.length === 0 || rest.includes('')) return false
  // A table with other names takes the cells by their order.
  if (names.length > 0 && !areAmong(['column_1', ...rest], names)) return false
  if (looksLikeHeader(top)) return !looksLikeHeader(next)
  const isCounted = rows.filter((row) => !isBlank(row)).every(({ fields }, i) => fields[0] === String(i))
  return next.fields[0] === '0' && isCounted && rest.every((name, i) => name === String(i))
}

/** A title takes one cell or two; a header names nearly all columns. */
const reaches = (record: TextRecord, width: number): boolean => filled(record) > width / 2
const trailing = ({ fields }: TextRecord): number =>
  fields.length - 1 - fields.findLastIndex((field) => field.trim() !== '')

/** The same for all numbers, for dates that are written alike, and for all words. */
const shapeOf = (field: string): string =>
  /\p{L}/u.test(field)
    ? 'words'
    : field
        .trim()
        .replace(/^-?\d+([.,]\d+)?$/, '0')
        .replaceAll(/\d+/g, '0')

/** Whether a record with few cells is a row like `full`, and no title. Words alone may be either, unless the user has said so. */
function isSparseRow({ fields }: TextRecord, full: TextRecord, isToldRows: boolean): boolean {
  const [own, others] = [fields.map(shapeOf), full.fields.map(shapeOf)]
  const fits = own.every((shape, i) => shape === '' || others[i] === '' || shape === others[i])
  const wordsCount = isToldRows && own.length === others.length
  return own.length > 1 && fits && own.some((shape) => shape.includes('0') || (wordsCount && shape !== ''))
}

/** Names are no numbers and no dates, and each is there once. */
function looksLikeHeader({ fields }: TextRecord): boolean {
  const names = fields.map((field) => field.trim()).filter((field) => field !== '')
  return (
    names.every((name) => !/^[-+(]?[\d.,'\u2019%\u20ac$\u00a3\s:/-]+\)?$/u.test(name)) &&
    new Set(names).size === names.length
  )
}

function sample(text: string, separator: string, isWhole: boolean): TextRecord[] {
  const reader = new RecordReader(separator)
  const records: TextRecord[] = []
  for (const part of isWhole ? [text, undefined] : [text])
    for (const record of reader.push(part)) {
      records.push(record)
      if (records.length >= SAMPLE_RECORDS) return records
    }
  return records
}

/** The width that most rows have. */
function widthOf(records: readonly TextRecord[]): number {
  const counts = new Map<number, number>()
  for (const record of records) {
    if (isEmpty(record)) continue
    const width = record.fields.length - trailing(record)
    counts.set(width, (counts.get(width) ?? 0) + 1)
  }
  const [best] = [...counts].sort(([a, often], [b, seldom]) => seldom - often || b - a)
  return best?.[0] ?? 0
}

/** The sample as one separator cuts it. */
interface Cut {
  readonly separator: string
  /** The records with the commonest number of cells, and their share of all. */
  readonly even: readonly TextRecord[]
  readonly share: number
  readonly score: number
}

/** The one by which most rows have the same number of cells, more than one. */
function separatorOf(text: string, isWhole: boolean): string {
  const tried = SEPARATORS.flatMap((separator): Cut[] => {
    try {
      const records = sample(text, separator, isWhole).filter((record) => !isEmpty(record))
      const width = Math.max(...records.map(({ fields }) => fields.length))
      const common = mostCommon(records.map(({ fields }) => fields.length))
      const even = records.filter(({ fields }) => fields.length === common)
      const share = even.length / records.length
      return width > 1 && common > 1
        ? [{ separator, even, share, score: share * (1 + Math.min(common, 20) / 100) }]
        : []
    } catch (error) {
      // A quote that only this separator leaves open.
      if (error instanceof ConfigError) return []
      throw error
    }
  })
  tried.sort((a, b) => b.score - a.score)
  const [best, ...others] = tried
  return best === undefined ? ',' : (others.find((other) => splitsCellsOf(best, other)) ?? best).separator
}

/** Addresses, lists and decimal commas make more cells in every row than the true separator does, but not in the header. */
function splitsCellsOf(cut: Cut, { separator, even, share }: Cut): boolean {
  const hasHeaderAbove = even.findIndex(({ line }) => line === cut.even[0]!.line) > 0 && looksLikeHeader(even[0]!)
  if (share > cut.share && hasHeaderAbove) return true
  if (share < cut.share) return false
  if (even[0]!.line <= cut.even[0]!.line && isProseOf(cut, even[0]!, separator)) return true
  if (cut.separator !== ',' || separator === '|') return false
  return even.every(({ fields }) => fields.every((field) => !field.includes(',') || DECIMAL_COMMA.test(field)))
}

/** Whether the marks in a first line are part of its names, as in `Day;Amount (EUR, net)`. Nobody types a tab into a name. */
function isProseOf({ separator: mark, even }: Cut, top: TextRecord, separator: string): boolean {
  const names = top.fields.map((field) => field.trim()).filter((name) => name !== '')
  // Padding beside the marks, or the other separator inside quotes.
  const isTorn = (name: string): boolean => name.startsWith(mark) || name.endsWith(mark) || name.includes(`${mark}"`)
  if (names.length < 2 || names.some(isTorn) || even[0]!.fields.some((cell) => WHOLE_NUMBER.test(cell))) return false
  if (separator === '\t') return true
  const isSpaced = top.fields.every((field) => !field.replaceAll(', ', '').includes(','))
  if (mark !== ',' || !isSpaced || hasSpacedNumbers(even.slice(1))) return false
  return looksLikeHeader(top) && top.fields.every((field) => !field.startsWith(' '))
}

const WHOLE_NUMBER = /^\s*\d+\s*$/

/** As in `1, Heat, Action|Crime`: such commas are neither prose nor decimal. */
const hasSpacedNumbers = (rows: readonly TextRecord[]): boolean =>
  rows.every(
    ({ fields }) =>
      fields.slice(1).every((cell) => cell.startsWith(' ')) && fields.some((cell) => WHOLE_NUMBER.test(cell)),
  )

function mostCommon(numbers: readonly number[]): number {
  const counts = new Map<number, number>()
  for (const number of numbers) counts.set(number, (counts.get(number) ?? 0) + 1)
  return [...counts].sort(([a, often], [b, seldom]) => seldom - often || b - a)[0]?.[0] ?? 0
}
