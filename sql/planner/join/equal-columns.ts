/**
 * Columns that a chain of equalities makes equal can be joined in any order:
 *
 *     a.x = b.x AND b.x = c.x        a may be joined with c first, by a.x = c.x
 *
 * Those of them that are joined already are equal, so the next one is compared with just one of these.
 */
import { invariant } from '../../../storage/keys/invariant.ts'
import type { Expression } from '../../plan/expression.ts'
import { sameExpression, stripRelabel } from '../../plan/walk.ts'
import type { Path } from '../path.ts'
import { type Link, linksOf, strategyOf, withOperands } from './equalities.ts'
import type { JoinContext } from './join-pair.ts'

/** Of three members of a pool or more, with one column each. */
export interface EqualColumns {
  readonly written: ReadonlySet<Expression>
  /** Between any two columns, both ways round, the written ones first. The bits are their members'. */
  readonly links: readonly (Link & { readonly fromBit: number; readonly toBit: number })[]
}

/** `bitOf`: the member that has a column; 0 for one outside of the pool. */
export function equalColumns(
  c: JoinContext,
  conditions: readonly Expression[],
  bitOf: (column: Expression) => number,
): EqualColumns[] {
  // One that leaves no row out has the same value on both sides already (equalities.ts).
  const joining = conditions
    .flatMap((e) => linksOf(c, e))
    .filter(({ equality, from, to }) => bitOf(from) && bitOf(to) && c.estimator.selectivity(equality, c.relations) < 1)
  return chainsOf(joining).flatMap(({ columns, links }) => {
    const families = new Set(links.map(({ equality }) => strategyOf(c, equality)!.family))
    if (columns.length < 3 || new Set(columns.map(bitOf)).size < columns.length || families.size > 1) return []
    const all = [...links]
    for (const from of columns) {
      for (const to of columns) {
        if (from === to || links.some((link) => bitOf(link.from) === bitOf(from) && bitOf(link.to) === bitOf(to)))
          continue
        const equality = withOperands(c, links[0]!.equality, [from, to])
        if (equality === undefined) return []
        all.push({ equality, from, to })
      }
    }
    return {
      written: new Set(links.map(({ equality }) => equality)),
      links: all.map((link) => ({ ...link, fromBit: bitOf(link.from), toBit: bitOf(link.to) })),
    }
  })
}

/** The equality that joins a member to these others, if both sides have one of the columns. */
export function equalityBetween(
  { links }: EqualColumns,
  outer: Path,
  outerSet: number,
  bit: number,
): Expression | undefined {
  const between = links.filter(({ fromBit, toBit }) => toBit === bit && (fromBit & outerSet) !== 0)
  // A column that only served as an index's bound is not in the row.
  const link = between.find(({ from }) => outer.layout.find(stripRelabel(from)) >= 0)
  invariant(link !== undefined || between.length === 0, 'the row has none of the equal columns')
  return link?.equality
}

function chainsOf(all: readonly Link[]): { columns: Expression[]; links: Link[] }[] {
  const left = new Set(all)
  const chains = []
  // Both lists change while they are gone through.
  for (const start of left) {
    const columns = [start.from]
    const links: Link[] = []
    for (const column of columns) {
      for (const link of left) {
        if (!sameExpression(link.from, column)) continue
        left.delete(link)
        links.push(link)
        if (!columns.some((known) => sameExpression(known, link.to))) columns.push(link.to)
      }
    }
    chains.push({ columns, links })
  }
  return chains
}
