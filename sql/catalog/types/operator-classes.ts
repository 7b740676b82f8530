/**
 * An operator class also takes the types that are binary-coercible to its own. Entries and partition bounds go by the column's
 * type all the same, so where the two compare differently, what is stored says little about the operators of the class.
 */
import { OID } from '../../types/oids.ts'
import type { Catalog, IndexKey } from '../catalog.ts'

/**
 * Which values the class calls equal, compared with the key's type. 'finer': fewer, as text's class over citext.
 * 'coarser': more, as bpchar's over varchar. In both cases the order is another too.
 */
export function classEquality(catalog: Catalog, key: Pick<IndexKey, 'type' | 'opclass'>): 'same' | 'finer' | 'coarser' {
  const type = catalog.baseType(key.type)
  const input = catalog.opclass(key.opclass)?.inputType ?? type
  if (input === type) return 'same'
  if (input === OID.bpchar) return 'coarser'
  const isText = input === OID.text || input === OID.varchar
  return isText && catalog.typeRow(type)?.name === 'citext' ? 'finer' : 'same'
}
