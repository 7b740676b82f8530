/**
 * Where the store of a library's database is: open in this process, or in another one that lets this one in. When that one ends,
 * the next session opens the store here, or finds who was quicker.
 */
import { resolve } from 'node:path'
import { StoreLockedError } from '../config.ts'
import type { Topology } from '../serve.ts'
import { visit } from '../visitors.ts'
import type { DatabaseOptions } from './config.ts'
import { openStore } from './store.ts'

/** How long another process may take to open the store, or to let it go. */
const PATIENCE_MS = 30_000
const VISIT_MS = 500

/** The store, or the folder of the socket of who has it. */
export type Way = { readonly store: Topology } | { readonly socket: string }

export class Place {
  readonly #options: DatabaseOptions
  #store: Topology | undefined
  #looking: Promise<Way> | undefined
  #isClosed = false

  constructor(options: DatabaseOptions) {
    this.#options = options
  }

  /** For each new session. */
  find(): Promise<Way> {
    if (this.#store !== undefined) return Promise.resolve({ store: this.#store })
    this.#looking ??= this.#look().finally(() => {
      this.#looking = undefined
    })
    return this.#looking
  }

  async #look(): Promise<Way> {
    for (const end = Date.now() + PATIENCE_MS; ; ) {
      if (this.#isClosed) throw new Error('the database is closed')
      try {
        this.#store = await openStore(this.#options)
        return { store: this.#store }
      } catch (error) {
        if (!(error instanceof StoreLockedError)) throw error
        const socket = await visit(resolve(this.#options.path), VISIT_MS)
        if (socket !== undefined) return { socket }
        if (Date.now() > end) throw error
      }
    }
  }

  async close(graceMs: number): Promise<void> {
    this.#isClosed = true
    await this.#looking?.catch(() => {})
    await this.#store?.close(graceMs)
  }
}
