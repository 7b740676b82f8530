/** A node that has forgotten what it confirmed does not go on, and says what to do. */
import { cpSync, renameSync, rmSync } from 'node:fs'
import { expect, onTestFinished, test } from 'vitest'
import { ask, following, LIMIT_MS, nodeStarter } from '../support/cluster.ts'
import { startCluster } from '../support/server.ts'

test('a node on an older copy of its folder stops', { timeout: LIMIT_MS }, async () => {
  const nodes = await startCluster(3, {
    env: { ALOPEX_CONFIG: new URL('../support/patient.toml', import.meta.url).pathname },
  })
  onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.dispose()))))
  const [first, third] = [nodes[0]!, nodes[2]!]
  const copy = `${third.folder}-copy`
  await ask(first, 'create table t (id int primary key)')
  await third.stop()
  cpSync(third.folder, copy, { recursive: true })
  await third.start()
  await ask(first, 'insert into t values (1)')
  await expect.poll(() => ask(third, 'table t'), { timeout: LIMIT_MS }).toEqual([[1]])
  await ask(first, 'create table later ()')
  await third.stop()
  rmSync(third.folder, { recursive: true })
  renameSync(copy, third.folder)

  // It may have opened its port by then, or not.
  await Promise.allSettled([third.start()])
  await expect.poll(() => third.hasFailed, { timeout: LIMIT_MS }).toBe(true)
  expect(third.said).toContain("is an older copy of this node's folder")
  expect(third.said).not.toContain('InvariantError')
})

test('a folder of a history that was abandoned is not mixed with the new one', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const startNode = nodeStarter()
  const primary = await startNode('primary', '--mode', 'primary')
  const replica = await startNode('replica', '--mode', 'read-replica', ...following(primary))
  const insert = async (text: string, count: number) => {
    for (let i = 0; i < count; i++) await ask(primary, `insert into t values ('${text}')`)
  }
  await ask(primary, 'create table t (s text)')
  await primary.stop()
  cpSync(primary.folder, `${primary.folder}-before`, { recursive: true })
  await primary.start()
  await insert('abandoned', 3)
  await expect.poll(() => ask(replica, 'table t'), { timeout: LIMIT_MS }).toHaveLength(3)
  for (const node of [replica, primary]) await node.stop()
  rmSync(primary.folder, { recursive: true })
  renameSync(`${primary.folder}-before`, primary.folder)
  await primary.start()
  await insert('wanted', 20)

  // The primary begins to ask before the histories part; after a restart, behind that.
  for (const isRestarted of [false, true]) {
    if (isRestarted) await primary.stop().then(() => primary.start())
    await Promise.allSettled([replica.start()])
    await expect.poll(() => replica.hasFailed, { timeout: 60_000 }).toBe(true)
    expect(replica.said).toContain('has another history than its primary')
  }
})
