/** ALTER … OWNER TO, SET SCHEMA, RENAME. What belongs to a table (indexes, sequences, types) moves and changes hands with it. */

import type { AlterObjectSchemaStmt, AlterOwnerStmt, Node, RenameStmt } from '@pgsql/types'
import type { Oid } from '../../storage/keys/brand.ts'
import { typeName } from '../binder/binder.ts'
import type { FunctionRow, NamespaceRow, RelationRow } from '../catalog/catalog.ts'
import { withColumnGrants } from '../catalog/privileges/column-grants.ts'
import { notSupported, sqlError } from '../types/error.ts'
import { PUBLIC } from '../types/oids.ts'
import { alterTag, checkKind, missing, requireColumn, withColumn } from './alter-target.ts'
import {
  binder,
  claimRelationName,
  current,
  type Ddl,
  defineDdl,
  itemsOf,
  lockObject,
  openRelation,
  requireMember,
  requireOwner,
  requireRelationOwner,
  requireRight,
  requireRole,
  requireSchema,
  roleFrom,
  roleOf,
  stringNode,
  update,
} from './context.ts'
import { requireUnused } from './databases.ts'
import { requireEventTrigger } from './events/event-triggers.ts'
import { moveExtension } from './extensions/extensions.ts'
import { ownPublication, renamePublication } from './foreign/publications.ts'
import { keepSubscriptionOwner } from './foreign/subscriptions.ts'
import { followedInTexts } from './kept-texts.ts'
import { changeLargeObject, lockLargeObject, objectNumber, requireObjectOwner } from './large-objects.ts'
import { NAMED_TYPES, ownNamed, partsOf, placeNamed } from './named-objects.ts'
import { checkNewOwner } from './privileges/new-owners.ts'
import { aclOwner, owned } from './privileges/owned-rows.ts'
import { refuseReserved, requireDatabase } from './privileges/roles.ts'
import { moveOperator, ownOperator } from './routines/operators.ts'
import { isRoutineKind, requireCallable } from './routines/routine-names.ts'
import { changeStatistics, ownStatistics } from './statistics.ts'
import { inheritedFromOutside, lockToRename } from './tables/alter-family.ts'
import { constraintNamed, requireFree } from './tables/constraint-rows.ts'
import { renamePolicy } from './tables/policies.ts'
import { requireSyncKept } from './tables/sync.ts'
import { noteRenamed, noteUnseen } from './tables/sync-columns.ts'
import { renameTrigger } from './tables/triggers.ts'
import { typedTablesOf } from './tables/typed-tables.ts'
import { moveCollation, ownCollation, renameCollation } from './types/collations.ts'
import { renameDomainConstraint } from './types/domains.ts'
import { followRowShapes } from './types/row-shapes.ts'
import { requireType } from './types/type-statements.ts'
import { changeType, freeTypeName } from './types/types.ts'
import { renameRule } from './views/rules.ts'
import { renameInside } from './views/views.ts'

const superuser = (ddl: Ddl): boolean => ddl.editor.role(roleOf(ddl))?.superuser === true

// ── Owner ──────────────────────────────────────────────────────────────────────────────────────────────────────

export function changeOwner(ddl: Ddl, row: RelationRow, owner: Oid): void {
  if (row.owner === owner) return
  if (row.kind === 'i') {
    ddl.session.notice({
      severity: 'WARNING',
      code: '42809',
      message: `cannot change owner of index "${row.name}"`,
      fields: { hint: "Change the ownership of the index's table, instead." },
    })
    return
  }
  const linked = row.sequence?.ownedBy
  if (linked !== undefined) {
    throw sqlError('0A000', `cannot change owner of sequence "${row.name}"`, {
      detail: `Sequence "${row.name}" is linked to table "${ddl.editor.relation(linked.table)?.name}".`,
    })
  }
  checkNewOwner(ddl, 'relation', row, owner)
  giveTo(ddl, row, owner)
}

export function giveTo(ddl: Ddl, row: RelationRow, owner: Oid): void {
  update(
    ddl,
    owned(
      withColumnGrants(row, (column) => aclOwner(column.acl, row.owner, owner) ?? column.acl),
      owner,
    ),
  )
  if (row.rowType !== 0) changeType(ddl, row.rowType, { owner })
  for (const each of parts(ddl, row)) update(ddl, owned(each, owner))
}

