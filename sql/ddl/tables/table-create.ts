/**
 * CREATE TABLE. Columns and LIKE clauses are drafted first, then the table is put with its types, then what needs it to
 * stand: sequences, defaults, checks, keys with their indexes, foreign keys.
 */

import type { Constraint, CreateStmt, Node, RangeVar, TableLikeClause } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import { countFromStart } from '../../access/row-numbers.ts'
import { errorAt, namesOf } from '../../binder/binder.ts'
import type { ColumnRow, ConstraintRow, RelationRow } from '../../catalog/catalog.ts'
import { isWholeRow, withOwnRows } from '../../catalog/descriptors/whole-rows.ts'
import type { Expression } from '../../plan/expression.ts'
import { nodesOf, rewrite, sameExpression } from '../../plan/walk.ts'
import { notSupported, sqlError } from '../../types/error.ts'
import { setComment } from '../comment.ts'
import {
  binder,
  CLASS,
  claimRelationName,
  current,
  type Ddl,
  defineDdl,
  KIND_WORDS,
  noRelation,
  notice,
  openRelation,
  relationNamespace,
  requireInReach,
  requireRight,
  roleOf,
  update,
} from '../context.ts'
import { growGraph } from '../drop/dependency-graph.ts'
import { copyIndex } from '../indexes/index-copy.ts'
import { requireTypeUsage, requireUsageIn } from '../privileges/type-usage.ts'
import { copyStatistics } from '../statistics.ts'
import { freeTypeName, putRowType } from '../types/types.ts'
import { type ColumnDraft, checkColumnType, draftColumn, finishColumn } from './columns.ts'
import { append, constraintNamed } from './constraint-rows.ts'
import { addConstraint, mergeCheck, warnOfNoRows } from './constraints.ts'
import { conflictingDefaults, inheritChecks, inheritedDrafts, mergedDraft, openParents } from './inherit.ts'
import { optionList } from './options.ts'
import { partitioningOf } from './partition-bounds.ts'
import { becomePartition, inheritParts, partitionDraft } from './partitions.ts'
import { isSyncOption, setSync } from './sync.ts'
import { onCommit, prepareTemporary } from './temporary.ts'
import { openRowType, optionsDraft, typedDrafts } from './typed-tables.ts'

const LIKE = {
  comments: 1,
  constraints: 4,
  defaults: 8,
  generated: 16,
  identity: 32,
  indexes: 64,
  statistics: 128,
  storage: 256,
} as const

interface Liked {
  readonly from: RelationRow
  readonly options: number
  /** From the liked table's attribute numbers to the new ones. */
  readonly numbers: ReadonlyMap<number, number>
}

export function registerCreateTable(): void {
  defineDdl('CreateStmt', 'CREATE TABLE', async (ddl, node) => {
    await createTable(ddl, node)
    growGraph(ddl)
    return 'CREATE TABLE'
  })
}

/** What a table begins as: 42P07 or its NOTICE when the name is taken (then undefined). */
export async function newRelation(
  ddl: Ddl,
  name: RangeVar,
  ifNotExists: boolean,
): Promise<
  Pick<RelationRow, 'oid' | 'name' | 'namespace' | 'owner' | 'persistence' | 'rowType' | 'session'> | undefined
> {
  const { namespace, temporary } = relationNamespace(ddl, name)
  if (temporary) await prepareTemporary(ddl)
  const relname = name.relname!
  if (!(await claimRelationName(ddl, namespace.oid, relname))) {
    if (!ifNotExists) throw sqlError('42P07', `relation "${relname}" already exists`)
    notice(ddl, `relation "${relname}" already exists, skipping`, '42P07')
    return undefined
  }
  return {
    oid: ddl.editor.nextOid(),
    name: relname,
    namespace: namespace.oid,
    owner: roleOf(ddl),
    persistence: temporary ? 't' : name.relpersistence === 'u' ? 'u' : 'p',
    rowType: ddl.editor.nextOid(),
    ...(temporary ? { session: ddl.session.pid } : {}),
  }
}

