/**
 * Numbers as PostgreSQL 15 reads them. libpg-query holds the grammar of a later version, which takes 1_000, 0x1F, 0o17 and
 * 0b101 for numbers; version 15 refuses them, as it refuses every number or parameter with letters directly behind it:
 *
 *     select 1_000      trailing junk after numeric literal at or near "1_000"
 *     select $1a        trailing junk after parameter at or near "$1a"
 */
import { tokensOf } from '../types/text/tokens.js'

/** What must be in a text before it is read by tokens: most statements stop here. */
const SUSPECT = /\d_\d|0[xXoObB]|\$\d+[A-Za-z_\u0080-\uffff]/

/** The first number or parameter with something directly behind it; see junk.d.ts. */
export function findJunk(sql) {
  if (!SUSPECT.test(sql)) return undefined
  for (const { text, at, junk } of tokensOf(sql)) {
    if (junk === undefined) continue
    return { message: `trailing junk after ${junk} at or near "${text}"`, position: charactersTo(sql, at) + 1 }
  }
  return undefined
}

/** Characters, where a string counts UTF-16 units. */
const charactersTo = (sql, index) => [...sql.slice(0, index)].length
