/** A database closes under its listener, as when a node's role changes, while another thread has its connections. */
import { expect, onTestFinished, test } from 'vitest'
import { defaultRules } from '../../server/auth/hba.ts'
import { createListener } from '../../server/listening/listener.ts'
import { createLog } from '../../server/monitoring/log.ts'
import { RawClient } from '../server/raw-client.ts'
import { openWithThread } from './in-process.ts'
import { NEVER_LENT, rows, rowsOf } from './lent.ts'

test.each([
  ['late', 50],
  ['lost', undefined],
])('clients hear 57P01 when the recall is %s', async (_, recallMs) => {
  const { database, close } = await openWithThread((real) => ({
    ...real,
    start(events) {
      const link = real.start(events)
      const order: typeof link.order = (each) => {
        if (each.kind !== 'recall') link.order(each)
        else if (recallMs !== undefined) setTimeout(() => link.order(each), recallMs)
      }
      return { ...link, order }
    },
  }))
  const listener = createListener({ database, log: createLog('silent'), hba: defaultRules(false) })
  onTestFinished(() => listener.close(0))
  const { port } = (await listener.listen({ host: '127.0.0.1', port: 0 })) as { port: number }
  const as = { user: 'postgres', database: 'alopex' }
  const [client, admin] = [await RawClient.start(port, as), await RawClient.start(port, { ...as, options: NEVER_LENT })]
  await rows(admin, 'create table t (id int primary key)')
  const LENT_ONES = "select count(*) from pg_stat_activity where wait_event = 'Thread1'"
  await expect.poll(() => rows(client, 'select from t where id = 1').then(() => rows(admin, LENT_ONES))).toEqual(['1'])
  await close()
  expect(rowsOf(await client.rest())).toEqual(['FATAL 57P01 terminating connection due to administrator command'])
})
