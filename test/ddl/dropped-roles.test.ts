/** A session outlives its role. */
import { expect, onTestFinished, test } from 'vitest'
import { openEmbedded } from '../session/embedded.ts'

test('a dropped role makes no roles', async () => {
  const { ask, close } = await openEmbedded()
  onTestFinished(close)
  await ask('create role gone createrole; set role gone')
  await ask('drop role gone', 'c2')
  expect(await ask('create role other')).toContain('42501')
})

test('a dropped role becomes no other', async () => {
  const { ask, close } = await openEmbedded()
  onTestFinished(close)
  await ask('create role other; create role gone in role other; set session authorization gone')
  await ask('drop role gone', 'c2')
  expect(await ask('set role other')).toContain('42501')
})

test('a dropped role makes no large objects', async () => {
  const { ask, close } = await openEmbedded()
  onTestFinished(close)
  await ask('create role gone; set role gone')
  await ask('drop role gone', 'c2')
  expect(await ask('select lo_create(6)')).toContain('42704')
})

test('a role that is not committed yet gets large objects, under one lock', async () => {
  const { ask, close } = await openEmbedded()
  onTestFinished(close)
  await ask('begin; create role young; select lo_create(5); alter large object 5 owner to young; set role young')
  expect(await ask('select count(lo_create(0)) from generate_series(1, 100)')).toBe('100\nSELECT 1')
  expect(await ask(`select from pg_locks where classid = 'pg_authid'::regclass`)).toMatch(/^SELECT 1$/m)
  expect(await ask('commit')).toBe('COMMIT')
})

test('DROP ROLE and DROP OWNED see large objects that are newer than their snapshot', async () => {
  const { ask, close } = await openEmbedded()
  onTestFinished(close)
  await ask('create role r')
  await ask('begin isolation level repeatable read; select from pg_largeobject_metadata; savepoint s')
  await ask('set role r; select lo_create(6)', 'c2')
  expect(await ask('drop role r')).toContain('2BP01')
  expect(await ask('rollback to s; drop owned by r; drop role r; commit')).not.toContain('ERROR')
  expect(await ask('select from pg_largeobject_metadata')).toBe('SELECT 0')
})

test('DROP ROLE waits for the large object of a prepared transaction', async () => {
  const { ask, close } = await openEmbedded(new Map([['max_prepared_transactions', '1']]))
  onTestFinished(close)
  await ask('create role r')
  expect(await ask(`begin; set local role r; select lo_create(6); prepare transaction 'p'`)).not.toContain('ERROR')
  expect(await ask(`set lock_timeout = 20; drop role r`)).toContain('55P03')
  await ask(`commit prepared 'p'`)
  expect(await ask('drop role r')).toContain('2BP01')
})
