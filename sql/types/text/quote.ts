/** Identifiers and literals as they must be written in SQL. Source: PostgreSQL manual, quote_ident and quote_literal. */

import { KEYWORDS_THAT_NEED_QUOTES } from './keywords.ts'
import { doubled } from './long.ts'

const PLAIN_IDENTIFIER = /^[a-z_][a-z0-9_]*$/

interface Quoting {
  /** quote_all_identifiers */
  readonly quotesAll: boolean
}
let present: Quoting = { quotesAll: false }
/** How the session quotes whose turn it is, as with deadlines: whoever begins or resumes its work sets it. Gives who did before. */
export function quoteAs(session: Quoting): Quoting {
  const before = present
  present = session
  return before
}

export const quotesAll = (): boolean => present.quotesAll

export const quoteIdent = (name: string): string => quoteName(name, present.quotesAll)

/** Whatever the session prefers. */
export const quoteName = (name: string, isAlways = false): string =>
  !isAlways && PLAIN_IDENTIFIER.test(name) && !KEYWORDS_THAT_NEED_QUOTES.has(name) ? name : `"${doubled(name, '"')}"`

export function quoteLiteral(text: string): string {
  const quoted = `'${doubled(text, "'")}'`
  return text.includes('\\') ? `E${doubled(quoted, '\\')}` : quoted
}
