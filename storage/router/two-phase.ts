/**
 * A commit that is too large for a round (rounds.ts), or changes the catalog too, whole or not at all. Its
 * coordinator keeps nothing: whoever comes after it finishes what it left.
 *
 *     anchor's range    prepare ─┐               ┌─ record: the commit ─┐               ┌─ forget
 *     the others                 └─▶ prepare … ──┘                      └─▶ resolve … ──┘
 *
 * The anchor is prepared before the others, so a piece whose anchor has neither ticket nor record was given up for good. The record
 * stays until every piece is resolved.
 */
import { EngineError } from '../engine/engine.ts'
import type { RangeId } from '../keys/brand.ts'
import type { Clock } from '../keys/clock.ts'
import { invariant } from '../keys/invariant.ts'
import { isAway, KvError } from '../range/errors.ts'
import type { Piece } from './pieces.ts'
import type { CommitId, Outcome, RangeService } from './service.ts'

/** Of a large commit, so much is on its way to the logs at a time. */
const IN_FLIGHT_BYTES = 4 << 20
/** How soon an entry is tried again for which there was no room. */
const RETRY_MS = 200

export type Services = ReadonlyMap<RangeId, RangeService>

interface Sent {
  readonly service: RangeService
  readonly piece: number
  readonly bytes: number
}

export class Coordinator {
  readonly #services: Services
  readonly #clock: Clock
  readonly #waitMs: () => number
  readonly #name: string
  #commits = 0
  /** Some prepared piece or record may be there that no running commit will take away. */
  hasLeftovers = true

  /** `waitMs`: for a range without a leader, where the outcome depends on it. */
  constructor(services: Services, clock: Clock, waitMs: () => number) {
    this.#waitMs = waitMs
    this.#services = services
    this.#clock = clock
    this.#name = [clock.random(), clock.random()].map((chance) => Math.floor(chance * 2 ** 48).toString(36)).join('')
  }

  /**
   * `applied` is called when all of it is committed and applied; it resolves when nothing is left of its way there. Rejects with
   * KvError commit-unknown, or with what certainly kept it from being committed.
   */
  async commit(pieces: Iterable<Piece>, makesRoom: boolean, applied: () => void): Promise<void> {
    const commit = `${this.#name}-${++this.#commits}`
    const sent: Sent[] = []
    try {
      await this.#prepare(commit, pieces, makesRoom, sent).catch((error: unknown) => {
        throw notCommitted(error)
      })
      if ((await this.#untilItIsBack(() => sent[0]!.service.record(commit, makesRoom))) === 'aborted')
        throw new KvError({ kind: 'not-leader', leader: undefined }, 'another coordinator has given this commit up')
    } catch (error) {
      if (!isUnknown(error)) await this.#tidy(() => this.#abort(commit, sent))
      throw error
    }
    try {
      await inTurns(sent.slice(1), ({ service, piece }) => this.#apply(service, commit, piece, makesRoom))
    } catch (error) {
      // It is committed, and the next coordinator will apply it. Until then nobody may see it, nor what comes behind it.
      throw new KvError({ kind: 'commit-unknown' }, (error as Error).message)
    }
    applied()
    await this.#tidy(() => sent[0]!.service.forget(commit))
  }

  async #prepare(commit: CommitId, pieces: Iterable<Piece>, makesRoom: boolean, sent: Sent[]): Promise<void> {
    const prepare = ({ range, batch, bytes }: Piece): Promise<void> => {
      const service = this.#services.get(range.id)!
      const piece = sent.push({ service, piece: sent.length, bytes }) - 1
      return service.prepare(range.epoch, { commit, piece, anchor: sent[0]!.service.entry.id }, batch, makesRoom)
    }
    const rest = pieces[Symbol.iterator]()
    await prepare(rest.next().value as Piece)
    await inTurns({ [Symbol.iterator]: () => rest }, prepare)
  }

