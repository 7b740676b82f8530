/**
 * TRUNCATE, a rewrite, a swapped partition and DROP with CREATE put a table's rows where an older snapshot finds none:
 *
 *     snapshot 5 ─ waits for the table ─┐
 *     TRUNCATE; INSERT; COMMIT at 9 ────┴─► the table is empty at 5, though it had rows before and has them after
 *
 * PostgreSQL shows that to a user's query, and so do we. Graph walks and the tables of alopex_enable promise more: they get 40001.
 */
import type { Oid, Timestamp } from '../../storage/keys/brand.ts'
import type { Kv } from '../../storage/kv/kv.ts'
import type { Catalog, RelationRow } from '../catalog/catalog.ts'
import { OWN_SCHEMA } from '../catalog/own-routines/enable.ts'
import type { Change } from '../catalog/store/editor.ts'
import { sameExpression } from '../plan/walk.ts'
import { movedSince } from './young-indexes.ts'

/** A walk guards its own table, whichever that is. */
const OWN_TABLES: ReadonlySet<string> = new Set(['kv', 'ledger', 'sagas', 'saga_steps', 'saga_vouchers'])

export class ReplacedTables {
  /** By database and relation, the oldest first: the last commit that replaced it. */
  readonly #replacedAt = new Map<string, Timestamp>()
  #latest: Timestamp | undefined

  /** Right after a commit of DDL, with the catalogs around it. */
  note(changes: readonly Change[], before: Catalog, after: Catalog, kv: Pick<Kv, 'now' | 'watermark'>): void {
    const relations = new Set(changes.flatMap(({ kind, oid }) => (kind === 'relation' ? oid : [])))
    const replaced = new Set([...relations].flatMap((oid) => replacedWith(oid, before, after)))
    if (replaced.size === 0) return
    const oldest = kv.watermark()
    for (const [key, at] of this.#replacedAt) {
      if (at > oldest) break
      this.#replacedAt.delete(key)
    }
    this.#latest = kv.now()
    for (const oid of replaced) {
      this.#replacedAt.delete(keyOf(after, oid))
      this.#replacedAt.set(keyOf(after, oid), this.#latest)
    }
  }

  hasAnySince(snapshot: Timestamp): boolean {
    return this.#latest !== undefined && this.#latest > snapshot
  }

  /** Throws 40001. `named`: the tables and views of a query, without their partitions. */
  refuse(catalog: Catalog, named: Iterable<Oid>, snapshot: Timestamp, isWalking: boolean): void {
    for (const oid of named) {
      const row = (this.#replacedAt.get(keyOf(catalog, oid)) ?? 0) > snapshot ? catalog.relation(oid) : undefined
      if (row !== undefined && (isWalking || isOwn(catalog, row))) throw movedSince(row)
    }
  }
}

const keyOf = ({ databaseOid }: Catalog, relation: Oid): string => `${databaseOid} ${relation}`

const isOwn = (catalog: Catalog, { name, namespace }: RelationRow): boolean =>
  OWN_TABLES.has(name) && namespace === catalog.namespaceByName(OWN_SCHEMA)?.oid

/** The relations whose names lead to other rows than before, now that this one has changed. */
function replacedWith(oid: Oid, before: Catalog, after: Catalog): Oid[] {
  const [old, row] = [before.relation(oid), after.relation(oid)]
  const either = row ?? old
  if (either === undefined || either.persistence === 't' || !['r', 'm', 'v'].includes(either.kind)) return []
  const [oldParents, parents] = [old?.parents ?? [], row?.parents ?? []]
  const isStoredAsBefore = old?.storageId === row?.storageId
  const isAsBefore =
    isStoredAsBefore &&
    old?.name === row?.name &&
    old?.namespace === row?.namespace &&
    (either.kind !== 'v' || sameExpression(old?.view, row?.view))
  // A partition that has merely gone is missing at every snapshot, as it should be.
  const hasSuccessor = (parent: Oid): boolean =>
    after.children(parent).some((child) => before.relation(child.oid)?.parents?.includes(parent) !== true)
  const deprived = oldParents.filter((parent) => (parents.includes(parent) ? !isStoredAsBefore : hasSuccessor(parent)))
  // One more partition takes nothing away, unless its rows used to be looked for in the default one.
  const diverted = parents.filter(
    (parent) => !oldParents.includes(parent) && before.children(parent).some(({ bound }) => bound?.kind === 'default'),
  )
  const above = [...deprived, ...diverted].flatMap((parent) => withAncestors(before, parent))
  return isAsBefore || row === undefined ? above : [oid, ...above]
}

const withAncestors = (catalog: Catalog, table: Oid): Oid[] => [
  table,
  ...(catalog.relation(table)?.parents ?? []).flatMap((parent) => withAncestors(catalog, parent)),
]
