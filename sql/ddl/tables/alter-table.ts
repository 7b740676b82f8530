/**
 * ALTER TABLE (and ALTER INDEX, VIEW, SEQUENCE … in their shared forms): the commands of a statement one after the other,
 * in PostgreSQL's passes: drops first, then types, then columns, then constraints.
 */

import type { AlterTableCmd, AlterTableStmt, ColumnRef, Constraint, Node, TypeName } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import { TABLE_LOCK_MODES, type TableLockMode } from '../../../storage/kv/kv.ts'
import { namesOf } from '../../binder/binder.ts'
import type { ColumnRow, RelationRow } from '../../catalog/catalog.ts'
import { notSupported, sqlError } from '../../types/error.ts'
import { alterTag, checkKind, missing, requireColumn, withColumn } from '../alter-target.ts'
import {
  CLASS,
  current,
  type Ddl,
  defineDdl,
  itemsOf,
  KIND_WORDS,
  lockPartitions,
  lockRelation,
  notice,
  openRelation,
  roleFrom,
  update,
} from '../context.ts'
import { dependencyGraph, whole } from '../drop/dependency-graph.ts'
import { drop } from '../drop/drop.ts'
import { changeForeignOptions, setColumnOptions } from '../foreign/foreign-tables.ts'
import { checkClusterable } from '../indexes/index-make.ts'
import { checkQuantization, isVectorMethod } from '../indexes/index-vector.ts'
import { changeOwner } from '../owner.ts'
import { sequenceOptions } from '../sequence-options.ts'
import { changeSequence } from '../sequences.ts'
import { withSwitchedRule } from '../views/rules.ts'
import { addColumn, type ColumnConstraint, dropColumn } from './alter-column.ts'
import {
  addConstraintToAll,
  afterParentsDrop,
  anyChild,
  checkFamily,
  childrenOf,
  inheritedFromOutside,
  lockFamily,
  REACHES_CHILDREN,
  refuseKeyColumn,
  requireAlterable,
} from './alter-family.ts'
import { attachesTable, attachPartition, detachPartition, disinherit, inherit, isConcurrentDetach } from './attach.ts'
import { bindDefault, makeOwnedSequence, nextvalOf } from './columns.ts'
import { constraintNamed } from './constraint-rows.ts'
import { detachConcurrently, finalizeDetach } from './detach-concurrently.ts'
import { changeDeferral, forbidDerived } from './foreign-parts.ts'
import { requireNotInUse } from './in-use.ts'
import { replaceConstraint } from './inherit.ts'
import { changeOptions, optionKind } from './options.ts'
import { withRowSecurity } from './policies.ts'
import { alterTypes } from './retype-column.ts'
import { alterSync, isSyncOption, requireSyncKeptSince } from './sync.ts'
import { noteConverted, noteUnseen, warnOfRestingCounters } from './sync-columns.ts'
import { followSwitch } from './sync-switches.ts'
import { switchCopies, withSwitched } from './triggers.ts'
import { checkTyped, makeTyped, makeUntyped, typedTablesOf } from './typed-tables.ts'
import { validateCheck, validateForeignKey, validateNotNull } from './validate.ts'

type Subtype = NonNullable<AlterTableCmd['subtype']>

/**
 * Lower passes run first: what is dropped makes way for what replaces it in the same statement. Constraints come after all
 * columns are as they will be, foreign keys after keys.
 */
function pass(command: AlterTableCmd): number {
  switch (command.subtype!) {
    case 'AT_DropColumn':
    case 'AT_DropConstraint':
    case 'AT_DropNotNull':
    case 'AT_DropIdentity':
    case 'AT_DropExpression':
      return 0
    case 'AT_ColumnDefault':
      return command.def === undefined ? 0 : 6
    case 'AT_AlterColumnType':
      return TYPES_PASS
    case 'AT_AddColumn':
      return 3
    case 'AT_SetNotNull':
      return 4
    case 'AT_AddIdentity':
      return 6
    case 'AT_AddConstraint':
      if (command.def === undefined || !('Constraint' in command.def)) return 6
      return constraintPass(command.def.Constraint)
    default:
      return 8
  }
}
const TYPES_PASS = 1
const constraintPass = ({ contype }: Constraint): number =>
  contype === 'CONSTR_FOREIGN' ? 7 : contype === 'CONSTR_CHECK' ? 6 : 5

/** USING reads the row as it was before the statement: a column that it names goes after it. */
const dropsWhatIsRead = ({ subtype, name }: AlterTableCmd, types: readonly AlterTableCmd[]): boolean =>
  subtype === 'AT_DropColumn' && types.every((each) => each.name !== name) && namesColumn(types, name!)

