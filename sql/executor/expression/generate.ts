/**
 * Expressions as JavaScript source. A CodeWriter turns expressions into statements that end in simple variables, so that
 * what several expressions share (a column, the execution's bound functions) is written once, and a scan can put decoding,
 * filter and projection into one function:
 *
 *     const w = new CodeWriter(env, { column: (i) => `page.getInt32(at + ${4 * i})` })
 *     w.condition(filter, 'continue')        statements that leave by `continue` when the filter is not true
 *     const results = targets.map((t) => w.value(t))
 *     const body = w.lines.join('\n')         …of the row loop; w.setup goes before the loop, with `x` in sight
 *     new Function(...w.names, `return (x) => { ${w.setup} return (page, count) => { for (…) { ${body} } } }`)(...w.values)
 *
 * Constants, function bodies and types come in as bindings by position: nothing a user wrote becomes source text.
 * NULL is tested where it can be: variables known not to be NULL cost no test.
 */

import { collatedType } from '../../catalog/types/collations.ts'
import { collationOf, fieldCollations } from '../../plan/collation.ts'
import type { Expression } from '../../plan/expression.ts'
import { some, withoutTextLabel } from '../../plan/walk.ts'
import { helpers } from '../../types/function.ts'
import { signChange } from '../../types/number/oid-casts.ts'
import { OID } from '../../types/oids.ts'
import { RecordValue, type Row, type Value } from '../../types/value.ts'
import type { ExpressionEnv } from '../env.ts'
import type { Execution } from '../operator.ts'
import { ArrayTest, arraySite } from './any-array.ts'
import { caseTable } from './case-table.ts'
import { type DomainRules, domainRules, obey } from './domain.ts'
import { evaluate, isImmutableByText, unplanned } from './evaluate.ts'
import { fieldTypes } from './field-types.ts'
import { bindCall, bindNullSafe, type CallSite, callSite, isBuiltIn, notImplemented, siteOfCall } from './functions.ts'
import { declareRow } from './row-source.ts'
import * as runtime from './runtime.ts'
import { sqlValue } from './sql-value.ts'
import { bindSubplan, isInitPlan, subplanSite } from './subplan.ts'

export interface GenerateOptions {
  /** Source of an expression that reads column i of the input row; `row[i]` when absent. Read once a block. */
  readonly column?: (index: number) => string
  /** Columns that are never NULL: saves their tests. */
  readonly notNull?: (index: number) => boolean
  /**
   * Of a column whose bytes lie in a page, buffer `b` of `bytes` bytes: where (storedSource). Functions that can read them
   * there are given them so; what they need once a page is in `page`.
   */
  readonly stored?: (index: number) => Stored | undefined
}

interface Stored {
  readonly isNull: string | undefined
  readonly start: string
  readonly end: string
}

type Of<K extends Expression['kind']> = Extract<Expression, { kind: K }>

/** What generated code calls. */
const CALLED = {
  convertIo: runtime.convertIo,
  fetchSubscript: runtime.fetchSubscript,
  fieldAs: runtime.fieldAs,
  fieldOf: runtime.fieldOf,
  greatest: runtime.greatest,
  makeArray: runtime.makeArray,
  mapArray: runtime.mapArray,
  rowIsNull: runtime.rowIsNull,
  storeSubscript: runtime.storeSubscript,
}

type Check = (x: Execution) => (row: Row) => Value
const compiledChecks = new WeakMap<DomainRules, readonly Check[]>()

/** For values on their way into a domain: gives them back, or throws 23502 or 23514. */
export function bindDomain(rules: DomainRules, env: ExpressionEnv, x: Execution): (value: Value) => Value {
  let checks = compiledChecks.get(rules)
  if (checks === undefined) {
    checks = rules.checks.map(({ check }) => {
      const w = new CodeWriter(env)
      const result = w.value(check)
      return w.build(`(row) => { ${w.lines.join('\n')}\nreturn ${result} }`)
    })
    compiledChecks.set(rules, checks)
  }
  const bound = checks.map((check) => check(x))
  return (value) => obey(rules, value, x, (i) => bound[i]!([value]))
}

