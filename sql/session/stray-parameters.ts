/**
 * libpg-query also reads the texts of pg_stat_statements, so it takes a parameter for constants that have to be written out. No value
 * would ever be put there: PASSWORD $1 would clear the password, and NOTIFY c, $1 send nothing. PostgreSQL has a syntax error.
 */
import type { Node, ParamRef } from '@pgsql/types'
import { positionOf } from '../binder/context.ts'
import { tagOf } from '../parser/parser.ts'
import { sqlError } from '../types/error.ts'

const WITHOUT_PARAMETERS: ReadonlySet<string> = new Set([
  'AlterDatabaseSetStmt',
  'AlterRoleSetStmt',
  'AlterRoleStmt',
  'AlterSystemStmt',
  'CreateRoleStmt',
  'NotifyStmt',
  'VariableSetStmt',
])

export function refuseStrayParameters(node: Node, source: string): void {
  const stray = WITHOUT_PARAMETERS.has(tagOf(node)) ? parameterIn(node) : undefined
  if (stray === undefined) return
  const position = positionOf(source, stray.location)
  throw sqlError('42601', `syntax error at or near "$${stray.number ?? 0}"`, { position })
}

function parameterIn(tree: object): ParamRef | undefined {
  if ('ParamRef' in tree) return tree.ParamRef as ParamRef
  for (const part of Object.values(tree)) {
    const found = typeof part === 'object' && part !== null ? parameterIn(part) : undefined
    if (found !== undefined) return found
  }
  return undefined
}
