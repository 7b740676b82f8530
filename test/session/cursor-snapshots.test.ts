/** A cursor keeps old versions of rows from being collected while it is open, and no longer, however it is closed. */
import { afterEach, beforeEach, describe, expect, test } from 'vitest'
import { Backend } from '../../sql/session/backend.ts'
import { openMemoryEngine } from '../../storage/engine/memory.ts'
import { invariant } from '../../storage/keys/invariant.ts'
import { type Embedded, openEmbedded } from './embedded.ts'

let db: Embedded
beforeEach(async () => {
  db = await openEmbedded(undefined, undefined, openMemoryEngine())
  await db.ask('create table t as select generate_series(1, 3000) a; create table other (a int)')
})
afterEach(() => db.close())

async function keepsOldSnapshot(): Promise<boolean> {
  await db.ask('insert into other values (1)', 'writer')
  const session = await db.session()
  invariant(session instanceof Backend, 'the database is in this process')
  const written = session.kv.now()
  expect(await db.ask('select from other limit 1')).toContain('SELECT 1')
  return session.kv.readersBefore(written).includes(session.pid)
}

describe.each(['table t', 'table t for update', 'table t union all select 0'])('a cursor for %s', (query) => {
  test.each<[string, () => Promise<unknown>]>([
    ['a Close message', async () => (await db.session()).closePortal('c')],
    ['CLOSE', () => db.ask('close c')],
    ['ROLLBACK TO', () => db.ask('rollback to s')],
  ])('frees its snapshot at %s', async (_, close) => {
    await db.ask(`begin; savepoint s; declare c cursor for ${query}; fetch c`)
    expect(await keepsOldSnapshot()).toBe(true)
    await close()
    expect(await keepsOldSnapshot()).toBe(false)
  })
})

test('a FETCH that fails leaves no snapshot behind', async () => {
  await db.ask('begin; savepoint s; declare c cursor for select 1 / (a - 1) from t for update')
  expect(await db.ask('fetch c')).toContain('22012')
  await db.ask('rollback to s')
  expect(await keepsOldSnapshot()).toBe(false)
})

describe('a long sorted query', () => {
  const SORTED = 'select id, note from jobs order by due'
  beforeEach(async () => {
    await db.ask(`create table jobs (id int primary key, due int unique, note text);
      insert into jobs select n, n * 7 % 5003, 'old' from generate_series(1, 5000) n; analyze jobs`)
  })
  async function rowsRead(statement: string): Promise<number> {
    const READ = "select 'read ' || seq_tup_read + idx_tup_fetch from pg_stat_user_tables where relname = 'jobs'"
    const read = async () => Number(/read (\d+)/.exec(await db.ask(READ))![1])
    const before = await read()
    await db.ask(statement)
    return (await read()) - before
  }

  test.each([
    `begin; declare c cursor for ${SORTED}; fetch c; commit`,
    `begin; declare c cursor for select * from jobs a join jobs b on b.id = a.due order by a.id; fetch c; commit`,
    `do $$ declare r record; begin ${SORTED} into r; end $$`,
    `do $$ declare r record; begin for r in ${SORTED} loop exit; end loop; end $$`,
    `do $$ declare c cursor for ${SORTED}; r record; begin open c; fetch c into r; end $$`,
    `begin; declare c cursor for ${SORTED} for update skip locked; fetch c; commit`,
    `create or replace function next_job() returns record language sql as '${SORTED}'; select next_job()`,
  ])('is not read whole by %s', async (statement) => {
    expect(await rowsRead(statement)).toSatisfy((rows) => rows > 0 && rows < 1000)
    await db.ask('set cursor_tuple_fraction = 1')
    expect(await rowsRead(statement)).toBeGreaterThanOrEqual(5000)
  })

  test('is planned for the values of its variables', async () => {
    const opened = `do $$ declare c refcursor; since int := 19990; begin
      open c for select * from jobs where due > since order by id; move forward all in c; end $$`
    await db.ask("insert into jobs select n, n, 'new' from generate_series(6000, 20000) n; analyze jobs")
    expect(await rowsRead(opened)).toBe(10)
  })

  test('does not show what others commit and vacuum between its rows', async () => {
    await db.ask(`begin; declare c cursor for ${SORTED}; fetch c`)
    await db.ask("update jobs set due = -due, note = 'new'; delete from jobs where id % 2 = 0", 'writer')
    await db.ask('select from jobs limit 1')
    await db.ask('vacuum jobs', 'writer')
    expect((await db.ask('fetch all c')).match(/old|new/g)).toEqual(Array(4999).fill('old'))
  })
})

test('a FETCH that fails sends no row before its error', async () => {
  await db.ask('begin; declare c cursor for select 100 / (a - 150) from t; fetch 100 c')
  expect(await db.ask('fetch 100 c')).toMatch(/^[^\n]*22012/)
})
