/** The steps that this node has taken as the coordinator: those under way, and the last that have ended. Each is told in its log too. */
import type { Job, JobCounts } from '../../../sql/session/nodes/sharding.ts'
import type { Log } from '../../monitoring/log.ts'

const KEPT = 500

export type NewJob = Pick<Job, 'kind' | 'range' | 'relations' | 'action' | 'reason' | 'bytes'>

export class Jobs {
  readonly #log: Log
  readonly #running = new Map<number, Job>()
  readonly #ended: Job[] = []
  readonly #counts = new Map<Job['kind'], JobCounts>()
  #lastId = 0

  constructor(log: Log) {
    this.#log = log
  }

  /** The oldest first. */
  all(): readonly Job[] {
    return [...this.#ended, ...this.#running.values()].sort((a, b) => a.id - b.id)
  }
  get counts(): ReadonlyMap<Job['kind'], JobCounts> {
    return this.#counts
  }
  get running(): number {
    return this.#running.size
  }

  /** The work gives false where a later step has taken its place, or another coordinator will finish it. */
  async run(given: NewJob, work: () => Promise<boolean>): Promise<boolean> {
    const job: Job = { ...given, id: ++this.#lastId, state: 'running', startedAt: Date.now() }
    this.#running.set(job.id, job)
    this.#count(job, 1)
    this.#log.info(`${told(job)}: ${job.reason}`)
    try {
      const isDone = await work()
      this.#end(job, isDone ? 'done' : 'replaced', undefined)
      return isDone
    } catch (error) {
      this.#end(job, 'failed', (error as Error).message)
      this.#log.warn(`${told(job)} has failed: ${(error as Error).message}`)
      throw error
    }
  }

  #end(job: Job, state: Job['state'], error: string | undefined): void {
    const ended = { ...job, state, error, endedAt: Date.now() }
    this.#running.delete(job.id)
    this.#count(job, -1)
    this.#count(ended, 1)
    if (this.#ended.push(ended) > KEPT) this.#ended.shift()
  }

  #count({ kind, state, bytes }: Job, by: number): void {
    const counts = this.#counts.get(kind) ?? { running: 0, done: 0, replaced: 0, failed: 0, bytes: 0 }
    const copied = state === 'done' ? bytes : 0
    this.#counts.set(kind, { ...counts, [state]: counts[state] + by, bytes: counts.bytes + copied })
  }
}

const told = ({ kind, range, action }: Job): string => `${kind} of range ${range} (${action})`
