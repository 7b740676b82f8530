/** Backups of a server whose clock jumps, whose connections are used up, or whose disk is full. */
import { execFileSync, spawnSync } from 'node:child_process'
import dns from 'node:dns'
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  renameSync,
  rmSync,
  writeFileSync,
} from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { Readable } from 'node:stream'
import { setTimeout } from 'node:timers/promises'
import pg from 'pg'
import { afterAll, expect, onTestFinished, test, vi } from 'vitest'
import { Archive } from '../../cluster-cli/backup/archive.ts'
import { changesAfter } from '../../cluster-cli/backup/changes.ts'
import { followServer } from '../../cluster-cli/backup/follow.ts'
import { keepNewest } from '../../cluster-cli/backup/keep.ts'
import { restoreBackup, verifyBackup } from '../../cluster-cli/backup/restore.ts'
import { restoreAt } from '../../cluster-cli/backup/restore-at.ts'
import { takeBackup } from '../../cluster-cli/backup/take.ts'
import { switchOver } from '../../cluster-cli/replication/replication.ts'
import { timestamp } from '../../storage/keys/brand.ts'
import { millisecondsOf } from '../../storage/keys/clock.ts'
import { FAKE_TIME } from '../check/nodes.ts'
import { ask } from '../support/cluster.ts'
import { type StartOptions, startAlopex, startCluster } from '../support/server.ts'

const PATIENT = { timeout: 120_000 }
const folder = mkdtempSync(join(tmpdir(), 'alopex-trouble-'))
const disk = join(folder, 'disk')
mkdirSync(disk)
const canMount = spawnSync('mount', ['-t', 'tmpfs', '-o', 'size=48m,nr_inodes=200', 'tmpfs', disk]).status === 0
afterAll(() => {
  if (canMount) execFileSync('umount', [disk])
  rmSync(folder, { recursive: true })
})

async function start(options: StartOptions) {
  const server = await startAlopex(options)
  const connection = { host: server.host, port: server.port, user: 'postgres', database: 'postgres' }
  const client = new pg.Client(connection)
  onTestFinished(async () => {
    await client.end()
    await server.dispose()
  })
  await client.connect()
  return {
    server,
    connection,
    client,
    run: async (text: string) => (await client.query({ text, rowMode: 'array' })).rows?.flat(),
  }
}

test('a copy goes from a replica to its primary, also after a switchover', PATIENT, async () => {
  const first = await start({ args: ['--mode', 'primary'] })
  const second = await start({ args: ['--mode', 'replica', '--primary', `127.0.0.1:${first.connection.port}`] })
  // The switchover would end them.
  for (const { client } of [first, second]) await client.end()
  const said: string[] = []
  const ended = followServer(new Archive(join(folder, 'switched')), second.connection, (line) => {
    said.push(line)
    // Nothing else ends it.
    if (said.filter((each) => each.startsWith('every commit')).length === 2) throw new Error('enough')
  })
  await expect.poll(() => said.at(-1)).toMatch(/^every commit/)
  await switchOver(first.connection, undefined)
  await expect(ended).rejects.toThrow('enough')
})

