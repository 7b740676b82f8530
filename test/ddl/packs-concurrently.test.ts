/** A GIN index that is built beside writers, of which one knows of it and one does not yet. */
import { expect, onTestFinished, test } from 'vitest'
import { openEmbedded } from '../session/embedded.ts'

test('a row with some of its loose entries gets the others at its next change', async () => {
  const { ask, close } = await openEmbedded()
  onTestFinished(close)
  const until = (query: string) => expect.poll(() => ask(query), { timeout: 60_000 }).toContain('SELECT 1')
  await ask(`create table t (id int primary key, a int[]); insert into t values (1, '{}'); set enable_seqscan = off`)
  await ask('begin; select from t for update', 'aware')
  const unaware = ask('update t set a = a || 2', 'unaware')
  await until(`select from pg_stat_activity where wait_event_type = 'Lock'`)
  const building = ask('create index concurrently i on t using gin (a)', 'builder')
  await until(`select from pg_class where relname = 'i'`)
  await ask('update t set a = a || 1; commit', 'aware')
  expect(await Promise.all([unaware, building])).toEqual(['UPDATE 1', 'CREATE INDEX'])
  await ask('update t set a = a || 3')
  expect(await ask(`select a from t where a @> '{2,3}'`)).toContain('{1,2,3}')
})
