/**
 * ltree's classes for GiST: the path itself, its labels in order, so that what is below another lies behind it.
 *
 *     Top  Top.Hobbies  Top.Science  Top.Science.Astronomy     <@ Top.Science: a span;  @> it: itself and the two above
 */
import { readPathQuery } from '../../types/extension/ltree-query.ts'
import type { ArrayValue, Value } from '../../types/value.ts'
import { ALL, anyOf, encodedTerm, type Search, type Term, type TermClass, term, textsFrom } from './terms.ts'

/** Every label is followed by a byte that no label has: none is the beginning of another. */
const labelled = (path: string): string => (path === '' ? '' : `${path.replaceAll('.', '\x01')}\x01`)
const termOf = (path: string): Term => encodedTerm('', (to) => to.text(labelled(path)))
const below = (path: string): Search => textsFrom('', labelled(path))

function above(path: string): Search {
  const labels = path === '' ? [] : path.split('.')
  return anyOf(['', ...labels.map((_, i) => labels.slice(0, i + 1).join('.'))].map((each) => term(termOf(each))))
}

/** What a pattern's first levels say in full. */
function literalBeginning(query: string): string {
  const labels: string[] = []
  for (const { isNot, isCounted, labels: patterns } of readPathQuery(query).levels) {
    const only = patterns[0]
    const isPlain = !isNot && !isCounted && patterns.length === 1
    if (!isPlain || only!.isOfWords || only!.ignoresCase || only!.isPrefix) break
    labels.push(only!.text)
  }
  return labels.join('.')
}

function search(strategy: number, query: Value): Search {
  switch (strategy) {
    case 3: // =
      return term(termOf(query as string))
    case 10: // @>
      return above(query as string)
    case 11: // <@
      return below(query as string)
    case 12: // ~
    case 13:
      return below(literalBeginning(query as string))
    case 16: // ?
    case 17:
      return anyOf((query as ArrayValue).elements.map((each) => (each === null ? ALL : search(12, each))))
    default: // comparisons, ltxtquery
      return ALL
  }
}

export const PATHS: TermClass = { terms: (value) => [termOf(value as string)], search }
export const ARRAYS_OF_PATHS: TermClass = {
  terms: (value) => (value as ArrayValue).elements.flatMap((each) => (each === null ? [] : [termOf(each as string)])),
  // Here the operators' numbers are turned: <@ comes first, and a path above some element is the other.
  search: (strategy, query) => search(strategy === 10 ? 11 : strategy, query),
}
