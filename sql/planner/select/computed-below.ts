/**
 * Aggregates and windows evaluate their inputs in loops that cannot stop halfway. A user's function may have to, for it may
 * loop, run DDL or wait for a lock, and so may a long subquery. Such inputs are computed by a projection below:
 *
 *     count(create_partition(day))    →    Aggregate count(column 1) ← Project day, create_partition(day)
 */

import { FIRST_USER_OID } from '../../catalog/builtin/bootstrap.ts'
import { typedLike } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Plan } from '../../plan/plan.ts'
import { some } from '../../plan/walk.ts'
import { isVolatile, relationsIn } from '../conditions.ts'
import { infoOf } from '../layout.ts'
import type { Level } from '../level.ts'
import type { Path } from '../path.ts'
import { isRepeatable } from '../repeatable.ts'

export class ComputedBelow {
  readonly #level: Level
  readonly #path: Path
  readonly #targets: Expression[] = []
  /** What the projection adds to the path's rows. */
  readonly entries: Expression[] = []

  constructor(level: Level, path: Path) {
    this.#level = level
    this.#path = path
  }

  /** The expression over the rows of `plan`. With a `filter`, it is evaluated only for rows that pass. */
  lower(e: Expression, filter?: Expression): Expression {
    const value = this.#level.lower(e, this.#path.layout)
    if (!mayTakeLong(this.#level, value) || (filter !== undefined && isVolatile(this.#level, filter))) return value
    return this.#add(e, value, filter)
  }

  /** The same for a key of groups, which is evaluated once more for a row that comes back from a file. */
  lowerKey(e: Expression): Expression {
    if (isRepeatable(this.#level.shared.catalog, e)) return this.lower(e)
    return this.#add(e, this.#level.lower(e, this.#path.layout))
  }

  #add(e: Expression, value: Expression, filter?: Expression): Expression {
    const { layout } = this.#path
    const typed = typedLike(e)
    const otherwise: Expression = { kind: 'const', value: null, ...typed }
    const when = filter && this.#level.lower(filter, layout)
    const column: Expression = { kind: 'column', index: layout.entries.length + this.entries.length, ...typed }
    this.#targets.push(
      when === undefined
        ? value
        : { kind: 'case', arg: undefined, whens: [{ when, then: value }], otherwise, ...typed },
    )
    this.entries.push(column)
    return column
  }

  /** To be read when all inputs are lowered. */
  get plan(): Plan {
    const { plan, layout } = this.#path
    if (this.#targets.length === 0) return plan
    const kept = layout.entries.map((e, index): Expression => ({ kind: 'column', index, ...typedLike(e) }))
    const targets = [...kept, ...this.#targets]
    return { kind: 'project', input: plan, targets, columns: targets.map((e) => infoOf(e)), estimate: plan.estimate }
  }
}

/** Of reading some thousand rows. */
const LONG_COST = 100

function mayTakeLong(level: Level, e: Expression): boolean {
  return some(e, (node) => {
    if (node.kind === 'subplan') return node.params.length > 0 && node.plan.estimate.totalCost > LONG_COST
    return isUsersCall(level, node)
  })
}

/** The same for a key of a sort. */
export const isLongKey = (level: Level, e: Expression): boolean =>
  some(e, (node) => isUsersCall(level, node) && relationsIn(node).size > 0)

const isUsersCall = ({ shared }: Level, e: Expression): boolean =>
  e.kind === 'call' && e.function >= FIRST_USER_OID && shared.catalog.function(e.function)?.body !== undefined
