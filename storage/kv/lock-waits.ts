/**
 * The waiting side of locks: makes a promise of each Wait, with its lock_timeout, its cancellation, and the search for
 * deadlocks. Without a deadlock timeout the search runs when a wait begins and its own transaction is the victim; with
 * one it runs when the wait has lasted so long, as PostgreSQL's does.
 */
import type { Clock } from '../keys/clock.ts'
import { describeWait, findDeadlock } from '../mvcc/deadlock.ts'
import { OBJECT_MODES, ROW_MODES, TABLE_MODE_NUMBER, type WaitPolicy } from '../mvcc/lock-modes.ts'
import { type LockOwner, LockTable, Wait, type WaitOutcome } from '../mvcc/locks.ts'
import { KvError } from '../range/errors.ts'
import type { LongWait } from './kv.ts'

export interface WaitLimits {
  lockTimeoutMs(): number
  readonly deadlockTimeoutMs?: (() => number) | undefined
  /** Called when a wait has lasted the deadlock timeout without being one, and when it then gets its lock. */
  readonly onLongWait?: ((wait: LongWait) => void) | undefined
}

/** No mode of rows has its number. */
const EXCLUDING = TABLE_MODE_NUMBER['access-exclusive']

export class Locks {
  readonly rows = new LockTable(ROW_MODES, 0)
  readonly objects = new LockTable(OBJECT_MODES, 1)
  readonly #clock: Clock
  readonly #waits = new Set<Wait>()
  readonly #beforeExcluding: () => void

  /** `beforeExcluding`: called when a lock is asked for that even readers have to wait for. */
  constructor(clock: Clock, beforeExcluding: () => void = () => {}) {
    this.#clock = clock
    this.#beforeExcluding = beforeExcluding
  }

  /** undefined: granted. false: skipped. A promise of true: it waits. Throws lock-not-available for 'nowait'. */
  acquire(
    table: LockTable,
    owner: LockOwner,
    target: string,
    mode: number,
    policy: WaitPolicy,
    limits: WaitLimits,
    isVain?: () => boolean,
  ): Promise<boolean> | false | undefined {
    if (mode === EXCLUDING) this.#beforeExcluding()
    const answer = table.acquire(owner, target, mode, policy)
    if (answer === 'granted') return undefined
    if (answer instanceof Wait) {
      answer.isVain = isVain
      return this.#wait(answer, limits)
    }
    if (policy === 'skip') return false
    throw new KvError({ kind: 'lock-not-available' })
  }

  #wait(wait: Wait, limits: WaitLimits): Promise<boolean> {
    return new Promise((resolve, reject) => {
      const timers: (() => void)[] = []
      let long: LongWait | undefined
      this.#waits.add(wait)
      wait.settle = (outcome) => {
        this.#waits.delete(wait)
        for (const cancel of timers) cancel()
        if (outcome.kind !== 'granted') {
          reject(lockError(outcome))
          return
        }
        if (long !== undefined)
          limits.onLongWait?.({ ...long, isOver: true, blockers: [], milliseconds: this.#clock.now() - began })
        resolve(true)
      }
      const search = () => {
        const found = findDeadlock(wait, this.#waits, describeWait)
        if (found?.kind === 'deadlock') wait.table.abandon(wait, found)
        else if (found !== undefined) for (const [queue, order] of found.orders) order[0]!.table.reorder(queue, order)
      }
      const began = this.#clock.now()
      const searchLate = () => {
        search()
        const blockers = [...wait.table.blockersOf(wait)]
        if (!this.#waits.has(wait) || blockers.length === 0) return
        const milliseconds = this.#clock.now() - began
        const lock = describeWait(wait, blockers[0]!)
        long = { isOver: false, lock, blockers: blockers.map(({ pid }) => pid), milliseconds }
        limits.onLongWait?.(long)
      }
      const timeoutMs = limits.lockTimeoutMs()
      const deadlockMs = limits.deadlockTimeoutMs?.() ?? 0
      if (timeoutMs > 0) timers.push(this.#clock.after(timeoutMs, () => wait.table.abandon(wait, { kind: 'timeout' })))
      if (deadlockMs > 0 && !wait.table.isMutual(wait)) timers.push(this.#clock.after(deadlockMs, searchLate))
      else search()
    })
  }

  /** The processes that a process waits for, each once. */
  blockersOf(pid: number): number[] {
    const pids = new Set<number>()
    for (const wait of this.#waits)
      if (wait.owner.pid === pid) for (const blocker of wait.table.blockersOf(wait)) pids.add(blocker.pid)
    return [...pids]
  }

  excludesReader(target: string, pid: number): boolean {
    return this.objects.isWantedByOther(target, EXCLUDING, pid)
  }

  awaitedObject(pid: number): string | undefined {
    return [...this.#waits].find(({ owner, table }) => owner.pid === pid && table === this.objects)?.queue.target
  }

  /** Ends the waits of a process. */
  cancel(pid: number): void {
    for (const wait of [...this.#waits]) if (wait.owner.pid === pid) wait.table.abandon(wait, { kind: 'cancelled' })
  }

  /** Ends an owner's waits and lets go of all it holds. */
  releaseAll(owner: LockOwner): void {
    while (owner.waits.length > 0) owner.waits[0]!.table.abandon(owner.waits[0]!, { kind: 'cancelled' })
    this.rows.releaseAll(owner)
    this.objects.releaseAll(owner)
  }
}

function lockError(outcome: Exclude<WaitOutcome, { kind: 'granted' }>): KvError {
  switch (outcome.kind) {
    case 'deadlock':
      return new KvError({ kind: 'deadlock', detail: outcome.detail })
    case 'timeout':
      return new KvError({ kind: 'lock-timeout' })
    case 'cancelled':
      return new KvError({ kind: 'cancelled' })
  }
}
