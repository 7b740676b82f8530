/**
 * What a thread without sessions does: it runs fragments of plans (sql/executor/exchange), a slice of each job in turn. It has
 * the store, the types, and mirrors of catalogs; whatever else a plan turns out to need, the piece is given back for.
 */
import { LRUCache } from 'lru-cache'
import type { Timestamp } from '../../storage/keys/brand.ts'
import type { Reader } from '../../storage/kv/kv.ts'
import type { Catalog } from '../catalog/catalog.ts'
import { mirrorOf, type Question } from '../catalog/mirror.ts'
import { Counters } from '../executor/counters.ts'
import {
  type CallAnswer,
  Claims,
  type Order,
  type PieceEvent,
  type Report,
  type SessionCall,
  type Task,
  WINDOW_BYTES,
} from '../executor/exchange/messages.ts'
import { packRows, unpackPlan, unpackRows } from '../executor/exchange/packing.ts'
import { countsOf, NeedsSession, readerOf } from '../executor/exchange/pieces.ts'
import { chooseMode, compileEnv, compilePlan, runPlan } from '../executor/executor.ts'
import { type Execution, Instruments, type Operator, Pause, SLICE_OVER } from '../executor/operator.ts'
import { registerCompiler } from '../executor/registry.ts'
import { compileScan, type ScanPlan } from '../executor/scan/scan.ts'
import { spillTo } from '../executor/spill.ts'
import { ASKED_FUNCTIONS, type Plan } from '../plan/plan.ts'
import { type ContextHost, SessionContext } from '../session/call-context.ts'
import { setDeadline } from '../types/deadline.ts'
import { SqlError, sqlError } from '../types/error.ts'
import { bound, install } from '../types/function.ts'
import { checkHeap } from '../types/heap.ts'
import { quoteAs } from '../types/text/quote.ts'
import { registerTypes } from '../types/types.ts'
import type { Value } from '../types/value.ts'

export interface FragmentHost {
  readonly spillFolder: string
  readerAt(snapshot: Timestamp, readsAhead: boolean): Reader
  report(report: Report): void
  /** Waits for the answer to the question that was reported last. */
  answer(): string
}

/** A job keeps the thread so long before orders are heard and the next has its turn. */
const SLICE_MS = 4
const CATALOGS_MAX = 8
const PLANS_MAX = 64
/** A job that asks for more settings takes their names from rows: it is better off with its session. */
const ANSWERS_MAX = 100

/** Gives what orders are passed to. */
export function serveFragments(host: FragmentHost): (order: Order) => void {
  registerTypes()
  registerCompiler(['seq-scan', 'index-scan', 'bitmap-scan'], (plan, env) => compileScan(plan as ScanPlan, env))
  spillTo(host.spillFolder)
  const worker = new Worker(host)
  host.report({ kind: 'ready' })
  return (order) => worker.obey(order)
}

interface Job {
  readonly id: number
  readonly task: Task
  readonly claims: Claims
  readonly deadline: number
  readonly answers: Map<string, CallAnswer>
  /** Bytes of rows that may still be sent. */
  credit: number
  /** Its work, which yields when its turn is over. */
  turns: Generator<void, void, undefined> | undefined
}

interface Compiled {
  readonly nodes: readonly Plan[]
  readonly operator: Operator
}

class Worker {
  readonly #host: FragmentHost
  /** The one whose turn is next stands first. */
  readonly #jobs = new Map<number, Job>()
  readonly #catalogs = new LRUCache<string, Catalog>({ max: CATALOGS_MAX })
  readonly #plans = new LRUCache<number, Compiled>({ max: PLANS_MAX })
  #running: Job | undefined
  #sliceEnds = 0
  #isArmed = false

  constructor(host: FragmentHost) {
    this.#host = host
    for (const source of ASKED_FUNCTIONS)
      install({
        [source]: bound<(string | boolean)[]>(
          () =>
            (...args) =>
              this.#called({ source, args }),
        ),
      })
  }

