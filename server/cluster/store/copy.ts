/**
 * How a folder becomes a replica: the primary takes it in, and gives it a copy of its store through an ordinary connection, as
 * `alopex-cli backup` reads one (pieces.ts). What is written meanwhile comes by the log. Where a distributed cluster has
 * spread its ranges, the newcomer is given range 1 alone, with its welcome.
 */

import { existsSync } from 'node:fs'
import { mkdir, readdir, readFile, rename, rm, writeFile } from 'node:fs/promises'
import type { Socket } from 'node:net'
import { connect as openSocket } from 'node:net'
import { join } from 'node:path'
import { addAbortSignal } from 'node:stream'
import { setTimeout as sleep } from 'node:timers/promises'
import type pg from 'pg'
import type { Snapshot } from '../../../replication/raft/message.ts'
import type { SystemCopy } from '../../../replication/ranges/ranges.ts'
import { NODE_SUBJECT } from '../../../replication/transport/certificate.ts'
import { decodeFrame, encodeFrame } from '../../../replication/transport/frames.ts'
import type { Caller, Line } from '../../../sql/session/nodes/cluster.ts'
import { syncPath } from '../../../storage/engine/sync-path.ts'
import { ConfigError } from '../../config/config.ts'
import { guarded } from '../../driver-guard.ts'
import { inMaintenanceDatabase } from '../../maintenance-database.ts'
import { BUNDLE, Bundle } from '../../pgwire/bundle.ts'
import { cancelRequest } from '../../pgwire/startup-packet.ts'
import type { TlsFiles } from '../../pgwire/tls-channel.ts'
import { pumpIsBuilt } from '../../socket-pump.ts'
import { isOfStore, SETTINGS, storeFiles, UNFINISHED } from '../../store-files.ts'
import { addressOf } from '../members/contact.ts'
import {
  CLIENT_DATABASE,
  CLIENT_DEFAULTS,
  CLIENT_LOGIN,
  CLIENT_PID,
  CLIENT_USER,
  memberLogin,
  tokenLogin,
} from '../members/entrance.ts'
import { type Identity, readIdentity, writeIdentity } from '../members/identity.ts'
import { whileClaimed } from './claim.ts'
import { FolderTaker, giveStore } from './pieces.ts'
import { sqlPortAt } from './seed.ts'

export interface Address {
  readonly host: string
  readonly port: number
}

/** In a node's folder: a store that is pushed to it. */
export const INCOMING = 'incoming.tmp'
/** A node that is frozen accepts connections and says nothing. */
const CONNECT_MS = 10_000
/** For one piece of a copy, or for the primary to get its files ready. */
export const PIECE_MS = 60_000

/** What a newcomer says of itself, and what it is told. Nodes of later releases may add to both. */
export interface Newcomer {
  readonly name: string
  /** Where clients reach it: host:port. */
  readonly address: string
  /** Where the other nodes do; without a host, on the primary's machine. */
  readonly port: number
  readonly host?: string
  readonly region?: string
  /** It is never to vote or lead. */
  readonly isForReads?: true
  /** It is to vote, and wants no rows. */
  readonly isWitness?: true
  /** As whom it was let in, when by a token. */
  readonly user?: string
  /** What it understands (replication/transport/version.ts). */
  readonly version?: number
  /** It can begin with range 1 alone. */
  readonly takesSystem?: true
}
export type Welcome = Pick<Identity, 'cluster' | 'id' | 'secret'> & {
  /** For a witness: what its log begins behind, as a frame in base64. */
  readonly snapshot?: string
  /** In place of the store: range 1 in the same form, and what ALTER SYSTEM has written. */
  readonly system?: string
  readonly settings?: string
}

export const frameText = (value: Snapshot | SystemCopy): string => Buffer.concat(encodeFrame(value)).toString('base64')
const readFrame = (text: string): unknown => decodeFrame(Buffer.from(text, 'base64').subarray(4))

export interface Joined {
  readonly identity: Identity
  readonly snapshot?: Snapshot
  /** The folder is unfinished until this is in its store. */
  readonly system?: SystemCopy
  /** The pieces that were fetched. */
  readonly blocks?: number
}

