/**
 * hstore's classes for GIN and GiST: each key, and each key with its value.
 *
 *     a=>1, b=>NULL      key a, pair a·1, key b, pair b·NULL            ? a: a key;  @> a=>1: a pair
 */
import { pairsOf } from '../../types/extension/hstore.ts'
import type { ArrayValue, Value } from '../../types/value.ts'
import { allOf, anyOf, encodedTerm, type Search, type Term, type TermClass, term } from './terms.ts'

const keyTerm = (key: string): Term => encodedTerm('k', (to) => to.text(key))
const pairTerm = ([key, value]: readonly [string, string | null]): Term =>
  encodedTerm('p', (to) => {
    to.text(key)
    to.byte(value === null ? 0 : 1)
    if (value !== null) to.text(value)
  })

const keysIn = (query: Value): Search[] =>
  (query as ArrayValue).elements.flatMap((key) => (key === null ? [] : [term(keyTerm(key as string))]))

function search(strategy: number, query: Value): Search {
  switch (strategy) {
    case 9: // ?
      return term(keyTerm(query as string))
    case 10: // ?|
      return anyOf(keysIn(query))
    case 11: // ?&
      return allOf(keysIn(query))
    default: // @>
      return allOf([...pairsOf(query)].map((pair) => term(pairTerm(pair))))
  }
}

export const PAIRS: TermClass = {
  manyTerms: true,
  terms: (value) => [...pairsOf(value)].flatMap((pair) => [keyTerm(pair[0]), pairTerm(pair)]),
  search,
}
