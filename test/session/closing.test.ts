/** A database is closed under its sessions, as when its node stops leading. Whoever is told that a write is done finds it afterwards. */
import { expect, test, vi } from 'vitest'
import { openMemoryEngine } from '../../storage/engine/memory.ts'
import { openEmbedded } from './embedded.ts'

const WRITES = {
  'one statement': 'update t set n = n + 2 where id = 1',
  'a block in one string': 'begin; update t set n = n + 1 where id = 2; update t set n = n + 1 where id = 1; commit',
}

test.each(Object.entries(WRITES))(
  '%s that gets its lock just then is done, or says that it is not',
  async (_, write) => {
    // The lock comes so many steps before the end.
    for (let steps = 0; steps < 12; steps++) {
      const engine = openMemoryEngine()
      const { ask, session, database, close } = await openEmbedded(undefined, undefined, engine)
      await ask('create table t (id int primary key, n int); insert into t values (1, 0), (2, 0)', 'writer')
      await ask('begin; select from t where id = 1 for update', 'holder')
      const holder = await session('holder')
      const answer = ask(write, 'writer')
      const waiting = "select count(*) from pg_stat_activity where wait_event_type = 'Lock'"
      await vi.waitFor(async () => expect(await ask(waiting, 'onlooker')).toMatch(/^1\n/), {
        interval: 1,
        timeout: 20_000,
      })
      const early = steps < 6 ? database.close(0) : undefined
      const later = async (act: () => unknown) => {
        for (let step = 0; step < (steps % 6) * 2; step++) await undefined
        await act()
      }
      if (early === undefined) await Promise.all([holder.close(), later(() => database.close(0))])
      else await Promise.all([early, later(() => holder.close())])
      const isDone = !(await answer).includes('ERROR')
      await close()
      const after = await openEmbedded(undefined, undefined, engine)
      expect(await after.ask('select sum(n) from t'), `${steps} steps`).toBe(`${isDone ? 2 : 0}\nSELECT 1`)
      await after.close()
    }
  },
)
