/** Which changes a relation takes, as information_schema tells it: a view by its rules, by its triggers, or through what it reads. */
import type { Oid } from '../../../storage/keys/brand.ts'
import { baseOf, notUpdatable } from '../../plan/updatable.ts'
import type { Catalog } from '../catalog.ts'

/** The bits of pg_relation_is_updatable. */
export const CHANGES = { update: 1 << 2, insert: 1 << 3, delete: 1 << 4 } as const
export const ALL_CHANGES = CHANGES.update | CHANGES.insert | CHANGES.delete

/** `columns`: INSERT and UPDATE count only if they can set one of these. */
export function changesOf(catalog: Catalog, relation: Oid, byTriggers: boolean, columns?: readonly number[]): number {
  const row = catalog.relation(relation)
  if (row?.kind === 'r') return row.virtual === true ? 0 : ALL_CHANGES
  if (row?.kind !== 'v' || row.view === undefined || !('query' in row.view)) return 0
  const rules = (row.rules ?? []).filter((rule) => rule.instead && rule.when === undefined)
  const triggers = (row.triggers ?? []).filter(({ timing }) => byTriggers && timing === 'instead')
  const events: readonly string[] = [
    ...rules.map(({ event }) => event),
    ...triggers.flatMap((trigger) => trigger.operations),
  ]
  const own = Object.entries(CHANGES).reduce((bits, [event, bit]) => (events.includes(event) ? bits | bit : bits), 0)
  const { query } = row.view
  const source = notUpdatable(query) === undefined ? baseOf(query)!.relation : undefined
  const base = source?.kind === 'table' ? source.oid : source?.kind === 'subquery' ? source.viewOid : undefined
  if (base === undefined) return own
  const beneath = query.targets.flatMap(({ expression: e, junk }, i) =>
    !junk && e.kind === 'var' && e.column > 0 && (columns?.includes(i + 1) ?? true) ? [e.column] : [],
  )
  return own | (changesOf(catalog, base, byTriggers, beneath) & (beneath.length > 0 ? ALL_CHANGES : CHANGES.delete))
}
