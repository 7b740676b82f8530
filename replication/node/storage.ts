/** What a node must not forget. A node that comes back without it may vote twice, and take back what it has agreed to. */
import type { Entry, HardState } from '../raft/message.ts'

export interface Saved {
  readonly state: HardState
  /** From index 1 on. */
  readonly entries: readonly Entry[]
}

export interface RaftStorage {
  /** undefined: nothing was ever saved. */
  load(): Promise<Saved | undefined>
  /**
   * Resolves when both are where a crash of the machine does not reach them. Entries take the place of those with the same index,
   * and of all behind. Called once at a time.
   */
  save(state: HardState | undefined, entries: readonly Entry[]): Promise<void>
}

/** For tests, and for groups that may lose everything when a majority ends. */
export class MemoryStorage implements RaftStorage {
  #state: HardState | undefined
  readonly #entries: Entry[] = []

  async load(): Promise<Saved | undefined> {
    return this.#state && { state: this.#state, entries: [...this.#entries] }
  }
  async save(state: HardState | undefined, entries: readonly Entry[]): Promise<void> {
    this.#state = state ?? this.#state
    putEntries(this.#entries, entries)
  }
}

/** In the place of those with the same index, and of all behind. They may be more than a call takes as arguments. */
export function putEntries(log: Entry[], entries: readonly Entry[]): void {
  if (entries.length > 0) log.splice(entries[0]!.index - 1)
  for (const entry of entries) log.push(entry)
}
