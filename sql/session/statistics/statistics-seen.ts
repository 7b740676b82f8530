/**
 * What a transaction sees of the statistics (stats_fetch_consistency):
 *
 *     none       what there is now
 *     cache      of each table and function what there was when it first asked for it
 *     snapshot   of all of them what there was when it first asked for any
 */

import type { Oid } from '../../../storage/keys/brand.ts'
import type { Counters, CountersThen, FunctionCounts, RelationCounters } from '../../executor/counters.ts'
import type { Activity } from '../nodes/cluster.ts'

interface SessionsSeen {
  readonly queryStart: number
  answer: readonly Activity[] | Promise<void>
  state: 'asked' | 'answered' | 'cleared'
}

interface Asking {
  readonly queryStart: number
  readonly counters: Counters
  readonly server: { readonly notified: { readonly bytes: number } }
  readonly settings: { get(name: string): string }
  readonly hooks: { readonly ended: ((committed: boolean) => void)[] }
}

export class StatisticsSeen {
  readonly #session: Asking
  #all: CountersThen | undefined
  readonly #relations = new Map<Oid, RelationCounters | undefined>()
  readonly #functions = new Map<Oid, FunctionCounts | undefined>()
  #notifiedBytes: number | undefined
  #sessions: SessionsSeen | undefined
  #isKept = false

  constructor(session: Asking) {
    this.#session = session
  }

  relation(relation: Oid): RelationCounters | undefined {
    const { counters } = this.#session
    return this.#seen(
      this.#relations,
      relation,
      ({ relations }) => relations,
      () => counters.known(relation)?.copy(),
    )
  }
  function(fn: Oid): Readonly<FunctionCounts> | undefined {
    const { functions } = this.#session.counters
    const now = () => {
      const counts = functions.get(fn)
      return counts && { ...counts }
    }
    return this.#seen(this.#functions, fn, (all) => all.functions, now)
  }
  notifiedBytes(): number {
    const { bytes } = this.#session.server.notified
    const consistency = this.#session.settings.get('stats_fetch_consistency')
    if (consistency === 'none') return bytes
    this.#keep()
    if (consistency === 'snapshot') this.#snapshot()
    return (this.#notifiedBytes ??= bytes)
  }

  /**
   * The sessions of other nodes, or a promise after which they are known. A statement waits for them once: it runs again afterwards,
   * and would clear them again. From then on it has the last answer while the next is on its way.
   */
  sessions(ask: () => Promise<readonly Activity[]>): readonly Activity[] | Promise<void> {
    const last = this.#sessions
    if (last !== undefined && last.state !== 'cleared') return last.answer
    this.#keep()
    const { queryStart } = this.#session
    const asked = ask().then((sessions) => {
      seen.answer = sessions
      seen.state = 'answered'
    })
    const seen: SessionsSeen = {
      queryStart,
      answer: last?.queryStart === queryStart ? last.answer : asked,
      state: 'asked',
    }
    this.#sessions = seen
    return seen.answer
  }

  /** Until the transaction ends. */
  #keep(): void {
    if (!this.#isKept) {
      this.#isKept = true
      this.#session.hooks.ended.push(() => {
        this.#isKept = false
        this.#sessions = undefined
        this.clear()
      })
    }
  }

  #seen<T>(
    cache: Map<Oid, T | undefined>,
    object: Oid,
    of: (all: CountersThen) => ReadonlyMap<Oid, T>,
    now: () => T | undefined,
  ): T | undefined {
    const consistency = this.#session.settings.get('stats_fetch_consistency')
    if (consistency === 'none') return now()
    this.#keep()
    if (consistency === 'snapshot') return of(this.#snapshot()).get(object)
    if (!cache.has(object)) cache.set(object, now())
    return cache.get(object)
  }

  #snapshot(): CountersThen {
    this.#notifiedBytes ??= this.#session.server.notified.bytes
    return (this.#all ??= this.#session.counters.copy())
  }

  clear(): void {
    if (this.#sessions?.state === 'answered') this.#sessions.state = 'cleared'
    this.#all = this.#notifiedBytes = undefined
    if (this.#relations.size > 0) this.#relations.clear()
    if (this.#functions.size > 0) this.#functions.clear()
  }
}
