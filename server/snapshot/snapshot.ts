/**
 * Makes a snapshot file of a data folder that nobody else needs: what is not wanted is dropped there first, then all that is left is
 * written in the order of its keys. Such a file may be put on a web site, so passwords and old versions stay out of it.
 */

import { open } from 'node:fs/promises'
import { crc32, deflateRawSync } from 'node:zlib'
import { SUBSCRIPTIONS } from '../../sql/catalog/descriptors/subscription-schema.ts'
import { SYNC_SCHEMA } from '../../sql/catalog/descriptors/sync-schema.ts'
import { MOVED_TO } from '../../sql/session/settings/cluster.ts'
import type { Engine } from '../../storage/engine/engine.ts'
import { nextRow, rowKey, rowValue } from '../../storage/engine/page.ts'
import { openRocksEngine } from '../../storage/engine/rocksdb.ts'
import { SnapshotWriter } from '../../storage/engine/snapshot-file.ts'
import { type Key, rangeId, timestamp } from '../../storage/keys/brand.ts'
import { PREPARED, prefixSpan, VERSIONED_SPANS } from '../../storage/keys/map.ts'
import { removalsOf } from '../../storage/kv/vacuum.ts'
import { clockMark } from '../../storage/range/range.ts'
import { TOKEN_SETTING } from '../auth/token.ts'
import type { Config } from '../library/config.ts'
import { Database } from '../library/database.ts'
import { inMaintenanceDatabase } from '../maintenance-database.ts'
import { type Progress, QUIET } from '../transfer/progress.ts'
import { tablesCalled } from '../transfer/table-names.ts'
import { giveSettings, type ServerSetting } from './server-settings.ts'
import { dividedIndexes, type Instead } from './snapshot-cells.ts'
import { asSuperuser } from './superuser.ts'

export interface SnapshotChoice {
  readonly database: string
  /** As `name`, `schema.name`, with * for any letters outside double quotes; none: all. */
  readonly tables: readonly string[]
  /** The server's own (server-settings.ts). */
  readonly settings?: readonly ServerSetting[]
}

const identifier = (name: string): string => `"${name.replaceAll('"', '""')}"`

/** The folder's store is a copy: it is changed. */
export async function writeSnapshot(
  folder: string,
  file: string,
  choice: SnapshotChoice,
  progress: Progress = QUIET,
): Promise<{ readonly bytes: number; readonly tables: number }> {
  progress.begin('writing the snapshot')
  await forgetPrepared(folder)
  const tables = await keepOnly(folder, choice)
  return { tables, bytes: await writeStore(folder, file, progress) }
}

/** Transactions that were prepared and never ended have written nothing that counts, and their locks would be in the way. */
async function forgetPrepared(folder: string): Promise<void> {
  const engine = openRocksEngine({ path: folder })
  try {
    const batch = engine.createBatch()
    batch.purgeRange(PREPARED.from, PREPARED.to)
    await engine.write(batch, 'synced')
  } finally {
    await engine.close()
  }
}

/** The copy is changed whatever its databases have set, without their triggers, and without functions that pass for the system's. */
const UNHINDERED = `set role none; set default_transaction_read_only = off; set statement_timeout = 0;
  set session_replication_role = replica; set search_path = pg_catalog, pg_temp`

/** Opening it would make it. */
async function requireDatabase(config: Config, home: string, database: string): Promise<void> {
  // The viewer would not open it.
  if (database === 'template1') throw new Error('database "template1" cannot become a snapshot')
  const others = await Database.open(config.database(home).set(MOVED_TO, ''))
  try {
    await others.execute(UNHINDERED)
    const found = await others.query("select from pg_database where datname = $1 and datname <> 'template0'", [
      database,
    ])
    if (found.length === 0) throw new Error(`database "${database}" does not exist`)
  } finally {
    await others.close()
  }
}

async function keepOnly(folder: string, { database, tables, settings = [] }: SnapshotChoice): Promise<number> {
  const config = await asSuperuser(folder, 'alopex')
  await inMaintenanceDatabase((home) => requireDatabase(config, home, database))
  const chosen = await Database.open(config.database(database))
  try {
    await chosen.execute(UNHINDERED)
    await giveSettings(chosen, database, settings)
    await forgetLogins(chosen)
    await dropOthers(chosen)
    await silenceTriggers(chosen)
    await dropTemporary(chosen)
    await forgetConnections(chosen)
    const kept = await dropTables(chosen, tables)
    await forgetNotes(chosen)
    await forgetRemains(chosen)
    return kept
  } finally {
    await chosen.close()
  }
}

