/**
 * One run of a fragment: its pieces are handed out, and their rows given in the order of the pieces, whoever has made them.
 *
 * A piece that a thread cannot run after all is run here; what was handed on of it already is passed over.
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import { invariant } from '../../../storage/keys/invariant.ts'
import type { Kv, SharedSnapshot } from '../../../storage/kv/kv.ts'
import { answerOf, type Question } from '../../catalog/mirror.ts'
import type { CatalogView } from '../../catalog/view.ts'
import type { Plan } from '../../plan/plan.ts'
import { type Notice, SqlError, sqlError } from '../../types/error.ts'
import { type CallContext, functionBodies } from '../../types/function.ts'
import { OID } from '../../types/oids.ts'
import { Counters } from '../counters.ts'
import type { CompileEnv } from '../env.ts'
import { runPlan } from '../executor.ts'
import {
  type Execution,
  type Instrument,
  type Instruments,
  type Operator,
  Pause,
  type RowBatch,
  SLICE_OVER,
  type Steps,
} from '../operator.ts'
import {
  type CallAnswer,
  Claims,
  LEADER,
  type PieceEvent,
  type SessionCall,
  type SessionFacts,
  type Task,
} from './messages.ts'
import { packPlan, packRows, unpackRows } from './packing.ts'
import { addCounts, countsOf, type Piece, readerOf } from './pieces.ts'
import type { Job, Leader, Thread, Threads } from './threads.ts'

/** What Gathers ask of the session that runs them. */
export interface Exchange {
  readonly threads: Threads
  readonly kv: Kv
  readonly pid: number
  readonly catalog: CatalogView
  /** force_parallel_mode: threads are waited for, however many jobs they have. */
  readonly isForced: boolean
  /** Whether pieces of its plan are worth starting a thread for. */
  readonly isLong: boolean
  /** It will be over so soon that handing it over whole would be felt: that is done only when others want this thread. */
  readonly isBrief: boolean
  /** parallel_leader_participation */
  readonly helps: boolean
  facts(): SessionFacts
  /** Whether other sessions want this thread. */
  isBusy(): boolean
  notice(notice: Notice): void
}

/** Batches of its own pieces that this thread keeps until their turn comes. */
const AHEAD_MAX = 16

/** Work of this thread's, for those who look for the least loaded one. */
export function* counted(threads: Threads, steps: Steps): Steps {
  threads.own++
  try {
    yield* steps
  } finally {
    threads.own--
  }
}

/** A plan that may be sent. */
export class Fragment {
  readonly operator: Operator
  /** A thread has found that it does: it is not sent again. */
  needsSession = false
  readonly #plan: Plan
  #packed: ReturnType<typeof packPlan> | undefined

  constructor(plan: Plan, env: CompileEnv) {
    this.#plan = plan
    this.operator = env.compilePlan(plan, env)
  }
  get sent(): ReturnType<typeof packPlan> {
    return (this.#packed ??= packPlan(this.#plan))
  }
}

/** What is known of a piece and has not had its turn. */
type Arrival =
  | (PieceEvent & { readonly job: Job })
  | { readonly kind: 'batch'; readonly rows: RowBatch }
  | { readonly kind: 'thrown'; readonly error: unknown }
  | { readonly kind: 'end' }

/** One run of a fragment. */
export class Gathering implements Leader {
  readonly pid: number
  readonly #catalog: CatalogView
  readonly #x: Execution
  readonly #exchange: Exchange
  readonly #fragment: Fragment
  readonly #pieces: readonly Piece[]
  /** The tables and indexes whose scans are split. */
  readonly #scanned: readonly Oid[]
  /** Their scans begin with its first piece. */
  readonly #isFirst: boolean
  readonly #claims: Claims
  readonly #arrivals: Arrival[][]
  /** Those that have not ended. */
  readonly #jobs = new Set<Job>()
  #snapshot: SharedSnapshot | undefined
  #wake: (() => void) | undefined
  /** The piece that this thread works on, and how many batches of its pieces wait. */
  #own: { readonly piece: number; readonly steps: Steps } | undefined
  #ahead = 0

