/** What a program says of its node and of its peers. Options are plain fields, read and checked when the client is opened. */
import { BATCH_ROWS_MAX, isNodeId } from '../../replication/sync/message.ts'
import { SyncError } from './result.ts'

export const MEMORY = ':memory:'
const SECRET_LENGTH_MIN = 16
const DAY_MS = 86_400_000

export class ClientOptions {
  nodeId: string
  /** The store's folder. */
  path: string
  /** false: a commit is answered before it is on disk. Peers are only ever told what is. */
  autoFlush = true

  enableTransport = false
  transportHost = '127.0.0.1'
  /** 0: any free one. */
  transportPort = 4041
  /** What all peers know and nobody else: with it lines are encrypted, without it they stay on this machine. */
  secret: string | undefined = undefined

  enableDiscovery = false
  discoveryHost = '127.0.0.1'
  discoveryPort = 4040
  /** Where announcements go. */
  discoveryTargets: string[] = ['127.0.0.1']
  discoveryIntervalMs = 1000

  /** Ticks and prunes by itself so often; 0: the program does. */
  syncIntervalMs = 0
  batchSize = 64
  maxRetries = 5
  retryIntervalMs = 5000
  ackTimeoutMs = 10_000
  /** Called when work fails that no call waits for. */
  onError: (error: SyncError) => void = (error) => process.emitWarning(error)

  private constructor(nodeId: string, path: string) {
    this.nodeId = nodeId
    this.path = path
  }
  static persistent(nodeId: string, path: string): ClientOptions {
    return new ClientOptions(nodeId, path)
  }
  /** Keeps nothing. */
  static memory(nodeId: string): ClientOptions {
    return new ClientOptions(nodeId, MEMORY)
  }
}

export class Peer {
  readonly id: string
  readonly host: string
  readonly port: number
  constructor(id: string, host: string, port: number) {
    this.id = id
    this.host = host
    this.port = port
  }
}

export function demand(isRight: boolean, message: string): void {
  if (!isRight) throw new SyncError('invalid_argument', message)
}
export const demandWhole = (name: string, value: number, min: number, max: number): void =>
  demand(
    Number.isInteger(value) && value >= min && value <= max,
    `${name} must be a whole number from ${min} to ${max}`,
  )
export const demandNodeId = (id: string): void =>
  demand(isNodeId(id), 'a node id is 1 to 64 letters, digits and the signs _ . : @ -')
const demandText = (name: string, text: string): void =>
  demand(typeof text === 'string' && text !== '', `${name} must be a string, and not empty`)

export function checkOptions(options: ClientOptions): void {
  // One that is misspelt would leave its default in force, a secret too.
  const known = ClientOptions.memory('')
  for (const name of Object.keys(options))
    if (!(name in known)) process.emitWarning(`a sync client has no option ${name}: it is ignored`)
  for (const name of ['path', 'transportHost', 'discoveryHost'] as const) demandText(name, options[name])
  demand(Array.isArray(options.discoveryTargets), 'discoveryTargets must be a list of hosts')
  for (const host of options.discoveryTargets) demandText('a discovery target', host)
  const { secret } = options
  demand(
    secret === undefined || (typeof secret === 'string' && secret.length >= SECRET_LENGTH_MIN),
    `the secret must have at least ${SECRET_LENGTH_MIN} characters`,
  )
  demandWhole('transportPort', options.transportPort, 0, 65_535)
  demandWhole('discoveryPort', options.discoveryPort, 1, 65_535)
  demandWhole('discoveryIntervalMs', options.discoveryIntervalMs, 10, DAY_MS)
  demandWhole('syncIntervalMs', options.syncIntervalMs, 0, DAY_MS)
  demandWhole('batchSize', options.batchSize, 1, BATCH_ROWS_MAX)
  demandWhole('maxRetries', options.maxRetries, 0, 1_000_000)
  demandWhole('retryIntervalMs', options.retryIntervalMs, 0, DAY_MS)
  demandWhole('ackTimeoutMs', options.ackTimeoutMs, 0, DAY_MS)
}

export function checkPeer(peer: Peer): void {
  demand(typeof peer === 'object' && peer !== null, 'a peer is given as new Peer(id, host, port)')
  const { id, host, port } = peer
  demandNodeId(id)
  demandText("a peer's host", host)
  demandWhole("a peer's port", port, 1, 65_535)
}
