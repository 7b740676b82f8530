/**
 * One client's conversation after start-up: frontend messages in, session calls, backend messages out (PostgreSQL manual,
 * 55.2 "Message Flow").
 *
 *     bytes → reader ─┬─ pump: one message after the other while the session answers at once
 *                     └─ a session call that waits stops the pump; what comes meanwhile queues up to a bound
 *     session → sink → output: flushed once, when the pump stops or has to wait
 *
 * After an error in the extended protocol everything up to Sync is skipped. Whatever is thrown ends at `#failed`: SqlError
 * is the client's, anything else is a bug that is logged and reported as XX000.
 */

import type { Socket } from 'node:net'
import type { LentSocket } from '../../sql/executor/exchange/loans.ts'
import type { Passage } from '../../sql/session/nodes/passage.ts'
import { SIGNATURE } from '../../sql/session/nodes/signature.ts'
import {
  AT_REST,
  type Away,
  type Format,
  HOLDS,
  type Lendable,
  type MaybePromise,
  type Session,
  wrongCount,
} from '../../sql/session/session.ts'
import { SqlError, sqlError } from '../../sql/types/error.ts'
import { type Oid, oid } from '../../storage/keys/brand.ts'
import type { Log } from '../monitoring/log.ts'
import { clientCoreOf, type Pumped, type Pumping, pumpSocket } from '../socket-pump.ts'
import { Absence } from './absence.ts'
import { clientEncoding } from './client-encoding.ts'
import { CopySource } from './copy-source.ts'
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
  NO_FORMATS,
  PARSE,
  PORTAL,
  QUERY,
  readFormat,
  readFormats,
  readOids,
  STATEMENT,
  SYNC,
  TERMINATE,
} from './frontend.ts'
import { callFunction } from './function-call.ts'
import * as messages from './messages.ts'
import { readInto } from './read-buffer.ts'
import { Body, type FrameReader, MessageError } from './reader.ts'
import { OF_PORTAL } from './relay/frames.ts'
import { Relay } from './relay/relay.ts'
import { type CopyHost, IdleSink, WireSink } from './sink.ts'
import { Strand } from './strand.ts'
import type { Output } from './writer.ts'

/** Bytes that may wait unread while a statement runs; then the socket is paused. */
const BACKLOG_BYTES_MAX = 256 * 1024
/** Messages answered in one turn before other connections have theirs. */
const MESSAGES_PER_TURN = 1000
/** How long a client may take to read the last message before its socket is destroyed. */
const FAREWELL_MS = 2000
/** How long a session that is terminated waits for the primary's answer to what it has passed on, or for its client to read. */
const LAST_ANSWERS_MS = 2000

/** Errors of these messages skip to Sync; those of the others are followed by ReadyForQuery. */
const EXTENDED = new Set([BIND, CLOSE, DESCRIBE, EXECUTE, FLUSH, PARSE])
/** Part of the work for these is done outside of the session, and may fail there. */
const BESIDE_SESSION = new Set([DESCRIBE, FUNCTION_CALL])

const SYNC_MESSAGE = Buffer.from([SYNC, 0, 0, 0, 4])

export interface Wire {
  readonly socket: Socket
  readonly reader: FrameReader
  readonly output: Output
}

export class Connection implements CopyHost, Lendable, Pumped {
  readonly #socket: Socket
  readonly #reader: FrameReader
  readonly #output: Output
  readonly #log: Log
  readonly #onClose: () => void
  readonly #body = new Body()
  readonly sink: WireSink
  readonly idleSink: IdleSink
  #session: Session | undefined
  #pumped: Pumping | undefined

  /** A session call has not finished, or the rest waits for the next turn. */
  #busy = false
  /** Skipping to Sync after an error. */
  #skipping = false
  #paused = false
  /** The client sends no more. */
  #ended = false
  /** 'closing' after the message that is being answered; 'closed' when nothing more goes in or out. */
  #state: 'open' | 'closing' | 'closed' = 'open'
  #farewell: SqlError | undefined
  #ending: { readonly error: SqlError; readonly lastAnswersMs: number; readonly awaitsBlock: boolean } | undefined
  #stopWaitingForClient: (() => void) | undefined
  #message = 0
  #copy: CopySource | undefined
  #relay: Relay | undefined
  #lastAnswersMs = LAST_ANSWERS_MS
  /** In a cluster: so many bytes had come when this node was last known to have the newest state. */
  #confirmedBytes = 0
  /** Transactions until it is offered to other threads (0: never); and while one has its socket, what stands in for that. */
  #untilOffer = 0
  #absence: Absence | undefined
  /** What the client has been told that its session holds; undefined: it is not told. */
  #holds: string | undefined
  /** Another node wants the signature of the next Parse: the digest that its rows must have, or '' for any. */
  #wantedDigest: string | undefined

