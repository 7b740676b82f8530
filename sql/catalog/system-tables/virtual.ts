/**
 * Rows of the system catalogs: PostgreSQL's own from the data files, then one a descriptor. A built-in object that a
 * descriptor replaces (its privileges were changed) keeps its row with the owner and privileges of the descriptor.
 *
 * A lookup by one column reads only what can match: built-in rows through an index on that column (lazy-index.ts);
 * descriptors by their oid or name where the column is one, else also through an index, of one version of the catalog.
 * A table that has been read whole is kept for that version too, and most of the costly ones for the next (kept-rows.ts).
 */

import { type Oid, oid } from '../../../storage/keys/brand.ts'
import { quotesAll } from '../../types/text/quote.ts'
import { ArrayValue, type Value } from '../../types/value.ts'
import { dataTable, decodeRow } from '../builtin/tsv.ts'
import type { DescriptorKind, FunctionRow, RelationRow, VirtualContext, VirtualLookup } from '../catalog.ts'
import { LargeDerived } from '../derived.ts'
import { extensionOf, HOMED_TABLES } from '../extensions/extension-home.ts'
import { allSystemGrants, type SystemGrants } from '../privileges/system-grants.ts'
import type { CatalogView } from '../store/view.ts'
import { keptRows } from './kept-rows.ts'
import { LazyIndex } from './lazy-index.ts'
import { DEPENDENCY_ROWS, DEPENDENT_KINDS } from './virtual-depend.ts'
import { OBJECT_ROWS } from './virtual-objects.ts'
import { attributeRows, RELATION_ROWS } from './virtual-relations.ts'
import { aclValue, isDirect, type RowRecord, type RowSource } from './virtual-source.ts'

export type Row = readonly Value[]

const DESCRIPTOR_ROWS: Readonly<Record<string, RowSource>> = { ...RELATION_ROWS, ...OBJECT_ROWS, ...DEPENDENCY_ROWS }

/** Tables whose rows can be replaced by a descriptor, and the columns that it changes. */
const REPLACED: Readonly<
  Record<string, { readonly kind: DescriptorKind; readonly owner?: string; readonly acl?: string }>
> = {
  pg_type: { kind: 'type', owner: 'typowner', acl: 'typacl' },
  pg_proc: { kind: 'function', owner: 'proowner', acl: 'proacl' },
  pg_namespace: { kind: 'namespace', owner: 'nspowner', acl: 'nspacl' },
  pg_operator: { kind: 'operator', owner: 'oprowner' },
}

/** What ALTER FUNCTION changes of a built-in one. */
const PROMISES = [
  ['provolatile', 'volatility'],
  ['proparallel', 'parallel'],
  ['proleakproof', 'leakproof'],
  ['procost', 'cost'],
  ['prorows', 'rows'],
] as const

/** Those whose rows have only their privileges stored. */
const GRANTED: Readonly<Record<string, readonly [on: SystemGrants['on'], column: string]>> = {
  pg_class: ['relation', 'relacl'],
  pg_language: ['language', 'lanacl'],
  pg_tablespace: ['tablespace', 'spcacl'],
}

/** Tables of which every row is a descriptor: the data file only says what a new store begins with. */
const DESCRIPTORS_ONLY = new Set(['pg_authid', 'pg_auth_members', 'pg_database'])
const PUBLIC = 2200

const decoded = new Map<string, readonly Row[]>()
function builtinRows(name: string): readonly Row[] {
  let rows = decoded.get(name)
  if (rows === undefined) {
    const table = dataTable(name)
    const width = visibleColumns(name)
    rows = table.lines.map((line) => decodeRow(table, line).slice(0, width))
    if (name === 'pg_namespace') rows = rows.filter((row) => row[0] !== PUBLIC)
    decoded.set(name, rows)
  }
  return rows
}

/** Data files may hold columns of their own after the table's. */
const EXTRA_COLUMNS: Readonly<Record<string, number>> = { pg_proc: 1, pg_type: 1 }
const visibleColumns = (name: string): number => dataTable(name).columns.length - (EXTRA_COLUMNS[name] ?? 0)

