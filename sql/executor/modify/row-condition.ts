/** A condition of a view or a policy, asked of one row of a table, or of a table below it. */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import type { Expression } from '../../plan/expression.ts'
import { some } from '../../plan/walk.ts'
import type { Row } from '../../types/value.ts'
import type { CompileEnv } from '../env.ts'
import { compilePredicate } from '../expression/compile.ts'
import type { Execution } from '../operator.ts'

/** The row has the columns of `table`. `holder` is the table that it lies in: its `tableoid`. */
export function compileRowCondition(
  condition: Expression,
  table: RelationRow,
  env: CompileEnv,
): { bind(x: Execution): (row: Row, holder: Oid, version?: Row) => boolean } {
  const live = table.columns.filter((column) => !column.dropped).length
  const predicate = compilePredicate(condition, env)
  if (!some(condition, (e) => e.kind === 'column' && e.index >= live)) return predicate
  return {
    bind(x) {
      const holds = predicate.bind(x)
      return (row, holder, version = []) => holds([...row.slice(0, live), holder, ...version])
    },
  }
}
