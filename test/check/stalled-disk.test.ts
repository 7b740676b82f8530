/** A primary whose disk stops answering leaves its work to the others, though its heartbeats would go on, and comes back. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { ask, LIMIT_MS, primaryOf, untilAnswer } from '../support/cluster.ts'
import { Site } from './site.ts'

test.runIf(process.platform === 'linux').for(['replicated', 'distributed'] as const)(
  '%s',
  { tags: 'slow', timeout: LIMIT_MS },
  async (topology) => {
    const site = new Site(mkdtempSync(join(tmpdir(), 'alopex-stalled-')))
    const env = { LD_PRELOAD: join(site.folder, 'stall.so'), STALL_FILE: join(site.folder, 'stall') }
    onTestFinished(async () => {
      rmSync(env.STALL_FILE, { force: true })
      await site.stop()
      rmSync(site.folder, { recursive: true, force: true })
    }, LIMIT_MS)
    execFileSync('cc', ['-shared', '-fPIC', '-o', env.LD_PRELOAD, join(import.meta.dirname, 'stalled-disk.c')])
    await site.startAll(topology, (name) => (name === 'a' ? { env } : {}))
    const a = site.node('a')
    await ask(a, 'create table kept (id int primary key); insert into kept values (1)')
    await ask(a, "alter system set alopex.disk_timeout = '5s'")
    await ask(a, 'select pg_reload_conf()')

    writeFileSync(env.STALL_FILE, '')
    const underWay = ask(a, 'insert into kept values (2)').catch(({ code }) => code)
    const next = await primaryOf([site.node('b'), site.node('c')])
    await untilAnswer(next, 'insert into kept values (2), (3) on conflict do nothing', [])
    expect(a.said).toContain('this node takes no part in its cluster for now: the disk has written nothing')
    expect(await underWay).toMatch(/08007|57P0/)

    rmSync(env.STALL_FILE)
    await untilAnswer(a, 'select id from kept order by 1', [[1], [2], [3]])
  },
)
