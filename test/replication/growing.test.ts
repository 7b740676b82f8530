/** From one server to a cluster and back while clients go on; large commits; copies for replicas that come late. */

import { readdirSync, statSync, truncateSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { readIdentity } from '../../server/cluster/members/identity.ts'
import { ask, connect, following, LIMIT_MS, nodeStarter, until, untilAnswer } from '../support/cluster.ts'

test(
  'a running server becomes a primary with its first replica, and is on its own again after the last',
  async () => {
    const start = nodeStarter()
    const first = await start('first')
    await ask(first, 'create table counted (n serial primary key); create table notes (note text)')
    const [writer, open] = [await connect(first), await connect(first)]
    await open.query("begin; insert into notes values ('begun alone')")
    let written = 0
    let isOver = false
    const writing = (async () => {
      for (; !isOver; written++) await writer.query('insert into counted default values')
    })()
    const goOn = (enough = written + 20) => Promise.race([writing, until(async () => written >= enough)])

    const second = await start('second', '--mode', 'replica', ...following(first))
    await open.query('commit')
    await untilAnswer(second, 'select note from notes', [['begun alone']])
    await open.query("set alopex.read_from = 'replica'")
    await until(async () => (await open.query('select pg_is_in_recovery() as is')).rows[0].is)
    await goOn()

    await ask(first, "select alopex_node_remove('second')")
    await expect.poll(() => ask(second, 'select').catch(String)).toContain('was removed')
    await second.kill()
    await goOn()
    const third = await start('third', '--mode', 'replica', ...following(first))
    await goOn()
    isOver = true
    await writing
    await untilAnswer(third, 'select count(*)::int from counted', [[written]])

    await ask(first, "select alopex_node_remove('third')")
    await first.kill()
    await first.start()
    expect(await ask(first, 'select from alopex_nodes')).toEqual([])
    await ask(first, 'insert into counted default values')
    const fourth = await start('fourth', '--mode', 'replica', ...following(first))
    expect(await ask(fourth, 'select count(*)::int from counted')).toEqual([[written + 1]])
  },
  LIMIT_MS,
)

const SUM = "select count(*)::int, md5(string_agg(md5(body), '' order by id)) from large"
/** 40 MB. */
const load = (from: number): string =>
  `insert into large select n, repeat(md5(n::text), 1250), array[n, 0] from generate_series(${from}, ${from + 999}) n`

test('large commits arrive whole, and a replica that missed too many of them takes a copy and follows again', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const first = await start('first', '--mode', 'primary', '--replication', 'async')
  const second = await start('second', '--mode', 'replica', ...following(first))
  await ask(
    first,
    `create table large (id int primary key, body text, at vector(2));
       create index on large using hnsw (at vector_l2_ops); ${load(1)}`,
  )
  await untilAnswer(second, SUM, await ask(first, SUM))
  const reader = await connect(second)
  await reader.query('set enable_seqscan = off; set alopex.max_staleness = 0')
  const nearest = async () => (await reader.query("select id from large order by at <-> '[1500,0]' limit 1")).rows
  expect(await nearest()).toEqual([{ id: 1000 }])
  await ask(first, `delete from large where id <= 10; ${load(1001)}`)
  expect(await nearest()).toEqual([{ id: 1500 }])

  await second.kill()
  await ask(first, load(2001))
  await ask(first, load(3001))
  await second.start()
  await untilAnswer(second, 'select count(*)::int from large', [[3990]])
  await ask(first, 'delete from large where id = 11')
  await untilAnswer(second, SUM, await ask(first, SUM))
})

test('a copy that was broken off keeps the pieces that are right, and mends the others', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const first = await start('first', '--mode', 'primary', '--replication', 'async')
  await ask(first, 'create table large (id int primary key, body text, at vector(2))')
  await ask(first, load(1))
  const second = await start('second', '--mode', 'replica', ...following(first))
  await second.kill()
  const files = readdirSync(second.folder).filter((name) => name.endsWith('.sst'))
  const [largest] = files.map((name) => join(second.folder, name)).sort((a, b) => statSync(b).size - statSync(a).size)
  truncateSync(largest!, statSync(largest!).size >> 1)
  writeFileSync(largest!, 'damaged', { flag: 'r+' })
  writeFileSync(join(second.folder, 'unfinished-copy'), '')
  await second.start()
  expect(await ask(second, SUM)).toEqual(await ask(first, SUM))
  // A former primary is started without anybody's address.
  await second.kill()
  writeFileSync(join(second.folder, 'unfinished-copy'), '')
  expect(await ask(await start('second', '--mode', 'primary'), SUM)).toEqual(await ask(first, SUM))
})

test('two voters that are removed at once are both gone', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const a = await start('a', '--mode', 'primary')
  for (const name of ['b', 'c']) await start(name, '--mode', 'replica', ...following(a))
  await untilAnswer(a, 'select count(*)::int from alopex_nodes where votes', [[3]])
  // With the highest number among the removed already, neither has to note its own first.
  await start('d', '--mode', 'read-replica', ...following(a))
  await ask(a, "select alopex_node_remove('d')")
  const clients = [await connect(a), await connect(a)]
  await Promise.all(['b', 'c'].map((name, i) => clients[i]!.query('select alopex_node_remove($1)', [name])))
  await expect.poll(() => readIdentity(a.folder)?.isAlone).toBe(true)
  await a.stop()
  await a.start()
  expect(await ask(a, 'create table t ()')).toEqual([])
})

test('of two nodes both have each commit, right after a switchover too', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const a = await start('a', '--mode', 'primary')
  const nodes = [a, await start('b', '--mode', 'replica', ...following(a))]
  const IN_FORCE = 'select policy from alopex_replication where not pg_is_in_recovery()'
  await untilAnswer(a, IN_FORCE, [['semi-sync']])
  for (let round = 0; round < 4; round++, nodes.reverse()) {
    let first: unknown[] = []
    while (first.length === 0) {
      // The session ends with its node's role.
      if ((await ask(nodes[0]!, IN_FORCE).catch(() => [])).length > 0)
        await ask(nodes[0]!, 'select alopex_switchover(null)').catch(String)
      first = await ask(nodes[1]!, IN_FORCE).catch(() => [])
    }
    expect(first).toEqual([['semi-sync']])
  }
})

test.each(['semi-sync', 'async'])(
  'of two nodes no silent one takes over: %s',
  { tags: 'slow', timeout: LIMIT_MS },
  async (policy) => {
    const start = nodeStarter()
    const a = await start('a', '--mode', 'primary', '--replication', policy)
    const b = await start('b', '--mode', 'replica', ...following(a))
    await untilAnswer(a, 'select policy from alopex_replication', [[policy]])
    await untilAnswer(a, "select lag_bytes = 0 from alopex_nodes where state = 'streaming'", [[true]])
    process.kill(b.pid, 'SIGSTOP')
    try {
      await expect(ask(a, "select alopex_switchover('b')")).rejects.toMatchObject({ code: '55000' })
      expect(await ask(a, 'create table t ()')).toEqual([])
    } finally {
      process.kill(b.pid, 'SIGCONT')
    }
  },
)