/** Undefined when IF NOT EXISTS finds one. */
export async function createTable(
  ddl: Ddl,
  node: CreateStmt,
  more: Pick<RelationRow, 'foreign'> = {},
): Promise<Oid | undefined> {
  const name = node.relation!
  if (node.tablespacename !== undefined && node.tablespacename !== '' && node.tablespacename !== 'pg_default')
    throw sqlError('42704', `tablespace "${node.tablespacename}" does not exist`)
  if (node.accessMethod !== undefined && node.accessMethod !== '' && node.accessMethod !== 'heap')
    throw sqlError('42704', `access method "${node.accessMethod}" does not exist`)
  const base = await newRelation(ddl, name, node.if_not_exists === true)
  if (base === undefined) return undefined
  const commit = onCommitOf(node.oncommit, base.persistence)
  const options = optionList(
    ddl,
    node.options?.filter((each) => !isSyncOption(each)),
    'table',
  )

  const isPartition = node.partbound !== undefined
  const parents = await openParents(ddl, node.inhRelations ?? [], base.persistence, isPartition)
  const { drafts, conflicting } = inheritedDrafts(ddl, parents)
  const type = node.ofTypename && (await openRowType(ddl, node.ofTypename))
  if (type !== undefined) drafts.push(...typedDrafts(type))
  /** All columns are there already: those that are written only add to them. */
  const given = isPartition ? partitionDraft : type && optionsDraft
  const constraints: Written[] = []
  const liked: Liked[] = []
  const named = new Set<string>()
  const inherited = new Map(drafts.map(({ row }, at) => [row.name, at]))
  const add = (draft: ColumnDraft): void => {
    const { name: column } = draft.row
    if (named.has(column)) throw sqlError('42701', `column "${column}" specified more than once`)
    named.add(column)
    const at = inherited.get(column)
    if (at === undefined) drafts.push(draft)
    else drafts[at] = given !== undefined ? draft : mergedDraft(ddl, drafts[at]!, draft, named.size)
    if (draft.default !== undefined || draft.serial) conflicting.delete(column)
    for (const each of draft.constraints) constraints.push({ node: each, column })
  }
  for (const element of node.tableElts ?? []) {
    if ('ColumnDef' in element)
      add(
        given !== undefined
          ? given(ddl, base.name, drafts, element.ColumnDef)
          : draftColumn(ddl, base.name, element.ColumnDef, drafts.length + 1),
      )
    else if ('Constraint' in element) constraints.push({ node: element.Constraint, column: undefined })
    else if ('TableLikeClause' in element) liked.push(await like(ddl, element.TableLikeClause, drafts, add))
    else throw notSupported('this table element')
  }
  if (drafts.length > 1600) throw sqlError('54011', 'tables can have at most 1600 columns')
  for (const draft of drafts) {
    if (SYSTEM.has(draft.row.name))
      throw sqlError('42701', `column name "${draft.row.name}" conflicts with a system column name`)
  }
  const primaries = constraints.filter((each) => each.node.contype === 'CONSTR_PRIMARY')
  if (primaries.length > 1)
    throw errorAt(
      binder(ddl),
      '42P16',
      `multiple primary keys for table "${base.name}" are not allowed`,
      primaries[1]!.node.location,
    )
  const identified = drafts.find(
    (draft) => draft.identity !== undefined && ddl.editor.typeRow(draft.row.type) === undefined,
  )
  if (identified !== undefined) checkColumnType(ddl, identified.row.name, identified.row.type, [])

  for (const column of conflicting) throw conflictingDefaults(ddl, column)

  const row = putTable(ddl, {
    ...base,
    ...more,
    columns: drafts.map((draft) => draft.row),
    ...(type === undefined ? {} : { ofType: type.rowType }),
    ...(parents.length === 0 ? {} : { parents: parents.map((parent) => parent.oid) }),
    ...(options === undefined ? {} : { options }),
    ...(commit === undefined ? {} : { onCommit: commit }),
  })
  await finishTable(ddl, row, drafts)
  if (node.partbound !== undefined) await becomePartition(ddl, row.oid, parents[0]!, node.partbound)
  if (node.partspec !== undefined)
    update(ddl, { ...current(ddl, row.oid), partitioning: partitioningOf(ddl, current(ddl, row.oid), node.partspec) })
  inheritChecks(ddl, row, parents)
  // Checks before keys before references, as PostgreSQL: a constraint that names itself after others sees them.
  const order = { CONSTR_CHECK: 0, CONSTR_PRIMARY: 1, CONSTR_UNIQUE: 2, CONSTR_FOREIGN: 4 } as Record<string, number>
  for (const each of liked) if ((each.options & LIKE.constraints) !== 0) likeChecks(ddl, row, each)
  const sorted = withoutRepeatedKeys(
    constraints.toSorted((a, b) => (order[a.node.contype!] ?? 3) - (order[b.node.contype!] ?? 3)),
  )
  for (const each of sorted.filter(({ node: { contype } }) => contype !== 'CONSTR_FOREIGN'))
    await addOne(ddl, row, each)
  for (const each of liked) await likeIndexes(ddl, row, each)
  for (const each of liked) if ((each.options & LIKE.statistics) !== 0) copyStatistics(ddl, each.from, row.oid)
  for (const each of sorted.filter(({ node: { contype } }) => contype === 'CONSTR_FOREIGN'))
    await addOne(ddl, row, each)
  if (isPartition) await inheritParts(ddl, row.oid, parents[0]!)
  if (commit !== undefined && commit !== 'preserve') onCommit(ddl, row.oid, commit)
  await setSync(ddl, row.oid, node.options ?? [])
  return row.oid
}

