/** A user's cast to `json` decides what `to_json` and its kin make of a type: they call a function that the query does not name. */
import type { Oid } from '../../../storage/keys/brand.ts'
import { OID, PG_CATALOG } from '../../types/oids.ts'
import { FIRST_USER_OID } from '../builtin/bootstrap.ts'
import type { Catalog, FunctionRow } from '../catalog.ts'

/** While it is on, to_jsonb goes past these casts. Sync sets it: they could hide a key or a change, and would run with its rights. */
export const PAST_CASTS = 'alopex_sync.past_casts'

/** The function of a type's cast to json. Built-in types keep their JSON whatever casts they are given; those of extensions do not. */
export function jsonCastOf(catalog: Catalog, type: Oid): FunctionRow | undefined {
  if (type < FIRST_USER_OID && catalog.typeRow(type)?.namespace === PG_CATALOG) return undefined
  const cast = catalog.cast(type, OID.json)
  return cast?.method === 'f' ? catalog.function(cast.function) : undefined
}

const MAKERS = /^(to_jsonb?|(array|row)_to_json|jsonb?_(build_(array|object)|(object_)?agg))$/
const NONE: readonly FunctionRow[] = []

/** The functions of casts that a call of `fn` may run: any of them, because a record's fields are known only when it comes. */
export function jsonCastsBehind(catalog: Catalog, fn: FunctionRow): readonly FunctionRow[] {
  if (!MAKERS.test(fn.name)) return NONE
  return [...catalog.ownAll('cast')].flatMap(({ source, target }) =>
    target === OID.json ? (jsonCastOf(catalog, source) ?? []) : [],
  )
}
