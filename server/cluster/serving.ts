/**
 * The database over a node's store: it can be written while the node leads, and read while another one does. When that changes, it
 * is opened anew over the same store: sessions end, and whatever was in memory cannot be out of date.
 *
 * Openings and closings come one after the other, and so does whatever else takes the store away from under it (`inTurn`).
 */
import type { EmbeddedDatabase } from '../../sql/embedded/database.ts'
import type { Cluster } from '../../sql/session/nodes/cluster.ts'
import { sqlError } from '../../sql/types/error.ts'
import type { Batch } from '../../storage/engine/engine.ts'
import { type Exchangeable, exchangeable } from '../../storage/engine/exchangeable.ts'
import { systemClock } from '../../storage/keys/clock.ts'
import { hasDirectory } from '../../storage/kv/cuts.ts'
import type { Kv } from '../../storage/kv/kv.ts'
import { openKv } from '../../storage/kv/open-kv.ts'
import { openLocalLog } from '../../storage/range/local-log.ts'
import type { OpenLog } from '../../storage/range/log.ts'
import { memoryLeft } from '../limits/memory.ts'
import { writeIdentity } from './members/identity.ts'
import { LOOK_MS } from './members/membership.ts'
import type { Roster } from './members/roster.ts'
import type { NodeOptions, NodeState } from './options.ts'
import { Purging, type ReplicaReaders } from './sessions/readers.ts'
import { foundRangesOf, syncStore } from './store/stored-log.ts'

/** Who has asked for what ends the sessions is answered before. */
export const FAREWELL_MS = 200
/** For transactions on a replica when the cluster becomes distributed. Commits may be waiting meanwhile. */
const LAST_READS_MS = 1000

/** A server on its own. */
export interface Running {
  readonly kv: Kv
  readonly database: EmbeddedDatabase
  /** Under its kv. */
  readonly store: Exchangeable
}

export interface ServingParts {
  readonly state: NodeState
  readonly roster: Roster
  readonly readers: ReplicaReaders
  /** What sessions ask. */
  readonly cluster: Cluster
}

export class Serving {
  kv: Kv | undefined
  database: EmbeddedDatabase | undefined
  /** What the open database is; undefined while none is. */
  role: 'primary' | 'replica' | undefined
  readonly #options: NodeOptions
  readonly #state: NodeState
  readonly #roster: Roster
  readonly #readers: ReplicaReaders
  readonly #cluster: Cluster
  /** As a primary: in which term. Others may have written between two terms of this node's. */
  #openedIn = 0
  #turn: Promise<void> = Promise.resolve()
  /** Commits go through the group. A primary without others writes as a server on its own does. */
  #isShared = true
  /** Nodes that are being taken in. */
  #joining = 0
  /** Under a database that was opened before the cluster was distributed, and has not followed yet. */
  #undistributed: Exchangeable | undefined
  /** Resolves when the last transaction of such a replica has ended. */
  #lastReads: Promise<void> | undefined

  constructor(options: NodeOptions, { state, roster, readers, cluster }: ServingParts) {
    this.#options = options
    this.#state = state
    this.#roster = roster
    this.#readers = readers
    this.#cluster = cluster
  }

