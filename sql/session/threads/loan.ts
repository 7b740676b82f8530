/**
 * A session whose connection another thread has (executor/exchange/loans.ts). Nothing of it changes meanwhile but its statistics and
 * its unnamed statement: the thread is given only plans that the session has ready, that it may run, and that only read. Everything
 * else brings the connection back, and the session answers as if the message had just come.
 */
import { answerOf, type Question } from '../../catalog/store/mirror.ts'
import type { CatalogView } from '../../catalog/store/view.ts'
import { answerCall } from '../../executor/exchange/gathering.ts'
import { ANSWER_MS_MAX, type Offer, type Places, type Tally, type Wanted } from '../../executor/exchange/loans.ts'
import type { SessionCall } from '../../executor/exchange/messages.ts'
import { type PackedPlan, packPlan } from '../../executor/exchange/packing.ts'
import { addCounts } from '../../executor/exchange/pieces.ts'
import { longNamesOf } from '../../parser/long-names.ts'
import { costOf } from '../../planner/exchange/gather.ts'
import { isPortable } from '../../planner/exchange/portable.ts'
import { SqlError } from '../../types/error.ts'
import { checkAccess } from '../access.ts'
import type { Backend } from '../backend.ts'
import type { Field } from '../session.ts'
import { shapeOf } from '../shape.ts'
import { hasTypes, isCurrent, type PreparedQuery, type Statement, sameFields, searchesVectors } from '../statement.ts'
import { workersOf } from './parallel.ts'

/** A plan that costs more is not short. */
const COST_MAX = 1000
/** A client with more statements gets a new loan. */
const OFFERS_MAX = 500

/** Whether the session is between transactions, expects nothing but queries, and the last one was such as another thread answers. */
export function isLendable(session: Backend): boolean {
  const { transaction, settings, lastQuery } = session
  const { quick } = settings
  const outlasts = (ms: number): boolean => ms > ANSWER_MS_MAX
  const isWatched =
    quick.logStatement === 'all' ||
    quick.logsDurations ||
    (quick.logMinDurationMs >= 0 && !outlasts(quick.logMinDurationMs)) ||
    (quick.statementTimeoutMs > 0 && !outlasts(quick.statementTimeoutMs)) ||
    quick.idleSessionMs > 0
  // Who listens for notifications or changes is told of them here.
  const hasTies = session.onDiscard.length > 0 || session.portals.values().length > 0
  const { cluster } = session.server
  if (cluster !== undefined) {
    const answersAlone = !cluster.isReplica && cluster.distribution === undefined && session.passage?.isOpen !== true
    if (!answersAlone || cluster.leadsForMs === 0) return false
  }
  if (isWatched || hasTies || session.running || session.isInterrupted || transaction.block !== 'idle') return false
  if (quick.defaultIsolation === 'serializable' || workersOf(settings) === 0) return false
  return lastQuery?.catalogVersion === session.catalog.version && shortPlan(lastQuery, session) !== undefined
}

const packed = new WeakMap<PreparedQuery, PackedPlan | undefined>()

/** undefined: it is not short, or needs its session. */
function shortPlan(prepared: PreparedQuery, { catalog }: Backend): PackedPlan | undefined {
  if (!packed.has(prepared)) {
    const { command, writes, plan } = prepared.planned
    const onlyReads = command === 'select' && writes.length === 0 && !prepared.suspends && !prepared.callsRoutine
    const runs = prepared.failure === undefined && prepared.unpopulated === undefined
    const isPlain = prepared.query.replaces === undefined && !searchesVectors(catalog, prepared)
    const isShort = onlyReads && runs && isPlain && costOf(plan) < COST_MAX && isPortable(plan, catalog)
    packed.set(prepared, isShort ? packPlan(plan).packed : undefined)
  }
  return packed.get(prepared)
}

interface Found {
  readonly statement: Statement | undefined
  readonly places?: Places
}

