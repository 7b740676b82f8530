/** What travels when a cell divides, seen by a proxy in front of the newcomer that can hold a request up. */
import { once } from 'node:events'
import { existsSync } from 'node:fs'
import { createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { join } from 'node:path'
import { json } from 'node:stream/consumers'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test } from 'vitest'
import type { ClusterNode } from '../../server/http/cluster.ts'
import { LIMIT_MS, nodeStarter } from '../support/cluster.ts'
import { type Answer, basic, http, sql } from '../support/doors.ts'
import type { TestServer } from '../support/server.ts'

type Body = Answer['json']

const ingest = (at: TestServer, body: object, headers = {}) => http(at, 'POST /v1/mesh/ingest', body, headers)
const divide = (at: TestServer, endpoint: string) => http(at, 'POST /v1/cluster/divide', { endpoint })
const names = async (at: TestServer) =>
  (await http(at, 'GET /v1/cluster/nodes')).json.nodes.map((node: ClusterNode) => node.agent_id)
const tipOf = async (at: TestServer) => (await http(at, 'GET /v1/cluster/status')).json.tip
/** So many megabytes that nothing compresses. */
const noise = (megabytes: number) =>
  `insert into t (noise) select gen_random_bytes(1024) from generate_series(1, ${megabytes * 1024})`
const TABLE = 'create extension pgcrypto; create table t (id serial primary key, noise bytea)'
const SUM = 'select count(*)::int, sum(hashtext(md5(noise))) from t'

async function proxyTo(newcomer: TestServer, before: (body: Body) => Promise<unknown>): Promise<string> {
  const proxy = createServer(async (request, response) => {
    try {
      const body = (await json(request)) as Body
      await before(body)
      const { status, text } = await http(newcomer, `POST ${request.url}`, body)
      response.writeHead(status).end(text)
    } catch (error) {
      response.writeHead(500).end(JSON.stringify({ error: { code: 'XX000', message: String(error) } }))
    }
  }).listen(0, '127.0.0.1')
  onTestFinished(() => void proxy.close())
  await once(proxy, 'listening')
  return `http://127.0.0.1:${(proxy.address() as AddressInfo).port}`
}

test('blocks are pushed in order, once, and before the node is listed', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const [a, b] = await Promise.all([start('a'), start('b')])
  await sql(a, `${TABLE}; ${noise(13)}`)
  await sql(b, 'create role app login')
  const files = [{ name: 'CURRENT', bytes: 1 }]
  expect((await ingest(b, { files }, basic('app'))).status).toBe(403)
  expect((await ingest(b, { files }, { via: '1.1 elsewhere' })).status).toBe(401)
  expect((await ingest(a, { files })).status).toBe(409)
  for (const name of ['../x', '.', 'node.json', 'incoming.tmp', 'unfinished-copy'])
    expect([name, (await ingest(b, { files: [{ name, bytes: 1 }] })).status]).toEqual([name, 400])
  expect(existsSync(join(b.folder, 'incoming.tmp'))).toBe(false)

  // The newcomer dies with two whole blocks.
  let large = 0
  const dying = await proxyTo(b, async ({ data = '' }) => data.length > 5e6 && ++large === 3 && (await b.kill()))
  expect((await divide(a, dying)).status).toBe(503)
  expect(await names(a)).toEqual(['a'])
  await b.start()

  const blocks: Body[] = []
  const endpoint = await proxyTo(b, async (body) => {
    expect(await names(a)).toEqual(['a'])
    // What is written meanwhile comes by the log.
    await sql(a, 'insert into t default values')
    if (body.block === undefined) return
    blocks.push(body)
    if (body.data === undefined) return
    const refusal = async (change: object) => (await ingest(b, { ...body, ...change })).json.error.message
    expect(await refusal({ block: body.block + 1 })).toMatch(/out of order/)
    expect(await refusal({ sum: '0' })).toMatch(/damaged/)
    expect(await refusal({ transfer: 'other' })).toMatch(/is over/)
    const early = { transfer: body.transfer, primary: `127.0.0.1:${a.port}`, token: 'x' }
    expect((await ingest(b, early)).json.error.message).toMatch(/missing/)
    // So each comes twice.
    expect((await ingest(b, body)).status).toBe(200)
  })
  const { json: divided } = await divide(a, endpoint)
  const sent = blocks.filter(({ data }) => data !== undefined)
  expect(divided).toEqual({ replica_agent_id: 'b', blocks_pushed: sent.length, endpoint })
  expect(blocks.map(({ block }) => block)).toEqual([...blocks.keys()])
  expect(blocks.length - sent.length).toBeGreaterThanOrEqual(2)
  expect(await sql(b, SUM)).toEqual(await sql(a, SUM))
  expect(await names(a)).toEqual(['a', 'b'])
  expect(existsSync(join(b.folder, 'incoming.tmp'))).toBe(false)

  const tips = new Set<string>()
  for (const at of [a, b, a, b]) {
    await http(at, 'PUT /kv?key=k', 'v')
    // The store's own commits may come between two questions.
    await expect.poll(async () => new Set([await tipOf(b), await tipOf(a)]).size).toBe(1)
    tips.add(await tipOf(b))
  }
  expect([...tips]).toEqual(Array(4).fill(expect.stringMatching(/^[0-9a-f]{64}$/)))
  await b.kill()
  await b.start()
  expect(await sql(b, SUM)).toEqual(await sql(a, SUM))
  await a.kill()
  await expect.poll(() => tipOf(b)).toBeNull()
})

