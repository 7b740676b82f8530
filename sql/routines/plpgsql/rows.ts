/** SQL statements, PERFORM and EXECUTE, where their rows go, and RETURN NEXT and QUERY (PostgreSQL 15 manual, 43.5 and 43.6.1). */

import type { Node } from '@pgsql/types'
import type { Oid } from '../../../storage/keys/brand.ts'
import { carried } from '../../catalog/types/carried.ts'
import { RowStore } from '../../executor/memory/row-store.ts'
import type { Pause } from '../../executor/operator.ts'
import { sqlError } from '../../types/error.ts'
import { RecordValue, type Row, type Value } from '../../types/value.ts'
import { inside } from '../context.ts'
import {
  asRow,
  assignRow,
  type Columns,
  columnsOf,
  columnsOfValue,
  converted,
  rowOf,
  rowOfNulls,
  type Target,
} from './assign.ts'
import { compileCall } from './calls.ts'
import type { Compiler, StatementOf } from './compiler.ts'
import type { Wanted } from './expressions.ts'
import { askedBy, objectTo } from './extra-checks.ts'
import { generationOf } from './generation.ts'
import type { Frame, Task } from './machine.ts'
import { dynamic, type Given, locked, type Planned, queryRows, quickRow, type Ready, utilityRows } from './queries.ts'
import { attributesOf, notAssigned, type Variable } from './scope.ts'
import { asCursor, columnsOfFields, openSource } from './source.ts'
import { notOneRow } from './strict.ts'
import { contextOf } from './texts.ts'
import { compileTransactionEnd } from './transactions.ts'
import type { Fragment, Into, Statement } from './tree.ts'

type Sql = Exclude<
  Statement,
  StatementOf<
    | 'block'
    | 'null'
    | 'assign'
    | 'if'
    | 'case'
    | 'exit'
    | 'continue'
    | 'return'
    | 'loop'
    | 'while'
    | 'for-integer'
    | 'for-query'
    | 'for-execute'
    | 'foreach'
    | 'raise'
    | 'assert'
    | 'diagnostics'
    | 'open'
    | 'fetch'
    | 'close'
  >
>

export function compileSql(c: Compiler, statement: Sql): void {
  switch (statement.kind) {
    case 'sql':
      if (/^call\b/i.test(statement.query.text)) compileCall(c, statement)
      else compileStatement(c, statement)
      break
    case 'perform':
      compilePerform(c, statement)
      break
    case 'execute':
      compileExecute(c, statement)
      break
    case 'return-next':
      compileReturnNext(c, statement)
      break
    case 'return-query':
    case 'return-execute':
      compileReturnQuery(c, statement)
      break
    case 'commit':
    case 'rollback':
      compileTransactionEnd(c, statement)
      break
  }
}

// ── Statements ─────────────────────────────────────────────────────────────────────────────────────────────────

interface Destination {
  readonly strict: boolean
  readonly printsParameters: boolean | undefined
  readonly targets: readonly Target[]
}
const destination = (c: Compiler, into: Into | undefined): Destination | undefined =>
  into && {
    strict: into.strict,
    printsParameters: c.printsParameters,
    targets: into.targets.map((name) => c.target(name)),
  }

function compileStatement(c: Compiler, { line, query, into }: StatementOf<'sql'>): void {
  const isBlock = /^do\b/i.test(query.text)
  c.place(line, isBlock ? 'at DO' : 'at SQL statement')
  c.callsProcedures ||= isBlock
  const ready = c.query(query)
  const to = destination(c, into)
  const { slot } = c.found
  c.emit((next) => (frame) => {
    const statement = ready(frame)
    if ('utility' in statement) return utility(frame, statement, to, next)
    const row = to === undefined ? 'more' : quickRow(frame, statement, frame.values)
    if (row === 'more') return execute(frame, statement, frame.values, to, slot, next)
    frame.rowCount = row === undefined ? 0 : 1
    frame.values[slot] = row !== undefined
    if (row === undefined && to!.strict) throw notOneRow(frame, statement, frame.values, 0, to!.printsParameters)
    // It has acted, and its query may read what it assigns: it cannot be begun again.
    const { context } = frame.session
    context.retry = undefined
    assignRow(frame, to!.targets, row, columnsOf(statement.prepared))
    context.retry = frame
    return next
  })
}

