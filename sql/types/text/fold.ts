/**
 * One spelling for all strings that a nondeterministic collation calls equal: what its indexes store.
 *
 *     'Müller', 'MÜLLER'  →  'mu¨ller' where case does not count,  'muller' where accents do not either
 *
 * Sort keys would change with every release of ICU. A spelling is plain text, and changes only when ICU changes its mind on whether
 * the letters in it are equal. It is made letter by letter, after those that take their sound from a neighbour are written out, and the
 * collator is asked whether it still equals the string: different strings never share one. Spellings are stored, so neither the steps
 * here nor the list of letters may change within a version.
 */
import { sqlError } from '../error.ts'

type Compare = (a: string, b: string) => number

/** A character with the marks on it. Catalan's dot after l is one. */
const LETTER = /[lL]\u00b7\p{M}*|\P{M}\p{M}*|\p{M}+/gsu
const ASCII = /^[\0-\x7f]*$/
/** Counts for nothing, but keeps two letters from being read as one: Czech ch, Danish aa. */
const APART = '\u034f'
/** Of đ, ł and ø, which Unicode does not take apart. */
const STROKES = ['\u0335', '\u0338']
/** Yiddish and Armenian letters that may count as two, which Unicode does not say. */
const LIGATURES: ReadonlyMap<string, string> = new Map([
  ['\u05f0', '\u05d5\u05d5'],
  ['\u05f1', '\u05d5\u05d9'],
  ['\u05f2', '\u05d9\u05d9'],
  ['\u0587', '\u0565\u057e'],
])
const LEADING_ZEROS = /(?<!\d)0+(?=\d)/g
/** Longer heaps of marks are no letters of any language. */
const LETTER_MAX = 16
/** So many letters after one may be read together with it: ddzs. */
const UNIT_REACH = 3
const REMEMBERED_MAX = 20_000
/** Of a string whose letters have to be kept apart, which takes a comparison of all before each. */
const JOINED_MAX = 8192

/**
 * An index keeps the version that it was built by. 1 reads each byte of the letters in `patternsOf` as a character, as earlier releases
 * did by mistake: it misses some equal strings in Thai, Lao and Japanese, and sets signs like £ and ° apart.
 */
export type FoldVersion = 1 | 2

type Patterns = Readonly<Record<'turned' | 'leadingVowel' | 'echo' | 'lastKana', RegExp>>

/** Version 1 depends on which letters are escaped here. */
function patternsOf(version: FoldVersion): Patterns {
  const pattern = (source: string, flags = ''): RegExp =>
    new RegExp(version === 1 ? String.fromCharCode(...new TextEncoder().encode(source)) : source, flags)
  return {
    // Thai and Lao: am in two parts, and a vowel that is written before its consonant but read after it.
    turned: pattern('\\u0e4d\\u0e32|\\u0ecd\\u0eb2|[เ-ไ][ก-ฮ]|[ເ-ໄ][ກ-ຮໜ-ໟ]', 'g'),
    leadingVowel: pattern('[เ-ไເ-ໄ]', 'g'),
    // Japanese: the signs that lengthen or repeat the kana before them.
    echo: pattern('[ーｰ]|[ゝヽ]\\u3099?', 'g'),
    lastKana: pattern('[ぁ-ゖァ-ヺㇰ-ㇿｦ-ｯｱ-ﾝ](?=[^ぁ-ゖァ-ヺㇰ-ㇿｦ-ｯｱ-ﾝ]*$)'),
  }
}

const WHOLE_AM: Readonly<Record<string, string>> = { '\u0e4d\u0e32': '\u0e33', '\u0ecd\u0eb2': '\u0eb3' }
/** So many characters before a sign that lengthens or repeats may count. */
const ECHO_REACH = 4
/** Hungarian: letters of two and three characters, and their doubles, of which only the first character is written twice. */
const DIGRAPH = /ccs|ddzs?|ggy|lly|nny|ssz|tty|zzs|cs|dzs?|sz|zs/g
const DOUBLED = /^(.)\1/

