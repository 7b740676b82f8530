/**
 * What people type into cells, and what it is in SQL. A spelling that can mean two things is settled for the whole file: by a
 * cell that can only mean one, by what the user says, or not at all.
 *
 *     1.234,50 €   −12,5   (3.00)   1'000.5       numbers, with a decimal point or a decimal comma
 *     31.12.2024   12/31/24   2024-12-31 13:05    dates, with the day, the month or the year first
 */
export type Decimal = '.' | ','
export type DayOrder = 'dmy' | 'mdy' | 'ymd'
export interface Conventions {
  readonly decimal: Decimal
  readonly days: DayOrder
}

/** In columns of anything but text these stand for nothing. */
const NOTHING = new Set(['', 'null', 'na', 'n/a', '#n/a', '-', '--', '–', 'none', String.raw`\n`])
export const isNothing = (cell: string): boolean => NOTHING.has(cell.trim().toLowerCase())
/** MySQL's and others' way to write NULL. */
export const NULL_MARK = String.raw`\N`

/** East Asian keyboards type digits and marks in full width: １２．５. */
const narrowed = (cell: string): string => cell.replaceAll(/[\uff01-\uff5e]+/g, (wide) => wide.normalize('NFKC'))

/** €, $, £ and ¥. */
const CURRENCY = /^[\u20ac$\u00a3\u00a5]\s*|\s*(?:[\u20ac$\u00a3\u00a5]|EUR|USD|GBP|CHF)$/gu
const GROUPS = String.raw`\d{1,3}(?:[ \u00a0\u202f'\u2019]\d{3})+`
const NUMBERS: Readonly<Record<Decimal, RegExp>> = {
  '.': new RegExp(String.raw`^-?(?:\d*|[1-9]\d{0,2}(?:,\d{3})+|${GROUPS})(?:\.\d+)?(?:e[-+]?\d+)?$`, 'iu'),
  ',': new RegExp(String.raw`^-?(?:\d*|[1-9]\d{0,2}(?:\.\d{3})+|${GROUPS})(?:,\d+)?(?:e[-+]?\d+)?$`, 'iu'),
}

const SIGNS: Readonly<Record<string, string>> = { EUR: '€', USD: '$', GBP: '£' }

/** Of a cell that is a number. */
export function currencyOf(cell: string): string | undefined {
  const found = /[\u20ac$\u00a3\u00a5]|EUR|USD|GBP|CHF/.exec(cell)?.[0]
  return found && (SIGNS[found] ?? found)
}

/** As SQL writes it; undefined: it is no number. Codes are none: 007, +49 170 1234. */
export function numberOf(cell: string, decimal: Decimal): string | undefined {
  if (/^\s*(?:nan|-?inf(?:inity)?)\s*$/i.test(cell)) return cell.trim()
  let text = narrowed(cell).trim().replaceAll(CURRENCY, '').replace('−', '-')
  if (/^\(.*\)$/.test(text)) text = `-${text.slice(1, -1)}`
  else if (/^\d.*-$/.test(text)) text = `-${text.slice(0, -1)}`
  // The minus may stand before the currency: -$5, ($5).
  text = text.replace(/^(-?)(.*)$/s, (_, sign: string, rest: string) => sign + rest.replaceAll(CURRENCY, ''))
  if (!/^-?[.,]?\d/.test(text) || !NUMBERS[decimal].test(text) || /^-?0\d/.test(text)) return undefined
  const bare = text.replaceAll(decimal === '.' ? /[, \u00a0\u202f'\u2019]/gu : /[. \u00a0\u202f'\u2019]/gu, '')
  return bare.replace(',', '.')
}

const WORDS: ReadonlyMap<string, string> = new Map([
  ...['true', 'yes', 'wahr', 'ja', 'vrai', 'oui', 'verdadero'].map((word) => [word, 'true'] as const),
  ...['false', 'no', 'falsch', 'nein', 'faux', 'non', 'falso'].map((word) => [word, 'false'] as const),
])
export const truthOf = (cell: string): string | undefined => WORDS.get(cell.trim().toLowerCase())

