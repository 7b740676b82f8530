/**
 * Cursors (PostgreSQL 15 manual, 43.7): a variable of type refcursor holds the name of a portal, which OPEN makes as DECLARE does
 * and FETCH, MOVE and CLOSE use as those of SQL. A cursor that is declared with its query is opened with that.
 */
import type { FetchStmt, Node } from '@pgsql/types'
import type { Portal, Portals } from '../../session/portal.ts'
import { selectInto } from '../../session/select-into.ts'
import { makeStatement, type Statement as Prepared } from '../../session/statement.ts'
import { closeByName, closeCursor, declareOverRows, nextAtHand } from '../../session/utilities/cursors.ts'
import { utilityFor } from '../../session/utility.ts'
import { sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import type { Value } from '../../types/value.ts'
import { assignRow, type Columns, columnsOf, put } from './assign.ts'
import type { Compiler, StatementOf } from './compiler.ts'
import type { Evaluate } from './expressions.ts'
import type { Frame, Task } from './machine.ts'
import {
  commandOf,
  onlyStatement,
  type Ready,
  renew,
  type Steps,
  treeOf,
  type UtilityText,
  utilityRows,
} from './queries.ts'
import { compileUsing, textToRun } from './rows.ts'
import { Scope, type Variable } from './scope.ts'
import { columnsOfFields, SHOWING } from './source.ts'
import { compileTaking, type Ending, endingOf, loopTargets, OpenRows, openRows } from './taking.ts'
import { contextIn } from './texts.ts'
import type { CursorArguments, FetchDirection, Fragment, Statement } from './tree.ts'

const INTEGER = { type: OID.int4, typmod: -1 }
const OPTION = { scroll: 2, noScroll: 4 } as const

export function compileCursor(c: Compiler, statement: StatementOf<'open' | 'fetch' | 'close'>): void {
  switch (statement.kind) {
    case 'open':
      compileOpen(c, statement)
      break
    case 'fetch':
      compileFetch(c, statement)
      break
    case 'close': {
      c.place(statement.line, 'at CLOSE')
      const variable = cursorVariable(c, statement.cursor)
      c.emit((next) => (frame) => {
        closeByName(frame.session, portalName(frame, variable))
        return next
      })
    }
  }
}

function cursorVariable(c: Compiler, name: StatementOf<'close'>['cursor']): Variable {
  const { variable, field } = c.target(name, false)
  if (field !== undefined) throw c.error('cursor variable must be a simple variable', name.at, '42804')
  if (variable.type !== OID.refcursor)
    throw c.error(`variable "${variable.name}" must be of type cursor or refcursor`, name.at, '42804')
  return variable
}

function portalName(frame: Frame, { name, slot }: Variable): string {
  const value = frame.values[slot]
  if (value === null) throw sqlError('22004', `cursor variable "${name}" is null`)
  return value as string
}

// ── OPEN ───────────────────────────────────────────────────────────────────────────────────────────────────────

/** Gives a cursor's parameters the values of a call. */
function compileArguments(
  c: Compiler,
  { name, cursor }: Variable,
  given: CursorArguments | undefined,
  at: number,
): (frame: Frame) => void {
  const parameters = cursor?.parameters ?? []
  if (given === undefined) {
    if (parameters.length > 0) throw c.error(`cursor "${name}" has arguments`, at)
    return () => {}
  }
  if (parameters.length === 0) throw c.error(`cursor "${name}" has no arguments`, given.at)
  const places = new Map<Variable, Evaluate>()
  given.values.forEach(({ name: named, value }, i) => {
    const parameter = named === undefined ? parameters[i] : parameters.find((each) => each.name === named)
    if (parameter === undefined)
      throw named === undefined
        ? c.error(`too many arguments for cursor "${name}"`, value.at)
        : c.error(`cursor "${name}" has no argument named "${named}"`, value.at)
    if (places.has(parameter))
      throw c.error(`value for parameter "${parameter.name}" of cursor "${name}" specified more than once`, value.at)
    places.set(parameter, c.value(value, parameter))
  })
  if (places.size < parameters.length) throw c.error(`not enough arguments for cursor "${name}"`, given.at)
  return (frame) => {
    const values = [...places].map(([parameter, evaluate]) => ({ parameter, value: evaluate(frame) }))
    for (const { parameter, value } of values) put(frame, parameter, value)
  }
}

function compileOpen(c: Compiler, statement: StatementOf<'open'>): void {
  const { line, cursor, query, text, scroll } = statement
  c.place(line, 'at OPEN')
  const variable = cursorVariable(c, cursor)
  const bound = variable.cursor
  if (text !== undefined) {
    const evaluate = c.text(text)
    const using = compileUsing(c, statement.using)
    c.emit((next) => (frame) => {
      const sql = textToRun(evaluate(frame))
      const { now, types } = using(frame)
      renew(frame)
      const inner = makeStatement(onlyStatement(sql), sql, sql, types)
      return open(frame, variable, { inner }, now(), scroll, next)
    })
    return
  }
  if (query === undefined && bound === undefined) throw c.error('syntax error at or near ";"', cursor.at)
  if (query !== undefined && bound !== undefined) throw c.error('syntax error at or near "FOR"', query.at)
  const fill = query === undefined ? compileArguments(c, variable, statement.arguments, cursor.at) : () => {}
  const source = sourceOf(c, bound?.scope ?? c.scope, query ?? bound!.declaration.query)
  c.emit((next) => (frame) => {
    fill(frame)
    return open(frame, variable, source(frame), frame.values.slice(), bound?.declaration.scroll ?? scroll, next)
  })
}

/** What a cursor is opened for. A query of the body keeps its plan as any other: `ready` gives that. */
interface Source {
  readonly inner: Prepared
  readonly ready?: (frame: Frame) => Ready
}

function sourceOf(c: Compiler, scope: Scope, fragment: Fragment): (frame: Frame) => Source {
  const { text } = fragment
  const ready = c.query(fragment, scope)
  return (frame) => {
    renew(frame)
    const { b, variables } = contextIn(frame, c, scope, text)
    return { inner: { ...makeStatement(treeOf(fragment), text, text, b.parameters), variables }, ready }
  }
}

function* open(
  frame: Frame,
  variable: Variable,
  { inner, ready }: Source,
  parameters: readonly Value[],
  scroll: boolean | undefined,
  next: number,
): Task {
  const { portals } = frame.session
  const given = frame.values[variable.slot] as string | null
  if (given !== null && portals.has(given)) throw sqlError('42P03', `cursor "${given}" already in use`)
  if (given === null && variable.constant) throw sqlError('22005', `variable "${variable.name}" is declared CONSTANT`)
  const name = given ?? freeName(portals)
  if (SHOWING.has(inner.tag) && utilityFor(inner.tag)?.fields?.(frame.session, inner) !== undefined) {
    const shown = yield* utilityRows(frame, { utility: inner, fragment: undefined }, parameters)
    declareOverRows(frame.session, name, inner, shown, scroll === true)
    frame.values[variable.slot] = name
    return next
  }
  const givesRows = inner.tag === 'SelectStmt' || (inner.isQuery && 'returningClause' in Object.values(inner.node)[0]!)
  if (!givesRows) throw sqlError('42P11', `cannot open ${commandOf(inner.tag)} query as cursor`)
  const planned = ready?.(frame)
  const keptPlan = planned !== undefined && 'prepared' in planned ? planned.prepared : undefined
  yield* utilityRows(frame, declaring({ ...ofFrame(frame, inner), keptPlan }, name, scroll), parameters)
  frame.values[variable.slot] = name
  return next
}

const ofFrame = ({ isVolatile }: Frame, statement: Prepared): Prepared => ({ ...statement, readsAsCaller: !isVolatile })

function declaring(inner: Prepared, name: string, scroll: boolean | undefined): UtilityText {
  const options = scroll === undefined ? 0 : scroll ? OPTION.scroll : OPTION.noScroll
  const node: Node = { DeclareCursorStmt: { portalname: name, options, query: selectInto(inner.node) } }
  return {
    utility: { ...inner, node, tag: 'DeclareCursorStmt', isQuery: false, isOpened: true },
    fragment: { text: inner.text, at: 0, kind: 'statement' },
  }
}

const lastNumbers = new WeakMap<Portals, number>()

/** No name is given twice: a variable keeps its cursor's name after CLOSE, and may open it again. */
function freeName(portals: Portals): string {
  let number = (lastNumbers.get(portals) ?? 0) + 1
  while (portals.has(`<unnamed portal ${number}>`)) number++
  lastNumbers.set(portals, number)
  return `<unnamed portal ${number}>`
}

// ── FETCH ──────────────────────────────────────────────────────────────────────────────────────────────────────

function compileFetch(c: Compiler, { line, cursor, direction, into }: StatementOf<'fetch'>): void {
  c.place(line, into === undefined ? 'at MOVE' : 'at FETCH')
  const variable = cursorVariable(c, cursor)
  const targets = into?.targets.map((name) => c.target(name))
  const count = typeof direction.count === 'object' ? c.value(direction.count, INTEGER) : undefined
  const { slot } = c.found
  c.emit((next) => (frame) => {
    const name = portalName(frame, variable)
    const many = count?.(frame)
    if (many === null) throw sqlError('22004', 'relative or absolute cursor position is null')
    return fetch(
      frame,
      fetching(direction, name, many as number | undefined, targets === undefined),
      name,
      targets,
      slot,
      next,
    )
  })
}

function* fetch(
  frame: Frame,
  node: FetchStmt,
  name: string,
  targets: Parameters<typeof assignRow>[1] | undefined,
  found: number,
  next: number,
): Task {
  const portal = frame.session.portals.get(name)
  if (portal === undefined) throw sqlError('34000', `cursor "${name}" does not exist`)
  const isNext =
    Number(node.howMany) === 1 && (node.direction === 'FETCH_FORWARD' || node.direction === 'FETCH_RELATIVE')
  let row = isNext ? nextAtHand(frame.session, portal) : ('more' as const)
  let count = row === undefined ? 0 : 1
  if (row === 'more') {
    const text = node.ismove ? 'MOVE' : 'FETCH'
    const utility = ofFrame(frame, makeStatement({ FetchStmt: node }, text, text, []))
    const { rows, tag } = yield* utilityRows(frame, { utility, fragment: undefined }, [])
    row = rows[0]
    count = Number(tag.slice(tag.indexOf(' ') + 1))
  }
  if (targets !== undefined) {
    const columns: Columns =
      portal.prepared === undefined ? columnsOfFields(portal.fields ?? []) : columnsOf(portal.prepared)
    assignRow(frame, targets, row, columns)
  }
  frame.rowCount = count
  frame.values[found] = count > 0
  return next
}

const ALL = '9223372036854775807'

function fetching(direction: FetchDirection, name: string, given: number | undefined, ismove: boolean): FetchStmt {
  const { kind, count } = direction
  const howMany = count === 'all' ? ALL : (given ?? (count as number))
  const word = {
    relative: 'FETCH_RELATIVE',
    absolute: 'FETCH_ABSOLUTE',
    forward: 'FETCH_FORWARD',
    backward: 'FETCH_BACKWARD',
  }
  return {
    direction: word[kind] as NonNullable<FetchStmt['direction']>,
    howMany: howMany as never,
    portalname: name,
    ismove,
  }
}

// ── FOR over a cursor ──────────────────────────────────────────────────────────────────────────────────────────

/** The cursor is open while the loop runs, and its rows are the loop's. */
export function compileCursorLoop(
  c: Compiler,
  loop: StatementOf<'for-query'>,
  variable: Variable,
  compileAll: (c: Compiler, statements: readonly Statement[]) => void,
): void {
  const { cursor } = variable
  if (cursor === undefined) throw c.error('cursor FOR loop must use a bound cursor variable', loop.cursor!.at)
  c.place(loop.line, 'at FOR over cursor')
  const fill = compileArguments(c, variable, loop.arguments, loop.cursor!.at)
  const [name] = loop.targets
  if (loop.targets.length > 1 || name!.path.length > 1)
    throw c.error('cursor FOR loop must have only one target variable', name!.at)
  // The variable is the loop's own, and the cursor's arguments do not see it.
  c.scope = new Scope(c.scope, loop.label)
  c.scope.add(name!.path[0]!, c.variable(name!.path[0]!, OID.record))
  const targets = loopTargets(c, loop.targets)
  const number = c.loops++
  const { query, scroll } = cursor.declaration
  const ending = endingOf(c, loop)
  const mayBeNamed = CURSOR_USES.test(c.source) || isHandedOn(c.source, variable)
  const ready = c.query(query, cursor.scope)
  const source = sourceOf(c, cursor.scope, query)
  c.emit((next) => (frame) => {
    fill(frame)
    if (!mayBeNamed) return openLoop(frame, number, variable, ready(frame), ending(frame), next)
    return openPortal(frame, number, variable, source(frame), scroll, next)
  })
  compileTaking(c, loop, number, targets, compileAll)
}

/** Where the body could name the cursor, it has to be one: WHERE CURRENT OF, FETCH. */
const CURSOR_USES = /\b(?:current\s+of|fetch|move|close)\b|\bcurrent\s*(?:\/\*|--)/i
/** What may be the arguments of calls: a function could fetch from a cursor among them. */
const ARGUMENTS = /(?:[(,]|=>|:=)\s*"?([\p{L}\p{N}_$]+)"?\s*(?=[,)])/gu

const isHandedOn = (source: string, { name }: Variable): boolean =>
  [...source.matchAll(ARGUMENTS)].some(([, word]) => word === name || word!.toLowerCase() === name)

function* openPortal(
  frame: Frame,
  number: number,
  variable: Variable,
  source: Source,
  scroll: boolean | undefined,
  next: number,
): Task {
  yield* open(frame, variable, source, frame.values.slice(), scroll, next)
  const name = portalName(frame, variable)
  ;(frame.loops[number] as OpenRows | undefined)?.close()
  const portal = frame.session.portals.get(name)!
  portal.cursor!.isOfLoop = true
  frame.loops[number] = new OpenRows(columnsOf(portal.prepared!), portalRows(frame, portal))
  return next
}

/** Row by row: the cursor stands on the one that the loop has. */
function* portalRows(frame: Frame, portal: Portal): Steps {
  const { name } = portal
  const utility = ofFrame(
    frame,
    makeStatement({ FetchStmt: fetching(NEXT, name, undefined, false) }, 'FETCH', 'FETCH', []),
  )
  try {
    for (;;) {
      // PostgreSQL refuses the CLOSE itself. Here a body may close the cursor on its way out of the loop.
      if (frame.session.portals.get(name) !== portal) throw sqlError('24000', `cannot drop pinned portal "${name}"`)
      let row = nextAtHand(frame.session, portal)
      if (row === 'more') row = (yield* utilityRows(frame, { utility, fragment: undefined }, [])).rows[0]
      if (row === undefined) return 0
      yield [[...row]]
    }
  } finally {
    const left = frame.session.portals.get(name)
    if (left !== undefined) closeCursor(frame.session, left)
  }
}
const NEXT: FetchDirection = { kind: 'relative', count: 1 }

function* openLoop(frame: Frame, number: number, variable: Variable, ready: Ready, ending: Ending, next: number): Task {
  const name = frame.values[variable.slot] as string | null
  if (name !== null && frame.session.portals.has(name)) throw sqlError('42P03', `cursor "${name}" already in use`)
  ;(frame.loops[number] as OpenRows | undefined)?.close()
  frame.loops[number] = yield* openRows(frame, ready, () => frame.values, ending)
  return next
}
