/**
 * What a call of a function in SQL stands for, where that can be said without running it.
 *
 *     is_open(status)          →   status in ('new', 'paid')
 *     from orders_of(c.id) o   →   from lateral (select * from orders where customer_id = c.id) o
 *
 * Which functions these are follows PostgreSQL (its wiki, "Inlining of SQL functions"). Here are the bodies, with their parameters;
 * sql/session/inlining.ts puts them into a query.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import { FIRST_USER_OID } from '../../catalog/builtin/bootstrap.ts'
import type { Catalog, FunctionRow } from '../../catalog/catalog.ts'
import { LANGUAGE } from '../../catalog/languages.ts'
import type { Call, Expression } from '../../plan/expression.ts'
import { type ColumnInfo, EMPTY_QUERY, type Query } from '../../plan/query.ts'
import { mapTree, raiseExpression, replaceVars, sameExpression, some } from '../../plan/walk.ts'
import { SqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import type { BindContext } from '../context.ts'
import { bindRoutineResult } from '../routine.ts'
import { type BodyReader, lookupsIn, namesIn, statementsOf } from '../routine-body.ts'
import { bindQuery } from '../select/select.ts'

/** Who reads bodies. */
export interface BodyBinder {
  readonly catalog: Catalog
  readonly strings: BodyReader
  contextFor(source: string, parameters: readonly Oid[]): BindContext
}

/** `b` has noted what the body names. */
export interface WrittenOut<T> {
  readonly b: BindContext
  readonly body: T
}

/** It runs as its caller does: with the same role and settings. */
export const mayBeWrittenOut = (row: FunctionRow): boolean =>
  row.oid >= FIRST_USER_OID &&
  row.language === LANGUAGE.sql &&
  row.body !== undefined &&
  row.kind === 'f' &&
  !row.securityDefiner &&
  row.config === undefined &&
  row.returnType !== OID.void

/** Of a function that gives one value. Throws what its body's mistakes are. */
export function expressionOf(binder: BodyBinder, row: FunctionRow, call: Call): WrittenOut<Expression> | undefined {
  if (row.returnsSet || row.returnType === OID.record) return undefined
  const bound = boundBody(binder, row, call)
  if (bound === undefined || !isPlain(bound.written) || bound.result.kind !== 'value') return undefined
  const { b, written, query } = bound
  // Where the result is converted, that is a query around the one that was written.
  const body = replaceVars(query.targets[0]!.expression, () => written.targets[0]!.expression)
  if (some(body, ({ kind }) => kind === 'subquery' || kind === 'aggregate' || kind === 'window')) return undefined
  return row.strict && !isStrict(binder.catalog, body, row.argTypes.length) ? undefined : { b, body }
}

/** Of a function that gives rows, with the columns that FROM has for it. Throws what its body's mistakes are. */
export function queryOf(
  binder: BodyBinder,
  row: FunctionRow,
  call: Call,
  listed: readonly ColumnInfo[],
): WrittenOut<Query> | undefined {
  if (!row.returnsSet || row.strict || row.volatility === 'v') return undefined
  const bound = boundBody(binder, row, call, listed)
  return bound && { b: bound.b, body: bound.query }
}

/** With the calls that stand for expressions written out, to be compared with another such. `within`: the functions around it. */
export function spelledOut(b: BindContext, e: Expression, within: readonly Oid[] = []): Expression {
  const { catalog, searchPath, typeContext } = b
  const contextFor: BodyBinder['contextFor'] = (source, parameters) => ({
    catalog,
    searchPath,
    typeContext,
    source,
    parameters: [...parameters],
    parametersFixed: true,
    dependsOnSettings: false,
    dependsOnClock: false,
    relationsUsed: new Set(),
    accesses: new Map(),
    viewAccesses: [],
    notice() {},
  })
  const binder: BodyBinder = { catalog, contextFor, strings: { ofBody: (row) => row.body! } }
  return mapTree(e, (node) => {
    if (node.kind !== 'call' || within.includes(node.function)) return node
    const row = catalog.function(node.function)!
    const found = mayBeWrittenOut(row) && unlessMistaken(() => expressionOf(binder, row, node))
    return found ? withArguments(spelledOut(b, found.body, [...within, row.oid]), node.args) : node
  })
}

/** Of errors that binding a body can raise: data, schemas, names and types, features. */
const MISTAKES = /^(22|3F|42|0A)/

/** A body with a mistake stays a call, which raises the error if it is ever made. So does one that says 'now'. */
export function unlessMistaken<T>(bind: () => WrittenOut<T> | undefined): WrittenOut<T> | undefined {
  try {
    const found = bind()
    return found?.b.dependsOnClock === true ? undefined : found
  } catch (error) {
    if (error instanceof SqlError && MISTAKES.test(error.code)) return undefined
    throw error
  }
}

export const withArguments = <T>(body: T, args: readonly Expression[]): T =>
  mapTree(body, (node, depth) => (node.kind === 'param' ? raiseExpression(args[node.index - 1]!, depth) : node))

function boundBody(binder: BodyBinder, row: FunctionRow, call: Call, listed?: readonly ColumnInfo[]) {
  const { catalog } = binder
  const { nodes, source } = statementsOf(binder.strings, catalog, row)
  if (nodes.length !== 1 || !('SelectStmt' in nodes[0]!) || nodes[0].SelectStmt.intoClause !== undefined)
    return undefined
  const types = row.argTypes.map((type, i) => (catalog.typeRow(type)?.kind === 'p' ? call.args[i]!.type : type))
  const b = { ...binder.contextFor(source, types), ...lookupsIn(row), routine: namesIn(row) }
  // By standard_conforming_strings.
  b.dependsOnSettings = row.body!.includes('\\')
  const written = bindQuery(b, undefined, nodes[0])
  const { query = written, result } = bindRoutineResult(b, row, types, call.type, written, listed)
  return { b, written, query, result }
}

/** SELECT e, and nothing else. */
const isPlain = (query: Query): boolean =>
  query.targets.length === 1 && sameExpression({ ...query, targets: [] }, EMPTY_QUERY)

/** NULL whenever one of the parameters is. */
function isStrict(catalog: Catalog, e: Expression, parameters: number): boolean {
  const used = new Set<number>()
  const hasOther = some(e, (node) => {
    if (node.kind === 'param') used.add(node.index)
    if (node.kind === 'call') return catalog.function(node.function)?.strict !== true
    return !['const', 'param', 'relabel', 'coerce-io', 'array-coerce', 'field', 'not'].includes(node.kind)
  })
  return !hasOther && used.size === parameters
}
