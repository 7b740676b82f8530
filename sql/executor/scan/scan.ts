/**
 * The operators that read tables. Each chooses where a plan's pages come from, and scan-source.ts makes rows of them.
 * A look-up of one row by a unique key is a get without a scanner; the pages of an index's range come from index-pages.ts.
 */

import type { Key } from '../../../storage/keys/brand.ts'
import type { Page, Scanner } from '../../../storage/kv/kv.ts'
import { rowPrefix, rowSpan } from '../../access/keys.ts'
import { seenCtids } from '../../access/seen-ctids.ts'
import { Stamps } from '../../access/stamp.ts'
import { CTID } from '../../catalog/builtin/system-columns.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Plan, SubplanExpression } from '../../plan/plan.ts'
import { mapChildren } from '../../plan/walk.ts'
import { sqlError } from '../../types/error.ts'
import type { ArrayValue, Value } from '../../types/value.ts'
import { Given, opening, Stepping, stepsOf } from '../cursor.ts'
import { filtersRowByRow, fitsLoop } from '../effects.ts'
import type { CompileEnv } from '../env.ts'
import { compilePredicate, compileValue } from '../expression/compile.ts'
import { answeredTest, isInitPlan } from '../expression/subplan.ts'
import {
  BATCH_ROWS,
  type Cursor,
  type Execution,
  type MutableRow,
  type Operator,
  Pause,
  SLICE_OVER,
  type Step,
  type Steps,
} from '../operator.ts'
import { repeatable, stopOf } from '../pace.ts'
import { mayStop } from '../plan-walk.ts'
import { filtered } from '../simple.ts'
import { compileBitmap } from './bitmap.ts'
import { type CtidCondition, ctidCondition } from './ctid-condition.ts'
import { type IndexScan, pointKey } from './index-bounds.ts'
import { compileProposal } from './index-keys.ts'
import { rowsOfKeys } from './index-pages.ts'
import {
  countRemoved,
  FIRST_ROWS,
  filterOf,
  type GetKey,
  type Pages,
  passingOf,
  type Reading,
  type ScanPlan,
  ScanSource,
} from './scan-source.ts'
import { withSmallTable } from './small-table.ts'

type BitmapScan = Extract<Plan, { kind: 'bitmap-scan' }>

/** `asked`: what is asked of the rows, also by a filter right above. */
export function compileScan(plan: ScanPlan, env: CompileEnv, asked = plan.filter): Operator {
  if (plan.kind === 'seq-scan' && plan.currentOf === undefined && plan.wanted.includes(CTID)) {
    const condition = plan.filter && ctidCondition(plan.filter, plan.wanted.indexOf(CTID))
    if (condition !== undefined) return compileByCtid(plan, condition, env)
  }
  const answers = plan.kind === 'seq-scan' && plan.currentOf === undefined ? answersIn(plan.filter, env) : []
  if (answers.length > 0) return compileOnceAnswered(plan, answers, env)
  const isRowByRow = plan.filter !== undefined && filtersRowByRow(plan.filter, env)
  if (plan.filter !== undefined && (isRowByRow || mayStop(plan.filter, env.catalog))) {
    // Such a row may have to be evaluated again or handed on alone, which a page's loop cannot do.
    const { filter, ...whole } = plan
    const input = compileScan({ ...whole, filter: undefined }, env, filter)
    const predicate = compilePredicate(filterOf(plan, env), env)
    return {
      run(x) {
        return filtered(plan, input, predicate, x, isRowByRow)
      },
    }
  }
  const source = new ScanSource(plan, env, passingOf(plan, asked, env))
  if (plan.kind === 'bitmap-scan') return compileBitmapScan(plan, source, env)
  if (plan.kind === 'seq-scan') {
    const { currentOf } = plan
    if (currentOf !== undefined) {
      return {
        *run(x) {
          const cursor = typeof currentOf === 'string' ? currentOf : (x.parameters[currentOf - 1] as string | null)
          if (cursor === null) throw sqlError('42704', `no value found for parameter ${currentOf}`)
          if (x.currentOf === undefined) throw sqlError('34000', `cursor "${cursor}" does not exist`)
          const key = x.currentOf(cursor, plan.table)
          if (key !== undefined) yield* source.paged(x, rowsOfKeys(x, [key], false))
        },
      }
    }
    if (source.passing !== undefined) return opening((x) => new PageCursor(source, x))
    const span = rowSpan(env.catalog.databaseOid, source.table)
    return {
      behind: skipping(source),
      *run(x) {
        source.counted(x).scans++
        yield* source.scanned(x, x.txn.scan(span, { valueBytes: source.valueBytes }), source.reading(x))
      },
    }
  }
  const point = pointKey(plan, source.index!, env)
  if (point !== undefined) {
    const read = source.single(env)
    const operator = opening((x) => {
      if (x.txn.hasBeneath) {
        const key = point(x)
        const keys = key === undefined ? [] : x.txn.allAt([key])
        return new Stepping(source.paged(x, rowsOfKeys(x, keys, !source.index!.clustered)))
      }
      const row = read(x, point)
      if (row === undefined) countRemoved(x, plan, 0)
      return new Given(row && [row])
    })
    if (!source.index!.clustered) return operator
    const decoder = (whole: IndexScan) => compilePages(whole, env)
    return withSmallTable(plan, { operator, counted: (x) => source.counted(x), decoder }, env)
  }
  return { ...opening((x) => new PageCursor(source, x)), behind: skipping(source) }
}

