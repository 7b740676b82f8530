/** Each snapshot on a replica has its own alopex.max_replica_read, though the primary hears only of the oldest. */
import { expect, onTestFinished, test, vi } from 'vitest'
import { ReplicaReaders } from '../../server/cluster/sessions/readers.ts'
import { nodeId } from '../../storage/keys/brand.ts'
import { endOfMillisecond } from '../../storage/keys/clock.ts'

const MINUTE_MS = 60_000

test.each([0, 600])('a snapshot whose time is over takes no younger one along: clock set back by %i min', (back) => {
  vi.useFakeTimers({ toFake: ['Date', 'performance'] })
  onTestFinished(() => void vi.useRealTimers())
  const roster = { contacts: () => new Map([[2, {}]]), absentMs: () => 0 }
  const readers = new ReplicaReaders({ roster, syncTimeoutMs: () => 1, replicaReadMs: () => 60 * MINUTE_MS } as never)
  readers.look()
  const forgotten = endOfMillisecond(Date.now())
  readers.heard(nodeId(2), forgotten, true)
  vi.advanceTimersByTime(55 * MINUTE_MS)
  const dump = endOfMillisecond(Date.now())
  expect(readers.oldest()).toBe(forgotten)
  vi.setSystemTime(Date.now() - back * MINUTE_MS)
  vi.advanceTimersByTime(10 * MINUTE_MS)
  expect(readers.oldest()).toBeGreaterThan(forgotten)
  expect(readers.oldest()).toBeLessThanOrEqual(dump)
})
