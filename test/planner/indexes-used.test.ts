/**
 * Conditions as applications write them are served by indexes, with literals and with parameters; and whatever an index is asked,
 * the rows are PostgreSQL's.
 */
import * as fc from 'fast-check'
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { postgresBin, startAlopex, startPostgres, type TestServer } from '../support/server.ts'

/** Every half hour around two changes of New York's clocks, and around the day that Samoa left out. */
const TABLES = `
  create domain positive as int check (value > 0);
  create table t (id int primary key, a int, b int, big bigint, s text, v varchar(20) collate "und-x-icu", p positive, done bool,
    state text, d date, ts timestamp, tz timestamptz);
  insert into t select i, nullif(i % 1000, 7), nullif(i % 13, 5), i, 'n' || i, 'v' || i, i, nullif(i % 4000 = 0, i % 3001 = 0 or null),
    case when i % 4000 = 1 then 'new' else 'old' end, date '1950-01-01' + i, moment, moment at time zone 'UTC'
  from generate_series(1, 24000) i,
    lateral (select (array['2011-03-10', '2011-11-03', '2011-12-27'])[i % 3 + 1]::timestamp + i / 3 * interval '30 min') m (moment);
  insert into t (id, s, v) select 30000 + i, x, x from unnest(array['', 'n', 'N1', 'n%', 'n_1', 'n\\', 'né', 'nê', 'o', U&'n\\D7FF', U&'n\\E000',
    U&'n\\FFFF', U&'n\\+010000', U&'n\\+10FFFF', U&'n\\+10FFFFx', U&'\\+10FFFF']) with ordinality u (x, i);
  insert into t (id, d, ts, tz) values (40001, 'infinity', 'infinity', 'infinity'), (40002, '-infinity', '-infinity', '-infinity'),
    (40003, '5874897-01-01', '294276-12-31', '294276-12-31'), (40004, '1000-01-01', '1000-01-01', '1000-01-01');
  create index on t (a, b desc); create index on t (big); create index on t (s text_pattern_ops); create index on t (v desc); create index on t (p);
  create index on t (done); create index on t (id) where state = 'new'; create index on t (d); create index on t (ts desc); create index on t (tz, id);
  create table parted (id int, tz timestamptz, ts timestamp) partition by range (tz);
  create table early partition of parted for values from (minvalue) to ('2011-11-06 05:00+00');
  create table late partition of parted for values from ('2011-11-06 05:00+00') to (maxvalue);
  insert into parted select id, tz, ts from t where tz is not null and id % 2 = 0;
  create function optional(wanted int) returns bigint language plpgsql as 'begin return (select count(*) from t where wanted is null or id = wanted); end';
  create function optional_in_sql(wanted int) returns bigint language sql as 'select count(*) from t where wanted is null or id = wanted';
  create index on t using gist (int8range(big, big + 3));
  create table sparse as select id, id as plain, case when id % 50 = 0 then id end as rare from t;
  create index on sparse (rare);
  create index on t (coalesce(big, 0)); create index on t ((id * 0.5 * 2)); create index on t ((big::real / 10::real));
  create index on t (('10.0.0.0'::inet + id)); create index on t ((('10.0.0.0'::inet + id)::cidr)); create index on t using gin ((array[big, 0]));
  create index on t (id) where b not in (1, 2) and a < 9; create index on t (id) where not (a > 3 or done = false);
  create view fenced with (security_barrier) as select id, big from t where b > 2;
  analyze`

