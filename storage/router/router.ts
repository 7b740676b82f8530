/**
 * The router: the log of a store that is cut into ranges. Above it nothing changes: one node gives timestamps, holds the locks and
 * knows what is visible (../range/range.ts). Below it each range has a log of its own, and they know nothing of each other.
 *
 *     commits that wait ─▶ as one ─▶ in one range: one entry                            ─▶ answered ─▶ the next
 *                                    in several: an entry each, side by side (rounds.ts)
 *                                    large, or of the catalog too: two-phase.ts
 *
 * Unversioned state (sequences, the clock's mark) is the system range's. No commit stands without the state that came with it or
 * before it, or a row whose sequence was lost would get its number a second time. State that is ahead of its commit does no harm.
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
  type Cut,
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
import { PIECE_BYTES, type Piece, purgedSpans, type Sorted, sortByRange } from './pieces.ts'
import { Rounds } from './rounds.ts'
import { noteKeyOf, RangeService } from './service.ts'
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

/** One, or several small ones that came behind each other. */
interface Commits {
  readonly parts: WriteBatch[]
  readonly waiting: Done[]
  /** What a log has answered to one before them. */
  refusal?: Error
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
  readonly #rounds: Rounds
  #directory: Directory
  /** State that is not known to be written: what a log has refused goes with the next commit. */
  readonly #state = new WriteBatch()
  /** The last work that was asked for; each begins when the one before it has ended. */
  #last: Promise<unknown> = Promise.resolve()
  readonly #waiting = new Set<Commits>()
  /** The last of them, while it takes more. */
  #gathering: Commits | undefined
  #answered = 0
  /** Why nothing more is committed. */
  #ended: KvError | undefined

  constructor(system: RangeLog, options: RouterOptions) {
    this.#options = options
    this.#directory = readDirectory(options.engine)
    this.#system = new RangeService(this.#directory.ranges[0]!, system, options.engine)
    this.#services.set(SYSTEM_RANGE, this.#system)
    this.#coordinator = new Coordinator(this.#services, options.clock)
    this.#rounds = new Rounds(this.#services, options.clock)
  }

  async open(): Promise<void> {
    await this.#follow(this.#directory)
    await this.#rounds.finishLeftovers()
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
    const gathering = this.#gathering
    const gathered = gathering?.parts[0]
    const mayGather = !asWriteBatch(batch).deletesRanges
    if (mayGather && gathered?.makesRoom === batch.makesRoom && gathered.bytes + batch.bytes <= PIECE_BYTES) {
      gathered.append(batch)
      gathering!.waiting.push(done)
      return
    }
    const copy = new WriteBatch(batch.bytes)
    copy.append(batch)
    copy.makesRoom = batch.makesRoom
    const commits = this.#enqueue([copy], done)
    if (mayGather) this.#gathering = commits
  }

  appendParts(batches: readonly Batch[], done: Done): void {
    this.#enqueue(batches.map(asWriteBatch), done)
  }

