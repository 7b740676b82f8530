/** A statement notes the entries that its searches pass; another transaction changes a row afterwards. */
import { expect, onTestFinished, test } from 'vitest'
import { openEmbedded } from './embedded.ts'

test('an entry that is younger than the notes of a search is found', async () => {
  const db = await openEmbedded()
  onTestFinished(() => db.close())
  await db.ask(`create function day(timestamptz) returns date immutable language sql as 'select $1::date';
    create table t (id int primary key, k int, at timestamptz);
    create index on t (k, day(at));
    set timezone = 'UTC';
    insert into t select i, 1, '2020-01-01 23:00' from generate_series(1, 4) i`)
  await db.ask("begin; update t set at = at + '5 days' where id = 4")
  const deleting = db.ask("set timezone = 'Asia/Tokyo'; delete from t", 'other')
  await expect.poll(() => db.ask('select from pg_locks where not granted'), { timeout: 60_000 }).toContain('SELECT 1')
  await db.ask('commit')
  expect(await deleting).toContain('DELETE 4')
  expect(await db.ask('set enable_seqscan = off; select id from t where k = 1')).toBe('SET\nSELECT 0')
})