export class Loan {
  /** That of its beginning. */
  readonly catalog: CatalogView
  transactions = 0
  readonly #session: Backend
  /** Copies: as they were prepared then. */
  readonly #offered: { readonly statement: Statement; readonly fields: readonly Field[] }[] = []

  constructor(session: Backend) {
    this.#session = session
    this.catalog = session.transaction.catalog
  }

  answer(question: Question | SessionCall | Wanted): string | Offer | undefined {
    if ('by' in question) return this.#offer(question)
    if (!('source' in question)) return answerOf(this.catalog, question)
    // The thread keeps its answers, and such a setting changes by itself. An error brings the connection back.
    const isComputed = this.#session.settings.computed.has(String(question.args[0]).toLowerCase())
    return isComputed
      ? JSON.stringify({ code: '55000', message: 'only the session can tell', fields: {} })
      : answerCall(question, this.#session.context)
  }

  #offer(wanted: Wanted): Offer | undefined {
    const session = this.#session
    if (session.catalog !== this.catalog || this.#offered.length >= OFFERS_MAX) return undefined
    const { statement, places } = this.#find(wanted)
    const prepared = statement?.prepared
    if (statement === undefined || prepared?.fields === undefined) return undefined
    if (!isCurrent(session, statement, prepared) || !this.#isAllowed(prepared)) return undefined
    const { fields, parameterTypes, point } = prepared
    const named = wanted.by === 'name' ? session.prepared.get(wanted.name) : undefined
    if (named !== undefined && !(sameFields(fields, named.fields) && hasTypes(prepared, named.types))) return undefined
    // Other plans with lifted literals are chosen by their values.
    if (wanted.by === 'query' && (places === undefined ? parameterTypes.length > 0 : point === undefined))
      return undefined
    const plan = shortPlan(prepared, session)
    if (plan === undefined) return undefined
    return {
      number: this.#offered.push({ statement: { ...statement }, fields }) - 1,
      text: statement.text,
      plan,
      outerSlots: prepared.planned.outerSlots,
      isPoint: point !== undefined,
      parameterTypes,
      columns: fields.map(({ type: _, ...column }) => column),
      places: places && { fixed: places.fixed, lifted: places.lifted },
    }
  }

  /** Where extended-query.ts and simple-query.ts would. */
  #find(wanted: Wanted): Found {
    const { cache } = this.#session.path()
    if (wanted.by === 'name') {
      const named = this.#session.prepared.get(wanted.name)
      return { statement: named?.cache === cache ? named.statement : undefined }
    }
    // The client is told of them each time.
    if (longNamesOf(wanted.sql).length > 0) return { statement: undefined }
    if (wanted.by === 'parse') return { statement: cache.extended(wanted.sql, wanted.types) }
    const shape = shapeOf(wanted.sql)
    return (shape && cache.shapes.find(shape)) ?? { statement: cache.simple.get(wanted.sql) }
  }

  #isAllowed(prepared: PreparedQuery): boolean {
    try {
      checkAccess(this.catalog, this.#session.userOid, prepared, prepared.query)
      return true
    } catch (error) {
      if (error instanceof SqlError) return false
      throw error
    }
  }

  /** Leaves the session as if it had run these statements itself. */
  count({ transactions, counts, runs, text, began, ended, unnamed }: Tally): void {
    const session = this.#session
    this.transactions += transactions
    session.counters.commits += transactions
    addCounts(session.tracked, counts, [])
    for (const [number, each] of runs) {
      const { statement } = this.#offered[number]!
      session.server.statements.of(statement.text, session.userOid, session.databaseOid).add(each)
      session.counters.activeMs += each.totalMs
    }
    session.queryText = text
    session.queryStart = began
    session.stateChange = ended
    if (unnamed === 'none') session.prepared.delete('')
    else if (unnamed !== 'unchanged') {
      const { statement, fields } = this.#offered[unnamed]!
      session.extended.keepPrepared('', statement, fields, false, statement.text)
    }
  }
}
