/** SQL/XML's syntax as calls: types/xml/catalog-rows.ts says which arguments each form has. */

import type { Node, RangeTableFunc, XmlExpr, XmlSerialize } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import { functionCall } from '../../plan/calls.ts'
import type { Expression } from '../../plan/expression.ts'
import type { ColumnInfo } from '../../plan/query.ts'
import { some } from '../../plan/walk.ts'
import { notSupported } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import type { Value } from '../../types/value.ts'
import { type ColumnMode, functionOf, resultOf, type XmlForm } from '../../types/xml/catalog-rows.ts'
import { xmlName } from '../../types/xml/markup.ts'
import { type BindContext, domainCollation, errorAt, typeName } from '../context.ts'
import { canCoerce, coerceTo, coerceToSpecific, settleUnknown } from './coerce.ts'
import { namesOf, resolveTypeName } from './typename.ts'

type Bind = (node: Node) => Expression

const constant = (value: Value, type: Oid = OID.text): Expression => ({ kind: 'const', value, type, typmod: -1 })
const call = (form: XmlForm, ...args: Expression[]): Expression => ({
  ...functionCall(functionOf(form), resultOf(form), ...args),
  display: 'syntax',
  setReturning: form === 'table',
})
const isDocument = ({ xmloption }: XmlExpr | XmlSerialize) => constant(xmloption !== 'XMLOPTION_CONTENT', OID.bool)
const targetsOf = (nodes: readonly Node[] = []) =>
  nodes.flatMap((each) => ('ResTarget' in each ? [each.ResTarget] : []))

export function bindXml(b: BindContext, node: XmlExpr, bind: Bind): Expression {
  const construct = node.op === 'IS_DOCUMENT' ? 'IS DOCUMENT' : node.op!.slice('IS_'.length)
  const args = (node.args ?? []).map(bind)
  const as = (type: Oid, e = args[0]!) => coerceToSpecific(b, e, type, construct)
  const name = constant(xmlName(node.name ?? '', false))
  switch (node.op!) {
    case 'IS_XMLCONCAT':
      return call('concat', ...args.map((e) => as(OID.xml, e)))
    case 'IS_XMLELEMENT': {
      const attributes = namedValues(b, node, 'attribute', bind)
      return call(
        'element',
        name,
        constant(attributes.length / 2, OID.int4),
        ...attributes,
        ...args.map((e) => settleUnknown(b, e)),
      )
    }
    case 'IS_XMLFOREST':
      return call('forest', ...namedValues(b, node, 'element', bind))
    case 'IS_XMLPARSE':
      return call('parse', as(OID.text), isDocument(node))
    case 'IS_XMLPI':
      return call('pi', name, ...args.map((e) => as(OID.text, e)))
    case 'IS_XMLROOT':
      return call('root', as(OID.xml), as(OID.text, args[1]), args[2]!)
    default:
      return call('document', as(OID.xml))
  }
}

function namedValues(b: BindContext, node: XmlExpr, of: 'attribute' | 'element', bind: Bind): Expression[] {
  const seen = new Set<string>()
  return targetsOf(node.named_args).flatMap(({ name: given, val, location }) => {
    const value = settleUnknown(b, bind(val!))
    const written = given ?? ('ColumnRef' in val! ? namesOf(val.ColumnRef.fields).findLast(Boolean) : undefined)
    if (written === undefined) throw errorAt(b, '42601', `unnamed XML ${of} value must be a column reference`, location)
    const name = xmlName(written, given === undefined)
    if (of === 'attribute' && seen.has(name))
      throw errorAt(b, '42601', `XML attribute name "${name}" appears more than once`, location)
    seen.add(name)
    b.mentions?.push({ kind: 'title', location: given === undefined ? (location ?? -1) : -1, name: written })
    return [constant(name), value]
  })
}

export function bindXmlSerialize(b: BindContext, node: XmlSerialize, bind: Bind): Expression {
  if (node.indent === true) throw notSupported('XMLSERIALIZE with INDENT')
  const text = call('serialize', coerceToSpecific(b, bind(node.expr!), OID.xml, 'XMLSERIALIZE'), isDocument(node))
  const { type, typmod } = resolveTypeName(b, node.typeName!)
  if (!canCoerce(b, [OID.text], [type], 'implicit'))
    throw errorAt(b, '42846', `cannot cast XMLSERIALIZE result to ${typeName(b, type)}`, node.location)
  return coerceTo(b, text, type, typmod, 'implicit', 'cast')
}

export function bindXmlTable(
  b: BindContext,
  node: RangeTableFunc,
  bind: Bind,
): { readonly call: Expression; readonly columns: ColumnInfo[] } {
  const as = (type: Oid, given: Node) => coerceToSpecific(b, bind(given), type, 'XMLTABLE')
  const namespaces = targetsOf(node.namespaces)
  const args = [as(OID.text, node.rowexpr!), as(OID.xml, node.docexpr!), constant(namespaces.length, OID.int4)]
  for (const [i, { name, val, location }] of namespaces.entries()) {
    if (namespaces.findIndex((other) => other.name === name) < i)
      throw errorAt(
        b,
        '42601',
        name === undefined ? 'only one default namespace is allowed' : `namespace name "${name}" is not unique`,
        location,
      )
    args.push(constant(name ?? null), as(OID.text, val!))
  }
  const definitions = (node.columns ?? []).flatMap((each) =>
    'RangeTableFuncCol' in each ? [each.RangeTableFuncCol] : [],
  )
  const columns = definitions.map((column, i): ColumnInfo => {
    const name = column.colname!
    const refuse = (message: string) => errorAt(b, '42601', message, column.location)
    const before = definitions.slice(0, i)
    if (column.for_ordinality && before.some((other) => other.for_ordinality))
      throw refuse('only one FOR ORDINALITY column is allowed')
    if (before.some((other) => other.colname === name)) throw refuse(`column name "${name}" is not unique`)
    const { type, typmod } = column.for_ordinality
      ? { type: OID.int4, typmod: -1 }
      : resolveTypeName(b, column.typeName!)
    const mode: ColumnMode = column.for_ordinality ? 'ordinality' : column.is_not_null ? 'not null' : 'nullable'
    const otherwise =
      column.coldefexpr === undefined
        ? constant(null, type)
        : coerceTo(b, as(type, column.coldefexpr), type, typmod, 'assignment', 'implicit')
    // Arguments are computed once for a document, not for each of its rows.
    if (some(otherwise, (e) => e.kind === 'call' && b.catalog.function(e.function)?.volatility === 'v'))
      throw notSupported('a volatile DEFAULT in XMLTABLE')
    args.push(
      constant(name),
      constant(mode),
      column.colexpr === undefined ? constant(name) : as(OID.text, column.colexpr),
      otherwise,
    )
    return { name, type, typmod, ...domainCollation(b, type) }
  })
  return { call: call('table', ...args), columns }
}
