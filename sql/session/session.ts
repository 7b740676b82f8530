/**
 * One connection's SQL: statements, portals, transaction, settings. The server (or an embedding program) calls these
 * methods one at a time and in order; each is a protocol message's meaning without its bytes.
 *
 * Methods return undefined when they finished at once and a promise only when they had to wait, so that a pipelined
 * point query is answered within one turn of the event loop. When a method throws (or rejects with) SqlError the session
 * has already put its transaction in order ('E' inside a block, rolled back outside); the server sends the error and, in
 * the extended protocol, skips to Sync.
 */

import type { Oid } from '../../storage/keys/brand.ts'
import type { LentSocket } from '../executor/exchange/loans.ts'
import type { Notice } from '../types/error.ts'
import type { Type, TypeContext } from '../types/type.ts'
import type { Row } from '../types/value.ts'
import type { ClusterFigures } from './nodes/cluster.ts'
import type { Passage } from './nodes/passage.ts'
import type { Layer } from './settings/settings.ts'

export type MaybePromise<T> = T | Promise<T>
/** 0 text, 1 binary. */
export type Format = 0 | 1

/** A result column, as RowDescription describes it. */
export interface Field {
  readonly name: string
  readonly tableOid: Oid
  readonly columnNumber: number
  readonly type: Type
  /** The oid to report (a domain reports its base type). */
  readonly typeOid: Oid
  /** Only a function's variables learn of it. */
  readonly domain?: Oid
  readonly typeLength: number
  readonly typmod: number
}

/** What a line of the log tells of the session that it is about. */
export interface LoggedSession {
  readonly user: string
  readonly database: string
  readonly application?: string | undefined
  /** Its address; undefined: a socket of this machine. */
  readonly client?: string | undefined
  readonly port?: number | undefined
  /** Milliseconds since 1970. */
  readonly startedAt: number
  /** How many lines there are about it; whoever writes them counts. */
  readonly lines: { count: number }
  readonly code?: string | undefined
}

export interface Session {
  readonly pid: number
  /** For CancelRequest. */
  readonly secret: number
  /** What ParameterStatus reports at start-up, in order. Later changes go through `Sink.parameterStatus`. */
  readonly reportedParameters: ReadonlyMap<string, string>
  readonly transactionStatus: 'I' | 'T' | 'E'
  /** For encoding values: the session's settings and type look-up. Stable object, contents change. */
  readonly typeContext: TypeContext
  readonly logged: LoggedSession
  /** In a cluster, before each message: a promise when what is here may be out of date, and the message has to wait. */
  readonly confirm: (() => Promise<void> | undefined) | undefined
  /** In a cluster: what another node has to answer. */
  readonly passage: Passage | undefined

  /** A simple Query: any number of statements. */
  query(sql: string, sink: Sink): MaybePromise<void>

  parse(name: string, sql: string, parameterTypes: readonly Oid[], rowsDigest?: string): MaybePromise<void>
  /** For `parse` on another node, which throws 0A000 for other rows (nodes/signature.ts). undefined: there is no such statement. */
  signatureOf?(name: string): Signature | undefined
  /** `values[i]` is valid only during the call; null is NULL. Formats as in Bind: none, one for all, or one each. */
  bind(
    portal: string,
    statement: string,
    formats: readonly Format[],
    values: readonly (Buffer | null)[],
    resultFormats: readonly Format[],
  ): MaybePromise<void>
  /** Prepares a call of the function, with a parameter for each of its arguments. Throws 42883. */
  parseCall(name: string, fn: Oid): MaybePromise<void>
  /** How many values a Bind of the statement has to bring; undefined: there is no such statement. */
  parameterCount(name: string): number | undefined
  describeStatement(
    name: string,
  ): MaybePromise<{ readonly parameters: readonly Oid[]; readonly fields: readonly Field[] | undefined }>
  describePortal(
    name: string,
  ): MaybePromise<{ readonly fields: readonly Field[] | undefined; readonly formats: readonly Format[] }>
  /** maxRows 0: all. Ends with sink.commandComplete, portalSuspended or emptyQuery. `mayBeFollowed`: by more than a Sync. */
  execute(portal: string, maxRows: number, sink: Sink, mayBeFollowed?: boolean): MaybePromise<void>
  closeStatement(name: string): void
  closePortal(name: string): void
  /** Ends the implicit transaction (commits it, or rolls back after an error). */
  sync(sink: Sink): MaybePromise<void>
  /** The extended-protocol message before Sync failed outside this session (a malformed message): same clean-up as an own error. */
  fail(): void

