/**
 * For EXPLAIN ANALYZE, what each node has done for the searches of an index that is spread:
 *
 *     Node node2: ranges=3,7 entries=260 bytes=4810 read=7       `read`: the ranges that it has searched without a graph
 */
import type { NodeShare } from '../../vector/vector-index.ts'
import type { Instrument } from '../operator.ts'

interface Sum {
  readonly ranges: Set<number>
  readonly read: Set<number>
  entries: number
  bytes: number
}

const SUMS = new WeakMap<Instrument, Map<string, Sum>>()

export function noteShare(instrument: Instrument, { node, range, entries, bytes, isRead }: NodeShare): void {
  const sums = SUMS.get(instrument) ?? new Map<string, Sum>()
  const sum: Sum = sums.get(node) ?? { ranges: new Set(), read: new Set(), entries: 0, bytes: 0 }
  SUMS.set(instrument, sums.set(node, sum))
  sum.ranges.add(range)
  if (isRead) sum.read.add(range)
  sum.entries += entries
  sum.bytes += bytes ?? 0
  const sent = bytes === undefined ? 'coordinator' : `entries=${sum.entries} bytes=${sum.bytes}`
  const read = sum.read.size === 0 ? '' : ` read=${listed(sum.read)}`
  instrument.extra[`Node ${node}`] = `ranges=${listed(sum.ranges)} ${sent}${read}`
}

const listed = (ranges: ReadonlySet<number>): string => [...ranges].sort((a, b) => a - b).join()
