/**
 * pg_identify_object_as_address: an object as a list of names, unquoted, and a list of arguments, from which
 * pg_get_object_address of any PostgreSQL would find it again (manual, 9.26.4 Object Information and Addressing).
 */
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import type { FunctionTable } from '../../types/function.ts'
import { OID } from '../../types/oids.ts'
import { ArrayValue, RecordValue, type Value } from '../../types/value.ts'
import { columnOf, dataTable, fields } from '../builtin/tsv.ts'
import type { RelationRow } from '../catalog.ts'
import { CLASS, CLASS_OF } from '../classes.ts'
import { findPart } from '../descriptors/holders.ts'
import { NAMED_KINDS, namedByOid } from '../descriptors/named-objects.ts'
import { formatType } from '../names.ts'
import { grantsOn } from '../privileges/system-grants.ts'
import { type CatalogCallContext, fromCatalog } from './call-context.ts'
import { describe, familyOf, findDefault, readRow } from './functions-describe.ts'
import {
  findConstraint,
  findConstraintTrigger,
  findDomainConstraint,
  findTrigger,
  ruleOwner,
  statisticsObject,
} from './functions-show.ts'

interface Address {
  readonly names: readonly string[]
  readonly args?: readonly string[]
}
type AddressOf = (c: CatalogCallContext, object: Oid, sub: number) => Address | undefined

const schemaOf = (c: CatalogCallContext, row: { readonly namespace: Oid }): string =>
  c.catalog.namespace(row.namespace)?.name ?? ''
const qualified = (c: CatalogCallContext, row: { readonly namespace: Oid; readonly name: string }): string[] => [
  schemaOf(c, row),
  row.name,
]
const typeText = (c: CatalogCallContext, type: Oid): string => formatType(c, type, undefined, true)
const columnNames = (c: CatalogCallContext, row: RelationRow, sub: number): string[] =>
  sub === 0 ? qualified(c, row) : [...qualified(c, row), row.columns[sub - 1]?.name ?? '']

/** Objects that the data files alone have: a name, in a schema or in none. */
const fromData =
  (table: string, nameColumn: string, namespaceColumn?: string): AddressOf =>
  (c, object) => {
    const data = dataTable(table)
    const line = data.lines.find((each) => each.startsWith(`${object}\t`))
    if (line === undefined) return undefined
    const row = fields(line)
    const name = row[columnOf(data, nameColumn)]!
    if (namespaceColumn === undefined) return { names: [name] }
    const namespace = oid(Number(row[columnOf(data, namespaceColumn)]))
    return { names: [c.catalog.namespace(namespace)?.name ?? '', name] }
  }
const plain = (name: string | undefined): Address | undefined => (name === undefined ? undefined : { names: [name] })

