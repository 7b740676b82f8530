/** Values on their way into columns, or into parts of columns: conversions, defaults, and the list after SET. */
import type { Node, SelectStmt } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import { SYSTEM_COLUMNS } from '../../catalog/builtin/system-columns.ts'
import type { ColumnRow, RelationRow } from '../../catalog/catalog.ts'
import { domainDefault } from '../../catalog/types/domains.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Assignment } from '../../plan/query.ts'
import { replaceVars } from '../../plan/walk.ts'
import { notSupported } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import { type BindContext, baseType, errorAt, mention, placeOf, typeName } from '../context.ts'
import { canCoerce, coerceTo } from '../expression/coerce.ts'
import { bindExpression } from '../expression/expression.ts'
import { rowFields } from '../expression/row.ts'
import { bindWithStars, starOf } from '../expression/star.ts'
import { bindSubscript } from '../expression/subscript.ts'
import { locationOf } from '../expression/syntax.ts'
import { createScope, type Scope, within } from '../scope.ts'

export function findTargetColumn(b: BindContext, row: RelationRow, name: string, location?: number): ColumnRow {
  const column = row.columns.find((each) => !each.dropped && each.name === name)
  if (column === undefined)
    throw errorAt(b, '42703', `column "${name}" of relation "${row.name}" does not exist`, location)
  mention(b, 'column', row.oid, location, { column: column.number })
  return column
}

export const nullOf = (column: { readonly type: Oid; readonly typmod: number }): Expression => ({
  kind: 'const',
  value: null,
  type: column.type,
  typmod: column.typmod,
})

/** The default of a column as an expression; NULL when it has none. */
function defaultOf(b: BindContext, column: ColumnRow): Expression {
  if (column.default !== undefined && column.generated === undefined) return column.default
  return domainDefault(b.catalog, column.type) ?? nullOf(column)
}

/** A value on its way into a column: 42804 with PostgreSQL's words when the type does not fit. */
export function assignTo(b: BindContext, column: ColumnRow, e: Expression, location?: number, part?: Part): Expression {
  if (e.kind === 'default' && part !== undefined) {
    throw errorAt(
      b,
      '0A000',
      `cannot set ${part.kind === 'field' ? 'a subfield' : 'an array element'} to DEFAULT`,
      part.location,
    )
  }
  if (e.kind === 'default') return column.generated === undefined ? defaultOf(b, column) : nullOf(column)
  if (e.type !== OID.unknown && e.type !== column.type && !canCoerce(b, [e.type], [column.type], 'assignment')) {
    throw errorAt(
      b,
      '42804',
      part === undefined || part.kind === 'field'
        ? `${part === undefined ? 'column' : 'subfield'} "${part?.name ?? column.name}" is of type ${typeName(b, column.type)} but expression is of type ${typeName(b, e.type)}`
        : `subscripted assignment to "${part.name}" requires type ${typeName(b, column.type)} but expression is of type ${typeName(b, e.type)}`,
      part?.location ?? location ?? placeOf(e),
      {
        hint: 'You will need to rewrite or cast the expression.',
      },
    )
  }
  return coerceTo(b, e, column.type, column.typmod, 'assignment', 'implicit', location)
}

/** A part of a column that is assigned to: an element, a slice, a field, or one inside another. */
export interface Part {
  /** The column as if it were of the part's type. */
  readonly column: ColumnRow
  /** What the last step is, and its name: for errors. */
  readonly kind: 'field' | 'element'
  readonly name: string
  readonly location: number | undefined
  /** The whole with the part replaced. */
  assign(whole: Expression, value: Expression): Expression
}

export function partOf(
  b: BindContext,
  scope: Scope,
  column: ColumnRow,
  steps: readonly Node[],
  location?: number,
): Part | undefined {
  if (steps.length === 0) return undefined
  const target = readPart(b, scope, column.name, nullOf(column), steps, location)
  const { default: _, generated: __, identity: ___, ...plain } = column
  const last = steps.at(-1)
  const named = steps.filter((step) => 'String' in step).at(-1)
  return {
    column: { ...plain, type: target.type, typmod: target.typmod },
    kind: last !== undefined && 'String' in last ? 'field' : 'element',
    name: named === undefined || !('String' in named) ? column.name : (named.String.sval ?? ''),
    location,
    assign(whole, value) {
      // Of several assignments to one column, only the last result has to satisfy its domain.
      const before = whole.kind === 'relabel' && baseType(b, whole.type) === whole.arg.type ? whole.arg : whole
      const after = writePart(b, scope, column.name, before, steps, value, location)
      return before === whole ? after : intoOwnType(b, whole.type, after)
    },
  }
}

