/**
 * A body ready to run is a list of instructions, each a closure that says which one is next. Between two of them a call can
 * stop and go on later: that is how a loop leaves the thread to others, and how a function waits for a lock.
 *
 *     0  n := 1                        → 1
 *     1  n > 10 ?                      → 4, or 2
 *     2  n := n * 2                    → 3
 *     3  back, unless the slice is over → 1
 *     4  RETURN n                      → END
 *
 * An instruction evaluates first and acts then. If an evaluation stops (types/calls.ts), the instruction is begun again; what has
 * to act over some time gives a task, a generator that yields what it waits for. Errors look for a handler here, in one place.
 */

import type { BindContext } from '../../binder/binder.ts'
import type { Catalog } from '../../catalog/catalog.ts'
import { carriedRow, type Origin } from '../../catalog/types/carried.ts'
import type { RowStore } from '../../executor/memory/row-store.ts'
import { Pause, SLICE_OVER } from '../../executor/operator.ts'
import { Pace } from '../../executor/pace.ts'
import { FailedWait } from '../../executor/suspend.ts'
import type { Backend } from '../../session/backend.ts'
import { sliceOver } from '../../session/scheduler.ts'
import type { Resting } from '../../session/waits.ts'
import type { Calls, Retry } from '../../types/calls.ts'
import { SqlError } from '../../types/error.ts'
import { checkHeapOften } from '../../types/heap.ts'
import type { Row, Value } from '../../types/value.ts'
import { type Caller, inside } from '../context.ts'
import { Stepper } from '../stepper.ts'
import { type Generation, generationOf } from './generation.ts'
import { RowVariables } from './reshape.ts'
import type { Variable } from './scope.ts'

/** Yields what it waits for; gives the next instruction. */
export type Task = Generator<Pause, number, undefined>
export type Instruction = (frame: Frame) => number | Task
export const END = -1

/** Where an instruction stands, for errors: line 3, "at assignment"; `what` undefined says no more than the function. */
export interface Place {
  readonly line: number
  readonly what: string | undefined
}

/** A block that handles errors, from where it begins. */
export interface HandlerSite {
  readonly takesCancel: boolean
  /** The instruction that handles the error, or undefined for one that no handler takes. */
  find(error: SqlError): number | undefined
}

/** A loop over rows: its place among a frame's loops, and its instructions. */
export interface RowLoop {
  readonly number: number
  readonly first: number
  readonly last: number
}

export interface Code {
  readonly rowLoops: readonly RowLoop[]
  readonly ofUsersTypes: readonly Variable[]
  readonly instructions: readonly Instruction[]
  readonly places: readonly Place[]
  /** As errors call it: f(integer), inline_code_block. */
  readonly signature: string
}

interface Active {
  readonly site: HandlerSite
  mark: ReturnType<Backend['transaction']['statementMark']>
  /** How many errors were being handled when the block began. */
  readonly handling: number
  /** The mark of the tables that were in use then. */
  readonly uses: number
}

/** One call of a function. */
export class Frame implements Retry, Caller {
  readonly session: Backend
  readonly code: Code
  /** One for each variable, and for what loops remember. */
  readonly values: Value[]
  #generation: Generation
  readonly rowVariables: RowVariables | undefined
  /** Its statements see what others have committed meanwhile, and what they have written themselves. */
  readonly isVolatile: boolean
  /** COMMIT and ROLLBACK are possible: not inside of a query or a transaction block. */
  readonly isTop: boolean
  /** Loops look at the time slice after a round, or after some while rounds are quick. */
  readonly pace: Pace
  calls: Calls | undefined
  at = 0
  /** Blocks with EXCEPTION that the call is in. */
  readonly active: Active[] = []
  /** Errors that are being handled, the innermost last. */
  readonly handling: SqlError[] = []
  /** Open loops over rows, by the place that the compiler gave them. */
  readonly loops: unknown[] = []
  /** GET DIAGNOSTICS … = ROW_COUNT. */
  rowCount = 0
  result: Value = null
  /** A trigger's transition tables, for binding what reads them. */
  transitions: BindContext['transitions']
  /** RETURN NEXT and RETURN QUERY. */
  rows: RowStore | undefined
  /** From which of them on they are of which catalog. */
  rowsUnder: { readonly first: number; readonly catalog: Catalog }[] | undefined

