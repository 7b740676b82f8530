/**
 * What a command has done to the catalog, as pg_event_trigger_ddl_commands() and pg_event_trigger_dropped_objects() tell it: read
 * from the editor's changes, a table's constraints, triggers and columns too. What is gone can no longer be looked up, so that it
 * is described from what the changes remember.
 */

import type { RangeVar } from '@pgsql/types'
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import type {
  CastRow,
  CollationRow,
  CommentRow,
  ExtensionRow,
  FunctionRow,
  NamespaceRow,
  OperatorRow,
  RelationRow,
  TypeRow,
} from '../../catalog/catalog.ts'
import { CLASS, CLASS_OF } from '../../catalog/classes.ts'
import { NAMED, NAMED_KINDS, type NamedKind, type NamedObject } from '../../catalog/descriptors/named-objects.ts'
import { formatType, namespaceNamed, quoteIdentifier, quoteQualified } from '../../catalog/names.ts'
import type { Change, Editor } from '../../catalog/store/editor.ts'
import type { ObjectAddress } from '../../catalog/system-tables/virtual-depend.ts'
import type { Backend } from '../../session/backend.ts'
import type { ChangedObject, DroppedObject } from '../../session/ddl-event.ts'

/** Where its schema and name do not say it. */
type Address = Partial<Pick<DroppedObject, 'sub' | 'names' | 'args'>>

interface Command {
  readonly session: Backend
  readonly editor: Editor
}

const RELATIONS = {
  r: 'table',
  p: 'table',
  i: 'index',
  S: 'sequence',
  v: 'view',
  m: 'materialized view',
  c: 'composite type',
  t: 'toast table',
} as const
const CREATES: Partial<Record<RelationRow['kind'], string>> = { i: 'CREATE INDEX', S: 'CREATE SEQUENCE' }

/** The first state of each object and the last one. */
interface Fate {
  readonly kind: Change['kind']
  readonly oid: Oid
  readonly old: Change['old']
  row: Change['row']
}
function fatesOf(changes: readonly Change[]): readonly Fate[] {
  const fates = new Map<string, Fate>()
  for (const { kind, oid: object, old, row } of changes) {
    const known = fates.get(`${kind} ${object}`)
    if (known === undefined) fates.set(`${kind} ${object}`, { kind, oid: object, old, row })
    else known.row = row
  }
  return [...fates.values()]
}

/** What a command that does not drop has made or altered. */
export function addressesOf(
  ddl: Command,
  node: unknown,
  changes: readonly Change[],
  tag: string,
): readonly ChangedObject[] {
  const fates = fatesOf(changes).filter((fate) => fate.row !== undefined)
  const one = (classOid: Oid, object: Oid, sub = 0): ChangedObject[] => [{ classOid, object, sub, tag }]
  if (tag === 'GRANT' || tag === 'REVOKE') {
    const { objtype = '' } = node as { objtype?: string }
    return [
      { classOid: oid(0), object: oid(0), sub: 0, tag, type: objtype.replace('OBJECT_', '').replaceAll('_', ' ') },
    ]
  }
  if (tag === 'COMMENT')
    return fates
      .filter(({ kind }) => kind === 'comment')
      .slice(0, 1)
      .flatMap(({ row }) =>
        one((row as CommentRow).classOid, (row as CommentRow).object, (row as CommentRow).subobject),
      )
  const made = fates.filter((fate) => fate.old === undefined)
  const created = tag.startsWith('CREATE') || tag === 'SELECT INTO' ? made.flatMap((fate) => creation(fate, tag)) : []
  // What comes with these is not told, or has told of itself.
  if (created.length > 0 && ['CREATE TYPE', 'CREATE INDEX', 'CREATE SCHEMA'].includes(tag)) return created.slice(0, 1)
  // IF NOT EXISTS has found one.
  if (tag.startsWith('CREATE') && fates.length === 0) return []
  if (created.length > 0) return created.sort((a, b) => ORDER.indexOf(a.tag) - ORDER.indexOf(b.tag))
  const part = partsOf(fates, tag)
  if (part !== undefined) return [part]
  const named = relationNamed(ddl, node)
  if (named !== undefined) {
    const { renameType, newname } = node as { renameType?: string; newname?: string }
    const column = renameType === 'OBJECT_COLUMN' ? named.columns.find((each) => each.name === newname) : undefined
    return one(CLASS.relation, named.oid, column?.number ?? 0)
  }
  const changed = fates.find(({ kind }) => MAIN[kind] !== undefined)
  return changed === undefined ? [] : one(MAIN[changed.kind]!, changed.oid)
}

