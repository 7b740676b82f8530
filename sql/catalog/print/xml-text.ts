/** The calls that SQL/XML's syntax was bound to (types/xml/catalog-rows.ts), in that syntax again. */
import type { Expression } from '../../plan/expression.ts'
import { grouped, STANDALONE, type XmlForm } from '../../types/xml/catalog-rows.ts'
import { sqlName } from '../../types/xml/markup.ts'
import { quoteIdentifier } from '../names.ts'

/** Texts, and the expressions that are to be printed between them. */
export type Pieces = readonly (string | Expression)[]

const constant = (e: Expression | undefined) => (e?.kind === 'const' ? e.value : undefined)
const nameOf = (e: Expression | undefined): string => quoteIdentifier(sqlName(constant(e) as string))
const listed = (items: readonly Pieces[]): Pieces => items.flatMap((item, i) => (i === 0 ? item : [', ', ...item]))
const named = (args: readonly Expression[]): Pieces =>
  listed(grouped(args, 2).map(([name, value]) => [value!, ` AS ${nameOf(name)}`]))
const following = (args: readonly Expression[]): Pieces => args.flatMap((arg) => [', ', arg])

/** `columnTypes`: XMLTABLE's, as they are to be printed. */
export function xmlPieces(form: XmlForm, args: readonly Expression[], columnTypes: readonly string[] = []): Pieces {
  const [first, second, third] = args as [Expression, Expression, Expression]
  const option = constant(second) === true ? 'DOCUMENT' : 'CONTENT'
  switch (form) {
    case 'concat':
      return ['XMLCONCAT(', first, ...following(args.slice(1)), ')']
    case 'element': {
      const end = 2 + 2 * (constant(second) as number)
      const attributes = end === 2 ? [] : [', XMLATTRIBUTES(', ...named(args.slice(2, end)), ')']
      return [`XMLELEMENT(NAME ${nameOf(first)}`, ...attributes, ...following(args.slice(end)), ')']
    }
    case 'forest':
      return ['XMLFOREST(', ...named(args), ')']
    case 'parse':
      return [`XMLPARSE(${option} `, first, ' STRIP WHITESPACE)']
    case 'pi':
      return [`XMLPI(NAME ${nameOf(first)}`, ...following(args.slice(1)), ')']
    case 'root': {
      const standalone = STANDALONE[constant(third) as number]
      return [
        'XMLROOT(',
        first,
        ', VERSION ',
        constant(second) === null ? 'NO VALUE' : second,
        standalone === undefined ? ')' : `, STANDALONE ${standalone})`,
      ]
    }
    case 'serialize':
      return [`XMLSERIALIZE(${option} `, first, ' AS text)']
    case 'document':
      return ['(', first, ' IS DOCUMENT)']
    case 'table':
      return tablePieces(args, columnTypes)
  }
}

function tablePieces([path, document, count, ...rest]: readonly Expression[], types: readonly string[]): Pieces {
  const end = 2 * (constant(count) as number)
  const identifier = (e: Expression | undefined) => quoteIdentifier(constant(e) as string)
  const namespaces = grouped(rest.slice(0, end), 2).map(([prefix, uri]) =>
    constant(prefix) === null ? ['DEFAULT ', uri!] : [uri!, ` AS ${identifier(prefix)}`],
  )
  const columns = grouped(rest.slice(end), 4).map(([name, mode, from, otherwise], i): Pieces => {
    if (constant(mode) === 'ordinality') return [`${identifier(name)} FOR ORDINALITY`]
    return [
      `${identifier(name)} ${types[i] ?? ''}`,
      ...(constant(otherwise) === null ? [] : [' DEFAULT (', otherwise!, ')']),
      ...(constant(from) === constant(name) ? [] : [' PATH (', from!, ')']),
      constant(mode) === 'not null' ? ' NOT NULL' : '',
    ]
  })
  const declared = end === 0 ? [] : ['XMLNAMESPACES (', ...listed(namespaces), '), ']
  return ['XMLTABLE(', ...declared, '(', path!, ') PASSING (', document!, ') COLUMNS ', ...listed(columns), ')']
}
