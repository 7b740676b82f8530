/**
 * The rules that make cuts and take them away. Neighbours are merged only far below the size and the load at which they would be
 * split again.
 */
import { type Board, counted, type Seat } from './board.ts'
import { isSameWish, type Limits, type RangeFacts, type Splitting } from './picture.ts'

/** How much of a node's room for ranges may be in use for each kind of split: the less needful stop first, and people get the rest. */
const ROOM: Readonly<Record<Splitting['at'], number>> = { bytes: 7 / 8, border: 5 / 8, writes: 1 / 2 }
/** Together, two ranges that are merged have less than this share of either limit. */
const MERGED_SHARE = 1 / 4

export function split(board: Board): void {
  const { ranges, limits } = board.picture
  const halvable = ranges.filter(({ canBeHalved, wish }) => canBeHalved && wish !== undefined)
  // They count for the room, not for the shares: a range that is too large only by its estimate stays whole, again and again.
  const coming = new Map<Seat, number>()
  const expect = (range: RangeFacts): void => {
    for (const seat of board.seatsOf(range.holders)) coming.set(seat, (coming.get(seat) ?? 0) + 1)
  }
  for (const range of ranges) if (range.isSplitting === true) expect(range)
  const each = (at: Splitting['at'], wanting: readonly RangeFacts[], reason: (range: RangeFacts) => string): void => {
    for (const range of wanting) {
      if (board.isFull) return
      const isFull = (seat: Seat): boolean => seat.copies + (coming.get(seat) ?? 0) >= limits.ranges * ROOM[at]
      if (!board.isFree(range) || board.seatsOf(range.holders).some(isFull)) continue
      board.add({ kind: 'split', range: range.id, at, reason: reason(range) }, range)
      expect(range)
    }
  }
  each(
    'border',
    ranges.filter(({ hasBorder }) => hasBorder),
    () => 'the tables in it are to be placed differently',
  )
  each(
    'bytes',
    halvable.filter(({ bytes }) => bytes > limits.rangeBytes).sort((a, b) => b.bytes - a.bytes),
    ({ bytes }) => `it has ${sizeOf(bytes)}, more than ${sizeOf(limits.rangeBytes)}`,
  )
  each(
    'writes',
    halvable.filter(({ writes, isYoung }) => !isYoung && writes > limits.rangeWrites),
    ({ writes }) => `it takes ${counted(writes, 'write')} a second, more than ${limits.rangeWrites}`,
  )
}

/** The group of a range that has ended stays until all its nodes know: none may be away. */
export function merge(board: Board): void {
  const { ranges, limits } = board.picture
  for (let place = 1; place < ranges.length && !board.isFull; place++) {
    const [range, next] = [ranges[place - 1]!, ranges[place]!]
    const reason = whyMerge(range, next, limits)
    if (reason !== undefined && board.isCalm(range) && board.isCalm(next))
      board.add({ kind: 'merge', range: range.id, next: next.id, reason }, range, next)
  }
}

function whyMerge(range: RangeFacts, next: RangeFacts, limits: Limits): string | undefined {
  if (next.isCutByHand) return undefined
  const [bytes, writes] = [range.bytes + next.bytes, range.writes + next.writes]
  if (range.wish === undefined || next.wish === undefined) {
    const empty = range.wish === undefined ? range : next
    return bytes <= limits.rangeBytes ? `no table lies in range ${empty.id}` : undefined
  }
  if (range.isYoung || next.isYoung) return undefined
  if (range.hasBorder || next.hasBorder || !isSameWish(range.wish, next.wish)) return undefined
  if (bytes >= limits.rangeBytes * MERGED_SHARE || writes >= limits.rangeWrites * MERGED_SHARE) return undefined
  return `together with range ${next.id} it has only ${sizeOf(bytes)}, and few writes`
}

const sizeOf = (bytes: number): string =>
  bytes < 2 ** 20 ? `${Math.ceil(bytes / 1024)} kB` : `${Math.ceil((10 * bytes) / 2 ** 20) / 10} MB`
