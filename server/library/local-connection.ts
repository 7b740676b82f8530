/**
 * What node-postgres takes for its connection to a server is a session in this process: its messages become calls, and the
 * answers its events, without a socket or a byte of protocol. So a program gets from the library what it would get from a server.
 *
 *     pg.Client ── parse, bind, execute, sync ──▶ LocalConnection ──▶ Session
 *     pg.Client ◀── rowDescription, dataRow … ─── LocalConnection ◀── Sink
 *
 * What was asked is done behind the caller's back, in order; after an error everything up to the next sync is left out.
 */
import { EventEmitter } from 'node:events'
import { setImmediate as nextTurn } from 'node:timers/promises'
import {
  type Database,
  type Field,
  type Format,
  HOLDS,
  type MaybePromise,
  type Session,
  type Sink,
} from '../../sql/session/session.ts'
import { type Notice, SqlError, sqlError } from '../../sql/types/error.ts'
import type { Row } from '../../sql/types/value.ts'
import { commandLineSettings } from '../pgwire/startup-packet.ts'
import { LocalStream } from './local-stream.ts'
import { reported } from './reported.ts'
import type { Wakefulness } from './wakefulness.ts'

/** After so many statements other work has its turn, however quickly they come. */
const STATEMENTS_PER_TURN = 100
const NO_FORMATS: readonly Format[] = []
const BINARY: Format = 1
const TEXT: Format = 0
/** Among what a session holds. */
export const TRANSACTION = 'an open transaction'

interface Statement {
  readonly text: string
  readonly name?: string
  readonly types?: unknown
}
interface Binding {
  readonly portal?: string
  readonly statement?: string
  readonly values?: readonly unknown[] | null
  readonly valueMapper?: (value: unknown) => Buffer | string | null
}
interface Named {
  readonly type: 'S' | 'P'
  readonly name?: string
}

interface Work {
  /** A query or sync: the end of what an error leaves out. */
  readonly isBarrier: boolean
  run(session: Session): MaybePromise<void>
}

