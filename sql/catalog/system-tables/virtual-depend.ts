/**
 * pg_depend and pg_shdepend of user objects. Dependencies are not kept: they follow from the descriptors, each time they
 * are asked for, in the directions and with the letters that PostgreSQL records (n normal, a auto, i internal).
 */

import { type Oid, oid } from '../../../storage/keys/brand.ts'
import type { FunctionSource } from '../../plan/query.ts'
import type { AggregateDefinition, FunctionRow, IndexRow, RelationRow, TypeRow } from '../catalog.ts'
import { CLASS, CLASS_OF } from '../classes.ts'
import { defaultNumber } from '../descriptors/holders.ts'
import { keyTriggersOf } from '../descriptors/key-triggers.ts'
import { NAMED_KINDS, type NamedKind } from '../descriptors/named-objects.ts'
import { isMember, membersOf } from '../extensions/extension-home.ts'
import { LANGUAGE } from '../languages.ts'
import { isReferencedPart } from '../partitions/partitions.ts'
import { rolesIn } from '../privileges/acl.ts'
import { grantableColumns } from '../privileges/column-grants.ts'
import { allSystemGrants, descriptorKindOf } from '../privileges/system-grants.ts'
import type { RowOf } from '../store/objects.ts'
import type { CatalogView } from '../store/view.ts'
import type { NamedLookup, RowRecord, RowSource } from './virtual-source.ts'
import { userRows } from './virtual-source.ts'

/** Objects below this are PostgreSQL's own: nothing records that it needs them. */
const FIRST_USER_OID = 16384
const PUBLIC = oid(2200)

/** One object, or a part of it. */
export interface ObjectAddress {
  readonly classOid: Oid
  readonly object: Oid
  readonly sub: number
}
export interface Dependency {
  readonly from: ObjectAddress
  readonly to: ObjectAddress
  /** P: a part of a partitioned table's index, constraint or trigger goes with that alone, or (S) with its own table. */
  readonly type: 'n' | 'a' | 'i' | 'e' | 'P' | 'S'
}

const address = (classOid: Oid, object: Oid, sub = 0): ObjectAddress => ({ classOid, object, sub })
const isUser = (object: Oid): boolean => object >= FIRST_USER_OID || object === PUBLIC
/** Of a user, or of an extension, which may go. */
const mayGo = (classOid: Oid, object: Oid): boolean => isUser(object) || isMember(classOid, object)

/** What an expression or query (any plain tree) mentions: columns, relations, functions, types, sequences. */
export function references(view: CatalogView, tree: unknown, table: RelationRow | undefined): ObjectAddress[] {
  const found = new Map<string, ObjectAddress>()
  const add = (to: ObjectAddress): void => {
    if (mayGo(to.classOid, to.object)) found.set(`${to.classOid} ${to.object} ${to.sub}`, to)
  }
  walk(view, tree, [], table, add)
  // A column stands for its table.
  const used = [...found.values()]
  const withColumns = new Set(used.filter((each) => each.sub !== 0).map((each) => each.object))
  return used.filter((each) => each.sub !== 0 || each.classOid !== CLASS.relation || !withColumns.has(each.object))
}

interface QueryLike {
  readonly relations: readonly {
    readonly kind: string
    readonly oid?: Oid
    readonly viewOid?: Oid
    readonly calls?: readonly FunctionSource[]
  }[]
}

