/**
 * What stands in for a session on the thread that has borrowed its connection (executor/exchange/loans.ts). It runs the statements
 * that the session offers, all that have come together at one snapshot; what they lock and write is a draft. It reports no error:
 * whatever it throws, nothing has happened, and the session has to answer.
 *
 *     begin → statements … → end ─┬─ they only read                  → accept
 *                                 ├─ their work is entered           → accept
 *                                 └─ the session answers             → goOnFrom where it stands then
 */
import type { Oid, Timestamp } from '../../storage/keys/brand.ts'
import { DraftTxn, type Txn } from '../../storage/kv/kv.ts'
import { drawFrom } from '../access/row-numbers.ts'
import type { Catalog } from '../catalog/catalog.ts'
import { Counters, RowChanges } from '../executor/counters.ts'
import { Attempt } from '../executor/exchange/attempt.ts'
import {
  ANSWER_MS_MAX,
  countRun,
  Gate,
  MAY,
  type Offer,
  type Runs,
  type Standing,
  type Tally,
  type Terms,
  type Unnamed,
  type Wanted,
  type Work,
} from '../executor/exchange/loans.ts'
import type { CallAnswer } from '../executor/exchange/messages.ts'
import { countsOf, NOTHING_ELSE } from '../executor/exchange/pieces.ts'
import { compileEnv, runPlan } from '../executor/executor.ts'
import { givenConstants, givenError } from '../executor/expression/evaluate.ts'
import type { DeferredChecks } from '../executor/modify/deferred.ts'
import { type Execution, type Operator, Pause } from '../executor/operator.ts'
import { compilePoint } from '../executor/scan/scan.ts'
import type { Expression } from '../plan/expression.ts'
import { microsAt } from '../session/call-context.ts'
import { fixedText, shapeOf, valuesAt } from '../session/lifting/shape.ts'
import { type LocksFor, partitionLocks } from '../session/partition-locks.ts'
import type { Field, Format } from '../session/session.ts'
import { setDeadline } from '../types/deadline.ts'
import { decodeUtf8 } from '../types/text/chars.ts'
import { quoteAs } from '../types/text/quote.ts'
import type { Type } from '../types/type.ts'
import type { Row, Value } from '../types/value.ts'
import { type Asker, contextHost, type Mirrors, needsSession, ThreadContext, type ThreadExecution } from './mirrors.ts'

/** An offer, ready to run. */
export interface Borrowed {
  readonly offer: Offer
  readonly fields: readonly Field[] | undefined
  readonly types: readonly Type[]
  readonly operator: Operator
  readonly point: ReturnType<typeof compilePoint>
  /** What its parameters make constant, and may refuse although no row gets it. */
  readonly given: readonly Expression[]
  readonly locksFor: LocksFor | undefined
}

type Writable<T> = { -readonly [Name in keyof T]: T[Name] }

const points = new WeakMap<Operator, Borrowed['point']>()
const NO_CHECK = (): void => {}
/** Of texts that the session runs, so many are remembered. */
const REFUSED_MAX = 500

Object.setPrototypeOf(DraftTxn.prototype, NOTHING_ELSE)
/** Which constraints wait for the end of the transaction, only the session knows. */
const NOTHING_DEFERRED = Object.setPrototypeOf(
  { waits: ({ deferrable }) => deferrable && needsSession(), mark: () => 0 } satisfies Pick<
    DeferredChecks,
    'waits' | 'mark'
  >,
  NOTHING_ELSE,
) as DeferredChecks

/** Of each thread: the snapshots of the drafts that are under way, the oldest first. */
const underWay = new Map<StandIn, Timestamp>()

export class StandIn implements Asker {
  readonly id: number
  readonly answers = new Map<string, CallAnswer>()
  readonly context: ThreadContext
  readonly #mirrors: Mirrors
  readonly #terms: Terms
  readonly #gate: Gate
  readonly #attempt: Attempt
  readonly #catalog: Catalog
  readonly #times: { transactionStart: number; statementStart: number }
  readonly #x: Writable<ThreadExecution & Pick<Execution, 'deferred' | 'changes'>>
  readonly #txn: DraftTxn
  readonly #named = new Map<string, Borrowed>()
  readonly #parsed = new Map<string, Borrowed>()
  readonly #queries = new Map<string, Borrowed>()
  /** By the key of a shape, then by its literals that stay. */
  readonly #shapes = new Map<string, { readonly offer: Offer; readonly variants: Map<string, Borrowed> }>()
  /** Names, texts and shapes that the session runs. */
  readonly #refused = new Set<string>()
  #standing: Standing
  /** In a block: the session knows that a query has begun. */
  #hasBegun = false
  #began = 0

