/** What PostgreSQL refuses and functions may do here, so that no answer of its can be recorded (docs/differences.md). */
import { expect, onTestFinished, test } from 'vitest'
import { openMemory, runScript } from '../ddl/run.ts'

async function answers(script: string): Promise<string> {
  const server = await openMemory()
  onTestFinished(() => server.close())
  return runScript(await server.connect(), script)
}

test.each([
  ['record', "return row(1.26, 'abc'::varchar)"],
  ['setof record', "return next row(1.26, 'abc'::varchar)"],
  ['setof record', "return query select 1.26, 'abc'::varchar"],
])('a %s gets the lengths and scales of the column definition list: %s', async (type, statement) => {
  const text = await answers(`create function f() returns ${type} language plpgsql as $$ begin ${statement}; end $$;
select * from f() as (a numeric(4, 1), b varchar(3));
select * from f() as (a numeric, b varchar(2));
`)
  expect(text).toContain('a|b\n1.3|abc\n')
  expect(text).toContain('ERROR:  22001')
})

test("a loop's cursor may be closed on the way out", async () => {
  const text = await answers(`create function f() returns int language plpgsql as $$
  declare c cursor for select 7 as n; begin for r in c loop close c; return r.n; end loop; end $$;
select f();
`)
  expect(text).toContain('f\n7\n')
})

test("a materialized view's first fill may use temporary tables", async () => {
  const text =
    await answers(`create function f() returns int language plpgsql as $$ begin create temp table t (); return 7; end $$;
create materialized view m as select f();
table m;
`)
  expect(text).toContain('f\n7\n')
})
