/**
 * Where a range's leader takes the coordinator's requests: each once, and in their order, however often they are sent and whoever led
 * before. Every request writes its stream and number into the range, so a new leader finds in its store where the last one stopped.
 *
 * Once a later stream has begun, nothing of an earlier one is taken. That shuts out a coordinator that was replaced, and lets one give
 * up on requests whose fate it does not know.
 */
import { forEachOperation, WriteBatch } from '../../storage/engine/batch.ts'
import type { Batch, Engine } from '../../storage/engine/engine.ts'
import type { RangeId } from '../../storage/keys/brand.ts'
import { groupKey } from '../log/entry-store.ts'
import type { Group } from '../log/group.ts'
import type { Answer, Request, Stream } from './messages.ts'

export const requestKeyOf = (range: RangeId) => groupKey(range, 'request')

export function putRequest(batch: Batch, range: RangeId, [term, opening]: Stream, number: number): void {
  const value = Buffer.allocUnsafe(24)
  value.writeDoubleLE(term, 0)
  value.writeDoubleLE(opening, 8)
  value.writeDoubleLE(number, 16)
  batch.putRaw('raft', requestKeyOf(range), value)
}

/** The term of the coordinator that has sent the last request in the batch. */
export function termOfRequests(batch: Batch, range: RangeId): number {
  const key = requestKeyOf(range)
  let term = 0
  forEachOperation(batch.serialize(), (operation) => {
    if (operation.kind === 'put' && operation.key === key) term = Buffer.from(operation.value).readDoubleLE(0)
  })
  return term
}

export const compareStreams = (a: Stream, b: Stream): number => a[0] - b[0] || a[1] - b[1]

export class Desk {
  readonly #range: RangeId
  readonly #group: Group
  readonly #engine: Engine
  /** The group's term for which the rest holds. */
  #term = 0
  #stream: Stream = [0, 0]
  #taken = 0
  #done: (Answer & { readonly kind: 'done' }) | undefined
  #underWay = 0
  /** The log has refused a request: none may be written behind the gap. */
  #hasGap = false

  constructor(range: RangeId, group: Group, engine: Engine) {
    this.#range = range
    this.#group = group
    this.#engine = engine
  }

  take({ stream, number, data }: Request, answer: (answer: Answer) => void): void {
    const group = this.#group
    const leads = group.logRole.kind === 'leader'
    if (leads && this.#underWay === 0 && (this.#hasGap || this.#term !== group.term)) this.#begin()
    const order = compareStreams(stream, this.#stream)
    if (!leads || this.#hasGap || this.#term !== group.term) answer({ kind: 'refused', stream })
    else if (order < 0) answer({ kind: 'superseded', stream })
    else if (number > (order > 0 ? 1 : this.#taken + 1)) answer({ kind: 'refused', stream })
    else if (order > 0 || number > this.#taken) this.#append(stream, number, data, answer)
    // Otherwise it is under way, and will be answered.
    else if (this.#done !== undefined && number <= this.#done.number) answer(this.#done)
  }

  /** All that was taken so far is applied, or never will be. */
  #begin(): void {
    const { term, applied } = this.#group
    const stored = this.#engine.getRaw('raft', requestKeyOf(this.#range))
    this.#term = term
    this.#hasGap = false
    this.#stream = [stored?.readDoubleLE(0) ?? 0, stored?.readDoubleLE(8) ?? 0]
    this.#taken = stored?.readDoubleLE(16) ?? 0
    this.#done = { kind: 'done', stream: this.#stream, number: this.#taken, position: { index: applied, term } }
  }

  #append(stream: Stream, number: number, data: Uint8Array, answer: (answer: Answer) => void): void {
    const term = this.#term
    if (number === 1) this.#done = undefined
    this.#stream = stream
    this.#taken = number
    this.#underWay++
    this.#group.append(WriteBatch.over(data), (error, index) => {
      this.#underWay--
      if (error !== undefined) {
        this.#hasGap = true
        answer({ kind: 'refused', stream })
        return
      }
      const done = { kind: 'done', stream, number, position: { index, term } } as const
      if (compareStreams(stream, this.#stream) === 0) this.#done = done
      answer(done)
    })
  }
}