  /** The database is open, and stays so. */
  adopt({ kv, database, store }: Running): void {
    this.#undistributed = store
    this.kv = kv
    kv.oldestElsewhere = this.#readers.oldest
    this.database = database
    this.role = 'primary'
    this.#openedIn = this.#roster.group.term
    this.#isShared = false
    database.enterCluster(this.#cluster)
  }

  inTurn(work: () => Promise<void>, failed?: (error: unknown) => void): Promise<void> {
    this.#turn = this.#turn.then(work).catch(failed)
    return this.#turn
  }
  /** Resolves when all that is under way, or waits for its turn now, has ended. */
  get settled(): Promise<void> {
    return this.#turn
  }

  // ── Its role ───────────────────────────────────────────────────────────────────────────────────────────────────

  /** The open database is what this node now has to be. */
  get fits(): boolean {
    const { group } = this.#roster
    const leads = group.logRole.kind === 'leader'
    return this.role === (leads ? 'primary' : 'replica') && (!leads || this.#openedIn === group.term)
  }

  reopen(): Promise<void> {
    return this.inTurn(
      () => this.#open(),
      (error) => {
        // It may have stopped to lead meanwhile: the next change of roles tries again.
        this.role = undefined
        this.#options.log.error({ err: error }, 'could not open the database in its new role')
        setTimeout(() => void this.reopen(), LOOK_MS).unref()
      },
    )
  }

  /** It cannot go on as the coordinator of its ranges, whatever its term in the system range. */
  resign(why: string): void {
    this.#options.log.warn(`this node cannot go on coordinating, and its sessions end: ${why}`)
    this.#openedIn = 0
    void this.reopen()
  }

  async #open(): Promise<void> {
    const { switchboard } = this.#options
    const state = this.#state
    if (state.isClosing || state.isCopying || this.fits || switchboard.absence !== undefined) return
    await this.close()
    const { group } = this.#roster
    const role = group.logRole.kind === 'leader' ? 'primary' : 'replica'
    this.#openedIn = group.term
    this.#isShared = role === 'replica' || this.#hasOthers
    if (state.courier !== undefined && role === 'primary') await foundRangesOf(group, state.engine)
    const { courier } = state
    // What reads here all the same is refused where the store may lack rows.
    if (courier !== undefined && role === 'replica') this.#roster.whereabouts.setRoutes([], 0)
    if (courier !== undefined) this.#roster.whereabouts.setFollower(role === 'replica')
    this.#undistributed = courier === undefined ? exchangeable(state.engine) : undefined
    const engine = courier?.engineOver(state.engine) ?? this.#undistributed?.engine ?? state.engine
    this.kv = await openKv(engine, { clock: systemClock, openLog: this.#openLog, memoryLeft })
    this.kv.oldestElsewhere = role === 'primary' ? this.#oldestElsewhere : () => 0
    this.role = role
    this.database = await this.#options.openDatabase(this.kv, this.#cluster, () => state.courier?.openLine())
    switchboard.current = this.database
    // Its role may have changed again meanwhile.
    if (!this.fits) void this.reopen()
  }

  async close(): Promise<void> {
    this.#options.switchboard.current = undefined
    this.role = undefined
    await this.database?.close(0)
    await this.kv?.close()
    this.database = this.kv = undefined
  }

  readonly confirm = (): Promise<void> | undefined =>
    this.#roster.group.surelyLeads && this.fits ? undefined : this.#confirmed()

  async #confirmed(): Promise<void> {
    const asked = this.fits ? this.#roster.group.readBarrier() : Promise.reject(new Error('this node does not lead'))
    const isAnswered = await asked.then(
      () => true,
      () => false,
    )
    // Or another database is being opened in place of the one that asks.
    if (!isAnswered || !this.fits || this.role !== 'primary')
      throw sqlError('57P01', 'terminating connection because this node is not the primary any more', {
        severity: 'FATAL',
      })
  }

  // ── Its readers ────────────────────────────────────────────────────────────────────────────────────────────────

  /** Replicas of a distributed cluster have no readers. */
  get #oldestElsewhere(): () => number {
    return this.#roster.ranges === undefined ? this.#readers.oldest : () => Number.POSITIVE_INFINITY
  }

  /** Waits for readers that would miss what a batch takes away, then ends them. */
  readersGone(batches: readonly Batch[]): Promise<void> | undefined {
    if (this.role !== 'replica') return undefined
    if (this.#lastReads !== undefined) return this.#lastReads
    return this.purging.untilUnread(batches)
  }

  readonly purging: Purging = new Purging({
    now: () => this.kv?.now(),
    before: (at) => this.kv?.readersBefore(at) ?? [],
    end: (pid) => this.database?.endReader(pid),
    otherThreads: () => this.kv?.otherThreads,
    refuse: (isRefused) => {
      // Replicas of a distributed cluster answer with no rows of their own.
      if (this.kv !== undefined) this.kv.isLosingRows = isRefused && this.#roster.ranges === undefined
    },
    afterApplying: (run) => this.#roster.group.afterApplying(run),
  })

  // ── Its log: the group's, or that of a server on its own ───────────────────────────────────────────────────────

  /** Other nodes are members, or may be about to become so. A distributed cluster keeps its groups also without them. */
  get #hasOthers(): boolean {
    const { group, ranges } = this.#roster
    return ranges !== undefined || this.#joining > 0 || group.progress().size > 1 || group.isChangingMembers
  }
  get #openLog(): OpenLog {
    const { group, ranges } = this.#roster
    return this.#isShared ? (ranges ?? group).openLog : openLocalLog(this.#state.engine)
  }

