/** The doors of a distributed cluster whose ranges have holders and leaders of their own: with all nodes, and without one. */
import { expect, test } from 'vitest'
import type { ClusterNode } from '../../server/http/cluster.ts'
import { following, LIMIT_MS, nodeStarter, untilAnswer } from '../support/cluster.ts'
import { http, sql } from '../support/doors.ts'

test('routes, quorums and walks tell where the rows are', { timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const a = await start('a', '--mode', 'cluster', '-c', 'alopex.kv_shards=2', '-c', 'alopex.balance=off')
  const [b, c] = await Promise.all([
    start('b', '--mode', 'replica', ...following(a), '--region', 'eu'),
    start('c', '--mode', 'replica', ...following(a)),
  ])
  await untilAnswer(a, 'select count(*)::int from alopex_nodes where votes', [[3]])
  const get = async (path: string) => (await http(b, `GET ${path}`)).json
  const put = async (key: string, quorum: number) => {
    const { status, json } = await http(b, `PUT /kv?key=${key}&quorum=${quorum}`, `${quorum}`)
    return json.error?.code ?? status
  }
  const move = (table: string, key: string, nodes: string) =>
    sql(a, `select alopex_move((select range from alopex_route('${table}', ${key})), '{${nodes}}'::text[])`)

  expect(await put('k', 3)).toBe(200)
  const [near, far] = (await sql(a, `select keys[1] from alopex_spread('alopex.kv', 'key', '{k,l,m,n,o,p}')`).then(
    (rows) => rows.flat(),
  )) as [string, string]
  await move('alopex.kv', `'${near}'::text`, 'b,a')
  await move('alopex.kv', `'${far}'::text`, 'c,b')
  expect(await get(`/route?key=${near}`)).toMatchObject({ shard: 'b', nodes: ['a', 'b'] })
  expect(await get(`/route?key=${far}`)).toMatchObject({ shard: 'c', nodes: ['b', 'c'] })
  expect([await put(far, 2), await put(far, 3), (await get(`/kv?key=${far}`)).value]).toEqual([200, 'AX002', '2'])

  await sql(a, `select alopex_enable('graph')`)
  await sql(a, `insert into alopex.edges values ('a', 'm'), ('a', 'x'), ('m', 'n'), ('n', 'y'), ('x', 'z')`)
  await sql(a, `select alopex_split('alopex.edges', cut) from unnest('{a,m,w}'::text[]) cut`)
  await move('alopex.edges', `'a'::text, ''::text, ''::text`, 'a,b,c')
  await move('alopex.edges', `'m'::text, ''::text, ''::text`, 'c')
  await move('alopex.edges', `'x'::text, ''::text, ''::text`, 'b')
  const TRAVERSE = '/v1/graph/traverse?from=a&depth=3'
  const idsOf = ({ nodes }: { nodes: readonly { id: string }[] }): string =>
    nodes
      .map(({ id }) => id)
      .sort()
      .join('')
  const whole = await get(TRAVERSE)
  expect([idsOf(whole), whole.complete]).toEqual(['amnxyz', true])
  const asked = whole.asked.map(({ depth, holders }: { depth: number; holders: string[] }) => `${depth} ${holders}`)
  expect(asked.sort()).toEqual(['1 a,b,c', '2 b', '2 c', '3 b', '3 c'])
  const status = await get('/v1/cluster/status')
  expect(status).toMatchObject({ agent_id: 'b', partitioned: false, ranges: { without_leader: 0 } })
  expect(status.nodes.map(({ region, leads }: ClusterNode & { leads: number }) => [region, leads > 0])).toEqual([
    [null, true],
    ['eu', true],
    [null, true],
  ])

  // A wide level, among whose nodes lie others.
  await sql(
    a,
    `insert into alopex.edges select 'wide', 'x' || i from generate_series(1, 2200, 2) i
     union all select 'x' || i, 'zz' from generate_series(1, 2200) i`,
  )
  await c.kill()
  const wide = `select count(*)::int from alopex_graph_traverse('alopex.edges', 'wide', 2) where depth = 2`
  expect(await sql(a, wide)).toEqual([[1100]])
  await expect.poll(() => get('/v1/cluster/status')).toMatchObject({ partitioned: true, ranges: { without_leader: 2 } })
  const gapped = await get(TRAVERSE)
  expect([idsOf(gapped), gapped.complete]).toEqual(['amxz', false])
  expect(gapped.missing).toMatchObject([{ depth: 2, holders: ['c'], nodes: ['m'], error: expect.any(String) }])
  expect((await http(b, `GET ${TRAVERSE}&require_complete=true`)).status).toBe(503)
  await expect(sql(a, `select * from alopex_graph_traverse('alopex.edges', 'a', 3)`)).rejects.toMatchObject({
    code: '57P03',
  })
  expect(await get('/v1/graph/traverse?from=x&depth=3&require_complete=true')).toMatchObject({ complete: true })
  expect(await get(`/route?key=${far}`)).toMatchObject({ shard: null, nodes: ['b', 'c'] })
  expect([await put(near, 2), await put(far, 2)]).toEqual([200, 'AX002'])
  expect((await http(b, 'DELETE /v1/cluster/nodes/c')).status).toBe(409)

  await c.start()
  await expect.poll(() => get(TRAVERSE)).toEqual(whole)
})
