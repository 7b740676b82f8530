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
import { ageOf } from '../../catalog/descriptors/key-triggers.ts'
import { checkOver } from '../../catalog/descriptors/whole-rows.ts'
import { partitionConstraint } from '../../catalog/partitions/partition-constraint.ts'
import { isReferencedPart } from '../../catalog/partitions/partitions.ts'
import type { Expression } from '../../plan/expression.ts'
import { forEachChild, mapChildren, some } from '../../plan/walk.ts'
import { isInNoOverride } from '../../types/datetime/abbreviations.ts'
import { OID } from '../../types/oids.ts'
import { imageOf } from '../../types/record/record.ts'
import type { Value } from '../../types/value.ts'
import { isSameKey } from '../../types/value.ts'
import { type VectorEntry, vectorEntry } from '../../vector/entry.ts'
import type { Compiled, CompileEnv } from '../env.ts'
import { compilePredicate, compileRow, compileValue } from '../expression/compile.ts'
import { type CallSite, callSite } from '../expression/functions.ts'
import type { MutableRow } from '../operator.ts'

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
  /** Not of an index of terms, whose searches check each row: whether the same row may come to give other keys, or to be left out (drifted-entries.ts). */
  readonly drifts: { readonly keys: boolean; readonly predicate: boolean } | undefined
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
  /** `sources`: the columns that it is computed from; undefined where the same values may come to give another result. */
  readonly generated: readonly {
    readonly position: number
    readonly value: Compiled<Value>
    readonly attribute: number
    readonly sources: readonly number[] | undefined
  }[]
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
        : [
            {
              position: i,
              value: compileValue(overRow(column.default, table), env),
              attribute: column.number,
              sources: canBeRedefined(catalog, column.default) ? undefined : attributesIn(column.default, table),
            },
          ],
    ),
    notNull: live.flatMap((column, i) => (column.notNull ? [{ position: i, column }] : [])),
    checks: checks
      .sort((a, b) => (a.name < b.name ? -1 : 1))
      .map((constraint) => ({
        constraint,
        holds: compileValue(overRow(checkOver(env.catalog, table, constraint), table), env),
      })),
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
      : table.constraints
          .filter((constraint) => constraint.type === 'f' && !isReferencedPart(table, constraint))
          .sort((a, b) => ageOf(a) - ageOf(b)),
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
  if (hashKey !== undefined) return isSameKey(hashKey(a), hashKey(b))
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
  const attributes = new Set([
    ...info.keys.flatMap((key) => (key.column > 0 ? key.column : attributesIn(key.expression!, table))),
    ...(info.predicate === undefined ? [] : attributesIn(info.predicate, table)),
  ])
  const drifts = {
    keys: info.keys.some(({ expression }) => expression !== undefined && canBeRedefined(catalog, expression)),
    predicate: info.predicate !== undefined && mayDrift(catalog, info.predicate),
  }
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
    drifts: (drifts.keys || drifts.predicate) && info.valid && terms === undefined ? drifts : undefined,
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

/** By a user's function, type or text search configuration, or by a setting. Any UPDATE brings such a column up to date. */
const canBeRedefined = (catalog: Catalog, e: Expression): boolean =>
  mayDrift(catalog, e) || some(e, ({ type }) => type >= FIRST_USER_OID)

/** PostgreSQL calls some of these immutable, though timezone_abbreviations says what that argument means. */
const ZONE_ARGUMENTS: ReadonlyMap<string | undefined, number> = new Map([
  ['timezone', 0],
  ['date_trunc', 2],
  ['make_timestamptz', 6],
])

/** The same but for types: a condition on an enum's label stays what it is. */
function mayDrift(catalog: Catalog, e: Expression): boolean {
  const hasOwnSearch = [...catalog.ownAll('search-configuration'), ...catalog.ownAll('search-dictionary')].length > 0
  const isOpen = (fn: Oid): boolean =>
    catalog.own('function', fn) !== undefined ||
    catalog.function(fn)?.volatility !== 'i' ||
    catalog.function(fn)?.name === 'quote_ident'
  const readsAbbreviations = (node: Expression): boolean => {
    if (node.kind !== 'call') return false
    const zone = node.args[ZONE_ARGUMENTS.get(catalog.function(node.function)?.name) ?? -1]
    return zone?.type === OID.text && !(zone.kind === 'const' && isInNoOverride(`${zone.value}`))
  }
  return (
    hasOwnSearch ||
    some(
      e,
      (node) => node.kind === 'coerce-io' || ('function' in node && isOpen(node.function)) || readsAbbreviations(node),
    )
  )
}

function attributesIn(e: Expression, table: RelationRow): number[] {
  if (e.kind === 'var') return e.column > 0 ? [e.column] : table.columns.map(({ number }) => number)
  const found: number[] = []
  forEachChild(e, (child) => found.push(...attributesIn(child, table)))
  return found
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

export const constraintOf = (table: RelationRow, index: RelationRow): ConstraintRow | undefined =>
  table.constraints.find((constraint) => constraint.index === index.oid && constraint.type !== 'f')
