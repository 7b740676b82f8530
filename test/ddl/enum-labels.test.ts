/** A label is renamed beside a definition that holds it and is not committed yet. What comes of it in the end is PostgreSQL 15's. */
import { expect, test, vi } from 'vitest'
import { openEmbedded } from '../session/embedded.ts'

const SETUP = `create type en as enum ('x', 'y'); create table t (e en); create table p (e en) partition by list (e);
  create table src (i int)`
const RENAME = `alter type en rename value 'x' to 'z'`
const WAITING = `select count(*) from pg_locks where not granted`

/** A definition, and a question that is answered by `z` afterwards. */
const HOLDERS = [
  [`create view v as select 'x'::en`, 'table v'],
  [`create view v as select ('{x}'::en[])[1]`, 'table v'],
  [`alter table t alter e set default 'x'`, 'insert into t default values returning e'],
  [`alter table t add check (e in ('x', 'y'))`, `insert into t values ('z') returning e`],
  [
    `create unique index on t (e) where e = 'x'`,
    `insert into t values ('z') on conflict (e) where e = 'z' do nothing returning e`,
  ],
  [`create table p1 partition of p for values in ('x')`, `insert into p values ('z') returning e`],
  [`create function f() returns en begin atomic insert into t values ('x') returning e; end`, 'select f()'],
  [`create rule r as on insert to src do insert into t values ('x')`, 'insert into src values (1); table t'],
] as const

test.each(HOLDERS)('%s', async (definition, question) => {
  const { ask, close } = await openEmbedded()
  const untilWaiting = () => vi.waitFor(async () => expect(await ask(WAITING, 'c3')).toBe('1\nSELECT 1'), 20_000)
  await ask(SETUP)
  // After the rename, the definition waits, and finds no such label.
  await ask(`begin; ${RENAME}`)
  const late = ask(definition, 'c2')
  await untilWaiting()
  await ask(`commit`)
  expect(await late).toMatch(/^ERROR 22P02/)
  await ask(`alter type en rename value 'z' to 'x'`)
  // Before it, the rename waits.
  await ask(`begin; ${definition}`, 'c2')
  const renamed = ask(RENAME)
  await untilWaiting()
  await ask('commit', 'c2')
  expect(await renamed).toBe('ALTER TYPE')
  expect(await ask(question)).toMatch(/^z$/m)
  await close()
})

test('a definition without the label does not wait', async () => {
  const { ask, close } = await openEmbedded()
  await ask(SETUP)
  await ask(`begin; ${RENAME}`)
  expect(await ask(`create table u (e en default 'y')`, 'c2')).toBe('CREATE TABLE')
  await close()
})

test.each(['update t set n = 1', 'delete from t'])(
  '%s does not spoil an index with a label that was added while it waited',
  async (change) => {
    const { ask, close } = await openEmbedded()
    await ask(`create type e as enum ('a'); create table t (v e, n int, unique (v, n)); insert into t values ('a', 0)`)
    await ask('begin; select from t for update', 'holder')
    const changing = ask(change, 'waiter')
    const waiting = `select from pg_stat_activity where wait_event_type = 'Lock'`
    await expect.poll(() => ask(waiting), { timeout: 60_000 }).toContain('SELECT 1')
    await ask(`alter type e add value 'b'`)
    await ask(`update t set v = 'b'; commit`, 'holder')
    if ((await changing).includes('40001')) await ask(change)
    expect(await ask(`insert into t values ('b', 0)`)).toBe('INSERT 0 1')
    await close()
  },
)
