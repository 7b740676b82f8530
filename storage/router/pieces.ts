/** A batch of the whole store, taken apart by the ranges that its keys lie in. */
import { forEachOperation, splitStored, WriteBatch } from '../engine/batch.ts'
import { COLUMN_FAMILIES } from '../engine/engine.ts'
import type { Key } from '../keys/brand.ts'
import { type KeySpan, overlap } from '../keys/map.ts'
import { commitKeyOf } from '../range/range.ts'
import { type Directory, placeOf, type RangeEntry, rangesIn, SYSTEM_RANGE } from './directory.ts'

/** A range's share is one piece up to about so many bytes: no entry of a log grows with its commit. */
export const PIECE_BYTES = 1 << 20

const COMMIT_MARK = commitKeyOf(SYSTEM_RANGE)

/** Writes of one range. */
export interface Piece {
  readonly range: RangeEntry
  readonly batch: WriteBatch
  readonly bytes: number
}

export interface Sorted {
  /** In the order of their keys. */
  readonly pieces: readonly Piece[]
  /** What is unversioned: it belongs to the system range. */
  readonly state: WriteBatch
  /** What tells followers that the commit is there, where the store has some: no part of `state`, for it must not go ahead. */
  readonly mark: WriteBatch
  /** No range has two pieces, and no span is removed. */
  readonly isSmall: boolean
  /** They write versions. */
  readonly puts: boolean
  /** They remove old versions. Of those that do no more, and are small, any may be written without the others. */
  readonly purges: boolean
}

export function sortByRange(batch: WriteBatch, directory: Directory): Sorted {
  const shares = new Map<RangeEntry, WriteBatch[]>()
  const state = new WriteBatch()
  const mark = new WriteBatch()
  let puts = false
  let lastKey: Key | undefined
  const share = (range: RangeEntry): WriteBatch[] =>
    shares.get(range) ?? shares.set(range, [new WriteBatch()]).get(range)!
  // Pieces are applied one by one. A deletion mark that went before the versions under it would bring their row back meanwhile.
  const shareOf = (key: Key, valueBytes = 0): WriteBatch => {
    const batches = share(directory.ranges[placeOf(directory, key)]!)
    const { count, bytes } = batches.at(-1)!
    if (count > 0 && bytes + key.length + valueBytes > PIECE_BYTES && key !== lastKey) batches.push(new WriteBatch())
    lastKey = key
    return batches.at(-1)!
  }
  forEachOperation(batch.serialize(), (operation) => {
    if (operation.kind === 'deleteRange') {
      for (const range of rangesIn(directory, spanOf(operation))) {
        const { from, to } = overlap(range, spanOf(operation))
        share(range).at(-1)!.purgeRange(from, to)
      }
    } else if (operation.family !== 0) {
      const family = COLUMN_FAMILIES[operation.family]!
      if (operation.kind === 'put')
        (operation.key === COMMIT_MARK ? mark : state).putRaw(family, operation.key, operation.value)
      else state.deleteRaw(family, operation.key)
    } else {
      const { user, timestamp } = splitStored(operation.key)
      if (operation.kind === 'delete') shareOf(user).purge(user, timestamp)
      else if (operation.value.length === 0) shareOf(user).remove(user, timestamp)
      else shareOf(user, operation.value.length).put(user, timestamp, operation.value)
      puts ||= operation.kind === 'put'
    }
  })
  const pieces = [...shares]
    .sort(([a], [b]) => (a.from < b.from ? -1 : 1))
    .flatMap(([range, batches]) => batches.map((batch) => ({ range, batch, bytes: batch.bytes })))
  const isSmall = pieces.length === shares.size && !batch.deletesRanges
  return { pieces, state, mark, isSmall, puts, purges: batch.purges }
}

/** The spans that a batch removes for good: those of dropped tables. */
export function purgedSpans(batch: WriteBatch): readonly KeySpan[] {
  const spans: KeySpan[] = []
  if (batch.deletesRanges)
    forEachOperation(batch.serialize(), (operation) => {
      if (operation.kind === 'deleteRange') spans.push(spanOf(operation))
    })
  return spans
}

const spanOf = ({ from, to }: KeySpan): KeySpan => ({ from: splitStored(from).user, to: splitStored(to).user })