/** How many of the steps are subscripts of one container. */
const subscripts = (steps: readonly Node[]): number => {
  const other = steps.findIndex((step) => !('A_Indices' in step))
  return other < 0 ? steps.length : other
}

function readPart(
  b: BindContext,
  scope: Scope,
  name: string,
  whole: Expression,
  steps: readonly Node[],
  location?: number,
): Expression {
  if (steps.length === 0) return whole
  const count = subscripts(steps)
  if (count > 0) {
    const element = bindSubscript(b, scope, whole, steps.slice(0, count), undefined)
    return readPart(b, scope, name, element, steps.slice(count), location)
  }
  return readPart(b, scope, name, fieldOf(b, name, whole, steps[0]!, location).field, steps.slice(1), location)
}

function writePart(
  b: BindContext,
  scope: Scope,
  name: string,
  whole: Expression,
  steps: readonly Node[],
  value: Expression,
  location?: number,
): Expression {
  if (steps.length === 0) return value
  const count = subscripts(steps)
  if (count > 0) {
    const own = steps.slice(0, count)
    const rest = steps.slice(count)
    if (rest.length === 0) return intoOwnType(b, whole.type, bindSubscript(b, scope, whole, own, value))
    const read = bindSubscript(b, scope, whole, own, undefined)
    const old: Expression = { kind: 'case-test', type: read.type, typmod: read.typmod }
    const stored = bindSubscript(b, scope, whole, own, writePart(b, scope, name, old, rest, value, location))
    return intoOwnType(b, whole.type, { ...stored, readsPart: true })
  }
  const { index, all } = fieldOf(b, name, whole, steps[0]!, location)
  // What earlier assignments have put into fields is computed once.
  const kept = (i: number): Expression =>
    whole.kind === 'row' ? whole.fields[i]! : { kind: 'field', arg: whole, index: i, ...all[i]! }
  const next = writePart(b, scope, name, kept(index), steps.slice(1), value, location)
  const fields = all.map((_, i) => (i === index ? next : kept(i)))
  const names = all.map((each) => each.name)
  return intoOwnType(b, whole.type, { kind: 'row', fields, names, type: baseType(b, whole.type), typmod: -1 })
}

/** A domain's rules are asked again when a part of its value has been replaced. */
const intoOwnType = (b: BindContext, type: Oid, e: Expression): Expression =>
  baseType(b, type) === type ? e : coerceTo(b, { ...e, type: baseType(b, type) }, type, -1, 'assignment', 'implicit')

function fieldOf(b: BindContext, column: string, whole: Expression, step: Node, location?: number) {
  const name = 'String' in step ? (step.String.sval ?? '') : ''
  const type = typeName(b, whole.type)
  const refused = `cannot assign to field "${name}" of column "${column}" because`
  const all = rowFields(b, whole)
  if (all === undefined) throw errorAt(b, '42804', `${refused} its type ${type} is not a composite type`, location)
  const index = all.findIndex((each) => each.name === name)
  if (index < 0) throw errorAt(b, '42703', `${refused} there is no such column in data type ${type}`, location)
  const field: Expression = { kind: 'field', arg: whole, index, ...all[index]! }
  return { field, index, all }
}

/** PL/pgSQL's `x[i].f := value`: the whole with that part replaced. `convert` brings the value to the part's type. */
export function bindPart(
  b: BindContext,
  name: string,
  whole: Expression,
  steps: readonly Node[],
  convert: (part: { readonly type: Oid; readonly typmod: number }) => Expression,
): Expression {
  const scope = createScope(undefined, 'other')
  return writePart(b, scope, name, whole, steps, convert(readPart(b, scope, name, whole, steps)))
}

/** DEFAULT stands for a whole value only. */
export const bindOrDefault = (b: BindContext, scope: Scope, node: Node): Expression =>
  'SetToDefault' in node ? { kind: 'default', type: OID.unknown, typmod: -1 } : bindExpression(b, scope, node)

