/**
 * From tables to ranges. Each table and index has an extent of the key space, and a wish; a range has the wish of what lies in it.
 *
 *     extents    [ orders ][ its index ]  [ kv_0 ][ kv_1 ]      [ dropped ]
 *     ranges     [ 2       | 3            | 4     ^       | 5              )      4 has a border at ^, and 5 no wish
 */
import type { Key } from '../../storage/keys/brand.ts'
import type { KeySpan } from '../../storage/keys/map.ts'
import { isSameWish, type Wish } from './picture.ts'

export interface Extent extends KeySpan {
  readonly wish: Wish
}

export interface Contents<E extends Extent> {
  readonly extents: readonly E[]
  /** Of tables that differ: what keeps all of them safe until they are parted. */
  readonly wish: Wish | undefined
  /** The middle one of the keys at which the wish changes. */
  readonly border: Key | undefined
}

/** Both in the order of their keys. */
export function contentsOf<E extends Extent>(ranges: readonly KeySpan[], all: readonly E[]): readonly Contents<E>[] {
  let first = 0
  return ranges.map(({ from, to }) => {
    while (first < all.length && all[first]!.to <= from) first++
    let end = first
    while (end < all.length && all[end]!.from < to) end++
    const extents = all.slice(first, end)
    const changes = extents.filter(({ wish }, place) => place > 0 && !isSameWish(wish, extents[place - 1]!.wish))
    if (changes.length === 0) return { extents, wish: extents[0]?.wish, border: undefined }
    const replicas = extents.reduce((most, { wish }) => Math.max(most, wish.replicas), 1)
    return { extents, wish: { replicas, regions: [] }, border: changes[changes.length >> 1]!.from }
  })
}
