/**
 * What gives rows to a loop, a cursor or RETURN QUERY: a query, or a statement that shows something.
 *
 *     FOR line IN EXECUTE 'EXPLAIN ' || query LOOP …
 */
import { type Origin, originOf } from '../../catalog/types/carried.ts'
import type { Pause } from '../../executor/operator.ts'
import type { Field } from '../../session/session.ts'
import { sqlError } from '../../types/error.ts'
import type { Row, Value } from '../../types/value.ts'
import { inside } from '../context.ts'
import { type Columns, columnsOf } from './assign.ts'
import type { Frame } from './machine.ts'
import { commandOf, type Demand, queryRows, type Ready, type Steps, utilityRows } from './queries.ts'
import { contextOf } from './texts.ts'

export interface Source {
  readonly columns: Columns
  readonly origin: Origin | undefined
  readonly steps: Steps
}

/** Statements that are no queries, and have rows (PostgreSQL's UtilityReturnsTuples). */
export const SHOWING: ReadonlySet<string> = new Set([
  'CallStmt',
  'ExecuteStmt',
  'ExplainStmt',
  'FetchStmt',
  'VariableShowStmt',
])

const hasRows = (ready: Ready): boolean =>
  'utility' in ready ? SHOWING.has(ready.utility.tag) : ready.prepared.fields !== undefined

const nameOf = (ready: Ready): string =>
  'utility' in ready ? commandOf(ready.utility.tag) : ready.prepared.query.command.toUpperCase()

/** 42P11 unless a cursor can stand on the rows of these statements, which are one. */
export function asCursor(statements: readonly Ready[]): Ready {
  const [ready] = statements
  if (ready === undefined || statements.length > 1) throw sqlError('42P11', 'cannot open multi-query plan as cursor')
  if (!hasRows(ready)) throw sqlError('42P11', `cannot open ${nameOf(ready)} query as cursor`)
  return ready
}

/** A query has to be `locked`. */
export function* openSource(
  frame: Frame,
  ready: Ready,
  parameters: readonly Value[],
  demand: Demand = {},
): Generator<Pause, Source, undefined> {
  if (demand.isCursor !== true && !hasRows(ready))
    inside(frame.session, { context: ready.fragment && contextOf(ready.fragment) }, () => {
      throw sqlError('42601', `${nameOf(ready)} query does not return tuples`)
    })
  if (!('utility' in ready))
    return {
      columns: columnsOf(ready.prepared),
      origin: ready.prepared.origin,
      steps: queryRows(frame, ready, parameters, demand),
    }
  const { rows, fields } = yield* utilityRows(frame, ready, parameters)
  const columns = columnsOfFields(fields)
  return { columns, origin: originOf(frame.generation.catalog, columns.types), steps: given(rows) }
}

export const columnsOfFields = (fields: readonly Field[]): Columns => ({
  names: fields.map(({ name }) => name),
  types: fields.map(({ type, domain }) => domain ?? type.oid),
  typmods: fields.map(({ typmod, domain }) => (domain === undefined ? typmod : -1)),
})

function* given(rows: readonly Row[]): Steps {
  if (rows.length > 0) yield rows.map((row) => [...row])
  return rows.length
}
