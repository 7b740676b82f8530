/** The pure core. `node test/sync/schedules.ts` runs 10,000 schedules. */
import { expect, test } from 'vitest'
import { acknowledge, backoffMs, maySend, NEW_LINK, nextBatch } from '../../replication/sync/delivery.ts'
import { itemsOf, minus, plus } from '../../replication/sync/values.ts'
import { runSchedules } from './schedule.ts'

test('300 schedules converge and lose no write', () => {
  expect(runSchedules(1, 300)).toBeGreaterThan(300)
})

test('counters are exact', () => {
  expect([plus('9007199254740993', '1'), plus('0.1', '0.2'), minus('0.5', '0.75'), minus('-1', '-1.0')]).toEqual([
    '9007199254740994',
    '0.3',
    '-0.25',
    '0.0',
  ])
})

test("a set's items are those of a plain array", () => {
  expect([...itemsOf('{a,"b,}\\"\\\\",NULL,""}')!]).toEqual(['a', '"b,}\\"\\\\"', 'NULL', '""'])
  expect(['{{1},{2}}', '[0:1]={1,2}', null].map(itemsOf)).toEqual([undefined, undefined, undefined])
})

test('a batch is sent again at growing intervals, also after the clock was set back', () => {
  const policy = { batchSize: 2, maxRetries: 5, retryIntervalMs: 5000, ackTimeoutMs: 10_000 }
  const rows = [1, 2, 3, 4].map((sequence) => ({ sequence, bytes: 1, source: sequence === 2 ? 'peer' : null }))
  const first = nextBatch(NEW_LINK, rows, 'peer', 1e9, policy)
  expect(first.rows.map(({ sequence }) => sequence)).toEqual([1, 3])
  expect([1e9 + 9999, 1e9 + 10_000, 0].map((now) => maySend(first.link, now, policy))).toEqual([false, true, true])
  expect(nextBatch(first.link, rows, 'peer', 2e9, policy).link).toMatchObject({ attempts: 1, dueAt: 2e9 + 15_000 })
  expect([1, 2, 3, 7, 99].map((attempts) => backoffMs(attempts, policy) / 1000)).toEqual([5, 10, 20, 320, 320])
  expect([3, 4].map((upTo) => acknowledge(first.link, upTo).acknowledged)).toEqual([3, 0])
})
