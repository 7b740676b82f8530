/** Row-level security, asked of one row at a time: before a new row's constraints, and of rows that are to be changed. */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import type { PolicyCheck } from '../../plan/query.ts'
import { type SqlError, sqlError } from '../../types/error.ts'
import type { Row } from '../../types/value.ts'
import type { CompileEnv } from '../env.ts'
import type { Execution } from '../operator.ts'
import { compileRowCondition } from './row-condition.ts'

export type PolicyQuestion = PolicyCheck['of']

/** Throws 42501, or 55000 for a view. */
export type AskPolicies = (of: PolicyQuestion, row: Row, holder: Oid, version?: Row) => void

/** Undefined when no policy holds. */
export function compilePolicies(
  checks: readonly PolicyCheck[],
  table: RelationRow,
  env: CompileEnv,
): { bind(x: Execution): AskPolicies } | undefined {
  if (checks.length === 0) return undefined
  const compiled = checks.map((check) => ({ check, holds: compileRowCondition(check.condition, table, env) }))
  return {
    bind(x) {
      const bound = compiled.map(({ check, holds }) => ({ check, holds: holds.bind(x) }))
      return (asked, row, holder, version) => {
        for (const { check, holds } of bound)
          if (check.of === asked && !holds(row, holder, version)) throw violation(check, table)
      }
    },
  }
}

function violation({ of, policy, view }: PolicyCheck, table: RelationRow): SqlError {
  if (view !== undefined) return sqlError('55000', `conflicting row is not visible through view "${view}"`)
  const isNew = of === 'inserted' || of === 'updated'
  const which = policy === undefined ? '' : ` "${policy}"`
  const subject = isNew || of === 'conflicting' ? 'new row' : 'target row'
  const text = `${subject} violates row-level security policy${which}${isNew ? '' : ' (USING expression)'}`
  return sqlError('42501', `${text} for table "${table.name}"`)
}
