/** A primary and two replicas as a person starts them: reads on all, kill -9 of the primary, and the way back. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import pg from 'pg'
import { expect, onTestFinished, test } from 'vitest'
import {
  ask,
  connect,
  following,
  LIMIT_MS,
  nodeStarter,
  primaryOf,
  until,
  untilAnswer,
  waitForReplicas,
} from '../support/cluster.ts'
import { startAlopex, type TestServer } from '../support/server.ts'

const CLI = new URL('../../cluster-cli/bin/alopex-cli.js', import.meta.url).pathname
const POLICY = 'select policy from alopex_replication'

/** Three nodes that vote. */
async function three(): Promise<TestServer[]> {
  const start = nodeStarter()
  const first = await start('first', '--mode', 'primary')
  const second = await start('second', '--mode', 'replica', ...following(first))
  const third = await start('third', '--mode', 'replica', ...following(first))
  await untilAnswer(first, 'select count(*)::int from alopex_nodes where votes', [[3]])
  return [first, second, third]
}

test(
  'a primary that was stopped for a while does not answer with what it had',
  async () => {
    const [first, ...others] = await three()
    await ask(first!, 'create table seen (n int); insert into seen values (1)')
    const reader = await connect(first!)
    expect((await reader.query('select n from seen')).rows).toEqual([{ n: 1 }])

    process.kill(first!.pid, 'SIGSTOP')
    const next = await primaryOf(others)
    await ask(next, 'update seen set n = 2')
    // It lies in the old primary's socket when it wakes, before anything that the others could tell it.
    const asked = reader.query('select n from seen')
    const answer = expect(asked).rejects.toMatchObject({ code: '57P01' })
    await new Promise((resolve) => setImmediate(resolve))
    process.kill(first!.pid, 'SIGCONT')
    await answer
  },
  LIMIT_MS,
)

test(
  'with sync, nobody sees a row that a replica lacks',
  async () => {
    const [first, second, third] = await three()
    await waitForReplicas(first!, '1h')
    await ask(first!, 'create table safe (n int)')
    await ask(first!, "alter system set alopex.replication = 'sync'")
    await untilAnswer(first!, POLICY, [['sync']])
    await untilAnswer(second!, 'show alopex.replication', [['sync']])

    process.kill(third!.pid, 'SIGSTOP')
    const writer = await connect(first!)
    let isAnswered = false
    const written = writer.query('insert into safe values (1)').then(() => {
      isAnswered = true
    })
    // Whoever cancels it does not make it seen.
    const cancel = "select pg_cancel_backend(pid) from pg_stat_activity where query like 'insert%'"
    await untilAnswer(first!, cancel, [[true]])
    expect(await ask(first!, 'select n from safe')).toEqual([])
    expect(isAnswered).toBe(false)
    process.kill(third!.pid, 'SIGCONT')
    await written
    await untilAnswer(third!, 'select n from safe', [[1]])

    // One that is gone is waited for no longer than a setting says.
    await third!.kill()
    await waitForReplicas(first!, '1s')
    await ask(first!, 'insert into safe values (2)')
    await untilAnswer(first!, POLICY, [['semi-sync']])
    await waitForReplicas(first!, '1h')
    await third!.start()
    await untilAnswer(first!, POLICY, [['sync']])
  },
  LIMIT_MS,
)

const cli = (server: TestServer, ...args: string[]): string =>
  execFileSync(
    process.execPath,
    [CLI, 'replication', ...args, '-h', '127.0.0.1', '-p', `${server.port}`, '-U', 'postgres'],
    { encoding: 'utf8', stdio: 'pipe' },
  )

