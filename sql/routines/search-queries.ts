/** The functions of text search that are given a query as text: ts_stat, and ts_rewrite with a table of rules (manual, 12.4). */

import { passNode } from '../types/deadline.ts'
import { sqlError } from '../types/error.ts'
import type { FunctionTable } from '../types/function.ts'
import { OID } from '../types/oids.ts'
import { compareText } from '../types/text/chars.ts'
import { weightOf } from '../types/tsearch/lexeme-reader.ts'
import { rewrite } from '../types/tsearch/query-functions.ts'
import { wordsOf } from '../types/tsearch/stored-vector.ts'
import { RecordValue, type TsQuery, type TsVector } from '../types/value.ts'
import { type Answer, givesRows, givesValue } from './query-text.ts'

const typesOf = ({ columns }: Answer): string => columns.map(({ type }) => type.name).join()

const statistics = givesRows<[string, string]>(function* (ask, _, text, letters = '') {
  const answer = yield* ask(text)
  if (typesOf(answer) !== 'tsvector') throw sqlError('22023', 'ts_stat query must return one tsvector column')
  const weights = [...letters.toUpperCase()].map((letter) => 'DCBA'.indexOf(letter)).filter((weight) => weight >= 0)
  const counts = new Map<string, [documents: number, entries: number]>()
  for (const [value] of answer.rows()) {
    if (value === null) continue
    passNode()
    const { lexemes, positions } = wordsOf(value as TsVector)
    for (const [i, word] of lexemes.entries()) {
      const places = positions[i]!
      const found =
        weights.length === 0 ? places.length || 1 : places.filter((code) => weights.includes(weightOf(code))).length
      const [documents, entries] = counts.get(word) ?? [0, 0]
      if (found > 0) counts.set(word, [documents + 1, entries + found])
    }
  }
  for (const word of [...counts.keys()].sort((a, b) => compareText(b, a)))
    yield new RecordValue([word, ...counts.get(word)!], [OID.text, OID.int4, OID.int4], ['word', 'ndoc', 'nentry'])
})

export const SEARCH_QUERY_FUNCTIONS: FunctionTable = {
  ts_stat1: statistics,
  ts_stat2: statistics,
  tsquery_rewrite_query: givesValue(function* (ask, _, given: TsQuery, text: string) {
    const answer = yield* ask(text)
    if (typesOf(answer) !== 'tsquery,tsquery')
      throw sqlError('22023', 'ts_rewrite query must return two tsquery columns')
    let query = given
    for (const [target, substitute] of answer.rows())
      if (target !== null && substitute !== null) query = rewrite(query, target as TsQuery, substitute as TsQuery)
    return query
  }),
}