const indexes = new Map<string, LazyIndex<Row>>()
function builtinLookup(name: string, { column, value }: VirtualLookup): readonly Row[] {
  const key = `${name} ${column}`
  let index = indexes.get(key)
  if (index === undefined) {
    index = indexed([builtinRows(name)], column)
    indexes.set(key, index)
  }
  return index.find(value)
}

export function virtualRows(
  view: CatalogView,
  relation: Oid,
  context: VirtualContext,
  lookup?: VirtualLookup,
): Iterable<Row> {
  const target = view.relation(relation)
  if (target === undefined) return NO_ROWS
  if (target.sequence !== undefined) {
    const { value, called } = context.sequenceState(target)
    // No log of its own runs ahead of it: log_cnt is 0.
    return [[value, 0, called]]
  }
  if (lookup?.value instanceof ArrayValue) return rowsOfAny(view, target, lookup.column, lookup.value)
  if (lookup !== undefined) return rowsOf(view, target, lookup)
  return wholeTables.under(view).get(keptAs(target.name)) ?? keeping(view, target)
}

/** In the order of the values, as from an index. */
function* rowsOfAny(view: CatalogView, table: RelationRow, column: number, { elements }: ArrayValue): Iterable<Row> {
  const values = [...new Set(elements)].filter((value) => value !== null).sort((a, b) => (a < b ? -1 : 1))
  for (const value of values) yield* rowsOf(view, table, { column, value })
}

/** The rows come as they are made: a scan may pause between them, or want no more. */
function* keeping(view: CatalogView, table: RelationRow): Iterable<Row> {
  const [tables, key] = [wholeTables.under(view), keptAs(table.name)]
  const rows: Row[] = []
  for (const row of rowsOf(view, table, undefined)) {
    if (rows.length < KEPT_ROWS_MAX) rows.push(row)
    yield row
  }
  if (rows.length < KEPT_ROWS_MAX && key === keptAs(table.name)) tables.set(key, rows)
}

function* rowsOf(view: CatalogView, target: RelationRow, lookup: VirtualLookup | undefined): Iterable<Row> {
  const { name } = target
  if (!DESCRIPTORS_ONLY.has(name)) yield* ownBuiltinRows(view, name, lookup)
  if (name === 'pg_attribute') return yield* attributesOf(view, lookup)
  const source = DESCRIPTOR_ROWS[name]
  if (source === undefined) return
  const columns = columnNames(target)
  if (lookup === undefined) {
    for (const run of runsOf(view, name, source, columns)) yield* run
    return
  }
  const column = columns[lookup.column - 1]!
  // A table's constraints have 0 for their type, and a domain's for their table.
  if (!isDirect(name, column) || (name === 'pg_constraint' && lookup.value === 0))
    return yield* userLookup(view, name, source, columns, lookup)
  for (const row of madeRows(source(view, { column, value: lookup.value }), columns))
    if (row[lookup.column - 1] === lookup.value) yield row
}

/** The costly tables: whose rows they have, and the lookup that gives those of one descriptor. */
const BY_DESCRIPTOR: Readonly<Record<string, readonly (readonly [kind: DescriptorKind, column: string])[]>> = {
  pg_class: [['relation', 'oid']],
  pg_attrdef: [['relation', 'adrelid']],
  pg_index: [['relation', 'indexrelid']],
  pg_trigger: [['relation', 'tgrelid']],
  pg_constraint: [
    ['relation', 'conrelid'],
    ['type', 'contypid'],
  ],
  pg_type: [['type', 'oid']],
  pg_proc: [['function', 'oid']],
  pg_depend: DEPENDENT_KINDS.map((kind) => [kind, kind]),
}
/** Of more, the rows take too much memory to keep. */
const KEPT_RELATIONS_MAX = 15_000

