/**
 * SERIALIZABLE: which transactions may not commit, so that some serial order explains what all of them read. The method is
 * PostgreSQL's ("Serializable Snapshot Isolation in PostgreSQL", Ports and Grittner, 2012). A transaction that read what
 * another one, concurrent with it, overwrote comes before that one. This alone does no harm, but every anomaly holds
 *
 *     reader ──► pivot ──► first          each read what the next one wrote; `first` committed before the other two
 *
 * where `reader` and `first` may be the same. A reader that writes nothing is harmed only when `first` had committed before
 * its snapshot. All three must be SERIALIZABLE: others neither fail here nor make anybody fail, and cost nothing.
 *
 * A transaction looks around after each statement and at its commit: for commits that overwrote what it has read, and, once
 * there are some, for others who have read what it writes. Whichever of reader and pivot comes later finds the other one.
 * What has committed is remembered while a transaction is active that began before; when there is much of it, the oldest
 * ones are remembered as one, which may only make more transactions fail.
 *
 * What a transaction is judged by are three timestamps, each the least or greatest of many: over several ranges every one can
 * find its own, and the commit joins them.
 */
import type { Key, Timestamp, TxnId } from '../keys/brand.ts'
import type { KeySpan } from '../keys/map.ts'
import { Footprint } from './footprint.ts'
import { READS_MAX, Reads } from './reads.ts'

/** Commits that are remembered one by one. */
const COMMITS_MAX = 1024
/** Keys and spans that are remembered of all commits together; active transactions share as many. */
const ENTRIES_MAX = 1 << 18
/** Of two commits that are remembered as one. */
const JOINED_MAX = 256
/** An active transaction keeps at least so many, however many others there are. */
const READS_LEAST = 64

const NEVER = Number.POSITIVE_INFINITY

/** Why a transaction may not go on. */
export interface Danger {
  /** What it is in the structure above; `pivot` names the one a reader meets. */
  readonly role: 'reader' | 'pivot'
  readonly pivot: TxnId
  readonly key: Key
}

/** An active SERIALIZABLE transaction. */
export class SerialTxn {
  readonly id: TxnId
  /** The session's process id. */
  readonly pid: number
  readonly snapshot: Timestamp
  /** Declared so; the others may write yet. */
  readonly isReadOnly: boolean
  readonly reads = new Reads()
  /** Keys that it took after another had freed them, since its snapshot: it comes after that one, as after a reader of them. */
  taken: Footprint | undefined
  /** See `transferReads`: a statement or cursor may come to read there afterwards. */
  transfers: { readonly old: Footprint; readonly to: KeySpan }[] | undefined
  /** All their `old`, to rule them out at once. */
  transferred: Footprint | undefined
  hasWritten = false
  /** The earliest commit that overwrote what this one has read, and the earliest that such a one comes before in turn. */
  next = NEVER
  afterNext = NEVER
  pivot: TxnId | undefined
  met: Key | undefined
  /** The newest commit it has looked at. */
  seen = 0
  /** READ ONLY: those who could still make its snapshot one that no serial order has. */
  awaited: Set<SerialTxn> | undefined
  isUnsafe = false
  /** Told once its snapshot is known to be safe, or not. */
  decided: (() => void) | undefined

  constructor(id: TxnId, pid: number, snapshot: Timestamp, isReadOnly: boolean) {
    this.id = id
    this.pid = pid
    this.snapshot = snapshot
    this.isReadOnly = isReadOnly
  }

  /** Nothing that others do can make it fail, or fail because of it: it need not be watched. */
  get isSafe(): boolean {
    return this.awaited?.size === 0 && !this.isUnsafe
  }
}

/** One that has committed, or several neighbours in the order of commits. */
interface Committed {
  readonly id: TxnId
  readonly number: number
  readonly earliest: number
  readonly latest: number
  /** It comes before whatever overwrites its reads only if that one's own `next` is not later: its commit, or its snapshot if it wrote nothing. */
  readonly reach: number
  readonly next: number
  readonly reads: Footprint
  readonly writes: Footprint
}

