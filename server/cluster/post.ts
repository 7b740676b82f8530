/**
 * Messages between nodes. What comes is sorted: for a range's group, about sessions, about pieces of queries, about histories, for the system range's group.
 * What that group sends takes along what nodes tell each other beside the log:
 *
 *     heartbeat            how long commits wait for that replica, what the primary knows of each node, all cards
 *     its answer           the oldest snapshot there, that node's card
 *     every message        whose history it belongs to; to an only voter, how much of its log is applied here
 */

import type { GroupMessage } from '../../replication/log/group.ts'
import type { RangeMessage } from '../../replication/ranges/ranges.ts'
import type { Mesh } from '../../replication/transport/mesh.ts'
import { PLACES_VERSION } from '../../replication/transport/version.ts'
import type { NodeId } from '../../storage/keys/brand.ts'
import { type Copies, type CopiesMessage, isAboutCopies } from './members/copies.ts'
import type { Membership } from './members/membership.ts'
import type { NodeMessage, Promotions } from './members/promotion.ts'
import type { Card, Roster } from './members/roster.ts'
import type { NodeState } from './options.ts'
import type { Survey, SurveyMessage } from './placement/survey.ts'
import type { FragmentRunner } from './queries/fragment-runner.ts'
import type { FragmentOrder, FragmentReport, Fragments } from './queries/fragments.ts'
import type { Serving } from './serving.ts'
import type { ReplicaReaders } from './sessions/readers.ts'
import { isAboutSessions, type Sessions, type SessionsMessage } from './sessions/sessions.ts'
import type { Recovery } from './store/recovery.ts'
import type { Room } from './store/room.ts'

export type Received =
  NodeMessage | SessionsMessage | CopiesMessage | RangeMessage | FragmentOrder | FragmentReport | SurveyMessage

/** Those that tell who lives and leads, and the question whose delay would end a copy. Behind rows, a slow link would seem dead. */
const OVERTAKING: ReadonlySet<unknown> = new Set<RangeMessage['kind']>([
  'heartbeat',
  'heartbeat-answer',
  'lease',
  'lease-answer',
  'vote',
  'vote-answer',
  'led',
  'page-wanted',
])
export const overtakes = (message: object): boolean => 'kind' in message && OVERTAKING.has(message.kind)

export interface PostParts {
  readonly state: NodeState
  readonly mesh: Mesh
  readonly roster: Roster
  readonly membership: Membership
  readonly promotions: Promotions
  readonly readers: ReplicaReaders
  readonly sessions: Sessions
  readonly copies: Copies
  readonly survey: Survey
  readonly serving: Serving
  readonly fragments: Fragments
  readonly runner: FragmentRunner
  readonly recovery: Recovery
  readonly room: Room
  /** Of this node's HTTP door. */
  endpoint(): string | undefined
}

export class Post {
  readonly #parts: PostParts
  /** Who has been sent the cards since the last look. */
  readonly #hasCards = new Set<NodeId>()

  constructor(parts: PostParts) {
    this.#parts = parts
  }

  receive(message: Received, from: NodeId): void {
    const { state, roster, promotions, readers, sessions, recovery } = this.#parts
    if ('range' in message) {
      roster.ranges?.receive(message, from)
      return
    }
    if ('survey' in message) {
      this.#parts.survey.receive(message, from)
      return
    }
    if (message.kind === 'fragment-order' || message.kind === 'fragment-report') {
      if (message.kind === 'fragment-order') this.#parts.runner.receive(message, from)
      else this.#parts.fragments.receive(message, from)
      return
    }
    if (isAboutSessions(message)) {
      sessions.receive(message, from)
      return
    }
    if (isAboutCopies(message)) {
      this.#parts.copies.receive(message, from)
      return
    }
    const { promotion = 0 } = message
    if (promotion > promotions.current) {
      recovery.metPromotion(promotion, from)
      return
    }
    if (promotion === promotions.current && message.appliedOfYours !== undefined)
      recovery.checkAgainst(message.appliedOfYours, from)
    for (const [node, card] of message.cards ?? []) roster.cards.set(node, card)
    if (message.cards !== undefined) state.courier?.look()
    this.#parts.room.heard(message, from)
    const forGroup = promotions.receive(message, from)
    if (!this.#parts.membership.listensTo(from)) return
    if (forGroup?.kind === 'heartbeat' && from === roster.group.leader) roster.reports = message.reports ?? []
    if (forGroup?.kind === 'heartbeat-answer') readers.heard(from, message.oldest, message.isRead === true)
    if (forGroup !== undefined) roster.group.receive(this.#parts.room.withinMeans(forGroup))
  }

  send(message: GroupMessage): void {
    const { state, mesh, roster, membership, promotions, serving } = this.#parts
    if (message.kind === 'snapshot' && roster.version < PLACES_VERSION) roster.ranges?.keepFor(message.to)
    const tells = message.kind === 'heartbeat-answer' && state.identity.isWitness !== true
    // A database that is still being opened may come to read at any snapshot.
    const kv = tells && serving.role !== 'primary' ? serving.kv : undefined
    const oldest = kv?.watermark() ?? 0
    const readers = tells && { oldest, isRead: kv === undefined || oldest < kv.now() }
    const standing = message.kind === 'heartbeat' && {
      standing: { sentAt: Date.now(), awaitedUntil: membership.awaitedUntil(message.to) },
      reports: roster.reports,
    }
    const cards = (message.kind === 'heartbeat' || message.kind === 'heartbeat-answer') && this.#cardsFor(message.to)
    const appliedOfYours = roster.appliedOf(message.to)
    mesh.send(message.to, {
      ...message,
      ...readers,
      ...standing,
      ...cards,
      promotion: promotions.current,
      appliedOfYours,
      isShortOfRoom: this.#parts.room.toldWith(message),
    })
  }

  look(): void {
    this.#hasCards.clear()
  }

  /** This node's as it is now, the others' as they were last heard of. */
  cards(): readonly (readonly [NodeId, Card])[] {
    const { state, roster, endpoint } = this.#parts
    const own = {
      endpoint: endpoint(),
      readPort: state.courier?.port,
      addedAt: state.identity.addedAt,
      writtenAt: Date.now(),
    }
    return [...roster.cards.set(roster.self, own)]
  }

  #cardsFor(node: NodeId): Pick<NodeMessage, 'cards'> {
    if (this.#hasCards.has(node)) return {}
    const { courier } = this.#parts.state
    // The coordinator may be waiting for a courier's port.
    if (courier === undefined || courier.port !== undefined) this.#hasCards.add(node)
    const { self, group } = this.#parts.roster
    return { cards: this.cards().filter(([whose]) => whose === self || group.leader === self) }
  }
}
