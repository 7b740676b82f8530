/**
 * Constraints, triggers and the like have oids, but lie inside their relation's descriptor. This finds that relation, by an index
 * made on first use: a dump asks for each of them in turn.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { Catalog, RelationRow } from '../catalog.ts'
import { LargeDerived } from '../derived.ts'
import { keyTriggersOf } from './key-triggers.ts'

/** What dependencies call a column's default. It may exceed 32 bits: no two defaults share one. */
export const defaultNumber = (relation: Oid, column: number): number => relation * 2048 + column

/** As pg_attrdef shows it. Relations whose oids lie 2^21 apart have the same ones. */
export const defaultOid = (relation: Oid, column: number): number => defaultNumber(relation, column) >>> 0

const PARTS = {
  constraint: (table: RelationRow) => table.constraints,
  trigger: (table: RelationRow) => table.triggers,
  'key-trigger': (table: RelationRow, catalog: Catalog) => keyTriggersOf(catalog, table),
  'constraint-trigger': (table: RelationRow) =>
    table.triggers?.flatMap((trigger) => (trigger.constraint ? { oid: trigger.constraint.oid, trigger } : [])),
  policy: (table: RelationRow) => table.policies,
  rule: (table: RelationRow) => table.rules,
  statistics: (table: RelationRow) => table.statisticsObjects,
  default: ({ oid, columns }: RelationRow) =>
    columns.flatMap((column) => (column.default ? { oid: defaultOid(oid, column.number), column } : [])),
}
type Kind = keyof typeof PARTS

interface Held<K extends Kind> {
  readonly table: RelationRow
  readonly part: NonNullable<ReturnType<(typeof PARTS)[K]>>[number]
}

const indexes = new LargeDerived<Kind, Map<number, Held<Kind>>>()

export function findPart<K extends Kind>(catalog: Catalog, kind: K, oid: number): Held<K> | undefined {
  const known = indexes.under(catalog)
  let index = known.get(kind)
  if (index === undefined) {
    index = new Map()
    for (const table of catalog.relations())
      for (const part of PARTS[kind](table, catalog) ?? [])
        if (!index.has(part.oid)) index.set(part.oid, { table, part })
    known.set(kind, index)
  }
  return index.get(oid) as Held<K> | undefined
}
