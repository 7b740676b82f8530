/** A primary whose disk fills says so and leaves its work to another node, which does not wait for its silence. It takes root. */
import { mkdirSync, mkdtempSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { ask, LIMIT_MS, primaryOf, until, untilAnswer } from '../support/cluster.ts'
import { canMount, emptyDisk, fillDisk, mountDisk, unmountDisk } from './disks.ts'
import { Site } from './site.ts'

/** As long as the test may take. */
const NEVER = `[raft]\nelection_timeout_min = ${LIMIT_MS - 1}\nelection_timeout_max = ${LIMIT_MS}\n`
const BALLAST = "insert into kept select repeat('x', 100000) from generate_series(1, 20)"

test.for(['replicated', 'distributed'] as const)('%s', { timeout: LIMIT_MS }, async (topology, { skip }) => {
  const site = new Site(mkdtempSync(join(tmpdir(), 'alopex-full-')))
  const [disk, config] = [join(site.folder, 'a'), join(site.folder, 'never.toml')]
  onTestFinished(async () => {
    await site.stop()
    unmountDisk(disk)
    rmSync(site.folder, { recursive: true, force: true })
  }, LIMIT_MS)
  mkdirSync(disk)
  if (!canMount(disk)) skip()
  mountDisk(disk, 100)
  writeFileSync(config, NEVER)
  await site.startAll(topology, () => ({ env: { ALOPEX_CONFIG: config } }))
  const a = site.node('a')
  await ask(a, 'create table kept (note text)')

  fillDisk(disk)
  await until(() =>
    ask(a, BALLAST).then(
      () => false,
      () => true,
    ),
  )
  const next = await primaryOf([site.node('b'), site.node('c')])
  await untilAnswer(next, "insert into kept values ('next') returning note", [['next']])
  expect(a.said).toContain('this node takes no part in its cluster for now: there is no room on the disk')

  emptyDisk(disk)
  await untilAnswer(a, "select distinct note from kept where note = 'next'", [['next']])
})

test.for(['replicated', 'distributed'] as const)(
  '%s: when all disks are full, a table can be dropped, and each gets its room back',
  { timeout: LIMIT_MS },
  async (topology, { skip }) => {
    const site = new Site(mkdtempSync(join(tmpdir(), 'alopex-full-')))
    const disks = ['a', 'b', 'c'].map((name) => join(site.folder, name))
    onTestFinished(async () => {
      await site.stop()
      for (const disk of disks) unmountDisk(disk)
      rmSync(site.folder, { recursive: true, force: true })
    }, LIMIT_MS)
    for (const disk of disks) {
      mkdirSync(disk)
      if (!canMount(disk)) skip()
      mountDisk(disk, 200)
    }
    await site.startAll(topology, () => ({}))
    const a = site.node('a')
    await ask(
      a,
      `create extension pgcrypto; create table large (noise bytea);
       create table kept as select gen_random_bytes(1000) as noise from generate_series(1, 500)`,
    )
    const isRefused = () =>
      ask(a, 'insert into large table kept').then(
        () => false,
        ({ hint }) => /DROP TABLE and TRUNCATE still work/.test(hint),
      )
    await until(isRefused)
    await untilAnswer(a, 'select count(*)::int from kept', [[500]])
    await untilAnswer(a, 'drop table if exists large', [])
    const leastFree = () =>
      Math.min(...disks.map((disk) => statfsSync(disk)).map(({ bavail, bsize }) => bavail * bsize))
    await expect.poll(leastFree, { timeout: LIMIT_MS }).toBeGreaterThan(50 << 20)
    await untilAnswer(a, "insert into kept values ('') returning 1", [[1]])
  },
)
