/** A copy of a member's folder is started while the original is paused. One of the two goes on, with every commit that was answered. */
import { cpSync, mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { afterAll, test } from 'vitest'
import { ask, following, LIMIT_MS, primaryOf, until, untilAnswer } from '../support/cluster.ts'
import { freePort, startAlopex, type TestServer } from '../support/server.ts'

/** They mostly wait for the others to give up on a silent node. */
const TOGETHER = { timeout: LIMIT_MS, concurrent: true }
const SYNC_TIMEOUT_MS = 10_000
const root = mkdtempSync(join(tmpdir(), 'alopex-paused-'))
const servers: TestServer[] = []
afterAll(async () => {
  await Promise.all(servers.map((server) => server.kill()))
  rmSync(root, { recursive: true })
})

const newFolder = (): string => mkdtempSync(join(root, 'node-'))
async function start(folder: string, ...args: string[]): Promise<TestServer> {
  const server = await startAlopex({ folder, args })
  servers.push(server)
  return server
}
const startReplica = (primary: TestServer) => start(newFolder(), '--mode', 'replica', ...following(primary))
const startCopy = async (folder: string) => await start(folder, '--cluster-port', `${await freePort()}`)

async function two(): Promise<{ primary: TestServer; replica: TestServer }> {
  const primary = await start(newFolder(), '--mode', 'primary')
  await ask(primary, 'create table t (n int)')
  const replica = await startReplica(primary)
  await untilAnswer(replica, 'table t', [])
  return { primary, replica }
}

async function pauseAndCopy({ pid, folder }: TestServer): Promise<string> {
  process.kill(pid, 'SIGSTOP')
  // A write may be under way.
  await sleep(100)
  const copy = newFolder()
  cpSync(folder, copy, { recursive: true })
  return copy
}

const lastWords = (server: TestServer): Promise<string> =>
  until(async () => server.hasFailed && server.said.includes('copy')).then(() => server.said)

test.for(['replica', 'primary'] as const)('an older copy of a %s exits', TOGETHER, async (role, { expect }) => {
  const nodes = await two()
  const { pid } = nodes[role]
  const copy = await pauseAndCopy(nodes[role])
  process.kill(pid, 'SIGCONT')
  await ask(nodes.primary, 'insert into t values (1)')
  await untilAnswer(nodes.replica, 'table t', [[1]])
  process.kill(pid, 'SIGSTOP')
  expect(await startCopy(copy).then(lastWords, String)).toContain('is an older copy')
  process.kill(pid, 'SIGCONT')
  await ask(nodes.primary, 'insert into t values (2)')
  await untilAnswer(nodes.replica, 'table t order by 1', [[1], [2]])
})

test('a primary whose copy has taken its place commits nothing more', TOGETHER, async ({ expect }) => {
  const { primary, replica } = await two()
  const folder = await pauseAndCopy(primary)
  const [copy] = await Promise.all([startCopy(folder), sleep(SYNC_TIMEOUT_MS)])
  await ask(await primaryOf([copy]), 'insert into t values (1)')
  process.kill(primary.pid, 'SIGCONT')
  await expect(ask(primary, 'insert into t values (2)')).rejects.toThrow()
  expect(await lastWords(primary)).toContain('a copy has taken its place')
  await untilAnswer(replica, 'table t', [[1]])
})

test('where the others disagree, the one that the primary hears goes on', TOGETHER, async ({ expect }) => {
  const { primary, replica } = await two()
  const other = await start(newFolder(), '--mode', 'read-replica', ...following(primary))
  // It never finds the original silent.
  await sleep(1000)
  process.kill(other.pid, 'SIGSTOP')
  const copy = await startCopy(await pauseAndCopy(replica))
  await ask(primary, 'insert into t values (1)')
  await untilAnswer(copy, 'table t', [[1]])
  for (const { pid } of [other, replica]) process.kill(pid, 'SIGCONT')
  expect(await lastWords(replica)).toContain('a copy has taken its place')
  await ask(primary, 'insert into t values (2)')
  for (const node of [copy, other]) await untilAnswer(node, 'table t order by 1', [[1], [2]])
})
