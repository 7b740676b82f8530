/** What the text of a user's function shows without being parsed. */

export const FIRST_USER_OID = 16_384
/** PostgreSQL's own functions that count for all nodes. */
export const SHARED_FUNCTIONS =
  /^(?:nextval|setval|currval|lastval|pg_notify|txid_(?:current|current_snapshot|status)|pg_(?:current_xact_id|current_snapshot|xact_status)|pg_(?:try_)?advisory_\w+)$/
/** In a function's body, whatever its language. */
const CALLS = /\b(\w+)"?\s*\(/g
export const SHARED_STATEMENTS = /(?:^|;|\b(?:begin|then|else|loop))\s*(?:lock|notify|listen)\s+[\w"]/i
const STRINGS_AND_COMMENTS = /('[^']*')|--.*|\/\*[\s\S]*?(?:\*\/|$)/g
const WORDS = /\w+/g

/** Strings stay: they may be run. */
export const codeOf = (body: string): string => body.replace(STRINGS_AND_COMMENTS, ' $1')

export const wordsIn = (code: string): string[] =>
  (code.match(WORDS) ?? []).flatMap((word) => [word, word.toLowerCase()])

export const callsIn = (code: string): string[] =>
  [...code.matchAll(CALLS)].flatMap(([, name]) => [name!, name!.toLowerCase()])
