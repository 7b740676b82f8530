/**
 * Readers on replicas and the primary's garbage collection. With each heartbeat a replica tells its oldest snapshot, and the primary
 * keeps what that sees, for alopex.max_replica_read at most. Where versions go all the same (the read is older, or its node was out
 * of touch), the replica waits a little for its readers, then ends them.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { asWriteBatch, forEachOperation } from '../../../storage/engine/batch.ts'
import type { Batch } from '../../../storage/engine/engine.ts'
import { type NodeId, type Timestamp, timestamp } from '../../../storage/keys/brand.ts'
import { endOfMillisecond, millisecondsOf } from '../../../storage/keys/clock.ts'
import { GARBAGE_MARK } from '../../../storage/keys/map.ts'
import type { OtherThreads } from '../../../storage/kv/kv.ts'
import type { Roster } from '../members/roster.ts'

/** Meanwhile the replica applies nothing, so this is short. */
const GRACE_MS = 1000

export interface ReadersOptions {
  readonly roster: Roster
  syncTimeoutMs(): number
  replicaReadMs(): number
}

/** The primary's side. */
export class ReplicaReaders {
  readonly #options: ReadersOptions
  /** Each replica's oldest snapshot, and since when it has been read, by the steady clock. */
  readonly #oldest = new Map<NodeId, { readonly at: Timestamp; readonly since: number }>()
  #readMs = Number.POSITIVE_INFINITY

  constructor(options: ReadersOptions) {
    this.#options = options
  }

  /** This node has become the primary: until a replica says otherwise, it may be reading anything. */
  begin(): void {
    const { roster } = this.#options
    this.#oldest.clear()
    for (const node of roster.contacts().keys())
      if (node !== roster.self) this.#oldest.set(node, { at: timestamp(0), since: performance.now() })
  }

  /** `oldest` undefined: that node has no readers to tell of. `isRead`: a reader has it, and not only those to come. */
  heard(node: NodeId, oldest: Timestamp | undefined, isRead: boolean): void {
    if (oldest === undefined) this.#oldest.delete(node)
    else if (!isRead || this.#oldest.get(node)?.at !== oldest)
      this.#oldest.set(node, { at: oldest, since: performance.now() })
  }

  /** Forgets the nodes that are gone. */
  look(): void {
    const { roster, syncTimeoutMs, replicaReadMs } = this.#options
    this.#readMs = replicaReadMs()
    const members = roster.contacts()
    for (const node of this.#oldest.keys())
      if (!members.has(node) || roster.absentMs(node) >= syncTimeoutMs()) this.#oldest.delete(node)
  }

  /** The oldest snapshot for which versions are kept. One whose time is over hides the younger ones of its node, which still have theirs. */
  readonly oldest = (): number => {
    let oldest = Number.POSITIVE_INFINITY
    const now = performance.now()
    for (const { at, since } of this.#oldest.values()) {
      const ageMs = Math.floor(now - since)
      // The wall clock may have been set back.
      const nowMs = Math.max(Date.now(), millisecondsOf(at) + ageMs)
      oldest = Math.min(oldest, ageMs < this.#readMs ? at : endOfMillisecond(nowMs - this.#readMs))
    }
    return oldest
  }
}

export interface LocalReaders {
  /** The snapshot that a reader gets now; undefined while no database is open. */
  now(): Timestamp | undefined
  /** Process ids of the sessions whose snapshots are older. */
  before(at: Timestamp): readonly number[]
  end(pid: number): void
  /** They are not waited for: what they have not answered yet, their sessions do. */
  otherThreads(): OtherThreads | undefined
  /** Meanwhile sessions get no snapshot. */
  refuse(isRefused: boolean): void
  afterApplying(run: () => void): void
}

/**
 * A replica's side. One that catches up applies commits in one write with the removal of what they have replaced. Until that write is
 * over it has no snapshot to give: the old one is losing its rows, and the new one is not there yet.
 */
export class Purging {
  /** What new messages wait for. A statement in the midst of one is refused. */
  over: Promise<void> | undefined
  readonly #readers: LocalReaders

  constructor(readers: LocalReaders) {
    this.#readers = readers
  }

  /** Resolves when nobody reads what the batches take away. */
  untilUnread(batches: readonly Batch[]): Promise<void> | undefined {
    const mark = garbageMarkIn(batches)
    if (mark === 0) return undefined
    if (this.#readers.before(mark).length > 0) return this.#outlast(mark)
    this.#begin(mark)
    return undefined
  }

  async #outlast(mark: Timestamp): Promise<void> {
    for (const end = performance.now() + GRACE_MS; this.#readers.before(mark).length > 0; await sleep(10))
      if (performance.now() > end) this.#endBefore(mark)
    this.#begin(mark)
  }

  #begin(mark: Timestamp): void {
    const readers = this.#readers
    const others = readers.otherThreads()
    if (others !== undefined && others.oldest() < mark) others.recall()
    if ((readers.now() ?? mark) >= mark) return
    let resolve!: () => void
    this.over = new Promise<void>((done) => (resolve = done))
    readers.refuse(true)
    readers.afterApplying(() => {
      readers.refuse(false)
      this.over = undefined
      resolve()
    })
  }

  #endBefore(at: Timestamp): void {
    for (const pid of this.#readers.before(at)) this.#readers.end(pid)
  }
}

/** Older snapshots lose something by these batches. 0: none does. */
function garbageMarkIn(batches: readonly Batch[]): Timestamp {
  let mark = 0
  // The mark may be in another part of a large batch than what goes.
  for (const batch of batches.some((each) => asWriteBatch(each).purges) ? batches : []) {
    forEachOperation(batch.serialize(), (operation) => {
      if (operation.kind === 'put' && operation.key === GARBAGE_MARK)
        mark = Math.max(mark, Buffer.from(operation.value).readDoubleLE(0))
    })
  }
  return timestamp(mark)
}
