/**
 * The binder's door: a parse tree and a catalog to a bound Query. Names become oids and positions, types are settled,
 * conversions written out; what PostgreSQL refuses while analysing is refused here, with its words and codes.
 */
import type { Node } from '@pgsql/types'
import type { RelationRow } from '../catalog/catalog.ts'
import { withPresentColumns } from '../catalog/descriptors/stored-query.ts'
import { parse } from '../parser/parser.ts'
import type { Expression } from '../plan/expression.ts'
import type { Query } from '../plan/query.ts'
import { notSupported, sqlError } from '../types/error.ts'
import { OID, PG_CATALOG } from '../types/oids.ts'
import { provideContainers } from './containers.ts'
import { type BindContext, wantApart } from './context.ts'
import { bindCall, bindMethod } from './expression/call.ts'
import { coerceToBoolean, settleUnknown } from './expression/coerce.ts'
import { checkCollations, checkQueryCollations } from './expression/collations.ts'
import { bindExpression } from './expression/expression.ts'
import { assignTo, bindPart } from './modify/assignment.ts'
import { bindInsert } from './modify/insert.ts'
import { bindMerge } from './modify/merge.ts'
import { targetItem } from './modify/target.ts'
import { bindDelete, bindUpdate } from './modify/update-delete.ts'
import type { OwnQuery } from './rewrite/rule-context.ts'
import { type Assign, withRules } from './rewrite/rules.ts'
import { readThrough, withPresentBarriers } from './rewrite/view-options.ts'
import { type Clause, createScope, itemOf, type Scope } from './scope.ts'
import { columnsOf } from './select/from.ts'
import { bindQuery, provideQueryBinders } from './select/select.ts'

provideContainers({
  expression: bindExpression,
  subquery: (b, scope, node) => bindQuery(b, scope, node),
  call: bindCall,
  method: bindMethod,
})
provideQueryBinders({ modify: bindModify, view: bindView })

export type { BindContext, MeantColumn, Mention, Sense, Variables, ViewAccess } from './context.ts'
export { baseType, errorAt, findRelation, typeName } from './context.ts'
export { canCoerce, coerceTo, isPolymorphic, resolvePolymorphic } from './expression/coerce.ts'
export { findCollation } from './expression/expression.ts'
export { findBinaryOperator, findFunction, type OperatorName, operatorMissing } from './expression/resolve.ts'
export { findType, namesOf, resolveTypeName } from './expression/typename.ts'
export { bindProcedureCall, bindRoutineResult, overSubquery, parameterTypesOf, type RoutineResult } from './routine.ts'
export { columnName } from './select/column-name.ts'
export { outputColumns, requireRelation } from './select/from.ts'
export { bindPart }

const BINDABLE = ['SelectStmt', 'InsertStmt', 'UpdateStmt', 'DeleteStmt', 'MergeStmt'] as const
/** Whether a statement is a query that this binder takes (others are utility statements). */
export const isQuery = (node: Node): boolean => BINDABLE.some((tag) => tag in node)

/** Binds SELECT, VALUES, INSERT, UPDATE, DELETE or MERGE. */
export function bind(b: BindContext, node: Node): Query {
  const query = bindQuery(b, undefined, node)
  return b.routine?.isKept === true ? wantApart(b, query) : query
}

const assignDefault: Assign = (b, scope, column, value) =>
  assignTo(
    b,
    column,
    value === undefined ? { kind: 'default', type: column.type, typmod: -1 } : bindExpression(b, scope, value),
  )

function bindModify(b: BindContext, parent: Scope | undefined, node: Node): Query {
  return checkQueryCollations(b, bindChange(b, parent, node))
}

function bindChange(b: BindContext, parent: Scope | undefined, node: Node): Query {
  if ('OwnQuery' in node) return (node.OwnQuery as OwnQuery).bind(parent)
  return withRules(b, parent, node, { assign: assignDefault, plain: bindPlain }) ?? bindPlain(b, parent, node)
}

function bindPlain(b: BindContext, parent: Scope | undefined, node: Node): Query {
  if ('InsertStmt' in node) return bindInsert(b, parent, node.InsertStmt)
  if ('UpdateStmt' in node) return bindUpdate(b, parent, node.UpdateStmt, bindView)
  if ('DeleteStmt' in node) return bindDelete(b, parent, node.DeleteStmt, bindView)
  if ('MergeStmt' in node) return bindMerge(b, parent, node.MergeStmt, bindView)
  throw notSupported('this statement inside a query')
}

/** Bound system views by catalog view object: their text is bound once. */
const systemViews = new Map<number, { readonly query: Query; readonly used: ReadonlySet<RelationRow['oid']> }>()

