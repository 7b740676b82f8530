/**
 * The extended protocol: Parse keeps a statement under a name, Bind makes a portal of it and its parameters, Describe tells
 * its rows, Execute runs it (whole, or a number of rows at a time), Sync ends the implicit transaction.
 */

import type { Node } from '@pgsql/types'
import type { Oid } from '../../storage/keys/brand.ts'
import { bindProcedureCall } from '../binder/binder.ts'
import { relationLock } from '../catalog/lock-names.ts'
import { Suspend } from '../executor/suspend.ts'
import { type ParsedStatement, parseQuery } from '../parser/parser.ts'
import { insufficientData, SqlError, sqlError } from '../types/error.ts'
import { OID } from '../types/oids.ts'
import { decodeUtf8 } from '../types/text/chars.ts'
import type { Value } from '../types/value.ts'
import type { Backend } from './backend.ts'
import { clockMicros } from './call-context.ts'
import { digestOf } from './nodes/signature.ts'
import { newPortal, type Portal } from './portal.ts'
import type { Named, NamedQueries } from './runs.ts'
import { selectInto } from './select-into.ts'
import { type Field, type Format, type MaybePromise, type Sink, wrongCount } from './session.ts'
import {
  bindContext,
  changedResult,
  inputModifier,
  isQueryNode,
  makeStatement,
  type ParameterUnits,
  type PreparedQuery,
  parameterTypesIn,
  prepareQuery,
  readOnce,
  refuseFailed,
  type Statement,
  sameFields,
  searchesVectors,
  untypedParameter,
  variantFor,
  withParameterTypes,
} from './statement.ts'
import { aborted } from './transaction.ts'
import {
  cannotRun,
  closeCursor,
  executeCursor,
  isReadAsCursor,
  locksAsItGives,
  nextSequence,
  openCursor,
} from './utilities/cursors.ts'
import { rowSink } from './utilities/query.ts'
import { utilityFor } from './utility.ts'

const WRONG_LENGTH = 'incorrect binary data format'
const LONG_PARAMETER_BYTES = 4096

export class ExtendedQuery implements NamedQueries {
  readonly #session: Backend

  constructor(session: Backend) {
    this.#session = session
  }

