/** Storms over three nodes with a Raft group for each range. More: `RANGE_SEEDS=2000 npm test -- test/ranges/cluster-storm`. */
import { afterEach, expect, test, vi } from 'vitest'
import type { Group } from '../../replication/log/group.ts'
import { RangeGroups } from '../../replication/log/range-groups.ts'
import { LIMIT_MS } from '../support/cluster.ts'
import { clusterStorm } from './cluster-storm.ts'

const SEEDS = Number(process.env.RANGE_SEEDS ?? 5)

afterEach(() => void vi.restoreAllMocks())

test(
  `${SEEDS} storms: clients see one store, and in the end all nodes have the same`,
  async () => {
    let acknowledged = 0
    let reshapes = 0
    for (let seed = 1; seed <= SEEDS; seed++) {
      const course = await clusterStorm(seed)
      expect(course.broken, `seed ${seed}`).toEqual([])
      acknowledged += course.acknowledged
      reshapes += course.reshapes
    }
    // Otherwise the storms were so bad that nothing was tried.
    expect(acknowledged).toBeGreaterThan(SEEDS * 15)
    expect(reshapes).toBeGreaterThan(SEEDS * 3)
  },
  LIMIT_MS,
)

test('a late answer to an earlier term costs no copy of the store', async () => {
  expect((await clusterStorm(19)).broken).toEqual([])
})

test('the same seed gives the same storm', async () => {
  expect(await clusterStorm(7)).toEqual(await clusterStorm(7))
})

test(
  'a storm finds it when a new range does not wait for those that had its keys',
  async () => {
    const { groupOf } = RangeGroups.prototype
    const get = (group: Group, name: keyof Group) => {
      const found = name === 'applied' ? Number.POSITIVE_INFINITY : group[name]
      return typeof found === 'function' ? found.bind(group) : found
    }
    vi.spyOn(RangeGroups.prototype, 'groupOf').mockImplementation(function (this: RangeGroups, id) {
      const group = groupOf.call(this, id)
      return group && new Proxy(group, { get })
    })
    for (let seed = 1; seed <= 300; seed++) if ((await clusterStorm(seed)).broken.includes('the nodes differ')) return
    expect.fail('300 storms have not found it')
  },
  LIMIT_MS,
)
