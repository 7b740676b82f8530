/** The catalogs of foreign data. */
import { ArrayValue, type Value } from '../../types/value.ts'
import type { Options } from '../descriptors/foreign.ts'
import { aclValue, type RowSource } from './virtual-source.ts'

export const optionsValue = (options: Options = []): Value => (options.length === 0 ? null : ArrayValue.of(options))

export const FOREIGN_ROWS: Readonly<Record<string, RowSource>> = {
  pg_foreign_data_wrapper: (view) =>
    Array.from(view.ownAll('foreign-data-wrapper'), (row) => ({
      oid: row.oid,
      fdwname: row.name,
      fdwowner: row.owner,
      fdwhandler: row.handler,
      fdwvalidator: row.validator,
      fdwacl: aclValue(view, row.acl),
      fdwoptions: optionsValue(row.options),
    })),
  pg_foreign_server: (view) =>
    Array.from(view.ownAll('foreign-server'), (row) => ({
      oid: row.oid,
      srvname: row.name,
      srvowner: row.owner,
      srvfdw: row.wrapper,
      srvtype: row.type,
      srvversion: row.version,
      srvacl: aclValue(view, row.acl),
      srvoptions: optionsValue(row.options),
    })),
  pg_user_mapping: (view) =>
    Array.from(view.ownAll('user-mapping'), (row) => ({
      oid: row.oid,
      umuser: row.role,
      umserver: row.server,
      umoptions: optionsValue(row.options),
    })),
  *pg_foreign_table(view) {
    for (const { oid, foreign } of view.ownAll('relation'))
      if (foreign !== undefined)
        yield { ftrelid: oid, ftserver: foreign.server, ftoptions: optionsValue(foreign.options) }
  },
}
