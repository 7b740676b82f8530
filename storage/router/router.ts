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
 * ranges, and no reader meets a prepared write. A commit for a range without a leader is called off, so that others can go on
 * (absences.ts). One whose outcome is not known ends the router: its successor finishes what is left before anybody reads or writes.
 *
 * A split or merge moves no rows. It is one entry of the system range, for which commits stand still: none is applied across it.
 */
import { asWriteBatch, WriteBatch } from '../engine/batch.ts'
import type { Batch, Engine } from '../engine/engine.ts'
import { type Key, type LogIndex, logIndex, type RangeId } from '../keys/brand.ts'
import type { Clock } from '../keys/clock.ts'
import { invariant } from '../keys/invariant.ts'
import type { KeySpan } from '../keys/map.ts'
import type { WriteBuffer } from '../mvcc/write-buffer.ts'
import { isAway, KvError, rangeAway } from '../range/errors.ts'
import type { LogRole, OpenLog, RangeLog, RangeMachine } from '../range/log.ts'
import { openMachine } from '../range/machine.ts'
import { Absences } from './absences.ts'
import {
  type Cut,
  type Directory,
  isWhole,
  merge,
  type RangeEntry,
  rangesIn,
  readDirectory,
  SYSTEM_RANGE,
  split,
  unite,
  writeChange,
} from './directory.ts'
import { PIECE_BYTES, type Piece, purgedSpans, type Sorted, sortByRange } from './pieces.ts'
import { givers, isMoving, lieTogether, place, settle, type Wish, writeReshaped } from './reshaping.ts'
import { Rounds } from './rounds.ts'
import { noteKeyOf, RangeService } from './service.ts'
import { Takeover } from './takeover.ts'
import { all, Coordinator, isRefusal, isUnknown, notCommitted } from './two-phase.ts'

type Done = (error: Error | undefined, index: LogIndex) => void

