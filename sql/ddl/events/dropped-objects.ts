/**
 * What a command has dropped, as pg_event_trigger_dropped_objects() tells it, with the parts of tables, domains and publications.
 * What is gone can no longer be looked up, so it is described from what the editor's changes remember.
 */

import { type Oid, oid } from '../../../storage/keys/brand.ts'
import type {
  CastRow,
  CollationRow,
  ColumnRow,
  DefaultAclRow,
  ExtensionRow,
  FunctionRow,
  NamespaceRow,
  OperatorRow,
  PublicationRow,
  RelationRow,
  TypeRow,
} from '../../catalog/catalog.ts'
import { CLASS, CLASS_OF } from '../../catalog/classes.ts'
import type { UserMappingRow } from '../../catalog/descriptors/foreign.ts'
import { defaultNumber } from '../../catalog/descriptors/holders.ts'
import { NAMED, type NamedKind, type NamedObject } from '../../catalog/descriptors/named-objects.ts'
import { formatType, quoteIdentifier, quoteQualified } from '../../catalog/names.ts'
import type { Change } from '../../catalog/store/editor.ts'
import type { ObjectAddress } from '../../catalog/system-tables/virtual-depend.ts'
import type { DroppedObject } from '../../session/ddl-event.ts'
import { type Command, fatesOf, PARTS, without } from './changed-objects.ts'

/** Where its schema and name do not say it. */
type Address = Partial<Pick<DroppedObject, 'sub' | 'names' | 'args'>> & {
  /** What it belongs to stays: unless a DROP has noted another reason, the command has named it. */
  readonly goesAlone?: boolean
  /** It reads something that goes, which the dependencies do not say. */
  readonly readsDropped?: boolean
}
type Add = (
  classOid: Oid,
  object: Oid,
  type: string,
  schema: string | null,
  name: string | null,
  identity: string,
  address?: Address,
) => void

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
const wordOf = (row: RelationRow): string => (row.foreign === undefined ? RELATIONS[row.kind] : 'foreign table')
const DEFAULTS_FOR = { r: 'tables', S: 'sequences', f: 'functions', T: 'types', n: 'schemas' } as const

