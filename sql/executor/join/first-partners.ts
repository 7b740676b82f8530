/**
 * The first few partners of each of many rows, by one pass over their table in place of a search for each:
 *
 *     FROM customers c, LATERAL (SELECT … FROM orders WHERE customer = c.id ORDER BY ordered DESC LIMIT 3) o
 *
 *     gather outer rows → their values in a table → scan: each row to its value's heap → the loop runs, and its sort has its answer
 *
 * It is decided when the outer rows are there, so no estimate of them can mislead. For a value that has no answer (there were
 * few rows, or memory was short) the sort runs as planned.
 */
import { FIRST_USER_OID } from '../../catalog/builtin/bootstrap.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Plan } from '../../plan/plan.ts'
import { some } from '../../plan/walk.ts'
import { isOrderToStop } from '../../types/deadline.ts'
import { OID } from '../../types/oids.ts'
import type { Value } from '../../types/value.ts'
import { cursorOf, Given, opening } from '../cursor.ts'
import { hasEffects } from '../effects.ts'
import type { CompileEnv } from '../env.ts'
import { findSource, type KeyTable, keyTable } from '../hashing.ts'
import { compileLimits } from '../limit.ts'
import { batchBytes, hashMemoryBytes, rowBytes } from '../memory/memory.ts'
import {
  BATCH_ROWS,
  type Execution,
  type MutableRow,
  type Operator,
  Pause,
  type RowBatch,
  SLICE_OVER,
  type Steps,
} from '../operator.ts'
import { mayStop } from '../plan-walk.ts'
import { compileLateColumns, isNarrow, type LateColumns } from '../scan/late-columns.ts'
import { compileScanLoop } from '../scan/scan-loop.ts'
import { inBatches } from '../simple.ts'
import { rowOrder, sortColumns } from '../sort/order.ts'
import { Top, writeCandidate } from '../sort/top.ts'

type Of<K extends Plan['kind']> = Extract<Plan, { kind: K }>
type Slot = Extract<Expression, { kind: 'outer' }>
type Column = Extract<Expression, { kind: 'column' }>

/** In the planner's units: to scan a whole row, to scan its start, to get a row, to begin a search. */
const COST = { wideRow: 0.025, narrowRow: 0.006, get: 0.4, search: 0.5 }
/** What a value is taken to weigh before any has been seen. */
const VALUE_BYTES = 32
const INTEGERS: ReadonlySet<number> = new Set([OID.int2, OID.int4, OID.int8])

/** A sort with a limit, of those rows of a table whose `key` is what the loop puts into `slot`. */
interface Search {
  readonly sort: Of<'sort'>
  /** Of the whole table. Its filter has the other conditions. */
  readonly scan: Of<'seq-scan'>
  readonly key: Column
  readonly slot: number
  /** Where the outer rows have that value. */
  readonly column: number
}

/** The sort's rows, by the numbers of their values. */
interface Answers {
  readonly values: KeyTable
  readonly rows: readonly (readonly MutableRow[])[]
}
/** Undefined: they do not fit into memory. */
type Pass = (x: Execution, values: KeyTable, wanted: number) => Generator<Pause, Answers | undefined, undefined>

/** The two sides for the loop to run. Undefined: it is of another kind. */
export function compileFirstPartners(
  plan: Of<'nested-loop'>,
  outer: Operator,
  env: CompileEnv,
): { readonly outer: Operator; readonly inner: Operator } | undefined {
  // Below a LIMIT or an EXISTS, most outer rows may never be asked for.
  if (env.isDrained === false || plan.outer.kind === 'result') return undefined
  const search = searchOf(plan, env)
  if (search === undefined || hasEffects(plan, env.catalog)) return undefined
  const compilePlan: CompileEnv['compilePlan'] = (each, within) => {
    const operator = env.compilePlan(each, within)
    return each === search.sort ? answering(search, operator) : operator
  }
  return {
    outer: gathering(search, outer, env),
    inner: compilePlan(plan.inner, { ...env, firstRows: undefined, isRescanned: true, compilePlan }),
  }
}

function searchOf(loop: Of<'nested-loop'>, { catalog }: CompileEnv): Search | undefined {
  const params = [...loop.params]
  const sort = limitedSort(loop.inner, params)
  const scan = sort?.input
  if (sort === undefined || (scan?.kind !== 'seq-scan' && scan?.kind !== 'index-scan') || scan.withKey) return undefined
  const varies = (e: Expression): e is Slot => e.kind === 'outer' && params.some(({ slot }) => slot === e.slot)
  const found = scan.kind === 'seq-scan' ? equalityInFilter(scan, varies, catalog) : equalityOfIndex(scan, catalog)
  if (found === undefined || !varies(found.value)) return undefined
  const { key, value, filter } = found
  const isAlike = key.type === OID.uuid ? value.type === OID.uuid : INTEGERS.has(key.type) && INTEGERS.has(value.type)

  // Equal values have the same partners.
  const differs = (e: Expression) =>
    varies(e) || (e.kind === 'call' && catalog.function(e.function)?.volatility === 'v')
  const others = [filter, sort.limit, sort.offset, ...sort.keys.map(({ expression }) => expression)]
  if (!isAlike || others.some((e) => e !== undefined && (some(e, differs) || mayStop(e, catalog)))) return undefined

  let given: Expression = value
  for (const { slot, expression } of params.toReversed())
    if (given.kind === 'outer' && given.slot === slot) given = expression
  if (given.kind !== 'column') return undefined
  const { table, alias, wanted, columns } = scan
  const totalCost = scan.kind === 'seq-scan' ? scan.estimate.totalCost : (scan.tableRows ?? Number.NaN) * COST.wideRow
  const estimate = { ...scan.estimate, totalCost }
  const whole: Of<'seq-scan'> = { kind: 'seq-scan', table, alias, wanted, columns, estimate, filter, withKey: false }
  return { sort, scan: whole, key, slot: value.slot, column: given.index }
}

