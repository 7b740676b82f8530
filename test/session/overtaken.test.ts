/** Another session changes the catalog after a statement or its snapshot has begun. */
import { expect, onTestFinished, test, vi } from 'vitest'
import { openMemory, runScript } from '../ddl/run.ts'

async function twoSessions() {
  const server = await openMemory()
  const sessions = [await server.connect(), await server.connect()]
  onTestFinished(async () => {
    for (const session of sessions) await session.close()
    await server.close()
  })
  const asker = (at: number) => async (sql: string) =>
    (await runScript(sessions[at]!, `${sql};\n`)).trim().split('\n').at(-1)
  return [asker(0), asker(1)] as const
}

test.each(['(select last_value from s where g = 1 limit g)', "pg_sequence_last_value('s')"])(
  '%s follows a sequence that is altered meanwhile',
  async (value) => {
    const [first, second] = await twoSessions()
    await first("create sequence s;\nselect setval('s', 500), pg_advisory_lock(1)")
    await second('begin;\ncreate table own ()')
    const reading = second(`select pg_advisory_lock(g)::text || ${value} from generate_series(1, 1) g`)
    await vi.waitFor(async () => expect(await first('select count(*) from pg_locks where not granted')).toBe('1'))
    await first('alter sequence s increment 2;\nselect pg_advisory_unlock(1)')
    expect(await reading).toBe('500')
  },
)

test("sagas are not enabled in a user's schema that is younger than the snapshot", async () => {
  const [first, second] = await twoSessions()
  await first('create role plain;\nbegin isolation level repeatable read;\nselect 1')
  await second('create schema alopex authorization plain')
  await first("select alopex_enable('sagas');\ncommit")
  expect(await first("select to_regclass('alopex.sagas') is null")).toBe('t')
})
