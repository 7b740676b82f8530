/** INSERT: the columns that it lists, and the VALUES or the query that fills them. */
import type { InsertStmt, Node, SelectStmt } from '@pgsql/types'
import { oid } from '../../../storage/keys/brand.ts'
import type { ColumnRow, RelationRow } from '../../catalog/catalog.ts'
import type { Expression } from '../../plan/expression.ts'
import { type ColumnInfo, EMPTY_QUERY, type Query, type Relation, type Target } from '../../plan/query.ts'
import { some } from '../../plan/walk.ts'
import { notSupported } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import { type BindContext, errorAt, located, placeOf, wantAccess } from '../context.ts'
import { coerceTo } from '../expression/coerce.ts'
import { bindWithStars, starOf } from '../expression/star.ts'
import { locationOf } from '../expression/syntax.ts'
import { throughViews, typeDefaultIn } from '../rewrite/updatable.ts'
import { createScope, type Scope, within } from '../scope.ts'
import { outputColumns } from '../select/from.ts'
import { bindSelect, outputTargets, WITH_BINDERS } from '../select/select.ts'
import { bindWith, finishCte } from '../select/with.ts'
import { noteFilled } from '../senses.ts'
import { assignTo, bindOrDefault, findTargetColumn, nullOf, type Part, partOf } from './assignment.ts'
import { bindOnConflict } from './on-conflict.ts'
import { bindReturning, readsTarget, targetItem, targetRelation } from './target.ts'

export const OVERRIDING = {
  OVERRIDING_NOT_SET: 'none',
  OVERRIDING_USER_VALUE: 'user',
  OVERRIDING_SYSTEM_VALUE: 'system',
} as const

export function bindInsert(b: BindContext, parent: Scope | undefined, node: InsertStmt): Query {
  const scope = createScope(parent)
  const ctes = bindWith(b, scope, node.withClause, WITH_BINDERS)
  const row = targetRelation(b, scope, node, 'insert')
  wantAccess(b, row.oid, 'a')
  if (node.onConflictClause?.infer !== undefined) wantAccess(b, row.oid, 'r')
  if (node.onConflictClause?.action === 'ONCONFLICT_UPDATE') wantAccess(b, row.oid, 'w')
  const live = row.columns.filter((column) => !column.dropped)
  const listed = listedColumns(b, scope, row, node.cols ?? [])
  const places = listed.length > 0 ? listed.map((each) => each.location) : undefined
  const overriding = OVERRIDING[node.override ?? 'OVERRIDING_NOT_SET']
  const select =
    node.selectStmt !== undefined && 'SelectStmt' in node.selectStmt ? node.selectStmt.SelectStmt : undefined
  const columns = listed.length > 0 ? listed.map((each) => each.part?.column ?? each.column) : live
  const source =
    select === undefined
      ? { from: [] as Query['from'], values: [] as Expression[] }
      : bindSource(
          b,
          scope,
          select,
          columns,
          places,
          listed.map((each) => each.part),
          overriding,
        )
  const used = (listed.length > 0 ? listed.map((each) => each.column) : live).slice(0, source.values.length)
  if (listed.length === 0) noteFilled(b, row, used)
  const values = valuesByColumn(used, listed, source.values)
  if (row.kind === 'v') {
    // A view's own defaults; the table's are its own business.
    const own = b.catalog.relation(row.oid)!
    for (const column of live) {
      const value = own.columns[column.number - 1]!.default ?? typeDefaultIn(b, own, column)
      if (value !== undefined && !values.has(column)) values.set(column, value)
    }
  }
  const targets = [...values].map(
    ([{ name }, expression]): Target => ({ name, expression, junk: false, tableOid: oid(0), columnNumber: 0 }),
  )
  scope.items = [targetItem(b, scope, row)]
  const onConflict = node.onConflictClause && bindOnConflict(b, scope, row, node.onConflictClause)
  scope.items = [targetItem(b, scope, row)]
  const returning = bindReturning(b, scope, node)
  const excluded = onConflict?.kind === 'update' ? onConflict.excluded : -1
  if (readsTarget([returning, onConflict]) || readsTarget(onConflict, 0, excluded)) wantAccess(b, row.oid, 'r')
  return throughViews(b, {
    ...EMPTY_QUERY,
    command: 'insert',
    ctes: ctes.map(finishCte),
    recursive: node.withClause?.recursive === true,
    relations: scope.relations,
    from: source.from,
    targets,
    hasSetReturning: targets.some(({ expression }) => some(expression, (e) => e.kind === 'call' && e.setReturning)),
    modify: {
      relation: 0,
      insertColumns: [...values.keys()].map((column) => column.number),
      overriding,
      assignments: [],
      onConflict,
      returning,
    },
  })
}

