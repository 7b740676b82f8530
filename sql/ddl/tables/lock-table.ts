/** LOCK TABLE: the tables that are named, those that inherit from them unless ONLY is said, and what views read. */

import type { Oid } from '../../../storage/keys/brand.ts'
import { TABLE_LOCK_MODES, type TableLockMode } from '../../../storage/kv/kv.ts'
import { relationOf, viewRole } from '../../binder/rewrite/view-options.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import { relationLock } from '../../catalog/lock-names.ts'
import { namespaceNamed } from '../../catalog/names.ts'
import { allows, securable } from '../../catalog/privileges/privileges.ts'
import type { Backend } from '../../session/backend.ts'
import { requireBlock } from '../../session/control.ts'
import { define } from '../../session/utility.ts'
import { sqlError } from '../../types/error.ts'
import { KIND_WORDS, noRelation, requireInReach } from '../context.ts'

export function registerLockTable(): void {
  define('LockStmt', async (session, node, call) => {
    requireBlock(session, call, 'LOCK TABLE')
    // LOCKMODE counts from 1 (AccessShareLock) to 8 (AccessExclusiveLock).
    const request = { session, mode: TABLE_LOCK_MODES[(node.mode ?? 8) - 1]!, waits: node.nowait !== true }
    if ((node.mode ?? 8) > 3) session.passage?.refuseHere('LOCK TABLE')
    const names = (node.relations ?? []).flatMap((each) => ('RangeVar' in each ? [each.RangeVar] : []))
    for (let at = 0; at < names.length;) {
      const name = names[at]!
      const table = findToLock(session, name.schemaname, name.relname!)
      if (table === undefined) throw noRelation({ session }, name)
      if (table.kind !== 'r' && table.kind !== 'v')
        throw sqlError('42809', `cannot lock relation "${table.name}"`, {
          detail: `This operation is not supported for ${table.kind === 'i' ? 'indexes' : `${KIND_WORDS[table.kind]}s`}.`,
        })
      requireInReach({ session }, table)
      requireMayLock(request, table, session.userOid)
      await lock(request, table, name.inh !== true)
      // Another table may have the name since.
      if (findToLock(session, name.schemaname, name.relname!)?.oid === table.oid) at++
    }
    return 'LOCK TABLE'
  })
}

interface Request {
  readonly session: Backend
  readonly mode: TableLockMode
  readonly waits: boolean
}

function requireMayLock({ session: { catalog }, mode }: Request, table: RelationRow, role: Oid): void {
  const letters = mode === 'access-share' ? 'r' : mode === 'row-share' || mode === 'row-exclusive' ? 'wdDa' : 'wdD'
  const secured = securable(catalog, 'relation', table.oid)
  if (secured !== undefined && ![...letters].some((letter) => allows(catalog, role, secured, letter)))
    throw sqlError('42501', `permission denied for ${KIND_WORDS[table.kind]} ${table.name}`)
}

async function lock(request: Request, table: RelationRow, only: boolean): Promise<void> {
  const { session, mode, waits } = request
  // 'skip' answers false where 'nowait' would throw the words for a row.
  const granted = session.transaction
    .ensure()
    .lockTarget(relationLock(session, table.oid), mode, waits ? 'wait' : 'skip')
  if (granted === false) throw sqlError('55P03', `could not obtain lock on relation "${table.name}"`)
  if (granted instanceof Promise) await session.waits.interruptible(granted, 'Lock')
  session.refreshCatalog()
  if (!only) for (const child of session.catalog.children(table.oid)) await lock(request, child, false)
  for (const read of relationsIn(table.view)) {
    const below = session.catalog.relation(read.oid)
    if (below?.kind !== 'r' && below?.kind !== 'v') continue
    requireMayLock(request, below, viewRole(table) ?? session.userOid)
    await lock(request, below, read.only)
  }
}

/** The tables and views that a stored query itself names. */
function relationsIn(tree: unknown): { readonly oid: Oid; readonly only: boolean }[] {
  if (typeof tree !== 'object' || tree === null) return []
  const oid = relationOf(tree)
  return oid === undefined
    ? Object.values(tree).flatMap(relationsIn)
    : [{ oid, only: 'only' in tree && tree.only === true }]
}

function findToLock(session: Backend, schema: string | undefined, name: string): RelationRow | undefined {
  const path = schema === undefined || schema === '' ? session.searchPath : [namespaceNamed(session, schema)]
  for (const namespace of path) {
    const found = namespace === undefined ? undefined : session.catalog.relationByName(namespace, name)
    if (found !== undefined) return found
  }
  return undefined
}
