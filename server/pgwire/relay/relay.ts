/**
 * Passes a client's messages on to another node, as they came, and that node's back. A connection asks `take` before it answers a
 * message itself. A replica passes on what only the primary can answer, to the end of the transaction:
 *
 *     client ─▶ select ─▶ here
 *            ─▶ begin  ─▶ ┐
 *            ─▶ insert ─▶ │ primary ─▶ client, until ReadyForQuery says that no transaction is open
 *            ─▶ commit ─▶ ┘
 *            ─▶ select ─▶ here, once what was written has come here
 *
 * A bare BEGIN waits here for the next message: pg_dump says only then that it will not write.
 *
 * The primary has a replica answer what only reads (alopex.read_from), from the begin of a batch of messages, which a Sync ends, to
 * the first one in it that has to be answered here.
 */

import type { Socket } from 'node:net'
import { setTimeout as sleep } from 'node:timers/promises'
import { type Line, PREPARATION } from '../../../sql/session/nodes/cluster.ts'
import { EMPTY_SETTING, LEFTOVERS } from '../../../sql/session/nodes/leftovers.ts'
import type { Passage } from '../../../sql/session/nodes/passage.ts'
import { ANYWHERE, type Reach } from '../../../sql/session/nodes/reach.ts'
import { SIGNATURE } from '../../../sql/session/nodes/signature.ts'
import type { MaybePromise, Session, Signature } from '../../../sql/session/session.ts'
import { askOutcome, COMMITTING } from '../../../sql/session/sqlstate-of.ts'
import { type SqlError, sqlError } from '../../../sql/types/error.ts'
import {
  BIND,
  CLOSE,
  COPY_DATA,
  COPY_DONE,
  COPY_FAIL,
  DESCRIBE,
  EXECUTE,
  FLUSH,
  FUNCTION_CALL,
  PARSE,
  QUERY,
  STATEMENT,
  SYNC,
  TERMINATE,
} from '../frontend.ts'
import { errorResponse, readyForQuery } from '../messages.ts'
import { Body, type FrameReader, MessageError } from '../reader.ts'
import type { WireSink } from '../sink.ts'
import { Trunk } from '../trunk.ts'
import type { Output } from '../writer.ts'
import { CommitWatch } from './commit-watch.ts'
import { Doubts } from './doubts.ts'
import { type Frame, HEADER, message, unnamedParse } from './frames.ts'
import { LocalTry } from './local-try.ts'
import { RelayedStatements } from './statements.ts'

const char = (text: string): number => text.charCodeAt(0)
/** They may name a statement, and so decide where what follows them goes. */
const ROUTED: ReadonlySet<number> = new Set([QUERY, PARSE, BIND, DESCRIBE, CLOSE, FUNCTION_CALL])
/** They begin nothing that a Sync would have to end. */
const BEGIN_NOTHING: ReadonlySet<number> = new Set([COPY_DATA, COPY_DONE, COPY_FAIL, FLUSH])
const END_COPY: ReadonlySet<number> = new Set([COPY_DONE, COPY_FAIL])
/** What may follow a Bind without beginning another statement. */
const OF_PORTAL: ReadonlySet<number> = new Set([DESCRIBE, EXECUTE, CLOSE, FLUSH])
/** Each is answered with a ReadyForQuery. */
const endsBatch = (type: number): boolean => type === SYNC || type === QUERY || type === FUNCTION_CALL
const PARSE_COMPLETE = char('1')
const BIND_COMPLETE = char('2')
const CLOSE_COMPLETE = char('3')
const COPY_IN = char('G')
const ERROR = char('E')
const PARAMETER_STATUS = char('S')
const READY = char('Z')
const IDLE = char('I')
/** A field of errors, whatever the language. */
const FATAL = '\0VFATAL\0'
const BARE_BEGIN = /^\s*begin\s*;?\s*\0$/i
const SET_READ_ONLY = /^\s*set\s+transaction\s[a-z,\s]*\bread\s+only\b[a-z,\s]*;?\s*\0$/i
const DISCARD_ALL = /^\s*discard\s+all\s*;?\s*\0$/i
const SHORT_BYTES = 128
/** So long a login or a SET waits for a replica that no query has asked for yet. */
const PROMPT_MS = 100
/** How often a session is set up on the primary, if the connection is lost each time. */
const SETUPS_MAX = 3
/** How long the primary may take to say that it has ended a session. */
const ENDING_MS = 500

/** Waits for answers that are not for the client. */
interface Quiet {
  readonly resolve: () => void
  readonly reject: (error: Error) => void
  /** The type of the last one. */
  until: number
  failed: boolean
}

export interface RelayHost {
  readonly session: Session
  readonly sink: WireSink
  readonly output: Output
  encodingChanged(name: string): void
  /** What comes before the next Sync is not answered: there was an error. */
  skip(): void
  /** The connection cannot go on. */
  terminate(error: Error): void
  /** Before a ReadyForQuery, once the session has state on the primary. */
  tellHolds(): void
  typeBehind: FrameReader['typeBehind']
}

