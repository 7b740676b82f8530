/** Whose backup `restore --at` takes where a folder has the changes of several servers. */

import { spawn, spawnSync } from 'node:child_process'
import { once } from 'node:events'
import { cpSync, existsSync, mkdirSync, mkdtempSync, readdirSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { setTimeout } from 'node:timers/promises'
import { afterAll, expect, onTestFinished, test } from 'vitest'
import { Archive } from '../../cluster-cli/backup/archive.ts'
import { lastMoment } from '../../cluster-cli/backup/changes.ts'
import { keepNewest } from '../../cluster-cli/backup/keep.ts'
import { restoreBackup } from '../../cluster-cli/backup/restore.ts'
import { ofWrongDate, readSources } from '../../cluster-cli/backup/sources.ts'
import { takeBackup } from '../../cluster-cli/backup/take.ts'
import { timestamp } from '../../storage/keys/brand.ts'
import { millisecondsOf } from '../../storage/keys/clock.ts'
import { ask, following, nodeStarter } from '../support/cluster.ts'
import { type StartOptions, startAlopex, type TestServer } from '../support/server.ts'

const COMMAND = new URL('../../cluster-cli/bin/alopex-cli.js', import.meta.url).pathname
const PATIENT = { timeout: 120_000 }

const folder = mkdtempSync(join(tmpdir(), 'alopex-whose-'))
afterAll(() => rmSync(folder, { recursive: true }))

async function start(options: StartOptions = {}): Promise<TestServer> {
  const server = await startAlopex(options)
  onTestFinished(() => server.dispose())
  return server
}

async function follow(server: TestServer, archive: string) {
  const where = ['-h', server.host, '-p', `${server.port}`]
  const child = spawn(process.execPath, [COMMAND, 'backup', archive, '--follow', ...where])
  onTestFinished(() => void child.kill())
  let said = ''
  child.stdout.on('data', (text) => {
    said += text
  })
  await expect.poll(() => said, PATIENT).toContain('is kept in')
  const { name, backup } = await new Archive(archive).read()
  return {
    name,
    /** Inserts a row; gives a time after that, which the changes have reached. */
    async insert(text: string): Promise<string> {
      await ask(server, `insert into t values ('${text}')`)
      await setTimeout(5)
      const time = new Date()
      await setTimeout(5)
      await ask(server, 'create table later (); drop table later')
      const reached = async () => millisecondsOf((await lastMoment(archive, backup.store)) ?? timestamp(0))
      await expect.poll(reached, PATIENT).toBeGreaterThan(time.getTime())
      return time.toISOString()
    },
    async stop(): Promise<void> {
      child.kill()
      await once(child, 'exit')
    },
  }
}

let restores = 0
function restore(archive: string, ...words: string[]) {
  const data = join(folder, `data ${restores++}`)
  const { status, stderr } = spawnSync(process.execPath, [COMMAND, 'restore', archive, data, ...words], {
    encoding: 'utf8',
  })
  return { status, stderr, data }
}

const rowsIn = async (data: string) => (await ask(await start({ folder: data }), 'table t order by s')).flat()

test('of servers that were followed side by side, one has to be named', PATIENT, async () => {
  const archive = join(folder, 'side by side')
  const servers = [await start(), await start()]
  for (const server of servers) await ask(server, 'create table t (s text)')
  const [first, second] = [await follow(servers[0]!, archive), await follow(servers[1]!, archive)]
  await second.insert('second')
  const both = await first.insert('first')
  await first.stop()
  const onlySecond = await second.insert('second again')
  await second.stop()

  for (const time of [both, onlySecond]) {
    const { status, stderr, data } = restore(archive, '--at', time)
    expect([status, existsSync(data)]).toEqual([1, false])
    expect(stderr).toMatch(new RegExp(`-b ${first.name} .*:${servers[0]!.port}`))
    expect(stderr).toMatch(new RegExp(`-b ${second.name} .*:${servers[1]!.port}`))
  }
  expect(await rowsIn(restore(archive, '--at', both, '-b', first.name).data)).toEqual(['first'])
  expect(await rowsIn(restore(archive, '--at', both, '-b', second.name).data)).toEqual(['second'])
  expect(restore(archive, '--at', onlySecond, '-b', first.name).stderr).toContain('later than the last change')
  expect(restore(archive, '--at', both, '-b', 'none').stderr).toContain('there is no backup none')
})

test('a server and the one that was restored in its place are one history', PATIENT, async () => {
  const archive = join(folder, 'in turn')
  const server = await start()
  await ask(server, 'create table t (s text)')
  const former = await follow(server, archive)
  const before = await former.insert('before')
  await former.stop()
  const restored = await follow(await start({ folder: restore(archive, '--at', before).data }), archive)
  const after = await restored.insert('after')
  await restored.stop()

  expect(await rowsIn(restore(archive, '--at', before).data)).toEqual(['before'])
  const { data, stderr } = restore(archive, '--at', after)
  expect(stderr).toContain(`backup ${restored.name} is of`)
  expect(await rowsIn(data)).toEqual(['after', 'before'])
})

const backUp = ({ host, port }: TestServer, archive: string, ...words: string[]) =>
  spawnSync(process.execPath, [COMMAND, 'backup', archive, '-h', host, '-p', `${port}`, ...words], { encoding: 'utf8' })

test.for(['stopped', 'running'])('a copy of the folder of a %s server is another one', PATIENT, async (state) => {
  const [archive, copied] = [new Archive(join(folder, `copied ${state}`)), join(folder, `copy ${state}`)]
  const original = await start()
  await ask(original, "create table t as select 'both' as s")
  backUp(original, archive.folder)
  if (state === 'stopped') await original.stop()
  cpSync(original.folder, copied, { recursive: true, preserveTimestamps: true })
  if (state === 'stopped') await original.start()
  const copy = await start({ folder: copied })
  const followed = await follow(original, archive.folder)
  await followed.insert('original')
  await ask(copy, "insert into t values ('copy')")
  expect(backUp(copy, archive.folder, '--keep', '1').stderr).toContain('also holds backups of')
  const time = await followed.insert('original again')
  await followed.stop()
  expect(await rowsIn(restore(archive.folder, '--at', time).data)).toEqual(['both', 'original', 'original again'])

  // Each stays itself through a restart.
  for (const server of [original, copy]) {
    await server.stop()
    await server.start()
    backUp(server, archive.folder)
  }
  expect((await readSources(archive)).sources.map(({ length }) => length)).toEqual([3, 2])
})

test("a running server's copy removes no backup from after it was made", PATIENT, async () => {
  const [archive, copied, original] = [new Archive(join(folder, 'snapshot')), join(folder, 'its copy'), await start()]
  backUp(original, archive.folder)
  cpSync(original.folder, copied, { recursive: true })
  await ask(original, 'create table later ()')
  backUp(original, archive.folder)
  backUp(await start({ folder: copied }), archive.folder, '--keep', '1')
  expect((await readSources(archive)).sources.map(({ length }) => length)).toEqual([2, 1])
})

test('a followed server whose clock is set back stays itself', PATIENT, async () => {
  const archive = new Archive(join(folder, 'set back'))
  const anHourAhead = '--import=data:text/javascript,Date.now=(now=>()=>now()+36e5)(Date.now)'
  const ahead = await start({ env: { NODE_OPTIONS: anHourAhead } })
  const followed = await follow(ahead, archive.folder)
  const { store, upTo } = (await archive.read()).backup
  // That nothing was committed is told with times that the store does not keep.
  const reached = async () => millisecondsOf((await lastMoment(archive.folder, store)) ?? timestamp(0))
  await expect.poll(reached, PATIENT).toBeGreaterThan(millisecondsOf(timestamp(upTo!)) + 3000)
  await followed.stop()
  await ahead.stop()
  backUp(await start({ folder: ahead.folder }), archive.folder)
  expect((await readSources(archive)).sources.map(({ length }) => length)).toEqual([2])
})

test('an older backup takes the place of a damaged one', PATIENT, async () => {
  const archive = new Archive(join(folder, 'damaged'))
  const server = await start()
  await ask(server, 'create table t (s text)')
  const followed = await follow(server, archive.folder)
  await followed.insert('between')
  backUp(server, archive.folder)
  const time = await followed.insert('after')
  await followed.stop()
  const pathsOf = async (name?: string) =>
    (await archive.read(name)).backup.files.map(({ sha256 }) => archive.contentsPath(sha256))
  const older = await pathsOf(followed.name)
  writeFileSync((await pathsOf()).find((path) => !older.includes(path))!, 'damaged')

  const { data, stderr } = restore(archive.folder, '--at', time)
  expect(stderr).toContain(`Starting from backup ${followed.name} instead`)
  expect(await rowsIn(data)).toEqual(['after', 'between'])
  rmSync(older[0]!)
  expect(restore(archive.folder, '--at', time).stderr).toMatch(/is missing.*no older backup/s)
})

test('a followed server that gets replicas is one source with them', PATIENT, async () => {
  const archive = new Archive(join(folder, 'grown'))
  const startNode = nodeStarter()
  const first = await startNode('first')
  await follow(first, archive.folder)
  await startNode('second', '--mode', 'replica', ...following(first))
  await expect.poll(() => archive.names(), PATIENT).toHaveLength(2)
  const where = ['-h', first.host, '-p', `${first.port}`]
  expect(spawnSync(process.execPath, [COMMAND, 'replication', 'switchover', ...where]).status).toBe(0)
  await expect.poll(() => archive.names(), PATIENT).toHaveLength(3)
  expect((await readSources(archive)).sources).toHaveLength(1)
})

test('a follower whose folder is emptied begins again', PATIENT, async () => {
  const [archive, server] = [new Archive(join(folder, 'emptied')), await start()]
  await ask(server, 'create table t (s text)')
  const followed = await follow(server, archive.folder)
  await followed.insert('before')
  renameSync(archive.folder, `${archive.folder} aside`)
  await ask(server, "insert into t values ('meanwhile')")
  await expect.poll(() => archive.names(), PATIENT).toHaveLength(1)
  const time = await followed.insert('after')
  await followed.stop()
  expect(await rowsIn(restore(archive.folder, '--at', time).data)).toEqual(['after', 'before', 'meanwhile'])
})

test('a second follower of the same server is refused', PATIENT, async () => {
  const [archive, server] = [join(folder, 'twice'), await start()]
  await follow(server, archive)
  const words = [COMMAND, 'backup', archive, '--follow', '-h', server.host, '-p', `${server.port}`]
  const { stderr } = spawnSync(process.execPath, words, { encoding: 'utf8', ...PATIENT })
  expect(stderr).toContain('another backup --follow')
})

test('two backups at once that keep one do not remove each other', PATIENT, async () => {
  const [archive, { host, port }] = [new Archive(join(folder, 'at once')), await start()]
  const take = async () => (await takeBackup(archive, { host, port, user: 'postgres' })).name
  const [old, ...fresh] = [await take(), await take(), await take()]
  await Promise.all(fresh.map((name) => keepNewest(archive, name, [old], 1, expect.fail)))
  expect(await archive.names()).toEqual(fresh)
})

test('a backup that a wrong clock has dated ahead is warned of, and goes first', async () => {
  const archive = new Archive(join(folder, 'ahead'))
  const write = (year: number, after: number) =>
    archive.write({ taken: new Date(year, 0).toISOString(), server: '', store: 'store', after, files: [] })
  const ahead = await write(2090, 1)
  mkdirSync(join(archive.folder, 'contents'))
  expect(await ofWrongDate(archive)).toBeUndefined()
  const [second, third] = [await write(2020, 2), await write(2021, 3)]
  expect(await ofWrongDate(archive)).toContain(`${third} has later commits`)
  await keepNewest(archive, third, [ahead, second], 2, expect.fail)
  expect(await archive.names()).toEqual([second, third])
})

test('a restore is not laid over a store that has come meanwhile', PATIENT, async () => {
  const [archive, data, { host, port }] = [new Archive(join(folder, 'late')), join(folder, 'taken'), await start()]
  await takeBackup(archive, { host, port, user: 'postgres' })
  mkdirSync(data)
  const meanwhile = async () => writeFileSync(join(data, 'CURRENT'), '')
  await expect(restoreBackup(archive, undefined, data, undefined, meanwhile)).rejects.toThrow('another store')
  expect(readdirSync(data)).toEqual(['CURRENT'])
})
