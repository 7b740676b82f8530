/** A node that has forgotten what it confirmed does not go on, and says what to do. */
import { cpSync, renameSync, rmSync } from 'node:fs'
import { expect, onTestFinished, test } from 'vitest'
import { ask, LIMIT_MS } from '../support/cluster.ts'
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
