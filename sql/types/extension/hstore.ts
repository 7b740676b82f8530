/**
 * PostgreSQL's extension hstore (manual, appendix F.18): keys, each with a text or NULL. It is kept as the jsonb object that says
 * the same, whose keys have the same order. Of a key that comes twice, the first counts.
 */
import { type Oid, oid } from '../../../storage/keys/brand.ts'
import { insufficientData, sqlError } from '../error.ts'
import { bound, type FunctionBody, type FunctionTable, scalar, set } from '../function.ts'
import { concatenate } from '../json/change.ts'
import { jsonb, makeObject, parseTree, printNode, quoteJson } from '../json/node.ts'
import { domainCheck } from '../json/populate.ts'
import { readNode, writeNode } from '../json/stored.ts'
import { type Hashed, hash32, hash64 } from '../misc/hash.ts'
import { OID } from '../oids.ts'
import { columnsOfRecord, compositeColumns, fieldsAt, recordOf } from '../record/composite.ts'
import { compareText } from '../text/chars.ts'
import { receiveText } from '../text/encodings.ts'
import type { Type, TypeContext } from '../type.ts'
import { ArrayValue, type Int64, type Jsonb, type JsonNode, RecordValue, type Value } from '../value.ts'
import { type Pairs, printPairs, readPairs } from './hstore-text.ts'

export const pairsOf = (value: Value): Pairs => (value as Jsonb).root as Pairs

type Pair = readonly [string, string | null]

const store = (pairs: readonly Pair[]): Jsonb => jsonb(makeObject(pairs.toReversed()))
/** Some of a store's pairs, still in order. */
const kept = (value: Jsonb, keeps: (key: string, value: string | null) => boolean): Jsonb =>
  jsonb(new Map([...pairsOf(value)].filter(([key, text]) => keeps(key, text))))

// ---- the type

/** What the C type holds: all keys and values run together, and where each ends. Its order and its hash are made of these. */
interface Layout {
  readonly text: string
  readonly ends: readonly { readonly at: number; readonly isNull: boolean }[]
}

function layoutOf(value: Value): Layout {
  const texts = [...pairsOf(value)].flat()
  let at = 0
  return {
    text: texts.join(''),
    ends: texts.map((text) => {
      at += text === null ? 0 : Buffer.byteLength(text)
      return { at, isNull: text === null }
    }),
  }
}

function compare(a: Value, b: Value): number {
  const [left, right] = [layoutOf(a), layoutOf(b)]
  const order = compareText(left.text, right.text) || left.ends.length - right.ends.length
  if (order !== 0) return order
  for (const [i, { at, isNull }] of left.ends.entries()) {
    const other = right.ends[i]!
    const difference = at - other.at || Number(isNull) - Number(other.isNull)
    if (difference !== 0) return difference
  }
  return 0
}

const IS_NEW_VERSION = 0x80000000
const IS_FIRST = 0x80000000
const IS_NULL = 0x40000000

function hashed(value: Value): Hashed {
  const { text, ends } = layoutOf(value)
  const head = Buffer.alloc(4 + 4 * ends.length)
  head.writeUInt32LE(IS_NEW_VERSION + ends.length / 2)
  ends.forEach(({ at, isNull }, i) => {
    head.writeUInt32LE(at + (i === 0 ? IS_FIRST : 0) + (isNull ? IS_NULL : 0), 4 + 4 * i)
  })
  return { bytes: Buffer.concat([head, Buffer.from(text)]) }
}

function receive(from: Buffer, start: number, end: number, context: TypeContext): Value {
  let at = start
  const number = (): number => {
    if (at + 4 > end) throw insufficientData()
    at += 4
    return from.readInt32BE(at - 4)
  }
  const text = (length: number): string => {
    if (length < 0 || at + length > end) throw insufficientData()
    at += length
    return receiveText(from, at - length, at, context)
  }
  const count = number()
  if (count < 0 || count > PAIRS_MAX)
    throw sqlError('54000', `number of pairs (${count}) exceeds the maximum allowed (${PAIRS_MAX})`)
  const pairs: Pair[] = []
  for (let i = 0; i < count; i++) {
    const keyLength = number()
    if (keyLength < 0) throw nullKey()
    const key = text(keyLength)
    const valueLength = number()
    pairs.push([key, valueLength < 0 ? null : text(valueLength)])
  }
  return store(pairs)
}
/** As PostgreSQL says it: what a gigabyte has room for. */
const PAIRS_MAX = 26843545

const nullKey = () => sqlError('22004', 'null value not allowed for hstore key')

