/**
 * Rows by their distance from a value, through an index of terms. The operator class gives ever wider searches; what one finds is
 * measured, and handed on once no row outside of it can be nearer:
 *
 *     within 1    finds 0.4 1.2          gives 0.4
 *     within 3    finds 1.1 2.5 3.6      gives 1.1 1.2 2.5
 *
 * When the searches run out or find too much, the remaining rows come from a sort of the table.
 */
import type { Key } from '../../../storage/keys/brand.ts'
import { rowPrefix } from '../../access/keys.ts'
import { termClass } from '../../access/methods/methods.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Plan } from '../../plan/plan.ts'
import { OID } from '../../types/oids.ts'
import type { Value } from '../../types/value.ts'
import type { CompileEnv } from '../env.ts'
import { compileValue } from '../expression/compile.ts'
import { BATCH_ROWS, type Execution, type MutableRow, type Operator, Pause, type Steps } from '../operator.ts'
import { inBatches } from '../simple.ts'
import { proposedRows } from './bitmap.ts'
import { boundValue } from './bound-value.ts'
import { rowsOfKeys } from './index-pages.ts'
import { compilePages } from './scan.ts'
import type { ScanPlan } from './scan-source.ts'

type NearestScan = Extract<Plan, { kind: 'nearest-scan' }>

/** Rows that one search may propose: they are held in memory. */
const PROPOSED_MAX = 50_000

export function compileNearest(plan: NearestScan, env: CompileEnv): Operator {
  const columns = plan.withKey ? plan.columns : [...plan.columns, { name: '', type: OID.internal, typmod: -1 }]
  const scan: ScanPlan = { ...plan, kind: 'seq-scan', withKey: true, columns }
  const search = compileSearches(plan, scan, env)
  return {
    *run(x) {
      const given = new Set<Value>()
      const keyOf = (row: MutableRow): Value => row[plan.wanted.length]!
      function* unseen(steps: Steps, isLast: boolean): Steps {
        for (const step of steps) {
          if (step instanceof Pause) {
            yield step
            continue
          }
          const rows = step.filter((row) => !given.has(keyOf(row)))
          if (!isLast) for (const row of rows) given.add(keyOf(row))
          if (rows.length > 0) yield rows.map((row) => row.slice(0, plan.columns.length))
        }
      }
      yield* unseen(search(x), false)
      // A LIMIT above seldom wants more than the first sort keeps.
      const limit = given.size + BATCH_ROWS
      yield* unseen(env.compilePlan(sorted(scan, plan.distance, limit), env).run(x), false)
      if (given.size >= limit) yield* unseen(env.compilePlan(sorted(scan, plan.distance, undefined), env).run(x), true)
    },
  }
}

function compileSearches(plan: NearestScan, scan: ScanPlan, env: CompileEnv): (x: Execution) => Steps {
  const { catalog } = env
  const index = catalog.relation(plan.index)!
  const terms = termClass(catalog, index.index!.method, index.index!.keys[plan.key]!)!
  const prefix = rowPrefix(catalog.databaseOid, catalog.relation(plan.table)!)
  const read = compilePages(scan, env)
  const origin = boundValue(plan.value, env)
  const measuring = compileValue(plan.distance, env)
  return function* searched(x) {
    const value = origin(x)
    if (value === null || x.txn.hasBeneath) return
    const measure = measuring.bind(x)
    const seen = new Set<string>()
    let held: { readonly row: MutableRow; readonly distance: number }[] = []
    for (const { search, within } of terms.surroundings!(value)) {
      const proposed = yield* proposedRows(x, index, { key: plan.key, search })
      if (proposed === undefined || proposed.length > PROPOSED_MAX) return
      const keys = proposed.filter((row) => !seen.has(row)).map((row) => (prefix + row) as Key)
      for (const row of proposed) seen.add(row)
      for (const step of read(x, rowsOfKeys(x, keys, false))) {
        if (step instanceof Pause) yield step
        else for (const row of step) held.push({ row, distance: (measure(row) as number | null) ?? Number.NaN })
      }
      const near = held.filter(({ distance }) => distance < within).sort((a, b) => a.distance - b.distance)
      held = held.filter(({ distance }) => distance >= within)
      yield* inBatches(
        near.map(({ row }) => row),
        () => x.sliceOver(),
      )
    }
  }
}

const sorted = (input: Plan, expression: Expression, limit: number | undefined): Plan => ({
  kind: 'sort',
  input,
  keys: [{ expression, descending: false, nullsFirst: false }],
  limit: limit === undefined ? undefined : { kind: 'const', value: limit, type: OID.int8, typmod: -1 },
  offset: undefined,
  presorted: 0,
  columns: input.columns,
  estimate: input.estimate,
})