  /**
   * Between transactions, for a door that lets one session serve request after request: frees advisory locks and forgets sequences'
   * values. True: nothing else tells it from a session that begins now.
   */
  renew(): boolean
  /** Between transactions: what would be lost with this session, in words for a person. undefined: nothing. */
  holds?(): string | undefined

  /**
   * Its connection keeps asking, and another thread may take it over for a while. Gives after how many more transactions it is to be
   * offered again; 0: never.
   */
  offer?(connection: Lendable): number

  /** Ends the running statement with 57014. May be called at any time. */
  cancel(): void
  /** Ends the session: running statement and everything after fail with 57P01. */
  terminate(): void
  /** Rolls back, releases everything. */
  close(): MaybePromise<void>
}

/** Whom a connection tells while another thread has its socket. */
export interface Away {
  /** Something was passed, and its answer is waited for. */
  readonly isAsked: boolean
  /** One character a byte. `isBetween`: the connection expects a new transaction or statement, and nothing else. */
  answered(answer: string, isBetween: boolean): void
  /** It has something to send or to read beyond that, or is to end. */
  recall(): void
}

/** A connection whose socket another thread can read and write. */
export interface Lendable {
  /** Which core of this machine its client last sent from, if that is known. */
  readonly clientCore: number | undefined
  /** From a timer: lets the socket be, and says which it is. undefined: it is in the middle of something, or cannot. */
  leave(away: Away): LentSocket | undefined
  /** Messages that the other thread has read, up to a Sync or a Query; one character a byte. */
  pass(messages: string): void
  /** The client has prepared it on another node: what the session has by that name is an older one. */
  isElsewhere(statement: string): boolean
  /** The other thread has made this the unnamed statement. */
  parsed(sql: string, types: readonly Oid[]): void
  /** It has answered a Query, which ends the unnamed statement. */
  forgetUnnamed(): void
  /** A Sync behind what the other thread has answered. */
  passSync(): void
  /** Ends it with this error, once its socket is back. */
  terminate(error: Error): void
  /** With what the other thread has read and not answered, and what it has answered and not sent. */
  comeBack(unread: Uint8Array, unsent: Uint8Array): void
  /** The other thread has ended; nobody knows what it had read. */
  lose(error: Error): void
}

/** Where a session's answers go: the server encodes them, an embedded caller collects them. */
export interface Sink {
  /** Before the first row of a simple query's result, and for FETCH, SHOW, EXPLAIN …; in the extended protocol the server has it from Describe and ignores it. */
  fields(fields: readonly Field[], formats: readonly Format[]): void
  /** One DataRow; `values` may be reused by the caller after the call. */
  row(values: Row): void
  /** undefined: go on. A promise: the client is slow, wait for it before more rows. Asked once a batch. */
  flow(): Promise<void> | undefined
  commandComplete(tag: string): void
  emptyQuery(): void
  portalSuspended(): void
  notice(notice: Notice): void
  parameterStatus(name: string, value: string): void
  notification(pid: number, channel: string, payload: string): void
  /** Sends CopyInResponse and gives the client's chunks; ends on CopyDone; throws 57014 on CopyFail and 08P01 on anything else. */
  copyIn(format: Format, columns: number): AsyncIterable<Buffer>
  copyOut(format: Format, columns: number): void
  /** One CopyData message: `bytes` is copied. */
  copyData(bytes: Uint8Array): void
  copyDone(): void
}

/** What the server asks of a database before there is a session. */
export interface Role {
  readonly oid: Oid
  readonly name: string
  readonly canLogin: boolean
  readonly superuser: boolean
  /** SCRAM-SHA-256$… or md5… as pg_authid.rolpassword, or undefined. */
  readonly password: string | undefined
  readonly validUntil: Date | undefined
  /** -1: no limit. */
  readonly connectionLimit: number
  /** What ALTER ROLE … SET has said for all databases, as name=value. */
  readonly settings?: readonly string[] | undefined
  /** No rule lets it in on trust: it is another node's, which may act as anybody. */
  readonly mustProve?: boolean
}

