/** Storms over the real log, ranges and transactions, each told by its seed. More: `node test/sim/storms.ts 100000`. */
import { expect, test } from 'vitest'
import { LIMIT_MS } from '../support/cluster.ts'
import { rounds } from '../support/rounds.ts'
import { type Mistake, storm } from './storm.ts'

const SEEDS = rounds(60, 300)

test(
  `${SEEDS} storms: registers stay linearizable, and the nodes serve again`,
  async () => {
    let answered = 0
    for (let seed = 1; seed <= SEEDS; seed++) {
      const course = await storm(seed)
      expect(course.wrong, `seed ${seed}`).toBeUndefined()
      answered += course.answered
    }
    // Otherwise the storms were so bad that nothing was tried.
    expect(answered).toBeGreaterThan(SEEDS * 50)
  },
  LIMIT_MS,
)

test('the same seed gives the same storm', async () => {
  expect(await storm(7)).toEqual(await storm(7))
})

test.each<Mistake>(['a disk that forgets what it has synced', 'reads that nobody confirms', 'a vote that is not kept'])(
  'a storm finds %s',
  { tags: 'slow', timeout: LIMIT_MS },
  async (mistake) => {
    for (let seed = 1; seed <= 2000; seed++) {
      const wrong = await storm(seed, mistake).then(
        (course) => course.wrong,
        (error: Error) => error.message, // the product's own assertions
      )
      if (wrong !== undefined) return
    }
    expect.fail('2,000 storms have not found it')
  },
)
