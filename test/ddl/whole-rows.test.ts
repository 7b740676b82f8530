/** Checks and indexes on a whole row, where PostgreSQL refuses them or leaves them stale. */
import { expect, onTestFinished, test } from 'vitest'
import { openEmbedded } from '../session/embedded.ts'

test('a check reads the columns of a child by their names', async () => {
  const { ask, close } = await openEmbedded()
  onTestFinished(close)
  await ask(`create table p (a int, b int); create table c (x int, b int, a int); alter table c inherit p;
    create function ok(p) returns bool immutable language plpgsql as 'begin return $1.a > 0; end';
    insert into c values (-1, -1, 1)`)
  expect(await ask('alter table p add check (ok(p))')).toBe('ALTER TABLE')
  expect(await ask('insert into c values (-1, -1, 2)')).toBe('INSERT 0 1')
  expect(await ask('insert into c values (1, 1, -1)')).toContain('23514')
})

test('an index holds the default of a new column', async () => {
  const { ask, close } = await openEmbedded()
  onTestFinished(close)
  await ask(`create table t as select 1 a; create unique index on t ((t)); alter table t add b int default 2`)
  expect(await ask('insert into t values (1, 2)')).toContain('23505')
  expect(await ask('insert into t values (1, null)')).toBe('INSERT 0 1')
})
