/** What a text file was taken for, in words, with its first rows. */
import { basename } from 'node:path'
import { NULL_MARK } from './cells.ts'
import type { Tally, Understood } from './load.ts'

const SEPARATORS: Readonly<Record<string, string>> = { ',': 'commas', ';': 'semicolons', '\t': 'tabs', '|': 'bars' }
const ORDERS = { dmy: 'days before months', mdy: 'months before days', ymd: 'years first' } as const
const CELL_WIDTH = 24

export function describe(understood: Understood): string {
  const { path, encoding, layout, conventions, columns, rows, first, blanks, marks, nothings, joined, shorts } =
    understood
  const { separator, header, above } = layout
  const has = (...types: readonly string[]): boolean => columns.some(({ type }) => types.includes(type))
  const said = [
    encoding.toUpperCase(),
    `${SEPARATORS[separator] ?? `"${separator}"`} between cells`,
    header === undefined ? 'no header' : `the header is line ${header.line}`,
    ...(has('numeric') ? [conventions.decimal === '.' ? 'decimal points' : 'decimal commas'] : []),
    ...(has('date', 'timestamp', 'timestamptz') ? [ORDERS[conventions.days]] : []),
  ]
  const lines = [`${basename(path)}: ${rows} rows, ${said.join(', ')}`]
  if (above.length > 0)
    lines.push(`left out above the table: ${above.map((text) => `"${shortened(text)}"`).join(', ')}`)
  if (above.length === 1 && layout.firstLine === 2 && !above[0]!.includes(' '))
    lines.push(`if that is the header of a single column, say --separator ${separator === '\t' ? "'|'" : 'tab'}`)
  if (blanks.count > 0) lines.push(`rows with nothing in them are left out: ${tallied(blanks)}`)
  if (marks.count > 0) lines.push(`cells with ${NULL_MARK} are taken for NULL: ${tallied(marks)}`)
  if (nothings.count > 0)
    lines.push(`cells like N/A or - among numbers, dates or booleans are taken for NULL: ${tallied(nothings)}`)
  if (joined.count > 0)
    lines.push(`lines that look like rows are taken for one cell, as they stand in quotes: ${tallied(joined)}`)
  if (shorts.count > 0)
    lines.push(
      `rows with fewer than ${layout.width} cells, as in a file that was cut off, get NULLs: ${tallied(shorts)}`,
    )
  const table = columns.map(({ name, type, typeThere }, i) => [
    name,
    typeThere ?? type,
    ...first.map((fields) => shortened(fields[i] ?? '')),
  ])
  const widths = (table[0] ?? []).map((_, i) => Math.max(...table.map((row) => row[i]!.length)))
  for (const row of table)
    lines.push(
      `  ${row
        .map((cell, i) => cell.padEnd(widths[i]!))
        .join('  ')
        .trimEnd()}`,
    )
  for (const { name, slip, typeThere } of columns) {
    const what = typeThere === undefined ? 'is text because of' : 'has a cell unlike its others in'
    if (slip !== undefined) lines.push(`${name} ${what} line ${slip.line}: "${shortened(slip.text)}"`)
  }
  const made = columns.filter(({ typeThere }) => typeThere === undefined)
  for (const { name } of made.filter(({ mayBeAddresses }) => mayBeAddresses))
    lines.push(
      `${name} is text because all its cells may be IPv4 addresses: for numbers, make the table first and say --decimal comma`,
    )
  for (const { name } of made.filter(({ mayBeVersions }) => mayBeVersions))
    lines.push(`${name} is text because all its cells may be versions: for dates, make the table first`)
  for (const { name } of made.filter(({ mayBeCodes }) => mayBeCodes))
    lines.push(`${name} is text because all its cells may be codes: for another type, make the table first`)
  return lines.join('\n')
}

const tallied = ({ count, firstLine }: Tally): string =>
  `${count}, ${count > 1 ? 'the first ' : ''}in line ${firstLine}`

function shortened(text: string): string {
  const line = text.replaceAll(/\s+/g, ' ').trim()
  return line.length <= CELL_WIDTH ? line : `${line.slice(0, CELL_WIDTH - 1)}…`
}
