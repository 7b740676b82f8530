/**
 * For built-in functions that are given a query as text: crosstab('SELECT …'). It runs inside the statement that calls the function,
 * in that statement's snapshot, and only reads, as PostgreSQL's SPI_execute does for them.
 *
 *     givesRows(function* (ask, call, text) {
 *       const answer = yield* ask(text)
 *       for (const row of answer.rows()) yield …
 *     })
 */

import { RowStore } from '../executor/memory/row-store.ts'
import { Pause } from '../executor/operator.ts'
import type { Backend } from '../session/backend.ts'
import type { SessionCallContext } from '../session/call-context.ts'
import type { Field } from '../session/session.ts'
import { withInterludes } from '../types/deadline.ts'
import { notSupported } from '../types/error.ts'
import { bound, type CallInfo, type FunctionBody, set } from '../types/function.ts'
import type { Row, Value } from '../types/value.ts'
import { answered } from './call.ts'
import { generationOf } from './plpgsql/generation.ts'
import { type Asking, dynamic, locked, type Planned, queryRows } from './plpgsql/queries.ts'

/** The answer of a text's last statement. */
export interface Answer {
  readonly columns: readonly Field[]
  readonly count: number
  rows(): Generator<Row, void, undefined>
  /** As texts: what output functions print of the columns, NULL as null. */
  texts(): Generator<readonly (string | null)[], void, undefined>
}
export type Ask = (text: string) => Generator<Pause, Answer, undefined>

/** A set-returning function that asks the database. What its queries wait for goes up among its values. */
export const givesRows = <A extends Value[]>(
  run: (ask: Ask, call: CallInfo, ...args: A) => Generator<Value | Pause, void, undefined>,
): FunctionBody =>
  set<A>((call) => {
    const session = (call.context as SessionCallContext).host as Backend
    return function* (...args) {
      const open = new Set<RowStore>()
      try {
        // Operators look for pauses among a set's values.
        yield* run((text) => answerOf(session, text, open), call, ...args) as Generator<Value, void, undefined>
      } finally {
        for (const rows of open) rows.close()
      }
    }
  })

/** The same for a function with one value. */
export const givesValue = <A extends Value[]>(
  run: (ask: Ask, call: CallInfo, ...args: A) => Generator<Pause, Value, undefined>,
): FunctionBody =>
  bound<A>((call) => {
    const session = (call.context as SessionCallContext).host as Backend
    return (...args) =>
      answered(session, function* () {
        const open = new Set<RowStore>()
        try {
          return yield* run((text) => answerOf(session, text, open), call, ...args)
        } finally {
          for (const rows of open) rows.close()
        }
      }) as Value
  })

function* answerOf(session: Backend, text: string, open: Set<RowStore>): Generator<Pause, Answer, undefined> {
  const asking: Asking = { session, isVolatile: false, generation: generationOf(session), transitions: undefined }
  let answer: Answer = NOTHING
  for (const ready of dynamic(asking, text, [], [])) {
    if ('utility' in ready) throw notSupported(`${ready.utility.tag} in a query that a function is given`)
    const store = new RowStore(session.runner.newExecution(session.transaction.ensure(), 0, []))
    open.add(store)
    const planned = yield* locked(asking, ready, [])
    yield* fill(store, asking, planned)
    answer = new StoredAnswer(session, planned.prepared.fields ?? [], store, open)
  }
  return answer
}

function* fill(store: RowStore, asking: Asking, ready: Planned<Asking>): Generator<Pause, void, undefined> {
  const steps = queryRows(asking, ready, [])
  try {
    for (;;) {
      // It reads the store: nobody else is served in the middle of a step.
      const step = withInterludes(() => steps.next(), false)
      if (step.done === true) return
      if (step.value instanceof Pause) yield step.value
      else store.add(step.value)
    }
  } finally {
    steps.return(0)
  }
}

class StoredAnswer implements Answer {
  readonly columns: readonly Field[]
  readonly #session: Backend
  readonly #store: RowStore
  readonly #open: Set<RowStore>
  constructor(session: Backend, columns: readonly Field[], store: RowStore, open: Set<RowStore>) {
    this.columns = columns
    this.#session = session
    this.#store = store
    this.#open = open
  }
  get count(): number {
    return this.#store.count
  }
  /** Once: what is read is let go. */
  *rows(): Generator<Row, void, undefined> {
    for (const batch of this.#store.batches()) yield* batch
    this.#store.close()
    this.#open.delete(this.#store)
  }
  *texts(): Generator<readonly (string | null)[], void, undefined> {
    const { context } = this.#session
    for (const row of this.rows())
      yield this.columns.map(({ type }, i) => (row[i] === null ? null : type.output(row[i]!, context)))
  }
}
const NOTHING: Answer = { columns: [], count: 0, *rows() {}, *texts() {} }
