/**
 * Reading tables. Rows come packed in pages and are decoded in place; one generated function a plan does it all for a page:
 *
 *     for each record: decode the filter's columns → test → decode the others → push [a, b, c]
 *
 * A look-up of one row by a unique key is a get without a scanner. The pages of an index's range come from
 * index-pages.ts. Plans that are not repeated begin with a kept reader and a walked filter, and get code of their own once
 * they have seen some hundred rows.
 */

import type { Key } from '../../../storage/keys/brand.ts'
import { invariant } from '../../../storage/keys/invariant.ts'
import { prefixSpan } from '../../../storage/keys/map.ts'
import {
  type Found,
  PAGE_HEADER_BYTES,
  type Page,
  type Scanner,
  type Span,
  type SpanOptions,
} from '../../../storage/kv/kv.ts'
import {
  type BoundValues,
  clusteredIndex,
  entryPrefix,
  equalPrefixes,
  keyColumn,
  pointWriter,
  rangeSpan,
  rowPrefix,
  rowSpan,
} from '../../access/keys.ts'
import {
  columnSource,
  isNeverNull,
  layoutOf,
  leadingBytes,
  type RowLayout,
  rowPrelude,
  rowReader,
  storedSource,
  TABLE_OID,
  viewOf,
} from '../../access/row.ts'
import { Stamps } from '../../access/stamp.ts'
import { CTID, isVersionColumn } from '../../catalog/builtin/system-columns.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Plan, RangeBound, SubplanExpression } from '../../plan/plan.ts'
import { mapChildren } from '../../plan/walk.ts'
import { timeBound } from '../../types/datetime/time-bound.ts'
import { sqlError } from '../../types/error.ts'
import type { ArrayValue, Value } from '../../types/value.ts'
import { RowList } from '../../vector/row-list.ts'
import type { Counters, RelationCounters } from '../counters.ts'
import { Given, opening, Stepping, stepsOf } from '../cursor.ts'
import { filtersRowByRow, fitsLoop } from '../effects.ts'
import type { CompileEnv } from '../env.ts'
import { compilePredicate, compileValue } from '../expression/compile.ts'
import { CodeWriter } from '../expression/generate.ts'
import { answeredTest, isInitPlan } from '../expression/subplan.ts'
import {
  BATCH_ROWS,
  type Cursor,
  type Execution,
  type MutableRow,
  type Operator,
  Pause,
  type RowBatch,
  SLICE_OVER,
  type Step,
  type Steps,
} from '../operator.ts'
import { nextRows, repeatable, stopOf } from '../pace.ts'
import { expressionsOf, isReadAbove, mayStop } from '../plan-walk.ts'
import { filtered } from '../simple.ts'
import { compileBitmap } from './bitmap.ts'
import { boundValue, isOfValue } from './bound-value.ts'
import { type CtidCondition, ctidCondition } from './ctid-condition.ts'
import { IndexPages, type IndexSource, indexWay, keysIn, NARROW_ROWS_MIN, rowsOfKeys } from './index-pages.ts'
import { type PassingIndex, passingIndex } from './passing-index.ts'
import { withSkimming } from './skimmed.ts'
import { withSmallTable } from './small-table.ts'
import { soughtBy } from './sought.ts'
import type { Searching } from './term-search.ts'

export type ScanPlan = Extract<Plan, { kind: 'seq-scan' | 'index-scan' | 'bitmap-scan' }>
export type IndexScan = Extract<Plan, { kind: 'index-scan' }>
type BitmapScan = Extract<Plan, { kind: 'bitmap-scan' }>

/** Rows of the first page: a LIMIT above may want no more. */
const FIRST_ROWS = 128
/** Of a loop over a table, before it knows how long a row takes: nobody else is served meanwhile. */
const UNTIMED_ROWS = 8
/** Of a page whose rows are only counted: under a millisecond of the engine's, where it has kept none of them. */
const COUNTED_ROWS = 8 * BATCH_ROWS
/** Rows a walked scan reads before it has code made. */
const WALKED_ROWS = 256
/** A loop of more lines takes long to write and to compile: others are served in between, and it begins with one row. */
const LONG_CODE_LINES = 1000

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

