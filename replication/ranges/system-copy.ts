/**
 * The system range for a member that lacks too much of its log. A copy of the whole store would not do: it would take the place of
 * the ranges that this member holds and the giver does not, and of its votes in all. The system range is small, and travels in one
 * piece: a node is never left with half a directory. A newcomer begins with it too, where it is to hold only some of the ranges.
 */
import { WriteBatch } from '../../storage/engine/batch.ts'
import type { ColumnFamily, Engine } from '../../storage/engine/engine.ts'
import type { Key } from '../../storage/keys/brand.ts'
import { FIRST_KEY, LAST_KEY, rangeSpan, systemSpan, TABLES } from '../../storage/keys/map.ts'
import { putApplied } from '../../storage/range/machine.ts'
import { readDirectory, SYSTEM_RANGE } from '../../storage/router/directory.ts'
import { EntryStore } from '../log/entry-store.ts'
import type { SystemCopy } from './messages.ts'
import { readRows } from './pages.ts'
import { putFounded } from './replicas.ts'

const ROWS = { from: FIRST_KEY, to: TABLES.from }

/** How far logs are applied is each node's own. */
function* unversioned(engine: Engine): Iterable<readonly [ColumnFamily, Key, Buffer]> {
  for (const [key, value] of engine.scanRaw('state', systemSpan('').from, LAST_KEY))
    if (!(key.startsWith(systemSpan('range/').from) && key.endsWith('/applied\0'))) yield ['state', key, value]
  const { from, to } = rangeSpan(`${SYSTEM_RANGE}/`)
  for (const [key, value] of engine.scanRaw('raft', from, to)) yield ['raft', key, value]
}

/** While nothing is being applied. */
export function readSystem(engine: Engine): Uint8Array {
  const batch = new WriteBatch()
  for (const [family, key, value] of unversioned(engine)) batch.putRaw(family, key, value)
  readRows(engine, ROWS, batch, Number.POSITIVE_INFINITY)
  return batch.serialize()
}

/** With all groups closed. */
export async function writeSystem(engine: Engine, { data, snapshot }: SystemCopy): Promise<void> {
  await engine.write(engine.createBatch(), 'buffered')
  const batch = engine.createBatch()
  for (const [family, key] of unversioned(engine)) batch.deleteRaw(family, key)
  batch.purgeRange(ROWS.from, ROWS.to)
  batch.append(WriteBatch.over(data))
  EntryStore.beginBehind(batch, snapshot, engine)
  putApplied(batch, `range/${SYSTEM_RANGE}`, snapshot.index)
  await engine.write(batch, 'synced')
}

/** Into an empty store. Of the ranges that there are it founds none: their leaders call it, if it is to hold them. */
export async function beginWithSystem(engine: Engine, copy: SystemCopy): Promise<void> {
  await writeSystem(engine, copy)
  const batch = engine.createBatch()
  putFounded(batch, readDirectory(engine).lastId)
  await engine.write(batch, 'synced')
}