function* execute(
  frame: Frame,
  query: Planned,
  parameters: readonly Value[],
  to: Destination | undefined,
  found: number,
  next: number,
): Task {
  const planned = yield* locked(frame, query, parameters)
  const { command } = planned.prepared.planned
  const hasRows = planned.prepared.fields !== undefined
  if (to !== undefined && !hasRows) throw noData()
  // Of a query that only reads no more rows are wanted than decide; what writes does all its work.
  const isCounted = to !== undefined && askedBy(frame.session, 'too_many_rows') !== undefined
  const wanted = to === undefined || command !== 'select' ? Number.POSITIVE_INFINITY : to.strict || isCounted ? 2 : 1
  let first: Row | undefined
  let count = 0
  const steps = queryRows(frame, planned, parameters, { wanted })
  try {
    let step = steps.next()
    for (; !step.done; step = steps.next()) {
      if (!Array.isArray(step.value)) {
        yield step.value
        continue
      }
      first ??= step.value[0]
      count += step.value.length
      if (count >= wanted) break
    }
    if (step.done) count = step.value
  } finally {
    steps.return(0)
  }
  // A handler of the errors below finds both.
  frame.rowCount = Math.min(count, wanted)
  frame.values[found] = count > 0
  if (to === undefined && hasRows)
    throw sqlError('42601', 'query has no destination for result data', {
      ...(command === 'select' ? { hint: 'If you want to discard the results of a SELECT, use PERFORM instead.' } : {}),
    })
  if (to !== undefined) {
    if (to.strict ? count !== 1 : count > 1 && command !== 'select')
      throw notOneRow(frame, planned, parameters, count, to.printsParameters)
    if (isCounted && count > 1)
      objectTo(frame.session, 'too_many_rows', () => notOneRow(frame, planned, parameters, count, to.printsParameters))
    assignRow(frame, to.targets, first && afterQuery(frame, planned, first), columnsOf(planned.prepared))
  }
  return next
}

/** Its functions and triggers, or others, may have altered types while it ran. */
function afterQuery(frame: Frame, { prepared }: Planned, row: Row): Row {
  frame.generation = generationOf(frame.session)
  return frame.taken(prepared.origin, row)
}

const noData = () => sqlError('42601', 'INTO used with a command that cannot return data')

function* utility(frame: Frame, statement: Ready, to: Destination | undefined, next: number): Task {
  deliver(frame, yield* outcomeOf(frame, statement, () => frame.values.slice()), to)
  return next
}

/** Of a statement that has run to its end. */
interface Outcome {
  readonly count: number
  readonly first?: Row | undefined
  /** Undefined: it is of a kind that gives no rows. */
  readonly columns?: Columns | undefined
}

function* outcomeOf(frame: Frame, ready: Ready, values: Given): Generator<Pause, Outcome, undefined> {
  if ('utility' in ready) {
    const { rows, fields, tag } = yield* utilityRows(frame, ready, values())
    // CREATE TABLE AS, CREATE MATERIALIZED VIEW and COPY tell their rows in the tag.
    const count = Number(/ (\d+)$/.exec(tag)?.[1] ?? rows.length)
    return { count, first: rows[0], columns: fields.length === 0 ? undefined : columnsOfFields(fields) }
  }
  let first: Row | undefined
  const planned = yield* locked(frame, ready, values())
  const steps = queryRows(frame, planned, values())
  try {
    let step = steps.next()
    for (; !step.done; step = steps.next()) {
      if (Array.isArray(step.value)) first ??= step.value[0]?.slice()
      else yield step.value
    }
    first &&= afterQuery(frame, planned, first)
    return { count: step.value, first, columns: planned.prepared.fields && columnsOf(planned.prepared) }
  } finally {
    steps.return(0)
  }
}

function deliver(frame: Frame, { count, first, columns }: Outcome, to: Destination | undefined): void {
  frame.rowCount = count
  if (to === undefined) return
  if (columns === undefined) throw noData()
  assignRow(frame, to.targets, first, columns)
}

function compilePerform(c: Compiler, { line, query }: StatementOf<'perform'>): void {
  c.place(line, 'at PERFORM')
  const ready = c.query(query)
  const { slot } = c.found
  c.emit((next) => (frame) => perform(frame, onlyQuery(ready(frame), 'PERFORM'), slot, next))
}
function* perform(frame: Frame, planned: Planned, found: number, next: number): Task {
  let count = 0
  for (const step of queryRows(frame, yield* locked(frame, planned, frame.values), frame.values)) {
    if (Array.isArray(step)) count += step.length
    else yield step
  }
  frame.rowCount = count
  frame.values[found] = count > 0
  return next
}

function onlyQuery(ready: Ready, what: string): Planned {
  if ('utility' in ready) throw sqlError('42601', `${what} needs a query`)
  return ready
}

// ── EXECUTE ────────────────────────────────────────────────────────────────────────────────────────────────────

interface Using {
  readonly values: readonly Value[]
  readonly types: readonly Oid[]
  readonly now: Given
}