/** Indexes and owned sequences. */
function parts(ddl: Ddl, row: RelationRow): RelationRow[] {
  const sequences = [...ddl.editor.ownAll('relation')].filter((each) => each.sequence?.ownedBy?.table === row.oid)
  return [...row.indexes.map((each) => current(ddl, each)), ...sequences]
}

export function registerOwners(): void {
  defineDdl(
    'AlterOwnerStmt',
    (node) => `ALTER ${word(node.objectType)}`,
    async (ddl, node) => {
      if (node.objectType === 'OBJECT_LARGEOBJECT') await lockLargeObject(ddl, objectNumber(node.object!))
      if (node.objectType === 'OBJECT_SUBSCRIPTION')
        await keepSubscriptionOwner(ddl, stringNode(node.object)!, roleFrom(ddl, node.newowner!))
      else alterOwner(ddl, node)
      return `ALTER ${word(node.objectType)}`
    },
  )
  defineDdl(
    'AlterObjectSchemaStmt',
    (node) => `ALTER ${word(node.objectType)}`,
    async (ddl, node) => {
      await followedInTexts(ddl, () => alterSchema(ddl, node))
      return `ALTER ${word(node.objectType)}`
    },
  )
  defineDdl('RenameStmt', renameTag, async (ddl, node) => {
    await followedInTexts(ddl, () => rename(ddl, node))
    return renameTag(node)
  })
}

const word = (type: string | undefined): string =>
  (type ?? 'OBJECT_TABLE')
    .replace('STATISTIC_EXT', 'STATISTICS')
    .replace('FDW', 'FOREIGN DATA WRAPPER')
    .replace('FOREIGN_SERVER', 'SERVER')
    .replace('OBJECT_TS', 'TEXT SEARCH ')
    .replace('OBJECT_', '')
    .replace('LARGEOBJECT', 'LARGE OBJECT')
    .replace('MATVIEW', 'MATERIALIZED VIEW')
    .replaceAll('_', ' ')

function alterOwner(ddl: Ddl, node: AlterOwnerStmt): void {
  const owner = roleFrom(ddl, node.newowner!)
  const { editor } = ddl
  const kind = NAMED_TYPES[node.objectType!]
  if (kind !== undefined) {
    const row = ownNamed(ddl, kind, partsOf(node.object))
    checkNewOwner(ddl, kind, row, owner)
    editor.put(kind, owned(row, owner))
    return
  }
  switch (node.objectType!) {
    case 'OBJECT_SCHEMA': {
      const row = requireSchema(ddl, stringNode(node.object)!)
      if (row.owner === owner) return
      requireOwner(ddl, row.owner, 'schema', row.name)
      checkNewOwner(ddl, 'namespace', row, owner)
      editor.put('namespace', owned(row, owner))
      return
    }
    case 'OBJECT_DATABASE': {
      const row = requireDatabase(ddl, stringNode(node.object)!)
      requireOwner(ddl, row.owner, 'database', row.name)
      checkNewOwner(ddl, 'database', row, owner)
      editor.put('database', owned(row, owner))
      return
    }
    case 'OBJECT_TYPE':
    case 'OBJECT_DOMAIN': {
      const row = requireType(ddl, itemsOf(node.object))
      if (node.objectType === 'OBJECT_DOMAIN' && row.kind !== 'd')
        throw sqlError('42809', `${typeName(binder(ddl), row.oid)} is not a domain`)
      const relation = row.kind === 'c' ? editor.relation(row.relation) : undefined
      if (relation !== undefined && relation.kind !== 'c')
        throw sqlError('42809', `${typeName(binder(ddl), row.oid)} is a table's row type`, {
          hint: 'Use ALTER TABLE instead.',
        })
      if (row.isArray)
        throw sqlError('42809', `cannot alter array type ${typeName(binder(ddl), row.oid)}`, {
          hint: `You can alter type ${typeName(binder(ddl), row.element)}, which will alter the array type as well.`,
        })
      if (row.owner === owner) return
      requireOwner(ddl, row.owner, 'type', typeName(binder(ddl), row.oid))
      checkNewOwner(ddl, 'type', row, owner)
      if (relation !== undefined) update(ddl, owned(relation, owner))
      changeType(ddl, row.oid, { owner })
      return
    }
    case 'OBJECT_EVENT_TRIGGER': {
      const row = requireEventTrigger(editor, stringNode(node.object)!)
      requireOwner(ddl, row.owner, 'event trigger', row.name)
      checkNewOwner(ddl, 'event-trigger', row, owner)
      editor.put('event-trigger', { ...row, owner })
      return
    }
    case 'OBJECT_STATISTIC_EXT': {
      const found = ownStatistics(ddl, node.object)
      checkNewOwner(ddl, 'statistics-object', found.object, owner)
      changeStatistics(ddl, found, { owner })
      return
    }
    case 'OBJECT_LARGEOBJECT': {
      const number = objectNumber(node.object!)
      const row = requireObjectOwner(ddl, number)
      if (row.owner === owner) return
      if (!superuser(ddl)) requireMember(ddl, owner)
      changeLargeObject(ddl, number, owned(row, owner))
      return
    }
    case 'OBJECT_PUBLICATION': {
      const row = ownPublication(ddl, stringNode(node.object)!)
      checkNewOwner(ddl, 'publication', row, owner)
      editor.put('publication', { ...row, owner })
      return
    }
    case 'OBJECT_OPERATOR': {
      const row = ownOperator(ddl, node.object)
      checkNewOwner(ddl, 'operator', row, owner)
      editor.put('operator', { ...row, owner })
      return
    }
    case 'OBJECT_COLLATION': {
      const row = ownCollation(ddl, node.object)
      checkNewOwner(ddl, 'collation', row, owner)
      editor.put('collation', { ...row, owner })
      return
    }
    case 'OBJECT_FUNCTION':
    case 'OBJECT_PROCEDURE':
    case 'OBJECT_ROUTINE':
    case 'OBJECT_AGGREGATE': {
      const row = ownRoutine(ddl, node.objectType!, node.object)
      if (row.owner === owner) return
      checkNewOwner(ddl, 'function', row, owner)
      editor.put('function', owned(row, owner))
      return
    }
    default:
      throw notSupported(`ALTER ${word(node.objectType)} OWNER TO`)
  }
}

