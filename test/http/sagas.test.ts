/** Sagas between two servers, with a relay of the test's own in front of one, which holds requests back or loses their answers. */
import { once } from 'node:events'
import { mkdtempSync, rmSync } from 'node:fs'
import { createServer } from 'node:http'
import { type AddressInfo, connect } from 'node:net'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { json as readJson } from 'node:stream/consumers'
import { decode, ExtData, encode } from '@msgpack/msgpack'
import * as fc from 'fast-check'
import pg from 'pg'
import { afterAll, beforeAll, expect, onTestFinished, test } from 'vitest'
import { Archive } from '../../cluster-cli/backup/archive.ts'
import { restoreBackup } from '../../cluster-cli/backup/restore.ts'
import { takeBackup } from '../../cluster-cli/backup/take.ts'
import { deliver } from '../../server/sagas/deliver.ts'
import { payloadOf } from '../../server/sagas/payload.ts'
import { A_WITNESS } from '../../sql/session/nodes/cluster.ts'
import { basic, cli, http, sql, urlOf } from '../support/doors.ts'
import { startAlopex, type TestServer } from '../support/server.ts'

let first: TestServer
let second: TestServer
beforeAll(async () => {
  first = await startAlopex()
  second = await startAlopex()
})
afterAll(() => Promise.all([first?.dispose(), second?.dispose()]))

const packed = (value: unknown): string => Buffer.from(encode(value)).toString('base64')
const step = (url: string, value: unknown = { x: 1 }) => ({
  target_agent_url: url,
  payload_b64: packed(value),
  flags: 0,
})
const saga = (steps: object[], headers = {}) => http(first, 'POST /v1/saga', { steps }, headers)
const sagaOf = async (id: string) => (await http(first, `GET /v1/saga/${id}`)).json
const recordOf = async (server: TestServer, hash: string) => {
  const [record] = (await http(server, `GET /v1/ledger?record_hash=${hash}`)).json.records
  return { ...record, payload: decode(Buffer.from(record.payload_b64, 'base64')) }
}
const counts = async (server: TestServer, id: string) =>
  (
    await sql(
      server,
      `select (select count(*)::int from alopex.ledger where key like 'saga/${id}/%'), count(*)::int from alopex.ledger_current where key like 'saga/${id}/%'`,
    )
  )[0]
const HASH = expect.stringMatching(/^[0-9a-f]{64}$/)

/** A port of the test's own, on which nothing listens. */
async function deaf(): Promise<string> {
  const socket = connect({ port: first.port, host: first.host })
  await once(socket, 'connect')
  onTestFinished(() => void socket.destroy())
  return `http://127.0.0.1:${socket.localPort}`
}

/** In front of the second server. `rule` is asked after that has answered: true passes the answer on. */
async function relay(rule: (record: { flags: number }) => Promise<boolean> | boolean): Promise<string> {
  const server = createServer(async (request, response) => {
    const record = (await readJson(request)) as { flags: number }
    const { status, text } = await http(second, 'POST /v1/ledger', record)
    if (await rule(record)) response.writeHead(status).end(text)
    else response.destroy()
  }).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => void server.close().closeAllConnections())
  return `http://127.0.0.1:${(server.address() as AddressInfo).port}`
}

test('a transfer is committed', async () => {
  const [debit, credit] = ['debit', 'credit'].map((action) => ({ action, amount: 100.5, currency: 'USD' }))
  const { status, json } = await saga([step(urlOf(first), debit), step(urlOf(second), credit)])
  expect([status, json]).toEqual([
    200,
    {
      id: expect.stringMatching(/^[0-9a-f]{8}$/),
      coordinator_agent_id: (await http(first, 'GET /route?key=a')).json.shard,
      state: 'committed',
      created_at_ms: expect.any(Number),
      completed_at_ms: expect.any(Number),
      steps: [first, second].map((server, i) => ({
        step_id: String(i),
        target_agent_url: urlOf(server),
        status: 'applied',
        record_hash: HASH,
      })),
    },
  ])
  expect(await sagaOf(json.id)).toEqual(json)
  expect(await recordOf(second, json.steps[1].record_hash)).toMatchObject({ flags: 0, payload: credit })
  expect((await http(first, 'GET /v1/saga/00000000')).status).toBe(404)
})