export function compileUsing(c: Compiler, fragments: readonly Fragment[]): (frame: Frame) => Using {
  const types: Oid[] = []
  const evaluates = fragments.map((fragment, i) => c.value(fragment, undefined, ({ type }) => (types[i] = type)))
  return (frame) => {
    // Each type is taken at once: a later expression may call this function again, with other types.
    const given = evaluates.map((evaluate, i) => ({
      value: evaluate(frame),
      type: types[i]!,
      catalog: frame.generation.catalog,
    }))
    const now = () =>
      given.map(({ value, type, catalog }) =>
        carried(catalog, frame.generation.catalog, type, value, frame.session.context),
      )
    return { values: now(), types: given.map(({ type }) => type), now }
  }
}

export function textToRun(value: Value): string {
  if (value === null) throw sqlError('22004', 'query string argument of EXECUTE is null')
  return value as string
}

function compileExecute(c: Compiler, { line, text: fragment, into, using: fragments }: StatementOf<'execute'>): void {
  c.place(line, 'at EXECUTE')
  const text = c.text(fragment)
  const using = compileUsing(c, fragments)
  const to = destination(c, into)
  c.emit((next) => (frame) => {
    const sql = textToRun(text(frame))
    return executeText(frame, sql, using(frame), to, next)
  })
}

/** Every statement runs to its end; INTO takes the first row of the last one. */
function* executeText(frame: Frame, text: string, using: Using, to: Destination | undefined, next: number): Task {
  let last: Ready | undefined
  let outcome: Outcome = { count: 0 }
  for (const ready of dynamic(frame, text, using.types, using.values)) {
    if ('utility' in ready && isSelectInto(ready.utility.node))
      throw sqlError('0A000', 'EXECUTE of SELECT ... INTO is not implemented', {
        hint: 'You might want to use EXECUTE ... INTO or EXECUTE CREATE TABLE ... AS instead.',
      })
    last = ready
    outcome = yield* outcomeOf(frame, ready, using.now)
  }
  frame.rowCount = outcome.count
  if (to?.strict && outcome.columns !== undefined && outcome.count !== 1 && last !== undefined && 'prepared' in last)
    throw notOneRow(frame, last, using.values, outcome.count, to.printsParameters)
  deliver(frame, outcome, to)
  return next
}
const isSelectInto = (node: Node): boolean =>
  'CreateTableAsStmt' in node && node.CreateTableAsStmt.is_select_into === true

/** The one statement of a text, whose rows are to be looped over. */
export const dynamicCursor = (frame: Frame, text: Value, { types, values }: Using): Ready =>
  asCursor([...dynamic(frame, textToRun(text), types, values)])

// ── Sets ───────────────────────────────────────────────────────────────────────────────────────────────────────

function add(frame: Frame, values: readonly Value[]): void {
  frame.rows ??= new RowStore(frame.session.runner.newExecution(frame.session.transaction.ensure(), 0, []))
  const { catalog } = frame.generation
  frame.rowsUnder ??= []
  if (frame.rowsUnder.at(-1)?.catalog !== catalog) frame.rowsUnder.push({ first: frame.rows.count, catalog })
  frame.rows.add(values.map((value) => [value]))
}

const noSet = (what: string, at: number) =>
  sqlError('42804', `cannot use ${what} in a non-SETOF function`, { position: at + 1 })

function compileReturnNext(c: Compiler, { line, value, at }: StatementOf<'return-next'>): void {
  const { returns } = c
  c.place(line, 'at RETURN NEXT')
  if (!returns.isSet) throw noSet('RETURN NEXT', at)
  const { outs } = returns
  if (outs.length > 0) {
    if (value !== undefined)
      throw c.error('RETURN NEXT cannot have a parameter in function with OUT parameters', at, '42804')
    const types = outs.map((each) => each.type)
    const names = outs.map((each, i) => each.name || `column${i + 1}`)
    const rowNow = (frame: Frame): Value =>
      outs.length === 1
        ? frame.values[outs[0]!.slot]!
        : new RecordValue(
            outs.map((each) => frame.values[each.slot]!),
            types,
            names,
          )
    c.emit((next) => (frame) => {
      add(frame, [rowNow(frame)])
      return next
    })
    return
  }
  if (value === undefined) throw c.error('RETURN NEXT must have a parameter', at)
  let found: Wanted | undefined
  const isValue = returns.kind === 'value'
  const record = isValue ? recordVariable(c, value) : undefined
  if (record !== undefined) {
    c.emit((next) => (frame) => {
      const row = frame.values[record.slot]
      if (!(row instanceof RecordValue)) throw notAssigned(record)
      add(frame, [maker(c, frame, columnsOfValue(row), 'wrong record type supplied in RETURN NEXT')(row.values)])
      return next
    })
    return
  }
  const evaluate = c.value(value, isValue ? { type: returns.type, typmod: -1 } : undefined, (type) => {
    found = type
  })
  c.emit((next) => (frame) => {
    const given = evaluate(frame)
    const { catalog } = frame.session
    if (isValue) add(frame, [given])
    else if (given === null && catalog.typeRow(returns.type)?.kind === 'c')
      add(frame, [rowOfNulls(attributesOf(catalog, returns.type)!)])
    else add(frame, [asRow(frame, given, found!, returns.kind === 'row' ? returns.type : undefined)])
    return next
  })
}

