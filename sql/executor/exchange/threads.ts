/**
 * The other threads, as the sessions' thread sees them: which jobs and loans each has, and where the next job goes. A thread is started
 * when it is needed, takes turns among its jobs, and ends when it has long had none. How threads are made is the host's business
 * (`ThreadOptions`).
 */
import type { Question } from '../../catalog/store/mirror.ts'
import type { Reply, Request, Tally, Terms, Unnamed } from './loans.ts'
import {
  type Asked,
  type Order,
  type PieceEvent,
  type Report,
  type SessionCall,
  type Task,
  WINDOW_BYTES,
} from './messages.ts'

export interface ThreadOptions {
  /** Beside the sessions' own. */
  readonly count: number
  /** What the work_mem of one thread's jobs may add up to. */
  readonly workMemBytes: number
  /** A thread ends when it has had nothing to do for so long. */
  readonly idleMs: number
  start(events: LinkEvents): Link
  /** Milliseconds that the sessions' thread has worked, and has not waited for work. */
  workedMs(): number
  /** Since the last call, if that was a moment ago; else 0. */
  freeCores(): number
}
export interface Link {
  order(order: Order): void
  /** To the question that it has reported last. */
  answer(answer: unknown): void
  workedMs(): number
  close(): Promise<void>
}
export interface LinkEvents {
  readonly report: (report: Report) => void
  /** Whether it can be heard from the middle of a statement. */
  readonly mayInterrupt: (report: Report) => boolean
  /** Requests that came together with the running one wait to be served, or their replies to be sent. */
  readonly hasRest: () => boolean
  readonly serveRest: () => void
  /** Once, whatever ended it. */
  readonly ended: (why: string) => void
}

/** Who waits for a job. */
export interface Leader {
  readonly pid: number
  answer(question: Question | SessionCall): string
  heard(job: Job, piece: number, event: PieceEvent): void
  /** Once. `failure`: its thread has ended. */
  ended(job: Job, failure: string | undefined): void
}

/** Whose connection a thread has. Its last call is `returned` or `lost`. */
export interface Owner {
  answer(question: Asked): unknown
  count(tally: Tally): void
  /** Each gets one reply. */
  serve(request: Request): void
  /** The thread is to give it back, or its client has gone. */
  wantedBack(): void
  /** Its session has answered all that it was sent. */
  isAtRest(): boolean
  returned(unread: Uint8Array, unsent: Uint8Array, unnamed: Unnamed): void
  lost(why: string): void
}

/** A thread that ended before it was ready is not tried again for so long. */
const RETRY_MS = 10_000
/** A job that was stopped has ended by then, unless it is inside of a function that does not look up. */
const ENDING_MS = 100
/** How long a thread that is closed may take to give its connections back. */
const RETURNING_MS = 1000

export class Threads {
  /** Gathers that the sessions' thread works on itself. */
  own = 0
  readonly warn: (message: string) => void
  readonly all: readonly Thread[]
  readonly freeCores: () => number
  readonly #options: ThreadOptions

  constructor(options: ThreadOptions, warn: (message: string) => void) {
    this.warn = warn
    this.freeCores = () => options.freeCores()
    this.#options = options
    this.all = Array.from({ length: options.count }, (_, i) => new Thread(i + 1, options, warn))
  }

  get count(): number {
    return this.all.length
  }

  /** Those without work; the running ones first. `mayStart`: also others. */
  idle(workMemBytes: number, mayStart: boolean): readonly Thread[] {
    const idle = this.all.filter((thread) => thread.load === 0 && thread.takes(workMemBytes, mayStart))
    return [...idle.filter((thread) => thread.isReady), ...idle.filter((thread) => !thread.isReady)]
  }

  /** The one with the fewest jobs, if these are no more than `loadMax`. */
  leastLoaded(workMemBytes: number, loadMax: number, mayStart: boolean): Thread | undefined {
    const able = this.all.filter((thread) => thread.load <= loadMax && thread.takes(workMemBytes, mayStart))
    return able.sort((a, b) => a.load - b.load || Number(b.isReady) - Number(a.isReady))[0]
  }

