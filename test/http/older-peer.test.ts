/** A node that writes apart, and is started on an older copy of its folder; or freezes during a switch. */
import { cpSync, readFileSync, renameSync, rmSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { hasBeenAt, sightingOf, withNewRun } from '../../server/cluster/shapes/runs.ts'
import { Config, Database } from '../../server/library/alopex.ts'
import { ask, connect, following, LIMIT_MS, nodeStarter, until, untilAnswer } from '../support/cluster.ts'
import type { TestServer } from '../support/server.ts'

const NONE = { epoch: 'e', own: [], seen: {} }

test('a folder has been wherever it was seen, and its copy has not', () => {
  const first = withNewRun(NONE, 'a', 0)
  const second = withNewRun(first, 'b', 10)
  const [early, late] = [sightingOf({ ...first, progress: 10 }), sightingOf({ ...second, progress: 11 })]
  expect(sightingOf({ ...second, progress: 10 })).toEqual(early)
  for (const seen of [undefined, early, late]) expect(hasBeenAt({ ...second, progress: 12 }, seen)).toBe(true)
  expect(hasBeenAt({ ...withNewRun(first, 'of a stopped node', 10), progress: 99 }, late)).toBe(false)
  expect(hasBeenAt({ ...withNewRun(first, 'of a running node', 9), progress: 99 }, early)).toBe(false)
  expect(hasBeenAt({ ...first, progress: 10 }, late)).toBe(false)
  expect(hasBeenAt({ ...NONE, progress: 0 }, early)).toBe(false)

  let [idle, busy] = [first, second]
  for (let n = 0; n < 500; n++) [idle, busy] = [withNewRun(idle, `${n}`, 10), withNewRun(busy, `${n}`, 12 + n)]
  expect([hasBeenAt({ ...idle, progress: 10 }, early), hasBeenAt({ ...idle, progress: 10 }, late)]).toEqual([
    true,
    false,
  ])
  expect([busy.own.length, hasBeenAt({ ...busy, progress: 600 }, late)]).toEqual([100, true])
})

async function peers() {
  const start = nodeStarter()
  const a = await start('a')
  await ask(a, 'create table t (id int primary key)')
  const b = await start('b', '--mode', 'replica', ...following(a))
  const part = async () => {
    await ask(a, "select alopex_set_consistency('ap')")
    for (const at of [a, b]) await untilAnswer(at, 'select alopex_consistency()', [['ap']])
  }
  return { a, b, part }
}

async function writeBoth(a: TestServer, b: TestServer): Promise<void> {
  for (const [id, at] of [a, b].entries())
    await untilAnswer(at, `insert into t values (${id}) on conflict (id) do update set id = ${id} returning id`, [[id]])
  for (const at of [a, b]) await untilAnswer(at, 'table t order by 1', [[0], [1]])
}

const copyOf = ({ folder }: TestServer) => cpSync(folder, `${folder}-copy`, { recursive: true })

/** Leaves it stopped, with its own folder. */
async function endsOnCopy(node: TestServer): Promise<void> {
  await node.stop()
  renameSync(node.folder, `${node.folder}-own`)
  renameSync(`${node.folder}-copy`, node.folder)
  // It may have opened its port by then, or not.
  await Promise.allSettled([node.start()])
  await until(async () => node.hasFailed && node.said.includes("is an older copy of this node's folder"))
  const program = await Database.open(Config.default().path(node.folder).database('postgres'))
  expect(await program.query('table t')).toEqual([])
  await expect
    .poll(() =>
      program
        .execute('insert into t values (7) on conflict (id) do update set id = 7')
        .catch((error: Error) => error.message),
    )
    .toContain('no writes')
  await program.close()
  rmSync(node.folder, { recursive: true })
  renameSync(`${node.folder}-own`, node.folder)
}

async function reunite(a: TestServer, ...others: TestServer[]): Promise<void> {
  await ask(a, "select alopex_set_consistency('cp')")
  for (const at of [a, ...others])
    await untilAnswer(at, 'select alopex_consistency(), count(*)::int from t', [['cp', 2]])
}

test('the first peer ends on an older copy, and goes on with its own folder', { timeout: LIMIT_MS }, async () => {
  const { a, b, part } = await peers()
  await part()
  await a.stop()
  copyOf(a)
  await a.start()
  await writeBoth(a, b)
  await until(async () => JSON.parse(readFileSync(join(b.folder, 'node.json'), 'utf8')).runs.seen[1]?.number === 2)
  await endsOnCopy(a)
  await a.start()
  await reunite(a, b)
})

test('a program reads a copy, and takes nothing away from the node', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const { a, b, part } = await peers()
  await part()
  await a.stop()
  copyOf(a)
  await untilAnswer(b, 'insert into t values (1) returning id', [[1]])
  const copy = await Database.open(Config.default().path(`${a.folder}-copy`).database('postgres'))
  await expect(copy.execute('insert into t values (7)')).rejects.toThrow('takes no writes')
  expect(await copy.query('select count(*)::int as n from t, pg_sleep(2)')).toEqual([{ n: 0 }])
  await copy.close()
  await a.start()
  await untilAnswer(a, 'table t', [[1]])
  await writeBoth(a, b)
  await reunite(a, b)
})

