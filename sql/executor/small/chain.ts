/**
 * A small plan (small.ts) as a chain of calls. Each node hands its rows to the one above, which answers whether it wants more.
 *
 *     unnest(tags) ── row ──► filter ── row ──► limit ── row ──► take
 */

import { invariant } from '../../../storage/keys/invariant.ts'
import type { Expression } from '../../plan/expression.ts'
import { onlyFillsSlots } from '../../plan/inputs.ts'
import type { Plan } from '../../plan/plan.ts'
import { some } from '../../plan/walk.ts'
import { passNode } from '../../types/deadline.ts'
import type { Row, Value } from '../../types/value.ts'
import { aggregateSite } from '../aggregate/accumulate.ts'
import type { CompileEnv } from '../env.ts'
import { compilePredicate, compileRow } from '../expression/compile.ts'
import { type KeyTable, keyColumnOf, keyTable } from '../hashing.ts'
import { compileLimits, uniqueOrder } from '../limit.ts'
import type { Execution, MutableRow, RowBatch, RowChain } from '../operator.ts'
import { compileSet, compileSingle, compileSpread, isSet, setLevels } from '../scan/sets.ts'
import { cut, rowOrder, sortColumns } from '../sort/order.ts'

type Of<K extends Plan['kind']> = Extract<Plan, { kind: K }>

/** A longer set is left to the operators. */
const SET_MAX = 200
/** Each row of VALUES gets code of its own. */
const VALUES_MAX = 16
/** Rows that take longer are left to the operators too. */
const RUN_MS_MAX = 2
const NO_ROW: Row = []

/** Whether it has a shape that `compileChain` knows. */
export function isChain(plan: Plan): boolean {
  switch (plan.kind) {
    case 'result':
    case 'function-scan':
      return true
    case 'values':
      return plan.rows.length <= VALUES_MAX
    case 'project-set':
      return plan.input.kind === 'result' && plan.targets.some(hasSet) && !plan.targets.some(hasSetOfSets)
    case 'nested-loop':
      return onlyFillsSlots(plan) && plan.join === 'inner' && isChain(plan.inner)
    case 'filter':
      return plan.isOnce !== true && !isNever(plan.predicate) && isChain(plan.input)
    case 'project':
    case 'unique':
      return isChain(plan.input)
    case 'sort':
      return plan.presorted === 0 && isChain(plan.input)
    case 'limit':
      return plan.ties === undefined && plan.keepsOffset !== true && isChain(plan.input)
    case 'aggregate':
      return (
        plan.sets === undefined &&
        (plan.keys.length === 0 || isDistinct(plan)) &&
        !hasExtras(plan) &&
        isChain(plan.input)
      )
    default:
      return false
  }
}
const hasSet = (e: Expression): boolean => some(e, isSet)
const hasSetOfSets = (e: Expression): boolean => some(e, (node) => isSet(node) && node.args.some(hasSet))
const isNever = (e: Expression): boolean =>
  e.kind === 'and' ? e.args.some(isNever) : e.kind === 'const' && e.value !== true
const isDistinct = (plan: Of<'aggregate'>): boolean => plan.strategy === 'hash' && plan.aggregates.length === 0
const hasExtras = ({ carried = [], groupings }: Of<'aggregate'>): boolean => carried.length + groupings.length > 0

export function compileChain(plan: Plan, env: CompileEnv): RowChain {
  if (plan.kind === 'result') return listed([plan.targets], plan.filter, env)
  if (plan.kind === 'values') return listed(plan.rows, undefined, env)
  if (plan.kind === 'function-scan') return scanned(plan, env)
  if (plan.kind === 'nested-loop') return withSlots(plan, env)
  invariant('input' in plan, 'a chain begins with values or a function')
  const input = compileChain(plan.input, env)
  switch (plan.kind) {
    case 'filter':
      return filtered(plan, input, env)
    case 'project':
      return projected(plan.targets, input, env)
    case 'project-set':
      return expanded(plan, input, env)
    case 'limit':
      return limited(plan, input, env)
    case 'sort':
      return sorted(plan, input, env)
    case 'unique':
      return unique(plan, input, env)
    default:
      invariant(plan.kind === 'aggregate', 'a node of a chain')
      return plan.keys.length === 0 ? aggregated(plan, input, env) : distinct(plan, input, env)
  }
}