  /** Gives what says in which share of the time since now each thread has worked, the sessions' own first. */
  measure(): () => readonly number[] {
    const worked = () => [this.#options.workedMs(), ...this.all.map((thread) => thread.workedMs)]
    const [before, began] = [worked(), performance.now()]
    return () => worked().map((ms, i) => Math.max(0, ms - before[i]!) / (performance.now() - began))
  }

  /** For pg_stat_activity. Threads count from 1. */
  working(): readonly { readonly thread: number; readonly leader: number }[] {
    return this.all.flatMap(({ number, jobs }) =>
      Array.from(jobs.values(), (job) => ({ thread: number, leader: job.leader.pid })),
    )
  }

  /** Afterwards none has the store open. */
  async close(): Promise<void> {
    await Promise.all(this.all.map((thread) => thread.close()))
  }
}

/** Of jobs and loans. */
let lastId = 0
const nextId = (): number => (lastId = (lastId % (2 ** 31 - 1)) + 1)

export class Thread {
  readonly number: number
  readonly jobs = new Map<number, Job>()
  isReady = false
  /** Its loans keep it busy. */
  isAnswering = false
  readonly #owners = new Map<number, Owner>()
  /** The loans that are not recalled. */
  readonly #kept = new Set<number>()
  /** Those that have come, and are not begun. */
  readonly #requests: Request[] = []
  /** Those of this turn. */
  #replies: Reply[] = []
  readonly #options: ThreadOptions
  readonly #warn: (message: string) => void
  #link: Link | undefined
  /** It finishes its jobs, and takes no more. */
  #outdated: Link | undefined
  /** By performance.now(); Infinity once it is closed. */
  #startsFrom = 0
  #idleTimer: NodeJS.Timeout | undefined
  /** Of those that were ended for being idle. */
  #retiring: Promise<unknown> = Promise.resolve()

  constructor(number: number, options: ThreadOptions, warn: (message: string) => void) {
    this.number = number
    this.#options = options
    this.#warn = warn
  }

  /** Jobs that neither wait for a slow client nor are about to end; and one for its loans. */
  get load(): number {
    let load = this.isAnswering && this.loans > 0 ? 1 : 0
    for (const job of this.jobs.values()) if (job.isLoad) load++
    return load
  }

  get loans(): number {
    return this.#kept.size
  }
  /** For loans, whose queries would wait for the turns of jobs. */
  get isAvailable(): boolean {
    return this.jobs.size === 0 && performance.now() >= this.#startsFrom
  }
  get workedMs(): number {
    return this.isReady ? this.#link!.workedMs() : 0
  }

  takes(workMemBytes: number, mayStart: boolean): boolean {
    if (this.#link === undefined ? !mayStart : this.#link === this.#outdated) return false
    let bytes = workMemBytes
    for (const job of this.jobs.values()) bytes += job.workMemBytes
    return bytes <= this.#options.workMemBytes && performance.now() >= this.#startsFrom
  }

  /** undefined: the system gives no thread. */
  start(task: Task, leader: Leader): Job | undefined {
    const link = this.#started()
    if (link === undefined) return undefined
    this.recall(this.loans)
    const job = new Job(nextId(), this, link, leader, task.workMemBytes)
    link.order({ kind: 'start', job: job.id, task })
    this.jobs.set(job.id, job)
    return job
  }

  /** Starts it, unless it runs; whether it is ready. */
  wake(): boolean {
    this.#started()
    this.#retireLater()
    return this.isReady
  }

  /** It has to be ready. Gives the loan's number. */
  lend(terms: Terms, owner: Owner): number {
    // Whatever has kept it busy so far was no loan that it still has.
    if (this.loans === 0) this.isAnswering = false
    const loan = nextId()
    this.#owners.set(loan, owner)
    this.#kept.add(loan)
    this.#link!.order({ kind: 'lend', loan, terms })
    return loan
  }

  recall(count: number): void {
    for (const loan of [...this.#kept].slice(0, count)) this.recallLoan(loan)
  }

  recallLoan(loan: number): void {
    if (!this.#kept.delete(loan)) return
    this.#link!.order({ kind: 'recall', loan })
    this.#owners.get(loan)!.wantedBack()
  }

  reply(reply: Reply): void {
    if (this.#owners.has(reply[0]) && this.#replies.push(reply) === 1) setImmediate(this.#sendReplies)
  }

  readonly #sendReplies = (): void => {
    if (this.#replies.length > 0) this.#link?.order({ kind: 'replies', replies: this.#replies })
    this.#replies = []
  }

  /** What runs now was started for a store that is read otherwise by now. Jobs that take long end with it. */
  renew(): void {
    const link = this.#link
    this.#retire()
    if (link === undefined || this.#link === undefined) return
    this.#outdated = link
    const end = (): void => {
      if (this.#link !== link) return
      this.#retiring = Promise.all([this.#retiring, link.close()]).then(() => undefined)
      this.#ended('the cluster has become a distributed one')
    }
    setTimeout(end, this.#options.idleMs).unref()
  }

  #started(): Link | undefined {
    try {
      this.#link ??= this.#open()
    } catch (error) {
      this.#ended((error as Error).message)
    }
    return this.#link
  }

  #open(): Link {
    // One that was retired may have a successor before it has ended.
    const link: Link = this.#options.start({
      report: (report) => link === this.#link && this.#hear(report),
      mayInterrupt: (report) => this.#mayInterrupt(report),
      hasRest: () => this.#requests.length + this.#replies.length > 0,
      serveRest: () => this.#serveRest(),
      ended: (why) => link === this.#link && this.#ended(why),
    })
    return link
  }

  #retireLater(): void {
    clearTimeout(this.#idleTimer)
    this.#idleTimer = setTimeout(() => this.#retire(), this.#options.idleMs).unref()
  }

  #retire(): void {
    if (this.jobs.size + this.#owners.size > 0) return
    this.#retiring = Promise.all([this.#retiring, this.#link?.close()]).then(() => undefined)
    this.#link = undefined
    this.isReady = false
  }

  /** Only what is about sessions that cannot be the interrupted one; a tally merely counts. */
  #mayInterrupt(report: Report): boolean {
    if (report.kind === 'question') return this.#owners.has(report.asker)
    if (report.kind === 'returned') return this.#owners.get(report.loan)?.isAtRest() === true
    return report.kind === 'requests' || report.kind === 'tally'
  }

  #hear(report: Report): void {
    switch (report.kind) {
      case 'ready':
        this.isReady = true
        return
      case 'question': {
        const asked: Pick<Owner, 'answer'> = this.#owners.get(report.asker) ?? this.jobs.get(report.asker)!.leader
        this.#link!.answer(asked.answer(report.question))
        return
      }
      case 'requests':
        this.#requests.push(...report.requests)
        this.#serveRest()
        return
      case 'deserted':
        this.#owners.get(report.loan)!.wantedBack()
        return
      case 'tally':
        this.#owners.get(report.loan)!.count(report.tally)
        return
      case 'returned':
        if (report.trouble !== undefined) this.#warn(`thread ${this.number} gave a query back: ${report.trouble}`)
        this.#endLoan(report.loan).returned(report.unread, report.unsent, report.unnamed)
        return
      case 'ended':
        this.#end(this.jobs.get(report.job)!, undefined)
        return
      default:
        this.jobs.get(report.job)!.hear(report.piece, report)
    }
  }

  #serveRest(): void {
    for (let request = this.#requests.shift(); request !== undefined; request = this.#requests.shift())
      this.#owners.get(request[0])!.serve(request)
    // Those that wait for nothing need not wait for the rest of the turn.
    this.#sendReplies()
  }

  #end(job: Job, failure: string | undefined): void {
    this.jobs.delete(job.id)
    job.isOver = true
    job.leader.ended(job, failure)
    this.#retireLater()
  }

  #endLoan(loan: number): Owner {
    const owner = this.#owners.get(loan)!
    this.#owners.delete(loan)
    this.#kept.delete(loan)
    this.#retireLater()
    return owner
  }

