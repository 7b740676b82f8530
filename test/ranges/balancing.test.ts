/** A distributed cluster that balances itself, as real processes: one story, from three nodes to four and back. */
import { execFile } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, describe, expect, test } from 'vitest'
import { ask, following, LIMIT_MS, nodeStarter, until, untilAnswer } from '../support/cluster.ts'
import { freePort, startAlopex, type TestServer } from '../support/server.ts'

const folder = mkdtempSync(join(tmpdir(), 'alopex-balancing-'))
const nodes = new Map<string, TestServer>()
const metricsPorts = new Map<string, number>()
const node = (name: string): TestServer => nodes.get(name)!

async function start(name: string, region: string): Promise<void> {
  const mode = nodes.size === 0 ? ['--mode', 'cluster'] : ['--mode', 'replica', ...following(node('a'))]
  metricsPorts.set(name, await freePort())
  const own = ['--name', name, '--region', region, '--threads', '1', '--metrics-port', `${metricsPorts.get(name)}`]
  nodes.set(name, await startAlopex({ folder: join(folder, name), args: [...mode, ...own] }))
}

const run = (program: string, { port }: TestServer, ...args: string[]): Promise<{ code: number; text: string }> =>
  new Promise((resolve) => {
    const file = new URL(`../../cluster-cli/bin/${program}.js`, import.meta.url).pathname
    execFile(process.execPath, [file, ...args, '-h', '127.0.0.1', '-p', `${port}`], (error, out, err) =>
      resolve({ code: error === null ? 0 : Number(error.code), text: out + err }),
    )
  })

/** Through a node that lives to the end. */
const sql = (text: string): Promise<unknown[]> => ask(node('c'), text)
const untilTrue = (text: string): Promise<void> => untilAnswer(node('c'), `select ${text}`, [[true]])
const AT_REST = '(select balanced and under_replicated = 0 from alopex_sharding)'
const SUM = 'select count(*)::int, sum(length(note))::int from days'

beforeAll(async () => {
  for (const name of ['a', 'b', 'c']) await start(name, name === 'c' ? 'us' : 'eu')
  await sql("alter system set alopex.range_size = '256kB'")
  await sql('create table days (day date primary key, note text)')
  await sql("insert into days select date '2000-01-01' + i, repeat(md5(i::text), 4) from generate_series(1, 8000) i")
}, LIMIT_MS)

afterAll(async () => {
  await Promise.all([...nodes.values()].map((server) => server.kill()))
  rmSync(folder, { recursive: true })
}, LIMIT_MS)

