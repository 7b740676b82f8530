/**
 * Words that the grammar of libpg-query, a later version's, keeps for itself, and that are ordinary names in version 15: a table
 * system_user, a function json_object, a type merge_action. The grammar is given a stand-in of the same length, so that every
 * position holds, and the tree has the name again:
 *
 *     create table system_user (…)  ──►  create table system$user (…)  ──►  { relname: 'system_user' }
 */
import { tokensOf } from '../types/text/tokens.js'

const WORDS =
  'system_user|merge_action|json_(?:array|arrayagg|exists|object|objectagg|query|scalar|serialize|table|value)'
/** The type json is read alike by both; a function of that name is not. */
const SUSPECT = new RegExp(`\\b(?:${WORDS}|json\\s*\\()`, 'i')
const WORD = new RegExp(`^(?:${WORDS})$`, 'i')

const standIn = (word) => (word.length === 4 ? `${word.slice(0, 3)}$` : word.replace('_', '$'))

/** Nor is a parameter or schema called json, or a column `format json`: where the grammar fails, `isAnyJson` is tried. */
export function disguiseLaterWords(sql, isAnyJson = false) {
  if (!isAnyJson && !SUSPECT.test(sql)) return undefined
  const found = new Set()
  let text = ''
  let end = 0
  const put = (word, at) => {
    found.add(word)
    text += sql.slice(end, at) + standIn(word)
    end = at + word.length
  }
  let json
  for (const token of tokensOf(sql)) {
    if (/^\s/.test(token.text) || token.text.startsWith('--')) continue
    if (json !== undefined && token.text === '(') put(json.text, json.at)
    json = undefined
    if (token.kind === 'other') continue
    if (WORD.test(token.text) || (isAnyJson && token.text.toLowerCase() === 'json')) put(token.text, token.at)
    else if (token.text.length === 4 && token.text.toLowerCase() === 'json') json = token
  }
  // A text that has a stand-in of its own stays as it is.
  if (found.size === 0 || [...found].some((word) => sql.includes(standIn(word.toLowerCase())))) return undefined
  const words = [...new Set([...found, ...[...found].map((word) => word.toLowerCase())])]
  return {
    sql: text + sql.slice(end),
    reveal: (answer) => words.reduce((all, word) => all.replaceAll(standIn(word), word), answer),
  }
}
