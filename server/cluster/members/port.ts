/** The port on which a node listens for the others. Where nobody has named one, the kernel chooses, and the node keeps it for good. */
import { BoundSocket, createServer, isIPv6 } from 'node:net'
import { ConfigError } from '../../config/config.ts'

const TRIES_MAX = 100

export interface ReservedPort extends Disposable {
  readonly port: number
}

/** Throws where it is taken. */
export function checkFree(port: number, host = '127.0.0.1'): Promise<void> {
  return new Promise((resolve, reject) => {
    const server = createServer()
    server.once('error', ({ message }) =>
      reject(new ConfigError(`could not listen for other nodes on port ${port}: ${message}`)),
    )
    server.listen({ port, ...(host !== '*' && { host }) }, () => server.close(() => resolve()))
  })
}

/**
 * `named`, or a free port. A newcomer tells its port before it copies the store, and listens only then, maybe hours later. A socket
 * that is bound and does not listen keeps the kernel from giving the port to another meanwhile, and is not in the node's own way.
 * A node that starts does not listen for its clients yet either, so the kernel takes `clientPorts` for free.
 */
export function reservePort(named: number | undefined, clientPorts: readonly number[], host = ''): ReservedPort {
  if (named) return { port: named, [Symbol.dispose]() {} }
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const socket = new BoundSocket({ host: isIPv6(host) ? '::' : '0.0.0.0' })
    const { port } = socket.address()
    if (!clientPorts.includes(port)) return { port, [Symbol.dispose]: () => socket.close() }
    socket.close()
  }
  throw new ConfigError('no port is free for other nodes: name one with --cluster-port')
}