/** Passwords, tokens, and settings, which may hold keys: all but those with which the viewer's own session may begin. */
async function forgetLogins(database: Database): Promise<void> {
  const statements = await database.query<{ text: string }>(
    `select format('alter role %I password null', rolname) as text from pg_authid where rolpassword is not null
     union all select format('alter role %I %s reset all', rolname, 'in database ' || quote_ident(datname))
     from pg_db_role_setting join pg_roles r on r.oid = setrole left join pg_database d on d.oid = setdatabase
     where not (rolsuper and rolcanlogin) or datname <> current_database()
     union all select format('alter role %I %s reset %s', rolname, 'in database ' || quote_ident(datname), quote_ident(split_part(setting, '=', 1)))
     from pg_db_role_setting join pg_roles r on r.oid = setrole left join pg_database d on d.oid = setdatabase, unnest(setconfig) setting
     where starts_with(lower(setting), $1)`,
    [TOKEN_SETTING],
  )
  for (const { text } of statements) await database.execute(text)
}

/** Templates too, and the one for maintenance. */
async function dropOthers(database: Database): Promise<void> {
  for (const { datname } of await database.query<{ datname: string }>(
    "select datname from pg_database where datname not in ('template0', current_database())",
  )) {
    await database.execute(`alter database ${identifier(datname)} is_template false`)
    await database.execute(`drop database ${identifier(datname)}`)
  }
}

/** Those that fire in the role replica too would change rows, or refuse what is done here. Temporary tables only go. */
async function silenceTriggers(database: Database): Promise<void> {
  const statements = await database.query<{ text: string }>(
    `with lasting as (select oid from pg_class where relpersistence <> 't')
     select 1, format('alter event trigger %I disable', evtname) as text from pg_event_trigger where evtenabled in ('A', 'R')
     union all select 2, format('alter table %s disable trigger %I', tgrelid::regclass, tgname) from pg_trigger
     where tgenabled in ('A', 'R') and tgrelid in (table lasting)
     union all select 2, format('alter table %s disable rule %I', ev_class::regclass, rulename) from pg_rewrite
     where ev_enabled in ('A', 'R') and ev_class in (table lasting)
     order by 1`,
  )
  for (const { text } of statements) await database.execute(text)
}

/** Those of the sessions that were open when the store was copied. They go when another session makes its first one. */
async function dropTemporary(database: Database): Promise<void> {
  const left = await database.query("select from pg_class where relpersistence = 't' limit 1")
  if (left.length > 0) await database.execute('create temporary table alopex_sweeping (); discard temp')
}

/** A saga's token is a password. Sync keeps earlier values, of deleted rows and dropped columns too. */
const NOTES = [
  ['alopex.saga_steps', 'token', 'null'],
  [`${SYNC_SCHEMA}.outbox`, 'found', 'null'],
  [`${SYNC_SCHEMA}.rows`, 'history', "''"],
  [`${SYNC_SCHEMA}.rows`, 'shown', 'null'],
] as const

async function forgetNotes(database: Database): Promise<void> {
  for (const [table, column, blank] of NOTES) {
    const [found] = await database.query<{ owner: string; schema: string }>(
      `select relowner::regrole::text as owner, relnamespace::regnamespace::text as schema
       from pg_attribute join pg_class c on c.oid = attrelid where attrelid = to_regclass($1) and attname = $2`,
      [table, column],
    )
    if (found === undefined) continue
    await database.execute(`grant usage on schema ${found.schema} to ${found.owner};
      grant select, update on ${table} to ${found.owner}`)
    // The table's owner may have given it triggers or checks, which must not run as a superuser.
    await database.execute(`create function pg_temp.forget() returns void language sql security definer
        as $$update ${table} set ${column} = ${blank} where ${column} is not null$$;
      alter function pg_temp.forget() owner to ${found.owner}; select pg_temp.forget(); discard temp`)
  }
}

/** Tables and materialized views with a dropped column, or with values that have a dropped field at any depth. */
const WITH_REMAINS = `with recursive parts (part, whole) as (
    select atttypid, reltype from pg_attribute join pg_class c on c.oid = attrelid where attnum > 0 and reltype >= 16384
    union all select unnest(array[typelem, typbasetype]), oid from pg_type where oid >= 16384
    union all select rngsubtype, unnest(array[rngtypid, rngmultitypid]) from pg_range
  ), holders (type) as (
    select reltype from pg_attribute join pg_class c on c.oid = attrelid where attisdropped
    union select whole from holders join parts on part = type
  )
  select oid::regclass::text as name from pg_class where relkind in ('r', 'm') and reltype in (table holders)`

