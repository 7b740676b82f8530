/**
 * A nested loop is planned where few outer rows are expected, or only the first in some order. When more come than that, its kept
 * inner rows are hashed by the columns that it compares, and each outer row meets only its own, in the same order.
 */
import type { Expression } from '../../plan/expression.ts'
import { some, stripRelabel } from '../../plan/walk.ts'
import type { Row } from '../../types/value.ts'
import { isVolatileExpression } from '../effects.ts'
import type { CompileEnv } from '../env.ts'
import { compileRow } from '../expression/compile.ts'
import { keyTable, sameHash } from '../hashing.ts'
import { BATCH_ROWS, type Execution, type Pause, type RowBatch, SLICE_OVER } from '../operator.ts'
import { conditionsOf, equalitiesIn, isMadeOf } from '../scan/sought.ts'

/** Hashing costs as much as some passes, and gains nothing on a few rows. */
export const INDEXED_FROM = { passes: 16, rows: 16 }

/** The join's whole condition is still to be asked of them. */
export type Candidates = (outer: Row) => readonly RowBatch[]

/** Undefined: `on` has no such equality. */
export function compileLoopIndex(on: Expression | undefined, outerWidth: number, env: CompileEnv) {
  if (on === undefined || isVolatileExpression(on, env.catalog)) return undefined
  const placeOf = (e: Expression): number => {
    const column = stripRelabel(e)
    return column.kind === 'column' ? column.index : -1
  }
  const isInner = (e: Expression): boolean => placeOf(e) >= outerWidth
  // Behind another condition a computed value might fail for a row that has not passed that one.
  const equalities = conditionsOf(on).flatMap((condition, at) =>
    equalitiesIn(condition, env, {
      isKey: (e) => isInner(e) && isMadeOf(e, 'column', env),
      isValue: (e) => (at === 0 || placeOf(e) >= 0) && isMadeOf(e, 'column', env) && !some(e, isInner),
    }).filter(({ key, value }) => sameHash(env.catalog, key.type, value.type) !== undefined),
  )
  if (equalities.length === 0) return undefined
  const places = equalities.map(({ key }) => placeOf(key) - outerWidth)
  const columns = equalities.map(({ key }) => ({ type: key.type }))
  const values = compileRow(
    equalities.map(({ value }) => value),
    env,
  )
  return function* (x: Execution, batches: readonly RowBatch[]): Generator<Pause, Candidates, undefined> {
    const table = keyTable(env.catalog, columns, true)
    const byKey: RowBatch[][] = []
    for (const batch of batches) {
      for (const row of batch) {
        const key: Row = places.map((place) => row[place]!)
        if (key.includes(null)) continue
        const own = (byKey[table.add(key)] ??= [[]])
        if (own.at(-1)!.push(row) === BATCH_ROWS) own.push([])
      }
      if (x.sliceOver()) yield SLICE_OVER
    }
    const keyOf = values.bind(x)
    return (outer) => {
      const key = keyOf(outer)
      return (key.includes(null) ? undefined : byKey[table.find(key)]) ?? []
    }
  }
}
