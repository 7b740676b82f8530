/**
 * A session whose connection another thread has (executor/exchange/loans.ts). It stays whole: its transaction holds every lock and
 * every write before the client hears of them, so the connection can come back between any two statements.
 *
 *     a request ─┬─ its draft holds → entered → a Sync: commits, unless in a block ─┬─► reply
 *                └─ it has none, or one that does not → its messages, as if they had come here ─┘
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import { answerOf, type Question } from '../../catalog/store/mirror.ts'
import type { CatalogView } from '../../catalog/store/view.ts'
import { answerCall } from '../../executor/exchange/gathering.ts'
import type { Offer, Reply, Request, Tally, Unnamed, Wanted, Work } from '../../executor/exchange/loans.ts'
import type { SessionCall } from '../../executor/exchange/messages.ts'
import { addCounts } from '../../executor/exchange/pieces.ts'
import type { Backend } from '../backend.ts'
import { newPortal } from '../portal.ts'
import type { Away, Lendable } from '../session.ts'
import { Offers } from './offers.ts'
import { hasDatabase, mayBeAway, standingOf } from './standing.ts'

/** The lender's side. */
export interface LoanHost {
  /** It has not been recalled. */
  isValid(): boolean
  reply(reply: Reply): void
  /** From now on no thread answers. */
  recall(): void
}

export class Loan implements Away {
  /** That of its beginning. */
  readonly catalog: CatalogView
  /** How often the thread has answered. */
  answers = 0
  readonly #session: Backend
  readonly #connection: Lendable
  readonly #host: LoanHost
  readonly #offers: Offers
  readonly #settingsChanges: number
  /** The request that has no reply yet. */
  #asked: { readonly loan: number; readonly isEntered: boolean } | undefined
  /** The thread has been told so, or will be with the reply. */
  #isOver = false
  /** The last reply left nothing to be done. */
  #isBetween = true

  constructor(session: Backend, connection: Lendable, host: LoanHost) {
    this.#session = session
    this.#connection = connection
    this.#host = host
    this.#offers = new Offers(session)
    this.#settingsChanges = session.settings.changes
    this.catalog = session.transaction.catalog
    session.isWantedBack = false
  }

  get #hasItsCatalog(): boolean {
    return hasDatabase(this.#session) && this.#session.catalog === this.catalog
  }

  /** What the thread knows of the session is still so. */
  get #holds(): boolean {
    const session = this.#session
    const isSame = this.#hasItsCatalog && session.settings.changes === this.#settingsChanges
    return isSame && !this.#isOver && this.#host.isValid() && mayBeAway(session)
  }

  answer(question: Question | SessionCall | Wanted): string | Offer | undefined {
    if ('by' in question) {
      const isElsewhere = question.by === 'name' && this.#connection.isElsewhere(question.name)
      return this.#hasItsCatalog && !isElsewhere ? this.#offers.make(question) : undefined
    }
    if (!('source' in question)) return answerOf(this.catalog, question)
    // The thread keeps its answers, and such a setting changes by itself. After an error the session answers.
    const isComputed = this.#session.settings.computed.has(String(question.args[0]).toLowerCase())
    return isComputed
      ? JSON.stringify({ code: '55000', message: 'only the session can tell', fields: {} })
      : answerCall(question, this.#session.context)
  }

  serve([loan, messages, unnamed, work]: Request): void {
    let isEntered = false
    try {
      isEntered = work !== undefined && this.#holds && this.#enter(work)
    } catch (error) {
      this.#connection.terminate(error as Error)
    }
    this.#asked = { loan, isEntered }
    if (isEntered) this.#connection.passSync()
    else {
      this.leaveUnnamed(unnamed)
      this.#connection.pass(messages)
    }
    if (this.#session.isWantedBack) this.wantBack()
  }

  #enter([draft, offer, rows]: Work): boolean {
    const session = this.#session
    session.begin(this.#offers.made[offer]!.statement.text, undefined)
    return session.guard(() => {
      session.ensureTransaction()
      if (!session.kv.enter(session.transaction.ensure(), draft)) return false
      for (let at = 0; at < rows.length; at += 4) {
        const table = rows[at] as Oid
        session.changes.of(session.tracked.relation(table)).add(rows[at + 1]!, rows[at + 2]!, rows[at + 3]!)
        // Threads number rows by the clock, and later rows belong behind those.
        if (rows[at + 1]! > 0) session.counters.relation(table).numbered = undefined
      }
      return true
    }) as boolean
  }

  get isAsked(): boolean {
    return this.#asked !== undefined
  }

  get isAtRest(): boolean {
    return !this.isAsked && this.#isBetween
  }

  answered(answer: string, isBetween: boolean): void {
    const { loan, isEntered } = this.#asked!
    this.#asked = undefined
    this.#isBetween = isBetween
    // It may have failed before it ran.
    this.#session.attempt?.takeOver()
    if (!isEntered) this.#offers.noteRun()
    this.#isOver = !(isBetween && this.#holds && (isEntered || this.#offers.areValid))
    const standing = this.#isOver ? 'over' : isEntered ? 'same' : standingOf(this.#session)
    this.#host.reply([loan, isEntered, answer, standing])
  }

  recall(): void {
    if (this.#asked === undefined && !this.#isOver) this.#host.recall()
    else this.wantBack()
  }

  /** The thread need not wait for an answer: the session will send it. Not so after a draft, whose answers the thread has. */
  wantBack(): void {
    this.#session.isWantedBack = true
    if (this.#asked?.isEntered === true) this.#isOver = true
    else if (this.isAsked) this.answered('', false)
  }

  /** Leaves the session as if it had run these statements itself. */
  count({ answers, transactions, counts, runs, text, began, ended }: Tally): void {
    const session = this.#session
    this.answers += answers
    session.counters.commits += transactions
    addCounts(session.tracked, counts, [])
    for (const [number, each] of runs) {
      const { statement, named } = this.#offers.made[number]!
      if (named !== undefined) named.runs += each.calls
      session.server.statements.of(statement.text, session.userOid, session.databaseOid).add(each)
      session.counters.activeMs += each.totalMs
    }
    if (session.running || began < session.queryStart) return
    session.queryText = text
    session.queryStart = began
    session.stateChange = ended
  }

  /** The same of Parse, Bind and Query messages. */
  leaveUnnamed([unnamed, portal]: Unnamed): void {
    if (unnamed === 'none' || !hasDatabase(this.#session)) {
      this.#session.prepared.delete('')
      this.#connection.forgetUnnamed()
    } else if (unnamed !== 'unchanged') {
      const { statement, fields, wanted } = this.#offers.made[unnamed]!
      this.#session.extended.keepPrepared('', statement, fields, false, statement.text)
      if (wanted.by === 'parse') this.#connection.parsed(wanted.sql, wanted.types)
    }
    if (portal === 'unchanged' || this.#session.transaction.block !== 'block') return
    this.#session.extended.closePortal('')
    if (portal === 'none') return
    const [offer, formats] = portal
    const { statement } = this.#offers.made[offer]!
    const finished = newPortal('', statement, [], formats, statement.prepared)
    finished.done = true
    this.#session.portals.set('', finished)
  }
}
