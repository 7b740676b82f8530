/**
 * The other threads, as the sessions' thread sees them: which jobs each has, and where the next one goes. A thread is started
 * when it is needed, takes turns among its jobs, and ends when it has long had none. How threads are made is the host's business
 * (`ThreadOptions`).
 */
import type { Question } from '../../catalog/mirror.ts'
import { type Order, type PieceEvent, type Report, type SessionCall, type Task, WINDOW_BYTES } from './messages.ts'

export interface ThreadOptions {
  /** Beside the sessions' own. */
  readonly count: number
  /** What the work_mem of one thread's jobs may add up to. */
  readonly workMemBytes: number
  /** A thread ends when it has had nothing to do for so long. */
  readonly idleMs: number
  start(events: LinkEvents): Link
}
export interface Link {
  order(order: Order): void
  /** To the question that it has reported last. */
  answer(text: string): void
  close(): Promise<void>
}
export interface LinkEvents {
  readonly report: (report: Report) => void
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

/** A thread that ended before it was ready is not tried again for so long. */
const RETRY_MS = 10_000
/** A job that was stopped has ended by then, unless it is inside of a function that does not look up. */
const ENDING_MS = 100

export class Threads {
  /** Gathers that the sessions' thread works on itself. */
  own = 0
  readonly warn: (message: string) => void
  readonly #threads: readonly Thread[]

  constructor(options: ThreadOptions, warn: (message: string) => void) {
    this.warn = warn
    this.#threads = Array.from({ length: options.count }, (_, i) => new Thread(i + 1, options, warn))
  }

  get count(): number {
    return this.#threads.length
  }

  /** Those without work; the running ones first. `mayStart`: also others. */
  idle(workMemBytes: number, mayStart: boolean): readonly Thread[] {
    const idle = this.#threads.filter((thread) => thread.load === 0 && thread.takes(workMemBytes, mayStart))
    return [...idle.filter((thread) => thread.isReady), ...idle.filter((thread) => !thread.isReady)]
  }

  /** The one with the fewest jobs, if these are no more than `loadMax`. */
  leastLoaded(workMemBytes: number, loadMax: number, mayStart: boolean): Thread | undefined {
    const able = this.#threads.filter((thread) => thread.load <= loadMax && thread.takes(workMemBytes, mayStart))
    return able.sort((a, b) => a.load - b.load || Number(b.isReady) - Number(a.isReady))[0]
  }

  /** For pg_stat_activity. Threads count from 1. */
  working(): readonly { readonly thread: number; readonly leader: number }[] {
    return this.#threads.flatMap(({ number, jobs }) =>
      Array.from(jobs.values(), (job) => ({ thread: number, leader: job.leader.pid })),
    )
  }

  /** Afterwards none has the store open. */
  async close(): Promise<void> {
    await Promise.all(this.#threads.map((thread) => thread.close()))
  }
}

let lastJob = 0

export class Thread {
  readonly number: number
  readonly jobs = new Map<number, Job>()
  isReady = false
  readonly #options: ThreadOptions
  readonly #warn: (message: string) => void
  #link: Link | undefined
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

  /** Jobs that neither wait for a slow client nor are about to end. */
  get load(): number {
    let load = 0
    for (const job of this.jobs.values()) if (job.isLoad) load++
    return load
  }

  takes(workMemBytes: number, mayStart: boolean): boolean {
    if (this.#link === undefined && !mayStart) return false
    let bytes = workMemBytes
    for (const job of this.jobs.values()) bytes += job.workMemBytes
    return bytes <= this.#options.workMemBytes && performance.now() >= this.#startsFrom
  }

  /** undefined: the system gives no thread. */
  start(task: Task, leader: Leader): Job | undefined {
    try {
      this.#link ??= this.#open()
    } catch (error) {
      this.#ended((error as Error).message)
      return undefined
    }
    lastJob = (lastJob % (2 ** 31 - 1)) + 1
    const job = new Job(lastJob, this, this.#link, leader, task.workMemBytes)
    this.#link.order({ kind: 'start', job: job.id, task })
    this.jobs.set(job.id, job)
    return job
  }

  #open(): Link {
    // One that was retired may have a successor before it has ended.
    const link: Link = this.#options.start({
      report: (report) => link === this.#link && this.#hear(report),
      ended: (why) => link === this.#link && this.#ended(why),
    })
    return link
  }

  #retire(): void {
    if (this.jobs.size > 0) return
    this.#retiring = Promise.all([this.#retiring, this.#link?.close()]).then(() => undefined)
    this.#link = undefined
    this.isReady = false
  }

  #hear(report: Report): void {
    if (report.kind === 'ready') {
      this.isReady = true
      return
    }
    const job = this.jobs.get(report.job)!
    if (report.kind === 'question') this.#link!.answer(job.leader.answer(report.question))
    else if (report.kind === 'ended') this.#end(job, undefined)
    else job.hear(report.piece, report)
  }

  #end(job: Job, failure: string | undefined): void {
    this.jobs.delete(job.id)
    job.isOver = true
    job.leader.ended(job, failure)
    if (this.jobs.size > 0) return
    clearTimeout(this.#idleTimer)
    this.#idleTimer = setTimeout(() => this.#retire(), this.#options.idleMs).unref()
  }

  #ended(why: string): void {
    if (this.#startsFrom !== Number.POSITIVE_INFINITY) {
      this.#warn(`thread ${this.number} ${this.isReady ? 'has ended' : 'could not be started'}: ${why}`)
      if (!this.isReady) this.#startsFrom = performance.now() + RETRY_MS
    }
    this.#link = undefined
    this.isReady = false
    for (const job of [...this.jobs.values()]) this.#end(job, why)
  }

  async close(): Promise<void> {
    this.#startsFrom = Number.POSITIVE_INFINITY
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