function walk(
  view: CatalogView,
  node: unknown,
  queries: readonly QueryLike[],
  table: RelationRow | undefined,
  add: (to: ObjectAddress) => void,
): void {
  if (typeof node !== 'object' || node === null) return
  if (Array.isArray(node)) {
    for (const item of node) walk(view, item, queries, table, add)
    return
  }
  if (Object.getPrototypeOf(node) !== Object.prototype) return
  const record = node as Record<string, unknown>
  const inner = 'command' in record && 'relations' in record ? [record as unknown as QueryLike, ...queries] : queries
  const { kind } = record
  if (kind === 'var') {
    const relation = queries[record['level'] as number]?.relations[record['relation'] as number]
    const target =
      relation === undefined
        ? record['level'] === queries.length
          ? table?.oid
          : undefined
        : (relation.oid ?? relation.viewOid)
    if (target !== undefined) add(address(CLASS.relation, target, Math.max(0, record['column'] as number)))
    let place = (record['column'] as number) - 1
    for (const { call, columns, composite } of relation?.calls ?? []) {
      const field = composite && place >= 0 && place < columns ? fieldAddress(view, call.type, place) : undefined
      if (field !== undefined) add(field)
      place -= columns
    }
  } else if (kind === 'table') {
    add(address(CLASS.relation, record['oid'] as Oid))
  } else if (kind === 'subquery' && record['viewOid'] !== undefined) {
    // A view is used as it stands: what it is made of is its own dependency.
    add(address(CLASS.relation, record['viewOid'] as Oid))
    return
  } else if (kind === 'const' && NAMING_TYPES.has(record['type']) && typeof record['value'] === 'number') {
    add(address(NAMING_TYPES.get(record['type'])!, oid(record['value'])))
  }
  if (kind === 'relabel' && record['collation'] !== undefined) add(address(CLASS.collation, record['collation'] as Oid))
  for (const key of (record['groupedKeys'] as readonly Oid[] | undefined) ?? []) add(address(CLASS.constraint, key))
  for (const each of (record['operators'] as readonly Oid[] | undefined) ?? []) add(address(CLASS.operator, each))
  const { operator } = record
  if (typeof operator === 'number' && mayGo(CLASS.operator, oid(operator))) add(address(CLASS.operator, oid(operator)))
  else if (typeof record['function'] === 'number') add(address(CLASS.function, record['function'] as Oid))
  if (kind === 'field') {
    // A field is a column of its composite type, whose type is that one's concern.
    const field = fieldAddress(view, (record['arg'] as { type: Oid }).type, record['index'] as number)
    if (field !== undefined) {
      add(field)
      walk(view, record['arg'], inner, table, add)
      return
    }
  }
  // A column's type is the column's concern; so are the names and types that a relation of a query shows.
  if (typeof record['type'] === 'number' && kind !== 'var') add(address(CLASS.type, record['type'] as Oid))
  const isRelation = kind === 'table' || kind === 'subquery'
  for (const [key, value] of Object.entries(record))
    if (!isRelation || key !== 'columns') walk(view, value, inner, table, add)
}

/** `place` counts the columns that are not dropped. undefined: the type is no composite one. */
function fieldAddress(view: CatalogView, type: Oid, place: number): ObjectAddress | undefined {
  const composite = view.typeRow(view.baseType(type))
  if (composite?.kind !== 'c') return undefined
  const live = view.relation(composite.relation)?.columns.filter((column) => !column.dropped)
  return address(CLASS.relation, composite.relation, live?.[place]?.number ?? 0)
}

/** regclass and its kin: what their constants name. */
const NAMING_TYPES = new Map<unknown, Oid>([
  [24, CLASS.function], // regproc
  [2202, CLASS.function], // regprocedure
  [2203, CLASS.operator], // regoper
  [2204, CLASS.operator], // regoperator
  [2205, CLASS.relation],
  [2206, CLASS.type],
  [3734, CLASS.tsConfig],
  [3769, CLASS.tsDict],
  [4089, CLASS.namespace],
  [4191, CLASS.collation],
])

/** The functions that CREATE TYPE … AS RANGE makes: parts of their type. */
const RANGE_CONSTRUCTORS = /^(?:multi)?range_constructor\d$/

