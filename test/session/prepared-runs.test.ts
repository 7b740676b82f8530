/** pg_prepared_statements counts the runs of each name, as the sum of PostgreSQL's two columns does. */
import { expect, onTestFinished, test } from 'vitest'
import { collect } from './collect.ts'
import { openEmbedded } from './embedded.ts'

test('by Bind, EXECUTE and EXPLAIN, and not by planning', async () => {
  const database = await openEmbedded()
  onTestFinished(() => database.close())
  const session = await database.session('counting')
  for (const name of ['bound', 'idle']) await session.parse(name, 'select 1', [])
  for (let run = 0; run < 2; run++) {
    await session.bind('', 'bound', [], [], [])
    await session.execute('', 0, collect())
    await session.sync(collect())
  }
  await session.query('prepare p(int) as select $1; execute p(1); execute p(2); explain execute p(3)', collect())
  const sink = collect()
  await session.query('select generic_plans + custom_plans from pg_prepared_statements order by name', sink)
  expect(sink.rows).toEqual([[2], [0], [3]])
})
