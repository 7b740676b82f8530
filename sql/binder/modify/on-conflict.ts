/** ON CONFLICT: which unique indexes the clause means, and what is done with the row that is in the way. */
import type { OnConflictClause } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import type { ColumnRow, RelationRow } from '../../catalog/catalog.ts'
import { impliedBy } from '../../catalog/implies.ts'
import { collationPart } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Arbiters, OnConflict } from '../../plan/query.ts'
import { nodesOf, replaceVars, rewrite, sameExpression, some } from '../../plan/walk.ts'
import { notSupported, sqlError } from '../../types/error.ts'
import { type BindContext, errorAt, mention } from '../context.ts'
import { coerceToBoolean } from '../expression/coerce.ts'
import { BOOL } from '../expression/constant.ts'
import { bindExpression, findCollation } from '../expression/expression.ts'
import { locationOf } from '../expression/syntax.ts'
import { namesOf } from '../expression/typename.ts'
import { overBase } from '../rewrite/updatable.ts'
import { spelledOut } from '../rewrite/written-out.ts'
import { itemOf, type Scope, within } from '../scope.ts'
import { columnsOf } from '../select/from.ts'
import { bindAssignments } from './assignment.ts'
import { targetItem } from './target.ts'

export function bindOnConflict(b: BindContext, scope: Scope, row: RelationRow, node: OnConflictClause): OnConflict {
  const arbiters = node.infer === undefined ? { indexes: [] } : inferIndexes(withIndexesUses(b, row), scope, row, node)
  if (node.action === 'ONCONFLICT_NOTHING') return { kind: 'nothing', ...arbiters }
  if (node.infer === undefined) {
    throw errorAt(
      b,
      '42601',
      'ON CONFLICT DO UPDATE requires inference specification or constraint name',
      node.location,
      { hint: 'For example, ON CONFLICT (column_name).' },
    )
  }
  const columns = columnsOf(row)
  const excluded =
    scope.relations.push({ kind: 'excluded', alias: 'excluded', aliased: true, columns, lateral: false }) - 1
  scope.items = [targetItem(b, scope, row), itemOf(excluded, scope.relations[excluded]!, { rowType: row.rowType })]
  const assignments = bindAssignments(b, scope, row, node.targetList ?? [])
  const where =
    node.whereClause &&
    within(scope, 'where', () =>
      coerceToBoolean(b, bindExpression(b, scope, node.whereClause!), 'WHERE', locationOf(node.whereClause!)),
    )
  return { kind: 'update', ...arbiters, excluded, assignments, where }
}

/** Earlier releases left what the target calls out of the `uses` of a body or rule. */
function withIndexesUses(b: BindContext, { indexes }: RelationRow): BindContext {
  if (b.uses === undefined) return b
  const called = indexes
    .flatMap((each) => nodesOf(b.catalog.relation(each)?.index))
    .flatMap((node) => (node.kind === 'call' ? [node.operator ?? node.function] : []))
  return called.length === 0 ? b : { ...b, uses: new Set([...b.uses, ...called]) }
}

