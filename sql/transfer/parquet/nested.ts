/**
 * Structs, maps and lists of lists as JSON, with every digit. hyparquet assembles them, but would turn decimals into doubles and
 * timestamps into milliseconds. So it gets parsers of ours, and where it takes none, the leaves are read raw and converted here.
 */

import type { ParquetParsers, SchemaElement, SchemaTree } from 'hyparquet'
import { decimalScale } from 'hyparquet/src/convert.js'
import { isListLike, isMapLike } from 'hyparquet/src/schema.js'
import { notSupported } from '../../types/error.ts'
import { INFINITE_DAYS, INFINITE_MICROS, isUnsigned32, unscaled, unsigned32 } from './forms.ts'
import { readVariant, type Spelling, type Variant } from './variant.ts'

/** A leaf that is JSON already. */
class JsonText {
  readonly text: string
  constructor(text: string) {
    this.text = text
  }

  /** As a map's key. */
  toString(): string {
    return this.text
  }
}

/** An object takes no such property, so as a map's key it goes by another name meanwhile. */
export const PROTO = '__proto__'
export const PROTO_KEY = `\ud800${PROTO}`

const decoder = new TextDecoder('utf-8', { ignoreBOM: true })
const infinity = (sign: bigint | number): string => (sign > 0 ? 'infinity' : '-infinity')

const instant =
  (microsEach: bigint) =>
  (raw: bigint): string => {
    if (raw === INFINITE_MICROS || raw === -INFINITE_MICROS) return infinity(raw)
    const micros = raw * microsEach
    const rest = ((micros % 1000n) + 1000n) % 1000n
    const text = new Date(Number((micros - rest) / 1000n)).toISOString()
    return rest === 0n ? text : `${text.slice(0, -1)}${String(rest).padStart(3, '0')}Z`
  }

const day = (days: number): string =>
  Math.abs(days) === INFINITE_DAYS ? infinity(days) : new Date(days * 86_400_000).toISOString()

export const PARSERS: Partial<ParquetParsers> = {
  timestampFromMilliseconds: instant(1000n),
  timestampFromMicroseconds: instant(1n),
  timestampFromNanoseconds: (raw) => raw,
  dateFromDays: day,
  stringFromBytes: (bytes) => decoder.decode(bytes),
  jsonFromBytes(bytes) {
    const text = decoder.decode(bytes)
    // Throws unless it is one whole value.
    JSON.parse(text)
    return new JsonText(text)
  },
}

const isDecimal = (element: SchemaElement): boolean =>
  element.converted_type === 'DECIMAL' || element.logical_type?.type === 'DECIMAL'
const isRaw = (element: SchemaElement): boolean => isDecimal(element) || isUnsigned32(element)
/** Its values do not have the shape of its schema. */
export const isVariant = ({ element }: SchemaTree): boolean => element.logical_type?.type === 'VARIANT'

/** The leaves and variants that `jsonOf` wants as they lie in the file. */
export function rawLeavesOf(tree: SchemaTree): SchemaElement[] {
  if (isVariant(tree)) return [tree.element, ...tree.children.flatMap(rawLeavesOf)]
  return isRaw(tree.element) ? [tree.element] : tree.children.flatMap(rawLeavesOf)
}

export function jsonOf(value: unknown, tree: SchemaTree | undefined): string {
  if (value === null || value === undefined) return 'null'
  if (tree !== undefined && isVariant(tree) && !Array.isArray(value))
    return jsonOf(unshredded(value as Shredded, tree, (value as { metadata: Uint8Array }).metadata), undefined)
  if (Array.isArray(value)) {
    const inner = tree && elementsIn(tree)
    return `[${value.map((each) => jsonOf(each, inner)).join(',')}]`
  }
  if (tree !== undefined && isRaw(tree.element)) return numberOf(value as Uint8Array | number | bigint, tree.element)
  if (typeof value === 'string' && tree !== undefined) return JSON.stringify(withItsZone(value, tree.element))
  if (value instanceof JsonText) return value.text
  if (value instanceof Uint8Array) return `[${value.join(',')}]`
  if (typeof value === 'object') return objectOf(value, tree)
  if (typeof value === 'bigint') return String(value)
  // NaN and the infinities are strings, as to_json has them.
  return JSON.stringify(typeof value === 'number' && !Number.isFinite(value) ? String(value) : value)
}

