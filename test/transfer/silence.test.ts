/** A link that has gone silent is ended; one whose server merely takes long is not. */
import { once } from 'node:events'
import { type AddressInfo, connect, createServer, type Socket } from 'node:net'
import { afterAll, beforeAll, describe, expect, onTestFinished, test } from 'vitest'
import { connectTo } from '../../server/connect.ts'
import { watchForSilence } from '../../server/transfer/changes/silence.ts'
import { copyIn } from '../../server/transfer/copy-streams.ts'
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

const SLOW_MS = 3500

async function* slowLines() {
  yield Buffer.from('1\n')
  await new Promise((resolve) => setTimeout(resolve, SLOW_MS))
  yield Buffer.from('2\n')
}

describe.each(Object.keys(STARTS))('to %s', (name) => {
  let servers: TestServer[]
  beforeAll(async () => {
    servers = await STARTS[name]!()
    await ask(servers.at(-1)!, 'create table t (n int)')
  })
  afterAll(() => Promise.all(servers.map((server) => server.dispose())))

  test.each(['closed', 'open'])("with the server's end %s", { tags: 'slow' }, async (end) => {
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
    await watchForSilence(client, () => connectTo(config), { lookMs: 700 })
    if (end === 'closed') expect((await client.query('insert into t select 1 from pg_sleep(3.5)')).rowCount).toBe(1)
    else {
      expect(await copyIn(client, 'copy t from stdin', slowLines())).toBe(2)
      sockets[0]!.pause()
      setTimeout(() => sockets[0]!.resume(), SLOW_MS)
      expect((await client.query(`select length('${'x'.repeat(100_000)}')`)).rows).toEqual([{ length: 100_000 }])
    }
    for (const socket of sockets) socket.unpipe()
    if (end === 'closed') sockets[1]!.destroy()
    await expect(client.query('select 1')).rejects.toMatchObject({ code: 'ETIMEDOUT' })
  })
})

test('a frozen server is given up only where another may take its place', async () => {
  const server = await startAlopex()
  onTestFinished(() => server.kill().then(() => server.dispose()))
  const config = { host: server.host, port: server.port, user: 'postgres', database: 'postgres' }
  const watched = async (mustAnswer: boolean) => {
    const client = await connectTo(config)
    await watchForSilence(client, () => connectTo({ ...config, connectionTimeoutMillis: 200 }), {
      lookMs: mustAnswer ? 700 : 300,
      mustAnswer,
    })
    return client
  }
  const [patient, impatient] = [await watched(false), await watched(true)]
  process.kill(server.pid, 'SIGSTOP')
  const waiting = patient.query('select')
  await expect(impatient.query('select')).rejects.toMatchObject({ code: 'ETIMEDOUT' })
  process.kill(server.pid, 'SIGCONT')
  expect((await waiting).rowCount).toBe(1)
})
