/**
 * A subquery inside an expression: EXISTS, scalar, ARRAY, op ANY and op ALL. It runs synchronously while the row that asks
 * is evaluated, to its end, or in stretches where the row can be evaluated again (pace.ts). One without parameters runs once an execution and its answer is kept; for `= ANY` its rows
 * are hashed.
 */

import { hashAlike, isLooseRow, namedRow } from '../../catalog/types/collations.ts'
import { collationOf, commonCollation } from '../../plan/collation.ts'
import type { SubqueryLink } from '../../plan/expression.ts'
import type { Plan, SubplanExpression } from '../../plan/plan.ts'
import { Calls } from '../../types/calls.ts'
import { lookUp, withInterludes } from '../../types/deadline.ts'
import { OID } from '../../types/oids.ts'
import type { Row, Value } from '../../types/value.ts'
import { isVolatilePlan, mayBeEndless } from '../effects.ts'
import type { ExpressionEnv } from '../env.ts'
import { type KeyTable, keyTable, sameHash } from '../hashing.ts'
import { isMemoKey, Memo } from '../memo.ts'
import { rowBytes } from '../memory/memory.ts'
import { type Execution, type Operator, OwnWork, Pause, SLICE_OVER, type Steps } from '../operator.ts'
import { MUST_NOT_WAIT } from '../pace.ts'
import { keepingRows, undisturbed } from '../rescan.ts'
import { areAsSeen, type Surroundings, seenOf, surroundingsOf } from '../surroundings.ts'
import { cannotWait, Suspend } from '../suspend.ts'
import { bindNullSafe, type Callable, type CallSite, callSite, isBuiltIn } from './functions.ts'
import { nullMatches } from './null-matches.ts'
import { ANSWERS, type Answer, quantifiedAnswer } from './subplan-answers.ts'

type Quantified = Extract<SubqueryLink, { kind: 'any' | 'all' }>

/** Where a subplan stands: made once a plan. */
export interface SubplanSite {
  readonly expression: SubplanExpression
  readonly operator: () => Operator
  /** The same, which runs anew only when its surroundings change. */
  readonly keeping: () => Operator
  /** What its answer is kept under. */
  readonly name: object
  /** A kept answer holds only while these stay the same. */
  readonly watched: Surroundings
  /** It runs for each row, and must not run twice for one. */
  readonly isVolatile: boolean
  /** Its rows may have no end: ANY and ALL read only as many as they need. */
  readonly mayBeEndless: boolean
  readonly quantified: QuantifiedSite | undefined
}
interface QuantifiedSite {
  readonly all: boolean
  readonly opName: string
  readonly compare: readonly CallSite[]
  /** For ordering row comparisons: equality of each column. */
  readonly equals: readonly (CallSite | undefined)[]
  /** Makes a table for hashed look-ups, by all columns or some; undefined: the comparison is not plain equality. */
  readonly table: ((places?: readonly number[]) => KeyTable) | undefined
}

export function subplanSite(e: SubplanExpression, env: ExpressionEnv): SubplanSite {
  let operator: Operator | undefined
  let keeping: Operator | undefined
  const plan = converted(e)
  const watched = surroundingsOf(e.plan)
  const isRescanned = watched.slots.length > 0
  return {
    expression: e,
    operator: () =>
      (operator ??= undisturbed(
        plan,
        env.compilePlan(plan, { ...env, isDrained: false, firstRows: undefined, isRescanned }),
      )),
    keeping() {
      return (keeping ??= keepingRows(plan, this.operator()))
    },
    name: e.params.length === 0 ? nameOf(e) : {},
    watched,
    isVolatile: e.params.length > 0 && isVolatilePlan(e.plan, env.catalog),
    mayBeEndless: 'left' in e.link && !watched.isChanging && mayBeEndless(e.plan, env),
    quantified: e.link.kind === 'any' || e.link.kind === 'all' ? quantifiedSite(e.link, env) : undefined,
  }
}

/** It has one value for all rows. */
export const isInitPlan = ({ params, link }: SubplanExpression): boolean => params.length === 0 && !('left' in link)

const names = new WeakMap<Plan, Map<string, object>>()

