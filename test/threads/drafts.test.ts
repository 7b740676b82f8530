/** Connections that write, and run transaction blocks, on another thread: their clients cannot tell, whatever others do meanwhile. */
import { describe, expect, test, vi } from 'vitest'
import { KvTxn } from '../../storage/kv/txn.ts'
import { KvError } from '../../storage/range/errors.ts'
import { chance } from '../concurrency/random.ts'
import { bind, close, copyData, copyDone, execute, parse, query, type RawClient, sync } from '../server/raw-client.ts'
import {
  ask,
  connect,
  LENT,
  loans,
  NEVER_LENT,
  onThread,
  release,
  rig,
  rows,
  rowsOf,
  unnamed,
  withTables,
} from './lent.ts'

const tablesIn = (schema: string) => `create schema ${schema};
  create table ${schema}.parent (id int primary key, name text unique, n int not null default 0 check (n < 9), tags text[],
    twice int generated always as (n * 2) stored);
  create index on ${schema}.parent (n); create index on ${schema}.parent using gin (tags);
  create table ${schema}.child (code text primary key, parent int references ${schema}.parent on delete cascade, late int unique deferrable);
  create table ${schema}.heap (a int, b text);`
withTables(
  `${tablesIn('there')} ${tablesIn('here')} create table account (id int primary key, n int, name text unique);
  create table entry (id int primary key, account int references account); create table journal (n int)`,
)

const ALIVE = query('select 1')
const STATEMENTS = [
  'insert into parent (id, name, tags) values ($1, $2, array[$2::text])',
  'insert into parent (id, n) values ($1, 1), ($1 + 1, 2), ($1 + 2, $2::int) returning id, twice',
  'insert into parent (id, name) values ($1, $2) on conflict (id) do update set n = parent.n + 1 returning n',
  'insert into parent (id, name) values ($1, $2) on conflict do nothing',
  'update parent set n = n + $2::int % 3 where id = $1 returning *',
  'update parent set name = $2, tags = array[$2::text, name] where id = $1',
  'update parent set id = $2::int where id = $1',
  'update parent set n = $2::int where n = $1 and id > 2',
  'delete from parent where id = $1 and n <> $2::int returning name',
  'insert into child (code, parent) values ($2, $1)',
  'update child set parent = $1 where code = $2',
  'update child set late = $1 where code = $2',
  'delete from child where code = $2 or parent = $1',
  'insert into heap values ($1, $2)',
  'with gone as (delete from heap where a = $1 returning b) insert into heap select $2::int, b from gone',
  'select * from parent where id = $1 and n <> $2::int for update',
  'select id, n from parent where n >= $1 or name = $2 order by id',
  'select id from parent where tags @> array[$2::text] and id <> $1 order by id',
  'select count(*), sum(a) from heap where a <> $1 or b = $2',
  'select c.code, p.n from child c join parent p on p.id = c.parent where p.id <> $1 and c.code <> $2 order by 1',
]
const CONTROLS = [
  'begin',
  'begin',
  'begin',
  'commit',
  'commit',
  'rollback',
  'savepoint s',
  'rollback to s',
  'begin read only',
]

test.each([1, 2, 3])('statements by chance end as they do in the session (seed %i)', async (seed) => {
  const random = chance(seed)
  const both = [await connect(`${LENT} -c search_path=there`), await connect(`${NEVER_LENT} -c search_path=here`)]
  for (const client of both)
    await ask(client, query('truncate parent, child, heap'), ...STATEMENTS.map((sql, i) => parse(`s${i}`, sql)), sync)
  await onThread(both[0]!, ALIVE)
  const { entered } = rig
  const statement = () => {
    const [i, values] = [random.below(STATEMENTS.length), [`${random.below(9)}`, `${random.below(9)}`]]
    return { sql: STATEMENTS[i]!, values, named: [bind('', `s${i}`, values), execute()] }
  }
  const told = (lines: string[]) => lines.map((line) => line.replace(/^T .*/, 'T'))
  let hasFailed = false
  for (let step = 0; step < 700; step++) {
    const { sql, values, named } = statement()
    const literal = sql.replaceAll('$1', values[0]!).replaceAll('$2', `'${values[1]}'`)
    const messages: Buffer[] = hasFailed
      ? [query(random.pick(['rollback', 'rollback to s']))]
      : random.pick([
          [query(random.pick(CONTROLS))],
          [query(literal)],
          unnamed(sql, values, random.below(3)),
          [...named, sync],
          [...named, sync],
          [...named, ...statement().named, sync],
          [...named, sync, ...statement().named, sync],
        ])
    const [lent, home] = await Promise.all(both.map((client) => ask(client, ...messages)))
    expect(told(lent!), `step ${step}: ${literal}`).toEqual(told(home!))
    hasFailed = home!.at(-1) === 'Z E'
  }
  expect(rig.entered - entered).toBeGreaterThan(50)
  const ALL = 'commit; select * from parent order by 1; select * from child order by 1; select * from heap'
  expect(await rows(both[0]!, ALL)).toEqual(await rows(both[1]!, ALL))
  expect(rig.opened.warnings.splice(0).filter((warning) => !warning.endsWith('transaction in progress'))).toEqual([])
})

