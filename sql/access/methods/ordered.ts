/** Classes of single values in order (btree_gin, btree_gist, BRIN): one term a value, and spans of them for comparisons. */
import type { Oid } from '../../../storage/keys/brand.ts'
import { timeBound } from '../../types/datetime/time-bound.ts'
import { OID } from '../../types/oids.ts'
import type { Settings } from '../../types/settings.ts'
import type { Type } from '../../types/type.ts'
import type { Value } from '../../types/value.ts'
import { ALL, otherTerms, type TermClass, term, termsBetween, textsFrom, valueTerm } from './terms.ts'

export type Meaning = '<' | '=' | '>' | '<>' | 'prefix'

/** What the strategy numbers of a class mean; <= and >= ask no more than < and > do. What is missing reads the table. */
export const COMPARISONS: Readonly<Record<number, Meaning>> = { 1: '<', 2: '<', 3: '=', 4: '>', 5: '>' }
export const EQUALITY: Readonly<Record<number, Meaning>> = { 1: '=' }
/** Of spgist: ~<~ and its kin go by bytes, whatever the collation. */
export const TEXT_COMPARISONS: Readonly<Record<number, Meaning>> = {
  1: '<',
  2: '<',
  3: '=',
  4: '>',
  5: '>',
  28: 'prefix',
}

/** What is searched for, as a value of the column's type. It may let in too much, never too little. */
type Bound = (query: Value, side: 'lower' | 'upper', settings: Settings) => Value

/** BRIN's families have operators between the widths of integers and of floats, and between the kinds of times. */
export function boundOf(column: Oid, query: Oid): Bound {
  if (column === query) return (value) => value
  if (column === OID.date || column === OID.timestamp || column === OID.timestamptz)
    return (value, side, settings) => timeBound(value, query, column, side, settings)
  if (column === OID.int2 || column === OID.int4) {
    const end = column === OID.int2 ? 2 ** 15 : 2 ** 31
    return (value) => Math.max(-end, Math.min(end - 1, Number(value)))
  }
  return column === OID.float4 ? (value) => Math.fround(value as number) : (value) => value
}

/** `byBytes`: terms lie in the type's order, as those of texts under another collation than C do not. */
export function orderedClass(
  type: Type,
  meanings: Readonly<Record<number, Meaning>>,
  byBytes: boolean,
  bound: Bound,
): TermClass {
  return {
    terms: (value) => [valueTerm(type, value)],
    search(strategy, query, settings) {
      const meaning = meanings[strategy]
      if (meaning === undefined) return ALL
      if (meaning === 'prefix') return textsFrom('', query as string)
      if (meaning === '<>') return otherTerms(valueTerm(type, query))
      if (meaning !== '=' && !byBytes) return ALL
      const from = meaning === '<' ? undefined : valueTerm(type, bound(query, 'lower', settings))
      const to = meaning === '>' ? undefined : valueTerm(type, bound(query, 'upper', settings))
      return from === to ? term(from!) : termsBetween(from, to)
    },
  }
}
