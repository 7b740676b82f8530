/** Where each row takes long, others are served between the rows, not only between batches of a thousand. Calls are counted, not timed. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Embedded, openEmbedded } from './embedded.ts'

const ROWS = 100

let database: Embedded
beforeAll(async () => {
  database = await openEmbedded()
  const made = await database.ask(`create sequence calls; create table s as select generate_series(1, ${ROWS}) as a;
    create function slow(a int) returns int immutable language plpgsql as $$
      declare ends timestamptz := clock_timestamp() + '1 ms';
      begin while clock_timestamp() < ends loop perform from s; end loop; return a + 0 * nextval('public.calls'); end $$;
    create aggregate slow_sum(int) (sfunc = int4pl, stype = int, finalfunc = slow);
    create function keep() returns trigger language plpgsql as 'begin return new; end'`)
  expect(made).not.toContain('ERROR')
})
afterAll(() => database.close())

const CHECKED = 'alter table s add check (slow(a) > 0) not valid'

test.each([
  `${CHECKED}; insert into s table s`,
  `${CHECKED}; update s set a = 1`,
  `${CHECKED}; create trigger t before insert on s for each row execute function keep(); insert into s table s`,
  'create table p (a int) partition by list (slow(a)); create table q partition of p default; insert into p table s',
  'insert into s table s returning slow(a)',
  'create trigger t after delete on s for each row when (slow(old.a) < 0) execute function keep(); delete from s',
  'alter table s alter a type bigint using slow(a)',
  'create index on s (slow(a))',
  'create index on s using gin ((array[slow(a)]))',
  'select generate_series(1, -slow(a)) from s',
  'select a from s order by slow(a)',
  'select rank() over (order by slow(a)) from s',
  'select from s x join s y on slow(x.a) = slow(y.a)',
  'select from s x left join s y on slow(x.a + y.a) < 0 where x.a = 1',
  'select slow_sum(a) from s group by a',
  'set local enable_hashagg = off; select slow_sum(a) from s group by a',
  `create table k as select a, 0 as z from s; create table g as select generate_series(0, 5000) z; analyze k, g;
    select from k where not exists (select from g where g.z = k.z and slow(a + g.z) < 0)`,
  'select from pg_cast where slow(oid::int) < 0',
])('%s', async (statements) => {
  const calls = async () => Number.parseInt(await database.ask('select last_value from calls', 'other'), 10)
  const seen = [await calls()]
  let answer: string | undefined
  const running = database.ask(`begin; ${statements}; rollback`).then((text) => (answer = text))
  while (answer === undefined) {
    await new Promise(setImmediate)
    seen.push(await calls())
  }
  expect(await running).not.toContain('ERROR')
  seen.push(await calls())
  expect(seen.at(-1)! - seen[0]!).toBeGreaterThanOrEqual(ROWS - 1)
  expect(Math.max(...seen.slice(1).map((count, at) => count - seen[at]!))).toBeLessThan(ROWS / 2)
})
