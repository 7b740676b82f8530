/**
 * In memory a label is its text and a row's fields are known by their places, so a value means something only under the catalog that it
 * was made under. A statement keeps its catalog to its end, but the functions that it calls, and whoever fetches its rows, go by the
 * present one. Where a value passes between them it is carried over: labels by their oids, fields by their attributes' numbers.
 *
 *     statement   (a, b)        (1,2)                 (,2), stored and shown as (2,7)
 *                                 │ argument            ▲ result
 *     function    (b, n)         (2,)  ─── n := 7 ──►  (2,7)
 */
import type { Oid } from '../../../storage/keys/brand.ts'
import { OID } from '../../types/oids.ts'
import {
  alteredMeanwhile,
  attributesOfValue,
  type CompositeType,
  recordOf,
  StandIn,
  storedWhole,
} from '../../types/record/composite.ts'
import type { TypeContext, TypeLookup } from '../../types/type.ts'
import type { RecordValue, Row, Value } from '../../types/value.ts'
import { FIRST_USER_OID } from '../builtin/bootstrap.ts'
import type { Catalog, ColumnRow, TypeRow } from '../catalog.ts'
import { mapParts, typesIn } from './parts.ts'

/** What rows were made under. */
export interface Origin {
  readonly catalog: Catalog
  readonly types: readonly Oid[]
}

/** Reads a field whose attribute has got another type; undefined where the type lies in a table, which rules that out. */
type Reader = TypeContext | undefined

/** Whether its values may hold a label or a row of a user's type. */
export const mayBeAltered = (type: Oid): boolean =>
  type >= FIRST_USER_OID || type === OID.record || type === OID.recordArray

/** Undefined: such rows mean the same under every catalog. */
export const originOf = (catalog: Catalog, types: readonly Oid[]): Origin | undefined =>
  types.some(mayBeAltered) ? { catalog: catalog.steady(), types } : undefined

/** The value as `to` has its type; itself where nothing has changed. `from` must be steady. */
export const carried = (from: Catalog, to: Catalog, type: Oid, value: Value, reader: Reader): Value =>
  from.version === to.version ? value : moved({ from, to, reader, isBack: false }, type, value)

/** The same for a caller, whose catalog may be the earlier one: what it cannot name is not lost. */
export const carriedBack = (from: Catalog, to: Catalog, type: Oid, value: Value, reader: Reader): Value =>
  from.version === to.version ? value : moved({ from, to, reader, isBack: true }, type, value)

/** Columns beyond the origin's stay as they are. */
export function carriedRow(origin: Origin | undefined, to: Catalog, row: Row, reader: Reader, carry = carried): Row {
  if (origin === undefined || origin.catalog.version === to.version) return row
  const { catalog, types } = origin
  return row.map((value, i) => (i < types.length ? carry(catalog, to, types[i]!, value, reader) : value))
}

/** A row of the type as it is, from one that has the columns `before`. */
export const fromColumns = (
  catalog: Catalog,
  type: Oid,
  before: readonly Pick<ColumnRow, 'number'>[],
  record: RecordValue,
  reader: Reader,
): RecordValue =>
  reshaped(catalog, type, record, reader, (number) => before.findIndex((column) => column.number === number))

interface Way {
  readonly from: Catalog
  readonly to: Catalog
  readonly reader: Reader
  readonly isBack: boolean
}

function moved(way: Way, type: Oid, value: Value): Value {
  if (value === null || !mayBeAltered(type) || (type >= FIRST_USER_OID && !isAltered(way, type))) return value
  return mapParts(way.from, type, value, (of, part, given) => {
    if (way.to.typeRow(of.oid) === undefined || !isAltered(way, of.oid)) return part
    return of.kind === 'e'
      ? movedLabel(way, of, part as string)
      : movedRecord(way, of.oid, part as RecordValue, given as RecordValue)
  })
}

/** By the catalog that values come from, for the last one that they went to. */
const altered = new WeakMap<Catalog, { readonly version: number; readonly types: Map<Oid, boolean> }>()

