/** ALTER TABLE … ALTER COLUMN TYPE: the column, then what was bound to its old type, then the rows where their values change. */

import type { AlterTableCmd, Node } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import { bindTableExpression, canCoerce, coerceTo, typeName } from '../../binder/binder.ts'
import type { IndexMethod } from '../../catalog/builtin/index-methods.ts'
import type { Catalog, ColumnRow, ConstraintRow, IndexKey, IndexRow, RelationRow } from '../../catalog/catalog.ts'
import { ageOf } from '../../catalog/descriptors/key-triggers.ts'
import { isWholeRow } from '../../catalog/descriptors/whole-rows.ts'
import { isReferencedPart } from '../../catalog/partitions/partitions.ts'
import { naturalCollation } from '../../catalog/types/collations.ts'
import { hasDomainRules } from '../../catalog/types/domains.ts'
import { compileEnv } from '../../executor/executor.ts'
import { compileExpression } from '../../executor/expression/compile.ts'
import type { MutableRow } from '../../executor/operator.ts'
import type { Call, Expression } from '../../plan/expression.ts'
import { forEachChild, nodesOf, rewrite, withoutImplicit } from '../../plan/walk.ts'
import { notSupported, sqlError } from '../../types/error.ts'
import { signChange } from '../../types/number/oid-casts.ts'
import { OID } from '../../types/oids.ts'
import type { Row } from '../../types/value.ts'
import { requireColumn, withColumn } from '../alter-target.ts'
import { binder, CLASS, current, type Ddl, describe, lockRelation, update } from '../context.ts'
import { dependencyGraph } from '../drop/dependency-graph.ts'
import { REWRITTEN, tableRewritten } from '../events/event-firing.ts'
import { defaultOpclass, mayCluster, withFolding, withNewestFolding } from '../indexes/index-make.ts'
import { checkVectorKeys, isVectorMethod } from '../indexes/index-vector.ts'
import { quoted } from '../query.ts'
import { sequenceOptions } from '../sequence-options.ts'
import { changeSequence } from '../sequences.ts'
import { rebindDomainChecks } from '../types/domains.ts'
import { refuseKeptRows, refuseRowUses } from '../types/type-uses.ts'
import { isImmutable } from '../volatility.ts'
import { columnType } from './columns.ts'
import { keyOperators, usedColumns } from './constraints.ts'
import { exclusionOperator } from './exclusion.ts'
import { rebound } from './rebound.ts'
import { refillIndexes, reorderTable, rewriteTable } from './storage.ts'
import { validateCheck, validateForeignKey, validateNotNull } from './validate.ts'

/** A column's new type, and its value for a row as it was before the statement. */
interface Retyping {
  readonly number: number
  readonly target: Pick<ColumnRow, 'type' | 'typmod' | 'collation' | 'dimensions'>
  readonly conversion: Expression
}

/** In a table and those below it. Foreign keys, from and to them, are checked once all have their new values. */
export async function alterTypes(ddl: Ddl, family: Iterable<Oid>, commands: readonly AlterTableCmd[]): Promise<void> {
  const converted = new Map<Oid, readonly number[]>()
  const oids = [...family]
  // First, so that USING draws from the sequence that stays.
  for (const oid of oids) for (const command of commands) await retypeIdentity(ddl, current(ddl, oid), command)
  const before = oids.map((oid) => current(ddl, oid))
  const readers = await lockFieldReaders(ddl, before, commands)
  const since = ddl.editor.mark()
  for (const oid of oids) converted.set(oid, await alterTypesIn(ddl, current(ddl, oid), commands, since))
  // A check's function may read the whole family.
  for (const table of before) await validateColumns(ddl, table, current(ddl, table.oid), converted.get(table.oid)!)
  for (const [oid, parts] of readers) await followFields(ddl, current(ddl, oid), parts)
  const isConverted = (table: Oid, columns: readonly number[]): boolean =>
    columns.some((number) => converted.get(table)?.includes(number) === true)
  const holders = [...converted.keys()].flatMap((oid) => [
    oid,
    ...ddl.editor.referencing(oid).map(({ table }) => table.oid),
  ])
  for (const oid of new Set(holders)) {
    const table = current(ddl, oid)
    for (const constraint of table.constraints) {
      const { foreignKey: key, validated, columns } = constraint
      if (key === undefined || !validated || isReferencedPart(table, constraint)) continue
      if (isConverted(oid, columns) || isConverted(key.table, key.columns))
        await validateForeignKey(ddl, table, constraint)
    }
  }
}

