/** Names of more than 63 bytes: the grammar cuts them, and whoever wrote them is told so each time they are read. */
import { coerceName, foldName } from '../types/text/string-types.ts'
import { tokensOf } from '../types/text/tokens.js'

/** Longer texts are loads: what they name has been named before. */
const TEXT_MAX = 100_000
/** What a text must hold to have such a name: a character is three bytes at most. */
const SUSPECT = /[\w$]{64}|"[^"]{64}/
const SUSPECT_BEYOND_ASCII = /[\w$\u0080-\uffff]{22}|"[^"]{22}/

export interface LongName {
  readonly name: string
  readonly kept: string
}

export function longNamesOf(sql: string): LongName[] {
  if (sql.length > TEXT_MAX || !(SUSPECT.test(sql) || (/[^\x00-\x7f]/.test(sql) && SUSPECT_BEYOND_ASCII.test(sql))))
    return []
  const found: LongName[] = []
  for (const { text, kind } of tokensOf(sql)) {
    const isQuoted = text.startsWith('"')
    if (kind !== 'word' && !isQuoted) continue
    const name = isQuoted ? text.slice(1, -1).replaceAll('""', '"') : foldName(text)
    const kept = coerceName(name)
    if (kept !== name) found.push({ name, kept })
  }
  return found
}
