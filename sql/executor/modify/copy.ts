/**
 * Loading many rows: what COPY FROM does with the values it has read. Columns that are not listed take their defaults; all
 * that INSERT checks is checked here, a batch of about a thousand rows at a time.
 *
 *     const load = createBulkInserter(table, x, env, columns)
 *     yield* load.begin()                                   triggers before the statement: their errors are about no row
 *     for each batch: yield* load.insert(rows)              an error is about row `load.at` of the batch
 *     yield* load.finish()                                  foreign keys within the table, late unique constraints
 */
import { invariant } from '../../../storage/keys/invariant.ts'
import type { RelationRow } from '../../catalog/catalog.ts'
import { domainDefault } from '../../catalog/types/domains.ts'
import type { Expression } from '../../plan/expression.ts'
import type { Row, Value } from '../../types/value.ts'
import { goesRowByRow, keepsFromBatches, showsRowsFirst, watchesInserts } from '../effects.ts'
import type { CompileEnv } from '../env.ts'
import { compilePredicate, compileValue } from '../expression/compile.ts'
import { closeSpills } from '../memory/spill.ts'
import type { Execution, MutableRow, Pause, RowBatch } from '../operator.ts'
import { expectNewRows } from './coming-keys.ts'
import { insertRows, type Progress } from './insert.ts'
import { EVENTS_MAX, ForeignQueue } from './modify-foreign.ts'
import type { TableRun } from './modify-rows.ts'
import { overRow } from './modify-table.ts'
import { triggersOf } from './triggers.ts'

export interface BulkOptions {
  /** Attribute numbers of the values in each row; absent: all live columns (generated ones NULL), in order. */
  readonly columns?: readonly number[]
  /** COPY … WHERE: over vars of relation 0. */
  readonly where?: Expression
}

export function createBulkInserter(
  table: RelationRow,
  x: Execution,
  env: CompileEnv,
  options: BulkOptions = {},
): BulkInserter {
  return new BulkInserter(table, x, env.mode === 'often' ? env : { ...env, mode: 'often' }, options)
}

export class BulkInserter implements Progress {
  /** Position in the last batch of the row at work. */
  at = 0
  /** PostgreSQL would write these rows in batches, and so meet a duplicate only after it has read on, without its line's text. */
  readonly findsDuplicatesLate: boolean
  readonly #x: Execution
  readonly #destination: Destination
  readonly #fill: ((given: Row) => MutableRow) | undefined
  readonly #where: ((row: Row) => boolean) | undefined
  /** A user's volatile function has to see the rows before its own, and a trigger its own row's `currval`. */
  readonly #isRowByRow: boolean

