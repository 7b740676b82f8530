/**
 * Runs fragments of plans (sql/executor/exchange) on a thread without sessions, or on another node, a slice of each job in turn. A piece that needs more
 * than the thread has (mirrors.ts) is given back.
 */
import { Counters } from '../executor/counters.ts'
import { Claims, type JobOrder, type PieceEvent, type Task, WINDOW_BYTES } from '../executor/exchange/messages.ts'
import { packRows, unpackRows } from '../executor/exchange/packing.ts'
import { countsOf, NeedsSession, readerOf } from '../executor/exchange/pieces.ts'
import { runPlan } from '../executor/executor.ts'
import { type Execution, Instruments, Pause, SLICE_OVER } from '../executor/operator.ts'
import { clearDeadline, isTimeout, setDeadline } from '../types/deadline.ts'
import { type Notice, SqlError, sqlError } from '../types/error.ts'
import { checkHeap } from '../types/heap.ts'
import { quoteAs } from '../types/text/quote.ts'
import type { Value } from '../types/value.ts'
import {
  type Asker,
  contextHost,
  type Mirrors,
  needsSession,
  ThreadContext,
  type ThreadExecution,
  type ThreadHost,
} from './mirrors.ts'

export interface Turns {
  /** A job keeps the thread so long before orders are heard and the next has its turn. */
  readonly sliceMs: number
  /** A job that cannot pause within so long is given back: no order reaches it meanwhile, not even a cancel. */
  readonly turnMsMax?: number
  /** The rows go to another thread, not to another node. */
  readonly staysInProcess?: boolean
  /** May stop the job. */
  beforeTurn?(job: number): void
}

/** Gives what orders are passed to. */
export function serveFragments(mirrors: Mirrors, turns: Turns): (order: JobOrder) => void {
  const worker = new Worker(mirrors, turns)
  return (order) => worker.obey(order)
}

interface Job extends Asker {
  readonly task: Task
  readonly claims: Claims
  readonly deadline: number
  /** Bytes of rows that may still be sent. */
  credit: number
  /** Its work, which yields when its turn is over. */
  turns: Generator<void, void, undefined> | undefined
}

class Worker {
  readonly #mirrors: Mirrors
  readonly #host: ThreadHost
  readonly #turns: Turns
  /** The one whose turn is next stands first. */
  readonly #jobs = new Map<number, Job>()
  #sliceEnds = 0
  #isArmed = false

  constructor(mirrors: Mirrors, turns: Turns) {
    this.#turns = turns
    this.#mirrors = mirrors
    this.#host = mirrors.host
  }

