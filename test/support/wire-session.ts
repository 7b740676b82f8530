/**
 * A session of a server that looks like one in this process: each call is sent as its message, and what comes back goes to the sink.
 * Values stay the text that the server has made of them, except small integers; a column's type only gives that text back.
 */
import type { EventEmitter } from 'node:events'
import type { Socket } from 'node:net'
import pg from 'pg'
import type { ConnectOptions, Field, Format, Session, Sink } from '../../sql/session/session.ts'
import { type ErrorFields, type Notice, SqlError } from '../../sql/types/error.ts'
import { OID } from '../../sql/types/oids.ts'
import type { Type } from '../../sql/types/type.ts'
import { oid } from '../../storage/keys/brand.ts'

/** What pg has below its client: a method for each message. */
interface Wire extends EventEmitter {
  readonly stream: Socket
  connect(port: number, host: string): void
  startup(parameters: Record<string, string>): void
  cancel(pid: number, secret: number): void
  query(text: string): void
  parse(message: object): void
  bind(message: object): void
  describe(message: object): void
  execute(message: object): void
  sendCopyFromChunk(chunk: Buffer): void
  endCopyFrom(): void
  flush(): void
  sync(): void
  end(): void
}

interface Column {
  readonly name: string
  readonly tableID: number
  readonly columnID: number
  readonly dataTypeID: number
  readonly dataTypeSize: number
  readonly dataTypeModifier: number
}
type Said = Omit<pg.DatabaseError, 'name'>

/** Messages as pg has read them. */
type Message =
  | { readonly name: 'backendKeyData'; readonly processID: number; readonly secretKey: number }
  | { readonly name: 'rowDescription'; readonly fields: readonly Column[] }
  | { readonly name: 'dataRow'; readonly fields: readonly (string | null)[] }
  | { readonly name: 'commandComplete'; readonly text: string }
  | { readonly name: 'copyInResponse' | 'copyOutResponse'; readonly binary: boolean; readonly columnTypes: unknown[] }
  | { readonly name: 'copyData'; readonly chunk: Buffer }
  | { readonly name: 'notification'; readonly processId: number; readonly channel: string; readonly payload: string }
  | { readonly name: 'readyForQuery'; readonly status: Session['transactionStatus'] }
  | ({ readonly name: 'error' | 'notice' } & Said)
  | { readonly name: 'parseComplete' | 'bindComplete' | 'noData' | 'emptyQuery' | 'portalSuspended' | 'copyDone' }

interface Call {
  readonly sink: Sink | undefined
  readonly lastMessages: readonly Message['name'][]
  readonly end: (error: Error | undefined) => void
  error?: Error
}

export interface Address {
  readonly host: string
  readonly port: number
}

const TYPE_NAMES = new Map<number, string>(Object.entries(OID).map(([name, type]) => [type, name]))
const READY = ['readyForQuery'] as const

/** It has what tests of SQL call, and no more. */
export async function connectOverWire(address: Address, options: ConnectOptions): Promise<Session> {
  const session = new WireSession(address, options)
  await session.started
  return session as unknown as Session
}

class WireSession {
  readonly started: Promise<void>
  pid = 0
  transactionStatus: Session['transactionStatus'] = 'I'
  #secret = 0
  #fields: readonly Field[] | undefined
  #call: Call | undefined
  #closedBy: Error | undefined
  readonly #address: Address
  readonly #options: ConnectOptions
  readonly #wire: Wire
  readonly #closed: Promise<void>

