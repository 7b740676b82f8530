/** A query inside an expression: EXISTS, a single value, ARRAY(…), and comparisons with its rows. */
import type { SubLink } from '@pgsql/types'
import { oid } from '../../../storage/keys/brand.ts'
import { collationPart } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import { EMPTY_QUERY, type Query } from '../../plan/query.ts'
import { raiseOuter } from '../../plan/walk.ts'
import { notSupported } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import { containers } from '../containers.ts'
import { arrayTypeOf, type BindContext, elementType, errorAt, typeName } from '../context.ts'
import type { Scope } from '../scope.ts'
import { refuseSubquery } from '../select/placement.ts'
import { compareRows, rowOrder } from './comparison.ts'
import { BOOL } from './constant.ts'
import { bindBinary, type OperatorName } from './resolve.ts'
import { isRow, operatorName } from './syntax.ts'

/** The column's name of each scalar subquery that has been bound: the text does not tell that of `*` or VALUES. */
export const boundNames = new WeakMap<SubLink, string>()

export function bindSubLink(b: BindContext, scope: Scope, node: SubLink): Expression {
  refuseSubquery(b, scope.clause, node.location)
  const query = containers().subquery(b, scope, node.subselect!)
  const targets = query.targets.filter((target) => !target.junk)
  switch (node.subLinkType!) {
    case 'EXISTS_SUBLINK':
      return { kind: 'subquery', link: { kind: 'exists' }, query, ...BOOL }
    case 'EXPR_SUBLINK': {
      if (targets.length !== 1) throw errorAt(b, '42601', 'subquery must return only one column', node.location)
      const { name, expression: e } = targets[0]!
      if (name !== '?column?') boundNames.set(node, name)
      return { kind: 'subquery', link: { kind: 'scalar' }, query, type: e.type, typmod: e.typmod }
    }
    case 'ARRAY_SUBLINK': {
      if (targets.length !== 1) throw errorAt(b, '42601', 'subquery must return only one column', node.location)
      const element = targets[0]!.expression.type
      // int2vector is an array and has an array type of its own: that one is meant.
      const array = arrayTypeOf(b, element) || (elementType(b, element) === 0 ? oid(0) : element)
      if (array === 0)
        throw errorAt(b, '42704', `could not find array type for data type ${typeName(b, element)}`, node.location)
      return { kind: 'subquery', link: { kind: 'array' }, query, type: array, typmod: -1 }
    }
    case 'ANY_SUBLINK':
    case 'ALL_SUBLINK':
    case 'ROWCOMPARE_SUBLINK': {
      const op: OperatorName =
        node.operName === undefined ? { schema: undefined, name: '=' } : operatorName(node.operName)
      const left = containers().expression(b, scope, node.testexpr!)
      const fields = left.kind === 'row' && isRow(node.testexpr) ? left.fields : [left]
      if (fields.length !== targets.length) {
        throw errorAt(
          b,
          '42601',
          fields.length < targets.length ? 'subquery has too many columns' : 'subquery has too few columns',
          node.location,
        )
      }
      const columns = targets.map(
        (target, index): Expression => ({
          kind: 'column',
          index,
          type: target.expression.type,
          typmod: target.expression.typmod,
          ...collationPart(target.expression),
        }),
      )
      if (node.subLinkType === 'ROWCOMPARE_SUBLINK') {
        const row: Expression = {
          kind: 'subquery',
          link: { kind: 'scalar' },
          query: rowQuery(query),
          type: OID.record,
          typmod: -1,
        }
        const right = targets.map(
          (target, index): Expression => ({
            kind: 'field',
            arg: row,
            index,
            name: target.name,
            type: target.expression.type,
            typmod: target.expression.typmod,
            ...collationPart(target.expression),
          }),
        )
        return compareRows(b, op, fields, right, node.location)
      }
      const calls = fields.map((field, i) => {
        const call = bindBinary(b, op, field, columns[i]!, node.location)
        if (call.kind !== 'call' || call.type !== OID.bool)
          throw errorAt(
            b,
            '42804',
            `operator ${op.name} must return type boolean, not type ${typeName(b, call.type)}`,
            node.location,
          )
        return call
      })
      if (calls.length > 1 && op.name !== '=' && op.name !== '<>') rowOrder(b, op, calls, node.location)
      return {
        kind: 'subquery',
        link: {
          kind: node.subLinkType === 'ANY_SUBLINK' ? 'any' : 'all',
          left: calls.map((call) => call.args[0]!),
          functions: calls.map((call) => call.function),
          operators: calls.map((call) => call.operator!),
          opName: op.name,
          right: calls.map((call) => call.args[1]!),
        },
        query,
        ...BOOL,
      }
    }
    default:
      throw notSupported('multiple-column assignment from a subquery')
  }
}

/** The same query giving one record column of all its columns: for (a, b) = (subquery). */
function rowQuery(query: Query): Query {
  const visible = query.targets.filter((target) => !target.junk)
  const columns = visible.map((target) => ({
    name: target.name,
    type: target.expression.type,
    typmod: target.expression.typmod,
  }))
  return {
    ...EMPTY_QUERY,
    relations: [
      { kind: 'subquery', query: raiseOuter(query, 1), alias: 'row', aliased: true, columns, lateral: false },
    ],
    from: [{ kind: 'relation', relation: 0 }],
    targets: [
      {
        name: 'row',
        expression: {
          kind: 'row',
          fields: columns.map(
            (column, i): Expression => ({
              kind: 'var',
              level: 0,
              relation: 0,
              column: i + 1,
              type: column.type,
              typmod: column.typmod,
            }),
          ),
          names: undefined,
          type: OID.record,
          typmod: -1,
        },
        junk: false,
        tableOid: oid(0),
        columnNumber: 0,
      },
    ],
  }
}
