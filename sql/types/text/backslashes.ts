/**
 * Backslashes in '…', which escape as in E'…' while standard_conforming_strings is off. Only the edge of the server knows of that: a
 * text that comes in is written anew so that it means the same under either setting, and definitions that go out get their backslashes
 * doubled. So the grammar, the caches and the catalog see one language.
 *
 *     in     'it\'s'    ──►   E'it\'s'
 *     out    'a\b'      ──►   'a\\b'
 *
 * Source: PostgreSQL manual, "String Constants with C-Style Escapes".
 */
import { sqlError } from '../error.ts'

export interface StringRules {
  /** standard_conforming_strings */
  readonly isStandard: boolean
  /** backslash_quote: a quote may be written \'. */
  readonly allowsEscapedQuote: boolean
}

/** What escape_string_warning says of a constant, for its first backslash. */
export interface Nonstandard {
  readonly message: string
  readonly hint: string
  /** In characters from 1, in the text as it was written. */
  readonly position: number
}

export interface Standardized {
  readonly text: string
  readonly nonstandard: readonly Nonstandard[]
  /** From a position in `text` to that in what was written. */
  positionAsWritten(position: number): number
}

/** Throws 22P06 for a \' that is not allowed, and 0A000 for U&'…' where strings are not standard. */
export function standardized(sql: string, { isStandard, allowsEscapedQuote }: StringRules): Standardized {
  const positionOf = positionsIn(sql)
  const nonstandard: Nonstandard[] = []
  const added: { readonly position: number; readonly length: number }[] = []
  let text = ''
  let end = 0
  for (const { prefix, from, escaped, hasEscapedQuote } of constantsIn(sql, isStandard)) {
    if (hasEscapedQuote && !allowsEscapedQuote)
      throw sqlError('22P06', "unsafe use of \\' in a string literal", {
        hint: "Use '' to write quotes in strings. \\' is insecure in client-only encodings.",
        position: positionOf(from - prefix.length),
      })
    if (prefix === 'u&' && !isStandard)
      throw sqlError('0A000', 'unsafe use of string constant with Unicode escapes', {
        detail: 'String constants with Unicode escapes cannot be used when standard_conforming_strings is off.',
        position: positionOf(from - prefix.length),
      })
    if (escaped === undefined || prefix === 'e') continue
    // N'…' is NCHAR '…', and an E must not become the end of the word before it.
    const mark = prefix === 'n' ? 'CHAR E' : IN_WORD.test(sql[from - 1] ?? '') ? ' E' : 'E'
    const position = positionOf(from)
    nonstandard.push({ ...(WARNINGS[escaped] ?? OTHER_WARNING), position })
    added.push({ position, length: mark.length })
    text += sql.slice(end, from) + mark
    end = from
  }
  const positionAsWritten = (position: number): number =>
    added.reduce((at, each) => (at > each.position ? Math.max(each.position, at - each.length) : at), position)
  return { text: text + sql.slice(end), nonstandard, positionAsWritten }
}

/** A text with standard strings, for a reader to whom backslashes escape. */
export function withBackslashesDoubled(sql: string): string {
  let text = ''
  let end = 0
  for (const { prefix, from, to } of constantsIn(sql, true)) {
    if (prefix !== '') continue
    text += sql.slice(end, from) + sql.slice(from, to).replaceAll('\\', '\\\\')
    end = to
  }
  return text + sql.slice(end)
}

type Warning = Omit<Nonstandard, 'position'>
const WARNINGS: Readonly<Record<string, Warning>> = {
  "'": {
    message: "nonstandard use of \\' in a string literal",
    hint: "Use '' to write quotes in strings, or use the escape string syntax (E'...').",
  },
  '\\': {
    message: 'nonstandard use of \\\\ in a string literal',
    hint: "Use the escape string syntax for backslashes, e.g., E'\\\\'.",
  },
}
const OTHER_WARNING: Warning = {
  message: 'nonstandard use of escape in a string literal',
  hint: "Use the escape string syntax for escapes, e.g., E'\\r\\n'.",
}