/** Gives `take` so many rows, as far as it wants them. False: they are too slow. */
function feed(count: number, rowAt: (at: number) => MutableRow, take: (row: MutableRow) => boolean): boolean {
  const began = count > 1 ? performance.now() : 0
  for (let at = 0; at < count; at++) {
    if (at % 4 === 1 && performance.now() - began > RUN_MS_MAX) return false
    passNode()
    if (!take(rowAt(at))) break
  }
  return true
}

function listed(rows: Of<'values'>['rows'], filter: Expression | undefined, env: CompileEnv): RowChain {
  const compiled = rows.map((cells) => compileRow(cells, env))
  const predicate = compilePredicate(filter, env)
  return (x, take) => {
    const [holds, makers] = [predicate.bind(x), compiled.map((cells) => cells.bind(x))]
    return () => !holds(NO_ROW) || feed(makers.length, (at) => makers[at]!(NO_ROW), take)
  }
}

function withSlots({ params, inner }: Of<'nested-loop'>, env: CompileEnv): RowChain {
  const compiled = compileRow(
    params.map(({ expression }) => expression),
    env,
  )
  const input = compileChain(inner, env)
  return (x, take) => {
    const [valuesNow, run] = [compiled.bind(x), input(x, take)]
    return () => {
      const values = valuesNow(NO_ROW)
      for (let i = 0; i < params.length; i++) x.outer[params[i]!.slot] = values[i]!
      return run()
    }
  }
}

type Open = (row: Row) => Iterable<Value>

/** All values of each set; undefined: one has too many. */
function valuesOf(opens: readonly Open[], row: Row): (readonly Value[])[] | undefined {
  const sets: (readonly Value[])[] = []
  for (const open of opens) {
    const set = open(row)
    const values: readonly Value[] = Array.isArray(set) ? set : firstOf(set, SET_MAX + 1)
    if (values.length > SET_MAX) return undefined
    sets.push(values)
  }
  return sets
}
function firstOf(set: Iterable<Value>, count: number): Value[] {
  const values: Value[] = []
  for (const value of set) if (values.push(value) === count) break
  return values
}
const longest = (sets: readonly (readonly Value[])[]): number =>
  sets.reduce((most, set) => Math.max(most, set.length), 0)

function scanned({ calls, ordinality }: Of<'function-scan'>, env: CompileEnv): RowChain {
  const compiled = calls.map(({ call, columns }): ((x: Execution) => Open) => {
    if (isSet(call)) return compileSet(call, env, columns, false)
    const single = compileSingle(call, env, columns)
    return (x) => {
      const of = single(x)
      return (row) => [of(row)()]
    }
  })
  const isBare = calls.length === 1 && !calls[0]!.composite && !ordinality
  const spreads = calls.map((call) => compileSpread(call, env))
  const rowAt = (x: Execution, sets: readonly (readonly Value[])[], at: number): MutableRow => {
    const row: MutableRow = []
    for (let i = 0; i < sets.length; i++) spreads[i]!(x, sets[i]![at] ?? null, row)
    if (ordinality) row.push(at + 1)
    return row
  }
  return (x, take) => {
    const opens = compiled.map((open) => open(x))
    return () => {
      const sets = valuesOf(opens, NO_ROW)
      return sets !== undefined && feed(longest(sets), (at) => (isBare ? [sets[0]![at]!] : rowAt(x, sets, at)), take)
    }
  }
}

/** Its input has one row at most. */
function expanded(plan: Of<'project-set'>, input: RowChain, env: CompileEnv): RowChain {
  const { levels, targets } = setLevels(plan, env, false)
  const widened: RowChain = (x, take) => {
    const opens = levels[0]!.map((open) => open(x))
    let isWhole = true
    const run = input(x, (row) => {
      const sets = valuesOf(opens, row)
      isWhole = sets !== undefined && feed(longest(sets), (at) => beside(row, sets, at), take)
      return false
    })
    return () => {
      isWhole = true
      return run() && isWhole
    }
  }
  return projected(targets, widened, env)
}