  constructor(
    session: Backend,
    code: Code,
    values: Value[],
    generation: Generation,
    options: { readonly isVolatile: boolean; readonly isTop: boolean },
  ) {
    this.session = session
    this.code = code
    this.values = values
    this.#generation = generation
    this.rowVariables = code.ofUsersTypes.length === 0 ? undefined : new RowVariables(session, code.ofUsersTypes)
    this.isVolatile = options.isVolatile
    this.isTop = options.isTop
    this.pace = paceOf(session)
  }

  /** What expressions were prepared under. */
  get generation(): Generation {
    return this.#generation
  }
  set generation(next: Generation) {
    const before = this.#generation
    if (next.version !== before.version) this.rowVariables?.follow(before.catalog, next.catalog, this.values)
    this.#generation = next
  }

  /** A row that a query has made, as the call's other values are. */
  taken(origin: Origin | undefined, row: Row): Row {
    return carriedRow(origin, this.#generation.catalog, row, this.session.context)
  }

  get context(): string {
    const { signature, places } = this.code
    const place = places[this.at]
    const where = place === undefined || place.what === undefined ? '' : ` line ${place.line} ${place.what}`
    return `PL/pgSQL function ${signature}${where}`
  }
}

const paces = new WeakMap<Backend, Pace>()
export function paceOf(session: Backend): Pace {
  let pace = paces.get(session)
  if (pace === undefined) {
    pace = new Pace({
      sliceOver() {
        if (!sliceOver()) return false
        session.checkInterrupts()
        checkHeapOften()
        return true
      },
    })
    paces.set(session, pace)
  }
  return pace
}

/** Runs a call to its end; yields what it waits for. Its frame is made in its first stretch, under the function's own settings. */
export abstract class Call<T> extends Stepper<Pause, T> {
  #rest: Generator<Pause, T, undefined> | undefined
  protected abstract frame(): Frame
  protected abstract result(frame: Frame): T

