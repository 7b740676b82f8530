/** Numbers that the server gives out do not come again after a start. */
import { expect, onTestFinished, test } from 'vitest'
import { ask } from '../support/cluster.ts'
import { startAlopex } from '../support/server.ts'

test('rows without a key keep their places after the clock was set back', async () => {
  const env = { NODE_OPTIONS: '--import=data:text/javascript,Date.now=(now=>()=>now()+36e5)(Date.now)' }
  const server = await startAlopex({ env })
  onTestFinished(() => server.dispose())
  await ask(server, 'create table t (n int)')
  env.NODE_OPTIONS = ''
  for (const count of [900_000, 1000]) {
    await server.kill()
    await server.start()
    await ask(server, `insert into t select generate_series(1, ${count})`)
  }
  expect(await ask(server, 'select count(*)::int from t')).toEqual([[901_000]])
})