/**
 * All such changes of one statement: each USING reads the row as it was before any of them, and rows are written once. Gives the
 * columns whose values may compare otherwise than before.
 */
async function alterTypesIn(
  ddl: Ddl,
  table: RelationRow,
  commands: readonly AlterTableCmd[],
  since: number,
): Promise<number[]> {
  const byNumber = new Map<number, Retyping>()
  for (const command of commands) {
    const change = retyping(ddl, table, command)
    const earlier = byNumber.get(change.number)?.target
    const { type, typmod } = table.columns[change.number - 1]!
    // The last one counts, where those before it have left the type as it was.
    if (earlier !== undefined && (earlier.type !== type || earlier.typmod !== typmod))
      throw sqlError('0A000', `cannot alter type of column "${command.name}" twice`)
    byNumber.set(change.number, change)
  }
  const changes = [...byNumber.values()]
  for (const { table: other, constraint } of ddl.editor.referencing(table.oid))
    if (changes.some(({ number }) => constraint.foreignKey!.columns.includes(number)))
      await lockRelation(ddl, other.oid, 'access-exclusive')
  const indexes = table.indexes.map((each) => current(ddl, each))
  const unchanged = current(ddl, table.oid)
  for (const { number, target } of changes) changeType(ddl, current(ddl, table.oid), number, target)
  rebindDomainChecks(ddl, table.rowType)
  if (table.kind === 'c') return []
  followTypes(
    ddl,
    unchanged,
    changes.map(({ number }) => number),
  )
  const rewritten: Retyping[] = []
  for (const change of changes) {
    const after = current(ddl, table.oid)
    const [before, next] = [table.columns[change.number - 1]!, after.columns[change.number - 1]!]
    if (changesValues(ddl.editor, before, change.conversion) || before.collation !== next.collation)
      rewritten.push(change)
    // Rows from before the column was added still lack it.
    else if (before.missing !== undefined) update(ddl, withColumn(after, { ...next, missing: before.missing }))
  }
  const isAlike = ({ number, target }: Retyping) =>
    comparesAlike(ddl.editor, table.columns[number - 1]!.type, target.type)
  const changed = changes.filter((each) => rewritten.includes(each) || !isAlike(each)).map(({ number }) => number)
  const stale = indexes.filter((each) => isStale(ddl, each, changed)).map(({ oid }) => oid)
  if (rewritten.length > 0) await convertRows(ddl, table, rewritten, since)
  else await refillIndexes(ddl, table.oid, stale)
  return changed
}

/** Other tables that read these columns as fields, as in `(f(a)).x`, each with its checks, indexes and statistics that do. */
async function lockFieldReaders(
  ddl: Ddl,
  family: readonly RelationRow[],
  commands: readonly AlterTableCmd[],
): Promise<Map<Oid, Set<Oid>>> {
  const { dependents, holders } = dependencyGraph(ddl)
  const readers = new Map<Oid, Set<Oid>>()
  for (const table of family)
    for (const { from, to } of dependents.get(`${CLASS.relation} ${table.oid}`) ?? []) {
      const column = table.columns[to.sub - 1]
      const command = commands.find(({ name }) => name === column?.name)
      if (command === undefined) continue
      const relation = from.classOid === CLASS.relation ? ddl.editor.relation(from.object) : undefined
      const isKeyed = relation?.partitioning !== undefined && relation.oid !== table.oid
      if (isKeyed && !readsAlike(column!, retyping(ddl, table, command).target))
        throw sqlError('0A000', 'cannot alter type of a column used by a partition key', {
          detail: `${describe(ddl, from.classOid, from.object)} depends on column "${column!.name}"`,
        })
      const holder = relation?.index?.table ?? holders.get(from.object)
      if (holder === undefined || FIXED_USES.has(from.classOid) || family.some(({ oid }) => oid === holder)) continue
      readers.set(holder, (readers.get(holder) ?? new Set<Oid>()).add(from.object))
    }
  for (const oid of readers.keys()) await lockRelation(ddl, oid, 'access-exclusive')
  return readers
}

