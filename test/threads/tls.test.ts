/** A connection's TLS goes along to the thread that borrows it, and back, at any byte. */
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { connect } from 'node:net'
import { Duplex } from 'node:stream'
import { type SecureVersion, connect as tlsConnect } from 'node:tls'
import { afterEach, describe, expect, test } from 'vitest'
import { eventually, makeCertificate } from '../server/fixture.ts'
import { query, RawClient, sslRequest, startup } from '../server/raw-client.ts'
import { ask, LENT, loans, onThread, port, rig, rows, rowsOf, unnamed, withTables } from './lent.ts'

withTables(
  'create table t (id int primary key, v int); insert into t select i, 10 * i from generate_series(1, 200) i',
  makeCertificate(['ed25519']),
)
const POINT = query('select v from t where id = 1')
const STARTUP = startup({ user: 'postgres', database: 'alopex', options: LENT })
const recall = () => rows(rig.admin, 'begin; lock t; commit')

const endings: (() => void)[] = []
afterEach(() => {
  for (const end of endings.splice(0)) end()
})

/** A lent client whose records pass `wire.send`. Its TCP stays open when its TLS ends. */
async function lent(maxVersion: SecureVersion) {
  const tcp = connect({ port, host: '127.0.0.1', noDelay: true })
  endings.push(() => tcp.destroy())
  tcp.write(sslRequest)
  await once(tcp, 'data')
  const wire = { send: (records: Buffer): unknown => tcp.write(records) }
  const socket = new Duplex({
    read() {},
    write(records, _, done) {
      wire.send(records)
      done()
    },
  })
  tcp.on('data', (records) => socket.push(records)).on('close', () => socket.push(null))
  tcp.on('error', (error) => socket.destroy(error))
  const secure = tlsConnect({ socket, maxVersion, rejectUnauthorized: false })
  const client = new RawClient(secure, tcp)
  client.send(STARTUP)
  await client.until('Z')
  expect(rowsOf(await onThread(client, POINT))).toEqual(['10'])
  return { client, secure, tcp, wire }
}

describe.each(['TLSv1.2', 'TLSv1.3'] as const)('%s', (version) => {
  test('reads, writes, errors and long answers, between recalls', async () => {
    const { client, secure } = await lent(version)
    for (let round = 0; round < 5; round++) {
      const written = await onThread(client, ...unnamed('update t set v = $1 where id = 2 returning v', [`${round}`]))
      expect(rowsOf(written)).toEqual([`${round}`])
      expect(await rows(client, 'select 1 / 0')).toEqual(['ERROR 22012 division by zero'])
      expect(await rows(client, "select repeat('x', 3000) from t")).toEqual(Array(200).fill('x'.repeat(3000)))
      await onThread(client, POINT)
      expect(await rows(client, `select length('${'y'.repeat(100_000)}')`)).toEqual(['100000'])
      await recall()
    }
    const shown = await rows(rig.admin, "select version || ' ' || cipher from pg_stat_ssl where ssl")
    expect(shown).toEqual([`${version} ${secure.getCipher().name}`])
  })

  test.each([1, 5, 20, -1])('a record of which another thread has read up to byte %i', async (cut) => {
    const { client, tcp, wire } = await lent(version)
    const held = new Promise<Buffer>((resolve) => Object.assign(wire, { send: resolve }))
    const answer = ask(client, POINT)
    const record = await held
    tcp.write(record.subarray(0, cut))
    await recall()
    await eventually(() => loans.size === 0)
    tcp.write(record.subarray(cut))
    expect(rowsOf(await answer)).toEqual(['10'])
  })

  test('a client that reads late gets all its answers, in order', async () => {
    const { client, tcp } = await lent(version)
    const wide = (id: number) => unnamed("select id || repeat('x', 30000) from t where id = $1", [`${id}`])
    await onThread(client, ...wide(1))
    tcp.pause()
    for (let id = 1; id <= 200; id++) {
      client.send(...wide(id))
      await rows(rig.admin, 'select')
    }
    tcp.resume()
    for (let id = 1; id <= 200; id++) expect(rowsOf(await client.until('Z'))).toEqual([id + 'x'.repeat(30_000)])
  })

  test('what comes ahead of its goodbye is answered', async () => {
    const { client, secure } = await lent(version)
    secure.end(query('select pg_sleep(0.05)::text || 7'))
    expect(rowsOf(await client.rest())).toEqual(['7'])
    await eventually(() => rig.opened.database.sessions === 1)
  })

  test('a record that was changed on its way ends the session, and is not run', async () => {
    const { client, secure, tcp, wire } = await lent(version)
    await rows(client, 'begin')
    await onThread(client, query('update t set v = 0 where id = 3'))
    wire.send = (records) => tcp.write(records.map((byte, at) => (at === records.length - 1 ? byte ^ 1 : byte)))
    client.send(query('commit'))
    const [error] = await once(secure, 'error')
    expect(error.code).toMatch(/ALERT_BAD_RECORD_MAC/)
    expect(await rows(rig.admin, 'select v from t where id = 3 for update')).toEqual(['30'])
  })

  test('a session that is ended is told why', async () => {
    const { client } = await lent(version)
    await rows(rig.admin, 'select pg_terminate_backend(pid) from pg_stat_ssl where ssl')
    expect(rowsOf(await client.rest())).toEqual(['FATAL 57P01 terminating connection due to administrator command'])
  })
})

test('a parallel worker has no client, and no TLS', async () => {
  const { client } = await lent('TLSv1.3')
  const answer = rows(client, 'select count(*) from t a, t b, t c, t d where a.v + b.v + c.v > d.v')
  const WORKER =
    'select (client_addr, client_port, ssl, sslversion) from pg_stat_get_activity(null) where leader_pid > 0'
  await expect.poll(() => rows(rig.admin, WORKER)).toEqual(['(,,f,)'])
  await rows(rig.admin, 'select pg_cancel_backend(pid) from pg_stat_ssl where ssl')
  expect(await answer).toEqual(['ERROR 57014 canceling statement due to user request'])
})

test('to negotiate anew is refused, as PostgreSQL does', async () => {
  const { secure } = await lent('TLSv1.2')
  secure.renegotiate({}, () => {})
  secure.write(POINT)
  const [error] = await once(secure, 'error')
  expect(error.message).toContain('no renegotiation')
})

test('a client may change its keys, and ask the server to', async () => {
  const client = spawn('openssl', ['s_client', '-starttls', 'postgres', '-connect', `127.0.0.1:${port}`])
  endings.push(() => client.kill())
  let heard = ''
  for (const stream of [client.stdout, client.stderr]) stream.on('data', (text) => (heard += text))
  const say = async (bytes: Buffer | string, answer: string) => {
    heard = ''
    client.stdin.write(bytes)
    await eventually(() => heard.includes(answer))
  }
  const point = Buffer.concat(unnamed('select v from t where id = $1', ['77']))
  const READY = 'Z\0\0\0\x05I'
  await say(STARTUP, READY)
  for (let round = 0; round < 3; round++) {
    while (loans.size === 0) await say(point, READY)
    await say('K\n', 'KEYUPDATE')
    if (round === 1) await recall()
    await say(point, READY)
    expect(heard).toContain('770')
  }
})
