/**
 * Scalar expressions: parse trees to bound, typed trees. One handler a node tag, in one table; what is not in the table is
 * not supported and says so.
 */

import type { A_Expr, BoolExpr, CaseExpr, Node, SQLValueFunctionOp, TypeCast } from '@pgsql/types'
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import { namedRow } from '../../catalog/types/collations.ts'
import { tagOf } from '../../parser/parser.ts'
import { functionCall } from '../../plan/calls.ts'
import { collationPart } from '../../plan/collation.ts'
import type { Expression, SqlValueOp } from '../../plan/expression.ts'
import { mapMany, passNode } from '../../types/deadline.ts'
import { notSupported } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import { containers } from '../containers.ts'
import {
  arrayTypeOf,
  at,
  type BindContext,
  baseType,
  baseTypmod,
  elementType,
  errorAt,
  located,
  ownPlace,
  requireNamespace,
  typeName,
} from '../context.ts'
import type { OwnExpression } from '../rewrite/rule-context.ts'
import type { Scope } from '../scope.ts'
import { placeAggregate, placeSetReturning, refuseSetReturning } from '../select/placement.ts'
import {
  canCoerce,
  cannotCast,
  coerceTo,
  coerceToBoolean,
  coerceToCommon,
  collated,
  commonTypeOf,
  commonTypmod,
  findPathway,
  isPolymorphic,
  isString,
  parentTable,
  selectCommonType,
  settleUnknown,
  untypedBeside,
} from './coerce.ts'
import { bindColumn } from './column.ts'
import { bindAnyArray, bindDistinct, bindRowComparison, isNullConstant, negate, nullTest } from './comparison.ts'
import { BOOL, bindConstant, bindParameter, text } from './constant.ts'
import { bindBinary, bindPrefix, type OperatorName } from './resolve.ts'
import { bindWithStars } from './star.ts'
import { bindSubLink } from './subquery.ts'
import { bindIndirection } from './subscript.ts'
import { isRow, locationOf, operatorName } from './syntax.ts'
import { namesOf, resolveTypeName, warnOfPrecision } from './typename.ts'
import { bindXml, bindXmlSerialize } from './xml.ts'

type Intersect<U> = (U extends unknown ? (k: U) => void : never) extends (k: infer I) => void ? I : never

type Bodies = Intersect<Node>

type Handlers = { readonly [K in keyof Bodies]?: (b: BindContext, scope: Scope, node: Bodies[K]) => Expression } & {
  /** No node of the parser's: what a rule puts in a statement. */
  readonly OwnExpression: (b: BindContext, scope: Scope, node: OwnExpression) => Expression
}

export function bindExpression(b: BindContext, scope: Scope, node: Node): Expression {
  passNode()
  const tag = tagOf(node) as keyof Bodies
  const handler = HANDLERS[tag] as ((b: BindContext, scope: Scope, body: unknown) => Expression) | undefined
  if (handler === undefined) throw notSupported(FEATURES[tag] ?? `expression ${tag}`)
  const body = (node as Bodies)[tag] as { readonly location?: number }
  const e = handler(b, scope, body)
  return ownPlace(e) === undefined ? located(e, body.location) : e
}

const FEATURES: Readonly<Record<string, string>> = {
  JsonFuncExpr: 'SQL/JSON query function',
  JsonObjectConstructor: 'SQL/JSON constructor',
  JsonArrayConstructor: 'SQL/JSON constructor',
  JsonIsPredicate: 'IS JSON',
  MergeSupportFunc: 'MERGE',
}

export const bindList = (b: BindContext, scope: Scope, nodes: readonly Node[] | undefined): Expression[] =>
  (nodes ?? []).map((node) => bindExpression(b, scope, node))

