/**
 * Decoding and filtering for one scan. Rows come packed in pages and are decoded in place; one generated function does it all for a page:
 *
 *     for each record: decode the filter's columns → test → decode the others → push [a, b, c]
 *
 * Plans that are not repeated begin with a kept reader and a walked filter, and get code of their own once they have seen some hundred rows.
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
import { rowSpan } from '../../access/keys.ts'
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
import type { Plan } from '../../plan/plan.ts'
import { isOrderToStop } from '../../types/deadline.ts'
import type { Counters, RelationCounters } from '../counters.ts'
import type { CompileEnv } from '../env.ts'
import { compilePredicate } from '../expression/compile.ts'
import { CodeWriter } from '../expression/generate.ts'
import {
  type Execution,
  type MutableRow,
  Pause,
  type RowBatch,
  SLICE_OVER,
  type Steps,
  upToFirst,
} from '../operator.ts'
import { nextRows } from '../pace.ts'
import { isReadAbove } from '../plan-walk.ts'
import { boundsOf, type IndexScan, indexSource, prefixKey } from './index-bounds.ts'
import { IndexPages, type IndexSource, indexWay, NARROW_ROWS_MIN } from './index-pages.ts'
import { type PassingIndex, passingIndex } from './passing-index.ts'
import { withSkimming } from './skimmed.ts'
import { soughtBy } from './sought.ts'

export type ScanPlan = Extract<Plan, { kind: 'seq-scan' | 'index-scan' | 'bitmap-scan' }>
export type LoopBody = (w: CodeWriter) => { readonly before: string; readonly after: string }
/** Reads one key: as a transaction sees it, or (without one) its newest committed version. */
export type GetKey = (key: Key) => Found | undefined

/** Rows of the first page: a LIMIT above may want no more. */
export const FIRST_ROWS = 128
/** Rows a walked scan reads before it has code made. */
const WALKED_ROWS = 256
/** A loop of more lines takes long to write and to compile: others are served in between, and it begins with one row. */
const LONG_CODE_LINES = 1000

export const filterOf = (plan: ScanPlan, env: CompileEnv): Expression | undefined =>
  plan.kind === 'bitmap-scan' ? withSkimming(plan, env.catalog) : plan.filter

/** Undefined: the scan does not look for the partners of outer rows. */
export function passingOf(plan: ScanPlan, asked: Expression | undefined, env: CompileEnv): PassingIndex | undefined {
  if (plan.kind !== 'seq-scan' || env.isRescanned !== true) return undefined
  const sought = soughtBy(plan, asked, env)
  if (sought === undefined) return undefined
  const all = new ScanSource({ ...plan, filter: undefined }, env)
  return passingIndex(sought, rowSpan(env.catalog.databaseOid, all.table), (body) => all.loop(body))
}

export class ScanSource {
  readonly plan: ScanPlan
  readonly table: RelationRow
  readonly layout: RowLayout
  readonly index: IndexSource | undefined
  readonly passing: PassingIndex | undefined
  /** Where the start of each row is all that is read of it. */
  readonly valueBytes: number | undefined
  readonly firstPageRows: number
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
    const isLimited = plan.filter === undefined && env.isDrained !== true
    this.firstPageRows = isLimited ? upToFirst(FIRST_ROWS, 0, env.firstRows) : FIRST_ROWS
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
      if (isOrderToStop(error)) throw error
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
      for (let want = this.firstPageRows, page = scanner.next(want); page !== undefined; page = scanner.next(want)) {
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
        if (attribute === CTID)
          return `${bind(new Stamps(table, this.#env.catalog))}.ctidFor(x.txn, ${keySource}, b, at, next)`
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

export interface PageLoop<S> {
  bind(x: Execution): (page: Page, state: S) => void
  /** It looks at no row. */
  readonly countOnly: boolean
  readonly isLong: boolean
}
type PageReader = (page: Page, out: RowBatch) => void
type RecordReader = (buffer: Buffer, at: number, key: Key, end: number) => MutableRow | undefined
export interface Reading {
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

export function countRemoved(x: Execution, plan: Plan, removed: number): void {
  const instrument = x.instruments?.get(plan)
  if (instrument === undefined) return
  if (plan.kind === 'index-scan' || plan.kind === 'seq-scan' || plan.kind === 'bitmap-scan') {
    if (plan.filter === undefined) return
    instrument.extra['Rows Removed by Filter'] =
      ((instrument.extra['Rows Removed by Filter'] as number | undefined) ?? 0) + removed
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
