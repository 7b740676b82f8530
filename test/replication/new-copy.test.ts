/** A new copy takes the place of a folder's store, and of nothing else that is kept there. */
import { createHash } from 'node:crypto'
import { existsSync, linkSync, mkdirSync, mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { dirname, join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { FolderTaker } from '../../server/cluster/store/pieces.ts'
import { storeFiles } from '../../server/store-files.ts'
import { ask, following, LIMIT_MS, nodeStarter, untilAnswer } from '../support/cluster.ts'

const OTHERS = ['alopex.toml', 'server.key', 'server.log', 'backup/1', 'incoming/a.csv', 'lost+found/#12']

test('certificates, settings and backups stay where they are', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const startNode = nodeStarter()
  const primary = await startNode('first', '--mode', 'primary')
  await ask(primary, 'create table kept as select 7 as n')
  const replica = await startNode('second', '--mode', 'replica', ...following(primary))
  const { folder } = replica
  for (const aside of ['', 'replaced-once']) {
    await replica.kill()
    for (const path of OTHERS) {
      mkdirSync(dirname(join(folder, path)), { recursive: true })
      writeFileSync(join(folder, path), '')
    }
    writeFileSync(join(folder, 'unfinished-copy'), aside)
    await replica.start()
    await untilAnswer(replica, 'select n from kept', [[7]])
    expect(OTHERS.filter((path) => existsSync(join(folder, path)))).toEqual(OTHERS)
  }
  await expect.poll(() => existsSync(join(folder, 'replaced-once.lost')), { timeout: LIMIT_MS }).toBe(true)

  await replica.kill()
  const vectors = join(folder, 'vector', 'embeddings.csv')
  mkdirSync(dirname(vectors), { recursive: true })
  writeFileSync(vectors, '')
  await replica.start()
  await untilAnswer(replica, 'select n from kept', [[7]])
  expect(existsSync(vectors)).toBe(true)

  // Whatever else a server makes there is known as its store's.
  await primary.kill()
  const known = [...(await storeFiles(primary.folder)), 'node.json', 'visitors']
  expect(readdirSync(primary.folder).filter((name) => !known.includes(name))).toEqual([])
})

test('a data file that another store shares by a hard link is not written over', async () => {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-copy-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  const [own, other, bytes] = [join(folder, '000012.sst'), join(folder, 'other'), Buffer.from('new')]
  writeFileSync(own, 'old')
  linkSync(own, other)
  const taker = new FolderTaker(folder)
  await taker.begin([{ name: '000012.sst', bytes: bytes.length }])
  await taker.take({ block: 0, bytes, sum: createHash('sha256').update(bytes).digest('hex') })
  expect([own, other].map((path) => readFileSync(path, 'utf8'))).toEqual(['new', 'old'])
})