export class LocalConnection extends EventEmitter implements Sink {
  // node-postgres keeps its own books here.
  readonly parsedStatements: Record<string, string> = {}
  readonly submittedNamedStatements: Record<string, string> = {}
  /** Without it, a client's `end` does nothing. */
  _connecting = false
  readonly stream = new LocalStream((error) => this.#end(error))
  readonly #database: Database
  readonly #wakefulness: Wakefulness | undefined
  #session: Session | undefined
  #queue: Work[] = []
  #isBusy = false
  /** The session is in the middle of a statement, or of its commit. */
  #isWorking = false
  /** Ended meanwhile: it is closed when that work has stopped. */
  #ending: Session | undefined
  #isSkipping = false
  #done = 0
  #fields: readonly Field[] | undefined
  #portal = ''
  #isSimple = false

  constructor(database: Database, wakefulness?: Wakefulness) {
    super()
    this.#wakefulness = wakefulness
    this.#database = database
  }

  connect(): void {
    this._connecting = true
    queueMicrotask(() => this.emit('connect'))
  }

  startup({ user, database, ...rest }: Readonly<Record<string, string>>): void {
    this.#start(user!, database!, rest).catch((error: unknown) => {
      this.#tell('errorMessage', reported(error, 'FATAL'))
      this.#end()
    })
  }
  async #start(user: string, database: string, { options = '', ...rest }: Record<string, string>): Promise<void> {
    const parameters = new Map([...commandLineSettings(options), ...Object.entries(rest)])
    this.#session = await this.#database.connect({
      user,
      database,
      parameters,
      clientAddress: undefined,
      clientPort: undefined,
      idleSink: this,
      onTerminate: (error, hasCommitted) => {
        if (hasCommitted === true && this.#isWorking)
          this.#queue.unshift({ isBarrier: true, run: () => this.#terminated(error) })
        else this.#terminated(error)
      },
    })
    // It was ended meanwhile.
    if (!this.stream.writable) return this.#end()
    this.emit('backendKeyData', { processID: this.#session.pid, secretKey: this.#session.secret })
    this.emit('readyForQuery', { status: 'I' })
  }
  #terminated(error: Error): void {
    if (!this.stream.writable) return
    const session = this.#session
    const holds = session?.transactionStatus === 'I' ? session.holds?.() : session && TRANSACTION
    if (holds !== undefined) this.parameterStatus(HOLDS, holds)
    this.#tell('errorMessage', reported(error, 'FATAL'))
    this.#end()
  }

  query(text: string): void {
    this.#add(true, (session) => {
      this.#isSkipping = false
      this.#isSimple = true
      return after(session.query(text, this), () => this.#ready())
    })
    this.#runSoon()
  }
  // Wherever something may be left out, node-postgres takes null as well.
  parse({ name, text, types }: Statement): void {
    // Queries also carry the parsers of their results under this name.
    const parameters = Array.isArray(types) ? types : []
    this.#add(false, (session) =>
      after(session.parse(name ?? '', text, parameters), () => void this.emit('parseComplete')),
    )
  }
  bind({ portal, statement, values, valueMapper = (value) => value as string }: Binding): void {
    // Taken now: the program may change them.
    const taken = values?.map(valueMapper) ?? []
    const formats = taken.some(Buffer.isBuffer)
      ? taken.map((value) => (Buffer.isBuffer(value) ? BINARY : TEXT))
      : NO_FORMATS
    const bytes = taken.map((value) => (value == null ? null : Buffer.from(value)))
    this.#add(false, (session) => {
      this.#fields = undefined
      return after(
        session.bind(portal ?? '', statement ?? '', formats, bytes, NO_FORMATS),
        () => void this.emit('bindComplete'),
      )
    })
  }
  describe({ type, name }: Named): void {
    this.#add(false, (session) => {
      const tell = (fields: readonly Field[] | undefined): void => {
        if (fields === undefined) this.emit('noData')
        else this.#describe(fields)
      }
      if (type === 'P') return after(session.describePortal(name ?? ''), ({ fields }) => tell(fields))
      return after(session.describeStatement(name ?? ''), ({ parameters, fields }) => {
        this.emit('parameterDescription', { dataTypeIDs: parameters })
        tell(fields)
      })
    })
  }
  execute(asked?: { readonly portal?: string; readonly rows?: number }): void {
    const [portal, rows] = [asked?.portal ?? '', asked?.rows ?? 0]
    this.#add(false, (session) => {
      this.#isSimple = false
      this.#portal = portal
      return session.execute(portal, rows, this)
    })
  }
  close({ type, name }: Named): void {
    this.#add(false, (session) => {
      if (type === 'S') session.closeStatement(name ?? '')
      else session.closePortal(name ?? '')
      this.emit('closeComplete')
    })
  }
  flush(): void {
    this.#runSoon()
  }
  sync(): void {
    this.#add(true, (session) => {
      this.#isSkipping = false
      return after(session.sync(this), () => this.#ready())
    })
    this.#runSoon()
  }
  end(): void {
    if (this.#session === undefined) this.#end()
    this.#add(true, () => {
      this.#isWorking = false
      this.#end()
    })
    this.#runSoon()
  }
  sendCopyFromChunk(chunk: Uint8Array): void {
    this.stream.give(chunk)
  }
  endCopyFrom(): void {
    this.stream.end()
  }
  sendCopyFail(reason: string): void {
    this.stream.fail(reason)
  }
  ref(): void {}
  unref(): void {}

  get session(): Pick<Session, 'transactionStatus' | 'holds'> | undefined {
    return this.#session
  }
  get isIdle(): boolean {
    return !this.#isBusy && this.#session !== undefined
  }

  /** Runs one statement and its sync past node-postgres, on an idle connection. Whatever is asked meanwhile waits. */
  async call<Call extends Pick<Work, 'run'>>(call: Call): Promise<Call> {
    const session = this.#session!
    this.#isBusy = true
    // Never on the caller's stack: that may be a listener in the middle of another statement.
    await (++this.#done % STATEMENTS_PER_TURN === 0 ? nextTurn() : undefined)
    try {
      if (this.#session === undefined) throw sqlError('57P01', 'terminating connection due to administrator command')
      this.#isWorking = true
      try {
        const running = call.run(session)
        if (running !== undefined) await this.#awake(running)
      } catch (error) {
        if (!(error instanceof SqlError)) session.fail()
        throw error
      } finally {
        const committing = session.sync(this)
        if (committing !== undefined) await this.#awake(committing)
      }
      return call
    } catch (error) {
      throw reported(error, 'ERROR')
    } finally {
      this.#run()
    }
  }

  #awake<T>(waiting: Promise<T>): Promise<T> {
    this.#wakefulness?.until(waiting)
    return waiting
  }

  // -- work in its order -----------------------------------------------------------------------------------------

  #add(isBarrier: boolean, run: Work['run']): void {
    this.#queue.push({ isBarrier, run })
  }
  #runSoon(): void {
    if (this.#isBusy) return
    this.#isBusy = true
    if (++this.#done % STATEMENTS_PER_TURN === 0) setImmediate(this.#run)
    else queueMicrotask(this.#run)
  }
  readonly #run = (): void => {
    while (this.#queue.length > 0 && this.#session !== undefined) {
      const work = this.#queue.shift()!
      if (this.#isSkipping && !work.isBarrier) continue
      this.#isWorking = true
      try {
        const waiting = work.run(this.#session)
        if (waiting === undefined) continue
        this.#awake(waiting).then(this.#run, (error: unknown) => {
          this.#failed(error, work)
          this.#run()
        })
        return
      } catch (error) {
        this.#failed(error, work)
      }
    }
    this.#isBusy = this.#isWorking = false
    const ending = this.#ending
    this.#ending = undefined
    if (ending !== undefined) this.#close(ending)
  }
  #failed(error: unknown, { isBarrier }: Work): void {
    if (this.#session === undefined) return
    // The session has put its transaction in order where the error is its own.
    if (!(error instanceof SqlError)) this.#session.fail()
    // pg-cursor answers the error with a sync, and listens for that one's answer only when the program closes it.
    if (!isBarrier && !this.#queue.some((work) => work.isBarrier)) this.#add(true, () => nextTurn())
    this.#tell('errorMessage', reported(error, 'ERROR'))
    if (isBarrier) this.#ready()
    else this.#isSkipping = true
  }
  #ready(): void {
    if (this.#session !== undefined) this.emit('readyForQuery', { status: this.#session.transactionStatus })
  }
  #end(error?: Error): void {
    const session = this.#session
    if (session === undefined && !this.stream.writable) return
    this.#session = undefined
    this.stream.writable = false
    this.#queue = []
    if (error !== undefined) this.emit('error', error)
    if (session === undefined || !this.#isWorking) {
      this.#close(session)
      return
    }
    // Closed now, the rest of its statements would go on in a transaction of their own.
    this.#ending = session
    session.terminate()
    this.stream.fail('the connection has ended')
    this.stream.resume()
  }
  #close(session: Session | undefined): void {
    Promise.resolve(session?.close()).then(
      () => this.emit('end'),
      (reason: unknown) => this.emit('error', reason),
    )
  }

  // -- answers ---------------------------------------------------------------------------------------------------

  /** Where no statement can fail for what a listener throws, as in another session's commit: it is uncaught, as with a socket. */
  #tell(event: string, message: object): void {
    try {
      this.emit(event, message)
    } catch (error) {
      queueMicrotask(() => {
        throw error
      })
    }
  }
  #describe(fields: readonly Field[]): void {
    this.#fields = fields
    this.emit('rowDescription', { fields: fields.map(described) })
  }
  /** In the extended protocol whoever wants them has asked before. */
  fields(fields: readonly Field[]): void {
    if (this.#isSimple) this.#describe(fields)
    else this.#fields = fields
  }
  row(values: Row): void {
    if (this.#session === undefined) return
    const fields = (this.#fields ??= this.#fieldsOfPortal())
    const context = this.#session.typeContext
    const texts = values.map((value, i) => (value === null ? null : fields[i]!.type.output(value, context)))
    this.emit('dataRow', { fields: texts })
  }
  #fieldsOfPortal(): readonly Field[] {
    const portal = this.#session!.describePortal(this.#portal)
    if (portal instanceof Promise || portal.fields === undefined)
      throw sqlError('XX000', 'a row came before the description of its columns')
    return portal.fields
  }
  flow(): Promise<void> | undefined {
    return this.stream.paused
  }
  commandComplete(text: string): void {
    this.#fields = undefined
    this.emit('commandComplete', { text })
  }
  emptyQuery(): void {
    this.emit('emptyQuery')
  }
  portalSuspended(): void {
    this.emit('portalSuspended')
  }
  notice(notice: Notice): void {
    this.emit('notice', reported(notice, notice.severity))
  }
  parameterStatus(parameterName: string, parameterValue: string): void {
    this.emit('parameterStatus', { parameterName, parameterValue })
  }
  notification(processId: number, channel: string, payload: string): void {
    this.#tell('notification', { processId, channel, payload })
  }
  copyIn(): AsyncIterable<Buffer> {
    const given = this.stream.receive()
    this.emit('copyInResponse', {})
    return given
  }
  copyOut(): void {}
  copyData(bytes: Uint8Array): void {
    this.emit('copyData', { chunk: bytes })
  }
  copyDone(): void {}
}

export function after<T>(value: MaybePromise<T>, then: (value: T) => MaybePromise<void>): MaybePromise<void> {
  return value instanceof Promise ? value.then(then) : then(value)
}

const described = (field: Field): object => ({
  name: field.name,
  tableID: field.tableOid,
  columnID: field.columnNumber,
  dataTypeID: field.typeOid,
  dataTypeSize: field.typeLength,
  dataTypeModifier: field.typmod,
  format: 'text',
})
