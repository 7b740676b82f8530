/**
 * CREATE and REFRESH MATERIALIZED VIEW: a view that keeps its rows. It is filled as a plain table, under storage that nobody
 * has seen, and only then becomes what it is; so REFRESH is all or nothing. CONCURRENTLY deletes and inserts instead, and readers of older
 * snapshots keep the old rows.
 *
 *     CREATE     table of the query's columns ─► rows ─► kind m, with the query
 *     REFRESH    new storage, kind r ─► rows of the query, for its owner ─► kind m ─► indexes
 *
 * https://www.postgresql.org/docs/15/sql-creatematerializedview.html
 */
import type { CreateTableAsStmt, RefreshMatViewStmt } from '@pgsql/types'
import { oid } from '../../../storage/keys/brand.ts'
import { type BindContext, bind, namesOf, outputColumns, readView } from '../../binder/binder.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import type { Expression } from '../../plan/expression.ts'
import { EMPTY_QUERY, type Query } from '../../plan/query.ts'
import { asOwner } from '../../routines/rights.ts'
import { bindContext, callsRoutine, type PreparedQuery, planQuery } from '../../session/statement.ts'
import { SqlError, sqlError } from '../../types/error.ts'
import {
  bindLocked,
  current,
  type Ddl,
  defaultsToTemporary,
  defineDdl,
  requireOpen,
  requireTableOwner,
  shownName,
  update,
} from '../context.ts'
import { requireUsageIn } from '../privileges/type-usage.ts'
import { firstRow, fullName, ownQuery, runFill } from '../query.ts'
import { optionList } from '../tables/options.ts'
import { fillIndex, fillInTurn, refuseOlderReaders, replaceStorage } from '../tables/storage.ts'
import { newRelation, putTable } from '../tables/table-create.ts'
import { columnsFrom, settled } from './views.ts'

/** Answers how many rows there are; undefined: none were asked for, or the name was taken (IF NOT EXISTS). */
export async function createMaterialized(ddl: Ddl, node: CreateTableAsStmt): Promise<number | undefined> {
  const into = node.into!
  const name = into.rel!
  if (name.relpersistence === 't') throw sqlError('42601', 'materialized views cannot be temporary')
  if (name.relpersistence === 'u') throw sqlError('0A000', 'materialized views cannot be unlogged')
  if (defaultsToTemporary(ddl, name.schemaname))
    throw sqlError('42501', 'cannot create temporary table within security-restricted operation')
  const [bound, b] = await bindLocked(ddl, (context) => {
    // They are refused below, in other words than those of other DDL.
    context.parameters.push(...ddl.statement.givenTypes)
    return bind(context, node.query!)
  })
  const query = settled(ddl, bound)
  requireUsageIn(ddl, query)
  if (query.ctes.some((cte) => cte.query.command !== 'select'))
    throw sqlError('0A000', 'materialized views must not use data-modifying statements in WITH')
  if ([...b.relationsUsed].some((each) => ddl.editor.relation(each)?.session !== undefined))
    throw sqlError('0A000', 'materialized views must not use temporary tables or views')
  if (hasParameter(query)) throw sqlError('0A000', 'materialized views may not be defined using bound parameters')
  const names = namesOf(into.colNames)
  const infos = outputColumns(query)
  const base = await newRelation(ddl, name, node.if_not_exists === true)
  if (base === undefined) return undefined
  if (names.length > infos.length) throw sqlError('42601', 'too many column names were specified')
  const shown = infos.map((info, i) => ({ ...info, name: names[i] ?? info.name }))
  const options = optionList(ddl, into.options, 'table')
  const columns = columnsFrom(ddl, shown)
  const row = putTable(ddl, { ...base, columns, ...(options === undefined ? {} : { options }) })
  const rows =
    into.skipData === true ? undefined : await run(ddl, planQuery(ddl.session, b, insertion(row, query), false))
  let at = 0
  const targets = query.targets.map((target) => (target.junk ? target : { ...target, name: shown[at++]!.name }))
  become(ddl, current(ddl, row.oid), { ...query, targets }, rows !== undefined)
  return rows
}

