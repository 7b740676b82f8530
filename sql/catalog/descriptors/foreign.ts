/** Foreign data: a wrapper, the servers that it reaches, and as whom each role connects to them. Tables name their server. */
import type { Oid } from '../../../storage/keys/brand.ts'
import { notSupported } from '../../types/error.ts'
import type { Catalog, RelationRow } from '../catalog.ts'
import type { NamedObject } from './named-objects.ts'

/** 'name=value', as the catalogs show them. */
export type Options = readonly string[]

export const optionMap = (options: Options = []): Map<string, string> =>
  new Map(options.map((each) => [each.slice(0, each.indexOf('=')), each.slice(each.indexOf('=') + 1)]))

export interface WrapperRow extends NamedObject {
  /** Both are postgres_fdw's functions, or 0. */
  readonly handler: Oid
  readonly validator: Oid
  readonly options: Options
}

export interface ServerRow extends NamedObject {
  readonly wrapper: Oid
  readonly type: string | null
  readonly version: string | null
  readonly options: Options
}

export interface UserMappingRow {
  readonly oid: Oid
  readonly server: Oid
  /** 0 is PUBLIC. */
  readonly role: Oid
  readonly options: Options
}

/** What only a table with rows of its own can have, whichever statement would add it. */
export function refuseOfForeign(catalog: Catalog, row: RelationRow): void {
  if (row.parents?.some((parent) => (row.foreign ?? catalog.relation(parent)?.foreign) !== undefined))
    throw notSupported('a foreign table as a partition, child or parent')
  if (row.foreign === undefined) return
  if (row.indexes.length > 0 || row.constraints.some(({ type }) => type !== 'c'))
    throw notSupported('an index or key of a foreign table')
  if ((row.triggers ?? []).length > 0) throw notSupported('a trigger on a foreign table')
  if (row.rowSecurity === true) throw notSupported('row-level security of a foreign table')
  if (row.columns.some(({ generated }) => generated !== undefined))
    throw notSupported('a generated column of a foreign table')
}
