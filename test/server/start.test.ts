/** What makes a start quick must not make it wrong: the store opens beside other work, a stop leaves no log, changed sources show. */
import { mkdtempSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs'
import { createRequire } from 'node:module'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { afterAll, expect, test } from 'vitest'
import { openRocksEngine } from '../../storage/engine/rocksdb.ts'
import { DiscardClient } from '../support/discard-client.ts'
import { startAlopex } from '../support/server.ts'

const folder = mkdtempSync(join(tmpdir(), 'alopex-start-'))
afterAll(() => rmSync(folder, { recursive: true }))

test('work beside the opening of a store runs once; where it fails, the store can be opened again', async () => {
  const path = join(folder, 'beside')
  const fail = (): never => {
    throw new Error('not now')
  }
  expect(() => openRocksEngine({ path, meanwhile: fail })).toThrow('not now')
  let runs = 0
  await openRocksEngine({ path, meanwhile: () => runs++ }).close()
  expect(runs).toBe(1)
})

test('after a stop the rows are in data files, and no longer in the log', async () => {
  const server = await startAlopex()
  try {
    const client = await DiscardClient.connect(server)
    await client.query("create table t (a text); insert into t values ('a row to be found')")
    client.close()
    const kindsWithRow = (): string[] =>
      readdirSync(server.folder)
        .filter(
          (name) =>
            /^\d+\.(log|sst)$/.test(name) && readFileSync(join(server.folder, name)).includes('a row to be found'),
        )
        .map((name) => name.slice(-3))
    expect(kindsWithRow()).toEqual(['log'])
    expect(await server.stop()).toBe(0)
    expect(kindsWithRow()).toEqual(['sst'])
  } finally {
    await server.dispose()
  }
})

test("the stamp of a checkout's sources changes when one is written or goes", async () => {
  const { stampOf } = createRequire(import.meta.url)('../../server/bin/script-file.cjs')
  const paths = ['a', 'b'].map((name) => join(folder, name))
  for (const path of paths) writeFileSync(path, 'one')
  const { stamp } = stampOf(paths)
  expect(stampOf(paths).stamp).toBe(stamp)
  // Files' times go in ticks of some milliseconds.
  await new Promise((resolve) => setTimeout(resolve, 20))
  writeFileSync(paths[1]!, 'two')
  const written = stampOf(paths).stamp
  rmSync(paths[0]!)
  expect(new Set([stamp, written, stampOf(paths).stamp]).size).toBe(3)
})
