/** `*` in a list, and the columns that it stands for: those of FROM, of one table, or of a value that is a row. */
import type { Node } from '@pgsql/types'
import type { Expression } from '../../plan/expression.ts'
import { containers } from '../containers.ts'
import { type BindContext, errorAt, located, routineParameter } from '../context.ts'
import { findItem, missingItem, raise, type Scope } from '../scope.ts'
import { meantColumn } from '../senses.ts'
import { expandRow, type StarColumn } from './row.ts'
import { namesOf } from './typename.ts'

/** A list in which `t.*` stands for its columns: of ROW() and VALUES. */
export function bindWithStars(b: BindContext, scope: Scope, nodes: readonly Node[]): Expression[] {
  return nodes.flatMap((node) => {
    const star = starOf(node)
    if (star === undefined) return [containers().expression(b, scope, node)]
    return expandStar(b, scope, star).map((column) => located({ ...column.expression }, star.location))
  })
}

export interface Star {
  readonly qualifier: readonly string[]
  readonly expression: Node | undefined
  readonly location: number | undefined
}

/** `*`, `t.*`, `s.t.*` or `(expression).*`; undefined when the node is none of these. */
export function starOf(node: Node): Star | undefined {
  if ('ColumnRef' in node) {
    const fields = node.ColumnRef.fields ?? []
    if (fields.length > 0 && 'A_Star' in fields.at(-1)!)
      return { qualifier: namesOf(fields.slice(0, -1)), expression: undefined, location: node.ColumnRef.location }
  }
  if ('A_Indirection' in node) {
    const steps = node.A_Indirection.indirection ?? []
    if (steps.length > 0 && 'A_Star' in steps.at(-1)!) {
      const inner: Node =
        steps.length === 1
          ? node.A_Indirection.arg!
          : { A_Indirection: { ...node.A_Indirection, indirection: steps.slice(0, -1) } }
      return { qualifier: [], expression: inner, location: undefined }
    }
  }
  return undefined
}

export function expandStar(b: BindContext, scope: Scope, star: Star): StarColumn[] {
  const columns = starColumns(b, scope, star)
  b.mentions?.push({
    kind: 'star',
    location: star.location ?? -1,
    columns: columns.map(({ name, expression }) => meantColumn(scope, name, expression)),
  })
  return columns
}

function starColumns(b: BindContext, scope: Scope, star: Star): StarColumn[] {
  if (star.expression !== undefined)
    return expandRow(b, containers().expression(b, scope, star.expression), star.location)
  if (star.qualifier.length > 0) {
    const alias = star.qualifier.at(-1)!
    const found = findItem(b, scope, star.qualifier.at(-2), alias, star.location)
    const variable =
      found === undefined
        ? (b.variables?.find(star.qualifier, true) ?? routineParameter(b, star.qualifier.at(-2), alias))
        : undefined
    if (variable !== undefined) return expandRow(b, variable, star.location)
    if (found === undefined) throw missingItem(b, scope, star.qualifier, star.location)
    return found.item.columns.slice(0, found.item.starred).map((column) => ({
      name: column.name,
      expression: raise(column.expression, found.level),
    }))
  }
  const visible = scope.items.filter((item) => item.unqualified && !item.lateralOnly)
  if (visible.length === 0) throw errorAt(b, '42601', 'SELECT * with no tables specified is not valid', star.location)
  return visible.flatMap((item) =>
    item.columns
      .slice(0, item.starred)
      .filter((column) => !item.hidden.has(column.name))
      .map((column) => ({ ...column })),
  )
}
