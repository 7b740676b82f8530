/** DISCARD ALL as drivers send it. What it does to a session is in test/ddl/cases/discard.sql. */
import { expect, onTestFinished, test } from 'vitest'
import { openMemory, runScript } from '../ddl/run.ts'
import { collect } from './collect.ts'

test('the unnamed statement outlasts it', async () => {
  const server = await openMemory()
  onTestFinished(() => server.close())
  const session = await server.connect()
  await session.parse('named', 'select 1', [])
  await session.parse('', 'discard all', [])
  for (let round = 0; round < 2; round++) {
    await session.bind('', '', [], [], [])
    await session.execute('', 0, collect())
    await session.sync(collect())
  }
  expect(await runScript(session, 'execute named;\n')).toContain('26000')
})
