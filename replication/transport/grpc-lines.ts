/**
 * One node's end of a group that speaks gRPC. The service has one method, a stream of frames (frames.ts) to the node that is called:
 *
 *     /alopex.replication.v1.Raft/Send
 *
 * Both sides show a certificate that follows from the group's secret. What cannot be sent now is dropped: Raft sends again.
 */
import {
  Client,
  type ClientWritableStream,
  connectivityState,
  credentials,
  Server,
  ServerCredentials,
  type ServerReadableStream,
  type sendUnaryData,
} from '@grpc/grpc-js'
import { memberCredentials } from './certificate.ts'
import { decodeFrame, encodeFrame } from './frames.ts'

/** Messages that wait for a slow node. */
const WAITING_MAX = 1024
const CHANNEL = {
  'grpc.max_receive_message_length': -1,
  'grpc.initial_reconnect_backoff_ms': 100,
  'grpc.max_reconnect_backoff_ms': 500,
  // A machine that was switched off does not close its connections.
  'grpc.keepalive_time_ms': 5000,
  'grpc.keepalive_timeout_ms': 5000,
  'grpc.enable_http_proxy': 0,
  'grpc.ssl_target_name_override': 'alopex',
}

const serialize = (message: object): Buffer => Buffer.concat(encodeFrame(message))
const deserialize = (bytes: Buffer): object => decodeFrame(bytes.subarray(4)) as object
const SEND = {
  path: '/alopex.replication.v1.Raft/Send',
  requestStream: true,
  responseStream: false,
  requestSerialize: serialize,
  requestDeserialize: deserialize,
  responseSerialize: serialize,
  responseDeserialize: deserialize,
}

export interface Lines {
  send(address: string, message: object): void
  close(): void
}

/** Addresses are host:port. */
export async function openLines(
  own: string,
  secret: Buffer,
  name: string,
  receive: (message: object) => void,
): Promise<Lines> {
  const made = memberCredentials(secret, name, [])
  const [authority, key, chain] = [Buffer.from(made.authority), Buffer.from(made.key), Buffer.from(made.certificate)]
  const server = new Server(CHANNEL)
  const take = (stream: ServerReadableStream<object, object>, answer: sendUnaryData<object>): void => {
    stream.on('data', receive).on('end', () => answer(null, {}))
  }
  server.addService({ Send: SEND }, { Send: take })
  const listening = ServerCredentials.createSsl(authority, [{ private_key: key, cert_chain: chain }], true)
  await new Promise((resolve, reject) =>
    server.bindAsync(own, listening, (error, port) => (error === null ? resolve(port) : reject(error))),
  )
  // Whatever the node is called there: it has a certificate of this group.
  const calling = credentials.createSsl(authority, key, chain, { checkServerIdentity: () => undefined })
  const clients = new Map<string, Client>()
  const streams = new Map<string, ClientWritableStream<object>>()
  return {
    send(address, message) {
      if (!clients.has(address)) clients.set(address, new Client(address, calling, CHANNEL))
      const client = clients.get(address)!
      if (client.getChannel().getConnectivityState(true) !== connectivityState.READY) return
      const ended = (): void => void streams.delete(address)
      const stream = streams.get(address) ?? client.makeClientStreamRequest(SEND.path, serialize, deserialize, ended)
      streams.set(address, stream)
      if (stream.writableLength < WAITING_MAX) stream.write(message)
    },
    close() {
      for (const stream of streams.values()) stream.cancel()
      for (const client of clients.values()) client.close()
      server.forceShutdown()
    },
  }
}
