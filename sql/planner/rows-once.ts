/**
 * Where the binder needs several fields of one row, it writes the row once for each, and views are stored so. If another evaluation
 * may give another row, the copies are made one again before they are planned: the argument of a CASE, which is computed once.
 *
 *     (a, b) = (SELECT …)    is bound as    a = r.1 AND b = r.2    and becomes    CASE r ELSE a = VALUE.1 AND b = VALUE.2 END
 *
 * No copying of a query takes that apart, and equal expressions stay equal, as GROUP BY needs them.
 */
import type { Catalog } from '../catalog/catalog.ts'
import { rowAgainstQuery } from '../catalog/print/row-against-query.ts'
import type { Call, Expression } from '../plan/expression.ts'
import type { Query } from '../plan/query.ts'
import { caseValue, withOperandOnce } from '../plan/unless-null.ts'
import { mapChildren, mapTree, sameExpression, type TreeNode, withoutImplicit } from '../plan/walk.ts'
import { passNode } from '../types/deadline.ts'
import { isRepeatable } from './repeatable.ts'

type Comparison = Extract<Expression, { kind: 'and' | 'or' | 'row-compare' }>

export const withRowsOnce = (catalog: Catalog, query: Query): Query =>
  mayHaveCopies(query) ? mapTree(query, (node) => withRowOnce(catalog, node)) : query

/** Few queries have any, and this costs less than a rewrite. */
function mayHaveCopies(tree: unknown): boolean {
  if (typeof tree !== 'object' || tree === null) return false
  if (Array.isArray(tree)) return tree.some(mayHaveCopies)
  passNode()
  const { kind } = tree as TreeNode
  if (kind === 'field' || kind === 'case') return true
  if (kind === 'const' || kind === 'var' || Object.getPrototypeOf(tree) !== Object.prototype) return false
  for (const key in tree) if (key !== 'columns' && mayHaveCopies(tree[key as keyof object])) return true
  return false
}

function withRowOnce(catalog: Catalog, node: TreeNode): TreeNode {
  if (node.kind === 'case') return withOperandOnce(node, (operand) => !isRepeatable(catalog, operand, true))
  return node.kind === 'and' || node.kind === 'or' || node.kind === 'row-compare' ? comparedOnce(catalog, node) : node
}

/** Such a comparison field by field again, as an index wants it, once a mark stands for its row (answers.ts). */
export const byFields = (e: Expression): Expression =>
  e.kind === 'case' && e.whens.length === 0 && e.arg?.kind === 'outer'
    ? withOtherRow(e.otherwise, caseValue(e.arg), e.arg)
    : e

function comparedOnce(catalog: Catalog, e: Comparison): Expression {
  if (rowAgainstQuery(e) === undefined) return e
  const first = withoutImplicit(e.kind === 'row-compare' ? e.right[0]! : (e.args[0] as Call).args[1]!)
  if (first.kind !== 'field' || isRepeatable(catalog, first.arg, true)) return e
  const { arg } = first
  return { kind: 'case', arg, whens: [], otherwise: withOtherRow(e, arg, caseValue(arg)), type: e.type, typmod: -1 }
}

/** A CASE among the other operands has a value of its own. */
function withOtherRow(e: Expression, row: Expression, other: Expression): Expression {
  if (e.kind === 'case' && e.arg !== undefined) return { ...e, arg: withOtherRow(e.arg, row, other) }
  if (e.kind === 'field' && sameExpression(e.arg, row)) return { ...e, arg: other }
  return mapChildren(e, (child) => withOtherRow(child, row, other))
}
