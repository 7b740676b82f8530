/**
 * Trigrams as PostgreSQL's pg_trgm counts them (manual, appendix F.35): of each word, in small letters, with two blanks before and
 * one behind it, every three characters that stand side by side.
 *
 *     'Two cats'    "  t" " tw" "two" "wo "   "  c" " ca" "cat" "ats" "ts "
 *
 * Each is three bytes: of ASCII characters as they are, else of the checksum of its UTF-8 bytes.
 */

import { passNode } from '../deadline.ts'
import { lower } from '../text/case.ts'
import { lexemeCrc } from '../tsearch/query-tree.ts'

/** Three bytes as a latin1 string. */
export type Trigram = string

const ASCII = /^[\0-\x7f]*$/
const WORD = /[\p{Alphabetic}\p{L}\p{Nd}]+/gu

function packed(three: string): Trigram {
  if (ASCII.test(three)) return three
  const crc = lexemeCrc(three)
  return String.fromCharCode(crc & 0xff, (crc >>> 8) & 0xff, (crc >>> 16) & 0xff)
}

function addTrigrams(padded: string, into: Trigram[]): void {
  if (ASCII.test(padded)) {
    for (let i = 0; i + 3 <= padded.length; i++) into.push(padded.slice(i, i + 3))
    return
  }
  const points = [...padded]
  for (let i = 0; i + 3 <= points.length; i++) into.push(packed(points.slice(i, i + 3).join('')))
}

/** In the order of the text, repeated ones too. `borders`: called with the first and last of each word. */
export function trigramsInOrder(text: string, borders?: (first: number, last: number) => void): Trigram[] {
  if (ASCII.test(text)) return asciiTrigrams(text, borders)
  const found: Trigram[] = []
  for (const word of text.match(WORD) ?? []) {
    const first = found.length
    addTrigrams(`  ${lower(word)} `, found)
    borders?.(first, found.length - 1)
  }
  return found
}

const ALPHABET = ' 0123456789abcdefghijklmnopqrstuvwxyz'
/** Of each ASCII character, its place in the alphabet; what parts words is a blank. */
const PLACES = Uint8Array.from({ length: 128 }, (_, code) =>
  Math.max(0, ALPHABET.indexOf(String.fromCharCode(code).toLowerCase())),
)
/** Each ASCII trigram is made once, and so hashed once. */
let made: (Trigram | undefined)[] | undefined

function asciiTrigrams(text: string, borders?: (first: number, last: number) => void): Trigram[] {
  const base = ALPHABET.length
  made ??= new Array<Trigram | undefined>(base ** 3)
  const found: Trigram[] = []
  for (let i = 0, a = 0, b = 0, first = 0; i <= text.length; i++) {
    const c = i < text.length ? PLACES[text.charCodeAt(i)]! : 0
    if (b === 0 && c === 0) continue
    found.push((made[(a * base + b) * base + c] ??= ALPHABET[a]! + ALPHABET[b]! + ALPHABET[c]!))
    a = c === 0 ? 0 : b
    b = c
    if (c !== 0) continue
    borders?.(first, found.length - 1)
    first = found.length
  }
  return found
}

export const trigramsOf = (text: string): ReadonlySet<Trigram> => new Set(trigramsInOrder(text))

/** Stands for any characters, or none. */
export const WILD = '\0'

/** What every text has that a pattern matches: characters, with WILD between those that need not stand side by side. */
export function trigramsOfPattern(pattern: string): ReadonlySet<Trigram> {
  const found: Trigram[] = []
  for (const match of pattern.matchAll(WORD)) {
    const end = match.index + match[0].length
    const before = pattern[match.index - 1] === WILD ? '' : '  '
    const behind = pattern[end] === WILD ? '' : ' '
    addTrigrams(before + lower(match[0]) + behind, found)
  }
  return new Set(found)
}

/** The share of all trigrams of both that both have. */
export function similarity(a: string, b: string): number {
  const [left, right] = [trigramsOf(a), trigramsOf(b)]
  let common = 0
  for (const each of left) if (right.has(each)) common++
  return share(common, left.size, right.size)
}

const share = (common: number, left: number, right: number): number =>
  common === 0 ? 0 : Math.fround(common / (left + right - common))

/**
 * The greatest similarity of `word` to a stretch of `text`; `strict`: to whole words of it. The stretch's end goes through the text
 * and its beginning follows as far as that makes the stretch more similar.
 */
export function wordSimilarity(word: string, text: string, strict: boolean): number {
  const wanted = trigramsOf(word)
  const begins = new Set<number>()
  const ends = new Set<number>()
  const trigrams = trigramsInOrder(text, (first, last) => {
    begins.add(first)
    ends.add(last)
  })
  const isEnd = (at: number): boolean => (strict ? ends.has(at) : wanted.has(trigrams[at]!))
  /** Where each trigram of the stretch stands last. */
  const last = new Map<Trigram, number>()
  let lowest = strict ? 0 : -1
  let size = 0
  let common = 0
  let best = 0
  for (let i = 0; i < trigrams.length; i++) {
    const trigram = trigrams[i]!
    if (lowest >= 0 || wanted.has(trigram)) {
      if (!last.has(trigram)) {
        size++
        if (wanted.has(trigram)) common++
      }
      last.set(trigram, i)
    }
    if (!isEnd(i)) continue
    passNode()
    if (lowest < 0) {
      lowest = i
      size = 1
    }
    let current = share(common, wanted.size, size)
    let [sizeLeft, commonLeft] = [size, common]
    const from = lowest
    for (let at = from; at <= i; at++) {
      if (!strict || begins.has(at)) {
        const shorter = share(commonLeft, wanted.size, sizeLeft)
        if (shorter > current) {
          current = shorter
          size = sizeLeft
          common = commonLeft
          lowest = at
        }
      }
      if (last.get(trigrams[at]!) !== at) continue
      sizeLeft--
      if (wanted.has(trigrams[at]!)) commonLeft--
    }
    best = Math.max(best, current)
    for (let at = from; at < lowest; at++) if (last.get(trigrams[at]!) === at) last.delete(trigrams[at]!)
  }
  return best
}
