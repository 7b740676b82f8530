/** A session whose work is passed on sees what one of the primary would. */
import pg from 'pg'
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

test.each(MODES)('DROP DATABASE WITH (FORCE): %s', { tags: 'slow', timeout: LIMIT_MS }, async (mode) => {
  const { primary, replica } = await startPair(mode)
  for (const afterwards of ['', 'create database d']) {
    await ask(replica, 'create database d')
    const client = new pg.Client({ host: replica.host, port: replica.port, user: 'postgres', database: 'd' })
    const errors: unknown[] = []
    client.on('error', (error) => errors.push(error))
    const ended = new Promise<void>((resolve) => client.on('end', resolve))
    await client.connect()
    await client.query('create table early ()')
    await ask(primary, 'drop database d with (force)')
    await ask(primary, afterwards)
    await new Promise((resolve) => client.query('create table late ()', (error) => resolve(errors.push(error))))
    // A replica may have noticed by itself.
    expect(errors[0]).toMatchObject({ code: mode === 'cluster' ? '57P01' : expect.stringMatching(/57P0[14]/) })
    await ended
  }
})

test.each(MODES)(
  'EXECUTE and a driver find each other’s statements: %s',
  { tags: 'slow', timeout: LIMIT_MS },
  async (mode) => {
    const client = await connect((await startPair(mode)).replica)
    const rowsOf = async (query: string | pg.QueryConfig) => (await client.query(query)).rows
    for (const name of 'abcde') await client.query({ name, text: 'select n + $1 as n from t', values: [1] })
    await client.query({ name: 'writes', text: 'update t set n = 1' })
    expect(await rowsOf('execute a(2)')).toEqual([{ n: 3 }])
    expect(await rowsOf({ name: 'outer', text: 'execute b(3)' })).toEqual([{ n: 4 }])
    expect(await rowsOf('explain (costs off) execute writes')).toContainEqual({ 'QUERY PLAN': 'Update on t' })
    await client.query('begin; create table u as execute c(1); drop table t')
    await expect(rowsOf('execute d(1)')).rejects.toMatchObject({ code: '42P01' })
    await expect(rowsOf('execute d(1)')).rejects.toMatchObject({ code: '25P02' })
    await client.query('rollback')
    expect(await rowsOf('execute d(1)')).toEqual([{ n: 2 }])
    await client.query('execute e(1); deallocate e')
    await expect(rowsOf('execute e(1)')).rejects.toMatchObject({ code: '26000' })

    await client.query('create table gone ()')
    await client.query({ name: 'stale', text: 'table gone' })
    await client.query('drop table gone')
    expect(await client.query('deallocate all; prepare stale as select 2 as n; execute stale')).toMatchObject([
      {},
      {},
      { rows: [{ n: 2 }] },
    ])

    await client.query('prepare p as table t')
    // The driver sends no Parse for a statement that it believes to have prepared.
    Object.assign(client.connection, { parsedStatements: { p: 'table t' } })
    expect(await rowsOf({ name: 'p', text: 'table t' })).toEqual([{ n: 1 }])
  },
)
