/** With three threads and the default costs, a search in few rows of vectors or documents is split, and finds what one thread finds. */
import pg from 'pg'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { startAlopex, type TestServer } from '../support/server.ts'

let server: TestServer
let many: pg.Client
let one: pg.Client

async function connect(options: string): Promise<pg.Client> {
  const client = new pg.Client({ host: server.host, port: server.port, user: 'postgres', database: 'alopex', options })
  await client.connect()
  return client
}
const rows = async (client: pg.Client, text: string, values: unknown[] = []): Promise<string> =>
  JSON.stringify((await client.query({ text, values, rowMode: 'array' })).rows)

const NEAR = `[${Array.from({ length: 1024 }, (_, i) => i % 9)}]`
/** Spelled out, since TEST_THREADS changes them. */
const DEFAULTS =
  '-c force_parallel_mode=off -c parallel_setup_cost=1000 -c parallel_tuple_cost=0.1 -c min_parallel_table_scan_size=8MB'

beforeAll(async () => {
  server = await startAlopex({ args: ['--threads', '3'] })
  many = await connect(DEFAULTS)
  one = await connect('-c max_parallel_workers_per_gather=0')
  // Few rows, but 50 MB of them; many are equally far away.
  await one.query(`create extension vector;
    create table items (id int primary key, name text unique, kind int, v vector(1024));
    insert into items select i, 'n' || i, i % 10, array[i % 13, i % 101]::vector || array_fill(1, array[1022])::vector
      from generate_series(1, 12000) i;
    create table parted (id int, kind int, v vector) partition by hash (id);
    create table parted_0 partition of parted for values with (modulus 2, remainder 0);
    create table parted_1 partition of parted for values with (modulus 2, remainder 1);
    insert into parted select id, kind, v from items;
    create table few as select * from items limit 500;
    create table documents as select i as id, jsonb_build_object('kind', i % 50, 'price', i * 1.25, 'é', repeat('ü ', 1500)) as body
      from generate_series(1, 12000) i;
    analyze`)
}, 120_000)
afterAll(async () => {
  await Promise.all([many.end(), one.end()])
  await server.dispose()
})

test.each<[string, unknown[]]>([
  ['select id from items order by v <-> :near limit 20', []],
  ['select id from items order by v <-> $1 limit $2', [NEAR, 20]],
  ['select *, 1 - (v <=> $1) similarity from items where kind < 5 order by similarity desc limit 5 offset 3', [NEAR]],
  ['select id from parted order by v <#> $1 limit 20', [NEAR]],
  ['select * from parted where kind = 3 order by v <+> :near limit 5', []],
  ['select id from items where id <> $1 order by v <-> (select v from items where id = $1) limit 20', [77]],
  ["select id from items order by v <-> (select v from items where name = 'n9000') limit 20", []],
])('is split: %s', async (written, values) => {
  const query = written.replace(':near', `'${NEAR}'`)
  const plan = await rows(many, `explain ${query}`, values)
  expect(plan).toMatch(/Gather Merge.*Parallel Seq Scan/s)
  expect(plan).not.toContain('Parallel Index Scan')
  await expect.poll(() => rows(many, `explain analyze ${query}`, values)).toContain('Workers Launched: 2')
  expect(await rows(many, query, values)).toBe(await rows(one, query, values))
})

test.each([
  `select id from documents where body @> '{"kind": 3}'`,
  "select sum((body -> 'price')::numeric) from documents",
  "select id, body - 'é', array[body] from documents order by body -> 'kind', id limit 3",
])('is split: %s', async (query) => {
  await expect.poll(() => rows(many, `explain analyze ${query}`)).toContain('Workers Launched: 2')
  expect(await rows(many, query)).toBe(await rows(one, query))
})

test.each([
  "select * from documents where body ->> 'deleted' is null",
  'select sum(id) from documents',
  "select id from documents where body ->> 'kind' = '3' limit 50",
  'select id from few order by v <-> :near limit 5',
  'select v from items order by kind limit 5',
  'select id from items order by v <-> (select avg(v) from items) limit 5',
  'select id from items i order by v <-> (select v from items where id = i.kind) limit 5',
])('is not split: %s', async (written) => {
  expect(await rows(many, `explain ${written.replace(':near', `'${NEAR}'`)}`)).not.toContain('Gather')
})
