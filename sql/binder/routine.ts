/**
 * Functions and procedures written in SQL: their bodies' statements, bound with the parameters in sight, the last one's rows
 * brought to what the function returns; and the call of a procedure. What cannot be returned is refused with 42P13
 * (PostgreSQL's check_sql_fn_retval).
 */
import type { FuncCall, Node } from '@pgsql/types'
import type { Oid } from '../../storage/keys/brand.ts'
import type { FunctionRow } from '../catalog/catalog.ts'
import type { Expression } from '../plan/expression.ts'
import { type ColumnInfo, EMPTY_QUERY, type Query, type Target } from '../plan/query.ts'
import { type SqlError, sqlError } from '../types/error.ts'
import { OID } from '../types/oids.ts'
import { type BindContext, baseType, errorAt, typeName } from './context.ts'
import { canCoerce, coerceTo, isPolymorphic, resolvePolymorphic } from './expression/coerce.ts'
import { bindExpression } from './expression/expression.ts'
import { bestFunction, functionArguments, functionMissing, functionsNamed } from './expression/resolve.ts'
import { namesOf } from './expression/typename.ts'
import { createScope } from './scope.ts'
import { outputColumns } from './select/from.ts'
import { bindText } from './text.ts'

/** What a function gives for its last statement's rows. */
export type RoutineResult =
  /** Nothing: the statement's rows are of no interest. */
  | { readonly kind: 'void' }
  /** The first column. */
  | { readonly kind: 'value' }
  /** All columns as a row of these types. */
  | { readonly kind: 'row'; readonly types: readonly Oid[]; readonly names: readonly string[] }

/** The types of all parameters, OUT ones too, for arguments of these types. */
export const parameterTypesOf = (b: BindContext, row: FunctionRow, args: readonly Oid[]): readonly Oid[] =>
  (row.allArgTypes ?? row.argTypes).map((declared) =>
    isPolymorphic(declared) ? (resolvePolymorphic(b, args, row.argTypes, declared)?.result ?? declared) : declared,
  )

/** The columns of OUT parameters and TABLE(…), for arguments of these types. */
function outTypes(b: BindContext, row: FunctionRow, args: readonly Oid[]): { types: Oid[]; names: string[] } {
  const types: Oid[] = []
  const names: string[] = []
  row.allArgTypes?.forEach((declared, i) => {
    if (!'obt'.includes(row.argModes?.[i] ?? 'i')) return
    types.push(
      isPolymorphic(declared) ? (resolvePolymorphic(b, args, row.argTypes, declared)?.result ?? declared) : declared,
    )
    names.push(row.argNames?.[i] || `column${types.length}`)
  })
  return { types, names }
}

/**
 * The last statement's query with its columns converted; `args` and `returns` are the types of the call. `final` undefined:
 * there is none, or it is no query. `listed`: the column definition list of a call that has one.
 */
export function bindRoutineResult(
  b: BindContext,
  row: FunctionRow,
  args: readonly Oid[],
  returns: Oid,
  final: Query | undefined,
  listed?: readonly Pick<ColumnInfo, 'name' | 'type' | 'typmod'>[],
): { readonly query: Query | undefined; readonly result: RoutineResult } {
  const outs = outTypes(b, row, args)
  if (returns === OID.void || (row.kind === 'p' && outs.types.length === 0))
    return { query: final, result: { kind: 'void' } }
  const columns = final === undefined ? [] : outputColumns(final)
  const wanted = row.kind === 'p' ? OID.record : returns
  if (final === undefined || (final.command !== 'select' && columns.length === 0)) {
    throw mismatch(b, returns, "Function's final statement must be SELECT or INSERT/UPDATE/DELETE RETURNING.")
  }
  const composite = b.catalog.typeRow(baseType(b, wanted))?.kind === 'c'
  if (wanted !== OID.record && !composite) {
    if (columns.length !== 1) throw mismatch(b, wanted, 'Final statement must return exactly one column.')
    return { query: converted(b, final, [wanted], wanted, false), result: { kind: 'value' } }
  }
  // One column that is the row itself.
  if (columns.length === 1 && row.kind !== 'p' && isRow(b, columns[0]!.type)) {
    if (columns[0]!.type === wanted) return { query: final, result: { kind: 'value' } }
    if (canCoerce(b, [columns[0]!.type], [wanted], 'assignment'))
      return { query: converted(b, final, [wanted], wanted, false), result: { kind: 'value' } }
  }
  const relation = composite ? b.catalog.relation(b.catalog.typeRow(baseType(b, wanted))!.relation) : undefined
  const fields = relation?.columns.filter((column) => !column.dropped)
  // A function's only OUT parameter is its result, not a field of it.
  const hasOuts = outs.types.length > (row.kind === 'p' ? 0 : 1)
  const types = fields?.map((field) => field.type) ?? (hasOuts ? outs.types : listed?.map(({ type }) => type))
  const names = fields?.map((field) => field.name) ?? (hasOuts ? outs.names : (listed ?? []).map(({ name }) => name))
  if (types === undefined) {
    // RETURNS record: whatever comes.
    const settled = columns.map((column) => (column.type === OID.unknown ? OID.text : column.type))
    return {
      query: converted(b, final, settled, wanted, true),
      result: { kind: 'row', types: settled, names: columns.map((column) => column.name) },
    }
  }
  if (columns.length < types.length) throw mismatch(b, wanted, 'Final statement returns too few columns.')
  if (columns.length > types.length) throw mismatch(b, wanted, 'Final statement returns too many columns.')
  const typmods = (fields ?? listed)?.map((field) => field.typmod)
  const query = converted(b, final, types, wanted, true, typmods)
  if (baseType(b, wanted) === wanted) return { query, result: { kind: 'row', types, names } }
  return { query: asDomain(b, query, wanted, names), result: { kind: 'value' } }
}

