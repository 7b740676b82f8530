/**
 * Which ranges this node has a member of (replica.ts). That follows the directory, as the system range's log brings it here:
 *
 *     a split or merge      those who held the keys found the new range's log; no row moves
 *     a new holder          its leader calls, and it fetches a copy
 *     no holder any more    when the group has settled without it, its log and rows go
 *
 * Groups apply side by side, but keys pass from one to another. So a new range applies nothing before those that had its keys have
 * applied all that they did with them, and no copy is written where an earlier range still writes. Otherwise garbage could be
 * collected before it was written, and stay.
 */
import type { Batch, Engine } from '../../storage/engine/engine.ts'
import { type NodeId, type RangeId, rangeId } from '../../storage/keys/brand.ts'
import { type KeySpan, systemSpan, TABLES } from '../../storage/keys/map.ts'
import { appliedKeyOf, putApplied } from '../../storage/range/machine.ts'
import {
  type Directory,
  type Origin,
  type RangeEntry,
  readDirectory,
  readEntries,
  readStamp,
  SYSTEM_RANGE,
} from '../../storage/router/directory.ts'
import { EntryStore, groupKey, KEPT_BYTES } from '../log/entry-store.ts'
import { everyone, NO_MEMBERS } from '../raft/members.ts'
import { PLACES_VERSION } from '../transport/version.ts'
import { Copy } from './copy.ts'
import type { Host } from './host.ts'
import { hasRows, removeUnversioned } from './pages.ts'
import { Replica, type ReplicaEvents } from './replica.ts'

/** Of all logs together; each keeps its share, and a megabyte at least. */
const ALL_KEPT_BYTES = 2 * KEPT_BYTES
const COPIES_MAX = 2
/** A leader's word that a member is too far behind may be older than that member's copy. */
const FRESH_LOOKS = 5
/** Leaders speak to all their members several times in so many looks. */
const FORSAKEN_LOOKS = 10
/** Of more bytes, the disk is given back at once. */
const DISCARDED_BYTES = 4 << 20
/** The last id of the directory for which this node has decided whether it founds the range. */
export const FOUNDED = groupKey(rangeId(0), 'founded')

export const putFounded = (batch: Batch, id: number): void => batch.putRaw('raft', FOUNDED, Buffer.from(String(id)))

/** Spans whose rows are being removed. That goes on while a node closes its groups and opens them again. */
const CLEARING = new WeakMap<Engine, Set<KeySpan>>()

type Source = Origin['after'][number]

const overlaps = (a: KeySpan, b: KeySpan): boolean => a.from < b.to && b.from < a.to

export class Replicas {
  /** Those that have ended too, without the system range. */
  entries: ReadonlyMap<RangeId, RangeEntry> = new Map()
  directory!: Directory
  readonly #host: Host
  readonly #events: ReplicaEvents
  readonly #replicas = new Map<RangeId, Replica>()
  readonly #waiting = new Set<Replica>()
  readonly #clearing: Set<KeySpan>
  /** Ranges whose logs are being removed. */
  readonly #forgetting = new Set<RangeId>()
  #stamp = ''
  #founded: number
  /** There may be rows here of ranges without a member. */
  #hasStrays = true
  /** Not of these, by their epochs. To look again would take long: the store reads what was purged until it has compacted it. */
  readonly #cleared = new Map<RangeId, number>()
  #isClosed = false

  constructor(host: Host, events: Omit<ReplicaEvents, 'tooFarBehind'>) {
    this.#host = host
    this.#clearing = CLEARING.get(host.engine) ?? CLEARING.set(host.engine, new Set()).get(host.engine)!
    this.#events = {
      ...events,
      applied: (replica) => {
        if (replica.whole !== undefined) host.whereabouts.setApplied(replica.id, replica.whole.applied)
        if (this.#waiting.size > 0) this.#reviewWaiting()
        events.applied(replica)
      },
      tooFarBehind: (replica, index) => this.#tooFarBehind(replica, index),
    }
    this.#founded = Number(host.engine.getRaw('raft', FOUNDED)?.toString() ?? 0)
  }

