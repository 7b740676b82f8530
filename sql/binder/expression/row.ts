/**
 * Values that are rows: which fields they have, where that is known from the query, and reading one of them, or all.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import { columnInfo } from '../../catalog/descriptors/stored-query.ts'
import { collationOfColumn, collationPart } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Query, Relation, SetOperation } from '../../plan/query.ts'
import { OID } from '../../types/oids.ts'
import { type BindContext, baseType, domainCollation, errorAt, typeName } from '../context.ts'
import type { Scope } from '../scope.ts'
import { isPolymorphic, resolvePolymorphic } from './coerce.ts'

export interface StarColumn {
  readonly name: string
  readonly expression: Expression
}

/** The fields of a composite value, as `(row).*` lists them. */
export function expandRow(b: BindContext, row: Expression, location?: number): StarColumn[] {
  const fields = rowFields(b, row)
  if (fields === undefined) throw errorAt(b, '42809', `type ${typeName(b, row.type)} is not composite`, location)
  return fields.map((field, index) => ({
    name: field.name,
    expression: fieldOf(row, index, field),
  }))
}

export interface RowField {
  readonly name: string
  readonly type: Oid
  readonly typmod: number
  readonly collation?: Oid
}

/** Fields of values of type record, noted where a column is found: a subquery's row, a column that holds one. */
const shapes = new WeakMap<Expression, readonly RowField[]>()

/** Notes the fields of a column of type record (expandRecordVariable): they are known where the row was made. */
export function noteShape(b: BindContext, scope: Scope, e: Expression): void {
  if (e.kind !== 'var' || (e.type !== OID.record && e.column !== 0)) return
  let at: Scope | undefined = scope
  for (let i = 0; i < e.level; i++) at = at?.parent
  const relation = at?.relations[e.relation]
  const fields = relation && shapeOf(b, relation, e.column, levelOf(at!))
  if (fields === undefined) return
  // A table's row has the names that FROM gave its columns.
  const own = e.type === OID.record ? fields : rowFields(b, e)
  if (own?.length === fields.length)
    shapes.set(
      e,
      own.map((field, i) => ({ ...field, name: fields[i]!.name })),
    )
}

/** A query around a column, bound already or still being bound: what its references by level lead to. */
interface Level {
  readonly relations: readonly Relation[]
  readonly cte: (name: string) => Query | undefined
  readonly parent: () => Level | undefined
}

const levelOf = ({ relations, ctes, parent }: Scope): Level => ({
  relations,
  cte(name) {
    const cte = ctes.find((each) => each.name === name)
    return cte?.query?.query ?? cte?.base
  },
  parent: () => parent && levelOf(parent),
})

const above = (level: Level | undefined, by: number): Level | undefined =>
  by === 0 ? level : above(level?.parent(), by - 1)

function shapeOf(b: BindContext, relation: Relation, column: number, level: Level): readonly RowField[] | undefined {
  if (column === 0) return relation.columns.filter((each) => each.type !== 0)
  // A WITH query sees what is around its definition, not around its reader.
  const around = relation.kind === 'cte' ? above(level, relation.level) : level
  const query =
    relation.kind === 'subquery' ? relation.query : relation.kind === 'cte' ? around?.cte(relation.name) : undefined
  if (query === undefined) return undefined
  const { relations, ctes, setOperation } = query
  const own: Level = { relations, cte: (name) => ctes.find((each) => each.name === name)?.query, parent: () => around }
  if (setOperation !== undefined) return shapeOf(b, relations[leftmostLeaf(setOperation)]!, column, own)
  const targets = (query.command === 'select' ? query.targets : (query.modify?.returning ?? [])).filter(
    (each) => !each.junk,
  )
  const e = targets[column - 1]?.expression
  if (e === undefined || e.type !== OID.record) return undefined
  if (e.kind !== 'var') return rowFields(b, e)
  const holder = above(own, e.level)
  const inner = holder?.relations[e.relation]
  return shapes.get(e) ?? (inner && shapeOf(b, inner, e.column, holder!))
}

const leftmostLeaf = (tree: SetOperation): number => (tree.kind === 'leaf' ? tree.relation : leftmostLeaf(tree.left))

/** Names and types of a composite expression's fields, when they can be known. */
export function rowFields(b: BindContext, e: Expression): readonly RowField[] | undefined {
  const noted = shapes.get(e)
  if (noted !== undefined) return noted
  if (e.kind === 'param' && e.type === OID.record) return b.variables?.fields(e.index)
  const row = b.catalog.typeRow(baseType(b, e.type))
  if (row?.kind === 'c') {
    const relation = b.catalog.relation(row.relation)
    return relation?.columns.filter((column) => !column.dropped).map((column) => columnInfo(column))
  }
  if (e.kind === 'row')
    return e.fields.map((field, i) => ({
      name: e.names?.[i] ?? `f${i + 1}`,
      type: field.type,
      typmod: field.typmod,
      ...collationPart(field),
    }))
  if (e.kind === 'call') return outColumns(b, e.function, e.type, e.args)
  return undefined
}

/** The PL/pgSQL variable that `name.*` can mean: only one that has fields. */
export function rowVariable(b: BindContext, names: readonly string[]): Expression | undefined {
  const variable = b.variables?.find(names, false)
  return variable !== undefined && rowFields(b, variable) !== undefined ? variable : undefined
}

/** Output columns of a function with OUT parameters. */
export function outColumns(
  b: BindContext,
  fn: Oid,
  result: Oid,
  args: readonly Expression[] = [],
): RowField[] | undefined {
  const row = b.catalog.function(fn)
  if (row?.allArgTypes === undefined || row.argModes === undefined || result !== OID.record) return undefined
  const columns: RowField[] = []
  const given = args.map((arg) => arg.type)
  row.allArgTypes.forEach((declared, i) => {
    const settled = isPolymorphic(declared) ? resolvePolymorphic(b, given, row.argTypes, declared)?.result : undefined
    const type = settled ?? declared
    if ('obt'.includes(row.argModes![i]!))
      columns.push({
        name: row.argNames?.[i] || `column${columns.length + 1}`,
        type,
        typmod: -1,
        ...domainCollation(b, type),
      })
  })
  return columns
}

export function bindField(b: BindContext, e: Expression, name: string, location?: number): Expression {
  const fields = rowFields(b, e)
  if (fields === undefined) {
    if (e.type === OID.record)
      throw errorAt(b, '42703', `could not identify column "${name}" in record data type`, location)
    throw errorAt(
      b,
      '42809',
      `column notation .${name} applied to type ${typeName(b, e.type)}, which is not a composite type`,
      location,
    )
  }
  const index = fields.findIndex((field) => field.name === name)
  if (index < 0) {
    throw errorAt(
      b,
      '42703',
      e.type === OID.record
        ? `could not identify column "${name}" in record data type`
        : `column "${name}" not found in data type ${typeName(b, e.type)}`,
      location,
    )
  }
  const field = fields[index]!
  return fieldOf(e, index, field)
}

const fieldOf = (arg: Expression, index: number, field: RowField): Expression => ({
  kind: 'field',
  arg,
  index,
  name: field.name,
  type: field.type,
  typmod: field.typmod,
  ...collationOfColumn(field),
})
