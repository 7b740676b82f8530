/**
 * The order of strings in a language, and its capital and small letters. Intl.Collator is the same ICU that PostgreSQL
 * asks, but gives no sort keys: strings are compared in pairs, and what is stored stays in the order of its bytes.
 *
 *     collation → locale → Collator → the bodies of text's functions under it: text_lt, bttextcmp, upper …
 *
 * A deterministic collation calls only equal bytes equal: ties are settled by them, and `=`, hashing and indexes for `=`
 * work as always. Under another one 'a' = 'A' may hold; `canonical` gives all equal strings one form, to hash by.
 */
import { notSupported, sqlError } from '../error.ts'
import { type FunctionBody, scalar } from '../function.ts'
import { initcap, lower, upper } from './case.ts'
import { charactersOf, compareText, trimBlanks } from './chars.ts'
import { type FoldVersion, folder, isSpelled } from './fold.ts'
import { like } from './like.ts'

export interface CollationLocale {
  /** i: a locale of ICU, c: one of the C library. */
  readonly provider: 'i' | 'c'
  readonly name: string
  readonly isDeterministic: boolean
  /**
   * Stored spellings depend on how earlier releases read the name: `und` as the machine's language, and of `ks` and `kc`
   * only the last.
   */
  readonly isReadAsBefore?: boolean
}

export interface Collator {
  readonly isDeterministic: boolean
  compare(a: string, b: string): number
  /** Gives all equal strings one form. Made anew for each use: it remembers what it has seen. */
  canonical(): (s: string) => string
  /** The same for good, as an index stores it (fold.ts). */
  fold(s: string, version: FoldVersion): string
  /** False where `fold` does not know the language's rules. */
  readonly canFold: boolean
  upper(s: string): string
  lower(s: string): string
  initcap(s: string): string
}

/** Names of the C library's locales whose order is that of bytes. */
export const isByteOrder = (name: string): boolean => /^(C|POSIX|C\.utf-?8|ucs_basic)$/i.test(name)

const STRENGTHS: Readonly<Record<string, Intl.CollatorOptions['sensitivity']>> = {
  level1: 'base',
  level2: 'accent',
  level3: 'variant',
}
/** ICU's older way of writing a locale's settings: de@colStrength=secondary. */
const OLD_KEYS: Readonly<Record<string, string>> = {
  collation: 'co',
  colstrength: 'ks',
  colcaselevel: 'kc',
  colcasefirst: 'kf',
  colnumeric: 'kn',
  colalternate: 'ka',
  colnormalization: 'kk',
}
const OLD_VALUES: Readonly<Record<string, string>> = {
  primary: 'level1',
  secondary: 'level2',
  tertiary: 'level3',
  yes: 'true',
  no: 'false',
  phonebook: 'phonebk',
  traditional: 'trad',
  'non-ignorable': 'noignore',
}

interface Tag {
  readonly language: string
  readonly options: Intl.CollatorOptions
}

/** The language of a locale's name, and its settings as Intl.Collator takes them. Throws 0A000 for those it cannot do. */
function readTag(name: string, isReadAsBefore: boolean): Tag {
  const [base = '', old = ''] = name.split('@')
  const [language = '', extension = ''] = base.replaceAll('_', '-').split(/-u-/i)
  const keys = new Map<string, string>()
  let key = ''
  for (const part of extension.toLowerCase().split('-')) {
    if (part.length === 2) keys.set((key = part), 'true')
    else if (part !== '') keys.set(key, part)
  }
  for (const part of old.split(';')) {
    const [given = '', value = ''] = part.toLowerCase().split('=')
    if (given !== '') keys.set(OLD_KEYS[given] ?? given, OLD_VALUES[value] ?? value)
  }
  const options: Intl.CollatorOptions = {}
  const kept: string[] = []
  for (const [each, value] of keys) {
    if (each === 'ks' && value in STRENGTHS) options.sensitivity = STRENGTHS[value]!
    else if (each === 'kc' && value === 'true') options.sensitivity = 'case'
    else if (each === 'ka') options.ignorePunctuation = value === 'shifted'
    else if (each === 'kn') options.numeric = value === 'true'
    else if (each === 'kf') options.caseFirst = value as 'upper' | 'lower' | 'false'
    else if (each === 'co') kept.push(`co-${value}`)
    else if (!(each === 'kk' || (each === 'kc' && value === 'false')))
      throw notSupported(`the setting ${each}-${value} of a collation's locale`)
  }
  // Case counts beside what the strength tells apart.
  if (keys.get('kc') === 'true' && !isReadAsBefore)
    options.sensitivity = keys.get('ks') === 'level1' ? 'case' : 'variant'
  const tag = isLanguage(language) ? language : 'und' // so does ICU with one that it does not know
  return { language: kept.length === 0 ? tag : `${tag}-u-${kept.join('-')}`, options }
}

