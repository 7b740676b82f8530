/**
 * CREATE STATISTICS and kin: kept, shown and dumped as PostgreSQL's. Plans do without them: rows are counted, not derived
 * from how columns go together.
 */
import type { AlterStatsStmt, CreateStatsStmt, Node } from '@pgsql/types'
import type { Oid } from '../../storage/keys/brand.ts'
import { bindTableExpression, typeName } from '../binder/binder.ts'
import type { RelationRow, StatisticsObjectRow } from '../catalog/catalog.ts'
import { columnsIn } from '../catalog/partitions/partitions.ts'
import type { Expression } from '../plan/expression.ts'
import { sameExpression } from '../plan/walk.ts'
import { sqlError } from '../types/error.ts'
import {
  binder,
  creationNamespace,
  current,
  type Ddl,
  defineDdl,
  itemsOf,
  notice,
  qualifiedName,
  requireOpen,
  requireOwner,
  requireRelationOwner,
  schemaNamed,
  stringNode,
  update,
  warning,
} from './context.ts'
import { nameAddition, objectName } from './names.ts'
import { requireUsageIn } from './privileges/type-usage.ts'
import { inChild } from './tables/inherit.ts'

const KINDS: Readonly<Record<string, StatisticsObjectRow['kinds'][number]>> = {
  ndistinct: 'd',
  dependencies: 'f',
  mcv: 'm',
}
/** STATS_MAX_DIMENSIONS. */
const COLUMNS_MAX = 8

export function registerStatistics(): void {
  defineDdl('CreateStatsStmt', 'CREATE STATISTICS', createStatistics)
  defineDdl('AlterStatsStmt', 'ALTER STATISTICS', alterStatistics)
}

async function createStatistics(ddl: Ddl, node: CreateStatsStmt): Promise<string> {
  const from = node.relations ?? []
  const named = from[0]
  if (from.length !== 1 || named === undefined || !('RangeVar' in named))
    throw sqlError('0A000', 'only a single relation is allowed in CREATE STATISTICS')
  const table = await requireOpen(ddl, named.RangeVar, 'share-update-exclusive', (_, row) => {
    if (!['r', 'm', 'p'].includes(row.kind))
      throw sqlError('42809', `cannot define statistics for relation "${row.name}"`, {
        detail: `This operation is not supported for ${NOT_SUPPORTED[row.kind] ?? 'this relation'}.`,
      })
    requireRelationOwner(ddl, row)
  })
  // The name may be left out in later versions only.
  if (node.defnames === undefined) throw sqlError('42601', 'syntax error at or near "ON"')
  const { schema, name } = qualifiedName(node.defnames)
  const { oid: namespace } = creationNamespace(ddl, schema)
  if (statisticsNamed(ddl, namespace, name) !== undefined) {
    if (node.if_not_exists !== true) throw exists(name)
    notice(ddl, `statistics object "${name}" already exists, skipping`, '42710')
    return 'CREATE STATISTICS'
  }
  const object: StatisticsObjectRow = {
    oid: ddl.editor.nextOid(),
    name,
    namespace,
    owner: ddl.session.userOid,
    ...definitionOf(ddl, table, node),
  }
  update(ddl, { ...table, statisticsObjects: [...(table.statisticsObjects ?? []), object] })
  return 'CREATE STATISTICS'
}

const NOT_SUPPORTED: Readonly<Record<string, string>> = {
  v: 'views',
  i: 'indexes',
  S: 'sequences',
  c: 'composite types',
}
const exists = (name: string) => sqlError('42710', `statistics object "${name}" already exists`)

function definitionOf(
  ddl: Ddl,
  table: RelationRow,
  node: CreateStatsStmt,
): Pick<StatisticsObjectRow, 'kinds' | 'columns' | 'expressions'> {
  const items = (node.exprs ?? []).flatMap((each) => ('StatsElem' in each ? [each.StatsElem] : []))
  if (items.length > COLUMNS_MAX) throw sqlError('54011', `cannot have more than ${COLUMNS_MAX} columns in statistics`)
  const columns: number[] = []
  const expressions: Expression[] = []
  for (const { name, expr } of items) {
    const e = name === undefined ? bindTableExpression(binder(ddl), table, expr!, 'statistics') : undefined
    requireUsageIn(ddl, e)
    if (e !== undefined && e.kind !== 'var') {
      if (items.length > 1) requireOrder(ddl, e.type, 'expression', 'multivariate statistics')
      expressions.push(e)
      continue
    }
    const column = table.columns.find((each) =>
      e === undefined ? each.name === name && !each.dropped : e.kind === 'var' && each.number === e.column,
    )
    if (column === undefined) {
      if (e !== undefined || SYSTEM_COLUMNS.has(name!))
        throw sqlError('0A000', 'statistics creation on system columns is not supported')
      throw sqlError('42703', `column "${name}" does not exist`)
    }
    requireOrder(ddl, column.type, `column "${column.name}"`, 'statistics')
    columns.push(column.number)
  }
  const asked = (node.stat_types ?? []).map((each) => stringNode(each)!)
  if (columns.length === 0 && expressions.length === 1) {
    if (asked.length > 0)
      throw sqlError('0A000', 'when building statistics on a single expression, statistics kinds may not be specified')
    return { kinds: ['e'], columns, expressions }
  }
  const unknown = asked.find((kind) => KINDS[kind] === undefined)
  if (unknown !== undefined) throw sqlError('42601', `unrecognized statistics kind "${unknown}"`)
  if (columns.length + expressions.length < 2) throw sqlError('42P17', 'extended statistics require at least 2 columns')
  columns.sort((a, b) => a - b)
  if (columns.some((column, i) => column === columns[i - 1]))
    throw sqlError('42701', 'duplicate column name in statistics definition')
  if (expressions.some((e, i) => expressions.slice(0, i).some((other) => sameExpression(e, other))))
    throw sqlError('42701', 'duplicate expression in statistics definition')
  const kinds = Object.keys(KINDS).filter((kind) => asked.length === 0 || asked.includes(kind))
  return {
    kinds: [...kinds.map((kind) => KINDS[kind]!), ...(expressions.length > 0 ? (['e'] as const) : [])],
    columns,
    expressions,
  }
}
const SYSTEM_COLUMNS: ReadonlySet<string> = new Set(['tableoid', 'cmax', 'xmax', 'cmin', 'xmin', 'ctid'])

