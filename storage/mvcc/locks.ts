/**
 * A lock table: who holds what, who waits in which order. Rows have one (four strengths), tables, other objects and
 * advisory keys another (eight modes). Pure: no clock, no promise. Asking answers 'granted', 'unavailable' or a Wait;
 * when locks are released, waits are settled in the order they came, and their `settle` tells whoever made the promise.
 *
 *     key -> Holding            one owner alone: the common case costs one map entry, the Holding is shared by all its keys
 *     key -> Queue              several holders, or someone waits
 *
 * First come, first served: a request for an object that conflicts with an earlier wait queues behind it (so that a stream of
 * readers cannot starve a writer), unless its owner holds the target already: it then goes before those who wait for it. A row
 * is given at once to whoever gets along with its holders, as in PostgreSQL: foreign keys lock rows that others long to change.
 *
 * A bulk load does not fill the table: once an owner holds many rows its buffered writes stand for their locks (`Bulk`).
 */
import type { TxnId } from '../keys/brand.ts'
import { invariant } from '../keys/invariant.ts'
import type { LockModes, WaitPolicy } from './lock-modes.ts'

/** From here on an owner's buffered writes stand for its exclusive row locks; for those of new rows much sooner. */
export const BULK_FROM = 4096
export const BULK_FROM_NEW = 32

/** Who takes locks: a transaction, or a session for advisory locks that outlive its transactions. */
export class LockOwner {
  /** Its transaction's, once that has one: whoever holds a row does. */
  number: TxnId | undefined
  /** 0 once the transaction is prepared: it belongs to no session then. */
  pid: number
  readonly isSession: boolean
  /** Waits in progress: normally one at most. */
  readonly waits: Wait[] = []
  /** By table number: what it holds, once each. */
  readonly held: [string[], string[]] = [[], []]
  /** By table number: the modes that a transaction held of a target before it asked for one more, in order. */
  readonly grown: [Growth[], Growth[]] = [[], []]
  readonly #holdings: (Holding | undefined)[] = []

  constructor(pid: number, isSession = false) {
    this.pid = pid
    this.isSession = isSession
  }

  /** The one object that stands for "this owner alone, with these modes". */
  holding(mask: number): Holding {
    return (this.#holdings[mask] ??= new Holding(this, mask))
  }
}

interface Growth {
  readonly target: string
  readonly mask: number
}

/** How far an owner's locks went, for savepoints. */
export interface LocksMark {
  readonly held: number
  readonly grown: number
}

class Holding {
  readonly owner: LockOwner
  readonly mask: number
  constructor(owner: LockOwner, mask: number) {
    this.owner = owner
    this.mask = mask
  }
}

export class Queue {
  readonly target: string
  readonly holders = new Map<LockOwner, number>()
  readonly waits: Wait[] = []
  /** Every mode that is held, and perhaps some that were. */
  modesHeld = 0
  constructor(target: string) {
    this.target = target
  }

  hold(owner: LockOwner, mask: number): void {
    this.holders.set(owner, mask)
    this.modesHeld |= mask
  }
}

/** How a wait ended. */
export type WaitOutcome =
  | { readonly kind: 'granted' }
  | { readonly kind: 'deadlock'; readonly detail: string }
  | { readonly kind: 'timeout' }
  | { readonly kind: 'cancelled' }

const GRANTED: WaitOutcome = { kind: 'granted' }

export class Wait {
  readonly owner: LockOwner
  readonly table: LockTable
  readonly queue: Queue
  readonly mode: number
  /** Called once, when the wait ends. Set by who waits. */
  settle: (outcome: WaitOutcome) => void = () => {}
  /** Asked when others let go of the target: the lock would be of no use any more, and is not given. */
  isVain: (() => boolean) | undefined

  constructor(owner: LockOwner, table: LockTable, queue: Queue, mode: number) {
    this.owner = owner
    this.table = table
    this.queue = queue
    this.mode = mode
  }

