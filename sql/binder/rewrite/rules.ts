/**
 * Rules (CREATE RULE): what else, or instead, an INSERT, UPDATE or DELETE does. The statement is written out before it is bound, its
 * rules' actions beside it in one WITH:
 *
 *     rule     on update to t where new.a > 1 do also insert into log values (old.a, new.a)
 *     update t set a = 2 where id = 5
 *     →   with "*rule 1*" as (insert into log select e."old.a", e."new.a"
 *                             from (select t.a as "old.a", 2 as "new.a" from t where id = 5) e where e."new.a" > 1)
 *         update t set a = 2 where id = 5
 *
 * They run one after the other (executor/with.ts), and what a value is computed from is computed for each action that names it, as in
 * PostgreSQL (manual, chapter 41).
 */

import type { DeleteStmt, InsertStmt, Node, NotifyStmt, ResTarget, SelectStmt, UpdateStmt } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import type { ColumnRow, RelationRow, RuleRow } from '../../catalog/catalog.ts'
import { replacesAll, ruledConflict } from '../../catalog/descriptors/rules.ts'
import { triggerCondition } from '../../catalog/print/trigger-text.ts'
import { parse } from '../../parser/parser.ts'
import type { Expression } from '../../plan/expression.ts'
import { NO_RELATION, type Query } from '../../plan/query.ts'
import { functionsIn, replaceVars, some } from '../../plan/walk.ts'
import { notSupported, sqlError } from '../../types/error.ts'
import { OID, PG_CATALOG } from '../../types/oids.ts'
import { type BindContext, errorAt, findRelation } from '../context.ts'
import { bindExpression } from '../expression/expression.ts'
import { bindWithStars, starOf } from '../expression/star.ts'
import { stringOf } from '../expression/typename.ts'
import { assignedValue, assignTo, partOf } from '../modify/assignment.ts'
import type { Item, Scope } from '../scope.ts'
import { bindQuery } from '../select/select.ts'
import type { RuleAction } from '../select/with.ts'
import { checkedApart, column, itself, ownersContext, ownQuery, rewriting, unchecked } from './rule-context.ts'
import { rowOf, withNamesakes } from './rule-rows.ts'
import { hasRulesBeneath, movedBeneath, returnedBy, standIn, withCheckOptions, withItems } from './rules-beneath.ts'
import { rulesOf, withBaseColumns } from './updatable.ts'

type Event = RuleRow['event']
interface Change {
  readonly event: Event
  readonly body: InsertStmt | UpdateStmt | DeleteStmt
  /** Where a rule gives the rows that are returned: the other items of FROM, whose columns go along with OLD and NEW. */
  readonly beside?: readonly Item[]
}
/** How a value is put into a column, or the column's default: `assignTo`. */
export type Assign = (b: BindContext, scope: Scope, column: ColumnRow, value: Node | undefined) => Expression

export interface RuleBinders {
  readonly assign: Assign
  /** Binds a statement as if there were no rules. */
  readonly plain: (b: BindContext, parent: Scope | undefined, node: Node) => Query
}

/** An action, with the statement's rows in it. */
interface Made {
  readonly node: Node
  readonly context: BindContext
  readonly instead: boolean
  readonly isShown: boolean
  readonly returning: readonly Node[]
}

const EVENT = '*event*'
const ACTION = '*action*'
const GIVEN = '*given*'

/** Statements whose rules are written out already. */
const written = new WeakSet<object>()

function changeOf(node: Node): Change | undefined {
  if ('InsertStmt' in node) return { event: 'insert', body: node.InsertStmt }
  if ('UpdateStmt' in node) return { event: 'update', body: node.UpdateStmt }
  return 'DeleteStmt' in node ? { event: 'delete', body: node.DeleteStmt } : undefined
}

/** The statement as rules make it; undefined: it meets none. */
export function withRules(
  b: BindContext,
  parent: Scope | undefined,
  node: Node,
  { assign, plain }: RuleBinders,
): Query | undefined {
  const change = changeOf(node)
  if (change === undefined || b.mentions !== undefined) return undefined
  const { event, body } = change
  const table = findRelation(b, body.relation!.schemaname, body.relation!.relname!)
  if (table === undefined) return undefined
  const rules = written.has(body) ? [] : rulesOf(b, table, event)
  if (rules.length === 0 && !hasRulesBeneath(b, table, event)) return undefined
  if (rules.length > 0 && (body as InsertStmt).onConflictClause !== undefined) throw ruledConflict()
  const wanted = b.viewAccesses.length
  const asWritten = checkedApart(b, (own) => plain(own, parent, node))
  const free = unchecked(b)
  // Where nothing is left to do, no privilege is asked for.
  const settled = (query: Query): Query => {
    if (query.command === 'select' && query.ctes.length === 0) b.viewAccesses.length = wanted
    return (query.replaces ?? query.command) === event ? query : { ...query, replaces: event }
  }
  if (rules.length === 0) {
    const moved = bindQuery(free, parent, tagged(event, movedBeneath(free, table, event, body, asWritten)))
    return settled(withCheckOptions(b, table, event, moved, asWritten))
  }
  const key = `${table.oid} ${event}`
  if (b.rewriting?.includes(key))
    throw sqlError('42P17', `infinite recursion detected in rules for relation "${table.name}"`)
  const beside = rules.some(replacesAll) ? itemsBeside(change, (each) => plain(unchecked(b), parent, each)) : []
  return settled(rewrite(rewriting(free, key), parent, table, { ...change, beside }, rules, assign))
}

