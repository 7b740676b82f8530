/** What `alopex/replication` does when disks stall, nodes come back, and programs make the usual mistakes. */
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout as sleep } from 'node:timers/promises'
import { expect, onTestFinished, test, vi } from 'vitest'
import {
  FileStorage,
  HashPartitioner,
  HashRing,
  LWWRegister,
  MemoryStorage,
  MemoryTransport,
  type RaftConfig,
  RaftNode,
  Rendezvous,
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