describe('a cluster', { timeout: LIMIT_MS }, () => {
  test('splits a large table at rows, spreads the leads, and says why', async () => {
    await untilTrue(`${AT_REST} and (select count(*) > 3 from alopex_ranges('days'))`)
    const atRows =
      "select bool_and(start_key::date in (select day from days)), sum(rows)::int from alopex_ranges('days')"
    expect(await sql(atRows)).toEqual([[true, 8000]])
    await untilTrue('min(leads) > 0 from alopex_nodes')
    expect(await sql("select relations, reason from alopex_jobs where kind = 'split' limit 1")).toEqual([
      ['days', expect.stringMatching(/^it has [\d.]+ .B, more than 256 kB$/)],
    ])
    const metrics = async (name: string) => (await fetch(`http://127.0.0.1:${metricsPorts.get(name)}/metrics`)).text()
    expect(await metrics('a')).toMatch(
      /^alopex_node_leads\{node="b"\} [1-9].*^alopex_jobs_done_total\{kind="split"\} [1-9]/ms,
    )
    expect(await metrics('b')).not.toMatch(/^alopex_ranges /m)
  })

  test('gives a new node its share, and a table the copies that it asks for', async () => {
    await sql('create table four (id int primary key) with (alopex.replicas = 4); insert into four values (1)')
    await sql("create table far (id int) with (alopex.replicas = 1, alopex.regions = 'us'); insert into far values (1)")
    await untilTrue(AT_REST)
    await sql("alter system set work_mem = '5MB'")
    await start('d', 'eu')
    expect(node('d').said).toContain('this node begins with range 1')
    expect(readFileSync(join(folder, 'd', 'alopex.auto.toml'), 'utf8')).toContain('5MB')
    await untilTrue(`${AT_REST} and (select count(*) = 4 and min(leads) > 0 from alopex_nodes)`)
    const members = (table: string) => sql(`select distinct members from alopex_ranges('${table}')`)
    expect([await members('four'), await members('far')]).toEqual([[[['a', 'b', 'c', 'd']]], [[['c']]]])
    const spread = "select bool_and(cardinality(members) = 3 and 'c' = any (members)) from alopex_ranges('days')"
    expect(await sql(spread)).toEqual([[true]])
    expect(await sql("select max(ranges) - min(ranges) < 2 from alopex_nodes where region = 'eu'")).toEqual([[true]])
    await expect(sql("select alopex_node_remove('c')")).rejects.toThrow(/without "c", range \d+ would have no copy/)
    await sql('drop table four, far')
  })

  test('does not take apart what a merge by hand brings together', async () => {
    await sql('create table gathered (id int primary key) with (alopex.replicas = 1)')
    await sql('insert into gathered select generate_series(1, 1300)')
    await sql("select alopex_split('gathered', i * 100) from generate_series(1, 12) i")
    await untilTrue(`${AT_REST} and (select count(distinct members) > 1 from alopex_ranges('gathered'))`)
    const MOVES =
      "select count(*)::int from alopex_jobs where kind = 'move' and relations = 'gathered' and state <> 'failed'"
    const [[before]] = (await sql(MOVES)) as [[number]]
    expect(await sql("select alopex_merge('gathered')")).toEqual([[true]])
    const [[after]] = (await sql(MOVES)) as [[number]]
    // The balancer may have had a turn before it, and one since.
    expect(after - before).toBeLessThanOrEqual(6)
    expect(
      await sql("select count(*)::int, (select count(*)::int from alopex_ranges('gathered')) from gathered"),
    ).toEqual([[1300, 1]])
    await sql('drop table gathered')
    await untilTrue(AT_REST)
  })

  test('keeps as many copies of other tables as a setting says', async () => {
    const copies = (count: number) => `(select bool_and(cardinality(members) = ${count}) from alopex_ranges('days'))`
    await sql('alter system set alopex.replication_factor = 4')
    await untilTrue(copies(4))
    await sql('alter system reset alopex.replication_factor')
    await untilTrue(`${AT_REST} and ${copies(3)}`)
  })

  test('gives what is made or written anew all its copies at once, beside a table that has one', async () => {
    const copies = (table: string) => `(select min(cardinality(members)) from alopex_ranges('${table}'))`
    await sql('create table orders (id int primary key, total int); insert into orders values (1, 1)')
    await sql('create table scratch (id int primary key) with (alopex.replicas = 1)')
    await untilTrue(`${AT_REST} and ${copies('scratch')} = 1`)
    await sql('alter system set alopex.balance = off')
    await sql('alter table orders alter total type bigint; create table later (id int primary key)')
    expect(await sql(`select ${copies('orders')}, ${copies('later')}`)).toEqual([[3, 3]])
    await sql('alter system set alopex.balance = on')
    await sql('drop table orders, scratch, later')
    await untilTrue(AT_REST)
  })

  test('gives a range that was moved by hand the copies that its table asks for later', async () => {
    const copies = (count: number) => `(select bool_and(cardinality(members) = ${count}) from alopex_ranges('lone'))`
    await sql('create table lone (id int primary key) with (alopex.replicas = 1); insert into lone values (1)')
    await untilTrue(`${AT_REST} and ${copies(1)}`)
    await sql("select alopex_move(range, 'b') from alopex_ranges('lone')")
    await sql('alter table lone set (alopex.replicas = 3)')
    await untilTrue(`${AT_REST} and ${copies(3)}`)
    expect(await sql('select * from lone')).toEqual([[1]])
    await sql('drop table lone')
    await untilTrue(AT_REST)
  })

  test('moves a range where a person wants it, and refuses what cannot be', async () => {
    const [[range]] = (await sql("select range from alopex_ranges('days') offset 1 limit 1")) as [[string]]
    expect(await run('alopex-cluster', node('b'), 'move', range, '--to', 'd,b,c')).toEqual({
      code: 0,
      text: `range ${range} is on b, c, d, and d leads it\n`,
    })
    await untilTrue(AT_REST)
    expect(await sql(`select alopex_move(${range}, 'd')`)).toEqual([[false]])
    for (const [call, code] of [
      ["1, 'b'", '0A000'],
      ["9999, 'b'", '42704'],
      [`${range}, 'nobody'`, '42704'],
      [`${range}, array['b', 'b']`, '22023'],
      [`${range}, array['b', null]`, '22004'],
    ])
      await expect(sql(`select alopex_move(${call})`)).rejects.toMatchObject({ code })
    await expect(sql("create role guest; set role guest; select alopex_drain('b')")).rejects.toMatchObject({
      code: '42501',
    })
  })

  test('drains its coordinator, and the next one goes on with the same settings', async () => {
    expect((await run('alopex-cluster', node('c'), 'drain', 'a')).text).toMatch(/a has handed over all its ranges\n$/)
    expect(await sql("select count(*)::int from alopex_ranges() where 'a' = any (members)")).toEqual([[0]])
    expect(await sql('show alopex.range_size')).toEqual([['256kB']])
    expect((await run('alopex-cluster', node('c'), 'drain', 'a', '--undo')).text).toBe('a takes ranges again\n')
    await untilTrue(`${AT_REST} and (select ranges > 1 from alopex_nodes where name = 'a')`)
  })

  test('replaces the copies of a dead node, also with sharding off', async () => {
    expect((await run('alopex-cli', node('c'), 'sharding', 'disable')).text).toContain('sharding is off')
    await node('d').kill()
    await until(async () => (await run('alopex-cluster', node('c'), 'status')).code === 2)
    await sql("alter system set alopex.dead_timeout = '3s'")
    await untilTrue(`${AT_REST} and (select ranges = 1 and not votes from alopex_nodes where name = 'd')`)
    await sql('alter system reset alopex.dead_timeout')
    expect(await sql("select distinct reason from alopex_jobs where kind = 'repair'")).toEqual([['d is dead']])
    expect(await sql(SUM)).toEqual([[8000, 1_024_000]])
    await sql("select alopex_node_remove('d')")
  })

  test('merges what has become small, but for a cut made by hand', async () => {
    await sql('create table kept (id int primary key)')
    await sql("select alopex_split('kept', 5)")
    for (const setting of ["range_size = '1GB'", 'balance_delay = 0']) await sql(`alter system set alopex.${setting}`)
    expect((await run('alopex-cli', node('c'), 'sharding', 'enable')).text).toContain('sharding is on')
    // The range that was moved by hand stays too.
    await untilTrue(`${AT_REST} and (select count(*) = 3 from alopex_ranges('days'))`)
    expect(await sql("select start_key from alopex_ranges('kept')")).toEqual([[null], ['5']])
    expect(await sql(SUM)).toEqual([[8000, 1_024_000]])
  })

  test('gives each hash partition a range of its own', async () => {
    await sql('create table hashed (id int primary key) partition by hash (id)')
    for (const n of [0, 1, 2])
      await sql(`create table hashed_${n} partition of hashed for values with (modulus 3, remainder ${n})`)
    await untilTrue("count(distinct range) = 3 from generate_series(1, 30) id, alopex_route('hashed', id)")
  })

  test('lets a move wait for a split of its range', async () => {
    // A range that is merged gets another number.
    await sql("alter system set alopex.balance_delay = '1h'")
    await sql('create table grown (id int primary key, note text)')
    await sql("select alopex_split('grown', 0)")
    await sql('insert into grown select i, repeat(md5(i::text), 4) from generate_series(1, 8000) i')
    await sql("alter system set alopex.range_size = '256kB'")
    const move = "select alopex_move(range, 'c'), pg_sleep(0.02) from alopex_route('grown', 0)"
    while (`${await sql("select count(*) < 4 from alopex_ranges('grown')")}` === 'true') await sql(move)
    await sql(move)
    expect(await sql("select leader from alopex_route('grown', 0)")).toEqual([['c']])
  })
})

test('a server on its own is told how to become a cluster', { timeout: LIMIT_MS }, async () => {
  const alone = await nodeStarter()('alone')
  expect(await run('alopex-cli', alone, 'sharding', 'enable')).toEqual({
    code: 1,
    text: expect.stringContaining(`alopex-cluster init --from 127.0.0.1:${alone.port}`),
  })
  await expect(ask(alone, "select alopex_drain('alone')")).rejects.toMatchObject({ code: '55000' })
  expect(await ask(alone, 'select from alopex_jobs union all select from alopex_sharding')).toEqual([])
})