/** A lent client whose thread has these statements ready; the tables hold one account, and nothing else. */
async function ready(...statements: string[]): Promise<RawClient> {
  const client = await connect()
  const RESET = "delete from entry; delete from account; delete from journal; insert into account values (1, 0, 'one')"
  for (const sql of statements) {
    const isEntered = async () => {
      await rows(rig.admin, RESET)
      await onThread(client, ALIVE)
      const { entered } = rig
      await ask(client, query(sql))
      return rig.entered > entered
    }
    await expect.poll(isEntered).toBe(true)
  }
  await rows(rig.admin, RESET)
  await onThread(client, ALIVE)
  return client
}
/** What the client is told when others do this between its draft and the entering. */
async function overtaken(client: RawClient, sql: string, others: string[]): Promise<string[]> {
  rig.held = []
  const answer = ask(client, query(sql))
  await expect.poll(() => rig.held!.length).toBeGreaterThan(0)
  for (const each of others)
    expect((await rows(rig.admin, each)).filter((line) => line.startsWith('ERROR'))).toEqual([])
  release()
  return (await answer).filter((line) => /^[CDE] /.test(line)).map((line) => line.replace(/^E ERROR (\w+).*/, '$1'))
}
const ADD = 'update account set n = n + 1 where id = 1 returning n'
const WAITS = 'select count(*) from pg_locks where not granted'

test.each([LENT, NEVER_LENT])('a notice between two waits is sent before its statement ends (%s)', async (options) => {
  const client = await connect(options)
  await rows(rig.admin, 'select pg_advisory_lock(1)')
  if (options === LENT) await onThread(client, ALIVE)
  client.send(query("do $$ begin perform pg_sleep(0.01); raise notice 'between'; perform pg_advisory_lock(1); end $$"))
  expect((await client.until('N')).join()).toContain('between')
  await rows(rig.admin, 'select pg_advisory_unlock(1)')
  await client.until('Z')
})

test('isolationtester sees a session blocked only when its notices have left', async () => {
  const client = await connect()
  const [pid] = await rows(client, 'select pg_backend_pid()')
  const blocked = `select pg_isolation_test_session_is_blocked(${pid}, array[pg_backend_pid()])`
  await rows(rig.admin, 'select pg_advisory_lock(1), pg_advisory_lock(2)')
  await onThread(client, ALIVE)
  const steps = "perform pg_advisory_lock(1); raise notice 'between'; perform pg_advisory_lock(2)"
  client.send(query(`do $$ begin ${steps}; end $$`))
  await expect.poll(() => rows(rig.admin, blocked)).toEqual(['t'])
  // Holds up whatever the thread reports, and so the connection's return.
  rig.held = [() => {}]
  await rows(rig.admin, 'select pg_advisory_unlock(1)')
  await expect.poll(() => rows(rig.admin, `${WAITS} and objid = 2`)).toEqual(['1'])
  await expect.poll(() => rig.held!.length).toBeGreaterThan(1)
  expect(await rows(rig.admin, blocked)).toEqual(['f'])
  release()
  expect((await client.until('N')).join()).toContain('between')
  expect(await rows(rig.admin, blocked)).toEqual(['t'])
  await rows(rig.admin, 'select pg_advisory_unlock(2)')
  await client.until('Z')
})

