/** `alopex-cli backup` under load, what it copies the second time, damage, and what a restored store holds. */
import { execFile } from 'node:child_process'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import pg from 'pg'
import { afterAll, beforeAll, expect, test } from 'vitest'
import { Archive } from '../../cluster-cli/backup/archive.ts'
import { restoreBackup } from '../../cluster-cli/backup/restore.ts'
import { checkNothingIsMissing } from '../../storage/engine/missing-files.ts'
import { startAlopex, type TestServer } from '../support/server.ts'

const COMMAND = new URL('../../cluster-cli/bin/alopex-cli.js', import.meta.url).pathname

let server: TestServer
let client: pg.Client
let folder: string
let archive: string
beforeAll(async () => {
  folder = mkdtempSync(join(tmpdir(), 'alopex backups '))
  archive = join(folder, 'kept')
  server = await startAlopex()
  client = await connected(server)
  await client.query("create table t as select g as id, repeat('x', 40) || g as v from generate_series(1, 50000) g")
})
afterAll(async () => {
  await client.end()
  await server.dispose()
  rmSync(folder, { recursive: true })
})

async function connected({ host, port }: TestServer): Promise<pg.Client> {
  const made = new pg.Client({ host, port, user: 'postgres', database: 'postgres' })
  await made.connect()
  return made
}

interface Ran {
  readonly code: number
  readonly text: string
}
const cli = (...args: string[]): Promise<Ran> =>
  new Promise((resolve) => {
    execFile(process.execPath, [COMMAND, ...args], (error, out, err) =>
      resolve({ code: error === null ? 0 : Number(error.code), text: out + err }),
    )
  })
const backup = (...args: string[]): Promise<Ran> => cli('backup', archive, '-p', String(server.port), ...args)

test('a backup while others write holds all that was acknowledged before it, and no half transaction', async () => {
  const writer = await connected(server)
  await writer.query('create table pairs (id int, half int)')
  let written = 0
  let going = true
  const writing = (async () => {
    while (going) {
      await writer.query(
        `begin; insert into pairs values (${written}, 1); insert into pairs values (${written}, 2); commit`,
      )
      written++
    }
  })()
  while (written < 20) await new Promise((resolve) => setTimeout(resolve, 5))
  const before = written
  const ran = await backup()
  going = false
  await writing
  await writer.end()
  expect(ran.text).toMatch(/^backup 20\S+Z: .* files, .* of it copied\n$/)
  const restored = join(folder, 'with spaces', 'data')
  expect((await cli('restore', archive, restored)).text).toContain(`alopex-server --data '${restored}'`)
  const other = await startAlopex({ folder: restored })
  try {
    const there = await connected(other)
    const { rows } = await there.query(
      'select (select count(*)::int from t) as t, count(distinct id)::int as ids, count(*)::int as halves from pairs',
    )
    expect(rows[0].t).toBe(50_000)
    expect(rows[0].ids).toBeGreaterThanOrEqual(before)
    expect(rows[0].halves).toBe(rows[0].ids * 2)
    // It can be written to, and backed up into the same folder: its files are not taken for the other store's.
    await there.query("insert into t values (0, 'later')")
    await there.end()
    expect((await cli('backup', archive, '-p', String(other.port))).code).toBe(0)
    expect((await cli('verify', archive)).text).toContain('is whole')
  } finally {
    await other.dispose()
  }
  expect(
    existsSync(join(server.folder, 'checkpoints.tmp')) ? readdirSync(join(server.folder, 'checkpoints.tmp')) : [],
  ).toEqual([])
})

test('the second backup copies what is new; older ones go with --keep', async () => {
  await backup()
  await client.query("insert into t values (-1, 'new')")
  const ran = await backup('--keep', '1')
  expect(ran.text).toMatch(/ MB in \d+ files, [\d.]+ kB of it copied\n2 older backups were taken away\n/)
  // The restored server's only one stays.
  expect(ran.text).toContain('also holds backups of store')
  const listed = (await cli('list', archive)).text.trim().split('\n')
  expect(listed.map((line) => line.endsWith(`:${server.port}`))).toEqual([false, true])
  for (const line of listed)
    expect((await cli('verify', archive, '-b', line.split(' ')[0]!)).text).toContain('is whole')
})

