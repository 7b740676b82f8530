/**
 * The log only says that a dropped table's span is purged: its files would stay until later writes have them merged. So each member
 * gives their room back by itself, behind the commits. The keys of such a span are never used again.
 */
import { asWriteBatch, forEachOperation, splitStored } from '../../storage/engine/batch.ts'
import { type Batch, type Engine, EngineError } from '../../storage/engine/engine.ts'
import type { KeySpan } from '../../storage/keys/map.ts'

const DISCARDED_BYTES_MIN = 1 << 20

/** One span at a time, of all groups: each takes a thread that others need too. */
const turns = new WeakMap<Engine, Promise<void>>()

/** The batches are applied. */
export function discardDropped(engine: Engine, batches: readonly Batch[], failed: (error: Error) => void): void {
  for (const batch of batches) {
    if (!asWriteBatch(batch).deletesRanges) continue
    forEachOperation(batch.serialize(), (operation) => {
      if (operation.kind !== 'deleteRange') return
      const span = withNeighbours(engine, {
        from: splitStored(operation.from).user,
        to: splitStored(operation.to).user,
      })
      const turn = Promise.resolve(turns.get(engine)).then(() => discard(engine, span))
      turns.set(
        engine,
        turn.catch((error: Error) => (isLeftToMerging(error) ? undefined : failed(error))),
      )
    })
  }
}

const recent = new WeakMap<Engine, readonly KeySpan[]>()
const RECENT_MAX = 128

/** Each range purges its own part of a table. For one alone, a full disk has no room to write the others' share of its files anew. */
function withNeighbours(engine: Engine, { from, to }: KeySpan): KeySpan {
  const known = recent.get(engine) ?? []
  const [before, behind] = [known.find((each) => each.to === from), known.find((each) => each.from === to)]
  const whole = { from: before?.from ?? from, to: behind?.to ?? to }
  recent.set(engine, [...known.filter((each) => each !== before && each !== behind), whole].slice(-RECENT_MAX))
  return whole
}

const isLeftToMerging = (error: Error): boolean =>
  error instanceof EngineError && ['closed', 'disk-full', 'too-many-files'].includes(error.reason)

async function discard(engine: Engine, { from, to }: KeySpan): Promise<void> {
  if (engine.approximateBytes(from, to) < DISCARDED_BYTES_MIN) return
  const batch = engine.createBatch()
  batch.makesRoom = true
  // Or a start after a power cut could show the table with a part of its rows.
  await engine.write(batch, 'synced')
  await engine.discard(from, to)
  // The first purge may have gone with a file.
  batch.purgeRange(from, to)
  await engine.write(batch, 'buffered')
}
