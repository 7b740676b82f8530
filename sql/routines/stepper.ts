/**
 * A generator written by hand. Most calls of a function end in their first stretch, and a real generator for each layer of a call
 * costs more than a short body does. It is not asked for more once it has ended or thrown.
 */
export abstract class Stepper<Y, T> implements Generator<Y, T, undefined> {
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