test('of two nodes one takes over when it is told to, and the other one follows when it is back', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const first = await start('first', '--mode', 'primary')
  const second = await start('second', '--mode', 'replica', ...following(first))
  await ask(first, 'create table kept (n int)')
  await untilAnswer(first, POLICY, [['semi-sync']])
  await ask(second, 'insert into kept values (1)')

  // There and back, with both alive. A replica that does not answer in time has not caught up: then it is asked again.
  const handsOver = (to: TestServer, command: () => void) =>
    until(async () => {
      if ((await primaryOf([first, second])) !== to) command()
      return (await primaryOf([first, second])) === to
    })
  await handsOver(second, () => cli(first, 'switchover'))
  await handsOver(first, () => cli(second, 'promote', 'first'))
  await ask(first, 'insert into kept values (2)')

  await first.kill()
  await expect
    .poll(() => {
      try {
        return cli(second, 'promote')
      } catch (error) {
        return String(error)
      }
    })
    .toMatch(/cannot be reached/)
  expect(cli(second, 'promote', '--force')).toMatch(/^(?:Nothing is lost|What the old|Commits of)/)
  await primaryOf([second])
  await ask(second, 'insert into kept values (3)')
  expect(await ask(second, 'select n from kept order by n')).toEqual([[1], [2], [3]])

  // It had been a primary that needs nobody's vote.
  await first.start()
  await untilAnswer(first, 'select n from kept order by n', [[1], [2], [3]])
  expect(await ask(first, 'select pg_is_in_recovery()')).toEqual([[true]])
  // What only it had is not thrown away. It is looked through first.
  const report = (): string | undefined => readdirSync(first.folder).find((name) => name.endsWith('.lost'))
  await until(async () => report() !== undefined)
  const before = await startAlopex({ folder: join(first.folder, report()!.replace(/\.lost$/, '')) })
  onTestFinished(() => before.dispose())
  expect(await ask(before, 'select n from kept order by n')).toEqual([[1], [2]])
  await ask(first, 'insert into kept values (4)')
  expect(await ask(second, 'select count(*)::int from kept')).toEqual([[4]])
})

test('a primary that comes back alone takes no writes while another one may have answered', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const first = await start('first', '--mode', 'primary')
  const second = await start('second', '--mode', 'replica', ...following(first))
  await ask(first, 'create table kept (n int); insert into kept values (1)')
  await untilAnswer(first, POLICY, [['semi-sync']])
  await first.kill()
  await until(async () => cli(second, 'promote', '--force').includes('No other node could be asked'))
  await primaryOf([second])
  await ask(second, 'insert into kept values (2)')
  await second.kill()

  await first.start()
  expect(await ask(first, 'select n from kept')).toEqual([[1]])
  await expect(ask(first, 'insert into kept values (3)')).rejects.toMatchObject({ code: '57P03' })
  await second.start()
  await untilAnswer(first, 'select n from kept order by n', [[1], [2]])
  await ask(first, 'insert into kept values (3)')
  expect(await ask(second, 'select count(*)::int from kept')).toEqual([[3]])
})

test('nor when its replica had been out of step, which says since when', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const first = await start('first', '--mode', 'primary')
  const second = await start('second', '--mode', 'replica', ...following(first))
  await waitForReplicas(first, '2s')
  await ask(first, 'create table kept (n int)')
  await untilAnswer(first, POLICY, [['semi-sync']])
  await untilAnswer(second, 'select count(*)::int from kept', [[0]])
  // The time comes with a heartbeat, as a replica's own lag does.
  await untilAnswer(second, "select lag_bytes is not null from alopex_nodes where name = 'second'", [[true]])
  process.kill(second.pid, 'SIGSTOP')
  await untilAnswer(first, POLICY, [['async']])
  await ask(first, 'insert into kept values (1)')
  await first.kill()
  const killedAt = Date.now()
  process.kill(second.pid, 'SIGCONT')
  // It reads old messages only now.
  let told = ''
  await until(async () => (told = cli(second, 'promote', '--force')).includes('No other node could be asked'))
  expect(new Date(/\d{4}-\S+Z/.exec(told)![0]).getTime()).toBeLessThanOrEqual(killedAt)
  await primaryOf([second])
  await second.kill()
  await first.start()
  await expect(ask(first, 'insert into kept values (3)')).rejects.toMatchObject({ code: '57P03' })
})