  constructor(
    x: Execution,
    exchange: Exchange,
    fragment: Fragment,
    pieces: readonly Piece[],
    scanned: readonly Oid[],
    isFirst = true,
  ) {
    this.#isFirst = isFirst
    this.pid = exchange.pid
    this.#catalog = exchange.catalog
    this.#x = x
    this.#exchange = exchange
    this.#fragment = fragment
    this.#pieces = pieces
    this.#scanned = scanned
    this.#claims = Claims.of(pieces.length)
    this.#arrivals = pieces.map(() => [])
  }

  *run(threads: readonly Thread[]): Steps {
    try {
      this.start(threads)
      yield* this.rows()
    } finally {
      this.stop()
    }
  }

  *rows(): Steps {
    for (let piece = 0; piece < this.#pieces.length; piece++) yield* this.#rowsOf(piece)
  }

  stop(): void {
    this.#claims.stop()
    for (const job of this.#jobs) job.stop()
    this.#own?.steps.return(undefined)
  }

  get #isWhole(): boolean {
    return this.#scanned.length === 0
  }

  /** Scans that another piece counts. */
  #begunBefore(piece: number): readonly Oid[] {
    return piece === 0 && this.#isFirst ? [] : this.#scanned
  }

  start(threads: readonly Thread[]): void {
    const x = this.#x
    const task: Task = {
      plan: this.#fragment.sent.packed,
      outerSlots: x.outer.length,
      database: this.#catalog.databaseOid,
      catalogVersion: this.#catalog.version,
      snapshot: x.txn.snapshot,
      parameters: packRows([x.parameters]),
      pieces: this.#pieces,
      claims: this.#claims.words,
      session: this.#exchange.facts(),
      workMemBytes: x.workMemBytes,
      spillBytesMax: x.spillBytesMax ?? Number.POSITIVE_INFINITY,
      isInstrumented: x.instruments !== undefined,
      readsAhead: this.#isWhole && !this.#exchange.isBusy() && this.#exchange.threads.own === 0,
    }
    for (const thread of threads) {
      const job = thread.start(task, this)
      if (job === undefined) continue
      this.#jobs.add(job)
      // A job may outlast its statement for a moment.
      this.#snapshot ??= x.txn.shareSnapshot()
    }
  }