interface Listed {
  readonly column: ColumnRow
  readonly location: number | undefined
  readonly part: Part | undefined
}

/** The columns that INSERT lists. */
export function listedColumns(b: BindContext, scope: Scope, row: RelationRow, nodes: readonly Node[]): Listed[] {
  const listed = nodes.map((col): Listed => {
    if (!('ResTarget' in col)) throw notSupported('this column reference')
    const { name, location, indirection } = col.ResTarget
    const column = findTargetColumn(b, row, name!, location)
    return {
      column,
      location,
      part: within(scope, 'insert', () => partOf(b, scope, column, indirection ?? [], location)),
    }
  })
  listed.forEach(({ column, location, part }, i) => {
    if (
      listed.some((other, j) => j < i && other.column === column && (part === undefined || other.part === undefined))
    ) {
      throw errorAt(b, '42701', `column "${column.name}" specified more than once`, location)
    }
  })
  return listed
}

/** Values for columns, and for parts of columns, as one value a column. */
export function valuesByColumn(
  columns: readonly ColumnRow[],
  listed: readonly Listed[],
  given: readonly Expression[],
): Map<ColumnRow, Expression> {
  const values = new Map<ColumnRow, Expression>()
  given.forEach((value, i) => {
    const column = columns[i]!
    const part = listed[i]?.part
    values.set(column, part === undefined ? value : part.assign(values.get(column) ?? nullOf(column), value))
  })
  return values
}

/** 42601 when there are more values than columns, or fewer than are listed. */
export function checkWidth(
  b: BindContext,
  given: readonly Expression[],
  columns: number,
  listed: readonly (number | undefined)[] | undefined,
): void {
  if (given.length > columns) {
    const place = placeOf(given[columns]!)
    throw errorAt(b, '42601', 'INSERT has more expressions than target columns', place)
  }
  if (listed === undefined || given.length >= columns) return
  const only = given.length === 1 ? given[0]! : undefined
  const row = only?.kind === 'row' && only.fields.length === columns
  throw errorAt(b, '42601', 'INSERT has more target columns than expressions', listed[given.length], {
    ...(row
      ? {
          hint: 'The insertion source is a row expression containing the same number of columns expected by the INSERT. Did you accidentally use extra parentheses?',
        }
      : {}),
  })
}

