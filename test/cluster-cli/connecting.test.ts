/** Commands choose TLS as psql does, which is asked beside them. */
import { execFile } from 'node:child_process'
import { mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { createAuthority, createCertificate } from '../../cluster-cli/certificates.ts'
import { connectTo } from '../../server/connect.ts'
import { psql } from '../support/psql.ts'
import { startAlopex, type TestServer } from '../support/server.ts'

const folder = mkdtempSync(join(tmpdir(), 'alopex-connecting-'))
const file = (name: string) => join(folder, name)
const RULES = [
  'host all either all trust',
  'hostnossl all plain all trust',
  'hostssl all postgres all trust',
  'hostssl all app all cert',
]
const HAS_TLS = 'select ssl::text from pg_stat_ssl where pid = pg_backend_pid()'
let server: TestServer

beforeAll(async () => {
  createAuthority(folder, 30)
  createAuthority(file('other'), 30)
  createCertificate(folder, { hosts: ['127.0.0.1'] }, 30)
  createCertificate(folder, { role: 'app' }, 30)
  writeFileSync(file('rules'), RULES.join('\n'))
  const keys = ['--tls-cert', file('127.0.0.1.crt'), '--tls-key', file('127.0.0.1.key'), '--tls-ca', file('ca.crt')]
  server = await startAlopex({ args: [...keys, '--hba', file('rules')] })
  expect((await psql(server, ['-c', 'create user either; create user plain; create user app'])).err).toBe('')
})
afterAll(async () => {
  await server?.dispose()
  rmSync(folder, { recursive: true })
})

const [OWN, OTHER] = [{ PGSSLROOTCERT: file('ca.crt') }, { PGSSLROOTCERT: file('other/ca.crt') }]

test.each<[string, string, Record<string, string>, string]>([
  ['either', 'disable', {}, 'false'],
  ['either', 'allow', {}, 'false'],
  ['postgres', 'allow', {}, 'true'],
  ['either', 'prefer', {}, 'true'],
  ['plain', 'prefer', {}, 'false'],
  ['plain', 'require', {}, 'refused'],
  ['either', 'require', {}, 'true'],
  ['either', 'require', OTHER, 'refused'],
  ['either', 'verify-ca', OWN, 'true'],
  ['either', 'verify-full', OWN, 'true'],
  ['either', 'verify-full', OTHER, 'refused'],
  ['either', 'verify-full', {}, 'refused'],
  ['either', 'verify_full', OWN, 'refused'],
  ['app', 'require', {}, 'refused'],
  ['app', 'require', { PGSSLCERT: file('app.crt'), PGSSLKEY: file('app.key') }, 'true'],
])('%s with sslmode %s (%#)', async (user, PGSSLMODE, files, expected) => {
  const env = { PGSSLMODE, ...files }
  const theirs = await psql(server, ['-U', user, '-Atc', HAS_TLS], { env })
  const ours = await connectTo({ host: server.host, port: server.port, user, database: 'alopex' }, env).then(
    async (client) => (await client.query(HAS_TLS).finally(() => client.end())).rows[0].ssl,
    () => 'refused',
  )
  expect([theirs.out.trim() || 'refused', ours]).toEqual([expected, expected])
})

const PROGRAM = new URL('../../cluster-cli/bin/alopex-cli.js', import.meta.url).pathname
const backUp = (host: string, env: Record<string, string>) =>
  promisify(execFile)(process.execPath, [PROGRAM, 'backup', '-h', host, '-p', `${server.port}`, file('backups')], {
    env,
  })

test('a backup is taken of a server that wants TLS', async () => {
  await backUp(server.host, {})
  expect(readdirSync(file('backups'))).not.toEqual([])
})

test.each([{ PGSSLMODE: 'verify-ca' }, { PGSSLMODE: 'require', PGSSLROOTCERT: 'system' }])(
  "Node's authorities count only with the host's name: %j",
  async (mode) => {
    const env = { ...mode, NODE_EXTRA_CA_CERTS: file('ca.crt') }
    await expect(backUp('localhost', env)).rejects.toThrow('does not match')
    await expect(backUp('127.0.0.1', env)).resolves.toBeDefined()
  },
)

test('prefer goes on without TLS where the handshake fails', async () => {
  // The server's key does not go with this cipher. The role is refused only once it is connected.
  const env = { PGUSER: 'plain', NODE_OPTIONS: '--tls-max-v1.2 --tls-cipher-list=DHE-RSA-AES128-SHA256' }
  await expect(backUp(server.host, { ...env, PGSSLMODE: 'require' })).rejects.toThrow('handshake failure')
  await expect(backUp(server.host, { ...env, PGSSLMODE: 'prefer' })).rejects.toThrow(/permission denied|superuser/)
})

test('a certificate without its key is not ignored in silence', async () => {
  const { stderr } = await backUp(server.host, { PGSSLCERT: file('app.crt') })
  expect(stderr.match(/PGSSLCERT needs PGSSLKEY/g)).toHaveLength(1)
})
