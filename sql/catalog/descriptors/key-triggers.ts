/**
 * The triggers that PostgreSQL checks foreign keys with. Here the executor does their work itself; they are made up from the
 * constraints, for `pg_trigger` to show and `ALTER TABLE` to switch. Each key has four:
 *
 *     on the referenced table    RI_ConstraintTrigger_a_…    a parent is deleted, is updated
 *     on its own table           RI_ConstraintTrigger_c_…    a child is inserted, is updated
 */
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import type { Catalog, ConstraintRow, ForeignKeyAction, RelationRow, TriggerRow } from '../catalog.ts'
import { isReferencedPart } from '../partitions/partitions.ts'

const DUTIES = ['parent-delete', 'parent-update', 'child-insert', 'child-update'] as const
export type KeyDuty = (typeof DUTIES)[number]

export interface KeyTrigger extends TriggerRow {
  readonly key: ConstraintRow
}

/** Far above what is counted up to. Switched triggers are stored under these numbers. */
const FIRST_OID = 0x8000_0000
const oidOf = (constraint: Oid, duty: KeyDuty): Oid => oid((FIRST_OID + constraint * 4 + DUTIES.indexOf(duty)) >>> 0)
export const isKeyTrigger = (trigger: number): boolean => trigger >= FIRST_OID

/** RI_FKey_check_ins, RI_FKey_cascade_del and so on; the function for updates is the next one. */
const CHECK = 1644
const ACTIONS: Readonly<Record<ForeignKeyAction, number>> = {
  cascade: 1646,
  restrict: 1648,
  'set-null': 1650,
  'set-default': 1652,
  'no-action': 1654,
}

/** Triggers fire by their names, so those of the key with the lesser number come first. */
export const ageOf = ({ oid, foreignKey }: ConstraintRow): Oid => foreignKey!.madeAnewAs ?? oid

export const keyTriggerState = (table: RelationRow, key: ConstraintRow, duty: KeyDuty): TriggerRow['enabled'] =>
  table.keyTriggerStates?.[oidOf(key.oid, duty)] ?? (table.foreignKeysOff === true ? 'D' : 'O')

/** Those on a table, by oid. */
export function keyTriggersOf(catalog: Catalog, table: RelationRow): KeyTrigger[] {
  const triggers: KeyTrigger[] = []
  for (const { table: child, constraint } of catalog.referencing(table.oid))
    if (constraint.parent === undefined || isReferencedPart(child, constraint))
      for (const duty of DUTIES.slice(0, 2)) triggers.push(keyTrigger(table, constraint, duty, child.oid))
  for (const constraint of table.constraints)
    if (constraint.foreignKey !== undefined && !isReferencedPart(table, constraint))
      for (const duty of DUTIES.slice(2))
        triggers.push(keyTrigger(table, constraint, duty, constraint.foreignKey.table))
  return triggers.sort((a, b) => a.oid - b.oid)
}

function keyTrigger(table: RelationRow, key: ConstraintRow, duty: KeyDuty, from: Oid): KeyTrigger {
  const [side, operation] = duty.split('-') as ['parent' | 'child', 'insert' | 'update' | 'delete']
  const action = side === 'child' ? undefined : key.foreignKey![operation === 'delete' ? 'onDelete' : 'onUpdate']
  const mayWait = action === undefined || action === 'no-action'
  const own = oidOf(key.oid, duty)
  return {
    oid: own,
    name: `RI_ConstraintTrigger_${side === 'parent' ? 'a' : 'c'}_${own}`,
    function: oid((action === undefined ? CHECK : ACTIONS[action]) + (operation === 'update' ? 1 : 0)),
    timing: 'after',
    level: 'row',
    operations: [operation],
    columns: [],
    args: [],
    enabled: keyTriggerState(table, key, duty),
    ...(key.parent === undefined ? {} : { parent: oidOf(key.parent, duty) }),
    constraint: {
      oid: key.oid,
      deferrable: mayWait && key.deferrable,
      initiallyDeferred: mayWait && key.initiallyDeferred,
      from,
    },
    key,
  }
}
