/** DROP of everything that other objects can depend on: what goes is listed, locked, reported, then taken away in order. */

import type { DropStmt, Node, ObjectWithArgs } from '@pgsql/types'
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import { droppedColumn } from '../../access/row.ts'
import { findType, namesOf, typeName } from '../../binder/binder.ts'
import { FIRST_USER_OID } from '../../catalog/builtin/bootstrap.ts'
import type { ConstraintRow, ExtensionRow, FunctionRow, RelationRow, TypeRow } from '../../catalog/catalog.ts'
import { CLASS, CLASS_OF, KIND_OF } from '../../catalog/classes.ts'
import { keyTriggersOf } from '../../catalog/descriptors/key-triggers.ts'
import { isInheritedKey } from '../../catalog/partitions/partitions.ts'
import { ownedBy } from '../../catalog/privileges/privileges.ts'
import { typesIn } from '../../catalog/types/parts.ts'
import type { MutableRow } from '../../executor/operator.ts'
import { mayCommitOnItsWay } from '../../session/control.ts'
import { notSupported, SqlError, sqlError } from '../../types/error.ts'
import { PUBLIC } from '../../types/oids.ts'
import type { Row } from '../../types/value.ts'
import { removeComment } from '../comment.ts'
import {
  binder,
  current,
  type Ddl,
  defineDdl,
  describe,
  forbidSystemCatalog,
  itemsOf,
  KIND_WORDS,
  lockRelation,
  lookUpRelation,
  notice,
  openRelation,
  qualifiedName,
  rangeVarOf,
  requireOwner,
  roleOf,
  schemaNamed,
  shownName,
  stringNode,
  update,
} from '../context.ts'
import { noteDropped } from '../events/dropped-objects.ts'
import { commandHasDropped } from '../events/event-firing.ts'
import { eventTriggerNamed } from '../events/event-triggers.ts'
import { forgetMember, ownPublication, publicationNamed } from '../foreign/publications.ts'
import { retireIndex } from '../indexes/index-concurrently.ts'
import { findNamed, NAMED_TYPES, ownNamed, partsOf } from '../named-objects.ts'
import { findOperator, forgetOperator } from '../routines/operators.ts'
import { findRoutine, type RoutineKind, requireRoutine } from '../routines/routine-names.ts'
import { findStatistics, withoutStatistics } from '../statistics.ts'
import { requireNotInUse, requireNotWritten } from '../tables/in-use.ts'
import { withoutPolicy } from '../tables/policies.ts'
import { removeSequenceState, removeStorage, reorderTable } from '../tables/storage.ts'
import { requireSyncKeptSince } from '../tables/sync.ts'
import { noteDropping, noteUnseen } from '../tables/sync-columns.ts'
import { beforeRespelling, noteRespelled } from '../tables/sync-types.ts'
import { withoutTrigger } from '../tables/triggers.ts'
import { namedCast, requireCast } from '../types/casts.ts'
import { followRowShapes } from '../types/row-shapes.ts'
import { removeType } from '../types/types.ts'
import { withoutRule } from '../views/rules.ts'
import { type DropItem, dropList, type ObjectAddress, reportDrop } from './depend.ts'
import { dependencyGraph, type Graph, whole } from './dependency-graph.ts'
import { hasOwnLock, lockToDrop } from './dependency-locks.ts'
import { absent, missingType } from './drop-absent.ts'

/** Drops with everything that depends on it, silently: temporary tables, DROP OWNED. */
export const dropAll = (ddl: Ddl, targets: readonly ObjectAddress[]): Promise<void> => perform(ddl, targets, true, true)

/** As a DROP statement does: reports, refuses without CASCADE. */
export const drop = (ddl: Ddl, targets: readonly ObjectAddress[], cascade: boolean): Promise<void> =>
  perform(ddl, targets, cascade, false)

