/**
 * CREATE PUBLICATION: kept, shown and dumped. Nothing is sent: there is no logical decoding.
 * https://www.postgresql.org/docs/15/sql-createpublication.html
 */
import type { AlterPublicationStmt, CreatePublicationStmt, DefElem, Node } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import { bindTableCondition } from '../../binder/binder.ts'
import type { PublicationRow } from '../../catalog/catalog.ts'
import { sqlError } from '../../types/error.ts'
import { elementsOf, textOf, truthOf } from '../attributes.ts'
import {
  bindLocked,
  currentSchema,
  type Ddl,
  defineDdl,
  requireOpen,
  requireOwner,
  requireRelationOwner,
  requireRight,
  requireSchema,
  roleOf,
  stringNode,
  warning,
} from '../context.ts'
import { findColumn } from '../indexes/index-make.ts'
import { requireUsageIn } from '../privileges/type-usage.ts'

const CHANGES = ['insert', 'update', 'delete', 'truncate'] as const
type Options = Pick<PublicationRow, 'publish' | 'viaRoot'>
type Members = Pick<PublicationRow, 'tables' | 'schemas'>

export function registerPublications(): void {
  defineDdl('CreatePublicationStmt', 'CREATE PUBLICATION', async (ddl, node) => {
    await createPublication(ddl, node)
    return 'CREATE PUBLICATION'
  })
  defineDdl('AlterPublicationStmt', 'ALTER PUBLICATION', async (ddl, node) => {
    await alterPublication(ddl, node)
    return 'ALTER PUBLICATION'
  })
}

async function createPublication(ddl: Ddl, node: CreatePublicationStmt): Promise<void> {
  const name = node.pubname!
  requireRight(
    ddl,
    'database',
    ddl.editor.databaseOid,
    'C',
    `permission denied for database ${ddl.editor.databaseName}`,
  )
  const allTables = node.for_all_tables === true
  if (allTables && !isSuperuser(ddl)) throw sqlError('42501', 'must be superuser to create FOR ALL TABLES publication')
  if (publicationNamed(ddl, name) !== undefined) throw sqlError('42710', `publication "${name}" already exists`)
  const options = optionsOf(elementsOf(node.options), { publish: CHANGES })
  const members = await membersOf(ddl, name, node.pubobjects ?? [])
  ddl.editor.put('publication', {
    oid: ddl.editor.nextOid(),
    name,
    owner: roleOf(ddl),
    allTables,
    ...options,
    ...members,
  })
  warning(ddl, '55000', 'wal_level is insufficient to publish logical changes', {
    hint: 'Set wal_level to "logical" before creating subscriptions.',
  })
}

const isSuperuser = (ddl: Ddl): boolean => ddl.editor.role(roleOf(ddl))?.superuser === true

function optionsOf(elements: readonly DefElem[], before: Options): Options {
  let { publish, viaRoot } = before
  const seen = new Set<string>()
  for (const element of elements) {
    const name = element.defname!
    if (seen.has(name)) throw sqlError('42601', 'conflicting or redundant options')
    seen.add(name)
    if (name === 'publish') {
      const words = textOf(element)
        .split(',')
        .map((word) => word.trim())
        .filter((word) => word !== '')
      const unknown = words.find((word) => !CHANGES.some((each) => each === word))
      if (unknown !== undefined)
        throw sqlError('42601', `unrecognized value for publication option "publish": "${unknown}"`)
      publish = CHANGES.filter((each) => words.includes(each))
    } else if (name === 'publish_via_partition_root') viaRoot = truthOf(element) ? true : undefined
    else throw sqlError('42601', `unrecognized publication parameter: "${name}"`)
  }
  return { publish, ...(viaRoot === true ? { viaRoot } : {}) }
}

