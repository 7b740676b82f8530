/** One store climbs from a program to a server to a primary with a replica, and comes back; each rung adds a row and loses none. */
import { execFile } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { expect, onTestFinished, test } from 'vitest'
import { Switchboard } from '../../server/cluster/shapes/switchboard.ts'
import { whileClaimed } from '../../server/cluster/store/claim.ts'
import { Config, Database } from '../../server/library/alopex.ts'
import { receiveVisitors } from '../../server/listening/visitors.ts'
import { createLog } from '../../server/monitoring/log.ts'
import { ask, following, LIMIT_MS, nodeStarter, primaryOf, untilAnswer } from '../support/cluster.ts'
import { program } from '../support/doors.ts'
import { startAlopex } from '../support/server.ts'

const CLI = join(import.meta.dirname, '../../cluster-cli/bin/alopex-cli.js')
const CHECKSUM = "SELECT count(*)::int, md5(string_agg(docs::text, ',' ORDER BY id)) FROM docs"
const ADD = "INSERT INTO docs (body, vec) VALUES ('added', '[0,0,0]')"
const cli = (...args: string[]) => promisify(execFile)(process.execPath, [CLI, ...args])

async function embedded(folder: string, text: string): Promise<unknown[]> {
  const db = await Database.open(Config.default().path(folder).database('postgres'))
  try {
    return (await db.query(text)).map(Object.values)
  } finally {
    await db.close()
  }
}

test('a program stands in for a node, at the address that it had, and does not stay the primary', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const a = await start('a', '--mode', 'primary')
  const others = [
    await start('b', '--mode', 'replica', ...following(a)),
    await start('c', '--mode', 'replica', ...following(a)),
  ]
  await untilAnswer(a, 'SELECT count(*)::int FROM alopex_nodes WHERE votes', [[3]])
  await a.stop()
  const first = await primaryOf(others)
  const db = await Database.open(a.folder)
  onTestFinished(() => db.close())
  await untilAnswer(first, "SELECT alopex_switchover('a') IS NULL OR true", [[true]])
  const next = await primaryOf(others)
  expect(await ask(next, "SELECT address FROM alopex_nodes WHERE name = 'a'")).toEqual([[`127.0.0.1:${a.port}`]])
  await a.start()
  await expect.poll(() => db.query('SELECT 1').catch(() => undefined)).toHaveLength(1)
})

test('programs on two nodes hand the lead on to the server on the third', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const a = await start('a', '--mode', 'primary')
  const b = await start('b', '--mode', 'replica', ...following(a))
  const c = await start('c', '--mode', 'replica', ...following(a))
  await untilAnswer(a, 'SELECT count(*)::int FROM alopex_nodes WHERE votes', [[3]])
  for (const node of [b, a]) {
    await node.stop()
    const db = await Database.open(node.folder)
    onTestFinished(() => db.close())
  }
  await primaryOf([c])
  const before = await ask(c, "SELECT name FROM alopex_nodes WHERE role = 'primary'")
  await untilAnswer(c, "SELECT alopex_switchover('a') IS NULL OR true", [[true]])
  await untilAnswer(c, "SELECT name FROM alopex_nodes WHERE role = 'primary'", before)
})

test('the guest of a replica is told when its state on the primary is lost', {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const a = await start('a', '--mode', 'primary')
  const b = await start('b', '--mode', 'replica', ...following(a))
  async function guestAfter(sql: string): Promise<Database> {
    const db = await Database.open(b.folder)
    onTestFinished(() => db.close())
    await db.transaction((transaction) => transaction.execute(sql))
    return db
  }
  const losers = [await guestAfter('CREATE TEMP TABLE mine (n int)'), await guestAfter("SET app.tenant = 'a'")]
  const other = await guestAfter("SET LOCAL work_mem = '1MB'; SELECT set_config('app.tenant', 'a', true)")
  await a.kill()
  for (const db of [...losers, other]) await expect.poll(() => db.pool.totalCount).toBe(0)
  for (const db of losers) await expect(db.query('SELECT 1')).rejects.toThrow('state on the primary')
  expect(await other.query('SHOW work_mem')).toHaveLength(1)
})

test('a folder is not opened while another process copies it anew', { timeout: LIMIT_MS }, async () => {
  const a = await nodeStarter()('a', '--mode', 'primary')
  await a.stop()
  let starting!: Promise<number>
  await whileClaimed(a.folder, async () => {
    // As a program says it: the server asks for the folder only when it has found it taken.
    let isAsked = false
    const visitors = receiveVisitors(a.folder, new Switchboard(() => ''), createLog('error'), () => (isAsked = true))
    starting = a.start()
    await expect.poll(() => isAsked, { timeout: LIMIT_MS }).toBe(true)
    await visitors.close(0)
  })
  await starting
  expect(await ask(a, 'SELECT 1')).toEqual([[1]])
})