/** `locked`: the relations that need no further lock. */
async function perform(
  ddl: Ddl,
  targets: readonly ObjectAddress[],
  cascade: boolean,
  quiet: boolean,
  locked = new Set<Oid>(),
): Promise<void> {
  if (targets.length === 0) return
  const named = targets.filter((each) => hasOwnLock(ddl, each))
  await lockToDrop(ddl, named)
  const lockedObjects = new Set(named.map(whole))
  for (;;) {
    let graph = dependencyGraph(ddl)
    const list = dropList(ddl, graph, targets)
    const relations = list
      .flatMap((item) => relationsOf(ddl, graph, item.address))
      .filter((each): each is Oid => each !== undefined && !locked.has(each))
    if (relations.length > 0) {
      if (!quiet && !cascade) reportDrop(ddl, list, targets, false)
      for (const relation of relations) {
        if (locked.has(relation)) continue
        locked.add(relation)
        // Readers lock a partitioned table before its partitions.
        const row = ddl.editor.relation(relation)
        const isDropped = targets.some(
          ({ classOid, object, sub }) => classOid === CLASS.relation && object === relation && sub === 0,
        )
        if (isDropped && row?.bound !== undefined) await lockRelation(ddl, row.parents![0]!, 'access-exclusive')
        await lockRelation(ddl, relation, 'access-exclusive')
      }
      continue
    }
    const objects = list
      .map((item) => item.address)
      .filter((each) => !lockedObjects.has(whole(each)) && hasOwnLock(ddl, each))
    if (objects.length > 0) {
      for (const each of objects) lockedObjects.add(whole(each))
      await lockToDrop(ddl, objects)
      continue
    }
    if (!quiet) reportDrop(ddl, list, targets, cascade)
    noteDropped(ddl, list)
    const reshaped = await tellSync(ddl, list)
    // Another session may have had the graph follow its own catalog meanwhile.
    graph = dependencyGraph(ddl)
    const mark = ddl.editor.mark()
    const rewritten = new Map<Oid, RelationRow>()
    // Rows are moved while the types of the columns that go are still there to read them with.
    const rowTypes = relationsBehindColumns(ddl, list)
    const isType = ({ address: { classOid, object, sub } }: DropItem): boolean =>
      classOid === CLASS.type ||
      classOid === CLASS.extension ||
      (classOid === CLASS.relation && sub === 0 && rowTypes.has(object))
    for (const { address } of list.filter((item) => !isType(item))) remove(ddl, graph, address, rewritten)
    for (const [table, before] of rewritten) {
      const now = ddl.editor.relation(table)
      if (now !== undefined) await reorderTable(ddl, before, now, withoutDropped(before, now))
    }
    await followRowShapes(ddl, mark)
    for (const { address } of list.filter(isType)) remove(ddl, graph, address, rewritten)
    await noteRespelled(ddl, reshaped)
    return
  }
}

/** Of the columns that are about to go. Gives the row types that lose one. */
async function tellSync(ddl: Ddl, list: readonly DropItem[]): Promise<Oid[]> {
  const columns = list.flatMap(({ address: { classOid, object, sub } }) => {
    const table = classOid === CLASS.relation && sub > 0 ? ddl.editor.relation(object) : undefined
    return table === undefined ? [] : [{ table, number: sub }]
  })
  const types = columns.map(({ table }) => table.rowType)
  await beforeRespelling(ddl, types)
  await noteUnseen(ddl, new Set(columns.map(({ table }) => table.oid)))
  for (const { table, number } of columns) await noteDropping(ddl, table, number)
  return types
}

/** Composite types and tables whose rows the columns that go hold. */
function relationsBehindColumns({ editor }: Ddl, list: readonly DropItem[]): Set<Oid> {
  const types = list.flatMap(({ address: { classOid, object, sub } }) =>
    classOid === CLASS.relation ? (editor.relation(object)?.columns[sub - 1]?.type ?? []) : [],
  )
  return new Set(types.flatMap((type) => typesIn(editor, type).map(({ relation }) => relation)))
}

/** From a row of the live columns to one of those that have stayed; undefined when all have. */
function withoutDropped(before: RelationRow, after: RelationRow): ((old: Row) => MutableRow) | undefined {
  const live = before.columns.filter((column) => !column.dropped)
  const kept = live.flatMap((column, i) => (after.columns[column.number - 1]!.dropped ? [] : [i]))
  if (kept.length === live.length) return undefined
  return (old) => kept.map((i) => old[i]!)
}