async function membersOf(ddl: Ddl, publication: string, nodes: readonly Node[]): Promise<Members> {
  const tables: PublicationRow['tables'][number][] = []
  const schemas: PublicationRow['schemas'][number][] = []
  for (const node of nodes) {
    if (!('PublicationObjSpec' in node)) continue
    const { pubobjtype, pubtable, name } = node.PublicationObjSpec
    if (pubtable === undefined) {
      const schema =
        pubobjtype === 'PUBLICATIONOBJ_TABLES_IN_CUR_SCHEMA' ? currentSchema(ddl) : requireSchema(ddl, name!)
      if (schema === undefined) throw sqlError('3F000', 'no schema has been selected for CURRENT_SCHEMA')
      if (!isSuperuser(ddl)) throw sqlError('42501', 'must be superuser to add or set schemas')
      if (schema.oid === ddl.session.tempNamespace)
        throw sqlError('22023', `cannot add schema "${schema.name}" to publication`, {
          detail: 'Temporary schemas cannot be replicated.',
        })
      if (!schemas.some((each) => each.namespace === schema.oid))
        schemas.push({ oid: ddl.editor.nextOid(), namespace: schema.oid })
      continue
    }
    const table = await requireOpen(ddl, pubtable.relation!, 'share-update-exclusive', requireRelationOwner)
    const refuse = (detail: string) =>
      sqlError('22023', `cannot add relation "${table.name}" to publication`, { detail })
    if (table.kind !== 'r') {
      const words = { v: 'views', m: 'materialized views', S: 'sequences', i: 'indexes', c: 'composite types', t: '' }
      throw refuse(`This operation is not supported for ${words[table.kind]}.`)
    }
    if (table.persistence === 't') throw refuse('This operation is not supported for temporary tables.')
    if (table.persistence === 'u') throw refuse('This operation is not supported for unlogged tables.')
    const columns = (pubtable.columns ?? []).map((each) => {
      const column = findColumn(table, stringNode(each)!)
      if (column === undefined)
        throw sqlError('42703', `column "${stringNode(each)}" of relation "${table.name}" does not exist`)
      if (column.generated !== undefined)
        throw sqlError('42P10', `cannot use generated column "${column.name}" in publication column list`)
      return column.number
    })
    if (new Set(columns).size !== columns.length)
      throw sqlError('42710', `duplicate column "${stringNode(pubtable.columns?.[0])}" in publication column list`)
    const { whereClause } = pubtable
    const where =
      whereClause &&
      (await bindLocked(ddl, (b) => bindTableCondition(b, table, whereClause, 'where', 'PUBLICATION WHERE')))[0]
    requireUsageIn(ddl, where)
    if (tables.some((each) => each.table === table.oid)) {
      if (where !== undefined || columns.length > 0)
        throw sqlError('42710', `conflicting or redundant column lists for table "${table.name}"`)
      continue
    }
    tables.push({
      oid: ddl.editor.nextOid(),
      table: table.oid,
      ...(columns.length === 0 ? {} : { columns: columns.sort((a, b) => a - b) }),
      ...(where === undefined ? {} : { where }),
    })
  }
  if (schemas.length > 0 && tables.some(({ columns }) => columns !== undefined))
    throw sqlError('22023', `cannot use column list for relation in publication "${publication}"`, {
      detail: 'Column lists cannot be specified in publications containing FOR TABLES IN SCHEMA elements.',
    })
  return { tables, schemas }
}

async function alterPublication(ddl: Ddl, node: AlterPublicationStmt): Promise<void> {
  const row = ownPublication(ddl, node.pubname!)
  if (node.options !== undefined) {
    const { viaRoot: _, ...rest } = row
    ddl.editor.put('publication', { ...rest, ...optionsOf(elementsOf(node.options), row) })
    return
  }
  const given = await membersOf(ddl, row.name, node.pubobjects ?? [])
  if (row.allTables)
    throw sqlError('55000', `publication "${row.name}" is defined as FOR ALL TABLES`, {
      detail: `${given.schemas.length > 0 ? 'Schemas' : 'Tables'} cannot be added to or dropped from FOR ALL TABLES publications.`,
    })
  const { editor } = ddl
  const nameOf = (table: Oid): string => editor.relation(table)?.name ?? ''
  const schemaOf = (namespace: Oid): string => editor.namespace(namespace)?.name ?? ''
  const hasTable = (table: Oid): boolean => row.tables.some((each) => each.table === table)
  const hasSchema = (namespace: Oid): boolean => row.schemas.some((each) => each.namespace === namespace)
  if (node.action === 'AP_SetObjects') {
    editor.put('publication', { ...row, ...given })
    return
  }
  if (node.action === 'AP_DropObjects') {
    for (const { table } of given.tables)
      if (!hasTable(table)) throw sqlError('42704', `relation "${nameOf(table)}" is not part of the publication`)
    for (const { namespace } of given.schemas)
      if (!hasSchema(namespace))
        throw sqlError('42704', `tables from schema "${schemaOf(namespace)}" are not part of the publication`)
    editor.put('publication', {
      ...row,
      tables: row.tables.filter((each) => !given.tables.some(({ table }) => table === each.table)),
      schemas: row.schemas.filter((each) => !given.schemas.some(({ namespace }) => namespace === each.namespace)),
    })
    return
  }
  for (const { table } of given.tables)
    if (hasTable(table))
      throw sqlError('42710', `relation "${nameOf(table)}" is already member of publication "${row.name}"`)
  for (const { namespace } of given.schemas)
    if (hasSchema(namespace))
      throw sqlError('42710', `schema "${schemaOf(namespace)}" is already member of publication "${row.name}"`)
  editor.put('publication', {
    ...row,
    tables: [...row.tables, ...given.tables],
    schemas: [...row.schemas, ...given.schemas],
  })
}

export const publicationNamed = (ddl: Ddl, name: string): PublicationRow | undefined =>
  [...ddl.editor.ownAll('publication')].find((row) => row.name === name)

/** Throws 42704, 42501. */
export function ownPublication(ddl: Ddl, name: string): PublicationRow {
  const row = publicationNamed(ddl, name)
  if (row === undefined) throw sqlError('42704', `publication "${name}" does not exist`)
  requireOwner(ddl, row.owner, 'publication', name)
  return row
}

export function renamePublication(ddl: Ddl, from: string, name: string): void {
  const row = ownPublication(ddl, from)
  if (publicationNamed(ddl, name) !== undefined) throw sqlError('42710', `publication "${name}" already exists`)
  ddl.editor.put('publication', { ...row, name })
}

/** A table or schema goes: no publication has it any more. */
export function forgetMember(ddl: Ddl, member: Oid): void {
  for (const row of [...ddl.editor.ownAll('publication')]) {
    const tables = row.tables.filter((each) => each.oid !== member)
    const schemas = row.schemas.filter((each) => each.oid !== member)
    if (tables.length < row.tables.length || schemas.length < row.schemas.length)
      ddl.editor.put('publication', { ...row, tables, schemas })
  }
}
