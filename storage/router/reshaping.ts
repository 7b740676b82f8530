/** What a change of the directory needs where ranges have replicas: who founds the new ranges' logs, and behind which entries. */
import type { Batch } from '../engine/engine.ts'
import type { NodeId, RangeId } from '../keys/brand.ts'
import { TABLES } from '../keys/map.ts'
import {
  type Directory,
  type Origin,
  type Placement,
  putEntry,
  type RangeEntry,
  rangesIn,
  writeChange,
} from './directory.ts'

export type Wish = Pick<Placement, 'holders' | 'leader' | 'byHandAt'>

const holdersText = (holders: readonly NodeId[] | undefined): string => holders?.toSorted().join() ?? 'all'

export const isMoving = ({ placement }: RangeEntry): boolean =>
  placement !== undefined && placement.settledAt === undefined

/** Ranges hand their keys on only where they lie: all have to be on the same nodes, and stay there. */
export const lieTogether = (ranges: readonly RangeEntry[]): boolean =>
  !ranges.some(isMoving) && new Set(ranges.map(({ placement }) => holdersText(placement?.holders))).size <= 1

/** Those whose keys another range gets. */
export function givers(before: Directory, after: Directory): readonly RangeEntry[] {
  const made = after.ranges.filter(({ id }) => id > before.lastId)
  return [...new Set(made.flatMap((range) => rangesIn(before, range)))].filter(({ from }) => from >= TABLES.from)
}

/** The same directory where the range is wanted so already, or is not there. */
export function place(directory: Directory, id: RangeId, { holders, leader, byHandAt }: Wish): Directory {
  const at = directory.ranges.findIndex((range) => range.id === id)
  const range = directory.ranges[at]
  if (range === undefined) return directory
  const { placement } = range
  const stays = holdersText(placement?.holders) === holdersText(holders)
  if (stays && placement?.leader === leader && placement?.byHandAt === byHandAt) return directory
  const number = (placement?.number ?? 0) + 1
  const wanted = { holders, leader, byHandAt, number, settledAt: stays ? placement?.settledAt : undefined }
  return { ...directory, ranges: directory.ranges.with(at, { ...range, placement: wanted }) }
}

/** `indexOf`: where a moving range's group has come to have the members that are wanted. */
export function settle(directory: Directory, indexOf: (range: RangeEntry) => number | undefined): Directory {
  const ranges = directory.ranges.map((range) => {
    const settledAt = isMoving(range) ? indexOf(range) : undefined
    return settledAt === undefined ? range : { ...range, placement: { ...range.placement!, settledAt } }
  })
  return ranges.some((range, at) => range !== directory.ranges[at]) ? { ...directory, ranges } : directory
}

/** `members`: the system range's. Gives the directory as it is stored, and puts the way there into `batch`. */
export function writeReshaped(
  batch: Batch,
  before: Directory,
  wanted: Directory,
  members: Omit<Origin, 'after'>,
  positionOf: (id: RangeId) => { readonly index: number; readonly term: number },
): Directory {
  const giving = givers(before, wanted)
  const nodes = [...members.voters, ...members.learners]
  const complete = (range: RangeEntry): RangeEntry => {
    if (range.id <= before.lastId)
      return giving.some(({ id }) => id === range.id) ? { ...range, narrowedAt: positionOf(range.id).index } : range
    const former = rangesIn(before, range).filter((each) => giving.includes(each))
    const after = former.map(({ id }) => [id, positionOf(id).index, positionOf(id).term] as const)
    const { placement } = former[0] ?? {}
    if (placement === undefined) return { ...range, origin: { ...members, after } }
    const voters = placement.holders.filter((node) => nodes.includes(node))
    // What the cluster cuts off by itself may be tables that came later, with wishes of their own.
    const byHandAt = range.isAutomatic && former.length === 1 ? undefined : placement.byHandAt
    return { ...range, origin: { voters, learners: [], after }, placement: { ...placement, byHandAt, settledAt: 1 } }
  }
  const after = { ...wanted, ranges: wanted.ranges.map(complete) }
  writeChange(batch, before, after)
  const staying = new Set(after.ranges.map(({ id }) => id))
  for (const range of giving)
    if (!staying.has(range.id)) putEntry(batch, { ...range, endedAt: positionOf(range.id).index })
  return after
}
