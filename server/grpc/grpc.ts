/** The gRPC door: the service of alopex.proto. A call is admitted as a request of HTTP is, and one that is cancelled takes its statement with it. */
import type { Socket } from 'node:net'
import {
  Metadata,
  Server,
  ServerCredentials,
  type ServerUnaryCall,
  type ServerWritableStream,
  type ServiceDefinition,
  type StatusObject,
  type sendUnaryData,
  status,
} from '@grpc/grpc-js'
import type { MessageTypeDefinition } from '@grpc/proto-loader'
import { sqlError } from '../../sql/types/error.ts'
import { PROXY_HEADERS } from '../doors/admission.ts'
import type { Welcome } from '../doors/doors.ts'
import type { House } from '../doors/house.ts'
import type { Column, Link, Outcome } from '../doors/link.ts'
import type { Caller } from '../doors/pool.ts'
import { gate } from './gate.ts'
import { parametersOf, sqlOf, statementsOf, type Value } from './requests.ts'
import { RowEncoder } from './rows.ts'
import { addStandardServices, loadProto } from './standard.ts'

const SERVICE = 'alopex.v1.Alopex'
const REQUEST_BYTES_MAX = 16 * 2 ** 20
/** A connection without calls is ended; its client makes a new one when it needs it. */
const IDLE_MS = 60_000
/** A client that takes nothing for so long loses its statement. */
const STALL_MS = 60_000
/** Metadata has little room. */
const ERROR_CHARS_MAX = 250

/** By SQLSTATE, else by its class; else INVALID_ARGUMENT. */
const STATUS: Readonly<Record<string, status>> = {
  '08P01': status.INVALID_ARGUMENT,
  '08007': status.UNKNOWN,
  '08': status.UNAVAILABLE,
  '0A': status.UNIMPLEMENTED,
  '23505': status.ALREADY_EXISTS,
  '23': status.FAILED_PRECONDITION,
  '25': status.FAILED_PRECONDITION,
  '28P01': status.UNAUTHENTICATED,
  '28': status.PERMISSION_DENIED,
  '3D': status.NOT_FOUND,
  '40': status.ABORTED,
  '42501': status.PERMISSION_DENIED,
  '53': status.RESOURCE_EXHAUSTED,
  '54': status.RESOURCE_EXHAUSTED,
  '55': status.FAILED_PRECONDITION,
  '57014': status.CANCELLED,
  '57': status.UNAVAILABLE,
  '58': status.INTERNAL,
  XX: status.INTERNAL,
}

type Decode = (bytes: Buffer) => Value
type AnyCall = Pick<ServerUnaryCall<unknown, unknown>, 'metadata' | 'cancelled' | 'on' | 'off'>