  #ask(question: Question | SessionCall): string {
    this.#host.report({ kind: 'question', job: this.#running!.id, question })
    return this.#host.answer()
  }

  /** These functions are stable: a job asks once. */
  #called(call: SessionCall): Value {
    const { answers } = this.#running!
    const name = `${call.source} ${call.args.join()}`
    let answer = answers.get(name)
    if (answer === undefined) {
      if (answers.size >= ANSWERS_MAX) needsSession()
      answers.set(name, (answer = JSON.parse(this.#ask(call)) as CallAnswer))
    }
    if ('code' in answer) throw sqlError(answer.code, answer.message, answer.fields)
    return answer.value
  }

  obey(order: Order): void {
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
    this.#jobs.delete(job.id)
    this.#running = job
    this.#sliceEnds = performance.now() + SLICE_MS
    setDeadline(job.deadline, () => checkStopped(job))
    quoteAs(job.task.session)
    job.turns ??= this.#work(job)
    if ((job.claims.isStopped ? job.turns.return() : job.turns.next()).done === true)
      this.#host.report({ kind: 'ended', job: job.id })
    else this.#jobs.set(job.id, job)
    this.#arm()
  }

  *#work(job: Job): Generator<void, void, undefined> {
    for (let piece = job.claims.claim(job.id); piece !== undefined; piece = job.claims.claim(job.id)) {
      const at = { job: job.id, piece }
      const tell = (event: PieceEvent): void => this.#host.report({ ...event, ...at })
      try {
        yield* this.#runPiece(job, piece, tell)
      } catch (error) {
        tell(eventOf(error))
        return
      }
      if (performance.now() > this.#sliceEnds) yield
    }
  }

  *#runPiece(job: Job, piece: number, tell: (event: PieceEvent) => void): Generator<void, void, undefined> {
    const { task } = job
    const catalog = this.#catalogOf(task)
    const { nodes, operator } = this.#compiled(task, catalog)
    const spilled: [string, number][] = []
    const own: Omit<Execution, OfSession> = {
      txn: readerOf(task.pieces[piece]!, this.#host.readerAt(task.snapshot, task.readsAhead)),
      catalog,
      context: new SessionContext(contextHost(job, catalog, tell)),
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
        const rows = packRows(step)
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
      left = stride = now - last < SLICE_MS / 50 ? Math.min(16, stride * 2) : 1
      last = now
      if (now < this.#sliceEnds) return false
      checkStopped(job)
      checkHeap()
      return true
    }
  }

  #catalogOf({ database, catalogVersion }: Task): Catalog {
    const name = `${database} ${catalogVersion}`
    let catalog = this.#catalogs.get(name)
    if (catalog === undefined) {
      // Whichever job looks into it has this very version at the other end.
      const ask = (question: Question): string => this.#ask(question)
      this.#catalogs.set(name, (catalog = mirrorOf(catalogVersion, database, ask)))
    }
    return catalog
  }

  #compiled({ plan }: Task, catalog: Catalog): Compiled {
    let compiled = this.#plans.get(plan.id)
    if (compiled === undefined) {
      const nodes = unpackPlan(plan)
      compiled = { nodes, operator: compilePlan(nodes[0]!, compileEnv(catalog, chooseMode(nodes[0]!, false))) }
      this.#plans.set(plan.id, compiled)
    }
    return compiled
  }
}

/** Only for operators that write, or search graphs: no fragment has them. */
type OfSession = 'deferred' | 'changes' | 'vectors' | 'vectorSettings'

function checkStopped({ claims }: Job): void {
  if (claims.isStopped) throw sqlError('57014', 'canceling statement due to user request')
}

/** The sessions' thread has more memory; and what is no error of SQL it may not meet, or knows how to put. */
function eventOf(error: unknown): PieceEvent {
  if (error instanceof NeedsSession) return { kind: 'refused', trouble: undefined }
  if (!(error instanceof SqlError)) return { kind: 'refused', trouble: (error as Error).stack ?? String(error) }
  const { code, message, fields } = error
  return code === '53200' ? { kind: 'refused', trouble: message } : { kind: 'failed', code, message, fields }
}

function needsSession(): never {
  throw new NeedsSession()
}

function contextHost(job: Job, catalog: Catalog, tell: (event: PieceEvent) => void): ContextHost {
  const { session } = job.task
  return {
    ...session,
    catalog,
    isRestricted: false,
    settings: { live: session.settings, get: needsSession },
    notice: (notice) => tell({ kind: 'notice', notice }),
    checkInterrupts: () => checkStopped(job),
    get kv() {
      return needsSession()
    },
    sequences: { peek: needsSession },
    sequenceLastValue: needsSession,
    runFunction: needsSession,
    callFunction: needsSession,
    callTrigger: needsSession,
    suspend: needsSession,
  }
}