function isLanguage(tag: string): boolean {
  try {
    return !/^root$/i.test(tag) && Intl.getCanonicalLocales(tag).length > 0
  } catch (error) {
    if (error instanceof RangeError) return false
    throw error
  }
}

const known = new Map<string, Collator>()

/** Throws 0A000 for a locale's settings that it cannot do. */
export function collatorFor(locale: CollationLocale): Collator {
  const key = `${locale.provider}${locale.isDeterministic ? 1 : 0}${locale.isReadAsBefore ? 1 : 0}${locale.name}`
  let collator = known.get(key)
  if (collator === undefined) known.set(key, (collator = makeCollator(locale)))
  return collator
}

/** Intl takes the machine's language for `und` and those it has no rules for. English has ICU's root order. */
const orRoot = (language: string): string[] => [language, 'en']

function makeCollator({ provider, name, isDeterministic, isReadAsBefore = false }: CollationLocale): Collator {
  const { language, options } = readTag(provider === 'c' ? name.replace(/\.[^@]*/, '') : name, isReadAsBefore)
  const order =
    provider === 'c'
      ? systemOrder(language, options)
      : new Intl.Collator(isReadAsBefore ? language : orRoot(language), options).compare
  const compare = (a: string, b: string): number =>
    a === b ? 0 : order(a, b) || (isDeterministic ? compareText(a, b) : 0)
  const folders: Partial<Record<FoldVersion, (s: string) => string>> = {}
  return {
    isDeterministic,
    compare,
    fold: (s, version) => (isDeterministic ? s : (folders[version] ??= folder(compare, version))(s)),
    canFold: isDeterministic || isSpelled(language),
    canonical: () => (isDeterministic ? (s: string) => s : canonicalBy(compare)),
    ...(provider === 'i' ? fullCase(language) : simpleCase(language)),
  }
}

const IGNORED = /[\p{P}\p{Sm}\p{Sk}\p{So}\s]/u
const EVERY_IGNORED = new RegExp(IGNORED, 'gu')
const EVERY_SIGN = /[\p{P}\p{Sm}\p{Sk}\p{So}]/gu

/**
 * The C library's order (glibc's iso14651_t1): ICU's, but blanks, punctuation and signs count only between what is alike
 * without them. Spanish counts its blanks, Turkish puts capitals first.
 */
function systemOrder(language: string, options: Intl.CollatorOptions): (a: string, b: string) => number {
  const { compare } = new Intl.Collator(
    orRoot(language),
    /^(tr|az)\b/.test(language) ? { ...options, caseFirst: 'upper' } : options,
  )
  const ignored = /^es\b/.test(language) ? EVERY_SIGN : EVERY_IGNORED
  const bare = (s: string): string => (IGNORED.test(s) ? s.replace(ignored, '') : s)
  return (a, b) => compare(bare(a), bare(b)) || compareSigns(a, b)
}

/** Strings of the same letters: a sign comes before a letter, and signs go by their code points. */
function compareSigns(a: string, b: string): number {
  const [x, y] = [charactersOf(a), charactersOf(b)]
  const at = x.findIndex((c, i) => c !== y[i])
  if (at < 0 || at >= y.length) return x.length - y.length
  const [c, d] = [x[at]!, y[at]!]
  const order = Number(IGNORED.test(d)) - Number(IGNORED.test(c))
  return order || compareText(c, d)
}