/** What RETURNING sees of FROM or USING. */
function itemsBeside({ event, body }: Change, bind: (node: Node) => Query): readonly Item[] {
  if (body.returningClause === undefined || !('fromClause' in body || 'usingClause' in body)) return []
  let items: readonly Item[] = []
  const look = itself((b, scope) => {
    items = scope.items.slice(1)
    return bindExpression(b, scope, NOTHING)
  })
  bind(tagged(event, { ...body, returningClause: { exprs: [target(look)] } }))
  return items
}

const bindAction = (context: BindContext, parent: Scope | undefined, node: Node): Query =>
  checkedApart(context, (own) => bindQuery(own, parent, node))

function rewrite(
  b: BindContext,
  parent: Scope | undefined,
  table: RelationRow,
  change: Change,
  rules: readonly RuleRow[],
  assign: Assign,
): Query {
  const { event, body } = change
  const happening = new Happening(b, table, change, assign)
  const made: Made[] = []
  const unless: Node[] = []
  let isReplaced = false
  for (const rule of rules) {
    const context = ownersContext(b, table, rule, functionsOf(rule))
    const condition = conditionOf(b, table, rule)
    const when = condition && (withOwnersQueries(context, happening.put(condition)) as Node)
    if (rule.instead && when === undefined) isReplaced = true
    if (rule.instead && when !== undefined) unless.push(inContext(context, when))
    for (const action of rule.actions.map((text) => withNamesakes(context, table, statementOf(text))))
      made.push({ ...happening.action(action, when), context, instead: rule.instead, isShown: 'SelectStmt' in action })
  }
  const returning = body.returningClause?.exprs ?? []
  const standing = isReplaced ? made.filter((each) => each.instead) : []
  const giver = returning.length === 0 ? undefined : standing.findLast((each) => each.returning.length > 0)
  if (isReplaced && returning.length > 0 && giver === undefined)
    throw sqlError('0A000', `cannot perform ${event.toUpperCase()} RETURNING on relation "${table.name}"`, {
      hint: `You need an unconditional ON ${event.toUpperCase()} DO INSTEAD rule with a RETURNING clause.`,
    })
  // The statement's own count is that of the last action of its kind that stands in its place.
  const main = (giver === undefined ? standing : [giver]).findLast((each) => changeOf(each.node)?.event === event)
  const finished = (action: Made, before: readonly Node[] = []): Node => {
    const inner = changeOf(action.node)
    if (inner === undefined) return action.node
    const { returningClause: _, ...rest } = inner.body
    const shown =
      action === giver
        ? { returningClause: { exprs: happening.returned(returning, action.returning, inner.event) } }
        : {}
    const ctes = [...before, ...(rest.withClause?.ctes ?? [])]
    const isRecursive =
      rest.withClause?.recursive === true || (before.length > 0 && body.withClause?.recursive === true)
    return tagged(inner.event, { ...rest, ...shown, ...withOf(ctes, isRecursive) })
  }
  // In the order in which PostgreSQL runs them: an INSERT comes before what else it does, UPDATE and DELETE after it.
  const place = main !== undefined ? made.indexOf(main) : event === 'insert' && !isReplaced ? 0 : made.length
  const nameOf = (action: Made): string => `*rule ${b.rewriting!.length}.${made.indexOf(action) + 1}*`
  const actions = made.flatMap((each, i): Node[] => {
    const action: RuleAction = {
      ctename: nameOf(each),
      ctequery: ownQuery((scope) => bindAction(each.context, scope, finished(each))),
      ctematerialized: 'CTEMaterializeDefault',
      isFirst: i < place,
      isShown: each.isShown,
    }
    return each === main ? [] : [{ CommonTableExpr: action }]
  })
  const own = (body.withClause?.ctes ?? []).map((each): Node => {
    const cte: RuleAction = { context: b, ...('CommonTableExpr' in each ? each.CommonTableExpr : {}) }
    return { CommonTableExpr: cte }
  })
  if (main !== undefined) return bindAction(main.context, parent, finished(main, [...own, ...actions]))
  const clause = withOf([...own, ...actions], body.withClause?.recursive === true)
  if (isReplaced) {
    const rows: SelectStmt =
      giver === undefined
        ? { targetList: [], whereClause: { A_Const: { boolval: { boolval: false } } } }
        : {
            targetList: [target(star(nameOf(giver)))],
            fromClause: [{ RangeVar: { relname: nameOf(giver), inh: true } }],
          }
    return bindQuery(b, parent, { SelectStmt: { ...plainSelect, ...clause, ...rows } })
  }
  const kept = { ...happening.own(unless), ...clause }
  written.add(kept)
  return bindQuery(b, parent, tagged(event, kept))
}

