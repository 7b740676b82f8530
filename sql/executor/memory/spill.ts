/**
 * Rows that do not fit into work_mem go to temporary files and come back in the order they were written. A file is
 * unlinked as soon as it is open, so that none is left whatever happens; what an execution opened is closed at its end.
 *
 * A value is one tag byte and its content, self-describing, so that rows of any plan can be written without their types.
 */

import { randomUUID } from 'node:crypto'
import { closeSync, openSync, readSync, unlinkSync, writeSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import type { Oid } from '../../../storage/keys/brand.ts'
import { sqlError } from '../../types/error.ts'
import { fileErrorWords } from '../../types/file-error.ts'
import { checkHeap } from '../../types/heap.ts'
import { StoredJsonb } from '../../types/json/stored-value.ts'
import { readUuid, writeUuid } from '../../types/misc/identifiers.ts'
import { StandIn } from '../../types/record/composite.ts'
import {
  ArrayValue,
  BitString,
  Figure,
  Interval,
  Jsonb,
  type JsonNode,
  MultirangeValue,
  Numeric,
  RangeValue,
  RecordValue,
  type Row,
  SparseVector,
  TimeTz,
  TsQuery,
  type TsQueryNode,
  TsVector,
  type Value,
} from '../../types/value.ts'
import type { Counters } from '../counters.ts'
import { returnRow } from '../expression/row-source.ts'
import { BATCH_ROWS, type Execution, type MutableRow, type RowBatch } from '../operator.ts'
import { SharedValues, WIDE_BYTES } from './shared-values.ts'

const TAG = {
  null: 0,
  false: 1,
  true: 2,
  int32: 3,
  float64: 4,
  bigint: 5,
  string: 6,
  bytes: 7,
  floats: 8,
  numeric: 9,
  timetz: 10,
  interval: 11,
  jsonb: 12,
  array: 13,
  record: 14,
  bits: 15,
  list: 16,
  map: 17,
  halves: 18,
  sparse: 19,
  range: 20,
  multirange: 21,
  document: 22,
  query: 23,
  figure: 24,
  storedJsonb: 25,
  uuid: 26,
  shared: 27,
  standIn: 28,
} as const // prettier-ignore
const SPECIALS = [undefined, 'NaN', 'Infinity', '-Infinity'] as const

/** What a Jsonb holds besides values. */
type Node = Value | JsonNode | readonly Node[]

/** Up to this length a loop copies ASCII faster than a call. */
const LOOP_CHARACTERS_MAX = 32
const LOOP_BYTES_MAX = 256

const viewOf = ({ buffer, byteOffset, length }: Buffer): DataView => new DataView(buffer, byteOffset, length)

const mayBeWide = (v: Node): v is string | Jsonb | ArrayValue =>
  typeof v === 'string' ? v.length >= WIDE_BYTES : v instanceof Jsonb || v instanceof ArrayValue

export class Encoder {
  buffer: Buffer = Buffer.allocUnsafe(1 << 12)
  length = 0
  view = viewOf(this.buffer)
  readonly #staysInProcess: boolean
  readonly #shared: SharedValues | undefined
  /** Otherwise a node of an earlier release may read it. */
  constructor(staysInProcess = false, shared?: SharedValues) {
    this.#shared = shared
    this.#staysInProcess = staysInProcess
  }
  reserve(bytes: number): void {
    if (this.length + bytes <= this.buffer.length) return
    const larger = Buffer.allocUnsafe(Math.max(this.buffer.length * 2, this.length + bytes))
    this.buffer.copy(larger, 0, 0, this.length)
    this.buffer = larger
    this.view = viewOf(larger)
  }
  tag(n: number): void {
    this.reserve(16)
    this.buffer[this.length++] = n
  }
  uint32(n: number): void {
    this.reserve(4)
    this.view.setUint32(this.length, n, true)
    this.length += 4
  }
  float64(n: number): void {
    this.reserve(8)
    this.view.setFloat64(this.length, n, true)
    this.length += 8
  }
  text(s: string): void {
    this.reserve(4 + s.length * 3)
    const { buffer } = this
    const start = this.length + 4
    let written = 0
    if (s.length <= LOOP_CHARACTERS_MAX)
      for (; written < s.length && s.charCodeAt(written) < 0x80; written++)
        buffer[start + written] = s.charCodeAt(written)
    if (written < s.length) written = buffer.write(s, start, 'utf8')
    this.view.setUint32(this.length, written, true)
    this.length += 4 + written
  }
  bytes(b: Uint8Array): void {
    this.uint32(b.byteLength)
    this.reserve(b.byteLength)
    this.buffer.set(b, this.length)
    this.length += b.byteLength
  }
  /** Bytes as they are. */
  copy(from: DataView, start: number, end: number): void {
    this.reserve(end - start)
    const { view } = this
    const distance = this.length - start
    this.length = end + distance
    if (end - start > LOOP_BYTES_MAX) {
      this.buffer.set(new Uint8Array(from.buffer, from.byteOffset + start, end - start), start + distance)
      return
    }
    let at = start
    for (; at + 4 <= end; at += 4) view.setInt32(at + distance, from.getInt32(at, true), true)
    for (; at < end; at++) view.setInt8(at + distance, from.getInt8(at))
  }
  /** As `value` writes the text that these bytes are. */
  storedText(from: DataView, start: number, end: number): void {
    this.tag(TAG.string)
    this.uint32(end - start)
    this.copy(from, start, end)
  }
  /** These two only for this process. */
  storedUuid(from: DataView, start: number, end: number): void {
    this.tag(TAG.uuid)
    this.copy(from, start, end)
  }
  uuid(text: string): void {
    this.tag(TAG.uuid)
    this.reserve(16)
    writeUuid(text, this.buffer, this.length)
    this.length += 16
  }
  list(values: readonly Node[]): void {
    this.uint32(values.length)
    for (let i = 0; i < values.length; i++) this.value(values[i]!)
  }
  /** Its length in bytes, then its values. */
  row(values: Row): void {
    const start = this.length
    this.uint32(0)
    this.list(values)
    this.view.setUint32(start, this.length - start - 4, true)
  }
  value(v: Node): void {
    if (v === null) this.tag(TAG.null)
    else if (typeof v === 'boolean') this.tag(v ? TAG.true : TAG.false)
    else if (typeof v === 'number') this.number(v)
    else if (typeof v === 'bigint') {
      this.tag(TAG.bigint)
      this.text(String(v))
    } else if (this.#shared !== undefined && mayBeWide(v)) this.#wide(v, this.#shared)
    else this.#whole(v)
  }
  #whole(v: Exclude<Node, null | boolean | number | bigint>): void {
    if (typeof v === 'string') {
      this.tag(TAG.string)
      this.text(v)
    } else this.object(v)
  }
  #wide(v: string | Jsonb | ArrayValue, shared: SharedValues): void {
    const number = shared.numberOf(v)
    const start = this.length
    if (number === undefined) {
      this.#whole(v)
      shared.written(v, this.length - start)
    } else {
      this.tag(TAG.shared)
      this.uint32(number)
    }
  }
  /** Its own fields follow, as a record. */
  #meant({ meant, type, lookup }: StandIn, lookups: SharedValues['lookups']): void {
    if (!lookups.includes(lookup)) lookups.push(lookup)
    this.tag(TAG.standIn)
    this.uint32(type)
    this.uint32(lookups.indexOf(lookup))
    this.value(meant)
  }
  number(n: number): void {
    if ((n | 0) === n && !Object.is(n, -0)) {
      // A tag leaves room for what follows it.
      this.tag(TAG.int32)
      this.view.setInt32(this.length, n, true)
      this.length += 4
    } else {
      this.tag(TAG.float64)
      this.view.setFloat64(this.length, n, true)
      this.length += 8
    }
  }
  object(v: Exclude<Node, null | boolean | number | bigint | string>): void {
    if (v instanceof Numeric) {
      this.tag(TAG.numeric)
      this.value(v.units)
      this.uint32(v.scale)
      this.tag(SPECIALS.indexOf(v.special))
    } else if (v instanceof Uint8Array) {
      this.tag(TAG.bytes)
      this.bytes(v)
    } else if (v instanceof Float32Array) {
      this.tag(TAG.floats)
      this.bytes(new Uint8Array(v.buffer, v.byteOffset, v.byteLength))
    } else if (v instanceof Uint16Array) {
      this.tag(TAG.halves)
      this.bytes(new Uint8Array(v.buffer, v.byteOffset, v.byteLength))
    } else if (v instanceof SparseVector) {
      this.tag(TAG.sparse)
      this.uint32(v.dimensions)
      this.bytes(new Uint8Array(v.indices.buffer, v.indices.byteOffset, v.indices.byteLength))
      this.bytes(new Uint8Array(v.values.buffer, v.values.byteOffset, v.values.byteLength))
    } else if (v instanceof TimeTz) {
      this.tag(TAG.timetz)
      this.float64(v.micros)
      this.float64(v.zoneSecondsWest)
    } else if (v instanceof Interval) {
      this.tag(TAG.interval)
      this.float64(v.months)
      this.float64(v.days)
      this.value(v.micros)
    } else if (v instanceof StoredJsonb && this.#staysInProcess) {
      this.tag(TAG.storedJsonb)
      this.uint32(v.bytes.length)
      this.reserve(v.bytes.length)
      this.length += this.buffer.latin1Write(v.bytes, this.length)
    } else if (v instanceof Jsonb) {
      this.tag(TAG.jsonb)
      this.value(v.root)
    } else if (v instanceof ArrayValue) {
      this.tag(TAG.array)
      this.list(v.elements)
      this.list(v.dimensions)
      this.list(v.lower)
    } else if (v instanceof RecordValue) {
      if (v instanceof StandIn && this.#shared !== undefined) this.#meant(v, this.#shared.lookups)
      this.tag(TAG.record)
      this.list(v.values)
      this.list(v.types)
      this.value(v.names ?? null)
      this.value(v.collations ?? null)
    } else if (v instanceof BitString) {
      this.tag(TAG.bits)
      this.bytes(v.bytes)
      this.uint32(v.length)
    } else if (v instanceof Map) {
      this.tag(TAG.map)
      this.uint32(v.size)
      for (const [name, value] of v) {
        this.text(name)
        this.value(value)
      }
    } else if (v instanceof RangeValue) {
      this.tag(TAG.range)
      this.list([v.lower, v.upper, v.lowerInclusive, v.upperInclusive, v.isEmpty])
    } else if (v instanceof MultirangeValue) {
      this.tag(TAG.multirange)
      this.list(v.ranges)
    } else if (v instanceof TsVector) {
      this.tag(TAG.document)
      this.list(v.lexemes)
      this.list(v.positions)
    } else if (v instanceof TsQuery) {
      this.tag(TAG.query)
      this.text(JSON.stringify(v.root ?? null))
    } else if (v instanceof Figure) {
      this.tag(TAG.figure)
      this.text(v.kind)
      this.list(v.numbers)
    } else {
      this.tag(TAG.list)
      this.list(v as readonly Node[])
    }
  }
}

