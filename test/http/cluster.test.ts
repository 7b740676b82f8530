/** The doors of three nodes: writes at a replica, quorums, and a primary that dies. */
import { request } from 'node:http'
import { expect, onTestFinished, test } from 'vitest'
import type { ClusterNode } from '../../server/http/cluster.ts'
import { following, LIMIT_MS, nodeStarter, primaryOf, untilAnswer } from '../support/cluster.ts'
import { cli, http, sendAhead, sql, urlOf } from '../support/doors.ts'
import { grpcClient, rowsOf } from '../support/grpc.ts'
import type { TestServer } from '../support/server.ts'

const query = (server: TestServer, text: string, headers = {}) => http(server, 'POST /v1/query', { sql: text }, headers)

test('every node takes writes, before a failover and after it', { timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const first = await start('first')
  expect((await query(first, 'create table t (a serial, b text)')).status).toBe(200)
  const second = await start('second', '--mode', 'replica', ...following(first))
  const third = await start('third', '--mode', 'replica', ...following(first))
  await untilAnswer(first, 'select count(*)::int from alopex_nodes where votes', [[3]])

  for (let i = 1; i <= 5; i++) {
    expect((await query(second, 'insert into t default values returning a')).json.rows).toEqual([{ a: i }])
    expect((await query(second, 'select max(a), pg_is_in_recovery() as here from t')).json.rows).toEqual([
      { max: i, here: true },
    ])
    expect((await http(second, 'PUT /kv?key=a', String(i))).json).toMatchObject({ ok: true })
    expect((await http(second, 'GET /kv?key=a')).json.value).toBe(String(i))
  }
  for (let i = 0; i < 10; i++) {
    const answers = await sendAhead(second, [
      `PUT /kv?key=ahead${i} HTTP/1.1\r\nHost: localhost\r\nContent-Length: 1\r\n\r\nv`,
      `GET /kv?key=ahead${i} HTTP/1.1\r\nHost: localhost\r\nConnection: close\r\n\r\n`,
    ])
    expect(answers).toEqual([200, 200])
  }
  expect((await query(second, 'select lastval()')).json.error.code).toBe('55000')
  expect((await query(second, 'insert into t (a) values (1 / 0)')).json.error.code).toBe('22012')
  expect((await http(third, 'POST /v1/tables/t?select=b', { b: 'x' })).json.rows).toEqual([{ b: 'x' }])
  expect((await http(third, 'PUT /kv?key=all&quorum=3', 'x')).json).toMatchObject({ ok: true })
  expect((await http(third, 'GET /route?key=a')).json).toEqual({
    key: 'a',
    shard: 'first',
    range: 1,
    nodes: ['first', 'second', 'third'],
  })
  const db = grpcClient(third)
  onTestFinished(() => db.close())
  expect(await rowsOf(db, `insert into t (b) values ('y') returning b`)).toEqual([['y']])
  const steps = [{ target_agent_url: urlOf(third), payload: 1 }]
  expect((await http(second, 'POST /v1/saga', { steps })).json).toMatchObject({
    state: 'committed',
    coordinator_agent_id: 'second',
  })
  const authorization = `Bearer ${(await cli(second, 'token', 'create')).out.trim()}`
  await expect.poll(async () => (await query(third, 'select 1', { authorization })).status).toBe(200)

  const status = async (server: TestServer) => {
    const { nodes, tip: _, agent_id: _name, ...rest } = (await http(server, 'GET /v1/cluster/status')).json
    return [...(nodes ?? []).map((node: ClusterNode) => `${node.agent_id} ${node.reachable}`), rest]
  }
  for (const server of [first, third])
    await expect
      .poll(() => status(server))
      .toEqual([
        'first true',
        'second true',
        'third true',
        { partitioned: false, consistency: 'cp', quorum: 'majority' },
      ])
  await expect
    .poll(async () => (await http(second, 'GET /v1/cluster/nodes')).json.nodes[0])
    .toEqual({
      agent_id: 'first',
      address: `127.0.0.1:${first.port}`,
      endpoint: urlOf(first),
      role: 'primary',
      region: null,
      added_at_ms: expect.any(Number),
      last_sync_ms: expect.any(Number),
      reachable: true,
    })
  for (const [line, body, expected] of [
    ['DELETE /v1/cluster/nodes/first', undefined, 409],
    ['DELETE /v1/cluster/nodes/none', undefined, 404],
    ['POST /v1/cluster/consistency', { consistency: 'xp' }, 400],
    ['POST /v1/cluster/divide', { endpoint: urlOf(third) }, 409],
  ] as const)
    expect([line, (await http(second, line, body)).status]).toEqual([line, expected])

  // A client that leaves ends what the primary does for it.
  const sleeping = () => sql(first, `select from pg_stat_activity where wait_event = 'PgSleep'`)
  const sent = request(`${urlOf(second)}/v1/query`, { method: 'POST', headers: { 'content-type': 'application/json' } })
  sent.on('error', () => {}).end(JSON.stringify({ sql: 'insert into t (b) select pg_sleep(1000)::text' }))
  await expect.poll(sleeping).toHaveLength(1)
  sent.destroy()
  await expect.poll(sleeping).toHaveLength(0)

  // A saga that nobody has begun outlives its primary.
  const [[id]] = (await sql(first, `select alopex.saga_start('${JSON.stringify(steps)}')`)) as [[string]]
  await first.kill()
  await primaryOf([second, third])
  for (const server of [second, third]) {
    await expect.poll(async () => (await http(server, 'PUT /kv?key=a&quorum=2', 'later')).status).toBe(200)
    expect((await http(server, 'GET /kv?key=a', undefined, { authorization })).json.value).toBe('later')
    expect((await http(server, 'GET /ready')).status).toBe(200)
    await expect.poll(async () => (await http(server, `GET /v1/saga/${id}`)).json.completed_at_ms).toBeDefined()
  }
  expect(await rowsOf(db, `insert into t (b) values ('z') returning b`)).toEqual([['z']])
  await expect.poll(async () => (await http(second, 'PUT /kv?key=a&quorum=3', 'x')).json.error?.code).toBe('AX002')
  await expect
    .poll(() => status(third))
    .toEqual(['first false', 'second true', 'third true', { partitioned: true, consistency: 'cp', quorum: 'majority' }])
  expect((await http(third, 'DELETE /v1/cluster/nodes/first')).json).toEqual({ ok: true })
  await expect
    .poll(() => status(third))
    .toEqual(['second true', 'third true', { partitioned: false, consistency: 'cp', quorum: 'majority' }])
})