export function registerMaterialized(): void {
  defineDdl('RefreshMatViewStmt', 'REFRESH MATERIALIZED VIEW', async (ddl, node) => {
    await refresh(ddl, node)
    return 'REFRESH MATERIALIZED VIEW'
  })
}

async function refresh(ddl: Ddl, node: RefreshMatViewStmt): Promise<void> {
  const concurrently = node.concurrent === true
  const row = await requireOpen(ddl, node.relation!, concurrently ? 'exclusive' : 'access-exclusive', requireTableOwner)
  if (row.kind !== 'm' || row.view === undefined || !('query' in row.view))
    throw sqlError('0A000', `"${shownName(node.relation!)}" is not a materialized view`)
  const { query } = row.view
  const keeps = node.skipData !== true
  if (concurrently) {
    checkConcurrent(ddl, row, keeps)
    await asOwner(ddl.session, row.owner, () => replaceRows(ddl, row))
    become(ddl, current(ddl, row.oid), query, true)
    return
  }
  const { indexes } = row
  const table = await asOwner(ddl.session, row.owner, () => fillAnew(ddl, row, keeps))
  const filled = become(ddl, { ...current(ddl, table.oid), indexes }, query, keeps)
  // The functions in its indexes see the new rows.
  ddl.session.transaction.ensure().hideFrom(undefined)
  // A function that waits in an index does not have the query run again.
  await fillInTurn(ddl, indexes, (index) => ddl.session.runner.restartable(() => fillIndex(ddl, filled, index), true))
}

const asTable = (ddl: Ddl, { view: _, populated: __, ...rest }: RelationRow): RelationRow =>
  update(ddl, { ...rest, kind: 'r' })

function definitionOf(ddl: Ddl, view: RelationRow): { b: BindContext; query: Query } {
  ddl.editor.rebase()
  const b = bindContext(ddl.session, '', [], true)
  return { b, query: readView(b, view) }
}

/** Gives the view new storage, as a table without indexes. Functions that its query calls still see the former rows. */
async function fillAnew(ddl: Ddl, { populated: _, ...view }: RelationRow, withData: boolean): Promise<RelationRow> {
  const { session } = ddl
  update(ddl, view)
  const before = ddl.editor.mark()
  const table = asTable(ddl, { ...replaceStorage(ddl, view), indexes: [] })
  refuseOlderReaders(ddl, table)
  if (!withData) return table
  const { b, query } = definitionOf(ddl, view)
  const insert = planQuery(session, b, insertion(table, query), false)
  const fill = () => run(ddl, { ...insert, catalogVersion: session.catalog.version })
  await (insert.callsRoutine ? session.transaction.withoutChanges(before, fill) : fill())
  return table
}

/** Where they lie, so that older snapshots keep theirs. */
async function replaceRows(ddl: Ddl, view: RelationRow): Promise<void> {
  const { session } = ddl
  const mark = session.transaction.statementMark()
  try {
    const table = asTable(ddl, view)
    const all = ownQuery(ddl, `DELETE FROM ${fullName(ddl, table)}`)
    const { b, query } = definitionOf(ddl, view)
    const insert = insertion(table, query)
    const mayReadItself = callsRoutine(query, session.catalog) !== undefined
    for (const each of mayReadItself ? [computedBefore(all, insert, query)] : [all, insert])
      await run(ddl, planQuery(session, b, each, false))
  } catch (error) {
    if (!(error instanceof SqlError) || error.code !== '23505') throw error
    // Rows that are equal as a whole have an error of their own.
    session.transaction.takeBack(mark)
    await refuseDuplicates(ddl, await fillAnew(ddl, view, true))
    throw error
  }
}

