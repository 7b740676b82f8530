/**
 * What the sessions' thread and another one tell each other about a job: a fragment of a plan, to be run for some pieces.
 *
 *     start ───────────────────────►  claims a piece, runs it, claims the next
 *           ◄─── question             about the catalog or a setting; the thread waits for the answer
 *           ◄─── rows … done          of each piece, in order; or: failed, refused
 *     credit ──────────────────────►  rows were taken: more may come
 *     stop ────────────────────────►
 *           ◄─── ended                nothing is read any more: the snapshot may go
 *
 * Who has which piece stands in shared memory (`Claims`), so that taking the next needs no message.
 */
import type { Oid, Timestamp } from '../../../storage/keys/brand.ts'
import type { Question } from '../../catalog/store/mirror.ts'
import type { ErrorFields, Notice } from '../../types/error.ts'
import type { Settings } from '../../types/settings.ts'
import type { Instrument } from '../operator.ts'
import type { LoanOrder, LoanReport, Wanted } from './loans.ts'
import type { PackedPlan } from './packing.ts'
import type { Counts, Piece } from './pieces.ts'

/** Bytes of rows that a job sends before it waits for some to be taken. */
export const WINDOW_BYTES = 2 << 20

/** What expressions may ask of their session. */
export interface SessionFacts {
  readonly settings: Settings
  readonly quotesAll: boolean
  readonly searchPath: readonly Oid[]
  readonly tempNamespace: Oid
  readonly userOid: Oid
  readonly transactionStart: number
  readonly statementStart: number
  /** Until statement_timeout is over. */
  readonly leftMs: number
}

export interface Task {
  readonly plan: PackedPlan
  readonly outerSlots: number
  readonly database: Oid
  readonly catalogVersion: number
  readonly snapshot: Timestamp
  /** One packed row. */
  readonly parameters: Uint8Array
  readonly pieces: readonly Piece[]
  readonly claims: Int32Array
  readonly session: SessionFacts
  readonly workMemBytes: number
  readonly spillBytesMax: number
  readonly isInstrumented: boolean
  /** Whether there are cores to spare for reading ahead of its scans. */
  readonly readsAhead: boolean
}

export type Order = JobOrder | LoanOrder
export type JobOrder =
  | { readonly kind: 'start'; readonly job: number; readonly task: Task }
  | { readonly kind: 'credit'; readonly job: number; readonly bytes: number }
  | { readonly kind: 'stop'; readonly job: number }

export type PieceEvent =
  | { readonly kind: 'rows'; readonly rows: Uint8Array }
  | { readonly kind: 'notice'; readonly notice: Notice }
  /** `instruments`: of the packed plan's nodes that have run. Between nodes the gaps become null. */
  | { readonly kind: 'done'; readonly counts: Counts; readonly instruments: readonly (Instrument | null | undefined)[] }
  | { readonly kind: 'failed'; readonly code: string; readonly message: string; readonly fields: ErrorFields }
  /** The session's thread has to run it. `trouble`: for the log; undefined: it needs the session. */
  | { readonly kind: 'refused'; readonly trouble: string | undefined }

/** Of one of ASKED_FUNCTIONS. */
export interface SessionCall {
  readonly source: string
  readonly args: readonly (string | boolean)[]
}
export type CallAnswer =
  { readonly value: string | null } | { readonly code: string; readonly message: string; readonly fields: ErrorFields }

export type Asked = Question | SessionCall | Wanted

export type Report =
  | LoanReport
  | { readonly kind: 'ready' }
  | (PieceEvent & { readonly job: number; readonly piece: number })
  /** `asker`: a job or a loan; they are numbered together. */
  | { readonly kind: 'question'; readonly asker: number; readonly question: Asked }
  | { readonly kind: 'ended'; readonly job: number }

/** Who claims for the session's own thread; jobs have numbers above 0. */
export const LEADER = -1
/** Who has the pieces that other nodes run. */
export const OTHER_NODE = -2

/** One word that says "stop", then one a piece: who has it, 0 while nobody does. */
export class Claims {
  readonly words: Int32Array
  constructor(words: Int32Array) {
    this.words = words
  }
  static of(pieces: number): Claims {
    return new Claims(new Int32Array(new SharedArrayBuffer(4 * (1 + pieces))))
  }

  /** The first piece that is nobody's. */
  claim(who: number): number | undefined {
    for (let at = 1; at < this.words.length; at++)
      if (Atomics.compareExchange(this.words, at, 0, who) === 0) return at - 1
    return undefined
  }
  give(piece: number, to: number): void {
    Atomics.store(this.words, 1 + piece, to)
  }
  ownerOf(piece: number): number {
    return Atomics.load(this.words, 1 + piece)
  }
  stop(): void {
    Atomics.store(this.words, 0, 1)
  }
  get isStopped(): boolean {
    return Atomics.load(this.words, 0) === 1
  }
}
