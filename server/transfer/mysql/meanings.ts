/**
 * The operators and functions of MySQL that have an exact counterpart, and for which kinds of values: `a - b` is the same for numbers
 * but not for dates. Whatever is not listed here throws `UnknownMeaning`, and is then taken as written.
 */
export type Kind =
  | 'integer'
  | 'decimal'
  | 'float'
  /** MySQL carries more of a quotient's digits than it shows, by rules of its own. Only a rounded quotient is known. */
  | 'quotient'
  | 'truth'
  /** `tinyint(1)`, which is `boolean` or `smallint` here, depending on its rows. */
  | 'flag'
  | 'text'
  | 'enum'
  | 'bytes'
  | 'date'
  | 'datetime'
  | 'time'
  | 'null'
  /** Can be passed on, but not computed with. */
  | 'other'
export interface Typed {
  readonly kind: Kind
  /** Digits after the point. */
  readonly scale: number
}
export interface Term extends Typed {
  readonly sql: string
}

const QUOTIENT_DIGITS = 4 // div_precision_increment
const QUOTIENT_DIGITS_MAX = 8 // MySQL may cut a quotient off after the ninth
/** Each takes in those before it. */
const NUMBERS: readonly Kind[] = ['null', 'integer', 'decimal', 'quotient', 'float']

export const term = (sql: string, kind: Kind, scale = 0): Term => ({ sql, kind, scale })
export const listed = (terms: readonly Term[]): string => terms.map(({ sql }) => sql).join(', ')

export class UnknownMeaning extends Error {}

export function refuse(what: string): never {
  throw new UnknownMeaning(what)
}

export function differs(what: string): never {
  throw new Error(`${what} means something else here`)
}

export function typedAs(type: string): Typed {
  const kinds: readonly (readonly [RegExp, Kind])[] = [
    [/^(?:smallint|integer|bigint)/, 'integer'],
    [/^numeric/, 'decimal'],
    [/^(?:real|double)/, 'float'],
    [/^(?:text|varchar)/, 'text'],
    [/^"/, 'enum'],
    [/^bytea/, 'bytes'],
    [/^date/, 'date'],
    [/^timestamp/, 'datetime'],
    [/^interval/, 'time'],
  ]
  return {
    kind: kinds.find(([name]) => name.test(type))?.[1] ?? 'other',
    scale: Number(/,(\d+)\)$/.exec(type)?.[1] ?? 0),
  }
}

/** Truth is a number in MySQL. */
const counted = (a: Term): Term => (a.kind === 'truth' || a.kind === 'flag' ? term(`(${a.sql})::int`, 'integer') : a)

export function only(given: Term, ...kinds: readonly Kind[]): Term {
  const a = counted(given)
  return a.kind === 'null' || kinds.includes(a.kind) ? a : refuse(a.sql)
}

/** MySQL computes in 64 bits. */
function number(given: Term): Term {
  const a = only(given, 'integer', 'decimal', 'float')
  return a.kind === 'decimal' ? a : { ...a, sql: `${a.sql}::${a.kind === 'float' ? 'float8' : 'bigint'}` }
}
const exact = (a: Term): Term => only(a, 'integer', 'decimal')
const day = (a: Term): string => only(a, 'date', 'datetime').sql
const natural = (a: Term): string => (/^\d+$/.test(a.sql) ? a.sql : refuse('a count that may be negative'))
export const truth = (a: Term): string => (a.kind === 'truth' ? a.sql : `(${number(a).sql} <> 0)`)
export const text = (a: Term): string =>
  `${(a.kind === 'decimal' ? rounded(a) : only(a, 'text', 'enum', 'integer', 'date')).sql}::text`

export function rounded(a: Term, scale = a.scale): Term {
  const { sql } = a.kind === 'quotient' && scale <= QUOTIENT_DIGITS_MAX ? a : exact(a)
  return term(`round(${sql}, ${scale})`, 'decimal', scale)
}

/** The value that a column of this type is given. */
export function stored(a: Term, { kind, scale }: Typed): string {
  if (kind === 'text') return text(a)
  if (kind === 'float' || (kind === 'integer' && a.kind === 'float')) return number(a).sql
  if (kind === 'integer' || kind === 'decimal') return (a.kind === 'quotient' ? rounded(a, scale) : exact(a)).sql
  return kind === 'date' || kind === 'datetime' ? day(a) : only(a, kind).sql
}