  constructor(address: Address, options: ConnectOptions) {
    this.#address = address
    this.#options = options
    const wire = (this.#wire = newWire())
    wire.on('message', (message: Message) => this.#hear(message))
    wire.on('error', (error: Error) => (this.#closedBy ??= error))
    wire.connect(address.port, address.host)
    this.#closed = new Promise((resolve) =>
      wire.once('end', () => {
        this.#closedBy ??= new Error('the connection is closed')
        this.#end(this.#call?.error ?? this.#closedBy)
        resolve()
      }),
    )
    const { user, database, parameters } = options
    this.started = this.#ask(READY, undefined, () =>
      wire.once('connect', () => wire.startup({ user, database, ...Object.fromEntries(parameters) })),
    )
  }

  query(sql: string, sink: Sink): Promise<void> {
    return this.#ask(READY, sink, () => this.#wire.query(sql))
  }

  parse(name: string, text: string, types: readonly number[]): Promise<void> {
    return this.#step(['parseComplete'], undefined, () => this.#wire.parse({ name, text, types }))
  }

  bind(portal: string, statement: string, _: readonly Format[], given: readonly (Buffer | null)[]): Promise<void> {
    const values = given.map((value) => value?.toString() ?? null)
    return this.#step(['bindComplete'], undefined, () => this.#wire.bind({ portal, statement, values }))
  }

  async describeStatement(name: string): Promise<{ readonly fields: readonly Field[] | undefined }> {
    await this.#step(['rowDescription', 'noData'], undefined, () => this.#wire.describe({ type: 'S', name }))
    return { fields: this.#fields }
  }

  execute(portal: string, rows: number, sink: Sink): Promise<void> {
    return this.#step(['commandComplete', 'portalSuspended', 'emptyQuery'], sink, () => {
      this.#wire.describe({ type: 'P', name: portal })
      this.#wire.execute({ portal, rows })
    })
  }

  sync(sink: Sink): Promise<void> {
    return this.#ask(READY, sink, () => this.#wire.sync())
  }

  cancel(): void {
    const other = newWire()
    other.once('connect', () => other.cancel(this.pid, this.#secret))
    other.connect(this.#address.port, this.#address.host)
  }

  close(): Promise<void> {
    this.#closedBy ??= new Error('the session is closed')
    if (this.#call === undefined) this.#wire.end()
    else this.#wire.stream.destroy()
    return this.#closed
  }

  /** Of the extended protocol, where an error is the last message before Sync. */
  #step(lastMessages: Call['lastMessages'], sink: Sink | undefined, send: () => void): Promise<void> {
    return this.#ask([...lastMessages, 'error'], sink, () => {
      send()
      this.#wire.flush()
    })
  }

  #ask(lastMessages: Call['lastMessages'], sink: Sink | undefined, send: () => void): Promise<void> {
    if (this.#closedBy !== undefined) return Promise.reject(this.#closedBy)
    return new Promise((resolve, reject) => {
      this.#call = { sink, lastMessages, end: (error) => (error === undefined ? resolve() : reject(error)) }
      send()
    })
  }

  #end(error: Error | undefined): void {
    this.#call?.end(error)
    this.#call = undefined
  }

  #hear(message: Message): void {
    this.#tell(message, this.#call?.sink ?? this.#options.idleSink)
    if (this.#call?.lastMessages.includes(message.name)) this.#end(this.#call.error)
  }

  #tell(message: Message, sink: Sink | undefined): unknown {
    switch (message.name) {
      case 'backendKeyData':
        return ([this.pid, this.#secret] = [message.processID, message.secretKey])
      case 'readyForQuery':
        return (this.transactionStatus = message.status)
      case 'noData':
        return (this.#fields = undefined)
      case 'rowDescription':
        this.#fields = message.fields.map(fieldOf)
        return this.#call?.sink?.fields(this.#fields, [])
      case 'dataRow':
        return sink?.row(message.fields.map((text, i) => valueIn(this.#fields![i]!, text)))
      case 'commandComplete':
        return sink?.commandComplete(message.text)
      case 'emptyQuery':
      case 'portalSuspended':
      case 'copyDone':
        return sink?.[message.name]()
      case 'copyInResponse':
        return this.#copyFrom(sink!.copyIn(message.binary ? 1 : 0, message.columnTypes.length))
      case 'copyOutResponse':
        return sink?.copyOut(message.binary ? 1 : 0, message.columnTypes.length)
      case 'copyData':
        return sink?.copyData(message.chunk)
      case 'notification':
        return sink?.notification(message.processId, message.channel, message.payload)
      case 'notice': {
        const severity = message.severity as Notice['severity']
        return sink?.notice({ severity, code: message.code!, message: message.message, fields: fieldsOf(message) })
      }
      case 'error': {
        const error = new SqlError(message.code!, message.message, fieldsOf(message))
        if (message.severity === 'FATAL') this.#closedBy = error
        return this.#call === undefined ? this.#options.onTerminate(error) : (this.#call.error = error)
      }
      default:
        return undefined
    }
  }

  async #copyFrom(chunks: AsyncIterable<Buffer>): Promise<void> {
    for await (const chunk of chunks) this.#wire.sendCopyFromChunk(chunk)
    this.#wire.endCopyFrom()
  }
}

const newWire = (): Wire => new pg.Connection() as unknown as Wire

function fieldOf(column: Column): Field {
  const typeOid = oid(column.dataTypeID)
  return {
    name: column.name,
    tableOid: oid(column.tableID),
    columnNumber: column.columnID,
    type: { name: TYPE_NAMES.get(typeOid), output: String } as unknown as Type,
    typeOid,
    typeLength: column.dataTypeSize,
    typmod: column.dataTypeModifier,
  }
}

const valueIn = ({ typeOid }: Field, text: string | null): string | number | null =>
  text !== null && (typeOid === OID.int2 || typeOid === OID.int4) ? Number(text) : text

function fieldsOf(said: Said): ErrorFields {
  const { detail, hint, internalQuery, where: context, schema, table, column, dataType, constraint } = said
  const position = said.position === undefined ? undefined : Number(said.position)
  return { detail, hint, position, internalQuery, context, schema, table, column, dataType, constraint }
}