/** It may stand in several places, and has one answer: in each partition's scan, and where a changed row is asked again. */
function nameOf({ plan, link }: SubplanExpression): object {
  // The rows of ANY and ALL are kept as they are compared.
  const use = 'left' in link ? `${link.kind} ${link.operators} ${link.left.map((e) => [e.type, collationOf(e)])}` : ''
  const known = names.get(plan) ?? names.set(plan, new Map()).get(plan)!
  return known.get(use) ?? known.set(use, {}).get(use)!
}

interface Answered<T> {
  readonly answer: T
  readonly seen: readonly unknown[]
}

/** Whether asking would only look an answer up. */
export function answeredTest(e: SubplanExpression): (x: Execution) => boolean {
  const [name, watched] = [nameOf(e), surroundingsOf(e.plan)]
  return (x) => {
    const kept = x.kept.get(name) as Answered<Kept> | undefined
    return kept !== undefined && (!('left' in e.link) || kept.answer.isWhole) && areAsSeen(watched, x, kept.seen)
  }
}

/** The plan with its columns brought to the operators' types. */
function converted({ link, plan }: SubplanExpression): Plan {
  if ((link.kind !== 'any' && link.kind !== 'all') || link.right.every((e, i) => e.kind === 'column' && e.index === i))
    return plan
  const columns = link.right.map((e) => ({ name: '', type: e.type, typmod: e.typmod }))
  return { kind: 'project', input: plan, targets: link.right, columns, estimate: plan.estimate }
}

function quantifiedSite(link: Quantified, env: ExpressionEnv): QuantifiedSite {
  const { catalog } = env
  const all = link.kind === 'all'
  const sites = link.functions.map((fn, i) => callSite(catalog, fn, [link.left[i]!, link.right[i]!], OID.bool))
  const equals = link.left.map((left, i) => {
    const operator = catalog.operator(link.operators[i]!)
    const equal =
      operator && catalog.operatorsByName('=').find((o) => o.left === operator.left && o.right === operator.right)
    return equal && callSite(catalog, equal.function, [left, link.right[i]!], OID.bool)
  })
  const hashable =
    (link.opName === '=' && !all) || (link.opName === '<>' && all)
      ? link.operators.every((op, i) => {
          const equality = all ? catalog.operator(op)?.negator : op
          return (
            equality !== undefined &&
            catalog.btreeStrategy(equality)?.strategy === 3 &&
            hashAlike(catalog, link.left[i]!, link.right[i]!) &&
            sameHash(catalog, link.left[i]!.type, link.right[i]!.type) !== undefined
          )
        })
      : false
  return {
    all,
    opName: link.opName,
    compare: sites,
    equals,
    table: hashable
      ? (places = [...link.left.keys()]) =>
          keyTable(
            catalog,
            places.map((i) => {
              const left = link.left[i]!
              const collation = commonCollation([left, link.right[i]!])
              return {
                type: (isLooseRow(catalog, left) ? namedRow(left) : left).type,
                ...(collation === undefined ? {} : { collation }),
              }
            }),
          )
      : undefined,
  }
}

/** An answer in the making: yields the pauses of the subquery's plan. */
type Asking<T> = Generator<Pause, T, undefined>

/** Answers in the making of an execution: left when it ends in the middle of one. */
const ASKING = Symbol('subqueries that stopped')
function unfinished(x: Execution): Set<Generator> {
  if (!x.kept.has(ASKING)) x.kept.set(ASKING, new Set())
  return x.kept.get(ASKING) as Set<Generator>
}

export function closeSubplans(x: Execution): void {
  for (const asking of (x.kept.get(ASKING) as Set<Asking<unknown>> | undefined) ?? []) asking.return(undefined)
}

/**
 * Gives an answer within one evaluation, or, where the evaluation can be repeated, throws SLICE_OVER when it has to wait or the
 * slice ends, and goes on from there the next time. Where it cannot be repeated a wait has the whole statement run again.
 * `atOnce` is asked first.
 */
