/**
 * The router: the log of a store that is cut into ranges. Above it nothing changes: one node gives timestamps, holds the locks and
 * knows what is visible (../range/range.ts). Below it each range has a log of its own, and they know nothing of each other.
 *
 *     a commit ─▶ its state, ahead ─▶ in one range: one entry                  ─▶ answered, in the order of commits
 *                                     in several: prepare, record, resolve
 *
 * A commit is answered when it is applied in all its ranges, and only then becomes visible. So a snapshot is one moment over all
 * ranges, and no reader meets a prepared write. For the same reason a commit whose outcome is not known ends the router: its
 * successor finishes what is left before anybody reads or writes.
 *
 * A split or merge moves no rows. It is one entry of the system range, for which commits stand still: no prepared write outlives it.
 */
import { asWriteBatch, WriteBatch } from '../engine/batch.ts'
import type { Batch, Engine } from '../engine/engine.ts'
import { type Key, type LogIndex, logIndex, type RangeId } from '../keys/brand.ts'
import type { Clock } from '../keys/clock.ts'
import { invariant } from '../keys/invariant.ts'
import { type KeySpan, TABLES } from '../keys/map.ts'
import { KvError } from '../range/errors.ts'
import type { LogRole, OpenLog, RangeLog, RangeMachine } from '../range/log.ts'
import { openMachine } from '../range/machine.ts'
import {
  type Directory,
  isWhole,
  merge,
  putEntry,
  type RangeEntry,
  rangesIn,
  readDirectory,
  SYSTEM_RANGE,
  split,
  unite,
  writeChange,
} from './directory.ts'
import { type Piece, purgedSpans, type Sorted, sortByRange } from './pieces.ts'
import { RangeService } from './service.ts'
import { StateWriter } from './state-writer.ts'
import { all, Coordinator, isRefusal, isUnknown, notCommitted } from './two-phase.ts'

type Done = (error: Error | undefined, index: LogIndex) => void

export interface RouterOptions {
  readonly engine: Engine
  readonly clock: Clock
  /** For each range but the system range. */
  readonly openLog: OpenLog
  /** The last cut has gone, and the store is one range again. Only one without replicas becomes so. */
  united(): void
}

interface Answer {
  readonly done: Done
  isSettled: boolean
  error: Error | undefined
  becameFirst?: () => void
}

/** `system`: the log of range 1, which this node leads. Resolves when nothing is left of earlier coordinators' commits. */
export async function openRouter(system: RangeLog, options: RouterOptions): Promise<Router> {
  const router = new Router(system, options)
  try {
    await router.open()
  } catch (error) {
    await router.close()
    throw error
  }
  return router
}

export class Router implements RangeLog {
  readonly #options: RouterOptions
  readonly #system: RangeService
  readonly #services = new Map<RangeId, RangeService>()
  readonly #coordinator: Coordinator
  readonly #state: StateWriter
  #directory: Directory
  /** Oldest first. */
  readonly #answers: Answer[] = []
  #answered = 0
  /** The last work that runs alone; and the commits that came behind it. */
  #lastAlone: Promise<unknown> = Promise.resolve()
  readonly #running = new Set<Promise<void>>()
  /** Why nothing more is committed. */
  #ended: KvError | undefined
  /** A commit was answered so. One behind it must not become visible: that would be a moment which may lack the first. */
  #unknown: Error | undefined

  constructor(system: RangeLog, options: RouterOptions) {
    this.#options = options
    this.#directory = readDirectory(options.engine)
    this.#system = new RangeService(this.#directory.ranges[0]!, system, options.engine)
    this.#services.set(SYSTEM_RANGE, this.#system)
    this.#coordinator = new Coordinator(this.#services, options.clock)
    this.#state = new StateWriter(this.#system)
  }

  async open(): Promise<void> {
    await this.#follow(this.#directory)
    await this.#coordinator.finishLeftovers()
  }

  get directory(): Directory {
    return this.#directory
  }
  requestsOf(id: RangeId): number {
    return this.#services.get(id)?.requests ?? 0
  }

