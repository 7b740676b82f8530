/** A coordinator that hands over does not insist on a node that fails to take over. */
import { expect, test } from 'vitest'
import { Membership, type MembershipOptions } from '../../server/cluster/members/membership.ts'
import { FIRST_AGREEMENT } from '../../server/cluster/members/policy.ts'

test('each node is asked before any is asked again', async () => {
  const asked: number[] = []
  const members = { voters: new Set([1, 2, 3]), outgoing: new Set(), learners: new Set() }
  const group = { members, leader: 1, transfer: (node: number) => asked.push(node) }
  const roster = {
    self: 1,
    agreement: FIRST_AGREEMENT,
    holders: members,
    group,
    hasCaughtUp: () => true,
    nameOf: String,
  }
  const kv = () => ({ handOver: (transfer: (drained: Promise<void>) => unknown) => transfer(Promise.resolve()) })
  const options = { kv, roster, isReplica: () => false, clusterTimeoutMs: () => 0 }
  const membership = new Membership(options as unknown as MembershipOptions)
  for (let tries = 0; tries < 4; tries++)
    await expect(membership.switchover(undefined)).rejects.toThrow('did not take over')
  expect(asked).toEqual([2, 3, 2, 3])
})