const HANDLERS: Handlers = {
  OwnExpression: (b, scope, node) => node.bind(b, scope),
  A_Const: bindConstant,
  ColumnRef: bindColumn,
  ParamRef: (b, _, node) => bindParameter(b, node.number ?? 0, node.location),
  TypeCast: bindCast,
  A_Expr: (b, scope, node) => {
    const e = bindOperator(b, scope, node)
    if (e.kind === 'call' && e.setReturning) placeSetReturning(b, scope, node.location)
    return e
  },
  BoolExpr: bindBoolean,
  FuncCall: (b, scope, node) => containers().call(b, scope, node),
  // The parser knows a later JSON(…); here it is the type's name called as a function.
  JsonParseExpr: (b, scope, node) => {
    if (node.expr?.format !== undefined && node.expr.format.format_type !== 'JS_FORMAT_DEFAULT')
      throw notSupported('JSON() with FORMAT')
    if (node.unique_keys) throw notSupported('JSON() WITH UNIQUE KEYS')
    return containers().call(b, scope, {
      funcname: [{ String: { sval: 'json' } }],
      args: [node.expr!.raw_expr!],
      funcformat: 'COERCE_EXPLICIT_CALL',
      location: node.location!,
    })
  },
  CaseExpr: bindCase,
  XmlExpr: (b, scope, node) => bindXml(b, node, (each) => bindExpression(b, scope, each)),
  XmlSerialize: (b, scope, node) => bindXmlSerialize(b, node, (each) => bindExpression(b, scope, each)),
  SubLink: bindSubLink,
  A_Indirection: bindIndirection,
  NullTest: (b, scope, node) => {
    const arg = settleUnknown(b, bindExpression(b, scope, node.arg!))
    const kind = b.catalog.typeRow(baseType(b, arg.type))?.kind
    return {
      kind: 'is-null',
      arg,
      negated: node.nulltesttype === 'IS_NOT_NULL',
      argIsRow: arg.type === OID.record || kind === 'c',
      ...BOOL,
    }
  },
  BooleanTest: (b, scope, node) => {
    const [, negated, test] = /^IS_(NOT_)?(TRUE|FALSE|UNKNOWN)$/.exec(node.booltesttype!)!
    const name = `IS ${negated === undefined ? '' : 'NOT '}${test}`
    const arg = coerceToBoolean(b, bindExpression(b, scope, node.arg!), name)
    return {
      kind: 'boolean-test',
      arg,
      test: test!.toLowerCase() as 'true' | 'false' | 'unknown',
      negated: negated !== undefined,
      ...BOOL,
    }
  },
  CoalesceExpr: (b, scope, node) => {
    const before = scope.setReturningCalls
    const args = bindList(b, scope, node.args)
    const type = commonTypeOf(b, args, 'COALESCE')
    const converted = args.map((arg) => coerceToCommon(b, arg, type, 'COALESCE'))
    refuseSetReturning(b, scope, before, 'COALESCE')
    return { kind: 'coalesce', args: converted, type, typmod: commonTypmod(converted, type) }
  },
  MinMaxExpr: (b, scope, node) => {
    const args = bindList(b, scope, node.args)
    const name = node.op === 'IS_LEAST' ? 'LEAST' : 'GREATEST'
    const type = commonTypeOf(b, args, name)
    const converted = args.map((arg) => coerceToCommon(b, arg, type, name))
    if (b.catalog.btree(type) === undefined) {
      throw errorAt(b, '42883', `could not identify a comparison function for type ${typeName(b, type)}`, node.location)
    }
    return {
      kind: 'min-max',
      op: node.op === 'IS_LEAST' ? 'least' : 'greatest',
      args: converted,
      type,
      typmod: commonTypmod(converted, type),
    }
  },
  A_ArrayExpr: (b, scope, node) => bindArray(b, scope, node.elements ?? [], undefined, node.location),
  RowExpr: (b, scope, node) => {
    const fields = bindWithStars(b, scope, node.args ?? [])
    // Only the rows that SEARCH and CYCLE add have any.
    const names = node.colnames?.flatMap((name) => ('String' in name ? name.String.sval! : []))
    return { kind: 'row', fields, names, type: OID.record, typmod: -1 }
  },
  CollateClause: (b, scope, node) => {
    const arg = bindExpression(b, scope, node.arg!)
    const names = namesOf(node.collname)
    const collation = findCollation(b, names, node.location)
    const type = baseType(b, arg.type)
    if (arg.type !== OID.unknown && (b.catalog.typeRow(elementType(b, type) || type)?.collation ?? 0) === 0) {
      throw errorAt(b, '42804', `collations are not supported by type ${typeName(b, arg.type)}`, node.location)
    }
    return located(collated(b, arg, collation), node.location)
  },
  SQLValueFunction: (b, _, node) => {
    const op = SQL_VALUES[node.op!]
    warnOfPrecision(b, op.type, node.typmod ?? 0)
    // The parser leaves zeros out; without a precision it says -1.
    return { kind: 'sql-value', op: op.op, type: op.type, typmod: node.typmod ?? 0 }
  },
  GroupingFunc: (b, scope, node) => {
    const args = bindList(b, scope, node.args)
    if (args.length > 31) throw errorAt(b, '54023', 'GROUPING must have fewer than 32 arguments', node.location)
    const level = placeAggregate(b, scope, args, [], 'grouping operations', node.location)
    return { kind: 'grouping', refs: [], level, args, type: OID.int4, typmod: -1 }
  },
  SetToDefault: (b, _, node) => {
    throw errorAt(b, '42601', 'DEFAULT is not allowed in this context', node.location)
  },
  CurrentOfExpr: (b, scope, node) => {
    // Of UPDATE and DELETE, whose target is the first relation.
    const relation = scope.relations[0]
    if (relation?.kind === 'subquery') throw errorAt(b, '0A000', 'WHERE CURRENT OF on a view is not implemented')
    if (relation?.kind === 'table' && b.catalog.relation(relation.oid)?.foreign !== undefined)
      throw errorAt(b, '0A000', 'WHERE CURRENT OF is not supported for this table type')
    if (node.cursor_name === undefined) throw notSupported('WHERE CURRENT OF a parameter')
    const variable = b.variables?.find([node.cursor_name], false)
    const cursor =
      variable?.kind === 'param' && b.catalog.typeRow(variable.type)?.name === 'refcursor'
        ? variable.index
        : node.cursor_name
    return { kind: 'current-of', cursor, relation: 0, ...BOOL }
  },
  List: (b, scope, node) => ({
    kind: 'row',
    fields: bindList(b, scope, node.items),
    names: undefined,
    type: OID.record,
    typmod: -1,
  }),
}

