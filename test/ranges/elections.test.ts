/** A vote counts once it is on disk. However slow that is, the members that hurry an election along must let it end. */
import { describe, expect, test } from 'vitest'
import { EntryStore } from '../../replication/log/entry-store.ts'
import { Group } from '../../replication/log/group.ts'
import { NO_MEMBERS } from '../../replication/raft/members.ts'
import { foundRanges, RangeGroups } from '../../replication/ranges/ranges.ts'
import { VERSION } from '../../replication/transport/version.ts'
import { WriteBatch } from '../../storage/engine/batch.ts'
import { openMemoryEngine } from '../../storage/engine/memory.ts'
import { logIndex, type NodeId, nodeId, rangeId } from '../../storage/keys/brand.ts'
import type { Clock } from '../../storage/keys/clock.ts'
import { systemKey } from '../../storage/keys/map.ts'
import { openMachine } from '../../storage/range/machine.ts'
import { Whereabouts } from '../../storage/router/whereabouts.ts'
import { World } from '../sim/world.ts'

const IDS = [1, 2, 3].map(nodeId)
const MEMBERS = { ...NO_MEMBERS, voters: new Set(IDS) }
const TABLES_RANGE = rangeId(2)
const SEEDS = 20

interface Node {
  readonly system: Group
  readonly ranges: RangeGroups
}

/** Three nodes with a server's timing, the system range and one more. */
class Cluster {
  readonly world: World
  readonly nodes = new Map<NodeId, Node>()
  writeMs = 1
  /** These hear nothing of the system range. */
  deaf: readonly NodeId[] = []

  constructor(seed: number) {
    this.world = new World(seed)
    for (const id of IDS) this.#found(id)
  }

  #found(id: NodeId): void {
    const { world, nodes } = this
    const engine = openMemoryEngine({ schedule: (run) => void world.after(this.writeMs, run, id) })
    const clock: Clock = { now: world.wall, after: (ms, then) => world.after(ms, then, id), random: world.random }
    const unexpected = (why?: unknown) => expect.fail(String(why))
    const common = { id, engine, clock, version: () => VERSION, copyNeeded: unexpected, failed: unexpected }
    const machine = openMachine(engine, 'range/1', () => {})
    const batch = engine.createBatch()
    foundRanges(batch, engine, MEMBERS)
    EntryStore.found(batch, MEMBERS, new Map())
    machine.apply(logIndex(1), [batch], () => {
      const system = new Group(
        {
          ...common,
          machine,
          send: (message) =>
            world.after(5, () => this.deaf.includes(message.to) || nodes.get(message.to)?.system.receive(message)),
          roleChanged: () => ranges.systemChanged(),
          replaced: unexpected,
        },
        EntryStore.open(engine, 1)!,
      )
      const ranges: RangeGroups = new RangeGroups({
        ...common,
        system,
        whereabouts: new Whereabouts(),
        send: (to, message) => world.after(5, () => nodes.get(to)?.ranges.receive(message, id)),
        awaited: () => new Set(),
        waitMs: () => 10_000,
        resign: unexpected,
        beginAnew: unexpected,
      })
      nodes.set(id, { system, ranges })
    })
  }

  leaderOf(range = rangeId(1)): NodeId | undefined {
    return IDS.find((id) => this.nodes.get(id)?.ranges.groupOf(range)?.logRole.kind === 'leader')
  }

  kill(id: NodeId): void {
    const { system, ranges } = this.nodes.get(id)!
    this.nodes.delete(id)
    for (const each of [system, ranges]) each.close()
    for (const other of this.nodes.values())
      for (const each of [other.system, other.ranges]) this.world.after(6, () => each.lost(id))
  }
}

/** The longest time, over all seeds, until others lead both ranges. */
async function longestMs(writeMs: number, act: (cluster: Cluster, leader: NodeId, other: NodeId) => void) {
  let longest = 0
  for (let seed = 1; seed <= SEEDS; seed++) {
    const cluster = new Cluster(seed)
    const { world } = cluster
    await world.run(() => false, 10_000)
    const [leader, began] = [cluster.leaderOf()!, world.now]
    expect(cluster.leaderOf(TABLES_RANGE)).toBe(leader)
    cluster.writeMs = writeMs
    world.after(0, () => act(cluster, leader, IDS.find((id) => id !== leader)!))
    const leaders = () => [cluster.leaderOf(), cluster.leaderOf(TABLES_RANGE)]
    await world.run(() => leaders().every((id) => id !== undefined && id !== leader), 60_000)
    longest = Math.max(longest, world.now - began)
  }
  return longest
}

describe.each([1, 250, 600])('where a write takes %i ms', (writeMs) => {
  test('the ranges follow a coordinator that hands over', async () => {
    const tookMs = await longestMs(writeMs, ({ nodes }, leader, other) => nodes.get(leader)!.system.transfer(other))
    expect(tookMs).toBeLessThan(500 + 8 * writeMs)
  })

  test('a dead coordinator is replaced', async () => {
    expect(await longestMs(writeMs, (cluster, leader) => cluster.kill(leader))).toBeLessThan(1500 + 8 * writeMs)
  })
})

test('a leader whose successor dies takes commits again at once', async () => {
  const cluster = new Cluster(1)
  const { world, nodes } = cluster
  await world.run(() => false, 10_000)
  const { system } = nodes.get(cluster.leaderOf()!)!
  const successor = IDS.find((id) => id !== system.leader)!
  const answers: (Error | undefined)[] = []
  world.after(0, () => system.transfer(successor))
  world.after(1, () => cluster.kill(successor))
  const batch = new WriteBatch()
  batch.putRaw('state', systemKey('any'), Buffer.from('value'))
  world.after(50, () => system.append(batch, (error) => answers.push(error)))
  await world.run(() => answers.length > 0, 500)
  expect(answers).toEqual([undefined])
})

test('a node whose folder no coordinator has checked votes in a range only after a while', async () => {
  const cluster = new Cluster(1)
  cluster.deaf = IDS
  await cluster.world.run(() => cluster.leaderOf(TABLES_RANGE) !== undefined, 60_000)
  expect(cluster.world.now).toBeGreaterThan(7000)
  expect(cluster.world.now).toBeLessThan(15_000)
})