/** One that reads all its input, whenever the plan runs. Adds to `params` the slots that are filled on the way down to it. */
function limitedSort(plan: Plan, params: Of<'nested-loop'>['params'][number][]): Of<'sort'> | undefined {
  if (plan.kind === 'project' || plan.kind === 'filter' || plan.kind === 'aggregate')
    return limitedSort(plan.input, params)
  if (plan.kind === 'nested-loop') {
    const { outer } = plan
    if (outer.kind !== 'result' || outer.filter !== undefined || outer.targets.length > 0) return undefined
    params.push(...plan.params)
    return limitedSort(plan.inner, params)
  }
  const sort = plan.kind === 'limit' && plan.ties === undefined ? plan.input : undefined
  return sort?.kind === 'sort' && sort.limit !== undefined && sort.presorted === 0 ? sort : undefined
}

interface Equality {
  readonly key: Column
  readonly value: Expression
  /** All else that rows must satisfy. */
  readonly filter: Expression | undefined
}

function equalityInFilter(
  { filter }: Of<'seq-scan'>,
  varies: (e: Expression) => boolean,
  catalog: CompileEnv['catalog'],
): Equality | undefined {
  const conditions = filter?.kind === 'and' ? filter.args : filter === undefined ? [] : [filter]
  for (const e of conditions) {
    if (e.kind !== 'call' || e.operator === undefined || e.operator >= FIRST_USER_OID) continue
    const key = e.args.find((arg): arg is Column => arg.kind === 'column')
    const value = e.args.find(varies)
    if (key === undefined || value === undefined || catalog.operator(e.operator)?.name !== '=') continue
    const rest = conditions.filter((other) => other !== e)
    return { key, value, filter: filter?.kind === 'and' && rest.length > 1 ? { ...filter, args: rest } : rest[0] }
  }
  return undefined
}

function equalityOfIndex(scan: Of<'index-scan'>, catalog: CompileEnv['catalog']): Equality | undefined {
  const { equal, lower, upper, notNull } = scan.bounds
  const [bound, more] = equal
  if (bound?.kind !== 'value' || more !== undefined || lower !== undefined || upper !== undefined || notNull)
    return undefined
  const { keys, predicate } = catalog.relation(scan.index)!.index!
  const { column, type, typmod, expression } = keys[0]!
  const index = scan.wanted.indexOf(column)
  if (scan.unique || predicate !== undefined || expression !== undefined || index < 0) return undefined
  return { key: { kind: 'column', index, type, typmod }, value: bound.expression, filter: scan.filter }
}

/** In the sort's place. The answers stand in the execution's `kept`, under the search. */
const answering = (search: Search, sort: Operator): Operator =>
  opening((x) => {
    const answers = x.kept.get(search) as Answers | undefined
    const rows = answers?.rows[answers.values.findOne(x.outer[search.slot] ?? null)]
    if (rows === undefined) return cursorOf(sort, x)
    return new Given(rows.length === 0 ? undefined : rows.map((row) => row.slice()))
  })

/** The outer rows, as many at a time as fit into memory with their partners; each time the answers are there first. */
function gathering(search: Search, outer: Operator, env: CompileEnv): Operator {
  const limits = compileLimits(search.sort.limit, search.sort.offset, env)
  let choose: ReturnType<typeof compilePasses> | undefined

  /** False: memory was short. */
  function* handOn(x: Execution, batches: RowBatch[], wanted: number): Generator<RowBatch | Pause, boolean, undefined> {
    const values = keyTable(env.catalog, [search.key], true)
    for (const batch of batches) addValues(values, batch, search.column)
    const isOpen = x.txn.isPlain && values.size > 1 && wanted > 0 && wanted <= BATCH_ROWS
    const pass = isOpen ? (choose ??= compilePasses(search, env))(values.size, wanted) : undefined
    const answers = pass && (yield* pass(x, values, wanted))
    x.kept.set(search, answers)
    yield* batches
    return pass === undefined || answers !== undefined
  }

  function* run(x: Execution): Steps {
    const batches: RowBatch[] = []
    let wanted: number | undefined
    let bytes = 0
    let gathers = x.instruments === undefined && x.txn.isPlain
    try {
      for (const step of outer.run(x)) {
        if (!gathers || step instanceof Pause) {
          yield step
          continue
        }
        wanted ??= rowsWanted(limits(x))
        batches.push(step)
        bytes += batchBytes(step) + step.length * wanted * search.scan.columns.length * VALUE_BYTES
        if (bytes < x.workMemBytes) continue
        gathers = yield* handOn(x, batches.splice(0), wanted)
        bytes = 0
      }
      if (wanted !== undefined) yield* handOn(x, batches.splice(0), wanted)
    } catch (error) {
      // A cursor gets the rows that came before the outer side failed.
      if (batches.length > 0 && !isOrderToStop(error)) yield* handOn(x, batches, wanted!)
      throw error
    } finally {
      x.kept.delete(search)
    }
  }
  return { run }
}