/** The tables, views … that a drop touches: with a foreign key goes what watches over the table that it refers to. */
function relationsOf(ddl: Ddl, graph: Graph, address: ObjectAddress): readonly (Oid | undefined)[] {
  switch (address.classOid) {
    case CLASS.relation: {
      const row = ddl.editor.relation(address.object)
      if (row?.index !== undefined) return [row.index.table]
      return [row?.oid, ...(address.sub > 0 ? [] : (row?.constraints ?? []).map((each) => referencedBy(row!, each)))]
    }
    case CLASS.attrdef:
      return [graph.defaults.get(address.object)?.object]
    case CLASS.constraint: {
      const table = holderOf(ddl, graph, address.object)
      const constraint = table?.constraints.find((each) => each.oid === address.object)
      return [table?.oid, constraint && referencedBy(table!, constraint)]
    }
    case CLASS.trigger:
    case CLASS.policy:
    case CLASS.rewrite:
    case CLASS.statisticsObject:
      return [graph.holders.get(address.object)]
    default:
      return []
  }
}

/** The referenced table knows of a partitioned table's foreign key, not of each partition's copy. */
const referencedBy = (table: RelationRow, constraint: ConstraintRow): Oid | undefined =>
  isInheritedKey(table, constraint) ? undefined : constraint.foreignKey?.table

function holderOf(ddl: Ddl, graph: Graph, part: Oid): RelationRow | undefined {
  const table = graph.holders.get(part)
  return table && ddl.editor.relation(table)
}

function remove(ddl: Ddl, graph: Graph, address: ObjectAddress, rewritten: Map<Oid, RelationRow>): void {
  const { editor } = ddl
  // What an extension brings is built in: only what uses it goes, and what was altered of it.
  if (address.object < FIRST_USER_OID && address.classOid !== CLASS.namespace) {
    for (const kind of ['search-configuration', 'search-dictionary'] as const)
      if (CLASS_OF[kind] === address.classOid && editor.own(kind, address.object) !== undefined)
        editor.remove(kind, address.object)
    return
  }
  switch (address.classOid) {
    case CLASS.relation: {
      const row = editor.relation(address.object)
      if (row === undefined) return
      if (address.sub > 0) removeColumn(ddl, row, address.sub)
      else removeRelation(ddl, row, rewritten)
      return
    }
    case CLASS.attrdef: {
      const column = graph.defaults.get(address.object)
      const row = column && editor.relation(column.object)
      if (row === undefined || column === undefined) return
      if (row.columns[column.sub - 1]!.generated !== undefined) {
        removeColumn(ddl, row, column.sub)
        return
      }
      update(ddl, {
        ...row,
        columns: row.columns.map((each) => (each.number === column.sub ? withoutDefault(each) : each)),
      })
      return
    }
    case CLASS.constraint: {
      removeComment(ddl, CLASS.constraint, address.object)
      const table = holderOf(ddl, graph, address.object)
      if (table !== undefined) {
        update(ddl, { ...table, constraints: table.constraints.filter((each) => each.oid !== address.object) })
        return
      }
      for (const type of editor.ownAll('type')) {
        const checks = type.domain?.checks
        if (checks?.some((each) => each.oid === address.object))
          editor.put('type', {
            ...type,
            domain: { ...type.domain!, checks: checks.filter((each) => each.oid !== address.object) },
          })
      }
      return
    }
    case CLASS.trigger: {
      const table = holderOf(ddl, graph, address.object)
      if (table !== undefined) update(ddl, withoutTrigger(table, address.object))
      removeComment(ddl, CLASS.trigger, address.object)
      return
    }
    case CLASS.policy: {
      const table = holderOf(ddl, graph, address.object)
      if (table !== undefined) update(ddl, withoutPolicy(table, address.object))
      removeComment(ddl, CLASS.policy, address.object)
      return
    }
    case CLASS.statisticsObject: {
      const table = holderOf(ddl, graph, address.object)
      if (table !== undefined) update(ddl, withoutStatistics(table, address.object))
      removeComment(ddl, CLASS.statisticsObject, address.object)
      return
    }
    case CLASS.rewrite: {
      const table = holderOf(ddl, graph, address.object)
      if (table === undefined) return
      update(ddl, withoutRule(table, address.object))
      removeComment(ddl, CLASS.rewrite, address.object)
      return
    }
    case CLASS.publicationTable:
    case CLASS.publicationSchema:
      forgetMember(ddl, address.object)
      return
    case CLASS.type: {
      const row = editor.typeRow(address.object)
      if (row !== undefined) {
        if (row.kind === 'c' && editor.relation(row.relation)?.kind === 'c') editor.remove('relation', row.relation)
        removeType(ddl, row.oid)
      }
      return
    }
    default: {
      const kind = KIND_OF.get(address.classOid)
      if (kind === undefined) throw sqlError('XX000', `objects of class ${address.classOid} cannot be dropped`)
      editor.remove(kind, address.object)
      if (kind === 'operator') forgetOperator(ddl, address.object)
    }
  }
}