const SERVED: readonly (readonly [string, ...unknown[]])[] = [
  ["s like 'n1234%'"],
  ["v like 'v1234_'"],
  ["s ~ '^n1234'"],
  ["starts_with(s, 'n1234')"],
  ["s = 'n5'"],
  ['s like $1', 'n1234%'],
  ["s like $1 || '%'", 'n1234'],
  ["state = 'new'"],
  ['state = $1', 'new'],
  ['$1::int is null or id = $1', 5],
  ['id = coalesce($1, id)', 5],
  ['id = 5 or a = 9'],
  ['id = $1 or big = $2', 5, 7],
  ['(a, b) in ((1, 1), (2, 2))'],
  ['a in (1, 2) and b in (1, 2)'],
  ['(tz, id) < ($1, $2)', '2011-03-11', 5],
  ['big > 23990'],
  ['int8range(big, big + 3) @> 500::int8'],
  ['p = 5'],
  ['id = (select max(p) from t)'],
  ['id = (select id from fenced where big = 4)'],
  ['id in (select id from (select * from t) s group by id having id = 5)'],
  ['coalesce(big, 0) = 5'],
  ['id * 0.5 * 2 = $1', 5],
  ['array[big, 0] @> array[5::int8]'],
  ['big::real / 10::real between 0.1 and 0.7'],
  ["'10.0.0.0'::inet + id << '10.0.1.7/29'"],
  ["$1 >>= '10.0.0.0'::inet + id", '10.0.1.7/29'],
  ["('10.0.0.0'::inet + id)::cidr = '10.0.0.9'"],
  ['not (id > 5 or b > 3)'],
  ['id in (with x as (select 5 as k) select k from x)'],
  [
    'id in (select id from (select id, s from t union all select id, v::varchar collate "default" from t) u where id = 5)',
  ],
  ['done'],
  ['(id = 5) = true'],
  ['not id > 5'],
  ["tz > now() - interval '1 day'"],
  ["ts > now() - interval '1 day'"],
  ['tz >= current_date'],
  ['tz = any($1::date[])', ['2011-03-11', '2011-03-12']],
  ["ts = any('{2011-03-11 01:00+01, 2011-03-12}'::timestamptz[])"],
  ["d < timestamp '1950-01-09 12:00'"],
  ['id in (select 5 union select 7)'],
  ['id in (select unnest($1::int[]))', [1, 2]],
  ["id in (select id from t where state = 'new' order by id limit 1 for update skip locked)"],
  ["id = (select id from t where state = 'new' order by id limit 1 for update skip locked)"],
  ['id = (select 5 + floor(random())::int)'],
  ['id = (select 5) or big = any (array(select 7))'],
  ['(a, b) = (select a, b from t where id = 3 for share)'],
  ['id in (with me as materialized (select 5 as id) select id from t where id = (select id from me))'],
  ['id in (select x.id from t x left join t y on y.big = x.a where x.id = (select 5) and y.b is null offset 0)'],
]

/** By an index PostgreSQL misses local times that the clocks have skipped, which it finds by reading the table. */
const WITHOUT_INDEXES = 'set enable_indexscan = off; set enable_bitmapscan = off'

const oneOf = fc.constantFrom
const operator = oneOf('<', '<=', '=', '>=', '>')
const small = fc.oneof({ arbitrary: fc.integer({ min: -1, max: 14 }), weight: 9 }, fc.constant(null))
const moment = fc.oneof(
  fc
    .tuple(oneOf('2011-03-13', '2011-11-06', '2011-12-29', '2011-12-30', '2011-12-31'), fc.nat(11), oneOf('00', '30'))
    .map(([day, hour, minute]) => `${day} ${hour}:${minute}`),
  oneOf('infinity', '-infinity', '1000-01-01', '294276-01-01', null),
)
const pattern = fc
  .array(oneOf('1', '2', '%', '_', '\\%', '\\\\', 'é', '\ud7ff', '\uffff', '\u{10ffff}'), { maxLength: 3 })
  .map((parts) => `n${parts.join('')}`)

/** A condition, given what writes a value of a type. */
type Condition = (value: (value: unknown, type: string) => string) => string
const made = <T extends unknown[]>(
  write: (...parts: T) => Condition,
  ...parts: { [K in keyof T]: fc.Arbitrary<T[K]> }
) => fc.tuple<T>(...parts).map((each) => write(...each))
const timeCondition = (...columns: string[]) =>
  made(
    (c, op, at, type) => (v) => `${c} ${op} ${v(at, type)}`,
    oneOf(...columns),
    operator,
    moment,
    oneOf('date', 'timestamp', 'timestamptz'),
  )
