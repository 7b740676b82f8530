/** Certificates and keys in the forms in which people have them, tried by psql. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, beforeAll, expect, onTestFinished, test, vi } from 'vitest'
import { certifiedName, readAuthorities } from '../../server/auth/certificate.ts'
import { parseHba } from '../../server/auth/hba.ts'
import type { TlsFiles } from '../../server/pgwire/tls-channel.ts'
import { startAlopex } from '../support/server.ts'
import { psql, serveFake } from './fixture.ts'

const folder = mkdtempSync(join(tmpdir(), 'alopex-keys-'))
const file = (name: string) => join(folder, name)
const read = (...names: string[]) => Buffer.concat(names.map((name) => readFileSync(file(name))))
const openssl = (words: string) => execFileSync('openssl', words.split(' '), { cwd: folder, stdio: 'pipe' })
afterAll(() => rmSync(folder, { recursive: true }))

const make = (name: string, isAuthority: boolean | undefined, signer?: string, more = '') =>
  openssl(
    `req -x509 -config /dev/null -newkey ec -pkeyopt ec_paramgen_curve:P-256 -nodes -subj /CN=${name} -keyout ${name}.key -out ${name}.crt${more}` +
      (isAuthority === undefined ? '' : ` -addext basicConstraints=CA:${isAuthority}`) +
      (signer === undefined ? '' : ` -CA ${signer}.crt -CAkey ${signer}.key`),
  )

beforeAll(() => {
  make('root', true)
  make('middle', true, 'root')
  make('server', false, 'middle')
  make('postgres', false, 'root')
  openssl('x509 -in root.crt -outform der -out root.der')
})

async function answerAt(port: number): Promise<string> {
  const client = { PGSSLCERT: file('postgres.crt'), PGSSLKEY: file('postgres.key') }
  const { out, err } = await psql(port, ['-Atc', 'select 1'], {
    PGSSLMODE: 'verify-ca',
    PGSSLROOTCERT: file('root.crt'),
    ...client,
  })
  return out + err
}

const forWindows = (pem: Buffer) => `Bag Attributes\n${pem}`.replaceAll('\n', '\r\n')
const chain = () => read('server.crt', 'middle.crt')
const bundle = () => read('server.key', 'server.crt', 'middle.crt')

test.each<[string, () => Partial<TlsFiles>]>([
  ['a chain', () => ({})],
  ['the key and the chain in one file', () => ({ certificate: bundle(), key: bundle() })],
  ['lines of Windows, and remarks', () => ({ certificate: forWindows(chain()), key: forWindows(read('server.key')) })],
  [
    'a chain that the authorities complete',
    () => ({ certificate: read('server.crt'), authorities: read('middle.crt', 'root.crt') }),
  ],
  ['an authority in DER', () => ({ authorities: read('root.der') })],
])('%s', async (_, files) => {
  const tls = { certificate: chain(), key: read('server.key'), authorities: read('root.crt'), ...files() }
  const { port, listener } = await serveFake({ tls, hba: parseHba('hostssl all all all cert', 'rules') })
  onTestFinished(() => listener.close(0))
  expect(await answerAt(port)).toBe('1\n')
})

test("Node's extra certificates complete a chain, and its flags choose version and ciphers", async () => {
  const cipher = 'ECDHE-ECDSA-CHACHA20-POLY1305'
  const server = await startAlopex({
    args: ['--tls-cert', file('server.crt'), '--tls-key', file('server.key')],
    env: { NODE_EXTRA_CA_CERTS: file('middle.crt'), NODE_OPTIONS: `--tls-max-v1.2 --tls-cipher-list=${cipher}` },
  })
  onTestFinished(() => server.dispose())
  expect(await answerAt(server.port)).toBe('1\n')
  const { out } = await psql(server.port, [
    '-Atc',
    'select version, cipher from pg_stat_ssl where pid = pg_backend_pid()',
  ])
  expect(out).toBe(`TLSv1.2|${cipher}\n`)
})

const nameBy = (client: string, authority: string) =>
  certifiedName(readAuthorities(read(`${client}.crt`))[0], readAuthorities(read(`${authority}.crt`)))

test.each([
  ['clientAuth', 'app'],
  ['serverAuth,clientAuth', 'app'],
  ['serverAuth', undefined],
])('a certificate for %s names %s', (usage, name) => {
  make('app', false, 'root', ` -addext extendedKeyUsage=${usage}`)
  expect(nameBy('app', 'root')).toBe(name)
})

test('a certificate that says it is no authority stands for itself alone', () => {
  make('single', false)
  make('app', false, 'single')
  expect([nameBy('single', 'single'), nameBy('app', 'single')]).toEqual(['single', undefined])
  make('silent', undefined)
  make('app', false, 'silent')
  expect(nameBy('app', 'silent')).toBe('app')
})

test('an authority that has expired vouches for nobody', () => {
  make('brief', true, undefined, ' -days 1')
  make('app', false, 'brief', ' -days 9')
  expect(nameBy('app', 'brief')).toBe('app')
  const now = vi.spyOn(Date, 'now').mockReturnValue(Date.now() + 2 * 86_400_000)
  onTestFinished(() => now.mockRestore())
  expect(nameBy('app', 'brief')).toBeUndefined()
})
