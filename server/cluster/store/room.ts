/**
 * A node whose disk is full leaves the work to the others (recovery.ts). But equal disks fill together, and then nobody would be left
 * to agree on a DROP TABLE. So nodes tell when room is short, and while those that have some are no majority:
 *
 *     the primary           commits only what drops or empties something
 *     a node that has left  comes back as soon as its store takes a write
 *
 * A witness has no table to drop. It merges its files once the others have its entries.
 */
import { statfs } from 'node:fs/promises'
import type { GroupMessage } from '../../../replication/log/group.ts'
import { countVotes } from '../../../replication/raft/quorum.ts'
import { sqlError } from '../../../sql/types/error.ts'
import type { NodeId } from '../../../storage/keys/brand.ts'
import type { NodeMessage } from '../members/promotion.ts'
import type { Roster } from '../members/roster.ts'
import type { NodeOptions, NodeState } from '../options.ts'

/** With less, a node whose disk was full would fail again at once. */
const ROOM_BYTES = 16 << 20
/** Until a node that has left is missed. Twice as many each time, since coming back ends its sessions. */
const MISSED_LOOKS = { first: 4, most: 256 }
/** Entries of so many bytes, such as a new leader's first, still fit into a full disk's reserve. */
const SMALL_BYTES = 64 << 10
const COMPACTING_MS = 3000

export class Room {
  readonly #options: NodeOptions
  readonly #state: NodeState
  readonly #roster: Roster
  readonly #short = new Set<NodeId>()
  #isLooking = false
  /** Since there was room the last time. */
  #hasLeft = false
  #compactedAt = Number.NEGATIVE_INFINITY
  /** Since a primary was heard that does without this node. */
  #looks = 0
  #patience = MISSED_LOOKS.first

  constructor(options: NodeOptions, state: NodeState, roster: Roster) {
    this.#options = options
    this.#state = state
    this.#roster = roster
  }

  look(): void {
    this.#looks = this.#roster.group.isClosed ? this.#looks + 1 : 0
    if (this.#isLooking || this.#state.isCopying) return
    this.#isLooking = true
    void this.#measure()
      .catch((error: Error) => this.#options.log.debug(`could not look for room: ${error.message}`))
      .finally(() => {
        this.#isLooking = false
      })
  }

  async #measure(): Promise<void> {
    const { self } = this.#roster
    if (await this.#isEnough()) {
      this.#short.delete(self)
      this.#hasLeft = false
      this.#patience = MISSED_LOOKS.first
    } else if (!this.#short.has(self)) {
      // The store's newest logs go then.
      await this.#state.engine.flush().finally(async () => {
        if (await this.#isEnough()) return
        this.#short.add(self)
        this.#options.log.warn(`less than ${ROOM_BYTES >> 20} MB are free on the store's disk: commits may be refused`)
      })
    } else if (this.#isWorthCompacting) {
      this.#compactedAt = performance.now()
      await this.#state.engine.compact()
    }
  }

  /** The files of such a witness hold little but entries that have gone, and nobody can drop a table there. */
  get #isWorthCompacting(): boolean {
    const isDue = performance.now() - this.#compactedAt > COMPACTING_MS
    return isDue && this.#state.identity.isWitness === true && this.#roster.group.keepsLittle
  }

  async #isEnough(): Promise<boolean> {
    const { bavail, bsize, blocks } = await statfs(this.#options.folder)
    // Some file systems tell nothing.
    return blocks === 0 || bavail * bsize >= ROOM_BYTES
  }

  /** A heartbeat tells of the cluster, its answer of that node. */
  toldWith({ kind }: NodeMessage): true | undefined {
    if (kind === 'heartbeat') return this.#isShortOnMost || undefined
    return (kind === 'heartbeat-answer' && this.#short.has(this.#roster.self)) || undefined
  }

  heard({ kind, isShortOfRoom }: NodeMessage, from: NodeId): void {
    if (kind === 'heartbeat' && isShortOfRoom !== true) this.#looks = 0
    if (kind !== 'heartbeat-answer') return
    if (isShortOfRoom === true) this.#short.add(from)
    else this.#short.delete(from)
  }

  /** A witness that is back on a full disk takes no rows, or it would leave again before it hears that its own may go. */
  withinMeans(message: GroupMessage): GroupMessage {
    if (!this.#hasLeft || this.#state.identity.isWitness !== true || message.kind !== 'append') return message
    const bytes = message.entries.reduce((sum, { data }) => sum + data.length, 0)
    return bytes > SMALL_BYTES && !this.#roster.group.keepsLittle ? { ...message, entries: [] } : message
  }

  get #isShortOnMost(): boolean {
    if (this.#short.size === 0) return false
    const roster = this.#roster
    // Without others it writes as a server on its own does.
    if (roster.ranges === undefined && roster.group.progress().size === 1) return false
    const areMost = (counts: (node: NodeId) => boolean): boolean => countVotes(roster.group.members, counts) === 'won'
    return areMost((node) => roster.isThere(node)) && !areMost((node) => roster.isThere(node) && !this.#short.has(node))
  }

  /** Before a commit that drops and empties nothing. */
  checkCommit(): void {
    if (!this.#isShortOnMost) return
    const names = [...this.#short].map((node) => `"${this.#roster.nameOf(node)}"`).sort()
    throw sqlError('53100', 'could not write to the store: No space left on device', {
      detail: `Less than ${ROOM_BYTES >> 20} MB are free on ${names.join(', ')}.`,
      hint: 'DROP TABLE and TRUNCATE still work.',
    })
  }

  /** Of a node that has left. */
  async isTimeToReturn(): Promise<boolean> {
    if (await this.#isEnough()) return true
    this.#hasLeft = true
    if (this.#looks < this.#patience) return false
    this.#looks = 0
    this.#patience = Math.min(2 * this.#patience, MISSED_LOOKS.most)
    return true
  }
}