const withoutDefault = ({ default: _, ...column }: RelationRow['columns'][number]): RelationRow['columns'][number] =>
  column

function removeColumn(ddl: Ddl, row: RelationRow, number: number): void {
  removeComment(ddl, CLASS.relation, row.oid, number)
  update(ddl, {
    ...row,
    columns: row.columns.map((column) =>
      column.number === number && !column.dropped ? droppedColumn(column, ddl.editor) : column,
    ),
  })
  const statistics = ddl.editor.statistics(row.oid)
  if (statistics !== undefined)
    ddl.editor.put('statistics', {
      ...statistics,
      columns: statistics.columns.filter((column) => column.column !== number),
    })
}

function removeRelation(ddl: Ddl, row: RelationRow, rewritten: Map<Oid, RelationRow>): void {
  const { editor } = ddl
  if (row.kind === 'r' || row.kind === 'm') requireNotInUse(ddl, row, 'DROP TABLE')
  if (row.index !== undefined) {
    const table = editor.relation(row.index.table)
    if (table !== undefined) {
      requireNotWritten(ddl, table.oid, 'DROP INDEX', row)
      // Without its clustered index a table's rows are numbered: they are written anew.
      if (row.index.clustered && !rewritten.has(table.oid)) rewritten.set(table.oid, table)
      update(ddl, { ...table, indexes: table.indexes.filter((each) => each !== row.oid) })
    }
  }
  for (const index of row.indexes) {
    const each = editor.relation(index)
    if (each === undefined) continue
    removeStorage(ddl, each)
    editor.remove('relation', index)
  }
  if (row.kind === 'S') removeSequenceState(ddl, row)
  else removeStorage(ddl, row)
  editor.remove('relation', row.oid)
  if (row.rowType !== 0) removeType(ddl, row.rowType)
}

// ── The statement ──────────────────────────────────────────────────────────────────────────────────────────────

type Kind = RelationRow['kind']
const RELATIONS: Partial<
  Record<NonNullable<DropStmt['removeType']>, { readonly kind: Kind; readonly word: string; readonly code: string }>
> = {
  OBJECT_TABLE: { kind: 'r', word: 'table', code: '42P01' },
  OBJECT_FOREIGN_TABLE: { kind: 'r', word: 'foreign table', code: '42704' },
  OBJECT_VIEW: { kind: 'v', word: 'view', code: '42P01' },
  OBJECT_MATVIEW: { kind: 'm', word: 'materialized view', code: '42P01' },
  OBJECT_SEQUENCE: { kind: 'S', word: 'sequence', code: '42P01' },
  OBJECT_INDEX: { kind: 'i', word: 'index', code: '42704' },
}
const PARTS = {
  OBJECT_TRIGGER: { classOid: CLASS.trigger, list: 'triggers' },
  OBJECT_RULE: { classOid: CLASS.rewrite, list: 'rules' },
  OBJECT_POLICY: { classOid: CLASS.policy, list: 'policies' },
} as const
const HINTS: Readonly<Record<Kind, string>> = {
  r: 'Use DROP TABLE to remove a table.',
  v: 'Use DROP VIEW to remove a view.',
  m: 'Use DROP MATERIALIZED VIEW to remove a materialized view.',
  S: 'Use DROP SEQUENCE to remove a sequence.',
  i: 'Use DROP INDEX to remove an index.',
  c: 'Use DROP TYPE to remove a type.',
  t: '',
}

