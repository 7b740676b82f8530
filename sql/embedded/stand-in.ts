/**
 * What stands in for a session on the thread that has borrowed its connection (executor/exchange/loans.ts). It runs the statements
 * that the session offers, all that have come together at one snapshot. It reports no error: whatever it throws, nothing has happened,
 * and the session has to answer.
 *
 *     begin → statements … → end: true, and they count; or false
 */
import type { Oid, Timestamp } from '../../storage/keys/brand.ts'
import type { Catalog } from '../catalog/catalog.ts'
import { Counters } from '../executor/counters.ts'
import {
  ANSWER_MS_MAX,
  countRun,
  Gate,
  type Offer,
  type Runs,
  type Tally,
  type Terms,
  type Wanted,
} from '../executor/exchange/loans.ts'
import type { CallAnswer } from '../executor/exchange/messages.ts'
import { countsOf, readerOf } from '../executor/exchange/pieces.ts'
import { compileEnv, runPlan } from '../executor/executor.ts'
import { type Execution, type Operator, Pause } from '../executor/operator.ts'
import { compilePoint } from '../executor/scan/scan.ts'
import { microsAt, SessionContext } from '../session/call-context.ts'
import type { Field, Format } from '../session/session.ts'
import { fixedText, shapeOf, valuesAt } from '../session/shape.ts'
import { setDeadline } from '../types/deadline.ts'
import { decodeUtf8 } from '../types/text/chars.ts'
import { quoteAs } from '../types/text/quote.ts'
import type { Type } from '../types/type.ts'
import type { Row, Value } from '../types/value.ts'
import { type Asker, contextHost, type Mirrors, needsSession, type ThreadExecution } from './mirrors.ts'

/** An offer, ready to run. */
export interface Borrowed {
  readonly offer: Offer
  readonly fields: readonly Field[]
  readonly types: readonly Type[]
  readonly operator: Operator
  readonly point: ReturnType<typeof compilePoint>
}

type Writable<T> = { -readonly [Name in keyof T]: T[Name] }

const points = new WeakMap<Operator, Borrowed['point']>()
const NO_CHECK = (): void => {}

export class StandIn implements Asker {
  readonly id: number
  readonly answers = new Map<string, CallAnswer>()
  readonly context: SessionContext
  readonly #mirrors: Mirrors
  readonly #terms: Terms
  readonly #gate: Gate
  readonly #catalog: Catalog
  readonly #times: { transactionStart: number; statementStart: number }
  readonly #x: Writable<ThreadExecution>
  readonly #named = new Map<string, Borrowed>()
  readonly #parsed = new Map<string, Borrowed>()
  readonly #queries = new Map<string, Borrowed>()
  /** By the key of a shape, then by its literals that stay. */
  readonly #shapes = new Map<string, { readonly offer: Offer; readonly variants: Map<string, Borrowed> }>()
  #snapshot = 0 as Timestamp
  #began = 0

  /** What has happened since `begin`. */
  readonly #ran: { readonly number: number; readonly ms: number; readonly rows: number }[] = []
  #synced = 0
  #newText = ''
  #newUnnamed: Borrowed | 'none' | 'unchanged' = 'unchanged'
  /** What was answered; of that, since the last tally. */
  #text = ''
  #unnamed: Borrowed | 'none' | 'unchanged' = 'unchanged'
  #lastBegan = 0
  #lastMs = 0
  #transactions = 0
  #runs = new Map<number, Runs>()

