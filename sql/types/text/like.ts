/**
 * LIKE: a pattern is compiled once into a matcher and kept. Common shapes become string methods; the others are runs of
 * characters and `_` between `%`s, each found at its leftmost place after the one before, which needs no backtracking.
 * Source: PostgreSQL manual, "LIKE".
 */

import { lookUp, passNode } from '../deadline.ts'
import { sqlError } from '../error.ts'
import { type FunctionTable, scalar } from '../function.ts'
import { lower } from './case.ts'
import { hasSeveralCharacters, widthAt } from './chars.ts'
import { findText, SHORT_PART_MAX } from './find.ts'
import { doubled, Pieces, STRING_MAX } from './long.ts'
import { type Sought, storedLike } from './stored-like.ts'

type Matcher = (s: string) => boolean

/** One place of a run: a UTF-16 unit, or undefined for `_`. */
type Run = readonly (string | undefined)[]

const CACHE_MAX = 512
/** Characters, at most, before a match looks up. */
const COMPARED_MAX = 1 << 18

/** Remembers what was compiled, forgetting the oldest. */
export function remember<T>(compile: (key: string) => T): (key: string) => T {
  const cache = new Map<string, T>()
  let lastKey: string | undefined
  let last: T
  return (key) => {
    if (key === lastKey) return last
    let made = cache.get(key)
    if (made === undefined) {
      made = compile(key)
      if (cache.size >= CACHE_MAX) cache.delete(cache.keys().next().value!)
      cache.set(key, made)
    }
    lastKey = key
    last = made
    return made
  }
}

/**
 * The runs between the pattern's %s: 'a%_b' is [a] [_ b]. A pattern without % is one run; one that ends with the escape
 * character gives undefined.
 */
function runsOf(pattern: string): Run[] | undefined {
  const runs: (string | undefined)[][] = [[]]
  for (let i = 0; i < pattern.length; i++) {
    passNode()
    const c = pattern[i]!
    if (c === '%') runs.push([])
    else if (c === '_') runs.at(-1)!.push(undefined)
    else if (c === '\\') {
      if (++i === pattern.length) return undefined
      runs.at(-1)!.push(pattern[i])
    } else runs.at(-1)!.push(c)
  }
  return runs
}

const literal = (run: Run): string | undefined => (run.includes(undefined) ? undefined : run.join(''))

/** Where the run ends if it matches from there on; else -1. */
function endOf(run: Run, s: string, from: number): number {
  let at = from
  for (let i = 0; i < run.length; i++) {
    if (at >= s.length) return -1
    if (run[i] === undefined) at += widthAt(s, at)
    else if (run[i] !== s[at++]) return -1
  }
  return at
}

function general(runs: readonly Run[]): Matcher {
  const first = runs[0]!
  const last = runs.at(-1)!
  const middle = runs.slice(1, -1).filter((run) => run.length > 0)
  const least = runs.reduce((sum, run) => sum + run.length, 0)
  return (s) => {
    if (s.length < least) return false
    let at = endOf(first, s, 0)
    if (at < 0 || runs.length === 1) return at === s.length
    let end = s.length
    for (let i = last.length - 1; i >= 0; i--) {
      if (last[i] === undefined) end -= widthAt(s, end - 1)
      else if (last[i] !== s[--end]) return false
    }
    if (end < at) return false
    let compared = 0
    for (const run of middle) {
      let after = -1
      for (; after < 0 && at + run.length <= end; at += widthAt(s, at)) {
        after = endOf(run, s, at)
        compared += run.length
        if (compared < COMPARED_MAX) continue
        compared = 0
        lookUp()
      }
      if (after < 0 || after > end) return false
      at = after
    }
    return true
  }
}

/** It is an error only for a text that matches up to the escape and goes on behind it. */
function failsAtEscape(pattern: string): Matcher {
  const reaches = compile(`${pattern.slice(0, -1)}_%`)
  return (s) => {
    if (reaches(s)) throw sqlError('22025', 'LIKE pattern must not end with escape character')
    return false
  }
}

