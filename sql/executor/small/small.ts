/**
 * Plans that run for each outer row and make their few rows of its values, without a table:
 *
 *     EXISTS (SELECT FROM jsonb_array_elements(o.items) i WHERE i ->> 'sku' = $1)        LATERAL unnest(p.tags)
 *
 * Starting their operators would cost several times as much as their rows. So they are bound once an execution, as a chain of plain
 * calls (chain.ts). A chain cannot pause: where rows turn out to be many or slow, the operators run after all.
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import type { Catalog } from '../../catalog/catalog.ts'
import type { Expression } from '../../plan/expression.ts'
import { inputsOf } from '../../plan/inputs.ts'
import type { Plan } from '../../plan/plan.ts'
import { some } from '../../plan/walk.ts'
import { isOrderToStop, withInterludes } from '../../types/deadline.ts'
import { cursorOf, Given, stepsOf } from '../cursor.ts'
import { isVolatileExpression } from '../effects.ts'
import type { CompileEnv } from '../env.ts'
import { isBuiltIn } from '../expression/functions.ts'
import type { Cursor, Execution, Operator, RowBatch, RowChain, Step } from '../operator.ts'
import { expressionsOf, freeSlots, mayStop } from '../plan-walk.ts'
import { isWorthKeeping } from '../rescan.ts'
import { isSet } from '../scan/sets.ts'
import { compileChain, isChain } from './chain.ts'

/** After a run that was given up, so many go straight to the operators. */
const SKIPPED_RUNS = 16

export const isSmall = (plan: Plan, env: CompileEnv): boolean => isChain(plan) && isPure(plan, env)

/** `operators` compiles the plan in the usual way. */
export function compileSmall(plan: Plan, env: CompileEnv, operators: (env: CompileEnv) => Operator): Operator {
  let usual: Operator | undefined
  let compiled: RowChain | undefined
  const chain: RowChain = (x, take) => guarded(x, skipsOf(x, slow), (compiled ??= compileChain(plan, env))(x, take))
  const slow = (): Operator => (usual ??= operators({ ...env, isRescanned: false }))
  const open = (x: Execution): Cursor => {
    if (x.instruments !== undefined) return cursorOf(slow(), x)
    let gather = x.kept.get(chain) as (() => Cursor | undefined) | undefined
    if (gather === undefined) x.kept.set(chain, (gather = gathering(x, chain)))
    return gather() ?? cursorOf(slow(), x)
  }
  return { chain, open, run: (x) => stepsOf(open, x) }
}

/** Nothing in it waits, would be noticed if it ran twice, or had better be kept from run to run. */
function isPure(plan: Plan, env: CompileEnv): boolean {
  const { catalog } = env
  if (isWorthKeeping(plan, env) && freeSlots(plan).size === 0) return false
  if (plan.kind === 'aggregate' && !plan.aggregates.every((call) => isBuiltIn(call.function))) return false
  if (plan.kind === 'function-scan' && plan.columns.some(({ type }) => mayHaveChecks(type, catalog))) return false
  return expressionsOf(plan).every((e) => isPlain(e, catalog)) && inputsOf(plan).every((input) => isPure(input, env))
}

const isPlain = (e: Expression, catalog: Catalog): boolean =>
  !mayStop(e, catalog) &&
  !isVolatileExpression(e, catalog) &&
  !some(e, (node) => isSetFromElsewhere(node, catalog) || hidesCall(node, catalog))

const ONLY_READ: ReadonlySet<Expression['kind']> = new Set(['column', 'outer', 'const', 'param'])

/** Of a user's function: behind an operator, or in the check of a domain that it makes a value of. */
const hidesCall = (e: Expression, catalog: Catalog): boolean =>
  ('function' in e && !isBuiltIn(e.function)) || (!ONLY_READ.has(e.kind) && mayHaveChecks(e.type, catalog))

const mayHaveChecks = (type: Oid, catalog: Catalog): boolean => !isBuiltIn(type) && catalog.typeRow(type)?.kind !== 'e'

/** Not immutable only because they read settings. */
const OF_ARGUMENTS = /^(generate_series$|jsonb?_)/

function isSetFromElsewhere(e: Expression, catalog: Catalog): boolean {
  const row = isSet(e) ? catalog.function(e.function) : undefined
  return row !== undefined && row.volatility !== 'i' && !OF_ARGUMENTS.test(row.name)
}

/** Of one plan in one execution, however often it is bound. */
function skipsOf(x: Execution, name: object): { left: number } {
  if (!x.kept.has(name)) x.kept.set(name, { left: 0 })
  return x.kept.get(name) as { left: number }
}

function guarded(x: Execution, skips: { left: number }, run: () => boolean): () => boolean {
  const { context } = x
  return () => {
    if (skips.left-- > 0) return false
    // A user's function behind a cast to json runs to its end, as in a scan's loop.
    const { retry } = context
    context.retry = undefined
    try {
      const isWhole = withInterludes(run)
      skips.left = isWhole ? 0 : SKIPPED_RUNS
      return isWhole
    } finally {
      context.retry = retry
    }
  }
}

/** Each run's rows as one batch; undefined: it was given up. */
function gathering(x: Execution, chain: RowChain): () => Cursor | undefined {
  let rows: RowBatch = []
  const run = chain(x, (row) => rows.push(row) > 0)
  return () => {
    try {
      return run() ? new Given(rows.length > 0 ? rows : undefined) : undefined
    } catch (error) {
      if (rows.length === 0 || isOrderToStop(error)) throw error
      return new Failing(rows, error)
    } finally {
      rows = []
    }
  }
}

/** The rows before an error may be all that a LIMIT wants. */
class Failing extends Given {
  readonly #error: unknown
  constructor(rows: RowBatch, error: unknown) {
    super(rows)
    this.#error = error
  }
  override next(): Step {
    const rows = super.next()
    if (rows === undefined) throw this.#error
    return rows
  }
}
