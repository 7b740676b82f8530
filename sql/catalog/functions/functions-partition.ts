/** What may be asked about partitioned tables and their partitions, indexes alike. */
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import { sqlError } from '../../types/error.ts'
import { bound, type FunctionTable, set } from '../../types/function.ts'
import { OID } from '../../types/oids.ts'
import { RecordValue, type Value } from '../../types/value.ts'
import type { Catalog, RelationRow } from '../catalog.ts'
import { partitionConstraint } from '../partitions/partition-constraint.ts'
import { partitionHash } from '../partitions/partition-hash.ts'
import { expressionText } from '../print/deparse.ts'
import { partitioningText } from '../print/partition-text.ts'
import { contextOf, definition, fromCatalog } from './call-context.ts'

/** A partitioned table, a partition, or an index of one. */
function inTree(catalog: Catalog, wanted: number): RelationRow | undefined {
  const row = catalog.relation(oid(wanted))
  if (row === undefined) return undefined
  return isPartitioned(catalog, row) || isPartition(catalog, row) ? row : undefined
}
const isPartitioned = (catalog: Catalog, row: RelationRow): boolean =>
  (row.index === undefined ? row : catalog.relation(row.index.table))?.partitioning !== undefined
const isPartition = (_: Catalog, row: RelationRow): boolean =>
  row.bound !== undefined || (row.index !== undefined && row.parents !== undefined)

function lineOf(catalog: Catalog, row: RelationRow): RelationRow[] {
  const line = [row]
  for (let at = row; isPartition(catalog, at); line.push(at)) at = catalog.relation(at.parents![0]!)!
  return line
}

function* treeOf(catalog: Catalog, row: RelationRow): Iterable<Value> {
  let level: readonly RelationRow[] = [row]
  for (let depth = 0; level.length > 0; depth++) {
    for (const each of level) {
      const parent: Oid | null = isPartition(catalog, each) && !catalog.isLeftOut(each) ? each.parents![0]! : null
      yield new RecordValue(
        [each.oid, parent, !isPartitioned(catalog, each), depth],
        [OID.regclass, OID.regclass, OID.bool, OID.int4],
      )
    }
    level = level.flatMap((each) => catalog.children(each.oid)).filter((each) => !catalog.isLeftOut(each))
  }
}

export const PARTITION_FUNCTIONS: FunctionTable = {
  pg_get_partkeydef: definition((c, wanted: number) => {
    const row = c.catalog.relation(oid(wanted))
    return row?.partitioning === undefined ? null : partitioningText(c, row)
  }),
  pg_get_partition_constraintdef: definition((c, wanted: number) => {
    const row = c.catalog.relation(oid(wanted))
    const constraint = row && partitionConstraint(c.catalog, row)
    return constraint === undefined ? null : expressionText(c, constraint, row)
  }),
  pg_partition_root: fromCatalog((c, wanted: number) => {
    const row = inTree(c.catalog, wanted)
    return row === undefined ? null : lineOf(c.catalog, row).at(-1)!.oid
  }),
  pg_partition_ancestors: set((call) => (wanted: number) => {
    const { catalog } = contextOf(call)
    const row = inTree(catalog, wanted)
    return row === undefined ? [] : lineOf(catalog, row).map((each) => each.oid)
  }),
  pg_partition_tree: set((call) => (wanted: number) => {
    const { catalog } = contextOf(call)
    const row = inTree(catalog, wanted)
    return row === undefined ? [] : treeOf(catalog, row)
  }),
  satisfies_hash_partition: bound<Value[]>((call) => {
    const c = contextOf(call)
    return (parent, modulus, remainder, ...values) => {
      if (parent === null || modulus === null || remainder === null) return false
      const table = c.catalog.relation(oid(parent as number))
      if (table?.partitioning?.strategy !== 'hash')
        throw sqlError('42809', `"${table?.name ?? parent}" is not a hash partitioned table`)
      if ((modulus as number) <= 0)
        throw sqlError('22023', 'modulus for hash partition must be an integer value greater than zero')
      if ((remainder as number) < 0)
        throw sqlError('22023', 'remainder for hash partition must be an integer value greater than or equal to zero')
      if ((remainder as number) >= (modulus as number))
        throw sqlError('22023', 'remainder for hash partition must be less than modulus')
      if (values.length !== table.partitioning.keys.length)
        throw sqlError(
          '22023',
          `number of partitioning columns (${table.partitioning.keys.length}) does not match number of partition keys provided (${values.length})`,
        )
      const hash = partitionHash(c.catalog, table.partitioning, c)(values)
      return hash % BigInt(modulus as number) === BigInt(remainder as number)
    }
  }),
}