test('a step that fails has the others undone, the last one first, by tombstones', async () => {
  const { json } = await saga([step(urlOf(second)), step(urlOf(second)), step(await deaf()), step(urlOf(second))])
  const undone = { status: 'compensated', compensation_hash: HASH }
  expect(json).toMatchObject({
    state: 'compensated',
    steps: [undone, undone, { step_id: '2', status: 'failed', error: 'connection refused' }, { status: 'pending' }],
  })
  const [zero, one] = await Promise.all([0, 1].map((i) => recordOf(second, json.steps[i].compensation_hash)))
  expect(zero).toMatchObject({ flags: 2, payload: { _saga_compensation: true }, previous_hash: one.record_hash })
  expect(await counts(second, json.id)).toEqual([4, 0])
  expect((await http(first, 'GET /v1/saga')).json.sagas.map(({ state }: { state: string }) => state)).toEqual([
    'compensated',
    'committed',
  ])
})

test('a step whose answers are lost is undone too; an undoing that fails can be tried again', async () => {
  let isWell = false
  const { json } = await saga([step(urlOf(first)), step(await relay(() => isWell))])
  expect(json).toMatchObject({ state: 'failed', steps: [{ status: 'applied' }, { status: 'failed' }] })
  isWell = true
  expect((await http(first, `POST /v1/saga/${json.id}/retry`)).json.state).toBe('compensated')
  for (const server of [first, second]) expect(await counts(server, json.id)).toEqual([2, 0])
  expect((await http(first, `POST /v1/saga/${json.id}/retry`)).status).toBe(409)
})

test.each([
  ['executing', 0, 'committed', [1, 1]],
  ['compensating', 2, 'compensated', [2, 0]],
])('killed while %s, it goes on after the start', async (state, flags, end, expected) => {
  let held = 0
  const target = await relay((record) => record.flags !== flags || held++ > 0 || new Promise(() => {}))
  const steps = flags === 0 ? [step(target)] : [step(target), step(await deaf())]
  const { status, json } = await saga(steps, { prefer: 'respond-async' })
  expect([status, json.completed_at_ms]).toEqual([202, undefined])
  await expect.poll(() => held).toBeGreaterThan(0)
  await first.kill()
  await first.start()
  await expect.poll(async () => (await sagaOf(json.id)).state).toBe(end)
  expect([state, held, await counts(second, json.id)]).toEqual([state, 2, expected])
})

test('integers of a payload keep every digit', async () => {
  const payload =
    '[18446744073709551615, -9007199254740993, {"a": 5000000000}, 7, 0.12345678901234567, "9007199254740993"]'
  const body = `{"steps": [{"target_agent_url": "${urlOf(second)}", "payload": ${payload}}]}`
  const { steps } = (await http(first, 'POST /v1/saga', body, { 'content-type': 'application/json' })).json
  const { payload_b64 } = await recordOf(second, steps[0].record_hash)
  expect(decode(Buffer.from(payload_b64, 'base64'), { useBigInt64: true })).toEqual([
    2n ** 64n - 1n,
    -(2n ** 53n) - 1n,
    { a: 5_000_000_000n },
    7,
    Number('0.12345678901234567'),
    '9007199254740993',
  ])
})

test('with an idempotency key it runs once', async () => {
  const key = { 'idempotency-key': 'order 7' }
  const [one, other] = await Promise.all([saga([step(urlOf(second))], key), saga([step(urlOf(second))], key)])
  expect([one.json.state, one.json]).toEqual(['committed', other.json])
  expect((await saga([step(urlOf(second), 2)], key)).status).toBe(409)
})

test('from SQL, to a target that wants a token', async () => {
  await sql(second, 'create role clerk login; grant select, insert on alopex.ledger to clerk')
  const token = (await cli(second, 'token', 'create', '--role', 'clerk')).out.trim()
  const steps = [
    { target_agent_url: urlOf(second), payload: { from: 'SQL' }, token },
    { target_agent_url: urlOf(second), payload: 1, token: 'wrong' },
  ]
  const [[id]] = (await sql(first, `select alopex.saga_start('${JSON.stringify(steps)}')`)) as [[string]]
  await expect.poll(() => sql(first, `select alopex.saga('${id}') ->> 'state'`)).toEqual([['compensated']])
  const ended = await sagaOf(id)
  expect((await recordOf(second, ended.steps[0].record_hash)).payload).toEqual({ from: 'SQL' })
  expect(ended.steps[1].error).toBe('the target answered 401: this is no token of alopex-cli token create')
  expect(await sql(first, 'select from alopex.saga_steps where token is not null')).toEqual([])
})