/** The query's columns as one value of a domain over a composite type, which has to pass its checks. */
function asDomain(b: BindContext, query: Query, domain: Oid, names: readonly string[]): Query {
  const joined = (targets: readonly Target[]): Target[] => {
    const fields = targets.map(({ expression }) => expression)
    const row: Expression = { kind: 'row', fields, names, type: baseType(b, domain), typmod: -1 }
    return [{ ...targets[0]!, expression: coerceTo(b, row, domain, -1, 'assignment', 'implicit') }]
  }
  if (query.command !== 'select')
    return { ...query, modify: { ...query.modify!, returning: joined(query.modify!.returning) } }
  const outer = overSubquery(query)
  return { ...outer, targets: joined(outer.targets) }
}

const isRow = (b: BindContext, type: Oid): boolean =>
  type === OID.record || b.catalog.typeRow(baseType(b, type))?.kind === 'c'

const mismatch = (b: BindContext, returns: Oid, detail: string): SqlError =>
  sqlError('42P13', `return type mismatch in function declared to return ${typeName(b, returns)}`, { detail })

/** The query with its columns of these types, as on assignment. */
function converted(
  b: BindContext,
  query: Query,
  types: readonly Oid[],
  returns: Oid,
  several: boolean,
  typmods: readonly number[] = [],
): Query {
  const columns = outputColumns(query)
  if (columns.every((column, i) => column.type === types[i] && [-1, column.typmod].includes(typmods[i] ?? -1)))
    return query
  const convert = (e: Expression, i: number): Expression => {
    if (e.type !== OID.unknown && !canCoerce(b, [e.type], [types[i]!], 'assignment')) {
      throw mismatch(
        b,
        returns,
        several
          ? `Final statement returns ${typeName(b, e.type)} instead of ${typeName(b, types[i]!)} at column ${i + 1}.`
          : `Actual return type is ${typeName(b, e.type)}.`,
      )
    }
    return coerceTo(b, e, types[i]!, typmods[i] ?? -1, 'assignment', 'implicit')
  }
  if (query.command !== 'select') {
    const returning = query.modify!.returning.map((target, i) => ({
      ...target,
      expression: convert(target.expression, i),
    }))
    return { ...query, modify: { ...query.modify!, returning } }
  }
  // ROW(…) becomes a composite field by field, which can be done only where it is written.
  const isRowWritten = (target: Target, i: number): boolean =>
    !target.junk && target.expression.kind === 'row' && target.expression.type === OID.record && types[i] !== OID.record
  if (query.targets.some(isRowWritten)) {
    const targets = query.targets.map((target, i) =>
      target.junk ? target : { ...target, expression: convert(target.expression, i) },
    )
    return { ...query, targets }
  }
  const outer = overSubquery(query)
  return {
    ...outer,
    targets: outer.targets.map((target, i) => ({ ...target, expression: convert(target.expression, i) })),
  }
}

/** SELECT * FROM (query): its columns can be converted without changing what it sorts or groups by. */
export function overSubquery(query: Query): Query {
  const columns = outputColumns(query)
  const targets = columns.map(({ name, type, typmod }, i): Target => {
    const expression: Expression = { kind: 'var', level: 0, relation: 0, column: i + 1, type, typmod }
    return { name, expression, junk: false, tableOid: 0 as Oid, columnNumber: 0 }
  })
  return {
    ...EMPTY_QUERY,
    relations: [{ kind: 'subquery', query, alias: 'q', aliased: true, columns, lateral: false }],
    from: [{ kind: 'relation', relation: 0 }],
    targets,
  }
}

