/** Every door of a distributed cluster, whose nodes come by division: with all of them, without one, and without a majority. */
import { expect, onTestFinished, test } from 'vitest'
import type { ClusterNode } from '../../server/http/cluster.ts'
import { LIMIT_MS, nodeStarter, untilAnswer } from '../support/cluster.ts'
import { basic, http, sql, urlOf } from '../support/doors.ts'
import { grpcClient, rowsOf } from '../support/grpc.ts'
import type { TestServer } from '../support/server.ts'

const KEYS = Array.from({ length: 40 }, (_, number) => `user:${String(number).padStart(2, '0')}`)
const TRAVERSE = 'GET /v1/graph/traverse?from=a&depth=3'
const get = async (at: TestServer, path: string) => (await http(at, `GET ${path}`)).json

test('keys are hashed into ranges, and no answer is a part of the truth', { timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const [a, b, c] = await Promise.all([
    start('a', '--mode', 'cluster', '-c', 'alopex.kv_shards=4', '-c', 'alopex.balance=off'),
    start('b'),
    start('c'),
  ])
  await sql(a, `select alopex_enable('graph'); create role app login`)
  await sql(a, `insert into alopex.edges values ('a', 'm'), ('m', 'x'), ('x', 'a'), ('x', 'b')`)
  await sql(a, `select alopex_split('alopex.edges', 'm'), alopex_split('alopex.edges', 'x')`)
  const walked = (await http(a, TRAVERSE)).json
  expect(walked.nodes.map(({ id }: { id: string }) => id)).toEqual(['a', 'm', 'x', 'b'])
  expect((await http(a, 'POST /v1/cluster/divide', { endpoint: urlOf(b) })).json).toMatchObject({
    replica_agent_id: 'b',
  })
  expect((await http(b, 'POST /v1/cluster/divide', { endpoint: urlOf(c) })).json).toMatchObject({
    replica_agent_id: 'c',
  })
  await untilAnswer(a, 'select count(*)::int from alopex_nodes where votes', [[3]])

  expect(await get(c, '/route?key=k')).toEqual({ key: 'k', shard: null, range: null, nodes: [] })
  const puts = await Promise.all(KEYS.map((key, at) => http([a, b, c][at % 3]!, `PUT /kv?key=${key}`, key)))
  expect(puts.map(({ json }) => json)).toEqual(KEYS.map(() => ({ ok: true, ts: expect.any(Number) })))
  const lying = (await sql(
    a,
    'select key, (select range::int from alopex_ranges(kv.tableoid) where rows > 0) from alopex.kv order by 1',
  )) as [string, number][]
  expect(new Set(lying.map(([, range]) => range)).size).toBe(4)
  for (const [key, range] of lying)
    expect(await get(b, `/route?key=${key}`)).toEqual({ key, shard: 'a', range, nodes: ['a', 'b', 'c'] })
  expect((await http(b, 'GET /route?key=k', undefined, basic('app'))).json.range).toBeNull()
  await expect(sql(b, `select alopex_route('alopex.kv', 'k'::text)`, { user: 'app' })).rejects.toMatchObject({
    code: '42501',
  })
  const { items } = await get(c, '/kv/scan?prefix=user:&after=user:04&limit=10')
  expect(items.map(({ key }: { key: string }) => key)).toEqual(KEYS.slice(5, 15))
  const operations = KEYS.map((key) => ({ op: 'put', key, value: 0, ttl: 1000 }))
  const failing = [...operations, { op: 'delete', key: KEYS[0], if_ts: 1 }]
  expect((await http(c, 'POST /kv/batch', { operations: failing })).status).toBe(412)
  expect(await sql(b, `select from alopex.kv where value::text = '0'`)).toHaveLength(0)
  expect((await http(c, 'POST /kv/batch?quorum=3', { operations })).status).toBe(200)
  expect(await sql(b, `select from alopex.kv where value::text = '0'`)).toHaveLength(KEYS.length)
  expect((await http(b, `PUT /kv?key=${KEYS[1]}`, '', { 'if-none-match': '*' })).status).toBe(412)

  // A node that is stopped is not counted, though it still seems to be there.
  await sql(a, `alter system set alopex.sync_timeout = '300ms'`)
  await sql(a, 'select pg_reload_conf()')
  process.kill(c.pid, 'SIGSTOP')
  const unconfirmed = await http(a, 'PUT /kv?key=all&quorum=3', 'x').finally(() => process.kill(c.pid, 'SIGCONT'))
  expect(unconfirmed.json.error.code).toMatch(/^AX00[23]$/)
  await sql(a, 'alter system reset alopex.sync_timeout')
  await sql(a, 'select pg_reload_conf()')

  const db = grpcClient(c)
  onTestFinished(() => db.close())
  expect(await rowsOf(db, `select count(*)::text from alopex.kv where key like 'user:%'`)).toEqual([['40']])
  const steps = [{ target_agent_url: urlOf(c), payload: 1 }]
  expect((await http(b, 'POST /v1/saga', { steps })).json.state).toBe('committed')
  const tips = () => Promise.all([a, b, c].map(async (at) => (await get(at, '/v1/cluster/status')).tip))
  await expect.poll(async () => [...new Set(await tips())]).toEqual([expect.any(String)])

  await a.kill()
  await expect
    .poll(async () => (await http(c, TRAVERSE)).json)
    .toMatchObject({ nodes: walked.nodes, edges: walked.edges, complete: true })
  await expect.poll(async () => (await http(b, 'PUT /kv?key=later&quorum=2', 'x')).status).toBe(200)
  await expect.poll(async () => (await http(b, 'PUT /kv?key=later&quorum=3', 'x')).json.error?.code).toBe('AX002')
  const { shard } = await get(c, '/route?key=later')
  expect(['b', 'c']).toContain(shard)

  const [leader, last] = shard === 'b' ? [b, c] : [c, b]
  await leader.kill()
  const lines = [TRAVERSE, 'GET /kv?key=later', 'GET /kv/scan', 'GET /route?key=later', 'GET /v1/saga', 'GET /ready']
  const statuses = async () => (await Promise.all(lines.map((line) => http(last, line)))).map(({ status }) => status)
  await expect.poll(statuses).toEqual(lines.map(() => 503))
  const status = await get(last, '/v1/cluster/status')
  expect(status).toMatchObject({ partitioned: true, tip: null })
  expect(status.nodes.filter((node: ClusterNode) => node.reachable)).toHaveLength(1)
})
