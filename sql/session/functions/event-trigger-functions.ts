/** What event trigger functions ask about the command that they are told of (PostgreSQL 15 manual, 9.29). */
import { DESCRIBE_FUNCTIONS } from '../../catalog/functions/functions-describe.ts'
import { sqlError } from '../../types/error.ts'
import type { CallInfo, FunctionTable } from '../../types/function.ts'
import { ArrayValue, type RecordValue, type Value } from '../../types/value.ts'
import type { Backend } from '../backend.ts'
import type { DdlEvent } from '../ddl-event.ts'
import { ofSession, rowsOfSession } from './session-function.ts'

function eventOf<K extends DdlEvent['kind']>(session: Backend, kind: K, fn: string, where: string) {
  const event = session.ddlEvent
  if (event?.kind !== kind) throw sqlError('39P03', `${fn}() can only be called in ${where} event trigger function`)
  return event as Extract<DdlEvent, { kind: K }>
}

const identify = DESCRIBE_FUNCTIONS['pg_identify_object']!
function identified(session: Backend, classOid: number, object: number, sub: number): readonly Value[] {
  if (identify.kind !== 'bound') throw sqlError('XX000', 'objects cannot be identified')
  const call = { argTypes: [], argTypmods: [], returnType: 0, variadic: false, context: session.context }
  const body = identify.bind(call as unknown as CallInfo) as unknown as (...args: number[]) => RecordValue
  return body(classOid, object, sub).values
}

/** A session's temporary schema is pg_temp to itself. */
const ownTemporary = (name: Value): Value =>
  typeof name === 'string' ? name.replace(/^pg_temp_\d+(?=$|\.)/, 'pg_temp') : name

function* commands(session: Backend): Iterable<readonly Value[]> {
  const isInExtension = session.runningExtension !== undefined
  for (const each of eventOf(session, 'end', 'pg_event_trigger_ddl_commands', 'an').commands) {
    if (each.type !== undefined) {
      yield [null, null, null, each.tag, each.type, null, null, isInExtension, null]
      continue
    }
    const [type, schema, , identity] = identified(session, each.classOid, each.object, each.sub)
    yield [
      each.classOid,
      each.object,
      each.sub,
      each.tag,
      type!,
      ownTemporary(schema!),
      ownTemporary(identity!),
      isInExtension,
      null,
    ]
  }
}

function* dropped(session: Backend): Iterable<readonly Value[]> {
  for (const each of eventOf(session, 'drop', 'pg_event_trigger_dropped_objects', 'a sql_drop').dropped)
    yield [
      each.classOid,
      each.object,
      each.sub,
      each.isOriginal,
      each.isNormal,
      each.isTemporary,
      each.type,
      each.schema,
      each.name,
      each.identity,
      ArrayValue.of([...each.names]),
      ArrayValue.of([...each.args]),
    ]
}

const rewrite = (session: Backend, fn: string) => eventOf(session, 'rewrite', fn, 'a table_rewrite')

export const EVENT_TRIGGER_FUNCTIONS: FunctionTable = {
  ...rowsOfSession('pg_event_trigger_ddl_commands', commands),
  ...rowsOfSession('pg_event_trigger_dropped_objects', dropped),
  pg_event_trigger_table_rewrite_oid: ofSession(
    (session) => rewrite(session, 'pg_event_trigger_table_rewrite_oid').table,
  ),
  pg_event_trigger_table_rewrite_reason: ofSession(
    (session) => rewrite(session, 'pg_event_trigger_table_rewrite_reason').reason,
  ),
}
