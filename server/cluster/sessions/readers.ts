/**
 * Readers on replicas and the primary's garbage collection. With each heartbeat a replica tells its oldest snapshot, and the primary
 * keeps what that sees, for alopex.max_replica_read at most. Where versions go all the same (the read is older, or its node was out
 * of touch), the replica waits a little for its readers, then ends them.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import { forEachOperation, WriteBatch } from '../../../storage/engine/batch.ts'
import type { Batch } from '../../../storage/engine/engine.ts'
import { type NodeId, type Timestamp, timestamp } from '../../../storage/keys/brand.ts'
import { GARBAGE_MARK } from '../../../storage/keys/map.ts'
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

  /** The oldest snapshot for which versions are kept. */
  readonly oldest = (): number => {
    let oldest = Number.POSITIVE_INFINITY
    const now = performance.now()
    for (const { at, since } of this.#oldest.values()) if (now - since < this.#readMs) oldest = Math.min(oldest, at)
    return oldest
  }
}

export interface LocalReaders {
  /** Process ids of the sessions whose snapshots are older. */
  before(at: Timestamp): readonly number[]
  end(pid: number): void
}

/** A replica's side: resolves when nobody reads what the batches take away. */
export function untilUnread(batches: readonly Batch[], readers: LocalReaders): Promise<void> | undefined {
  // The mark may be in another part of a large batch than what goes.
  if (!batches.some((batch) => batch instanceof WriteBatch && batch.purges)) return undefined
  if (readers.before(timestamp(Number.MAX_SAFE_INTEGER)).length === 0) return undefined
  let mark = 0
  for (const batch of batches) {
    forEachOperation(batch.serialize(), (operation) => {
      if (operation.kind === 'put' && operation.key === GARBAGE_MARK)
        mark = Math.max(mark, Buffer.from(operation.value).readDoubleLE(0))
    })
  }
  const inTheWay = (): readonly number[] => readers.before(timestamp(mark))
  if (inTheWay().length === 0) return undefined
  return (async () => {
    for (const end = performance.now() + GRACE_MS; inTheWay().length > 0; await sleep(10))
      if (performance.now() > end) for (const pid of inTheWay()) readers.end(pid)
  })()
}
