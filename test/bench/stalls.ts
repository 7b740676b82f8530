/**
 * Large ordinary statements, each run while another session asks `select 1`: what counts is that session's longest wait.
 *
 *     STATEMENTS    name → the statement's text; long texts are made when they are wanted
 *     waitsBeside   runs some of them beside a waiting client (waiting-client.ts)
 */
import { type ChildProcess, spawn } from 'node:child_process'
import { once } from 'node:events'
import { DiscardClient } from '../support/discard-client.ts'
import type { TestServer } from '../support/server.ts'

/** Rows of the table `stall` that the statements read. */
export const STALL_ROWS = 150_000

const list = (count: number, item: (i: number) => string, separator = ','): string =>
  Array.from({ length: count }, (_, i) => item(i)).join(separator)

export const STALL_TABLE = [
  'drop table if exists stall',
  'create table stall (id int primary key, name text, n int, v numeric, d timestamptz, j jsonb)',
  `insert into stall select i, 'name ' || i * 7919 % ${STALL_ROWS}, i % 1000, i * 1.25, timestamptz '2024-01-01' + i * interval '1 minute',
    jsonb_build_object('id', i, 'tags', jsonb_build_array(i % 7, 'tag'), 'name', 'some text') from generate_series(1, ${STALL_ROWS}) i`,
  'analyze stall',
]

/** What changes a table is taken back, so that each finds the same rows. */
const undone = (text: string): string => `begin; ${text}; rollback`
const words = (bytes: number): string => 'a word and its neighbours, '.repeat(Math.ceil(bytes / 27)).slice(0, bytes)

