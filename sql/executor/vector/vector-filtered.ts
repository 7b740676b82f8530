/**
 * The rows that pass a filter may be just those that walks miss: a small tenant's scattered texts among others' tight topics. No
 * calibration can know that. So now and then a filtered search is tried beforehand, as it would go and four times as far. Where
 * these trials find clearly less than was promised, all filtered searches of that index go further, until it is tried with less.
 */
import { FIRST_USER_OID } from '../../catalog/builtin/bootstrap.ts'
import type { Catalog } from '../../catalog/catalog.ts'
import type { Expression } from '../../plan/expression.ts'
import { functionsIn, nodesOf } from '../../plan/walk.ts'
import { SqlError } from '../../types/error.ts'
import { meanOf } from '../../vector/live/calibration.ts'
import type { VectorIndex } from '../../vector/vector-index.ts'
import { Pause, type Step } from '../operator.ts'
import type { Run } from './vector-site.ts'

/** Searches for each trial: while it is open whether the promise is kept, and afterwards. */
const SEARCHES = { inDoubt: 4, settled: 256 }
/** Trials: before any is believed, before a kept promise is, and how many are remembered. */
const TRIALS = { least: 6, settling: 16, most: 128 }
/** Standard errors by which they must fall short; of one trial's recall, the least deviation. */
const CLEARLY = 2
const DEVIATION_MIN = 0.1
const FURTHER = { inTrial: 4, most: 64 }
/** After so many searches half the effort is tried again. */
const RELAXED_AFTER = 4096
/** Longer answers are not tried. */
const ROWS_MAX = 200
/** Classes of the errors that a filter may raise for a value. */
const ABOUT_A_ROW = /^(0A|21|22|23|3F|42|54)/

class Filtered {
  /** Times the calibration's effort. */
  further = 1
  #searches = 0
  /** What each trial has found beyond its promise. */
  #margins: number[] = []
  #isInDoubt = true

  /** Counts a search; true: it is to be tried. */
  next(): boolean {
    if (++this.#searches > RELAXED_AFTER && this.further > 1) this.#begin(this.further / 2)
    return this.#searches > 0 && this.#searches % (this.#isInDoubt ? SEARCHES.inDoubt : SEARCHES.settled) === 0
  }

  add(margin: number): void {
    const margins = (this.#margins = [...this.#margins, margin].slice(-TRIALS.most))
    const fallsShort = (latest: readonly number[]): boolean => {
      const { recall, error } = meanOf(latest)
      return recall + CLEARLY * Math.max(error, DEVIATION_MIN / Math.sqrt(latest.length)) < 0
    }
    const latest = margins.slice(-TRIALS.settling)
    this.#isInDoubt = margins.length < TRIALS.settling || (margins.length < TRIALS.most && meanOf(margins).recall < 0)
    if (margins.length >= TRIALS.least && this.further < FURTHER.most && (fallsShort(margins) || fallsShort(latest)))
      this.#begin(this.further * 2)
  }

  #begin(further: number): void {
    this.further = further
    this.#searches = 0
    this.#margins = []
    this.#isInDoubt = true
  }
}

const known = new WeakMap<VectorIndex, Filtered>()

/** How many times its calibration's effort a filtered search takes. */
export const furtherWithFilter = (index: VectorIndex): number => known.get(index)?.further ?? 1

/** Whether nobody can tell that it is asked of more rows. */
export const mayBeTried = (filter: Expression | undefined, catalog: Catalog): boolean =>
  filter !== undefined &&
  functionsIn(filter).every((each) => each < FIRST_USER_OID && catalog.function(each)?.volatility !== 'v') &&
  nodesOf(filter).every((node) => node.kind !== 'subplan' || node.params.length === 0)

/** Before a filtered search whose effort the index chooses. `search` gives rows in order, with their distances at `at`. */
export function* tried(
  index: VectorIndex,
  run: Run,
  at: number,
  search: (trial: Run) => Iterable<Step>,
): Generator<Pause, void, undefined> {
  if (run.wanted > ROWS_MAX || run.instrument !== undefined || index.isSpread === true) return
  const filtered = known.get(index) ?? new Filtered()
  known.set(index, filtered)
  if (!filtered.next()) return
  function* distances(further: number): Generator<Pause, number[], undefined> {
    const found: number[] = []
    try {
      for (const step of search({ ...run, given: new Set(), further })) {
        if (step instanceof Pause) yield step
        else if (found.push(...step.map((row) => row[at] as number)) >= run.wanted) return found.slice(0, run.wanted)
      }
    } catch (error) {
      // The search itself raises it, if it comes to that row.
      if (!(error instanceof SqlError) || !ABOUT_A_ROW.test(error.code)) throw error
    }
    return []
  }
  const { further } = filtered
  const usual = yield* distances(1)
  const bound = usual.length === 0 ? undefined : (yield* distances(FURTHER.inTrial)).at(-1)
  if (filtered.further !== further) return
  // A search that ends in a scan misses nothing, and one that has failed tells of nothing missed.
  const recall = bound === undefined ? 1 : usual.filter((distance) => !(distance > bound)).length / usual.length
  filtered.add(recall - run.x.vectorSettings.minRecall)
}
