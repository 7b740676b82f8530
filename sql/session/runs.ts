/** What a session (backend.ts) may ask of the parts above it, which run its statements and keep them by name. */

import type { Oid } from '../../storage/keys/brand.ts'
import type { ReadView, TableLockMode, Txn } from '../../storage/kv/kv.ts'
import type { Execution, Instruments, MutableRow } from '../executor/operator.ts'
import type { Wait } from '../executor/suspend.ts'
import type { Value } from '../types/value.ts'
import type { Drawn } from './drawn-values.ts'
import type { PointRead } from './point.ts'
import type { Portal } from './portal.ts'
import type { Field, MaybePromise, Sink } from './session.ts'
import type { PreparedQuery, Statement } from './statement.ts'
import type { StatementCache } from './statement-cache.ts'
import type { Suspensions } from './suspend.ts'
import type { Level } from './transaction.ts'

/** A prepared statement of this session. */
export interface Named {
  /** As it is bound under the path of `cache`. */
  statement: Statement
  cache: StatementCache
  /** What the client was told its rows are. */
  fields: readonly Field[] | undefined
  /** And what its parameters are. */
  readonly types: readonly Oid[]
  readonly fromSql: boolean
  /** Microseconds since 2000-01-01 UTC. */
  readonly at: number
  readonly text: string
  /** Times it was given its parameters, by Bind or EXECUTE. */
  runs: number
}

/** What no rollback takes back, as it was when a statement began. */
export interface Outset {
  readonly number: number
  readonly doneOutside: number
  readonly drawn: Drawn | undefined
  readonly objectPlaces: readonly number[]
}

/** Runs statements: run.ts. */
export interface Runs {
  /** Counts what was done outside of the transaction and would be done twice: a statement cannot begin anew after it. */
  doneOutside: number
  /** Where the descriptors of large objects stand, by their numbers. Replaced whole, so that an outset can keep it. */
  objectPlaces: readonly number[]
  /** The number of the latest outset. */
  readonly outsets: number
  outset(): Outset
  /** For a statement that is to begin anew; false: it cannot. */
  returnTo(outset: Outset): boolean
  /** Runs one statement whole; gives its command tag. `simple`: fields are sent before the rows. `nested`: inside of another statement. */
  runStatement(
    statement: Statement,
    parameters: readonly Value[],
    sink: Sink,
    simple: boolean,
    nested?: boolean,
  ): MaybePromise<string>
  /** Runs a utility statement of a function inside the statement that calls it. */
  runInside(statement: Statement, parameters: readonly Value[], sink: Sink): MaybePromise<string>
  /** Runs a planned query to its end, rows to the sink. */
  runQuery(
    statement: Statement,
    prepared: PreparedQuery,
    parameters: readonly Value[],
    sink: Sink,
    simple: boolean,
  ): MaybePromise<string>
  /**
   * Gives up to maxRows rows (0: all); the tag when the statement is complete, undefined when there may be more.
   * `announce`: its fields are sent first; what writes tells them when it has ended, and not at all when it fails.
   */
  runPortal(portal: Portal, maxRows: number, sink: Sink, announce?: boolean): MaybePromise<string | undefined>
  /**
   * Only begins a query: `runPortal` then reads it row by row, also what locks them. Gives what it reads, which whoever runs it later
   * has to go back to.
   */
  openPortal(portal: Portal): MaybePromise<ReadView>
  /** A look-up by a whole key inside of a transaction. */
  lookUp(point: PointRead, txn: Txn, parameters: readonly Value[]): MutableRow | undefined
  newExecution(txn: Txn, outerSlots: number, parameters: readonly Value[], instruments?: Instruments): Execution
  /** `subject`: what is asked for, where calls that wait alike may not have each other's answer. */
  suspend(start: () => unknown, wait: Wait, subject?: string): unknown
  /** What `suspend` has waited for in the present statement. */
  readonly suspensions: Suspensions
  /**
   * Does work in which a function may throw Suspend: then it waits, takes back what was written, and does the work again. `writes`: the
   * work writes by itself; else only what functions wrote is taken back, and no transaction is begun for it.
   */
  restartable<T>(work: () => MaybePromise<T>, writes?: boolean): MaybePromise<T>
  /** Runs statements within another one, which afterwards still knows what it has waited for. */
  apart<T>(work: () => MaybePromise<T>): MaybePromise<T>
  /** A function that may throw Suspend is about to be called. */
  beforeCall(): void
  /**
   * For a statement that seems only to read: it comes to hold the state before the next write of a function. Its settings are that
   * function's, not the statement's.
   */
  readonly nextWrite: { readonly before?: Level }
  beforeWrite(mark: Level): void
  /** Whether the present restartable work has called one. */
  readonly hasCalled: boolean
  /**
   * For functions that lock a relation. When somebody is in the way it throws: the row is evaluated again, or the statement run
   * again, once the lock is there.
   */
  lockNow(relation: Oid, mode: TableLockMode): void
}

/** Prepared statements and portals by their names: extended-query.ts. */
export interface NamedQueries {
  keepPrepared(
    name: string,
    statement: Statement,
    fields: readonly Field[] | undefined,
    fromSql: boolean,
    text: string,
  ): void
  /** A prepared query, bound to the catalog as it is now. Throws 26000, and 0A000 when its rows are others than the client was told. */
  preparedQuery(name: string): PreparedQuery
  preparedStatement(name: string): Statement
  closePortal(name: string): void
  closePortalNow(portal: Portal): void
}