/** With its number in data/extensions/pg_type.tsv. */
export const hstoreType: Type = {
  oid: oid(14200),
  name: 'hstore',
  isJsonb: true,
  elementOid: oid(0),
  delimiter: ',',
  input: (text) => store(readPairs(text)),
  output: (value) => printPairs(pairsOf(value)),
  receive: (from, start, end, _typmod, context) => receive(from, start, end, context),
  send(value, to) {
    const write = (text: string): void => {
      to.int32(Buffer.byteLength(text))
      to.text(text)
    }
    to.int32(pairsOf(value).size)
    for (const [key, text] of pairsOf(value)) {
      write(key)
      if (text === null) to.int32(-1)
      else write(text)
    }
  },
  compare,
  hashKey: (value) => printPairs(pairsOf(value)),
  storage: {
    kind: 'bytes',
    write: (value, to) => writeNode((value as Jsonb).root, to),
    read: (from, start) => jsonb(readNode(from, start)),
  },
  encodeKey(value, to) {
    const { text, ends } = layoutOf(value)
    to.text(text)
    to.int32(ends.length)
    for (const { at, isNull } of ends) {
      to.int32(at)
      to.byte(Number(isNull))
    }
  },
}

// ---- subscripts

/** `h['a']`. */
export const fetchHstoreSubscript = (container: Value, [key]: readonly (Value | undefined)[]): Value =>
  pairsOf(container).get(key as string) ?? null

/** `h['a'] = value`; NULL becomes a store of that pair. */
export function storeHstoreSubscript(container: Value, [key]: readonly (Value | undefined)[], value: Value): Value {
  if (typeof key !== 'string') throw sqlError('22004', 'hstore subscript in assignment must not be null')
  return store([[key, value as string | null], ...(container === null ? [] : pairsOf(container))])
}

// ---- from arrays and rows

const wrongSubscripts = () => sqlError('2202E', 'wrong number of array subscripts')

function fromArray({ elements, dimensions }: ArrayValue): Jsonb {
  if (dimensions.length > 2) throw wrongSubscripts()
  if (dimensions.length === 1 && elements.length % 2 !== 0)
    throw sqlError('2202E', 'array must have even number of elements')
  if (dimensions.length === 2 && dimensions[1] !== 2) throw sqlError('2202E', 'array must have two columns')
  const texts = elements as readonly (string | null)[]
  return store(texts.flatMap((key, i) => (i % 2 === 0 ? [pair(key, texts[i + 1]!)] : [])))
}

function pair(key: string | null, value: string | null): Pair {
  if (key === null) throw nullKey()
  return [key, value]
}

function fromArrays(keys: ArrayValue | null, values: ArrayValue | null): Jsonb | null {
  if (keys === null) return null
  if (keys.dimensions.length > 1 || (values?.dimensions.length ?? 0) > 1) throw wrongSubscripts()
  if (values !== null && (keys.elements.length !== values.elements.length || keys.lower[0] !== values.lower[0]))
    throw sqlError('2202E', 'arrays must have same bounds')
  return store(
    keys.elements.map((key, i) => pair(key as string | null, (values?.elements[i] ?? null) as string | null)),
  )
}

const unregistered = () => sqlError('42809', 'record type has not been registered')

const fromRecord = bound<[RecordValue | null]>(({ argTypes, context }) => (record) => {
  if (record === null) {
    const columns = compositeColumns(context.type(argTypes[0]!))
    if (columns === undefined) throw unregistered()
    return store(columns.map(({ name }) => [name, null]))
  }
  const columns = columnsOfRecord(record)
  return store(
    columns.map(({ name, type }, i) => {
      const value = record.values[i]!
      return [name, value === null ? null : context.type(type).output(value, context)]
    }),
  )
})

const populateRecord = bound<[RecordValue | null, Jsonb | null]>((call) => {
  const { argTypes, context } = call
  const type = argTypes[0]!
  const named = compositeColumns(context.type(type))
  if (named === undefined && type !== OID.record) throw sqlError('42804', 'first argument must be a rowtype')
  const checked = domainCheck(call)
  return (base, given) => {
    if (given === null) return base
    const columns = named ?? (base === null ? undefined : columnsOfRecord(base))
    if (columns === undefined) throw unregistered()
    const pairs = pairsOf(given)
    const kept = base && fieldsAt(columns, base)
    const values = columns.map(({ name, type: wanted, typmod }, i) => {
      const text = pairs.get(name)
      if (text === undefined && kept !== null) return kept[i] ?? null
      const column = context.type(wanted)
      if (typeof text === 'string') return column.input(text, typmod, context)
      column.checkNull?.(context)
      return null
    })
    return checked(recordOf(columns, values))
  }
})

// ---- to arrays, rows and JSON

const PAIR_TYPES: readonly Oid[] = [OID.text, OID.text]
const PAIR_NAMES = ['key', 'value'] as const

function matrix(value: Jsonb): ArrayValue {
  const pairs = pairsOf(value)
  return pairs.size === 0 ? ArrayValue.of([]) : new ArrayValue([...pairs].flat(), [pairs.size, 2], [1, 1])
}

const JSON_NUMBER = /^-?(0|[1-9]\d*)(\.\d+)?([eE][+-]?\d+)?$/

/** What looks like a boolean or a number becomes one; a number as it was written. */
function looseJson(text: string | null): string {
  if (text === null) return 'null'
  if (text === 't' || text === 'f') return String(text === 't')
  return JSON_NUMBER.test(text) ? text : quoteJson(text)
}
const looseNode = (text: string | null): JsonNode => parseTree(looseJson(text))

