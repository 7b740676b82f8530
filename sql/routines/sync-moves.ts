/**
 * To its triggers, a row that an UPDATE moves to another partition is a delete and then an insert. Sync has to know that it is one row,
 * or its counters would count again: so its trigger gets another name for these two (catalog/descriptors/sync-schema.ts).
 *
 * A delete is taken for a departure when its statement assigns columns, and the statement's next insert into the same partitioned table
 * for its arrival. Not in MERGE, which also deletes and inserts rows in their own right.
 */
import type { Oid } from '../../storage/keys/brand.ts'
import { SYNC_MOVE, SYNC_TRIGGER } from '../catalog/descriptors/sync-schema.ts'
import { ancestorsOf } from '../catalog/partitions/partitions.ts'
import type { Backend } from '../session/backend.ts'
import type { Occasion, TriggerEvent } from '../types/trigger.ts'

/** By running statement: the partitioned table, if the last thing that sync was told is a departure. */
const departures = new WeakMap<object, Oid>()
const renamed = new WeakMap<Occasion, Occasion>()

/** Called with each event, just before its trigger. */
export function withSyncMove({ catalog, tablesInUse }: Backend, event: TriggerEvent): TriggerEvent {
  const { on, assigned } = event
  const statement = tablesInUse.innermost
  if (on.trigger !== SYNC_TRIGGER || statement === undefined || statement.command === 'merge') return event
  const left = departures.get(statement)
  departures.delete(statement)
  const root = ancestorsOf(catalog, catalog.relation(on.table)!).at(-1)?.oid
  if (root === undefined) return event
  if (on.operation === 'delete' && assigned !== undefined) departures.set(statement, root)
  else if (on.operation !== 'insert' || left !== root) return event
  if (!renamed.has(on)) renamed.set(on, { ...on, trigger: SYNC_MOVE })
  return { ...event, on: renamed.get(on)! }
}
