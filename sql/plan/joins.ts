/** Joins that nobody wrote: the binder and the planner make them. */
import type { Expression } from './expression.ts'
import { type FromItem, type JoinType, NO_RELATION } from './query.ts'

export type Join = Extract<FromItem, { kind: 'join' }>

export const NOTHING: FromItem = { kind: 'relation', relation: NO_RELATION }

export function joinOf(type: JoinType, left: FromItem, right: FromItem, on: Expression | undefined): Join {
  return { kind: 'join', type, left, right, on, using: undefined, natural: false, alias: undefined }
}

/** Joined with nothing, so that the condition has a place of its own. */
export const filtered = (item: FromItem, condition: Expression): Join => joinOf('inner', item, NOTHING, condition)
