/** The constraints that a table's descriptor lists. */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { ConstraintRow, RelationRow } from '../../catalog/catalog.ts'
import { sqlError } from '../../types/error.ts'
import { current, type Ddl, update } from '../context.ts'

export interface Adding {
  readonly fresh: boolean
  /** The column it was written with: gives its name to it. */
  readonly column?: string
}

export const constraintNamed = (table: RelationRow, name: string): ConstraintRow | undefined =>
  table.constraints.find((each) => each.name === name)

export function requireFree(table: RelationRow, name: string): void {
  if (constraintNamed(table, name) !== undefined)
    throw sqlError('42710', `constraint "${name}" for relation "${table.name}" already exists`)
}

export function append(ddl: Ddl, tableOid: Oid, row: ConstraintRow): void {
  const table = current(ddl, tableOid)
  update(ddl, { ...table, constraints: [...table.constraints, row] })
}
