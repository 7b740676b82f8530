/**
 * What lost commits wrote, and what each of their versions replaced. The old store may have collected either since, but collecting
 * goes through the log too, so the lost entries name every version that is gone:
 *
 *     [put k @ 9] … [purge k @ 4]        k @ 9 replaced k @ 4, which the new store may still have, or an earlier entry
 *
 * Only that very version will do: another one in the new store is the new primary's. Where it is nowhere, the new primary has
 * replaced it as well.
 */
import type { Entry } from '../../../replication/raft/message.ts'
import type { RowBefore } from '../../../sql/embedded/changed-rows.ts'
import { forEachOperation, splitStored } from '../../../storage/engine/batch.ts'
import type { Engine } from '../../../storage/engine/engine.ts'
import { type Row, rowsOf } from '../../../storage/engine/page.ts'
import { type Key, type Timestamp, timestamp } from '../../../storage/keys/brand.ts'
import { FIRST_KEY, LAST_KEY, successor } from '../../../storage/keys/map.ts'

const SCANNED_ROWS = 1024
const REMOVED = Buffer.alloc(0)

export class LostVersions {
  readonly #missing: readonly Entry[]
  readonly #old: Engine
  readonly #now: Engine
  readonly #loads = new Set<Timestamp>()
  /** Versions that went after a lost commit may have written their key, with the values that the log still has. */
  readonly #collected = new Map<Key, Map<Timestamp, Uint8Array | undefined>>()
  readonly #told = new Map<Key, Buffer>()

  /** `shared`: the entries of the old log that are not `missing` in the store that counts `now`. */
  constructor(missing: readonly Entry[], shared: readonly Entry[], old: Engine, now: Engine) {
    this.#missing = missing
    this.#old = old
    this.#now = now
    const written = new Set<Key>()
    for (const entry of missing) {
      if (entry.load !== undefined) this.#loads.add(entry.load.at)
      forEachVersion(entry, (key, at, value) => {
        if (value !== undefined) written.add(key)
        else if (written.has(key) || this.#loads.size > 0)
          this.#collected.set(key, (this.#collected.get(key) ?? new Map()).set(at, undefined))
      })
    }
    for (const entry of this.#collected.size > 0 ? shared : [])
      forEachVersion(entry, (key, at, value) => {
        const versions = this.#collected.get(key)
        if (value !== undefined && versions?.has(at) === true) versions.set(at, value)
      })
  }

  /** Some at a time, in the log's order. */
  *written(): Iterable<readonly Row[]> {
    let rows: Row[] = []
    for (const [place, entry] of this.#missing.entries()) {
      // Parts of a commit whose end never came count for nothing.
      if (entry.term !== this.#missing[place - 1]?.term) rows = []
      forEachVersion(entry, (key, at, value) => {
        if (value !== undefined) rows.push({ key, timestamp: at, value: Buffer.from(value) })
      })
      if (entry.load !== undefined) yield* this.#loaded(entry.load.at)
      if (entry.goesOn === undefined) yield rows.splice(0)
    }
  }

  /**
   * A load's rows are not in its entry: the store has them at its timestamp. One that was collected without a successor was a
   * deletion mark; any other is told as a part of the change that has replaced it.
   */
  *#loaded(at: Timestamp): Iterable<readonly Row[]> {
    const removals: Row[] = []
    for (const [key, versions] of this.#collected) {
      const isLast = versions.has(at) && [...versions.keys()].every((other) => other <= at)
      if (isLast && this.#old.newest(key) === undefined) removals.push({ key, timestamp: at, value: REMOVED })
      if (removals.length === SCANNED_ROWS) yield removals.splice(0)
    }
    yield removals
    const scanner = this.#old.scan({ from: FIRST_KEY, to: LAST_KEY, at, tombstones: true })
    try {
      for (let page = scanner.next(SCANNED_ROWS); page !== undefined; page = scanner.next(SCANNED_ROWS))
        yield rowsOf(page).filter((row) => row.timestamp === at)
    } finally {
      scanner.close()
    }
  }

  /** From now on it is what `before` gives for its key. */
  noteTold({ key, value }: Row): void {
    this.#told.set(key, value)
  }

  readonly before: RowBefore = (key, at) => {
    const value = this.#told.get(key) ?? this.#sharedBefore(key, at)
    return value === undefined ? 'unknown' : value.length === 0 ? undefined : Buffer.from(value)
  }

  /** undefined: nobody has it any more. */
  #sharedBefore(key: Key, at: Timestamp): Uint8Array | undefined {
    const collected = this.#collected.get(key)
    if (collected === undefined) {
      const found = this.#old.get(key, timestamp(at - 1))
      return found?.buffer.subarray(found.start, found.end) ?? REMOVED
    }
    const gone = timestamp([...collected.keys()].reduce((a, b) => (b > a && b < at && !this.#loads.has(b) ? b : a), 0))
    const kept = versionAt(this.#old, key, timestamp(at - 1))
    if (gone <= (kept?.timestamp ?? 0)) return kept?.value ?? REMOVED
    const theirs = versionAt(this.#now, key, gone)
    return theirs?.timestamp === gone ? theirs.value : collected.get(gone)
  }
}

/** Without a value: the entry purges that version. */
function forEachVersion({ data, change }: Entry, visit: (key: Key, at: Timestamp, value?: Uint8Array) => void): void {
  if (change !== undefined || data.length === 0) return
  forEachOperation(data, (operation) => {
    if (operation.kind === 'deleteRange' || operation.family !== 0) return
    const { user, timestamp: at } = splitStored(operation.key)
    visit(user, timestamp(at), operation.kind === 'put' ? operation.value : undefined)
  })
}

/** Unlike `get`, it gives deletion marks too. */
function versionAt(engine: Engine, key: Key, at: Timestamp): Row | undefined {
  const scanner = engine.scan({ from: key, to: successor(key), at, tombstones: true })
  try {
    const page = scanner.next(1)
    return page && rowsOf(page)[0]
  } finally {
    scanner.close()
  }
}