  #ended(why: string): void {
    if (this.#startsFrom !== Number.POSITIVE_INFINITY) {
      this.#warn(`thread ${this.number} ${this.isReady ? 'has ended' : 'could not be started'}: ${why}`)
      if (!this.isReady) this.#startsFrom = performance.now() + RETRY_MS
    }
    this.#link = undefined
    this.isReady = false
    this.#kept.clear()
    this.#replies = []
    for (const job of [...this.jobs.values()]) this.#end(job, why)
    for (const loan of [...this.#owners.keys()]) this.#endLoan(loan).lost(why)
  }

  async close(): Promise<void> {
    this.#startsFrom = Number.POSITIVE_INFINITY
    // It may still hold the answer to a commit, and its clients are to hear why their sessions end.
    this.recall(this.loans)
    for (let waited = 0; this.#owners.size > 0 && waited < RETURNING_MS; waited += 2)
      await new Promise((resolve) => setTimeout(resolve, 2))
    await Promise.all([this.#retiring, this.#link?.close()])
    clearTimeout(this.#idleTimer)
  }
}

export class Job {
  readonly id: number
  readonly thread: Thread
  readonly leader: Leader
  readonly workMemBytes: number
  isOver = false
  readonly #link: Link
  /** Bytes of rows that have come and were not credited, and those of them that were taken. */
  #come = 0
  #taken = 0
  #stoppedAt: number | undefined

  constructor(id: number, thread: Thread, link: Link, leader: Leader, workMemBytes: number) {
    this.id = id
    this.thread = thread
    this.#link = link
    this.leader = leader
    this.workMemBytes = workMemBytes
  }

  get isLoad(): boolean {
    return this.#stoppedAt === undefined ? this.#come < WINDOW_BYTES : performance.now() - this.#stoppedAt > ENDING_MS
  }

  hear(piece: number, event: PieceEvent): void {
    if (event.kind === 'rows') this.#come += event.rows.length
    this.leader.heard(this, piece, event)
  }

  taken(bytes: number): void {
    this.#taken += bytes
    if (this.#taken < WINDOW_BYTES / 4 || this.isOver) return
    this.#link.order({ kind: 'credit', job: this.id, bytes: this.#taken })
    this.#come -= this.#taken
    this.#taken = 0
  }

  stop(): void {
    this.#stoppedAt = performance.now()
    if (!this.isOver) this.#link.order({ kind: 'stop', job: this.id })
  }
}