test('a copy can be told to leave unfinished sagas alone', async () => {
  const alter = (how: string) => sql(second, `alter system ${how}`).then(() => sql(second, 'select pg_reload_conf()'))
  await alter('set alopex.resume_work = false')
  await sql(
    second,
    `select alopex_enable('sagas'); select alopex.saga_start('${JSON.stringify([step(urlOf(first))])}')`,
  )
  await sql(second, 'select pg_sleep(2.5)')
  expect(await sql(second, 'select state from alopex.sagas')).toEqual([['pending']])
  await alter('reset alopex.resume_work')
  await expect.poll(() => sql(second, 'select state from alopex.sagas')).toEqual([['committed']])
})

test('a restored copy holds the sagas of its backup, and runs its own', { tags: 'slow' }, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-sagas-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const original = await startAlopex({ args: ['-c', 'alopex.resume_work=off'] })
  onTestFinished(() => original.dispose())
  const begin = `select alopex.saga_start('${JSON.stringify([step(urlOf(first))])}')`
  await sql(original, "alter system set work_mem = '5MB'")
  await sql(
    original,
    `select alopex_enable('sagas'); ${begin}; update alopex.sagas set state = 'compensating'; ${begin}`,
  )
  const archive = new Archive(join(folder, 'backups'))
  await takeBackup(archive, { host: original.host, port: original.port, user: 'postgres' })
  await restoreBackup(archive, undefined, join(folder, 'data'))

  const copy = await startAlopex({ folder: join(folder, 'data') })
  onTestFinished(() => copy.dispose())
  const states = async () => (await sql(copy, 'select state from alopex.sagas order by number')).flat()
  await sql(copy, begin)
  await expect.poll(states).toEqual(['compensated', 'pending', 'committed'])
  expect(copy.said).toContain('unfinished sagas from the backup are held')
  expect(await sql(copy, 'show work_mem')).toEqual([['5MB']])
  await expect(sql(copy, 'alter system set alopex.hold_sagas_before = off')).rejects.toThrow('invalid value')
  await sql(copy, 'alter system reset alopex.hold_sagas_before')
  await sql(copy, 'select pg_reload_conf()')
  await expect.poll(states).toEqual(['compensated', 'committed', 'committed'])
})

test('what is no saga is refused, and so is whoever may not run one', async () => {
  const good = step(urlOf(second))
  const bad = [
    { payload_b64: '!' },
    { payload_b64: 'wQ==' },
    { payload_b64: '3f////8=' },
    { payload_b64: undefined },
    { flags: 256 },
    { target_agent_url: `${urlOf(second)}/kv?` },
    { target_agent_url: 'ledger' },
    { token: 'a\nb' },
  ]
  for (const steps of [[], ...bad.map((change) => [good, { ...good, ...change }])])
    expect([steps, (await saga(steps)).status]).toEqual([steps, 400])
  await sql(first, 'create role app login')
  await sql(first, 'create database apps owner app')
  for (const database of ['alopex', 'apps'])
    expect((await http(first, `POST /v1/saga?database=${database}`, { steps: [good] }, basic('app'))).status).toBe(403)
})

test("the server runs no sagas from a schema that is not a superuser's", async () => {
  await sql(first, `select alopex_enable('kv')`, { user: 'app', database: 'apps' })
  await expect(sql(first, `select alopex_enable('sagas')`, { database: 'apps' })).rejects.toMatchObject({
    code: '55000',
  })
})

test('the server takes up sagas where the database gives its sessions another role', async () => {
  await sql(first, 'create role keeper')
  await sql(first, 'create database kept owner keeper')
  await sql(first, 'alter database kept set role = keeper')
  const run = (text: string) => sql(first, `set role none; ${text}`, { database: 'kept' })
  await run(`select alopex_enable('sagas'); select alopex.saga_start('${JSON.stringify([step(urlOf(second))])}')`)
  await expect.poll(() => run('select state from alopex.sagas'), { timeout: 5000 }).toEqual([['committed']])
})

