/** Queries inside utility statements (DECLARE, COPY, EXPLAIN, CREATE TABLE AS): bound, planned and given their parameters. */

import type { Node } from '@pgsql/types'
import type { BindContext } from '../../binder/binder.ts'
import { Suspend } from '../../executor/suspend.ts'
import { withInterludes } from '../../types/deadline.ts'
import { OID } from '../../types/oids.ts'
import type { Row, Value } from '../../types/value.ts'
import type { Backend } from '../backend.ts'
import type { Sink } from '../session.ts'
import {
  bindContext,
  bindSettled,
  fittedTo,
  locksOf,
  type PreparedQuery,
  planQuery,
  refuseFailed,
  routineNamesOf,
  type Statement,
} from '../statement.ts'

export interface InnerQuery {
  readonly prepared: PreparedQuery
  readonly parameters: readonly Value[]
}

/** For what is bound under `statement`: its text gives error positions, its types those of $1…. */
export const contextOf = (
  session: Backend,
  statement: Statement,
  parameters: readonly Value[] | undefined,
): BindContext => {
  const b = bindContext(session, statement.source, statement.givenTypes, parameters?.length === 0)
  return { ...b, ...routineNamesOf(statement) }
}

/** Binds and plans. `parameters` undefined: only to describe it. */
export function innerQuery(
  session: Backend,
  statement: Statement,
  node: Node,
  parameters: readonly Value[] | undefined,
  isOnlyExplained = false,
  labels?: BindContext['labels'],
): InnerQuery {
  const anew = (): PreparedQuery => {
    const b = { ...contextOf(session, statement, parameters), isOnlyExplained }
    if (labels !== undefined) b.labels = new Map(labels)
    return withInterludes(() => planQuery(session, b, bindSettled(session, b, node), false))
  }
  const { keptPlan } = statement
  const general = parameters !== undefined && keptPlan?.catalogVersion === session.catalog.version ? keptPlan : anew()
  if (parameters !== undefined) refuseFailed(general)
  const values = settled(session, statement, general, parameters ?? [])
  // A cursor may be bound again at its first FETCH: its literals mean what they meant at DECLARE.
  const again = () => innerQuery(session, statement, node, undefined, false, general.labels).prepared
  return { prepared: { ...fittedTo(session, general, values), again }, parameters: values }
}

/** As running it would. After a wait the statement begins anew, and is planned for what is there then. */
export function lockTables(session: Backend, prepared: PreparedQuery, parameters: readonly Value[]): void {
  for (const { target, mode } of locksOf(session, prepared, parameters)) {
    const granted = session.transaction.ensure().lockTarget(target, mode, 'wait')
    if (granted instanceof Promise) throw new Suspend(granted, 'Lock')
  }
}

/** Parameters whose types only the binding has found came as text. */
function settled(
  session: Backend,
  statement: Statement,
  prepared: PreparedQuery,
  parameters: readonly Value[],
): readonly Value[] {
  return parameters.map((value, i) => {
    const given = statement.givenTypes[i] ?? 0
    const type = prepared.parameterTypes[i] ?? OID.text
    if (given !== 0 || type === OID.text || typeof value !== 'string') return value
    return session.catalog.type(type).input(value, -1, session.context)
  })
}

/** A sink that hands rows to `row` and everything that is not about the result to the real one. */
export function rowSink(
  sink: Sink,
  row: (values: Row) => void,
  flow: () => Promise<void> | undefined = () => undefined,
): Sink {
  return {
    fields: () => {},
    row,
    flow,
    commandComplete: () => {},
    emptyQuery: () => {},
    portalSuspended: () => {},
    notice: (notice) => sink.notice(notice),
    parameterStatus: (name, value) => sink.parameterStatus(name, value),
    notification: (pid, channel, payload) => sink.notification(pid, channel, payload),
    copyIn: (format, columns) => sink.copyIn(format, columns),
    copyOut: (format, columns) => sink.copyOut(format, columns),
    copyData: (bytes) => sink.copyData(bytes),
    copyDone: () => sink.copyDone(),
  }
}
