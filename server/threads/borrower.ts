/**
 * The other threads' side of a connection that is lent (sql/executor/exchange/loans.ts): what its client sends goes one of four ways.
 *
 *     it only reads                          answered here (answers.ts)
 *     it locks or writes                     worked out here; its answers are kept until the session has entered the draft
 *     only the session can answer it         passed on
 *     it ends in the middle of something     back with the socket
 */
import type { Mirrors } from '../../sql/embedded/mirrors.ts'
import { StandIn } from '../../sql/embedded/stand-in.ts'
import type { LoanOrder, Reply, Request, Terms, Work } from '../../sql/executor/exchange/loans.ts'
import type { Report } from '../../sql/executor/exchange/messages.ts'
import { NeedsSession } from '../../sql/executor/exchange/pieces.ts'
import { SqlError } from '../../sql/types/error.ts'
import { findChannel, type TlsChannel } from '../pgwire/tls-channel.ts'
import { type Outlet, type Pumped, type PumpedSocket, pumpDescriptor } from '../socket-pump.ts'
import { Answers, isComplete } from './answers.ts'

/** How often the sessions' thread is told what was answered. */
const TALLY_MS = 100
/** A connection that has sent nothing for so many tallies goes back. */
const IDLE_TALLIES = 10
/** So does one that has made so many requests that gain nothing, while less than a third as many of its answers did. */
const VAIN_MAX = 64
const NOTHING = new Uint8Array(0)
const ERROR_RESPONSE = 0x45

interface BorrowerHost {
  readonly mirrors: Mirrors
  request(request: Request): void
  /** False when it was called before. */
  returns(id: number): boolean
}

/** Gives what orders are passed to. */
export function serveLoans(mirrors: Mirrors): (order: LoanOrder) => void {
  const loans = new Map<number, BorrowedConnection>()
  let requests: Request[] = []
  const sendRequests = (): void => {
    mirrors.host.report({ kind: 'requests', requests })
    requests = []
  }
  const host: BorrowerHost = {
    mirrors,
    request(request) {
      // Behind all sockets that have been read in this turn.
      if (requests.push(request) === 1) queueMicrotask(sendRequests)
    },
    returns: (id) => loans.delete(id),
  }
  let isTallying = false
  const tally = (): void => {
    for (const loan of loans.values()) loan.tally()
    isTallying = loans.size > 0
    if (isTallying) setTimeout(tally, TALLY_MS)
  }
  return (order) => {
    if (order.kind === 'replies') for (const reply of order.replies) loans.get(reply[0])!.replied(reply)
    else if (order.kind === 'recall') loans.get(order.loan)?.returnSoon()
    else {
      const loan = new BorrowedConnection(order.loan, order.terms, host)
      loans.set(order.loan, loan)
      loan.start(order.terms.socket.descriptor)
      if (!isTallying) setTimeout(tally, TALLY_MS)
      isTallying = true
    }
  }
}

class BorrowedConnection implements Pumped, Outlet {
  readonly #host: BorrowerHost
  readonly #standIn: StandIn
  readonly #answers: Answers
  readonly #isAmple: boolean
  readonly #tls: TlsChannel | undefined
  #pumped: PumpedSocket | undefined
  /** What the socket has not taken. */
  #unsent: Uint8Array = NOTHING
  /** What has come behind a request, or is left to the session. */
  #unread: Uint8Array = NOTHING
  /** While a request waits for its reply: the answers of its draft, one character a byte. */
  #kept: string | undefined
  /** It goes back as soon as no request waits. */
  #isOver = false
  #idleTallies = 0
  /** Since the last look at their shares. */
  #gainful = 0
  #vain = 0

  constructor(id: number, terms: Terms, host: BorrowerHost) {
    this.#host = host
    this.#isAmple = terms.isAmple
    this.#tls = terms.socket.tls === undefined ? undefined : findChannel(terms.socket.tls)
    this.#standIn = new StandIn(id, terms, host.mirrors)
    this.#answers = new Answers(this.#standIn)
  }

