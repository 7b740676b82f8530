/**
 * The server's other threads as Node's workers (thread.ts is their side). Orders and reports are messages; a question about the
 * catalog is answered on a port of its own, because its thread stands still until then:
 *
 *     thread:  report the question → wait for the bell → take the answer from the port
 *     here:    put the answer on the port → ring
 */
import { createRequire } from 'node:module'
import { performance } from 'node:perf_hooks'
import { getHeapStatistics } from 'node:v8'
import { MessageChannel, type MessagePort, Worker } from 'node:worker_threads'
import type { Link, LinkEvents, ThreadOptions } from '../../sql/executor/exchange/threads.ts'
import type { ThreadLine } from '../cluster/far/messages.ts'
import { senderIdleMs } from '../socket-pump.ts'
import { freeCoresMeter } from './cores.ts'

export interface ThreadPlace {
  /** The store's folder. */
  readonly path: string
  readonly spillFolder: string
}
export interface ThreadData extends ThreadPlace {
  readonly answers: MessagePort
  readonly bell: Int32Array
  readonly heapBytes: number
  readonly version: string
  /** On the coordinator of a distributed cluster: the way to rows that lie on other nodes. */
  readonly line: ThreadLine | undefined
}

/** Of the package, as this thread first read it. */
export const packageVersion = (): string =>
  (createRequire(import.meta.url)('../../package.json') as { version: string }).version

const MB = 2 ** 20
const HEAP_MB_MIN = 256
/**
 * Beyond its share, before V8 ends a thread and the connections it has: a few of the longest texts, each made in one go. Work that
 * has outgrown the share is refused at its next look at the heap, and goes back to the sessions' thread.
 */
const SPARE_MB = 1024
/** Rows die young, and most of a thread's memory would be room for them. */
const YOUNG_MB = 12
/** Of a thread's heap, what the work_mem of its statements may add up to: one of them may take several times its own. */
const WORK_MEM_SHARE = 1 / 4
const IDLE_MS = 10_000

const ownHeapMb = (): number => Math.floor(getHeapStatistics().heap_size_limit / MB)

/** Together their heaps may grow as large as this thread's. */
export function workerThreads(
  count: number,
  place: ThreadPlace,
  openLine?: () => ThreadLine | undefined,
): ThreadOptions {
  const heapMb = Math.max(HEAP_MB_MIN, Math.floor(ownHeapMb() / count))
  return {
    count,
    workMemBytes: heapMb * MB * WORK_MEM_SHARE,
    idleMs: IDLE_MS,
    start: (events) => start(place, heapMb, events, openLine?.()),
    workedMs: () => performance.eventLoopUtilization().active,
    freeCores: freeCoresMeter(senderIdleMs),
  }
}

function start(place: ThreadPlace, heapMb: number, events: LinkEvents, line: ThreadLine | undefined): Link {
  const { port1: answers, port2 } = new MessageChannel()
  const bell = new Int32Array(new SharedArrayBuffer(4))
  const worker = new Worker(new URL('../bin/thread.js', import.meta.url), {
    workerData: {
      ...place,
      answers: port2,
      bell,
      heapBytes: heapMb * MB,
      version: packageVersion(),
      line,
    } satisfies ThreadData,
    transferList: line === undefined ? [port2] : [port2, line.port],
    resourceLimits: {
      maxOldGenerationSizeMb: Math.min(heapMb + SPARE_MB, Math.max(heapMb, ownHeapMb())),
      maxYoungGenerationSizeMb: YOUNG_MB,
    },
  })
  let failure: Error | undefined
  worker.on('message', events.report)
  worker.on('error', (error) => {
    failure = error
  })
  worker.on('exit', (code) => {
    answers.close()
    events.ended(failure?.message ?? `exit code ${code}`)
  })
  return {
    order: (order) => worker.postMessage(order),
    workedMs: () => worker.performance.eventLoopUtilization().active,
    answer(answer) {
      answers.postMessage(answer)
      Atomics.store(bell, 0, 1)
      Atomics.notify(bell, 0)
    },
    async close() {
      await worker.terminate()
    },
  }
}
