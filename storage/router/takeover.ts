/**
 * What a new coordinator does before the first commit: it pays debts (absences.ts), takes back a round that some ranges lack
 * (rounds.ts), and finishes commits in two phases (two-phase.ts).
 *
 * Ranges that do not answer must not keep it from serving the others. What cannot be decided without them is written down as a doubt:
 * the silent ranges, and those that share the last round with them. Those are neither read nor written until all of them answer.
 *
 *     /range/doubts    in the column family `state`: JSON
 */
import { WriteBatch } from '../engine/batch.ts'
import type { Engine } from '../engine/engine.ts'
import type { RangeId } from '../keys/brand.ts'
import { rangeKey } from '../keys/map.ts'
import { rangeAway } from '../range/errors.ts'
import type { Absences } from './absences.ts'
import { SYSTEM_RANGE } from './directory.ts'
import type { Rounds } from './rounds.ts'
import type { RangeService } from './service.ts'
import type { Coordinator, Services } from './two-phase.ts'

const DOUBTS = rangeKey('doubts')
/** Silent ranges may have had later rounds among themselves: the numbers of new ones leave room for so many. */
const UNSEEN_ROUNDS = 2 ** 32

interface Doubt {
  readonly ranges: readonly RangeId[]
  /** Earlier rounds are whole, or taken back. */
  readonly from: number
  /** The ranges that went on. None has a part in a round that is in doubt, but the system range in that of `from`, where it says so. */
  readonly others: readonly RangeId[]
  readonly hasSystem: boolean
}
interface Doubts {
  readonly open: readonly Doubt[]
  /** Rounds are counted from here, at least. */
  readonly lastRound: number
}

export interface TakeoverParts {
  readonly engine: Engine
  readonly services: Services
  readonly absences: Absences
  readonly rounds: Rounds
  readonly coordinator: Coordinator
}

export class Takeover {
  readonly #parts: TakeoverParts
  #doubts: Doubts
  /** Those in doubt, and those with a prepared piece whose anchor is. */
  #held: readonly RangeId[] = []

  constructor(parts: TakeoverParts) {
    this.#parts = parts
    const stored = parts.engine.getRaw('state', DOUBTS)
    this.#doubts = stored === undefined ? { open: [], lastRound: 0 } : (JSON.parse(stored.toString()) as Doubts)
  }

  get isDone(): boolean {
    return this.#held.length === 0
  }

  /** With the logs of all ranges open, as far as they have answered. */
  async begin(): Promise<void> {
    const { engine, services, absences, rounds } = this.#parts
    const answering = new Set([...services].filter(([, { log }]) => log.far?.position.index !== 0).map(([id]) => id))
    await this.#settle(answering)
    const undoubted = [...services.keys()].filter((id) => !this.#doubted.includes(id))
    const silent = undoubted.filter((id) => !answering.has(id))
    const present = undoubted.filter((id) => answering.has(id))
    // A coordinator of an older release would know nothing of doubts.
    if (silent.length > 0 && this.#system.log.coordinating?.takesPlaces() !== true) throw rangeAway(silent[0]!)
    await absences.payDebts(engine, present)
    const { round, written, nexts } = await rounds.newestOf(present)
    const isBroken = nexts.some((id) => present.includes(id) && !written.includes(id))
    // A range in doubt has taken no round since it came to be so: one that it shares with others was whole before.
    const isWhole =
      !isBroken && (!nexts.some((id) => silent.includes(id)) || nexts.some((id) => this.#doubted.includes(id)))
    // Before the doubt is written, which would make the round look whole to the next coordinator.
    if (isBroken) await rounds.takeBack(round, written)
    if (silent.length > 0) {
      const ranges = [...silent, ...(isBroken || isWhole ? [] : written.filter((id) => id !== SYSTEM_RANGE))]
      const others = present.filter((id) => !ranges.includes(id))
      const doubt = {
        ranges,
        from: isWhole ? round + 1 : round,
        others,
        hasSystem: !isBroken && !isWhole && written.includes(SYSTEM_RANGE),
      }
      const lastRound = Math.max(round, this.#doubts.lastRound) + UNSEEN_ROUNDS
      await this.#write({ open: [...this.#doubts.open, doubt], lastRound })
    }
    rounds.countFrom(Math.max(round, this.#doubts.lastRound))
    await this.#finishPieces([...services.keys()])
  }

  /** Beside commits. Gives what is to be done in turn with them, when ranges have come back. */
  async look(): Promise<(() => Promise<void>) | undefined> {
    const asked = this.#held
    const answers = await Promise.allSettled(asked.map((id) => this.#serviceOf(id).confirm()))
    const answering = new Set(asked.filter((_, place) => answers[place]!.status === 'fulfilled'))
    const { open } = this.#doubts
    const isStuck =
      open.length === 0
        ? answering.size < asked.length
        : !open.some(({ ranges }) => ranges.every((id) => answering.has(id)))
    if (isStuck) return undefined
    return async () => {
      await this.#settle(answering)
      await this.#finishPieces(this.#held)
    }
  }

  /** The doubts whose ranges all answer. */
  async #settle(answering: ReadonlySet<RangeId>): Promise<void> {
    const { engine, absences, rounds } = this.#parts
    for (const doubt of this.#doubts.open.filter(({ ranges }) => ranges.every((id) => answering.has(id)))) {
      const { ranges, from, others, hasSystem } = doubt
      await absences.payDebts(engine, ranges)
      const { round, written, nexts } = await rounds.newestOf(ranges)
      const lacksIt = (id: RangeId): boolean =>
        ranges.includes(id)
          ? !written.includes(id)
          : others.includes(id) && !(id === SYSTEM_RANGE && hasSystem && round === from)
      if (round >= from && nexts.some(lacksIt)) await rounds.takeBack(round, written)
      await this.#write({ ...this.#doubts, open: this.#doubts.open.filter((each) => each !== doubt) })
    }
  }

  /** Of `candidates`, those stay held that cannot be finished. */
  async #finishPieces(candidates: readonly RangeId[]): Promise<void> {
    const { absences, coordinator } = this.#parts
    const absent = [...absences.ranges].filter((id) => !this.#held.includes(id))
    const unfinished = await coordinator.finishLeftovers(new Set([...this.#doubted, ...absent]))
    const held = candidates.filter((id) => this.#doubted.includes(id) || unfinished.has(id))
    for (const id of this.#held) if (!held.includes(id)) absences.release(id)
    for (const id of held) absences.hold(id)
    this.#held = held
  }

  async #write(doubts: Doubts): Promise<void> {
    const batch = new WriteBatch()
    batch.putRaw('state', DOUBTS, Buffer.from(JSON.stringify(doubts)))
    await this.#system.append(batch, true)
    this.#doubts = doubts
  }

  get #doubted(): readonly RangeId[] {
    return this.#doubts.open.flatMap(({ ranges }) => ranges)
  }
  get #system(): RangeService {
    return this.#serviceOf(SYSTEM_RANGE)
  }
  #serviceOf(id: RangeId): RangeService {
    return this.#parts.services.get(id)!
  }
}
