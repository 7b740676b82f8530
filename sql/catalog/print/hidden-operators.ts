/**
 * Some comparisons have no place for their operator's schema. Read with a search path that lacks it, as a dump is, they would compare
 * a citext as text, and an hstore not at all. Arrays compare by their elements' type under any path, and compute each operand once:
 *
 *     a IS DISTINCT FROM b    is printed as    ARRAY[a] IS DISTINCT FROM ARRAY[b]
 */
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import type { Call, Expression } from '../../plan/expression.ts'
import { nodesOf } from '../../plan/walk.ts'
import { OID } from '../../types/oids.ts'
import { type NameScope, operatorVisible } from '../names.ts'

const ARRAYS_EQUAL = { operator: oid(1070), function: oid(744) }
const ARRAY_OPERATORS = { '<': oid(1072), '>': oid(1073), '<=': oid(1074), '>=': oid(1075) }
const FIRST: Expression = { kind: 'const', value: 1, type: OID.int4, typmod: -1 }

/** The `knownOperators` for a tree that is printed only to be bound again. Arrays would match no index, and follow no change of type. */
export const operatorsIn = (tree: unknown): ReadonlySet<Oid> =>
  new Set(
    nodesOf(tree).flatMap((node) =>
      'operators' in node ? node.operators : 'operator' in node ? (node.operator ?? []) : [],
    ),
  )

/** What is to be printed for this node: itself, unless the search path hides its operator. */
export function withoutHiddenOperator(scope: NameScope, e: Expression): Expression {
  if (e.kind === 'case') return caseOfArrays(scope, e)
  if (e.kind === 'row-compare') return rowsOfArrays(scope, e)
  if ((e.kind !== 'distinct' && e.kind !== 'nullif') || !isHidden(scope, e.operator)) return e
  const compared = { ...e, ...ARRAYS_EQUAL, left: arrayOf(scope, e.left), right: arrayOf(scope, e.right) }
  if (e.kind === 'distinct') return compared
  const container = { ...compared, type: compared.left.type }
  const place = { slice: false, upper: [FIRST], lower: [], assign: undefined }
  return { kind: 'subscript', container, containerType: container.type, ...place, type: e.type, typmod: e.typmod }
}

function caseOfArrays(scope: NameScope, e: Extract<Expression, { kind: 'case' }>): Expression {
  const first = e.whens[0]?.when
  if (e.arg === undefined || first?.kind !== 'call' || first.operator === undefined) return e
  const isOneOperator = e.whens.every(({ when }) => when.kind === 'call' && when.operator === first.operator)
  if (!isOneOperator || !isHidden(scope, first.operator)) return e
  const { type } = first.args[0]!
  const arg: Expression =
    e.arg.type === type ? e.arg : { kind: 'relabel', arg: e.arg, display: 'cast', type, typmod: -1 }
  const whens = e.whens.map((each) => ({ ...each, when: arrayOf(scope, (each.when as Call).args[1]!) }))
  return { ...e, arg: arrayOrNull(scope, arg), whens }
}

/** One name stands for the operators of all columns: it can have a schema where they agree. */
function rowsOfArrays(scope: NameScope, e: Extract<Expression, { kind: 'row-compare' }>): Expression {
  if (new Set(e.operators.map((operator) => scope.catalog.operator(operator)?.namespace)).size === 1) return e
  const hidden = e.operators.map((operator) => isHidden(scope, operator))
  const side = (fields: readonly Expression[]) => fields.map((each, i) => (hidden[i] ? arrayOrNull(scope, each) : each))
  const operators = e.operators.map((operator, i) => (hidden[i] ? ARRAY_OPERATORS[e.op] : operator))
  return { ...e, operators, left: side(e.left), right: side(e.right) }
}

/** Only of a type's own order: an array knows no other. */
function isHidden(scope: NameScope, operator: Oid): boolean {
  const { catalog } = scope
  const row = catalog.operator(operator)
  if (row === undefined || operatorVisible(scope, row) || scope.knownOperators?.has(operator)) return false
  if (row.left !== row.right || !catalog.typeRow(row.left)?.array) return false
  const own = catalog.defaultOpclass('btree', row.left)
  return own !== undefined && own.family === catalog.btreeStrategy(operator)?.family
}

function arrayOf({ catalog }: NameScope, e: Expression): Expression {
  const type = catalog.typeRow(e.type)!.array
  return { kind: 'array', elements: [e], elementType: e.type, nested: false, type, typmod: e.typmod }
}

/** In arrays NULL equals NULL, and is larger than all else. */
function arrayOrNull(scope: NameScope, e: Expression): Expression {
  const left = arrayOf(scope, e)
  const right = arrayOf(scope, { kind: 'const', value: null, type: e.type, typmod: -1 })
  return { kind: 'nullif', ...ARRAYS_EQUAL, left, right, type: left.type, typmod: e.typmod }
}