function inferIndexes(b: BindContext, scope: Scope, row: RelationRow, node: OnConflictClause): Arbiters {
  const infer = node.infer!
  if (infer.conname !== undefined && infer.conname !== '') {
    const view = scope.relations[0]!
    const table = view.kind === 'subquery' ? overBase(b, row, view.query, []).row : row
    const constraint = table.constraints.find((each) => each.name === infer.conname && each.index !== undefined)
    if (constraint === undefined)
      throw errorAt(b, '42704', `constraint "${infer.conname}" for table "${row.name}" does not exist`)
    if (constraint.type === 'x' && node.action !== 'ONCONFLICT_NOTHING')
      throw sqlError('42809', 'ON CONFLICT DO UPDATE not supported with exclusion constraints')
    if (b.catalog.relation(constraint.index!)?.index?.valid === false && b.mentions === undefined) throw noArbiter(b)
    mention(b, 'key', constraint.index!, infer.location)
    return { indexes: [constraint.index!] }
  }
  const named = (infer.indexElems ?? []).map((element): Expression => {
    if (!('IndexElem' in element)) throw notSupported('this ON CONFLICT target')
    if (element.IndexElem.name !== undefined) {
      const column = findConflictColumn(b, row, element.IndexElem.name, infer.location)
      return { kind: 'var', level: 0, relation: 0, column: column.number, type: column.type, typmod: column.typmod }
    }
    return within(scope, 'index expression', () => bindExpression(b, scope, element.IndexElem.expr!))
  })
  const collations = (infer.indexElems ?? []).map((element) =>
    'IndexElem' in element && element.IndexElem.collation !== undefined
      ? findCollation(b, namesOf(element.IndexElem.collation))
      : undefined,
  )
  const condition =
    infer.whereClause &&
    within(scope, 'index predicate', () => coerceToBoolean(b, bindExpression(b, scope, infer.whereClause!), 'WHERE'))
  const view = scope.relations[0]!
  const given = condition === undefined ? named : [...named, condition]
  const over = view.kind === 'subquery' ? overBase(b, row, view.query, given) : { row, list: given }
  const matching = (list: readonly Expression[]) => matchingIndexes(b, over.row, list, collations)
  let arbiters = matching(over.list)
  if (arbiters.indexes.length === 0) arbiters = matching(over.list.map(withoutResultCollations))
  // A text that is only read may come before its index, as in a dump.
  if (arbiters.indexes.length === 0 && b.mentions === undefined) throw noArbiter(b)
  return { ...arbiters, named: nodesOf(given).flatMap((e) => (e.kind === 'var' ? [e.column] : [])) }
}

/** As earlier releases stored it in their indexes. */
const withoutResultCollations = (e: Expression): Expression =>
  rewrite(e, (node) => {
    if (node.kind !== 'call') return node
    const { collation: _, ...call } = node
    return call
  })

/** `given`: one element for each of `collations`, and then the condition, if there is one. */
function matchingIndexes(
  b: BindContext,
  table: RelationRow,
  given: readonly Expression[],
  collations: readonly (Oid | undefined)[],
): Arbiters {
  const list = given.map((e) => computed(b, e))
  const elements = list.slice(0, collations.length)
  const where = list[collations.length]
  const isOpen = where !== undefined && some(where, ({ kind }) => kind === 'param')
  const found = table.indexes.filter((each) => {
    const index = b.catalog.relation(each)?.index
    if (index === undefined || !index.unique || !index.valid) return false
    const predicate = index.predicate && computed(b, index.predicate)
    if (predicate !== undefined && !isOpen && !impliedBy(b.catalog, where ?? TRUE, predicate)) return false
    const keys = index.keys.map(
      (key): Expression =>
        (key.expression && computed(b, key.expression)) ?? {
          kind: 'var',
          level: 0,
          relation: 0,
          column: key.column,
          type: key.type,
          typmod: key.typmod,
        },
    )
    const same = (x: Expression, y: Expression) =>
      x.kind === 'var' && y.kind === 'var' ? x.column === y.column : sameExpression(x, y)
    const isCollated = (at: number, i: number) => [undefined, index.keys[at]!.collation].includes(collations[i])
    return (
      keys.every((key) => elements.some((element) => same(key, element))) &&
      elements.every((element, i) => keys.some((key, at) => same(key, element) && isCollated(at, i)))
    )
  })
  if (!isOpen) return { indexes: found }
  const predicates = found
    .map((each) => b.catalog.relation(each)!.index!.predicate)
    .map((e) => e && byNumbers(computed(b, e)))
  return { indexes: found, unproven: { where: byNumbers(where), predicates } }
}

const noArbiter = (b: BindContext) =>
  errorAt(b, '42P10', 'there is no unique or exclusion constraint matching the ON CONFLICT specification')

const TRUE: Expression = { kind: 'const', value: true, ...BOOL }

function computed(b: BindContext, written: Expression): Expression {
  const e = spelledOut(b, written)
  return b.fold?.(e) ?? e
}

/** Its columns are those of the table already: views must not move them again. */
const byNumbers = (e: Expression): Expression =>
  replaceVars(e, (_, index, read) => ({
    kind: 'column',
    index,
    type: read.type,
    typmod: -1,
    ...collationPart(read),
  }))

function findConflictColumn(b: BindContext, row: RelationRow, name: string, location?: number): ColumnRow {
  const column = row.columns.find((each) => !each.dropped && each.name === name)
  if (column === undefined) throw errorAt(b, '42703', `column "${name}" does not exist`, location)
  mention(b, 'column', row.oid, location, { column: column.number })
  return column
}