function beside(row: Row, sets: readonly (readonly Value[])[], at: number): MutableRow {
  const wide = row.slice()
  for (const set of sets) wide.push(set[at] ?? null)
  return wide
}

function filtered(plan: Of<'filter'>, input: RowChain, env: CompileEnv): RowChain {
  const predicate = compilePredicate(plan.predicate, env)
  return (x, take) => {
    const holds = predicate.bind(x)
    return input(x, (row) => !holds(row) || take(row))
  }
}

function projected(targets: readonly Expression[], input: RowChain, env: CompileEnv): RowChain {
  const compiled = compileRow(targets, env)
  return (x, take) => {
    const project = compiled.bind(x)
    return input(x, (row) => take(project(row)))
  }
}

function limited(plan: Of<'limit'>, input: RowChain, env: CompileEnv): RowChain {
  const limits = compileLimits(plan.limit, plan.offset, env)
  return (x, take) => {
    let [skip, count] = [0, 0]
    const run = input(x, (row) => skip-- > 0 || (take(row) && --count > 0))
    return () => {
      ;({ skip, count } = limits(x))
      return count === 0 || run()
    }
  }
}

function sorted(plan: Of<'sort'>, input: RowChain, env: CompileEnv): RowChain {
  const keys = sortColumns(plan.keys, plan.input.columns.length, env)
  const order = rowOrder(env.catalog, keys.columns)
  const limits = plan.limit && compileLimits(plan.limit, plan.offset, env)
  return (x, take) => {
    const extend = keys.extend(x)
    let rows: RowBatch = []
    const run = input(x, (row) => rows.push(row) > 0)
    return () => {
      const { skip = 0, count = SET_MAX } = limits?.(x) ?? {}
      rows = []
      if (skip + count > 0 && !run()) return false
      extend(rows)
      cut(rows.sort(order), keys.width)
      return feed(Math.min(rows.length, skip + count), (at) => rows[at]!, take)
    }
  }
}

function unique(plan: Of<'unique'>, input: RowChain, env: CompileEnv): RowChain {
  const order = uniqueOrder(plan, env)
  return (x, take) => {
    let before: Row | undefined
    const run = input(x, (row) => {
      if (before !== undefined && order(before, row) === 0) return true
      before = row.slice()
      return take(row)
    })
    return () => {
      before = undefined
      return run()
    }
  }
}

function distinct(plan: Of<'aggregate'>, input: RowChain, env: CompileEnv): RowChain {
  const [keys, columns] = [projected(plan.keys, input, env), plan.keys.map(keyColumnOf)]
  return (x, take) => {
    let seen: KeyTable
    let rows: RowBatch
    const run = keys(x, (row) => {
      seen.add(row)
      if (seen.size > rows.length) rows.push(row)
      return true
    })
    return () => {
      seen = keyTable(env.catalog, columns)
      rows = []
      return run() && feed(rows.length, (at) => rows[at]!, take)
    }
  }
}

function aggregated(plan: Of<'aggregate'>, input: RowChain, env: CompileEnv): RowChain {
  const compiled = plan.aggregates.map((call) => {
    const site = aggregateSite(call, env)
    return { site, inputs: compileRow(site.inputs, env), filter: compilePredicate(site.filter, env) }
  })
  return (x, take) => {
    const calls = compiled.map(({ site, inputs, filter }) => ({
      body: site.make(x.context),
      strictInputs: site.strictInputs,
      inputs: inputs.bind(x),
      holds: filter.bind(x),
      state: undefined as unknown,
    }))
    const run = input(x, (row) => {
      for (const call of calls) {
        if (!call.holds(row)) continue
        const args = call.inputs(row)
        const firstNull = args.indexOf(null)
        if (firstNull < 0 || firstNull >= call.strictInputs) call.state = call.body.step(call.state, ...args)
      }
      return true
    })
    return () => {
      for (const call of calls) call.state = call.body.init()
      if (!run()) return false
      take(calls.map(({ body, state }) => body.final(state)))
      return true
    }
  }
}
