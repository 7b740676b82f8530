/** Whether two rows are alike in some columns or expressions: NULLs alike, values by their types' equality. */
import { equatedType, hasByteEquality } from '../catalog/types/collations.ts'
import type { Expression } from '../plan/expression.ts'
import type { Row, Value } from '../types/value.ts'
import type { ExpressionEnv } from './env.ts'
import { compileRow } from './expression/compile.ts'
import { isIdentical, type KeyColumn, keyColumnOf, mayHoldLooseFields } from './hashing.ts'
import type { Execution } from './operator.ts'

type SameValue = (a: Value, b: Value) => boolean

export function sameValue({ catalog }: ExpressionEnv, { type, collation }: KeyColumn): SameValue {
  if (!hasByteEquality(catalog, collation) || mayHoldLooseFields(catalog, type)) {
    const compare = equatedType(catalog, type, collation).compare!
    return (a, b) => a === b || (a !== null && b !== null && compare(a, b) === 0)
  }
  if (isIdentical(type)) return (a, b) => a === b
  const { hashKey } = catalog.type(type)
  return (a, b) => {
    if (a === b) return true
    if (a === null || b === null || hashKey === undefined) return false
    const x = hashKey(a)
    const y = hashKey(b)
    return x === y || (Number.isNaN(x) && Number.isNaN(y))
  }
}

/** Keys of these columns, value by value. */
export function sameKey(env: ExpressionEnv, keys: readonly KeyColumn[]): (a: Row, b: Row) => boolean {
  const same = keys.map((key) => sameValue(env, key))
  return (a, b) => {
    for (let i = 0; i < same.length; i++) if (!same[i]!(a[i]!, b[i]!)) return false
    return true
  }
}

/** Rows by expressions over them; plain columns are compared where they are. */
export function sameRows(
  env: ExpressionEnv,
  expressions: readonly Expression[],
): (x: Execution) => (a: Row, b: Row) => boolean {
  const columns = expressions.map((e) => (e.kind === 'column' ? { at: e.index, same: sameValue(env, e) } : undefined))
  if (columns.every((column) => column !== undefined)) {
    const same = (a: Row, b: Row) => {
      for (let i = 0; i < columns.length; i++) {
        const { at, same } = columns[i]!
        if (a[at] !== b[at] && !same(a[at]!, b[at]!)) return false
      }
      return true
    }
    return () => same
  }
  const key = compileRow(expressions, env)
  const same = sameKey(env, expressions.map(keyColumnOf))
  return (x) => {
    const keyOf = key.bind(x)
    return (a, b) => same(keyOf(a), keyOf(b))
  }
}
