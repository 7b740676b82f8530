/**
 * A transaction reads at one snapshot, and at READ COMMITTED each statement takes a newer one. Some readers stay behind, and the
 * versions that they see must not be collected:
 *
 *     a view           a statement that others run inside of     until the transaction returns to it, or ends
 *     open scans       cursors of an earlier statement           until the last of them ends, or the transaction does
 *     a shared one     given to another session or thread        until it is released
 */
import type { Page, Scanner } from '../engine/engine.ts'
import type { Timestamp } from '../keys/brand.ts'
import { SnapshotHolder, type Snapshots } from '../mvcc/snapshots.ts'
import type { ReadView, SharedSnapshot } from './kv.ts'

export class View extends SnapshotHolder implements ReadView {
  hiddenFrom: number | undefined
  constructor(hiddenFrom: number | undefined) {
    super()
    this.hiddenFrom = hiddenFrom
  }
}

/** The open scans of one snapshot, and what keeps it once the transaction has moved on. */
interface Scans {
  open: number
  holder: SnapshotHolder | undefined
}

export class KeptSnapshots {
  readonly #snapshots: Snapshots
  readonly #txn: SnapshotHolder
  /** At the present snapshot. */
  #scans: Scans | undefined
  /** Views, and the holders of earlier scans. */
  #own: Set<SnapshotHolder> | undefined
  #shared: Set<SnapshotHolder> | undefined

  constructor(snapshots: Snapshots, txn: SnapshotHolder) {
    this.#snapshots = snapshots
    this.#txn = txn
  }

  /** The view gets the present snapshot. */
  keep(view: View): void {
    this.#snapshots.share(view, this.#txn)
    ;(this.#own ??= new Set()).add(view)
  }

  /** The transaction reads at the view's snapshot again, if that was kept. */
  returnTo(view: View): void {
    if (this.#own?.delete(view) !== true) return
    if (view.snapshot !== this.#txn.snapshot) {
      this.leaveScans()
      this.#snapshots.share(this.#txn, view)
    }
    this.#snapshots.release(view)
  }

  share(): SharedSnapshot {
    const kept = this.#snapshots.leaveBehind(this.#txn)
    const shared = (this.#shared ??= new Set()).add(kept)
    const release = (): void => {
      shared.delete(kept)
      this.#snapshots.release(kept)
    }
    return Object.assign(kept, { release })
  }

  /** The scan counts as open until it is read to its end or closed. */
  watch(scanner: Scanner): Scanner {
    return new OpenScan(scanner, (this.#scans ??= { open: 0, holder: undefined }), this)
  }

  /** Before the transaction takes another snapshot: a cursor goes on reading at that of its own statement. */
  leaveScans(): void {
    if (this.#scans === undefined || this.#scans.open === 0) return
    this.#scans.holder = this.#snapshots.leaveBehind(this.#txn)
    ;(this.#own ??= new Set()).add(this.#scans.holder)
    this.#scans = undefined
  }

  scanEnded(scans: Scans): void {
    if (--scans.open > 0 || scans.holder === undefined) return
    this.#snapshots.release(scans.holder)
    this.#own?.delete(scans.holder)
  }

  /** The transaction's present snapshot counts too. */
  anyBefore(at: Timestamp): boolean {
    const holders = [this.#txn, ...(this.#own ?? []), ...(this.#shared ?? [])]
    return holders.some(({ isListed, snapshot }) => isListed && snapshot < at)
  }

  /** At the transaction's end. What it has shared stays. */
  release(): void {
    if (this.#own !== undefined) for (const holder of this.#own) this.#snapshots.release(holder)
  }
}

class OpenScan implements Scanner {
  readonly #scanner: Scanner
  readonly #kept: KeptSnapshots
  #scans: Scans | undefined

  constructor(scanner: Scanner, scans: Scans, kept: KeptSnapshots) {
    this.#scanner = scanner
    this.#kept = kept
    this.#scans = scans
    scans.open++
  }

  next(rows: number): Page | undefined {
    const page = this.#scanner.next(rows)
    if (page === undefined) this.#end()
    return page
  }

  close(): void {
    this.#scanner.close()
    this.#end()
  }

  #end(): void {
    if (this.#scans !== undefined) this.#kept.scanEnded(this.#scans)
    this.#scans = undefined
  }
}