test('a damaged or incomplete backup is told, and leaves the target as it was', async () => {
  await backup()
  // Of the newest backup: files of others lie beside its own.
  const { files } = (await new Archive(archive).read()).backup
  const { sha256 } = files.toSorted((a, b) => b.bytes - a.bytes)[0]!
  const largest = join(archive, 'contents', sha256.slice(0, 2), sha256)
  const whole = readFileSync(largest)
  const damaged = Buffer.from(whole)
  damaged[1000]! ^= 1
  const target = join(folder, 'target')
  mkdirSync(target)
  for (const [write, said] of [
    [() => writeFileSync(largest, damaged), 'is damaged in the backup'],
    [() => rmSync(largest), 'is missing from the backup'],
  ] as const) {
    write()
    for (const ran of [await cli('verify', archive), await cli('restore', archive, target)]) {
      expect(ran).toEqual({ code: 1, text: expect.stringContaining(said) })
    }
    expect(readdirSync(target)).toEqual([])
    expect(readdirSync(folder).filter((name) => name.startsWith('.'))).toEqual([])
  }
  writeFileSync(largest, whole)
  writeFileSync(join(target, 'mine'), '')
  expect((await cli('restore', archive, target)).text).toContain('is not empty')
  expect(readdirSync(target)).toEqual(['mine'])
})

test('a restore fills a folder that has to stay: behind a link, with lost+found and what a killed one left', async () => {
  const [volume, link] = [join(folder, 'volume'), join(folder, 'link')]
  for (const name of ['lost+found', '.restoring-99999999']) mkdirSync(join(volume, name), { recursive: true })
  symlinkSync(volume, link)
  expect(await cli('restore', archive, link)).toMatchObject({ code: 0 })
  const { files } = (await new Archive(archive).read()).backup
  expect(readdirSync(volume).sort()).toEqual(
    [...files.map(({ name }) => name), 'alopex.auto.toml', 'lost+found'].sort(),
  )
})

test('no server starts in a new folder while it is restored, and a restore that fails takes it away', async () => {
  const data = join(folder, 'parent', 'data')
  const meanwhile = async () => checkNothingIsMissing(data)
  await expect(restoreBackup(new Archive(archive), undefined, data, undefined, meanwhile)).rejects.toThrow(
    'a restore into it has not finished',
  )
  expect(readdirSync(join(folder, 'parent'))).toEqual([])
})

test('who may not, and what is not there', async () => {
  await client.query('create role reader login; create role copier login replication')
  expect(await backup('-U', 'reader')).toEqual({
    code: 1,
    text: 'alopex-cli: must be superuser or replication role to run a backup\n',
  })
  expect((await backup('-U', 'copier')).code).toBe(0)
  expect(await cli('restore', join(folder, 'nothing'), join(folder, 'x'))).toEqual({
    code: 1,
    text: expect.stringContaining('there is no backup in'),
  })
  expect(await cli('list', join(folder, 'nothing'))).toEqual({
    code: 1,
    text: expect.stringContaining('there is no folder'),
  })
  expect((await cli('list', archive, 'too much')).code).toBe(1)
  await expect(client.query("select alopex_backup_read('CURRENT', 0, 10)")).rejects.toMatchObject({ code: '55000' })
  await client.query('select count(*) from alopex_backup_begin()')
  await expect(client.query("select alopex_backup_read('../CURRENT', 0, 10)")).rejects.toMatchObject({ code: '22023' })
  await client.query('select alopex_backup_end()')
})

test('a session that is ended while its backup begins leaves no checkpoint', async () => {
  for (let round = 0; round < 3; round++) {
    const ended = (await connected(server)).on('error', () => {})
    const { rows } = await ended.query<{ pid: number }>('insert into t values (0) returning pg_backend_pid() as pid')
    await Promise.allSettled([
      ended.query('select from alopex_backup_begin()'),
      client.query(`select pg_sleep(${round / 1000}), pg_terminate_backend(${rows[0]!.pid})`),
    ])
  }
  // Theirs are made before this one.
  await client.query('select from alopex_backup_begin(); select alopex_backup_end()')
  await expect.poll(() => readdirSync(join(server.folder, 'checkpoints.tmp'))).toEqual([])
})