  answer(question: Question | SessionCall): string {
    return 'source' in question ? answerCall(question, this.#x.context) : answerOf(this.#catalog, question)
  }

  heard(job: Job, piece: number, event: PieceEvent): void {
    if (event.kind === 'refused' && event.trouble !== undefined)
      this.#exchange.threads.warn(`thread ${job.thread.number} gave a query back: ${event.trouble}`)
    else if (event.kind === 'refused') this.#fragment.needsSession = true
    this.#arrivals[piece]!.push({ ...event, job })
    this.#wake?.()
  }

  ended(job: Job, failure: string | undefined): void {
    this.#jobs.delete(job)
    if (this.#jobs.size === 0) this.#snapshot!.release()
    if (failure !== undefined) {
      const error = sqlError('XX000', 'lost connection to parallel worker', {
        detail: `Thread ${job.thread.number} has ended: ${failure}`,
      })
      // Behind the end of a piece that it has finished nobody looks.
      this.#arrivals.forEach((arrivals, piece) => {
        if (this.#claims.ownerOf(piece) === job.id) arrivals.push({ kind: 'thrown', error })
      })
    }
    this.#wake?.()
  }

  *#rowsOf(piece: number): Steps {
    const arrivals = this.#arrivals[piece]!
    for (let given = 0; ; ) {
      const arrival = arrivals.shift()
      if (arrival === undefined) {
        const pause = this.#work(piece)
        if (pause !== undefined) yield pause
        continue
      }
      switch (arrival.kind) {
        case 'rows': {
          const rows = unpackRows(arrival.rows)
          arrival.job.taken(arrival.rows.length)
          given += rows.length
          yield rows
          if (this.#x.sliceOver()) yield SLICE_OVER
          break
        }
        case 'batch':
          this.#ahead--
          yield arrival.rows
          break
        case 'notice':
          this.#exchange.notice(arrival.notice)
          break
        case 'done':
          this.#count(piece, arrival)
          return
        case 'end':
          return
        case 'refused':
          yield* after(given, this.#runHere(piece))
          return
        case 'failed':
          throw sqlError(arrival.code, arrival.message, arrival.fields)
        case 'thrown':
          throw arrival.error
      }
    }
  }

  /** While the rows of the piece in turn are not there: a step of an own piece, or the wait for others. */
  #work(inTurn: number): Pause | undefined {
    const claimed = this.#own === undefined && this.#helps() ? this.#claims.claim(LEADER) : undefined
    if (claimed !== undefined) this.#own = { piece: claimed, steps: this.#runHere(claimed) }
    if (this.#own === undefined || (this.#own.piece !== inTurn && this.#ahead >= AHEAD_MAX)) {
      const woken = new Promise<void>((resolve) => {
        this.#wake = resolve
      })
      return new Pause(woken, 'Gather')
    }
    const { piece, steps } = this.#own
    const arrivals = this.#arrivals[piece]!
    try {
      const { done, value } = steps.next()
      if (value instanceof Pause) return value
      if (done) this.#own = undefined
      else this.#ahead++
      arrivals.push(done ? { kind: 'end' } : { kind: 'batch', rows: value })
    } catch (error) {
      // A cancel does not wait for its turn.
      if (error instanceof SqlError && error.code.startsWith('57')) throw error
      this.#own = undefined
      arrivals.push({ kind: 'thrown', error })
    }
    return undefined
  }

  #helps(): boolean {
    const exchange = this.#exchange
    if (![...this.#jobs].some(({ thread }) => thread.isReady || exchange.isForced)) return true
    return this.#pieces.length > 1 && exchange.helps && !exchange.isBusy()
  }

  *#runHere(piece: number): Steps {
    const x = this.#x
    const counters = new Counters(() => true)
    const txn = this.#isWhole ? x.txn : readerOf(this.#pieces[piece]!, x.txn)
    const own: Execution = { ...x, txn, counters, kept: new Map() }
    try {
      yield* counted(this.#exchange.threads, runPlan(this.#fragment.operator, own))
    } finally {
      addCounts(x.counters, countsOf(counters, []), this.#begunBefore(piece))
    }
  }

  #count(piece: number, { counts, instruments }: PieceEvent & { readonly kind: 'done' }): void {
    const x = this.#x
    addCounts(x.counters, counts, this.#begunBefore(piece))
    for (const [path, bytes] of counts.spilled) x.spilled?.(path, bytes)
    instruments.forEach((there, i) => {
      if (there !== undefined) addInstrument(instrumentOf(x.instruments!, this.#fragment.sent.nodes[i]!), there)
    })
  }
}

/** A CallAnswer. */
export function answerCall(question: SessionCall, context: CallContext): string {
  const body = functionBodies.get(question.source)
  invariant(body?.kind === 'bound', `${question.source} asks its session`)
  const call = { argTypes: [], argTypmods: [], returnType: OID.text, variadic: false, context: context }
  try {
    return JSON.stringify({ value: body.bind(call)(...(question.args as never[])) } as CallAnswer)
  } catch (error) {
    if (!(error instanceof SqlError)) throw error
    return JSON.stringify({ code: error.code, message: error.message, fields: error.fields } satisfies CallAnswer)
  }
}

function* after(skipped: number, steps: Steps): Steps {
  let left = skipped
  for (const step of steps) {
    if (step instanceof Pause) {
      yield step
      continue
    }
    const rest = left === 0 ? step : step.slice(left)
    left -= step.length - rest.length
    if (rest.length > 0) yield rest
  }
}

export function instrumentOf(instruments: Instruments, plan: Plan): Instrument {
  if (!instruments.has(plan))
    instruments.set(plan, { buffers: undefined, rows: 0, loops: 0, startupMs: 0, totalMs: 0, extra: {} })
  return instruments.get(plan)!
}

function addInstrument(to: Instrument, { rows, loops, startupMs, totalMs, extra }: Instrument): void {
  to.rows += rows
  to.loops += loops
  to.startupMs += startupMs
  to.totalMs += totalMs
  for (const [name, value] of Object.entries(extra)) {
    const before = to.extra[name]
    to.extra[name] = typeof value === 'number' && typeof before === 'number' ? before + value : value
  }
}
