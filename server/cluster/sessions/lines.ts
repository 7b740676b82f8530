/** Sessions on other nodes, for clients of this one: what only the primary can do, and queries that a replica answers. */
import { setTimeout as sleep } from 'node:timers/promises'
import { SERVER_TIMING, type Timing } from '../../../replication/raft/timing.ts'
import { BUNDLES_VERSION, PLACES_VERSION, SESSIONS_VERSION } from '../../../replication/transport/version.ts'
import type { Caller, Line } from '../../../sql/session/nodes/cluster.ts'
import { sqlError } from '../../../sql/types/error.ts'
import type { NodeId } from '../../../storage/keys/brand.ts'
import type { Log } from '../../monitoring/log.ts'
import type { Bundle } from '../../pgwire/bundle.ts'
import { addressOf, type Contact } from '../members/contact.ts'
import { castOut, type Roster, SILENCE_MS } from '../members/roster.ts'
import { type Call, callFor, callForBundle, callThrough } from '../store/copy.ts'

const DROPPED = '57P04'
const FULL = '53300'
/** The role or the database is gone or closed, or a setting is no longer allowed: waiting does not help. */
const LASTING_REFUSALS: ReadonlySet<unknown> = new Set(['28000', '3D000', '55000', '42501', '22023', DROPPED])
/** More than one, since a node that was just elected may not have applied its whole log. */
const REFUSALS_MAX = 3
/** A primary that has handed over ends its sessions itself, and tells how their statements have ended. It has this long. */
const LAST_WORDS_MS = 2500

export interface LinesOptions {
  readonly roster: Roster
  readonly secret: Buffer
  readonly log: Log
  readonly timing: Timing | undefined
  /** Its main thread gives signs of life on another connection. */
  reaches(node: NodeId): boolean
  syncTimeoutMs(): number
  clusterTimeoutMs(): number
}

export class Lines {
  readonly #options: LinesOptions
  /** `heardAt`: when that node was last known to lead and was heard, by performance.now(). */
  readonly #open = new Map<Line, { readonly node: NodeId; readonly role: 'primary' | 'replica'; heardAt: number }>()
  /** By node and role. */
  readonly #bundles = new Map<string, Promise<Bundle>>()

  constructor(options: LinesOptions) {
    this.#options = options
  }

