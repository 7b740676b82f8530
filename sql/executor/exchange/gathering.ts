/**
 * One run of a fragment: its pieces are handed out, and their rows given in the order of the pieces, whoever has made them.
 *
 * A piece that a thread or a node cannot run after all goes to the next node that has its rows, or is run here; what was handed on of
 * it already is passed over.
 */
import { crc32 } from 'node:zlib'
import type { NodeId, Oid, RangeId } from '../../../storage/keys/brand.ts'
import { invariant } from '../../../storage/keys/invariant.ts'
import type { Kv, SharedSnapshot } from '../../../storage/kv/kv.ts'
import { answerOf, mirrorOf, type Question } from '../../catalog/store/mirror.ts'
import type { CatalogView } from '../../catalog/store/view.ts'
import type { Plan } from '../../plan/plan.ts'
import { clearDeadline } from '../../types/deadline.ts'
import { type Notice, SqlError, sqlError } from '../../types/error.ts'
import { type CallContext, functionBodies } from '../../types/function.ts'
import { OID } from '../../types/oids.ts'
import { Counters } from '../counters.ts'
import type { CompileEnv } from '../env.ts'
import { chooseMode, compileEnv, compilePlan, runPlan } from '../executor.ts'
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
  OTHER_NODE,
  type PieceEvent,
  type SessionCall,
  type SessionFacts,
  type Task,
} from './messages.ts'
import { bytesOf, type NodeJob, type Nodes, type Place } from './nodes.ts'
import { packPlan, packRows, unpackRows } from './packing.ts'
import { addCounts, countsOf, type Piece, readerOf } from './pieces.ts'
import type { Job, Leader, Thread, Threads } from './threads.ts'

/** What Gathers ask of the session that runs them. */
export interface Exchange {
  readonly threads: Threads | undefined
  readonly nodes: Nodes | undefined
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
  readonly isBusy: () => boolean
  notice(notice: Notice): void
}

/** Batches of its own pieces that this thread keeps until their turn comes. */
const AHEAD_MAX = 16
/** Pieces from the one in turn on that other nodes work on: each may have a window of rows here. */
const SENT_AHEAD_MAX = 32

export interface Work {
  readonly pieces: readonly Piece[]
  /** One for each piece, where other nodes take part. */
  readonly places?: readonly Place[] | undefined
  /** The tables and indexes whose scans are split; none: the only piece is the whole. */
  readonly scanned: readonly Oid[]
  /** Another run has the first piece, and counts those scans. */
  readonly isLater?: boolean
  /** Where EXPLAIN tells of the nodes. */
  readonly shown?: Plan
}

