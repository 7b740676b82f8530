/**
 * Runs the pieces of queries that the coordinator sends (fragments.ts), as another thread would, in short slices between this node's
 * other work. It reads the plain store, and only while that shows all that the piece's routes ask for.
 *
 * A thread waits for the coordinator's catalog; a node cannot. A piece that lacks a descriptor ends with the question, and finds the
 * answer here when it is started again.
 *
 * Errands about vector indexes come the same way, and go to the graphs that this node keeps (held-graphs.ts).
 */
import { deserialize, serialize } from 'node:v8'
import { LRUCache } from 'lru-cache'
import type { Mesh } from '../../../replication/transport/mesh.ts'
import type { Question } from '../../../sql/catalog/store/mirror.ts'
import { serveFragments } from '../../../sql/embedded/fragments.ts'
import { Mirrors, needsSession } from '../../../sql/embedded/mirrors.ts'
import { Claims, type JobOrder, type Report } from '../../../sql/executor/exchange/messages.ts'
import type { NodeTask } from '../../../sql/executor/exchange/nodes.ts'
import type { Errand } from '../../../sql/vector/spread/holders.ts'
import type { NodeId } from '../../../storage/keys/brand.ts'
import { readerAt } from '../../../storage/kv/reader.ts'
import type { Roster } from '../members/roster.ts'
import type { NodeState } from '../options.ts'
import type { Serving } from '../serving.ts'
import { withCopies } from './copied-tables.ts'
import { BEAT_MS, BUILD, catalogName, ERRANDS_BUILD, type FragmentOrder, type JobEvent } from './fragments.ts'
import type { HeldGraphs } from './held-graphs.ts'

/** Raft and the clients of this node wait so long for a piece. */
const SLICE_MS = 1
/** And so long for one that cannot pause, as over one long value: after a second the other nodes call elections. */
const TURN_MS_MAX = 500
/** A copy that is behind is looked at so often, and waited for so many times. */
const BEHIND = { ms: 2, times: 150 }
const SILENT_BEATS_MAX = 20
const CATALOGS_MAX = 8
const ANSWERS_MAX = 50_000

export interface RunnerParts {
  readonly state: NodeState
  readonly roster: Roster
  /** To this node too. */
  readonly send: Mesh['send']
  readonly serving: Serving
  readonly graphs: HeldGraphs
}

export class FragmentRunner {
  readonly #parts: RunnerParts
  #service: Service | undefined

  constructor(parts: RunnerParts) {
    this.#parts = parts
  }

