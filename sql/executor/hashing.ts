/**
 * Tables from key values to dense numbers 0, 1, 2 … in order of first sight: what grouping, joining and deduplicating
 * keep their rows under. A key of several columns is encoded column by column: each column's value becomes its number in
 * that column, and two numbers are one number to the next table.
 *
 *     ('a', 7)   'a' -> 0, 7 -> 3   (0, 3) -> 12
 *
 * Integers that lie close together index an array, other integers take an open-addressed table of doubles, uuids one of
 * their own, the rest a Map.
 */
import { createHash } from 'node:crypto'
import type { Oid } from '../../storage/keys/brand.ts'
import type { Catalog } from '../catalog/catalog.ts'
import { fieldsOfType, hasByteEquality, hasLooseFields, isAnonymous, orderOfText } from '../catalog/types/collations.ts'
import { CONFLICT, collationOf } from '../plan/collation.ts'
import type { Expression } from '../plan/expression.ts'
import { hashArray } from '../types/array/array.ts'
import { sqlError } from '../types/error.ts'
import { OID } from '../types/oids.ts'
import { hashRecord } from '../types/record/composite.ts'
import { trimBlanks } from '../types/text/chars.ts'
import type { Type } from '../types/type.ts'
import type { ArrayValue, RecordValue, Row, Value } from '../types/value.ts'
import { UuidTable } from './uuid-table.ts'

export type HashKey = NonNullable<Type['hashKey']>

const INTEGERS: ReadonlySet<Oid> = new Set([OID.int2, OID.int4, OID.int8, OID.oid])
const STRINGS: ReadonlySet<Oid> = new Set([OID.text, OID.varchar, OID.name])
const FLOATS: ReadonlySet<Oid> = new Set([OID.float4, OID.float8])
/** Numbers without fractions, and strings whose value is their key. */
const WHOLE: ReadonlySet<Oid> = new Set([
  ...INTEGERS,
  OID.date,
  OID.time,
  OID.timestamp,
  OID.timestamptz,
  OID.regclass,
  OID.regtype,
  OID.regproc,
])
const IDENTICAL: ReadonlySet<Oid> = new Set([...WHOLE, ...STRINGS, ...FLOATS, OID.bool, OID.uuid])

/** Whether values of the type are equal just when `===` says so (under a deterministic collation). */
export const isIdentical = (type: Oid): boolean => IDENTICAL.has(type) && !FLOATS.has(type)

export function hashKeyOf(type: Type): HashKey {
  if (type.hashKey === undefined)
    throw sqlError('42883', `could not identify an equality operator for type ${type.name}`)
  return type.hashKey
}

/** One hash for values of two types that an equality operator compares; undefined: their hashes do not agree. */
export function sameHash(catalog: Catalog, left: Oid, right: Oid): HashKey | undefined {
  const both = (family: ReadonlySet<Oid>) => family.has(left) && family.has(right)
  if (left === right || both(INTEGERS) || both(STRINGS) || both(FLOATS)) return catalog.type(left).hashKey
  return undefined
}

/** Keys index an array where they span no more than so many numbers for each of them. */
const SPAN_PER_KEY = 8
/** A join's may be emptier while it is short: most rows that are joined to few keys miss them, and in an array a miss costs least. */
const JOINED_SPAN = { perKey: 128, max: 65_536 }
const NO_KEYS = new Int32Array(0)

/**
 * Distinct non-NULL whole numbers to dense ones. Those from `#base` on index an array; the others are hashed: open addressing,
 * linear probing, at most half full. Whenever that half is reached, all move to a new array if they are close enough by now.
 */
export class NumberTable {
  size = 0
  #base = 0
  /** Numbers plus one. */
  #direct = NO_KEYS
  #least = Number.POSITIVE_INFINITY
  #greatest = Number.NEGATIVE_INFINITY
  #hashed = 0
  /** Key and number plus one of each slot; 0 is an empty slot. So few at first that they lie in V8's heap, which is quick. */
  #keys = new Float64Array(8)
  #ids = new Int32Array(8)
  readonly #isJoined: boolean

