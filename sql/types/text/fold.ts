/**
 * One spelling for all strings that a nondeterministic collation calls equal: what its indexes store.
 *
 *     'Müller', 'MÜLLER'  →  'mu¨ller' where case does not count,  'muller' where accents do not either
 *
 * Sort keys would change with every release of ICU. A spelling is plain text, and changes only when ICU changes its mind on whether
 * the letters in it are equal. It is made letter by letter, and the collator is asked whether it still equals the string: different
 * strings never share one. Spellings are stored, so neither the steps here nor the list of letters may ever change.
 */
import { sqlError } from '../error.ts'

type Compare = (a: string, b: string) => number

/** A character with the marks on it. */
const LETTER = /\P{M}\p{M}*|\p{M}+/gsu
const ASCII = /^[\0-\x7f]*$/
/** Counts for nothing, but keeps two letters from being read as one: Czech ch, Danish aa. */
const APART = '\u034f'
/** Of đ, ł and ø, which Unicode does not take apart. */
const STROKES = ['\u0335', '\u0338']
const LEADING_ZEROS = /(?<!\d)0+(?=\d)/g
/** Longer heaps of marks are no letters of any language. */
const LETTER_MAX = 16
const REMEMBERED_MAX = 20_000
/** Of a string whose letters have to be kept apart, which takes a comparison of all before each. */
const JOINED_MAX = 8192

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
export function folder(compare: Compare): (s: string) => string {
  const spell = speller(compare)
  const ascii = span(0, 0x7f).map(spell)
  const isNumeric = compare('01', '1') === 0
  return (s) => {
    let text = ''
    if (ASCII.test(s)) for (let i = 0; i < s.length; i++) text += ascii[s.charCodeAt(i)]!
    else for (const [letter] of s.normalize('NFD').matchAll(LETTER)) text += spell(letter)
    if (text !== s && compare(text, s) !== 0) text = joinedWithCare(s, spell, compare)
    if (!isNumeric) return text
    const shorter = text.replace(LEADING_ZEROS, '')
    return compare(shorter, text) === 0 ? shorter : text
  }
}

/** Where the spellings of neighbours would read otherwise than they do themselves. */
function joinedWithCare(s: string, spell: (letter: string) => string, compare: Compare): string {
  if (s.length > JOINED_MAX)
    throw sqlError('54000', `a string of ${s.length} characters is too long for an index by this collation`)
  let [read, text] = ['', '']
  for (const [letter] of s.normalize('NFD').matchAll(LETTER)) {
    read += letter
    const spelled = spell(letter)
    text = [text + spelled, text + APART + spelled].find((each) => compare(each, read) === 0) ?? read
  }
  return text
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
    const plain = single(letter) ?? (ASCII.test(letter) ? letter : pair(letter))
    if (plain !== undefined) return plain
    const isSame = (other: string): boolean => compare(other, letter) === 0
    // The first mark may make another letter of it, as in й.
    const [last = '', ...before] = [...letter].reverse()
    const shorter =
      before.length > 1 && letter.length < LETTER_MAX ? spell(before.reverse().join('')) + spell(last) : undefined
    if (shorter !== undefined && isSame(shorter)) return shorter
    const small = letter.toUpperCase().toLowerCase()
    for (const form of [small.normalize('NFKD').toLowerCase(), letter.normalize('NFKD'), small, letter]) {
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