export const STATEMENTS: Readonly<Record<string, () => string>> = {
  'VALUES of 65,536 rows in FROM': () =>
    `select count(*) from (values ${list(65_536, (i) => `(${i}, 'text ${i}')`)}) v`,
  'VALUES of 50,000 rows': () => `values ${list(50_000, (i) => `(${i}, 'text ${i}')`)}`,
  'INSERT of 20,000 rows': () =>
    undone(
      `create table stall_new (a int, b text, c numeric); insert into stall_new values ${list(20_000, (i) => `(${i}, 'text ${i}', ${i}.5)`)}`,
    ),
  'INSERT of 5,000 rows of 20 columns': () =>
    undone(
      `create table stall_new (${list(20, (i) => `c${i} text`)}); insert into stall_new values ${list(5000, (i) => `(${list(20, (j) => `'${i + j}'`)})`)}`,
    ),
  'upsert of 20,000 rows': () =>
    undone(
      `insert into stall (id, name) values ${list(20_000, (i) => `(${i * 11}, 'x')`)} on conflict (id) do update set name = excluded.name`,
    ),
  'IN of 30,000 numbers': () => `select count(*) from stall where id in (${list(30_000, (i) => `${i * 3}`)})`,
  'IN of 30,000 texts': () => `select count(*) from stall where name in (${list(30_000, (i) => `'name ${i}'`)})`,
  'NOT IN of 30,000 numbers': () => `select count(*) from stall where n not in (${list(30_000, (i) => `${i * 3}`)})`,
  'ANY of an array literal of 200,000': () =>
    `select count(*) from stall where id = any('{${list(200_000, String)}}'::int[])`,
  'OR of 3,000 conditions': () =>
    `select count(*) from stall where id < 10 and (${list(3000, (i) => `id = ${i} and n = ${i}`, ' or ')})`,
  'a sum of 5,000 terms': () => `select ${list(5000, String, ' + ')}`,
  'CASE of 3,000 branches': () =>
    `select count(case n ${list(3000, (i) => `when ${i} then 'w${i}'`, ' ')} end) from stall where id <= 3000`,
  '1,000 columns selected': () => `select ${list(1000, (i) => `n + ${i} as c${i}`)} from stall limit 100`,
  'UNION ALL of 300 queries': () => list(300, (i) => `select id, name from stall where id = ${i}`, ' union all '),
  'join of 12 tables': () =>
    `select count(*) from stall a ${list(11, (i) => `join stall t${i} on t${i}.id = a.id + ${i}`, ' ')} where a.id < 100`,
  '5,000 statements in one message': () => list(5000, (i) => `select ${i}`, ';'),
  'a literal of 16 MB': () => `select length('${words(16 << 20)}')`,
  'a literal of 16 MB given back': () => `select '${words(16 << 20)}'`,
  'jsonb literal of 8 MB': () =>
    `select jsonb_array_length('[${list(110_000, (i) => `{"id": ${i}, "name": "a name of some length", "tags": [1, 2, "three"]}`)}]'::jsonb)`,
  'elements of a jsonb array': () =>
    'select count(e->>$$id$$) from (select jsonb_agg(j) a from stall) s, jsonb_array_elements(a) e',
  'jsonb_agg over the table': () => 'select length(jsonb_agg(s)::text) from stall s',
  'json_agg over the table': () => 'select length(json_agg(s)::text) from stall s',
  jsonb_object_agg: () => 'select length(jsonb_object_agg(id, name)::text) from stall',
  'jsonb paths': () => "select count(*) from stall where jsonb_path_exists(j, '$.tags[*] ? (@ == 3)')",
  'jsonb_set on a large value': () =>
    "select length(jsonb_set(a, '{70000,id}', '1')::text) from (select jsonb_agg(j) a from stall) s",
  'string_agg in an order': () => "select length(string_agg(name, ',' order by name)) from stall",
  'array_agg in an order': () => 'select array_length(array_agg(v order by v desc), 1) from stall',
  'array_agg, then unnest': () => 'select sum(u) from (select unnest(array_agg(id)) u from stall) s',
  'array literal of 500,000': () => `select array_length('{${list(500_000, String)}}'::int[], 1)`,
  'arrays joined and compared': () =>
    'select a || b = b || a, a @> array[5] from (select array_agg(id) a, array_agg(id + 1000000) b from stall) s',
  'array to text and back': () => "select string_to_array(array_to_string(array_agg(id), ','), ',') is null from stall",
  'sort by text': () => `select id from stall order by name offset ${STALL_ROWS - 10}`,
  'sort by numeric': () => `select id from stall order by v * -1 offset ${STALL_ROWS - 10}`,
  'sort by three keys': () => `select id from stall order by n, name desc, d offset ${STALL_ROWS - 10}`,
  'sort in work_mem': () =>
    `set work_mem = '256MB'; select * from stall order by name, id offset ${STALL_ROWS - 10}; reset work_mem`,
  'DISTINCT texts': () => 'select count(*) from (select distinct name from stall) s',
  'DISTINCT ON': () => 'select count(*) from (select distinct on (n) n, name from stall order by n, name) s',
  'count of distinct values': () => 'select count(distinct name), count(distinct v) from stall',
  'GROUP BY with as many groups as rows': () => 'select count(*) from (select name, sum(v) from stall group by name) s',
  'grouping sets': () => 'select count(*) from (select n, d::date, sum(v) from stall group by rollup (n, d::date)) s',
  'percentiles and mode': () =>
    'select percentile_cont(0.5) within group (order by n), mode() within group (order by name) from stall',
  'window over one partition': () =>
    'select max(r) from (select row_number() over (order by name) r, lag(v) over (order by name) from stall) s',
  'windows over many partitions': () =>
    'select max(r) from (select rank() over w r, sum(v) over w from stall window w as (partition by n order by d)) s',
  'window with a moving frame': () =>
    'select max(a) from (select avg(v) over (order by id rows between 50 preceding and 50 following) a from stall) s',
  'recursive CTE of 50,000 steps': () =>
    'with recursive r(i) as (select 1 union all select i + 1 from r where i < 50000) select sum(i) from r',
  'hash join': () => 'select count(*) from stall a join stall b on a.name = b.name',
  'EXCEPT and INTERSECT': () =>
    'select count(*) from (select name from stall intersect select name from stall where n > 5 except select name from stall where n < 10) s',
  'correlated subqueries': () =>
    'select sum((select count(*) from stall b where b.id between a.id and a.id + 20)) from stall a where a.id < 20000',
  'regular expressions over rows': () => "select count(*) from stall where name ~ '(7|8)+[0-4]*9$'",
  'regexp_replace in 4 MB': () => `select length(regexp_replace(repeat('a word, ', 500000), '\\w+', 'x', 'g'))`,
  'regexp_split_to_table of 4 MB': () => `select count(*) from regexp_split_to_table(repeat('a word, ', 500000), ', ')`,
  'replace, upper, reverse in 16 MB': () =>
    "select length(reverse(upper(replace(t, 'a', 'bc')))) from (select repeat('a word, ', 2000000) t) s",
  'digests and base64 of 32 MB': () =>
    "select md5(t), sha256(t::bytea), length(encode(t::bytea, 'base64')) from (select repeat('0123456789abcdef', 2000000) t) s",
  'text search over 2 MB': () =>
    "select length(to_tsvector('english', string_agg(name || ' words running', ' '))) from stall where id < 60000",
  'numbers of many digits': () => 'select length((3::numeric ^ 40000)::text), length(factorial(5000)::text)',
  'generate_series of a million': () => 'select sum(i) from generate_series(1, 1000000) i',
  'to_char and format over rows': () =>
    "select max(to_char(d, 'FMDay, DD Month YYYY')), max(format('%s-%L', id, name)) from stall",
  'all rows': () => 'select * from stall',
  'rows of 10 MB': () => "select repeat('x', 10000000) from generate_series(1, 5)",
  'one value of 60 MB': () => "select repeat('0123456789', 6000000)",
  'CREATE TABLE AS, index, column type': () =>
    undone(
      'create table stall_copy as select * from stall; create index on stall_copy (name); alter table stall_copy alter n type bigint, add x int default 5',
    ),
  'UPDATE of every row': () => undone('update stall set n = n + 1'),
  'DELETE of half of the rows': () => undone('delete from stall where id % 2 = 0'),
  'MERGE of 50,000 rows': () =>
    undone(
      'merge into stall t using (select i from generate_series(1, 50000) i) s on t.id = s.i * 4 when matched then update set n = 0 when not matched then insert (id) values (s.i * 4)',
    ),
  'a table of 1,500 columns': () => undone(`create table stall_wide (${list(1500, (i) => `column_${i} int`)})`),
  '300 tables in one message': () =>
    undone(
      list(300, (i) => `create table stall_${i} (id serial primary key, a text not null, b int check (b > 0))`, ';'),
    ),
  'tables and columns in the catalog': () =>
    'select count(*) from information_schema.columns c join pg_attribute a on a.attname = c.column_name join pg_class r on r.oid = a.attrelid',
  'COPY to a file': () => "copy stall to '/dev/null'",
  'VACUUM and ANALYZE': () => 'vacuum analyze stall',
}