const ADDRESSES: ReadonlyMap<Oid, AddressOf> = new Map<Oid, AddressOf>([
  [
    CLASS.relation,
    (c, object, sub) => {
      const row = c.catalog.relation(object)
      return row && { names: columnNames(c, row, sub) }
    },
  ],
  [CLASS.type, (c, object) => plain(typeText(c, object))],
  [
    CLASS.function,
    (c, object) => {
      const row = c.catalog.function(object)
      return row && { names: qualified(c, row), args: row.argTypes.map((type) => typeText(c, type)) }
    },
  ],
  [
    CLASS.operator,
    (c, object) => {
      const row = c.catalog.operator(object)
      const side = (type: Oid): string => (type === 0 ? '-' : typeText(c, type))
      return row && { names: qualified(c, row), args: [side(row.left), side(row.right)] }
    },
  ],
  [CLASS.namespace, (c, object) => plain(c.catalog.namespace(object)?.name)],
  [CLASS.role, (c, object) => plain(c.catalog.role(object)?.name)],
  [CLASS.database, (c, object) => plain(c.catalog.database(object)?.name)],
  [
    CLASS.extension,
    (c, object) => {
      for (const row of c.catalog.extensions()) if (row.oid === object) return { names: [row.name] }
      return undefined
    },
  ],
  [
    CLASS.collation,
    (c, object) => {
      const row = c.catalog.collation(object)
      return row && { names: qualified(c, row) }
    },
  ],
  [
    CLASS.constraint,
    (c, object) => {
      const found = findConstraint(c, object)
      if (found !== undefined) return { names: [...qualified(c, found.table), found.constraint.name] }
      const fired = findConstraintTrigger(c, object)
      if (fired !== undefined) return { names: [...qualified(c, fired.table), fired.trigger.name] }
      const domain = findDomainConstraint(c, object)
      return domain && { names: [typeText(c, domain.type.oid)], args: [domain.check.name] }
    },
  ],
  [
    CLASS.attrdef,
    (c, object) => {
      const found = findDefault(c, object)
      return found && { names: columnNames(c, found.row, found.column.number) }
    },
  ],
  [
    CLASS.rewrite,
    (c, object) => {
      const row = ruleOwner(c, object)
      return row && { names: [...qualified(c, row), row.rules?.find((rule) => rule.oid === object)?.name ?? '_RETURN'] }
    },
  ],
  [
    CLASS.cast,
    (c, object) => {
      const own = c.catalog.ownCast(object)
      const line = dataTable('pg_cast').lines.find((each) => each.startsWith(`${object}\t`))
      if (own === undefined && line === undefined) return undefined
      const [source, target] = own === undefined ? fields(line!).slice(1, 3) : [own.source, own.target]
      return { names: [typeText(c, oid(Number(source)))], args: [typeText(c, oid(Number(target)))] }
    },
  ],
  [
    CLASS.opclass,
    (c, object) => {
      const row = c.catalog.opclass(object)
      return row && { names: [row.method, ...qualified(c, row)] }
    },
  ],
  [
    CLASS.opfamily,
    (c, object) => {
      const row = familyOf(c, object)
      return row && { names: [row.method, ...qualified(c, row)] }
    },
  ],
  [
    CLASS.trigger,
    (c, object) => {
      const found = findTrigger(c, object)
      return found && { names: [...qualified(c, found.table), found.trigger.name] }
    },
  ],
  [
    CLASS.policy,
    (c, object) => {
      const found = findPart(c.catalog, 'policy', object)
      return found && { names: [...qualified(c, found.table), found.part.name] }
    },
  ],
  [
    CLASS.statisticsObject,
    (c, object) => {
      const found = statisticsObject(c, object)
      return found && { names: qualified(c, found.object) }
    },
  ],
  [
    CLASS.defaultAcl,
    (c, object) => {
      const row = c.catalog.own('default-acl', object)
      if (row === undefined) return undefined
      const names = [c.catalog.role(row.role), c.catalog.namespace(row.namespace)].flatMap((each) => each?.name ?? [])
      return { names, args: [row.objects] }
    },
  ],
  [
    CLASS.userMapping,
    (c, object) => {
      const row = c.catalog.own('user-mapping', object)
      const server = row && c.catalog.own('foreign-server', row.server)
      return row && server && { names: [c.catalog.role(row.role)?.name ?? 'public'], args: [server.name] }
    },
  ],
  [CLASS.parameter, (c, object) => plain(grantsOn(c.catalog, 'parameter', object)?.name)],
  [CLASS.eventTrigger, (c, object) => plain(c.catalog.own('event-trigger', object)?.name)],
  [CLASS.publication, (c, object) => plain(c.catalog.own('publication', object)?.name)],
  [CLASS.publicationTable, publicationMember],
  [CLASS.publicationSchema, publicationMember],
  [CLASS.familyOperator, (c, object) => familyMember(c, object, 'pg_amop', 'amop', 'strategy')],
  [CLASS.familyFunction, (c, object) => familyMember(c, object, 'pg_amproc', 'amproc', 'num')],
  [CLASS.language, fromData('pg_language', 'lanname')],
  [CLASS.accessMethod, fromData('pg_am', 'amname')],
  [CLASS.tablespace, fromData('pg_tablespace', 'spcname')],
  [CLASS.conversion, fromData('pg_conversion', 'conname', 'connamespace')],
  ...NAMED_KINDS.map((kind): [Oid, AddressOf] => [
    CLASS_OF[kind],
    (c, object) => {
      const row = namedByOid(c.catalog, kind, object)
      return row && { names: [c.catalog.namespace(row.namespace)?.name ?? [], row.name].flat() }
    },
  ]),
  [CLASS.tsParser, fromData('pg_ts_parser', 'prsname', 'prsnamespace')],
  [CLASS.tsTemplate, fromData('pg_ts_template', 'tmplname', 'tmplnamespace')],
])

function publicationMember(c: CatalogCallContext, object: Oid): Address | undefined {
  for (const { name, tables, schemas } of c.catalog.publications()) {
    const schema = schemas.find((each) => each.oid === object)
    if (schema !== undefined) return { names: [schemaOf(c, schema)], args: [name] }
    const member = tables.find((each) => each.oid === object)
    const table = member && c.catalog.relation(member.table)
    if (table !== undefined) return { names: qualified(c, table), args: [name] }
  }
  return undefined
}

function familyMember(c: CatalogCallContext, object: Oid, table: string, prefix: string, number: string) {
  const row = readRow(table, object)
  const family = row && familyOf(c, oid(row.number(`${prefix}family`)))
  if (row === undefined || family === undefined) return undefined
  return {
    names: [family.method, ...qualified(c, family), row.text(`${prefix}${number}`)],
    args: ['left', 'right'].map((side) => typeText(c, oid(row.number(`${prefix}${side}type`)))),
  }
}

const TEXT_ARRAY = oid(1009)
const FIELDS = [OID.text, TEXT_ARRAY, TEXT_ARRAY]

export const ADDRESS_FUNCTIONS: FunctionTable = {
  pg_identify_object_as_address: fromCatalog((c, classOid: number, object: number, sub: number): Value => {
    const type = describe(c, classOid, object, sub)?.type
    const address = type === undefined ? undefined : ADDRESSES.get(oid(classOid))?.(c, oid(object), sub)
    if (address === undefined) return new RecordValue([type ?? null, null, null], FIELDS)
    return new RecordValue([type!, ArrayValue.of(address.names), ArrayValue.of(address.args ?? [])], FIELDS)
  }),
}
