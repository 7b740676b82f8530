/** Whom a promotion by force asks. Replicas say nothing to each other, so one that is silent may well be there. */
import { expect, test } from 'vitest'
import type { Group } from '../../replication/log/group.ts'
import { NO_MEMBERS } from '../../replication/raft/members.ts'
import type { Mesh } from '../../replication/transport/mesh.ts'
import { contactBytes } from '../../server/cluster/members/contact.ts'
import { type NodeMessage, Promotions } from '../../server/cluster/members/promotion.ts'
import { Roster, SILENCE_MS } from '../../server/cluster/members/roster.ts'
import type { Log } from '../../server/monitoring/log.ts'
import { type NodeId, nodeId } from '../../storage/keys/brand.ts'

const ALL = [1, 2, 3, 4, 5].map((id) => nodeId(id))
const members = { ...NO_MEMBERS, voters: new Set(ALL.slice(0, 3)), learners: new Set(ALL.slice(3)) }
const contacts = new Map(ALL.map((node) => [node, contactBytes({ name: `n${node}`, address: '', port: 0 })]))
contacts.set(nodeId(5), contactBytes({ name: 'reader', address: '', port: 0, isForReads: true }))

/** Forces the first of those that are left. `index`: where its log ends. */
function force(...left: readonly { id: number; index: number; isClosed?: true }[]) {
  const nodes = new Map<number, Promotions>()
  const spoken = new Set<number>()
  for (const { id, index, isClosed } of left) {
    const mesh = {
      silence: (node: NodeId) => (spoken.has(node) ? 0 : nodes.has(node) ? SILENCE_MS : undefined),
      send(to: NodeId, message: NodeMessage) {
        spoken.add(id)
        nodes.get(to)?.receive(message, nodeId(id))
      },
    } as unknown as Mesh
    const roster = new Roster(nodeId(id), mesh)
    roster.group = { members, contacts, isClosed, last: { term: 2, index } } as unknown as Group
    nodes.set(id, new Promotions({ roster, mesh, log: { warn() {} } as unknown as Log }))
  }
  return nodes.get(left[0]!.id)!.force(true)
}

test('a replica without a vote that has more', async () => {
  await expect(force({ id: 2, index: 5 }, { id: 4, index: 6 })).rejects.toThrow('"n4" has commits')
})

test('a voter with which a primary can be elected', async () => {
  await expect(force({ id: 2, index: 5 }, { id: 3, index: 5 })).rejects.toThrow('elect a primary by themselves')
})

test('a read replica is named where it has more, or may have', async () => {
  expect((await force({ id: 2, index: 5 })).loss).toContain('"reader" could not be asked')
  expect((await force({ id: 2, index: 5 }, { id: 5, index: 6 })).loss).toContain('"reader" has more')
  expect((await force({ id: 2, index: 5 }, { id: 5, index: 5 })).loss).not.toContain('reader')
})

test('a node whose disk is full stands in nobody’s way', async () => {
  const { loss } = await force({ id: 2, index: 5 }, { id: 1, index: 6, isClosed: true })
  expect(loss).toContain('No other node could be asked')
})
