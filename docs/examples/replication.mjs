// Each part of alopex/replication once, in one process: node replication.mjs
import { setTimeout as sleep } from 'node:timers/promises'
import { Config, Database } from 'alopex'
import * as parts from 'alopex/replication'

const { GCounter, HashRing, JumpHash, LWWRegister, MemoryStorage, ORSet, Ordering, RaftNode } = parts
const { TransactionCoordinator, VectorClock } = parts

// Three nodes agree.
const agreed = []
const nodes = [1, 2, 3].map((nodeId) => {
  const peers = [1, 2, 3].filter((other) => other !== nodeId)
  const apply = (command) => nodeId === 1 && agreed.push(`${command}`)
  const config = { nodeId, peers, electionTimeout: { min: 150, max: 300 }, heartbeatInterval: 50, apply }
  return new RaftNode(config, new MemoryStorage())
})
for (const node of nodes) await node.start()
while (agreed.length === 0) {
  await nodes.find((node) => node.isLeader())?.propose('SET x = 1').catch(console.error) // another one leads by now
  await sleep(100)
}
for (const node of nodes) await node.stop()
console.log(agreed[0])

// Where a key lies.
const ring = new HashRing(150)
for (const name of ['node-1', 'node-2', 'node-3']) ring.addNode(name)
console.log(ring.getNodes('user:123', 3).length, JumpHash.hash('user:123', 3) < 3)

// Two databases commit together.
const open = () => Database.open(Config.default().path(':memory:').set('max_prepared_transactions', '10'))
const [east, west] = [await open(), await open()]
for (const db of [east, west]) await db.execute('CREATE TABLE stock AS SELECT 10 AS foxes')
const coordinator = new TransactionCoordinator({ east: east.pool, west: west.pool })
const tx = await coordinator.begin()
await tx.executeOnShard('east', 'UPDATE stock SET foxes = foxes - 3')
await tx.executeOnShard('west', 'UPDATE stock SET foxes = foxes + 3')
await coordinator.commit(tx)
for (const db of [east, west]) {
  console.log((await db.query('SELECT foxes FROM stock'))[0].foxes)
  await db.close()
}

// Data that merges.
const [counter, remoteCounter] = [new GCounter(1), new GCounter(2)]
counter.increment(5)
remoteCounter.increment(2)
counter.merge(remoteCounter)
console.log(`Count: ${counter.value()}`)
const register = new LWWRegister()
register.set('value', Date.now())
const set = new ORSet(1)
set.add('item')
set.remove('item')
console.log(register.value(), set.has('item'))

// What came first.
const [clock, remoteClock] = [new VectorClock(), new VectorClock()]
const words = { [Ordering.Before]: 'Happened before', [Ordering.After]: 'Happened after', [Ordering.Concurrent]: 'Concurrent events' }
clock.increment(1)
remoteClock.increment(2)
console.log(words[clock.compare(remoteClock)])
clock.merge(remoteClock)
console.log(words[clock.compare(remoteClock)], '/', words[remoteClock.compare(clock)])
