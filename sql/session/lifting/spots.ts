/**
 * The spots in a parse tree where a literal may become a parameter.
 *
 *     plain     a = 1    a in (1, 2)    a + 1 > 2    values (1)    set a = a + 1       it means what a parameter means there
 *     others    a = '…'::uuid    a = lower('X')    a @> '{1}'    offset 20    f(1)     it usually does; trial.ts finds out
 *
 * The rest stays: select lists, which GROUP BY and ORDER BY may have to match; calls on columns, which an index may have to match;
 * conditions of constants alone, since what stands beside `OR 1 = 1` must not run.
 *
 * Of a search, `… order by v <-> '[1,2,3]'`, only the vector varies: no plan depends on it, and all that one does depend on stays.
 */
import type { A_Const, A_Expr, Node, SelectStmt } from '@pgsql/types'

export interface Spot {
  readonly literal: A_Const
  readonly isPlain: boolean
  /** In a row of VALUES, where no plan gains by a constant. */
  readonly isInRow: boolean
  /** The columns that its condition names. */
  readonly columns: readonly string[]
}

const COMPARISONS = new Set(['=', '<>', '<', '<=', '>', '>=', 'BETWEEN', 'NOT BETWEEN'])
const COMPARING_KINDS = new Set(['AEXPR_OP', 'AEXPR_IN', 'AEXPR_OP_ANY', 'AEXPR_BETWEEN', 'AEXPR_NOT_BETWEEN'])
const ARITHMETIC = new Set(['+', '-', '*', '/', '%'])
/** A subquery among these keys is found again in the other clauses by being equal, which it is not with other parameters. */
const KEYS = ['groupClause', 'sortClause', 'distinctClause', 'windowClause', 'agg_order']
const MATCHED = [...KEYS, 'targetList', 'havingClause', 'args']
const DISTANCES = new Set(['<->', '<=>', '<#>', '<+>'])
/** A longer list is better searched as a constant, unless an index answers it. */
const PLAIN_LIST_MAX = 64

export function spotsOf(node: Node): { readonly spots: readonly Spot[]; readonly isSearch: boolean } {
  const literal = searchedVector(node)
  if (literal !== undefined) return { spots: [{ literal, isPlain: true, isInRow: false, columns: [] }], isSearch: true }
  const finder = new Finder()
  const top = 'InsertStmt' in node ? node.InsertStmt.selectStmt : node
  if (top !== undefined && 'SelectStmt' in top) finder.topSelect(top.SelectStmt)
  finder.clauses(node)
  return { spots: finder.spots, isSearch: false }
}

/** The tree with $1, $2 … for these spots' literals. */
export function withParameters(node: Node, spots: readonly Spot[]): Node {
  const numbers = new Map(spots.map(({ literal }, i) => [literal, i + 1]))
  const copy = (tree: unknown): unknown => {
    if (!isBranch(tree)) return tree
    if (Array.isArray(tree)) return tree.map(copy)
    const literal = tree['A_Const'] as A_Const | undefined
    if (literal !== undefined)
      return numbers.has(literal) ? { ParamRef: { number: numbers.get(literal), location: literal.location } } : tree
    const result: Record<string, unknown> = {}
    for (const name in tree) result[name] = copy(tree[name])
    return result
  }
  return copy(node) as Node
}

const isBranch = (tree: unknown): tree is Record<string, unknown> => typeof tree === 'object' && tree !== null

type Setting = Pick<Spot, 'isInRow' | 'columns'>
const ALONE: Setting = { isInRow: false, columns: [] }
const IN_ROW: Setting = { isInRow: true, columns: [] }

class Finder {
  readonly spots: Spot[] = []

  /** Further down, these values would decide how the rest is joined. */
  topSelect(select: SelectStmt): void {
    const { fromClause = [], targetList, sortClause, groupClause, distinctClause } = select
    const [from] = fromClause
    this.#values([select.limitOffset], false, ALONE)
    if ((from ?? sortClause ?? groupClause ?? distinctClause) === undefined) this.#values(targetList, false, ALONE)
    else if (fromClause.length === 1 && 'RangeFunction' in from!)
      this.#values(from.RangeFunction.functions, false, ALONE)
  }

  clauses(tree: unknown): void {
    if (!isBranch(tree)) return
    const isMatched = KEYS.some((name) => hasSubquery(tree[name]))
    for (const name in tree) {
      // ON CONFLICT (…) WHERE names an index.
      if (name === 'infer' || (isMatched && MATCHED.includes(name))) continue
      const field = tree[name]
      if (name === 'whereClause' || name === 'quals') this.#condition(field as Node)
      else if (name === 'valuesLists') this.#values(field as Node[], true, IN_ROW)
      else if (name === 'targetList' && ('relation' in tree || 'action' in tree))
        this.#values(field as Node[], true, ALONE)
      this.clauses(field)
    }
  }

