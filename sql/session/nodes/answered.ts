/**
 * What a replica has told one client is committed, it shows to all: a pool's next query runs in another session than its write. The
 * answer to a write comes a moment before its rows, so readers wait for them. They do not give up the replica's independence for it:
 * without a primary, or far behind it, they read what is here.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Kv } from '../../../storage/kv/kv.ts'
import type { Cluster } from './cluster.ts'

const PATIENCE_MS = 1000

export class AnsweredCommits {
  readonly #kv: Pick<Kv, 'now'>
  readonly #tellThreads: (awaited: number) => void
  /** The timestamp that readers wait for; 0: none. */
  #awaited = 0
  /** One that did not come in time: nobody waits again before it is here. */
  #overdue = 0
  #answers = 0

  constructor(kv: Pick<Kv, 'now'>, tellThreads: (awaited: number) => void) {
    this.#kv = kv
    this.#tellThreads = tellThreads
  }

  /** Before the client hears of it. */
  add(at: number): void {
    this.#answers++
    if (at > this.#awaited && this.#kv.now() >= this.#overdue) this.#await(at)
  }

  get areHere(): boolean {
    return this.#kv.now() >= this.#awaited
  }

  /** Never rejects. */
  async untilHere(cluster: Pick<Cluster, 'catchUp'>): Promise<void> {
    const [awaited, answers] = [this.#awaited, this.#answers]
    const timer = new AbortController()
    const hasCaughtUp = await Promise.race([
      cluster.catchUp().then(
        () => true,
        () => false,
      ),
      sleep(PATIENCE_MS, false, { signal: timer.signal }),
    ])
    timer.abort()
    if (this.#kv.now() >= awaited) return
    if (!hasCaughtUp) this.#overdue = awaited
    // What the primary does not have has failed, or was lost with its predecessor.
    if (!hasCaughtUp || this.#answers === answers) this.#await(0)
  }

  #await(at: number): void {
    this.#awaited = at
    this.#tellThreads(at)
  }
}
