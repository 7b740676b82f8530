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
import { SqlError } from '../../types/error.ts'
import { OID } from '../../types/oids.ts'
import {
  alteredMeanwhile,
  attributesOfValue,
  type CompositeColumn,
  type CompositeType,
  recordApart,
  recordOf,
  StandIn,
  type StoredAttribute,
  storedWhole,
  Unfit,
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

/** Catalogs whose statements were given stand-ins. A cursor keeps those, also when the change is rolled back and its type is as before. */
const withStandIns = new WeakSet<Catalog>()

export const needsNoCarrying = (from: Catalog, to: Catalog): boolean =>
  from.version === to.version && !withStandIns.has(from)

/** The value as `to` has its type; itself where nothing has changed. `from` must be steady. */
export const carried = (from: Catalog, to: Catalog, type: Oid, value: Value, reader: Reader): Value =>
  needsNoCarrying(from, to) ? value : moved({ from, to, reader, isBack: false }, type, value)

/** The same for a caller, whose catalog may be the earlier one: what it cannot name is not lost. */
export const carriedBack = (from: Catalog, to: Catalog, type: Oid, value: Value, reader: Reader): Value =>
  needsNoCarrying(from, to) ? value : moved({ from, to, reader, isBack: true }, type, value)

/** Columns beyond the origin's stay as they are. */
export function carriedRow(origin: Origin | undefined, to: Catalog, row: Row, reader: Reader, carry = carried): Row {
  if (origin === undefined || needsNoCarrying(origin.catalog, to)) return row
  const { catalog, types } = origin
  return row.map((value, i) => (i < types.length ? carry(catalog, to, types[i]!, value, reader) : value))
}

/** A row of the type as it is, from one that has the columns `before`. */
export function fromColumns(
  catalog: Catalog,
  type: Oid,
  before: readonly Pick<ColumnRow, 'number'>[],
  record: RecordValue,
  reader: Reader,
): RecordValue {
  const places: StoredAttribute[] = []
  for (const [at, { number }] of before.entries()) places[number - 1] = at
  return reshaped({ from: catalog, to: catalog, reader, isBack: false }, type, record, places)
}

interface Way {
  readonly from: Catalog
  readonly to: Catalog
  readonly reader: Reader
  readonly isBack: boolean
}

function moved(way: Way, type: Oid, value: Value): Value {
  if (value === null || !mayBeAltered(type)) return value
  const stays = (each: Oid): boolean => each >= FIRST_USER_OID && !isAltered(way, each) && !withStandIns.has(way.from)
  const change = (of: TypeRow, part: Value, given: Value): Value => {
    if (way.to.typeRow(of.oid) === undefined || !(given instanceof StandIn || isAltered(way, of.oid))) return part
    return of.kind === 'e'
      ? movedLabel(way, of, part as string)
      : movedRecord(way, of.oid, part as RecordValue, given as RecordValue)
  }
  return mapParts(way.from, type, value, change, stays)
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
  const { from, to, isBack } = way
  if (given instanceof StandIn) {
    const catalog = given.lookup as Catalog
    return catalog.version === to.version ? given.meant : moved({ ...way, from: catalog }, type, given.meant)
  }
  if (given instanceof Unfit) return moved({ ...way, from: given.lookup as Catalog }, type, given.before)
  const [before, now] = [composite(from, type), composite(to, type)]
  const stored = storedWhole(given, type)
  if (stored !== undefined && now.storage.kind === 'bytes') return now.storage.read(stored, 0, stored.length)
  // DDL, and built-in functions that ask the session for a type, may make rows in another shape than their statement's.
  const attributes = attributesOfValue(record, type) ?? (hasShape(record, before, now) ? before.attributes : undefined)
  if (attributes === undefined) {
    if (isBack && record.values.length !== now.columns.length) throw alteredMeanwhile(now.name)
    return record
  }
  const made = () => reshaped(way, type, record, attributes)
  if (isBack && !isLater(now, before)) {
    withStandIns.add(to)
    return new StandIn(made(), given, type, from)
  }
  try {
    return made()
  } catch (error) {
    if (!isOfData(error)) throw error
    return new Unfit(now.columns, given, from, made)
  }
}

const isOfData = (error: unknown): boolean => error instanceof SqlError && /^2[23]/.test(error.code)

const composite = (lookup: TypeLookup, type: Oid): CompositeType => lookup.type(type) as CompositeType

/** Its names tell nothing unless they are those of the other shape. */
const hasShape = (record: RecordValue, shape: CompositeType, other: CompositeType): boolean =>
  record.values.length === shape.columns.length && (hasNames(record, shape) || !hasNames(record, other))

const hasNames = ({ names }: RecordValue, { columns }: CompositeType): boolean =>
  names?.length === columns.length && columns.every(({ name }, at) => name === names[at])

const isLater = (a: CompositeType, b: CompositeType): boolean =>
  a.attributes.length > b.attributes.length ||
  (a.attributes.length === b.attributes.length && a.columns.length < b.columns.length)

/** A field that its attribute has lost, or that has got another type. It comes back if that is rolled back, unless it was assigned since. */
interface Former {
  readonly catalog: Catalog
  readonly type: Oid
  readonly value: Value
  readonly became: Value
}

/** By their places among the attributes. A row that has any has `types` of its own, which its changed copies share. */
const formerFields = new WeakMap<readonly Oid[], ReadonlyMap<number, Former>>()

/** `places`: where the record has each attribute. */
function reshaped(
  way: Way,
  type: Oid,
  { values, types }: RecordValue,
  places: readonly StoredAttribute[],
): RecordValue {
  const { to, reader, isBack } = way
  const now = composite(to, type)
  const formers = new Map([...(formerFields.get(types) ?? [])].filter(([at]) => at < now.attributes.length))
  const fields: Value[] = now.columns.map(() => null)
  now.attributes.forEach((place, i) => {
    const at = places[i]
    const [value, own] = typeof at === 'number' ? [values[at] ?? null, types[at]!] : [null, undefined]
    const column = typeof place === 'number' ? now.columns[place] : undefined
    const former = formers.get(i)
    let became: Value = null
    if (column !== undefined && former?.type === column.type && former.became === value) {
      became = carried(former.catalog, to, former.type, former.value, reader)
      formers.delete(i)
    } else if (value !== null) {
      const stays = column !== undefined && to.baseType(own!) === to.baseType(column.type)
      if (column !== undefined) became = stays ? value : retyped(way, now, value, own!, column)
      if (!stays) formers.set(i, { catalog: to, type: own!, value, became })
    }
    if (typeof place === 'number') fields[place] = became
  })
  return formers.size === 0 || isBack ? recordOf(now.columns, fields) : withFormers(now, fields, formers)
}

function withFormers(type: CompositeType, fields: readonly Value[], formers: ReadonlyMap<number, Former>): RecordValue {
  const record = recordApart(type, fields)
  formerFields.set(record.types, formers)
  return record
}

/** Through its text. A caller gets it in the type that it expects only if that holds all of it. */
function retyped(
  { from, to, reader, isBack }: Way,
  of: CompositeType,
  value: Value,
  own: Oid,
  column: CompositeColumn,
): Value {
  if (reader === undefined) throw alteredMeanwhile(of.name)
  const [before, now] = [from.type(own), to.type(column.type)]
  const text = before.output(value, reader)
  if (!isBack) return now.input(text, column.typmod, reader)
  try {
    const made = now.input(text, column.typmod, reader)
    if (before.output(before.input(now.output(made, reader), -1, reader), reader) === text) return made
  } catch (error) {
    if (!isOfData(error)) throw error
  }
  throw alteredMeanwhile(of.name)
}