/** Ranges that move are looked at so often. */
const SETTLE_MS = 50
const TAKEOVER_MS = 200
const TIDY_MS = 1000
/** A split or merge waits so long for them. */
const MOVE_MS = 120_000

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
  readonly #absences: Absences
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
  #isClosing = false
  readonly #awaited = new Set<RangeId>()
  readonly #repeating = new Set<number>()

  constructor(system: RangeLog, options: RouterOptions) {
    this.#options = options
    this.#directory = readDirectory(options.engine)
    this.#system = new RangeService(this.#directory.ranges[0]!, system, options.engine)
    this.#services.set(SYSTEM_RANGE, this.#system)
    this.#coordinator = new Coordinator(this.#services, options.clock, () => this.#waitMs)
    this.#absences = new Absences(this.#services, options.clock, (error) => this.#end(error))
    this.#rounds = new Rounds(this.#services, options.clock)
  }

  async open(): Promise<void> {
    await this.#follow(this.#directory)
    const takeover = new Takeover({
      engine: this.#options.engine,
      services: this.#services,
      absences: this.#absences,
      rounds: this.#rounds,
      coordinator: this.#coordinator,
    })
    await takeover.begin()
    this.#repeat(
      TAKEOVER_MS,
      () => !takeover.isDone,
      async () => {
        const work = await takeover.look()
        if (work !== undefined) await this.#inTurn(() => work().catch(this.#noteAbsence))
      },
    )
    this.#settleSoon()
    this.#tidySoon()
  }

  /** In the background, for as long as it is needed, and once at a time for each pause. What a log refuses is tried again. */
  #repeat(pauseMs: number, isNeeded: () => boolean, work: () => Promise<unknown>): void {
    const goesOn = (): boolean => !this.#isClosing && this.#ended === undefined && isNeeded()
    if (this.#repeating.has(pauseMs) || !goesOn()) return
    this.#repeating.add(pauseMs)
    const again = async (): Promise<void> => {
      try {
        if (goesOn()) await work()
      } catch (error) {
        if (!isRefusal(error)) throw error
        if (isUnknown(error)) this.#end(error)
      }
      this.#repeating.delete(pauseMs)
      this.#repeat(pauseMs, isNeeded, work)
    }
    this.#options.clock.after(pauseMs, () => void again())
  }

  /** For work that is repeated in turn with commits: it is not to wait for that range again. */
  readonly #noteAbsence = (error: unknown): void => {
    if (!isAway(error)) throw error
    this.#absences.add(error.reason.range)
  }

  get directory(): Directory {
    return this.#directory
  }
  trafficOf(id: RangeId): Pick<RangeService, 'requests' | 'waitedMs'> {
    const { requests = 0, waitedMs = 0 } = this.#services.get(id) ?? {}
    return { requests, waitedMs }
  }

  // ---- commits

  get #waitMs(): number {
    return this.#system.log.coordinating?.waitMs() ?? 0
  }

  untilTaken(writes: WriteBuffer): Promise<void> | undefined {
    if (this.#absences.ranges.size === 0) return undefined
    const awaited = (): RangeId | undefined =>
      [...this.#absences.ranges].find((id) => {
        const { from, to } = this.#services.get(id)!.entry
        return writes.anyIn(from, to, false)
      })
    return awaited() === undefined ? undefined : this.#absences.until(awaited, this.#waitMs)
  }

  /** Some of it lies in a range that is known to have no leader. */
  isAway(span: KeySpan): boolean {
    const { ranges } = this.#absences
    return ranges.size > 0 && rangesIn(this.#directory, span).some(({ id }) => ranges.has(id))
  }

  /** A range that they write, and that is away. */
  #awayFor(batches: readonly WriteBatch[]): RangeId | undefined {
    const { ranges } = this.#absences
    for (const batch of ranges.size === 0 ? [] : batches)
      for (const { range } of sortByRange(batch, this.#directory).pieces) if (ranges.has(range.id)) return range.id
    return undefined
  }

  append(batch: Batch, done: Done): void {
    const gathering = this.#gathering
    const gathered = gathering?.parts[0]
    const mayGather = !asWriteBatch(batch).deletesRanges && this.#awayFor([asWriteBatch(batch)]) === undefined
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
    if (isUnknown(error)) this.#end(error)
    if (isAway(error)) this.#absences.add(error.reason.range)
    if (!(error instanceof KvError) || isAway(error)) return
    for (const commits of this.#waiting) commits.refusal = notCommitted(error) as Error
    this.#gathering = undefined
  }

  async #commit({ parts, refusal: earlier }: Commits, applied: () => void): Promise<void> {
    if (this.#ended !== undefined) throw this.#ended
    const { makesRoom } = parts[0]!
    const away = this.#awayFor(parts)
    let refusal = earlier ?? (away === undefined ? undefined : rangeAway(away))
    const purged = refusal === undefined ? parts.flatMap(purgedSpans) : []
    const first = parts.shift()!
    // The cuts of a dropped table go first: after a crash its removal is found again, and they would not be.
    if (purged.length > 0)
      await this.#mergePurged(purged).catch((error: Error) => {
        refusal = error
      })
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
    } else await this.#commitInOneStep(sorted, makesRoom).catch((error: unknown) => this.#callOff(pieces, error))
    applied()
  }

  async #callOff(pieces: readonly Piece[], error: unknown): Promise<never> {
    if (!isAway(error)) throw error
    const unknown = new KvError({ kind: 'commit-unknown' }, error.message)
    // A coordinator of an older release would know nothing of debts.
    if (this.#system.log.coordinating?.takesPlaces() !== true) throw unknown
    await this.#absences.callOff(pieces).catch((failure: unknown) => {
      throw isRefusal(failure) ? unknown : failure
    })
    throw error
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
    await this.#coordinator
      .commit(this.#piecesOf(first, parts), makesRoom, isShown ? show : applied)
      .finally(() => this.#tidySoon())
    await shown
  }

  /** What a range could not be told while it was away. */
  #tidySoon(): void {
    const tidy = async (): Promise<void> => {
      if (this.#absences.ranges.size > 0) return
      await this.#coordinator.finishLeftovers().catch(this.#noteAbsence)
    }
    if (this.#system.log.coordinating !== undefined)
      this.#repeat(
        TIDY_MS,
        () => this.#coordinator.hasLeftovers,
        () => this.#inTurn(tidy),
      )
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

  #end(cause: unknown): void {
    if (this.#ended !== undefined) return
    this.#ended = new KvError({ kind: 'not-leader', leader: undefined }, 'an earlier commit has no outcome yet')
    this.#absences.close(this.#ended)
    if (!this.#isClosing) this.#system.log.coordinating?.resign((cause as Error).message)
  }

  // ---- splits, merges and moves

  /** False: a range begins there already. */
  split(key: Key, cut?: Cut): Promise<boolean> {
    return this.#reshapeWhenReady((directory) => split(directory, key, cut))
  }

  /** Takes the cuts in the span away. False: there were none. */
  merge(span: KeySpan): Promise<boolean> {
    return this.#reshapeWhenReady((directory) => merge(directory, span))
  }

  /** Resolves when the wish is stored. False: it was there already, or the range is not. */
  async place(id: RangeId, wish: Wish): Promise<boolean> {
    const { log } = this.#system
    const { voters = [], learners = [] } = log.members?.() ?? {}
    invariant(id !== SYSTEM_RANGE && wish.holders.length > 0, 'a range of tables is placed on some nodes')
    if (
      log.coordinating?.takesPlaces() !== true ||
      !wish.holders.every((node) => [...voters, ...learners].includes(node))
    )
      throw new KvError(
        { kind: 'not-leader', leader: undefined },
        'ranges are placed on members, when all are upgraded',
      )
    const isNew = await this.#inTurn(() => this.#reshape(place(this.#directory, id, wish)))
    this.#settleSoon()
    return isNew
  }

  /** Notes in the directory which ranges have arrived. */
  #settleSoon(): void {
    const settled = (): Directory =>
      settle(this.#directory, ({ id, placement }) => this.#services.get(id)!.log.far?.settledAt(placement!.number ?? 0))
    const note = async () => settled() !== this.#directory && (await this.#inTurn(() => this.#reshape(settled())))
    if (this.#system.log.coordinating !== undefined)
      this.#repeat(SETTLE_MS, () => this.#directory.ranges.some(isMoving), note)
  }

  /** A range that has lost its majority may not be listed as away yet: no group could be founded in its place. */
  async #mergePurged(spans: readonly KeySpan[]): Promise<void> {
    const merged = spans.reduce(this.#mergeIfTogether, this.#directory)
    const answers = givers(this.#directory, merged).flatMap(({ id }) => this.#services.get(id)!.log.readBarrier() ?? [])
    await all(answers).catch((error: unknown) => {
      throw notCommitted(error)
    })
    await this.#reshape(merged)
  }

  /** Cuts between ranges that lie apart stay, until placement takes them away. */
  readonly #mergeIfTogether = (directory: Directory, span: KeySpan): Directory => {
    const merged = merge(directory, span)
    const made = merged.ranges.find(({ id }) => id > directory.lastId)
    if (this.#coordinator.hasLeftovers && this.#absences.ranges.size > 0) return directory
    return made !== undefined && this.#areReady(rangesIn(this.#directory, made)) ? merged : directory
  }

  #areReady(ranges: readonly RangeEntry[]): boolean {
    if (!lieTogether(ranges) || ranges.some(({ id }) => this.#absences.ranges.has(id))) return false
    // Some node has to have the rows of them all: what is merged can be copied from there only.
    const [first, ...others] = ranges.flatMap(({ id }) => this.#services.get(id)!.log.far ?? [])
    return others.length === 0 || first!.whole().some((node) => others.every((far) => far.whole().includes(node)))
  }

  /** A split or merge waits for it. Whoever moved it now would undo that one's moves, and have its own undone. */
  isAwaited(id: RangeId): boolean {
    return this.#awaited.has(id)
  }

  async #reshapeWhenReady(change: (directory: Directory) => Directory): Promise<boolean> {
    const ids = givers(this.#directory, change(this.#directory)).map(({ id }) => id)
    for (const id of ids) this.#awaited.add(id)
    try {
      return await this.#gatherAndReshape(change)
    } finally {
      for (const id of ids) this.#awaited.delete(id)
    }
  }

  /** Commits go on while the ranges come together. */
  async #gatherAndReshape(change: (directory: Directory) => Directory): Promise<boolean> {
    const giving = (): readonly RangeEntry[] => givers(this.#directory, change(this.#directory))
    for (let waitedMs = 0; ; waitedMs += SETTLE_MS) {
      // No group could be founded where these have lost their majority, and all commits would wait for it.
      await all(giving().map(({ id }) => this.#untilItAnswers(id)))
      const isChanged = await this.#inTurn(async () =>
        this.#areReady(giving()) ? await this.#reshape(change(this.#directory)) : undefined,
      )
      if (isChanged !== undefined) return isChanged
      if (waitedMs >= MOVE_MS || this.#isClosing) throw new KvError({ kind: 'range-moved' })
      // Where there are the most copies: no table is to lose some.
      const placements = giving().flatMap(({ placement }) => placement ?? [])
      const [most] = placements.toSorted((a, b) => b.holders.length - a.holders.length)
      const { voters = [] } = this.#system.log.members?.() ?? {}
      const isEverywhere = placements.length < giving().length && most !== undefined && most.holders.length < 3
      const placement = isEverywhere ? { holders: voters } : most
      if (placement !== undefined) for (const { id } of giving()) await this.place(id, placement)
      await new Promise<void>((resolve) => this.#options.clock.after(SETTLE_MS, resolve))
    }
  }

  async #untilItAnswers(id: RangeId): Promise<void> {
    const { ranges } = this.#absences
    await this.#absences.until(() => (ranges.has(id) ? id : undefined), this.#waitMs)
    // A range is listed as away only once a commit has missed it, and a barrier gives up sooner than an election ends.
    let isLate = false
    const cancel = this.#options.clock.after(this.#waitMs, () => {
      isLate = true
    })
    const ask = (): Promise<void> =>
      Promise.resolve(this.#services.get(id)?.log.readBarrier()).catch(async (error: unknown) => {
        if (!isAway(error) || isLate || this.#isClosing) throw notCommitted(error)
        await new Promise<void>((resolve) => this.#options.clock.after(SETTLE_MS, resolve))
        await ask()
      })
    await ask().finally(cancel)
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
    // Records and pieces go with their range. After a split they are still found, and a range that is served has none to apply.
    if (this.#coordinator.hasLeftovers && wanted.ranges.length < before.ranges.length) {
      const [away] = this.#absences.ranges
      if (away !== undefined) throw rangeAway(away)
      await this.#coordinator.finishLeftovers()
    }
    const batch = new WriteBatch()
    const after = this.#written(batch, wanted)
    const staying = new Set(isWhole(after) ? [] : after.ranges.map(({ id }) => id))
    for (const { id } of before.ranges) if (!staying.has(id)) batch.deleteRaw('raft', noteKeyOf(id))
    await this.#system.append(batch, true).catch((error: unknown) => {
      if (isUnknown(error)) this.#end(error)
      throw error
    })
    await this.#follow(after).catch((error: unknown) => {
      this.#end(error)
      throw new KvError({ kind: 'commit-unknown' }, (error as Error).message)
    })
    for (const { id } of after.ranges)
      if (id > before.lastId && this.#services.get(id)!.log.far?.position.index === 0) this.#absences.add(id)
    if (isWhole(after)) this.#options.united()
    return true
  }

  /** The directory as it is stored, and in `batch` the way there. */
  #written(batch: Batch, wanted: Directory): Directory {
    const before = this.#directory
    const members = this.#system.log.members?.()
    const positionOf = (id: RangeId) => this.#services.get(id)!.log.far!.position
    if (members !== undefined) return writeReshaped(batch, before, wanted, members, positionOf)
    const after = wanted.ranges.length > 2 ? wanted : unite(wanted)
    writeChange(batch, before, after)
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
  /** Nobody is to wait for a range any more. */
  stopWaiting(): void {
    this.#isClosing = true
    this.#absences.close(new KvError({ kind: 'not-leader', leader: undefined }, 'the store is being closed'))
  }
  close(): Promise<void> {
    this.stopWaiting()
    return this.#inTurn(() => all(Array.from(this.#services.values(), ({ log }) => log.close())))
  }
}
