/**
 * The loop by which a distributed cluster balances itself. It runs on the coordinator, for as long as that has one database open:
 *
 *     count and measure (census.ts) ─▶ plan (replication/placement) ─▶ begin each step as a job ─▶ a second later, or when one has ended
 *
 * All that it decides is in the directory, and the ranges' groups get there without it. So the next coordinator has only to look.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Merging, Placing, Splitting, Step } from '../../../replication/placement/picture.ts'
import { createPlanner } from '../../../replication/placement/placement.ts'
import { PLACES_VERSION } from '../../../replication/transport/version.ts'
import type { Job } from '../../../sql/session/nodes/sharding.ts'
import type { Key, NodeId, RangeId } from '../../../storage/keys/brand.ts'
import { printKey } from '../../../storage/keys/print.ts'
import { SYSTEM_RANGE } from '../../../storage/router/directory.ts'
import type { Log } from '../../monitoring/log.ts'
import type { Membership } from '../members/membership.ts'
import { Census, type CensusOptions, type Counted, type CountedRange, type InHand } from './census.ts'
import type { Jobs, NewJob } from './jobs.ts'
import { partingKey, sampleWrites } from './write-sample.ts'

/** How often a job looks whether its range has arrived. */
const WATCH_MS = 50
/** After a step has failed its range is left alone for so long, and one that cannot be halved is not tried again. */
const PAUSE_MS = 10_000
const TABLES_NAMED = 4

export interface BalancerOptions extends CensusOptions {
  readonly membership: Membership
  readonly jobs: Jobs
  readonly log: Log
  /** False once the database is being closed. */
  isOpen(): boolean
}

export interface Move {
  readonly kind: Job['kind']
  readonly holders: readonly NodeId[]
  /** Undefined: the coordinator, whoever that is. */
  readonly leader: NodeId | undefined
  readonly reason: string
  readonly isByHand?: true
}

export class Balancer {
  readonly census: Census
  readonly #options: BalancerOptions
  readonly #plan = createPlanner()
  /** The step that has each range in hand. */
  readonly #steps = new Map<RangeId, InHand>()
  #turn: 'none' | 'running' | 'wanted again' = 'none'
  #hasLooked = false

  constructor(options: BalancerOptions) {
    this.#options = options
    this.census = new Census(options)
  }

