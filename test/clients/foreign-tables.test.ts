/** postgres_fdw from one database of a server to another, and to PostgreSQL where it is installed. TEST_TARGET=postgres checks the test. */
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { postgresBin, startPostgres, type TestServer } from '../support/server.ts'
import { startTarget } from '../support/target.ts'

let server: TestServer
beforeAll(async () => {
  server = await startTarget()
}, 300_000)
afterAll(() => server.dispose())

async function newDatabase({ host, port }: TestServer, name: string): Promise<pg.Client> {
  const [admin, client] = ['postgres', name].map(
    (database) => new pg.Client({ host, port, user: 'postgres', database }),
  )
  await admin!.connect()
  await admin!.query(`create database ${name}`)
  await admin!.end()
  await client!.connect()
  return client!
}
const rows = async (client: pg.Client, text: string, values: unknown[] = []) =>
  (await client.query({ text, values, rowMode: 'array' })).rows

describe.each(postgresBin() === undefined ? ['itself'] : ['itself', 'postgresql'])('to %s', (kind) => {
  let other: TestServer
  let here: pg.Client
  let there: pg.Client
  const fails = (text: string, code: string) => expect(here.query(text)).rejects.toMatchObject({ code })

  beforeAll(async () => {
    other = kind === 'itself' ? server : await startPostgres()
    here = await newDatabase(server, `to_${kind}`)
    there = await newDatabase(other, 'far')
    await there.query(`create table items(id int primary key, "Na""me" text, day date);
      insert into items select g, 'n' || g, date '2020-01-01' + g from generate_series(1, 25) g;
      create view inverse as select id, 1 / (id - 1) as n from items`)
    await here.query(`create extension postgres_fdw;
      create server far foreign data wrapper postgres_fdw options (host '${other.host}', port '${other.port}', dbname 'far', fetch_size '10');
      create user mapping for public server far options (user 'postgres');
      import foreign schema public from server far into public;
      alter foreign table items rename "Na""me" to name`)
  }, 300_000)
  afterAll(async () => {
    await Promise.all([here.end(), there.end()])
    if (other !== server) await other.dispose()
  })

  test('PREPARE TRANSACTION is refused, and commits nothing there', async () => {
    await here.query('begin; insert into items values (1000)')
    await expect(here.query("prepare transaction 'p'")).rejects.toThrow()
    expect(await rows(there, 'select from items where id = 1000')).toEqual([])
  })

  test('reads in joins, subqueries, functions and materialized views', async () => {
    expect(await rows(here, 'select count(*)::int from items a join items b on a.id = b.id + 1')).toEqual([[24]])
    expect(await rows(here, 'select (select name from items where id = g) from generate_series(1, 2) g')).toEqual([
      ['n1'],
      ['n2'],
    ])
    await here.query(`create function total() returns int language plpgsql as
      'declare r record; n int := 0; begin for r in select id from items loop n := n + r.id; end loop; return n; end';
      create materialized view kept as select * from items where name like '%5'; refresh materialized view kept`)
    expect(await rows(here, 'select total(), count(*)::int from kept')).toEqual([[325, 3]])
  })

  test('sends conditions, so other rows are not computed', async () => {
    expect(await rows(here, 'select n from inverse where id = $1 or id in (3, 4) order by id', [2])).toEqual([
      [1],
      [0],
      [0],
    ])
    await fails('select n from inverse', '22012')
  })

  test.each(['= ▯::bigint', 'in (▯, 30)'])('sends id %s, however often its literal has varied', async (condition) => {
    for (let id = 3; id < 12; id++)
      expect(await rows(here, `select n from inverse where id ${condition.replace('▯', `${id}`)}`)).toEqual([[0]])
  })

  test('writes follow the transaction and its savepoints', async () => {
    await here.query(`begin; set local datestyle = 'SQL, DMY'`)
    await here.query(`insert into items values (100, $1, '2021-02-03')`, ["it's \\"])
    await here.query('savepoint s; delete from items where id = 100')
    await fails('insert into items values (1)', '23505')
    await here.query('rollback to s')
    expect(
      await rows(here, 'update items set id = id + 1 from (values (7), (7)) v(n) where id = 100 returning id, n'),
    ).toEqual([[101, 7]])
    expect(await rows(there, 'select 1 from items where id > 99')).toEqual([])
    await here.query('commit')
    await here.query('begin; delete from items; rollback')
    expect(await rows(there, 'select id, "Na""me", day::text from items where id > 99')).toEqual([
      [101, "it's \\", '2021-02-03'],
    ])
    expect((await here.query('insert into items values (1), (102) on conflict do nothing')).rowCount).toBe(1)
    expect((await here.query('delete from items where id > 10')).rowCount).toBe(17)
  })

  test('changes a view, where the other server can compute all of the statement', async () => {
    await there.query('create view early as select id, "Na""me" as name, day from items where id < 6')
    await here.query('begin; create foreign table early (id int, name varchar(9), day date) server far')
    const update = `update early set name = upper(name) || $1, day = null where id in ($2, 3, 9) and name not like '%3' returning *`
    expect(await rows(here, update, ["'\\", 2])).toEqual([[2, "N2'\\", null]])
    expect((await here.query('delete from early where day is null or -id < -4')).rowCount).toBe(2)
    expect(await rows(here, 'select id from early order by id')).toEqual([[1], [3], [4]])
    await fails('delete from early where id = 1 and random() < 0', '42703')
    await here.query('rollback')
  })

  test('changes the rows that a cascade has changed before their turn', async () => {
    await there.query(`create table tree (id int primary key, parent int references tree on delete set null on update cascade);
      create table named (id text primary key, parent text references named on delete set null on update cascade);
      create table chain (id int primary key, parent int references chain on delete cascade);
      insert into tree select g, nullif(g - 1, 0) from generate_series(1, 25) g;
      insert into chain table tree; insert into named table tree`)
    await here.query('import foreign schema public limit to (tree, named, chain) from server far into public')
    expect((await here.query('update tree set id = id + 100')).rowCount).toBe(25)
    expect((await here.query(`update named set id = id || 'x'`)).rowCount).toBe(25)
    for (const table of ['tree', 'named', 'chain']) {
      await here.query(`delete from ${table}`)
      expect(await rows(there, `table ${table}`)).toEqual([])
    }
  })

  test('a trigger there may skip a change, and runs once', async () => {
    await there.query(`create table soft (id int primary key, n int, parent int references soft on delete set null);
      insert into soft values (1, 0), (2, 0);
      create function keep() returns trigger language plpgsql as
        'begin update public.soft set n = n + 1 where id = old.id; return null; end';
      create trigger keep before delete on soft for each row execute function keep()`)
    await here.query('create foreign table soft (id int) server far')
    expect((await here.query('delete from soft')).rowCount).toBe(0)
    expect(await rows(there, 'select n from soft')).toEqual([[1], [1]])
  })

  test.skipIf(process.env['TEST_TARGET'] === 'postgres')('fails for a row that cannot be followed', async () => {
    await there.query(`create table parts (shop int, id int, parent int, primary key (shop, id),
        foreign key (shop, parent) references parts on update cascade) partition by list (shop);
      create table parts1 partition of parts for values in (1); create table parts2 partition of parts default;
      insert into parts values (1, 1, null), (1, 2, 1)`)
    await here.query('create foreign table parts (shop int, id int) server far')
    await fails('update parts set shop = 2, id = id + 10', '27000')
  })

  test('takes a row that a cascade has deleted for none that has moved', async () => {
    await there.query(`create table tenants (org int, id int, up int, boss int, primary key (org, id),
        foreign key (org, up) references tenants on delete cascade, foreign key (org, boss) references tenants on delete set null (boss))
        partition by list (org);
      create table tenants1 partition of tenants default; insert into tenants values (1, 1, null, null), (1, 2, 1, null)`)
    await here.query('create foreign table tenants (org int, id int) server far')
    await here.query('delete from tenants')
    expect(await rows(here, 'table tenants')).toEqual([])
  })

  test('keeps its snapshot there after a rollback to a savepoint', async () => {
    await there.query('create table seen (id int)')
    await here.query('create foreign table seen (id int) server far')
    await here.query(
      'begin isolation level repeatable read; savepoint a; insert into seen values (1); table seen; rollback to a',
    )
    await there.query('insert into seen values (2)')
    expect(await rows(here, 'table seen')).toEqual([])
    await here.query('rollback')
    expect(await rows(here, 'table seen')).toEqual([[2]])
  })

  test('releases the savepoints there that nothing returns to', async () => {
    await there.query(`create table many (id int primary key);
      create view held as select count(*)::int as n from pg_locks where locktype = 'transactionid' and pid = pg_backend_pid()`)
    await here.query('import foreign schema public limit to (many, held) from server far into public')
    const inserts = (from: number) =>
      Array.from({ length: 100 }, (_, i) => `insert into many values (${from + i})`).join(';')
    await here.query(`begin; ${inserts(1)}; savepoint a; ${inserts(101)}; rollback to a`)
    await here.query(`do $$ begin for i in 201..300 loop
        begin for j in 1..4 loop insert into many values (i * 10 + j); end loop; insert into many values (i % 2 * i);
        exception when unique_violation then null; end;
      end loop; end $$`)
    expect((await rows(here, 'table held'))[0]![0]).toBeLessThan(80)
    await here.query('commit')
    expect(await rows(there, 'select count(*)::int from many')).toEqual([[100 + 51 * 5]])
  })

  test('a timeout ends a wait for the other server', async () => {
    await there.query('begin; select from items for update')
    await here.query('begin; set local statement_timeout = 500')
    await fails('delete from items', '57014')
    await there.query('rollback')
    await here.query('rollback')
    expect(await rows(here, 'select name from items where id = 1')).toEqual([['n1']])
  })

  test('a lost connection fails the commit, and the next transaction connects again', async () => {
    await here.query('begin; delete from items')
    await there.query(
      `select pg_terminate_backend(pid, 60000) from pg_stat_activity where application_name = 'postgres_fdw'`,
    )
    await expect(here.query('commit')).rejects.toThrow()
    expect(await rows(here, 'select name from items where id = 1')).toEqual([['n1']])
  })

  test
    .skipIf(process.env['TEST_TARGET'] === 'postgres')
    .each([
      'create trigger t before update on items for each row execute function suppress_redundant_updates_trigger()',
      'create index on items (id)',
      'create table child() inherits (items)',
      'truncate items',
      'copy items from stdin',
      'select from items for update',
      'declare c cursor for table items; fetch c; delete from items where current of c',
      'merge into items using (select) s on true when matched then delete',
    ])('refuses %s', (text) => fails(text, '0A000'))

  test('commits there after all that may still fail here', async () => {
    await here.query(`begin; insert into items values (-7);
      declare held cursor with hold for select 1 / g from generate_series(0, 1) g`)
    await fails('commit', '22012')
    expect(await rows(there, 'select from items where id = -7')).toEqual([])
  })

  test('only superusers connect without being asked for a password', async () => {
    await here.query(`create role ${kind}; grant select on items to ${kind}; grant usage on foreign server far to ${kind};
      set role ${kind}; create user mapping for current_user server far options (user 'postgres')`)
    await fails('select from items', '2F003')
    await here.query(`alter user mapping for current_user server far options (password 'unused')`)
    await fails('select from items', '2F003')
    await fails(`alter user mapping for current_user server far options (password_required 'false')`, '42501')
  })
})
