/** Type names as written in SQL to type and typmod: `numeric(10,2)[]`, `interval day to second(3)`, `"My".color`. */

import type { Node, TypeName } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import type { TypeRow } from '../../catalog/catalog.ts'
import { namespaceNamed } from '../../catalog/names.ts'
import { OID } from '../../types/oids.ts'
import {
  arrayTypeOf,
  at,
  type BindContext,
  errorAt,
  findRelation,
  mention,
  requireNamespace,
  typeName,
} from '../context.ts'

export interface ResolvedType {
  readonly type: Oid
  readonly typmod: number
  readonly setOf: boolean
}

export const stringOf = (node: Node | undefined): string =>
  node !== undefined && 'String' in node ? (node.String.sval ?? '') : ''
export const namesOf = (nodes: readonly Node[] | undefined): string[] => (nodes ?? []).map(stringOf)

export function findType(
  b: BindContext,
  schema: string | undefined,
  name: string,
  location?: number,
): TypeRow | undefined {
  if (schema !== undefined) return b.catalog.typeByName(requireNamespace(b, schema, location), name)
  for (const namespace of b.searchPath) {
    const row = b.catalog.typeByName(namespace, name)
    if (row !== undefined) return row
  }
  return undefined
}

export function resolveTypeName(b: BindContext, node: TypeName): ResolvedType {
  const names = namesOf(node.names)
  const name = names.at(-1)!
  const schema = names.length > 1 ? names.at(-2) : undefined
  if (node.pct_type) return typeOfColumn(b, names, node)
  let row = findType(b, schema, name, node.location)
  if (row === undefined) {
    throw errorAt(
      b,
      '42704',
      `type "${names.join('.')}${'[]'.repeat(node.arrayBounds?.length ?? 0)}" does not exist`,
      node.location,
    )
  }
  if (row.isShell === true) throw errorAt(b, '42704', `type "${names.join('.')}" is only a shell`, node.location)
  mention(b, 'type', row.oid, node.location)
  const typmod = typmodOf(b, row, node)
  if ((node.arrayBounds?.length ?? 0) > 0) {
    const array = arrayTypeOf(b, row.oid)
    row = array === 0 ? undefined : b.catalog.typeRow(array)
    if (row === undefined) throw errorAt(b, '42704', `could not find array type for data type ${name}`, node.location)
  }
  return { type: row.oid, typmod, setOf: node.setof === true }
}

/** `table.column%TYPE`, in a routine's signature. */
function typeOfColumn(b: BindContext, names: readonly string[], { location, setof }: TypeName): ResolvedType {
  const table = findRelation(b, names.at(-3), names.at(-2)!)
  if (table === undefined)
    throw errorAt(b, '42P01', `relation "${names.slice(0, -1).join('.')}" does not exist`, location)
  const column = table.columns.find((each) => !each.dropped && each.name === names.at(-1))
  if (column === undefined)
    throw errorAt(b, '42703', `column "${names.at(-1)}" of relation "${table.name}" does not exist`, location)
  b.notice('NOTICE', '00000', `type reference ${names.join('.')}%TYPE converted to ${typeName(b, column.type)}`)
  return { type: column.type, typmod: -1, setOf: setof === true }
}

function typmodOf(b: BindContext, row: TypeRow, node: TypeName): number {
  const mods = node.typmods ?? []
  if (mods.length === 0) return node.typemod ?? -1
  const type = b.catalog.type(row.oid)
  if (type.typmodIn === undefined)
    throw errorAt(b, '42601', `type modifier is not allowed for type "${namesOf(node.names).at(-1)}"`, node.location)
  const args = mods.map((mod) => {
    if ('A_Const' in mod) {
      const value = mod.A_Const
      if (value.ival !== undefined) return String(value.ival.ival ?? 0)
      if (value.fval !== undefined) return value.fval.fval ?? '0'
      if (value.sval !== undefined) return value.sval.sval ?? ''
    }
    if ('ColumnRef' in mod) return namesOf(mod.ColumnRef.fields)[0] ?? ''
    throw errorAt(b, '42601', 'type modifiers must be simple constants or identifiers', node.location)
  })
  const typmod = at(b, node.location, () => type.typmodIn!(args))
  // An interval's first modifier says which fields it has.
  warnOfPrecision(b, type.oid, Number(args[type.oid === OID.interval ? 1 : 0]))
  return typmod
}

/** The oid of a type name's last part for pseudo-casts such as `int4(x)`. */
export const typeForCall = (b: BindContext, schema: string | undefined, name: string): TypeRow | undefined => {
  const row =
    schema === undefined ? findType(b, undefined, name) : namespaceNamed(b, schema) && findType(b, schema, name)
  return row?.kind === 'p' && row.oid !== OID.record ? undefined : row
}

const TIMES: ReadonlyMap<Oid, readonly [name: string, zone: string]> = new Map([
  [OID.time, ['TIME', '']],
  [OID.timetz, ['TIME', ' WITH TIME ZONE']],
  [OID.timestamp, ['TIMESTAMP', '']],
  [OID.timestamptz, ['TIMESTAMP', ' WITH TIME ZONE']],
  [OID.interval, ['INTERVAL', '']],
])
const PRECISION_MAX = 6

/** Of times: more digits than microseconds have are left out, with a warning. */
export function warnOfPrecision(b: BindContext, type: Oid, precision: number): void {
  const words = TIMES.get(type)
  if (words === undefined || !(precision > PRECISION_MAX)) return
  const [name, zone] = words
  b.notice('WARNING', '22023', `${name}(${precision})${zone} precision reduced to maximum allowed, ${PRECISION_MAX}`)
}
