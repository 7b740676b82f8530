/** What the binding of expressions reads off a parse tree alone, without a catalog. */
import type { Node } from '@pgsql/types'
import { tagOf } from '../../parser/parser.ts'
import type { OperatorName } from './resolve.ts'
import { namesOf } from './typename.ts'

export function locationOf(node: Node): number | undefined {
  const body = (node as Record<string, { location?: number; arg?: Node; lexpr?: Node } | undefined>)[tagOf(node)]
  if (body === undefined) return undefined
  if ('A_Expr' in node && body.lexpr !== undefined) return locationOf(body.lexpr) ?? body.location
  if ('TypeCast' in node && body.arg !== undefined) return locationOf(body.arg) ?? body.location
  return body.location ?? (tagOf(node) === 'A_Const' || tagOf(node) === 'ColumnRef' ? 0 : undefined)
}

export function operatorName(nodes: readonly Node[] | undefined): OperatorName {
  const names = namesOf(nodes)
  return { name: names.at(-1) ?? '', schema: names.length > 1 ? names.at(-2) : undefined }
}

export const isRow = (node: Node | undefined): boolean => node !== undefined && 'RowExpr' in node
