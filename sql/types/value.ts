/**
 * What an SQL value is in memory. Each type has one canonical form, so that equal values of scalar types are
 * `===` where this table says primitive.
 *
 * | SQL type                        | in memory                                                                       |
 * | ------------------------------- | ------------------------------------------------------------------------------- |
 * | any, NULL                       | null                                                                            |
 * | boolean                         | boolean                                                                         |
 * | smallint, integer, oid, reg*    | number                                                                          |
 * | bigint                          | Int64: a number when it is a safe integer, else a bigint (canonical, so `===`)  |
 * | real, double precision          | number                                                                          |
 * | numeric                         | Numeric                                                                         |
 * | text, varchar, char(n), name, "char", json, uuid, enum labels | string (char(n) padded; uuid lower case)          |
 * | bytea                           | Uint8Array                                                                      |
 * | date                            | number, days since 2000-01-01, or ±Infinity                                     |
 * | time                            | number, microseconds since midnight                                             |
 * | timetz                          | TimeTz                                                                          |
 * | timestamp, timestamptz          | Int64, microseconds since 2000-01-01 (UTC for timestamptz), or ±Infinity        |
 * | interval                        | Interval                                                                        |
 * | jsonb                           | Jsonb                                                                           |
 * | arrays, int2vector, oidvector   | ArrayValue                                                                      |
 * | composite types, records        | RecordValue                                                                     |
 * | vector                          | Float32Array                                                                    |
 * | halfvec                         | Uint16Array: the bits of its halves                                             |
 * | sparsevec                       | SparseVector                                                                    |
 * | bit, varbit                     | BitString                                                                       |
 * | tsvector, tsquery               | TsVector, TsQuery                                                               |
 * | range types, multirange types   | RangeValue, MultirangeValue                                                     |
 * | point, line, box, circle …      | Figure                                                                          |
 * | void                            | '' (empty string)                                                               |
 */
import type { Oid } from '../../storage/keys/brand.ts'

export type Int64 = number | bigint

export type Value =
  | null
  | boolean
  | number
  | bigint
  | string
  | Uint8Array
  | Float32Array
  | Uint16Array
  | SparseVector
  | Numeric
  | TimeTz
  | Interval
  | Jsonb
  | ArrayValue
  | RecordValue
  | BitString
  | TsVector
  | TsQuery
  | RangeValue
  | MultirangeValue
  | Figure

export type Row = readonly Value[]

/** An exact decimal: digits × 10^-scale, shown with `scale` digits after the point; or a special value. */
export class Numeric {
  /** The digits: a number while it is a safe integer, so that everyday amounts need no bigint. */
  readonly units: number | bigint
  readonly scale: number
  readonly special: 'NaN' | 'Infinity' | '-Infinity' | undefined
  /** A number must be a safe integer. */
  constructor(digits: number | bigint, scale: number, special?: 'NaN' | 'Infinity' | '-Infinity') {
    // Adding 0 makes 0 of -0.
    this.units = typeof digits === 'number' ? digits + 0 : narrowed(digits)
    this.scale = scale
    this.special = special
  }
  get digits(): bigint {
    return BigInt(this.units)
  }
}

/** V8 would negate a literal at each use. */
const SAFE_MIN = BigInt(Number.MIN_SAFE_INTEGER)
const SAFE_MAX = BigInt(Number.MAX_SAFE_INTEGER)
const narrowed = (digits: bigint): number | bigint =>
  digits <= SAFE_MAX && digits >= SAFE_MIN ? Number(digits) : digits

/** A time of day with its offset, in seconds west of UTC as PostgreSQL stores it (+02 is -7200). */
export class TimeTz {
  readonly micros: number
  readonly zoneSecondsWest: number
  constructor(micros: number, zoneSecondsWest: number) {
    this.micros = micros
    this.zoneSecondsWest = zoneSecondsWest
  }
}

export class Interval {
  readonly months: number
  readonly days: number
  readonly micros: Int64
  constructor(months: number, days: number, micros: Int64) {
    this.months = months
    this.days = days
    this.micros = micros
  }
}

