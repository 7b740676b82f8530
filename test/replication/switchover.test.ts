/** The command succeeds only if the node that it names has taken over. */
import { expect, test } from 'vitest'
import { switchOver } from '../../cluster-cli/replication/replication.ts'
import { ask, following, LIMIT_MS, nodeStarter, untilAnswer } from '../support/cluster.ts'

test('another node takes the place of a frozen successor', { timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const a = await start('a', '--mode', 'primary')
  const b = await start('b', '--mode', 'replica', ...following(a))
  await start('c', '--mode', 'replica', ...following(a))
  await untilAnswer(a, 'select count(*)::int from alopex_nodes where votes', [[3]])
  await ask(a, 'create table t ()')
  // In this process, because the primary soon notices the silence and refuses at once.
  process.kill(b.pid, 'SIGSTOP')
  const outcome = switchOver({ host: '127.0.0.1', port: a.port, user: 'postgres' }, 'b')
    .catch(String)
    .finally(() => process.kill(b.pid, 'SIGCONT'))
  const waits = "select count(*)::int from pg_stat_activity where query like 'select alopex_switchover%'"
  await Promise.race([untilAnswer(a, waits, [[1]]), outcome])
  // An election could end either way.
  await ask(a, "select alopex_switchover('c')").catch(() => {})
  expect(await outcome).toBe('Error: b did not take over: c is the primary now')
})
