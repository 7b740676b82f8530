/** A publisher that is put back from an older copy uses positions again that its subscriber has passed. */
import { execFileSync } from 'node:child_process'
import { renameSync, rmSync } from 'node:fs'
import { expect, onTestFinished, test } from 'vitest'
import { ask, untilAnswer } from '../support/cluster.ts'
import { postgresBin, startAlopex, startPostgres } from '../support/server.ts'

test.skipIf(postgresBin() === undefined)(
  'the subscription stops, and stays so until it is enabled',
  { tags: 'slow' },
  async () => {
    const [publisher, here] = await Promise.all([startPostgres({ args: ['-c', 'wal_level=logical'] }), startAlopex()])
    const copy = `${publisher.folder}-copy`
    onTestFinished(async () => {
      await Promise.all([publisher.dispose(), here.dispose()])
      rmSync(copy, { recursive: true, force: true })
    })
    await ask(publisher, 'create table t (n int); create publication p for table t')
    await ask(here, 'create table t (n int)')
    await ask(
      here,
      `create subscription s connection 'host=127.0.0.1 port=${publisher.port} dbname=postgres' publication p`,
    )
    await ask(publisher, 'insert into t values (1)')
    await untilAnswer(here, 'table t', [[1]])
    await publisher.stop()
    execFileSync('cp', ['-a', publisher.folder, copy])
    await publisher.start()
    await ask(publisher, 'select pg_switch_wal(); insert into t values (2)')
    await untilAnswer(here, 'select max(n) from t', [[2]])

    await publisher.stop()
    rmSync(publisher.folder, { recursive: true })
    renameSync(copy, publisher.folder)
    await publisher.start()
    const state = "select last_error like '%gone back%', (select max(n) from t) from alopex_subscription.subscriptions"
    await untilAnswer(here, state, [[true, 2]])
    for (const n of [3, 4]) await ask(publisher, `select pg_switch_wal(); insert into t values (${n})`)
    await here.stop()
    await here.start()
    await expect.poll(() => here.said).toContain('gone back')
    expect(await ask(here, state)).toEqual([[true, 2]])

    await ask(here, 'alter subscription s enable')
    await untilAnswer(here, state, [[null, 4]])
  },
)
