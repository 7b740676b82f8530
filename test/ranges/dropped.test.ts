/** A backup that follows, or an old snapshot, keeps the rows of dropped tables. They are no reason to split a range. */
import { expect, test } from 'vitest'
import { ask, connect, LIMIT_MS, nodeStarter, untilAnswer } from '../support/cluster.ts'

const filled = (name: string, rows: number): string =>
  `create table ${name} as select n, md5(n::text) from generate_series(1, ${rows}) n`

// Behind a table with fewer copies, room is kept for new ones.
test.each([3, 1])(
  'ranges are split for live tables alone: %i copies',
  { tags: 'slow', timeout: LIMIT_MS },
  async (copies) => {
    const node = await nodeStarter()('a', '--mode', 'cluster')
    await ask(node, filled('kept', 1))
    await ask(node, `alter table kept set (alopex.replicas = ${copies})`)
    await (await connect(node)).query('begin isolation level repeatable read; table kept')
    await ask(node, filled('dropped', 100_000))
    await ask(node, 'drop table dropped')
    await ask(node, filled('later', 1))
    await ask(node, "alter system set alopex.range_size = '128kB'")
    await ask(node, 'select pg_sleep(3)')
    await untilAnswer(node, 'select balanced from alopex_sharding', [[true]])
    // One may part the two tables.
    const bySize = "select from alopex_jobs where kind = 'split' and reason like '%more than%'"
    expect((await ask(node, bySize)).length).toBeLessThanOrEqual(1)
    await ask(node, filled('large', 10_000))
    await untilAnswer(node, "select count(*) > 2 from alopex_ranges('large')", [[true]])
  },
)
