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
 *
 * An evaluation that takes another way all the same fails: no call is left half done, and none gets another's answer.
 */
import { type SqlError, sqlError } from './error.ts'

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

/** A function's OID, or the kind of what else has an answer. */
export type Callee = number | 'draw' | 'wait' | 'query' | 'subquery'

type Stopped = Generator<unknown, unknown, undefined>

const strayed = (): SqlError =>
  sqlError('0A000', 'cannot resume a function after a change to what its calling expression has read', {
    detail: 'The expression was evaluated again after a pause, and no longer led to the same calls.',
    hint: 'Call the function in a statement of its own.',
  })

let onResume = (): void => {}
/** `listener` is called when a repeated evaluation has come back to the function or subquery that stopped it. */
export function setResumeListener(listener: () => void): void {
  onResume = listener
}

export class Calls {
  /** Of the results, then of the call that was given up. */
  readonly #callees: Callee[] = []
  /** Functions and subqueries that were given up in the middle. */
  #stopped: Set<Stopped> | undefined
  readonly #results: unknown[] = []
  #next = 0
  readonly #reads: Read[] = []
  #nextRead = 0
  /** The call that was given up, to be gone on with; and what came of its wait when that failed. */
  running: unknown
  failure: { readonly error: unknown } | undefined
  /** What set_config last gave each setting. */
  settings: Map<string, string> | undefined
  /** Of subqueries that have stopped on their way: they would run anew for each pause of what follows them. */
  slowAnswers: Map<object, unknown> | undefined

  /** Whether the next call has an answer from before: then `take` gives it. */
  get isKnown(): boolean {
    return this.#next < this.#results.length
  }
  /** Before each call: the same as `isKnown`. Throws 0A000 if another stood in its place. */
  knows(callee: Callee): boolean {
    if (!this.isKnown && this.running === undefined) this.#callees[this.#next] = callee
    else if (this.#callees[this.#next] !== callee) throw strayed()
    return this.isKnown
  }
  stop(work: Stopped): void {
    this.#stopped = (this.#stopped ?? new Set()).add(work)
  }
  resume(work: Stopped): void {
    if (this.#stopped?.delete(work)) onResume()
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
  /** It is done. Throws 0A000 if it has not come back to where it was given up. */
  finish(): void {
    const hasStrayed = this.running !== undefined || (this.#stopped?.size ?? 0) > 0
    this.clear()
    if (hasStrayed) throw strayed()
  }
  /** It is done, or has failed. */
  clear(): void {
    if (this.#stopped !== undefined) for (const work of this.#stopped) work.return(undefined)
    this.#stopped = this.running = this.failure = this.settings = this.slowAnswers = undefined
    this.#next = this.#nextRead = 0
    while (this.#callees.length > 0) this.#callees.pop()
    while (this.#reads.length > 0) this.#reads.pop()
    // Setting the length would give the array's room away after every row.
    while (this.#results.length > 0) this.#results.pop()
  }
}

/** regclass, regtype, regproc, regprocedure, regnamespace and regrole: their texts are the catalog's. */
export const NAMING_TYPES: ReadonlySet<number> = new Set([2205, 2206, 24, 2202, 4089, 4096])
