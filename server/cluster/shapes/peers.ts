/**
 * A node that writes apart, among the others that do: each database with tables that sync has an exchange (server/sync), and all
 * share the port on which the Raft group spoke. Beside that it asks each peer, every second, what shape it has.
 */
import { createHmac, randomBytes } from 'node:crypto'
import { setMaxListeners } from 'node:events'
import { statSync } from 'node:fs'
import { setTimeout as sleep } from 'node:timers/promises'
import { isNodeId } from '../../../replication/sync/message.ts'
import type { ClusterNode } from '../../../sql/session/nodes/cluster.ts'
import { type SqlError, sqlError } from '../../../sql/types/error.ts'
import { waitForPeers } from '../../sync/barrier.ts'
import { Exchange } from '../../sync/exchange.ts'
import { ClientOptions, Peer } from '../../sync/options.ts'
import { BUSY } from '../../sync/row.ts'
import { type Line, Transport } from '../../sync/transport.ts'
import type { Apart, Identity, Member, Runs, Sighting } from '../members/identity.ts'
import { type Card, SILENCE_MS } from '../members/roster.ts'
import type { NodeOptions } from '../options.ts'
import { answersAtAll, askOnce, Call, whileAllAnswer } from './calls.ts'
import { type LastValues, OwnDatabase, POLICY } from './databases.ts'
import type { State } from './helm.ts'
import { hasBeenAt, sightingOf, type Told, withNewRun } from './runs.ts'

const TICK_MS = 500
const LOOK_MS = 1000
const GONE_MS = SILENCE_MS + LOOK_MS
/** For peers to exchange what they have, when they become one again. */
const LEVEL_MS = 600_000
/** What mends a dead letter may be on its way. */
const LETTERS_MS = 10_000
const BACKLOG_ROWS = 512
/** How often the others' progress is written to this node's folder. */
const KEEP_MS = 10_000

/** As conflicts name it. */
export const peerIdOf = ({ id, name }: Pick<Member, 'id' | 'name'>): string => (isNodeId(name) ? name : `node.${id}`)

/** `look` is called before a peer is asked, and gives who hears the answer. */
export type Look = (member: Member) => (state: State) => void

export interface PeersHost {
  /** Throws where the disk refuses. */
  noteRuns(runs: Runs): void
  /** A program has found its folder to be an older copy. A server ends instead. */
  onlyRead(): void
}

export class Peers {
  readonly #options: NodeOptions
  readonly #identity: () => Identity
  readonly #transport: Transport
  readonly #exchanges = new Map<OwnDatabase, Exchange>()
  readonly #heard = new Map<number, { readonly at: number; readonly state: State }>()
  readonly #closing = new AbortController()
  readonly #loops: Promise<void>[] = []
  readonly #calls: Call[] = []
  readonly #openedAt = Date.now()
  readonly #host: PeersHost
  #isOlderCopy = false
  /** undefined until this run is among them. */
  #runs: Runs | undefined
  #kept: Runs | undefined
  /** By peer, as of its last word: neither it nor this node is on an older copy of its folder. */
  readonly #areCurrent = new Map<number, boolean>()
  #listensSince = Number.POSITIVE_INFINITY

  constructor(options: NodeOptions, identity: () => Identity, host: PeersHost) {
    this.#options = options
    this.#host = host
    this.#identity = identity
    // A loop for each database and each peer waits on it.
    setMaxListeners(0, this.#closing.signal)
    this.#transport = new Transport(createHmac('sha256', identity().secret).update('peers').digest())
  }

  get #apart(): Apart {
    return this.#identity().apart!
  }
  /** This one too. The first decides when they become one again. */
  get members(): readonly Member[] {
    return this.#apart.members.filter(({ id }) => !this.#apart.removed.includes(id))
  }
  get others(): readonly Member[] {
    return this.members.filter(({ id }) => id !== this.#identity().id)
  }

  /** undefined while it opens. */
  get told(): Told | undefined {
    return this.#runs && { ...this.#runs, progress: this.#progress }
  }
  get #progress(): number {
    return [...this.#exchanges.keys()].reduce((sum, { ledger }) => sum + ledger.sequence, 0)
  }

  /** Such a one, like `export --from`, only reads: the peers would send it what the node itself then never gets. */
  get isProgramOnCopy(): boolean {
    const { runs } = this.#identity()
    const known = runs?.epoch === this.#apart.epoch ? runs.inode : undefined
    return this.#options.isProgram && known !== undefined && known !== this.#inode
  }
  get #inode(): string {
    return `${statSync(this.#options.folder, { bigint: true }).ino}`
  }