const wordsOf = (type: string): string =>
  type
    .replace(/^OBJECT_/, '')
    .replace('MATVIEW', 'MATERIALIZED VIEW')
    .replace('FDW', 'FOREIGN DATA WRAPPER')
    .replace('FOREIGN_SERVER', 'SERVER')
    .replace('TSCONFIGURATION', 'TEXT SEARCH CONFIGURATION')
    .replace('TSDICTIONARY', 'TEXT SEARCH DICTIONARY')
    .replace('TSPARSER', 'TEXT SEARCH PARSER')
    .replace('TSTEMPLATE', 'TEXT SEARCH TEMPLATE')
    .replace('OPCLASS', 'OPERATOR CLASS')
    .replace('OPFAMILY', 'OPERATOR FAMILY')
    .replace('STATISTIC_EXT', 'STATISTICS')
    .replaceAll('_', ' ')

export function registerDrop(): void {
  defineDdl(
    'DropStmt',
    (node) => `DROP ${wordsOf(node.removeType!)}`,
    async (ddl, node) => {
      const type = node.removeType!
      const tag = `DROP ${wordsOf(type)}`
      const cascade = node.behavior === 'DROP_CASCADE'
      if (node.concurrent === true) {
        const mayCommit = mayCommitOnItsWay(ddl.session, ddl.call, 'DROP INDEX CONCURRENTLY')
        if ((node.objects?.length ?? 0) > 1)
          throw sqlError('0A000', 'DROP INDEX CONCURRENTLY does not support dropping multiple objects')
        if (cascade) throw sqlError('0A000', 'DROP INDEX CONCURRENTLY does not support CASCADE')
        if (mayCommit && (await dropConcurrently(ddl, itemsOf(node.objects![0]!)))) return tag
      }
      const targets: ObjectAddress[] = []
      for (const object of node.objects ?? []) {
        const found = await resolve(ddl, type, object, node.missing_ok === true)
        if (
          found !== undefined &&
          !targets.some((target) => target.classOid === found.classOid && target.object === found.object)
        )
          targets.push(found)
      }
      const mark = ddl.editor.mark()
      await drop(ddl, targets, cascade)
      requireSyncKeptSince(ddl, mark)
      return tag
    },
  )
}

/** Readers and writers of the table go on. False: this name is left to a plain DROP INDEX. */
async function dropConcurrently(ddl: Ddl, names: readonly Node[]): Promise<boolean> {
  const name = rangeVarOf(names)
  const row = lookUpRelation(ddl, name)
  if (row?.index === undefined || row.index.clustered) return false
  requireDroppable(ddl, row)
  const table = current(ddl, row.index.table)
  if (table.session !== undefined || table.partitioning !== undefined) return false
  await lockRelation(ddl, table.oid, 'share-update-exclusive')
  if (lookUpRelation(ddl, name)?.oid !== row.oid) return dropConcurrently(ddl, names)
  const targets = [{ classOid: CLASS.relation, object: row.oid, sub: 0 }]
  // A refusal has to leave the index valid.
  reportDrop(ddl, dropList(ddl, dependencyGraph(ddl), targets), targets, false)
  await retireIndex(ddl, table.oid, row.oid, async (last) => {
    const mark = last.editor.mark()
    await perform(last, targets, false, false, new Set([table.oid]))
    await commandHasDropped(last, 'DROP INDEX', mark)
  })
  return true
}

