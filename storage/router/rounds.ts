/**
 * A commit over several ranges in one step. Each range writes its versions at once, and beside them a note that says how to take them
 * back. It is committed when all have done so: there is no record, and nothing to resolve.
 *
 *     range 2    versions, note: round 17, next is 5  ┐
 *     range 5    versions, note: round 17, next is 6  ├─ side by side
 *     range 6    versions, note: round 17, next is 2  ┘
 *
 * Nobody reads those versions before the commit is answered. A round begins when the one before it is whole or taken back, so only
 * the newest can be neither. The next coordinator finds that out from the notes: they form a ring, or it has a gap (takeover.ts). The gap
 * stays, for no log takes an entry from the coordinator before. No range is merged away beside a round that is neither.
 */
import { forEachOperation, splitStored, WriteBatch } from '../engine/batch.ts'
import type { RangeId } from '../keys/brand.ts'
import type { Clock } from '../keys/clock.ts'
import { isAway, KvError } from '../range/errors.ts'
import type { Piece } from './pieces.ts'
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
    const written = pieces.filter((_, place) => results[place]!.status === 'fulfilled').map(({ range }) => range.id)
    await this.takeBack(round, written).catch((error: unknown) => {
      throw isRefusal(error) ? new KvError({ kind: 'commit-unknown' }, (error as Error).message) : error
    })
    throw errors[0]
  }

  /** The newest round that any of these ranges has written: who has, and whom their notes name as the next. */
  async newestOf(ranges: readonly RangeId[]): Promise<{ round: number; written: RangeId[]; nexts: RangeId[] }> {
    const services = ranges.map((id) => this.#services.get(id)!)
    const notes = await Promise.all(services.map((service) => service.note()))
    // Afterwards: the notes are of one moment, at which this node was the coordinator of them all.
    await all(services.map((service) => service.confirm()))
    const round = notes.reduce((last, note) => Math.max(last, note?.round ?? 0), 0)
    const written = ranges.filter((_, place) => notes[place]?.round === round)
    return { round, written, nexts: notes.flatMap((note) => (note?.round === round ? [note.next] : [])) }
  }

  /** Before the first round. */
  countFrom(last: number): void {
    this.#last = last
  }

  takeBack(round: number, ranges: readonly RangeId[]): Promise<void> {
    return all(ranges.map((id) => untilThereIsRoom(this.#clock, () => this.#services.get(id)!.takeBack(round))))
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
