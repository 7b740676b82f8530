/** No transaction is numbered below what a client has been told is over, whichever node or process told it. */
import { expect, test } from 'vitest'
import { ask, connect, following, LIMIT_MS, nodeStarter } from '../support/cluster.ts'

const OLDEST = 'txid_snapshot_xmin(txid_current_snapshot())'

test('a replica makes up no numbers', { timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const primary = await start('a', '--mode', 'primary')
  await ask(primary, `create function hidden(n bigint default ${OLDEST}) returns bigint immutable return n`)
  const replica = await start('b', '--mode', 'replica', ...following(primary))
  const [writer, reader] = [await connect(primary), await connect(replica)]
  await writer.query('begin')
  const { id } = (await writer.query('select txid_current() as id')).rows[0]
  expect(await ask(replica, 'select hidden()')).toEqual([[id]])
  expect(await ask(replica, `select age('${id}'::xid), age(datfrozenxid) from pg_database limit 1`)).toEqual([[1, 0]])
  for (const stay of ['begin isolation level repeatable read read only', 'set alopex.pass_writes = off'])
    for (const call of [OLDEST, 'txid_current()', `age('${id}'::xid)`]) {
      for (const text of ['rollback', stay, 'select 1']) await reader.query(text)
      await expect(reader.query(`select ${call}`)).rejects.toMatchObject({ code: '25006' })
    }
})

test.each([OLDEST, 'txid_current_if_assigned()'])(
  '%s holds over a start, though nothing has committed',
  { timeout: LIMIT_MS },
  async (call) => {
    const start = nodeStarter()
    const first = await start('a')
    await ask(first, 'create table t (n int)')
    await first.kill()
    const second = await start('a')
    const client = await connect(second)
    await client.query('begin; insert into t values (1); rollback; begin; insert into t values (2)')
    const { told } = (await client.query(`select ${call} as told`)).rows[0]
    await client.end()
    await second.stop()
    expect(await ask(await start('a'), `select txid_current() > ${told}`)).toEqual([[true]])
  },
)
