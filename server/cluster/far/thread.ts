/**
 * The courier's own side (courier.ts): it answers other nodes' reads from this node's store, and carries the reads of this node's
 * threads to the others. Couriers have a mesh of their own, with the cluster's secret and certificates.
 */
import { parentPort, workerData } from 'node:worker_threads'
import { Mesh } from '../../../replication/transport/mesh.ts'
import { type Engine, EngineError } from '../../../storage/engine/engine.ts'
import { openRocksEngine } from '../../../storage/engine/rocksdb.ts'
import type { NodeId } from '../../../storage/keys/brand.ts'
import { answerRead, type Read, routesOf } from '../../../storage/router/far/reads.ts'
import { Whereabouts } from '../../../storage/router/whereabouts.ts'
import { BEHIND, Errands } from './errands.ts'
import { steadyClock } from './line.ts'
import type { CourierData, LineEnd, Order, Peer, Question, Reading, Reply, Report } from './messages.ts'

/** How often a copy that is behind is looked at. */
const AGAIN_MS = 1
/** For the many spans of one read: each may be full of deleted rows. */
const SPANS_MS = 50
/** How often the others are told that the main thread reads. */
const READING_MS = 100

const report = (what: Report): void => parentPort!.postMessage(what)

export async function serveCourier(): Promise<void> {
  const { path, cluster, secret, self, address, whereabouts: memory, reads } = workerData as CourierData
  const engine = openRocksEngine({ path })
  const whereabouts = new Whereabouts(memory)
  const errands = new Errands(self, steadyClock, (to, question) => mesh.send(to, question))
  const mesh: Mesh = new Mesh({
    cluster,
    secret: Buffer.from(secret, 'hex'),
    self,
    received(message, from) {
      if ('isReading' in (message as Question | Reading)) return report({ kind: 'reading', node: from })
      const { id, read, waitMs } = message as Question
      const until = performance.now() + waitMs
      const attempt = (isFirst = false): void => {
        const answer = answerOrRefusal(engine, whereabouts, read)
        if (answer === BEHIND && isFirst) tellCommitted(read)
        if (answer === BEHIND && performance.now() < until) setTimeout(attempt, AGAIN_MS)
        else mesh.answer(from, { id, answer } satisfies Reply)
      }
      attempt(true)
    },
    lost() {},
    answers: {
      received: (message, from) => errands.replied(from, message as Reply),
      connected: (node, isConnected) => errands.connected(node, isConnected),
    },
  })
  const listening = await mesh.listen(address).then(
    (port) => ({ port }),
    async (error: Error) => ({ port: await mesh.listen({ ...address, port: 0 }), refusal: error.message }),
  )
  let known = new Map<NodeId, Peer>()
  const setPeers = (peers: readonly Peer[]): void => {
    const before = known
    known = new Map(peers.map((peer) => [peer.node, peer]))
    mesh.setPeers(known)
    for (const node of new Set([...before.keys(), ...known.keys()])) {
      const [was, is] = [before.get(node), known.get(node)]
      if (was?.port !== is?.port || was?.host !== is?.host) errands.connected(node, undefined)
    }
  }
  let toldAt = 0
  const tellReading = (): void => {
    if (performance.now() - toldAt < READING_MS) return
    toldAt = performance.now()
    for (const node of known.keys()) mesh.send(node, { isReading: true } satisfies Reading)
  }
  parentPort!.on('message', (order: Order) => {
    if (order.kind === 'line')
      serveLine(order.end, errands, () => {
        reads[0]!++
        if (order.isMain) tellReading()
      })
    else if (order.kind === 'close') void Promise.all([mesh.close(), engine.close()]).then(() => process.exit())
    else {
      errands.names = order.names
      setPeers(order.peers)
    }
  })
  report({ kind: 'listening', ...listening })
}

function answerOrRefusal(engine: Engine, whereabouts: Whereabouts, read: Read): Reply['answer'] {
  try {
    const until = performance.now() + SPANS_MS
    const answer = answerRead(engine, whereabouts, read, () => performance.now() > until)
    if (answer !== undefined) return answer
  } catch (error) {
    if (error instanceof EngineError) return `cannot read its store (${error.message})`
    throw error
  }
  return routesOf(read).every((route) => whereabouts.has({ ...route, index: 0, lastId: 0 })) ? BEHIND : 'has no copy'
}

function tellCommitted(read: Read): void {
  for (const { id, index, entryTerm } of routesOf(read))
    if (entryTerm !== undefined) report({ kind: 'committed', range: id, position: { index, term: entryTerm } })
}

function serveLine({ port, bell }: LineEnd, errands: Errands, served: () => void): void {
  port.on('message', (question: Question) =>
    errands.run(question, (answer) => {
      port.postMessage({ id: question.id, answer: withOwnBytes(answer) } satisfies Reply)
      Atomics.add(bell, 0, 1)
      Atomics.notify(bell, 0)
      served()
    }),
  )
}

/** A view takes all the memory that it lies in along to the other thread. */
function withOwnBytes(answer: Reply['answer']): Reply['answer'] {
  if (typeof answer === 'string' || !('found' in answer) || answer.found === undefined) return answer
  return { ...answer, found: { ...answer.found, value: new Uint8Array(answer.found.value) } }
}
