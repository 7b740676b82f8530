/** The `types` of the rows that a ROW(…) makes. One of a named type has that type's modifiers, whatever it was made of. */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { Catalog } from '../../catalog/catalog.ts'
import { fieldsOfType } from '../../catalog/types/collations.ts'
import type { Expression } from '../../plan/expression.ts'
import { OID } from '../../types/oids.ts'
import { typesOf } from '../../types/record/declared-fields.ts'

const known = new WeakMap<Expression, readonly Oid[]>()

export function fieldTypes(catalog: Catalog, e: Extract<Expression, { kind: 'row' }>): readonly Oid[] {
  if (e.type === OID.record) return typesOf(e.fields)
  let types = known.get(e)
  if (types === undefined) {
    const declared = fieldsOfType(catalog, e.type)
    types = typesOf(e.fields.map(({ type }, i) => ({ type, typmod: declared[i]?.typmod ?? -1 })))
    known.set(e, types)
  }
  return types
}
