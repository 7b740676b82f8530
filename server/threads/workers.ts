/**
 * The server's other threads as Node's workers (thread.ts is their side). Orders and reports are messages; a question about the
 * catalog is answered on a port of its own, because its thread stands still until then:
 *
 *     thread:  report the question → wait for the bell → take the answer from the port
 *     here:    put the answer on the port → ring
 */
import { createRequire } from 'node:module'
import { performance } from 'node:perf_hooks'
import { MessageChannel, type MessagePort, Worker } from 'node:worker_threads'
import type { Link, LinkEvents, ThreadOptions } from '../../sql/executor/exchange/threads.ts'
import { HEAP_BYTES, heapBytesMax, measureHeap, type SharedHeaps, shareHeaps } from '../../sql/types/heap.ts'
import type { ThreadLine } from '../cluster/far/messages.ts'
import { senderIdleMs } from '../socket-pump.ts'
import { freeCoresMeter, THREADS_MAX } from './cores.ts'
import { Reports } from './reports.ts'

export interface ThreadPlace {
  /** The store's folder. */
  readonly path: string
  readonly spillFolder: string
}
export interface ThreadData extends ThreadPlace {
  readonly reports: MessagePort
  readonly answers: MessagePort
  readonly bell: Int32Array
  readonly heaps: SharedHeaps
  readonly version: string
  /** On the coordinator of a distributed cluster: the way to rows that lie on other nodes. */
  readonly line: ThreadLine | undefined
}

/** Of the package, as this thread first read it. */
export const packageVersion = (): string =>
  (createRequire(import.meta.url)('../../package.json') as { version: string }).version

const MB = 2 ** 20
const SHARE_MB_MIN = 256
/** Rows die young, and most of a thread's memory would be room for them. */
const YOUNG_MB = 12
/** Of a thread's share of the heaps, what the work_mem of its statements may add up to: one of them may take several times its own. */
const WORK_MEM_SHARE = 1 / 4
const IDLE_MS = 10_000

const OWN_HEAP_MB = Math.floor(HEAP_BYTES / MB)

/** See `SharedHeaps`; 0: the place is free. A thread may get a successor before it has ended. */
const usedMb = new Int32Array(new SharedArrayBuffer(4 * 2 * THREADS_MAX))

export function workerThreads(
  count: number,
  place: ThreadPlace,
  openLine?: () => ThreadLine | undefined,
): ThreadOptions {
  shareHeaps({ used: usedMb, own: 0, bytesMax: heapBytesMax() })
  const shareMb = Math.max(SHARE_MB_MIN, Math.floor(OWN_HEAP_MB / count))
  return {
    count,
    workMemBytes: shareMb * MB * WORK_MEM_SHARE,
    idleMs: IDLE_MS,
    start: (events) => start(place, events, openLine?.()),
    workedMs: () => performance.eventLoopUtilization().active,
    freeCores: freeCoresMeter(senderIdleMs),
  }
}

function start(place: ThreadPlace, events: LinkEvents, line: ThreadLine | undefined): Link {
  const own = usedMb.indexOf(0, 1)
  if (own < 0) throw new Error('too many threads have not ended yet')
  const { port1: answers, port2 } = new MessageChannel()
  const reports = new Reports(events)
  const bell = new Int32Array(new SharedArrayBuffer(4))
  const worker = new Worker(new URL('../bin/thread.js', import.meta.url), {
    // A program's flags may not suit a thread: with --input-type none starts.
    execArgv: [],
    workerData: {
      ...place,
      reports: reports.port,
      answers: port2,
      bell,
      heaps: { used: usedMb, own, bytesMax: heapBytesMax() },
      version: packageVersion(),
      line,
    } satisfies ThreadData,
    transferList: [reports.port, port2, ...(line === undefined ? [] : [line.port])],
    resourceLimits: {
      maxOldGenerationSizeMb: Math.max(SHARE_MB_MIN, OWN_HEAP_MB),
      maxYoungGenerationSizeMb: YOUNG_MB,
    },
  })
  usedMb[own] = 1
  let failure: Error | undefined
  reports.listen()
  worker.on('error', (error: Error) => {
    failure = error
  })
  worker.on('exit', (code) => {
    usedMb[own] = 0
    reports.close()
    answers.close()
    events.ended(failure?.message ?? `exit code ${code}`)
  })
  return {
    order(order) {
      if (order.kind === 'start') measureHeap()
      worker.postMessage(order)
    },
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