const SYSTEM = new Set(['tableoid', 'cmax', 'xmax', 'cmin', 'xmin', 'ctid'])

interface Written {
  readonly node: Constraint
  /** The column in whose definition it stands. */
  readonly column: string | undefined
}

/** Keys that say the same are one: the first, under the name that either has. Two with names of their own both stay. */
function withoutRepeatedKeys(constraints: readonly Written[]): Written[] {
  const kept: Written[] = []
  for (const each of constraints) {
    const { conname } = each.node
    const key = keyOf(each)
    const at = key === undefined ? -1 : kept.findIndex((other) => keyOf(other) === key)
    const first = kept[at]
    if (first === undefined || (conname && first.node.conname)) kept.push(each)
    else if (conname) kept[at] = { ...first, node: { ...first.node, conname } }
  }
  return kept
}

function keyOf({ node, column }: Written): string | undefined {
  if (node.contype !== 'CONSTR_PRIMARY' && node.contype !== 'CONSTR_UNIQUE') return undefined
  const flags = [node.nulls_not_distinct, node.deferrable, node.initdeferred].map(Boolean)
  return JSON.stringify([node.keys === undefined ? [column] : namesOf(node.keys), namesOf(node.including), flags])
}

const addOne = (ddl: Ddl, table: RelationRow, { node, column }: Written) =>
  addConstraint(ddl, table.oid, node, { fresh: true, ...(column === undefined ? {} : { column }) })

/** Puts an empty table and its types. */
export function putTable(
  ddl: Ddl,
  given: Pick<RelationRow, 'oid' | 'name' | 'namespace' | 'owner' | 'persistence' | 'rowType' | 'columns'> &
    Partial<RelationRow>,
): RelationRow {
  freeTypeName(ddl, given.namespace, given.name, true)
  for (const { type } of given.columns) requireTypeUsage(ddl, type)
  const row: RelationRow = { kind: 'r', storageId: ddl.editor.nextStorageId(), constraints: [], indexes: [], ...given }
  update(ddl, row)
  const counted = ddl.session.counters.relation(row.oid)
  counted.rows = 0
  counted.numbered = countFromStart(row)
  putRowType(ddl, row)
  return row
}

