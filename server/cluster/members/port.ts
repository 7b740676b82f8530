/** The port on which a node listens for the others. Where nobody has named one, the kernel chooses, and the node keeps it for good. */
import { type AddressInfo, createServer } from 'node:net'
import { ConfigError } from '../../config/config.ts'

const TRIES_MAX = 100

/** `wanted`, or any for 0. Throws where that is taken. */
export function freePort(wanted = 0, host = '127.0.0.1'): Promise<number> {
  return new Promise((resolve, reject) => {
    const server = createServer()
    server.once('error', ({ message }) =>
      reject(new ConfigError(`could not listen for other nodes on port ${wanted}: ${message}`)),
    )
    server.listen({ port: wanted, ...(host !== '*' && { host }) }, () => {
      const { port } = server.address() as AddressInfo
      server.close(() => resolve(port))
    })
  })
}

/** A node that starts does not listen for its clients yet, so the kernel takes their ports for free. */
export async function freePortApartFrom(reserved: readonly number[], host?: string): Promise<number> {
  for (let tries = 0; tries < TRIES_MAX; tries++) {
    const port = await freePort(0, host)
    if (!reserved.includes(port)) return port
  }
  throw new ConfigError('no port is free for other nodes: name one with --cluster-port')
}
