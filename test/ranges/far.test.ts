/** Five nodes that speak TLS, whose coordinator holds no rows: SQL, holders that fail, backups, and what is left after a lost majority. */
import { execFile, spawn } from 'node:child_process'
import { randomBytes } from 'node:crypto'
import { once } from 'node:events'
import { cpSync, existsSync, mkdirSync, mkdtempSync, rmSync, symlinkSync } from 'node:fs'
import type { Socket } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import pg from 'pg'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { tokenLogin } from '../../server/cluster/members/entrance.ts'
import { BUNDLE } from '../../server/pgwire/bundle.ts'
import { ask, connect, following, LIMIT_MS, until, untilAnswer } from '../support/cluster.ts'
import { startAlopex, type TestServer } from '../support/server.ts'
import { audit, BALANCED, openBank, Tellers } from './bank.ts'

const folder = mkdtempSync(join(tmpdir(), 'alopex-far-'))
const nodes: TestServer[] = []
const acknowledged: number[] = []
const SLOW = { timeout: LIMIT_MS }

const program = (name: string): string => new URL(`../../cluster-cli/bin/${name}.js`, import.meta.url).pathname
const run = (name: string, ...args: string[]): Promise<string> =>
  new Promise((resolve) => {
    execFile(process.execPath, [program(name), ...args], { cwd: folder }, (_, out, err) => resolve(out + err))
  })
const through = ({ port }: TestServer): string[] => ['-h', '127.0.0.1', '-p', `${port}`, '-U', 'postgres']

/** On a loaded machine a holder may be late. */
async function sql(text: string): Promise<unknown[]> {
  for (;;) {
    try {
      return await ask(nodes[0]!, text)
    } catch (error) {
      if (!['57P03', '40001'].includes((error as { code: string }).code)) throw error
    }
  }
}

async function opened(name: string, ...args: string[]): Promise<TestServer> {
  const server = await startAlopex({ folder: join(folder, name), args })
  onTestFinished(() => server.dispose())
  return server
}

const TABLE = `create extension if not exists vector;
  create table items (id int primary key, account int references accounts, name text unique, v vector(2));
  create index on items (account)`
const FILL =
  'insert into items select i, i % 100, md5(i::text), array[i, i % 7]::vector from generate_series(1, 3000) i'
const ITEMS = 'select count(*)::int, sum(id)::int from items'

beforeAll(async () => {
  for (const name of ['node1', 'node2', 'node3', 'node4', 'node5']) {
    const [first] = nodes
    const token = first && ((await ask(first, 'select alopex_node_invite()'))[0] as [string])[0]
    const mode = first ? ['--mode', 'replica', ...following(first), '--token', token!] : ['--mode', 'cluster']
    const args = ['--name', name, '--advertise', '127.0.0.1', '--threads', '2', '-c', 'alopex.balance=off', ...mode]
    nodes.push(await startAlopex({ folder: join(folder, name), args }))
  }
  await until(async () => `${await sql('select count(*) from alopex_nodes where votes')}` === '5')
  await openBank(nodes[0]!)
  await sql(TABLE)
  await sql("select alopex_split('items', 0), alopex_split('items', 1500)")
  // The second half of the items, and their indexes, lie apart from all else.
  const ranges = (await sql('select range::int from alopex_ranges() where range > 1')).flat()
  for (const [place, range] of ranges.entries())
    await sql(
      `select alopex_move(${range}, '{${place < ranges.length - 1 ? 'node2,node3,node4' : 'node5,node4,node3'}}'::text[])`,
    )
  await sql(FILL)
}, LIMIT_MS)

afterAll(async () => {
  await Promise.all(nodes.map((node) => node.dispose()))
  rmSync(folder, { recursive: true })
}, LIMIT_MS)

test('scans, joins, indexes, constraints and vectors work over rows that lie elsewhere', SLOW, async () => {
  expect(await sql("select count(*)::int from alopex_ranges() where 'node1' = any (members)")).toEqual([[1]])
  expect(await sql(ITEMS)).toEqual([[3000, 4_501_500]])
  expect(await sql('select id from items where id < 1502 order by id desc limit 3')).toEqual([[1501], [1500], [1499]])
  expect(await sql('select sum(i.id)::int from accounts a join items i on account = a.id where a.id = 7')).toEqual([
    [43_710],
  ])
  await expect(sql("insert into items values (0, 1, md5('2999'))")).rejects.toMatchObject({ code: '23505' })
  await expect(sql('insert into items values (0, 100)')).rejects.toMatchObject({ code: '23503' })
  await sql('create index on items using hnsw (v vector_l2_ops)')
  await sql("update items set name = name || '!' where id between 1400 and 1600")
  await sql('vacuum analyze items')
  expect(await sql("select id from items order by v <-> '[1500,2]' limit 1")).toEqual([[1500]])
})

test("sessions are passed on over TLS, with long values both ways, and with their clients' ports", SLOW, async () => {
  const [client, other] = [await connect(nodes[4]!), await connect(nodes[4]!)]
  const long = randomBytes(3 << 20).toString('hex')
  const echoes = await Promise.all([client, other].map((each) => each.query('select $1::text as echo', [long])))
  expect(echoes.map(({ rows }) => rows[0].echo === long)).toEqual([true, true])
  const { localPort } = (client as unknown as { connection: { stream: Socket } }).connection.stream
  expect((await client.query('select inet_client_port() as port')).rows).toEqual([{ port: localPort }])
})

