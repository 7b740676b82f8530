/**
 * The other threads' side of a connection that is lent (sql/executor/exchange/loans.ts): the part of the protocol that short queries
 * use. What has come is answered as a whole, if it ends with a Query or a Sync and nothing in it goes wrong. Else the answers so far
 * are dropped, and the bytes go back to the sessions' thread with the socket: errors, COPY and all the rest are known only there.
 */
import { type Mirrors, needsSession } from '../../sql/embedded/mirrors.ts'
import { type Borrowed, StandIn } from '../../sql/embedded/stand-in.ts'
import type { LoanOrder, Terms } from '../../sql/executor/exchange/loans.ts'
import { NeedsSession } from '../../sql/executor/exchange/pieces.ts'
import type { Format } from '../../sql/session/session.ts'
import { createByteWriter } from '../../sql/types/bytes.ts'
import { SqlError } from '../../sql/types/error.ts'
import type { Row, Value } from '../../sql/types/value.ts'
import {
  BIND,
  DESCRIBE,
  EXECUTE,
  NO_FORMATS,
  PARSE,
  PORTAL,
  QUERY,
  readFormats,
  readOids,
  STATEMENT,
  SYNC,
} from '../pgwire/frontend.ts'
import * as messages from '../pgwire/messages.ts'
import { Body } from '../pgwire/reader.ts'
import type { RowShape } from '../pgwire/row.ts'
import { rowShape } from '../pgwire/sink.ts'
import { type Outlet, type Pumped, type PumpedSocket, pumpDescriptor } from '../socket-pump.ts'

/** How often the sessions' thread is told what was answered. */
const TALLY_MS = 100
/** A connection that has sent nothing for so many tallies goes back. */
const IDLE_TALLIES = 10
/** Of the answers to what has come together. */
const ANSWER_BYTES_MAX = 256 * 1024
const HEADER_BYTES = 5
const NOTHING = new Uint8Array(0)

let out = createByteWriter()
const body = new Body()

/** Gives what orders are passed to. */
export function serveLoans(mirrors: Mirrors): (order: LoanOrder) => void {
  const loans = new Map<number, BorrowedConnection>()
  let isTallying = false
  const tally = (): void => {
    for (const loan of loans.values()) loan.tally()
    isTallying = loans.size > 0
    if (isTallying) setTimeout(tally, TALLY_MS)
  }
  return (order) => {
    const { loan: id } = order
    if (order.kind === 'recall') {
      loans.get(id)?.returnSoon()
      return
    }
    const loan = new BorrowedConnection(id, order.terms, mirrors, () => loans.delete(id))
    loans.set(id, loan)
    loan.start(order.terms.descriptor)
    if (!isTallying) setTimeout(tally, TALLY_MS)
    isTallying = true
  }
}

interface Portal {
  readonly statement: Borrowed
  readonly parameters: readonly Value[]
  readonly shape: RowShape
}

class BorrowedConnection implements Pumped, Outlet {
  readonly #mirrors: Mirrors
  readonly #standIn: StandIn
  readonly #onReturn: () => boolean
  #pumped: PumpedSocket | undefined
  /** What the socket has not taken. */
  #unsent: Uint8Array = NOTHING
  #idleTallies = 0
  /** The unnamed one, between Bind and Execute; and the shape of the rows that are being written. */
  #portal: Portal | undefined
  #shape: RowShape | undefined

  /** `onReturn`: false when it was called before. */
  constructor(id: number, terms: Terms, mirrors: Mirrors, onReturn: () => boolean) {
    this.#mirrors = mirrors
    this.#standIn = new StandIn(id, terms, mirrors)
    this.#onReturn = onReturn
  }