/** Only its length or scale changes: what was bound to it can still be run, with the scale that it had. */
const readsAlike = (column: ColumnRow, target: Retyping['target']): boolean =>
  column.type === target.type && column.collation === target.collation

async function followFields(ddl: Ddl, table: RelationRow, parts: ReadonlySet<Oid>): Promise<void> {
  const checks = table.constraints.filter(({ oid, check }) => parts.has(oid) && check !== undefined)
  const constraints = table.constraints.map((each) =>
    checks.includes(each) ? { ...each, check: rebound(ddl, table, table, each.check!, 'CHECK') } : each,
  )
  const statisticsObjects = table.statisticsObjects?.map((each) =>
    parts.has(each.oid) ? { ...each, expressions: each.expressions.map((e) => rebound(ddl, table, table, e)) } : each,
  )
  const after = update(ddl, { ...table, constraints, ...(statisticsObjects && { statisticsObjects }) })
  const indexes = table.indexes.filter((oid) => parts.has(oid))
  for (const oid of indexes) retypeIndex(ddl, table, after, oid, () => true)
  await refillIndexes(ddl, table.oid, indexes)
  for (const each of constraints)
    if (parts.has(each.oid) && each.check !== undefined && each.validated)
      await validateCheck(ddl, current(ddl, table.oid), each)
}

const TEXTS: readonly Oid[] = [OID.text, OID.varchar]

/** The same bytes may be equal or in order under one type and not under another: text and citext. */
function comparesAlike(catalog: Catalog, from: Oid, to: Oid): boolean {
  const bases = [from, to].map((type) => catalog.baseType(type))
  return bases[0] === bases[1] || bases.every((type) => TEXTS.includes(type))
}

function callsIn(e: Expression): Oid[] {
  const found = e.kind === 'call' ? [e.function] : []
  forEachChild(e, (child) => found.push(...callsIn(child)))
  return found
}

/** Also those that are read as fields of a row of the table: `(t).a`, `(f(b)).a`. */
function columnsRead(catalog: Catalog, table: RelationRow, e: Expression): number[] {
  const isOwn = (row: Expression): boolean => isWholeRow(row) || catalog.baseType(row.type) === table.rowType
  const fields = nodesOf(e).flatMap((node) => (node.kind === 'field' && isOwn(node.arg) ? node.name : []))
  const named = table.columns.filter(({ name, dropped }) => !dropped && fields.includes(name))
  return [...usedColumns(e), ...named.map(({ number }) => number)]
}

const expressionsOf = ({ keys, predicate }: IndexRow): Expression[] =>
  [...keys.map((key) => key.expression), predicate].filter((e) => e !== undefined)

/** Whether an index has other entries now, though the rows' values are the same. `columns` compare otherwise than before. */
function isStale(ddl: Ddl, { oid, index: before }: RelationRow, columns: readonly number[]): boolean {
  const now = current(ddl, oid).index!
  const read = expressionsOf(now).flatMap((e) => columnsRead(ddl.editor, current(ddl, now.table), e))
  const used = [...now.keys.map((key) => key.column), ...read]
  const calls = (index: IndexRow): string => expressionsOf(index).flatMap(callsIn).join()
  return used.some((number) => columns.includes(number)) || calls(before!) !== calls(now)
}

function retyping(ddl: Ddl, table: RelationRow, command: AlterTableCmd): Retyping {
  const column = requireColumn(table, command.name!)
  if (command.def === undefined || !('ColumnDef' in command.def))
    throw sqlError('XX000', 'a type change names its type')
  const def = command.def.ColumnDef
  const target = columnType(ddl, column.name, def.typeName!, def.collClause, table.rowType)
  if (column.generated !== undefined && def.raw_default !== undefined) {
    throw sqlError('42611', 'cannot specify USING when altering type of generated column', {
      detail: `Column "${column.name}" is a generated column.`,
    })
  }
  // A composite type or foreign table has no rows to convert.
  const from = table.kind === 'c' || table.foreign !== undefined ? { ...column, ...target } : column
  return { number: column.number, target, conversion: using(ddl, table, from, target, def.raw_default) }
}