const SQL_VALUES = {
  SVFOP_CURRENT_DATE: { op: 'current_date', type: OID.date },
  SVFOP_CURRENT_TIME: { op: 'current_time', type: OID.timetz },
  SVFOP_CURRENT_TIME_N: { op: 'current_time', type: OID.timetz },
  SVFOP_CURRENT_TIMESTAMP: { op: 'current_timestamp', type: OID.timestamptz },
  SVFOP_CURRENT_TIMESTAMP_N: { op: 'current_timestamp', type: OID.timestamptz },
  SVFOP_LOCALTIME: { op: 'localtime', type: OID.time },
  SVFOP_LOCALTIME_N: { op: 'localtime', type: OID.time },
  SVFOP_LOCALTIMESTAMP: { op: 'localtimestamp', type: OID.timestamp },
  SVFOP_LOCALTIMESTAMP_N: { op: 'localtimestamp', type: OID.timestamp },
  SVFOP_CURRENT_ROLE: { op: 'current_role', type: OID.name },
  SVFOP_CURRENT_USER: { op: 'current_user', type: OID.name },
  SVFOP_USER: { op: 'user', type: OID.name },
  SVFOP_SESSION_USER: { op: 'session_user', type: OID.name },
  SVFOP_CURRENT_CATALOG: { op: 'current_catalog', type: OID.name },
  SVFOP_CURRENT_SCHEMA: { op: 'current_schema', type: OID.name },
} as const satisfies Record<SQLValueFunctionOp, { op: SqlValueOp; type: Oid }>

export function findCollation(b: BindContext, names: readonly string[], location?: number): Oid {
  const name = names.at(-1)!
  const schemas = names.length > 1 ? [requireNamespace(b, names.at(-2)!, location)] : b.searchPath
  for (const schema of schemas) {
    const row = b.catalog.collationByName(schema, name)
    if (row !== undefined) return row.oid
  }
  throw errorAt(b, '42704', `collation "${names.join('.')}" for encoding "UTF8" does not exist`, location)
}

