/**
 * Migrations change PostgreSQL's catalogs by hand where it has no statement for the change, or had none. The catalogs here are
 * views of descriptors, so such a statement is run as a query that finds its rows, and each row is then the change it means:
 *
 *     UPDATE pg_attribute SET atttypmod = 104 WHERE …     SELECT attrelid, attnum, 104 FROM pg_attribute WHERE …  →  varchar(100)
 *
 * Every other change of a system catalog is refused by the binder.
 */
import type { DeleteStmt, InsertStmt, Node, UpdateStmt } from '@pgsql/types'
import type { Oid } from '../../storage/keys/brand.ts'
import { bind } from '../binder/binder.ts'
import type { RelationRow } from '../catalog/catalog.ts'
import { CLASS } from '../catalog/classes.ts'
import { type CatalogEdit, catalogEditOf } from '../parser/catalog-edit.ts'
import { notSupported, sqlError } from '../types/error.ts'
import { OID } from '../types/oids.ts'
import { quoteLiteral } from '../types/text/quote.ts'
import type { Row } from '../types/value.ts'
import { withColumn } from './alter-target.ts'
import { setComment } from './comment.ts'
import { binder, current, type Ddl, defineDdl, forbidSystemCatalog, lockRelation, notice, update } from './context.ts'
import { holdAsSeen } from './drop/dependency-locks.ts'
import { eachRow, firstRow, fullName, ownQuery, quoted } from './query.ts'
import { sequenceOptions } from './sequence-options.ts'
import { nextvalOf } from './tables/columns.ts'
import { requireNotInUse } from './tables/in-use.ts'
import { changeLabel } from './types/label-rename.ts'

interface Editing {
  /** Columns that tell which object a row stands for; a new value follows them, as this type. */
  readonly keys: readonly string[]
  readonly type?: string
  apply(ddl: Ddl, rows: readonly Row[]): Promise<void> | void
}

const EDITINGS: Readonly<Record<Exclude<CatalogEdit, `+${string}`>, Editing>> = {
  'pg_index.indisready': { keys: ['indexrelid'], type: 'bool', apply: keepIndexes },
  'pg_index.indisvalid': { keys: ['indrelid', 'indexrelid'], type: 'bool', apply: invalidateIndexes },
  'pg_attribute.atttypmod': { keys: ['attrelid', 'attnum'], type: 'int4', apply: setLengths },
  'pg_attribute.attidentity': { keys: ['attrelid', 'attnum'], type: 'char', apply: makeIdentities },
  'pg_database.datistemplate': { keys: ['oid'], type: 'bool', apply: markTemplates },
  'pg_depend.deptype': { keys: ['classid', 'objid', 'refclassid', 'deptype'], type: 'char', apply: bindSequences },
  'pg_enum.enumlabel': { keys: ['enumtypid', 'enumlabel'], type: 'name', apply: renameLabels },
  pg_enum: { keys: ['enumtypid', 'enumlabel'], apply: dropLabels },
}

export function registerCatalogEdits(): void {
  defineDdl('InsertStmt', 'INSERT', async (ddl, node) => `INSERT 0 ${await insertComments(ddl, node)}`)
  defineDdl('UpdateStmt', 'UPDATE', async (ddl, node) => `UPDATE ${await edit(ddl, node, node.fromClause)}`)
  defineDdl('DeleteStmt', 'DELETE', async (ddl, node) => `DELETE ${await edit(ddl, node, node.usingClause)}`)
}

/** Gives the number of rows. */
async function edit(ddl: Ddl, node: UpdateStmt & DeleteStmt, others: readonly Node[] = []): Promise<number> {
  const { keys, type, apply } = EDITINGS[catalogEditOf(ddl.statement.node) as keyof typeof EDITINGS]
  const relation = { ...node.relation!, schemaname: 'pg_catalog' }
  const targets = keys.map((key) => columnOf(relation.alias?.aliasname ?? relation.relname!, key))
  const [set] = node.targetList ?? []
  if (set !== undefined && 'ResTarget' in set) targets.push(cast(set.ResTarget.val!, type!))
  const found = await find(ddl, relation.relname!, targets, [{ RangeVar: relation }, ...others], node.whereClause)
  // A join may find a row several times.
  const rows = new Map(found.map((row) => [row.slice(0, keys.length).join(), row]))
  await apply(ddl, [...rows.values()])
  return rows.size
}

const names = (...words: string[]): Node[] => words.map((sval) => ({ String: { sval } }))
const columnOf = (table: string, name: string): Node => ({ ColumnRef: { fields: names(table, name) } })
const cast = (arg: Node, type: string): Node => ({
  TypeCast: { arg, typeName: { names: names('pg_catalog', type), typemod: -1 } },
})

