/** All threads' heaps have one bound. */
import pg from 'pg'
import { expect, onTestFinished, test } from 'vitest'
import { startAlopex } from '../support/server.ts'

const GAVE_BACK = 'gave a query back: out of memory'
/** Its texts take about a kilobyte a row, until it ends. */
const texts = (rows: number) => `select array_agg(upper(repeat(md5(i::text), 32))) from generate_series(1, ${rows}) i`

test('a query that fits on a thread is given back while the first thread has most of the memory', {
  tags: 'slow',
}, async () => {
  const server = await startAlopex({ args: ['--threads', '2'], env: { NODE_OPTIONS: '--max-old-space-size=400' } })
  const [holder, asker] = ['max_parallel_workers_per_gather=0', 'force_parallel_mode=on'].map(
    (setting) => new pg.Client({ host: server.host, port: server.port, user: 'postgres', options: `-c ${setting}` }),
  )
  onTestFinished(async () => {
    await Promise.all([holder!.end(), asker!.end()])
    await server.dispose()
  })
  await Promise.all([holder!.connect(), asker!.connect()])
  const large = `select cardinality(array_agg) from (${texts(150_000)}) made`
  expect((await asker!.query(large)).rows).toEqual([{ cardinality: 150_000 }])
  expect(server.said).not.toContain(GAVE_BACK)

  const holding = holder!.query(`do $$ declare kept text[] := (${texts(170_000)});
    begin raise notice 'holds'; perform pg_sleep(600); raise notice '%', kept[1]; end $$`)
  const canceled = expect(holding).rejects.toMatchObject({ code: '57014' })
  await new Promise((resolve) => holder!.once('notice', resolve))
  await expect(asker!.query(large)).rejects.toMatchObject({ code: '53200' })
  expect(server.said).toContain(GAVE_BACK)
  await asker!.query("select pg_cancel_backend(pid) from pg_stat_activity where wait_event = 'PgSleep'")
  await canceled
})

test("a value that is larger than a thread's heap ends neither the thread nor the server", async () => {
  const server = await startAlopex({ args: ['--threads', '2'], env: { NODE_OPTIONS: '--max-old-space-size=160' } })
  const options = '-c force_parallel_mode=on'
  const client = new pg.Client({ host: server.host, port: server.port, user: 'postgres', options })
  onTestFinished(async () => {
    await client.end()
    await server.dispose()
  })
  await client.connect()
  await client.query('create table sizes as select 60000000 as n')
  const answer = await client.query("select length(repeat('é€', n) || 'x') from sizes").then(
    ({ rows }) => rows[0].length,
    (error: pg.DatabaseError) => error.code,
  )
  expect([120_000_001, '53200']).toContain(answer)
  expect((await client.query('table sizes')).rows).toEqual([{ n: 60_000_000 }])
})
