/**
 * A commit over several ranges in one step. Each range writes its versions at once, and beside them a note that says how to take them
 * back. It is committed when all have done so: there is no record, and nothing to resolve.
 *
 *     range 2    versions, note: round 17, next is 5  ┐
 *     range 5    versions, note: round 17, next is 6  ├─ side by side
 *     range 6    versions, note: round 17, next is 2  ┘
 *
 * Nobody reads those versions before the commit is answered. A round begins when the one before it is whole or taken back, so only
 * the newest can be neither. The next coordinator finds that out from the notes: they form a ring, or it has a gap. The gap stays, for
 * no log takes an entry from the leader before.
 */
import { forEachOperation, splitStored, WriteBatch } from '../engine/batch.ts'
import type { RangeId } from '../keys/brand.ts'
import type { Clock } from '../keys/clock.ts'
import { isAway, KvError } from '../range/errors.ts'
import type { Piece } from './pieces.ts'
import type { RangeService } from './service.ts'
import { all, isRefusal, isUnknown, type Services, untilThereIsRoom } from './two-phase.ts'

export class Rounds {
  readonly #services: Services
  readonly #clock: Clock
  #last = 0

  constructor(services: Services, clock: Clock) {
    this.#services = services
    this.#clock = clock
  }

  /**
   * One piece a range; what else than versions they write is not taken back. Rejects with what a log has refused when nothing is left
   * of it. After commit-unknown no further one may begin; after range-away, only when it is called off (absences.ts).
   */
  async commit(pieces: readonly Piece[], makesRoom: boolean): Promise<void> {
    const round = ++this.#last
    const services = pieces.map(({ range }) => this.#services.get(range.id)!)
    const results = await Promise.allSettled(
      pieces.map(({ range, batch }, place) => {
        const next = pieces[(place + 1) % pieces.length]!.range.id
        return services[place]!.writeNoted(range.epoch, batch, { round, next, undo: undoOf(batch) }, makesRoom)
      }),
    )
    const errors = results.flatMap((result) => (result.status === 'rejected' ? [result.reason as unknown] : []))
    if (errors.length === 0) return
    const undecided = errors.find((error) => !isRefusal(error)) ?? errors.find(isUnknown) ?? errors.find(isAway)
    if (undecided !== undefined) throw undecided
    await this.#takeBack(services.filter((_, place) => results[place]!.status === 'fulfilled')).catch(
      (error: unknown) => {
        throw isRefusal(error) ? new KvError({ kind: 'commit-unknown' }, (error as Error).message) : error
      },
    )
    throw errors[0]
  }

  /** Before the first round, with the logs of all ranges open: takes back what an earlier coordinator has written to some of them. */
  async finishLeftovers(): Promise<void> {
    const services = [...this.#services.values()]
    const found = await Promise.all(services.map((service) => service.note()))
    const notes = new Map(services.map(({ entry }, place) => [entry.id, found[place]]))
    // Afterwards: the notes are of one moment, at which this node was the coordinator of all ranges.
    await all(services.map((service) => service.confirm()))
    this.#last = services.reduce((last, { entry }) => Math.max(last, notes.get(entry.id)?.round ?? 0), 0)
    const tookPart = (id: RangeId): boolean => notes.get(id)?.round === this.#last
    // No range is merged away beside a round that is neither whole nor taken back.
    const isGap = (id: RangeId): boolean => notes.has(id) && !tookPart(id)
    const written = services.filter(({ entry }) => tookPart(entry.id))
    if (written.some(({ entry }) => isGap(notes.get(entry.id)!.next))) await this.#takeBack(written)
  }

  #takeBack(services: readonly RangeService[]): Promise<void> {
    return all(services.map((service) => untilThereIsRoom(this.#clock, () => service.takeBack(this.#last))))
  }
}

/** Removes the versions that the batch writes. */
export function undoOf(batch: WriteBatch): WriteBatch {
  const undo = new WriteBatch()
  forEachOperation(batch.serialize(), (operation) => {
    if (operation.kind !== 'put' || operation.family !== 0) return
    const { user, timestamp } = splitStored(operation.key)
    undo.purge(user, timestamp)
  })
  return undo
}
