/**
 * Bodies of functions in SQL. One that is written after the standard (RETURN e, BEGIN ATOMIC … END) is kept as bound trees and
 * becomes a text when it is shown or run: so it follows whatever is renamed. One in quotes is a text, and stays one.
 */
import type { Query } from '../../plan/query.ts'
import type { FunctionRow } from '../catalog.ts'
import { withPresentColumns } from '../descriptors/stored-query.ts'
import { type NameScope, quoteIdentifier } from '../names.ts'
import { printExpression } from './deparse-expression.ts'
import { printQuery } from './deparse-query.ts'
import { forScript } from './kept-text.ts'
import { Printer, type PrintOptions } from './printer.ts'

/** Whether the body is written after the standard. */
export const isStandard = (row: FunctionRow): boolean =>
  row.body !== undefined && /^(RETURN |BEGIN ATOMIC)/.test(row.body)

/** Trees of INSERT, UPDATE and DELETE do not say all that was written (DEFAULT, a view's name): such a body is its text. */
export const isPrintable = (query: Query): boolean =>
  query.command === 'select' && query.replaces === undefined && query.ctes.every((cte) => isPrintable(cte.query))

/** The body as it reads now; names are qualified as the scope's search path needs. */
export function bodyText(scope: NameScope, row: FunctionRow): string {
  if (row.statements?.every(isPrintable) !== true)
    return isStandard(row) ? forScript(row.body!.replace(/;$/, '')) : row.body!
  const queries = row.statements.map((query) => withPresentColumns(scope.catalog, query))
  return standardText(scope, queries, row)
}

/** Names of the input parameters, in the order of the arguments. */
export function parameterNames(row: FunctionRow): (string | undefined)[] {
  const names = row.argNames ?? []
  const input = row.argModes === undefined ? names : names.filter((_, i) => 'ibv'.includes(row.argModes![i]!))
  return row.argTypes.map((_, i) => input[i] || undefined)
}

function standardText(scope: NameScope, queries: readonly Query[], row: FunctionRow): string {
  const parameters = parameterNames(row)
  const planned: PrintOptions['planned'] = (p, e) => {
    const parameter = e.kind === 'param' ? parameters[e.index - 1] : undefined
    if (parameter === undefined) return false
    // Beside a relation that is called as the function, `f.a` may be its column: $1 is not.
    if (p.levels.some((level) => level.kind === 'query' && level.names.includes(row.name))) return false
    const [inner] = p.levels
    if (inner?.kind === 'query' && inner.names.length === 0 && isKeyHidden(inner.query, parameter)) return false
    const hasRelations = p.levels.some((level) => level.kind === 'query' && level.names.length > 0)
    p.text += `${hasRelations ? `${quoteIdentifier(row.name)}.` : ''}${quoteIdentifier(parameter)}`
    return true
  }
  if (row.body!.startsWith('RETURN ')) {
    // A SELECT of one column, on one line.
    const p = new Printer(scope, { pretty: false, indent: false, planned }, [{ kind: 'none' }], printQuery)
    printExpression(p, queries[0]!.targets[0]!.expression, false)
    return `RETURN ${p.text}`
  }
  const texts = queries.map((query) => {
    const p = new Printer(scope, { pretty: false, indent: true, planned }, [], printQuery)
    p.indentLevel = 1
    printQuery(p, query, false)
    return ` ${p.text.trimStart()};\n`
  })
  return `BEGIN ATOMIC\n${texts.join('')}END`
}

/** In ORDER BY, GROUP BY and DISTINCT ON a bare name means an output column first. */
const isKeyHidden = ({ targets, orderBy, groupBy, distinct }: Query, name: string): boolean =>
  (orderBy.length > 0 || groupBy.length > 0 || distinct.kind === 'on') && targets.some((each) => each.name === name)