/** One statement in three steps: the rows of the insert's query, the deletion, the insert. */
function computedBefore(deletion: Query, insert: Query, query: Query): Query {
  const step = { aliased: false, materialized: 'always', recursive: false, references: 1, isFirst: true } as const
  const [name, columns] = ['*new rows*', outputColumns(query)]
  return {
    ...insert,
    ctes: [
      { ...step, name, query, columns },
      { ...step, name: '*old rows*', query: deletion, columns: [] },
    ],
    relations: insert.relations.with(1, {
      kind: 'cte',
      name,
      level: 0,
      self: false,
      alias: name,
      aliased: false,
      columns,
      lateral: false,
    }),
  }
}

function checkConcurrent(ddl: Ddl, row: RelationRow, keeps: boolean): void {
  if (row.populated === false)
    throw sqlError('0A000', 'CONCURRENTLY cannot be used when the materialized view is not populated')
  if (!keeps) throw sqlError('42601', 'CONCURRENTLY and WITH NO DATA options cannot be used together')
  const fits = row.indexes.some((each) => {
    const index = ddl.editor.relation(each)?.index
    return (
      index?.unique === true &&
      index.valid &&
      index.predicate === undefined &&
      index.keys.every((key) => key.column > 0)
    )
  })
  if (fits) return
  throw sqlError('55000', `cannot refresh materialized view "${fullName(ddl, row)}" concurrently`, {
    hint: 'Create a unique index with no WHERE clause on one or more columns of the materialized view.',
  })
}

/** What PostgreSQL's comparison of old and new rows cannot tell apart. */
async function refuseDuplicates(ddl: Ddl, table: RelationRow): Promise<void> {
  const name = fullName(ddl, table)
  const sql = `SELECT d.*::text FROM ${name} d WHERE d.* IS NOT NULL GROUP BY 1 HAVING count(*) > 1 LIMIT 1`
  ddl.session.transaction.ensure().beginStatement()
  const found = await firstRow(ddl, ownQuery(ddl, sql))
  if (found === undefined) return
  throw sqlError(
    '21000',
    `new data for materialized view "${table.name}" contains duplicate rows without any null columns`,
    { detail: `Row: ${found[0] as string}` },
  )
}

const become = (ddl: Ddl, table: RelationRow, query: Query, populated: boolean): RelationRow =>
  update(ddl, { ...table, kind: 'm', view: { query }, ...(populated ? {} : { populated: false }) })

/** INSERT of the query's rows into the table. */
function insertion(table: RelationRow, query: Query): Query {
  const columns = outputColumns(query)
  const target = table.columns.map(({ name, type, typmod }) => ({ name, type, typmod }))
  return {
    ...EMPTY_QUERY,
    command: 'insert',
    relations: [
      {
        kind: 'table',
        oid: table.oid,
        only: false,
        alias: table.name,
        aliased: false,
        columns: target,
        lateral: false,
      },
      { kind: 'subquery', query, alias: '*SELECT*', aliased: true, columns, lateral: false },
    ],
    from: [{ kind: 'relation', relation: 1 }],
    targets: columns.map(({ name, ...rest }, i) => {
      const expression: Expression = { kind: 'var', level: 0, relation: 1, column: i + 1, ...rest }
      return { name, expression, junk: false, tableOid: oid(0), columnNumber: 0 }
    }),
    modify: {
      relation: 0,
      insertColumns: table.columns.map((column) => column.number),
      overriding: 'none',
      assignments: [],
      onConflict: undefined,
      returning: [],
    },
  }
}

/** Answers how many rows it has changed. */
const run = (ddl: Ddl, prepared: PreparedQuery): Promise<number> => runFill(ddl, ddl.statement, prepared)

const hasParameter = (tree: unknown): boolean =>
  typeof tree === 'object' &&
  tree !== null &&
  (('kind' in tree && tree.kind === 'param') || Object.values(tree).some(hasParameter))
