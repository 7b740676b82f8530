/**
 * Which of a client's statements a door runs. A request is a transaction, so its statements may not begin or end one; and COPY
 * needs a conversation that a request does not have.
 */
import { notSupported, sqlError } from '../../sql/types/error.ts'

const OF_TRANSACTIONS: ReadonlySet<string> = new Set(['begin', 'start', 'commit', 'end', 'rollback', 'abort'])
const WORD = /[a-z]+/iy
const REST_OF_LINE = /[^\n\r]*/y

/** Throws 0A000, and 22021 for half a surrogate pair. */
export function checkStatement(sql: string): void {
  const [first, second] = firstWords(wellFormed(sql))
  if (first === 'copy')
    throw notSupported('COPY through this door', { hint: 'Stream a SELECT, or use a PostgreSQL client.' })
  if (OF_TRANSACTIONS.has(first ?? '') || (first === 'prepare' && second === 'transaction'))
    throw notSupported(`${first!.toUpperCase()} through this door`, {
      hint: 'A request is one transaction; POST /v1/transaction and gRPC’s Execute take several statements.',
    })
}

/** UTF-8 has no way to write it, and would put another character in its place. */
export function wellFormed(text: string): string {
  if (!/[\ud800-\udfff]/.test(text) || !/\p{Surrogate}/u.test(text)) return text
  throw sqlError('22021', 'a text has half of a Unicode surrogate pair')
}

/** Two at most, past white space, semicolons and comments, which nest. */
function firstWords(sql: string): readonly string[] {
  const words: string[] = []
  for (let at = 0, depth = 0; at < sql.length && words.length < 2;) {
    if (sql.startsWith('/*', at) || (depth > 0 && sql.startsWith('*/', at))) {
      depth += sql[at] === '/' ? 1 : -1
      at += 2
    } else if (depth > 0 || sql[at]! <= ' ' || sql[at] === ';') at++
    else {
      const pattern = sql.startsWith('--', at) ? REST_OF_LINE : WORD
      pattern.lastIndex = at
      const found = pattern.exec(sql)?.[0]
      if (found === undefined) break
      if (pattern === WORD) words.push(found.toLowerCase())
      at += found.length
    }
  }
  return words
}
