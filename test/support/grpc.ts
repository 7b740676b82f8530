/** Node's gRPC client for a test's own server, made of the package's .proto files. */
import { type ChannelCredentials, type Client, credentials, loadPackageDefinition, Metadata } from '@grpc/grpc-js'
import { loadSync } from '@grpc/proto-loader'
import { doorOf } from './doors.ts'
import type { TestServer } from './server.ts'

/** Made at run time, so without types. */
type Made = ReturnType<typeof JSON.parse>

export const PROTOS = new URL('../../server/grpc/', import.meta.url).pathname
const made: Made = loadPackageDefinition(
  loadSync(['alopex.proto', 'health.proto'], {
    includeDirs: [PROTOS],
    keepCase: true,
    longs: String,
    enums: String,
    arrays: true,
  }),
)
const DIRECT = { 'grpc.enable_http_proxy': 0, 'grpc.ssl_target_name_override': 'db' }

export const grpcClient = (server: TestServer, proof: ChannelCredentials = credentials.createInsecure()): Made =>
  new made.alopex.v1.Alopex(doorOf(server, 'gRPC'), proof, DIRECT)
export const healthClient = (server: TestServer): Made =>
  new made.grpc.health.v1.Health(doorOf(server, 'gRPC'), credentials.createInsecure(), DIRECT)

export const unary = (client: Client & Made, method: string, request: object, metadata = {}): Promise<Made> =>
  new Promise((resolve, reject) => {
    client[method](request, metadataOf(metadata), (error: Error | null, answer: unknown) =>
      error ? reject(error) : resolve(answer),
    )
  })

export function metadataOf(entries: Record<string, string>): Metadata {
  const metadata = new Metadata()
  for (const [name, value] of Object.entries(entries)) metadata.set(name, value)
  return metadata
}

/** Each row's values, whatever their kind. */
export async function rowsOf(client: Made, sql: string, metadata = {}): Promise<unknown[][]> {
  const messages: Made[] = await client.Query({ sql }, metadataOf(metadata)).toArray()
  return messages.flatMap(({ rows }) => rows.map(({ values }: Made) => values.flatMap(Object.values)))
}
