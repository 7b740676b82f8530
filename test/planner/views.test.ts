/**
 * Views that are planned by themselves (UNION ALL, groups), outer joins and partitioned tables are read through their indexes when a
 * join or a LIMIT wants few of their rows; and whatever is asked of them, the rows are PostgreSQL's.
 */
import * as fc from 'fast-check'
import pg from 'pg'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { postgresBin, startAlopex, startPostgres, type TestServer } from '../support/server.ts'

const table = (name: string, from: number) => `
  create table ${name} (id int primary key, k int, at int, name varchar(12), ci text collate folded, note text);
  insert into ${name} select i, nullif(i * 7 % 3001, 14), nullif(i * 31 % 5003, i % 97), 'n' || i % 4001,
    (array['a', 'A'])[i % 2 + 1] || i % 2003, case when i % 500 = 0 then 'x' || i end from generate_series(${from}, ${from + 8999}) i;
  create index on ${name} (k); create index on ${name} (at, id); create index on ${name} (name); create index on ${name} (ci);
  create index on ${name} (note);`

const TABLES = `
  create collation folded (provider = icu, locale = 'und-u-ks-level2', deterministic = false);
  ${table('post', 1)} ${table('reply', 20001)}
  create table few (id int primary key, k bigint, name text, ci text collate folded, ks int[]);
  insert into few select i, nullif(i * 7 % 22, 0), 'n' || i % 9, 'A' || i, array[i, null, 7 * i] from generate_series(1, 24) i;
  create table parted (like post) partition by hash (id);
  create table half0 partition of parted for values with (modulus 2, remainder 0);
  create table half1 (note text, ci text collate folded, name varchar(12), at int, k int, id int not null);
  alter table parted attach partition half1 for values with (modulus 2, remainder 1);
  insert into parted table post;
  alter table parted add primary key (id); create index on parted (k); create index on parted (at, id);
  create table parent (id int primary key); create table heir () inherits (parent);
  insert into parent values (1), (2); insert into heir values (1);
  create table late (id int unique deferrable, part int, name text); create unique index on late (part) where id > 1;
  create unique index on late (name); insert into late values (1, 1, 'a1'), (2, 1, 'A1');
  create view feed as select 'post' as kind, id, k, at, name, ci from post union all select 'reply', id, k, at, name, ci from reply;
  create view mixed as select kind, id, k, at, name, ci from feed where id % 3 > 0
    union all select null, -id, 7, null, name::varchar(12), ci from few
    union all select 'most', -100 - k, k, max(at), min(name)::varchar, null from post where k > 0 group by k;
  create view wide as select 'post' as kind, id::bigint, k, at, name::text, ci collate "C" from post
    union all select 'reply', id, k, at, name, ci from reply;
  create view once as select 'any' as kind, id % 20000 as id, k, at, name, null::text as ci from post
    union select 'any', id % 20000, k, at, name, null from reply;
  create view totals as select 'sum'::text as kind, min(id) as id, k, sum(at) as at, min(name) as name, null::text as ci from post group by k;
  create view split as select 'part'::text as kind, id, k, at, name, ci from parted;
  create view hidden with (security_barrier) as select * from feed where id % 2 = 0;
  create view whole as select p.*, f.name as owner, r.at as replied, t.at as total from post p left join few f on f.id = p.k
    left join reply r on r.id = f.k + 20000 and r.at > 5 left join totals t on t.k = p.k;
  create view uneven as select 'post' as kind, id, k, at, name, ci from post union all select 'reply', id, k, at, name, ci from reply
    union all (select 'first', -id, k, id, name, ci from few order by id limit 5)
    union all select 'all', -50, max(k), count(*), null, null from few
    union all select 'rank', -60 - id, k, rank() over (order by id), name, ci from few;
  create view tallied as select 'count'::text as kind, p.id, p.k, count(r.id) as at, p.name, p.ci
    from post p left join reply r on r.k = p.at group by p.id;
  create view sorted as select 'post'::text as kind, id, k, at, name, ci from post order by name desc;
  create view named as select kind, id, l.k, at, l.name, ci from post p
    left join lateral (select 'post'::text as kind, p.k, lower(name) as name) l on true;
  create index on post (lower(name));
  create role reader; grant select on post to reader; alter table post enable row level security; create policy most on post using (id % 5 > 0);
  create view guarded as table post; alter view guarded owner to reader;
  analyze`