/** The languages whose rules the steps here follow (test/types/fold.test.ts). Others may be added. */
export const SPELLED_LANGUAGES: readonly string[] =
  'und af az be bg bs ca cs cy da de el en eo es et eu fi fo fr ga gl he hi hr hu hy id is it ja ka kk lb lt lv mk ms mt nb nl nn no pl pt ro ru sk sl sq sr sv sw tr uk vi zh'.split(
    ' ',
  )
const SPELLED_VARIANTS = /^(standard|phonebk|trad|pinyin|stroke)$/

/** Whether equal strings get one spelling under a locale. Not so in Korean, where a Chinese character equals its sound. */
export function isSpelled(tag: string): boolean {
  const [locale = '', variant = 'standard'] = tag.toLowerCase().split('-u-co-')
  return SPELLED_LANGUAGES.includes(locale.split('-')[0]!) && SPELLED_VARIANTS.test(variant)
}

/** Characters that others are spelled with, the first that is equal: Latin, Greek, Cyrillic, Hebrew, Arabic, Indic and Thai, jamo, punctuation, kana. */
const BLOCKS = [
  [0xa0, 0x6ff],
  [0x900, 0xeff],
  [0x10a0, 0x11ff],
  [0x2000, 0x206f],
  [0x3000, 0x30ff],
] as const

const span = (first: number, last: number): string[] =>
  Array.from({ length: last - first + 1 }, (_, i) => String.fromCharCode(first + i))

/** Throws 54000 for a long string that cannot be spelled letter by letter. */
export function folder(compare: Compare, version: FoldVersion): (s: string) => string {
  const patterns = patternsOf(version)
  const alone = speller(compare)
  const spell = (letter: string): string => alone(letter).replace(patterns.leadingVowel, `$&${APART}`)
  const ascii = span(0, 0x7f).map(spell)
  const isNumeric = compare('01', '1') === 0
  const hasDoubles = compare('ssz', 'szsz') === 0
  const byLetters = (s: string): string => {
    let text = ''
    if (ASCII.test(s)) for (let i = 0; i < s.length; i++) text += ascii[s.charCodeAt(i)]!
    else for (const [letter] of s.normalize('NFD').matchAll(LETTER)) text += spell(letter)
    return text === s || compare(text, s) === 0 ? text : joinedWithCare(s, spell, compare)
  }
  const rewritten = (s: string, other: string): string => (other === s || compare(other, s) === 0 ? other : s)
  return (s) => {
    let text = byLetters(ASCII.test(s) ? s : rewritten(s, writtenOut(s.normalize('NFD'), compare, patterns)))
    if (hasDoubles) text = byLetters(rewritten(text, text.replace(DIGRAPH, undoubled)))
    if (!isNumeric) return text
    const shorter = text.replace(LEADING_ZEROS, '')
    return compare(shorter, text) === 0 ? shorter : text
  }
}

const undoubled = (letter: string): string => (DOUBLED.test(letter) ? (APART + letter.slice(1)).repeat(2) : letter)

/** The string with letters that stand for themselves, in the order in which they are read. */
function writtenOut(s: string, compare: Compare, { turned, echo, lastKana }: Patterns): string {
  return s
    .replace(turned, (pair) => {
      const read = WHOLE_AM[pair] ?? APART + pair[1]! + pair[0]! + APART
      return compare(read, pair) === 0 ? read : pair
    })
    .replace(echo, (sign: string, at: number, whole: string) => {
      const before = whole.slice(Math.max(0, at - ECHO_REACH), at)
      const kana = lastKana.exec(before)?.[0] ?? ''
      const sounds = [sign, ...'あいうえおん', kana, `${kana}\u3099`, `${kana}\u309a`, `${kana}\u3099\u3099`]
      const sound = sounds.find((each) => compare(before + APART + each, before + sign) === 0)
      return sound === undefined ? sign : APART + sound
    })
}

