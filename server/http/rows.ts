/**
 * Rows on their way out: as one JSON document, which is held until the statement is committed and so has limits; or streamed as
 * lines of JSON or CSV, as fast as the client takes them. Values are written as to_json writes them, and vectors as arrays.
 */
import type { ServerResponse } from 'node:http'
import { TLSSocket } from 'node:tls'
import { sqlError } from '../../sql/types/error.ts'
import { OID } from '../../sql/types/oids.ts'
import { type Column, type Outcome, type Reader, type TextRow, type TypeName, textsOf } from '../doors/link.ts'

export const ROWS_MAX = 100_000
const ANSWER_CHARS_MAX = 64 * 2 ** 20
/** What fails before so much is there is told by the status. */
const CHUNK_CHARS = 64 * 1024
/** A client that takes nothing for so long loses its statement. */
const STALL_MS = 60_000

type Print = (text: string) => string
const quoted: Print = (text) => JSON.stringify(text)
const asItIs: Print = (text) => text
/** NaN and Infinity are no numbers of JSON. */
const number: Print = (text) => (text.at(-1)! <= '9' ? text : `"${text}"`)
const moment: Print = (text) =>
  quoted(text.replace(/^(\d+-\d\d-\d\d) /, '$1T').replace(/(:[\d.]+[-+]\d\d)( BC)?$/, '$1:00$2'))
const NUMBERS: readonly number[] = [OID.int2, OID.int4, OID.int8, OID.float4, OID.float8, OID.numeric]
const PRINTS = new Map<number, Print>([
  ...NUMBERS.map((type) => [type, number] as const),
  [OID.bool, (text) => (text === 't' ? 'true' : 'false')],
  // A line break in JSON is only white space.
  [OID.json, (text) => text.replace(/[\n\r]/g, ' ')],
  [OID.jsonb, asItIs],
  [OID.vector, asItIs],
  [OID.halfvec, asItIs],
  [OID.int2vector, (text) => arrayJson(text, ' ', number)],
  [OID.oidvector, (text) => arrayJson(text, ' ', quoted)],
  [OID.timestamp, moment],
  [OID.timestamptz, moment],
])

function printOf({ oid, element }: TypeName): Print {
  if (element === undefined) return PRINTS.get(oid) ?? quoted
  const print = PRINTS.get(element.oid) ?? quoted
  return (text) => arrayJson(text, element.delimiter, print)
}

/** Of an array as it is printed: [0:1]={"a b",NULL}. int2vector and oidvector have spaces between their numbers. */
function arrayJson(text: string, delimiter: string, print: Print): string {
  if (!text.includes('{')) return `[${text === '' ? '' : text.split(' ').map(print).join(',')}]`
  let json = ''
  for (let at = text.indexOf('{'); at < text.length;) {
    const char = text[at]!
    let end = at + 1
    if (char === '{' || char === '}') json += char === '{' ? '[' : ']'
    else if (char === delimiter) json += ','
    else if (char === '"') {
      while (text[end] !== '"') end += text[end] === '\\' ? 2 : 1
      json += print(text.slice(at + 1, end++).replace(/\\(.)/gs, '$1'))
    } else {
      while (text[end] !== delimiter && text[end] !== '}') end++
      const item = text.slice(at, end)
      json += item === 'NULL' ? 'null' : print(item)
    }
    at = end
  }
  return json
}

/** An object keeps one value a name: a second "id" is called "id_2". */
function distinctNames(columns: readonly Column[]): readonly string[] {
  const taken = new Set<string>()
  return columns.map(({ name }) => {
    let own = name
    for (let n = 2; taken.has(own) || (own !== name && columns.some((other) => other.name === own)); n++)
      own = `${name}_${n}`
    taken.add(own)
    return own
  })
}

function objectPrinter(columns: readonly Column[], names: readonly string[]): (row: TextRow) => string {
  const keys = names.map((name, i) => `${i === 0 ? '' : ','}${quoted(name)}:`)
  const prints = columns.map(({ type }) => printOf(type))
  return (row) => {
    let json = '{'
    for (let i = 0; i < keys.length; i++) json += keys[i]! + (row[i] === null ? 'null' : prints[i]!(row[i]!))
    return `${json}}`
  }
}

/** What the results of one request may hold together. */
export class Allowance {
  #rows = 0
  #chars = 0