const single = fc.oneof(
  made((c, op, n) => (v) => `${c} ${op} ${v(n, 'int')}`, oneOf('id', 'a', 'b', 'big', 'p'), operator, small),
  made(
    (op, n, m) => (v) => `a < ${v(m, 'int8')} and b ${op} ${v(n, 'int2')}`,
    fc.oneof(operator, oneOf('<>')),
    small,
    small,
  ),
  made((x, y) => (v) => `a <= 8 and not b in (${v(x, 'int')}, ${v(y, 'int')}, 1)`, small, small),
  made((op, n) => (v) => `big::real / 10::real ${op} ${v(n && n / 10, 'float8')}`, operator, small),
  made((op, n) => (v) => `not a ${op} ${v(n, 'int')}`, operator, small),
  made((op, x, y) => (v) => `(a, b) ${op} (${v(x, 'int')}, ${v(y, 'int')})`, operator, small, small),
  made((x, y) => (v) => `a in (${v(x, 'int')}, 3) and b in (${v(y, 'int')}, 3)`, small, small),
  made((n) => (v) => `(${v(n, 'int')} is null or id = ${v(n, 'int')})`, small),
  made(
    (n) => (v) => `id in (select a from t where id < 30 order by id desc limit 1 + abs(${v(n ?? 0, 'int')}))`,
    small,
  ),
  made((c, op, like) => (v) => `${c} ${op} ${v(like, 'text')}`, oneOf('s', 'v'), oneOf('like', '^@'), pattern),
  made((like) => (v) => `s ~ ${v(like, 'text')}`, oneOf('^n12*3', '^n1?2$', '^n12{0}5$', '^n99|é', '^n11+$', '^(n55)')),
  made(
    (text) => () => text,
    oneOf(
      'done',
      'not done',
      'done is false',
      'done is not true',
      'a is null',
      "state = 'new'",
      "state in ('new', 'x')",
    ),
  ),
  timeCondition('d', 'ts', 'tz'),
  timeCondition('d', 'ts', 'tz'),
  made(
    (c, op, moments, type) => (v) => `${c} ${op} (${v(`{${moments.map(String).join()}}`, `${type}[]`)}::${type}[])`,
    oneOf('d', 'ts', 'tz'),
    oneOf('= any', '= any', '<> all'),
    fc.array(moment, { maxLength: 16, size: 'max' }),
    oneOf('date', 'timestamp', 'timestamptz'),
  ),
)
const joined = (word: string, part: fc.Arbitrary<Condition>) =>
  fc.array(part, { minLength: 1, maxLength: 3 }).map(
    (parts): Condition =>
      (v) =>
        `(${parts.map((each) => each(v)).join(` ${word} `)})`,
  )

