/**
 * Unversioned state (sequences, the clock's mark) goes ahead of the commits that come with it or after it, through the system range.
 * One log would keep that order by itself; several do not, and a row whose sequence was lost would get its number a second time.
 * State that is ahead of its commit does no harm.
 *
 * One entry is under way at a time. What a log has refused goes with the next one.
 */
import { WriteBatch } from '../engine/batch.ts'
import type { RangeService } from './service.ts'

export class StateWriter {
  readonly #system: RangeService
  #waiting = new WriteBatch()
  #makesRoom = false
  #underWay: Promise<void> | undefined
  #next: Promise<void> | undefined

  constructor(system: RangeService) {
    this.#system = system
  }

  /** Resolves when this state is durable, and all that was given before. Undefined: it is. */
  write(state: WriteBatch, makesRoom: boolean): Promise<void> | undefined {
    this.#waiting.append(state)
    if (this.#waiting.count === 0 && !makesRoom) return this.#underWay
    if (this.#waiting.count === 0 && this.#underWay === undefined) return undefined
    // Who makes room does not fail with an entry that has no such right.
    this.#makesRoom ||= makesRoom
    const send = (): Promise<void> => this.#send()
    return this.#next ?? (this.#underWay === undefined ? send() : (this.#next = this.#underWay.then(send, send)))
  }

  async #append(batch: WriteBatch, makesRoom: boolean): Promise<void> {
    try {
      await this.#system.append(batch, makesRoom)
    } catch (error) {
      batch.append(this.#waiting)
      this.#waiting = batch
      throw error
    } finally {
      this.#underWay = undefined
    }
  }

  #send(): Promise<void> {
    const [batch, makesRoom] = [this.#waiting, this.#makesRoom]
    this.#waiting = new WriteBatch()
    this.#makesRoom = false
    this.#next = undefined
    if (batch.count === 0) return Promise.resolve()
    this.#underWay = this.#append(batch, makesRoom)
    return this.#underWay
  }
}
