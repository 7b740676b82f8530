/**
 * A hash join whose outer side is a table read in the order of the join's key need not read what lies outside of the inner keys.
 * Where keys are numbered as rows come, that is most of the table:
 *
 *     FROM lines JOIN orders ON orders.id = lines.order_id WHERE orders.day = …      lines from that day's first order to its last
 */
import { clusteredIndex } from '../../access/keys.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Plan, PlanJoin } from '../../plan/plan.ts'
import type { Relation } from '../../plan/query.ts'
import { OID } from '../../types/oids.ts'
import type { Estimator } from '../estimate.ts'
import type { Level } from '../level.ts'
import { type Path, rowsOf } from '../path.ts'

const WHOLE: ReadonlySet<number> = new Set([OID.int2, OID.int4, OID.int8, OID.date, OID.timestamp, OID.timestamptz])
/** Joins that want no outer row without a partner. */
const DROPPING: ReadonlySet<PlanJoin> = new Set(['inner', 'semi', 'right', 'right-semi', 'right-anti'])
/** A smaller table is read in no time; and keys for a quarter of its rows seldom leave much of it out. */
const ROWS_MIN = 5000
const IN_ORDER = 0.999

export interface Narrowing {
  /** Of the outer side, what is expected to be read. */
  readonly share: number
  apply(join: Plan): Plan
}

/** `key` and `other`: the join's first keys, of the outer and the inner side. Undefined where that is not so. */
export function narrowing(
  c: Context,
  join: PlanJoin,
  outer: Path,
  key: Expression,
  inner: Path,
  other: Expression,
): Narrowing | undefined {
  const { catalog, applies, enabled } = c.level.shared
  const scan = outer.plan
  if (!DROPPING.has(join) || scan.kind !== 'seq-scan' || scan.currentOf !== undefined || key.kind !== 'var')
    return undefined
  if (key.type !== other.type || !WHOLE.has(key.type)) return undefined
  const index = clusteredIndex(catalog, catalog.relation(scan.table)!)
  if (index?.index === undefined || index.index.keys[0]!.column !== scan.wanted[outer.layout.find(key)])
    return undefined
  if (c.estimator.rowsOf(scan.table) < Math.max(ROWS_MIN, rowsOf(inner) * 4)) return undefined
  if (!applies('narrow-scan-to-keys') || !enabled('enable_indexscan')) return undefined
  const bound = (slot: number) => ({
    expression: { kind: 'outer', slot, type: key.type, typmod: -1 } as Expression,
    inclusive: true,
  })
  const apply = (plan: Plan): Plan => {
    const range = { least: c.level.newSlot(), greatest: c.level.newSlot() }
    const bounds = { equal: [], lower: bound(range.least), upper: bound(range.greatest), notNull: true }
    const read = { ...scan, kind: 'index-scan', index: index.oid, bounds, reverse: false, unique: false } as const
    return plan.kind === 'hash-join' ? { ...plan, range, outer: read } : plan
  }
  return { share: stretchOf(c, inner, other), apply }
}

interface Context {
  readonly level: Level
  readonly estimator: Estimator
  readonly relations: readonly Relation[]
}

/** Only where a range of an index, and the key, both follow the order of their table is it known that the keys lie together. */
function stretchOf({ estimator, relations }: Context, { plan, found, order }: Path, key: Expression): number {
  if (plan.kind !== 'index-scan' || found === undefined || order.length === 0) return 1
  const follows = [order[0]!.expression, key].every((e) => estimator.correlation(e, relations) > IN_ORDER)
  return follows ? Math.min(1, found / estimator.rowsOf(plan.table)) : 1
}
