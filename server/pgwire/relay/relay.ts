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
 *
 * This file moves the session from node to node. routes.ts says where a message belongs, conversation.ts sends it and follows the
 * answers, and session-there.ts keeps the session at the other end.
 */

import { setTimeout as sleep } from 'node:timers/promises'
import type { Line } from '../../../sql/session/nodes/cluster.ts'
import type { Passage } from '../../../sql/session/nodes/passage.ts'
import { ANYWHERE } from '../../../sql/session/nodes/reach.ts'
import type { MaybePromise } from '../../../sql/session/session.ts'
import { sqlError } from '../../../sql/types/error.ts'
import { CLOSE, DESCRIBE, PARSE, QUERY, STATEMENT, TERMINATE } from '../frontend.ts'
import { type Body, MessageError } from '../reader.ts'
import { Conversation } from './conversation.ts'
import { chooses, endsBatch, type Frame, HEADER, ROUTED } from './frames.ts'
import type { RelayHost } from './host.ts'
import { LocalTry } from './local-try.ts'
import { Routes } from './routes.ts'
import type { SessionThere } from './session-there.ts'
import type { RelayedStatements } from './statements.ts'

const BARE_BEGIN = /^\s*begin\s*;?\s*\0$/i
const SET_READ_ONLY = /^\s*set\s+transaction\s[a-z,\s]*\bread\s+only\b[a-z,\s]*;?\s*\0$/i
const DISCARD_ALL = /^\s*discard\s+all\s*;?\s*\0$/i
const SHORT_BYTES = 128
/** So long a login or a SET waits for a replica that no query has asked for yet. */
const PROMPT_MS = 100
/** How often a session is set up on the primary, if the connection is lost each time. */
const SETUPS_MAX = 3

export class Relay {
  readonly #passage: Passage
  readonly #host: RelayHost
  readonly #routes: Routes
  readonly #there: SessionThere
  readonly conversation: Conversation
  readonly statements: RelayedStatements
  /** Since the login. */
  #calling: Promise<boolean> | undefined
  #hasPassedOn = false
  /** Since the client's last message, which may still wait for its session there. */
  #isCancelled = false
  /** A transaction was begun here, and the next message decides where it runs. */
  #isUndecided = false
  /** On the primary: a batch that was begun here ends here. */
  #isInBatch = false
  /** The statement that is being answered here, while it could still go to the primary. */
  #try: LocalTry | undefined

  constructor(passage: Passage, host: RelayHost) {
    this.#passage = passage
    this.#host = host
    this.conversation = new Conversation(passage, host)
    this.statements = this.conversation.statements
    this.#there = this.conversation.there
    this.#routes = new Routes(passage, host, this.conversation)
    passage.isRepeatedAfter = (error) => this.#try?.isRepeatedAfter(error) === true
    passage.cancelThere = () => {
      this.#isCancelled = true
      this.conversation.cancel()
    }
  }

