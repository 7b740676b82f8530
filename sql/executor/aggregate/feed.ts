/**
 * Feeding rows to groups: find the row's group, or open it, and step each aggregate's state.
 *
 *     group = table.find(key); if (group < 0) group = groups.open(key); states[sum][group] = sum.step(states[sum][group], value)
 *
 * For many rows that is generated code inside the loop of the scan and joins below (row-loop.ts); for few, closures over batches.
 */
import type { Row } from '../../types/value.ts'
import { fitsLoop, goesRowByRow } from '../effects.ts'
import type { CompileEnv } from '../env.ts'
import { compilePredicate, compileRow } from '../expression/compile.ts'
import type { CodeWriter } from '../expression/generate.ts'
import { findSource, keyColumnOf } from '../hashing.ts'
import { type Execution, Pause, SLICE_OVER, type Step } from '../operator.ts'
import { Bites } from '../pace.ts'
import { expressionsOf } from '../plan-walk.ts'
import { batchLoop, compileRowLoop, type RowBody, rowSource } from '../row-loop.ts'
import { sameKey, sameValue } from '../same.ts'
import type { AggregatePlan, AggregateSite } from './accumulate.ts'
import { sitesOfSet } from './grouping-sets.ts'
import { type GroupKey, type Groups, type HashedGroups, positionsOf } from './groups.ts'

/** Pauses, and undefined after each stretch of rows. */
type Feeding = Generator<Pause | undefined, void, undefined>

export interface Feeder {
  /** All rows of the input, to the groups of all sets. */
  all(x: Execution, groups: readonly Groups[]): Feeding
  /** Rows from a file, to the groups of one set. */
  spilled(x: Execution, groups: Groups, steps: Iterable<Step>): Feeding
}

export type Strategy = AggregatePlan['strategy']

export function compileFeeder(
  plan: AggregatePlan,
  strategy: Strategy,
  sites: readonly AggregateSite[],
  env: CompileEnv,
): Feeder {
  // A user's aggregate may run queries.
  const isBuiltIn = plan.aggregates.every((call) => env.catalog.aggregate(call.function)?.definition === undefined)
  const isQuiet =
    isBuiltIn &&
    strategy !== 'sorted' &&
    !expressionsOf(plan).some((e) => goesRowByRow(e, { ...env, isDrained: false }))
  const projected = plan.input.kind === 'hash-join' ? { projected: { plan: plan.input, by: expressionsOf(plan) } } : {}
  // Groups in order are handed on as they end, and a LIMIT may want few of them.
  const isDrained = strategy !== 'sorted' || env.isDrained !== false
  const below = { ...env, isDrained, ...projected, ...(isQuiet ? { gathered: plan.input } : {}) }
  const sets = (plan.sets ?? [undefined]).map((_, set) => set)
  const bodyFor =
    (wanted: readonly number[]): RowBody =>
    (w, isEveryRecord) =>
      strategy === 'plain' ? writePlain(w, sites, isEveryRecord) : writeGrouped(w, plan, strategy, sites, wanted, env)
  const overBatches = (wanted: readonly number[]) =>
    env.mode === 'once'
      ? walked(plan, strategy, sites, env)
      : batchLoop<readonly Groups[]>(env, (w) => bodyFor(wanted)(w, true))
  const isFused = env.mode === 'often' && isBuiltIn && expressionsOf(plan).every((e) => fitsLoop(e, below))
  const fused = isFused ? compileRowLoop<readonly Groups[]>(plan.input, below, bodyFor(sets)) : undefined
  let input = isFused ? undefined : env.compilePlan(plan.input, below)
  const ofAll = overBatches(sets)
  const ofOne: (typeof ofAll)[] = []
  return {
    all(x, groups) {
      // Under EXPLAIN ANALYZE each node is to be counted by itself.
      if (fused !== undefined && x.instruments === undefined) return fused(x, groups)
      input ??= env.compilePlan(plan.input, below)
      return ofAll(x, groups, input.run(x))
    },
    spilled: (x, groups, steps) => (ofOne[groups.set] ??= overBatches([groups.set]))(x, [groups], steps),
  }
}

