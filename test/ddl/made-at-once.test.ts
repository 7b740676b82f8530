/** Two open transactions that define the same thing, or drop what the other needs, end as if one had come after the other. */
import { expect, onTestFinished, test } from 'vitest'
import { openEmbedded } from '../session/embedded.ts'

/** Gives the second one's answer. */
async function race(first: string, second: string) {
  const { ask, close } = await openEmbedded()
  onTestFinished(close)
  await ask(`create role r; create table t (i int); create type c as (i int); create publication p`)
  await ask(`begin; ${first}`, 'first')
  const waiting = ask(second, 'second')
  await expect
    .poll(() => ask('select true as waits from pg_locks where not granted'), { timeout: 20_000 })
    .toMatch(/^t$/m)
  await ask('commit', 'first')
  return { ask, answer: await waiting }
}

test.each([
  [`create function f() returns int return 1`, '42723'],
  [`create operator @# (rightarg = int, function = int4abs)`, '42723'],
  [`create cast (c as int) with inout`, '42710'],
  [`alter publication p add table t`, '42710'],
])('only once: %s', async (statement, code) => {
  expect((await race(statement, statement)).answer).toContain(code)
})

test('the second replaces the function that the first has made', async () => {
  const returning = (n: number) => `create or replace function f() returns int return ${n}`
  const { ask } = await race(returning(11), returning(22))
  expect(await ask(`select f() + count(*) from pg_proc where proname = 'f'`)).toMatch(/^23$/m)
})

test('default privileges of both are kept', async () => {
  const granting = (what: string) => `alter default privileges grant ${what} on tables to r`
  const { ask } = await race(granting('select'), granting('insert'))
  expect(await ask(`create table n (); select relacl from pg_class where relname = 'n'`)).toContain('r=ar/')
})

test.each(['alter table t owner to r', 'grant select (i) on t to r', 'create policy n on t to r'])(
  'nothing is left to a role that is gone: %s',
  async (statement) => {
    expect((await race(statement, 'drop role r')).answer).toContain('2BP01')
    expect((await race('drop role r', statement)).answer).toContain('42704')
  },
)
