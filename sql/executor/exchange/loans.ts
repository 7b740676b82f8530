/**
 * What the sessions' thread and another one tell each other about a connection that is lent. The other thread reads its socket and
 * answers short queries; the session stays where it is, and is idle meanwhile.
 *
 *     lend ────────────────────────►  reads what the client sends; answers all of it, or nothing
 *           ◄─── question             for a statement's plan, the first time that it comes
 *           ◄─── tally                what it has answered, for the statistics
 *     recall ──────────────────────►
 *           ◄─── returned             with the bytes that it did not answer, and those that the socket did not take
 *
 * A query needs no message: which snapshot it reads, and whether its plan still holds, stand in shared memory (`Gate`).
 */
import type { Oid, Timestamp } from '../../../storage/keys/brand.ts'
import type { SessionFacts } from './messages.ts'
import type { PackedPlan } from './packing.ts'
import type { Counts } from './pieces.ts'

/** What takes longer is left to the session, which can be cancelled, times out and logs. */
export const ANSWER_MS_MAX = 20

export interface Terms {
  /** Of the socket. */
  readonly descriptor: number
  readonly gate: SharedArrayBuffer
  readonly epoch: number
  readonly thread: number
  readonly database: Oid
  readonly catalogVersion: number
  readonly session: SessionFacts
  readonly workMemBytes: number
}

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

/** A statement that the other thread may run. */
export interface Offer {
  /** Counts from 0 in each loan. */
  readonly number: number
  readonly text: string
  readonly plan: PackedPlan
  readonly outerSlots: number
  readonly isPoint: boolean
  readonly parameterTypes: readonly Oid[]
  readonly columns: readonly {
    readonly name: string
    readonly tableOid: Oid
    readonly columnNumber: number
    readonly typeOid: Oid
    readonly typeLength: number
    readonly typmod: number
  }[]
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
  readonly transactions: number
  readonly counts: Counts
  /** By the numbers of their offers. */
  readonly runs: ReadonlyMap<number, Runs>
  /** The last statement, and when it began and ended: microseconds since 2000. */
  readonly text: string
  readonly began: number
  readonly ended: number
  /** The offer that is the unnamed statement now. */
  readonly unnamed: number | 'none' | 'unchanged'
}

export type LoanOrder =
  | { readonly kind: 'lend'; readonly loan: number; readonly terms: Terms }
  | { readonly kind: 'recall'; readonly loan: number }

export type LoanReport =
  | { readonly kind: 'tally'; readonly loan: number; readonly tally: Tally }
  | {
      readonly kind: 'returned'
      readonly loan: number
      readonly unread: Uint8Array
      readonly unsent: Uint8Array
      /** For the log: what went wrong that should not. */
      readonly trouble: string | undefined
    }

const EPOCH = 0
const VISIBLE = 1
const CLOCK = 2
/** Nanoseconds of the steady clock, 0 for ever; and milliseconds of the wall's. */
const UNTIL_STEADY = 3
const UNTIL_WALL = 4
/** Thread n has the word so far behind it. */
const READING = UNTIL_WALL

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
    return new Gate(new SharedArrayBuffer(8 * (READING + 1 + threads)))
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
    for (let visible = Atomics.load(this.#words, VISIBLE); ; ) {
      Atomics.store(this.#words, READING + thread, visible)
      // Else `oldest` may have looked in between, and seen neither.
      const again = Atomics.load(this.#words, VISIBLE)
      if (again === visible) return Number(visible) as Timestamp
      visible = again
    }
  }
  leave(thread: number): void {
    Atomics.store(this.#words, READING + thread, 0n)
  }

  /** No thread reads at an older snapshot, nor will. */
  oldest(): number {
    let oldest = Atomics.load(this.#words, VISIBLE)
    for (let at = READING + 1; at < this.#words.length; at++) {
      const reading = Atomics.load(this.#words, at)
      if (reading !== 0n && reading < oldest) oldest = reading
    }
    return Number(oldest)
  }
}
