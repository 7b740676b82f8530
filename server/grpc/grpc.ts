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
import type { Welcome } from '../doors/doors.ts'
import type { House } from '../doors/house.ts'
import type { Column, Link, Outcome, Parameter } from '../doors/link.ts'
import { checkStatement } from '../doors/statements.ts'
import { RowEncoder } from './rows.ts'
import { addStandardServices, loadProto } from './standard.ts'

const SERVICE = 'alopex.v1.Alopex'
const REQUEST_BYTES_MAX = 16 * 2 ** 20
const STATEMENTS_MAX = 10_000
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

interface Value {
  readonly kind?: 'null_value' | 'bool_value' | 'int_value' | 'double_value' | 'text_value' | 'bytes_value'
  readonly [kind: string]: unknown
}
interface Statement {
  readonly sql?: string
  readonly params: readonly Value[]
}
type AnyCall = Pick<ServerUnaryCall<unknown, unknown>, 'metadata' | 'getPeer' | 'cancelled' | 'on' | 'off'>

export function openGrpc(house: House): Welcome {
  const definitions = loadProto('alopex.proto')
  const service = definitions[SERVICE] as ServiceDefinition
  const errorType = definitions['alopex.v1.Error'] as MessageTypeDefinition<object, object>
  /** A call tells only its client's address. */
  const sockets = new Map<string, Socket>()

  const inSession = async <T>(call: AnyCall, work: (link: Link) => Promise<T>): Promise<T> => {
    const socket = sockets.get(call.getPeer())
    if (socket === undefined) throw sqlError('08006', 'connection to client lost')
    const said = (name: string): string | undefined => call.metadata.get(name)[0]?.toString()
    const caller = await house.admission.admit({
      socket,
      application: 'alopex grpc',
      authorization: said('authorization'),
      database: said('database'),
      isForwarded: (said('x-forwarded-for') ?? said('forwarded')) !== undefined,
    })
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
    <Request>(work: (link: Link, request: Request) => Promise<object>) =>
    (call: ServerUnaryCall<Request, object>, answer: sendUnaryData<object>): void => {
      inSession(call, (link) => work(link, call.request)).then(
        (response) => answer(null, response),
        (error: unknown) => answer(statusOf(error)),
      )
    }

  const server = new Server({
    'grpc.max_receive_message_length': REQUEST_BYTES_MAX,
    'grpc.max_concurrent_streams': 100,
    'grpc.enable_channelz': 0,
  })
  const { responseSerialize } = service.Query!
  server.addService(
    { ...service, Query: { ...service.Query!, responseSerialize: (bytes: Buffer) => bytes } },
    {
      Query: (call: ServerWritableStream<Statement, Buffer>) => {
        inSession(call, (link) => query(link, call, responseSerialize)).catch((error: unknown) =>
          call.emit('error', statusOf(error)),
        )
      },
      Execute: unary(execute),
      Prepare: unary(async (link, { sql = '' }: { readonly sql?: string }) => {
        checkStatement(sql)
        const { parameters, columns } = await link.describe(sql)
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
  call: ServerWritableStream<Statement, Buffer>,
  serialize: (fields: object) => Buffer,
): Promise<void> {
  const { sql = '', params } = call.request
  checkStatement(sql)
  let encoder = new RowEncoder([])
  let head: Buffer | undefined
  const message = (...tail: readonly Buffer[]): Buffer => {
    const parts = [...(head === undefined ? [] : [head]), encoder.take(), ...tail]
    head = undefined
    return parts.length === 1 ? parts[0]! : Buffer.concat(parts)
  }
  const outcome = await link.run(sql, params.map(parameterOf), {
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

const drained = (call: ServerWritableStream<Statement, Buffer>): Promise<void> =>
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

async function execute(link: Link, { statements }: { readonly statements: readonly Statement[] }): Promise<object> {
  if (statements.length > STATEMENTS_MAX)
    throw sqlError('54000', `a call can have ${STATEMENTS_MAX} statements at most`)
  for (const { sql = '' } of statements) checkStatement(sql)
  const run = async (): Promise<object> => {
    const outcomes: object[] = []
    for (const { sql = '', params } of statements)
      outcomes.push(outcomeOf(await link.run(sql, params.map(parameterOf))))
    return { outcomes }
  }
  // One alone may be of those that no block takes: VACUUM, CREATE DATABASE.
  return statements.length > 1 ? link.transaction(run) : run()
}

function parameterOf(value: Value): Parameter {
  if (value.kind === undefined || value.kind === 'null_value') return null
  const given = value[value.kind]
  if (value.kind === 'bytes_value') return `\\x${(given as Buffer).toString('hex')}`
  return Object.is(given, -0) ? '-0' : String(given)
}

const columnOf = ({ name, type }: Column): object => ({ name, type: type.name })
const outcomeOf = ({ command, count }: Outcome): object => ({ command, row_count: count })
