/**
 * The functions that `alopex-cli backup` (../backups.ts) and `alopex-cluster migrate` (../row-changes.ts) call. They give all rows,
 * whoever owns them: for superusers and roles that may replicate.
 */
import { sqlError } from '../../types/error.ts'
import type { FunctionTable } from '../../types/function.ts'
import type { Backend } from '../backend.ts'
import type { BackupContents, Mark } from '../backups.ts'
import { nextChanges, type RowChange } from '../row-changes.ts'
import { ofSession, rowsOfSession } from './session-function.ts'

const PIECE_BYTES_MAX = 64 << 20
const WAIT_MS_MAX = 10_000

function requireRight(session: Backend, what = 'run a backup'): void {
  if (!session.isSuperuser && session.catalog.role(session.userOid)?.replication !== true)
    throw sqlError('42501', `must be superuser or replication role to ${what}`)
}

function checkedName(name: string | null): string {
  if (name !== null && /^[\w-]{1,63}$/.test(name)) return name
  throw sqlError('22023', 'a copy has a name of letters, digits and hyphens')
}

export const BACKUP_FUNCTIONS: FunctionTable = {
  ...rowsOfSession('alopex_backup_begin', (session) => {
    requireRight(session)
    const { backups } = session.server
    const { files, after, upTo } = session.suspend(() => backups.begin(session.pid), 'IPC') as BackupContents
    return files.map(({ name, bytes, modifiedAt }) => [name, bytes, modifiedAt, backups.store, after, upTo])
  }),
  alopex_backup_mark: ofSession((session) => {
    requireRight(session)
    const { marks } = session.server.backups
    return (session.suspend(() => marks.add().then((name) => [name ?? null]), 'IPC') as [string | null])[0]
  }),
  ...rowsOfSession('alopex_backup_marks', (session) => {
    requireRight(session)
    const { store, marks } = session.server.backups
    const all = session.suspend(() => marks.all(), 'IPC') as Mark[]
    // The first row names the store, which may have none.
    return [[store, null, null], ...all.map(({ name, ended }) => [store, name, ended])]
  }),
  alopex_backup_read: ofSession((session, name: string, position: number, length: number) => {
    requireRight(session)
    if (length <= 0 || length > PIECE_BYTES_MAX)
      throw sqlError('22023', `a piece has between 1 and ${PIECE_BYTES_MAX} bytes`)
    const tell = (message: string): void => session.notice({ severity: 'WARNING', code: '01000', message, fields: {} })
    return session.suspend(
      () =>
        session.server.backups.read(
          session.pid,
          name,
          position,
          length,
          tell,
          session.settings.bool('ignore_checksum_failure'),
        ),
      'IPC',
    ) as Buffer
  }),
  alopex_backup_changes: ofSession((session, name: string | null, after: number | null) => {
    requireRight(session)
    if (session.server.cluster?.isReplica === true)
      throw sqlError('0A000', 'a replica cannot be followed: it keeps no changes for a backup', {
        hint: 'Connect to the primary: alopex-cli replication status names it.',
      })
    const copy = checkedName(name)
    return session.suspend(() => session.server.backups.changes(session.pid, copy, after), 'IPC') as Buffer
  }),
  alopex_changes_hold: ofSession((session, name: string | null) => {
    requireRight(session, 'read changes')
    const txn = session.transaction.ensure()
    if (!txn.hasBegun) txn.beginStatement()
    if (name === null) return String(txn.snapshot)
    const [copy, at] = [checkedName(name), txn.snapshot]
    return session.suspend(() => session.server.kv.holdChanges(copy, at).then(() => String(at)), 'IPC') as string
  }),
  ...rowsOfSession('alopex_changes', (session, name: string, after: number, waitMs: number) => {
    requireRight(session, 'read changes')
    const copy = checkedName(name)
    if (!Number.isSafeInteger(after) || after < 0) throw sqlError('22023', 'that is no moment of this server')
    return session.suspend(() => nextChanges(session, copy, after, Math.min(waitMs, WAIT_MS_MAX)), 'IPC') as RowChange[]
  }),
  alopex_backup_end: ofSession((session) => {
    requireRight(session)
    session.suspend(() => session.server.backups.end(session.pid).then(() => true), 'IPC')
    return ''
  }),
}