function namesColumn(tree: unknown, name: string): boolean {
  if (typeof tree !== 'object' || tree === null) return false
  if ('ColumnRef' in tree) return namesOf((tree.ColumnRef as ColumnRef).fields).includes(name)
  return Object.values(tree).some((each) => namesColumn(each, name))
}

/** A query of a partitioned table reads the partitions that it was planned with, and nothing of the table itself. */
const BESIDE_READERS: ReadonlySet<AlterTableCmd['subtype']> = new Set([
  'AT_AttachPartition',
  'AT_DetachPartition',
  'AT_EnableTrig',
  'AT_DisableTrig',
  'AT_EnableAlwaysTrig',
  'AT_EnableReplicaTrig',
  'AT_EnableTrigAll',
  'AT_DisableTrigAll',
  'AT_EnableTrigUser',
  'AT_DisableTrigUser',
])

export function registerAlterTable(): void {
  defineDdl(
    'AlterTableStmt',
    (node) => alterTag(node.objtype),
    async (ddl, node) => {
      const row = await openAltered(ddl, node)
      if (row === undefined) return alterTag(node.objtype)
      const commands = (node.cmds ?? []).flatMap((each) => ('AlterTableCmd' in each ? [each.AlterTableCmd] : []))
      const mayBeRead = row.partitioning !== undefined && commands.every(({ subtype }) => BESIDE_READERS.has(subtype))
      requireNotInUse(ddl, row, 'ALTER TABLE', mayBeRead)
      if (row.detaching === true)
        throw sqlError('55000', `cannot alter partition "${row.name}" with an incomplete detach`, {
          hint: 'Use ALTER TABLE ... DETACH PARTITION ... FINALIZE to complete the pending detach operation.',
        })
      const types = commands.filter((command) => pass(command) === TYPES_PASS)
      const ordered = commands
        .map((command, i) => ({ command, i, at: dropsWhatIsRead(command, types) ? TYPES_PASS + 1 : pass(command) }))
        .sort((a, b) => a.at - b.at || a.i - b.i)
      for (const command of commands) checkTyped(row, command)
      const ofColumns = commands.filter(({ subtype }) => subtype !== 'AT_ChangeOwner')
      const cascades = ofColumns.every(({ behavior }) => behavior === 'DROP_CASCADE')
      const typed = ofColumns.length === 0 ? [] : await typedTablesOf(ddl, row, cascades)
      for (const table of typed) requireAlterable(ddl, table)
      const mark = ddl.editor.mark()
      const waiting: ColumnConstraint[] = []
      for (const { command, at } of ordered) {
        await addWaiting(ddl, row.oid, waiting, at)
        for (const { oid } of ofColumns.includes(command) ? [row, ...typed] : [row]) {
          if (command.subtype === 'AT_AddColumn') waiting.push(...(await addChecked(ddl, oid, command, isOnly(node))))
          else if (!types.includes(command)) await runOnAll(ddl, oid, command, node, true)
          else if (command === types[0]) await retype(ddl, oid, types, isOnly(node))
        }
        if (row.foreign !== undefined && command.subtype === 'AT_AddColumn')
          setColumnOptions(ddl, row.oid, command.def!)
      }
      await addWaiting(ddl, row.oid, waiting, Number.POSITIVE_INFINITY)
      requireSyncKeptSince(ddl, mark)
      await alterSync(ddl, row.oid, commands)
      return alterTag(node.objtype)
    },
  )
}

/** The grammar has no ONLY for a type, whose tables' children follow it. */
const isOnly = (node: AlterTableStmt): boolean => node.relation!.inh !== true && node.objtype !== 'OBJECT_TYPE'

async function openAltered(ddl: Ddl, node: AlterTableStmt): Promise<RelationRow | undefined> {
  const row = await openRelation(ddl, node.relation!, lockOf(node), (_, found) => {
    requireAlterable(ddl, found)
    checkKind(found, node.objtype ?? 'OBJECT_TABLE')
  })
  if (row === undefined) return missing(ddl, node.relation!, node.missing_ok === true)
  return row
}

/** Actions that get along with readers, or with writers too; all others lock the table against everybody. */
const LOCKS: Partial<Record<Subtype, TableLockMode>> = {
  AT_SetStatistics: 'share-update-exclusive',
  AT_SetRelOptions: 'share-update-exclusive',
  AT_ResetRelOptions: 'share-update-exclusive',
  AT_ValidateConstraint: 'share-update-exclusive',
  AT_DetachPartitionFinalize: 'share-update-exclusive',
  AT_ClusterOn: 'share-update-exclusive',
  AT_DropCluster: 'share-update-exclusive',
  AT_SetOptions: 'share-update-exclusive',
  AT_ResetOptions: 'share-update-exclusive',
  AT_EnableTrig: 'share-row-exclusive',
  AT_EnableAlwaysTrig: 'share-row-exclusive',
  AT_EnableReplicaTrig: 'share-row-exclusive',
  AT_EnableTrigAll: 'share-row-exclusive',
  AT_EnableTrigUser: 'share-row-exclusive',
  AT_DisableTrig: 'share-row-exclusive',
  AT_DisableTrigAll: 'share-row-exclusive',
  AT_DisableTrigUser: 'share-row-exclusive',
}