/** A string constant in quotes, with the parts that continue it on later lines. */
interface Constant {
  /** '', 'e', 'n', 'b', 'x' or 'u&'. */
  readonly prefix: string
  /** From its first quote to behind its last, or to the end of a text that lacks it. */
  readonly from: number
  readonly to: number
  /** What follows the first backslash that escapes. */
  readonly escaped: string | undefined
  readonly hasEscapedQuote: boolean
}

const IN_WORD = /[\w$\u0080-\uffff]/
/** What a quote may follow or hide in. Words are taken whole, for their last letter is no prefix and their dollars quote nothing. */
const OPENING =
  /(?<prefix>[enbx]|u&)?'|"|--[^\n\r]*|\/\*|\$(?:[a-z_\u0080-\uffff][\w\u0080-\uffff]*)?\$|[a-z_\u0080-\uffff][\w$\u0080-\uffff]*/gi
const QUOTE = /'/g
const QUOTE_OR_BACKSLASH = /['\\]/g
const COMMENT_EDGE = /\/\*|\*\//g
const CONTINUATION = /[ \t\f]*(?:--[^\n\r]*)?[\n\r](?:[ \t\n\r\f]|--[^\n\r]*[\n\r])*'/y

function* constantsIn(sql: string, isStandard: boolean): Generator<Constant> {
  for (let at = 0, found = next(OPENING, sql, at); found !== null; found = next(OPENING, sql, at)) {
    const [opening] = found
    at = found.index + opening.length
    if (opening.startsWith('--')) continue
    if (opening.endsWith("'")) {
      const prefix = found.groups!.prefix?.toLowerCase() ?? ''
      const escapes = prefix === 'e' || (!isStandard && (prefix === '' || prefix === 'n'))
      const constant = constantAt(sql, at - 1, prefix, escapes)
      at = constant.to
      yield constant
    } else if (opening === '/*') at = behindComment(sql, at)
    else if (opening === '"' || opening.startsWith('$')) {
      const closing = sql.indexOf(opening, at)
      at = closing < 0 ? sql.length : closing + opening.length
    }
  }
}

function constantAt(sql: string, from: number, prefix: string, escapes: boolean): Constant {
  let escaped: string | undefined
  let hasEscapedQuote = false
  for (let at = from + 1; ;) {
    const found = next(escapes ? QUOTE_OR_BACKSLASH : QUOTE, sql, at)
    if (found === null) return { prefix, from, to: sql.length, escaped, hasEscapedQuote }
    const following = sql[found.index + 1] ?? ''
    at = found.index + 2
    if (found[0] === '\\') {
      escaped ??= following
      hasEscapedQuote ||= following === "'"
    } else if (following !== "'") {
      const to = found.index + 1
      const continuation = next(CONTINUATION, sql, to)
      if (continuation === null) return { prefix, from, to, escaped, hasEscapedQuote }
      at = to + continuation[0].length
    }
  }
}

/** Comments nest. */
function behindComment(sql: string, inside: number): number {
  let at = inside
  for (let depth = 1; depth > 0;) {
    const edge = next(COMMENT_EDGE, sql, at)
    if (edge === null) return sql.length
    depth += edge[0] === '/*' ? 1 : -1
    at = edge.index + 2
  }
  return at
}

function next(pattern: RegExp, text: string, from: number): RegExpExecArray | null {
  pattern.lastIndex = from
  return pattern.exec(text)
}

/** From indexes, asked for in rising order, to positions: a pair of surrogates is one character. */
function positionsIn(text: string): (index: number) => number {
  let counted = 0
  let position = 1
  return (index) => {
    for (; counted < index; counted++) if ((text.charCodeAt(counted) & 0xfc00) !== 0xdc00) position++
    return position
  }
}
