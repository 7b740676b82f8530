/** A replica's session that is ended while the primary works for it is never told 57P01 of a write that commits. */
import { expect, test } from 'vitest'
import { ask, connect, following, LIMIT_MS, nodeStarter, untilAnswer } from '../support/cluster.ts'

async function startPair(mode: string) {
  const start = nodeStarter()
  const primary = await start('a', '--mode', mode)
  await ask(primary, 'create table t (n int)')
  return { start, primary, replica: await start('b', '--mode', 'replica', ...following(primary)) }
}

const outcomeOf = (query: Promise<unknown>): Promise<string> =>
  query.then(
    () => 'done',
    ({ code }) => code,
  )

test.each(['primary', 'cluster'])(
  'pg_terminate_backend during a commit: %s',
  { tags: 'slow', timeout: LIMIT_MS },
  async (mode) => {
    const { primary, replica } = await startPair(mode)
    const admin = await connect(replica)
    for (let n = 0; n < 20; n++) {
      const client = await connect(replica)
      await client.query('begin')
      const { pid } = (await client.query(`insert into t values (${n}) returning pg_backend_pid() as pid`)).rows[0]
      const committing = outcomeOf(client.query('commit'))
      await admin.query(`select pg_terminate_backend(${pid})`)
      const outcome = await committing
      await untilAnswer(primary, `select from pg_stat_activity where pid = ${pid}`, [])
      if (outcome !== '08007')
        expect(await ask(primary, `select from t where n = ${n}`), outcome).toHaveLength(Number(outcome === 'done'))
    }
  },
)

test('a replica that is stopped waits for what it has passed on, for a time', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const { start, primary, replica } = await startPair('primary')
  await start('c', '--mode', 'replica', ...following(primary))
  await untilAnswer(primary, 'select count(*)::int from alopex_nodes where votes', [[3]])
  const holder = await connect(primary)
  await holder.query('select pg_advisory_lock(1), pg_advisory_lock(2)')
  const write = async (n: number) =>
    outcomeOf((await connect(replica)).query(`insert into t select ${n} from pg_advisory_xact_lock(${n})`))
  const outcomes = Promise.all([write(1), write(2)])
  await untilAnswer(primary, 'select count(*)::int from pg_locks where not granted', [[2]])
  const idle = await connect(replica)
  const toldOff = new Promise((resolve) => idle.once('error', resolve))
  const stopped = replica.stop()
  expect(await toldOff).toMatchObject({ code: '57P01' })
  await holder.query('select pg_advisory_unlock(1)')
  expect(await outcomes).toEqual(['done', '57P01'])
  await stopped
  await holder.query('select pg_advisory_unlock(2)')
  expect(await ask(primary, 'table t')).toEqual([[1]])
})

test('a write that has not been sent yet waits for the next primary', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const { primary, replica } = await startPair('primary')
  const sessions = []
  for (const before of ['begin', "set timezone = 'Asia/Tokyo'"]) {
    const client = await connect(replica)
    await client.query('delete from t')
    await client.query(before)
    sessions.push(client)
  }
  process.kill(primary.pid, 'SIGSTOP')
  const errors = sessions.map((client) => client.query('insert into t values (1)').catch(({ message }) => message))
  await ask(replica, 'select pg_sleep(0.5)')
  await primary.kill()
  for (const error of errors) expect(await error).toContain('too few nodes are there to elect another one')
})

const WAITING = 'insert into t select 1 from pg_advisory_xact_lock(1)'

test.each([
  ['primary', 'stop'],
  ['cluster', 'stop'],
  ['primary', 'kill'],
])('only what may commit is in doubt: %s, %s', { tags: 'slow', timeout: LIMIT_MS }, async (mode, how) => {
  const { primary, replica } = await startPair(mode)
  await (await connect(primary)).query('select pg_advisory_lock(1)')
  const run = async (before: string, text: string, values: number[] = []) => {
    const client = await connect(replica)
    await client.query(before)
    return await outcomeOf(client.query(text, values))
  }
  const certain = [run('begin', WAITING), run('begin', `${WAITING} limit $1`, [1]), run('', `begin; ${WAITING}`)]
  const doubtful = [run('', WAITING), run('begin', `${WAITING}; /**/ END`), run('begin', `rollback; ${WAITING}`)]
  await untilAnswer(primary, 'select count(*)::int from pg_locks where not granted', [[6]])
  process.kill(primary.pid, 'SIGSTOP')
  const began = performance.now()
  const ended = how === 'stop' ? replica.stop() : primary.kill()
  expect.soft(await Promise.all(certain)).toEqual(['57P01', '57P01', '57P01'])
  expect.soft(performance.now() - began).toBeLessThan(8000)
  expect.soft(await Promise.all(doubtful)).toEqual(['08007', '08007', '08007'])
  if (how === 'stop') process.kill(primary.pid, 'SIGCONT')
  await ended
})
