/** Policies and security barriers: conditions that a row has to pass before anything else is asked of it. */
import type { Expression } from '../../plan/expression.ts'
import { type FromItem, NO_RELATION } from '../../plan/query.ts'

/** The relation where it stands in FROM, with a condition of its own, which is asked before those that it has. */
export function guarded(item: FromItem, at: number, condition: Expression): FromItem {
  if (item.kind === 'join')
    return { ...item, left: guarded(item.left, at, condition), right: guarded(item.right, at, condition) }
  if (item.relation !== at) return item
  return {
    kind: 'join',
    type: 'inner',
    left: item,
    right: { kind: 'relation', relation: NO_RELATION },
    on: condition,
    using: undefined,
    natural: false,
    alias: undefined,
    security: true,
  }
}
