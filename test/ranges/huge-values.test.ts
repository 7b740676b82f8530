/** A message with a huge value keeps nodes silent for longer than they are usually waited for. */
import { expect, test, vi } from 'vitest'
import { Copy } from '../../replication/ranges/copy.ts'
import type { Host } from '../../replication/ranges/host.ts'
import { Link, type LinkOptions } from '../../replication/ranges/link.ts'
import type { CopiedPage } from '../../replication/ranges/messages.ts'
import { Replica, type ReplicaEvents } from '../../replication/ranges/replica.ts'
import { WriteBatch } from '../../storage/engine/batch.ts'
import { openMemoryEngine } from '../../storage/engine/memory.ts'
import { nodeId, rangeId, timestamp } from '../../storage/keys/brand.ts'
import { systemClock } from '../../storage/keys/clock.ts'
import { TABLES } from '../../storage/keys/map.ts'
import { Whereabouts } from '../../storage/router/whereabouts.ts'

function batchOf(megabytes: number): WriteBatch {
  const batch = new WriteBatch()
  batch.put(TABLES.from, timestamp(1), Buffer.alloc(megabytes << 20))
  return batch
}

test.each([
  [1, 2],
  [20, 12],
])('a request of %i MB is given up after %i looks without a leader', (megabytes, looks) => {
  const link = new Link({
    range: rangeId(2),
    whereabouts: new Whereabouts(),
    nextStream: () => [1, 1],
    leader: () => undefined,
    near: () => ({ applied: 0 }),
  } as unknown as LinkOptions)
  const done = vi.fn()
  link.append(batchOf(megabytes), done)
  for (let look = 1; look <= looks; look++) {
    expect(done).not.toHaveBeenCalled()
    link.look(link.busyLooks)
  }
  expect(done.mock.calls).toMatchObject([[{ reason: { kind: 'range-away' } }, 0]])
})

test('a page that came too late is waited for the next time, and asked for once', async () => {
  const send = vi.fn()
  const host = { engine: openMemoryEngine(), clock: systemClock, system: {}, send } as unknown as Host
  const replica = new Replica(host, {} as ReplicaEvents, { ...TABLES, id: rangeId(2), epoch: 1 }, 'lacking')
  const data = batchOf(20).serialize()
  const attempt = () => {
    send.mockClear()
    replica.copy = new Copy(host, replica.entry, nodeId(2), 0)
    const copied = replica.copy.run(async () => {})
    for (let look = 0; look < 12; look++) replica.look()
    replica.takePage({ id: send.mock.lastCall![1].id, making: 1, term: 7, data } as CopiedPage)
    return copied
  }
  expect(await attempt()).toBeUndefined()
  expect(await attempt()).toMatchObject({ term: 7 })
  expect(send).toHaveBeenCalledOnce()
})
