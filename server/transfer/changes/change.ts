/** Changes of rows on their way from another server, as text: what a migration (cluster-cli/migrate) and a subscription apply. */
import type { Table } from './tables.ts'

/** A value for each column of its table, as text. */
export type Row = readonly (string | null)[]
/** undefined: a large value that has not changed, and was not sent. */
export type PartialRow = readonly (string | null | undefined)[]

export type Change =
  /** One step of a transaction: an insert has no `old`, a delete no `row`. Of `old` only the key need be known. */
  | { readonly kind: 'step'; readonly table: Table; readonly old?: PartialRow; readonly row?: PartialRow }
  /** All that several transactions did to a row. The rows of such changes fit each other only when all have come. */
  | { readonly kind: 'net'; readonly table: Table; readonly old?: Row; readonly row?: Row }
  | { readonly kind: 'truncate'; readonly table: Table }

/** A moment of the source; later ones are larger. */
export type Position = bigint

export interface Piece {
  readonly changes: readonly Change[]
  /** With it all transactions up to there have come, and nothing of a later one. undefined: more has to come first. */
  readonly upTo: Position | undefined
  /** Definitions may have changed. */
  readonly isRedefined?: boolean
}

export interface Stream {
  /**
   * Asking says that the last `upTo` is safe at the target. Without a change for `waitMs`, the piece is empty. What was committed
   * after `until` is held back.
   */
  next(waitMs: number, until?: Position): Promise<Piece>
}

/** What has come does not fit what is here, and never will: it has to begin anew. */
export class BrokenOff extends Error {}

/** For the sessions on both sides: a value has the same text in them, and nothing ends them. */
export const SETTINGS = Object.entries({
  client_encoding: 'UTF8',
  standard_conforming_strings: 'on',
  quote_all_identifiers: 'off',
  DateStyle: 'ISO, YMD',
  IntervalStyle: 'postgres',
  TimeZone: 'UTC',
  extra_float_digits: '3',
  bytea_output: 'hex',
  lc_monetary: 'C',
  xmloption: 'content',
  statement_timeout: '0',
  lock_timeout: '0',
  idle_session_timeout: '0',
  idle_in_transaction_session_timeout: '0',
  default_transaction_isolation: 'read committed',
  default_transaction_read_only: 'off',
  synchronous_commit: 'on',
  check_function_bodies: 'off',
  array_nulls: 'on',
  row_security: 'off',
  'alopex.read_from': 'primary',
})
  .map(([name, value]) => `SET ${name} = '${value}'`)
  .join('; ')
