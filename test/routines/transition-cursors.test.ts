/** A cursor over a transition table, read after its trigger has returned. PostgreSQL reads freed memory there, so it cannot be asked. */
import { expect, onTestFinished, test } from 'vitest'
import { openMemory, runScript } from '../ddl/run.ts'

test.each([
  ['select a from added', 'a\n1\n2'],
  ['select a from t where a = 1 union all select a from added', 'a\n1\n1\n2'],
  ['select twice(a) from added', 'twice\n2\n4'],
  ["select nextval('s') from added", 'ERROR:  55000: transition table "added" has ended with its trigger'],
])('%s', async (query, answer) => {
  const server = await openMemory()
  onTestFinished(() => server.close())
  const script = `create table t (a int);
    create sequence s;
    create function twice(int) returns int language plpgsql stable as $$ begin return $1 * 2; end $$;
    create function opens() returns trigger language plpgsql as $$ declare c refcursor := 'c'; begin open c for ${query}; return null; end $$;
    create trigger opens after insert on t referencing new table as added for each statement execute function opens();
    begin;
    insert into t values (1), (2);
    fetch all c;
  `
  expect(await runScript(await server.connect(), script)).toContain(`>> fetch all c\n${answer}\n`)
})
