/**
 * Accepts clients and brings each from its first packet to a session (PostgreSQL manual, 55.2.1 "Start-up"):
 *
 *     socket → SSLRequest? → StartupMessage → a slot (max_connections) → HBA and authentication → Database.connect → Connection
 *
 * and lets all of them go when the server stops.
 */

import { createPrivateKey, X509Certificate } from 'node:crypto'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import type { Duplex } from 'node:stream'
import { createSecureContext } from 'node:tls'
import { NODE_SUBJECT } from '../../replication/transport/certificate.ts'
import type { ConnectOptions, Database, LoggedSession, Role, Session } from '../../sql/session/session.ts'
import { SqlError, sqlError } from '../../sql/types/error.ts'
import { howToCompile } from '../../storage/engine/addon-file.ts'
import { authenticate } from '../auth/authenticate.ts'
import { certifiedName, describeCertificate, endPointHash, readAuthorities } from '../auth/certificate.ts'
import { type HbaRule, matchHba, plainAddress } from '../auth/hba.ts'
import type { Log } from '../monitoring/log.ts'
import { BUNDLE, Bundle, type Opened, type Opening } from '../pgwire/bundle.ts'
import { Connection, type Wire } from '../pgwire/connection.ts'
import { ClientGone, Handshake, type Keys } from '../pgwire/handshake.ts'
import * as messages from '../pgwire/messages.ts'
import { FrameReader } from '../pgwire/reader.ts'
import { PROTOCOL_VERSION, readStartupPacket, type StartupPacket } from '../pgwire/startup-packet.ts'
import type { Strand } from '../pgwire/strand.ts'
import { channelsFor, type TlsFiles } from '../pgwire/tls-channel.ts'
import { Output } from '../pgwire/writer.ts'
import { pumpIsBuilt } from '../socket-pump.ts'
import { watchBacklog } from './backlog.ts'

/** Clients between accept and their start-up packet, over max_connections, before new ones are turned away unread. */
const UNKNOWN_CLIENTS_MAX = 1000
/** Where descriptors are scarce, so many cancel requests are looked at all the same. */
const CANCELS_MIN = 4
/** How long sockets may take to close once everything has been said. */
const CLOSE_MS = 1000
/** Programs come and go on a folder: so long the one that closes it lets the transactions of its guests go on. */
const TRANSACTION_MS = 2000
const PASSWORD_MESSAGE = 0x70

export interface ListenerOptions {
  readonly database: Database
  readonly log: Log
  readonly hba: readonly HbaRule[]
  readonly tls?: TlsFiles | undefined
  readonly messageBytesMax?: number
  /** Clients that there are file descriptors for, when that is fewer than max_connections. */
  readonly connectionsMax?: number | undefined
  /** False: Node's own streams read and write all sockets. Default: they do where the socket pump is not built. */
  readonly pump?: boolean
  /** For visitors: the process may end though they are connected, and they are told what they would lose then. */
  readonly isBackground?: boolean
  /** A client has come, and is counted in `connections`. */
  readonly onClient?: () => void
}

export type ListenAddress = { readonly host: string; readonly port: number } | { readonly path: string }

export type Arrival = Omit<ConnectOptions, 'idleSink' | 'onTerminate'>

export interface Listener {
  /** May be called more than once. Rejects with Node's error (EADDRINUSE, EACCES, …). */
  listen(address: ListenAddress): Promise<ListenAddress>
  /** For connections to come. */
  takeRules(hba: readonly HbaRule[]): void
  /** Likewise. Throws and changes nothing when they do not fit. */
  takeKeys(tls: TlsFiles | undefined): void
  /** For other doors: the rules and keys as they are now. */
  readonly hba: readonly HbaRule[]
  readonly keys: Keys | undefined
  readonly isClosing: boolean
  /** A session for a client whom another door has let in, over a socket of this process. It counts as any other. */
  attach(wire: Wire, options: Arrival): Promise<Connection>
  /** Clients with a session or on the way to one. */
  readonly connections: number
  /** Stops accepting, lets running statements finish for at most `graceMs`, ends every connection with 57P01. */
  close(graceMs: number): Promise<void>
}