/** In the catalog: the column and its default. */
function changeType(ddl: Ddl, table: RelationRow, number: number, target: Retyping['target']): void {
  const column = table.columns[number - 1]!
  const keys = table.partitioning?.keys.flatMap(({ expression }) => expression ?? []) ?? []
  if (keys.some((e) => columnsRead(ddl.editor, table, e).includes(number)))
    throw sqlError(
      '42P16',
      `cannot alter column "${column.name}" because it is part of the partition key of relation "${table.name}"`,
    )
  forbidDependents(ddl, table, column, target)
  refuseRowUses(ddl, table)
  refuseKeptRows(ddl, table, column, target.type)
  if (table.kind === 'c') {
    update(ddl, withColumn(table, { ...column, ...target }))
    return
  }
  const b = binder(ddl)
  const { default: oldDefault, missing: _, storageMode: __, ...rest } = column
  let next: ColumnRow = { ...rest, ...target }
  if (oldDefault !== undefined) {
    const stripped = withoutImplicit(oldDefault)
    if (stripped.type !== target.type && !canCoerce(b, [stripped.type], [target.type], 'assignment')) {
      throw sqlError(
        '42804',
        `${column.generated === undefined ? 'default' : 'generation expression'} for column "${column.name}" cannot be cast automatically to type ${typeName(b, target.type, target.typmod)}`,
      )
    }
    next = { ...next, default: coerceTo(b, stripped, target.type, target.typmod, 'assignment', 'implicit') }
  }
  update(ddl, withColumn(table, next))
}

/** What was bound to the columns' old types; once all have their new ones, since it may compare them with each other. */
function followTypes(ddl: Ddl, before: RelationRow, numbers: readonly number[]): void {
  const isChanged = (number: number): boolean => numbers.includes(number)
  const after = retypeOthers(ddl, before, current(ddl, before.oid), isChanged)
  for (const each of after.indexes) retypeIndex(ddl, before, after, each, isChanged)
  const statistics = ddl.editor.statistics(before.oid)
  if (statistics !== undefined)
    ddl.editor.put('statistics', {
      ...statistics,
      columns: statistics.columns.filter((each) => !isChanged(each.column)),
    })
}

async function convertRows(ddl: Ddl, table: RelationRow, changes: readonly Retyping[], since: number): Promise<void> {
  const x = ddl.session.runner.newExecution(ddl.session.transaction.ensure(), 0, [])
  const live = table.columns.filter((each) => !each.dropped)
  const conversions = changes.map(({ number, conversion }) => ({
    at: live.findIndex((each) => each.number === number),
    convert: compileExpression(toPositions(conversion, table.oid, live), compileEnv(ddl.editor, 'often')),
  }))
  await tableRewritten(ddl, 'ALTER TABLE', table.oid, REWRITTEN.type)
  const isInPlaceThere = changes.every(({ number, target, conversion }) => {
    const before = table.columns[number - 1]!
    const isOfZone = [before.type, target.type].every((type) => type === OID.timestamp || type === OID.timestamptz)
    return isOfZone || !changesValues(ddl.editor, before, conversion, false)
  })
  const converted = (old: Row): MutableRow => {
    const row = [...old]
    for (const { at, convert } of conversions) row[at] = convert(old, x)
    return row
  }
  await (isInPlaceThere ? reorderTable : rewriteTable)(ddl, table, current(ddl, table.oid), converted, since)
}

async function validateColumns(
  ddl: Ddl,
  before: RelationRow,
  now: RelationRow,
  columns: readonly number[],
): Promise<void> {
  const changed = (number: number): boolean => columns.includes(number)
  for (const column of now.columns)
    if (column.notNull && changed(column.number)) await validateNotNull(ddl, now, column)
  for (const constraint of now.constraints) {
    const { oid, check, validated } = constraint
    if (check === undefined || !validated) continue
    // The same values may go to another function of the same name now.
    const former = before.constraints.find((each) => each.oid === oid)?.check ?? check
    if (columnsRead(ddl.editor, now, check).some(changed) || callsIn(former).join() !== callsIn(check).join())
      await validateCheck(ddl, now, constraint)
  }
}

/** An identity column's sequence counts in its column's type. */
async function retypeIdentity(ddl: Ddl, table: RelationRow, command: AlterTableCmd): Promise<void> {
  const column = requireColumn(table, command.name!)
  if (column.identity === undefined) return
  const { type } = retyping(ddl, table, command).target
  if (type === column.type) return
  for (const row of [...ddl.editor.ownAll('relation')]) {
    const owner = row.sequence?.ownedBy
    if (owner?.identity !== true || owner.table !== table.oid || owner.column !== column.number) continue
    await lockRelation(ddl, row.oid, 'share-row-exclusive')
    const locked = current(ddl, row.oid)
    changeSequence(ddl, locked, sequenceOptions(ddl, [], { before: locked.sequence!, type, identity: true }))
  }
}

