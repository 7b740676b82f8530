/** Links between nodes that are slow, or that a proxy drops without closing them. */
import { describe, expect, onTestFinished, test } from 'vitest'
import { LIMIT_MS, until } from '../support/cluster.ts'
import type { Proxies } from './network.ts'
import { type Node, Nodes } from './nodes.ts'

async function start(isDistributed: boolean) {
  const nodes = await Nodes.start(5000, undefined, isDistributed)
  onTestFinished(() => nodes.dispose(), LIMIT_MS)
  const connect = async (node: Node) => {
    const client = await nodes.connect(node)
    return async (text: string) => (await client.query({ text, query_timeout: LIMIT_MS } as { text: string })).rows
  }
  const [first, second] = nodes.all as [Node, Node]
  const ask = await connect(first)
  await ask("create table t (id int primary key, note text); insert into t values (1, 'old')")
  return { nodes, network: nodes.network as Proxies, connect, ask, second }
}

describe.each([
  ['replicas', false],
  ['ranges', true],
])('with %s', { timeout: LIMIT_MS }, (_, isDistributed) => {
  test('a value that travels longer than an election takes is committed without one', { tags: 'slow' }, async () => {
    const { network, ask } = await start(isDistributed)
    const before = await ask('select term from alopex_replication')
    network.bytesPerSecond = 64_000
    await ask("insert into t select 2, string_agg(md5(i::text), '') from generate_series(1, 25000) i")
    network.bytesPerSecond = undefined
    expect(await ask('select length(note) from t where id = 2')).toEqual([{ length: 800_000 }])
    expect(await ask('select term from alopex_replication')).toEqual(before)
  })

  test('a transaction whose way to the primary is dropped in silence ends on both nodes', {
    tags: 'slow',
  }, async () => {
    const { nodes, network, connect, ask, second } = await start(isDistributed)
    const passed = await connect(second)
    await until(async () => (await passed('table t')).length === 1)
    await passed("begin; update t set note = 'never committed'")
    network.forget(nodes.all.map(({ server }) => server.port))
    await expect(passed('commit')).rejects.toMatchObject({ code: '08007' })
    expect(await ask('select note from t for update')).toEqual([{ note: 'old' }])
    expect(await nodes.ask(second, 'delete from t returning id')).toEqual([{ id: 1 }])
  })
})

test('a query whose way to a replica is dropped in silence can be asked again', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const { nodes, network, ask } = await start(false)
  await ask("set alopex.read_from = 'replica'")
  await until(async () => (await ask('select pg_is_in_recovery() as is_replica from t'))[0].is_replica)
  network.forget(nodes.all.map(({ server }) => server.port))
  await expect(ask('select note from t')).rejects.toMatchObject({ code: '40001' })
  expect(await ask('select note from t')).toEqual([{ note: 'old' }])
})

test('a range whose leader is cut off from the coordinator alone is led by the third node', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const { nodes, network, ask } = await start(true)
  await until(async () => (await ask("select alopex_move(range, 'b') from alopex_ranges('t')")).length > 0)
  network.cut((from, to) => from !== 'c' && to !== 'c')
  await until(async () => (await nodes.ask(nodes.all[2]!, "update t set note = 'new' returning id")).length === 1)
  expect(await ask('select note from t')).toEqual([{ note: 'new' }])
})

test('a replica is not promoted by force past a witness that it reaches', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const nodes = await Nodes.start(5000, undefined, false, 'witness')
  onTestFinished(() => nodes.dispose(), LIMIT_MS)
  nodes.network.cut((from, to) => from !== 'c' && to !== 'c')
  const promote = () =>
    nodes.ask(nodes.all[1]!, 'select alopex_promote(true)').then(
      () => 'promoted',
      ({ message }) => message,
    )
  let answer = ''
  await until(async () => !(answer = await promote()).endsWith('is there'))
  expect(answer).toContain('elect a primary by themselves')
})

test('a primary whose entries are stuck is replaced, though its heartbeats get through', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const { nodes, network, ask, second } = await start(false)
  network.choked = 'a'
  await expect(ask("insert into t values (2, repeat('x', 100000))")).rejects.toThrow()
  await until(async () => (await nodes.ask(second, "update t set note = 'new' returning id")).length === 1)
  expect((await nodes.primary())?.name).not.toBe('a')
})