  get target(): string {
    return this.queue.target
  }
}

/** An owner whose buffered writes stand for its row locks. */
export interface Bulk {
  readonly owner: LockOwner
  /** True when the key is among its buffered writes (or is just about to be). */
  holds(key: string): boolean
  /** In which mode, if it does. */
  modeOf(key: string): number
}

export interface LockEntry {
  readonly owner: LockOwner
  readonly target: string
  readonly mode: string
  readonly granted: boolean
}

/** A transaction and its session do not stand in each other's way. */
function sameSide(a: LockOwner, b: LockOwner): boolean {
  return a === b || (a.pid === b.pid && (a.isSession || b.isSession))
}

export class LockTable {
  readonly modes: LockModes
  /** Where owners keep this table's targets: 0 rows, 1 objects. */
  readonly number: 0 | 1
  readonly #entries = new Map<string, Holding | Queue>()
  readonly #bulks: Bulk[] = []
  /** No bulk holds a key above it. */
  #bulkTop = ''
  /** No target above it has an entry: ascending keys need not be hashed. */
  #entriesTop = ''
  readonly #strongest: number
  /** Modes that others conflict with. */
  readonly #feared: number

  constructor(modes: LockModes, number: 0 | 1) {
    this.modes = modes
    this.number = number
    this.#strongest = 1 << modes.strongest
    this.#feared = modes.conflicts.reduce((all, mask) => all | mask, 0)
  }

  /** Number of entries, for tests and metrics. */
  get size(): number {
    return this.#entries.size
  }

  acquire(owner: LockOwner, target: string, mode: number, policy: WaitPolicy): 'granted' | 'unavailable' | Wait {
    const entry = this.#entries.get(target)
    const bit = 1 << mode
    if (entry === undefined) {
      if (this.#bulks.length > 0 && this.#heldInBulk(owner, target)) return this.acquire(owner, target, mode, policy)
      this.#enter(owner, target, bit)
      return 'granted'
    }
    if (entry instanceof Holding) {
      if (entry.owner === owner) {
        if (!this.#covered(entry.mask, bit)) {
          this.#noteGrowth(owner, target, entry.mask)
          this.#entries.set(target, owner.holding(entry.mask | bit))
        }
        return 'granted'
      }
      if ((this.modes.conflicts[mode]! & entry.mask) !== 0 && policy !== 'wait' && !sameSide(owner, entry.owner))
        return 'unavailable'
      const queue = new Queue(target)
      queue.hold(entry.owner, entry.mask)
      this.#entries.set(target, queue)
      return this.#acquireQueued(owner, queue, mode, policy)
    }
    return this.#acquireQueued(owner, entry, mode, policy)
  }

  #acquireQueued(owner: LockOwner, queue: Queue, mode: number, policy: WaitPolicy): 'granted' | 'unavailable' | Wait {
    const held = queue.holders.get(owner)
    const bit = 1 << mode
    if (held !== undefined && this.#covered(held, bit)) return 'granted'
    if (queue.waits.length === 0 && (this.modes.conflicts[mode]! & queue.modesHeld) === 0) {
      this.#grant(owner, queue, bit)
      return 'granted'
    }
    return this.#acquireContended(owner, queue, mode, policy)
  }

  #acquireContended(
    owner: LockOwner,
    queue: Queue,
    mode: number,
    policy: WaitPolicy,
  ): 'granted' | 'unavailable' | Wait {
    const bit = 1 << mode
    const mine = queue.holders.get(owner) ?? this.#heldBeside(owner, queue)
    // Who holds the target already goes before those who wait for it to let go.
    // So does who stands in nobody's way.
    const place = this.#isHarmless(mode)
      ? queue.waits.findLastIndex((wait) => this.#isHarmless(wait.mode)) + 1
      : mine === undefined
        ? queue.waits.length
        : this.#firstBlockedBy(queue, mine)
    const isFree = !this.#conflictsWithHolders(owner, queue, mode)
    // Who does not want to wait passes nobody.
    const before = policy === 'wait' ? place : queue.waits.length
    if (isFree && (!this.modes.inTurn || !this.#conflictsWithWaits(owner, queue, mode, before))) {
      this.#grant(owner, queue, bit)
      return 'granted'
    }
    if (policy !== 'wait') return 'unavailable'
    const wait = new Wait(owner, this, queue, mode)
    queue.waits.splice(place, 0, wait)
    owner.waits.push(wait)
    return wait
  }

  #isHarmless(mode: number): boolean {
    return (this.#feared & (1 << mode)) === 0
  }

  /** What a transaction's session holds, or a session's transaction. */
  #heldBeside(owner: LockOwner, queue: Queue): number | undefined {
    for (const [holder, mask] of queue.holders) if (sameSide(holder, owner)) return mask
    return undefined
  }

  #firstBlockedBy(queue: Queue, held: number): number {
    const at = queue.waits.findIndex((wait) => (this.modes.conflicts[wait.mode]! & held) !== 0)
    return at < 0 ? queue.waits.length : at
  }