  // ---- commits

  append(batch: Batch, done: Done): void {
    const copy = new WriteBatch(batch.bytes)
    copy.append(batch)
    copy.makesRoom = batch.makesRoom
    this.appendParts([copy], done)
  }

  appendParts(batches: readonly Batch[], done: Done): void {
    const parts = batches.map(asWriteBatch)
    const answer: Answer = { done, isSettled: false, error: undefined }
    this.#answers.push(answer)
    const commit = (): Promise<void> => this.#commit(parts, answer)
    const failed = (error: Error): void => {
      if (answer.isSettled || !isRefusal(error)) throw error
      if (isUnknown(error)) this.#end()
      this.#settle(answer, error)
    }
    const purged = parts.flatMap(purgedSpans)
    if (purged.length > 0) {
      // The cuts of a dropped table go first: after a crash its removal is found again, and they would not be.
      this.#alone(() => this.#reshape(purged.reduce(merge, this.#directory)).then(commit)).catch(failed)
      return
    }
    const running: Promise<void> = this.#lastAlone
      .then(commit)
      .catch(failed)
      .finally(() => this.#running.delete(running))
    this.#running.add(running)
  }

  async #commit(parts: WriteBatch[], answer: Answer): Promise<void> {
    if (this.#ended !== undefined) throw this.#ended
    const { makesRoom } = parts[0]!
    if (isWhole(this.#directory)) {
      // Nobody would look for prepared writes in a store without a directory.
      await this.#state.write(new WriteBatch(), makesRoom)
      for (const part of parts.slice(1)) parts[0]!.append(part)
      await this.#system.append(parts[0]!, makesRoom)
      return this.#settle(answer, undefined)
    }
    const first = sortByRange(parts.shift()!, this.#directory)
    await this.#state.write(first.state, makesRoom)?.catch((error: unknown) => {
      throw notCommitted(error)
    })
    const isShown = first.mark.count > 0 && (first.pieces[0]?.range.id ?? SYSTEM_RANGE) === SYSTEM_RANGE
    const applied = (): void => (isShown ? void this.#show(first.mark, answer) : this.#settle(answer, undefined))
    if (parts.length > 0 || (first.pieces.length > 1 && !first.areIndependent))
      return this.#coordinator.commit(this.#piecesOf(first, parts), makesRoom, applied)
    await all(
      first.pieces.map(({ range, batch }) => this.#services.get(range.id)!.write(range.epoch, batch, makesRoom)),
    )
    applied()
  }

  /**
   * Followers read the system range alone, to know who may log in. They are told of a commit there when it is applied, and all
   * before it are.
   */
  async #show(mark: WriteBatch, answer: Answer): Promise<void> {
    if (this.#answers[0] !== answer) await new Promise<void>((resolve) => (answer.becameFirst = resolve))
    // The commit stands without it: a log that refuses gets a new leader, who begins with a mark.
    if (this.#unknown === undefined) await Promise.allSettled([this.#state.write(mark, false)])
    this.#settle(answer, undefined)
  }

  /** A part is sorted when its turn comes, and its memory given back. */
  *#piecesOf(first: Sorted, parts: WriteBatch[]): Iterable<Piece> {
    yield* first.pieces
    for (let part = parts.shift(); part !== undefined; part = parts.shift()) {
      const { pieces, state } = sortByRange(part, this.#directory)
      invariant(state.count === 0, "a commit's state is in its first part")
      yield* pieces
    }
  }

  #settle(answer: Answer, error: Error | undefined): void {
    answer.isSettled = true
    answer.error = error
    while (this.#answers[0]?.isSettled) {
      const { done, error: own } = this.#answers.shift()!
      if (isUnknown(own)) this.#unknown = own
      done(own ?? this.#unknown, logIndex(++this.#answered))
    }
    this.#answers[0]?.becameFirst?.()
  }

  #end(): void {
    this.#ended ??= new KvError({ kind: 'not-leader', leader: undefined }, 'an earlier commit has no outcome yet')
  }

  // ---- splits and merges

  /** False: a range begins there already. */
  split(key: Key, label: string | undefined): Promise<boolean> {
    return this.#alone(() => this.#reshape(split(this.#directory, key, label)))
  }

  /** Takes the cuts in the span away. False: there were none. */
  merge(span: KeySpan): Promise<boolean> {
    return this.#alone(() => this.#reshape(merge(this.#directory, span)))
  }

  /** After all commits that came before, and before those that come later. */
  #alone<T>(work: () => Promise<T>): Promise<T> {
    const turn = Promise.allSettled([this.#lastAlone, ...this.#running]).then(work)
    this.#running.clear()
    this.#lastAlone = Promise.allSettled([turn])
    return turn
  }

  async #reshape(wanted: Directory): Promise<boolean> {
    const before = this.#directory
    if (this.#ended !== undefined) throw this.#ended
    if (wanted === before) return false
    if (this.#coordinator.hasLeftovers) await this.#coordinator.finishLeftovers()
    const batch = new WriteBatch()
    const after = this.#written(batch, wanted)
    await this.#system.append(batch, true).catch((error: unknown) => {
      if (isUnknown(error)) this.#end()
      throw error
    })
    await this.#follow(after).catch((error: unknown) => {
      this.#end()
      throw new KvError({ kind: 'commit-unknown' }, (error as Error).message)
    })
    if (isWhole(after)) this.#options.united()
    return true
  }

  /** The directory as it is stored, and in `batch` the way there. */
  #written(batch: Batch, wanted: Directory): Directory {
    const before = this.#directory
    const members = this.#system.log.members?.()
    if (members === undefined) {
      const after = wanted.ranges.length > 2 ? wanted : unite(wanted)
      writeChange(batch, before, after)
      return after
    }
    const appliedIn = (id: RangeId): number => this.#machineOf(id).appliedIndex()
    const withOrigin = (range: RangeEntry): RangeEntry => {
      const former = rangesIn(before, range).filter(({ from }) => from >= TABLES.from)
      return { ...range, origin: { ...members, after: former.map(({ id }) => [id, appliedIn(id)]) } }
    }
    const after = {
      ...wanted,
      ranges: wanted.ranges.map((range) => (range.id > before.lastId ? withOrigin(range) : range)),
    }
    writeChange(batch, before, after)
    const staying = new Set(after.ranges.map(({ id }) => id))
    for (const range of before.ranges)
      if (!staying.has(range.id)) putEntry(batch, { ...range, endedAt: appliedIn(range.id) })
    return after
  }

