/**
 * A plan that is fitted to values (fitted-plans.ts) mostly needs only a few of them, and those come again:
 *
 *     state = $1 AND due < $2, with an index WHERE state = 'new'        ($1 IS NULL OR id = $1) AND ($2 IS NULL OR name = $2)
 *
 * So a busy statement is also planned with just the values that its last two runs had in common. If that reads the same way, and is
 * short whatever the others are, it serves for a moment: too short a one for tables to change much.
 */
import type { PlannedStatement } from '../plan/plan.ts'
import type { Value } from '../types/value.ts'
import { isShortForAll, patternOf, planNodesOf, wayOf } from './fitted-plans.ts'

/** By parameter. Undefined: any value but NULL. */
export type Assumed = readonly (Value | undefined)[]

const KEPT_MS = 250
/** Of plans that are made within that time, in vain or not. */
const TRIES_MAX = 8

export class RecentFits<T extends { readonly planned: PlannedStatement }> {
  #since = 0
  #tried: { readonly assumed: Assumed; readonly fit: T | undefined }[] = []
  /** By the pattern of blank parameters. */
  readonly #last = new Map<number, Assumed>()

  find(values: readonly Value[]): T | undefined {
    if (this.#last.size === 0) return undefined
    if (performance.now() - this.#since < KEPT_MS)
      return this.#tried.find(({ assumed, fit }) => fit !== undefined && holds(assumed, values))?.fit
    this.#tried = []
    this.#last.clear()
    return undefined
  }

  /** `fitted`: the plan for all these values. */
  note(values: readonly Value[], fitted: PlannedStatement, make: (assumed: Assumed) => T): void {
    if (this.#last.size === 0) this.#since = performance.now()
    const pattern = patternOf(values)
    const last = this.#last.get(pattern)
    this.#last.set(pattern, values.map(ifShort))
    if (last === undefined || this.#tried.length >= TRIES_MAX) return
    const assumed = values.map((value, i) => (value === null || Object.is(value, last[i]) ? value : undefined))
    if (this.#tried.some((each) => each.assumed.every((value, i) => Object.is(value, assumed[i])))) return
    const fit = make(assumed)
    const isAlike = wayOf(planNodesOf(fit.planned.plan)) === wayOf(planNodesOf(fitted.plan))
    this.#tried.push({ assumed, fit: isAlike && isShortForAll(fit.planned, []) ? fit : undefined })
  }
}

const TEXT_MAX = 256
const ifShort = (value: Value): Value | undefined =>
  typeof value === 'object' || (typeof value === 'string' && value.length > TEXT_MAX) ? undefined : value

const holds = (assumed: Assumed, values: readonly Value[]): boolean =>
  assumed.every((value, i) => (value === undefined ? (values[i] ?? null) !== null : Object.is(value, values[i])))