/** Work of this thread's, for those who look for the least loaded one. */
export function* counted(threads: Threads | undefined, steps: Steps): Steps {
  if (threads === undefined) return yield* steps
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
  #hashesRows: boolean | undefined

  constructor(plan: Plan, env: CompileEnv) {
    this.#plan = plan
    this.operator = env.compilePlan(plan, env)
  }
  get sent(): ReturnType<typeof packPlan> {
    return (this.#packed ??= packPlan(this.#plan))
  }
  /** The order of such rows depends on when memory was full, which differs from run to run. */
  get hashesRows(): boolean {
    return (this.#hashesRows ??= this.sent.nodes.some(isHashing))
  }

  /** For another node: the answer to its question, and the first time to all that compiling asks. */
  answers(question: Question, catalog: CatalogView, isFirst: boolean): readonly (readonly [Question, string])[] {
    const all: [Question, string][] = []
    const answer = (asked: Question): string => {
      all.push([asked, answerOf(catalog, asked)])
      return all.at(-1)![1]
    }
    answer(question)
    // No session has its turn.
    clearDeadline()
    const mirror = mirrorOf(catalog.version, catalog.databaseOid, answer)
    if (isFirst) compilePlan(this.#plan, compileEnv(mirror, chooseMode(this.#plan, false)))
    return all
  }
}

const isHashing = (node: Plan): boolean =>
  node.kind === 'aggregate'
    ? node.strategy === 'hash' || node.sets !== undefined
    : node.kind === 'hash-join' || node.kind === 'set-op'

/** What is known of a piece and has not had its turn. */
type Arrival =
  | (PieceEvent & { readonly job: Pick<Job, 'taken'>; readonly node?: NodeId })
  | { readonly kind: 'batch'; readonly rows: RowBatch }
  | { readonly kind: 'thrown'; readonly error: unknown }
  | { readonly kind: 'end' }

/** What a node has read and sent. */
interface Share {
  readonly ranges: Set<RangeId>
  rows: number
  bytes: number
}

export class Gathering implements Leader {
  readonly pid: number
  readonly #catalog: CatalogView
  readonly #x: Execution
  readonly #exchange: Exchange
  readonly #fragment: Fragment
  readonly #work: Work
  readonly #claims: Claims
  readonly #arrivals: Arrival[][]
  /** Those that have not ended. */
  readonly #jobs = new Set<Job>()
  #snapshot: SharedSnapshot | undefined
  #wake: (() => void) | undefined
  /** The piece that this thread works on, and how many batches of its pieces wait. */
  #own: { readonly piece: number; readonly steps: Steps } | undefined
  #ahead = 0
  /** By piece; and the first piece that has not been looked at for other nodes. */
  readonly #nodeJobs = new Map<number, NodeJob>()
  #unsent = 0

  constructor(x: Execution, exchange: Exchange, fragment: Fragment, work: Work) {
    this.pid = exchange.pid
    this.#catalog = exchange.catalog
    this.#x = x
    this.#exchange = exchange
    this.#fragment = fragment
    this.#work = work
    this.#claims = Claims.of(work.pieces.length)
    this.#arrivals = work.pieces.map(() => [])
    for (const [piece, { nodes }] of work.places?.entries() ?? [])
      if (nodes.length > 0) this.#claims.give(piece, OTHER_NODE)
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
    for (let piece = 0; piece < this.#work.pieces.length; piece++) {
      this.#sendUpTo(piece + SENT_AHEAD_MAX)
      yield* this.#rowsOf(piece)
    }
  }

  stop(): void {
    this.#claims.stop()
    for (const job of this.#jobs) job.stop()
    for (const job of this.#nodeJobs.values()) job.stop()
    this.#own?.steps.return(undefined)
  }

  get #isWhole(): boolean {
    return this.#work.scanned.length === 0
  }

  /** Scans that another piece counts. */
  #begunBefore(piece: number): readonly Oid[] {
    return piece === 0 && this.#work.isLater !== true ? [] : this.#work.scanned
  }

  /** Works on its first piece until that has something to give. */
  *untilBegun(): Steps {
    while (this.#arrivals[0]!.length === 0) {
      const pause = this.#step(0)
      if (pause !== undefined) yield pause
    }
  }

  #task(): Omit<Task, 'claims'> {
    const x = this.#x
    return {
      plan: this.#fragment.sent.packed,
      outerSlots: x.outer.length,
      database: this.#catalog.databaseOid,
      catalogVersion: this.#catalog.version,
      snapshot: x.txn.snapshot,
      parameters: packRows([x.parameters]),
      pieces: this.#work.pieces,
      session: this.#exchange.facts(),
      workMemBytes: x.workMemBytes,
      spillBytesMax: x.spillBytesMax ?? Number.POSITIVE_INFINITY,
      isInstrumented: x.instruments !== undefined,
      readsAhead: this.#isWhole && !this.#exchange.isBusy() && this.#exchange.threads?.own === 0,
    }
  }

  start(threads: readonly Thread[]): void {
    this.#sendUpTo(SENT_AHEAD_MAX)
    if (threads.length === 0) return
    const x = this.#x
    const task = { ...this.#task(), claims: this.#claims.words }
    for (const thread of threads) {
      const job = thread.start(task, this)
      if (job === undefined) continue
      this.#jobs.add(job)
      // A job may outlast its statement for a moment.
      this.#snapshot ??= x.txn.shareSnapshot()
    }
  }

  #sendUpTo(end: number): void {
    const { places = [] } = this.#work
    for (; this.#unsent < Math.min(end, places.length); this.#unsent++)
      if (places[this.#unsent]!.nodes.length > 0) this.#send(this.#unsent, 0)
  }

  #send(piece: number, attempt: number): void {
    const { nodes, routes, copies } = this.#work.places![piece]!
    const node = nodes[attempt]!
    let [hasBegun, questions] = [false, 0]
    const task = { ...this.#task(), pieces: [this.#work.pieces[piece]!], routes, copies, readsAhead: true }
    const job: NodeJob = this.#exchange.nodes!.start(node, task, {
      answers: (question) => this.#fragment.answers(question, this.#catalog, questions++ === 0),
      heard: (event) => {
        if (event.kind === 'refused' && event.trouble === undefined) this.#fragment.needsSession = true
        else if (event.kind === 'refused' && !hasBegun && attempt + 1 < nodes.length) {
          this.#send(piece, attempt + 1)
          return
        }
        hasBegun = true
        this.#arrivals[piece]!.push({ ...event, job, node })
        this.#wake?.()
      },
    })
    this.#nodeJobs.set(piece, job)
  }

  answer(question: Question | SessionCall): string {
    return 'source' in question ? answerCall(question, this.#x.context) : answerOf(this.#catalog, question)
  }

  heard(job: Job, piece: number, event: PieceEvent): void {
    if (event.kind === 'refused' && event.trouble !== undefined)
      this.#exchange.threads!.warn(`thread ${job.thread.number} gave a query back: ${event.trouble}`)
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
    const moved = { rows: 0, bytes: 0 }
    let checksum: number | undefined
    for (;;) {
      const arrival = arrivals.shift()
      if (arrival === undefined) {
        const pause = this.#step(piece)
        if (pause !== undefined) yield pause
        continue
      }
      switch (arrival.kind) {
        case 'rows': {
          const rows = unpackRows(arrival.rows)
          arrival.job.taken(arrival.rows.length)
          moved.rows += rows.length
          moved.bytes += arrival.rows.length
          if (arrival.node !== undefined || this.#fragment.hashesRows) checksum = crc32(arrival.rows, checksum)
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
          this.#show(piece, arrival.node, moved)
          return
        case 'end':
          this.#show(piece)
          return
        case 'refused':
          yield* after(moved.rows, checksum, arrival.node === undefined, this.#runHere(piece))
          this.#show(piece)
          return
        case 'failed':
          throw sqlError(arrival.code, arrival.message, arrival.fields)
        case 'thrown':
          throw arrival.error
      }
    }
  }

  /** While the rows of the piece in turn are not there: a step of an own piece, or the wait for others. */
  #step(inTurn: number): Pause | undefined {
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
    return this.#work.pieces.length > 1 && exchange.helps && !exchange.isBusy()
  }

  *#runHere(piece: number): Steps {
    const x = this.#x
    const counters = new Counters(() => true)
    const txn = this.#isWhole
      ? x.txn
      : readerOf(this.#work.pieces[piece]!, x.txn, this.#work.places !== undefined && this.#jobs.size === 0)
    const own: Execution = { ...x, txn, counters, kept: new Map() }
    try {
      yield* counted(this.#exchange.threads, runPlan(this.#fragment.operator, own))
    } finally {
      addCounts(x.counters, countsOf(counters, []), this.#begunBefore(piece))
    }
  }

  /** For EXPLAIN ANALYZE, when a piece has ended. */
  #show(piece: number, node?: NodeId, moved = { rows: 0, bytes: 0 }): void {
    const { instruments, kept } = this.#x
    const { places, shown } = this.#work
    if (instruments === undefined || places === undefined) return
    const nodes = this.#exchange.nodes!
    const instrument = instrumentOf(instruments, shown!)
    const shares = (kept.get(instrument) ?? new Map()) as Map<NodeId | undefined, Share>
    const share = shares.get(node) ?? { ranges: new Set(), rows: 0, bytes: 0 }
    kept.set(instrument, shares.set(node, share))
    for (const range of places[piece]!.ranges) share.ranges.add(range)
    share.rows += moved.rows
    share.bytes += moved.bytes + (node === undefined ? 0 : bytesOf(places[piece]!.copies))
    const sent = node === undefined ? 'coordinator' : `rows=${share.rows} bytes=${share.bytes}`
    instrument.extra[`Node ${nodes.nameOf(node ?? nodes.self)}`] = `ranges=${[...share.ranges].join(',')} ${sent}`
  }

  #count(piece: number, { counts, instruments }: PieceEvent & { readonly kind: 'done' }): void {
    const x = this.#x
    addCounts(x.counters, counts, this.#begunBefore(piece))
    for (const [path, bytes] of counts.spilled) x.spilled?.(path, bytes)
    instruments.forEach((there, i) => {
      if (there) addInstrument(instrumentOf(x.instruments!, this.#fragment.sent.nodes[i]!), there)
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

/** `checksum`: of the rows that were sent. Groups and joined rows that went through files may come in another order here. */
function* after(skipped: number, checksum: number | undefined, isOfThread: boolean, steps: Steps): Steps {
  let own = 0
  let left = skipped
  for (const step of steps) {
    if (step instanceof Pause) {
      yield step
      continue
    }
    const rest = left === 0 ? step : step.slice(left)
    if (left > 0 && step.length > 0 && checksum !== undefined) {
      own = crc32(packRows(step.slice(0, left), isOfThread), own)
      if (left <= step.length && own !== checksum) {
        const what = isOfThread ? 'a thread gave the query back' : 'a node was lost'
        throw sqlError('40001', `${what} after it had sent a part of the rows`, {
          hint: 'The query might succeed if retried, or with max_parallel_workers_per_gather = 0.',
        })
      }
    }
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
