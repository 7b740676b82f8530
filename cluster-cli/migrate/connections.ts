/** The two servers of a migration: how they are named, and sessions in which a value has the same text on both. */
import pg from 'pg'
import { tlsOf } from '../../server/foreign-link.ts'
import { SETTINGS } from '../../server/transfer/changes/change.ts'
import { warnerOfLocks, watchForSilence } from '../../server/transfer/changes/silence.ts'
import { connectionOptions } from '../../sql/foreign/connection-string.ts'
import { MOVED_TO, MOVER } from '../../sql/session/settings/cluster.ts'
import { opened } from '../replication/replication.ts'

/** A database may give its sessions a lesser role. Who is no superuser may have asked for a greater one, and keeps it. */
const AS_SUPERUSER = `SELECT pg_catalog.set_config('role', 'none', false) FROM pg_catalog.pg_roles
  WHERE rolname OPERATOR(pg_catalog.=) session_user AND rolsuper`

/** `host:port`, `host:port/database`, or what psql takes: a URL, or `host=… dbname=…`. */
export function readFrom(text: string, user: string): pg.ClientConfig {
  let options: ReadonlyMap<string, string>
  try {
    options = connectionOptions(/^postgres(ql)?:\/\/|^\s*\w+\s*=/.test(text) ? text : `postgres://${text}`)
  } catch (error) {
    const { code, message } = error as pg.DatabaseError
    // The text is left out: it may hold a password.
    throw new Error(code === '0A000' ? message : '--from takes host:port, host:port/database, or a URL as psql does')
  }
  const port = Number(options.get('port') ?? 5432)
  if (!Number.isInteger(port) || port < 1 || port > 65_535) throw new Error('the port of --from is none')
  const [database, password, mode, more] = ['dbname', 'password', 'sslmode', 'options'].map((name) => options.get(name))
  const isSaid = mode !== undefined && mode !== 'prefer' && mode !== 'allow'
  return {
    host: options.get('host') ?? options.get('hostaddr') ?? 'localhost',
    port,
    user: options.get('user') ?? user,
    ...(database && { database }),
    ...(password && { password }),
    ...(more && { options: more }),
    ...(isSaid && { ssl: mode !== 'disable' && tlsOf(mode, options) }),
  }
}

export const addressText = ({ host = 'localhost', port }: pg.ClientConfig): string =>
  `${host.includes(':') ? `[${host}]` : host}:${port}`

/** Sessions that end together, whatever they are doing. */
export class Connections {
  readonly #clients = new Set<pg.Client>()
  #isClosed = false

  async open(config: pg.ClientConfig & { readonly replication?: 'database' }): Promise<pg.Client> {
    const named = { ...config, application_name: MOVER, connectionTimeoutMillis: 30_000 }
    const client = await opened(named)
    this.#clients.add(client)
    if (this.#isClosed) this.close()
    await client.query(SETTINGS)
    await client.query(AS_SUPERUSER)
    const { replication: _, ...ordinary } = named
    await watchForSilence(client, () => opened(ordinary), { onLocked: warnerOfLocks(config) })
    return client
  }

  /** Also where the database has moved away. Names in what it tells are whole. */
  async openSource(config: Parameters<Connections['open']>[0]): Promise<pg.Client> {
    const client = await this.open(config)
      .catch((error: unknown) => {
        if (!(error instanceof pg.DatabaseError) || error.code !== '57P03' || !/ moved /.test(error.message))
          throw error
        return this.open({ ...config, options: `${config.options ?? ''} -c ${MOVED_TO}=` })
      })
      .catch((error: NodeJS.ErrnoException) => {
        throw new Error(`could not connect to the source: ${error.message || error.code}`, { cause: error })
      })
    await client.query("SET search_path = ''; SET standard_conforming_strings = on")
    return client
  }

  close(): void {
    this.#isClosed = true
    for (const client of this.#clients) client.connection.stream.destroy()
    this.#clients.clear()
  }
}

export async function withConnections<T>(use: (connections: Connections) => Promise<T>): Promise<T> {
  const connections = new Connections()
  try {
    return await use(connections)
  } finally {
    connections.close()
  }
}

/** The first column of each row. */
export async function column<T = string>(client: pg.ClientBase, text: string, values: unknown[] = []): Promise<T[]> {
  return (await client.query<[T]>({ text, values, rowMode: 'array' })).rows.map(([first]) => first)
}

const PASSING_STATES = /^(08...|57P0[123]|40001|40P01|53300|55006)$/

/** A server stops, starts, changes its leader or cannot be reached: worth another try. */
export function isPassing(error: unknown): boolean {
  const { code = '', syscall, message, cause } = error as NodeJS.ErrnoException
  if (cause !== undefined) return isPassing(cause)
  if (error instanceof pg.DatabaseError) return PASSING_STATES.test(code) && code !== '08P01'
  return (
    syscall !== undefined ||
    code === 'ECONNREFUSED' ||
    code === 'ETIMEDOUT' ||
    /^Connection terminated|is not queryable$|^timeout expired$/.test(message)
  )
}
