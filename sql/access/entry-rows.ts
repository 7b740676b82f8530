/**
 * An index entry holds the indexed columns, and in its row's key those of the primary key. Where a scan asks for no others, its rows are
 * made of the entries' bytes and the table is not read: PostgreSQL's index-only scan.
 *
 *     entry   …/1/ 19 80 00 00 05  30 61 62 00 01 …  →  …/pk/ 19 80 00 00 07          (storage/keys/encode.ts)
 *     row     n | null bits | 07 00 00 00 | 05 00 00 00 | end of the text | 61 62     (row.ts)
 *
 * Such a row has no key and no stamp, and only the columns that were asked for mean anything.
 */
import type { Oid } from '../../storage/keys/brand.ts'
import { TAG } from '../../storage/keys/encode.ts'
import { invariant } from '../../storage/keys/invariant.ts'
import { PAGE_HEADER_BYTES, type Page, setU32 } from '../../storage/kv/kv.ts'
import type { Catalog, IndexKey, RelationRow } from '../catalog/catalog.ts'
import { OID } from '../types/oids.ts'
import { clusteredIndex, entryPrefix, rowPrefix } from './keys.ts'
import { ASCII, isVariable, layoutOf, type Slot, viewOf } from './row.ts'

/** How a value lies in a key, and its bytes there with the tag. Those of a text are without its characters. */
interface Form {
  readonly kind: 'boolean' | 'integer' | 'uuid' | 'text'
  readonly bytes: number
}

const INT32: Form = { kind: 'integer', bytes: 5 }
const INT64: Form = { kind: 'integer', bytes: 9 }
const TEXT: Form = { kind: 'text', bytes: 3 }

/** The types whose keys lose nothing. A numeric's lacks its scale, a float's the sign of zero, a char(n)'s its blanks. */
const FORMS = new Map<Oid, Form>([
  [OID.bool, { kind: 'boolean', bytes: 1 }],
  [OID.int2, { kind: 'integer', bytes: 3 }],
  [OID.int4, INT32],
  [OID.date, INT32],
  [OID.int8, INT64],
  [OID.timestamp, INT64],
  [OID.timestamptz, INT64],
  [OID.uuid, { kind: 'uuid', bytes: 18 }],
  [OID.text, TEXT],
  [OID.varchar, TEXT],
])

/** A column of a key. */
interface Part {
  readonly form: Form
  /** Undoes the complement of a descending column's bytes. */
  readonly flip: number
  /** The column whose value it has; 0: none. */
  readonly attribute: number
  /** Where it lies in the entry whose turn it is. */
  start: number
  end: number
}

export interface EntryRows {
  readonly entryPrefixBytes: number
  readonly rowPrefixBytes: number
  /** Each up to the last one that is read. */
  readonly ofEntry: readonly Part[]
  readonly ofRowKey: readonly Part[]
  /** In the table's order. */
  readonly columns: readonly { readonly slot: Slot; readonly part: Part }[]
  /** A row ends after so many slots, which take so many bytes. */
  readonly slotCount: number
  readonly slotBytes: number
  readonly hasVariable: boolean
}

/** Whether the entries of a secondary index hold all of these columns. */
export const covers = (catalog: Catalog, index: RelationRow, wanted: readonly number[]): boolean =>
  coveringParts(catalog, index, wanted) !== undefined

/** Undefined: they do not. */
export function entryRows(catalog: Catalog, index: RelationRow, wanted: readonly number[]): EntryRows | undefined {
  const found = coveringParts(catalog, index, wanted)
  if (found === undefined) return undefined
  const { table, ofEntry, ofRowKey, partOf } = found
  const { slots, widths } = layoutOf(table, catalog)
  const columns = slots
    .filter(({ number }) => wanted.includes(number))
    .map((slot) => ({ slot, part: partOf(slot.number)! }))
  const isRead = (part: Part): boolean => columns.some((column) => column.part === part)
  const slotCount = Math.max(0, ...wanted)
  return {
    entryPrefixBytes: entryPrefix(catalog.databaseOid, index).length,
    rowPrefixBytes: rowPrefix(catalog.databaseOid, table).length,
    ofEntry: ofEntry.slice(0, ofEntry.findLastIndex(isRead) + 1),
    ofRowKey: ofRowKey.slice(0, ofRowKey.findLastIndex(isRead) + 1),
    columns,
    slotCount,
    slotBytes: widths[slotCount]!,
    hasVariable: columns.some(({ slot }) => isVariable(slot.kind)),
  }
}