function walked(plan: AggregatePlan, strategy: Strategy, sites: readonly AggregateSite[], env: CompileEnv) {
  const keys = compileRow(plan.keys, env)
  const carried = plan.carried?.length ? compileRow(plan.carried, env) : undefined
  const parts = (plan.sets ?? [undefined]).map((_, set) =>
    sitesOfSet(plan, sites, set).map(
      (site) => [compileRow(site.inputs, env), compilePredicate(site.filter, env)] as const,
    ),
  )
  return function* (x: Execution, all: readonly Groups[], steps: Iterable<Step>): Feeding {
    const [keysOf, carriedOf] = [keys.bind(x), carried?.bind(x)]
    const ofSets = parts.map((set) =>
      set.map(([values, filter]) => ({ values: values.bind(x), holds: filter.bind(x) })),
    )
    const same = strategy === 'sorted' ? sameKey(env, plan.keys.map(keyColumnOf)) : undefined

    /** -1: the row has gone to a file. */
    const groupOf = (groups: Groups, row: Row): number => {
      const full = keysOf(row)
      const values = groups.positions.map((position) => full[position]!)
      const key: GroupKey = values.length === 1 ? values[0]! : values
      if (same !== undefined) {
        const last = groups.count - 1
        const lastKey = () => groups.keys.map((column) => column[last]!)
        return last >= 0 && same(lastKey(), values) ? last : groups.open(key, carriedOf?.(row))
      }
      const hashed = groups as HashedGroups
      const found = hashed.table.find(values)
      if (found >= 0 || hashed.parts === undefined) return found >= 0 ? found : hashed.open(key, carriedOf?.(row))
      hashed.spill(key, row)
      return -1
    }
    const feed = (groups: Groups, row: Row): void => {
      const group = strategy === 'plain' ? 0 : groupOf(groups, row)
      const bound = ofSets[groups.set]!
      for (let k = 0; k < bound.length && group >= 0; k++) {
        if (!bound[k]!.holds(row)) continue
        const args = bound[k]!.values(row)
        if (args.slice(0, sites[k]!.strictInputs).includes(null)) continue
        groups.states[k]![group] = groups.bodies[k]!.step(groups.states[k]![group], ...args)
      }
    }

    const bites = new Bites()
    for (const step of bites.cut(steps)) {
      if (step instanceof Pause) {
        yield step
        continue
      }
      for (const groups of all) for (const row of step) feed(groups, row)
      bites.done()
      yield undefined
      if (x.sliceOver()) yield SLICE_OVER
    }
  }
}

/** One group: its states stand in variables while a stretch of rows is fed. */
function writePlain(w: CodeWriter, sites: readonly AggregateSite[], isEveryRecord: boolean): ReturnType<RowBody> {
  const before: string[] = []
  const after: string[] = []
  sites.forEach((site, k) => {
    before.push(`const body${k} = state[0].bodies[${k}]; let state${k} = state[0].states[${k}][0]`)
    // Counting all records of a page needs no look at them.
    const countsAll = isEveryRecord && site.counts && site.inputs.length === 0 && site.filter === undefined
    if (!countsAll) writeStep(w, site, `body${k}`, `state${k}`)
    after.push(`state[0].states[${k}][0] = state${k}${countsAll ? ' + records' : ''}`)
  })
  return { before: before.join(';\n'), after: after.join(';\n') }
}

/** `wanted`: the sets whose groups the state lists. */
function writeGrouped(
  w: CodeWriter,
  plan: AggregatePlan,
  strategy: Strategy,
  sites: readonly AggregateSite[],
  wanted: readonly number[],
  env: CompileEnv,
): ReturnType<RowBody> {
  const before = sites.map((_, k) => `const body${k} = state[0].bodies[${k}]`)
  const stored = strategy === 'hash' && plan.sets === undefined ? w.findStored('hashed0', plan.keys) : undefined
  const all = stored === undefined ? plan.keys.map((key) => w.value(key)) : []
  wanted.forEach((set, i) => {
    const [groups, label] = [`groups${i}`, w.fresh('S')]
    const values = positionsOf(plan, set).map((position) => all[position]!)
    const key = (): string =>
      stored !== undefined ? w.value(plan.keys[0]!) : values.length === 1 ? values[0]! : w.row(values)
    const open = (): void => {
      const carried = (plan.carried ?? []).map((e) => w.value(e))
      w.lines.push(`group = ${groups}.open(${key()}${carried.length === 0 ? '' : `, ${w.row(carried)}`})`)
    }
    before.push(`const ${groups} = state[${i}], hashed${i} = ${groups}.table, keys${i} = ${groups}.keys`)
    before.push(...sites.map((_, k) => `const states${i}_${k} = ${groups}.states[${k}]`))
    w.block(`${label}:`, () => {
      if (strategy === 'sorted') {
        const last = (at: number): string => `keys${i}[${at}][group]`
        const differs = values.map(
          (value, at) => `!${w.bind(sameValue(env, keyColumnOf(plan.keys[at]!)))}(${last(at)}, ${value})`,
        )
        w.lines.push(`let group = ${groups}.count - 1`)
        w.block(`if (${['group < 0', ...differs].join(' || ')})`, open)
      } else {
        w.lines.push(`let group = ${stored ?? findSource(`hashed${i}`, values)}`)
        w.block('if (group < 0)', () => {
          w.block(`if (${groups}.parts !== undefined)`, () => {
            const row = rowSource(w, plan.input)
            w.lines.push(`${groups}.spill(${key()}, ${row}); break ${label}`)
          })
          open()
        })
      }
      sitesOfSet(plan, sites, set).forEach((site, k) => writeStep(w, site, `body${k}`, `states${i}_${k}[group]`))
    })
  })
  return { before: before.join(';\n'), after: '' }
}

function writeStep(w: CodeWriter, site: AggregateSite, body: string, state: string): void {
  const label = w.fresh('A')
  const write = (): void => {
    if (site.filter !== undefined) w.condition(site.filter, `break ${label}`)
    const args = site.inputs.map((input) => (site.counts ? w.presence(input) : w.value(input)))
    const tests = args.slice(0, site.strictInputs).filter((arg) => !w.isNotNull(arg))
    const step = site.counts ? `${state}++` : `${state} = ${body}.step(${[state, ...args].join(', ')})`
    w.lines.push(tests.length === 0 ? step : `if (${tests.map((arg) => `${arg} !== null`).join(' && ')}) ${step}`)
  }
  // Without a filter columns are read in the row's own block, where the next aggregate finds them too.
  if (site.filter === undefined) write()
  else w.block(`${label}:`, write)
}