const INTERVAL_IN = oid(1160)
/** The upper half of a modifier that names none. */
const ALL_UNITS = 0x7fff

/** As the literal in INTERVAL '30' DAY is read. */
function readInUnit(b: BindContext, given: Expression, typmod: number): Expression {
  const text = coerceTo(b, coerceTo(b, given, OID.text, -1, 'explicit', 'cast'), OID.cstring, -1, 'explicit', 'cast')
  const constant = (value: number, type: Oid): Expression => ({ kind: 'const', value, type, typmod: -1 })
  const read = functionCall(INTERVAL_IN, OID.interval, text, constant(0, OID.oid), constant(typmod, OID.int4))
  return coerceTo(b, read, OID.interval, typmod, 'explicit', 'cast')
}

function bindCast(b: BindContext, scope: Scope, node: TypeCast): Expression {
  const target = resolveTypeName(b, node.typeName!)
  if (target.setOf) throw errorAt(b, '42601', 'cannot cast to setof', node.location)
  const element = elementType(b, target.type)
  const arg = node.arg!
  const inner =
    'A_ArrayExpr' in arg && element !== 0
      ? bindArray(
          b,
          scope,
          arg.A_ArrayExpr.elements ?? [],
          target.type,
          arg.A_ArrayExpr.location,
          baseTypmod(b, target.type, target.typmod),
        )
      : bindExpression(b, scope, arg)
  const location = locationOf(arg) ?? node.location
  // The grammar takes INTERVAL $1 DAY for a cast, which would read 30 as seconds and round them to no days.
  const hasUnit = target.type === OID.interval && target.typmod >= 0 && target.typmod >> 16 !== ALL_UNITS
  if (hasUnit && node.location === -1 && 'ParamRef' in arg) {
    if (isString(b, inner.type)) return readInUnit(b, inner, target.typmod)
    const number = arg.ParamRef.number ?? 0
    const known = b.parameterUnits?.get(number)
    b.parameterUnits?.set(number, known === undefined || known === target.typmod ? target.typmod : null)
  }
  if (
    inner.type !== OID.unknown &&
    !castable(b, inner, target.type) &&
    parentTable(b, inner.type, target.type) === undefined
  )
    throw cannotCast(b, inner.type, target.type, node.location)
  if (inner.type === OID.unknown && inner.kind === 'const' && inner.value === null && ANY_CONTAINER.has(target.type))
    return { ...inner, type: target.type }
  return at(b, location, () => coerceTo(b, inner, target.type, target.typmod, 'explicit', 'cast', location))
}

/** Polymorphic types that a bare NULL takes on. The others leave it as it is. */
const ANY_CONTAINER = new Set<Oid>([
  OID.anyarray,
  OID.anyrange,
  OID.anymultirange,
  OID.anycompatiblearray,
  OID.anycompatiblerange,
  OID.anycompatiblemultirange,
])

const castable = (b: BindContext, e: Expression, target: Oid): boolean =>
  e.type === target ||
  (isPolymorphic(target) && canCoerce(b, [e.type], [target], 'explicit')) ||
  findPathway(b, target, e.type, 'explicit').kind !== 'none' ||
  (e.type === OID.record && b.catalog.typeRow(baseType(b, target))?.kind === 'c') ||
  (target === OID.record && b.catalog.typeRow(baseType(b, e.type))?.kind === 'c')

