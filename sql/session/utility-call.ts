/** The circumstances in which a utility statement runs. */
import type { Value } from '../types/value.ts'
import type { Sink } from './session.ts'
import type { PreparedQuery, Statement } from './statement.ts'

export interface UtilityCall {
  /** Of the extended protocol: for EXPLAIN, EXECUTE, DECLARE and CREATE TABLE AS over a query with $n. */
  readonly parameters: readonly Value[]
  readonly sink: Sink
  /** A simple Query: the result's fields have to be sent before its rows. */
  readonly simple: boolean
  /** One of several statements of a simple Query: commands that cannot run inside a transaction block refuse. */
  readonly several: boolean
  /** A statement of a DO block or a procedure. */
  readonly nested: boolean
  /** Earlier statements of its transaction have written. */
  readonly followsWrites?: boolean
  /** Under EXPLAIN ANALYZE: runs the INSERT that fills a new table, and gives its tag. */
  readonly measured?: (statement: Statement, insert: PreparedQuery, parameters: readonly Value[]) => Promise<string>
}
