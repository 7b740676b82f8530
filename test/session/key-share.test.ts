/** FOR KEY SHARE beside a writer who has locked FOR UPDATE. */
import { expect, onTestFinished, test } from 'vitest'
import { openEmbedded } from './embedded.ts'

test('all rows show the commit that was waited for', async () => {
  const { ask, close } = await openEmbedded()
  onTestFinished(close)
  await ask('create table t (k int primary key, v int); insert into t values (1, 0), (2, 0)')
  await ask('begin; select from t for update; update t set v = 7', 'writer')
  const waiting = ask('select v from t for key share', 'reader')
  await expect.poll(() => ask('select true from pg_locks where not granted'), { timeout: 20_000 }).toMatch(/^t$/m)
  await ask('commit', 'writer')
  expect(await waiting).toBe('7\n7\nSELECT 2')
})
