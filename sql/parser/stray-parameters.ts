/**
 * libpg-query also reads the texts of pg_stat_statements, so it takes a parameter for constants that have to be written out. No value
 * would ever be put there: PASSWORD $1 would clear the password, and NOTIFY c, $1 send nothing. PostgreSQL has a syntax error.
 */
import type { Node } from '@pgsql/types'
import { sqlError } from '../types/error.ts'
import { tokensOf } from '../types/text/tokens.js'

const WITHOUT_PARAMETERS = [
  'AlterDatabaseSetStmt',
  'AlterRoleSetStmt',
  'AlterRoleStmt',
  'AlterSystemStmt',
  'CreateRoleStmt',
  'NotifyStmt',
  'VariableSetStmt',
]

/** `text`: the statement's own. `before`: all that precedes it in the query. */
export function refuseStrayParameters(node: Node, text: string, before: () => string): void {
  if (!WITHOUT_PARAMETERS.some((tag) => tag in node) || !text.includes('$')) return
  for (const { text: token, at } of tokensOf(text)) {
    const parameter = token === '$' ? /^\$\d+/.exec(text.slice(at)) : null
    if (parameter === null) continue
    const position = [...before(), ...text.slice(0, at)].length + 1
    throw sqlError('42601', `syntax error at or near "${parameter[0]}"`, { position })
  }
}
