/** What follows a value to reach into it: subscripts and slices of arrays, keys of jsonb and hstore, fields of rows. */
import type { A_Indices, A_Indirection, Node } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import type { Expression } from '../../plan/expression.ts'
import { hstoreType } from '../../types/extension/hstore.ts'
import { OID } from '../../types/oids.ts'
import { containers } from '../containers.ts'
import { arrayTypeOf, type BindContext, baseType, elementType, errorAt, placeOf, typeName } from '../context.ts'
import type { Scope } from '../scope.ts'
import { canCoerce, coerceTo, coerceType } from './coerce.ts'
import { bindFieldOrMethod } from './column.ts'
import { locationOf } from './syntax.ts'

export function bindIndirection(b: BindContext, scope: Scope, node: A_Indirection): Expression {
  let e = containers().expression(b, scope, node.arg!)
  const steps = node.indirection ?? []
  for (let i = 0; i < steps.length; i++) {
    const step = steps[i]!
    if ('A_Indices' in step) {
      let last = i
      while (last + 1 < steps.length && 'A_Indices' in steps[last + 1]!) last++
      e = bindSubscript(b, scope, e, steps.slice(i, last + 1), undefined)
      i = last
    } else if ('String' in step) {
      e = bindFieldOrMethod(b, scope, e, step.String.sval ?? '', locationOf(node.arg!))
    } else {
      throw errorAt(b, '42601', 'row expansion via "*" is not supported here')
    }
  }
  return e
}

type Subscript = Extract<Expression, { kind: 'subscript' }>

/** container[…][…]; with `assign` the container after the assignment. */
export function bindSubscript(
  b: BindContext,
  scope: Scope,
  container: Expression,
  steps: readonly Node[],
  assign: Expression | undefined,
): Subscript {
  const base = baseType(b, container.type)
  const indices = steps.map((step) => ('A_Indices' in step ? step.A_Indices : {}))
  const slice = indices.some((index) => index.is_slice === true)
  if (base === OID.jsonb) return bindJsonSubscript(b, scope, container, steps, slice, assign)
  if (base === hstoreType.oid) return bindHstoreSubscript(b, scope, container, indices, slice, assign)
  // A name is an array of bytes from 0, of fixed length; a point is one of numbers, a box or a segment one of points.
  const fixed = fixedElement(b, base)
  const element = fixed ?? elementType(b, base)
  if (fixed !== undefined && (slice || (base === OID.name && assign !== undefined)))
    throw errorAt(
      b,
      '0A000',
      `${slice ? 'slices of' : 'assignments to elements of'} fixed-length arrays not implemented`,
    )
  if (element === 0)
    throw errorAt(
      b,
      '42804',
      `cannot subscript type ${typeName(b, container.type)} because it does not support subscripting`,
      placeOf(container),
    )
  const bind = (node: Node | undefined): Expression | undefined => {
    if (node === undefined) return undefined
    const e = containers().expression(b, scope, node)
    if (e.type !== OID.unknown && !canCoerce(b, [e.type], [OID.int4], 'assignment'))
      throw errorAt(b, '42804', 'array subscript must have type integer', locationOf(node))
    return coerceTo(b, e, OID.int4, -1, 'assignment', 'implicit', locationOf(node))
  }
  if (indices.length > DIMENSIONS_MAX)
    throw errorAt(
      b,
      '54000',
      `number of array dimensions (${indices.length}) exceeds the maximum allowed (${DIMENSIONS_MAX})`,
    )
  const upper = indices.map((index) => bind(index.uidx))
  // In a slice, a plain [n] means [1:n].
  const lower = slice
    ? indices.map((index) =>
        index.is_slice ? bind(index.lidx) : { kind: 'const' as const, value: 1, type: OID.int4, typmod: -1 },
      )
    : []
  // A slice is a plain array: it need not satisfy the domain of the whole.
  const type = assign !== undefined ? container.type : slice ? arrayTypeOf(b, element) : element
  return {
    kind: 'subscript',
    container,
    slice,
    upper,
    lower,
    containerType: base,
    assign,
    type,
    // The part for a domain's array has not been brought to its length: the whole still has to be.
    typmod: assign === undefined || assign.typmod === container.typmod ? container.typmod : -1,
  }
}

/** What a type that is no array, but can be subscripted, consists of. */
function fixedElement(b: BindContext, type: Oid): Oid | undefined {
  const row = b.catalog.typeRow(type)
  return row === undefined || row.isArray || row.length <= 0 || row.element === 0 ? undefined : row.element
}
const DIMENSIONS_MAX = 6

function bindJsonSubscript(
  b: BindContext,
  scope: Scope,
  container: Expression,
  steps: readonly Node[],
  slice: boolean,
  assign: Expression | undefined,
): Subscript {
  if (slice) throw errorAt(b, '42804', 'jsonb subscript does not support slices')
  const upper = steps.map((step) => {
    const node = ('A_Indices' in step ? step.A_Indices.uidx : undefined)!
    const e = containers().expression(b, scope, node)
    const fits = (type: Oid) => e.type === type || canCoerce(b, [e.type], [type], 'implicit')
    if (e.type !== OID.unknown && !fits(OID.int4) && !fits(OID.text))
      throw errorAt(b, '42804', `subscript type ${typeName(b, e.type)} is not supported`, locationOf(node), {
        hint: 'jsonb subscript must be coercible to either integer or text.',
      })
    if (e.type === OID.unknown) return coerceType(b, e, OID.text, -1, 'implicit', 'implicit')
    return e.type === OID.int4 || canCoerce(b, [e.type], [OID.int4], 'implicit')
      ? coerceType(b, e, OID.int4, -1, 'implicit', 'implicit')
      : coerceType(b, e, OID.text, -1, 'implicit', 'implicit')
  })
  return {
    kind: 'subscript',
    container,
    slice: false,
    upper,
    lower: [],
    containerType: OID.jsonb,
    assign,
    type: OID.jsonb,
    typmod: -1,
  }
}

function bindHstoreSubscript(
  b: BindContext,
  scope: Scope,
  container: Expression,
  indices: readonly A_Indices[],
  slice: boolean,
  assign: Expression | undefined,
): Subscript {
  if (slice || indices.length > 1) throw errorAt(b, '0A000', 'hstore allows only one subscript')
  const node = indices[0]!.uidx!
  const key = containers().expression(b, scope, node)
  return {
    kind: 'subscript',
    container,
    slice: false,
    upper: [coerceTo(b, key, OID.text, -1, 'assignment', 'implicit', locationOf(node))],
    lower: [],
    containerType: hstoreType.oid,
    assign,
    type: assign === undefined ? OID.text : hstoreType.oid,
    typmod: -1,
  }
}
