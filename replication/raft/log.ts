/**
 * A member's log: entries on disk, and behind them those that are not there yet.
 *
 *      disk (LogStore)              memory
 *     [first …        last of disk][being saved | to be saved]
 *                 ↑ applied  ↑ applying   ↑ committed
 *
 * A new leader may replace entries that are not committed; those in memory hide what the disk still has of them. A snapshot
 * replaces everything.
 */
import { invariant } from '../../storage/keys/invariant.ts'
import type { Entry, Position, Snapshot } from './message.ts'

/** What is on disk. Reads are synchronous: the host keeps recent entries in memory. */
export interface LogStore {
  /** The first entry that is kept; the one before it is known by its term only. */
  firstIndex(): number
  lastIndex(): number
  /** undefined: not kept any more. */
  termAt(index: number): number | undefined
  /** [from, to), at least one, then up to `bytes`; it may end sooner. undefined: not kept any more. */
  entries(from: number, to: number, bytes: number): readonly Entry[] | undefined
  /** undefined: there is none yet, ask again. */
  snapshot(): Snapshot | undefined
}

const ENTRY_OVERHEAD = 16
export const entryBytes = (entry: Entry): number => entry.data.length + ENTRY_OVERHEAD
export const dataBytes = (entries: readonly { readonly data: Uint8Array }[]): number =>
  entries.reduce((sum, { data }) => sum + data.length, 0)
const allBytes = (entries: readonly Entry[]): number => entries.reduce((sum, entry) => sum + entryBytes(entry), 0)

/** As many as fit, at least one. */
export function within(entries: readonly Entry[], bytes: number): readonly Entry[] {
  let sum = 0
  for (let count = 0; count < entries.length; count++) {
    sum += entryBytes(entries[count]!)
    if (sum > bytes && count > 0) return entries.slice(0, count)
  }
  return entries
}

export class RaftLog {
  readonly #store: LogStore
  readonly #applyingMax: number
  committed: number
  /** Handed out to be applied. */
  applying: number
  applied: number
  #applyingBytes = 0
  #isApplyingPaused = false

  /** Entries from `#offset` on that are not known to be on disk. */
  #unsaved: Entry[] = []
  #offset: number
  /** Those before it are being saved. */
  #savingTo: number
  #snapshot: Snapshot | undefined
  #isSnapshotSaving = false

  constructor(store: LogStore, applyingMax: number) {
    this.#store = store
    this.#applyingMax = applyingMax
    this.committed = this.applying = this.applied = store.firstIndex() - 1
    this.#offset = this.#savingTo = store.lastIndex() + 1
  }