describe.skipIf(postgresBin() === undefined)('indexes', { timeout: 120_000 }, () => {
  const servers: TestServer[] = []
  const clients: pg.Client[] = []
  const onBoth = (text: string, values?: unknown[]) =>
    Promise.all(clients.map(async (client) => (await client.query(text, values)).rows))

  beforeAll(async () => {
    servers.push(
      await startPostgres({ args: ['-c', 'jit=off'] }),
      await startAlopex({ args: ['-c', 'autovacuum=off'] }),
    )
    for (const { host, port } of servers)
      clients.push(new pg.Client({ host, port, user: 'postgres', database: 'alopex' }))
    await Promise.all(clients.map((client) => client.connect()))
    await onBoth(TABLES)
  }, 120_000)
  afterAll(async () => {
    await Promise.all(clients.map((client) => client.end()))
    await Promise.all(servers.map((server) => server.dispose()))
  })

  /** Of our server, meanwhile. */
  async function wholeScans(work: () => Promise<unknown>, table = 't'): Promise<number> {
    const count = async () =>
      Number(
        (await clients[1]!.query('select seq_scan from pg_stat_user_tables where relname = $1', [table])).rows[0]
          .seq_scan,
      )
    const before = await count()
    await work()
    return (await count()) - before
  }
  async function expectSame(text: string, values?: unknown[]): Promise<void> {
    const [theirs, ours] = await onBoth(text, values)
    expect(ours, `${text} ${JSON.stringify(values)}`).toEqual(theirs)
  }

  test.each(SERVED)('serve %s', async (condition, ...values) => {
    expect(await wholeScans(() => expectSame(`select id from t where ${condition} order by id + 0`, values))).toBe(0)
  })

  test.each(['lag(id)', 'rank()', 'sum(id)'])('serve the first partitions of %s', async (call) => {
    const window = `${call} over (partition by tz order by id)`
    expect(await wholeScans(() => expectSame(`select id, ${window} from t order by tz, id limit 9`))).toBe(0)
    await expectSame(`select a, b, sum(id) over (partition by a order by b) from t order by a, b limit 31`)
    await expectSame(
      'select count(*) from (select row_number() over (partition by b order by id) n from t) s where n <= 2',
    )
  })

  test.each([
    'select distinct x.*, array[x.s] from t x join t y on y.a = x.b order by x.id desc limit 5',
    'select distinct a, state, 1 as one from t order by 1, 2 desc limit 9',
    'select distinct on (a) a, id from t order by a, id % 7 desc, id limit 9 offset 1',
    'select a, state, count(*) from t group by 1, 2 order by 1, 2 desc limit 9',
    'select a, done, id % 3 as third, sum(id) from t where a > 990 group by 3, 2, 1 order by 1 desc, 4 limit 9 offset 2',
    'select tz, done, count(*) from t group by 1, 2 having count(*) < 99 order by 1 desc, 2 limit 3',
    'select x.id, y.s, sum(z.id) from t x join t y on y.id = x.b left join t z on z.a = x.id group by 1, 2 order by 1 desc limit 5',
  ])('serve the first groups by the first key: %s', async (query) => {
    expect(await wholeScans(() => expectSame(query))).toBe(0)
  })

  test.each([
    'select distinct x.id, y.id from t x join sparse y on y.plain = x.id order by 1, 2 limit 1',
    'select rare, plain, count(*) from sparse group by 1, 2 order by 1 desc, 2 limit 3',
  ])('are not asked for the first groups where those may take long: %s', async (query) => {
    const { rows } = await clients[1]!.query(`explain ${query}`)
    expect(JSON.stringify(rows)).not.toContain('Incremental Sort')
  })

  test.each(['b::text::xid', 'array[b::text::xid]'])('leave groups by %s hashed', (key) =>
    expectSame(`select a from t group by a, ${key} order by a limit 20`),
  )

  test.each(['optional', 'optional_in_sql'])('serve a function whose argument may be NULL: %s', async (name) => {
    for (let i = 0; i < 8; i++) await expectSame(`select ${name}(null)`)
    expect(await wholeScans(() => expectSame(`select ${name}(5)`))).toBe(0)
  })

  test.each(['a.d = b.tz', 'a.ts = b.tz', 'b.ts = a.d', 'a.id::real = b.id::float8'])(
    'a join on %s is hashed',
    async (on) => {
      const query = `select count(*), count(a.id), count(b.id) from t a full join t b on ${on}`
      // Where clocks change, PostgreSQL's merge join fails.
      await onBoth("set timezone = 'Asia/Kolkata'")
      expect(JSON.stringify((await onBoth(`explain ${query}`))[1])).toContain('Hash Cond')
      await expectSame(query)
      await onBoth('reset timezone')
    },
  )

  test('a plan for the values that come again serves no others', async () => {
    const query =
      'select id from t where ($1::int is null or id = $1) and ($2::int is null or a = $2) and ($3::int is null or b = $3) order by -id'
    for (let i = 0; i < 60; i++)
      await expectSame(query, i % 3 === 0 ? [i, null, null] : [null, i >> 2, i % 5 === 0 ? i % 13 : null])
  })

  test('plan_cache_mode keeps the general plan', async () => {
    await onBoth('set plan_cache_mode = force_generic_plan')
    expect(await wholeScans(() => expectSame('select id from t where $1::int is null or id = $1', [5]))).toBe(1)
    await onBoth('reset plan_cache_mode')
  })

  test('a list of another kind of time has the equals of PostgreSQL, whatever the clocks skip or repeat', async () => {
    const moments = `array(select day + step * interval '30 min' from unnest('{2011-03-13,2011-11-06,2011-12-30,2011-12-31}'::timestamp[]) day,
      generate_series(0, 8) step) || '{infinity,1000-01-01,294276-12-30}'`
    await clients[0]!.query(WITHOUT_INDEXES)
    for (const zone of ['America/New_York', 'Pacific/Apia']) {
      await onBoth(`set timezone = '${zone}'`)
      for (const type of ['date', 'timestamp', 'timestamptz'])
        for (const column of ['d', 'ts', 'tz'])
          await expectSame(`select count(*), sum(id) from t where ${column} = any((${moments})::${type}[])`)
    }
    await expectSame(`select id, set_config('timezone', case when id % 3 = 0 then 'UTC' else 'Asia/Tokyo' end, true),
      timestamptz '2011-03-01 00:00+00' + id * interval '24 h' = any(array(select date '2011-03-01' + n from generate_series(1, 12) n))
      from generate_series(1, 9) id`)
    await onBoth('reset timezone; reset enable_indexscan; reset enable_bitmapscan')
  })

  test('partitions are left out by a time of another type', async () => {
    expect(
      await wholeScans(() => expectSame("select count(*) from parted where tz > date '2011-12-01'"), 'early'),
    ).toBe(0)
  })

  test('lists and several keys of an index give the order that is asked for', async () => {
    const lists = [
      'a in (900, 3, null, 41, 3)',
      'a in (9, 8) and b in (12, 1, 4)',
      'a in (9, 8, 7) and b = 2',
      'a = 9',
      'id in (70, 2, 9000)',
      'big = any (array(select id * 7919 % 24000 from t where id < 3000))',
      'true',
    ]
    for (const list of lists)
      for (const order of ['a, b desc', 'a desc, b', 'a, b', 'b desc', 'id desc', 'big', 'big desc']) {
        await expectSame(`select id from t where ${list} order by ${order}, id limit 40`)
        const keys = order.replace(' desc', '')
        await expectSame(`select ${keys}, count(*) from t where ${list} group by ${keys} order by ${order} limit 2000`)
        await expectSame(`select min(a), max(a), max(b), max(id), min(big) from t where ${list}`)
      }
  })

  test.each([
    "select count(*) from parted where id % 7 = (select nextval('runs'))",
    "select count(*) from parted where id % 7 in (select nextval('runs'))",
    "select lag(id) over (order by id) from t limit nextval('runs')",
    "select count(*) from t where (a, b) = (select nextval('runs'), 1)",
    "select count(*) from t where id > 20000 and b + 0 = (select nextval('runs'))",
    "select count(*) from parted where id < 0 and id = (select nextval('runs'))",
    "select count(*) from t where id = coalesce((select 1), (select nextval('runs')))",
    "select count(*) from (select a from t union all select id from parted) s where a = (select nextval('runs'))",
    "select (select count(*) from t where id % 1000 = (select nextval('runs')) + n) from generate_series(1, 3) n",
  ])('a subquery runs as often as in PostgreSQL: %s', async (query) => {
    await onBoth('drop sequence if exists runs; create sequence runs')
    await expectSame(query)
    await expectSame("select nextval('runs')")
  })

  test('windows below a limit give what they give over all rows', async () => {
    const calls = [
      'row_number() over w',
      'rank() over w',
      'lag(id) over w',
      'lag(id, -2) over w',
      'lead(id) over w',
      'ntile(9000) over w',
      'sum(id) over w',
      'sum(id) over (w rows 2 preceding)',
      'sum(id) over (w rows between current row and 1 following)',
      'count(*) over (order by a)',
      'count(*) over ()',
    ]
    for (const call of calls) {
      const query = `select ${call} as value, row_number() over w as n from t where id < 3000 window w as (order by a, id)`
      await expectSame(`${query} order by a, id limit 4 offset 3`)
      await expectSame(`select * from (${query}) s where n between 3 and 7 order by n`)
    }
    for (const limit of ['0', '1', '30', 'null offset 24015', '2 offset 23'])
      await expectSame(`select a, sum(id) over (order by a) from t limit ${limit}`)
    await expectSame('select x, row_number() over () from generate_series(1, 9) x order by x desc limit 2')
    await expectSame('select x, row_number() over () from generate_series(1, 9) x limit 2')
  })

  test("a foreign key's children are found by an index without NULLs, and not missed by another partial one", async () => {
    await onBoth(`create table owner (id int primary key); insert into owner values (1), (2);
      create table owned (x int references owner on delete set null, y int references owner on delete cascade, note text);
      create index on owned (x) where x is not null; create index on owned (y) where note is not null;
      insert into owned values (1, 2, null), (2, 1, null), (null, 1, ''), (null, null, ''); delete from owner where id = 1`)
    await expectSame('select * from owned order by x, y')
  })

  test('nothing fails for a row that a barrier hides, or that WHERE leaves out of the groups', async () => {
    await onBoth(`create table said (id int primary key, s text); insert into said values (1, '1'), (2, 'secret');
      create table shown as select 1 as id; create view numbers as select id, s, s::int as n from said;
      create view guarded with (security_barrier) as select * from numbers where id in (select id from shown)`)
    for (const query of [
      'select n from guarded where n = 1',
      "select n from guarded where s <> 'secret' or id = (select id from said)",
      'select n from numbers where id in (select id from shown) group by n having n = 1',
    ])
      expect((await clients[1]!.query(query)).rows, query).toEqual([{ n: 1 }])
  })

  test('partitions are not joined one by one where a cast makes their keys equal', async () => {
    await onBoth(`create extension citext; create table cased (s text) partition by list (s);
      create table small partition of cased for values in ('a'); create table capital partition of cased for values in ('A');
      insert into cased values ('a'), ('A'); set enable_partitionwise_join = on`)
    await expectSame('select count(*) from cased a join cased b on a.s::citext = b.s::citext')
    await onBoth('reset all')
  })

  test('long texts of one length are told apart', async () => {
    const texts = "(select repeat('x', i % 2 * 17000) || 100 + i % 300 as x from generate_series(1, 450) i)"
    await expectSame(`select count(*), count(distinct x) from ${texts} a join ${texts} b using (x)`)
  })

  test("a subquery's value keeps its collation", async () => {
    await expectSame("select count(*) from t where s < (select v from t where v = 'N1')")
    await expectSame("select 'a' < (select v from t where v = 'N1') as before")
  })

  test('a row that has changed meanwhile is compared with the same answer', async () => {
    await onBoth(
      'create table pair (id int primary key, n int); insert into pair values (1, 0), (2, 0); create sequence turn',
    )
    for (const [at, { host, port }] of servers.entries()) {
      const other = new pg.Client({ host, port, user: 'postgres', database: 'alopex' })
      await other.connect()
      await other.query('begin; update pair set n = n + 1')
      const waiting = clients[at]!.query("update pair set n = n + 10 where id = (select nextval('turn'))")
      await expect.poll(async () => (await other.query('select from pg_locks where not granted')).rowCount).toBe(1)
      await other.query('commit')
      await Promise.all([waiting, other.end()])
    }
    await expectSame('select *, (select last_value from turn) from pair order by id')
  })

  test.each(['UTC', 'America/New_York', 'Pacific/Apia'])('give the rows of PostgreSQL in %s', async (zone) => {
    await onBoth(`set timezone = '${zone}'`)
    await clients[0]!.query(WITHOUT_INDEXES)
    await clients[1]!.query('set enable_seqscan = off')
    const asked = fc.oneof(
      fc.tuple(
        fc.constant('t'),
        fc.oneof(single, joined('and', joined('or', single)), joined('or', joined('and', single))),
      ),
      { arbitrary: fc.tuple(fc.constant('t'), single), weight: 2 },
      fc.tuple(fc.constant('parted'), joined('or', timeCondition('tz'))),
    )
    for (const [[table, condition], hasParameters, asks] of await fc.sample(
      fc.tuple(asked, fc.boolean(), oneOf('', '', 'select')),
      {
        seed: zone.length,
        numRuns: Number(process.env.RUNS ?? 120),
      },
    )) {
      const values: unknown[] = []
      const literal = (value: unknown) => (value === null ? 'null' : pg.escapeLiteral(`${value}`))
      const text = condition(
        (value, type) => `(${asks} ${hasParameters ? `$${values.push(value)}` : literal(value)}::${type})`,
      )
      await expectSame(`select count(*), sum(id) from ${table} where ${text}`, values)
    }
    await onBoth('reset all')
  })
})
