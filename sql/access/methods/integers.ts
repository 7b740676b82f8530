/** intarray's classes: the terms of any array, under other strategy numbers, and query_int as a search over them. */
import { type IntQuery, readIntQuery } from '../../types/extension/query-int.ts'
import type { Type } from '../../types/type.ts'
import { arrayClass } from './gin.ts'
import { ALL, allOf, anyOf, type Search, type TermClass, term, valueTerm } from './terms.ts'

/** &&, =, @> and <@, as array_ops numbers them. The only other is @@. */
const AS_ARRAYS: Readonly<Record<number, number>> = { 3: 1, 6: 4, 7: 2, 8: 3 }

export function integersClass(integer: Type): TermClass {
  const arrays = arrayClass(integer)
  const searchOf = (query: IntQuery): Search => {
    if (typeof query === 'number') return term(valueTerm(integer, query))
    return query.kind === '!' ? ALL : (query.kind === '&' ? allOf : anyOf)(query.operands.map(searchOf))
  }
  return {
    ...arrays,
    search: (strategy, query, settings) =>
      typeof query === 'string' ? searchOf(readIntQuery(query)) : arrays.search(AS_ARRAYS[strategy]!, query, settings),
  }
}
