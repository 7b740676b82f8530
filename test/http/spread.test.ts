/** The doors of a distributed cluster whose ranges have holders and leaders of their own: with all nodes, and without one. */
import { expect, test } from 'vitest'
import type { ClusterNode } from '../../server/http/cluster.ts'
import { following, LIMIT_MS, nodeStarter, untilAnswer } from '../support/cluster.ts'
import { http, sql } from '../support/doors.ts'
import type { TestServer } from '../support/server.ts'

const walkOf = (table: string, direction: string): string =>
  `select source, target, depth from alopex_graph_traverse('${table}', '0', 3, '${direction}') order by 1, 2, 3`

const trips = async (a: TestServer): Promise<number> =>
  Number(/^alopex_remote_reads_total (\d+)/m.exec((await http(a, 'GET /metrics')).text)![1])

/** Tables of which the coordinator has no row give what they gave while it had all, for a few round trips. */
async function walkWideLevels(a: TestServer): Promise<void> {
  const tables = ['wide_plain', 'wide_cut', 'wide_hashed']
  await sql(
    a,
    `create table wide_plain (source int, target int, primary key (source, target)); create index on wide_plain (target);
     create table wide_cut (like wide_plain including all);
     create table wide_hashed (like wide_plain including all) partition by hash (source);
     create table wide_0 partition of wide_hashed for values with (modulus 2, remainder 0);
     create table wide_1 partition of wide_hashed for values with (modulus 2, remainder 1);
     insert into wide_plain select (i - 1) / 20 * 7919 % 10007, i * 7919 % 10007 from generate_series(1, 800) i;
     insert into wide_plain select -target, -source from wide_plain;
     insert into wide_cut table wide_plain; insert into wide_hashed table wide_plain;
     create role walker; grant select on ${tables} to walker`,
  )
  const directions = ['outbound', 'inbound', 'both']
  const hidden = (table: string): string => `begin; alter table ${table} enable row level security;
    create policy some_edges on ${table} using (target % 5 <> 0); set local role walker; ${walkOf(table, 'both')}`
  const written = (
    table: string,
  ): string => `begin isolation level serializable; delete from ${table} where target % 3 = 0;
    insert into ${table} select distinct target, target + 20000 from ${table}; ${walkOf(table, 'both')}`
  const walks = [...directions.map((direction) => (table: string) => walkOf(table, direction)), hidden, written]
  const expected = []
  for (const walk of walks) expected.push(await sql(a, walk('wide_plain')))
  expect(expected.slice(0, 3).map(({ length }) => length)).toEqual([801, 801, 1601])

  const cuts = [
    ['wide_plain', -20000, 'b'],
    ['wide_cut', -20000, 'b'],
    ['wide_cut', 5000, 'c'],
    ['wide_0', -20000, 'b'],
    ['wide_1', -20000, 'c'],
  ]
  for (const [table, key] of cuts) await sql(a, `select alopex_split('${table}', ${key})`)
  for (const [table, key, node] of cuts)
    await sql(a, `select alopex_move((select range from alopex_route('${table}', ${key}, 0)), '{${node}}'::text[])`)
  for (const table of tables)
    for (const [i, walk] of walks.entries()) {
      const before = await trips(a)
      expect(await sql(a, walk(table))).toEqual(expected[i])
      // The last level has 400 nodes in each direction.
      const made = (await trips(a)) - before
      expect(made).toBeGreaterThan(0)
      if (walk !== written) expect(made).toBeLessThan(50)
    }
}

