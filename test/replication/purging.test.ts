/** A replica that catches up has no snapshot to give while one write replaces its rows and removes the old ones. */
import { pino } from 'pino'
import { expect, onTestFinished, test, vi } from 'vitest'
import { Purging } from '../../server/cluster/sessions/readers.ts'
import { openDatabase } from '../../sql/embedded/database.ts'
import { openMemoryEngine } from '../../storage/engine/memory.ts'
import { timestamp } from '../../storage/keys/brand.ts'
import { systemClock } from '../../storage/keys/clock.ts'
import { GARBAGE_MARK, TABLES } from '../../storage/keys/map.ts'
import { openKv } from '../../storage/kv/open-kv.ts'
import { openLocalLog } from '../../storage/range/local-log.ts'
import { connectWith, printing } from '../session/embedded.ts'

test.each(['select count(*) from t', 'select id from t where id = 1'])(
  'past the wait of messages: %s',
  async (query) => {
    const engine = openMemoryEngine()
    const kv = await openKv(engine, { clock: systemClock, openLog: openLocalLog(engine) })
    const database = await openDatabase(kv, { osUser: 'postgres', settings: new Map(), log: pino({ level: 'silent' }) })
    onTestFinished(() => database.close(0))
    const session = await connectWith(database, 'postgres', {})
    const ask = async (text: string): Promise<string | undefined> => {
      const lines: string[] = []
      const { sink, use } = printing(lines, () => [])
      use(session)
      await session.query(text, sink)
      return lines[0]
    }
    await ask('create table t (id int primary key); insert into t values (1)')
    expect([await ask(query), await ask(query)]).toEqual(['1', '1'])

    let applied!: () => void
    const purging = new Purging({
      now: () => kv.now(),
      before: (at) => kv.readersBefore(at),
      end: (pid) => database.endReader(pid),
      otherThreads: () => kv.otherThreads,
      refuse: (isRefused) => void (kv.isLosingRows = isRefused),
      afterApplying: (run) => void (applied = run),
    })
    const batch = engine.createBatch()
    batch.purgeRange(TABLES.from, TABLES.to)
    batch.putRaw('state', GARBAGE_MARK, Buffer.from(Float64Array.of(kv.now() + 1).buffer))
    await purging.untilUnread([batch])
    await engine.write(batch, 'buffered')
    await expect(ask(query)).rejects.toMatchObject({ code: '40001' })
    applied()
    await ask('insert into t values (1)')
    expect(await ask(query)).toBe('1')
  },
)

test.each([
  [4, 1],
  [5, 0],
])('another thread that reads at %i, before what is older than 5 goes', (oldest, recalls) => {
  const recall = vi.fn()
  const others = { oldest: () => oldest, recall, committed() {} }
  const purging = new Purging({
    now: () => timestamp(9),
    before: () => [],
    otherThreads: () => others,
    end() {},
    refuse() {},
    afterApplying() {},
  })
  const batch = openMemoryEngine().createBatch()
  batch.purgeRange(TABLES.from, TABLES.to)
  batch.putRaw('state', GARBAGE_MARK, Buffer.from(Float64Array.of(5).buffer))
  expect(purging.untilUnread([batch])).toBeUndefined()
  expect(recall).toHaveBeenCalledTimes(recalls)
})
