/**
 * Raft takes two entries of one index and term to be the same. That ends where all folders of a cluster were put back from copies: the
 * terms come again, and a folder of the abandoned history would pass for one that only lags. So whenever a leader begins to send
 * entries to a member, the checksum of an earlier one goes along.
 */
import { crc32 } from 'node:zlib'
import type { LogStore } from '../raft/log.ts'
import type { Position } from '../raft/message.ts'

export interface Sample extends Position {
  readonly sum: number
}

/** Each election leaves an empty entry. */
const LOOKED_AT_MAX = 64

function sampleAt(store: LogStore, index: number): Sample | undefined {
  const entry = index > store.lastIndex() ? undefined : store.entries(index, index + 1, 0)?.[0]
  if (entry === undefined || entry.data.length === 0 || entry.change !== undefined) return undefined
  return { index, term: entry.term, sum: crc32(entry.data) }
}

/** Of the last commit up to there. */
export function sampleUpTo(store: LogStore, last: number): Sample | undefined {
  for (let index = last; index > last - LOOKED_AT_MAX && index >= store.firstIndex(); index--) {
    const sample = sampleAt(store, index)
    if (sample !== undefined) return sample
  }
  return undefined
}

/** `sample` is of an agreed entry; up to `agreed`, so are those of the store. */
export function contradicts(store: LogStore, agreed: number, sample: Sample): boolean {
  const term = store.termAt(sample.index)
  if (term !== sample.term) return term !== undefined && sample.index <= agreed
  return (sampleAt(store, sample.index)?.sum ?? sample.sum) !== sample.sum
}

/** Of two logs that lie here, agreed or not. */
export function haveParted(a: LogStore, b: LogStore): boolean {
  let last = Math.min(a.lastIndex(), b.lastIndex())
  while (last >= a.firstIndex() && a.termAt(last) !== b.termAt(last)) last--
  const sample = sampleUpTo(a, last)
  return sample !== undefined && contradicts(b, 0, sample)
}