/** The strongest lock that one of the actions needs. */
function lockOf(node: AlterTableStmt): TableLockMode {
  const modes = (node.cmds ?? []).map((each) => ('AlterTableCmd' in each ? lockFor(each.AlterTableCmd) : undefined))
  const strengths = modes.map((mode) => TABLE_LOCK_MODES.indexOf(mode ?? 'access-exclusive'))
  return TABLE_LOCK_MODES[Math.max(...strengths)] ?? 'access-exclusive'
}

function lockFor(command: AlterTableCmd): TableLockMode | undefined {
  if (isConcurrentDetach(command) || attachesTable(command)) return 'share-update-exclusive'
  const { subtype, def } = command
  const isForeignKey = def !== undefined && 'Constraint' in def && def.Constraint.contype === 'CONSTR_FOREIGN'
  return subtype === 'AT_AddConstraint' && isForeignKey ? 'share-row-exclusive' : LOCKS[subtype!]
}

/** What each kind of relation may be altered by; tables by everything. */
const ALLOWED: Partial<Record<RelationRow['kind'], readonly Subtype[]>> = {
  v: ['AT_ColumnDefault', 'AT_ChangeOwner', 'AT_SetRelOptions', 'AT_ResetRelOptions', 'AT_ReplaceRelOptions'],
  m: [
    'AT_SetStatistics',
    'AT_SetOptions',
    'AT_ResetOptions',
    'AT_SetStorage',
    'AT_SetCompression',
    'AT_ReplicaIdentity',
    'AT_ClusterOn',
    'AT_DropCluster',
    'AT_ChangeOwner',
    'AT_SetTableSpace',
    'AT_SetRelOptions',
    'AT_ResetRelOptions',
    'AT_ReplaceRelOptions',
    'AT_SetAccessMethod',
  ],
  i: [
    'AT_AttachPartition',
    'AT_SetRelOptions',
    'AT_ResetRelOptions',
    'AT_SetStatistics',
    'AT_ChangeOwner',
    'AT_SetTableSpace',
  ],
  S: ['AT_ChangeOwner', 'AT_SetLogged', 'AT_SetUnLogged'],
  c: ['AT_AddColumn', 'AT_DropColumn', 'AT_AlterColumnType', 'AT_ChangeOwner'],
}
const ACTIONS: Partial<Record<Subtype, string>> = {
  AT_AddColumn: 'ADD COLUMN',
  AT_ColumnDefault: 'ALTER COLUMN ... SET DEFAULT',
  AT_DropNotNull: 'ALTER COLUMN ... DROP NOT NULL',
  AT_SetNotNull: 'ALTER COLUMN ... SET NOT NULL',
  AT_DropExpression: 'ALTER COLUMN ... DROP EXPRESSION',
  AT_SetStatistics: 'ALTER COLUMN ... SET STATISTICS',
  AT_SetStorage: 'ALTER COLUMN ... SET STORAGE',
  AT_DropColumn: 'DROP COLUMN',
  AT_AddConstraint: 'ADD CONSTRAINT',
  AT_AlterConstraint: 'ALTER CONSTRAINT',
  AT_ValidateConstraint: 'VALIDATE CONSTRAINT',
  AT_DropConstraint: 'DROP CONSTRAINT',
  AT_AlterColumnType: 'ALTER COLUMN ... SET DATA TYPE',
  AT_ClusterOn: 'CLUSTER ON',
  AT_ReplicaIdentity: 'REPLICA IDENTITY',
  AT_AddIdentity: 'ALTER COLUMN ... ADD IDENTITY',
  AT_SetIdentity: 'ALTER COLUMN ... SET',
  AT_DropIdentity: 'ALTER COLUMN ... DROP IDENTITY',
  AT_EnableTrig: 'ENABLE TRIGGER',
  AT_DisableTrig: 'DISABLE TRIGGER',
  AT_EnableTrigAll: 'ENABLE TRIGGER ALL',
  AT_DisableTrigAll: 'DISABLE TRIGGER ALL',
}