/** With the spellings of other languages that begin alike, but without words such as Market, Junk or Decks. */
const MONTHS = [
  /^jan(u.*|v.*|eiro|ar)?$/,
  /^feb/,
  /^mar(c[aeho]?|zo|s|so|t|t[asu]|tie|ec|et|zec)?$/,
  /^apr(il.*|el)?$/,
  /^may(o|is)?$/,
  /^jun([aey]|i[aejo]?|ius|ho)?$/,
  /^jul([ay]|ai|i[aejo]?|ius|iol|ho)?$/,
  /^aug(us.*)?$/,
  /^sep(t|ti?em.*)?$/,
  /^oct([ou]m?b.*)?$/,
  /^nov(i?em.*)?$/,
  /^dec(em.*)?$/,
]
const MONTH = String.raw`(?<month>[a-z]{3,})\.?`
const TIME = String.raw`(?:(?:T|,?\s+)(?<hour>\d{1,2}):(?<minute>\d{2})(?::(?<second>\d{2}(?:[.,]\d{1,6})?))?\s*(?<half>[ap]\.?m\.?)?\s*(?<zone>Z|UTC|[-+]\d{2}(?::?\d{2})?)?)?`
const dated = (day: string): RegExp => new RegExp(`^${day}${TIME}$`, 'i')
const YEAR_FIRST = dated(String.raw`(?<year>\d{4})(?<mark>[-/.])(?<month>\d{1,2})\k<mark>(?<day>\d{1,2})`)
const NAMED = [
  dated(String.raw`(?<day>\d{1,2})(?:\.|st|nd|rd|th)?[-\s]${MONTH}[-,\s]+(?<year>\d{4}|\d{2})`),
  dated(String.raw`${MONTH}\s(?<day>\d{1,2})(?:st|nd|rd|th)?,?\s(?<year>\d{4})`),
]
const YEAR_LAST = dated(String.raw`(?<first>\d{1,2})(?<mark>[-/.])(?<second_part>\d{1,2})\k<mark>(?<year>\d{4}|\d{2})`)

export interface Moment {
  /** 2024-12-31, or 2024-12-31 13:05:00+01. */
  readonly text: string
  readonly kind: 'date' | 'timestamp' | 'timestamptz'
}

/** undefined: it is no date, or none that begins so. With points the day comes first nearly wherever they are in use. */
export function momentOf(cell: string, days: DayOrder, daysWithPoints: DayOrder = 'dmy'): Moment | undefined {
  const text = narrowed(cell).trim()
  const last = YEAR_LAST.exec(text)?.groups
  if (last !== undefined) {
    const order = last.mark === '.' ? daysWithPoints : days
    if (order === 'ymd')
      return last.first!.length === 2 && last.year!.length === 2
        ? momentFrom({ ...last, year: last.first }, Number(last.year), Number(last.second_part))
        : undefined
    const [day, month] = order === 'dmy' ? [last.first!, last.second_part!] : [last.second_part!, last.first!]
    return momentFrom(last, Number(day), Number(month))
  }
  const found = [YEAR_FIRST, ...NAMED]
    .map((pattern) => pattern.exec(text)?.groups)
    .find((groups) => groups !== undefined)
  if (found === undefined) return undefined
  const month = Number(found.month) || monthCalled(found.month!.toLowerCase())
  return month === 0 ? undefined : momentFrom(found, Number(found.day), month)
}

/** From 1; 0: none. */
const monthCalled = (word: string): number => MONTHS.findIndex((spellings) => spellings.test(word)) + 1

type Parts = Readonly<Record<string, string | undefined>>
function momentFrom(parts: Parts, day: number, month: number): Moment | undefined {
  const written = Number(parts.year)
  const year = parts.year!.length === 4 ? written : written + (written < 70 ? 2000 : 1900)
  const date = new Date(Date.UTC(year, month - 1, day))
  if (date.getUTCMonth() !== month - 1 || date.getUTCDate() !== day) return undefined
  const two = (number: number | string): string => String(number).padStart(2, '0')
  const text = `${String(year).padStart(4, '0')}-${two(month)}-${two(day)}`
  if (parts.hour === undefined) return { text, kind: 'date' }
  let hour = Number(parts.hour)
  if (hour > 12 && /^a/i.test(parts.half ?? '')) return undefined
  if (hour <= 12 && parts.half !== undefined) hour = (hour % 12) + (/^p/i.test(parts.half) ? 12 : 0)
  if (hour > 23 || Number(parts.minute) > 59) return undefined
  const zone = parts.zone === undefined ? '' : /^[zu]/i.test(parts.zone) ? '+00' : parts.zone
  const time = `${two(hour)}:${parts.minute}:${(parts.second ?? '00').replace(',', '.')}`
  return { text: `${text} ${time}${zone}`, kind: zone === '' ? 'timestamp' : 'timestamptz' }
}
