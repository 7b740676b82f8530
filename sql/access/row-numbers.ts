/**
 * The hidden numbers of rows without a primary key. They grow, and none comes twice in one table.
 *
 *     1, 2, 3 …                  storage that this server has made since it started or became the primary
 *     the store's clock …        all other storage: above any count
 *
 * A count is never stored and never taken up again: whoever has lost it goes on with the clock, which a store begins above every
 * timestamp that it gave out, and above `lastRowNumber`: while the wall clock is behind, numbers outrun timestamps.
 */
import type { RelationRow } from '../catalog/catalog.ts'

/** How many numbers have been given out under a storage id. */
export interface RowCount {
  readonly storageId: number
  last: number
}

/** For storage that was just made. */
export const countFromStart = ({ storageId }: RelationRow): RowCount => ({ storageId, last: 0 })

/** `count`: the table's, perhaps of other storage than it has in this transaction. */
export function nextRowNumber(table: RelationRow, count: RowCount | undefined, snapshot: number): number {
  if (count?.storageId !== table.storageId) return nextClockNumber(snapshot)
  if (count.last + 1 < snapshot) {
    lastClockNumber = Math.max(lastClockNumber, ++count.last)
    return count.last
  }
  // It has caught up with a clock that was never set, and ends for good.
  count.last = Number.POSITIVE_INFINITY
  return nextClockNumber(snapshot)
}

let lastClockNumber = 0
/** The counter, once several threads write. */
let shared: BigInt64Array | undefined

/** One counter for all tables of the process, which never falls behind the transaction's snapshot. */
export function nextClockNumber(snapshot: number): number {
  const least = lastClockNumber < snapshot ? snapshot : lastClockNumber + 1
  return (lastClockNumber = shared === undefined ? least : takeShared(shared, BigInt(least)))
}

/** Of any thread. */
export const lastRowNumber = (): number =>
  Math.max(lastClockNumber, shared === undefined ? 0 : Number(Atomics.load(shared, 0)))

function takeShared(counter: BigInt64Array, least: bigint): number {
  for (;;) {
    const last = Atomics.load(counter, 0)
    const next = last < least ? least : last + 1n
    if (Atomics.compareExchange(counter, 0, last, next) === last) return Number(next)
  }
}

/** For another thread's `drawFrom`. */
export const sharedCounter = (): BigInt64Array =>
  (shared ??= new BigInt64Array(new SharedArrayBuffer(8)).fill(BigInt(lastClockNumber)))

export function drawFrom(counter: BigInt64Array): void {
  shared = counter
}
