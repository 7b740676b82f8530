/** A server's settings are no part of its store, but some of them change answers. In a snapshot they become the database's. */
import type pg from 'pg'
import { OF_MEANING } from '../../sql/session/settings/settings.ts'
import { quoteLiteral, quoteName } from '../../sql/types/text/quote.ts'
import type { Database } from '../library/database.ts'

export interface ServerSetting {
  readonly name: string
  readonly setting: string
}

const OF_SERVER = `select name, setting from pg_catalog.pg_settings where name operator(pg_catalog.=) any ($1)
  and source operator(pg_catalog.=) any ('{configuration file,command line,environment variable}')`
const OF_DATABASE = `select lower(split_part(setting, '=', 1)) as name from pg_db_role_setting join pg_database d on d.oid = setdatabase,
  unnest(setconfig) setting where setrole = 0 and datname = current_database()`

export async function readSettings(client: pg.ClientBase): Promise<readonly ServerSetting[]> {
  return (await client.query<ServerSetting>(OF_SERVER, [[...OF_MEANING]])).rows
}

/** Those that it has itself are stronger. */
export async function giveSettings(
  database: Database,
  called: string,
  settings: readonly ServerSetting[],
): Promise<void> {
  const own = (await database.query<{ name: string }>(OF_DATABASE)).map(({ name }) => name)
  for (const { name, setting } of settings.filter((each) => !own.includes(each.name.toLowerCase()))) {
    const alter = `alter database ${quoteName(called)} set ${name}`
    // A list in a literal would be one schema's name.
    await database.execute(
      name === 'search_path'
        ? `select set_config('search_path', ${quoteLiteral(setting)}, true); ${alter} from current`
        : `${alter} = ${quoteLiteral(setting)}`,
    )
  }
}
