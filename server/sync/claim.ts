/**
 * A folder has one open client: a session of that client holds a lock, which ends with its process, however that ends. The session also
 * ends with the process that has the store. Then the lock is taken again, and nothing is synced while another client has it.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type pg from 'pg'
import type { Database } from '../library/alopex.ts'
import type { Pool } from '../library/pool.ts'
import { SyncError } from './result.ts'

const AGAIN_MS = 200

export class Claim {
  readonly #pool: Pool
  readonly #path: string
  #session: pg.PoolClient | undefined
  #taking: Promise<void> | undefined
  #isReleased = false

  constructor(database: Database, path: string) {
    this.#pool = database.pool as Pool
    this.#path = path
  }

  /** Resolves when this client has the lock. The error `locked`: another one has. */
  async hold(): Promise<void> {
    if (this.#session !== undefined) return
    await (this.#taking ??= this.#take().finally(() => {
      this.#taking = undefined
    }))
  }

  async release(): Promise<void> {
    this.#isReleased = true
    await Promise.allSettled([this.#taking])
    this.#session?.release(true)
    this.#session = undefined
  }

  async #take(): Promise<void> {
    if (this.#isReleased) throw new SyncError('closed', 'the client is not open')
    const session = await this.#pool.connectReplaceable()
    try {
      const { rows } = await session.query("SELECT pg_try_advisory_lock(hashtext('alopex_sync'), 1) AS is_free")
      if (rows[0].is_free !== true)
        throw new SyncError('locked', `${this.#path} is locked by another client: each node needs a path of its own`)
    } catch (error) {
      session.release(true)
      throw error
    }
    this.#session = session
    if (session.hasEnded) void this.#regain()
    else session.once('error', () => void this.#regain())
  }

  /** Whoever needs the lock meanwhile tries too, and is told why that fails. */
  async #regain(): Promise<void> {
    this.#session?.release(true)
    this.#session = undefined
    while (this.#session === undefined && !this.#isReleased) {
      // A host that is closing still has the store.
      await sleep(AGAIN_MS, undefined, { ref: false })
      await Promise.allSettled([this.hold()])
    }
  }
}