// ---- functions

const presentKeys = (keys: ArrayValue): readonly string[] => keys.elements.filter((key): key is string => key !== null)

const contains = (outer: Jsonb, inner: Jsonb): boolean =>
  [...pairsOf(inner)].every(([key, value]) => pairsOf(outer).get(key) === value)

function slice(value: Jsonb, keys: ArrayValue): Jsonb {
  const pairs = pairsOf(value)
  return store(presentKeys(keys).flatMap((key) => (pairs.has(key) ? [[key, pairs.get(key)!] as const] : [])))
}

const asks = (holds: (order: number) => boolean): FunctionBody => scalar((a: Jsonb, b: Jsonb) => holds(compare(a, b)))

export const HSTORE_FUNCTIONS: FunctionTable = {
  /** The layout of what is stored: the present one. */
  hstore_version_diag: scalar(() => 2),
  hstore_fetchval: scalar((value: Jsonb, key: string) => pairsOf(value).get(key) ?? null),
  hstore_slice_to_array: scalar((value: Jsonb, { elements, dimensions, lower }: ArrayValue) => {
    const pairs = pairsOf(value)
    return new ArrayValue(
      elements.map((key) => (key === null ? null : (pairs.get(key as string) ?? null))),
      dimensions,
      lower,
    )
  }),
  hstore_slice_to_hstore: scalar(slice),
  hstore_exists: scalar((value: Jsonb, key: string) => pairsOf(value).has(key)),
  hstore_exists_any: scalar((value: Jsonb, keys: ArrayValue) =>
    presentKeys(keys).some((key) => pairsOf(value).has(key)),
  ),
  hstore_exists_all: scalar((value: Jsonb, keys: ArrayValue) =>
    presentKeys(keys).every((key) => pairsOf(value).has(key)),
  ),
  hstore_defined: scalar((value: Jsonb, key: string) => typeof pairsOf(value).get(key) === 'string'),
  hstore_delete: scalar((value: Jsonb, given: string) => kept(value, (key) => key !== given)),
  hstore_delete_array: scalar((value: Jsonb, keys: ArrayValue) => {
    const given = new Set(presentKeys(keys))
    return kept(value, (key) => !given.has(key))
  }),
  hstore_delete_hstore: scalar((value: Jsonb, given: Jsonb) =>
    kept(value, (key, text) => pairsOf(given).get(key) !== text),
  ),
  hstore_concat: scalar(concatenate),
  hstore_contains: scalar(contains),
  hstore_contained: scalar((inner: Jsonb, outer: Jsonb) => contains(outer, inner)),
  hstore_from_text: scalar((key: string | null, value: string | null) => (key === null ? null : store([[key, value]]))),
  hstore_from_arrays: scalar(fromArrays),
  hstore_from_array: scalar(fromArray),
  hstore_from_record: fromRecord,
  hstore_populate_record: populateRecord,
  hstore_to_json: scalar((value: Jsonb) => printNode(value.root)),
  hstore_to_json_loose: scalar(
    (value: Jsonb) =>
      `{${[...pairsOf(value)].map(([key, text]) => `${quoteJson(key)}: ${looseJson(text)}`).join(', ')}}`,
  ),
  hstore_to_jsonb: scalar((value: Jsonb) => value),
  hstore_to_jsonb_loose: scalar((value: Jsonb) =>
    jsonb(new Map([...pairsOf(value)].map(([key, text]) => [key, looseNode(text)]))),
  ),
  hstore_to_array: scalar((value: Jsonb) => ArrayValue.of([...pairsOf(value)].flat())),
  hstore_to_matrix: scalar(matrix),
  hstore_akeys: scalar((value: Jsonb) => ArrayValue.of([...pairsOf(value).keys()])),
  hstore_avals: scalar((value: Jsonb) => ArrayValue.of([...pairsOf(value).values()])),
  hstore_skeys: set<[Jsonb]>(() => (value) => pairsOf(value).keys()),
  hstore_svals: set<[Jsonb]>(() => (value) => pairsOf(value).values()),
  hstore_each: set<[Jsonb]>(
    () => (value) => [...pairsOf(value)].map((each) => new RecordValue(each, PAIR_TYPES, PAIR_NAMES)),
  ),
  hstore_eq: asks((order) => order === 0),
  hstore_ne: asks((order) => order !== 0),
  hstore_gt: asks((order) => order > 0),
  hstore_ge: asks((order) => order >= 0),
  hstore_lt: asks((order) => order < 0),
  hstore_le: asks((order) => order <= 0),
  hstore_cmp: scalar((a: Jsonb, b: Jsonb) => Math.sign(compare(a, b))),
  hstore_hash: scalar((value: Jsonb) => hash32(hashed, value)),
  hstore_hash_extended: scalar((value: Jsonb, seed: Int64) => hash64(hashed, value, seed)),
}