function compile(pattern: string): Matcher {
  const runs = runsOf(pattern)
  if (runs === undefined) return failsAtEscape(pattern)
  const texts = runs.map(literal)
  const [first, second, third] = texts
  if (texts.length === 1 && first !== undefined) return (s) => s === first
  if (texts.length === 2 && first !== undefined && second !== undefined) {
    if (second === '') return first === '' ? () => true : (s) => s.startsWith(first)
    if (first === '') return (s) => s.endsWith(second)
    return (s) => s.length >= first.length + second.length && s.startsWith(first) && s.endsWith(second)
  }
  if (texts.length === 3 && first === '' && third === '' && second !== undefined) return (s) => findText(s, second) >= 0
  return general(runs)
}

/** Shorter runs are found in too many places to leave rows out. */
const SOUGHT_LENGTH_MIN = 3

function soughtOf(pattern: string): Sought | undefined {
  const runs = runsOf(pattern)
  if (runs === undefined) return undefined
  const [first, second, third] = runs.map(literal)
  const sought = (text: string, where: Sought['where'], isAll: boolean): Sought => ({
    bytes: Buffer.from(text),
    where,
    says: isAll || undefined,
  })
  if (first) return sought(first, 'start', runs.length === 2 && second === '')
  const longest = runs.map((run) => literal(run) ?? '').reduce((a, b) => (b.length > a.length ? b : a))
  if (longest.length < SOUGHT_LENGTH_MIN) return undefined
  const whole = sought(longest, 'anywhere', runs.length === 3 && first === '' && third === '')
  if (whole.bytes.length <= SHORT_PART_MAX) return whole
  return { bytes: whole.bytes.subarray(0, SHORT_PART_MAX), where: 'anywhere', says: undefined }
}

const likeMatcher = remember(compile)
const insensitiveMatcher = remember((pattern) => compile(lower(pattern)))

export const like = (s: string, pattern: string): boolean => likeMatcher(pattern)(s)
const ilike = (s: string, pattern: string): boolean => insensitiveMatcher(pattern)(lower(s))

const bytesText = (b: Uint8Array): string => Buffer.from(b.buffer, b.byteOffset, b.length).toString('latin1')

/** LIKE … ESCAPE: the pattern with backslash as its escape. */
function likeEscape(pattern: string, escapeText: string): string {
  if (escapeText === '') return doubled(pattern, '\\')
  if (hasSeveralCharacters(escapeText)) throw invalidEscape()
  if (escapeText === '\\') return pattern
  const out = new Pieces(STRING_MAX)
  let escaped = false
  for (const c of pattern) {
    if (c === escapeText && !escaped) {
      out.add('\\')
      escaped = true
    } else {
      out.add(c === '\\' && !escaped ? '\\\\' : c)
      escaped = false
    }
  }
  return out.text()
}

export const invalidEscape = () =>
  sqlError('22025', 'invalid escape string', { hint: 'Escape string must be empty or one character.' })

const [STORED_LIKE, STORED_NOT_LIKE] = storedLike(remember(soughtOf))
const likeJs = { js: (s: string, pattern: string) => `h.like(${s}, ${pattern})`, stored: STORED_LIKE }
const notLikeJs = { js: (s: string, pattern: string) => `!h.like(${s}, ${pattern})`, stored: STORED_NOT_LIKE }
const isLike = scalar(like, likeJs)
const isNotLike = scalar((s: string, pattern: string) => !like(s, pattern), notLikeJs)
const isIlike = scalar(ilike)
const isNotIlike = scalar((s: string, pattern: string) => !ilike(s, pattern))
const bytesLike = (s: Uint8Array, pattern: Uint8Array): boolean => like(bytesText(s), bytesText(pattern))

export const LIKE_FUNCTIONS: FunctionTable = {
  textlike: isLike,
  textnlike: isNotLike,
  namelike: isLike,
  namenlike: isNotLike,
  texticlike: isIlike,
  texticnlike: isNotIlike,
  nameiclike: isIlike,
  nameicnlike: isNotIlike,
  bytealike: scalar(bytesLike),
  byteanlike: scalar((s: Uint8Array, pattern: Uint8Array) => !bytesLike(s, pattern)),
  like_escape: scalar(likeEscape),
  like_escape_bytea: scalar(
    (pattern: Uint8Array, escapeText: Uint8Array) =>
      new Uint8Array(Buffer.from(likeEscape(bytesText(pattern), bytesText(escapeText)), 'latin1')),
  ),
}

export const LIKE_HELPERS = { like }