export class Relay {
  readonly #passage: Passage
  readonly #host: RelayHost
  readonly #body = new Body()
  readonly #doubts = new Doubts()
  readonly #commits = new CommitWatch()
  readonly statements: RelayedStatements
  /** Of the last simple query. */
  #reach: Reach | undefined
  #sql: string | undefined
  #line: Line | undefined
  /** Its socket. */
  #trunk: Trunk | undefined
  /** The session there has said its last word, and its socket has yet to close. */
  #hasEndedThere = false
  #hasCalled = false
  /** What a query of this connection's own has failed with, when the line was last lost. */
  #loss: SqlError | undefined
  /** Since the login. */
  #calling: Promise<boolean> | undefined
  #isClosed = false
  #hasPassedOn = false
  /** What the session there has been set to. */
  #settings = ''
  /** They were sent when this node answered nothing itself any more. As a replica it may have answered a SET since. */
  #areSettingsFinal = false
  #token: string | undefined
  #discards = 0
  #isPassing = false
  /** Since the client's last message, which may still wait for its session there. */
  #isCancelled = false
  /** A request is on its way there, and must not meet the next statement. */
  #cancelling: Promise<boolean> | undefined
  /** The commit that the primary has begun and not answered. */
  #committing: string | undefined
  /** A transaction was begun here, and the next message decides where it runs. */
  #isUndecided = false
  /** Everything goes there: something of the session is there that is not here. */
  #isForGood = false
  /** And would be missed: SET LOCAL, for one, leaves only the name of a setting. */
  #hasStateThere = false
  /** ReadyForQuery that the primary still owes, and the number of the last one. */
  #owed = 0
  #batch = 0
  #isSimple = false
  /** The other node has asked for data whose end is not sent yet. */
  #isCopying = false
  /** The batches of ends that were sent before it asked. */
  readonly #copyEnds: number[] = []
  /** On the primary: a batch that was begun here ends here. */
  #isInBatch = false
  /** Messages went there that no Sync has followed yet. */
  #isUnsynced = false
  /** An error was the last answer. */
  #hasFailed = false
  /** The client has had the other node's FATAL error, and no commit is in doubt: there is nothing to add. */
  hasSaidGoodbye = false
  /** Waits for the last answer. `isOwn`: it is to a Sync that the client has not sent. */
  #returning: { readonly isOwn: boolean; readonly resolve: (isWhole: boolean) => void } | undefined
  #quiet: Quiet | undefined
  /** The statement that is being answered here, while it could still go to the primary. */
  #try: LocalTry | undefined
  /** A Bind was sent there whose answer the client has had from here. */
  #isRebinding = false
  /** Set once the session is ending: stops the wait for the primary's last answers. */
  #stopWaiting: (() => void) | undefined
  #parts: Buffer[] = []
  #partsBytes = 0

  constructor(passage: Passage, host: RelayHost) {
    this.#passage = passage
    this.#host = host
    this.statements = new RelayedStatements(host.session, passage, {
      doubts: this.#doubts,
      batch: () => this.#batch,
      maySkip: () => this.#isUnsynced,
      isBindNext: () => host.typeBehind(OF_PORTAL) === BIND,
      encode: (text) => Buffer.from(host.output.encode?.(text) ?? text),
      write: (bytes) => this.#trunk!.write(bytes),
    })
    passage.isRepeatedAfter = (error) => this.#try?.isRepeatedAfter(error) === true
    passage.cancelThere = () => this.#cancel()
  }