  take(chars: number): void {
    this.#chars += chars
    if (++this.#rows <= ROWS_MAX && this.#chars <= ANSWER_CHARS_MAX) return
    throw sqlError('54000', `an answer in JSON can have ${ROWS_MAX} rows and ${ANSWER_CHARS_MAX >> 20} MB at most`, {
      hint: 'Ask for less. Queries are streamed without a limit with Accept: application/x-ndjson or text/csv.',
    })
  }
}

/** A session gives the same list for the same columns. */
const shapes = new WeakMap<readonly Column[], { readonly json: string; readonly print: (row: TextRow) => string }>()

export class JsonRows implements Reader {
  readonly #allowance: Allowance
  #columns = ''
  #count = 0
  #print!: (row: TextRow) => string
  #rows = ''

  constructor(allowance = new Allowance()) {
    this.#allowance = allowance
  }
  columns(columns: readonly Column[]): void {
    let shape = shapes.get(columns)
    if (shape === undefined) {
      const names = distinctNames(columns)
      const json = columns.map(({ type }, i) => `{"name":${quoted(names[i]!)},"type":${quoted(type.name)}}`).join(',')
      shapes.set(columns, (shape = { json, print: objectPrinter(columns, names) }))
    }
    this.#columns = shape.json
    this.#count = columns.length
    this.#print = shape.print
  }
  row(bytes: Buffer, at: number): void {
    const json = this.#print(textsOf(bytes, at, this.#count))
    this.#allowance.take(json.length)
    this.#rows += this.#rows === '' ? json : `,${json}`
  }
  /** The rows alone. */
  get list(): string {
    return `[${this.#rows}]`
  }
  result({ command, count }: Outcome): string {
    return `{"command":"${command}","row_count":${count},"columns":[${this.#columns}],"rows":[${this.#rows}]}`
  }
}

export const STREAMS = ['application/x-ndjson', 'text/csv'] as const

/** A spreadsheet would take such a text for a formula; an apostrophe before it says that it is none. */
const FORMULA = /^\s*[=+\-@]|^[\t\r]/

function cell(text: string | null, isNumber: boolean): string {
  if (text === null) return ''
  const safe = !isNumber && FORMULA.test(text) ? `'${text}` : text
  // Alone in its line, `\.` ends the data for COPY.
  return safe === '' || safe === '\\.' || /[",;\t\r\n]/.test(safe) ? `"${safe.replaceAll('"', '""')}"` : safe
}

export class StreamedRows implements Reader {
  readonly #response: ServerResponse
  readonly #type: (typeof STREAMS)[number]
  #count = 0
  #print!: (row: TextRow) => string
  #chunk = ''

  constructor(response: ServerResponse, type: (typeof STREAMS)[number]) {
    this.#response = response
    this.#type = type
  }
  columns(columns: readonly Column[]): void {
    this.#count = columns.length
    if (this.#type === 'text/csv') {
      const areNumbers = columns.map(({ type }) => NUMBERS.includes(type.oid))
      this.#print = (row) => row.map((text, i) => cell(text, areNumbers[i]!)).join(',')
      if (columns.length > 0) this.#chunk = `${columns.map(({ name }) => cell(name, false)).join(',')}\n`
    } else this.#print = objectPrinter(columns, distinctNames(columns))
  }
  row(bytes: Buffer, at: number): void {
    this.#chunk += `${this.#print(textsOf(bytes, at, this.#count))}\n`
  }
  flow(): Promise<void> | undefined {
    if (this.#chunk.length < CHUNK_CHARS) return undefined
    const response = this.#begun()
    const hasRoom = response.write(this.#chunk)
    this.#chunk = ''
    if (hasRoom) return undefined
    // A response that waits behind another has no socket yet.
    const { socket } = response.req
    return new Promise((resolve) => {
      const timer = setTimeout(() => socket.destroy(), STALL_MS)
      const goOn = (): void => {
        clearTimeout(timer)
        response.off('drain', goOn)
        socket.off('close', goOn)
        resolve()
      }
      response.on('drain', goOn)
      socket.on('close', goOn)
    })
  }
  /** After the commit. */
  end(): void {
    this.#begun().end(this.#chunk)
  }
  /** Too late for a status: the answer breaks off, which every client notices. JSON says why in a last line. */
  breakOff(error: string): void {
    const { socket } = this.#response.req
    // Without chunks (HTTP/1.0), an orderly close says that this was all. TLS tells by the farewell that is missing.
    const cut = (): unknown => (socket instanceof TLSSocket ? socket.destroy() : socket.resetAndDestroy())
    this.#response.write(this.#type === 'text/csv' ? this.#chunk : `${this.#chunk}${error}\n`, () =>
      this.#response.chunkedEncoding ? socket.destroySoon() : cut(),
    )
    socket.setTimeout(STALL_MS, () => socket.destroy())
  }
  #begun(): ServerResponse {
    if (this.#response.headersSent) return this.#response
    return this.#response.writeHead(200, {
      'content-type': `${this.#type}; charset=utf-8`,
      'x-content-type-options': 'nosniff',
    })
  }
}
