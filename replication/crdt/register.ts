/** One value that the last writer sets ("last writer wins"). Of two that write at the same time, the node with the higher name does. */
import { randomUUID } from 'node:crypto'

export interface Written<T> {
  readonly value: T
  readonly timestamp: number
  readonly node: string
}

export class LWWRegister<T> {
  readonly #node: string
  #written: Written<T> | undefined

  /** `written`: what `toJSON` gave. Two nodes with one name would each keep their own value of the same time. */
  constructor(node: string | number = randomUUID(), written?: Written<T>) {
    this.#node = String(node)
    this.#written = written
  }

  /** False: something newer is there, and stays. A node's own timestamps have to grow; without one it is now, or later than what is there. */
  set(value: T, timestamp: number = Math.max(Date.now(), (this.#written?.timestamp ?? 0) + 1)): boolean {
    if (Number.isNaN(timestamp)) throw new RangeError('a timestamp is a number')
    return this.#take({ value, timestamp, node: this.#node })
  }
  /** undefined: nobody has set it. */
  value(): T | undefined {
    return this.#written?.value
  }
  merge(other: LWWRegister<T>): void {
    if (other.#written !== undefined) this.#take(other.#written)
  }
  toJSON(): Written<T> | undefined {
    return this.#written
  }

  #take(written: Written<T>): boolean {
    if (this.#written === undefined || isNewer(written, this.#written)) this.#written = written
    return this.#written === written
  }
}

const isNewer = (a: Written<unknown>, b: Written<unknown>): boolean =>
  timeOf(a) > timeOf(b) || (timeOf(a) === timeOf(b) && a.node > b.node)

/** An earlier release kept none for what was set without one. */
const timeOf = ({ timestamp = Number.NEGATIVE_INFINITY }: { readonly timestamp?: number }): number => timestamp
