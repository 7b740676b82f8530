/**
 * Writes name their columns, so peers must mean the same by a name. That ends when one of them renames a column and gives its name to
 * another, as in a swap: whatever they exchanged then would land in the wrong column, and be moved once more by the other's renames.
 * So a node remembers which of its columns is which of each peer's, and can tell when the two have to wait for each other.
 */

/** A table's columns: each has an id that it keeps when it is renamed, which ends in a dot and its number, and a name. */
export type Columns = readonly (readonly [id: string, name: string])[]
/** The ids of a column here and at the peer, and the last name that it had on both. */
export type Pair = readonly [own: string, other: string, name: string]

const layoutOf = (columns: Columns): string => JSON.stringify(columns.map(([id, name]) => [id.split('.').at(-1), name]))

/** `crossed`: a name that is still one column's on one side, and on the other side another's. */
export function pairColumns(
  known: readonly Pair[],
  own: Columns,
  other: Columns,
): { readonly pairs: readonly Pair[]; readonly crossed: string | undefined } {
  const [here, there] = [new Map(own), new Map(other)]
  const left = known.filter(([a, b]) => here.has(a) && there.has(b))
  // Columns that first met while one peer was behind were paired wrongly. Once it has caught up, the tables are alike, and
  // some column has no partner. If all have one, tables whose columns had different orders may be in the middle of a swap.
  const hasCaughtUp = left.length < own.length && layoutOf(own) === layoutOf(other)
  const pairs = hasCaughtUp
    ? []
    : left.map(([a, b, name]): Pair => [a, b, here.get(a) === there.get(b) ? here.get(a)! : name])
  const isTaken = (columns: Columns, id: string, name: string): boolean =>
    columns.some((each) => each[0] !== id && each[1] === name)
  const crossed = pairs.find(([a, b, name]) => isTaken(own, a, name) || isTaken(other, b, name))?.[2]
  for (const [a, name] of own) {
    const b = other.find((each) => each[1] === name)?.[0]
    if (b !== undefined && !pairs.some((pair) => pair[0] === a || pair[1] === b)) pairs.push([a, b, name])
  }
  return { pairs, crossed }
}