async function find(
  ddl: Ddl,
  catalog: string,
  targets: Node[],
  fromClause: Node[],
  whereClause?: Node,
): Promise<Row[]> {
  if (!ddl.session.isSuperuser) throw sqlError('42501', `permission denied for table ${catalog}`)
  const targetList = targets.map((val) => ({ ResTarget: { val } }))
  const select: Node = { SelectStmt: { op: 'SETOP_NONE', targetList, fromClause, ...(whereClause && { whereClause }) } }
  const { variables, routine } = ddl.statement
  const query = bind({ ...binder(ddl), ...(variables && { variables }), ...(routine && { routine }) }, select)
  const rows: Row[] = []
  await eachRow(ddl, query, (row) => void rows.push([...row]), ddl.call.parameters)
  if (rows.some((row) => row.includes(null)))
    throw sqlError('23502', `null value in a column of relation "${catalog}" violates not-null constraint`)
  return rows
}

const DESCRIPTION = { objoid: 'oid', classoid: 'oid', objsubid: 'int4', description: 'text' }

/** An extension's script comments on all its functions at once. */
async function insertComments(ddl: Ddl, { cols, selectStmt }: InsertStmt): Promise<number> {
  const columns = cols?.map((each) => ('ResTarget' in each ? each.ResTarget.name! : '')) ?? Object.keys(DESCRIPTION)
  const unknown = columns.find((name) => !Object.hasOwn(DESCRIPTION, name))
  if (unknown !== undefined) throw sqlError('42703', `column "${unknown}" of relation "pg_description" does not exist`)
  const given = { subquery: selectStmt!, alias: { aliasname: 'given', colnames: names(...columns) } }
  const targets = Object.entries(DESCRIPTION).map(([name, type]) => cast(columnOf('given', name), type))
  const rows = await find(ddl, 'pg_description', targets, [{ RangeSubselect: given }])
  for (const [object, classOid, sub, text] of rows as readonly Row[] as readonly (readonly [
    Oid,
    Oid,
    number,
    string,
  ])[]) {
    if (classOid !== CLASS.function || sub !== 0 || ddl.editor.function(object) === undefined)
      throw notSupported('inserting into pg_description for anything but a routine', { hint: 'Use COMMENT.' })
    await holdAsSeen(ddl, { classOid, object, sub }, 'share-update-exclusive')
    if (ddl.editor.comment(classOid, object, sub) !== undefined)
      throw sqlError('23505', 'duplicate key value violates unique constraint "pg_description_o_c_o_index"', {
        detail: `Key (objoid, classoid, objsubid)=(${object}, ${classOid}, ${sub}) already exists.`,
      })
    setComment(ddl, classOid, object, sub, text)
  }
  return rows.length
}

/** It is set to false to spare a large UPDATE the work, and REINDEX follows: indexes that were kept up give the same in the end. */
function keepIndexes(ddl: Ddl, rows: readonly Row[]): void {
  if (rows.some(([, isReady]) => isReady === false)) notice(ddl, 'indexes stay ready, and are kept up to date')
}

/** pg_dump writes this before it drops a template. */
function markTemplates({ editor }: Ddl, rows: readonly Row[]): void {
  for (const database of [...editor.databases()]) {
    const row = rows.find(([oid]) => oid === database.oid)
    if (row !== undefined) editor.put('database', { ...database, isTemplate: row[1] === true })
  }
}

/** Queries read them no longer. Only REINDEX can tell that one is whole again. */
async function invalidateIndexes(ddl: Ddl, rows: readonly Row[]): Promise<void> {
  for (const [tableOid, oid, isValid] of rows as readonly (readonly [Oid, Oid, boolean])[]) {
    const table = await tableToEdit(ddl, tableOid)
    const row = current(ddl, oid)
    if (row.index!.valid === isValid) continue
    if (isValid) throw notSupported('setting indisvalid to true', { hint: 'Use REINDEX.' })
    if (row.index!.clustered || table.partitioning !== undefined)
      throw notSupported("changing indisvalid of a primary key, or of a partitioned table's index")
    update(ddl, { ...row, index: { ...row.index!, valid: false } })
  }
}

/** The four bytes of PostgreSQL's header, and varchar's limits. */
const TYPMOD_MIN = 4 + 1
const TYPMOD_MAX = 4 + 10_485_760

/** As in PostgreSQL, no row is checked, and views and inheriting tables keep their own lengths. */
async function setLengths(ddl: Ddl, rows: readonly Row[]): Promise<void> {
  for (const [oid, number, typmod] of rows as readonly (readonly [Oid, number, number])[]) {
    const table = await tableToEdit(ddl, oid)
    const column = table.columns[number - 1]
    if (column?.type !== OID.varchar)
      throw notSupported('changing atttypmod of a column that is no varchar', {
        hint: 'Use ALTER TABLE ... ALTER COLUMN ... TYPE.',
      })
    if (typmod !== -1 && (typmod < TYPMOD_MIN || typmod > TYPMOD_MAX))
      throw sqlError('22023', `${typmod} is no type modifier of varchar`)
    update(ddl, withColumn(table, { ...column, typmod }))
  }
}

async function tableToEdit(ddl: Ddl, oid: Oid): Promise<RelationRow> {
  await lockRelation(ddl, oid, 'access-exclusive')
  const table = current(ddl, oid)
  forbidSystemCatalog(table)
  requireNotInUse(ddl, table, 'UPDATE')
  return table
}