  /** Called every second. */
  look(): void {
    this.census.countRequests()
    if (!this.#hasLooked) this.#takeOver()
    this.#hasLooked = true
    this.turn()
  }

  picture(): Counted {
    return this.census.picture(this.#options.settings(), this.#steps)
  }

  /** Nothing is under way, nothing would be begun, and nobody is waited for. */
  isAtRest(picture: Counted): boolean {
    if (this.#steps.size > 0 || picture.nodes.some(({ state }) => state === 'away')) return false
    if (picture.ranges.some(({ isBusy, isLed }) => isBusy || !isLed)) return false
    return !this.#mayPlace || (this.#successor(picture) === undefined && this.#plan(picture).length === 0)
  }

  isReshaping(range: RangeId): boolean {
    const kind = this.#steps.get(range)?.kind
    return kind === 'split' || kind === 'merge'
  }

  turn(): void {
    const isRunning = this.#turn !== 'none'
    this.#turn = isRunning ? 'wanted again' : 'running'
    if (isRunning) return
    void this.#takeSteps()
      .catch((error: unknown) => this.#options.log.error({ err: error }, 'could not plan where the ranges should be'))
      .then(() => {
        const isWanted = this.#turn === 'wanted again'
        this.#turn = 'none'
        if (isWanted) this.turn()
      })
  }

  get #mayPlace(): boolean {
    return this.#options.roster.version >= PLACES_VERSION
  }

  async #takeSteps(): Promise<void> {
    const { isOpen } = this.#options
    if (isOpen()) await this.census.measureRanges()
    if (!isOpen() || !this.#mayPlace) return
    const picture = this.picture()
    const successor = this.#successor(picture)
    if (successor !== undefined && !this.#steps.has(SYSTEM_RANGE)) this.#goOn(this.#handOver(successor), [SYSTEM_RANGE])
    // In the pause after a hand-over that has failed, repairs go on.
    if (this.#steps.get(SYSTEM_RANGE)?.kind === 'lead') return
    // A removal has made sure that no range needs its node.
    const { beingRemoved } = this.#options.membership
    const isSafe = (step: Step): boolean => !('holders' in step && step.holders.some((node) => node === beingRemoved))
    for (const step of this.#plan(picture).filter(isSafe))
      this.#goOn(this.#take(step, picture), step.kind === 'merge' ? [step.range, step.next] : [step.range])
  }

  #take(step: Step, { ranges }: Counted): Promise<unknown> {
    const rangeOf = (wanted: RangeId): CountedRange => ranges.find(({ id }) => id === wanted)!
    if (step.kind === 'split') return this.#split(step, rangeOf(step.range))
    if (step.kind === 'merge') return this.#merge(step, rangeOf(step.range), rangeOf(step.next))
    return this.move(rangeOf(step.range), { ...step, leader: this.#wishFor(step) })
  }

  /** What the coordinator leads is to go to the next one: these are the busiest ranges. */
  #wishFor({ leader }: Placing): NodeId | undefined {
    return leader === this.#options.roster.self ? undefined : leader
  }

  /** A step that has failed has said so in its job and in the log. */
  #goOn(step: Promise<unknown>, ranges: readonly RangeId[]): void {
    void step
      .catch(() => this.#holding(ranges, { kind: 'repair' }, () => sleep(PAUSE_MS, undefined, { ref: false })))
      .then(() => this.turn())
  }

  /** `isOwn`: no later step has taken the ranges over. */
  async #holding<T>(ranges: readonly RangeId[], step: InHand, work: (isOwn: () => boolean) => Promise<T>) {
    for (const range of ranges) this.#steps.set(range, step)
    try {
      return await work(() => this.#options.isOpen() && ranges.every((range) => this.#steps.get(range) === step))
    } finally {
      for (const range of ranges) if (this.#steps.get(range) === step) this.#steps.delete(range)
    }
  }

  // ── Steps ──────────────────────────────────────────────────────────────────────────────────────────────────────

  /** Resolves when the range is there. False: a later step has taken its place. */
  move(range: CountedRange, { kind, leader, reason, isByHand, ...move }: Move): Promise<boolean> {
    const { kv, jobs, roster } = this.#options
    // Of what all hold, a node without a vote that is away may have nothing: a person would wait for it in vain.
    const holders = move.holders.filter(
      (node) => !isByHand || range.isPlaced || roster.group.members.voters.has(node) || roster.isReady(node),
    )
    const arriving = holders.filter((node) => !range.holders.includes(node))
    const job = jobOf(range, kind, this.#wayOf(range, holders, leader), reason, arriving.length * range.bytes)
    const wish = { holders, leader, byHandAt: isByHand ? Date.now() : range.state.placement?.byHandAt }
    return this.#holding([range.id], { kind, wish }, (isOwn) =>
      jobs.run(job, async () => {
        await kv.cuts.place(range.id, wish)
        return await this.#arrived(range.id, isOwn)
      }),
    )
  }

  async #arrived(id: RangeId, isOwn: () => boolean): Promise<boolean> {
    const { kv, roster } = this.#options
    for (; isOwn(); await sleep(WATCH_MS, undefined, { ref: false })) {
      const range = kv.cuts.ranges().find((each) => each.id === id)
      if (range === undefined) return false
      const { isSettled, leader } = roster.placeOf(range)
      const meant = range.placement!.leader ?? roster.self
      const isAwaited = range.placement!.holders.includes(meant) && roster.isReady(meant)
      if (!isSettled || (isAwaited && leader !== meant)) continue
      this.census.changed(range)
      return true
    }
    return false
  }

  #wayOf(range: CountedRange, holders: readonly NodeId[], leader = this.#options.roster.self): string {
    const from = this.#names(range.holders.filter((node) => !holders.includes(node)))
    const to = this.#names(holders.filter((node) => !range.holders.includes(node)))
    const led = leader !== range.leader && holders.includes(leader) && `led by ${this.#names([leader])}`
    const way = from && to ? `from ${from} to ${to}` : from ? `off ${from}` : to && `onto ${to}`
    return [way, led].filter(Boolean).join(', ') || `kept on ${this.#names(holders)}`
  }

  #names(nodes: readonly NodeId[]): string {
    const contacts = this.#options.roster.contacts()
    return nodes.map((node) => contacts.get(node)?.name ?? 'a removed node').join(', ')
  }

  /** Moves that an earlier coordinator has begun. */
  #takeOver(): void {
    for (const range of this.picture().ranges) {
      if (this.#options.roster.placeOf(range.state).isSettled || this.#steps.has(range.id)) continue
      const job = jobOf(range, 'move', `to ${this.#names(range.holders)}`, 'an earlier coordinator has begun it', 0)
      const watch = (isOwn: () => boolean) => this.#options.jobs.run(job, () => this.#arrived(range.id, isOwn))
      this.#goOn(this.#holding([range.id], { kind: 'move' }, watch), [range.id])
    }
  }

  #split({ at, reason }: Splitting, range: CountedRange): Promise<void> {
    const { kv, jobs, log } = this.#options
    return this.#holding([range.id], { kind: 'split' }, async (isOwn) => {
      const key = await this.#keyFor(at, range).catch((error: unknown) => {
        log.warn({ err: error }, `could not find the middle of range ${range.id}`)
      })
      if (key === undefined) this.census.leaveWhole(range.state, PAUSE_MS)
      else if (isOwn())
        await jobs.run(jobOf(range, 'split', `at ${printKey(key)}`, reason, 0), () =>
          kv.cuts.split(key, { isAutomatic: true }),
        )
    })
  }

  async #keyFor(at: Splitting['at'], range: CountedRange): Promise<Key | undefined> {
    const { kv, survey, settings } = this.#options
    if (at === 'border') return range.border
    if (at === 'writes') return partingKey(await sampleWrites(kv, range))
    const { rangeBytes } = settings().limits
    const inUse = this.census.inUse(range.state)
    if (inUse === undefined) return undefined
    const [bytes = 0] = await this.census.measure([[range.state, inUse]])
    if (bytes <= rangeBytes) return undefined
    const holder = this.census.holderOf(range.state)
    // The estimate counts old versions too, which go by themselves.
    return holder && (await survey.middle(holder, inUse, rangeBytes))
  }

  /** Where they lie apart, the smaller one goes to the other. */
  #merge({ reason }: Merging, range: CountedRange, next: CountedRange): Promise<boolean> {
    const { kv, jobs } = this.#options
    const both = { ...range, tables: [...new Set([...range.tables, ...next.tables])] }
    const goesLeft = next.wish === undefined || (range.wish !== undefined && next.bytes <= range.bytes)
    const [going, staying] = goesLeft ? [next, range] : [range, next]
    // Left to itself, the router would take a range that all nodes hold to where the other one lies, on one node maybe.
    const placement = staying.state.placement ?? (going.isPlaced ? { holders: staying.holders } : undefined)
    const merge = async (): Promise<boolean> => {
      if (placement !== undefined) await kv.cuts.place(going.id, placement)
      return await kv.cuts.merge({ from: next.from, to: `${next.from}\0` as Key })
    }
    const job = jobOf(both, 'merge', `with range ${next.id}`, reason, 0)
    return this.#holding([range.id, next.id], { kind: 'merge' }, () => jobs.run(job, merge))
  }

  /** Of a coordinator that drains. */
  #successor({ nodes }: Counted): string | undefined {
    const { self, group } = this.#options.roster
    if (!nodes.some(({ id, isDraining }) => id === self && isDraining)) return undefined
    const { voters } = group.members
    const mayLead = (node: NodeId): boolean => voters.has(node) || voters.size === 1
    const able = nodes.filter(({ id, state, isDraining }) => state === 'ready' && !isDraining && mayLead(id))
    const next = this.#options.membership.successorAmong(able.map(({ id }) => id))
    return able.find(({ id }) => id === next)?.name
  }

  #handOver(successor: string): Promise<boolean> {
    const { roster, membership, jobs } = this.#options
    const reason = `${roster.nameOf(roster.self)} is draining`
    const job = {
      kind: 'lead',
      range: SYSTEM_RANGE,
      relations: '',
      action: `led by ${successor}`,
      reason,
      bytes: 0,
    } as const
    return this.#holding([SYSTEM_RANGE], { kind: 'lead' }, () =>
      jobs.run(job, () => membership.switchover(successor).then(() => true)),
    )
  }
}

function jobOf({ id, tables }: CountedRange, kind: Job['kind'], action: string, reason: string, bytes: number): NewJob {
  const more = tables.length > TABLES_NAMED ? ` and ${tables.length - TABLES_NAMED} more` : ''
  return { kind, range: id, relations: tables.slice(0, TABLES_NAMED).join(', ') + more, action, reason, bytes }
}
