/**
 * What the sessions' thread and another one tell each other about a connection that is lent. The other thread reads its socket and
 * runs its short statements. What all sessions share stays where it is: locks, the order of commits, and the session's record.
 *
 *     lend ────────────────────────►  reads what the client sends; answers all of it, or nothing
 *           ◄─── question             for a statement's plan, the first time that it comes
 *           ◄─── requests             of all its connections, once a turn: a draft of what is to be locked and written, or
 *     replies ─────────────────────►  messages that it cannot answer. A draft that does not hold counts as those
 *           ◄─── tally                what it has answered, for the statistics
 *     recall ──────────────────────►
 *           ◄─── returned             with the bytes that it did not answer, and those that the socket did not take
 *
 * A read needs no message: which snapshot it reads, and whether its plan still holds, stand in shared memory (`Gate`).
 */
import type { Oid, Timestamp } from '../../../storage/keys/brand.ts'
import type { Draft, OwnWrites } from '../../../storage/kv/kv.ts'
import type { PlannedStatement, TableLock } from '../../plan/plan.ts'
import type { SessionFacts } from './messages.ts'
import type { PackedPlan } from './packing.ts'
import type { Counts } from './pieces.ts'

/** What takes longer is left to the session, which can be cancelled, times out and logs. */
export const ANSWER_MS_MAX = 20

export interface LentSocket {
  readonly descriptor: number
  /** The number of its TLS channel. */
  readonly tls: number | undefined
}

export interface Terms {
  readonly socket: LentSocket
  readonly gate: SharedArrayBuffer
  /** attempt.ts */
  readonly attempt: Int32Array
  readonly epoch: number
  readonly thread: number
  readonly database: Oid
  readonly catalogVersion: number
  readonly session: SessionFacts
  readonly workMemBytes: number
  /** access/row-numbers.ts */
  readonly rowNumbers: BigInt64Array
  readonly standing: Standing
  /** There are cores to spare: a draft is a gain. */
  readonly isAmple: boolean
}

/** What the thread may do itself, as the session's transaction stands. */
export const MAY = { nothing: 0, read: 1, write: 2 } as const

/** Here and below, lists instead of objects: a message carries them in a third of the time. */
export type Standing = readonly [may: (typeof MAY)[keyof typeof MAY], block: Block | undefined]
/** `began`: microseconds since 2000. `isTimed`: the session has to hear of each statement, or it counts as idle. */
export type Block = readonly [began: number, isTimed: boolean, writes: OwnWrites]

/** The offer that is the unnamed statement now, and the unnamed portal. */
export type Unnamed = readonly [statement: number | 'none' | 'unchanged', portal: FinishedPortal | 'none' | 'unchanged']
/** It has run to its end, but in a block it can still be described and executed. `formats`: of its columns. */
export type FinishedPortal = readonly [offer: number, formats: readonly (0 | 1)[]]

/** `messages`: what has come, up to a Sync or a Query; one character a byte. `unnamed`: before them. */
export type Request = readonly [loan: number, messages: string, unnamed: Unnamed, work: Work | undefined]
/** `offer`: that of the last statement. `rows`: a table, then how many rows were inserted, updated and deleted, and so on. */
export type Work = readonly [draft: Draft, offer: number, rows: readonly number[]]
/**
 * `isEntered`: the thread's own answers hold, and `answer` is that to a Sync behind them. `standing`: 'over' ends the loan; what
 * the session has not answered by then it sends itself.
 */
export type Reply = readonly [loan: number, isEntered: boolean, answer: string, standing: Standing | 'same' | 'over']

/** A statement as the client has named it: in Bind, Parse or Query. */
export type Wanted =
  | { readonly by: 'name'; readonly name: string }
  | { readonly by: 'parse'; readonly sql: string; readonly types: readonly Oid[] }
  | { readonly by: 'query'; readonly sql: string }

/** A literal that became a parameter. `negative`: with the minus before it, as the grammar reads -5. */
export interface Taken {
  readonly at: number
  readonly negative: boolean
}
/** Which literals of a query's text stay as they are, and which are its parameters. */
export interface Places {
  readonly fixed: readonly number[]
  readonly lifted: readonly Taken[]
}

interface Column {
  readonly name: string
  readonly tableOid: Oid
  readonly columnNumber: number
  readonly typeOid: Oid
  readonly typeLength: number
  readonly typmod: number
}

/** A statement that the other thread may run. The session answers 'never' for one that it may not, and undefined for a new one. */
export interface Offer {
  /** Counts from 0 in each loan. */
  readonly number: number
  readonly text: string
  readonly plan: PackedPlan
  readonly outerSlots: number
  readonly isPoint: boolean
  /** Of its command, up to the count. */
  readonly tag: string
  readonly locks: readonly TableLock[]
  /** Where a run needs fewer of them: what session/partition-locks.ts finds them by. */
  readonly pruned: { readonly planned: Omit<PlannedStatement, 'plan'>; readonly named: readonly Oid[] } | undefined
  /** Tables whose rows it changes or locks. */
  readonly writes: readonly Oid[]
  readonly scans: boolean
  readonly parameterTypes: readonly Oid[]
  /** undefined: it gives no rows. */
  readonly columns: readonly Column[] | undefined
  /** It stands for all queries that differ in these literals only. */
  readonly places: Places | undefined
}

/** Runs of one statement. */
export interface Runs {
  calls: number
  rows: number
  totalMs: number
  minimumMs: number
  maximumMs: number
  /** Of squares, for the deviation. */
  squares: number
}