const LONG = /Seq Scan on (post|reply|half)/
const SERVED = [
  'select v.* from few f join feed v on v.k = f.k where f.id = 2',
  'select v.id from few f left join feed v on v.name = f.name and v.at > 9 where f.id < 3',
  'select f.id from few f where f.id < 4 and exists (select from feed where k = f.k)',
  'select v.id from few f join mixed v on v.k = f.k where f.id = 1',
  'select t.at from few f join totals t on t.k = f.k where f.id = 2',
  'select p.id from few f join parted p on p.k = f.k where f.id = 2',
  'select p::text from few f join post p on p.k = f.k where f.id = 2',
  'select * from feed order by at desc, id desc limit 5',
  'select v.id, p.name from feed v join post p on p.id = v.k order by v.at, v.id limit 5',
  'select at, id from post union all select at, id from reply order by 1, 2 limit 5 offset 3',
  'select min(at), max(at) from feed',
  'select * from uneven where k = 7',
  "select * from uneven where name = 'n5'",
  "select * from uneven where kind = 'first'",
  'select v.id from few f join uneven v on v.k = f.k where f.id = 2',
  "select * from tallied where name = 'n5'",
  "select id, count(*) from post group by id having name like 'n123%'",
  'select k, count(*) from post group by k having k = (select 7)',
  'select * from sorted order by at, id limit 5',
  "select * from named where name = 'n5'",
  'select id from feed where k in (select k from few order by id limit 2)',
  'select v.id from few f join feed v on v.k = f.k or v.name = f.name where f.id = 2',
  'select p.id from few f left join (select id, name, 1 as one from post) p on lower(p.name) = f.name and one = 1 where f.id = 2',
  'select id from post where not (id <> 5 and k <> 7)',
  'select id from post where not id not in (5, 6)',
  'select p.id from few f left join post p on not (p.k <> f.k or p.at = 5) where f.id = 2',
  'select p.id from few f left join post p on p.k = f.k or p.at = null where f.id = 2',
  'select max(k) from parted',
  'select * from (select k from post intersect select k from reply) both_have where k = 7',
  'select id from post where note is not null',
  'select id from whole where id < 50',
  'select p.id, r.id from post p left join reply r on r.k = p.at join few f on f.k = p.k where f.id = 2',
  'select p.id, r.id from few f left join (post p join reply r on r.k = p.at) on f.k = p.k where f.id = 2',
  'select p.id from few f left join (select * from post where at > 9) p on f.k = p.k where f.id = 2',
  'select p.twice from few f left join (select k, at * 2 as twice from post) p on f.k = p.k where f.id = 2',
  'select p.id from post p left join reply r on r.id = p.id + 20000 left join few f on f.k = r.k where f.id = 2 and p.k = 9',
  'select p.id, r.id from post p left join reply r on r.k = p.at where p.k in (select k from few where id = 2)',
]

/** Their plans have so many joins. */
const JOINS: readonly (readonly [string, number])[] = [
  ['select count(*) from whole', 0],
  ['select count(owner) from whole', 1],
  ['select count(replied) from whole', 2],
  ['select count(*) from post right join few f on post.id = f.k', 0],
  ['select count(*) from few f left join parted p on p.id = f.k', 0],
  ['select count(*) from few f left join (select distinct k from post) p on p.k = f.k', 0],
  ['select count(*) from few f left join only parent p on p.id = f.id', 0],
  ['select count(*) from few f left join parent p on p.id = f.id', 1],
  ['select count(*) from few f left join late l on l.id = f.id', 1],
  ['select count(*) from few f left join late l on l.part = f.id', 1],
  ['select count(*) from few f left join late l on l.name = f.ci', 1],
  ['select count(*) from few f left join post p on p.id = p.k', 1],
  ['select count(*) from few f left join post p on p.id = f.k or p.id = 1', 1],
  ['select count(*) from few f left join (select k, name from post group by 1, 2) p on p.k = f.k', 1],
  ['select count(*) from few f left join (select k from post group by k, name) p on p.k = f.k', 1],
  ['select count(*) from few f left join post p on p.id = f.k where p.id is null', 1],
  ['select count(*) from few f left join post p on p.id = f.k, generate_series(1, p.k)', 2],
]

