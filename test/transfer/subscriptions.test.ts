/** CREATE SUBSCRIPTION, with PostgreSQL as the publisher. */
import { execFileSync } from 'node:child_process'
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { ask, LIMIT_MS, until, untilAnswer } from '../support/cluster.ts'
import { psql } from '../support/psql.ts'
import { postgresBin, startAlopex, startPostgres, type TestServer } from '../support/server.ts'

describe.skipIf(postgresBin() === undefined)('a subscription', { timeout: LIMIT_MS }, () => {
  let publisher: TestServer
  let here: TestServer
  let create: string
  const NOTES = 'select id, body, length(big), own from notes order by id'
  const SEATS =
    'create table seats (id int primary key, n int unique deferrable, span int4range, exclude using gist (span with &&) deferrable)'
  const SLOTS = 'select slot_name from pg_replication_slots'

  beforeAll(async () => {
    ;[publisher, here] = await Promise.all([startPostgres({ args: ['-c', 'wal_level=logical'] }), startAlopex()])
    create = `create subscription feed connection 'host=127.0.0.1 port=${publisher.port} dbname=postgres' publication`
    await ask(
      publisher,
      `create table notes (id int primary key, body text, big text); create table log (n int); alter table log replica identity full;
       insert into notes select 1, 'it''s', string_agg(md5(k::text), '') from generate_series(1, 500) k;
       create table tickets (id int generated always as identity primary key, n int generated always as identity, at date);
       ${SEATS}; insert into seats values (1, 1, '[1,2)'), (2, 2, '[2,3)'); create table bare (); insert into bare default values;
       create publication "All" for all tables`,
    )
  }, LIMIT_MS)
  afterAll(() => Promise.all([publisher.dispose(), here.dispose()]), LIMIT_MS)

  test('is refused before anything is made', async () => {
    const codeOf = (sql: string) => ask(here, sql).catch((error: { code: string }) => error.code)
    expect(await codeOf(`${create} "All"`)).toBe('42P01')
    expect(await codeOf(`${create} other`)).toBe('42704')
    expect(await codeOf(`${create} "All" with (binary)`)).toBe('0A000')
    expect(await codeOf(`begin; ${create} "All"`)).toBe('25001')
    expect(await codeOf("create subscription feed connection 'port=-1' publication p")).toBe('08006')
    expect(await ask(publisher, SLOTS)).toEqual([])
    expect(await ask(here, "select to_regnamespace('alopex_subscription')")).toEqual([[null]])
  })

  test('copies the rows, and applies each change once, also after a kill', async () => {
    await ask(
      here,
      "create table notes (own text default 'new', id int primary key, body text, big text); create table log (n int)",
    )
    const always = 'int generated always as identity'
    await ask(here, `create table tickets (id ${always} primary key, n ${always}, at date, own ${always} (start 50))`)
    await ask(here, `${SEATS}; create table bare ()`)
    await ask(here, `${create} "All"`)
    await untilAnswer(here, NOTES, [[1, "it's", 16_000, 'new']])
    await ask(here, "update notes set own = 'kept'")
    await ask(
      publisher,
      "update notes set id = 2, body = null; insert into notes values (3, 'x'); insert into log values (1), (1)",
    )
    await here.kill()
    await ask(
      publisher,
      'delete from notes where id = 3; update log set n = 5 where ctid = (select min(ctid) from log)',
    )
    await here.start()
    await untilAnswer(here, 'select n from log order by n', [[1], [5]])
    expect(await ask(here, NOTES)).toEqual([[2, null, 16_000, 'kept']])
  })

  test('rests while the server is told to resume no work', async () => {
    const alter = (how: string) => ask(here, `alter system ${how}`).then(() => ask(here, 'select pg_reload_conf()'))
    await alter('set alopex.resume_work = off')
    await untilAnswer(publisher, 'select active from pg_replication_slots', [[false]])
    await ask(publisher, 'update log set n = 6 where n = 5')
    expect(await ask(here, 'select max(n) from log')).toEqual([[5]])
    await alter('reset alopex.resume_work')
    await untilAnswer(here, 'select max(n) from log', [[6]])
  })

  test('waits while it is disabled, or a column is missing', async () => {
    await ask(here, 'alter subscription feed disable')
    await ask(publisher, 'truncate log; alter table log add note text; insert into log values (7, null)')
    await untilAnswer(publisher, 'select active from pg_replication_slots', [[false]])
    await ask(here, 'alter subscription feed enable')
    const error = 'select last_error from alopex_subscription.subscriptions'
    await until(async () => `${await ask(here, error)}`.includes(`lacks the publisher's column "note"`))
    expect(await ask(here, 'select count(*)::int from log')).toEqual([[2]])
    await ask(here, 'alter table log add note text')
    await untilAnswer(here, 'select n from log', [[7]])
    expect(await ask(here, error)).toEqual([[null]])
  })

  test('gives identity columns that are GENERATED ALWAYS the values that they have there', async () => {
    await ask(
      publisher,
      `insert into tickets (at) values (null), (null), (null); update tickets set at = '2024-01-01';
       update tickets set n = default, at = '2024-02-02' where id = 2; update tickets set id = default where id = 3`,
    )
    await untilAnswer(here, 'select id, n, at::text, own from tickets order by id', [
      [1, 1, '2024-01-01', 50],
      [2, 4, '2024-02-02', 51],
      [4, 3, '2024-01-01', 52],
    ])
  })

  test('lets rows swap their values under deferrable constraints, also before a TRUNCATE', async () => {
    const swap = 'update seats set n = 3 - n, span = int4range(3 - n, 4 - n)'
    const seats = 'select id, n, lower(span) from seats order by id'
    await ask(publisher, swap)
    await untilAnswer(here, seats, [
      [1, 2, 2],
      [2, 1, 1],
    ])
    await ask(publisher, `${swap}; truncate seats; insert into seats values (3, 3, '[3,4)')`)
    await untilAnswer(here, seats, [[3, 3, 3]])
  })

  test('follows a table without columns', async () => {
    await ask(publisher, 'insert into bare default values')
    await untilAnswer(here, 'select count(*)::int from bare', [[2]])
  })

  test('is in pg_subscription, and comes back from a dump disabled', async () => {
    const listed = 'select subname, subenabled, subslotname, subpublications from pg_subscription'
    expect(await ask(here, listed)).toEqual([['feed', true, 'feed', ['All']]])
    await ask(here, 'create role reader')
    await expect(ask(here, 'set role reader; select subconninfo from pg_subscription')).rejects.toMatchObject({
      code: '42501',
    })
    for (const part of ['all', 'schema']) {
      const at = ['-h', '127.0.0.1', '-p', `${here.port}`, '-U', 'postgres', ...(part === 'all' ? [] : ['-s'])]
      const dump = execFileSync(`${postgresBin()}/pg_dump`, [...at, 'postgres'], { encoding: 'utf8' })
      await ask(here, `create database restored_${part}`)
      const run = (input: string) =>
        psql(here, ['-qAt', '-v', 'ON_ERROR_STOP=1'], { database: `restored_${part}`, input })
      expect(await run(`${dump}\n${listed}`)).toMatchObject({
        code: 0,
        out: expect.stringContaining('feed|f|feed|{All}'),
      })
      const enabling = await run('begin; alter subscription feed enable; rollback')
      expect(enabling.err).toMatch(part === 'all' ? /^$/ : /made with connect = false/)
    }
  })

  test('takes its slot along when it is dropped', async () => {
    await ask(here, 'drop subscription feed')
    expect(await ask(publisher, SLOTS)).toEqual([])
    expect(await ask(here, "select to_regnamespace('alopex_subscription')")).toEqual([[null]])
  })

  test('is dropped although its slot is taken at that very moment', async () => {
    await ask(publisher, 'create publication bare for table bare')
    await ask(here, `${create} bare with (copy_data = false)`)
    await untilAnswer(publisher, 'select active from pg_replication_slots', [[true]])
    // The first call ends nobody, as if the reader had come right after it.
    await ask(
      publisher,
      `create sequence calls; alter function pg_terminate_backend rename to really_terminate;
       create function pg_catalog.pg_terminate_backend(int, bigint) returns bool language sql strict
         return case when nextval('public.calls') > 1 then really_terminate($1, $2) end`,
    )
    const undo = 'drop function pg_terminate_backend; alter function really_terminate rename to pg_terminate_backend'
    onTestFinished(async () => void (await ask(publisher, undo)))
    await ask(here, 'drop subscription feed')
    expect(await ask(publisher, SLOTS)).toEqual([])
  })

  test('copies a table that is rewritten before its turn', async () => {
    const tables = 'create table early (n int); create table late (n int)'
    await ask(publisher, `${tables}; insert into late values (1); create publication two for table early, late`)
    await ask(here, tables)
    await ask(here, `${create} two with (enabled = false)`)
    onTestFinished(async () => void (await ask(here, 'drop subscription feed')))
    const holder = new pg.Client({ host: '127.0.0.1', port: here.port, user: 'postgres', database: 'postgres' })
    await holder.connect()
    onTestFinished(() => holder.end())
    await holder.query('begin; lock early in share mode')
    await ask(here, 'alter subscription feed enable')
    await untilAnswer(here, 'select count(*)::int from pg_locks where not granted', [[1]])
    const rewriting = ask(publisher, 'alter table late alter n type bigint')
    const hasBegun = `select exists (select from pg_locks where not granted) or atttypid = 'int8'::regtype
      from pg_attribute where attrelid = 'late'::regclass and attname = 'n'`
    await untilAnswer(publisher, hasBegun, [[true]])
    await holder.query('commit')
    await rewriting
    await untilAnswer(here, 'select position is null from alopex_subscription.subscriptions', [[false]])
    expect(await ask(here, 'table late')).toEqual([[1]])
  })

  test('computes defaults in the time zone of the database here', async () => {
    await ask(publisher, 'create table visits (at timestamptz primary key); create publication visits for table visits')
    await ask(here, 'create table visits (at timestamptz primary key, own timestamp default to_timestamp(0))')
    await ask(here, "alter database postgres set timezone = 'Asia/Tokyo'")
    await ask(publisher, 'insert into visits values (to_timestamp(1))')
    await ask(here, `${create} visits`)
    onTestFinished(async () => void (await ask(here, 'drop subscription feed')))
    const visits = "select date_part('epoch', at), own::text from visits order by 1"
    await until(async () => (await ask(here, visits)).length === 1)
    await ask(publisher, 'update visits set at = to_timestamp(2); insert into visits values (to_timestamp(3))')
    await until(async () => (await ask(here, visits)).length === 2)
    expect(await ask(here, visits)).toEqual([2, 3].map((at) => [at, '1970-01-01 09:00:00']))
  })

  test('finds rows by keys of any type, also where they are rounded here', async () => {
    const schema = (
      digits: string,
    ) => `create extension ltree; create extension citext; create type pair as (a int, b int);
      create type mood as enum ('ok'); create domain feeling as mood;
      create table keyed (path ltree, mail citext, pair pair, rel regclass, feeling feeling, code char(3), bits bit(2),
        price numeric${digits}, n int, primary key (path, mail, pair, rel, feeling, code, bits, price))`
    await ask(publisher, `${schema('')}; create publication keyed for table keyed`)
    await ask(here, schema('(9,2)'))
    await ask(here, `${create} keyed with (copy_data = false)`)
    onTestFinished(async () => void (await ask(here, 'drop subscription feed')))
    await ask(
      publisher,
      `insert into keyed select 'a.b', 'Ann', '(1,)', 'keyed', 'ok', 'ab', '10', n + 0.555, n from generate_series(1, 2) n;
       delete from keyed where n = 2; update keyed set n = 7`,
    )
    await untilAnswer(here, 'select price, n from keyed', [['1.56', 7]])
  })

  test('goes by the key that a table has here by now, under REPLICA IDENTITY FULL', async () => {
    const table = 'create table whole (id int primary key, team int, note text)'
    const rows = 'select whole::text from whole order by 1'
    await ask(publisher, `${table}; alter table whole replica identity full; create publication whole for table whole`)
    await ask(publisher, "insert into whole values (1, 1, 'a'), (2, 1, 'b')")
    await ask(here, `${table}; insert into whole values (1, 1, 'other'), (2, 1, 'other')`)
    await ask(here, `${create} whole with (copy_data = false)`)
    onTestFinished(async () => void (await ask(here, 'drop subscription feed')))
    await ask(publisher, 'update whole set team = 2 where id = 1; delete from whole where id = 2')
    await untilAnswer(here, rows, [['(1,2,a)']])
    for (const server of [here, publisher])
      await ask(server, 'alter table whole drop constraint whole_pkey, add primary key (id, team)')
    await ask(publisher, "insert into whole values (1, 3, 'c'); delete from whole where team = 2")
    await untilAnswer(here, rows, [['(1,3,c)']])
  })

  test("fires statement triggers for the copy, TRUNCATE and triggers' own statements, as PostgreSQL does", async () => {
    const table = 'create table watched (id int primary key, n int)'
    await ask(publisher, `${table}; insert into watched values (1, 1); create publication watched for table watched`)
    const oracle = await startPostgres()
    onTestFinished(() => oracle.dispose())
    for (const server of [here, oracle]) {
      await ask(
        server,
        `${table}; create table below (); create table fired (n serial, what text);
        create function fire() returns trigger language plpgsql as $$ begin
          insert into public.fired (what) values (tg_name || ' ' || tg_op);
          if tg_level = 'ROW' then insert into public.below default values; end if; return null; end $$;
        create trigger early before insert or update or delete or truncate on watched execute function fire();
        create trigger late after insert or update or delete or truncate on watched execute function fire();
        create trigger single after insert or update or delete on watched for each row execute function fire();
        create trigger nested after insert on below execute function fire(); alter table below enable always trigger nested;
        alter table watched enable always trigger early, enable replica trigger late, enable replica trigger single`,
      )
      await ask(server, `${create} watched with (slot_name = ${server.kind})`)
      onTestFinished(async () => void (await ask(server, 'drop subscription feed')))
      await untilAnswer(server, 'table watched', [[1, 1]])
    }
    await ask(
      publisher,
      'update watched set n = 2; delete from watched; truncate watched; insert into watched values (3, 3)',
    )
    for (const server of [here, oracle]) await untilAnswer(server, 'table watched', [[3, 3]])
    const fired = 'select what from fired order by n'
    expect(await ask(here, fired)).toEqual(await ask(oracle, fired))
  })

  test('follows tables that are altered or replaced while it runs, as PostgreSQL does', { tags: 'slow' }, async () => {
    const names = ['parted', 'keyless', 'retyped', 'rescaled', 'referred']
    const each = (text: string) => names.map((name) => text.replaceAll('@', name)).join(';')
    const tables = `${each('create table @ (id int, n numeric); alter table @ replica identity full')};
      alter table parted add primary key (id); alter table referred add primary key (id)`
    const rows = `${each("select '@' || t from @ t").replaceAll(';', ' union all ')} order by 1`
    const inParts = `alter table @ rename to @_rest; create table @ (like @_rest including all) partition by list (id);
      alter table @ attach partition @_rest default; create table @_9 partition of @ for values in (9)`
    await ask(publisher, `${tables}; ${each('insert into @ values (1, 1.5), (2, 2.5), (3, 3.5)')}`)
    await ask(publisher, `insert into keyless values (2, 2.5); create publication altered for table ${names}`)
    const oracle = await startPostgres()
    onTestFinished(() => oracle.dispose())
    for (const server of [here, oracle]) {
      await ask(server, `${tables}; ${inParts.replaceAll('@', 'keyless')}`)
      await ask(server, `${create} altered with (slot_name = ${server.kind})`)
      onTestFinished(async () => void (await ask(server, 'drop subscription feed')))
      await untilAnswer(server, rows, await ask(publisher, rows))
    }
    await untilAnswer(oracle, "select from pg_subscription_rel where srsubstate <> 'r'", [])
    const same = async (changes: string, mark: number) => {
      await ask(publisher, `${changes}; ${each(`insert into @ values (${mark})`)}`)
      for (const server of [here, oracle]) await untilAnswer(server, 'select max(id)::int from retyped', [[mark]])
      return [await ask(here, rows), await ask(oracle, rows)] as const
    }
    await same(each('update @ set n = 0.5 where id = 3'), 10)
    for (const server of [here, oracle])
      await ask(
        server,
        'alter table retyped alter id type numeric(8, 2); create table refers (id int references referred)',
      )
    // PostgreSQL would have to refresh its subscription for a new table.
    await ask(here, inParts.replaceAll('@', 'parted'))
    await ask(publisher, 'alter table rescaled alter n type numeric(8, 2)')
    const changes =
      'update @ set id = 9 where id = 1; delete from @ where ctid = (select min(ctid) from @ where id = 2)'
    const [changed, expected] = await same(each(changes), 11)
    expect(changed).toEqual(expected)
    await ask(oracle, 'drop table refers')
    const [emptied, left] = await same(`truncate ${names}`, 12)
    expect(emptied).toEqual(left)
  })

  async function subscribe(table: string): Promise<void> {
    await ask(publisher, `create publication ${table} for table ${table}`)
    await ask(here, `${create} ${table} with (copy_data = false)`)
    onTestFinished(async () => void (await ask(here, 'drop subscription feed')))
  }
  const lastError = async () => `${await ask(here, 'select last_error from alopex_subscription.subscriptions')}`

  test('stops right before the transaction that does not fit, so that DDL can follow here', async () => {
    for (const server of [publisher, here]) await ask(server, 'create table former (id int primary key)')
    await subscribe('former')
    const holder = new pg.Client({ host: '127.0.0.1', port: here.port, user: 'postgres', database: 'postgres' })
    await holder.connect()
    onTestFinished(() => holder.end())
    await holder.query('begin; lock former')
    await ask(publisher, 'insert into former values (1)')
    await untilAnswer(here, 'select count(*)::int from pg_locks where not granted', [[1]])
    const rename = 'alter table former rename to latter'
    for (const text of ['insert into former values (2)', rename, 'insert into latter values (3)'])
      await ask(publisher, text)
    await untilAnswer(publisher, 'select sent_lsn >= pg_current_wal_flush_lsn() from pg_stat_replication', [[true]])
    await holder.query('commit')
    await until(async () => (await lastError()).includes('latter'))
    expect(await ask(here, 'table former order by 1')).toEqual([[1], [2]])
    await ask(here, rename)
    await untilAnswer(here, 'table latter order by 1', [[1], [2], [3]])
  })

  test('changes no rows that only share the key of the one that is meant', async () => {
    await ask(publisher, 'create table merged (id int primary key); insert into merged values (1)')
    await ask(
      here,
      `create table merged (id int, shop text default 'theirs', primary key (id, shop));
       insert into merged values (1, 'theirs'), (1, 'ours')`,
    )
    await subscribe('merged')
    await ask(publisher, 'delete from merged')
    await until(async () => (await lastError()) !== '' || (await ask(here, 'table merged')).length < 2)
    expect(await ask(here, 'table merged')).toHaveLength(2)
    expect(await lastError()).toContain('2 rows')
  })

  test('finds rows whose keys were cut or rounded here, and no others', async () => {
    const key = 'n int, primary key (k, ks, ns))'
    await ask(publisher, `create table cut (k char(8), ks char(8)[], ns numeric[], ${key}`)
    await ask(publisher, "insert into cut values ('abcde', '{x}', '{1}', 0)")
    await ask(here, `create table cut (k varchar(4), ks varchar(4)[], ns numeric(5,1)[], ${key}`)
    await ask(here, `insert into cut values ('abcd', '{"x   "}', '{1}', 0)`)
    await subscribe('cut')
    await ask(
      publisher,
      `delete from cut; insert into cut select 'a' || n, '{x}', '{1,1.25}', n from generate_series(1, 2) n;
       delete from cut where n = 2; update cut set n = 7`,
    )
    await untilAnswer(here, 'select k, n from cut order by n', [
      ['abcd', 0],
      ['a1  ', 7],
    ])
  })

  test('names a table that is published later, and whose changes it leaves out', async () => {
    for (const server of [publisher, here]) await ask(server, 'create table known (n int); create table later (n int)')
    await subscribe('known')
    await ask(publisher, 'alter publication known add table later')
    await ask(publisher, 'insert into later values (1); insert into known values (1)')
    await untilAnswer(here, 'table known', [[1]])
    await expect.poll(() => here.said).toMatch(/leaves out the changes of .*later/)
  })

  test('copies a table at a refresh, and applies none of its changes twice', async () => {
    for (const server of [publisher, here]) await ask(server, 'create table slow (n int); create table added (n int)')
    await subscribe('slow')
    await ask(publisher, 'insert into slow values (1)')
    await untilAnswer(here, 'table slow', [[1]])
    // The slot stays behind the copy.
    await ask(here, 'alter table slow add constraint stops check (n < 2)')
    await ask(publisher, 'insert into added values (1); alter publication slow add table added')
    await ask(publisher, 'insert into slow values (2); insert into added values (2)')
    await ask(here, 'alter subscription feed refresh publication')
    await untilAnswer(here, 'select n from added order by n', [[1], [2]])
    await ask(here, 'alter subscription feed refresh publication')
    await ask(publisher, 'insert into added values (3)')
    await ask(here, 'alter table slow drop constraint stops')
    await untilAnswer(here, 'select max(n) from added', [[3]])
    expect(await ask(here, 'select n from added order by n')).toEqual([[1], [2], [3]])
    expect(await ask(here, 'select n from slow order by n')).toEqual([[1], [2]])
  })

  test('takes other publications', async () => {
    for (const server of [publisher, here]) await ask(server, 'create table given (n int); create table taken (n int)')
    await ask(publisher, 'insert into taken values (1); create publication taken for table taken')
    await subscribe('given')
    const alter = (how: string) => ask(here, `alter subscription feed ${how}`).catch(({ code }) => code)
    expect(await alter('add publication given')).toBe('42710')
    expect(await alter('drop publication taken')).toBe('42P17')
    expect(await alter('drop publication given')).toBe('42P17')
    expect(await alter('refresh publication with (refresh)')).toBe('42601')
    expect(await alter('refresh publication; select')).toBe('25001')
    await ask(publisher, 'insert into given values (1)')
    await untilAnswer(here, 'table given', [[1]])
    await alter('add publication taken with (copy_data = false)')
    await alter('drop publication given')
    await ask(publisher, 'insert into given values (2); insert into taken values (2)')
    await untilAnswer(here, 'table taken', [[2]])
    expect(await ask(here, 'table given')).toEqual([[1]])
    await alter('disable')
    expect(await alter('refresh publication')).toBe('55000')
  })

  test('follows a table that takes the name of a renamed one, and copies it at a refresh', async () => {
    const both = (sql: string) => ask(here, sql).then(() => ask(publisher, sql))
    await both('create table swapped (n int); create table successor (n int)')
    await subscribe('swapped')
    await ask(publisher, 'insert into successor values (0); alter publication swapped add table successor')
    await ask(publisher, 'insert into swapped values (1)')
    await untilAnswer(here, 'table swapped', [[1]])
    await both('alter table swapped rename to retired; alter table successor rename to swapped')
    await ask(publisher, 'insert into swapped values (2); insert into retired values (3)')
    await untilAnswer(here, 'select max(n) from retired', [[3]])
    expect(await ask(here, 'table swapped')).toEqual([[2]])
    await expect(ask(here, 'alter subscription feed refresh publication')).rejects.toThrow('has been made anew')
    await ask(here, 'truncate swapped')
    await ask(here, 'alter subscription feed refresh publication')
    await untilAnswer(here, 'select n from retired union all table swapped order by n', [[0], [1], [2], [3]])
  })

  test.each([
    ['in the same words', 'dbname=postgres'],
    ['in other words', 'dbname = postgres application_name=second'],
  ])(
    'leaves such a table to the subscription that has it, which names the publisher %s',
    { tags: 'slow' },
    async (_, words) => {
      const both = (sql: string) => ask(here, sql).then(() => ask(publisher, sql))
      onTestFinished(async () => {
        await both('drop table rotated, rotated_1')
        await ask(publisher, 'drop publication rotated, heir')
      })
      await both('create table rotated (n int); create table heir (n int)')
      await subscribe('rotated')
      await ask(publisher, 'alter publication rotated add table heir; create publication heir for table heir')
      await ask(publisher, 'insert into rotated values (1)')
      await untilAnswer(here, 'table rotated', [[1]])
      await ask(
        here,
        `${create.replace('feed', 'second').replace('dbname=postgres', words)} heir with (copy_data = false)`,
      )
      onTestFinished(async () => void (await ask(here, 'drop subscription if exists second')))
      await both('alter table rotated rename to rotated_1; alter table heir rename to rotated')
      await ask(publisher, 'insert into rotated values (2); insert into rotated_1 values (3)')
      await untilAnswer(here, 'select max(n) from rotated_1', [[3]])
      await untilAnswer(here, 'select max(n) from rotated', [[2]])
      await expect.poll(() => here.said).toMatch(/leaves out the changes of .*rotated.*which subscription "second" has/)
      const [[end]] = (await ask(publisher, 'select pg_current_wal_lsn()::text')) as [[string]]
      await ask(publisher, 'insert into rotated values (4)')
      await untilAnswer(here, `select bool_and(position > '${end}') from alopex_subscription.subscriptions`, [[true]])
      await untilAnswer(here, 'select max(n) from rotated', [[4]])
      expect(await ask(here, 'table rotated order by n')).toEqual([[2], [4]])
      await ask(here, 'drop subscription second')
      await ask(publisher, 'insert into rotated values (5); insert into rotated_1 values (6)')
      await untilAnswer(here, 'select max(n) from rotated_1', [[6]])
      expect(await ask(here, 'table rotated order by n')).toEqual([[2], [4], [5]])
    },
  )

  test("takes no other database for its publisher, though the tables' oids are the same", async () => {
    const tables = 'create table shard (n int); create table fresh (n int)'
    const at = (database: string, sql: string) =>
      execFileSync(`${postgresBin()}/psql`, [
        '-h',
        publisher.host,
        '-p',
        `${publisher.port}`,
        '-U',
        'postgres',
        database,
        '-c',
        sql,
      ])
    await ask(here, tables)
    await ask(publisher, 'create database east')
    at('east', `${tables}; create publication wide for all tables`)
    await ask(publisher, 'create database west template east')
    at('east', 'create publication narrow for table shard')
    await ask(here, `${create.replace('dbname=postgres', 'dbname=east')} narrow`)
    await ask(here, `${create.replace('feed', 'second').replace('dbname=postgres', 'dbname=west')} wide`)
    onTestFinished(async () => {
      for (const name of ['feed', 'second']) await ask(here, `drop subscription ${name}`)
    })
    await untilAnswer(here, 'select count(position)::int from alopex_subscription.subscriptions', [[2]])
    at(
      'east',
      'alter publication narrow add table fresh; alter table shard rename to stale; alter table fresh rename to shard',
    )
    at('east', 'insert into shard values (1)')
    await untilAnswer(here, 'table shard', [[1]])
  })

  test('takes no other server for its publisher, though that has a slot of the same name', {
    tags: 'slow',
  }, async () => {
    const twins = await Promise.all([0, 1].map(() => startPostgres({ args: ['-c', 'wal_level=logical'] })))
    onTestFinished(async () => void (await Promise.all(twins.map((twin) => twin.dispose()))))
    const [near, far] = twins as [TestServer, TestServer]
    for (const server of [near, far, here]) await ask(server, 'create table part (n int); create table next (n int)')
    await ask(near, 'create publication p for table part')
    await ask(near, "select pg_create_logical_replication_slot('far', 'pgoutput')")
    await ask(far, 'create publication p for table next')
    for (const [name, { port }] of Object.entries({ far, near })) {
      await ask(
        here,
        `${create.replace('feed', name).replace(`${publisher.port}`, `${port}`)} p with (copy_data = false)`,
      )
      onTestFinished(async () => void (await ask(here, `drop subscription ${name}`)))
    }
    await ask(
      near,
      'alter publication p add table next; alter table part rename to past; alter table next rename to part',
    )
    await ask(near, 'insert into part values (1)')
    await untilAnswer(here, 'table part', [[1]])
  })

  test('refreshes a subscription of an earlier release', async () => {
    for (const server of [publisher, here]) await ask(server, 'create table aged (n int); create table young (n int)')
    await subscribe('aged')
    await ask(here, 'alter table alopex_subscription.subscriptions drop targets')
    await ask(
      publisher,
      'insert into aged values (1); insert into young values (2); alter publication aged add table young',
    )
    await untilAnswer(here, 'table aged', [[1]])
    for (const server of [publisher, here])
      await ask(server, 'alter table aged rename to aged_1; create table aged (n int)')
    await ask(publisher, 'insert into aged values (3); alter publication aged add table aged')
    await ask(here, 'alter subscription feed refresh publication')
    await untilAnswer(here, 'table aged_1 union all table young union all table aged', [[1], [2], [3]])
  })

  test('fires triggers for an update that changes nothing', async () => {
    const table = 'create table idle (id int primary key); insert into idle values (1)'
    await ask(publisher, table)
    await ask(
      here,
      `${table}; create table noted (id int);
       create function note() returns trigger language plpgsql as 'begin insert into public.noted values (new.id); return null; end';
       create trigger note after update on idle for each row execute function note(); alter table idle enable always trigger note`,
    )
    await subscribe('idle')
    await ask(publisher, 'update idle set id = id')
    await untilAnswer(here, 'table noted', [[1]])
  })

  test('loses no delete after the key has become a generated column', async () => {
    for (const server of [publisher, here])
      await ask(server, 'create table doubled (id int primary key, twice int generated always as (2 * id) stored)')
    await subscribe('doubled')
    await ask(publisher, 'insert into doubled values (1)')
    await untilAnswer(here, 'select id from doubled', [[1]])
    await ask(
      publisher,
      `alter table doubled drop constraint doubled_pkey, add primary key (twice);
       delete from doubled; insert into doubled values (2)`,
    )
    await until(async () => (await lastError()) !== '' || (await ask(here, 'table doubled')).length > 1)
    expect(await lastError()).toContain('generated column')
  })

  test.each([
    ['touched', '', 'update touched set own = 5'],
    ['twins', '', 'delete from twins where own = 1'],
    ['ownkey', 'primary key', 'update ownkey set own = 5'],
  ])('finds a row without a key after waiting for a writer here: %s', async (name, key, write) => {
    await ask(
      publisher,
      `create table ${name} (n int); alter table ${name} replica identity full; insert into ${name} values (1)`,
    )
    await ask(
      here,
      `create table ${name} (n int, own serial ${key}); insert into ${name} values (1)${name === 'twins' ? ', (1)' : ''}`,
    )
    await subscribe(name)
    const holder = new pg.Client({ host: '127.0.0.1', port: here.port, user: 'postgres', database: 'postgres' })
    await holder.connect()
    onTestFinished(() => holder.end())
    await holder.query(`begin; ${write}`)
    await ask(publisher, `update ${name} set n = 2; insert into ${name} values (9)`)
    await untilAnswer(here, 'select count(*)::int from pg_locks where not granted', [[1]])
    await holder.query('commit')
    await untilAnswer(here, `select max(n) from ${name}`, [[9]])
    expect(await ask(here, `select n from ${name} order by 1`)).toEqual([[2], [9]])
  })

  test('does not delete by the part of a key that is not generated', async () => {
    const table =
      'create table mails (team int, mail text, low text generated always as (lower(mail)) stored, primary key (team, low))'
    await ask(publisher, `${table}; create publication mails for table mails`)
    await ask(here, table)
    await ask(here, `${create} mails with (copy_data = false)`)
    await ask(publisher, "insert into mails values (1, 'A'), (1, 'B')")
    await untilAnswer(here, 'select count(*)::int from mails', [[2]])
    await ask(publisher, "delete from mails where mail = 'A'")
    const state = 'select (select count(*)::int from mails), last_error from alopex_subscription.subscriptions'
    await until(async () => `${await ask(here, state)}` !== '2,')
    expect(await ask(here, state)).toEqual([[2, expect.stringContaining('generated column')]])
  })
})
