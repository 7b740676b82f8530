/**
 * The door to regular expressions: one compiled pattern per text and flags, kept.
 *
 *     text → tokens → expression and parts → automata, made as texts need them → matches
 *     regex-tokens.ts  regex-syntax.ts       regex-automaton.ts                  regex-engine.ts
 */
import { lookUp } from '../deadline.ts'
import { sqlError } from '../error.ts'
import { remember } from './like.ts'
import { Engine, type Match, Search } from './regex-engine.ts'
import { parseRegex } from './regex-syntax.ts'
import { ADVANCED, type RegexFlags, withFlag } from './regex-tokens.ts'

export type { Match }

export interface Regex {
  readonly groups: number
  test(s: string): boolean
  /** The leftmost match that begins at `from` or later; what is before `from` still counts as context. */
  find(s: string, from: number): Match | undefined
  search(s: string): Search
}

function compile(source: string, flags: RegexFlags): Regex {
  const engine = new Engine(parseRegex(source, flags))
  return {
    groups: engine.parsed.groups,
    test: (s) => engine.test(s),
    find: (s, from) => (from > s.length ? undefined : new Search(engine, s).find(from)),
    search: (s) => new Search(engine, s),
  }
}

/** The letters of a flags argument. `global` is set where `g` was given. */
export function parseFlags(letters: string): { readonly flags: RegexFlags; readonly global: boolean } {
  let flags = ADVANCED
  let global = false
  for (const letter of letters) {
    if (letter === 'g') {
      global = true
      continue
    }
    // PostgreSQL takes e for basic expressions here, whatever its manual says; (?e) in the pattern does mean extended.
    const next = withFlag(flags, letter === 'e' ? 'b' : letter)
    if (next === undefined) throw sqlError('22023', `invalid regular expression option: "${letter}"`)
    flags = next
  }
  return { flags, global }
}

/** The cache's key is the flags without g, a slash, and the pattern. */
const compiled = remember((key) => {
  const slash = key.indexOf('/')
  return compile(key.slice(slash + 1), parseFlags(key.slice(0, slash)).flags)
})

/** Most patterns come without flags: they are their own key. */
const compiledPlain = remember((pattern) => compile(pattern, ADVANCED))

export const regex = (pattern: string, flagLetters = ''): Regex =>
  flagLetters === '' || flagLetters === 'g'
    ? compiledPlain(pattern)
    : compiled(`${flagLetters.replaceAll('g', '')}/${pattern}`)

/** The place after an empty match: one character further. */
const nextCharacter = (s: string, at: number): number => at + ((s.charCodeAt(at) & 0xfc00) === 0xd800 ? 2 : 1)

/** All matches from a place on, one after the other; an empty match moves on by a character. */
export function* matches(re: Regex, s: string, from: number): Generator<Match> {
  if (from > s.length) return
  const search = re.search(s)
  let found = 0
  for (let at = from; at <= s.length;) {
    if ((++found & 255) === 0) lookUp()
    const match = search.find(at)
    if (match === undefined) return
    yield match
    at = match[1]! === match[0]! ? nextCharacter(s, match[1]!) : match[1]!
  }
}