/** Sequences and defaults: they can name the table, so they come after it. */
async function finishTable(ddl: Ddl, table: RelationRow, drafts: readonly ColumnDraft[]): Promise<void> {
  const columns: ColumnRow[] = [...table.columns]
  // A default may name the sequence of a later column.
  const rank = ({ serial, identity }: ColumnDraft): number => (serial || identity !== undefined ? 0 : 1)
  for (const draft of drafts.toSorted((a, b) => rank(a) - rank(b)))
    columns[draft.row.number - 1] = await finishColumn(ddl, current(ddl, table.oid), draft)
  if (columns.some((column, i) => column !== table.columns[i])) update(ddl, { ...current(ddl, table.oid), columns })
}

export function onCommitOf(
  action: string | undefined,
  persistence: RelationRow['persistence'],
): RelationRow['onCommit'] | undefined {
  const found = { ONCOMMIT_PRESERVE_ROWS: 'preserve', ONCOMMIT_DELETE_ROWS: 'delete', ONCOMMIT_DROP: 'drop' }[
    action ?? ''
  ] as RelationRow['onCommit'] | undefined
  if (found !== undefined && persistence !== 't')
    throw sqlError('42P16', 'ON COMMIT can only be used on temporary tables')
  return found
}

// ── LIKE ───────────────────────────────────────────────────────────────────────────────────────────────────────

async function like(
  ddl: Ddl,
  clause: TableLikeClause,
  drafts: readonly ColumnDraft[],
  add: (draft: ColumnDraft) => void,
): Promise<Liked> {
  const name = clause.relation!
  const from = await openRelation(ddl, name, 'access-share', requireInReach)
  if (from === undefined) {
    const { code, message } = noRelation(ddl, name)
    throw errorAt(binder(ddl), code, message, name.location)
  }
  if (!['r', 'v', 'm', 'c'].includes(from.kind)) {
    throw errorAt(binder(ddl), '42809', `relation "${from.name}" is invalid in LIKE clause`, name.location, {
      detail: `This operation is not supported for ${KIND_WORDS[from.kind] === 'index' ? 'indexes' : `${KIND_WORDS[from.kind]}s`}.`,
    })
  }
  if (from.kind === 'c') requireTypeUsage(ddl, from.rowType)
  else requireRight(ddl, 'relation', from.oid, 'r')
  const options = clause.options ?? 0
  const numbers = new Map<number, number>()
  let next = drafts.length + 1
  for (const column of from.columns)
    if (!column.dropped)
      numbers.set(column.number, drafts.find(({ row }) => row.name === column.name)?.row.number ?? next++)
  for (const column of from.columns) {
    if (column.dropped) continue
    const number = numbers.get(column.number)!
    const generated = column.generated !== undefined && (options & LIKE.generated) !== 0
    const identity = column.identity !== undefined && (options & LIKE.identity) !== 0
    const withDefault =
      generated ||
      (column.default !== undefined &&
        column.generated === undefined &&
        column.identity === undefined &&
        (options & LIKE.defaults) !== 0)
    if (withDefault) requireUsageIn(ddl, column.default)
    add({
      row: {
        number,
        name: column.name,
        type: column.type,
        typmod: column.typmod,
        collation: column.collation,
        dimensions: 0,
        notNull: column.notNull,
        dropped: false,
        ...(generated ? { generated: 'stored' as const } : {}),
        ...(identity ? { identity: column.identity! } : {}),
        ...((options & LIKE.storage) !== 0 && column.storageMode !== undefined
          ? { storageMode: column.storageMode }
          : {}),
      },
      default: undefined,
      bound: withDefault ? renumber(column.default!, numbers) : undefined,
      generated: undefined,
      identity: identity
        ? { always: column.identity === 'always', options: likeOptions(ddl, from, column.number) }
        : undefined,
      serial: false,
      constraints: [],
    })
  }
  return { from, options, numbers }
}