/** Where the spellings of neighbours would read otherwise than they do themselves. */
function joinedWithCare(s: string, spell: (letter: string) => string, compare: Compare): string {
  if (s.length > JOINED_MAX)
    throw sqlError('54000', `a string of ${s.length} characters is too long for an index by this collation`)
  let [read, text] = ['', '']
  for (const unit of unitsOf(s, compare)) {
    read += unit
    const spelled = spell(unit)
    text = [text + spelled, text + APART + spelled].find((each) => compare(each, read) === 0) ?? read
  }
  return compare(text, s) === 0 ? text : s
}

/** The letters of a string, those together that are read as one. */
function unitsOf(s: string, compare: Compare): string[] {
  const letters = s.normalize('NFD').match(LETTER) ?? []
  const units = ['']
  letters.forEach((letter, i) => {
    const [last, next] = [units.at(-1)!, letters.slice(i, i + UNIT_REACH).join('')]
    if (compare(last + APART + next, last + next) === 0) units.push(letter)
    else units[units.length - 1] += letter
  })
  return units
}

/** Spells one letter: as nothing, in Latin letters, part by part, or as the first character that is equal. */
function speller(compare: Compare): (letter: string) => string {
  const letters = [...span(0x61, 0x7a), ...span(0x41, 0x5a)]
  const singles = ['', ...letters, ...span(0x20, 0x7e)]
  const single = finder(compare, () => singles)
  const pair = finder(compare, () => letters.flatMap((a) => [...letters, ...STROKES].map((b) => a + b)))
  const character = finder(compare, () => BLOCKS.flatMap(([first, last]) => span(first, last)))
  const known = new Map<string, string>()

  const find = (letter: string): string => {
    const plain = single(letter) ?? (letter.length === 1 && ASCII.test(letter) ? letter : pair(letter))
    if (plain !== undefined) return plain
    const isSame = (other: string): boolean => compare(other, letter) === 0
    // The first mark may make another letter of it, as in й.
    const [last = '', ...before] = [...letter].reverse()
    const shorter =
      before.length > 1 && letter.length < LETTER_MAX ? spell(before.reverse().join('')) + spell(last) : undefined
    if (shorter !== undefined && isSame(shorter)) return shorter
    const small = letter.toUpperCase().toLowerCase()
    const two = [...LIGATURES].reduce((text, [one, both]) => text.replace(one, both), letter)
    for (const form of [
      ...(two === letter ? [] : [two]),
      small.normalize('NFKD').toLowerCase(),
      letter.normalize('NFKD'),
      small,
      letter,
    ]) {
      const whole = form.match(LETTER)!
      const parts = whole.length > 1 ? whole : [...form]
      if ((form === letter && parts.length === 1) || !isSame(form)) continue
      const spelled = parts.length === 1 ? (single(form) ?? character(form) ?? form) : parts.map(spell).join('')
      if (isSame(spelled)) return spelled
    }
    return character(letter) ?? (isSame(small) ? small : letter)
  }
  const spell = (letter: string): string => {
    let found = known.get(letter)
    if (found !== undefined) return found
    found = find(letter)
    if (known.size >= REMEMBERED_MAX) known.clear()
    if (letter.length < LETTER_MAX) known.set(letter, found)
    return found
  }
  return spell
}

/** Finds the first of a list that equals a string. The list is made and sorted when it is first needed. */
function finder(compare: Compare, list: () => readonly string[]): (s: string) => string | undefined {
  let sorted: readonly string[] | undefined
  return (s) => {
    sorted ??= [...list()].sort(compare)
    let [low, high] = [0, sorted.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if (compare(sorted[middle]!, s) < 0) low = middle + 1
      else high = middle
    }
    return low < sorted.length && compare(sorted[low]!, s) === 0 ? sorted[low] : undefined
  }
}
