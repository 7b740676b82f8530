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

test('numbers of transactions grow over starts between which nothing is written', async () => {
  const server = await startAlopex()
  onTestFinished(() => server.dispose())
  for (let starts = 0, last = 0; starts < 3; starts++) {
    await server.stop()
    await server.start()
    const [[id]] = (await ask(server, 'select txid_current()::int')) as [[number]]
    expect(id).toBeGreaterThan(last)
    last = id
  }
})
