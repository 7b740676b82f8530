/**
 * What one stopped node's folder is worth. It is looked at in a copy, into which all that its logs hold is applied: an entry that
 * the node did not know to be agreed may have been answered to a client all the same.
 */
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { CLUSTER, EntryStore } from '../../replication/log/entry-store.ts'
import { haveParted } from '../../replication/log/samples.ts'
import type { Position } from '../../replication/raft/message.ts'
import { FOUNDED } from '../../replication/ranges/replicas.ts'
import { type Identity, readIdentity } from '../../server/cluster/members/identity.ts'
import { readAgreement } from '../../server/cluster/members/policy.ts'
import { isUnfinished } from '../../server/cluster/store/copy.ts'
import { notedRows } from '../../server/cluster/store/whole.ts'
import { WriteBatch } from '../../storage/engine/batch.ts'
import { type Engine, EngineError } from '../../storage/engine/engine.ts'
import { openRocksEngine } from '../../storage/engine/rocksdb.ts'
import { logIndex, type NodeId, type RangeId } from '../../storage/keys/brand.ts'
import { openMachine } from '../../storage/range/machine.ts'
import { type RangeEntry, readEntries, SYSTEM_RANGE } from '../../storage/router/directory.ts'

export interface Log {
  readonly last: Position
  /** One set, or two while the members change. */
  readonly voters: readonly ReadonlySet<NodeId>[]
}

/** Rows of the entry's span, as they were at some moment. Without a log: as the ranges before a split or merge left them. */
export interface Copy {
  readonly entry: RangeEntry
  readonly log: Log | undefined
}

export interface Survivor {
  readonly folder: string
  readonly identity: Identity
  /** Of the copy, and where that lies. */
  readonly engine: Engine
  readonly path: string
  /** With the system range's. */
  readonly copies: readonly Copy[]
}

const CACHE_BYTES = 8 << 20

export function identityOf(folder: string): Identity {
  const identity = readIdentity(folder)
  if (identity === undefined || !existsSync(join(folder, 'CURRENT'))) throw new Error(`${folder} is no node's folder`)
  if (isUnfinished(folder)) throw new Error(`${folder} was taking a new copy, and has nothing to give: leave it out`)
  return identity
}

/** `path`: where the copy is made. Its engine is the caller's to close. */
export async function openSurvivor(folder: string, path: string): Promise<Survivor> {
  const identity = identityOf(folder)
  await copyStore(folder, path)
  const engine = openRocksEngine({ path, cacheBytes: CACHE_BYTES })
  try {
    const contacts = openLog(engine, SYSTEM_RANGE)?.contacts
    if (readAgreement(contacts?.get(CLUSTER)).isDistributed !== true)
      throw new Error(
        `${folder} is no node of a distributed cluster: for a replica, see alopex-cli replication promote`,
      )
    return { folder, identity, engine, path, copies: await catchUp(engine) }
  } catch (error) {
    await engine.close()
    throw error
  }
}

/** Rows of two histories would be mixed, and pass for complete. */
export function checkOneHistory(survivors: readonly Survivor[]): void {
  const logs = survivors.map(({ engine }) => openLog(engine, SYSTEM_RANGE)!)
  for (const [place, log] of logs.entries()) {
    const other = logs.slice(0, place).findIndex((each) => haveParted(each, log))
    if (other >= 0)
      throw new Error(
        `${survivors[other]!.folder} and ${survivors[place]!.folder} have different histories, as after the cluster was put back from copies: leave one out`,
      )
  }
}

async function copyStore(folder: string, path: string): Promise<void> {
  try {
    const engine = openRocksEngine({ path: folder, cacheBytes: CACHE_BYTES })
    await engine.checkpoint(path).finally(() => engine.close())
  } catch (error) {
    if (!(error instanceof EngineError)) throw error
    throw new Error(
      error.reason === 'locked' ? `the node in ${folder} is running: stop it first` : `${folder}: ${error.message}`,
    )
  }
}

const machineOf = (engine: Engine, id: RangeId) => openMachine(engine, `range/${id}`, () => {})
const openLog = (engine: Engine, id: RangeId): EntryStore | undefined =>
  EntryStore.open(engine, machineOf(engine, id).appliedIndex(), id)

/** Older ranges first: a new one builds on what those that had its keys have written. */
async function catchUp(engine: Engine): Promise<readonly Copy[]> {
  const system = await applyAll(engine, SYSTEM_RANGE, openLog(engine, SYSTEM_RANGE)!)
  const entries = readEntries(engine).sort((a, b) => a.id - b.id)
  const copies = new Map<RangeId, Copy>([[SYSTEM_RANGE, { entry: entries[0]!, log: system }]])
  const founded = Number(engine.getRaw('raft', FOUNDED)?.toString() ?? Number.POSITIVE_INFINITY)
  for (const entry of entries.slice(1)) {
    const { id, origin } = entry
    const store = openLog(engine, id)
    const { isLacking, copiedAt } = notedRows(engine, id)
    // Without a log, it has let the range go or never had it, unless it had not heard of it yet.
    if (isLacking || (store === undefined && id <= founded)) continue
    const sources = origin!.after.filter(([source]) => entries.some((each) => each.id === source))
    // Rows that were copied after this range was made are those of the narrower one alone.
    const hasSources = sources.every(([source]) => copies.has(source) && (notedRows(engine, source).copiedAt ?? 0) < id)
    const hasAll = hasSources && sources.every(([source, index]) => (copies.get(source)!.log?.last.index ?? 1) >= index)
    if (store !== undefined && (copiedAt !== undefined || store.applied > 1 || hasAll))
      copies.set(id, { entry, log: await applyAll(engine, id, store) })
    else if (hasSources && sources.length > 0 && sources.length === origin!.after.length)
      copies.set(id, { entry, log: undefined })
  }
  return [...copies.values()].filter(({ entry }) => entry.endedAt === undefined)
}

/** A commit of several entries counts only with its last one. */
async function applyAll(engine: Engine, id: RangeId, store: EntryStore): Promise<Log> {
  const machine = machineOf(engine, id)
  const index = store.lastIndex()
  let row: { readonly term: number; readonly batch: WriteBatch } | undefined
  for (let next = store.applied + 1; next <= index; next++) {
    const { term, data, change, goesOn, load } = store.entries(next, next + 1, Number.POSITIVE_INFINITY)![0]!
    const batch = row?.term === term ? row.batch : new WriteBatch()
    if (change === undefined && data.length > 0) batch.append(WriteBatch.over(data))
    row = goesOn === undefined ? undefined : { term, batch }
    if (row === undefined)
      await new Promise<void>((resolve, reject) => {
        machine.apply(logIndex(next), [batch], (error) => (error === undefined ? resolve() : reject(error)), load)
      })
  }
  const { voters, outgoing } = store.members
  return { last: { index, term: store.termAt(index)! }, voters: outgoing.size > 0 ? [voters, outgoing] : [voters] }
}
