/**
 * Lends connections to other threads (loan.ts), as their loads ask for it (balance.ts), and takes all of them back before anything
 * happens that they would have to notice: a change of the catalog or of the settings, a lock that readers wait for, the end of a session
 * or of a primary's lease.
 *
 *     a connection that keeps asking → offer → the next look: lent, or forgotten       no offers and no loans: no timer
 */

import type { Kv, OtherThreads } from '../../../storage/kv/kv.ts'
import { sharedCounter } from '../../access/row-numbers.ts'
import type { CatalogStore } from '../../catalog/store/store.ts'
import { Attempt } from '../../executor/exchange/attempt.ts'
import { Gate } from '../../executor/exchange/loans.ts'
import type { Thread, Threads } from '../../executor/exchange/threads.ts'
import { sqlError } from '../../types/error.ts'
import type { Backend } from '../backend.ts'
import { clockMicros } from '../call-context.ts'
import type { Lendable } from '../session.ts'
import type { Lender } from '../shared.ts'
import { balance } from './balance.ts'
import { Loan } from './loan.ts'
import { coreToLend, PairingTrial } from './pairing.ts'
import { factsOf } from './parallel.ts'
import { isLendable, standingOf } from './standing.ts'

const LOOK_MS = 100
/** A connection is offered after so many answers. A loan that has answered fewer than WORTHWHILE doubles that. */
const PATIENCE_MIN = 16
const PATIENCE_MAX = 1 << 16
const WORTHWHILE = 64
/** Long queries avoid a thread that is so busy with connections. */
const ANSWERING = 0.25

interface Lent {
  readonly connection: Lendable
  readonly isAmple: boolean
  recall(): void
}

export class Lending implements Lender<Backend>, OtherThreads {
  readonly #threads: Threads
  readonly #kv: Kv
  readonly #catalogs: CatalogStore
  readonly #gate: Gate
  readonly #leadsForMs: () => number | undefined
  readonly #offers = new Map<Backend, Lendable>()
  readonly #patience = new WeakMap<Backend, number>()
  /** Those that a look has seen since they came, new or from a thread that they kept busy. */
  readonly #placed = new WeakSet<Backend>()
  readonly #loans = new Set<Lent>()
  /** Those of them that force_parallel_mode has made: while there are some, loads bring none back. */
  #forced = 0
  /** What the gate and the loans of its epoch are of. */
  #visible = 0
  #catalogVersion = 0
  #isPublishing = false
  #timer: NodeJS.Timeout | undefined
  #looks = 0
  /** The last look that has read the free cores. */
  #meteredAt = -1
  readonly #trial = new PairingTrial()

  /** `leadsForMs`: of a cluster's primary; undefined on a replica, and on a server of its own. */
  constructor(threads: Threads, kv: Kv, catalogs: CatalogStore, leadsForMs: () => number | undefined) {
    this.#leadsForMs = leadsForMs
    this.#threads = threads
    this.#kv = kv
    this.#catalogs = catalogs
    this.#gate = Gate.of(threads.count)
  }