function asked<T>(x: Execution, start: () => Asking<T>, atOnce?: () => T | undefined): () => T {
  let asking: Asking<T> | undefined
  return () => {
    const calls = x.context.retry?.calls
    if (calls?.slowAnswers?.has(start)) return calls.slowAnswers.get(start) as T
    const isResumed = asking !== undefined
    const answer = isResumed ? undefined : atOnce?.()
    if (answer !== undefined) return answer
    const isRepeatable = x.mayPause
    // Calls that must answer are not recorded, and would be made twice.
    const mayPause = isRepeatable && x.context.mustAnswer !== true
    const before = x.kept.get(MUST_NOT_WAIT)
    const mustNotWait = before === true || !mayPause
    const goingOn = (asking ??= start())
    // What evaluates inside may itself stop only where it says so.
    const { retry, mustAnswer = false } = x.context
    retry?.calls?.resume(goingOn)
    x.context.retry = undefined
    // Nobody would wait for what a function in it has stopped for.
    x.context.mustAnswer = mustAnswer || mustNotWait
    x.mayPause = false
    x.kept.set(MUST_NOT_WAIT, mustNotWait)
    let stopped = false
    try {
      for (;;) {
        const { value, done } = withInterludes(() => goingOn.next(), false)
        if (done && isResumed && calls !== undefined) (calls.slowAnswers ??= new Map()).set(start, value)
        if (done) return value
        if (value.promise !== undefined && mustNotWait)
          throw value instanceof OwnWork ? cannotWait() : new Suspend(value.promise, 'Lock')
        if (!mayPause) {
          withInterludes(lookUp, false)
          continue
        }
        stopped = true
        unfinished(x).add(goingOn)
        if (retry !== undefined) (retry.calls ??= new Calls()).stop(goingOn)
        x.stoppedBy = value
        throw SLICE_OVER
      }
    } catch (error) {
      if (!stopped) goingOn.return(undefined as never)
      throw error
    } finally {
      x.context.retry = retry
      x.context.mustAnswer = mustAnswer
      x.mayPause = isRepeatable
      x.kept.set(MUST_NOT_WAIT, before)
      if (!stopped) {
        asking = undefined
        if (mayPause) (x.kept.get(ASKING) as Set<Asking<unknown>> | undefined)?.delete(goingOn)
      }
    }
  }
}

/** The subquery as one execution asks it, with the values left of its operator. Parameters stand in their outer slots. */
export function bindSubplan(site: SubplanSite, x: Execution): (left: Row) => Value {
  const ask = bindLink(site, x)
  if (!site.isVolatile) return ask
  // An evaluation that stops after it and is repeated gets the same answer (types/calls.ts).
  return (left) => {
    const { retry } = x.context
    if (retry === undefined) return ask(left)
    const calls = (retry.calls ??= new Calls())
    if (calls.knows('subquery')) return calls.take() as Value
    const answer = ask(left)
    calls.add(answer)
    return answer
  }
}

function bindLink(site: SubplanSite, x: Execution): (left: Row) => Value {
  const { link, params } = site.expression
  if (link.kind === 'any' || link.kind === 'all') return bindQuantified(site, site.quantified!, x)
  // An array of int2vectors holds them as elements; of other arrays as one more dimension.
  const nested = site.expression.type === site.expression.plan.columns[0]?.type
  const answer = ANSWERS[link.kind](nested)
  const run = asked(x, () => answering(site.operator(), x, answer), chained(site, x, answer))
  if (params.length === 0) return keepWhile(site, x, run)
  return site.expression.isRemembered ? remembered(site, x, run) : run
}

/** Answers again what it answered for the same values of these slots. */
function remembered(site: SubplanSite, x: Execution, make: () => Value): () => Value {
  const { slots, isChanging } = site.watched
  const memoNow = keepWhile(site, x, () => new Memo<Value>(x), { ...site.watched, slots: [] })
  const isKey = (slot: number): boolean => isMemoKey(x.outer[slot] ?? null)
  return () => {
    if (slots.length === 0 || isChanging || !slots.every(isKey)) return make()
    const memo = memoNow()
    if (memo.isInVain) return make()
    const values = slots.map((slot) => x.outer[slot] ?? null)
    const known = memo.find(values)
    if (known !== undefined) return known
    const answer = make()
    memo.keep(values, answer, rowBytes([answer]))
    return answer
  }
}

/**
 * Answers again what it answered as long as the surroundings stay. That is kept with the execution, for the
 * expression is bound anew each time its operator runs, as on the inner side of a loop.
 */