  /** It need not see the client's next queries: another thread may answer them. */
  get isAtRest(): boolean {
    if (this.#passage.isOfPrimary) return !this.#there.hasBeenCalled && this.statements.isEmpty
    return !this.conversation.isPassing && !this.conversation.isForGood && !this.statements.hasDoomed
  }

  get hasPassedOn(): boolean {
    return (this.#hasPassedOn && this.#there.isConnected) || this.conversation.isForGood
  }

  /** True: the message is on its way, and the answer will come by itself. */
  take(type: number, buffer: Buffer, start: number, end: number, decode: Body['decode']): MaybePromise<boolean> {
    if (this.conversation.isEnding || this.conversation.cutOff !== undefined) return true
    if (type === TERMINATE) return this.conversation.endBehindAnswers()
    this.#isCancelled = false
    if (this.#try !== undefined && !this.#try.goOnWith(type, buffer, start, end)) this.#try = undefined
    const answered = ROUTED.has(type) ? this.conversation.beforeStatement() : undefined
    if (answered !== undefined) {
      const bytes = Buffer.from(buffer.subarray(start - HEADER, end))
      this.flush()
      return answered.then((isConnected) => {
        // A session outlives a replica that has worked for it, but not a primary.
        const isOver = this.#there.isClosed || !(isConnected || this.#passage.isOfPrimary)
        return isOver || this.take(type, bytes, HEADER, bytes.length, decode)
      })
    }
    // A portal's Describe comes before its Execute.
    if (this.statements.hasDoomed && ROUTED.has(type) && (type !== DESCRIBE || buffer[start] === STATEMENT))
      this.statements.forgetDoomed()
    const ends = endsBatch(type)
    if (!this.#passage.isOpen && this.statements.isEmpty && !this.conversation.isPassing) {
      this.#isInBatch = !ends
      return false
    }
    if (type === QUERY) this.statements.forgetUnnamed()
    this.#routes.decodeWith(decode)
    if (this.conversation.isPassing) {
      const bytes = buffer.subarray(start - HEADER, end)
      try {
        return this.#takeWhilePassing(type, bytes)
      } catch (error) {
        if (!(error instanceof MessageError)) throw error
        return this.conversation.sendUnread({ type, bytes })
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
    if (
      short !== '' &&
      !this.conversation.isForGood &&
      !this.#isInBatch &&
      this.#host.session.transactionStatus === 'I'
    ) {
      // The session there forgets too, before its next use.
      if (DISCARD_ALL.test(short)) this.#there.forgetSettings()
      this.#isUndecided = BARE_BEGIN.test(short) && this.#passage.readsHere
      if (this.#isUndecided) return false
    }
    if (this.conversation.isForGood) {
      const bytes = buffer.subarray(start - HEADER, end)
      if (this.#routes.isHeldHere({ type, bytes }) === false && this.#passage.leaves(ANYWHERE, true))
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
    if (this.#passage.isOfPrimary && chooses(frame)) {
      const stays = this.#routes.asksOther(frame, this.#isInBatch)
      return stays instanceof Promise ? stays.then((is) => this.#goOn(frame, is)) : this.#goOn(frame, stays)
    }
    if (this.#passage.isOfPrimary && this.#routes.isHeldHere(frame) === true) return this.#goOn(frame, false)
    const noted = this.#routes.note(frame)
    if (!(noted instanceof Promise)) return this.#send(frame)
    // The last answer may have come meanwhile.
    return noted.then(() => (this.conversation.isPassing ? this.#send(frame) : this.#route(frame)))
  }

  #route(frame: Frame): MaybePromise<boolean> {
    const asked = this.#routes.asksOther(frame, this.#isInBatch)
    return asked instanceof Promise ? asked.then((is) => this.#decide(frame, is)) : this.#decide(frame, asked)
  }

  /** On the primary, in the midst of what a replica answers: the next message may be for this node. */
  #goOn(frame: Frame, isForOther: boolean): MaybePromise<boolean> {
    // The last answer may have come meanwhile.
    if (!this.conversation.isPassing) return this.#decide(frame, isForOther)
    if (isForOther) return this.#send(frame)
    return this.conversation.comeBack().then((isWhole) => {
      if (isWhole) return this.#answerHere(frame)
      if (frame.type === PARSE) this.statements.takeBack(this.#routes.statementOf(frame)!)
      this.#host.skip()
      return true
    })
  }

  #decide(frame: Frame, isForOther: boolean): MaybePromise<boolean> {
    if (isForOther) return this.#pass(frame)
    const reach =
      frame.type === QUERY ? this.#routes.reach : this.statements.get(this.#routes.statementOf(frame))?.reach
    // Without a primary, a block can still be left. A portal was seen to when it was bound.
    const isSpared = this.#host.session.transactionStatus !== 'I' && (reach?.readsNothing === true || !chooses(frame))
    const refreshed = isSpared ? undefined : this.#passage.refresh()
    if (refreshed === undefined) return this.#answerHere(frame)
    // What has arrived meanwhile may be the very function or view that it uses.
    return refreshed
      .then(() => this.#routes.asksOther(frame, this.#isInBatch))
      .then((is) => (is ? this.#pass(frame) : this.#answerHere(frame)))
  }

  #pass(frame: Frame): MaybePromise<boolean> {
    if (this.#host.session.transactionStatus === 'T') return this.#moveBlock(false).then(() => this.#send(frame))
    if (this.#there.isSetUpForGood && !this.#isInBatch) {
      this.conversation.isPassing = this.#hasPassedOn = true
      this.#passage.leave()
      return this.#send(frame)
    }
    return this.#begin().then((isThere) => (isThere ? this.#send(frame) : this.#answerHere(frame)))
  }

  #answerHere(frame: Frame): MaybePromise<boolean> {
    this.#isInBatch = !endsBatch(frame.type)
    const name = this.#routes.statementOf(frame)
    const reach = this.#routes.reachOf(frame, name)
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
    if (execute !== undefined) this.statements.pinSignature(this.#routes.statementOf(first)!)
    await this.#routes.note(first)
    if (!(await this.#begin())) throw sqlError('57P03', 'no primary answers')
    this.conversation.isRebinding = execute !== undefined
    this.#isInBatch = false
    await Promise.all([this.#send(first), execute && this.#send(execute)])
  }

  // ── To the other node ──────────────────────────────────────────────────────────────────────────────────────────

  /**
   * Once, when a session of the primary has chosen replicas, or one that passes all on begins: then its first query takes no longer than
   * the others. That query waits for a call that is still under way, and repeats one that has failed.
   */
  callAhead(): Promise<unknown> | undefined {
    if (this.#there.hasBeenCalled || this.#host.session.transactionStatus !== 'I') return undefined
    if (!this.#passage.passesAll) return this.#there.call(() => ifPrompt(this.#passage.connect()))
    this.#calling = this.#there.call()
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
      if (!(await this.#there.call())) return false
      this.#hasPassedOn = true
      if (this.#passage.passesAll) this.#isInBatch = false
      if (block !== undefined) await this.#there.ask(block)
      if (this.#isCancelled) throw sqlError('57014', 'canceling statement due to user request')
      if (sets.length > 0) await this.#there.beginBatch(sets)
      this.conversation.isPassing = true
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
        if (error !== this.#there.loss || this.conversation.isForGood || tries === SETUPS_MAX) throw error
      }
    }
  }

  /** The block that was begun here goes on there, or has failed. */
  async #moveBlock(isBare: boolean): Promise<void> {
    try {
      // Where no primary takes its settings, it keeps its savepoints here.
      if (!isBare) await this.#againIfLost(() => this.#there.call())
      if (!(await this.#begin(this.#passage.giveUpBlock(isBare)))) throw sqlError('57P03', 'no primary answers')
    } catch (error) {
      this.#passage.failBlock()
      if (this.#there.isConnected) await this.#there.ask('rollback')
      throw error
    }
  }

  #send(frame: Frame): MaybePromise<boolean> {
    const name = this.#routes.statementOf(frame)
    return this.conversation.send(frame, name, this.#routes.reachOf(frame, name), this.#routes.sql)
  }

  /** The connection has no more for now. */
  flush(): void {
    this.#there.flush()
  }

  close(): void {
    this.#passage.cancelThere = undefined
    this.conversation.close()
  }
}

async function ifPrompt(calling: Promise<Line | undefined>): Promise<Line | undefined> {
  const line = await Promise.race([calling, sleep(PROMPT_MS, undefined, { ref: false })])
  if (line === undefined) void calling.then((late) => late?.socket.destroy())
  return line
}
