/**
 * Pieces of queries for other nodes, on the node that coordinates (fragment-runner.ts is their side).
 *
 *     start ─────────────────────────►  waits a moment for its copies to catch up, and runs it
 *           ◄─── question               about the catalog: the answers are kept there, and the piece starts again
 *           ◄─── rows … done            or: failed, refused
 *     taken ─────────────────────────►  so many bytes of rows in all; also twice a second, as a sign of life
 *           ◄─── alive
 *     stop ──────────────────────────►
 *
 * An errand about vector indexes (sql/vector/spread/holders.ts) is such a job too, with one `answer` in place of rows.
 *
 * The mesh may lose messages, so those about a job are numbered. A gap, a lost connection or silence count as a refusal.
 */
import { deserialize, serialize } from 'node:v8'
import type { Mesh } from '../../../replication/transport/mesh.ts'
import { PLACES_VERSION, versionOf } from '../../../replication/transport/version.ts'
import type { Question } from '../../../sql/catalog/store/mirror.ts'
import { type PieceEvent, WINDOW_BYTES } from '../../../sql/executor/exchange/messages.ts'
import type { NodeJob, NodeListener, Nodes, NodeTask } from '../../../sql/executor/exchange/nodes.ts'
import type { Answered, Errand } from '../../../sql/vector/spread/holders.ts'
import type { NodeId } from '../../../storage/keys/brand.ts'
import type { KeySpan } from '../../../storage/keys/map.ts'
import type { Route } from '../../../storage/router/whereabouts.ts'
import type { Log } from '../../monitoring/log.ts'
import { packageVersion } from '../../threads/workers.ts'
import type { Roster } from '../members/roster.ts'

export type Answers = readonly (readonly [Question, string])[]

/** `term`: in which its sender coordinates. Numbers of jobs, plans and catalogs mean something within one. */
export type FragmentOrder = { readonly kind: 'fragment-order'; readonly term: number; readonly job: number } & (
  | { readonly order: 'start'; readonly build: string; readonly task: Uint8Array }
  | { readonly order: 'answers'; readonly catalog: string; readonly answers: Answers }
  | { readonly order: 'taken'; readonly bytes: number }
  | { readonly order: 'stop' }
)
export type JobEvent =
  | PieceEvent
  | { readonly kind: 'alive' }
  | { readonly kind: 'answer'; readonly answer: Uint8Array }
  | { readonly kind: 'question'; readonly question: Question }
export interface FragmentReport {
  readonly kind: 'fragment-report'
  readonly term: number
  readonly job: number
  readonly number: number
  readonly event: JobEvent
}

/** Plans, and the order of texts, are the same only where this is. */
export const BUILD: string = `${packageVersion()} ICU ${process.versions.icu} tz ${process.versions.tz}`
/** In place of that, for an errand. A node that knows none refuses it as another release's. */
export const ERRANDS_BUILD: string = `${packageVersion()} with vector errands`
export const BEAT_MS = 500
/** Counted, not timed: when this node itself was held up, the other's messages are still unread. */
const SILENT_BEATS_MAX = 4
/** A node that has said nothing for so long gets no work. */
const QUIET_MS = 1000
/** A piece that asks more often takes names from rows. */
const QUESTIONS_MAX = 50

export const catalogName = ({ database, catalogVersion }: NodeTask): string => `${database} ${catalogVersion}`

interface Sent {
  readonly node: NodeId
  readonly term: number
  readonly work:
    | { readonly task: NodeTask; readonly listener: NodeListener }
    /** `ended`: without an answer when it is given up. */
    | { readonly errand: Uint8Array; ended(answer?: Uint8Array): void }
  /** A new one each time it starts. */
  id: number
  reports: number
  questions: number
  silentBeats: number
  /** The listener has had something of it. */
  hasBegun: boolean
  /** Bytes of rows, and those of them that the node knows of. */
  taken: number
  told: number
}

export interface FragmentsParts {
  readonly roster: Roster
  readonly mesh: Pick<Mesh, 'silence'>
  /** To this node too. */
  readonly send: Mesh['send']
  readonly log: Log
}

export class Fragments implements Nodes {
  readonly self: NodeId
  readonly #roster: Roster
  readonly #mesh: FragmentsParts['mesh']
  readonly #post: Mesh['send']
  readonly #log: Log
  readonly #jobs = new Map<number, Sent>()
  #lastId = 0
  #beats: NodeJS.Timeout | undefined

  constructor({ roster, mesh, send, log }: FragmentsParts) {
    this.self = roster.self
    this.#roster = roster
    this.#mesh = mesh
    this.#post = send
    this.#log = log
  }

