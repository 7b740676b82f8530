/**
 * Inputs that each come in order, merged into one order; equal rows in the order of their inputs. An input is asked for its next batch
 * only when its last row has gone.
 */
import type { Plan, PlanSortKey } from '../../plan/plan.ts'
import type { CompileEnv } from '../env.ts'
import { BATCH_ROWS, type Execution, Pause, type RowBatch, type Steps } from '../operator.ts'
import { cut, type RowOrder, rowOrder, sortColumns } from '../sort/order.ts'

interface Input {
  readonly steps: Steps
  readonly number: number
  batch: RowBatch
  at: number
}

export function compileMerging(
  plan: Plan,
  keys: readonly PlanSortKey[],
  env: CompileEnv,
): (all: readonly Steps[], x: Execution) => Steps {
  const { columns, width, extend } = sortColumns(keys, plan.columns.length, env)
  const order = rowOrder(env.catalog, columns)
  return function* merged(all, x) {
    const inputs = all.map((steps, number): Input => ({ steps, number, batch: [], at: 0 }))
    const addKeys = extend(x)
    const queue: Input[] = []
    try {
      for (const input of inputs) if (yield* refill(input, addKeys)) enqueue(queue, input, order)
      let out: RowBatch = []
      for (let input = queue.pop(); input !== undefined; input = queue.pop()) {
        out.push(input.batch[input.at++]!)
        const isUsedUp = input.at === input.batch.length
        if (isUsedUp || out.length === BATCH_ROWS) {
          cut(out, width)
          yield out
          out = []
        }
        if (!isUsedUp || (yield* refill(input, addKeys))) enqueue(queue, input, order)
      }
    } finally {
      for (const { steps } of inputs) steps.return(undefined)
    }
  }
}

/** False: the input has ended. */
function* refill(input: Input, addKeys: (batch: RowBatch) => void): Generator<Pause, boolean, undefined> {
  for (;;) {
    const { done, value } = input.steps.next()
    if (done) return false
    if (value instanceof Pause) yield value
    else if (value.length > 0) {
      addKeys(value)
      input.batch = value
      input.at = 0
      return true
    }
  }
}

/** The input whose row comes first stands last. */
function enqueue(queue: Input[], input: Input, order: RowOrder): void {
  const row = input.batch[input.at]!
  let at = queue.length
  for (let low = 0; low < at;) {
    const middle = (low + at) >> 1
    const other = queue[middle]!
    if ((order(other.batch[other.at]!, row) || other.number - input.number) > 0) low = middle + 1
    else at = middle
  }
  queue.splice(at, 0, input)
}
