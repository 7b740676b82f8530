/** Rows that a function puts together obey their domains. */
import { expect, onTestFinished, test } from 'vitest'
import { openEmbedded } from '../session/embedded.ts'

test('the columns of a function in SQL', async () => {
  const { ask, close } = await openEmbedded()
  onTestFinished(close)
  await ask(`create table t (a int, b int); create domain d t check ((value).a > 0)`)
  for (const body of [
    'select $1, 2',
    'insert into t values ($1, 2) returning *',
    'with i as (insert into t values ($1, 2) returning *) table i',
  ]) {
    await ask(`create or replace function f(int) returns d language sql as '${body}'`)
    expect(await ask('select f(1)')).toContain('(1,2)')
    expect(await ask('select b from f(1)')).toBe('2\nSELECT 1')
    expect(await ask('select f(-1)')).toContain('23514')
  }
})