  #condition(node: Node): void {
    if ('BoolExpr' in node) for (const each of node.BoolExpr.args ?? []) this.#condition(each)
    if (!('A_Expr' in node)) return
    const { kind, lexpr, rexpr } = node.A_Expr
    const setting = { isInRow: false, columns: columnsIn(node) }
    if (setting.columns.length === 0) return
    const isLong = rexpr !== undefined && partsOf(rexpr).length > PLAIN_LIST_MAX
    const isPlain = COMPARING_KINDS.has(kind!) && COMPARISONS.has(operatorOf(node.A_Expr)) && !isLong
    for (const side of [lexpr, rexpr]) this.#operand(side, isPlain && !isReadSeveralTimes(side, node.A_Expr), setting)
  }

  #operand(node: Node | undefined, isPlain: boolean, setting: Setting): void {
    if (node === undefined) return
    if (columnsIn(node).length === 0) this.#values([node], isPlain, setting)
    else if ('List' in node || ('A_Expr' in node && ARITHMETIC.has(operatorOf(node.A_Expr))))
      for (const part of partsOf(node)) this.#operand(part, isPlain, setting)
  }

  #values(nodes: readonly (Node | undefined)[] = [], isPlain: boolean, setting: Setting): void {
    for (const node of nodes) {
      if (node === undefined) continue
      if ('A_Const' in node) this.spots.push({ literal: node.A_Const, isPlain, ...setting })
      else this.#values(partsOf(node), isPlain && keepsPlain(node), setting)
    }
  }
}

const keepsPlain = (node: Node): boolean =>
  'List' in node ||
  'ResTarget' in node ||
  ('A_Expr' in node && node.A_Expr.kind === 'AEXPR_OP' && columnsIn(node).length > 0)

function partsOf(node: Node): readonly (Node | undefined)[] {
  if ('List' in node) return node.List.items ?? []
  if ('ResTarget' in node) return [node.ResTarget.val]
  // A NULL that NULLIF makes of constants spares the other side of its comparison.
  if ('A_Expr' in node && node.A_Expr.kind !== 'AEXPR_NULLIF') return [node.A_Expr.lexpr, node.A_Expr.rexpr]
  if ('TypeCast' in node) return [node.TypeCast.arg]
  if ('FuncCall' in node) return node.FuncCall.args ?? []
  if ('NamedArgExpr' in node) return [node.NamedArgExpr.arg]
  if ('A_ArrayExpr' in node) return node.A_ArrayExpr.elements ?? []
  if ('RowExpr' in node) return node.RowExpr.args ?? []
  if ('MinMaxExpr' in node) return node.MinMaxExpr.args ?? []
  if ('CoalesceExpr' in node) return node.CoalesceExpr.args ?? []
  if ('CaseExpr' in node) return [...(node.CaseExpr.args ?? []), node.CaseExpr.defresult]
  if ('CaseWhen' in node) return [node.CaseWhen.expr, node.CaseWhen.result]
  return []
}

/** In '2020-01-01 12:00' BETWEEN day AND moment the string is once a date and once a timestamp; a parameter has one type. */
const isReadSeveralTimes = (side: Node | undefined, { lexpr, rexpr }: A_Expr): boolean =>
  side === lexpr && rexpr !== undefined && 'List' in rexpr

function eachNode(tree: unknown, visit: (node: Node) => void): void {
  if (!isBranch(tree)) return
  visit(tree as Node)
  for (const name in tree) eachNode(tree[name], visit)
}

function hasSubquery(tree: unknown): boolean {
  let has = false
  eachNode(tree, (node) => {
    has ||= 'SubLink' in node
  })
  return has
}

function columnsIn(tree: Node): string[] {
  const names: string[] = []
  eachNode(tree, (node) => {
    if ('ColumnRef' in node) names.push(textOf(node.ColumnRef.fields?.at(-1)))
  })
  return names
}

const textOf = (node: Node | undefined): string => (node !== undefined && 'String' in node && node.String.sval) || ''

/** Empty where it is named with its schema. */
const operatorOf = ({ name }: A_Expr): string => (name?.length === 1 ? textOf(name[0]) : '')

/** The one string that an ordered query measures a distance to. Of two, the planner has to see whether they are the same. */
function searchedVector(node: Node): A_Const | undefined {
  if (!('SelectStmt' in node) || node.SelectStmt.sortClause === undefined) return undefined
  const [vector] = measuredStrings([node.SelectStmt.sortClause, node.SelectStmt.targetList])
  return vector !== undefined && measuredStrings(node).length === 1 ? vector : undefined
}

function measuredStrings(tree: unknown): A_Const[] {
  const found: A_Const[] = []
  eachNode(tree, (node) => {
    if (!('A_Expr' in node) || !DISTANCES.has(operatorOf(node.A_Expr))) return
    for (const side of partsOf(node)) {
      const isCast = side !== undefined && 'TypeCast' in side && side.TypeCast.typeName?.typmods === undefined
      const bare = isCast ? side.TypeCast.arg : side
      if (bare !== undefined && 'A_Const' in bare && bare.A_Const.sval !== undefined) found.push(bare.A_Const)
    }
  })
  return found
}
