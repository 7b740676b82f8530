/**
 * Evaluating a batch row by row without keeping others waiting: after a row, or after a few while rows are quick, there is
 * a look at the time slice, and a subquery that runs inside a row's expression may stop there too:
 *
 *     row → subquery runs → slice over, or a lock → it throws SLICE_OVER, keeping what it has → the operator yields the pause
 *         → the row again → the subquery goes on where it stopped → value
 */
import type { Retry } from '../types/calls.ts'
import { isOrderToStop, withInterludes } from '../types/deadline.ts'
import type { Row } from '../types/value.ts'
import { BATCH_ROWS, type Execution, type Operator, Pause, SLICE_OVER, type Step, type Steps } from './operator.ts'

/** In an execution's `kept`: true while a subquery runs that has to answer at once. What could wait takes another way, or throws Suspend. */
export const MUST_NOT_WAIT = Symbol('must not wait')

/** Rows between two looks, at most. */
const ROWS_MAX = 64
/** Milliseconds between looks that are short enough to look less often, and too long. */
const SHORT_MS = 0.05
const LONG_MS = 0.5

export class Pace {
  #left = 1
  #stride = 1
  #last = 0
  readonly #x: Pick<Execution, 'sliceOver'>
  constructor(x: Pick<Execution, 'sliceOver'>) {
    this.#x = x
  }
  /** After a row: true when the slice is over. */
  over(): boolean {
    if (--this.#left > 0) return false
    const now = performance.now()
    const passed = now - this.#last
    this.#last = now
    if (passed > LONG_MS) this.#stride = 1
    else if (passed < SHORT_MS && this.#stride < ROWS_MAX) this.#stride *= 2
    this.#left = this.#stride
    return this.#x.sliceOver()
  }
}

/** How far a batch has come. */
export interface Stretch extends Retry {
  /** The next row. */
  at: number
  /** What a row threw: its error comes when the rows before it are handed on. */
  failed: { readonly error: unknown } | undefined
}

/** What an evaluation has stopped for, to be yielded before it is repeated: a lock, or the end of the slice. */
export function stopOf(x: Execution): Pause {
  const { stoppedBy = SLICE_OVER } = x
  x.stoppedBy = undefined
  return stoppedBy
}

/** Calls `each` for the rows from `stretch.at` on. False: it has stopped (`stopOf`), there are more. */
export function paced(x: Execution, pace: Pace, count: number, stretch: Stretch, each: (i: number) => void): boolean {
  const { context } = x
  const before = x.mayPause
  const outer = context.retry
  x.mayPause = true
  context.retry = stretch
  try {
    return withInterludes(() => {
      while (stretch.at < count) {
        each(stretch.at)
        stretch.calls?.finish()
        stretch.at++
        if (pace.over()) return stretch.at >= count
      }
      return true
    })
  } catch (error) {
    if (error === SLICE_OVER) {
      stretch.calls?.rewind()
      return false
    }
    stretch.calls?.clear()
    if (isOrderToStop(error)) throw error
    stretch.failed = { error }
  } finally {
    x.mayPause = before
    context.retry = outer
  }
  return true
}

/** A batch of which no row is evaluated yet. */
export const newStretch = (): Stretch => ({ at: 0, failed: undefined, calls: undefined })

/** The value for one row; undefined: it has stopped (`stopOf`) and is to be asked again. */
export function repeatable<T>(x: Execution, evaluate: (row: Row) => T, row: Row): T | undefined {
  const { context } = x
  const before = x.mayPause
  const outer = context.retry
  // Each has calls of its own: one evaluation may stand in a subquery of another.
  const stopped = x.kept.get(evaluate) as Retry | undefined
  if (stopped !== undefined) x.kept.delete(evaluate)
  const retry = stopped ?? { calls: undefined }
  x.mayPause = true
  context.retry = retry
  try {
    const value = withInterludes(() => evaluate(row))
    retry.calls?.finish()
    return value
  } catch (error) {
    if (error === SLICE_OVER) {
      retry.calls?.rewind()
      x.kept.set(evaluate, retry)
      return undefined
    }
    retry.calls?.clear()
    throw error
  } finally {
    x.mayPause = before
    context.retry = outer
  }
}

/** One row a batch, with a look at the time slice after each. */
export const singly = (input: Operator): Operator => ({
  *run(x) {
    for (const step of input.run(x)) {
      if (step instanceof Pause) yield step
      else
        for (const row of step) {
          yield [row]
          if (x.sliceOver()) yield SLICE_OVER
        }
    }
  },
})

/** Batches cut so that working one off takes no longer than a stretch should. */
export class Bites {
  #rows: number
  #began: number
  constructor() {
    this.#rows = FIRST_BITE
    this.#began = 0
  }

  *cut(steps: Iterable<Step>, rowsMax = BATCH_ROWS): Steps {
    for (const step of steps) {
      if (step instanceof Pause) {
        yield step
        continue
      }
      for (let from = 0; from < step.length;) {
        const to = Math.min(step.length, from + this.#rows, from + rowsMax)
        this.#began = performance.now()
        yield from === 0 && to === step.length ? step : step.slice(from, to)
        from = to
      }
    }
  }
  /** The batch is worked off. */
  done(): void {
    this.#rows = nextRows(this.#rows, performance.now() - this.#began)
  }
}

/** A row may hold a subquery that reads thousands. */
const FIRST_BITE = 8
/** What takes so long, in milliseconds, is too long for one stretch; below the other its size may grow. */
const STRETCH_LONG_MS = 2
const STRETCH_SHORT_MS = 0.7

/** How many rows to take at once after `rows` took `ms`. */
export function nextRows(rows: number, ms: number): number {
  if (ms < STRETCH_SHORT_MS) return Math.min(BATCH_ROWS, rows * 4)
  return ms > STRETCH_LONG_MS ? Math.max(1, Math.floor(rows / ms)) : rows
}