interface Way {
  /** undefined: as psql does it, by PGUSER, PGPASSWORD, ~/.pgpass. */
  readonly login: { readonly user: string; readonly password?: string } | undefined
  /**
   * Over TLS. A primary whose certificate nobody has signed proves that it knows the password, and that nobody stands between
   * ("channel binding").
   */
  readonly isEncrypted: boolean
  /** This node's certificate, and the authority of both. */
  readonly keys?: TlsFiles
  readonly database?: string
  /** As libpq's: -c name=value. */
  readonly options?: string
  /** It has that client's application_name, or none. */
  readonly isForClient?: boolean
  /** For each answer. */
  readonly timeoutMs?: number
  /** Breaks the connection off. */
  readonly signal?: AbortSignal | undefined
}

export interface Call extends Omit<Caller, 'pid'> {
  /** Of the session that calls; undefined for nodes that would not understand it. */
  readonly pid: number | undefined
  readonly role: 'primary' | 'replica'
}

/**
 * A session on another node for a client of this one. The node proves that it is a member; it has let the client in itself, so the
 * other one takes its word for who that is. undefined: it is not what it was thought to be.
 */
export async function callFor(
  { host, port }: Address,
  secret: Buffer,
  isEncrypted: boolean,
  call: Call,
): Promise<Line | undefined> {
  const { database, role } = call
  const options = parametersOf(call)
    .map(([name, value]) => `-c ${name}=${value.replace(/[\s\\]/g, '\\$&')}`)
    .join(' ')
  const way = { login: memberLogin(secret), isEncrypted, database, options, timeoutMs: CONNECT_MS, isForClient: true }
  const client = await connect({ host, port }, way)
  let isWanted = false
  try {
    isWanted = (await roleOf(client)) === role
  } finally {
    if (!isWanted) await client.end()
  }
  if (!isWanted) return undefined
  const { stream } = connectionOf(client)
  stream.removeAllListeners('data')
  const { processID, secretKey } = client as unknown as { readonly processID: number; readonly secretKey: number }
  return { socket: stream, cancel: () => sendCancel({ host, port }, processID, secretKey) }
}

/** A connection for many such sessions. */
export async function callForBundle(node: Address, secret: Buffer, isEncrypted: boolean): Promise<Bundle> {
  const way = { login: memberLogin(secret), isEncrypted, options: `-c ${BUNDLE}=on`, timeoutMs: CONNECT_MS }
  const { stream } = connectionOf(await connect(node, way))
  stream.removeAllListeners('data')
  return new Bundle(stream as Socket, pumpIsBuilt())
}

/** As `callFor`, which is left for nodes of earlier releases. */
export async function callThrough(bundle: Bundle, node: Address, call: Call): Promise<Line | undefined> {
  const parameters = parametersOf(call)
  const { database, role, clientAddress, clientPort } = call
  const opening = { database, parameters, role, client: { clientAddress, clientPort } }
  const { strand, opened } = await bundle.open(opening, CONNECT_MS)
  if ('pid' in opened) {
    strand.allowHalfOpen = false
    return { socket: strand, cancel: () => sendCancel(node, opened.pid, opened.secret) }
  }
  strand.destroy()
  if (opened.refusal === undefined) return undefined
  throw new Error(opened.refusal, { cause: opened.code })
}

/** A start-up packet has 10,000 bytes. Where the defaults do not fit beside the client's settings, the other node takes those that it has now. */
const SETTINGS_BYTES_MAX = 9000

function parametersOf(call: Call): readonly (readonly [string, string])[] {
  const { user, pid, databaseOid, loginOid, settings, defaults } = call
  // The client has no say in who it is there.
  const own = settings.filter(([name]) => /^[\w.]+$/.test(name) && !/^alopex(?:\.client_|_client\.)/i.test(name))
  const coded = defaults && Buffer.from(JSON.stringify(defaults)).toString('base64')
  // Each character may need an escape.
  const room = SETTINGS_BYTES_MAX - 2 * Buffer.byteLength(JSON.stringify(own))
  return [
    ...own,
    ...(coded === undefined || coded.length > room ? [] : [[CLIENT_DEFAULTS, coded] as const]),
    [CLIENT_USER, encodeURIComponent(user)],
    [CLIENT_DATABASE, `${databaseOid}`],
    [CLIENT_LOGIN, `${loginOid}`],
    ...(pid === undefined ? [] : [[CLIENT_PID, `${pid}`] as const]),
  ]
}

