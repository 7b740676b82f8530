/**
 * What a relay has passed on, until it is answered. The other node's messages go to the client as they came, but for those meant
 * for the relay. If the answers stay out, the client is told what is known: its statement has failed, or may have committed.
 */
import { EMPTY_SETTING, LEFTOVERS } from '../../../sql/session/nodes/leftovers.ts'
import type { Passage } from '../../../sql/session/nodes/passage.ts'
import type { Reach } from '../../../sql/session/nodes/reach.ts'
import { SIGNATURE } from '../../../sql/session/nodes/signature.ts'
import type { MaybePromise, Signature } from '../../../sql/session/session.ts'
import { askOutcome, COMMITTING } from '../../../sql/session/sqlstate-of.ts'
import { type SqlError, sqlError } from '../../../sql/types/error.ts'
import { BIND, CLOSE, PARSE, QUERY, SYNC, TERMINATE } from '../frontend.ts'
import { errorResponse, readyForQuery } from '../messages.ts'
import { Batches } from './batches.ts'
import { CommitWatch } from './commit-watch.ts'
import { Doubts } from './doubts.ts'
import {
  BIND_COMPLETE,
  CLOSE_COMPLETE,
  COPY_IN,
  chooses,
  ERROR,
  endsBatch,
  type Frame,
  HEADER,
  IDLE,
  message,
  OF_PORTAL,
  PARAMETER_STATUS,
  PARSE_COMPLETE,
  READY,
} from './frames.ts'
import type { RelayHost } from './host.ts'
import { News } from './news.ts'
import { SessionThere } from './session-there.ts'
import { RelayedStatements } from './statements.ts'

/** A field of errors, whatever the language. */
const FATAL = '\0VFATAL\0'
/** How long the primary may take to say that it has ended a session. */
const ENDING_MS = 500

export class Conversation {
  readonly #passage: Passage
  readonly #host: RelayHost
  readonly #batches = new Batches()
  readonly #doubts = new Doubts()
  readonly #commits = new CommitWatch()
  readonly #news = new News()
  readonly statements: RelayedStatements
  readonly there: SessionThere
  /** From the first message that is passed on, until all are answered and no transaction is open there. */
  isPassing = false
  /** Everything goes there: something of the session is there that is not here. */
  isForGood = false
  /** And would be missed: SET LOCAL, for one, leaves only the name of a setting. */
  hasStateThere = false
  /** A request is on its way there, and must not meet the next statement. */
  #cancelling: Promise<boolean> | undefined
  /** The commit that the primary has begun and not answered. */
  #committing: string | undefined
  /** An error was the last answer. */
  #hasFailed = false
  /** The client has had the other node's FATAL error, and no commit is in doubt: there is nothing to add. */
  hasSaidGoodbye = false
  /** The client's Terminate has been passed on: its connection ends with the session there. */
  isEnding = false
  /**
   * The session there is lost with what it held, and the client's connection ends with this error. A message that was waiting
   * meanwhile must not run: another session would lack the role and the settings.
   */
  cutOff: SqlError | undefined
  /** Waits for the last answer. `isOwn`: it is to a Sync that the client has not sent. */
  #returning: { readonly isOwn: boolean; readonly resolve: (isWhole: boolean) => void } | undefined
  /** A Bind was sent there whose answer the client has had from here. */
  isRebinding = false
  /** Set once the session is ending: stops the wait for the primary's last answers. */
  #stopWaiting: (() => void) | undefined

  constructor(passage: Passage, host: RelayHost) {
    this.#passage = passage
    this.#host = host
    this.statements = new RelayedStatements(host.session, passage, {
      doubts: this.#doubts,
      batch: () => this.#batches.sent,
      maySkip: () => this.#batches.isUnsynced,
      isBindNext: () => host.typeBehind(OF_PORTAL) === BIND,
      encode: (text) => Buffer.from(host.output.encode?.(text) ?? text),
      write: (bytes) => this.there.write(bytes),
    })
    this.there = new SessionThere(passage, host, this.statements, {
      read: (bytes) => this.#read(bytes),
      lost: () => this.#lost(),
      hasState: () => this.hasStateThere,
      cutOff: () => this.cutOff,
    })
  }

  // ── To the other node ──────────────────────────────────────────────────────────────────────────────────────────

  /** A promise while the client's next statement has to wait; false: the other node is gone. */
  beforeStatement(): Promise<boolean> | undefined {
    return this.#doubts.before(this.#batches.sent) ?? this.#cancelling
  }

