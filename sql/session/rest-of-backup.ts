/**
 * What a checkpoint lacks where a cluster's ranges are spread: the rows of those that this node does not hold, at a snapshot taken
 * just before it. They are given as one more file, which is made while it is read, so the node needs no room for them:
 *
 *     u32le bytes | JSON { at, spans }       then again and again       u32le bytes | a page of rows
 *
 * A restore puts them in place of what the checkpoint has in those spans, and removes all that is newer than `at`.
 */
import type { Timestamp } from '../../storage/keys/brand.ts'
import type { Kv, Scanner, Span, Txn } from '../../storage/kv/kv.ts'
import { isOutOfReach, whenInReach } from '../../storage/range/errors.ts'
import { sqlError } from '../types/error.ts'

/** A command of an earlier release fails on its size, and shows this name. */
export const REST_FILE = 'rows of other nodes (they need a later alopex-cli)'
export const UNKNOWN_BYTES = -1
export const LENGTH_BYTES = 4

export interface RestHead {
  readonly at: Timestamp
  readonly spans: readonly Span[]
}

const PIECE_BYTES = 2 << 20
const PAGE_ROWS = 4096
/** For a range to elect a leader, or its node to start again. */
const PATIENCE_MS = 15_000

export class RestOfBackup {
  readonly #kv: Kv
  readonly #txn: Txn
  #spans: Span[] = []
  #scanner: Scanner | undefined
  /** Read, and not given yet. */
  #parts: Buffer[] = []
  #bytes = 0
  #given = 0
  #isClosed = false

  /** It holds the newest snapshot from now on. */
  constructor(kv: Kv) {
    this.#kv = kv
    this.#txn = kv.begin({ isolation: 'repeatable-read', readOnly: true, pid: 0, lockTimeoutMs: () => 0 })
    this.#txn.beginStatement()
  }

  begin(spans: readonly Span[]): void {
    this.#spans = [...this.#kv.withoutAbandoned(spans, this.#txn.snapshot)]
    this.#add(Buffer.from(JSON.stringify({ at: this.#txn.snapshot, spans } satisfies RestHead)))
  }

  /** The next piece; an empty one at the end. `tell` is called when it has to wait for a range. */
  async read(position: number, tell: (message: string) => void): Promise<Buffer> {
    if (position !== this.#given) throw sqlError('22023', `this file is read in order: ${this.#given} is next`)
    let end = Number.POSITIVE_INFINITY
    const fill = (): void => {
      try {
        this.#fill()
      } catch (error) {
        if (isOutOfReach(error) && end === Number.POSITIVE_INFINITY) {
          end = performance.now() + PATIENCE_MS
          tell(`the backup waits, for ${PATIENCE_MS / 1000} s at most: ${(error as Error).message}`)
        }
        throw error
      }
    }
    await whenInReach(fill, () => performance.now() > end)
    const piece = Buffer.concat(this.#parts)
    this.#parts = []
    this.#bytes = 0
    this.#given += piece.length
    return piece
  }

  #fill(): void {
    if (this.#isClosed) throw sqlError('55000', 'a backup is not in progress')
    while (this.#spans.length > 0 && this.#bytes < PIECE_BYTES) {
      this.#scanner ??= this.#txn.scan(this.#spans[0]!)
      const page = this.#scanner.next(PAGE_ROWS)
      if (page !== undefined) this.#add(page.buffer.subarray(0, page.bytes))
      else {
        this.#spans.shift()
        this.#scanner = undefined
      }
    }
  }

  #add(bytes: Buffer): void {
    const part = Buffer.allocUnsafe(LENGTH_BYTES + bytes.length)
    part.writeUInt32LE(bytes.length)
    bytes.copy(part, LENGTH_BYTES)
    this.#parts.push(part)
    this.#bytes += part.length
  }

  close(): void {
    this.#isClosed = true
    this.#scanner?.close()
    this.#txn.rollback()
  }
}
