/**
 * Agreed entries as batches to apply. A large commit is a row of entries, so that neither messages nor writes grow with it and
 * heartbeats go out between them:
 *
 *     [part, goes on][part, goes on][last part]      applied as one when the last one is agreed
 *     [part, goes on][a new leader's first entry]    the end never came: forgotten
 *
 * What is noted as applied never lies within a row: after a restart its entries are handed out again.
 */
import { WriteBatch } from '../../storage/engine/batch.ts'
import type { Batch } from '../../storage/engine/engine.ts'
import type { Entry } from '../raft/message.ts'
import type { Commits } from './commits.ts'

/** For what the machine adds to a batch. */
const ROOM_BYTES = 256
/** So much of a large commit is put together in one turn of the event loop. */
const COPIED_BYTES = 4 << 20

export class Rows {
  readonly #commits: Commits
  /** Agreed parts of a commit whose last one is still to come. */
  #row: { readonly term: number; readonly batch: WriteBatch } | undefined

  constructor(commits: Commits) {
    this.#commits = commits
  }

  get isInRow(): boolean {
    return this.#row !== undefined
  }

  /**
   * What the first `count` entries come to, and up to where all is whole; undefined: they are in the midst of a row. A row's
   * batch grows as its parts are agreed, and is applied alone: to copy it all at once would hold everything up. So is a load.
   */
  putTogether(entries: readonly Entry[]): {
    readonly count: number
    readonly batches: Batch[]
    readonly upTo: number | undefined
  } {
    const batches: Batch[] = []
    let upTo: number | undefined
    let count = 0
    let copiedBytes = 0
    for (const entry of entries) {
      const { index, term, data, change, goesOn, load } = entry
      const row = this.#row?.term === term ? this.#row.batch : undefined
      const isInRow = row !== undefined || goesOn !== undefined
      const isAlone = isInRow || load !== undefined
      if ((isAlone && batches.length > 0) || copiedBytes >= COPIED_BYTES) break
      copiedBytes += data.length
      count++
      let batch = row
      if (change === undefined && data.length > 0) {
        const part = this.#commits.batchOf(entry)
        if (isInRow) {
          batch ??= new WriteBatch(data.length + goesOn! + ROOM_BYTES)
          batch.append(part)
        } else batch = part
      }
      this.#row = goesOn === undefined ? undefined : { term, batch: batch! }
      if (goesOn !== undefined) continue
      if (batch !== undefined) batches.push(batch)
      upTo = index
      if (isAlone) break
    }
    return { count, batches, upTo }
  }
}
