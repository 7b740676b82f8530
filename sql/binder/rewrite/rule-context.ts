/**
 * Whose names and rights the parts of a statement with rules are bound under. The statement is checked once as it was written, for
 * whoever wrote it; what a rule adds is checked for the owner of the rule's table, and means the same whoever sets it off.
 */
import type { Node } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import type { RelationRow, RuleRow } from '../../catalog/catalog.ts'
import { CLASS } from '../../catalog/classes.ts'
import { isSuperuser } from '../../catalog/privileges/privileges.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Query } from '../../plan/query.ts'
import { PG_CATALOG } from '../../types/oids.ts'
import { type BindContext, wantApart } from '../context.ts'
import type { Scope } from '../scope.ts'

/** An expression that is bound by a function of its own. */
export interface OwnExpression {
  readonly bind: (b: BindContext, scope: Scope) => Expression
}
export const itself = (bind: OwnExpression['bind']): Node => ({ OwnExpression: { bind } }) as unknown as Node

/** The same of a query. */
export interface OwnQuery {
  readonly bind: (parent: Scope | undefined) => Query
}
export const ownQuery = (bind: OwnQuery['bind']): Node => ({ OwnQuery: { bind } }) as unknown as Node

/** A column that nobody has named in a text: it is never taken for a variable of PL/pgSQL. */
export const column = (...names: string[]): Node =>
  ({ ColumnRef: { fields: names.map((sval) => ({ String: { sval } })), isColumn: true } }) as Node

/** What the plan depends on is still told to `b`. */
const derived = (b: BindContext, changes: Partial<BindContext>): BindContext => ({
  ...b,
  accesses: new Map(),
  ...changes,
  get dependsOnSettings() {
    return b.dependsOnSettings
  },
  set dependsOnSettings(value) {
    b.dependsOnSettings = value
  },
  get dependsOnClock() {
    return b.dependsOnClock
  },
  set dependsOnClock(value) {
    b.dependsOnClock = value
  },
})

/** For parts of a statement that is checked already. */
export const unchecked = (b: BindContext): BindContext =>
  derived(b, { viewAccesses: [], checked: b.checked ?? b.viewAccesses })

/** For what the rules of one table and event make of a statement. */
export const rewriting = (b: BindContext, key: string): BindContext =>
  derived(b, { rewriting: [...(b.rewriting ?? []), key] })

/** Binds a query whose privileges are asked of its own columns, not of those of the statement around it. */
export function checkedApart(b: BindContext, bind: (b: BindContext) => Query): Query {
  const own = derived(b, {})
  return wantApart(own, bind(own))
}

/** For a rule's actions: no variable or WITH query of the caller's is seen there, nor a function or operator in a schema of theirs. */
export function ownersContext(
  b: BindContext,
  table: RelationRow,
  rule: RuleRow,
  calledFunctions?: ReadonlySet<Oid>,
): BindContext {
  const inner = derived(b, {
    owner: table.owner,
    rule: Symbol(rule.name),
    searchPath: ownersPath(b, table.owner, rule.uses),
    uses: new Set(rule.uses.map(({ object }) => object)),
    viewAccesses: b.checked ?? b.viewAccesses,
    calledFunctions,
  })
  for (const key of ['variables', 'routine', 'transitions', 'labels']) Reflect.deleteProperty(inner, key)
  return inner
}

/** Where a kept text's names are looked for: where they were found, and in those schemas of the session's path that its owner can trust. */
export function ownersPath(b: BindContext, owner: Oid, uses: RuleRow['uses']): Oid[] {
  const { catalog } = b
  const used = uses.flatMap(({ classOid, object }) => namespaceOf(b, classOid, object) ?? [])
  const trusted = b.searchPath.filter((each) => {
    const row = catalog.namespace(each)
    return row !== undefined && (row.name === 'public' || row.owner === owner || isSuperuser(catalog, row.owner))
  })
  return [...new Set([PG_CATALOG, ...used, ...trusted])]
}

export function namespaceOf({ catalog }: BindContext, classOid: Oid, object: Oid): Oid | undefined {
  switch (classOid) {
    case CLASS.namespace:
      return object
    case CLASS.function:
      return catalog.function(object)?.namespace
    case CLASS.operator:
      return catalog.operator(object)?.namespace
    case CLASS.type:
      return catalog.typeRow(object)?.namespace
    case CLASS.collation:
      return catalog.collation(object)?.namespace
    default:
      return undefined
  }
}
