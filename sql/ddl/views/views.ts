/**
 * CREATE [OR REPLACE] VIEW. A view keeps its query bound, and a query over a view holds that view's query inside itself:
 * when a view is replaced, every stored query that has it inside gets the new one.
 */
import type { ViewStmt } from '@pgsql/types'
import { oid } from '../../../storage/keys/brand.ts'
import { bind, coerceTo, namesOf, outputColumns, settle, typeName } from '../../binder/binder.ts'
import type { ColumnRow, RelationRow } from '../../catalog/catalog.ts'
import { queryText, systemScope } from '../../catalog/print/deparse.ts'
import { references } from '../../catalog/system-tables/virtual-depend.ts'
import { CONFLICT } from '../../plan/collation.ts'
import type { ColumnInfo, FromItem, Query, Relation } from '../../plan/query.ts'
import { notUpdatable } from '../../plan/updatable.ts'
import { notSupported, sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import {
  binder,
  bindLocked,
  type Ddl,
  defineDdl,
  KIND_WORDS,
  lockName,
  notice,
  openRelation,
  relationNamespace,
  requireOwner,
  roleOf,
  update,
} from '../context.ts'
import { requireTypeUsage, requireUsageIn } from '../privileges/type-usage.ts'
import { checkColumnType } from '../tables/columns.ts'
import { optionList } from '../tables/options.ts'
import { prepareTemporary } from '../tables/temporary.ts'
import { followRowShapes, isAnyUsed } from '../types/row-shapes.ts'
import { freeTypeName, putRowType } from '../types/types.ts'

export function registerViews(): void {
  defineDdl('ViewStmt', 'CREATE VIEW', async (ddl, node) => {
    await createView(ddl, node)
    return 'CREATE VIEW'
  })
}

async function createView(ddl: Ddl, node: ViewStmt): Promise<void> {
  if (node.view!.relpersistence === 'u')
    throw sqlError('42601', 'views cannot be unlogged because they do not have storage')
  const select = node.query!
  if (!('SelectStmt' in select)) throw notSupported('this view definition')
  if (select.SelectStmt.intoClause !== undefined) throw sqlError('0A000', 'views must not contain SELECT INTO')
  const [bound, b] = await bindLocked(ddl, (context) => bind(context, select))
  let query = settled(ddl, bound)
  requireUsageIn(ddl, query)
  if (query.ctes.some((cte) => cte.query.command !== 'select'))
    throw sqlError('0A000', 'views must not contain data-modifying statements in WITH')
  const names = namesOf(node.aliases)
  if (names.length > query.targets.filter((target) => !target.junk).length)
    throw sqlError('42601', 'CREATE VIEW specifies more column names than columns')
  let next = 0
  query = {
    ...query,
    targets: query.targets.map((target) => (target.junk ? target : { ...target, name: names[next++] ?? target.name })),
  }
  const columns = columnsFrom(ddl, outputColumns(query), true)
  for (const { type } of columns) requireTypeUsage(ddl, type)

  let name = node.view!
  const usesTemporary = [...b.relationsUsed].some((each) => ddl.editor.relation(each)?.session !== undefined)
  if (usesTemporary && name.relpersistence !== 't') {
    notice(ddl, `view "${name.relname}" will be a temporary view`)
    name = { ...name, relpersistence: 't' }
  }
  const { namespace, temporary } = relationNamespace(ddl, name)
  if (temporary) await prepareTemporary(ddl)
  const open = async () =>
    node.replace === true
      ? openRelation(ddl, { schemaname: namespace.name, relname: name.relname! }, 'access-exclusive')
      : ddl.editor.relationByName(namespace.oid, name.relname!)
  // The view before its name: whoever uses it needs the name to change it.
  await open()
  await lockName(ddl, 'relation', { name: name.relname!, namespace: namespace.oid })
  const options = viewOptions(ddl, node, query)
  const existing = await open()
  if (existing !== undefined) {
    if (node.replace !== true) throw sqlError('42P07', `relation "${existing.name}" already exists`)
    if (existing.kind !== 'v') throw sqlError('42809', `"${existing.name}" is not a view`)
    requireOwner(ddl, existing.owner, KIND_WORDS.v, existing.name)
    checkReplacement(ddl, existing, columns, query)
    for (const column of columns.slice(existing.columns.length))
      checkColumnType(ddl, column.name, column.type, [existing.rowType])
    const { options: _, ...rest } = existing
    const merged = columns.map((column, i) => ({ ...existing.columns[i], ...column }))
    const mark = ddl.editor.mark()
    redefineView(ddl, { ...rest, columns: merged, ...(options === undefined ? {} : { options }) }, query)
    await followRowShapes(ddl, mark)
    return
  }
  const row: RelationRow = {
    oid: ddl.editor.nextOid(),
    name: name.relname!,
    namespace: namespace.oid,
    owner: roleOf(ddl),
    kind: 'v',
    persistence: temporary ? 't' : 'p',
    rowType: ddl.editor.nextOid(),
    storageId: 0,
    columns,
    constraints: [],
    indexes: [],
    view: { query },
    ...(options === undefined ? {} : { options }),
    ...(temporary ? { session: ddl.session.pid } : {}),
  }
  freeTypeName(ddl, row.namespace, row.name, true)
  update(ddl, row)
  putRowType(ddl, row)
}

/** Gives a view another query, here and wherever it is read. Throws 42P17. */
export function redefineView(ddl: Ddl, view: RelationRow, query: Query): void {
  if (contains(query, view.oid))
    throw sqlError('42P17', `infinite recursion detected in rules for relation "${view.name}"`)
  update(ddl, { ...view, view: { query } })
  replaceInside(ddl, view.oid, query)
}

/** WITH (…) and WITH CHECK OPTION, which only a view that can be written through may have. */
function viewOptions(ddl: Ddl, node: ViewStmt, query: Query): readonly string[] | undefined {
  const given = optionList(ddl, node.options, 'view')
  const clause = CHECK_OPTIONS[node.withCheckOption ?? 'NO_CHECK_OPTION']
  const options = clause === undefined ? given : [...(given ?? []), `check_option=${clause}`]
  if (options?.some((option) => option.startsWith('check_option=')) !== true) return options
  const why = notUpdatable(query)
  if (why === undefined) return options
  throw sqlError('0A000', 'WITH CHECK OPTION is supported only on automatically updatable views', { hint: why })
}
const CHECK_OPTIONS = {
  NO_CHECK_OPTION: undefined,
  LOCAL_CHECK_OPTION: 'local',
  CASCADED_CHECK_OPTION: 'cascaded',
} as const

/** Output columns that are still of type unknown are text. */
export function settled(ddl: Ddl, query: Query): Query {
  const b = binder(ddl)
  return {
    ...query,
    targets: query.targets.map((target) =>
      target.junk || target.expression.type !== OID.unknown
        ? target
        : { ...target, expression: coerceTo(b, settle(b, target.expression), OID.text, -1, 'implicit', 'implicit') },
    ),
  }
}

/** `isView`: what is made, for the words of an error. */
export function columnsFrom(ddl: Ddl, infos: readonly ColumnInfo[], isView = false): ColumnRow[] {
  infos.forEach((info, i) => {
    if (infos.findIndex((other) => other.name === info.name) !== i)
      throw sqlError('42701', `column "${info.name}" specified more than once`)
  })
  return infos.map((info, i) => {
    const type = info.type === OID.unknown ? OID.text : info.type
    const row = ddl.editor.typeRow(type)
    if (row?.kind === 'p')
      throw sqlError('42P16', `column "${info.name}" has pseudo-type ${typeName(binder(ddl), type)}`)
    if (info.collation === CONFLICT) {
      const what = isView
        ? `could not determine which collation to use for view column "${info.name}"`
        : `no collation was derived for column "${info.name}" with collatable type ${typeName(binder(ddl), type)}`
      throw sqlError('42P22', what, { hint: 'Use the COLLATE clause to set the collation explicitly.' })
    }
    return {
      number: i + 1,
      name: info.name,
      type,
      typmod: info.typmod,
      collation: info.collation ?? row?.collation ?? oid(0),
      dimensions: 0,
      notNull: false,
      dropped: false,
    }
  })
}

function checkReplacement(ddl: Ddl, existing: RelationRow, columns: readonly ColumnRow[], query: Query): void {
  const b = binder(ddl)
  // Release 0.1.0 found other collations for the same query.
  const isRepeated = (): boolean => {
    const { view } = existing
    const scope = systemScope(ddl.editor)
    return view !== undefined && 'query' in view && queryText(scope, view.query) === queryText(scope, query)
  }
  const old = existing.columns.filter((column) => !column.dropped)
  if (columns.length < old.length) throw sqlError('42P16', 'cannot drop columns from view')
  old.forEach((before, i) => {
    const now = columns[i]!
    if (now.name !== before.name) {
      throw sqlError('42P16', `cannot change name of view column "${before.name}" to "${now.name}"`, {
        hint: 'Use ALTER VIEW ... RENAME COLUMN ... to change name of view column instead.',
      })
    }
    if (now.type !== before.type || now.typmod !== before.typmod) {
      throw sqlError(
        '42P16',
        `cannot change data type of view column "${before.name}" from ${typeName(b, before.type, before.typmod)} to ${typeName(b, now.type, now.typmod)}`,
      )
    }
    if (now.collation !== before.collation && isBoundElsewhere(ddl, existing, before) && !isRepeated()) {
      const [from, to] = [before, now].map(({ collation }) => ddl.editor.collation(collation)?.name)
      throw sqlError('42P16', `cannot change collation of view column "${before.name}" from "${from}" to "${to}"`)
    }
  })
}

/** What has the column in a stored tree keeps the collation that it was bound with. */
function isBoundElsewhere(ddl: Ddl, view: RelationRow, { number }: ColumnRow): boolean {
  const trees = [...ddl.editor.ownAll('relation')].map((row) => [row.view, row.policies, row.rules])
  const isRead = references(ddl.editor, trees, undefined).some(
    ({ object, sub }) => object === view.oid && sub === number,
  )
  return isRead || isAnyUsed(ddl, new Set([view.rowType]))
}

/** Whether it is the view as an item of FROM, or the table that the view was. */
function isReading(tree: object, view: RelationRow['oid']): tree is Relation {
  const { kind, oid, viewOid } = tree as { kind?: unknown; oid?: unknown; viewOid?: unknown }
  return (kind === 'table' ? oid : viewOid) === view
}

/** True when a query reads the view, at any depth. */
const contains = (tree: unknown, view: RelationRow['oid']): boolean => {
  if (typeof tree !== 'object' || tree === null) return false
  if (Array.isArray(tree)) return tree.some((each) => contains(each, view))
  if (Object.getPrototypeOf(tree) !== Object.prototype) return false
  if (isReading(tree, view)) return true
  return Object.values(tree).some((each) => contains(each, view))
}

/** Every stored query that reads the view gets its new definition, those in policies and rules too. */
function replaceInside(ddl: Ddl, view: RelationRow['oid'], query: Query): void {
  changeQueries(ddl, (tree) => (contains(tree, view) ? replaced(tree, view, query) : tree))
}

/** Over the parts of relations that hold queries; `change` gives the same tree where there is nothing to do. */
function changeQueries(ddl: Ddl, change: (tree: unknown) => unknown): void {
  for (const row of [...ddl.editor.ownAll('relation')]) {
    let next = row
    for (const part of ['view', 'policies', 'rules'] as const) {
      const changed = change(row[part])
      if (changed !== row[part]) next = { ...next, [part]: changed }
    }
    if (next !== row) update(ddl, next)
  }
}

function replaced(tree: unknown, view: RelationRow['oid'], query: Query): unknown {
  if (typeof tree !== 'object' || tree === null) return tree
  if (Array.isArray(tree)) return tree.map((each) => replaced(each, view, query))
  if (Object.getPrototypeOf(tree) !== Object.prototype) return tree
  if (isReading(tree, view)) {
    const { alias, aliased, columns, lateral } = tree
    return tree.kind === 'table'
      ? { kind: 'subquery', query, viewOid: view, alias, aliased, columns, lateral }
      : { ...tree, query }
  }
  return Object.fromEntries(Object.entries(tree).map(([key, value]) => [key, replaced(value, view, query)]))
}

/** Tables, views and columns are called by their new names in stored queries, where those did not give them names of their own. */
export function renameInside(ddl: Ddl, relation: RelationRow['oid'], from: string, to: string, column: number): void {
  changeQueries(ddl, (tree) => renamed(tree, relation, from, to, column))
  for (const row of [...ddl.editor.ownAll('function')]) {
    const statements = renamed(row.statements, relation, from, to, column) as typeof row.statements
    if (statements !== undefined && statements !== row.statements) ddl.editor.put('function', { ...row, statements })
  }
}

const NONE: ReadonlySet<number> = new Set()
const isQuery = (tree: object): boolean => 'relations' in tree && 'from' in tree

/** The relations below joins USING a column of this name. */
function joinedByName(items: readonly FromItem[], name: string, isBelow = false): Set<number> {
  const found = new Set<number>()
  for (const item of items) {
    if (item.kind === 'relation') {
      if (isBelow) found.add(item.relation)
      continue
    }
    const below = isBelow || item.using?.includes(name) === true
    for (const each of joinedByName([item.left, item.right], name, below)) found.add(each)
  }
  return found
}

/** The same tree when nothing in it is about the relation. `column` 0: the relation itself. */
function renamed(tree: unknown, relation: number, from: string, to: string, column: number): unknown {
  if (typeof tree !== 'object' || tree === null) return tree
  if (Array.isArray(tree)) {
    const items = tree.map((each) => renamed(each, relation, from, to, column))
    return items.some((each, i) => each !== tree[i]) ? items : tree
  }
  if (Object.getPrototypeOf(tree) !== Object.prototype) return tree
  const query = tree as Query
  const joined = column > 0 && isQuery(tree) ? joinedByName(query.from, from) : NONE
  let changed = false
  const out: Record<string, unknown> = {}
  for (const [key, value] of Object.entries(tree)) {
    out[key] = renamed(value, relation, from, to, column)
    // USING goes by the name: there the column keeps it, as if FROM had given it.
    if (key === 'relations' && joined.size > 0 && out[key] !== value)
      out[key] = (out[key] as Query['relations']).map((each, i) =>
        joined.has(i) ? { ...each, columns: query.relations[i]!.columns } : each,
      )
    changed ||= out[key] !== value
  }
  const node = tree as {
    kind?: string
    oid?: number
    viewOid?: number
    aliased?: boolean
    alias?: string
    columns?: readonly ColumnInfo[]
  }
  if (
    (node.kind === 'table' ? node.oid : node.kind === 'subquery' ? node.viewOid : undefined) === relation &&
    node.columns !== undefined
  ) {
    if (column === 0 && node.aliased === false && node.alias === from) {
      out['alias'] = to
      changed = true
    } else if (column > 0 && node.columns[column - 1]?.name === from) {
      out['columns'] = node.columns.map((info, i) => (i === column - 1 ? { ...info, name: to } : info))
      changed = true
    }
  }
  return changed ? out : tree
}