function checkAction(table: RelationRow, subtype: Subtype): void {
  const allowed = ALLOWED[table.kind]
  if (allowed === undefined || allowed.includes(subtype)) return
  const kinds = KIND_WORDS[table.kind] === 'index' ? 'indexes' : `${KIND_WORDS[table.kind]}s`
  throw sqlError(
    '42809',
    `ALTER action ${ACTIONS[subtype] ?? subtype} cannot be performed on relation "${table.name}"`,
    { detail: `This operation is not supported for ${kinds}.` },
  )
}

function addChecked(ddl: Ddl, oid: Oid, command: AlterTableCmd, only: boolean): Promise<ColumnConstraint[]> {
  const table = current(ddl, oid)
  checkAction(table, 'AT_AddColumn')
  checkFamily(ddl, table, command, only)
  return addColumn(ddl, table, command)
}

/** Adds the constraints of new columns whose pass has come, and takes them off the list. */
async function addWaiting(ddl: Ddl, oid: Oid, waiting: ColumnConstraint[], upTo: number): Promise<void> {
  waiting.sort((a, b) => constraintPass(a.node) - constraintPass(b.node))
  while (waiting.length > 0 && constraintPass(waiting[0]!.node) <= upTo) {
    const { node, column } = waiting.shift()!
    await addConstraintToAll(ddl, current(ddl, oid), node, { fresh: false, column }, false)
  }
}

async function retype(ddl: Ddl, oid: Oid, commands: readonly AlterTableCmd[], only: boolean): Promise<void> {
  const table = current(ddl, oid)
  checkAction(table, 'AT_AlterColumnType')
  for (const command of commands) checkFamily(ddl, table, command, only)
  const family = await lockFamily(ddl, table)
  for (const { name } of commands) {
    const shared = inheritedFromOutside(ddl, table, name!)
    if (shared !== undefined)
      throw sqlError('42P16', `cannot alter inherited column "${name}" of relation "${shared.name}"`)
  }
  for (const each of family) for (const { name } of commands) refuseKeyColumn(current(ddl, each), name!, 'alter')
  const names = commands.map(({ name }) => name!)
  const synced = await noteUnseen(ddl, family, names)
  await alterTypes(ddl, family, commands)
  for (const each of synced) await noteConverted(ddl, each, commands)
  await warnOfRestingCounters(ddl, family, commands)
}

async function runOnAll(
  ddl: Ddl,
  oid: Oid,
  command: AlterTableCmd,
  node: AlterTableStmt,
  isNamed: boolean,
): Promise<void> {
  const only = isOnly(node)
  const table = current(ddl, oid)
  if (isNamed && table.kind === 'r') checkFamily(ddl, table, command, only)
  await run(ddl, oid, command, node)
  if (!only) await switchCopies(ddl, table, command)
  if (!REACHES_CHILDREN.has(command.subtype!)) return
  const validated = command.subtype === 'AT_ValidateConstraint' ? constraintNamed(table, command.name!) : undefined
  // A foreign key is about the partitions' rows, also with ONLY.
  if (only && validated?.type !== 'f') return
  if (validated?.noInherit === true || (validated?.type === 'f' && table.partitioning === undefined)) return
  const holdsBelow =
    command.subtype === 'AT_SetNotNull' &&
    table.partitioning !== undefined &&
    requireColumn(table, command.name!).notNull
  const allowed = validated !== undefined || holdsBelow ? anyChild : requireAlterable
  for (const child of await childrenOf(ddl, table, lockOf(node), allowed)) {
    // A partition's copy of a foreign key may have another name.
    const copy = validated && child.constraints.find(({ parent }) => parent === validated.oid)
    await runOnAll(ddl, child.oid, copy === undefined ? command : { ...command, name: copy.name }, node, false)
  }
}