const rowsWanted = ({ skip, count }: { skip: number; count: number }): number => (count === 0 ? 0 : skip + count)

function addValues(values: KeyTable, rows: RowBatch, column: number): void {
  for (const row of rows) if (row[column] !== null) values.addOne(row[column]!)
}

/** Gives the cheapest way for so many values: whole rows, their start and then the best by their keys, or (undefined) searches. */
function compilePasses(search: Search, env: CompileEnv): (values: number, wanted: number) => Pass | undefined {
  const { sort, scan, key } = search
  const late = compileLateColumns(scan, [key, ...sort.keys.map(({ expression }) => expression)], env)
  const [wide, narrow] = [compilePass(search, undefined, env), late && compilePass(search, late, env)]
  const wideCost = scan.estimate.totalCost
  const startsCost = (wideCost * COST.narrowRow) / COST.wideRow
  const wholeCost = isNarrow(scan, env) ? startsCost : wideCost
  return (values, wanted) => {
    const searches = values * (sort.estimate.totalCost + COST.search)
    const fetching = startsCost + values * Math.min(wanted, sort.estimate.rows) * COST.get
    if (narrow !== undefined && fetching < wideCost) return fetching < searches ? narrow : undefined
    return wholeCost < searches ? wide : undefined
  }
}

function compilePass({ sort, scan, key }: Search, late: LateColumns | undefined, env: CompileEnv): Pass {
  const read = { ...((late?.scan ?? scan) as Of<'seq-scan'>), filter: undefined }
  const keys = sortColumns(sort.keys, read.columns.length, env)
  const order = rowOrder(env.catalog, keys.columns)
  const isEven = keys.width === undefined && isNarrow(read, env)
  // The filter comes second: it is not to fail for a row that no search would have met.
  const loop = compileScanLoop<Heaps>(read, env, (w) => {
    w.lines.push(`const number = ${findSource('values', [w.value(key)])}; if (number < 0) continue`)
    if (scan.filter !== undefined) w.condition(scan.filter, 'continue')
    w.lines.push('const top = tops[number], { bound } = top')
    const row = writeCandidate(w, sort.keys, read.columns, env.catalog)
    w.lines.push(`state.offer(number, ${row})`)
    return { before: 'const { values, tops } = state', after: '' }
  })!
  return function* (x, values, wanted) {
    const heaps = new Heaps(values, isEven, () => new Top(keys, order, wanted))
    for (const pause of loop.pages(x, heaps)) {
      if (pause !== undefined) yield pause
      if (heaps.bytes > hashMemoryBytes(x)) return undefined
    }
    const rows = heaps.tops.map((top) => top.sorted())
    if (x.sliceOver()) yield SLICE_OVER
    return late === undefined || (yield* fetchWhole(x, late, rows)) ? { values, rows } : undefined
  }
}

/** One for each value. */
class Heaps {
  readonly values: KeyTable
  readonly tops: readonly Top[]
  /** All rows weigh the same. */
  readonly #isEven: boolean
  bytes = 0

  constructor(values: KeyTable, isEven: boolean, make: () => Top) {
    this.#isEven = isEven
    this.values = values
    this.tops = Array.from({ length: values.size }, make)
  }

  offer(number: number, row: Value[]): void {
    const top = this.tops[number]!
    const { last } = top
    top.offer(row)
    if (last === undefined) this.bytes += rowBytes(row)
    else if (!this.#isEven && top.last !== last) this.bytes += rowBytes(row) - rowBytes(last)
  }
}

/** Puts whole rows in the places of the chosen ones. False: they do not fit into memory. */
function* fetchWhole(x: Execution, late: LateColumns, groups: MutableRow[][]): Generator<Pause, boolean, undefined> {
  const whole: MutableRow[] = []
  let bytes = 0
  const chosen = inBatches(groups.flat(), () => x.sliceOver())
  for (const step of late.whole(x, chosen)) {
    if (step instanceof Pause) yield step
    else if ((bytes += batchBytes(step)) > hashMemoryBytes(x)) return false
    else whole.push(...step)
  }
  let at = 0
  for (const [number, { length }] of groups.entries()) groups[number] = whole.slice(at, (at += length))
  return true
}
