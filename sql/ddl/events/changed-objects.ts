/** What a command has made or altered, as pg_event_trigger_ddl_commands() tells it: read from the editor's changes. */

import type { CreateStmt, RangeVar } from '@pgsql/types'
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import type { CommentRow, NamespaceRow, PublicationRow, RelationRow, TypeRow } from '../../catalog/catalog.ts'
import { CLASS, CLASS_OF } from '../../catalog/classes.ts'
import { NAMED_KINDS } from '../../catalog/descriptors/named-objects.ts'
import { namespaceNamed } from '../../catalog/names.ts'
import type { Change, Editor } from '../../catalog/store/editor.ts'
import type { Backend } from '../../session/backend.ts'
import type { ChangedObject } from '../../session/ddl-event.ts'

export interface Command {
  readonly session: Backend
  readonly editor: Editor
}

const CREATES: Partial<Record<RelationRow['kind'], string>> = { i: 'CREATE INDEX', S: 'CREATE SEQUENCE' }

/** The first state of each object and the last one. */
interface Fate {
  readonly kind: Change['kind']
  readonly oid: Oid
  readonly old: Change['old']
  row: Change['row']
}
export function fatesOf(changes: readonly Change[]): readonly Fate[] {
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
  if (tag === 'ALTER DEFAULT PRIVILEGES') {
    const { objtype } = (node as { action: { objtype: string } }).action
    return [{ classOid: oid(0), object: oid(0), sub: 0, tag, type: `${objtype.replace('OBJECT_', '')}S` }]
  }
  if (tag.endsWith('USER MAPPING'))
    return fates.flatMap((fate) => (fate.kind === 'user-mapping' ? one(CLASS.userMapping, fate.oid) : []))
  if (tag === 'ALTER PUBLICATION' && (node as { pubobjects?: unknown }).pubobjects !== undefined)
    return fates
      .filter(({ kind }) => kind === 'publication')
      .flatMap((fate) => {
        const [old, row] = [fate.old as PublicationRow, fate.row as PublicationRow]
        return [
          ...without(row.tables, old.tables).flatMap((member) => one(CLASS.publicationTable, member.oid)),
          ...without(row.schemas, old.schemas).flatMap((member) => one(CLASS.publicationSchema, member.oid)),
        ]
      })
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
  const sequences = made.filter(({ kind, row }) => kind === 'relation' && (row as RelationRow).sequence?.ownedBy)
  const onSequences = (tag: string): ChangedObject[] =>
    sequences.map((fate) => ({ classOid: CLASS.relation, object: fate.oid, sub: 0, tag }))
  if (tag === 'CREATE TABLE')
    return [...inOrder(created), ...foreignKeysAdded(node, created), ...onSequences('ALTER SEQUENCE')]
  if (created.length > 0) return inOrder(created)
  const part = partsOf(fates, tag)
  if (part !== undefined) return [part]
  const named = relationNamed(ddl, node)
  if (named !== undefined) {
    const { renameType, newname } = node as { renameType?: string; newname?: string }
    const column = renameType === 'OBJECT_COLUMN' ? named.columns.find((each) => each.name === newname) : undefined
    const altered = one(CLASS.relation, named.oid, column?.number ?? 0)
    return [...onSequences('CREATE SEQUENCE'), ...altered, ...onSequences('ALTER SEQUENCE')]
  }
  const changed = fates.find(({ kind }) => MAIN[kind] !== undefined)
  return changed === undefined ? [] : one(MAIN[changed.kind]!, changed.oid)
}

export const without = <Part extends { readonly oid: Oid }>(
  parts: readonly Part[] = [],
  others: readonly Part[] = [],
): Part[] => parts.filter((part) => !others.some((other) => other.oid === part.oid))

/** A table's sequences come before it, its indexes after it. */
const ORDER = ['CREATE SCHEMA', 'CREATE SEQUENCE', 'CREATE TABLE', 'CREATE INDEX']
const inOrder = (created: readonly ChangedObject[]): ChangedObject[] =>
  created.toSorted((a, b) => ORDER.indexOf(a.tag) - ORDER.indexOf(b.tag))

/** PostgreSQL adds a new table's own foreign keys by one command of their own. */
function foreignKeysAdded(node: unknown, created: readonly ChangedObject[]): ChangedObject[] {
  const parts = ((node as CreateStmt).tableElts ?? []).flatMap((element) =>
    'ColumnDef' in element ? (element.ColumnDef.constraints ?? []) : [element],
  )
  if (!parts.some((part) => 'Constraint' in part && part.Constraint.contype === 'CONSTR_FOREIGN')) return []
  return created.filter(({ tag }) => tag === 'CREATE TABLE').map((table) => ({ ...table, tag: 'ALTER TABLE' }))
}

const MAIN: Partial<Record<Change['kind'], Oid>> = {
  relation: CLASS.relation,
  type: CLASS.type,
  function: CLASS.function,
  namespace: CLASS.namespace,
  extension: CLASS.extension,
  collation: CLASS.collation,
  cast: CLASS.cast,
  operator: CLASS.operator,
  publication: CLASS.publication,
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
export const PARTS = {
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
