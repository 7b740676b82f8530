/**
 * The threads that work on graphs. Each starts when there is work for it, and keeps no process alive while it has nothing to do.
 * A thread is given a graph's memory with its first task in that graph: taking it costs milliseconds and often a garbage
 * collection, and there may be thousands of small graphs that never need a thread.
 */
import { availableParallelism } from 'node:os'
import { Worker } from 'node:worker_threads'
import { invariant } from '../../../storage/keys/invariant.ts'

/** What a worker is told of a graph; the places are addresses in its memory. */
export interface Attachment {
  readonly memory: WebAssembly.Memory
  readonly module: WebAssembly.Module
  readonly header: number
  readonly contexts: readonly { readonly context: number; readonly stackTop: number; readonly imageAt: number }[]
}

interface Answer {
  readonly id: number
  readonly result?: Uint8Array<ArrayBuffer>
  readonly error?: unknown
}

interface Thread {
  readonly worker: Worker
  /** The number of its context. */
  readonly place: number
  /** Those whose memory it has been given. */
  readonly graphs: Set<number>
  readonly waiting: Map<number, { resolve: (result: Answer['result']) => void; reject: (error: unknown) => void }>
}

/**
 * A closed graph's memory goes when every thread that had it has collected its garbage. V8 does not count shared memory, and an idle
 * thread never collects. So each makes a buffer that V8 does count, and drops it untouched: from 64 MB on that starts a collection,
 * in small steps.
 */
const PRESSURE_BYTES = 65 << 20
/** By then nothing points to the graph any more; those that are closed meanwhile go with it. */
const COLLECT_MS = 2000

export class GraphPool {
  /** Threads there are at most; a graph has a context for each. */
  readonly size: number
  /** By the number of its context; undefined: ended, or not started yet. */
  readonly #threads: (Thread | undefined)[] = []
  readonly #attached = new Map<number, Attachment>()
  readonly #linkers: () => number
  #graphs = 0
  #tasks = 0
  #closed = false
  #collecting: NodeJS.Timeout | undefined

  /** `linkers`: how many of them link a graph in the background. */
  constructor(size = Math.min(4, Math.max(1, availableParallelism())), linkers = (): number => size) {
    this.size = size
    this.#linkers = linkers
  }

  /** A number that names the graph from now on. */
  attach(attachment: Attachment): number {
    invariant(!this.#closed && attachment.contexts.length === this.size, 'a context for every thread')
    const graph = ++this.#graphs
    this.#attached.set(graph, attachment)
    return graph
  }

  detach(graph: number): void {
    this.#attached.delete(graph)
    for (const thread of this.#threads)
      if (thread?.graphs.delete(graph) === true) thread.worker.postMessage({ kind: 'detach', graph })
    if (!this.#closed) this.#collecting ??= setTimeout(() => this.#collect(), COLLECT_MS).unref()
  }

  #collect(): void {
    this.#collecting = undefined
    for (const thread of this.#threads) thread?.worker.postMessage({ kind: 'collect', bytes: PRESSURE_BYTES })
    try {
      void new ArrayBuffer(PRESSURE_BYTES)
    } catch (error) {
      // V8 has collected all that it could before it refused.
      if (!(error instanceof RangeError)) throw error
    }
  }

  /** Goes on with a search in the thread that has the least to do. */
  async run(graph: number, image: Uint8Array<ArrayBuffer>): Promise<Uint8Array<ArrayBuffer>> {
    const loads = Array.from({ length: this.size }, (_, place) => this.#threads[place]?.waiting.size ?? 0)
    const thread = this.#started(loads.indexOf(Math.min(...loads)))
    const result = await this.#ask(thread, { kind: 'run', graph, image }, [image.buffer])
    invariant(result !== undefined, 'a search came back without its image')
    return result
  }

  /** So many threads link the graph's next slots, up to `until`. */
  async link(graph: number, until: number, threads = this.#linkers()): Promise<void> {
    const linking = Array.from({ length: Math.min(threads, this.size) }, (_, place) => this.#started(place))
    await Promise.all(linking.map((thread) => this.#ask(thread, { kind: 'link', graph, until })))
  }

  async close(): Promise<void> {
    this.#closed = true
    await Promise.all(this.#threads.splice(0).map(async (thread) => await thread?.worker.terminate()))
  }

  #started(place: number): Thread {
    invariant(!this.#closed, 'the pool is closed')
    return (this.#threads[place] ??= this.#thread(place))
  }

  #thread(place: number): Thread {
    const worker = new Worker(new URL('./worker.js', import.meta.url), { execArgv: [] })
    const waiting: Thread['waiting'] = new Map()
    const thread: Thread = { worker, place, graphs: new Set(), waiting }
    worker.on('message', ({ id, result, error }: Answer) => {
      const task = waiting.get(id)
      waiting.delete(id)
      // `close` waits for its end, and the process must too.
      if (waiting.size === 0 && !this.#closed) worker.unref()
      if (error !== undefined) task?.reject(error)
      else task?.resolve(result)
    })
    const fail = (error: Error): void => {
      if (this.#threads[place] === thread) this.#threads[place] = undefined
      for (const { reject } of waiting.values()) reject(error)
      waiting.clear()
    }
    worker.on('error', fail)
    worker.on('exit', () => {
      fail(new Error('a thread of the vector indexes ended'))
    })
    worker.unref()
    return thread
  }

  #tell({ worker, place, graphs }: Thread, graph: number): void {
    const attachment = this.#attached.get(graph)
    if (attachment === undefined || graphs.has(graph)) return
    const { contexts, ...shared } = attachment
    worker.postMessage({ kind: 'attach', graph, ...shared, ...contexts[place] })
    graphs.add(graph)
  }

  #ask(
    thread: Thread,
    message: { kind: string; graph: number; until?: number; image?: Uint8Array },
    transfer: ArrayBuffer[] = [],
  ): Promise<Answer['result']> {
    const { worker, waiting } = thread
    const id = ++this.#tasks
    return new Promise((resolve, reject) => {
      this.#tell(thread, message.graph)
      waiting.set(id, { resolve, reject })
      worker.ref()
      worker.postMessage({ id, ...message }, transfer)
    })
  }
}