function coveringParts(catalog: Catalog, index: RelationRow, wanted: readonly number[]) {
  const table = catalog.relation(index.index!.table)!
  const ofEntry = partsOf(catalog, table, index.index!.keys)
  const ofRowKey = partsOf(catalog, table, clusteredIndex(catalog, table)?.index?.keys ?? [])
  const parts = ofEntry.concat(ofRowKey)
  const partOf = (attribute: number) => parts.find((part) => part.attribute === attribute)
  const hasAll = wanted.every((attribute) => attribute > 0 && partOf(attribute) !== undefined)
  return hasAll ? { table, ofEntry, ofRowKey, partOf } : undefined
}

/** As far as their forms are known: behind that, nobody knows where a column begins. */
function partsOf(catalog: Catalog, table: RelationRow, keys: readonly IndexKey[]): Part[] {
  const formOf = (type: Oid): Form | undefined => FORMS.get(catalog.type(type).baseOid ?? type)
  const parts: Part[] = []
  for (const { type, column, folded, descending } of keys) {
    const form = formOf(type)
    if (form === undefined) break
    const isWhole = column > 0 && folded !== true && formOf(table.columns[column - 1]!.type) === form
    parts.push({ form, flip: descending ? 0xff : 0, attribute: isWhole ? column : 0, start: 0, end: 0 })
  }
  return parts
}

/** The page has a buffer of its own. */
export function rowsOfEntries(way: EntryRows, { buffer: from, bytes, count }: Page): Page {
  const { slotCount, slotBytes } = way
  const headBytes = 2 + ((slotCount + 7) >> 3)
  const lengths = viewOf(from)
  const keyBytes = bytes - count * (PAGE_HEADER_BYTES + way.entryPrefixBytes + way.rowPrefixBytes)
  const variableBytes = way.hasVariable ? keyBytes : 0
  const to = Buffer.allocUnsafe(count * (PAGE_HEADER_BYTES + headBytes + slotBytes) + variableBytes).fill(0)
  let end = 0
  for (let entry = 0; entry < bytes;) {
    const rowKey = entry + PAGE_HEADER_BYTES + lengths.getUint32(entry, true)
    locate(way.ofEntry, from, entry + PAGE_HEADER_BYTES + way.entryPrefixBytes)
    locate(way.ofRowKey, from, rowKey + way.rowPrefixBytes)
    entry = rowKey + lengths.getUint32(entry + 4, true)
    const record = end
    const row = record + PAGE_HEADER_BYTES
    to[row] = slotCount
    to[row + 1] = slotCount >> 8
    end = writeColumns(way, from, to, row, row + headBytes)
    setU32(to, record + 4, end - row)
  }
  return { buffer: to, bytes: end, count }
}

const isNull = (tag: number): boolean => tag === TAG.nullFirst || tag === TAG.nullLast

function locate(parts: readonly Part[], from: Buffer, at: number): void {
  for (const part of parts) {
    const { form, flip } = part
    part.start = at
    if (isNull(from[at]!)) at++
    else {
      // A text ends with 00 01.
      if (form === TEXT)
        while (from[at + 1] !== flip || from[at + 2] !== (flip ^ 1)) invariant(++at < from.length, 'a text has an end')
      at += form.bytes
    }
    part.end = at
  }
}

/** Returns where the row ends. `base`: where its slots begin. */
function writeColumns({ columns, slotBytes }: EntryRows, from: Buffer, to: Buffer, row: number, base: number): number {
  const variable = base + slotBytes
  let end = variable
  let lastVariable = -1
  for (const { slot, part } of columns) {
    const { form, flip, start } = part
    const place = base + slot.offset
    if (isNull(from[start]!)) to[row + 2 + ((slot.number - 1) >> 3)]! |= 1 << ((slot.number - 1) & 7)
    else if (form.kind === 'boolean') to[place] = (from[start]! ^ flip) - TAG.false
    else if (form.kind === 'integer') {
      const last = form.bytes - 2
      for (let i = 0; i < last; i++) to[place + i] = from[part.end - 1 - i]! ^ flip
      to[place + last] = from[start + 1]! ^ flip ^ 0x80
    } else {
      // A value begins where the slot before it says that its own ends.
      if (slot.before !== lastVariable) setU32(to, base + slot.before, end - variable)
      lastVariable = slot.offset
      const isText = form === TEXT
      let bits = 0
      for (let i = isText ? start + 1 : start + 2, stop = isText ? part.end - 2 : part.end; i < stop; i++) {
        const byte = from[i]! ^ flip
        to[end++] = byte
        bits |= byte
        // Its escape follows.
        if (byte === 0 && isText) i++
      }
      setU32(to, place, (end - variable) | (isText && bits < 0x80 ? ASCII : 0))
    }
  }
  return end
}