/** Vars of relation 0 as positions in a row of live columns. */
const toPositions = (e: Expression, table: Oid, live: readonly ColumnRow[]): Expression =>
  rewrite(e, (node) => {
    if (node.kind !== 'var' || node.level !== 0) return node
    if (node.column === 0) throw sqlError('0A000', 'cannot convert whole-row table reference')
    if (node.column < 0) {
      if (node.type !== OID.oid) throw notSupported('a system column other than tableoid in USING')
      return { kind: 'const', value: table, type: OID.oid, typmod: -1 }
    }
    return {
      kind: 'column',
      index: live.findIndex((each) => each.number === node.column),
      type: node.type,
      typmod: node.typmod,
      ...(node.collation === undefined ? {} : { collation: node.collation }),
    }
  })

function using(
  ddl: Ddl,
  table: RelationRow,
  column: ColumnRow,
  target: Pick<ColumnRow, 'type' | 'typmod'>,
  node: Node | undefined,
): Expression {
  const b = binder(ddl)
  const e: Expression =
    node === undefined
      ? { kind: 'var', level: 0, relation: 0, column: column.number, type: column.type, typmod: column.typmod }
      : bindTableExpression(b, table, node, 'alter using')
  if (e.type !== target.type && !canCoerce(b, [e.type], [target.type], 'assignment')) {
    if (node === undefined) {
      throw sqlError(
        '42804',
        `column "${column.name}" cannot be cast automatically to type ${typeName(b, target.type, -1)}`,
        {
          hint: `You might need to specify "USING ${quoted(column.name)}::${typeName(b, target.type, target.typmod)}".`,
        },
      )
    }
    throw sqlError(
      '42804',
      `result of USING clause for column "${column.name}" cannot be cast automatically to type ${typeName(b, target.type, -1)}`,
      { hint: 'You might need to add an explicit cast.' },
    )
  }
  return coerceTo(b, e, target.type, target.typmod, 'assignment', 'implicit')
}

/** False when rows need not change: the same value under another type or a wider limit. To PostgreSQL, -1 and the oid 4294967295 are the same. */
function changesValues(catalog: Catalog, before: ColumnRow, conversion: Expression, signsCount = true): boolean {
  let e = conversion
  for (;;) {
    if (signsCount && e.kind === 'relabel' && signChange(e.arg.type, e.type) !== undefined) return true
    if (e.kind === 'relabel' && !hasDomainRules(catalog, e.type)) e = e.arg
    else if (e.kind === 'call' && isWidening(e)) e = e.args[0]!
    else break
  }
  return !(e.kind === 'var' && e.column === before.number)
}

const isLonger = (from: number, to: number): boolean => from >= 0 && to >= from
const SECOND_DIGITS_MAX = 6
const isFiner = (from: number, to: number): boolean => to === SECOND_DIGITS_MAX || isLonger(from, to)
/** An interval's modifier has a bit for each field above its digits; these are those from seconds to years. -1 has them all. */
const FIELD_BITS = [28, 27, 26, 19, 17, 18]
function isFinerInterval(from: number, to: number): boolean {
  const leastField = (typmod: number): number => FIELD_BITS.findIndex((bit) => (typmod >> bit) & 1)
  const digits = (typmod: number): number => Math.min(typmod & 0xffff, SECOND_DIGITS_MAX)
  return leastField(to) <= leastField(from) && (leastField(from) > 0 || digits(to) >= digits(from))
}
/** The functions that apply a type's modifier, by pg_proc.oid: whether a change of it leaves each value as it is. */
const WIDENS: ReadonlyMap<number, (from: number, to: number) => boolean> = new Map([
  [669, isLonger], // varchar
  [1687, isLonger], // varbit
  [1961, isFiner], // timestamp
  [1967, isFiner], // timestamptz
  [1968, isFiner], // time
  [1969, isFiner], // timetz
  [1200, isFinerInterval],
  [1703, (from, to) => isLonger(from, to) && (to - from) % 2 ** 16 === 0], // numeric: more digits, the same scale
])

