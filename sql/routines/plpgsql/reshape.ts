/**
 * Variables outlive statements, and the tables and types of their rows may change meanwhile: by the function itself, or by another
 * session while it waits or after it has committed. Then the rows are brought to what their types are now.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import { FIRST_USER_OID } from '../../catalog/builtin/bootstrap.ts'
import type { Backend } from '../../session/backend.ts'
import { OID } from '../../types/oids.ts'
import { compositeColumns, inShapeOf, recordOf } from '../../types/record/composite.ts'
import { ArrayValue, RecordValue, type Value } from '../../types/value.ts'

/** The same object where nothing has changed. */
export function reshaped(session: Backend, type: Oid, value: Value): Value {
  const { catalog, context } = session
  if (type !== OID.record && (type < FIRST_USER_OID || catalog.typeRow(type) === undefined)) return value
  const all = (list: readonly Value[], typeOf: (at: number) => Oid): readonly Value[] => {
    const next = list.map((each, at) => reshaped(session, typeOf(at), each))
    return next.some((each, at) => each !== list[at]) ? next : list
  }
  if (value instanceof ArrayValue) {
    const elements = all(value.elements, () => catalog.type(type).elementOid)
    return elements === value.elements ? value : new ArrayValue(elements, value.dimensions, value.lower)
  }
  if (!(value instanceof RecordValue)) return value
  const columns = compositeColumns(catalog.type(type))
  const row = columns === undefined ? value : inShapeOf(columns, value)
  const values = all(row.values, (at) => row.types[at]!)
  if (columns === undefined) return values === row.values ? row : new RecordValue(values, row.types, row.names)
  const isRetyped = (at: number): boolean => catalog.baseType(row.types[at]!) !== catalog.baseType(columns[at]!.type)
  if (values === value.values && !columns.some((_, at) => isRetyped(at))) return value
  return recordOf(
    columns,
    values.map((each, at) => {
      if (each === null || !isRetyped(at)) return each
      return catalog
        .type(columns[at]!.type)
        .input(catalog.type(row.types[at]!).output(each, context), columns[at]!.typmod, context)
    }),
  )
}
