/**
 * A plan for one run, made with the parameters' values as constants: PostgreSQL's custom plan. It is worth the planning only where the
 * general plan has a long scan, and the values lead to another way of reading:
 *
 *     ($1 IS NULL OR id = $1)        name LIKE $1        state = $1, with an index WHERE state = 'new'        a rare value
 *
 * While they do not, it is tried ever less often. That is counted for each pattern of parameters that are left blank.
 */
import { expressionsOf } from '../executor/plan-walk.ts'
import { inputsOf } from '../plan/inputs.ts'
import type { Plan, PlannedStatement } from '../plan/plan.ts'
import { some } from '../plan/walk.ts'
import { costOf } from '../planner/exchange/gather.ts'
import type { Value } from '../types/value.ts'

/** A scan of some 15,000 rows, which takes about as long as planning. */
const SCAN_COST_MIN = 300
const TRIES = 5
const PAUSE_MAX = 256
const PATTERNS_MAX = 64

function nodesOf(plan: Plan, into: Plan[] = []): Plan[] {
  into.push(plan)
  for (const e of expressionsOf(plan))
    some(e, (node) => {
      if (node.kind === 'subplan') nodesOf(node.plan, into)
      return false
    })
  for (const input of inputsOf(plan)) nodesOf(input, into)
  return into
}

/** What is read, through which index and by how much of it, in which order. */
const wayOf = (nodes: readonly Plan[]): string =>
  nodes
    .map((node) => {
      if (node.kind !== 'index-scan') return 'table' in node ? `${node.kind} ${node.table}` : node.kind
      const { equal, lower, upper } = node.bounds
      return `${node.index} ${equal.length} ${lower !== undefined} ${upper !== undefined}`
    })
    .join()

function patternOf(values: readonly Value[]): number {
  let pattern = 0
  for (const value of values)
    pattern = (3 * pattern + (value === null ? 1 : value === '' || value === false ? 2 : 0)) % 0x3fff_fffb
  return pattern
}

interface Tries {
  vain: number
  pause: number
}

export class Fitting {
  readonly #way: string
  readonly #tries = new Map<number, Tries>()

  private constructor(way: string) {
    this.#way = way
  }

  /** undefined: it is quick as it is. */
  static of({ plan }: PlannedStatement): Fitting | undefined {
    const nodes = nodesOf(plan)
    const isLong = nodes.some((node) => node.kind.endsWith('-scan') && costOf(node) >= SCAN_COST_MIN)
    return isLong ? new Fitting(wayOf(nodes)) : undefined
  }

  /** undefined: the general plan is to run. `mode` gives plan_cache_mode. */
  planFor(values: readonly Value[], mode: () => string, plan: () => PlannedStatement): PlannedStatement | undefined {
    const pattern = patternOf(values)
    let tries = this.#tries.get(pattern)
    if (tries === undefined) {
      if (this.#tries.size === PATTERNS_MAX) this.#tries.clear()
      this.#tries.set(pattern, (tries = { vain: 0, pause: 0 }))
    }
    const wanted = mode()
    if (wanted === 'force_generic_plan' || (wanted === 'auto' && tries.pause-- > 0)) return undefined
    const planned = plan()
    const isOther = wayOf(nodesOf(planned.plan)) !== this.#way
    tries.vain = isOther ? 0 : tries.vain + 1
    tries.pause = tries.vain < TRIES ? 0 : Math.min(PAUSE_MAX, 2 ** tries.vain)
    return isOther ? planned : undefined
  }
}