function isAltered({ from, to }: Way, type: Oid): boolean {
  let known = altered.get(from)
  if (known?.version !== to.version) altered.set(from, (known = { version: to.version, types: new Map() }))
  let answer = known.types.get(type)
  if (answer === undefined) {
    answer = typesIn(from, type).some(({ kind, oid, enumLabels, relation }) =>
      kind === 'c'
        ? !areAlike(from.relation(relation)?.columns ?? [], to.relation(relation)?.columns ?? [])
        : enumLabels !== to.typeRow(oid)?.enumLabels,
    )
    known.types.set(type, answer)
  }
  return answer
}

type Column = Pick<ColumnRow, 'number' | 'name' | 'type' | 'dropped'>

export const areAlike = (a: readonly Column[], b: readonly Column[]): boolean =>
  a.length === b.length &&
  a.every(({ number, name, type, dropped }, at) => {
    const other = b[at]!
    return number === other.number && name === other.name && type === other.type && dropped === other.dropped
  })

/** A label that a catalog does not have goes by its text, or by '?' and its oid where the text is another's (types/record/enum.ts). */
function movedLabel({ to, isBack }: Way, type: TypeRow, text: string): string {
  const meant = type.enumLabels?.find(({ label }) => label === text)?.oid
  const labels = to.typeRow(type.oid)!.enumLabels ?? []
  const found = labels.find(({ oid }) => (meant === undefined ? `?${oid}` === text : oid === meant))
  if (found !== undefined) return found.label
  return isBack && meant !== undefined && labels.some(({ label }) => label === text) ? `?${meant}` : text
}

/** `record` is `given` with its fields carried over. */
function movedRecord(way: Way, type: Oid, record: RecordValue, given: RecordValue): Value {
  const { from, to, reader, isBack } = way
  if (given instanceof StandIn) {
    const catalog = given.lookup as Catalog
    return catalog.version === to.version ? given.meant : moved({ ...way, from: catalog }, type, given.meant)
  }
  const [before, now] = [composite(from, type), composite(to, type)]
  const stored = storedWhole(given, type)
  if (stored !== undefined && now.storage.kind === 'bytes') return now.storage.read(stored, 0, stored.length)
  // DDL, and built-in functions that ask the session for a type, may make rows in another shape than their statement's.
  const attributes = attributesOfValue(record, type) ?? (hasShape(record, before, now) ? before.attributes : undefined)
  if (attributes === undefined) return record
  const made = reshaped(to, type, record, reader, (number) => {
    const place = attributes[number - 1]
    return typeof place === 'number' ? place : -1
  })
  return isBack && !isLater(now, before) ? new StandIn(made, given, type, from) : made
}

const composite = (lookup: TypeLookup, type: Oid): CompositeType => lookup.type(type) as CompositeType

/** Its names tell nothing unless they are those of the other shape. */
const hasShape = (record: RecordValue, shape: CompositeType, other: CompositeType): boolean =>
  record.values.length === shape.columns.length && (hasNames(record, shape) || !hasNames(record, other))

const hasNames = ({ names }: RecordValue, { columns }: CompositeType): boolean =>
  names?.length === columns.length && columns.every(({ name }, at) => name === names[at])

const isLater = (a: CompositeType, b: CompositeType): boolean =>
  a.attributes.length > b.attributes.length ||
  (a.attributes.length === b.attributes.length && a.columns.length < b.columns.length)

/** `placeOf`: where the record has the attribute of that number; -1: nowhere. */
function reshaped(
  catalog: Catalog,
  type: Oid,
  { values, types }: RecordValue,
  reader: Reader,
  placeOf: (number: number) => number,
): RecordValue {
  const { name, columns, attributes } = composite(catalog, type)
  const fields = columns.map((column, i) => {
    const at = placeOf(attributes.indexOf(i) + 1)
    const field = values[at] ?? null
    if (field === null || catalog.baseType(types[at]!) === catalog.baseType(column.type)) return field
    if (reader === undefined) throw alteredMeanwhile(name)
    return catalog.type(column.type).input(reader.type(types[at]!).output(field, reader), column.typmod, reader)
  })
  return recordOf(columns, fields)
}
