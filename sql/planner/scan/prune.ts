/**
 * Conditions that a partitioned table's key can be asked by, as tests of partitions: `column op value` with a value from
 * elsewhere, IS NULL, = ANY, and what AND and OR make of them.
 */
import type { RelationRow } from '../../catalog/catalog.ts'
import { survivors } from '../../catalog/partitions/prune.ts'
import { hasByteEquality, isLooseRow } from '../../catalog/types/collations.ts'
import { commonCollation } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import type { PartitionTest, Pruning } from '../../plan/plan.ts'
import { some, stripRelabel } from '../../plan/walk.ts'
import { isOtherTime } from '../../types/datetime/equal-times.ts'
import { OID } from '../../types/oids.ts'
import type { Value } from '../../types/value.ts'
import { isVolatile, relationsIn } from '../conditions.ts'
import { layoutOf } from '../layout.ts'
import { columnCondition, isComparable, isKeyOf } from './key-range.ts'
import type { ScanRequest } from './scan.ts'

export const partitionTests = (r: ScanRequest, table: RelationRow): PartitionTest[] =>
  r.conditions.flatMap((e) => testOf(r, table, e) ?? [])

function testOf(r: ScanRequest, table: RelationRow, e: Expression): PartitionTest | undefined {
  const { catalog } = r.level.shared
  const lower = (value: Expression) => r.level.lower(value, layoutOf([]), r.slotOf)
  const own = (arg: Expression) => {
    const column = stripRelabel(arg)
    const { keys } = table.partitioning!
    const type = catalog.baseType(column.type)
    const at = keys.findIndex((key) => column.kind !== 'var' && key.type === column.type && isKeyOf(r, key, column))
    if (at >= 0) return { column: -1 - at, type }
    if (column.kind !== 'var' || column.level > 0 || column.relation !== r.relation || column.column <= 0)
      return undefined
    // No subquery is run for a test that may say nothing.
    const isKey = keys.some((key) => key.column === column.column)
    return isKey || !some(e, (node) => node.kind === 'outer') ? { column: column.column, type } : undefined
  }
  switch (e.kind) {
    case 'and':
    case 'or': {
      const tests = e.args.map((arg) => testOf(r, table, arg))
      // Of an OR every branch has to say something.
      if (e.kind === 'or' && tests.includes(undefined)) return undefined
      return { kind: e.kind, tests: tests.filter((test) => test !== undefined) }
    }
    case 'is-null': {
      const column = e.argIsRow ? undefined : own(e.arg)
      return column && { kind: 'null', column: column.column, negated: e.negated }
    }
    case 'var':
    case 'not': {
      const column = own(e.kind === 'not' ? e.arg : e)
      if (column?.type !== OID.bool) return undefined
      const value: Expression = { kind: 'const', value: e.kind === 'var', type: OID.bool, typmod: -1 }
      return { kind: 'compare', column: column.column, strategy: 3, value }
    }
    case 'any-array': {
      const column = own(e.left)
      if (
        column === undefined ||
        e.all ||
        isLooseRow(catalog, e.left) ||
        !hasByteEquality(catalog, commonCollation([e.left, e.right])) ||
        isVolatile(r.level, e.right) ||
        catalog.btreeStrategy(e.operator)?.strategy !== 3
      )
        return undefined
      const element = catalog.typeRow(e.right.type)?.element
      if (element === undefined || !isComparable(column.type, catalog.baseType(element))) return undefined
      if (![...relationsIn(e.right)].every((each) => each !== r.relation && r.available.has(each))) return undefined
      return { kind: 'any', column: column.column, array: lower(e.right) }
    }
    default: {
      const found = columnCondition(r, e)
      const column = found && own(found.column)
      if (found === undefined || column === undefined) return undefined
      const { strategy, value } = found
      const test = { kind: 'compare', column: column.column } as const
      if (isComparable(column.type, catalog.baseType(value.type))) return { ...test, strategy, value: lower(value) }
      if (!isOtherTime(column.type, value.type)) return undefined
      const ends = strategy === 3 ? ([2, 4] as const) : ([strategy < 3 ? 2 : 4] as const)
      return {
        kind: 'and',
        tests: ends.map((end) => ({ ...test, strategy: end, value: lower(value), as: column.type })),
      }
    }
  }
}

const constantOf = (e: Expression, needsZone = false): Value | undefined => {
  const plain = stripRelabel(e)
  return plain.kind === 'const' && !needsZone ? plain.value : undefined
}

/** What is left of a partitioned table's members by constants alone. */
export const keptByConstants = (r: ScanRequest, table: RelationRow, tests: readonly PartitionTest[]) =>
  survivors(r.level.shared.catalog, table, tests, constantOf, r.level.shared.context)

/** The tests that have to wait for values; undefined: there are none. */
export function pruningOf(
  table: RelationRow,
  members: Pruning['members'],
  tests: readonly PartitionTest[],
): Pruning | undefined {
  return tests.some(waits) ? { table: table.oid, members, tests } : undefined
}
const waits = (test: PartitionTest): boolean => {
  if (test.kind === 'and' || test.kind === 'or') return test.tests.some(waits)
  if (test.kind === 'null') return false
  return (test.kind === 'any' ? constantOf(test.array) : constantOf(test.value, test.as !== undefined)) === undefined
}
