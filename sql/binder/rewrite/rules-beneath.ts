/**
 * A change of an automatically updatable view, written as one of what the view reads, so that the rules there see it.
 *
 *     view v = select id as k from t where id > 0
 *     delete from v where k = 5    →    delete from t "*base*" where id > 0 and id = 5
 */
import type { InsertStmt, Node, UpdateStmt } from '@pgsql/types'
import type { RelationRow, RuleRow } from '../../catalog/catalog.ts'
import { domainDefault } from '../../catalog/types/domains.ts'
import type { Expression } from '../../plan/expression.ts'
import { NO_RELATION, type Query } from '../../plan/query.ts'
import { baseOf } from '../../plan/updatable.ts'
import { nodesOf, replaceVars, some } from '../../plan/walk.ts'
import { notSupported } from '../../types/error.ts'
import { type BindContext, baseType } from '../context.ts'
import { coerceToBoolean } from '../expression/coerce.ts'
import { BOOL } from '../expression/constant.ts'
import { bindExpression } from '../expression/expression.ts'
import { starOf } from '../expression/star.ts'
import { namesOf } from '../expression/typename.ts'
import { type Item, raise, type Scope } from '../scope.ts'
import { columnName } from '../select/column-name.ts'
import { bindQuery, viewQuery } from '../select/select.ts'
import { column, itself, ownQuery } from './rule-context.ts'
import { baseColumn, hasInstead, isReplaced, rulesOf, withBaseColumns } from './updatable.ts'
import { isBarrier, relationOf, withOwnersPolicies } from './view-options.ts'

type Event = RuleRow['event']
/** `isGuarded`: it has come through a security barrier. */
type Body = InsertStmt & UpdateStmt & { usingClause?: Node[]; isGuarded?: boolean }

const BASE = '*base*'

function below(b: BindContext, view: RelationRow): RelationRow | undefined {
  if (view.kind !== 'v' || view.view === undefined || !('query' in view.view)) return undefined
  const base = baseOf(view.view.query)
  return base && b.catalog.relation(relationOf(base.relation)!)
}

export function hasRulesBeneath(b: BindContext, view: RelationRow, event: Event): boolean {
  const base = hasInstead(view, event) ? undefined : below(b, view)
  return base !== undefined && (rulesOf(b, base, event).length > 0 || hasRulesBeneath(b, base, event))
}

function isReplacedBeneath(b: BindContext, view: RelationRow, event: Event): boolean {
  const base = hasInstead(view, event) ? undefined : below(b, view)
  return base !== undefined && (isReplaced(b, base, event) || isReplacedBeneath(b, base, event))
}

/**
 * A statement that was moved beneath a view, with the check options that it has without rules (`bound`). They hold for what is
 * left of the statement itself, and for no action of a rule.
 */
export function withCheckOptions(b: BindContext, view: RelationRow, event: Event, moved: Query, bound: Query): Query {
  const { checks = [], relation: target } = bound.modify!
  if (checks.length === 0 || isReplacedBeneath(b, view, event)) return moved
  const modify = moved.modify!
  const overTarget = replaceVars(checks, (relation, _, original) =>
    relation === target ? { ...original, relation: modify.relation, level: 0 } : undefined,
  )
  return { ...moved, modify: { ...modify, checks: overTarget } }
}

/** A row under a name, whose columns are expressions. */
export const standIn = (alias: string, row: RelationRow, values: readonly Expression[]): Item => ({
  alias,
  schema: undefined,
  relation: NO_RELATION,
  columns: row.columns.filter((each) => !each.dropped).map(({ name }, i) => ({ name, expression: values[i]! })),
  rowType: row.rowType,
  hidden: new Set(),
  qualified: true,
  unqualified: true,
  lateralOnly: false,
  lateralOk: true,
})

export function withItems<T>(scope: Scope, items: Item[], work: () => T): T {
  const before = scope.items
  scope.items = items
  try {
    return work()
  } finally {
    scope.items = before
  }
}

