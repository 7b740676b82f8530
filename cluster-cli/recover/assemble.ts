/**
 * One whole store of stopped nodes' folders, which stay as they are. It begins as a copy of the one with the newest system range;
 * each range of which another has a newer copy is taken from there (choice.ts). Commits that were under way are then finished or
 * taken back, as any new coordinator does it.
 */

import { existsSync } from 'node:fs'
import { copyFile, mkdtemp, readdir, rename, rm } from 'node:fs/promises'
import { join } from 'node:path'
import { putWhole } from '../../server/cluster/store/whole.ts'
import { systemFileOf } from '../../server/config/config.ts'
import { FIRST_USER_OID } from '../../sql/catalog/builtin/bootstrap.ts'
import { NEXT_OID, NEXT_STORAGE } from '../../sql/catalog/store/store.ts'
import { forEachOperation, splitStored } from '../../storage/engine/batch.ts'
import type { Batch, Engine } from '../../storage/engine/engine.ts'
import { nextRow, rowTimestamp } from '../../storage/engine/page.ts'
import { syncPath } from '../../storage/engine/sync-path.ts'
import type { Key } from '../../storage/keys/brand.ts'
import { systemClock } from '../../storage/keys/clock.ts'
import {
  GARBAGE_MARK,
  type KeySpan,
  rangeSpan,
  readVarint,
  TABLES,
  tableSpan,
  VERSIONED_SPANS,
} from '../../storage/keys/map.ts'
import { firstKey } from '../../storage/kv/changes.ts'
import { finishCommits } from '../../storage/kv/cuts.ts'
import { clockKeyOf } from '../../storage/range/range.ts'
import { type RangeEntry, readDirectory, SYSTEM_RANGE } from '../../storage/router/directory.ts'
import { NEWEST } from '../../storage/router/far/reads.ts'
import { noteKeyOf, readNote } from '../../storage/router/service.ts'
import { clearSpan, putRows } from '../backup/rest.ts'
import { type Choice, choose, hasGap, partsOf } from './choice.ts'
import { checkOneHistory, identityOf, openSurvivor, type Survivor } from './survivor.ts'

export interface Recovered {
  readonly entry: RangeEntry
  /** The names of the nodes that it is from. */
  readonly from: readonly string[]
  /** Nobody had some of its keys, or any. */
  readonly hasGap: boolean
  /** No answered commit can be missing. */
  readonly isComplete: boolean
  /** The timestamp of its newest row; 0 where it has none. */
  readonly newest: number
  /** It is made of copies of different ages. */
  readonly isPatched: boolean
}

const PAGE_ROWS = 4096
/** Rows may bear transaction numbers and hidden row numbers above the marks of an old system range. So many are passed over. */
const LOST_NUMBERS = 2 ** 24
/** Likewise oids, such as those of an enum's labels. */
const LOST_OIDS = 2 ** 16

/** `finish`: what else is done in the store before it is moved into `target`, an empty folder. */
export async function assemble(
  folders: readonly string[],
  target: string,
  finish: (store: string, ranges: readonly Recovered[]) => Promise<void>,
): Promise<void> {
  checkSameCluster(folders)
  const scratch = await mkdtemp(join(target, '.recovering-'))
  const survivors: Survivor[] = []
  const close = (): Promise<unknown> => Promise.all(survivors.map(({ engine }) => engine.close()))
  try {
    for (const [place, folder] of folders.entries())
      survivors.push(await openSurvivor(folder, join(scratch, `${place}`)))
    checkOneHistory(survivors)
    const base = choose(survivors[0]!.copies[0]!.entry, survivors).giver!
    const ranges = await fill(base, survivors)
    await close()
    if (existsSync(systemFileOf(base.folder))) await copyFile(systemFileOf(base.folder), systemFileOf(base.path))
    await finish(base.path, ranges)
    for (const entry of await readdir(base.path)) await rename(join(base.path, entry), join(target, entry))
    await syncPath(target)
  } finally {
    await close()
    await rm(scratch, { recursive: true, force: true })
  }
}

function checkSameCluster(folders: readonly string[]): void {
  const identities = folders.map(identityOf)
  for (const [place, { cluster, id }] of identities.entries()) {
    const first = identities.findIndex((each) => each.id === id)
    if (cluster !== identities[0]!.cluster) throw new Error(`${folders[0]} and ${folders[place]} are of two clusters`)
    if (first < place) throw new Error(`${folders[first]} and ${folders[place]} are the same node's`)
  }
}