  obey(order: JobOrder): void {
    if (order.kind === 'start') {
      const { job: id, task } = order
      const deadline = performance.now() + task.session.leftMs
      this.#jobs.set(id, {
        id,
        task,
        claims: new Claims(task.claims),
        deadline,
        answers: new Map(),
        credit: WINDOW_BYTES,
        turns: undefined,
      })
    }
    const job = this.#jobs.get(order.job)
    if (job !== undefined && order.kind === 'credit') job.credit += order.bytes
    this.#arm()
  }

  #arm(): void {
    if (this.#isArmed) return
    this.#isArmed = true
    setImmediate(() => this.#turn())
  }

  #turn(): void {
    this.#isArmed = false
    const job = [...this.#jobs.values()].find(({ credit, claims }) => credit > 0 || claims.isStopped)
    if (job === undefined) return
    this.#turns.beforeTurn?.(job.id)
    this.#jobs.delete(job.id)
    this.#mirrors.asker = job
    this.#sliceEnds = performance.now() + this.#turns.sliceMs
    const { turnMsMax = Number.POSITIVE_INFINITY } = this.#turns
    setDeadline(Math.min(job.deadline, performance.now() + turnMsMax), () => checkStopped(job))
    quoteAs(job.task.session)
    job.turns ??= this.#work(job)
    if ((job.claims.isStopped ? job.turns.return() : job.turns.next()).done === true)
      this.#host.report({ kind: 'ended', job: job.id })
    else this.#jobs.set(job.id, job)
    clearDeadline()
    this.#arm()
  }

  *#work(job: Job): Generator<void, void, undefined> {
    for (let piece = job.claims.claim(job.id); piece !== undefined; piece = job.claims.claim(job.id)) {
      const at = { job: job.id, piece }
      const tell = (event: PieceEvent): void => this.#host.report({ ...event, ...at })
      try {
        yield* this.#runPiece(job, piece, tell)
      } catch (error) {
        tell(eventOf(error, job))
        return
      }
      if (performance.now() > this.#sliceEnds) yield
    }
  }

  *#runPiece(job: Job, piece: number, tell: (event: PieceEvent) => void): Generator<void, void, undefined> {
    const { task } = job
    const catalog = this.#mirrors.catalog(task.database, task.catalogVersion)
    const { nodes, operator } = this.#mirrors.compiled(task.plan, catalog, false)
    const spilled: [string, number][] = []
    const told = {
      notice: (notice: Notice) => tell({ kind: 'notice', notice }),
      checkInterrupts: () => checkStopped(job),
    }
    const own: ThreadExecution = {
      txn: readerOf(task.pieces[piece]!, this.#host.readerAt(task.snapshot, task.readsAhead), task.readsAhead),
      catalog,
      context: new ThreadContext(contextHost(task.session, catalog, told)),
      parameters: unpackRows(task.parameters)[0]!,
      outer: new Array<Value>(task.outerSlots).fill(null),
      kept: new Map(),
      affected: 0,
      workMemBytes: task.workMemBytes,
      spillBytesMax: task.spillBytesMax,
      spilled: (path, bytes) => spilled.push([path, bytes]),
      sliceOver: this.#slices(job),
      crowded: () => false,
      mayPause: false,
      stoppedBy: undefined,
      counters: new Counters(() => true),
      instruments: task.isInstrumented ? new Instruments() : undefined,
    }
    const x = own as Execution
    for (const step of runPlan(operator, x)) {
      if (step instanceof Pause) {
        if (step !== SLICE_OVER) needsSession()
        yield
      } else if (step.length > 0) {
        const rows = packRows(step, this.#turns.staysInProcess)
        job.credit -= rows.length
        tell({ kind: 'rows', rows })
        if (job.credit <= 0 || x.sliceOver()) yield
      }
    }
    const instruments = task.isInstrumented ? nodes.map((node) => x.instruments!.get(node)) : []
    tell({ kind: 'done', counts: countsOf(x.counters, spilled), instruments })
  }

  /** An execution's `sliceOver`. Some loops ask for each row: where they do, the clock is looked at less often. */
  #slices(job: Job): () => boolean {
    let [left, stride, last] = [1, 1, 0]
    return () => {
      if (--left > 0) return false
      const now = performance.now()
      left = stride = now - last < this.#turns.sliceMs / 50 ? Math.min(16, stride * 2) : 1
      last = now
      if (now < this.#sliceEnds) return false
      checkStopped(job)
      checkHeap()
      return true
    }
  }
}

function checkStopped({ claims }: Job): void {
  if (claims.isStopped) throw sqlError('57014', 'canceling statement due to user request')
}

/** The sessions' thread has more memory; and what is no error of SQL it may not meet, or knows how to put. */
function eventOf(error: unknown, { deadline }: Job): PieceEvent {
  if (error instanceof NeedsSession) return { kind: 'refused', trouble: undefined }
  if (!(error instanceof SqlError)) return { kind: 'refused', trouble: (error as Error).stack ?? String(error) }
  if (isTimeout(error) && performance.now() < deadline)
    return { kind: 'refused', trouble: 'it went on without a pause' }
  const { code, message, fields } = error
  // What no plan shows, such as a domain's check, may call a function that only sessions have.
  if (code === '0A000') return { kind: 'refused', trouble: undefined }
  return code === '53200' ? { kind: 'refused', trouble: message } : { kind: 'failed', code, message, fields }
}
