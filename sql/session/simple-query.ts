/**
 * The simple protocol: one string with any number of statements. A statement whose literals can be lifted out shares
 * its plan with every other that differs in them alone; several statements share one implicit transaction.
 */

import { Suspend } from '../executor/suspend.ts'
import { type ParsedStatement, parseQuery } from '../parser/parser.ts'
import type { Backend } from './backend.ts'
import { familiarPieces, type Piece } from './lifting/familiar.ts'
import { type Lifted, runAs } from './lifting/lift.ts'
import { type Shape, shapeOf, TEXT_MAX } from './lifting/shape.ts'
import { comesAgain, type Filled, filled } from './lifting/trial.ts'
import { readsNothing } from './nodes/reach.ts'
import { stretchOver } from './scheduler.ts'
import type { MaybePromise, Sink } from './session.ts'
import { makeStatement, prepareQuery, type Statement } from './statement.ts'

/** Statements that end the implicit transaction wherever they stand in the string. */
const IMPLICIT_END = new Set(['TransactionStmt'])
const SEEN_MAX = 64

/** A kept statement; with a plan and its values if it is a lifted one. */
interface Kept {
  readonly statement: Statement
  readonly ready?: Filled
}

export class SimpleQuery {
  readonly #session: Backend
  /** Texts and shapes that have stood among others lately. */
  readonly #seen = new Set<string>()

  constructor(session: Backend) {
    this.#session = session
  }

