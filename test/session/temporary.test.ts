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

test.each([
  ['insert into z default values', 'INSERT 0 1'],
  ['discard temp', 'DISCARD TEMP'],
])('%s does not fail while a label in its table is renamed', async (statement, tag) => {
  const { ask, close } = await openEmbedded()
  onTestFinished(close)
  await ask("create type e as enum ('a'); create temp table z (x e default 'a') on commit delete rows")
  await ask("begin; alter type e rename value 'a' to 'b'", 'c2')
  const answer = ask(statement)
  await ask('select pg_sleep(0.02); commit', 'c2')
  expect(await answer).toBe(tag)
})
