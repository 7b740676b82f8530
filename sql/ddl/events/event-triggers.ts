/** CREATE, ALTER and DROP EVENT TRIGGER. How they are told of commands: event-firing.ts. */
import type { AlterEventTrigStmt, CreateEventTrigStmt } from '@pgsql/types'
import { namesOf } from '../../binder/binder.ts'
import type { EventTriggerRow, FunctionRow } from '../../catalog/catalog.ts'
import { routinePath } from '../../catalog/names.ts'
import type { Editor } from '../../catalog/store/editor.ts'
import { sqlError } from '../../types/error.ts'
import { type Ddl, defineDdl, roleOf, schemaNamed, stringNode } from '../context.ts'
import { TOLD } from './event-firing.ts'

const EVENTS = ['ddl_command_start', 'ddl_command_end', 'sql_drop', 'table_rewrite'] as const
const EVENT_TRIGGER = 3838

const UNTOLD =
  /^(?:(?:CREATE|ALTER|DROP) (?:DATABASE|ROLE|TABLESPACE|EVENT TRIGGER|SYSTEM)|(?:GRANT|REVOKE) ROLE|[A-Z]+)$/
const REWRITES = new Set(['ALTER TABLE', 'ALTER TYPE', 'ALTER MATERIALIZED VIEW'])

export function registerEventTriggers(): void {
  defineDdl('CreateEventTrigStmt', 'CREATE EVENT TRIGGER', create)
  defineDdl('AlterEventTrigStmt', 'ALTER EVENT TRIGGER', alter)
}

function create(ddl: Ddl, node: CreateEventTrigStmt): string {
  const { editor } = ddl
  const [name, event] = [node.trigname!, node.eventname!]
  if (editor.role(roleOf(ddl))?.superuser !== true)
    throw sqlError('42501', `permission denied to create event trigger "${name}"`, {
      hint: 'Must be superuser to create an event trigger.',
    })
  if (!EVENTS.some((each) => each === event)) throw sqlError('42601', `unrecognized event name "${event}"`)
  const tags = tagsOf(node, event)
  if (eventTriggerNamed(editor, name) !== undefined) throw sqlError('42710', `event trigger "${name}" already exists`)
  const fn = functionOf(ddl, node)
  editor.put('event-trigger', {
    oid: editor.nextOid(),
    name,
    event: event as EventTriggerRow['event'],
    owner: roleOf(ddl),
    function: fn.oid,
    enabled: 'O',
    ...(tags === undefined ? {} : { tags }),
  })
  return 'CREATE EVENT TRIGGER'
}

/** WHEN TAG IN (…). */
function tagsOf(node: CreateEventTrigStmt, event: string): readonly string[] | undefined {
  let tags: string[] | undefined
  for (const each of node.whenclause ?? []) {
    if (!('DefElem' in each)) continue
    const { defname: variable, arg } = each.DefElem
    if (variable !== 'tag') throw sqlError('42601', `unrecognized filter variable "${variable}"`)
    if (tags !== undefined) throw sqlError('42601', `filter variable "${variable}" specified more than once`)
    const given = arg !== undefined && 'List' in arg ? (arg.List.items ?? []) : []
    const words = given.map((item) => stringNode(item)!)
    tags = words.map((word) => word.toUpperCase())
    for (const word of words) {
      const tag = word.toUpperCase()
      if (event === 'table_rewrite' ? REWRITES.has(tag) : TOLD.test(tag)) continue
      if (TOLD.test(tag) || UNTOLD.test(tag)) throw sqlError('0A000', `event triggers are not supported for ${word}`)
      throw sqlError('42601', `filter value "${word}" not recognized for filter variable "${variable}"`)
    }
  }
  return tags
}

function functionOf(ddl: Ddl, node: CreateEventTrigStmt): FunctionRow {
  const path = namesOf(node.funcname)
  const schema = path.length > 1 ? schemaNamed(ddl, path.at(-2)!) : undefined
  const places = path.length > 1 ? [schema] : routinePath(ddl.session)
  const candidates = ddl.editor.functionsByName(path.at(-1)!).filter((row) => row.argTypes.length === 0)
  const found = places
    .map((place) => candidates.find((row) => row.namespace === place))
    .find((row) => row !== undefined)
  if (found === undefined) throw sqlError('42883', `function ${path.join('.')}() does not exist`)
  if (found.returnType !== EVENT_TRIGGER)
    throw sqlError('42P17', `function ${path.join('.')} must return type event_trigger`)
  return found
}

export const eventTriggerNamed = (editor: Editor, name: string): EventTriggerRow | undefined =>
  [...editor.ownAll('event-trigger')].find((row) => row.name === name)

export function requireEventTrigger(editor: Editor, name: string): EventTriggerRow {
  const row = eventTriggerNamed(editor, name)
  if (row === undefined) throw sqlError('42704', `event trigger "${name}" does not exist`)
  return row
}

function alter(ddl: Ddl, node: AlterEventTrigStmt): string {
  const row = requireEventTrigger(ddl.editor, node.trigname!)
  if (ddl.editor.role(roleOf(ddl))?.superuser !== true && row.owner !== roleOf(ddl))
    throw sqlError('42501', `must be owner of event trigger ${row.name}`)
  // The grammar has the letters of pg_event_trigger.evtenabled.
  ddl.editor.put('event-trigger', { ...row, enabled: node.tgenabled as EventTriggerRow['enabled'] })
  return 'ALTER EVENT TRIGGER'
}