  async open(look: Look): Promise<void> {
    const { switchboard, network, log } = this.#options
    const { epoch, members } = this.#apart
    const { id, port, secret } = this.#identity()
    const place = members.findIndex((member) => member.id === id)
    for (const database of await OwnDatabase.all(switchboard)) {
      if (!(await database.isDeclared())) {
        await database.close()
        continue
      }
      const all = members.map(peerIdOf).map((id) => ({ id, writer: `${id}/${epoch}_${database.oid}` }))
      await database.clearingWay(database.deal(all, place), log)
      // So that the ledger knows its sequence.
      await database.ledger.step(() => Promise.resolve())
      // Its transport is off: it calls nobody by itself, since a peer has to be looked at first.
      const options = Object.assign(ClientOptions.memory(all[place]!.id), POLICY, {
        syncIntervalMs: TICK_MS,
        onError: (error: Error) => log.error({ err: error }, `could not sync "${database.name}": ${error.message}`),
      })
      this.#exchanges.set(database, new Exchange(database.ledger, all[place]!, options, this.#transport, false))
    }
    this.#beginRun()
    // Before it takes writes. That a peer does not answer shows in `nodes`.
    await Promise.race([
      Promise.allSettled(this.others.map((member) => this.requireAnswer(member, SILENCE_MS))),
      sleep(LOOK_MS),
    ])
    const host = network === undefined ? '127.0.0.1' : network.listen === '*' ? '0.0.0.0' : network.listen
    const failed = (error: Error): void => log.error({ err: error }, 'could not accept a peer')
    await this.#transport.listen(host, port, (line) => void this.#accept(line), failed)
    this.#listensSince = performance.now()
    for (const exchange of this.#exchanges.values()) this.#every(TICK_MS, () => exchange.tick(true))
    this.#every(KEEP_MS, () => Promise.resolve(this.#keep(this.#runs!)))
    for (const member of this.others) {
      const call = new Call(member, secret, SILENCE_MS)
      this.#calls.push(call)
      // Not waited for at the end: a peer that is frozen holds a call up for long.
      this.#every(LOOK_MS, () => Promise.race([this.#look(member, call, look), sleep(LOOK_MS)]))
    }
  }

  #every(ms: number, work: () => Promise<unknown>): void {
    const { signal } = this.#closing
    const loop = async (): Promise<void> => {
      while (!signal.aborted) {
        await work().catch((error: Error) =>
          this.#options.log.error({ err: error }, `could not sync: ${error.message}`),
        )
        await sleep(ms, undefined, { signal }).catch(() => {})
      }
    }
    this.#loops.push(loop())
  }

  readonly #asked = new Set<Member>()