/** The first string seen of each that are equal, found by halving a sorted list: exact without sort keys. */
function canonicalBy(compare: (a: string, b: string) => number): (s: string) => string {
  const known = new Map<string, string>()
  // In order, and in blocks: a new form moves only those of its own block.
  const blocks: string[][] = [[]]
  return (s) => {
    const before = known.get(s)
    if (before !== undefined) return before
    const block = leading(blocks.length - 1, (i) => compare(blocks[i]!.at(-1)!, s) < 0)
    const forms = blocks[block]!
    const at = leading(forms.length, (i) => compare(forms[i]!, s) < 0)
    const form = at < forms.length && compare(forms[at]!, s) === 0 ? forms[at]! : s
    if (form === s) forms.splice(at, 0, s)
    if (forms.length > BLOCK_FORMS_MAX) blocks.splice(block + 1, 0, forms.splice(BLOCK_FORMS_MAX / 2))
    known.set(s, form)
    return form
  }
}
const BLOCK_FORMS_MAX = 512

/** How many of the places below `count` pass a test that holds up to one of them. */
function leading(count: number, test: (at: number) => boolean): number {
  let [low, high] = [0, count]
  while (low < high) {
    const middle = (low + high) >> 1
    if (test(middle)) low = middle + 1
    else high = middle
  }
  return low
}

/** Letters of two, whose capital at a word's beginning is half small. */
const TITLED: Readonly<Record<string, string>> = { Ǆ: 'ǅ', Ǉ: 'ǈ', Ǌ: 'ǋ', Ǳ: 'ǲ' }

type CaseMapping = Pick<Collator, 'upper' | 'lower' | 'initcap'>

/** ICU's: ß becomes SS, and words are the language's. */
function fullCase(language: string): CaseMapping {
  const words = new Intl.Segmenter(language, { granularity: 'word' })
  const capital = (word: string): string => {
    const first = String.fromCodePoint(word.codePointAt(0)!)
    const titled = TITLED[first.toUpperCase()]
    if (titled !== undefined) return titled + word.slice(first.length).toLocaleLowerCase(language)
    const [large = '', ...more] = first.toLocaleUpperCase(language)
    return large + more.join('').toLocaleLowerCase(language) + word.slice(first.length).toLocaleLowerCase(language)
  }
  return {
    upper: (s) => s.toLocaleUpperCase(language),
    lower: (s) => s.toLocaleLowerCase(language),
    // Each segment costs as much as its whole text is long, so the text is cut at blanks first.
    initcap: (s) =>
      s.replace(/[ \n]*[^ \n]*/g, (part) =>
        Array.from(words.segment(part), ({ segment }) => capital(segment)).join(''),
      ),
  }
}

/** The C library's: one character becomes one. Only Turkish and its kin differ from the others. */
function simpleCase(language: string): CaseMapping {
  if (!/^(tr|az)\b/.test(language)) return { upper, lower, initcap }
  const turkishUpper = (s: string): string => upper(s.replaceAll('i', 'İ'))
  const turkishLower = (s: string): string => lower(s.replaceAll('I', 'ı').replaceAll('İ', 'i'))
  return {
    upper: turkishUpper,
    lower: turkishLower,
    initcap: (s) => turkishLower(s).replace(/[\p{L}\p{N}]+/gu, (word) => word.replace(/^./su, turkishUpper)),
  }
}

// ── Functions under a collation ──────────────────────────────────────────────────────────────────────────────────

type Order = (a: string, b: string) => number
type Maker = (order: Order, collator: Collator) => FunctionBody

const test =
  (holds: (order: number) => boolean): Maker =>
  (order) =>
    scalar((a: string, b: string) => holds(order(a, b)))
