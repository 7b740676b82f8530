/** The name PostgreSQL gives an unnamed output column, or a function in FROM. */
import type { Node, SelectStmt } from '@pgsql/types'
import { boundNames } from '../expression/subquery.ts'
import { namesOf, stringOf } from '../expression/typename.ts'

export function columnName(node: Node): string {
  return figureName(node)?.name ?? '?column?'
}

/** A name and whether it is a weak one (of a type or a CASE), which an outer cast or CASE replaces. */
interface Figured {
  readonly name: string
  readonly weak: boolean
}
const strong = (name: string): Figured => ({ name, weak: false })
const lastName = (nodes: readonly Node[] | undefined): Figured | undefined => {
  const named = (nodes ?? []).filter((step) => 'String' in step).at(-1)
  return named === undefined ? undefined : strong(stringOf(named))
}

function figureName(node: Node): Figured | undefined {
  if ('ColumnRef' in node) return lastName(node.ColumnRef.fields)
  if ('A_Indirection' in node) return lastName(node.A_Indirection.indirection) ?? figureName(node.A_Indirection.arg!)
  if ('FuncCall' in node) return lastName(node.FuncCall.funcname)
  if ('A_Expr' in node) return node.A_Expr.kind === 'AEXPR_NULLIF' ? strong('nullif') : undefined
  if ('TypeCast' in node) {
    const inner = figureName(node.TypeCast.arg!)
    if (inner !== undefined && !inner.weak) return inner
    const name = namesOf(node.TypeCast.typeName?.names).at(-1)
    return name === undefined ? inner : { name, weak: true }
  }
  if ('CollateClause' in node) return figureName(node.CollateClause.arg!)
  if ('GroupingFunc' in node) return strong('grouping')
  if ('SubLink' in node) {
    switch (node.SubLink.subLinkType) {
      case 'EXISTS_SUBLINK':
        return strong('exists')
      case 'ARRAY_SUBLINK':
        return strong('array')
      case 'EXPR_SUBLINK': {
        const bound = boundNames.get(node.SubLink)
        if (bound !== undefined) return strong(bound)
        const inner = node.SubLink.subselect
        const target =
          inner !== undefined && 'SelectStmt' in inner ? leftmost(inner.SelectStmt).targetList?.[0] : undefined
        if (target === undefined || !('ResTarget' in target)) return undefined
        return target.ResTarget.name === undefined ? figureName(target.ResTarget.val!) : strong(target.ResTarget.name)
      }
      default:
        return undefined
    }
  }
  if ('CaseExpr' in node) {
    const inner = node.CaseExpr.defresult === undefined ? undefined : figureName(node.CaseExpr.defresult)
    return inner !== undefined && !inner.weak ? inner : { name: 'case', weak: true }
  }
  if ('A_ArrayExpr' in node) return strong('array')
  if ('RowExpr' in node) return strong('row')
  if ('JsonParseExpr' in node) return strong('json')
  if ('CoalesceExpr' in node) return strong('coalesce')
  if ('XmlSerialize' in node) return strong('xmlserialize')
  if ('XmlExpr' in node && node.XmlExpr.op !== 'IS_DOCUMENT')
    return strong(node.XmlExpr.op!.slice('IS_'.length).toLowerCase())
  if ('MinMaxExpr' in node) return strong(node.MinMaxExpr.op === 'IS_LEAST' ? 'least' : 'greatest')
  if ('SQLValueFunction' in node) {
    return strong(
      (node.SQLValueFunction.op ?? '')
        .replace(/^SVFOP_/, '')
        .replace(/_N$/, '')
        .toLowerCase(),
    )
  }
  return undefined
}
const leftmost = (select: SelectStmt): SelectStmt => (select.larg === undefined ? select : leftmost(select.larg))
