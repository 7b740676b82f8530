/** Loops over rows that are open while the body runs: a query's, or a cursor's. */

import type { ReadView } from '../../../storage/kv/kv.ts'
import type { Origin } from '../../catalog/types/carried.ts'
import { RowStore } from '../../executor/memory/row-store.ts'
import type { Pause, RowBatch } from '../../executor/operator.ts'
import { mayBeReadLater, readsAgain, runsOnDemand } from '../../session/utilities/cursor-plans.ts'
import type { Row } from '../../types/value.ts'
import { assignRow, type Columns, type Target } from './assign.ts'
import type { Compiler, StatementOf } from './compiler.ts'
import { back, type Frame, type Task } from './machine.ts'
import { type Given, locked, type Ready, type Steps } from './queries.ts'
import { asCursor, openSource } from './source.ts'
import type { Name, Statement } from './tree.ts'

export type Loop = StatementOf<'loop' | 'while' | 'for-integer' | 'for-query' | 'for-execute' | 'foreach'>
export type CompileAll = (c: Compiler, statements: readonly Statement[]) => void

/** The body, with where EXIT and CONTINUE lead; `again` writes what comes before the next round. */
export function compileBody(
  c: Compiler,
  loop: Loop,
  compileAll: CompileAll,
  again: () => void,
  after: () => void,
): void {
  const exit = c.label()
  const next = c.label()
  const { active, handling } = c
  const setsFound = loop.kind !== 'loop' && loop.kind !== 'while'
  c.around.push({ name: loop.label, isLoop: true, setsFound, exit, next, active, handling })
  compileAll(c, loop.body)
  c.set(next)
  again()
  c.set(exit)
  c.around.pop()
  after()
}

