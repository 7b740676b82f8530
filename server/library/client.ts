/** node-postgres' client as a session of the store, wherever that is open: in this process, or behind another one's socket. */

import type { Socket } from 'node:net'
import { Stream } from 'node:stream'
import pg from 'pg'
import { A_LISTEN, AT_REST, HOLDS } from '../../sql/session/session.ts'
import { MOVED_TO } from '../../sql/session/settings/cluster.ts'
import { settingDefinition } from '../../sql/session/settings/definitions.ts'
import { notSupported } from '../../sql/types/error.ts'
import { DOOR_PORT } from '../listening/visitors.ts'
import type { DatabaseOptions } from './config.ts'
import { DirectCall } from './direct.ts'
import { LocalConnection, TRANSACTION } from './local-connection.ts'
import { withVectors } from './parameters.ts'
import type { Place } from './place.ts'
import { reported } from './reported.ts'
import type { Outcome, Target, Values } from './runner.ts'
import { parsersFor } from './values.ts'

export type Places = Pick<Place, 'find'> & Partial<Pick<Place, 'noteVisit'>>
type Connected = (error: Error | null, client?: pg.Client) => void

/** What node-postgres says of a query that it has not sent. */
const UNSENT = 'Client has encountered a connection error and is not queryable'

/** Of a program's settings those that any session may choose, as options of a connection. */
const sessionOptions = (settings: DatabaseOptions['settings']): string[] =>
  [...settings]
    .filter(
      ([name]) => name !== MOVED_TO && (settingDefinition(name)?.context ?? (name.includes('.') && 'user')) === 'user',
    )
    .map(([name, value]) => `-c ${`${name}=${value}`.replace(/[\s\\]/g, '\\$&')}`)

/** pg-copy-streams reads and writes the socket itself. Once it had begun without one, the client would answer nothing more. */
function queryWithoutSocket(this: Client, ...args: unknown[]): unknown {
  const [query] = args
  if (query instanceof Stream && 'text' in query && /^\s*copy\b/i.test(String(query.text)))
    throw reported(notSupported('pg-copy-streams in the process that has the store'), 'ERROR')
  return Reflect.apply(pg.Client.prototype.query, this, args)
}

/** Of a socket to another process: it keeps the program alive until the answer has come, also where its session is at rest. */
function queryBySocket(this: Client, ...args: unknown[]): unknown {
  this.socket?.ref()
  return Reflect.apply(pg.Client.prototype.query, this, args)
}
function endBySocket(this: Client, ...args: unknown[]): unknown {
  this.socket?.ref()
  return Reflect.apply(pg.Client.prototype.end, this, args)
}

export class Client extends pg.Client implements Target {
  /** Set by the pool. */
  declare release: (isBroken?: boolean) => void
  /** Set by node-postgres: it has no query under way. */
  declare readyForQuery: boolean
  declare connectionParameters: { options: string | undefined }
  hasEnded = false
  /** What has ended with it, in words for a person. */
  loss: string | undefined
  /** The first thing that the pool has seen it hold. Looking for temporary tables takes longer than a query. */
  hasHeld: string | undefined
  /** Who has it goes on in another session when this one ends. */
  isReplaceable = false
  readonly #place: Places
  readonly #settings: DatabaseOptions['settings']
  #local: LocalConnection | undefined
  /** As it was last told. */
  #held: string | undefined
  /** The last queued statement, until it ends. One may have to ask for its parameters' types first, and none may overtake it. */
  #last: Promise<Outcome> | undefined
  #isAtRest = false

