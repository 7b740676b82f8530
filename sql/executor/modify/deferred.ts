/**
 * Constraint checks that wait for the end of the transaction (DEFERRABLE INITIALLY DEFERRED, SET CONSTRAINTS … DEFERRED), one list
 * a transaction:
 *
 *     statement → add(check) …            SET CONSTRAINTS IMMEDIATE → setMode, runDue        COMMIT → run
 *
 * A journal, so that ROLLBACK TO SAVEPOINT takes back what came after it: checks, modes, and that checks were run.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import type { TriggerConstraint } from '../../catalog/catalog.ts'
import { type Execution, SLICE_OVER, type Steps } from '../operator.ts'
import { expectLookUps, type LookUp } from './coming-keys.ts'
import type { Verified } from './foreign-checks.ts'

/** A foreign key, a unique constraint, or a constraint trigger. */
type Deferrable = Pick<TriggerConstraint, 'oid' | 'deferrable' | 'initiallyDeferred'>

export interface DeferredCheck {
  readonly constraint: Deferrable
  /** Whose row was changed. */
  readonly table: Oid
  /** Looks at the newest state, which need not be what it was. Throws 23503 or 23505, or what a trigger throws. */
  run(x: Execution, verified: Verified): Steps
  /** Of a foreign key: what it will look for. */
  readonly lookUp?: LookUp
  /** True: it passes, whatever follows. PostgreSQL would not have put it off at all. */
  readonly isSettled?: (() => boolean) | undefined
}

type Entry =
  | { readonly kind: 'check'; readonly check: DeferredCheck; done: boolean }
  | { readonly kind: 'mode'; readonly deferred: boolean; readonly constraints: ReadonlySet<Oid> | undefined }
  | { readonly kind: 'ran'; readonly checks: readonly (Entry & { kind: 'check' })[] }

export class DeferredChecks {
  readonly #journal: Entry[] = []
  /** Being run: a trigger that asks for it (SET CONSTRAINTS … IMMEDIATE) does not run them twice. */
  readonly #running = new Set<Entry>()
  #pending = 0
  /** Those of the journal. */
  readonly #modes: (Entry & { kind: 'mode' })[] = []
  /** No check before this place in the journal waits. */
  #firstOpen = 0

  /** No check waits. */
  get empty(): boolean {
    return this.#pending === 0
  }

  /** Whether a change of the table's rows has still to be looked at. Checks that are settled count as run from then on. */
  isAbout(table: Oid): boolean {
    if (this.#pending === 0) return false
    const open = this.#journal.filter(
      (entry) => entry.kind === 'check' && !entry.done && entry.check.table === table,
    ) as (Entry & { kind: 'check' })[]
    if (open.some((entry) => this.#running.has(entry) || entry.check.isSettled?.() !== true)) return true
    if (open.length > 0) this.#finish(open)
    return false
  }

  /** Whether the constraint's checks wait for the end of the transaction now. */
  waits(constraint: Deferrable): boolean {
    if (!constraint.deferrable) return false
    const mode = this.#modes.findLast(({ constraints }) => constraints?.has(constraint.oid) !== false)
    return mode?.deferred ?? constraint.initiallyDeferred
  }

  /** `place`: a mark of the same row's, before whose checks it comes. */
  add(check: DeferredCheck, place = this.#journal.length): void {
    this.#firstOpen = this.#pending === 0 ? place : Math.min(place, this.#firstOpen)
    const entry = { kind: 'check', check, done: false } satisfies Entry
    if (place === this.#journal.length) this.#journal.push(entry)
    else this.#journal.splice(place, 0, entry)
    this.#pending++
  }

  /** SET CONSTRAINTS (undefined: ALL); after IMMEDIATE, run what is due with `runDue`. */
  setMode(constraints: readonly Oid[] | undefined, deferred: boolean): void {
    const mode = { kind: 'mode', deferred, constraints: constraints && new Set(constraints) } as const
    this.#journal.push(mode)
    this.#modes.push(mode)
  }

  /** All checks, in the order they came: before the commit. */
  run(x: Execution): Steps {
    return this.#run(x, () => true)
  }

  /** The checks of constraints that are immediate now. */
  runDue(x: Execution): Steps {
    return this.#run(x, (constraint) => !this.waits(constraint))
  }

  *#run(x: Execution, isDue: (constraint: Deferrable) => boolean): Steps {
    // A trigger may leave further work behind.
    for (;;) {
      const due = this.#journal
        .slice(this.#firstOpen)
        .filter(
          (entry) =>
            entry.kind === 'check' && !entry.done && !this.#running.has(entry) && isDue(entry.check.constraint),
        ) as (Entry & { kind: 'check' })[]
      if (due.length === 0) return
      for (const entry of due) this.#running.add(entry)
      const verified: Verified = new Map()
      try {
        for (const [at, { check }] of due.entries()) {
          expectLookUps(x, due, at, (each) => each.check.lookUp)
          yield* check.run(x, verified)
          if (check.lookUp === undefined) verified.clear()
          if (x.sliceOver()) yield SLICE_OVER
        }
      } finally {
        for (const entry of due) this.#running.delete(entry)
      }
      this.#finish(due)
    }
  }

  #finish(checks: readonly (Entry & { kind: 'check' })[]): void {
    for (const entry of checks) entry.done = true
    this.#pending -= checks.length
    this.#journal.push({ kind: 'ran', checks })
  }

  mark(): number {
    return this.#journal.length
  }

  undoTo(mark: number): void {
    while (this.#journal.length > mark) {
      const entry = this.#journal.pop()!
      if (entry.kind === 'mode') this.#modes.pop()
      else if (entry.kind === 'check') this.#pending -= entry.done ? 0 : 1
      else {
        for (const each of entry.checks) each.done = false
        this.#firstOpen = 0
        this.#pending += entry.checks.length
      }
    }
  }
}