  constructor(id: number, terms: Terms, mirrors: Mirrors) {
    this.id = id
    this.#terms = terms
    this.#mirrors = mirrors
    this.#gate = new Gate(terms.gate)
    this.#catalog = mirrors.catalog(terms.database, terms.catalogVersion)
    const host = contextHost(terms.session, this.#catalog, { notice: needsSession, checkInterrupts: NO_CHECK })
    this.#times = host
    this.context = new SessionContext(host)
    this.#x = {
      txn: readerOf([], mirrors.host.readerAt(this.#snapshot, false)),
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
  }

  get isRecalled(): boolean {
    return this.#gate.epoch !== this.#terms.epoch || !this.#gate.isOpen
  }

  begin(): void {
    this.#mirrors.asker = this
    const snapshot = this.#gate.enter(this.#terms.thread)
    if (snapshot !== this.#snapshot) this.#x.txn = readerOf([], this.#mirrors.host.readerAt(snapshot, false))
    this.#snapshot = snapshot
    this.#began = performance.now()
    this.#times.transactionStart = this.#times.statementStart = Math.max(microsAt(this.#began), this.#gate.clock)
    setDeadline(this.#began + ANSWER_MS_MAX, NO_CHECK)
    quoteAs(this.#terms.session)
  }

  /** `isWhole`: all that has come is answered. False: the answers must not be sent, and the loan is over. */
  end(isWhole: boolean): boolean {
    this.#gate.leave(this.#terms.thread)
    const ms = performance.now() - this.#began
    if (!isWhole || ms > ANSWER_MS_MAX || this.isRecalled) return false
    for (const each of this.#ran) this.#count(each.number, each.ms, each.rows)
    this.#transactions += this.#synced
    this.#ran.length = this.#synced = 0
    this.#text = this.#newText
    this.#unnamed = this.#newUnnamed
    this.#lastBegan = this.#times.statementStart
    this.#lastMs = ms
    return true
  }

  #count(number: number, ms: number, rows: number): void {
    let runs = this.#runs.get(number)
    if (runs === undefined)
      this.#runs.set(number, (runs = { calls: 0, rows: 0, totalMs: 0, minimumMs: ms, maximumMs: ms, squares: 0 }))
    countRun(runs, ms, rows)
  }

  /** undefined: nothing was answered since the last one. */
  tally(): Tally | undefined {
    if (this.#transactions === 0) return undefined
    const unnamed = this.#unnamed
    const tally: Tally = {
      transactions: this.#transactions,
      counts: countsOf(this.#x.counters, []),
      runs: this.#runs,
      text: this.#text,
      began: this.#lastBegan,
      ended: this.#lastBegan + Math.round(this.#lastMs * 1000),
      unnamed: typeof unnamed === 'string' ? unnamed : unnamed.offer.number,
    }
    this.#transactions = 0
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

  /** Of a Query message. */
  query(sql: string): { readonly statement: Borrowed; readonly parameters: readonly Value[] } {
    this.#newUnnamed = 'none'
    this.#newText = sql
    const shape = shapeOf(sql)
    let known = shape && this.#shapes.get(shape.key)
    const statement =
      (known ? known.variants.get(fixedText(known.offer.places!, shape!)) : this.#queries.get(sql)) ??
      this.#borrow({ by: 'query', sql })
    const { offer, types } = statement
    if (offer.places === undefined) {
      this.#queries.set(sql, statement)
      return { statement, parameters: [] }
    }
    if (known === undefined) this.#shapes.set(shape!.key, (known = { offer, variants: new Map() }))
    known.variants.set(fixedText(offer.places, shape!), statement)
    const parameters = valuesAt(offer.places.lifted, shape!).map((value, i) =>
      typeof value === 'string' ? types[i]!.input(value, -1, this.context) : value,
    )
    return { statement, parameters }
  }

  #keep(kept: Map<string, Borrowed>, key: string, wanted: Wanted): Borrowed {
    const statement = this.#borrow(wanted)
    kept.set(key, statement)
    return statement
  }

  #borrow(wanted: Wanted): Borrowed {
    const offer = (this.#mirrors.ask(wanted) as Offer | undefined) ?? needsSession()
    const catalog = this.#catalog
    const { nodes, operator } = this.#mirrors.compiled(offer.plan, catalog, true)
    if (offer.isPoint && !points.has(operator))
      points.set(operator, compilePoint(nodes[0]!, compileEnv(catalog, 'often')))
    return {
      offer,
      fields: offer.columns.map((column) => ({ ...column, type: catalog.type(column.typeOid) })),
      types: offer.parameterTypes.map((type) => catalog.type(type)),
      operator,
      point: points.get(operator),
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

  /** Gives up to `maxRows` rows (0: all) and says how many. With as many as that it is not complete, and is not counted. */
  run(statement: Borrowed, parameters: readonly Value[], maxRows: number, give: (row: Row) => void): number {
    const { offer, point } = statement
    const began = performance.now()
    this.#x.parameters = parameters
    let rows = 0
    if (point === undefined) rows = this.#rows(statement, maxRows, give)
    else {
      const row = point(this.#x as Execution)
      if (row !== undefined) {
        give(row)
        rows = 1
      }
    }
    if (maxRows === 0 || rows < maxRows) this.#ran.push({ number: offer.number, ms: performance.now() - began, rows })
    return rows
  }

  #rows({ operator, offer }: Borrowed, maxRows: number, give: (row: Row) => void): number {
    const x = { ...this.#x, outer: new Array<Value>(offer.outerSlots).fill(null), kept: new Map() }
    let rows = 0
    for (const step of runPlan(operator, x as Execution)) {
      if (step instanceof Pause) return needsSession()
      for (const row of step) {
        give(row)
        if (++rows === maxRows) return rows
      }
    }
    return rows
  }

  /** A transaction is over. */
  synced(): void {
    this.#synced++
  }
}
