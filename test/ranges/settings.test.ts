/** What ALTER SYSTEM has set, when nodes join a distributed cluster and take over. */
import { expect, test } from 'vitest'
import { ask, connect, following, LIMIT_MS, nodeStarter, until, untilAnswer } from '../support/cluster.ts'

test('a new node coordinates with the settings that came with its copy', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const first = await start('first', '--mode', 'cluster')
  const client = await connect(first)
  const notices: unknown[] = []
  client.on('notice', ({ message }) => notices.push(message))
  await client.query("alter system set alopex.range_size = '5MB'")
  expect(notices).toEqual([])
  await client.query("alter system set work_mem = '7MB'")
  expect(notices).toEqual([expect.stringContaining('only for the node that coordinates')])
  await client.query('alter system set max_prepared_transactions = 3')
  await expect(client.query("select alopex_switchover('first')")).rejects.toThrow('"first" is the primary already')

  const second = await start('second', '--mode', 'replica', ...following(first))
  await until(async () => {
    if (`${await ask(second, "select name from alopex_nodes where state = 'leading'")}` === 'second') return true
    await ask(first, "select alopex_switchover('second')")
    return false
  })
  const settings = "select current_setting('work_mem'), current_setting('max_prepared_transactions')"
  await untilAnswer(second, settings, [['7MB', '3']])
})

test('a session that outlasts its coordinator keeps the defaults of its login', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const first = await start('first', '--mode', 'cluster')
  const second = await start('second', '--mode', 'replica', ...following(first))
  const third = await start('third', '--mode', 'replica', ...following(first))
  await untilAnswer(first, 'select count(*)::int from alopex_nodes where votes', [[3]])
  await ask(first, 'alter database postgres set search_path = a')
  await untilAnswer(third, 'show search_path', [['a']])
  const [client, unused] = [await connect(third), await connect(third)]
  expect((await client.query('show search_path')).rows).toEqual([{ search_path: 'a' }])
  await ask(first, 'alter database postgres set search_path = b')
  await until(async () => {
    if (`${await ask(second, "select name from alopex_nodes where state = 'leading'")}` === 'second') return true
    await ask(first, "select alopex_switchover('second')")
    return false
  })
  await untilAnswer(third, 'show search_path', [['b']])
  for (const each of [client, unused])
    expect((await each.query('show search_path')).rows).toEqual([{ search_path: 'a' }])
})
