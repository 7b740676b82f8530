/**
 * How deep inside other statements each of a transaction's writes was made: a function's statements run inside the one that
 * calls it.
 *
 *     update t set n = f(id)     writes 0 and 1 are the update's, 2 to 5 those of f, then again its own
 *                                → from 2 on depth 1, from 6 on depth 0
 */
export class Depths {
  #now = 0
  /** The writes from which on the depth is another, and which; before the first it is 0. */
  readonly #from: number[] = []
  readonly #depths: number[] = []
  /** How many of them hold: to shorten the arrays would give their room away after every call of a function. */
  #length = 0

  /** After so many writes a statement begins inside the present one (1), or ends there (-1). */
  step(by: 1 | -1, writes: number): void {
    this.#now += by
    this.cut(writes)
  }

  /** All after so many writes are undone, or there are none yet. */
  cut(writes: number): void {
    while (this.#length > 0 && this.#from[this.#length - 1]! >= writes) this.#length--
    if (this.#depthBefore(this.#length) === this.#now) return
    this.#from[this.#length] = writes
    this.#depths[this.#length++] = this.#now
  }

  /** Whether a write was made deeper than the statement is that runs now. */
  isInner(write: number): boolean {
    let [low, high] = [0, this.#length]
    while (low < high) {
      const middle = (low + high) >>> 1
      if (this.#from[middle]! <= write) low = middle + 1
      else high = middle
    }
    return this.#depthBefore(low) > this.#now
  }

  #depthBefore(place: number): number {
    return place === 0 ? 0 : this.#depths[place - 1]!
  }
}