// ── Schema ─────────────────────────────────────────────────────────────────────────────────────────────────────

async function alterSchema(ddl: Ddl, node: AlterObjectSchemaStmt): Promise<void> {
  const type = node.objectType!
  if (type === 'OBJECT_EXTENSION') {
    moveExtension(ddl, stringNode(node.object)!, node.newschema!)
    return
  }
  const kind = NAMED_TYPES[type]
  if (kind !== undefined) {
    const row = ownNamed(ddl, kind, partsOf(node.object))
    const target = requireSchema(ddl, node.newschema!)
    checkMove(ddl, row.namespace, target)
    if (target.oid !== row.namespace) placeNamed(ddl, kind, { ...row, namespace: target.oid })
    return
  }
  if (type === 'OBJECT_COLLATION') {
    const row = ownCollation(ddl, node.object)
    const target = requireSchema(ddl, node.newschema!)
    checkMove(ddl, row.namespace, target)
    moveCollation(ddl, row, target.oid)
    return
  }
  if (type === 'OBJECT_OPERATOR') {
    const row = ownOperator(ddl, node.object)
    const target = requireSchema(ddl, node.newschema!)
    checkMove(ddl, row.namespace, target)
    moveOperator(ddl, row, target.oid)
    return
  }
  if (type === 'OBJECT_STATISTIC_EXT') {
    const found = ownStatistics(ddl, node.object)
    const target = requireSchema(ddl, node.newschema!)
    checkMove(ddl, found.object.namespace, target)
    changeStatistics(ddl, found, { namespace: target.oid })
    return
  }
  if (type === 'OBJECT_TYPE' || type === 'OBJECT_DOMAIN') {
    const row = requireType(ddl, itemsOf(node.object))
    if (type === 'OBJECT_DOMAIN' && row.kind !== 'd')
      throw sqlError('42809', `${typeName(binder(ddl), row.oid)} is not a domain`)
    const target = requireSchema(ddl, node.newschema!)
    requireOwner(ddl, row.owner, 'type', typeName(binder(ddl), row.oid))
    const relation = row.kind === 'c' ? ddl.editor.relation(row.relation) : undefined
    if (relation !== undefined && relation.kind !== 'c')
      throw sqlError('42809', `${typeName(binder(ddl), row.oid)} is a table's row type`, {
        hint: 'Use ALTER TABLE instead.',
      })
    checkMove(ddl, row.namespace, target)
    if (row.namespace === target.oid) return
    if (ddl.editor.typeByName(target.oid, row.name) !== undefined)
      throw sqlError('42710', `type "${row.name}" already exists in schema "${target.name}"`)
    if (relation !== undefined) update(ddl, { ...relation, namespace: target.oid })
    changeType(ddl, row.oid, { namespace: target.oid })
    return
  }
  if (isRoutineKind(type)) {
    const row = ownRoutine(ddl, type, node.object)
    const target = requireSchema(ddl, node.newschema!)
    checkMove(ddl, row.namespace, target)
    if (row.namespace === target.oid) return
    freeRoutineName(ddl, row, target, row.name)
    ddl.editor.put('function', { ...row, namespace: target.oid })
    return
  }
  if (!['OBJECT_TABLE', 'OBJECT_FOREIGN_TABLE', 'OBJECT_VIEW', 'OBJECT_SEQUENCE', 'OBJECT_MATVIEW'].includes(type))
    throw notSupported(`ALTER ${word(type)} SET SCHEMA`)
  const row = await openRelation(ddl, node.relation!, 'access-exclusive', (_, found) => {
    requireRelationOwner(ddl, found)
    checkKind(found, type)
    if (found.kind === 'i')
      throw sqlError('42809', `"${found.name}" is not a table, view, materialized view, sequence, or foreign table`)
  })
  if (row === undefined) return missing(ddl, node.relation!, node.missing_ok === true)
  const linked = row.sequence?.ownedBy
  if (linked !== undefined)
    throw sqlError('0A000', 'cannot move an owned sequence into another schema', {
      detail: `Sequence "${row.name}" is linked to table "${ddl.editor.relation(linked.table)?.name}".`,
    })
  const target = requireSchema(ddl, node.newschema!)
  checkMove(ddl, row.namespace, target)
  if (row.namespace === target.oid) return
  for (const each of [row, ...parts(ddl, row)]) {
    if (!(await claimRelationName(ddl, target.oid, each.name)))
      throw sqlError('42P07', `relation "${each.name}" already exists in schema "${target.name}"`)
    update(ddl, { ...current(ddl, each.oid), namespace: target.oid })
  }
  if (row.rowType !== 0) changeType(ddl, row.rowType, { namespace: target.oid })
}

