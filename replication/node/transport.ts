/** How the nodes of a group reach each other. Messages may be lost, and overtake each other. */
import { createHash } from 'node:crypto'
import { type NodeId, nodeId } from '../../storage/keys/brand.ts'
import type { Lines } from '../transport/grpc-lines.ts'
import { Mesh } from '../transport/mesh.ts'

export interface Transport {
  /** Messages for this node go to `receive` from now on. */
  open(node: number, receive: (message: object) => void): Promise<void>
  send(from: number, to: number, message: object): void
  close(node: number): Promise<void>
}

/** Nodes of one process. */
export class MemoryTransport implements Transport {
  readonly #receivers = new Map<number, (message: object) => void>()

  async open(node: number, receive: (message: object) => void): Promise<void> {
    if (this.#receivers.has(node)) throw new Error(`node ${node} is there already`)
    this.#receivers.set(node, receive)
  }
  send(_from: number, to: number, message: object): void {
    setImmediate(() => this.#receivers.get(to)?.(message))
  }
  async close(node: number): Promise<void> {
    this.#receivers.delete(node)
  }
}

export interface TcpTransportOptions {
  /** What only this group's nodes know: others are not heard. */
  readonly secret: string
  /** Where each node listens: itself, and those that may join later. */
  readonly addresses: Readonly<Record<number, { readonly host: string; readonly port: number }>>
}

/** Over TLS, by certificates that follow from the secret. */
export class TcpTransport implements Transport {
  readonly #options: TcpTransportOptions
  readonly #meshes = new Map<number, Mesh>()

  constructor(options: TcpTransportOptions) {
    this.#options = options
  }

  async open(node: number, receive: (message: object) => void): Promise<void> {
    const { secret, addresses } = this.#options
    const own = addresses[node]
    if (own === undefined) throw new Error(`node ${node} has no address`)
    const mesh = new Mesh({
      cluster: 'library',
      secret: keyOf(secret),
      self: nodeId(node),
      received: (message) => receive(message as object),
      lost: () => {},
    })
    await mesh.listen(own)
    mesh.setPeers(
      new Map(
        Object.entries(addresses).map(([id, address]): [NodeId, typeof address] => [nodeId(Number(id)), address]),
      ),
    )
    this.#meshes.set(node, mesh)
  }
  send(from: number, to: number, message: object): void {
    this.#meshes.get(from)?.send(nodeId(to), message)
  }
  async close(node: number): Promise<void> {
    await this.#meshes.get(node)?.close()
    this.#meshes.delete(node)
  }
}

/** The same over gRPC, with the same certificates. */
export class GrpcTransport implements Transport {
  readonly #options: TcpTransportOptions
  readonly #lines = new Map<number, Lines>()

  constructor(options: TcpTransportOptions) {
    this.#options = options
  }

  async open(node: number, receive: (message: object) => void): Promise<void> {
    const own = this.#addressOf(node)
    if (own === undefined) throw new Error(`node ${node} has no address`)
    // Only who uses gRPC loads it.
    const { openLines } = await import('../transport/grpc-lines.ts')
    this.#lines.set(node, await openLines(own, keyOf(this.#options.secret), `node ${node}`, receive))
  }
  send(from: number, to: number, message: object): void {
    const address = this.#addressOf(to)
    if (address !== undefined) this.#lines.get(from)?.send(address, message)
  }
  async close(node: number): Promise<void> {
    this.#lines.get(node)?.close()
    this.#lines.delete(node)
  }

  #addressOf(node: number): string | undefined {
    const address = this.#options.addresses[node]
    return address && `${address.host.includes(':') ? `[${address.host}]` : address.host}:${address.port}`
  }
}

const keyOf = (secret: string): Buffer => createHash('sha256').update(secret).digest()
