/** CREATE FOREIGN TABLE and IMPORT FOREIGN SCHEMA. A foreign table is a table without rows of its own that names a server. */
import type { CreateForeignTableStmt, ImportForeignSchemaStmt, Node } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import { optionMap } from '../../catalog/descriptors/foreign.ts'
import { quoteIdentifier, quoteQualified } from '../../catalog/names.ts'
import { isOn, remoteOf } from '../../foreign/remote.ts'
import { parseQuery } from '../../parser/parser.ts'
import { sqlError } from '../../types/error.ts'
import { quoteLiteral } from '../../types/text/quote.ts'
import { requireColumn } from '../alter-target.ts'
import { current, type Ddl, defineDdl, requireSchema, update } from '../context.ts'
import { createTable } from '../tables/table-create.ts'
import { changedOptions } from './foreign-options.ts'
import { usableServer, wrapperOf } from './foreign-servers.ts'

export function registerForeignTableStatements(): void {
  defineDdl('CreateForeignTableStmt', 'CREATE FOREIGN TABLE', async (ddl, node) => {
    await createForeignTable(ddl, node)
    return 'CREATE FOREIGN TABLE'
  })
  defineDdl('ImportForeignSchemaStmt', 'IMPORT FOREIGN SCHEMA', async (ddl, node) => {
    await importSchema(ddl, node)
    return 'IMPORT FOREIGN SCHEMA'
  })
}

async function createForeignTable(ddl: Ddl, { base, servername, options }: CreateForeignTableStmt): Promise<void> {
  const table = await createTable(ddl, base!, { foreign: { server: usableServer(ddl, servername).oid, options: [] } })
  if (table === undefined) return
  changeForeignOptions(ddl, table, undefined, options)
  for (const element of base!.tableElts ?? []) setColumnOptions(ddl, table, element)
}

/** Of a column that has just been defined. */
export function setColumnOptions(ddl: Ddl, table: Oid, element: Node): void {
  if ('ColumnDef' in element && element.ColumnDef.fdwoptions !== undefined)
    changeForeignOptions(ddl, table, element.ColumnDef.colname, element.ColumnDef.fdwoptions)
}

/** Of one column, or else of the table. */
export function changeForeignOptions(
  ddl: Ddl,
  table: Oid,
  name: string | undefined,
  changes: readonly Node[] | undefined,
): void {
  const row = current(ddl, table)
  const { foreign } = row
  if (foreign === undefined) throw sqlError('42809', `"${row.name}" is not a foreign table`)
  const wrapper = wrapperOf(ddl, foreign.server)
  if (name === undefined) {
    update(ddl, {
      ...row,
      foreign: { ...foreign, options: changedOptions(ddl, wrapper, 'table', changes, foreign.options) },
    })
    return
  }
  const column = requireColumn(row, name)
  const foreignOptions = changedOptions(ddl, wrapper, 'column', changes, column.foreignOptions)
  update(ddl, { ...row, columns: row.columns.with(column.number - 1, { ...column, foreignOptions }) })
}

async function importSchema(ddl: Ddl, node: ImportForeignSchemaStmt): Promise<void> {
  const server = usableServer(ddl, node.server_name)
  requireSchema(ddl, node.local_schema!)
  const options = optionMap(changedOptions(ddl, wrapperOf(ddl, server.oid), 'import', node.options))
  const schema = quoteLiteral(node.remote_schema!)
  const listed = (node.table_list ?? []).map((each) => quoteLiteral('RangeVar' in each ? each.RangeVar.relname! : ''))
  const isListed = `relname = ANY (ARRAY[${listed.join(', ')}]::name[])`
  const asked = remoteOf(ddl.session, server.oid).query(`
    SELECT relname, attname, format_type(atttypid, atttypmod), attnotnull, pg_get_expr(adbin, adrelid),
           nullif(attcollation, typcollation)::regcollation
    FROM pg_namespace n
    LEFT JOIN pg_class c ON relnamespace = n.oid AND relkind IN ('r', 'v', 'f', 'm', 'p')
      AND ${node.list_type === 'FDW_IMPORT_SCHEMA_LIMIT_TO' ? isListed : `NOT (relispartition OR ${isListed})`}
    LEFT JOIN pg_attribute ON attrelid = c.oid AND attnum > 0 AND NOT attisdropped
    LEFT JOIN pg_type t ON t.oid = atttypid
    LEFT JOIN pg_attrdef ON adrelid = c.oid AND adnum = attnum AND attgenerated = ''
    WHERE nspname = ${schema} ORDER BY relname, attnum`)
  const { rows } = await ddl.session.waits.interruptible(asked, 'IPC')
  if (rows.length === 0)
    throw sqlError('HV00Q', `schema "${node.remote_schema}" is not present on foreign server "${server.name}"`)
  const tables = new Map<string, string[]>()
  for (const [table, name, type, notNull, value, collation] of rows) {
    if (!table) continue
    if (!tables.has(table)) tables.set(table, [])
    if (!name) continue
    let column = `${quoteIdentifier(name)} ${type} OPTIONS (column_name ${quoteLiteral(name)})`
    if (collation && isOn(options.get('import_collate'))) column += ` COLLATE ${collation}`
    if (value && isOn(options.get('import_default') ?? 'false')) column += ` DEFAULT ${value}`
    if (notNull === 't' && isOn(options.get('import_not_null'))) column += ' NOT NULL'
    tables.get(table)!.push(column)
  }
  for (const [table, columns] of tables) {
    const [statement, more] =
      await parseQuery(`CREATE FOREIGN TABLE ${quoteQualified(node.local_schema, table)} (${columns.join(', ')})
      SERVER ${quoteIdentifier(server.name)} OPTIONS (schema_name ${schema}, table_name ${quoteLiteral(table)})`)
    if (more !== undefined || !('CreateForeignTableStmt' in statement!.node))
      throw sqlError('HV000', `foreign server "${server.name}" gave an invalid definition of table "${table}"`)
    await createForeignTable(ddl, statement!.node.CreateForeignTableStmt)
  }
}