function isWidening({ function: applied, args: [value], typmod }: Call): boolean {
  return value !== undefined && WIDENS.get(applied)?.(value.typmod, typmod) === true
}

const FIXED_USES: ReadonlyMap<Oid, string> = new Map([
  [CLASS.rewrite, 'by a view or rule'],
  [CLASS.policy, 'in a policy definition'],
  [CLASS.trigger, 'in a trigger definition'],
  [CLASS.function, 'by a function or procedure'],
  [CLASS.publicationTable, 'by a publication WHERE clause'],
])

/** 0A000 for what cannot follow: views, generated columns, and the like that were bound to the old type. */
function forbidDependents(ddl: Ddl, table: RelationRow, column: ColumnRow, target: Retyping['target']): void {
  const graph = dependencyGraph(ddl)
  for (const edge of graph.dependents.get(`${CLASS.relation} ${table.oid}`) ?? []) {
    if (edge.to.sub !== column.number) continue
    const { from } = edge
    const use = FIXED_USES.get(from.classOid)
    if (use !== undefined) {
      throw sqlError('0A000', `cannot alter type of a column used ${use}`, {
        detail: `${describe(ddl, from.classOid, from.object)} depends on column "${column.name}"`,
      })
    }
    if (from.classOid === CLASS.attrdef) {
      const at = graph.defaults.get(from.object)
      if (at === undefined || (at.object === table.oid ? at.sub === column.number : readsAlike(column, target)))
        continue
      throw sqlError('0A000', 'cannot alter type of a column used by a generated column', {
        detail: `Column "${column.name}" is used by generated column "${current(ddl, at.object).columns[at.sub - 1]!.name}".`,
      })
    }
  }
}

/** Checks and statistics over the columns read them by their new types from now on, and foreign keys compare them so. */
function retypeOthers(
  ddl: Ddl,
  before: RelationRow,
  table: RelationRow,
  isChanged: (column: number) => boolean,
): RelationRow {
  const ownColumns = ({ columns, foreignKey }: ConstraintRow): readonly number[] =>
    foreignKey!.table === table.oid ? [...columns, ...foreignKey!.columns] : columns
  const uses = (e: Expression): boolean => columnsRead(ddl.editor, table, e).some(isChanged)
  const isRetyped = (key: ConstraintRow): boolean => key.foreignKey !== undefined && ownColumns(key).some(isChanged)
  const referring = ddl.editor
    .referencing(table.oid)
    .filter(({ table: other, constraint }) => other.oid !== table.oid && constraint.foreignKey!.columns.some(isChanged))
  const retyped = [...table.constraints.filter(isRetyped), ...referring.map(({ constraint }) => constraint)]
  const ages = new Map(retyped.sort((a, b) => ageOf(a) - ageOf(b)).map(({ oid }) => [oid, ddl.editor.nextOid()]))
  const madeAnew = (child: RelationRow, key: ConstraintRow, parent: RelationRow): ConstraintRow => ({
    ...key,
    foreignKey: {
      ...key.foreignKey!,
      operators: keyOperators(ddl, child, key, parent),
      madeAnewAs: ages.get(key.oid)!,
    },
  })
  const constraints = table.constraints.map((constraint): ConstraintRow => {
    if (constraint.check !== undefined && uses(constraint.check))
      return { ...constraint, check: rebound(ddl, before, table, constraint.check, 'CHECK') }
    if (!isRetyped(constraint)) return constraint
    const parent = constraint.foreignKey!.table
    return madeAnew(table, constraint, parent === table.oid ? table : current(ddl, parent))
  })
  const statisticsObjects = table.statisticsObjects?.map((object) => ({
    ...object,
    expressions: object.expressions.map((e) => (uses(e) ? rebound(ddl, before, table, e) : e)),
  }))
  const row = update(ddl, { ...table, constraints, ...(statisticsObjects && { statisticsObjects }) })
  for (const { table: other, constraint } of referring) {
    const changed = madeAnew(other, constraint, row)
    const now = current(ddl, other.oid)
    update(ddl, { ...now, constraints: now.constraints.map((each) => (each.oid === constraint.oid ? changed : each)) })
  }
  return row
}

