/** Rows that are found through an index are those that a scan finds. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Embedded, openEmbedded } from '../session/embedded.ts'

let db: Embedded
beforeAll(async () => {
  db = await openEmbedded()
  await db.ask('set enable_seqscan = off')
})
afterAll(() => db.close())

const answerOf = async (query: string) => (await db.ask(query)).split('\n')[0]

test.each([
  ['a whole key', 'step, state'],
  ['the first columns of a key', 'step, state, after'],
])('%s, of which one value comes from the same look-up', async (_, key) => {
  await db.ask(`drop table if exists moves;
    create table moves (step int, state int, after int, primary key (${key}));
    insert into moves select a, b, (3 * a + b) % 10 from generate_series(0, 9) a, generate_series(0, 9) b;
    create or replace function state_at(n int) returns int language plpgsql stable as $$ begin
      if n = 0 then return 1; end if;
      return (select after from moves where step = n and state = state_at(n - 1));
    end $$`)
  expect(await answerOf('select array_agg(state_at(n)) from generate_series(0, 9) n')).toBe('{1,4,0,9,1,6,4,5,9,6}')
})