  ready(): readonly NodeId[] {
    const isHeard = (node: NodeId): boolean => (this.#mesh.silence(node) ?? QUIET_MS) < QUIET_MS
    return [...this.#roster.contacts()]
      .filter(([node, contact]) => versionOf(contact) >= PLACES_VERSION && isHeard(node))
      .map(([node]) => node)
  }
  nameOf(node: NodeId): string {
    return this.#roster.nameOf(node)
  }
  routesIn(span: KeySpan): readonly Route[] {
    return this.#roster.whereabouts.routesIn(span)
  }

  start(node: NodeId, task: NodeTask, listener: NodeListener): NodeJob {
    const job = this.#begin(node, { task, listener })
    return {
      taken: (bytes) => {
        job.taken += bytes
        if (job.taken - job.told >= WINDOW_BYTES / 4 && this.#jobs.has(job.id)) this.#tellTaken(job)
      },
      stop: () => this.#stop(job),
    }
  }

  ask<E extends Errand>(node: NodeId, asked: E, signal: AbortSignal): Promise<Answered<E> | undefined> {
    if (signal.aborted) return Promise.resolve(undefined)
    return new Promise((resolve) => {
      const errand = serialize(asked)
      const ended = (answer?: Uint8Array): void => {
        signal.removeEventListener('abort', abort)
        resolve(
          answer && { answer: deserialize(answer) as Answered<E>['answer'], bytes: errand.length + answer.length },
        )
      }
      const job = this.#begin(node, { errand, ended })
      const abort = (): void => this.#giveUp(job, undefined)
      signal.addEventListener('abort', abort)
    })
  }

  #begin(node: NodeId, work: Sent['work']): Sent {
    const counts = { id: 0, reports: 0, questions: 0, silentBeats: 0, taken: 0, told: 0 }
    const job: Sent = { node, term: this.#roster.group.term, work, hasBegun: false, ...counts }
    this.#start(job)
    return job
  }

  receive({ term, job: id, number, event }: FragmentReport, from: NodeId): void {
    const job = this.#jobs.get(id)
    if (job?.node !== from || job.term !== term) return
    job.silentBeats = 0
    const { work } = job
    if (number !== job.reports++) this.#giveUp(job, 'a message was lost')
    else if (event.kind === 'refused') this.#giveUp(job, event.trouble)
    else if ('errand' in work) {
      if (event.kind === 'answer' && this.#jobs.delete(id)) work.ended(event.answer)
    } else if (event.kind === 'question') this.#answer(job, work.task, work.listener, event.question)
    else if (event.kind !== 'alive' && event.kind !== 'answer') {
      if (event.kind === 'done' || event.kind === 'failed') this.#jobs.delete(id)
      job.hasBegun = true
      work.listener.heard(event)
    }
  }

  lost(node: NodeId): void {
    for (const job of [...this.#jobs.values()]) if (job.node === node) this.#giveUp(job, 'the connection has ended')
  }

  #start(job: Sent): void {
    job.id = ++this.#lastId
    job.reports = 0
    this.#jobs.set(job.id, job)
    const { work } = job
    const [build, task] = 'errand' in work ? [ERRANDS_BUILD, work.errand] : [BUILD, serialize(work.task)]
    this.#send(job, { order: 'start', build, task })
    this.#beats ??= setInterval(() => this.#beat(), BEAT_MS).unref()
  }

  #answer(job: Sent, task: NodeTask, listener: NodeListener, question: Question): void {
    this.#jobs.delete(job.id)
    try {
      this.#send(job, { order: 'answers', catalog: catalogName(task), answers: listener.answers(question) })
    } catch (error) {
      this.#giveUp(job, (error as Error).message)
      return
    }
    if (job.hasBegun || ++job.questions > QUESTIONS_MAX) this.#giveUp(job, 'it lacked a part of the catalog')
    else this.#start(job)
  }

  #beat(): void {
    if (this.#jobs.size === 0) {
      clearInterval(this.#beats)
      this.#beats = undefined
    }
    for (const job of [...this.#jobs.values()]) {
      if (++job.silentBeats > SILENT_BEATS_MAX) this.#giveUp(job, 'it does not answer')
      else this.#tellTaken(job)
    }
  }

  #tellTaken(job: Sent): void {
    job.told = job.taken
    this.#send(job, { order: 'taken', bytes: job.taken })
  }

  #giveUp(job: Sent, trouble: string | undefined): void {
    this.#stop(job)
    const { work } = job
    const what = 'errand' in work ? 'work on a vector index' : 'a piece of a query'
    if (trouble !== undefined) this.#log.info(`${what} is taken from "${this.nameOf(job.node)}": ${trouble}`)
    if ('errand' in work) work.ended()
    else work.listener.heard({ kind: 'refused', trouble })
  }

  #stop(job: Sent): void {
    if (this.#jobs.delete(job.id)) this.#send(job, { order: 'stop' })
  }

  #send({ node, term, id }: Sent, order: Pick<FragmentOrder, 'order'> & Record<string, unknown>): void {
    this.#post(node, { kind: 'fragment-order', term, job: id, ...order })
  }
}
