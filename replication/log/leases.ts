/**
 * How a leader knows, without asking, that nobody has taken its place. It asks the voters for time again and again; who answers
 * promises that for one second from then on no other leader answers anybody:
 *
 *     leader        asks at 0 ms ───────▶ a majority has promised: it answers by itself until 800 ms
 *     voter                      promises at 3 ms ──────────────────────────────────────▶ 1003 ms
 *     next leader                        elected at 50 ms, hears of promises with its votes ▶ begins to commit
 *
 * So elections are as quick as ever, and a leader that is cut off, or was stopped for a while, has to ask before it answers. The
 * fifth between 800 and 1000 ms is for clocks that do not run alike.
 *
 * Who hands over gives its time up first, for good: the order to stand for election may arrive late.
 */
import type { NodeId } from '../../storage/keys/brand.ts'
import type { Members } from '../raft/message.ts'
import { agreedIndex } from '../raft/quorum.ts'

const PROMISE_MS = 1000
const LEASE_MS = 800
const ROUNDS_KEPT = 8

/** What a voter has promised, and to the leader of which term. */
export interface Promised {
  readonly term: number
  readonly leftMs: number
}

interface Envelope {
  readonly from: NodeId
  readonly to: NodeId
  readonly term: number
  readonly round: number
  /** With a question: the first entry that a voter may lack. */
  readonly neededFrom?: number
}
export type LeaseMessage = Envelope & ({ readonly kind: 'lease' } | { readonly kind: 'lease-answer' })

export interface Clocks {
  /** Nobody sets it; it may stand still while the machine sleeps. */
  steady(): number
  /** Goes on while the machine sleeps; it may be set. */
  wall(): number
}
const systemClocks: Clocks = { steady: () => performance.now(), wall: Date.now }

interface Round {
  readonly steady: number
  readonly wall: number
}

export class Leases {
  readonly #self: NodeId
  readonly #clocks: Clocks
  #promise: { term: number; until: number }
  /** What voters have told: until then another leader may be answering. */
  #othersUntil = 0
  /** Leaders up to this term have given their time up. */
  #givenUpTerm = 0

  /** When each of the last rounds was sent; the newest is `#round`. */
  readonly #rounds: Round[] = []
  #round = 0
  readonly #answered = new Map<NodeId, number>()
  #until: Round = { steady: 0, wall: 0 }
  #hasGivenUp = false
  /** For whoever relies on `leftMs`. */
  onEnd: (() => void) | undefined

  /** `mayHavePromised`: this node has voted before, and does not remember what it promised. */
  constructor(self: NodeId, term: number, mayHavePromised: boolean, clocks = systemClocks) {
    this.#self = self
    this.#clocks = clocks
    this.#promise = { term, until: mayHavePromised ? clocks.steady() + PROMISE_MS : 0 }
  }

  // ── Voters ─────────────────────────────────────────────────────────────────────────────────────────────────────

  promise(term: number): void {
    this.#promise = { term, until: this.#clocks.steady() + PROMISE_MS }
  }
  get promised(): Promised {
    return { term: this.#promise.term, leftMs: Math.max(0, this.#promise.until - this.#clocks.steady()) }
  }

  // ── Candidates ─────────────────────────────────────────────────────────────────────────────────────────────────

  /** The leader of that term has asked this node to take over. */
  handedOver(term: number): void {
    this.#givenUpTerm = Math.max(this.#givenUpTerm, term)
  }
  heard({ term, leftMs }: Promised): void {
    if (term > this.#givenUpTerm) this.#othersUntil = Math.max(this.#othersUntil, this.#clocks.steady() + leftMs)
  }
  /** Milliseconds until no earlier leader answers anybody. */
  get untilFree(): number {
    this.heard(this.promised)
    return Math.max(0, this.#othersUntil - this.#clocks.steady())
  }

  // ── Leaders ────────────────────────────────────────────────────────────────────────────────────────────────────

  begin(): void {
    this.#answered.clear()
    this.#hasGivenUp = false
    this.end()
  }
  /** Until the next round is answered. */
  end(): void {
    this.#until = { steady: 0, wall: 0 }
    this.onEnd?.()
  }
  giveUp(): void {
    this.#hasGivenUp = true
    this.end()
  }

  /** The number of a new round, for the voters to answer. */
  ask(): number {
    this.#rounds.push({ steady: this.#clocks.steady(), wall: this.#clocks.wall() })
    if (this.#rounds.length > ROUNDS_KEPT) this.#rounds.shift()
    return ++this.#round
  }
  answered(node: NodeId, round: number): void {
    this.#answered.set(node, Math.max(round, this.#answered.get(node) ?? 0))
  }

  /** Counts the answers of a majority. A single voter needs none. */
  renew(members: Members): void {
    const round = agreedIndex(members, (node) =>
      node === this.#self ? Number.POSITIVE_INFINITY : (this.#answered.get(node) ?? 0),
    )
    const sent =
      round === Number.POSITIVE_INFINITY
        ? { steady: round, wall: round }
        : this.#rounds[this.#rounds.length - 1 - (this.#round - round)]
    // Under other members it may be shorter.
    if (this.#hasGivenUp || sent === undefined || sent.steady + LEASE_MS < this.#until.steady) this.end()
    if (!this.#hasGivenUp && sent !== undefined)
      this.#until = { steady: sent.steady + LEASE_MS, wall: sent.wall + LEASE_MS }
  }

  /** How long it is valid at least, unless it is ended. */
  get leftMs(): number {
    const { steady, wall } = this.#until
    return Math.max(0, Math.min(LEASE_MS, steady - this.#clocks.steady(), wall - this.#clocks.wall()))
  }

  get isValid(): boolean {
    return this.#clocks.steady() < this.#until.steady && this.#clocks.wall() < this.#until.wall
  }
}