const withOf = (ctes: Node[], recursive: boolean) => (ctes.length === 0 ? {} : { withClause: { ctes, recursive } })
const tagged = (event: Event, body: Change['body']): Node => ({ [TAGS[event]]: body }) as unknown as Node

const TAGS = { insert: 'InsertStmt', update: 'UpdateStmt', delete: 'DeleteStmt' } as const
const plainSelect = { limitOption: 'LIMIT_OPTION_DEFAULT', op: 'SETOP_NONE' } as const satisfies SelectStmt

const texts = new Map<string, Node>()
const TEXTS_MAX = 1000
function statementOf(text: string): Node {
  let node = texts.get(text)
  if (node === undefined) {
    const parsed = parse(text)
    if (parsed instanceof Promise) throw sqlError('54001', 'stack depth limit exceeded')
    node = parsed[0]!.node
    if (texts.size >= TEXTS_MAX) texts.clear()
    texts.set(text, node)
  }
  return node
}

/** PostgreSQL's dump writes one of no type as `NULL::unknown`. */
const isLiteral = (node: Node): boolean => 'A_Const' in node || ('TypeCast' in node && 'A_Const' in node.TypeCast.arg!)

/** A condition is printed and read again, and must not come to call a later overload. Actions are rewritten when one is made. */
function functionsOf({ when, uses }: RuleRow): ReadonlySet<Oid> | undefined {
  return when && new Set([...functionsIn(when), ...uses.map(({ object }) => object)])
}

/** A rule's condition, over OLD and NEW, as a parse tree. */
function conditionOf(b: BindContext, table: RelationRow, rule: RuleRow): Node | undefined {
  if (rule.when === undefined) return undefined
  const text = triggerCondition({ catalog: b.catalog, searchPath: [PG_CATALOG] }, table, rule.when, false)
  const select = statementOf(`SELECT ${text}`)
  const target = 'SelectStmt' in select ? select.SelectStmt.targetList?.[0] : undefined
  return target !== undefined && 'ResTarget' in target ? target.ResTarget.val : undefined
}

/** A condition keeps its meaning in the statement itself, whatever that one's search path and schemas are. */
const inContext = (context: BindContext, when: Node): Node =>
  Object.assign(
    itself((_, scope) => bindExpression(context, scope, when)),
    { written: when },
  )

/** Subqueries of a condition are the rule's, also where it comes to stand in the statement itself. They stay to be seen, for `namedIn`. */
function withOwnersQueries(context: BindContext, tree: unknown): unknown {
  if (Array.isArray(tree)) return tree.map((each) => withOwnersQueries(context, each))
  if (typeof tree !== 'object' || tree === null) return tree
  if ('SelectStmt' in tree) return { ...ownQuery((parent) => bindAction(context, parent, tree as Node)), written: tree }
  return Object.fromEntries(Object.entries(tree).map(([key, value]) => [key, withOwnersQueries(context, value)]))
}

// ── Parse trees ────────────────────────────────────────────────────────────────────────────────────────────────

const string = (sval: string): Node => ({ String: { sval } })
const target = (val: Node, name?: string): Node => ({ ResTarget: { val, ...(name === undefined ? {} : { name }) } })
const star = (relation: string): Node => ({ ColumnRef: { fields: [string(relation), { A_Star: {} }] } })
const both = (conditions: readonly (Node | undefined)[]): { whereClause?: Node } => {
  const args = conditions.filter((each) => each !== undefined)
  if (args.length < 2) return args[0] === undefined ? {} : { whereClause: args[0] }
  return { whereClause: { BoolExpr: { boolop: 'AND_EXPR', args } } }
}
function isBareStar(item: Node): boolean {
  const val = 'ResTarget' in item ? item.ResTarget.val : undefined
  const fields = val !== undefined && 'ColumnRef' in val ? (val.ColumnRef.fields ?? []) : []
  return fields.length === 1 && 'A_Star' in fields[0]!
}
const hasNoClauses = ({ sortClause, limitCount, limitOffset, withClause }: SelectStmt): boolean =>
  (sortClause ?? limitCount ?? limitOffset ?? withClause) === undefined
