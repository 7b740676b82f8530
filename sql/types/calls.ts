/**
 * What makes it possible to stop inside an expression. An expression is evaluated in one stretch of JavaScript; when a function in
 * it wants to wait, or its time slice is over, the evaluation is given up, and the same row is evaluated again later:
 *
 *     f(a) + g(a)    f answers 3 · g waits → given up      … again: f is not called, its 3 is here · g goes on where it was
 *
 * Whoever can evaluate again (executor/pace.ts, a step of PL/pgSQL) sets `CallContext.retry`; functions that may stop record
 * themselves there.
 */
export interface Retry {
  calls: Calls | undefined
}

export class Calls {
  readonly #results: unknown[] = []
  #next = 0
  /** The call that was given up, to be gone on with; and what came of its wait when that failed. */
  running: unknown
  failure: { readonly error: unknown } | undefined

  /** Whether the next call has an answer from before: then `take` gives it. */
  get isKnown(): boolean {
    return this.#next < this.#results.length
  }
  take(): unknown {
    return this.#results[this.#next++]
  }
  add(result: unknown): void {
    this.#results.push(result)
    this.#next++
  }
  /** An answer that has come after the evaluation was given up. */
  record(result: unknown): void {
    this.#results.push(result)
  }
  /** The evaluation begins again. */
  rewind(): void {
    this.#next = 0
  }
  /** It is done. */
  clear(): void {
    this.#next = 0
    // Setting the length would give the array's room away after every row.
    while (this.#results.length > 0) this.#results.pop()
  }
}