test('a copy that comes back to a former primary takes a backup, and --keep leaves no gap', PATIENT, async () => {
  const first = await start({ args: ['--mode', 'primary'] })
  const second = await start({ args: ['--mode', 'replica', '--primary', `127.0.0.1:${first.connection.port}`] })
  await first.run('create table t (n int); create role copier login replication')
  for (const { client } of [first, second]) await client.end()
  const archive = new Archive(join(folder, 'there and back'))
  const said: string[] = []
  const ended = followServer(archive, { ...first.connection, user: 'copier' }, (line) => said.push(line)).catch(
    (error) => error,
  )
  const untilBegun = (times: number) =>
    expect.poll(() => said.filter((line) => line.startsWith('every commit')).length).toBe(times)
  /** Gives a time after the commit, once the changes of the newest backup reach it. */
  const insert = async (node: typeof first, n: number) => {
    await ask(node.server, `insert into t values (${n})`)
    await setTimeout(5)
    const time = new Date()
    await setTimeout(5)
    await ask(node.server, 'update t set n = n')
    const reach = async () => millisecondsOf((await verifyBackup(archive, undefined)).reach ?? timestamp(0))
    await expect.poll(reach, { timeout: 20_000 }).toBeGreaterThan(time.getTime())
    return time.toISOString()
  }
  await untilBegun(1)
  await insert(first, 1)
  await switchOver(first.connection, undefined)
  await untilBegun(2)
  await insert(second, 2)
  await switchOver(second.connection, undefined)
  await untilBegun(3)
  expect(await archive.names()).toHaveLength(3)
  await insert(first, 3)

  // Only the changes of the primary's last backup cover the time behind one of its replica.
  await takeBackup(archive, second.connection)
  await ask(first.server, 'insert into t values (4)')
  await setTimeout(5)
  const wanted = new Date().toISOString()
  const { name } = await takeBackup(archive, first.connection)
  await insert(first, 5)
  const [, , needed] = await archive.names()
  const warnings: string[] = []
  await keepNewest(archive, name, await archive.names(), 2, (line) => warnings.push(line))
  await ask(first.server, 'alter role copier nologin')
  await ask(first.server, "select pg_terminate_backend(pid) from pg_stat_activity where usename = 'copier'")
  expect(await ended).toMatchObject({ code: '28000' })
  const data = join(folder, 'between two that are kept')
  await restoreAt(archive, wanted, data)
  expect(await (await start({ folder: data })).run('table t order by n')).toEqual([1, 2, 3, 4])
  expect(warnings).toContainEqual(expect.stringContaining(`${needed} stays`))
})

test('a copy outlasts a connection that breaks during its first backup', PATIENT, async () => {
  const { connection, run } = await start({})
  const archive = new Archive(join(folder, 'broken off'))
  vi.spyOn(archive, 'store').mockImplementationOnce(async (pieces) => {
    await run("select pg_terminate_backend(pid) from pg_stat_activity where application_name like '%--follow'")
    return archive.store(pieces)
  })
  const ended = followServer(archive, connection, (line) => {
    if (line.startsWith('every commit')) throw new Error('enough')
  })
  await expect(ended).rejects.toThrow('enough')
})

test('a copy waits for a server whose name has no address for a while, or two that refuse', PATIENT, async () => {
  const server = await startAlopex()
  onTestFinished(() => server.dispose())
  const failures: Error[] = []
  const addresses = [server.host, '127.0.0.2'].map((address) => ({ address, family: 4 }))
  const lookup = vi.spyOn(dns, 'lookup').mockImplementation((...args: unknown[]) => {
    setImmediate(args.at(-1) as (...answer: unknown[]) => void, failures.pop(), addresses)
  })
  onTestFinished(() => lookup.mockRestore())
  let begun = 0
  const connection = { host: 'localhost', port: server.port, user: 'postgres' }
  const ended = followServer(new Archive(join(folder, 'named')), connection, (line) => {
    if (line.startsWith('every commit') && ++begun === 2) throw new Error('enough')
  }).catch((error) => error)
  await expect.poll(() => begun).toBe(1)
  failures.push(Object.assign(new Error('no such name'), { code: 'ENOTFOUND', syscall: 'getaddrinfo' }))
  lookup.mockClear()
  await server.kill()
  await expect.poll(() => lookup.mock.calls.length, { timeout: 20_000 }).toBeGreaterThan(2)
  await server.start()
  expect(await ended).toMatchObject({ message: 'enough' })
})