const oneOf = fc.constantFrom
const view = oneOf('feed', 'mixed', 'wide', 'once', 'totals', 'split', 'hidden', 'uneven', 'tallied', 'sorted', 'named')
const direction = oneOf('', 'desc', 'nulls first', 'desc nulls last')
const where = oneOf('true', 'v.at > 4000', "v.kind <> 'post'", 'v.k is null', 'v.at % 7 = v.k % 7', 'v.at is not null')
const on = oneOf(
  'v.k = f.k',
  'f.k + 7 = v.k',
  'v.id = f.id and v.k = f.k',
  'v.name = f.name',
  'v.ci = f.ci collate folded',
  'v.ci = f.ci collate "C"',
  "v.ci = 'A7' and v.k > f.k",
  'v.k = any (f.ks)',
  '(v.k = f.k or lower(v.name) = f.name)',
  'not (v.k <> f.k or v.at not in (0, 3, 31, 62))',
  '(v.k = f.k and v.at > 2000 or v.k = f.k and f.id = 2)',
  'v.at between f.id and f.k',
  'v.k = f.k and v.at > f.id * 200',
)
/** Tables `t0`, `t1` … in joins of any shape, each by some column of either side. */
const joins = fc.gen().map((g) => {
  const one = <T>(...all: T[]): T => g(() => oneOf(...all))
  const columns: string[][] = []
  const tree = (size: number): { text: string; columns: string[] } => {
    if (size === 1) {
      const name = `t${columns.length}`
      const source = one(
        'post',
        'post',
        'post',
        'parted',
        'totals',
        'guarded',
        '(select * from post where id % 3 > 0)',
        '(select id, k, coalesce(at, 1) as at from post)',
      )
      columns.push([`${name}.id`, `${name}.k`, `${name}.at`])
      return { text: `${source} ${name}`, columns: columns.at(-1)! }
    }
    const first = g(fc.integer, { min: 1, max: size - 1 })
    const [left, right] = [tree(first), tree(size - first)]
    const kind = one('', '', 'left', 'left', 'left', 'right', 'full')
    const more =
      kind === 'full'
        ? ''
        : one(
            '',
            '',
            `and ${one(...left.columns)} % 2 = 0`,
            `and ${one(...right.columns)} > 900`,
            `and ${one(...right.columns)} is null`,
          )
    const key = one(...left.columns)
    const on = `${one(key, key, key, `coalesce(${key}, 7)`)} = ${one(...right.columns)} ${more}`
    return { text: `(${left.text} ${kind} join ${right.text} on ${on})`, columns: [...left.columns, ...right.columns] }
  }
  const all = tree(g(fc.integer, { min: 2, max: 4 }))
  const column = () => one(...all.columns)
  const also = one('', '', `and ${column()} is null`, `and coalesce(${column()}, 0) < 2000`)
  const shown = `count(*), ${g(() => fc.subarray(columns, { minLength: 1 }))
    .map(([id]) => `sum(${id})`)
    .join()}`
  return one(
    `select ${shown} from ${all.text} where ${column()} = 21 ${also}`,
    `select ${shown} from ${all.text} where ${column()} in (select k from few where id < 4) ${also}`,
    `select ${shown} from ${all.text} join few f on f.k = ${column()} where f.id < 4 ${also}`,
    `select count(*) from (select ${column()} from ${all.text} where true ${also} limit 9) s`,
    `select ${shown} from few f left join ${all.text} on f.k = ${column()} ${also} where f.id < 4`,
    `select id from few f where id < 5 and ${one('', 'not')} exists (select from ${all.text} where ${column()} = f.k ${also}) order by 1`,
  )
})
const value = fc.oneof(fc.integer({ min: -1, max: 300 }), oneOf<unknown>(null, 5002, 9000, 3e9))
const asked = fc.oneof(
  fc
    .tuple(view, oneOf('join', 'left join'), on, where, fc.nat(4))
    .map(
      ([v, join, c, w, n]) =>
        `select f.id, v.id, v.at from few f ${join} ${v} v on ${c} and ${w} where f.id between ${n} and 5 order by 1, 2, 3`,
    ),
  fc
    .tuple(view, oneOf('', 'not'), on, where)
    .map(
      ([v, not, c, w]) =>
        `select id from few f where id < 4 and ${not} exists (select from ${v} v where ${c} and ${w}) order by 1`,
    ),
  fc
    .tuple(view, on)
    .map(
      ([v, c]) =>
        `select g, (select sum(v.id) from few f join ${v} v on ${c} and v.id > g where f.id = g) from generate_series(1, 3) g`,
    ),
  fc
    .tuple(
      view,
      where,
      oneOf('at', 'k', 'name', 'kind', 'id'),
      direction,
      fc.nat(20),
      oneOf('', 'left join few f using (k)'),
    )
    .map(
      ([v, w, c, d, n, join]) =>
        `select v.${c}, v.id from ${v} v ${join} where ${w} order by 1 ${d}, 2 ${d} limit 7 offset ${n}`,
    ),
  fc
    .tuple(view, view, oneOf('at', 'k', 'name', 'kind'), direction, oneOf('limit 9', 'fetch first 2 rows with ties'))
    .map(
      ([v, w, c, d, limit]) =>
        `select count(*), min(${c}), max(${c}) from (select ${c} from ${v} union all select ${c} from ${w} order by 1 ${d} ${limit}) s`,
    ),
  fc
    .tuple(view, where, oneOf('at', 'k', 'name', 'id'), oneOf('at', 'id'))
    .map(([v, w, c, d]) => `select max(${c}) as most, min(${d}) as least from ${v} v where ${w}`),
  fc
    .tuple(
      oneOf('post', 'parted', 'feed'),
      oneOf('<', '<=', '>', '>='),
      value,
      fc.oneof(value, fc.nat(9000)),
      fc.boolean(),
      direction,
    )
    .map(([v, op, x, y, isTurned, d]) => {
      const sides = ['(at, id)', `(${x}::int8, ${y}::int8)`]
      return `select id from ${v} where ${(isTurned ? sides.reverse() : sides).join(op)} order by at ${d}, id ${d} limit 4`
    }),
)