  /** What has happened since `begin`. */
  readonly #ran: { readonly number: number; readonly ms: number; readonly rows: number }[] = []
  #synced = 0
  #changed: number[] = []
  #needsEntering = false
  #tookMs = 0
  #newText = ''
  #newUnnamed: Borrowed | 'none' | 'unchanged' = 'unchanged'
  #newPortal: Unnamed[1] = 'unchanged'
  /** What was answered; of that, since the last tally. */
  #text = ''
  #unnamed: Borrowed | 'none' | 'unchanged' = 'unchanged'
  #portal: Unnamed[1] = 'unchanged'
  #lastBegan = 0
  #lastMs = 0
  #answers = 0
  #transactions = 0
  #runs = new Map<number, Runs>()

  constructor(id: number, terms: Terms, mirrors: Mirrors) {
    this.id = id
    this.#terms = terms
    this.#mirrors = mirrors
    this.#gate = new Gate(terms.gate)
    this.#attempt = new Attempt(terms.attempt)
    this.#catalog = mirrors.catalog(terms.database, terms.catalogVersion)
    const host = contextHost(terms.session, this.#catalog, { notice: needsSession, checkInterrupts: NO_CHECK })
    this.#times = host
    this.context = new ThreadContext(host)
    drawFrom(terms.rowNumbers)
    this.#txn = new DraftTxn(mirrors.host.readerAt(0 as Timestamp, false), needsSession)
    this.#x = {
      txn: this.#txn as unknown as Txn,
      deferred: NOTHING_DEFERRED,
      changes: new RowChanges(needsSession),
      catalog: this.#catalog,
      context: this.context,
      parameters: [],
      outer: [],
      kept: new Map(),
      affected: 0,
      workMemBytes: terms.workMemBytes,
      spillBytesMax: 0,
      sliceOver: () => performance.now() - this.#began > ANSWER_MS_MAX,
      crowded: () => false,
      mayPause: false,
      stoppedBy: undefined,
      counters: new Counters(() => true),
      instruments: undefined,
    }
    this.#standing = terms.standing
    this.goOnFrom(terms.standing)
  }