describe('a draft that others have overtaken does not count', () => {
  test.each<[string, string, string[], string[]]>([
    ['a row is changed', ADD, ['update account set n = 10'], ['D 11', 'C UPDATE 1']],
    ['a row is deleted, and collected', ADD, ['delete from account', 'vacuum account'], ['C UPDATE 0']],
    ['a row gets another key', ADD, ['update account set id = 2'], ['C UPDATE 0']],
    ['a key is taken', 'insert into account values (2, 0)', ['insert into account values (2, 5)'], ['23505']],
    [
      'a key among several is taken',
      'insert into account values (2, 0), (3, 0), (4, 0)',
      ['insert into account values (3, 5)'],
      ['23505'],
    ],
    ['a name is taken', "insert into account values (2, 0, 'two')", ["update account set name = 'two'"], ['23505']],
    ['the parent goes', 'insert into entry values (1, 1)', ['delete from account'], ['23503']],
    [
      'the row in the way goes',
      'insert into account values (1, 7) on conflict do nothing',
      ['delete from account'],
      ['C INSERT 0 1'],
    ],
    [
      'a constraint comes',
      'insert into journal values (5)',
      ['alter table journal add constraint small check (n < 3)'],
      ['23514'],
    ],
  ])('%s', async (_, sql, others, expected) => {
    expect(await overtaken(await ready(sql), sql, others)).toEqual(expected)
    await rows(rig.admin, 'alter table journal drop constraint if exists small')
  })
})

describe('a draft sees what those have done whose locks it would have waited for', () => {
  const ONCE = 'insert into journal select 1 where not exists (select from journal)'
  async function behind(lock: string, client: RawClient, messages: Buffer[]): Promise<string[]> {
    await rows(rig.admin, `begin; ${lock}; insert into journal values (1)`)
    rig.held = []
    const answer = ask(client, ...messages)
    await expect.poll(async () => rig.held!.length + Number(await rows(rig.admin, WAITS))).toBeGreaterThan(0)
    await rows(rig.admin, 'commit')
    release()
    return (await answer).filter((line) => line.startsWith('C INSERT'))
  }
  test('of a table', async () => {
    expect(await behind('lock journal in exclusive mode', await ready(ONCE), [query(ONCE)])).toEqual(['C INSERT 0 0'])
  })
  test('of a row, in a statement before', async () => {
    const LOCK = 'select from account where id = 1 for update'
    const client = await ready()
    for (const sql of [LOCK, ONCE]) await onThread(client, ...unnamed(sql))
    await rows(rig.admin, 'delete from journal')
    expect(await behind(LOCK, client, [...unnamed(LOCK).slice(0, -1), ...unnamed(ONCE)])).toEqual(['C INSERT 0 0'])
  })
})

describe('the transaction is the session’s', () => {
  test('it has the locks, and its rows have its id', async () => {
    const client = await ready(ADD)
    await ask(client, query('begin'))
    const { entered } = rig
    expect([await rows(client, ADD), await rows(client, ADD), rig.entered - entered]).toEqual([['1'], ['2'], 2])
    expect(await rows(rig.admin, 'select n from account for update nowait')).toEqual([expect.stringContaining('55P03')])
    expect(await rows(rig.admin, "select mode from pg_locks where relation = 'account'::regclass")).toEqual([
      'RowExclusiveLock',
    ])
    expect(await rows(client, 'select xmin = pg_current_xact_id()::xid from account')).toEqual(['t'])
    await ask(client, query('rollback'))
    expect(await rows(client, 'select n from account')).toEqual(['0'])
  })
  test('a block’s reads keep their tables, its time, and need one message', async () => {
    const client = await connect()
    const READ = query('select count(*), now() from journal')
    await onThread(client, READ)
    await ask(client, query('begin'))
    const [before, first] = [rig.entered + rig.passed, await ask(client, READ)]
    expect([await ask(client, READ), rig.entered + rig.passed - before]).toEqual([first, 1])
    expect(await rows(client, 'select count(*), now() from journal where pg_backend_pid() > 0')).toEqual(rowsOf(first))
    expect(await rows(rig.admin, 'begin; lock journal nowait')).toEqual([expect.stringContaining('55P03')])
    await rows(rig.admin, 'rollback')
  })
  test('reads in a block are no idling', async () => {
    const client = await connect(`${LENT} -c idle_in_transaction_session_timeout=1500`)
    await onThread(client, ALIVE)
    await ask(client, query('begin'))
    for (const began = performance.now(); performance.now() - began < 1800;)
      expect(await rows(client, 'select 1')).toEqual(['1'])
    expect(await client.rest()).toEqual([expect.stringContaining('FATAL 25P03'), 'closed'])
  })
  test('rows are counted, and lie in the order in which they came', async () => {
    const client = await ready('insert into journal values (0)')
    await rows(rig.admin, "truncate journal; select pg_stat_reset_single_table_counters('journal'::regclass)")
    for (let n = 1; n <= 20; n++) await rows(n % 3 === 0 ? rig.admin : client, `insert into journal values (${n})`)
    expect(await rows(rig.admin, 'select n from journal')).toEqual(Array.from({ length: 20 }, (_, i) => `${i + 1}`))
    const COUNTED = "select n_tup_ins, n_live_tup from pg_stat_user_tables where relname = 'journal'"
    expect(await rows(rig.admin, COUNTED)).toEqual(['20|20'])
  })
  test.each([
    ['a Query', [query(ADD)], ['T', 'D', 'E', 'Z']],
    ['a Sync', unnamed(ADD), ['1', '2', 'T', 'D', 'C', 'E', 'Z']],
  ])('a commit that fails is told as the session does: %s', async (_, messages, expected) => {
    const client = await ready(ADD)
    await onThread(client, ...messages)
    const { entered } = rig
    const failing = vi.spyOn(KvTxn.prototype, 'commitThen').mockImplementationOnce(function (this: KvTxn, done) {
      this.rollback()
      done(new KvError({ kind: 'too-large' }, 'no room'))
    })
    const lines = await ask(client, ...messages)
    failing.mockRestore()
    expect([lines.map((line) => line[0]), rig.entered - entered]).toEqual([expected, 1])
  })
})

