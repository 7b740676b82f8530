/**
 * The doors beside PostgreSQL's protocol. Their ports are taken at the start; what speaks on them is loaded when the first client comes.
 *
 *     socket → TLS, if it begins so → http/ or grpc/ → admission.ts → pool.ts → link.ts → the listener's Connection → Session
 *
 * A door that nobody asked for lets in nobody new: it listens only on the loopback addresses where psql is let in already, and
 * takes the next free port. One that was given a port listens wherever the server does.
 */

import { once } from 'node:events'
import { type AddressInfo, createServer, type Server, type Socket } from 'node:net'
import { hostname } from 'node:os'
import { TLSSocket } from 'node:tls'
import type { Database } from '../../sql/session/session.ts'
import { RESUME_WORK } from '../../sql/session/settings/cluster.ts'
import type { Steering } from '../cluster/shapes/steering.ts'
import { type Config, hostsOf, isLoopback } from '../config/config.ts'
import { onWhatThereIs } from '../listening/addresses.ts'
import type { ListenAddress, Listener } from '../listening/listener.ts'
import type { Log } from '../monitoring/log.ts'
import type { House } from './house.ts'

const TLS_HANDSHAKE = 0x16
/** Of one door on one address. */
const SOCKETS_MAX = 1000
/** For a client's first bytes, and for TLS. */
const GREETING_MS = 30_000
const PORTS_TRIED_MAX = 200
const LOOK_FOR_SAGAS_MS = 1000

export interface DoorOptions {
  readonly config: Config
  readonly version: string
  readonly database: Database
  readonly steering: Steering | undefined
  readonly listener: Listener
  readonly log: Log
  /** Where PostgreSQL's protocol is spoken. */
  readonly addresses: readonly ListenAddress[]
  /** Of all doors together: their share of the file descriptors. */
  readonly socketsMax: number
}

export type Welcome = (socket: Socket) => void

interface Door {
  readonly name: string
  readonly asked: Config['httpPort']
  readonly usualPort: number
  /** Inside of TLS. */
  readonly protocol: string
  open(house: House): Promise<Welcome>
}

/** Gives what the ready line says of them. Throws ConfigError for a port that was asked for and cannot be had. */
export async function openDoors(options: DoorOptions): Promise<readonly string[]> {
  const { config, addresses, log } = options
  const port = addresses.find((address) => 'port' in address)?.port ?? config.port
  const house = atFirstUse(async () => {
    const { House } = await import('./house.ts')
    return new House(options, config.name ?? `${hostname()}:${port}`)
  })
  const doors: readonly Door[] = [
    {
      name: 'HTTP',
      asked: config.httpPort,
      usualPort: 7475,
      protocol: 'http/1.1',
      open: async (opened) => (await import('../http/http.ts')).openHttp(opened),
    },
    {
      name: 'gRPC',
      asked: config.grpcPort,
      usualPort: 7476,
      protocol: 'h2',
      open: async (opened) => (await import('../grpc/grpc.ts')).openGrpc(opened),
    },
  ]
  const listening = new Map<Door, readonly Server[]>()
  let sockets = 0
  // A port that was asked for is not to be taken by the other door.
  for (const door of doors.toSorted((a, b) => Number(a.asked === undefined) - Number(b.asked === undefined))) {
    const welcome = atFirstUse(async () => door.open(await house()))
    const accept = (socket: Socket): void => {
      if (sockets >= options.socketsMax) {
        socket.destroy()
        return
      }
      sockets++
      socket.once('close', () => sockets--)
      greet(socket, door, options, welcome)
    }
    listening.set(door, await listen(door, options, accept))
  }
  const resumeSagas = async (): Promise<void> => {
    const having = (schema: string, table: string) => options.database.trustedTables?.(schema, table) ?? []
    // Those that a migration brings are its source's until it has ended.
    const arriving = having('alopex_migration', 'progress').map(({ database }) => database)
    const places = having('alopex', 'sagas').filter(({ database }) => !arriving.includes(database))
    if (places.length > 0 && options.database.setting(RESUME_WORK) === 'on') await (await house()).sagas.resume(places)
  }
  setInterval(() => {
    resumeSagas().catch((error: unknown) => log.error({ err: error }, 'could not look for unfinished sagas'))
  }, LOOK_FOR_SAGAS_MS).unref()
  return doors.flatMap((door) => {
    const at = listening.get(door)![0]?.address() as AddressInfo | undefined
    if (at === undefined) return []
    if (door.name === 'HTTP' && options.steering !== undefined) options.steering.endpoint = endpointOf(at, config)
    return `${door.name} on ${withPort(at.address, at.port)}`
  })
}