/** A literal is made at once; an array that is filled is copied whenever a value of another kind than those before goes into it. */
const listReader = (count: number) =>
  new Function('from', returnRow(new Array<string>(count).fill('from.value()'))) as (from: Decoder) => Value[]
const listReaders: ReturnType<typeof listReader>[] = []
const WRITTEN_OUT_MAX = 32

export class Decoder {
  readonly #from: Buffer
  readonly view: DataView
  at = 0
  readonly #shared: SharedValues | undefined
  constructor(from: Buffer, shared?: SharedValues) {
    this.#shared = shared
    this.#from = from
    this.view = viewOf(from)
  }
  uint32(): number {
    this.at += 4
    return this.view.getUint32(this.at - 4, true)
  }
  float64(): number {
    this.at += 8
    return this.view.getFloat64(this.at - 8, true)
  }
  text(): string {
    const length = this.uint32()
    this.at += length
    return this.#from.utf8Slice(this.at - length, this.at)
  }
  /** A copy: the buffer is used again. */
  bytes(): Uint8Array {
    const length = this.uint32()
    this.at += length
    return new Uint8Array(this.#from.subarray(this.at - length, this.at))
  }
  list(): Value[] {
    const count = this.uint32()
    if (count <= WRITTEN_OUT_MAX) return (listReaders[count] ??= listReader(count))(this)
    const values = new Array<Value>(count).fill(null)
    for (let i = 0; i < count; i++) values[i] = this.value() as Value
    return values
  }
  value(): Node {
    switch (this.#from[this.at++]) {
      case TAG.null:
        return null
      case TAG.false:
        return false
      case TAG.true:
        return true
      case TAG.int32:
        this.at += 4
        return this.view.getInt32(this.at - 4, true)
      case TAG.float64:
        return this.float64()
      case TAG.bigint:
        return BigInt(this.text())
      case TAG.string:
        return this.text()
      case TAG.shared:
        return this.#shared!.values[this.uint32()]!
      case TAG.uuid:
        this.at += 16
        return readUuid(this.#from, this.at - 16)
      case TAG.bytes:
        return this.bytes()
      case TAG.floats:
        return new Float32Array(this.bytes().buffer as ArrayBuffer)
      case TAG.halves:
        return new Uint16Array(this.bytes().buffer as ArrayBuffer)
      case TAG.sparse:
        return new SparseVector(
          this.uint32(),
          new Int32Array(this.bytes().buffer as ArrayBuffer),
          new Float32Array(this.bytes().buffer as ArrayBuffer),
        )
      case TAG.numeric: {
        const digits = this.value() as number | bigint
        const scale = this.uint32()
        return new Numeric(digits, scale, SPECIALS[this.#from[this.at++]!])
      }
      case TAG.timetz:
        return new TimeTz(this.float64(), this.float64())
      case TAG.interval:
        return new Interval(this.float64(), this.float64(), this.value() as number | bigint)
      case TAG.jsonb:
        return new Jsonb(this.value() as JsonNode)
      case TAG.storedJsonb: {
        const length = this.uint32()
        this.at += length
        return new StoredJsonb(this.#from.latin1Slice(this.at - length, this.at))
      }
      case TAG.array:
        return new ArrayValue(this.list(), this.list() as number[], this.list() as number[])
      case TAG.record: {
        const values = this.list()
        const types = this.list() as number[] as Oid[]
        const names = this.value() as unknown as readonly string[] | null
        const collations = this.value() as unknown as readonly Oid[] | null
        return new RecordValue(values, types, names ?? undefined, collations ?? undefined)
      }
      case TAG.standIn: {
        const [type, lookup] = [this.uint32() as Oid, this.#shared!.lookups[this.uint32()]!]
        const meant = this.value() as RecordValue
        return new StandIn(this.value() as RecordValue, meant, type, lookup)
      }
      case TAG.bits:
        return new BitString(this.bytes(), this.uint32())
      case TAG.range: {
        const [lower, upper, ...flags] = this.list() as [Value, Value, boolean, boolean, boolean]
        return new RangeValue(lower, upper, ...flags)
      }
      case TAG.multirange:
        return new MultirangeValue(this.list() as RangeValue[])
      case TAG.document:
        return new TsVector(this.list() as string[], this.list() as unknown as number[][])
      case TAG.query:
        return new TsQuery((JSON.parse(this.text()) as TsQueryNode | null) ?? undefined)
      case TAG.figure:
        return new Figure(this.text() as Figure['kind'], this.list() as number[])
      case TAG.map: {
        const map = new Map<string, JsonNode>()
        for (let left = this.uint32(); left > 0; left--) {
          const name = this.text()
          map.set(name, this.value() as JsonNode)
        }
        return map
      }
      default:
        return this.list()
    }
  }
}

const CHUNK_BYTES = 1 << 18
/** A batch that is read ends with the row that reaches so many bytes. */
export const READ_BYTES = 1 << 17
const SHARED = Symbol('values that files name')
const OPEN = Symbol('temporary files')

/** The files that one operator has open: for whoever counts temporary files they are one, as PostgreSQL's are. */
interface Together {
  /** The first one's. */
  readonly path: string
  files: number
  bytes: number
  /** The most that they held at a time: runs of a sort are merged into others. */
  bytesMost: number
}
const TOGETHER = Symbol('temporary files by operator')

function keptIn<T>(x: Execution, name: symbol, make: () => T): T {
  const known = x.kept.get(name) as T | undefined
  if (known !== undefined) return known
  const made = make()
  x.kept.set(name, made)
  return made
}

const failed = (error: unknown, what: string) => {
  const [state, words] = fileErrorWords(error)
  return sqlError(state, `could not ${what} temporary file: ${words}`)
}

/** Closes what an execution still has open. */
export function closeSpills(x: Execution): void {
  for (const file of (x.kept.get(OPEN) as Set<SpillFile> | undefined) ?? []) file.close()
}

const folders = [tmpdir()]
/** For the whole process, until what it gives is called: a program may have several stores, and remove one that it has closed. */
export function spillTo(path: string): () => void {
  folders.push(path)
  let isUsed = true
  return () => {
    if (isUsed) folders.splice(folders.lastIndexOf(path), 1)
    isUsed = false
  }
}

/** Rows written once, then read any number of times. The file is made when the first chunk is full. */
export class SpillFile {
  rows = 0
  /** The bytes of its longest row. */
  widest = 0
  readonly #open: Set<SpillFile>
  readonly shared: SharedValues
  readonly encoder: Encoder
  readonly #counters: Counters
  readonly #bytesMax: number
  readonly #spilled: Execution['spilled']
  readonly #owner: object
  readonly #byOwner: Map<object, Together>
  #fd: number | undefined
  #written = 0
  #recordStart = 0
  /** `owner`: the plan, or whatever else has several files for one purpose. */
  constructor(x: Execution, owner: object) {
    this.#open = keptIn(x, OPEN, () => new Set<SpillFile>())
    this.#byOwner = keptIn(x, TOGETHER, () => new Map<object, Together>())
    this.shared = keptIn(x, SHARED, () => new SharedValues())
    this.encoder = new Encoder(true, this.shared)
    this.#owner = owner
    this.#counters = x.counters
    this.#spilled = x.spilled
    this.#bytesMax = x.spillBytesMax ?? Number.POSITIVE_INFINITY
  }
  #create(): number {
    const path = join(folders.at(-1)!, `alopex-${process.pid}-${randomUUID()}`)
    try {
      const fd = openSync(path, 'wx+', 0o600)
      unlinkSync(path)
      this.#open.add(this)
      const together = this.#byOwner.get(this.#owner)
      if (together === undefined) {
        this.#byOwner.set(this.#owner, { path, files: 1, bytes: 0, bytesMost: 0 })
        this.#counters.temporaryFiles++
      } else together.files++
      return fd
    } catch (error) {
      throw failed(error, 'create')
    }
  }
  write(row: Row): void {
    this.begin().list(row)
    this.end()
  }
  /** For records that are more than a row: all that is encoded between `begin` and `end` is one. */
  begin(): Encoder {
    this.#recordStart = this.encoder.length
    this.encoder.uint32(0)
    return this.encoder
  }
  end(): void {
    const { view, length } = this.encoder
    view.setUint32(this.#recordStart, length - this.#recordStart - 4, true)
    this.widest = Math.max(this.widest, length - this.#recordStart)
    this.rows++
    if (length >= CHUNK_BYTES) this.#flush()
  }
  writeAll(rows: readonly Row[]): void {
    for (let i = 0; i < rows.length; i++) this.write(rows[i]!)
  }
  #flush(): void {
    const e = this.encoder
    this.#fd ??= this.#create()
    let together = e.length
    for (const file of this.#open) together += file.#written
    if (together > this.#bytesMax)
      throw sqlError('53400', `temporary file size exceeds temp_file_limit (${this.#bytesMax / 1024}kB)`)
    try {
      for (let at = 0; at < e.length;) at += writeSync(this.#fd, e.buffer, at, e.length - at, this.#written + at)
    } catch (error) {
      throw failed(error, 'write to')
    }
    this.#written += e.length
    this.#counters.temporaryBytes += e.length
    const own = this.#byOwner.get(this.#owner)!
    own.bytes += e.length
    own.bytesMost = Math.max(own.bytesMost, own.bytes)
    e.length = 0
  }
  /** No more rows will come: all are in the file, and no memory is kept for others. */
  seal(): void {
    if (this.encoder.length > 0) this.#flush()
    this.encoder.buffer = Buffer.alloc(0)
  }
  /** Up to `count` bytes from `position` on: from the file, or from what has not been written to it yet. */
  readInto(buffer: Buffer, at: number, count: number, position: number): number {
    const e = this.encoder
    if (position >= this.#written)
      return e.buffer.copy(buffer, at, position - this.#written, Math.min(e.length, position - this.#written + count))
    // Its number may be another file's by now.
    if (!this.#open.has(this)) throw sqlError('55000', 'the statement that kept these rows has ended')
    try {
      const read = readSync(this.#fd!, buffer, at, Math.min(count, this.#written - position), position)
      this.#counters.temporaryBytesRead += read
      return read
    } catch (error) {
      throw failed(error, 'read from')
    }
  }
  get bytes(): number {
    return this.#written + this.encoder.length
  }
  /** A reader of its own; it sees what is written after it was made, too. `from`: what `bytes` was before some row. */
  reader(batchRows: number = BATCH_ROWS, from = 0): BatchReader {
    return new FileReader(this, batchRows, from, undefined)
  }
  /** With `readRecord`, a batch may be empty. */
  *read(readRecord?: ReadRecord): Generator<RowBatch, void, undefined> {
    const reader = new FileReader(this, BATCH_ROWS, 0, readRecord)
    for (let batch = reader.next(); batch !== undefined; batch = reader.next()) yield batch
  }
  close(): void {
    if (this.#fd === undefined || !this.#open.delete(this)) return
    closeSync(this.#fd)
    const together = this.#byOwner.get(this.#owner)!
    together.bytes -= this.#written
    if (--together.files > 0) return
    this.#byOwner.delete(this.#owner)
    this.#spilled?.(together.path, together.bytesMost)
  }
}

/** The row of the record that lies from the decoder's place to `end`; undefined: it is left out. */
type ReadRecord = (from: Decoder, end: number) => MutableRow | undefined

/** Gives batch after batch; undefined when there is no more for now. */
export interface BatchReader {
  next(): RowBatch | undefined
}

class FileReader implements BatchReader {
  readonly #file: SpillFile
  readonly #batchRows: number
  #buffer: Buffer
  #decoder: Decoder
  /** Unread bytes are [at, filled) of the buffer; the file has been read up to `position`. */
  #at = 0
  #filled = 0
  #position: number
  readonly #readRecord: ReadRecord | undefined
  constructor(file: SpillFile, batchRows: number, position: number, readRecord: ReadRecord | undefined) {
    this.#readRecord = readRecord
    this.#position = position
    this.#file = file
    this.#batchRows = batchRows
    this.#buffer = Buffer.allocUnsafe(Math.min(CHUNK_BYTES, file.bytes + 64))
    this.#decoder = new Decoder(this.#buffer, file.shared)
  }
  next(): RowBatch | undefined {
    const batch: RowBatch = []
    for (let bytes = 0; ;) {
      while (this.#filled - this.#at >= 4) {
        this.#decoder.at = this.#at
        const size = this.#decoder.uint32() + 4
        if (this.#filled - this.#at < size) break
        this.#at += size
        const row = this.#readRecord === undefined ? this.#decoder.list() : this.#readRecord(this.#decoder, this.#at)
        if (row !== undefined) batch.push(row)
        bytes += size
        if (bytes >= READ_BYTES) checkHeap()
        if (bytes >= READ_BYTES || batch.length >= this.#batchRows) return batch
      }
      if (!this.#refill()) return batch.length > 0 ? batch : undefined
    }
  }
  #refill(): boolean {
    if (this.#position >= this.#file.bytes) return false
    this.#buffer.copyWithin(0, this.#at, this.#filled)
    this.#filled -= this.#at
    this.#at = 0
    const row = this.#filled >= 4 ? this.#buffer.readUInt32LE(0) + 4 : 0
    const needed = Math.max(row, Math.min(CHUNK_BYTES, this.#filled + this.#file.bytes - this.#position))
    if (needed > this.#buffer.length) {
      const larger = Buffer.allocUnsafe(needed)
      this.#buffer.copy(larger, 0, 0, this.#filled)
      this.#buffer = larger
      this.#decoder = new Decoder(larger, this.#file.shared)
    }
    const count = this.#file.readInto(this.#buffer, this.#filled, this.#buffer.length - this.#filled, this.#position)
    this.#filled += count
    this.#position += count
    return count > 0
  }
}

/** Row by row over batches. */
export function* eachRow(batches: Iterable<RowBatch>): Generator<MutableRow, void, undefined> {
  for (const batch of batches) yield* batch
}