/** A serial column becomes an identity column in three steps: DROP DEFAULT, this one, and `makeIdentities`. */
async function bindSequences(ddl: Ddl, rows: readonly Row[]): Promise<void> {
  for (const [from, oid, to, before, after] of rows as readonly (readonly [Oid, Oid, Oid, string, string])[]) {
    if (before === after) continue
    const isOfRelations = from === CLASS.relation && to === CLASS.relation
    const owner = isOfRelations ? ddl.editor.relation(oid)?.sequence?.ownedBy : undefined
    if (owner === undefined || after !== 'i')
      throw notSupported('changing deptype, except to make a sequence internal to the column that owns it')
    await tableToEdit(ddl, owner.table)
    await bindSequence(ddl, oid)
  }
}

async function bindSequence(ddl: Ddl, oid: Oid): Promise<void> {
  await lockRelation(ddl, oid, 'access-exclusive')
  const row = current(ddl, oid)
  const { ownedBy } = row.sequence!
  if (ownedBy === undefined) throw sqlError('55000', `sequence "${row.name}" is no longer owned by a column`)
  update(ddl, { ...row, sequence: { ...row.sequence!, ownedBy: { ...ownedBy, identity: true } } })
}

/** The column goes on counting with the sequence that it owns. */
async function makeIdentities(ddl: Ddl, rows: readonly Row[]): Promise<void> {
  for (const [oid, number, letter] of rows as readonly (readonly [Oid, number, string])[]) {
    const table = await tableToEdit(ddl, oid)
    const column = table.columns[number - 1]
    if (column === undefined || (letter !== 'a' && letter !== 'd'))
      throw notSupported('changing attidentity, except to "a" or "d" for a column of a table', {
        hint: 'Use ALTER TABLE ... ALTER COLUMN ... DROP IDENTITY.',
      })
    const refuse = (why: string) => sqlError('55000', `column "${column.name}" of relation "${table.name}" ${why}`)
    const [sequence, another] = [...ddl.editor.ownAll('relation')].filter(
      (row) => row.sequence?.ownedBy?.table === oid && row.sequence.ownedBy.column === number,
    )
    if (sequence === undefined || another !== undefined) throw refuse('must own exactly one sequence')
    if (!column.notNull) throw refuse('must be declared NOT NULL before identity can be added')
    if (column.identity === undefined && column.default !== undefined) throw refuse('already has a default value')
    sequenceOptions(ddl, [], { type: column.type, identity: true })
    await bindSequence(ddl, sequence.oid)
    const identity = letter === 'a' ? 'always' : 'by-default'
    update(ddl, withColumn(table, { ...column, identity, default: nextvalOf(ddl, sequence.oid, column, true) }))
  }
}

async function renameLabels(ddl: Ddl, rows: readonly Row[]): Promise<void> {
  for (const [type, from, to] of rows as readonly (readonly [Oid, string, string])[])
    if (from !== to) await changeLabel(ddl, ddl.editor.typeRow(type)!, from, to)
}

/** PostgreSQL would leave rows with the label unreadable; here a column that still holds it keeps it from going. */
async function dropLabels(ddl: Ddl, rows: readonly Row[]): Promise<void> {
  for (const [type, label] of rows as readonly (readonly [Oid, string])[]) {
    await requireUnheld(ddl, type, label)
    const row = ddl.editor.typeRow(type)!
    ddl.editor.put('type', { ...row, enumLabels: row.enumLabels!.filter((each) => each.label !== label) })
  }
}

async function requireUnheld(ddl: Ddl, type: Oid, label: string): Promise<void> {
  const { array } = ddl.editor.typeRow(type)!
  const isEnum = (other: Oid | undefined): boolean => other === type || other === array
  const holder = [...ddl.editor.ownAll('type')].find(({ baseType, range, relation }) => {
    const composite = ddl.editor.relation(relation)
    return (
      isEnum(baseType) ||
      isEnum(range?.subtype) ||
      (composite?.kind === 'c' && composite.columns.some((each) => isEnum(each.type)))
    )
  })
  if (holder !== undefined)
    throw sqlError('2BP01', `enum label "${label}" may be held by values of type "${holder.name}"`)
  for (const table of [...ddl.editor.ownAll('relation')]) {
    const isStored = table.kind === 'r' ? table.foreign === undefined : table.kind === 'm' && table.populated !== false
    if (!isStored || (table.session ?? ddl.session.pid) !== ddl.session.pid) continue
    for (const column of table.columns.filter((each) => isEnum(each.type))) {
      await lockRelation(ddl, table.oid, 'share')
      const held = column.type === type ? `(${quoted(column.name)}::text)` : `ANY (${quoted(column.name)}::text[])`
      const sql = `SELECT FROM ONLY ${fullName(ddl, table)} WHERE ${quoteLiteral(label)} OPERATOR(pg_catalog.=) ${held}`
      if ((await firstRow(ddl, ownQuery(ddl, sql))) !== undefined)
        throw sqlError(
          '2BP01',
          `enum label "${label}" is still held by column "${column.name}" of table "${table.name}"`,
        )
    }
  }
}