  constructor(wire: Wire, log: Log, onClose: () => void, tellsHolds = false) {
    this.#holds = tellsHolds ? '' : undefined
    this.#socket = wire.socket
    this.#reader = wire.reader
    this.#output = wire.output
    this.#log = log
    this.#onClose = onClose
    this.sink = new WireSink(wire.output, this)
    this.idleSink = new IdleSink(this.sink, wire.output, (error) => this.giveUp(error))
  }

  get session(): Session | undefined {
    return this.#session
  }

  /** As `Session.renew`. Of what was left behind on another node nothing is known here. */
  renew(): boolean {
    return this.#state === 'open' && !this.#busy && !this.hasPassedOn && this.#session!.renew()
  }

  /** Takes the socket over from start-up, with whatever has come already; `ended`: nothing more will; `pumped`: if it can be. */
  start(session: Session, ended: boolean, pumped: boolean): void {
    this.#session = session
    this.#ended = ended
    this.sink.attach(session)
    this.#reader.framing = 'query'
    // What the stream holds because it was paused would never be told to `readInto`.
    const { tls } = this.#output
    for (let chunk: Buffer | null = this.#socket.read(); chunk !== null; chunk = this.#socket.read())
      this.#reader.push(tls?.decrypt(chunk, 0, chunk.length) ?? chunk)
    if (tls !== undefined && tls.state !== 'open') this.#ended = true
    const received = (chunk: Buffer): void => this.received(chunk, 0, chunk.length)
    const kept = readInto(this.#socket, received)
    if (!kept) this.#socket.on('data', received)
    this.#socket.on('end', () => this.#inputEnded())
    this.#socket.on('close', () => this.#socketClosed())
    this.#socket.pause()
    if (this.#socket instanceof Strand) this.#pumped = this.#output.pumped = this.#socket.pump(this)
    else if (kept && pumped && !ended) this.#pumped = this.#output.pumped = pumpSocket(this.#socket, this)
    if (this.#pumped === undefined) this.#socket.resume()
    else this.#untilOffer = 1
    const calling = this.#readyToGoOn()
    if (calling === undefined) this.#pump()
    else {
      this.#busy = true
      this.#wait(calling)
    }
  }

  // -- bytes in ------------------------------------------------------------------------------------------------

  received(chunk: Buffer, start: number, end: number): void {
    const { tls } = this.#output
    if (tls === undefined) {
      this.#take(chunk, start, end)
      return
    }
    const plain = tls.decrypt(chunk, start, end)
    if (plain.length > 0) this.#take(plain, 0, plain.length)
    if (tls.state === 'open' || this.#state === 'closed') return
    if (tls.state === 'ended') this.#inputEnded()
    else {
      this.#output.flushTls()
      this.#unpump()
      this.#socket.destroy()
    }
  }

  #take(chunk: Buffer, start: number, end: number): void {
    if (this.#state === 'closed') return
    this.#reader.push(chunk, start, end)
    if (!this.#busy) {
      this.#pump()
      if (this.#reader.backlog > 0) this.#reader.own()
      return
    }
    this.#reader.own()
    const copy = this.#copy
    copy?.wake()
    // A COPY that waits for the rest of a long message has to be let have it.
    if (this.#reader.backlog <= BACKLOG_BYTES_MAX || this.#paused || copy?.hungry === true) return
    this.#paused = true
    const reading = this.#pumped ?? this.#socket
    reading.pause()
  }

  #unpause(): void {
    if (!this.#paused) return
    this.#paused = false
    const reading = this.#pumped ?? this.#socket
    reading.resume()
  }

  inputOver(): void {
    this.#unpump()
    this.#socket.resume()
  }

  /** From here on the socket is Node's again, and still paused. */
  #unpump(): void {
    this.#pumped?.detach()
    this.#pumped = this.#output.pumped = undefined
  }

  #inputEnded(): void {
    this.#ended = true
    this.#copy?.lose()
    if (!this.#busy) this.#pump()
  }

  /** Answers messages until there are none, the session has to wait, or other connections should have their turn. */
  #pump(): void {
    if (this.#busy) return
    this.#busy = true
    let budget = MESSAGES_PER_TURN
    while (this.#state === 'open') {
      const { confirm, passage } = this.#session!
      let waiting: Promise<void> | undefined = this.#reader.backlog > 0 ? passage?.untilReadable() : undefined
      if (confirm !== undefined && this.#reader.backlog > 0 && this.#confirmedBytes <= 0) {
        waiting = confirm()
        this.#confirmedBytes = this.#reader.backlog
      }
      if (waiting !== undefined) {
        this.#wait(waiting)
        return
      }
      try {
        const { backlog } = this.#reader
        if (!this.#reader.next()) break
        if (this.#confirmedBytes > 0) this.#confirmedBytes -= backlog - this.#reader.backlog
        waiting = this.#dispatch() ?? undefined
      } catch (error) {
        waiting = this.#failed(error)
      }
      if (waiting === undefined) waiting = this.#output.crowded() ? this.#untilRead() : undefined
      if (waiting !== undefined) {
        this.#wait(waiting)
        return
      }
      if (--budget === 0) {
        this.#wait(nextTurn())
        return
      }
    }
    this.#busy = false
    this.#relay?.flush()
    if (this.#state === 'closed') this.#release()
    else if (this.#state === 'closing' || (this.#ended && this.#relay?.conversation.isEnding !== true)) this.#close()
    else {
      this.#absence?.answer(!this.#skipping && this.#reader.backlog === 0 && this.#isAnswered)
      this.#output.flushDue()
      this.#unpause()
      if (this.#ending !== undefined) this.#endIfDue(this.#isAnswered)
    }
  }

  /** Between messages no statement runs that could be interrupted, so `terminate` has to end this wait itself. */
  #untilRead(): Promise<void> | undefined {
    const read = this.#output.flow()
    if (read === undefined) return undefined
    return new Promise((resolve, reject) => {
      this.#stopWaitingForClient = resolve
      read.then(resolve, reject)
    })
  }

  /** Goes on when `waiting` has settled; `#busy` stays true until then. */
  #wait(waiting: Promise<void>): void {
    this.#output.flushDue()
    this.#relay?.flush()
    waiting.then(this.#goOn, this.#goWrong)
  }

  readonly #goOn = (): void => {
    this.#busy = false
    if (this.#state === 'closed') this.#release()
    else this.#pump()
  }

  readonly #goWrong = (error: unknown): void => {
    if (this.#state === 'closed') {
      this.#busy = false
      this.#release()
      return
    }
    const waiting = this.#failed(error)
    if (waiting !== undefined) waiting.then(this.#goOn, this.#goWrong)
    else this.#goOn()
  }

  // -- messages ------------------------------------------------------------------------------------------------

  #dispatch(): MaybePromise<void> {
    const type = (this.#message = this.#reader.type)
    if (this.#skipping && type !== SYNC && type !== TERMINATE) return undefined
    const { buffer, start, end } = this.#reader
    // A session gets its passage later where the server gets its first replica.
    const { passage } = this.#session!
    const taken = passage && (this.#relay ??= this.#newRelay(passage)).take(type, buffer, start, end, this.#body.decode)
    if (taken === true) return undefined
    if (!(taken instanceof Promise)) return this.#answer(type, this.#body.open(buffer, start, end))
    // What others have parts of is theirs again by then.
    const copy = Buffer.from(buffer.subarray(start, end))
    return taken.then((isTaken) => (isTaken ? undefined : this.#answer(type, this.#body.open(copy, 0, copy.length))))
  }

  /** Another node has run something of this session. */
  get hasPassedOn(): boolean {
    return this.#relay?.hasPassedOn === true
  }

  #newRelay(passage: Passage): Relay {
    return new Relay(passage, {
      session: this.#session!,
      sink: this.sink,
      output: this.#output,
      encodingChanged: (name) => this.encodingChanged(name),
      skip: () => {
        this.#skipping = true
      },
      terminate: (error) => this.terminate(error),
      tellHolds: () => this.#tellHolds(),
      typeBehind: (passed) => this.#reader.typeBehind(passed),
    })
  }

  #answer(type: number, body: Body): MaybePromise<void> {
    switch (type) {
      case BIND:
        return this.#bind(body)
      case EXECUTE:
        return this.#execute(body)
      case SYNC:
        return this.#sync(body)
      case DESCRIBE:
        return this.#describe(body)
      case PARSE:
        return this.#parse(body)
      case QUERY:
        return this.#query(body)
      case CLOSE:
        return this.#closeNamed(body)
      case FLUSH:
        body.finish()
        return this.#output.due()
      case TERMINATE:
        this.#state = 'closing'
        return undefined
      // The rest of a COPY whose statement has failed: the manual has it ignored.
      case COPY_DATA:
      case COPY_DONE:
      case COPY_FAIL:
        return undefined
      case FUNCTION_CALL:
        return this.#callFunction(body)
      default:
        throw sqlError('08P01', `invalid frontend message type ${type}`, { severity: 'FATAL' })
    }
  }

  #query(body: Body): MaybePromise<void> {
    const sql = body.string()
    body.finish()
    this.sink.begin(false, '')
    const waiting = this.#session!.query(sql, this.sink)
    return waiting === undefined ? this.#readyToGoOn() : waiting.then(() => this.#readyToGoOn())
  }

  async #callFunction(body: Body): Promise<void> {
    const fn = oid(body.int32() >>> 0)
    const formats = readFormats(body)
    const values = Array.from({ length: body.uint16() }, () => {
      const length = body.int32()
      // The reader's buffer is used again while the call waits.
      return length === -1 ? null : Buffer.from(body.bytes(length))
    })
    const resultFormat = readFormat(body)
    body.finish()
    decodeTexts(values, formats, body)
    this.sink.begin(true, '')
    const call = { function: fn, formats, values, resultFormat, encode: this.#output.encode }
    const answer = await callFunction(this.#session!, this.sink, call)
    messages.functionCallResponse(this.#output.to, answer)
    this.#ready()
  }

  #parse(body: Body): MaybePromise<void> {
    const wanted = this.#wantedDigest
    this.#wantedDigest = undefined
    const name = body.name()
    const sql = body.string()
    const types = readOids(body)
    body.finish()
    const waiting = this.#session!.parse(name, sql, types, wanted === '' ? undefined : wanted)
    if (waiting !== undefined) return waiting.then(() => this.#parseComplete(name, wanted === ''))
    this.#parseComplete(name, wanted === '')
  }

  #parseComplete(name: string, tellsSignature: boolean): void {
    const signature = tellsSignature ? this.#session!.signatureOf?.(name) : undefined
    if (signature !== undefined) messages.parameterStatus(this.#output.to, SIGNATURE, JSON.stringify(signature))
    messages.parseComplete(this.#output.to)
  }

  #bind(body: Body): MaybePromise<void> {
    const portal = body.name()
    const statement = body.name()
    const formats = readFormats(body)
    const count = body.uint16()
    if (formats.length > 1 && formats.length !== count) {
      throw new MessageError('08P01', `bind message has ${formats.length} parameter formats but ${count} parameters`)
    }
    const values = new Array<Buffer | null>(count)
    let resultFormats: readonly Format[]
    try {
      for (let i = 0; i < count; i++) {
        const length = body.int32()
        values[i] = length === -1 ? null : body.bytes(length)
      }
      resultFormats = readFormats(body)
      body.finish()
    } catch (error) {
      // Drivers that are given more than 65,535 values send all of them, behind what 16 bits keep of their number.
      const wanted = this.#session!.parameterCount(statement) ?? count
      throw wanted === count ? error : new MessageError('08P01', wrongCount(statement, count, wanted))
    }
    decodeTexts(values, formats, body)
    const waiting = this.#session!.bind(portal, statement, formats, values, resultFormats)
    if (waiting !== undefined) return waiting.then(() => messages.bindComplete(this.#output.to))
    messages.bindComplete(this.#output.to)
  }

  #execute(body: Body): MaybePromise<void> {
    const portal = body.name()
    const maxRows = body.int32()
    body.finish()
    this.sink.begin(true, portal)
    return this.#session!.execute(portal, Math.max(maxRows, 0), this.sink, this.#reader.nextType !== SYNC)
  }

  #describe(body: Body): MaybePromise<void> {
    const kind = body.byte()
    const name = body.name()
    body.finish()
    if (kind === PORTAL) {
      const described = this.#session!.describePortal(name)
      if (described instanceof Promise)
        return described.then((portal) => this.#describedFields(portal.fields, portal.formats))
      return this.#describedFields(described.fields, described.formats)
    }
    if (kind === STATEMENT) {
      const described = this.#session!.describeStatement(name)
      if (described instanceof Promise) return described.then((statement) => this.#describedStatement(statement))
      return this.#describedStatement(described)
    }
    throw new MessageError('08P01', `invalid DESCRIBE message subtype ${kind}`)
  }

  #describedStatement(statement: Awaited<ReturnType<Session['describeStatement']>>): void {
    messages.parameterDescription(this.#output.to, statement.parameters)
    this.#describedFields(statement.fields, NO_FORMATS)
  }

  #describedFields(fields: Awaited<ReturnType<Session['describePortal']>>['fields'], formats: readonly Format[]): void {
    if (fields === undefined) messages.noData(this.#output.to)
    else this.#output.to.bytes(this.sink.description(this.sink.shape(fields, formats)))
  }

  #closeNamed(body: Body): void {
    const kind = body.byte()
    const name = body.name()
    body.finish()
    if (kind === STATEMENT) this.#session!.closeStatement(name)
    else if (kind === PORTAL && name.startsWith(SIGNATURE)) this.#wantedDigest = name.slice(SIGNATURE.length)
    else if (kind === PORTAL) this.#session!.closePortal(name)
    else throw new MessageError('08P01', `invalid CLOSE message subtype ${kind}`)
    messages.closeComplete(this.#output.to)
  }

  #sync(body: Body): MaybePromise<void> {
    this.#skipping = false
    body.finish()
    const waiting = this.#session!.sync(this.sink)
    return waiting === undefined ? this.#readyToGoOn() : waiting.then(() => this.#readyToGoOn())
  }

  /** After what may have set alopex.read_from. */
  #readyToGoOn(): Promise<void> | undefined {
    const { passage } = this.#session!
    const hasChosen = passage !== undefined && (passage.passesAll || (passage.isOfPrimary && passage.isOpen))
    const calling = hasChosen ? (this.#relay ??= this.#newRelay(passage)).callAhead() : undefined
    if (calling !== undefined) return calling.then(() => this.#ready())
    this.#ready()
    return undefined
  }

  #ready(): void {
    this.#copy = undefined
    if (this.#holds !== undefined) this.#tellHolds()
    messages.readyForQuery(this.#output.to, this.#session!.transactionStatus)
    this.#output.due()
    if (this.#ending !== undefined) this.#endIfDue(true)
    if (this.#untilOffer > 0 && this.#absence === undefined && --this.#untilOffer === 0)
      this.#untilOffer = this.#session!.offer?.(this) ?? 0
  }

  /** Ahead of need: a process that is killed says no last word. */
  #tellHolds(): void {
    const session = this.#session!
    if (this.#holds === undefined || session.transactionStatus !== 'I') return
    const holds = session.holds?.() ?? (this.#relay?.conversation.hasStateThere === true ? 'state on the primary' : '')
    if (holds !== this.#holds) messages.parameterStatus(this.#output.to, HOLDS, holds)
    this.#holds = holds
  }

  encodingChanged(name: string): void {
    const encoding = clientEncoding(name)
    this.#output.encode = encoding?.encode
    this.#body.decode = encoding?.decode
  }

  copyIn(format: Format, columns: number): AsyncIterable<Buffer> {
    messages.copyInResponse(this.#output.to, format, columns)
    this.#output.flush()
    this.#copy = new CopySource(this.#reader, () => this.#unpause())
    if (this.#ended) this.#copy.lose()
    return this.#copy
  }

  // -- on another thread ---------------------------------------------------------------------------------------

  /** And nothing of it is on another node. */
  get #isAnswered(): boolean {
    return (this.#message === SYNC || this.#message === QUERY) && this.#relay?.isAtRest !== false
  }

  leave(away: Away): LentSocket | undefined {
    const isBetween = !this.#busy && !this.#skipping && this.#reader.backlog === 0 && this.#state === 'open'
    const isAnswered = this.#isAnswered && this.#socket.writableLength === 0 && !this.#output.isHeldBack
    if (this.#pumped?.descriptor === undefined || !isBetween || !isAnswered || this.#body.decode !== undefined)
      return undefined
    this.#output.flush()
    this.#pumped.hurry()
    if (this.#socket.writableLength > 0) return undefined
    const { descriptor } = this.#pumped
    this.#unpump()
    this.#output.pumped = this.#absence = new Absence(away, this.#output)
    return { descriptor, tls: this.#output.tls?.number }
  }

  get clientCore(): number | undefined {
    return clientCoreOf(this.#socket)
  }

  isElsewhere(statement: string): boolean {
    return this.#relay?.statements.isElsewhere(statement) === true
  }
  forgetUnnamed(): void {
    this.#relay?.statements.forgetUnnamed()
  }
  parsed(sql: string, types: readonly Oid[]): void {
    this.#relay?.statements.parsedHere(sql, types)
  }

  pass(messages: string): void {
    this.#passed(Buffer.from(messages, 'latin1'))
  }
  passSync(): void {
    this.#passed(SYNC_MESSAGE)
  }
  #passed(messages: Buffer): void {
    if (this.#state === 'closed') this.#absence!.answer(false)
    else this.#take(messages, 0, messages.length)
  }

  comeBack(unread: Uint8Array, unsent: Uint8Array): void {
    this.#returnWith(unsent)
    if (this.#state !== 'closed') {
      this.#pumped = this.#output.pumped = pumpSocket(this.#socket, this)
      if (this.#pumped === undefined) this.#socket.resume()
      if (unread.length > 0) this.#reader.push(Buffer.from(unread))
      this.#copy?.wake()
    }
    if (!this.#busy) this.#goOn()
    // TLS may have ended on the other thread.
    if (this.#output.tls !== undefined) this.received(Buffer.alloc(0), 0, 0)
  }

  lose(error: Error): void {
    this.#returnWith(new Uint8Array(0))
    this.terminate(this.#farewell ?? error)
    if (this.#busy) this.interrupt()
    else this.#goOn()
  }

  #returnWith(unsent: Uint8Array): void {
    const held = Buffer.concat(this.#absence!.held)
    this.#absence = this.#output.pumped = undefined
    if (this.#state === 'closed') return
    if (unsent.length > 0) this.#socket.write(unsent)
    this.#output.sendAhead(held)
  }

  // -- errors and endings --------------------------------------------------------------------------------------

  /** Reports the error and puts the conversation where the protocol has it next. */
  #failed(thrown: unknown): Promise<void> | undefined {
    const repeated = this.#relay?.repeatThere(thrown)
    if (repeated !== undefined) return repeated
    const outOfStep = this.#copy?.outOfStep === true
    this.#copy = undefined
    const session = this.#session!
    const foreign = !(thrown instanceof SqlError)
    const error = foreign ? this.#internalError(thrown) : thrown
    if (error.fields.severity === 'FATAL' || error.fields.severity === 'PANIC') {
      this.#end(error)
      return undefined
    }
    // The session puts itself in order after its own errors; these it may not have seen, or did not expect.
    const unseen = foreign || error instanceof MessageError || BESIDE_SESSION.has(this.#message)
    try {
      if (unseen) session.fail()
      messages.errorResponse(this.#output.to, error)
      this.#output.due()
      if (outOfStep) {
        this.#end(sqlError('08P01', 'terminating connection because protocol synchronization was lost'))
        return undefined
      }
      if (EXTENDED.has(this.#message)) {
        this.#skipping = true
        return undefined
      }
      const waiting = unseen ? session.sync(this.sink) : undefined
      if (waiting !== undefined) return waiting.then(() => this.#ready())
      this.#ready()
    } catch (again) {
      this.#end(this.#internalError(again))
    }
    return undefined
  }

  #internalError(thrown: unknown): SqlError {
    const error = thrown instanceof Error ? thrown : new Error(String(thrown))
    this.#log.error({ err: error, pid: this.#session?.pid }, `internal error: ${error.message}`)
    return sqlError('XX000', `internal error: ${error.message}`)
  }

  giveUp(error: Error): void {
    // A client that does not read will hardly get as far as the error.
    if (this.#state === 'open') this.#log.fatal({ process: this.#session?.pid }, error.message)
    this.terminate(error)
  }

  /** The session or the server wants the connection to end: now when it is idle, else after the message being answered. */
  terminate(error: Error, lastAnswersMs = LAST_ANSWERS_MS): void {
    this.#lastAnswersMs = lastAnswersMs
    const farewell = error instanceof SqlError ? error : this.#internalError(error)
    if (this.#busy || this.#absence !== undefined) {
      this.#farewell ??= farewell
      if (this.#state === 'open') this.#state = 'closing'
      this.#absence?.away.recall()
      if (this.#stopWaitingForClient !== undefined) setTimeout(this.#stopWaitingForClient, lastAnswersMs).unref()
    } else this.#endWhenAnswered(farewell)
  }

  /**
   * As `terminate`, but a running statement gets the Sync that follows it: it commits only there. `awaitsBlock`: so is the rest
   * of a transaction that runs on this node.
   */
  terminateWhenReady(error: SqlError, lastAnswersMs: number, awaitsBlock: boolean): void {
    this.#ending = { error, lastAnswersMs, awaitsBlock }
    // A statement waits for its tables' locks in its Parse.
    const itsBind = this.#message === PARSE ? BIND : undefined
    const isLastOfBatch = this.#busy && this.#reader.typeBehind(OF_PORTAL, itsBind) === SYNC
    if (!this.#busy || !(awaitsBlock || isLastOfBatch)) this.#endIfDue(this.#message === 0 || this.#isAnswered)
  }

  /** At a ReadyForQuery, or when the client has sent no more. */
  #endIfDue(isAnswered: boolean): void {
    const { error, lastAnswersMs, awaitsBlock } = this.#ending!
    const isOpen = !isAnswered || this.#session?.transactionStatus !== 'I'
    if (awaitsBlock && isOpen && this.#relay?.hasPassedOn !== true) return
    this.#ending = undefined
    this.terminate(error, lastAnswersMs)
  }

  /** What was passed on to the primary may commit there, whatever becomes of the session here. */
  #endWhenAnswered(farewell: SqlError): void {
    if (this.#state === 'closed') return
    const answered = this.#relay?.conversation.lastAnswers(this.#lastAnswersMs)
    if (answered === undefined) {
      const last = this.#relay?.conversation.farewell(farewell) ?? farewell
      const isAtRest = this.#holds === '' && (this.#message === 0 || this.#isAnswered) && !this.#skipping
      this.#end(isAtRest ? sqlError(last.code, last.message, { detail: AT_REST, ...last.fields }) : last)
      return
    }
    this.#farewell = farewell
    this.#state = 'closing'
    this.#busy = true
    this.#wait(answered)
  }

  /** Makes a running statement fail, so that a `terminate` before takes effect. */
  interrupt(): void {
    this.#session?.terminate()
  }

  /** Says goodbye with a FATAL error. */
  #end(error: SqlError): void {
    if (this.#state === 'closed') return
    if (this.#relay?.conversation.hasSaidGoodbye !== true)
      messages.errorResponse(
        this.#output.to,
        sqlError(error.code, error.message, { ...error.fields, severity: 'FATAL' }),
      )
    this.#farewell = undefined
    this.#close()
  }

  #close(): void {
    if (this.#state === 'closed') return
    if (this.#absence !== undefined) {
      this.#state = 'closing'
      this.#absence.end()
      return
    }
    const farewell = this.#farewell
    if (farewell !== undefined) {
      this.#endWhenAnswered(farewell)
      return
    }
    this.#state = 'closed'
    this.#output.finish()
    this.#unpump()
    this.#socket.resume()
    this.#socket.end()
    const timer = setTimeout(() => this.#socket.destroy(), FAREWELL_MS)
    this.#socket.once('close', () => clearTimeout(timer))
    if (!this.#busy) this.#release()
  }

  #socketClosed(): void {
    const running = this.#busy
    this.#state = 'closed'
    this.#ended = true
    this.#unpump()
    this.#output.discard()
    this.#copy?.lose()
    if (running) this.#session!.terminate()
    else this.#release()
  }

  /** The session's end: rolls back, gives everything free. Once, when nothing of it runs any more. */
  #release(): void {
    const session = this.#session
    if (session === undefined) return
    if (this.#absence !== undefined) {
      this.#absence.end()
      return
    }
    this.#session = undefined
    this.#relay?.close()
    void this.#closeSession(session)
  }

  async #closeSession(session: Session): Promise<void> {
    try {
      await session.close()
    } catch (error) {
      this.#internalError(error)
    }
    this.#onClose()
  }
}

/** Turns those that are in text format from the client's character set into UTF-8. */
function decodeTexts(values: (Buffer | null)[], formats: readonly Format[], { decode }: Body): void {
  if (decode === undefined) return
  for (const [i, bytes] of values.entries())
    if (bytes !== null && messages.formatOf(formats, i) === 0) values[i] = Buffer.from(decode(bytes))
}

const nextTurn = (): Promise<void> => new Promise((resolve) => setImmediate(resolve))
