/** The first program that people write: two nodes, one write, one tick. Its counters must not depend on how quickly the peer answers. */
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Client, ClientOptions, Peer } from '../../server/sync/sync.ts'
import { freePort } from '../support/server.ts'
import { failure, ok, temporaryFolder } from './nodes.ts'

async function node(id: string, folder: string, transportPort: number): Promise<Client> {
  const options = ClientOptions.persistent(id, join(folder, `data/${id}.wal`))
  const said = {
    autoFlush: true,
    enableTransport: true,
    transportHost: '127.0.0.1',
    transportPort,
    enableDiscovery: false,
  }
  const client = new Client(Object.assign(options, said))
  await ok(client.open())
  onTestFinished(() => ok(client.close()))
  await ok(client.startTransport())
  return client
}

test.each([true, false])('with a peer that is there: %s', async (isThere) => {
  const [folder, port] = [temporaryFolder(), await freePort()]
  const b = isThere ? await node('node-b', folder, port) : undefined
  const a = await node('node-a', folder, 0)
  const connecting = a.connect(new Peer('node-b', '127.0.0.1', port))
  if (isThere) await ok(connecting)
  else expect(await failure(connecting)).toBe('ECONNREFUSED: connection refused')
  await ok(a.put('message/1', 'hello from node-a'))
  const waiting = { outboxSize: 1, queuedCount: 1, failedCount: 0 }
  expect(await ok(a.syncStateInfo())).toMatchObject(waiting)
  expect(await ok(a.tick())).toEqual({ retriedCount: 0, prunedCount: 0, batchSize: 1 })
  expect(await ok(a.syncStateInfo())).toMatchObject(waiting)
  await ok(a.tick({ prune: true }))
  expect(await ok(a.get('message/1'))).toBe('hello from node-a')
  if (b !== undefined) await expect.poll(async () => (await b.get('message/1')).isOk()).toBe(true)
})