function checkMove(ddl: Ddl, from: Oid, target: NamespaceRow): void {
  requireRight(ddl, 'namespace', target.oid, 'C')
  if (ddl.editor.namespace(from)?.name.startsWith('pg_temp_') === true || target.name.startsWith('pg_temp_'))
    throw sqlError('0A000', 'cannot move objects into or out of temporary schemas')
  if (target.oid < 16384 && target.oid !== PUBLIC)
    throw sqlError('42501', `permission denied for schema ${target.name}`)
}

// ── Rename ─────────────────────────────────────────────────────────────────────────────────────────────────────

function renameTag(node: RenameStmt): string {
  const type = node.renameType!
  if (type === 'OBJECT_COLUMN' || type === 'OBJECT_ATTRIBUTE')
    return alterTag(node.relationType === undefined && type === 'OBJECT_ATTRIBUTE' ? 'OBJECT_TYPE' : node.relationType)
  if (type === 'OBJECT_TABCONSTRAINT') return 'ALTER TABLE'
  if (type === 'OBJECT_DOMCONSTRAINT') return 'ALTER DOMAIN'
  return `ALTER ${word(type)}`
}

async function rename(ddl: Ddl, node: RenameStmt): Promise<void> {
  const name = node.newname!
  const { editor } = ddl
  const kind = NAMED_TYPES[node.renameType!]
  if (kind !== undefined) return placeNamed(ddl, kind, { ...ownNamed(ddl, kind, partsOf(node.object)), name })
  switch (node.renameType!) {
    case 'OBJECT_TABLE':
    case 'OBJECT_FOREIGN_TABLE':
    case 'OBJECT_VIEW':
    case 'OBJECT_MATVIEW':
    case 'OBJECT_SEQUENCE':
    case 'OBJECT_INDEX': {
      const row = await openRelation(
        ddl,
        node.relation!,
        node.renameType === 'OBJECT_INDEX' ? 'share-update-exclusive' : 'access-exclusive',
        (_, found) => {
          requireRelationOwner(ddl, found)
          requireRight(ddl, 'namespace', found.namespace, 'C')
          // ALTER TABLE and ALTER INDEX rename anything, as they always have.
          checkKind(found, node.renameType === 'OBJECT_INDEX' ? 'OBJECT_TABLE' : node.renameType!)
        },
      )
      if (row === undefined) return missing(ddl, node.relation!, node.missing_ok === true)
      await renameRelation(ddl, row, name)
      return
    }
    case 'OBJECT_COLUMN':
    case 'OBJECT_ATTRIBUTE': {
      const row = await openRelation(ddl, node.relation!, 'access-exclusive', (_, found) => {
        if (found.kind === 'S' || found.kind === 't')
          throw sqlError('42809', `cannot rename columns of relation "${found.name}"`, {
            detail: 'This operation is not supported for sequences.',
          })
        requireRelationOwner(ddl, found)
      })
      if (row === undefined) return missing(ddl, node.relation!, node.missing_ok === true)
      const column = row.columns.find((each) => !each.dropped && each.name === node.subname)
      if ((column?.inheritance?.count ?? 0) > 0)
        throw sqlError('42P16', `cannot rename inherited column "${node.subname}"`)
      if (node.relation!.inh !== true && ddl.editor.children(row.oid).length > 0)
        throw sqlError('42P16', `inherited column "${node.subname}" must be renamed in child tables too`)
      if (row.ofType !== undefined) throw sqlError('42809', 'cannot rename column of typed table')
      for (const each of [row, ...(await typedTablesOf(ddl, row, node.behavior === 'DROP_CASCADE'))])
        await renameColumns(ddl, each, node.subname!, name)
      return
    }
    case 'OBJECT_TABCONSTRAINT': {
      const row = await openRelation(ddl, node.relation!, 'access-exclusive', requireRelationOwner)
      if (row === undefined) return missing(ddl, node.relation!, node.missing_ok === true)
      const constraint = constraintNamed(row, node.subname!)
      if (constraint === undefined)
        throw sqlError('42704', `constraint "${node.subname}" for table "${row.name}" does not exist`)
      if (constraint.type !== 'f' && constraint.index !== undefined)
        return renameRelation(ddl, current(ddl, constraint.index), name)
      if (constraint.type === 'c' && constraint.inheritance !== undefined && row.parents !== undefined)
        throw sqlError('42P16', `cannot rename inherited constraint "${constraint.name}"`)
      for (const each of constraint.type === 'c' && constraint.noInherit !== true
        ? await lockToRename(ddl, row)
        : [row.oid]) {
        const table = current(ddl, each)
        requireFree(table, name)
        update(ddl, {
          ...table,
          constraints: table.constraints.map((own) => (own.name === constraint.name ? { ...own, name } : own)),
        })
      }
      return
    }
    case 'OBJECT_EVENT_TRIGGER': {
      const row = requireEventTrigger(editor, stringNode(node.object)!)
      requireOwner(ddl, row.owner, 'event trigger', row.name)
      if ([...editor.ownAll('event-trigger')].some((each) => each.name === name))
        throw sqlError('42710', `event trigger "${name}" already exists`)
      editor.put('event-trigger', { ...row, name })
      return
    }
    case 'OBJECT_TRIGGER':
      return renameTrigger(ddl, node)
    case 'OBJECT_POLICY':
      return renamePolicy(ddl, node)
    case 'OBJECT_PUBLICATION':
      return renamePublication(ddl, stringNode(node.object)!, name)
    case 'OBJECT_RULE':
      return renameRule(ddl, node)
    case 'OBJECT_DOMCONSTRAINT':
      renameDomainConstraint(ddl, itemsOf(node.object), node.subname!, name)
      return
    case 'OBJECT_SCHEMA': {
      const row = requireSchema(ddl, node.subname!)
      if (editor.namespaceByName(name) !== undefined) throw sqlError('42P06', `schema "${name}" already exists`)
      requireOwner(ddl, row.owner, 'schema', row.name)
      requireRight(ddl, 'database', editor.databaseOid, 'C', `permission denied for database ${editor.databaseName}`)
      if (name.startsWith('pg_'))
        throw sqlError('42939', `unacceptable schema name "${name}"`, {
          detail: 'The prefix "pg_" is reserved for system schemas.',
        })
      editor.put('namespace', { ...row, name })
      return
    }
    case 'OBJECT_ROLE': {
      const row = requireRole(ddl, node.subname!)
      if (row.oid === ddl.session.sessionUser) throw sqlError('0A000', 'session user cannot be renamed')
      if (row.oid === ddl.session.userOid) throw sqlError('0A000', 'current user cannot be renamed')
      refuseReserved(row.name)
      refuseReserved(name)
      if (editor.roleByName(name) !== undefined) throw sqlError('42710', `role "${name}" already exists`)
      const me = editor.role(roleOf(ddl))
      if (me?.superuser !== true && (row.superuser || me?.createRole !== true))
        throw sqlError(
          '42501',
          row.superuser ? 'must be superuser to rename superusers' : 'permission denied to rename role',
        )
      if (row.password?.startsWith('md5') === true) {
        const { password: _, ...rest } = row
        ddl.session.notice({
          severity: 'NOTICE',
          code: '00000',
          message: 'MD5 password cleared because of role rename',
          fields: {},
        })
        editor.put('role', { ...rest, name })
      } else editor.put('role', { ...row, name })
      return
    }
    case 'OBJECT_DATABASE': {
      const row = requireDatabase(ddl, node.subname!)
      requireOwner(ddl, row.owner, 'database', row.name)
      if (!superuser(ddl) && editor.role(roleOf(ddl))?.createDatabase !== true)
        throw sqlError('42501', 'permission denied to rename database')
      if (editor.databaseByName(name) !== undefined) throw sqlError('42P04', `database "${name}" already exists`)
      if (row.oid === editor.databaseOid) throw sqlError('0A000', 'current database cannot be renamed')
      await lockObject(ddl, `database ${row.oid}`, 'access-exclusive')
      await requireUnused(ddl, row, `database "${row.name}" is being accessed by other users`)
      editor.put('database', { ...row, name })
      return
    }
    case 'OBJECT_TYPE':
    case 'OBJECT_DOMAIN': {
      const row = requireType(ddl, itemsOf(node.object))
      requireOwner(ddl, row.owner, 'type', typeName(binder(ddl), row.oid))
      if (node.renameType === 'OBJECT_DOMAIN' && row.kind !== 'd')
        throw sqlError('42809', `${typeName(binder(ddl), row.oid)} is not a domain`)
      const relation = row.kind === 'c' ? editor.relation(row.relation) : undefined
      if (relation !== undefined && relation.kind !== 'c')
        throw sqlError('42809', `${typeName(binder(ddl), row.oid)} is a table's row type`, {
          hint: 'Use ALTER TABLE instead.',
        })
      if (relation !== undefined) return renameRelation(ddl, relation, name)
      if (row.isArray)
        throw sqlError('42809', `cannot alter array type ${typeName(binder(ddl), row.oid)}`, {
          hint: `You can alter type ${typeName(binder(ddl), row.element)}, which will alter the array type as well.`,
        })
      freeTypeName(ddl, row.namespace, name, false)
      changeType(ddl, row.oid, { name })
      return
    }
    case 'OBJECT_STATISTIC_EXT': {
      const found = ownStatistics(ddl, node.object)
      requireRight(ddl, 'namespace', found.object.namespace, 'C')
      changeStatistics(ddl, found, { name })
      return
    }
    case 'OBJECT_COLLATION':
      return renameCollation(ddl, node.object, name)
    case 'OBJECT_FUNCTION':
    case 'OBJECT_PROCEDURE':
    case 'OBJECT_ROUTINE':
    case 'OBJECT_AGGREGATE': {
      const row = ownRoutine(ddl, node.renameType!, node.object)
      requireRight(ddl, 'namespace', row.namespace, 'C')
      freeRoutineName(ddl, row, editor.namespace(row.namespace)!, name)
      editor.put('function', { ...row, name })
      return
    }
    default:
      throw notSupported(`ALTER ${word(node.renameType)} RENAME`)
  }
}