/** What a descriptor of each kind needs. */
const NEEDS: { readonly [K in DependentKind]: (view: CatalogView, row: RowOf[K]) => Iterable<Dependency> } = {
  relation: relationDependencies,
  type: typeDependencies,
  function: functionDependencies,
  *cast(view, row) {
    // A range's to its multirange is made with the types.
    const type = view.typeRow(row.source)?.range?.multirange === row.target ? 'i' : 'n'
    const from = address(CLASS.cast, row.oid)
    for (const to of [row.source, row.target])
      if (mayGo(CLASS.type, to)) yield { from, to: address(CLASS.type, to), type }
    if (type === 'n' && mayGo(CLASS.function, row.function))
      yield { from, to: address(CLASS.function, row.function), type }
  },
  *operator(_, row) {
    const from = address(CLASS.operator, row.oid)
    yield* inNamespace(from, row.namespace)
    for (const to of new Set([row.left, row.right, row.result]))
      if (mayGo(CLASS.type, to)) yield { from, to: address(CLASS.type, to), type: 'n' }
    if (mayGo(CLASS.function, row.function)) yield { from, to: address(CLASS.function, row.function), type: 'n' }
  },
  collation: (_, row) => inNamespace(address(CLASS.collation, row.oid), row.namespace),
  *'search-configuration'(_, row) {
    const from = address(CLASS.tsConfig, row.oid)
    yield* inNamespace(from, row.namespace)
    for (const to of new Set(Object.values(row.mapping).flat()))
      if (mayGo(CLASS.tsDict, to)) yield { from, to: address(CLASS.tsDict, to), type: 'n' }
  },
  *'search-dictionary'(_, row) {
    // A built-in one that was altered needs no more than before.
    if (row.oid < FIRST_USER_OID) return
    const from = address(CLASS.tsDict, row.oid)
    yield* inNamespace(from, row.namespace)
    if (mayGo(CLASS.tsTemplate, row.template)) yield { from, to: address(CLASS.tsTemplate, row.template), type: 'n' }
  },
  *'foreign-data-wrapper'(_, row) {
    for (const to of [row.handler, row.validator])
      if (to !== 0) yield { from: address(CLASS.wrapper, row.oid), to: address(CLASS.function, to), type: 'n' }
  },
  *'foreign-server'(_, row) {
    yield { from: address(CLASS.server, row.oid), to: address(CLASS.wrapper, row.wrapper), type: 'n' }
  },
  *'user-mapping'(_, row) {
    yield { from: address(CLASS.userMapping, row.oid), to: address(CLASS.server, row.server), type: 'n' }
  },
  *'default-acl'(_, row) {
    if (row.namespace !== 0)
      yield { from: address(CLASS.defaultAcl, row.oid), to: address(CLASS.namespace, row.namespace), type: 'a' }
  },
  *'event-trigger'(_, row) {
    yield { from: address(CLASS.eventTrigger, row.oid), to: address(CLASS.function, row.function), type: 'n' }
  },
  *publication(view, row) {
    const whole = address(CLASS.publication, row.oid)
    for (const member of row.tables) {
      const from = address(CLASS.publicationTable, member.oid)
      yield { from, to: address(CLASS.relation, member.table), type: 'a' }
      yield { from, to: whole, type: 'a' }
      for (const column of member.columns ?? [])
        yield { from, to: address(CLASS.relation, member.table, column), type: 'n' }
      for (const to of references(view, member.where, view.relation(member.table))) yield { from, to, type: 'n' }
    }
    for (const member of row.schemas) {
      const from = address(CLASS.publicationSchema, member.oid)
      yield { from, to: address(CLASS.namespace, member.namespace), type: 'a' }
      yield { from, to: whole, type: 'a' }
    }
  },
  *extension(_, row) {
    const self = address(CLASS.extension, row.oid)
    yield* inNamespace(self, row.namespace)
    for (const other of row.requires ?? []) yield { from: self, to: address(CLASS.extension, other), type: 'n' }
    for (const { classOid, object } of row.members ?? []) yield { from: address(classOid, object), to: self, type: 'e' }
  },
}
export type DependentKind =
  | 'relation'
  | 'type'
  | 'function'
  | 'cast'
  | 'operator'
  | 'collation'
  | 'default-acl'
  | 'event-trigger'
  | 'publication'
  | NamedKind
  | 'user-mapping'
  | 'extension'
export const DEPENDENT_KINDS = Object.keys(NEEDS) as readonly DependentKind[]

/** Everything that one user object needs, its parts' needs too. */
export const needsOf = <K extends DependentKind>(view: CatalogView, kind: K, row: RowOf[K]): Iterable<Dependency> =>
  NEEDS[kind](view, row)