export function countRun(runs: Runs, ms: number, rows: number): void {
  runs.calls++
  runs.rows += rows
  runs.totalMs += ms
  runs.squares += ms * ms
  if (ms < runs.minimumMs) runs.minimumMs = ms
  if (ms > runs.maximumMs) runs.maximumMs = ms
}

/** Since the last one. */
export interface Tally {
  /** How often the thread has answered; and the transactions that the session has not heard of. */
  readonly answers: number
  readonly transactions: number
  readonly counts: Counts
  /** By the numbers of their offers. */
  readonly runs: ReadonlyMap<number, Runs>
  /** The last statement, and when it began and ended: microseconds since 2000. */
  readonly text: string
  readonly began: number
  readonly ended: number
}

export type LoanOrder =
  | { readonly kind: 'lend'; readonly loan: number; readonly terms: Terms }
  | { readonly kind: 'recall'; readonly loan: number }
  | { readonly kind: 'replies'; readonly replies: readonly Reply[] }

export type LoanReport =
  | { readonly kind: 'requests'; readonly requests: readonly Request[] }
  /** The client sends no more, while a request waits. */
  | { readonly kind: 'deserted'; readonly loan: number }
  | { readonly kind: 'tally'; readonly loan: number; readonly tally: Tally }
  | {
      readonly kind: 'returned'
      readonly loan: number
      /** Decrypted, while `unsent` is encrypted. */
      readonly unread: Uint8Array
      readonly unsent: Uint8Array
      readonly unnamed: Unnamed
      /** For the log: what went wrong that should not. */
      readonly trouble: string | undefined
    }

const EPOCH = 0
const VISIBLE = 1
const CLOCK = 2
/** Nanoseconds of the steady clock, 0 for ever; and milliseconds of the wall's. */
const UNTIL_STEADY = 3
const UNTIL_WALL = 4
/** Each thread has two words from here on: the snapshot that it reads at, and that of its oldest draft under way. */
const THREADS = UNTIL_WALL + 1
const reading = (thread: number): number => THREADS + 2 * (thread - 1)

/**
 * The sessions' thread writes the newest snapshot here before anybody hears of its commit. Before it lets anything happen that a lent
 * connection would have to notice, it begins a new epoch. The others look at the epoch last, so an answer that they send is one that
 * the session could have given:
 *
 *     enter (take the snapshot, show it to the garbage collector) → run → leave → still the loan's epoch? → send
 */
export class Gate {
  readonly memory: SharedArrayBuffer
  readonly #words: BigInt64Array
  readonly #epoch: Int32Array

  constructor(memory: SharedArrayBuffer) {
    this.memory = memory
    this.#words = new BigInt64Array(memory)
    this.#epoch = new Int32Array(memory)
  }
  static of(threads: number): Gate {
    return new Gate(new SharedArrayBuffer(8 * reading(threads + 1)))
  }

  get epoch(): number {
    return Atomics.load(this.#epoch, EPOCH)
  }
  newEpoch(): void {
    Atomics.add(this.#epoch, EPOCH, 1)
  }

  /** A primary's lease, by both of its clocks: it runs out also while the sessions' thread stands still. Undefined: there is no end. */
  openFor(leftMs: () => number | undefined): void {
    // Read first: a pause in between then makes it shorter.
    const [steady, wall] = [process.hrtime.bigint(), Date.now()]
    const ms = leftMs()
    Atomics.store(this.#words, UNTIL_WALL, BigInt(wall + Math.floor(ms ?? 0)))
    Atomics.store(this.#words, UNTIL_STEADY, ms === undefined ? 0n : steady + BigInt(Math.floor(ms * 1e6)))
  }
  get isOpen(): boolean {
    const until = Atomics.load(this.#words, UNTIL_STEADY)
    return until === 0n || (process.hrtime.bigint() < until && Date.now() < Atomics.load(this.#words, UNTIL_WALL))
  }

  /** `clock`: microseconds since 2000. Threads' clocks differ within a millisecond, and now() must not lie before a row's. */
  publish(visible: Timestamp, clock: number): void {
    Atomics.store(this.#words, CLOCK, BigInt(clock))
    Atomics.store(this.#words, VISIBLE, BigInt(visible))
  }
  get clock(): number {
    return Number(Atomics.load(this.#words, CLOCK))
  }

  enter(thread: number): Timestamp {
    for (let visible = Atomics.load(this.#words, VISIBLE); ;) {
      Atomics.store(this.#words, reading(thread), visible)
      // Else `oldest` may have looked in between, and seen neither.
      const again = Atomics.load(this.#words, VISIBLE)
      if (again === visible) return Number(visible) as Timestamp
      visible = again
    }
  }
  leave(thread: number): void {
    Atomics.store(this.#words, reading(thread), 0n)
  }
  /** Before it leaves: that a row was deleted since a draft's snapshot must show until the draft is entered. 0: it has none. */
  keep(thread: number, snapshot: number): void {
    Atomics.store(this.#words, reading(thread) + 1, BigInt(snapshot))
  }

  /** No thread reads at an older snapshot, nor will. */
  oldest(): number {
    let oldest = Atomics.load(this.#words, VISIBLE)
    for (let at = THREADS; at < this.#words.length; at++) {
      const snapshot = Atomics.load(this.#words, at)
      if (snapshot !== 0n && snapshot < oldest) oldest = snapshot
    }
    return Number(oldest)
  }
}