test("only a superuser's steps are trusted for their address", async () => {
  await sql(first, 'create role starter login bypassrls; grant all on all tables in schema alopex to starter')
  const asStarter = (text: string) => sql(first, text, { user: 'starter' })
  const refused = {
    state: 'compensated',
    steps: [{ error: 'the target answered 401: a token or a password is required' }],
  }
  const { json } = await saga([step(urlOf(second))], basic('starter'))
  expect(json).toMatchObject(refused)
  await expect(asStarter(`insert into alopex.saga_vouchers values ('${json.id}', '')`)).rejects.toMatchObject({
    code: '23514',
  })
  const token = (await cli(second, 'token', 'create', '--role', 'clerk')).out.trim()
  expect((await saga([{ ...step(urlOf(second)), token }], basic('starter'))).json.state).toBe('committed')
  // A superuser's saga, changed and run again by the server.
  const { id } = (await saga([step(urlOf(second))])).json
  await asStarter(`update alopex.saga_steps set payload = '\\x02', status = 'pending', is_sent = false where saga_id = '${id}';
    update alopex.sagas set state = 'pending', completed_at_ms = null where id = '${id}'`)
  await expect.poll(() => sagaOf(id)).toMatchObject(refused)
})

test('sagas are not enabled over what a lesser role has made, nor run with its triggers', async () => {
  await sql(first, 'create database shared')
  const there = (text: string, user = 'alopex') => sql(first, text, { database: 'shared', user })
  await there(`select alopex_enable('kv'); grant create on schema alopex to app`)
  await there('create table alopex.saga_steps ()', 'app')
  await expect(there(`select alopex_enable('sagas')`)).rejects.toMatchObject({ code: '55000' })
  await there(
    `drop table alopex.saga_steps; select alopex_enable('sagas'); grant all on all tables in schema alopex to app`,
  )
  const steps = [step(urlOf(second))]
  await there(
    `create function alopex.planted() returns trigger language plpgsql as 'begin return new; end';
    create trigger planted before update on alopex.sagas for each row execute function alopex.planted();
    select alopex.saga_start('${JSON.stringify(steps)}')`,
    'app',
  )
  expect((await http(first, 'POST /v1/saga?database=shared', { steps })).status).toBe(403)
  await there('drop function alopex.planted cascade')
  await expect.poll(() => there('select state from alopex.sagas')).toEqual([['compensated']])
})

test('a saga that is written down is never answered with an error, and those that are stuck hold up no other', async () => {
  await sql(first, 'create database stuck')
  const there = (text: string) => sql(first, text, { database: 'stuck' })
  const steps = [step(urlOf(second))]
  await there(`select alopex_enable('sagas');
    alter table alopex.sagas add check (number > 20 or state = 'pending');`)
  const { status, headers, json } = await http(first, 'POST /v1/saga?database=stuck', { steps })
  expect([status, headers.location]).toEqual([202, `/v1/saga/${json.id}?database=stuck`])
  await there(`select alopex.saga_start('${JSON.stringify(steps)}') from generate_series(2, 21)`)
  await expect.poll(() => there(`select number::int from alopex.sagas where state = 'committed'`)).toEqual([[21]])
  await there('delete from alopex.sagas')
})

test('every value of MessagePack is a payload, and no part of one', async () => {
  const leaves = [
    fc.uint8Array({ maxLength: 300 }),
    fc.string({ maxLength: 300, size: 'max' }),
    fc.date({ noInvalidDate: true }),
    fc.maxSafeInteger(),
    fc.integer({ min: -70_000, max: 70_000 }),
    fc.double(),
    fc.uint8Array({ maxLength: 17 }).map((data) => new ExtData(1, data)),
  ]
  await fc.assert(
    fc.property(fc.anything({ values: leaves, maxKeys: 20, maxDepth: 2 }), fc.nat(), (value, cut) => {
      const bytes = Buffer.from(encode(value))
      expect(payloadOf(bytes.toString('base64')).equals(bytes)).toBe(true)
      for (const wrong of [bytes.subarray(0, cut % bytes.length), Buffer.concat([bytes, Buffer.of(0)])])
        expect(() => payloadOf(wrong.toString('base64'))).toThrow('MessagePack')
    }),
  )
})

