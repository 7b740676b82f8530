/** What depends on what is remembered between statements: each transaction must see its own, and nothing of what was undone. */
import { expect, test } from 'vitest'
import type { Backend } from '../../sql/session/backend.ts'
import { openMemoryEngine } from '../../storage/engine/memory.ts'
import { openEmbedded } from '../session/embedded.ts'

const NEEDED =
  'ERROR 2BP01: cannot drop table t because other objects depend on it\n' +
  'DETAIL: view v depends on table t\nHINT: Use DROP ... CASCADE to drop the dependent objects too.'

test('of two transactions and after a rollback', async () => {
  const { ask, close } = await openEmbedded()
  await ask('CREATE TABLE t (a int PRIMARY KEY, b int DEFAULT 1 CHECK (b > 0))')
  await ask('CREATE TABLE other (a int)')
  await ask('BEGIN')
  await ask('CREATE VIEW v AS SELECT a FROM t')
  await ask('SAVEPOINT s')
  expect(await ask('DROP TABLE t')).toBe(NEEDED)
  await ask('ROLLBACK TO s')
  // Another one, which does not see the view.
  expect(await ask('DROP TABLE other', 'c2')).toBe('DROP TABLE')
  expect(await ask('DROP TABLE t')).toBe(NEEDED)
  await ask('ROLLBACK')
  await ask('BEGIN')
  expect(await ask('DROP TABLE t')).toBe('DROP TABLE')
  await ask('ROLLBACK')
  await ask('CREATE VIEW v AS SELECT a FROM t')
  expect(await ask('DROP TABLE t', 'c2')).toBe(NEEDED)
  await ask('CREATE OR REPLACE VIEW v AS SELECT 1 AS a')
  expect(await ask('DROP TABLE t', 'c2')).toBe('DROP TABLE')
  await close()
})

test("a key's index belongs to its constraint as long as there is one", async () => {
  const { ask, close } = await openEmbedded()
  await ask('CREATE TABLE k (a int)')
  await ask('CREATE UNIQUE INDEX k_a ON k (a)')
  await ask('BEGIN')
  expect(await ask('DROP INDEX k_a')).toBe('DROP INDEX')
  await ask('ROLLBACK')
  await ask('ALTER TABLE k ADD CONSTRAINT k_key UNIQUE USING INDEX k_a')
  expect(await ask('DROP INDEX k_key')).toBe(
    'ERROR 2BP01: cannot drop index k_key because constraint k_key on table k requires it\n' +
      'HINT: You can drop constraint k_key on table k instead.',
  )
  expect(await ask('ALTER TABLE k DROP CONSTRAINT k_key')).toBe('ALTER TABLE')
  expect(await ask(`SELECT count(*) FROM pg_class WHERE relname = 'k_key'`)).toBe('0\nSELECT 1')
  await close()
})

test('tables whose defaults show the same oids keep their own', async () => {
  const { ask, session, close } = await openEmbedded(undefined, undefined, openMemoryEngine())
  const columns = '(a int DEFAULT 1, b int GENERATED ALWAYS AS (a + 1) STORED)'
  await ask(`CREATE TABLE early ${columns}`)
  const twin = Number.parseInt(await ask(`SELECT 'early'::regclass::oid`), 10) + 2 ** 21
  await ask('BEGIN')
  const editor = ((await session()) as unknown as Backend).transaction.edit()
  for (let last = 0; last < twin - 1;) last = editor.nextOid()
  await ask('COMMIT')
  await ask(`CREATE TABLE late ${columns}`)
  expect(await ask(`SELECT 'late'::regclass::oid`)).toBe(`${twin}\nSELECT 1`)
  expect(await ask('DROP TABLE late')).toBe('DROP TABLE')
  expect(await ask('INSERT INTO early DEFAULT VALUES RETURNING *')).toBe('1|2\nINSERT 0 1')
  await close()
})
