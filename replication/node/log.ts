/** The commands that a group has agreed on, as far as one node knows of them: for readers that come late, or go at their own pace. */

export interface LogEntry {
  /** The same on all nodes. Some are left out: Raft has entries of its own. */
  readonly index: number
  readonly term: number
  readonly command: Uint8Array
}

/** What a node writes, and its log reads. */
export class Agreed {
  readonly entries: LogEntry[] = []
  isOver = false
  readonly #waiting: (() => void)[] = []

  /** After a restart the same entries come again. */
  add(entry: LogEntry): void {
    if (entry.index > (this.entries.at(-1)?.index ?? 0)) this.entries.push(entry)
    this.#wake()
  }
  end(): void {
    this.isOver = true
    this.#wake()
  }
  changed(): Promise<void> {
    return new Promise((resolve) => this.#waiting.push(resolve))
  }
  #wake(): void {
    for (const resolve of this.#waiting.splice(0)) resolve()
  }
}

export class ReplicatedLog {
  readonly #agreed: Agreed

  /** Not for programs: each RaftNode has its `log`. */
  constructor(agreed: Agreed) {
    this.#agreed = agreed
  }

  /** Of the newest command; 0 while there is none. */
  get lastIndex(): number {
    return this.#agreed.entries.at(-1)?.index ?? 0
  }

  /** From this index on. */
  read(from = 1, most: number = Number.POSITIVE_INFINITY): readonly LogEntry[] {
    const place = this.#placeOf(from)
    return this.#agreed.entries.slice(place, place + most)
  }

  /** The same, and then each command as it is agreed on, until the node stops. */
  async *follow(from = 1): AsyncIterable<LogEntry> {
    for (let next = from; ;) {
      const [entry] = this.read(next, 1)
      if (entry !== undefined) {
        next = entry.index + 1
        yield entry
      } else if (this.#agreed.isOver) return
      else await this.#agreed.changed()
    }
  }

  #placeOf(index: number): number {
    const { entries } = this.#agreed
    let [low, high] = [0, entries.length]
    while (low < high) {
      const middle = (low + high) >> 1
      if (entries[middle]!.index < index) low = middle + 1
      else high = middle
    }
    return low
  }
}
