/**
 * Aggregation: plain (one group), hash (a table of groups), sorted (groups follow one another). groups.ts keeps the groups,
 * feed.ts brings the rows to them; here they become rows again.
 *
 * Each grouping set has its own table. When the groups outgrow their memory, rows of groups that are not in the table yet go
 * to files and are aggregated after it, as PostgreSQL does.
 */

import { withInterludes } from '../../types/deadline.ts'
import type { CompileEnv } from '../env.ts'
import { type Execution, type Operator, SLICE_OVER, type Steps } from '../operator.ts'
import { nextRows } from '../pace.ts'
import { type AggregatePlan, aggregateSite } from './accumulate.ts'
import { compileFeeder, type Feeder, type Strategy } from './feed.ts'
import { withVolatileInputsBelow } from './grouping-sets.ts'
import { Groups, HashedGroups } from './groups.ts'

export function compileAggregate(node: AggregatePlan, env: CompileEnv): Operator {
  const plan = withVolatileInputsBelow(node, env.catalog)
  const sites = plan.aggregates.map((call) => aggregateSite(call, env))
  const strategy = strategyOf(plan)
  const feeder = compileFeeder(plan, strategy, sites, env)
  const bodiesOf = (x: Execution) => sites.map((site) => site.make(x.context))
  const sets = (plan.sets ?? [undefined]).map((_, set) => set)

  /** Aggregates for these sets; what does not fit comes back as files, and is aggregated after. */
  function* hashed(
    x: Execution,
    wanted: readonly number[],
    feed: (all: Groups[]) => ReturnType<Feeder['all']>,
    depth: number,
  ): Steps {
    const bodies = bodiesOf(x)
    const all = wanted.map((set) => new HashedGroups(node, set, bodies, env, x, depth))
    try {
      for (const pause of feed(all)) if (pause !== undefined) yield pause
      for (const groups of all) {
        if (groups.positions.length === 0 && groups.count === 0) groups.open([])
        const { count } = groups
        yield* finished(x, groups, count)
        groups.dropBefore(count)
      }
      for (const { set, parts } of all) {
        for (const part of parts ?? []) {
          if (part.rows > 0) yield* hashed(x, [set], ([groups]) => feeder.spilled(x, groups!, part.read()), depth + 1)
          part.close()
        }
      }
    } finally {
      for (const groups of all) for (const part of groups.parts ?? []) part.close()
    }
  }

  if (strategy === 'hash') return { run: (x) => hashed(x, sets, (all) => feeder.all(x, all), 0) }
  const run = strategy === 'plain' ? plain : sorted
  return { run: (x) => run(x, feeder, new Groups(plan, 0, bodiesOf(x))) }
}

function strategyOf({ keys, sets, strategy }: AggregatePlan): Strategy {
  if (sets !== undefined) return 'hash'
  return keys.length === 0 ? 'plain' : strategy === 'sorted' ? 'sorted' : 'hash'
}

function* plain(x: Execution, feeder: Feeder, groups: Groups): Steps {
  groups.open([])
  for (const pause of feeder.all(x, [groups])) if (pause !== undefined) yield pause
  yield [withInterludes(() => groups.bodies.map((body, k) => body.final(groups.states[k]![0])))]
}

/** All groups but the last are whole after each stretch of rows. */
function* sorted(x: Execution, feeder: Feeder, groups: Groups): Steps {
  for (const pause of feeder.all(x, [groups])) {
    const last = groups.count - 1
    if (pause !== undefined) yield pause
    else if (last > 0) {
      yield* finished(x, groups, last)
      groups.dropBefore(last)
    }
  }
  yield* finished(x, groups, groups.count)
}

/** The rows of the first `count` groups, fewer at a time where final functions are slow. */
function* finished(x: Execution, groups: Groups, count: number): Steps {
  for (let from = 0; from < count;) {
    const began = performance.now()
    const rows = groups.rows(from, Math.min(count, from + groups.finishedAtOnce))
    from += rows.length
    groups.finishedAtOnce = nextRows(rows.length, performance.now() - began)
    yield rows
    if (x.sliceOver()) yield SLICE_OVER
  }
}
