/**
 * Programs switch all triggers of a table off to load it, and do not mean that the rows shall stay here. So USER and ALL pass the triggers
 * of sync by. Who names one does switch it off, with a warning; when it is on again, the rows are compared with what peers were told.
 */
import type { AlterTableCmd } from '@pgsql/types'
import type { RelationRow, TriggerRow } from '../../catalog/catalog.ts'
import { SYNC_TRIGGER } from '../../catalog/descriptors/sync-schema.ts'
import { quoteLiteral } from '../../types/text/quote.ts'
import { current, type Ddl, warning } from '../context.ts'
import { fullName } from '../query.ts'
import { argumentsOf, keyText, runAsSync } from './sync.ts'

export const isOfSync = (table: RelationRow, { name }: TriggerRow): boolean =>
  argumentsOf(table) !== undefined && [SYNC_TRIGGER, `${SYNC_TRIGGER}_truncate`].includes(name)

/** On means in every role. */
export function syncState(trigger: TriggerRow, asked: TriggerRow['enabled'], isNamed: boolean): TriggerRow['enabled'] {
  if (asked === 'O' || asked === 'A') return 'A'
  return isNamed ? asked : trigger.enabled
}

/** After a command that switches triggers. `before`: the table as it was. */
export async function followSwitch(ddl: Ddl, before: RelationRow, command: AlterTableCmd): Promise<void> {
  const args = argumentsOf(before)
  if (args === undefined) return
  const [name, target] = [quoteLiteral(args[0]!), fullName(ddl, before)]
  // So begins a restore of data alone, which has brought the histories of the rows that follow. They are no new writes.
  if (command.subtype === 'AT_DisableTrigAll') {
    const block = `BEGIN
      IF NOT EXISTS (SELECT FROM ONLY ${target}) AND EXISTS (SELECT FROM alopex_sync.rows WHERE table_name = ${name})
        AND NOT EXISTS (SELECT FROM alopex_sync.node
          WHERE home = 'cluster' OR split_part(split_part(home, ' in ', 1), ' ', -1) = tableoid::text)
      THEN ALTER TABLE ${target} DISABLE TRIGGER ${SYNC_TRIGGER}; END IF; END`
    await runAsSync(ddl, `DO ${quoteLiteral(block)}`)
    return
  }
  // A trigger that was just made is in the state O until it is named. Otherwise an earlier release has left it so.
  const working = command.name ? 'AO' : 'A'
  const resting = (table: RelationRow): number =>
    table.triggers!.filter((each) => isOfSync(table, each) && !working.includes(each.enabled)).length
  const change = resting(current(ddl, before.oid)) - resting(before)
  if (change > 0)
    warning(ddl, '01000', `changes of "${before.name}" do not sync until the trigger is enabled again`, {
      detail: 'Rows that are deleted meanwhile come back, and those that peers change meanwhile are overwritten.',
    })
  if (change >= 0) return
  await runAsSync(
    ddl,
    `INSERT INTO alopex_sync.outbox (table_name, key, operation)
     SELECT ${name}, ${keyText(args.slice(2))}, 'found' FROM ONLY ${target}
     UNION ALL SELECT table_name, key, 'check' FROM alopex_sync.rows WHERE table_name = ${name} ON CONFLICT DO NOTHING`,
  )
}