/** An identity column's sequence goes on as the liked one's was made; its type is bigint, as PostgreSQL has it. */
function likeOptions(ddl: Ddl, from: RelationRow, column: number): Node[] {
  const source = [...ddl.editor.ownAll('relation')].find(
    (row) =>
      row.sequence?.ownedBy?.identity === true &&
      row.sequence.ownedBy.table === from.oid &&
      row.sequence.ownedBy.column === column,
  )
  if (source === undefined) return []
  const { cache, increment, max, min, start, cycle } = source.sequence!
  const number = (defname: string, value: number | bigint): Node => ({
    DefElem: { defname, arg: { Float: { fval: String(value) } } },
  })
  return [
    {
      DefElem: {
        defname: 'as',
        arg: { TypeName: { names: [{ String: { sval: 'pg_catalog' } }, { String: { sval: 'int8' } }], typemod: -1 } },
      },
    },
    number('cache', cache),
    number('increment', increment),
    number('maxvalue', max),
    number('minvalue', min),
    number('start', start),
    { DefElem: { defname: 'cycle', arg: { Boolean: { boolval: cycle } } } },
  ]
}

/** Columns of relation 0 under other attribute numbers. */
const renumber = (e: Expression, numbers: ReadonlyMap<number, number>): Expression =>
  rewrite(e, (node) =>
    node.kind === 'var' && node.level === 0 && node.column > 0
      ? { ...node, column: numbers.get(node.column) ?? node.column }
      : node,
  )

const shapeOf = ({ columns }: RelationRow): string =>
  JSON.stringify(columns.filter(({ dropped }) => !dropped).map(({ name, type }) => [name, type]))

/** What reads whole rows would miss the new table's other columns. PostgreSQL refuses also where they have the same ones. */
function requireSameRows(from: RelationRow, table: RelationRow, tree: unknown, detail: string): void {
  if (shapeOf(from) !== shapeOf(table) && nodesOf(tree).some(isWholeRow))
    throw sqlError('0A000', 'cannot convert whole-row table reference', { detail })
}

function likeChecks(ddl: Ddl, table: RelationRow, { from, numbers, options }: Liked): void {
  for (const constraint of from.constraints) {
    if (constraint.type !== 'c') continue
    requireSameRows(
      from,
      table,
      constraint.check,
      `Constraint "${constraint.name}" contains a whole-row reference to table "${from.name}".`,
    )
    requireUsageIn(ddl, constraint.check)
    if (constraint.noInherit === true) warnOfNoRows(ddl, current(ddl, table.oid))
    const { inheritance: _, ...own } = constraint
    const row: ConstraintRow = {
      ...own,
      oid: ddl.editor.nextOid(),
      columns: constraint.columns.map((number) => numbers.get(number) ?? number),
      check: withOwnRows(ddl.editor, table, renumber(constraint.check!, numbers)),
      validated: true,
    }
    const known = constraintNamed(current(ddl, table.oid), row.name)
    if (known?.inheritance?.local === false && sameExpression(known.check, row.check)) {
      mergeCheck(ddl, current(ddl, table.oid), known, {})
      continue
    }
    if (known !== undefined) throw sqlError('42710', `check constraint "${row.name}" already exists`)
    append(ddl, table.oid, row)
    const comment = ddl.editor.comment(CLASS.constraint, constraint.oid, 0)
    if ((options & LIKE.comments) !== 0 && comment !== undefined) setComment(ddl, CLASS.constraint, row.oid, 0, comment)
  }
}

async function likeIndexes(ddl: Ddl, table: RelationRow, { from, numbers, options }: Liked): Promise<void> {
  if ((options & LIKE.comments) !== 0) {
    for (const [old, number] of numbers) {
      const comment = ddl.editor.comment(CLASS.relation, from.oid, old)
      if (comment !== undefined) setComment(ddl, CLASS.relation, table.oid, number, comment)
    }
  }
  if ((options & LIKE.indexes) === 0) return
  const columns: number[] = []
  for (const [old, number] of numbers) columns[old] = number
  for (const each of from.indexes) {
    const { name, index } = current(ddl, each)
    requireSameRows(from, table, index, `Index "${name}" contains a whole-row table reference.`)
    requireUsageIn(ddl, index)
    const made = copyIndex(ddl, from, each, table.oid, columns, (e) => withOwnRows(ddl.editor, table, e))
    const comment = ddl.editor.comment(CLASS.relation, each, 0)
    if ((options & LIKE.comments) !== 0 && comment !== undefined) setComment(ddl, CLASS.relation, made.oid, 0, comment)
  }
}
