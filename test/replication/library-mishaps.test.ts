/** What `alopex/replication` does when disks stall, nodes come back, and programs make the usual mistakes. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import {
  FileStorage,
  HashPartitioner,
  LWWRegister,
  MemoryStorage,
  MemoryTransport,
  type RaftConfig,
  RaftNode,
} from '../../replication/replication.ts'

const QUICK = { min: 30, max: 60 }
const NEVER = { min: 600_000, max: 700_000 }

function made(config: Partial<RaftConfig> & Pick<RaftConfig, 'nodeId' | 'transport'>, storage?: MemoryStorage) {
  const peers = [1, 2, 3].filter((other) => other !== config.nodeId)
  const node = new RaftNode({ peers, electionTimeout: NEVER, heartbeatInterval: 10, ...config }, storage)
  // A stalled disk never lets it end.
  onTestFinished(() => void node.stop())
  return node
}
const until = async (isSo: () => boolean): Promise<void> => {
  while (!isSo()) await sleep(5)
}
const commandsOf = (node: RaftNode): string[] => node.log.read().map(({ command }) => `${command}`)

/** Leaders may change on a busy machine. */
async function propose(node: RaftNode, command: string): Promise<void> {
  while (!commandsOf(node).includes(command)) await node.propose(command).catch(() => sleep(5))
}

class Network extends MemoryTransport {
  isLost: (to: number, message: { kind?: string }) => boolean = () => false
  override send(from: number, to: number, message: object): void {
    if (!this.isLost(to, message)) super.send(from, to, message)
  }
}

test('a node whose disk has not got its term does not lead in it twice', async () => {
  const transport = new Network()
  const stalled = new MemoryStorage()
  stalled.save = () => new Promise(() => {})
  const electionTimeout = { min: 150, max: 160 }
  const first = made({ nodeId: 1, transport, electionTimeout }, stalled)
  const [second, third] = [made({ nodeId: 2, transport }), made({ nodeId: 3, transport })]
  transport.isLost = (to, { kind }) => to === 2 && kind !== 'vote'
  await Promise.all([first, second, third].map((node) => node.start()))
  await until(() => second.term > 0 && third.term > 0)
  await sleep(20)
  first.propose('lost').catch(() => {})
  await sleep(20)
  void first.stop()
  await sleep(5)

  transport.isLost = (to) => to === 3
  const again = made({ nodeId: 1, transport, electionTimeout })
  await again.start()
  await propose(again, 'kept')
  transport.isLost = () => false
  await until(() => third.log.lastIndex > 0)
  expect(commandsOf(third)).toEqual(['kept'])
})

test('a node that stops takes nothing from another with its number', async () => {
  const transport = new MemoryTransport()
  const [old, heir, double] = [1, 2, 3].map(() => made({ nodeId: 2, transport }))
  await old!.start()
  await old!.stop()
  await heir!.start()
  await expect(double!.start()).rejects.toThrow('is there already')
  await Promise.all([old!.stop(), double!.stop()])
  await expect(transport.open(2, () => {})).rejects.toThrow('is there already')
})

test('a node starts again after a save has failed', async () => {
  const storage = new MemoryStorage()
  const node = made({ nodeId: 1, peers: [], transport: new MemoryTransport(), electionTimeout: QUICK }, storage)
  await node.start()
  await propose(node, 'a')
  vi.spyOn(storage, 'save').mockRejectedValueOnce(new Error('no room'))
  await expect(node.propose('b')).rejects.toThrow('no room')
  await node.start()
  await propose(node, 'c')
  expect(commandsOf(node)).toEqual(['a', 'c'])
})

test('a node applies nothing behind a command at which it was stopped', async () => {
  const applied: string[] = []
  const apply = (command: Uint8Array): void => {
    applied.push(`${command}`)
    void node.stop()
  }
  const node = made({ nodeId: 1, peers: [], transport: new MemoryTransport(), electionTimeout: QUICK, apply })
  await node.start()
  await until(() => node.isLeader())
  await Promise.allSettled([node.propose('a'), node.propose('b')])
  expect(applied).toEqual(['a'])
})

test('a node whose `apply` throws does not go on without that command', async () => {
  const apply = (): void => {
    throw new Error('not understood')
  }
  const node = made({ nodeId: 1, peers: [], transport: new MemoryTransport(), electionTimeout: QUICK, apply })
  await node.start()
  await until(() => node.isLeader())
  const uncaught = vi.fn()
  process.setUncaughtExceptionCaptureCallback(uncaught)
  onTestFinished(() => process.setUncaughtExceptionCaptureCallback(null))
  await expect(node.propose('a')).rejects.toThrow('not understood')
  expect([node.isLeader(), uncaught.mock.calls.length]).toEqual([false, 1])
})

test('a file is read in pieces, wherever its records end', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-raft-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const storage = new FileStorage(join(folder, 'log'))
  const commands = [700_000, 700_000, 1, 2_500_000, 1].map((bytes, place) => Buffer.alloc(bytes, `${place}abcdef`))
  for (const [place, data] of commands.entries())
    await storage.save({ term: 1, votedFor: undefined, commit: 0 }, [
      { index: place + 1, term: 1, data, change: undefined },
    ])
  const { entries } = (await storage.load())!
  expect(commands.map((command, place) => command.equals(entries[place]!.data))).toEqual(commands.map(() => true))
})

test('keys that are no strings keep their one place, with one warning', () => {
  const warn = vi.spyOn(process, 'emitWarning').mockImplementation(() => {})
  const [one, other] = [42, 43].map((key) => new HashPartitioner().shardOf(key as unknown as string))
  expect(one).toBe(other)
  expect(warn).toHaveBeenCalledExactlyOnceWith(expect.stringContaining('String(key)'))
  warn.mockRestore()
})

test('registers without names agree on what was set at the same time', () => {
  const [one, two] = [new LWWRegister<string>(), new LWWRegister<string>()]
  one.set('a', 1)
  two.set('b', 1)
  one.merge(two)
  two.merge(one)
  expect(one.value()).toBe(two.value())
})

test('what a register is set to without a time can be replaced', () => {
  const register = new LWWRegister<string>('a')
  expect([register.set('first'), register.set('second'), register.set('old', 1)]).toEqual([true, true, false])
  expect(register.value()).toBe('second')
})

test('what an earlier release has set without a time is older than all else', () => {
  const loaded = () => new LWWRegister<string>('a', JSON.parse('{"value":"timeless","node":"a"}'))
  const [set, merged, other] = [loaded(), loaded(), new LWWRegister<string>('b')]
  set.set('new')
  other.set('new', 1)
  other.merge(merged)
  merged.merge(other)
  expect([set.value(), merged.value(), other.value()]).toEqual(['new', 'new', 'new'])
})
