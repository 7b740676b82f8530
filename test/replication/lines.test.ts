/** A former primary has time for its last words, however briefly it has led; nodes without one have time to elect it. */
import { once } from 'node:events'
import { type AddressInfo, createServer } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import { VERSION } from '../../replication/transport/version.ts'
import { Lines } from '../../server/cluster/sessions/lines.ts'
import { Bundle } from '../../server/pgwire/bundle.ts'

/** AuthenticationOk and ReadyForQuery. */
const WELCOME = Buffer.from('5200000008000000005a0000000549', 'hex')

test('the connection that sessions share outlasts a term between two looks', async () => {
  const clock = vi.spyOn(performance, 'now').mockReturnValue(0)
  onTestFinished(() => clock.mockRestore())
  const primary = createServer((socket) =>
    socket.once('data', () => {
      socket.write(WELCOME)
      new Bundle(socket, false, async () => ({ pid: 1, secret: 1 }))
    }),
  ).listen(0, '127.0.0.1')
  onTestFinished(() => void primary.close())
  await once(primary, 'listening')
  const group = { leader: 1 }
  const contacts = () => new Map([[1, { address: `127.0.0.1:${(primary.address() as AddressInfo).port}` }]])
  const roster = { group, version: VERSION, contacts, absentMs: () => 0 }
  const lines = new Lines({
    roster,
    secret: Buffer.alloc(32),
    reaches: () => true,
    syncTimeoutMs: () => 10_000,
    clusterTimeoutMs: () => 0,
  } as never)
  const caller = { database: 'postgres', user: 'postgres', settings: [] } as never
  const [[socket]] = await Promise.all([once(primary, 'connection'), lines.toPrimary(caller)])
  clock.mockReturnValue(3000)
  await lines.toPrimary(caller)
  group.leader = 2
  lines.endDead()
  await sleep(100)
  expect(socket.destroyed).toBe(false)
  clock.mockReturnValue(6000)
  lines.endDead()
  await expect.poll(() => socket.destroyed).toBe(true)
})

test.each([
  { isConnected: false, refusedAt: 3000 },
  { isConnected: true, refusedAt: 9000 },
])('silent nodes are missed after $refusedAt ms, if connected is $isConnected', async ({ isConnected, refusedAt }) => {
  let now = -1000
  const clock = vi.spyOn(performance, 'now').mockImplementation(() => now)
  onTestFinished(() => clock.mockRestore())
  const roster = {
    // Asked once in each round of the wait.
    get group() {
      now += 1000
      return {}
    },
    agreement: {},
    contacts: () => new Map(),
    canElect: false,
    isThere: () => false,
    wouldElect: (votes: (node: number) => boolean) => votes(2),
  }
  const lines = new Lines({ roster, reaches: () => isConnected, clusterTimeoutMs: () => 60_000 } as never)
  await expect(lines.toPrimary({} as never)).rejects.toThrow('too few nodes are there')
  expect(now + 1000).toBe(refusedAt)
})
