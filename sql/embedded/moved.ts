/**
 * A database that has moved to another server still has its old rows, which nobody is to take for the present ones. A superuser gets in
 * by setting the parameter when connecting.
 */
import type { DatabaseRow } from '../catalog/catalog.ts'
import type { Backend } from '../session/backend.ts'
import type { ConnectOptions } from '../session/session.ts'
import { MOVED_TO, MOVER, MOVING } from '../session/settings/cluster.ts'
import { type SqlError, sqlError } from '../types/error.ts'

/** Throws 57P03. */
export function refuseMoved(row: DatabaseRow, options: ConnectOptions): void {
  const address = addressFor(row, options)
  if (address !== '') throw moved(row, address)
}

/** The switch ends the sessions that it can reach. Those of a replica that was away end when it learns the new address. */
export function endIfMoved(row: DatabaseRow, backend: Backend): void {
  const { options, worker } = backend.identity
  const address = addressFor(row, options)
  if (address === '' || address === MOVING || worker !== undefined) return
  if (options.parameters.get('application_name') !== MOVER) backend.terminateWith(moved(row, address))
}

/** Empty: this client may stay. */
function addressFor({ settings = [] }: DatabaseRow, { parameters, isSteering }: ConnectOptions): string {
  if (isSteering === true || parameters.has(MOVED_TO)) return ''
  return settings.find((setting) => setting.startsWith(`${MOVED_TO}=`))?.slice(MOVED_TO.length + 1) ?? ''
}

function moved({ name }: DatabaseRow, address: string): SqlError {
  const what = address === MOVING ? 'is being moved to another server' : `has moved to ${address}`
  return sqlError('57P03', `database "${name}" ${what}`, { severity: 'FATAL' })
}