function* runsOf(
  view: CatalogView,
  name: string,
  source: RowSource,
  columns: readonly string[],
): Iterable<Iterable<Row>> {
  const parts = view.ownCount('relation') > KEPT_RELATIONS_MAX ? undefined : BY_DESCRIPTOR[name]
  if (parts === undefined) yield madeRows(source(view, undefined), columns)
  for (const [kind, column] of parts ?? [])
    yield* keptRows(view, name, kind, (value) => madeRows(source(view, { column, value }), columns))
}

const ATTRELID = 1
function* attributesOf(view: CatalogView, lookup: VirtualLookup | undefined): Iterable<Row> {
  if (lookup === undefined) return yield* attributeRows(view, undefined)
  const byRelation = lookup.column === ATTRELID ? { column: 'attrelid', value: lookup.value } : undefined
  for (const row of attributeRows(view, byRelation)) if (row[lookup.column - 1] === lookup.value) yield row
}

const names = new WeakMap<RelationRow, readonly string[]>()
function columnNames(relation: RelationRow): readonly string[] {
  let made = names.get(relation)
  if (made === undefined) names.set(relation, (made = relation.columns.map((column) => column.name)))
  return made
}

function* madeRows(records: Iterable<RowRecord>, columns: readonly string[]): Iterable<Row> {
  for (const record of records) {
    const row = new Array<Value>(columns.length)
    for (let i = 0; i < columns.length; i++) row[i] = record[columns[i]!] ?? null
    yield row
  }
}

const wholeTables = new LargeDerived<string, readonly Row[]>()
/** Of one table. */
const KEPT_ROWS_MAX = 50_000
/** Rows of descriptors by one column. */
const userIndexes = new LargeDerived<string, LazyIndex<Row>>()
/** Rows hold printed expressions, so sessions with quote_all_identifiers have their own. */
const keptAs = (name: string): string => (quotesAll() ? `"${name}"` : name)

function userLookup(
  view: CatalogView,
  name: string,
  source: RowSource,
  columns: readonly string[],
  { column, value }: VirtualLookup,
): readonly Row[] {
  const kept = userIndexes.under(view)
  const key = `${keptAs(name)} ${column}`
  let index = kept.get(key)
  if (index === undefined)
    kept.set(key, (index = indexed(Array.from(runsOf(view, name, source, columns), listOf), column)))
  return index.find(value)
}
const NO_ROWS: readonly Row[] = []

const listOf = (rows: Iterable<Row>): readonly Row[] => (Array.isArray(rows) ? rows : [...rows])
const indexed = (runs: readonly (readonly Row[])[], column: number) =>
  new LazyIndex(runs, (row) => row[column - 1]!, column)

/** Rows a descriptor makes in a table, about. */
const PER_DESCRIPTOR: Readonly<Record<string, readonly [kind: DescriptorKind, rows: number]>> = {
  pg_class: ['relation', 1],
  pg_attribute: ['relation', 8],
  pg_attrdef: ['relation', 1],
  pg_index: ['relation', 0.5],
  pg_constraint: ['relation', 1],
  pg_sequence: ['relation', 0.2],
  pg_trigger: ['relation', 1],
  pg_depend: ['relation', 4],
  pg_shdepend: ['relation', 0.1],
  pg_statistic: ['statistics', 5],
  pg_type: ['type', 1],
  pg_enum: ['type', 0.2],
  pg_range: ['type', 0.1],
  pg_proc: ['function', 1],
  pg_description: ['comment', 1],
}
const UNKNOWN_ROWS = 10

export function virtualSize(view: CatalogView, relation: Oid): number {
  const row = view.relation(relation)
  if (row === undefined || row.sequence !== undefined) return 1
  const { name } = row
  const [kind, rows] = PER_DESCRIPTOR[name] ?? [undefined, 0]
  const own = kind === undefined ? UNKNOWN_ROWS : view.ownCount(kind) * rows
  return Math.max(1, dataTable(name).lines.length + own)
}