function* typeDependencies(view: CatalogView, row: TypeRow): Iterable<Dependency> {
  const self = address(CLASS.type, row.oid)
  if (row.isArray) {
    yield { from: self, to: address(CLASS.type, row.element), type: 'i' }
  } else if (row.kind === 'c') {
    const relation = view.relation(row.relation)
    if (relation?.kind === 'c') yield* inNamespace(self, row.namespace)
    else yield { from: self, to: address(CLASS.relation, row.relation), type: 'i' }
  } else if (row.rangeType !== undefined) {
    yield { from: self, to: address(CLASS.type, row.rangeType), type: 'i' }
    if (view.typeRow(row.rangeType)?.namespace !== row.namespace) yield* inNamespace(self, row.namespace)
  } else {
    yield* inNamespace(self, row.namespace)
  }
  if (row.range !== undefined) {
    const used = [address(CLASS.type, row.range.subtype), address(CLASS.function, row.range.difference)]
    for (const to of used) if (mayGo(to.classOid, to.object)) yield { from: self, to, type: 'n' }
  }
  const collation = row.range?.collation ?? row.collation
  if (!row.isArray && isUser(collation)) yield { from: self, to: address(CLASS.collation, collation), type: 'n' }
  if (row.kind === 'd' && mayGo(CLASS.type, row.baseType))
    yield { from: self, to: address(CLASS.type, row.baseType), type: 'n' }
  for (const to of references(view, row.domain?.default, undefined))
    if (to.object !== row.baseType && to.object !== row.oid) yield { from: self, to, type: 'n' }
  for (const check of row.domain?.checks ?? []) {
    const constraint = address(CLASS.constraint, check.oid)
    yield { from: constraint, to: self, type: 'a' }
    for (const to of references(view, check.check, undefined)) yield { from: constraint, to, type: 'n' }
  }
}

function* functionDependencies(view: CatalogView, row: FunctionRow): Iterable<Dependency> {
  const self = address(CLASS.function, row.oid)
  if (RANGE_CONSTRUCTORS.test(row.source)) {
    yield { from: self, to: address(CLASS.type, row.returnType), type: 'i' }
    return
  }
  yield* inNamespace(self, row.namespace)
  for (const type of new Set([row.returnType, ...(row.allArgTypes ?? row.argTypes)])) {
    if (mayGo(CLASS.type, type)) yield { from: self, to: address(CLASS.type, type), type: 'n' }
  }
  for (const to of [...references(view, [row.defaults, row.statements], undefined), ...(row.uses ?? [])])
    yield { from: self, to, type: 'n' }
  if (row.aggregate !== undefined)
    for (const used of functionsOf(row.aggregate))
      if (mayGo(CLASS.function, used)) yield { from: self, to: address(CLASS.function, used), type: 'n' }
  if (row.extension !== undefined) yield { from: self, to: address(CLASS.extension, row.extension), type: 'e' }
}

const functionsOf = (definition: AggregateDefinition): ReadonlySet<Oid> => {
  const { step, final, combine, serialize, deserialize, moving } = definition
  const all = [step, final, combine, serialize, deserialize, moving?.step, moving?.inverse, moving?.final]
  return new Set(all.filter((each) => each !== undefined))
}

function* inNamespace(from: ObjectAddress, namespace: Oid): Iterable<Dependency> {
  if (isUser(namespace)) yield { from, to: address(CLASS.namespace, namespace), type: 'n' }
}

