/**
 * Where clients reach the server:
 *
 *     --host            127.0.0.1 | localhost: IPv4 and IPv6 | *: every address | several, with commas between
 *     --socket-dir      .s.PGSQL.<port> in this folder, with the mode that unix_socket_permissions says
 *     --metrics-port    figures, on the same addresses
 */
import { once } from 'node:events'
import { chmodSync, unlinkSync } from 'node:fs'
import { type AddressInfo, connect } from 'node:net'
import type { Database } from '../../sql/session/session.ts'
import { type Config, ConfigError, foldersOf, hostsOf } from '../config/config.ts'
import type { Log } from '../monitoring/log.ts'
import type { ListenAddress, Listener } from './listener.ts'

/** What fits into the kernel's structure; libuv cuts off the rest without a word. */
const SOCKET_PATH_BYTES_MAX = process.platform === 'linux' ? 107 : 103

/** A machine may have only one of IPv4 and IPv6. `::` takes both. */
const WORDS: Readonly<Record<string, readonly string[]>> = { localhost: ['127.0.0.1', '::1'], '*': ['::', '0.0.0.0'] }

/** In the order of the flags. Throws ConfigError. */
export async function listenAll(
  listener: Pick<Listener, 'listen'>,
  config: Config,
  database: Database,
): Promise<readonly ListenAddress[]> {
  const bound: ListenAddress[] = []
  let { port } = config
  for (const word of hostsOf(config.host)) {
    const listen = async (host: string): Promise<void> => {
      const address = await listener.listen({ host, port })
      if ('port' in address) port = address.port
      bound.push(address)
    }
    await onWhatThereIs(word, listen, port, '')
  }
  for (const folder of foldersOf(config.socketDir))
    bound.push(await listenOnFile(listener, `${folder}/.s.PGSQL.${port}`, database))
  return bound
}

/** Its port is not held open for: the process may end while somebody reads figures. */
export async function listenForMetrics(
  { host, metricsPort }: Pick<Config, 'host' | 'metricsPort'>,
  database: Database,
  log: Log,
): Promise<void> {
  if (metricsPort === undefined) return
  // Loaded only here: most starts do without it and Node's HTTP.
  const { serveMetrics } = await import('../monitoring/metrics.ts')
  let port = metricsPort
  const listen = async (address: string): Promise<void> => {
    const server = serveMetrics(database, address, port)
    await once(server, 'listening')
    server.unref()
    ;({ port } = server.address() as AddressInfo)
  }
  for (const word of hostsOf(host)) await onWhatThereIs(word, listen, port, ', for metrics')
  log.info(`metrics are on port ${port}, at /metrics`)
}

export async function onWhatThereIs(
  word: string,
  listen: (host: string) => Promise<void>,
  port: number,
  purpose: string,
): Promise<void> {
  const hosts = WORDS[word] ?? [word]
  let missing: unknown
  let count = 0
  for (const host of hosts) {
    try {
      await listen(host)
      count++
      if (word === '*') return
    } catch (error) {
      const { code } = error as NodeJS.ErrnoException
      if (code !== 'EADDRNOTAVAIL' && code !== 'EAFNOSUPPORT') throw listenError(error, `${host}:${port}${purpose}`)
      missing = error
    }
  }
  if (count === 0) throw listenError(missing, `${word}:${port}${purpose}`)
}

async function listenOnFile(
  listener: Pick<Listener, 'listen'>,
  path: string,
  database: Database,
): Promise<ListenAddress> {
  if (Buffer.byteLength(path) > SOCKET_PATH_BYTES_MAX)
    throw new ConfigError(`Unix-domain socket path "${path}" is too long (maximum ${SOCKET_PATH_BYTES_MAX} bytes)`)
  try {
    if (await isStale(path)) unlinkSync(path)
    const address = await listener.listen({ path })
    chmodSync(path, Number.parseInt(database.setting('unix_socket_permissions'), 8))
    return address
  } catch (error) {
    throw listenError(error, path)
  }
}

/** A socket file that a killed server left behind: nobody answers on it. */
function isStale(path: string): Promise<boolean> {
  return new Promise((resolve) => {
    const probe = connect({ path })
    probe.once('connect', () => {
      probe.destroy()
      resolve(false)
    })
    probe.once('error', (error: NodeJS.ErrnoException) => resolve(error.code === 'ECONNREFUSED'))
  })
}

const REASONS: Readonly<Record<string, string>> = {
  EADDRINUSE: 'the address is already in use (is another server running there?)',
  EACCES: 'permission denied, or there is no such folder', // libuv says the same of both for a Unix socket
  EADDRNOTAVAIL: 'this machine does not have that address',
  ENOTFOUND: 'no such host',
  EAFNOSUPPORT: 'this machine does not speak that kind of address',
}

function listenError(error: unknown, where: string): ConfigError {
  const { code, message } = error as NodeJS.ErrnoException
  return new ConfigError(`could not listen on ${where}: ${REASONS[code ?? ''] ?? message}`)
}
