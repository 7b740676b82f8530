/**
 * The row that a list after SET makes, of live columns, from a row that begins with the old one. The subquery of
 * `SET (a, b) = (SELECT …)` stands in the value of each of its columns: it runs first, and once, so that all get the same row of it.
 */
import type { RelationRow } from '../../catalog/catalog.ts'
import type { Expression } from '../../plan/expression.ts'
import { mapChildren } from '../../plan/walk.ts'
import type { Compiled, CompileEnv } from '../env.ts'
import { compileRow } from '../expression/compile.ts'
import type { MutableRow } from '../operator.ts'
import { positionsOf } from './modify-table.ts'

export function compileAssignments(
  table: RelationRow,
  assignments: readonly { readonly column: number; readonly value: Expression }[],
  env: CompileEnv,
): Compiled<MutableRow> {
  const subqueries = new Map<number, Expression>()
  const fromSlots = (e: Expression): Expression => {
    if (e.kind !== 'subplan' || e.answerSlot === undefined) return mapChildren(e, fromSlots)
    subqueries.set(e.answerSlot, e)
    return { kind: 'outer', slot: e.answerSlot, type: e.type, typmod: e.typmod }
  }
  const position = positionsOf(table)
  const columns = table.columns
    .filter((column) => !column.dropped)
    .map((column, index): Expression => ({ kind: 'column', index, type: column.type, typmod: column.typmod }))
  for (const { column, value } of assignments) columns[position[column]!] = fromSlots(value)
  const values = compileRow(columns, env)
  if (subqueries.size === 0) return values
  const slots = [...subqueries.keys()]
  const answers = compileRow([...subqueries.values()], env)
  return {
    bind(x) {
      const [answersOf, valuesOf] = [answers.bind(x), values.bind(x)]
      return (row) => {
        for (const [i, answer] of answersOf(row).entries()) x.outer[slots[i]!] = answer
        return valuesOf(row)
      }
    },
  }
}
