/** `alopex-cli backup --follow` and `restore --at`: what was there at a moment, though server and copy were killed in between. */
import { type ChildProcess, execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { existsSync, mkdtempSync, readdirSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import pg from 'pg'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Archive } from '../../cluster-cli/backup/archive.ts'
import { reachOf } from '../../cluster-cli/backup/changes.ts'
import { timestamp } from '../../storage/keys/brand.ts'
import { millisecondsOf } from '../../storage/keys/clock.ts'
import { program } from '../support/doors.ts'
import { freePort, startAlopex, type TestServer } from '../support/server.ts'

const COMMAND = new URL('../../cluster-cli/bin/alopex-cli.js', import.meta.url).pathname
const CLUSTER_COMMAND = new URL('../../cluster-cli/bin/alopex-cluster.js', import.meta.url).pathname

let server: TestServer
let folder: string
let archive: string
let follower: ChildProcess | undefined
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'alopex-at-'))
  archive = join(folder, 'kept')
  server = await startAlopex()
})
afterAll(async () => {
  follower?.kill('SIGKILL')
  await server.dispose()
  rmSync(folder, { recursive: true })
})

async function run<T extends pg.QueryResultRow>({ host, port }: TestServer, ...statements: string[]): Promise<T[]> {
  const client = new pg.Client({ host, port, user: 'postgres', database: 'postgres' })
  await client.connect()
  try {
    let rows: T[] = []
    for (const statement of statements) rows = (await client.query<T>(statement)).rows
    return rows
  } finally {
    await client.end()
  }
}

/** Resolves when it says that commits are kept. */
async function follow(): Promise<string> {
  const child = spawn(process.execPath, [
    COMMAND,
    'backup',
    archive,
    '--follow',
    '-h',
    server.host,
    '-p',
    `${server.port}`,
  ])
  follower = child
  let said = ''
  child.stderr.on('data', (text) => {
    said += text
  })
  for await (const text of child.stdout) {
    said += text
    if (said.includes('is kept in')) return said
  }
  throw new Error(said)
}

async function kill(): Promise<void> {
  const ended = once(follower!, 'exit')
  follower!.kill('SIGKILL')
  await ended
}

/** What was committed so far lies before the moment, what comes later behind it. */
async function moment(): Promise<string> {
  const [row] = await run<{ at: string }>(server, 'select pg_sleep(0.01)', 'select clock_timestamp()::text as at')
  await run(server, 'select pg_sleep(0.01)')
  return row!.at
}

/** Resolves when the copy has come there. */
async function untilKept(at: string): Promise<void> {
  const { backup } = await new Archive(archive).read()
  for (;;) {
    const reached = await reachOf(archive, backup.store, timestamp(backup.after!))
    if (millisecondsOf(reached) > Date.parse(at)) return
    await new Promise((resolve) => setTimeout(resolve, 100))
  }
}

const cli = (...args: string[]): Promise<{ code: number; text: string }> =>
  new Promise((resolve) => {
    execFile(process.execPath, [COMMAND, ...args], { env: { ...process.env, TZ: 'Asia/Tokyo' } }, (error, out, err) =>
      resolve({ code: error === null ? 0 : Number(error.code), text: out + err }),
    )
  })

const restore = (at: string, to: string) => cli('restore', '--from', archive, '--to', to, '--at', at)