/** Resolves when the node has acted on it, or will not. */
function sendCancel({ host, port }: Address, pid: number, secret: number): Promise<void> {
  const request = cancelRequest(pid, secret)
  const socket = openSocket({ host, port }, () => socket.end(request))
  socket.on('error', () => {}) // what is to be cancelled ends with its node
  socket.setTimeout(CONNECT_MS, () => socket.destroy())
  return new Promise((resolve) => socket.resume().on('close', () => resolve()))
}

const APPLICATION = 'alopex replica'

async function roleOf(client: pg.Client): Promise<Call['role']> {
  const { rows } = await client.query<{ is_replica: boolean }>('select pg_catalog.pg_is_in_recovery() as is_replica')
  return rows[0]!.is_replica ? 'replica' : 'primary'
}

/** False also when it cannot be asked. */
export async function isPrimary(node: Address, secret: Buffer, isEncrypted: boolean): Promise<boolean> {
  const way = { login: memberLogin(secret), isEncrypted, timeoutMs: CONNECT_MS }
  const client = await connect(node, way).catch(() => undefined)
  const role = client && (await roleOf(client).catch(() => undefined))
  await client?.end()
  return role === 'primary'
}

/** Whatever the database or the role has set. */
const NO_TIMEOUT = '-c statement_timeout=0'

export const connectAsMember = (
  node: Address,
  secret: Buffer,
  isEncrypted: boolean,
  timeoutMs: number,
): Promise<pg.Client> => connect(node, { login: memberLogin(secret), isEncrypted, timeoutMs, options: NO_TIMEOUT })

/** Loaded when there is another node to talk to: a start is quicker without it. */
const driver = async (): Promise<typeof pg> => (await import('pg')).default

const connect = (node: Address, way: Way): Promise<pg.Client> =>
  inMaintenanceDatabase((database) => connectTo(node, database, way), way.database)

/** `isTlsAsked`: nodes of one machine do without it, unless the other's HBA rules let nobody in so. */
async function connectTo({ host, port }: Address, database: string, way: Way, isTlsAsked = false): Promise<pg.Client> {
  const { login, isEncrypted, keys, options, timeoutMs = PIECE_MS } = way
  const bindsChannel = isEncrypted && keys === undefined
  const { Client } = await driver()
  way.signal?.throwIfAborted()
  const client = new Client({
    host,
    port,
    ...(login ?? { user: process.env.PGUSER ?? 'postgres' }),
    database,
    ...(way.isForClient === true ? {} : { application_name: APPLICATION }),
    connectionTimeoutMillis: CONNECT_MS,
    query_timeout: timeoutMs,
    keepAlive: true,
    keepAliveInitialDelayMillis: CONNECT_MS,
    ...(options === undefined ? {} : { options }),
    ssl:
      keys === undefined
        ? (isEncrypted || isTlsAsked) && { rejectUnauthorized: false }
        : { ca: keys.authorities!, cert: keys.certificate as string, key: keys.key as string },
    enableChannelBinding: bindsChannel,
  })
  client.on('error', () => {}) // the query that runs throws it too
  if (way.signal !== undefined) addAbortSignal(way.signal, connectionOf(client).stream)
  let isBound = false
  connectionOf(client).on('authenticationSASL', ({ mechanisms }) => {
    isBound = mechanisms.includes('SCRAM-SHA-256-PLUS')
    if (bindsChannel && !isBound)
      connectionOf(client).stream.destroy(new Error('its certificate allows no channel binding'))
  })
  try {
    await guarded(client).connect()
    if (bindsChannel && !isBound) throw new Error('it let this node in without a proof')
  } catch (error) {
    await client.end().catch(() => {})
    const { code, message } = error as { code?: string; message: string }
    if (code === '28000' && message.endsWith('no encryption') && !isTlsAsked && !isEncrypted && keys === undefined)
      try {
        return await connectTo({ host, port }, database, way, true)
      } catch (again) {
        // Without a code it has no TLS, and the first refusal says more.
        if ((again as Error).cause !== undefined) throw again
      }
    const isRefused = code === '28P01' || (code === '28000' && way.isForClient !== true)
    const refusal =
      keys !== undefined
        ? `${message} (--tls-ca there?)`
        : login?.user === NODE_SUBJECT
          ? `it does not let this node in (${message}). ${IF_REMOVED}`
          : NOT_LET_IN
    const why = isRefused && login !== undefined ? refusal : message
    throw new ConfigError(`could not connect to the primary at ${host}:${port}: ${why}`, { cause: code })
  }
  return client
}

