/** Connections to foreign servers, through the pg driver, which is loaded with the first of them. */

import { readFileSync } from 'node:fs'
import { connect } from 'node:net'
import type { ConnectionOptions } from 'node:tls'
import type pg from 'pg'
import { type Connect, type Link, REMOTE_COMMAND, type Reply } from '../sql/foreign/remote.ts'
import { SqlError, sqlError } from '../sql/types/error.ts'
import { hasRoomFor } from '../sql/types/heap.ts'
import { guarded } from './driver-guard.ts'
import { cancelRequest } from './pgwire/startup-packet.ts'

type Options = ReadonlyMap<string, string>
type Result = pg.QueryArrayResult<(string | null)[]>

interface ParameterStatus {
  readonly parameterName: string
  readonly parameterValue: string
}

const ORDERS = ['MDY', 'DMY', 'YMD'] as const
const INTERVALS = ['postgres', 'postgres_verbose', 'sql_standard', 'iso_8601'] as const
const CANCEL_MS_MAX = 10_000
const CHECKED_EVERY_BYTES = 2 ** 16
/** As of a client's message. */
const ROW_BYTES_MAX = 2 ** 28

export const connectForeign: Connect = (server, options, needsPassword) => {
  if (needsPassword && !options.get('password'))
    throw sqlError('2F003', 'password is required', {
      detail: 'Non-superusers must provide a password in the user mapping.',
    })
  return new DriverLink(server, options, needsPassword)
}

class DriverLink implements Link {
  isClosed = false
  #client: pg.Client | undefined
  #isConnected = false
  #isRunning = false
  /** Counts cancels: a query that was waiting for its turn during one is not sent. */
  #cancels = 0
  /** Of the last command; the driver's result has only its first word. */
  #tag = ''
  #styles: Reply['styles'] = {}
  /** Why the connection was cut from this side. */
  #refusal: SqlError | undefined
  readonly #connected: Promise<void>
  #turn: Promise<unknown>

