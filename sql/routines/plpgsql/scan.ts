/**
 * The text of a PL/pgSQL body as tokens, each with its place. What stands between them (blanks, comments) is left out; the SQL
 * inside is taken from the text itself, from one token to another, so that errors show what was written.
 *
 *     x := a + 1;     word x · operator := · word a · operator + · number 1 · operator ;
 */
import { sqlError } from '../../types/error.ts'
import { coerceName, foldName } from '../../types/text/string-types.ts'

export interface Token {
  readonly kind: 'word' | 'quoted' | 'string' | 'number' | 'parameter' | 'operator' | 'end'
  /** A word in lower case, a quoted name and a string without their quotes, anything else as it stands. */
  readonly text: string
  readonly start: number
  readonly end: number
}

const BLANK = /(?:\s+|--[^\n\r]*)+/y
const WORD = /[A-Za-z_\u0080-\uffff][\w$\u0080-\uffff]*/y
const QUOTED = /"((?:[^"]|"")*)"/y
const PLAIN_STRING = /'((?:[^']|'')*)'/y
const ESCAPED_STRING = /[eE]'((?:[^'\\]|''|\\[\s\S])*)'/y
const PREFIXED_STRING = /(?:[uU]&|[bBxXnN])'((?:[^']|'')*)'/y
/** A string goes on in the next one when a line ends between them. */
const CONTINUATION = /(?:[ \t\f]|--[^\n\r]*(?=[\n\r]))*[\n\r](?:\s|--[^\n\r]*[\n\r])*(?=')/y
const ESCAPED_REST = /'((?:[^'\\]|''|\\[\s\S])*)'/y
const DOLLAR_QUOTE = /\$(?:[A-Za-z_\u0080-\uffff][\w\u0080-\uffff]*)?\$/y
const PARAMETER = /\$\d+/y
/** Two points after a number are a range. */
const NUMBER = /(?:\d+(?:\.(?!\.)\d*)?|\.\d+)(?:[eE][+-]?\d+)?/y
const OPERATOR = /:=|::|\.\.|=>|<<|>>|<=|>=|<>|!=|[-+*/<>=~!@#%^&|`?;,()[\].:$]/y

export function scan(text: string): Token[] {
  const tokens: Token[] = []
  let at = 0
  const match = (pattern: RegExp): RegExpExecArray | null => {
    pattern.lastIndex = at
    return pattern.exec(text)
  }
  const push = (kind: Token['kind'], shown: string, length: number): void => {
    tokens.push({ kind, text: shown, start: at, end: at + length })
    at += length
  }
  for (;;) {
    const blank = match(BLANK)
    if (blank !== null) at += blank[0].length
    if (text.startsWith('/*', at)) {
      at = endOfComment(text, at)
      continue
    }
    if (at >= text.length) break
    const string = match(ESCAPED_STRING) ?? match(PREFIXED_STRING) ?? match(PLAIN_STRING)
    if (string !== null) {
      const { value, end } = wholeString(text, string)
      push('string', value, end - at)
      continue
    }
    const word = match(WORD)
    if (word !== null) {
      push('word', coerceName(foldName(word[0])), word[0].length)
      continue
    }
    const quoted = match(QUOTED)
    if (quoted !== null) {
      push('quoted', coerceName(quoted[1]!.replaceAll('""', '"')), quoted[0].length)
      continue
    }
    const dollar = match(DOLLAR_QUOTE)
    if (dollar !== null) {
      const from = at + dollar[0].length
      const to = text.indexOf(dollar[0], from)
      if (to < 0) throw unfinished('unterminated dollar-quoted string', text, at)
      push('string', text.slice(from, to), to + dollar[0].length - at)
      continue
    }
    const number = match(NUMBER)
    const other = number ?? match(PARAMETER) ?? match(OPERATOR)
    if (other === null) {
      const what = text[at] === "'" ? 'unterminated quoted string' : 'unterminated quoted identifier'
      throw text[at] === "'" || text[at] === '"'
        ? unfinished(what, text, at)
        : sqlError('42601', `syntax error at or near "${text[at]}"`, { position: at + 1 })
    }
    push(number !== null ? 'number' : /^\$\d/.test(other[0]) ? 'parameter' : 'operator', other[0], other[0].length)
  }
  tokens.push({ kind: 'end', text: '', start: text.length, end: text.length })
  return tokens
}

/** A string with the parts that continue it, and where the last one ends. */
function wholeString(text: string, first: RegExpExecArray): { readonly value: string; readonly end: number } {
  const isEscaped = /^[eE]/.test(first[0])
  const rest = isEscaped ? ESCAPED_REST : PLAIN_STRING
  let value = ''
  let end = first.index
  for (let part: RegExpExecArray | null = first; part !== null;) {
    value += isEscaped ? unescaped(part[1]!) : part[1]!.replaceAll("''", "'")
    CONTINUATION.lastIndex = end = part.index + part[0].length
    if (!CONTINUATION.test(text)) break
    rest.lastIndex = CONTINUATION.lastIndex
    part = rest.exec(text)
  }
  return { value, end }
}

const unfinished = (what: string, text: string, at: number) =>
  sqlError('42601', `${what} at or near "${text.slice(at)}"`, { position: at + 1 })

/** Comments nest. */
function endOfComment(text: string, start: number): number {
  const mark = /\/\*|\*\//g
  mark.lastIndex = start
  let depth = 0
  for (let found = mark.exec(text); found !== null; found = mark.exec(text)) {
    depth += found[0] === '/*' ? 1 : -1
    if (depth === 0) return mark.lastIndex
  }
  throw unfinished('unterminated /* comment', text, start)
}

const LETTERS: Readonly<Record<string, string>> = { n: '\n', t: '\t', r: '\r', b: '\b', f: '\f' }
const unescaped = (text: string): string =>
  text.replaceAll(
    /''|\\(?:u([0-9a-fA-F]{4})|U([0-9a-fA-F]{8})|x([0-9a-fA-F]{1,2})|([0-7]{1,3})|([\s\S]))/g,
    (all, short?: string, long?: string, hex?: string, octal?: string, letter?: string) => {
      if (all === "''") return "'"
      if (letter !== undefined) return LETTERS[letter] ?? letter
      return String.fromCodePoint(Number.parseInt((short ?? long ?? hex ?? octal)!, octal === undefined ? 16 : 8))
    },
  )

/** The line of a place, from 1. */
export function lineOf(text: string, at: number): number {
  let line = 1
  for (let next = text.indexOf('\n'); next >= 0 && next < at; next = text.indexOf('\n', next + 1)) line++
  return line
}