  constructor(isJoined = false) {
    this.#isJoined = isJoined
  }

  static hash(key: number): number {
    let h = key | 0
    if (h !== key) h ^= Math.imul((key / 4294967296) | 0, 0x9e3779b1)
    h = Math.imul(h ^ (h >>> 16), 0x85ebca6b)
    return h ^ (h >>> 13)
  }
  find(key: number): number {
    const at = key - this.#base
    if (at >= 0 && at < this.#direct.length) return this.#direct[at | 0]! - 1
    return this.#ids[this.#slotOf(key)]! - 1
  }
  /** Of two numbers of other tables; -1 when one of them is. */
  findPair(first: number, second: number): number {
    return first < 0 || second < 0 ? -1 : this.find(first * PAIR + second)
  }
  add(key: number): number {
    const found = this.find(key)
    if (found >= 0) return found
    if (key < this.#least) this.#least = key
    if (key > this.#greatest) this.#greatest = key
    this.#put(key, ++this.size)
    if (this.#hashed * 2 > this.#ids.length) this.#grow()
    return this.size - 1
  }
  /** The key's slot, or the empty one that it would take. */
  #slotOf(key: number): number {
    const ids = this.#ids
    const keys = this.#keys
    const mask = ids.length - 1
    let slot = NumberTable.hash(key) & mask
    while (ids[slot] !== 0 && keys[slot] !== key) slot = (slot + 1) & mask
    return slot
  }
  #put(key: number, idPlusOne: number): void {
    const at = key - this.#base
    if (at >= 0 && at < this.#direct.length) {
      this.#direct[at | 0] = idPlusOne
      return
    }
    const slot = this.#slotOf(key)
    this.#keys[slot] = key
    this.#ids[slot] = idPlusOne
    this.#hashed++
  }
  #grow(): void {
    const [keys, ids, direct, base] = [this.#keys, this.#ids, this.#direct, this.#base]
    const span = this.#greatest - this.#least + 1
    const joinedSpan = this.#isJoined ? Math.min(this.size * JOINED_SPAN.perKey, JOINED_SPAN.max) : 0
    const isClose =
      span <= Math.max(this.size * SPAN_PER_KEY, joinedSpan) && this.#least > -(2 ** 52) && this.#greatest < 2 ** 52
    // Room on both sides: keys that go on rising or falling move all others only a few times.
    if (isClose) {
      this.#base = this.#least - (span >>> 2)
      this.#direct = new Int32Array(span + (span >>> 2) + (span >>> 1))
      for (let at = 0; at < direct.length; at++) if (direct[at] !== 0) this.#put(base + at, direct[at]!)
    }
    this.#keys = new Float64Array(isClose ? 8 : ids.length * 4)
    this.#ids = new Int32Array(this.#keys.length)
    this.#hashed = 0
    for (let slot = 0; slot < ids.length; slot++) if (ids[slot] !== 0) this.#put(keys[slot]!, ids[slot]!)
  }
}

/** One column's values to dense numbers; NULL is a value like others. */
interface ColumnTable {
  readonly size: number
  /** -1 when it is not there. */
  find(value: Value): number
  add(value: Value): number
  /** Absent: each value is its own key. */
  keyOf?(value: Value): Value
}

/** Whole numbers; NULL and the rare bigint stand in a Map. Numbers of both are dense together. */
class WholeColumn implements ColumnTable {
  readonly #numbers: NumberTable
  readonly #others = new Map<Value, number>()
  /** Numbers in the number table to numbers of this column, once they differ. */
  #ids: number[] | undefined
  constructor(isJoined: boolean) {
    this.#numbers = new NumberTable(isJoined)
  }
  get size(): number {
    return this.#numbers.size + this.#others.size
  }
  find(value: Value): number {
    if (typeof value === 'number') {
      const at = this.#numbers.find(value)
      return at < 0 || this.#ids === undefined ? at : this.#ids[at]!
    }
    return this.#others.get(value) ?? -1
  }
  add(value: Value): number {
    if (typeof value === 'number') {
      const before = this.#numbers.size
      const at = this.#numbers.add(value)
      if (this.#ids === undefined) return at
      if (at === before) this.#ids.push(before + this.#others.size)
      return this.#ids[at]!
    }
    const found = this.#others.get(value)
    if (found !== undefined) return found
    this.#ids ??= Array.from({ length: this.#numbers.size }, (_, i) => i)
    const id = this.size
    this.#others.set(value, id)
    return id
  }
}

/** V8 hashes a longer string by its length alone: such keys go by a digest. */
const HASHED_LENGTH_MAX = 16_383
const isLong = (key: Value): key is string => typeof key === 'string' && key.length > HASHED_LENGTH_MAX
const digestOf = (key: string): string => createHash('sha512').update(key).digest('hex')

class MapColumn implements ColumnTable {
  readonly #map = new Map<Value, number>()
  #digests: Map<Value, number> | undefined
  readonly #hashKey: HashKey | undefined
  constructor(hashKey: HashKey | undefined) {
    this.#hashKey = hashKey
  }
  get size(): number {
    return this.#map.size + (this.#digests?.size ?? 0)
  }
  keyOf(value: Value): Value {
    return this.#hashKey === undefined || value === null ? value : this.#hashKey(value)
  }
  find(value: Value): number {
    const key = this.keyOf(value)
    return (isLong(key) ? this.#digests?.get(digestOf(key)) : this.#map.get(key)) ?? -1
  }
  add(value: Value): number {
    const key = this.keyOf(value)
    return isLong(key) ? this.#addTo((this.#digests ??= new Map()), digestOf(key)) : this.#addTo(this.#map, key)
  }
  #addTo(map: Map<Value, number>, key: Value): number {
    const found = map.get(key)
    if (found !== undefined) return found
    const id = this.size
    map.set(key, id)
    return id
  }
}

/** A column of keys. Under a nondeterministic collation other strings may be equal too. */
export interface KeyColumn {
  readonly type: Oid
  readonly collation?: Oid
}

/** An expression carries only a collation that was stated: `trim(name)` has that of its parts, unless they dispute it. */
export function keyColumnOf(e: Expression): KeyColumn {
  const collation = collationOf(e)
  return collation === undefined || collation === CONFLICT ? e : { type: e.type, collation }
}

const columnTable = (catalog: Catalog, column: KeyColumn, isJoined: boolean): ColumnTable => {
  if (column.collation === CONFLICT)
    throw sqlError('42P22', 'could not determine which collation to use for string hashing', {
      hint: 'Use the COLLATE clause to set the collation explicitly.',
    })
  const hashKey = equalityKey(catalog, column)
  if (hashKey !== undefined) return new MapColumn(hashKey)
  if (WHOLE.has(column.type)) return new WholeColumn(isJoined)
  return column.type === OID.uuid ? new UuidTable() : new MapColumn(undefined)
}

/** One primitive for all values that are equal; the keys of two such functions need not agree. Undefined: a value is its own key. */
export function equalityKey(catalog: Catalog, { type, collation }: KeyColumn): HashKey | undefined {
  const canonical = hasByteEquality(catalog, collation) ? undefined : canonicalKey(catalog, type, collation)
  if (canonical !== undefined || IDENTICAL.has(type)) return canonical
  return mayHoldLooseFields(catalog, type) ? rowKey(catalog, type) : hashKeyOf(catalog.type(type))
}

/** One key for all texts, or arrays of them, that a nondeterministic collation calls equal. Undefined for other types. */
function canonicalKey(catalog: Catalog, type: Oid, collation: Oid | undefined): HashKey | undefined {
  const base = catalog.baseType(type)
  const canonical = orderOfText(catalog, base, collation)?.canonical()
  if (canonical !== undefined)
    return (value) => canonical(base === OID.bpchar ? trimBlanks(value as string) : (value as string))
  const { elementOid } = catalog.type(base)
  const element = elementOid === 0 ? undefined : canonicalKey(catalog, elementOid, collation)
  return element && ((value) => hashArray(value as ArrayValue, element))
}

export const mayHoldLooseFields = (catalog: Catalog, type: Oid): boolean =>
  isAnonymous(type) || hasLooseFields(catalog, type)

/**
 * One key for all rows, or arrays of them, that their fields' collations call equal. `loose` gives the keys of fields with a
 * nondeterministic one.
 */
export function rowKey(catalog: Catalog, type: Oid, loose = canonicalKey): HashKey {
  const own = catalog.type(catalog.baseType(type))
  if (own.elementOid !== 0) {
    const element = rowKey(catalog, own.elementOid, loose)
    return (value) => hashArray(value as ArrayValue, element)
  }
  const plain = hashKeyOf(own)
  const declared = type === OID.record ? undefined : fieldsOfType(catalog, type).map(({ collation }) => collation)
  // Canonical forms agree only within one function, whichever expression has made the row.
  const made = new Map<string, HashKey | undefined>()
  const keyFor = (field: Oid, collation: Oid | undefined): HashKey | undefined => {
    const name = `${field} ${collation}`
    if (!made.has(name)) {
      if (mayHoldLooseFields(catalog, field)) made.set(name, rowKey(catalog, field, loose))
      else if (!hasByteEquality(catalog, collation)) made.set(name, loose(catalog, field, collation))
    }
    return made.get(name)
  }
  let known: readonly Oid[] | undefined
  let keys: readonly (HashKey | undefined)[] = []
  return (value) => {
    const record = value as RecordValue
    const collations = declared ?? record.collations
    if (collations === undefined) return plain(record)
    if (collations !== known) keys = record.types.map((field, i) => keyFor(field, collations[i]))
    known = collations
    return hashRecord(record, catalog, keys)
  }
}

/** Numbers of one column stay below this, so that two make a safe integer. */
const PAIR = 0x800_0000

export interface KeyTable {
  /** Number of keys. */
  readonly size: number
  find(key: Row): number
  add(key: Row): number
  /** For keys of one column. */
  findOne(value: Value): number
  addOne(value: Value): number
}

class OneKey implements KeyTable {
  readonly column: ColumnTable
  constructor(column: ColumnTable) {
    this.column = column
  }
  get size(): number {
    return this.column.size
  }
  find(key: Row): number {
    return this.column.find(key[0]!)
  }
  add(key: Row): number {
    return this.column.add(key[0]!)
  }
  findOne(value: Value): number {
    return this.column.find(value)
  }
  addOne(value: Value): number {
    return this.column.add(value)
  }
}

class ManyKeys implements KeyTable {
  readonly columns: readonly ColumnTable[]
  readonly pairs: readonly NumberTable[]
  constructor(columns: readonly ColumnTable[]) {
    this.columns = columns
    this.pairs = columns.slice(1).map(() => new NumberTable())
  }
  get size(): number {
    return this.pairs[this.pairs.length - 1]!.size
  }
  find(key: Row): number {
    let id = this.columns[0]!.find(key[0]!)
    for (let i = 1; i < this.columns.length && id >= 0; i++) id = this.findNext(id, i, key[i]!)
    return id
  }
  /** `before`: the number of the columns before this one, or -1: then the value is not even hashed. */
  findNext(before: number, column: number, value: Value): number {
    return before < 0 ? -1 : this.pairs[column - 1]!.findPair(before, this.columns[column]!.find(value))
  }
  add(key: Row): number {
    let id = this.columns[0]!.add(key[0]!)
    for (let i = 1; i < this.columns.length; i++) id = this.pairs[i - 1]!.add(id * PAIR + this.columns[i]!.add(key[i]!))
    return id
  }
  findOne(value: Value): number {
    return this.find([value])
  }
  addOne(value: Value): number {
    return this.add([value])
  }
}

/** Keys of more columns are wide. */
const PAIRED_MAX = 3
const SHARED = -1

/**
 * Whole rows mostly differ in their first columns. So a key is encoded only as far as it takes to tell it from the others, and
 * the rest of it is compared.
 */
class WideKeys implements KeyTable {
  readonly #columns: readonly ColumnTable[]
  readonly #pairs: readonly NumberTable[]
  /** For each column, by the number of a beginning that ends there: the only key that begins so, or SHARED. */
  readonly #owners: readonly number[][]
  readonly #keys: Row[] = []
  constructor(columns: readonly ColumnTable[]) {
    this.#columns = columns
    this.#pairs = columns.slice(1).map(() => new NumberTable())
    this.#owners = columns.map(() => [])
  }
  get size(): number {
    return this.#keys.length
  }
  find(key: Row): number {
    for (let i = 0, id = 0; ; i++) {
      const own = this.#columns[i]!.find(key[i]!)
      id = i === 0 ? own : this.#pairs[i - 1]!.findPair(id, own)
      if (id < 0) return -1
      const owner = this.#owners[i]![id]!
      if (owner !== SHARED) return this.#differsBehind(i, key, this.#keys[owner]!) ? -1 : owner
    }
  }
  add(key: Row): number {
    for (let i = 0, id = 0; ; i++) {
      id = this.#extend(id, i, key)
      const owners = this.#owners[i]!
      if (id === owners.length) {
        owners.push(this.#keys.length)
        return this.#keys.push(key.slice(0, this.#columns.length)) - 1
      }
      const owner = owners[id]!
      if (owner === SHARED) continue
      const other = this.#keys[owner]!
      if (!this.#differsBehind(i, key, other)) return owner
      this.#owners[i + 1]![this.#extend(id, i + 1, other)] = owner
      owners[id] = SHARED
    }
  }
  #extend(before: number, column: number, key: Row): number {
    const own = this.#columns[column]!.add(key[column]!)
    return column === 0 ? own : this.#pairs[column - 1]!.add(before * PAIR + own)
  }
  #differsBehind(column: number, a: Row, b: Row): boolean {
    for (let i = column + 1; i < this.#columns.length; i++) {
      if (a[i] === b[i]) continue
      const table = this.#columns[i]!
      if (table.keyOf === undefined) return true
      const left = table.keyOf(a[i]!)
      const right = table.keyOf(b[i]!)
      if (left !== right && !Object.is(left, right)) return true
    }
    return false
  }
  findOne(value: Value): number {
    return this.find([value])
  }
  addOne(value: Value): number {
    return this.add([value])
  }
}

class NoKey implements KeyTable {
  size = 0
  find(): number {
    return this.size - 1
  }
  add(): number {
    this.size = 1
    return 0
  }
  findOne(): number {
    return this.find()
  }
  addOne(): number {
    return this.add()
  }
}

/** An empty table for keys of these columns. `isJoined`: many more rows will be looked up than added. Throws 42883 for a type without equality. */
export function keyTable(catalog: Catalog, keys: readonly KeyColumn[], isJoined = false): KeyTable {
  if (keys.length === 0) return new NoKey()
  const columns = keys.map((key) => columnTable(catalog, key, isJoined))
  if (columns.length > PAIRED_MAX) return new WideKeys(columns)
  return columns.length === 1 ? new OneKey(columns[0]!) : new ManyKeys(columns)
}

/** Source that does `table.find(values)` without making a row of them. `table` and `values` are variables of generated code. */
export function findSource(table: string, values: readonly string[]): string {
  if (values.length === 0) return `${table}.find()`
  if (values.length === 1) return `${table}.column.find(${values[0]})`
  if (values.length > PAIRED_MAX) return `${table}.find([${values.join(', ')}])`
  const pair = `${table}.pairs[0].findPair(${table}.columns[0].find(${values[0]}), ${table}.columns[1].find(${values[1]}))`
  return values.slice(2).reduce((before, value, i) => `${table}.findNext(${before}, ${i + 2}, ${value})`, pair)
}
