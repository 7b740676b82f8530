/** A statement that is served while another one is being bound knows nothing of that one's rules. */
import { expect, onTestFinished, test } from 'vitest'
import { ask, connect } from '../support/cluster.ts'
import { startAlopex } from '../support/server.ts'

test('sessions that set off the same rule are no recursion', async () => {
  const server = await startAlopex()
  onTestFinished(() => server.dispose())
  await ask(server, 'create table t (n int); create table log (n int)')
  await ask(server, 'create rule r as on insert to t do instead insert into log values (new.n)')
  const codes = new Set<string>()
  const insert = async (name: string): Promise<void> => {
    const client = await connect(server)
    for (let i = 0; i < 40; i++)
      await client
        .query(`insert into t as ${name}${i} values ${'(1 + 1), '.repeat(200)} ($1)`, [i])
        .catch(({ code }) => codes.add(code))
    await client.end()
  }
  await Promise.all(['a', 'b', 'c', 'd'].map(insert))
  expect([...codes]).toEqual([])
})
