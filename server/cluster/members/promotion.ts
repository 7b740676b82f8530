/**
 * Promotions by force: a person makes a node the primary though nobody could agree. What the old one has answered since may be lost,
 * and from then on there are two histories. The later promotion counts; who meets it gives up its own.
 *
 *     message of an earlier history   ─▶ its sender is told of this one
 *     of this one                     ─▶ the group
 *     of a later one                  ─▶ this node needs a copy of that history
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { GroupMessage } from '../../../replication/log/group.ts'
import type { Position } from '../../../replication/raft/message.ts'
import type { Mesh } from '../../../replication/transport/mesh.ts'
import { notSupported, sqlError } from '../../../sql/types/error.ts'
import type { NodeId, Timestamp } from '../../../storage/keys/brand.ts'
import type { Log } from '../../monitoring/log.ts'
import { replicasOf } from './policy.ts'
import { type Card, castOut, type Report, type Roster } from './roster.ts'

/** So long others are asked what they know and have. */
const ASK_MS = 2000
const NODES_MAX = 1024
const UNNOTICED =
  'The old primary may not know that this node has its copy, and would then take writes without asking it: start that one only where it reaches this one.'

const isNewer = (a: Position, b: Position): boolean => a.term > b.term || (a.term === b.term && a.index > b.index)

/** With a primary's heartbeat, by its wall clock: a message may be read long after it was sent. */
export interface Standing {
  readonly sentAt: number
  /** No commit is answered without this replica before then. */
  readonly awaitedUntil?: number | undefined
}

/** With each message goes whose history it belongs to; with the answer to a heartbeat, the oldest snapshot there (readers.ts). */
export type NodeMessage = {
  readonly promotion?: number
  /** To an only voter: how much of its log the sender has applied. Earlier releases do not say. */
  readonly appliedOfYours?: number | undefined
  readonly oldest?: Timestamp
  readonly isRead?: boolean
  readonly isShortOfRoom?: true | undefined
  readonly standing?: Standing
  readonly reports?: readonly Report[]
  readonly cards?: readonly (readonly [NodeId, Card])[]
} & (
  | GroupMessage
  | { readonly kind: 'promotion?' }
  | { readonly kind: 'promotion' }
  | { readonly kind: 'position?' }
  | { readonly kind: 'position'; readonly last: Position }
)

export interface PromotionsOptions {
  readonly roster: Roster
  readonly mesh: Mesh
  readonly log: Log
}

export class Promotions {
  readonly #options: PromotionsOptions
  readonly #roster: Roster
  readonly #mesh: Mesh
  /** Which one this node's history comes from. */
  current = 0
  /** Who has the same history, as far as is known since the start. */
  readonly #agreeing = new Set<NodeId>()
  /** These and those of an earlier history: none of them was promoted since. */
  readonly #heard = new Set<NodeId>()
  readonly #positions = new Map<NodeId, Position>()
  /** As the primary has last told it. */
  #standing: Standing | undefined
  /** The term in which a witness has led that no longer had all that this node lacks. */
  #strandedIn = -1
  #hasToldOfWaiting = false

  constructor(options: PromotionsOptions) {
    this.#options = options
    this.#roster = options.roster
    this.#mesh = options.mesh
  }

