/**
 * A commit's rows in an order in which statements can write them again, one by one. A row that gets a unique value comes behind the
 * one that had it. The index's entry tells which those are: it named the one row before, and names the other now.
 *
 *     update t set place = 3 where id = 2; update t set place = 2 where id = 1        /place/2: row 2 → row 1
 *
 * Rows that have swapped their values have no such order.
 */

import type { RowBefore } from '../../../sql/embedded/changed-rows.ts'
import type { Row } from '../../../storage/engine/page.ts'
import { SPACE } from '../../../storage/keys/map.ts'

export function inReplayOrder(writes: readonly Row[], before: RowBefore): Row[] {
  const byKey = new Map<string, Row>(writes.map((write) => [write.key, write]))
  const named = (value: ReturnType<RowBefore>): Row | undefined =>
    Buffer.isBuffer(value) ? byKey.get(value.toString('latin1')) : undefined
  const holders = new Map<Row, Row[]>()
  for (const { key, timestamp, value } of writes) {
    const taker = named(value)
    const holder = taker && named(before(key, timestamp))
    if (taker !== undefined && holder !== undefined) holders.set(taker, [...(holders.get(taker) ?? []), holder])
  }

  const seen = new Set<Row>()
  const ordered: Row[] = []
  for (const first of writes.toSorted((a, b) => rankOf(a) - rankOf(b))) {
    const waiting = seen.has(first) ? [] : [first]
    for (let last = waiting.at(-1); last !== undefined; last = waiting.at(-1)) {
      seen.add(last)
      const holder = holders.get(last)?.find((each) => !seen.has(each))
      if (holder === undefined) ordered.push(waiting.pop()!)
      else waiting.push(holder)
    }
  }
  return ordered
}

/** What an exclusion constraint guards may be free only after the removals. A prepared transaction's end guards all its rows. */
const rankOf = ({ key, value }: Row): number => (key.charCodeAt(0) === SPACE.prepared ? -1 : Math.sign(value.length))
