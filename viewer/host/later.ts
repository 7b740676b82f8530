/**
 * Parts of the engine that few queries need. A query that comes to one finds it missing and is run again when it has been loaded, as
 * with the snapshot's blocks.
 */
export class Later<T> {
  readonly #load: () => Promise<T>
  #value: T | undefined
  isMissing = false

  constructor(load: () => Promise<T>) {
    this.#load = load
    all.push(this)
  }

  get value(): T {
    if (this.#value !== undefined) return this.#value
    this.isMissing = true
    throw new Error('a part of the engine is not here yet')
  }

  get isHere(): boolean {
    return this.#value !== undefined
  }

  async load(): Promise<void> {
    // First: without a network only the query that asked fails.
    this.isMissing = false
    this.#value = await this.#load()
  }
}

const all: Later<unknown>[] = []

/** All of them, including those that a loaded part brings along. */
export const laterParts = {
  get isMissing(): boolean {
    return all.some(({ isMissing }) => isMissing)
  },
  async load(): Promise<void> {
    await Promise.all(all.filter(({ isMissing }) => isMissing).map((part) => part.load()))
  },
}