  start(descriptor: number): void {
    this.#pumped = pumpDescriptor(descriptor, this, this)
    // After a recall the socket may be closed, and its number another file's.
    if (this.#pumped === undefined || this.#standIn.isRecalled) this.#return()
  }

  get writableLength(): number {
    return this.#unsent.length
  }
  write(bytes: Uint8Array): void {
    this.#unsent = joined(this.#unsent, bytes)
    this.returnSoon()
  }

  inputOver(): void {
    this.#pumped?.detach()
    this.#pumped = undefined
    // Behind its request, which may not have left yet.
    if (this.#kept !== undefined) queueMicrotask(() => this.#report({ kind: 'deserted', loan: this.#standIn.id }))
    this.#return()
  }

  /** In a timer no bytes have been read that are not delivered yet. */
  returnSoon(): void {
    if (!this.#isOver) setTimeout(() => this.#return())
    this.#isOver = true
  }

  tally(): void {
    if (this.#tell() || this.#kept !== undefined) this.#idleTallies = 0
    else if (++this.#idleTallies >= IDLE_TALLIES) this.#return()
  }

  #tell(): boolean {
    const tally = this.#standIn.tally()
    if (tally !== undefined) this.#report({ kind: 'tally', loan: this.#standIn.id, tally })
    return tally !== undefined
  }

  #report(report: Report): void {
    this.#host.mirrors.host.report(report)
  }

  #return(trouble?: string): void {
    this.#isOver = true
    const { id: loan, unnamed } = this.#standIn
    if (this.#kept !== undefined || !this.#host.returns(loan)) return
    this.#pumped?.detach()
    this.#tell()
    this.#standIn.goOnFrom(undefined)
    this.#report({ kind: 'returned', loan, unread: this.#unread, unsent: this.#unsent, unnamed, trouble })
  }

  received(chunk: Buffer, start: number, end: number): void {
    const tls = this.#tls
    if (tls === undefined) {
      this.#take(chunk, start, end)
      return
    }
    const plain = tls.decrypt(chunk, start, end)
    if (tls.state !== 'open') {
      this.#unread = joined(this.#unread, plain)
      this.inputOver()
    } else if (plain.length > 0) this.#take(plain, 0, plain.length)
  }

  #take(chunk: Buffer, start: number, end: number): void {
    if (this.#kept !== undefined || this.#isOver || !isComplete(chunk, start, end)) {
      this.#unread = joined(this.#unread, chunk.subarray(start, end))
      if (this.#kept === undefined) this.#return()
      else this.#pumped!.pause()
      return
    }
    let answers: ReturnType<Answers['to']> | undefined
    let trouble: string | undefined
    this.#standIn.begin()
    try {
      if (this.#standIn.mayAnswer) answers = this.#answers.to(chunk, start, end)
    } catch (error) {
      if (!(error instanceof SqlError || error instanceof NeedsSession)) trouble = (error as Error).stack
    }
    const outcome = this.#standIn.end(answers !== undefined)
    if (outcome === true) {
      this.#standIn.accept()
      this.#gainful++
      this.#send(answers!.buffer, answers!.length)
    } else if (outcome !== false)
      this.#request(chunk.latin1Slice(start, end), outcome, answers!.buffer.latin1Slice(0, this.#answers.beforeReady))
    else if (trouble === undefined && !this.#standIn.isRecalled) this.#request(chunk.latin1Slice(start, end))
    else {
      this.#unread = joined(NOTHING, chunk.subarray(start, end))
      this.#return(trouble)
    }
  }

  #request(messages: string, work?: Work, answers = ''): void {
    const { id, unnamed } = this.#standIn
    this.#kept = answers
    this.#host.request([id, messages, unnamed, work])
  }

  replied([, isEntered, answer, standing]: Reply): void {
    let own = isEntered ? this.#kept! : ''
    this.#kept = undefined
    this.#idleTallies = 0
    if (isEntered && this.#isAmple) this.#gainful++
    else this.#countVain()
    if (isEntered) {
      // Without an answer the connection has ended before its commit.
      if (answer === '' || hasError(answer)) own = own.slice(0, this.#answers.beforeCommit)
      this.#standIn.accept()
    } else this.#standIn.goOnFrom(typeof standing === 'string' ? undefined : standing)
    this.#send(Buffer.from(own + answer, 'latin1'))
    if (standing === 'over' || this.#isOver) this.#returnAfterTurn()
    else if (this.#unread.length > 0) {
      const unread = Buffer.from(this.#unread)
      this.#unread = NOTHING
      this.#pumped!.resume()
      this.#take(unread, 0, unread.length)
    }
  }

  /** What the pump has read of it in this turn is delivered first. */
  #returnAfterTurn(): void {
    this.#isOver = true
    setImmediate(() => this.#return())
  }

  #countVain(): void {
    if (++this.#vain < VAIN_MAX) return
    this.#isOver ||= 3 * this.#gainful < this.#vain
    this.#gainful = this.#vain = 0
  }

  #send(messages: Buffer, messageBytes = messages.length): void {
    const bytes = this.#tls?.encrypt(messages, messageBytes) ?? messages
    const length = this.#tls === undefined ? messageBytes : bytes.length
    if (this.#tls?.state === 'broken') this.returnSoon()
    if (length === 0) return
    if (this.#pumped !== undefined && this.#unsent.length === 0) this.#pumped.send(bytes, length)
    else this.#unsent = joined(this.#unsent, bytes.subarray(0, length))
  }
}

/** In memory of their own, which is all that a message copies. */
const joined = (first: Uint8Array, second: Uint8Array): Uint8Array => new Uint8Array(Buffer.concat([first, second]))

/** `answer`: whole messages, one character a byte. */
function hasError(answer: string): boolean {
  for (let at = 0; at < answer.length;) {
    if (answer.charCodeAt(at) === ERROR_RESPONSE) return true
    let length = 0
    for (let i = 1; i <= 4; i++) length = length * 256 + answer.charCodeAt(at + i)
    at += 1 + length
  }
  return false
}
