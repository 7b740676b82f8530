/** A folder that is not what its node left: the cluster goes on with the others. */
import { readdirSync, readFileSync, renameSync, statSync, writeFileSync } from 'node:fs'
import { join } from 'node:path'
import { expect, test } from 'vitest'
import { Database } from '../../server/library/alopex.ts'
import { ask, following, LIMIT_MS, nodeStarter, untilAnswer } from '../support/cluster.ts'

function flipBitOfLargestFile(folder: string): void {
  const files = readdirSync(folder).flatMap((name) => (name.endsWith('.sst') ? join(folder, name) : []))
  const largest = files.sort((a, b) => statSync(b).size - statSync(a).size)[0]!
  const bytes = readFileSync(largest)
  bytes[bytes.length >> 1]! ^= 1
  writeFileSync(largest, bytes, { flag: 'r+' })
}

test('a range that is damaged on its leader is copied from another holder', { timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const a = await start('a', '--mode', 'cluster', '-c', 'alopex.balance=off', '-c', 'autovacuum=off')
  const b = await start('b', '--mode', 'replica', ...following(a))
  await start('c', '--mode', 'replica', ...following(a))
  await untilAnswer(a, 'select count(*)::int from alopex_nodes where votes', [[3]])
  await ask(a, 'create table t (id int primary key, body text)')
  await ask(a, "select alopex_split('t', 1)")
  const move = (nodes: string) =>
    `select alopex_move(range, '{${nodes}}'::text[]) is not null from alopex_route('t', 1)`
  await ask(a, move('a'))
  await ask(a, 'insert into t select i, repeat(md5(i::text), 10) from generate_series(1, 10000) i')
  await ask(a, move('b,a'))
  await b.stop()
  // A start writes the log's rows into a data file.
  await b.start()
  await b.stop()
  flipBitOfLargestFile(b.folder)
  await b.start()
  await untilAnswer(a, move('b,a'), [[true]])
  await ask(a, move('b,a,c'))
  expect(b.said).toMatch(/range \d+ is damaged on this node/)
  await ask(a, move('c'))
  expect(await ask(b, 'select count(*)::int from t where body = repeat(md5(id::text), 10)')).toEqual([[10000]])
})

test('a member that has run without its node.json is not taken back', { timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const a = await start('a', '--mode', 'primary')
  const b = await start('b', '--mode', 'replica', ...following(a))
  await b.stop()
  const identity = join(b.folder, 'node.json')
  renameSync(identity, `${identity}.away`)
  const alone = await Database.open(b.folder)
  await alone.query('create table only_here ()')
  await alone.close()
  renameSync(`${identity}.away`, identity)
  await expect(b.start()).rejects.toThrow('has run as a server of its own')
})

test('nor is one that has begun another cluster meanwhile', { tags: 'slow', timeout: LIMIT_MS }, async () => {
  const start = nodeStarter()
  const a = await start('a', '--mode', 'primary')
  await start('b', '--mode', 'replica', ...following(a))
  await a.stop()
  const identity = join(a.folder, 'node.json')
  renameSync(identity, `${identity}.away`)
  await a.start()
  await a.stop()
  renameSync(`${identity}.away`, identity)
  await expect(a.start()).rejects.toThrow('is of another cluster')
})
