/** The rows of subscriptions are as safe from pg_write_all_data as PostgreSQL's pg_subscription is. */
import { expect, onTestFinished, test } from 'vitest'
import { sql } from '../support/doors.ts'
import { startAlopex } from '../support/server.ts'

test('a role that may write all data cannot make or change a subscription', async () => {
  const server = await startAlopex()
  onTestFinished(() => server.dispose())
  const options = 'connect = false, synchronous_commit = off'
  await sql(server, `create subscription s connection 'dbname=none' publication p with (${options})`)
  await sql(server, 'create role writer login in role pg_write_all_data, pg_read_all_data')
  const asWriter = (text: string) => sql(server, text, { user: 'writer' })
  const table = 'alopex_subscription.subscriptions'
  for (const text of [
    `insert into ${table} values ('t', false, '', '[]', 't', '[]')`,
    `update ${table} set slot = 'other'`,
    `delete from ${table}`,
  ])
    await expect(asWriter(text), text).rejects.toMatchObject({ code: '42501' })
  expect(await asWriter(`select name, slot from ${table}`)).toEqual([['s', 's']])
})
