/** Nodes have files of their own. A session means the same by a text, whichever of them answers it. */
import { expect, test } from 'vitest'
import { ask, connect, following, LIMIT_MS, nodeStarter, untilAnswer } from '../support/cluster.ts'

const MEANING = `select extract(month from '01/02/2020'::date)::int as month, current_setting('timezone') as zone, current_schema::text as schema,
  current_setting('transaction_isolation') as level`

test("a replica's session has one time zone, date style and search path", { timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const primary = await start('a', '--mode', 'primary', '-c', 'timezone=Asia/Tokyo')
  const replica = await start(
    'b',
    '--mode',
    'replica',
    ...following(primary),
    '-c',
    'timezone=Europe/Rome',
    '-c',
    'default_transaction_isolation=repeatable read',
  )
  const client = await connect(replica)
  const expectOne = async (): Promise<void> => {
    const meant = [{ month: 1, zone: 'Europe/Rome', schema: 'public', level: 'repeatable read' }]
    expect((await client.query(MEANING)).rows).toEqual(meant)
    expect((await client.query(`with written as (delete from public.t) ${MEANING}`)).rows).toEqual(meant)
  }
  await ask(primary, 'create schema s; create table t ()')
  await expectOne()
  for (const node of [primary, replica]) {
    const operator = await connect(node)
    const notices: unknown[] = []
    operator.on('notice', ({ message }) => notices.push(message))
    await operator.query("alter system set datestyle = 'ISO, DMY'")
    expect(notices).toEqual(['this holds only for the clients of this node'])
    await operator.query('alter system set search_path = s')
    await operator.query('select pg_reload_conf()')
    await untilAnswer(node, 'show search_path', [['s']])
    await expectOne()
  }
})