const filterOf = (plan: ScanPlan, env: CompileEnv): Expression | undefined =>
  plan.kind === 'bitmap-scan' ? withSkimming(plan, env.catalog) : plan.filter

const skipping = (source: ScanSource): Operator['behind'] =>
  source.plan.filter === undefined ? (x, skipped) => stepsOf(() => new PageCursor(source, x, skipped), x) : undefined

/** Undefined: the scan does not look for the partners of outer rows. */
function passingOf(plan: ScanPlan, asked: Expression | undefined, env: CompileEnv): PassingIndex | undefined {
  if (plan.kind !== 'seq-scan' || env.isRescanned !== true) return undefined
  const sought = soughtBy(plan, asked, env)
  if (sought === undefined) return undefined
  const all = new ScanSource({ ...plan, filter: undefined }, env)
  return passingIndex(sought, rowSpan(env.catalog.databaseOid, all.table), (body) => all.loop(body))
}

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
    },
  }
  const predicate = compilePredicate(rest, env)
  return rest === undefined ? rows : { run: (x) => filtered(plan, rows, predicate, x, filtersRowByRow(rest, env)) }
}

/** Reads one key: as a transaction sees it, or (without one) its newest committed version. */
export type GetKey = (key: Key) => Found | undefined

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

/**
 * A loop over a scan's rows without making rows: for aggregates.
 *
 *     const loop = compileScanLoop(plan, env, (w) => {
 *       const value = w.value(argument)                      an expression over the scan's output row
 *       w.lines.push(`if (${value} !== null) { sum += ${value}; count++ }`)
 *       return { before: 'let { sum, count } = state', after: 'state.sum = sum; state.count = count' }
 *     })
 *     yield* loop.run(x, state)                              pauses only; the results are in `state`
 *
 * `before` and `after` run once a page (about a thousand records), with `state`, the execution `x` and the page's `records`
 * in sight. Where neither the filter nor the body reads anything of a row and the body writes no line, there is no loop:
 * count(*) is `after: 'state.count += records'` without a filter, and `w.lines.push('count++')` with one. In the body
 * `continue` leaves the row out. undefined: the plan is no scan.
 */
export interface ScanLoop<S> {
  run(x: Execution, state: S): Generator<Pause, void, undefined>
  /** The same, with undefined after each page. */
  pages(x: Execution, state: S): Generator<Pause | undefined, void, undefined>
}
export type LoopBody = (w: CodeWriter) => { readonly before: string; readonly after: string }

