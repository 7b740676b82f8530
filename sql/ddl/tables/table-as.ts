/** CREATE TABLE AS and SELECT INTO: a table of the query's columns, then INSERT of the query's rows into it. */
import type { CreateTableAsStmt, InsertStmt, IntoClause, Node } from '@pgsql/types'
import { oid } from '../../../storage/keys/brand.ts'
import { bind, namesOf, outputColumns } from '../../binder/binder.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import { bindContext, makeStatement, planQuery, routineNamesOf, type Statement } from '../../session/statement.ts'
import { executeParameters } from '../../session/utilities/prepare.ts'
import { sqlError } from '../../types/error.ts'
import type { Value } from '../../types/value.ts'
import { current, type Ddl, defineDdl, update } from '../context.ts'
import { runFill } from '../query.ts'
import { changeType } from '../types/types.ts'
import { createMaterialized } from '../views/materialized.ts'
import { columnsFrom, settled } from '../views/views.ts'
import { optionList } from './options.ts'
import { newRelation, onCommitOf, putTable } from './table-create.ts'
import { onCommit } from './temporary.ts'

export function registerTableAs(): void {
  defineDdl(
    'CreateTableAsStmt',
    (node) =>
      node.objtype === 'OBJECT_MATVIEW'
        ? 'CREATE MATERIALIZED VIEW'
        : node.is_select_into === true
          ? 'SELECT INTO'
          : 'CREATE TABLE AS',
    async (ddl, node) => {
      if (node.objtype !== 'OBJECT_MATVIEW') return createTableAs(ddl, node)
      const rows = await createMaterialized(ddl, node)
      return rows === undefined ? 'CREATE MATERIALIZED VIEW' : `SELECT ${rows}`
    },
  )
}

async function createTableAs(ddl: Ddl, node: CreateTableAsStmt): Promise<string> {
  const into = node.into!
  let { parameters } = ddl.call
  let query = node.query!
  let types = ddl.statement.givenTypes
  let { source, reading } = ddl.statement
  if ('ExecuteStmt' in query) {
    const prepared = ddl.session.prepared.get(query.ExecuteStmt.name!)
    if (prepared === undefined) throw sqlError('26000', `prepared statement "${query.ExecuteStmt.name}" does not exist`)
    const execute = query.ExecuteStmt
    ;({ node: query, source, reading } = prepared.statement)
    if (!('SelectStmt' in query)) throw sqlError('42809', 'prepared statement is not a SELECT')
    types = ddl.session.extended.preparedQuery(execute.name!).parameterTypes
    parameters = executeParameters(ddl.session, execute, types, ddl.statement, parameters)
  }
  if (!('SelectStmt' in query)) throw sqlError('42601', 'CREATE TABLE AS requires a query')
  const content = {
    ...makeStatement(query, ddl.statement.text, source, types),
    reading,
    ...(query === node.query ? routineNamesOf(ddl.statement) : {}),
  }
  const hides = hidesName(ddl, into.rel!.relname!)
  const table = await makeTable(ddl, into, content, node.if_not_exists === true)
  if (table === undefined) return 'CREATE TABLE AS'
  if (into.skipData === true) return 'ExecuteStmt' in node.query! ? 'SELECT 0' : 'CREATE TABLE AS'
  // The query is bound again to fill the table, and must find what it found before there was one.
  const filled = hides ? renamed(ddl, table, `pg_temp_${table.oid}`) : table
  const rows = await fill(ddl, filled, content, parameters)
  if (hides) renamed(ddl, table, table.name)
  return `SELECT ${rows}`
}

/** Whether a new table of this name may hide a relation or type further down the search path. */
const hidesName = ({ editor, session }: Ddl, name: string): boolean =>
  session.searchPath.some(
    (schema) => (editor.relationByName(schema, name) ?? editor.typeByName(schema, name)) !== undefined,
  )

function renamed(ddl: Ddl, table: RelationRow, name: string): RelationRow {
  changeType(ddl, table.rowType, { name })
  return update(ddl, { ...current(ddl, table.oid), name })
}

async function makeTable(
  ddl: Ddl,
  into: IntoClause,
  content: Statement,
  ifNotExists: boolean,
): Promise<RelationRow | undefined> {
  if (into.tableSpaceName !== undefined && into.tableSpaceName !== '' && into.tableSpaceName !== 'pg_default')
    throw sqlError('42704', `tablespace "${into.tableSpaceName}" does not exist`)
  const { node, source, givenTypes, reading } = content
  const b = { ...bindContext(ddl.session, source, givenTypes, false, reading), ...routineNamesOf(content) }
  const bound = settled(ddl, bind(b, node))
  const names = namesOf(into.colNames)
  const infos = outputColumns(bound)
  if (names.length > infos.length) throw sqlError('42601', 'too many column names were specified')
  const base = await newRelation(ddl, into.rel!, ifNotExists)
  if (base === undefined) return undefined
  const columns = columnsFrom(
    ddl,
    infos.map((info, i) => ({ ...info, name: names[i] ?? info.name })),
  )
  const commit = onCommitOf(into.onCommit, base.persistence)
  const options = optionList(ddl, into.options, 'table')
  const row = putTable(ddl, {
    ...base,
    columns,
    ...(options === undefined ? {} : { options }),
    ...(commit === undefined ? {} : { onCommit: commit }),
  })
  if (commit !== undefined && commit !== 'preserve') onCommit(ddl, row.oid, commit)
  return row
}

async function fill(ddl: Ddl, table: RelationRow, content: Statement, parameters: readonly Value[]): Promise<number> {
  const schema = ddl.editor.namespace(table.namespace)!.name
  const { node: query, source, givenTypes: types, reading } = content
  if (!('SelectStmt' in query)) throw sqlError('XX000', 'a table is filled by a SELECT')
  // WITH goes up to the INSERT: only there may it write.
  const { withClause, ...select } = query.SelectStmt
  const insert: InsertStmt = {
    relation: { schemaname: schema, relname: table.name, inh: true, relpersistence: table.persistence },
    selectStmt: { SelectStmt: select },
    override: 'OVERRIDING_NOT_SET',
    ...(withClause === undefined ? {} : { withClause }),
  }
  const node: Node = { InsertStmt: insert }
  const { session } = ddl
  const statement = makeStatement(node, content.text, source, types)
  const b = { ...bindContext(session, source, types, false, reading), ...routineNamesOf(content) }
  const prepared = planQuery(session, b, bind(b, node), false)
  const given = parameters.map((value, i) => {
    const type = prepared.parameterTypes[i] ?? oid(25)
    return (types[i] ?? 0) === 0 && type !== 25 && typeof value === 'string'
      ? session.catalog.type(type).input(value, -1, session.context)
      : value
  })
  return await runFill(ddl, statement, prepared, given)
}
