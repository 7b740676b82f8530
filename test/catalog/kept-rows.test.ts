/** Rows of system tables that outlast a change of the catalog are those that would be made anew, also where another object has changed. */
import { expect, test } from 'vitest'
import type { Catalog } from '../../sql/catalog/catalog.ts'
import { nextVersion } from '../../sql/catalog/store/objects.ts'
import { CatalogView } from '../../sql/catalog/store/view.ts'
import type { ClientSession } from '../../sql/session/client-session.ts'
import { oid } from '../../storage/keys/brand.ts'
import { openEmbedded } from '../session/embedded.ts'

const TABLES = ['pg_class', 'pg_attrdef', 'pg_index', 'pg_trigger', 'pg_constraint', 'pg_type', 'pg_proc', 'pg_depend']

/** Each gets oids far from the others'. */
const OBJECTS = [
  `create schema s; create role keeper; create type s.mood as enum ('sad', 'glad'); create sequence s.numbers; create type s.pair as (a int)`,
  `create function s.f(m s.mood default 'sad') returns int language sql immutable as 'select 1'`,
  `create domain s.small int default s.f() check (value > s.f('glad'))`,
  `create table t (a int primary key default nextval('s.numbers'), m s.mood default 'sad', p s.pair check ((p).a > s.f())); grant select on t to keeper`,
  `create index i on t ((a + s.f())) where m = 'glad'; create unique index u on t (a)`,
  'create table whole (m s.mood) partition by list (m)',
  `create table part partition of whole for values in ('sad')`,
  'create table child (a int)',
]
const GAP = `do $$ begin for i in 1..256 loop comment on schema s is 'takes an oid'; end loop; end $$`

const CHANGES = [
  'alter table child add foreign key (a) references t',
  'alter sequence s.numbers rename to counts',
  'alter function s.f rename to g',
  'alter type s.pair rename attribute a to b',
  'alter type s.mood rename to temper',
  'alter schema s rename to r',
  'alter role keeper rename to warden',
  'alter table t rename a to id',
  'alter table t cluster on u',
  'insert into t (id) values (1); analyze t',
  'begin; alter table whole detach partition part; savepoint before',
  'drop table child',
  'rollback to before',
  'rollback',
  'drop table part',
  'drop function r.g cascade',
  'create extension hstore',
]

function rowsOf(catalog: Catalog): unknown[] {
  return TABLES.flatMap((name) =>
    [...catalog.virtualRows(catalog.relationByName(oid(11), name)!.oid, undefined as never)].filter((row) =>
      row.some((value) => typeof value === 'number' && value >= 16384),
    ),
  )
}

test('after each change, some rows are kept and all are right', async () => {
  const embedded = await openEmbedded()
  try {
    const session = (await embedded.session()) as ClientSession
    const run = async (sql: string) => expect(await embedded.ask(sql), sql).not.toContain('ERROR')
    for (const sql of OBJECTS) await run(`${sql}; ${GAP}`)
    let before = rowsOf(session.catalog)
    for (const [i, sql] of CHANGES.entries()) {
      await run(sql)
      const rows = rowsOf(session.catalog)
      const { local, shared } = (session.catalog as CatalogView).objects
      // Nothing is kept of a database that was never seen.
      expect(rows, sql).toEqual(rowsOf(new CatalogView(nextVersion(), oid(900_000 + i), local, shared)))
      expect(rows, sql).not.toEqual(before)
      const isUsers = (row: unknown) => (row as unknown[])[1] === 'whole'
      if (i === 0) expect(rows.find(isUsers)).toBe(before.find(isUsers)!)
      before = rows
    }
  } finally {
    await embedded.close()
  }
})