/** Values that are compared or chosen among have to be of one kind: MySQL's conversions are its own. */
export function alike(given: readonly Term[], write: (terms: readonly Term[]) => string): Term {
  const terms = given.map((a) => (a.kind === 'enum' ? term(text(a), 'text') : counted(a)))
  const kinds: Kind[] = terms.map(({ kind }) => kind).filter((kind) => kind !== 'null')
  const kind = NUMBERS.findLast((each) => kinds.includes(each)) ?? kinds[0] ?? 'null'
  const fitting = NUMBERS.includes(kind) ? NUMBERS.filter((each) => kind !== 'float' || each !== 'quotient') : [kind]
  return term(write(terms.map((a) => only(a, ...fitting))), kind, Math.max(...terms.map(({ scale }) => scale)))
}

/** As `alike`, but a constant in quotes is read as what it is compared with. The result has the kind that was compared. */
export function compared(given: readonly Term[], write: (terms: readonly Term[]) => string): Term {
  const has = (...kinds: readonly Kind[]): boolean => given.some(({ kind }) => kinds.includes(kind))
  const terms = given.map((a) => {
    if (a.kind === 'other' || a.kind === 'quotient') return only(a)
    if (a.kind === 'date') return term(a.sql, 'datetime')
    if (has('date', 'datetime') && /^'\d{4}-\d\d-\d\d[ \d:.]*'$/.test(a.sql))
      return term(`${a.sql}::timestamp`, 'datetime')
    if (has('time') && /^'\d+:\d\d:\d\d'$/.test(a.sql)) return term(a.sql, 'time')
    if (has('integer', 'decimal', 'flag') && /^'-?[\d.]+'$/.test(a.sql)) return term(a.sql.slice(1, -1), 'decimal')
    return a
  })
  return alike(terms, write)
}

export function arithmetic(operator: string, a: Term, b: Term): Term {
  if ([a, b].some(({ kind }) => kind === 'date' || kind === 'datetime')) differs(`${operator} with a date`)
  const [x, y] = [number(a), number(b)]
  const divisor = `nullif(${y.sql}, 0)`
  const result = alike([x, y], () => `(${x.sql} ${operator} ${/[/%]/.test(operator) ? divisor : y.sql})`)
  if (operator === 'div') return term(`div(${exact(a).sql}, ${divisor})::bigint`, 'integer')
  if (operator === '*') return { ...result, scale: a.scale + b.scale }
  if (operator !== '/' || result.kind === 'float') return result
  const quotient = term(`(round(${x.sql}, 30) / ${divisor})`, 'quotient', a.scale + QUOTIENT_DIGITS)
  // Dividing by 2 or 100 leaves no further digits.
  return 10 ** QUOTIENT_DIGITS % Number(b.sql) === 0 ? rounded(quotient) : quotient
}

type Meaning = (...terms: Term[]) => Term
const each = (names: string, meaning: (name: string) => Meaning): Record<string, Meaning> =>
  Object.fromEntries(names.split(' ').map((name) => [name, meaning(name)]))

