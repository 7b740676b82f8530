/**
 * A long CASE that compares one value with constants is a table. ORMs write such ones to update many rows in one statement:
 *
 *     CASE WHEN id = 7 THEN 'a' WHEN id = 9 THEN 'b' … END      →      Map { 7 → 'a', 9 → 'b', … }.get(id)
 */
import type { Catalog } from '../../catalog/catalog.ts'
import { hasByteEquality } from '../../catalog/types/collations.ts'
import { commonCollation } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import { sameExpression, withoutTextLabel } from '../../plan/walk.ts'
import type { Value } from '../../types/value.ts'
import { isIdentical, sameHash } from '../hashing.ts'

type Arm = Extract<Expression, { kind: 'case' }>['whens'][number]

export interface CaseTable {
  readonly subject: Expression
  /** NULL is no key. */
  readonly results: ReadonlyMap<Value, Value>
}

/** Undefined: some arm is of another form. */
export function caseTable(catalog: Catalog, arms: readonly Arm[]): CaseTable | undefined {
  const results = new Map<Value, Value>()
  let subject: Expression | undefined
  for (const { when, then } of arms) {
    if (then.kind !== 'const' || when.kind !== 'call' || when.args.length !== 2) return undefined
    const [left, key] = when.args as [Expression, Expression]
    const { kind } = withoutTextLabel(left)
    if (key.kind !== 'const' || (kind !== 'column' && kind !== 'case-test')) return undefined
    if (!sameExpression((subject ??= left), left)) return undefined
    if (when.operator === undefined || catalog.btreeStrategy(when.operator)?.strategy !== 3) return undefined
    if (!isIdentical(left.type) || !isIdentical(key.type) || sameHash(catalog, left.type, key.type) === undefined)
      return undefined
    const operator = catalog.operator(when.operator)
    if (operator?.left !== left.type || operator.right !== key.type) return undefined
    if (!hasByteEquality(catalog, commonCollation(when.args))) return undefined
    if (key.value !== null && !results.has(key.value)) results.set(key.value, then.value)
  }
  return subject && { subject, results }
}
