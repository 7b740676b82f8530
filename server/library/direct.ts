/**
 * The short way from a statement with values to its rows, for a session in this process: plain calls, where node-postgres would
 * queue messages and emit events. Values are still written and read by its functions, so both ways give the same answer.
 */

import type pg from 'pg'
import utilities from 'pg/lib/utils.js'
import { FIRST_USER_OID } from '../../sql/catalog/builtin/bootstrap.ts'
import type { Field, Format, MaybePromise, Session, Sink } from '../../sql/session/session.ts'
import { type Notice, sqlError } from '../../sql/types/error.ts'
import { OID } from '../../sql/types/oids.ts'
import type { Row as Stored } from '../../sql/types/value.ts'
import type { Oid } from '../../storage/keys/brand.ts'
import { after, type LocalConnection } from './local-connection.ts'
import { forType, isFloats, isNumbers, type List, type Taken } from './parameters.ts'
import type { Outcome, Row, Values } from './runner.ts'

type Parser = (text: string) => unknown

const { prepareValue } = utilities
const ALL_TEXT: readonly Format[] = []
const isList = (value: Taken): value is List => isFloats(value) || Array.isArray(value)

export class DirectCall implements Sink, Outcome {
  readonly rows: Row[] = []
  readonly #client: pg.ClientBase
  readonly #connection: LocalConnection
  readonly #text: string
  readonly #values: readonly Taken[]
  #session!: Session
  #fields: readonly Field[] = []
  #parsers: readonly Parser[] = []
  #tag = ''

  constructor(client: pg.ClientBase, connection: LocalConnection, text: string, values: Values) {
    this.#client = client
    this.#connection = connection
    this.#text = text
    this.#values = values as readonly Taken[]
  }

  get rowCount(): number {
    return Number(/\d+$/.exec(this.#tag)?.[0] ?? 0)
  }

  run(session: Session): MaybePromise<void> {
    this.#session = session
    return after(session.parse('', this.#text, []), () => this.#runParsed())
  }

  #runParsed(): MaybePromise<void> {
    if (!this.#values.some(isList)) return this.#runWith([])
    return after(this.#session.describeStatement(''), ({ parameters }) => this.#runWith(parameters))
  }

  #runWith(types: readonly Oid[]): MaybePromise<void> {
    const formats: Format[] = []
    const bytes: (Buffer | null)[] = []
    for (const taken of this.#values) {
      const value = isList(taken) ? written(taken, this.#baseOf(types[bytes.length])) : taken
      formats.push(typeof value === 'string' ? 0 : 1)
      bytes.push(typeof value === 'string' ? Buffer.from(value) : value)
    }
    const session = this.#session
    return after(session.bind('', '', formats, bytes, ALL_TEXT), () => session.execute('', 0, this))
  }

  #baseOf(type: Oid | undefined): Oid | undefined {
    return type === undefined || type < FIRST_USER_OID ? type : (this.#session.typeContext.type(type).baseOid ?? type)
  }

  fields(fields: readonly Field[]): void {
    this.#fields = fields
    this.#parsers = fields.map(({ typeOid }) => this.#client.getTypeParser(typeOid as number, 'text') as Parser)
  }
  row(values: Stored): void {
    const context = this.#session.typeContext
    let row: Row = {}
    for (let i = 0; i < this.#fields.length; i++) {
      const { name, type } = this.#fields[i]!
      const value = values[i] === null ? null : this.#parsers[i]!(type.output(values[i]!, context))
      // Assigning to this name would change the row's prototype.
      if (name === '__proto__') row = { ...row, [name]: value }
      else row[name] = value
    }
    this.rows.push(row)
  }
  commandComplete(tag: string): void {
    this.#tag = tag
  }
  notice(notice: Notice): void {
    this.#connection.notice(notice)
  }
  parameterStatus(name: string, value: string): void {
    this.#connection.parameterStatus(name, value)
  }
  notification(processId: number, channel: string, payload: string): void {
    this.#connection.notification(processId, channel, payload)
  }
  copyIn(): AsyncIterable<Buffer> {
    throw sqlError('57014', 'COPY from stdin failed: No source stream defined')
  }
  flow(): undefined {}
  emptyQuery(): void {}
  portalSuspended(): void {}
  copyOut(): void {}
  copyData(): void {}
  copyDone(): void {}
}

/** A vector goes in binary: printing its numbers takes as long as the search. One that does not fit goes as text, for the error. */
function written(numbers: List, type: number | undefined): Buffer | string | null {
  if (type !== OID.vector || !isNumbers(numbers) || numbers.length >= 2 ** 15)
    return prepareValue(forType(numbers, type))
  const bytes = Buffer.allocUnsafe(4 + 4 * numbers.length)
  const view = new DataView(bytes.buffer, bytes.byteOffset, bytes.length)
  view.setInt32(0, numbers.length << 16)
  for (let i = 0; i < numbers.length; i++) {
    if (!Number.isFinite(Math.fround(numbers[i]!))) return prepareValue(forType(numbers, type))
    view.setFloat32(4 + 4 * i, numbers[i]!)
  }
  return bytes
}
