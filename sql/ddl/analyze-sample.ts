/**
 * The rows that ANALYZE looks at. 30,000 documents or embeddings would fill the heap, so a wide column keeps its values only in some
 * of the rows: each row draws a lot, and a column that has become too heavy halves the lots for which it keeps them.
 */
import { PAGE_HEADER_BYTES } from '../../storage/kv/kv.ts'
import { rowSpan } from '../access/keys.ts'
import { layoutOf, rowReader, variableBytes } from '../access/row.ts'
import type { ColumnRow, RelationRow } from '../catalog/catalog.ts'
import { membersOf } from '../catalog/partitions/partitions.ts'
import { BATCH_ROWS, type Pause, SLICE_OVER } from '../executor/operator.ts'
import { orderOfIntegers } from '../executor/sort/radix.ts'
import { sliceOver } from '../session/scheduler.ts'
import type { Value } from '../types/value.ts'
import type { Ddl } from './context.ts'

/** What a column may hold for each row that the sample has room for. Shorter rows are not weighed. */
const BYTES_A_ROW = 256

interface Drawn {
  /** Its place in the table. */
  readonly at: number
  /** Between 0 and 1. */
  readonly lot: number
  readonly row: (Value | undefined)[]
  readonly widths: readonly number[] | undefined
}

class Reservoir {
  readonly kept: Drawn[] = []
  readonly #size: number
  /** Each has its values in the rows whose lot is below its share. */
  readonly #columns: { share: number; bytes: number }[]

  constructor(size: number, columns: number) {
    this.#size = size
    this.#columns = Array.from({ length: columns }, () => ({ share: 1, bytes: 0 }))
  }

  /** Once it is full, in the place of any other. */
  add(drawn: Drawn): void {
    const { kept } = this
    const place = kept.length < this.#size ? kept.length : Math.floor(Math.random() * this.#size)
    const replaced = kept[place]
    kept[place] = drawn
    for (let i = 0; i < this.#columns.length; i++) {
      const column = this.#columns[i]!
      column.bytes += this.#weight(drawn, i) - (replaced === undefined ? 0 : this.#weight(replaced, i))
      if (drawn.lot >= column.share) drawn.row[i] = undefined
      while (column.bytes > this.#size * BYTES_A_ROW) this.#halve(i)
    }
  }

  /** A few huge values do not drive all others out. */
  #weight({ lot, widths }: Drawn, i: number): number {
    if (widths === undefined || lot >= this.#columns[i]!.share) return 0
    return Math.min(widths[i]!, (this.#size * BYTES_A_ROW) >> 4)
  }

  #halve(i: number): void {
    const column = this.#columns[i]!
    column.share /= 2
    column.bytes = 0
    for (const each of this.kept) {
      if (each.lot >= column.share) each.row[i] = undefined
      column.bytes += this.#weight(each, i)
    }
  }
}

export interface Sample {
  /** In the order of the table. Undefined: a value that was not kept. */
  readonly sample: readonly (readonly (Value | undefined)[])[]
  /** Rows of the table. */
  readonly count: number
}

/**
 * A random choice of `size` rows; the others are counted, not decoded. Once as many rows are kept, the next one to take another's
 * place is chosen by how many are passed over (Li's algorithm L), so that few of them are ever looked at.
 */
export function* readSample(
  ddl: Ddl,
  table: RelationRow,
  columns: readonly ColumnRow[],
  size: number,
): Generator<Pause, Sample, undefined> {
  const reservoir = new Reservoir(size, columns.length)
  const { kept } = reservoir
  let count = 0
  let next = 0
  let weight = 1
  const passOver = (): void => {
    weight *= Math.exp(Math.log(1 - Math.random()) / size)
    next += 1 + Math.floor(Math.log(1 - Math.random()) / Math.log1p(-weight))
  }
  for (const { page, read, weigh } of pagesOf(ddl, table, columns)) {
    const { buffer } = page
    const end = count + page.count
    for (let o = 0; next < end; count++) {
      const at = o + PAGE_HEADER_BYTES + buffer.readUInt32LE(o)
      if (count === next) {
        const widths = buffer.readUInt32LE(o + 4) > BYTES_A_ROW ? weigh(buffer, at) : undefined
        reservoir.add({ at: count, lot: Math.random(), row: read(buffer, at), widths })
        if (kept.length < size) next++
        else passOver()
      }
      o = at + buffer.readUInt32LE(o + 4)
    }
    count = end
    if (sliceOver()) yield SLICE_OVER
  }

  const places = Float64Array.from(kept.map(({ at }) => at))
  const order = yield* orderOfIntegers(places, 0, count, { sliceOver })
  return { sample: Array.from(order, (i) => kept[i]!.row), count }
}

/** The table's pages, or those of its partitions, each with what reads and weighs these columns of its rows. */
function* pagesOf({ session, editor }: Ddl, table: RelationRow, columns: readonly ColumnRow[]) {
  const members = membersOf(editor, table)
  for (const member of table.partitioning === undefined ? members.slice(0, 1) : members) {
    const layout = layoutOf(member.table, editor)
    const attributes = columns.map(({ number }) => member.columns[number]!)
    const read = rowReader(layout, attributes, member.table.oid)
    const weigh = (buffer: Buffer, at: number) => attributes.map((each) => variableBytes(layout, each, buffer, at))
    const scanner = session.transaction.ensure().scan(rowSpan(editor.databaseOid, member.table))
    try {
      for (let page = scanner.next(BATCH_ROWS); page !== undefined; page = scanner.next(BATCH_ROWS))
        yield { page, read, weigh }
    } finally {
      scanner.close()
    }
  }
}
