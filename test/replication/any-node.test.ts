/** A session whose work is passed on sees what one of the primary would. */
import { expect, test } from 'vitest'
import { ask, connect, following, LIMIT_MS, nodeStarter, untilAnswer } from '../support/cluster.ts'

const MODES = ['primary', 'cluster']

async function startPair(mode: string) {
  const start = nodeStarter()
  const primary = await start('a', '--mode', mode)
  await ask(primary, 'create table t as select 1 n')
  return { primary, replica: await start('b', '--mode', 'replica', ...following(primary)) }
}

test.each(MODES)('pg_blocking_pids: %s', { timeout: LIMIT_MS }, async (mode) => {
  const { primary, replica } = await startPair(mode)
  const holder = await connect(replica)
  await holder.query('begin')
  const { pid } = (await holder.query('update t set n = 2 returning pg_backend_pid() as pid')).rows[0]
  const waiting = ask(replica, 'update t set n = 3')
  const blockers = "select pg_blocking_pids(pid) from pg_stat_activity where wait_event_type = 'Lock'"
  await untilAnswer(primary, blockers, [[[pid]]])
  expect(await ask(replica, blockers)).toEqual([[[pid]]])
  expect(await ask(replica, `select pg_blocking_pids(${pid})`)).toEqual([[[]]])
  await holder.query('commit')
  await waiting
})