function ownRoutine(ddl: Ddl, type: string, object: Node | undefined): FunctionRow {
  if (!isRoutineKind(type) || object === undefined || !('ObjectWithArgs' in object))
    throw notSupported(`ALTER ${word(type)}`)
  const row = requireCallable(ddl, type, object.ObjectWithArgs)
  requireOwner(ddl, row.owner, row.kind === 'p' ? 'procedure' : 'function', row.name)
  if (row.oid < 16384) throw notSupported('altering a built-in function')
  return row
}
/** 42723 when another one has the name and the arguments there. */
function freeRoutineName(ddl: Ddl, row: FunctionRow, namespace: NamespaceRow, name: string): void {
  const taken = ddl.editor
    .functionsByName(name)
    .some((each) => each.namespace === namespace.oid && String(each.argTypes) === String(row.argTypes))
  if (!taken) return
  const signature = `${name}(${row.argTypes.map((type) => typeName(binder(ddl), type)).join(', ')})`
  throw sqlError('42723', `function ${signature} already exists in schema "${namespace.name}"`)
}

/** An index of a constraint takes the constraint with it. */
async function renameRelation(ddl: Ddl, row: RelationRow, name: string): Promise<void> {
  if (!(await claimRelationName(ddl, row.namespace, name))) throw sqlError('42P07', `relation "${name}" already exists`)
  update(ddl, { ...current(ddl, row.oid), name })
  if (row.rowType !== 0) changeType(ddl, row.rowType, { name })
  renameInside(ddl, row.oid, row.name, name, 0)
  if (row.index === undefined) return
  const table = current(ddl, row.index.table)
  if (table.constraints.some((each) => each.type !== 'f' && each.index === row.oid)) {
    requireFree(table, name)
    update(ddl, {
      ...table,
      constraints: table.constraints.map((each) =>
        each.type !== 'f' && each.index === row.oid ? { ...each, name } : each,
      ),
    })
  }
}