  /** Opens the logs of new ranges, and closes those of ranges that have gone. */
  async #follow(directory: Directory): Promise<void> {
    const { engine, openLog } = this.#options
    const gone = new Map(this.#services)
    const opening: Promise<void>[] = []
    for (const entry of directory.ranges) {
      const service = gone.get(entry.id)
      gone.delete(entry.id)
      if (service !== undefined) service.entry = entry
      else
        opening.push(
          openLog(entry.id, this.#machineOf(entry.id)).then((log) => {
            this.#services.set(entry.id, new RangeService(entry, log, engine))
          }),
        )
    }
    await all(opening)
    for (const [id, { log }] of gone) {
      this.#services.delete(id)
      await log.close()
    }
    this.#directory = directory
  }

  #machineOf(id: RangeId): RangeMachine {
    return openMachine(this.#options.engine, `range/${id}`, () => {})
  }

  // ---- as a log

  get isReplicated(): boolean {
    return this.#system.log.isReplicated
  }
  role(): LogRole {
    return this.#system.log.role()
  }
  /** Whatever was acknowledged is applied here, as long as this node gives the timestamps. */
  readBarrier(): Promise<void> | undefined {
    return this.#system.log.readBarrier()
  }
  changeReplicas(change: Parameters<RangeLog['changeReplicas']>[0]): Promise<void> {
    return this.#system.log.changeReplicas(change)
  }
  close(): Promise<void> {
    return this.#alone(() => all(Array.from(this.#services.values(), ({ log }) => log.close())))
  }
}
