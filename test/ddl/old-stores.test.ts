/** Stores that release 0.1.0 wrote, with what it did wrong, and the repairs that sql/ddl/README.md names. */
import { execFileSync } from 'node:child_process'
import { mkdtempSync, rmSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { expect, onTestFinished, test } from 'vitest'
import { NO_DATABASE } from '../../sql/catalog/builtin/bootstrap.ts'
import { openDatabase } from '../../sql/embedded/database.ts'
import { change, type RuledServer } from '../../sql/embedded/rules.ts'
import { workerSink } from '../../sql/routines/silent-sink.ts'
import type { Cluster } from '../../sql/session/nodes/cluster.ts'
import { openRocksEngine } from '../../storage/engine/rocksdb.ts'
import { systemClock } from '../../storage/keys/clock.ts'
import { openKv } from '../../storage/kv/open-kv.ts'
import { openLocalLog } from '../../storage/range/local-log.ts'
import { type Open, openFolder, runScript } from './run.ts'

/** Until the test ends. */
function unpacked(store: string): string {
  const folder = mkdtempSync(join(tmpdir(), 'old-store-'))
  onTestFinished(() => rmSync(folder, { recursive: true }))
  execFileSync('tar', ['-xzf', new URL(`./stores/${store}.tgz`, import.meta.url).pathname, '-C', folder])
  return join(folder, 'store')
}

/** The script's answers from a store that is unpacked for it. */
async function answers(store: string, script: string): Promise<string> {
  const server = await openFolder(unpacked(store))
  const session = await server.connect()
  const text = await runScript(session, script)
  await session.close()
  await server.close()
  return text
}

test('an enum label that was renamed under defaults, checks, views and functions', async () => {
  const text = await answers(
    'renamed-label',
    `
table person;
insert into person (id) values (5);
select pg_get_viewdef('content');
alter type mood rename value 'fine' to 'ok';
alter type mood rename value 'ok' to 'fine';
update person set feels = 'fine' where feels::text = '?0';
update person set many = default where '?0' = any (many::text[]);
reindex table person;
insert into person (id) values (5);
table person;
select * from content;
delete from person where feels = 'fine';
create or replace function usual() returns mood language sql return 'fine'::mood;
select usual(), 'happy'::calm;
`,
  )
  expect(text).toMatchInlineSnapshot(`
    ">> table person
    id|feels|many
    1|fine|{sad,fine}
    2|?0|{sad,?0}
    3|?0|{sad,?0}
    4|happy|{}
    >> insert into person (id) values (5)
    ERROR:  22P02: invalid input value for enum mood: "ok"
    >> select pg_get_viewdef('content')
    pg_get_viewdef
     SELECT person.id
       FROM person
      WHERE (person.feels = 'ok'::mood);
    >> alter type mood rename value 'fine' to 'ok'
    ALTER TYPE
    >> alter type mood rename value 'ok' to 'fine'
    ALTER TYPE
    >> update person set feels = 'fine' where feels::text = '?0'
    UPDATE 2
    >> update person set many = default where '?0' = any (many::text[])
    UPDATE 2
    >> reindex table person
    REINDEX
    >> insert into person (id) values (5)
    INSERT 0 1
    >> table person
    id|feels|many
    1|fine|{sad,fine}
    2|fine|{sad,fine}
    3|fine|{sad,fine}
    4|happy|{}
    5|fine|{sad,fine}
    >> select * from content
    id
    1
    2
    3
    5
    >> delete from person where feels = 'fine'
    DELETE 4
    >> create or replace function usual() returns mood language sql return 'fine'::mood
    CREATE FUNCTION
    >> select usual(), 'happy'::calm
    usual|calm
    fine|happy
    "
  `)
})

test('a view and a function whose table was dropped while they were made', async () => {
  const text = await answers(
    'dangling-view',
    `
select relname, relkind from pg_class where relnamespace in ('public'::regnamespace, 'app'::regnamespace) order by relname;
select typname from pg_type where typname in ('v', '_v', 'above', '_above', 'kept');
select proname from pg_proc where pronamespace = 'public'::regnamespace;
select pg_get_viewdef('fine');
select * from v;
create view v as select * from kept;
create function lost(n int) returns text begin atomic select b from kept where a = n; end;
select *, lost(a) from v;
`,
  )
  expect(text).toMatchInlineSnapshot(`
    ">> select relname, relkind from pg_class where relnamespace in ('public'::regnamespace, 'app'::regnamespace) order by relname
    relname|relkind
    fine|v
    kept|r
    >> select typname from pg_type where typname in ('v', '_v', 'above', '_above', 'kept')
    typname
    kept
    >> select proname from pg_proc where pronamespace = 'public'::regnamespace
    proname
    >> select pg_get_viewdef('fine')
    pg_get_viewdef
     SELECT kept.a,
        kept.b
       FROM kept;
    >> select * from v
    ERROR:  42P01: relation "v" does not exist
    >> create view v as select * from kept
    CREATE VIEW
    >> create function lost(n int) returns text begin atomic select b from kept where a = n; end
    CREATE FUNCTION
    >> select *, lost(a) from v
    a|b|lost
    1|x|x
    "
  `)
})

test('indexes on functions that have been corrected since', async () => {
  const text = await answers(
    'old-rules',
    `
set enable_seqscan = off;
select id from word where f::text = '483410.12';
select id from word where substring(w from '(Mr|Mrs) ?.*') = 'Mrs' and id > 0;
select id from word where to_tsvector('russian', w) = to_tsvector('russian', 'ёжик');
select id, s from word where id = 1;
update word set s = default;
select id, s from word where id = 1;
`,
  )
  expect(text).toBe(`>> set enable_seqscan = off
SET
>> select id from word where f::text = '483410.12'
id
1
>> select id from word where substring(w from '(Mr|Mrs) ?.*') = 'Mrs' and id > 0
id
2
>> select id from word where to_tsvector('russian', w) = to_tsvector('russian', 'ёжик')
id
1
>> select id, s from word where id = 1
id|s
1|483410.13
>> update word set s = default
UPDATE 3
>> select id, s from word where id = 1
id|s
1|483410.12
`)
})

// Written under Node.js 20. `plain` and `parted` have x from 1 to 300 and an index on power(x, 0.7); `plain` also one on damped(x),
// which finds a function with that power by the database's search_path. The transaction 'open' is prepared.
const found = (table: string, key = 'power(?, 0.7)'): string =>
  `select count(*) from generate_series(1, 300) n where exists (select from ${table} where ${key.replace('?', 'x')} = ${key.replace('?', 'n::float8')} offset 0);`

test('indexes on powers find their rows under another Node.js', async () => {
  const script = ['set enable_seqscan = off;', found('plain'), found('plain', 'damped(?)'), found('parted'), '']
  expect((await answers('old-powers', script.join('\n'))).match(/^count\n\d+/gm)).toEqual(Array(3).fill('count\n300'))
})

test("an index is built again under its database's settings, and not while a prepared transaction holds it", async () => {
  const folder = unpacked('old-powers')
  const start = async (sql: string, andThen?: (server: RuledServer) => Promise<void>): Promise<string[]> => {
    const engine = openRocksEngine({ path: folder })
    const kv = await openKv(engine, { clock: systemClock, openLog: openLocalLog(engine) })
    const logged: string[] = []
    const note = (_: unknown, message = ''): void => void logged.push(message)
    const options = {
      osUser: 'someone',
      settings: new Map([['max_prepared_transactions', '2']]),
      log: { info: note, warn: note, error: note },
    }
    const database = await openDatabase(kv, options)
    const server = database as unknown as RuledServer
    const session = server.openRebuilder(postgres(server).oid)
    await session.query(sql, workerSink(session))
    await session.close()
    await andThen?.(server)
    await database.close(0)
    await kv.close()
    return logged.filter((line) => line.includes('plain_damped_idx"') && !line.includes('REINDEX INDEX'))
  }
  const postgres = ({ catalogs }: RuledServer) =>
    [...catalogs.catalog(NO_DATABASE).databases()].find(({ name }) => name === 'postgres')!
  await start("begin; insert into plain values (null); prepare transaction 'late'", (server) =>
    change(server, NO_DATABASE, (editor) => editor.put('database', { ...postgres(server), rules: 0 })),
  )
  expect(await start("commit prepared 'late'")).toEqual([expect.stringContaining('could not build')])
  expect(await start('select')).toEqual([expect.stringContaining('was built again')])
  expect(await start('select')).toEqual([])
})

test('a replica leaves those indexes to its primary', async () => {
  const engine = openRocksEngine({ path: unpacked('old-rules') })
  const kv = await openKv(engine, { clock: systemClock, openLog: openLocalLog(engine) })
  const logged: unknown[] = []
  const note = (_: unknown, message?: string): void => void logged.push(message)
  const [log, cluster] = [{ info: note, warn: note, error: note }, { isReplica: true } as Cluster]
  const database = await openDatabase(kv, { osUser: 'someone', settings: new Map(), log, cluster })
  await database.close(0)
  expect(logged).toEqual([])
})

test('rows without a stamp are frozen, and found by their ctid', async () => {
  const text = await answers(
    'renamed-label',
    `
delete from person where id in (2, 3);
alter table person add note text;
select id, ctid, xmin from person;
delete from person where ctid = '(0,4)' and xmin = 2 returning id;
`,
  )
  expect(text).toContain('1|(0,1)|2\n4|(0,4)|2\n')
  expect(text).toContain('id\n4\nDELETE 1')
})

test('bodies and rules that do not name all they use', async () => {
  const text = await answers(
    'partial-uses',
    'select among(), upsert();\ninsert into ruled values (2);\nselect count(*) from t;\n',
  )
  expect(text).not.toContain('ERROR')
  expect(text).toContain('count\n3')
})

// Of t (n): 66 and 97. letter(n) is chr(n), in a domain with "en-x-icu". Unique indexes: on letter(n), and on lower(letter(n)) with
// a condition. The view `sought` asks for letter(n) = 'B', `sorted` for the first by letter(n).
test("indexes and views that have a function's result without its domain's collation", async () => {
  const text = await answers(
    'result-collation',
    `
set enable_seqscan = off;
insert into t values (66) on conflict (letter(n)) do nothing;
insert into t values (98) on conflict (lower(letter(n))) where letter(n) <> '' do nothing;
select n as first from t order by letter(n) limit 1;
select n as less from t where letter(n) < 'B';
explain select from t where letter(n) = 'B';
explain table sought;
explain table sorted;
`,
  )
  expect(text).not.toMatch(/ERROR|INSERT 0 1|Sort/)
  expect(text).toContain('first\n97\n')
  expect(text).toContain('less\n97\n')
  expect(text.match(/Index Cond/g)).toHaveLength(2)
})

// `prod` had users (id, mail unique, name with a hash index): Ann and Bob. `staging` is its copy, `second` a copy of that. `twice`, another
// copy, deleted Bob by his mail, which took him from `prod` and left his row here, and then inserted his mail again.
test("indexes that were copied from a template lead to their own database's rows", async () => {
  const folder = unpacked('template-indexes')
  const check = `set enable_seqscan = off;
select string_agg(name, ' ') as by_mail from users where mail in ('a@x', 'b@x');
update users set name = name || '!' where mail = 'a@x';
select string_agg(name, ' ' order by id) as all from users;
`
  for (const ann of ['Ann', 'Ann!']) {
    const errors: string[] = []
    const server = await openFolder(folder, errors)
    // That of `twice`, and only at the first start.
    const mention = expect.stringContaining('"users_mail_key"')
    expect(errors).toEqual(ann === 'Ann' ? [mention, mention] : [])
    for (const [database, byMail, all] of [
      ['staging', `${ann} Bob`, `${ann}! Bob`],
      ['second', `${ann} Bob`, `${ann}! Bob`],
      ['twice', `${ann} Bobby`, `${ann}! Bob Bobby`],
      ['prod', ann, `${ann}!`],
    ] as const) {
      const session = await server.connect('postgres', database)
      const text = await runScript(session, check)
      await session.close()
      expect(text, database).toContain(`by_mail\n${byMail}\n`)
      expect(text, database).toContain(`all\n${all}\n`)
    }
    await server.close()
  }
})

// Copies of `prod` (users: Ann, Bob, Cy, Di), each of which changed a row that it found by its mail, and so changed it in `prod`.
// `later` and `dropped` had made an index on the name before; `dropped` has no copied index left. `held` changed Cy's mail in the prepared 'p'.
test("entries that were written through a copied index lead to their own database's rows", async () => {
  const folder = unpacked('template-writes')
  const ask = async (server: Open, database: string, sql: string): Promise<string> => {
    const session = await server.connect('postgres', database)
    const text = await runScript(session, `set enable_seqscan = off;\n${sql};\n`)
    await session.close()
    return text
  }
  const mails = (where: string) => `select string_agg(mail, ' ' order by id) as mails from users where ${where}`
  let server = await openFolder(folder)
  onTestFinished(() => server.close())
  for (const database of ['later', 'dropped']) {
    expect(await ask(server, database, mails("name in ('Ann', 'Bob')"))).toContain('mails\na@x b@x\n')
    expect(await ask(server, database, mails("name in ('Anna', 'Bobby', 'Di')"))).toContain('mails\nd@x\n')
  }
  expect(await ask(server, 'held', "commit prepared 'p'")).not.toContain('ERROR')
  await server.close()
  server = await openFolder(folder)
  expect(await ask(server, 'held', mails("mail in ('c@x', 'cc@x', 'e@x')"))).toContain('mails\nc@x e@x\n')
})

// p1, a partition of p, syncs by id, but has the key (id, tenant) and the rows (1, 1) and (1, 2). t (v) has lost its key to a cascade.
test('tables whose keys were changed while they synced', async () => {
  const text = await answers(
    'changed-sync-keys',
    `
alter table p add note text;
alter table t add note text;
delete from p where tenant = 2;
alter table p drop constraint p_pkey, add primary key (id);
alter table t reset (alopex.sync);
alter table t rename to t2;
alter table t2 add id uuid primary key, set (alopex.sync = on);
`,
  )
  expect(text).not.toContain('ERROR')
})

// p (id, prev p1) has the partition p1, and a (id, x b[]) the child b. Both hold values in those columns.
test("columns that hold their own table's row type can be dropped", async () => {
  const text = await answers('own-row-types', 'alter table p drop prev;\nalter table a drop x;\ntable p;\ntable b;\n')
  expect(text).toContain('>> table p\nid\n1\n2\n>> table b\nid\n1\n')
})