const comparisons = {
  eq: test((order) => order === 0),
  ne: test((order) => order !== 0),
  lt: test((order) => order < 0),
  le: test((order) => order <= 0),
  gt: test((order) => order > 0),
  ge: test((order) => order >= 0),
}
const comparison: Maker = (order) => scalar(order)
const larger: Maker = (order) => scalar((a: string, b: string) => (order(a, b) > 0 ? a : b))
const smaller: Maker = (order) => scalar((a: string, b: string) => (order(a, b) < 0 ? a : b))
/** Patterns go by characters, which such a collation does not tell apart. */
const refusal = (what: string): FunctionBody =>
  scalar(() => {
    throw sqlError('0A000', `nondeterministic collations are not supported for ${what}`)
  })
const refused =
  (what: string): Maker =>
  () =>
    refusal(what)

/** ILIKE is LIKE of small letters, the language's own. */
const alike =
  (wanted: boolean): Maker =>
  (_, { lower, isDeterministic }) =>
    isDeterministic
      ? scalar((s: string, pattern: string) => like(lower(s), lower(pattern)) === wanted)
      : refusal('ILIKE')
/** Names compare with names and with text. */
function ofNames(...operators: readonly (keyof typeof comparisons)[]): Record<string, Maker> {
  const all: Record<string, Maker> = {}
  for (const each of operators)
    for (const name of [`name${each}`, `name${each}text`, `text${each}name`]) all[name] = comparisons[each]
  return all
}

const ORDERED: Readonly<Record<string, Maker>> = {
  text_lt: comparisons.lt,
  text_le: comparisons.le,
  text_gt: comparisons.gt,
  text_ge: comparisons.ge,
  bttextcmp: comparison,
  text_larger: larger,
  text_smaller: smaller,
  bpcharlt: comparisons.lt,
  bpcharle: comparisons.le,
  bpchargt: comparisons.gt,
  bpcharge: comparisons.ge,
  bpcharcmp: comparison,
  bpchar_larger: larger,
  bpchar_smaller: smaller,
  ...ofNames('lt', 'le', 'gt', 'ge'),
  btnamecmp: comparison,
  btnametextcmp: comparison,
  bttextnamecmp: comparison,
  texticlike: alike(true),
  texticnlike: alike(false),
  nameiclike: alike(true),
  nameicnlike: alike(false),
  upper: (_, collator) => scalar(collator.upper),
  lower: (_, collator) => scalar(collator.lower),
  initcap: (_, collator) => scalar(collator.initcap),
}
const SEARCHES =
  'textpos replace_text split_part text_starts_with text_to_array text_to_array_null text_to_table text_to_table_null'.split(
    ' ',
  )
/** What a deterministic collation leaves as it is. */
const LOOSE: Readonly<Record<string, Maker>> = {
  texteq: comparisons.eq,
  textne: comparisons.ne,
  bpchareq: comparisons.eq,
  bpcharne: comparisons.ne,
  ...ofNames('eq', 'ne'),
  textlike: refused('LIKE'),
  textnlike: refused('LIKE'),
  bpcharlike: refused('LIKE'),
  bpcharnlike: refused('LIKE'),
  textregexeq: refused('regular expressions'),
  textregexne: refused('regular expressions'),
  texticregexeq: refused('regular expressions'),
  texticregexne: refused('regular expressions'),
  textregexsubstr: refused('regular expressions'),
  ...Object.fromEntries(SEARCHES.map((name) => [name, refused('substring searches')])),
}

/** Whether a function, by its body's name, asks for a collation at all. */
export const asksForCollation = (source: string): boolean =>
  Object.hasOwn(ORDERED, source) || Object.hasOwn(LOOSE, source)

/** The body of such a function under a collation; undefined: its own. */
export function collatedBody(source: string, collator: Collator): FunctionBody | undefined {
  const make = Object.hasOwn(ORDERED, source) ? ORDERED[source] : collator.isDeterministic ? undefined : LOOSE[source]
  if (make === undefined) return undefined
  const order: Order = source.startsWith('bpchar')
    ? (a, b) => collator.compare(trimBlanks(a), trimBlanks(b))
    : collator.compare
  return make(order, collator)
}