const skipping = (source: ScanSource): Operator['behind'] =>
  source.plan.filter === undefined ? (x, skipped) => stepsOf(() => new PageCursor(source, x, skipped), x) : undefined

/** The subqueries that have one value for all rows, where nothing else keeps an expression out of a page's loop. */
export function answersIn(whole: Expression | undefined, env: CompileEnv): SubplanExpression[] {
  const found: SubplanExpression[] = []
  const without = (e: Expression): Expression => {
    if (e.kind !== 'subplan' || !isInitPlan(e)) return mapChildren(e, without)
    found.push(e)
    return { kind: 'const', value: null, type: e.type, typmod: e.typmod }
  }
  return whole !== undefined && mayStop(whole, env.catalog) && fitsLoop(without(whole), env) ? found : []
}

/** Whole rows are made and asked one by one until they have had those subqueries run. The other pages are read in the loop. */
function compileOnceAnswered(plan: ScanPlan, answers: readonly SubplanExpression[], env: CompileEnv): Operator {
  const source = new ScanSource(plan, env, passingOf(plan, plan.filter, env))
  const paged = opening((x) => new PageCursor(source, x))
  const span = rowSpan(env.catalog.databaseOid, source.table)
  const oneByOne = compilePages(plan, env)
  const tests = answers.map(answeredTest)
  function* firstPages(x: Execution, scanner: Scanner): Iterable<Page | Pause> {
    while (!tests.every((isAnswered) => isAnswered(x))) {
      const page = scanner.next(FIRST_ROWS)
      if (page === undefined) return
      source.counted(x).rowsRead += page.count
      yield page
      if (x.sliceOver()) yield SLICE_OVER
    }
  }
  return {
    *run(x) {
      if (source.passing !== undefined && tests.every((isAnswered) => isAnswered(x))) return yield* paged.run(x)
      const scanner = x.txn.scan(span, { valueBytes: source.valueBytes })
      source.counted(x).scans++
      try {
        yield* oneByOne(x, firstPages(x, scanner))
        yield* source.scanned(x, { next: (rows) => scanner.next(rows), close() {} }, source.reading(x))
      } finally {
        scanner.close()
      }
    },
  }
}

/** The rows with the listed ctids: by their keys, where these follow from them. */
function compileByCtid(plan: ScanPlan, { listed, rest }: CtidCondition, env: CompileEnv): Operator {
  const source = new ScanSource({ ...plan, filter: undefined }, env)
  const everything = compileScan(source.plan, env)
  const stamps = new Stamps(source.table, env.catalog)
  const list = compileValue(listed, env)
  const place = plan.wanted.indexOf(CTID)
  const rows: Operator = {
    *run(x) {
      const evaluate = list.bind(x)
      let array: Value | undefined
      while ((array = repeatable(x, evaluate, [])) === undefined) yield stopOf(x)
      const ctids = new Set((array as ArrayValue | null)?.elements.filter((each) => typeof each === 'number'))
      const keys = x.txn.hasBeneath ? undefined : stamps.keysOf(ctids, x.txn)
      for (const step of keys === undefined ? everything.run(x) : source.paged(x, rowsOfKeys(x, keys, false))) {
        const kept = step instanceof Pause ? step : step.filter((row) => ctids.has(row[place] as number))
        if (kept instanceof Pause || kept.length > 0) yield kept
      }
      if (keys === undefined) seenCtids(x.txn).clearIfFull()
    },
  }
  const predicate = compilePredicate(rest, env)
  return rest === undefined ? rows : { run: (x) => filtered(plan, rows, predicate, x, filtersRowByRow(rest, env)) }
}

