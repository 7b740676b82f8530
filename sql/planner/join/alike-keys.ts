/** The two sides of an equality as keys of one hash table, which compares by one type: `day = moment` is `day::timestamptz = moment`. */

import { type Oid, oid } from '../../../storage/keys/brand.ts'
import type { Catalog } from '../../catalog/catalog.ts'
import { hashAlike, isLooseRow, namedRow } from '../../catalog/types/collations.ts'
import { comparison, functionCall } from '../../plan/calls.ts'
import type { Expression } from '../../plan/expression.ts'
import { TIMESTAMP_END_DAY } from '../../types/datetime/calendar.ts'
import { OID } from '../../types/oids.ts'
import { isByValue } from '../conditions.ts'

/** The casts that the operators between these types make themselves. */
const WIDENINGS: readonly (readonly [from: Oid, to: Oid, cast: number])[] = [
  [OID.date, OID.timestamp, 2024],
  [OID.date, OID.timestamptz, 1174],
  [OID.timestamp, OID.timestamptz, 2028],
  [OID.float4, OID.float8, 311],
]
const DATE_BELOW = { oid: oid(1095), function: oid(1087) }
const DATE_IS_FINITE = oid(1373)

const isInteger = (type: Oid): boolean =>
  type === OID.int2 || type === OID.int4 || type === OID.int8 || type === OID.oid
const isText = (type: Oid): boolean => type === OID.text || type === OID.varchar || type === OID.name

/** undefined: it is no equality that a hash table can answer. */
export function alikeKeys(catalog: Catalog, e: Expression): readonly [Expression, Expression] | undefined {
  if (e.kind !== 'call' || e.operator === undefined || e.args.length !== 2) return undefined
  const operator = catalog.operator(e.operator)
  if (!isByValue(operator)) return undefined
  const [x, y] = [e.args[0]!, e.args[1]!]
  if (!hashAlike(catalog, x, y)) return undefined
  if (isLooseRow(catalog, x)) return operator.canHash ? [namedRow(x), namedRow(y)] : undefined
  if (x.type === y.type || (isInteger(x.type) && isInteger(y.type)) || (isText(x.type) && isText(y.type)))
    return operator.canHash || isHashedHere(catalog, x.type, operator.oid) ? [x, y] : undefined
  if (catalog.btreeStrategy(e.operator)?.strategy !== 3) return undefined
  for (const [from, to, cast] of WIDENINGS) {
    if (x.type === from && y.type === to) return [widened(x, to, cast), y]
    if (y.type === from && x.type === to) return [x, widened(y, to, cast)]
  }
  return undefined
}

/** The `=` that a type is grouped by. Money, bits, vectors, ltree and others have one that PostgreSQL joins by sorting. */
const isHashedHere = (catalog: Catalog, type: Oid, operator: Oid): boolean =>
  catalog.btree(type)?.eq === operator && catalog.type(type).hashKey !== undefined

function widened(e: Expression, type: Oid, cast: number): Expression {
  const wide: Expression = { ...functionCall(oid(cast), type, e), display: 'cast' }
  if (e.type !== OID.date) return wide
  // A date behind the last timestamp is equal to none, and could not be cast.
  const end: Expression = { kind: 'const', value: TIMESTAMP_END_DAY, type: OID.date, typmod: -1 }
  const isBelow = comparison(DATE_BELOW, e, end)
  const isEndless: Expression = {
    kind: 'not',
    arg: functionCall(DATE_IS_FINITE, OID.bool, e),
    type: OID.bool,
    typmod: -1,
  }
  const when: Expression = { kind: 'or', args: [isBelow, isEndless], type: OID.bool, typmod: -1 }
  const otherwise: Expression = { kind: 'const', value: null, type, typmod: -1 }
  return { kind: 'case', arg: undefined, whens: [{ when, then: wide }], otherwise, type, typmod: -1 }
}
