/** A function that runs one definition after the other, as a manager of partitions does, lets other sessions in between them. */
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { openEmbedded } from './embedded.ts'

test('a loop of DDL sees what another session has done meanwhile', async () => {
  const { ask, close } = await openEmbedded()
  await ask('create table t (a int); create table flag ()')
  await ask('select', 'c2')
  const loop = ask(`do $$ begin
    for i in 1..20000 loop
      execute format('comment on table t is %L', i);
      if exists (select from flag) then return; end if;
    end loop;
    raise 'nobody came in';
  end $$`)
  await sleep(20)
  await ask('insert into flag default values', 'c2')
  expect(await loop).toBe('DO')
  await close()
})
