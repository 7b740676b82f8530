/**
 * A relay (statements.ts) notes what its messages do to the other node's prepared statements as it sends them. They may fail there, or be
 * skipped behind an error. So each is in doubt until its answer comes; what has none by the end of its batch is undone, the last first.
 * The client's next batch waits for that.
 */
import type { Signature } from '../../../sql/session/session.ts'

const COMMAND_COMPLETE = 0x43
const HEADER = 5

interface Doubt {
  readonly batch: number
  /** One of them answers a deallocation. Without: it is a Parse or a Close. */
  readonly tags?: readonly string[]
  readonly isForClient: boolean
  /** A Query follows in its batch, and no Sync. */
  readonly isBeforeQuery?: boolean
  undo(): void
  /** Called with the signature that comes ahead of a ParseComplete. */
  learn?(signature: Signature): void
}

export class Doubts {
  readonly #open: Doubt[] = []
  /** The batch that others wait for. */
  #awaited: number | undefined
  #waiting: ((isConnected: boolean) => void) | undefined
  #isCounted = true

  add(doubt: Doubt, isAwaited = true): void {
    this.#open.push(doubt)
    if (isAwaited && this.#isCounted) this.#awaited = doubt.batch
  }

  /** A promise while an earlier batch is in doubt; false: the other node is gone. */
  before(batch: number): Promise<boolean> | undefined {
    if (this.#awaited === undefined || this.#awaited >= batch) return undefined
    return new Promise((resolve) => {
      this.#waiting = resolve
    })
  }

  /** At a ParseComplete or CloseComplete: whether it is for the client. */
  completed(): boolean {
    const at = this.#open.findIndex(({ tags }) => tags === undefined)
    return at < 0 || this.#open.splice(at, 1)[0]!.isForClient
  }

  learn(signature: Signature): void {
    this.#open.find(({ tags }) => tags === undefined)?.learn?.(signature)
  }

  /** At an error in that batch: the other node now skips the client's Query, and waits for a Sync that nobody has sent. */
  needsSync(batch: number): boolean {
    return this.#open.some((doubt) => doubt.isBeforeQuery === true && doubt.batch === batch)
  }

  /** False: later batches do not wait for those in doubt. */
  get isCounted(): boolean {
    return this.#isCounted
  }

  /** Of each other message. */
  hear(bytes: Buffer, at: number, end: number): void {
    const tags = this.#open[0]?.tags
    if (bytes[at] === COMMAND_COMPLETE && tags?.includes(bytes.latin1Slice(at + HEADER, end - 1)) === true)
      this.#open.shift()
  }

  /** At a ReadyForQuery: so many batches were sent, and of so many it has not come yet. */
  ready(sent: number, owed: number): void {
    if (owed === 0) this.#isCounted = true
    this.#undoBefore(sent - owed)
    if (this.#awaited !== undefined && this.#awaited < sent - owed) this.#wake(true)
  }

  /** A batch may get no ReadyForQuery: COPY ignores a Sync, and an error skips a Query. Nothing waits until all have had theirs. */
  loseCount(): void {
    this.#isCounted = false
    this.#wake(true)
  }

  /** No more answers will come. */
  end(): void {
    this.#undoBefore(Number.POSITIVE_INFINITY)
    this.#wake(false)
  }

  #undoBefore(batch: number): void {
    let count = 0
    while (count < this.#open.length && this.#open[count]!.batch < batch) count++
    if (count > 0) for (const each of this.#open.splice(0, count).reverse()) each.undo()
  }

  #wake(isConnected: boolean): void {
    this.#waiting?.(isConnected)
    this.#awaited = this.#waiting = undefined
  }
}