function bindArray(
  b: BindContext,
  scope: Scope,
  nodes: readonly Node[],
  wanted: Oid | undefined,
  location: number | undefined,
  typmod = -1,
): Expression {
  const wantedElement = wanted === undefined ? oid(0) : elementType(b, wanted)
  const elements = nodes.map((node) =>
    'A_ArrayExpr' in node
      ? bindArray(b, scope, node.A_ArrayExpr.elements ?? [], wanted, node.A_ArrayExpr.location, typmod)
      : bindExpression(b, scope, node),
  )
  const nested =
    // Literals beside an array are arrays too. A domain over an array is an element, not a dimension; so is an int2vector.
    elements.some(
      (e, i) => 'A_ArrayExpr' in nodes[i]! || (!NOT_NESTED.has(e.type) && b.catalog.typeRow(e.type)?.isArray === true),
    )
  let element: Oid
  if (wantedElement !== 0) element = wantedElement
  else if (elements.length === 0) {
    throw errorAt(b, '42P18', 'cannot determine type of empty array', location, {
      hint: 'Explicitly cast to the desired type, for example ARRAY[]::integer[].',
    })
  } else {
    const common = commonTypeOf(b, elements, 'ARRAY')
    element = nested ? elementType(b, common) : common
  }
  const array = arrayTypeOf(b, element)
  if (array === 0)
    throw errorAt(b, '42704', `could not find array type for data type ${typeName(b, element)}`, location)
  const target = nested ? array : element
  const converted = elements.map((e) =>
    wantedElement !== 0
      ? coerceTo(b, e, target, READ_BY_TYPMOD.has(element) ? typmod : -1, 'explicit', 'implicit', location)
      : coerceToCommon(b, e, target, 'ARRAY'),
  )
  return {
    kind: 'array',
    elements: converted,
    elementType: element,
    nested,
    // ARRAY[…]::oidvector is built as one: there is no cast from oid[].
    type: wanted !== undefined && NOT_NESTED.has(baseType(b, wanted)) ? baseType(b, wanted) : array,
    typmod: nested ? -1 : commonTypmod(converted, element),
  }
}

/** The modifier says what a value means, not only how much of it is kept: 5 as bit(3), '5' as an interval of hours. */
const READ_BY_TYPMOD = new Set<Oid>([OID.bit, OID.interval])
const NOT_NESTED = new Set<Oid>([OID.int2vector, OID.oidvector])

function bindOperator(b: BindContext, scope: Scope, node: A_Expr): Expression {
  const location = node.location
  const op = operatorName(node.name)
  switch (node.kind!) {
    case 'AEXPR_OP': {
      if (node.lexpr === undefined) return bindPrefix(b, op, bindExpression(b, scope, node.rexpr!), location)
      if (
        isRow(node.lexpr) &&
        node.rexpr !== undefined &&
        'SubLink' in node.rexpr &&
        node.rexpr.SubLink.subLinkType === 'EXPR_SUBLINK'
      ) {
        return bindSubLink(b, scope, {
          ...node.rexpr.SubLink,
          subLinkType: 'ROWCOMPARE_SUBLINK',
          testexpr: node.lexpr,
          operName: node.name!,
          location: location ?? 0,
        })
      }
      if (op.name === '=' && op.schema === undefined && (isNullConstant(node.lexpr) || isNullConstant(node.rexpr))) {
        b.dependsOnSettings = true
        if (b.typeContext.settings.nullEquals)
          return nullTest(b, bindExpression(b, scope, isNullConstant(node.lexpr) ? node.rexpr! : node.lexpr), false)
      }
      const left = bindExpression(b, scope, node.lexpr)
      const right = bindExpression(b, scope, node.rexpr!)
      if (isRow(node.lexpr) && isRow(node.rexpr)) return bindRowComparison(b, op, left, right, location)
      return bindBinary(b, op, left, right, location)
    }
    case 'AEXPR_OP_ANY':
    case 'AEXPR_OP_ALL':
      return bindAnyArray(
        b,
        op,
        bindExpression(b, scope, node.lexpr!),
        bindExpression(b, scope, node.rexpr!),
        node.kind === 'AEXPR_OP_ALL',
        location,
      )
    case 'AEXPR_DISTINCT':
    case 'AEXPR_NOT_DISTINCT': {
      const left = bindExpression(b, scope, node.lexpr!)
      const right = bindExpression(b, scope, node.rexpr!)
      const distinct = isNullConstant(node.rexpr)
        ? nullTest(b, left, true)
        : isNullConstant(node.lexpr)
          ? nullTest(b, right, true)
          : bindDistinct(b, op, left, right, isRow(node.lexpr) && isRow(node.rexpr), location)
      return node.kind === 'AEXPR_DISTINCT' ? distinct : negate(distinct)
    }
    case 'AEXPR_NULLIF': {
      const call = bindBinary(
        b,
        { ...op, name: '=' },
        bindExpression(b, scope, node.lexpr!),
        bindExpression(b, scope, node.rexpr!),
        location,
      )
      if (call.kind !== 'call') throw notSupported('NULLIF of these types')
      const [left] = call.args as [Expression]
      // A row is compared as any record, and stays what it is.
      const { type, typmod } = left.kind === 'relabel' && left.display === 'implicit' ? namedRow(left) : left
      return {
        kind: 'nullif',
        function: call.function,
        operator: call.operator!,
        left,
        right: call.args[1]!,
        type,
        typmod,
      }
    }
    case 'AEXPR_IN':
      return bindIn(b, scope, node, op)
    case 'AEXPR_LIKE':
    case 'AEXPR_ILIKE':
    case 'AEXPR_SIMILAR':
      return bindBinary(b, op, bindExpression(b, scope, node.lexpr!), bindExpression(b, scope, node.rexpr!), location)
    case 'AEXPR_BETWEEN':
    case 'AEXPR_NOT_BETWEEN':
    case 'AEXPR_BETWEEN_SYM':
    case 'AEXPR_NOT_BETWEEN_SYM':
      return bindBetween(b, scope, node)
  }
}

