/**
 * Making an index: its columns with their operator classes, collations and order; its place in the table's list; its
 * entries for the rows that are there. Constraints (PRIMARY KEY, UNIQUE) and CREATE INDEX meet here.
 */

import type { IndexElem, Node } from '@pgsql/types'
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import { holdsTerms, termClass } from '../../access/methods/methods.ts'
import {
  bindTableCondition,
  bindTableExpression,
  columnName,
  errorAt,
  findCollation,
  namesOf,
  settle,
  typeName,
} from '../../binder/binder.ts'
import { type IndexMethod, METHOD_PROPERTIES } from '../../catalog/builtin/index-methods.ts'
import type { Catalog, ColumnRow, IndexKey, IndexRow, RelationRow } from '../../catalog/catalog.ts'
import { collatorOf, foldedType, hasByteEquality } from '../../catalog/types/collations.ts'
import { CONFLICT, collationOf } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import { notSupported, sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import { binder, current, type Ddl, isUpgraded, requireUpgraded, schemaNamed, update, warning } from '../context.ts'
import { indexColumnNames } from '../names.ts'
import { requireUsageIn } from '../privileges/type-usage.ts'
import { classOptions } from '../tables/options.ts'
import { isImmutable, readsSettings } from '../volatility.ts'
import { checkVectorKeys, isVectorMethod } from './index-vector.ts'

/** What no order of rows comes from cannot be clustered by. Throws 0A000. */
export function checkClusterable({ name, index }: RelationRow): void {
  if (index!.method !== 'btree' && index!.method !== 'gist')
    throw sqlError('0A000', `cannot cluster on index "${name}" because access method does not support clustering`)
  if (index!.predicate !== undefined) throw sqlError('0A000', `cannot cluster on partial index "${name}"`)
}

export interface KeySpec extends IndexKey {
  /** For the index's name and its own columns; undefined: 'expr'. */
  readonly name: string | undefined
}

export interface IndexSpec {
  readonly name: string
  readonly method: IndexMethod
  readonly keys: readonly KeySpec[]
  readonly include: readonly number[]
  readonly unique: boolean
  readonly nullsNotDistinct: boolean
  readonly primary: boolean
  readonly predicate: Expression | undefined
  readonly clustered: boolean
  readonly immediate: boolean
  readonly options: readonly string[] | undefined
  /** false: only maintained, until it has been filled. Absent: true. */
  readonly valid?: boolean
}

export function findColumn(table: RelationRow, name: string): ColumnRow | undefined {
  return table.columns.find((column) => !column.dropped && column.name === name)
}

const SYSTEM_COLUMNS = new Set(['tableoid', 'cmax', 'xmax', 'cmin', 'xmin', 'ctid'])

export function keyOfColumn(ddl: Ddl, column: ColumnRow, method: IndexMethod = 'btree'): KeySpec {
  return {
    name: column.name,
    column: column.number,
    type: column.type,
    typmod: column.typmod,
    opclass: defaultOpclass(ddl, column.type, method),
    collation: column.collation,
    descending: false,
    nullsFirst: false,
  }
}

/** Throws 42704. */
export function defaultOpclass(ddl: Ddl, type: Oid, method: IndexMethod): Oid {
  const found = ddl.editor.defaultOpclass(method, type)
  if (found === undefined) {
    throw sqlError(
      '42704',
      `data type ${typeName(binder(ddl), type)} has no default operator class for access method "${method}"`,
      {
        hint: 'You must specify an operator class for the index or define a default operator class for the data type.',
      },
    )
  }
  return found.oid
}

/** One column or expression of CREATE INDEX. */
export function keyOfElement(ddl: Ddl, table: RelationRow, element: IndexElem, method: IndexMethod): KeySpec {
  const b = binder(ddl)
  let key: Pick<KeySpec, 'name' | 'column' | 'expression' | 'type' | 'typmod' | 'collation'>
  if (element.name !== undefined && element.name !== '') {
    const column = findColumn(table, element.name)
    if (column === undefined) {
      if (SYSTEM_COLUMNS.has(element.name)) throw sqlError('0A000', 'index creation on system columns is not supported')
      throw sqlError('42703', `column "${element.name}" does not exist`)
    }
    key = {
      name: column.name,
      column: column.number,
      type: column.type,
      typmod: column.typmod,
      collation: column.collation,
    }
  } else {
    const written = settle(b, bindTableExpression(b, table, element.expr!, 'index expression'))
    requireUsageIn(ddl, written)
    const e = withoutCollate(written)
    const name = columnName(element.expr!)
    const bare = e.kind === 'var' && e.column > 0 ? table.columns[e.column - 1] : undefined
    const collated = written.collation ?? oid(0)
    if (bare !== undefined)
      key = {
        name: bare.name,
        column: bare.number,
        type: bare.type,
        typmod: bare.typmod,
        collation: e === written ? bare.collation : collated,
      }
    else {
      requireImmutable(ddl, e, 'expression')
      key = {
        name: name === '?column?' ? undefined : name,
        column: 0,
        expression: e,
        type: e.type,
        typmod: e.typmod,
        collation: collationOf(written) ?? ddl.editor.typeRow(e.type)?.collation ?? oid(0),
      }
    }
  }
  let { collation } = key
  if (element.collation !== undefined && element.collation.length > 0) {
    if ((ddl.editor.typeRow(key.type)?.collation ?? 0) === 0)
      throw sqlError('42804', `collations are not supported by type ${typeName(b, key.type)}`)
    collation = findCollation(b, namesOf(element.collation))
  } else if (key.expression !== undefined && collationOf(key.expression) === CONFLICT)
    throw sqlError('42P22', 'could not determine which collation to use for index expression', {
      hint: 'Use the COLLATE clause to set the collation explicitly.',
    })
  const descending = element.ordering === 'SORTBY_DESC'
  if (method !== 'btree' && element.ordering !== undefined && element.ordering !== 'SORTBY_DEFAULT')
    throw sqlError('0A000', `access method "${method}" does not support ASC/DESC options`)
  if (method !== 'btree' && element.nulls_ordering !== undefined && element.nulls_ordering !== 'SORTBY_NULLS_DEFAULT')
    throw sqlError('0A000', `access method "${method}" does not support NULLS FIRST/LAST options`)
  const nullsFirst =
    element.nulls_ordering === 'SORTBY_NULLS_FIRST' || (element.nulls_ordering !== 'SORTBY_NULLS_LAST' && descending)
  const opclass = opclassOf(ddl, key.type, element.opclass, method)
  const options = classOptions(ddl, opclass, element.opclassopts)
  return { ...key, collation, opclass, descending, nullsFirst, ...(options === undefined ? {} : { options }) }
}

/** (k COLLATE "C") is the column k with a collation of the index's own. */
function withoutCollate(e: Expression): Expression {
  const isCollate = e.kind === 'relabel' && e.collation !== undefined && e.type === e.arg.type
  return isCollate && e.display === 'implicit' ? withoutCollate(e.arg) : e
}

function opclassOf(ddl: Ddl, type: Oid, names: readonly Node[] | undefined, method: IndexMethod): Oid {
  if (names === undefined || names.length === 0) return defaultOpclass(ddl, type, method)
  const parts = namesOf(names)
  const namespace = parts.length > 1 ? schemaNamed(ddl, parts.at(-2)!) : undefined
  const found = ddl.editor.opclassByName(method, namespace, parts.at(-1)!)
  if (found === undefined)
    throw sqlError('42704', `operator class "${parts.join('.')}" does not exist for access method "${method}"`)
  if (!ddl.editor.binaryCoercible(type, found.inputType)) {
    throw sqlError(
      '42804',
      `operator class "${parts.join('.')}" does not accept data type ${typeName(binder(ddl), type)}`,
    )
  }
  return found.oid
}

export function bindPredicate(ddl: Ddl, table: RelationRow, node: Node): Expression {
  const predicate = bindTableCondition(binder(ddl), table, node, 'index predicate', 'WHERE')
  requireUsageIn(ddl, predicate)
  requireImmutable(ddl, predicate, 'predicate')
  return predicate
}

export function includeColumns(
  ddl: Ddl,
  table: RelationRow,
  nodes: readonly Node[] | undefined,
  named: (node: Node) => string | undefined,
): number[] {
  return (nodes ?? []).map((node) => {
    const name = named(node)
    if (name === undefined) throw errorAt(binder(ddl), '0A000', 'expressions are not supported in included columns')
    const column = findColumn(table, name)
    if (column === undefined)
      throw sqlError('42703', `column "${name}" ${'IndexElem' in node ? '' : 'named in key '}does not exist`)
    return column.number
  })
}

/** Two equal rows must meet in one partition. Throws 0A000. */
function checkPartitionKey(
  catalog: Catalog,
  { name, partitioning, columns }: RelationRow,
  { primary, keys }: IndexSpec,
): void {
  const word = primary ? 'PRIMARY KEY' : 'UNIQUE'
  for (const key of partitioning!.keys) {
    if (key.expression !== undefined)
      throw sqlError('0A000', `unsupported ${word} constraint with partition key definition`, {
        detail: `${word} constraints cannot be used when partition keys include expressions.`,
      })
    const meets = (each: IndexKey) =>
      each.collation === key.collation || hasByteEquality(catalog, each.collation || undefined)
    const meeting = keys.filter((each) => each.column === key.column && meets(each))
    // Hash partitions go by bytes (catalog/partitions/partition-hash.ts).
    const isLoose = (each: IndexKey) => !hasByteEquality(catalog, each.collation || undefined)
    if (partitioning!.strategy === 'hash' && meeting.length > 0 && meeting.every(isLoose))
      throw notSupported(
        `a ${word} constraint on a hash partition key with the nondeterministic collation "${catalog.collation(key.collation)!.name}"`,
      )
    if (meeting.length > 0) continue
    throw sqlError('0A000', 'unique constraint on partitioned table must include all partitioning columns', {
      detail: `${word} constraint on table "${name}" lacks column "${columns[key.column - 1]!.name}" which is part of the partition key.`,
    })
  }
}

/** Of transactions whose commit will write the tables that they have added indexes to. */
const committing = new WeakSet<Ddl['editor']>()

/** Puts the index and adds it to its table; no entries are made. */
export function putIndex(ddl: Ddl, tableOid: Oid, spec: IndexSpec): RelationRow {
  const table = current(ddl, tableOid)
  if (spec.keys.length + spec.include.length > 32)
    throw sqlError('54011', 'cannot use more than 32 columns in an index')
  if (spec.method !== 'btree') {
    const refuse = (what: string) => sqlError('0A000', `access method "${spec.method}" does not support ${what}`)
    if (spec.unique) throw refuse('unique indexes')
    const can = METHOD_PROPERTIES[spec.method]
    if (spec.include.length > 0 && !can.can_include) throw refuse('included columns')
    // Vector indexes have their own words for it.
    if (spec.keys.length > 1 && !can.can_multi_col && !isVectorMethod(spec.method)) throw refuse('multicolumn indexes')
    for (const key of holdsTerms(spec.method) ? spec.keys : [])
      if (termClass(ddl.editor, spec.method, key) === undefined)
        throw notSupported(`operator class "${ddl.editor.opclass(key.opclass)!.name}" of ${spec.method} indexes`)
    if (isVectorMethod(spec.method)) checkVectorKeys(ddl, spec, spec.method)
  }
  if (spec.unique && table.partitioning !== undefined) checkPartitionKey(ddl.editor, table, spec)
  const names = indexColumnNames([
    ...spec.keys.map((key) => key.name),
    ...spec.include.map((number) => table.columns[number - 1]!.name),
  ])
  const columns: ColumnRow[] = names.map((name, i) => {
    const key = spec.keys[i]
    const included = key === undefined ? table.columns[spec.include[i - spec.keys.length]! - 1]! : undefined
    return {
      number: i + 1,
      name,
      type: key?.type ?? included!.type,
      typmod: key?.typmod ?? included!.typmod,
      collation: key?.collation ?? included!.collation,
      notNull: false,
      dropped: false,
    }
  })
  const keys = spec.keys.map(({ name: _, ...key }) => withNewestFolding(ddl, withFolding(ddl, key, spec.method)))
  const clustered = spec.clustered && mayCluster(keys)
  const index: IndexRow = {
    table: tableOid,
    method: spec.method,
    keys,
    include: spec.include,
    unique: spec.unique,
    nullsNotDistinct: spec.nullsNotDistinct,
    primary: spec.primary,
    ...(spec.predicate === undefined ? {} : { predicate: spec.predicate }),
    valid: spec.valid ?? true,
    clustered,
    immediate: spec.immediate,
  }
  const row: RelationRow = {
    oid: ddl.editor.nextOid(),
    name: spec.name,
    namespace: table.namespace,
    owner: table.owner,
    kind: 'i',
    persistence: table.persistence,
    rowType: oid(0),
    storageId: clustered ? 0 : ddl.editor.nextStorageId(),
    columns,
    constraints: [],
    indexes: [],
    index,
    ...(spec.options === undefined || spec.options.length === 0 ? {} : { options: spec.options }),
    ...(table.session === undefined ? {} : { session: table.session }),
  }
  update(ddl, row)
  const { editor, session } = ddl
  editor.addIndex(tableOid, row.oid)
  if (!committing.has(editor)) {
    committing.add(editor)
    session.hooks.beforeCommit.push(() => editor.writeAddedIndexes((lock) => session.waits.interruptible(lock, 'Lock')))
  }
  return row
}

/** The key, folded if its collation is nondeterministic. Throws 0A000 where entries cannot say what that calls equal. */
export function withFolding(ddl: Ddl, { folded: _, ...key }: IndexKey, method: IndexMethod): IndexKey {
  const { editor } = ddl
  if (key.collation === 0 || hasByteEquality(editor, key.collation)) return key
  const opclass = editor.opclass(key.opclass)!.name
  if (opclass.endsWith('_pattern_ops'))
    throw sqlError('0A000', `nondeterministic collations are not supported for operator class "${opclass}"`)
  if (opclass.endsWith('_trgm_ops')) {
    requireUpgraded(ddl, 'trigram indexes by nondeterministic collations', 'loose-indexes')
    return key
  }
  const by = `by the nondeterministic collation "${editor.collation(key.collation)!.name}"`
  if (method !== 'btree' && method !== 'hash') throw notSupported(`a ${method} index ${by}`)
  const text = foldedType(editor, key.type)
  if (!FOLDED.has(text)) throw notSupported(`an index of type ${typeName(binder(ddl), key.type)} ${by}`)
  if (collatorOf(editor, key.collation)?.canFold === false)
    throw notSupported(`an index ${by}`, { detail: 'Indexes do not know which strings are equal in its locale.' })
  requireUpgraded(ddl, 'indexes by nondeterministic collations')
  if (text !== editor.baseType(key.type))
    requireUpgraded(ddl, 'indexes of arrays by nondeterministic collations', 'loose-indexes')
  return { ...key, folded: true }
}
const FOLDED: ReadonlySet<Oid> = new Set([OID.text, OID.varchar, OID.bpchar])

/** Only for a key whose entries are all about to be written. */
export const withNewestFolding = (ddl: Ddl, { foldVersion: _, ...key }: IndexKey): IndexKey =>
  key.folded === true && isUpgraded(ddl, 'second-folding') ? { ...key, foldVersion: 2 } : key

/** The index as REINDEX builds it. Other rewrites keep its spellings, so as not to fail at duplicates that these have let in. */
export const asReindexed = (ddl: Ddl, row: RelationRow): RelationRow => ({
  ...row,
  index: { ...row.index!, keys: row.index!.keys.map((key) => withNewestFolding(ddl, key)) },
})

/** Rows never lie under folded keys: what ICU has a say in stays where REINDEX can write it anew. */
export const mayCluster = (keys: readonly IndexKey[]): boolean => keys.every((key) => key.folded !== true)

function requireImmutable(ddl: Ddl, e: Expression, part: 'expression' | 'predicate'): void {
  if (!isImmutable(ddl, e)) throw sqlError('42P17', `functions in index ${part} must be marked IMMUTABLE`)
  if (readsSettings(ddl, e))
    warning(ddl, '42P17', `index ${part} is right only while all sessions have the same TimeZone and DateStyle`)
}
