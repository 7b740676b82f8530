/**
 * One attempt to fetch a range's pages (pages.ts) from another node. Each is asked for when the one before it is written.
 *
 * A copy gives way to commits. Each page waits for the disk as they do, and then as long again: the slower they get, the slower it goes.
 */
import { WriteBatch } from '../../storage/engine/batch.ts'
import type { NodeId } from '../../storage/keys/brand.ts'
import type { RangeEntry } from '../../storage/router/directory.ts'
import type { Snapshot } from '../raft/message.ts'
import { excuses, type Host } from './host.ts'
import type { CopiedPage, Cursor, PageWanted } from './messages.ts'

const AGAIN_LOOKS = 3
/** The giver may be dead, behind, or without rows itself. */
const PATIENT_LOOKS = 10
const REST_MS_MAX = 200

export interface Copied {
  readonly snapshot: Snapshot
  /** The giver's. */
  readonly term: number
}

export class Copy {
  readonly #host: Host
  readonly #entry: RangeEntry
  readonly #from: NodeId
  readonly #index: number | undefined
  #asking: { readonly wanted: PageWanted; readonly resolve: (page?: CopiedPage) => void; looks: number } | undefined
  #isCancelled = false

  /** `index`: as in PageWanted. */
  constructor(host: Host, entry: RangeEntry, from: NodeId, index: number | undefined) {
    this.#host = host
    this.#entry = entry
    this.#from = from
    this.#index = index
  }

  /** `clear` removes what this node has of the range, once the giver has answered. Undefined: it has failed, and may have left rows. */
  async run(clear: () => Promise<void>): Promise<Copied | undefined> {
    const first = await this.#fetch(undefined)
    if (first === undefined) return undefined
    await clear()
    const { clock, engine } = this.#host
    for (let page: CopiedPage | undefined = first; !this.#isCancelled && page?.making === first.making;) {
      const next: Promise<CopiedPage | undefined> | undefined = page.next && this.#fetch(page.next)
      const began = clock.now()
      await engine.write(WriteBatch.over(page.data), next === undefined ? 'buffered' : 'synced')
      if (next === undefined) return this.#isCancelled ? undefined : { snapshot: first.snapshot!, term: page.term }
      const restMs = Math.max(0, Math.min(clock.now() - began, REST_MS_MAX))
      if (!this.#isCancelled) await new Promise<void>((resolve) => clock.after(restMs, resolve))
      page = await next
    }
    return undefined
  }

  #fetch(cursor: Cursor | undefined): Promise<CopiedPage | undefined> {
    if (this.#isCancelled) return Promise.resolve(undefined)
    // No late answer to another attempt, or to an earlier life of this node, is taken for its own.
    const id = Math.floor(this.#host.clock.random() * 2 ** 52)
    const wanted = { kind: 'page-wanted', id, epoch: this.#entry.epoch, index: this.#index, cursor } as const
    return new Promise((resolve) => {
      this.#asking = { wanted, resolve, looks: 0 }
      this.#ask(wanted)
    })
  }

  #ask(wanted: PageWanted): void {
    this.#host.send(this.#from, { ...wanted, range: this.#entry.id })
  }

  receive(page: CopiedPage): void {
    if (page.id !== this.#asking?.wanted.id) return
    this.#asking.resolve(page)
    this.#asking = undefined
  }

  /** `busyLooks`: so much longer a page may take. */
  look(busyLooks: number): void {
    const asking = this.#asking
    if (asking === undefined || excuses(this.#host, this.#from)) return
    if (++asking.looks >= PATIENT_LOOKS + busyLooks) this.cancel()
    else if (asking.looks % (AGAIN_LOOKS + busyLooks) === 0) this.#ask(asking.wanted)
  }

  /** Nothing more is written. */
  cancel(): void {
    this.#isCancelled = true
    this.#asking?.resolve()
    this.#asking = undefined
  }
}
