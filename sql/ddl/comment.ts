/** COMMENT ON, and comments as other statements copy or drop them. */

import type { CommentStmt, Node } from '@pgsql/types'
import { type Oid, oid } from '../../storage/keys/brand.ts'
import { findType, namesOf, resolveTypeName, typeName } from '../binder/binder.ts'
import type { RelationRow } from '../catalog/catalog.ts'
import { CLASS, CLASS_OF } from '../catalog/classes.ts'
import { notSupported, sqlError } from '../types/error.ts'
import {
  binder,
  type Ddl,
  defineDdl,
  itemsOf,
  KIND_WORDS,
  noRelation,
  openRelation,
  rangeVarOf,
  requireOwner,
  requireRelationOwner,
  requireRole,
  roleOf,
  stringNode,
  warning,
} from './context.ts'
import { holdAsSeen } from './drop/dependency-locks.ts'
import { requireEventTrigger } from './events/event-triggers.ts'
import { ownPublication } from './foreign/publications.ts'
import { findColumn } from './indexes/index-make.ts'
import { objectNumber, requireObjectOwner } from './large-objects.ts'
import { NAMED_TYPES, ownNamed, partsOf } from './named-objects.ts'
import { holdRole } from './privileges/role-locks.ts'
import { ownOperator } from './routines/operators.ts'
import { requireCallable } from './routines/routine-names.ts'
import { ownStatistics } from './statistics.ts'
import { requireCast } from './types/casts.ts'
import { ownCollation } from './types/collations.ts'
import { requireRule } from './views/rules.ts'

export function setComment(ddl: Ddl, classOid: Oid, object: Oid, sub: number, text: string): void {
  ddl.editor.put('comment', { oid: ddl.editor.nextOid(), classOid, object, subobject: sub, text })
}
export function removeComment(ddl: Ddl, classOid: Oid, object: Oid, sub = 0): void {
  if (ddl.editor.comment(classOid, object, sub) !== undefined) setComment(ddl, classOid, object, sub, '')
}

const RELATIONS: Partial<
  Record<NonNullable<CommentStmt['objtype']>, readonly [kind: RelationRow['kind'], word: string]>
> = {
  OBJECT_TABLE: ['r', 'a table'],
  OBJECT_FOREIGN_TABLE: ['r', 'a foreign table'],
  OBJECT_VIEW: ['v', 'a view'],
  OBJECT_MATVIEW: ['m', 'a materialized view'],
  OBJECT_SEQUENCE: ['S', 'a sequence'],
  OBJECT_INDEX: ['i', 'an index'],
}

export function registerComment(): void {
  defineDdl('CommentStmt', 'COMMENT', async (ddl, node) => {
    // A dump may be restored into a database of another name.
    const database = node.objtype === 'OBJECT_DATABASE' ? stringNode(node.object) : undefined
    if (database !== undefined && ddl.editor.databaseByName(database) === undefined) {
      warning(ddl, '3D000', `database "${database}" does not exist`)
      return 'COMMENT'
    }
    const [classOid, object, sub] = await ownedObject(ddl, node)
    if (classOid === CLASS.role) holdRole(ddl, object)
    if (classOid !== CLASS.relation) await holdAsSeen(ddl, { classOid, object, sub }, 'share-update-exclusive')
    setComment(ddl, classOid, object, sub, node.comment ?? '')
    return 'COMMENT'
  })
}

async function requireNamed(ddl: Ddl, names: readonly Node[]): Promise<RelationRow> {
  const name = rangeVarOf(names)
  const row = await openRelation(ddl, name, 'share-update-exclusive')
  if (row === undefined) throw noRelation(ddl, name)
  return row
}