const withPort = (host: string, port: number): string => `${host.includes(':') ? `[${host}]` : host}:${port}`

/** As others are told it. */
function endpointOf({ address, port }: AddressInfo, { advertise }: Config): string {
  const isEverywhere = address === '::' || address === '0.0.0.0'
  return `http://${withPort(isEverywhere ? (advertise?.host ?? hostname()) : address, port)}`
}

function atFirstUse<T>(make: () => Promise<T>): () => Promise<T> {
  let made: Promise<T> | undefined
  return () => (made ??= make())
}

async function listen(
  door: Door,
  { config, addresses, log }: DoorOptions,
  accept: Welcome,
): Promise<readonly Server[]> {
  if (door.asked === 'off') return []
  const servers: Server[] = []
  let port = door.asked ?? door.usualPort
  const listenOn = async (host: string): Promise<void> => {
    const server = createServer({ noDelay: true, keepAlive: true }, accept).listen(port, host).unref()
    server.maxConnections = SOCKETS_MAX
    await once(server, 'listening')
    server.on('error', (error) => log.error({ err: error }, `could not accept a connection: ${error.message}`))
    ;({ port } = server.address() as AddressInfo)
    servers.push(server)
  }
  if (door.asked !== undefined) {
    for (const word of hostsOf(config.host || '127.0.0.1'))
      await onWhatThereIs(word, listenOn, port, `, for ${door.name}`)
    return servers
  }
  const hosts = addresses
    .flatMap((address) => ('host' in address ? address.host : []))
    .map((host) => (host === '::' || host === '0.0.0.0' ? '127.0.0.1' : host))
    .filter(isLoopback)
  for (let tried = 1; ; tried++) {
    try {
      for (const host of new Set(hosts)) await listenOn(host)
      return servers
    } catch (error) {
      for (const server of servers.splice(0)) server.close()
      const { code, message } = error as NodeJS.ErrnoException
      if (code !== 'EADDRINUSE' || tried > PORTS_TRIED_MAX) {
        log.warn(`going on without ${door.name}: ${message}`)
        return []
      }
      port = tried === PORTS_TRIED_MAX ? 0 : port + 1
    }
  }
}

/** One port takes clients with TLS and without, as PostgreSQL's does; the HBA rules say who needs it. */
function greet(socket: Socket, door: Door, { listener, log }: DoorOptions, welcome: () => Promise<Welcome>): void {
  const timer = setTimeout(() => socket.destroy(), GREETING_MS).unref()
  socket.once('close', () => clearTimeout(timer))
  socket.on('error', (error) => log.debug({ err: error }, `could not talk to client: ${error.message}`))
  const enter = (open: Welcome, client: Socket): void => {
    clearTimeout(timer)
    open(client)
  }
  const begin = (open: Welcome, isTls: boolean): void => {
    if (socket.destroyed) return
    const { keys } = listener
    if (!isTls) enter(open, socket)
    else if (keys === undefined) socket.destroy()
    else {
      const secure = new TLSSocket(socket, {
        isServer: true,
        secureContext: keys.context,
        requestCert: keys.authorities.length > 0,
        rejectUnauthorized: false,
        ALPNProtocols: [door.protocol],
      })
      secure.on('error', () => secure.destroy())
      // As Node's own TLS server notes it: HTTP/2 would wait for the handshake for ever.
      secure.once('secure', () => enter(open, Object.assign(secure, { secureConnecting: false })))
    }
  }
  socket.once('data', (first: Buffer) => {
    socket.pause().unshift(first)
    welcome()
      .then((open) => begin(open, first[0] === TLS_HANDSHAKE))
      .catch((error: unknown) => {
        log.error({ err: error }, `could not open the ${door.name} door`)
        socket.destroy()
      })
  })
}