  constructor(table: RelationRow, x: Execution, env: CompileEnv, { columns, where }: BulkOptions) {
    this.#x = x
    this.#destination = (table.kind === 'v' ? intoView : intoTable)(table, x, env)
    this.#fill = filler(table, x, env, columns)
    this.#where = where && compilePredicate(overRow(where, table), env).bind(x)
    const unlisted = table.columns.filter(({ dropped, number }) => !dropped && columns?.includes(number) === false)
    const computed = [where, ...unlisted.map((column) => column.default ?? domainDefault(env.catalog, column.type))]
    const isObserved = watchesInserts(table, env.catalog)
    this.#isRowByRow = computed.some(
      (e) => e !== undefined && goesRowByRow(e, { ...env, isDrained: !isObserved, isObserved }),
    )
    this.findsDuplicatesLate =
      !showsRowsFirst(table, env.catalog) && !computed.some((e) => e !== undefined && keepsFromBatches(e, env.catalog))
  }

  *begin(): Generator<Pause, void, undefined> {
    const { triggers } = this.#destination
    if (triggers !== undefined) yield* triggers.begin('insert')
  }

  /** Takes the rows over. Answers how many went in (all that WHERE lets in). */
  *insert(rows: RowBatch): Generator<Pause, number, undefined> {
    if (!this.#isRowByRow) return yield* this.#insertBatch(rows)
    let kept = 0
    for (const [at, row] of rows.entries()) {
      try {
        kept += yield* this.#insertBatch([row])
      } finally {
        this.at = at
      }
    }
    return kept
  }

  *#insertBatch(rows: RowBatch): Generator<Pause, number, undefined> {
    let whole = rows
    if (this.#fill !== undefined) {
      whole = []
      for (this.at = 0; this.at < rows.length; this.at++) whole.push(this.#fill(rows[this.at]!))
    }
    let places: number[] | undefined
    if (this.#where !== undefined) {
      const kept: RowBatch = []
      places = []
      for (this.at = 0; this.at < whole.length; this.at++) {
        if (!this.#where(whole[this.at]!)) continue
        kept.push(whole[this.at]!)
        places.push(this.at)
      }
      whole = kept
    }
    if (whole.length === 0) return 0
    const progress: Progress = places === undefined ? this : { at: 0 }
    let kept = 0
    try {
      kept = yield* this.#destination.insert(whole, progress)
    } finally {
      if (places !== undefined) this.at = places[progress.at]!
    }
    this.#x.affected += kept
    yield* this.#destination.afterBatch()
    return kept
  }

  *finish(): Generator<Pause, void, undefined> {
    yield* this.#destination.finish()
  }

  /** Also after an error: rows may wait for their triggers in files. */
  close(): void {
    closeSpills(this.#x)
  }
}

/** What takes the rows. */
interface Destination {
  readonly triggers: TableRun['triggers']
  /** Answers how many rows it has taken. */
  insert(rows: RowBatch, progress: Progress): Generator<Pause, number, undefined>
  afterBatch(): Iterable<Pause, void, undefined>
  finish(): Generator<Pause, void, undefined>
}

function intoTable(table: RelationRow, x: Execution, env: CompileEnv): Destination {
  const queue = new ForeignQueue(x, env)
  const run = queue.table(table)
  return {
    triggers: run.triggers,
    *insert(rows, progress) {
      expectNewRows(x, run, rows)
      return (yield* insertRows(run, rows, x, progress)).length
    },
    afterBatch: () => (queue.pending >= EVENTS_MAX ? queue.early(table) : []),
    finish: () => queue.finish(run, 'insert'),
  }
}

/** A view's INSTEAD OF triggers are shown each row. As in PostgreSQL, it counts whatever they return. */
function intoView(view: RelationRow, x: Execution, env: CompileEnv): Destination {
  const triggers = triggersOf(view, x, env)
  return {
    triggers,
    *insert(rows, progress) {
      if (triggers === undefined) return rows.length
      for (progress.at = 0; progress.at < rows.length; progress.at++)
        yield* triggers.instead('insert', undefined, rows[progress.at]!)
      return rows.length
    },
    afterBatch: () => [],
    *finish() {
      const end = triggers?.end('insert')
      if (end !== undefined) yield* triggers!.tell(end)
    },
  }
}

/** A row of live columns from the given values and the other columns' defaults; undefined when the values are that already. */
function filler(
  table: RelationRow,
  x: Execution,
  env: CompileEnv,
  columns: readonly number[] | undefined,
): ((given: Row) => MutableRow) | undefined {
  const live = table.columns.filter((column) => !column.dropped)
  if (
    columns === undefined ||
    (columns.length === live.length && live.every((column, i) => column.number === columns[i]))
  )
    return undefined
  const from = live.map((column) => columns.indexOf(column.number))
  const defaults = live.map((column, i) => {
    if (from[i]! >= 0 || column.generated !== undefined) return undefined
    const value = column.default ?? domainDefault(env.catalog, column.type)
    return value && compileValue(value, env).bind(x)
  })
  invariant(from.filter((at) => at >= 0).length === columns.length, 'every given column is one of the table')
  return (given) => {
    const row: Value[] = []
    for (let i = 0; i < from.length; i++) {
      const at = from[i]!
      row.push(at >= 0 ? given[at]! : (defaults[i]?.(NO_ROW) ?? null))
    }
    return row
  }
}
const NO_ROW: Row = []