/** x IN (a, b, c): an = ANY over an array of the constants when they share a type, else an OR of comparisons. */
function bindIn(b: BindContext, scope: Scope, node: A_Expr, op: OperatorName): Expression {
  const notIn = op.name === '<>'
  const items = node.rexpr !== undefined && 'List' in node.rexpr ? (node.rexpr.List.items ?? []) : []
  const left = bindExpression(b, scope, node.lexpr!)
  const bound = items.map((item) => bindExpression(b, scope, item))
  // A bare row leaves a list no common type, which only literals cannot do without.
  const mayBeArray = !isRow(node.lexpr) && bound.length > 1
  const hasLiteral = bound.some(({ type }) => type === OID.unknown)
  const isPlain = bound.map((e, i) => mayBeArray && !(hasLiteral && isRow(items[i])) && !containsVar(e))
  const plain = bound.filter((_, i) => isPlain[i]).map((e) => untypedBeside(b, e, left.type))
  const rest = plain.length > 1 ? bound.filter((_, i) => !isPlain[i]) : bound
  const tests: Expression[] = []
  if (plain.length > 1) {
    const type = selectCommonType(b, [left.type, ...plain.map((e) => e.type)], undefined)
    const array = type === 0 || type === OID.record ? oid(0) : arrayTypeOf(b, type)
    if (array !== 0 && plain.every((e) => e.type === OID.unknown || canCoerce(b, [e.type], [type], 'implicit'))) {
      const elements = mapMany(plain, (e) => coerceToCommon(b, e, type, 'IN'))
      tests.push(
        bindAnyArray(
          b,
          op,
          left,
          { kind: 'array', elements, elementType: type, nested: false, type: array, typmod: -1 },
          notIn,
          node.location,
        ),
      )
    } else rest.unshift(...plain)
  }
  for (const e of rest) {
    tests.push(
      (isRowConstructor(left) && isRowConstructor(e)) || (isRow(node.lexpr) && areUnlikeRows(left, e))
        ? bindRowComparison(b, op, left, e, node.location)
        : coerceToBoolean(b, bindBinary(b, op, left, e, node.location), 'IN', node.location),
    )
  }
  return tests.length === 1 ? tests[0]! : { kind: notIn ? 'and' : 'or', args: tests, ...BOOL }
}

/** ROW(…), also under a cast. A join's whole row is bound alike, but is a value, whose NULL fields are equal. */
const isRowConstructor = (e: Expression): boolean =>
  e.kind === 'row' && (e.type !== OID.record || e.names === undefined)

/** As values they could not be compared at all. */
const areUnlikeRows = (x: Expression, y: Expression): boolean =>
  x.kind === 'row' &&
  y.kind === 'row' &&
  x.fields.some(({ type }, i) => type === OID.unknown || type !== y.fields[i]?.type)

const containsVar = (e: Expression): boolean => readsOwnColumns(e, 0)