  /** Gives what is for the group. Messages of a later history are not for this. */
  receive(message: NodeMessage, from: NodeId): GroupMessage | undefined {
    const { promotion = 0 } = message
    this.#heard.add(from)
    if (promotion < this.current || message.kind === 'promotion?')
      this.#mesh.send(from, {
        kind: 'promotion',
        promotion: this.current,
        appliedOfYours: this.#roster.appliedOf(from),
      })
    if (promotion < this.current) return undefined
    this.#agreeing.add(from)
    if (from === this.#roster.group.leader) this.#hearLeader(message, from)
    switch (message.kind) {
      case 'promotion?':
      case 'promotion':
        return undefined
      case 'position?':
        // Any message would count as a sign that this node takes part.
        if (!this.#roster.group.isClosed)
          this.#mesh.send(from, { kind: 'position', last: this.#roster.group.last, promotion })
        return undefined
      case 'position':
        this.#positions.set(from, message.last)
        return undefined
      default:
        return message
    }
  }

  #hearLeader(message: NodeMessage, leader: NodeId): void {
    const { kind, standing } = message
    if (kind !== 'heartbeat' && kind !== 'snapshot') return
    if (this.#roster.contacts().get(leader)?.isWitness !== true) this.#standing = standing ?? this.#standing
    else if (kind === 'snapshot' && this.#strandedIn !== message.term) {
      this.#strandedIn = message.term
      this.#options.log.warn(
        'this node has missed more than the witness keeps, and cannot take over. Start the old primary; or give up what was missed: alopex-cli replication promote --force',
      )
    }
  }

  /** Another node has the same history: it has left it to this one to lead. */
  get isConfirmed(): boolean {
    return this.#agreeing.size > 0
  }

  /** A primary that needs nobody's vote may have been replaced while it was away: its replicas know. */
  async ask(isOver: () => boolean): Promise<void> {
    const others = replicasOf(this.#roster.group.members, this.#roster.self)
    for (let waited = 0; waited < ASK_MS && !isOver(); waited += 50) {
      const silent = others.filter((node) => !this.#agreeing.has(node))
      if (silent.length === 0) return
      for (const node of silent) this.#mesh.send(node, { kind: 'promotion?', promotion: this.current })
      await sleep(50)
    }
  }

  /**
   * A primary that needs nobody's vote was away. A replica may have been made the primary by a person, and may have
   * answered: without it nothing is written here.
   */
  leadAlone(): void {
    if (!this.#roster.isAlone || this.#roster.isCastOut) return
    const unknown = this.unheard
    if (unknown.length === 0) {
      this.#roster.group.campaign()
      return
    }
    for (const node of unknown) this.#mesh.send(node, { kind: 'promotion?', promotion: this.current })
    if (this.#hasToldOfWaiting) return
    this.#hasToldOfWaiting = true
    const names = unknown.map((node) => `"${this.#roster.nameOf(node)}"`).join(' and ')
    this.#options.log.warn(
      `this node takes no writes before ${names} can be asked whether there was another primary meanwhile: start it, or alopex-cli replication promote --force here`,
    )
  }

  /** Those who can be promoted, and have not been heard of since the start. */
  get unheard(): readonly NodeId[] {
    if (this.#roster.agreement.isDistributed) return []
    // Peers may need a primary to let them in, which writes nothing before they are back.
    const awaited = this.#roster.missed === undefined ? [] : this.#roster.unreturned
    const { joining = [] } = this.#roster.agreement
    return replicasOf(this.#roster.holders, this.#roster.self).filter(
      (node) => !this.#heard.has(node) && !joining.includes(node) && !awaited.includes(this.#roster.nameOf(node)),
    )
  }

  /** Asks all that can be reached where their logs end. */
  async #askPositions(): Promise<void> {
    // Also silent ones: replicas have nothing to say to each other.
    const isConnected = (node: NodeId): boolean => this.#mesh.silence(node) !== undefined
    // And a witness: its answer shows that no force is needed.
    const others = replicasOf(this.#roster.group.members, this.#roster.self).filter(isConnected)
    this.#positions.clear()
    for (let waited = 0; waited < ASK_MS && others.some((node) => !this.#positions.has(node)); waited += 50) {
      for (const node of others) this.#mesh.send(node, { kind: 'position?', promotion: this.current })
      await sleep(50)
    }
  }

  /** Those that have answered and could lead, and who of them has more of the log than this node. */
  #compareLogs(): { readonly asked: readonly string[]; readonly newest: string | undefined } {
    const holders = replicasOf(this.#roster.holders, this.#roster.self)
    const positions = [...this.#positions].filter(([node]) => holders.includes(node))
    const nameOf = (node: NodeId): string => this.#roster.nameOf(node)
    let newest: NodeId | undefined
    let last = this.#roster.group.last
    for (const [node, position] of positions) {
      if (!isNewer(position, last)) continue
      newest = node
      last = position
    }
    return { asked: positions.map(([node]) => nameOf(node)), newest: newest && nameOf(newest) }
  }

  /** They cannot lead, so what they have beyond this node is no reason to refuse. */
  #tellOfReadReplicas(): readonly string[] {
    return [...this.#roster.contacts()].flatMap(([node, { name, isForReads }]) => {
      if (!isForReads) return []
      const position = this.#positions.get(node)
      if (position === undefined) return `The read replica "${name}" could not be asked, and may have more.`
      return isNewer(position, this.#roster.group.last)
        ? `The read replica "${name}" has more than this node, and gives it up: alopex-cli replication lost there lists it afterwards.`
        : []
    })
  }

  #checkNoOtherWay(): void {
    if (this.#roster.agreement.isDistributed) throw notSupported('promoting a node of a distributed cluster by force')
    const { leader } = this.#roster.group
    if (leader === this.#roster.self) throw sqlError('55000', 'this node is the primary')
    if (this.#roster.isCastOut) throw castOut('55000')
    if (this.#roster.contacts().get(this.#roster.self)?.isForReads)
      throw sqlError('55000', 'this node is a read replica: it never leads')
    // Whether another node has more is asked all the same.
    if (this.#strandedIn === this.#roster.group.term) return
    if (leader !== undefined && this.#roster.isThere(leader))
      throw sqlError('55000', `the primary "${this.#roster.nameOf(leader)}" is there`, {
        hint: 'alopex-cli replication switchover hands over without a loss.',
      })
    if (this.#roster.canElect)
      throw sqlError('55000', 'the nodes that are there elect a primary by themselves', {
        hint: 'It takes some seconds, unless they still have one that only this node cannot reach: alopex-cli replication status.',
      })
  }

  /** Rejects where there is another way, or a better node. Gives the new promotion's number, and what it may lose. */
  async force(isForced: boolean): Promise<{ readonly promotion: number; readonly loss: string }> {
    this.#checkNoOtherWay()
    await this.#askPositions()
    const { asked, newest } = this.#compareLogs()
    // The answers have shown who is there.
    this.#checkNoOtherWay()
    if (newest !== undefined)
      throw sqlError('55000', `"${newest}" has commits that this node lacks`, {
        hint: `Promote that one: alopex-cli replication promote ${newest}${isForced ? ' --force' : ''}.`,
      })
    const compared =
      asked.length === 0
        ? 'No other node could be asked.'
        : `Nothing newer is on ${asked.map((name) => `"${name}"`).join(', ')}.`
    const unnoticed = this.#roster.agreement.joining?.includes(this.#roster.self) === true ? [UNNOTICED] : []
    const loss = [this.#possibleLoss, compared, ...unnoticed, ...this.#tellOfReadReplicas()].join(' ')
    if (!isForced)
      throw sqlError('55000', 'the primary cannot be reached, and the nodes that are there cannot elect another one', {
        detail: loss,
        hint: 'alopex-cli replication promote --force makes this node the primary all the same.',
      })
    this.#options.log.warn(`this node is made the primary by force. ${loss}`)
    // The later one counts, and two nodes never have the same.
    const promotion = Math.max(this.current, Date.now() * NODES_MAX) + this.#roster.self
    return { promotion, loss }
  }

  get #possibleLoss(): string {
    if (this.#roster.isAlone)
      return 'Nothing is lost unless another node was made the primary while this one was away: then what that one answered is.'
    if (this.#standing === undefined)
      return 'Commits of the old primary that have not come here are lost; since when it was not heard of is not known.'
    const { sentAt, awaitedUntil } = this.#standing
    const until = new Date(awaitedUntil ?? sentAt).toISOString()
    return awaitedUntil !== undefined
      ? `Nothing is lost that the old primary answered before ${until}; what it answered later may be.`
      : `What the old primary answered after ${until} is lost, and what had not come here by then.`
  }
}
