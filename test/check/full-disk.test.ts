/** A primary whose disk fills says so and leaves its work to another node, which does not wait for its silence. It takes root. */

import { mkdirSync, mkdtempSync, rmSync, statfsSync, writeFileSync } from 'node:fs'
import { appendFile } from 'node:fs/promises'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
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
  '%s: when all disks are nearly full, a table can be dropped, and each gets its room back',
  { tags: 'slow', timeout: LIMIT_MS },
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
      `create extension pgcrypto; create table large (id serial primary key, noise bytea);
       create table kept as select gen_random_bytes(1000) as noise from generate_series(1, 500)`,
    )
    if (topology === 'distributed') await ask(a, "select alopex_split('large', 18000)")
    for (let i = 0; i < 72; i++) await untilAnswer(a, 'insert into large (noise) table kept', [])
    const freeOn = (disk: string): number => statfsSync(disk).bavail * statfsSync(disk).bsize
    // Not to the brim: a node that is out just then misses the DROP. The stores give some room back at first.
    for (let refusals = 0; refusals < 3; await sleep(1000)) {
      for (const disk of disks)
        while (freeOn(disk) > 11 << 20)
          await appendFile(join(disk, 'other'), Buffer.alloc(1 << 20)).catch(({ code }) => expect(code).toBe('ENOSPC'))
      const hint = await ask(a, "insert into large (noise) values ('')").catch(({ hint }) => hint)
      refusals = hint === 'DROP TABLE and TRUNCATE still work.' ? refusals + 1 : 0
    }
    await untilAnswer(a, 'select count(*)::int from kept', [[500]])
    await untilAnswer(a, 'drop table if exists large', [])
    await expect.poll(() => Math.min(...disks.map(freeOn)), { timeout: LIMIT_MS }).toBeGreaterThan(30 << 20)
    await untilAnswer(a, "insert into kept values ('') returning 1", [[1]])
  },
)