  start(descriptor: number): void {
    this.#pumped = pumpDescriptor(descriptor, this, this)
    // After a recall the socket may be closed, and its number another file's.
    if (this.#pumped === undefined || this.#standIn.isRecalled) this.#return(NOTHING)
  }

  get writableLength(): number {
    return this.#unsent.length
  }
  write(bytes: Uint8Array): void {
    this.#unsent = new Uint8Array(Buffer.concat([this.#unsent, bytes]))
    this.returnSoon()
  }

  inputOver(): void {
    this.#return(NOTHING)
  }

  /** In a timer no bytes have been read that are not delivered yet. */
  returnSoon(): void {
    setTimeout(() => this.#return(NOTHING))
  }

  tally(): void {
    if (this.#tell()) this.#idleTallies = 0
    else if (++this.#idleTallies >= IDLE_TALLIES) this.#return(NOTHING)
  }

  #tell(): boolean {
    const tally = this.#standIn.tally()
    if (tally !== undefined) this.#mirrors.host.report({ kind: 'tally', loan: this.#standIn.id, tally })
    return tally !== undefined
  }

  #return(unread: Uint8Array, trouble?: string): void {
    if (!this.#onReturn()) return
    this.#pumped?.detach()
    this.#tell()
    this.#mirrors.host.report({ kind: 'returned', loan: this.#standIn.id, unread, unsent: this.#unsent, trouble })
  }

  received(chunk: Buffer, start: number, end: number): void {
    let isWhole = false
    let trouble: string | undefined
    this.#standIn.begin()
    out.reset()
    try {
      isWhole = this.#unsent.length === 0 && this.#answerAll(chunk, start, end)
    } catch (error) {
      if (!(error instanceof SqlError || error instanceof NeedsSession)) trouble = (error as Error).stack
    }
    if (this.#standIn.end(isWhole)) this.#pumped!.send(out.buffer, out.length)
    else this.#return(new Uint8Array(chunk.subarray(start, end)), trouble)
    if (out.length > ANSWER_BYTES_MAX) out = createByteWriter()
  }

  /** False: it ends in the middle of a message, or of a transaction. */
  #answerAll(chunk: Buffer, start: number, end: number): boolean {
    let isOpen = false
    for (let at = start; at < end; ) {
      if (end - at < HEADER_BYTES) return false
      const type = chunk[at]!
      const next = at + 1 + chunk.readInt32BE(at + 1)
      if (next < at + HEADER_BYTES || next > end) return false
      // A Sync on its own is no transaction; a Query would end that of the messages before it.
      if (type === (isOpen ? QUERY : SYNC)) return false
      body.open(chunk, at + HEADER_BYTES, next)
      this.#answer(type)
      body.finish()
      isOpen = type !== QUERY && type !== SYNC
      at = next
    }
    return !isOpen
  }

  #answer(type: number): void {
    if (type === BIND) this.#bind()
    else if (type === EXECUTE) this.#execute()
    else if (type === SYNC) this.#ready()
    else if (type === DESCRIBE) this.#describe()
    else if (type === PARSE) this.#parse()
    else if (type === QUERY) this.#query()
    else needsSession()
  }

  #query(): void {
    const { statement, parameters } = this.#standIn.query(body.string())
    const shape = rowShape(statement.fields, NO_FORMATS)
    out.bytes(shape.description)
    this.#run({ statement, parameters, shape }, 0)
    this.#ready()
  }

  #parse(): void {
    if (body.name() !== '') needsSession()
    this.#standIn.parse(body.string(), readOids(body))
    messages.parseComplete(out)
  }

  #bind(): void {
    if (body.name() !== '') needsSession()
    const statement = this.#standIn.bound(body.name())
    const formats = readFormats(body)
    const count = body.uint16()
    if (count !== statement.types.length || !fits(formats, count)) needsSession()
    const parameters: Value[] = []
    for (let i = 0; i < count; i++) {
      const length = body.int32()
      const bytes = length === -1 ? null : body.bytes(length)
      parameters.push(this.#standIn.parameter(statement.types[i]!, bytes, messages.formatOf(formats, i)))
    }
    const resultFormats = readFormats(body)
    if (!fits(resultFormats, statement.fields.length)) needsSession()
    this.#portal = { statement, parameters, shape: rowShape(statement.fields, resultFormats) }
    messages.bindComplete(out)
  }

  #describe(): void {
    const kind = body.byte()
    const name = body.name()
    if (kind === STATEMENT) {
      const { offer, fields } = this.#standIn.named(name)
      messages.parameterDescription(out, offer.parameterTypes)
      out.bytes(rowShape(fields, NO_FORMATS).description)
    } else if (kind === PORTAL && name === '' && this.#portal !== undefined) out.bytes(this.#portal.shape.description)
    else needsSession()
  }

  #execute(): void {
    const portal = this.#portal
    if (body.name() !== '' || portal === undefined) needsSession()
    this.#portal = undefined
    this.#run(portal, Math.max(body.int32(), 0))
  }

  #run({ statement, parameters, shape }: Portal, maxRows: number): void {
    this.#shape = shape
    const rows = this.#standIn.run(statement, parameters, maxRows, this.#row)
    if (maxRows > 0 && rows === maxRows) messages.portalSuspended(out)
    else messages.commandComplete(out, rows === 1 ? 'SELECT 1' : `SELECT ${rows}`)
  }

  readonly #row = (row: Row): void => {
    this.#shape!.write(out, row, this.#standIn.context)
    if (out.length > ANSWER_BYTES_MAX) needsSession()
  }

  #ready(): void {
    this.#portal = undefined
    this.#standIn.synced()
    messages.readyForQuery(out, 'I')
  }
}

/** None, one for all, or one each. */
const fits = (formats: readonly Format[], count: number): boolean => formats.length <= 1 || formats.length === count