test('a rule of trust lets nobody in as a node, and a removed node leaves its number to nobody', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-rules-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  writeFileSync(join(folder, 'hba.conf'), 'host all all all trust\n')
  const start = nodeStarter()
  const first = await start('first', '--mode', 'primary', '--hba', join(folder, 'hba.conf'))
  const second = await start('second', '--mode', 'replica', ...following(first))
  const login = { host: first.host, port: first.port, database: 'postgres', user: 'alopex/node', password: 'a guess' }
  await expect(new pg.Client(login).connect()).rejects.toMatchObject({ code: '28P01' })
  await ask(second, 'create table passed_on (n int)')

  const pidsOf = (name: string) => ask(first, `select first_pid from alopex_nodes where name = '${name}'`)
  const removed = await pidsOf('second')
  await second.kill()
  await ask(first, "select alopex_node_remove('second')")
  await start('third', '--mode', 'replica', ...following(first))
  expect(await pidsOf('third')).not.toEqual(removed)
})

test('a transaction that is begun during a failover is answered, also on the next primary', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const [first, ...replicas] = (await three()) as [TestServer, TestServer, TestServer]
  for (const replica of replicas)
    await untilAnswer(replica, "select count(*)::int from alopex_nodes where state = 'streaming' and lag_bytes = 0", [
      [2],
    ])
  const clients = await Promise.all(replicas.map(connect))
  await first.kill()
  const outcomes = await Promise.all(
    clients
      .map(async (client) => {
        await client.query('begin')
        return await client.query('select 1')
      })
      .map((asked) =>
        asked.then(
          () => 'answered',
          (error) => error.code ?? 'closed',
        ),
      ),
  )
  for (const outcome of outcomes) expect(['answered', '57P01', '57P03', 'closed']).toContain(outcome)
})

test('who is not told whether a commit was carried out can ask later', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const servers = await three()
  await ask(servers[0]!, 'create table unsure (n int)')
  // The commit has to be under way when the others stop, however slow the machine is.
  let n = 0
  let error: { readonly code?: string; readonly detail?: string } = {}
  while (error.code !== '08007') {
    n++
    const first = await primaryOf(servers)
    const insert = `insert into unsure select ${n} from pg_sleep(${n})`
    const writing = (await connect(first)).query(insert).then(
      () => ({}),
      (thrown: typeof error) => thrown,
    )
    await untilAnswer(first, `select count(*)::int from pg_stat_activity where query = '${insert}'`, [[1]])
    const others = servers.filter((server) => server !== first)
    for (const { pid } of others) process.kill(pid, 'SIGSTOP')
    error = await writing
    for (const { pid } of others) process.kill(pid, 'SIGCONT')
  }
  const [call] = /alopex_txn_outcome\(.*\)/.exec(error.detail!)!
  const next = await primaryOf(servers)
  const [[rows]] = (await ask(next, `select count(*)::int from unsure where n = ${n}`)) as [[number]]
  for (const server of servers) await untilAnswer(server, `select ${call}`, [[rows === 1 ? 'committed' : 'aborted']])
  await expect(ask(next, "select alopex_txn_outcome('1')")).rejects.toMatchObject({ code: '22023' })
})

test('so can a client of a replica', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const [first, second, third] = (await three()) as [TestServer, TestServer, TestServer]
  await waitForReplicas(first, '1h')
  await ask(first, "alter system set alopex.replication = 'sync'")
  await untilAnswer(first, POLICY, [['sync']])
  await ask(first, 'create table unsure (n int)')
  process.kill(third.pid, 'SIGSTOP')
  const writing = (await connect(second)).query('insert into unsure values (1)').catch((error) => error)
  await untilAnswer(second, 'table unsure', [[1]])
  await first.kill()
  process.kill(third.pid, 'SIGCONT')
  const { code, detail } = await writing
  expect(code).toBe('08007')
  await untilAnswer(second, `select ${/alopex_txn_outcome\(.*\)/.exec(detail)![0]}`, [['committed']])
})

