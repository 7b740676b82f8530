/** A system table has no indexes, but gives quickly the rows in which one column has a value, or one of a list of values. */
import type { RelationRow } from '../../catalog/catalog.ts'
import { hasByteEquality } from '../../catalog/types/collations.ts'
import { commonCollation } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import { stripRelabel } from '../../plan/walk.ts'
import { OID } from '../../types/oids.ts'
import { isVolatile, relationsIn } from '../conditions.ts'
import { elementsIn } from '../estimate.ts'
import { columnCondition } from './key-range.ts'
import type { ScanRequest } from './scan.ts'
import { rowsOfLookup } from './system-tables.ts'

interface Lookup {
  readonly column: number
  /** Or an array of them. */
  readonly value: Expression
  readonly rows: number
}

const EQUAL = 3

/** By the condition that leaves the fewest rows. */
export function virtualLookup(r: ScanRequest, table: RelationRow): Lookup | undefined {
  let best: Lookup | undefined
  for (const e of r.conditions) {
    const match = e.kind === 'any-array' ? listCondition(r, e) : columnCondition(r, e)
    if (match?.strategy !== EQUAL || match.column.kind !== 'var') continue
    const { column } = match.column
    const each = rowsOfLookup(table, column)
    if (each === undefined) continue
    const rows = e.kind === 'any-array' ? each * Math.max(1, elementsIn(e.right)) : each
    if (best === undefined || rows < best.rows) best = { column, value: match.value, rows }
  }
  return best
}

function listCondition({ level, relation, available }: ScanRequest, e: Extract<Expression, { kind: 'any-array' }>) {
  const { catalog } = level.shared
  const { left, right } = e
  const isUsable =
    !e.all &&
    (left.type === OID.oid || left.type === OID.name) &&
    relationsIn(left).has(relation) &&
    [...relationsIn(right)].every((each) => each !== relation && available.has(each)) &&
    !isVolatile(level, right) &&
    hasByteEquality(catalog, commonCollation([left, right]))
  return isUsable
    ? { column: stripRelabel(left), strategy: catalog.btreeStrategy(e.operator)?.strategy, value: right }
    : undefined
}