function retypeIndex(
  ddl: Ddl,
  before: RelationRow,
  table: RelationRow,
  indexOid: Oid,
  isChanged: (column: number) => boolean,
): void {
  const row = current(ddl, indexOid)
  const index = row.index!
  const uses = (e: Expression | undefined): boolean =>
    e !== undefined && columnsRead(ddl.editor, table, e).some(isChanged)
  const keys = index.keys.map((key, i): IndexKey => {
    // Before a vector stand columns of b-tree classes.
    const isBefore = isVectorMethod(index.method) && i < index.keys.length - 1
    const method = isBefore ? 'btree' : (index.method as IndexMethod)
    if (key.expression === undefined ? !isChanged(key.column) : !uses(key.expression)) return key
    const expression = key.expression && rebound(ddl, before, table, key.expression)
    if (expression !== undefined && !isImmutable(ddl, expression))
      throw sqlError('42P17', 'functions in index expression must be marked IMMUTABLE')
    const { type, typmod } = expression ?? table.columns[key.column - 1]!
    const { options, ...retyped } = { ...key, ...(expression && { expression }), type, typmod }
    const natural = naturalCollation(ddl.editor, table, retyped)
    // One that was written for the index alone stays.
    const isOwn = natural !== 0 && key.collation !== naturalCollation(ddl.editor, before, key)
    const opclass = retypedOpclass(ddl, key, type, method)
    const next = {
      ...retyped,
      collation: isOwn ? key.collation : natural,
      opclass,
      ...(options !== undefined && opclass === key.opclass && { options }),
    }
    if (next.collation !== key.collation) return withNewestFolding(ddl, withFolding(ddl, next, index.method))
    // Entries that are not written anew keep their form.
    return key.folded === true ? withFolding(ddl, next, index.method) : next
  })
  // Its options are checked if it is built anew.
  if (isVectorMethod(index.method) && keys.at(-1) !== index.keys.at(-1))
    checkVectorKeys(ddl, { keys, options: undefined }, index.method)
  const predicate = uses(index.predicate) ? rebound(ddl, before, table, index.predicate!, 'WHERE') : index.predicate
  if (predicate !== index.predicate && !isImmutable(ddl, predicate!))
    throw sqlError('42P17', 'functions in index predicate must be marked IMMUTABLE')
  const columns = row.columns.map((each, i) => {
    const key = keys[i]
    if (key !== undefined) return { ...each, type: key.type, typmod: key.typmod, collation: key.collation }
    const column = table.columns[index.include[i - keys.length]! - 1]
    return column !== undefined && isChanged(column.number)
      ? { ...each, type: column.type, typmod: column.typmod, collation: column.collation }
      : each
  })
  const clustered = index.clustered && mayCluster(keys)
  const storageId = clustered === index.clustered ? row.storageId : ddl.editor.nextStorageId()
  update(ddl, {
    ...row,
    columns,
    storageId,
    index: { ...index, keys, clustered, ...(predicate === undefined ? {} : { predicate }) },
  })
  retypeExclusion(ddl, table.oid, indexOid, keys)
}

/** An exclusion constraint compares the new type. */
function retypeExclusion(ddl: Ddl, tableOid: Oid, index: Oid, keys: readonly IndexKey[]): void {
  const table = current(ddl, tableOid)
  const constraints = table.constraints.map((constraint): ConstraintRow => {
    if (constraint.exclusion === undefined || constraint.index !== index) return constraint
    const exclusion = constraint.exclusion.map((operator, i) => {
      const { name, namespace } = ddl.editor.operator(operator)!
      const schema = ddl.session.searchPath.includes(namespace) ? undefined : ddl.editor.namespace(namespace)!.name
      return exclusionOperator(ddl, keys[i]!, { schema, name })
    })
    return { ...constraint, exclusion }
  })
  update(ddl, { ...table, constraints })
}

/** The class that was named stays; the one that comes with the type goes with it. */
function retypedOpclass(ddl: Ddl, key: IndexKey, type: Oid, method: IndexMethod): Oid {
  if (key.type === type) return key.opclass
  const before = ddl.editor.opclass(key.opclass)
  if (before === undefined || before.isDefault) return defaultOpclass(ddl, type, method)
  if (ddl.editor.binaryCoercible(type, before.inputType)) return before.oid
  throw sqlError('42804', `operator class "${before.name}" does not accept data type ${typeName(binder(ddl), type)}`)
}
