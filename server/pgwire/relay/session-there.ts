/**
 * A client's session on the other node: calls it, gives it the settings of the session here, and hands on what it says in whole
 * messages. The relay's own statements are answered quietly; the client never sees them.
 */
import type { Socket } from 'node:net'
import { type Line, PREPARATION } from '../../../sql/session/nodes/cluster.ts'
import type { Passage } from '../../../sql/session/nodes/passage.ts'
import { type SqlError, sqlError } from '../../../sql/types/error.ts'
import { BIND, CLOSE, EXECUTE, FLUSH, QUERY, SYNC, TERMINATE } from '../frontend.ts'
import { Trunk } from '../trunk.ts'
import { CLOSE_COMPLETE, ERROR, HEADER, message, READY, unnamedParse } from './frames.ts'
import type { RelayHost } from './host.ts'
import type { RelayedStatements } from './statements.ts'

const NUDGE_MS_MIN = 20

/** Waits for answers that are not for the client. */
interface Quiet {
  readonly resolve: () => void
  readonly reject: (error: Error) => void
  /** The type of the last one. */
  until: number
  failed: boolean
}

interface Listener {
  /** Takes the whole messages that `bytes` begins with, and returns where they end. */
  read(bytes: Buffer): number
  lost(): void
  /** The session there has something of its own, such as a role or other settings. */
  hasState(): boolean
  /** No other session can take the place of the one that was lost. */
  cutOff(): SqlError | undefined
}

export class SessionThere {
  readonly #passage: Passage
  readonly #host: RelayHost
  readonly #statements: RelayedStatements
  readonly #listener: Listener
  #line: Line | undefined
  /** Its socket. */
  #trunk: Trunk | undefined
  /** It has said its last word, and its socket has yet to close. */
  #hasEnded = false
  hasBeenCalled = false
  /** The client's connection is over. */
  isClosed = false
  /** What a query of the relay's own has failed with, when the line was last lost. */
  loss: SqlError | undefined
  /** What the session there has been set to. */
  #settings = ''
  /** They were sent when this node answered nothing itself any more. As a replica it may have answered a SET since. */
  #areSettingsFinal = false
  #token: string | undefined
  #discards = 0
  #quiet: Quiet | undefined
  #parts: Buffer[] = []
  #partsBytes = 0
  #nudging: NodeJS.Timeout | undefined
  /** Syncs of `keepAwake` that are not answered yet. */
  #nudges = 0

  constructor(passage: Passage, host: RelayHost, statements: RelayedStatements, listener: Listener) {
    this.#passage = passage
    this.#host = host
    this.#statements = statements
    this.#listener = listener
  }

  get isConnected(): boolean {
    return this.#line !== undefined
  }
  /** No `call` is needed: a session that answers nothing itself has no new settings to tell of. */
  get isSetUpForGood(): boolean {
    return this.#areSettingsFinal && this.#line !== undefined && this.#settings !== ''
  }