/** In the table and in those that inherit from it. */
async function renameColumns(ddl: Ddl, row: RelationRow, from: string, to: string): Promise<void> {
  const family = await lockToRename(ddl, row)
  if (inheritedFromOutside(ddl, row, from) !== undefined)
    throw sqlError('42P16', `cannot rename inherited column "${from}"`)
  const synced = await noteUnseen(ddl, family)
  const mark = ddl.editor.mark()
  for (const each of family) {
    const before = current(ddl, each)
    renameColumn(ddl, before, from, to)
    requireSyncKept(ddl, before)
  }
  await followRowShapes(ddl, mark)
  for (const each of synced) await noteRenamed(ddl, each, from, to)
}

function renameColumn(ddl: Ddl, row: RelationRow, from: string, to: string): void {
  const column = row.columns.find((each) => !each.dropped && each.name === from)
  if (column === undefined) throw sqlError('42703', `column "${from}" does not exist`)
  requireColumn(row, from)
  if (row.columns.some((each) => !each.dropped && each.name === to))
    throw sqlError('42701', `column "${to}" of relation "${row.name}" already exists`)
  if (['tableoid', 'cmax', 'xmax', 'cmin', 'xmin', 'ctid'].includes(to))
    throw sqlError('42701', `column name "${to}" conflicts with a system column name`)
  const renamed = withColumn(row, { ...column, name: to })
  if (row.view !== undefined && 'query' in row.view) {
    let at = 0
    const { query } = row.view
    update(ddl, {
      ...renamed,
      view: {
        query: {
          ...query,
          targets: query.targets.map((target) =>
            target.junk ? target : ++at === column.number ? { ...target, name: to } : target,
          ),
        },
      },
    })
  } else update(ddl, renamed)
  renameInside(ddl, row.oid, from, to, column.number)
  // The attributes of indexes are called as the table's columns.
  for (const each of row.indexes) {
    const index = current(ddl, each)
    const numbers = [...index.index!.keys.map((key) => key.column), ...index.index!.include]
    if (!numbers.includes(column.number)) continue
    update(ddl, {
      ...index,
      columns: index.columns.map((attribute, i) =>
        numbers[i] === column.number && attribute.name === from ? { ...attribute, name: to } : attribute,
      ),
    })
  }
}