/** Rows still hold the values of dropped columns, and statistics those of deleted rows. */
async function forgetRemains(database: Database): Promise<void> {
  const tables = await database.query<{ name: string }>(WITH_REMAINS)
  // Rows may break one that was never finished, and a rewrite would build it.
  const unfinished = await database.query<{ name: string }>(
    `select oid::regclass::text as name from pg_index join pg_class on oid = indexrelid
     where not indisvalid and relkind = 'i' and not relispartition`,
  )
  for (const { name } of unfinished) await database.execute(`drop index ${name}`)
  // The functions of indexes may rely on it.
  await database.execute('reset search_path')
  for (const { name } of tables) await database.execute(`cluster (rewrite) ${name}`)
  await database.execute('analyze')
}

/** User mappings and subscriptions hold passwords, servers addresses, wrappers either. The servers stay: materialized views may depend on them. */
async function forgetConnections(database: Database): Promise<void> {
  const statements = await database.query<{ text: string }>(
    `select format('drop user mapping for %I server %I', usename, srvname) as text from pg_user_mappings
     union all select format('alter server %I options (drop %I)', srvname, option_name)
     from pg_foreign_server, pg_options_to_table(srvoptions)
     union all select format('alter foreign data wrapper %I options (drop %I)', fdwname, option_name)
     from pg_foreign_data_wrapper, pg_options_to_table(fdwoptions)
     union all select $$update ${SUBSCRIPTIONS} set connection = '', last_error = null$$ from pg_class c
     join pg_roles r on r.oid = relowner where c.oid = to_regclass('${SUBSCRIPTIONS}') and rolsuper`,
  )
  for (const { text } of statements) await database.execute(text)
}

interface Table {
  readonly oid: number
  readonly schema: string
  readonly name: string
  readonly kind: string
}

/** Gives the number of tables that stay. */
async function dropTables(database: Database, patterns: readonly string[]): Promise<number> {
  const all = await database.query<Table>(
    `select c.oid, n.nspname as schema, c.relname as name, c.relkind as kind from pg_class c join pg_namespace n on n.oid = c.relnamespace
     where c.relkind in ('r', 'p', 'm') and n.nspname !~ '^pg_' and n.nspname <> 'information_schema'`,
  )
  if (patterns.length === 0) return all.length
  // They belong to no table: as pg_dump --table, which leaves them out.
  await database.query('select lo_unlink(oid) from pg_largeobject_metadata')
  const wanted = patterns.flatMap((pattern) => {
    const found = tablesCalled(all, pattern, matches)
    if (found.length === 0)
      throw new Error(`no table is called ${pattern}; a view comes along with the tables that it reads`)
    return found
  })
  const kept = await keepFamilies(database, wanted)
  const columns = await columnsOf(database, kept)
  const ofExtensions = await database.query<{ text: string }>(
    `select format('alter extension %I drop %s %s', extname,
       case relkind when 'm' then 'materialized view' when 'v' then 'view' when 'S' then 'sequence' else 'table' end, objid::regclass) as text
     from pg_depend join pg_extension x on x.oid = refobjid join pg_class c on c.oid = objid
     where classid = 'pg_class'::regclass and deptype = 'e' and relkind in ('r', 'p', 'm', 'v', 'S') and objid >= 16384`,
  )
  for (const { text } of ofExtensions) await database.execute(text)
  for (const { schema, name, kind } of all.filter(({ oid }) => !kept.has(oid))) {
    const what = kind === 'm' ? 'materialized view' : 'table'
    await database.execute(`drop ${what} if exists ${identifier(schema)}.${identifier(name)} cascade`)
  }
  const left = new Set(await columnsOf(database, kept))
  const lost = columns.find((column) => !left.has(column))
  if (lost !== undefined) throw new Error(`${lost} depends on a table that was not chosen: choose that one too`)
  return kept.size
}

/** Then the fields of their row types, at any depth: those are also missed when it is their table that has gone. */
async function columnsOf(database: Database, tables: ReadonlySet<number>): Promise<readonly string[]> {
  const columns = await database.query<{ name: string }>(
    `with recursive parts (type) as (
       select reltype from pg_class where oid = any ($1::oid[])
       union select unnest(array[typelem, typbasetype, atttypid, rngsubtype]) from parts join pg_type t on t.oid = type
         left join pg_attribute on attrelid = typrelid left join pg_range on type in (rngtypid, rngmultitypid))
     select format('%s.%I.%I', relnamespace::regnamespace, relname, attname) as name from pg_attribute join pg_class c on c.oid = attrelid
     where (attrelid = any ($1) or (relkind = 'c' and reltype in (table parts))) and attnum > 0 and not attisdropped
     order by relkind = 'c', attrelid, attnum`,
    [[...tables]],
  )
  return columns.map(({ name }) => name)
}

