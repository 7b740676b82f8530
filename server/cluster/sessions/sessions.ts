/**
 * The sessions of other nodes: what they do, and signals to them. Each node numbers its sessions from a base of its own, so a
 * process id means the same everywhere. A session whose statements are passed on has that id on both nodes.
 */
import type { Mesh } from '../../../replication/transport/mesh.ts'
import { SESSIONS_VERSION } from '../../../replication/transport/version.ts'
import type { EmbeddedDatabase } from '../../../sql/embedded/database.ts'
import { type Activity, PIDS_PER_NODE, type Signal } from '../../../sql/session/nodes/cluster.ts'
import type { NodeId } from '../../../storage/keys/brand.ts'
import { firstPidOf, type Roster, SILENCE_MS } from '../members/roster.ts'
import { Notifier } from './notifications.ts'

/** The sessions of a node that has not answered by then are left out. */
const ANSWER_MS = 2000
/** A node that has so much to read gets no notifications: the log comes first. */
const BACKLOG_BYTES_MAX = 128 << 20

export type SessionsMessage =
  | { readonly kind: 'sessions'; readonly question: number }
  | { readonly kind: 'sessions-answer'; readonly question: number; readonly sessions: readonly Activity[] }
  | { readonly kind: 'signal'; readonly signal: Signal }

export const isAboutSessions = (message: { readonly kind: string }): message is SessionsMessage =>
  message.kind === 'sessions' || message.kind === 'sessions-answer' || message.kind === 'signal'

export interface SessionsOptions {
  readonly roster: Roster
  readonly mesh: Mesh
  /** undefined while none is open. */
  database(): EmbeddedDatabase | undefined
  syncTimeoutMs(): number
}

export class Sessions {
  readonly #options: SessionsOptions
  readonly #waiting = new Map<number, (sessions: readonly Activity[]) => void>()
  #questions = 0

  constructor(options: SessionsOptions) {
    this.#options = options
  }

  /** The other nodes that are connected. */
  get #others(): readonly NodeId[] {
    const { roster, mesh } = this.#options
    if (roster.version < SESSIONS_VERSION || roster.group.isClosed) return []
    return [...roster.contacts().keys()].filter((node) => mesh.silence(node) !== undefined)
  }

  async elsewhere(): Promise<readonly Activity[]> {
    return (await Promise.all(this.#others.map((node) => this.#ask(node)))).flat()
  }

  #ask(node: NodeId): Promise<readonly Activity[]> {
    const question = ++this.#questions
    return new Promise((resolve) => {
      const answered = (sessions: readonly Activity[]): void => {
        clearTimeout(timer)
        this.#waiting.delete(question)
        resolve(sessions)
      }
      const timer = setTimeout(answered, ANSWER_MS, [])
      this.#waiting.set(question, answered)
      this.#send(node, { kind: 'sessions', question })
    })
  }

  signal(signal: Signal): void {
    if (signal.kind === 'notified') this.#notifier.tell(signal)
    else for (const node of this.#others) this.#send(node, { kind: 'signal', signal })
  }

  readonly #notifier = new Notifier((signal) => {
    const { roster, mesh } = this.#options
    for (const node of this.#others)
      if (roster.contacts().get(node)?.isWitness !== true && mesh.backlog(node) < BACKLOG_BYTES_MAX)
        this.#send(node, { kind: 'signal', signal })
  })

  receive(message: SessionsMessage, from: NodeId): void {
    // Any message would count as a sign that this node takes part.
    if (this.#options.roster.group.isClosed) return
    const database = this.#options.database()
    if (message.kind === 'signal') database?.signal(message.signal)
    else if (message.kind === 'sessions-answer') this.#waiting.get(message.question)?.(message.sessions)
    else this.#send(from, { kind: 'sessions-answer', question: message.question, sessions: database?.activity() ?? [] })
  }

  /**
   * On the primary. A node that is frozen or cut off keeps its connections, and its clients' transactions would keep their locks. A
   * dead one has closed them, which a statement that runs does not notice.
   */
  endOrphans(): void {
    const { roster, mesh, database, syncTimeoutMs } = this.#options
    for (const node of roster.contacts().keys()) {
      const absentMs = roster.absentMs(node)
      const isDead = absentMs >= SILENCE_MS && mesh.silence(node) === undefined
      if (isDead || absentMs >= syncTimeoutMs())
        database()?.endPassedOn(firstPidOf(node), firstPidOf(node) + PIDS_PER_NODE)
    }
  }

  #send(node: NodeId, message: SessionsMessage): void {
    this.#options.mesh.send(node, message)
  }
}