  get firstIndex(): number {
    return this.#snapshot === undefined ? this.#store.firstIndex() : this.#snapshot.index + 1
  }
  get lastIndex(): number {
    if (this.#unsaved.length > 0) return this.#offset + this.#unsaved.length - 1
    return this.#snapshot?.index ?? this.#store.lastIndex()
  }
  get last(): Position {
    return this.at(this.lastIndex)
  }
  /** Term 0 where it is not kept. */
  at(index: number): Position {
    return { index, term: this.termAt(index) ?? 0 }
  }

  termAt(index: number): number | undefined {
    if (index >= this.#offset) return this.#unsaved[index - this.#offset]?.term
    if (this.#snapshot !== undefined) return this.#snapshot.index === index ? this.#snapshot.term : undefined
    return this.#store.termAt(index)
  }
  has({ index, term }: Position): boolean {
    return this.termAt(index) === term
  }
  /** Whether a log that ends there may lead this one. */
  isBehind(other: Position): boolean {
    const own = this.last
    return other.term > own.term || (other.term === own.term && other.index >= own.index)
  }

  /** The newest place at or before `index` whose term is at most `term`: the logs cannot agree behind it. */
  newestBefore(index: number, term: number): Position {
    for (let at = index; at > 0; at--) {
      const own = this.termAt(at)
      if (own === undefined) return { index: at, term: 0 }
      if (own <= term) return { index: at, term: own }
    }
    return { index: 0, term: 0 }
  }

  /** [from, to) up to `bytes`; undefined: not kept any more. */
  slice(from: number, to: number, bytes: number): readonly Entry[] | undefined {
    invariant(
      from <= to && to <= this.lastIndex + 1,
      `entries ${from} to ${to} of a log that ends at ${this.lastIndex}`,
    )
    if (from < this.firstIndex) return undefined
    if (from === to) return []
    if (from >= this.#offset) return within(this.#unsaved.slice(from - this.#offset, to - this.#offset), bytes)
    const cut = Math.min(to, this.#offset)
    const saved = this.#store.entries(from, cut, bytes)
    if (saved === undefined || to <= this.#offset || saved.length < cut - from) return saved
    const left = bytes - allBytes(saved)
    const more = left > 0 ? within(this.#unsaved.slice(0, to - this.#offset), left) : []
    return more.length === 1 && entryBytes(more[0]!) > left ? saved : [...saved, ...more]
  }
  from(index: number, bytes: number): readonly Entry[] | undefined {
    return index > this.lastIndex ? [] : this.slice(index, this.lastIndex + 1, bytes)
  }

  // ── Writing ────────────────────────────────────────────────────────────────────────────────────────────────────

  append(entries: readonly Entry[]): void {
    if (entries.length === 0) return
    const from = entries[0]!.index
    invariant(from > this.committed, 'a committed entry would be replaced')
    if (from <= this.#offset) {
      this.#unsaved = [...entries]
      this.#offset = this.#savingTo = from
      return
    }
    this.#unsaved.length = from - this.#offset
    this.#unsaved.push(...entries)
    this.#savingTo = Math.min(this.#savingTo, from)
  }

  /** A leader's entries behind `previous`: gives the last index, or undefined when the logs do not agree there. */
  take(previous: Position, entries: readonly Entry[], commit: number): number | undefined {
    if (!this.has(previous)) return undefined
    const differing = entries.findIndex((entry) => !this.has(entry))
    if (differing >= 0) this.append(entries.slice(differing))
    const last = previous.index + entries.length
    this.commitTo(Math.min(commit, last))
    return last
  }

  commitTo(index: number): void {
    if (index <= this.committed) return
    invariant(
      index <= this.lastIndex,
      `commit ${index} of a log that ends at ${this.lastIndex}: has the log been lost?`,
    )
    this.committed = index
  }
  /** Whether that was news. */
  commitAt(position: Position): boolean {
    if (position.term === 0 || position.index <= this.committed || !this.has(position)) return false
    this.committed = position.index
    return true
  }

  restore(snapshot: Snapshot): void {
    this.committed = snapshot.index
    this.#snapshot = snapshot
    this.#isSnapshotSaving = false
    this.#unsaved = []
    this.#offset = this.#savingTo = snapshot.index + 1
  }
  snapshot(): Snapshot | undefined {
    return this.#snapshot ?? this.#store.snapshot()
  }

  // ── Saving ─────────────────────────────────────────────────────────────────────────────────────────────────────

  get toSave(): readonly Entry[] {
    return this.#unsaved.slice(this.#savingTo - this.#offset)
  }
  get snapshotToSave(): Snapshot | undefined {
    return this.#isSnapshotSaving ? undefined : this.#snapshot
  }
  get hasUnsaved(): boolean {
    return this.#unsaved.length > 0
  }
  get hasSnapshot(): boolean {
    return this.#snapshot !== undefined
  }
  startSaving(): void {
    this.#savingTo = this.#offset + this.#unsaved.length
    this.#isSnapshotSaving = this.#snapshot !== undefined
  }
  /** Everything up to there is on disk, and nothing that is being saved will replace it. */
  saved({ index, term }: Position): void {
    if (index < this.#offset || this.#unsaved[index - this.#offset]?.term !== term) return
    this.#unsaved = this.#unsaved.slice(index + 1 - this.#offset)
    this.#offset = index + 1
    this.#savingTo = Math.max(this.#savingTo, this.#offset)
  }
  snapshotSaved(index: number): void {
    if (this.#snapshot?.index !== index) return
    this.#snapshot = undefined
    this.#isSnapshotSaving = false
  }

  // ── Applying ───────────────────────────────────────────────────────────────────────────────────────────────────

  #applicable(mayBeUnsaved: boolean): number {
    return mayBeUnsaved ? this.committed : Math.min(this.committed, this.#offset - 1)
  }
  hasToApply(mayBeUnsaved: boolean): boolean {
    return !this.#isApplyingPaused && this.#snapshot === undefined && this.applying < this.#applicable(mayBeUnsaved)
  }
  toApply(mayBeUnsaved: boolean): readonly Entry[] {
    if (!this.hasToApply(mayBeUnsaved)) return []
    const entries = this.slice(
      this.applying + 1,
      this.#applicable(mayBeUnsaved) + 1,
      this.#applyingMax - this.#applyingBytes,
    )
    invariant(entries !== undefined, 'an entry that was not applied yet is not kept')
    return entries
  }
  startApplying(entries: readonly Entry[], mayBeUnsaved: boolean): void {
    this.applying = entries.at(-1)!.index
    this.#applyingBytes += allBytes(entries)
    this.#isApplyingPaused = this.#applyingBytes >= this.#applyingMax || this.applying < this.#applicable(mayBeUnsaved)
  }
  appliedTo(index: number, entries: readonly Entry[]): void {
    invariant(index <= this.committed && index >= this.applied, `applied ${index} after ${this.applied}`)
    this.applied = index
    this.applying = Math.max(this.applying, index)
    this.#applyingBytes = Math.max(0, this.#applyingBytes - allBytes(entries))
    this.#isApplyingPaused = this.#applyingBytes >= this.#applyingMax
  }
}