test('every committed change of a tracked table is a link of the chain', async () => {
  await sql(second, 'create database audited')
  const run = (text: string) => sql(second, text, { database: 'audited' })
  await run(
    `select alopex_enable('ledger'); create table "é t" (id int primary key, n int); insert into "é t" values (1, 0)`,
  )
  expect(await run(`select alopex.ledger_track('"é t"')::int, alopex.ledger_track('"é t"')::int`)).toEqual([[1, 0]])
  await run('begin; delete from "é t"; rollback')
  await Promise.all([1, 2, 3].map(() => run('update "é t" set n = n + 1')))
  await run('delete from "é t"')
  await run('truncate "é t"')
  const changes = (await run('select alopex.ledger_change(payload) from alopex.ledger order by seq')).flat()
  const row = (n: number | undefined) => (n === undefined ? null : { id: 1, n })
  const change = (op: string, from?: number, to?: number) => ({
    table: 'public."é t"',
    op,
    old: row(from),
    new: row(to),
    by: 'alopex',
  })
  expect(changes).toEqual([
    change('insert', undefined, 0),
    ...[0, 1, 2].map((n) => change('update', n, n + 1)),
    change('delete', 3),
    change('truncate'),
  ])
  const { records } = (await http(second, 'GET /v1/ledger?database=audited')).json
  expect(JSON.parse((decode(Buffer.from(records[0].payload_b64, 'base64')) as { _change: string })._change)).toEqual(
    changes[0],
  )
  expect((await cli(second, 'verify', '--ledger', '-d', 'audited')).out).toContain(
    `6 records, tip ${records[5].record_hash}`,
  )
  await expect(run(`select alopex.ledger_track('alopex.ledger')`)).rejects.toMatchObject({ code: '42809' })
})

test('the ledger under an older snapshot', async () => {
  const database = 'overtaken'
  await sql(second, `create database ${database}`)
  const client = new pg.Client({ host: second.host, port: second.port, user: 'alopex', database })
  await client.connect()
  onTestFinished(() => client.end())
  await client.query(`select alopex_enable('ledger')`)
  await client.query('begin isolation level repeatable read; table alopex.ledger')
  await sql(second, `select alopex.ledger_append('a')`, { database })
  await expect(client.query(`select alopex.ledger_append('b')`)).rejects.toMatchObject({ code: '40001' })
})

test('the ledger: a key once, nothing after its tombstone, and every change is found', async () => {
  const add = (record: object) => http(second, 'POST /v1/ledger', { payload_b64: packed(1), ...record })
  const hashes = await Promise.all(['é', 'é', 'b', 'c'].map(async (key) => (await add({ key })).json.record_hash))
  expect(new Set(hashes).size).toBe(3)
  expect((await add({ key: 'é', flags: 1 })).status).toBe(409)
  const tip = (await add({ undoes: 'late', flags: 2 })).json.record_hash
  expect((await add({ key: 'late' })).status).toBe(409)
  await expect(sql(second, 'delete from alopex.ledger')).rejects.toThrow('the ledger is only added to')
  const [[records, ...rest]] = (await sql(second, 'select * from alopex.ledger_verify()')) as [unknown[]]
  expect(rest).toEqual([tip, null])
  expect((await cli(second, 'verify', '--ledger')).out).toBe(`the ledger is whole: ${records} records, tip ${tip}\n`)
  await sql(second, `alter table alopex.ledger disable trigger all; delete from alopex.ledger where seq = ${records}`)
  expect(await cli(second, 'verify', '--tip', tip)).toMatchObject({
    code: 1,
    err: expect.stringContaining(`has the hash ${tip}`),
  })
  await sql(second, `update alopex.ledger set payload = '\\x02' where seq = 2`)
  expect(await cli(second, 'verify', '--ledger')).toMatchObject({
    code: 1,
    err: expect.stringContaining('record 2 does not fit'),
  })
  expect(await sql(second, 'select broken_at::int from alopex.ledger_verify()')).toEqual([[2]])
})

