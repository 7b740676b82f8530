/** Counts the batches that a relay has sent, and the ReadyForQuery messages that are still to come for them. */
import { COPY_DATA, COPY_DONE, COPY_FAIL, FLUSH, QUERY } from '../frontend.ts'
import { endsBatch } from './frames.ts'

/** They begin nothing that a Sync would have to end. */
const BEGIN_NOTHING: ReadonlySet<number> = new Set([COPY_DATA, COPY_DONE, COPY_FAIL, FLUSH])
const END_COPY: ReadonlySet<number> = new Set([COPY_DONE, COPY_FAIL])

export class Batches {
  /** Those that are complete, which is also the number of the one being sent. */
  sent = 0
  owed = 0
  /** Messages went there that no Sync has followed yet. */
  isUnsynced = false
  /** The other node has asked for data whose end is not sent yet. */
  isCopying = false
  /** The batches of ends that were sent before it asked. */
  readonly #copyEnds: number[] = []
  #isSimple = false

  /** Also the number of the one being answered. */
  get answered(): number {
    return this.sent - this.owed
  }
  get areAllAnswered(): boolean {
    return this.owed === 0 && !this.isUnsynced
  }

  /** For each message that is sent. */
  add(type: number): void {
    if (endsBatch(type)) {
      this.isUnsynced = false
      this.owed++
      this.sent++
      this.#isSimple = type === QUERY
    } else if (END_COPY.has(type)) {
      if (!this.isCopying) this.#copyEnds.push(this.#batchOfData)
      this.isCopying = false
    } else if (!BEGIN_NOTHING.has(type)) {
      this.isUnsynced = true
      this.#isSimple = false
    }
  }

  /** At each ReadyForQuery. */
  ready(): void {
    this.owed--
    this.isCopying = false
    while (this.#copyEnds.length > 0 && this.#copyEnds[0]! < this.answered) this.#copyEnds.shift()
  }

  /** Syncs that come before the end of the data are ignored there. A client may have sent that end already, and more behind it. */
  copyBegins(): void {
    const own = this.answered
    let end = this.#copyEnds.shift()
    while (end !== undefined && end < own) end = this.#copyEnds.shift()
    this.isCopying = end === undefined
    this.owed = this.sent - (end ?? this.#batchOfData)
    if (this.owed === 0) this.isUnsynced = true
  }

  /** The one whose ReadyForQuery follows what is sent for a COPY now. */
  get #batchOfData(): number {
    return this.sent - Number(this.#isSimple)
  }

  /** No more answers will come. */
  giveUp(): void {
    this.owed = 0
    this.isUnsynced = false
  }
}
