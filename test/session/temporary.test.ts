/** What is done to temporary tables at a commit or by DISCARD, beside other transactions. */
import { expect, onTestFinished, test } from 'vitest'
import { openEmbedded } from './embedded.ts'

test('a table that ON COMMIT empties keeps no transaction from being prepared that has not used it', async () => {
  const { ask, close } = await openEmbedded(new Map([['max_prepared_transactions', '1']]))
  onTestFinished(close)
  await ask('create table t (i int); create temp table z (i int) on commit delete rows')
  await ask('begin; insert into t values (1)')
  expect(await ask("prepare transaction 'p'")).toBe('PREPARE TRANSACTION')
  await ask("commit prepared 'p'")
  expect(await ask('table t')).toBe('1\nSELECT 1')
})