function bindSource(
  b: BindContext,
  scope: Scope,
  select: SelectStmt,
  columns: readonly ColumnRow[],
  /** Where the listed columns stand; undefined: none are listed. */
  listed: readonly (number | undefined)[] | undefined,
  parts: readonly (Part | undefined)[],
  overriding: 'none' | 'user' | 'system',
): { from: Query['from']; values: Expression[] } {
  const check = (given: readonly Expression[]): void => checkWidth(b, given, columns.length, listed)
  const bareValues =
    select.valuesLists !== undefined &&
    select.valuesLists.length > 0 &&
    !select.sortClause?.length &&
    select.limitCount === undefined &&
    select.limitOffset === undefined &&
    select.withClause === undefined
  if (bareValues) {
    const inner = createScope(scope.parent, select.valuesLists!.length === 1 ? 'single values' : 'values')
    inner.ctes.push(...scope.ctes)
    const rows = select.valuesLists!.map((list) => {
      const items = 'List' in list ? (list.List.items ?? []) : []
      return items.flatMap((item) => {
        const location = locationOf(item)
        const star = starOf(item)
        const all = star === undefined ? [bindOrDefault(b, inner, item)] : bindWithStars(b, inner, [item])
        return all.map((e) => ({ e: located(e, location), location }))
      })
    })
    const width = rows[0]!.length
    for (const row of rows)
      if (row.length !== width) throw errorAt(b, '42601', 'VALUES lists must all be the same length', row[0]?.location)
    for (const row of rows) check(row.map(({ e }) => e))
    const bound = rows.map((row) =>
      row.map(({ e, location }, i) =>
        assignTo(b, columns[i]!, checkGenerated(b, columns[i]!, e, overriding), location, parts[i]),
      ),
    )
    if (bound.length === 1) return { from: [], values: bound[0]! }
    const infos: ColumnInfo[] = columns
      .slice(0, width)
      .map((column, i) => ({ name: `column${i + 1}`, type: column.type, typmod: column.typmod }))
    const relation: Relation = {
      kind: 'values',
      rows: bound,
      alias: '*VALUES*',
      aliased: false,
      columns: infos,
      lateral: false,
    }
    const at = scope.relations.push(relation) - 1
    return {
      from: [{ kind: 'relation', relation: at }],
      values: infos.map(
        (info, i): Expression => ({
          kind: 'var',
          level: 0,
          relation: at,
          column: i + 1,
          type: info.type,
          typmod: info.typmod,
        }),
      ),
    }
  }
  const query = bindSelect(b, { ...scope, items: [], relations: [] }, select, { keepUnknown: true })
  const settled = settleColumns(b, query, columns)
  const given = outputColumns(settled)
  check(outputTargets(settled).map((target) => target.expression))
  const relation: Relation = {
    kind: 'subquery',
    query: settled,
    alias: '*SELECT*',
    aliased: false,
    columns: given,
    lateral: false,
  }
  const at = scope.relations.push(relation) - 1
  const values = given.map((info, i) => {
    const { type, typmod } = info
    const e: Expression = { kind: 'var', level: 0, relation: at, column: i + 1, type, typmod }
    const source = outputTargets(settled)[i]
    located(e, source && placeOf(source.expression))
    return assignTo(b, columns[i]!, checkGenerated(b, columns[i]!, e, overriding), undefined, parts[i])
  })
  return { from: [{ kind: 'relation', relation: at }], values }
}

/** Untyped literals of INSERT … SELECT 'x' take the column's type. */
function settleColumns(b: BindContext, query: Query, columns: readonly ColumnRow[]): Query {
  let seen = -1
  return {
    ...query,
    targets: query.targets.map((target) => {
      if (target.junk) return target
      const column = columns[++seen]
      if (target.expression.type !== OID.unknown) return target
      return {
        ...target,
        expression: coerceTo(
          b,
          target.expression,
          column?.type ?? OID.text,
          column?.typmod ?? -1,
          'assignment',
          'implicit',
        ),
      }
    }),
  }
}

export function checkGenerated(
  b: BindContext,
  column: ColumnRow,
  e: Expression,
  overriding: 'none' | 'user' | 'system',
): Expression {
  if (e.kind === 'default') return e
  if (column.generated !== undefined) {
    throw errorAt(b, '428C9', `cannot insert a non-DEFAULT value into column "${column.name}"`, undefined, {
      detail: `Column "${column.name}" is a generated column.`,
    })
  }
  if (column.identity !== undefined && overriding === 'user') return { kind: 'default', type: OID.unknown, typmod: -1 }
  if (column.identity === 'always' && overriding === 'none') {
    throw errorAt(b, '428C9', `cannot insert a non-DEFAULT value into column "${column.name}"`, undefined, {
      detail: `Column "${column.name}" is an identity column defined as GENERATED ALWAYS.`,
      hint: 'Use OVERRIDING SYSTEM VALUE to override.',
    })
  }
  return e
}