async function run(ddl: Ddl, oid: Oid, command: AlterTableCmd, node: AlterTableStmt): Promise<void> {
  const table = current(ddl, oid)
  const subtype = command.subtype!
  const only = isOnly(node)
  checkAction(table, subtype)
  switch (subtype) {
    case 'AT_GenericOptions':
    case 'AT_AlterColumnGenericOptions':
      return changeForeignOptions(ddl, oid, command.name, itemsOf(command.def))
    case 'AT_DropColumn':
      return dropColumn(ddl, table, command, only)
    case 'AT_ColumnDefault':
      return setDefault(ddl, table, command)
    case 'AT_DropNotNull':
      return dropNotNull(ddl, table, command)
    case 'AT_SetNotNull': {
      const column = requireColumn(table, command.name!)
      if (column.notNull) return
      await validateNotNull(ddl, table, column)
      update(ddl, withColumn(table, { ...column, notNull: true }))
      return
    }
    case 'AT_DropExpression': {
      const column = requireColumn(table, command.name!)
      if (column.generated === undefined) {
        if (command.missing_ok !== true)
          throw sqlError(
            '55000',
            `column "${column.name}" of relation "${table.name}" is not a stored generated column`,
          )
        return notice(
          ddl,
          `column "${column.name}" of relation "${table.name}" is not a stored generated column, skipping`,
        )
      }
      const { generated: _, default: __, ...rest } = column
      update(ddl, withColumn(table, rest))
      return
    }
    case 'AT_SetStatistics':
      return setStatistics(ddl, table, command)
    case 'AT_SetStorage': {
      const column = requireColumn(table, command.name!)
      const mode = (
        command.def !== undefined && 'String' in command.def ? (command.def.String.sval ?? '') : ''
      ).toLowerCase()
      const letter = ({ plain: 'p', external: 'e', main: 'm', extended: 'x' } as const)[mode]
      if (typeof letter !== 'string') throw sqlError('22023', `invalid storage type "${mode}"`)
      if (letter !== 'p' && ddl.editor.typeRow(column.type)?.storage === 'p')
        throw sqlError(
          '0A000',
          `column data type ${ddl.session.context.names.typeName(column.type)} can only have storage PLAIN`,
        )
      update(ddl, withColumn(table, { ...column, storageMode: letter }))
      return
    }
    case 'AT_AddConstraint': {
      if (command.def === undefined || !('Constraint' in command.def)) throw notSupported('this constraint')
      await addConstraintToAll(ddl, table, command.def.Constraint, { fresh: false }, only)
      return
    }
    case 'AT_DropConstraint':
      return dropConstraint(ddl, table, command, only)
    case 'AT_ValidateConstraint':
      return validate(ddl, table, command.name!)
    case 'AT_AlterConstraint': {
      const body = (command.def as Extract<Node, { ATAlterConstraint: unknown }>).ATAlterConstraint
      if (body.noinherit === true) throw sqlError('0A000', 'FOREIGN KEY constraints cannot be marked NO INHERIT')
      if (body.alterEnforceability === true && body.is_enforced !== true)
        throw sqlError('0A000', 'NOT ENFORCED constraints are not supported')
      const constraint = constraintNamed(table, body.conname!)
      if (constraint === undefined)
        throw sqlError('42704', `constraint "${body.conname}" of relation "${table.name}" does not exist`)
      if (constraint.type !== 'f')
        throw sqlError(
          '42809',
          `constraint "${constraint.name}" of relation "${table.name}" is not a foreign key constraint`,
        )
      forbidDerived(ddl, table, constraint)
      // A later version's ENFORCED and INHERIT say what holds anyway.
      if (body.alterDeferrability !== true && (body.alterEnforceability || body.alterInheritability)) return
      await lockPartitions(ddl, table.oid, 'access-exclusive')
      changeDeferral(ddl, table.oid, constraint.oid, {
        deferrable: body.deferrable === true || body.initdeferred === true,
        initiallyDeferred: body.initdeferred === true,
      })
      return
    }
    case 'AT_ChangeOwner':
      changeOwner(ddl, table, roleFrom(ddl, command.newowner!))
      return
    case 'AT_SetRelOptions':
    case 'AT_ResetRelOptions':
    case 'AT_ReplaceRelOptions': {
      const list = itemsOf(command.def).filter((each) => !isSyncOption(each))
      const kind = table.kind === 'i' ? optionKind(table.index!.method) : table.kind === 'v' ? 'view' : 'table'
      const { options, ...rest } = table
      const next = changeOptions(
        ddl,
        subtype === 'AT_ReplaceRelOptions' ? undefined : options,
        list,
        kind,
        subtype === 'AT_ResetRelOptions',
      )
      if (isVectorMethod(kind)) checkQuantization(ddl, { keys: table.index!.keys, options: next })
      update(ddl, next === undefined ? rest : { ...rest, options: next })
      return
    }
    case 'AT_SetOptions':
    case 'AT_ResetOptions': {
      const { options, ...rest } = requireColumn(table, command.name!)
      const list = command.def !== undefined && 'List' in command.def ? command.def.List.items : []
      const next = changeOptions(ddl, options, list, 'column', subtype === 'AT_ResetOptions')
      update(ddl, withColumn(table, next === undefined ? rest : { ...rest, options: next }))
      return
    }
    case 'AT_DropOids': // No table has them.
      return
    case 'AT_EnableRule':
    case 'AT_DisableRule':
    case 'AT_EnableAlwaysRule':
    case 'AT_EnableReplicaRule':
      update(ddl, withSwitchedRule(table, command))
      return
    case 'AT_AddIdentity':
      return addIdentity(ddl, table, command)
    case 'AT_SetIdentity':
      return setIdentity(ddl, table, command)
    case 'AT_DropIdentity':
      return dropIdentity(ddl, table, command)
    case 'AT_ReplicaIdentity': {
      const node =
        command.def !== undefined && 'ReplicaIdentityStmt' in command.def ? command.def.ReplicaIdentityStmt : {}
      update(ddl, withIdentity(ddl, table, node.identity_type, node.name))
      return
    }
    case 'AT_EnableTrigUser':
    case 'AT_DisableTrigUser':
    case 'AT_EnableTrigAll':
    case 'AT_DisableTrigAll':
    case 'AT_EnableTrig':
    case 'AT_DisableTrig':
    case 'AT_EnableAlwaysTrig':
    case 'AT_EnableReplicaTrig':
      update(ddl, withSwitched(ddl, table, command))
      return followSwitch(ddl, table, command)
    case 'AT_ClusterOn': {
      const index = ddl.editor.relationByName(table.namespace, command.name!)
      if (index === undefined || index.index?.table !== table.oid)
        throw sqlError('42704', `index "${command.name}" for table "${table.name}" does not exist`)
      checkClusterable(index)
      update(ddl, { ...table, clusterOn: index.oid })
      return
    }
    case 'AT_DropCluster': {
      const { clusterOn: _, ...rest } = table
      update(ddl, rest)
      return
    }
    case 'AT_SetLogged':
    case 'AT_SetUnLogged': {
      if (table.persistence === 't')
        throw sqlError('42P16', `cannot change logged status of table "${table.name}" because it is temporary`)
      const persistence = subtype === 'AT_SetLogged' ? 'p' : 'u'
      const dependents =
        dependencyGraph(ddl).dependents.get(whole({ classOid: CLASS.relation, object: oid, sub: 0 })) ?? []
      const sequences = dependents
        .map(({ from }) => from.object)
        .filter((each) => ddl.editor.relation(each)?.sequence?.ownedBy?.table === oid)
      for (const each of [...table.indexes, ...sequences]) update(ddl, { ...current(ddl, each), persistence })
      update(ddl, { ...current(ddl, oid), persistence })
      return
    }
    case 'AT_SetTableSpace':
      if (command.name !== 'pg_default') throw sqlError('42704', `tablespace "${command.name}" does not exist`)
      return
    case 'AT_SetAccessMethod':
      // No name: DEFAULT.
      if (command.name !== undefined && command.name !== 'heap')
        throw sqlError('42704', `access method "${command.name}" does not exist`)
      return
    case 'AT_SetCompression': {
      const column = requireColumn(table, command.name!)
      const method = command.def !== undefined && 'String' in command.def ? (command.def.String.sval ?? '') : ''
      if (!['default', 'pglz', 'lz4'].includes(method))
        throw sqlError('22023', `invalid compression method "${method}"`)
      const type = ddl.editor.typeRow(column.type)
      if (method !== 'default' && type?.length !== -1)
        throw sqlError(
          '0A000',
          `column data type ${ddl.session.context.names.typeName(column.type)} does not support compression`,
        )
      return
    }
    case 'AT_EnableRowSecurity':
    case 'AT_DisableRowSecurity':
    case 'AT_ForceRowSecurity':
    case 'AT_NoForceRowSecurity':
      update(ddl, withRowSecurity(table, subtype))
      return
    case 'AT_AttachPartition':
      return attachPartition(ddl, table, command)
    case 'AT_DetachPartition':
      return (isConcurrentDetach(command) ? detachConcurrently : detachPartition)(ddl, table, command)
    case 'AT_DetachPartitionFinalize':
      return finalizeDetach(ddl, table, command)
    case 'AT_AddOf':
      return makeTyped(ddl, table, (command.def as { TypeName: TypeName }).TypeName)
    case 'AT_DropOf':
      return makeUntyped(ddl, table)
    case 'AT_AddInherit':
      return inherit(ddl, table, command)
    case 'AT_DropInherit':
      return disinherit(ddl, table, command)
    default:
      throw notSupported(
        `${alterTag(node.objtype)} ... ${(ACTIONS[subtype] ?? subtype.replace('AT_', '').replaceAll(/(?<=[a-z])(?=[A-Z])/g, ' ')).toUpperCase()}`,
      )
  }
}