  query(written: string, sink: Sink): MaybePromise<void> {
    this.#session.begin(written, sink)
    return this.#session.guard(() => {
      this.#session.prepared.delete('')
      this.#session.extended.closePortal('')
      this.#session.takeOver()
      const sql = this.#session.strings.ofClient(written)
      this.#session.tellOfLongNames(sql)
      const { cache } = this.#session.path()
      // A thread that has borrowed the connection would take the literals of a known shape for standard ones.
      const shape = this.#session.settings.live.standardStrings ? shapeOf(sql) : undefined
      const lifted = shape === undefined ? undefined : cache.shapes.find(shape)
      if (lifted !== undefined) return this.#runLifted(lifted, shape!, sql, sink)
      const known = cache.simple.get(sql)
      if (known !== undefined) return this.#only(known, sink)
      const pieces = shape === undefined ? familiarPieces(sql, cache) : undefined
      if (pieces !== undefined) return this.#several(sql, pieces, sink)
      const parsed = parseQuery(sql)
      if (shape !== undefined && !(parsed instanceof Promise) && parsed.length === 1) {
        const made = cache.shapes.lift(shape, parsed[0]!.node, sql, this.#session.catalog.version)
        if (made !== undefined) return this.#runLifted(made, shape, sql, sink)
      }
      return parsed instanceof Promise
        ? this.#session.waits.interruptible(parsed, undefined).then((list) => this.#several(sql, list, sink))
        : this.#several(sql, parsed, sink)
    })
  }

  #several(sql: string, given: readonly Piece[], sink: Sink): MaybePromise<void> {
    let parsed = given
    if (parsed.length === 0) {
      // An Execute without its Sync may have come before.
      const committing = this.#endImplicit()
      return committing === undefined ? sink.emptyQuery() : committing.then(() => sink.emptyQuery())
    }
    if (parsed.length === 1) {
      const statement = makeStatement(parsed[0]!.node, sql, sql, [])
      this.#session.path().cache.keepSimple(sql, statement)
      return this.#only(statement, sink)
    }
    this.#session.severalStatements = true
    /** `began`: when this message had its turn. */
    const run = (at: number, began = performance.now()): MaybePromise<void> => {
      for (let i = at; i < parsed.length; i++) {
        const { node, text, isBorrowed } = parsed[i]!
        const isLast = i === parsed.length - 1
        if (i > 0) {
          this.#session.startTimeout()
          this.#session.reportEncoding()
        }
        const statement = makeStatement(node, text, sql, [])
        const asWritten = (): MaybePromise<void> =>
          isBorrowed === true
            ? this.#withParsed(sql, (list) => {
                parsed = list
                return this.#runSimple(makeStatement(list[i]!.node, text, sql, []), sink, isLast)
              })
            : this.#runSimple(statement, sink, isLast)
        const refreshed =
          i > 0 && !('VariableSetStmt' in node || readsNothing(node))
            ? this.#session.passage?.refreshWithin()
            : undefined
        const waiting =
          refreshed === undefined
            ? this.#amongSeveral(statement, sink, isLast, asWritten)
            : this.#session.waits
                .interruptible(refreshed, undefined)
                .then(() => this.#amongSeveral(statement, sink, isLast, asWritten))
        if (waiting instanceof Promise) return isLast ? waiting : waiting.then(() => goOn(i + 1, began))
        if (!isLast && stretchOver(began)) return this.#session.waits.turn().then(() => run(i + 1))
      }
      return undefined
    }
    const goOn = (at: number, began: number): MaybePromise<void> =>
      stretchOver(began) ? this.#session.waits.turn().then(() => run(at)) : run(at, began)
    return run(0)
  }

  /** With the plan that it would have on its own. Whatever keeps it from having one is told at its place in the whole string. */
  #amongSeveral(
    written: Statement,
    sink: Sink,
    isLast: boolean,
    asWritten: () => MaybePromise<void>,
  ): MaybePromise<void> {
    const { transaction, runner, settings } = this.#session
    if (!written.isQuery || written.text.length > TEXT_MAX || !settings.live.standardStrings) return asWritten()
    this.#session.checkFailed(written)
    this.#session.ensureTransaction(written.tag)
    transaction.refreshCatalog()
    const run = (read: Kept | undefined): MaybePromise<void> => this.#runKept(read, sink, isLast, asWritten)
    const read = runner.restartable(() => this.#readKept(written.text))
    return read instanceof Promise ? read.then(run) : run(read)
  }

  #readKept(text: string): Kept | undefined {
    const { cache } = this.#session.path()
    const shape = shapeOf(text)
    let lifted = shape && cache.shapes.find(shape)
    let statement = cache.simple.get(text)
    if (shape !== undefined && (lifted ?? statement) === undefined) {
      const node = this.#parsedIfSeen(shape.key, text)
      lifted = node && cache.shapes.lift(shape, node, text, this.#session.catalog.version)
    }
    if (lifted !== undefined) return this.#readLifted(lifted, shape!, text)
    if (statement === undefined) {
      const node = this.#parsedIfSeen(text, text)
      if (node === undefined) return undefined
      cache.keepSimple(text, (statement = makeStatement(node, text, text, [])))
    }
    try {
      prepareQuery(this.#session, statement, false)
      return { statement }
    } catch (error) {
      if (!comesAgain(error)) throw error
      return undefined
    }
  }

  /** What is kept has to be parsed on its own, which is wasted on the statements of a script that come only once. */
  #parsedIfSeen(key: string, text: string): ParsedStatement['node'] | undefined {
    if (this.#seen.delete(key)) {
      const parsed = parseQuery(text)
      if (!(parsed instanceof Promise)) return parsed[0]!.node
      // The grammar is being loaded anew. The statement runs as it was parsed before.
      parsed.catch(() => {})
    }
    if (this.#seen.size >= SEEN_MAX) this.#seen.clear()
    this.#seen.add(key)
    return undefined
  }

  /** A statement whose literals became parameters. A literal that cannot be read fails as it stands in the text. */
  #runLifted(lifted: Lifted, shape: Shape, sql: string, sink: Sink): MaybePromise<void> {
    this.#session.severalStatements = false
    this.#session.checkFailed(lifted.statement)
    this.#session.ensureTransaction(lifted.statement.tag)
    this.#session.transaction.refreshCatalog()
    const run = (read: Kept | undefined): MaybePromise<void> =>
      this.#runKept(read, sink, true, () => this.#runWritten(sql, sink))
    const read = this.#session.runner.restartable(() => this.#readLifted(lifted, shape, sql))
    return read instanceof Promise ? read.then(run) : run(read)
  }

  #readLifted(lifted: Lifted, shape: Shape, text: string): Kept | undefined {
    const ready = filled(this.#session, lifted, shape)
    return ready && { statement: runAs(lifted, this.#session.userOid, text), ready }
  }

  #runKept(kept: Kept | undefined, sink: Sink, last: boolean, asWritten: () => MaybePromise<void>): MaybePromise<void> {
    if (kept === undefined) return asWritten()
    const { statement, ready } = kept
    if (ready === undefined) return this.#runSimple(statement, sink, last)
    // The catalog changed before it could begin: its literals may now be of other types.
    const anew = (error: unknown): MaybePromise<void> => {
      if (!(error instanceof Suspend)) throw error
      return asWritten()
    }
    this.#session.log.runs(statement)
    const finish = this.#finisher(statement, sink, last)
    let tag: MaybePromise<string>
    try {
      tag = this.#session.runner.runQuery(statement, ready.prepared, ready.parameters, sink, true)
    } catch (error) {
      return anew(error)
    }
    return tag instanceof Promise ? tag.then(finish, anew) : finish(tag)
  }

  #runWritten(sql: string, sink: Sink): MaybePromise<void> {
    const known = this.#session.path().cache.simple.get(sql)
    if (known !== undefined) return this.#only(known, sink)
    return this.#withParsed(sql, (list) => this.#several(sql, list, sink))
  }

  #withParsed(sql: string, use: (list: ParsedStatement[]) => MaybePromise<void>): MaybePromise<void> {
    const parsed = parseQuery(sql)
    return parsed instanceof Promise ? this.#session.waits.interruptible(parsed, undefined).then(use) : use(parsed)
  }

  #only(statement: Statement, sink: Sink): MaybePromise<void> {
    this.#session.severalStatements = false
    return this.#runSimple(statement, sink, true)
  }

  #runSimple(statement: Statement, sink: Sink, last: boolean): MaybePromise<void> {
    this.#session.log.runs(statement)
    const finish = this.#finisher(statement, sink, last)
    const tag = this.#session.runner.runStatement(statement, [], sink, true)
    return tag instanceof Promise ? tag.then(finish) : finish(tag)
  }

  /** For a statement that begins now. The last one's implicit transaction is committed before its tag is sent. */
  #finisher(statement: Statement, sink: Sink, last: boolean): (tag: string) => MaybePromise<void> {
    const began = performance.now()
    return (tag) => {
      this.#session.count(statement.text, began, tag)
      if (last || IMPLICIT_END.has(statement.tag)) {
        const waiting = this.#endImplicit()
        if (waiting !== undefined) return waiting.then(() => sink.commandComplete(tag))
      }
      sink.commandComplete(tag)
      return undefined
    }
  }

  #endImplicit(): Promise<void> | undefined {
    return this.#session.transaction.block === 'implicit' ? this.#session.transaction.commit() : undefined
  }
}