const isNotTrue = (arg: Node): Node => ({ BooleanTest: { arg, booltesttype: 'IS_NOT_TRUE' } })
const subselect = (aliasname: string, select: SelectStmt, lateral = false): Node => ({
  RangeSubselect: {
    subquery: { SelectStmt: { ...plainSelect, ...select } },
    alias: { aliasname },
    lateral,
  },
})

/** The columns of the rows that a tree names: `new.a`, `old.a`. */
function namedIn(tree: unknown, found = new Set<string>()): Set<string> {
  if (typeof tree !== 'object' || tree === null) return found
  const [first, second] = 'ColumnRef' in tree ? ((tree.ColumnRef as { fields?: Node[] }).fields ?? []) : []
  if (stringOf(first) === EVENT) found.add(stringOf(second))
  for (const value of Object.values(tree)) namedIn(value, found)
  return found
}
/** NOTIFY as a query. It is sent once, also when the statement meets no row. */
function notifying({ conditionname = '', payload = '' }: NotifyStmt): Node {
  const args = [conditionname, payload].map((sval): Node => ({ A_Const: { sval: { sval } } }))
  const call: Node = {
    FuncCall: { funcname: ['pg_catalog', 'pg_notify'].map(string), args, funcformat: 'COERCE_EXPLICIT_CALL' },
  }
  return { SelectStmt: { ...plainSelect, targetList: [target(call)] } }
}
const columnOfItem = (item: number, at: number): Node =>
  itself((_, { items }) => {
    if (items[item] === undefined) throw notSupported("RETURNING columns of FROM where a rule's INSERT gives the rows")
    return items[item].columns[at]!.expression
  })
const NOTHING: Node = { A_Const: { isnull: true } }

/** One statement as its rules see it: rows with what was there (OLD) and what comes (NEW). */
class Happening {
  readonly #b: BindContext
  readonly #table: RelationRow
  readonly #schema: string
  readonly #change: Change
  readonly #assign: Assign
  readonly #columns: readonly ColumnRow[]

  constructor(b: BindContext, table: RelationRow, change: Change, assign: Assign) {
    this.#b = b
    this.#table = table
    this.#schema = b.catalog.namespace(table.namespace)!.name
    this.#change = change
    this.#assign = assign
    this.#columns = table.columns.filter((each) => !each.dropped)
  }

  #assigned(to: ColumnRow, value: Node | undefined): Node {
    const isDefault = value === undefined || 'SetToDefault' in value
    return itself((b, scope) => this.#assign(b, scope, to, isDefault ? undefined : value))
  }