function bindView(b: BindContext, view: RelationRow): Query {
  if (view.view === undefined) throw sqlError('42809', `"${view.name}" is not a view`)
  if ('query' in view.view) {
    const query = withPresentBarriers(b, withPresentColumns(b.catalog, view.view.query))
    noteRelations(b, query)
    return query
  }
  let known = systemViews.get(view.oid)
  if (known === undefined) {
    const parsed = parse(view.view.sql)
    if (parsed instanceof Promise) throw sqlError('54001', 'stack depth limit exceeded')
    const informationSchema = b.catalog.namespaceByName('information_schema')
    const context: BindContext = {
      ...b,
      source: view.view.sql,
      searchPath: informationSchema?.oid === view.namespace ? [PG_CATALOG, informationSchema.oid] : [PG_CATALOG],
      parameters: [],
      parametersFixed: true,
      relationsUsed: new Set(),
      accesses: new Map(),
      viewAccesses: [],
      mentions: undefined,
    }
    // The tree is kept for everybody: no name of the caller's may get into it.
    for (const key of ['owner', 'variables', 'routine', 'transitions', 'uses']) Reflect.deleteProperty(context, key)
    known = { query: bind(context, parsed[0]!.node), used: context.relationsUsed }
    systemViews.set(view.oid, known)
  }
  for (const used of known.used) b.relationsUsed.add(used)
  return known.query
}

/** The query of a view, to be read as in FROM: its tables noted, its privileges wanted. */
export const readView = (b: BindContext, view: RelationRow): Query => readThrough(b, view, bindView(b, view))

function noteRelations(b: BindContext, query: Query): void {
  for (const relation of query.relations) {
    if (relation.kind === 'table') b.relationsUsed.add(relation.oid)
    else if (relation.kind === 'subquery') noteRelations(b, relation.query)
  }
  for (const cte of query.ctes) noteRelations(b, cte.query)
}

/** A domain's value stands in no schema. */
type TableOfExpression = Pick<RelationRow, 'name' | 'columns' | 'rowType'> & Partial<Pick<RelationRow, 'namespace'>>

/** An expression over one table's columns (relation 0): CHECK, DEFAULT, index expressions, generated columns. */
export function bindTableExpression(
  b: BindContext,
  table: TableOfExpression | undefined,
  node: Node,
  clause: Clause,
): Expression {
  const scope = createScope(undefined, clause)
  if (table !== undefined) {
    scope.relations.push({
      kind: 'table',
      oid: (table as RelationRow).oid,
      only: false,
      alias: table.name,
      aliased: false,
      columns: columnsOf(table as RelationRow),
      lateral: false,
    })
    scope.items = [targetItem(b, scope, table)]
  }
  const e = bindExpression(b, scope, node)
  checkCollations(b, e)
  return e
}

/** A boolean condition over one table. */
export const bindTableCondition = (
  b: BindContext,
  table: TableOfExpression,
  node: Node,
  clause: Clause,
  construct: string,
): Expression => coerceToBoolean(b, bindTableExpression(b, table, node, clause), construct)

/** OLD is relation 0, NEW relation 1. `only`: the one row that a rule's event has. */
function rowsScope(table: RelationRow, only?: 'old' | 'new'): Scope {
  const scope = createScope(undefined, 'trigger when')
  for (const alias of ['old', 'new'])
    scope.relations.push({
      kind: 'table',
      oid: table.oid,
      only: false,
      alias,
      aliased: true,
      columns: columnsOf(table),
      lateral: false,
    })
  scope.items = scope.relations
    .map((relation, i) => itemOf(i, relation, { rowType: table.rowType }))
    .filter((_, i) => only === undefined || scope.relations[i]!.alias === only)
  return scope
}

/** A trigger's WHEN. */
export const bindTriggerCondition = (b: BindContext, table: RelationRow, node: Node): Expression =>
  coerceToBoolean(b, bindExpression(b, rowsScope(table), node), 'WHEN')

/** A rule's WHERE. */
export function bindRuleCondition(b: BindContext, table: RelationRow, node: Node, only?: 'old' | 'new'): Expression {
  const scope = rowsScope(table, only)
  scope.clause = 'where'
  return coerceToBoolean(b, bindExpression(b, scope, node), 'WHERE')
}

/** A rule's action by itself, to learn what it names. */
export function bindRuleAction(b: BindContext, table: RelationRow, node: Node): Query {
  const scope = rowsScope(table)
  for (const item of scope.items) item.unqualified = false
  return bindQuery(b, scope, node)
}

/** An expression without any columns: SET values, EXECUTE arguments, CALL arguments. */
export function bindConstantExpression(b: BindContext, node: Node, clause: Clause = 'other'): Expression {
  return bindExpression(b, createScope(undefined, clause), node)
}
export const settle = (b: BindContext, e: Expression): Expression => (e.type === OID.unknown ? settleUnknown(b, e) : e)

export { isGoverned, type Reader, secured } from './rewrite/row-security.ts'
