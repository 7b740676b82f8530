/** CREATE TRIGGER, and switching triggers on and off (PostgreSQL 15 manual, "CREATE TRIGGER"). */
import type { AlterTableCmd, CreateTrigStmt, RenameStmt } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import { bindTriggerCondition, namesOf } from '../../binder/binder.ts'
import type {
  FunctionRow,
  RelationRow,
  TriggerConstraint,
  TriggerOperation,
  TriggerRow,
} from '../../catalog/catalog.ts'
import { keyTriggersOf } from '../../catalog/descriptors/key-triggers.ts'
import { routinePath } from '../../catalog/names.ts'
import { compileEnv } from '../../executor/executor.ts'
import { triggersOf } from '../../executor/modify/triggers.ts'
import type { Expression } from '../../plan/expression.ts'
import { some } from '../../plan/walk.ts'
import { checkExecute } from '../../routines/rights.ts'
import { sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import {
  binder,
  current,
  type Ddl,
  defineDdl,
  isUpgraded,
  lockPartitions,
  lockRelation,
  noRelation,
  noSchema,
  openRelation,
  requireInReach,
  requireOpen,
  requireRelationOwner,
  requireRight,
  requireUpgraded,
  schemaNamed,
  stringNode,
  update,
} from '../context.ts'
import { requireUsageIn } from '../privileges/type-usage.ts'
import { copyTriggers } from './partitions.ts'
import { isOfSync, syncState } from './sync-switches.ts'

const INSERT = 4
const DELETE = 8
const TRUNCATE = 32
const EVENTS: readonly (readonly [number, TriggerOperation])[] = [
  [INSERT, 'insert'],
  [DELETE, 'delete'],
  [16, 'update'],
  [TRUNCATE, 'truncate'],
]
const TIMING = { before: 2, instead: 64 } as const

export function registerTriggers(): void {
  defineDdl('CreateTrigStmt', 'CREATE TRIGGER', createTrigger)
}

async function createTrigger(ddl: Ddl, node: CreateTrigStmt): Promise<string> {
  const table = await requireOpen(ddl, node.relation!, 'share-row-exclusive', requireInReach)
  const timing = timingOf(node)
  checkRelation(node, table, timing)
  const from = node.constrrel === undefined ? undefined : await openRelation(ddl, node.constrrel, 'access-share')
  if (node.constrrel !== undefined && from === undefined) throw noRelation(ddl, node.constrrel)
  requireRight(ddl, 'relation', table.oid, 't')
  if (from !== undefined) requireRight(ddl, 'relation', from.oid, 't')
  if (node.row === true) await lockPartitions(ddl, table.oid, 'share-row-exclusive')
  checkKind(node, timing)
  const transitions = transitionNames(node, table, timing)
  const when = conditionOf(ddl, table, node, timing)
  const fn = functionOf(ddl, node)
  const name = node.trigname!
  const existing = table.triggers?.find((each) => each.name === name)
  const refuse = (why: string) => sqlError('42710', `trigger "${name}" for relation "${table.name}" ${why}`)
  if (existing !== undefined && node.replace !== true) throw refuse('already exists')
  if (existing?.parent !== undefined) throw refuse('is an internal or a child trigger')
  if (existing?.constraint !== undefined) throw refuse('is a constraint trigger')
  const trigger: TriggerRow = {
    oid: existing?.oid ?? ddl.editor.nextOid(),
    name,
    function: fn.oid,
    timing,
    level: node.row === true ? 'row' : 'statement',
    operations: EVENTS.flatMap(([bit, operation]) => (has(node, bit) ? [operation] : [])),
    columns: columnsOf(table, node),
    ...(when === undefined ? {} : { when }),
    args: (node.args ?? []).map((arg) => stringNode(arg) ?? ''),
    enabled: 'O',
    ...transitions,
    ...(node.isconstraint === true ? { constraint: constraintOf(ddl, node, from) } : {}),
  }
  const others = (table.triggers ?? []).filter((each) => each !== existing)
  const changed: RelationRow = { ...current(ddl, table.oid), triggers: [...others, trigger] }
  ddl.editor.put('relation', changed)
  if (table.partitioning !== undefined)
    for (const child of ddl.editor.children(table.oid)) copyTriggers(ddl, changed, child.oid, trigger.oid, node.replace)
  return 'CREATE TRIGGER'
}

const has = (node: CreateTrigStmt, event: number): boolean => ((node.events ?? 0) & event) !== 0

const timingOf = ({ timing = 0 }: CreateTrigStmt): TriggerRow['timing'] =>
  (timing & TIMING.before) !== 0 ? 'before' : (timing & TIMING.instead) !== 0 ? 'instead' : 'after'

const constraintOf = (ddl: Ddl, node: CreateTrigStmt, from: RelationRow | undefined): TriggerConstraint => ({
  oid: ddl.editor.nextOid(),
  deferrable: node.deferrable === true,
  initiallyDeferred: node.initdeferred === true,
  ...(from === undefined ? {} : { from: from.oid }),
})

/** Which triggers tables have, which ones views. */
function checkRelation(
  node: CreateTrigStmt,
  { name, kind, partitioning, ...table }: RelationRow,
  timing: TriggerRow['timing'],
): void {
  const refuse = (what: string, detail: string) => sqlError('42809', `"${name}" is a ${what}`, { detail })
  if (kind === 'v') {
    if (timing !== 'instead' && node.row === true)
      throw refuse('view', 'Views cannot have row-level BEFORE or AFTER triggers.')
    if (has(node, TRUNCATE)) throw refuse('view', 'Views cannot have TRUNCATE triggers.')
  } else if (kind === 'r') {
    const what = partitioning === undefined ? 'table' : 'partitioned table'
    if (timing === 'instead') throw refuse(what, 'Tables cannot have INSTEAD OF triggers.')
  } else
    throw sqlError('42809', `relation "${name}" cannot have triggers`, {
      detail: `This operation is not supported for ${UNSUPPORTED[kind]}.`,
    })
  if (table.virtual === true || table.oid < 16384)
    throw sqlError('42501', `permission denied: "${name}" is a system catalog`)
}
const UNSUPPORTED = {
  i: 'indexes',
  S: 'sequences',
  m: 'materialized views',
  c: 'composite types',
  t: 'TOAST tables',
} as const

/** What no trigger can be, whatever it is on. */
function checkKind(node: CreateTrigStmt, timing: TriggerRow['timing']): void {
  if (has(node, TRUNCATE) && node.row === true)
    throw sqlError('0A000', 'TRUNCATE FOR EACH ROW triggers are not supported')
  if (timing !== 'instead') return
  if (node.row !== true) throw sqlError('0A000', 'INSTEAD OF triggers must be FOR EACH ROW')
  if (node.whenClause !== undefined) throw sqlError('0A000', 'INSTEAD OF triggers cannot have WHEN conditions')
  if ((node.columns ?? []).length > 0) throw sqlError('0A000', 'INSTEAD OF triggers cannot have column lists')
}

/** REFERENCING OLD TABLE AS …, NEW TABLE AS …. */
function transitionNames(
  node: CreateTrigStmt,
  table: RelationRow,
  timing: TriggerRow['timing'],
): Pick<TriggerRow, 'oldTable' | 'newTable'> {
  const names: { oldTable?: string; newTable?: string } = {}
  const refuse = (message: string) => sqlError('42P17', message)
  for (const each of node.transitionRels ?? []) {
    if (!('TriggerTransition' in each)) continue
    const { name, isNew, isTable } = each.TriggerTransition
    if (isTable !== true)
      throw sqlError('0A000', 'ROW variable naming in the REFERENCING clause is not supported', {
        hint: 'Use OLD TABLE or NEW TABLE for naming transition tables.',
      })
    if (table.kind === 'v')
      throw sqlError('42809', `"${table.name}" is a view`, {
        detail: 'Triggers on views cannot have transition tables.',
      })
    if (table.partitioning !== undefined && node.row === true)
      throw sqlError('0A000', `"${table.name}" is a partitioned table`, {
        detail: 'ROW triggers with transition tables are not supported on partitioned tables.',
      })
    if (table.parents !== undefined && node.row === true)
      throw sqlError(
        '0A000',
        `ROW triggers with transition tables are not supported on ${table.bound === undefined ? 'inheritance children' : 'partitions'}`,
      )
    if (timing !== 'after') throw refuse('transition table name can only be specified for an AFTER trigger')
    if (has(node, TRUNCATE)) throw sqlError('0A000', 'TRUNCATE triggers with transition tables are not supported')
    if (EVENTS.filter(([bit]) => has(node, bit)).length > 1)
      throw sqlError('0A000', 'transition tables cannot be specified for triggers with more than one event')
    if ((node.columns ?? []).length > 0)
      throw sqlError('0A000', 'transition tables cannot be specified for triggers with column lists')
    const [word, place, without, events] =
      isNew === true
        ? (['NEW', 'newTable', DELETE, 'an INSERT or UPDATE'] as const)
        : (['OLD', 'oldTable', INSERT, 'a DELETE or UPDATE'] as const)
    if (has(node, without)) throw refuse(`${word} TABLE can only be specified for ${events} trigger`)
    if (names[place] !== undefined) throw refuse(`${word} TABLE cannot be specified multiple times`)
    names[place] = name!
  }
  if (names.oldTable !== undefined && names.oldTable === names.newTable)
    throw refuse('OLD TABLE name and NEW TABLE name cannot be the same')
  return names
}

function functionOf(ddl: Ddl, node: CreateTrigStmt): FunctionRow {
  const path = namesOf(node.funcname)
  const name = path.at(-1)!
  const schema = path.length > 1 ? schemaNamed(ddl, path.at(-2)!) : undefined
  const places = path.length > 1 ? [schema] : routinePath(ddl.session)
  const candidates = ddl.editor.functionsByName(name).filter((row) => row.argTypes.length === 0)
  const found = places
    .map((place) => candidates.find((row) => row.namespace === place))
    .find((row) => row !== undefined)
  if (found === undefined)
    throw noSchema(ddl, path.at(-2)) ?? sqlError('42883', `function ${path.join('.')}() does not exist`)
  checkExecute(ddl.session, found, path.join('.'))
  if (found.returnType !== OID.trigger) throw sqlError('42P17', `function ${path.join('.')} must return type trigger`)
  return found
}

/** UPDATE OF: attribute numbers. */
function columnsOf(table: RelationRow, node: CreateTrigStmt): number[] {
  const numbers: number[] = []
  for (const each of node.columns ?? []) {
    const name = stringNode(each)!
    const column = table.columns.find((known) => !known.dropped && known.name === name)
    if (column === undefined) throw sqlError('42703', `column "${name}" of relation "${table.name}" does not exist`)
    if (numbers.includes(column.number)) throw sqlError('42701', `column "${name}" specified more than once`)
    numbers.push(column.number)
  }
  return numbers
}

function conditionOf(
  ddl: Ddl,
  table: RelationRow,
  node: CreateTrigStmt,
  timing: TriggerRow['timing'],
): Expression | undefined {
  if (node.whenClause === undefined) return undefined
  const when = bindTriggerCondition(binder(ddl), table, node.whenClause)
  requireUsageIn(ddl, when)
  const uses = (relation: number, column: (number: number) => boolean = () => true): boolean =>
    some(when, (e) => e.kind === 'var' && e.relation === relation && column(e.column))
  const refuse = (what: string, fields = {}) => sqlError('42P17', what, fields)
  if (node.row !== true && (uses(0) || uses(1)))
    throw refuse("statement trigger's WHEN condition cannot reference column values")
  if (has(node, INSERT) && uses(0)) throw refuse("INSERT trigger's WHEN condition cannot reference OLD values")
  if (has(node, DELETE) && uses(1)) throw refuse("DELETE trigger's WHEN condition cannot reference NEW values")
  if (timing !== 'before') return when
  // Neither is there yet.
  if (uses(1, (column) => column < 0))
    throw sqlError('0A000', "BEFORE trigger's WHEN condition cannot reference NEW system columns")
  const generated = table.columns.filter((column) => !column.dropped && column.generated !== undefined)
  const named = generated.find(({ number }) => uses(1, (column) => column === number))
  const cannot = "BEFORE trigger's WHEN condition cannot reference NEW generated columns"
  if (named !== undefined) throw refuse(cannot, { detail: `Column "${named.name}" is a generated column.` })
  if (generated.length > 0 && uses(1, (column) => column === 0))
    throw refuse(cannot, { detail: 'A whole-row reference is used and the table contains generated columns.' })
  return when
}

/** The triggers that TRUNCATE fires, of one table after the other. */
export async function fireTruncate(
  { session }: Ddl,
  tables: readonly RelationRow[],
  timing: 'before' | 'after',
): Promise<void> {
  for (const table of tables) {
    if (table.triggers === undefined) continue
    const x = session.runner.newExecution(session.transaction.ensure(), 0, [])
    const triggers = triggersOf(table, x, compileEnv(session.catalog, 'once'))
    const end = timing === 'after' ? triggers?.end('truncate') : undefined
    if (timing === 'before' && triggers !== undefined) await session.waits.drive<void>(triggers.begin('truncate'))
    else if (end !== undefined) await session.waits.drive<void>(triggers!.tell(end))
  }
}

export async function renameTrigger(ddl: Ddl, node: RenameStmt): Promise<void> {
  const name = node.newname!
  const table = await openRelation(ddl, node.relation!, 'access-exclusive', requireRelationOwner)
  if (table === undefined) throw noRelation(ddl, node.relation!)
  const trigger = table.triggers?.find((each) => each.name === node.subname)
  if (trigger === undefined)
    throw sqlError('42704', `trigger "${node.subname}" for table "${table.name}" does not exist`)
  if (trigger.parent !== undefined)
    throw sqlError('0A000', `cannot rename trigger "${trigger.name}" on table "${table.name}"`, {
      hint: `Rename the trigger on the partitioned table "${current(ddl, table.parents![0]!).name}" instead.`,
    })
  if (name === trigger.name) return
  await changeWithCopies(ddl, table.oid, trigger.oid, (owner) => {
    if (owner.triggers!.some((each) => each.name === name))
      throw sqlError('42710', `trigger "${name}" for relation "${owner.name}" already exists`)
    return { name }
  })
}

/** Changes a trigger and its copies in the partitions below. */
async function changeWithCopies(
  ddl: Ddl,
  tableOid: Oid,
  trigger: Oid,
  change: (table: RelationRow) => Partial<TriggerRow>,
): Promise<void> {
  await lockRelation(ddl, tableOid, 'share-row-exclusive')
  const table = current(ddl, tableOid)
  update(ddl, {
    ...table,
    triggers: table.triggers!.map((each) => (each.oid === trigger ? { ...each, ...change(table) } : each)),
  })
  for (const child of ddl.editor.children(tableOid))
    for (const copy of child.triggers ?? [])
      if (copy.parent === trigger) await changeWithCopies(ddl, child.oid, copy.oid, change)
}

// ── ALTER TABLE … ENABLE, DISABLE TRIGGER ──────────────────────────────────────────────────────────────────────

const STATES: Readonly<Partial<Record<NonNullable<AlterTableCmd['subtype']>, TriggerRow['enabled']>>> = {
  AT_EnableTrig: 'O',
  AT_EnableTrigAll: 'O',
  AT_EnableTrigUser: 'O',
  AT_DisableTrig: 'D',
  AT_DisableTrigAll: 'D',
  AT_DisableTrigUser: 'D',
  AT_EnableAlwaysTrig: 'A',
  AT_EnableReplicaTrig: 'R',
}

/** The table with its triggers switched, all or the one that is named. Throws 42704. */
export function withSwitched(ddl: Ddl, given: RelationRow, command: AlterTableCmd): RelationRow {
  const { subtype, name } = command
  const enabled = STATES[subtype!]!
  const ofKeys = switchedKeyTriggers(ddl, given, command)
  if (name && ofKeys.length === 0 && given.triggers?.some((each) => each.name === name) !== true)
    throw sqlError('42704', `trigger "${name}" for table "${given.name}" does not exist`)
  if (ofKeys.length > 0 && ddl.editor.role(ddl.session.userOid)?.superuser !== true)
    throw sqlError('42501', `permission denied: "${ofKeys[0]!.name}" is a system trigger`)
  const table = withKeyTriggers(ddl, given, ofKeys, enabled)
  if (table.triggers === undefined) return table
  const triggers = table.triggers.map((each) => {
    if (name && each.name !== name) return each
    return { ...each, enabled: isOfSync(table, each) ? syncState(each, enabled, Boolean(name)) : enabled }
  })
  return { ...table, triggers }
}

const switchedKeyTriggers = (ddl: Ddl, table: RelationRow, { subtype, name }: AlterTableCmd): TriggerRow[] =>
  keyTriggersOf(ddl.editor, table).filter((each) => subtype!.endsWith('All') || each.name === name)

/** The table with these triggers of foreign keys switched. */
function withKeyTriggers(
  ddl: Ddl,
  table: RelationRow,
  switched: readonly TriggerRow[],
  enabled: TriggerRow['enabled'],
): RelationRow {
  const { foreignKeysOff: _, keyTriggerStates: __, ...rest } = table
  const all = keyTriggersOf(ddl.editor, table)
  const states = all
    .map((each) => [each.oid, switched.some(({ oid }) => oid === each.oid) ? enabled : each.enabled] as const)
    .filter(([, state]) => state !== 'O')
  if (states.length === 0) return rest
  if (!isUpgraded(ddl) && states.filter(([, state]) => state === 'D').length === all.length)
    return { ...rest, foreignKeysOff: true }
  requireUpgraded(ddl, "states of foreign keys' triggers")
  return { ...rest, keyTriggerStates: Object.fromEntries(states) }
}

/** After a command that switches triggers, their copies in partitions follow. */
export async function switchCopies(ddl: Ddl, table: RelationRow, command: AlterTableCmd): Promise<void> {
  const { subtype, name } = command
  const enabled = STATES[subtype!]
  if (enabled === undefined || table.partitioning === undefined) return
  for (const trigger of table.triggers ?? [])
    if (!name || trigger.name === name) await changeWithCopies(ddl, table.oid, trigger.oid, () => ({ enabled }))
  const switchBelow = async (above: RelationRow, switched: readonly TriggerRow[]): Promise<void> => {
    for (const { oid } of switched.length === 0 ? [] : ddl.editor.children(above.oid)) {
      await lockRelation(ddl, oid, 'share-row-exclusive')
      const child = current(ddl, oid)
      const copies = keyTriggersOf(ddl.editor, child).filter(({ parent }) =>
        switched.some((each) => each.oid === parent),
      )
      await switchBelow(update(ddl, withKeyTriggers(ddl, child, copies, enabled)), copies)
    }
  }
  await switchBelow(table, switchedKeyTriggers(ddl, table, command))
}

/** The table without a trigger. */
export function withoutTrigger(table: RelationRow, trigger: number): RelationRow {
  const { triggers = [], ...rest } = table
  const left = triggers.filter((each) => each.oid !== trigger)
  return left.length === 0 ? rest : { ...rest, triggers: left }
}
