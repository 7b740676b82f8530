/**
 * A transaction or savepoint as a place to run statements. They share one session, where a rollback undoes whatever ran since the
 * savepoint, whoever asked for it. So while a savepoint is open, what is asked from outside of its function waits; and after a
 * rollback, late statements are refused instead of being committed on their own.
 */
import { AsyncLocalStorage } from 'node:async_hooks'
import { sqlError } from '../../sql/types/error.ts'
import { reported } from './reported.ts'
import type { Outcome, Target, Values } from './runner.ts'

/** The savepoint whose function is calling. On only while there are any: it slows every promise of the process. */
const calling = new AsyncLocalStorage<Scope>()
/** Those that are open, and those that were rolled back in a transaction that goes on: their functions may still call. */
let savepoints = 0

function forgetSavepoints(count: number): void {
  if (count > 0 && (savepoints -= count) === 0) calling.disable()
}

const WARNING_MS = 10_000
const watched = new WeakSet<Promise<void>>()

/** Nobody can tell a savepoint that takes its time from one that waits for this very caller, so there is only a warning. */
function waitFor(savepoint: Promise<void>): Promise<void> {
  if (watched.has(savepoint)) return savepoint
  watched.add(savepoint)
  const warning = `a statement has waited ${WARNING_MS / 1000} s for a savepoint of its transaction. If the savepoint awaits that statement, neither will end: await it before tx.transaction()`
  const timer = setTimeout(() => process.emitWarning(warning), WARNING_MS)
  void savepoint.then(() => clearTimeout(timer))
  return savepoint
}

export class Scope implements Target {
  readonly #session: Target
  /** The enclosing scope, or the pool: it takes what is asked once this one is committed. */
  readonly #around: Target
  #state: 'open' | 'committed' | 'rolled back' = 'open'
  /** Resolves when the savepoint that is open in this scope has ended. */
  #inner: Promise<void> | undefined
  /** Of a transaction, until it ends. */
  #savepointsRolledBack: number | undefined = 0

  constructor(session: Target, around: Target) {
    this.#session = session
    this.#around = around
  }

  async run(text: string, values: Values, isSingle = false): Promise<Outcome> {
    const scope = this.#ofCaller()
    while (scope.#inner !== undefined) await waitFor(scope.#inner)
    if (scope.#isRolledBack) throw ended()
    if (this.#isCallerRolledBack) throw ended(LATE)
    return (scope.#state === 'open' ? this.#session : scope.#around).run(text, values, isSingle)
  }

  async savepoint<T>(work: (scope: Scope) => Promise<T>): Promise<T> {
    const around = this.#ofCaller()
    while (around.#inner !== undefined) await waitFor(around.#inner)
    if (around.#isRolledBack || around.#state !== 'open') throw ended()
    if (this.#isCallerRolledBack) throw ended(LATE)
    let leave!: () => void
    around.#inner = new Promise((resolve) => {
      leave = resolve
    })
    const name = `savepoint_${around.#depth}`
    savepoints++
    try {
      await this.#session.run(`SAVEPOINT ${name}`, [])
      const scope = new Scope(this.#session, around)
      try {
        const result = await calling.run(scope, work, scope)
        await scope.commit(`RELEASE ${name}`)
        return result
      } catch (error) {
        const whole = this.#transaction
        if (whole.#savepointsRolledBack !== undefined) {
          whole.#savepointsRolledBack++
          savepoints++
        }
        await scope.rollBack(`ROLLBACK TO ${name}; RELEASE ${name}`)
        throw error
      }
    } finally {
      forgetSavepoints(1)
      around.#inner = undefined
      leave()
    }
  }

  async commit(statement: string): Promise<Outcome> {
    while (this.#inner !== undefined) await this.#inner
    if (this.#isRolledBack) throw ended()
    // Until it is known to be kept, late statements have nowhere to go.
    this.#state = 'rolled back'
    const outcome = await this.#session.run(statement, [])
    if (outcome.command !== 'ROLLBACK') this.#state = 'committed'
    return outcome
  }

  async rollBack(statement: string): Promise<void> {
    this.#state = 'rolled back'
    // Otherwise it went with the enclosing scope, and the session may be somebody else's by now.
    if (!(this.#around instanceof Scope && this.#around.#isRolledBack)) await this.#session.run(statement, [])
  }

  /** Of a transaction, when it is committed or rolled back. */
  end(): void {
    forgetSavepoints(this.#savepointsRolledBack ?? 0)
    this.#savepointsRolledBack = undefined
  }

  get #transaction(): Scope {
    return this.#around instanceof Scope ? this.#around.#transaction : this
  }
  /** What a savepoint's function asks late is its second half, whichever object it uses. */
  get #isCallerRolledBack(): boolean {
    const caller = calling.getStore()
    return caller !== undefined && caller.#transaction === this.#transaction && caller.#isRolledBack
  }
  get #depth(): number {
    return this.#around instanceof Scope ? this.#around.#depth + 1 : 1
  }
  get #isRolledBack(): boolean {
    return this.#state === 'rolled back' || (this.#around instanceof Scope && this.#around.#isRolledBack)
  }

  /** A savepoint's function may use the outer transaction's object: that is part of the savepoint, and must not wait for its end. */
  #ofCaller(): Scope {
    let innermost: Scope | undefined
    for (let scope: Target | undefined = calling.getStore(); scope instanceof Scope; scope = scope.#around) {
      if (scope === this) return innermost ?? this
      if (scope.#state === 'open') innermost ??= scope
    }
    return this
  }
}

const LATE = 'this statement comes from work that was begun in a savepoint, which has been rolled back'
const ended = (message = 'this transaction has ended'): Error => reported(sqlError('25P01', message), 'ERROR')