/** A record that is returned by its name is a row of the result, of one column too; an expression is a value. */
function recordVariable(c: Compiler, { text }: Fragment): Variable | undefined {
  const name = text.trim()
  const found = /^[a-z_][\w$]*$/i.test(name) ? c.scope.find([name.toLowerCase()]) : undefined
  return found?.rest.length === 0 && found.variable.shape === 'record' ? found.variable : undefined
}

function compileReturnQuery(c: Compiler, statement: StatementOf<'return-query' | 'return-execute'>): void {
  const { line, at } = statement
  c.place(line, 'at RETURN QUERY')
  if (!c.returns.isSet) throw noSet('RETURN QUERY', at)
  if (statement.kind === 'return-query') {
    const ready = c.query(statement.query)
    c.emit((next) => (frame) => addRows(c, frame, [ready(frame)], () => frame.values, next))
    return
  }
  const text = c.text(statement.text)
  const using = compileUsing(c, statement.using)
  c.emit((next) => (frame) => {
    const sql = textToRun(text(frame))
    const given = using(frame)
    return addRows(c, frame, dynamic(frame, sql, given.types, given.values), given.now, next)
  })
}

function* addRows(c: Compiler, frame: Frame, statements: Iterable<Ready>, parameters: Given, next: number): Task {
  let count: number | undefined
  for (const statement of statements) {
    const ready = 'utility' in statement ? statement : yield* locked(frame, statement, parameters())
    const { columns, steps } = yield* openSource(frame, ready, parameters())
    const caller = { context: ready.fragment && contextOf(ready.fragment) }
    const make = inside(frame.session, caller, () => maker(c, frame, columns))
    count = 0
    for (const step of steps) {
      if (!Array.isArray(step)) {
        yield step
        continue
      }
      count += step.length
      add(frame, step.map(make))
    }
  }
  if (count === undefined) throw sqlError('42601', 'empty query does not return tuples')
  frame.rowCount = count
  frame.values[c.found.slot] = count > 0
  return next
}

/** From a query's row to what the function returns. */
function maker(
  { returns }: Compiler,
  frame: Frame,
  of: Columns,
  refusal = 'structure of query does not match function result type',
): (row: Row) => Value {
  const { kind, type } = returns
  // The only OUT parameter, if it is a row, takes the query's columns as its fields, or one column that is such a row.
  const isSpread = kind === 'row' && (of.types.length !== 1 || of.types[0] !== type)
  const outs = isSpread ? [] : returns.outs
  const wanted =
    outs.length > 0
      ? outs.map((each, i) => ({ name: each.name || `column${i + 1}`, type: each.type, typmod: each.typmod }))
      : kind === 'value'
        ? [{ name: '', type, typmod: -1 }]
        : kind === 'row'
          ? attributesOf(frame.session.catalog, type)!
          : undefined
  if (wanted === undefined) return (row) => new RecordValue(row, of.types, of.names)
  checkStructure(frame, wanted, of, refusal)
  if (kind === 'value' || outs.length === 1)
    return (row) => converted(frame, row[0]!, of.types[0]!, of.typmods[0]!, wanted[0]!)
  return (row) => rowOf(frame, wanted, row, of)
}

/** The columns' types have to be those of the function: no conversion, but of the length. */
function checkStructure(
  { session }: Frame,
  wanted: readonly (Wanted & { readonly name: string })[],
  of: Columns,
  refusal: string,
): void {
  const refuse = (detail: string) => sqlError('42804', refusal, { detail })
  if (wanted.length !== of.types.length)
    throw refuse(
      `Number of returned columns (${of.types.length}) does not match expected column count (${wanted.length}).`,
    )
  const name = (type: Oid): string => session.context.names.typeName(type) ?? String(type)
  wanted.forEach(({ type, name: column }, i) => {
    if (of.types[i] !== type)
      throw refuse(
        `Returned type ${name(of.types[i]!)} does not match expected type ${name(type)} in column ${column === '' ? i + 1 : `"${column}" (position ${i + 1})`}.`,
      )
  })
}