  open(): void {
    const { engine } = this.#host
    const listed = new Map(readEntries(engine).map((entry) => [entry.id, entry]))
    const { from, to } = systemSpan('range/')
    const logs = Array.from(engine.scanRaw('state', from, to), ([key]) => Number.parseInt(key.slice(from.length), 10))
    for (const id of logs.map(rangeId).filter((each) => each !== SYSTEM_RANGE)) {
      const entry = listed.get(id)
      const replica = entry && Replica.stored(this.#host, this.#events, entry)
      if (replica !== undefined) this.#add(replica)
      // The process has ended before it removed it.
      else if (entry === undefined) this.#forget(id)
    }
    this.follow()
  }

  get(range: RangeId): Replica | undefined {
    return this.#replicas.get(range)
  }
  all(): Iterable<Replica> {
    return this.#replicas.values()
  }

  #add(replica: Replica): void {
    this.#replicas.set(replica.id, replica)
    this.#cleared.delete(replica.id)
    if (replica.rows === 'waiting') this.#waiting.add(replica)
  }

  // ── The directory ──────────────────────────────────────────────────────────────────────────────────────────────

  /** Whether the directory has changed. */
  get isBehind(): boolean {
    return !this.#isClosed && readStamp(this.#host.engine) !== this.#stamp
  }

  follow(): void {
    const { engine } = this.#host
    this.#stamp = readStamp(engine)
    this.directory = readDirectory(engine)
    const entries = readEntries(engine).filter(({ id }) => id !== SYSTEM_RANGE)
    this.entries = new Map(entries.sort((a, b) => a.id - b.id).map((entry) => [entry.id, entry]))
    for (const replica of [...this.all()]) {
      const entry = this.entries.get(replica.id)
      if (entry?.epoch !== replica.entry.epoch || entry.endedAt !== undefined) replica.copy?.cancel()
      if (entry !== undefined) replica.entry = entry
    }
    this.#found(entries.filter(({ id }) => id > this.#founded && !this.#replicas.has(id)))
    this.#reviewWaiting()
    for (const replica of [...this.all()]) if (!this.entries.has(replica.id)) this.#drop(replica)
    this.#reviewWaiting()
    this.#publish()
    for (const replica of this.all()) replica.steer()
  }

  #found(entries: readonly RangeEntry[]): void {
    const { id: self, engine } = this.#host
    if (this.#founded >= this.directory.lastId) return
    this.#founded = this.directory.lastId
    this.#hasStrays = true
    const batch = engine.createBatch()
    putFounded(batch, this.#founded)
    const replicas = entries
      .filter(
        ({ placement, origin }) => placement === undefined || [...origin!.voters, ...origin!.learners].includes(self),
      )
      .map((entry) => {
        const { voters, learners } = entry.origin!
        const members = { ...NO_MEMBERS, voters: new Set(voters), learners: new Set(learners) }
        EntryStore.found(batch, members, new Map(), entry.id)
        putApplied(batch, `range/${entry.id}`, 1)
        return new Replica(this.#host, this.#events, entry, 'waiting')
      })
    for (const replica of replicas) this.#add(replica)
    for (const replica of replicas) if (this.#baseOf(replica) === 'lost') this.#lose(replica, batch)
    // Its first vote, or entry, is synced behind this.
    this.#write(batch, 'buffered', () => {
      for (const replica of replicas.filter((each) => this.#replicas.get(each.id) === each)) {
        replica.open()
        replica.campaign()
      }
      this.#publish()
    })
  }

  #write(batch: Batch, durability: 'synced' | 'buffered', then?: () => void): void {
    this.#host.engine.writeThen(batch, durability, (error) => {
      if (this.#isClosed) return
      if (error === undefined) then?.()
      else this.#host.failed(error)
    })
  }

