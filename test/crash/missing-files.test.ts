/** Files that somebody takes out of a data folder. */
import { cpSync, mkdirSync, readdirSync, readFileSync, renameSync, rmSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { isLogFile } from '../../storage/engine/missing-files.ts'
import { ask, LIMIT_MS, nodeStarter, until } from '../support/cluster.ts'

test('a start without CURRENT leaves the store as it is', { timeout: LIMIT_MS }, async () => {
  const server = await nodeStarter()('only')
  await ask(server, 'create table t as select 1')
  await server.stop()
  await server.start()
  await server.stop()
  const current = join(server.folder, 'CURRENT')
  renameSync(current, `${server.folder}.current`)
  await expect(server.start()).rejects.toThrow('no file CURRENT')
  renameSync(`${server.folder}.current`, current)
  await server.start()
  expect(await ask(server, 'table t')).toEqual([[1]])
})

test('commits in a deleted log are saved, and a deleted folder takes no more', { timeout: LIMIT_MS }, async () => {
  const server = await nodeStarter()('only')
  const logs = () => readdirSync(server.folder).filter(isLogFile)
  await ask(server, 'create table t as select 1')
  // The second new log is begun after the first one's writing out has ended.
  for (let round = 0; round < 2; round++) {
    for (const name of logs()) rmSync(join(server.folder, name))
    await ask(server, 'insert into t values (2)')
    await until(async () => logs().length > 0)
  }
  expect(server.said).toContain('was deleted or replaced')
  await server.kill()
  await server.start()
  expect(await ask(server, 'select distinct * from t order by 1')).toEqual([[1], [2]])

  rmSync(server.folder, { recursive: true, maxRetries: 10 })
  const write = () => ask(server, 'insert into t values (3)').catch(({ code }) => code)
  await expect.poll(write, { timeout: LIMIT_MS / 10 }).toBe('58030')
  await server.kill()
})

test('a MANIFEST that is cut short or outdated deletes nothing', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const server = await nodeStarter()('only')
  const { folder } = server
  await ask(server, 'create table t as select 1')
  await server.stop()
  cpSync(folder, `${folder}.older`, { recursive: true })
  await server.start()
  await ask(server, 'insert into t values (2)')
  await server.kill()
  await server.start()
  await server.kill()
  const current = readFileSync(join(folder, 'CURRENT'), 'utf8')
  const manifest = join(folder, current.trim())
  const whole = readFileSync(manifest)

  writeFileSync(manifest, whole.subarray(0, -200))
  await expect(server.start()).rejects.toThrow('is cut short, or from an older copy')
  writeFileSync(manifest, whole)
  cpSync(`${folder}.older`, folder, { recursive: true })
  await expect(server.start()).rejects.toThrow('is cut short, or from an older copy')

  writeFileSync(join(folder, 'CURRENT'), current)
  await server.start()
  expect(await ask(server, 'table t order by 1')).toEqual([[1], [2]])
})

test('no empty store is begun where a restore has not finished', { timeout: LIMIT_MS }, async () => {
  const server = await nodeStarter()('only')
  await server.stop()
  rmSync(server.folder, { recursive: true })
  mkdirSync(join(server.folder, '.restoring-7'), { recursive: true })
  await expect(server.start()).rejects.toThrow('a restore into it has not finished')
  expect(readdirSync(server.folder)).toEqual(['.restoring-7'])
})

test("others' logs in the folder are neither deleted nor taken for the store's", { timeout: LIMIT_MS }, async () => {
  const server = await nodeStarter()('only')
  const text = 'a line of a log\n'
  // As logrotate's copytruncate leaves one.
  const cut = `${'\0'.repeat(999)}${text}`
  const logs = {
    '20270108.log': cut,
    '20270109.log': `10%\b\b\b20%\x07${text}`,
    '202701.log': '',
    '010827.log': text,
    '1.log': text,
    'server.log': cut,
  }
  await ask(server, 'create table t as select 1')
  for (const aside of ['aside', 'aside-2']) {
    await server.kill()
    for (const [name, contents] of Object.entries(logs)) writeFileSync(join(server.folder, name), contents)
    await server.start()
    expect(await ask(server, 'table t')).toEqual([[1]])
    for (const [name, contents] of Object.entries(logs))
      expect(readFileSync(join(server.folder, isLogFile(name) ? `${name}.${aside}` : name), 'utf8')).toBe(contents)
  }
})

test.each([
  [['backups', 'contents'], 'a folder of backups'],
  [['cluster.json', 'node1.log'], 'alopex-cluster start'],
])('no empty store is begun beside %j', { timeout: LIMIT_MS }, async (entries, cause) => {
  const server = await nodeStarter()('only')
  await server.stop()
  rmSync(server.folder, { recursive: true })
  for (const entry of entries) mkdirSync(join(server.folder, entry), { recursive: true })
  await expect(server.start()).rejects.toThrow(cause)
  expect(readdirSync(server.folder)).toEqual(entries)
})

const WAYS_TO_REPLACE: Record<string, (folder: string) => void> = {
  'whose name it has': (folder) => {
    renameSync(folder, `${folder}.old`)
    renameSync(`${folder}.copy`, folder)
  },
  'whose files were there': (folder) => {
    mkdirSync(`${folder}.old`)
    for (const name of readdirSync(folder)) renameSync(join(folder, name), join(`${folder}.old`, name))
    for (const name of readdirSync(`${folder}.copy`)) renameSync(join(`${folder}.copy`, name), join(folder, name))
  },
}

test.each(Object.keys(WAYS_TO_REPLACE))(
  'a store is not touched by a running server %s',
  { tags: 'slow', timeout: LIMIT_MS },
  async (way) => {
    const server = await nodeStarter()('only')
    const { folder } = server
    onTestFinished(() => {
      for (const end of ['old', 'copy', 'was']) rmSync(`${folder}.${end}`, { recursive: true, force: true })
    })
    await ask(server, 'create table t as select 0')
    await server.stop()
    cpSync(folder, `${folder}.copy`, { recursive: true })
    const files = readdirSync(folder)
    await server.start()
    await ask(server, 'insert into t values (1)')
    WAYS_TO_REPLACE[way]!(folder)
    let acknowledged = 2
    const write = () =>
      ask(server, 'insert into t values (1)').then(
        () => void acknowledged++,
        ({ code }) => code,
      )
    await expect.poll(write, { timeout: LIMIT_MS / 10 }).toBe('58030')
    expect(server.said).toContain('was moved, deleted or replaced')
    await server.stop()
    expect(readdirSync(folder)).toEqual(files)

    await server.start()
    expect(await ask(server, 'table t')).toEqual([[0]])
    await server.stop()
    renameSync(folder, `${folder}.was`)
    renameSync(`${folder}.old`, folder)
    await server.start()
    expect(await ask(server, 'select count(*)::int from t')).toEqual([[acknowledged]])
  },
)