function* relationDependencies(view: CatalogView, row: RelationRow): Iterable<Dependency> {
  const self = address(CLASS.relation, row.oid)
  if (row.kind === 'c') {
    yield { from: self, to: address(CLASS.type, row.rowType), type: 'i' }
  } else if (row.index === undefined) {
    yield* inNamespace(self, row.namespace)
  }
  if (row.index !== undefined) yield* indexDependencies(view, row, self)
  if (row.ofType !== undefined) yield { from: self, to: address(CLASS.type, row.ofType), type: 'n' }
  if (row.foreign !== undefined) yield { from: self, to: address(CLASS.server, row.foreign.server), type: 'n' }
  yield* partitionKeyDependencies(view, row, self)
  for (const parent of row.parents ?? []) {
    const to = address(CLASS.relation, parent)
    if (row.index === undefined) yield { from: self, to, type: row.bound === undefined ? 'n' : 'a' }
    else yield* partOf(self, to, row.index.table)
  }
  for (const column of row.columns) {
    if (column.dropped || row.kind === 'i') continue
    if (mayGo(CLASS.type, column.type))
      yield { from: address(CLASS.relation, row.oid, column.number), to: address(CLASS.type, column.type), type: 'n' }
    if (isUser(column.collation))
      yield {
        from: address(CLASS.relation, row.oid, column.number),
        to: address(CLASS.collation, column.collation),
        type: 'n',
      }
    if (column.default === undefined || column.identity !== undefined) continue
    const from = address(CLASS.attrdef, oid(defaultNumber(row.oid, column.number)))
    yield {
      from,
      to: address(CLASS.relation, row.oid, column.number),
      type: column.generated === undefined ? 'a' : 'i',
    }
    for (const to of references(view, column.default, row)) {
      if (to.object !== row.oid || to.sub !== column.number)
        yield { from, to, type: to.object === row.oid && column.generated === undefined ? 'a' : 'n' }
    }
  }
  for (const trigger of row.triggers ?? []) {
    const from = address(CLASS.trigger, trigger.oid)
    if (trigger.parent !== undefined) yield* partOf(from, address(CLASS.trigger, trigger.parent), row.oid)
    yield { from, to: address(CLASS.relation, row.oid), type: 'a' }
    if (mayGo(CLASS.function, trigger.function))
      yield { from, to: address(CLASS.function, trigger.function), type: 'n' }
    const { constraint } = trigger
    if (constraint !== undefined) {
      const own = address(CLASS.constraint, constraint.oid)
      yield { from: own, to: from, type: 'i' }
      if (constraint.from !== undefined) yield { from, to: address(CLASS.relation, constraint.from), type: 'a' }
    }
    for (const column of trigger.columns) yield { from, to: address(CLASS.relation, row.oid, column), type: 'n' }
    for (const to of references(view, trigger.when, row))
      if (to.object !== row.oid || to.sub !== 0) yield { from, to, type: 'n' }
  }
  for (const { oid: object, namespace, columns, expressions } of row.statisticsObjects ?? []) {
    const from = address(CLASS.statisticsObject, object)
    yield* inNamespace(from, namespace)
    for (const column of columns) yield { from, to: address(CLASS.relation, row.oid, column), type: 'a' }
    if (columns.length === 0) yield { from, to: address(CLASS.relation, row.oid), type: 'a' }
    for (const to of references(view, expressions, row)) yield { from, to, type: to.object === row.oid ? 'a' : 'n' }
  }
  for (const rule of row.rules ?? []) {
    const from = address(CLASS.rewrite, rule.oid)
    yield { from, to: self, type: 'a' }
    for (const to of [...references(view, rule.when, row), ...rule.uses]) yield { from, to, type: 'n' }
  }
  for (const policy of row.policies ?? []) {
    const from = address(CLASS.policy, policy.oid)
    yield { from, to: address(CLASS.relation, row.oid), type: 'a' }
    for (const to of references(view, [policy.using, policy.check], row)) yield { from, to, type: 'n' }
  }
  for (const constraint of row.constraints) {
    const from = address(CLASS.constraint, constraint.oid)
    const whole = constraint.parent && address(CLASS.constraint, constraint.parent)
    if (whole !== undefined && isReferencedPart(row, constraint)) yield { from, to: whole, type: 'i' }
    else if (whole !== undefined) yield* partOf(from, whole, row.oid)
    const included =
      constraint.type === 'f' || constraint.index === undefined
        ? undefined
        : view.relation(constraint.index)?.index?.include
    for (const column of [...constraint.columns, ...(included ?? [])])
      yield { from, to: address(CLASS.relation, row.oid, column), type: 'a' }
    if (constraint.columns.length === 0) yield { from, to: self, type: 'a' }
    if (constraint.check !== undefined) {
      for (const to of references(view, constraint.check, row)) {
        if (to.object !== row.oid) yield { from, to, type: 'n' }
        // A column that is read as a field: of the whole row, (t).a, which is as good as its name; or of another value, (f(b)).a.
        else if (to.sub > 0 && !constraint.columns.includes(to.sub))
          yield { from, to, type: constraint.columns.includes(0) ? 'a' : 'n' }
      }
    }
    if (constraint.foreignKey !== undefined) {
      if (constraint.index !== undefined) yield { from, to: address(CLASS.relation, constraint.index), type: 'n' }
      for (const column of constraint.foreignKey.columns)
        yield { from, to: address(CLASS.relation, constraint.foreignKey.table, column), type: 'n' }
    }
  }
  const owner = row.sequence?.ownedBy
  if (owner !== undefined)
    yield { from: self, to: address(CLASS.relation, owner.table, owner.column), type: owner.identity ? 'i' : 'a' }
  if (row.view !== undefined && 'query' in row.view) {
    const rule = address(CLASS.rewrite, row.oid)
    yield { from: rule, to: self, type: 'i' }
    yield { from: rule, to: self, type: 'n' }
    for (const to of references(view, row.view.query, undefined)) yield { from: rule, to, type: 'n' }
  }
}

