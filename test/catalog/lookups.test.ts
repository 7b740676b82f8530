/** What tools ask of one table is looked up, and rows of the catalogs that are kept stay true. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Embedded, openEmbedded } from '../session/embedded.ts'

let db: Embedded
beforeAll(async () => {
  db = await openEmbedded()
  for (let i = 0; i < 60; i++) await db.ask(`create table t${i} (id serial primary key, up int references t0)`)
})
afterAll(() => db.close())

test('a table’s foreign keys are found without reading those of others', async () => {
  const plan = await db.ask(`explain (analyze, timing off, costs off) select p.relname, a.attname from pg_constraint c
    join pg_class t on c.conrelid = t.oid join pg_class p on c.confrelid = p.oid
    join pg_attribute a on a.attrelid = p.oid and a.attnum = c.confkey[1] where c.contype = 'f' and t.relname = 't7'`)
  expect(new Set(plan.match(/rows=\d+ loops=\d+/g))).toEqual(new Set(['rows=1 loops=1']))
})

test('whole catalogs follow each change, its rollback, and the commits of others', async () => {
  const count = (session?: string) =>
    db.ask(`select 'has ' || count(*) from pg_class where relname like 'new%'`, session)
  await db.ask('begin; create table new1 (); select from pg_class limit 1; savepoint s')
  expect(await count()).toContain('has 1')
  await db.ask('create table new2 ()')
  expect(await count()).toContain('has 2')
  await db.ask('rollback to s')
  expect(await count()).toContain('has 1')
  expect(await count('other')).toContain('has 0')
  await db.ask('commit')
  expect(await count('other')).toContain('has 1')
})

test('one session’s quote_all_identifiers does not show in another', async () => {
  await db.ask('set quote_all_identifiers = on', 'quoting')
  const defaults = 'select max(pg_get_expr(adbin, adrelid)) from pg_attrdef'
  expect(await db.ask(defaults, 'quoting')).toContain('"nextval"(')
  expect(await db.ask(defaults)).toContain('nextval(')
})
