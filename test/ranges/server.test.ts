/** A server whose store is cut: killed under load, backed up and restored, made a snapshot of, and asked for replicas. */
import { execFile, spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { promisify } from 'node:util'
import { crc32, inflateRawSync } from 'node:zlib'
import { expect, onTestFinished, test } from 'vitest'
import { Archive } from '../../cluster-cli/backup/archive.ts'
import { reachOf } from '../../cluster-cli/backup/changes.ts'
import { timestamp } from '../../storage/keys/brand.ts'
import { millisecondsOf } from '../../storage/keys/clock.ts'
import { SnapshotReader } from '../../viewer/reader.ts'
import { ask, following, LIMIT_MS, nodeStarter, until, untilAnswer } from '../support/cluster.ts'
import { startAlopex } from '../support/server.ts'
import { audit, BALANCED, openBank, Tellers } from './bank.ts'

const COMMAND = new URL('../../cluster-cli/bin/alopex-cli.js', import.meta.url).pathname
const cli = (...args: string[]) => promisify(execFile)(process.execPath, [COMMAND, ...args])

test('kill -9 under transfers, splits and merges loses nothing and leaves no half', { timeout: LIMIT_MS }, async () => {
  const server = await nodeStarter()('alone')
  await openBank(server)
  const tellers = new Tellers([server], 6)
  for (let round = 0; round < 2; round++) {
    await tellers.more(60)
    await server.kill()
    await server.start()
    expect(await ask(server, audit(tellers.acknowledged))).toEqual(BALANCED)
  }
  await tellers.stop()
})

test('backups, restores at a moment and snapshots are whole', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-cut-'))
  onTestFinished(() => rmSync(folder, { recursive: true, force: true }))
  const server = await nodeStarter()('alone')
  const there = ['-h', server.host, '-p', `${server.port}`]
  const archive = join(folder, 'kept')
  await openBank(server)
  const tellers = new Tellers([server], 4)
  await tellers.more(20)
  const early = [...tellers.acknowledged]
  const follower = spawn(process.execPath, [COMMAND, 'backup', archive, '--follow', ...there])
  onTestFinished(() => void follower.kill('SIGKILL'))
  for (let said = ''; !said.includes('is kept in');) said += (await once(follower.stdout, 'data'))[0]
  await tellers.more(50)
  const late = [...tellers.acknowledged]
  const [[, at]] = (await ask(server, 'select pg_sleep(0.01), clock_timestamp()::text')) as [[string, string]]
  await cli('snapshot', 'create', '--out', join(folder, 'snapshot'), '-d', 'postgres', ...there)
  const { backup } = await new Archive(archive).read()
  await until(
    async () => millisecondsOf(await reachOf(archive, backup.store, timestamp(backup.after!))) > Date.parse(at),
  )
  await tellers.stop()

  for (const [name, moment, acknowledged] of [
    ['base', [], early],
    ['later', ['--at', at], late],
  ] as const) {
    await cli('restore', '--from', archive, '--to', join(folder, name), ...moment)
    const restored = await startAlopex({ folder: join(folder, name) })
    onTestFinished(() => restored.dispose())
    expect(await ask(restored, audit(acknowledged))).toEqual(BALANCED)
    expect(await ask(restored, "select count(*) > 1 from alopex_ranges('accounts')")).toEqual([[true]])
  }
  const bytes = readFileSync(join(folder, 'snapshot'))
  const source = { size: bytes.length, read: async (from: number, to: number) => bytes.subarray(from, to) }
  const reader = await SnapshotReader.open(source, { crc32, inflate: inflateRawSync })
  expect((await reader.query(audit(late))).rows).toEqual([['0', '0', '0']])
  await reader.close()
})

test('a store has cuts or replicas, and says so', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const primary = await start('first')
  await openBank(primary)
  const follow = ['--mode', 'replica', ...following(primary)]
  await expect(start('refused', ...follow)).rejects.toThrow('replicas of a store that is cut into ranges')
  await expect(ask(primary, 'set role pg_monitor; select alopex_merge()')).rejects.toMatchObject({ code: '42501' })
  expect(await ask(primary, 'select alopex_merge()')).toEqual([[true]])
  const replica = await start('second', ...follow)
  await ask(primary, 'update accounts set balance = 1')
  await untilAnswer(replica, 'select sum(balance)::int from accounts', [[100]])
  for (const node of [primary, replica])
    await expect(ask(node, "select alopex_split('accounts', 5)")).rejects.toMatchObject({ code: '0A000' })
  expect(await ask(replica, "select range::int, leader, members from alopex_ranges('accounts')")).toEqual([
    [1, 'first', ['first', 'second']],
  ])
})
