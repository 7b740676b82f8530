/**
 * Privileges on what has no descriptor of its own: system catalogs and views, languages, tablespaces and parameters. Only the
 * privileges are stored, so a later release is free to change the object.
 */
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import { sqlError } from '../../types/error.ts'
import { dataTable, fields } from '../builtin/tsv.ts'
import type { Catalog, RelationRow } from '../catalog.ts'
import { grantableColumns, withColumnGrants } from './column-grants.ts'

export interface SystemGrants {
  /** The object's. A parameter has one only while something is granted on it. */
  readonly oid: Oid
  readonly on: 'relation' | 'language' | 'tablespace' | 'parameter'
  readonly name: string
  readonly acl?: readonly string[]
  readonly columns?: readonly { readonly number: number; readonly acl: readonly string[] }[]
}

export const SYSTEM_OWNER = oid(10)

/** Tablespaces and parameters belong to all databases. */
export const descriptorKindOf = ({ on }: Pick<SystemGrants, 'on'>) =>
  on === 'tablespace' || on === 'parameter' ? 'shared-grants' : 'system-grants'

export const allSystemGrants = (catalog: Catalog): SystemGrants[] => [
  ...catalog.ownAll('system-grants'),
  ...catalog.sharedGrants(),
]

export const grantsOn = (catalog: Catalog, on: SystemGrants['on'], object: Oid): SystemGrants | undefined =>
  allSystemGrants(catalog).find((row) => row.on === on && row.oid === object)

export const grantsOnParameter = (catalog: Catalog, name: string): SystemGrants | undefined =>
  [...catalog.sharedGrants()].find((row) => row.on === 'parameter' && row.name === name.toLowerCase())

/** Throws 42704. */
export function builtinNamed(what: 'language' | 'tablespace', name: string): Oid {
  const row = dataTable(`pg_${what}`)
    .lines.map(fields)
    .find((each) => each[1] === name)
  if (row === undefined) throw sqlError('42704', `${what} "${name}" does not exist`)
  return oid(Number(row[0]))
}

export const grantsOf = (row: RelationRow): SystemGrants => ({
  oid: row.oid,
  on: 'relation',
  name: row.name,
  ...(row.acl && { acl: row.acl }),
  columns: grantableColumns(row).flatMap(({ number, acl }) => (acl === undefined ? [] : { number, acl })),
})

const made = new WeakMap<SystemGrants, { readonly plain: RelationRow; readonly granted: RelationRow }>()

/** The same object each time: caches go by that. */
export function withGrants(plain: RelationRow, grants: SystemGrants | undefined): RelationRow {
  if (grants === undefined) return plain
  const known = made.get(grants)
  if (known?.plain === plain) return known.granted
  const granted = withColumnGrants(
    { ...plain, ...(grants.acl && { acl: grants.acl }) },
    ({ number }) => grants.columns?.find((column) => column.number === number)?.acl,
  )
  made.set(grants, { plain, granted })
  return granted
}