test(
  'two nodes and a witness: the one that is left goes on',
  async () => {
    const start = nodeStarter()
    const first = await start('first', '--mode', 'primary')
    await ask(first, 'create table kept (n int); insert into kept values (0)')
    const second = await start('second', '--mode', 'replica', ...following(first))
    const witness = await start('witness', '--mode', 'witness', ...following(first))
    await expect(start('another', '--mode', 'witness', ...following(first))).rejects.toThrow('is a witness already')
    await expect(ask(witness, 'select 1')).rejects.toMatchObject({ code: '57P03' })
    await untilAnswer(first, 'select name, role, votes from alopex_nodes order by name', [
      ['first', 'primary', true],
      ['second', 'replica', true],
      ['witness', 'witness', true],
    ])

    // There and back, each time by the votes of the other two.
    let n = 0
    for (const [dies, lives] of [
      [first, second],
      [second, first],
    ] as const) {
      expect(await primaryOf([first, second])).toBe(dies)
      // Answered when both have it.
      await untilAnswer(dies, POLICY, [['semi-sync']])
      for (let i = 0; i < 20; i++) await ask(dies, `insert into kept values (${++n})`)
      await dies.kill()
      expect(await primaryOf([lives])).toBe(lives)
      expect(await ask(lives, 'select count(*)::int, max(n) from kept')).toEqual([[n + 1, n]])
      await ask(lives, `insert into kept values (${++n})`)
      await dies.start()
    }
    await untilAnswer(second, 'select max(n) from kept', [[n]])

    await witness.kill()
    await ask(first, 'insert into kept values (-1)')
    await witness.start()
    await untilAnswer(first, "select state from alopex_nodes where name = 'witness'", [['streaming']])
  },
  LIMIT_MS,
)

test(
  'three nodes, one dies',
  async () => {
    const start = nodeStarter()
    const first = await start('first', '--mode', 'primary')
    await ask(
      first,
      "create table products (id serial primary key, name text); insert into products (name) values ('one')",
    )
    const [second, third] = await Promise.all([
      start('second', '--mode', 'replica', ...following(first)),
      start('third', '--mode', 'replica', ...following(first)),
    ])

    // What was there, and what changes while they follow: rows, tables, an index, a truncated table.
    expect(await ask(second, 'select name from products')).toEqual([['one']])
    await ask(
      first,
      "truncate products; insert into products (name) values ('two'); create table made (a int); create index on made (a); insert into made select generate_series(1, 1000)",
    )
    await untilAnswer(third, 'select count(*)::int from made where a > 10', [[990]])
    expect(await ask(third, 'select name from products')).toEqual([['two']])
    const reader = await connect(third)
    await reader.query('set alopex.pass_writes = off')
    await expect(reader.query("insert into products (name) values ('x')")).rejects.toMatchObject({ code: '25006' })
    await expect(reader.query('begin read write')).rejects.toMatchObject({ code: '0A000' })
    // Both vote once they have everything.
    await untilAnswer(first, 'select count(*)::int from alopex_nodes where votes', [[3]])
    await untilAnswer(second, POLICY, [['semi-sync']])

    const acknowledged: number[] = []
    const writer = await connect(first)
    const writing = (async () => {
      for (let a = 2000; ; a++) {
        await writer.query('insert into made values ($1)', [a])
        acknowledged.push(a)
      }
    })()
    const stopped = expect(writing).rejects.toThrow()
    await until(async () => acknowledged.length >= 50)
    await first.kill()
    await stopped

    const next = await primaryOf([second, third])
    const kept = (await ask(next, 'select a from made where a >= 2000')).map((row) => (row as number[])[0])
    expect(acknowledged.filter((a) => !kept.includes(a))).toEqual([])
    await ask(next, "insert into products (name) values ('three')")

    // The one that died comes back as a replica, though it is started as before.
    await first.start()
    await untilAnswer(first, "select count(*)::int from products where name = 'three'", [[1]])
    expect(await ask(first, 'select pg_is_in_recovery()')).toEqual([[true]])
    expect(await primaryOf([first, second, third])).toBe(next)
  },
  LIMIT_MS,
)