export function compileScanLoop<S>(plan: Plan, env: CompileEnv, body: LoopBody): ScanLoop<S> | undefined {
  if (plan.kind !== 'seq-scan' && plan.kind !== 'index-scan') return undefined
  if (plan.filter !== undefined && mayStop(plan.filter, env.catalog)) return undefined
  const source = new ScanSource(plan, env, passingOf(plan, plan.filter, env))
  const site: LoopSite<S> = { source, body, made: undefined }
  return { run: (x, state) => looped(site, x, state, false), pages: (x, state) => looped(site, x, state, true) }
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
function looped<S>(site: LoopSite<S>, x: Execution, state: S, tellsPages: true): ReturnType<ScanLoop<S>['pages']>
function* looped<S>(site: LoopSite<S>, x: Execution, state: S, tellsPages: boolean): ReturnType<ScanLoop<S>['pages']> {
  const { source } = site
  if (site.made === undefined) {
    site.made = source.loop<S>(site.body)
    if (site.made.isLong) yield SLICE_OVER
  }
  const { bind, countOnly, isLong } = site.made
  const feed = bind(x)
  const pages = source.pages(x, countOnly)
  try {
    for (let want = isLong ? 1 : source.index === undefined ? UNTIMED_ROWS : FIRST_ROWS; ; ) {
      const page = pages.next(countOnly ? COUNTED_ROWS : want)
      if (page === undefined) return
      if (page instanceof Pause) {
        yield page
        continue
      }
      const began = performance.now()
      feed(page, state)
      want = nextRows(want, performance.now() - began)
      if (tellsPages) yield undefined
    }
  } finally {
    pages.close()
  }
}

/** One run's. They have to be closed. */
export type Pages = Pick<IndexPages, 'next' | 'close'>

/** As IndexPages, of one span that holds all that is wanted. Without one there are none. */
class SpanPages {
  readonly #x: Execution
  readonly #counted: RelationCounters
  readonly #isOfIndex: boolean
  readonly #scanner: Scanner | undefined
  #isAfterPage = false

  constructor(source: ScanSource, x: Execution, span: Span | undefined, options: SpanOptions) {
    this.#x = x
    this.#counted = source.counted(x)
    this.#counted.scans++
    this.#isOfIndex = source.index !== undefined
    this.#scanner = span && x.txn.scan(span, options)
  }

  next(rows: number): Page | Pause | undefined {
    const isOver = this.#isAfterPage && this.#x.sliceOver()
    this.#isAfterPage = !isOver
    if (isOver) return SLICE_OVER
    const page = this.#scanner?.next(rows)
    if (page === undefined) return undefined
    this.#counted.rowsRead += page.count
    if (this.#isOfIndex) this.#counted.rowsFetched += page.count
    return page
  }

  close(): void {
    this.#scanner?.close()
  }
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

/** The keys of the rows that an index scan's bounds name; the rows themselves are not read, where the index is not theirs. */
export function compileKeys(
  plan: IndexScan,
  env: CompileEnv,
): (x: Execution, rows: RowList, values?: BoundValues) => Generator<Pause, void, undefined> {
  const index = indexOf(plan, env)
  const bounds = boundsOf(plan, env)
  return function* keys(x, rows, values = bounds(x)) {
    for (const prefix of equalPrefixes(index, plan.bounds, values)) {
      const span = rangeSpan(index, prefix, plan.bounds, values)
      if (span === undefined) continue
      const scanner = x.txn.scan(span)
      try {
        for (let page = scanner.next(BATCH_ROWS); page !== undefined; page = scanner.next(BATCH_ROWS)) {
          if (index.clustered) addKeysOf(page, rows)
          else if (x.txn.hasBeneath)
            for (const key of keysIn(page, x.txn)) rows.add(Buffer.from(key, 'latin1'), 0, key.length)
          else addKeysIn(page, rows)
          if (x.sliceOver()) yield SLICE_OVER
        }
      } finally {
        scanner.close()
      }
    }
  }
}

/** Decoding and filtering for one scan. */
class ScanSource {
  readonly plan: ScanPlan
  readonly table: RelationRow
  readonly layout: RowLayout
  readonly index: IndexSource | undefined
  readonly passing: PassingIndex | undefined
  /** Where the start of each row is all that is read of it. */
  readonly valueBytes: number | undefined
  /** Of an index scan, from its first run on. */
  #openIndex: ((x: Execution) => Pages) | undefined
  readonly #filter: Expression | undefined
  readonly #env: CompileEnv
  readonly #often: CompileEnv
  #code: ((x: Execution) => PageReader) | undefined
  #counters: Counters | undefined
  #counted: RelationCounters | undefined

  constructor(plan: ScanPlan, env: CompileEnv, passing?: PassingIndex) {
    const table = env.catalog.relation(plan.table)
    invariant(table !== undefined, `relation ${plan.table}`)
    this.plan = plan
    this.#filter = filterOf(plan, env)
    this.table = table
    this.passing = passing
    this.layout = layoutOf(table, env.catalog)
    this.index = plan.kind === 'index-scan' ? indexSource(plan, table, env) : undefined
    const isLarge = plan.kind === 'seq-scan' || plan.estimate.rows >= NARROW_ROWS_MIN
    this.valueBytes = isLarge && !plan.withKey ? leadingBytes(this.layout, plan.wanted) : undefined
    this.#often = env.mode === 'often' ? env : { ...env, mode: 'often' }
    // Only generated code reads stamps.
    this.#env = plan.wanted.some(isVersionColumn) ? this.#often : env
  }

  /** Asked when a scan begins: the counters of the index it reads, or of the table. */
  counted(x: Execution): RelationCounters {
    x.refuseMoved?.(x.catalog, this.plan.table)
    if (this.#counters !== x.counters) {
      this.#counters = x.counters
      this.#counted = x.counters.relation(this.plan.kind === 'index-scan' ? this.plan.index : this.plan.table)
    }
    return this.#counted!
  }

  /** `countOnly` is the same for all runs. */
  pages(x: Execution, countOnly: boolean): Pages {
    if (this.index !== undefined) return (this.#openIndex ??= this.#indexOpener(countOnly))(x)
    const options = { countOnly, valueBytes: countOnly ? 0 : this.valueBytes }
    const scan = () => new SpanPages(this, x, rowSpan(x.catalog.databaseOid, this.table), options)
    return this.passing === undefined ? scan() : this.passing(x, scan)
  }

  #indexOpener(countOnly: boolean): (x: Execution) => Pages {
    const plan = this.plan as IndexScan
    const way = indexWay(plan, this.index!, this.#env, this.valueBytes, countOnly)
    // The inner side of most nested loops: it is opened for each outer row.
    const prefixOf = way.fetches || way.isWhole ? undefined : prefixKey(plan, this.index!, this.#env)
    if (prefixOf !== undefined)
      return (x) => {
        const prefix = prefixOf(x)
        return new SpanPages(this, x, prefix === undefined ? undefined : prefixSpan(prefix), way.options)
      }
    const bounds = boundsOf(plan, this.#env)
    return (x) => new IndexPages(way, x, this.counted(x), bounds(x))
  }

  /** How this execution reads pages; asked before each, since a walked scan changes to code. */
  reading(x: Execution, expected = 0): Reading {
    return this.#env.mode === 'often' || expected > WALKED_ROWS
      ? { left: 0, read: this.#generated()(x), failed: undefined }
      : { left: WALKED_ROWS, read: this.#walked(x), failed: undefined }
  }

  /** Reads a page, and has code made when the walk has lasted long enough. */
  rowsOf(x: Execution, reading: Reading, page: Page): RowBatch {
    const out: RowBatch = []
    try {
      reading.read(page, out)
    } catch (error) {
      reading.failed = { error }
    }
    if (reading.left > 0) {
      reading.left -= page.count
      if (reading.left <= 0) reading.read = this.#generated()(x)
    }
    if (x.instruments !== undefined) countRemoved(x, this.plan, page.count - out.length)
    return out
  }

  /** All pages of a scanner, which is closed at the end. */
  *scanned(x: Execution, scanner: Scanner, reading: Reading): Steps {
    const counted = this.counted(x)
    try {
      for (let want = FIRST_ROWS, page = scanner.next(want); page !== undefined; page = scanner.next(want)) {
        const began = performance.now()
        counted.rowsRead += page.count
        const out = this.rowsOf(x, reading, page)
        want = nextRows(want, performance.now() - began)
        if (out.length > 0) yield out
        if (reading.failed !== undefined) throw reading.failed.error
        if (x.sliceOver()) yield SLICE_OVER
      }
    } finally {
      scanner.close()
    }
  }

  *paged(x: Execution, pages: Iterable<Page | Pause>, expected = 0): Steps {
    const reading = this.reading(x, expected)
    for (const page of pages) {
      if (page instanceof Pause) {
        yield page
        continue
      }
      const out = this.rowsOf(x, reading, page)
      if (out.length > 0) yield out
      if (reading.failed !== undefined) throw reading.failed.error
    }
  }

  #walked(x: Execution): PageReader {
    const { plan } = this
    const read = rowReader(this.layout, plan.wanted, plan.table)
    const holds = compilePredicate(this.#filter, this.#env).bind(x)
    return (page, out) => {
      const { buffer, bytes } = page
      for (let o = 0, next = 0; o < bytes; o = next) {
        const at = o + PAGE_HEADER_BYTES + buffer.readUInt32LE(o)
        next = at + buffer.readUInt32LE(o + 4)
        const row = read(buffer, at)
        if (plan.withKey) row.push(buffer.latin1Slice(o + PAGE_HEADER_BYTES, at))
        if (holds(row)) out.push(row)
      }
    }
  }

  /** `paged`: for the loop over a page. */
  #writer(keySource: string, paged: boolean): CodeWriter {
    const { plan, layout, table } = this
    const names = new Map<unknown, string>()
    const bind = (value: unknown): string => {
      let name = names.get(value)
      if (name === undefined) names.set(value, (name = w.bind(value)))
      return name
    }
    const w = new CodeWriter(this.#often, {
      column: (i) => {
        const attribute = plan.wanted[i]
        if (attribute === undefined) return keySource
        if (isVersionColumn(attribute))
          return `${bind(new Stamps(table, this.#env.catalog))}.column(${attribute}, ${keySource}, b, at, next)`
        return attribute === TABLE_OID ? String(table.oid) : columnSource(layout, attribute, bind)
      },
      notNull: (i) => plan.wanted[i] === undefined || plan.wanted[i]! < 0 || isNeverNull(layout, plan.wanted[i]!),
      ...(paged ? { stored: (i: number) => storedSource(layout, plan.wanted[i] ?? TABLE_OID) } : {}),
    })
    if (plan.wanted.some((attribute) => attribute > 0)) w.lines.push(rowPrelude(layout, bind))
    return w
  }

  #row(w: CodeWriter, targets: readonly Expression[] | undefined): string {
    const columns =
      targets ??
      this.plan.columns.map(
        ({ type, typmod }, index): Expression =>
          isReadAbove(this.plan, index, this.#env)
            ? { kind: 'column', index, type, typmod }
            : { kind: 'const', value: null, type, typmod },
      )
    return w.row(columns.map((target) => w.value(target)))
  }

  #generated(): (x: Execution) => PageReader {
    if (this.#code !== undefined) return this.#code
    const w = this.#writer('b.latin1Slice(o + 16, at)', true)
    if (this.#filter !== undefined) w.condition(this.#filter, 'continue')
    const row = this.#row(w, undefined)
    w.lines.push(`out.push(${row})`)
    this.#code = built<PageReader>(w, `(page, out) => { ${pageLoop(w)} }`)
    return this.#code
  }

  loop<S>(body: LoopBody): PageLoop<S> {
    const w = this.#writer('b.latin1Slice(o + 16, at)', true)
    const without = w.lines.length
    if (this.#filter !== undefined) w.condition(this.#filter, 'continue')
    const { before, after } = body(w)
    const countOnly = w.lines.length === without
    const loop = countOnly ? '' : pageLoop(w)
    return {
      bind: built(w, `(page, state) => { const records = page.count; ${before}\n${loop}\n${after} }`),
      countOnly,
      isLong: w.lines.length > LONG_CODE_LINES,
    }
  }

  /** Reads the row a key leads to; undefined when there is none, or the filter does not hold. */
  single(
    env: CompileEnv,
    targets?: readonly Expression[],
  ): (x: Execution, point: (x: Execution) => Key | undefined, get?: GetKey) => MutableRow | undefined {
    let made: ((x: Execution) => RecordReader) | undefined
    const clustered = this.index!.clustered
    const make = () =>
      env.mode === 'often' || this.#env.mode === 'often' ? this.#generatedSingle(targets) : this.#walkedSingle()
    return (x, point, get) => {
      const counted = this.counted(x)
      counted.scans++
      let key = point(x)
      if (key === undefined) return undefined
      if (!clustered) {
        const entry = get === undefined ? x.txn.get(key) : get(key)
        if (entry === undefined) return undefined
        key = entry.buffer.latin1Slice(entry.start, entry.end) as Key
      }
      const found = get === undefined ? x.txn.get(key) : get(key)
      if (found === undefined) return undefined
      counted.rowsRead++
      counted.rowsFetched++
      const row = (made ??= make())(x)(found.buffer, found.start, key, found.end)
      if (x.instruments !== undefined && row === undefined) countRemoved(x, this.plan, 1)
      return row
    }
  }

  #walkedSingle(): (x: Execution) => RecordReader {
    const { plan } = this
    const read = rowReader(this.layout, plan.wanted, plan.table)
    const predicate = compilePredicate(this.#filter, this.#env)
    return (x) => {
      const holds = predicate.bind(x)
      return (buffer, at, key) => {
        const row: MutableRow = read(buffer, at)
        if (plan.withKey) row.push(key)
        return holds(row) ? row : undefined
      }
    }
  }

  #generatedSingle(targets: readonly Expression[] | undefined): (x: Execution) => RecordReader {
    const w = this.#writer('key', false)
    if (this.#filter !== undefined) w.condition(this.#filter, 'return undefined')
    const row = this.#row(w, targets)
    return built(w, `(b, at, key, next) => { const v = ${w.bind(viewOf)}(b); ${w.lines.join('\n')}\nreturn ${row} }`)
  }
}

interface PageLoop<S> {
  bind(x: Execution): (page: Page, state: S) => void
  /** It looks at no row. */
  readonly countOnly: boolean
  readonly isLong: boolean
}
type PageReader = (page: Page, out: RowBatch) => void
type RecordReader = (buffer: Buffer, at: number, key: Key, end: number) => MutableRow | undefined
interface Reading {
  read: PageReader
  /** Rows until code is made. */
  left: number
  /** Thrown once the rows before it are handed on: whoever wants no more than those never hears of it. */
  failed: { readonly error: unknown } | undefined
}

/** The writer's lines for each record of `page`: `o` where it begins, `at` its value, in buffer `b`, DataView `v`. */
function pageLoop(w: CodeWriter): string {
  return `const b = page.buffer, v = ${w.bind(viewOf)}(b), bytes = page.bytes
    ${w.page.join('\n')}
    for (let o = 0, next = 0; o < bytes; o = next) {
      const at = o + ${PAGE_HEADER_BYTES} + v.getUint32(o, true)
      next = at + v.getUint32(o + 4, true)
      ${w.lines.join('\n')}
    }`
}

/** Code that needs nothing of an execution is one function for all of them. */
function built<F>(w: CodeWriter, source: string): (x: Execution) => F {
  const make = w.build<F>(source)
  if (w.setup !== '' || /\bx\b/.test(source)) return make
  const shared = make(undefined as unknown as Execution)
  return () => shared
}

function countRemoved(x: Execution, plan: Plan, removed: number): void {
  const instrument = x.instruments?.get(plan)
  if (instrument === undefined) return
  if (plan.kind === 'index-scan' || plan.kind === 'seq-scan' || plan.kind === 'bitmap-scan') {
    if (plan.filter === undefined) return
    instrument.extra['Rows Removed by Filter'] =
      ((instrument.extra['Rows Removed by Filter'] as number | undefined) ?? 0) + removed
  }
}

// ---- indexes

/** The index a scan reads. */
export function indexOf(plan: IndexScan, env: CompileEnv): IndexSource {
  const table = env.catalog.relation(plan.table)
  invariant(table !== undefined, `relation ${plan.table}`)
  return indexSource(plan, table, env)
}

function indexSource(plan: IndexScan, table: RelationRow, env: CompileEnv): IndexSource {
  const { catalog } = env
  const row = catalog.relation(plan.index)
  invariant(row?.index !== undefined, `index ${plan.index}`)
  const { index } = row
  const clustered = index.clustered && clusteredIndex(catalog, table)?.oid === row.oid
  return {
    clustered,
    unique: clustered || (index.unique && index.immediate),
    prefix: clustered ? rowPrefix(catalog.databaseOid, table) : entryPrefix(catalog.databaseOid, row),
    columns: index.keys.map((key) => keyColumn(key, catalog)),
  }
}

/** The key of the one row (or entry) that the plan's bounds name; undefined when they name a range. */
export function pointKey(
  plan: IndexScan,
  index: IndexSource,
  env: CompileEnv,
): ((x: Execution) => Key | undefined) | undefined {
  return index.unique && plan.bounds.equal.length === index.columns.length ? prefixKey(plan, index, env) : undefined
}

/** What the keys between the plan's bounds begin with, where these are values of the first columns and no more. */
function prefixKey(
  plan: IndexScan,
  index: IndexSource,
  env: CompileEnv,
): ((x: Execution) => Key | undefined) | undefined {
  const { equal, lower, upper, notNull } = plan.bounds
  const hasRange = lower !== undefined || upper !== undefined || (notNull && equal.length < index.columns.length)
  if (equal.length === 0 || hasRange) return undefined
  const values = equal.map((each) => (each.kind === 'value' ? boundValue(each.expression, env) : undefined))
  if (!values.every((value) => value !== undefined)) return undefined
  return pointOf({ ...index, columns: index.columns.slice(0, equal.length) }, values)
}

function pointOf(index: IndexSource, values: readonly ((x: Execution) => Value)[]): (x: Execution) => Key | undefined {
  const write = pointWriter(index)
  if (values.length === 1) {
    const value = values[0]!
    const row: Value[] = [null]
    return (x) => {
      row[0] = value(x)
      return write(row)
    }
  }
  const row: Value[] = values.map(() => null)
  return (x) => {
    for (let i = 0; i < values.length; i++) row[i] = values[i]!(x)
    return write(row)
  }
}

/** The plan's values for one execution. */
export function boundsOf(plan: IndexScan, env: CompileEnv): (x: Execution) => BoundValues {
  const { equal, lower, upper } = plan.bounds
  const none = () => null
  const equals = equal.map((each) =>
    each.kind === 'value' ? boundValue(each.expression, env) : each.kind === 'any' ? boundValue(each.array, env) : none,
  )
  const endOf = (bound: RangeBound | undefined, side: 'lower' | 'upper'): ((x: Execution) => Value) => {
    if (bound === undefined) return none
    const { expression, as } = bound
    const value = boundValue(expression, env)
    return as === undefined ? value : (x) => timeBound(value(x), expression.type, as, side, x.context.settings)
  }
  const [low, high] = [endOf(lower, 'lower'), endOf(upper, 'upper')]
  const values = (x: Execution): BoundValues => ({
    equal: equals.map((value) => value(x)),
    lower: low(x),
    upper: high(x),
  })
  if (lower?.further === undefined && upper?.further === undefined) return values
  const further = [lower, upper].map((bound) => (bound?.further ?? []).map((e) => boundValue(e, env)))
  return (x) => ({ ...values(x), further: further.map((end) => end.map((value) => value(x))) })
}

/** With more rows in one range of an index, the whole table is read instead. */
const PROPOSED_MAX = 100_000

/** The rows in the range that one alternative of an OR names, without the table's prefix. */
function compileProposal(scan: IndexScan, prefix: Key, env: CompileEnv): (x: Execution) => Searching<string> {
  const [bounds, keysOf] = [boundsOf(scan, env), compileKeys(scan, env)]
  return function* (x) {
    let values: BoundValues
    try {
      values = bounds(x)
    } catch (error) {
      // In `$1 <> 0 AND a = 10 / $1` no row gets so far. If one does, the filter fails as this has.
      if (isOfValue(error)) return undefined
      throw error
    }
    const counted = x.counters.relation(scan.index)
    counted.scans++
    const rows = new RowList()
    for (const _ of keysOf(x, rows, values)) {
      if (rows.count > PROPOSED_MAX) break
      yield 0
    }
    counted.rowsRead += rows.count
    const keys = rows.count > PROPOSED_MAX ? undefined : rows.keys().map((key) => key.slice(prefix.length))
    rows.release()
    return keys?.sort()
  }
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
  #rows = FIRST_ROWS
  /** Rows still to be passed over; only without a filter. */
  #unwanted: number

  constructor(source: ScanSource, x: Execution, unwanted = 0) {
    this.#unwanted = unwanted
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
      this.#rows = BATCH_ROWS
      const out = this.#source.rowsOf(this.#x, reading, page)
      if (out.length > unwanted) return unwanted > 0 ? out.slice(unwanted) : out
    }
    throw reading.failed.error
  }

  close(): void {
    this.#pages.close()
  }
}

/** Adds the keys of rows. */
function addKeysOf({ buffer, bytes }: Page, rows: RowList): void {
  const view = viewOf(buffer)
  for (let o = 0; o < bytes; ) {
    const at = o + PAGE_HEADER_BYTES + view.getUint32(o, true)
    rows.add(buffer, o + PAGE_HEADER_BYTES, at)
    o = at + view.getUint32(o + 4, true)
  }
}

/** Adds the row keys that index entries have as their values. */
function addKeysIn({ buffer, bytes }: Page, rows: RowList): void {
  const view = viewOf(buffer)
  for (let o = 0; o < bytes; ) {
    const at = o + PAGE_HEADER_BYTES + view.getUint32(o, true)
    o = at + view.getUint32(o + 4, true)
    rows.add(buffer, at, o)
  }
}
