/** Policies and security barriers: conditions that a row has to pass before anything else is asked of it. */
import type { Expression } from '../../plan/expression.ts'
import { filtered } from '../../plan/joins.ts'
import type { FromItem } from '../../plan/query.ts'

/** The relation where it stands in FROM, with a condition of its own, which is asked before those that it has. */
export function guarded(item: FromItem, at: number, condition: Expression): FromItem {
  if (item.kind === 'join')
    return { ...item, left: guarded(item.left, at, condition), right: guarded(item.right, at, condition) }
  if (item.relation !== at) return item
  return { ...filtered(item, condition), security: true }
}
