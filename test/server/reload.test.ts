/** Reloads with files that are wrong, and signals at awkward times, on a server process. */
import { X509Certificate } from 'node:crypto'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { connect } from 'node:tls'
import { afterAll, beforeAll, beforeEach, expect, test } from 'vitest'
import { startAlopex, type TestServer } from '../support/server.ts'
import { eventually, makeCertificate, psql } from './fixture.ts'

const folder = mkdtempSync(join(tmpdir(), 'alopex-reload-'))
const file = (name: string) => join(folder, name)
const [old, renewed] = [1, 2].map(() => makeCertificate(['ed25519']))
const OPEN = 'host all all all trust\n'
const STRICT = `host template1 all all reject\n${OPEN}`
const USUAL = { toml: '', hba: OPEN, crt: old!.certificate, key: old!.key }
let server: TestServer

function write(files: Partial<typeof USUAL>): void {
  for (const [name, text] of Object.entries(files)) writeFileSync(file(name), text)
}
async function ask(sql: string, database = 'postgres'): Promise<string> {
  const { out, err } = await psql(server.port, ['-At', '-d', database, '-c', sql], { PGSSLMODE: 'disable' })
  return (out + err).trim()
}
async function reload(files: Partial<typeof USUAL>): Promise<void> {
  write(files)
  expect(await ask('select pg_reload_conf()')).toBe('t')
}
const isStrict = async () => (await ask('select 1', 'template1')).includes('rejects connection')

async function isRenewed(): Promise<boolean> {
  const { host, port } = server
  const socket = connect({ host, port, ALPNProtocols: ['postgresql'], rejectUnauthorized: false })
  await once(socket, 'secureConnect')
  const { raw } = socket.getPeerX509Certificate()!
  socket.destroy()
  return raw.equals(new X509Certificate(renewed!.certificate).raw)
}

beforeAll(async () => {
  write(USUAL)
  server = await startAlopex({
    args: ['--config', file('toml'), '--hba', file('hba'), '--tls-cert', file('crt'), '--tls-key', file('key')],
  })
})
beforeEach(() => reload(USUAL))
afterAll(async () => {
  await server.dispose()
  rmSync(folder, { recursive: true })
})

test.each([
  ['toml', ['4MB', true, true]],
  ['hba', ['9MB', false, true]],
  ['key', ['9MB', true, false]],
])('a wrong %s file holds up no other', async (name, expected) => {
  const changed = { toml: '[settings]\nwork_mem = "9MB"', hba: STRICT, crt: renewed!.certificate, key: renewed!.key }
  await reload({ ...changed, [name]: 'nonsense' })
  expect([await ask('show work_mem'), await isStrict(), await isRenewed()]).toEqual(expected)
  await eventually(() => server.said.includes(file(name)))
})

test('an HBA file without entries is not taken', async () => {
  await reload({ hba: '# nothing\n' })
  expect(await ask('select 1')).toBe('1')
})

test('a reload tells of a setting that does nothing', async () => {
  await reload({ toml: '[settings]\nssl_crl_file = "revoked.crl"' })
  await eventually(() => server.said.includes('ssl_crl_file has no effect'))
})

test('SIGUSR1 opens no debugger', async () => {
  process.kill(server.pid, 'SIGUSR1')
  await eventually(() => server.said.includes('SIGUSR1 is ignored'))
  expect(server.said).not.toContain('Debugger')
})
