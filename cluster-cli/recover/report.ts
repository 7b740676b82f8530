/**
 * What a recovery has found, in tables' names. A table's rows and its index entries may lie in ranges of different age, so the indexes
 * of such a table are built anew from its rows.
 */

import type { Config } from '../../server/library/config.ts'
import { Database } from '../../server/library/database.ts'
import { inMaintenanceDatabase } from '../../server/maintenance-database.ts'
import { asSuperuser } from '../../server/snapshot/superuser.ts'
import { MOVED_TO } from '../../sql/session/settings/cluster.ts'
import { timestamp } from '../../storage/keys/brand.ts'
import { millisecondsOf } from '../../storage/keys/clock.ts'
import { tableSpan } from '../../storage/keys/map.ts'
import { SYSTEM_RANGE } from '../../storage/router/directory.ts'
import { showTime } from '../backup/moment.ts'
import { explained, printTable } from '../printing.ts'
import type { Recovered } from './assemble.ts'

const UNHINDERED = 'set role none; set default_transaction_read_only = off; set statement_timeout = 0'
const TABLES = `select c.relfilenode as storage, pg_catalog.format('%I.%I', n.nspname, c.relname) as name, c.relhasindex as "isIndexed"
  from pg_class c join pg_namespace n on n.oid = c.relnamespace
  where c.relkind in ('r', 'm') and c.oid >= 16384 and c.relpersistence <> 't' order by 2`
const INDEXES =
  'select indexrelid as oid, indexrelid::regclass::text as name from pg_index where indrelid = $1::text::regclass order by 1'
const PREPARED_LOCKS = `select from pg_locks where pid is null and relation = $1::text::regclass
  and database = (select oid from pg_database where datname = current_database())
  and mode not in ('AccessShareLock', 'RowShareLock', 'ShareLock')`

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
  const config = await asSuperuser(store, 'postgres')
  const databases = await inMaintenanceDatabase((name) =>
    within(config, name, (database) =>
      database.query<{ oid: number; datname: string }>('select oid, datname from pg_database where datallowconn'),
    ),
  )
  for (const { oid, datname } of databases)
    await within(config, datname, async (database) => {
      await database.execute(UNHINDERED)
      for (const { storage, name, isIndexed } of await database.query<Table>(TABLES)) {
        const { from, to } = tableSpan(oid, storage)
        const own = ranges.filter(({ entry }) => entry.from < to && entry.to > from)
        for (const range of own) names.get(range)!.push(`${datname}.${name}`)
        const isMixed = own.some(({ isComplete, isPatched }) => isPatched || (!isComplete && own.length > 1))
        if (isIndexed && isMixed) troubles.push(...(await rebuildIndexes(database, datname, name)))
      }
    })
  return [...printed(names), ...troubles].join('\n')
}

/** One that fails, as where two rows now have one unique value, is out of step with the rows: no query may read it. Gives those. */
async function rebuildIndexes(database: Database, databaseName: string, table: string): Promise<readonly string[]> {
  // Nobody could end it while this waits, and only its coordinator knows how.
  if ((await database.query(PREPARED_LOCKS, [table])).length > 0)
    return [
      `the indexes of ${databaseName}.${table} may give WRONG answers: a prepared transaction holds the table. End it (pg_prepared_xacts), then run REINDEX TABLE ${table}`,
    ]
  const troubles: string[] = []
  for (const { oid, name } of await database.query<{ oid: number; name: string }>(INDEXES, [table]))
    await database.execute(`reindex index ${name}`).catch(async (error: unknown) => {
      await database.execute(`update pg_catalog.pg_index set indisvalid = false where indexrelid = ${oid}`)
      troubles.push(
        `index ${name} of ${databaseName}.${table} could not be built anew, and is INVALID until you mend the rows and REINDEX it: ${explained(error)}`,
      )
    })
  return troubles
}

async function within<T>(config: Config, name: string, work: (database: Database) => Promise<T>): Promise<T> {
  const database = await Database.open(config.database(name).set(MOVED_TO, ''))
  return await work(database).finally(() => database.close())
}

function printed(names: ReadonlyMap<Recovered, readonly string[]>): readonly string[] {
  const ranges = [...names.keys()]
  const hurt = ranges.filter(({ isComplete }) => !isComplete)
  const gone = hurt.filter(({ hasGap }) => hasGap).length
  const rows = hurt.map((range) => {
    const { entry, from, newest, hasGap, isPatched } = range
    const since =
      newest === 0 || isPatched ? 'its last commits' : `commits after ${showTime(millisecondsOf(timestamp(newest)))}`
    const tables = entry.id === SYSTEM_RANGE ? 'the catalog and the sequences' : names.get(range)!.join(', ')
    const state = !hasGap ? `may lack ${since}` : isPatched ? 'PARTLY GONE' : 'GONE'
    return [`${entry.id}`, entry.label ?? '', from.join(', '), state, tables]
  })
  return [
    `${ranges.length} ranges: ${ranges.length - hurt.length} complete, ${hurt.length - gone} may lack their last commits, ${gone} gone`,
    printTable([['RANGE', 'START_KEY', 'FROM', 'STATE', 'HOLDS'], ...rows]),
    'A transaction over several ranges may be there in part: check foreign keys, and sequences against their columns.',
    'A table that was rewritten since (ALTER TABLE) may be empty: recover the older folder by itself for its earlier rows.',
  ]
}
