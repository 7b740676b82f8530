/**
 * A database inside the program: no port, no other process. Queries run over node-postgres' own client, so values, errors and
 * whatever is built on it are as with a server.
 *
 *     const db = await Database.open('./data')
 *     await db.execute('CREATE TABLE docs (id text, vec vector(3))')
 *     const near = await db.query('SELECT id FROM docs ORDER BY vec <=> $1 LIMIT 5', [[0.1, 0.2, 0.3]])
 *     await db.close()
 */

import { setMaxListeners } from 'node:events'
import { fileURLToPath } from 'node:url'
import type pg from 'pg'
import { Config } from './config.ts'
import { live } from './live.ts'
import { take } from './parameters.ts'
import { Place } from './place.ts'
import { Pool } from './pool.ts'
import { type Row, Runner, type Values } from './runner.ts'
import { inTransaction, type Transaction, type TransactionOptions } from './transaction.ts'

const GRACE_MS = 10_000

export class Database extends Runner {
  /** A pool as node-postgres has it: for drizzle, kysely, knex and whatever else takes one. */
  readonly pool: pg.Pool
  readonly #place: Place
  readonly #ending = new AbortController()
  #closing: Promise<void> | undefined

  private constructor(pool: Pool, place: Place) {
    super(pool)
    this.pool = pool
    this.#place = place
    setMaxListeners(0, this.#ending.signal)
  }

  static async open(where: string | URL | Config = Config.default()): Promise<Database> {
    if (where instanceof URL) return Database.open(fileURLToPath(where))
    const { options } = typeof where === 'string' ? Config.default().path(where) : where
    const place: Place = new Place(options, (work) => pool.whenIdle(work))
    const pool = new Pool(place, options)
    try {
      await place.find()
    } catch (error) {
      // The store may have been opened by then.
      await place.close(0)
      throw error
    }
    return new Database(pool, place)
  }

  /** Commits when `work` resolves and rolls back when it does not. */
  async transaction<T>(work: (transaction: Transaction) => Promise<T>, options: TransactionOptions = {}): Promise<T> {
    return await inTransaction(this.pool as Pool, work, options)
  }

  /** The rows, and again after each commit that may have changed them. */
  live<R = Row>(text: string, values?: Values): AsyncGenerator<R[], void> {
    return live<R>(this.pool as Pool, this.#ending.signal, text, values?.map(take))
  }

  /** Ends live queries and waits for what runs, ten seconds at most. */
  close(): Promise<void> {
    this.#closing ??= this.#close()
    return this.#closing
  }

  /** For `await using`. */
  readonly [Symbol.asyncDispose]: () => Promise<void> = () => this.close()

  async #close(): Promise<void> {
    const pool = this.pool as Pool
    const end = performance.now() + GRACE_MS
    this.#ending.abort()
    let timer: NodeJS.Timeout | undefined
    const overdue = new Promise((resolve) => {
      timer = setTimeout(resolve, GRACE_MS)
    })
    await Promise.race([pool.drain(), overdue])
    clearTimeout(timer)
    await this.#place.close(Math.max(0, end - performance.now()))
    // A guest's sessions outlive its place.
    pool.cutOff()
  }
}
