/**
 * The first rows of each group, found without sorting all: for DISTINCT ON, and for ranks that a condition bounds. A table holds
 * each group's best rows so far. It only spares the sort above it work, so when memory is full its rows are handed on, and it
 * begins anew.
 */
import type { Plan } from '../../plan/plan.ts'
import type { CompileEnv } from '../env.ts'
import { compileRow } from '../expression/compile.ts'
import { keyColumnOf, keyTable } from '../hashing.ts'
import { batchBytes, hashMemoryBytes } from '../memory/memory.ts'
import { type MutableRow, type Operator, Pause, SLICE_OVER, type Steps } from '../operator.ts'
import { inBatches } from '../simple.ts'
import { cut, isOrderedByNumber, rowOrder, sortColumns } from './order.ts'

/** A kept row's share of the table. */
const ENTRY_BYTES = 48

export function compileGroupTop(plan: Extract<Plan, { kind: 'group-top' }>, env: CompileEnv): Operator {
  const input = env.compilePlan(plan.input, { ...env, isDrained: true })
  const group = compileRow(plan.group, env)
  const keys = sortColumns(plan.keys, plan.input.columns.length, env)
  const order = rowOrder(env.catalog, keys.columns)
  const { count, ties } = plan
  const isOne = count === 1 && !ties

  /** Puts the row at its place among a group's best, which are in order; answers how many more they are now. */
  const offer = (best: MutableRow[], row: MutableRow): number => {
    const before = best.length
    const toLast = before < count ? -1 : order(row, best[count - 1]!)
    if (toLast > 0 || (toLast === 0 && !ties)) return 0
    let at = ties ? before : Math.min(before, count - 1)
    for (; at > 0 && order(row, best[at - 1]!) < 0; at--) best[at] = best[at - 1]!
    best[at] = row
    while (best.length > count && order(best[best.length - 1]!, best[count - 1]!) > 0) best.pop()
    return best.length - before
  }

  const [first] = keys.columns
  const leadAt = first !== undefined && isOrderedByNumber(first.type) ? first.column : undefined
  const sign = first?.descending === true ? -1 : 1
  /** `leads`: the first key of each group's row, or NaN. They lie together, and most often decide without a look at that row. */
  const offerFirst = (firsts: MutableRow[], leads: number[], id: number, row: MutableRow): void => {
    const value = leadAt === undefined ? null : row[leadAt]
    const lead = typeof value === 'number' ? sign * value : Number.NaN
    if (id < firsts.length && !(lead < leads[id]!) && (lead > leads[id]! || order(row, firsts[id]!) >= 0)) return
    firsts[id] = row
    leads[id] = lead
  }

  return {
    *run(x) {
      const groupOf = group.bind(x)
      const extend = keys.extend(x)
      let table = keyTable(env.catalog, plan.group.map(keyColumnOf))
      let groups: MutableRow[][] = []
      /** In their place, where one row of each is wanted. */
      let firsts: MutableRow[] = []
      const leads: number[] = []
      let bytes = 0
      const handOn = (): Steps => {
        const rows = isOne ? firsts : groups.flat()
        cut(rows, keys.width)
        table = keyTable(env.catalog, plan.group.map(keyColumnOf))
        groups = []
        firsts = []
        bytes = 0
        return inBatches(rows, () => x.sliceOver())
      }
      for (const step of input.run(x)) {
        if (step instanceof Pause) {
          yield step
          continue
        }
        extend(step)
        let added = 0
        for (const row of step) {
          const id = table.add(groupOf(row))
          if (id === (isOne ? firsts : groups).length) added++
          if (isOne) offerFirst(firsts, leads, id, row)
          else if (id === groups.length) groups.push([row])
          else added += offer(groups[id]!, row)
        }
        bytes += added * (batchBytes(step) / step.length + ENTRY_BYTES)
        if (bytes > hashMemoryBytes(x)) yield* handOn()
        if (x.sliceOver()) yield SLICE_OVER
      }
      yield* handOn()
    },
  }
}