function requireOrder(ddl: Ddl, type: Oid, what: string, where: string): void {
  const b = binder(ddl)
  let base = ddl.editor.typeRow(type)
  while (base?.kind === 'd') base = ddl.editor.typeRow(base.baseType)
  if (base !== undefined && ddl.editor.defaultOpclass('btree', base.oid) !== undefined) return
  throw sqlError(
    '0A000',
    `${what} cannot be used in ${where} because its type ${typeName(b, type)} has no default btree operator class`,
  )
}

/** LIKE … INCLUDING STATISTICS. */
export function copyStatistics(ddl: Ddl, from: RelationRow, to: Oid): void {
  for (const { kinds, columns, expressions } of from.statisticsObjects ?? []) {
    const table = current(ddl, to)
    const { namespace, owner } = table
    const numbers = columnsIn(from, table)
    const parts = nameAddition([
      ...columns.map((number) => from.columns[number - 1]!.name),
      ...expressions.map(() => 'expr'),
    ])
    let name = objectName(table.name, parts, 'stat')
    for (let pass = 1; statisticsNamed(ddl, namespace, name) !== undefined; pass++)
      name = objectName(table.name, parts, `stat${pass}`)
    const copy: StatisticsObjectRow = {
      oid: ddl.editor.nextOid(),
      name,
      namespace,
      owner,
      kinds,
      columns: columns.map((number) => numbers[number]!).sort((a, b) => a - b),
      expressions: inChild(expressions, numbers),
    }
    update(ddl, { ...table, statisticsObjects: [...(table.statisticsObjects ?? []), copy] })
  }
}

async function alterStatistics(ddl: Ddl, node: AlterStatsStmt): Promise<string> {
  const names = node.defnames ?? []
  const found = findStatistics(ddl, names)
  if (found === undefined) {
    const error = noStatistics(names)
    if (node.missing_ok !== true) throw error
    notice(ddl, `${error.message}, skipping`)
    return 'ALTER STATISTICS'
  }
  requireOwner(ddl, found.object.owner, 'statistics object', found.object.name)
  const given = node.stxstattarget
  const target = given !== undefined && 'Integer' in given ? (given.Integer.ival ?? 0) : -1
  if (target < -1) throw sqlError('22023', `statistics target ${target} is too low`)
  if (target > 10_000) warning(ddl, '22023', 'lowering statistics target to 10000')
  changeStatistics(ddl, found, { target: Math.min(target, 10_000) })
  return 'ALTER STATISTICS'
}

// ── By name ────────────────────────────────────────────────────────────────────────────────────────────────────

export interface FoundStatistics {
  readonly table: RelationRow
  readonly object: StatisticsObjectRow
}

function findWhere(ddl: Ddl, fits: (object: StatisticsObjectRow) => boolean): FoundStatistics | undefined {
  for (const table of ddl.editor.ownAll('relation')) {
    const object = table.statisticsObjects?.find(fits)
    if (object !== undefined) return { table, object }
  }
  return undefined
}

const statisticsNamed = (ddl: Ddl, namespace: Oid, name: string): FoundStatistics | undefined =>
  findWhere(ddl, (each) => each.name === name && each.namespace === namespace)

/** By a name with a schema or on the search path. */
export function findStatistics(ddl: Ddl, names: readonly Node[]): FoundStatistics | undefined {
  const { schema, name } = qualifiedName(names)
  const places = schema === undefined ? ddl.session.searchPath : [schemaNamed(ddl, schema)]
  for (const place of places) {
    const found = place === undefined ? undefined : statisticsNamed(ddl, place, name)
    if (found !== undefined) return found
  }
  return undefined
}

const noStatistics = (names: readonly Node[]) =>
  sqlError('42704', `statistics object "${names.map((each) => stringNode(each)).join('.')}" does not exist`)

/** Throws 42704, 42501. */
export function ownStatistics(ddl: Ddl, object: Node | undefined): FoundStatistics {
  const names = itemsOf(object)
  const found = findStatistics(ddl, names)
  if (found === undefined) throw noStatistics(names)
  requireOwner(ddl, found.object.owner, 'statistics object', found.object.name)
  return found
}

/** Its name, owner, schema or target. Throws 42710. */
export function changeStatistics(
  ddl: Ddl,
  { table, object }: FoundStatistics,
  change: Partial<StatisticsObjectRow>,
): void {
  const next = { ...object, ...change }
  const other = statisticsNamed(ddl, next.namespace, next.name)
  if (other !== undefined && other.object.oid !== object.oid)
    throw sqlError(
      '42710',
      `statistics object "${next.name}" already exists in schema "${ddl.editor.namespace(next.namespace)?.name}"`,
    )
  update(ddl, {
    ...table,
    statisticsObjects: table.statisticsObjects!.map((each) => (each.oid === object.oid ? next : each)),
  })
}

export function withoutStatistics(table: RelationRow, object: Oid): RelationRow {
  const { statisticsObjects = [], ...rest } = table
  const left = statisticsObjects.filter((each) => each.oid !== object)
  return left.length === 0 ? rest : { ...rest, statisticsObjects: left }
}
