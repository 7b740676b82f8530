/**
 * What a recovery has found, in tables' names. A table's rows and its index entries may lie in ranges of different age, so the indexes
 * of such a table are built anew from its rows.
 */

import { Config } from '../../server/library/config.ts'
import { Database } from '../../server/library/database.ts'
import { inMaintenanceDatabase } from '../../server/maintenance-database.ts'
import { MOVED_TO } from '../../sql/session/settings/cluster.ts'
import { timestamp } from '../../storage/keys/brand.ts'
import { millisecondsOf } from '../../storage/keys/clock.ts'
import { tableSpan } from '../../storage/keys/map.ts'
import { SYSTEM_RANGE } from '../../storage/router/directory.ts'
import { showTime } from '../backup/moment.ts'
import { explained, printTable } from '../printing.ts'
import type { Recovered } from './assemble.ts'

const UNHINDERED = 'set default_transaction_read_only = off; set statement_timeout = 0'
const TABLES = `select c.relfilenode as storage, pg_catalog.format('%I.%I', n.nspname, c.relname) as name, c.relhasindex as "isIndexed"
  from pg_class c join pg_namespace n on n.oid = c.relnamespace
  where c.relkind in ('r', 'm') and c.oid >= 16384 and c.relpersistence <> 't' order by 2`

interface Table {
  readonly storage: number
  readonly name: string
  readonly isIndexed: boolean
}

/** Gives what is to be said. */
export async function mendAndReport(store: string, ranges: readonly Recovered[]): Promise<string> {
  if (ranges.every(({ isComplete }) => isComplete))
    return `all ${ranges.length} ranges are complete: no commit that was answered is missing`
  const names = new Map(ranges.map((range): [Recovered, string[]] => [range, []]))
  const troubles: string[] = []
  const databases = await inMaintenanceDatabase((name) =>
    within(store, name, (database) =>
      database.query<{ oid: number; datname: string }>('select oid, datname from pg_database where datallowconn'),
    ),
  )
  for (const { oid, datname } of databases)
    await within(store, datname, async (database) => {
      await database.execute(UNHINDERED)
      for (const { storage, name, isIndexed } of await database.query<Table>(TABLES)) {
        const { from, to } = tableSpan(oid, storage)
        const own = ranges.filter(({ entry }) => entry.from < to && entry.to > from)
        for (const range of own) names.get(range)!.push(`${datname}.${name}`)
        if (isIndexed && own.length > 1 && own.some(({ isComplete }) => !isComplete))
          await database.execute(`reindex table ${name}`).catch((error: unknown) => {
            troubles.push(`the indexes of ${datname}.${name} could not be built anew: ${explained(error)}`)
          })
      }
    })
  return [...printed(names), ...troubles].join('\n')
}

async function within<T>(store: string, name: string, work: (database: Database) => Promise<T>): Promise<T> {
  const config = Config.default().path(store).database(name).user('postgres').sessions(1)
  const database = await Database.open(config.set(MOVED_TO, ''))
  return await work(database).finally(() => database.close())
}

function printed(names: ReadonlyMap<Recovered, readonly string[]>): readonly string[] {
  const ranges = [...names.keys()]
  const hurt = ranges.filter(({ isComplete }) => !isComplete)
  const gone = hurt.filter(({ from }) => from === undefined).length
  const rows = hurt.map((range) => {
    const { entry, from, newest } = range
    const since = newest === 0 ? 'its last commits' : `commits after ${showTime(millisecondsOf(timestamp(newest)))}`
    const tables = entry.id === SYSTEM_RANGE ? 'the catalog and the sequences' : names.get(range)!.join(', ')
    return [`${entry.id}`, entry.label ?? '', from ?? '', from === undefined ? 'GONE' : `may lack ${since}`, tables]
  })
  return [
    `${ranges.length} ranges: ${ranges.length - hurt.length} complete, ${hurt.length - gone} may lack their last commits, ${gone} gone`,
    printTable([['RANGE', 'START_KEY', 'FROM', 'STATE', 'HOLDS'], ...rows]),
    'A transaction over several ranges may be there in part: check foreign keys, and sequences against their columns.',
  ]
}