describe.skipIf(postgresBin() === undefined)('views', { timeout: 300_000 }, () => {
  const servers: TestServer[] = []
  const clients: pg.Client[] = []
  const onBoth = (text: string) =>
    Promise.all(clients.map(async (client) => (await client.query({ text, rowMode: 'array' })).rows))
  const ourPlan = async (text: string): Promise<string> =>
    (await clients[1]!.query({ text: `explain ${text}`, rowMode: 'array' })).rows.join('\n')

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

  async function expectSame(text: string, isOrdered = false): Promise<void> {
    const [theirs, ours] = (await onBoth(text)).map((rows) => (isOrdered ? rows : rows.sort()))
    expect(ours, text).toEqual(theirs)
  }

  test.each(SERVED)('indexes serve %s', async (query) => {
    expect(await ourPlan(query)).not.toMatch(LONG)
    await expectSame(query)
  })

  test.each(JOINS)('%s needs %d joins', async (query, joins) => {
    expect((await ourPlan(query)).match(/(Join|Nested Loop) +\(/g) ?? []).toHaveLength(joins)
    await expectSame(query)
  })

  test.each([
    'select count(*) from (select from post p join reply r on r.k = p.at limit 3) s',
    'select count(*) from (select r.id from post p left join (reply r join post q on q.id = r.k) on r.k = p.at limit 3 offset 2) s',
    'select exists (select from post p join reply r on r.k = p.at where p.id % 2 = 0)',
    'select p.id, r.id from post p left join (reply r left join few f on f.k = r.k) on r.k = p.at order by 1, 2 limit 3',
  ])('the first rows of %s need no hash table', async (query) => {
    expect(await ourPlan(query)).not.toMatch(/Hash|Merge/)
    await expectSame(query)
  })

  test('a page begins where the last one ended', async () => {
    expect(await ourPlan('select * from post where (at, id) > (7, 4000) order by at, id limit 5')).toContain(
      'Index Cond: (ROW(at, id) >= ROW(7, 4000))',
    )
  })

  test('a volatile function in a view is called once for each of its rows', async () => {
    await onBoth('create sequence counted')
    await expectSame(`select count(*) from few f join (select k, nextval('counted') from post union all select k, 0 from reply) v
      on v.k = f.k where f.id < 3`)
    await expectSame("select nextval('counted')")
    await expectSame("select max(k) from (select k, nextval('counted') from post union all select k, 0 from reply) v")
    await expectSame("select nextval('counted')")
  })

  test('a condition on plain text does not split a group of citext', async () => {
    await onBoth("create extension citext; create table mail (c citext); insert into mail values ('a'), ('A')")
    await expectSame(
      "select * from (select c, count(*) from mail group by c union all select name, 1 from few) v where c = 'a'",
    )
    // PostgreSQL 15 splits these.
    for (const query of [
      "select n from (select c::text, count(*)::int as n from mail group by mail.c) v where c = 'a'",
      "select count(*)::int from mail group by c having c::text like 'a%'",
    ])
      expect((await onBoth(query))[1], query).toEqual([[2]])
  })

  test('alternatives that share a part of the key leave out partitions', async () => {
    await onBoth(`create table pair (a int, b int) partition by range (a, b);
      create table low partition of pair for values from (0, 0) to (1, 10);
      create table high partition of pair for values from (1, 10) to (9, 0); insert into pair values (1, 4), (1, 14)`)
    expect(await ourPlan('select * from pair where (a, b) in ((1, 4), (1, 7))')).not.toContain('high')
    await expectSame('select * from pair where (a, b) in ((1, 4), (1, 14))')
  })

  test('a volatile subquery that reads a left-joined constant runs for each row', () =>
    expectSame('select count(distinct (select random() + x)) from few left join lateral (select 1 as x) l on true'))

  test('a cast is not asked of rows that a join leaves out', async () => {
    await onBoth(
      `create table setting as select id, case when id < 25 then id::text else 'x' end as value from post; analyze setting`,
    )
    for (const from of [
      'setting join few using (id), lateral (select lower(value) as x) l where x::int < 3',
      `(select distinct id, value::int as n from setting join few using (id)) s left join few f using (id)
        where n = 1 and f.k = 7 or n = 2`,
    ])
      expect((await clients[1]!.query(`select from ${from}`)).rowCount, from).toBe(2)
  })

  test('a constant that grouping sets leave out is sorted', () =>
    expectSame(
      'select 1 as one, 0 from few group by rollup (1) union all select id, 0 from post order by 1 nulls first limit 3',
      true,
    ))

  test('a partition without an index is not read for each outer row', async () => {
    await onBoth('begin; create index on half0 (name)')
    expect(await ourPlan('select p.id from few f join parted p on p.name = f.name where f.k + 0 = 7')).not.toContain(
      'Index Cond',
    )
    await onBoth('rollback')
  })

  test('a view that no index serves is not read for each outer row', async () => {
    await onBoth('begin; drop index post_k_idx')
    const ranks = ['at', 'name', 'id desc'].map((key, i) => `rank() over (partition by k order by ${key}) as r${i}`)
    const plan = await ourPlan(
      `select v.* from few f join (select k, ${ranks} from post) v on v.k = f.k where f.id = 2`,
    )
    await onBoth('rollback')
    expect(plan).toMatch(/Seq Scan on post/)
    expect(plan).not.toMatch(/Seq Scan on post.*\n\s*Filter/)
  })

  test('an EXISTS that an index of dates answers for a timestamp is not hashed', async () => {
    await onBoth(
      `begin; create table days as select date '2020-01-01' + id as day from post; create index on days (day); analyze days`,
    )
    const query = `select exists (select from days where day = timestamp '2020-01-01' + f.k * interval '1 day') from few f where id = 2`
    const plan = await ourPlan(query)
    await expectSame(query)
    await onBoth('rollback')
    expect(plan).toContain('days_day_idx')
  })

  test('LIKE is refused under a collation that is not deterministic, also beside an index', async () => {
    for (const client of clients)
      await expect(client.query("select id from post where ci like 'zz%'")).rejects.toMatchObject({ code: '0A000' })
  })

  test('views inside each other are planned in no time', async () => {
    let query = 'select k, count(*) as n from post group by k'
    for (let i = 0; i < 24; i++)
      query = `select v.k, sum(n) as n from few f join (${query}) v on v.k = f.k group by v.k`
    await expectSame(query)
  })

  test.each([
    'f.k = p.at',
    'p.at::real = f.k::float8',
    "date '2020-01-01' + p.at = timestamp '2020-01-01' + f.k * interval '1 day'",
  ])('an EXISTS by %s is hashed', async (condition) => {
    const query = `select id from few f where id = 1 or exists (select from (select at + 0 as at from post) p where ${condition})`
    expect(await ourPlan(query)).toContain('hashed SubPlan')
    await expectSame(query)
  })

  test.each([
    ['views', asked],
    ['joins', joins],
  ])('whatever is asked of %s, the rows are those of PostgreSQL', async (_, queries) => {
    const numRuns = Number(process.env.RUNS ?? 80)
    await fc.assert(
      fc.property(queries, (query) => expectSame(query, true)),
      { seed: Number(process.env.SEED ?? 15), numRuns, endOnFailure: true },
    )
  })
})
