/**
 * An outer and an inner row as one. Code written out for the widths makes the row in one allocation, four times as fast
 * as concat; it is made once for each pair of widths and kept for the process. A join of many rows gets code of its own: V8 then
 * sees arrays of one kind in it, and whether they live long.
 */

import type { Row, Value } from '../../types/value.ts'
import { returnRow } from '../expression/row-source.ts'
import type { MutableRow } from '../operator.ts'

type Joiner = (outer: Row, inner: Row) => MutableRow
const joiners = new Map<number, Joiner>()
/** Wider rows are concatenated. */
const WIDTH_MAX = 64

const OWN_CODE_ROWS = 5000

/** `rows`: how many are expected. */
export function rowJoiner(outerWidth: number, innerWidth: number, rows = 0): Joiner {
  if (outerWidth + innerWidth > WIDTH_MAX) return (outer, inner) => outer.concat(inner)
  if (rows >= OWN_CODE_ROWS) return writtenOut(outerWidth, innerWidth)
  const id = outerWidth * (WIDTH_MAX + 1) + innerWidth
  let joiner = joiners.get(id)
  if (joiner === undefined) joiners.set(id, (joiner = writtenOut(outerWidth, innerWidth)))
  return joiner
}

let written = 0
function writtenOut(outerWidth: number, innerWidth: number): Joiner {
  const items = [
    ...Array.from({ length: outerWidth }, (_, i) => `outer[${i}]`),
    ...Array.from({ length: innerWidth }, (_, i) => `inner[${i}]`),
  ]
  // The number keeps V8 from sharing what it has learnt of the same text elsewhere.
  return new Function('outer', 'inner', `${returnRow(items)} // ${written++ % 256}`) as Joiner
}

type Widener = (row: Row, columns: readonly (readonly Value[])[], at: number) => MutableRow
const wideners = new Map<number, Widener>()

/** A row with the values of further columns at its position behind it; pushing them would leave each row with room for many more. */
export function rowWidener(width: number, added: number): Widener {
  if (width + added > WIDTH_MAX) return (row, columns, at) => row.concat(columns.map((column) => column[at]!))
  const id = width * (WIDTH_MAX + 1) + added
  let widener = wideners.get(id)
  if (widener === undefined) {
    const items = [
      ...Array.from({ length: width }, (_, i) => `row[${i}]`),
      ...Array.from({ length: added }, (_, i) => `columns[${i}][at]`),
    ]
    widener = new Function('row', 'columns', 'at', returnRow(items)) as Widener
    wideners.set(id, widener)
  }
  return widener
}
