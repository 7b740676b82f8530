/**
 * pg_extension_config_dump: the tables and sequences of an extension whose contents are the user's, so that dumps take them along.
 * https://www.postgresql.org/docs/15/extend-extensions.html#EXTEND-EXTENSIONS-CONFIG-TABLES
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import { CLASS } from '../../catalog/classes.ts'
import { ofSession } from '../../session/functions/session-function.ts'
import { sqlError } from '../../types/error.ts'
import type { FunctionTable } from '../../types/function.ts'
import { isMember } from './extension-members.ts'

export const DUMPED_TABLE_FUNCTIONS: FunctionTable = {
  pg_extension_config_dump: ofSession((session, relation: Oid, condition: string) => {
    const row = [...session.catalog.extensions()].find(({ oid }) => oid === session.runningExtension)
    if (row === undefined)
      throw sqlError(
        '0A000',
        'pg_extension_config_dump() can only be called from an SQL script executed by CREATE EXTENSION',
      )
    const editor = session.transaction.edit()
    const table = editor.relation(relation)
    if (table === undefined) throw sqlError('42P01', `OID ${relation} does not refer to a table`)
    if (!isMember({ editor }, row.oid, CLASS.relation, relation))
      throw sqlError('55000', `table "${table.name}" is not a member of the extension being created`)
    const { dumped = [] } = row
    const at = dumped.findIndex((each) => each.relation === relation)
    editor.put('extension', {
      ...row,
      dumped: dumped.toSpliced(at < 0 ? dumped.length : at, 1, { relation, condition }),
    })
    return ''
  }),
}