  constructor(place: Places, { user, database, vectors, settings }: DatabaseOptions) {
    // A database that has moved lets in only who says this when connecting.
    const options = settings.get(MOVED_TO) === '' ? `-c ${MOVED_TO}=` : ''
    // What the environment says of servers is not about this one.
    const server = { host: 'localhost', port: DOOR_PORT, ssl: false, password: '', options }
    super({ ...server, user, database, types: parsersFor(vectors) })
    this.#place = place
    this.#settings = settings
    // The error itself reaches the program through its running or next query.
    this.on('error', () => {
      this.hasEnded = true
      this.loss ??= this.isInTransaction ? TRANSACTION : this.#held
    })
    this.on('drain', () => {
      if (this.#isAtRest) this.unref()
    })
  }

  /** A closed one would put each `ref` off until it connects. */
  get socket(): Pick<Socket, 'ref' | 'unref'> | undefined {
    return this.hasEnded ? undefined : (this.connection as unknown as Socket)
  }
  /** The pool gives it out. */
  ref(): void {
    this.#isAtRest = false
    this.socket?.ref()
  }
  /** The pool has it back. The program may end by itself then, as when it has the store, unless it listens to another process. */
  unref(): void {
    this.#isAtRest = true
    if (this.readyForQuery && this.#held !== A_LISTEN) this.socket?.unref()
  }

  override connect(): Promise<pg.Client>
  override connect(callback: Connected): void
  override connect(callback?: Connected): Promise<pg.Client> | undefined {
    const connected = this.#find().then(() => super.connect())
    if (callback === undefined) return connected.then(() => this)
    connected.then(() => callback(null, this), callback)
    return undefined
  }

  async #find(): Promise<void> {
    const way = await this.#place.find()
    if ('store' in way) {
      this.#local = new LocalConnection(way.store.database, way.store.wakefulness)
      Object.assign(this, { connection: this.#local, query: queryWithoutSocket })
    } else {
      this.host = way.socket
      this.once('connect', () => this.#place.noteVisit?.(this))
      Object.assign(this, { query: queryBySocket, end: endBySocket })
      // The store was opened with another's settings.
      const { connectionParameters: said } = this
      said.options = [...sessionOptions(this.#settings), said.options ?? ''].join(' ').trimStart()
    }
    this.connection.on('parameterStatus', ({ parameterName, parameterValue }: Record<string, string>) => {
      if (parameterName === HOLDS) this.#held = parameterValue || undefined
    })
  }

  get isInTransaction(): boolean {
    // Direct calls go past node-postgres.
    const status = this.#local?.session?.transactionStatus ?? this.getTransactionStatus()
    return status === 'T' || status === 'E'
  }
  /** As `Session.holds`, of an idle session. */
  get holds(): string | undefined {
    if (this.#local === undefined) return this.#held
    return this.#local.isIdle && !this.isInTransaction ? this.#local.session?.holds?.() : undefined
  }

  /** What has failed so was never begun, and the session held nothing: it has ended just before, and another can take its place. */
  hasMissed(error: unknown): boolean {
    if (this.#local !== undefined || this.#held !== undefined || this.isInTransaction) return false
    const { severity, code, detail, message } = error as pg.DatabaseError
    // A statement may raise any code and text, but nothing fatal.
    if (severity !== undefined) return severity === 'FATAL' && detail === AT_REST
    return code === 'EPIPE' || message === UNSENT
  }

  run(text: string, values: Values, isSingle = false): Promise<Outcome> {
    const local = this.#local
    const mayBeSeveral = !isSingle && values.length === 0
    if (mayBeSeveral || this.#last !== undefined || local?.isIdle !== true || !this.readyForQuery)
      return this.#queued(text, values, isSingle)
    return local.call(new DirectCall(this, local, text, values))
  }

  async #queued(text: string, values: Values, isSingle: boolean): Promise<Outcome> {
    const send = (): Promise<Outcome> => this.#send(text, values, isSingle)
    const outcome = this.#last?.then(send, send) ?? send()
    this.#last = outcome
    try {
      return await outcome
    } finally {
      if (this.#last === outcome) this.#last = undefined
    }
  }

  async #send(text: string, values: Values, isSingle: boolean): Promise<Outcome> {
    // Unlike a connection that breaks under way, this leaves no doubt.
    if (this.hasEnded) throw Object.assign(new Error(UNSENT), { code: '08003' })
    const given = values.length === 0 ? [] : await withVectors(this, text, values)
    const query = { text, values: given, ...(isSingle && { queryMode: 'extended' }) }
    const result: pg.QueryResult | pg.QueryResult[] = await this.query(query)
    // Several statements in one text have as many results.
    return Array.isArray(result) ? result.at(-1)! : result
  }
}
