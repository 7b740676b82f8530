/**
 * How many nodes have what is committed in a range. Only its leader could count them, and that may be any node; so the coordinator
 * asks each one whether its store shows the range as far as it had come when the question began.
 */
import { setTimeout as sleep } from 'node:timers/promises'
import type { Mesh } from '../../../replication/transport/mesh.ts'
import type { NodeId } from '../../../storage/keys/brand.ts'
import type { KeySpan } from '../../../storage/keys/map.ts'
import type { Route } from '../../../storage/router/whereabouts.ts'
import type { Roster } from './roster.ts'

/** Between two rounds of asking: at first, and at most. */
const PAUSE_MS = { first: 2, last: 50 }

export type CopiesMessage =
  | { readonly kind: 'copies'; readonly question: number; readonly routes: readonly Route[] }
  | { readonly kind: 'copies-answer'; readonly question: number; readonly has: readonly boolean[] }

export const isAboutCopies = (message: { readonly kind: string }): message is CopiesMessage =>
  message.kind === 'copies' || message.kind === 'copies-answer'

export class Copies {
  readonly #roster: Roster
  readonly #mesh: Mesh
  /** By question: for each of its routes, who has it. */
  readonly #open = new Map<number, readonly Set<NodeId>[]>()
  /** An answer to this node's last life must not count. */
  #questions = Date.now() * 1000

  constructor(roster: Roster, mesh: Mesh) {
    this.#roster = roster
    this.#mesh = mesh
  }

  /** On the coordinator. False: fewer have said so in time. */
  async until(spans: readonly KeySpan[], copies: number, timeoutMs: number): Promise<boolean> {
    const { whereabouts, self } = this.#roster
    const bySpan = spans.map((span) => whereabouts.routesIn(span))
    // This node coordinates no longer.
    if (bySpan.some(({ length }) => length === 0)) return false
    const routes = bySpan.flat()
    const having = routes.map(() => new Set<NodeId>())
    const question = ++this.#questions
    this.#open.set(question, having)
    try {
      const end = performance.now() + timeoutMs
      for (let pauseMs = PAUSE_MS.first; ; pauseMs = Math.min(2 * pauseMs, PAUSE_MS.last)) {
        for (const [place, route] of routes.entries()) if (whereabouts.has(route)) having[place]!.add(self)
        if (having.every(({ size }) => size >= copies)) return true
        if (performance.now() > end || this.#roster.group.isClosed) return false
        // A range may have moved since.
        for (const node of new Set(spans.flatMap((span) => whereabouts.routesIn(span)).flatMap(({ nodes }) => nodes)))
          this.#send(node, { kind: 'copies', question, routes })
        await sleep(pauseMs)
      }
    } finally {
      this.#open.delete(question)
    }
  }

  receive(message: CopiesMessage, from: NodeId): void {
    const { question } = message
    // Any message would count as a sign that this node takes part.
    if (this.#roster.group.isClosed) return
    if (message.kind === 'copies') {
      const has = message.routes.map((route) => this.#roster.whereabouts.has(route))
      this.#send(from, { kind: 'copies-answer', question, has })
    } else for (const [place, has] of message.has.entries()) if (has) this.#open.get(question)?.[place]?.add(from)
  }

  #send(node: NodeId, message: CopiesMessage): void {
    this.#mesh.send(node, message)
  }
}
