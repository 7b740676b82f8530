/**
 * Gives a group's entries to the disk, a few megabytes in a turn of the event loop, so that a large commit holds nothing else up.
 * Everything waits for the disk in the order in which it was given to it, so what depends on a write runs when it is done.
 */
import type { Batch, Engine } from '../../storage/engine/engine.ts'
import { within } from '../raft/log.ts'
import type { Entry, HardState } from '../raft/message.ts'
import type { EntryStore } from './entry-store.ts'

const SAVED_BYTES = 4 << 20

export interface Save {
  readonly entries: readonly Entry[]
  readonly state: HardState | undefined
  readonly mustSync: boolean
}

export interface SaverOptions {
  readonly engine: Engine
  readonly store: EntryStore
  /** As a batch has it. */
  readonly isUrgent: boolean
  /** The first entry that has to stay in the log. */
  neededFrom(): number
  /** These entries, and all before them, outlast a loss of power. */
  synced(entries: readonly Entry[]): void
  failed(error: Error): void
}

export class Saver {
  readonly #options: SaverOptions
  /** In order; each with what runs once it is there. */
  readonly #queue: (Save & { readonly afterwards: readonly (() => void)[] })[] = []
  /** Used again and again: memory that is new costs more than what is written to it. */
  #batch: Batch
  /** What waits for the newest write that is under way or to come. */
  #lastWrite: (() => void)[] | undefined
  #isSaving = false
  #isClosed = false

  constructor(options: SaverOptions) {
    this.#options = options
    this.#batch = options.engine.createBatch()
  }

  save({ entries, state, mustSync }: Save, afterwards: () => void): void {
    const waiting = [afterwards]
    this.#lastWrite = waiting
    for (let left = entries; ;) {
      const some = within(left, SAVED_BYTES)
      left = left.slice(some.length)
      const isLast = left.length === 0
      // What is committed must be there.
      const commit = isLast ? state?.commit : Math.min(state?.commit ?? 0, some.at(-1)!.index)
      this.#queue.push({
        entries: some,
        state: state && { ...state, commit: commit! },
        // One sync covers everything before it.
        mustSync: mustSync && isLast,
        afterwards: isLast ? waiting : [],
      })
      if (isLast) break
    }
    if (!this.#isSaving) this.#saveNext()
  }

  /** At once, where nothing is on its way to the disk. */
  whenSaved(then: () => void): void {
    if (this.#lastWrite === undefined) then()
    else this.#lastWrite.push(then)
  }

  #saveNext(): void {
    const save = this.#queue.shift()
    this.#isSaving = save !== undefined
    if (save === undefined || this.#isClosed) return
    const { engine, store, isUrgent, neededFrom, synced, failed } = this.#options
    const { entries, state, mustSync, afterwards } = save
    const batch = this.#batch
    batch.clear()
    store.put(batch, entries, state)
    store.trim(batch, neededFrom())
    batch.isUrgent = isUrgent
    engine.writeThen(batch, mustSync ? 'synced' : 'buffered', (error) => {
      if (this.#isClosed) return
      if (error !== undefined) {
        failed(error)
        return
      }
      store.saved(entries)
      if (mustSync) synced(entries)
      if (this.#lastWrite === afterwards) this.#lastWrite = undefined
      for (const run of afterwards) run()
    })
    if (batch.bytes > 2 * SAVED_BYTES) this.#batch = engine.createBatch()
    if (this.#queue.length > 0) setImmediate(() => this.#saveNext())
    else this.#isSaving = false
  }

  close(): void {
    this.#isClosed = true
  }
}