test('a token opens one session, and no bundle of them', SLOW, async () => {
  const [[token]] = (await sql('select alopex_node_invite()')) as [[string]]
  const login = { ...tokenLogin(token)!, host: '127.0.0.1', port: nodes[0]!.port, database: 'postgres' }
  const client = new pg.Client({ ...login, options: `-c ${BUNDLE}=on` })
  await client.connect()
  expect((await client.query('select 1 as one')).rows).toEqual([{ one: 1 }])
  await client.end()
  await expect(new pg.Client(login).connect()).rejects.toMatchObject({ code: '28000' })
})

test('the last commit of a leader that has fallen silent is read before another one is elected', SLOW, async () => {
  const { pid } = nodes[1]!
  onTestFinished(() => void process.kill(pid, 'SIGCONT'))
  const LEADER = "select leader from alopex_route('items', 1)"
  await untilAnswer(nodes[0]!, LEADER, [['node2']])
  const client = await connect(nodes[0]!)
  await client.query("update items set name = 'last' where id = 1")
  process.kill(pid, 'SIGSTOP')
  expect(await sql('select name from items where id = 1')).toEqual([['last']])
  expect([[['node2']], [[null]]]).toContainEqual(await sql(LEADER))
})

test('a holder that is paused is passed over; without any, the statement names the range', SLOW, async () => {
  const paused = [nodes[1]!, nodes[2]!, nodes[3]!]
  onTestFinished(() => {
    for (const { pid } of paused) process.kill(pid, 'SIGCONT')
  })
  process.kill(paused[0]!.pid, 'SIGSTOP')
  expect(await sql(ITEMS)).toEqual([[3000, 4_501_500]])
  process.kill(paused[0]!.pid, 'SIGCONT')
  // Refused until it has been heard again.
  const toNode2 = "select alopex_move(range, '{node2}'::text[]) from alopex_ranges('items') where start_key = '0'"
  await until(async () => (await sql(toNode2)).length > 0)
  // What the coordinator has kept of the range is void after a commit.
  await sql('update items set account = account where id = 1')
  process.kill(paused[0]!.pid, 'SIGSTOP')
  await expect(ask(nodes[0]!, 'select sum(id) from items where id < 99')).rejects.toMatchObject({
    code: '57P03',
    // Its former holders may still be asked, for a moment.
    message: expect.stringMatching(/^range \d+ cannot be read: .*node2 (does not answer|cannot be reached)/),
  })
  expect(await sql('select count(*)::int from items where id >= 1500')).toEqual([[1501]])
  process.kill(paused[0]!.pid, 'SIGCONT')
  await until(async () => (await sql(toNode2.replace('node2', 'node2,node3,node4'))).length > 0)
})

test('a backup under transfers is whole, and so is what follows it; a killed holder is passed over', SLOW, async () => {
  const tellers = new Tellers(nodes, 3)
  await tellers.more(10)
  const before = [...tellers.acknowledged]
  const follower = spawn(
    process.execPath,
    [program('alopex-cli'), 'backup', 'backups', '--follow', ...through(nodes[4]!)],
    { cwd: folder, stdio: 'ignore' },
  )
  onTestFinished(async () => void (follower.kill('SIGKILL') && (await once(follower, 'exit'))))
  await until(async () => (await run('alopex-cli', 'verify', 'backups')).includes('is whole'))
  await nodes[1]!.kill()
  await tellers.more(10)
  await tellers.stop()
  acknowledged.push(...tellers.acknowledged)
  expect(await sql(audit(acknowledged))).toEqual(BALANCED)
  const [[moment]] = (await sql('select clock_timestamp()::text')) as [[string]]

  expect(await run('alopex-cli', 'restore', 'backups', 'restored')).toContain('is in restored')
  const restored = await opened('restored', '--mode', 'cluster')
  expect(await ask(restored, audit(before))).toEqual(BALANCED)
  expect(await ask(restored, ITEMS)).toEqual([[3000, 4_501_500]])
  await until(async () => {
    await sql('update accounts set balance = balance where id = 0')
    await run('alopex-cli', 'restore', 'backups', 'later', '--at', moment)
    return existsSync(join(folder, 'later'))
  })
  expect(await ask(await opened('later'), audit(acknowledged))).toEqual(BALANCED)
})

test('the folders that are left are recovered, and none passes for the whole', SLOW, async () => {
  const recover = (name: string, ...folders: string[]) =>
    run('alopex-cluster', 'recover', ...folders, '--single', '--data', name)
  expect(await recover('never', 'node1')).toContain('the node in node1 is running')
  await sql("alter database alopex set alopex.moved_to = 'elsewhere'")
  await Promise.all(nodes.filter(({ running }) => running).map((node) => node.kill()))

  mkdirSync(join(folder, 'volume', 'lost+found'), { recursive: true })
  symlinkSync('volume', join(folder, 'all'))
  expect(await recover('all', 'node1', 'node3', 'node4')).toContain('no commit that was answered is missing')
  const all = await opened('all')
  expect(await ask(all, audit(acknowledged))).toEqual(BALANCED)
  expect(await ask(all, ITEMS)).toEqual([[3000, 4_501_500]])

  const said = await recover('half', 'node1', 'node5')
  expect(said).toMatch(
    / GONE +postgres.public.items\n\d+ +1500 +node5 +may lack commits after .* postgres.public.items\n/,
  )
  const half = await opened('half')
  const byIndex = 'select count(*)::int, min(id) from items where account = 7'
  expect(await ask(half, byIndex)).toEqual([[15, 1507]])
  expect(await ask(half, 'select txid_current() > 2 ^ 24')).toEqual([[true]])

  cpSync(join(folder, 'node5'), join(folder, 'part'), { recursive: true })
  rmSync(join(folder, 'part', 'node.json'))
  for (const mode of [[], ['--mode', 'cluster']])
    await expect(opened('part', ...mode)).rejects.toThrow("is one node's part of a distributed cluster")
})
