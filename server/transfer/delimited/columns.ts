/**
 * Finds what each column holds, from all of its cells: the narrowest type that takes every one. A cell that only text can hold is
 * remembered, because it is often a slip.
 */
import { isIPv4 } from 'node:net'
import { ConfigError } from '../../config/config.ts'
import {
  type Conventions,
  currencyOf,
  type DayOrder,
  type Decimal,
  isNothing,
  momentOf,
  numberOf,
  truthOf,
} from './cells.ts'

export interface Cell {
  readonly text: string
  readonly line: number
}
export interface FoundColumn {
  readonly type: string
  /** Why it is text, where the cells before this one, or right after it, were something else. */
  readonly slip?: Cell
  /** It is text because its numbers may all be addresses: text loses nothing, and an address would lose its points. */
  readonly mayBeAddresses?: true
  /** It is text because its dates may all be versions. */
  readonly mayBeVersions?: true
  /** It is text because what would be numbers or booleans may all be codes. */
  readonly mayBeCodes?: true
}

const KINDS = ['boolean', 'point', 'comma', 'dmy', 'mdy'] as const
type Kind = (typeof KINDS)[number]
/** Cells that have to agree before another one counts as a slip. */
const AGREEING = 3
const INT4_MAX = 2 ** 31 - 1
const INT8_DIGITS = 18
/** 12E3 is a seat or a part more often than 12000: programs write an exponent with a point or a sign. */
const CODE = /^\d+(?:e\d+)?$/i
const VERSION = /^[1-9]\d*\.[1-9]\d*\.[1-9]\d*$/
/** With points and a short year, a day or month nearly always has two digits. */
const UNLIKE_DATE = /^(?:\d\.\d\d?|\d\d\.\d)\.\d\d$/
const DAY_BEFORE_POINT = /^\s*(?:1[3-9]|[23]\d)\./
const SHORT_DASHED = /^\s*\d\d-\d\d-\d\d(?!\d)/
const YEAR_BEHIND_POINTS = /^\s*\d\d?\.\d\d?\.\d{4}/
const DATE_NAME = /(?:^|_)(?:date|day|dato|data|fecha)(?:_|$)|datum|birth|geburt|_(?:at|on|am)$/
const VERSION_NAME = /(?:^|_)version$/

class ColumnStudy {
  readonly possible = new Set<Kind>(KINDS)
  /** A cell that means something else by the other convention. */
  readonly doubtful: { number?: Cell; date?: Cell; year?: Cell } = {}
  cells = 0
  slip: Cell | undefined
  /** One of its dates has points and cannot begin with the month. */
  showsDayBeforePoint = false
  /** All its cells are dates if 24-01-05 begins with the year. Only the user's word has them read so. */
  readsYearFirst = true
  /** One of its dates is like 01.02.2024. */
  showsYearBehindPoints = false
  #isWhole = true
  #isLong = false
  /** Nan is also a name. */
  #hasDigits = false
  /** Nothing but NO: a country, for all that one can tell. Text loses nothing. */
  #isAllNorway = true
  #isAllCodes = true
  #hasLetterInCode = false
  /** 192.168.178.100 is also a number with points between its thousands. */
  #isAllAddresses = true
  #isAllLists = true
  /** No item of a list begins with a zero, as in 0,5 or 7,05. */
  #hasLeadingZero = false
  #isAllCents = true
  #isAllVersions = true
  #isUnlikeDates = false
  readonly #moments = new Set<string>()
  #currency: string | undefined
  /** The first amount in another one: as bare numbers, they would seem comparable. */
  #otherCurrency: Cell | undefined
  #agreed = 0
  /** A cell that made it text too early to tell, and how many numbers or dates have followed it. */
  #suspect: { readonly cell: Cell; followers: number } | undefined

  add(text: string, line: number): void {
    if (isNothing(text)) return
    this.#isAllNorway &&= text.trim() === 'NO'
    this.#isAllCodes &&= CODE.test(text.trim())
    this.#hasLetterInCode ||= this.#isAllCodes && /e/i.test(text)
    this.#isAllAddresses &&= isIPv4(text.trim())
    this.#isAllLists &&= /^\d+(?:,\d+)*$/.test(text)
    this.#hasLeadingZero ||= this.#isAllLists && /^0|,0/.test(text)
    this.#isAllCents &&= /^\d+(?:,\d\d)?$/.test(text)
    this.#isAllVersions &&= VERSION.test(text.trim())
    this.#isUnlikeDates ||= this.#isAllVersions && UNLIKE_DATE.test(text.trim())
    this.cells++
    this.#hasDigits ||= /[\d\uff10-\uff19]/.test(text)
    if (this.readsYearFirst) this.#tryYearFirst(text, line)
    this.showsYearBehindPoints ||= YEAR_BEHIND_POINTS.test(text)
    if (this.possible.size === 0) this.#followSuspect(text)
    else this.#narrow(text, line)
  }

