/**
 * A query that is run again has to draw the same random numbers. With new ones it would try until it met only rows that are loaded,
 * and a random row would mostly be one of those.
 */
import type { CallContext } from '../sql/types/function.ts'

/** A query that draws more reads most of its table anyway. */
const KEPT_MAX = 1 << 20

export class Chance {
  #drawn: number[] = []
  /** How many of them were drawn before the query set a seed; from there on the seed repeats them. */
  #keptMax = KEPT_MAX
  #next = 0

  constructor(context: Pick<CallContext, 'random' | 'setSeed'>) {
    const [draw, setSeed] = [context.random.bind(context), context.setSeed.bind(context)]
    context.random = () => (this.#next < this.#keptMax ? (this.#drawn[this.#next++] ??= draw()) : draw())
    context.setSeed = (seed) => {
      this.#keptMax = this.#next
      setSeed(seed)
    }
  }

  beginRun(isFirst: boolean): void {
    if (isFirst) this.#drawn = []
    this.#keptMax = KEPT_MAX
    this.#next = 0
  }
}