  next(): IteratorResult<Pause, T> {
    if (this.#rest !== undefined) return this.#rest.next()
    const frame = this.frame()
    let stop: Stop
    try {
      stop = untilStop(frame)
    } finally {
      if (stop === undefined) leaveLoops(frame, END)
    }
    if (stop === undefined) return { done: true, value: this.result(frame) }
    this.#rest = this.#after(frame, stop)
    return this.#rest.next()
  }

  protected close(): void {
    this.#rest?.return(undefined as never)
  }

  *#after(frame: Frame, stop: Stop): Generator<Pause, T, undefined> {
    yield* run(frame, stop)
    return this.result(frame)
  }
}

/** Why a call does not go on at once; undefined: it has ended. */
type Stop = Task | typeof SLICE_OVER | undefined

/** As far as it goes without waiting, through the handlers of errors too. */
function untilStop(frame: Frame): Stop {
  const { session } = frame
  const { context } = session
  const outer = context.retry
  for (;;) {
    context.retry = frame
    try {
      return inside(session, frame, advance)
    } catch (error) {
      frame.at = handled(frame, error)
    } finally {
      context.retry = outer
    }
  }
}

/** Runs a frame to its end; yields what it waits for. `first`: where it has stopped, if it has begun. */
export function* run(frame: Frame, first?: Stop): Generator<Pause, void, undefined> {
  const { session } = frame
  try {
    for (let step = first ?? untilStop(frame); step !== undefined; step = untilStop(frame)) {
      const task = step === SLICE_OVER ? rest(frame.at) : (step as Task)
      const next = () => task.next()
      try {
        for (;;) {
          const { value, done } = inside(session, frame, next)
          if (done) {
            frame.at = value
            // Its functions and triggers may have changed the catalog or the search path.
            frame.generation = generationOf(session)
            break
          }
          if (value === SLICE_OVER) yield* giveWay(frame)
          else yield value
        }
      } catch (error) {
        frame.at = handled(frame, error)
      } finally {
        task.return(END)
      }
    }
  } finally {
    leaveLoops(frame, END)
  }
}

/** Closes the loops over rows that a jump leaves; gives where it leads. */
export function leaveLoops({ code, loops }: Frame, to: number): number {
  for (const { number, first, last } of code.rowLoops) {
    if (to >= first && to <= last) continue
    const rows = loops[number] as { close(): void } | undefined
    loops[number] = undefined
    rows?.close()
  }
  return to
}

/** Ends the innermost blocks with EXCEPTION without an error. READ ONLY ends with the block that set it, as with a savepoint. */
export function leaveBlocks(frame: Frame, count: number): void {
  for (let i = 0; i < count; i++) frame.session.transaction.readOnly = frame.active.pop()!.mark.readOnly
}

/** Lets others run. A cancel that comes meanwhile is thrown here if this call or one of its callers handles it. */
function* giveWay(frame: Frame): Generator<Pause, void, undefined> {
  const { session } = frame
  const { resting } = session.waits
  const call: Resting = { takesCancel: frame.active.some(({ site }) => site.takesCancel), cancel: undefined }
  resting.push(call)
  try {
    yield SLICE_OVER
  } finally {
    resting.length = 0
  }
  if (call.cancel === undefined) return
  // What the instruction was waiting for may still answer.
  frame.calls = undefined
  inside(session, frame, () => {
    throw call.cancel
  })
}

/** As far as it goes without waiting: undefined at the end. */
function advance(frame: Frame): Stop {
  const { instructions } = frame.code
  try {
    for (let at = frame.at; ;) {
      if (at === END) {
        leaveBlocks(frame, frame.active.length)
        return undefined
      }
      frame.at = at
      const next = instructions[at]!(frame)
      frame.calls?.finish()
      if (typeof next !== 'number') return next
      at = next
    }
  } catch (error) {
    if (error !== SLICE_OVER) {
      frame.calls?.clear()
      throw error
    }
    frame.calls?.rewind()
    return SLICE_OVER
  }
}

/** The way back of a loop: to `to`, after others had their turn when the slice is over. */
export function back(frame: Frame, to: number): number | Task {
  return frame.pace.over() ? rest(to) : to
}
function* rest(to: number): Task {
  yield SLICE_OVER
  return to
}

/** Waits for a promise; what it fails with is thrown here, where the function can handle it. */
export function* waitFor<T>(session: Backend, promise: Promise<T>): Generator<Pause, T, undefined> {
  let result: { readonly value: T } | undefined
  let failure: FailedWait | undefined
  yield new Pause(
    promise.then(
      (value) => {
        result = { value }
      },
      (error: unknown) => (failure = new FailedWait(error)),
    ),
  )
  session.checkInterrupts()
  if (failure !== undefined) throw failure.error
  return result!.value
}

/** The handler's first instruction. Throws the error when nobody takes it. */
function handled(frame: Frame, error: unknown): number {
  if (!(error instanceof SqlError)) throw error
  const { transaction } = frame.session
  while (frame.active.length > 0) {
    const { site, mark, handling, uses } = frame.active.pop()!
    const found = site.find(error)
    if (found === undefined) continue
    leaveLoops(frame, found)
    frame.session.tablesInUse.release(uses)
    frame.session.caught(error)
    transaction.takeBack(mark)
    frame.generation = generationOf(frame.session)
    // An error that leaves handlers ends them.
    frame.handling.length = handling
    frame.handling.push(error)
    return found
  }
  throw error
}
