/**
 * What a row's writes come to. A column is its strongest value; a counter adds what each writer has counted since the last reset;
 * a set has the items that anybody added and nobody who saw that has removed, in the order in which they came.
 */
import { byStrength, isMark, ROW, THERE, type Write } from './history.ts'

export type Rule = 'last writer' | 'counter' | 'set'
export type Values = ReadonlyMap<string, string | null>

export const writesOf = (writes: readonly Write[], column: string, kind: Write['kind']): Write[] =>
  writes.filter((write) => write.column === column && write.kind === kind)

export const winnerOf = (writes: readonly Write[], column: string): Write | undefined =>
  writesOf(writes, column, 'value').sort(byStrength).at(-1)

export const isThere = (writes: readonly Write[]): boolean => winnerOf(writes, ROW)?.value === THERE

/** Of every column that was ever written, also in a deleted row. */
export function valuesOf(writes: readonly Write[]): Values {
  const columns = new Set(writes.map(({ column }) => column).filter((column) => !isMark(column)))
  columns.delete(ROW)
  return new Map([...columns].sort().map((column) => [column, valueIn(writes, column) ?? null]))
}

/** undefined: nobody has written it. */
export function valueIn(writes: readonly Write[], column: string): string | null | undefined {
  const start = winnerOf(writes, column)?.value
  const items = writesOf(writes, column, 'item')
  if (items.length > 0) {
    const added = items.sort(byStrength).map(({ value }) => value)
    return `{${[...new Set([...(itemsOf(start && flattened(start)) ?? []), ...added])].join(',')}}`
  }
  const counts = writesOf(writes, column, 'count')
  if (counts.length === 0) return start
  const counted = counts.reduce(
    (sum, count) => plus(sum, minus(count.value!, lastReset(writes, count)?.value ?? '0')),
    '0',
  )
  if (isDecimal(start)) return plus(start, counted)
  return start ?? (isZero(counted) ? null : counted)
}

/** Of an array with bounds or several dimensions, which is kept as it is until somebody adds an item. */
const flattened = (array: string): string =>
  /^[[{]/.test(array) ? `{${array.slice(array.indexOf('{')).replace(/("(?:[^"\\]|\\.)*")|[{}]/gs, '$1')}}` : array

export function lastReset(writes: readonly Write[], count: Write): Write | undefined {
  const resets = writesOf(writes, count.column, 'reset').filter(({ of }) => of!.writer === count.writer)
  return resets.sort((a, b) => a.of!.serial - b.of!.serial || a.at - b.at).at(-1)
}

/** As the rule sees it: 1.50 is the counter 1.5, and {b,a,a} the set {a,b}. */
export function areEqual(rule: Rule, a: string | null | undefined, b: string | null | undefined): boolean {
  if (a === b) return true
  if (rule === 'counter') return isDecimal(a) && isDecimal(b) && isZero(minus(a, b))
  if (rule !== 'set') return false
  const [first, second] = [itemsOf(a), itemsOf(b)]
  return first !== undefined && first.size === second?.size && [...first].every((item) => second.has(item))
}

export function itemsOf(text: string | null | undefined): Set<string> | undefined {
  const elements = elementsOf(text)
  return elements && new Set(elements)
}

/** An array's elements as it prints them, quotes and all; undefined unless it is a plain list. */
export function elementsOf(text: string | null | undefined): string[] | undefined {
  if (typeof text !== 'string' || !text.startsWith('{') || text.startsWith('{{')) return undefined
  const items: string[] = []
  let isQuoted = false
  for (let from = 1, at = 1; at < text.length; at++) {
    const letter = text[at]
    if (letter === '\\') at++
    else if (letter === '"') isQuoted = !isQuoted
    else if (!isQuoted && (letter === ',' || at === text.length - 1)) {
      if (at > from) items.push(text.slice(from, at))
      from = at + 1
    }
  }
  return items
}

/** With no more digits than PostgreSQL's numeric, and room for sums. */
export const isDecimal = (text: string | null | undefined): text is string =>
  typeof text === 'string' && /^-?\d{1,131100}(\.\d{1,16383})?$/.test(text)

export const isZero = (decimal: string): boolean => !/[1-9]/.test(decimal)

export const minus = (a: string, b: string): string => plus(a, b.startsWith('-') ? b.slice(1) : `-${b}`)

export function plus(a: string, b: string): string {
  const parts = [a.split('.'), b.split('.')]
  const scale = Math.max(...parts.map(([, fraction = '']) => fraction.length))
  const sum = parts.reduce((total, [whole, fraction = '']) => total + BigInt(whole + fraction.padEnd(scale, '0')), 0n)
  return decimalOf(sum, scale)
}

export const scaleOf = (decimal: string): number => decimal.split('.')[1]?.length ?? 0

/** Rounded to `scale` digits after the point; a negative one rounds before it. */
export function times(a: string, b: string, scale: number): string {
  const [digits, zeros] = [Math.max(scale, 0), Math.max(-scale, 0)]
  const product = BigInt(a.replace('.', '')) * BigInt(b.replace('.', '')) * 10n ** BigInt(digits)
  const unit = 10n ** BigInt(scaleOf(a) + scaleOf(b) + zeros)
  return decimalOf(((product + (product < 0n ? -unit : unit) / 2n) / unit) * 10n ** BigInt(zeros), digits)
}

function decimalOf(units: bigint, scale: number): string {
  if (scale === 0) return String(units)
  const digits = String(units < 0n ? -units : units).padStart(scale + 1, '0')
  return `${units < 0n ? '-' : ''}${digits.slice(0, -scale)}.${digits.slice(-scale)}`
}
