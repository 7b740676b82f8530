/**
 * A subquery that gives one value and reads nothing of the row is like a parameter: PostgreSQL's InitPlan. In conditions a mark takes
 * its place, so that they bound indexes, prune partitions, and go below joins and into views as any other does.
 *
 *     WHERE id = (SELECT … FOR UPDATE SKIP LOCKED)    →    WHERE id = $0
 *
 * Wherever the mark ends up it becomes the same subplan (level.ts), which runs once, when the first of those places asks.
 */

import { typedLike } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Plan } from '../../plan/plan.ts'
import type { FromItem, Query } from '../../plan/query.ts'
import { mapChildren, some } from '../../plan/walk.ts'
import { relationsIn, runsForEachRow } from '../conditions.ts'
import type { SemiJoin } from '../join/semijoin.ts'
import type { Level, OuterParam } from '../level.ts'
import { passSlots } from '../outer.ts'
import type { Path } from '../path.ts'
import { isRepeatable } from '../repeatable.ts'
import { byFields } from '../rows-once.ts'
import { readsOutside } from './pull-up.ts'

export const withAnswers = (level: Level, query: Query): Query => ({
  ...query,
  from: query.from.map((item) => inItem(level, item)),
  where: query.where && inCondition(level, query.where),
})

export function semisWithAnswers(level: Level, semis: readonly SemiJoin[]): SemiJoin[] {
  const marked = (on: readonly Expression[]) => on.map((e) => inCondition(level, e))
  return semis.map(({ nested, ...semi }) => ({
    ...semi,
    inner: semi.inner.map((item) => inItem(level, item)),
    on: marked(semi.on),
    ...(nested && { nested: { semis: semisWithAnswers(level, nested.semis), on: marked(nested.on) } }),
  }))
}

function inItem(level: Level, item: FromItem): FromItem {
  if (item.kind === 'relation') return item
  const [left, right] = [inItem(level, item.left), inItem(level, item.right)]
  return { ...item, left, right, on: item.on && inCondition(level, item.on) }
}

function inCondition(level: Level, e: Expression): Expression {
  if (!some(e, ({ kind }) => kind === 'subquery') || !level.shared.applies('subquery-as-bound')) return e
  if (e.kind === 'and') return mapChildren(e, (part) => inCondition(level, part))
  const marked = (node: Expression): Expression =>
    node.kind === 'subquery' && hasOneAnswer(level, node) ? level.markOf(node) : byFields(mapChildren(node, marked))
  return relationsIn(e).size === 0 ? e : marked(e)
}

/** One that reads a query further out is run again for its rows, which must make no difference. */
const hasOneAnswer = (level: Level, e: Expression & { kind: 'subquery' }): boolean =>
  (e.link.kind === 'scalar' || e.link.kind === 'array') &&
  relationsIn(e).size === 0 &&
  (!readsOutside(e.query, -1) || isRepeatable(level.shared.catalog, e))

/** Of `JOIN b ON b.id = (SELECT … a.id …)`: it is answered for each row of a, and then looked up like a column of it. */
export const isAnswerForRow = ({ shared }: Level, e: Expression): boolean =>
  runsForEachRow(e) && isRepeatable(shared.catalog, e, true) && shared.applies('subquery-as-key')

/** The fields of a table's plan that lead to what it has to know before it reads a row. */
const KNOWN_FIRST = new Set([
  'input',
  'inputs',
  'pruning',
  'bounds',
  'source',
  'lookup',
  'tenant',
  'gather',
  'otherwise',
])

/** A way to read a table, with the subqueries of its bounds run before it: there they can wait for a lock, or give way to others. */
export function answeredFirst(level: Level, path: Path, conditions: readonly Expression[]): Path {
  if (level.shared.answers.size === 0 && !conditions.some(runsForEachRow)) return path
  const answers: OuterParam[] = []
  const bySlot = (e: Expression): Expression => {
    if (!some(e, ({ kind }) => kind === 'subplan') || some(e, ({ kind }) => kind === 'column')) return e
    answers.push({ slot: level.newSlot(), expression: e })
    return { kind: 'outer', slot: answers.at(-1)!.slot, ...typedLike(e) }
  }
  const visit = (tree: unknown): unknown => {
    if (typeof tree !== 'object' || tree === null) return tree
    if (Array.isArray(tree)) return tree.map(visit)
    if ('typmod' in tree) return bySlot(tree as Expression)
    const isFollowed = (name: string): boolean => !('estimate' in tree) || KNOWN_FIRST.has(name)
    return Object.fromEntries(Object.entries(tree).map(([name, part]) => [name, isFollowed(name) ? visit(part) : part]))
  }
  const plan = visit(path.plan) as Plan
  return answers.length === 0 ? path : { ...path, plan: passSlots(plan, answers) }
}
