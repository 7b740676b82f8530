/** Unlike PostgreSQL's, CREATE TABLE AS takes the names of system columns, so stores have such tables. */
import { expect, onTestFinished, test } from 'vitest'
import { openEmbedded } from '../session/embedded.ts'

test("a table's own column hides the system column of its name", async () => {
  const { ask, close } = await openEmbedded()
  onTestFinished(close)
  await ask('create table extent as select 1.5 as xmin')
  expect(await ask('update extent set xmin = xmin + 1 returning xmin')).toBe('2.5\nUPDATE 1')
  expect(await ask('update extent set xmax = 1')).toContain('0A000')
})