test("a folder is shared by a cluster's nodes, a stranger, and a backup that is under way", PATIENT, async () => {
  const primary = await start({ args: ['--mode', 'primary'] })
  const replica = await start({ args: ['--mode', 'replica', '--primary', `127.0.0.1:${primary.connection.port}`] })
  const stranger = await start({})
  await primary.run('create table t (n int); create role copier login replication')
  const archive = new Archive(join(folder, 'shared'))
  const warnings: string[] = []
  const keepOne = async (connection: pg.ClientConfig) => {
    const { name } = await takeBackup(archive, connection)
    await keepNewest(archive, name, await archive.names(), 1, (line) => warnings.push(line))
    return name
  }
  await keepOne({ ...primary.connection, user: 'copier' })
  const ofReplica = await keepOne(replica.connection)
  expect(await archive.names()).toEqual([ofReplica])

  const said: string[] = []
  const follow = () =>
    followServer(archive, { ...primary.connection, user: 'copier' }, (line) => said.push(line)).catch((error) => error)
  const stop = async (following: Promise<unknown>) => {
    await primary.run('alter role copier nologin')
    await primary.run("select pg_terminate_backend(pid) from pg_stat_activity where usename = 'copier'")
    expect(await following).toMatchObject({ code: '28000' })
    await primary.run('alter role copier login')
  }
  const first = follow()
  await expect.poll(() => said.at(-1)).toMatch(/^every commit/)
  const { name: followed } = await archive.read()
  const reach = async () => (await verifyBackup(archive, followed)).reach ?? 0
  await primary.run('insert into t values (1)')
  await expect.poll(reach).toBeGreaterThan(0)
  await stop(first)

  const underWay = await archive.store(Readable.from([Buffer.from('not listed yet')]))
  const later = [await keepOne(replica.connection), await keepOne(stranger.connection)]
  expect(await archive.names()).toEqual([followed, ...later])
  expect(warnings).toEqual([expect.stringContaining(`${followed} stays`)])
  expect(existsSync(archive.contentsPath(underWay.sha256))).toBe(true)

  const second = follow()
  await expect.poll(() => said.at(-1)).toMatch(/^every commit/)
  await primary.run('insert into t values (2)')
  await setTimeout(5)
  const wanted = new Date()
  await setTimeout(5)
  await primary.run('insert into t values (3)')
  await expect.poll(async () => millisecondsOf(timestamp(await reach()))).toBeGreaterThan(wanted.getTime())
  await stop(second)
  expect(await archive.names()).toHaveLength(3)
  const data = join(folder, 'among others')
  await restoreAt(archive, wanted.toISOString(), data)
  expect(await (await start({ folder: data })).run('table t order by n')).toEqual([1, 2])
})

test("a copy through a node of a distributed cluster goes on after the coordinator's death", PATIENT, async () => {
  const nodes = await startCluster(3)
  onTestFinished(async () => void (await Promise.all(nodes.map((node) => node.dispose()))))
  const [coordinator, other] = [nodes[0]!, nodes[2]!]
  await expect.poll(() => ask(other, 'select count(*)::int from alopex_nodes where votes')).toEqual([[3]])
  const said: string[] = []
  const connection = { host: other.host, port: other.port, user: 'postgres', database: 'postgres' }
  const ended = followServer(new Archive(join(folder, 'orphaned')), connection, (line) => {
    said.push(line)
    if (said.filter((each) => each.startsWith('every commit')).length === 2) throw new Error('enough')
  }).catch((error: Error) => error.message)
  await expect.poll(() => said.at(-1)).toMatch(/^every commit/)
  await coordinator.kill()
  expect(await ended).toBe('enough')
  expect(said).toContainEqual(expect.stringMatching(/^waiting for the server/))
})