function keepWhile<T>(site: SubplanSite, x: Execution, make: () => T, watched = site.watched): () => T {
  let kept: Answered<T> | undefined
  return () => {
    if (kept !== undefined && areAsSeen(watched, x, kept.seen)) return kept.answer
    kept = x.kept.get(site.name) as typeof kept
    if (kept === undefined || !areAsSeen(watched, x, kept.seen))
      x.kept.set(site.name, (kept = { seen: seenOf(watched, x), answer: make() }))
    return kept.answer
  }
}

function* answering(operator: Operator, x: Execution, answer: Answer): Asking<Value> {
  answer.begin()
  for (const step of operator.run(x)) {
    if (step instanceof Pause) yield step
    else if (!step.every(answer.take)) break
  }
  return answer.end()
}

/** The answer of a small plan, without its operators; undefined where they are needed. */
function chained(site: SubplanSite, x: Execution, answer: Answer): (() => Value | undefined) | undefined {
  const { params, link } = site.expression
  if (params.length === 0 || x.instruments !== undefined) return undefined
  // A run may be given up after some rows were compared.
  if ('functions' in link && !link.functions.every(isBuiltIn)) return undefined
  const run = site.operator().chain?.(x, answer.take)
  if (run === undefined) return undefined
  return () => {
    answer.begin()
    return run() ? answer.end() : undefined
  }
}

/** The rows of an uncorrelated subquery, those without NULL found by hash. */
interface Kept {
  /** Of single values that are hashed, only the first. */
  readonly rows: Row[]
  table: KeyTable | undefined
  readonly withNull: Row[]
  isWhole: boolean
  /** Adds more rows. After a run that was broken off, all is read anew. */
  rest: Steps | undefined
  /** Of each of the two lists: how often it was searched, then what searches it. */
  readonly matches: Map<readonly Row[], number | ((left: Row) => boolean)>
}

/** Rows, and searches among them, before hashing pays. */
const SCANNED_MAX = 16

function bindQuantified(site: SubplanSite, q: QuantifiedSite, x: Execution): (left: Row) => Value {
  let compare: ((left: Row, right: Row) => Value) | undefined
  const test = (left: Row, row: Row) => (compare ??= rowComparison(q, x))(left, row)
  /** Over some rows: what decides, or NULL when a comparison was NULL, or `all`. */
  const scan = (left: Row, rows: Iterable<Row>): Value => {
    let unknown = false
    for (const row of rows) {
      const result = test(left, row)
      if (result === null) unknown = true
      else if (result !== q.all) return !q.all
    }
    return unknown ? null : q.all
  }
  if (site.expression.params.length > 0) {
    let left: Row = []
    const rows = whileAlike(site, x)
    const answer = quantifiedAnswer(q.all, () => left, test)
    const atOnce = chained(site, x, answer)
    let operator: Operator
    const run = asked(
      x,
      () => answering(operator, x, answer),
      () => ((operator = rows()).chain === undefined ? undefined : atOnce?.()),
    )
    return (given) => {
      left = given
      return run()
    }
  }
  const keep = keepWhile(site, x, (): Kept => {
    const outdated = x.kept.get(site.name) as Answered<Kept> | undefined
    if (site.mayBeEndless) outdated?.answer.rest?.return(undefined)
    return { rows: [], table: undefined, withNull: [], isWhole: false, rest: undefined, matches: new Map() }
  })
  const areEnough = (left: Row, { table }: Kept, rows: readonly Row[]): boolean =>
    site.mayBeEndless &&
    (table === undefined ? scan(left, rows) === !q.all : !left.includes(null) && table.find(left) >= 0)
  let sought: readonly [left: Row, kept: Kept]
  // After a pause it goes on with the rows that it began with: where they change, `keep` gives others each time.
  const readOn = asked(x, () => readUntil(site, x, ...sought, areEnough))
  /** None of the rows is equal, but NULLs may leave it open. */
  const undecided = (left: Row, rows: readonly Row[], { matches }: Kept): Value => {
    if (rows.length < SCANNED_MAX) return scan(left, rows)
    const known = matches.get(rows) ?? 0
    if (typeof known !== 'number') return known(left) ? null : q.all
    const anyAgrees = (row: Row, some: readonly Row[]): boolean => scan(row, some) === null
    matches.set(rows, known < SCANNED_MAX ? known + 1 : nullMatches(rows, q.table!, anyAgrees))
    return scan(left, rows)
  }
  return (left) => {
    let kept = keep()
    if (!kept.isWhole) {
      sought = [left, kept]
      kept = readOn()
    }
    if (kept.rows.length === 0) return q.all
    if (kept.table === undefined) return scan(left, kept.rows)
    if (left.includes(null)) return left.length === 1 ? null : undecided(left, kept.rows, kept)
    if (kept.table.find(left) >= 0) return !q.all
    return undecided(left, kept.withNull, kept)
  }
}