function readsOwnColumns(node: unknown, depth: number): boolean {
  if (typeof node !== 'object' || node === null) return false
  passNode()
  if (Array.isArray(node)) return node.some((each) => readsOwnColumns(each, depth))
  if (Object.getPrototypeOf(node) !== Object.prototype) return false
  const e = node as Expression & { command?: unknown; relations?: unknown }
  if (e.kind === 'var') return e.level === depth
  const here = e.command !== undefined && e.relations !== undefined ? depth + 1 : depth
  return Object.values(e).some((value) => readsOwnColumns(value, here))
}

function bindBetween(b: BindContext, scope: Scope, node: A_Expr): Expression {
  const bounds = node.rexpr !== undefined && 'List' in node.rexpr ? (node.rexpr.List.items ?? []) : []
  const [low, high] = [bounds[0]!, bounds[1]!]
  const compare = (name: string, right: Node): Expression => {
    const left = bindExpression(b, scope, node.lexpr!)
    const bound = bindExpression(b, scope, right)
    if ((isRow(node.lexpr) && isRow(right)) || areUnlikeRows(left, bound))
      return bindRowComparison(b, { schema: undefined, name }, left, bound, node.location)
    return bindBinary(b, { schema: undefined, name }, left, bound, node.location)
  }
  const and = (x: Expression, y: Expression): Expression => ({ kind: 'and', args: [x, y], ...BOOL })
  const or = (x: Expression, y: Expression): Expression => ({ kind: 'or', args: [x, y], ...BOOL })
  switch (node.kind) {
    case 'AEXPR_BETWEEN':
      return and(compare('>=', low), compare('<=', high))
    case 'AEXPR_NOT_BETWEEN':
      return or(compare('<', low), compare('>', high))
    case 'AEXPR_BETWEEN_SYM':
      return or(and(compare('>=', low), compare('<=', high)), and(compare('>=', high), compare('<=', low)))
    default:
      return and(or(compare('<', low), compare('>', high)), or(compare('<', high), compare('>', low)))
  }
}

function bindBoolean(b: BindContext, scope: Scope, node: BoolExpr): Expression {
  const name = node.boolop === 'AND_EXPR' ? 'AND' : node.boolop === 'OR_EXPR' ? 'OR' : 'NOT'
  const args = (node.args ?? []).map((arg) => coerceToBoolean(b, bindExpression(b, scope, arg), name))
  return name === 'NOT' ? negate(args[0]!) : { kind: name === 'AND' ? 'and' : 'or', args, ...BOOL }
}

function bindCase(b: BindContext, scope: Scope, node: CaseExpr): Expression {
  const before = scope.setReturningCalls
  const arg = node.arg && settleUnknown(b, bindExpression(b, scope, node.arg))
  const whens: { when: Expression; then: Expression; location: number | undefined }[] = []
  for (const each of node.args ?? []) {
    if (!('CaseWhen' in each)) continue
    const { expr, result, location } = each.CaseWhen
    const condition = bindExpression(b, scope, expr!)
    const when =
      arg === undefined
        ? coerceToBoolean(b, condition, 'CASE/WHEN')
        : coerceToBoolean(
            b,
            bindBinary(
              b,
              { schema: undefined, name: '=' },
              { kind: 'case-test', type: arg.type, typmod: arg.typmod, ...collationPart(arg) },
              condition,
              location,
            ),
            'CASE/WHEN',
            location,
          )
    whens.push({ when, then: bindExpression(b, scope, result!), location })
  }
  const otherwise = node.defresult === undefined ? text(null) : bindExpression(b, scope, node.defresult)
  const type = commonTypeOf(b, [otherwise, ...whens.map((each) => each.then)], 'CASE')
  const last = coerceToCommon(b, otherwise, type, 'CASE/ELSE')
  const results = whens.map((each) => coerceToCommon(b, each.then, type, 'CASE/WHEN'))
  refuseSetReturning(b, scope, before, 'CASE')
  return {
    kind: 'case',
    arg,
    whens: whens.map((each, i) => ({ when: each.when, then: results[i]! })),
    otherwise: last,
    type,
    typmod: commonTypmod([...results, last], type),
  }
}