test('a peer ends on a copy that was made while it ran, and can then be removed', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const { a, b, part } = await peers()
  await part()
  process.kill(a.pid, 'SIGSTOP')
  copyOf(a)
  process.kill(a.pid, 'SIGCONT')
  await writeBoth(a, b)
  await until(async () => JSON.parse(readFileSync(join(b.folder, 'node.json'), 'utf8')).runs.seen[1]?.progress > 0)
  await b.kill()
  await b.start()
  await endsOnCopy(a)
  await untilAnswer(b, "select 1 from alopex_node_remove('a')", [[1]])
  await reunite(b)
})

test('so it does on a copy from before the nodes parted', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const { a, b, part } = await peers()
  await b.stop()
  copyOf(b)
  await b.start()
  await untilAnswer(a, "select count(*)::int from alopex_nodes where state = 'streaming'", [[1]])
  await part()
  await writeBoth(a, b)
  await endsOnCopy(b)
  await b.start()
  await reunite(a, b)
})

test('a peer that freezes on the way back ends the attempt', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const { a, b, part } = await peers()
  await part()
  await writeBoth(a, b)
  // It keeps that peer from answering the request to take no more writes.
  const open = await connect(b)
  await open.query('begin; insert into t values (2)')
  const attempt = ask(a, "select alopex_set_consistency('cp')").catch((error: Error) => error)
  await until(async () => (await ask(b, "select from pg_stat_activity where wait_event_type = 'Lock'")).length > 0)
  process.kill(b.pid, 'SIGSTOP')
  expect(await attempt).toMatchObject({ code: '57P03', message: 'the node "b" cannot be reached' })
  await ask(a, 'update t set id = id')
  process.kill(b.pid, 'SIGCONT')
  await open.query('rollback')
  await writeBoth(a, b)
  await reunite(a, b)
})

test('so does a replica that freezes on the way there', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const { a, b, part } = await peers()
  await untilAnswer(a, "select count(*)::int from alopex_nodes where state = 'streaming'", [[1]])
  const open = await connect(a)
  await open.query('begin; lock table t')
  const attempt = ask(a, "select alopex_set_consistency('ap')").catch((error: Error) => error)
  await until(async () => (await ask(a, "select from pg_stat_activity where wait_event_type = 'Lock'")).length > 0)
  process.kill(b.pid, 'SIGSTOP')
  await open.query('rollback')
  expect(await attempt).toMatchObject({ code: '57P03', message: 'the node "b" cannot be reached' })
  await ask(a, 'insert into t values (0)')
  process.kill(b.pid, 'SIGCONT')
  await until(() => part().then(() => true))
  await writeBoth(a, b)
})
