/** An export beside TRUNCATE and ALTER TABLE, after which an older snapshot finds a table empty. */
import { mkdtempSync, readFileSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { Config, Database } from '../../server/library/alopex.ts'
import { exportTables } from '../../server/transfer/export.ts'
import { untilHeld } from '../../server/transfer/hold-tables.ts'
import { QUIET } from '../../server/transfer/progress.ts'
import { LIMIT_MS, until } from '../support/cluster.ts'

async function prepare() {
  const folder = mkdtempSync(join(tmpdir(), 'alopex-rewrites-'))
  const db = await Database.open(Config.default().path(':memory:'))
  const [reader, writer] = [await db.pool.connect(), await db.pool.connect()]
  onTestFinished(async () => {
    for (const client of [reader, writer]) client.release(true)
    await db.close()
    rmSync(folder, { recursive: true, force: true })
  })
  await db.execute(`CREATE TABLE a AS SELECT 1 AS n; CREATE TABLE parted (n int, v int) PARTITION BY LIST (n);
    CREATE TABLE part PARTITION OF parted DEFAULT; INSERT INTO parted VALUES (1, 1)`)
  await reader.query('BEGIN ISOLATION LEVEL REPEATABLE READ')
  return { db, reader, writer, to: join(folder, 'export.csv') }
}

test.each(['part', 'parted'])('%s is not emptied before its turn', { timeout: LIMIT_MS }, async (name) => {
  const { reader, writer, to } = await prepare()
  let refilling: Promise<unknown> | undefined
  const begin = (): void => {
    refilling ??= writer.query('TRUNCATE part; INSERT INTO part VALUES (2, 2)')
  }
  const exported = await exportTables(reader, { to, tables: ['a', name] }, { ...QUIET, begin })
  await reader.query('COMMIT')
  await refilling
  expect(exported).toEqual({ tables: 2, rows: 2 })
})

test.each([
  ['part', 'ALTER TABLE parted ALTER v TYPE bigint'],
  ['parted', 'TRUNCATE part; INSERT INTO part VALUES (2, 2)'],
  ['a', 'ALTER TABLE a ADD m int; UPDATE a SET m = n; ALTER TABLE a DROP n; ALTER TABLE a RENAME m TO n'],
  ['parted', 'ALTER TABLE parted DETACH PARTITION part'],
  ['a', 'ALTER TABLE a RENAME TO old; CREATE TABLE a AS TABLE old'],
])('%s is not exported empty after waiting for %s', { timeout: LIMIT_MS }, async (name, change) => {
  const { db, reader, writer, to } = await prepare()
  await writer.query(`BEGIN; ${change}`)
  const exported = exportTables(reader, { to, tables: [name] }, QUIET).catch((error: Error) => error.message)
  await until(async () => (await db.query('SELECT FROM pg_locks WHERE NOT granted')).length > 0)
  await writer.query('COMMIT')
  expect(await exported).toEqual(expect.stringContaining('was emptied, rewritten or replaced'))
})

test.each([
  ['INSERT INTO part SELECT n, n FROM a; DROP TABLE a', { tables: 1, rows: 2 }],
  ['ALTER TABLE a RENAME TO b', { tables: 2, rows: 2 }],
  ['TRUNCATE a', { tables: 2, rows: 1 }],
])('an export begins again after %s', { timeout: LIMIT_MS }, async (change, expected) => {
  const { db, reader, writer, to } = await prepare()
  await writer.query(`BEGIN; ${change}`)
  const exported = untilHeld(reader, () => exportTables(reader, { to }, QUIET))
  await until(async () => (await db.query('SELECT FROM pg_locks WHERE NOT granted')).length > 0)
  await writer.query('COMMIT')
  expect(await exported).toEqual(expected)
})

test('a table that comes and goes while the schema is read leaves no trace', { timeout: LIMIT_MS }, async () => {
  const { reader, writer, to } = await prepare()
  // Each before the first query about the whole database that has these words.
  const changes = new Map([
    ['ADD CONSTRAINT', 'CREATE TABLE late (id serial PRIMARY KEY)'],
    ['COMMENT ON', 'DROP TABLE late'],
  ])
  const query = async (config: { text?: string; values?: unknown[] }, values?: unknown[]) => {
    for (const [words, change] of changes)
      if (config.values?.[0] === null && config.text?.includes(words) === true && changes.delete(words))
        await writer.query(change)
    return await reader.query(config as { text: string }, values)
  }
  expect(await exportTables({ query } as typeof reader, { to }, QUIET)).toEqual({ tables: 2, rows: 2 })
  expect(changes.size).toBe(0)
  expect(readFileSync(join(to, 'schema.json'), 'utf8')).not.toContain('late')
})