  /** Commits go through the group before a node is taken in. */
  async sharing<T>(takeIn: () => Promise<T>): Promise<T> {
    this.#joining++
    try {
      await this.fitLog()
      return await takeIn()
    } finally {
      this.#joining--
    }
  }

  /** The nodes have just agreed to be a distributed cluster. Sessions go on. */
  distribute(): void {
    this.database?.recallConnections()
    const follow = async (): Promise<void> => {
      const [store, kv, database] = [this.#undistributed, this.kv, this.database]
      this.#undistributed = undefined
      if (store === undefined || kv === undefined || database === undefined) return
      if (this.role === 'primary') await this.#coordinate(store, kv, database)
      else {
        // One that was behind has applied what came next too: its tables are at no one moment any more.
        await database.stopAnswering(hasDirectory(this.#state.engine) ? 0 : LAST_READS_MS)
        this.#roster.whereabouts.setFollower(true)
        store.exchange(this.#state.courier!.engineOver(this.#state.engine))
      }
      this.#options.log.info('the cluster is distributed now')
    }
    const followed = this.inTurn(follow, (error) => {
      this.#options.log.error({ err: error }, 'could not go on in a distributed cluster: sessions end')
      this.role = undefined
      void this.reopen()
    })
    if (this.role === 'replica')
      this.#lastReads = followed.then(() => {
        this.#lastReads = undefined
      })
  }

  /** Commits wait from before the tables have a range of their own until its log takes them. */
  async #coordinate(store: Exchangeable, kv: Kv, database: EmbeddedDatabase): Promise<void> {
    const { engine, courier } = this.#state
    const { group, ranges } = this.#roster
    const openLog: OpenLog = async (id, machine) => {
      await foundRangesOf(group, engine)
      return await ranges!.openLog(id, machine)
    }
    store.exchange(courier!.engineOver(engine))
    database.renewThreads()
    await kv.changeLog(openLog, true)
    kv.oldestElsewhere = this.#oldestElsewhere
  }

  /** On the primary. */
  look(): void {
    if (this.#isShared && !this.#hasOthers) void this.fitLog()
  }

  /** Before the first replica joins, and after the last has left. */
  fitLog(): Promise<void> {
    const { folder, log } = this.#options
    const state = this.#state
    const fitted = this.#turn.then(async () => {
      if (this.role !== 'primary' || this.#isShared === this.#hasOthers) return
      state.identity = { ...state.identity, isAlone: this.#isShared }
      if (!this.#isShared) writeIdentity(folder, state.identity)
      this.#isShared = !this.#isShared
      await this.kv?.changeLog(this.#openLog)
      if (this.#isShared) return
      // Opened on its own, the store is all there is: nothing is applied from the group's log again.
      await syncStore(state.engine)
      writeIdentity(folder, state.identity)
    })
    this.#turn = fitted.catch((error: unknown) => log.error({ err: error }, 'could not change the log'))
    return fitted
  }
}
