/** Functions in FROM share one list of columns. Each has its part, under the names that it was told: JSON is looked up by them. */
import type { Relation } from './query.ts'

export function columnsOfCall(
  { calls, columns }: Extract<Relation, { kind: 'function' }>,
  at: number,
): Relation['columns'] {
  const first = calls.slice(0, at).reduce((sum, each) => sum + each.columns, 0)
  const { columns: count, names } = calls[at]!
  return columns.slice(first, first + count).map((column, i) => ({ ...column, name: names?.[i] ?? column.name }))
}
