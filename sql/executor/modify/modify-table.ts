/**
 * What a table asks of those who change its rows: where they lie, what must hold, which entries follow them. Made once a
 * descriptor and catalog version; one execution binds it (modify-rows.ts).
 *
 * Rows here are rows of values of the table's live columns, in attribute order; expressions that the catalog keeps over
 * vars of relation 0 become expressions over such a row.
 */

import type { Key, Oid } from '../../../storage/keys/brand.ts'
import { invariant } from '../../../storage/keys/invariant.ts'
import { clusteredIndex, entryPrefix, type KeySpace, keyColumn, leftOutPrefix, rowPrefix } from '../../access/keys.ts'
import { holdsTerms, termClass } from '../../access/methods/methods.ts'
import type { TermClass } from '../../access/methods/terms.ts'
import {
  layoutOf,
  type RowLayout,
  type RowReader,
  type RowWriter,
  rowWriter,
  wholeRowReader,
} from '../../access/row.ts'
import { Stamps } from '../../access/stamp.ts'
import { isVectorIndex, vectorIndexSpec } from '../../access/vector-spec.ts'
import { FIRST_USER_OID } from '../../catalog/builtin/bootstrap.ts'
import type { Catalog, ColumnRow, ConstraintRow, IndexRow, RelationRow } from '../../catalog/catalog.ts'
import { Derived } from '../../catalog/derived.ts'
import type { CatalogCallContext } from '../../catalog/functions/call-context.ts'
import { SYSTEM_PATH } from '../../catalog/names.ts'
import { partitionConstraint } from '../../catalog/partitions/partition-constraint.ts'
import { isReferencedPart } from '../../catalog/partitions/partitions.ts'
import { indexText } from '../../catalog/print/deparse.ts'
import { allows, columnAllows, hasPolicies, securable } from '../../catalog/privileges/privileges.ts'
import type { Expression } from '../../plan/expression.ts'
import { forEachChild, mapChildren } from '../../plan/walk.ts'
import { type ErrorFields, type SqlError, sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import { imageOf } from '../../types/record/record.ts'
import type { TypeContext } from '../../types/type.ts'
import type { Row, Value } from '../../types/value.ts'
import { type VectorEntry, vectorEntry } from '../../vector/entry.ts'
import type { Compiled, CompileEnv } from '../env.ts'
import { compilePredicate, compileRow, compileValue } from '../expression/compile.ts'
import { type CallSite, callSite } from '../expression/functions.ts'
import type { Execution, MutableRow } from '../operator.ts'

export interface IndexWriter {
  readonly relation: RelationRow
  readonly info: IndexRow
  readonly space: KeySpace
  /** Where the key columns stand in the row `source` gives. */
  readonly positions: readonly number[]
  /** Expression indexes: the key's values. undefined: the row itself. */
  readonly source: Compiled<MutableRow> | undefined
  readonly predicate: Compiled<boolean> | undefined
  /** Attribute numbers whose change may change the entry. */
  readonly attributes: ReadonlySet<number>
  /** Equal keys meet in one entry. */
  readonly meets: boolean
  /** Unique, but checked at the end of the statement or transaction. */
  readonly late: boolean
  /** A vector index: the last key column is the entry's value, the others are in its key. undefined for an ordered index. */
  readonly vector: VectorEntry | undefined
  /** An index of terms: what each of its columns gives. undefined for others, whose rows have one entry each. */
  readonly terms: readonly TermClass[] | undefined
  /** Of a vector index: what the keys of rows begin with that it leaves out. */
  readonly leftOut: Key
  /** An exclusion constraint's: the operator of each key, and what it means to the index. */
  readonly exclusion: readonly { readonly site: CallSite; readonly strategy: number }[] | undefined
}

export interface TableWriter {
  readonly table: RelationRow
  readonly env: CompileEnv
  readonly layout: RowLayout
  readonly live: readonly ColumnRow[]
  /** By attribute number: its place among the live columns, or -1. */
  readonly position: readonly number[]
  readonly prefix: Key
  readonly read: RowReader
  readonly write: RowWriter
  readonly stamps: Stamps
  /** The clustered primary key. */
  readonly primary:
    | {
        readonly relation: RelationRow
        readonly space: KeySpace
        readonly positions: readonly number[]
        readonly attributes: ReadonlySet<number>
      }
    | undefined
  readonly indexes: readonly IndexWriter[]
  readonly generated: readonly { readonly position: number; readonly value: Compiled<Value> }[]
  readonly notNull: readonly { readonly position: number; readonly column: ColumnRow }[]
  readonly checks: readonly { readonly constraint: ConstraintRow; readonly holds: Compiled<Value> }[]
  /** What a partition's bound asks of its rows. */
  readonly bound: Compiled<Value> | undefined
  /** Columns of unique indexes that foreign keys may point at: changing one takes the stronger row lock. */
  readonly keyAttributes: ReadonlySet<number>
  /** Attribute numbers of the columns that may hold labels of enums. */
  readonly ofUsersTypes: readonly number[]
  /** Constraints of type f; none while the table's triggers are disabled. */
  readonly foreignKeys: readonly ConstraintRow[]
  /** Foreign keys that point here; those of a partitioned table's partitions are all one. */
  readonly referencing: readonly { readonly table: RelationRow; readonly constraint: ConstraintRow }[]
}

const writers = new Derived<RelationRow, TableWriter>()

export function tableWriter(table: RelationRow, env: CompileEnv): TableWriter {
  const known = writers.under(env.catalog)
  let writer = known.get(table)
  if (writer === undefined)
    known.set(table, (writer = makeWriter(table, env.mode === 'often' ? env : { ...env, mode: 'often' })))
  return writer
}

function makeWriter(table: RelationRow, env: CompileEnv): TableWriter {
  const { catalog } = env
  const layout = layoutOf(table, catalog)
  const live = table.columns.filter((column) => !column.dropped)
  const position = positionsOf(table)
  const primary = clusteredIndex(catalog, table)
  const indexes = table.indexes.map((oid) => {
    const relation = catalog.relation(oid)
    invariant(relation?.index !== undefined, `index ${oid}`)
    return relation
  })
  const checks = table.constraints.filter((constraint) => constraint.type === 'c' && constraint.check !== undefined)
  return {
    table,
    env,
    layout,
    live,
    position,
    prefix: rowPrefix(catalog.databaseOid, table),
    read: wholeRowReader(layout),
    write: rowWriter(layout),
    stamps: new Stamps(table, env.catalog),
    primary: primary && {
      relation: primary,
      space: {
        prefix: rowPrefix(catalog.databaseOid, table),
        columns: primary.index!.keys.map((key) => keyColumn(key, catalog)),
      },
      positions: primary.index!.keys.map((key) => position[key.column]!),
      attributes: new Set(primary.index!.keys.map((key) => key.column)),
    },
    indexes: indexes.filter((index) => index.oid !== primary?.oid).map((index) => indexWriter(table, index, env)),
    generated: live.flatMap((column, i) =>
      column.generated === undefined || column.default === undefined
        ? []
        : [{ position: i, value: compileValue(overRow(column.default, table), env) }],
    ),
    notNull: live.flatMap((column, i) => (column.notNull ? [{ position: i, column }] : [])),
    checks: checks
      .sort((a, b) => (a.name < b.name ? -1 : 1))
      .map((constraint) => ({ constraint, holds: compileValue(overRow(constraint.check!, table), env) })),
    bound: boundOf(table, env),
    keyAttributes: new Set(
      indexes.flatMap(({ index }) =>
        index!.unique && index!.predicate === undefined && index!.keys.every((key) => key.column > 0)
          ? index!.keys.map((key) => key.column)
          : [],
      ),
    ),
    ofUsersTypes: live.flatMap(({ number, type }) => (catalog.baseType(type) >= FIRST_USER_OID ? [number] : [])),
    foreignKeys: table.foreignKeysOff
      ? []
      : table.constraints.filter((constraint) => constraint.type === 'f' && !isReferencedPart(table, constraint)),
    referencing: table.foreignKeysOff
      ? []
      : catalog
          .referencing(table.oid)
          .filter(
            ({ table: other, constraint }) => constraint.parent === undefined || isReferencedPart(other, constraint),
          ),
  }
}

function boundOf(table: RelationRow, env: CompileEnv): Compiled<Value> | undefined {
  const constraint = partitionConstraint(env.catalog, table)
  return constraint && compileValue(overRow(constraint, table), env)
}

/** Whether two values of a column are one to its indexes. */
export function sameValue({ layout }: TableWriter, attribute: number, a: Value, b: Value): boolean {
  if (a === b || Object.is(a, b)) return true
  if (a === null || b === null) return false
  const { hashKey, compare } = layout.slots[attribute - 1]!.type!
  if (hashKey !== undefined) return hashKey(a) === hashKey(b)
  return compare !== undefined && compare(a, b) === 0
}

/** Whether they are stored alike too, as 1.5 and 1.50 are not. A key that is spelled anew has changed: its children follow it. */
export function sameImage({ layout }: TableWriter, attribute: number, a: Value, b: Value): boolean {
  if (Object.is(a, b)) return true
  if (a === null || b === null) return false
  const type = layout.slots[attribute - 1]!.type!
  if (type.storage.kind === 'bytes') return imageOf(a, type).equals(imageOf(b, type))
  // A large integer may be held as a number or as a bigint.
  return typeof a !== typeof b && type.compare?.(a, b) === 0
}

/** By attribute number: the column's place among the live ones, or -1. */
export function positionsOf(table: RelationRow): number[] {
  const position = [-1]
  let next = 0
  for (const column of table.columns) position.push(column.dropped ? -1 : next++)
  return position
}

export function indexWriter(table: RelationRow, relation: RelationRow, env: CompileEnv): IndexWriter {
  const info = relation.index!
  const { catalog } = env
  const position = positionsOf(table)
  const vector = isVectorIndex(relation)
  const terms = holdsTerms(info.method)
    ? info.keys.map((key) => {
        const found = termClass(catalog, info.method, key)
        invariant(found !== undefined, `index ${relation.name} holds terms`)
        return found
      })
    : undefined
  const withExpressions = info.keys.some((key) => key.column === 0)
  const attributes = new Set<number>()
  const collect = (e: Expression): void => {
    if (e.kind === 'var') {
      if (e.column > 0) attributes.add(e.column)
      else for (const column of table.columns) attributes.add(column.number)
    }
    forEachChild(e, collect)
  }
  for (const key of info.keys) {
    if (key.column > 0) attributes.add(key.column)
    else collect(key.expression!)
  }
  if (info.predicate !== undefined) collect(info.predicate)
  return {
    relation,
    info,
    space: {
      prefix: entryPrefix(catalog.databaseOid, relation),
      columns:
        terms !== undefined ? [] : (vector ? info.keys.slice(0, -1) : info.keys).map((key) => keyColumn(key, catalog)),
    },
    positions: info.keys.map((key, i) => (withExpressions ? i : position[key.column]!)),
    source: withExpressions
      ? compileRow(
          info.keys.map(
            (key): Expression =>
              key.column === 0
                ? overRow(key.expression!, table)
                : { kind: 'column', index: position[key.column]!, type: key.type, typmod: key.typmod },
          ),
          env,
        )
      : undefined,
    predicate: info.predicate && compilePredicate(overRow(info.predicate, table), env),
    attributes,
    meets: info.unique && info.immediate,
    late: info.unique && !info.immediate,
    vector: vector ? vectorEntry(vectorIndexSpec(catalog, table, relation)) : undefined,
    terms,
    leftOut: leftOutPrefix(catalog.databaseOid, relation),
    exclusion: constraintOf(table, relation)?.exclusion?.map((operator, i) =>
      exclusionOperator(catalog, info, operator, i),
    ),
  }
}

function exclusionOperator(catalog: Catalog, { keys }: IndexRow, operator: Oid, at: number) {
  const { type: declared, typmod, collation, opclass } = keys[at]!
  const type = catalog.baseType(declared)
  const value = (index: number): Expression => ({
    kind: 'column',
    index,
    type,
    typmod,
    ...(collation === 0 ? {} : { collation }),
  })
  const strategy = catalog.familyStrategy(catalog.opclass(opclass)!.family, operator)
  invariant(strategy !== undefined, `operator ${operator} is of its index's family`)
  return { strategy, site: callSite(catalog, catalog.operator(operator)!.function, [value(0), value(1)], OID.bool) }
}

/** An expression the catalog keeps over vars of relation 0, as one over rows of live columns. */
export function overRow(e: Expression, table: RelationRow): Expression {
  const position = positionsOf(table)
  const lower = (node: Expression): Expression => {
    if (node.kind !== 'var') return mapChildren(node, lower)
    if (node.column === 0) {
      const live = table.columns.filter((column) => !column.dropped)
      const fields = live.map(
        (column, index): Expression => ({ kind: 'column', index, type: column.type, typmod: column.typmod }),
      )
      return { kind: 'row', fields, names: live.map((column) => column.name), type: node.type, typmod: -1 }
    }
    if (node.column < 0) return { kind: 'const', value: table.oid, type: OID.oid, typmod: -1 }
    return {
      kind: 'column',
      index: position[node.column]!,
      type: node.type,
      typmod: node.typmod,
      ...(node.collation === undefined ? {} : { collation: node.collation }),
    }
  }
  return lower(e)
}

// ---- violations, in PostgreSQL's words

export const tableFields = (catalog: Catalog, table: RelationRow): ErrorFields => ({
  schema: catalog.namespace(table.namespace)?.name,
  table: table.name,
})

export function notNullViolation(
  catalog: Catalog,
  table: RelationRow,
  column: ColumnRow,
  row: Row,
  context: TypeContext,
): SqlError {
  return sqlError(
    '23502',
    `null value in column "${column.name}" of relation "${table.name}" violates not-null constraint`,
    {
      detail: failingRow(catalog, table, row, context),
      ...tableFields(catalog, table),
      column: column.name,
    },
  )
}

export function checkViolation(
  catalog: Catalog,
  table: RelationRow,
  constraint: ConstraintRow,
  row: Row,
  context: TypeContext,
): SqlError {
  return sqlError('23514', `new row for relation "${table.name}" violates check constraint "${constraint.name}"`, {
    detail: failingRow(catalog, table, row, context),
    ...tableFields(catalog, table),
    constraint: constraint.name,
  })
}

export function boundViolation(catalog: Catalog, table: RelationRow, row: Row, context: TypeContext): SqlError {
  return sqlError('23514', `new row for relation "${table.name}" violates partition constraint`, {
    detail: failingRow(catalog, table, row, context),
    ...tableFields(catalog, table),
  })
}

/** A view's WITH CHECK OPTION is not kept. */
export function viewViolation(
  catalog: Catalog,
  view: string,
  table: RelationRow,
  row: Row,
  context: TypeContext,
): SqlError {
  return sqlError('44000', `new row violates check option for view "${view}"`, {
    detail: failingRow(catalog, table, row, context),
  })
}

/** PostgreSQL's limit on each value in a failing row's description. */
const FIELD_BYTES_MAX = 64

/** Not for who may not see every row: the values may be another's. */
function failingRow(catalog: Catalog, table: RelationRow, row: Row, context: TypeContext): string | undefined {
  const role = roleOf(context)
  if (role !== undefined && hasPolicies(catalog, table, role)) return undefined
  const live = table.columns.filter((column) => !column.dropped)
  const values = live.map((column, i) => clippedValue(row[i]!, column.type, context))
  return `Failing row contains (${values.join(', ')}).`
}

export function clippedValue(value: Value, type: Oid, context: TypeContext): string {
  if (value === null) return 'null'
  const text = context.type(type).output(value, context)
  return Buffer.byteLength(text) <= FIELD_BYTES_MAX ? text : `${clipped(text)}...`
}

/** As many whole characters as fit. */
function clipped(text: string): string {
  let bytes = 0
  let end = 0
  for (const character of text) {
    bytes += Buffer.byteLength(character)
    if (bytes > FIELD_BYTES_MAX) break
    end += character.length
  }
  return text.slice(0, end)
}

/** The constraint that an index belongs to has the index's name in messages. */
export function uniqueViolation(
  catalog: Catalog,
  table: RelationRow,
  index: RelationRow,
  key: Row,
  context: TypeContext,
): SqlError {
  return sqlError('23505', `duplicate key value violates unique constraint "${index.name}"`, {
    detail: keyDetail(catalog, index, key, context, 'already exists'),
    ...tableFields(catalog, table),
    constraint: index.name,
  })
}

/** Whoever runs the statement; undefined where rows are written without a session. */
const roleOf = (context: TypeContext): Oid | undefined => (context as Partial<CatalogCallContext>).userOid

/** 'Key (a)=(1) already exists.'; undefined for who may not see the key in every row. */
export function keyDetail(
  catalog: Catalog,
  index: RelationRow,
  key: Row,
  context: TypeContext,
  what: string,
): string | undefined {
  const table = catalog.relation(index.index!.table)!
  const role = roleOf(context)
  if (role !== undefined && !seesKeys(catalog, role, table, index.index!.keys)) return undefined
  return `Key ${keyDescription(catalog, index, key, context)} ${what}.`
}

/** 'Key (a)=(1) conflicts with existing key (a)=(1).'; undefined for who may not see the key in every row. */
export function exclusionDetail(
  { catalog, context }: Pick<Execution, 'catalog' | 'context'>,
  index: RelationRow,
  key: Row,
  other: Row,
  building: boolean,
): string | undefined {
  const theirs = keyDescription(catalog, index, other, context)
  return keyDetail(catalog, index, key, context, `conflicts with ${building ? '' : 'existing '}key ${theirs}`)
}

function seesKeys(catalog: Catalog, role: Oid, table: RelationRow, keys: IndexRow['keys']): boolean {
  if (hasPolicies(catalog, table, role)) return false
  const object = securable(catalog, 'relation', table.oid)!
  return keys.every(({ column }) =>
    column === 0
      ? allows(catalog, role, object, 'r')
      : columnAllows(catalog, role, object, table.columns[column - 1]!, 'r'),
  )
}

/** '(a, lower(b))=(1, x)' */
function keyDescription(catalog: Catalog, index: RelationRow, key: Row, context: TypeContext): string {
  const scope = { catalog, searchPath: context.searchPath ?? SYSTEM_PATH }
  const { keys } = index.index!
  const names = keys.map((_, i) => indexText(scope, index, i + 1, true))
  const values = keys.map(({ type }, i) => (key[i] === null ? 'null' : context.type(type).output(key[i]!, context)))
  return `(${names.join(', ')})=(${values.join(', ')})`
}

export const constraintOf = (table: RelationRow, index: RelationRow): ConstraintRow | undefined =>
  table.constraints.find((constraint) => constraint.index === index.oid && constraint.type !== 'f')
