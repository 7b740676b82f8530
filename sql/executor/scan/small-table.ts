/**
 * Rows that are looked up by an integer primary key, again and again. Once that has cost as much as reading their table would, the
 * table is read and kept for the rest of the execution: so a nested loop that runs longer than the planner thought takes at most
 * about twice the time of a hash join.
 */
import type { Timestamp } from '../../../storage/keys/brand.ts'
import { type Page, VALUE_BYTES_MAX } from '../../../storage/kv/kv.ts'
import { rowSpan } from '../../access/keys.ts'
import { layoutOf, leadingBytes } from '../../access/row.ts'
import type { Plan } from '../../plan/plan.ts'
import { some } from '../../plan/walk.ts'
import { OID } from '../../types/oids.ts'
import type { Row } from '../../types/value.ts'
import type { RelationCounters } from '../counters.ts'
import { cursorOf, Given, opening, Stepping } from '../cursor.ts'
import type { CompileEnv } from '../env.ts'
import { compilePredicate } from '../expression/compile.ts'
import { type KeyTable, keyTable } from '../hashing.ts'
import { batchBytes } from '../memory/memory.ts'
import { BATCH_ROWS, type Execution, type Operator, Pause, type RowBatch, SLICE_OVER, type Steps } from '../operator.ts'
import { boundValue } from './bound-value.ts'

type IndexScan = Extract<Plan, { kind: 'index-scan' }>

/** What the scan of one row has already. */
export interface LookUp {
  readonly operator: Operator
  counted(x: Execution): RelationCounters
  /** Makes the rows of pages, as a plan without a filter wants them. */
  decoder(plan: IndexScan): (x: Execution, pages: Iterable<Page | Pause>) => Steps
}

/** So many rows are scanned in the time of one look-up: whole ones, and those whose start is all that is read. */
const SCANNED_ROWS = { wide: 10, narrow: 25 }
const LOOK_UPS_MIN = 64
const TABLE_ROWS_MAX = 50_000
const INTEGERS: ReadonlySet<number> = new Set([OID.int2, OID.int4, OID.int8])

interface Kept {
  readonly snapshot: Timestamp
  readonly keys: KeyTable
  /** With the key at their end. */
  readonly rows: Row[]
  readonly holds: (row: Row) => boolean
}
interface State {
  /** Look-ups until the table is read; it is read at most once. */
  left: number
  kept: Kept | undefined
}

/** `plan`: by the whole key of the index that the rows lie in. Gives the look-up itself where nothing can be gained. */
export function withSmallTable(plan: IndexScan, lookUp: LookUp, env: CompileEnv): Operator {
  const { catalog } = env
  const { tableRows = Number.POSITIVE_INFINITY, wanted } = plan
  const [bound, more] = plan.bounds.equal
  if (tableRows > TABLE_ROWS_MAX || more !== undefined || bound?.kind !== 'value') return lookUp.operator
  const key = catalog.relation(plan.index)!.index!.keys[0]!
  const isRepeated = some(bound.expression, ({ kind }) => kind === 'outer')
  const isOfIntegers = INTEGERS.has(key.type) && INTEGERS.has(bound.expression.type)
  if (!isRepeated || !isOfIntegers || plan.withKey || wanted.some((attribute) => attribute <= 0)) return lookUp.operator

  const table = catalog.relation(plan.table)!
  const read = [...wanted, key.column]
  const valueBytes = leadingBytes(layoutOf(table, catalog), read)
  const isNarrow = valueBytes !== undefined && valueBytes <= VALUE_BYTES_MAX
  const lookUps = Math.max(LOOK_UPS_MIN, Math.ceil(tableRows / SCANNED_ROWS[isNarrow ? 'narrow' : 'wide']))
  const keyOf = boundValue(bound.expression, env)
  const filter = compilePredicate(plan.filter, env)
  let decode: ReturnType<LookUp['decoder']> | undefined

  function* pages(x: Execution): Generator<Page | Pause, void, undefined> {
    const scanner = x.txn.scan(rowSpan(catalog.databaseOid, table), { valueBytes, ahead: false })
    try {
      for (let page = scanner.next(BATCH_ROWS); page !== undefined; page = scanner.next(BATCH_ROWS)) {
        yield page
        if (x.sliceOver()) yield SLICE_OVER
      }
    } finally {
      scanner.close()
    }
  }

  /** Undefined: it does not fit into work_mem. */
  function* keep(x: Execution): Generator<Pause, Kept | undefined, undefined> {
    const columns = [...plan.columns, { name: '', type: key.type, typmod: -1 }]
    decode ??= lookUp.decoder({ ...plan, wanted: read, columns, filter: undefined })
    const kept: Kept = {
      snapshot: x.txn.snapshot,
      keys: keyTable(catalog, [{ type: key.type }]),
      rows: [],
      holds: filter.bind(x),
    }
    let bytes = 0
    for (const step of decode(x, pages(x))) {
      if (step instanceof Pause) yield step
      else if ((bytes += batchBytes(step)) > x.workMemBytes) return undefined
      else add(kept, step)
    }
    return kept
  }

  function* keepFirst(x: Execution, state: State): Steps {
    state.kept = yield* keep(x)
    yield* lookUp.operator.run(x)
  }

  function found(x: Execution, { keys, rows, holds }: Kept): RowBatch | undefined {
    const counted = lookUp.counted(x)
    counted.scans++
    const at = keys.findOne(keyOf(x))
    if (at < 0) return undefined
    counted.rowsRead++
    counted.rowsFetched++
    return holds(rows[at]!) ? [rows[at]!.slice(0, wanted.length)] : undefined
  }

  return opening((x) => {
    if (x.instruments !== undefined || !x.txn.isPlain) return cursorOf(lookUp.operator, x)
    let state = x.kept.get(lookUp) as State | undefined
    if (state === undefined) x.kept.set(lookUp, (state = { left: lookUps, kept: undefined }))
    if (state.kept?.snapshot === x.txn.snapshot) return new Given(found(x, state.kept))
    return --state.left === 0 ? new Stepping(keepFirst(x, state)) : cursorOf(lookUp.operator, x)
  })
}

/** Outside of the generator, which V8 would else compile with all that it calls. */
function add({ keys, rows }: Kept, more: readonly Row[]): void {
  for (const row of more) rows[keys.addOne(row[row.length - 1]!)] = row
}