export function openGrpc(house: House): Welcome {
  const definitions = loadProto('alopex.proto')
  const service = definitions[SERVICE] as ServiceDefinition
  const errorType = definitions['alopex.v1.Error'] as MessageTypeDefinition<object, object>
  const decode: Decode = (definitions['alopex.v1.Value'] as MessageTypeDefinition<Value, Value>).deserialize
  /** A call tells only its client's address. */
  const sockets = new Map<string, Socket>()

  const callers = new WeakMap<Metadata, Caller>()

  const admit = async (metadata: Metadata, peer: string): Promise<undefined> => {
    const socket = sockets.get(peer)
    if (socket === undefined) throw sqlError('08006', 'connection to client lost')
    const said = (name: string): string | undefined => metadata.get(name)[0]?.toString()
    const caller = await house.admission.admit({
      socket,
      application: 'alopex grpc',
      authorization: said('authorization'),
      database: said('database'),
      isForwarded: PROXY_HEADERS.some((name) => said(name) !== undefined),
    })
    callers.set(metadata, caller)
  }

  const inSession = async <T>(call: AnyCall, work: (link: Link) => Promise<T>): Promise<T> => {
    const caller = callers.get(call.metadata)!
    return house.pool.use(caller, async (link) => {
      const leave = (): void => link.close()
      if (call.cancelled) leave()
      call.on('cancelled', leave)
      try {
        return await work(link)
      } finally {
        call.off('cancelled', leave)
      }
    })
  }

  const statusOf = (thrown: unknown): StatusObject => {
    const { code, fields, message: whole } = house.told(thrown)
    const [message, detail, hint] = [whole, fields.detail, fields.hint].map(
      (text) => text && [...text.slice(0, 2 * ERROR_CHARS_MAX)].slice(0, ERROR_CHARS_MAX).join(''),
    )
    const metadata = new Metadata()
    metadata.set('sqlstate', code)
    metadata.set(
      'error-bin',
      Buffer.from(errorType.serialize({ code, message, detail, hint, position: fields.position })),
    )
    return { code: STATUS[code] ?? STATUS[code.slice(0, 2)] ?? status.INVALID_ARGUMENT, details: message!, metadata }
  }

  const unary =
    (work: (link: Link, request: Buffer) => Promise<object>) =>
    (call: ServerUnaryCall<Buffer, object>, answer: sendUnaryData<object>): void => {
      inSession(call, (link) => work(link, call.request)).then(
        (response) => answer(null, response),
        (error: unknown) => answer(statusOf(error)),
      )
    }

  const server = new Server({
    'grpc.max_receive_message_length': REQUEST_BYTES_MAX,
    'grpc.max_concurrent_streams': 100,
    'grpc.max_connection_idle_ms': IDLE_MS,
    'grpc.enable_channelz': 0,
    interceptors: [gate(SERVICE, (metadata, peer) => admit(metadata, peer).catch(statusOf))],
  })
  const { responseSerialize } = service.Query!
  const asItIs = (bytes: Buffer): Buffer => bytes
  server.addService(
    {
      Query: { ...service.Query!, requestDeserialize: asItIs, responseSerialize: asItIs },
      Execute: { ...service.Execute!, requestDeserialize: asItIs },
      Prepare: { ...service.Prepare!, requestDeserialize: asItIs },
    },
    {
      Query: (call: ServerWritableStream<Buffer, Buffer>) => {
        inSession(call, (link) => query(link, call, decode, responseSerialize)).catch((error: unknown) =>
          call.emit('error', statusOf(error)),
        )
      },
      Execute: unary((link, request) => execute(link, request, decode)),
      Prepare: unary(async (link, request) => {
        const { parameters, columns } = await link.describe(sqlOf(request))
        return { param_types: parameters.map(({ name }) => name), columns: columns.map(columnOf) }
      }),
    },
  )
  addStandardServices(server, SERVICE, definitions, () => house.isReady)
  // TLS has been seen to.
  const injector = server.createConnectionInjector(ServerCredentials.createInsecure())
  return (socket) => {
    const peer = `${socket.remoteAddress}:${socket.remotePort}`
    // From one port to two addresses of this server: their calls could not be told apart.
    if (sockets.has(peer)) {
      socket.destroy()
      return
    }
    sockets.set(peer, socket)
    socket.once('close', () => sockets.delete(peer))
    injector.injectConnection(socket)
  }
}

async function query(
  link: Link,
  call: ServerWritableStream<Buffer, Buffer>,
  decode: Decode,
  serialize: (fields: object) => Buffer,
): Promise<void> {
  let encoder = new RowEncoder([])
  let head: Buffer | undefined
  const message = (...tail: readonly Buffer[]): Buffer => {
    const parts = [...(head === undefined ? [] : [head]), encoder.take(), ...tail]
    head = undefined
    return parts.length === 1 ? parts[0]! : Buffer.concat(parts)
  }
  const outcome = await link.run(sqlOf(call.request), parametersOf(call.request, decode), {
    columns: (columns) => {
      encoder = new RowEncoder(columns)
      head = serialize({ columns: columns.map(columnOf) })
    },
    row: (bytes, at) => {
      encoder.add(bytes, at)
      if (encoder.isFull) call.write(message())
    },
    flow: () => (call.writableNeedDrain ? drained(call) : undefined),
  })
  call.write(message(serialize({ outcome: outcomeOf(outcome) })))
  call.end()
}

const drained = (call: ServerWritableStream<Buffer, Buffer>): Promise<void> =>
  new Promise((resolve, reject) => {
    const timer = setTimeout(
      () => reject(sqlError('57014', `the client has taken no rows for ${STALL_MS / 1000} s`)),
      STALL_MS,
    )
    const goOn = (): void => {
      clearTimeout(timer)
      call.off('drain', goOn).off('cancelled', goOn)
      resolve()
    }
    call.on('drain', goOn).on('cancelled', goOn)
  })

async function execute(link: Link, request: Buffer, decode: Decode): Promise<object> {
  const statements = statementsOf(request)
  const texts = statements.map(sqlOf)
  const run = async (): Promise<object> => {
    const outcomes: object[] = []
    for (const [i, statement] of statements.entries())
      outcomes.push(outcomeOf(await link.run(texts[i]!, parametersOf(statement, decode))))
    return { outcomes }
  }
  // One alone may be of those that no block takes: VACUUM, CREATE DATABASE.
  return statements.length > 1 ? link.transaction(run) : run()
}

const columnOf = ({ name, type }: Column): object => ({ name, type: type.name })
const outcomeOf = ({ command, count }: Outcome): object => ({ command, row_count: count })
