/** Which thread counts as busy, without real threads. */
import { expect, test } from 'vitest'
import type { Terms } from '../../sql/executor/exchange/loans.ts'
import { type Owner, Threads } from '../../sql/executor/exchange/threads.ts'

test('a thread is not busy with a new loan because it was busy before', () => {
  const link = { order() {}, answer() {}, workedMs: () => 0, close: async () => {} }
  const options = { count: 1, workMemBytes: 1, idleMs: 1000, start: () => link, workedMs: () => 0, freeCores: () => 0 }
  const threads = new Threads(options, () => {})
  const thread = threads.all[0]!
  const lend = () => thread.lend({} as Terms, {} as Owner)
  thread.wake()
  thread.isAnswering = true
  lend()
  expect(threads.idle(0, false)).toHaveLength(1)
  thread.isAnswering = true
  lend()
  expect(threads.idle(0, false)).toHaveLength(0)
})