/** A JSON tree with exact numbers; an object's keys in jsonb's order (by length, then bytes), each once. */
export type JsonNode = null | boolean | string | Numeric | readonly JsonNode[] | ReadonlyMap<string, JsonNode>
export class Jsonb {
  /** Undefined only in one that was read from a row, until it is asked for. */
  protected tree: JsonNode | undefined
  #treeBytes: number | undefined
  constructor(root: JsonNode) {
    this.tree = root
  }
  get root(): JsonNode {
    return this.tree as JsonNode
  }
  get isObject(): boolean {
    return this.root instanceof Map
  }
  /** About how many bytes of the heap it takes. */
  get weight(): number {
    return this.tree === undefined ? 0 : (this.#treeBytes ??= treeBytes(this.tree, WEIGHED_DEPTH))
  }
  /** Undefined: it has no such key, or is no object. */
  member(key: string): JsonNode | undefined {
    const { root } = this
    return root instanceof Map ? root.get(key) : undefined
  }
  /** The same as a value of its own. */
  field(key: string): Jsonb | undefined {
    const node = this.member(key)
    return node === undefined ? undefined : new Jsonb(node)
  }
  /** Undefined: it is no array. */
  get itemCount(): number | undefined {
    return Array.isArray(this.root) ? this.root.length : undefined
  }
  /** Of an array; a negative index counts from its end. */
  item(index: number): JsonNode | undefined {
    return (this.root as readonly JsonNode[]).at(index)
  }
}

const WEIGHED_DEPTH = 32
function treeBytes(node: JsonNode, depth: number): number {
  if (typeof node === 'string') return 24 + node.length
  if (depth === 0 || !(node instanceof Map || Array.isArray(node))) return 48
  let bytes = 160
  for (const item of node.values()) bytes += 32 + treeBytes(item, depth - 1)
  return bytes
}

/** `elements` flat in row-major order; `dimensions` their lengths and `lower` their lower bounds (both empty for '{}'). */
export class ArrayValue {
  readonly elements: readonly Value[]
  readonly dimensions: readonly number[]
  readonly lower: readonly number[]
  constructor(elements: readonly Value[], dimensions: readonly number[], lower: readonly number[]) {
    this.elements = elements
    this.dimensions = dimensions
    this.lower = lower
  }
  /** A one-dimensional array from 1; empty when there are no elements. */
  static of(elements: readonly Value[]): ArrayValue {
    return elements.length === 0 ? new ArrayValue([], [], []) : new ArrayValue(elements, [elements.length], [1])
  }
}

/** A composite value: of a named row type, or anonymous (type oid 2249). `types` are the columns' type oids. */
export class RecordValue {
  readonly values: readonly Value[]
  readonly types: readonly Oid[]
  readonly names: readonly string[] | undefined
  /** The fields' collations in a ROW(…), which has no type to tell them; undefined where they make no difference. */
  readonly collations: readonly Oid[] | undefined
  constructor(values: readonly Value[], types: readonly Oid[], names?: readonly string[], collations?: readonly Oid[]) {
    this.values = values
    this.types = types
    this.names = names
    this.collations = collations
  }
}

/** Bits packed from the most significant bit of the first byte. */
export class BitString {
  readonly bytes: Uint8Array
  readonly length: number
  constructor(bytes: Uint8Array, length: number) {
    this.bytes = bytes
    this.length = length
  }
}

/** `dimensions` numbers of which those at `indices` (from 0, ascending) are `values`, none of them 0, and all others 0. */
export class SparseVector {
  readonly dimensions: number
  readonly indices: Int32Array
  readonly values: Float32Array
  constructor(dimensions: number, indices: Int32Array, values: Float32Array) {
    this.dimensions = dimensions
    this.indices = indices
    this.values = values
  }
}

/**
 * Lexemes in order of their UTF-8 bytes, each once; beside each its positions, ascending: weight × 16384 + position, where
 * a position is 1 … 16383 and the weight 0 (D) … 3 (A). An empty list: a lexeme without positions.
 */
export class TsVector {
  /** Undefined only in a StoredTsVector, until it is asked for. */
  protected words: Words | undefined
  constructor(lexemes: Words['lexemes'], positions: Words['positions']) {
    this.words = { lexemes, positions }
  }
  get lexemes(): Words['lexemes'] {
    return this.words!.lexemes
  }
  get positions(): Words['positions'] {
    return this.words!.positions
  }
  /** About how many bytes of the heap it takes. */
  get weight(): number {
    return 100 * (1 + (this.words?.lexemes.length ?? 0))
  }
}
export interface Words {
  readonly lexemes: readonly string[]
  readonly positions: readonly (readonly number[])[]
}

/** `weights`: a bit a weight, 1 (D) … 8 (A); 0 asks for any. */
export type TsQueryNode =
  | { readonly kind: 'lexeme'; readonly text: string; readonly weights: number; readonly prefix: boolean }
  | { readonly kind: 'not'; readonly operand: TsQueryNode }
  | { readonly kind: 'and' | 'or'; readonly left: TsQueryNode; readonly right: TsQueryNode }
  /** The right operand's positions lie `distance` behind the left one's. */
  | { readonly kind: 'phrase'; readonly distance: number; readonly left: TsQueryNode; readonly right: TsQueryNode }

/** `root` is undefined for the empty query. */
export class TsQuery {
  readonly root: TsQueryNode | undefined
  constructor(root: TsQueryNode | undefined) {
    this.root = root
  }
}

/** A span of a subtype's values. A bound that is null is infinite, and then not inclusive; an empty range has no bounds. */
export class RangeValue {
  readonly lower: Value
  readonly upper: Value
  readonly lowerInclusive: boolean
  readonly upperInclusive: boolean
  readonly isEmpty: boolean
  constructor(lower: Value, upper: Value, lowerInclusive: boolean, upperInclusive: boolean, isEmpty: boolean) {
    this.lower = lower
    this.upper = upper
    this.lowerInclusive = lowerInclusive
    this.upperInclusive = upperInclusive
    this.isEmpty = isEmpty
  }
}

/** Ranges in ascending order, none of them empty, no two that overlap or touch. */
export class MultirangeValue {
  readonly ranges: readonly RangeValue[]
  constructor(ranges: readonly RangeValue[]) {
    this.ranges = ranges
  }
}

/**
 * A geometric value by its numbers: the coordinates of its points, x before y, of a box the upper right corner first; of a circle
 * the centre and the radius; of a line the A, B and C of A x + B y + C = 0.
 */
export class Figure {
  readonly kind: 'point' | 'lseg' | 'line' | 'box' | 'open path' | 'closed path' | 'polygon' | 'circle' | 'cube'
  readonly numbers: readonly number[]
  constructor(kind: Figure['kind'], numbers: readonly number[]) {
    this.kind = kind
    this.numbers = numbers
  }
}

/** Of what `Type.hashKey` gives: as in a Set, NaN is itself, and both zeros are one. */
export const isSameKey = (a: unknown, b: unknown): boolean => a === b || Object.is(a, b)