interface Identity extends Keys {
  readonly endPointHash: Buffer | undefined
}

type Start = Extract<StartupPacket, { kind: 'start' }>

export function createListener(options: ListenerOptions): Listener {
  return new PgListener(options)
}

class PgListener implements Listener {
  readonly #database: Database
  readonly #log: Log
  readonly #messageBytesMax: number | undefined
  readonly #pump: boolean
  readonly #isBackground: boolean
  readonly #onClient: (() => void) | undefined
  readonly #connectionsMax: number
  readonly #servers: Server[] = []
  readonly #sockets = new Set<Socket>()
  readonly #running = new Set<Connection>()
  #hba: readonly HbaRule[]
  #identity: Identity | undefined
  #slots = 0
  #closing = false

  constructor(options: ListenerOptions) {
    this.#database = options.database
    this.#log = options.log
    this.#messageBytesMax = options.messageBytesMax
    this.#connectionsMax = options.connectionsMax ?? Number.POSITIVE_INFINITY
    this.#isBackground = options.isBackground === true
    this.#onClient = options.onClient
    // Sockets that the pump reads hold the process.
    this.#pump = options.pump !== false && !this.#isBackground && pumpIsBuilt()
    if (!this.#isBackground && options.pump !== false && !this.#pump)
      this.#log.warn(`the socket pump is not built: ${howToCompile()}`)
    this.#hba = options.hba
    this.#identity = identityOf(options.tls, this.#pump)
    if (this.#pump && this.#identity !== undefined && this.#identity.newChannel === undefined)
      this.#log.warn(
        "the socket pump was not compiled for this Node.js's OpenSSL: connections with TLS stay on one thread",
      )
  }

  get connections(): number {
    return this.#slots
  }

  get hba(): readonly HbaRule[] {
    return this.#hba
  }
  get keys(): Keys | undefined {
    return this.#identity
  }
  get isClosing(): boolean {
    return this.#closing
  }

  async attach(wire: Wire, options: Arrival): Promise<Connection> {
    if (this.#closing) throw sqlError('57P03', 'the database system is shutting down')
    if (this.#slots >= this.#maxConnections()) throw tooMany()
    this.#slots++
    this.#onClient?.()
    this.#sockets.add(wire.socket)
    wire.socket.once('close', () => {
      this.#sockets.delete(wire.socket)
      this.#slots--
    })
    const from = `host=${options.clientAddress ?? '[local]'}`
    const { connection, session } = await this.#connect(wire, options, this.#database.role(options.user), from)
    this.#running.add(connection)
    connection.start(session, false, false)
    return connection
  }

  listen(address: ListenAddress): Promise<ListenAddress> {
    const server = createServer({ noDelay: true, allowHalfOpen: true }, (socket) => this.#accept(socket))
    this.#servers.push(server)
    if (this.#isBackground) server.unref()
    return new Promise((resolve, reject) => {
      server.once('error', reject)
      server.listen(address, () => {
        server.off('error', reject)
        // Out of file descriptors and its kin: the next client may fare better.
        server.on('error', (error) =>
          this.#log.error({ err: error }, `could not accept a connection: ${error.message}`),
        )
        if (this.#pump) {
          const room = () => Math.min(UNKNOWN_CLIENTS_MAX, this.#connectionsMax + CANCELS_MIN - this.#sockets.size)
          watchBacklog(server, (socket) => this.#accept(socket.setNoDelay()), room)
        }
        const bound = server.address()
        resolve(typeof bound === 'string' || bound === null ? address : addressOf(bound))
      })
    })
  }

  takeRules(hba: readonly HbaRule[]): void {
    this.#hba = hba
  }

  takeKeys(tls: TlsFiles | undefined): void {
    this.#identity = identityOf(tls, this.#pump)
  }

  async close(graceMs: number): Promise<void> {
    this.#closing = true
    for (const server of this.#servers) server.close()
    // What clients have sent until now is read and answered: one that has said goodbye is not told off.
    await wholeTurn()
    const goodbye = sqlError('57P01', 'terminating connection due to administrator command', { severity: 'FATAL' })
    const until = performance.now() + graceMs
    if (this.#isBackground) {
      for (const connection of this.#running) connection.terminateWhenReady(goodbye, graceMs, true)
      const transactionsUntil = Math.min(until, performance.now() + TRANSACTION_MS)
      while (this.#running.size > 0 && performance.now() < transactionsUntil) await delay(10)
    }
    for (const connection of this.#running) connection.terminateWhenReady(goodbye, graceMs, false)
    while (this.#running.size > 0 && performance.now() < until) await delay(10)
    for (const connection of this.#running) {
      connection.terminate(goodbye, 0)
      connection.interrupt()
    }
    const last = performance.now() + CLOSE_MS
    while (this.#running.size > 0 && performance.now() < last) await delay(10)
    for (const socket of this.#sockets) socket.destroy()
    while (this.#running.size > 0 && performance.now() < last + CLOSE_MS) await delay(10)
  }

  #accept(socket: Socket): void {
    if (this.#isBackground) socket.unref()
    socket.on('error', (error) => this.#log.debug({ err: error }, `could not talk to client: ${error.message}`))
    const maximum = this.#maxConnections()
    if (this.#sockets.size >= maximum + UNKNOWN_CLIENTS_MAX) {
      const output = new Output(socket)
      messages.errorResponse(output.to, tooMany())
      endSoon({ socket, output })
      return
    }
    this.#sockets.add(socket)
    socket.setKeepAlive(true, durationMs(this.#database.setting('tcp_keepalives_idle'), 0))
    const client = new Client(socket, this.#messageBytesMax, () => this.#identity)
    if (this.#isOn('log_connections')) this.#log.info(`connection received: ${client.from}`)
    socket.once('close', () => {
      this.#sockets.delete(socket)
      if (client.slot) this.#slots--
      client.stopTimer()
    })
    client.startTimer(durationMs(this.#database.setting('authentication_timeout'), 60_000))
    void this.#welcome(client)
  }

  async #welcome(client: Client): Promise<void> {
    const { handshake } = client
    try {
      const start = await this.#startupPacket(client)
      if (start === undefined) {
        endSoon(handshake)
        return
      }
      await this.#startSession(client, start)
    } catch (error) {
      client.stopTimer()
      if (error instanceof ClientGone) handshake.socket.destroy()
      else this.#refuse(client, error)
    }
  }

  #refuse(client: Client, thrown: unknown): void {
    let error: SqlError
    if (thrown instanceof SqlError) error = thrown
    else {
      this.#log.error({ err: thrown }, 'internal error during start-up')
      error = sqlError('XX000', `internal error: ${thrown instanceof Error ? thrown.message : String(thrown)}`)
    }
    const detail = error.code === '28P01' ? client.remark : error.fields.detail
    this.#log.fatal({ session: client.logged, detail, address: client.address }, error.message)
    const { output } = client.handshake
    messages.errorResponse(output.to, sqlError(error.code, error.message, { ...error.fields, severity: 'FATAL' }))
    endSoon(client.handshake)
  }

  /** Answers requests for encryption and cancel; undefined when there is nothing more to do. */
  async #startupPacket(client: Client): Promise<Start | undefined> {
    const { handshake } = client
    const encryptable = { ssl: !handshake.encrypted, gssenc: true }
    for (;;) {
      await handshake.frame()
      const { buffer, start, end } = handshake.reader
      const packet = readStartupPacket(buffer, start, end, {
        ssl: encryptable.ssl && !handshake.encrypted,
        gssenc: encryptable.gssenc && !handshake.encrypted,
      })
      switch (packet.kind) {
        case 'start':
          return packet
        case 'cancel':
          this.#database.cancel(packet.pid, packet.secret)
          return undefined
        case 'ssl':
          encryptable.ssl = false
          handshake.answer('SSL', client.address === undefined ? undefined : this.#identity)
          break
        case 'gssenc':
          encryptable.gssenc = false
          handshake.answer('GSSAPI encryption', undefined)
      }
    }
  }

  async #startSession(client: Client, start: Start): Promise<void> {
    const { handshake } = client
    const { output } = handshake
    client.known(start)
    if (this.#closing) throw sqlError('57P03', 'the database system is shutting down')
    if (start.negotiate) messages.negotiateProtocolVersion(output.to, PROTOCOL_VERSION, start.unknownOptions)
    if (this.#slots >= this.#maxConnections()) throw tooMany()
    this.#slots++
    this.#onClient?.()
    client.slot = true

    handshake.reader.framing = 'password'
    await this.#database.expect?.(start.user, start.database)
    const role = this.#database.role(start.user)
    await this.#authenticate(client, start, role)
    messages.authentication(output.to, { kind: 'ok' })
    const { user, database, parameters } = start
    const { socket } = handshake
    // Not for a token: only a session spends it, and a bundle could wait beyond its hour.
    if (user === NODE_SUBJECT && role?.mustProve === true && parameters.has(BUNDLE)) {
      this.#serveBundle(client, user)
      return
    }
    const serverAddress = socket.localAddress && plainAddress(socket.localAddress)
    const where = {
      clientAddress: client.address,
      clientPort: socket.remotePort,
      serverAddress,
      ...handshake.encryption,
      certificate: describeCertificate(handshake.certificate, this.#identity?.authorities ?? []),
    }
    const { connection, session } = await this.#connect(
      handshake,
      { user, database, parameters, ...where },
      role,
      client.from,
    )
    client.stopTimer()
    handshake.release()
    for (const [name, value] of session.reportedParameters) {
      if (name === 'client_encoding') connection.encodingChanged(value)
      messages.parameterStatus(output.to, name, value)
    }
    messages.backendKeyData(output.to, session.pid, session.secret)
    this.#running.add(connection)
    connection.start(session, handshake.gone, this.#pump)
    if (this.#closing) connection.terminate(sqlError('57P03', 'the database system is shutting down'))
  }

  /** Another node sends all its sessions through this socket. They count, and it does not. */
  #serveBundle(client: Client, user: string): void {
    const { socket, output } = client.handshake
    client.stopTimer()
    client.handshake.release()
    if (client.slot && !socket.destroyed) this.#slots--
    client.slot &&= socket.destroyed
    messages.readyForQuery(output.to, 'I')
    output.flush()
    const serverAddress = socket.localAddress && plainAddress(socket.localAddress)
    const where = {
      user,
      serverAddress,
      clientAddress: client.address,
      clientPort: socket.remotePort,
      ...client.handshake.encryption,
    }
    const accept = async (strand: Strand, { database, parameters, role, client: from }: Opening): Promise<Opened> => {
      const own = strand as Duplex as Socket
      const wire = { socket: own, reader: new FrameReader(this.#messageBytesMax), output: new Output(own) }
      try {
        const { clientAddress, clientPort } = from ?? where
        const arrival = { ...where, clientAddress, clientPort, database, parameters: new Map(parameters) }
        const connection = await this.attach(wire, arrival)
        const session = connection.session!
        for (const [name, value] of session.reportedParameters)
          if (name === 'client_encoding') connection.encodingChanged(value)
        await session.confirm?.()
        if ((session.confirm === undefined) === (role === 'replica'))
          return { pid: session.pid, secret: session.secret }
        strand.destroy()
        return {}
      } catch (error) {
        strand.destroy()
        return { refusal: (error as Error).message, code: error instanceof SqlError ? error.code : undefined }
      }
    }
    new Bundle(socket, this.#pump, accept, output.tls)
  }

  async #connect(
    wire: Wire,
    options: Arrival,
    role: Role | undefined,
    from: string,
  ): Promise<{ connection: Connection; session: Session }> {
    if (role === undefined) throw sqlError('28000', `role "${options.user}" does not exist`)
    const reserved = Number.parseInt(this.#database.setting('superuser_reserved_connections'), 10)
    if (!role.superuser && this.#slots > this.#maxConnections() - reserved) {
      throw sqlError('53300', 'remaining connection slots are reserved for non-replication superuser connections')
    }

    const who = `user=${options.user} database=${options.database}`
    const onClose = (): void => {
      this.#running.delete(connection)
      if (!this.#isOn('log_disconnections')) return
      const { pid, logged } = session
      const time = `session time: ${clockTime(Date.now() - Math.floor(logged.startedAt))}`
      this.#log.info({ process: pid, session: logged }, `disconnection: ${time} ${who} ${from}`)
    }
    const connection: Connection = new Connection(wire, this.#log, onClose, this.#isBackground)
    const session = await this.#database.connect({
      ...options,
      idleSink: connection.idleSink,
      onTerminate: (error) => connection.terminate(error),
    })
    if (this.#isOn('log_connections')) {
      const application = options.parameters.get('application_name')
      const what = application === undefined ? who : `${who} application_name=${application}`
      const tls = options.encryption
      const how =
        tls === undefined ? '' : ` SSL enabled (protocol=${tls.version}, cipher=${tls.cipher}, bits=${tls.bits})`
      this.#log.info({ process: session.pid, session: session.logged }, `connection authorized: ${what}${how}`)
    }
    return { connection, session }
  }

  async #authenticate(client: Client, start: Start, role: Role | undefined): Promise<void> {
    const { handshake, address } = client
    const { user, database } = start
    const { encrypted } = handshake
    const rule = matchHba(this.#hba, { address, encrypted, user, database })
    if (rule === undefined || rule.method === 'reject') {
      const what = rule === undefined ? 'no pg_hba.conf entry' : 'pg_hba.conf rejects connection'
      throw sqlError(
        '28000',
        `${what} for host "${address ?? '[local]'}", user "${user}", database "${database}", ${encrypted ? 'SSL encryption' : 'no encryption'}`,
      )
    }
    // Without a file of rules, a certificate is as good as a password.
    if (rule.method === 'cert' || rule.line === 0) {
      const name = certifiedName(handshake.certificate, this.#identity?.authorities ?? [])
      if (name === user) return
      if (rule.method === 'cert') {
        const why = name === undefined ? 'connection requires a valid client certificate' : undefined
        throw sqlError('28000', why ?? `certificate authentication failed for user "${user}"`)
      }
    }
    await authenticate(rule.method === 'trust' && role?.mustProve === true ? 'scram-sha-256' : rule.method, {
      user,
      role,
      endPointHash: encrypted ? this.#identity?.endPointHash : undefined,
      send(request) {
        messages.authentication(handshake.output.to, request)
        handshake.output.flush()
      },
      async receive(expected) {
        await handshake.frame()
        const { type, buffer, start: from, end } = handshake.reader
        if (type !== PASSWORD_MESSAGE) throw sqlError('08P01', `expected ${expected}, got message type ${type}`)
        return buffer.subarray(from, end)
      },
      remark(detail) {
        client.remark = detail
      },
    })
  }

  #isOn(setting: string): boolean {
    return this.#database.setting(setting) === 'on'
  }

  #maxConnections(): number {
    return Math.min(Number.parseInt(this.#database.setting('max_connections'), 10), this.#connectionsMax)
  }
}

/** One socket on its way to a session. */
class Client {
  readonly handshake: Handshake
  /** undefined on a Unix socket. */
  readonly address: string | undefined
  /** For the log. */
  readonly from: string
  /** Counted against max_connections. */
  slot = false
  /** Undefined until its start-up packet has come: from then on it can be told why it is turned away. */
  logged: LoggedSession | undefined
  /** Why no password will do, which the client is not told. */
  remark: string | undefined
  #timer: NodeJS.Timeout | undefined

  constructor(socket: Socket, messageBytesMax: number | undefined, directTls: () => Keys | undefined) {
    this.address = socket.remoteAddress === undefined ? undefined : plainAddress(socket.remoteAddress)
    this.from = this.address === undefined ? 'host=[local]' : `host=${this.address} port=${socket.remotePort}`
    this.handshake = new Handshake(socket, messageBytesMax, directTls)
  }

  known({ user, database, parameters }: Start): void {
    this.logged = {
      user,
      database,
      application: parameters.get('application_name'),
      client: this.address,
      port: this.handshake.socket.remotePort,
      startedAt: Date.now(),
      lines: { count: 0 },
    }
  }

  startTimer(ms: number): void {
    this.#timer = setTimeout(() => {
      if (this.logged !== undefined) this.handshake.fail(sqlError('57014', 'canceling authentication due to timeout'))
      if (this.logged === undefined || !this.handshake.waiting) this.handshake.socket.destroy()
    }, ms)
  }

  stopTimer(): void {
    clearTimeout(this.#timer)
  }
}

const tooMany = () => sqlError('53300', 'sorry, too many clients already', { severity: 'FATAL' })

/** Half-closes, so that the client can read what was said, and then does not wait for ever. */
function endSoon({ socket, output }: Pick<Wire, 'socket' | 'output'>): void {
  output.finish()
  socket.resume()
  socket.end()
  const timer = setTimeout(() => socket.destroy(), CLOSE_MS)
  socket.once('close', () => clearTimeout(timer))
}

function identityOf(tls: TlsFiles | undefined, isPumped: boolean): Identity | undefined {
  if (tls === undefined) return undefined
  // OpenSSL takes a key of another kind beside the certificate without a word, and every handshake then fails.
  if (!new X509Certificate(tls.certificate).checkPrivateKey(createPrivateKey(tls.key))) {
    throw new Error('the key does not belong to the certificate')
  }
  const { certificate: cert, key, authorities: ca } = tls
  const authorities = ca === undefined ? [] : readAuthorities(ca)
  return {
    // Clients are told whose certificates are asked for.
    context: createSecureContext({
      cert,
      key,
      ...(ca === undefined ? {} : { ca }),
      minVersion: 'TLSv1.2',
      // Where certificates are asked for, OpenSSL fails a resumed handshake without one.
      sessionIdContext: 'alopex',
    }),
    newChannel: isPumped ? channelsFor({ ...tls, authorities: authorities.join('') }) : undefined,
    authorities,
    endPointHash: endPointHash(tls.certificate),
  }
}

const addressOf = (bound: AddressInfo): ListenAddress => ({ host: bound.address, port: bound.port })

const UNITS: Readonly<Record<string, number>> = { us: 0.001, ms: 1, s: 1000, min: 60_000, h: 3_600_000, d: 86_400_000 }

/** '1min', '30s', '500ms', as SHOW prints a setting whose unit is seconds. */
function durationMs(text: string, otherwise: number): number {
  const match = /^(\d+)\s*(us|ms|s|min|h|d)?$/.exec(text.trim())
  return match === null ? otherwise : Number(match[1]) * UNITS[match[2] ?? 's']!
}

/** Hours, minutes, seconds, as PostgreSQL's log has them: 1:02:03.456. */
function clockTime(ms: number): string {
  const two = (n: number): string => String(Math.floor(n)).padStart(2, '0')
  return `${Math.floor(ms / 3_600_000)}:${two((ms / 60_000) % 60)}:${two((ms / 1000) % 60)}.${String(ms % 1000).padStart(3, '0')}`
}

/** The event loop comes by the sockets and all that it calls then. */
const wholeTurn = (): Promise<void> => new Promise((resolve) => setImmediate(() => setImmediate(resolve)))

const delay = (ms: number): Promise<void> => new Promise((resolve) => setTimeout(resolve, ms))