/** A person may have named a node by its cluster port. */
export function clientsAddress({ host, port }: Address): Promise<Address> {
  const refused = ({ code, message }: NodeJS.ErrnoException): never => {
    throw new ConfigError(`could not connect to the primary at ${host}:${port}: ${message || code}`, { cause: code })
  }
  return whenUp(async () => ({ host, port: await sqlPortAt(host, port).catch(refused) }))
}

const connectWhenUp = (primary: Address, way: Way): Promise<pg.Client> => whenUp(() => connect(primary, way))

/** Nodes are often started together. */
async function whenUp<T>(reach: () => Promise<T>): Promise<T> {
  for (const end = performance.now() + CONNECT_MS; ; await sleep(200)) {
    try {
      return await reach()
    } catch (error) {
      const { cause } = error as Error
      if ((cause !== 'ECONNREFUSED' && cause !== '57P03') || performance.now() > end) throw error
    }
  }
}

/** The node that a person has named may be a replica by now. */
async function primaryBehind(named: Address, way: Way): Promise<Address> {
  const client = await connectWhenUp(named, way)
  try {
    const { rows } = await client.query<{ address: string }>(
      "select address from alopex_nodes where role = 'primary' and pg_catalog.pg_is_in_recovery()",
    )
    return rows[0] === undefined ? named : addressOf(rows[0].address)
  } catch (error) {
    throw new ConfigError(`${named.host}:${named.port} did not say who the primary is: ${(error as Error).message}`)
  } finally {
    await client.end()
  }
}

const IF_REMOVED = 'One that was removed from its cluster joins anew, with an empty folder'
const NOT_LET_IN =
  'it does not let this node in. A token holds for an hour, and once, at the primary or coordinator that made it: alopex-cli replication add prints another, with that address'

/** The package's types leave out what it tells of logins. */
const connectionOf = (client: pg.Client) =>
  (client as unknown as { connection: pg.Connection }).connection as unknown as {
    readonly stream: Socket
    on(event: 'authenticationSASL', told: (message: { readonly mechanisms: readonly string[] }) => void): void
  }

