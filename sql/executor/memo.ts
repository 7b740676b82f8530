/**
 * A subquery's answers by the values that it read of the outer row, as far as work_mem holds them. Only for values that are the same in
 * every respect when they are equal: not 1.0 and 1.00, nor 0 and -0. A change of a setting makes all answers void.
 */
import type { Row, Value } from '../types/value.ts'
import { rowBytes } from './memory/memory.ts'
import type { Execution } from './operator.ts'

/** An answer's share of the tables that lead to it. */
const ANSWER_BYTES = 80
/** After so many answers none of which was asked for again, no more are kept. */
const UNASKED_MAX = 10_000

type Table = Map<Value, unknown>

export const isMemoKey = (value: Value): boolean =>
  value === null || (typeof value !== 'object' && !Object.is(value, -0))

export class Memo<Answer> {
  /** In bytes. */
  room: number
  readonly #x: Execution
  readonly #answers: Table = new Map()
  #unasked = 0
  #settingChanges: number | undefined

  constructor(x: Execution) {
    this.#x = x
    this.room = x.workMemBytes
    this.#settingChanges = x.context.settingChanges
  }

  get isInVain(): boolean {
    return this.#unasked > UNASKED_MAX
  }

  find(values: Row): Answer | undefined {
    if (this.#settingChanges !== this.#x.context.settingChanges) {
      this.#answers.clear()
      this.room = this.#x.workMemBytes
    }
    let known: unknown = this.#answers
    for (const value of values) known = (known as Table | undefined)?.get(value)
    if (known !== undefined) this.#unasked = Number.NEGATIVE_INFINITY
    return known as Answer | undefined
  }

  /** The settings are as they were at `find`: the subquery's own functions with SET have put back what they changed. */
  keep(values: Row, answer: Answer, bytes: number): void {
    this.#settingChanges = this.#x.context.settingChanges
    this.#unasked++
    this.room -= ANSWER_BYTES * values.length + rowBytes(values) + bytes
    if (this.room < 0) return
    let table = this.#answers
    for (const value of values.slice(0, -1)) {
      if (!table.has(value)) table.set(value, new Map())
      table = table.get(value) as Table
    }
    table.set(values.at(-1)!, answer)
  }
}