async function fill(base: Survivor, survivors: readonly Survivor[]): Promise<readonly Recovered[]> {
  const { engine } = base
  // Where copies are alike, its own stays.
  const offers = [base, ...survivors.filter((each) => each !== base)]
  const ranges: Recovered[] = []
  for (const entry of readDirectory(engine).ranges) {
    const choice = choose(entry, offers)
    if (choice.giver !== base) await replace(engine, choice)
    const parts = choice.isOwn ? [] : partsOf(entry, offers)
    for (const part of parts) {
      await clearSpan(engine, part)
      await copyRows(part.giver.engine, part, engine)
    }
    const givers = new Set([choice, ...parts].flatMap(({ giver }) => giver ?? []))
    const spans = entry.id === SYSTEM_RANGE ? VERSIONED_SPANS.filter(({ from }) => from !== TABLES.from) : [entry]
    const newest = Math.max(...spans.map((span) => newestIn(engine, span)))
    ranges.push({
      entry,
      from: [...givers].map(({ identity }) => identity.name),
      hasGap: choice.giver === undefined && hasGap(entry, parts),
      isComplete: choice.isComplete,
      newest,
      isPatched: parts.length > 0,
    })
  }
  const batch = engine.createBatch()
  putWhole(batch, engine)
  if (ranges.some(({ isComplete }) => !isComplete)) keepSettledRound(batch, engine, ranges)
  // The system range may be older than the rows of another.
  const clock = engine.getRaw('state', clockKeyOf(SYSTEM_RANGE)) ?? Buffer.alloc(16)
  clock.writeDoubleLE(Math.max(clock.readDoubleLE(), ...ranges.map(({ newest }) => newest)))
  const mayBeOld = ranges.some(({ entry, isComplete }) => entry.id === SYSTEM_RANGE && !isComplete)
  if (mayBeOld) for (const offset of [0, 8]) clock.writeDoubleLE(clock.readDoubleLE(offset) + LOST_NUMBERS, offset)
  batch.putRaw('state', clockKeyOf(SYSTEM_RANGE), clock)
  await engine.write(batch, 'synced')
  await finishCommits(engine, systemClock)
  await advanceCounters(engine, mayBeOld ? LOST_OIDS : 0)
  await engine.flush()
  return ranges
}

/** Rows may be of tables and databases that the catalog has never heard of: a new one with the same number would inherit them. */
async function advanceCounters(engine: Engine, lostOids: number): Promise<void> {
  const stored = (key: Key, first: number): number => Number(engine.getRaw('state', key)?.toString() ?? first)
  let nextOid = stored(NEXT_OID, FIRST_USER_OID)
  let nextStorage = stored(NEXT_STORAGE, 1)
  for (let key = firstKey(engine, TABLES, NEWEST); key !== undefined;) {
    const [database, end] = readVarint(key, TABLES.from.length)!
    const [storage] = readVarint(key, end)!
    nextOid = Math.max(nextOid, database + 1)
    nextStorage = Math.max(nextStorage, storage + 1)
    key = firstKey(engine, { from: tableSpan(database, storage).to, to: TABLES.to }, NEWEST)
  }
  const batch = engine.createBatch()
  batch.putRaw('state', NEXT_OID, Buffer.from(`${nextOid + lostOids}`))
  batch.putRaw('state', NEXT_STORAGE, Buffer.from(`${nextStorage}`))
  await engine.write(batch, 'synced')
}

/** Its rows, and what it knows of commits that were under way. */
async function replace(engine: Engine, { entry, giver, isOwn }: Choice<Survivor>): Promise<void> {
  await clearSpan(engine, entry)
  const batch = engine.createBatch()
  const { from, to } = rangeSpan(`${entry.id}/`)
  for (const [key] of engine.scanRaw('raft', from, to)) batch.deleteRaw('raft', key)
  if (isOwn) for (const [key, value] of giver!.engine.scanRaw('raft', from, to)) batch.putRaw('raft', key, value)
  await engine.write(batch, 'buffered')
  if (giver !== undefined) await copyRows(giver.engine, entry, engine)
}

async function copyRows(source: Engine, span: KeySpan, engine: Engine): Promise<void> {
  const batch = engine.createBatch()
  for (const rows of versionsIn(source, span)) {
    batch.clear()
    putRows(batch, rows)
    await engine.write(batch, 'buffered')
  }
}

/**
 * A range that is old or gone makes the last round (storage/router/rounds.ts) look unfinished. That is not taken back where the
 * versions before it may have been collected: rows would vanish.
 */
function keepSettledRound(batch: Batch, engine: Engine, ranges: readonly Recovered[]): void {
  const notes = ranges.flatMap(({ entry }) => {
    const value = engine.getRaw('raft', noteKeyOf(entry.id))
    return value === undefined ? [] : [readNote(value)]
  })
  const last = Math.max(...notes.map(({ round }) => round))
  const collected = engine.getRaw('state', GARBAGE_MARK)?.readDoubleLE() ?? 0
  let isSettled = false
  for (const { undo } of notes.filter(({ round }) => round === last))
    forEachOperation(undo.serialize(), (operation) => {
      isSettled ||= operation.kind === 'delete' && splitStored(operation.key).timestamp <= collected
    })
  if (isSettled) for (const { entry } of ranges) batch.deleteRaw('raft', noteKeyOf(entry.id))
}

function newestIn(engine: Engine, span: KeySpan): number {
  let newest = 0
  for (const rows of versionsIn(engine, span))
    for (let o = 0; o < rows.length; o = nextRow(rows, o)) newest = Math.max(newest, rowTimestamp(rows, o))
  return newest
}

function* versionsIn(engine: Engine, { from, to }: KeySpan): Generator<Buffer> {
  const scanner = engine.scan({ from, to, at: NEWEST, versions: true })
  for (let page = scanner.next(PAGE_ROWS); page !== undefined; page = scanner.next(PAGE_ROWS))
    yield page.buffer.subarray(0, page.bytes)
}
