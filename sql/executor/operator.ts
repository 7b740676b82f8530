/**
 * How operators run. An operator is a synchronous generator of batches of rows; when something has to wait (a row lock, a
 * slow client, the end of this statement's time slice) it yields a Pause instead, and every operator above hands that up:
 *
 *     for (const step of input) {
 *       if (step instanceof Pause) { yield step; continue }
 *       …rows…
 *     }
 *
 * So a statement that does not wait runs in one synchronous stretch without a promise (a point query costs no await), and
 * one that does is resumed by its driver (sql/session) when the promise resolves.
 */
import type { Key, Oid } from '../../storage/keys/brand.ts'
import type { Txn } from '../../storage/kv/kv.ts'
import type { Catalog } from '../catalog/catalog.ts'
import type { CallContext } from '../types/function.ts'
import type { Value } from '../types/value.ts'
import type { VectorSettings } from '../vector/settings.ts'
import type { VectorIndexes } from '../vector/vector-index.ts'
import type { Counters, RowChanges } from './counters.ts'
import type { DeferredChecks } from './modify/deferred.ts'
import type { Wait } from './suspend.ts'

export type MutableRow = Value[]
/** At most about 1,024 rows, at least one. The receiver owns the array and the rows in it. */
export type RowBatch = MutableRow[]
export const BATCH_ROWS = 1024

/** How many rows a join gathers for its next batch: few at first, for a LIMIT above may want no more, and finding them may be dear. */
export const grownBatch = (rows: number): number => Math.min(BATCH_ROWS, rows * 2)

/**
 * The size of the next batch, cut so that one ends with the row that a LIMIT needs last. Behind it batches grow from a few rows on: a
 * queue's reader has mostly skipped just those of the other readers. `given`: rows so far.
 */
export const upToFirst = (size: number, given: number, firstRows = 0): number =>
  firstRows <= 0 ? size : Math.min(size, given < firstRows ? firstRows - given : given * 6)

export class Pause {
  /** What to wait for; undefined: the time slice is over, let others run. */
  readonly promise: Promise<unknown> | undefined
  readonly wait: Wait
  constructor(promise?: Promise<unknown>, wait: Wait = 'Lock') {
    this.promise = promise
    this.wait = wait
  }
}
export const SLICE_OVER = new Pause()

/** A pause for work that the caller has begun itself: to run it again would begin it again. */
export class OwnWork extends Pause {}

export type Step = RowBatch | Pause
export type Steps = Generator<Step, void, undefined>

/** A plan compiled for running: made once a plan, run many times. */
export interface Operator {
  run(execution: Execution): Steps
  /** The same run without a generator (cursor.ts). */
  open?(execution: Execution): Cursor
  /** The same run without its first rows, where these need not be made. Not under EXPLAIN ANALYZE, which counts them. */
  readonly behind?: ((execution: Execution, skipped: number) => Steps) | undefined
  /** The same runs by plain calls, where the rows are few (small/small.ts). Not under EXPLAIN ANALYZE either. */
  readonly chain?: RowChain | undefined
}

/**
 * Bound once an execution. Each call of the result is one run, which gives `take` its rows until that answers false.
 * False: this run is the operator's, and what `take` has had does not count.
 */
export type RowChain = (execution: Execution, take: (row: MutableRow) => boolean) => () => boolean

/** It has to be closed, also at its end and after an error. */
export interface Cursor {
  /** Undefined: the end. */
  next(): Step | undefined
  close(): void
}

/** One run of one statement. */
export interface Execution {
  readonly txn: Txn
  readonly catalog: Catalog
  /** As `Transaction.shownCatalog`. */
  readonly shownCatalog?: Catalog | undefined
  readonly context: CallContext
  /** $1… at 0…. */
  readonly parameters: readonly Value[]
  /** Outer slots (nested-loop parameters, correlated values). */
  readonly outer: Value[]
  /** Kept rows of CTEs and working tables by slot; subplans' results by their number. */
  readonly kept: Map<unknown, unknown>
  /** Rows inserted, updated, deleted by the top ModifyTable. */
  affected: number
  /** Bytes a hash table or sort may hold before it spills or fails with 53200. */
  readonly workMemBytes: number
  /** True when the statement's time slice is over: scans and long loops then yield SLICE_OVER. Cheap: compares a counter before it looks at the clock. Throws 57014 when cancelled. */
  sliceOver(): boolean
  /** Asked before work of some hundred microseconds: true when others have had this turn of the event loop; yield SLICE_OVER then. */
  crowded(): boolean
  /** Set while an operator evaluates what it can evaluate again: subqueries in it throw SLICE_OVER when the slice is over (pace.ts). */
  mayPause: boolean
  /** What such a subquery waits for: see `stopOf`. */
  stoppedBy: Pause | undefined
  /** WHERE CURRENT OF: the key of the row that a cursor stands on; undefined when that is no row of the table. Throws 34000, 24000. */
  readonly currentOf?: (cursor: string, table: Oid) => Key | undefined
  /** Throws 40001 when the snapshot is too old for where the table's rows lie in that catalog. */
  readonly refuseMoved?: (catalog: Catalog, table: Oid) => void
  /** As `Transaction.moved`. */
  readonly moved?: ReadonlyMap<number, number> | undefined
  /** Where constraint checks go that wait for the end of the transaction. */
  readonly deferred: DeferredChecks
  /** The graphs of vector indexes, and what the session sets about their searches. */
  readonly vectors: VectorIndexes
  readonly vectorSettings: VectorSettings
  /** What the database counts of its tables and indexes, for the pg_stat views. */
  readonly counters: Counters
  readonly changes: RowChanges
  /** What its temporary files may hold together (temp_file_limit); without it, anything. */
  readonly spillBytesMax?: number
  /** Told of each temporary file when it goes. */
  readonly spilled?: (path: string, bytes: number) => void
  /** Per-node counters for EXPLAIN ANALYZE, when asked. */
  readonly instruments: Instruments | undefined
}

/** Blocks of 8 kB, as EXPLAIN's BUFFERS counts them. */
export interface BufferUse {
  readonly found: number
  readonly read: number
  readonly temporaryRead: number
  readonly temporaryWritten: number
}
export const usedSince = (before: BufferUse, now: BufferUse, sum?: BufferUse): BufferUse => ({
  found: now.found - before.found + (sum?.found ?? 0),
  read: now.read - before.read + (sum?.read ?? 0),
  temporaryRead: now.temporaryRead - before.temporaryRead + (sum?.temporaryRead ?? 0),
  temporaryWritten: now.temporaryWritten - before.temporaryWritten + (sum?.temporaryWritten ?? 0),
})

/** The counters of a run's plan nodes. */
export class Instruments extends Map<object, Instrument> {
  /** What this thread has used so far; undefined: not asked for. */
  readonly buffers: (() => BufferUse) | undefined
  /** The triggers that have fired, by oid. */
  readonly triggers = new Map<Oid, TriggerCalls>()
  constructor(buffers?: () => BufferUse) {
    super()
    this.buffers = buffers
  }
}
export interface TriggerCalls {
  readonly name: string
  readonly table: string
  readonly isConstraint: boolean
  calls: number
  totalMs: number
}
export interface Instrument {
  buffers: BufferUse | undefined
  rows: number
  loops: number
  startupMs: number
  totalMs: number
  /** Rows removed by a filter, memory, batches …: printed by EXPLAIN ANALYZE. */
  extra: Record<string, number | string>
}