test.runIf(FAKE_TIME)('a copy outlasts clock jumps and a lack of connections', PATIENT, async () => {
  const clock = join(folder, 'clock')
  const setClock = (offset: string) => {
    writeFileSync(`${clock}.new`, offset)
    renameSync(`${clock}.new`, clock)
  }
  setClock('+2h')
  const { connection, run } = await start({
    env: {
      LD_PRELOAD: FAKE_TIME!,
      FAKETIME_TIMESTAMP_FILE: clock,
      FAKETIME_CACHE_DURATION: '1',
      DONT_FAKE_MONOTONIC: '1',
    },
  })
  const jump = async (hours: number) => {
    setClock(`${hours < 0 ? '' : '+'}${hours}h`)
    await expect.poll(async () => ((await run('select now()'))[0] - Date.now()) / 3_600_000).toBeCloseTo(hours)
  }
  await run('create table t (s text); create role copier login replication')
  await jump(0)
  const archive = new Archive(join(folder, 'followed'))
  const said: string[] = []
  const ended = followServer(archive, { ...connection, user: 'copier' }, (line) => said.push(line)).catch(
    (error) => error,
  )
  await expect.poll(() => said.at(-1)).toContain('every commit')
  const { store, after } = (await archive.read()).backup
  /** Inserts a row, and gives the time at which it reached the archive. */
  const insert = async (text: string) => {
    await run(`insert into t values ('${text}')`)
    return vi.waitUntil(async () => {
      for await (const frame of changesAfter(
        archive.folder,
        store,
        timestamp(after!),
        timestamp(Number.MAX_SAFE_INTEGER),
      ))
        if ((await frame.batch()).includes(text)) return new Date(frame.timing!.seenMs).toISOString()
      return undefined
    }, PATIENT)
  }
  await jump(8760)
  await insert('ahead')
  await jump(-8760)
  await insert('behind')
  await jump(0)
  const wanted = await insert('right')
  await insert('too late')
  expect((await verifyBackup(archive, undefined)).reachMs).toBeLessThanOrEqual(Date.now())

  const disconnect = "select pg_terminate_backend(pid) from pg_stat_activity where usename = 'copier'"
  const connect = vi.spyOn(pg.Client.prototype, 'connect')
  onTestFinished(() => connect.mockRestore())
  await run('alter role copier connection limit 0')
  await run(disconnect)
  await expect.poll(() => connect.mock.settledResults[0]?.value).toMatchObject({ code: '53300' })
  await run('alter role copier connection limit -1')
  await insert('reconnected')
  await run('alter role copier nologin')
  await run(disconnect)
  expect(await ended).toMatchObject({ code: '28000' })
  expect(await archive.names()).toHaveLength(1)

  const data = join(folder, 'at')
  await restoreAt(archive, wanted, data)
  expect(await (await start({ folder: data })).run('table t order by s')).toEqual(['ahead', 'behind', 'right'])
})

test.runIf(canMount)('a full disk is backed up, or the error says what to do', PATIENT, async () => {
  const { connection, run } = await start({ folder: join(disk, 'data') })
  await run('create table t as select 7 as n')
  await run("alter system set work_mem = '7MB'")
  const archive = new Archive(join(folder, 'full'))
  // With nothing left to flush, no log gives its room back.
  await takeBackup(archive, connection)
  expect(() => writeFileSync(join(disk, 'filler'), Buffer.alloc(48 << 20))).toThrow('ENOSPC')
  const { name } = await takeBackup(archive, connection)
  const data = join(folder, 'whole')
  await restoreBackup(archive, name, data)
  expect(await (await start({ folder: data })).run("select n, current_setting('work_mem') from t")).toEqual([7, '7MB'])

  // The reserve holds no inodes.
  expect(() => {
    for (let n = 0; n < 200; n++) writeFileSync(join(disk, `empty ${n}`), '')
  }).toThrow('ENOSPC')
  await expect(takeBackup(archive, connection)).rejects.toMatchObject({
    code: '53100',
    hint: expect.stringContaining('Free'),
  })
})

test('a damaged data file is not backed up, and a missing log is noticed', PATIENT, async () => {
  const { server, connection, client, run } = await start({})
  await run("create table t as select 'needle ' || i as s from generate_series(1, 5000) i")
  const archive = new Archive(join(folder, 'damaged'))
  await takeBackup(archive, connection)
  await client.end()
  await server.kill()
  const filesOf = (end: string) =>
    readdirSync(server.folder)
      .filter((name) => name.endsWith(end))
      .map((name) => join(server.folder, name))
  for (const file of filesOf('.sst'))
    writeFileSync(file, readFileSync(file, 'latin1').replace('needle 2500', 'noodle 2500'), 'latin1')
  for (const file of filesOf('.log')) rmSync(file)

  await expect(server.start()).rejects.toThrow('write-ahead log')
  writeFileSync(join(server.folder, '000000.log'), '')
  await server.start()
  await expect(ask(server, 'select count(s) from t')).rejects.toMatchObject({ code: 'XX001' })
  await expect(takeBackup(archive, connection)).rejects.toMatchObject({ code: 'XX001' })
  expect(await archive.names()).toHaveLength(1)
  await takeBackup(archive, { ...connection, options: '-c ignore_checksum_failure=on' })
  expect(await archive.names()).toHaveLength(2)
  expect(filesOf('000000.log')).toEqual([])
})
