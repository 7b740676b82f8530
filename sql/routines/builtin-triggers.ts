/**
 * Trigger functions that PostgreSQL brings along: tsvector_update_trigger (manual, 12.4.3) and suppress_redundant_updates_trigger
 * (9.28), and the extensions moddatetime and lo. Written in C there, they say with XX000 what they were wrongly used for.
 */
import { oid } from '../../storage/keys/brand.ts'
import type { ColumnRow, RelationRow } from '../catalog/catalog.ts'
import type { Pause } from '../executor/operator.ts'
import type { Backend } from '../session/backend.ts'
import { unlinkObject } from '../session/functions/large-object-functions.ts'
import { sqlError } from '../types/error.ts'
import { OID } from '../types/oids.ts'
import { imageOf } from '../types/record/record.ts'
import type { Occasion, TriggerEvent } from '../types/trigger.ts'
import { vectorOfTexts } from '../types/tsearch/documents.ts'
import type { Row, Value } from '../types/value.ts'

const TSVECTOR = oid(3614)
const REGCONFIG = oid(3734)

type BuiltinTrigger = (session: Backend, event: TriggerEvent) => Generator<Pause, Row | undefined, undefined>

const atOnce = (body: (session: Backend, event: TriggerEvent) => Row | undefined): BuiltinTrigger =>
  // biome-ignore lint/correctness/useYield: it never waits
  function* (session, event) {
    return body(session, event)
  }

export const BUILTIN_TRIGGERS: Readonly<Record<string, BuiltinTrigger>> = {
  suppress_redundant_updates_trigger: atOnce(suppressRedundant),
  moddatetime: atOnce(stampTime),
  lo_manage: manageObject,
  tsvector_update_trigger: atOnce((session, event) => updateVector(session, event, false)),
  tsvector_update_trigger_column: atOnce((session, event) => updateVector(session, event, true)),
}

/** Fired in the way that the function is made for. */
function requireUse(name: string, event: TriggerEvent, operations: readonly Occasion['operation'][], use: string) {
  const refuse = (message: string) => sqlError('39P01', `${name}: ${message}`)
  if (!operations.includes(event.on.operation)) throw refuse(use)
  if (event.on.timing !== 'before') throw refuse('must be called before update')
  if (event.on.level !== 'row') throw refuse('must be called for each row')
}

function suppressRedundant(session: Backend, event: TriggerEvent): Row | undefined {
  requireUse('suppress_redundant_updates_trigger', event, ['update'], 'must be called on update')
  const columns = liveColumns(session, event)
  const isSame = columns.every(({ type, generated }, i) => {
    // It is computed after the triggers.
    if (generated !== undefined) return true
    const [before, now] = [event.old![i]!, event.new![i]!]
    if (before === null || now === null) return before === now
    const image = (value: Value) => imageOf(value, session.context.type(type))
    return Object.is(before, now) || image(before).equals(image(now))
  })
  return isSame ? undefined : event.new
}

const liveColumns = (session: Backend, event: TriggerEvent): RelationRow['columns'] =>
  session.catalog.relation(event.on.table)!.columns.filter((column) => !column.dropped)

function isText({ catalog }: Backend, type: ColumnRow['type']): boolean {
  const base = catalog.baseType(type)
  return base === OID.text || base === OID.bpchar || catalog.cast(base, OID.text)?.method === 'b'
}

