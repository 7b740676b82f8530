/** What the balancer asks of the directory, shown three nodes, what dropped tables have left on one of them, and a range that all hold. */
import { expect, test, vi } from 'vitest'
import { USUAL_WISH } from '../../replication/placement/picture.ts'
import { PLACES_VERSION } from '../../replication/transport/version.ts'
import { Balancer, type BalancerOptions } from '../../server/cluster/placement/balancer.ts'
import { Jobs } from '../../server/cluster/placement/jobs.ts'
import type { Log } from '../../server/monitoring/log.ts'

const ALL = [1, 2, 3]
const RANGES = [...' abcdefgm'].map((from, at, starts) => ({
  id: at + 1,
  from,
  to: starts[at + 1] ?? 'z',
  placement: from === ' ' || from === 'm' ? undefined : { holders: [3], leader: 3, settledAt: 1 },
}))

/** The first wish that it stores for that range. */
function firstWish(
  wanted: number,
  isBalancing: boolean,
  draining: readonly number[],
  halfJoined: readonly number[] = [],
  act = (balancer: Balancer): unknown => balancer.look(),
): Promise<unknown> {
  const log = { info: vi.fn(), warn: vi.fn(), error: vi.fn() } as unknown as Log
  const never = new Promise(() => {})
  return new Promise((resolve) => {
    const place = (range: number, { holders }: { holders: number[] }) => {
      if (range === wanted) resolve(holders)
      return never
    }
    const roster = {
      self: 1,
      version: PLACES_VERSION,
      agreement: { draining },
      group: { members: { voters: new Set(ALL), outgoing: new Set(), learners: new Set(halfJoined) } },
      contacts: () => new Map([...ALL, ...halfJoined].map((node) => [node, { name: `node${node}` }])),
      nameOf: (node: number) => `node${node}`,
      absentMs: () => 0,
      isReady: (node: number) => ALL.includes(node),
      placeOf: ({ placement }: (typeof RANGES)[number]) => ({
        leader: placement?.leader ?? 1,
        members: placement?.holders ?? ALL,
        isSettled: true,
      }),
    }
    const limits = { rangeBytes: 1 << 20, rangeWrites: 1000, ranges: 100 }
    const balancer = new Balancer({
      roster,
      log,
      jobs: new Jobs(log),
      membership: {
        switchover: () => Promise.reject(new Error('it has not caught up')),
        successorAmong: ([first]: number[]) => first,
      },
      survey: { bytes: async (_: number, spans: unknown[]) => spans.map(() => 0) },
      kv: { cuts: { ranges: () => RANGES, place, merge: () => never } },
      database: { extents: () => [{ from: 'n', to: 'o', name: 'kept', wish: USUAL_WISH, scans: () => 0 }] },
      settings: () => ({ isBalancing, limits, deadMs: 1000, youngMs: 0, replicas: 3 }),
      isOpen: () => true,
      written() {},
    } as unknown as BalancerOptions)
    balancer.look()
    setImmediate(() => act(balancer))
  })
}

test('an empty range comes to the one that all hold, not that one to its single node', async () => {
  // Its repair is put off: the other nodes are busy copying the six before it.
  expect(await firstWish(8, true, [])).toEqual(ALL)
})

test('ranges are repaired while the coordinator fails to hand over', async () => {
  expect(await firstWish(2, false, [1])).toEqual([3, 2])
})

test('a node whose first copy was broken off is given no range', async () => {
  const move = { kind: 'move', holders: [...ALL, 4], leader: 2, reason: '', isByHand: true } as never
  const byHand = (balancer: Balancer) => balancer.move(balancer.picture().ranges.at(-1)!, move)
  expect(await firstWish(9, false, [], [4], byHand)).toEqual(ALL)
})