/** By name and number of arguments; by name alone where any number will do. */
const FUNCTIONS: Readonly<Record<number | 'any', Readonly<Record<string, Meaning>>>> = {
  0: {
    ...each('now current_timestamp', () => () => term("date_trunc('second', now())", 'datetime')),
    ...each('curdate current_date', () => () => term('CURRENT_DATE', 'date')),
    ...each('row_number rank dense_rank', (name) => () => term(`${name}()`, 'integer')),
  },
  1: {
    abs: (a) => ({ ...number(a), sql: `abs(${number(a).sql})` }),
    round: (a) => (a.kind === 'float' ? term(`round(${a.sql})`, 'float') : rounded(a, 0)),
    ...each(
      'floor ceil ceiling sign',
      (name) => (a) =>
        a.kind === 'float' ? term(`${name}(${a.sql})`, 'float') : term(`${name}(${exact(a).sql}::numeric)`, 'decimal'),
    ),
    ...each('ln log', () => (a) => term(`ln(nullif(greatest(${number(a).sql}::float8, 0), 0))`, 'float')),
    sqrt: (a) => term(`sqrt(CASE WHEN ${a.sql} >= 0 THEN ${number(a).sql}::float8 END)`, 'float'),
    ...each(
      'exp sin cos tan atan radians degrees',
      (name) => (a) => term(`${name}(${number(a).sql}::float8)`, 'float'),
    ),
    ...each(
      'length octet_length',
      () => (a) => term(`octet_length(${a.kind === 'bytes' ? a.sql : text(a)})`, 'integer'),
    ),
    ...each('char_length character_length', () => (a) => term(`char_length(${text(a)})`, 'integer')),
    ...each('lower lcase', () => (a) => term(`lower(${text(a)})`, 'text')),
    ...each('upper ucase', () => (a) => term(`upper(${text(a)})`, 'text')),
    ...each('trim ltrim rtrim reverse md5', (name) => (a) => term(`${name}(${text(a)})`, 'text')),
    ...each('year quarter month hour minute', (name) => (a) => term(`extract(${name} FROM ${day(a)})::int`, 'integer')),
    ...each('day dayofmonth', () => (a) => term(`extract(day FROM ${day(a)})::int`, 'integer')),
    date: (a) => term(`${day(a)}::date`, 'date'),
    count: (a) => term(`count(${a.sql})`, 'integer'),
    sum: (a) =>
      a.kind === 'float' ? term(`sum(${number(a).sql})`, 'float') : term(`sum(${exact(a).sql})`, 'decimal', a.scale),
    avg: (a) =>
      a.kind === 'float'
        ? term(`avg(${a.sql})`, 'float')
        : term(`avg(round(${exact(a).sql}, 30))`, 'quotient', a.scale + QUOTIENT_DIGITS),
    ...each('min max lag lead first_value last_value', (name) => (a) => alike([a], (all) => `${name}(${listed(all)})`)),
  },
  2: {
    round: (a, digits) => (digits.sql === '0' ? called('round', [a]) : rounded(a, Number(natural(digits)))),
    mod: (a, b) => arithmetic('%', a, b),
    nullif: (a, b) => ({ ...alike([a], listed), sql: compared([a, b], (all) => `nullif(${listed(all)})`).sql }),
    ...each('pow power', () => (a, b) => term(`power(${number(a).sql}::float8, ${number(b).sql})`, 'float')),
    ...each('left right repeat', (name) => (a, count) => term(`${name}(${text(a)}, ${natural(count)})`, 'text')),
    ...each('lag lead', (name) => (a, rows) => alike([a], (all) => `${name}(${listed(all)}, ${natural(rows)})`)),
  },
  3: {
    if: (test, a, b) => alike([a, b], ([x, y]) => `CASE WHEN ${truth(test)} THEN ${x!.sql} ELSE ${y!.sql} END`),
    replace: (...all) => term(`replace(${all.map(text).join(', ')})`, 'text'),
    ...each(
      'lpad rpad',
      (name) => (a, length, fill) =>
        term(`${name}(${text(a)}, ${natural(length)}, ${/^'.+'$/.test(fill.sql) ? fill.sql : only(fill).sql})`, 'text'),
    ),
  },
  any: {
    concat: (...all) => term(`(${all.map(text).join(' || ')})`, 'text'),
    concat_ws: (...all) => term(`concat_ws(${all.map(text).join(', ')})`, 'text'),
    ...each(
      'substr substring',
      () =>
        (a, ...range) =>
          Number(range[0]?.sql) > 0
            ? term(`substr(${text(a)}, ${range.map(natural).join(', ')})`, 'text')
            : refuse('this substring'),
    ),
    ...each(
      'coalesce ifnull',
      () =>
        (...terms) =>
          alike(terms, (all) => `coalesce(${listed(all)})`),
    ),
    ...each(
      'greatest least',
      (name) =>
        (...terms) =>
          alike(terms, (all) => `CASE WHEN num_nulls(${listed(all)}) = 0 THEN ${name}(${listed(all)}) END`),
    ),
  },
}

export function called(name: string, terms: readonly Term[]): Term {
  const known = [FUNCTIONS[terms.length] ?? {}, FUNCTIONS.any].find((table) => Object.hasOwn(table, name))
  return known?.[name]?.(...terms) ?? refuse(`${name}()`)
}