  async toPrimary(caller: Caller): Promise<Line> {
    const { roster } = this.#options
    let why: string | undefined
    let refusals = 0
    let refusedWith: unknown
    for (const began = performance.now(); ;) {
      const { leader } = roster.group
      const primary = leader && roster.contacts().get(leader)
      if (leader !== undefined && primary !== undefined) {
        const way = this.#wayOf(caller, 'primary')
        const calling = this.#call(leader, primary, way).catch((error: Error) => {
          why = error.message
          refusedWith = error.cause
          if (LASTING_REFUSALS.has(error.cause)) refusals++
          return undefined
        })
        const line = await this.#whileItLeads(leader, calling)
        if (line !== undefined) return this.#watched(line, leader, 'primary')
      }
      if (refusals >= REFUSALS_MAX && refusedWith === DROPPED)
        throw sqlError('57P01', 'terminating connection due to administrator command', {
          severity: 'FATAL',
          detail: `Database "${caller.database}" was dropped.`,
        })
      if (refusals >= REFUSALS_MAX)
        throw sqlError('57P03', 'the primary no longer accepts this session', { detail: why, hint: 'Connect again.' })
      if (roster.isCastOut) throw castOut('57P03')
      const waited = performance.now() - began
      if (this.#lacksVotes(waited))
        throw sqlError('57P03', 'the primary cannot be reached, and too few nodes are there to elect another one', {
          detail: `Not heard of: ${[...roster.contacts().keys()].flatMap((node) => (roster.isThere(node) ? [] : [roster.nameOf(node)])).join(', ')}.`,
          hint: roster.agreement.isDistributed
            ? 'Start the nodes that are missing.'
            : 'Start the nodes that are missing. If they are lost, make this one the primary: alopex-cli replication promote --force.',
        })
      const isOver = waited >= this.#options.clusterTimeoutMs()
      if (isOver && refusedWith === FULL && leader !== undefined)
        throw sqlError(FULL, 'the primary has no room for this session', {
          detail: why,
          hint: 'A session that has passed a statement on keeps a connection of the primary until it ends.',
        })
      if (isOver)
        throw sqlError('57P03', 'there is no primary that could be asked', {
          hint: 'select * from alopex_nodes',
          ...(why === undefined ? {} : { detail: why }),
        })
      await sleep(100)
    }
  }

  /** Nodes without a primary have nothing to say to each other until one of them stands for election. */
  #lacksVotes(waitedMs: number): boolean {
    const { roster, reaches, timing = SERVER_TIMING } = this.#options
    if (waitedMs < SILENCE_MS || roster.canElect) return false
    const isConnected = (node: NodeId): boolean => roster.isThere(node) || reaches(node)
    return !roster.wouldElect(isConnected) || waitedMs >= timing.electionMaxMs + SILENCE_MS
  }

  /** All sessions there share one connection. */
  async #call(node: NodeId, { address, host }: Contact, way: Call): Promise<Line | undefined> {
    const { roster, secret, syncTimeoutMs, reaches } = this.#options
    const [to, isEncrypted] = [addressOf(address), host !== undefined]
    const since = roster.ranges !== undefined && way.role === 'primary' ? PLACES_VERSION : BUNDLES_VERSION
    if (roster.version < since) return callFor(to, secret, isEncrypted, way)
    const name = `${node} ${way.role}`
    if (!this.#bundles.has(name)) {
      const forget = () => this.#bundles.delete(name)
      const calling = callForBundle(to, secret, isEncrypted)
      this.#bundles.set(name, calling)
      calling.then((bundle) => {
        bundle.endAfterSilence(syncTimeoutMs, () => !reaches(node))
        this.#watched({ socket: bundle.socket, async cancel() {} }, node, way.role).socket.on('close', forget)
      }, forget)
    }
    return callThrough(await this.#bundles.get(name)!, to, way)
  }

  close(): void {
    for (const { socket } of this.#open.keys()) socket.destroy()
  }

  /** A frozen primary says nothing, and its successor need not wait for that to time out. */
  async #whileItLeads(node: NodeId, calling: Promise<Line | undefined>): Promise<Line | undefined> {
    const answer = calling.then((line) => ({ line }))
    while ((this.#options.roster.group.leader ?? node) === node) {
      const answered = await Promise.race([answer, sleep(100, undefined, { ref: false })])
      if (answered !== undefined) return answered.line
    }
    void calling.then((late) => late?.socket.destroy())
    return undefined
  }

  /** undefined: none is there that has caught up. */
  async toReplica(caller: Caller): Promise<Line | undefined> {
    const { roster, log } = this.#options
    const way = this.#wayOf(caller, 'replica')
    const ready = [...roster.contacts()].filter(
      ([node, { isWitness }]) => node !== roster.self && !isWitness && roster.isThere(node) && roster.hasCaughtUp(node),
    )
    // Sessions are spread over them.
    const first = Math.floor(Math.random() * ready.length)
    for (const [node, contact] of [...ready.slice(first), ...ready.slice(0, first)]) {
      const line = await this.#call(node, contact, way).catch((error: Error) => {
        log.info(`"${contact.name}" answers no queries for this node: ${error.message}`)
      })
      if (line !== undefined) return this.#watched(line, node, 'replica')
    }
    return undefined
  }

  #wayOf(caller: Caller, role: Call['role']): Call {
    return { ...caller, role, pid: this.#options.roster.version < SESSIONS_VERSION ? undefined : caller.pid }
  }

  #watched(line: Line, node: NodeId, role: 'primary' | 'replica'): Line {
    const heardAt = performance.now()
    // Their bundle may be of an earlier term, and this one may end before the next look.
    for (const open of this.#open.values()) if (open.node === node && open.role === role) open.heardAt = heardAt
    this.#open.set(line, { node, role, heardAt })
    line.socket.on('close', () => this.#open.delete(line))
    return line
  }

  /** A node that was stopped, or cut off, keeps its connections: whoever waits for its answer is told that none will come. */
  endDead(): void {
    const { roster, syncTimeoutMs } = this.#options
    const { leader } = roster.group
    for (const [{ socket }, open] of this.#open) {
      const { node, role } = open
      if (leader === node && roster.absentMs(node) === 0) open.heardAt = performance.now()
      const hasHadTime = performance.now() - open.heardAt >= LAST_WORDS_MS
      const isReplaced = role === 'primary' && leader !== undefined && leader !== node && hasHadTime
      const isGone = roster.absentMs(node) >= syncTimeoutMs()
      if (isReplaced || isGone) socket.destroy()
    }
  }
}
