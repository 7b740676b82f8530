/**
 * COPY's csv and binary formats, both ways, and text's first line (PostgreSQL 15 manual, COPY, "File Formats"); the text
 * format itself is sql/transfer/text-format.ts. Readers take chunks cut anywhere and give rows; writers give a row's bytes.
 *
 *     csv      a,"b ""c""",\n
 *     binary   PGCOPY… | int16 fields (int32 length, bytes)… | int16 -1
 */

import { createByteWriter } from '../types/bytes.ts'
import { type SqlError, sqlError } from '../types/error.ts'
import { OID } from '../types/oids.ts'
import { type Printer, printerOf } from '../types/printers.ts'
import { badSequence, badSequenceAt, cutCharacterBytes } from '../types/text/chars.ts'
import { encodeTo, isConverted } from '../types/text/encodings.ts'
import { doubled } from '../types/text/long.ts'
import type { Type, TypeContext } from '../types/type.ts'
import type { Row, Value } from '../types/value.ts'
import type { CopyOptions } from './copy-options.ts'
import { ChunkQueue, type CopyColumn, CopyTextWriter, shownCopyData, unescaped, withPlace } from './text-format.ts'

/** One line's fields as text; `raw` is the line for error messages. */
export interface TextRecord {
  readonly fields: readonly (string | null)[]
  readonly line: number
  readonly raw: string
}

const badFile = (message: string, hint?: string): SqlError =>
  sqlError('22P04', message, hint === undefined ? {} : { hint })

/** An error with the place where it happened: `COPY t, line 3: "…"`. */
export function withLine(
  error: unknown,
  table: string,
  line: number,
  /** Null: of a column, a NULL. */
  raw: string | null | undefined,
  column?: string,
): unknown {
  const given = raw === null ? 'null input' : `"${shownCopyData(raw ?? '')}"`
  const shown = raw === undefined ? '' : `: ${given}`
  return withPlace(error, `COPY ${table}, line ${line}${column === undefined ? '' : `, column ${column}`}${shown}`)
}

// ── The first line ───────────────────────────────────────────────────────────────────────────────────────────────

/** Takes the header line off the front of text-format data. */
export class HeaderLine {
  /** undefined until the line is whole. */
  fields: (string | null)[] | undefined
  raw = ''
  readonly #chunks = new ChunkQueue()
  readonly #options: CopyOptions
  constructor(options: CopyOptions) {
    this.#options = options
  }
  /** What of the data comes after the header line; undefined while that is not whole. */
  push(chunk: Buffer | undefined): Buffer | undefined {
    const bytes = this.#chunks.take(chunk)
    if (bytes === undefined) return undefined
    let end = firstUnescaped(bytes, 0, [NEWLINE, RETURN])
    if (end < 0 || (bytes[end] === 13 && end + 1 === bytes.length)) {
      if (chunk !== undefined) {
        this.#chunks.keep(bytes)
        return undefined
      }
      if (end < 0) end = bytes.length
    }
    this.raw = bytes.toString('utf8', 0, end)
    this.fields = this.#fieldsOf(bytes.subarray(0, end))
    return bytes.subarray(bytes[end] === 13 && bytes[end + 1] === 10 ? end + 2 : Math.min(end + 1, bytes.length))
  }

  #fieldsOf(line: Buffer): (string | null)[] {
    const fields: (string | null)[] = []
    for (let start = 0; start <= line.length;) {
      const found = firstUnescaped(line, start, [this.#options.delimiter.charCodeAt(0)])
      const end = found < 0 ? line.length : found
      const isNull = line.toString('utf8', start, end) === this.#options.null
      fields.push(isNull ? null : unescaped(line, start, end).toString())
      start = end + 1
    }
    return fields
  }
}

/** Where one of the wanted bytes stands that no backslash protects; -1: nowhere. */
function firstUnescaped(bytes: Buffer, from: number, wanted: readonly number[]): number {
  for (let at = from; at < bytes.length; at += bytes[at] === BACKSLASH ? 2 : 1)
    if (wanted.includes(bytes[at]!)) return at
  return -1
}

// ── Reading csv ──────────────────────────────────────────────────────────────────────────────────────────────────

const NEWLINE = 10
const RETURN = 13
const BACKSLASH = 92

interface RecordEnd {
  readonly end: number
  readonly next: number
  /** Lines that its quoted fields go over. */
  readonly inside: number
}

export class CsvReader {
  /** Nothing after the end-of-data mark counts. */
  done = false
  /** The line being read, from 1. */
  line = 0
  readonly #table: string
  readonly #options: CopyOptions
  /** By position in the column list. */
  readonly #notNull: ReadonlySet<number>
  readonly #null: ReadonlySet<number>
  /** With the beginning of a character that the last text ended in. */
  readonly #chunks = new ChunkQueue()
  /** The beginning of a record. */
  #rest = ''
  /** How lines end, known from the first on. */
  #ending: string | undefined