test('a guest stays one while its server changes the consistency', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const a = await start('a', '--mode', 'primary')
  await ask(a, 'CREATE TABLE t (id text PRIMARY KEY)')
  const b = await start('b', '--mode', 'replica', ...following(a))
  const db = await Database.open(Config.default().path(b.folder).database('postgres'))
  onTestFinished(() => db.close())
  let seen: unknown
  void (async () => {
    for await (const [row] of db.live('SELECT count(*)::int FROM t')) seen = row!.count
  })().catch((error: unknown) => (seen = error))
  const patiently = { timeout: 90_000, interval: 300 }
  for (const [i, consistency] of ['ap', 'cp'].entries()) {
    await expect.poll(() => ask(a, `ALTER CLUSTER SET consistency = ${consistency}`), patiently).toHaveLength(1)
    await expect.poll(() => ask(a, `INSERT INTO t VALUES ('${i}') ON CONFLICT DO NOTHING`), patiently).toEqual([])
    await expect.poll(() => seen, patiently).toBe(i + 1)
  }
  await untilAnswer(b, 'SELECT count(*)::int FROM t', [[2]])
})

test('embedded, server, replicated, and embedded again', { timeout: LIMIT_MS }, async () => {
  const home = mkdtempSync(join(tmpdir(), 'alopex-ladder-'))
  onTestFinished(() => rmSync(home, { recursive: true, force: true }))
  const start = async (name: string, ...args: string[]) => {
    const started = await startAlopex({ folder: join(home, name), args })
    onTestFinished(() => started.dispose(), LIMIT_MS)
    return started
  }
  const written = await embedded(
    join(home, 'data'),
    `CREATE TABLE docs (id serial PRIMARY KEY, body text, price numeric(9,2), about jsonb, vec vector(3));
    INSERT INTO docs (body, price, about, vec)
      SELECT 'ü' || g, g / 7.0, jsonb_build_object('n', g), ARRAY[g, g / 3.0, 1]::vector FROM generate_series(1, 1000) g;
    CREATE INDEX ON docs USING hnsw (vec vector_l2_ops); ${CHECKSUM}`,
  )

  const server = await start('data')
  expect(await ask(server, CHECKSUM)).toEqual(written)
  await ask(server, ADD)
  const served = await ask(server, CHECKSUM)
  await server.stop()

  const primary = await start('data', '--mode', 'primary')
  const replica = await start('replica', '--mode', 'replica', ...following(primary))
  expect(await ask(primary, CHECKSUM)).toEqual(served)
  await ask(primary, ADD)
  const replicated = await ask(primary, CHECKSUM)
  expect(replicated).toEqual([[1002, expect.any(String)]])
  await untilAnswer(replica, CHECKSUM, replicated)

  const reaching = ({ host, port }: typeof server) => ['-h', host, '-p', `${port}`, '-U', 'postgres', '-d', 'postgres']
  await cli('backup', join(home, 'backups'), ...reaching(primary))
  await cli('export', '--to', join(home, 'docs.parquet'), ...reaching(replica))
  await replica.stop()
  await primary.stop()
  await cli('restore', '--from', join(home, 'backups'), '--to', join(home, 'restored'))
  await cli('import', join(home, 'docs.parquet'), '--to', join(home, 'imported'), '-d', 'postgres')
  for (const name of ['restored', 'imported']) {
    expect(await embedded(join(home, name), CHECKSUM)).toEqual(replicated)
    const nearest = `${ADD}; SELECT body FROM docs ORDER BY vec <-> '[0,0,0]' LIMIT 4`
    expect((await embedded(join(home, name), nearest)).flat()).toEqual(['added', 'added', 'added', 'ü1'])
  }
})

test("a replica's guest has its own settings, and its live query outlasts distribution", {
  tags: 'slow',
  timeout: LIMIT_MS,
}, async () => {
  const start = nodeStarter()
  const first = await start('first', '--mode', 'primary')
  await ask(first, 'create schema "a b"; create table "a b".t (n int)')
  const { folder } = await start('second', '--mode', 'replica', ...following(first))
  const config = Config.default().path(folder).database('postgres').set('search_path', '"a b", public')
  const db = await Database.open(
    config.set('app.path', 'a\\b ').set('TimeZone', 'Asia/Tokyo').set('shared_buffers', '16MB'),
  )
  onTestFinished(() => db.close())
  const counts = db.live('select count(*)::int as n from t')
  expect((await counts.next()).value).toEqual([{ n: 0 }])
  const command = new URL('../../cluster-cli/bin/alopex-cluster.js', import.meta.url).pathname
  expect(await program(process.execPath, [command, 'init', '--from', `127.0.0.1:${first.port}`])).toMatchObject({
    code: 0,
  })
  const insert = "insert into t values (1) returning current_setting('app.path') || current_setting('timezone') as said"
  expect(await db.query(insert)).toEqual([{ said: 'a\\b Asia/Tokyo' }])
  for await (const [row] of counts) if (row!.n === 1) break
})