/** A repeated field without a LIST around it describes its own elements. */
export function elementsIn(tree: SchemaTree): SchemaTree {
  if (!isListLike(tree)) return tree
  const repeated = tree.children[0]!
  // By these names Avro and Thrift say that a struct of one field is the element, not a wrapper round it.
  if (['array', `${tree.element.name}_tuple`].includes(repeated.element.name)) return repeated
  return repeated.children[0] ?? repeated
}

/** A variant, or a part of one: encoded, in a column of its own type, or an object with some members in each. */
interface Shredded {
  readonly value?: Uint8Array | null
  readonly typed_value?: unknown
}

/** DuckDB writes NULL so: as a value whose header is zero. */
export const isNullVariant = ({ value, typed_value: typed }: Shredded): boolean =>
  (typed === null || typed === undefined) && !value?.[0]

const SPELLING: Spelling<JsonText | string> = {
  decimal: (number, scale) => new JsonText(decimalOf(number, scale)),
  date: day,
  timestamp: (micros, isInUtc) => instant(1n)(micros).replace(/Z$/, isInUtc ? 'Z' : ''),
}

/** undefined: it is missing. */
function unshredded(part: Shredded | null, tree: SchemaTree, metadata: Uint8Array): Variant<JsonText> | undefined {
  const rest = part?.value ? readVariant(metadata, part.value, SPELLING) : undefined
  const typed = part?.typed_value
  if (typed === null || typed === undefined) return rest
  const own = tree.children.find(({ element }) => element.name === 'typed_value')!
  if (own.children.length === 0) return new JsonText(jsonOf(typed, own))
  if (Array.isArray(typed)) return typed.map((each) => unshredded(each, elementsIn(own), metadata) ?? null)
  const members = rest instanceof Map ? rest : new Map<string, Variant<JsonText>>()
  for (const field of own.children) {
    const member = unshredded((typed as Record<string, Shredded>)[field.element.name]!, field, metadata)
    if (member !== undefined) members.set(field.element.name, member)
  }
  return members
}

function objectOf(object: object, tree: SchemaTree | undefined): string {
  const [keys, values] = tree !== undefined && isMapLike(tree) ? tree.children[0]!.children : []
  const entries: [string, unknown][] = object instanceof Map ? [...object] : Object.entries(object)
  const members = entries.map(([name, value]) => {
    const inner = values ?? tree?.children.find(({ element }) => element.name === name)
    return `${JSON.stringify(keys === undefined ? name : keyOf(name, keys.element))}:${jsonOf(value, inner)}`
  })
  return `{${members.join(',')}}`
}

/** A map's key has become a property's name: a raw one is its number, or its bytes with commas between them. */
function keyOf(name: string, element: SchemaElement): string {
  if (element.type === undefined && name.includes('[object Object]'))
    throw notSupported('a Parquet map whose keys are structs or maps')
  if (!isRaw(element)) return name === PROTO_KEY ? PROTO : withItsZone(name, element)
  return numberOf(element.type!.startsWith('INT') ? BigInt(name) : Uint8Array.from(name.split(','), Number), element)
}

/** The parsers are not told of the column, and give every timestamp as one in UTC. */
const withItsZone = (text: string, { logical_type: logical }: SchemaElement): string =>
  logical?.type === 'TIMESTAMP' && !logical.isAdjustedToUTC ? text.replace(/Z$/, '') : text

function numberOf(raw: Uint8Array | number | bigint, element: SchemaElement): string {
  const number = unscaled(raw)
  return isDecimal(element) ? decimalOf(number, decimalScale(element)) : String(unsigned32(number))
}

/** Without trailing zeros behind the point. */
function decimalOf(number: bigint, scale: number): string {
  const digits = String(number < 0n ? -number : number).padStart(scale + 1, '0')
  const point = digits.length - scale
  return `${number < 0n ? '-' : ''}${digits.slice(0, point)}${`.${digits.slice(point)}`.replace(/\.?0*$/, '')}`
}