function* partitionKeyDependencies(view: CatalogView, row: RelationRow, self: ObjectAddress): Iterable<Dependency> {
  for (const { column, expression, collation } of row.partitioning?.keys ?? []) {
    if (isUser(collation)) yield { from: self, to: address(CLASS.collation, collation), type: 'n' }
    for (const used of column > 0 ? [address(CLASS.relation, row.oid, column)] : references(view, expression, row)) {
      if (used.object !== row.oid) yield { from: self, to: used, type: 'n' }
      // A partitioned table is nothing without a column of its key.
      else if (used.sub > 0) yield { from: used, to: self, type: 'i' }
    }
  }
}

function* partOf(from: ObjectAddress, to: ObjectAddress, table: Oid): Iterable<Dependency> {
  yield { from, to, type: 'P' }
  yield { from, to: address(CLASS.relation, table), type: 'S' }
}

function* indexDependencies(view: CatalogView, row: RelationRow, self: ObjectAddress): Iterable<Dependency> {
  const index = row.index!
  const table = view.relation(index.table)
  const constraint = table?.constraints.find((each) => each.type !== 'f' && each.index === row.oid)
  if (constraint !== undefined) {
    yield { from: self, to: address(CLASS.constraint, constraint.oid), type: 'i' }
    for (const tree of [...index.keys.map((key) => key.expression), index.predicate])
      for (const to of references(view, tree, table))
        yield { from: self, to, type: to.object === index.table ? 'a' : 'n' }
    for (const to of comparedBy(index)) yield { from: self, to, type: 'n' }
    return
  }
  const columns = new Set([...index.keys.map((key) => key.column), ...index.include].filter((column) => column > 0))
  if (columns.size === 0) columns.add(0)
  const others: ObjectAddress[] = []
  for (const tree of [...index.keys.map((key) => key.expression), index.predicate]) {
    for (const to of references(view, tree, table)) {
      if (to.object === index.table) columns.add(to.sub)
      else others.push(to)
    }
  }
  for (const column of columns) yield { from: self, to: address(CLASS.relation, index.table, column), type: 'a' }
  for (const to of [...others, ...comparedBy(index)]) yield { from: self, to, type: 'n' }
}

/** The collations and operator classes of an index that can be dropped. */
function* comparedBy({ keys }: IndexRow): Iterable<ObjectAddress> {
  for (const { collation } of keys) if (isUser(collation)) yield address(CLASS.collation, collation)
  for (const { opclass } of keys) if (isMember(CLASS.opclass, opclass)) yield address(CLASS.opclass, opclass)
}

/** With those that DROP does not follow: of foreign keys' triggers, on languages, and of built-in extensions' members. */
function* shownDependencies(view: CatalogView, lookup: NamedLookup | undefined): Iterable<Dependency> {
  for (const kind of lookup === undefined ? DEPENDENT_KINDS : [lookup.column as DependentKind])
    for (const row of userRows(view, kind, lookup, kind)) {
      yield* needsOf(view, kind, row as never)
      if (kind === 'relation') yield* keyTriggerDependencies(view, row as RelationRow)
      if (kind === 'relation') yield* redundantDependencies(row as RelationRow)
      if (kind === 'function' && (row as FunctionRow).language === LANGUAGE.plpgsql)
        yield { from: address(CLASS.function, row.oid), to: address(CLASS.language, LANGUAGE.plpgsql), type: 'n' }
      if (kind !== 'extension') continue
      for (const [classOid, object] of membersOf((row as RowOf['extension']).name))
        yield { from: address(oid(classOid), oid(object)), to: address(CLASS.extension, row.oid), type: 'e' }
    }
}

/** Others imply these, but PostgreSQL records them, and tools look for them. */
function* redundantDependencies({ oid: relation, constraints, triggers = [] }: RelationRow): Iterable<Dependency> {
  for (const { oid: object, type, columns } of constraints)
    for (const column of type === 'c' ? columns : [])
      yield { from: address(CLASS.constraint, object), to: address(CLASS.relation, relation, column), type: 'n' }
  for (const { constraint } of triggers)
    if (constraint !== undefined)
      yield { from: address(CLASS.constraint, constraint.oid), to: address(CLASS.relation, relation), type: 'a' }
}

