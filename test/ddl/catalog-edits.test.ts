/** Changes of system catalogs that PostgreSQL would carry out to its own harm are refused. The others: cases/catalog-edits.sql. */
import { afterAll, beforeAll, expect, test } from 'vitest'
import { type Embedded, openEmbedded } from '../session/embedded.ts'

let db: Embedded
beforeAll(async () => {
  db = await openEmbedded()
  await db.ask(`
    create type mood as enum ('sad', 'it''s', 'glad');
    create table t (id int, name varchar(3), feels mood, felt mood[]);
    insert into t values (1, 'a', 'sad', '{it''s}')`)
})
afterAll(() => db.close())

const OF_T = `where attrelid = 't'::regclass and attname`

test.each([
  [`delete from pg_enum where enumlabel = 'sad'`, '2BP01'],
  [`delete from pg_enum where enumlabel <> 'sad'`, '2BP01'],
  [`update pg_enum set enumlabel = 'same'`, '42710'],
  [`update pg_enum set enumlabel = null`, '23502'],
  [`update pg_attribute set atttypmod = 9 ${OF_T} = 'id'`, '0A000'],
  [`update pg_attribute set atttypmod = 9 ${OF_T} = 'ctid'`, '0A000'],
  [`update pg_attribute set atttypmod = 2 ${OF_T} = 'name'`, '22023'],
  [`update pg_attribute set atttypmod = 9 where attrelid = 'pg_class'::regclass`, '42501'],
  [`update pg_attribute set attname = 'other' ${OF_T} = 'name'`, '42501'],
  [`update pg_attribute set attidentity = 'd' ${OF_T} = 'id'`, '55000'],
  [`update pg_attribute set attidentity = 'x' ${OF_T} = 'id'`, '0A000'],
  [`update pg_depend set deptype = 'i' where objid = 't'::regclass`, '0A000'],
  ['delete from pg_index', '42501'],
])('%s: %s', async (sql, code) => {
  expect(await db.ask(sql)).toContain(code)
  expect(await db.ask('select *, enum_range(feels) from t')).toContain(`1|a|sad|{it's}|{sad,it's,glad}`)
})
