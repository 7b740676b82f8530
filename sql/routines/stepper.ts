/**
 * A generator written by hand. Most calls of a function end in their first stretch, and a real generator for each layer of a call
 * costs more than a short body does. It is not asked for more once it has ended or thrown.
 */
// biome-ignore lint/suspicious/noUnsafeDeclarationMerging: its prototype has the rest, see below
export abstract class Stepper<Y, T> {
  abstract next(): IteratorResult<Y, T>
  /** What a generator's `finally` does when it is left in the middle. May come more than once, and after the end. */
  protected abstract close(): void

  return(value: T): IteratorResult<Y, T> {
    this.close()
    return { done: true, value }
  }
  throw(error: unknown): IteratorResult<Y, T> {
    this.close()
    throw error
  }
  [Symbol.iterator](): this {
    return this
  }
}

// It inherits what all iterators have. Not by `extends Iterator`: not every browser has that name.
export interface Stepper<Y, T> extends Generator<Y, T, undefined> {}
Object.setPrototypeOf(Stepper.prototype, Object.getPrototypeOf(Object.getPrototypeOf([].values())))