/** `isPushed`: the store lies in the folder already, under INCOMING. */
export async function joinCluster(
  named: Address,
  newcomer: Omit<Newcomer, 'user'>,
  folder: string,
  proof: string | TlsFiles | undefined,
  isPushed = false,
  signal?: AbortSignal,
): Promise<Joined> {
  const { host } = newcomer
  const keys = typeof proof === 'object' && host !== undefined ? proof : undefined
  const login = typeof proof === 'string' ? tokenLogin(proof) : keys && { user: NODE_SUBJECT }
  if (typeof proof === 'string' && login === undefined)
    throw new ConfigError('that is no token: alopex-cli replication add prints one')
  if (host !== undefined && login === undefined)
    throw new ConfigError(
      'a node of another machine needs a token, which alopex-cli replication add prints, or a certificate with --tls-ca',
    )
  const way = { login, isEncrypted: host !== undefined, signal, options: NO_TIMEOUT, ...(keys && { keys }) }
  const seed = await clientsAddress(named)
  // Only the node that has made a token knows it.
  const primary = typeof proof === 'string' ? seed : await primaryBehind(seed, way)
  const client = await connectWhenUp(primary, way)
  try {
    const asked: Newcomer = { ...newcomer, ...(login === undefined ? {} : { user: login.user }) }
    const { rows } = await client.query<{ welcome: string }>('select alopex_node_join($1) as welcome', [
      JSON.stringify(asked),
    ])
    const { cluster, id, secret, snapshot, system, settings } = JSON.parse(rows[0]!.welcome) as Welcome
    const { name, port, isForReads, isWitness } = newcomer
    const identity: Identity = {
      cluster,
      id,
      name,
      secret,
      port,
      addedAt: Date.now(),
      copiesFrom: primary,
      ...(isForReads && { isForReads }),
      ...(isWitness && { isWitness }),
    }
    await mkdir(folder, { recursive: true, mode: 0o700 })
    if (snapshot !== undefined) return { identity, snapshot: readFrame(snapshot) as Snapshot }
    // A copy that is broken off goes on at the next start.
    await writeFile(join(folder, UNFINISHED), '', { flush: true })
    writeIdentity(folder, identity)
    if (settings !== undefined) await writeFile(join(folder, SETTINGS), settings, { mode: 0o600, flush: true })
    if (system !== undefined) return { identity, system: readFrame(system) as SystemCopy }
    return await whileClaimed(folder, async () => {
      const blocks = isPushed ? await moveIn(folder).then(() => 0) : await copyStore(client, folder)
      await rm(join(folder, UNFINISHED))
      return { identity, blocks }
    })
  } catch (error) {
    const { DatabaseError } = await driver()
    if (error instanceof DatabaseError)
      throw new ConfigError(
        `${primary.host}:${primary.port} refused: ${error.message}${error.hint ? `. ${error.hint}` : ''}`,
      )
    throw error
  } finally {
    await client.end()
  }
}

export const isUnfinished = (folder: string): boolean => existsSync(join(folder, UNFINISHED))

/** In place of the store that the folder holds. */
export async function copyAnew(
  primary: Address,
  folder: string,
  secret: Buffer,
  isEncrypted: boolean,
  /** The store has what nobody else has: it is set aside in this folder. */
  asideIn?: string,
  signal?: AbortSignal,
): Promise<void> {
  const client = await connect(primary, { login: memberLogin(secret), isEncrypted, signal })
  try {
    const identity = readIdentity(folder)
    if (identity !== undefined) writeIdentity(folder, { ...identity, copiesFrom: primary })
    // What a copy that was broken off has left is nobody's.
    if (!isUnfinished(folder)) await noteUnfinished(folder, asideIn ?? '')
    const aside = await readFile(join(folder, UNFINISHED), 'utf8')
    if (aside !== '') {
      await mkdir(join(folder, aside), { recursive: true, mode: 0o700 })
      for (const name of await storeFiles(folder)) await rename(join(folder, name), join(folder, aside, name))
      await syncPath(join(folder, aside))
      await noteUnfinished(folder, '')
    }
    // Its own store is gone by the time that damage shows.
    await copyStore(client, folder, true)
    await rm(join(folder, UNFINISHED))
  } finally {
    await client.end()
  }
}

async function noteUnfinished(folder: string, aside: string): Promise<void> {
  await writeFile(join(folder, `${UNFINISHED}.new`), aside, { flush: true })
  await rename(join(folder, `${UNFINISHED}.new`), join(folder, UNFINISHED))
  await syncPath(folder)
}

async function moveIn(folder: string): Promise<void> {
  for (const name of await storeFiles(folder))
    if (name !== INCOMING) await rm(join(folder, name), { recursive: true, force: true })
  // A node keeps the settings that it has.
  for (const name of await readdir(join(folder, INCOMING)))
    if (isOfStore(name) || !existsSync(join(folder, name)))
      await rename(join(folder, INCOMING, name), join(folder, name))
  await rm(join(folder, INCOMING), { recursive: true })
  await syncPath(folder)
}

async function copyStore(client: pg.Client, folder: string, takesDamage = false): Promise<number> {
  try {
    if (takesDamage) await client.query('set ignore_checksum_failure = on')
    return await giveStore(client, new FolderTaker(folder))
  } catch (error) {
    throw new ConfigError(
      `the copy of the primary was broken off, and what has arrived is kept: ${(error as Error).message}`,
    )
  }
}
