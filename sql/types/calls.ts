/**
 * What makes it possible to stop inside an expression. An expression is evaluated in one stretch of JavaScript; when a function in
 * it wants to wait, or its time slice is over, the evaluation is given up, and the same row is evaluated again later:
 *
 *     f(a) + g(a)    f answers 3 · g waits → given up      … again: f is not called, its 3 is here · g goes on where it was
 *
 * Whoever can evaluate again (executor/pace.ts, a step of PL/pgSQL) sets `CallContext.retry`; functions that may stop record
 * themselves there. So does what reads the catalog or a setting, which such a function may have changed when it stops:
 *
 *     CASE WHEN to_regclass(name) IS NULL THEN create_table(name) END
 */
export interface Retry {
  calls: Calls | undefined
}

interface Read {
  readonly reader: unknown
  readonly args: readonly unknown[]
  readonly value: unknown
}

/** Of one evaluation, which may cast each element of a long array. */
const READS_MAX = 1000

/** Arrays and rows are made anew by each evaluation. */
const areAlike = (a: readonly unknown[], b: readonly unknown[]): boolean =>
  a.length === b.length && a.every((each, i) => Object.is(each, b[i]) || (each !== null && typeof each === 'object'))

export class Calls {
  readonly #results: unknown[] = []
  #next = 0
  readonly #reads: Read[] = []
  #nextRead = 0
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
  /** What it gave before the evaluation was given up. Unlike calls, reads may be passed over the next time: some values are kept. */
  read<A, T>(reader: unknown, args: readonly A[], look: (...args: A[]) => T): T {
    const reads = this.#reads
    for (let at = this.#nextRead; at < reads.length; at++) {
      if (reads[at]!.reader !== reader || !areAlike(reads[at]!.args, args)) continue
      this.#nextRead = at + 1
      return reads[at]!.value as T
    }
    const next = this.#next
    const value = look(...args)
    // One that has waited is among the calls, and has to take its answer there again.
    if (next === this.#next && reads.length < READS_MAX) reads.splice(this.#nextRead++, 0, { reader, args, value })
    return value
  }
  /** The evaluation begins again. */
  rewind(): void {
    this.#next = this.#nextRead = 0
  }
  /** It is done. */
  clear(): void {
    this.#next = this.#nextRead = 0
    while (this.#reads.length > 0) this.#reads.pop()
    // Setting the length would give the array's room away after every row.
    while (this.#results.length > 0) this.#results.pop()
  }
}

/** regclass, regtype, regproc, regprocedure, regnamespace and regrole: their texts are the catalog's. */
export const NAMING_TYPES: ReadonlySet<number> = new Set([2205, 2206, 24, 2202, 4089, 4096])