/** A RETURNING list with the row's `*` written out, each value passed through `wrap`. */
export function returnedBy(list: readonly Node[], alias: string, row: RelationRow, wrap: (val: Node) => Node): Node[] {
  return list.flatMap((each): Node[] => {
    if (!('ResTarget' in each)) return [each]
    const val = each.ResTarget.val!
    if (starOf(val) === undefined)
      return [{ ResTarget: { name: each.ResTarget.name ?? columnName(val), val: wrap(val) } }]
    const path = 'ColumnRef' in val ? namesOf(val.ColumnRef.fields?.slice(0, -1)) : undefined
    if (path === undefined || (path.at(-1) ?? alias) !== alias)
      throw notSupported('RETURNING all columns of another row than the changed one, where rules apply')
    return row.columns
      .filter(({ dropped }) => !dropped)
      .map(({ name }) => ({ ResTarget: { name, val: wrap(column(alias, name)) } }))
  })
}

/** `bound`: the statement as it is without rules. */
export function movedBeneath(b: BindContext, view: RelationRow, event: Event, body: Body, bound: Query): Body {
  const base = below(b, view)!
  const refuse = (what: string) => notSupported(`${what} through view "${view.name}" where there are rules beneath it`)
  if (body.onConflictClause !== undefined) throw refuse('ON CONFLICT')
  if (event !== 'delete' && view.columns.some((each) => each.default !== undefined))
    throw refuse("a change with the view's own defaults")
  if (base.rowSecurity !== undefined) throw refuse('a change under row-level security')
  if (body.whereClause !== undefined && 'CurrentOfExpr' in body.whereClause) throw refuse('WHERE CURRENT OF')
  const source = withOwnersPolicies(view, viewQuery(b, view))
  const { at, relation } = baseOf(source)!
  const alias = body.relation!.alias?.aliasname ?? body.relation!.relname!
  const schema = body.relation!.alias === undefined ? b.catalog.namespace(view.namespace)?.name : undefined

  const over = (item: Item, e: Expression): Expression =>
    replaceVars(e, (each, column) => {
      if (each !== at) return undefined
      const found = item.columns.find(({ name }) => name === base.columns[column - 1]?.name)
      if (found === undefined) throw refuse('a change of a view of system columns or whole rows')
      return found.expression
    })
  const inView = <T>(scope: Scope, work: () => T): T => {
    const { holder, item } = findBase(scope)
    const values = source.targets.filter(({ junk }) => !junk).map(({ expression }) => over(item, expression))
    const items = holder.items.map((each) => (each === item ? { ...standIn(alias, view, values), schema } : each))
    return withItems(holder, items, work)
  }
  const seen = (node: Node): Node =>
    itself((context, scope) => inView(scope, () => bindExpression(context, scope, node)))
  const baseName = (name: string | undefined): string => {
    const { number } = view.columns.find((each) => each.name === name)!
    return base.columns[(baseColumn(source, number) as number) - 1]!.name
  }
  const viewsDefault = (name: string | undefined, written: Node): Node => {
    const { type, typmod, generated, identity } = withBaseColumns(b, view, source, event).columns.find(
      (each) => each.name === name,
    )!
    if (generated !== undefined || identity !== undefined) return written
    return itself(() => domainDefault(b.catalog, type) ?? { kind: 'const', value: null, type, typmod })
  }
  const assigned = (name: string | undefined, val: Node): Node => {
    if (!('MultiAssignRef' in val)) return 'SetToDefault' in val ? viewsDefault(name, val) : seen(val)
    const { source: row, colno } = val.MultiAssignRef
    if ('SubLink' in row!) {
      const subselect = ownQuery((parent) => inView(parent!, () => bindQuery(b, parent, row.SubLink.subselect!)))
      return { MultiAssignRef: { ...val.MultiAssignRef, source: { SubLink: { ...row.SubLink, subselect } } } }
    }
    const fields = 'RowExpr' in row! ? row.RowExpr.args! : []
    if (fields.some((each) => starOf(each) !== undefined)) throw refuse('an assignment of ROW(x.*)')
    return assigned(name, fields[colno! - 1]!)
  }
  const stepSeen = (step: Node): Node => {
    if (!('A_Indices' in step)) return step
    const { lidx, uidx } = step.A_Indices
    return { A_Indices: { ...step.A_Indices, ...(lidx && { lidx: seen(lidx) }), ...(uidx && { uidx: seen(uidx) }) } }
  }
  const renamed = (node: Node): Node => {
    if (!('ResTarget' in node)) return node
    const { name, val, indirection } = node.ResTarget
    if (event === 'insert' && indirection !== undefined) throw refuse('an INSERT of parts of columns')
    const steps = indirection && { indirection: indirection.map(stepSeen) }
    return { ResTarget: { name: baseName(name), ...steps, ...(val && { val: assigned(name, val) }) } }
  }

  const moved: Body = {
    ...body,
    relation: {
      schemaname: b.catalog.namespace(base.namespace)!.name,
      relname: base.name,
      inh: relation.kind !== 'table' || !relation.only,
      alias: { aliasname: BASE },
    },
  }
  const returning = body.returningClause?.exprs ?? []
  if (returning.length > 0) {
    const exprs = returnedBy(returning, alias, view, seen)
    if (exprs.length !== bound.modify!.returning.length) throw refuse('RETURNING * of several tables')
    moved.returningClause = { exprs }
  }
  if (event === 'insert') {
    const first = view.columns.slice(0, bound.modify!.insertColumns.length)
    const listed = body.cols?.length ? body.cols : first.map(({ name }): Node => ({ ResTarget: { name } }))
    return { ...moved, cols: listed.map(renamed) }
  }
  if (event === 'update') moved.targetList = body.targetList!.map(renamed)
  moved.isGuarded = body.isGuarded === true || isBarrier(view)
  const given = body.whereClause && seen(body.whereClause)
  if (source.where === undefined) return given === undefined ? moved : { ...moved, whereClause: given }
  moved.whereClause = itself((context, scope) => {
    const { item, level } = findBase(scope)
    const own = raise(over(item, source.where!), level)
    if (given === undefined) return own
    const others = coerceToBoolean(context, bindExpression(context, scope, given), 'WHERE')
    return { kind: 'and', args: [own, moved.isGuarded ? askedAfter(b, own, others) : others], ...BOOL }
  })
  return moved
}

