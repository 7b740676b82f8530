/**
 * Ranges that have no leader, so that the others can go on. A commit that was on its way to one is called off: a debt in the system
 * range says which versions each of its ranges has to remove. A range takes no commit until it has answered again and paid, and
 * meanwhile its readers see nothing as new as those versions.
 *
 *     /range/debt/<range>    in the column family `state`: a serialized batch
 */
import { forEachOperation, splitStored, WriteBatch } from '../engine/batch.ts'
import type { Engine } from '../engine/engine.ts'
import { type RangeId, type Timestamp, timestamp } from '../keys/brand.ts'
import type { Clock } from '../keys/clock.ts'
import { rangeKey } from '../keys/map.ts'
import { isAway, rangeAway } from '../range/errors.ts'
import { SYSTEM_RANGE } from './directory.ts'
import type { Piece } from './pieces.ts'
import { undoOf } from './rounds.ts'
import { all, isRefusal, type Services } from './two-phase.ts'

const debtKeyOf = (range: RangeId) => rangeKey(`debt/${range}`)

export class Absences {
  readonly #services: Services
  readonly #clock: Clock
  readonly #failed: (error: unknown) => void
  readonly #away = new Set<RangeId>()
  /** Each is called whenever a range is back, until it says that it is done. */
  readonly #waiters = new Set<() => boolean>()
  #closedBy: Error | undefined

  /** `failed`: a debt could not be paid, for another reason than its range's absence. */
  constructor(services: Services, clock: Clock, failed: (error: unknown) => void) {
    this.#services = services
    this.#clock = clock
    this.#failed = failed
  }

  get ranges(): ReadonlySet<RangeId> {
    return this.#away
  }

  /** What earlier coordinators have called off. */
  payDebts(engine: Engine, ranges: readonly RangeId[]): Promise<void> {
    const pay = async (id: RangeId): Promise<void> => {
      const debt = engine.getRaw('state', debtKeyOf(id))
      if (debt !== undefined) await this.#pay(id, WriteBatch.from(debt))
    }
    return all(ranges.map(pay))
  }

  /** It is neither read nor written until it is released. */
  hold(id: RangeId): void {
    this.#away.add(id)
    this.#services.get(id)!.log.far!.hide(true)
  }
  release(id: RangeId): void {
    this.#services.get(id)!.log.far!.hide(false)
    this.#away.delete(id)
    this.#tellWaiters()
  }

  /** Whatever became of these pieces, none of their versions will be seen. Rejects when that could not be agreed. */
  async callOff(pieces: readonly Piece[]): Promise<void> {
    const debts = pieces
      .map(({ range, batch }) => ({ id: range.id, undo: undoOf(batch) }))
      .filter(({ undo }) => undo.count > 0)
    if (debts.length === 0) return
    const batch = new WriteBatch()
    for (const { id, undo } of debts) batch.putRaw('state', debtKeyOf(id), undo.serialize())
    await this.#services.get(SYSTEM_RANGE)!.append(batch, true)
    for (const { id, undo } of debts) {
      this.#services.get(id)!.log.far?.showUpTo(before(undo))
      this.add(id, undo)
    }
  }

  /** It is away until it has answered. */
  add(id: RangeId, debt?: WriteBatch): void {
    if (this.#away.has(id)) return
    this.#away.add(id)
    const payWhenBack = (): Promise<void> =>
      this.#pay(id, debt).catch((error: unknown) => {
        if (!isAway(error) || this.#closedBy !== undefined) throw error
        return payWhenBack()
      })
    payWhenBack().then(
      () => {
        this.#away.delete(id)
        this.#tellWaiters()
      },
      (error: unknown) => {
        if (!isRefusal(error)) throw error
        this.#failed(error)
      },
    )
  }

  async #pay(id: RangeId, debt: WriteBatch | undefined): Promise<void> {
    const service = this.#services.get(id)!
    await service.append(debt ?? new WriteBatch(), true)
    if (debt === undefined) return
    service.log.far?.showUpTo(undefined)
    const batch = new WriteBatch()
    batch.deleteRaw('state', debtKeyOf(id))
    await this.#services.get(SYSTEM_RANGE)!.append(batch, true)
  }

  /** Resolves when `awaited` names no range any more; rejects with `range-away` after so long. */
  until(awaited: () => RangeId | undefined, limitMs: number): Promise<void> {
    return new Promise((resolve, reject) => {
      const waiter = (): boolean => {
        if (this.#closedBy === undefined && awaited() !== undefined) return false
        cancel()
        if (this.#closedBy === undefined) resolve()
        else reject(this.#closedBy)
        return true
      }
      const cancel = this.#clock.after(limitMs, () => {
        this.#waiters.delete(waiter)
        const range = awaited()
        if (range === undefined) resolve()
        else reject(rangeAway(range))
      })
      if (!waiter()) this.#waiters.add(waiter)
    })
  }

  #tellWaiters(): void {
    for (const waiter of this.#waiters) if (waiter()) this.#waiters.delete(waiter)
  }

  close(why: Error): void {
    this.#closedBy ??= why
    this.#tellWaiters()
  }
}

/** The last moment before all versions that it removes. */
function before(undo: WriteBatch): Timestamp {
  let first = Number.MAX_SAFE_INTEGER
  forEachOperation(undo.serialize(), (operation) => {
    if (operation.kind === 'delete') first = Math.min(first, splitStored(operation.key).timestamp)
  })
  return timestamp(first - 1)
}
