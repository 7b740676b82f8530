/**
 * A bound query names the columns of a join by the relations inside it, which the join's alias would hide. So the alias is printed only
 * where it can stand for each of them: `a.x` becomes `j.x`. Elsewhere it is left out, and the text means the same.
 */
import type { FromItem, Query } from '../../plan/query.ts'
import type { Catalog } from '../catalog.ts'

export type Join = Extract<FromItem, { kind: 'join' }>

/** The names of `using` that a join is printed with, given those of its sides' columns. */
type Using = (join: Join, ...sides: string[][]) => readonly string[]

interface Column {
  readonly name: string
  readonly type: number
  readonly typmod: number
}

/** The joins that can show their aliases, inner ones first. */
export function aliasedJoins(catalog: Catalog, query: Query, usingOf: Using): Join[] {
  const found: Join[] = []
  /** Undefined: a name would not lead to just one relation's column. */
  const columnsOf = (item: FromItem): readonly Column[] | undefined => {
    if (item.kind === 'relation') {
      const relation = query.relations[item.relation]!
      const named =
        relation.kind === 'table' ? relation.oid : relation.kind === 'subquery' ? relation.viewOid : undefined
      const added = named === undefined ? [] : (catalog.relation(named)?.columns.slice(relation.columns.length) ?? [])
      // A function's row type may have grown too.
      return relation.kind === 'function' ? undefined : [...relation.columns, ...added].filter(({ type }) => type !== 0)
    }
    const [left, right] = [columnsOf(item.left), columnsOf(item.right)]
    if (left === undefined || right === undefined) return undefined
    const using = usingOf(item, namesOf(left), namesOf(right))
    const isMerged = ({ name, type, typmod }: Column): boolean =>
      item.type !== 'full' &&
      using.includes(name) &&
      left.some((each) => each.name === name && each.type === type && each.typmod === typmod)
    const columns = [...left, ...right.filter((column) => !isMerged(column))]
    if (new Set(namesOf(columns)).size < columns.length) return undefined
    if (item.alias !== undefined) found.push(item)
    return columns
  }
  query.from.forEach(columnsOf)
  return found
}

const namesOf = (columns: readonly Column[]): string[] => columns.map(({ name }) => name)

/** The relations' names as they are seen from outside of these items. */
export function namesOutside(
  items: readonly FromItem[],
  names: readonly string[],
  own: readonly string[],
  aliases: ReadonlyMap<Join, string>,
): string[] {
  const seen = [...names]
  const visit = (item: FromItem, alias: string | undefined): void => {
    if (item.kind === 'relation') seen[item.relation] = alias ?? own[item.relation]!
    else for (const side of [item.left, item.right]) visit(side, alias ?? aliases.get(item))
  }
  for (const item of items) visit(item, undefined)
  return seen
}
