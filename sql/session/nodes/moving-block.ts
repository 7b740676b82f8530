/**
 * A READ ONLY block runs on the replica until it asks for something that only the primary has, such as a lock that is to keep others
 * out. It has written nothing, so a few statements make the same block there:
 *
 *     begin isolation level read committed read only; set local role to 'clerk'; savepoint a
 *
 * A snapshot or an open cursor cannot be taken along.
 */

import type { Portals } from '../portal.ts'
import { splitIdentifiers } from '../search-path.ts'
import type { SessionSettings, SettingChange } from '../settings/settings.ts'
import type { Transaction } from '../transaction.ts'
import { identifier, literal } from './ascii.ts'

export interface Block {
  readonly transaction: Transaction
  readonly settings: SessionSettings
  readonly portals: Portals
}

/** SET quotes each of their values as one name. */
const LISTS_OF_NAMES: ReadonlySet<string> = new Set(['search_path', 'temp_tablespaces'])

export const canMove = ({ transaction, portals }: Block): boolean =>
  transaction.block === 'block' &&
  (transaction.isolation === 'read-committed' || transaction.txn?.hasBegun !== true) &&
  [...portals.named.values()].every(({ cursor }) => cursor?.held === true)

/** None of them is a query, which would take the snapshot before the lock. */
export function statementsOf({ transaction, settings }: Block): string {
  const steps = settings.ofTransaction().map(setting)
  for (const level of transaction.savepoints.toReversed())
    steps.splice(level.settings, 0, `savepoint ${identifier(level.name)}`)
  const { isolationName, isSetReadOnly, deferrable } = transaction
  const modes = `read ${isSetReadOnly ? 'only' : 'write'} ${deferrable ? '' : 'not '}deferrable`
  return [`begin isolation level ${isolationName} ${modes}`, ...steps].join('; ')
}

export function setting({ name, value, local }: SettingChange): string {
  const set = `set ${local ? 'local ' : ''}${name.split('.').map(identifier).join('.')} to`
  if (value === undefined) return `${set} default`
  const values = LISTS_OF_NAMES.has(name) ? splitIdentifiers(value) : [value]
  return `${set} ${values.map(literal).join(', ') || literal('')}`
}