/** The checks of many rows with scattered keys go together, and still find what is wrong. */
async function writeScatteredRows(a: TestServer): Promise<void> {
  const uuid = 'md5(i::text)::uuid'
  const rows = (from: number) => `from generate_series(${from}, ${from + 499}) i`
  await sql(
    a,
    `create table owners (id uuid primary key, mail text unique, n int);
     create table pets (id uuid primary key, owner uuid references owners on delete cascade deferrable) partition by hash (id);
     create table pets_0 partition of pets for values with (modulus 2, remainder 0);
     create table pets_1 partition of pets for values with (modulus 2, remainder 1);
     create table notes (id uuid primary key, owner uuid references owners on delete cascade); create index on notes (owner);
     insert into owners select ${uuid}, md5(i || 'm'), i from generate_series(1, 20000) i;
     insert into notes select md5(i || 'n')::uuid, ${uuid} from generate_series(1, 20000) i;
     insert into pets select ${uuid} from generate_series(1, 20000) i`,
  )
  // The tables that follow lie in that range too.
  const first = `'${'0'.repeat(32)}'::uuid`
  await sql(a, `select alopex_split('owners', ${first})`)
  await sql(a, `select alopex_move((select range from alopex_route('owners', ${first})), '{b}'::text[])`)
  for (const text of [
    `insert into owners select ${uuid}, md5(i || 'm'), i ${rows(30001)}`,
    `insert into owners select gen_random_uuid(), md5(i || 'm') ${rows(1)} on conflict (mail) do update set n = 0`,
    `delete from owners where n between 1001 and 1500`,
    `insert into pets select md5(i || 'p')::uuid, ${uuid} ${rows(2001)}`,
    `set constraints all deferred; insert into pets select md5(i || 'p')::uuid, ${uuid} ${rows(3001)}`,
    `select count(n) from (select ${uuid} as id ${rows(5001)} offset 0) wanted join owners using (id)`,
  ]) {
    const before = await trips(a)
    await sql(a, text)
    expect((await trips(a)) - before, text).toSatisfy((made: number) => made > 0 && made < 150)
  }
  await expect(sql(a, `insert into owners select ${uuid} ${rows(29502)}`)).rejects.toThrow('owners_pkey')
  await expect(sql(a, `insert into notes select ${uuid}, ${uuid} ${rows(502)}`)).rejects.toThrow('notes_owner_fkey')
  const counts = ['owners', 'owners where n = 0', 'notes', 'pets'].map((each) => `(select count(*)::int from ${each})`)
  expect(await sql(a, `select ${counts}`)).toEqual([[20000, 500, 19500, 21000]])
}

test('routes, quorums and walks tell where the rows are', { tags: 'slow', timeout: LIMIT_MS }, async () => {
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

  const set = (consistency: string) => http(b, 'POST /v1/cluster/consistency', { consistency })
  expect((await set('cp')).json).toEqual({ consistency: 'cp', previous: 'cp' })
  expect(await set('ap')).toMatchObject({
    status: 501,
    json: { error: { detail: expect.stringContaining('needs all rows') } },
  })

  expect(await put('k', 3)).toBe(200)
  const [near, far] = (await sql(a, `select keys[1] from alopex_spread('alopex.kv', 'key', '{k,l,m,n,o,p}')`).then(
    (rows) => rows.flat(),
  )) as [string, string]
  await move('alopex.kv', `'${near}'::text`, 'b,a')
  await move('alopex.kv', `'${far}'::text`, 'c,b')
  await expect.poll(() => get(`/route?key=${near}`)).toMatchObject({ shard: 'b', nodes: ['a', 'b'] })
  await expect.poll(() => get(`/route?key=${far}`)).toMatchObject({ shard: 'c', nodes: ['b', 'c'] })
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
  expect(status).toMatchObject({ agent_id: 'b', partitioned: false, quorum: 'majority', ranges: { without_leader: 0 } })
  expect(status.nodes.map(({ region, leads }: ClusterNode & { leads: number }) => [region, leads > 0])).toEqual([
    [null, true],
    ['eu', true],
    [null, true],
  ])

  await walkWideLevels(a)
  await writeScatteredRows(a)
  await c.kill()
  await expect.poll(() => get('/v1/cluster/status')).toMatchObject({ partitioned: true, ranges: { without_leader: 4 } })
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

  const wide = await get('/v1/graph/traverse?edges=wide_cut&from=0&depth=3')
  expect([wide.complete, wide.missing.length > 0]).toEqual([false, true])
  await expect(sql(a, walkOf('wide_hashed', 'inbound'))).rejects.toMatchObject({ code: '57P03' })

  await c.start()
  await expect.poll(() => get(TRAVERSE)).toEqual(whole)
})
