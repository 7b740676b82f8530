/** A link that has gone silent is ended; one whose server merely takes long is not. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { connectTo } from '../../server/connect.ts'
import { watchForSilence } from '../../server/transfer/changes/silence.ts'
import { ask, following } from '../support/cluster.ts'
import { postgresBin, startAlopex, startCluster, startPostgres, type TestServer } from '../support/server.ts'

const STARTS: Record<string, () => Promise<TestServer[]>> = {
  'a single server': async () => [await (postgresBin() === undefined ? startAlopex() : startPostgres())],
  'a replica': async () => {
    const primary = await startAlopex({ args: ['--mode', 'primary'] })
    return [primary, await startAlopex({ args: ['--mode', 'replica', ...following(primary)] })]
  },
  'a node of a distributed cluster': () => startCluster(2),
}

describe.each(Object.keys(STARTS))('to %s', (name) => {
  let servers: TestServer[]
  beforeAll(async () => {
    servers = await STARTS[name]!()
    await ask(servers.at(-1)!, 'create table t (n int)')
  })
  afterAll(() => Promise.all(servers.map((server) => server.dispose())))

  test.each(['closed', 'open'])("with the server's end %s", async (end) => {
    const { host, port } = servers.at(-1)!
    const sockets: Socket[] = []
    const proxy = createServer((near) => {
      const far = connect({ host, port })
      sockets.push(near, far)
      near.pipe(far).pipe(near)
    }).listen(0, host)
    await once(proxy, 'listening')
    onTestFinished(() => {
      for (const socket of sockets) socket.destroy()
      proxy.close()
    })
    const config = { host, port, user: 'postgres', database: 'postgres' }
    const client = await connectTo({ ...config, port: (proxy.address() as AddressInfo).port })
    await client.query('insert into t values (0)')
    await watchForSilence(client, () => connectTo(config), 700)
    expect((await client.query('insert into t select 1 from pg_sleep(3.5)')).rowCount).toBe(1)
    for (const socket of sockets) socket.unpipe()
    if (end === 'closed') sockets[1]!.destroy()
    await expect(client.query('select 1')).rejects.toMatchObject({ code: 'ETIMEDOUT' })
  })
})