/** Built-in rows as the view sees them: those of an extension in its schema, if it is there. */
function* seenRows(view: CatalogView, name: string, lookup: VirtualLookup | undefined): Iterable<Row> {
  const homed = HOMED_TABLES[name]
  if (homed === undefined) return yield* lookup === undefined ? builtinRows(name) : builtinLookup(name, lookup)
  const [kind, column] = homed
  const homes = view.extensionHomes
  const schema = column === undefined ? -1 : dataTable(name).columns.indexOf(column)
  const bySchema = lookup !== undefined && lookup.column === schema + 1
  for (const row of lookup === undefined || bySchema ? builtinRows(name) : builtinLookup(name, lookup)) {
    const extension = extensionOf(kind, row[0] as number)
    const home = extension && homes.homeOf(extension)
    if (home === null) continue
    const seen = home === undefined || schema < 0 ? row : row.with(schema, home)
    if (!bySchema || seen[schema] === lookup.value) yield seen
  }
}

/** Tables whose built-in rows give way to those of a descriptor with the oid in their first column. */
const SUPERSEDED: Readonly<Record<string, DescriptorKind>> = {
  pg_ts_config: 'search-configuration',
  pg_ts_config_map: 'search-configuration',
  pg_ts_dict: 'search-dictionary',
}

function* ownBuiltinRows(view: CatalogView, name: string, lookup: VirtualLookup | undefined): Iterable<Row> {
  const rows = seenRows(view, name, lookup)
  const replaced = REPLACED[name]
  if (name === 'pg_attribute') return yield* builtinAttributes(view, rows)
  if (GRANTED[name] !== undefined) return yield* granted(view, name, rows)
  if (name === 'pg_description' && view.ownCount('comment') > 0) return yield* uncommented(view, rows)
  const kind = SUPERSEDED[name]
  if (kind !== undefined) return yield* [...rows].filter((row) => view.own(kind, oid(row[0] as number)) === undefined)
  if (replaced === undefined || view.ownCount(replaced.kind) === 0) return yield* rows
  const columns = dataTable(name).columns
  for (const row of rows) {
    const own = view.own(replaced.kind, oid(row[0] as number)) as { owner: Oid; acl?: readonly string[] } | undefined
    if (own === undefined) {
      yield row
      continue
    }
    const copy = [...row]
    if (replaced.owner !== undefined) copy[columns.indexOf(replaced.owner)] = own.owner
    if (replaced.acl !== undefined) copy[columns.indexOf(replaced.acl)] = aclValue(view, own.acl)
    if (replaced.kind === 'function')
      for (const [column, field] of PROMISES) copy[columns.indexOf(column)] = (own as FunctionRow)[field]
    yield copy
  }
}

/** A user's comment on something built in, such as the schema public, takes the place of the one that it had. */
function* uncommented(view: CatalogView, rows: Iterable<Row>): Iterable<Row> {
  for (const row of rows) if (view.ownComment(row[1] as Oid, row[0] as Oid, row[2] as number) === undefined) yield row
}

function* granted(view: CatalogView, name: string, rows: Iterable<Row>): Iterable<Row> {
  const [on, column] = GRANTED[name]!
  const grants = allSystemGrants(view)
  if (grants.length === 0) return yield* rows
  const at = dataTable(name).columns.indexOf(column)
  for (const row of rows) {
    const found = grants.find((each) => each.oid === row[0] && each.on === on)
    yield found === undefined ? row : row.with(at, aclValue(view, found.acl))
  }
}

/** Privileges on the columns of a system table. */
function* builtinAttributes(view: CatalogView, rows: Iterable<Row>): Iterable<Row> {
  if (view.ownCount('system-grants') === 0) return yield* rows
  const columns = dataTable('pg_attribute').columns
  const [number, acl] = [columns.indexOf('attnum'), columns.indexOf('attacl')]
  for (const row of rows) {
    const grants = view.own('system-grants', oid(row[0] as number))?.columns
    yield grants === undefined
      ? row
      : row.with(acl, aclValue(view, grants.find((each) => each.number === row[number])?.acl))
  }
}
