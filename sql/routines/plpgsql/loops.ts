/** LOOP, WHILE, FOR and FOREACH (PostgreSQL 15 manual, 43.6.5 to 43.6.7). A loop over rows is open while its body runs. */

import type { Catalog } from '../../catalog/catalog.ts'
import { carried } from '../../catalog/types/carried.ts'
import { sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import { ArrayValue, RecordValue, type Value } from '../../types/value.ts'
import { assignRow, assignValue, columnsOfValue } from './assign.ts'
import type { Compiler, StatementOf } from './compiler.ts'
import { compileCursorLoop } from './cursors.ts'
import type { Wanted } from './expressions.ts'
import { back, type Frame, type Task } from './machine.ts'
import type { Given, Ready } from './queries.ts'
import { compileUsing, dynamicCursor } from './rows.ts'
import { Scope } from './scope.ts'
import {
  type CompileAll,
  compileBody,
  compileTaking,
  type Ending,
  endingOf,
  type Loop,
  loopTargets,
  type OpenRows,
  openRows,
} from './taking.ts'

export function compileLoop(c: Compiler, loop: Loop, compileAll: CompileAll): void {
  const outer = c.scope
  c.scope = new Scope(outer, loop.label)
  switch (loop.kind) {
    case 'loop':
    case 'while':
      compileEndless(c, loop, compileAll)
      break
    case 'for-integer':
      compileInteger(c, loop, compileAll)
      break
    case 'for-query':
    case 'for-execute':
      compileRows(c, loop, compileAll)
      break
    case 'foreach':
      compileForeach(c, loop, compileAll)
      break
  }
  c.scope = outer
}

function compileEndless(c: Compiler, loop: StatementOf<'loop' | 'while'>, compileAll: CompileAll): void {
  const start = c.next
  const done = c.label()
  if (loop.kind === 'while') {
    c.place(loop.line, 'at WHILE')
    const condition = c.isTrue(loop.condition)
    c.emit((next) => (frame) => (condition(frame) === true ? next : done.at))
  }
  const again = (): void => {
    c.place(loop.line, loop.kind === 'while' ? 'at WHILE' : 'at LOOP')
    c.emit(() => (frame) => back(frame, start))
  }
  compileBody(c, loop, compileAll, again, () => c.set(done))
}

// ── Integers ───────────────────────────────────────────────────────────────────────────────────────────────────

const INTEGER: Wanted = { type: OID.int4, typmod: -1 }
const INTEGER_MAX = 2147483647

function compileInteger(c: Compiler, loop: StatementOf<'for-integer'>, compileAll: CompileAll): void {
  const { reverse, line } = loop
  c.place(line, 'at FOR with integer loop variable')
  const from = c.value(loop.from, INTEGER)
  const to = c.value(loop.to, INTEGER)
  const by = loop.by === undefined ? undefined : c.value(loop.by, INTEGER)
  const name = loop.variable.path[0]!
  const { slot } = c.variable(name, OID.int4)
  // The bounds are bound when they first run, and must not see the loop's variable then.
  c.scope = new Scope(c.scope, loop.label)
  c.scope.add(name, c.variables[slot]!)
  // The body may change the variable; where the loop is does not depend on it.
  const [at, last, step] = [c.slot(), c.slot(), c.slot()]
  const done = c.label()
  const { found } = c
  c.emit((next) => (frame) => {
    const { values } = frame
    const lower = bound(from(frame), 'lower bound of FOR loop')
    const upper = bound(to(frame), 'upper bound of FOR loop')
    const size = by === undefined ? 1 : bound(by(frame), 'BY value of FOR loop')
    if (size <= 0) throw sqlError('22023', 'BY value of FOR loop must be greater than zero')
    const isAny = reverse ? lower >= upper : lower <= upper
    if (!isAny) {
      values[found.slot] = false
      return done.at
    }
    values[slot] = values[at] = lower
    values[last] = upper
    values[step] = reverse ? -size : size
    return next
  })
  const start = c.next
  const again = (): void => {
    c.place(line, 'at FOR with integer loop variable')
    c.emit((next) => (frame) => {
      const { values } = frame
      const now = (values[at] as number) + (values[step] as number)
      const end = values[last] as number
      if ((reverse ? now < end : now > end) || now > INTEGER_MAX || now < -INTEGER_MAX - 1) return next
      values[slot] = values[at] = now
      return back(frame, start)
    })
  }
  compileBody(c, loop, compileAll, again, () => {
    c.emit((next) => (frame) => {
      frame.values[found.slot] = true
      return next
    })
    c.set(done)
  })
}

function bound(value: Value, what: string): number {
  if (value === null) throw sqlError('22004', `${what} cannot be null`)
  return value as number
}

// ── Rows ───────────────────────────────────────────────────────────────────────────────────────────────────────

function compileRows(c: Compiler, loop: StatementOf<'for-query' | 'for-execute'>, compileAll: CompileAll): void {
  if (loop.kind === 'for-query' && loop.cursor !== undefined) {
    const cursor = c.scope.find(loop.cursor.path)
    if (cursor !== undefined && cursor.variable.type === OID.refcursor) {
      compileCursorLoop(c, loop, cursor.variable, compileAll)
      return
    }
  }
  const targets = loopTargets(c, loop.targets)
  const isText = loop.kind === 'for-execute'
  c.place(loop.line, isText ? 'at FOR over EXECUTE statement' : 'at FOR over SELECT rows')
  const number = c.loops++
  const ending = endingOf(c, loop)
  if (isText) {
    const text = c.text(loop.text)
    const using = compileUsing(c, loop.using)
    c.emit((next) => (frame) => {
      const sql = text(frame)
      const given = using(frame)
      const ready = dynamicCursor(frame, sql, given)
      return open(frame, number, ready, given.now, ending(frame), next)
    })
  } else {
    const query: (frame: Frame) => Ready = c.query(loop.query)
    c.emit((next) => (frame) => open(frame, number, query(frame), () => frame.values, ending(frame), next))
  }
  compileTaking(c, loop, number, targets, compileAll)
}

function* open(frame: Frame, number: number, ready: Ready, parameters: Given, ending: Ending, next: number): Task {
  ;(frame.loops[number] as OpenRows | undefined)?.close()
  frame.loops[number] = yield* openRows(frame, ready, parameters, ending)
  return next
}

// ── FOREACH ────────────────────────────────────────────────────────────────────────────────────────────────────

interface Parts {
  readonly all: readonly Value[]
  readonly madeUnder: Catalog
}

function compileForeach(c: Compiler, loop: StatementOf<'foreach'>, compileAll: CompileAll): void {
  const { line, slice } = loop
  const targets = loop.targets.map((name) => c.target(name))
  c.place(line, 'at FOREACH over array')
  let type: Wanted = { type: OID.text, typmod: -1 }
  const array = c.value(loop.array, undefined, (found) => {
    type = found
  })
  // The body may call this function again, with an array of another type.
  const [parts, at, arrayType] = [c.loops++, c.slot(), c.slot()]
  const done = c.label()
  const { found } = c
  c.emit((next) => (frame) => {
    const value = array(frame)
    if (value === null) throw sqlError('22004', 'FOREACH expression must not be null')
    if (!(value instanceof ArrayValue))
      throw sqlError(
        '42804',
        `FOREACH expression must yield an array, not type ${frame.session.context.names.typeName(type.type)}`,
      )
    if (
      slice > Math.max(1, value.dimensions.length) ||
      (slice > 0 && slice > value.dimensions.length && value.elements.length > 0)
    )
      throw sqlError('2202E', `slice dimension (${slice}) is out of the valid range 0..${value.dimensions.length}`)
    frame.loops[parts] = { all: slicesOf(value, slice), madeUnder: frame.generation.catalog } satisfies Parts
    frame.values[at] = 0
    frame.values[arrayType] = type.type
    return next
  })
  const start = c.next
  c.emit((next) => (frame) => {
    const { all, madeUnder } = frame.loops[parts] as Parts
    const i = frame.values[at] as number
    if (i >= all.length) return done.at
    const { catalog } = frame.session
    const whole = catalog.baseType(frame.values[arrayType] as Wanted['type'])
    const element = slice > 0 ? whole : (catalog.typeRow(whole)?.element ?? OID.text)
    const value = carried(madeUnder, frame.generation.catalog, element, all[i]!, frame.session.context)
    if (targets.length === 1) assignValue(frame, targets[0]!, value, element)
    else if (value instanceof RecordValue) assignRow(frame, targets, value.values, columnsOfValue(value))
    else assignRow(frame, targets, [value], { names: [''], types: [element], typmods: [-1] })
    frame.values[at] = i + 1
    return next
  })
  const again = (): void => c.emit(() => (frame) => back(frame, start))
  compileBody(c, loop, compileAll, again, () => {
    c.set(done)
    c.emit((next) => (frame) => {
      frame.values[found.slot] = (frame.values[at] as number) > 0
      frame.loops[parts] = undefined
      return next
    })
  })
}

/** The elements, or sub-arrays of the last `slice` dimensions. */
function slicesOf({ elements, dimensions, lower }: ArrayValue, slice: number): readonly Value[] {
  if (slice === 0) return elements
  const inner = dimensions.slice(dimensions.length - slice)
  const size = inner.reduce((product, length) => product * length, 1)
  const count = size === 0 ? 0 : elements.length / size
  return Array.from(
    { length: count },
    (_, i) => new ArrayValue(elements.slice(i * size, (i + 1) * size), inner, lower.slice(dimensions.length - slice)),
  )
}
