/** The body of a function or procedure in SQL as parse trees, and the names that it has for its parameters. */
import type { Node } from '@pgsql/types'
import type { Catalog, FunctionRow } from '../catalog/catalog.ts'
import { CLASS } from '../catalog/classes.ts'
import { SYSTEM_PATH } from '../catalog/names.ts'
import { systemScope } from '../catalog/print/deparse.ts'
import { operatorsIn } from '../catalog/print/hidden-operators.ts'
import { bodyText, isPrintable, isStandard, parameterNames } from '../catalog/print/routine-text.ts'
import { parse } from '../parser/parser.ts'
import { functionsIn } from '../plan/walk.ts'
import { sqlError } from '../types/error.ts'
import { PG_CATALOG } from '../types/oids.ts'
import type { BindContext } from './context.ts'
import { namespaceOf } from './rewrite/rule-context.ts'

/** Locations are of `source`. */
export interface Body {
  readonly nodes: readonly Node[]
  readonly source: string
}

/** How a session reads the string constants of a body in quotes. */
export interface BodyReader {
  ofBody(row: FunctionRow): string
}

/** A text of statements, RETURN …, or BEGIN ATOMIC … END. */
export function bodyStatements(body: string): Body {
  const standard = /^(RETURN |BEGIN ATOMIC)/.test(body)
  const source = standard ? `CREATE FUNCTION f() RETURNS void ${body}` : body
  const parsed = parse(source)
  if (parsed instanceof Promise) throw sqlError('54001', 'stack depth limit exceeded')
  if (!standard) return { nodes: parsed.map(({ node }) => node), source }
  const create = parsed[0]?.node
  const inner = create !== undefined && 'CreateFunctionStmt' in create ? create.CreateFunctionStmt.sql_body : undefined
  return { nodes: inner === undefined ? [] : standardBody(inner), source }
}

export const statementsOf = (reader: BodyReader, catalog: Catalog, row: FunctionRow): Body =>
  bodyStatements(isStandard(row) ? bodyText({ ...systemScope(catalog), ...lookupsIn(row) }, row) : reader.ofBody(row))

/** RETURN e is SELECT e; BEGIN ATOMIC … END is a list in a list. */
export function standardBody(node: Node): readonly Node[] {
  if ('ReturnStmt' in node) {
    const target: Node = { ResTarget: { val: node.ReturnStmt.returnval! } }
    return [{ SelectStmt: { targetList: [target], limitOption: 'LIMIT_OPTION_DEFAULT', op: 'SETOP_NONE' } }]
  }
  if ('List' in node) return (node.List.items ?? []).flatMap(standardBody)
  // An empty body is a list of one empty node.
  return Object.keys(node).length === 0 ? [] : [node]
}

/** A body that is printed from its trees is read with the path that it was printed for: nothing in the caller's may stand in. */
export function lookupsIn({
  statements,
}: FunctionRow): Partial<Pick<BindContext, 'searchPath' | 'knownOperators' | 'calledFunctions'>> {
  if (statements?.every(isPrintable) !== true) return {}
  const calledFunctions = new Set(functionsIn(statements))
  return { searchPath: SYSTEM_PATH, knownOperators: operatorsIn(statements), calledFunctions }
}

/** For running a body that is kept as a text: its bare names mean what they meant, whatever the caller's path has or lacks. */
export function withOwnLookups(b: BindContext, { uses }: FunctionRow): BindContext {
  if (uses === undefined) return b
  const used = uses.flatMap(({ classOid, object }) =>
    classOid === CLASS.type ? [] : (namespaceOf(b, classOid, object) ?? []),
  )
  // Only there does an operator of one's own hide the system's for the same types.
  const ahead = b.searchPath.slice(0, b.searchPath.indexOf(PG_CATALOG)).filter((each) => used.includes(each))
  const searchPath = [...new Set([...ahead, PG_CATALOG, ...used, ...b.searchPath])]
  return { ...b, searchPath, uses: new Set(uses.map(({ object }) => object)) }
}

export const namesIn = (row: FunctionRow): NonNullable<BindContext['routine']> => ({
  name: row.name,
  parameters: parameterNames(row),
  isKept: isStandard(row),
  author: isStandard(row) ? row.owner : undefined,
})