/** Class, oid and column of an object that the user owns. */
export async function ownedObject(
  ddl: Ddl,
  node: Pick<CommentStmt, 'objtype' | 'object'>,
): Promise<readonly [Oid, Oid, number]> {
  const type = node.objtype!
  const object = node.object!
  const relation = RELATIONS[type]
  if (relation !== undefined) {
    const row = await requireNamed(ddl, itemsOf(object))
    if (row.kind !== relation[0]) throw sqlError('42809', `"${row.name}" is not ${relation[1]}`)
    requireRelationOwner(ddl, row)
    return [CLASS.relation, row.oid, 0]
  }
  const kind = NAMED_TYPES[type]
  if (kind !== undefined) return [CLASS_OF[kind], ownNamed(ddl, kind, partsOf(object)).oid, 0]
  switch (type) {
    case 'OBJECT_COLUMN': {
      const names = itemsOf(object)
      if (names.length < 2) throw sqlError('42601', 'column name must be qualified')
      const row = await requireNamed(ddl, names.slice(0, -1))
      requireRelationOwner(ddl, row)
      if (!['r', 'v', 'm', 'c', 'p'].includes(row.kind))
        throw sqlError('42809', `cannot set comment on relation "${row.name}"`, {
          detail: `This operation is not supported for ${KIND_WORDS[row.kind] === 'index' ? 'indexes' : `${KIND_WORDS[row.kind]}s`}.`,
        })
      const name = stringNode(names.at(-1))!
      const column = findColumn(row, name)
      if (column === undefined) throw sqlError('42703', `column "${name}" of relation "${row.name}" does not exist`)
      return [CLASS.relation, row.oid, column.number]
    }
    case 'OBJECT_TABCONSTRAINT': {
      const names = itemsOf(object)
      const row = await requireNamed(ddl, names.slice(0, -1))
      const name = stringNode(names.at(-1))!
      const constraint = row.constraints.find((each) => each.name === name)
      if (constraint === undefined)
        throw sqlError('42704', `constraint "${name}" for table "${row.name}" does not exist`)
      requireOwner(ddl, row.owner, 'relation', row.name)
      return [CLASS.constraint, constraint.oid, 0]
    }
    case 'OBJECT_EVENT_TRIGGER': {
      const row = requireEventTrigger(ddl.editor, stringNode(object)!)
      requireOwner(ddl, row.owner, 'event trigger', row.name)
      return [CLASS.eventTrigger, row.oid, 0]
    }
    case 'OBJECT_TRIGGER': {
      const names = itemsOf(object)
      const row = await requireNamed(ddl, names.slice(0, -1))
      const name = stringNode(names.at(-1))!
      const trigger = row.triggers?.find((each) => each.name === name)
      if (trigger === undefined) throw sqlError('42704', `trigger "${name}" for table "${row.name}" does not exist`)
      requireOwner(ddl, row.owner, 'relation', row.name)
      return [CLASS.trigger, trigger.oid, 0]
    }
    case 'OBJECT_RULE': {
      const names = itemsOf(object)
      const row = await requireNamed(ddl, names.slice(0, -1))
      const rule = requireRule(row, stringNode(names.at(-1))!)
      requireOwner(ddl, row.owner, 'relation', row.name)
      return [CLASS.rewrite, rule.oid, 0]
    }
    case 'OBJECT_STATISTIC_EXT': {
      const found = ownStatistics(ddl, object)
      await holdAsSeen(ddl, { classOid: CLASS.relation, object: found.table.oid, sub: 0 })
      return [CLASS.statisticsObject, found.object.oid, 0]
    }
    case 'OBJECT_POLICY': {
      const names = itemsOf(object)
      const row = await requireNamed(ddl, names.slice(0, -1))
      const name = stringNode(names.at(-1))!
      const policy = row.policies?.find((each) => each.name === name)
      if (policy === undefined) throw sqlError('42704', `policy "${name}" for table "${row.name}" does not exist`)
      requireOwner(ddl, row.owner, 'relation', row.name)
      return [CLASS.policy, policy.oid, 0]
    }
    case 'OBJECT_DOMCONSTRAINT': {
      const items = itemsOf(object)
      const typeNode = items[0]!
      if (!('TypeName' in typeNode)) throw notSupported('this COMMENT')
      const row = ddl.editor.typeRow(resolveTypeName(binder(ddl), typeNode.TypeName).type)!
      requireOwner(ddl, row.owner, 'type', row.name)
      const name = stringNode(items[1])!
      const check = row.domain?.checks.find((each) => each.name === name)
      if (check === undefined) throw sqlError('42704', `constraint "${name}" for domain ${row.name} does not exist`)
      await holdAsSeen(ddl, { classOid: CLASS.type, object: row.oid, sub: 0 })
      return [CLASS.constraint, check.oid, 0]
    }
    case 'OBJECT_SCHEMA': {
      const name = stringNode(object)!
      const row = ddl.editor.namespaceByName(name)
      if (row === undefined) throw sqlError('3F000', `schema "${name}" does not exist`)
      requireOwner(ddl, row.owner, 'schema', name)
      return [CLASS.namespace, row.oid, 0]
    }
    case 'OBJECT_TYPE':
    case 'OBJECT_DOMAIN': {
      if (!('TypeName' in object)) throw notSupported('this COMMENT')
      const names = namesOf(object.TypeName.names)
      const row = findType(binder(ddl), names.length > 1 ? names.at(-2) : undefined, names.at(-1)!)
      if (row === undefined) throw sqlError('42704', `type "${names.join('.')}" does not exist`)
      if (type === 'OBJECT_DOMAIN' && row.kind !== 'd') throw sqlError('42809', `"${names.join('.')}" is not a domain`)
      requireOwner(ddl, row.owner, 'type', typeName(binder(ddl), row.oid))
      return [CLASS.type, (object.TypeName.arrayBounds && row.array) || row.oid, 0]
    }
    case 'OBJECT_COLLATION':
      return [CLASS.collation, ownCollation(ddl, object).oid, 0]
    case 'OBJECT_PUBLICATION':
      return [CLASS.publication, ownPublication(ddl, stringNode(object)!).oid, 0]
    case 'OBJECT_LARGEOBJECT': {
      const number = objectNumber(object)
      requireObjectOwner(ddl, number)
      return [CLASS.largeObject, oid(number), 0]
    }
    case 'OBJECT_OPERATOR':
      return [CLASS.operator, ownOperator(ddl, object).oid, 0]
    case 'OBJECT_CAST':
      return [CLASS.cast, requireCast(ddl, object).oid, 0]
    case 'OBJECT_DATABASE': {
      const name = stringNode(object)!
      const row = ddl.editor.databaseByName(name)
      if (row === undefined) throw sqlError('3D000', `database "${name}" does not exist`)
      requireOwner(ddl, row.owner, 'database', name)
      return [CLASS.database, row.oid, 0]
    }
    case 'OBJECT_ROLE': {
      const row = requireRole(ddl, stringNode(object)!)
      const me = ddl.editor.role(roleOf(ddl))
      if (me?.superuser !== true && (row.superuser || me?.createRole !== true))
        throw sqlError('42501', row.superuser ? 'must be superuser' : `must have CREATEROLE privilege`)
      return [CLASS.role, row.oid, 0]
    }
    case 'OBJECT_EXTENSION': {
      const name = stringNode(object)!
      const row = [...ddl.editor.extensions()].find((each) => each.name === name)
      if (row === undefined) throw sqlError('42704', `extension "${name}" does not exist`)
      requireOwner(ddl, row.owner, 'extension', name)
      return [CLASS.extension, row.oid, 0]
    }
    case 'OBJECT_FUNCTION':
    case 'OBJECT_PROCEDURE':
    case 'OBJECT_ROUTINE':
    case 'OBJECT_AGGREGATE': {
      if (!('ObjectWithArgs' in object)) throw notSupported('this COMMENT')
      const row = requireCallable(ddl, type, object.ObjectWithArgs)
      requireOwner(ddl, row.owner, row.kind === 'p' ? 'procedure' : 'function', row.name)
      return [CLASS.function, row.oid, 0]
    }
    default:
      throw notSupported(`COMMENT ON ${type.replace(/^OBJECT_/, '').replaceAll('_', ' ')}`)
  }
}