  constructor(server: string, options: Options, needsPassword: boolean) {
    this.#connected = this.#connect(options, needsPassword, options.get('sslmode') ?? 'prefer').catch(
      (error: Error) => {
        this.close()
        throw error instanceof SqlError
          ? error
          : sqlError('08001', `could not connect to server "${server}"`, { detail: error.message })
      },
    )
    this.#turn = Promise.allSettled([this.#connected])
  }

  async #connect(options: Options, needsPassword: boolean, mode: string): Promise<void> {
    const { Client } = (await import('pg')).default
    if (this.isClosed) return
    let wasAsked = false
    const client = new Client({
      ...clientConfig(options, mode),
      password() {
        wasAsked = true
        return options.get('password') ?? ''
      },
      application_name: options.get('application_name') ?? 'postgres_fdw',
      types: { getTypeParser: () => String },
    })
    this.#client = guarded(client)
    // Queries hear of it themselves; an idle link is made anew when it is next needed.
    client.on('error', () => client === this.#client && this.close())
    client.connection.on('commandComplete', ({ text }: { text: string }) => {
      this.#tag = text
    })
    client.connection.on('parameterStatus', ({ parameterName, parameterValue }: ParameterStatus) => {
      const dateOrder = parameterName === 'DateStyle' && ORDERS.find((order) => parameterValue.endsWith(order))
      const intervalStyle = parameterName === 'IntervalStyle' && INTERVALS.find((style) => style === parameterValue)
      this.#styles = { ...this.#styles, ...(dateOrder && { dateOrder }), ...(intervalStyle && { intervalStyle }) }
    })
    // Where connecting throws, the driver's timeout ends a socket that it does not listen to yet. `connect` has told of that.
    client.connection.stream.on('error', () => {})
    try {
      await client.connect()
    } catch (error) {
      if (!lacksTls(error, mode)) throw error
      return this.#connect(options, needsPassword, 'disable')
    }
    if (needsPassword && !wasAsked)
      throw sqlError('2F003', 'password is required', {
        detail: 'Non-superuser cannot connect if the server does not request a password.',
      })
    this.#isConnected = true
    this.#watch(client)
  }

  /** The driver gathers a whole reply, and makes a text of each value: the connection is cut before either is too much for the heap. */
  #watch({ connection }: pg.Client): void {
    /** Of the message that is arriving, and since the heap was looked at. */
    let [bytes, unchecked] = [0, 0]
    const whole = () => {
      bytes = 0
    }
    for (const message of ['dataRow', 'notice', 'notification', 'readyForQuery']) connection.on(message, whole)
    connection.stream.prependListener('data', (chunk: Buffer) => {
      bytes += chunk.length
      unchecked += chunk.length
      if (unchecked < CHECKED_EVERY_BYTES) return
      unchecked = 0
      this.#refusal ??= refusalOf(bytes)
      if (this.#refusal !== undefined) connection.stream.destroy()
    })
  }

  query(text: string): Promise<Reply> {
    const cancels = this.#cancels
    const reply = this.#turn.then(async () => {
      await this.#connected
      if (cancels !== this.#cancels && !text.startsWith('ROLLBACK'))
        throw sqlError('57014', 'canceling statement due to user request')
      this.#tag = ''
      this.#isRunning = !text.startsWith('ROLLBACK')
      try {
        const results: Result | Result[] = await this.#client!.query({ text, rowMode: 'array' })
        const { rows, rowCount, fields } = [results].flat().at(-1)!
        return { rows, count: rowCount ?? 0, width: fields.length, tag: this.#tag, styles: this.#styles }
      } catch (error) {
        const refusal = this.#refusal
        this.#refusal = undefined
        if (refusal !== undefined) throw refusal
        const { severity, code, message, detail, hint } = error as pg.DatabaseError
        throw sqlError(severity === undefined ? '08006' : code!, message, {
          ...(detail && { detail }),
          ...(hint && { hint }),
          context: REMOTE_COMMAND + text.slice(0, 500),
        })
      } finally {
        this.#isRunning = false
      }
    })
    this.#turn = Promise.allSettled([reply])
    return reply
  }

  cancel(): void {
    this.#cancels++
    if (!this.#isConnected) this.close()
    if (!this.#isRunning) return
    const { host, port, processID, secretKey } = this.#client as pg.Client & { processID: number; secretKey: number }
    const request = cancelRequest(processID, secretKey)
    const socket = connect(host.startsWith('/') ? { path: `${host}/.s.PGSQL.${port}` } : { host, port })
    socket.setTimeout(CANCEL_MS_MAX, () => socket.destroy(new Error('no answer to a cancel request')))
    socket
      .on('error', () => this.close())
      .resume()
      .write(request)
    // The next query waits until the request has arrived, or it might be the one that is cancelled.
    this.#turn = Promise.all([this.#turn, new Promise((resolve) => socket.on('close', resolve))])
  }

  close(): void {
    this.isClosed = true
    void this.#client?.end()
  }
}

/** Why no more of a reply can be taken, of whose present row so many bytes have come. */
function refusalOf(rowBytes: number): SqlError | undefined {
  if (rowBytes > ROW_BYTES_MAX) return sqlError('54000', 'a row from the foreign server is larger than 256 MiB')
  // A byte may become a character of two.
  if (hasRoomFor(2 * rowBytes)) return undefined
  return sqlError('53200', 'out of memory', {
    detail: "The foreign server's reply does not fit into this server's heap. The connection to it was closed.",
    hint: 'Ask for fewer rows at once: with FETCH from a cursor, or a smaller fetch_size.',
  })
}

/** libpq's options as the driver's, with this sslmode. */
export function clientConfig(options: Options, mode: string): pg.ClientConfig {
  const host = options.get('host') || options.get('hostaddr') || 'localhost'
  const port = Number(options.get('port') || 5432)
  if (!Number.isInteger(port) || port < 1 || port > 65_535)
    throw new Error(`invalid port number: "${options.get('port')}"`)
  return {
    host,
    port,
    user: options.get('user'),
    database: options.get('dbname') || options.get('user'),
    // As a function, it keeps the driver from looking for a password of this process.
    password: () => options.get('password') ?? '',
    ssl: mode !== 'disable' && !host.startsWith('/') && tlsOf(mode, options),
    options: options.get('options'),
    connectionTimeoutMillis: 1000 * Number(options.get('connect_timeout') ?? 0),
    keepAlive: options.get('keepalives') !== '0',
  }
}

/** And this sslmode does without. */
export const lacksTls = (error: unknown, mode: string): boolean =>
  ['allow', 'prefer'].includes(mode) && /does not support SSL/.test((error as Error).message)

/** By libpq's sslmode. As there, a root certificate that is given is checked. */
export function tlsOf(mode: string, options: Options): ConnectionOptions {
  const file = (name: string) => (options.has(name) ? readFileSync(options.get(name)!) : undefined)
  return {
    ca: file('sslrootcert'),
    cert: file('sslcert'),
    key: file('sslkey'),
    rejectUnauthorized: mode.startsWith('verify') || options.has('sslrootcert'),
    ...(mode !== 'verify-full' && { checkServerIdentity: () => undefined }),
  }
}
