/** Storms over three and five nodes with a Raft group for each range. More: `RANGE_SEEDS=2000 npm test -- test/ranges/cluster-storm`. */
import { afterEach, expect, test, vi } from 'vitest'
import { Replica } from '../../replication/ranges/replica.ts'
import { Absences } from '../../storage/router/absences.ts'
import { Whereabouts } from '../../storage/router/whereabouts.ts'
import { LIMIT_MS } from '../support/cluster.ts'
import { clusterStorm } from './cluster-storm.ts'

const SEEDS = Number(process.env.RANGE_SEEDS ?? 8)

afterEach(() => void vi.restoreAllMocks())

test(
  `${SEEDS} storms: clients see one store, and in the end a range's holders have the same`,
  async () => {
    let acknowledged = 0
    let reshapes = 0
    let moves = 0
    for (let seed = 1; seed <= SEEDS; seed++) {
      const course = await clusterStorm(seed)
      expect(course.broken, `seed ${seed}`).toEqual([])
      acknowledged += course.acknowledged
      reshapes += course.reshapes
      moves += course.moves
    }
    // Otherwise the storms were so bad that nothing was tried.
    expect(acknowledged).toBeGreaterThan(SEEDS * 15)
    expect(reshapes).toBeGreaterThan(SEEDS * 3)
    expect(moves).toBeGreaterThan(SEEDS)
  },
  LIMIT_MS,
)

test('a late answer to an earlier term costs no copy of the store', async () => {
  expect((await clusterStorm(19)).broken).toEqual([])
})

test('the same seed gives the same storm', async () => {
  expect(await clusterStorm(7)).toEqual(await clusterStorm(7))
})

const PLANTED: Record<string, () => void> = {
  'a new range does not wait for those that had its keys'() {
    const { open } = Replica.prototype
    vi.spyOn(Replica.prototype, 'open').mockImplementation(function (this: Replica) {
      if (this.rows === 'waiting') this.becomeWhole()
      return open.call(this)
    })
  },
  'a commit for a range without a leader is refused, and not called off'() {
    vi.spyOn(Absences.prototype, 'callOff').mockResolvedValue()
  },
  'any copy is read, however far it is'() {
    const { setNeeded } = Whereabouts.prototype
    vi.spyOn(Whereabouts.prototype, 'setNeeded').mockImplementation(function (this: Whereabouts, id, _index, upTo) {
      setNeeded.call(this, id, 1, upTo)
    })
  },
}

test.each(Object.keys(PLANTED))('a storm finds it when %s', { tags: 'slow', timeout: LIMIT_MS }, async (name) => {
  PLANTED[name]!()
  for (let seed = 2; seed <= 300; seed += 2) if ((await clusterStorm(seed)).broken.length > 0) return
  expect.fail('150 storms have not found it')
})