  receive(order: FragmentOrder, from: NodeId): void {
    if (this.#parts.roster.group.isClosed) return
    if (this.#service?.coordinator !== from || this.#service.term !== order.term)
      this.#service = new Service(this.#parts, from, order.term)
    this.#service.obey(order)
  }
}

interface Job {
  readonly id: number
  readonly claims: Claims
  task: NodeTask | undefined
  /** In place of a task, with what ends it. */
  errand?: { readonly asked: Errand; readonly ending: AbortController }
  /** Of this node's copies, when its reading began. */
  losses?: number
  reports: number
  taken: number
  silentBeats: number
}

/** For one coordinator, in one term. */
class Service {
  readonly coordinator: NodeId
  readonly term: number
  readonly #parts: RunnerParts
  readonly #mirrors: Mirrors
  readonly #order: (order: JobOrder) => void
  readonly #jobs = new Map<number, Job>()
  /** By catalog and question. */
  readonly #answers = new LRUCache<string, Map<string, string>>({ max: CATALOGS_MAX })
  #inTurn: Job | undefined
  #asked: Question | undefined
  #beats: NodeJS.Timeout | undefined

  constructor(parts: RunnerParts, coordinator: NodeId, term: number) {
    this.#parts = parts
    this.coordinator = coordinator
    this.term = term
    this.#mirrors = new Mirrors({
      readerAt: (snapshot, ahead) =>
        withCopies(readerAt(parts.state.engine, snapshot, ahead), this.#inTurn!.task!.copies),
      report: (report) => this.#heard(report),
      answer: () => this.#answer(),
    })
    this.#order = serveFragments(this.#mirrors, {
      sliceMs: SLICE_MS,
      turnMsMax: TURN_MS_MAX,
      beforeTurn: (id) => this.#check(id),
    })
  }

  obey(order: FragmentOrder): void {
    const job = this.#jobs.get(order.job)
    if (order.order === 'start') this.#take(order)
    else if (order.order === 'answers') {
      const before = this.#answers.get(order.catalog)
      const kept = before === undefined || before.size > ANSWERS_MAX ? new Map<string, string>() : before
      for (const [question, answer] of order.answers) kept.set(JSON.stringify(question), answer)
      this.#answers.set(order.catalog, kept)
    } else if (job === undefined) return
    else if (order.order === 'stop') this.#end(job)
    else {
      this.#order({ kind: 'credit', job: job.id, bytes: order.bytes - job.taken })
      job.taken = order.bytes
      job.silentBeats = 0
      this.#tell(job, { kind: 'alive' })
    }
  }

  #take({ job: id, build, task }: FragmentOrder & { readonly order: 'start' }): void {
    const job: Job = { id, claims: Claims.of(1), task: undefined, reports: 0, taken: 0, silentBeats: 0 }
    this.#jobs.set(id, job)
    this.#beats ??= setInterval(() => this.#beat(), BEAT_MS).unref()
    try {
      if (build === BUILD) job.task = deserialize(task) as NodeTask
      else if (build === ERRANDS_BUILD)
        job.errand = { asked: deserialize(task) as Errand, ending: new AbortController() }
      else throw new Error(`it runs ${BUILD}, not ${build}`)
    } catch (error) {
      this.#refuse(job, (error as Error).message)
      return
    }
    this.#start(job, BEHIND.times)
  }

  #start(job: Job, waitsLeft: number): void {
    if (!this.#jobs.has(job.id)) return
    if (waitsLeft > 0 && this.#hindrance(job) !== undefined)
      setTimeout(() => this.#start(job, waitsLeft - 1), BEHIND.ms).unref()
    else if (job.errand !== undefined) void this.#run(job, job.errand)
    else this.#order({ kind: 'start', job: job.id, task: { ...job.task!, claims: job.claims.words } })
  }

  async #run(job: Job, { asked, ending }: NonNullable<Job['errand']>): Promise<void> {
    const { graphs } = this.#parts
    const check = (): void => {
      const hindrance = this.#hindrance(job)
      if (hindrance !== undefined) throw new Error(hindrance)
    }
    try {
      check()
      const answer = asked.kind === 'keep' ? graphs.keep(asked) : await graphs.search(asked, ending)
      check()
      this.#tell(job, { kind: 'answer', answer: serialize(answer) })
      this.#jobs.delete(job.id)
    } catch (error) {
      if (this.#jobs.has(job.id))
        this.#refuse(job, ending.signal.aborted ? 'a copy has gone meanwhile' : (error as Error).message)
    }
  }

  /** What holds now holds for the whole turn: rows are removed only after the holdings have changed, on this thread. */
  #check(id: number): void {
    const job = (this.#inTurn = this.#jobs.get(id))
    const { losses } = this.#parts.roster.whereabouts
    const hasLost = job !== undefined && (job.losses ??= losses) !== losses
    const hindrance = hasLost ? 'a copy has gone meanwhile' : job && this.#hindrance(job)
    if (hindrance !== undefined) this.#refuse(job!, hindrance)
  }

  #hindrance({ task, errand }: Job): string | undefined {
    const { state, roster, serving } = this.#parts
    const { group, whereabouts } = roster
    if (state.isClosing || state.isCopying || group.isClosed || serving.database === undefined) return 'it is not open'
    // Its successor collects garbage without regard to its snapshots.
    if (group.term !== this.term) return 'another node may coordinate'
    const routes = task?.routes ?? (errand!.asked.kind === 'search' ? [errand!.asked.route] : [])
    return routes.every((route) => whereabouts.has(route)) ? undefined : 'its copy is behind, or gone'
  }

  #heard(report: Report): void {
    if (report.kind === 'question') {
      this.#asked = report.question as Question
      return
    }
    const job = 'piece' in report ? this.#jobs.get(report.job) : undefined
    if (job === undefined || !('piece' in report)) return
    this.#tell(job, report)
    if (report.kind !== 'rows' && report.kind !== 'notice') this.#end(job)
  }

  #answer(): string {
    const [job, question] = [this.#inTurn!, this.#asked!]
    const answer = this.#answers.get(catalogName(job.task!))?.get(JSON.stringify(question))
    if (answer !== undefined) return answer
    if (this.#jobs.has(job.id)) {
      this.#tell(job, { kind: 'question', question })
      this.#end(job)
    }
    // Nothing is to be kept that was half made.
    this.#mirrors.forget()
    return needsSession()
  }

  #beat(): void {
    for (const job of this.#jobs.values()) if (++job.silentBeats > SILENT_BEATS_MAX) this.#end(job)
    if (this.#jobs.size > 0) return
    clearInterval(this.#beats)
    this.#beats = undefined
  }

  #refuse(job: Job, trouble: string): void {
    this.#tell(job, { kind: 'refused', trouble })
    this.#end(job)
  }

  #end(job: Job): void {
    this.#jobs.delete(job.id)
    job.errand?.ending.abort()
    job.claims.stop()
    this.#order({ kind: 'stop', job: job.id })
  }

  #tell(job: Job, event: JobEvent): void {
    const report = { kind: 'fragment-report', term: this.term, job: job.id, number: job.reports++, event }
    this.#parts.send(this.coordinator, report)
  }
}
