/**
 * The data of COPY FROM, kept so that the statement can begin anew when a function in a default, a check or an index meets a lock
 * (executor/suspend.ts). A client sends it only once.
 */

/** Enough for the first rows, by which it is known whether functions are called, and which lock the sequences. */
const FIRST_BYTES = 256 << 10
const KEPT_BYTES_MAX = 64 << 20

type Chunk = IteratorResult<Buffer, unknown>

export class Replay {
  readonly #read: () => Promise<Chunk>
  readonly #isNeeded: () => boolean
  /** Undefined: given up. */
  #kept: Chunk[] | undefined = []
  #bytes = 0
  #at: number | undefined

  /** `isNeeded`: whether more than the beginning is worth keeping. */
  constructor(read: () => Promise<Chunk>, isNeeded: () => boolean) {
    this.#read = read
    this.#isNeeded = isNeeded
  }

  /** Whether all that was read can be read again. */
  get isWhole(): boolean {
    return this.#kept !== undefined
  }

  /** Before each reading. True: it is not the first. */
  rewind(): boolean {
    const isRepeated = this.#at !== undefined
    this.#at = 0
    return isRepeated
  }

  async next(): Promise<Chunk> {
    const known = this.#kept?.[this.#at!++]
    if (known !== undefined) return copyOf(known)
    if (this.#bytes > (this.#isNeeded() ? KEPT_BYTES_MAX : FIRST_BYTES)) this.#kept = undefined
    const chunk = await this.#read()
    this.#kept?.push(copyOf(chunk))
    if (chunk.done !== true) this.#bytes += chunk.value.length
    return chunk
  }
}

/** Its bytes are the reader's own. */
const copyOf = (chunk: Chunk): Chunk => (chunk.done === true ? chunk : { value: Buffer.from(chunk.value) })
