/**
 * Sessions that end at any moment must not harm the server: `node test/check/abrupt.ts [SECONDS] [SEED]`. Each does one kind of work
 * again and again until it is reset, closed, terminated, cancelled or timed out.
 */
import type { Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import pg from 'pg'
import { chance } from '../concurrency/random.ts'
import { startAlopex } from '../support/server.ts'

const [seconds = '60', seed = '1'] = process.argv.slice(2)
const SESSIONS = 8

const SCHEMA = `
  create table accounts (id int primary key, balance int);
  insert into accounts select n, 0 from generate_series(1, 20) n;
  create table notes (id serial primary key, account int references accounts deferrable initially deferred, tags int[]);
  create index on notes using gin (tags);
  create table large as select n, md5(n::text) as text from generate_series(1, 50000) n;
  create function rest() returns trigger language plpgsql as 'begin perform pg_sleep(0.002); return null; end';
  create constraint trigger rest after update on accounts initially deferred for each row execute function rest();
  create materialized view totals as select id, balance from accounts;
  create unique index on totals (id);
  create procedure twice(n int) language plpgsql as $$
    begin insert into notes (account) values (n); commit; insert into notes (account) values (n); end $$`

/** With $1 a statement goes by the extended protocol. NAME is one of its own. */
const WORK: readonly (readonly string[])[] = [
  ["insert into notes (account, tags) values ($1, '{1,2}')"],
  ['update accounts set balance = balance + 3 - 2 * id where id in (1, 2) and $1::int > 0'],
  ['begin', 'select from accounts where id = $1 for update', 'savepoint s', 'delete from notes', 'commit'],
  ['begin isolation level serializable', 'insert into notes (account) select $1 from accounts limit 1', 'commit'],
  ['call twice($1)'],
  ['call twice(3)'],
  ['create temp table NAME as select $1::int', 'create temp table NAME_b (a int) on commit drop'],
  ['create table NAME as select $1::int as a', 'create index concurrently on NAME (a)', 'drop table NAME'],
  ['listen news', "select pg_notify('news', $1)"],
  ['select pg_advisory_lock($1)', "select nextval('notes_id_seq'), $1::int", 'select pg_advisory_unlock_all()'],
  ['declare NAME cursor with hold for select * from large order by text', 'fetch 10 from NAME', 'close NAME'],
  ['select count(*), max(text) from large where n > $1'],
  ['select * from large where n < $1 * 500'],
  ['select balance from accounts where id = $1'],
  ['copy large to stdout'],
  ['refresh materialized view concurrently totals', 'vacuum analyze notes'],
  ['begin', 'insert into large values ($1)', "prepare transaction 'NAME'", "rollback prepared 'NAME'"],
  ['select lo_unlink(lo_from_bytea(0, $1))'],
  ['discard all'],
]

const server = await startAlopex({ args: ['--threads', '2', '-c', 'max_prepared_transactions=10000'] })

async function connect(): Promise<pg.Client & { processID?: number }> {
  const client = new pg.Client({ host: server.host, port: server.port, user: 'postgres', database: 'postgres' })
  client.on('error', () => {}) // its session is ended
  await client.connect()
  return client
}

const internal = new Set<string>()
const until = performance.now() + Number(seconds) * 1000
let ended = 0

async function strike(session: number, watcher: pg.Client): Promise<void> {
  const random = chance(Number(seed) * SESSIONS + session)
  for (let names = 0; performance.now() < until; ended++) {
    const client = await connect()
    const work = random.pick(WORK)
    const timeout = random.pick(['statement_timeout', 'idle_in_transaction_session_timeout', 'idle_session_timeout'])
    let isOver = false
    const working = (async () => {
      if (random.percent(30)) await client.query(`set ${timeout} = ${1 + random.below(5)}`)
      while (!isOver) {
        const name = `name_${session}_${names++}`
        for (const text of work)
          await client.query(text.replaceAll('NAME', name), text.includes('$1') ? [1 + random.below(20)] : undefined)
      }
    })().catch(({ code, message }) => code?.startsWith('XX') && internal.add(`${work[0]}: ${message}`))
    await sleep(random.below(60))
    const end = random.pick(['reset', 'close', 'pg_terminate_backend', 'pg_cancel_backend'])
    if (end.startsWith('pg_')) await watcher.query(`select ${end}(${client.processID})`)
    isOver = true
    const { stream } = client.connection
    if (end === 'reset' && !stream.destroyed) (stream as Socket).resetAndDestroy()
    else stream.destroy()
    await working
  }
}

try {
  const watcher = await connect()
  await watcher.query(SCHEMA)
  const watchers = await Promise.all(Array.from({ length: SESSIONS }, connect))
  await Promise.all(watchers.map((each, session) => strike(session, each)))
  await Promise.all(watchers.map((each) => each.end()))
  const LEFT = `select (select sum(balance) from accounts)::int as sum,
    (select json_agg(query) from pg_stat_activity where pid <> pg_backend_pid() and backend_type = 'client backend') as sessions,
    (select count(*) from pg_class where relpersistence = 't')::int as temporary`
  const isClean = ({ sum, sessions, temporary }: Record<string, unknown>) => !sum && !sessions && !temporary
  let left = (await watcher.query(LEFT)).rows[0]
  for (let tries = 0; tries < 300 && !isClean(left); tries++)
    left = (await sleep(100, await watcher.query(LEFT))).rows[0]
  await watcher.end()
  console.log(`${ended} sessions were ended; left: ${JSON.stringify(left)}`, ...internal)
  if (!isClean(left) || internal.size > 0 || (await server.stop()) !== 0) throw new Error('the server was harmed')
} catch (error) {
  console.error(server.said)
  throw error
} finally {
  await server.dispose()
}
