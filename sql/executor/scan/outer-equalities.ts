/** The conditions of a scan that ask for rows which equal something of an outer row, as far as equal values have equal hashes. */
import { hasByteEquality } from '../../catalog/types/collations.ts'
import { CONFLICT, commonCollation } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import { some } from '../../plan/walk.ts'
import { OID } from '../../types/oids.ts'
import type { Value } from '../../types/value.ts'
import { isVolatileExpression } from '../effects.ts'
import type { CompileEnv } from '../env.ts'
import { domainRules } from '../expression/domain.ts'
import { type HashKey, isIdentical, sameHash } from '../hashing.ts'
import type { Execution } from '../operator.ts'
import { boundValue } from './bound-value.ts'

export interface OuterEquality {
  /** Over the scan's rows. */
  readonly key: Expression
  readonly value: (x: Execution) => Value
  readonly hashKey: HashKey
}

/** Besides those whose equal values are identical. */
const HASHED_TYPES: ReadonlySet<number> = new Set([
  OID.numeric,
  OID.bpchar,
  OID.bytea,
  OID.float4,
  OID.float8,
  OID.jsonb,
  OID.inet,
])
const EQUAL = 3

export function outerEqualities(filter: Expression, env: CompileEnv): OuterEquality[] {
  const { catalog } = env
  // Its calls would be missed for the rows that are passed over.
  if (isVolatileExpression(filter, catalog)) return []
  const isPure = (e: Expression): boolean => {
    if (e.kind === 'relabel') return domainRules(catalog, e.type) === undefined
    if (e.kind !== 'call') return e.kind === 'const' || e.kind === 'param' || e.kind === 'coalesce'
    const row = catalog.function(e.function)
    return row?.volatility === 'i' && row.body === undefined
  }
  const isMadeOf = (whole: Expression, kind: 'column' | 'outer'): boolean =>
    some(whole, (e) => e.kind === kind) && !some(whole, (e) => e.kind !== kind && !isPure(e))
  const equalitiesIn = (e: Expression): OuterEquality[] => {
    if (e.kind === 'and') return e.args.flatMap(equalitiesIn)
    if (e.kind !== 'call' || e.operator === undefined || !isPure(e)) return []
    const operator = catalog.operator(e.operator)
    if (operator?.name !== '=' || catalog.btreeStrategy(e.operator)?.strategy !== EQUAL) return []
    const key = e.args.find((arg) => isMadeOf(arg, 'column'))
    const value = e.args.find((arg) => isMadeOf(arg, 'outer'))
    const collation = commonCollation(e.args)
    if (key === undefined || value === undefined || collation === CONFLICT || !hasByteEquality(catalog, collation))
      return []
    const { left, right } = operator
    const hashKey = isIdentical(left) || HASHED_TYPES.has(left) ? sameHash(catalog, left, right) : undefined
    return hashKey === undefined ? [] : [{ key, value: boundValue(value, env), hashKey }]
  }
  return equalitiesIn(filter)
}
