/**
 * A range whose holders are lost for good stays in the directory, also when its tables have been dropped: no log can agree on its
 * end. Whoever reads across all tables goes round it, or would fail there for ever.
 *
 *     tables    [ orders ][ dropped    ][ items ]
 *     ranges    [ 2       | 3, lost     | 4      )      read: 2 and 4
 *
 * A range that answers is always read. So is one with a table that was dropped after the reader's moment: its holder may come back.
 */
import type { Engine } from '../engine/engine.ts'
import { type Timestamp, timestamp } from '../keys/brand.ts'
import { type KeySpan, overlap } from '../keys/map.ts'
import { isOutOfReach } from '../range/errors.ts'
import { firstKey } from './changes.ts'
import type { RangeState } from './cuts.ts'
import { removalsOf } from './vacuum.ts'

const NEWEST = timestamp(Number.MAX_SAFE_INTEGER)

/** `tables`: where they lie now, with their indexes. `since` is a moment that garbage collection spares. */
export function withoutAbandoned(
  engine: Engine,
  ranges: readonly RangeState[],
  tables: () => readonly KeySpan[],
  spans: readonly KeySpan[],
  since: Timestamp,
): readonly KeySpan[] {
  const placed = ranges.filter(({ placement }) => placement !== undefined)
  if (placed.length === 0) return spans
  const droppedSince = [...removalsOf(engine, NEWEST)].filter(({ at }) => at > since).map(({ span }) => span)
  const isAsked = meetingOneOf(spans)
  const isNeeded = meetingOneOf([...tables(), ...droppedSince])
  return placed.filter((range) => isAsked(range) && !isNeeded(range) && !answers(engine, range)).reduce(without, spans)
}

/** To be asked of ranges in the order of their keys. The spans may overlap. */
function meetingOneOf(spans: readonly KeySpan[]): (range: KeySpan) => boolean {
  const sorted = spans.toSorted((a, b) => (a.from < b.from ? -1 : 1))
  let place = 0
  return ({ from, to }) => {
    while (place < sorted.length && sorted[place]!.to <= from) place++
    return place < sorted.length && sorted[place]!.from < to
  }
}

function answers(engine: Engine, { from, to }: KeySpan): boolean {
  try {
    firstKey(engine, { from, to }, NEWEST)
    return true
  } catch (error) {
    if (!isOutOfReach(error)) throw error
    return false
  }
}

const without = (spans: readonly KeySpan[], gap: KeySpan): readonly KeySpan[] =>
  spans
    .flatMap((span) => [overlap(span, { from: span.from, to: gap.from }), overlap(span, { from: gap.to, to: span.to })])
    .filter(({ from, to }) => from < to)