  #grant(owner: LockOwner, queue: Queue, bit: number): void {
    const held = queue.holders.get(owner)
    if (held === undefined) owner.held[this.number].push(queue.target)
    else this.#noteGrowth(owner, queue.target, held)
    queue.hold(owner, (held ?? 0) | bit)
  }

  #noteGrowth(owner: LockOwner, target: string, mask: number): void {
    if (!owner.isSession) owner.grown[this.number].push({ target, mask })
  }

  #covered(mask: number, bit: number): boolean {
    if ((mask & bit) !== 0) return true
    for (let mode = 0; mode < this.modes.covers.length; mode++) {
      if ((mask & (1 << mode)) !== 0 && (this.modes.covers[mode]! & bit) !== 0) return true
    }
    return false
  }

  #conflictsWithHolders(owner: LockOwner, queue: Queue, mode: number): boolean {
    const conflicts = this.modes.conflicts[mode]!
    for (const [holder, mask] of queue.holders) if ((mask & conflicts) !== 0 && !sameSide(holder, owner)) return true
    return false
  }

  /** Against the first `before` waits of the queue. */
  #conflictsWithWaits(owner: LockOwner, queue: Queue, mode: number, before: number): boolean {
    const conflicts = this.modes.conflicts[mode]!
    for (let i = 0; i < before; i++) {
      const wait = queue.waits[i]!
      if ((conflicts & (1 << wait.mode)) !== 0 && !sameSide(wait.owner, owner)) return true
    }
    return false
  }

  /** What the owner holds here, and in which modes. */
  allHeldBy(owner: LockOwner): readonly (readonly [target: string, mode: number])[] {
    return owner.held[this.number].flatMap((target) => {
      const mask = this.heldBy(owner, target)
      return this.modes.names.flatMap((_, mode) => ((mask & (1 << mode)) === 0 ? [] : [[target, mode] as const]))
    })
  }

  /** Lets go of everything the owner holds here; whoever can go on is granted. */
  releaseAll(owner: LockOwner): void {
    const targets = owner.held[this.number]
    for (let i = 0; i < targets.length; i++) this.#release(owner, targets[i]!)
    owner.held[this.number] = []
    owner.grown[this.number] = []
  }

  mark(owner: LockOwner): LocksMark {
    return { held: owner.held[this.number].length, grown: owner.grown[this.number].length }
  }

  /** Lets go of what the owner took since the mark, but for the targets that it keeps, in the mode that it first had. */
  releaseSince(owner: LockOwner, mark: LocksMark, keeps: (target: string) => boolean): void {
    const grown = owner.grown[this.number].splice(mark.grown)
    for (const { target, mask } of grown.reverse()) this.#shrink(owner, target, mask)
    const targets = owner.held[this.number]
    const since = targets.splice(mark.held)
    for (const target of since) {
      if (keeps(target)) targets.push(target)
      else this.#release(owner, target)
    }
  }

  /** Lets go of what the owner has taken in one step, if it has. */
  releaseLate(owner: LockOwner, target: string): void {
    if (owner.grown[this.number].some((each) => each.target === target)) return
    const targets = owner.held[this.number]
    const at = targets.lastIndexOf(target)
    if (at < 0) return
    targets.splice(at, 1)
    this.#release(owner, target)
  }

  /** Lets go of one mode; false when it was not held. */
  releaseMode(owner: LockOwner, target: string, mode: number): boolean {
    const entry = this.#entries.get(target)
    const bit = 1 << mode
    const held =
      entry === undefined
        ? 0
        : entry instanceof Holding
          ? entry.owner === owner
            ? entry.mask
            : 0
          : (entry.holders.get(owner) ?? 0)
    if (entry === undefined || (held & bit) === 0) return false
    if (held === bit) {
      const targets = owner.held[this.number]
      targets.splice(targets.indexOf(target), 1)
      this.#release(owner, target)
    } else this.#shrink(owner, target, held & ~bit)
    return true
  }

  /** The owner goes on with fewer modes of the target. */
  #shrink(owner: LockOwner, target: string, mask: number): void {
    const entry = this.#entries.get(target)
    if (entry instanceof Queue) {
      entry.hold(owner, mask)
      this.#serve(entry)
    } else this.#entries.set(target, owner.holding(mask))
  }

  #release(owner: LockOwner, target: string): void {
    const entry = this.#entries.get(target)
    invariant(entry !== undefined, `a lock on ${target} was lost`)
    if (entry instanceof Holding) {
      this.#entries.delete(target)
      return
    }
    entry.holders.delete(owner)
    if (entry.waits.length > 0 || entry.holders.size <= 1) this.#serve(entry)
  }

  /** Ends a wait that was not granted. */
  abandon(wait: Wait, outcome: WaitOutcome): void {
    const at = wait.queue.waits.indexOf(wait)
    if (at < 0) return
    wait.queue.waits.splice(at, 1)
    this.#settle(wait, outcome)
    this.#serve(wait.queue)
  }

  /** Grants what can be granted, in order; a queue nobody waits in folds back to a Holding, or away. */
  #serve(queue: Queue): void {
    const granted = queue.waits.filter((wait) => wait.isVain?.() === true)
    for (const wait of granted) queue.waits.splice(queue.waits.indexOf(wait), 1)
    let ahead = 0
    // Behind a wait for the strongest mode nobody can go on: a hot row's long queue costs nothing here.
    for (let i = 0; i < queue.waits.length && (ahead & this.#strongest) === 0;) {
      const wait = queue.waits[i]!
      const isBehind =
        (this.modes.conflicts[wait.mode]! & ahead) !== 0 && this.#conflictsWithWaits(wait.owner, queue, wait.mode, i)
      if (isBehind || this.#conflictsWithHolders(wait.owner, queue, wait.mode)) {
        ahead |= 1 << wait.mode
        i++
      } else {
        queue.waits.splice(i, 1)
        this.#grant(wait.owner, queue, 1 << wait.mode)
        granted.push(wait)
      }
    }
    if (queue.waits.length === 0 && queue.holders.size <= 1) {
      const [last] = queue.holders
      if (last === undefined) this.#entries.delete(queue.target)
      else this.#entries.set(queue.target, last[0].holding(last[1]))
    }
    for (const wait of granted) this.#settle(wait, GRANTED)
  }

  #settle(wait: Wait, outcome: WaitOutcome): void {
    wait.owner.waits.splice(wait.owner.waits.indexOf(wait), 1)
    wait.settle(outcome)
  }

  /** The processes of all who hold it. */
  holdersOf(target: string): number[] {
    const entry = this.#entries.get(target)
    if (entry === undefined) return []
    return entry instanceof Holding ? [entry.owner.pid] : Array.from(entry.holders.keys(), ({ pid }) => pid)
  }

  /** Whether another process than `pid` holds it in this very mode, or waits to. */
  isWantedByOther(target: string, mode: number, pid: number): boolean {
    const entry = this.#entries.get(target)
    if (entry === undefined) return false
    const bit = 1 << mode
    if (entry instanceof Holding) return (entry.mask & bit) !== 0 && entry.owner.pid !== pid
    if ((entry.modesHeld & bit) !== 0)
      for (const [owner, mask] of entry.holders) if ((mask & bit) !== 0 && owner.pid !== pid) return true
    return entry.waits.some((wait) => wait.mode === mode && wait.owner.pid !== pid)
  }

  /** Conflicting holders. */
  holdersBefore(wait: Wait): LockOwner[] {
    const conflicts = this.modes.conflicts[wait.mode]!
    const out: LockOwner[] = []
    for (const [holder, mask] of wait.queue.holders)
      if ((mask & conflicts) !== 0 && !sameSide(holder, wait.owner)) out.push(holder)
    return out
  }

  /** Conflicting waits before it, in the order that is proposed for its queue. */
  waitsBefore(wait: Wait, order: readonly Wait[] = wait.queue.waits): Wait[] {
    const conflicts = this.modes.conflicts[wait.mode]!
    return order
      .slice(0, order.indexOf(wait))
      .filter((other) => (conflicts & (1 << other.mode)) !== 0 && !sameSide(other.owner, wait.owner))
  }

  /**
   * Who keeps a wait from going on, as PostgreSQL tells it. Of those who wait for a row only the first waits for its holders,
   * the lowest number first, and the rest for those before them.
   */
  blockersOf(wait: Wait): LockOwner[] {
    const holders = this.holdersBefore(wait)
    const earlier = this.waitsBefore(wait)
    if (this.modes.inTurn) return [...holders, ...earlier.map(({ owner }) => owner)]
    const isHolder = wait.queue.holders.has(wait.owner)
    const ahead = isHolder ? [] : earlier.filter(({ owner }) => !wait.queue.holders.has(owner))
    return ahead.length > 0
      ? ahead.map(({ owner }) => owner)
      : holders.length > 0
        ? holders.sort((a, b) => a.number! - b.number!).slice(0, 1)
        : earlier.map(({ owner }) => owner)
  }

  /** Whoever waits next waits for this owner, who now waits for it. */
  isMutual(wait: Wait): boolean {
    const { waits, holders } = wait.queue
    const next = waits[waits.indexOf(wait) + 1]
    const held = next === undefined ? undefined : holders.get(next.owner)
    return this.modes.inTurn && held !== undefined && (held & this.modes.conflicts[wait.mode]!) !== 0
  }

  /** Gives a queue another order: who can go on now is granted. */
  reorder(queue: Queue, order: readonly Wait[]): void {
    queue.waits.splice(0, queue.waits.length, ...order)
    this.#serve(queue)
  }

  /** Modes that `owner` holds on the target, as a mask. */
  heldBy(owner: LockOwner, target: string): number {
    const entry = this.#entries.get(target)
    if (entry === undefined) return 0
    if (entry instanceof Holding) return entry.owner === owner ? entry.mask : 0
    return entry.holders.get(owner) ?? 0
  }

  /** True when the target has no entry and no other owner's buffered write stands for one. */
  isFree(owner: LockOwner, target: string): boolean {
    return (target > this.#entriesTop || !this.#entries.has(target)) && this.#otherBulk(owner, target) === undefined
  }

  /** This owner's buffered writes, none of them above `top`, stand for its locks from now on. */
  addBulk(bulk: Bulk, top: string): void {
    this.#bulks.push(bulk)
    this.raiseBulkTop(top)
  }

  /** A bulk is about to write a key: keys mostly ascend, and those of others need not be asked about one above them all. */
  raiseBulkTop(key: string): void {
    if (key > this.#bulkTop) this.#bulkTop = key
  }

  removeBulk(owner: LockOwner): void {
    const at = this.#bulks.findIndex((bulk) => bulk.owner === owner)
    if (at >= 0) this.#bulks.splice(at, 1)
    if (this.#bulks.length === 0) this.#bulkTop = ''
  }

  #otherBulk(owner: LockOwner, key: string): Bulk | undefined {
    if (key > this.#bulkTop) return undefined
    for (let i = 0; i < this.#bulks.length; i++) {
      const bulk = this.#bulks[i]!
      if (bulk.owner !== owner && bulk.holds(key)) return bulk
    }
    return undefined
  }

  /** A lock that only a buffered write stands for gets its entry now that someone else asks. */
  #heldInBulk(owner: LockOwner, key: string): boolean {
    const bulk = this.#otherBulk(owner, key)
    if (bulk === undefined) return false
    this.hold(bulk, key)
    return true
  }

  /** Enters a lock that has had no entry. */
  hold(bulk: Bulk, key: string): void {
    this.#enter(bulk.owner, key, 1 << bulk.modeOf(key))
  }

  #enter(owner: LockOwner, target: string, mask: number): void {
    if (this.#entries.size === 0 || target > this.#entriesTop) this.#entriesTop = target
    this.#entries.set(target, owner.holding(mask))
    owner.held[this.number].push(target)
  }

  /** Whether someone waits for the target. */
  isAwaited(target: string): boolean {
    const held = this.#entries.get(target)
    return held instanceof Queue && held.waits.length > 0
  }

  *rows(): Generator<LockEntry> {
    const entry = (owner: LockOwner, target: string, mode: number, granted: boolean): LockEntry => ({
      owner,
      target,
      mode: this.modes.names[mode]!,
      granted,
    })
    for (const [target, held] of this.#entries) {
      const holders: Iterable<readonly [LockOwner, number]> =
        held instanceof Holding ? [[held.owner, held.mask]] : held.holders
      for (const [owner, mask] of holders) {
        for (let mode = 0; mode < this.modes.names.length; mode++)
          if ((mask & (1 << mode)) !== 0) yield entry(owner, target, mode, true)
      }
      if (held instanceof Queue) for (const wait of held.waits) yield entry(wait.owner, target, wait.mode, false)
    }
  }
}
