/**
 * Event triggers (PostgreSQL 15 manual, chapter 40): functions that are told of commands which change the catalog.
 *
 *     ddl_command_start → the command → sql_drop, when something is gone → ddl_command_end
 *
 * What a command has done is read from the catalog's changes since it began: one row an object that it has made or altered, one
 * for each that is gone, parts too. Commands about databases, roles and event triggers themselves tell nobody.
 */
import type { EventTriggerRow } from '../../catalog/catalog.ts'
import type { Editor } from '../../catalog/store/editor.ts'
import type { Backend } from '../../session/backend.ts'
import type { DdlEvent } from '../../session/ddl-event.ts'
import { addressesOf } from './changed-objects.ts'
import { droppedBy } from './dropped-objects.ts'

/** Objects of commands that event triggers are told of. */
const OBJECTS =
  'ACCESS METHOD|AGGREGATE|CAST|COLLATION|CONSTRAINT|CONVERSION|DEFAULT PRIVILEGES|DOMAIN|EXTENSION|FOREIGN DATA WRAPPER|' +
  'FOREIGN TABLE|FUNCTION|INDEX|LANGUAGE|LARGE OBJECT|MATERIALIZED VIEW|OPERATOR|OPERATOR CLASS|OPERATOR FAMILY|OWNED|POLICY|' +
  'PROCEDURE|PUBLICATION|ROUTINE|RULE|SCHEMA|SEQUENCE|SERVER|STATISTICS|SUBSCRIPTION|TABLE|TABLE AS|TEXT SEARCH CONFIGURATION|' +
  'TEXT SEARCH DICTIONARY|TEXT SEARCH PARSER|TEXT SEARCH TEMPLATE|TRANSFORM|TRIGGER|TYPE|USER MAPPING|VIEW'
export const TOLD = new RegExp(
  `^(?:(?:CREATE|ALTER|DROP) (?:${OBJECTS})|COMMENT|GRANT|REVOKE|IMPORT FOREIGN SCHEMA|REFRESH MATERIALIZED VIEW|SECURITY LABEL|SELECT INTO)$`,
)

/** A command at work: Ddl of context.ts, which this must not need. */
interface Command {
  readonly session: Backend
  readonly editor: Editor
}

async function fire(ddl: Command, event: EventTriggerRow['event'], tag: string, what: DdlEvent): Promise<void> {
  const { session } = ddl
  const isReplica = session.settings.get('session_replication_role') === 'replica'
  const wanted = [...ddl.editor.ownAll('event-trigger')]
    .filter(
      (row) =>
        row.event === event &&
        (row.enabled === 'A' || row.enabled === (isReplica ? 'R' : 'O')) &&
        (row.tags === undefined || row.tags.includes(tag)),
    )
    .sort((a, b) => (a.name < b.name ? -1 : 1))
  for (const row of wanted) {
    const outer = session.ddlEvent
    session.ddlEvent = what
    try {
      await session.waits.drive<void>(session.server.routines.callEventTrigger(session, row.function, event, tag))
    } finally {
      session.ddlEvent = outer
    }
    ddl.editor.rebase()
    session.transaction.ensure().beginStatement()
  }
}

const isTold = (ddl: Command, tag: string): boolean => ddl.editor.ownCount('event-trigger') > 0 && TOLD.test(tag)

export async function commandStarts(ddl: Command, tag: string): Promise<void> {
  if (isTold(ddl, tag)) await fire(ddl, 'ddl_command_start', tag, { kind: 'start' })
}

/** `mark`: where the editor's changes stood when the command began. */
export async function commandEnds(ddl: Command, node: unknown, tag: string, mark: number): Promise<void> {
  if (!isTold(ddl, tag)) return
  const changes = ddl.editor.changes.slice(mark)
  await commandHasDropped(ddl, tag, mark)
  const commands = tag.startsWith('DROP') ? [] : addressesOf(ddl, node, changes, tag)
  await fire(ddl, 'ddl_command_end', tag, { kind: 'end', commands })
}

/** A command that has committed on its way calls this itself, for its last transaction. */
export async function commandHasDropped(ddl: Command, tag: string, mark: number): Promise<void> {
  const dropped = isTold(ddl, tag) ? droppedBy(ddl, ddl.editor.changes.slice(mark)) : []
  if (dropped.length > 0) await fire(ddl, 'sql_drop', tag, { kind: 'drop', dropped })
}

/** Why a table is written anew: a new column's default, or a column's other type. */
export const REWRITTEN = { default: 2, type: 4 } as const

/** Before a table's rows are written anew: `reason` as pg_event_trigger_table_rewrite_reason() gives it. */
export async function tableRewritten(ddl: Command, tag: string, table: number, reason: number): Promise<void> {
  if (isTold(ddl, tag)) await fire(ddl, 'table_rewrite', tag, { kind: 'rewrite', table, reason })
}