describe('a statement that the session runs for the thread', () => {
  async function waiting(): Promise<RawClient> {
    const client = await ready(ADD)
    await rows(rig.admin, 'begin; update account set n = 10')
    client.send(query(ADD))
    await expect.poll(() => rows(rig.admin, WAITS)).toEqual(['1'])
    return client
  }
  test('waits for a lock, and what has come behind it waits too', async () => {
    const client = await waiting()
    const [loan] = loans
    client.send(query(ADD))
    await rows(rig.admin, 'commit')
    expect([rowsOf(await client.until('Z')), rowsOf(await client.until('Z'))]).toEqual([['11'], ['12']])
    expect([...loans]).toEqual([loan])
  })
  test.each([
    ['pg_cancel_backend', 'ERROR 57014'],
    ['pg_terminate_backend', 'FATAL 57P01'],
  ])('is reached by %s', async (name, expected) => {
    const client = await waiting()
    await rows(rig.admin, `select ${name}(pid) from pg_locks where not granted; rollback`)
    expect(await client.until('E')).toEqual([expect.stringContaining(expected)])
  })
  test('goes on when the thread has to give its connections back', async () => {
    const client = await waiting()
    await rows(rig.admin, 'lock journal')
    await expect.poll(() => loans.size).toBe(0)
    await rows(rig.admin, 'commit')
    expect(rowsOf(await client.until('Z'))).toEqual(['11'])
  })
  test('ends when its client is gone', async () => {
    ;(await waiting()).socket.resetAndDestroy()
    await expect.poll(() => rows(rig.admin, WAITS)).toEqual(['0'])
    await rows(rig.admin, 'rollback')
  })
  test('may be a COPY, or have a long answer', async () => {
    const client = await ready()
    client.send(query('copy journal from stdin'))
    await client.until('G')
    client.send(copyData('1\n2\n'), copyDone)
    expect(await client.until('Z')).toEqual(['C COPY 2', 'Z I'])
    await onThread(client, ALIVE)
    expect(
      await rows(client, "select repeat('x', 100) from generate_series(1, 5000) where random() >= 0"),
    ).toHaveLength(5000)
  })
  test('may give a name anew, or change a setting', async () => {
    const client = await ready()
    const RUN = [bind('', 'p', []), execute(), sync]
    await ask(client, parse('p', "select '2020-01-02'::date + 0"), sync)
    expect(rowsOf(await onThread(client, ...RUN))).toEqual(['2020-01-02'])
    await ask(client, close('S', 'p'), parse('p', "select '2020-01-03'::date + 0"), sync)
    expect(rowsOf(await onThread(client, ...RUN))).toEqual(['2020-01-03'])
    await ask(client, query('begin; set local datestyle = german'))
    expect(rowsOf(await onThread(client, ...RUN))).toEqual(['03.01.2020'])
    await ask(client, query('commit'))
    expect(rowsOf(await ask(client, ...RUN))).toEqual(['2020-01-03'])
  })
})

test('a thread that ends takes its open transactions with it', async () => {
  const client = await ready(ADD)
  await ask(client, query('begin'))
  await rows(client, ADD)
  await rig.link.close()
  loans.clear()
  expect(await client.rest()).toEqual([expect.stringContaining('FATAL XX000'), 'closed'])
  expect(rig.opened.warnings.splice(0)).toEqual([expect.stringContaining('thread 1 has ended')])
  expect(await rows(rig.admin, 'select n from account for update')).toEqual(['0'])
})
