/** Where the server listens: what a machine lacks, and sockets that others can use. */
import { mkdtempSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { defaultRules } from '../../server/auth/hba.ts'
import { type Config, readConfig } from '../../server/config/config.ts'
import { listenAll } from '../../server/listening/addresses.ts'
import { createListener, type ListenAddress, type Listener } from '../../server/listening/listener.ts'
import { createLog } from '../../server/monitoring/log.ts'
import { sql } from '../support/doors.ts'
import { startAlopex } from '../support/server.ts'
import { FakeDatabase } from './fake-session.ts'

const folder = mkdtempSync(join(tmpdir(), 'alopex-addresses-'))
afterAll(() => rmSync(folder, { recursive: true }))

const config = (...args: string[]): Config => {
  const read = readConfig(['--port', '0', '--insecure-listen', ...args], {}, '')
  if ('text' in read) throw new Error(read.text)
  return read
}

/** Of a machine with these families only. */
function machine(has: 4 | 6): Pick<Listener, 'listen'> {
  const listen = async (address: ListenAddress): Promise<ListenAddress> => {
    if (!('port' in address)) return address
    if (address.host.includes(':') !== (has === 6))
      throw Object.assign(new Error('no such family'), { code: has === 6 ? 'EADDRNOTAVAIL' : 'EAFNOSUPPORT' })
    return { ...address, port: address.port === 0 ? 7000 : address.port }
  }
  return { listen }
}
const bound = async (has: 4 | 6, host: string): Promise<string> =>
  (await listenAll(machine(has), config('--host', host), new FakeDatabase()))
    .map((address) => ('port' in address ? `${address.host} ${address.port}` : address.path))
    .join(', ')

test('a machine with only one of IPv4 and IPv6', async () => {
  expect(await bound(6, '*')).toBe(':: 7000')
  expect(await bound(4, '*')).toBe('0.0.0.0 7000')
  expect(await bound(4, 'localhost')).toBe('127.0.0.1 7000')
  expect(await bound(6, 'localhost')).toBe('::1 7000')
  await expect(bound(4, '::1')).rejects.toThrow(
    'could not listen on ::1:0: this machine does not speak that kind of address',
  )
})

test('several addresses share a port', async () =>
  expect(await bound(4, '127.0.0.1, 127.0.0.2')).toBe('127.0.0.1 7000, 127.0.0.2 7000'))

test('a socket has the mode that is set', async () => {
  const modes: number[] = []
  for (const permissions of ['0777', '0700']) {
    const database = new FakeDatabase({}, { unix_socket_permissions: permissions })
    const listener = createListener({ database, log: createLog('silent'), hba: defaultRules(false) })
    const [address] = await listenAll(listener, config('--host', '', '--socket-dir', folder), database)
    modes.push(statSync((address as { path: string }).path).mode & 0o777)
    await listener.close(0)
  }
  expect(modes).toEqual([0o777, 0o700])
})

test('a path that the kernel would cut off', async () => {
  const long = config('--socket-dir', join(folder, 'x'.repeat(100)))
  await expect(listenAll(machine(4), long, new FakeDatabase())).rejects.toThrow(
    /^Unix-domain socket path .* is too long/,
  )
})

test('inet_server_addr is the address that the client has reached, also under a name', async () => {
  const server = await startAlopex({ args: ['--host', 'localhost'] })
  onTestFinished(() => server.dispose())
  expect(await sql(server, 'select host(inet_server_addr())')).toEqual([['127.0.0.1']])
})
