/** query_to_xml and table_to_xml: rows as one document, or as a forest with an element for each (manual, 9.15.4). */
import { oid } from '../../storage/keys/brand.ts'
import { contextOf } from '../catalog/functions/call-context.ts'
import { relationName } from '../catalog/names.ts'
import { sqlError } from '../types/error.ts'
import type { CallInfo, FunctionTable } from '../types/function.ts'
import { escapeAttribute, xmlName, xmlValue } from '../types/xml/markup.ts'
import { type Answer, givesValue } from './query-text.ts'

type Style = [showsNulls: boolean, isForest: boolean, namespace: string]

function mapped(
  answer: Answer,
  table: string | undefined,
  { context }: CallInfo,
  [showsNulls, isForest, namespace]: Style,
): string {
  const outer = table ?? (isForest ? 'row' : 'table')
  const target = namespace === '' ? '' : ` xmlns="${escapeAttribute(namespace)}"`
  const wrap = (content: string) =>
    `<${outer} xmlns:xsi="http://www.w3.org/2001/XMLSchema-instance"${target}>\n${content}</${outer}>\n`
  const names = answer.columns.map(({ name }) => xmlName(name, true))
  let text = ''
  for (const row of answer.rows()) {
    const fields = names.map((name, i) => {
      if (row[i] === null) return showsNulls ? `  <${name} xsi:nil="true"/>\n` : ''
      return `  <${name}>${xmlValue(row[i]!, answer.columns[i]!.type.oid, context)}</${name}>\n`
    })
    text += isForest ? `${wrap(fields.join(''))}\n` : `<row>\n${fields.join('')}</row>\n\n`
  }
  return isForest ? text : wrap(`\n${text}`)
}

export const XML_QUERY_FUNCTIONS: FunctionTable = {
  query_to_xml: givesValue(function* (ask, call, text: string, ...style: Style) {
    return mapped(yield* ask(text), undefined, call, style)
  }),
  table_to_xml: givesValue(function* (ask, call, table: number, ...style: Style) {
    const scope = contextOf(call)
    const row = scope.catalog.relation(oid(table))
    if (row === undefined) throw sqlError('42P01', `relation with OID ${table} does not exist`)
    return mapped(yield* ask(`SELECT * FROM ${relationName(scope, row)}`), xmlName(row.name, true), call, style)
  }),
}
