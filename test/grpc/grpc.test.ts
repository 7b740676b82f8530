/** The gRPC door, by the clients of Node and of Python. */
import { spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { credentials, Metadata, status } from '@grpc/grpc-js'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { basic, cli, doorOf, program, sql } from '../support/doors.ts'
import { grpcClient, healthClient, PROTOS, rowsOf, unary } from '../support/grpc.ts'
import { startAlopex, type TestServer } from '../support/server.ts'

const PYTHON = '/usr/bin/python3'
const folder = mkdtempSync(join(tmpdir(), 'alopex-grpc-'))
let server: TestServer
let db: ReturnType<typeof grpcClient>
beforeAll(async () => {
  const cluster = new URL('../../cluster-cli/bin/alopex-cluster.js', import.meta.url).pathname
  for (const words of [['create-ca'], ['create-node', 'db']])
    await program(process.execPath, [cluster, 'cert', ...words, '--dir', folder])
  server = await startAlopex({
    args: ['--grpc-port', '0', '--tls-cert', join(folder, 'db.crt'), '--tls-key', join(folder, 'db.key')],
  })
  db = grpcClient(server)
})
afterAll(async () => {
  db?.close()
  await server?.dispose()
  rmSync(folder, { recursive: true })
})

test('values go in and come out in their kinds', async () => {
  const kinds = [
    ['bool', { bool_value: false }],
    ['bool', { bool_value: true }],
    ...['0', '-1', '64', '-2147483648', '999999999999999', '-9223372036854775808', '9223372036854775807'].map(
      (int_value) => ['int8', { int_value }],
    ),
    ...[0.1, -0, Number.NaN, Number.NEGATIVE_INFINITY].map((double_value) => ['float8', { double_value }]),
    ...[0, 1, 62, 63, 64, 8190, 70_000].map((count) => ['text', { text_value: 'é'.repeat(count) }]),
    ['bytea', { bytes_value: Buffer.from([0, 255]) }],
    ['numeric', { text_value: '1.50' }],
    ['int4', { null_value: true }],
  ] as const
  const params = kinds.map(([, value]) => value)
  const messages = await db.Query({ sql: `select ${kinds.map(([type], i) => `$${i + 1}::${type}`)}`, params }).toArray()
  expect(messages[0].columns).toEqual(kinds.map(([type]) => ({ name: type, type })))
  expect(messages[0].rows).toEqual([{ values: params }])
  expect(messages.at(-1).outcome).toEqual({ command: 'SELECT', row_count: '1' })
})

test('a whole double becomes the same bigint', async () => {
  const [message] = await db.Query({ sql: 'select $1::int8', params: [{ double_value: 2 ** 62 }] }).toArray()
  expect(message.rows).toEqual([{ values: [{ int_value: '4611686018427387904' }] }])
})

test('many rows come in a message', async () => {
  const messages = await db
    .Query({ sql: 'select i, repeat(chr(97), i % 200) from generate_series(1, 5000) i' })
    .toArray()
  expect(messages.length).toBeGreaterThan(2)
  expect(messages.length).toBeLessThan(20)
  const expected = Array.from({ length: 5000 }, (_, i) => ({
    values: [{ int_value: String(i + 1) }, { text_value: 'a'.repeat((i + 1) % 200) }],
  }))
  expect(messages.flatMap(({ rows }: { rows: unknown[] }) => rows)).toEqual(expected)
})

test('Execute is one transaction, Prepare tells types, errors have their SQLSTATE', async () => {
  const execute = (...texts: string[]) => unary(db, 'Execute', { statements: texts.map((text) => ({ sql: text })) })
  expect((await execute('create table t (a int primary key)', 'insert into t values (1)')).outcomes[1]).toEqual({
    command: 'INSERT',
    row_count: '1',
  })
  const error = await execute('insert into t values (2)', 'insert into t values (1)').catch((thrown) => thrown)
  expect([error.code, error.metadata.get('sqlstate')]).toEqual([status.ALREADY_EXISTS, ['23505']])
  await expect(execute('insert into t values (3)', 'commit')).rejects.toMatchObject({ code: status.UNIMPLEMENTED })
  await expect(rowsOf(db, `select repeat('😀', 99999)::int`)).rejects.toMatchObject({ code: status.INVALID_ARGUMENT })
  await execute('vacuum t')
  await execute('set search_path = nowhere')
  expect(await rowsOf(db, 'select a from t')).toEqual([['1']])
  expect(await unary(db, 'Prepare', { sql: 'select a from t where a = $1' })).toEqual({
    param_types: ['int4'],
    columns: [{ name: 'a', type: 'int4' }],
  })
})

test('a client that does not read holds its statement back; cancelling ends it', async () => {
  const waits = () =>
    sql(server, `select wait_event from pg_stat_activity where application_name = 'alopex grpc' and state = 'active'`)
  for (const [text, wait] of [
    [`select repeat('x', 1000), generate_series(1, 10000000)`, 'ClientWrite'],
    ['select pg_sleep(1000)', 'PgSleep'],
  ]) {
    const call = db.Query({ sql: text }).on('error', () => {})
    await expect.poll(waits).toEqual([[wait]])
    call.cancel()
    await expect.poll(waits).toEqual([])
  }
})

test('roles, tokens, databases and TLS', async () => {
  await sql(server, `create role app login password 'a'`)
  const who = 'select current_user::text, current_database()::text, ssl from pg_stat_ssl where pid = pg_backend_pid()'
  await expect(rowsOf(db, who, basic('app'))).rejects.toMatchObject({ code: status.UNAUTHENTICATED })
  expect(await rowsOf(db, who, { ...basic('app', 'a'), database: 'postgres' })).toEqual([['app', 'postgres', false]])
  const secure = grpcClient(server, credentials.createSsl(readFileSync(join(folder, 'ca.crt'))))
  onTestFinished(() => secure.close())
  const authorization = `Bearer ${(await cli(server, 'token', 'create', '--role', 'app')).out.trim()}`
  expect(await rowsOf(secure, who, { authorization })).toEqual([['app', 'alopex', true]])
  await expect(rowsOf(secure, 'select * from pg_authid', { authorization })).rejects.toMatchObject({
    code: status.PERMISSION_DENIED,
  })
})

test('a statement that changes how values are printed garbles nothing', async () => {
  const bytes = Buffer.from([0x5c, 0x78, 0, 255, 0x41, 0x5c])
  const text = `select set_config('bytea_output', 'escape', true), '\\x${bytes.toString('hex')}'::bytea, ''::bytea, 'z'::bytea`
  expect(await rowsOf(db, text)).toEqual([['escape', bytes, Buffer.alloc(0), Buffer.from('z')]])
  expect(await rowsOf(db, `select set_config('client_encoding', 'LATIN1', false), 'é'`)).toEqual([['LATIN1', 'é']])
  const statements = [{ sql: `set client_encoding = 'LATIN1'` }, { sql: `select 'é'` }]
  await expect(unary(db, 'Execute', { statements })).rejects.toMatchObject({ code: status.UNIMPLEMENTED })
})

test('a call is admitted before its message has come, and that is counted before it is decoded', async () => {
  const same = (bytes: Buffer) => bytes
  const path = '/alopex.v1.Alopex/Execute'
  for (const name of ['forwarded', 'x-forwarded-for', 'x-real-ip', 'via']) {
    const metadata = new Metadata()
    metadata.set(name, 'proxy')
    const refusal = await new Promise((resolve) => db.makeClientStreamRequest(path, same, same, metadata, resolve))
    expect(refusal).toMatchObject({ code: status.UNAUTHENTICATED })
  }
  const stateOf = (to: string, bytes: Buffer) =>
    new Promise((resolve) =>
      db.makeUnaryRequest(to, same, same, bytes, (error: { code: number; metadata: Metadata }) =>
        resolve(error.metadata.get('sqlstate')[0] ?? error.code),
      ),
    )
  expect(await stateOf(path, Buffer.alloc(2 ** 21, '0a00', 'hex'))).toBe('54000')
  const parameters = Buffer.concat([Buffer.from('0a808040', 'hex'), Buffer.alloc(2 ** 20, '1200', 'hex')])
  expect(await stateOf(path, parameters)).toBe('54023')
  expect(await stateOf(path, Buffer.from('0a05', 'hex'))).toBe('08P01')
  expect(await stateOf('/grpc.health.v1.Health/Check', Buffer.alloc(5000, '0a00', 'hex'))).toBe(
    status.RESOURCE_EXHAUSTED,
  )
})

test('health', async () => {
  const health = healthClient(server)
  onTestFinished(() => health.close())
  expect(await unary(health, 'Check', {})).toEqual({ status: 'SERVING' })
  await expect(unary(health, 'Check', { service: 'other' })).rejects.toMatchObject({ code: status.NOT_FOUND })
  const watching = health.Watch({ service: 'alopex.v1.Alopex' }).on('error', () => {})
  expect(await once(watching, 'data')).toEqual([{ status: 'SERVING' }])
  watching.cancel()
})

test.skipIf(spawnSync(PYTHON, ['-c', 'import grpc, grpc_tools']).status !== 0)(
  'Python, by generated code and by reflection',
  async () => {
    const outputs = [`--python_out=${folder}`, `--grpc_python_out=${folder}`]
    expect(
      await program(PYTHON, ['-m', 'grpc_tools.protoc', `-I${PROTOS}`, ...outputs, 'alopex.proto', 'reflection.proto']),
    ).toMatchObject({ code: 0 })
    const { out, err } = await program(PYTHON, [
      new URL('client.py', import.meta.url).pathname,
      doorOf(server, 'gRPC'),
      folder,
    ])
    expect(out === '' ? err : JSON.parse(out)).toEqual({
      inserted: 20_000,
      types: ['int4'],
      sum: -200_010_000,
      last: ['é', 'null_value'],
      error: ['INVALID_ARGUMENT', '22012'],
      services: ['alopex.v1.Alopex', 'grpc.health.v1.Health', 'grpc.reflection.v1.ServerReflection'],
      reflected: 42,
    })
  },
)

test('a text parameter that is not UTF-8 is refused', async () => {
  const statements = [{ sql: 'select $1::text', params: [{ text_value: 'a\ud83e' }] }]
  await expect(unary(db, 'Execute', { statements })).rejects.toThrow('a parameter is not UTF-8')
})