/** The procedure that CALL means and its arguments, without columns. Throws 42809 for a function, 42883 for nothing. */
export function bindProcedureCall(
  b: BindContext,
  node: FuncCall,
): { readonly row: FunctionRow; readonly args: readonly Expression[] } {
  const path = namesOf(node.funcname)
  const name = path.at(-1)!
  const schema = path.length > 1 ? path.at(-2) : undefined
  const scope = createScope(undefined, 'call')
  // JDBC declares an OUT parameter as void.
  if (!b.parametersFixed)
    for (const [i, type] of b.parameters.entries()) if (type === OID.void) b.parameters[i] = OID.unknown
  const given = (node.args ?? []).map((arg) => ('NamedArgExpr' in arg ? arg.NamedArgExpr : undefined))
  const names = given.map((each) => each?.name)
  const nodes: readonly Node[] = (node.args ?? []).map((arg, i) => given[i]?.arg ?? arg)
  const all = nodes.map((each) => bindExpression(b, scope, each))
  // OUT parameters have places in the call. What stands there only helps to choose among procedures.
  const isVariadic = node.func_variadic === true
  const named = functionsNamed(b, schema, name, node.location)
  const whole = bestFunction(
    b,
    named.map(withOutputsAsInputs),
    all.map(({ type }) => type),
    names,
    isVariadic,
  )
  const rows = whole.kind === 'found' ? named.filter(({ oid }) => oid === whole.row.oid) : named
  const isOut = outPlaces(rows, names)
  const args = all.filter((_, i) => !isOut[i])
  const kept = names.filter((_, i) => !isOut[i])
  const types = args.map((arg) => arg.type)
  const match =
    whole.kind === 'found' && whole.row.kind !== 'p' ? whole : bestFunction(b, rows, types, kept, isVariadic)
  if (match.kind !== 'found') {
    const missing = functionMissing(b, schema, name, types, kept, match.kind, node.location)
    throw errorAt(b, missing.code, missing.message.replace(/^function/, 'procedure'), node.location, {
      hint: missing.fields.hint
        ?.replace('No function', 'No procedure')
        .replace('candidate function', 'candidate procedure'),
    })
  }
  const { row } = match
  if (row.kind !== 'p') {
    const signature = `${row.name}(${all.map(({ type }) => typeName(b, type)).join(', ')})`
    throw errorAt(b, '42809', `${signature} is not a procedure`, node.location, {
      hint: 'To call a function, use SELECT.',
    })
  }
  const resolved = functionArguments(b, match.candidate, args, (text, type) => bindText(b, text, type))
  const actual = withActualTypes(
    b,
    row,
    resolved.args.map((arg) => arg.type),
  )
  // A parameter in such a place is never read, but the client has to be told its type.
  all.forEach((arg, i) => {
    const place = names[i] === undefined ? i : row.argNames!.indexOf(names[i])
    if (isOut[i] && arg.kind === 'param' && arg.type === OID.unknown)
      b.parameters[arg.index - 1] = actual.allArgTypes![place]!
  })
  return { row: actual, args: resolved.args }
}

/** A polymorphic procedure as this call has it. */
function withActualTypes(b: BindContext, row: FunctionRow, argTypes: readonly Oid[]): FunctionRow {
  if (!row.argTypes.some(isPolymorphic)) return row
  return {
    ...row,
    argTypes,
    ...(row.allArgTypes === undefined ? {} : { allArgTypes: parameterTypesOf(b, row, argTypes) }),
  }
}

function withOutputsAsInputs(row: FunctionRow): FunctionRow {
  const { argModes: _, ...plain } = row
  return { ...plain, argTypes: row.allArgTypes ?? row.argTypes }
}

/** Which arguments stand for OUT parameters. `names`: of the arguments, where they have one. */
function outPlaces(rows: readonly FunctionRow[], names: readonly (string | undefined)[]): readonly boolean[] {
  for (const { kind, argModes: modes, argNames = [], argDefaults, variadic } of rows) {
    if (kind !== 'p' || modes?.includes('o') !== true) continue
    if (names.length < modes.length - argDefaults || (names.length > modes.length && variadic === 0)) continue
    return names.map((each, i) => modes[each === undefined ? i : argNames.indexOf(each)] === 'o')
  }
  return []
}