  /** The rows, as an item of FROM. What `reader` does not name is not computed: a default may draw from a sequence. */
  #rows(reader: unknown): Node {
    const { event, body } = this.#change
    const named = namedIn(reader)
    const select = event === 'insert' ? this.#inserted(body as InsertStmt, named) : this.#changed(true, named)
    const subquery = ownQuery((parent) => {
      const query = bindQuery(this.#b, parent, { SelectStmt: { ...plainSelect, ...select } })
      const changed = query.relations.at(-1)
      if (event !== 'update' || changed?.kind !== 'table') return query
      return { ...query, relations: query.relations.with(-1, { ...changed, isToUpdate: true }) }
    })
    const names = event === 'insert' ? { colnames: this.#columns.map(({ name }) => string(`new.${name}`)) } : {}
    return { RangeSubselect: { subquery, alias: { aliasname: EVENT, ...names } } }
  }

  #inserted(node: InsertStmt, named: ReadonlySet<string>): SelectStmt {
    const { cols = [], selectStmt, override } = node
    const names = this.#columns.map(({ name }) => `new.${name}`)
    const listed = cols.map((each) => {
      const res: ResTarget = 'ResTarget' in each ? each.ResTarget : {}
      if ((res.indirection?.length ?? 0) > 0)
        throw notSupported('an INSERT of parts of columns into a table with rules')
      const at = this.#columns.findIndex(({ name }) => name === res.name)
      if (at < 0)
        throw errorAt(
          this.#b,
          '42703',
          `column "${res.name}" of relation "${this.#table.name}" does not exist`,
          res.location,
        )
      return at
    })
    const placeOf = (i: number): number => {
      if (override === 'OVERRIDING_USER_VALUE' && this.#columns[i]!.identity !== undefined) return -1
      return listed.length === 0 ? i : listed.indexOf(i)
    }
    const select = selectStmt !== undefined && 'SelectStmt' in selectStmt ? selectStmt.SelectStmt : undefined
    const lists: Node[][] | undefined =
      select === undefined ? [[]] : select.valuesLists?.map((each) => ('List' in each ? (each.List.items ?? []) : []))
    const isBare = select === undefined || hasNoClauses(select)
    if (isBare && lists?.every((list) => list.every((each) => starOf(each) === undefined)) === true) {
      const valueIn = (list: readonly Node[], each: ColumnRow, i: number): Node => {
        const given = list[placeOf(i)]
        // PostgreSQL computes all that is written in a list of several rows.
        return named.has(names[i]!) || (lists.length > 1 && given !== undefined) ? this.#assigned(each, given) : NOTHING
      }
      const items = lists.map(
        (list): Node => ({ List: { items: this.#columns.map((each, i) => valueIn(list, each, i)) } }),
      )
      return { valuesLists: items }
    }
    const query = isBare && lists?.length === 1 ? { targetList: lists[0]!.map((each) => target(each)) } : select!
    const source = subselect(GIVEN, this.#withTypedLiterals(node, query))
    const targetList = this.#columns.map((each, i) => {
      const value = itself((b, scope) => {
        const e = givenColumn(scope, placeOf(i))
        return this.#assign(b, scope, each, e && itself(() => e))
      })
      return target(named.has(names[i]!) ? value : NOTHING, names[i])
    })
    return { targetList, fromClause: [source] }
  }

  /** The rows that UPDATE and DELETE meet; without FROM, the one that is being looked at. */
  #changed(withFrom: boolean, named: ReadonlySet<string>): SelectStmt {
    const { event, body, beside = [] } = this.#change
    const relation = body.relation!
    const alias = relation.alias?.aliasname ?? relation.relname!
    const carried = (withFrom ? beside : []).flatMap(({ columns }, i) =>
      columns.map((_, j) => target(columnOfItem(i, j), `from.${i}.${j}`)),
    )
    const before = [...this.#columns.map(({ name }) => target(column(alias, name), `old.${name}`)), ...carried]
    const sources = event === 'update' ? (body as UpdateStmt).fromClause : (body as DeleteStmt).usingClause
    const where = (body as UpdateStmt).whereClause
    if (where !== undefined && 'CurrentOfExpr' in where)
      throw notSupported('WHERE CURRENT OF on a view or table with rules')
    // As in PostgreSQL, an action that asks nothing of the rows runs once when no condition does either.
    if (withFrom && named.size === 0 && where === undefined && sources === undefined) return { targetList: [] }
    // With its schema no WITH query can stand in for it, and as the last item no LATERAL one can read it.
    const changed: Node = { RangeVar: { ...relation, schemaname: this.#schema } }
    const from = withFrom ? { fromClause: [...(sources ?? []), changed], ...both([where]) } : {}
    if (event === 'delete') return { targetList: before, ...from }
    const list = ((body as UpdateStmt).targetList ?? []).flatMap((each) =>
      'ResTarget' in each ? [each.ResTarget] : [],
    )
    const after = this.#columns
      .filter(({ name }) => named.has(`new.${name}`))
      .map((each) => {
        const own = list.filter(({ name }) => name === each.name)
        return target(this.#updated(each, column(alias, each.name), own), `new.${each.name}`)
      })
    return { targetList: [...before, ...after], ...from }
  }

  /** What a column's items in the list after SET make of its old value. */
  #updated(to: ColumnRow, old: Node, items: readonly ResTarget[]): Node {
    if (items.length === 0) return old
    if (items.some(({ val }) => 'MultiAssignRef' in val! && 'SubLink' in val.MultiAssignRef.source!))
      throw sqlError(
        '0A000',
        'NEW variables in ON UPDATE rules cannot reference columns that are part of a multiple assignment in the subject UPDATE command',
      )
    return itself((b, scope) =>
      items.reduce(
        (whole, { val, indirection = [], location }) => {
          const part = partOf(b, scope, to, indirection, location)
          const value = assignTo(b, part?.column ?? to, assignedValue(b, scope, val!, 0), location, part)
          return part?.assign(whole, value) ?? value
        },
        bindExpression(b, scope, old),
      ),
    )
  }

  /** `OLD.a` and `NEW.a` become columns of the rows. */
  put<T>(tree: T): T {
    return this.#replaced(tree) as T
  }
  /** `path`: the keys that lead here. */
  #replaced(tree: unknown, path = ''): unknown {
    if (Array.isArray(tree))
      return tree.flatMap((each: unknown) => this.#expanded(each, path) ?? [this.#replaced(each, path)])
    if (typeof tree !== 'object' || tree === null) return tree
    const { name, val } = 'ResTarget' in tree ? (tree.ResTarget as ResTarget) : ({} as ResTarget)
    const shown = name === undefined ? rowOf(val) : undefined
    // An output column keeps the name that it was written with.
    if (shown !== undefined) return target(this.#replaced(val) as Node, shown.name ?? shown.of)
    const row = rowOf(tree)
    if (row?.name !== undefined) {
      const found = this.#columns.find(({ name }) => name === row.name)
      if (found === undefined) throw sqlError('42703', `column ${row.of}.${row.name} does not exist`)
      return this.#valueOf(row.of, found)
    }
    if (row !== undefined)
      return {
        TypeCast: {
          arg: { RowExpr: { args: this.#all(row.of), row_format: 'COERCE_EXPLICIT_CALL' } },
          typeName: {
            names: [string(this.#schema), string(this.#table.name)],
            typemod: -1,
          },
        },
      }
    return Object.fromEntries(
      Object.entries(tree).map(([key, value]) => [key, this.#replaced(value, `${path}.${key}`)]),
    )
  }
  readonly #all = (of: 'old' | 'new'): Node[] => this.#columns.map((each) => this.#valueOf(of, each))
  /** A generated column of NEW is computed from the others. Those stay to be seen, for `namedIn`. */
  #valueOf(of: 'old' | 'new', { name, generated, default: formula }: ColumnRow): Node {
    if (of === 'old' || generated === undefined || formula === undefined) return column(EVENT, `${of}.${name}`)
    const sources = new Map<number, Node>()
    some(formula, (e) => {
      if (e.kind === 'var' && e.column > 0) sources.set(e.column, this.#valueOf(of, this.#table.columns[e.column - 1]!))
      return false
    })
    const tableOid: Expression = { kind: 'const', value: this.#table.oid, type: OID.oid, typmod: -1 }
    const computed = itself((b, scope) =>
      replaceVars(formula, (_, number) => (number > 0 ? bindExpression(b, scope, sources.get(number)!) : tableOid)),
    )
    return Object.assign(computed, { written: [...sources.values()] })
  }
  /** `NEW.*` in a list of SELECT, RETURNING, VALUES or ROW. Elsewhere it is the row. */
  #expanded(item: unknown, path: string): Node[] | undefined {
    const output = (item as { ResTarget?: ResTarget } | undefined)?.ResTarget
    const row = rowOf(output?.val ?? item)
    if (row?.isStar !== true || output?.name !== undefined) return undefined
    if (output !== undefined) return this.#columns.map((each) => target(this.#valueOf(row.of, each), each.name))
    return path.endsWith('.RowExpr.args') || path.endsWith('.valuesLists.List.items') ? this.#all(row.of) : undefined
  }

  /** An action for each row for which `when` holds. */
  action(statement: Node, when: Node | undefined): { readonly node: Node; readonly returning: readonly Node[] } {
    const action = this.put(statement)
    const body = changeOf(action)?.body
    const [inWith] = namedIn(body?.withClause)
    if (inWith !== undefined)
      throw sqlError('0A000', `cannot refer to ${inWith.startsWith('old.') ? 'OLD' : 'NEW'} within WITH query`)
    const returning = body?.returningClause?.exprs ?? []
    if ('InsertStmt' in action) return { node: { InsertStmt: this.#insert(action.InsertStmt, when) }, returning }
    if ('UpdateStmt' in action) {
      const { fromClause = [], whereClause, ...rest } = action.UpdateStmt
      const node = { ...rest, fromClause: [this.#rows([action, when]), ...fromClause], ...both([whereClause, when]) }
      return { node: { UpdateStmt: node }, returning }
    }
    if ('DeleteStmt' in action) {
      const { usingClause = [], whereClause, ...rest } = action.DeleteStmt
      const node = { ...rest, usingClause: [this.#rows([action, when]), ...usingClause], ...both([whereClause, when]) }
      return { node: { DeleteStmt: node }, returning }
    }
    if ('SelectStmt' in action) return { node: { SelectStmt: this.#select(action.SelectStmt, when) }, returning }
    if ('NotifyStmt' in action) return { node: notifying(action.NotifyStmt), returning }
    throw notSupported('this action of a rule')
  }

  #select(select: SelectStmt, when: Node | undefined): SelectStmt {
    const rows = this.#rows([select, when])
    // `*` does not mean the statement's rows.
    if (select.targetList === undefined || select.targetList.some(isBareStar))
      return {
        ...plainSelect,
        targetList: [target(star(ACTION))],
        fromClause: [rows, subselect(ACTION, select, true)],
        ...both([when]),
      }
    return { ...select, fromClause: [rows, ...(select.fromClause ?? [])], ...both([select.whereClause, when]) }
  }

  #insert(written: InsertStmt, when: Node | undefined): InsertStmt {
    const node = this.#withoutDefaults(written)
    const select =
      node.selectStmt !== undefined && 'SelectStmt' in node.selectStmt ? node.selectStmt.SelectStmt : undefined
    const lists = select?.valuesLists ?? []
    const only = lists.length === 1 && 'List' in lists[0]! ? (lists[0].List.items ?? []) : undefined
    const source = (targetList: Node[], ...others: Node[]): InsertStmt['selectStmt'] => ({
      SelectStmt: { ...plainSelect, targetList, fromClause: [this.#rows([node, when]), ...others], ...both([when]) },
    })
    if (select === undefined) return { ...node, selectStmt: source([])! }
    if (only === undefined)
      return {
        ...node,
        selectStmt: source([target(star(ACTION))], subselect(ACTION, this.#withTypedLiterals(node, select), true))!,
      }
    // DEFAULT is no value that a SELECT could give: its column is not listed.
    const isGiven = only.map((each) => !('SetToDefault' in each))
    const cols = isGiven.includes(false) ? { cols: this.#listed(node).filter((_, i) => isGiven[i]) } : {}
    return { ...node, ...cols, selectStmt: source(only.filter((_, i) => isGiven[i]).map((each) => target(each)))! }
  }
  /** A column that is DEFAULT in each of several rows is not listed: the table may be the only one that can fill it. */
  #withoutDefaults(node: InsertStmt): InsertStmt {
    const select = node.selectStmt !== undefined && 'SelectStmt' in node.selectStmt ? node.selectStmt.SelectStmt : {}
    const lists = select.valuesLists?.map((each) => ('List' in each ? (each.List.items ?? []) : [])) ?? []
    const isGiven = lists[0]?.map((_, i) => lists.some((list) => !('SetToDefault' in (list[i] ?? {})))) ?? []
    const isPlain = lists.every((list) => list.length === isGiven.length && list.every((each) => !starOf(each)))
    const listed = this.#listed(node)
    const fits = node.cols === undefined ? isGiven.length <= listed.length : isGiven.length === listed.length
    if (lists.length < 2 || !isPlain || !fits || !isGiven.includes(true) || !isGiven.includes(false)) return node
    const given = (items: Node[]): Node[] => items.filter((_, i) => isGiven[i])
    const valuesLists = lists.map((list): Node => ({ List: { items: given(list) } }))
    return { ...node, cols: given(listed), selectStmt: { SelectStmt: { ...select, valuesLists } } }
  }
  /** In a subquery a literal would become a text; as INSERT's own it has its column's type. */
  #withTypedLiterals(node: InsertStmt, select: SelectStmt): SelectStmt {
    const named = findRelation(this.#b, node.relation!.schemaname, node.relation!.relname!)
    const query = named?.view !== undefined && 'query' in named.view ? named.view.query : undefined
    const row = named && query ? withBaseColumns(this.#b, named, query, 'insert') : named
    const listed = this.#listed(node).map((each): ResTarget => ('ResTarget' in each ? each.ResTarget : {}))
    const columnAt = (i: number): ColumnRow | undefined =>
      row?.columns.find(
        (each) => !each.dropped && each.name === listed[i]?.name && listed[i]?.indirection === undefined,
      )
    if (select.targetList === undefined) return this.#withTypedValues(select, columnAt)
    const given = select.targetList.map((each): ResTarget => ('ResTarget' in each ? each.ResTarget : {}))
    const firstStar = given.findIndex(({ val }) => starOf(val!) !== undefined)
    const targetList = given.map(({ val, name }, i) => {
      const to = columnAt(i)
      const isPlaced = to !== undefined && (firstStar < 0 || i < firstStar)
      if (!isPlaced || !isLiteral(val!)) return select.targetList![i]!
      const typed = itself((b, scope) => {
        const e = bindExpression(b, scope, val!)
        return e.type === OID.unknown ? this.#assign(b, scope, to, val) : e
      })
      return target(typed, name)
    })
    return { ...select, targetList }
  }
  /** The rows of INSERT's own VALUES need no common type: each value is converted to its column's. */
  #withTypedValues(select: SelectStmt, columnAt: (i: number) => ColumnRow | undefined): SelectStmt {
    const lists = select.valuesLists?.map((each) => ('List' in each ? (each.List.items ?? []) : []))
    if (lists === undefined || !hasNoClauses(select) || lists.flat().some((each) => starOf(each) !== undefined))
      return select
    const typed = (value: Node, i: number): Node => {
      const to = columnAt(i)
      return to === undefined ? value : this.#assigned(to, value)
    }
    return { ...select, valuesLists: lists.map((list): Node => ({ List: { items: list.map(typed) } })) }
  }
  #listed({ cols = [], relation }: InsertStmt): Node[] {
    if (cols.length > 0) return cols
    const row = findRelation(this.#b, relation!.schemaname, relation!.relname!)
    return (row?.columns ?? []).filter((each) => !each.dropped).map(({ name }) => ({ ResTarget: { name } }))
  }

  /** The statement itself, but for rows of which a conditional INSTEAD rule has taken care. */
  own(unless: readonly Node[]): InsertStmt | UpdateStmt | DeleteStmt {
    const { event, body } = this.#change
    if (unless.length === 0) return { ...body }
    if (event !== 'insert') {
      const tests = unless.map((when): Node => {
        const row = subselect(EVENT, this.#changed(false, namedIn(when)))
        const subquery: SelectStmt = { ...plainSelect, targetList: [target(when)], fromClause: [row] }
        return isNotTrue({ SubLink: { subLinkType: 'EXPR_SUBLINK', subselect: { SelectStmt: subquery } } })
      })
      return { ...body, ...both([(body as UpdateStmt).whereClause, ...tests]) }
    }
    const stored = this.#columns.filter((each) => each.generated === undefined)
    const targetList = stored.map(({ name }) => target(column(EVENT, `new.${name}`)))
    return {
      ...body,
      override: 'OVERRIDING_SYSTEM_VALUE',
      cols: stored.map(({ name }) => ({ ResTarget: { name } })),
      selectStmt: {
        SelectStmt: {
          ...plainSelect,
          targetList,
          fromClause: [this.#rows([targetList, unless])],
          ...both(unless.map(isNotTrue)),
        },
      },
    }
  }

  /** The statement's RETURNING, whose columns are what the rule's RETURNING gives. */
  returned(wanted: readonly Node[], given: readonly Node[], by: Event): Node[] {
    const { relation } = this.#change.body
    const { beside = [] } = this.#change
    const alias = relation!.alias?.aliasname ?? relation!.relname!
    const expressions = given.map((each) => ('ResTarget' in each ? each.ResTarget.val! : each))
    const schema = relation!.alias === undefined ? this.#schema : undefined
    const listed = wanted.flatMap((each) => withStarsBeside(each, alias, beside))
    return returnedBy(listed, alias, this.#table, (val) =>
      itself((b, scope) => {
        // The rule's `*` does not mean the statement's rows.
        const own = scope.items.map((item) => (item.alias === EVENT ? { ...item, starred: 0 } : item))
        const values = withItems(scope, own, () => bindWithStars(b, scope, expressions))
        if (values.length < this.#columns.length) throw sqlError('42P17', 'RETURNING list has too few entries')
        const typed = this.#columns.map((each, i) =>
          this.#assign(
            b,
            scope,
            each,
            itself(() => values[i]!),
          ),
        )
        // Nothing else of what the action changes is for the statement to see.
        const row = { ...standIn(alias, this.#table, typed), schema }
        // An INSERT's RETURNING does not see the rows that it was made from.
        const others = by === 'insert' ? [] : beside.map((item, i) => carriedItem(b, scope, item, i))
        return withItems(scope, [row, ...others], () => bindExpression(this.#b, scope, val))
      }),
    )
  }
}

/** An item of RETURNING with what its `*` takes from the items beside the changed relation written out. */
function withStarsBeside(item: Node, alias: string, beside: readonly Item[]): Node[] {
  const found = 'ResTarget' in item ? starOf(item.ResTarget.val!) : undefined
  const name = found?.qualifier.at(-1)
  if (found === undefined || found.expression !== undefined || name === alias) return [item]
  const meant = (each: Item): boolean => (name === undefined ? each.unqualified : each.qualified && each.alias === name)
  if (!beside.some(meant)) return [item]
  const columns = beside.flatMap((each, i) =>
    (meant(each) ? each.columns.slice(0, each.starred) : []).flatMap((own, j) =>
      name === undefined && each.hidden.has(own.name) ? [] : [target(columnOfItem(i + 1, j), own.name)],
    ),
  )
  return name === undefined ? [target(star(alias)), ...columns] : columns
}

/** The item as an action sees it: among the statement's rows. */
const carriedItem = (b: BindContext, scope: Scope, item: Item, i: number): Item => ({
  ...item,
  relation: NO_RELATION,
  columns: item.columns.map(({ name }, j) => ({
    name,
    expression: bindExpression(b, scope, column(EVENT, `from.${i}.${j}`)),
  })),
})

/** What an INSERT's SELECT gives in this place; undefined: nothing. */
function givenColumn(scope: Scope, at: number): Expression | undefined {
  const relation = scope.relations.findIndex(({ alias }) => alias === GIVEN)
  const found = scope.relations[relation]!.columns[at]
  if (found === undefined) return undefined
  return { kind: 'var', level: 0, relation, column: at + 1, type: found.type, typmod: found.typmod }
}