export function bindAssignments(b: BindContext, scope: Scope, row: RelationRow, nodes: readonly Node[]): Assignment[] {
  const values = new Map<number, Expression>()
  const kept = new Map<number, Expression>()
  for (const [position, node] of nodes.entries()) {
    if (!('ResTarget' in node)) throw notSupported('this assignment')
    const { name, val, indirection, location } = node.ResTarget
    const isNamed = (each: { readonly name: string }): boolean => each.name === name
    if (row.kind === 'r' && SYSTEM_COLUMNS.some(isNamed) && !row.columns.some(isNamed))
      throw errorAt(b, '0A000', `cannot assign to system column "${name}"`, location)
    const column = findTargetColumn(b, row, name!, location)
    const value = within(scope, 'update', () => assignedValue(b, scope, val!, position))
    const steps = indirection ?? []
    if (column.generated !== undefined && value.kind !== 'default') {
      throw errorAt(b, '428C9', `column "${column.name}" can only be updated to DEFAULT`, undefined, {
        detail: `Column "${column.name}" is a generated column.`,
      })
    }
    // UPDATE has no OVERRIDING SYSTEM VALUE. Who applies a peer's changes, and only a superuser can say so, sets what the peer drew.
    const { isReplica, checksForeignKeys, isReplaying } = b.typeContext.settings
    const isForPeer = isReplaying === true || (isReplica === true && checksForeignKeys === true)
    if (column.identity === 'always' && value.kind !== 'default' && !isForPeer) {
      throw errorAt(b, '428C9', `column "${column.name}" can only be updated to DEFAULT`, undefined, {
        detail: `Column "${column.name}" is an identity column defined as GENERATED ALWAYS.`,
      })
    }
    const part = within(scope, 'update', () => partOf(b, scope, column, steps, location))
    if (part !== undefined) {
      const { number, type, typmod } = column
      const before: Expression = values.get(number) ?? {
        kind: 'var',
        level: 0,
        relation: 0,
        column: number,
        type,
        typmod,
      }
      if (!values.has(number)) kept.set(number, before)
      values.set(number, part.assign(before, assignTo(b, part.column, value, location, part)))
      continue
    }
    if (values.has(column.number)) throw errorAt(b, '42601', `multiple assignments to same column "${column.name}"`)
    values.set(column.number, assignTo(b, withOwnDefault(b, row, column), value, locationOf(val!)))
  }
  return [...values].map(([column, value]) => {
    const rest = kept.get(column)
    const onlyKeeps = rest !== undefined && withoutColumn(value, column, rest) === value
    return onlyKeeps ? { column, value, onlyKeeps } : { column, value }
  })
}

/** What the statement itself reads for an assignment. */
export const readFor = ({ column, value, onlyKeeps }: Assignment): Expression =>
  onlyKeeps ? withoutColumn(value, column) : value

const withoutColumn = (e: Expression, column: number, besides?: Expression): Expression =>
  replaceVars(e, (relation, at, read) =>
    relation === 0 && at === column && read !== besides ? nullOf(read) : undefined,
  )

/** SET … = DEFAULT in a view means the view's default: unlike INSERT, it never falls back on the table's. */
function withOwnDefault(b: BindContext, row: RelationRow, column: ColumnRow): ColumnRow {
  if (row.kind !== 'v' || column.generated !== undefined || column.identity !== undefined) return column
  return b.catalog.relation(row.oid)!.columns[column.number - 1]!
}

/** (a, b) = (x, y) and (a, b) = (SELECT …) come as one MultiAssignRef a column. */
export function assignedValue(b: BindContext, scope: Scope, node: Node, position: number): Expression {
  if (!('MultiAssignRef' in node)) return bindOrDefault(b, scope, node)
  const { source, colno, ncolumns } = node.MultiAssignRef
  const at = (colno ?? 1) - 1
  if ('RowExpr' in source!) {
    const fields = (source.RowExpr.args ?? []).flatMap((each) =>
      starOf(each) === undefined
        ? [() => bindOrDefault(b, scope, each)]
        : bindWithStars(b, scope, [each]).map((e) => () => e),
    )
    if (fields.length !== ncolumns)
      throw errorAt(b, '42601', 'number of columns does not match number of values', source.RowExpr.location)
    return fields[at]!()
  }
  if ('SubLink' in source!) {
    const select = source.SubLink.subselect!
    // A column of this name would be taken for the row.
    const name = '*SOURCE*'
    const alias: Node = { RangeSubselect: { subquery: select, alias: { aliasname: name } } }
    const wrapped: Node = {
      SubLink: {
        subLinkType: 'EXPR_SUBLINK',
        subselect: {
          SelectStmt: {
            targetList: [{ ResTarget: { val: { ColumnRef: { fields: [{ String: { sval: name } }] } } } }],
            fromClause: [alias],
          } as SelectStmt,
        },
      },
    }
    const record = bindExpression(b, scope, wrapped)
    if (record.kind !== 'subquery') throw notSupported('this row assignment')
    const inner = record.query.relations[0]!
    if (inner.columns.length !== ncolumns)
      throw errorAt(b, '42601', 'number of columns does not match number of values', source.SubLink.location)
    const info = inner.columns[at]!
    const arg: Expression = { ...record, link: { kind: 'scalar', item: position - at } }
    return { kind: 'field', arg, index: at, name: info.name, type: info.type, typmod: info.typmod }
  }
  const place = locationOf(source!)
  throw errorAt(b, '0A000', 'source for a multiple-column UPDATE item must be a sub-SELECT or ROW() expression', place)
}
