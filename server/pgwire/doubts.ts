/**
 * A relay (relay.ts) notes what its messages do to the other node's prepared statements as it sends them. They may fail there, or be
 * skipped behind an error. So a client's next batch waits for the answers to one that had a DEALLOCATE, a DISCARD ALL, or a Parse or
 * Close of the relay's own. A deallocation whose batch ends without its tag is undone.
 */
const COMMAND_COMPLETE = 0x43
const HEADER = 5

interface Deallocation {
  readonly isAll: boolean
  undo(): void
}

export class Doubts {
  /** The one that is in doubt. */
  #batch: number | undefined
  readonly #deallocations: Deallocation[] = []
  #waiting: ((isConnected: boolean) => void) | undefined
  #isCounted = true

  add(batch: number, deallocation?: Deallocation): void {
    if (!this.#isCounted) return
    this.#batch = batch
    if (deallocation !== undefined) this.#deallocations.push(deallocation)
  }

  /** A promise while an earlier batch is in doubt; false: the other node is gone. */
  before(batch: number): Promise<boolean> | undefined {
    if (this.#batch === undefined || this.#batch >= batch) return undefined
    return new Promise((resolve) => {
      this.#waiting = resolve
    })
  }

  /** Of each message that answers `batch`. */
  hear(batch: number, bytes: Buffer, at: number, end: number): void {
    if (batch !== this.#batch || bytes[at] !== COMMAND_COMPLETE) return
    const tags = this.#deallocations[0]?.isAll === true ? ['DEALLOCATE ALL', 'DISCARD ALL'] : ['DEALLOCATE']
    if (tags.includes(bytes.latin1Slice(at + HEADER, end - 1))) this.#deallocations.shift()
  }

  /** At a ReadyForQuery: so many batches were sent, and of so many it has not come yet. */
  ready(sent: number, owed: number): void {
    if (owed === 0) this.#isCounted = true
    if (this.#batch === undefined || this.#batch >= sent - owed) return
    for (const each of this.#deallocations) each.undo()
    this.end(true)
  }

  /** A batch may get no ReadyForQuery: COPY ignores a Sync, and an error skips a Query. Nothing waits until all have had theirs. */
  loseCount(): void {
    this.#isCounted = false
    this.end(true)
  }

  end(isConnected: boolean): void {
    this.#deallocations.length = 0
    this.#waiting?.(isConnected)
    this.#batch = this.#waiting = undefined
  }
}
