/** A lent connection beside a statement that cannot pause. Nothing is timed: what counts is who is answered first. */
import pg from 'pg'
import { expect, onTestFinished, test } from 'vitest'
import { startAlopex } from '../support/server.ts'

test.each([
  ['is not lent', '-c max_parallel_workers_per_gather=0'],
  ['is lent too', '-c force_parallel_mode=on'],
])(
  'it gets its plans, its answers and its socket back, beside one that %s',
  async (_, options) => {
    const server = await startAlopex({ args: ['--threads', '2'] })
    onTestFinished(() => server.dispose())
    async function connect(options: string) {
      const client = new pg.Client({ host: server.host, port: server.port, user: 'postgres', options })
      await client.connect()
      onTestFinished(() => client.end())
      return async (text: string, values: unknown[] = []) =>
        (await client.query({ text, values, rowMode: 'array' })).rows
    }
    const long = await connect(options)
    const watcher = await connect('-c max_parallel_workers_per_gather=0')
    const short = await connect('-c force_parallel_mode=on')
    await long('create table points as select generate_series(1, 10) id; alter table points add primary key (id)')
    const lentCount = async () => {
      for (const ask of [short, long]) await ask('select id from points where id = $1', [1])
      return await watcher("select count(*)::int from pg_stat_activity where wait_event = 'Thread1'")
    }

    // A short statement that the machine holds up has to pause, and waits for the long one: then all is tried again.
    let rounds = 0
    async function answersBeside(): Promise<number> {
      await expect.poll(lentCount).toEqual([[options.includes('force') ? 2 : 1]])
      let [count, isOver] = [0, false]
      const text = `select length(regexp_replace(repeat('a word, ', ${1_000_000 + ++rounds}), '\\w+', 'x', 'g'))`
      const answered = long(text).finally(() => (isOver = true))
      expect(await short(`select id as round_${rounds} from points where id = $1`, [3])).toEqual([[3]])
      for (; !isOver; count++) expect(await short('show port')).toEqual([[`${server.port}`]])
      expect(await answered).toEqual([[5 * (1_000_000 + rounds)]])
      return count
    }
    // The thread gives a connection back for which it has had to ask 64 times.
    let count = 0
    while (count <= 70 && rounds < 30) count = await answersBeside()
    expect(count).toBeGreaterThan(70)
  },
  600_000,
)