/** REPLICA IDENTITY; `type` as pg_class.relreplident. */
function withIdentity(ddl: Ddl, table: RelationRow, type: string | undefined, name: string | undefined): RelationRow {
  const { replicaIdentity: _, ...rest } = table
  if (type === 'f' || type === 'n') return { ...rest, replicaIdentity: type }
  if (type !== 'i') return rest
  const row = ddl.editor.relationByName(table.namespace, name!)
  if (row === undefined) throw sqlError('42704', `index "${name}" for table "${table.name}" does not exist`)
  const { index } = row
  const refuse = (why: string) => sqlError(index?.unique ? '0A000' : '42809', `cannot use ${why} as replica identity`)
  if (index?.table !== table.oid) throw sqlError('42809', `"${name}" is not an index for table "${table.name}"`)
  if (!index.unique) throw refuse(`non-unique index "${name}"`)
  if (!index.immediate) throw refuse(`non-immediate index "${name}"`)
  if (index.keys.some((key) => key.column === 0)) throw refuse(`expression index "${name}"`)
  if (index.predicate !== undefined) throw refuse(`partial index "${name}"`)
  const nullable = index.keys.map((key) => table.columns[key.column - 1]!).find((column) => !column.notNull)
  if (nullable !== undefined)
    throw sqlError(
      '42809',
      `index "${name}" cannot be used as replica identity because column "${nullable.name}" is nullable`,
    )
  return { ...rest, replicaIdentity: row.oid }
}