test('many sagas at once leave sessions for their own steps', async () => {
  const server = await startAlopex({ args: ['--max-connections', '9'] })
  onTestFinished(() => server.dispose())
  const watcher = new pg.Client({ host: server.host, port: server.port, user: 'alopex' })
  await watcher.connect()
  await watcher.query(`select alopex_enable('sagas'), alopex_enable('ledger')`)
  let goOn = (_: boolean): void => {}
  const allBegun = new Promise<boolean>((resolve) => (goOn = resolve))
  const steps = [step(await relay(() => allBegun)), step(urlOf(server))]
  const states: Promise<string>[] = []
  const stateOfOne = async (): Promise<string> => {
    const { status, json } = await http(server, 'POST /v1/saga', { steps })
    return status === 503 ? stateOfOne() : (json.steps?.[1].error ?? json.state)
  }
  while (states.length < 8) {
    states.push(stateOfOne())
    await expect.poll(async () => (await watcher.query('table alopex.sagas')).rowCount).toBe(states.length)
  }
  goOn(true)
  expect(await Promise.all(states).finally(() => watcher.end())).toEqual(states.map(() => 'committed'))
})

test('a target may take longer than a session may be idle', async () => {
  await sql(first, 'create database hasty')
  await sql(first, `alter database hasty set idle_session_timeout = '500ms'`)
  const steps = [step(await relay(() => new Promise((resolve) => setTimeout(resolve, 1500, true))))]
  expect((await http(first, 'POST /v1/saga?database=hasty', { steps })).json.state).toBe('committed')
})

test('a target that switches protocols is not waited for', async () => {
  const server = createServer((_, response) =>
    response.writeHead(101, { connection: 'upgrade', upgrade: 'websocket' }).end(),
  ).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => void server.close())
  const url = `http://127.0.0.1:${(server.address() as AddressInfo).port}`
  expect(await deliver({ url, database: null, token: null, is_vouched: true }, {}, false)).toMatchObject({
    kind: 'unknown',
    error: expect.stringContaining('answered 101'),
  })
})

test("a payload's limit counts its bytes, not its base64", async () => {
  const headBytes = 5
  const ofBytes = (bytes: number) => saga([step(urlOf(second), new Uint8Array(bytes - headBytes))])
  expect((await ofBytes(2 ** 20)).json.state).toBe('committed')
  expect((await ofBytes(2 ** 20 + 1)).json.error.message).toContain('more than 1 MB')
})

test.each(['\0', '\\\0'])("a target's refusal is noted up to a NUL, which no text can hold: %j", async (nul) => {
  const server = createServer((_, response) =>
    response.writeHead(400).end(`{"error":{"code":"22023","message":"before${nul}after"}}`),
  ).listen(0, '127.0.0.1')
  await once(server, 'listening')
  onTestFinished(() => void server.close())
  const { json } = await saga([step(`http://127.0.0.1:${(server.address() as AddressInfo).port}`)])
  expect(json).toMatchObject({ state: 'compensated', steps: [{ error: 'the target answered 400: before' }] })
})

test('one is taken up where sessions only read by default', async () => {
  const guarded = { database: 'guarded' }
  await sql(first, 'create database guarded')
  await sql(first, 'alter database guarded set default_transaction_read_only = on')
  const writing = { ...guarded, options: '-c default_transaction_read_only=off' }
  await sql(first, "select alopex_enable('sagas')", writing)
  await sql(first, `select alopex.saga_start('${JSON.stringify([step(urlOf(second))])}')`, writing)
  await expect
    .poll(() => sql(first, 'select state from alopex.sagas', guarded), { timeout: 20_000 })
    .toEqual([['committed']])
})

test('a witness has certainly not taken a step', async () => {
  const witness = createServer((_, response) =>
    response.writeHead(503).end(JSON.stringify({ error: { code: '57P03', message: A_WITNESS } })),
  ).listen(0, '127.0.0.1')
  await once(witness, 'listening')
  onTestFinished(() => void witness.close())
  const { json } = await saga([
    step(urlOf(second)),
    step(`http://127.0.0.1:${(witness.address() as AddressInfo).port}`),
  ])
  expect(json.state).toBe('compensated')
})
