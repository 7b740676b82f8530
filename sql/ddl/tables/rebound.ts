/** When what an expression reads has changed its type, the expression's text says what it means now. */
import { bindTableCondition, bindTableExpression, settle } from '../../binder/binder.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import { expressionText } from '../../catalog/print/deparse.ts'
import { operatorsIn } from '../../catalog/print/hidden-operators.ts'
import type { Expression } from '../../plan/expression.ts'
import { bindContext } from '../../session/statement.ts'
import { SqlError, sqlError } from '../../types/error.ts'
import type { Ddl } from '../context.ts'
import { parseOne } from '../query.ts'

/** An expression over the table as it was, printed and bound again over the table as it is. A domain's check had no table. */
export function rebound(
  ddl: Ddl,
  before: RelationRow | undefined,
  after: Pick<RelationRow, 'columns' | 'name' | 'rowType'>,
  e: Expression,
  condition?: 'CHECK' | 'WHERE',
): Expression {
  const knownOperators = operatorsIn(e)
  const text = expressionText({ catalog: ddl.editor, searchPath: ddl.session.searchPath, knownOperators }, e, before)
  const node = parseOne(`SELECT ${text}`)
  const target = 'SelectStmt' in node ? node.SelectStmt.targetList?.[0] : undefined
  if (target === undefined || !('ResTarget' in target)) throw sqlError('XX000', `cannot read the expression ${text}`)
  const b = { ...bindContext(ddl.session, text, [], true), knownOperators }
  try {
    if (condition !== undefined) return bindTableCondition(b, after, target.ResTarget.val!, 'check', condition)
    return settle(b, bindTableExpression(b, after, target.ResTarget.val!, 'check'))
  } catch (error) {
    // The client would look for that place in its own text.
    if (error instanceof SqlError) error.fields = { ...error.fields, position: undefined }
    throw error
  }
}
