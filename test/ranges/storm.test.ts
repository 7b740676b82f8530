/** Storms over a store that is cut, each told by its seed. More: `RANGE_SEEDS=5000 npm test -- test/ranges/storm`. */
import { afterEach, expect, test, vi } from 'vitest'
import { WriteBatch } from '../../storage/engine/batch.ts'
import { SYSTEM_RANGE } from '../../storage/router/directory.ts'
import { Rounds } from '../../storage/router/rounds.ts'
import { RangeService } from '../../storage/router/service.ts'
import { Coordinator } from '../../storage/router/two-phase.ts'
import { LIMIT_MS } from '../support/cluster.ts'
import { storm } from './storm.ts'

const SEEDS = Number(process.env.RANGE_SEEDS ?? 40)

afterEach(() => void vi.restoreAllMocks())

test(
  `${SEEDS} storms: every snapshot is one moment, every transaction whole, and nothing acknowledged is lost`,
  async () => {
    let acknowledged = 0
    let reshapes = 0
    for (let seed = 1; seed <= SEEDS; seed++) {
      const course = await storm(seed, [0, 100, 80, 100][seed % 4])
      expect(course.broken, `seed ${seed}`).toEqual([])
      acknowledged += course.acknowledged
      reshapes += course.reshapes
    }
    // Otherwise the storms were so bad that nothing was tried.
    expect(acknowledged).toBeGreaterThan(SEEDS * 20)
    expect(reshapes).toBeGreaterThan(SEEDS * 5)
  },
  LIMIT_MS,
)

test('the same seed gives the same storm', async () => {
  expect(await storm(7)).toEqual(await storm(7))
})

const { record, resolve, prepare, note, writeNoted } = RangeService.prototype
const { commit } = Rounds.prototype
const ignore = (): void => {}

const MISTAKES: Record<string, () => void> = {
  "a dead coordinator's pieces are left as they are": () =>
    vi.spyOn(Coordinator.prototype, 'finishLeftovers').mockResolvedValue(new Set()),
  'whatever is found prepared is given up': () =>
    vi.spyOn(RangeService.prototype, 'decide').mockResolvedValue('aborted'),
  'whatever is found prepared is applied': () =>
    vi.spyOn(RangeService.prototype, 'decide').mockResolvedValue('committed'),
  'a record goes before its pieces are resolved': () =>
    vi.spyOn(RangeService.prototype, 'record').mockImplementation(async function (this: RangeService, ...args) {
      const outcome = await record.apply(this, args)
      this.forget(args[0]).catch(ignore)
      return outcome
    }),
  'the record does not wait for the other pieces': () =>
    vi.spyOn(RangeService.prototype, 'prepare').mockImplementation(async function (this: RangeService, ...args) {
      const prepared = prepare.apply(this, args)
      await (args[1].piece === 0 ? prepared : void prepared.catch(ignore))
    }),
  'a commit is visible before it is resolved': () =>
    vi.spyOn(RangeService.prototype, 'resolve').mockImplementation(async function (this: RangeService, ...args) {
      resolve.apply(this, args).catch(ignore)
    }),
}

const MISTAKES_OF_ROUNDS: typeof MISTAKES = {
  'a round that some ranges lack is left as it is': () =>
    vi.spyOn(RangeService.prototype, 'takeBack').mockResolvedValue(),
  'the last round is taken back though it is whole': () =>
    vi.spyOn(RangeService.prototype, 'note').mockImplementation(async function (this: RangeService) {
      const found = await note.call(this)
      return found && { ...found, next: SYSTEM_RANGE }
    }),
  'a round does not wait for all its ranges': () =>
    vi.spyOn(RangeService.prototype, 'writeNoted').mockImplementation(async function (this: RangeService, ...args) {
      const written = writeNoted.apply(this, args)
      await (args[2].next > this.entry.id ? written : void written.catch(ignore))
    }),
  'a round stands without its state': () =>
    vi.spyOn(Rounds.prototype, 'commit').mockImplementation(function (this: Rounds, pieces, makesRoom) {
      const without = pieces.map((piece) =>
        piece.range.id === SYSTEM_RANGE ? { ...piece, batch: new WriteBatch() } : piece,
      )
      return commit.call(this, without, makesRoom)
    }),
}

test.each([
  ...Object.entries(MISTAKES).map(([name, plant]) => [name, plant, 0] as const),
  ...Object.entries(MISTAKES_OF_ROUNDS).map(([name, plant]) => [name, plant, 100] as const),
])(
  'a storm finds it when %s',
  async (_, plant, roundsPercent) => {
    plant()
    for (let seed = 1; seed <= 2000; seed++) {
      const { broken } = await storm(seed, roundsPercent)
      // Of what clients see, not of what lies about.
      if (broken.some((what) => what !== 'something is left of a commit')) return
    }
    expect.fail('2,000 storms have not found it')
  },
  LIMIT_MS,
)