  offer(session: Backend, connection: Lendable): number {
    if (session.settings.quick.forcesGather) {
      if (isLendable(session, true)) setTimeout(() => this.#force(session, connection)).unref()
      return 1
    }
    this.#offers.set(session, connection)
    this.#lookSoon()
    return this.#patience.get(session) ?? PATIENCE_MIN
  }

  /** force_parallel_mode: however busy the threads are. */
  #force(session: Backend, connection: Lendable): void {
    const [thread] = this.#threads.all.filter(({ isAvailable }) => isAvailable).sort((a, b) => a.loans - b.loans)
    if (thread?.wake() === true && !this.#kv.excludesReaders()) this.#lend(session, connection, thread, true)
    if (this.#loans.size > 0 && session.server.cluster !== undefined) this.#lookSoon()
  }

  #lookSoon(): void {
    if (this.#timer !== undefined) return
    const busy = this.#threads.measure()
    this.#timer = setTimeout(() => this.#look(busy()), LOOK_MS).unref()
  }

  #look([own, ...others]: readonly number[]): void {
    this.#timer = undefined
    this.#looks++
    this.#gate.openFor(this.#leadsForMs)
    const threads = this.#threads.all
    const loads = threads.map(({ loans, isReady, isAvailable }, i) => ({
      busy: others[i]!,
      loans,
      isReady,
      isAvailable,
    }))
    const asking = [...this.#offers]
    const arrived = asking.filter(([session]) => !this.#placed.has(session) && this.#isLendable(session, true))
    const now = performance.now()
    const isLocal =
      !this.#trial.isResting(now) &&
      asking.length > 0 &&
      asking.every(([session, connection]) => this.#isLendable(session, false) && connection.clientCore !== undefined)
    const load = { busy: own!, asking: asking.length, arrived: arrived.length, isLocal }
    // The first look after a pause knows of no free cores, and passes nobody on: who is new stays so for the next.
    const isBlind = this.#loans.size > 0 && this.#meteredAt !== this.#looks - 1
    if (!isBlind) for (const [session] of arrived) this.#placed.add(session)
    const moves = balance(load, loads, () => this.#freeCores())
    const { recalled, lent, started, isAmple, isCramped } = moves
    const isPaired = isCramped && this.#pair(asking)
    const isInVain = this.#trial.fails(moves, isPaired, this.#loans.size > 0, now)
    threads.forEach((thread, i) => {
      thread.isAnswering = others[i]! > ANSWERING
      if (isPaired) return
      if (this.#forced === 0) thread.recall(isInVain ? thread.loans : recalled[i]!)
      if (started[i]!) thread.wake()
      if (lent[i]! > 0) this.#lendSome([...arrived, ...asking], thread, lent[i]!, isAmple)
    })
    this.#offers.clear()
    // Without a gap between looks, what is read of the cores is of the last one's time.
    if (this.#loans.size > 0 || this.#meteredAt === this.#looks) this.#lookSoon()
  }

  /** undefined: the reading began before this look's time, when the load may have been another. */
  #freeCores(): number | undefined {
    const free = this.#threads.freeCores()
    const isOfThisLook = this.#meteredAt === this.#looks - 1
    this.#meteredAt = this.#looks
    return isOfThisLook ? free : undefined
  }

  /** See pairing.ts. False: it does not apply, as where the threads have more to do than these clients' reads. */
  #pair(asking: readonly [Backend, Lendable][]): boolean {
    const thread = this.#threads.all.find(({ loans }) => loans > 0)!
    const loans = [...this.#loans]
    if (!thread.isAvailable || thread.loans < loans.length || this.#threads.own > 0) return false
    if (loans.some(({ isAmple }) => isAmple) || this.#kv.excludesReaders()) return false
    const home = asking.map(([, { clientCore }]) => clientCore)
    const away = loans.map(({ connection }) => connection.clientCore)
    const isKnown = (core: number | undefined) => core !== undefined
    const core = home.every(isKnown) && away.every(isKnown) ? coreToLend(home, away) : undefined
    if (core === undefined) return false
    for (const [i, loan] of loans.entries()) if (away[i] !== core) loan.recall()
    for (const [i, [session, connection]] of asking.entries())
      if (home[i] === core) this.#lend(session, connection, thread, false)
    return true
  }

  /** The first of `offers` that can go. */
  #lendSome(offers: readonly [Backend, Lendable][], thread: Thread, count: number, isAmple: boolean): void {
    const lendable = offers.filter(([session]) => this.#isLendable(session, isAmple))
    if (lendable.length === 0 || !thread.wake() || this.#kv.excludesReaders()) return
    const wanted = this.#loans.size + count
    for (const [session, connection] of lendable)
      if (this.#loans.size < wanted) this.#lend(session, connection, thread, isAmple)
  }

  #isLendable(session: Backend, isAmple: boolean): boolean {
    return (
      session.server.backends.get(session.pid) === session &&
      session.lentTo === undefined &&
      isLendable(session, isAmple)
    )
  }

  #lend(session: Backend, connection: Lendable, thread: Thread, isAmple: boolean): void {
    if (!this.#isLendable(session, isAmple)) return
    this.#publish()
    const { epoch } = this.#gate
    const loan = new Loan(session, connection, {
      isValid: () => this.#gate.epoch === epoch,
      reply: (reply) => thread.reply(reply),
      recall: () => this.recall(),
    })
    const socket = connection.leave(loan)
    if (socket === undefined) return
    this.#gate.openFor(this.#leadsForMs)
    const forced = Number(session.settings.quick.forcesGather)
    const lent = { connection, isAmple, recall: () => thread.recallLoan(number) }
    this.#loans.add(lent)
    this.#forced += forced
    this.#kv.otherThreads = this
    session.lentTo = thread.number
    const attempt = (session.attempt = new Attempt())
    const ended = (): void => {
      session.lentTo = undefined
      this.#forced -= forced
      this.#loans.delete(lent)
      if (this.#loans.size === 0) this.#kv.otherThreads = undefined
      if (loan.answers >= WORTHWHILE) this.#placed.delete(session)
      const patience = 2 * (this.#patience.get(session) ?? PATIENCE_MIN)
      this.#patience.set(session, loan.answers < WORTHWHILE ? Math.min(patience, PATIENCE_MAX) : PATIENCE_MIN)
    }
    const terms = {
      socket,
      gate: this.#gate.memory,
      attempt: attempt.word,
      epoch,
      thread: thread.number,
      database: session.databaseOid,
      catalogVersion: loan.catalog.version,
      session: factsOf(session),
      workMemBytes: session.settings.quick.workMemBytes,
      rowNumbers: sharedCounter(),
      standing: standingOf(session),
      isAmple,
    }
    const number = thread.lend(terms, {
      answer: (question) => loan.answer(question),
      count: (tally) => loan.count(tally),
      serve: (request) => loan.serve(request),
      wantedBack: () => loan.wantBack(),
      isAtRest: () => loan.isAtRest,
      returned(unread, unsent, unnamed) {
        ended()
        loan.leaveUnnamed(unnamed)
        connection.comeBack(unread, unsent)
        session.attempt = undefined
      },
      lost: (why) => {
        ended()
        session.attempt = undefined
        this.#gate.leave(thread.number)
        this.#gate.keep(thread.number, 0)
        const detail = `Thread ${thread.number} has ended: ${why}`
        connection.lose(sqlError('XX000', 'terminating connection because its thread has ended', { detail }))
      },
    })
  }

  recall(): void {
    this.#offers.clear()
    if (this.#loans.size === 0) return
    this.#gate.newEpoch()
    for (const thread of this.#threads.all) thread.recall(thread.loans)
  }

  /** What the commit has changed in the catalog is known a moment later, and its client is told after that. */
  committed(): void {
    if (this.#isPublishing || this.#kv.now() === this.#visible) return
    this.#isPublishing = true
    queueMicrotask(() => {
      this.#isPublishing = false
      this.#publish()
    })
  }

  #publish(): void {
    if (this.#catalogs.version !== this.#catalogVersion) this.recall()
    this.#catalogVersion = this.#catalogs.version
    const visible = this.#kv.now()
    this.#gate.publish(visible, clockMicros())
    this.#visible = visible
  }

  oldest(): number {
    return this.#gate.oldest()
  }
}
