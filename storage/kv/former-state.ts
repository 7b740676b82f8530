/**
 * A sequence's position has no versions, and a copy that catches up (changes.ts) gets only the newest. That does for any earlier moment
 * as long as positions advance. So while there are copies, one that is removed or set back is kept until they have it:
 *
 *     /system/former/<until when it held>/<its key, in hexadecimal> -> the position
 */
import type { Batch, Engine } from '../engine/engine.ts'
import type { Key, Timestamp } from '../keys/brand.ts'
import { systemKey, systemSpan } from '../keys/map.ts'

const FORMER = 'former/'
const ALL = systemSpan(FORMER)
const nameOf = (until: number): string => `${FORMER}${String(until).padStart(16, '0')}/`
const firstAt = (until: number): Key => systemSpan(nameOf(until)).from

export const formerKey = (key: Key, until: Timestamp): Key =>
  systemKey(nameOf(until) + Buffer.from(key, 'latin1').toString('hex'))

export function forgetFormer(batch: Batch, engine: Engine, before: number): void {
  for (const [key] of engine.scanRaw('state', ALL.from, firstAt(before))) batch.deleteRaw('state', key)
}

/** For a store that is restored to that moment: of each key, the first position that still held afterwards. */
export function restoreFormer(batch: Batch, engine: Engine, at: Timestamp): void {
  const from = firstAt(at + 1)
  for (const [former, value] of [...engine.scanRaw('state', from, ALL.to)].reverse())
    batch.putRaw('state', Buffer.from(former.slice(from.length, -1), 'hex').toString('latin1') as Key, value)
  forgetFormer(batch, engine, Number.MAX_SAFE_INTEGER)
}
