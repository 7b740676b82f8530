/** The services that gRPC's tools expect of every server: health, and reflection, by which grpcurl needs no .proto. */
import { fileURLToPath } from 'node:url'
import {
  type Server,
  type ServerDuplexStream,
  type ServerUnaryCall,
  type ServerWritableStream,
  type ServiceDefinition,
  type sendUnaryData,
  status,
} from '@grpc/grpc-js'
import { loadSync, type PackageDefinition } from '@grpc/proto-loader'

const WATCH_MS = 500
const HEALTH = 'grpc.health.v1.Health'
const REFLECTION = 'grpc.reflection.v1.ServerReflection'

export const loadProto = (name: string): PackageDefinition =>
  loadSync(fileURLToPath(new URL(name, import.meta.url)), { keepCase: true, longs: String, oneofs: true, arrays: true })

interface Asked {
  readonly service?: string
}
interface Question {
  readonly host?: string
  readonly message_request?: string
  readonly file_by_filename?: string
  readonly file_containing_symbol?: string
  readonly all_extension_numbers_of_type?: string
}

/** `own`: the package of the service that is called `name`. */
export function addStandardServices(
  server: Server,
  name: string,
  own: PackageDefinition,
  isReady: () => boolean,
): void {
  const [health, reflection] = [loadProto('health.proto'), loadProto('reflection.proto')]
  const stateOf = ({ service = '' }: Asked): string => {
    if (service !== '' && service !== name) return 'SERVICE_UNKNOWN'
    return isReady() ? 'SERVING' : 'NOT_SERVING'
  }
  server.addService(health[HEALTH] as ServiceDefinition, {
    Check: ({ request }: ServerUnaryCall<Asked, object>, answer: sendUnaryData<object>) => {
      const state = stateOf(request)
      if (state === 'SERVICE_UNKNOWN') answer({ code: status.NOT_FOUND, details: 'there is no such service' })
      else answer(null, { status: state })
    },
    Watch: (call: ServerWritableStream<Asked, object>) => {
      let told: string | undefined
      const look = (): void => {
        const state = stateOf(call.request)
        if (state !== told) call.write({ status: state })
        told = state
      }
      const timer = setInterval(look, WATCH_MS).unref()
      call.once('cancelled', () => clearInterval(timer))
      look()
    },
  })

  const packages = [own, health, reflection]
  const ServerReflectionInfo = (call: ServerDuplexStream<Question, object>): void => {
    call.on('data', (question: Question) => {
      const answer = { valid_host: question.host, original_request: question, ...reflect(question, name, packages) }
      if (!call.write(answer)) call.pause().once('drain', () => call.resume())
    })
    call.on('end', () => call.end())
  }
  const method = (reflection[REFLECTION] as ServiceDefinition).ServerReflectionInfo!
  for (const path of [method.path, method.path.replace('.v1.', '.v1alpha.')])
    server.addService({ ServerReflectionInfo: { ...method, path } }, { ServerReflectionInfo })
}

function reflect(question: Question, name: string, packages: readonly PackageDefinition[]): object {
  const { file_containing_symbol: symbol, file_by_filename: file, all_extension_numbers_of_type: type } = question
  if (question.message_request === 'list_services')
    return { list_services_response: { service: [name, HEALTH, REFLECTION].map((each) => ({ name: each })) } }
  if (type !== undefined) return { all_extension_numbers_response: { base_type_name: type } }
  // The loader makes one file of each package, and names it after that: alopex_v1.proto.
  const isAsked = (known: string): boolean =>
    `${symbol}.`.startsWith(`${known}.`) || file === `${known.split('.').slice(0, -1).join('_')}.proto`
  const found = packages.find((each) => Object.keys(each).some(isAsked))
  const message = Object.values(found ?? {}).find((each) => 'fileDescriptorProtos' in each)
  if (message === undefined)
    return { error_response: { error_code: status.NOT_FOUND, error_message: 'there is no such file or symbol' } }
  return { file_descriptor_response: { file_descriptor_proto: message.fileDescriptorProtos } }
}
