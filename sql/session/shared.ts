/** What all sessions of a process share. The session's type is left open, so that backend.ts can stand on this. */

import type { Oid } from '../../storage/keys/brand.ts'
import type { Kv } from '../../storage/kv/kv.ts'
import type { FunctionRow } from '../catalog/catalog.ts'
import type { CatalogStore } from '../catalog/store/store.ts'
import type { Counters } from '../executor/counters.ts'
import type { Threads } from '../executor/exchange/threads.ts'
import type { Pause } from '../executor/operator.ts'
import type { TableSizes } from '../planner/level.ts'
import type { CallInfo } from '../types/function.ts'
import type { TriggerEvent } from '../types/trigger.ts'
import type { Row, Value } from '../types/value.ts'
import type { VectorIndexes } from '../vector/vector-index.ts'
import type { Backups } from './backups.ts'
import type { Cluster, Steering } from './nodes/cluster.ts'
import type { PreparedTransactions } from './prepared-transactions.ts'
import type { ReplacedTables } from './replaced-tables.ts'
import type { Lendable } from './session.ts'
import type { Configuration } from './settings/configuration.ts'
import type { StatementStatistics } from './statistics/statement-statistics.ts'
import type { YoungIndexes } from './young-indexes.ts'

export interface CountedSizes extends TableSizes {
  /** For people: the true number of rows; of a large table that this process has not counted yet, about. */
  live(table: Oid): number
}

/** Lends connections to other threads: lending.ts. */
export interface Lender<Session> {
  /** As `Session.offer`. */
  offer(session: Session, connection: Lendable): number
  /** From now on no other thread answers for a connection that it has. */
  recall(): void
}

export interface SharedBy<Session> {
  readonly kv: Kv
  readonly catalogs: CatalogStore
  readonly vectors: VectorIndexes
  readonly young: YoungIndexes
  readonly replaced: ReplacedTables
  /** undefined: there is only this one. */
  readonly threads: Threads | undefined
  readonly lender: Lender<Session> | undefined
  readonly sizes: (database: Oid) => CountedSizes
  readonly counters: (database: Oid) => Counters
  readonly statements: StatementStatistics
  /** Of the notifications that were committed since the start, or since `resetAt`. */
  readonly notified: { bytes: number; resetAt?: number }
  /** When pg_stat_reset_shared was last called, by its target. */
  readonly sharedResets: Map<string, number>
  readonly backups: Backups
  readonly prepared: PreparedTransactions
  /** undefined: its settings are those that it was opened with. */
  readonly configuration: Configuration | undefined
  /** undefined: a server on its own. */
  readonly cluster: Cluster | undefined
  /** undefined: the database is in memory. */
  readonly steering: Steering | undefined
  /** Makes a server on its own the primary of a new cluster, while its sessions go on. */
  foundCluster(): Promise<Cluster>
  /** Nothing can ever be written. */
  readonly isSnapshot: boolean
  readonly startedAt: number
  readonly reloadedAt?: number | undefined
  readonly backends: ReadonlyMap<number, Session>
  /** Users' functions: sql/routines. */
  readonly routines: {
    readonly run: (session: Session, fn: Oid, call: CallInfo, args: readonly Value[]) => Iterable<Value>
    readonly call: (session: Session, fn: Oid, call: CallInfo, args: readonly Value[]) => Value
    readonly callProcedure: (
      session: Session,
      row: FunctionRow,
      args: readonly Value[],
      isTop: boolean,
    ) => Generator<Pause, Value, undefined>
    readonly callTrigger: (
      session: Session,
      fn: Oid,
      event: TriggerEvent,
    ) => Generator<Pause, Row | undefined, undefined>
    readonly callEventTrigger: (
      session: Session,
      fn: Oid,
      event: string,
      tag: string,
    ) => Generator<Pause, void, undefined>
  }
  log(level: 'info' | 'warn' | 'error' | 'fatal', message: string, fields?: Record<string, unknown>): void
  ended(backend: Session): void
}