  #publish(): void {
    const { whereabouts, keptBytes } = this.#host
    const replicas = [...this.all()]
    const holding = replicas.filter(({ held }) => held !== undefined)
    whereabouts.setHoldings(holding.map(({ id, held }) => ({ id, from: held!.from, to: held!.to })))
    for (const { id, group } of holding) whereabouts.setApplied(id, group?.applied ?? 1)
    const share = keptBytes ?? Math.min(KEPT_BYTES, Math.max(1 << 20, ALL_KEPT_BYTES / replicas.length))
    for (const { store } of replicas) if (store !== undefined) store.keptBytes = share
  }

  // ── Rows that a split or merge hands on ────────────────────────────────────────────────────────────────────────

  #baseOf({ entry }: Replica): 'there' | 'coming' | 'lost' {
    const stateOf = ([id, index, term]: Source) => {
      const source = this.#replicas.get(id)
      if (source === undefined || source.rows === 'lacking' || source.copiedAt >= entry.id) return 'lost'
      if (term !== undefined) source.group?.learn({ index, term })
      return source.rows === 'whole' && (source.group?.applied ?? 0) >= index ? 'there' : 'coming'
    }
    const states = entry.origin!.after.map(stateOf)
    return states.includes('lost') ? 'lost' : states.includes('coming') ? 'coming' : 'there'
  }

  #reviewWaiting(): void {
    for (const replica of [...this.#waiting].sort((a, b) => a.id - b.id)) {
      const base = this.#baseOf(replica)
      if (base === 'coming' || !this.#waiting.delete(replica)) continue
      if (base === 'lost') this.#lose(replica)
      else {
        const batch = this.#host.engine.createBatch()
        replica.begin(batch)
        this.#write(batch, 'buffered')
        this.#publish()
      }
    }
  }

  isWaitedFor(range: RangeId): boolean {
    return [...this.#waiting].some(({ entry }) => entry.origin!.after.some(([source]) => source === range))
  }

  /** Its log has what a range that waits here needs of it: this may be the last node on which that one can begin. */
  #isAboutToHandOn({ id, group, rows }: Replica): boolean {
    const isHere = ([source, index, term]: Source): boolean =>
      source === id && term !== undefined && group?.has({ index, term }) === true
    return rows !== 'lacking' && [...this.#waiting].some(({ entry }) => entry.origin!.after.some(isHere))
  }

  /** Up to there, its entries write keys that are no longer its own. */
  #reachOf({ id, endedAt, narrowedAt = 0 }: RangeEntry): number {
    const sources = [...this.entries.values()].flatMap(({ origin }) => origin!.after)
    return Math.max(endedAt ?? 0, narrowedAt, ...sources.map(([source, index]) => (source === id ? index : 0)))
  }

  // ── Copies ─────────────────────────────────────────────────────────────────────────────────────────────────────

  /** A leader has spoken to this node of a range that it has no member of. */
  called(range: RangeId): Replica | undefined {
    const entry = this.entries.get(range)
    if (entry === undefined || entry.endedAt !== undefined || !this.#isWanted(entry)) return undefined
    if (this.#forgetting.has(range) || this.#isClosed) return undefined
    const replica = new Replica(this.#host, this.#events, entry, 'lacking')
    this.#add(replica)
    this.#host.clock.after(0, () => this.#copyWhatLacks())
    return replica
  }

  #isWanted({ placement }: RangeEntry): boolean {
    return placement?.holders.includes(this.#host.id) !== false
  }

  #tooFarBehind(replica: Replica, index: number): void {
    const isStale = index <= replica.group!.commit || (replica.copiedAt > 0 && replica.looks < FRESH_LOOKS)
    if (isStale || replica.copy !== undefined || this.#isAboutToHandOn(replica)) return
    if (this.#host.version() < PLACES_VERSION) {
      this.#host.copyNeeded()
      return
    }
    replica.wantedIndex = index
    if (replica.rows !== 'lacking') this.#lose(replica)
    this.#reviewWaiting()
  }

  #lose(replica: Replica, into?: Batch): void {
    const batch = into ?? this.#host.engine.createBatch()
    this.#waiting.delete(replica)
    replica.becomeLacking(batch)
    this.#publish()
    if (into === undefined) this.#write(batch, 'buffered')
  }

  #copyWhatLacks(): void {
    const { failed } = this.#host
    const replicas = [...this.all()]
    const isStillWritten = (span: KeySpan): boolean =>
      [...this.#clearing].some((each) => overlaps(each, span)) ||
      replicas.some((each) => each.entry.from < span.to && this.#writesBeyond(each))
    for (const replica of replicas) {
      const { rows, copy, entry, group, lastLeader } = replica
      if (this.#isClosed || replicas.filter((each) => each.copy !== undefined).length >= COPIES_MAX) return
      if (rows !== 'lacking' || copy !== undefined || entry.endedAt !== undefined || isStillWritten(entry)) continue
      if ((group === undefined && lastLeader === undefined) || this.#isForsaken(replica)) continue
      const giver = this.#giverFor(replica)
      if (giver !== undefined) this.#copy(replica, giver).catch((error: Error) => this.#isClosed || failed(error))
    }
  }

  #giverFor({ entry, group, lastLeader, leaderLooks, copiesBegun }: Replica): NodeId | undefined {
    const { id: self, clock } = this.#host
    const leader = leaderLooks < FRESH_LOOKS ? lastLeader : undefined
    const anyOf = (nodes: readonly NodeId[]): NodeId | undefined => {
      const others = nodes.filter((node) => node !== self && node !== leader)
      return others[Math.floor(clock.random() * others.length)]
    }
    // Where a member without rows has come to lead, any other may have them.
    if (leader === undefined) return anyOf(everyone(group?.members ?? NO_MEMBERS))
    // The leader's rows may be damaged.
    if (copiesBegun === 0 || copiesBegun % 2 === 1) return leader
    return anyOf(group === undefined ? (entry.placement?.holders ?? []) : everyone(group.members)) ?? leader
  }

  async #copy(replica: Replica, giver: NodeId): Promise<void> {
    const { engine } = this.#host
    const { entry, group } = replica
    // Without a log it may have promised something in an earlier life: it takes all that is agreed.
    const index = group && Math.max(group.commit, replica.wantedIndex, this.#reachOf(entry))
    const copy = new Copy(this.#host, entry, giver, index)
    const isCurrent = (): boolean => !this.#isClosed && this.#replicas.get(entry.id) === replica
    replica.copy = copy
    replica.copiesBegun++
    try {
      const copied = await copy.run(() => this.#clear(entry))
      if (copied === undefined || copied.snapshot.index < this.#reachOf(entry)) return
      const copiedAt = this.directory.lastId
      replica.close()
      await engine.write(engine.createBatch(), 'buffered')
      if (!isCurrent()) return
      const batch = engine.createBatch()
      replica.putCopied(batch, copied, giver, copiedAt)
      await engine.write(batch, 'synced')
      if (!isCurrent()) return
      replica.becomeWhole(copiedAt)
      replica.open()
      this.#events.applied(replica)
      this.#publish()
    } finally {
      // What it has left may lie in any part that the range has been cut into.
      if (replica.rows !== 'whole') this.#cleared.clear()
      replica.copy = undefined
      this.#hasStrays = true
    }
    this.#copyWhatLacks()
  }

  // ── What goes ──────────────────────────────────────────────────────────────────────────────────────────────────

  /** It was no member when the group settled. One that was made a member again since, by a directory that is not here yet, stays. */
  #isLeftOver(replica: Replica): boolean {
    const { entry, group, leaderLooks } = replica
    const settledAt = entry.placement?.settledAt
    if (group === undefined)
      return replica.rows === 'lacking' && (!this.#isWanted(entry) || entry.endedAt !== undefined)
    if (settledAt === undefined || this.#isWanted(entry) || this.#isAboutToHandOn(replica)) return false
    return group.commit <= settledAt || (leaderLooks >= FORSAKEN_LOOKS && !group.progress().has(this.#host.id))
  }

  #isForsaken({ entry, group, leaderLooks }: Replica): boolean {
    return !this.#isWanted(entry) && leaderLooks >= FORSAKEN_LOOKS && group?.role !== 'leader'
  }

  #drop(replica: Replica): void {
    this.#replicas.delete(replica.id)
    this.#waiting.delete(replica)
    replica.copy?.cancel()
    replica.close()
    this.#hasStrays = true
    this.#publish()
    this.#forget(replica.id)
    this.#events.applied(replica)
  }

  #forget(range: RangeId): void {
    const { engine } = this.#host
    this.#forgetting.add(range)
    // Behind what its group was writing.
    this.#write(engine.createBatch(), 'buffered', () => {
      const batch = engine.createBatch()
      EntryStore.forget(batch, engine, range)
      removeUnversioned(batch, engine, range)
      batch.deleteRaw('state', appliedKeyOf(`range/${range}`))
      this.#write(batch, 'buffered', () => this.#forgetting.delete(range))
    })
  }

  /** Removes a range's rows. What has made them void is on disk before. */
  async #clear(entry: RangeEntry): Promise<void> {
    const { engine } = this.#host
    const span = { from: entry.from, to: entry.to }
    this.#clearing.add(span)
    this.#host.watcher?.gone(span)
    for (const other of this.all())
      if (other.held !== undefined && overlaps(other.held, span))
        other.held = overlaps(other.entry, span) ? undefined : other.entry
    this.#publish()
    try {
      await engine.write(engine.createBatch(), 'synced')
      if (this.#isClosed) return
      if (engine.approximateBytes(span.from, span.to) >= DISCARDED_BYTES) await engine.discard(span.from, span.to)
      if (this.#isClosed) return
      const batch = engine.createBatch()
      batch.makesRoom = true
      removeUnversioned(batch, engine, entry.id)
      if (hasRows(engine, span)) batch.purgeRange(span.from, span.to)
      await engine.write(batch, 'buffered')
    } finally {
      this.#clearing.delete(span)
    }
  }

  /** One span at a time. */
  #clearStrays(): void {
    const { engine, failed } = this.#host
    if (!this.#hasStrays || this.#clearing.size + this.#forgetting.size > 0) return
    for (const id of this.#cleared.keys()) if (!this.entries.has(id)) this.#cleared.delete(id)
    const mayBeWritten = [...this.all()].some((each) => this.#writesBeyond(each))
    const others = this.directory.ranges.filter(
      ({ id, epoch, placement }) =>
        placement !== undefined && !this.#replicas.has(id) && this.#cleared.get(id) !== epoch,
    )
    for (const entry of others) {
      if (!mayBeWritten) this.#cleared.set(entry.id, entry.epoch)
      if (!hasRows(engine, entry)) continue
      this.#clear(entry).then(
        () => this.#isClosed || this.#clearStrays(),
        (error: Error) => this.#isClosed || failed(error),
      )
      return
    }
    this.#hasStrays = mayBeWritten
  }

  #writesBeyond({ rows, entry, group }: Replica): boolean {
    return rows !== 'lacking' && (group?.applied ?? 0) < this.#reachOf(entry)
  }

  look(): void {
    for (const replica of [...this.all()]) {
      replica.look()
      if (this.#isLeftOver(replica)) this.#drop(replica)
      // It will get no further, and would keep copies of other ranges from being written.
      else if (this.#isForsaken(replica) && this.#writesBeyond(replica) && !this.#isAboutToHandOn(replica))
        this.#lose(replica)
    }
    this.#reviewWaiting()
    this.#copyWhatLacks()
    this.#clearStrays()
  }

  close(): void {
    this.#isClosed = true
    for (const replica of this.all()) {
      replica.copy?.cancel()
      replica.group?.close()
    }
    this.#host.whereabouts.setHoldings([])
    this.#host.watcher?.gone(TABLES)
  }
}