/** A table's sequences come before it, its indexes after it. */
const ORDER = ['CREATE SCHEMA', 'CREATE SEQUENCE', 'CREATE TABLE', 'CREATE INDEX']
const MAIN: Partial<Record<Change['kind'], Oid>> = {
  relation: CLASS.relation,
  type: CLASS.type,
  function: CLASS.function,
  namespace: CLASS.namespace,
  extension: CLASS.extension,
  collation: CLASS.collation,
  cast: CLASS.cast,
  operator: CLASS.operator,
  ...Object.fromEntries(NAMED_KINDS.map((kind) => [kind, CLASS_OF[kind]])),
}

function creation({ kind, oid: object, row }: Fate, tag: string): ChangedObject[] {
  const classOid = MAIN[kind]
  if (classOid === undefined) return []
  if (kind === 'namespace' && (row as NamespaceRow).name.startsWith('pg_temp_')) return []
  if (kind === 'type') {
    const { isArray, kind: of, relation } = row as TypeRow
    // Row types and arrays come with what they belong to.
    if (isArray || (of === 'c' && (relation === 0 || tag !== 'CREATE TYPE'))) return []
  }
  if (kind !== 'relation') return [{ classOid, object, sub: 0, tag }]
  const relation = row as RelationRow
  if (relation.kind === 'c' || relation.kind === 't') return []
  const isPart = tag !== 'CREATE INDEX' && tag !== 'CREATE SEQUENCE'
  return [{ classOid, object, sub: 0, tag: (isPart && CREATES[relation.kind]) || tag }]
}

/** What stands in its table's row, by the last word of its commands. */
const PARTS = {
  TRIGGER: { list: 'triggers', classOid: CLASS.trigger },
  RULE: { list: 'rules', classOid: CLASS.rewrite },
  POLICY: { list: 'policies', classOid: CLASS.policy },
  STATISTICS: { list: 'statisticsObjects', classOid: CLASS.statisticsObject },
} as const

function partsOf(fates: readonly Fate[], tag: string): ChangedObject | undefined {
  const word = tag.split(' ').at(-1)!
  if (!Object.hasOwn(PARTS, word)) return undefined
  const { list, classOid } = PARTS[word as keyof typeof PARTS]
  const relations = fates.filter(({ kind }) => kind === 'relation')
  for (const { old, row } of relations) {
    const before: readonly object[] = (old as RelationRow | undefined)?.[list] ?? []
    const part = (row as RelationRow)[list]?.find((each) => !before.includes(each))
    if (part !== undefined) return { classOid, object: part.oid, sub: 0, tag }
  }
  // A view's own rule has the view's oid.
  return word === 'RULE' && relations.length > 0 ? { classOid, object: relations[0]!.oid, sub: 0, tag } : undefined
}

/** The table that the statement is about. */
function relationNamed(ddl: Command, node: unknown): RelationRow | undefined {
  const { relation, sequence, view, renameType, newname, newschema } = node as {
    readonly [key in 'relation' | 'sequence' | 'view']?: RangeVar
  } & { readonly renameType?: string; readonly newname?: string; readonly newschema?: string }
  const name = relation ?? sequence ?? view
  if (name?.relname === undefined) return undefined
  const isRenamed =
    renameType !== undefined && ['TABLE', 'VIEW', 'MATVIEW', 'INDEX', 'SEQUENCE'].includes(renameType.slice(7))
  const schema = newschema ?? name.schemaname
  const places =
    schema === undefined
      ? ddl.session.searchPath
      : [namespaceNamed({ catalog: ddl.editor, searchPath: ddl.session.searchPath }, schema) ?? oid(0)]
  const wanted = isRenamed ? newname! : name.relname
  return places.map((place) => ddl.editor.relationByName(place, wanted)).find((row) => row !== undefined)
}

