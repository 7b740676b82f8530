/** Rows as applications have them: many types, values in no order, documents. pgbench's have only integers, and those ascend. */
import { join } from 'node:path'
import type { TestServer } from '../support/server.ts'
import type { Step } from './contest.ts'
import { milliseconds } from './searches.ts'

const tables = (rows: number): string[] => [
  `create table bench_orders (id int primary key, token uuid, customer bigint, price numeric(12,2), weight real, paid boolean,
    due date, placed timestamptz, state text, link text)`,
  `insert into bench_orders select g, md5(g::text)::uuid, g::bigint * 7919 % 100003, g % 99991 / 100.0, g % 9973 / 7.0, g % 3 = 0,
    date '2020-01-01' + g % 2000, timestamptz '2020-01-01' + g * interval '1.234567 s', 'state ' || g % 7,
    'https://example.org/' || g % 5 || '/orders/' || hashint4(g) from generate_series(1, ${rows}) g`,
  `create table bench_documents as select g as id, (select jsonb_object_agg('field_' || k, case k % 3 when 0 then to_jsonb(g + k)
    when 1 then to_jsonb('a few words about ' || g) else jsonb_build_object('city', 'c' || g % 50, 'price', k * 1.25) end)
    from generate_series(1, 30) k) as body from generate_series(1, ${rows / 10}) g`,
  `create table bench_ranked as select g as id, 0 as views, (select to_tsvector('simple', string_agg('w' || abs(hashint4(g * 200 + k)) % (k * 20), ' '))
    from generate_series(1, 200) k) as words from generate_series(1, ${rows / 20}) g`,
  'create table bench_members (person int, circle int, since date, primary key (person, circle))',
  `insert into bench_members select g / 10, abs(hashint4(g)) % ${rows / 100}, '2020-01-01' from generate_series(1, ${rows}) g on conflict do nothing`,
  'create index on bench_members (circle, person)',
  'vacuum analyze bench_orders, bench_documents, bench_ranked, bench_members',
]

export function ordinaryRowSteps(rows: number, rounds: number): Step[] {
  const loaded = new Set<TestServer>()
  const file = ({ folder }: TestServer): string => `'${join(folder, 'orders.csv')}' csv`
  const step = (name: string, statement: (server: TestServer) => string, undo?: string): Step => ({
    name,
    unit: 'ms',
    better: 'less',
    rounds,
    warmUps: 1,
    async prepare({ server }) {
      if (!loaded.has(server)) await milliseconds(server, [...tables(rows), `copy bench_orders to ${file(server)}`])
      loaded.add(server)
    },
    async run({ server }) {
      const ms = await milliseconds(server, [statement(server)])
      if (undo !== undefined) await milliseconds(server, [undo])
      return ms
    },
  })
  const orders = `${rows.toLocaleString('en-US')} ordinary rows`
  const documents = `${(rows / 10).toLocaleString('en-US')} ordinary jsonb documents`
  const articles = `${(rows / 20).toLocaleString('en-US')} ordinary articles with a tsvector`
  return [
    step(`${orders}: select all`, () => 'select * from bench_orders'),
    step(`${orders}: the first ten by a text`, () => 'select * from bench_orders order by link limit 10'),
    step(
      `${orders}: the first ten of DISTINCT *`,
      () => 'select distinct * from bench_orders order by placed desc limit 10',
    ),
    step(
      `${orders}: ten behind an OFFSET of half`,
      () => `select * from bench_orders order by id limit 10 offset ${rows / 2}`,
    ),
    step(`${orders}: a join by uuid`, () => 'select count(*) from bench_orders a join bench_orders b using (token)'),
    step(
      `${orders}: COPY in of CSV`,
      (server) => `create table bench_again (like bench_orders including all); copy bench_again from ${file(server)}`,
      'drop table bench_again',
    ),
    ...['customer', 'link'].map((column) =>
      step(
        `${orders}: CREATE INDEX on ${column}`,
        () => `create index bench_orders_index on bench_orders (${column})`,
        'drop index bench_orders_index',
      ),
    ),
    step(
      `${orders}: 2,000 look-ups that an index covers`,
      () => 'select (select sum(person) from bench_members where circle = g) from generate_series(1, 2000) g',
    ),
    step(
      `${documents}: filter by a member`,
      () => "select id from bench_documents where body -> 'field_17' ->> 'city' = 'c3'",
    ),
    step(
      `${documents}: filter by a JSON path`,
      () => `select id from bench_documents where body @? '$.field_17 ? (@.city == "c3" && @.price > 1)'`,
    ),
    step(`${documents}: select all`, () => 'select * from bench_documents'),
    step(
      `${articles}: the best by rank`,
      () => "select id from bench_ranked order by ts_rank(words, 'w10 | w5') desc limit 10",
    ),
    step(`${articles}: update a counter`, () => 'update bench_ranked set views = views + 1', 'vacuum bench_ranked'),
  ]
}
