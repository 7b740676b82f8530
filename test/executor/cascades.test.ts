/** A cascade whose trigger changes another of its rows. PostgreSQL refuses that with 27000; here no child may be left behind. */
import { expect, onTestFinished, test } from 'vitest'
import { openEmbedded } from '../session/embedded.ts'

test.each(['id = 9', 'n = 9'])('a sibling gets %s', async (change) => {
  const db = await openEmbedded()
  onTestFinished(() => db.close())
  await db.ask(`create table p (id int primary key); create table c (id int primary key, n int unique, p int references p on delete cascade);
    insert into p values (1); insert into c values (1, 1, 1), (2, 2, 1);
    create function touch() returns trigger language plpgsql as 'begin update c set ${change} where id = 2; return old; end';
    create trigger touch before delete on c for each row when (old.id = 1) execute function touch()`)
  expect(await db.ask('delete from p')).toContain('DELETE 1')
  expect(await db.ask('insert into c values (2, 2), (9, 9)')).toContain('INSERT 0 2')
})