  async #look(member: Member, call: Call, look: Look): Promise<void> {
    if (this.#isOlderCopy || this.#asked.has(member) || !this.members.includes(member)) return
    this.#asked.add(member)
    const [hear, seen] = [look(member), this.#runs!.seen[member.id]]
    // That it does not answer shows in `nodes`.
    const from = { id: this.#identity().id, runs: this.told! }
    const state = await call.ask({ kind: 'state', from }).catch(() => undefined)
    this.#asked.delete(member)
    if (this.#closing.signal.aborted || !this.members.includes(member)) return
    // Its port for clients may have changed, and the one for peers answer all the same.
    if (state === undefined) return void (this.#mayExchange(member) && this.#reach(member))
    if (!this.#judge(member, state.runs, seen)) return
    this.#heard.set(member.id, { at: Date.now(), state })
    hear(state)
    if (state.epoch === this.#apart.epoch && state.runs !== null) void this.#reach(member)
  }

  /** One that cannot be asked, and has had the time to ask this node, is believed. */
  #mayExchange({ id }: Member): boolean {
    return !this.#isOlderCopy && (this.#areCurrent.get(id) ?? performance.now() - this.#listensSince > GONE_MS)
  }

  #judge(member: Member, told: State['runs'], seen: Sighting | undefined): boolean {
    const isCurrent = this.#isCurrent(member, told, seen)
    if (told !== null) this.#areCurrent.set(member.id, isCurrent)
    for (const each of this.others.filter((other) => this.#isOlderCopy || (other.id === member.id && !isCurrent)))
      for (const exchange of this.#exchanges.values()) exchange.hangUp(peerIdOf(each))
    return isCurrent
  }

  #beginRun(): void {
    const { runs } = this.#identity()
    const { epoch } = this.#apart
    const before = runs?.epoch === epoch ? runs : { epoch, own: [], seen: {} }
    const next = withNewRun({ ...before, inode: this.#inode }, randomBytes(6).toString('hex'), this.#progress)
    // Where a server of an earlier release has run last, a program cannot tell whether it has a copy.
    const begins = !this.#options.isProgram || before.own.length > 0
    // Nobody may see a run that the next start would not know of.
    this.#runs = begins && this.#keep(next) ? next : before
  }

  /** False where the disk is full: the node serves all the same. */
  #keep(runs: Runs): boolean {
    if (runs === this.#kept) return true
    this.#kept = runs
    try {
      this.#host.noteRuns(runs)
      return true
    } catch (error) {
      this.#options.log.warn(`could not note how far the nodes have come: ${(error as Error).message}`)
      return false
    }
  }

  /** False for a peer on an older copy of its folder. Where this node is one, its server ends. `seen`: before the peer was asked. */
  #isCurrent({ id, name }: Member, told: State['runs'], seen: Sighting | undefined): boolean {
    const own = this.told!
    if (this.#isOlderCopy) return false
    if (told?.epoch !== own.epoch) return true
    if (!hasBeenAt(own, told.seen[this.#identity().id])) {
      const { log, folder, isProgram } = this.#options
      log.fatal(
        `${folder} is an older copy of this node's folder: "${name}" has seen this node further on. Put the newest one back; or remove this node at another one (alopex-cli replication remove ${this.#identity().name})`,
      )
      if (!isProgram) process.exit(1)
      this.#isOlderCopy = true
      this.#host.onlyRead()
      return false
    }
    if (!hasBeenAt(told, seen)) return false
    const [now, last] = [sightingOf(told), this.#runs!.seen[id]]
    // Answers may overtake each other.
    if (now === undefined || !hasBeenAt(told, last) || (now.id === last?.id && now.progress === last.progress))
      return true
    this.#runs = { ...this.#runs!, seen: { ...this.#runs!.seen, [id]: now } }
    if (now.id !== last?.id) this.#keep(this.#runs)
    return true
  }

  /** A program that stands in for a node cannot be asked itself. */
  askedBy(id: number, told: Told): void {
    const member = this.others.find((each) => each.id === id)
    if (member === undefined || this.#runs === undefined || this.#closing.signal.aborted) return
    const seen = this.#runs.seen[id]
    // Its answer may have overtaken its question.
    this.#judge(member, told, seen?.id === told.own.at(-1)?.id ? undefined : seen)
  }

  /** Throws 57P03, or 55000 for a peer on an older copy of its folder. */
  async requireAnswer(member: Member, timeoutMs?: number): Promise<void> {
    const seen = this.#runs!.seen[member.id]
    const state = await askOnce(member, this.#identity().secret, { kind: 'state' }, timeoutMs)
    if (!this.#closing.signal.aborted && !this.#judge(member, state.runs, seen))
      throw sqlError('55000', `the node "${member.name}" runs on an older copy of its folder`, {
        hint: 'Put the newest one back; or stop that node, and remove it.',
      })
  }

  async #reach(member: Member): Promise<void> {
    const peer = new Peer(peerIdOf(member), member.host ?? '127.0.0.1', member.port)
    await Promise.all([...this.#exchanges.values()].map((exchange) => exchange.reach(peer)))
  }

  /** The caller's writer says which database it means. */
  async #accept(line: Line): Promise<void> {
    const hello = await line.peek().catch(() => undefined)
    const isKnown =
      hello?.type === 'hello' &&
      this.others.some((member) => peerIdOf(member) === hello.node && this.#mayExchange(member))
    const [, exchange] =
      [...this.#exchanges].find(([{ oid }]) => isKnown && hello.writer.endsWith(`/${this.#apart.epoch}_${oid}`)) ?? []
    if (exchange === undefined || this.#closing.signal.aborted) line.cut()
    else exchange.accept(line)
  }

  async forgetRemoved(): Promise<void> {
    for (const member of this.#apart.members.filter((each) => !this.members.includes(each)))
      for (const exchange of this.#exchanges.values()) await exchange.forget(peerIdOf(member))
  }

  /** No client can commit any more. By the databases' oids. */
  async drain(): Promise<Readonly<Record<number, LastValues>>> {
    const values: Record<number, LastValues> = {}
    for (const database of this.#exchanges.keys()) {
      await database.drain()
      values[database.oid] = await database.lastValues()
    }
    return values
  }

  whileAllAnswer<T>(work: (givenUp: AbortSignal) => Promise<T>): Promise<T> {
    return whileAllAnswer(
      this.others,
      (member) => this.isThere(member),
      (givenUp) => work(AbortSignal.any([givenUp, this.#closing.signal])),
    )
  }

  /** Until every row of every peer is in this node's tables. */
  async level(givenUp: AbortSignal): Promise<void> {
    for (const [{ name, ledger }, exchange] of this.#exchanges) {
      try {
        if (this.others.length > 0) await waitForPeers(exchange, this.others.map(peerIdOf), LEVEL_MS, givenUp)
        const left = await ledger.database.query('SELECT FROM alopex_sync.unapplied LIMIT 1')
        if (left.length > 0) throw Object.assign(new Error('there are dead letters'), { code: 'unapplied' })
      } catch (error) {
        throw differing(name, error as NodeJS.ErrnoException)
      }
    }
  }

  /** While writes go on: throws as `level` would, for dead letters of this node that do not go by themselves. */
  async refuseDeadLetters(): Promise<void> {
    for (const [{ name, ledger }, exchange] of this.#exchanges) {
      const letters = async (): Promise<string[]> => {
        const text = 'SELECT (table_name, key)::text AS row FROM alopex_sync.unapplied WHERE code <> ALL ($1)'
        return (await ledger.database.query<{ row: string }>(text, [BUSY])).map(({ row }) => row)
      }
      let left = new Set(await letters())
      if (left.size === 0 || (await this.#hasBacklog(exchange))) continue
      for (const end = performance.now() + LETTERS_MS; left.size > 0;) {
        const message = `there are dead letters: ${left.size} on ${this.#identity().name}`
        if (performance.now() > end) throw differing(name, { code: 'unapplied', message })
        await sleep(TICK_MS)
        left = new Set((await letters()).filter((row) => left.has(row)))
      }
    }
  }

  /** Then a missing parent may be among the rows that are still to come. */
  async #hasBacklog(exchange: Exchange): Promise<boolean> {
    const all = await Promise.all(this.others.map((member) => exchange.levels(peerIdOf(member))))
    return all.some((levels) => levels === undefined || levels.other.latest - levels.other.acknowledged > BACKLOG_ROWS)
  }

  /** False only when it has had the time to answer: a node that has just begun has heard nobody yet. */
  async isThere(member: Member): Promise<boolean> {
    const { id } = member
    if (id === this.#identity().id) return true
    while (!this.#heard.has(id) && Date.now() - this.#openedAt < 2 * GONE_MS) await sleep(TICK_MS)
    if (Date.now() - (this.#heard.get(id)?.at ?? 0) < GONE_MS) return true
    return await answersAtAll(member, this.#identity().secret)
  }

  /** It takes writes, as far as this node has heard. */
  isApart({ id }: Member): boolean {
    const { epoch, isFrozen } = this.#heard.get(id)?.state ?? {}
    return epoch === this.#apart.epoch && isFrozen === false
  }

  nodes(own: Card): readonly (ClusterNode & Card)[] {
    return this.members.map((member, place) => {
      const heard = member.id === this.#identity().id ? { at: Date.now(), state: own } : this.#heard.get(member.id)
      const silence = heard && Math.max(0, Date.now() - heard.at)
      return {
        name: member.name,
        address: member.address,
        role: place === 0 ? 'primary' : 'replica',
        state: silence !== undefined && silence < GONE_MS ? 'syncing' : 'unreachable',
        votes: false,
        lagBytes: undefined,
        lagMs: undefined,
        firstPid: 0,
        lastContactMs: silence,
        position: undefined,
        syncState: 'async',
        endpoint: heard?.state.endpoint,
        addedAt: heard?.state.addedAt,
        writtenAt: heard?.at,
      }
    })
  }

  async close(): Promise<void> {
    this.#closing.abort()
    for (const call of this.#calls) call.close()
    await Promise.all(this.#loops)
    if (this.#runs !== undefined) this.#keep(this.#runs)
    await this.#transport.close()
    for (const [database, exchange] of this.#exchanges) {
      await exchange.close()
      await database.close()
    }
  }
}

const differing = (database: string, { code, message }: Pick<NodeJS.ErrnoException, 'code' | 'message'>): SqlError =>
  sqlError(code === 'unapplied' ? '55000' : '57P03', `the nodes differ in "${database}": ${message}`, {
    hint: code === 'unapplied' ? 'alopex_sync.unapplied lists the rows, and what keeps them out.' : undefined,
  })
