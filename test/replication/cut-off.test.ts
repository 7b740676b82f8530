/** A statement may wait on a replica while the session that works for it on the primary is lost. It must not run in another one. */
import { connect as dial } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, test } from 'vitest'
import { cancelRequest } from '../../server/pgwire/startup-packet.ts'
import { ask, connect, following, LIMIT_MS, nodeStarter, untilAnswer } from '../support/cluster.ts'
import { cut, type Passage, startProxy } from '../support/proxy.ts'
import type { TestServer } from '../support/server.ts'

test.each([
  ['a role', 'begin; set role clerk; commit'],
  ['a block', 'begin; set local role clerk'],
])('behind a cancel request that is slow to arrive: %s', { tags: 'slow', timeout: LIMIT_MS }, async (_, before) => {
  const start = nodeStarter()
  let request: Passage | undefined
  // It arrives, but the replica does not hear that.
  const holdCancel = (text: string, passage: Passage): void => {
    if (!text.startsWith(cancelRequest(0, 0).toString('latin1', 0, 8))) return
    passage.near.allowHalfOpen = true
    passage.far.unpipe()
    request = passage
  }
  const proxy = await startProxy(() => primary.port, holdCancel)
  const primary: TestServer = await start('a', '--mode', 'primary', '--advertise', `127.0.0.1:${proxy.port}`)
  await ask(primary, 'create table t (who name default current_user); create role clerk; grant all on t to clerk')
  const [[token]] = (await ask(primary, 'select alopex_node_invite()')) as [[string]]
  const replica = await start(
    'b',
    '--mode',
    'replica',
    ...following(primary),
    '--advertise',
    '127.0.0.1',
    '--token',
    token,
  )
  const client = await connect(replica)
  const { processID, secretKey } = client as unknown as { processID: number; secretKey: number }
  await client.query(before)
  const sleeping = client.query('select pg_sleep(600)')
  await untilAnswer(primary, "select count(*)::int from pg_stat_activity where wait_event = 'PgSleep'", [[1]])
  dial(replica.port, replica.host).end(cancelRequest(processID, secretKey)).resume()
  await expect(sleeping).rejects.toMatchObject({ code: '57014' })
  const inserting = client.query('insert into t default values').catch(({ code }) => code)
  await sleep(300)
  for (const passage of proxy.passages) if (passage.near !== request!.near) cut(passage)
  await sleep(300)
  cut(request!)
  expect(await inserting).toBe('57P01')
  expect(await ask(primary, 'table t')).toEqual([])
})
