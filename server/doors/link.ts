/**
 * A door's session. The door is a client of PostgreSQL's protocol inside the process, without a network between: so limits, the
 * passing on of a replica's writes and a change of role are those of any connection, and rows come as text wherever they were made.
 *
 *     run:  Parse Bind Describe Execute Flush  →  rows, to the reader  →  Sync
 *
 * Sync, which commits, is sent only when the reader has taken every row: a statement whose answer is refused has changed nothing.
 */

import type { Socket } from 'node:net'
import { Duplex } from 'node:stream'
import type { Passage } from '../../sql/session/nodes/passage.ts'
import { createByteWriter } from '../../sql/types/bytes.ts'
import { type ErrorFields, notSupported, SqlError, sqlError } from '../../sql/types/error.ts'
import { isPlainArray } from '../../sql/types/misc/vectors.ts'
import type { Type } from '../../sql/types/type.ts'
import { oid } from '../../storage/keys/brand.ts'
import type { Arrival, Listener } from '../listening/listener.ts'
import type { Connection } from '../pgwire/connection.ts'
import { beginMessage, endMessage } from '../pgwire/messages.ts'
import { FrameReader } from '../pgwire/reader.ts'
import { Output } from '../pgwire/writer.ts'

export type Parameter = string | null
export type TextRow = readonly (string | null)[]

export interface Column {
  readonly name: string
  readonly type: TypeName
}
export interface TypeName {
  /** Of a domain, here and in `element`: the type beneath it, which says how its values are written. */
  readonly oid: number
  /** pg_type.typname. */
  readonly name: string
  /** Of an array. */
  readonly element?: Pick<Type, 'oid' | 'delimiter'>
}

/** Takes a statement's rows. What it throws ends the statement and the session. */
export interface Reader {
  columns(columns: readonly Column[]): void
  /** From `at` on, each column's length (int32, -1: NULL) and text. The bytes are valid during the call only. */
  row(bytes: Buffer, at: number): void
  /** Asked while more rows may come. A promise: the statement waits for it. */
  flow?(): Promise<void> | undefined
}

export interface Outcome {
  /** SELECT, INSERT, CREATE TABLE … */
  readonly command: string
  /** Rows given or changed; 0 where the command has no count. */
  readonly count: number
}

export const PARAMETERS_MAX = 65_535
const char = (text: string): number => text.charCodeAt(0)
const [PARSE, BIND] = [char('P'), char('B')]
const RUN = Buffer.from('D\0\0\0\x06P\0E\0\0\0\x09\0\0\0\0\0H\0\0\0\x04', 'latin1')
const SYNC = Buffer.from('S\0\0\0\x04', 'latin1')
const DESCRIBE = Buffer.from('D\0\0\0\x06S\0H\0\0\0\x04', 'latin1')
const ANSWER = {
  row: char('D'),
  columns: char('T'),
  none: char('n'),
  parameters: char('t'),
  setting: char('S'),
} as const
const END = { complete: char('C'), empty: char('I'), error: char('E'), ready: char('Z') } as const
const ERROR_FIELDS = { D: 'detail', H: 'hint', s: 'schema', t: 'table', c: 'column', n: 'constraint' } as const
const DEAF: Reader = { columns: () => {}, row: () => {} }

/** A message is on its way, and this is told of the end of its answer. */
interface Awaited {
  readonly until: 'described' | 'complete' | 'ready'
  resolve(error: unknown): void
}

/** What a connection writes to. A stream would take a turn of the event loop for each answer; only a reader that is behind needs one. */
class Inlet extends Duplex {
  readonly #take: (bytes: Buffer) => Promise<void> | undefined
  #slow: Promise<void> | undefined

