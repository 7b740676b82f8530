/**
 * A view's query in the notation of PostgreSQL's pg_node_tree, as `pg_rewrite.ev_action` shows it. Tools read there which
 * table's column stands behind each column of a view (`:resorigtbl`, `:resorigcol`), and which tables a view names
 * (`:relid`). Of expressions only plain columns are written out; others are `<>`, the notation's "nothing".
 *
 * Of a column's default (`pg_attrdef.adbin`) tools read the kind of its root, to tell a call from a constant. Its SQL stands for the rest.
 */
import type { Expression } from '../../plan/expression.ts'
import type { Query, Relation, Target } from '../../plan/query.ts'

const COMMANDS = { select: 1, update: 2, insert: 3, delete: 4, merge: 5 } as const
const KINDS = { table: 0, subquery: 1, function: 3, values: 5, cte: 6, transition: 7, excluded: 0 } as const

export const viewTree = (query: Query): string => `(${queryTree(query)})`

function queryTree(query: Query): string {
  return node('QUERY', {
    commandType: COMMANDS[query.command],
    hasAggs: query.hasAggregates,
    hasWindowFuncs: query.windows.length > 0,
    hasTargetSRFs: query.hasSetReturning,
    hasDistinctOn: query.distinct.kind === 'on',
    hasRecursive: query.recursive,
    cteList: list(
      query.ctes.map((cte) => node('COMMONTABLEEXPR', { ctename: name(cte.name), ctequery: queryTree(cte.query) })),
    ),
    rtable: list(query.relations.map(relationTree)),
    targetList: list(query.targets.map(targetTree)),
  })
}

function relationTree(relation: Relation): string {
  const view = relation.kind === 'subquery' ? relation.viewOid : undefined
  const columns = list(relation.columns.map((column) => `"${escaped(column.type === 0 ? '' : column.name)}"`))
  return node('RANGETBLENTRY', {
    alias: relation.aliased ? node('ALIAS', { aliasname: name(relation.alias), colnames: '<>' }) : '<>',
    eref: node('ALIAS', { aliasname: name(relation.alias), colnames: columns }),
    rtekind: view === undefined ? KINDS[relation.kind] : KINDS.table,
    ...(relation.kind === 'table' ? { relid: relation.oid } : {}),
    ...(view === undefined ? {} : { relid: view }),
    ...(relation.kind === 'subquery' && view === undefined ? { subquery: queryTree(relation.query) } : {}),
    ...(relation.kind === 'cte' ? { ctename: name(relation.name), ctelevelsup: relation.level } : {}),
    lateral: relation.lateral,
  })
}

const targetTree = (target: Target, i: number): string =>
  node('TARGETENTRY', {
    expr: expressionTree(target.expression),
    resno: i + 1,
    resname: target.junk ? '<>' : name(target.name),
    resorigtbl: target.tableOid,
    resorigcol: target.columnNumber,
    resjunk: target.junk,
  })

const expressionTree = (e: Expression): string =>
  e.kind === 'var'
    ? node('VAR', {
        varno: e.relation + 1,
        varattno: e.column,
        vartype: e.type,
        vartypmod: e.typmod,
        varcollid: e.collation ?? 0,
        varlevelsup: e.level,
      })
    : '<>'

const ROOTS: Partial<Record<Expression['kind'], string>> = {
  const: 'CONST',
  var: 'VAR',
  call: 'FUNCEXPR',
  relabel: 'RELABELTYPE',
  'coerce-io': 'COERCEVIAIO',
  'array-coerce': 'ARRAYCOERCEEXPR',
  and: 'BOOLEXPR',
  or: 'BOOLEXPR',
  not: 'BOOLEXPR',
  'is-null': 'NULLTEST',
  'boolean-test': 'BOOLEANTEST',
  distinct: 'DISTINCTEXPR',
  nullif: 'NULLIFEXPR',
  case: 'CASEEXPR',
  coalesce: 'COALESCEEXPR',
  'min-max': 'MINMAXEXPR',
  'any-array': 'SCALARARRAYOPEXPR',
  array: 'ARRAYEXPR',
  row: 'ROWEXPR',
  'row-compare': 'ROWCOMPAREEXPR',
  field: 'FIELDSELECT',
  subscript: 'SUBSCRIPTINGREF',
  'sql-value': 'SQLVALUEFUNCTION',
}

export const defaultTree = (e: Expression, sql: string): string =>
  node(e.kind === 'call' && e.operator !== undefined ? 'OPEXPR' : (ROOTS[e.kind] ?? 'EXPR'), { sql: escaped(sql) })

/** Other columns of that type hold plain SQL. */
export const sqlInTree = (tree: string): string =>
  /^\{[A-Z]+ :sql (.*)\}$/s.exec(tree)?.[1]?.replaceAll(/\\(.)/gs, '$1') ?? tree

const node = (kind: string, fields: Readonly<Record<string, string | number | boolean>>): string =>
  `{${kind}${Object.entries(fields)
    .map(([field, value]) => ` :${field} ${value}`)
    .join('')}}`

const list = (items: readonly string[]): string => (items.length === 0 ? '<>' : `(${items.join(' ')})`)

/** outToken: what would end a word or look like a number or "nothing" has a backslash before it. */
const name = (text: string): string => (text === '' ? '""' : escaped(text).replace(/^(?=[<"\d]|[+-][\d.])/, '\\'))
const escaped = (text: string): string => text.replaceAll(/[ \n\t(){}\\]/g, '\\$&')
