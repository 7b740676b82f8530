/** When the primary dies, the commit of a prepared transaction is named to the session that asked for it, and to no other. */
import { expect, test } from 'vitest'
import { ask, connect, following, LIMIT_MS, nodeStarter, untilAnswer, waitForReplicas } from '../support/cluster.ts'

test('COMMIT PREPARED through a replica, by another session', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const a = await start('a', '--mode', 'primary', '--replication', 'sync', '-c', 'max_prepared_transactions=1')
  const b = await start('b', '--mode', 'replica', ...following(a))
  const c = await start('c', '--mode', 'replica', ...following(a))
  await waitForReplicas(a, '1h')
  await untilAnswer(a, 'select count(*)::int from alopex_nodes where votes', [[3]])
  await untilAnswer(a, "select count(*)::int from pg_stat_replication where sync_state = 'sync'", [[2]])
  await ask(a, 'create table t (n int)')
  const [preparing, ending] = [await connect(b), await connect(b)]
  await preparing.query("begin; insert into t values (1); prepare transaction 'one'")
  const inserting = preparing.query('insert into t select 2 from pg_sleep(600)').catch((error) => error)
  await untilAnswer(a, "select count(*) > 0 from pg_stat_activity where wait_event_type = 'Timeout'", [[true]])

  // The commit takes effect, and its answer waits for this node.
  process.kill(c.pid, 'SIGSTOP')
  const committing = ending.query("commit prepared 'one'").catch((error) => error)
  await untilAnswer(b, 'table t', [[1]])
  await a.kill()
  process.kill(c.pid, 'SIGCONT')

  expect((await inserting).detail).toBe('The primary had not told of a commit, but may have begun one.')
  const [call] = /alopex_txn_outcome\(.*\)/.exec((await committing).detail)!
  await untilAnswer(b, `select ${call}`, [['committed']])
})