  #tryYearFirst(text: string, line: number): void {
    const found = momentOf(text, 'ymd', 'ymd')
    this.readsYearFirst = found !== undefined
    if (found === undefined) return
    this.#moments.add(found.kind)
    if (this.doubtful.year === undefined && SHORT_DASHED.test(text) && found.text !== momentOf(text, 'dmy')?.text)
      this.doubtful.year = { text, line }
  }

  #narrow(text: string, line: number): void {
    const point = this.#number(text, '.')
    const comma = this.#number(text, ',')
    if (point !== undefined && comma !== undefined && point !== comma) this.doubtful.number ??= { text, line }
    const currency = currencyOf(text)
    this.#currency ??= currency
    if (currency !== undefined && currency !== this.#currency) this.#otherCurrency ??= { text, line }
    const dmy = this.#moment(text, 'dmy')
    const mdy = this.#moment(text, 'mdy')
    if (dmy !== undefined && mdy !== undefined && dmy !== mdy) this.doubtful.date ??= { text, line }
    this.showsDayBeforePoint ||= dmy !== undefined && DAY_BEFORE_POINT.test(text)
    if (this.possible.has('boolean') && truthOf(text) === undefined) this.possible.delete('boolean')
    if (this.possible.size > 0) this.#agreed++
    else if (this.#agreed >= AGREEING) this.slip = { text, line }
    else this.#suspect = { cell: { text, line }, followers: 0 }
  }

  #followSuspect(text: string): void {
    if (this.#suspect === undefined || this.slip !== undefined) return
    const value = numberOf(text, '.') ?? numberOf(text, ',') ?? momentOf(text, 'dmy') ?? momentOf(text, 'mdy')
    if (value === undefined) this.#suspect = undefined
    else if (this.#agreed + ++this.#suspect.followers >= AGREEING) this.slip = this.#suspect.cell
  }

  #number(text: string, decimal: Decimal): string | undefined {
    const kind = decimal === '.' ? 'point' : 'comma'
    if (!this.possible.has(kind)) return undefined
    const found = numberOf(text, decimal)
    if (found === undefined) this.possible.delete(kind)
    else if (/[.a-z]/i.test(found)) this.#isWhole = false
    else if (found.length > INT8_DIGITS) this.#isWhole = false
    else if (Math.abs(Number(found)) > INT4_MAX) this.#isLong = true
    return found
  }
  #moment(text: string, days: 'dmy' | 'mdy'): string | undefined {
    if (!this.possible.has(days)) return undefined
    const found = momentOf(text, days)
    if (found === undefined) this.possible.delete(days)
    else this.#moments.add(found.kind)
    return found?.text
  }

  /** It can be read in the one way alone. */
  isOnly(kind: Kind, not: Kind): boolean {
    return !this.#isAllAddresses && this.possible.has(kind) && !this.possible.has(not)
  }

  get mayBeLists(): boolean {
    return this.#isAllLists && !this.#hasLeadingZero && !this.#isAllCents
  }

  #mayBeVersions(name: string): boolean {
    return this.#isAllVersions && !DATE_NAME.test(name) && (this.#isUnlikeDates || VERSION_NAME.test(name))
  }

  /** The conventions are those that the user has said. */
  found(name: string, { decimal, days }: Partial<Conventions>): FoundColumn {
    const { possible, slip } = this
    if (decimal === '.' && this.isOnly('comma', 'point') && this.#isAllLists) return { type: 'text' }
    if (this.#isAllAddresses && this.cells > 0 && possible.has('comma') && decimal !== '.')
      return { type: 'text', mayBeAddresses: true }
    if (this.#isAllAddresses) return { type: 'text' }
    if (this.#isAllNorway || (this.#isAllCodes && this.#hasLetterInCode)) return { type: 'text', mayBeCodes: true }
    if (possible.has('boolean')) return { type: 'boolean' }
    if (this.#hasDigits && (possible.has('point') || possible.has('comma'))) {
      if (this.#otherCurrency !== undefined) return { type: 'text', slip: this.#otherCurrency }
      // Where the two differ, one of them has a fraction.
      if (!this.#isWhole || (this.doubtful.number !== undefined && possible.has('point') && possible.has('comma')))
        return { type: 'numeric' }
      return { type: this.#isLong ? 'bigint' : 'integer' }
    }
    const readsYearLast = possible.has('dmy') || possible.has('mdy')
    if (days === 'ymd' ? this.readsYearFirst || (readsYearLast && this.showsYearBehindPoints) : readsYearLast) {
      if (this.#mayBeVersions(name) && (days === undefined || VERSION_NAME.test(name)))
        return { type: 'text', mayBeVersions: true }
      const kind = ['timestamptz', 'timestamp', 'date'].find((each) => this.#moments.has(each))
      return { type: kind! }
    }
    return { type: 'text', ...(slip && { slip }) }
  }
}

export class TableStudy {
  readonly #columns: readonly ColumnStudy[]
  constructor(width: number) {
    this.#columns = Array.from({ length: width }, () => new ColumnStudy())
  }
  add(fields: readonly string[], line: number): void {
    for (let i = 0; i < this.#columns.length; i++) this.#columns[i]!.add(fields[i] ?? '', line)
  }
  found(names: readonly string[], told: Partial<Conventions>): readonly FoundColumn[] {
    return this.#columns.map((column, i) => column.found(names[i]!, told))
  }

  /** Throws for what can mean two things, and says how to tell. `isNew`: no table says which columns are numbers. */
  conventions(separator: string, told: Partial<Conventions>, isNew: boolean): Conventions {
    const mayBeLists = isNew && this.#columns.every((column) => !column.isOnly('comma', 'point') || column.mayBeLists)
    return {
      // Where numbers have a decimal comma, programs separate cells by something else.
      decimal:
        told.decimal ?? this.#settle('point', 'comma', '.', ',', separator === ',' ? '.' : undefined, mayBeLists),
      days: told.days ?? this.#settleDays(),
    }
  }

  /** 24-01-05 may begin with the year, unless a column that cannot shows the file's order. */
  #settleDays(): DayOrder {
    const dated = this.#columns.filter(({ possible }) => possible.has('dmy') || possible.has('mdy'))
    const isShown = dated.some(
      ({ possible, readsYearFirst }) => !readsYearFirst && possible.has('dmy') !== possible.has('mdy'),
    )
    const cell = dated.find(({ readsYearFirst, doubtful }) => readsYearFirst && doubtful.year !== undefined)?.doubtful
      .year
    if (cell !== undefined && !isShown) throw new DoubtError('year', cell)
    return this.#settle('dmy', 'mdy', 'dmy', 'mdy', undefined)
  }

  /** By column. Only the user's word puts the month first in 01.02.2024; other columns' slashes do not. */
  daysWithPoints({ days = 'dmy' }: Partial<Conventions>): readonly DayOrder[] {
    if (days === 'ymd') return this.#columns.map((column) => (column.showsYearBehindPoints ? 'dmy' : 'ymd'))
    return this.#columns.map((column) => (column.showsDayBeforePoint ? 'dmy' : days))
  }

  /** Whether its dates tell their order. */
  get showsDays(): boolean {
    const shows = (one: Kind, other: Kind): boolean => this.#columns.some((column) => column.isOnly(one, other))
    return shows('dmy', 'mdy') !== shows('mdy', 'dmy')
  }

  #settle<T extends string>(one: Kind, other: Kind, first: T, second: T, usual: T | undefined, mayBeLists = false): T {
    const isFirst = this.#columns.some((column) => column.isOnly(one, other))
    const isSecond = this.#columns.some((column) => column.isOnly(other, one))
    const likely = isFirst === isSecond ? usual : isFirst ? first : second
    // Between commas, another column's "1,2" may be a list: that does not make a thousand of 1.250, nor twelve of 12,000.
    const isUnusual = usual !== undefined && likely !== usual
    const doubtful = this.#columns
      .filter(({ possible }) => possible.has(one) && possible.has(other))
      .map((column) => (one === 'point' ? column.doubtful.number : column.doubtful.date))
      .find(
        (cell) =>
          cell !== undefined && (likely === undefined || (isUnusual && (mayBeLists || cell.text.includes('.')))),
      )
    if (doubtful === undefined) return likely ?? first
    throw new DoubtError(one === 'point' ? 'decimal' : 'days', doubtful)
  }
}

const DOUBTS = {
  decimal: 'has a decimal point or a decimal comma; say --decimal point or --decimal comma',
  days: 'begins with the day or with the month; say --dates dmy or --dates mdy',
  year: 'begins with the day, the month or the year; say --dates dmy, --dates mdy or --dates ymd',
} as const

/** Something that only the user can tell. */
export class DoubtError extends ConfigError {
  readonly about: keyof typeof DOUBTS
  readonly cell: Cell
  constructor(about: keyof typeof DOUBTS, cell: Cell) {
    super(`line ${cell.line}: nothing says whether "${cell.text}" ${DOUBTS[about]}`)
    this.about = about
    this.cell = cell
  }
}