function setDefault(ddl: Ddl, table: RelationRow, command: AlterTableCmd): void {
  const column = requireColumn(table, command.name!)
  if (column.identity !== undefined) {
    throw sqlError(
      '42601',
      `column "${column.name}" of relation "${table.name}" is an identity column`,
      command.def === undefined ? { hint: 'Use ALTER TABLE ... ALTER COLUMN ... DROP IDENTITY instead.' } : {},
    )
  }
  if (column.generated !== undefined) {
    throw sqlError(
      '42601',
      `column "${column.name}" of relation "${table.name}" is a generated column`,
      command.def === undefined ? { hint: 'Use ALTER TABLE ... ALTER COLUMN ... DROP EXPRESSION instead.' } : {},
    )
  }
  const { default: _, ...rest } = column
  const expression = command.def === undefined ? undefined : bindDefault(ddl, column, command.def)
  update(ddl, withColumn(table, expression === undefined ? rest : { ...rest, default: expression }))
}

function dropNotNull(ddl: Ddl, table: RelationRow, command: AlterTableCmd): void {
  const column = requireColumn(table, command.name!)
  if (!column.notNull) return
  if (column.identity !== undefined)
    throw sqlError('42601', `column "${column.name}" of relation "${table.name}" is an identity column`)
  if (table.constraints.some((each) => each.type === 'p' && each.columns.includes(column.number)))
    throw sqlError('42P16', `column "${column.name}" is in a primary key`)
  update(ddl, withColumn(table, { ...column, notNull: false }))
}

function setStatistics(ddl: Ddl, table: RelationRow, command: AlterTableCmd): void {
  const column =
    command.name === undefined || command.name === ''
      ? table.columns[(command.num ?? 0) - 1]
      : requireColumn(table, command.name)
  if (column === undefined)
    throw sqlError('42703', `column number ${command.num} of relation "${table.name}" does not exist`)
  const target = command.def !== undefined && 'Integer' in command.def ? (command.def.Integer.ival ?? 0) : -1
  if (target < -1) throw sqlError('22023', `statistics target ${target} is too low`)
  const { statisticsTarget: _, ...rest } = column
  update(ddl, withColumn(table, target === -1 ? rest : { ...rest, statisticsTarget: Math.min(target, 10000) }))
}

async function dropConstraint(ddl: Ddl, table: RelationRow, command: AlterTableCmd, only: boolean): Promise<void> {
  const constraint = constraintNamed(table, command.name!)
  if (constraint === undefined) {
    if (table.triggers?.some((each) => each.constraint !== undefined && each.name === command.name) === true) {
      const trigger = `trigger ${command.name} on table ${table.name}`
      throw sqlError(
        '2BP01',
        `cannot drop constraint ${command.name} on table ${table.name} because ${trigger} requires it`,
        { hint: `You can drop ${trigger} instead.` },
      )
    }
    const message = `constraint "${command.name}" of relation "${table.name}" does not exist`
    if (command.missing_ok !== true) throw sqlError('42704', message)
    return notice(ddl, `${message}, skipping`)
  }
  // A foreign key's triggers go from the other table, too.
  if (constraint.foreignKey !== undefined) {
    await lockRelation(ddl, constraint.foreignKey.table, 'access-exclusive')
    requireNotInUse(ddl, current(ddl, constraint.foreignKey.table), 'ALTER TABLE')
  }
  await drop(ddl, [{ classOid: CLASS.constraint, object: constraint.oid, sub: 0 }], command.behavior === 'DROP_CASCADE')
  if (constraint.type !== 'c' || constraint.noInherit === true) return
  for (const { oid: child } of await childrenOf(ddl, table, 'access-exclusive', anyChild)) {
    const below = current(ddl, child)
    const own = constraintNamed(below, constraint.name)
    if (own === undefined) continue
    const { inheritance: _, ...rest } = own
    const kept = afterParentsDrop(own, only)
    if (kept === undefined) requireAlterable(ddl, below)
    replaceConstraint(ddl, below, kept ?? rest)
    if (kept === undefined) await dropConstraint(ddl, current(ddl, child), command, false)
  }
}