  get isInBlock(): boolean {
    return this.#standing[1] !== undefined
  }
  get mayAnswer(): boolean {
    return this.#standing[0] !== MAY.nothing
  }
  /** What has run since `begin` is not done until the session has entered it. */
  get hasWork(): boolean {
    return this.#needsEntering
  }
  /** As of what was accepted last. */
  get unnamed(): Unnamed {
    return [typeof this.#unnamed === 'string' ? this.#unnamed : this.#unnamed.offer.number, this.#portal]
  }

  get isRecalled(): boolean {
    return this.#gate.epoch !== this.#terms.epoch || !this.#gate.isOpen
  }

  begin(): void {
    this.#mirrors.asker = this
    const snapshot = this.#gate.enter(this.#terms.thread)
    if (snapshot !== this.#txn.snapshot) this.#txn.reader = this.#mirrors.host.readerAt(snapshot, false)
    this.#began = performance.now()
    const began = this.#standing[1]?.[0]
    this.#times.statementStart = Math.max(microsAt(this.#began), this.#gate.clock, began ?? 0)
    this.#times.transactionStart = began ?? this.#times.statementStart
    setDeadline(this.#began + ANSWER_MS_MAX, NO_CHECK)
    quoteAs(this.#terms.session)
  }

  /** `isWhole`: all that has come is answered. False: the answers must not be sent. */
  end(isWhole: boolean): Work | boolean {
    this.#tookMs = performance.now() - this.#began
    const isGood = isWhole && this.#tookMs <= ANSWER_MS_MAX && !this.isRecalled && this.#attempt.finish()
    const work = isGood && this.#needsEntering && this.#work()
    this.#gate.leave(this.#terms.thread)
    return work || isGood
  }

  #work(): Work {
    if (underWay.size === 0) this.#gate.keep(this.#terms.thread, this.#txn.snapshot)
    underWay.set(this, this.#txn.snapshot)
    return [this.#txn.take(), this.#ran.at(-1)!.number, this.#changed]
  }

  /** The client gets the answers. */
  accept(): void {
    for (const each of this.#ran) this.#count(each.number, each.ms, each.rows)
    this.#answers++
    // The session counts the one that it has committed.
    if (!this.isInBlock) this.#transactions += this.#synced - Number(this.#needsEntering)
    if (this.#needsEntering && !this.isInBlock) this.#txn.startFrom([])
    this.#hasBegun ||= this.#needsEntering
    this.#text = this.#newText
    this.#unnamed = this.#newUnnamed
    this.#portal = this.#newPortal
    this.#lastBegan = this.#times.statementStart
    this.#lastMs = this.#tookMs
    this.#forget()
  }

  /** The session has answered. undefined: the loan is over. */
  goOnFrom(standing: Standing | undefined): void {
    this.#standing = standing ?? [MAY.nothing, undefined]
    this.#txn.startFrom(standing?.[1]?.[2] ?? [])
    this.#hasBegun = false
    this.#unnamed = this.#newUnnamed = 'unchanged'
    this.#portal = this.#newPortal = 'unchanged'
    this.#named.delete('')
    this.#forget()
  }

  #forget(): void {
    this.#ran.length = this.#synced = 0
    if (!this.#needsEntering) return
    this.#needsEntering = false
    this.#changed = []
    if (underWay.delete(this)) this.#gate.keep(this.#terms.thread, underWay.values().next().value ?? 0)
  }

  #count(number: number, ms: number, rows: number): void {
    let runs = this.#runs.get(number)
    if (runs === undefined)
      this.#runs.set(number, (runs = { calls: 0, rows: 0, totalMs: 0, minimumMs: ms, maximumMs: ms, squares: 0 }))
    countRun(runs, ms, rows)
  }

  /** undefined: nothing was answered since the last one. */
  tally(): Tally | undefined {
    if (this.#answers === 0) return undefined
    const tally: Tally = {
      answers: this.#answers,
      transactions: this.#transactions,
      counts: countsOf(this.#x.counters, []),
      runs: this.#runs,
      text: this.#text,
      began: this.#lastBegan,
      ended: this.#lastBegan + Math.round(this.#lastMs * 1000),
    }
    this.#answers = this.#transactions = 0
    this.#runs = new Map()
    this.#x.counters = new Counters(() => true)
    return tally
  }

  /** Makes it the unnamed statement. */
  parse(sql: string, types: readonly Oid[]): void {
    const key = `${types.join()}|${sql}`
    this.#newUnnamed = this.#parsed.get(key) ?? this.#keep(this.#parsed, key, { by: 'parse', sql, types })
    this.#newText = sql
  }

  named(name: string): Borrowed {
    const unnamed = this.#newUnnamed
    if (name === '' && unnamed !== 'unchanged') return unnamed === 'none' ? needsSession() : unnamed
    return this.#named.get(name) ?? this.#keep(this.#named, name, { by: 'name', name })
  }

  /** Of a Bind message. */
  bound(name: string): Borrowed {
    const statement = this.named(name)
    this.#newText = statement.offer.text
    return statement
  }

  /** At the end of a Bind message. In a block the portal outlasts the Sync, and the session has to know of it. */
  madePortal({ offer }: Borrowed, formats: readonly Format[]): void {
    if (this.isInBlock) this.#newPortal = [offer.number, formats]
  }

  /** Of a Query message. */
  query(sql: string): { readonly statement: Borrowed; readonly parameters: readonly Value[] } {
    this.#newUnnamed = this.#newPortal = 'none'
    this.#newText = sql
    const shape = shapeOf(sql)
    let known = shape && this.#shapes.get(shape.key)
    const kept = known?.variants.get(fixedText(known.offer.places!, shape!))
    const statement = kept ?? this.#queries.get(sql) ?? this.#borrow({ by: 'query', sql }, shape?.key ?? sql)
    const { offer, types } = statement
    if (offer.places === undefined) {
      this.#queries.set(sql, statement)
      return { statement, parameters: [] }
    }
    if (kept === undefined) {
      // More literals may have been seen to vary since.
      if (known?.offer.places?.fixed.join() !== offer.places.fixed.join())
        this.#shapes.set(shape!.key, (known = { offer, variants: new Map() }))
      known.variants.set(fixedText(offer.places, shape!), statement)
    }
    const parameters = valuesAt(offer.places.lifted, shape!).map((value, i) =>
      typeof value === 'string' ? types[i]!.input(value, -1, this.context) : value,
    )
    return { statement, parameters }
  }

  #keep(kept: Map<string, Borrowed>, key: string, wanted: Wanted): Borrowed {
    const statement = this.#borrow(wanted, key)
    kept.set(key, statement)
    return statement
  }

  #borrow(wanted: Wanted, key: string): Borrowed {
    const name = `${wanted.by} ${key}`
    const offer = this.#refused.has(name) ? undefined : (this.#mirrors.ask(wanted) as Offer | 'never' | undefined)
    if (offer === 'never' && key !== '' && this.#refused.size < REFUSED_MAX) this.#refused.add(name)
    if (offer === undefined || offer === 'never') return needsSession()
    const catalog = this.#catalog
    const { nodes, operator } = this.#mirrors.compiled(offer.plan, catalog, true)
    if (offer.isPoint && !points.has(operator))
      points.set(operator, compilePoint(nodes[0]!, compileEnv(catalog, 'often')))
    const { pruned } = offer
    return {
      offer,
      fields: offer.columns?.map((column) => ({ ...column, type: catalog.type(column.typeOid) })),
      types: offer.parameterTypes.map((type) => catalog.type(type)),
      operator,
      point: points.get(operator),
      given: offer.parameterTypes.length === 0 ? [] : givenConstants(nodes[0]!, catalog),
      locksFor: pruned && partitionLocks(catalog, { ...pruned.planned, plan: nodes[0]! }, new Set(pruned.named)),
    }
  }

  /** A value of a Bind message. */
  parameter(type: Type, bytes: Buffer | null, format: Format): Value {
    if (bytes === null) {
      type.checkNull?.(this.context)
      return null
    }
    return format === 1
      ? type.receive(bytes, 0, bytes.length, -1, this.context)
      : type.input(decodeUtf8(bytes), -1, this.context)
  }

  /** Gives up to `maxRows` rows (0: all) and says how many it gave or changed. With as many as that it is not complete, and is not counted. */
  run(statement: Borrowed, parameters: readonly Value[], maxRows: number, give: (row: Row) => void): number {
    const { offer, point } = statement
    const began = performance.now()
    this.#attempt.begin()
    this.#x.parameters = parameters
    if (givenError(statement.given, this.#catalog, this.context, parameters) !== undefined) needsSession()
    this.#beginStatement(statement, parameters)
    let rows = 0
    if (offer.writes.length > 0) rows = this.#write(statement, give)
    else if (point === undefined) rows = this.#runPlan(statement, maxRows, give)
    else {
      const row = point(this.#x as Execution)
      if (row !== undefined) {
        give(row)
        rows = 1
      }
    }
    const isSuspended = maxRows > 0 && rows >= maxRows && offer.columns !== undefined
    // Such a portal outlasts the Sync.
    if (isSuspended && (this.isInBlock || this.#needsEntering)) needsSession()
    if (!isSuspended) this.#ran.push({ number: offer.number, ms: performance.now() - began, rows })
    return rows
  }

  /** Outside of a block a read is in nobody's way. In one, its tables stay locked. */
  #beginStatement({ offer, locksFor }: Borrowed, parameters: readonly Value[]): void {
    const { writes, scans } = offer
    const [may, block] = this.#standing
    // It has to see all that those have committed who had the locks before.
    if (scans && this.#txn.locksRows) needsSession()
    this.#txn.beginStatement()
    if (writes.length === 0 && block === undefined) return
    if (writes.length > 0 && may !== MAY.write) needsSession()
    const locks = locksFor?.(parameters, this.context) ?? offer.locks
    for (const { target, mode } of locks) this.#txn.lockTarget(target, mode)
    this.#needsEntering ||= writes.length > 0 || !this.#txn.isEmpty || !this.#hasBegun || block?.[1] === true
  }

  #write(statement: Borrowed, give: (row: Row) => void): number {
    const counted = [...new Set(statement.offer.writes)].map(
      (table) => [table, this.#x.counters.relation(table)] as const,
    )
    for (const [, each] of counted) each.inserted = each.updated = each.deleted = 0
    this.#x.changes.undoTo(0)
    const rows = this.#runPlan(statement, 0, give)
    for (const [table, { inserted, updated, deleted }] of counted) this.#changed.push(table, inserted, updated, deleted)
    return rows
  }

  #runPlan({ operator, offer }: Borrowed, maxRows: number, give: (row: Row) => void): number {
    const x = { ...this.#x, outer: new Array<Value>(offer.outerSlots).fill(null), kept: new Map() }
    let rows = 0
    for (const step of runPlan(operator, x as Execution)) {
      if (step instanceof Pause) return needsSession()
      for (const row of step) {
        give(row)
        if (++rows === maxRows) return rows
      }
    }
    return offer.columns === undefined ? x.affected : rows
  }

  /** At a Sync, and behind a Query. */
  synced(): void {
    this.#synced++
  }
}