/**
 * The synchronous way for a statement that reads at most one row: an index scan by a whole unique key, with or without a
 * projection. undefined: the plan is of another shape. The row belongs to the caller. Without `get` the execution's
 * transaction is read.
 */
export function compilePoint(
  plan: Plan,
  env: CompileEnv,
): ((execution: Execution, get?: GetKey) => MutableRow | undefined) | undefined {
  const scan = plan.kind === 'project' ? plan.input : plan
  if (scan.kind !== 'index-scan') return undefined
  const source = new ScanSource(scan, env)
  const point = pointKey(scan, source.index!, env)
  if (point === undefined) return undefined
  const read = source.single({ ...env, mode: 'often' }, plan.kind === 'project' ? plan.targets : undefined)
  return (x, get) => read(x, point, get)
}

/** Rows of pages that come from elsewhere (rows that another index proposed), decoded and filtered as the plan says. */
export function compilePages(plan: ScanPlan, env: CompileEnv): (x: Execution, pages: Iterable<Page | Pause>) => Steps {
  const isRowByRow = plan.filter !== undefined && filtersRowByRow(plan.filter, env)
  if (plan.filter !== undefined && (isRowByRow || mayStop(plan.filter, env.catalog))) {
    const { filter, ...whole } = plan
    const source = new ScanSource({ ...whole, filter: undefined }, env)
    const predicate = compilePredicate(filter, env)
    return (x, pages) => filtered(plan, { run: () => source.paged(x, pages) }, predicate, x, isRowByRow)
  }
  const source = new ScanSource(plan, env)
  return (x, pages) => source.paged(x, pages)
}

/** The rows that indexes propose, or all when they cannot tell. */
function compileBitmapScan(plan: BitmapScan, source: ScanSource, env: CompileEnv): Operator {
  const prefix = rowPrefix(env.catalog.databaseOid, source.table)
  const find = compileBitmap(plan.source, env, ({ index, bounds }) =>
    compileProposal({ ...plan, kind: 'index-scan', index, bounds, reverse: false, unique: false }, prefix, env),
  )
  return {
    *run(x) {
      const rows = yield* find(x)
      const counted = source.counted(x)
      // Beside a row that lies beneath an own one they cannot tell either.
      if (rows === undefined || x.txn.hasBeneath) {
        counted.scans++
        yield* source.scanned(x, x.txn.scan(rowSpan(env.catalog.databaseOid, source.table)), source.reading(x))
        return
      }
      counted.rowsFetched += rows.length
      const keys = rows.map((row) => (prefix + row) as Key)
      yield* source.paged(x, rowsOfKeys(x, keys, false), keys.length)
    },
  }
}

/** The rows of a scan that may be opened for each outer row. */
class PageCursor implements Cursor {
  readonly #source: ScanSource
  readonly #x: Execution
  readonly #reading: Reading
  readonly #pages: Pages
  #rows: number
  /** Rows still to be passed over; only without a filter. */
  #unwanted: number

  constructor(source: ScanSource, x: Execution, unwanted = 0) {
    this.#unwanted = unwanted
    this.#rows = source.firstPageRows
    this.#source = source
    this.#x = x
    this.#reading = source.reading(x)
    this.#pages = source.pages(x, false)
  }

  next(): Step | undefined {
    const reading = this.#reading
    while (reading.failed === undefined) {
      const unwanted = this.#unwanted
      const page = this.#pages.next(unwanted > 0 ? Math.min(unwanted, BATCH_ROWS) : this.#rows, unwanted)
      if (page === undefined || page instanceof Pause) return page
      this.#unwanted = Math.max(0, unwanted - page.count)
      if (unwanted > 0 && page.count <= unwanted) continue
      this.#rows = Math.min(BATCH_ROWS, this.#rows * 8)
      const out = this.#source.rowsOf(this.#x, reading, page)
      if (out.length > unwanted) return unwanted > 0 ? out.slice(unwanted) : out
    }
    throw reading.failed.error
  }

  close(): void {
    this.#pages.close()
  }
}