/** Why something goes: the command names it, it needs something that goes (`normal`), both, or it is only a part of what goes. */
interface Reason {
  readonly address: ObjectAddress
  readonly original: boolean
  readonly normal: boolean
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
  const add: Add = (classOid, object, type, schema, name, identity, address = {}) => {
    const { sub = 0, names = [schema, name].filter((part) => part !== null), args = [], goesAlone = false } = address
    const reason = reasons.get(ddl)?.get(`${classOid} ${object} ${sub}`)
    const isOriginal = reason?.original ?? goesAlone
    const isNormal = reason?.normal === true || address.readsDropped === true
    dropped.push({
      classOid,
      // The number of a default may be too large for an oid.
      object: oid(object >>> 0),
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
  const former = (kind: 'relation' | 'foreign-server', object: Oid) =>
    (editor.own(kind, object) ?? fates.find((fate) => fate.kind === kind && fate.oid === object)!.old) as NamedObject
  const addPublication = ({ oid: object, name, tables, schemas }: PublicationRow, row: PublicationRow | undefined) => {
    if (row === undefined)
      add(CLASS.publication, object, 'publication', null, name, quoteIdentifier(name), { goesAlone: true })
    const member = { args: [name], goesAlone: row !== undefined }
    for (const each of without(tables, row?.tables)) {
      const table = former('relation', each.table)
      const names = [schemaOf(table.namespace), table.name] as const
      add(
        CLASS.publicationTable,
        each.oid,
        'publication relation',
        null,
        null,
        `${quoteQualified(...names)} in publication ${name}`,
        { ...member, names },
      )
    }
    for (const each of without(schemas, row?.schemas)) {
      const schema = schemaOf(each.namespace)
      add(CLASS.publicationSchema, each.oid, 'publication namespace', null, null, `${schema} in publication ${name}`, {
        ...member,
        names: [schema],
      })
    }
  }
  const addChecks = (old: TypeRow, row: TypeRow | undefined) => {
    for (const { oid: object, name } of without(old.domain?.checks, row?.domain?.checks)) {
      const domain = typeOf(old.oid)
      const address = { names: [domain], args: [name], goesAlone: row !== undefined }
      add(
        CLASS.constraint,
        object,
        'domain constraint',
        schemaOf(old.namespace),
        null,
        `${quoteIdentifier(name)} on ${domain}`,
        address,
      )
    }
  }
  // What belongs to an object is taken away before it.
  for (const { kind, oid: object, old, row } of fates.toReversed()) {
    if (kind === 'type') addChecks(old as TypeRow, row as TypeRow | undefined)
    if (kind === 'publication') addPublication(old as PublicationRow, row as PublicationRow | undefined)
    else if (kind === 'relation') {
      const relation = old as RelationRow
      const schema = schemaOf(relation.namespace)
      const whole = `${quoteIdentifier(schema)}.${quoteIdentifier(relation.name)}`
      if (row === undefined) add(CLASS.relation, object, wordOf(relation), schema, relation.name, whole)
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
    } else if (kind === 'user-mapping') {
      const mapping = old as UserMappingRow
      const role = editor.role(mapping.role)?.name ?? 'public'
      const server = former('foreign-server', mapping.server).name
      add(CLASS.userMapping, object, 'user mapping', null, null, `${quoteIdentifier(role)} on server ${server}`, {
        names: [role],
        args: [server],
        goesAlone: true,
      })
    } else if (kind === 'default-acl') {
      const { role, namespace, objects } = old as DefaultAclRow
      const names = [editor.role(role)?.name ?? '', ...(namespace === 0 ? [] : [schemaOf(namespace)])]
      const identity = `for role ${names.map((name) => quoteIdentifier(name)).join(' in schema ')} on ${DEFAULTS_FOR[objects]}`
      add(CLASS.defaultAcl, object, 'default acl', null, null, identity, { names, args: [objects], goesAlone: true })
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

const hasDefault = (column: ColumnRow): boolean =>
  !column.dropped && column.default !== undefined && column.identity === undefined

/** Columns (of a table that is still there), defaults, constraints, triggers, rules and policies. */
function addParts(old: RelationRow, row: RelationRow | undefined, schema: string, whole: string, add: Add): void {
  if (row !== undefined)
    for (const column of old.columns)
      if (!column.dropped && row.columns[column.number - 1]?.dropped === true)
        add(
          CLASS.relation,
          old.oid,
          `${wordOf(old)} column`,
          schema,
          null,
          `${whole}.${quoteIdentifier(column.name)}`,
          {
            sub: column.number,
            names: [schema, old.name, column.name],
          },
        )
  for (const column of old.columns) {
    const { number, name } = column
    const now = row?.columns[number - 1]
    if (!hasDefault(column) || (now !== undefined && hasDefault(now))) continue
    const address = { names: [schema, old.name, name], goesAlone: now !== undefined && !now.dropped }
    add(
      CLASS.attrdef,
      oid(defaultNumber(old.oid, number)),
      'default value',
      schema,
      null,
      `for ${whole}.${quoteIdentifier(name)}`,
      address,
    )
  }
  const goes = (column: number): boolean => row === undefined || row.columns[column - 1]?.dropped === true
  for (const constraint of old.constraints)
    if (row?.constraints.some((each) => each.oid === constraint.oid) !== true)
      add(
        CLASS.constraint,
        constraint.oid,
        'table constraint',
        schema,
        null,
        `${quoteIdentifier(constraint.name)} on ${whole}`,
        {
          names: [schema, old.name, constraint.name],
          readsDropped: constraint.type === 'c' && constraint.columns.some(goes),
        },
      )
  if (row === undefined && old.view !== undefined)
    add(CLASS.rewrite, old.oid, 'rule', null, null, `"_RETURN" on ${whole}`, { names: [schema, old.name, '_RETURN'] })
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
