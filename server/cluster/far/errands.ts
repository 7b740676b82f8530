/**
 * Which holder is asked for a read, and for how long. The first is asked alone; when it refuses, or says nothing for a moment, the
 * next one is asked as well, and the first answer counts. A node that has cost time does not do so again:
 *
 *     no connection                         not asked
 *     silent since it was last asked        asked last; once for longer than a reader waits, not at all
 *     its copy was behind, a moment ago     asked last, and does not wait for that copy again
 */
import type { NodeId, RangeId } from '../../../storage/keys/brand.ts'
import type { Clock } from '../../../storage/keys/clock.ts'
import { routesOf } from '../../../storage/router/far/reads.ts'
import type { Route } from '../../../storage/router/whereabouts.ts'
import type { Question, Reply } from './messages.ts'

/** Then the next holder is asked too. */
const NEXT_MS = 80
/** For a holder to apply what the read tells it is committed, or to get it from its leader. */
const COPY_MS = 250
const AVOIDED_MS = 2000
export const BEHIND = 'is behind'

interface Holder {
  /** Undefined: the first attempt is under way. */
  isConnected: boolean | undefined
  /** When it was first asked after its last reply. */
  silentSince: number | undefined
  avoidedUntil: number
  /** The ranges for which it is avoided. */
  readonly behindIn: Set<RangeId>
}

interface Errand {
  readonly question: Question
  readonly done: (answer: Reply['answer']) => void
  readonly untried: NodeId[]
  readonly awaited: Set<NodeId>
  readonly refusals: string[]
  readonly until: number
  cancel: (() => void) | undefined
}

export class Errands {
  names: ReadonlyMap<NodeId, string> = new Map()
  readonly #self: NodeId
  readonly #clock: Clock
  readonly #send: (to: NodeId, question: Question) => void
  readonly #holders = new Map<NodeId, Holder>()
  readonly #errands = new Map<number, Errand>()
  #lastId = 0

  constructor(self: NodeId, clock: Clock, send: (to: NodeId, question: Question) => void) {
    this.#self = self
    this.#clock = clock
    this.#send = send
  }

  run({ read, waitMs }: Question, done: Errand['done']): void {
    const now = this.#clock.now()
    const rank = (node: NodeId): number => {
      const { silentSince = now, avoidedUntil } = this.#holder(node)
      return now - silentSince >= NEXT_MS ? 2 : Number(now < avoidedUntil)
    }
    const others = routesOf(read)[0]!.nodes.filter((node) => node !== this.#self)
    const errand: Errand = {
      question: { id: ++this.#lastId, read, waitMs },
      done,
      untried: others.sort((a, b) => rank(a) - rank(b)),
      awaited: new Set(),
      refusals: [],
      until: now + waitMs,
      cancel: undefined,
    }
    this.#errands.set(errand.question.id, errand)
    this.#goOn(errand)
  }

  replied(from: NodeId, { id, answer }: Reply): void {
    const holder = this.#holder(from)
    holder.silentSince = undefined
    const errand = this.#errands.get(id)
    if (answer === BEHIND) this.#avoid(holder, errand === undefined ? [] : routesOf(errand.question.read))
    if (errand === undefined) return
    if (typeof answer === 'string') this.#refused(errand, from, answer)
    else this.#end(errand, answer)
  }

  #avoid(holder: Holder, routes: readonly Route[]): void {
    const now = this.#clock.now()
    if (now >= holder.avoidedUntil) holder.behindIn.clear()
    holder.avoidedUntil = now + AVOIDED_MS
    for (const { id } of routes) holder.behindIn.add(id)
  }

  /** Undefined: it is being dialled at a new address. */
  connected(node: NodeId, isConnected: boolean | undefined): void {
    const holder = this.#holder(node)
    holder.isConnected = isConnected
    holder.silentSince = undefined
    for (const errand of [...this.#errands.values()].filter(({ awaited }) => awaited.has(node)))
      if (isConnected === false) this.#refused(errand, node, 'cannot be reached')
      else this.#ask(errand, node)
  }

  #goOn(errand: Errand): void {
    const now = this.#clock.now()
    const { untried, awaited, refusals, question, until } = errand
    while (untried.length > 0 && now < until) {
      const node = untried.shift()!
      const { isConnected, silentSince = now } = this.#holder(node)
      if (isConnected === false) refusals.push(`${this.#nameOf(node)} cannot be reached`)
      else if (now - silentSince >= question.waitMs) refusals.push(`${this.#nameOf(node)} does not answer`)
      else {
        this.#ask(errand, node)
        break
      }
    }
    if (awaited.size === 0 || now >= until) {
      const silent = Array.from(awaited, (node) => `${this.#nameOf(node)} does not answer`)
      this.#end(errand, [...refusals, ...silent].join(', ') || "this node's copy is behind, and no other node has one")
      return
    }
    errand.cancel?.()
    errand.cancel = this.#clock.after(untried.length > 0 ? Math.min(NEXT_MS, until - now) : until - now, () =>
      this.#goOn(errand),
    )
  }

  #ask({ question, awaited }: Errand, node: NodeId): void {
    const now = this.#clock.now()
    const holder = this.#holder(node)
    awaited.add(node)
    holder.silentSince ??= now
    const wasBehind = now < holder.avoidedUntil && routesOf(question.read).some(({ id }) => holder.behindIn.has(id))
    if (holder.isConnected) this.#send(node, { ...question, waitMs: wasBehind ? 0 : COPY_MS })
  }

  #refused(errand: Errand, node: NodeId, why: string): void {
    if (!errand.awaited.delete(node)) return
    errand.refusals.push(`${this.#nameOf(node)} ${why}`)
    this.#goOn(errand)
  }

  #end(errand: Errand, answer: Reply['answer']): void {
    errand.cancel?.()
    this.#errands.delete(errand.question.id)
    errand.done(answer)
  }

  #holder(node: NodeId): Holder {
    const holder = this.#holders.get(node) ?? {
      isConnected: undefined,
      silentSince: undefined,
      avoidedUntil: 0,
      behindIn: new Set(),
    }
    this.#holders.set(node, holder)
    return holder
  }

  #nameOf(node: NodeId): string {
    return this.names.get(node) ?? `node ${node}`
  }
}
