/** OPTIONS (ADD | SET | DROP name 'value', …) of foreign objects, and which of them postgres_fdw takes where. */
import type { Node } from '@pgsql/types'
import { type Options, optionMap, type WrapperRow } from '../../catalog/descriptors/foreign.ts'
import { sqlError } from '../../types/error.ts'
import { type Ddl, stringNode } from '../context.ts'

const ANY = /^/
const BOOLEAN = /^(true|false|on|off)$/i
const COUNT = /^[1-9]\d{0,8}$/
const NUMBER = /^\d+(\.\d+)?$/

const OF_TABLES = {
  updatable: BOOLEAN,
  truncatable: BOOLEAN,
  fetch_size: COUNT,
  batch_size: COUNT,
  use_remote_estimate: BOOLEAN,
  async_capable: BOOLEAN,
}
const VALID = {
  wrapper: {},
  server: {
    host: ANY,
    hostaddr: ANY,
    port: COUNT,
    dbname: ANY,
    options: ANY,
    application_name: ANY,
    connect_timeout: NUMBER,
    keepalives: NUMBER,
    sslmode: /^(disable|allow|prefer|require|verify-ca|verify-full)$/,
    sslrootcert: ANY,
    sslcert: ANY,
    sslkey: ANY,
    extensions: ANY,
    fdw_startup_cost: NUMBER,
    fdw_tuple_cost: NUMBER,
    ...OF_TABLES,
  },
  mapping: { user: ANY, password: ANY, password_required: BOOLEAN, sslcert: ANY, sslkey: ANY },
  table: { schema_name: ANY, table_name: ANY, ...OF_TABLES },
  column: { column_name: ANY },
  import: { import_collate: BOOLEAN, import_default: BOOLEAN, import_generated: BOOLEAN, import_not_null: BOOLEAN },
}
/** These let a connection use this server's own files or its place in the network as credentials. */
const PRIVILEGED = /^(ssl(rootcert|cert|key)=|password_required=(false|off))/i

export function changedOptions(
  ddl: Ddl,
  { validator }: Pick<WrapperRow, 'validator'>,
  of: keyof typeof VALID,
  changes: readonly Node[] = [],
  before: Options = [],
): Options {
  const options = optionMap(before)
  for (const change of changes) {
    if (!('DefElem' in change)) continue
    const { defname: name = '', defaction, arg } = change.DefElem
    const isNew = defaction !== 'DEFELEM_SET' && defaction !== 'DEFELEM_DROP'
    if (name.includes('=')) throw sqlError('22023', `invalid option name "${name}": must not contain "="`)
    if (isNew && options.has(name)) throw sqlError('42710', `option "${name}" provided more than once`)
    if (!isNew && !options.has(name)) throw sqlError('42704', `option "${name}" not found`)
    if (defaction === 'DEFELEM_DROP') options.delete(name)
    else options.set(name, stringNode(arg) ?? '')
  }
  const valid = new Map<string, RegExp>(Object.entries(VALID[of]))
  return Array.from(options, ([name, value]) => {
    const option = `${name}=${value}`
    if (validator === 0) return option
    const form = valid.get(name)
    if (form === undefined)
      throw sqlError('HV00D', `invalid option "${name}"`, {
        hint:
          valid.size === 0
            ? 'There are no valid options in this context.'
            : `Valid options in this context are: ${[...valid.keys()].join(', ')}`,
      })
    if (!form.test(value)) throw sqlError('22023', `invalid value for option "${name}": ${value}`)
    if (PRIVILEGED.test(option) && !ddl.session.isSuperuser) throw sqlError('42501', `${option} is superuser-only`)
    return option
  })
}
