/**
 * How often a session calls users' functions, and how long they take: pg_stat_user_functions, when track_functions says so. The
 * database hears of it when the transaction ends.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { Counters, FunctionCounts } from '../../executor/counters.ts'

export class FunctionCalls {
  readonly #counters: Counters
  readonly #counts = new Map<Oid, FunctionCounts>()
  /** Milliseconds in functions that the present one has called. */
  #insideMs = 0

  constructor(counters: Counters) {
    this.#counters = counters
  }

  /** A call begins; what this gives is called when it has answered. */
  begin(fn: Oid): () => void {
    let counts = this.#counts.get(fn)
    if (counts === undefined) this.#counts.set(fn, (counts = { calls: 0, totalMs: 0, selfMs: 0 }))
    const known = counts
    const outsideMs = this.#insideMs
    // A function that calls itself takes no longer than its outermost call.
    const totalMs = known.totalMs
    const began = performance.now()
    this.#insideMs = 0
    return () => {
      const ms = performance.now() - began
      known.calls++
      known.totalMs = totalMs + ms
      known.selfMs += ms - this.#insideMs
      this.#insideMs = outsideMs + ms
    }
  }

  transactionEnded(): void {
    if (this.#counts.size === 0) return
    const { functions } = this.#counters
    for (const [fn, { calls, totalMs, selfMs }] of this.#counts) {
      const all = functions.get(fn)
      if (all === undefined) functions.set(fn, { calls, totalMs, selfMs })
      else {
        all.calls += calls
        all.totalMs += totalMs
        all.selfMs += selfMs
      }
    }
    this.#counts.clear()
    this.#insideMs = 0
  }
}
