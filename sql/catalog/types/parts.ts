/**
 * What users' types and their values are made of. A value holds an enum's label as its text, at any depth: one that is kept while a
 * label is renamed has to be made anew.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import { OID } from '../../types/oids.ts'
import { Unfit } from '../../types/record/composite.ts'
import { ArrayValue, MultirangeValue, RangeValue, RecordValue, type Value } from '../../types/value.ts'
import { FIRST_USER_OID } from '../builtin/bootstrap.ts'
import type { Catalog, TypeRow } from '../catalog.ts'

/** Users' types that a value of this one is made of, itself among them. */
export function typesAndDomainsIn(catalog: Catalog, type: Oid): TypeRow[] {
  if (type < FIRST_USER_OID) return []
  const rows: TypeRow[] = []
  const types = new Set([type])
  for (const each of types) {
    const row = catalog.typeRow(each)
    if (row === undefined) continue
    rows.push(row)
    const fields = row.kind === 'c' ? (catalog.relation(row.relation)?.columns ?? []) : []
    for (const part of [
      row.baseType,
      row.element,
      row.range?.subtype,
      row.rangeType,
      ...fields.map((field) => field.type),
    ])
      if (part !== undefined && part >= FIRST_USER_OID) types.add(part)
  }
  return rows
}

export const typesIn = (catalog: Catalog, type: Oid): TypeRow[] =>
  typesAndDomainsIn(catalog, type).filter(({ kind }) => kind !== 'd')

/**
 * `change` is asked of every label and every row of a named type, also inside arrays, rows and ranges. `before`: without its fields' changes.
 * Values of the types that `skips` names are not looked into.
 */
export function mapParts(
  catalog: Catalog,
  given: Oid,
  value: Value,
  change: (type: TypeRow, value: Value, before: Value) => Value,
  skips?: (type: Oid) => boolean,
): Value {
  if (value === null || (given < FIRST_USER_OID && given !== OID.record && given !== OID.recordArray)) return value
  if (skips?.(given)) return value
  const type = catalog.baseType(given)
  const row = catalog.typeRow(type)
  if (row?.kind === 'e') return change(row, value, value)
  if (value instanceof Unfit) return row?.kind === 'c' ? change(row, value, value) : value
  if (typeof value !== 'object') return value
  const all = (list: readonly Value[], typeOf: (i: number) => Oid): readonly Value[] => {
    const next = list.map((each, i) => mapParts(catalog, typeOf(i), each, change, skips))
    return next.some((each, i) => each !== list[i]) ? next : list
  }
  if (value instanceof ArrayValue && row !== undefined) {
    const elements = all(value.elements, () => row.element)
    return elements === value.elements ? value : new ArrayValue(elements, value.dimensions, value.lower)
  }
  if (value instanceof RecordValue) {
    const values = all(value.values, (i) => value.types[i]!)
    const record = values === value.values ? value : new RecordValue(values, value.types, value.names, value.collations)
    return row?.kind === 'c' ? change(row, record, value) : record
  }
  if (value instanceof RangeValue && row?.range !== undefined) {
    const { subtype } = row.range
    const [lower, upper] = all([value.lower, value.upper], () => subtype) as [Value, Value]
    if (lower === value.lower && upper === value.upper) return value
    return new RangeValue(lower, upper, value.lowerInclusive, value.upperInclusive, value.isEmpty)
  }
  if (value instanceof MultirangeValue && row?.rangeType !== undefined) {
    const ranges = all(value.ranges, () => row.rangeType!) as readonly RangeValue[]
    return ranges === value.ranges ? value : new MultirangeValue(ranges)
  }
  return value
}