  constructor(take: (bytes: Buffer) => Promise<void> | undefined) {
    super()
    this.#take = take
  }
  override write(bytes: Buffer): boolean {
    if (this.writableLength > 0) return super.write(bytes)
    this.#slow = this.#take(bytes)
    // They are taken already, and count as unsent until the reader has caught up.
    return this.#slow === undefined || super.write(bytes)
  }
  override _write(bytes: Buffer, _: string, done: () => void): void {
    const slow = this.#slow ?? this.#take(bytes)
    this.#slow = undefined
    if (slow === undefined) done()
    else void slow.then(done)
  }
  override _read(): void {}
  override _final(done: () => void): void {
    done()
    this.destroy()
  }
}

export class Link {
  readonly #socket: Duplex = new Inlet((bytes) => this.#received(bytes))
  #connection!: Connection
  /** It outlives the session, which may end with its primary just after a commit. */
  #passage: Passage | undefined
  #reader = DEAF
  #awaited: Awaited | undefined
  #parameters: readonly TypeName[] = []
  /** The last RowDescription, and what it says: the next request is often the same statement. */
  #described: { readonly bytes: Buffer; readonly columns: readonly Column[] } | undefined
  #tag = ''
  #status = char('I')
  #error: unknown
  #isOver = false
  /** A statement has changed client_encoding: no text could be sent or read rightly any more. */
  #isGarbled = false

  static async open(listener: Listener, arrival: Arrival): Promise<Link> {
    const link = new Link()
    // A connection asks no more of its socket than any stream has.
    const socket = link.#socket as Socket
    socket.once('close', () => link.#over())
    try {
      link.#connection = await listener.attach(
        { socket, reader: new FrameReader(), output: new Output(socket) },
        arrival,
      )
    } catch (error) {
      socket.destroy()
      throw error
    }
    return link
  }