  constructor(options: CopyOptions, table: string, forceNotNull: ReadonlySet<number>, forceNull: ReadonlySet<number>) {
    this.#options = options
    this.#table = table
    this.#notNull = forceNotNull
    this.#null = forceNull
  }

  /** The records that are whole with this chunk; undefined: the end. */
  *push(chunk: Buffer | undefined): Generator<TextRecord, void, undefined> {
    if (this.done) return
    const last = chunk === undefined
    const bytes = this.#chunks.take(chunk)
    if (bytes === undefined) return
    const whole = last ? bytes.length : bytes.length - cutCharacterBytes(bytes)
    // Records before a bad sequence count, so that the error names its line.
    const good = badSequenceAt(bytes.subarray(0, whole))
    const text = this.#rest + bytes.toString('utf8', 0, good)
    let at = 0
    while (at < text.length) {
      const found = this.#plainEnd(text, at) ?? this.#recordEnd(text, at, last && good === whole)
      if (found === undefined) break
      const raw = text.slice(at, found.end)
      at = found.next
      this.line++
      if (raw === '\\.') {
        this.done = true
        return
      }
      this.line += found.inside
      yield { fields: this.#fields(raw), line: this.line, raw }
    }
    this.#rest = text.slice(at)
    this.#chunks.keep(bytes.subarray(whole), this.#rest.length)
    if (good < whole) {
      const inside = this.#rest.split(this.#lineEnd()).length - 1
      throw withLine(sqlError('22021', badSequence(bytes, good)), this.#table, this.line + 1 + inside, undefined)
    }
    if (last) this.done = true
  }

  /** Of a line without quotes that ends like those before it. */
  #plainEnd(text: string, at: number): RecordEnd | undefined {
    const ending = this.#ending
    const end = ending === undefined ? -1 : text.indexOf(ending, at)
    if (end < 0) return undefined
    const line = text.slice(at, end)
    if (line.includes(this.#options.quote) || line.includes('\r') || line.includes('\n')) return undefined
    return { end, next: end + ending!.length, inside: 0 }
  }

  /** Where the record that begins at `at` ends, and the next begins; undefined: not yet. */
  #recordEnd(text: string, at: number, last: boolean): RecordEnd | undefined {
    const quote = this.#options.quote.charCodeAt(0)
    const escapeChar = this.#options.escape.charCodeAt(0)
    const lineEnd = this.#lineEnd().charCodeAt(0)
    let quoted = false
    let inside = 0
    for (let i = at; i < text.length; i++) {
      const c = text.charCodeAt(i)
      if (quoted) {
        if (c === escapeChar && escapeChar !== quote) {
          const next = text.charCodeAt(i + 1)
          if (next === escapeChar || next === quote) i++
        } else if (c === quote) quoted = false
        else if (c === lineEnd) inside++
        continue
      }
      if (c === quote) quoted = true
      else if (c === NEWLINE || c === RETURN) {
        if (c === RETURN && i + 1 >= text.length && !last && this.#ending !== '\r') return undefined
        const next = c === RETURN && text[i + 1] === '\n' && this.#ending !== '\r' ? i + 2 : i + 1
        this.#checkEnding(text.slice(i, next))
        return { end: i, next, inside }
      }
    }
    if (!last) return undefined
    if (quoted)
      throw withLine(badFile('unterminated CSV quoted field'), this.#table, this.line + 1 + inside, text.slice(at))
    return { end: text.length, next: text.length, inside }
  }

  /** What counts as a line inside quotes, as PostgreSQL counts them. */
  #lineEnd(): string {
    return this.#ending?.endsWith('\n') ? '\n' : '\r'
  }

  #checkEnding(ending: string): void {
    this.#ending ??= ending
    if (ending === this.#ending) return
    const what = ending === '\n' ? 'newline' : 'carriage return'
    throw withLine(
      badFile(`unquoted ${what} found in data`, `Use quoted CSV field to represent ${what}.`),
      this.#table,
      this.line + 1,
      undefined,
    )
  }

  #fields(raw: string): (string | null)[] {
    const { delimiter, quote, escape: escapeChar, null: nullText } = this.#options
    const fields: (string | null)[] = []
    const add = (value: string, wasQuoted: boolean): void => {
      const position = fields.length
      const isNull = value === nullText && (wasQuoted ? this.#null.has(position) : !this.#notNull.has(position))
      fields.push(isNull ? null : value)
    }
    if (!raw.includes(quote)) {
      let start = 0
      for (let end = raw.indexOf(delimiter); end >= 0; end = raw.indexOf(delimiter, (start = end + 1)))
        add(raw.slice(start, end), false)
      add(raw.slice(start), false)
      return fields
    }
    // A field in pieces, between the characters that mean something.
    let value = ''
    let from = 0
    let quoted = false
    let wasQuoted = false
    for (let i = 0; i < raw.length; i++) {
      const c = raw[i]!
      if (quoted) {
        if (c === escapeChar && (raw[i + 1] === escapeChar || raw[i + 1] === quote)) {
          value += raw.slice(from, i)
          from = ++i
        } else if (c === quote) {
          value += raw.slice(from, i)
          from = i + 1
          quoted = false
        }
      } else if (c === delimiter) {
        add(value + raw.slice(from, i), wasQuoted)
        value = ''
        from = i + 1
        wasQuoted = false
      } else if (c === quote) {
        value += raw.slice(from, i)
        from = i + 1
        quoted = true
        wasQuoted = true
      }
    }
    value += raw.slice(from)
    add(value, wasQuoted)
    return fields
  }
}

// ── Reading binary ───────────────────────────────────────────────────────────────────────────────────────────────

const SIGNATURE = Buffer.from('PGCOPY\n\xff\r\n\0', 'latin1')

export class BinaryReader {
  line = 0
  done = false
  readonly #columns: readonly CopyColumn[]
  readonly #context: TypeContext
  readonly #table: string
  readonly #chunks = new ChunkQueue()
  #begun = false
  constructor(columns: readonly CopyColumn[], context: TypeContext, table: string) {
    this.#columns = columns
    this.#context = context
    this.#table = table
  }

  *push(chunk: Buffer | undefined): Generator<Value[], void, undefined> {
    if (this.done) {
      if (chunk !== undefined && chunk.length > 0) throw badFile('received copy data after EOF marker')
      return
    }
    const bytes = this.#chunks.take(chunk)
    if (bytes === undefined) return
    let at = 0
    if (!this.#begun) {
      const start = this.#header(bytes)
      if (start === undefined) {
        if (chunk === undefined) throw badFile('COPY file signature not recognized')
        this.#chunks.keep(bytes)
        return
      }
      at = start
      this.#begun = true
    }
    for (;;) {
      const end = this.#wholeRow(bytes, at)
      if (end === undefined) break
      this.line++
      if (bytes.readInt16BE(at) === -1) {
        this.done = true
        if (end < bytes.length) throw badFile('received copy data after EOF marker')
        at = end
        break
      }
      yield this.#row(bytes, at)
      at = end
    }
    if (chunk === undefined && at < bytes.length)
      throw withLine(badFile('unexpected EOF in COPY data'), this.#table, this.line + 1, undefined)
    this.#chunks.keep(bytes.subarray(at))
  }

  #header(bytes: Buffer): number | undefined {
    const known = Math.min(bytes.length, SIGNATURE.length)
    if (!bytes.subarray(0, known).equals(SIGNATURE.subarray(0, known)))
      throw badFile('COPY file signature not recognized')
    if (bytes.length < SIGNATURE.length + 8) return undefined
    const flags = bytes.readUInt32BE(SIGNATURE.length)
    if ((flags & (1 << 16)) !== 0) throw badFile('invalid COPY file header (WITH OIDS)')
    if ((flags & 0xfffe0000) !== 0) throw badFile('unrecognized critical flags in COPY file header')
    const extension = bytes.readInt32BE(SIGNATURE.length + 4)
    if (extension < 0) throw badFile('invalid COPY file header (missing length)')
    const start = SIGNATURE.length + 8 + extension
    return bytes.length < start ? undefined : start
  }

  #wholeRow(bytes: Buffer, from: number): number | undefined {
    if (bytes.length - from < 2) return undefined
    const count = bytes.readInt16BE(from)
    let at = from + 2
    if (count === -1) return at
    if (count !== this.#columns.length)
      throw withLine(
        badFile(`row field count is ${count}, expected ${this.#columns.length}`),
        this.#table,
        this.line + 1,
        undefined,
      )
    for (let i = 0; i < count; i++) {
      if (bytes.length - at < 4) return undefined
      const length = bytes.readInt32BE(at)
      at += 4
      if (length < -1)
        throw withLine(badFile('invalid field size'), this.#table, this.line + 1, undefined, this.#columns[i]!.name)
      if (length > 0) at += length
      if (at > bytes.length) return undefined
    }
    return at
  }

  #row(bytes: Buffer, from: number): Value[] {
    let at = from + 2
    return this.#columns.map(({ name, type, typmod }) => {
      const length = bytes.readInt32BE(at)
      at += 4
      if (length === -1) {
        type.checkNull?.(this.#context)
        return null
      }
      at += length
      try {
        return type.receive(bytes, at - length, at, typmod, this.#context)
      } catch (error) {
        throw withLine(error, this.#table, this.line, undefined, name)
      }
    })
  }
}

// ── Writing ──────────────────────────────────────────────────────────────────────────────────────────────────────

export interface CopyWriter {
  /** Before the rows: the header line, or the binary signature. */
  readonly head: Uint8Array | undefined
  /** Valid until the next row. Empty where several rows are written at once. */
  row(values: Row): Uint8Array
  /** After them; called once, at the end. */
  tail(): Uint8Array | undefined
}

export function copyWriter(
  options: CopyOptions,
  names: readonly string[],
  types: readonly Type[],
  forced: ReadonlySet<number>,
  context: TypeContext,
): CopyWriter {
  if (options.format === 'binary') return binaryWriter(types, context)
  return options.format === 'csv'
    ? csvWriter(options, names, types, forced, context)
    : textWriter(options, names, types, context)
}

function textWriter(
  options: CopyOptions,
  names: readonly string[],
  types: readonly Type[],
  context: TypeContext,
): CopyWriter {
  const writer = new CopyTextWriter(
    types.map((type) => ({ type })),
    options,
    context,
  )
  return {
    head: options.header === false ? undefined : headLine(options, names, context),
    row(values) {
      writer.row(values)
      return writer.take()
    },
    tail: () => undefined,
  }
}

/** The columns' names as a row of texts. */
function headLine(options: CopyOptions, names: readonly string[], context: TypeContext): Buffer {
  const type = context.type(OID.text)
  const writer = new CopyTextWriter(
    names.map(() => ({ type })),
    options,
    context,
  )
  writer.row(names)
  return Buffer.from(writer.take())
}

/** Types whose texts are never empty, and have only digits, letters, blanks and `.:+/-`. */
const FIGURES: ReadonlySet<number> = new Set([
  OID.bool,
  OID.int2,
  OID.int4,
  OID.int8,
  OID.numeric,
  OID.float8,
  OID.date,
  OID.timestamp,
  OID.timestamptz,
  OID.uuid,
])

function csvWriter(
  options: CopyOptions,
  names: readonly string[],
  types: readonly Type[],
  forced: ReadonlySet<number>,
  context: TypeContext,
): CopyWriter {
  const { delimiter, null: nullText, quote, escape: escapeChar } = options
  const csv = (value: string, force: boolean): string => {
    const needs =
      force ||
      value === nullText ||
      value.includes(delimiter) ||
      value.includes(quote) ||
      value.includes('\n') ||
      value.includes('\r') ||
      (types.length === 1 && value === '\\.')
    if (!needs) return value
    const body = doubled(value, escapeChar)
    return quote + (quote === escapeChar ? body : body.replaceAll(quote, () => escapeChar + quote)) + quote
  }
  const to = createByteWriter()
  const mayQuoteFigures = nullText !== '' || /[\w .:+/-]/.test(delimiter + quote)
  const printers = types.map((type, i): Printer => {
    if (FIGURES.has(type.oid) && !mayQuoteFigures && !forced.has(i) && context.settings.dateStyle === 'ISO')
      return printerOf(type)
    return (value) => to.text(csv(type.output(value, context), forced.has(i)))
  })
  return {
    head:
      options.header === false ? undefined : Buffer.from(`${names.map((name) => csv(name, false)).join(delimiter)}\n`),
    row(values) {
      to.reset()
      for (let i = 0; i < types.length; i++) {
        if (i > 0) to.text(delimiter)
        if (values[i] === null) to.text(nullText)
        else printers[i]!(values[i]!, to, context)
      }
      to.text('\n')
      return to.written()
    },
    tail: () => undefined,
  }
}

const END_OF_ROWS = Buffer.from([0xff, 0xff])

function binaryWriter(types: readonly Type[], context: TypeContext): CopyWriter {
  const to = createByteWriter()
  // Texts are the client's here too; COPY's own ENCODING is of no account.
  const { clientEncoding } = context.settings
  if (isConverted(clientEncoding)) to.encode = (text) => encodeTo(text, clientEncoding)
  // PostgreSQL sends the signature with the first row, or with the end: readers take a message for a row.
  const signature = Buffer.concat([SIGNATURE, Buffer.alloc(8)])
  let isFirst = true
  return {
    head: undefined,
    row(values) {
      to.reset()
      if (isFirst) to.bytes(signature)
      isFirst = false
      to.int16(types.length)
      types.forEach((type, i) => {
        const value = values[i]!
        if (value === null) {
          to.int32(-1)
          return
        }
        const at = to.reserve(4)
        const from = to.length
        type.send(value, to, context)
        to.setInt32(at, to.length - from)
      })
      return to.written()
    },
    tail: () => (isFirst ? Buffer.concat([signature, END_OF_ROWS]) : END_OF_ROWS),
  }
}