async function validate(ddl: Ddl, table: RelationRow, name: string): Promise<void> {
  const constraint = constraintNamed(table, name)
  if (constraint === undefined)
    throw sqlError('42704', `constraint "${name}" of relation "${table.name}" does not exist`)
  if (constraint.type !== 'f' && constraint.type !== 'c')
    throw sqlError('42809', `constraint "${name}" of relation "${table.name}" is not a foreign key or check constraint`)
  if (constraint.validated) return
  if (constraint.type === 'c') await validateCheck(ddl, table, constraint)
  else {
    await lockRelation(ddl, constraint.foreignKey!.table, 'row-share')
    await validateForeignKey(ddl, table, constraint)
  }
  replaceConstraint(ddl, current(ddl, table.oid), { ...constraint, validated: true })
}

// ── Identity ───────────────────────────────────────────────────────────────────────────────────────────────────

async function addIdentity(ddl: Ddl, table: RelationRow, command: AlterTableCmd): Promise<void> {
  const column = requireColumn(table, command.name!)
  const node = command.def !== undefined && 'Constraint' in command.def ? command.def.Constraint : {}
  // Its type first, as PostgreSQL.
  sequenceOptions(ddl, node.options, { type: column.type, identity: true })
  if (!column.notNull)
    throw sqlError(
      '55000',
      `column "${column.name}" of relation "${table.name}" must be declared NOT NULL before identity can be added`,
    )
  if (column.identity !== undefined)
    throw sqlError('55000', `column "${column.name}" of relation "${table.name}" is already an identity column`)
  if (column.default !== undefined)
    throw sqlError('55000', `column "${column.name}" of relation "${table.name}" already has a default value`)
  const sequence = await makeOwnedSequence(ddl, table, column, node.options, true)
  update(
    ddl,
    withColumn(current(ddl, table.oid), {
      ...column,
      identity: node.generated_when === 'a' ? 'always' : 'by-default',
      default: nextvalOf(ddl, sequence, column, true),
    }),
  )
}

const identitySequence = (ddl: Ddl, table: RelationRow, column: ColumnRow): RelationRow | undefined =>
  [...ddl.editor.ownAll('relation')].find(
    (row) =>
      row.sequence?.ownedBy?.identity === true &&
      row.sequence.ownedBy.table === table.oid &&
      row.sequence.ownedBy.column === column.number,
  )

async function setIdentity(ddl: Ddl, table: RelationRow, command: AlterTableCmd): Promise<void> {
  const column = requireColumn(table, command.name!)
  if (column.identity === undefined)
    throw sqlError('55000', `column "${column.name}" of relation "${table.name}" is not an identity column`)
  const items = command.def !== undefined && 'List' in command.def ? (command.def.List.items ?? []) : []
  const generated = items.find((each) => 'DefElem' in each && each.DefElem.defname === 'generated')
  const rest = items.filter((each) => each !== generated)
  if (generated !== undefined && 'DefElem' in generated) {
    const { arg } = generated.DefElem
    const always = arg !== undefined && 'Integer' in arg && arg.Integer.ival === 'a'.charCodeAt(0)
    update(ddl, withColumn(table, { ...column, identity: always ? 'always' : 'by-default' }))
  }
  const sequence = identitySequence(ddl, table, column)
  if (rest.length === 0 || sequence === undefined) return
  await lockRelation(ddl, sequence.oid, 'share-row-exclusive')
  const locked = current(ddl, sequence.oid)
  changeSequence(ddl, locked, sequenceOptions(ddl, rest, { before: locked.sequence!, identity: true }))
}

async function dropIdentity(ddl: Ddl, table: RelationRow, command: AlterTableCmd): Promise<void> {
  const column = requireColumn(table, command.name!)
  if (column.identity === undefined) {
    const message = `column "${column.name}" of relation "${table.name}" is not an identity column`
    if (command.missing_ok !== true) throw sqlError('55000', message)
    return notice(ddl, `${message}, skipping`)
  }
  const sequence = identitySequence(ddl, table, column)
  const { identity: _, default: __, ...rest } = column
  update(ddl, withColumn(table, rest))
  if (sequence === undefined) return
  const { ownedBy: ___, ...free } = sequence.sequence!
  update(ddl, { ...sequence, sequence: free })
  await drop(ddl, [{ classOid: CLASS.relation, object: sequence.oid, sub: 0 }], false)
}