export class Dependencies {
  /** The snapshot that a transaction would take now: commits after it may be on their way to the disk. */
  readonly #visible: () => Timestamp
  readonly #active = new Set<SerialTxn>()
  /** In the order of their commits. */
  #committed: Committed[] = []
  #entries = 0
  #number = 0
  #latest = 0

  constructor(visible: () => Timestamp) {
    this.#visible = visible
  }

  /** A transaction has taken its snapshot. Undefined: it only reads, and nothing can go wrong. */
  begin(id: TxnId, pid: number, snapshot: Timestamp, isReadOnly: boolean): SerialTxn | undefined {
    const txn = new SerialTxn(id, pid, snapshot, isReadOnly)
    if (isReadOnly) {
      txn.awaited = new Set(Array.from(this.#active).filter((other) => !other.isReadOnly))
      txn.isUnsafe = this.#committed.some(({ latest, next }) => latest > snapshot && next <= snapshot)
      if (txn.isSafe) return undefined
    }
    this.#active.add(txn)
    return txn
  }

  /** Nobody writes to `from` any more: who has read in it counts as having read all of `to`. */
  transferReads(from: KeySpan, to: KeySpan): void {
    const old = new Footprint()
    old.addSpan(from.from, from.to)
    for (const txn of this.#active) {
      ;(txn.transfers ??= []).push({ old, to })
      ;(txn.transferred ??= new Footprint()).addSpan(from.from, from.to)
    }
    for (const { reads } of this.#committed) {
      if (reads.meets(old) === undefined) continue
      const { size } = reads
      reads.addSpan(to.from, to.to)
      this.#entries += reads.size - size
    }
  }

  /** After a statement, and before the commit. `written`: what it has written until now, undefined for nothing. */
  check(txn: SerialTxn, written: (() => Footprint) | undefined): Danger | undefined {
    txn.hasWritten = written !== undefined
    if (txn.transfers !== undefined && txn.reads.meets(txn.transferred!, false) !== undefined)
      for (const { old, to } of txn.transfers)
        if (txn.reads.meets(old, false) !== undefined) txn.reads.addSpan(to.from, to.to)
    this.#lookAtCommits(txn)
    if (txn.afterNext !== NEVER && (txn.hasWritten || txn.afterNext <= txn.snapshot))
      return { role: 'reader', pivot: txn.pivot!, key: txn.met! }
    const key = written === undefined || txn.next === NEVER ? undefined : this.#readBefore(txn, written())
    return key === undefined ? undefined : { role: 'pivot', pivot: txn.id, key }
  }

  #lookAtCommits(txn: SerialTxn): void {
    const { snapshot, reads } = txn
    for (let i = this.#committed.length - 1; i >= 0; i--) {
      const commit = this.#committed[i]!
      if (commit.latest <= snapshot) break
      const key = reads.meets(commit.writes, commit.number <= txn.seen)
      if (key === undefined) continue
      // Of several commits remembered as one, those before the snapshot are not meant.
      txn.next = Math.min(txn.next, Math.max(commit.earliest, snapshot + 1))
      if (commit.next >= txn.afterNext) continue
      txn.afterNext = commit.next
      txn.pivot = commit.id
      txn.met = key
    }
    txn.seen = this.#number
    reads.settle(Math.min(READS_MAX, Math.max(READS_LEAST, Math.floor(ENTRIES_MAX / this.#active.size))))
  }

  /** Whether someone who comes before the transaction ends after its `next` did. One that is not READ ONLY may write yet. */
  #readBefore(txn: SerialTxn, written: Footprint): Key | undefined {
    for (const { reach, reads, writes } of this.#committed) {
      const key = reach >= txn.next ? (reads.meets(written) ?? txn.taken?.meets(writes)) : undefined
      if (key !== undefined) return key
    }
    for (const other of this.#active) {
      if (other === txn || (other.isReadOnly && other.snapshot < txn.next)) continue
      const key = other.reads.meets(written, false)
      if (key === undefined) continue
      // If it does write, its own check finds this transaction.
      const mayEndWell = !other.hasWritten && other.snapshot < txn.next
      if (!mayEndWell || !this.#isOverwritten(written, other.snapshot)) return key
    }
    return undefined
  }

  /** Whether one of these rows has had another version since the snapshot: a reader then saw an older one than is replaced now. */
  #isOverwritten(written: Footprint, snapshot: Timestamp): boolean {
    return this.#committed.some(({ latest, writes }) => latest > snapshot && writes.meets(written) !== undefined)
  }

  /** It commits at `at`, having been checked just before. `written` undefined: it wrote nothing, and `at` does not matter. */
  committed(txn: SerialTxn, at: Timestamp, written: (() => Footprint) | undefined): void {
    const reach = written === undefined ? txn.snapshot : at
    this.#latest = Math.max(this.#latest, reach)
    this.#leave(txn, true)
    // One that wrote nothing matters to those that began before it.
    if (written === undefined && !Array.from(this.#active).some(({ snapshot }) => snapshot < reach)) return
    this.#remember({
      id: txn.id,
      number: ++this.#number,
      earliest: written === undefined ? NEVER : at,
      latest: this.#latest,
      reach,
      next: written === undefined ? NEVER : txn.next,
      reads: txn.reads.whole(),
      writes: written?.() ?? new Footprint(),
    })
  }

  /**
   * The log has not taken the commit of that timestamp, and all before it are settled. No snapshot gets that far until another commit
   * comes, so it must not count as on its way: its own next try would fail on it, and a DEFERRABLE transaction wait for it.
   */
  refused(at: Timestamp): void {
    const latest = this.#visible()
    if (this.#latest === at) this.#latest = latest
    this.#committed = this.#committed.map((commit) => (commit.latest === at ? { ...commit, latest } : commit))
    this.#forget()
  }

  /** It was rolled back, or is known to be safe. */
  ended(txn: SerialTxn): void {
    if (this.#active.has(txn)) this.#leave(txn, false)
  }

  #leave(txn: SerialTxn, isCommitted: boolean): void {
    this.#active.delete(txn)
    for (const reader of this.#active) {
      if (reader.awaited?.delete(txn) !== true) continue
      if (isCommitted && txn.hasWritten && txn.next <= reader.snapshot) reader.isUnsafe = true
      if (reader.isUnsafe || reader.awaited.size === 0) reader.decided?.()
      if (reader.isSafe) this.#active.delete(reader)
    }
    txn.decided?.()
    this.#forget()
  }

  /** Who begins after a commit has become visible has nothing to do with it. */
  #forget(): void {
    let oldest: number = this.#visible()
    for (const { snapshot } of this.#active) if (snapshot < oldest) oldest = snapshot
    let gone = 0
    for (; gone < this.#committed.length && this.#committed[gone]!.latest <= oldest; gone++)
      this.#entries -= sizeOf(this.#committed[gone]!)
    if (gone > 0) this.#committed.splice(0, gone)
  }

  #remember(commit: Committed): void {
    this.#committed.push(commit)
    this.#entries += sizeOf(commit)
    while (this.#committed.length > COMMITS_MAX || (this.#entries > ENTRIES_MAX && this.#committed.length > 1))
      this.#joinOldest()
  }

  /** The older half of the commits becomes half as many. */
  #joinOldest(): void {
    const half = Math.max(2, (this.#committed.length >>> 2) << 1)
    const joined: Committed[] = []
    for (let i = 0; i < half; i += 2) joined.push(join(this.#committed[i]!, this.#committed[i + 1]!))
    this.#committed = [...joined, ...this.#committed.slice(half)]
    this.#entries = this.#committed.reduce((sum, commit) => sum + sizeOf(commit), 0)
  }

  /** For people: '2 active, 5 committed (37 entries)'. */
  print(): string {
    return `${this.#active.size} active, ${this.#committed.length} committed (${this.#entries} entries)`
  }
}

const sizeOf = ({ reads, writes }: Committed): number => reads.size + writes.size

function join(a: Committed, b: Committed): Committed {
  const both = (one: Footprint, other: Footprint): Footprint => {
    one.absorb(other)
    one.fold(JOINED_MAX)
    return one
  }
  return {
    id: b.id,
    number: b.number,
    earliest: Math.min(a.earliest, b.earliest),
    latest: b.latest,
    reach: Math.max(a.reach, b.reach),
    next: Math.min(a.next, b.next),
    reads: both(a.reads, b.reads),
    writes: both(a.writes, b.writes),
  }
}