  async run(sql: string, parameters: readonly Parameter[] = [], reader = DEAF): Promise<Outcome> {
    await this.#exchange(statement(sql, parameters), 'complete', reader)
    const [, command = this.#tag, count = 0] = /^(\D+)(?: \d+)? (\d+)$/.exec(this.#tag) ?? []
    return { command, count: Number(count) }
  }

  /** For a door's own statements, whose rows are few. */
  async rows(sql: string, parameters: readonly Parameter[] = []): Promise<readonly TextRow[]> {
    const rows: TextRow[] = []
    let count = 0
    await this.#exchange(statement(sql, parameters), 'complete', {
      columns: (columns) => {
        count = columns.length
      },
      row: (bytes, at) => rows.push(textsOf(bytes, at, count)),
    })
    return rows
  }

  /** The first column of the first row. */
  async value(sql: string, parameters: readonly Parameter[] = []): Promise<string | null> {
    return (await this.rows(sql, parameters))[0]?.[0] ?? null
  }

  async describe(sql: string): Promise<{ parameters: readonly TypeName[]; columns: readonly Column[] }> {
    let columns: readonly Column[] = []
    await this.#exchange(statement(sql, undefined), 'described', {
      ...DEAF,
      columns: (described) => {
        columns = described
      },
    })
    return { parameters: this.#parameters, columns }
  }

  /** On a replica all of it is the primary's work. */
  async transaction<T>(work: () => Promise<T>, modes = ''): Promise<T> {
    await this.run(`begin ${modes}`)
    try {
      const result = await work()
      const isElsewhere = !this.#isOver && this.#connection.hasPassedOn
      await this.run('commit').catch((error: unknown) => Promise.reject(isElsewhere ? inDoubt(error) : error))
      return result
    } catch (error) {
      if (!this.#isOver && this.#status !== char('I')) await this.run('rollback')
      throw error
    }
  }

  /** On a replica. Rejects when no primary answers. */
  untilWritesAreHere(): Promise<void> | undefined {
    return this.#passage?.untilToldIsHere()
  }

  renew(): boolean {
    return !this.#isOver && this.#awaited === undefined && this.#connection.renew()
  }

  /** At any time: what runs is cancelled, what is open rolled back. */
  close(): void {
    if (this.#isOver) return
    this.#isOver = true
    if (this.#awaited !== undefined) this.#connection.session?.cancel()
    this.#socket.destroy()
  }

  async #exchange(message: Buffer, until: Awaited['until'], reader: Reader): Promise<void> {
    if (this.#isOver) throw this.#error ?? lost()
    if (this.#isGarbled) throw garbled()
    this.#error = undefined
    this.#tag = ''
    this.#reader = reader
    this.#passage = this.#connection.session?.passage
    const failure = await this.#send(message, until)
    const commitsElsewhere =
      !this.#isOver && this.#connection.hasPassedOn && this.#status === char('I') && this.#tag !== 'BEGIN'
    const atSync = this.#isOver ? (this.#error ?? lost()) : await this.#send(SYNC, 'ready')
    this.#reader = DEAF
    if (failure !== undefined) throw failure
    // A commit that was answered stands, though the session ends right after it.
    if (atSync !== undefined && this.#tag !== 'COMMIT') throw commitsElsewhere ? inDoubt(atSync) : atSync
    if (atSync !== undefined) this.#passage?.heardOfCommit()
  }

  /** Gives what has gone wrong until the end of its answer; a farewell that comes behind that is for the next message. */
  #send(message: Buffer, until: Awaited['until']): Promise<unknown> {
    return new Promise((resolve) => {
      this.#awaited = { until, resolve }
      this.#connection.received(message, 0, message.length)
    })
  }

  #settle(): void {
    const awaited = this.#awaited
    this.#awaited = undefined
    awaited?.resolve(this.#error)
  }

  #over(): void {
    this.#isOver = true
    if (this.#awaited !== undefined)
      this.#error ??= sqlError('08007', 'the session ended before its statement was answered')
    this.#settle()
  }

  /** Whole messages. Until the promise is kept the connection's output queues up, and then its statement waits. */
  #received(bytes: Buffer): Promise<void> | undefined {
    try {
      for (let at = 0; at < bytes.length;) {
        const end = at + 1 + bytes.readInt32BE(at + 1)
        if (this.#isGarbled && bytes[at] === ANSWER.row) throw garbled()
        if (bytes[at] === ANSWER.row) this.#reader.row(bytes, at + 7)
        else this.#message(bytes[at]!, bytes, at + 5, end)
        at = end
      }
      // After the last row comes the commit, which a reader that gives up could no longer prevent.
      if (this.#awaited?.until !== 'complete') return undefined
      return this.#reader.flow?.()?.catch((error: unknown) => this.#refuse(error))
    } catch (error) {
      this.#refuse(error)
      return undefined
    }
  }

  #refuse(error: unknown): void {
    this.#error ??= error
    this.close()
  }

  #message(type: number, bytes: Buffer, at: number, end: number): void {
    const until = this.#awaited?.until
    switch (type) {
      case ANSWER.parameters:
        this.#parameters = Array.from({ length: bytes.readUInt16BE(at) }, (_, i) =>
          this.#type(bytes.readUInt32BE(at + 2 + 4 * i)),
        )
        break
      case ANSWER.columns:
      case ANSWER.none:
        this.#reader.columns(type === ANSWER.none ? [] : this.#columns(bytes, at, end))
        if (until === 'described') this.#settle()
        break
      case ANSWER.setting: {
        const [name, value] = bytes.toString('latin1', at, end).split('\0')
        if (name === 'client_encoding') this.#isGarbled = value !== 'UTF8'
        break
      }
      case END.complete:
      case END.empty:
        this.#tag = bytes.toString('latin1', at, end - 1)
        if (until === 'complete') this.#settle()
        break
      case END.error:
        this.#error ??= errorOf(bytes.toString('utf8', at, end))
        if (until !== 'ready') this.#settle()
        break
      case END.ready:
        this.#status = bytes[at]!
        if (until === 'ready') this.#settle()
        break
      default:
    }
  }

  #columns(bytes: Buffer, start: number, end: number): readonly Column[] {
    // Only a change of the catalog renames a type. It ends the session with its request, but not before.
    if (this.#status !== char('I') || this.#described?.bytes.compare(bytes, start, end) !== 0)
      this.#described = { bytes: Buffer.from(bytes.subarray(start, end)), columns: this.#readColumns(bytes, start) }
    return this.#described.columns
  }

  #readColumns(bytes: Buffer, start: number): readonly Column[] {
    const columns: Column[] = []
    for (let left = bytes.readUInt16BE(start), at = start + 2; left > 0; left--) {
      const end = bytes.indexOf(0, at)
      columns.push({ name: bytes.toString('utf8', at, end), type: this.#type(bytes.readUInt32BE(end + 7)) })
      at = end + 19
    }
    return columns
  }

  #type(number: number): TypeName {
    const { typeContext } = this.#connection.session!
    try {
      const beneath = (type: Type): Type => (type.baseOid === undefined ? type : typeContext.type(type.baseOid))
      const type = typeContext.type(oid(number))
      const base = beneath(type)
      const told = { oid: base.oid, name: type.name }
      return !isPlainArray(base) ? told : { ...told, element: beneath(typeContext.type(base.elementOid)) }
    } catch {
      // Made on the primary, and not here yet.
      return { oid: number, name: 'unknown' }
    }
  }
}

const garbled = (): SqlError => notSupported('a client_encoding other than UTF8 through this door')
/** A session here hears how its commit has ended before it ends itself. One on the primary may commit behind that. */
const inDoubt = (error: unknown): unknown =>
  error instanceof SqlError && error.code === '57P01'
    ? sqlError('08007', 'the session ended before its commit was answered', { detail: error.message })
    : error

const lost = (): SqlError => sqlError('57P01', 'the session has ended')

/** Without parameters it is only described. */
function statement(sql: string, parameters: readonly Parameter[] | undefined): Buffer {
  if (sql.includes('\0')) throw sqlError('22021', 'invalid byte sequence for encoding "UTF8": 0x00')
  const to = createByteWriter(256)
  const parse = beginMessage(to, PARSE)
  to.uint8(0)
  to.text(sql)
  to.uint8(0)
  to.int16(0)
  endMessage(to, parse)
  if (parameters !== undefined) {
    if (parameters.length > PARAMETERS_MAX)
      throw sqlError('54023', `a statement can have at most ${PARAMETERS_MAX} parameters`)
    const bind = beginMessage(to, BIND)
    to.int32(0)
    to.uint8(parameters.length >> 8)
    to.uint8(parameters.length & 0xff)
    for (const parameter of parameters) {
      const length = to.reserve(4)
      if (parameter !== null) to.text(parameter)
      to.setInt32(length, parameter === null ? -1 : to.length - length - 4)
    }
    to.int16(0)
    endMessage(to, bind)
  }
  to.bytes(parameters === undefined ? DESCRIBE : RUN)
  return to.buffer.subarray(0, to.length)
}

export function textsOf(bytes: Buffer, start: number, count: number): TextRow {
  const texts: (string | null)[] = []
  for (let at = start; texts.length < count;) {
    const length = bytes.readInt32BE(at)
    at += 4
    texts.push(length < 0 ? null : bytes.toString('utf8', at, (at += length)))
  }
  return texts
}

function errorOf(body: string): SqlError {
  const said = new Map(body.split('\0').map((field) => [field.slice(0, 1), field.slice(1)]))
  const fields: ErrorFields = Object.fromEntries(
    Object.entries(ERROR_FIELDS).map(([code, name]) => [name, said.get(code)]),
  )
  return sqlError(said.get('C')!, said.get('M')!, {
    ...fields,
    position: said.has('P') ? Number(said.get('P')) : undefined,
  })
}