  /** `name`, `reach`: of the statement that it is about. `sql`: the text of a Query. */
  send(
    frame: Frame,
    name: string | undefined,
    reach: Reach | undefined,
    sql: string | undefined,
  ): MaybePromise<boolean> {
    if (this.cutOff !== undefined) return true
    const { type } = frame
    if (reach?.leavesState === true) this.isForGood = this.hasStateThere = true
    if (reach !== undefined) this.#passage.forgetHere(reach)
    if (chooses(frame)) this.statements.sendCloses()
    const executes = type === CLOSE ? undefined : (reach ?? this.statements.get(name)?.reach)?.executes
    // Should that fail before a Query, a Sync has to follow before anything else does.
    if (executes !== undefined && (type !== QUERY || (!this.#batches.isUnsynced && this.#doubts.isCounted)))
      this.statements.sendExecuted(executes, type === QUERY)
    this.#commits.sent(frame, type === QUERY ? sql : this.statements.get(name)?.sql)
    this.statements.beforeSending(type, name, reach)
    return this.#write(frame)
  }

  /** What cannot be read, such as a text that is not UTF-8, has to fail where its transaction is, and behind the answers that are owed. */
  sendUnread(frame: Frame): MaybePromise<boolean> {
    const { type, bytes } = frame
    this.#commits.sent(frame, undefined)
    // Behind a SET client_encoding it may succeed there. Then it has ended the unnamed statement, as a Close would.
    if (type === PARSE || type === CLOSE)
      this.statements.beforeSending(CLOSE, bytes[HEADER] === 0 ? '' : undefined, undefined)
    return this.#write(frame)
  }

  #write({ type, bytes }: Frame): MaybePromise<boolean> {
    if (endsBatch(type) && type !== SYNC && this.#batches.isUnsynced) this.#doubts.loseCount()
    this.#batches.add(type)
    this.there.write(bytes)
    return this.there.flow()?.then(() => true) ?? true
  }

  /** What follows is for this node, once all has been answered there. False: something failed there. */
  comeBack(): Promise<boolean> {
    return new Promise((resolve) => {
      const isOwn = this.#batches.isUnsynced
      this.#returning = { isOwn, resolve }
      if (!isOwn) return
      this.#batches.add(SYNC)
      this.there.sendSync()
    })
  }

  /** At a Terminate. What the client has sent before it still runs, and is answered. False: there is no such thing. */
  endBehindAnswers(): boolean {
    if (!this.isPassing || this.#batches.owed === 0 || !this.there.isConnected) return false
    this.isEnding = true
    this.there.write(message(TERMINATE, Buffer.alloc(0)))
    return true
  }

  cancel(): void {
    this.#host.output.letGo()
    if (!this.isPassing || !this.there.isConnected) return
    const cancelling = Promise.all([this.#cancelling, this.there.cancel()]).then(() => {
      if (this.#cancelling === cancelling) this.#cancelling = undefined
      return true
    })
    this.#cancelling = cancelling
  }

  // ── From the other node ────────────────────────────────────────────────────────────────────────────────────────

  #read(bytes: Buffer): number {
    let at = 0
    /** From there on everything is for the client. */
    let from = 0
    while (bytes.length - at >= HEADER) {
      const end = at + 1 + bytes.readInt32BE(at + 1)
      if (end > bytes.length) break
      if (bytes[at] === READY && this.hasStateThere) {
        this.#deliver(bytes.subarray(from, at))
        from = at
        this.#host.tellHolds()
      }
      if (this.#isForClient(bytes, at, end)) this.#news.hear(bytes, at, end, this.isForGood)
      else {
        this.#deliver(bytes.subarray(from, at))
        from = end
      }
      at = end
    }
    this.#deliver(from === 0 && at === bytes.length ? bytes : bytes.subarray(from, at))
    const shown = this.#news.take() ? this.#passage.untilShownToAll() : undefined
    if (shown !== undefined) this.#host.output.holdBack(shown)
    this.#host.output.flush()
    if (!this.#mayCommit) this.#stopWaiting?.()
    return at
  }

  #deliver(bytes: Buffer): void {
    if (bytes.length > 0) this.#host.output.to.bytes(bytes)
  }

  #isForClient(bytes: Buffer, at: number, end: number): boolean {
    const type = bytes[at]!
    if (type === READY && this.there.hearNudge()) return false
    if (this.there.hearQuietly(type)) {
      if (type === READY) this.#commits.ready(bytes[end - 1] !== IDLE, true)
      return false
    }
    if (this.isRebinding && (type === BIND_COMPLETE || type === ERROR)) {
      this.isRebinding = false
      if (type === BIND_COMPLETE) return false
    }
    this.#doubts.hear(bytes, at, end)
    if (type === READY) return this.#ready(bytes[end - 1] !== IDLE)
    if (type === PARSE_COMPLETE || type === CLOSE_COMPLETE) return this.#doubts.completed()
    if (type === PARAMETER_STATUS) return this.#parameter(bytes.toString('utf8', at + HEADER, end - 1))
    if (type === ERROR) return this.#error(bytes.subarray(at, end).includes(FATAL))
    if (type === COPY_IN) {
      this.#doubts.loseCount()
      this.#batches.copyBegins()
    }
    return true
  }

  /** This and the next two say whether the message is for the client. */
  #ready(isInBlock: boolean): boolean {
    this.#committing = undefined
    this.#batches.ready()
    this.#doubts.ready(this.#batches.sent, this.#batches.owed)
    this.#commits.ready(isInBlock, this.#batches.areAllAnswered)
    if (this.#batches.areAllAnswered && !isInBlock) {
      this.isPassing = false
      if (this.#stopWaiting === undefined) this.#passage.told(this.isForGood)
      if (!this.isForGood && this.#passage.readsHere) this.there.keepAwake(this.#passage.idleMs)
    }
    const returning = this.#batches.owed === 0 ? this.#returning : undefined
    const isWhole = !(returning?.isOwn && this.#hasFailed)
    this.#hasFailed = false
    if (returning === undefined) return true
    this.#returning = undefined
    returning.resolve(isWhole)
    return !returning.isOwn
  }

  #parameter(text: string): boolean {
    const [name, value] = text.split('\0')
    if (name === 'client_encoding') this.#host.encodingChanged(value!)
    if (name === LEFTOVERS) this.isForGood = this.hasStateThere = true
    if (name === COMMITTING) {
      this.#committing = value
      this.#news.isCommitting = true
    }
    if (name === SIGNATURE) this.#doubts.learn(JSON.parse(value!) as Signature)
    if (name === EMPTY_SETTING) this.there.declareSetting(value!)
    return name !== LEFTOVERS && name !== EMPTY_SETTING && name !== COMMITTING && name !== SIGNATURE
  }

  #error(isFatal: boolean): boolean {
    // Nobody has asked for it: that session ends by itself.
    if (!this.isPassing && !this.isForGood) {
      this.there.heardLastWord()
      return false
    }
    if (isFatal) {
      // That session ends, not the client's.
      if (this.#passage.isOfPrimary) return false
      this.hasSaidGoodbye = this.#committing === undefined
    } else if (this.#doubts.needsSync(this.#batches.answered)) this.there.sendSync()
    this.#hasFailed = true
    return true
  }

  // ── Without an answer ──────────────────────────────────────────────────────────────────────────────────────────

  #lost(): void {
    this.#doubts.end()
    this.#stopWaiting?.()
    if (this.isPassing && this.#passage.isOfPrimary) this.#failQueries()
    if (this.isEnding && this.#batches.owed === 0) this.hasSaidGoodbye = true
    if (!this.isPassing && !this.isForGood && !this.isEnding) return
    this.cutOff = this.#mayCommit
      ? this.#unknownOutcome()
      : sqlError('57P01', 'terminating connection because the connection to the primary was lost', {
          severity: 'FATAL',
          detail: 'No commit was under way; an open transaction was rolled back.',
        })
    this.#host.terminate(this.cutOff)
  }

  #unknownOutcome(): SqlError {
    const why = this.there.isConnected
      ? 'terminating connection before the primary has answered'
      : 'the connection to the primary was lost'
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
    if (!this.isPassing || this.#passage.isOfPrimary) return false
    return !this.#batches.isCopying && this.#commits.mayCommit(this.#batches.owed, this.#batches.isUnsynced)
  }

  /**
   * Before the session ends: waits, only once, until the client has the answers to what may commit. After `limitMs` the primary is asked
   * to end the statement, and its answer to that settles the outcome too.
   */
  lastAnswers(limitMs: number): Promise<void> | undefined {
    if (!this.#mayCommit || !this.there.isConnected || this.#stopWaiting !== undefined) return undefined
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
    if (this.isPassing && this.there.isConnected && !this.#passage.isOfPrimary) this.#passage.endThere()
    return wanted
  }

  /** The replica is gone. What was asked of it can be asked again: the session goes on. */
  #failQueries(): void {
    const { output, skip } = this.#host
    const returning = this.#returning
    const isUnsynced = this.#batches.isUnsynced || returning?.isOwn === true
    const fail = (): void => {
      if (!this.#hasFailed) errorResponse(output.to, sqlError('40001', 'the replica that answered this query is gone'))
      this.#hasFailed = false
    }
    for (let owed = this.#batches.owed - Number(returning?.isOwn === true); owed > 0; owed--) {
      fail()
      readyForQuery(output.to, 'I')
    }
    if (isUnsynced) {
      fail()
      skip()
    }
    this.#batches.giveUp()
    this.isPassing = false
    this.#returning = undefined
    returning?.resolve(!returning.isOwn)
    output.flush()
  }

  close(): void {
    this.#doubts.end()
    this.there.close(this.isPassing)
  }
}
