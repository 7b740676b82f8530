/**
 * Where the store of a library's database is: open in this process, or in another one that lets this one in. When that one ends,
 * the next session opens the store here, or finds who was quicker. A server that asks for the store gets it, between two of the
 * program's transactions.
 */
import type { EventEmitter } from 'node:events'
import { existsSync } from 'node:fs'
import { join } from 'node:path'
import { sqlError } from '../../sql/types/error.ts'
import { StoreLockedError } from '../config/config.ts'
import { HeldFolder } from '../config/held-folder.ts'
import { realPathOf } from '../config/real-path.ts'
import { decline, type Refusal, visit } from '../listening/visitors.ts'
import type { DatabaseOptions } from './config.ts'
import { MEMORY, openStore, type Store } from './store.ts'

/** How long another process may take to open the store, or to let it go. */
const PATIENCE_MS = 30_000
const VISIT_MS = 500
/** How long the store is left to a server that has asked for it. */
const LEFT_MS = 2000
/** For what only the store itself, or a live query, is running. */
const GRACE_MS = 1000

/** The store, or the folder of the socket of who has it. */
export type Way = { readonly store: Store } | { readonly socket: string }

/** Does the work if the program soon has no session that it would miss, and gives it none meanwhile. Otherwise says why not. */
type WhenIdle = (work: () => Promise<void>) => Promise<Refusal | undefined>

export class Place {
  readonly #options: DatabaseOptions
  /** In which the store was last found. */
  #folder: HeldFolder | undefined
  /** Sessions that are open in another process. */
  #visits = 0
  #store: Store | undefined
  #looking: Promise<Way> | undefined
  #leaving: Promise<void> | undefined
  #hasLeft = false
  #isClosed = false
  readonly #whenIdle: WhenIdle

  constructor(options: DatabaseOptions, whenIdle: WhenIdle) {
    // The program may change its directory.
    this.#options = options.path === MEMORY ? options : { ...options, path: realPathOf(options.path) }
    this.#whenIdle = whenIdle
  }

  /** For each new session. */
  find(): Promise<Way> {
    if (this.#store !== undefined) return Promise.resolve({ store: this.#store })
    this.#looking ??= this.#look().finally(() => {
      this.#looking = undefined
    })
    return this.#looking
  }

  /** Of a session that has gone by a socket. */
  noteVisit(session: EventEmitter): void {
    this.#visits++
    session.once('end', () => this.#visits--)
  }

  /** A restored store may have taken the place of the last one. But none is begun there, and no two are used at once. */
  #requireOneStore(): void {
    const { path } = this.#options
    if (this.#folder?.isInPlace !== false) return
    if (this.#visits > 0 || !existsSync(join(path, 'CURRENT')))
      throw sqlError('58P01', `the folder ${path} was moved, deleted or replaced while its database was open`)
  }

  #found(way: Way): Way {
    const { path } = this.#options
    if (path === MEMORY || this.#folder?.isInPlace === true) return way
    const before = this.#folder
    this.#folder = new HeldFolder(path)
    before?.close()
    return way
  }

  async #look(): Promise<Way> {
    if (this.#hasLeft) {
      this.#hasLeft = false
      const socket = await visit(this.#options.path, LEFT_MS)
      if (socket !== undefined) return this.#found({ socket })
    }
    for (const end = performance.now() + PATIENCE_MS; ;) {
      if (this.#isClosed) throw new Error('the database is closed')
      this.#requireOneStore()
      try {
        this.#store = await openStore(this.#options, () => this.#leave())
        return this.#found({ store: this.#store })
      } catch (error) {
        if (!(error instanceof StoreLockedError)) throw error
        const socket = await visit(this.#options.path, VISIT_MS)
        if (socket !== undefined) return this.#found({ socket })
        if (performance.now() > end)
          throw new StoreLockedError(`${error.message}, which does not answer: is it stopped, or waiting for this one?`)
      }
    }
  }

  #leave(): void {
    this.#leaving ??= this.#whenIdle(async () => {
      const store = this.#store
      if (store === undefined || this.#isClosed) return
      this.#store = undefined
      await store.close(GRACE_MS)
      this.#hasLeft = true
    })
      .then((refusal) => {
        if (refusal !== undefined) decline(this.#options.path, refusal)
      })
      .catch((error: Error) => process.emitWarning(`the store could not be left to a server: ${error.message}`))
      .finally(() => {
        this.#leaving = undefined
      })
  }

  async close(graceMs: number): Promise<void> {
    this.#isClosed = true
    await this.#leaving
    await this.#looking?.catch(() => {})
    this.#folder?.close()
    this.#folder = undefined
    await this.#store?.close(graceMs)
  }
}