  #cancel(): void {
    this.#isCancelled = true
    if (!this.#isPassing || this.#line === undefined) return
    const cancelling = Promise.all([this.#cancelling, this.#line.cancel()]).then(() => {
      if (this.#cancelling === cancelling) this.#cancelling = undefined
      return true
    })
    this.#cancelling = cancelling
  }

  /** It need not see the client's next queries: another thread may answer them. */
  get isAtRest(): boolean {
    if (this.#passage.isOfPrimary) return !this.#hasCalled && this.statements.isEmpty
    return !this.#isPassing && !this.#isForGood && !this.statements.hasDoomed
  }

  get hasStateThere(): boolean {
    return this.#hasStateThere
  }
  get hasPassedOn(): boolean {
    return (this.#hasPassedOn && this.#line !== undefined) || this.#isForGood
  }

  /** True: the message is on its way, and the answer will come by itself. */
  take(type: number, buffer: Buffer, start: number, end: number, decode: Body['decode']): MaybePromise<boolean> {
    if (type === TERMINATE) return false
    this.#isCancelled = false
    if (this.#try !== undefined && !this.#try.goOnWith(type, buffer, start, end)) this.#try = undefined
    const answered = ROUTED.has(type) ? (this.#doubts.before(this.#batch) ?? this.#cancelling) : undefined
    if (answered !== undefined) {
      const bytes = Buffer.from(buffer.subarray(start - HEADER, end))
      this.flush()
      return answered.then((isConnected) => {
        // A session outlives a replica that has worked for it, but not a primary.
        const isOver = this.#isClosed || !(isConnected || this.#passage.isOfPrimary)
        return isOver || this.take(type, bytes, HEADER, bytes.length, decode)
      })
    }
    // A portal's Describe comes before its Execute.
    if (this.statements.hasDoomed && ROUTED.has(type) && (type !== DESCRIBE || buffer[start] === STATEMENT))
      this.statements.forgetDoomed()
    const ends = endsBatch(type)
    if (!this.#passage.isOpen && this.statements.isEmpty && !this.#isPassing) {
      this.#isInBatch = !ends
      return false
    }
    if (type === QUERY) this.statements.forgetUnnamed()
    this.#body.decode = decode
    if (this.#isPassing) {
      const bytes = buffer.subarray(start - HEADER, end)
      try {
        return this.#takeWhilePassing(type, bytes)
      } catch (error) {
        if (!(error instanceof MessageError)) throw error
        return this.#sendUnread({ type, bytes })
      }
    }
    const short = type === QUERY && end - start < SHORT_BYTES ? buffer.latin1Slice(start, end) : ''
    if (this.#isUndecided) {
      this.#isUndecided = false
      if (SET_READ_ONLY.test(short) && !/serializable/i.test(short))
        return this.#passage.refresh()?.then(() => false) ?? false
      const bytes = Buffer.from(buffer.subarray(start - HEADER, end))
      return this.#moveBlock(true).then(() => this.take(type, bytes, HEADER, bytes.length, decode))
    }
    if (short !== '' && !this.#isForGood && !this.#isInBatch && this.#host.session.transactionStatus === 'I') {
      // The session there forgets too, before its next use.
      if (DISCARD_ALL.test(short)) this.#settings = ''
      this.#isUndecided = BARE_BEGIN.test(short) && this.#passage.readsHere
      if (this.#isUndecided) return false
    }
    if (this.#isForGood) {
      const bytes = buffer.subarray(start - HEADER, end)
      if (this.#isHeldHere({ type, bytes }) === false && this.#passage.leaves(ANYWHERE, true))
        return this.#pass({ type, bytes: Buffer.from(bytes) })
    }
    if (!ROUTED.has(type)) {
      this.#isInBatch = !ends
      return false
    }
    return this.#route({ type, bytes: Buffer.from(buffer.subarray(start - HEADER, end)) })
  }

  #takeWhilePassing(type: number, bytes: Buffer): MaybePromise<boolean> {
    // Nothing of these is kept, and where they go is decided.
    if (!this.#passage.isOfPrimary && type !== QUERY && type !== PARSE && type !== CLOSE)
      return this.#send({ type, bytes })
    const frame = { type, bytes: Buffer.from(bytes) }
    if (this.#passage.isOfPrimary && this.#chooses(frame)) {
      const stays = this.#asksOther(frame)
      return stays instanceof Promise ? stays.then((is) => this.#goOn(frame, is)) : this.#goOn(frame, stays)
    }
    if (this.#passage.isOfPrimary && this.#isHeldHere(frame) === true) return this.#goOn(frame, false)
    const noted = this.#note(frame)
    if (!(noted instanceof Promise)) return this.#send(frame)
    // The last answer may have come meanwhile.
    return noted.then(() => (this.#isPassing ? this.#send(frame) : this.#route(frame)))
  }

  #route(frame: Frame): MaybePromise<boolean> {
    const asked = this.#asksOther(frame)
    return asked instanceof Promise ? asked.then((is) => this.#decide(frame, is)) : this.#decide(frame, asked)
  }

  /** On the primary, in the midst of what a replica answers: the next message may be for this node. */
  #goOn(frame: Frame, isForOther: boolean): MaybePromise<boolean> {
    // The last answer may have come meanwhile.
    if (!this.#isPassing) return this.#decide(frame, isForOther)
    if (isForOther) return this.#send(frame)
    return this.#return().then((isWhole) => {
      if (isWhole) return this.#answerHere(frame)
      if (frame.type === PARSE) this.statements.takeBack(this.#statementOf(frame)!)
      this.#host.skip()
      return true
    })
  }

  #decide(frame: Frame, isForOther: boolean): MaybePromise<boolean> {
    if (isForOther) return this.#pass(frame)
    const reach = frame.type === QUERY ? this.#reach : this.statements.get(this.#statementOf(frame))?.reach
    // Without a primary, a block can still be left. A portal was seen to when it was bound.
    const isSpared =
      this.#host.session.transactionStatus !== 'I' && (reach?.readsNothing === true || !this.#chooses(frame))
    const refreshed = isSpared ? undefined : this.#passage.refresh()
    if (refreshed === undefined) return this.#answerHere(frame)
    // What has arrived meanwhile may be the very function or view that it uses.
    return refreshed.then(() => this.#asksOther(frame)).then((is) => (is ? this.#pass(frame) : this.#answerHere(frame)))
  }

  #pass(frame: Frame): MaybePromise<boolean> {
    if (this.#host.session.transactionStatus === 'T') return this.#moveBlock(false).then(() => this.#send(frame))
    // A session that answers nothing itself has no new settings to tell of.
    if (this.#areSettingsFinal && this.#line !== undefined && this.#settings !== '' && !this.#isInBatch) {
      this.#isPassing = this.#hasPassedOn = true
      this.#passage.leave()
      return this.#send(frame)
    }
    return this.#begin().then((isThere) => (isThere ? this.#send(frame) : this.#answerHere(frame)))
  }

  #answerHere(frame: Frame): MaybePromise<boolean> {
    this.#isInBatch = !endsBatch(frame.type)
    const name = this.#statementOf(frame)
    const reach = this.#reachOf(frame, name)
    const isKnown = frame.type === QUERY || this.statements.get(name) !== undefined
    if (isKnown && reach?.runsOnce !== true && this.#passage.mayRepeatThere)
      this.#try = new LocalTry(frame, this.#passage, this.#host.output)
    return this.statements.beforeAnswerHere(frame.type, name, reach)?.then(() => false) ?? false
  }

  /** After any error here. A promise: the statement has turned out to write, and the primary answers it instead. */
  repeatThere(error: unknown): Promise<void> | undefined {
    const tried = this.#try
    this.#try = undefined
    return tried?.isRepeatedAfter(error) === true ? this.#repeat(tried) : undefined
  }

  async #repeat(tried: LocalTry): Promise<void> {
    const { execute } = tried
    // A copy, or a Parse would count as the one that has failed.
    const first = { ...tried.first, bytes: Buffer.from(tried.first.bytes) }
    tried.takeBack()
    this.statements.forgetDoomed()
    if (execute !== undefined) this.statements.pinSignature(this.#statementOf(first)!)
    await this.#note(first)
    if (!(await this.#begin())) throw sqlError('57P03', 'no primary answers')
    this.#isRebinding = execute !== undefined
    this.#isInBatch = false
    await Promise.all([this.#send(first), execute && this.#send(execute)])
  }

  // ── What belongs where ─────────────────────────────────────────────────────────────────────────────────────────

  /** The prepared statement that a message is about. */
  #statementOf({ type, bytes }: Frame): string | undefined {
    if (type !== BIND && type !== PARSE && type !== DESCRIBE && type !== CLOSE) return undefined
    const body = this.#body.open(bytes, HEADER, bytes.length)
    if (type === PARSE) return body.name()
    if (type === BIND) {
      body.name()
      return body.name()
    }
    return body.byte() === STATEMENT ? body.name() : undefined
  }

  /** What DECLARE or PREPARE has made is on one node only, and a message may name it. undefined: this one names no such thing. */
  #isHeldHere({ type, bytes }: Frame): boolean | undefined {
    if (type !== EXECUTE && type !== DESCRIBE && type !== CLOSE) return undefined
    const body = this.#body.open(bytes, HEADER, bytes.length)
    const isPortal = type === EXECUTE || body.byte() !== STATEMENT
    const name = body.name()
    if (name === '') return undefined
    if (isPortal) return this.#passage.has({ cursor: name })
    return this.statements.get(name) === undefined ? this.#passage.has({ prepared: name }) : undefined
  }

  /** The others belong to a statement or portal that was sent before them. */
  #chooses({ type, bytes }: Frame): boolean {
    return type === DESCRIBE ? bytes[HEADER] === STATEMENT : type !== CLOSE && ROUTED.has(type)
  }

  /** Of a message that runs a statement. */
  #reachOf({ type }: Frame, statement: string | undefined): Reach | undefined {
    return type === QUERY ? this.#reach : type === BIND ? this.statements.get(statement)?.reach : undefined
  }

  /** Keeps what is prepared, and whether the session stays there. */
  #note(frame: Frame): MaybePromise<Reach | undefined> {
    const { type, bytes } = frame
    const name = this.#statementOf(frame)
    if (type !== QUERY && type !== PARSE) return undefined
    const body = this.#body.open(bytes, HEADER, bytes.length)
    if (type === PARSE) body.name()
    const sql = body.string()
    if (type === QUERY) this.#sql = sql
    const prepared = type === PARSE ? this.statements.keep(name!, bytes, sql) : undefined
    const noted = (found: Reach): Reach => {
      if (prepared === undefined) this.#reach = found
      else prepared.reach = found
      if (found.sets && !this.#passage.isOfPrimary && (this.#isPassing || this.#passage.passesAll))
        this.#isForGood = true
      return found
    }
    const isDecided = !this.#passage.isOfPrimary && (this.#isPassing || this.#passage.passesAll)
    const reach = this.#passage.reach(sql, isDecided)
    return reach instanceof Promise ? reach.then(noted) : noted(reach)
  }

  /** A snapshot cannot move to another node: one that its transaction keeps is taken on the primary, unless no write can follow. */
  #withWhatFollows(reach: Reach): Reach {
    const isKept = reach.takesSnapshot && this.#passage.keepsSnapshot && this.#host.typeBehind(OF_PORTAL) !== SYNC
    return isKept ? { ...reach, isForPrimary: true, isQuery: false } : reach
  }

  #asksOther(frame: Frame): MaybePromise<boolean> {
    // A batch that has begun here ends here.
    const mayLeave = !(this.#passage.isOfPrimary && this.#isInBatch)
    const leaves = (reach: Reach): boolean => mayLeave && this.#passage.leaves(reach, this.#isForGood)
    if (frame.type === FUNCTION_CALL) return leaves({ ...ANYWHERE, isForPrimary: true })
    if (frame.type === CLOSE) {
      const name = this.#statementOf(frame)
      if (name !== undefined) this.statements.close(name)
      return false
    }
    if (frame.type === BIND || frame.type === DESCRIBE) {
      // A portal is described where it was bound.
      const name = this.#statementOf(frame)
      if (name === undefined) return false
      const known = this.statements.get(name)
      // PREPARE may have made it there.
      if (known === undefined)
        return name !== '' && this.#isForGood && !this.#passage.hasPrepared(name) && leaves(ANYWHERE)
      if (this.#passage.passesAll) return this.#host.session.transactionStatus === 'I'
      const reach = this.#passage.reach(known.sql)
      const decide = (found: Reach): boolean => leaves(frame.type === BIND ? this.#withWhatFollows(found) : found)
      return reach instanceof Promise ? reach.then(decide) : decide(reach)
    }
    const reach = this.#note(frame)
    // Only the primary knows whether it still has a name.
    const name = this.#statementOf(frame)
    const isTaken = name !== '' && this.statements.get(name)?.replaces?.isThere === true
    const decide = (found: Reach | undefined): boolean => leaves(isTaken ? { ...found!, isForPrimary: true } : found!)
    return reach instanceof Promise ? reach.then(decide) : decide(reach)
  }

  // ── To the other node ──────────────────────────────────────────────────────────────────────────────────────────

  /**
   * Once, when a session of the primary has chosen replicas, or one that passes all on begins: then its first query takes no longer than
   * the others. That query waits for a call that is still under way, and repeats one that has failed.
   */
  callAhead(): Promise<unknown> | undefined {
    if (this.#hasCalled || this.#host.session.transactionStatus !== 'I') return undefined
    if (!this.#passage.passesAll) return this.#call(() => ifPrompt(this.#passage.connect()))
    this.#calling = this.#call(() => this.#passage.connect())
    const over = (): void => {
      this.#calling = undefined
    }
    return Promise.race([this.#calling.then(over, over), sleep(PROMPT_MS, undefined, { ref: false })])
  }

  /** False: nobody is there, and this node answers. `block`: the statements that begin one there. */
  async #begin(block?: string): Promise<boolean> {
    await this.#calling
    const sets = this.#passage.giveUpSettings()
    return await this.#againIfLost(async () => {
      if (!(await this.#call(() => this.#passage.connect()))) return false
      this.#hasPassedOn = true
      if (this.#passage.passesAll) this.#isInBatch = false
      if (block !== undefined) await this.#ask(block)
      if (this.#isCancelled) throw sqlError('57014', 'canceling statement due to user request')
      if (sets.length > 0) await this.#beginBatch(sets)
      this.#isPassing = true
      this.#passage.leave()
      return true
    })
  }

  /** Nothing of the client's has been sent yet, so the next primary will do, unless the session had state on the last. */
  async #againIfLost(setUp: () => Promise<boolean>): Promise<boolean> {
    for (let tries = 1; ; tries++) {
      try {
        return await setUp()
      } catch (error) {
        if (error !== this.#loss || this.#isForGood || tries === SETUPS_MAX) throw error
      }
    }
  }

  /** The block that was begun here goes on there, or has failed. */
  async #moveBlock(isBare: boolean): Promise<void> {
    try {
      // Where no primary takes its settings, it keeps its savepoints here.
      if (!isBare) await this.#againIfLost(() => this.#call(() => this.#passage.connect()))
      if (!(await this.#begin(this.#passage.giveUpBlock(isBare)))) throw sqlError('57P03', 'no primary answers')
    } catch (error) {
      this.#passage.failBlock()
      if (this.#trunk !== undefined) await this.#ask('rollback')
      throw error
    }
  }

  /** True: there is a session there, with the settings of this one. */
  async #call(connect: () => Promise<Line | undefined>): Promise<boolean> {
    this.#hasCalled = true
    // What was executed before in the same batch is complete.
    await this.#host.session.sync(this.#host.sink)
    if (this.#line === undefined) {
      const line = await connect()
      if (this.#isClosed) line?.socket.destroy()
      if (line === undefined || this.#isClosed) return false
      this.#line = line
      this.#settings = ''
      this.#token = undefined
      this.statements.forgetThere()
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
    if (settings !== this.#settings) asked.push(settings)
    if (token !== this.#token) asked.push(`set alopex.session_token = '${token}'`)
    try {
      if (asked.length > 0) await this.#ask(PREPARATION + asked.join('; '))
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

  /** What follows is for this node, once all has been answered there. False: something failed there. */
  #return(): Promise<boolean> {
    return new Promise((resolve) => {
      const isOwn = this.#isUnsynced
      this.#returning = { isOwn, resolve }
      if (!isOwn) return
      this.#owed++
      this.#batch++
      this.#isUnsynced = false
      this.#sendSync()
    })
  }

  #sendSync(): void {
    this.#trunk?.write(message(SYNC, Buffer.alloc(0)))
    this.flush()
  }

  /** A simple query of this connection's own. */
  #ask(sql: string): Promise<void> {
    this.statements.forgetUnnamedThere()
    return this.#sendQuietly([message(QUERY, Buffer.from(`${sql}\0`))], READY)
  }

  /** Their implicit transaction stays open for the client's messages. */
  #beginBatch(statements: readonly string[]): Promise<void> {
    this.statements.forgetUnnamedThere()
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
      for (const each of messages) this.#trunk!.write(each)
      this.flush()
    })
    this.#throwIfLost()
  }

  /** The end of the session there may have come together with what was waited for. */
  #throwIfLost(): void {
    if (this.#line === undefined && this.#loss !== undefined) throw this.#loss
  }

  #send(frame: Frame): MaybePromise<boolean> {
    const { type } = frame
    const name = this.#statementOf(frame)
    const reach = this.#reachOf(frame, name)
    if (reach?.leavesState === true) this.#isForGood = this.#hasStateThere = true
    if (reach !== undefined) this.#passage.forgetHere(reach)
    if (this.#chooses(frame)) this.statements.sendCloses()
    const executes = type === CLOSE ? undefined : (reach ?? this.statements.get(name)?.reach)?.executes
    // Should that fail before a Query, a Sync has to follow before anything else does.
    if (executes !== undefined && (type !== QUERY || (!this.#isUnsynced && this.#doubts.isCounted)))
      this.statements.sendExecuted(executes, type === QUERY)
    this.#commits.sent(frame, type === QUERY ? this.#sql : this.statements.get(name)?.sql)
    this.statements.beforeSending(type, name, reach)
    return this.#write(frame)
  }

  /** What cannot be read, such as a text that is not UTF-8, has to fail where its transaction is, and behind the answers that are owed. */
  #sendUnread(frame: Frame): MaybePromise<boolean> {
    const { type, bytes } = frame
    this.#commits.sent(frame, undefined)
    // Behind a SET client_encoding it may succeed there. Then it has ended the unnamed statement, as a Close would.
    if (type === PARSE || type === CLOSE)
      this.statements.beforeSending(CLOSE, bytes[HEADER] === 0 ? '' : undefined, undefined)
    return this.#write(frame)
  }

  #write({ type, bytes }: Frame): MaybePromise<boolean> {
    const trunk = this.#trunk!
    if (endsBatch(type)) {
      if (type !== SYNC && this.#isUnsynced) this.#doubts.loseCount()
      this.#isUnsynced = false
      this.#owed++
      this.#batch++
      this.#isSimple = type === QUERY
    } else if (END_COPY.has(type)) {
      if (!this.#isCopying) this.#copyEnds.push(this.#batchOfData)
      this.#isCopying = false
    } else if (!BEGIN_NOTHING.has(type)) {
      this.#isUnsynced = true
      this.#isSimple = false
    }
    trunk.write(bytes)
    return trunk.flow()?.then(() => true) ?? true
  }

  /** The connection has no more for now. */
  flush(): void {
    this.#trunk?.flush()
  }

  // ── From the other node ────────────────────────────────────────────────────────────────────────────────────────

  #received(chunk: Buffer): void {
    this.#parts.push(chunk)
    this.#partsBytes += chunk.length
    const first = this.#parts[0]!
    if (this.#partsBytes < HEADER || (first.length >= HEADER && this.#partsBytes < first.readInt32BE(1) + 1)) return
    const bytes = this.#parts.length === 1 ? first : Buffer.concat(this.#parts)
    let at = 0
    /** From there on everything is for the client. */
    let from = 0
    while (bytes.length - at >= HEADER) {
      const end = at + 1 + bytes.readInt32BE(at + 1)
      if (end > bytes.length) break
      if (bytes[at] === READY && this.#hasStateThere) {
        this.#deliver(bytes.subarray(from, at))
        from = at
        this.#host.tellHolds()
      }
      if (!this.#isForClient(bytes, at, end)) {
        this.#deliver(bytes.subarray(from, at))
        from = end
      }
      at = end
    }
    this.#deliver(from === 0 && at === bytes.length ? bytes : bytes.subarray(from, at))
    this.#parts = at === bytes.length ? [] : [bytes.subarray(at)]
    this.#partsBytes = bytes.length - at
    const { output } = this.#host
    output.flush()
    if (!this.#mayCommit) this.#stopWaiting?.()
    // A statement that was still sent there would get no answer, and seem to be in doubt.
    if (this.#hasEndedThere && this.#line !== undefined) {
      this.#trunk!.destroy()
      this.#lost(this.#line)
    }
    const slow = this.#trunk && output.flow()
    if (slow !== undefined) this.#trunk?.holdFor(slow)
  }

  #deliver(bytes: Buffer): void {
    if (bytes.length > 0) this.#host.output.to.bytes(bytes)
  }

  #isForClient(bytes: Buffer, at: number, end: number): boolean {
    const type = bytes[at]!
    if (this.#quiet !== undefined) {
      if (type === READY) this.#commits.ready(bytes[end - 1] !== IDLE, true)
      this.#hearQuietly(this.#quiet, type)
      return false
    }
    if (this.#isRebinding && (type === BIND_COMPLETE || type === ERROR)) {
      this.#isRebinding = false
      if (type === BIND_COMPLETE) return false
    }
    this.#doubts.hear(bytes, at, end)
    if (type === READY) {
      this.#committing = undefined
      this.#owed--
      this.#isCopying = false
      while (this.#copyEnds.length > 0 && this.#copyEnds[0]! < this.#batch - this.#owed) this.#copyEnds.shift()
      this.#doubts.ready(this.#batch, this.#owed)
      this.#commits.ready(bytes[end - 1] !== IDLE, this.#owed === 0 && !this.#isUnsynced)
      if (this.#owed === 0 && !this.#isUnsynced && bytes[end - 1] === IDLE) {
        this.#isPassing = false
        if (this.#stopWaiting === undefined) this.#passage.told(this.#isForGood)
      }
      const returning = this.#owed === 0 ? this.#returning : undefined
      const isWhole = !(returning?.isOwn && this.#hasFailed)
      this.#hasFailed = false
      if (returning !== undefined) {
        this.#returning = undefined
        returning.resolve(isWhole)
        return !returning.isOwn
      }
    } else if (type === PARSE_COMPLETE || type === CLOSE_COMPLETE) return this.#doubts.completed()
    else if (type === COPY_IN) this.#copyBegins()
    else if (type === PARAMETER_STATUS) {
      const [name, value] = bytes.toString('utf8', at + HEADER, end - 1).split('\0')
      if (name === 'client_encoding') this.#host.encodingChanged(value!)
      if (name === LEFTOVERS) this.#isForGood = this.#hasStateThere = true
      if (name === COMMITTING) this.#committing = value
      if (name === SIGNATURE) this.#doubts.learn(JSON.parse(value!) as Signature)
      if (name === EMPTY_SETTING) this.#declareSetting(value!)
      if (name === LEFTOVERS || name === EMPTY_SETTING || name === COMMITTING || name === SIGNATURE) return false
    }
    // Nobody has asked for it: that session ends by itself.
    else if (type === ERROR && !this.#isPassing && !this.#isForGood) {
      this.#hasEndedThere = true
      return false
    }
    if (type === ERROR) {
      if (bytes.subarray(at, end).includes(FATAL)) {
        // That session ends, not the client's.
        if (this.#passage.isOfPrimary) return false
        this.hasSaidGoodbye = this.#committing === undefined
      } else if (this.#doubts.needsSync(this.#batch - this.#owed)) this.#sendSync()
      this.#hasFailed = true
    }
    return true
  }

  /** That is no reason to send the settings again, which would reset what has been set there. */
  #declareSetting(name: string): void {
    const areSent = this.#settings === this.#passage.settings
    this.#passage.declareSetting(name)
    if (areSent) this.#settings = this.#passage.settings
  }

  #hearQuietly(quiet: Quiet, type: number): void {
    if (type === ERROR) quiet.failed = true
    if (quiet.failed && quiet.until !== READY) {
      quiet.until = READY
      this.#sendSync()
    }
    if (type !== quiet.until) return
    this.#quiet = undefined
    if (quiet.failed) quiet.reject(sqlError('0A000', 'this session’s settings could not be passed on to another node'))
    else quiet.resolve()
  }

  /** Syncs that come before the end of the data are ignored there. A client may have sent that end already, and more behind it. */
  #copyBegins(): void {
    this.#doubts.loseCount()
    const own = this.#batch - this.#owed
    let end = this.#copyEnds.shift()
    while (end !== undefined && end < own) end = this.#copyEnds.shift()
    this.#isCopying = end === undefined
    this.#owed = this.#batch - (end ?? this.#batchOfData)
    if (this.#owed === 0) this.#isUnsynced = true
  }

  /** The one whose ReadyForQuery follows what is sent for a COPY now. */
  get #batchOfData(): number {
    return this.#batch - Number(this.#isSimple)
  }

  #lost(line: Line): void {
    if (this.#line !== line) return
    this.#doubts.end()
    this.#line = this.#trunk = undefined
    this.#hasEndedThere = false
    this.#parts = []
    this.#partsBytes = 0
    this.#loss = sqlError('57P03', 'the other node has closed the connection')
    this.#quiet?.reject(this.#loss)
    this.#quiet = undefined
    this.#stopWaiting?.()
    if (this.#isPassing && this.#passage.isOfPrimary) this.#failQueries()
    else if (this.#mayCommit) this.#host.terminate(this.#unknownOutcome())
    else if (this.#isPassing || this.#isForGood)
      this.#host.terminate(
        sqlError('57P01', 'terminating connection because the connection to the primary was lost', {
          severity: 'FATAL',
          detail: 'No commit was under way; an open transaction was rolled back.',
        }),
      )
  }

  #unknownOutcome(): SqlError {
    const why =
      this.#line === undefined
        ? 'the connection to the primary was lost'
        : 'terminating connection before the primary has answered'
    return sqlError('08007', why, {
      severity: 'FATAL',
      detail:
        this.#committing === undefined
          ? 'The primary had not told of a commit, but may have begun one.'
          : askOutcome(this.#committing),
    })
  }

  /** The primary has messages that it has not answered, and can commit them without the client. */
  get #mayCommit(): boolean {
    if (!this.#isPassing || this.#passage.isOfPrimary) return false
    return !this.#isCopying && this.#commits.mayCommit(this.#owed, this.#isUnsynced)
  }

  /**
   * Before the session ends: waits, only once, until the client has the answers to what may commit. After `limitMs` the primary is asked
   * to end the statement, and its answer to that settles the outcome too.
   */
  lastAnswers(limitMs: number): Promise<void> | undefined {
    if (!this.#mayCommit || this.#line === undefined || this.#stopWaiting !== undefined) return undefined
    return new Promise((resolve) => {
      let timer = setTimeout(() => {
        this.#passage.endThere()
        timer = setTimeout(resolve, ENDING_MS)
      }, limitMs)
      this.#stopWaiting = () => {
        clearTimeout(timer)
        resolve()
      }
    })
  }

  /** A client takes any error but 08007 to mean that its statement has failed. */
  farewell(wanted: SqlError): SqlError {
    if (this.#mayCommit) return this.#unknownOutcome()
    // A statement that runs there would keep its locks until it ends, though nothing can come of it.
    if (this.#isPassing && this.#line !== undefined && !this.#passage.isOfPrimary) this.#passage.endThere()
    return wanted
  }

  /** The replica is gone. What was asked of it can be asked again: the session goes on. */
  #failQueries(): void {
    const { output, skip } = this.#host
    const returning = this.#returning
    const isUnsynced = this.#isUnsynced || returning?.isOwn === true
    if (returning?.isOwn === true) this.#owed--
    const fail = (): void => {
      if (!this.#hasFailed) errorResponse(output.to, sqlError('40001', 'the replica that answered this query is gone'))
      this.#hasFailed = false
    }
    for (; this.#owed > 0; this.#owed--) {
      fail()
      readyForQuery(output.to, 'I')
    }
    if (isUnsynced) {
      fail()
      skip()
    }
    this.#isPassing = this.#isUnsynced = false
    this.#returning = undefined
    returning?.resolve(!returning.isOwn)
    output.flush()
  }

  close(): void {
    this.#isClosed = true
    this.#doubts.end()
    const trunk = this.#trunk
    this.#line = this.#trunk = undefined
    this.#passage.cancelThere = undefined
    // In the midst of a statement its session there ends with the socket.
    if (this.#isPassing || this.#quiet !== undefined) trunk?.destroy()
    else {
      trunk?.write(message(TERMINATE, Buffer.alloc(0)))
      trunk?.end()
    }
  }
}

async function ifPrompt(calling: Promise<Line | undefined>): Promise<Line | undefined> {
  const line = await Promise.race([calling, sleep(PROMPT_MS, undefined, { ref: false })])
  if (line === undefined) void calling.then((late) => late?.socket.destroy())
  return line
}