/** The parameter by which a library's session is told what it `holds`, whenever that changes. Empty: nothing. */
export const HOLDS = 'alopex.holds'
export const A_LISTEN = 'a LISTEN'
/** The detail of such a session's last error, where all that it had begun is answered. */
export const AT_REST = 'No statement was under way.'

export interface ConnectOptions {
  readonly user: string
  readonly database: string
  /** Start-up parameters other than user and database (application_name, options' -c settings, …). Throws 22023, 42704 for bad ones. */
  readonly parameters: ReadonlyMap<string, string>
  /** For pg_stat_activity: undefined for an embedded session. */
  readonly clientAddress: string | undefined
  readonly clientPort: number | undefined
  /** The one that the client has connected to, where that is known. */
  readonly serverAddress?: string | undefined
  /** For pg_stat_ssl, when the connection is encrypted. */
  readonly encryption?: { readonly version: string; readonly cipher: string; readonly bits: number }
  /** And the client has shown a certificate that is trusted. `serial` is in decimal digits. */
  readonly certificate?: { readonly subject: string; readonly serial: string; readonly issuer: string } | undefined
  /** Another node's session stands between this one and its client, and has decided what is answered where. */
  readonly isPassedOn?: boolean
  /** The server's own, while it changes its part in a cluster: it commits where clients cannot. */
  readonly isSteering?: boolean
  /** That session's process id, which this one takes too. */
  readonly callerPid?: number
  /** That session's database, whose name may belong to another one by now. */
  readonly callerDatabase?: Oid
  /** And the role that it has logged in as. Earlier releases do not tell. */
  readonly callerLogin?: Oid
  /** What database and role had set when that session began: they count in place of what is set now. */
  readonly defaults?: readonly Layer[]
  /** Called with asynchronous notices when no statement is running. */
  readonly idleSink: Sink | undefined
  /**
   * The session wants its connection to be closed (pg_terminate_backend, idle timeouts): the server sends the FATAL error and closes.
   * `hasCommitted`: what it was at has committed all the same, and is to be answered first.
   */
  onTerminate(error: Error, hasCommitted?: boolean): void
}

/** What one database has counted since the process began, for monitoring. */
export interface DatabaseFigures {
  readonly name: string
  readonly bytes: number
  readonly commits: number
  readonly rollbacks: number
  readonly deadlocks: number
  readonly rowsRead: number
  readonly rowsInserted: number
  readonly rowsUpdated: number
  readonly rowsDeleted: number
  readonly temporaryBytes: number
  readonly activeMs: number
  /** Open sessions by state: active, idle, idle in transaction … */
  readonly sessions: ReadonlyMap<string, number>
}

export interface Database {
  /** On a replica, before a client is let in: a promise while something that it may have been told of is not here yet. */
  expect?(user: string, database: string): Promise<void> | undefined
  /** A role for authentication, from any database. */
  role(name: string): Role | undefined
  /** Who may do everything. */
  superusers(): readonly Role[]
  /** Throws 3D000 `database "x" does not exist`, 53300 too many connections (role or database limit), 28000. */
  connect(options: ConnectOptions): MaybePromise<Session>
  /** CancelRequest: true when a session with that pid and secret was there. */
  cancel(pid: number, secret: number): boolean
  /** Number of open sessions. */
  readonly sessions: number
  figures(): readonly DatabaseFigures[]
  /** Undefined unless this is a primary. */
  clusterFigures?(): ClusterFigures | undefined
  /** Where this node may write: the databases that have such a table, which like its schema is a superuser's. */
  trustedTables?(schema: string, name: string): readonly { readonly database: string; readonly owner: string }[]
  /** Value of a server-level setting (max_connections, authentication_timeout, …) as SHOW prints it. */
  setting(name: string): string
  /** Stops new statements, waits at most `graceMs` for running ones, then terminates the rest. */
  close(graceMs: number): Promise<void>
}

export const wrongCount = (statement: string, given: number, wanted: number): string =>
  `bind message supplies ${given} parameters, but prepared statement "${statement}" requires ${wanted}`

/** What a client was told of a prepared statement. */
export interface Signature {
  readonly parameterTypes: readonly Oid[]
  readonly rowsDigest: string
}