  /** Reading a literal or a parameter calls the checks of its domain, which may meet a lock. */
  #binding<T>(work: () => MaybePromise<T>): MaybePromise<T> {
    this.#session.transaction.refreshCatalog()
    return this.#session.guard(() => this.#session.runner.restartable(work))
  }

  parse(name: string, written: string, parameterTypes: readonly Oid[], rowsDigest?: string): MaybePromise<void> {
    this.#session.queryText = written
    // Also if this one fails.
    if (name === '') this.closeStatement(name)
    return this.#binding(() => {
      // What is wrong with the statement is said first.
      const store = (statement: Statement, fields?: readonly Field[]): void => {
        if (name !== '' && this.#session.prepared.has(name))
          throw sqlError('42P05', `prepared statement "${name}" already exists`)
        if (rowsDigest !== undefined && rowsDigest !== digestOf(fields)) throw changedResult()
        this.keepPrepared(name, statement, fields, false, written)
      }
      const sql = this.#session.strings.ofClient(written)
      this.#session.tellOfLongNames(sql)
      const { cache } = this.#session.path()
      const keep = (statement: Statement): void => {
        this.#session.checkFailed(statement)
        let fields: readonly Field[] | undefined
        if (statement.isQuery) {
          this.#session.ensureTransaction()
          fields = this.#settled(prepareQuery(this.#session, statement, true)).fields
        }
        store(statement.isQuery ? statement : this.#withInnerTypes(statement), fields)
      }
      const known = cache.extended(sql, parameterTypes)
      if (known !== undefined) return keep(known)
      const make = (parsed: readonly ParsedStatement[]): void => {
        if (parsed.length > 1) throw sqlError('42601', 'cannot insert multiple commands into a prepared statement')
        const node = parsed[0]?.node
        if (node === undefined) {
          store(makeStatement({ List: {} }, '', '', []))
          return
        }
        const statement = makeStatement(node, sql, sql, parameterTypes)
        cache.keepExtended(sql, parameterTypes, statement)
        const untagged = statement.isQuery ? withoutTag(sql) : undefined
        const earlier = untagged === undefined ? undefined : cache.extended(untagged, parameterTypes)?.prepared
        statement.prepared = earlier
        keep(statement)
        if (untagged !== undefined && statement.prepared !== earlier)
          cache.keepExtended(untagged, parameterTypes, { ...statement })
      }
      const parsed = parseQuery(sql)
      return parsed instanceof Promise ? this.#session.waits.interruptible(parsed, undefined).then(make) : make(parsed)
    })
  }

  /**
   * Parse fixes the columns and the parameters' types, so it waits for whoever is altering a relation that the statement uses, and then
   * begins again. So does Bind: only there do drivers expect to hear of other columns. Where nobody is, locks are left to Execute.
   */
  #settled(prepared: PreparedQuery): PreparedQuery {
    const { kv, pid, transaction } = this.#session
    if (kv.lockedObjects === 0) return prepared
    const { locks } = prepared.planned
    if (!locks.some(({ target }) => kv.excludesReader(target, pid))) return prepared
    // Partitions may still be pruned by the parameters.
    const named = new Set(Array.from(prepared.relationsUsed, (oid) => relationLock(this.#session, oid)))
    const needed = locks.filter(({ target }) => named.has(target))
    if (!needed.some(({ target }) => kv.excludesReader(target, pid))) return prepared
    const txn = transaction.beforeWaiting()
    // All of them, and in Execute's order: another would invite deadlocks.
    for (const { target, mode } of needed) {
      const granted = txn.lockTarget(target, mode, 'wait')
      if (granted instanceof Promise)
        throw new Suspend(
          granted.then(() => {}),
          'Lock',
        )
    }
    return prepared
  }

  /** CALL, and EXPLAIN, DECLARE and CREATE TABLE AS by their query, find their parameters' types as a query does, and fail where it does. */
  #withInnerTypes(statement: Statement): Statement {
    const { text, source, givenTypes } = statement
    const inner = innermost(statement.node)
    if (!('CallStmt' in inner) && !isQueryNode(inner)) {
      const untyped = givenTypes.indexOf(0 as Oid)
      if (untyped >= 0) throw untypedParameter(untyped + 1)
      return statement
    }
    this.#session.checkFailed(statement)
    this.#session.ensureTransaction()
    if (!('CallStmt' in inner)) {
      const query = makeStatement(inner, text, source, givenTypes)
      const { parameterTypes, parameterUnits } = this.#settled(prepareQuery(this.#session, query, true))
      return { ...statement, givenTypes: parameterTypes, parameterUnits }
    }
    const b = bindContext(this.#session, source, givenTypes, false)
    bindProcedureCall(b, inner.CallStmt.funccall!)
    return { ...statement, givenTypes: parameterTypesIn(b), parameterUnits: b.parameterUnits }
  }

  /** What has no name runs at once: it needs no copy of how it was read. */
  keepPrepared(
    name: string,
    statement: Statement,
    fields: readonly Field[] | undefined,
    fromSql: boolean,
    text: string,
  ): void {
    const { cache } = this.#session.path()
    const kept = name === '' ? statement : readOnce(this.#session, statement)
    const types = statement.prepared?.parameterTypes ?? statement.givenTypes
    this.#session.prepared.set(name, {
      statement: kept,
      cache,
      fields,
      types,
      fromSql,
      at: clockMicros(),
      text,
      runs: 0,
    })
  }

  /** Throws 26000. A statement bound under another search_path is bound anew under the present one. */
  #named(name: string): Named {
    const known = this.#session.prepared.get(name)
    if (known === undefined)
      throw sqlError(
        '26000',
        name === '' ? 'unnamed prepared statement does not exist' : `prepared statement "${name}" does not exist`,
      )
    const { cache } = this.#session.path()
    if (known.cache !== cache) {
      known.cache = cache
      known.statement = cache.counterpart(known.statement)
    }
    return known
  }

  preparedQuery(name: string): PreparedQuery {
    const known = this.#named(name)
    known.statement = withParameterTypes(this.#session, known.statement, known.types)
    const prepared = known.statement.prepared!
    if (prepared.fields !== known.fields) {
      if (!sameFields(prepared.fields, known.fields)) throw changedResult()
      known.fields = prepared.fields
    }
    return prepared
  }
  preparedStatement(name: string): Statement {
    return this.#named(name).statement
  }
  #portal(name: string): Portal {
    const known = this.#session.portals.get(name)
    if (known === undefined) throw sqlError('34000', `portal "${name}" does not exist`)
    return known
  }

  bind(
    portal: string,
    name: string,
    formats: readonly Format[],
    values: readonly (Buffer | null)[],
    resultFormats: readonly Format[],
  ): MaybePromise<void> {
    const bound = this.#binding(() => {
      const named = this.#named(name)
      let { statement } = named
      this.#session.queryText = statement.text
      this.#session.checkFailed(statement)
      if (portal !== '' && this.#session.portals.has(portal))
        throw sqlError('42P03', `cursor "${portal}" already exists`)
      let parameters: Value[] = []
      let prepared: PreparedQuery | undefined
      if (statement.isQuery) {
        this.#session.ensureTransaction()
        prepared = this.#settled(this.preparedQuery(name))
        statement = named.statement
        parameters = this.#parameters(prepared.parameterTypes, prepared.parameterUnits, formats, values, name)
        refuseFailed(prepared)
        if (prepared.peeks.length > 0 && searchesVectors(this.#session.catalog, prepared)) {
          statement = variantFor(this.#session, statement, prepared, parameters)
          prepared = statement.prepared ?? prepared
        }
      } else parameters = this.#parameters(statement.givenTypes, statement.parameterUnits, formats, values, name)
      const columns = prepared?.fields?.length
      if (resultFormats.length > 1 && columns !== undefined && resultFormats.length !== columns)
        throw sqlError(
          '08P01',
          `bind message has ${resultFormats.length} result formats but query has ${columns} columns`,
        )
      named.runs++
      this.closePortal(portal)
      const made = newPortal(portal, statement, parameters, resultFormats, prepared)
      made.searchPath = this.#session.settings.quick.searchPath
      if (this.#session.transaction.isInSavepoint) made.sequence = nextSequence(this.#session)
      this.#session.portals.set(portal, made)
    })
    if (portal === '') return bound
    return bound instanceof Promise ? bound.then(() => this.#takeSnapshot(portal)) : this.#takeSnapshot(portal)
  }

  /** For a portal that locks rows and may wait for its Execute. It shows as active meanwhile: a table's lock may be in the way. */
  #takeSnapshot(name: string): MaybePromise<void> {
    const portal = this.#session.portals.get(name)
    if (portal === undefined || !locksAsItGives(this.#session, portal)) return undefined
    return this.#session.guard(() => {
      this.#session.begin(portal.statement.text, this.#session.sink)
      // The unnamed one gets here at the Sync, and no other follows if it fails.
      this.#session.awaitsSync = name !== ''
      return openCursor(this.#session, portal)
    })
  }

  #parameters(
    types: readonly Oid[],
    units: ParameterUnits,
    formats: readonly Format[],
    values: readonly (Buffer | null)[],
    name: string,
  ): Value[] {
    if (values.length !== types.length) throw sqlError('08P01', wrongCount(name, values.length, types.length))
    if (formats.length > 1 && formats.length !== values.length)
      throw sqlError('08P01', `bind message has ${formats.length} parameter formats but ${values.length} parameters`)
    const result: Value[] = []
    for (let i = 0; i < values.length; i++) {
      const value = values[i]!
      if (value === null) {
        this.#session.catalog.type(types[i]!).checkNull?.(this.#session.context)
        result.push(null)
        continue
      }
      const format = formats.length === 0 ? 0 : formats.length === 1 ? formats[0]! : formats[i]!
      result.push(
        value.length < LONG_PARAMETER_BYTES
          ? this.#parameter(types[i]!, format, value, i + 1, units)
          : this.#longParameter(types[i]!, format, value, i + 1),
      )
    }
    return result
  }

  #parameter(type: Oid, format: Format, bytes: Buffer, number: number, units?: ParameterUnits): Value {
    if (format === 1) return this.#receive(type, bytes, number)
    const text = decodeUtf8(bytes)
    const modifier = type === OID.interval ? inputModifier(units, number, text) : -1
    return this.#session.catalog.type(type).input(text, modifier, this.#session.context)
  }

  /** A document of some megabytes takes a second to read: others are answered meanwhile. */
  #longParameter(type: Oid, format: Format, bytes: Buffer, number: number): Value {
    return this.#session.whileReading(() => this.#parameter(type, format, bytes, number))
  }

  /** Types have one error for a wrong length. PostgreSQL has one for too few bytes, and one for too many. */
  #receive(type: Oid, bytes: Buffer, number: number): Value {
    const { catalog, context } = this.#session
    try {
      return catalog.type(type).receive(bytes, 0, bytes.length, -1, context)
    } catch (error) {
      if (!(error instanceof SqlError && error.code === '22P03' && error.message.startsWith(WRONG_LENGTH))) throw error
      if (bytes.length < catalog.typeRow(type)!.length) throw insufficientData()
      throw sqlError('22P03', `${WRONG_LENGTH} in bind parameter ${number}`)
    }
  }

  describeStatement(name: string): MaybePromise<{ parameters: readonly Oid[]; fields: readonly Field[] | undefined }> {
    return this.#binding(() => {
      const { statement } = this.#named(name)
      if (!statement.isQuery)
        return {
          parameters: statement.givenTypes,
          fields: utilityFor(statement.tag)?.fields?.(this.#session, statement),
        }
      this.#session.checkFailed(statement)
      this.#session.ensureTransaction()
      const prepared = this.preparedQuery(name)
      return { parameters: prepared.parameterTypes, fields: prepared.fields }
    })
  }

  describePortal(name: string): MaybePromise<{ fields: readonly Field[] | undefined; formats: readonly Format[] }> {
    // Drivers ask before every Execute, and Bind has settled the answer.
    const bound = this.#session.portals.get(name)
    if (bound?.statement.isQuery === true || bound?.statement.tag === 'TransactionStmt')
      return { fields: bound.fields, formats: bound.formats }
    return this.#binding(() => {
      const portal = this.#portal(name)
      const { statement } = portal
      const isRun = portal.cursor !== undefined
      const fields = isRun ? portal.fields : utilityFor(statement.tag)?.fields?.(this.#session, statement)
      return { fields, formats: portal.formats }
    })
  }

  execute(name: string, maxRows: number, sink: Sink, mayBeFollowed: boolean): MaybePromise<void> {
    return this.#session.guard(() => {
      if (this.#session.transaction.block === 'failed' && !this.#session.portals.has(name)) throw aborted()
      const portal = this.#portal(name)
      const { statement } = portal
      this.#session.transaction.refreshCatalog()
      this.#session.begin(statement.text, sink)
      this.#session.awaitsSync = true
      this.#session.isInPipeline = mayBeFollowed
      this.#session.takeOver()
      this.#session.log.runs(statement, portal)
      if (statement.tag === 'List') {
        sink.emptyQuery()
        return undefined
      }
      this.#session.checkFailed(statement)
      if (portal.isBroken) throw cannotRun(portal)
      if (portal.prepared === undefined) return this.#executeUtility(portal, maxRows, sink)
      // What gives no rows runs once.
      if (portal.done && portal.fields === undefined) throw cannotRun(portal)
      portal.isBroken = true
      if (portal.fields !== undefined) sink.fields(portal.fields, portal.formats)
      const began = performance.now()
      const result = isReadAsCursor(this.#session, portal, maxRows)
        ? executeCursor(this.#session, portal, maxRows, sink)
        : this.#session.runner.runPortal(portal, maxRows, sink)
      const finish = (tag: string | undefined): void => {
        portal.isBroken = false
        if (tag !== undefined) this.#session.count(statement.text, began, tag)
        if (tag === undefined) sink.portalSuspended()
        else sink.commandComplete(tag)
      }
      return result instanceof Promise ? result.then(finish) : finish(result)
    })
  }

  /** With a row limit its rows are kept, so that they can be taken in portions. */
  #executeUtility(portal: Portal, maxRows: number, sink: Sink): MaybePromise<void> {
    const { statement } = portal
    const give = (): void => {
      const to = maxRows === 0 ? portal.pending.length : Math.min(portal.pending.length, portal.pendingAt + maxRows)
      const given = to - portal.pendingAt
      while (portal.pendingAt < to) sink.row(portal.pending[portal.pendingAt++]!)
      if (given === maxRows && maxRows > 0) sink.portalSuspended()
      else sink.commandComplete(portal.tag!.replace(/\d+$/, String(given)))
    }
    const fields = portal.done ? portal.fields : utilityFor(statement.tag)?.fields?.(this.#session, statement)
    if (portal.done && fields === undefined) throw cannotRun(portal)
    portal.done = true
    portal.fields = fields
    if (fields !== undefined) sink.fields(fields, portal.formats)
    if (portal.tag !== undefined) return give()
    portal.isBroken = true
    const began = performance.now()
    if (maxRows === 0 || fields === undefined) {
      const tag = this.#session.runner.runStatement(statement, portal.parameters, sink, false)
      const finish = (text: string): void => {
        // COMMIT and ROLLBACK end here; anything else waits for Sync.
        portal.tag = text
        portal.isBroken = false
        this.#session.count(statement.text, began, text)
        sink.commandComplete(text)
      }
      return tag instanceof Promise ? tag.then(finish) : finish(tag)
    }
    const tag = this.#session.runner.runStatement(
      statement,
      portal.parameters,
      rowSink(sink, (row) => portal.pending.push(row.slice())),
      false,
    )
    const finish = (text: string): void => {
      portal.tag = text
      portal.isBroken = false
      this.#session.count(statement.text, began, text)
      give()
    }
    return tag instanceof Promise ? tag.then(finish) : finish(tag)
  }

  closeStatement(name: string): void {
    this.#session.prepared.delete(name)
  }
  closePortal(name: string): void {
    const portal = this.#session.portals.get(name)
    if (portal !== undefined) closeCursor(this.#session, portal)
  }
  closePortalNow(portal: Portal): void {
    portal.steps?.return(undefined)
    portal.cursor?.rows?.close()
    portal.kept?.close()
    this.#session.portals.delete(portal.name)
  }

  sync(sink: Sink): MaybePromise<void> {
    // The unnamed portal mostly runs right behind its Bind, and is faster without a snapshot to keep.
    const waiting = this.#session.transaction.block === 'block' ? this.#takeSnapshot('') : undefined
    return waiting instanceof Promise ? waiting.then(() => this.#sync(sink)) : this.#sync(sink)
  }

  #sync(sink: Sink): MaybePromise<void> {
    return this.#session.guard(() => {
      this.#session.reachSync(sink)
      const end = (): void => {
        this.#session.idle()
      }
      if (this.#session.transaction.block === 'implicit') {
        const waiting = this.#session.transaction.commit()
        if (waiting !== undefined) {
          this.#session.beginSync()
          return waiting.then(end)
        }
      } else if (this.#session.transaction.block === 'idle') {
        // BEGIN and its kin are bound without a transaction, whose end would close their portals.
        for (const portal of this.#session.portals.values())
          if (portal.cursor?.held !== true) this.closePortalNow(portal)
      }
      end()
      return undefined
    })
  }
}

function innermost(node: Node): Node {
  if ('ExplainStmt' in node) return innermost(selectInto(node.ExplainStmt.query!))
  if ('DeclareCursorStmt' in node) return node.DeclareCursorStmt.query!
  return 'CreateTableAsStmt' in node ? node.CreateTableAsStmt.query! : node
}

/**
 * Tracing ends each text with a comment of its own. Gives the key of the plan that all of them share, which is no client's text.
 * Where the sign begins no comment, it stands in quotes, and only a second comment could end the text so.
 */
function withoutTag(sql: string): string | undefined {
  const at = sql.lastIndexOf('/*')
  const tag = at < 0 ? '' : sql.slice(at)
  return /^\/\*[^*\n\r]*\*\/;?$/.test(tag) && !tag.includes('--') ? `${sql.slice(0, at)}\0` : undefined
}
