/** Rules where PostgreSQL has no answer to record: statements that are served while another is being bound, and upserts. */

import { expect, onTestFinished, test } from 'vitest'
import { ask, connect } from '../support/cluster.ts'
import { startAlopex } from '../support/server.ts'
import { openEmbedded } from './embedded.ts'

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

test('an upsert warns once of a rule that it passes over', async () => {
  const database = await openEmbedded()
  onTestFinished(() => database.close())
  await database.ask('create table t (n int primary key); create rule audit as on update to t do also notify changed')
  const upsert = 'insert into t values (1), (2) on conflict (n) do update set n = t.n'
  expect(await database.ask(upsert)).toBe('INSERT 0 2')
  expect(await database.ask(upsert)).toBe(
    'WARNING: ON CONFLICT DO UPDATE does not apply rule "audit" of "t"\nINSERT 0 2',
  )
})