test('a whole store is taken only from a cluster that lets the node in', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const [a, b] = await Promise.all([start('a'), start('b')])
  await sql(a, TABLE)
  const forging = await proxyTo(
    b,
    async (body) => body.token && Object.assign(body, { token: `00000000.${'x'.repeat(32)}` }),
  )
  expect((await divide(a, forging)).json.error.message).toMatch(/does not let this node in/)
  expect(await sql(b, `select to_regclass('t'), pg_is_in_recovery()`)).toEqual([[null, false]])
  expect(existsSync(join(b.folder, 'incoming.tmp'))).toBe(false)

  // Somebody begins to use it.
  const used = await proxyTo(b, async ({ block }) => block === 1 && (await sql(b, 'create table mine ()')))
  expect((await divide(a, used)).json.error.message).toMatch(/has data/)
  expect(existsSync(join(b.folder, 'incoming.tmp'))).toBe(false)
  await sql(b, 'drop table mine')

  // More is written than the log keeps.
  const late = await proxyTo(b, async ({ token }) => {
    for (let times = 0; token !== undefined && times < 5; times++) await sql(a, noise(15))
  })
  expect((await divide(a, late)).json).toMatchObject({ replica_agent_id: 'b' })
  expect(await sql(b, SUM)).toEqual(await sql(a, SUM))
})

test('a newcomer outlives a port that is taken, and a primary that is silent', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const squatter = createServer().listen(0, '127.0.0.1')
  onTestFinished(() => void squatter.close())
  await once(squatter, 'listening')
  const { port } = squatter.address() as AddressInfo
  const [a, b] = await Promise.all([
    start('a'),
    start('b', '--cluster-port', `${port}`, '-c', 'alopex.cluster_timeout=1s'),
  ])
  await sql(a, TABLE)
  const endpoint = await proxyTo(b, async () => {})
  expect((await divide(a, endpoint)).json.error.message).toMatch(/could not listen for other nodes/)
  expect(await names(a)).toEqual(['a'])
  await once(squatter.close(), 'close')

  // It opens that port when it has joined, just before it asks how far the log goes.
  const isListening = async (): Promise<boolean> => {
    const socket = connect(port, '127.0.0.1')
    return once(socket, 'connect')
      .then(
        () => true,
        () => false,
      )
      .finally(() => socket.destroy())
  }
  const divided = divide(a, endpoint)
  await expect.poll(isListening, { interval: 1, timeout: LIMIT_MS }).toBe(true)
  process.kill(a.pid, 'SIGSTOP')
  await sleep(2500)
  process.kill(a.pid, 'SIGCONT')
  expect((await divided).json).toMatchObject({ replica_agent_id: 'b' })
  expect(await sql(b, SUM)).toEqual(await sql(a, SUM))
})
