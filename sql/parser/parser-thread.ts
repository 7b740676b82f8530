/**
 * The thread that parses long texts (thread.js): one text at a time, its tree put together from pieces, with a turn of the event
 * loop between them. It is started when it is first wanted and ends when it has had nothing to do for a while, which gives
 * the memory of large trees back.
 */
import { Worker } from 'node:worker_threads'
import type { RawStmt } from '@pgsql/types'
import type { Failure } from './grammar.js'

export interface Tree {
  readonly stmts?: readonly RawStmt[]
}
export type Parsed =
  | { readonly kind: 'tree'; readonly tree: Tree }
  | { readonly kind: 'failed'; readonly failure: Failure }
  /** The text is nested too deeply, or too large. */
  | { readonly kind: 'lost' }

interface Answer {
  readonly failure?: Failure
  readonly lost?: string
  readonly json?: string
  readonly at?: readonly (string | number)[]
  readonly from?: number
  readonly to?: number
}

/** Characters from which on a text is parsed in a thread of its own: a shorter one takes some milliseconds. */
export const LONG_TEXT = 32 * 1024
/** Characters that are sent at once. */
const PART = 1 << 19

const IDLE_MS = 5000

export class ParserThread {
  readonly #data: { readonly factory: string; readonly compiled: WebAssembly.Module }
  #worker: Worker | undefined
  /** Ends with the last text that was given. */
  #last: Promise<unknown> = Promise.resolve()
  #waiting = 0
  #idle: NodeJS.Timeout | undefined

  constructor(data: { factory: string; compiled: WebAssembly.Module }) {
    this.#data = data
  }

  async parse(sql: string): Promise<Parsed> {
    clearTimeout(this.#idle)
    this.#waiting++
    const parsed = this.#last.then(() => this.#parse(sql))
    // A thread that has failed may have half a text.
    this.#last = parsed.catch(() => this.#end())
    try {
      return await parsed
    } finally {
      if (--this.#waiting === 0) this.#idle = setTimeout(() => this.#end(), IDLE_MS).unref()
    }
  }

  async #parse(sql: string): Promise<Parsed> {
    const worker = (this.#worker ??= this.#start())
    let sent = 0
    for (; sql.length - sent > PART; sent += PART) {
      worker.postMessage({ part: sql.slice(sent, sent + PART) })
      await new Promise((resolve) => setImmediate(resolve))
      if (this.#worker !== worker) return { kind: 'lost' }
    }
    const { failure, json } = await ask(worker, sql.slice(sent))
    if (failure !== undefined) return { kind: 'failed', failure }
    if (json === undefined) {
      this.#end()
      return { kind: 'lost' }
    }
    const tree = JSON.parse(json) as Tree
    for (;;) {
      const piece = await ask(worker, null)
      if (piece.at === undefined) return piece.lost === undefined ? { kind: 'tree', tree } : { kind: 'lost' }
      if (piece.from !== undefined) {
        const holder = at(tree, piece.at.slice(0, -1)) as Record<string | number, unknown>
        holder[piece.at.at(-1)!] = sql.slice(piece.from, piece.to)
        continue
      }
      const list = at(tree, piece.at)
      for (const element of JSON.parse(piece.json!) as unknown[]) (list as unknown[]).push(element)
    }
  }

  #start(): Worker {
    const worker = new Worker(new URL('./thread.js', import.meta.url), { execArgv: [], workerData: this.#data })
    // The text that it had is lost, and the next gets another thread.
    return worker.on('error', () => this.#worker === worker && this.#end())
  }

  #end(): void {
    void this.#worker?.terminate()
    this.#worker = undefined
  }
}

function at(tree: Tree, path: readonly (string | number)[]): unknown {
  let node: unknown = tree
  for (const key of path) node = (node as Record<string | number, unknown>)[key]
  return node
}

/** One message and its answer. A thread that ends instead has run out of memory. */
function ask(worker: Worker, message: string | null): Promise<Answer> {
  return new Promise((resolve) => {
    const done = (answer: Answer): void => {
      worker.off('message', done).off('error', failed)
      worker.unref()
      resolve(answer)
    }
    const failed = (error: Error): void => done({ lost: error.message })
    worker.ref()
    worker.on('message', done).on('error', failed).postMessage(message)
  })
}