function* readUntil(
  site: SubplanSite,
  x: Execution,
  left: Row,
  kept: Kept,
  areEnough: (left: Row, kept: Kept, rows: readonly Row[]) => boolean,
): Asking<Kept> {
  if (areEnough(left, kept, kept.rows)) return kept
  while (!kept.isWhole) {
    const { value, done } = (kept.rest ??= gathering(site, kept, x)).next()
    if (value instanceof Pause) yield value
    else if (!done && areEnough(left, kept, value)) break
  }
  return kept
}

/** The subquery's steps, each after its rows were added to `kept`. */
function* gathering(site: SubplanSite, kept: Kept, x: Execution): Steps {
  const { rows, withNull, rest } = kept
  kept.table = site.quantified!.table?.()
  rows.length = withNull.length = 0
  const width = site.quantified!.compare.length
  unfinished(x).add(rest!)
  try {
    for (const step of site.operator().run(x)) {
      if (!(step instanceof Pause)) keepRows(kept, step, width)
      yield step
    }
    kept.isWhole = true
  } finally {
    unfinished(x).delete(rest!)
    kept.rest = undefined
  }
}

/** Outside the generator, which V8 would take longer to compile than these rows take. */
function keepRows({ rows, withNull, table }: Kept, batch: readonly Row[], width: number): void {
  // Single values are in the table, and one NULL says as much as many.
  const isOnlyHashed = table !== undefined && width === 1
  for (let i = 0; i < batch.length; i++) {
    const row = batch[i]!.length > width ? batch[i]!.slice(0, width) : batch[i]!
    if (!isOnlyHashed || rows.length === 0) rows.push(row)
    if (width === 1 ? row[0] !== null : !row.includes(null)) table?.add(row)
    else if (!isOnlyHashed || withNull.length === 0) withNull.push(row)
  }
}

/** So many runs in a row with the same outer values let one expect more. */
const ALIKE_RUNS = 4

/** The operator for the next run. It keeps its rows where the outer values change seldom: they may be those of a join's outer side. */
function whileAlike(site: SubplanSite, x: Execution): () => Operator {
  if (site.isVolatile) return site.operator
  if (!x.kept.has(site.name)) x.kept.set(site.name, x.context.settingChanges)
  const settingChanges = x.kept.get(site.name)
  let [seen, runs] = [seenOf(site.watched, x), 0]
  return () => {
    if (!areAsSeen(site.watched, x, seen)) [seen, runs] = [seenOf(site.watched, x), 0]
    return ++runs > ALIKE_RUNS && settingChanges === x.context.settingChanges ? site.keeping() : site.operator()
  }
}

/** left op right for rows: `=` and `<>` column by column, the orders lexically; NULL when it hangs on a NULL. */
function rowComparison(q: QuantifiedSite, x: Execution): (left: Row, right: Row) => Value {
  const functions = q.compare.map((site) => bindNullSafe(site, x.context))
  const [first] = functions
  if (functions.length === 1) return (left, right) => first!(left[0]!, right[0]!)
  if (q.opName === '=' || q.opName === '<>') {
    const decided = q.opName === '<>'
    return (left, right) => {
      let unknown = false
      for (let i = 0; i < functions.length; i++) {
        const result = functions[i]!(left[i]!, right[i]!)
        if (result === decided) return decided
        if (result === null) unknown = true
      }
      return unknown ? null : !decided
    }
  }
  const equals: (Callable | undefined)[] = q.equals.map((site) => site && bindNullSafe(site, x.context))
  return (left, right) => {
    const last = functions.length - 1
    for (let i = 0; i <= last; i++) {
      if (left[i] === null || right[i] === null) return null
      if (i === last || equals[i]?.(left[i]!, right[i]!) !== true) return functions[i]!(left[i]!, right[i]!)
    }
    return null
  }
}
