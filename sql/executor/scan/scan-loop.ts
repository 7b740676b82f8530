import type { Plan } from '../../plan/plan.ts'
import { fitsLoop } from '../effects.ts'
import type { CompileEnv } from '../env.ts'
import { BATCH_ROWS, type Execution, Pause, SLICE_OVER } from '../operator.ts'
import { nextRows } from '../pace.ts'
import { expressionsOf, mayStop } from '../plan-walk.ts'
import { FIRST_ROWS, type LoopBody, type PageLoop, passingOf, ScanSource } from './scan-source.ts'

/** Of a loop over a table, before it knows how long a row takes: nobody else is served meanwhile. */
const UNTIMED_ROWS = 8
/** Of a page whose rows are only counted: under a millisecond of the engine's, where it has kept none of them. */
const COUNTED_ROWS = 8 * BATCH_ROWS

export interface ScanLoop<S> {
  run(x: Execution, state: S): Generator<Pause, void, undefined>
  /** The same, with undefined after each page. */
  pages(x: Execution, state: S, rowsMax?: number): Generator<Pause | undefined, void, undefined>
}

export function compileScanLoop<S>(plan: Plan, env: CompileEnv, body: LoopBody): ScanLoop<S> | undefined {
  if (plan.kind !== 'seq-scan' && plan.kind !== 'index-scan') return undefined
  if (plan.filter !== undefined && mayStop(plan.filter, env.catalog)) return undefined
  const source = new ScanSource(plan, env, passingOf(plan, plan.filter, env))
  const site: LoopSite<S> = { source, body, made: undefined }
  return {
    run: (x, state) => looped(site, x, state, false),
    pages: (x, state, rowsMax) => looped(site, x, state, true, rowsMax),
  }
}

/** Whether a plan is a scan for which such a loop does all that its operator would. */
export const isLoopedScan = (plan: Plan, env: CompileEnv): boolean =>
  (plan.kind === 'seq-scan' ? plan.currentOf === undefined : plan.kind === 'index-scan' && !plan.unique) &&
  expressionsOf(plan).every((e) => fitsLoop(e, env))

interface LoopSite<S> {
  readonly source: ScanSource
  readonly body: LoopBody
  made: PageLoop<S> | undefined
}

function looped<S>(site: LoopSite<S>, x: Execution, state: S, tellsPages: false): Generator<Pause, void, undefined>
function looped<S>(
  site: LoopSite<S>,
  x: Execution,
  state: S,
  tellsPages: true,
  rowsMax?: number,
): ReturnType<ScanLoop<S>['pages']>
function* looped<S>(
  site: LoopSite<S>,
  x: Execution,
  state: S,
  tellsPages: boolean,
  rowsMax = BATCH_ROWS,
): ReturnType<ScanLoop<S>['pages']> {
  const { source } = site
  if (site.made === undefined) {
    site.made = source.loop<S>(site.body)
    if (site.made.isLong) yield SLICE_OVER
  }
  const { bind, countOnly, isLong } = site.made
  const feed = bind(x)
  const pages = source.pages(x, countOnly)
  try {
    for (let want = isLong ? 1 : source.index === undefined ? UNTIMED_ROWS : FIRST_ROWS; ;) {
      const page = pages.next(countOnly ? COUNTED_ROWS : want)
      if (page === undefined) return
      if (page instanceof Pause) {
        yield page
        continue
      }
      const began = performance.now()
      feed(page, state)
      want = Math.min(rowsMax, nextRows(want, performance.now() - began))
      if (tellsPages) yield undefined
    }
  } finally {
    pages.close()
  }
}