/** Rows that are read as the loop takes them, or all at first where reading on later would see what has changed since. */
export class OpenRows {
  readonly columns: Columns
  /** Undefined also for a cursor's rows, which FETCH has carried over. */
  readonly origin: Origin | undefined
  readonly #steps: Steps
  #batch: RowBatch = []
  #next = 0
  /** The rows are those of RETURNING. */
  isChange = false
  #release: (() => void) | undefined
  constructor(columns: Columns, steps: Steps, origin?: Origin) {
    this.columns = columns
    this.origin = origin
    this.#steps = steps
  }
  /** A query's tables are in use until the loop ends, even if its rows were read ahead. */
  over({ session }: Frame, ready: Ready): this {
    if ('utility' in ready) return this
    const { planned } = ready.prepared
    this.isChange = planned.command !== 'select'
    if (!this.isChange) this.#release = session.tablesInUse.begin(planned)
    return this
  }
  /** It stays the next one until it is passed: its assignment may stop, and be begun again. */
  peek(): Row | undefined {
    return this.#next < this.#batch.length ? this.#batch[this.#next] : undefined
  }
  pass(): void {
    this.#next++
  }
  /** Further rows; false when there are none. */
  *more(): Generator<Pause, boolean, undefined> {
    for (let step = this.#steps.next(); !step.done; step = this.#steps.next()) {
      if (!Array.isArray(step.value)) {
        yield step.value
        continue
      }
      this.#batch = step.value
      this.#next = 0
      if (this.#batch.length > 0) return true
    }
    return false
  }
  close(): void {
    this.#steps.return(0)
    this.#release?.()
  }
}

/** What may happen while a loop is open. */
export type Ending = 'commit' | 'exit' | undefined

export function endingOf(c: Compiler, loop: Loop): (frame: Frame) => Ending {
  const otherwise = mayLeave(loop.body) ? 'exit' : undefined
  return (frame) => (c.endsTransactions || (c.callsProcedures && frame.isTop) ? 'commit' : otherwise)
}

const mayLeave = (part: unknown): boolean =>
  typeof part === 'object' &&
  part !== null &&
  (('kind' in part && (part.kind === 'exit' || part.kind === 'return')) || Object.values(part).some(mayLeave))

export function* openRows(frame: Frame, statement: Ready, parameters: Given, ending: Ending) {
  const { session } = frame
  const ready = 'utility' in statement ? statement : yield* locked(frame, statement, parameters())
  const whole = ending === 'commit'
  const mayStop = ending === 'exit' && !('utility' in ready) && mayBeReadLater(ready.prepared, session.catalog)
  const isLazy = mayStop || (!whole && !('utility' in ready) && runsOnDemand(ready.prepared, session.catalog))
  const { columns, origin, steps } = yield* openSource(frame, asCursor([ready]), parameters().slice(), {
    isCursor: true,
    isLazy,
    mayStop,
  })
  if (isLazy) return new OpenRows(columns, fetched(frame, steps), origin).over(frame, ready)
  if ('utility' in ready || (!whole && !readsAgain(ready.prepared.planned.plan, session.catalog)))
    return new OpenRows(columns, steps, origin).over(frame, ready)
  const store = new RowStore(session.runner.newExecution(session.transaction.ensure(), 0, []))
  for (const step of steps) {
    if (Array.isArray(step)) store.add(step)
    else yield step
  }
  return new OpenRows(columns, kept(store), origin).over(frame, ready)
}

/** How many rows PostgreSQL's loops fetch, and therefore lock, at first and from then on. */
const FIRST_FETCH = 10
const LATER_FETCH = 50

/** A few rows at a time, all as of the query's start, whatever the loop's body has changed in between. */
function* fetched({ session: { transaction } }: Frame, steps: Steps): Steps {
  const txn = transaction.ensure()
  // The view that is not in use: the query's while the body runs, and the other way round.
  let aside: ReadView | undefined
  try {
    let rows = yield* nextRows(steps, FIRST_FETCH)
    aside = txn.switchView()
    aside.hiddenFrom ??= txn.written
    while (rows.length > 0) {
      yield rows
      aside = txn.switchView(aside)
      try {
        rows = yield* nextRows(steps, LATER_FETCH)
      } finally {
        if (transaction.txn === txn) aside = txn.switchView(aside)
      }
    }
    return 0
  } finally {
    steps.return(0)
    // Entering a view and leaving it releases its snapshot.
    if (aside !== undefined && transaction.txn === txn) txn.returnTo(txn.switchView(aside))
  }
}
function* nextRows(steps: Steps, count: number): Generator<Pause, RowBatch, undefined> {
  const rows: RowBatch = []
  while (rows.length < count) {
    const { done, value } = steps.next()
    if (done) break
    if (Array.isArray(value)) rows.push(...value)
    else yield value
  }
  return rows
}

function* kept(store: RowStore): Steps {
  try {
    const reader = store.reader(false)
    for (let batch = reader.next(); batch !== undefined; batch = reader.next()) yield batch
    return 0
  } finally {
    store.close()
  }
}

/** The variables of FOR … IN query: declared before. */
export function loopTargets(c: Compiler, names: readonly Name[]): Target[] {
  const targets = names.map((name) => {
    if (c.scope.find(name.path) === undefined)
      throw c.error('loop variable of loop over rows must be a record variable or list of scalar variables', name.at)
    return c.target(name)
  })
  return targets
}

/** Takes row after row into the targets. */
export function compileTaking(
  c: Compiler,
  loop: Loop,
  number: number,
  targets: readonly Target[],
  compileAll: CompileAll,
): void {
  const done = c.label()
  const any = c.slot()
  const { found } = c
  c.emit((next) => (frame) => {
    frame.values[any] = false
    return next
  })
  const start = c.next
  c.emit((next) => (frame) => {
    const rows = frame.loops[number] as OpenRows
    const row = rows.peek()
    if (row === undefined) return more(frame, rows)
    assignRow(frame, targets, frame.taken(rows.origin, row), rows.columns)
    frame.values[any] = true
    rows.pass()
    return next
  })
  function* more(frame: Frame, rows: OpenRows): Task {
    if (yield* rows.more()) return start
    if (frame.values[any] !== true) assignRow(frame, targets, undefined, rows.columns)
    return done.at
  }
  const { instructions, places } = c
  const place = places[start]!
  const again = (): void => {
    c.emit(() => (frame) => back(frame, start))
    places[instructions.length - 1] = place
  }
  compileBody(c, loop, compileAll, again, () => {
    c.set(done)
    c.rowLoops.push({ number, first: start, last: done.at })
    c.emit((next) => (frame) => {
      ;(frame.loops[number] as OpenRows).close()
      frame.loops[number] = undefined
      frame.values[found.slot] = frame.values[any]!
      return next
    })
  })
}
