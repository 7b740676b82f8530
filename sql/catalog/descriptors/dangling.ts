/**
 * Views and functions that read what is not there. Release 0.1.0 could make one while another session dropped its table:
 * nothing could then be asked of it, and no dump be made of the database. Where a database's catalog is loaded, such objects
 * are left out, as if CREATE had been refused with 42P01; their names are free.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import { FIRST_USER_OID } from '../builtin/bootstrap.ts'
import { CLASS } from '../classes.ts'
import type { Objects } from '../store/objects.ts'

export function leaveOutDangling(objects: Objects): void {
  const isThere = (relation: Oid): boolean =>
    relation < FIRST_USER_OID || objects.get('relation', relation) !== undefined
  let found = true
  // What reads a view that is left out goes with it.
  while (found) {
    found = false
    for (const row of [...objects.all('relation')]) {
      if (row.kind !== 'v' || row.view === undefined || !('query' in row.view) || readsOnly(row.view.query, isThere))
        continue
      found = true
      objects.set('relation', row.oid, undefined)
      const type = objects.get('type', row.rowType)
      objects.set('type', row.rowType, undefined)
      if (type !== undefined && type.array !== 0) objects.set('type', type.array, undefined)
    }
  }
  for (const row of [...objects.all('function')]) {
    const uses = row.uses?.every((use) => use.classOid !== CLASS.relation || isThere(use.object)) ?? true
    if (!uses || !readsOnly(row.statements, isThere)) objects.set('function', row.oid, undefined)
  }
}

function readsOnly(tree: unknown, isThere: (relation: Oid) => boolean): boolean {
  if (typeof tree !== 'object' || tree === null) return true
  if (Array.isArray(tree)) return tree.every((each) => readsOnly(each, isThere))
  if (Object.getPrototypeOf(tree) !== Object.prototype) return true
  const { kind, oid, viewOid } = tree as { kind?: unknown; oid?: Oid; viewOid?: Oid }
  if (kind === 'table' && oid !== undefined && !isThere(oid)) return false
  if (viewOid !== undefined && !isThere(viewOid)) return false
  return Object.values(tree).every((each) => readsOnly(each, isThere))
}
