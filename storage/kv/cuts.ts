/**
 * Where a store is cut into ranges. One that is whole writes straight to its log, and has not even loaded the router
 * (../router/router.ts): that is put in between with the first cut, and taken out with the last.
 */
import { type Engine, EngineError } from '../engine/engine.ts'
import { type Key, type RangeId, rangeId } from '../keys/brand.ts'
import type { Clock } from '../keys/clock.ts'
import { invariant } from '../keys/invariant.ts'
import { FIRST_KEY, type KeySpan, LAST_KEY, rangeKey } from '../keys/map.ts'
import { openLocalLog } from '../range/local-log.ts'
import type { OpenLog, RangeLog } from '../range/log.ts'
import { openMachine } from '../range/machine.ts'
import { kvError, type Range } from '../range/range.ts'
import type { Cut, Placement } from '../router/directory.ts'
import type { Wish } from '../router/reshaping.ts'
import type { Router } from '../router/router.ts'

export interface RangeState extends KeySpan, Cut {
  readonly id: RangeId
  /** Writes that it was sent since the store was opened; those of a whole store are not counted. */
  readonly requests?: number
  /** How long those have waited for its log, together. */
  readonly waitedMs?: number
  readonly placement?: Placement | undefined
  /** A split or merge waits for it. */
  readonly isAwaited?: boolean
}

export interface Cuts {
  /** There is more than one range, or about to be. */
  readonly isCut: boolean
  /** In the order of their keys. */
  ranges(): readonly RangeState[]
  /** A range begins at this key of a table from now on. False: one did already. No part of any transaction. */
  split(key: Key, cut?: Cut): Promise<boolean>
  /** Takes away the cuts that lie in the span. False: there were none. */
  merge(span: KeySpan): Promise<boolean>
  /** In a distributed cluster: the range is to lie on these nodes. Resolves when the wish is stored; false: it was, or no such range is. */
  place(range: RangeId, wish: Wish): Promise<boolean>
}

export const hasDirectory = (engine: Engine): boolean => engine.getRaw('state', rangeKey('directory/1')) !== undefined

let loading: Promise<typeof import('../router/router.ts')> | undefined
/** A simulation calls it beforehand: its time does not wait for a file. */
export const loadRouter = (): NonNullable<typeof loading> => (loading ??= import('../router/router.ts'))

/** Before anything is written past the router: no commit lies in some of its ranges alone any more. */
export async function finishCommits(engine: Engine, clock: Clock): Promise<void> {
  if (!hasDirectory(engine)) return
  const machine = openMachine(engine, 'range/1', () => {})
  const router = await new LocalCuts(engine, clock, openLocalLog(engine)).openRouted(rangeId(1), machine)
  await router.close()
}

export class LocalCuts implements Cuts {
  readonly #engine: Engine
  readonly #clock: Clock
  #openLog: OpenLog
  #range: Range | undefined
  #router: Router | undefined
  /** Changes of cuts and of logs, one after the other. */
  #turn: Promise<unknown> = Promise.resolve()
  #splitting = 0
  #isClosing = false

  constructor(engine: Engine, clock: Clock, openLog: OpenLog) {
    this.#engine = engine
    this.#clock = clock
    this.#openLog = openLog
  }

  /** For opening a store that has a directory. A follower commits nothing, and needs no router. */
  readonly openRouted: OpenLog = async (id, machine): Promise<RangeLog> => {
    const { openRouter } = await loadRouter()
    const openLog = this.#openLog
    const system = await openLog(id, machine)
    if (system.role().kind !== 'leader') return system
    const united = (): void => {
      this.#turn = this.#turn.then(() => this.#dropRouter())
    }
    this.#router = await openRouter(system, { engine: this.#engine, clock: this.#clock, openLog, united })
    return this.#router
  }

  attach(range: Range): void {
    this.#range = range
  }

  get isCut(): boolean {
    return this.#splitting > 0 || this.ranges().length > 1
  }

  ranges(): readonly RangeState[] {
    const router = this.#router
    if (router === undefined) return [{ id: rangeId(1), from: FIRST_KEY, to: LAST_KEY }]
    return router.directory.ranges.map((range) => ({
      ...range,
      ...router.trafficOf(range.id),
      isAwaited: router.isAwaited(range.id),
    }))
  }

  isAway(span: KeySpan): boolean {
    return this.#router?.isAway(span) ?? false
  }

  async split(key: Key, cut?: Cut): Promise<boolean> {
    this.#splitting++
    try {
      return await this.#inTurn(async () => {
        invariant(this.#router !== undefined || !this.#range!.isReplicated, 'a store with one Raft group is not cut')
        if (this.#router === undefined) await this.#range!.changeLog(this.openRouted)
        return await this.#router!.split(key, cut).finally(() => this.#dropRouter())
      })
    } finally {
      this.#splitting--
    }
  }

  merge(span: KeySpan): Promise<boolean> {
    return this.#inTurn(async () => (await this.#router?.merge(span)) ?? false)
  }

  /** Beside splits and merges, which may be waiting for a move. */
  async place(range: RangeId, wish: Wish): Promise<boolean> {
    if (this.#isClosing) throw kvError(new EngineError('closed', 'the store is being closed'))
    const placed = this.#router?.place(range, wish).catch((error: Error) => {
      throw kvError(error)
    })
    return (await placed) ?? false
  }

  /** Only of a whole store. `cutsIt`: opening the first of these logs gives it a directory. */
  changeLog(openLog: OpenLog, cutsIt = false): Promise<void> {
    return this.#inTurn(async () => {
      await this.#dropRouter()
      invariant(this.#router === undefined, 'the ranges of a store that is cut keep their logs')
      this.#openLog = openLog
      await this.#range!.changeLog(cutsIt ? this.openRouted : openLog)
    })
  }

  /** If the store is whole. */
  async #dropRouter(): Promise<void> {
    if (this.#isClosing || this.#router?.directory.ranges.length !== 1) return
    await this.#range!.changeLog(this.#openLog)
    this.#router = undefined
  }

  #inTurn<T>(work: () => Promise<T>): Promise<T> {
    const unlessClosing = (): Promise<T> =>
      this.#isClosing ? Promise.reject(new EngineError('closed', 'the store is being closed')) : work()
    const turn = this.#turn.then(unlessClosing).catch((error: Error) => {
      throw kvError(error)
    })
    this.#turn = Promise.allSettled([turn])
    return turn
  }

  /** Resolves when no change is under way. */
  async close(): Promise<void> {
    this.#isClosing = true
    this.#router?.stopWaiting()
    await this.#turn
  }
}
