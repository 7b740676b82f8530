/**
 * A WITH query that is read again for each outer row, for the rows that equal something of that row, is hashed once it has been read to
 * its end several times. Like a passing index this only proposes rows, in their order: the filter above is still asked of them.
 */
import type { Plan } from '../../plan/plan.ts'
import type { Row } from '../../types/value.ts'
import type { CompileEnv } from '../env.ts'
import { compilePredicate, compileRow } from '../expression/compile.ts'
import { batchBytes, outgrowsHeap } from '../memory/memory.ts'
import { BATCH_ROWS, type Execution, type Operator, Pause, SLICE_OVER, type Steps } from '../operator.ts'
import { isOfValue } from './bound-value.ts'
import { type Sought, soughtBy } from './sought.ts'

const SCANS_MIN = 8
/** Its rows may take so many times work_mem. */
const WORK_MEMS = 16

interface State {
  /** What the rows come from: a WITH inside a subquery has others in each run. */
  readonly source: unknown
  readonly settings: unknown
  scans: number
  rows?: Map<string, Row[]>
}

/** Undefined: the plan is no such filter. */
export function soughtInWith(plan: Plan, env: CompileEnv): (Sought & { readonly slot: number }) | undefined {
  if (plan.kind !== 'filter' || plan.input.kind !== 'cte-scan' || plan.input.work) return undefined
  const sought = soughtBy(plan.input, plan.predicate, env)
  return sought && { ...sought, slot: plan.input.slot }
}

/** `scan` is the filter's input. */
export function hashedWith(filter: Plan, scan: Operator, env: CompileEnv): Operator {
  const sought = soughtInWith(filter, env)
  if (sought === undefined) return scan
  const keys = compileRow(
    sought.keys.map(({ key }) => key),
    env,
  )
  const guards = sought.guards.map((guard) => compilePredicate(guard, env))
  const nameOf = (values: Row): string | undefined =>
    values.includes(null) ? undefined : sought.keys.map(({ hashKey }, at) => hashKey(values[at]!)).join()

  function* build(x: Execution, state: State): Steps {
    const [keysOf, tests] = [keys.bind(x), guards.map((guard) => guard.bind(x))]
    const rows = new Map<string, Row[]>()
    let bytes = 0
    for (const step of scan.run(x)) {
      if (step instanceof Pause) return
      bytes += batchBytes(step)
      if (bytes > WORK_MEMS * x.workMemBytes || outgrowsHeap(x, bytes)) return
      for (const row of step) {
        const name = tests.every((holds) => holds(row)) ? nameOf(keysOf(row)) : undefined
        if (name !== undefined && rows.get(name)?.push(row) === undefined) rows.set(name, [row])
      }
      if (x.sliceOver()) yield SLICE_OVER
    }
    state.rows = rows
  }

  /** Undefined: a scan has to tell. */
  const proposed = function* (x: Execution, state: State) {
    try {
      if (state.scans === SCANS_MIN) {
        state.scans++
        yield* build(x, state)
      }
      const values = state.rows && sought.values(x)?.[0]
      if (values === undefined) return undefined
      const name = nameOf(values)
      return (name !== undefined && state.rows?.get(name)) || []
    } catch (error) {
      // The filter may never compute that value. If it does, it fails as this has.
      if (isOfValue(error)) return undefined
      throw error
    }
  }

  return {
    *run(x) {
      const [source, settings] = [x.kept.get(sought.slot), sought.settings(x)]
      let state = x.kept.get(sought) as State | undefined
      if (state === undefined || state.source !== source || state.settings !== settings)
        x.kept.set(sought, (state = { source, settings, scans: 0 }))
      const rows = yield* proposed(x, state)
      if (rows === undefined) {
        yield* scan.run(x)
        state.scans++
      } else
        for (let at = 0, count = 2; at < rows.length; at += count, count = Math.min(4 * count, BATCH_ROWS))
          yield rows.slice(at, at + count).map((row) => row.slice())
    },
  }
}