/** From so many characters on, reading a source takes V8 milliseconds. */
const LONG_SOURCE = 20_000
/** As in a group of the planner's (long-or.ts). */
const APART_ALTERNATIVES = 16
/** Of a CASE. */
const APART_ARMS = 64
const ARROW = /^(\([\w, ]*\)) => (?=\{)/

/** V8 reads a function once for each one around it, but for `function` in parentheses, which it compiles at once. */
function ofExecution(setup: string, source: string): string {
  if (source.length < LONG_SOURCE) return `(x) => { ${setup}\nreturn ${source} }`
  return `(function (x) { ${setup}\nreturn (${source.replace(ARROW, 'function $1 ')}) })`
}

export class CodeWriter {
  /** Statements of one row. */
  lines: string[] = []
  /** Statements of one page, before its first row. */
  readonly page: string[] = []
  /** Statements of one execution, before its first row; `x` is the Execution. */
  readonly #setup: string[] = []
  readonly names: string[] = []
  readonly values: unknown[] = []
  readonly #env: ExpressionEnv
  readonly #column: (index: number) => string
  readonly #columnNotNull: (index: number) => boolean
  /** The variable of each form that a page is staged in. */
  readonly #staged = new Map<unknown, string>()
  readonly #stored: ((index: number) => Stored | undefined) | undefined
  /** Columns already read, by enclosing block, innermost last. */
  readonly #blocks: Map<number, string>[] = [new Map()]
  readonly #defined = new Map<number, string>()
  readonly #notNull = new Set<string>(['true', 'false'])
  readonly #helpers = new Map<string, string>()
  readonly #once = new Map<string, string>()
  #caseTest: string[] = []
  readonly #notGiven = new Set<Expression>()
  #isInGiven = false
  #next = 0

  constructor(env: ExpressionEnv, options: GenerateOptions = {}) {
    this.#env = env
    this.#column = options.column ?? ((i) => `row[${i}]`)
    this.#columnNotNull = options.notNull ?? (() => false)
    this.#stored = options.stored
  }

  get setup(): string {
    return this.#setup.join('\n')
  }

  /** Makes a JavaScript value known to the code and returns its name. */
  bind(value: unknown, prefix = 'k'): string {
    const name = `${prefix}${this.#next++}`
    this.names.push(name)
    this.values.push(value)
    return name
  }

  /** Writes statements that compute the expression; returns the variable (or null, true, false) that holds it. */
  value(e: Expression): string {
    const isCostly = e.kind === 'call' || e.kind === 'array' || e.kind === 'coerce-io'
    if (this.#isInGiven || !isCostly || !this.#isGiven(e)) return this.#computed(e)
    // `lower($1)` is computed for the first row that asks for it.
    const kept = this.fresh('g')
    this.#setup.push(`let ${kept}`)
    this.#isInGiven = true
    this.block(`if (${kept} === undefined)`, () => {
      const result = this.#computed(e)
      this.lines.push(`${kept} = ${result}`)
    })
    this.#isInGiven = false
    return this.#let(kept)
  }

  /** Whether it follows from parameters and constants alone. */
  #isGiven(e: Expression): boolean {
    if (e.kind === 'const' || e.kind === 'param') return true
    if (this.#notGiven.has(e)) return false
    const { catalog } = this.#env
    let parts: readonly Expression[] | undefined
    if (e.kind === 'array') parts = e.elements
    else if (e.kind === 'coalesce' || e.kind === 'min-max') parts = e.args
    else if (e.kind === 'coerce-io' && isImmutableByText(e.arg.type, e.type)) parts = [e.arg]
    else if (e.kind === 'relabel' && domainRules(catalog, e.type) === undefined) parts = [e.arg]
    else if (e.kind === 'call' && isBuiltIn(e.function) && catalog.function(e.function)?.volatility === 'i')
      parts = e.args
    if (parts?.every((part) => this.#isGiven(part))) return true
    this.#notGiven.add(e)
    return false
  }

  #computed(e: Expression): string {
    switch (e.kind) {
      case 'const':
        return this.#constant(e.value)
      case 'param':
        return this.#onceAnExecution(`x.parameters[${e.index - 1}] ?? null`)
      case 'outer':
        return this.#let(`${this.#onceAnExecution('x.outer')}[${e.slot}] ?? null`)
      case 'column':
        return this.#columnValue(e.index)
      case 'case-test': {
        const name = this.#caseTest[this.#caseTest.length - 1]
        return name ?? 'null'
      }
      case 'call': {
        const site = siteOfCall(this.#env.catalog, e)
        return (
          this.#storedCall(site, e.args) ??
          this.#call(
            site,
            e.args.map((arg) => this.value(arg)),
          )
        )
      }
      case 'relabel': {
        const arg = this.value(e.arg)
        const change = signChange(e.arg.type, e.type)
        if (change !== undefined) return this.#let(`${this.bind(change)}(${arg})`)
        const rules = domainRules(this.#env.catalog, e.type)
        if (rules === undefined) return arg
        const slot = this.fresh('b')
        this.#setup.push(`let ${slot}`)
        return this.#let(
          `(${slot} ??= ${this.#bound('bindDomain', bindDomain)}(${this.bind(rules)}, ${this.#bound('env', this.#env)}, x))(${arg})`,
        )
      }
      case 'coerce-io': {
        const from = this.bind(this.#env.catalog.type(e.arg.type))
        const to = this.bind(this.#env.catalog.type(e.type))
        const arg = this.value(e.arg)
        return this.#unlessNull([arg], `${this.#runtime('convertIo')}(${arg}, ${from}, ${to}, ${this.#context()})`)
      }
      case 'array-coerce':
        return this.#arrayCoerce(e)
      case 'and':
      case 'or':
        return this.#junction(e)
      case 'not': {
        const arg = this.value(e.arg)
        return this.#unlessNull([arg], `!${arg}`, true)
      }
      case 'is-null': {
        if (e.argIsRow) return this.#solid(`${this.#runtime('rowIsNull')}(${this.value(e.arg)}, ${e.negated})`)
        return this.#solid(`${this.presence(e.arg)} ${e.negated ? '!==' : '==='} null`)
      }
      case 'boolean-test': {
        const arg = this.value(e.arg)
        const wanted = e.test === 'unknown' ? 'null' : e.test
        return this.#solid(`${arg} ${e.negated ? '!==' : '==='} ${wanted}`)
      }
      case 'distinct':
        return this.#distinct(e)
      case 'nullif':
        return this.#nullIf(e)
      case 'case':
        return this.#case(e)
      case 'coalesce':
        return this.#coalesce(e)
      case 'min-max': {
        const args = e.args.map((arg) => this.value(arg))
        return this.#let(
          `${this.#runtime('greatest')}(${e.op === 'least'}, ${this.bind(collatedType(this.#env.catalog, e.type, collationOf(e)))}, [${args.join(', ')}])`,
        )
      }
      case 'any-array':
        return this.#anyArray(e)
      case 'array':
        return this.#solid(
          `${this.#runtime('makeArray')}([${e.elements.map((element) => this.value(element)).join(', ')}], ${e.nested})`,
        )
      case 'row': {
        const fields = e.fields.map((field) => this.value(field))
        const types = this.bind(fieldTypes(this.#env.catalog, e))
        return this.#solid(
          `new ${this.#bound('RecordValue', RecordValue)}([${fields.join(', ')}], ${types}, ${this.bind(e.names)}, ${this.bind(fieldCollations(e))})`,
        )
      }
      case 'row-compare':
        return this.#rowCompare(e)
      case 'field':
        if (e.arg.type === OID.record) {
          const wanted = this.bind({ type: e.type, typmod: -1 })
          return this.#let(
            `${this.#runtime('fieldAs')}(${this.#onceAnExecution('x')}, ${this.value(e.arg)}, ${e.index}, ${wanted})`,
          )
        }
        return this.#let(`${this.#runtime('fieldOf')}(${this.value(e.arg)}, ${e.index})`)
      case 'subscript':
        return this.#subscript(e)
      case 'subplan':
        return this.#subplan(e)
      case 'sql-value':
        return this.#let(`${this.#bound('sqlValue', sqlValue)}(${this.bind(e.op)}, ${e.typmod}, ${this.#context()})`)
      default:
        throw unplanned(e)
    }
  }

  /** As `value`, for whoever only asks whether it is NULL: a stored column is not decoded. */
  presence(e: Expression): string {
    const place = this.stored(e)
    if (place === undefined) return this.value(e)
    return place.isNull === undefined ? 'true' : this.#let(`${place.isNull} ? null : true`)
  }

  /** Where a column that has not been decoded lies in the page's view `v`. */
  stored(e: Expression): Stored | undefined {
    return e.kind === 'column' ? this.#placeOf(e.index) : undefined
  }

  /** Source that finds the only key, a uuid, in a KeyTable without decoding it. Undefined: they are other keys. */
  findStored(table: string, [key, ...others]: readonly Expression[]): string | undefined {
    const isUuid = key?.kind === 'column' && key.type === OID.uuid && others.length === 0
    const place = isUuid ? this.#placeOf(key.index) : undefined
    return (
      place && `(${place.isNull ?? false} ? ${table}.findOne(null) : ${table}.column.findStored(v, ${place.start}))`
    )
  }

  /** Writes statements that make a row of these values, and returns its name. */
  row(values: readonly string[]): string {
    const name = this.fresh('row')
    this.lines.push(declareRow(name, values))
    return name
  }

  /** Writes statements that do `otherwise` (a jump: continue, break label, return …) unless the expression is true. */
  condition(e: Expression, otherwise: string): void {
    if (e.kind === 'and') {
      for (const arg of e.args) this.condition(arg, otherwise)
      return
    }
    this.lines.push(`if (${this.value(e)} !== true) { ${otherwise} }`)
  }

  /** Writes what `inside` writes as a block of its own, with its own variables. */
  block(head: string, inside: () => void, tail = ''): void {
    this.lines.push(`${head} {`)
    this.#blocks.push(new Map())
    inside()
    this.#blocks.pop()
    this.lines.push(`} ${tail}`)
  }

  /** From here on this source reads the column: one that a join has added to the row. */
  define(index: number, source: string): void {
    this.#defined.set(index, source)
    for (const block of this.#blocks) block.delete(index)
  }

  /** A fresh label or variable name. */
  fresh(prefix: string): string {
    return `${prefix}${this.#next++}`
  }

  isNotNull(name: string): boolean {
    return this.#notNull.has(name)
  }

  /** `function (names) { return (x) => { setup; return <source> } }`, called with the bindings. */
  build<F>(source: string): (x: Execution) => F {
    const factory = new Function(...this.names, `'use strict'; return ${ofExecution(this.setup, source)}`)
    return factory(...this.values) as (x: Execution) => F
  }

  #let(source: string): string {
    const name = this.fresh('t')
    this.lines.push(`const ${name} = ${source}`)
    return name
  }
  /** A variable that is not NULL. */
  #solid(source: string): string {
    const name = this.#let(source)
    this.#notNull.add(name)
    return name
  }
  #constant(value: Value): string {
    if (value === null) return 'null'
    if (value === true) return 'true'
    if (value === false) return 'false'
    const name = this.bind(value)
    this.#notNull.add(name)
    return name
  }
  /** A binding that is needed once. */
  #bound(name: string, value: unknown): string {
    let known = this.#helpers.get(name)
    if (known === undefined) this.#helpers.set(name, (known = this.bind(value, `${name}_`)))
    return known
  }
  #runtime(name: keyof typeof CALLED): string {
    return this.#bound(name, CALLED[name])
  }
  #onceAnExecution(source: string): string {
    let known = this.#once.get(source)
    if (known === undefined) {
      known = this.fresh('e')
      this.#setup.push(`const ${known} = ${source}`)
      this.#once.set(source, known)
    }
    return known
  }
  #context(): string {
    return this.#onceAnExecution('x.context')
  }

  #columnValue(index: number): string {
    for (const block of this.#blocks) {
      const known = block.get(index)
      if (known !== undefined) return known
    }
    const name = this.fresh('c')
    const defined = this.#defined.get(index)
    this.lines.push(`const ${name} = ${defined ?? this.#column(index)}`)
    this.#blocks[this.#blocks.length - 1]!.set(index, name)
    if (defined === undefined && this.#columnNotNull(index)) this.#notNull.add(name)
    return name
  }

  #unlessNull(args: readonly string[], source: string, solid = false): string {
    if (args.includes('null')) return 'null'
    const tests = args.filter((arg) => !this.#notNull.has(arg))
    if (tests.length === 0) return solid ? this.#solid(source) : this.#let(source)
    return this.#let(`${tests.map((arg) => `${arg} === null`).join(' || ')} ? null : ${source}`)
  }

  #call(site: CallSite, args: readonly string[]): string {
    const source = this.#callSource(site, args)
    return site.strict ? this.#unlessNull([...new Set(args)], source) : this.#let(source)
  }

  /** A call that reads one of its two arguments where it lies in the page; undefined: it is not such a one. */
  #storedCall(site: CallSite, args: readonly Expression[]): string | undefined {
    if (this.#stored === undefined || args.length !== 2) return undefined
    if (site.body?.kind !== 'scalar' || site.body.stored === undefined || !site.strict) return undefined
    const [first, second] = args.map(withoutTextLabel) as [Expression, Expression]
    const [column, other] = first.kind === 'column' ? [first, second] : [second, first]
    if (column.kind !== 'column' || !isSameForPage(other)) return undefined
    if (site.body.stored.isFirstOnly === true && column !== first) return undefined
    const place = this.#placeOf(column.index)
    if (place === undefined) return undefined
    const { stage, run, alwaysAnswers = false } = site.body.stored
    const value = this.value(other)
    if (value === 'null') return 'null'
    let page = this.#staged.get(stage)
    if (page === undefined) {
      this.#staged.set(stage, (page = this.fresh('staged')))
      this.page.push(`const ${page} = ${this.bind(stage, 'f')}(b, bytes)`)
    }
    const tests = [place.isNull, this.#notNull.has(value) ? undefined : `${value} === null`].filter((test) => test)
    const inPlace = `${this.bind(run, 'f')}(${page}, ${place.start}, ${place.end}, ${value})`
    if (alwaysAnswers) return this.#let(`${tests.join(' || ') || false} ? null : ${inPlace}`)
    const read = this.#column(column.index)
    const call = this.#callSource(site, column === first ? [read, value] : [value, read])
    const source = `${inPlace} ?? ${call}`
    return tests.length === 0 ? this.#solid(source) : this.#let(`${tests.join(' || ')} ? null : ${source}`)
  }

  /** In the page, of a column that has not been decoded. */
  #placeOf(column: number): Stored | undefined {
    const isValue = this.#defined.has(column) || this.#blocks.some((block) => block.has(column))
    return isValue ? undefined : this.#stored?.(column)
  }

  /** The call as a JavaScript expression over variables, without the test for NULL. */
  #callSource(site: CallSite, args: readonly string[]): string {
    const { body } = site
    if (body === undefined) {
      const fail = this.bind(() => {
        throw notImplemented(site.signature)
      })
      return `${fail}()`
    }
    if (body.kind === 'scalar') {
      if (body.js === undefined) return `${this.bind(body.run, 'f')}(${args.join(', ')})`
      // A template's helpers become bindings of their own: no look-up in a large object while running.
      const template = body.js(...args)
      return `(${template.replace(/\bh\.([A-Za-z_$][\w$]*)/g, (_, name: string) => this.#bound(`h_${name}`, helpers[name]))})`
    }
    const slot = this.fresh('b')
    this.#setup.push(`let ${slot}`)
    return `(${slot} ??= ${this.#bound('bindCall', bindCall)}(${this.bind(site)}, x.context))(${args.join(', ')})`
  }

  /**
   * As a function of its own, made when a row first gets so far: V8 cannot pause while it reads a long one, and never optimizes it.
   * `write` writes its statements, which compute `parts`, and gives its result. Undefined: they hold a subquery.
   */
  #apart(parts: readonly Expression[], write: (w: CodeWriter) => string): string | undefined {
    const used = new Set<number>()
    const hasSubquery = (part: Expression): boolean => {
      if (part.kind === 'column') used.add(part.index)
      return part.kind === 'subplan'
    }
    if (parts.some((part) => some(part, hasSubquery))) return undefined
    const [env, columns, slot] = [this.#env, [...used], this.fresh('b')]
    let made: ((x: Execution) => unknown) | undefined
    const bind = (x: Execution): unknown => {
      if (made === undefined) {
        const w = new CodeWriter(env, { column: (index) => `column${index}` })
        w.#caseTest = ['tested']
        const result = write(w)
        const names = ['tested', ...columns.map((index) => `column${index}`)]
        made = w.build(`(${names.join()}) => { ${w.lines.join('\n')}\nreturn ${result} }`)
      }
      return made(x)
    }
    this.#setup.push(`let ${slot}`)
    const args = [this.#caseTest.at(-1) ?? 'null', ...columns.map((index) => this.#columnValue(index))]
    return this.#let(`(${slot} ??= ${this.bind(bind)}(x))(${args.join()})`)
  }

  #junction(e: Of<'and' | 'or'>): string {
    const decided = String(e.kind === 'or')
    const result = this.fresh('t')
    const label = this.fresh('L')
    this.lines.push(`let ${result} = ${String(e.kind !== 'or')}`)
    this.block(`${label}:`, () => {
      for (const arg of e.args) {
        const isLong = arg.kind === 'or' && arg.args.length >= APART_ALTERNATIVES
        const value = (isLong ? this.#apart([arg], (w) => w.value(arg)) : undefined) ?? this.value(arg)
        this.lines.push(`if (${value} === ${decided}) { ${result} = ${decided}; break ${label} }`)
        if (!this.#notNull.has(value)) this.lines.push(`if (${value} === null) ${result} = null`)
      }
    })
    return result
  }

  #distinct(e: Of<'distinct'>): string {
    const left = this.value(e.left)
    const right = this.value(e.right)
    const site = callSite(this.#env.catalog, e.function, [e.left, e.right], OID.bool)
    const result = this.#let(
      `${left} === null || ${right} === null ? ${left} !== ${right} : ${this.#callSource(site, [left, right])} !== true`,
    )
    this.#notNull.add(result)
    return result
  }

  #nullIf(e: Of<'nullif'>): string {
    const left = this.value(e.left)
    const right = this.value(e.right)
    const site = callSite(this.#env.catalog, e.function, [e.left, e.right], OID.bool)
    return this.#let(
      `${left} === null || ${right} === null ? ${left} : ${this.#callSource(site, [left, right])} === true ? null : ${left}`,
    )
  }

  #case(e: Of<'case'>): string {
    const result = this.fresh('t')
    const label = this.fresh('L')
    this.lines.push(`let ${result} = null`)
    this.block(`${label}:`, () => {
      const outside = this.#caseTest
      if (e.arg !== undefined) this.#caseTest = [...outside, this.value(e.arg)]
      const leave = (value: string): string => `${result} = ${value}; break ${label}`
      if (e.whens.length > APART_ARMS) this.#manyArms(e.whens, leave)
      else this.#arms(e.whens, leave)
      this.lines.push(`${result} = ${this.value(e.otherwise)}`)
      this.#caseTest = outside
    })
    return result
  }

  /** `leave`: the statements that end the CASE with a value. */
  #arms(arms: Of<'case'>['whens'], leave: (value: string) => string): void {
    for (const { when, then } of arms)
      this.block(`if (${this.value(when)} === true)`, () => this.lines.push(leave(this.value(then))))
  }

  #manyArms(arms: Of<'case'>['whens'], leave: (value: string) => string): void {
    const leaveIfFound = (value: string) => this.lines.push(`if (${value} !== undefined) { ${leave(value)} }`)
    const table = caseTable(this.#env.catalog, arms)
    if (table !== undefined) {
      leaveIfFound(this.#let(`${this.bind(table.results)}.get(${this.value(table.subject)})`))
      return
    }
    for (let from = 0; from < arms.length; from += APART_ARMS) {
      const group = arms.slice(from, from + APART_ARMS)
      const parts = group.flatMap(({ when, then }) => [when, then])
      const write = (w: CodeWriter): string => {
        w.#arms(group, (value) => `return ${value}`)
        return 'undefined'
      }
      const found = this.#wouldDecodeInVain(parts) ? undefined : this.#apart(parts, write)
      if (found === undefined) this.#arms(group, leave)
      else leaveIfFound(found)
    }
  }

  /** Whether later parts read a long column that the first does not: as an argument it would be decoded for every row. */
  #wouldDecodeInVain([first, ...later]: readonly Expression[]): boolean {
    const isInVain = (e: Expression): boolean =>
      e.kind === 'column' &&
      (this.#env.catalog.typeRow(e.type)?.length ?? 0) < 0 &&
      this.#placeOf(e.index) !== undefined &&
      !some(first!, (part) => part.kind === 'column' && part.index === e.index)
    return later.some((part) => some(part, isInVain))
  }

  #coalesce(e: Of<'coalesce'>): string {
    const result = this.fresh('t')
    const label = this.fresh('L')
    this.lines.push(`let ${result} = null`)
    this.block(`${label}:`, () => {
      for (const arg of e.args) {
        const value = this.value(arg)
        this.lines.push(`if (${value} !== null) { ${result} = ${value}; break ${label} }`)
      }
    })
    return result
  }

  #arrayCoerce(e: Of<'array-coerce'>): string {
    const array = this.value(e.arg)
    const convert = this.fresh('t')
    const element = this.fresh('t')
    const outside = this.#caseTest
    this.#caseTest = [...outside, element]
    this.block(`const ${convert} = (${element}) =>`, () => {
      const value = this.value(e.element)
      this.lines.push(`return ${value}`)
    })
    this.#caseTest = outside
    return this.#let(`${this.#runtime('mapArray')}(${array}, ${convert})`)
  }

  #anyArray(e: Of<'any-array'>): string {
    const site = arraySite(this.#env.catalog, e)
    const left = this.value(e.left)
    const slot = this.fresh('a')
    this.#setup.push(`const ${slot} = new ${this.#bound('ArrayTest', ArrayTest)}(${this.bind(site)}, x)`)
    if (!site.steady) return this.#let(`${slot}.test(${left}, ${this.value(e.right)})`)
    const make = this.bind((x: Execution) => evaluate(e.right, [], x, this.#env))
    return this.#let(`${slot}.test(${left}, ${slot}.array(() => ${make}(x)))`)
  }

  #rowCompare(e: Of<'row-compare'>): string {
    const result = this.fresh('t')
    const label = this.fresh('L')
    this.lines.push(`let ${result} = null`)
    const last = e.left.length - 1
    const nullSafe = (fn: (typeof e.functions)[number], i: number) => {
      const site = callSite(this.#env.catalog, fn, [e.left[i]!, e.right[i]!], OID.bool)
      const slot = this.fresh('b')
      this.#setup.push(`let ${slot}`)
      return `(${slot} ??= ${this.#bound('bindNullSafe', bindNullSafe)}(${this.bind(site)}, x.context))`
    }
    this.block(`${label}:`, () => {
      for (let i = 0; i <= last; i++) {
        const left = this.value(e.left[i]!)
        const right = this.value(e.right[i]!)
        this.lines.push(`if (${left} === null || ${right} === null) break ${label}`)
        const decide = `${result} = ${nullSafe(e.functions[i]!, i)}(${left}, ${right}); break ${label}`
        this.lines.push(
          i < last ? `if (${nullSafe(e.equals[i]!, i)}(${left}, ${right}) !== true) { ${decide} }` : decide,
        )
      }
    })
    return result
  }

  #subscript(e: Of<'subscript'>): string {
    const container = this.value(e.container)
    const result = this.fresh('t')
    const fetch = e.assign === undefined
    const byKey = runtime.KEY_SUBSCRIPTS.get(e.containerType)
    this.lines.push(`let ${result} = null`)
    this.block(fetch ? `if (${container} !== null)` : '', () => {
      const bounds = (list: readonly (Expression | undefined)[]) =>
        list.map((b) => (b === undefined ? 'undefined' : this.value(b))).join(', ')
      const upper = `[${bounds(e.upper)}]`
      const lower = `[${bounds(e.lower)}]`
      const part = () => `${this.#runtime('fetchSubscript')}(${container}, ${e.slice}, ${lower}, ${upper})`
      const outside = this.#caseTest
      if (e.readsPart) this.#caseTest = [...outside, this.#unlessNull([container], part())]
      const assigned = e.assign === undefined ? '' : this.value(e.assign)
      this.#caseTest = outside
      const call = byKey
        ? fetch
          ? `${this.bind(byKey.fetch)}(${container}, ${upper}, ${this.#context()})`
          : `${this.bind(byKey.store)}(${container}, ${upper}, ${assigned})`
        : fetch
          ? part()
          : `${this.#runtime('storeSubscript')}(${container}, ${e.slice}, ${lower}, ${upper}, ${assigned})`
      this.lines.push(`${result} = ${call}`)
    })
    return result
  }

  #subplan(e: Of<'subplan'>): string {
    const site = this.bind(subplanSite(e, this.#env))
    const slot = this.fresh('s')
    this.#setup.push(`let ${slot}`)
    const outer = this.#onceAnExecution('x.outer')
    for (const param of e.params) this.lines.push(`${outer}[${param.slot}] = ${this.value(param.expression)}`)
    const left = e.link.kind === 'any' || e.link.kind === 'all' ? e.link.left.map((part) => this.value(part)) : []
    return this.#let(`(${slot} ??= ${this.#bound('bindSubplan', bindSubplan)}(${site}, x))([${left.join(', ')}])`)
  }
}

/** Whether it has one value for all rows of a page, and costs next to nothing. */
const isSameForPage = (e: Expression): boolean =>
  e.kind === 'const' || e.kind === 'param' || e.kind === 'outer' || (e.kind === 'subplan' && isInitPlan(e))
