/**
 * What a text leaves to the catalog: which table's `a` is meant, what `*` stands for, which columns an INSERT without a list fills.
 * Noted beside its mentions, so that a kept text can be held to the answers it had (ddl/kept-texts.ts).
 */
import type { ColumnRow, RelationRow } from '../catalog/catalog.ts'
import type { Expression } from '../plan/expression.ts'
import type { BindContext, MeantColumn } from './context.ts'
import { relationOf } from './rewrite/view-options.ts'
import type { Scope } from './scope.ts'

export function meantColumn(scope: Scope, name: string, e: Expression): MeantColumn {
  if (e.kind !== 'var') return { name, source: e.kind, number: 'index' in e ? e.index : 0 }
  let holder = scope
  for (let i = 0; i < e.level; i++) holder = holder.parent!
  const own = holder.relations[e.relation]
  const entry = own?.kind === 'excluded' ? holder.relations[0] : own
  const source = `${e.level} ${e.relation}`
  return { name, source, number: e.column, alias: own?.alias, relation: entry && relationOf(entry) }
}

/** The columns that values go to by their order. */
export function noteFilled(b: BindContext, table: RelationRow, columns: readonly ColumnRow[]): void {
  b.mentions?.push({
    kind: 'implied',
    location: -1,
    columns: columns.map(({ name, number }) => ({ name, source: 'target', number, relation: table.oid })),
  })
}