async function resolve(
  ddl: Ddl,
  type: NonNullable<DropStmt['removeType']>,
  object: Node,
  missingOk: boolean,
): Promise<ObjectAddress | undefined> {
  const relation = RELATIONS[type]
  if (relation !== undefined) return resolveRelation(ddl, relation, itemsOf(object), missingOk)
  const skip = (code: string, message: string): undefined => {
    if (!missingOk) throw sqlError(code, message)
    notice(ddl, `${message}, skipping`)
    return undefined
  }
  const nowhere = (): undefined => {
    const error = absent(ddl, type, object, missingOk)
    if (error.code === '2BP01') throw error
    return skip(error.code, error.message)
  }
  const kind = NAMED_TYPES[type]
  if (kind !== undefined && (findNamed(ddl, kind, partsOf(object))?.oid ?? 0) >= FIRST_USER_OID)
    return { classOid: CLASS_OF[kind], object: ownNamed(ddl, kind, partsOf(object)).oid, sub: 0 }
  switch (type) {
    case 'OBJECT_TYPE':
    case 'OBJECT_DOMAIN': {
      if (!('TypeName' in object)) return undefined
      const names = namesOf(object.TypeName.names)
      if (names.length > 1 && schemaNamed(ddl, names.at(-2)!) === undefined)
        return skip('3F000', `schema "${names.at(-2)}" does not exist`)
      const row = dropType(ddl, object.TypeName)
      if (row === undefined) return skip('42704', `type "${names.join('.')}" does not exist`)
      if (type === 'OBJECT_DOMAIN' && row.kind !== 'd') throw sqlError('42809', `"${names.join('.')}" is not a domain`)
      if (!ownedBy(ddl.editor, roleOf(ddl), row.owner) && !ownsSchema(ddl, row.namespace))
        throw sqlError('42501', `must be owner of type ${typeName(binder(ddl), row.oid)}`)
      if (row.oid < 16384)
        throw sqlError(
          '2BP01',
          `cannot drop type ${typeName(binder(ddl), row.oid)} because it is required by the database system`,
        )
      if (row.kind === 'c') await lockRelation(ddl, row.relation, 'access-exclusive')
      return { classOid: CLASS.type, object: row.oid, sub: 0 }
    }
    case 'OBJECT_SCHEMA': {
      const name = stringNode(object)!
      const row = ddl.editor.namespaceByName(name)
      if (row === undefined) return skip('3F000', `schema "${name}" does not exist`)
      requireOwner(ddl, row.owner, 'schema', row.name)
      if (row.oid < 16384 && row.oid !== PUBLIC)
        throw sqlError('2BP01', `cannot drop schema ${row.name} because it is required by the database system`)
      return { classOid: CLASS.namespace, object: row.oid, sub: 0 }
    }
    case 'OBJECT_EXTENSION': {
      const name = stringNode(object)!
      const row = [...ddl.editor.extensions()].find((each: ExtensionRow) => each.name === name)
      if (row === undefined) return skip('42704', `extension "${name}" does not exist`)
      if (row.oid < 16384) throw notSupported(`dropping the built-in extension ${name}`)
      requireOwner(ddl, row.owner, 'extension', name)
      return { classOid: CLASS.extension, object: row.oid, sub: 0 }
    }
    case 'OBJECT_COLLATION': {
      const { schema, name } = qualifiedName(itemsOf(object))
      const path = schema === undefined ? ddl.session.searchPath : [schemaNamed(ddl, schema) ?? oid(0)]
      const row = path
        .map((namespace) => ddl.editor.collationByName(namespace, name))
        .find((each) => each !== undefined)
      if (row === undefined)
        return skip('42704', `collation "${name}"${missingOk ? '' : ' for encoding "UTF8"'} does not exist`)
      if (row.oid < 16384)
        throw sqlError('2BP01', `cannot drop collation ${name} because it is required by the database system`)
      if (!ownsSchema(ddl, row.namespace)) requireOwner(ddl, row.owner ?? oid(10), 'collation', row.name)
      return { classOid: CLASS.collation, object: row.oid, sub: 0 }
    }
    case 'OBJECT_FUNCTION':
    case 'OBJECT_PROCEDURE':
    case 'OBJECT_ROUTINE':
    case 'OBJECT_AGGREGATE': {
      if (!('ObjectWithArgs' in object)) return undefined
      const named = object.ObjectWithArgs
      const { schema, name } = qualifiedName(named.objname ?? [])
      if (missingOk) {
        if (schema !== undefined && schemaNamed(ddl, schema) === undefined)
          return skip('3F000', `schema "${schema}" does not exist`)
        const unknown = missingType(ddl, named.objargs ?? [])
        if (unknown !== undefined) return skip(unknown.code, unknown.message)
      }
      const row = missingOk ? dropRoutine(ddl, type, named) : requireRoutine(ddl, type, named)
      if (row === undefined) {
        const args = (named.objargs ?? []).flatMap((arg) =>
          'TypeName' in arg
            ? [namesOf(arg.TypeName.names).join('.') + (arg.TypeName.arrayBounds === undefined ? '' : '[]')]
            : [],
        )
        const shown = schema === undefined ? name : `${schema}.${name}`
        return skip('42883', `${type.slice('OBJECT_'.length).toLowerCase()} ${shown}(${args.join(',')}) does not exist`)
      }
      const word = { p: 'procedure', a: 'aggregate', f: 'function', w: 'function' }[row.kind]
      if (row.oid < 16384)
        throw sqlError(
          '2BP01',
          `cannot drop function ${row.name}(${row.argTypes.map((arg) => typeName(binder(ddl), arg)).join(',')}) because it is required by the database system`,
        )
      if (!ownsSchema(ddl, row.namespace)) requireOwner(ddl, row.owner, word, row.name)
      return { classOid: CLASS.function, object: row.oid, sub: 0 }
    }
    case 'OBJECT_EVENT_TRIGGER': {
      const name = stringNode(object)!
      const row = eventTriggerNamed(ddl.editor, name)
      if (row === undefined) return skip('42704', `event trigger "${name}" does not exist`)
      requireOwner(ddl, row.owner, 'event trigger', row.name)
      return { classOid: CLASS.eventTrigger, object: row.oid, sub: 0 }
    }
    case 'OBJECT_PUBLICATION': {
      const name = stringNode(object)!
      if (publicationNamed(ddl, name) === undefined) return nowhere()
      return { classOid: CLASS.publication, object: ownPublication(ddl, name).oid, sub: 0 }
    }
    case 'OBJECT_OPERATOR': {
      const named = 'ObjectWithArgs' in object ? object.ObjectWithArgs : {}
      const { schema } = qualifiedName(named.objname ?? [])
      const isThere = schema === undefined || schemaNamed(ddl, schema) !== undefined
      const unknown = missingType(ddl, named.objargs ?? [])
      if (isThere && unknown !== undefined) return skip(unknown.code, unknown.message)
      const row = isThere ? findOperator(ddl, named) : undefined
      if (row?.owner === undefined) return nowhere()
      if (!ownsSchema(ddl, row.namespace)) requireOwner(ddl, row.owner, 'operator', row.name)
      return { classOid: CLASS.operator, object: row.oid, sub: 0 }
    }
    case 'OBJECT_CAST': {
      const unknown = missingType(ddl, itemsOf(object))
      if (unknown !== undefined) return skip(unknown.code, unknown.message)
      const { row } = namedCast(ddl, object)
      if (row === undefined || row.oid < FIRST_USER_OID) return nowhere()
      return { classOid: CLASS.cast, object: requireCast(ddl, object).oid, sub: 0 }
    }
    case 'OBJECT_STATISTIC_EXT': {
      const found = findStatistics(ddl, itemsOf(object))
      if (found === undefined) return nowhere()
      if (!ownsSchema(ddl, found.object.namespace))
        requireOwner(ddl, found.object.owner, 'statistics object', found.object.name)
      return { classOid: CLASS.statisticsObject, object: found.object.oid, sub: 0 }
    }
    case 'OBJECT_TRIGGER':
    case 'OBJECT_RULE':
    case 'OBJECT_POLICY': {
      const parts = itemsOf(object)
      const table = rangeVarOf(parts.slice(0, -1))
      const row = lookUpRelation(ddl, table)
      const name = stringNode(parts.at(-1))!
      const { schemaname } = table
      if (schemaname !== undefined && schemaNamed(ddl, schemaname) === undefined)
        return skip('3F000', `schema "${schemaname}" does not exist`)
      if (row === undefined) return skip('42P01', `relation "${shownName(table)}" does not exist`)
      const { classOid, list } = PARTS[type]
      const partIn = (of: RelationRow | undefined) => of?.[list]?.find((each) => each.name === name)?.oid
      const part = partIn(row)
      if (part !== undefined) {
        requireOwner(ddl, row.owner, 'relation', row.name)
        await lockRelation(ddl, row.oid, 'access-exclusive')
        // Whoever was waited for may have dropped or replaced it.
        if (partIn(lookUpRelation(ddl, table)) !== part) return resolve(ddl, type, object, missingOk)
        return { classOid, object: part, sub: 0 }
      }
      const key =
        type === 'OBJECT_TRIGGER' ? keyTriggersOf(ddl.editor, row).find((each) => each.name === name) : undefined
      if (key !== undefined) {
        const owner = name.includes('_c_') ? row : ddl.editor.relation(key.constraint!.from!)!
        const whole = `constraint ${key.key.name} on table ${owner.name}`
        throw sqlError('2BP01', `cannot drop trigger ${name} on table ${row.name} because ${whole} requires it`, {
          hint: `You can drop ${whole} instead.`,
        })
      }
      if (type === 'OBJECT_RULE' && name === '_RETURN' && row.view !== undefined) {
        requireOwner(ddl, row.owner, 'relation', row.name)
        const whole = describe(ddl, CLASS.relation, row.oid)
        throw sqlError('2BP01', `cannot drop rule _RETURN on ${whole} because ${whole} requires it`, {
          hint: `You can drop ${whole} instead.`,
        })
      }
      const word = type.slice('OBJECT_'.length).toLowerCase()
      return skip(
        '42704',
        `${word} "${name}" for ${missingOk || word === 'rule' ? 'relation' : 'table'} "${missingOk ? shownName(table) : row.name}" does not exist`,
      )
    }
    default:
      return nowhere()
  }
}

