/**
 * Queries over a snapshot in a browser, the same SQL as a server's. The engine runs in a worker, so the page stays smooth:
 *
 *     const viewer = await AlopexViewer.loadSnapshot('https://example.com/data/snapshot.alopex')
 *     await viewer.query('SELECT * FROM products WHERE category = ?', ['electronics'])
 *     await viewer.vectorSearch({ table: 'documents', queryVector, similarity: 'cosine', limit: 10 })
 */

import type { Answer } from './answer.ts'
import { numbered } from './placeholders.ts'
import { parsed, type Row } from './values.ts'
import { searchOf, type VectorSearch } from './vector-search.ts'
import type { Request, Response } from './worker.ts'

export type { Answer, Column } from './answer.ts'
export type { Row } from './values.ts'
export type { VectorSearch } from './vector-search.ts'

/** An error of the database: `code` is its SQLSTATE. */
export class AlopexError extends Error {
  override readonly name = 'AlopexError'
  readonly code: string | undefined
  readonly detail: string | undefined
  readonly hint: string | undefined
  readonly position: number | undefined
  constructor(message: string, code: string | undefined, fields: Readonly<Record<string, unknown>>) {
    super(message)
    this.code = code
    this.detail = fields.detail as string | undefined
    this.hint = fields.hint as string | undefined
    this.position = fields.position as number | undefined
  }
}

type Asked = Request extends infer R ? (R extends unknown ? Omit<R, 'number'> : never) : never

export class AlopexViewer {
  readonly #worker: Worker
  readonly #waiting = new Map<number, { resolve(answer: Answer | undefined): void; reject(error: Error): void }>()
  #asked = 0
  #isClosed = false
  /** Bytes of the snapshot that were needed so far. */
  loadedBytes = 0

  private constructor(worker: Worker) {
    this.#worker = worker
    worker.onmessage = ({ data: response }: MessageEvent<Response>) => this.#answered(response)
    worker.onerror = ({ message }) => {
      for (const { reject } of this.#waiting.values())
        reject(new AlopexError(`the viewer's worker failed: ${message}`, '58000', {}))
      this.#waiting.clear()
    }
  }

  /** An address, or a file that the user chose. */
  static async loadSnapshot(from: string | URL | Blob): Promise<AlopexViewer> {
    const viewer = new AlopexViewer(startWorker())
    try {
      // A worker has an address of its own: relative ones are the page's.
      await viewer.#ask({ open: from instanceof Blob ? from : new URL(from, document.baseURI).href })
    } catch (error) {
      viewer.close()
      throw error
    }
    return viewer
  }

  /** The last statement's rows, values as node-postgres gives them. Parameters are `?`, or `$1` and so on; `??` is the operator ?. */
  async query<R = Row>(text: string, values?: readonly unknown[]): Promise<R[]> {
    return rowsOf<R>(await this.#run(text, values))
  }

  /** The same as text, with the columns' names in their order, also where two are called alike. */
  async table(text: string, values?: readonly unknown[]): Promise<Answer> {
    return await this.#run(text, values)
  }

  /** The nearest rows and their `distance`: exactly, or with `approximate` some 95 of 100 of them, and much less is loaded. */
  async vectorSearch<R = Row & { distance: number }>(search: VectorSearch): Promise<R[]> {
    const columns = await this.#run(VECTOR_COLUMNS, [search.table])
    const { text, values } = searchOf(search, columns.rows as [string, string][])
    return rowsOf<R>(await this.#run(text, values, search.approximate !== true))
  }

  close(): void {
    this.#isClosed = true
    this.#worker.terminate()
    for (const { reject } of this.#waiting.values()) reject(closed())
    this.#waiting.clear()
  }

  async #run(text: string, values: readonly unknown[] | undefined, isExact = false): Promise<Answer> {
    return (await this.#ask({ text: numbered(text, values !== undefined), values, isExact }))!
  }

  #ask(asked: Asked): Promise<Answer | undefined> {
    if (this.#isClosed) return Promise.reject(closed())
    const number = ++this.#asked
    return new Promise((resolve, reject) => {
      this.#waiting.set(number, { resolve, reject })
      this.#worker.postMessage({ number, ...asked })
    })
  }

  #answered(response: Response): void {
    const waiting = this.#waiting.get(response.number)
    this.#waiting.delete(response.number)
    this.loadedBytes = response.loadedBytes
    if ('answer' in response) waiting?.resolve(response.answer)
    else waiting?.reject(new AlopexError(response.failure.message, response.failure.code, response.failure.fields))
  }
}

const closed = (): AlopexError => new AlopexError('the viewer was closed', '08003', {})

const rowsOf = <R>({ columns, rows }: Answer): R[] =>
  rows.map((row) => Object.fromEntries(columns.map(({ name, type }, i) => [name, parsed(row[i]!, type)])) as R)

const VECTOR_COLUMNS = `select a.attname, t.typname from pg_attribute a join pg_type t on t.oid = a.atttypid
  where a.attrelid = $1::regclass and a.attnum > 0 and not a.attisdropped and t.typname in ('vector', 'halfvec', 'sparsevec', 'bit')`

/** A worker's script has to be of the page's own origin: from elsewhere one of here imports it. */
function startWorker(): Worker {
  if (new URL(import.meta.url).origin === location.origin)
    // Written so, bundlers find the script and take it along.
    return new Worker(new URL('./worker.js', import.meta.url), { type: 'module' })
  const text = `import ${JSON.stringify(new URL('./worker.js', import.meta.url).href)}`
  return new Worker(URL.createObjectURL(new Blob([text], { type: 'text/javascript' })), { type: 'module' })
}
