/**
 * A commit is named by its timestamp, and one that is tried again gets another. A client may have heard only of the first, so each
 * try says which ones it stands for. That is unversioned state, without which no commit stands (../router/router.ts).
 *
 *     /system/retried/<an earlier try's timestamp>    f64le that of the last one
 */
import type { Batch, Engine } from '../engine/engine.ts'
import { type Key, type Timestamp, timestamp } from '../keys/brand.ts'
import { GARBAGE_MARK, systemKey, systemSpan } from '../keys/map.ts'

const RETRIED = 'retried/'
const keyOf = (at: Timestamp): Key => systemKey(`${RETRIED}${at}`)

export function putRetry(batch: Batch, earlier: readonly Timestamp[], at: Timestamp): void {
  const value = Buffer.alloc(8)
  value.writeDoubleLE(at)
  for (const each of earlier) batch.putRaw('state', keyOf(each), value)
}

export const lastTryOf = (engine: Engine, at: Timestamp): Timestamp =>
  timestamp(engine.getRaw('state', keyOf(at))?.readDoubleLE(0) ?? at)

/** Up to the garbage mark no commit is called aborted anyway. */
export function removeOldRetries(batch: Batch, engine: Engine): void {
  const collected = engine.getRaw('state', GARBAGE_MARK)?.readDoubleLE(0) ?? 0
  const { from, to } = systemSpan(RETRIED)
  for (const [key, last] of engine.scanRaw('state', from, to)) {
    if (last.readDoubleLE(0) > collected) return
    batch.deleteRaw('state', key)
  }
}
