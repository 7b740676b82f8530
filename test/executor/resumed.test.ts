/** A subquery that pauses goes on with its own rows, and an order to stop does not wait behind rows. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { setCancelRequests } from '../../sql/types/deadline.ts'
import { openMemory, runScript } from '../ddl/run.ts'

const server = await openMemory()
const session = await server.connect()

beforeAll(async () => {
  await runScript(
    session,
    `create table many as select generate_series(1, 2000) a;
create table texts as select a, case when a = 2 then repeat('b', 100000) else 'bc' end s from many;
analyze;`,
  )
})
afterAll(async () => {
  await session.close()
  await server.close()
})

test('a subquery that stands twice in an expression keeps its WITH rows over a pause', async () => {
  const query = `select count(*) from many where (
    with c as (select a + g from generate_series(1, 50) g) select count(*) from (table c union all table c) u
  ) in (-a, 100 + a - a);`
  expect(await runScript(session, query)).toContain('count\n2000\n')
})

test.each([
  `select a from texts where regexp_replace(s, 'b+?', 'x', 'g') <> '' limit 1`,
  `select t.a from texts t join many m on t.a = m.a and m.a < 500 and regexp_replace(s, 'b+?', m.a::text, 'g') <> '' limit 1`,
])('a cancel is not lost behind the rows that a LIMIT takes: %s', async (query) => {
  let isHeard = false
  // Requests are looked for every 100 ms. This one comes after planning.
  const sent = performance.now() + 100
  setCancelRequests(() => !isHeard && (isHeard = performance.now() > sent))
  const answer = await runScript(session, `select 0 from pg_sleep(0.15) union all (${query});`).finally(() =>
    setCancelRequests(() => false),
  )
  expect(isHeard).toBe(true)
  expect(answer).toContain('57014')
})

test.each([
  ['function', `counted(2000000)`],
  ['subquery', `(select count(*) from many a, many b where b.a <= 1000 and a.a + b.a > 0)`],
])('a %s gets on behind a value that takes more than a slice to compute', async (_, slow) => {
  const answer = await runScript(
    session,
    `create or replace function counted(n int) returns int language plpgsql as $$ declare c int := 0; begin while c < n loop c := c + 1; end loop; return c; end $$;
set statement_timeout = '60s';
select length((select jsonb_agg(a + g) from many, generate_series(1, 30) g)::text) > 0 as long, ${slow} as count;
reset statement_timeout;`,
  )
  expect(answer).toMatch(/\b2000000\n/)
})
