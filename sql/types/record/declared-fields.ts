/**
 * What a row's fields were declared as, beyond their types. Only a PL/pgSQL record asks, so values do not carry it: it is noted
 * once for the list of types that all rows of one origin share.
 */
import type { Oid } from '../../../storage/keys/brand.ts'

export interface DeclaredField {
  readonly type: Oid
  readonly typmod: number
}

const declared = new WeakMap<readonly Oid[], readonly number[]>()
const lists = new WeakMap<readonly DeclaredField[], readonly Oid[]>()

/** The `types` for rows of these fields. */
export function typesOf(fields: readonly DeclaredField[]): readonly Oid[] {
  let types = lists.get(fields)
  if (types === undefined) {
    lists.set(fields, (types = fields.map(({ type }) => type)))
    if (fields.some(({ typmod }) => typmod !== -1))
      declared.set(
        types,
        fields.map(({ typmod }) => typmod),
      )
  }
  return types
}

export const typmodAt = (types: readonly Oid[], at: number): number => declared.get(types)?.[at] ?? -1