export interface Wait {
  readonly name: string
  readonly ms: number
  readonly error?: string
}

/** The longest wait beside each statement, in their order. */
export async function waitsBeside(
  server: Pick<TestServer, 'host' | 'port'>,
  names: readonly string[],
  client = new URL('waiting-client.ts', import.meta.url).pathname,
  say: (wait: Wait, ms: number) => void = () => {},
): Promise<Wait[]> {
  const waiting = spawn(process.execPath, [client, server.host, String(server.port)], {
    stdio: ['ignore', 'inherit', 'inherit', 'ipc'],
  })
  const waits: Wait[] = []
  try {
    await once(waiting, 'message')
    for (const name of names) {
      const text = STATEMENTS[name]!()
      const session = await DiscardClient.connect(server)
      await longestSince(waiting)
      const began = performance.now()
      let error: string | undefined
      try {
        await session.query(text)
      } catch (failure) {
        error = (failure as Error).message
      } finally {
        session.close()
      }
      const took = performance.now() - began
      const wait = { name, ms: await longestSince(waiting), ...(error === undefined ? {} : { error }) }
      say(wait, took)
      waits.push(wait)
    }
  } finally {
    waiting.disconnect()
  }
  return waits
}

async function longestSince(waiting: ChildProcess): Promise<number> {
  waiting.send('how long?')
  const [ms] = await once(waiting, 'message')
  return ms as number
}
