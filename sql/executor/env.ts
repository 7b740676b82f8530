/**
 * What compiling a plan or an expression needs, and what comes out. Everything compiled is shared by all executions of a
 * plan, so it keeps no state of one; `bind(x)` gives the function that one execution calls for its rows.
 *
 *     const predicate = compilePredicate(plan.predicate, env)      once a plan, makes nothing yet
 *     const holds = predicate.bind(x)                              once an execution
 *     if (holds(row)) …                                            once a row
 */

import type { Catalog } from '../catalog/catalog.ts'
import type { Expression } from '../plan/expression.ts'
import type { Plan } from '../plan/plan.ts'
import type { Row } from '../types/value.ts'
import type { Execution, Operator } from './operator.ts'

export interface CompileEnv {
  readonly catalog: Catalog
  /**
   * 'often': expressions become generated JavaScript (about 15 us each to make, a few ns a row). 'once': they are walked
   * (nothing to make, about 100 ns a node and row): for statements that see few rows and are not repeated.
   */
  readonly mode: 'once' | 'often'
  /** Above are rows to be changed: one that users' functions have chosen is handed on before they see the next. */
  readonly rowByRow?: boolean
  /** The consumer reads every row, so built-in functions with side effects may run a batch ahead of it (effects.ts). */
  readonly isDrained?: boolean
  /** Even so they may not: the statement itself reads what they change. undefined: the plan has not been looked at yet. */
  readonly isObserved?: boolean
  /** It may run many times in one execution: for each outer row, or each round of a recursion (rescan.ts). */
  readonly isRescanned?: boolean
  /** The slots of the recursive WITH queries around it (`mayBeEndless`). */
  readonly endlessCtes?: readonly number[]
  /** The slots of the WITH queries around it that call users' volatile functions when they are read (`actsWhenRead`). */
  readonly actingCtes?: readonly number[]
  /** A LIMIT above takes so many rows: whoever gathers a batch hands it on when that number is reached, in case it is enough. */
  readonly firstRows?: number | undefined
  /** All rows of this plan are taken in before anything is done with one: nobody can tell whether they come in batches. */
  readonly gathered?: Plan
  /** Of this plan's rows nothing is read but by these expressions: a scan need not decode what only its filter asks for. */
  readonly projected?: { readonly plan: Plan; readonly by: readonly Expression[] }
  /** Its outer rows count only if they have a partner. Where its inner rows are few, the execution keeps them under `innerKeys`. */
  readonly probing?: Extract<Plan, { kind: 'hash-join' | 'merge-join' }>
  /** The door of the executor, handed down so that subplans in expressions can be compiled below it. */
  readonly compilePlan: (plan: Plan, env: CompileEnv) => Operator
}

export interface Compiled<T> {
  bind(x: Execution): (row: Row) => T
}
/** Over two rows, a join's outer and inner. */
export interface CompiledPair<T> {
  bind(x: Execution): (outer: Row, inner: Row) => T
}

export type ExpressionEnv = Pick<CompileEnv, 'catalog' | 'mode' | 'endlessCtes' | 'actingCtes' | 'compilePlan'>
