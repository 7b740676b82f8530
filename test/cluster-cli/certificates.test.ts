/** Certificates of an authority that the user keeps: for servers, for clients in a password's place, for nodes in a token's. */
import { X509Certificate } from 'node:crypto'
import { mkdtempSync, readFileSync, rmSync, statSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import pg from 'pg'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { createAuthority, createCertificate } from '../../cluster-cli/certificates.ts'
import { LIMIT_MS } from '../support/cluster.ts'
import { startAlopex, type TestServer } from '../support/server.ts'

const folder = mkdtempSync(join(tmpdir(), 'alopex-certificates-'))
const [own, others] = [join(folder, 'own'), join(folder, 'others')]
afterAll(() => rmSync(folder, { recursive: true, force: true }))

beforeAll(() => {
  for (const authority of [own, others]) {
    createAuthority(authority, 30)
    createCertificate(authority, { hosts: ['127.0.0.1'] }, 30)
    createCertificate(authority, { hosts: ['127.0.0.2', 'localhost', '::1'] }, 30)
    createCertificate(authority, { role: 'app' }, 30)
  }
})

const keysOf = (authority: string, name: string) => ({
  ca: readFileSync(join(own, 'ca.crt')),
  cert: readFileSync(join(authority, `${name}.crt`)),
  key: readFileSync(join(authority, `${name}.key`)),
})
const flagsOf = (authority: string, name: string): string[] =>
  ['cert', 'key'].flatMap((each) => [`--tls-${each}`, join(authority, `${name}.${each === 'cert' ? 'crt' : 'key'}`)])

async function start(host: string, authority: string, ...args: string[]): Promise<TestServer> {
  const tls = [...flagsOf(authority, host), '--tls-ca', join(own, 'ca.crt')]
  const data = mkdtempSync(join(folder, 'data-'))
  const server = await startAlopex({ folder: data, args: ['--host', host, '--name', data, ...tls, ...args] })
  onTestFinished(() => server.dispose())
  return server
}

test('files are written once, and keys are for their owner', () => {
  expect(() => createAuthority(own, 30)).toThrow('ca.crt is there already')
  expect(() => createCertificate(join(folder, 'none'), { role: 'a' }, 30)).toThrow('create-ca makes it')
  expect(statSync(join(own, 'app.key')).mode & 0o777).toBe(0o600)
})

test(
  'a certificate logs a client in as the role that it names, and lets a node join',
  async () => {
    const first = await start('127.0.0.1', own, '--mode', 'primary', '--advertise', '127.0.0.1')
    const login = async (user: string, ssl: object): Promise<unknown> => {
      const client = new pg.Client({
        host: '127.0.0.1',
        port: first.port,
        user,
        database: 'postgres',
        ssl,
        password: 'x',
      })
      await client.connect()
      const { rows } = await client.query('select current_user')
      await client.end()
      return rows[0]
    }
    const admin = new pg.Client({ host: '127.0.0.1', port: first.port, user: 'postgres', database: 'postgres' })
    await admin.connect()
    await admin.query(
      "create role app login password 'secret'; create role other login password 'secret'; create table kept as select 1 as a",
    )
    await admin.end()
    expect(await login('app', keysOf(own, 'app'))).toEqual({ current_user: 'app' })
    await expect(login('other', keysOf(own, 'app'))).rejects.toMatchObject({ code: '28P01' })
    await expect(login('app', keysOf(others, 'app'))).rejects.toMatchObject({ code: '28P01' })

    const joining = ['--mode', 'replica', '--primary', `127.0.0.1:${first.port}`, '--advertise', '127.0.0.2']
    await expect(start('127.0.0.2', others, ...joining)).rejects.toThrow('could not connect to the primary')
    const second = await start('127.0.0.2', own, ...joining)
    const reader = new pg.Client({
      host: '127.0.0.2',
      port: second.port,
      user: 'postgres',
      database: 'postgres',
      ssl: keysOf(own, 'app'),
    })
    await reader.connect()
    expect((await reader.query('select a from kept')).rows).toEqual([{ a: 1 }])
    const { serialNumber, issuer } = new X509Certificate(keysOf(own, 'app').cert)
    const shown = await reader.query(
      'select client_dn, client_serial, issuer_dn from pg_stat_ssl where pid = pg_backend_pid()',
    )
    expect(shown.rows).toEqual([
      { client_dn: '/CN=app', client_serial: `${BigInt(`0x${serialNumber}`)}`, issuer_dn: `/${issuer}` },
    ])
    await reader.end()
  },
  LIMIT_MS,
)
