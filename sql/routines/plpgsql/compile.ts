/**
 * From a body's tree to its instructions: blocks, assignments, branches and RETURN; loops, SQL and messages are written by the
 * files of these names.
 *
 *     IF a THEN b; ELSE c; END IF      0 a ? else → 3 · 1 b · 2 → 4 · 3 c · 4 …
 */
import { sqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import { RecordValue, type Value } from '../../types/value.ts'
import { conditionCodes } from '../conditions.ts'
import { asRow, assignValue, fieldAssignment, fieldType, put, putField, type Target } from './assign.ts'
import type { Compiler, Label, StatementOf, Surrounding } from './compiler.ts'
import { compileCursor } from './cursors.ts'
import { declare } from './declarations.ts'
import { type Evaluate, expression, type Wanted } from './expressions.ts'
import { compileLoop } from './loops.ts'
import { END, type Frame, type HandlerSite, type Instruction, leaveBlocks, leaveLoops } from './machine.ts'
import { compileMessage } from './messages.ts'
import { compileSql } from './rows.ts'
import { attributesOf, Scope, type Variable } from './scope.ts'
import type { Block, Fragment, Handler, Statement } from './tree.ts'

export function compileBlock(c: Compiler, block: Block): void {
  const outer = c.scope
  c.scope = new Scope(outer, block.label)
  declare(c, block.declarations)
  const exit = c.label()
  const around: Surrounding = {
    name: block.label,
    isLoop: false,
    exit,
    next: undefined,
    active: c.active,
    handling: c.handling,
  }
  c.around.push(around)
  if (block.handlers === undefined) compileAll(c, block.body)
  else compileHandled(c, block, block.handlers, exit)
  c.set(exit)
  c.around.pop()
  c.scope = outer
}

function compileAll(c: Compiler, statements: readonly Statement[]): void {
  for (const statement of statements) compileStatement(c, statement)
}

function compileStatement(c: Compiler, statement: Statement): void {
  switch (statement.kind) {
    case 'block':
      compileBlock(c, statement)
      break
    case 'null':
      break
    case 'assign':
      compileAssignment(c, statement)
      break
    case 'if':
      compileIf(c, statement)
      break
    case 'case':
      compileCase(c, statement)
      break
    case 'exit':
    case 'continue':
      compileExit(c, statement)
      break
    case 'return':
      compileReturn(c, statement)
      break
    case 'loop':
    case 'while':
    case 'for-integer':
    case 'for-query':
    case 'for-execute':
    case 'foreach':
      compileLoop(c, statement, compileAll)
      break
    case 'raise':
    case 'assert':
    case 'diagnostics':
      compileMessage(c, statement)
      break
    case 'open':
    case 'fetch':
    case 'close':
      compileCursor(c, statement)
      break
    default:
      compileSql(c, statement)
      break
  }
}

function jump(c: Compiler, to: Label): void {
  c.emit(() => () => to.at)
}
function jumpUnless(c: Compiler, condition: Evaluate, to: Label): void {
  c.emit((next) => (frame) => (condition(frame) === true ? next : to.at))
}

// ── EXCEPTION ──────────────────────────────────────────────────────────────────────────────────────────────────

/** The body in a subtransaction, which is taken back before one of the handlers runs. */
function compileHandled(c: Compiler, block: Block, handlers: readonly Handler[], exit: Label): void {
  const starts = handlers.map(() => c.label())
  const tests = handlers.map((handler) => taking(c, handler))
  const site: HandlerSite = {
    takesCancel: tests.some((test) => test('57014')),
    find: (error) => {
      const found = tests.findIndex((test) => test(error.code))
      return found < 0 ? undefined : starts[found]!.at
    },
  }
  c.place(block.line, 'at statement block')
  c.emit((next) => (frame) => {
    const mark = frame.session.transaction.statementMark()
    frame.active.push({ site, mark, handling: frame.handling.length, uses: frame.session.tablesInUse.mark })
    return next
  })
  c.active++
  compileAll(c, block.body)
  c.active--
  c.emit(() => (frame) => {
    leaveBlocks(frame, 1)
    return exit.at
  })
  c.handling++
  handlers.forEach((handler, i) => {
    c.set(starts[i]!)
    const outer = c.scope
    c.scope = new Scope(outer, block.label)
    const state = c.variable('sqlstate', OID.text, { constant: true })
    const message = c.variable('sqlerrm', OID.text, { constant: true })
    c.scope.add('sqlstate', state)
    c.scope.add('sqlerrm', message)
    c.emit((next) => (frame) => {
      const error = frame.handling.at(-1)!
      frame.values[state.slot] = error.code
      frame.values[message.slot] = error.message
      return next
    })
    compileAll(c, handler.body)
    c.scope = outer
    c.emit(() => (frame) => {
      frame.handling.pop()
      return exit.at
    })
  })
  c.handling--
}

/** OTHERS takes everything but a cancel and a failed assertion; a code that ends in 000 its whole class. */
function taking(c: Compiler, { conditions }: Handler): (code: string) => boolean {
  const codes: string[] = []
  let others = false
  for (const { name, code, at } of conditions) {
    if (name === 'others') others = true
    else if (code !== undefined) codes.push(code)
    else {
      const known = conditionCodes(name!)
      if (known === undefined) throw c.error(`unrecognized exception condition "${name}"`, at, '42704')
      codes.push(...known)
    }
  }
  return (code) =>
    (others && code !== '57014' && code !== 'P0004') ||
    codes.some((each) => each === code || (each.endsWith('000') && each.slice(0, 2) === code.slice(0, 2)))
}

/** Leaves blocks with EXCEPTION, and handlers, on the way out. */
function leave(c: Compiler, active: number, handling: number): void {
  if (c.active === active && c.handling === handling) return
  const [blocks, handlers] = [c.active - active, c.handling - handling]
  c.emit((next) => (frame) => {
    leaveBlocks(frame, blocks)
    frame.handling.length -= handlers
    return next
  })
}

// ── Statements ─────────────────────────────────────────────────────────────────────────────────────────────────

function compileAssignment(c: Compiler, statement: StatementOf<'assign'>): void {
  const { line, value } = statement
  c.place(line, 'at assignment')
  // Fields of a field are parts of it, as its elements are.
  const path = [...statement.target.path]
  const inner = path.splice(path.length - Math.max(0, (c.scope.find(path)?.rest.length ?? 0) - 1))
  const name = { ...statement.target, path }
  const subscripts = inner.map((each) => `."${each.replaceAll('"', '""')}"`).join('') + statement.subscripts
  const target = c.target(name)
  const { variable, field } = target
  if (subscripts !== '' || isRestrictedInterval(c, target)) {
    assignPart(c, target, name.path, subscripts, value)
    return
  }
  if (field === undefined && variable.shape === 'scalar') {
    const evaluate = c.value(value, variable)
    const { slot, notNull } = variable
    c.emit((next) =>
      notNull
        ? (frame) => {
            put(frame, variable, evaluate(frame))
            return next
          }
        : (frame) => {
            frame.values[slot] = evaluate(frame)
            return next
          },
    )
    return
  }
  let found: Wanted | undefined
  const evaluate = c.value(value, undefined, (type) => {
    found = type
  })
  const assignField = field === undefined ? undefined : fieldAssignment(target, field)
  c.emit((next) => (frame) => {
    const given = evaluate(frame)
    if (assignField === undefined) assignValue(frame, target, given, found!.type, found!.typmod)
    else assignField(frame, given, found!)
    return next
  })
}

/** A literal for such a field cannot be converted afterwards: as an `interval hour`, '5' means hours. */
const isRestrictedInterval = (c: Compiler, { variable, field }: Target): boolean =>
  attributesOf(c.session.catalog, variable.type)?.some(
    ({ name, type, typmod }) => name === field && type === OID.interval && typmod >= 0,
  ) === true

/** `a[i] := e`, `r.f[i] := e`, `r.f.g := e`: as UPDATE … SET does. */
function assignPart(
  c: Compiler,
  { variable, field }: Target,
  path: readonly string[],
  subscripts: string,
  value: StatementOf<'assign'>['value'],
): void {
  const evaluate = c.part(path, subscripts, value)
  c.emit((next) => (frame) => {
    const given = evaluate(frame)
    if (field === undefined) put(frame, variable, given)
    else putField(frame, variable, fieldType(frame, variable, field).index, given)
    return next
  })
}

function compileIf(c: Compiler, { line, branches, otherwise }: StatementOf<'if'>): void {
  const end = c.label()
  for (const { condition, body } of branches) {
    const next = c.label()
    c.place(line, 'at IF')
    jumpUnless(c, c.isTrue(condition), next)
    compileAll(c, body)
    jump(c, end)
    c.set(next)
  }
  if (otherwise !== undefined) compileAll(c, otherwise)
  c.set(end)
}

function compileCase(c: Compiler, { line, value, branches, otherwise }: StatementOf<'case'>): void {
  const end = c.label()
  c.place(line, 'at CASE')
  // The value is a variable for the comparisons, of the type that the value turns out to have.
  const name = `__Case__Variable_${c.variables.length}__`
  const outer = c.scope
  if (value !== undefined) {
    const tested = c.variable(name, OID.text) as { -readonly [K in keyof Wanted]: Wanted[K] } & {
      readonly slot: number
    }
    const evaluate = c.value(value, undefined, ({ type, typmod }) => Object.assign(tested, { type, typmod }))
    c.emit((next) => (frame) => {
      frame.values[tested.slot] = evaluate(frame)
      return next
    })
    c.scope = new Scope(outer, undefined)
    c.scope.add(name, c.variables.at(-1)!)
  }
  for (const { when, body } of branches) {
    const next = c.label()
    c.place(line, 'at CASE')
    const [first] = when
    const condition =
      value === undefined ? first! : { ...first!, text: `"${name}" IN (${when.map((each) => each.text).join(', ')})` }
    jumpUnless(c, value === undefined ? c.isTrue(condition) : comparison(c, c.scope.get(name)!, condition), next)
    const inner = c.scope
    c.scope = outer
    compileAll(c, body)
    c.scope = inner
    jump(c, end)
    c.set(next)
  }
  c.scope = outer
  if (otherwise !== undefined) compileAll(c, otherwise)
  else {
    c.place(line, 'at CASE')
    c.emit(() => () => {
      throw sqlError('20000', 'case not found', { hint: 'CASE statement is missing ELSE part.' })
    })
  }
  c.set(end)
}

/** Prepared anew when the tested value has another type than before, as a record's field may. */
function comparison(c: Compiler, tested: Variable, condition: Fragment): Evaluate {
  const { scope } = c
  let known: { readonly type: Variable['type']; readonly evaluate: Evaluate } | undefined
  return (frame) => {
    if (known?.type !== tested.type)
      known = { type: tested.type, evaluate: expression(c, scope, condition, { type: OID.bool, typmod: -1 }) }
    return known.evaluate(frame)
  }
}

function compileExit(c: Compiler, { kind, line, label, at, condition }: StatementOf<'exit' | 'continue'>): void {
  c.place(line, `at ${kind.toUpperCase()}`)
  const isExit = kind === 'exit'
  const found = c.around.findLast((each) => (label === undefined ? each.isLoop : each.name === label))
  if (found === undefined)
    throw label === undefined
      ? c.error(
          isExit
            ? 'EXIT cannot be used outside a loop, unless it has a label'
            : 'CONTINUE cannot be used outside a loop',
          at,
        )
      : c.error(`there is no label "${label}" attached to any block or loop enclosing this statement`, at)
  if (!isExit && !found.isLoop) throw c.error(`block label "${label}" cannot be used in CONTINUE`, at)
  const go = c.label()
  if (condition !== undefined) jumpUnless(c, c.isTrue(condition), go)
  if (c.around.slice(c.around.indexOf(found) + 1).some((each) => each.setsFound)) {
    const { slot } = c.found
    c.emit((next) => (frame) => {
      frame.values[slot] = true
      return next
    })
  }
  leave(c, found.active, found.handling)
  const to = isExit ? found.exit : found.next!
  if (label === undefined) jump(c, to)
  else c.emit(() => (frame) => leaveLoops(frame, to.at))
  c.set(go)
}

// ── RETURN ─────────────────────────────────────────────────────────────────────────────────────────────────────

function compileReturn(c: Compiler, { line, value, at }: StatementOf<'return'>): void {
  const { returns } = c
  c.place(line, 'at RETURN')
  if (value === undefined) {
    if (returns.kind !== 'void' && !returns.isSet && returns.outs.length === 0)
      throw c.error('missing expression at or near ";"', at)
    compileEnd(c)
    return
  }
  if (returns.isSet)
    throw sqlError('42804', 'RETURN cannot have a parameter in function returning set', {
      hint: 'Use RETURN NEXT or RETURN QUERY.',
      position: at + 1,
    })
  if (returns.isProcedure) throw c.error('RETURN cannot have a parameter in a procedure', at, '42804')
  if (returns.kind === 'void') throw c.error('RETURN cannot have a parameter in function returning void', at, '42804')
  if (returns.outs.length > 0)
    throw c.error('RETURN cannot have a parameter in function with OUT parameters', at, '42804')
  const { type } = returns
  if (returns.kind === 'value') {
    const evaluate = c.value(value, { type, typmod: -1 })
    c.emit(() => (frame) => {
      frame.result = evaluate(frame)
      return END
    })
    return
  }
  let found: Wanted | undefined
  const evaluate = c.value(value, undefined, (each) => {
    found = each
  })
  c.emit(() => (frame) => {
    frame.result = asRow(frame, evaluate(frame), found!, returns.kind === 'row' ? type : undefined)
    return END
  })
}

/** RETURN without a value, and the end of the body: what OUT parameters hold now. */
function compileEnd(c: Compiler): void {
  const { outs, isSet, kind, isProcedure } = c.returns
  let result: (frame: Frame) => Value = () => (kind === 'void' ? '' : null)
  if (!isSet && outs.length > 0) {
    const [first] = outs
    const types = outs.map((each) => each.type)
    const names = outs.map((each, i) => each.name || `column${i + 1}`)
    result =
      outs.length === 1 && !isProcedure
        ? (frame) => frame.values[first!.slot]!
        : (frame) =>
            new RecordValue(
              outs.map((each) => frame.values[each.slot]!),
              types,
              names,
            )
  }
  const end: Instruction = (frame) => {
    frame.result = result(frame)
    return END
  }
  c.emit(() => end)
}

/** What happens where the body ends without RETURN. */
export function compileFall(c: Compiler): void {
  const { kind, isSet, outs } = c.returns
  if (kind === 'void' || isSet || outs.length > 0) {
    compileEnd(c)
    return
  }
  c.place(0, undefined)
  c.emit(() => () => {
    throw sqlError(
      '2F005',
      `control reached end of ${kind === 'trigger' ? 'trigger procedure' : 'function'} without RETURN`,
    )
  })
}
