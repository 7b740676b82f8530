/** Queries that a statement runs for itself: to check the rows of a table against a new rule, to sample it, to fill it. */
import type { Node } from '@pgsql/types'
import type { Oid } from '../../storage/keys/brand.ts'
import { bind } from '../binder/binder.ts'
import type { RelationRow } from '../catalog/catalog.ts'
import { quoteIdentifier, quoteQualified } from '../catalog/names.ts'
import { Pause, type Steps } from '../executor/operator.ts'
import { parse } from '../parser/parser.ts'
import type { Query } from '../plan/query.ts'
import { startSlice } from '../session/scheduler.ts'
import { bindContext, type PreparedQuery, planQuery, type Statement } from '../session/statement.ts'
import { sqlError } from '../types/error.ts'
import type { Row } from '../types/value.ts'
import type { Ddl } from './context.ts'

/** A table's name as any search path understands it. */
export const fullName = (ddl: Ddl, row: RelationRow): string =>
  quoteQualified(ddl.editor.namespace(row.namespace)?.name, row.name)
export const quoted = quoteIdentifier

/** The operator by which keys of a type are equal, as any search path understands it. */
export function keyEquality({ editor }: Ddl, type: Oid): string {
  const { namespace, name } = editor.operator(editor.btree(type)!.eq)!
  return `OPERATOR(${quoted(editor.namespace(namespace)!.name)}.${name})`
}

export function parseOne(sql: string): Node {
  const parsed = parse(sql)
  if (parsed instanceof Promise) throw sqlError('54001', 'stack depth limit exceeded')
  return parsed[0]!.node
}

/** The server's own query, bound under the catalog with this transaction's changes. */
export function ownQuery(ddl: Ddl, sql: string): Query {
  return bind({ ...bindContext(ddl.session, sql, [], true), source: sql }, parseOne(sql))
}

/**
 * Runs a query to its end, or until `visit` answers false. Rows must be copied to be kept. It reads the newest commits: a new
 * rule must also hold for rows that the transaction's snapshot does not show, or that a policy hides.
 */
export async function eachRow(
  ddl: Ddl,
  query: Query,
  visit: (row: Row) => boolean | undefined,
  parameters: Row = [],
): Promise<void> {
  const { session } = ddl
  const prepared = planQuery(session, { ...bindContext(session, '', [], true), seesAllRows: true }, query, true)
  const txn = session.transaction.ensure()
  const execution = session.runner.newExecution(txn, prepared.planned.outerSlots, parameters)
  await txn.atNewest(() => drive(ddl, prepared.operator.run(execution), visit))
}

/** Drives steps of an operator or of storage work: pauses are waited for, rows are visited. */
async function drive(ddl: Ddl, steps: Steps, visit: (row: Row) => boolean | undefined = () => {}): Promise<void> {
  startSlice()
  try {
    for (;;) {
      const step = steps.next()
      if (step.done) return
      if (step.value instanceof Pause) {
        await paused(ddl, step.value)
        continue
      }
      for (const row of step.value) if (visit(row) === false) return
    }
  } finally {
    steps.return(undefined)
  }
}

async function paused({ session }: Ddl, pause: Pause): Promise<void> {
  await session.waits.pause(pause)
  session.checkInterrupts()
  startSlice()
}

/** Runs what fills a table of CREATE … AS or a materialized view, and gives the count of its rows. */
export async function runFill(
  { session, call }: Ddl,
  statement: Statement,
  prepared: PreparedQuery,
  parameters: Row = [],
): Promise<number> {
  const tag = await (call.measured?.(statement, prepared, parameters) ??
    session.runner.runQuery(statement, prepared, parameters, call.sink, false))
  return Number(tag.slice(tag.lastIndexOf(' ') + 1))
}

/** The first row, if there is one. */
export async function firstRow(ddl: Ddl, query: Query): Promise<Row | undefined> {
  let found: Row | undefined
  await eachRow(ddl, query, (row) => {
    found = [...row]
    return false
  })
  return found
}

/** Work without rows. */
export async function drivePauses<T>(ddl: Ddl, steps: Generator<Pause, T, undefined>): Promise<T> {
  startSlice()
  let ended = false
  try {
    for (;;) {
      const step = steps.next()
      if (step.done === true) {
        ended = true
        return step.value
      }
      await paused(ddl, step.value)
    }
  } finally {
    // What the steps hold open (scans) is closed when the statement is ended while it waits.
    if (!ended) steps.return(undefined as never)
  }
}