// It starts six servers, which takes a busy machine minutes.
test('each moment has what was committed until then', { timeout: 600_000 }, async () => {
  await run(
    server,
    'create table t (id serial primary key, v int)',
    'insert into t (v) select 0 from generate_series(1, 100)',
  )
  const before = await moment()
  await follow()
  await run(server, 'begin', 'update t set v = 1', 'insert into t (v) values (1)', 'commit')
  const first = await moment()
  await run(server, 'update t set v = 2', 'create table u as select g as id from generate_series(1, 70000) g')
  const second = await moment()
  await kill()
  // Nobody is there to keep these: the server has them when the copy is back, though it was killed too.
  await run(server, 'delete from t where id > 50', 'update t set v = 3')
  const third = await moment()
  await run(server, 'update t set v = 4', 'drop table u', 'vacuum')
  await server.kill()
  await server.start()
  expect(await follow()).not.toContain('backup 2')
  await run(server, 'insert into t (v) values (5)')
  const fourth = await moment()
  await untilKept(fourth)
  await kill()

  const holds = async (at: string) => {
    const data = join(folder, 'restored')
    expect(await restore(at, data)).toEqual({ code: 0, text: expect.stringContaining(`alopex-server --data ${data}`) })
    const restored = await startAlopex({ folder: data })
    try {
      const [row] = await run(
        restored,
        "select count(*)::int as rows, min(v) as least, max(v) as most, to_regclass('u') is not null as u from t",
      )
      // Keys go on behind those that are there, and indexes know what was replayed.
      await run(restored, 'insert into t (v) values (0)', 'set enable_seqscan = off', 'select * from t where id = 101')
      const others = row!.u ? await run(restored, 'select count(*)::int as rows from u') : []
      return [row!.rows, row!.least, row!.most, others[0]?.rows]
    } finally {
      await restored.dispose()
      rmSync(data, { recursive: true, force: true })
    }
  }
  expect(await holds(first)).toEqual([101, 1, 1, undefined])
  expect(await holds(second)).toEqual([101, 2, 2, 70_000])
  expect(await holds(third)).toEqual([50, 3, 3, 70_000])
  expect(await holds(fourth)).toEqual([51, 4, 5, undefined])

  expect((await cli('restore', archive, join(folder, 'plain'))).text).toContain('restore --at has them')

  // A cluster begins with the same, and is told the same.
  const cluster = (...args: string[]) => program(process.execPath, [CLUSTER_COMMAND, ...args])
  const clusterOf = async (name: string, ...choice: string[]) => {
    const data = join(folder, name)
    const [port, clusterPort] = [await freePort(), await freePort()]
    const places = ['--data', data, '--port', `${port}`, '--cluster-port', `${clusterPort}`]
    try {
      const { code, err } = await cluster('init', '--nodes', '1', ...places, '--restore', archive, ...choice)
      return [
        code,
        err,
        await run({ ...server, host: '127.0.0.1', port }, 'select count(*)::int as rows, max(v) as most from t'),
      ]
    } finally {
      await cluster('stop', '--data', data)
    }
  }
  expect(await clusterOf('newest')).toEqual([0, expect.stringContaining('--at has them'), [{ rows: 100, most: 0 }]])
  expect(await clusterOf('third', '--at', third)).toEqual([0, '', [{ rows: 50, most: 3 }]])

  const nowhere = join(folder, 'nowhere')
  for (const [at, said] of [
    [before, 'is before the first backup'],
    ['2080-01-01', '2080-01-01 00:00:00+09 is later than the last change that was kept'],
    ['the day before', 'invalid input syntax for type timestamp with time zone'],
  ] as const)
    expect(await restore(at, nowhere)).toEqual({ code: 1, text: expect.stringContaining(said) })
  expect(existsSync(nowhere)).toBe(false)

  const unfollowed = await moment()
  await cli('backup', archive, '-h', server.host, '-p', `${server.port}`)
  expect((await restore(unfollowed, nowhere)).text).toContain('The next backup holds the store as it was at')

  // With the backup they come after, its changes go.
  writeFileSync(join(archive, 'contents', '.DS_Store'), '')
  const kept = await cli('backup', archive, '--keep', '1', '-h', server.host, '-p', `${server.port}`)
  expect(kept.text).toContain('2 older backups were taken away')
  expect(await restore(third, nowhere)).toEqual({
    code: 1,
    text: expect.stringContaining('is before the first backup'),
  })
  expect(readdirSync(join(archive, 'changes')).filter((name) => name.endsWith('Z'))).toHaveLength(1)
})