/** A schema's owner may drop all that is in it. */
function ownsSchema(ddl: Ddl, namespace: Oid): boolean {
  const row = ddl.editor.namespace(namespace)
  return row !== undefined && ownedBy(ddl.editor, roleOf(ddl), row.owner)
}

/** IF EXISTS: a type that is not there is no routine of it. */
function dropRoutine(ddl: Ddl, type: RoutineKind, node: ObjectWithArgs): FunctionRow | undefined {
  try {
    return findRoutine(ddl, type, node)
  } catch (error) {
    if (error instanceof SqlError && (error.code === '42704' || error.code === '3F000')) return undefined
    throw error
  }
}

/** As resolveTypeName, but without modifiers and undefined when it is not there. */
function dropType(ddl: Ddl, node: NonNullable<Extract<Node, { TypeName: unknown }>['TypeName']>): TypeRow | undefined {
  const names = namesOf(node.names)
  const row = findType(binder(ddl), names.length > 1 ? names.at(-2) : undefined, names.at(-1)!)
  if (row === undefined || (node.arrayBounds?.length ?? 0) === 0) return row
  return row.array === 0 ? undefined : ddl.editor.typeRow(row.array)
}

async function resolveRelation(
  ddl: Ddl,
  wanted: { readonly kind: Kind; readonly word: string; readonly code: string },
  names: readonly Node[],
  missingOk: boolean,
): Promise<ObjectAddress | undefined> {
  const name = rangeVarOf(names)
  if (name.schemaname !== undefined && schemaNamed(ddl, name.schemaname) === undefined) {
    const message = `schema "${name.schemaname}" does not exist`
    if (!missingOk) throw sqlError('3F000', message)
    notice(ddl, `${message}, skipping`)
    return undefined
  }
  const seen = lookUpRelation(ddl, name)
  if (seen !== undefined) {
    if (seen.kind !== wanted.kind || (seen.foreign !== undefined) !== (wanted.word === 'foreign table')) {
      throw sqlError(
        '42809',
        `"${seen.name}" is not ${'aeiou'.includes(wanted.word[0]!) ? 'an' : 'a'} ${wanted.word}`,
        { hint: seen.foreign === undefined ? HINTS[seen.kind] : 'Use DROP FOREIGN TABLE to remove a foreign table.' },
      )
    }
    requireDroppable(ddl, seen)
  }
  const row = seen === undefined ? undefined : await openRelation(ddl, name, 'access-exclusive')
  if (row === undefined) {
    const message = `${wanted.word} "${name.relname}" does not exist`
    if (!missingOk) throw sqlError(wanted.code, message)
    notice(ddl, `${message}, skipping`)
    return undefined
  }
  return { classOid: CLASS.relation, object: row.oid, sub: 0 }
}

function requireDroppable(ddl: Ddl, row: RelationRow): void {
  const mine = ownsSchema(ddl, row.namespace) && row.oid >= FIRST_USER_OID
  if (!mine) requireOwner(ddl, row.owner, KIND_WORDS[row.kind], row.name)
  forbidSystemCatalog(row)
}