/** Arguments: the column to fill, the configuration (its name, or a column that has it), and the columns with texts. */
function updateVector(session: Backend, event: TriggerEvent, byColumn: boolean): Row | undefined {
  const refuse = (message: string) => sqlError('XX000', `tsvector_update_trigger: ${message}`)
  if (event.on.level !== 'row') throw refuse('must be fired for row')
  if (event.on.timing !== 'before') throw refuse('must be fired BEFORE event')
  if (event.on.operation !== 'insert' && event.on.operation !== 'update')
    throw refuse('must be fired for INSERT or UPDATE')
  const [target, config, ...sources] = event.on.args
  if (target === undefined || config === undefined || sources.length === 0)
    throw refuse('arguments must be tsvector_field, ts_config, text_field1, ...)')
  const columns = liveColumns(session, event)
  const row = event.new!
  const place = (name: string, what: string): number => {
    const at = columns.findIndex((column) => column.name === name)
    if (at < 0) throw sqlError('42703', `${what} "${name}" does not exist`)
    return at
  }
  const requireType = (at: number, isRight: boolean, what: string): void => {
    if (!isRight) throw sqlError('42804', `column "${columns[at]!.name}" is not of ${what} type`)
  }
  const into = place(target, 'tsvector column')
  requireType(into, session.catalog.baseType(columns[into]!.type) === TSVECTOR, 'tsvector')
  let configuration: Value
  if (byColumn) {
    const at = place(config, 'configuration column')
    requireType(at, session.catalog.baseType(columns[at]!.type) === REGCONFIG, 'regconfig')
    configuration = row[at]!
    if (configuration === null) throw sqlError('22004', `configuration column "${config}" must not be null`)
  } else {
    if (!config.includes('.'))
      throw sqlError('22023', `text search configuration name "${config}" must be schema-qualified`)
    configuration = session.context.type(REGCONFIG).input(config, -1, session.context)
  }
  let isNeeded = event.on.operation === 'insert'
  const texts: string[] = []
  for (const name of sources) {
    const at = place(name, 'column')
    requireType(at, isText(session, columns[at]!.type), 'a character')
    isNeeded ||= event.assigned?.has(columns[at]!.number) !== false
    const text = row[at]!
    if (text !== null) texts.push(text as string)
  }
  if (!isNeeded) return row
  return row.with(into, vectorOfTexts(configuration as number, texts, session.context))
}

/** Its argument names the column that is set to the transaction's time. */
function stampTime(session: Backend, event: TriggerEvent): Row {
  const refuse = (message: string) => sqlError('XX000', `moddatetime: ${message}`)
  const { level, timing, operation, args } = event.on
  if (level !== 'row') throw refuse('must be fired for row')
  if (timing !== 'before') throw refuse('must be fired before event')
  if (operation !== 'update') throw refuse(`cannot process ${operation.toUpperCase()} events`)
  const table = session.catalog.relation(event.on.table)!.name
  if (args.length !== 1) throw sqlError('XX000', `moddatetime (${table}): A single argument was expected`)
  const columns = liveColumns(session, event)
  const at = columns.findIndex(({ name }) => name === args[0])
  if (at < 0) throw sqlError('09000', `"${table}" has no attribute "${args[0]}"`)
  const { type } = columns[at]!
  if (type !== OID.timestamp && type !== OID.timestamptz)
    throw sqlError('09000', `attribute "${args[0]}" of "${table}" must be type TIMESTAMP or TIMESTAMPTZ`)
  return event.new!.with(at, session.context.type(type).input('now', -1, session.context))
}

/** Its argument names a column of large objects: one that the row gives up is removed. */
function* manageObject(session: Backend, event: TriggerEvent): ReturnType<BuiltinTrigger> {
  const { trigger, level, operation, args } = event.on
  const refuse = (message: string) => sqlError('XX000', `${trigger}: ${message}`)
  if (level !== 'row') throw refuse('must be fired for row')
  if (args.length === 0) throw refuse('no column name provided in the trigger definition')
  const columns = liveColumns(session, event)
  const at = columns.findIndex((column) => column.name === args[0])
  if (at < 0) throw refuse(`column "${args[0]}" does not exist`)
  const { type, number } = columns[at]!
  const textIn = (row: Row | undefined): string | undefined =>
    row === undefined || row[at] === null ? undefined : session.context.type(type).output(row[at]!, session.context)
  const before = textIn(event.old)
  const mayChange = operation === 'delete' || event.assigned?.has(number) !== false
  if (before !== undefined && mayChange && before !== textIn(event.new))
    yield* unlinkObject(session, Number.parseInt(before, 10) >>> 0)
  return event.new ?? event.old
}
