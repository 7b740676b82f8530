/**
 * Joins on the split key: both sides are read in the order of the column that they are joined by, the first of their primary keys. A
 * piece of the outer side then meets only the same stretch of the inner one, and reads no more of it.
 *
 *     orders   [──── 1…999 ────|──── 1000…1999 ────|── 2000… ──]
 *     lines    [─── 1…999 ───|───── 1000…1999 ─────|─ 2000… ─]       lines.order = orders.id
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import { clusteredIndex } from '../../access/keys.ts'
import type { Catalog } from '../../catalog/catalog.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Plan, Split } from '../../plan/plan.ts'
import { OID } from '../../types/oids.ts'

type Scan = Split['scans'][number]
type Join = Extract<Plan, { kind: 'hash-join' | 'merge-join' | 'nested-loop' }>

/** Types whose equal values are equal bytes in a key, and how many. */
const KEY_BYTES = new Map<Oid, number>([
  [OID.int2, 3],
  [OID.int4, 5],
  [OID.int8, 9],
  [OID.uuid, 18],
])
/** Joins in which each outer row makes its own rows. */
export const BY_OUTER_ROW: readonly string[] = ['inner', 'left', 'semi', 'anti']

export interface Aligned {
  /** Where the key stands in the plan's rows; -1 once it is left out. */
  readonly column: number
  readonly type: Oid
  readonly keyBytes: number
  /** The outermost first. */
  readonly scans: readonly Scan[]
  readonly joins: readonly Plan[]
}

/** undefined: its rows do not come from one table in the order of such a key. */
export function alignedIn(plan: Plan, catalog: Catalog): Aligned | undefined {
  switch (plan.kind) {
    case 'seq-scan':
    case 'index-scan':
      return ofScan(plan, catalog)
    case 'filter':
    case 'materialize':
      return alignedIn(plan.input, catalog)
    case 'project':
    case 'project-set': {
      const below = alignedIn(plan.input, catalog)
      return below && { ...below, column: plan.targets.findIndex((target) => isKey(target, below)) }
    }
    case 'hash-join':
    case 'merge-join':
    case 'nested-loop': {
      const outer = BY_OUTER_ROW.includes(plan.join) ? alignedIn(plan.outer, catalog) : undefined
      const inner = outer && alignedIn(plan.inner, catalog)
      if (outer === undefined || inner?.type !== outer.type || !joinsKeys(plan, outer, inner)) return outer
      return { ...outer, scans: [...outer.scans, ...inner.scans], joins: [...outer.joins, ...inner.joins, plan] }
    }
    default:
      return undefined
  }
}

function ofScan(scan: Scan, catalog: Catalog): Aligned | undefined {
  const table = catalog.relation(scan.table)
  const index = table && clusteredIndex(catalog, table)
  const key = index?.index?.keys[0]
  if (key === undefined || key.descending || (scan.kind === 'index-scan' && scan.index !== index!.oid)) return undefined
  const keyBytes = KEY_BYTES.get(key.type)
  if (keyBytes === undefined) return undefined
  return { column: scan.wanted.indexOf(key.column), type: key.type, keyBytes, scans: [scan], joins: [] }
}

function joinsKeys(join: Join, outer: Aligned, inner: Aligned): boolean {
  if (join.kind !== 'nested-loop')
    return !join.nullAware && join.outerKeys.some((key, i) => isKey(key, outer) && isKey(join.innerKeys[i]!, inner))
  const [scan] = inner.scans
  const bound = scan?.kind === 'index-scan' ? scan.bounds.equal[0] : undefined
  const sought = bound?.kind === 'value' ? bound.expression : undefined
  return (
    sought?.kind === 'outer' &&
    join.params.some(({ slot, expression }) => slot === sought.slot && isKey(expression, outer))
  )
}

const isKey = (e: Expression, { column }: Aligned): boolean => e.kind === 'column' && e.index === column
