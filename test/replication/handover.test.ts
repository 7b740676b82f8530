/** Of two nodes, the one that takes over waits for the other from its first commit, whatever was being agreed just before. */

import { expect, onTestFinished, test, vi } from 'vitest'
import { Membership, type MembershipOptions } from '../../server/cluster/members/membership.ts'
import { type Agreement, FIRST_AGREEMENT, readAgreement } from '../../server/cluster/members/policy.ts'
import { Roster } from '../../server/cluster/members/roster.ts'

/** Node 1 leads and has the only vote. As in Raft, a change takes a moment, and one that is proposed meanwhile is dropped. */
function twoNodes(inStep: number[], options = {}) {
  const members = { voters: new Set([1]), outgoing: new Set(), learners: new Set([2]) }
  const group = {
    members,
    leader: 1,
    logRole: { kind: 'leader' },
    last: { index: 0 },
    applied: 0,
    isChangingMembers: false,
    lagBytes: () => 0,
    progress: () => new Map([[2, { match: group.applied }]]),
    changeMembers(_: unknown, data: Uint8Array) {
      group.last.index++
      if (group.isChangingMembers) return
      group.isChangingMembers = true
      setTimeout(() => {
        if (data.length > 0) roster.agreement = readAgreement(data)
        else group.leader = 2
        group.applied = group.last.index
        group.isChangingMembers = false
      })
    },
  }
  const agreement: Agreement = { ...FIRST_AGREEMENT, inStep }
  const roster = { self: 1, agreement, members, holders: members, group, hasCaughtUp: () => true, nameOf: String }
  const membership = new Membership({
    roster,
    mesh: { silence: () => 0 },
    log: { info() {} },
    kv: () => ({ handOver: (transfer: (drained: Promise<void>) => unknown) => transfer(Promise.resolve()) }),
    isReplica: () => false,
    syncTimeoutMs: () => 60_000,
    clusterTimeoutMs: () => 60_000,
    ...options,
  } as unknown as MembershipOptions)
  return { roster, membership }
}

test.each([
  ['the primary is taking itself off the list', [1, 2]],
  ['the replica is being put on it', []],
])('a switchover while %s', async (_, inStep) => {
  const { roster, membership } = twoNodes(inStep)
  membership.look()
  await membership.switchover(undefined)
  expect(roster.group.leader).toBe(2)
  expect(roster.agreement.inStep).toContain(1)
})

test('a policy is not taken for set while another is on its way', async () => {
  const { roster, membership } = twoNodes([2])
  await Promise.all([membership.agree({ replication: 'async' }), membership.agree({ replication: 'semi-sync' })])
  expect(roster.agreement.replication).toBe('semi-sync')
})

test('a replica is waited for as long as it was told, though the timeout is lowered when it hears no more', () => {
  vi.useFakeTimers()
  onTestFinished(() => void vi.useRealTimers())
  let [timeoutMs, silence] = [60_000, 0]
  const { roster, membership } = twoNodes([2], { syncTimeoutMs: () => timeoutMs, mesh: { silence: () => silence } })
  membership.look()
  const told = membership.awaitedUntil(2 as never)!
  ;[timeoutMs, silence] = [100, 60_000]
  const loweredAt = Date.now()
  while (roster.agreement.inStep.includes(2 as never)) {
    membership.awaitedUntil(2 as never)
    membership.look()
    vi.advanceTimersByTime(500)
  }
  expect(Date.now()).toBeGreaterThanOrEqual(told)
  expect(Date.now() - loweredAt).toBeLessThan(5000)
})

test.each([
  [50, true],
  [5000, false],
  [undefined, false],
])('as a period of Raft begins, a replica last heard %s ms ago can take over: %s', (silence, can) => {
  const progress = new Map([[2, { match: 9, isActive: false, wasActive: true }]])
  const roster = new Roster(1 as never, { silence: () => silence } as never)
  roster.group = { progress: () => progress, lagBytes: () => 0 } as never
  expect(roster.hasCaughtUp(2 as never)).toBe(can)
})