  /** Nothing can take a commit back: on a full disk it takes from the reserve, and then waits for room. */
  #apply(service: RangeService, commit: CommitId, piece: number, makesRoom: boolean): Promise<void> {
    return untilThereIsRoom(this.#clock, (isAgain) =>
      this.#untilItIsBack(() => service.resolve(commit, piece, 'committed', makesRoom || isAgain)),
    )
  }

  /** `work` looks at what the range has before it writes. */
  async #untilItIsBack<T>(work: () => Promise<T>): Promise<T> {
    const began = this.#clock.now()
    for (let wasAway = false; ; wasAway = true) {
      try {
        return await work()
      } catch (error) {
        if (!isAway(error) && !(wasAway && isRefusal(error))) throw error
        // Whatever is refused now, the first attempt may be in the log.
        if (!isAway(error) || Math.abs(this.#clock.now() - began) >= this.#waitMs())
          throw new KvError({ kind: 'commit-unknown' }, (error as Error).message)
      }
    }
  }

  /** No record was written, and none will be. */
  #abort(commit: CommitId, sent: readonly Sent[]): Promise<void> {
    return inTurns(sent, ({ service, piece }) => service.resolve(commit, piece, 'aborted', true))
  }

  /** What no answer depends on. Where a log refuses it, `finishLeftovers` does it. */
  async #tidy(work: () => Promise<void>): Promise<void> {
    try {
      await work()
    } catch (error) {
      if (!isRefusal(error)) throw error
      this.hasLeftovers = true
    }
  }

  /**
   * Applies what any coordinator has committed and not resolved, and gives up what it has only prepared. Gives the ranges that keep a
   * piece because its anchor is `away`.
   */
  async finishLeftovers(away: ReadonlySet<RangeId> = new Set()): Promise<ReadonlySet<RangeId>> {
    const services = [...this.#services.values()].filter(({ entry }) => !away.has(entry.id))
    const unfinished = new Set<RangeId>()
    // Records first: all pieces of those commits were prepared by then, and are found below unless they are resolved.
    const records = await Promise.all(services.map((service) => service.records()))
    const prepared = await Promise.all(services.map((service) => service.prepared()))
    const outcomes = new Map<CommitId, Outcome>()
    for (const [place, service] of services.entries())
      for (const { commit, piece, anchor } of prepared[place]!) {
        if (away.has(anchor)) {
          unfinished.add(service.entry.id)
          continue
        }
        const outcome = outcomes.get(commit) ?? (await this.#decide(commit, anchor))
        outcomes.set(commit, outcome)
        await service.resolve(commit, piece, outcome, true)
      }
    // Those that are away may have pieces of these commits.
    if (away.size > 0) return unfinished
    await all(services.flatMap((service, place) => records[place]!.map((commit) => service.forget(commit))))
    this.hasLeftovers = false
    return unfinished
  }

  #decide(commit: CommitId, anchor: RangeId): Promise<Outcome> {
    const service = this.#services.get(anchor)
    invariant(service !== undefined, `range ${anchor} was merged away while it was the anchor of commit ${commit}`)
    return service.decide(commit)
  }
}

/** What a log may answer; any other error is a bug. */
export const isRefusal = (error: unknown): boolean => error instanceof KvError || error instanceof EngineError

export const isUnknown = (error: unknown): boolean => error instanceof KvError && error.reason.kind === 'commit-unknown'

/** Whatever became of the entry that failed so, it commits nothing. */
export const notCommitted = (error: unknown): unknown =>
  isUnknown(error) ? new KvError({ kind: 'not-leader', leader: undefined }, 'this node stopped leading') : error

const lacksRoom = (error: unknown): boolean =>
  error instanceof EngineError && (error.reason === 'disk-full' || error.reason === 'too-many-files')

export async function untilThereIsRoom(clock: Clock, write: (isAgain: boolean) => Promise<void>): Promise<void> {
  for (let tries = 0; ; tries++) {
    try {
      return await write(tries > 0)
    } catch (error) {
      if (!lacksRoom(error)) throw error
      await new Promise<void>((resolve) => clock.after(Math.min(tries, 1) * RETRY_MS, resolve))
    }
  }
}

/** As Promise.all, but nothing is under way any more when it rejects. */
export async function all(promises: readonly Promise<void>[]): Promise<void> {
  for (const result of await Promise.allSettled(promises)) if (result.status === 'rejected') throw result.reason
}

/** Side by side, IN_FLIGHT_BYTES at a time. */
async function inTurns<T extends { readonly bytes: number }>(
  items: Iterable<T>,
  work: (item: T) => Promise<void>,
): Promise<void> {
  const running: Promise<void>[] = []
  let bytes = 0
  for (const item of items) {
    running.push(work(item))
    bytes += item.bytes
    if (bytes < IN_FLIGHT_BYTES) continue
    await all(running.splice(0))
    bytes = 0
  }
  await all(running)
}
