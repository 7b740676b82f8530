/**
 * Which commits the nodes around this one allow. While they write apart only rows of tables that sync reach the others; anything
 * else would be answered here, and be gone when the nodes have one history again.
 */
import type { Txn } from '../../../storage/kv/kv.ts'
import { relationSpan } from '../../access/keys.ts'
import { objectsSpan } from '../../access/large-objects.ts'
import type { Catalog, CommentRow, Descriptor, DescriptorKind, RelationRow, TypeRow } from '../../catalog/catalog.ts'
import { CLASS } from '../../catalog/classes.ts'
import type { Change } from '../../catalog/store/editor.ts'
import { sqlError } from '../../types/error.ts'
import type { Transaction } from '../transaction.ts'
import { changingShape, type Steering } from './cluster.ts'

const HINT = "SELECT alopex_set_consistency('cp') ends that."

/** Of a transaction that has written. Throws 57P03, 55000. */
export function checkCommit({ writes }: Steering, transaction: Transaction): void {
  if (writes === 'none') throw changingShape()
  if (writes === 'all') return
  const { catalog, txn } = transaction
  if (transaction.hasCatalogChanges && !areTemporary(catalog, transaction.edit().changes))
    throw refused('definitions cannot be changed', 'Only rows reach the other nodes; TRUNCATE is no change of rows.')
  if (txn!.countOwn(objectsSpan(catalog.databaseOid)) > 0)
    throw refused('large objects cannot be changed', 'They do not reach the other nodes.')
  const table = unsyncedOf(catalog).find((each) => hasWritten(txn!, catalog, each))
  if (table !== undefined)
    throw refused(
      `"${table.name}" cannot be changed`,
      'It does not sync. That takes a primary key, and a superuser who owns it or has set alopex.sync.',
    )
}

export type SequenceChange = 'nextval()' | 'setval()'

/** No commit covers a sequence, so this is asked beforehand. Throws 57P03, 55000. */
export function checkSequenceChange({ writes }: Steering, change: SequenceChange): void {
  if (writes === 'none') throw changingShape()
  if (writes !== 'all' && change === 'setval()')
    throw refused(
      'sequences cannot be set',
      'Each node has values of its own; this one would give out those of another.',
    )
}

const refused = (what: string, detail: string) =>
  sqlError('55000', `${what} while the consistency is "ap"`, { detail, hint: HINT })

const hasWritten = (txn: Txn, catalog: Catalog, table: RelationRow): boolean =>
  txn.countOwn(relationSpan(catalog.databaseOid, table)) > 0

function areTemporary(catalog: Catalog, changes: readonly Change[]): boolean {
  const others = changes.filter(({ kind }) => kind !== 'comment')
  if (!others.every(({ kind, row, old }) => isTemporary(catalog, kind, row ?? old))) return false
  if (others.length === changes.length) return true
  // A comment is in no schema, and what it was on may have been dropped with it.
  const changed = others.flatMap(({ kind, row, old }) => (kind === 'statistics' ? [] : [row ?? [], old ?? []].flat()))
  const standing = COMMENTED.flatMap((kind) =>
    [...catalog.ownAll(kind)].filter((row) => isTemporary(catalog, kind, row)),
  )
  const temporary = new Set([...changed, ...standing].flatMap(withParts).map(({ oid }) => oid))
  return changes.every(({ kind, row, old }) => {
    if (kind !== 'comment') return true
    const { classOid, object } = (row ?? old) as CommentRow
    // Their numbers are the user's choice.
    return classOid !== CLASS.largeObject && classOid !== CLASS.database && temporary.has(object)
  })
}

const COMMENTED = ['relation', 'type', 'function', 'operator', 'collation'] as const

function isTemporary(catalog: Catalog, kind: DescriptorKind, row: Descriptor | undefined): boolean {
  const { name = '', namespace } = (row ?? {}) as Partial<RelationRow>
  const schema = kind === 'namespace' ? name : namespace && catalog.namespace(namespace)?.name
  return kind === 'statistics' || /^pg_(?:toast_)?temp_/.test(schema || '')
}

function withParts(row: Descriptor): readonly Pick<Descriptor, 'oid'>[] {
  const { constraints, triggers, rules, policies, statisticsObjects } = row as Partial<RelationRow>
  const checks = (row as Partial<TypeRow>).domain?.checks
  return [
    row,
    ...[constraints, triggers, rules, policies, statisticsObjects, checks].flatMap((parts) => [...(parts ?? [])]),
  ]
}

const known = new WeakMap<Catalog, { readonly version: number; readonly tables: readonly RelationRow[] }>()

function unsyncedOf(catalog: Catalog): readonly RelationRow[] {
  if (known.get(catalog)?.version !== catalog.version) {
    const ofSync = catalog.namespaceByName('alopex_sync')?.oid
    const tables = [...catalog.ownAll('relation')].filter(
      ({ kind, persistence, storageId, namespace, triggers = [] }) =>
        (kind === 'r' || kind === 'm') &&
        persistence !== 't' &&
        storageId !== 0 &&
        namespace !== ofSync &&
        !triggers.some(({ name, enabled }) => name === 'alopex_sync' && enabled === 'A'),
    )
    known.set(catalog, { version: catalog.version, tables })
  }
  return known.get(catalog)!.tables
}