// ── What is gone ───────────────────────────────────────────────────────────────────────────────────────────────

/** Why something goes: the command names it, it is a part of what goes (`silent`), or else CASCADE takes it. */
interface Reason {
  readonly address: ObjectAddress
  readonly original: boolean
  readonly silent: boolean
}
const reasons = new WeakMap<Command, Map<string, Reason>>()

export function noteDropped(ddl: Command, list: readonly Reason[]): void {
  if (ddl.editor.ownCount('event-trigger') === 0) return
  const known = reasons.get(ddl) ?? new Map<string, Reason>()
  for (const each of list) known.set(`${each.address.classOid} ${each.address.object} ${each.address.sub}`, each)
  reasons.set(ddl, known)
}

export function droppedBy(ddl: Command, changes: readonly Change[]): readonly DroppedObject[] {
  const { editor } = ddl
  const fates = fatesOf(changes).filter((fate) => fate.old !== undefined)
  const schemas = new Map<Oid, string>()
  for (const { kind, old } of fates) if (kind === 'namespace') schemas.set(old!.oid, (old as NamespaceRow).name)
  const types = new Map<Oid, TypeRow>()
  for (const { kind, old } of fates) if (kind === 'type') types.set(old!.oid, old as TypeRow)
  const realSchemaOf = (namespace: Oid): string => editor.namespace(namespace)?.name ?? schemas.get(namespace) ?? ''
  const schemaOf = (namespace: Oid): string => {
    const name = realSchemaOf(namespace)
    return name.startsWith('pg_temp_') ? 'pg_temp' : name
  }
  const typeOf = (type: Oid): string => {
    const gone = types.get(type)
    if (gone === undefined) return formatType({ catalog: editor, searchPath: [] }, type, undefined, true)
    return gone.isArray ? `${typeOf(gone.element)}[]` : quoteQualified(schemaOf(gone.namespace), gone.name)
  }
  const dropped: DroppedObject[] = []
  const add = (
    classOid: Oid,
    object: Oid,
    type: string,
    schema: string | null,
    name: string | null,
    identity: string,
    { sub = 0, names = [schema, name].filter((part) => part !== null), args = [] }: Address = {},
  ) => {
    const reason = reasons.get(ddl)?.get(`${classOid} ${object} ${sub}`)
    const isOriginal = reason?.original === true
    const isNormal = !isOriginal && reason?.silent === false
    dropped.push({
      classOid,
      object,
      sub,
      isOriginal,
      isNormal,
      isTemporary: schema === 'pg_temp',
      type,
      schema,
      name,
      identity,
      names,
      args,
    })
  }
  // What belongs to an object is taken away before it.
  for (const { kind, oid: object, old, row } of fates.toReversed()) {
    if (kind === 'relation') {
      const relation = old as RelationRow
      const schema = schemaOf(relation.namespace)
      const whole = `${quoteIdentifier(schema)}.${quoteIdentifier(relation.name)}`
      if (row === undefined) add(CLASS.relation, object, RELATIONS[relation.kind], schema, relation.name, whole)
      addParts(relation, row as RelationRow | undefined, schema, whole, add)
      for (const each of relation.statisticsObjects ?? []) {
        if ((row as RelationRow | undefined)?.statisticsObjects?.some((kept) => kept.oid === each.oid) === true)
          continue
        const home = schemaOf(each.namespace)
        add(CLASS.statisticsObject, each.oid, 'statistics object', home, each.name, quoteQualified(home, each.name))
      }
    } else if (row !== undefined) continue
    else if (kind === 'type') {
      const { name, namespace, isArray, element } = old as TypeRow
      const schema = schemaOf(namespace)
      const of = isArray
        ? (fates.find((fate) => fate.kind === 'type' && fate.oid === element)?.old as TypeRow)
        : undefined
      const shown = `${quoteIdentifier(schema)}.${quoteIdentifier(of?.name ?? name)}${isArray ? '[]' : ''}`
      add(CLASS.type, object, 'type', schema, name, shown, { names: [shown] })
    } else if (kind === 'function') {
      const fn = old as FunctionRow
      const signature = `${quoteQualified(realSchemaOf(fn.namespace), fn.name)}(${fn.argTypes.map(typeOf).join(',')})`
      const type = fn.kind === 'p' ? 'procedure' : fn.kind === 'a' ? 'aggregate' : 'function'
      add(CLASS.function, object, type, schemaOf(fn.namespace), null, signature, {
        names: [realSchemaOf(fn.namespace), fn.name],
        args: fn.argTypes.map(typeOf),
      })
    } else if (kind === 'namespace') {
      const { name } = old as NamespaceRow
      add(CLASS.namespace, object, 'schema', null, name, quoteIdentifier(name))
    } else if (kind === 'extension') {
      const { name } = old as ExtensionRow
      add(CLASS.extension, object, 'extension', null, name, quoteIdentifier(name))
    } else if (kind === 'collation') {
      const { name, namespace } = old as CollationRow
      const schema = schemaOf(namespace)
      add(CLASS.collation, object, 'collation', schema, name, `${quoteIdentifier(schema)}.${quoteIdentifier(name)}`)
    } else if (kind === 'cast') {
      const { source, target } = old as CastRow
      add(CLASS.cast, object, 'cast', null, null, `(${typeOf(source)} AS ${typeOf(target)})`, {
        names: [typeOf(source)],
        args: [typeOf(target)],
      })
    } else if (kind === 'operator') {
      const { name, namespace, left, right } = old as OperatorRow
      const schema = schemaOf(namespace)
      const operands = `${left === 0 ? 'NONE' : typeOf(left)},${typeOf(right)}`
      add(CLASS.operator, object, 'operator', schema, null, `${quoteIdentifier(schema)}.${name}(${operands})`, {
        names: [schema, name],
        args: [left, right].filter((type) => type !== 0).map(typeOf),
      })
    } else if (Object.hasOwn(NAMED, kind)) {
      const { name, namespace } = old as NamedObject
      const schema = namespace === 0 ? null : schemaOf(namespace)
      add(
        CLASS_OF[kind],
        object,
        NAMED[kind as NamedKind].word,
        schema,
        name,
        quoteQualified(schema ?? undefined, name),
      )
    }
  }
  // What the command names stands before what went with it.
  return dropped.sort((a, b) => Number(b.isOriginal) - Number(a.isOriginal))
}

