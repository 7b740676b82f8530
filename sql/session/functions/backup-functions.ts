/** The functions that `alopex-cli backup` calls (../backups.ts). They give the whole store: for superusers and roles that may replicate. */
import { sqlError } from '../../types/error.ts'
import type { FunctionTable } from '../../types/function.ts'
import type { Backend } from '../backend.ts'
import type { BackupContents } from '../backups.ts'
import { ofSession, rowsOfSession } from './session-function.ts'

const PIECE_BYTES_MAX = 64 << 20

function requireRight(session: Backend): void {
  if (!session.isSuperuser && session.catalog.role(session.userOid)?.replication !== true)
    throw sqlError('42501', 'must be superuser or replication role to run a backup')
}

export const BACKUP_FUNCTIONS: FunctionTable = {
  ...rowsOfSession('alopex_backup_begin', (session) => {
    requireRight(session)
    const { backups } = session.server
    const { files, after, upTo } = session.suspend(() => backups.begin(session.pid), 'IPC') as BackupContents
    return files.map(({ name, bytes, modifiedAt }) => [name, bytes, modifiedAt, backups.store, after, upTo])
  }),
  alopex_backup_read: ofSession((session, name: string, position: number, length: number) => {
    requireRight(session)
    if (length <= 0 || length > PIECE_BYTES_MAX)
      throw sqlError('22023', `a piece has between 1 and ${PIECE_BYTES_MAX} bytes`)
    return session.suspend(() => session.server.backups.read(session.pid, name, position, length), 'IPC') as Buffer
  }),
  alopex_backup_changes: ofSession((session, name: string | null, after: number | null) => {
    requireRight(session)
    if (name === null || !/^[\w-]{1,63}$/.test(name))
      throw sqlError('22023', 'a copy has a name of letters, digits and hyphens')
    return session.suspend(() => session.server.backups.changes(session.pid, name, after), 'IPC') as Buffer
  }),
  alopex_backup_end: ofSession((session) => {
    requireRight(session)
    session.suspend(() => session.server.backups.end(session.pid).then(() => true), 'IPC')
    return ''
  }),
}
