/** The log of a node's group, in its store: found there, begun with what the store holds, or begun behind what a witness is told. */
import { CLUSTER, EntryStore, groupKey } from '../../../replication/log/entry-store.ts'
import type { Group } from '../../../replication/log/group.ts'
import { NO_MEMBERS } from '../../../replication/raft/members.ts'
import type { Snapshot } from '../../../replication/raft/message.ts'
import { SHARDING } from '../../../sql/session/settings/cluster.ts'
import type { Batch, Engine } from '../../../storage/engine/engine.ts'
import { logIndex, type NodeId, rangeId } from '../../../storage/keys/brand.ts'
import { hasDirectory } from '../../../storage/kv/cuts.ts'
import { openMachine } from '../../../storage/range/machine.ts'
import { ConfigError } from '../../config/config.ts'
import { type Contact, contactBytes } from '../members/contact.ts'
import { agreementBytes, FIRST_AGREEMENT } from '../members/policy.ts'
import type { NodeOptions } from '../options.ts'

type Machine = ReturnType<typeof openMachine>

/** It goes with the log. */
const STRAYED = groupKey(rangeId(1), 'strayed')
/** The cluster whose log it is. Those that earlier releases have begun do not say. */
const OWNER = groupKey(rangeId(1), 'owner')

export const loadRangeGroups = () => import('../../../replication/ranges/ranges.ts')

export const machineOf = (engine: Engine): Machine => openMachine(engine, 'range/1', () => {})

export function openStoredLog(engine: Engine, machine: Machine, folder: string, cluster: string): EntryStore {
  const store = EntryStore.open(engine, machine.appliedIndex())
  if (store === undefined)
    throw new ConfigError(`${folder} belongs to a node of a cluster and holds no data: empty it, and join again`)
  if (engine.getRaw('raft', STRAYED) !== undefined)
    throw new ConfigError(
      `${folder} has run as a server of its own, so its rows may not be its cluster's: start it without node.json, or join with an empty folder`,
    )
  if ((engine.getRaw('raft', OWNER)?.toString() ?? cluster) !== cluster)
    throw new ConfigError(
      `node.json in ${folder} is of another cluster than the data: start it without that file, or join with an empty folder`,
    )
  return store
}

/** The store opens without its node's identity. What it writes now is in no group's log, so it must never go on with that log. */
export async function leaveStoredLog(engine: Engine): Promise<void> {
  if (!EntryStore.isIn(engine) || engine.getRaw('raft', STRAYED) !== undefined) return
  const batch = engine.createBatch()
  batch.makesRoom = true
  batch.putRaw('raft', STRAYED, Buffer.of(1))
  await engine.write(batch, 'synced')
}

/** The store becomes a group's first copy, and this node its only member. */
export async function foundLog(
  engine: Engine,
  machine: Machine,
  { folder, isDistributed, setting, meaning, reunion, replication = FIRST_AGREEMENT.replication }: NodeOptions,
  cluster: string,
  self: NodeId,
  contact: Contact,
): Promise<void> {
  if (isDistributed && replication !== 'semi-sync')
    throw new ConfigError(`${replication} replication in a distributed cluster is not supported`)
  if (hasDirectory(engine)) (await import('./whole.ts')).checkWhole(engine, folder)
  const distribution = isDistributed && { isDistributed, isBalancing: setting(SHARDING.balance) === 'on' }
  const contacts = new Map([
    [self, contactBytes(contact)],
    [CLUSTER, agreementBytes({ ...FIRST_AGREEMENT, replication, meaning: meaning(), ...reunion, ...distribution })],
  ])
  const batch = engine.createBatch()
  EntryStore.forget(batch, engine)
  const members = { ...NO_MEMBERS, voters: new Set([self]) }
  if (isDistributed) (await loadRangeGroups()).foundRanges(batch, engine, members)
  EntryStore.found(batch, members, contacts)
  batch.putRaw('raft', OWNER, Buffer.from(cluster))
  await apply(machine, 1, batch)
  await syncStore(engine)
}

/**
 * For the leader of a cluster that has agreed to be distributed: one entry of its log gives the tables a range of their own, unless an
 * earlier leader's has. Every member holds it from the start: each has all its rows.
 */
export async function foundRangesOf(system: Group, engine: Engine): Promise<void> {
  if (hasDirectory(engine)) return
  const batch = engine.createBatch()
  const { foundRanges } = await loadRangeGroups()
  foundRanges(batch, engine, system.members)
  await new Promise<void>((resolve, reject) => {
    system.append(batch, (error) => (error === undefined ? resolve() : reject(error)))
  })
}

/** A witness's log, in place of the one that it has. */
export async function beginBehind(engine: Engine, snapshot: Snapshot): Promise<void> {
  const batch = engine.createBatch()
  EntryStore.beginBehind(batch, snapshot, engine)
  await apply(machineOf(engine), snapshot.index, batch)
  await engine.flush()
}

/** What is applied is on disk without the log. */
export const syncStore = (engine: Engine): Promise<void> => engine.write(engine.createBatch(), 'synced')

const apply = (machine: Machine, index: number, batch: Batch): Promise<void> =>
  new Promise((resolve, reject) => {
    machine.apply(logIndex(index), [batch], (error) => (error === undefined ? resolve() : reject(error)))
  })