/** Columns (of a table that is still there), constraints, triggers, rules and policies. */
function addParts(
  old: RelationRow,
  row: RelationRow | undefined,
  schema: string,
  whole: string,
  add: (
    classOid: Oid,
    object: Oid,
    type: string,
    schema: string | null,
    name: null,
    identity: string,
    address: Address,
  ) => void,
): void {
  if (row !== undefined)
    for (const column of old.columns)
      if (!column.dropped && row.columns[column.number - 1]?.dropped === true)
        add(CLASS.relation, old.oid, 'table column', schema, null, `${whole}.${quoteIdentifier(column.name)}`, {
          sub: column.number,
          names: [schema, old.name, column.name],
        })
  for (const constraint of old.constraints)
    if (row?.constraints.some((each) => each.oid === constraint.oid) !== true)
      add(
        CLASS.constraint,
        constraint.oid,
        'table constraint',
        schema,
        null,
        `${quoteIdentifier(constraint.name)} on ${whole}`,
        { names: [schema, old.name, constraint.name] },
      )
  for (const word of ['TRIGGER', 'RULE', 'POLICY'] as const) {
    const { list, classOid } = PARTS[word]
    for (const part of old[list] ?? [])
      if (row?.[list]?.some((each) => each.oid === part.oid) !== true)
        add(
          classOid,
          part.oid,
          word.toLowerCase(),
          word === 'RULE' ? null : schema,
          null,
          `${quoteIdentifier(part.name)} on ${whole}`,
          { names: [schema, old.name, part.name] },
        )
  }
}