  /** True: there is a session there, with the settings of this one. */
  async call(connect = (): Promise<Line | undefined> => this.#passage.connect()): Promise<boolean> {
    this.hasBeenCalled = true
    // What was executed before in the same batch is complete.
    await this.#host.session.sync(this.#host.sink)
    if (this.#line === undefined) {
      const cutOff = this.#listener.cutOff()
      if (cutOff !== undefined) throw cutOff
      const line = await connect()
      if (this.isClosed) line?.socket.destroy()
      if (line === undefined || this.isClosed) return false
      this.#line = line
      this.#settings = ''
      this.#token = undefined
      this.#statements.forgetThere()
      const isPumped = this.#host.output.pumped !== undefined
      this.#trunk = new Trunk(line.socket as Socket, isPumped, (chunk, start, end) =>
        this.#received(chunk.subarray(start, end)),
      )
      line.socket.on('close', () => this.#lost(line))
      // Throws when the session was ended during the wait: this very node may be the primary now.
      await this.#host.session.sync(this.#host.sink)
      this.#throwIfLost()
    }
    const { settings, token, discards, passesAll } = this.#passage
    const asked: string[] = []
    if (discards !== this.#discards) asked.push('discard sequences')
    // A reload may change those here at any time, and sending them would reset what the client has set there.
    if (settings !== this.#settings && !this.#listener.hasState()) asked.push(settings)
    if (token !== this.#token) asked.push(`set alopex.session_token = '${token}'`)
    try {
      if (asked.length > 0) await this.ask(PREPARATION + asked.join('; '))
    } catch (error) {
      if (!this.#passage.isOfPrimary) throw error
      return false
    }
    this.#settings = settings
    this.#areSettingsFinal = passesAll
    this.#token = token
    this.#discards = discards
    return true
  }

  /** The next `call` resets them, and sends them anew. */
  forgetSettings(): void {
    this.#settings = ''
  }

  /** That is no reason to send the settings again, which would reset what has been set there. */
  declareSetting(name: string): void {
    const areSent = this.#settings === this.#passage.settings
    this.#passage.declareSetting(name)
    if (areSent) this.#settings = this.#passage.settings
  }

  /** Until the next write. While this node answers, the session there is idle, and would end with its currval. `idleMs`: its timeout. */
  keepAwake(idleMs: number): void {
    this.#stopNudging()
    if (idleMs === 0) return
    const nudge = (): void => {
      this.#nudges++
      this.sendSync()
    }
    this.#nudging = setInterval(nudge, Math.max(NUDGE_MS_MIN, idleMs / 3)).unref()
  }

  #stopNudging(): void {
    clearInterval(this.#nudging)
    this.#nudging = undefined
  }

  /** At a ReadyForQuery: whether it answers such a Sync. Nothing else was unanswered when that was sent. */
  hearNudge(): boolean {
    return this.#nudges > 0 && this.#nudges-- > 0
  }

  /** A simple query of this connection's own. */
  ask(sql: string): Promise<void> {
    this.#statements.forgetUnnamedThere()
    return this.#sendQuietly([message(QUERY, Buffer.from(`${sql}\0`))], READY)
  }

  /** Their implicit transaction stays open for the client's messages. */
  beginBatch(statements: readonly string[]): Promise<void> {
    this.#statements.forgetUnnamedThere()
    const run = [message(BIND, Buffer.alloc(8)), message(EXECUTE, Buffer.alloc(5))]
    const end = [message(CLOSE, Buffer.from('S\0')), message(FLUSH, Buffer.alloc(0))]
    return this.#sendQuietly(
      [...statements.flatMap((sql) => [unnamedParse(PREPARATION + sql, []), ...run]), ...end],
      CLOSE_COMPLETE,
    )
  }

  async #sendQuietly(messages: readonly Buffer[], until: number): Promise<void> {
    await new Promise<void>((resolve, reject) => {
      this.#quiet = { resolve, reject, until, failed: false }
      for (const each of messages) this.write(each)
      this.flush()
    })
    this.#throwIfLost()
  }

  /** The end of the session there may have come together with what was waited for. */
  #throwIfLost(): void {
    if (this.#line === undefined && this.loss !== undefined) throw this.loss
  }

  /** True: the answer was to a statement of the relay's own. */
  hearQuietly(type: number): boolean {
    const quiet = this.#quiet
    if (quiet === undefined) return false
    if (type === ERROR) quiet.failed = true
    if (quiet.failed && quiet.until !== READY) {
      quiet.until = READY
      this.sendSync()
    }
    if (type !== quiet.until) return true
    this.#quiet = undefined
    if (quiet.failed) quiet.reject(sqlError('0A000', 'this session’s settings could not be passed on to another node'))
    else quiet.resolve()
    return true
  }

  write(bytes: Buffer): void {
    if (this.#nudging !== undefined) this.#stopNudging()
    this.#trunk!.write(bytes)
  }
  flow(): Promise<void> | undefined {
    return this.#trunk?.flow()
  }
  flush(): void {
    this.#trunk?.flush()
  }
  sendSync(): void {
    this.#trunk?.write(message(SYNC, Buffer.alloc(0)))
    this.flush()
  }

  cancel(): ReturnType<Line['cancel']> {
    return this.#line!.cancel()
  }

  #received(chunk: Buffer): void {
    this.#parts.push(chunk)
    this.#partsBytes += chunk.length
    const first = this.#parts[0]!
    if (this.#partsBytes < HEADER || (first.length >= HEADER && this.#partsBytes < first.readInt32BE(1) + 1)) return
    const bytes = this.#parts.length === 1 ? first : Buffer.concat(this.#parts)
    const at = this.#listener.read(bytes)
    this.#parts = at === bytes.length ? [] : [bytes.subarray(at)]
    this.#partsBytes = bytes.length - at
    // A statement that was still sent there would get no answer, and seem to be in doubt.
    if (this.#hasEnded && this.#line !== undefined) {
      this.#trunk!.destroy()
      this.#lost(this.#line)
    }
    const slow = this.#trunk && this.#host.output.flow()
    if (slow !== undefined) this.#trunk?.holdFor(slow)
  }

  /** While its answers are read: the line counts as lost behind them. */
  heardLastWord(): void {
    this.#hasEnded = true
  }

  #lost(line: Line): void {
    if (this.#line !== line) return
    this.#line = this.#trunk = undefined
    this.#hasEnded = false
    this.#parts = []
    this.#partsBytes = this.#nudges = 0
    this.#stopNudging()
    this.loss = sqlError('57P03', 'the other node has closed the connection')
    this.#quiet?.reject(this.loss)
    this.#quiet = undefined
    this.#listener.lost()
  }

  close(isPassing: boolean): void {
    this.isClosed = true
    this.#stopNudging()
    const trunk = this.#trunk
    this.#line = this.#trunk = undefined
    // In the midst of a statement its session there ends with the socket.
    if (isPassing || this.#quiet !== undefined) trunk?.destroy()
    else {
      trunk?.write(message(TERMINATE, Buffer.alloc(0)))
      trunk?.end()
    }
  }
}
