/** A primary's other threads answer its clients only while nobody can have taken its place. */
import { expect, test } from 'vitest'
import { ask, connect, following, LIMIT_MS, nodeStarter, untilAnswer } from '../support/cluster.ts'

test.each(['frozen', 'handing over'])(
  'a primary that is %s gives no old row from another thread',
  { tags: 'slow', timeout: LIMIT_MS },
  async (how) => {
    const start = nodeStarter()
    const first = await start('first', '--mode', 'primary', '--threads', '2')
    const second = await start('second', '--mode', 'replica', ...following(first))
    await start('third', '--mode', 'replica', ...following(first))
    await untilAnswer(first, "select count(*)::int from alopex_nodes where votes and state = 'streaming'", [[2]])
    await ask(first, 'create table t (id int primary key, v int); insert into t values (1, 0)')
    const client = await connect(first)
    const read = async () => (await client.query('select v from t where id = 1')).rows[0].v
    await client.query('set force_parallel_mode = on')
    const isLent = async () => {
      await read()
      return ask(first, "select count(*)::int from pg_stat_activity where wait_event = 'Thread1'")
    }
    await expect.poll(isLent).toEqual([[1]])
    for (let v = 1; v <= 20; v++) {
      await ask(first, `update t set v = ${v}`)
      expect(await read()).toBe(v)
    }
    const token = async () =>
      Number((await client.query("select current_setting('alopex.session_token') as t from t where id = 1")).rows[0].t)
    for (let i = 0; i < 3; i++) {
      await expect.poll(isLent).toEqual([[1]])
      const before = await token()
      await ask(first, 'update t set v = 20')
      expect(await token()).toBeGreaterThan(before)
    }
    await expect.poll(isLent).toEqual([[1]])

    if (how === 'frozen') process.kill(first.pid, 'SIGSTOP')
    else await ask(first, "select alopex_switchover('second')").catch((error) => expect(error.code).toBe('57P01'))
    const isWritten = () => ask(second, 'update t set v = 99 returning v').catch(String)
    await expect.poll(isWritten).toEqual([[99]])
    const answer = read().catch(() => 'ended')
    process.kill(first.pid, 'SIGCONT')
    expect([99, 'ended']).toContain(await answer)
  },
)
