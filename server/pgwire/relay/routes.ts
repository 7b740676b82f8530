/** Reads a client's message for the statement that it names or runs, and says which node that belongs to. */
import type { Passage } from '../../../sql/session/nodes/passage.ts'
import { ANYWHERE, type Reach } from '../../../sql/session/nodes/reach.ts'
import type { MaybePromise } from '../../../sql/session/session.ts'
import { BIND, CLOSE, DESCRIBE, EXECUTE, FUNCTION_CALL, PARSE, QUERY, STATEMENT, SYNC } from '../frontend.ts'
import { Body } from '../reader.ts'
import type { Conversation } from './conversation.ts'
import { type Frame, HEADER, OF_PORTAL } from './frames.ts'
import type { RelayHost } from './host.ts'
import type { RelayedStatements } from './statements.ts'

export class Routes {
  readonly #passage: Passage
  readonly #host: RelayHost
  readonly #conversation: Conversation
  readonly #statements: RelayedStatements
  readonly #body = new Body()
  /** Of the last simple query. */
  reach: Reach | undefined
  sql: string | undefined

  constructor(passage: Passage, host: RelayHost, conversation: Conversation) {
    this.#passage = passage
    this.#host = host
    this.#conversation = conversation
    this.#statements = conversation.statements
  }

  decodeWith(decode: Body['decode']): void {
    this.#body.decode = decode
  }

  /** The prepared statement that a message is about. */
  statementOf({ type, bytes }: Frame): string | undefined {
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
  isHeldHere({ type, bytes }: Frame): boolean | undefined {
    if (type !== EXECUTE && type !== DESCRIBE && type !== CLOSE) return undefined
    const body = this.#body.open(bytes, HEADER, bytes.length)
    const isPortal = type === EXECUTE || body.byte() !== STATEMENT
    const name = body.name()
    if (name === '') return undefined
    if (isPortal) return this.#passage.has({ cursor: name })
    return this.#statements.get(name) === undefined ? this.#passage.has({ prepared: name }) : undefined
  }

  /** Of a message that runs a statement. */
  reachOf({ type }: Frame, statement: string | undefined): Reach | undefined {
    return type === QUERY ? this.reach : type === BIND ? this.#statements.get(statement)?.reach : undefined
  }

  /** Keeps what is prepared, and whether the session stays there. */
  note(frame: Frame): MaybePromise<Reach | undefined> {
    const { type, bytes } = frame
    const name = this.statementOf(frame)
    if (type !== QUERY && type !== PARSE) return undefined
    const body = this.#body.open(bytes, HEADER, bytes.length)
    if (type === PARSE) body.name()
    const sql = body.string()
    if (type === QUERY) this.sql = sql
    const prepared = type === PARSE ? this.#statements.keep(name!, bytes, sql) : undefined
    const noted = (found: Reach): Reach => {
      if (prepared === undefined) this.reach = found
      else prepared.reach = found
      if (found.sets && !this.#passage.isOfPrimary && (this.#conversation.isPassing || this.#passage.passesAll))
        this.#conversation.isForGood = true
      return found
    }
    const isDecided = !this.#passage.isOfPrimary && (this.#conversation.isPassing || this.#passage.passesAll)
    const reach = this.#passage.reach(sql, isDecided)
    return reach instanceof Promise ? reach.then(noted) : noted(reach)
  }

  /** A snapshot cannot move to another node: one that its transaction keeps is taken on the primary, unless no write can follow. */
  #withWhatFollows(reach: Reach): Reach {
    const isKept = reach.takesSnapshot && this.#passage.keepsSnapshot && this.#host.typeBehind(OF_PORTAL) !== SYNC
    return isKept ? { ...reach, isForPrimary: true, isQuery: false } : reach
  }

  asksOther(frame: Frame, isInBatch: boolean): MaybePromise<boolean> {
    // A batch that has begun here ends here.
    const mayLeave = !(this.#passage.isOfPrimary && isInBatch)
    const leaves = (reach: Reach): boolean => mayLeave && this.#passage.leaves(reach, this.#conversation.isForGood)
    if (frame.type === FUNCTION_CALL) return leaves({ ...ANYWHERE, isForPrimary: true })
    if (frame.type === CLOSE) {
      const name = this.statementOf(frame)
      if (name !== undefined) this.#statements.close(name)
      return false
    }
    if (frame.type === BIND || frame.type === DESCRIBE) {
      // A portal is described where it was bound.
      const name = this.statementOf(frame)
      if (name === undefined) return false
      const known = this.#statements.get(name)
      // PREPARE may have made it there.
      if (known === undefined)
        return name !== '' && this.#conversation.isForGood && !this.#passage.hasPrepared(name) && leaves(ANYWHERE)
      if (this.#passage.passesAll) return this.#host.session.transactionStatus === 'I'
      const reach = this.#passage.reach(known.sql)
      const decide = (found: Reach): boolean => leaves(frame.type === BIND ? this.#withWhatFollows(found) : found)
      return reach instanceof Promise ? reach.then(decide) : decide(reach)
    }
    const reach = this.note(frame)
    // Only the primary knows whether it still has a name.
    const name = this.statementOf(frame)
    const isTaken = name !== '' && this.#statements.get(name)?.replaces?.isThere === true
    const decide = (found: Reach | undefined): boolean => leaves(isTaken ? { ...found!, isForPrimary: true } : found!)
    return reach instanceof Promise ? reach.then(decide) : decide(reach)
  }
}