  #enqueue(parts: WriteBatch[], done: Done): Commits {
    const commits: Commits = { parts, waiting: [done] }
    const answer = (error?: Error): void => {
      for (const each of commits.waiting.splice(0)) each(error, logIndex(++this.#answered))
    }
    const run = async (): Promise<void> => {
      // Statements that have arrived may be commits too.
      if (this.#gathering === commits) await new Promise<void>((resolve) => setImmediate(resolve))
      if (this.#gathering === commits) this.#gathering = undefined
      this.#waiting.delete(commits)
      try {
        await this.#commit(commits, () => answer())
      } catch (error) {
        if (commits.waiting.length === 0 || !isRefusal(error)) throw error
        this.#refused(error as Error)
        answer(error as Error)
      }
    }
    this.#waiting.add(commits)
    // A bug is to end the process.
    void this.#inTurn(run).then(() => {})
    return commits
  }

  /** As in one Raft group, no commit is written behind one that its log has refused before it could know. */
  #refused(error: Error): void {
    if (isUnknown(error)) this.#end()
    if (!(error instanceof KvError)) return
    for (const commits of this.#waiting) commits.refusal = notCommitted(error) as Error
    this.#gathering = undefined
  }

  async #commit({ parts, refusal }: Commits, applied: () => void): Promise<void> {
    if (this.#ended !== undefined) throw this.#ended
    const { makesRoom } = parts[0]!
    const purged = refusal === undefined ? parts.flatMap(purgedSpans) : []
    const first = parts.shift()!
    // The cuts of a dropped table go first: after a crash its removal is found again, and they would not be.
    if (purged.length > 0) await this.#reshape(purged.reduce(merge, this.#directory))
    const sorted = sortByRange(first, this.#directory)
    this.#state.append(sorted.state)
    if (refusal !== undefined) throw refusal
    const { pieces, mark } = sorted
    const isOfSystem = (pieces[0]?.range.id ?? SYSTEM_RANGE) === SYSTEM_RANGE
    if (isWhole(this.#directory)) {
      // Nobody would look for prepared writes in a store without a directory.
      await this.#writeSystem([first, ...parts], makesRoom)
    } else if (parts.length === 0 && isOfSystem && pieces.length <= 1) {
      await this.#writeSystem([...pieces.map(({ batch }) => batch), mark], makesRoom)
    } else if (parts.length > 0 || !this.#fitsOneStep(sorted, isOfSystem)) {
      return await this.#commitInPhases(sorted, parts, makesRoom, isOfSystem && mark.count > 0, applied)
    } else await this.#commitInOneStep(sorted, makesRoom)
    applied()
  }

  /** Followers read the system range alone, to know who may log in: no version there is taken back. */
  #fitsOneStep({ pieces, isSmall, puts }: Sorted, isOfSystem: boolean): boolean {
    return pieces.length === 1 || (isSmall && (!puts || (!isOfSystem && this.#takesRounds)))
  }

  get #takesRounds(): boolean {
    return this.#system.log.takesRounds?.() ?? true
  }

  async #commitInOneStep({ pieces, puts, purges }: Sorted, makesRoom: boolean): Promise<void> {
    // Nothing brings back what is purged: the mark that tells of it goes ahead.
    if (purges || !puts || !this.#takesRounds) await this.#writeStateAhead(makesRoom)
    const withState = [...pieces]
    if (this.#state.count > 0) {
      const batch = new WriteBatch()
      batch.append(this.#state)
      withState.unshift({ range: this.#system.entry, batch, bytes: batch.bytes })
    }
    if (puts && withState.length > 1) await this.#rounds.commit(withState, makesRoom)
    else await all(pieces.map(({ range, batch }) => this.#services.get(range.id)!.write(range.epoch, batch, makesRoom)))
    this.#state.clear()
  }

  /** `isShown`: followers are told of it when it is applied in all its ranges. */
  async #commitInPhases(
    first: Sorted,
    parts: WriteBatch[],
    makesRoom: boolean,
    isShown: boolean,
    applied: () => void,
  ): Promise<void> {
    await this.#writeStateAhead(makesRoom)
    let shown: Promise<void> | undefined
    // The commit stands without its mark: a log that refuses gets a new leader, who begins with one.
    const show = (): void => {
      shown = Promise.allSettled([this.#system.append(first.mark, false)]).then(applied)
    }
    await this.#coordinator.commit(this.#piecesOf(first, parts), makesRoom, isShown ? show : applied)
    await shown
  }

  async #writeStateAhead(makesRoom: boolean): Promise<void> {
    if (this.#state.count === 0) return
    await this.#writeSystem([], makesRoom).catch((error: unknown) => {
      throw notCommitted(error)
    })
  }

  /** As one entry, behind the state. */
  async #writeSystem(batches: readonly WriteBatch[], makesRoom: boolean): Promise<void> {
    const batch = new WriteBatch()
    for (const each of [this.#state, ...batches]) batch.append(each)
    await this.#system.write(this.#system.entry.epoch, batch, makesRoom)
    this.#state.clear()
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

  #end(): void {
    this.#ended ??= new KvError({ kind: 'not-leader', leader: undefined }, 'an earlier commit has no outcome yet')
  }

  // ---- splits and merges

  /** False: a range begins there already. */
  split(key: Key, cut?: Cut): Promise<boolean> {
    return this.#inTurn(() => this.#reshape(split(this.#directory, key, cut)))
  }

  /** Takes the cuts in the span away. False: there were none. */
  merge(span: KeySpan): Promise<boolean> {
    return this.#inTurn(() => this.#reshape(merge(this.#directory, span)))
  }

  /** After all commits that came before, and before those that come later. */
  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const turn = this.#last.then(work)
    this.#last = Promise.allSettled([turn])
    this.#gathering = undefined
    return turn
  }

  async #reshape(wanted: Directory): Promise<boolean> {
    const before = this.#directory
    if (this.#ended !== undefined) throw this.#ended
    if (wanted === before) return false
    if (this.#coordinator.hasLeftovers) await this.#coordinator.finishLeftovers()
    const batch = new WriteBatch()
    const after = this.#written(batch, wanted)
    const staying = new Set(isWhole(after) ? [] : after.ranges.map(({ id }) => id))
    for (const { id } of before.ranges) if (!staying.has(id)) batch.deleteRaw('raft', noteKeyOf(id))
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
    return this.#inTurn(() => all(Array.from(this.#services.values(), ({ log }) => log.close())))
  }
}