/** What could tell of a row that the guard hides is asked only where that holds. The rest stays open to indexes and joins. */
function askedAfter(b: BindContext, guard: Expression, e: Expression): Expression {
  if (e.kind === 'and') return { ...e, args: e.args.map((arg) => askedAfter(b, guard, arg)) }
  const mayTell = (node: Expression): boolean =>
    node.kind === 'call' || node.kind === 'any-array'
      ? b.catalog.function(node.function)?.leakproof !== true
      : node.kind === 'relabel'
        ? baseType(b, node.type) !== node.type
        : !SILENT.has(node.kind)
  if (!some(e, (node) => mayTell(node) && nodesOf(node).some(({ kind }) => kind === 'var'))) return e
  const otherwise: Expression = { kind: 'const', value: false, ...BOOL }
  return { kind: 'case', arg: undefined, whens: [{ when: guard, then: e }], otherwise, ...BOOL }
}
const SILENT: ReadonlySet<Expression['kind']> = new Set(['var', 'and', 'or', 'not', 'is-null', 'boolean-test'])

function findBase(scope: Scope, level = 0): { readonly holder: Scope; readonly item: Item; readonly level: number } {
  const item = scope.items.find(({ alias }) => alias === BASE)
  return item === undefined ? findBase(scope.parent!, level + 1) : { holder: scope, item, level }
}
