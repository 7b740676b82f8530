/**
 * A scan of which few rows are kept, in two steps: all rows with the columns that decide, then the whole of the chosen ones by their
 * keys. It pays where those columns and the primary key have a fixed width, so that the engine has them at hand (`valueBytes`).
 *
 *     SELECT * FROM accounts ORDER BY balance LIMIT 10        (id, balance) of a million rows, then ten gets
 */
import { VALUE_BYTES_MAX } from '../../../storage/kv/kv.ts'
import { clusteredIndex, keyColumn, keyWriter, rowPrefix } from '../../access/keys.ts'
import { layoutOf, leadingBytes } from '../../access/row.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Plan, RowSource } from '../../plan/plan.ts'
import { some } from '../../plan/walk.ts'
import { fitsLoop } from '../effects.ts'
import type { CompileEnv } from '../env.ts'
import { type Execution, Pause, type Steps } from '../operator.ts'
import { rowsOfKeys } from './index-pages.ts'
import { compilePages } from './scan.ts'

export interface LateColumns {
  /** The columns that decide stand where they stood; the others hold anything, and the key's come behind them. */
  readonly scan: Plan
  /** The rows of the whole scan for some of these, in their order. Not for a transaction that `hasBeneath`. */
  whole(x: Execution, chosen: Steps): Steps
}

/** What reading about 10,000 rows costs. */
const COST_MIN = 200

/** `deciding`: over the scan's rows. Undefined: it does not pay. */
export function compileLateColumns(
  plan: Plan,
  deciding: readonly Expression[],
  env: CompileEnv,
): LateColumns | undefined {
  if (plan.kind !== 'seq-scan' || plan.withKey || plan.currentOf !== undefined) return undefined
  if (plan.estimate.totalCost < COST_MIN || plan.wanted.some((attribute) => attribute <= 0)) return undefined
  const { catalog } = env
  const table = catalog.relation(plan.table)!
  const keys = clusteredIndex(catalog, table)?.index?.keys
  const read = plan.filter === undefined ? deciding : [plan.filter, ...deciding]
  const isPlain = (e: Expression) => fitsLoop(e, env) && !some(e, ({ kind }) => kind === 'subplan')
  if (keys === undefined || !read.every(isPlain)) return undefined

  const decides = (index: number) => read.some((e) => some(e, (part) => part.kind === 'column' && part.index === index))
  const wanted = [
    ...plan.wanted.map((attribute, index) => (decides(index) ? attribute : keys[0]!.column)),
    ...keys.map((key) => key.column),
  ]
  if (isNarrow(plan, env) || !isNarrow({ ...plan, wanted }, env)) return undefined

  const keyOf = keyWriter(
    rowPrefix(catalog.databaseOid, table),
    keys.map((key) => keyColumn(key, catalog)),
    keys.map((_, i) => plan.wanted.length + i),
  )
  const columns = [...plan.columns, ...keys.map(({ type, typmod }) => ({ name: '', type, typmod }))]
  const decode = compilePages({ ...plan, filter: undefined }, env)
  return {
    scan: { ...plan, wanted, columns },
    *whole(x, chosen) {
      for (const step of chosen) {
        if (step instanceof Pause) yield step
        else yield* decode(x, rowsOfKeys(x, step.map(keyOf), false))
      }
    },
  }
}

/** Whether the engine may have all at hand that the scan reads. */
export const isNarrow = ({ table, wanted }: RowSource, { catalog }: CompileEnv): boolean =>
  (leadingBytes(layoutOf(catalog.relation(table)!, catalog), wanted) ?? Number.POSITIVE_INFINITY) <= VALUE_BYTES_MAX
