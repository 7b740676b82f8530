/**
 * Inputs one after the other. Of a partitioned table only those partitions are read that can have what is asked for: values
 * of parameters, and of a join's outer side, are known when a run begins.
 */
import { invariant } from '../../../storage/keys/invariant.ts'
import { survivors, valuesIn } from '../../catalog/partitions/prune.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Plan, Pruning } from '../../plan/plan.ts'
import type { Value } from '../../types/value.ts'
import type { Compiled, CompileEnv } from '../env.ts'
import { compileValue } from '../expression/compile.ts'
import type { Execution, Operator, Steps } from '../operator.ts'
import { compileMerging } from './merge-append.ts'

type AppendPlan = Extract<Plan, { kind: 'append' }>

export function compileAppend(plan: AppendPlan, env: CompileEnv): Operator {
  const inputs = plan.inputs.map((input) => env.compilePlan(input, env))
  const isRead = plan.pruning && compilePruning(plan.pruning, env)
  const merged = plan.keys && compileMerging(plan, plan.keys, env)
  return {
    run(x) {
      const read = isRead === undefined ? inputs : inputs.filter(isRead(x))
      return merged === undefined
        ? appended(read, x)
        : merged(
            read.map((input) => input.run(x)),
            x,
          )
    },
  }
}

function* appended(inputs: readonly Operator[], x: Execution): Steps {
  for (const input of inputs) yield* input.run(x)
}

/** Whether an input, by its place, is read in this run. */
function compilePruning(
  { table, members, tests }: Pruning,
  env: CompileEnv,
): (x: Execution) => (input: unknown, at: number) => boolean {
  const { catalog } = env
  const row = catalog.relation(table)
  invariant(row !== undefined, `relation ${table}`)
  const values = new Map<Expression, Compiled<Value>>()
  for (const e of tests.flatMap(valuesIn)) values.set(e, compileValue(e, env))
  return (x) => {
    const known = new Map<Expression, Value>()
    const valueFor = (e: Expression): Value => {
      if (!known.has(e)) known.set(e, values.get(e)!.bind(x)([]))
      return known.get(e)!
    }
    const kept = survivors(catalog, row, tests, valueFor, x.context)
    return (_, at) => kept.has(members[at]!)
  }
}
