/** Threads that end, or never begin, under a database in this process. */
import { expect, onTestFinished, test } from 'vitest'
import type { Link, ThreadOptions } from '../../sql/executor/exchange/threads.ts'
import type { Sink } from '../../sql/session/session.ts'
import { openWithThread } from './in-process.ts'

async function open(threadsOf: (real: ThreadOptions) => ThreadOptions) {
  const { database, warnings, close } = await openWithThread(threadsOf)
  onTestFinished(close)
  const connect = async () => {
    const session = await database.connect({
      user: 'me',
      database: 'alopex',
      parameters: new Map(),
      onTerminate() {},
    } as never)
    return async (text: string): Promise<string> => {
      const rows: string[] = []
      const sink = { fields() {}, flow() {}, commandComplete() {}, row: (row: unknown[]) => rows.push(row.join('|')) }
      await session.query(text, sink as unknown as Sink)
      return rows.join('\n')
    }
  }
  return { connect, warnings }
}

const SUM = 'select sum(i) from generate_series(1, 100) i'

test('a thread that ends takes only its statements with it, and is started anew', async () => {
  const links: Link[] = []
  let questions = 0
  const { connect, warnings } = await open((real) => ({
    ...real,
    start(events) {
      const report: typeof events.report = (each) => {
        if (each.kind === 'question') questions++
        events.report(each)
      }
      links.push(real.start({ ...events, report }))
      return links.at(-1)!
    },
  }))
  const [ask, other] = [await connect(), await connect()]
  const endless = 'select count(*) from generate_series(1, 100000) a, generate_series(1, 1000000) b where a + b < 0'
  const ended = expect(ask(endless)).rejects.toMatchObject({
    code: 'XX000',
    message: 'lost connection to parallel worker',
  })
  // It has claimed the query by the time it asks about the catalog.
  await expect.poll(() => questions).toBeGreaterThan(0)
  await links[0]!.close()
  await ended
  expect(warnings).toEqual([expect.stringContaining('thread 1 has ended')])
  expect([await other(SUM), await ask(SUM)]).toEqual(['5050', '5050'])
  expect(links).toHaveLength(2)
})

test('a piece that a thread gives back goes on here behind its last row', async () => {
  const { connect, warnings } = await open((real) => ({
    ...real,
    start(events) {
      let batches = 0
      const report: typeof events.report = (each) => {
        if (each.kind !== 'rows' && each.kind !== 'done') events.report(each)
        else if (++batches === 1) events.report(each)
        else if (batches === 2) events.report({ kind: 'refused', job: each.job, piece: 0, trouble: 'out of memory' })
      }
      return real.start({ ...events, report })
    },
  }))
  const numbers = await (await connect())('select generate_series(1, 5000)')
  expect(numbers).toBe(Array.from({ length: 5000 }, (_, i) => i + 1).join('\n'))
  expect(warnings).toEqual(['thread 1 gave a query back: out of memory'])
})

test('rows that come in another order here than on the thread are not given twice', async () => {
  const { connect } = await open((real) => ({
    ...real,
    start(events) {
      const link = real.start(events)
      // As when its heap is tight, or its batches are others: the thread writes files sooner.
      const order: Link['order'] = (each) =>
        link.order(each.kind === 'start' ? { ...each, task: { ...each.task, workMemBytes: 64 << 10 } } : each)
      return { ...link, order }
    },
  }))
  const ask = await connect()
  await ask(`create function is_fine(int) returns bool language plpgsql immutable as 'begin return true; end';
    create domain fine as int check (is_fine(value)); set enable_sort = off;
    create table notes as select i, jsonb_build_object('text', md5(i::text)) as note from generate_series(1, 5000) i`)
  const groups = (count: number) => `select min(i), note,
    case when row_number() over () = ${count / 2} then ('{' || min(i) || '}')::fine[] end as last_${count}
    from notes where i <= ${count} group by note`
  const distinct = async (text: string) => new Set((await ask(text)).split('\n')).size
  expect(await distinct(groups(100))).toBe(100)
  await expect(distinct(groups(5000))).rejects.toMatchObject({ code: '40001' })
  await ask("set work_mem = '64kB'")
  expect(await distinct(groups(4000))).toBe(4000)
})

test('without a thread to be had, queries run where their sessions are', async () => {
  const { connect, warnings } = await open((real) => ({
    ...real,
    start() {
      throw new Error('EAGAIN')
    },
  }))
  expect(await (await connect())(SUM)).toBe('5050')
  expect(warnings).toEqual(['thread 1 could not be started: EAGAIN'])
})

test('a query whose work_mem no thread has room for starts none', async () => {
  let starts = 0
  const { connect } = await open((real) => ({
    ...real,
    workMemBytes: 1 << 20,
    start(events) {
      starts++
      return real.start(events)
    },
  }))
  expect(await (await connect())(SUM)).toBe('5050')
  expect(starts).toBe(0)
})

test('a thread that is long idle ends, and the next query has a new one', async () => {
  let [starts, ends] = [0, 0]
  const { connect, warnings } = await open((real) => ({
    ...real,
    idleMs: 1,
    start(events) {
      starts++
      const ended = (why: string) => {
        ends++
        events.ended(why)
      }
      return real.start({ ...events, ended })
    },
  }))
  const ask = await connect()
  for (const round of [1, 2]) {
    expect(await ask(SUM)).toBe('5050')
    await expect.poll(() => [starts, ends]).toEqual([round, round])
  }
  expect(warnings).toEqual([])
})