/** A table's rows include its partitions' and heirs', which stay with it. One that stays without its parent is cut loose. */
async function keepFamilies(database: Database, chosen: readonly Table[]): Promise<ReadonlySet<number>> {
  const links = await database.query<{ child: number; parent: number; cut: string }>(
    `select inhrelid as child, inhparent as parent, format(
       case when relispartition then 'alter table %2$s detach partition %1$s' else 'alter table %s no inherit %s' end,
       inhrelid::regclass, inhparent::regclass) as cut
     from pg_inherits join pg_class c on c.oid = inhrelid`,
  )
  const kept = new Set(chosen.map(({ oid }) => oid))
  for (const oid of kept) for (const { child, parent } of links) if (parent === oid) kept.add(child)
  // They would go with their tables anyway, and until then keep a partition from being detached.
  const foreignKeys = await database.query<{ text: string }>(
    `select format('alter table %s drop constraint %I', conrelid::regclass, conname) as text
     from pg_constraint join pg_class c on c.oid = confrelid
     where contype = 'f' and conparentid = 0 and relkind = 'p' and confrelid <> all ($1::oid[])`,
    [[...kept]],
  )
  for (const { text } of foreignKeys) await database.execute(text)
  for (const { child, parent, cut } of links) if (kept.has(child) && !kept.has(parent)) await database.execute(cut)
  return kept
}

const matches = (pattern: string, name: string): boolean =>
  new RegExp(`^${pattern.split('*').map(escaped).join('.*')}$`, 's').test(name)
const escaped = (text: string): string => text.replaceAll(/[\\^$.*+?()[\]{}|]/g, '\\$&')

const NEWEST = timestamp(Number.MAX_SAFE_INTEGER)
const PAGE_ROWS = 1024
/** In the order of keys: a range's state, descriptors, sequences, statistics, rows. */
const RAW_SPACES = ['\x02', '\x04'] as Key[]

async function writeStore(folder: string, file: string, progress: Progress): Promise<number> {
  const engine = openRocksEngine({ path: folder })
  const handle = await open(file, 'w')
  let bytes = 0
  try {
    const write = async (piece: Uint8Array): Promise<void> => {
      for (let at = 0; at < piece.length;) at += (await handle.write(piece, at)).bytesWritten
      bytes += piece.length
      progress.add(piece.length)
    }
    const instead = await dividedIndexes(engine)
    const newest = clockMark(engine, rangeId(1))
    const writer = new SnapshotWriter({ deflate: (piece) => deflateRawSync(piece, { level: 9 }), crc32 }, newest, write)
    for (const [key, value] of rowsInOrder(engine, instead)) await writer.add(key, value)
    await writer.finish()
    await handle.sync()
  } finally {
    await handle.close()
    await engine.close()
  }
  return bytes
}

const byStart = (a: { readonly from: Key }, b: { readonly from: Key }): number => (a.from < b.from ? -1 : 1)

/** All that the file holds, in the order of keys. */
function* rowsInOrder(engine: Engine, instead: readonly Instead[]): Iterable<readonly [Key, Uint8Array]> {
  const gone = [...removalsOf(engine, NEWEST)].map(({ span }) => span)
  const isGone = (key: Key): boolean => gone.some(({ from, to }) => key >= from && key < to)
  const others = [...instead].sort((a, b) => byStart(a.span, b.span))
  for (const span of [...RAW_SPACES.map(prefixSpan), ...VERSIONED_SPANS].sort(byStart)) {
    if (RAW_SPACES.includes(span.from)) {
      yield* engine.scanRaw('state', span.from, span.to)
      continue
    }
    let { from } = span
    for (const other of others.filter((each) => each.span.from >= span.from && each.span.from < span.to)) {
      yield* storedRows(engine, from, other.span.from, isGone)
      yield* other.rows()
      from = other.span.to
    }
    yield* storedRows(engine, from, span.to, isGone)
  }
}

function* storedRows(
  engine: Engine,
  from: Key,
  to: Key,
  isGone: (key: Key) => boolean,
): Iterable<readonly [Key, Uint8Array]> {
  const scanner = engine.scan({ from, to, at: NEWEST })
  for (let page = scanner.next(PAGE_ROWS); page !== undefined; page = scanner.next(PAGE_ROWS))
    for (let at = 0; at < page.bytes; at = nextRow(page.buffer, at)) {
      const key = rowKey(page.buffer, at)
      if (!isGone(key)) yield [key, rowValue(page.buffer, at)]
    }
  scanner.close()
}
