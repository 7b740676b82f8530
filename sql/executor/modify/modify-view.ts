/** WITH CHECK OPTION: what the views that a row is written through ask of it, after its table's own constraints. */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import type { ViewCheck } from '../../plan/plan.ts'
import type { Row } from '../../types/value.ts'
import type { CompileEnv } from '../env.ts'
import type { Execution } from '../operator.ts'
import { compileRowCondition } from './row-condition.ts'
import { viewViolation } from './violations.ts'

export type CheckViews = (row: Row, holder: Oid) => void

export interface ViewChecks {
  bind(x: Execution): CheckViews
}

/** Undefined when there are none. Throws 44000. */
export function compileViewChecks(
  checks: readonly ViewCheck[],
  table: RelationRow,
  env: CompileEnv,
): ViewChecks | undefined {
  if (checks.length === 0) return undefined
  const compiled = checks.map(({ view, condition }) => ({ view, holds: compileRowCondition(condition, table, env) }))
  return {
    bind(x) {
      const bound = compiled.map(({ view, holds }) => ({ view, holds: holds.bind(x) }))
      return (row, holder) => {
        for (const { view, holds } of bound)
          if (!holds(row, holder)) throw viewViolation(x.catalog, view, table, row, x.context)
      }
    },
  }
}