function* keyTriggerDependencies(view: CatalogView, table: RelationRow): Iterable<Dependency> {
  for (const { oid: object, key, parent } of keyTriggersOf(view, table)) {
    const from = address(CLASS.trigger, object)
    yield { from, to: address(CLASS.constraint, key.oid), type: 'i' }
    if (parent !== undefined) yield* partOf(from, address(CLASS.trigger, parent), table.oid)
  }
}

/** No column tells a row's descriptor: a lookup names its kind instead. */
function* dependRows(view: CatalogView, lookup: NamedLookup | undefined): Iterable<RowRecord> {
  for (const { from, to, type } of shownDependencies(view, lookup)) {
    yield {
      classid: from.classOid,
      // The number of a default may be too large for an oid.
      objid: from.object >>> 0,
      objsubid: from.sub,
      refclassid: to.classOid,
      refobjid: to.object,
      refobjsubid: to.sub,
      deptype: type,
    }
  }
}

/** Owners and grantees other than the bootstrap superuser. */
function* sharedRows(view: CatalogView): Iterable<RowRecord> {
  const BOOTSTRAP = 10
  for (const kind of ['relation', 'type', 'function', 'namespace', ...NAMED_KINDS] as const) {
    for (const row of userRows(view, kind, undefined)) {
      // Array and row types, indexes and the like belong to their object.
      if (kind === 'type' && 'isArray' in row && (row.isArray || row.relation !== 0)) continue
      if (kind === 'relation' && 'index' in row) continue
      const base = {
        dbid: view.databaseOid,
        classid: CLASS_OF[kind],
        objid: row.oid,
        objsubid: 0,
        refclassid: CLASS.role,
      }
      if (row.owner !== BOOTSTRAP) yield { ...base, refobjid: row.owner, deptype: 'o' }
      const grantees = new Set((row.acl ?? []).map((item) => Number(item.slice(0, item.indexOf('=')))))
      for (const grantee of grantees)
        if (grantee >= FIRST_USER_OID && grantee !== row.owner) yield { ...base, refobjid: grantee, deptype: 'a' }
      if (kind !== 'relation' || !('columns' in row)) continue
      for (const policy of row.policies ?? [])
        for (const role of policy.roles)
          if (role !== 0) yield { ...base, classid: CLASS.policy, objid: policy.oid, refobjid: role, deptype: 'r' }
      for (const column of grantableColumns(row)) {
        const named = new Set((column.acl ?? []).map((item) => Number(item.slice(0, item.indexOf('=')))))
        for (const grantee of named)
          if (grantee >= FIRST_USER_OID && grantee !== row.owner)
            yield { ...base, objsubid: column.number, refobjid: grantee, deptype: 'a' }
      }
    }
  }
  for (const row of allSystemGrants(view)) {
    const dbid = descriptorKindOf(row) === 'shared-grants' ? 0 : view.databaseOid
    const base = { dbid, classid: CLASS[row.on], objid: row.oid, refclassid: CLASS.role, deptype: 'a' }
    for (const { number, acl } of [{ number: 0, acl: row.acl }, ...(row.columns ?? [])])
      for (const role of new Set(rolesIn(acl)))
        if (role >= FIRST_USER_OID) yield { ...base, objsubid: number, refobjid: role }
  }
  for (const row of view.ownAll('default-acl')) {
    const base = { dbid: view.databaseOid, classid: CLASS.defaultAcl, objid: row.oid, objsubid: 0 }
    if (row.role !== BOOTSTRAP) yield { ...base, refclassid: CLASS.role, refobjid: row.role, deptype: 'o' }
    for (const grantee of new Set(row.acl.map((item) => Number(item.slice(0, item.indexOf('='))))))
      if (grantee >= FIRST_USER_OID && grantee !== row.role)
        yield { ...base, refclassid: CLASS.role, refobjid: grantee, deptype: 'a' }
  }
  for (const row of view.databases()) {
    if (row.owner !== BOOTSTRAP)
      yield {
        dbid: 0,
        classid: CLASS.database,
        objid: row.oid,
        objsubid: 0,
        refclassid: CLASS.role,
        refobjid: row.owner,
        deptype: 'o',
      }
  }
}

export const DEPENDENCY_ROWS: Readonly<Record<string, RowSource>> = { pg_depend: dependRows, pg_shdepend: sharedRows }
